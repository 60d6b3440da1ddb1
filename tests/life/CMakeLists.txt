# homeport-life: users who write to one another while regions die and come back, and what must be there then.
homeport_library(life ledger.cc COLD USES core)
homeport_program(homeport-life life_main.cc USES life router/client core/flags)
# homeport-claims: clients who claim the same names meanwhile.
homeport_program(homeport-claims claims_main.cc USES router/client core/flags)
homeport_test(life_test ledger_test.cc USES life)
