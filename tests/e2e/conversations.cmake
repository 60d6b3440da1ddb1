# Conversations, deletion, the change feed and the edge relay. The first four are core tests.
homeport_e2e_test(conversations conversations_test.py SECONDS 20)
homeport_e2e_test(deletion deletion_test.py SECONDS 10)
homeport_e2e_test(edge edge_test.py SECONDS 5)
homeport_e2e_test(feed feed_test.py SECONDS 15)

homeport_e2e_test(conversations_faults conversations_test.py SLOW SECONDS 60 TIMEOUT 900
  ARGS ephemeral_signals moves promotion failover)
# These compare the time until the disks are clean with erase_seconds.
foreach(story disks cut_off failover)
  homeport_e2e_test(deletion_${story} deletion_test.py SLOW ALONE SECONDS 35 TIMEOUT 600
    ARGS ${story})
endforeach()
homeport_e2e_test(deletion_promotion deletion_test.py SLOW SECONDS 20 TIMEOUT 600 ARGS promotion)
homeport_e2e_test(edge_faults edge_test.py SLOW SECONDS 50 TIMEOUT 900
  ARGS secure promotion failover)
homeport_e2e_test(feed_faults feed_test.py SLOW SECONDS 80 TIMEOUT 900
  ARGS gap secure promotion failover)
