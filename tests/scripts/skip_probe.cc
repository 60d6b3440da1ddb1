// Tests that skip themselves, with which run_tests_test.py tries core/tests/test_main.cc.
#include <gtest/gtest.h>

TEST(SkipProbe, LacksAPackage) {
  GTEST_SKIP() << "a package is missing";
}

TEST(SkipProbe, LacksAPrivilege) {
  GTEST_SKIP() << "Optional: this needs root";
}
