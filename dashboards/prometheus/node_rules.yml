# Recording rules for node_* metrics, with the rule names of the Prometheus node mixin.
groups:
  - name: node.rules
    rules:
      - record: instance:node_num_cpu:sum
        expr: count without (cpu, mode) (node_cpu_seconds_total{job="node", mode="idle"})
      - record: instance:node_cpu_utilisation:rate5m # across all CPUs; iowait and steal count as idle
        expr: |
          1 - sum without (cpu, mode) (rate(node_cpu_seconds_total{job="node", mode=~"idle|iowait|steal"}[5m]))
            / instance:node_num_cpu:sum
      - record: instance:node_load1_per_cpu:ratio
        expr: node_load1{job="node"} / instance:node_num_cpu:sum
      - record: instance:node_memory_utilisation:ratio
        expr: 1 - node_memory_MemAvailable_bytes{job="node"} / node_memory_MemTotal_bytes{job="node"}
      - record: instance:node_vmstat_pgmajfault:rate5m
        expr: rate(node_vmstat_pgmajfault{job="node"}[5m])
      - record: instance_device:node_disk_io_time_seconds:rate5m
        expr: rate(node_disk_io_time_seconds_total{job="node", device!~"(loop|ram|zram|fd|sr).*"}[5m])
      - record: instance_device:node_disk_io_time_weighted_seconds:rate5m
        expr: rate(node_disk_io_time_weighted_seconds_total{job="node", device!~"(loop|ram|zram|fd|sr).*"}[5m])
      - record: instance:node_network_receive_bytes_excluding_lo:rate5m
        expr: sum without (device) (rate(node_network_receive_bytes_total{job="node", device!="lo"}[5m]))
      - record: instance:node_network_transmit_bytes_excluding_lo:rate5m
        expr: sum without (device) (rate(node_network_transmit_bytes_total{job="node", device!="lo"}[5m]))
      - record: instance:node_network_receive_drop_excluding_lo:rate5m
        expr: sum without (device) (rate(node_network_receive_drop_total{job="node", device!="lo"}[5m]))
      - record: instance:node_network_transmit_drop_excluding_lo:rate5m
        expr: sum without (device) (rate(node_network_transmit_drop_total{job="node", device!="lo"}[5m]))
      # Bridges and veth pairs are excluded because their traffic is also counted on the physical interface.
      - record: instance:node_network_receive_bytes_physical:rate5m
        expr: |
          sum without (device) (
            rate(node_network_receive_bytes_total{job="node", device!~"lo|(veth|br-|docker|virbr|cali|tap|tun).*"}[5m]))
      - record: instance:node_network_transmit_bytes_physical:rate5m
        expr: |
          sum without (device) (
            rate(node_network_transmit_bytes_total{job="node", device!~"lo|(veth|br-|docker|virbr|cali|tap|tun).*"}[5m]))
      - record: instance:node_network_receive_drop_physical:rate5m
        expr: |
          sum without (device) (
            rate(node_network_receive_drop_total{job="node", device!~"lo|(veth|br-|docker|virbr|cali|tap|tun).*"}[5m]))
      - record: instance:node_network_transmit_drop_physical:rate5m
        expr: |
          sum without (device) (
            rate(node_network_transmit_drop_total{job="node", device!~"lo|(veth|br-|docker|virbr|cali|tap|tun).*"}[5m]))
