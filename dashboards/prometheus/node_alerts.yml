# Host alerts, with the alert names of the Prometheus node mixin. All rules select job="node" and also work for hosts
# that run node_exporter. The rules for systemd units, RAID and bonds do not fire on hosts that have none.
# Severity is info, warning or critical.
groups:
  - name: node.alerts
    rules:
      - alert: NodeCPUHighUsage
        expr: instance:node_cpu_utilisation:rate5m{job="node"} > 0.9
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its CPUs for 15 minutes"
          description: High CPU usage is not a fault, but it can increase the latency of workloads.
      - alert: NodeSystemSaturation
        expr: instance:node_load1_per_cpu:ratio{job="node"} > 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a load of {{ $value | humanize }} per CPU"
          description: >-
            Tasks are waiting for a CPU or are blocked in the kernel (state D), for example on a disk or on NFS.
      - alert: NodeMemoryHighUtilization
        expr: instance:node_memory_utilisation:ratio{job="node"} > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its memory for 15 minutes"
          description: When memory runs out, the kernel's OOM killer terminates processes.
      - alert: NodeMemoryMajorPagesFaults
        expr: instance:node_vmstat_pgmajfault:rate5m{job="node"} > 500
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize }} major page faults per second"
          description: The node has too little memory for its workloads.
      - alert: NodeMemoryPressure
        expr: rate(node_pressure_memory_stalled_seconds_total{job="node"}[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is stalled on memory {{ $value | humanizePercentage }} of the time"
          description: >-
            The kernel's pressure stall information (PSI) shows that all tasks waited for memory at the same time.
      - alert: NodeOOMKill
        expr: increase(node_vmstat_oom_kill{job="node"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The OOM killer terminated a process on {{ $labels.instance }}"
          description: The kernel log names the process (`journalctl -k`).
      - alert: NodeDiskIOSaturation
        expr: instance_device:node_disk_io_time_weighted_seconds:rate5m{job="node"} > 10
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.device }} on {{ $labels.instance }} has {{ $value | humanize }} queued requests"
          description: The 5-minute average of the queue length has been high for 30 minutes.
      - alert: NodeFilesystemSpaceFillingUp
        expr: |
          node_filesystem_avail_bytes{job="node", fstype!=""} / node_filesystem_size_bytes{job="node", fstype!=""} < 0.4
            and (predict_linear(node_filesystem_avail_bytes{job="node", fstype!=""}[6h], 24 * 3600) < 0
              or node_filesystem_avail_bytes{job="node"} < node_filesystem_size_bytes{job="node"} / 100)
            and node_filesystem_readonly{job="node", fstype!=""} == 0
            unless on (job, instance, mountpoint) muster_filesystem_repeated_mount
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} will be full within a day"
          description: >-
            {{ $value | humanizePercentage }} of the space is free. The prediction is based on the last six hours.
      - alert: NodeFilesystemSpaceFillingUp
        expr: |
          node_filesystem_avail_bytes{job="node", fstype!=""} / node_filesystem_size_bytes{job="node", fstype!=""} < 0.15
            and (predict_linear(node_filesystem_avail_bytes{job="node", fstype!=""}[6h], 4 * 3600) < 0
              or node_filesystem_avail_bytes{job="node"} < node_filesystem_size_bytes{job="node"} / 100)
            and node_filesystem_readonly{job="node", fstype!=""} == 0
            unless on (job, instance, mountpoint) muster_filesystem_repeated_mount
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} will be full within four hours"
          description: >-
            {{ $value | humanizePercentage }} of the space is free. The prediction is based on the last six hours.
      - alert: NodeFilesystemAlmostOutOfSpace
        expr: |
          node_filesystem_avail_bytes{job="node", fstype!=""} / node_filesystem_size_bytes{job="node", fstype!=""} < 0.05
            and node_filesystem_readonly{job="node", fstype!=""} == 0
            unless on (job, instance, mountpoint) muster_filesystem_repeated_mount
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free space
          description: "The device is {{ $labels.device }} ({{ $labels.fstype }})."
      - alert: NodeFilesystemAlmostOutOfSpace
        expr: |
          node_filesystem_avail_bytes{job="node", fstype!=""} / node_filesystem_size_bytes{job="node", fstype!=""} < 0.03
            and node_filesystem_readonly{job="node", fstype!=""} == 0
            unless on (job, instance, mountpoint) muster_filesystem_repeated_mount
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free space
          description: >-
            The device is {{ $labels.device }} ({{ $labels.fstype }}). A master that cannot write steps down.
      - alert: NodeFilesystemFilesFillingUp
        expr: |
          node_filesystem_files_free{job="node", fstype!=""} / node_filesystem_files{job="node", fstype!=""} < 0.4
            and (predict_linear(node_filesystem_files_free{job="node", fstype!=""}[6h], 24 * 3600) < 0
              or node_filesystem_files_free{job="node"} < node_filesystem_files{job="node"} / 100)
            and node_filesystem_readonly{job="node", fstype!=""} == 0
            unless on (job, instance, mountpoint) muster_filesystem_repeated_mount
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} will run out of inodes within a day"
          description: >-
            {{ $value | humanizePercentage }} of the inodes are free. The prediction is based on the last six hours.
      - alert: NodeFilesystemAlmostOutOfFiles
        expr: |
          node_filesystem_files_free{job="node", fstype!=""} / node_filesystem_files{job="node", fstype!=""} < 0.03
            and node_filesystem_readonly{job="node", fstype!=""} == 0
            unless on (job, instance, mountpoint) muster_filesystem_repeated_mount
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.mountpoint }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free inodes
          description: >-
            The device is {{ $labels.device }} ({{ $labels.fstype }}). Files cannot be created without free inodes.
      - alert: NodeFilesystemReadOnly
        expr: |
          node_filesystem_readonly{job="node", fstype!=""} > 0
            and min_over_time(node_filesystem_readonly{job="node", fstype!=""}[24h]) < 1
            unless on (job, instance, mountpoint) max_over_time(muster_filesystem_repeated_mount[24h])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} has become read-only"
          description: >-
            The device is {{ $labels.device }} ({{ $labels.fstype }}). The kernel does that after an error
            (`journalctl -k`).
      - alert: NodeFilesystemDeviceError
        expr: node_filesystem_device_error{job="node", fstype!=""} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.instance }} does not respond"
          description: >-
            The device is {{ $labels.device }} ({{ $labels.fstype }}). A common cause is an unreachable NFS server.
      - alert: NodeNetworkReceiveErrs
        expr: |
          rate(node_network_receive_errs_total{job="node"}[5m])
            / rate(node_network_receive_packets_total{job="node"}[5m]) > 0.01
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.device }} on {{ $labels.instance }} has errors in {{ $value | humanizePercentage }} of received
            packets
          description: Check the cable, the connector and the switch port.
      - alert: NodeNetworkTransmitErrs
        expr: |
          rate(node_network_transmit_errs_total{job="node"}[5m])
            / rate(node_network_transmit_packets_total{job="node"}[5m]) > 0.01
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.device }} on {{ $labels.instance }} fails to send {{ $value | humanizePercentage }} of its
            packets
          description: Check the cable, the connector and the switch port.
      - alert: NodeBondingDegraded
        expr: node_bonding_slaves{job="node"} - node_bonding_active{job="node"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The bond {{ $labels.master }} on {{ $labels.instance }} has lost {{ $value }} of its links"
          description: Another link failure may disconnect the node.
      - alert: NodeHighNumberConntrackEntriesUsed
        expr: node_nf_conntrack_entries{job="node"} / node_nf_conntrack_entries_limit{job="node"} > 0.75
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its conntrack table"
          description: When the table is full, the kernel drops new connections (net.netfilter.nf_conntrack_max).
      - alert: NodeFileDescriptorLimit
        expr: node_filefd_allocated{job="node"} / node_filefd_maximum{job="node"} > 0.8
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of the kernel's file descriptors"
          description: At the limit, processes cannot open files or connections (fs.file-max).
      - alert: NodeClockSkewDetected
        expr: |
          (node_timex_offset_seconds{job="node"} > 0.05 and deriv(node_timex_offset_seconds{job="node"}[5m]) >= 0)
            or (node_timex_offset_seconds{job="node"} < -0.05 and deriv(node_timex_offset_seconds{job="node"}[5m]) <= 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }} and is not converging
          description: Check the time synchronization service (chrony, systemd-timesyncd).
      - alert: NodeClockNotSynchronising
        expr: |
          min_over_time(node_timex_sync_status{job="node"}[5m]) == 0
            and node_timex_maxerror_seconds{job="node"} >= 16
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is not synchronized"
          description: >-
            Check that a time synchronization service (chrony, systemd-timesyncd) is installed and reaches a server.
      - alert: NodeRebooted
        expr: |
          node_time_seconds{job="node"} - node_boot_time_seconds{job="node"} < 900
            and node_boot_time_seconds{job="node"} - min_over_time(node_boot_time_seconds{job="node"}[24h]) > 30
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has rebooted"
          description: "`journalctl -b -1 -e` shows how it went down. This alert ends 15 minutes after the boot."
      - alert: NodeRAIDDegraded
        expr: |
          node_md_disks_required{job="node"} - ignoring (state) node_md_disks{job="node", state="active"} > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: >-
            The RAID array {{ $labels.device }} on {{ $labels.instance }} is missing {{ $value }} of its disks
          description: The array has no spare disk to rebuild on.
      - alert: NodeRAIDDiskFailure
        expr: node_md_disks{job="node", state="failed"} > 0
        labels: {severity: warning}
        annotations:
          summary: "Failed disks in the RAID array {{ $labels.device }} on {{ $labels.instance }}: {{ $value }}"
          description: "`mdadm --detail /dev/{{ $labels.device }}` shows the failed disks."
      - alert: NodeSystemdServiceFailed
        expr: node_systemd_unit_state{job="node", state="failed"} == 1
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} on {{ $labels.instance }} has failed"
          description: "`systemctl status {{ $labels.name }}` shows the cause."
      - alert: NodeSystemdServiceCrashlooping
        expr: increase(node_systemd_service_restart_total{job="node"}[15m]) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.name }} on {{ $labels.instance }} was restarted {{ $value | humanize }} times in 15 minutes
          description: "`journalctl -u {{ $labels.name }}` shows the cause."
      - alert: NodeTextFileCollectorScrapeError
        expr: node_textfile_scrape_error{job="node"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The textfile collector on {{ $labels.instance }} cannot read a file"
          description: The agent's log names the file and the line.
