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
        annotations: {summary: "{{ $labels.region }} refuses all writes: it does not hold its lease"}
      - alert: RegionBehind
        expr: homeport_region_lag_seconds > 30
        for: 1m
        annotations: {summary: "{{ $labels.region }} is {{ $value }} s behind {{ $labels.from }}"}
      - alert: RegionAway
        expr: homeport_region_away_streams > 0
        for: 1m
        annotations: {summary: "{{ $labels.region }} no longer keeps entries for {{ $labels.from }}"}
      - alert: ReplicaFull
        expr: homeport_replica_full == 1
        for: 1m
        annotations: {summary: "replica {{ $labels.replica }} of {{ $labels.region }} refuses entries: its disk is full"}
      - alert: ReplicaWaits
        expr: homeport_queue_waiting_replicas > 0
        for: 1m
        annotations: {summary: "{{ $value }} replicas of {{ $labels.region }} answer and take no part"}
