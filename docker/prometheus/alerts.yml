# What an operator is to be told of; docs/monitoring.md says what to do.
groups:
  - name: at_once
    rules:
      - alert: RegionNeedsBootstrap
        expr: homeport_region_stream_needs_bootstrap > 0
        annotations: {summary: "{{ $labels.region }} lacks entries of {{ $labels.stream }} that are gone at their home"}
      - alert: EntryHeldNowhereSeenByReader
        expr: homeport_region_stream_held_nowhere > 0
        annotations: {summary: "{{ $labels.region }} finds a committed entry of {{ $labels.stream }} on no replica"}
      - alert: EntryHeldNowhere
        expr: homeport_queue_held_nowhere > 0
        annotations: {summary: "{{ $labels.region }}: {{ $value }} committed entries are on no replica"}
  - name: after_15_seconds
    rules:
      - alert: NoQuorum
        expr: homeport_region_problem{cause="no_quorum"} == 1
        for: 15s
        annotations: {summary: "{{ $labels.region }} commits nothing: fewer than 2 of 3 replicas confirm its writes"}
      - alert: ReplicasFull
        expr: homeport_region_problem{cause="replicas_full"} == 1
        for: 15s
        annotations: {summary: "{{ $labels.region }} commits nothing: the disks of its replicas are full"}
      - alert: StoreFailing
        expr: homeport_region_problem{cause="store_failing"} == 1
        for: 15s
        annotations: {summary: "{{ $labels.region }} cannot write its row store: the disk is full or failing"}
      - alert: RelayLogFull
        expr: homeport_region_problem{cause="relay_log_full"} == 1
        for: 15s
        annotations: {summary: "{{ $labels.region }} applies no writes of other regions: the relay log's disk is full"}
      - alert: LeaseLost
        expr: homeport_region_problem{cause="lease_lost"} == 1
        for: 15s
        annotations: {summary: "{{ $labels.region }} refuses all writes: it does not hold its lease"}
      - alert: LoopStuck
        expr: homeport_region_problem{cause="loop_stuck"} == 1
        for: 15s
        annotations: {summary: "{{ $labels.region }} serves nothing: its event loop is stuck"}
      - alert: ClockFault
        expr: homeport_region_problem{cause="clock"} == 1
        for: 15s
        annotations: {summary: "{{ $labels.region }} has seen a wall clock jump or disagree, and delays the deletion of old data"}
  - name: after_a_minute
    rules:
      - alert: NoAnswer
        expr: up == 0
        for: 1m
        annotations: {summary: "{{ $labels.job }} of {{ $labels.region }} at {{ $labels.instance }} does not answer"}
      - alert: RegionNotReady
        expr: homeport_region_ready == 0
        for: 1m
        annotations: {summary: "{{ $labels.region }} does not serve all its users"}
      - alert: NoWrites
        expr: homeport_region_accepts_writes == 0
        for: 1m
        annotations: {summary: "{{ $labels.region }} cannot commit or apply writes; homeport status gives the cause"}
      - alert: RegionBehind
        expr: homeport_region_lag_seconds > 30
        for: 1m
        annotations: {summary: "{{ $labels.region }} is {{ $value }} s behind {{ $labels.from }}"}
      - alert: RegionAway
        expr: homeport_region_away_streams > 0
        for: 1m
        annotations: {summary: "{{ $labels.region }} no longer keeps entries for {{ $labels.from }}"}
      - alert: NodeDown
        expr: homeport_region_node_down == 1
        for: 1m
        annotations: {summary: "node {{ $labels.node }} of {{ $labels.region }} sends no heartbeats to {{ $labels.instance }}"}
      - alert: NodeBehind
        expr: homeport_region_node_lag_entries > 10000
        for: 1m
        annotations: {summary: "node {{ $labels.node }} of {{ $labels.region }} is {{ $value }} entries behind"}
      - alert: RegionalStoreDown
        expr: homeport_region_problem{cause="regional_store"} == 1
        for: 1m
        annotations: {summary: "the node of {{ $labels.region }} at {{ $labels.instance }} cannot use the regional store"}
      - alert: ReplicaFull
        expr: homeport_replica_full == 1
        for: 1m
        annotations: {summary: "replica {{ $labels.replica }} of {{ $labels.region }} refuses entries: its disk is full"}
      - alert: ReplicaWaits
        expr: homeport_queue_waiting_replicas > 0
        for: 1m
        annotations: {summary: "{{ $value }} replicas of {{ $labels.region }} answer and take no part"}
  # Only a cluster with TLS or [auth] has these metrics.
  - name: security
    rules:
      - alert: HomeportCertificateExpiresSoon
        expr: (homeport_tls_expiry_timestamp_seconds - time()) / 86400 < 14
        for: 1m
        annotations: {summary: "the {{ $labels.certificate }} certificate of {{ $labels.instance }} has less than 14 days left"}
      - alert: HomeportTlsFilesInvalid
        expr: homeport_tls_files_invalid == 1
        for: 1m
        annotations: {summary: "{{ $labels.instance }} cannot use its new TLS files, and would not start with them"}
      - alert: HomeportTokenKeysStale
        expr: homeport_token_keys_stale == 1
        for: 1m
        annotations: {summary: "{{ $labels.instance }} cannot update the keys that verify tokens"}
      - alert: HomeportAuditRecordsLost
        expr: increase(homeport_audit_lost_total[15m]) > 0
        for: 1m
        annotations: {summary: "{{ $labels.instance }} has lost audit records in the last 15 minutes"}
