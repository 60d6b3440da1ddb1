homeport_library(test_main test_main.cc COLD LINK GTest::gtest)
homeport_library(messaging_world messaging/world.cc USES core/messaging/evaluate LINK GTest::gtest)

homeport_test(core_test *_test.cc SCHEMAS probe.capnp USES core/net core/os)
homeport_test(security_test security/*_test.cc USES core/net core/tokens core/messaging/values)
homeport_test(messaging_test messaging/*/*_test.cc WITH_BUGS NO_THREADS
  USES messaging_world core/messaging/views)
