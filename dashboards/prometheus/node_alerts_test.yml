# Tests each alert in node_alerts.yml that takes minutes to fire: its timing, labels and annotations.
# Each case also has a healthy series that must not fire.
rule_files: [node_rules.yml, node_alerts.yml]
evaluation_interval: 1m
group_eval_order: [node.rules, node.alerts]
tests:
  - name: "NodeCPUHighUsage"
    interval: 1m
    input_series:
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="0", mode="idle"}', values: '0+3x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="0", mode="user"}', values: '0+57x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", cpu="0", mode="idle"}', values: '0+30x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", cpu="0", mode="user"}', values: '0+30x60'}
    alert_rule_test:
      - {alertname: NodeCPUHighUsage, eval_time: 15m, exp_alerts: []}
      - alertname: NodeCPUHighUsage
        eval_time: 25m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "info"}
            exp_annotations:
              summary: "10.0.0.1:7948 has used 95% of its CPUs for 15 minutes"
              description: "High CPU usage is not a fault, but it can increase the latency of workloads."
  - name: "NodeSystemSaturation"
    interval: 1m
    input_series:
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="0", mode="idle"}', values: '0+54x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="0", mode="user"}', values: '0+6x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", cpu="0", mode="idle"}', values: '0+54x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", cpu="0", mode="user"}', values: '0+6x60'}
      - {series: 'node_load1{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '3x60'}
      - {series: 'node_load1{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '1x60'}
    alert_rule_test:
      - {alertname: NodeSystemSaturation, eval_time: 14m, exp_alerts: []}
      - alertname: NodeSystemSaturation
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "10.0.0.1:7948 has a load of 3 per CPU"
              description: "Tasks are waiting for a CPU or are blocked in the kernel (state D), for example on a disk or on NFS."
  - name: "NodeMemoryHighUtilization"
    interval: 1m
    input_series:
      - {series: 'node_memory_MemAvailable_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '5x60'}
      - {series: 'node_memory_MemAvailable_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '50x60'}
      - {series: 'node_memory_MemTotal_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '100x60'}
      - {series: 'node_memory_MemTotal_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '100x60'}
    alert_rule_test:
      - {alertname: NodeMemoryHighUtilization, eval_time: 14m, exp_alerts: []}
      - alertname: NodeMemoryHighUtilization
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "10.0.0.1:7948 has used 95% of its memory for 15 minutes"
              description: "When memory runs out, the kernel's OOM killer terminates processes."
  - name: "NodeMemoryMajorPagesFaults"
    interval: 1m
    input_series:
      - {series: 'node_vmstat_pgmajfault{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+36000x60'}
      - {series: 'node_vmstat_pgmajfault{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+60x60'}
    alert_rule_test:
      - {alertname: NodeMemoryMajorPagesFaults, eval_time: 14m, exp_alerts: []}
      - alertname: NodeMemoryMajorPagesFaults
        eval_time: 25m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "10.0.0.1:7948 has 600 major page faults per second"
              description: "The node has too little memory for its workloads."
  - name: "NodeMemoryPressure"
    interval: 1m
    input_series:
      - {series: 'node_pressure_memory_stalled_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+12x60'}
      - {series: 'node_pressure_memory_stalled_seconds_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+1x60'}
    alert_rule_test:
      - {alertname: NodeMemoryPressure, eval_time: 9m, exp_alerts: []}
      - alertname: NodeMemoryPressure
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "10.0.0.1:7948 is stalled on memory 20% of the time"
              description: "The kernel's pressure stall information (PSI) shows that all tasks waited for memory at the same time."
  - name: "NodeOOMKill"
    interval: 1m
    input_series:
      - {series: 'node_vmstat_oom_kill{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '3x10 4x50'}
      - {series: 'node_vmstat_oom_kill{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '3x60'}
    alert_rule_test:
      - {alertname: NodeOOMKill, eval_time: 9m, exp_alerts: []}
      - alertname: NodeOOMKill
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The OOM killer terminated a process on 10.0.0.1:7948"
              description: "The kernel log names the process (`journalctl -k`)."
  - name: "NodeDiskIOSaturation"
    interval: 1m
    input_series:
      - {series: 'node_disk_io_time_weighted_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="vda"}', values: '0+900x60'}
      - {series: 'node_disk_io_time_weighted_seconds_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="vda"}', values: '0+60x60'}
    alert_rule_test:
      - {alertname: NodeDiskIOSaturation, eval_time: 29m, exp_alerts: []}
      - alertname: NodeDiskIOSaturation
        eval_time: 40m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "vda", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "vda on 10.0.0.1:7948 has 15 queued requests"
              description: "The 5-minute average of the queue length has been high for 30 minutes."
  - name: "NodeFilesystemAlmostOutOfSpace"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '4x60'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '6x60'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '4x60'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '1x144'}
    alert_rule_test:
      - {alertname: NodeFilesystemAlmostOutOfSpace, eval_time: 29m, exp_alerts: []}
      - alertname: NodeFilesystemAlmostOutOfSpace
        eval_time: 31m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 has 4% free space"
              description: "The device is /dev/vda (ext4)."
  - name: "NodeFilesystemAlmostOutOfSpace"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '2x60'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '6x60'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_avail_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '2x60'}
      - {series: 'node_filesystem_size_bytes{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '1x144'}
    alert_rule_test:
      - {alertname: NodeFilesystemAlmostOutOfSpace, eval_time: 4m, exp_alerts: []}
      - alertname: NodeFilesystemAlmostOutOfSpace
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 has 2% free space"
              description: "The device is /dev/vda (ext4). A master that cannot write steps down."
  - name: "NodeFilesystemAlmostOutOfFiles"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_files_free{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '2x60'}
      - {series: 'node_filesystem_files_free{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '4x60'}
      - {series: 'node_filesystem_files{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_files{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x144'}
      - {series: 'node_filesystem_files_free{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '2x60'}
      - {series: 'node_filesystem_files{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/rom"}', values: '1x144'}
      - {series: 'node_filesystem_files_free{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/bind"}', values: '2x60'}
      - {series: 'node_filesystem_files{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/bind"}', values: '100x144'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/bind"}', values: '0x144'}
      - {series: 'muster_filesystem_repeated_mount{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", mountpoint="/bind"}', values: '1x144'}
    alert_rule_test:
      - {alertname: NodeFilesystemAlmostOutOfFiles, eval_time: 14m, exp_alerts: []}
      - alertname: NodeFilesystemAlmostOutOfFiles
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 has 2% free inodes"
              description: "The device is /dev/vda (ext4). Files cannot be created without free inodes."
  - name: "NodeFilesystemReadOnly"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x9 1x20'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '1x30'}
      - {series: 'node_filesystem_readonly{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/bind"}', values: '0x9 1x20'}
      - {series: 'muster_filesystem_repeated_mount{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", mountpoint="/bind"}', values: '1x9 stale'}
    alert_rule_test:
      - {alertname: NodeFilesystemReadOnly, eval_time: 10m, exp_alerts: []}
      - alertname: NodeFilesystemReadOnly
        eval_time: 11m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 has become read-only"
              description: "The device is /dev/vda (ext4). The kernel does that after an error (`journalctl -k`)."
  - name: "NodeRebooted"
    interval: 1m
    input_series:
      - {series: 'node_time_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+60x60'}
      - {series: 'node_time_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0+60x60'}
      - {series: 'node_boot_time_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0x19 1190x40'}
      - {series: 'node_boot_time_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x19 60x40'} # its clock was set
    alert_rule_test:
      - {alertname: NodeRebooted, eval_time: 5m, exp_alerts: []}
      - alertname: NodeRebooted
        eval_time: 21m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "10.0.0.1:7948 has rebooted"
              description: "`journalctl -b -1 -e` shows how it went down. This alert ends 15 minutes after the boot."
      - {alertname: NodeRebooted, eval_time: 36m, exp_alerts: []}
  - name: "NodeFilesystemDeviceError"
    interval: 1m
    input_series:
      - {series: 'node_filesystem_device_error{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '1x60'}
      - {series: 'node_filesystem_device_error{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="/dev/vda", fstype="ext4", mountpoint="/"}', values: '0x60'}
    alert_rule_test:
      - {alertname: NodeFilesystemDeviceError, eval_time: 14m, exp_alerts: []}
      - alertname: NodeFilesystemDeviceError
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "/dev/vda", fstype: "ext4", instance: "10.0.0.1:7948", job: "node", mountpoint: "/", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "/ on 10.0.0.1:7948 does not respond"
              description: "The device is /dev/vda (ext4). A common cause is an unreachable NFS server."
  - name: "NodeNetworkReceiveErrs"
    interval: 1m
    input_series:
      - {series: 'node_network_receive_errs_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+20x60'}
      - {series: 'node_network_receive_errs_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="eth0"}', values: '0+1x60'}
      - {series: 'node_network_receive_packets_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+1000x60'}
      - {series: 'node_network_receive_packets_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="eth0"}', values: '0+1000x60'}
    alert_rule_test:
      - {alertname: NodeNetworkReceiveErrs, eval_time: 29m, exp_alerts: []}
      - alertname: NodeNetworkReceiveErrs
        eval_time: 40m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "eth0", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "eth0 on 10.0.0.1:7948 has errors in 2% of received packets"
              description: "Check the cable, the connector and the switch port."
  - name: "NodeNetworkTransmitErrs"
    interval: 1m
    input_series:
      - {series: 'node_network_transmit_errs_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+20x60'}
      - {series: 'node_network_transmit_errs_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="eth0"}', values: '0+1x60'}
      - {series: 'node_network_transmit_packets_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+1000x60'}
      - {series: 'node_network_transmit_packets_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="eth0"}', values: '0+1000x60'}
    alert_rule_test:
      - {alertname: NodeNetworkTransmitErrs, eval_time: 29m, exp_alerts: []}
      - alertname: NodeNetworkTransmitErrs
        eval_time: 40m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "eth0", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "eth0 on 10.0.0.1:7948 fails to send 2% of its packets"
              description: "Check the cable, the connector and the switch port."
  - name: "NodeBondingDegraded"
    interval: 1m
    input_series:
      - {series: 'node_bonding_active{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="bond0"}', values: '1x60'}
      - {series: 'node_bonding_active{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", master="bond0"}', values: '2x60'}
      - {series: 'node_bonding_slaves{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", master="bond0"}', values: '2x60'}
      - {series: 'node_bonding_slaves{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", master="bond0"}', values: '2x60'}
    alert_rule_test:
      - {alertname: NodeBondingDegraded, eval_time: 4m, exp_alerts: []}
      - alertname: NodeBondingDegraded
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", master: "bond0", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The bond bond0 on 10.0.0.1:7948 has lost 1 of its links"
              description: "Another link failure may disconnect the node."
  - name: "NodeHighNumberConntrackEntriesUsed"
    interval: 1m
    input_series:
      - {series: 'node_nf_conntrack_entries{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '80x60'}
      - {series: 'node_nf_conntrack_entries{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '70x60'}
      - {series: 'node_nf_conntrack_entries_limit{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '100x60'}
      - {series: 'node_nf_conntrack_entries_limit{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '100x60'}
    alert_rule_test:
      - {alertname: NodeHighNumberConntrackEntriesUsed, eval_time: 4m, exp_alerts: []}
      - alertname: NodeHighNumberConntrackEntriesUsed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "10.0.0.1:7948 has used 80% of its conntrack table"
              description: "When the table is full, the kernel drops new connections (net.netfilter.nf_conntrack_max)."
  - name: "NodeFileDescriptorLimit"
    interval: 1m
    input_series:
      - {series: 'node_filefd_allocated{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '90x60'}
      - {series: 'node_filefd_allocated{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '70x60'}
      - {series: 'node_filefd_maximum{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '100x60'}
      - {series: 'node_filefd_maximum{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '100x60'}
    alert_rule_test:
      - {alertname: NodeFileDescriptorLimit, eval_time: 14m, exp_alerts: []}
      - alertname: NodeFileDescriptorLimit
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "10.0.0.1:7948 has used 90% of the kernel's file descriptors"
              description: "At the limit, processes cannot open files or connections (fs.file-max)."
  - name: "NodeClockSkewDetected"
    interval: 1m
    input_series:
      - {series: 'node_timex_offset_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0.06+0.001x60'}
      - {series: 'node_timex_offset_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0.9-0.01x60'}
      - {series: 'node_timex_offset_seconds{cluster="prod", instance="10.0.0.3:7948", job="node", node="n3"}', values: '-0.06-0.001x60'}
      - {series: 'node_timex_offset_seconds{cluster="prod", instance="10.0.0.4:7948", job="node", node="n4"}', values: '0.01x60'}
      - {series: 'node_timex_offset_seconds{cluster="prod", instance="10.0.0.5:7948", job="node", node="n5"}', values: '-0.9+0.01x60'}
    alert_rule_test:
      - {alertname: NodeClockSkewDetected, eval_time: 9m, exp_alerts: []}
      - alertname: NodeClockSkewDetected
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The clock of 10.0.0.1:7948 is off by 80ms and is not converging"
              description: "Check the time synchronization service (chrony, systemd-timesyncd)."
          - exp_labels: {cluster: "prod", instance: "10.0.0.3:7948", job: "node", node: "n3", severity: "warning"}
            exp_annotations:
              summary: "The clock of 10.0.0.3:7948 is off by -80ms and is not converging"
              description: "Check the time synchronization service (chrony, systemd-timesyncd)."
  - name: "NodeClockNotSynchronising"
    interval: 1m
    input_series:
      - {series: 'node_timex_sync_status{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0x60'}
      - {series: 'node_timex_sync_status{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '1x60'}
      - {series: 'node_timex_maxerror_seconds{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '16x60'}
      - {series: 'node_timex_maxerror_seconds{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '16x60'}
      - {series: 'node_timex_sync_status{cluster="prod", instance="10.0.0.3:7948", job="node", node="n3"}', values: '0x60'}
      - {series: 'node_timex_maxerror_seconds{cluster="prod", instance="10.0.0.3:7948", job="node", node="n3"}', values: '1x60'}
    alert_rule_test:
      - {alertname: NodeClockNotSynchronising, eval_time: 9m, exp_alerts: []}
      - alertname: NodeClockNotSynchronising
        eval_time: 12m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The clock of 10.0.0.1:7948 is not synchronized"
              description: "Check that a time synchronization service (chrony, systemd-timesyncd) is installed and reaches a server."
  - name: "NodeRAIDDegraded"
    interval: 1m
    input_series:
      - {series: 'node_md_disks{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="md0", state="active"}', values: '1x60'}
      - {series: 'node_md_disks{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="md0", state="active"}', values: '2x60'}
      - {series: 'node_md_disks_required{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="md0"}', values: '2x60'}
      - {series: 'node_md_disks_required{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="md0"}', values: '2x60'}
    alert_rule_test:
      - {alertname: NodeRAIDDegraded, eval_time: 14m, exp_alerts: []}
      - alertname: NodeRAIDDegraded
        eval_time: 16m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "md0", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "critical"}
            exp_annotations:
              summary: "The RAID array md0 on 10.0.0.1:7948 is missing 1 of its disks"
              description: "The array has no spare disk to rebuild on."
  - name: "NodeRAIDDiskFailure"
    interval: 1m
    input_series:
      - {series: 'node_md_disks{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="md0", state="failed"}', values: '0x5 1x60'}
      - {series: 'node_md_disks{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", device="md0", state="failed"}', values: '0x60'}
    alert_rule_test:
      - {alertname: NodeRAIDDiskFailure, eval_time: 4m, exp_alerts: []}
      - alertname: NodeRAIDDiskFailure
        eval_time: 7m
        exp_alerts:
          - exp_labels: {cluster: "prod", device: "md0", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning", state: "failed"}
            exp_annotations:
              summary: "Failed disks in the RAID array md0 on 10.0.0.1:7948: 1"
              description: "`mdadm --detail /dev/md0` shows the failed disks."
  - name: "NodeSystemdServiceFailed"
    interval: 1m
    input_series:
      - {series: 'node_systemd_unit_state{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", name="web.service", state="failed"}', values: '1x60'}
      - {series: 'node_systemd_unit_state{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", name="web.service", state="failed"}', values: '0x60'}
    alert_rule_test:
      - {alertname: NodeSystemdServiceFailed, eval_time: 0m, exp_alerts: []}
      - alertname: NodeSystemdServiceFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", name: "web.service", node: "n1", severity: "warning", state: "failed"}
            exp_annotations:
              summary: "web.service on 10.0.0.1:7948 has failed"
              description: "`systemctl status web.service` shows the cause."
  - name: "NodeSystemdServiceCrashlooping"
    interval: 1m
    input_series:
      - {series: 'node_systemd_service_restart_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", name="web.service"}', values: '0+1x60'}
      - {series: 'node_systemd_service_restart_total{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2", name="web.service"}', values: '3x60'}
    alert_rule_test:
      - {alertname: NodeSystemdServiceCrashlooping, eval_time: 4m, exp_alerts: []}
      - alertname: NodeSystemdServiceCrashlooping
        eval_time: 20m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", name: "web.service", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "web.service on 10.0.0.1:7948 was restarted 15 times in 15 minutes"
              description: "`journalctl -u web.service` shows the cause."
  - name: "NodeTextFileCollectorScrapeError"
    interval: 1m
    input_series:
      - {series: 'node_textfile_scrape_error{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '1x60'}
      - {series: 'node_textfile_scrape_error{cluster="prod", instance="10.0.0.2:7948", job="node", node="n2"}', values: '0x60'}
    alert_rule_test:
      - {alertname: NodeTextFileCollectorScrapeError, eval_time: 4m, exp_alerts: []}
      - alertname: NodeTextFileCollectorScrapeError
        eval_time: 6m
        exp_alerts:
          - exp_labels: {cluster: "prod", instance: "10.0.0.1:7948", job: "node", node: "n1", severity: "warning"}
            exp_annotations:
              summary: "The textfile collector on 10.0.0.1:7948 cannot read a file"
              description: "The agent's log names the file and the line."
