# Each alert of muster_alerts.yml that takes minutes: when it fires, for whom, with which words, and that it does not before;
# besides what is sick there is something well each time.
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
              summary: "No agent of muster is scraped"
              description: "Does Prometheus reach the agents that it asks for targets, and is its token good?"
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
              summary: "The agent of n1 does not answer"
              description: "`muster why node n1` says whether the node is dead. What it ran runs elsewhere by now."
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
              description: "What runs goes on, but nothing is decided and no copy is replaced. Are most of the masters up, and do they reach one another? docs/MASTERS.md."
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
              summary: "2 agents of the cluster prod take themselves for the coordinator"
              description: "Either two clusters bear one name, or the masters do not reach one another."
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
              description: "Are the masters' disks or the network between them too slow? `muster masters` says why the last one was held."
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
              summary: "No further master of the cluster prod may be lost"
              description: "`muster masters` says which ones are not heard."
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
              summary: "No further master of the cluster prod may be lost"
              description: "`muster masters` says which ones are not heard."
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
              summary: "The master n1 follows nobody"
              description: "It is cut off from the others, or there is no quorum."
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
              summary: "The coordinator has not heard the master n2 for 3m 0s"
              description: "Is it up, and does it reach the coordinator n1?"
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
              summary: "The master n2 is 20000 entries behind"
              description: "Until it has them, it does not help to decide. Is its disk slow?"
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
              summary: "The master n1 is 49900 entries behind with what is agreed on"
              description: "It would serve late as the coordinator. Is its CPU taken by something else?"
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
              description: "It gets its vote when it has caught up. Does it run, and is it reached?"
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
              summary: "The certificate of n1 ends in 9d 22h 59m 0s"
              description: "It should have been renewed long ago; its log says what keeps it."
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
              summary: "The certificate of n1 ends in 1d 23h 58m 0s"
              description: "After that nobody speaks with it; `muster join` gives it another."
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
              summary: "A lost copy was missing for more than 30 s in the cluster prod"
              description: "How long do its processes take to become ready, and was there room for them?"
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
              summary: "The agent of n1 believes whoever reaches its ports"
              description: "docs/SECURITY.md says how to have a secured cluster."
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
              description: "`muster nodes` says which, `muster why node NAME` who accused and who confirmed."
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
              description: "`muster nodes` shows its conditions. Placement avoids the node until they end."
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
              description: "A suspicion ends within seconds unless it is renewed; is the network lossy?"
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
              summary: "The agents of the cluster prod do not agree on who is alive"
              description: "Some see 2 members more than others; is a part of the network cut off?"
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
              summary: "n1 sees members fail and come back again and again"
              description: "`muster events` and `muster why node NAME` say which, and on whose word."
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
              summary: "50% of the probes of n1 are not answered"
              description: "Packets are lost on the way, or it is this node that is slow."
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
              summary: "50% of the probes of n1 are answered over TCP alone"
              description: "UDP is lost or blocked between it and others (port 7946)."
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
              summary: "The agent of n1 distrusts its own judgement (5 of 7)"
              description: "It misses answers that others get; is its CPU or its network overloaded?"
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
              summary: "n1 refuses 2 gossip messages a second"
              description: "Another cluster's agents, another version, a key that was retired, or an attack; the label `reason` says which."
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
              summary: "The clocks of n1 and of the coordinator are 1m 30s apart"
              description: "Half an hour apart, the node gets no certificates any more. Is the time kept on both?"
          - exp_labels: {cluster: "prod", instance: "10.0.0.3:7948", job: "node", node: "n3", severity: "warning"}
            exp_annotations:
              summary: "The clocks of n3 and of the coordinator are 2m 0s apart"
              description: "Half an hour apart, the node gets no certificates any more. Is the time kept on both?"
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
              summary: "n1 is registered with no coordinator"
              description: "What it runs goes on, but may be started elsewhere too; does it reach the masters (port 7947)?"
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
              description: "`muster workloads web` and `muster logs web` say why."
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
              summary: "Copies of web that are missing: 1"
              description: "`muster workloads web` says what they wait for."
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
              description: "`muster alerts` says why. The health of these instances is unknown."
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
              summary: "The roll-out of web cannot go on"
              description: "`muster rollout status web` says why. Resume or revert it, or apply another spec."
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
              description: "`muster rollout history web` says why. This ends with the next change, or in an hour."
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
              description: "`muster job runs backup` and `muster logs backup` say why."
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
              description: "`muster job runs backup` says what it waits for."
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
              summary: "Copies of web were restarted 18 times in 15 minutes"
              description: "They end by themselves, or fail their liveness probe: `muster logs web`."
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
              description: "`muster workloads web` has the last answer."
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
              summary: "The agent of n1 cannot write its state"
              description: "It starts nothing new; as a master it does not vote. Is the file system full, or read-only?"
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
              summary: "The agent of n1 is 241ms late with what is due"
              description: "The slowest of a hundred times; its CPU is taken by something else, or it waits for a disk."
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
              summary: "The agent of n1 stood still 12 times in 15 minutes"
              description: "A machine that is paused, or without CPU; others may take it for dead."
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
              summary: "The collector filesystem of n1 fails"
              description: "Its family of metrics is missing; the log of the agent says why."
      - alertname: MusterCollectorFailing
        eval_time: 110m
        exp_alerts:
          - exp_labels: {cluster: "prod", collector: "filesystem", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The collector filesystem of n1 fails"
              description: "Its family of metrics is missing; the log of the agent says why."
          - exp_labels: {cluster: "prod", collector: "timex", instance: "10.0.0.2:7948", job: "node", node: "n2", severity: "warning"}
            exp_annotations:
              summary: "The collector timex of n2 fails"
              description: "Its family of metrics is missing; the log of the agent says why."
      - alertname: MusterCollectorFailing
        eval_time: 2d
        exp_alerts:
          - exp_labels: {cluster: "prod", collector: "filesystem", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The collector filesystem of n1 fails"
              description: "Its family of metrics is missing; the log of the agent says why."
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
              summary: "Collectors of n1 that hang: 1"
              description: "A driver or a disk that does not answer, mostly; the log of the agent names them. The others are not concerned."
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
              summary: "Mounts of n1 that hang: 1"
              description: "Their server is gone, mostly; the log of the agent names them. The others are not concerned."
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
              summary: "Collectors of n1 did not end in time 14 times in 15 minutes"
              description: "node_scrape_collector_duration_seconds says which ones are slow."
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
              summary: "n1 could not write 2 changes into its audit log"
              description: "Is the file system that it lies on full?"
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
              summary: "n1 refuses 0.2 requests a second for lack of proof"
              description: "A client with a token that was deleted, or somebody who guesses; its log has the addresses."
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
              summary: "n1 turns away 2 HTTPS connections or requests a second unread"
              description: "Clients without the cluster's authority, too many at once, or garbage; the label `reason` says which."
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
              summary: "n1 refuses or gives up 2 streams or frames a second"
              description: "The label `reason` says why; a certificate that is out of date, for example."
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
              summary: "The agent of n1 has more series of a metric than it keeps"
              description: "Too many workloads, mostly; the label `metric` says of which."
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
              summary: "The receiver hook did not take 9 notifications in 15 minutes"
              description: "They are tried again. What n1 reports does not arrive meanwhile."
