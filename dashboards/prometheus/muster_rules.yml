# Recording rules for muster_* metrics. Every master exports the replicated state, and a partitioned master exports
# stale values. Cluster-wide rules therefore use only the coordinator's series.
groups:
  - name: muster.rules
    rules:
      - record: cluster:muster_coordinators:sum
        expr: sum by (cluster) (muster_is_coordinator)
      - record: cluster:muster_elections:changes15m
        expr: max by (cluster) (changes(muster_raft_term[15m]))
      - record: cluster_state:muster_nodes:max
        expr: max by (cluster, state) (muster_nodes and on (instance) muster_is_coordinator == 1)
      - record: cluster:muster_masters_voting:count
        expr: count by (cluster) (muster_master_vote == 1 and on (instance) muster_is_coordinator == 1)
      - record: cluster:muster_masters_reached:count # the coordinator, plus voters in contact within 10 s
        expr: |
          count by (cluster) (
            (muster_master_vote == 1 and on (instance) muster_is_coordinator == 1)
              and on (instance, master) muster_master_lag_entries
              unless on (instance, master) muster_master_last_contact_seconds > 10)
      - record: cluster:muster_masters_spare:count # masters that can fail without a loss of quorum
        expr: |
          cluster:muster_masters_reached:count - floor(cluster:muster_masters_voting:count / 2) - 1
      - record: workload:muster_workload_wanted:max
        expr: max by (cluster, workload) (muster_workload_wanted and on (instance) muster_is_coordinator == 1)
      - record: workload:muster_workload_ready:max
        expr: |
          max by (cluster, workload) (
              muster_workload_instances{phase="ready"} and on (instance) muster_is_coordinator == 1)
            or workload:muster_workload_wanted:max * 0
      - record: workload:muster_workload_done:max # instances that completed successfully
        expr: |
          max by (cluster, workload) (
              muster_workload_instances{phase="done"} and on (instance) muster_is_coordinator == 1)
            or workload:muster_workload_wanted:max * 0
      - record: workload:muster_restarts:increase15m
        expr: sum by (cluster, workload) (increase(muster_restarts_total[15m]))
      - record: workload:muster_workload_cpu_seconds:rate5m
        expr: sum by (cluster, workload) (rate(muster_workload_cpu_seconds_total[5m]))
      - record: workload:muster_workload_memory_bytes:sum
        expr: sum by (cluster, workload) (muster_workload_memory_bytes)
      - record: cluster:muster_detection_seconds:p95_1d
        expr: histogram_quantile(0.95, sum by (cluster, le) (increase(muster_detection_seconds_bucket[1d])))
      - record: cluster:muster_election_seconds:p95_1d
        expr: histogram_quantile(0.95, sum by (cluster, le) (increase(muster_election_seconds_bucket[1d])))
      - record: cluster:muster_replacement_seconds:p95_1d
        expr: histogram_quantile(0.95, sum by (cluster, le) (increase(muster_replacement_seconds_bucket[1d])))
      - record: instance:muster_loop_lag_seconds:p99_5m
        expr: histogram_quantile(0.99, rate(muster_loop_lag_seconds_bucket[5m]))
      - record: instance:muster_gossip_probes_failed:ratio_rate5m
        expr: rate(muster_gossip_probes_failed_total[5m]) / rate(muster_gossip_probes_total[5m])
