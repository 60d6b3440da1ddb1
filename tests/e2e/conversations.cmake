# Conversations, deletion, the change feed and the edge relay. e2e.messaging has their core stories.
homeport_e2e_test(conversations_examples conversations_test.py SLOW SECONDS 20 ARGS examples)
homeport_e2e_test(conversations_faults conversations_test.py SLOW SECONDS 60 TIMEOUT 900
  ARGS ephemeral_signals moves promotion failover)
# These compare the time until the disks are clean with erase_seconds.
foreach(story disks cut_off failover)
  homeport_e2e_test(deletion_${story} deletion_test.py SLOW ALONE SECONDS 35 TIMEOUT 600
    ARGS ${story})
endforeach()
homeport_e2e_test(deletion_promotion deletion_test.py SLOW SECONDS 20 TIMEOUT 600 ARGS promotion)
homeport_e2e_test(edge_faults edge_test.py SLOW SECONDS 50 TIMEOUT 900
  ARGS promotion failover)
homeport_e2e_test(feed_faults feed_test.py SLOW SECONDS 80 TIMEOUT 900
  ARGS gap secure promotion failover)
