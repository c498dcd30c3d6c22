# Tests each rule in node_rules.yml.
rule_files: [node_rules.yml]
evaluation_interval: 1m
tests:
  - name: "a node's CPUs, memory and load"
    interval: 1m
    input_series:
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="0", mode="idle"}', values: '0+45x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="0", mode="user"}', values: '0+15x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="1", mode="idle"}', values: '0+39x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="1", mode="system"}', values: '0+15x60'}
      - {series: 'node_cpu_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", cpu="1", mode="steal"}', values: '0+6x60'}
      - {series: 'node_load1{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '3x60'}
      - {series: 'node_memory_MemAvailable_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '25x60'}
      - {series: 'node_memory_MemTotal_bytes{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '100x60'}
      - {series: 'node_vmstat_pgmajfault{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', values: '0+120x60'}
    promql_expr_test:
      - expr: 'instance:node_num_cpu:sum'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_num_cpu:sum", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 2E+00}
      - expr: 'instance:node_cpu_utilisation:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_cpu_utilisation:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 2.5E-01}
      - expr: 'instance:node_load1_per_cpu:ratio'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_load1_per_cpu:ratio", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 1.5E+00}
      - expr: 'instance:node_memory_utilisation:ratio'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_memory_utilisation:ratio", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 7.5E-01}
      - expr: 'instance:node_vmstat_pgmajfault:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_vmstat_pgmajfault:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 2E+00}
  - name: "disks, without virtual devices"
    interval: 1m
    input_series:
      - {series: 'node_disk_io_time_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="vda"}', values: '0+30x60'}
      - {series: 'node_disk_io_time_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="loop0"}', values: '0+30x60'}
      - {series: 'node_disk_io_time_weighted_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="nvme0n1"}', values: '0+120x60'}
      - {series: 'node_disk_io_time_weighted_seconds_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="zram0"}', values: '0+120x60'}
    promql_expr_test:
      - expr: 'instance_device:node_disk_io_time_seconds:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance_device:node_disk_io_time_seconds:rate5m", cluster="prod", device="vda", instance="10.0.0.1:7948", job="node", node="n1"}', value: 5E-01}
      - expr: 'instance_device:node_disk_io_time_weighted_seconds:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance_device:node_disk_io_time_weighted_seconds:rate5m", cluster="prod", device="nvme0n1", instance="10.0.0.1:7948", job="node", node="n1"}', value: 2E+00}
  - name: "the network, without traffic that is counted twice"
    interval: 1m
    input_series:
      - {series: 'node_network_receive_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="lo"}', values: '0+60000x60'}
      - {series: 'node_network_receive_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+36000x60'}
      - {series: 'node_network_receive_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth1"}', values: '0+3600x60'}
      - {series: 'node_network_receive_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="veth12ab"}', values: '0+3600x60'}
      - {series: 'node_network_transmit_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="lo"}', values: '0+60000x60'}
      - {series: 'node_network_transmit_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+72000x60'}
      - {series: 'node_network_transmit_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth1"}', values: '0+3600x60'}
      - {series: 'node_network_transmit_bytes_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="veth12ab"}', values: '0+3600x60'}
      - {series: 'node_network_receive_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="lo"}', values: '0+1000x60'}
      - {series: 'node_network_receive_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+600x60'}
      - {series: 'node_network_receive_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth1"}', values: '0+60x60'}
      - {series: 'node_network_receive_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="veth12ab"}', values: '0+60x60'}
      - {series: 'node_network_transmit_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="lo"}', values: '0+1000x60'}
      - {series: 'node_network_transmit_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth0"}', values: '0+1200x60'}
      - {series: 'node_network_transmit_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="eth1"}', values: '0+60x60'}
      - {series: 'node_network_transmit_drop_total{cluster="prod", instance="10.0.0.1:7948", job="node", node="n1", device="veth12ab"}', values: '0+60x60'}
    promql_expr_test:
      - expr: 'instance:node_network_receive_bytes_excluding_lo:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_receive_bytes_excluding_lo:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 7.2E+02}
      - expr: 'instance:node_network_transmit_bytes_excluding_lo:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_transmit_bytes_excluding_lo:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 1.32E+03}
      - expr: 'instance:node_network_receive_drop_excluding_lo:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_receive_drop_excluding_lo:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 1.2E+01}
      - expr: 'instance:node_network_transmit_drop_excluding_lo:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_transmit_drop_excluding_lo:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 2.2E+01}
      - expr: 'instance:node_network_receive_bytes_physical:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_receive_bytes_physical:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 6.6E+02}
      - expr: 'instance:node_network_transmit_bytes_physical:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_transmit_bytes_physical:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 1.26E+03}
      - expr: 'instance:node_network_receive_drop_physical:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_receive_drop_physical:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 1.1E+01}
      - expr: 'instance:node_network_transmit_drop_physical:rate5m'
        eval_time: 10m
        exp_samples:
          - {labels: '{__name__="instance:node_network_transmit_drop_physical:rate5m", cluster="prod", instance="10.0.0.1:7948", job="node", node="n1"}', value: 2.1E+01}
