# The console: its routes, and its page in headless Chromium. The first two are core tests.
homeport_e2e_test(console_guards console_test.py SECONDS 5 ARGS guards)
homeport_e2e_test(console_secure console_test.py SECONDS 15 ARGS secure)
homeport_e2e_test(console_actions console_test.py SLOW SECONDS 60 TIMEOUT 600 ARGS actions)
homeport_e2e_test(console_prometheus console_test.py SLOW SECONDS 30 TIMEOUT 600 ARGS prometheus)
homeport_e2e_test(console_roles console_test.py SLOW SECONDS 20 TIMEOUT 600 ARGS roles)
homeport_e2e_test(console_zone_loss console_test.py SLOW ALONE SECONDS 70 TIMEOUT 600
  ARGS zone_loss)
