# Tests each alert in muster_alerts.yml that takes hours to fire: its timing, labels and annotations.
# Each case also has a healthy series that must not fire.
rule_files: [muster_rules.yml, muster_alerts.yml]
evaluation_interval: 5m
group_eval_order: [muster.rules, muster.cluster, muster.members, muster.workloads, muster.agent]
tests:
  - name: "MusterVersionsDiffer"
    interval: 5m
    input_series:
      - {series: 'muster_build_info{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", version="1.0"}', values: '1x144'}
      - {series: 'muster_build_info{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", version="1.1"}', values: '1x144'}
      - {series: 'muster_build_info{cluster="test", instance="10.1.0.1:7948", job="node", version="1.0"}', values: '1x144'}
    alert_rule_test:
      - {alertname: MusterVersionsDiffer, eval_time: 5h55m, exp_alerts: []}
      - alertname: MusterVersionsDiffer
        eval_time: 6h5m
        exp_alerts:
          - exp_labels: {cluster: "prod", severity: "info"}
            exp_annotations:
              summary: "2 versions of muster run in the cluster prod"
              description: "Check for an unfinished upgrade."
