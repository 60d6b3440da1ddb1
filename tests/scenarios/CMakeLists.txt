# homeportd with protections that can be switched off, for scenarios that must fail. It is never
# installed.
homeport_program(homeportd-planted plant_bug.cc WITH_BUGS USES daemon_main)
