set(daemon_sources homeportd.cc coordinator.cc daemon_notify.cc daemon_region.cc daemon_security.cc
  daemon_heap.cc daemon_signals.cc)
homeport_folder(COLD EXCEPT main.cc ${daemon_sources}
  USES cli/admin cli/backup cli/bench cli/console cli/failover cli/feed
       cli/messaging cli/nodes cli/upgrade)
homeport_program(homeport main.cc USES cli)

# homeportd-planted links the same main function.
homeport_library(daemon_main ${daemon_sources} COLD USES core/tokens cli/common daemon/node)
if(NOT HOMEPORT_SANITIZE)
  target_compile_definitions(homeport_daemon_main PRIVATE HOMEPORT_HAS_TCMALLOC)
  target_link_libraries(homeport_daemon_main PRIVATE PkgConfig::TCMALLOC)
endif()
homeport_program(homeportd ${HOMEPORT_EMPTY_SOURCE} USES daemon_main)
