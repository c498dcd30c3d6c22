# Tests each alert in muster_alerts.yml that takes minutes to fire: its timing, labels and annotations.
# Each case also has a healthy series that must not fire.
rule_files: [muster_rules.yml, muster_alerts.yml]
evaluation_interval: 1m
group_eval_order: [muster.rules, muster.cluster, muster.members, muster.workloads, muster.agent]
tests:
  - name: "MusterNothingFound"
    interval: 1m
    input_series:
      - {series: 'muster_build_info{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", version="1.0"}', values: '1x5'}
    alert_rule_test:
      - {alertname: MusterNothingFound, eval_time: 11m, exp_alerts: []}
      - alertname: MusterNothingFound
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: "critical"}
            exp_annotations:
              summary: "No muster agent is being scraped"
              description: "Check that Prometheus reaches the agents in http_sd_configs and that its token is valid."
  - name: "MusterAgentDown"
    interval: 1m
    input_series:
      - {series: 'up{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5 0x60'}
      - {series: 'up{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '1x60'}
      - {series: 'up{instance="10.0.0.9:9100", job="node"}', values: '0x60'}
    alert_rule_test:
      - {alertname: MusterAgentDown, eval_time: 6m, exp_alerts: []}
      - alertname: MusterAgentDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The agent on n1 does not respond"
              description: "`muster why node n1` shows whether the node has failed. Instances of a failed node are replaced on other nodes."
  - name: "MusterNoCoordinator"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5 0x20'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x20'}
    alert_rule_test:
      - {alertname: MusterNoCoordinator, eval_time: 6m, exp_alerts: []}
      - alertname: MusterNoCoordinator
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "critical"}
            exp_annotations:
              summary: "The cluster prod has no coordinator"
              description: "Running instances continue, but changes and failover are blocked. Check that a majority of the masters is up and that they reach each other. See docs/MASTERS.md."
  - name: "MusterTwoCoordinators"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x20'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5 1x20'}
    alert_rule_test:
      - {alertname: MusterTwoCoordinators, eval_time: 7m, exp_alerts: []}
      - alertname: MusterTwoCoordinators
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "critical"}
            exp_annotations:
              summary: "2 agents in the cluster prod report that they are the coordinator"
              description: "Either two clusters have the same name, or the masters cannot reach each other."
  - name: "MusterElectionsRepeat"
    interval: 1m
    input_series:
      - {series: 'muster_raft_term{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '3x5 4 5 6 7 7x20'}
      - {series: 'muster_raft_term{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '3x5 4x30'}
    alert_rule_test:
      - {alertname: MusterElectionsRepeat, eval_time: 8m, exp_alerts: []}
      - alertname: MusterElectionsRepeat
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning"}
            exp_annotations:
              summary: "The cluster prod elected a coordinator 4 times in 15 minutes"
              description: "Check the masters for slow disks or a slow network. `muster masters` shows the reason for the last election."
  - name: "MusterNoMasterToLose"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '1x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '0x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '0x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '0x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '0x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '0x5 0+60x60'}
      - {series: 'muster_is_coordinator{cluster="test", instance="10.1.0.1:7948", job="node", node="t1"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="test", instance="10.1.0.1:7948", job="node", master="t1", node="t1"}', values: '1x60'}
      - {series: 'muster_master_lag_entries{cluster="test", instance="10.1.0.1:7948", job="node", master="t1", node="t1"}', values: '0x60'}
    alert_rule_test:
      - {alertname: MusterNoMasterToLose, eval_time: 7m, exp_alerts: []}
      - alertname: MusterNoMasterToLose
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "critical"}
            exp_annotations:
              summary: "The cluster prod cannot tolerate another master failure"
              description: "`muster masters` shows which masters are unreachable."
  - name: "MusterNoMasterToLose is quiet while the missing master is in maintenance"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '1x5'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '1x5'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '1x5'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '0x5'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '0x5'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '0x5'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '60+60x5'}
      - {series: 'muster_node_maintenance{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n2", mode="cordoned"}', values: '1x5'}
      - {series: 'muster_node_maintenance{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n3", mode="draining"}', values: '1 1 1 stale'}
    alert_rule_test:
      - {alertname: MusterNoMasterToLose, eval_time: 3m, exp_alerts: []}
      - alertname: MusterNoMasterToLose
        eval_time: 4m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "critical"}
            exp_annotations:
              summary: "The cluster prod cannot tolerate another master failure"
              description: "`muster masters` shows which masters are unreachable."
  - name: "MusterMasterWithoutLeader"
    interval: 1m
    input_series:
      - {series: 'muster_raft_has_leader{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5 0x60'}
      - {series: 'muster_raft_has_leader{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '1x60'}
    alert_rule_test:
      - {alertname: MusterMasterWithoutLeader, eval_time: 6m, exp_alerts: []}
      - alertname: MusterMasterWithoutLeader
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The master n1 has no leader"
              description: "The master is cut off from the other masters, or there is no quorum."
  - name: "MusterMasterSilent"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '0x5 60+60x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '0x60'}
      - {series: 'muster_master_last_contact_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", master="n1"}', values: '99x60'}
    alert_rule_test:
      - {alertname: MusterMasterSilent, eval_time: 6m, exp_alerts: []}
      - alertname: MusterMasterSilent
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", master: "n2", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The coordinator has had no contact with the master n2 for 3m 0s"
              description: "Check that the master is up and can reach the coordinator n1."
  - name: "MusterMasterLags"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '20000x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n3"}', values: '5x60'}
      - {series: 'muster_master_lag_entries{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", master="n2"}', values: '20000x60'}
    alert_rule_test:
      - {alertname: MusterMasterLags, eval_time: 4m, exp_alerts: []}
      - alertname: MusterMasterLags
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", master: "n2", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The master n2 is 20000 log entries behind"
              description: "The master does not help to commit changes until it catches up. Check for a slow disk."
  - name: "MusterMasterApplySlow"
    interval: 1m
    input_series:
      - {series: 'muster_raft_commit_index{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '50000x60'}
      - {series: 'muster_raft_commit_index{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '50000x60'}
      - {series: 'muster_raft_applied_index{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '100x60'}
      - {series: 'muster_raft_applied_index{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '49990x60'}
    alert_rule_test:
      - {alertname: MusterMasterApplySlow, eval_time: 4m, exp_alerts: []}
      - alertname: MusterMasterApplySlow
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The master n1 has not applied 49900 committed log entries"
              description: "The master would be slow to take over as coordinator. Check its CPU load."
  - name: "MusterMasterVoteless"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '1x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n4"}', values: '0x60'}
      - {series: 'muster_master_vote{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", master="n5"}', values: '0x60'}
    alert_rule_test:
      - {alertname: MusterMasterVoteless, eval_time: 14m, exp_alerts: []}
      - alertname: MusterMasterVoteless
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", master: "n4", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The master n4 has been joining for 15 minutes"
              description: "The master gets a vote when it has caught up. Check that it is running and reachable."
  - name: "MusterCertificateExpires"
    interval: 1m
    input_series:
      - {series: 'muster_master_certificate_expiry_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n1"}', values: '864000x90'}
      - {series: 'muster_master_certificate_expiry_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '7776000x90'}
      - {series: 'muster_master_certificate_expiry_timestamp_seconds{cluster="prod", instance="10.0.0.9:7948", job="node", node="n9", master="n2"}', values: '864000x90'}
      - {series: 'muster_raft_has_leader{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x90'}
      - {series: 'muster_raft_has_leader{cluster="prod", instance="10.0.0.9:7948", job="node", node="n9"}', values: '0x90'}
    alert_rule_test:
      - {alertname: MusterCertificateExpires, eval_time: 59m, exp_alerts: []}
      - alertname: MusterCertificateExpires
        eval_time: 1h1m
        exp_alerts:
          - exp_labels: {cluster: "prod", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The certificate of n1 expires in 9d 22h 59m 0s"
              description: "Automatic renewal is overdue. The agent's log shows the cause."
  - name: "MusterCertificateExpires"
    interval: 1m
    input_series:
      - {series: 'muster_certificate_expiry_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '172860x10'}
      - {series: 'muster_master_certificate_expiry_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="n2"}', values: '7776000x10'}
      - {series: 'muster_raft_has_leader{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x10'}
    alert_rule_test:
      - {alertname: MusterCertificateExpires, eval_time: 1m, exp_alerts: []}
      - alertname: MusterCertificateExpires
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: "prod", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "The certificate of n1 expires in 1d 23h 58m 0s"
              description: "Other nodes reject an expired certificate. Run `muster join` to get a new one."
  - name: "MusterReplacementSlow"
    interval: 1m
    input_series:
      - {series: 'muster_replacement_seconds_count{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0x10 1x60'}
      - {series: 'muster_replacement_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="30.0"}', values: '0x60'}
      - {series: 'muster_replacement_seconds_count{cluster="test", instance="10.1.0.1:7948", job="node"}', values: '0x10 1x60'}
      - {series: 'muster_replacement_seconds_bucket{cluster="test", instance="10.1.0.1:7948", job="node", le="30"}', values: '0x10 1x60'}
    alert_rule_test:
      - {alertname: MusterReplacementSlow, eval_time: 9m, exp_alerts: []}
      - alertname: MusterReplacementSlow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "info"}
            exp_annotations:
              summary: "Replacing a lost instance took more than 30 s in the cluster prod"
              description: "Check how long the workload takes to become ready, and whether the cluster had free capacity."
  - name: "MusterInsecure"
    interval: 1m
    input_series:
      - {series: 'muster_insecure{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x90'}
      - {series: 'muster_insecure{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x90'}
      - {series: 'muster_insecure{instance="127.0.0.1:7948", job="node", node="dev"}', values: '1x90'}
    alert_rule_test:
      - {alertname: MusterInsecure, eval_time: 59m, exp_alerts: []}
      - alertname: MusterInsecure
        eval_time: 1h1m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "info"}
            exp_annotations:
              summary: "The agent on n1 accepts unauthenticated connections"
              description: "See docs/SECURITY.md to secure the cluster."
  - name: "MusterNodeFailed"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_nodes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", state="failed"}', values: '0x5 1x60'}
      - {series: 'muster_nodes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", state="alive"}', values: '5x60'}
      - {series: 'muster_nodes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", state="failed"}', values: '3x60'}
    alert_rule_test:
      - {alertname: MusterNodeFailed, eval_time: 6m, exp_alerts: []}
      - alertname: MusterNodeFailed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning", state: "failed"}
            exp_annotations:
              summary: "Failed nodes in the cluster prod: 1"
              description: "`muster nodes` lists the failed nodes. `muster why node NAME` shows which members reported and confirmed the failure."
  - name: "MusterNodeUnhealthy"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5'}
      - {series: 'muster_node_condition{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n4", kind="clock"}', values: '_ 1 1 stale'}
      - {series: 'muster_node_condition{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n4", kind="starts"}', values: '_ 1 1 stale'}
      - {series: 'muster_node_condition{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n5", kind="clock"}', values: '1x5'}
      - {series: 'muster_node_condition{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", member="n6", kind="clock"}', values: '1x5'}
      - {series: 'muster_node_maintenance{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n5", mode="cordoned"}', values: '1x5'}
    alert_rule_test:
      - {alertname: MusterNodeUnhealthy, eval_time: 1m, exp_alerts: []}
      - alertname: MusterNodeUnhealthy
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: "prod", node: "n4", severity: "warning"}
            exp_annotations:
              summary: "The node n4 is unhealthy"
              description: "`muster nodes` shows the node's conditions. Placement avoids the node until they clear."
      - {alertname: MusterNodeUnhealthy, eval_time: 3m, exp_alerts: []}
  - name: "MusterNodeLeft"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5'}
      - {series: 'muster_node_left_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n4"}', values: '-480 -480 -480 stale'}
      - {series: 'muster_node_left_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n5"}', values: '-900x5'}
      - {series: 'muster_node_left_timestamp_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", member="n6"}', values: '-900x5'}
      - {series: 'muster_node_maintenance{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n5", mode="cordoned"}', values: '1x5'}
    alert_rule_test:
      - {alertname: MusterNodeLeft, eval_time: 1m, exp_alerts: []}
      - alertname: MusterNodeLeft
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: "prod", node: "n4", severity: "warning"}
            exp_annotations:
              summary: "The node n4 was shut down and has not come back"
              description: "Start the node. If the shutdown is intended, use `muster node cordon` or `muster node forget`."
      - {alertname: MusterNodeLeft, eval_time: 3m, exp_alerts: []}
  - name: "MusterNodeUnreachable"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5'}
      - {series: 'muster_node_unreachable{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n4"}', values: '_ 1 stale'}
      - {series: 'muster_node_unreachable{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n5"}', values: '1x5'}
      - {series: 'muster_node_unreachable{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", member="n6"}', values: '1x5'}
      - {series: 'muster_node_maintenance{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", member="n5", mode="cordoned"}', values: '1x5'}
    alert_rule_test:
      - {alertname: MusterNodeUnreachable, eval_time: 0m, exp_alerts: []}
      - alertname: MusterNodeUnreachable
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: "prod", node: "n4", severity: "critical"}
            exp_annotations:
              summary: "The node n4 is unreachable"
              description: "`muster status` on the node or on the coordinator names the blocked port. Check the firewall."
      - {alertname: MusterNodeUnreachable, eval_time: 2m, exp_alerts: []}
  - name: "MusterMemberSuspected"
    interval: 1m
    input_series:
      - {series: 'muster_members{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", state="suspect"}', values: '0x5 1x60'}
      - {series: 'muster_members{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", state="suspect"}', values: '0x60'}
      - {series: 'muster_members{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", state="alive"}', values: '4x60'}
      - {series: 'muster_members{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", state="alive"}', values: '5x60'}
    alert_rule_test:
      - {alertname: MusterMemberSuspected, eval_time: 7m, exp_alerts: []}
      - alertname: MusterMemberSuspected
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning", state: "suspect"}
            exp_annotations:
              summary: "Members that n1 has suspected for two minutes: 1"
              description: "A suspicion normally clears within seconds. Check the network for packet loss."
  - name: "MusterMembersDisagree"
    interval: 1m
    input_series:
      - {series: 'muster_members{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", state="alive"}', values: '5x5 3x60'}
      - {series: 'muster_members{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", state="alive"}', values: '5x60'}
      - {series: 'muster_members{cluster="test", instance="10.1.0.1:7948", job="node", state="alive"}', values: '3x60'}
      - {series: 'muster_members{cluster="test", instance="10.1.0.2:7948", job="node", state="alive"}', values: '3x60'}
    alert_rule_test:
      - {alertname: MusterMembersDisagree, eval_time: 7m, exp_alerts: []}
      - alertname: MusterMembersDisagree
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning"}
            exp_annotations:
              summary: "The agents in the cluster prod disagree on which members are alive"
              description: "Some agents see 2 more members than others. Check for a network partition."
  - name: "MusterMemberFlaps"
    interval: 1m
    input_series:
      - {series: 'muster_member_flaps_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0x5 1x60'}
      - {series: 'muster_member_flaps_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '1x60'}
    alert_rule_test:
      - {alertname: MusterMemberFlaps, eval_time: 4m, exp_alerts: []}
      - alertname: MusterMemberFlaps
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "n1 sees members that fail and recover repeatedly"
              description: "`muster events` and `muster why node NAME` show which members flap and which agents reported them."
  - name: "MusterProbesFail"
    interval: 1m
    input_series:
      - {series: 'muster_gossip_probes_failed_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+30x60'}
      - {series: 'muster_gossip_probes_failed_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+1x60'}
      - {series: 'muster_gossip_probes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+60x60'}
      - {series: 'muster_gossip_probes_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+60x60'}
    alert_rule_test:
      - {alertname: MusterProbesFail, eval_time: 9m, exp_alerts: []}
      - alertname: MusterProbesFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "50% of the gossip probes from n1 get no response"
              description: "The network is losing packets, or this node is slow."
  - name: "MusterUdpBlocked"
    interval: 1m
    input_series:
      - {series: 'muster_gossip_stream_acks_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+30x60'}
      - {series: 'muster_gossip_stream_acks_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+1x60'}
      - {series: 'muster_gossip_probes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+60x60'}
      - {series: 'muster_gossip_probes_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+60x60'}
    alert_rule_test:
      - {alertname: MusterUdpBlocked, eval_time: 4m, exp_alerts: []}
      - alertname: MusterUdpBlocked
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "50% of the gossip probes from n1 succeed only over TCP"
              description: "UDP packets between this node and others are lost or blocked. Check the firewall for port 7946."
  - name: "MusterAgentUnwell"
    interval: 1m
    input_series:
      - {series: 'muster_gossip_health_score{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '5x60'}
      - {series: 'muster_gossip_health_score{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '1x60'}
    alert_rule_test:
      - {alertname: MusterAgentUnwell, eval_time: 4m, exp_alerts: []}
      - alertname: MusterAgentUnwell
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The agent on n1 has a poor gossip health score (5 of 7)"
              description: "The agent misses responses that other agents receive. Check for an overloaded CPU or network."
  - name: "MusterGossipRefused"
    interval: 1m
    input_series:
      - {series: 'muster_gossip_dropped_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", reason="foreign-cluster"}', values: '0+100x60'}
      - {series: 'muster_gossip_dropped_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", reason="wrong-version"}', values: '0+20x60'}
      - {series: 'muster_gossip_dropped_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", reason="wrong-version"}', values: '0+1x60'}
    alert_rule_test:
      - {alertname: MusterGossipRefused, eval_time: 9m, exp_alerts: []}
      - alertname: MusterGossipRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "n1 rejects 2 gossip messages per second"
              description: "The label `reason` shows the cause, such as agents of another cluster, another version, a retired key or an attack."
  - name: "MusterClockOff"
    interval: 1m
    input_series:
      - {series: 'muster_clock_offset_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '-90x60'}
      - {series: 'muster_clock_offset_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0.1x60'}
      - {series: 'muster_clock_offset_seconds{cluster="prod", instance="10.0.0.3:7948", job="node", node="n3"}', values: '120x60'}
    alert_rule_test:
      - {alertname: MusterClockOff, eval_time: 4m, exp_alerts: []}
      - alertname: MusterClockOff
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The clocks of n1 and the coordinator differ by 1m 30s"
              description: "At a difference of 30 minutes, the node can no longer get certificates. Check time synchronization on both nodes."
          - exp_labels: {cluster: "prod", instance: "10.0.0.3:7948", job: "node", node: "n3", severity: "warning"}
            exp_annotations:
              summary: "The clocks of n3 and the coordinator differ by 2m 0s"
              description: "At a difference of 30 minutes, the node can no longer get certificates. Check time synchronization on both nodes."
  - name: "MusterNodeWithoutLease"
    interval: 1m
    input_series:
      - {series: 'muster_lease_remaining_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '2x5 0x60'}
      - {series: 'muster_lease_remaining_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '2x60'}
    alert_rule_test:
      - {alertname: MusterNodeWithoutLease, eval_time: 6m, exp_alerts: []}
      - alertname: MusterNodeWithoutLease
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "n1 is not registered with a coordinator"
              description: "The node's instances keep running, but may also be started elsewhere. Check that the node reaches the masters (port 7947)."
  - name: "MusterWorkloadDown"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5'}
      - {series: 'muster_workload_up{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '1 0 0 1'}
      - {series: 'muster_workload_up{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="api"}', values: '1x5'}
      - {series: 'muster_workload_up{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="api"}', values: '0x5'}
    alert_rule_test:
      - {alertname: MusterWorkloadDown, eval_time: 1m, exp_alerts: []}
      - alertname: MusterWorkloadDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "critical", workload: "web"}
            exp_annotations:
              summary: "No instance of web is ready"
              description: "`muster workloads web` and `muster logs web` show the cause."
      - {alertname: MusterWorkloadDown, eval_time: 3m, exp_alerts: []}
  - name: "MusterWorkloadShort"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x240'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x240'}
      - {series: 'muster_workload_wanted{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '3x60'}
      - {series: 'muster_workload_wanted{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="job"}', values: '1x60'}
      - {series: 'muster_workload_instances{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="job", phase="done"}', values: '1x60'}
      - {series: 'muster_workload_wanted{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="api"}', values: '1x60'}
      - {series: 'muster_workload_instances{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="api", phase="ready"}', values: '1x60'}
      - {series: 'muster_workload_instances{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web", phase="ready"}', values: '3x5 2x60'}
      - {series: 'muster_workload_wanted{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web"}', values: '7x60'}
    alert_rule_test:
      - {alertname: MusterWorkloadShort, eval_time: 7m, exp_alerts: []}
      - alertname: MusterWorkloadShort
        eval_time: 9m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning", workload: "web"}
            exp_annotations:
              summary: "Missing instances of web: 1"
              description: "`muster workloads web` shows what the instances are waiting for."
  - name: "MusterProbeBlind"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5'}
      - {series: 'muster_probe_blind_instances{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '_ 2 stale'}
      - {series: 'muster_probe_blind_instances{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="api"}', values: '1x5'}
    alert_rule_test:
      - {alertname: MusterProbeBlind, eval_time: 0m, exp_alerts: []}
      - alertname: MusterProbeBlind
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning", workload: "web"}
            exp_annotations:
              summary: "Instances of web with a probe that cannot be run: 2"
              description: "`muster alerts` shows the cause. The health of these instances is unknown."
      - {alertname: MusterProbeBlind, eval_time: 2m, exp_alerts: []}
  - name: "MusterRolloutFailed"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x20'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x20'}
      - {series: 'muster_rollout_state{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '0 1 2 3 4 5 6x4 1x9'}
      - {series: 'muster_rollout_state{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="other"}', values: '3x20'}
      - {series: 'muster_rollout_state{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="other"}', values: '6x20'}
    alert_rule_test:
      - {alertname: MusterRolloutFailed, eval_time: 5m, exp_alerts: []}
      - alertname: MusterRolloutFailed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "critical", workload: "web"}
            exp_annotations:
              summary: "The rollout of web has failed"
              description: "`muster rollout status web` shows the cause. Resume the rollout, roll it back, or apply another spec."
      - {alertname: MusterRolloutFailed, eval_time: 12m, exp_alerts: []}
  - name: "MusterRolloutReverted"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x5'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x5'}
      - {series: 'muster_rollout_reverted_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '_ -3480x4'}
      - {series: 'muster_rollout_reverted_timestamp_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="api"}', values: '0x5'}
    alert_rule_test:
      - {alertname: MusterRolloutReverted, eval_time: 0m, exp_alerts: []}
      - alertname: MusterRolloutReverted
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning", workload: "web"}
            exp_annotations:
              summary: "The last change of web was rolled back"
              description: "`muster rollout history web` shows the cause. This alert resolves with the next change, or after an hour."
      - {alertname: MusterRolloutReverted, eval_time: 2m, exp_alerts: []}
  - name: "MusterJobFailed"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x20'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x20'}
      - {series: 'muster_job_failed{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="backup"}', values: '0x5 1x4 0x9'}
      - {series: 'muster_job_failed{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="other"}', values: '0x20'}
      - {series: 'muster_job_failed{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="other"}', values: '1x20'}
    alert_rule_test:
      - {alertname: MusterJobFailed, eval_time: 5m, exp_alerts: []}
      - alertname: MusterJobFailed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning", workload: "backup"}
            exp_annotations:
              summary: "The last run of backup has failed"
              description: "`muster job runs backup` and `muster logs backup` show the cause."
      - {alertname: MusterJobFailed, eval_time: 12m, exp_alerts: []}
  - name: "MusterJobLate"
    interval: 1m
    input_series:
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x20'}
      - {series: 'muster_is_coordinator{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x20'}
      - {series: 'muster_job_next_run_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="backup"}', values: '300x10 86700x9'}
      - {series: 'muster_job_next_run_timestamp_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="other"}', values: '60+60x20'}
      - {series: 'muster_job_next_run_timestamp_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="other"}', values: '0x20'}
    alert_rule_test:
      - {alertname: MusterJobLate, eval_time: 6m, exp_alerts: []}
      - alertname: MusterJobLate
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning", workload: "backup"}
            exp_annotations:
              summary: "A run of backup is 3m 0s overdue"
              description: "`muster job runs backup` shows what the run is waiting for."
      - {alertname: MusterJobLate, eval_time: 12m, exp_alerts: []}
  - name: "MusterWorkloadRestarts"
    interval: 1m
    input_series:
      - {series: 'muster_restarts_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web"}', values: '0x5 0+1x20'}
      - {series: 'muster_restarts_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web"}', values: '0x5 0+1x20'}
      - {series: 'muster_restarts_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="api"}', values: '3x60'}
    alert_rule_test:
      - {alertname: MusterWorkloadRestarts, eval_time: 5m, exp_alerts: []}
      - alertname: MusterWorkloadRestarts
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "warning", workload: "web"}
            exp_annotations:
              summary: "Instances of web were restarted 18 times in 15 minutes"
              description: "The instances exit or fail their liveness probe. See `muster logs web`."
  - name: "MusterProbeFailing"
    interval: 1m
    input_series:
      - {series: 'muster_probe_results_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web", probe="readiness", result="failure"}', values: '0+30x60'}
      - {series: 'muster_probe_results_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web", probe="readiness", result="failure"}', values: '0+1x60'}
      - {series: 'muster_probe_results_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", workload="web", probe="readiness", result="success"}', values: '0+10x60'}
      - {series: 'muster_probe_results_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", workload="web", probe="readiness", result="success"}', values: '0+60x60'}
    alert_rule_test:
      - {alertname: MusterProbeFailing, eval_time: 4m, exp_alerts: []}
      - alertname: MusterProbeFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "prod", node: "n1", probe: "readiness", severity: "warning", workload: "web"}
            exp_annotations:
              summary: "75% of the readiness probes of web on n1 fail"
              description: "`muster workloads web` shows the last probe result."
  - name: "MusterDiskFailing"
    interval: 1m
    input_series:
      - {series: 'muster_disk_failing{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0x5 1x60'}
      - {series: 'muster_disk_failing{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x60'}
    alert_rule_test:
      - {alertname: MusterDiskFailing, eval_time: 6m, exp_alerts: []}
      - alertname: MusterDiskFailing
        eval_time: 8m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "The agent on n1 cannot write its state"
              description: "The agent starts no new instances, and a master does not vote. Check for a full or read-only file system."
  - name: "MusterLoopLate"
    interval: 1m
    input_series:
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.005"}', values: '0+50x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.1"}', values: '0+50x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="0.25"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", le="+Inf"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", le="0.005"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", le="0.1"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", le="0.25"}', values: '0+60x60'}
      - {series: 'muster_loop_lag_seconds_bucket{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", le="+Inf"}', values: '0+60x60'}
    alert_rule_test:
      - {alertname: MusterLoopLate, eval_time: 9m, exp_alerts: []}
      - alertname: MusterLoopLate
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The control loop of the agent on n1 runs 241ms late"
              description: "This is the 99th percentile. Check for an overloaded CPU or a slow disk."
  - name: "MusterLoopStalls"
    interval: 1m
    input_series:
      - {series: 'muster_gossip_stalls_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0x5 0+2x20'}
      - {series: 'muster_gossip_stalls_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '1x60'}
    alert_rule_test:
      - {alertname: MusterLoopStalls, eval_time: 5m, exp_alerts: []}
      - alertname: MusterLoopStalls
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The agent on n1 stalled 12 times in 15 minutes"
              description: "The machine was paused or had no CPU time. Other nodes may declare it failed."
  - name: "MusterCollectorFailing"
    interval: 1m
    input_series:
      - {series: 'node_scrape_collector_success{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", collector="filesystem"}', values: '1x5 0x2880'}
      - {series: 'node_scrape_collector_success{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", collector="mdadm"}', values: '0x60'}
      - {series: 'node_scrape_collector_success{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", collector="timex"}', values: '_x100 0x30'}
      - {series: 'node_scrape_collector_success{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", collector="cpu"}', values: '1x60'}
    alert_rule_test:
      - {alertname: MusterCollectorFailing, eval_time: 14m, exp_alerts: []}
      - alertname: MusterCollectorFailing
        eval_time: 18m
        exp_alerts:
          - exp_labels: {cluster: "prod", collector: "filesystem", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The collector filesystem on n1 is failing"
              description: "The collector's metrics are missing. The agent's log shows the cause."
      - alertname: MusterCollectorFailing
        eval_time: 110m
        exp_alerts:
          - exp_labels: {cluster: "prod", collector: "filesystem", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The collector filesystem on n1 is failing"
              description: "The collector's metrics are missing. The agent's log shows the cause."
          - exp_labels: {cluster: "prod", collector: "timex", instance: "10.0.0.2:7948", job: "node", node: "n2", severity: "warning"}
            exp_annotations:
              summary: "The collector timex on n2 is failing"
              description: "The collector's metrics are missing. The agent's log shows the cause."
      - alertname: MusterCollectorFailing
        eval_time: 2d
        exp_alerts:
          - exp_labels: {cluster: "prod", collector: "filesystem", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The collector filesystem on n1 is failing"
              description: "The collector's metrics are missing. The agent's log shows the cause."
  - name: "MusterCollectorParked"
    interval: 1m
    input_series:
      - {series: 'muster_collectors_parked{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x60'}
      - {series: 'muster_collectors_parked{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x60'}
    alert_rule_test:
      - {alertname: MusterCollectorParked, eval_time: 4m, exp_alerts: []}
      - alertname: MusterCollectorParked
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "Hung collectors on n1: 1"
              description: "The usual cause is an unresponsive driver or disk. The agent's log names the collectors. Other collectors are not affected."
  - name: "MusterMountHangs"
    interval: 1m
    input_series:
      - {series: 'muster_mounts_parked{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x60'}
      - {series: 'muster_mounts_parked{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x60'}
    alert_rule_test:
      - {alertname: MusterMountHangs, eval_time: 4m, exp_alerts: []}
      - alertname: MusterMountHangs
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "Hung mounts on n1: 1"
              description: "The usual cause is an unreachable file server. The agent's log names the mounts. Other mounts are not affected."
  - name: "MusterCollectorSlow"
    interval: 1m
    input_series:
      - {series: 'muster_collector_timeouts_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", collector="filesystem"}', values: '0x5 0+1x60'}
      - {series: 'muster_collector_timeouts_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", collector="filesystem"}', values: '2x60'}
    alert_rule_test:
      - {alertname: MusterCollectorSlow, eval_time: 6m, exp_alerts: []}
      - alertname: MusterCollectorSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "Collectors on n1 timed out 14 times in 15 minutes"
              description: "node_scrape_collector_duration_seconds shows which collectors are slow."
  - name: "MusterAuditLost"
    interval: 1m
    input_series:
      - {series: 'muster_audit_lost_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0x5 2x60'}
      - {series: 'muster_audit_lost_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '2x60'}
    alert_rule_test:
      - {alertname: MusterAuditLost, eval_time: 4m, exp_alerts: []}
      - alertname: MusterAuditLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "n1 could not write 2 changes to its audit log"
              description: "Check whether the file system of the audit log is full."
  - name: "MusterAuthFailures"
    interval: 1m
    input_series:
      - {series: 'muster_http_auth_failures_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+12x60'}
      - {series: 'muster_http_auth_failures_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+1x60'}
    alert_rule_test:
      - {alertname: MusterAuthFailures, eval_time: 4m, exp_alerts: []}
      - alertname: MusterAuthFailures
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "n1 rejects 0.2 unauthenticated requests per second"
              description: "A client uses a revoked token, or someone is guessing tokens. The agent's log has the client addresses."
  - name: "MusterHttpRefused"
    interval: 1m
    input_series:
      - {series: 'muster_http_dropped_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", reason="handshake"}', values: '0+120x60'}
      - {series: 'muster_http_dropped_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", reason="handshake"}', values: '0+1x60'}
    alert_rule_test:
      - {alertname: MusterHttpRefused, eval_time: 9m, exp_alerts: []}
      - alertname: MusterHttpRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "n1 drops 2 HTTPS connections or requests per second"
              description: "The label `reason` shows the cause, such as clients without the cluster's CA, too many connections or malformed requests."
  - name: "MusterRpcRefused"
    interval: 1m
    input_series:
      - {series: 'muster_rpc_dropped_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", reason="handshake"}', values: '0+120x60'}
      - {series: 'muster_rpc_dropped_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", reason="handshake"}', values: '0+1x60'}
    alert_rule_test:
      - {alertname: MusterRpcRefused, eval_time: 9m, exp_alerts: []}
      - alertname: MusterRpcRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "n1 drops 2 RPC streams or frames per second"
              description: "The label `reason` shows the cause, such as an expired certificate."
  - name: "MusterSeriesDropped"
    interval: 1m
    input_series:
      - {series: 'muster_series_dropped_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", metric="muster_restarts_total"}', values: '0x5 4x60'}
      - {series: 'muster_series_dropped_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", metric="muster_restarts_total"}', values: '4x60'}
    alert_rule_test:
      - {alertname: MusterSeriesDropped, eval_time: 4m, exp_alerts: []}
      - alertname: MusterSeriesDropped
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "info"}
            exp_annotations:
              summary: "The agent on n1 has reached the series limit of a metric"
              description: "The usual cause is too many workloads. The label `metric` names the metric."
  - name: "MusterNotificationsFail"
    interval: 1m
    input_series:
      - {series: 'muster_alerts_notifications_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", receiver="hook", outcome="failed"}', values: '0x5 0+1x60'}
      - {series: 'muster_alerts_notifications_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", receiver="hook", outcome="failed"}', values: '2x60'}
      - {series: 'muster_alerts_notifications_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", receiver="hook", outcome="accepted"}', values: '0+5x60'}
      - {series: 'muster_alerts_notifications_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", receiver="hook", outcome="accepted"}', values: '0+5x60'}
    alert_rule_test:
      - {alertname: MusterNotificationsFail, eval_time: 6m, exp_alerts: []}
      - alertname: MusterNotificationsFail
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", receiver: "hook", severity: "critical"}
            exp_annotations:
              summary: "9 notifications to the receiver hook failed in 15 minutes"
              description: "n1 keeps retrying. The receiver gets no alerts until a retry succeeds."
