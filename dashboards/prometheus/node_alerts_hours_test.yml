# Tests each alert in node_alerts.yml that takes hours to fire: its timing, labels and annotations.
# Each case also has a healthy series that must not fire.
rule_files: [node_rules.yml, node_alerts.yml]
evaluation_interval: 5m
group_eval_order: [node.rules, node.alerts]
tests:
  - name: "NodeFilesystemSpaceFillingUp"
    interval: 5m
    input_series:
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '95-0.5x144'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '30x144'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '95-0.5x144'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '1x144'}
    alert_rule_test:
      - {alertname: NodeFilesystemSpaceFillingUp, eval_time: 10h, exp_alerts: []}
      - alertname: NodeFilesystemSpaceFillingUp
        eval_time: 10h20m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 will be full within a day"
              description: "33% of the space is free. The prediction is based on the last six hours."
  - name: "NodeFilesystemSpaceFillingUp"
    interval: 5m
    input_series:
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '90x11 90-5x16 10x40'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '10x144'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '90x11 90-5x16 10x40'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '1x144'}
    alert_rule_test:
      - {alertname: NodeFilesystemSpaceFillingUp, eval_time: 2h25m, exp_alerts: []}
      - alertname: NodeFilesystemSpaceFillingUp
        eval_time: 2h40m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 will be full within four hours"
              description: "10% of the space is free. The prediction is based on the last six hours."
  - name: "NodeFilesystemFilesFillingUp"
    interval: 5m
    input_series:
      - {series: 'node_filesystem_files_free{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '95-0.5x144'}
      - {series: 'node_filesystem_files_free{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '30x144'}
      - {series: 'node_filesystem_files{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_files{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_files_free{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '95-0.5x144'}
      - {series: 'node_filesystem_files{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '1x144'}
    alert_rule_test:
      - {alertname: NodeFilesystemFilesFillingUp, eval_time: 10h, exp_alerts: []}
      - alertname: NodeFilesystemFilesFillingUp
        eval_time: 10h20m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 will run out of inodes within a day"
              description: "33% of the inodes are free. The prediction is based on the last six hours."
