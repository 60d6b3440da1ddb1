# The two promises to users of the releases: see README.md.
homeport_program(compat-client-program 9b9a805/client_program.cc LINK homeport_client)
homeport_program(compat-client-program-7e245da 7e245da/client_program.cc
  LINK homeport_router_client)
homeport_test(released_variants_test variants_test.cc NO_THREADS
  USES coordination/protocol quorum_queue/keeper replicator LINK homeport_released_headers)

homeport_script_test(compat.checkers checkers_test.py SECONDS 5)
homeport_script_test(compat.client_program client_program_test.py SECONDS 5 BUSY)
homeport_script_test(compat.interfaces interfaces_test.py SECONDS 60 TIMEOUT 600 BUSY
  ARGS ${CMAKE_BINARY_DIR})
homeport_script_test(compat.plan.7e245da plan_test.py SECONDS 15 BUSY ARGS 7e245da)
if(NOT HOMEPORT_SANITIZE)  # A sanitizer must be loaded first, and so must libfaketime.
  homeport_script_test(compat.stored_data.9b9a805 stored_data_test.py SECONDS 15 BUSY ARGS 9b9a805)
  homeport_script_test(compat.stored_data.7e245da stored_data_test.py SECONDS 40 TIMEOUT 600 BUSY
    ARGS 7e245da)
  homeport_script_test(compat.backup.7e245da backup_test.py SECONDS 25 BUSY ARGS 7e245da)
  homeport_script_test(compat.conversion conversion_test.py SECONDS 30 BUSY)
  homeport_script_test(compat.queue_program queue_program_test.py SECONDS 20 BUSY
    ARGS ${CMAKE_BINARY_DIR} ${CMAKE_CXX_COMPILER})
endif()
