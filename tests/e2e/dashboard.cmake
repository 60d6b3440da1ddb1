homeport_e2e_test(dashboard dashboard_test.py SLOW SECONDS 40 TIMEOUT 600)
