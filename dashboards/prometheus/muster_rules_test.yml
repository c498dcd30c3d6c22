# Tests each rule in muster_rules.yml.
rule_files: [muster_rules.yml]
evaluation_interval: 1m
tests:
  - name: "cluster-wide rules use only the coordinator's series"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_raft_term{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '3x5 4 5x20'}
      - {series: 'muster_raft_term{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '3x5 5x20'}
      - {series: 'muster_nodes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", state="alive"}', values: '5x60'}
      - {series: 'muster_nodes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", state="failed"}', values: '1x60'}
      - {series: 'muster_nodes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", state="failed"}', values: '9x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n4"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n5"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n6"}', values: '0x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '0x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '0x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '0x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n4"}', values: '0x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n6"}', values: '0x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '0.1x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '0.1x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n6"}', values: '0.1x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n4"}', values: '11x60'}
    promql_expr_test:
      - expr: 'cluster:muster_coordinators:sum'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="cluster:muster_coordinators:sum", cluster="prod"}', value: 1E+00}
      - expr: 'cluster:muster_elections:changes15m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="cluster:muster_elections:changes15m", cluster="prod"}', value: 2E+00}
      - expr: 'cluster_state:muster_nodes:max'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="cluster_state:muster_nodes:max", cluster="prod", state="alive"}', value: 5E+00}
          - {labels: '{__name__="cluster_state:muster_nodes:max", cluster="prod", state="failed"}', value: 1E+00}
      - expr: 'cluster:muster_masters_voting:count'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="cluster:muster_masters_voting:count", cluster="prod"}', value: 5E+00}
      - expr: 'cluster:muster_masters_reached:count'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="cluster:muster_masters_reached:count", cluster="prod"}', value: 3E+00}
      - expr: 'cluster:muster_masters_spare:count'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="cluster:muster_masters_spare:count", cluster="prod"}', value: 0E+00}
  - name: "workloads"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_workload_wanted{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '3x60'}
      - {series: 'muster_workload_wanted{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web"}', values: '8x60'}
      - {series: 'muster_workload_wanted{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="api"}', values: '1x60'}
      - {series: 'muster_workload_instances{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="api", phase="done"}', values: '1x60'}
      - {series: 'muster_workload_instances{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web", phase="ready"}', values: '2x60'}
      - {series: 'muster_workload_instances{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web", phase="starting"}', values: '1x60'}
      - {series: 'muster_workload_instances{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web", phase="ready"}', values: '7x60'}
      - {series: 'muster_restarts_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '0+1x60'}
      - {series: 'muster_restarts_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web"}', values: '0+2x60'}
      - {series: 'muster_workload_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web", copy="1", source="processes"}', values: '0+30x60'}
      - {series: 'muster_workload_memory_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web", copy="1", source="processes"}', values: '1000x60'}
      - {series: 'muster_workload_cpu_seconds_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web", copy="2", source="processes"}', values: '0+30x60'}
      - {series: 'muster_workload_memory_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web", copy="2", source="processes"}', values: '1000x60'}
    promql_expr_test:
      - expr: 'workload:muster_workload_wanted:max'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="workload:muster_workload_wanted:max", cluster="prod", workload="api"}', value: 1E+00}
          - {labels: '{__name__="workload:muster_workload_wanted:max", cluster="prod", workload="web"}', value: 3E+00}
      - expr: 'workload:muster_workload_ready:max'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="workload:muster_workload_ready:max", cluster="prod", workload="api"}', value: 0E+00}
          - {labels: '{__name__="workload:muster_workload_ready:max", cluster="prod", workload="web"}', value: 2E+00}
      - expr: 'workload:muster_restarts:increase15m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="workload:muster_restarts:increase15m", cluster="prod", workload="web"}', value: 3E+01}
      - expr: 'workload:muster_workload_done:max'
        eval_time: 30m
        exp_samples:
          - {labels: '{__name__="workload:muster_workload_done:max", cluster="prod", workload="api"}', value: 1E+00}
          - {labels: '{__name__="workload:muster_workload_done:max", cluster="prod", workload="web"}', value: 0E+00}
      - expr: 'workload:muster_workload_cpu_seconds:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="workload:muster_workload_cpu_seconds:rate5m", cluster="prod", workload="web"}', value: 1E+00}
      - expr: 'workload:muster_workload_memory_bytes:sum'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="workload:muster_workload_memory_bytes:sum", cluster="prod", workload="web"}', value: 2E+03}
  - name: "durations"
    interval: 1m
    input_series:
      - {series: 'muster_detection_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.5"}', values: '0x60'}
      - {series: 'muster_detection_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="1"}', values: '0x5 20x60'}
      - {series: 'muster_detection_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="2"}', values: '0x5 20x60'}
      - {series: 'muster_detection_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="+Inf"}', values: '0x5 20x60'}
      - {series: 'muster_election_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.5"}', values: '0x60'}
      - {series: 'muster_election_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="1"}', values: '0x5 20x60'}
      - {series: 'muster_election_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="2"}', values: '0x5 20x60'}
      - {series: 'muster_election_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="+Inf"}', values: '0x5 20x60'}
      - {series: 'muster_replacement_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.5"}', values: '0x60'}
      - {series: 'muster_replacement_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="1"}', values: '0x5 20x60'}
      - {series: 'muster_replacement_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="2"}', values: '0x5 20x60'}
      - {series: 'muster_replacement_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="+Inf"}', values: '0x5 20x60'}
    promql_expr_test:
      - expr: 'cluster:muster_detection_seconds:p95_1d'
        eval_time: 20m
        exp_samples:
          - {labels: '{__name__="cluster:muster_detection_seconds:p95_1d", cluster="prod"}', value: 9.75E-01}
      - expr: 'cluster:muster_election_seconds:p95_1d'
        eval_time: 20m
        exp_samples:
          - {labels: '{__name__="cluster:muster_election_seconds:p95_1d", cluster="prod"}', value: 9.75E-01}
      - expr: 'cluster:muster_replacement_seconds:p95_1d'
        eval_time: 20m
        exp_samples:
          - {labels: '{__name__="cluster:muster_replacement_seconds:p95_1d", cluster="prod"}', value: 9.75E-01}
  - name: "an agent"
    interval: 1m
    input_series:
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.005"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.1"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.25"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="+Inf"}', values: '0+60x60'}
      - {series: 'muster_gossip_probes_failed_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+6x60'}
      - {series: 'muster_gossip_probes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+60x60'}
    promql_expr_test:
      - expr: 'instance:muster_loop_lag_seconds:p99_5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:muster_loop_lag_seconds:p99_5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 4.95E-03}
      - expr: 'instance:muster_gossip_probes_failed:ratio_rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:muster_gossip_probes_failed:ratio_rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 1E-01}
