# Prometheus alert rules for Homeport. Each summary says what is wrong. Each description says what
# to do, gives the likely cause and names the runbook, and runbook_url links to it in the installed
# manual. docs/operate/monitoring.md lists all alerts.
groups:
  - name: at_once
    rules:
      - alert: RegionNeedsBootstrap
        expr: homeport_region_stream_needs_bootstrap > 0
        annotations:
          summary: >-
            Region {{ $labels.region }} cannot replay stream {{ $labels.stream }} and must be
            rebuilt.
          description: >-
            Leave the region running and keep its directories. Fail it over, rejoin it and fail it
            back. The stream's home region has trimmed entries that this region lacks, probably
            because this region was down or cut off past the retention limit. See
            docs/operate/operations.md#a-region-needs-a-bootstrap.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-needs-a-bootstrap
      - alert: EntryHeldNowhereSeenByReader
        expr: homeport_region_stream_held_nowhere > 0
        annotations:
          summary: >-
            Region {{ $labels.region }} cannot find a committed entry of stream {{ $labels.stream }}
            on any replica.
          description: >-
            Start every replica of the region that wrote the stream. If the alert continues, keep
            all directories: two disks have lost the same entry. A region that lacks the entry stops
            replaying the stream and must be rebuilt. See
            docs/operate/operations.md#an-entry-is-on-no-replica.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#an-entry-is-on-no-replica
      - alert: EntryHeldNowhere
        expr: homeport_queue_held_nowhere > 0
        annotations:
          summary: >-
            Region {{ $labels.region }} has committed entries that no replica holds (count:
            {{ $value }}).
          description: >-
            Start every replica of the region. If the alert continues, keep all directories: two
            disks have lost the same entries. Another region that lacks them stops replaying their
            streams and must be rebuilt. See docs/operate/operations.md#an-entry-is-on-no-replica.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#an-entry-is-on-no-replica
  - name: after_15_seconds
    rules:
      - alert: NoQuorum
        expr: homeport_region_problem{cause="no_quorum"} == 1
        for: 15s
        annotations:
          summary: >-
            Region {{ $labels.region }} cannot commit writes, because fewer than two of three
            replicas confirm them.
          description: >-
            Run `homeport status`, and start the replicas that it names. They are probably down or
            unreachable. No acknowledged write is lost. See
            docs/operate/operations.md#a-replica-is-down.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-replica-is-down
      - alert: ReplicasFull
        expr: homeport_region_problem{cause="replicas_full"} == 1
        for: 15s
        annotations:
          summary: >-
            Region {{ $labels.region }} refuses writes, because its replicas' disks are full or
            nearly full.
          description: >-
            Free or add space on those disks; the region then resumes by itself. In a region with
            nodes, also start any node that is down, because it holds back trimming. Such a region
            already refuses writes when less than a fifth of the space is free. See
            docs/operate/operations.md#a-disk-is-full.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-disk-is-full
      - alert: StoreFailing
        expr: homeport_region_problem{cause="store_failing"} == 1
        for: 15s
        annotations:
          summary: >-
            Region {{ $labels.region }} cannot write to its row store.
          description: >-
            Read the error in `homeport status`. Then free space, raise the quota or the open-file
            limit, or repair the disk, which is probably full or failing. If the process has exited,
            start it again. See docs/operate/operations.md#the-row-store-fails.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#the-row-store-fails
      - alert: RelayLogFull
        expr: homeport_region_problem{cause="relay_log_full"} == 1
        for: 15s
        annotations:
          summary: >-
            Region {{ $labels.region }} cannot apply other regions' writes, because the disk of its
            relay log is full.
          description: >-
            Free space on that disk. The region then resumes by itself, and nothing is lost. See
            docs/operate/operations.md#a-disk-is-full.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-disk-is-full
      - alert: LeaseLost
        expr: homeport_region_problem{cause="lease_lost"} == 1
        for: 15s
        annotations:
          summary: >-
            Region {{ $labels.region }} refuses all writes, because it does not hold its lease.
          description: >-
            Run `homeport coordination status`, and restore the coordination store or the network
            path to it. The region probably cannot reach that store to renew its lease, and recovers
            by itself when it can. Never restore the coordination store from a backup. See
            docs/operate/operations.md#the-coordination-store-is-unreachable.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#the-coordination-store-is-unreachable
      - alert: LoopStuck
        expr: homeport_region_problem{cause="loop_stuck"} == 1
        for: 15s
        annotations:
          summary: >-
            A daemon or node of region {{ $labels.region }} serves no requests, because its event
            loop is blocked.
          description: >-
            Check its machine for a disk that hangs and for a lack of memory or CPU. If the event
            loop does not resume, kill the process and start it again. It does not exit by itself.
            See docs/operate/operations.md#a-daemon-is-stuck.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-daemon-is-stuck
      - alert: ClockFault
        expr: homeport_region_problem{cause="clock"} == 1
        for: 15s
        annotations:
          summary: >-
            Region {{ $labels.region }} has detected a wall clock that jumped or is ahead of its
            own.
          description: >-
            Read the detail in `homeport status`, and correct the clock that is wrong. No restart is
            needed, and the alert ends within an hour. The region keeps serving, but delays the
            deletion of old data. If the region was down for more than a day, this alert needs no
            action. See docs/operate/operations.md#a-clock-is-wrong.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-clock-is-wrong
  - name: after_a_minute
    rules:
      - alert: NoAnswer
        expr: up == 0
        for: 1m
        annotations:
          summary: >-
            Prometheus cannot scrape {{ $labels.instance }} (job {{ $labels.job }}, region
            {{ $labels.region }}).
          description: >-
            Run `homeport status`, and start the process if it is down. If it is running, check the
            network and the address and TLS settings that Prometheus uses for it. See
            docs/operate/operations.md#when-something-fails.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#when-something-fails
      - alert: RegionNotReady
        expr: homeport_region_ready == 0
        for: 1m
        annotations:
          summary: >-
            Region {{ $labels.region }} is not ready to serve all its users.
          description: >-
            Read `/readyz` of the daemon or node, which gives the reason. For example, a shard may
            be waiting for its replicas after a start. See
            docs/operate/operations.md#when-something-fails.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#when-something-fails
      - alert: NoWrites
        expr: homeport_region_accepts_writes == 0
        for: 1m
        annotations:
          summary: >-
            Region {{ $labels.region }} cannot commit or apply writes.
          description: >-
            Run `homeport status`, which names the cause: replicas that are down, a full or failing
            disk, a lost lease or a blocked event loop. See docs/operate/monitoring.md#problems.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/monitoring.md#problems
      - alert: RegionBehind
        expr: homeport_region_lag_seconds > 30
        for: 1m
        annotations:
          summary: >-
            Replication from region {{ $labels.from }} to region {{ $labels.region }} lags by
            {{ $value }} s.
          description: >-
            Run `homeport status`. Start region {{ $labels.from }} if it is down, or repair the
            network between the two regions, which is probably cut or slow. Region
            {{ $labels.region }} then catches up by itself, provided that it has not passed the
            retention limit. See docs/operate/operations.md#a-region-is-cut-off.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-is-cut-off
      - alert: RegionAway
        expr: homeport_region_away_streams > 0
        for: 1m
        annotations:
          summary: >-
            Region {{ $labels.region }} no longer retains entries for region {{ $labels.from }},
            which is past the retention limit.
          description: >-
            Bring region {{ $labels.from }} back at once. It has probably been down or cut off for
            too long. It may still find all the entries that it needs; if not, it must be rebuilt.
            See docs/operate/operations.md#a-region-needs-a-bootstrap.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-needs-a-bootstrap
      - alert: NodeDown
        expr: homeport_region_node_down == 1
        for: 1m
        annotations:
          summary: >-
            The node at {{ $labels.instance }} receives no heartbeats from node {{ $labels.node }}
            of region {{ $labels.region }}.
          description: >-
            Run `homeport node list {{ $labels.region }}` to check that the other nodes serve all
            shards. Then start node {{ $labels.node }} or repair its network: the node or its zone
            is probably down or cut off. Stop nothing in another zone until `homeport zone check`
            passes for that zone. See docs/operate/zones.md#a-node-or-a-zone-is-down.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/zones.md#a-node-or-a-zone-is-down
      - alert: NodeBehind
        expr: homeport_region_node_lag_entries > 10000
        for: 1m
        annotations:
          summary: >-
            Node {{ $labels.node }} of region {{ $labels.region }} has not yet applied {{ $value }}
            committed entries.
          description: >-
            Check the node's machine for a slow disk or a lack of CPU. If the node is the primary of
            some shards, drain it until it has caught up. See
            docs/operate/zones.md#a-node-is-behind.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/zones.md#a-node-is-behind
      - alert: RegionalStoreDown
        expr: homeport_region_problem{cause="regional_store"} == 1
        for: 1m
        annotations:
          summary: >-
            The node at {{ $labels.instance }} cannot use the regional store of region
            {{ $labels.region }}.
          description: >-
            Start the store's etcd members until a majority is up, or repair the network path to
            them. Never restore etcd from a backup. Do not restart any node or replica until the
            nodes log `regional_store_ok`. The region keeps serving meanwhile. See
            docs/operate/zones.md#the-regional-store-is-down.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/zones.md#the-regional-store-is-down
      - alert: ReplicaFull
        expr: homeport_replica_full == 1
        for: 1m
        annotations:
          summary: >-
            Replica {{ $labels.replica }} of region {{ $labels.region }} refuses entries, because
            its disk is full.
          description: >-
            Free space on that disk; the replica then resumes by itself. Clients do not notice one
            full replica, but a replica group with two full replicas cannot commit. See
            docs/operate/operations.md#a-disk-is-full.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-disk-is-full
      - alert: ReplicaWaits
        expr: homeport_queue_waiting_replicas > 0
        for: 1m
        annotations:
          summary: >-
            Region {{ $labels.region }} has replicas that respond but are not admitted (count:
            {{ $value }}).
          description: >-
            Run `homeport queue status` to find the waiting replicas, and keep the others up. A
            waiting replica takes no part in commits. If its directory was restored from a backup,
            it is refilled from the other two automatically. If the daemon logs `lives_are_older`,
            put the daemon's most recent directory back. See
            docs/operate/operations.md#a-directory-was-restored-from-a-backup.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#a-directory-was-restored-from-a-backup
      # Near its capacity a region sheds on and off, so a pause must not reset the alert.
      - alert: SheddingLoad
        expr: avg_over_time(homeport_region_shedding[5m]) > 0.5
        for: 5m
        annotations:
          summary: >-
            The process at {{ $labels.instance }} keeps shedding requests in region
            {{ $labels.region }}.
          description: >-
            Pause imports and other batch jobs, and run `homeport status` to find lost capacity.
            If the load lasts, move users to another region. Do not restart the region or fail
            it over, because it is serving what it can. See
            docs/operate/operations.md#a-region-is-overloaded.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-is-overloaded
  # Only a cluster with TLS or [auth] exports the metrics that these rules read.
  - name: security
    rules:
      - alert: HomeportCertificateExpiresSoon
        expr: (homeport_tls_expiry_timestamp_seconds - time()) / 86400 < 14
        for: 1m
        annotations:
          summary: >-
            The `{{ $labels.certificate }}` certificate of {{ $labels.instance }} has less than 14
            days of validity left.
          description: >-
            For a `process` certificate, run `homeport cert renew` and copy the new files to the
            servers. For `ca`, rotate the CA. For `api`, get a new certificate from its issuer. TLS
            connections cannot be opened with an expired certificate. See
            docs/operate/security_runbooks.md#renewing-certificates.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/security_runbooks.md#renewing-certificates
      - alert: HomeportTlsFilesInvalid
        expr: homeport_tls_files_invalid == 1
        for: 1m
        annotations:
          summary: >-
            The process at {{ $labels.instance }} cannot use its new TLS files.
          description: >-
            Read the reason in the log event `tls_not_reloaded`, and correct the file. For example,
            a certificate may have been copied without its key. Do not restart the process first: it
            runs on its old files, and cannot start with the new ones. See
            docs/operate/security_runbooks.md#renewing-certificates.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/security_runbooks.md#renewing-certificates
      - alert: HomeportTokenKeysStale
        expr: homeport_token_keys_stale == 1
        for: 1m
        annotations:
          summary: >-
            The process at {{ $labels.instance }} cannot update the keys that verify tokens.
          description: >-
            Read the reason in the log event `token_keys_not_updated`, and correct the `keys` file
            or restore access to `jwks_url`. Do not rotate the keys until this alert has ended,
            because the process still uses the old ones. See
            docs/operate/security_runbooks.md#rotating-the-token-keys.
          runbook_url:
            file:///usr/share/doc/homeport/docs/operate/security_runbooks.md#rotating-the-token-keys
      - alert: HomeportAuditRecordsLost
        expr: increase(homeport_audit_lost_total[15m]) > 0
        for: 1m
        annotations:
          summary: >-
            The process at {{ $labels.instance }} has dropped audit records in the last 15 minutes.
          description: >-
            Read the reason in the log event `audit_not_written`, and free space or repair the disk
            of the audit log. That disk is probably full or failing. See
            docs/operate/security.md#the-audit-log.
          runbook_url: file:///usr/share/doc/homeport/docs/operate/security.md#the-audit-log
