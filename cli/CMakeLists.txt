homeport_folder(COLD EXCEPT main.cc homeportd.cc coordinator.cc daemon_security.cc daemon_signals.cc
  USES cli/admin cli/bench cli/failover cli/messaging cli/nodes)
homeport_program(homeport main.cc USES cli)

# homeportd-planted links the same main function.
homeport_library(daemon_main homeportd.cc coordinator.cc daemon_security.cc daemon_signals.cc COLD
  USES core/tokens cli/common daemon/node)
homeport_program(homeportd ${HOMEPORT_EMPTY_SOURCE} USES daemon_main)
