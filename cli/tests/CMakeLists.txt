homeport_test(cli_test *_test.cc USES cli messaging_world)
