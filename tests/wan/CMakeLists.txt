# A wide-area network for tests.
homeport_library(wan
  delay_line.cc wan_command.cc wan_map.cc control_server.cc loop.cc relay.cc socket_fd.cc
  USES core/io LINK nlohmann_json::nlohmann_json)
homeport_program(homeport-wan wan_main.cc USES wan core/flags)
homeport_test(wan_test *_test.cc USES wan)
