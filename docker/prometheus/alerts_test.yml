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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-needs-a-bootstrap
              summary: >-
                Region sh cannot replay stream hk/0 and must be rebuilt.
              description: >-
                Leave the region running and keep its directories. Fail it over, rejoin it and fail
                it back. The stream's home region has trimmed entries that this region lacks,
                probably because this region was down or cut off past the retention limit. See
                docs/operate/operations.md#a-region-needs-a-bootstrap.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#an-entry-is-on-no-replica
              summary: >-
                Region sh cannot find a committed entry of stream hk/0 on any replica.
              description: >-
                Start every replica of the region that wrote the stream. If the alert continues,
                keep all directories: two disks have lost the same entry. A region that lacks the
                entry stops replaying the stream and must be rebuilt. See
                docs/operate/operations.md#an-entry-is-on-no-replica.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#an-entry-is-on-no-replica
              summary: >-
                Region sh has committed entries that no replica holds (count: 3).
              description: >-
                Start every replica of the region. If the alert continues, keep all directories: two
                disks have lost the same entries. Another region that lacks them stops replaying
                their streams and must be rebuilt. See
                docs/operate/operations.md#an-entry-is-on-no-replica.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#a-replica-is-down
              summary: >-
                Region sh cannot commit writes, because fewer than two of three replicas confirm
                them.
              description: >-
                Run `homeport status`, and start the replicas that it names. They are probably down
                or unreachable. No acknowledged write is lost. See
                docs/operate/operations.md#a-replica-is-down.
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
              runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-disk-is-full
              summary: >-
                Region sh refuses writes, because its replicas' disks are full or nearly full.
              description: >-
                Free or add space on those disks; the region then resumes by itself. In a region
                with nodes, also start any node that is down, because it holds back trimming. Such a
                region already refuses writes when less than a fifth of the space is free. See
                docs/operate/operations.md#a-disk-is-full.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#the-row-store-fails
              summary: >-
                Region sh cannot write to its row store.
              description: >-
                Read the error in `homeport status`. Then free space, raise the quota or the
                open-file limit, or repair the disk, which is probably full or failing. If the
                process has exited, start it again. See
                docs/operate/operations.md#the-row-store-fails.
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
              runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-disk-is-full
              summary: >-
                Region sh cannot apply other regions' writes, because the disk of its relay log is
                full.
              description: >-
                Free space on that disk. The region then resumes by itself, and nothing is lost. See
                docs/operate/operations.md#a-disk-is-full.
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
              runbook_url: "file:///usr/share/doc/homeport/docs/operate/operations.md\
                #the-coordination-store-is-unreachable"
              summary: >-
                Region sh refuses all writes, because it does not hold its lease.
              description: >-
                Run `homeport coordination status`, and restore the coordination store or the
                network path to it. The region probably cannot reach that store to renew its lease,
                and recovers by itself when it can. Never restore the coordination store from a
                backup. See docs/operate/operations.md#the-coordination-store-is-unreachable.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#a-daemon-is-stuck
              summary: >-
                A daemon or node of region sh serves no requests, because its event loop is blocked.
              description: >-
                Check its machine for a disk that hangs and for a lack of memory or CPU. If the
                event loop does not resume, kill the process and start it again. It does not exit by
                itself. See docs/operate/operations.md#a-daemon-is-stuck.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#a-clock-is-wrong
              summary: >-
                Region sh has detected a wall clock that jumped or is ahead of its own.
              description: >-
                Read the detail in `homeport status`, and correct the clock that is wrong. No
                restart is needed, and the alert ends within an hour. The region keeps serving, but
                delays the deletion of old data. If the region was down for more than a day, this
                alert needs no action. See docs/operate/operations.md#a-clock-is-wrong.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#when-something-fails
              summary: >-
                Prometheus cannot scrape sh-1:7111 (job replica, region sh).
              description: >-
                Run `homeport status`, and start the process if it is down. If it is running, check
                the network and the address and TLS settings that Prometheus uses for it. See
                docs/operate/operations.md#when-something-fails.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#when-something-fails
              summary: >-
                Region sh is not ready to serve all its users.
              description: >-
                Read `/readyz` of the daemon or node, which gives the reason. For example, a shard
                may be waiting for its replicas after a start. See
                docs/operate/operations.md#when-something-fails.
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
              runbook_url: file:///usr/share/doc/homeport/docs/operate/monitoring.md#problems
              summary: >-
                Region sh cannot commit or apply writes.
              description: >-
                Run `homeport status`, which names the cause: replicas that are down, a full or
                failing disk, a lost lease or a blocked event loop. See
                docs/operate/monitoring.md#problems.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-is-cut-off
              summary: >-
                Replication from region hk to region sh lags by 31 s.
              description: >-
                Run `homeport status`. Start region hk if it is down, or repair the network between
                the two regions, which is probably cut or slow. Region sh then catches up by itself,
                provided that it has not passed the retention limit. See
                docs/operate/operations.md#a-region-is-cut-off.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-needs-a-bootstrap
              summary: >-
                Region sh no longer retains entries for region hk, which is past the retention
                limit.
              description: >-
                Bring region hk back at once. It has probably been down or cut off for too long. It
                may still find all the entries that it needs; if not, it must be rebuilt. See
                docs/operate/operations.md#a-region-needs-a-bootstrap.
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/zones.md#a-node-or-a-zone-is-down
              summary: >-
                The node at 10.77.1.11:7101 receives no heartbeats from node 2 of region sh.
              description: >-
                Run `homeport node list sh` to check that the other nodes serve all shards. Then
                start node 2 or repair its network: the node or its zone is probably down or cut
                off. Stop nothing in another zone until `homeport zone check` passes for that zone.
                See docs/operate/zones.md#a-node-or-a-zone-is-down.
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
              runbook_url: file:///usr/share/doc/homeport/docs/operate/zones.md#a-node-is-behind
              summary: >-
                Node 2 of region sh has not yet applied 10001 committed entries.
              description: >-
                Check the node's machine for a slow disk or a lack of CPU. If the node is the
                primary of some shards, drain it until it has caught up. See
                docs/operate/zones.md#a-node-is-behind.
      - {alertname: NodeBehind, eval_time: 3m, exp_alerts: []}

  - name: RegionalStoreDown
    interval: 1m
    input_series:
      - series:
          homeport_region_problem{region="sh", cause="regional_store", instance="10.77.1.11:7101"}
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
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/zones.md#the-regional-store-is-down
              summary: >-
                The node at 10.77.1.11:7101 cannot use the regional store of region sh.
              description: >-
                Start the store's etcd members until a majority is up, or repair the network path to
                them. Never restore etcd from a backup. Do not restart any node or replica until the
                nodes log `regional_store_ok`. The region keeps serving meanwhile. See
                docs/operate/zones.md#the-regional-store-is-down.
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
              runbook_url: file:///usr/share/doc/homeport/docs/operate/operations.md#a-disk-is-full
              summary: >-
                Replica 2 of region sh refuses entries, because its disk is full.
              description: >-
                Free space on that disk; the replica then resumes by itself. Clients do not notice
                one full replica, but a replica group with two full replicas cannot commit. See
                docs/operate/operations.md#a-disk-is-full.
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
              runbook_url: "file:///usr/share/doc/homeport/docs/operate/operations.md\
                #a-directory-was-restored-from-a-backup"
              summary: >-
                Region sh has replicas that respond but are not admitted (count: 2).
              description: >-
                Run `homeport queue status` to find the waiting replicas, and keep the others up. A
                waiting replica takes no part in commits. If its directory was restored from a
                backup, it is refilled from the other two automatically. If the daemon logs
                `lives_are_older`, put the daemon's most recent directory back. See
                docs/operate/operations.md#a-directory-was-restored-from-a-backup.
      - {alertname: ReplicaWaits, eval_time: 3m, exp_alerts: []}

  - name: SheddingLoad
    interval: 1m
    input_series:
      # sh sheds from 5m to 16m, with a pause at 10m. hk has only a burst, and must stay quiet.
      - series: homeport_region_shedding{region="sh", instance="10.77.1.11:7101"}
        values: 0x4 1x4 0 1x4 0x5
      - series: homeport_region_shedding{region="hk", instance="10.77.2.11:7101"}
        values: 0x6 1x1 0x12
    alert_rule_test:
      - {alertname: SheddingLoad, eval_time: 11m, exp_alerts: []}
      - alertname: SheddingLoad
        eval_time: 13m
        exp_alerts:
          - exp_labels: {region: sh, instance: "10.77.1.11:7101"}
            exp_annotations:
              summary: >-
                The process at 10.77.1.11:7101 keeps shedding requests in region
                sh.
              description: >-
                Pause imports and other batch jobs, and run `homeport status` to find lost capacity.
                If the load lasts, move users to another region. Do not restart the region or fail
                it over, because it is serving what it can. See
                docs/operate/operations.md#a-region-is-overloaded.
              runbook_url:
                file:///usr/share/doc/homeport/docs/operate/operations.md#a-region-is-overloaded
      - {alertname: SheddingLoad, eval_time: 19m, exp_alerts: []}

  - name: HomeportCertificateExpiresSoon
    interval: 1m
    input_series:
      # The first expires at 14 days and 59 s, and is renewed at 3m. The second expires at 15 days.
      - series:
          homeport_tls_expiry_timestamp_seconds{certificate="process", instance="10.77.1.11:7101"}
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
              runbook_url: "file:///usr/share/doc/homeport/docs/operate/security_runbooks.md\
                #renewing-certificates"
              summary: >-
                The `process` certificate of 10.77.1.11:7101 has less than 14 days of validity left.
              description: >-
                For a `process` certificate, run `homeport cert renew` and copy the new files to the
                servers. For `ca`, rotate the CA. For `api`, get a new certificate from its issuer.
                TLS connections cannot be opened with an expired certificate. See
                docs/operate/security_runbooks.md#renewing-certificates.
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
              runbook_url: "file:///usr/share/doc/homeport/docs/operate/security_runbooks.md\
                #renewing-certificates"
              summary: >-
                The process at 10.77.1.11:7101 cannot use its new TLS files.
              description: >-
                Read the reason in the log event `tls_not_reloaded`, and correct the file. For
                example, a certificate may have been copied without its key. Do not restart the
                process first: it runs on its old files, and cannot start with the new ones. See
                docs/operate/security_runbooks.md#renewing-certificates.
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
              runbook_url: "file:///usr/share/doc/homeport/docs/operate/security_runbooks.md\
                #rotating-the-token-keys"
              summary: >-
                The process at 10.77.1.11:7101 cannot update the keys that verify tokens.
              description: >-
                Read the reason in the log event `token_keys_not_updated`, and correct the `keys`
                file or restore access to `jwks_url`. Do not rotate the keys until this alert has
                ended, because the process still uses the old ones. See
                docs/operate/security_runbooks.md#rotating-the-token-keys.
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
              runbook_url: file:///usr/share/doc/homeport/docs/operate/security.md#the-audit-log
              summary: >-
                The process at 10.77.1.11:7101 has dropped audit records in the last 15 minutes.
              description: >-
                Read the reason in the log event `audit_not_written`, and free space or repair the
                disk of the audit log. That disk is probably full or failing. See
                docs/operate/security.md#the-audit-log.
      - {alertname: HomeportAuditRecordsLost, eval_time: 16m, exp_alerts: []}
