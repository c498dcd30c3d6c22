# What is wrong with a cluster, or with an agent's view of it. The coordinator itself tells its receivers of failed
# nodes and workloads within a second (docs/ALERTING.md): these see what it cannot, itself included.
# Severity is info, warning or critical.
groups:
  - name: muster.cluster
    rules:
      - alert: MusterNothingFound
        expr: absent(muster_build_info)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No agent of muster is scraped
          description: Does Prometheus reach the agents that it asks for targets, and is its token good?
      - alert: MusterAgentDown # node: only targets that muster itself told of
        expr: up{job="node", node!=""} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ $labels.node }} does not answer"
          description: "`muster why node {{ $labels.node }}` says whether the node is dead. What it ran runs elsewhere by now."
      - alert: MusterNoCoordinator
        expr: cluster:muster_coordinators:sum == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster {{ $labels.cluster }} has no coordinator"
          description: >-
            What runs goes on, but nothing is decided and no copy is replaced. Are most of the masters up, and do they
            reach one another? docs/MASTERS.md.
      - alert: MusterTwoCoordinators # at most one decides: the other has lost its quorum, or both were not scraped at once
        expr: cluster:muster_coordinators:sum > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} agents of the cluster {{ $labels.cluster }} take themselves for the coordinator"
          description: Either two clusters bear one name, or the masters do not reach one another.
      - alert: MusterElectionsRepeat
        expr: cluster:muster_elections:changes15m > 3
        labels: {severity: warning}
        annotations:
          summary: "The cluster {{ $labels.cluster }} elected a coordinator {{ $value }} times in 15 minutes"
          description: Are the masters' disks or the network between them too slow? `muster masters` says why the last one was held.
      - alert: MusterNoMasterToLose # the built-in MasterRedundancyLost; quiet while all missing masters are in maintenance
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
          summary: "No further master of the cluster {{ $labels.cluster }} may be lost"
          description: "`muster masters` says which ones are not heard."
      - alert: MusterMasterWithoutLeader
        expr: muster_raft_has_leader == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.node }} follows nobody"
          description: It is cut off from the others, or there is no quorum.
      - alert: MusterMasterSilent
        expr: muster_master_last_contact_seconds > 10 and on (instance) muster_is_coordinator == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The coordinator has not heard the master {{ $labels.master }} for {{ $value | humanizeDuration }}"
          description: Is it up, and does it reach the coordinator {{ $labels.node }}?
      - alert: MusterMasterLags
        expr: muster_master_lag_entries > 10000 and on (instance) muster_is_coordinator == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.master }} is {{ $value }} entries behind"
          description: Until it has them, it does not help to decide. Is its disk slow?
      - alert: MusterMasterApplySlow
        expr: muster_raft_commit_index - muster_raft_applied_index > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.node }} is {{ $value }} entries behind with what is agreed on"
          description: It would serve late as the coordinator. Is its CPU taken by something else?
      - alert: MusterMasterVoteless
        expr: muster_master_vote == 0 and on (instance) muster_is_coordinator == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The master {{ $labels.master }} has been joining for 15 minutes"
          description: It gets its vote when it has caught up. Does it run, and is it reached?
      - alert: MusterCertificateExpires # renewed by themselves when a third of their life is left: 30 days by default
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
          summary: "The certificate of {{ $labels.node }} ends in {{ $value | humanizeDuration }}"
          description: It should have been renewed long ago; its log says what keeps it.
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
          summary: "The certificate of {{ $labels.node }} ends in {{ $value | humanizeDuration }}"
          description: After that nobody speaks with it; `muster join` gives it another.
      - alert: MusterReplacementSlow # the bound is 30 in the text format and 30.0 in OpenMetrics
        expr: |
          sum by (cluster) (increase(muster_replacement_seconds_count[1h]))
            - sum by (cluster) (increase(muster_replacement_seconds_bucket{le=~"30(\\.0)?"}[1h])) > 0.5
        labels: {severity: info}
        annotations:
          summary: "A lost copy was missing for more than 30 s in the cluster {{ $labels.cluster }}"
          description: How long do its processes take to become ready, and was there room for them?
      - alert: MusterVersionsDiffer
        expr: count by (cluster) (count by (cluster, version) (muster_build_info)) > 1
        for: 6h
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} versions of muster run in the cluster {{ $labels.cluster }}"
          description: An upgrade that was not finished?
      - alert: MusterInsecure # a plain cluster on loopback is meant to be one
        expr: muster_insecure{instance!~"(127\\.|localhost:).*"} == 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "The agent of {{ $labels.node }} believes whoever reaches its ports"
          description: docs/SECURITY.md says how to have a secured cluster.

  - name: muster.members
    rules:
      - alert: MusterNodeFailed
        expr: cluster_state:muster_nodes:max{state="failed"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Failed nodes in the cluster {{ $labels.cluster }}: {{ $value }}"
          description: "`muster nodes` says which, `muster why node NAME` who accused and who confirmed."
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
          description: "`muster nodes` shows its conditions. Placement avoids the node until they end."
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
          description: A suspicion ends within seconds unless it is renewed; is the network lossy?
      - alert: MusterMembersDisagree
        expr: |
          max by (cluster) (muster_members{state="alive"}) - min by (cluster) (muster_members{state="alive"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The agents of the cluster {{ $labels.cluster }} do not agree on who is alive"
          description: Some see {{ $value }} members more than others; is a part of the network cut off?
      - alert: MusterMemberFlaps
        expr: increase(muster_member_flaps_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} sees members fail and come back again and again"
          description: "`muster events` and `muster why node NAME` say which, and on whose word."
      - alert: MusterProbesFail
        expr: instance:muster_gossip_probes_failed:ratio_rate5m > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the probes of {{ $labels.node }} are not answered"
          description: Packets are lost on the way, or it is this node that is slow.
      - alert: MusterUdpBlocked
        expr: rate(muster_gossip_stream_acks_total[5m]) / rate(muster_gossip_probes_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the probes of {{ $labels.node }} are answered over TCP alone"
          description: UDP is lost or blocked between it and others (port 7946).
      - alert: MusterAgentUnwell
        expr: muster_gossip_health_score > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ $labels.node }} distrusts its own judgement ({{ $value }} of 7)"
          description: It misses answers that others get; is its CPU or its network overloaded?
      - alert: MusterGossipRefused
        expr: sum without (reason) (rate(muster_gossip_dropped_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} refuses {{ $value | humanize }} gossip messages a second"
          description: Another cluster's agents, another version, a key that was retired, or an attack; the label `reason` says which.
      - alert: MusterClockOff # half an hour apart, certificates are refused
        expr: abs(muster_clock_offset_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of {{ $labels.node }} and of the coordinator are {{ $value | humanizeDuration }} apart"
          description: Half an hour apart, the node gets no certificates any more. Is the time kept on both?
      - alert: MusterNodeWithoutLease
        expr: muster_lease_remaining_seconds == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is registered with no coordinator"
          description: What it runs goes on, but may be started elsewhere too; does it reach the masters (port 7947)?

  - name: muster.workloads
    rules:
      - alert: MusterWorkloadDown
        expr: max by (cluster, workload) (muster_workload_up and on (instance) muster_is_coordinator == 1) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No instance of {{ $labels.workload }} is ready"
          description: "`muster workloads {{ $labels.workload }}` and `muster logs {{ $labels.workload }}` say why."
      - alert: MusterWorkloadShort
        expr: workload:muster_workload_wanted:max - workload:muster_workload_ready:max - workload:muster_workload_done:max > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Copies of {{ $labels.workload }} that are missing: {{ $value }}"
          description: "`muster workloads {{ $labels.workload }}` says what they wait for."
      - alert: MusterWorkloadRestarts
        expr: workload:muster_restarts:increase15m > 5
        labels: {severity: warning}
        annotations:
          summary: "Copies of {{ $labels.workload }} were restarted {{ $value | humanize }} times in 15 minutes"
          description: "They end by themselves, or fail their liveness probe: `muster logs {{ $labels.workload }}`."
      - alert: MusterProbeFailing
        expr: |
          sum by (cluster, node, workload, probe) (rate(muster_probe_results_total{result="failure"}[5m]))
            / sum by (cluster, node, workload, probe) (rate(muster_probe_results_total[5m])) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.probe }} probes of {{ $labels.workload }} on {{ $labels.node }} fail"
          description: "`muster workloads {{ $labels.workload }}` has the last answer."
      - alert: MusterProbeBlind # the series appears after a minute
        expr: max by (cluster, workload) (muster_probe_blind_instances and on (instance) muster_is_coordinator == 1) > 0
        labels: {severity: warning}
        annotations:
          summary: "Instances of {{ $labels.workload }} with a probe that cannot be run: {{ $value }}"
          description: "`muster alerts` says why. The health of these instances is unknown."
      - alert: MusterRolloutFailed
        expr: max by (cluster, workload) (muster_rollout_state and on (instance) muster_is_coordinator == 1) == 6
        labels: {severity: critical}
        annotations:
          summary: "The roll-out of {{ $labels.workload }} cannot go on"
          description: "`muster rollout status {{ $labels.workload }}` says why. Resume or revert it, or apply another spec."
      - alert: MusterRolloutReverted
        expr: |
          time() - max by (cluster, workload) (
            muster_rollout_reverted_timestamp_seconds and on (instance) muster_is_coordinator == 1) < 3600
        labels: {severity: warning}
        annotations:
          summary: "The last change of {{ $labels.workload }} was rolled back"
          description: "`muster rollout history {{ $labels.workload }}` says why. This ends with the next change, or in an hour."
      - alert: MusterJobFailed
        expr: max by (cluster, workload) (muster_job_failed and on (instance) muster_is_coordinator == 1) == 1
        labels: {severity: warning}
        annotations:
          summary: "The last run of {{ $labels.workload }} has failed"
          description: "`muster job runs {{ $labels.workload }}` and `muster logs {{ $labels.workload }}` say why."
      - alert: MusterJobLate
        expr: |
          time() - max by (cluster, workload) (
            muster_job_next_run_timestamp_seconds and on (instance) muster_is_coordinator == 1) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A run of {{ $labels.workload }} is {{ $value | humanizeDuration }} overdue"
          description: "`muster job runs {{ $labels.workload }}` says what it waits for."

  - name: muster.agent
    rules:
      - alert: MusterDiskFailing
        expr: muster_disk_failing == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The agent of {{ $labels.node }} cannot write its state"
          description: It starts nothing new; as a master it does not vote. Is the file system full, or read-only?
      - alert: MusterLoopLate
        expr: instance:muster_loop_lag_seconds:p99_5m > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ $labels.node }} is {{ $value | humanizeDuration }} late with what is due"
          description: The slowest of a hundred times; its CPU is taken by something else, or it waits for a disk.
      - alert: MusterLoopStalls
        expr: increase(muster_gossip_stalls_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ $labels.node }} stood still {{ $value | humanize }} times in 15 minutes"
          description: A machine that is paused, or without CPU; others may take it for dead.
      - alert: MusterCollectorFailing # one that has nothing to read here (no RAID, say) never succeeded; those named have it everywhere
        expr: |
          max_over_time(node_scrape_collector_success{node!=""}[10m]) == 0
            and (
              max_over_time(node_scrape_collector_success{node!=""}[7d]) == 1
              or node_scrape_collector_success{collector=~"cpu|filefd|filesystem|loadavg|meminfo|netclass|netdev|netstat|os|stat|time|timex|uname|vmstat"} == 0
            )
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The collector {{ $labels.collector }} of {{ $labels.node }} fails"
          description: Its family of metrics is missing; the log of the agent says why.
      - alert: MusterCollectorParked
        expr: muster_collectors_parked > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Collectors of {{ $labels.node }} that hang: {{ $value }}"
          description: A driver or a disk that does not answer, mostly; the log of the agent names them. The others are not concerned.
      - alert: MusterMountHangs
        expr: muster_mounts_parked > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mounts of {{ $labels.node }} that hang: {{ $value }}"
          description: Their server is gone, mostly; the log of the agent names them. The others are not concerned.
      - alert: MusterCollectorSlow
        expr: sum without (collector) (increase(muster_collector_timeouts_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "Collectors of {{ $labels.node }} did not end in time {{ $value | humanize }} times in 15 minutes"
          description: node_scrape_collector_duration_seconds says which ones are slow.
      - alert: MusterAuditLost
        expr: increase(muster_audit_lost_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} could not write {{ $value | humanize }} changes into its audit log"
          description: Is the file system that it lies on full?
      - alert: MusterAuthFailures
        expr: rate(muster_http_auth_failures_total[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} refuses {{ $value | printf \"%.1f\" }} requests a second for lack of proof"
          description: A client with a token that was deleted, or somebody who guesses; its log has the addresses.
      - alert: MusterHttpRefused
        expr: sum without (reason) (rate(muster_http_dropped_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} turns away {{ $value | humanize }} HTTPS connections or requests a second unread"
          description: Clients without the cluster's authority, too many at once, or garbage; the label `reason` says which.
      - alert: MusterRpcRefused
        expr: sum without (reason) (rate(muster_rpc_dropped_total[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} refuses or gives up {{ $value | humanize }} streams or frames a second"
          description: The label `reason` says why; a certificate that is out of date, for example.
      - alert: MusterSeriesDropped
        expr: sum without (metric) (increase(muster_series_dropped_total[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "The agent of {{ $labels.node }} has more series of a metric than it keeps"
          description: Too many workloads, mostly; the label `metric` says of which.
      - alert: MusterNotificationsFail
        expr: sum without (outcome) (increase(muster_alerts_notifications_total{outcome="failed"}[15m])) > 3
        labels: {severity: critical}
        annotations:
          summary: "The receiver {{ $labels.receiver }} did not take {{ $value | humanize }} notifications in 15 minutes"
          description: They are tried again. What {{ $labels.node }} reports does not arrive meanwhile.
