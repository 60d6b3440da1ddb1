# Cases for alerts.yml. tests/e2e/alerts_test.py runs them, and requires a firing and a quiet case
# for every rule. By hand: promtool test rules alerts_test.yml
#
# Each condition begins at 1m and ends at 3m. A rule must be quiet before the condition has
# lasted long enough, fire from then on, and be quiet again afterwards.
rule_files: [alerts.yml]
evaluation_interval: 5s
tests:
  - name: RegionNeedsBootstrap
    interval: 1m
    input_series:
      - series: homeport_region_stream_needs_bootstrap{region="sh", stream="hk/0"}
        values: 0 1 1 0
    alert_rule_test:
      - {alertname: RegionNeedsBootstrap, eval_time: 55s, exp_alerts: []}
      - alertname: RegionNeedsBootstrap
        eval_time: 1m
        exp_alerts:
          - exp_labels: {region: sh, stream: "hk/0"}
            exp_annotations:
              summary: "sh lacks entries of hk/0 that are gone at their home"
      - {alertname: RegionNeedsBootstrap, eval_time: 3m, exp_alerts: []}

  - name: EntryHeldNowhereSeenByReader
    interval: 1m
    input_series:
      - series: homeport_region_stream_held_nowhere{region="sh", stream="hk/0"}
        values: 0 1 1 0
    alert_rule_test:
      - {alertname: EntryHeldNowhereSeenByReader, eval_time: 55s, exp_alerts: []}
      - alertname: EntryHeldNowhereSeenByReader
        eval_time: 1m
        exp_alerts:
          - exp_labels: {region: sh, stream: "hk/0"}
            exp_annotations:
              summary: "sh finds a committed entry of hk/0 on no replica"
      - {alertname: EntryHeldNowhereSeenByReader, eval_time: 3m, exp_alerts: []}

  - name: EntryHeldNowhere
    interval: 1m
    input_series:
      - series: homeport_queue_held_nowhere{region="sh"}
        values: 0 3 3 0
    alert_rule_test:
      - {alertname: EntryHeldNowhere, eval_time: 55s, exp_alerts: []}
      - alertname: EntryHeldNowhere
        eval_time: 1m
        exp_alerts:
          - exp_labels: {region: sh}
            exp_annotations:
              summary: "sh: 3 committed entries are on no replica"
      - {alertname: EntryHeldNowhere, eval_time: 3m, exp_alerts: []}

  - name: NoQuorum
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="no_quorum"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="clock"}
        values: 1 1 1 1
    alert_rule_test:
      - {alertname: NoQuorum, eval_time: 1m10s, exp_alerts: []}
      - alertname: NoQuorum
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {region: sh, cause: no_quorum}
            exp_annotations:
              summary: "sh commits nothing: fewer than 2 of 3 replicas confirm its writes"
      - {alertname: NoQuorum, eval_time: 3m, exp_alerts: []}

  - name: ReplicasFull
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="replicas_full"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="clock"}
        values: 1 1 1 1
    alert_rule_test:
      - {alertname: ReplicasFull, eval_time: 1m10s, exp_alerts: []}
      - alertname: ReplicasFull
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {region: sh, cause: replicas_full}
            exp_annotations:
              summary: "sh commits nothing: the disks of its replicas are full"
      - {alertname: ReplicasFull, eval_time: 3m, exp_alerts: []}

  - name: StoreFailing
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="store_failing"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="clock"}
        values: 1 1 1 1
    alert_rule_test:
      - {alertname: StoreFailing, eval_time: 1m10s, exp_alerts: []}
      - alertname: StoreFailing
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {region: sh, cause: store_failing}
            exp_annotations:
              summary: "sh cannot write its row store: the disk is full or failing"
      - {alertname: StoreFailing, eval_time: 3m, exp_alerts: []}

  - name: RelayLogFull
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="relay_log_full"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="clock"}
        values: 1 1 1 1
    alert_rule_test:
      - {alertname: RelayLogFull, eval_time: 1m10s, exp_alerts: []}
      - alertname: RelayLogFull
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {region: sh, cause: relay_log_full}
            exp_annotations:
              summary: "sh applies no writes of other regions: the relay log's disk is full"
      - {alertname: RelayLogFull, eval_time: 3m, exp_alerts: []}

  - name: LeaseLost
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="lease_lost"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="clock"}
        values: 1 1 1 1
    alert_rule_test:
      - {alertname: LeaseLost, eval_time: 1m10s, exp_alerts: []}
      - alertname: LeaseLost
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {region: sh, cause: lease_lost}
            exp_annotations:
              summary: "sh refuses all writes: it does not hold its lease"
      - {alertname: LeaseLost, eval_time: 3m, exp_alerts: []}

  - name: LoopStuck
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="loop_stuck"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="clock"}
        values: 1 1 1 1
    alert_rule_test:
      - {alertname: LoopStuck, eval_time: 1m10s, exp_alerts: []}
      - alertname: LoopStuck
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {region: sh, cause: loop_stuck}
            exp_annotations:
              summary: "sh serves nothing: its event loop is stuck"
      - {alertname: LoopStuck, eval_time: 3m, exp_alerts: []}

  - name: ClockFault
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="clock"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="no_quorum"}
        values: 1 1 1 1
    alert_rule_test:
      - {alertname: ClockFault, eval_time: 1m10s, exp_alerts: []}
      - alertname: ClockFault
        eval_time: 1m15s
        exp_alerts:
          - exp_labels: {region: sh, cause: clock}
            exp_annotations:
              summary: "sh has seen a wall clock jump or disagree, and delays the deletion of old data"
      - {alertname: ClockFault, eval_time: 3m, exp_alerts: []}

  - name: NoAnswer
    interval: 1m
    input_series:
      - series: up{job="replica", region="sh", instance="sh-1:7111"}
        values: 1 0 0 1
    alert_rule_test:
      - {alertname: NoAnswer, eval_time: 1m55s, exp_alerts: []}
      - alertname: NoAnswer
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: replica, region: sh, instance: "sh-1:7111"}
            exp_annotations:
              summary: "replica of sh at sh-1:7111 does not answer"
      - {alertname: NoAnswer, eval_time: 3m, exp_alerts: []}

  - name: RegionNotReady
    interval: 1m
    input_series:
      - series: homeport_region_ready{region="sh"}
        values: 1 0 0 1
    alert_rule_test:
      - {alertname: RegionNotReady, eval_time: 1m55s, exp_alerts: []}
      - alertname: RegionNotReady
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh}
            exp_annotations:
              summary: "sh does not serve all its users"
      - {alertname: RegionNotReady, eval_time: 3m, exp_alerts: []}

  - name: NoWrites
    interval: 1m
    input_series:
      - series: homeport_region_accepts_writes{region="sh"}
        values: 1 0 0 1
    alert_rule_test:
      - {alertname: NoWrites, eval_time: 1m55s, exp_alerts: []}
      - alertname: NoWrites
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh}
            exp_annotations:
              summary: "sh cannot commit or apply writes; homeport status gives the cause"
      - {alertname: NoWrites, eval_time: 3m, exp_alerts: []}

  - name: RegionBehind
    interval: 1m
    input_series:
      - series: homeport_region_lag_seconds{region="sh", from="hk"}
        values: 30 31 31 30
    alert_rule_test:
      - {alertname: RegionBehind, eval_time: 1m55s, exp_alerts: []}
      - alertname: RegionBehind
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh, from: hk}
            exp_annotations:
              summary: "sh is 31 s behind hk"
      - {alertname: RegionBehind, eval_time: 3m, exp_alerts: []}

  - name: RegionAway
    interval: 1m
    input_series:
      - series: homeport_region_away_streams{region="sh", from="hk"}
        values: 0 1 1 0
    alert_rule_test:
      - {alertname: RegionAway, eval_time: 1m55s, exp_alerts: []}
      - alertname: RegionAway
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh, from: hk}
            exp_annotations:
              summary: "sh no longer keeps entries for hk"
      - {alertname: RegionAway, eval_time: 3m, exp_alerts: []}

  - name: NodeDown
    interval: 1m
    input_series:
      - series: homeport_region_node_down{region="sh", node="2", instance="10.77.1.11:7101"}
        values: 0 1 1 0
      - series: homeport_region_node_down{region="sh", node="3", instance="10.77.1.11:7101"}
        values: 0 0 0 0
    alert_rule_test:
      - {alertname: NodeDown, eval_time: 1m55s, exp_alerts: []}
      - alertname: NodeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh, node: "2", instance: "10.77.1.11:7101"}
            exp_annotations:
              summary: "node 2 of sh sends no heartbeats to 10.77.1.11:7101"
      - {alertname: NodeDown, eval_time: 3m, exp_alerts: []}

  - name: NodeBehind
    interval: 1m
    input_series:
      - series: homeport_region_node_lag_entries{region="sh", node="2"}
        values: 0 10001 10001 0
      - series: homeport_region_node_lag_entries{region="sh", node="3"}
        values: 0 10000 10000 0
    alert_rule_test:
      - {alertname: NodeBehind, eval_time: 1m55s, exp_alerts: []}
      - alertname: NodeBehind
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh, node: "2"}
            exp_annotations:
              summary: "node 2 of sh is 10001 entries behind"
      - {alertname: NodeBehind, eval_time: 3m, exp_alerts: []}

  - name: RegionalStoreDown
    interval: 1m
    input_series:
      - series: homeport_region_problem{region="sh", cause="regional_store", instance="10.77.1.11:7101"}
        values: 0 1 1 0
      - series: homeport_region_problem{region="sh", cause="clock", instance="10.77.1.11:7101"}
        values: 0 1 1 0
    alert_rule_test:
      - {alertname: RegionalStoreDown, eval_time: 1m55s, exp_alerts: []}
      - alertname: RegionalStoreDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh, cause: regional_store, instance: "10.77.1.11:7101"}
            exp_annotations:
              summary: "the node of sh at 10.77.1.11:7101 cannot use the regional store"
      - {alertname: RegionalStoreDown, eval_time: 3m, exp_alerts: []}

  - name: ReplicaFull
    interval: 1m
    input_series:
      - series: homeport_replica_full{region="sh", replica="2"}
        values: 0 1 1 0
    alert_rule_test:
      - {alertname: ReplicaFull, eval_time: 1m55s, exp_alerts: []}
      - alertname: ReplicaFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh, replica: "2"}
            exp_annotations:
              summary: "replica 2 of sh refuses entries: its disk is full"
      - {alertname: ReplicaFull, eval_time: 3m, exp_alerts: []}

  - name: ReplicaWaits
    interval: 1m
    input_series:
      - series: homeport_queue_waiting_replicas{region="sh"}
        values: 0 2 2 0
    alert_rule_test:
      - {alertname: ReplicaWaits, eval_time: 1m55s, exp_alerts: []}
      - alertname: ReplicaWaits
        eval_time: 2m
        exp_alerts:
          - exp_labels: {region: sh}
            exp_annotations:
              summary: "2 replicas of sh answer and take no part"
      - {alertname: ReplicaWaits, eval_time: 3m, exp_alerts: []}

  - name: HomeportCertificateExpiresSoon
    interval: 1m
    input_series:
      # The first expires at 14 days and 59 s, and is renewed at 3m. The second expires at 15 days.
      - series: homeport_tls_expiry_timestamp_seconds{certificate="process", instance="10.77.1.11:7101"}
        values: 1209659 1209659 1209659 31536000
      - series: homeport_tls_expiry_timestamp_seconds{certificate="ca", instance="10.77.1.11:7101"}
        values: 1296000x3
    alert_rule_test:
      - {alertname: HomeportCertificateExpiresSoon, eval_time: 1m55s, exp_alerts: []}
      - alertname: HomeportCertificateExpiresSoon
        eval_time: 2m
        exp_alerts:
          - exp_labels: {certificate: process, instance: "10.77.1.11:7101"}
            exp_annotations:
              summary: "the process certificate of 10.77.1.11:7101 has less than 14 days left"
      - {alertname: HomeportCertificateExpiresSoon, eval_time: 3m, exp_alerts: []}

  - name: HomeportTlsFilesInvalid
    interval: 1m
    input_series:
      - series: homeport_tls_files_invalid{instance="10.77.1.11:7101"}
        values: 0 1 1 0
    alert_rule_test:
      - {alertname: HomeportTlsFilesInvalid, eval_time: 1m55s, exp_alerts: []}
      - alertname: HomeportTlsFilesInvalid
        eval_time: 2m
        exp_alerts:
          - exp_labels: {instance: "10.77.1.11:7101"}
            exp_annotations:
              summary: "10.77.1.11:7101 cannot use its new TLS files, and would not start with them"
      - {alertname: HomeportTlsFilesInvalid, eval_time: 3m, exp_alerts: []}

  - name: HomeportTokenKeysStale
    interval: 1m
    input_series:
      - series: homeport_token_keys_stale{instance="10.77.1.11:7101"}
        values: 0 1 1 0
    alert_rule_test:
      - {alertname: HomeportTokenKeysStale, eval_time: 1m55s, exp_alerts: []}
      - alertname: HomeportTokenKeysStale
        eval_time: 2m
        exp_alerts:
          - exp_labels: {instance: "10.77.1.11:7101"}
            exp_annotations:
              summary: "10.77.1.11:7101 cannot update the keys that verify tokens"
      - {alertname: HomeportTokenKeysStale, eval_time: 3m, exp_alerts: []}

  - name: HomeportAuditRecordsLost
    interval: 1m
    input_series:
      # A counter does not fall, so the alert ends 15 minutes after the last loss.
      - series: homeport_audit_lost_total{instance="10.77.1.11:7101"}
        values: 0 3x16
    alert_rule_test:
      - {alertname: HomeportAuditRecordsLost, eval_time: 1m55s, exp_alerts: []}
      - alertname: HomeportAuditRecordsLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {instance: "10.77.1.11:7101"}
            exp_annotations:
              summary: "10.77.1.11:7101 has lost audit records in the last 15 minutes"
      - {alertname: HomeportAuditRecordsLost, eval_time: 16m, exp_alerts: []}
