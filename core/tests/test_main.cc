// The main function of every GoogleTest program. It adds two ways to fail to the usual one, so that
// a run cannot pass by testing nothing:
//  - The filter matches no test.
//  - CI=true is set and a test skips itself. A test whose reason to skip is not a missing package
//    begins its message with "Optional:".
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <string_view>

namespace {

class RequiredTestsRun : public testing::EmptyTestEventListener {
 public:
  void OnTestPartResult(const testing::TestPartResult& result) override {
    const char* ci = std::getenv("CI");
    if (!result.skipped() || ci == nullptr || std::string_view(ci) != "true") return;
    if (std::string_view(result.message()).starts_with("Optional:")) return;
    // CTest counts a test as skipped if GoogleTest says so, whatever the exit code. End it first.
    std::cerr << "With CI=true this test may not skip: " << result.message() << std::endl;
    std::_Exit(EXIT_FAILURE);
  }
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  testing::UnitTest& tests = *testing::UnitTest::GetInstance();
  tests.listeners().Append(new RequiredTestsRun);  // GoogleTest deletes it.
  const int result = RUN_ALL_TESTS();
  if (tests.test_to_run_count() > 0) return result;
  std::cerr << "No test matches the filter " << GTEST_FLAG_GET(filter) << "\n";
  return EXIT_FAILURE;
}
