# Alerts about a muster cluster and its agents. The coordinator sends its own alerts about failed nodes and workloads
# (docs/ALERTING.md). These rules also cover what the coordinator cannot report, such as its own failure.
# Severity is info, warning or critical.
groups:
  - name: muster.cluster
    rules:
      - alert: MusterNothingFound
        expr: absent(muster_build_info)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No muster agent is being scraped
          description: Check that Prometheus reaches the agents in http_sd_configs and that its token is valid.
      - alert: MusterAgentDown # only targets from muster's service discovery have the label node
        expr: up{job="node", node!=""} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The agent on {{ $labels.node }} does not respond"
          description: >-
            `muster why node {{ $labels.node }}` shows whether the node has failed. Instances of a failed node are
            replaced on other nodes.
      - alert: MusterNoCoordinator
        expr: cluster:muster_coordinators:sum == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster {{ $labels.cluster }} has no coordinator"
          description: >-
            Running instances continue, but changes and failover are blocked. Check that a majority of the masters is up
            and that they reach each other. See docs/MASTERS.md.
      - alert: MusterTwoCoordinators # only one can decide; the other lost quorum, or the scrape times differ
        expr: cluster:muster_coordinators:sum > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} agents in the cluster {{ $labels.cluster }} report that they are the coordinator"
          description: Either two clusters have the same name, or the masters cannot reach each other.
      - alert: MusterElectionsRepeat
        expr: cluster:muster_elections:changes15m > 3
        labels: {severity: warning}
        annotations:
          summary: "The cluster {{ $labels.cluster }} elected a coordinator {{ $value }} times in 15 minutes"
          description: >-
            Check the masters for slow disks or a slow network. `muster masters` shows the reason for the last election.
      - alert: MusterNoMasterToLose # like MasterRedundancyLost; quiet while all missing masters are in maintenance
        expr: |
          cluster:muster_masters_spare:count < 1 and cluster:muster_masters_voting:count > 2
            and on (cluster) (
              (muster_master_vote == 1 and on (instance) muster_is_coordinator == 1)
                unless on (instance, master) (
                  muster_master_lag_entries unless on (instance, master) muster_master_last_contact_seconds > 10)
                unless on (instance, master) label_replace(muster_node_maintenance, "master", "$1", "member", "(.*)"))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster {{ $labels.cluster }} cannot tolerate another master failure"
          description: "`muster masters` shows which masters are unreachable."
      - alert: MusterMasterWithoutLeader
        expr: muster_raft_has_leader == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.node }} has no leader"
          description: The master is cut off from the other masters, or there is no quorum.
      - alert: MusterMasterSilent
        expr: muster_master_last_contact_seconds > 10 and on (instance) muster_is_coordinator == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            The coordinator has had no contact with the master {{ $labels.master }} for {{ $value | humanizeDuration }}
          description: "Check that the master is up and can reach the coordinator {{ $labels.node }}."
      - alert: MusterMasterLags
        expr: muster_master_lag_entries > 10000 and on (instance) muster_is_coordinator == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.master }} is {{ $value }} log entries behind"
          description: The master does not help to commit changes until it catches up. Check for a slow disk.
      - alert: MusterMasterApplySlow
        expr: muster_raft_commit_index - muster_raft_applied_index > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.node }} has not applied {{ $value }} committed log entries"
          description: The master would be slow to take over as coordinator. Check its CPU load.
      - alert: MusterMasterVoteless
        expr: muster_master_vote == 0 and on (instance) muster_is_coordinator == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.master }} has been joining for 15 minutes"
          description: The master gets a vote when it has caught up. Check that it is running and reachable.
      - alert: MusterCertificateExpires # renewal starts with a third of the lifetime left (30 days by default)
        expr: |
          min by (cluster, node) (
            muster_certificate_expiry_timestamp_seconds
            or label_replace(
              muster_master_certificate_expiry_timestamp_seconds and on (instance) muster_raft_has_leader == 1,
              "node", "$1", "master", "(.*)")
          ) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}"
          description: Automatic renewal is overdue. The agent's log shows the cause.
      - alert: MusterCertificateExpires
        expr: |
          min by (cluster, node) (
            muster_certificate_expiry_timestamp_seconds
            or label_replace(
              muster_master_certificate_expiry_timestamp_seconds and on (instance) muster_raft_has_leader == 1,
              "node", "$1", "master", "(.*)")
          ) - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}"
          description: Other nodes reject an expired certificate. Run `muster join` to get a new one.
      - alert: MusterReplacementSlow # the bound is 30 in the text format and 30.0 in OpenMetrics
        expr: |
          sum by (cluster) (increase(muster_replacement_seconds_count[1h]))
            - sum by (cluster) (increase(muster_replacement_seconds_bucket{le=~"30(\\.0)?"}[1h])) > 0.5
        labels: {severity: info}
        annotations:
          summary: "Replacing a lost instance took more than 30 s in the cluster {{ $labels.cluster }}"
          description: Check how long the workload takes to become ready, and whether the cluster had free capacity.
      - alert: MusterVersionsDiffer
        expr: count by (cluster) (count by (cluster, version) (muster_build_info)) > 1
        for: 6h
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} versions of muster run in the cluster {{ $labels.cluster }}"
          description: Check for an unfinished upgrade.
      - alert: MusterInsecure # a plain cluster on loopback is intentional
        expr: muster_insecure{instance!~"(127\\.|localhost:).*"} == 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "The agent on {{ $labels.node }} accepts unauthenticated connections"
          description: See docs/SECURITY.md to secure the cluster.

  - name: muster.members
    rules:
      - alert: MusterNodeFailed
        expr: cluster_state:muster_nodes:max{state="failed"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Failed nodes in the cluster {{ $labels.cluster }}: {{ $value }}"
          description: >-
            `muster nodes` lists the failed nodes. `muster why node NAME` shows which members reported and confirmed the
            failure.
      - alert: MusterNodeUnhealthy
        expr: |
          max by (cluster, node) (label_replace(
            muster_node_condition and on (instance) muster_is_coordinator == 1
              unless on (instance, member) muster_node_maintenance,
            "node", "$1", "member", "(.*)"))
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "The node {{ $labels.node }} is unhealthy"
          description: "`muster nodes` shows the node's conditions. Placement avoids the node until they clear."
      - alert: MusterNodeLeft
        expr: |
          max by (cluster, node) (label_replace(
            time() - muster_node_left_timestamp_seconds >= 600 and on (instance) muster_is_coordinator == 1
              unless on (instance, member) muster_node_maintenance,
            "node", "$1", "member", "(.*)"))
        labels: {severity: warning}
        annotations:
          summary: "The node {{ $labels.node }} was shut down and has not come back"
          description: "Start the node. If the shutdown is intended, use `muster node cordon` or `muster node forget`."
      - alert: MusterNodeUnreachable # the series appears after 15 s
        expr: |
          max by (cluster, node) (label_replace(
            muster_node_unreachable and on (instance) muster_is_coordinator == 1
              unless on (instance, member) muster_node_maintenance,
            "node", "$1", "member", "(.*)"))
        labels: {severity: critical}
        annotations:
          summary: "The node {{ $labels.node }} is unreachable"
          description: "`muster status` on the node or on the coordinator names the blocked port. Check the firewall."
      - alert: MusterMemberSuspected
        expr: muster_members{state="suspect"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Members that {{ $labels.node }} has suspected for two minutes: {{ $value }}"
          description: A suspicion normally clears within seconds. Check the network for packet loss.
      - alert: MusterMembersDisagree
        expr: |
          max by (cluster) (muster_members{state="alive"}) - min by (cluster) (muster_members{state="alive"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The agents in the cluster {{ $labels.cluster }} disagree on which members are alive"
          description: "Some agents see {{ $value }} more members than others. Check for a network partition."
      - alert: MusterMemberFlaps
        expr: increase(muster_member_flaps_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} sees members that fail and recover repeatedly"
          description: >-
            `muster events` and `muster why node NAME` show which members flap and which agents reported them.
      - alert: MusterProbesFail
        expr: instance:muster_gossip_probes_failed:ratio_rate5m > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the gossip probes from {{ $labels.node }} get no response"
          description: The network is losing packets, or this node is slow.
      - alert: MusterUdpBlocked
        expr: rate(muster_gossip_stream_acks_total[5m]) / rate(muster_gossip_probes_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the gossip probes from {{ $labels.node }} succeed only over TCP
          description: UDP packets between this node and others are lost or blocked. Check the firewall for port 7946.
      - alert: MusterAgentUnwell
        expr: muster_gossip_health_score > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The agent on {{ $labels.node }} has a poor gossip health score ({{ $value }} of 7)"
          description: The agent misses responses that other agents receive. Check for an overloaded CPU or network.
      - alert: MusterGossipRefused
        expr: sum without (reason) (rate(muster_gossip_dropped_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} rejects {{ $value | humanize }} gossip messages per second"
          description: >-
            The label `reason` shows the cause, such as agents of another cluster, another version, a retired key or an
            attack.
      - alert: MusterClockOff # at a difference of 30 minutes, certificates are rejected
        expr: abs(muster_clock_offset_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of {{ $labels.node }} and the coordinator differ by {{ $value | humanizeDuration }}"
          description: >-
            At a difference of 30 minutes, the node can no longer get certificates. Check time synchronization on both
            nodes.
      - alert: MusterNodeWithoutLease
        expr: muster_lease_remaining_seconds == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is not registered with a coordinator"
          description: >-
            The node's instances keep running, but may also be started elsewhere. Check that the node reaches the
            masters (port 7947).

  - name: muster.workloads
    rules:
      - alert: MusterWorkloadDown
        expr: max by (cluster, workload) (muster_workload_up and on (instance) muster_is_coordinator == 1) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No instance of {{ $labels.workload }} is ready"
          description: >-
            `muster workloads {{ $labels.workload }}` and `muster logs {{ $labels.workload }}` show the cause.
      - alert: MusterWorkloadShort
        expr: workload:muster_workload_wanted:max - workload:muster_workload_ready:max - workload:muster_workload_done:max > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Missing instances of {{ $labels.workload }}: {{ $value }}"
          description: "`muster workloads {{ $labels.workload }}` shows what the instances are waiting for."
      - alert: MusterWorkloadRestarts
        expr: workload:muster_restarts:increase15m > 5
        labels: {severity: warning}
        annotations:
          summary: "Instances of {{ $labels.workload }} were restarted {{ $value | humanize }} times in 15 minutes"
          description: "The instances exit or fail their liveness probe. See `muster logs {{ $labels.workload }}`."
      - alert: MusterProbeFailing
        expr: |
          sum by (cluster, node, workload, probe) (rate(muster_probe_results_total{result="failure"}[5m]))
            / sum by (cluster, node, workload, probe) (rate(muster_probe_results_total[5m])) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.probe }} probes of {{ $labels.workload }} on {{ $labels.node }} fail"
          description: "`muster workloads {{ $labels.workload }}` shows the last probe result."
      - alert: MusterProbeBlind # the series appears after a minute
        expr: max by (cluster, workload) (muster_probe_blind_instances and on (instance) muster_is_coordinator == 1) > 0
        labels: {severity: warning}
        annotations:
          summary: "Instances of {{ $labels.workload }} with a probe that cannot be run: {{ $value }}"
          description: "`muster alerts` shows the cause. The health of these instances is unknown."
      - alert: MusterRolloutFailed
        expr: max by (cluster, workload) (muster_rollout_state and on (instance) muster_is_coordinator == 1) == 6
        labels: {severity: critical}
        annotations:
          summary: "The rollout of {{ $labels.workload }} has failed"
          description: >-
            `muster rollout status {{ $labels.workload }}` shows the cause. Resume the rollout, roll it back, or apply
            another spec.
      - alert: MusterRolloutReverted
        expr: |
          time() - max by (cluster, workload) (
            muster_rollout_reverted_timestamp_seconds and on (instance) muster_is_coordinator == 1) < 3600
        labels: {severity: warning}
        annotations:
          summary: "The last change of {{ $labels.workload }} was rolled back"
          description: >-
            `muster rollout history {{ $labels.workload }}` shows the cause. This alert resolves with the next change,
            or after an hour.
      - alert: MusterJobFailed
        expr: max by (cluster, workload) (muster_job_failed and on (instance) muster_is_coordinator == 1) == 1
        labels: {severity: warning}
        annotations:
          summary: "The last run of {{ $labels.workload }} has failed"
          description: >-
            `muster job runs {{ $labels.workload }}` and `muster logs {{ $labels.workload }}` show the cause.
      - alert: MusterJobLate
        expr: |
          time() - max by (cluster, workload) (
            muster_job_next_run_timestamp_seconds and on (instance) muster_is_coordinator == 1) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A run of {{ $labels.workload }} is {{ $value | humanizeDuration }} overdue"
          description: "`muster job runs {{ $labels.workload }}` shows what the run is waiting for."

  - name: muster.agent
    rules:
      - alert: MusterDiskFailing
        expr: muster_disk_failing == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The agent on {{ $labels.node }} cannot write its state"
          description: >-
            The agent starts no new instances, and a master does not vote. Check for a full or read-only file system.
      - alert: MusterLoopLate
        expr: instance:muster_loop_lag_seconds:p99_5m > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The control loop of the agent on {{ $labels.node }} runs {{ $value | humanizeDuration }} late"
          description: This is the 99th percentile. Check for an overloaded CPU or a slow disk.
      - alert: MusterLoopStalls
        expr: increase(muster_gossip_stalls_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "The agent on {{ $labels.node }} stalled {{ $value | humanize }} times in 15 minutes"
          description: The machine was paused or had no CPU time. Other nodes may declare it failed.
      # A collector with nothing to read (no RAID, for example) never succeeds. The named collectors work everywhere.
      - alert: MusterCollectorFailing
        expr: |
          max_over_time(node_scrape_collector_success{node!=""}[10m]) == 0
            and (
              max_over_time(node_scrape_collector_success{node!=""}[7d]) == 1
              or node_scrape_collector_success{collector=~"cpu|filefd|filesystem|loadavg|meminfo|netclass|netdev|netstat|os|stat|time|timex|uname|vmstat"} == 0
            )
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The collector {{ $labels.collector }} on {{ $labels.node }} is failing"
          description: The collector's metrics are missing. The agent's log shows the cause.
      - alert: MusterCollectorParked
        expr: muster_collectors_parked > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hung collectors on {{ $labels.node }}: {{ $value }}"
          description: >-
            The usual cause is an unresponsive driver or disk. The agent's log names the collectors. Other collectors
            are not affected.
      - alert: MusterMountHangs
        expr: muster_mounts_parked > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hung mounts on {{ $labels.node }}: {{ $value }}"
          description: >-
            The usual cause is an unreachable file server. The agent's log names the mounts. Other mounts are not
            affected.
      - alert: MusterCollectorSlow
        expr: sum without (collector) (increase(muster_collector_timeouts_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "Collectors on {{ $labels.node }} timed out {{ $value | humanize }} times in 15 minutes"
          description: node_scrape_collector_duration_seconds shows which collectors are slow.
      - alert: MusterAuditLost
        expr: increase(muster_audit_lost_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} could not write {{ $value | humanize }} changes to its audit log"
          description: Check whether the file system of the audit log is full.
      - alert: MusterAuthFailures
        expr: rate(muster_http_auth_failures_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} rejects {{ $value | printf \"%.1f\" }} unauthenticated requests per second"
          description: >-
            A client uses a revoked token, or someone is guessing tokens. The agent's log has the client addresses.
      - alert: MusterHttpRefused
        expr: sum without (reason) (rate(muster_http_dropped_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} drops {{ $value | humanize }} HTTPS connections or requests per second"
          description: >-
            The label `reason` shows the cause, such as clients without the cluster's CA, too many connections or
            malformed requests.
      - alert: MusterRpcRefused
        expr: sum without (reason) (rate(muster_rpc_dropped_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} drops {{ $value | humanize }} RPC streams or frames per second"
          description: The label `reason` shows the cause, such as an expired certificate.
      - alert: MusterSeriesDropped
        expr: sum without (metric) (increase(muster_series_dropped_total[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "The agent on {{ $labels.node }} has reached the series limit of a metric"
          description: The usual cause is too many workloads. The label `metric` names the metric.
      - alert: MusterNotificationsFail
        expr: sum without (outcome) (increase(muster_alerts_notifications_total{outcome="failed"}[15m])) > 3
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $value | humanize }} notifications to the receiver {{ $labels.receiver }} failed in 15 minutes
          description: "{{ $labels.node }} keeps retrying. The receiver gets no alerts until a retry succeeds."
