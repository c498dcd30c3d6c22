"""Node dashboard: CPU, memory, disks, file systems, network, kernel and scrapes of one machine."""
from panels import BLUE, GREEN, RED, YELLOW, Board, mapped, steps

I = 'instance="$instance"'
RATE = "[$__rate_interval]"
REAL_DISKS = 'device!~"(loop|ram|zram|fd|sr).*"'
FULL = steps(GREEN, (0.8, YELLOW), (0.9, RED))


def board():
    b = Board("muster-node", "muster / node",
              "Host metrics of one machine, from a muster agent or from node_exporter.")
    b.cluster_variable()
    b.query_variable("instance", "Node",
                     'query_result(max by (instance, node) (node_uname_info{cluster=~"$cluster"}))',
                     regex='/instance="(?<value>[^"]+)|node="(?<text>[^"]+)/g')
    now(b)
    processors(b)
    memory(b)
    disks(b)
    network(b)
    kernel(b)
    scrape(b)
    return b


def now(b):
    b.row("Now")
    b.stat("Uptime", f"time() - max(node_boot_time_seconds{{{I}}})", "s", decimals=1,
           color={"mode": "fixed", "fixedColor": BLUE})
    b.stat("CPUs", f'count(count by (cpu) (node_cpu_seconds_total{{{I}}}))',
           color={"mode": "fixed", "fixedColor": BLUE})
    b.stat("CPU", f'1 - avg(rate(node_cpu_seconds_total{{{I}, mode="idle"}}{RATE}))',
           "percentunit", thresholds=FULL)
    b.stat("Load per CPU", f'max(node_load1{{{I}}}) / count(count by (cpu) '
           f'(node_cpu_seconds_total{{{I}}}))',
           thresholds=steps(GREEN, (1, YELLOW), (2, RED)))
    b.stat("Memory", f"max(1 - node_memory_MemAvailable_bytes{{{I}}} / "
                     f"node_memory_MemTotal_bytes{{{I}}})", "percentunit", thresholds=FULL)
    b.stat("Fullest file system", f"max(1 - node_filesystem_avail_bytes{{{I}}} / "
                                  f"node_filesystem_size_bytes{{{I}}})", "percentunit",
           thresholds=FULL)
    b.stat("I/O pressure", f"max(rate(node_pressure_io_waiting_seconds_total{{{I}}}{RATE}))",
           "percentunit", thresholds=steps(GREEN, (0.2, YELLOW), (0.5, RED)),
           about="Share of the time in which at least one task waited for I/O.")
    b.stat("Kernel", f"max by (release) (node_uname_info{{{I}}})", legend="{{release}}", name=True,
           color={"mode": "fixed", "fixedColor": BLUE})


def processors(b):
    b.row("CPU")
    b.graph("CPU by mode", (f'sum by (mode) (rate(node_cpu_seconds_total{{{I}, mode!="idle"}}'
                            f'{RATE})) / scalar(count(count by (cpu) (node_cpu_seconds_total{{{I}}})'
                            '))', "{{mode}}"), unit="percentunit", stack=True, max=1)
    b.graph("Usage per CPU", (f'1 - sum by (cpu) (rate(node_cpu_seconds_total{{{I}, mode="idle"}}'
                              f'{RATE}))', "{{cpu}}"), unit="percentunit", max=1)
    b.graph("Load", *[(f"max(node_load{n}{{{I}}})", f"{n} min") for n in (1, 5, 15)],
            (f"count(count by (cpu) (node_cpu_seconds_total{{{I}}}))", "CPUs"))
    b.graph("Pressure (PSI)",
            *[(f"max(rate(node_pressure_{what}_waiting_seconds_total{{{I}}}{RATE}))", what)
              for what in ("cpu", "io", "memory")], unit="percentunit",
            about="Share of the time in which at least one task waited for the resource.")
    b.graph("Tasks", (f"max(node_procs_running{{{I}}})", "runnable"),
            (f"max(node_procs_blocked{{{I}}})", "blocked"))
    b.graph("Switches, interrupts, forks",
            (f"sum(rate(node_context_switches_total{{{I}}}{RATE}))", "context switches"),
            (f"sum(rate(node_intr_total{{{I}}}{RATE}))", "interrupts"),
            (f"sum(rate(node_forks_total{{{I}}}{RATE}))", "forks"), unit="ops")


def memory(b):
    b.row("Memory")

    def of(field):
        return f"max(node_memory_{field}_bytes{{{I}}})"
    b.graph("Memory",
            (f"{of('MemTotal')} - {of('MemFree')} - {of('Buffers')} - {of('Cached')} - "
             f"{of('SReclaimable')}", "used"),
            (of("Buffers") + " + " + of("SReclaimable"), "buffers and slab"),
            (of("Cached"), "page cache"), (of("MemFree"), "free"), unit="bytes", stack=True,
            size=(12, 7))
    b.graph("Available, dirty, committed", (of("MemAvailable"), "available"), (of("Dirty"), "dirty"),
            (of("Writeback"), "writeback"), (of("Committed_AS"), "committed"), unit="bytes",
            size=(12, 7))
    b.graph("Swap", (of("SwapTotal") + " - " + of("SwapFree"), "used"), (of("SwapTotal"), "total"),
            unit="bytes")
    b.graph("Page faults", (f"sum(rate(node_vmstat_pgfault{{{I}}}{RATE}))", "all"),
            (f"sum(rate(node_vmstat_pgmajfault{{{I}}}{RATE}))", "major"), unit="ops")
    b.graph("Pages in and out", (f"sum(rate(node_vmstat_pgpgin{{{I}}}{RATE})) * 1024", "read"),
            (f"sum(rate(node_vmstat_pgpgout{{{I}}}{RATE})) * 1024", "written"),
            (f"sum(increase(node_vmstat_oom_kill{{{I}}}{RATE}))", "OOM kills"),
            unit="Bps")


def disks(b):
    b.row("Disks and file systems")
    b.bars("File systems", (f"max by (mountpoint) (1 - node_filesystem_avail_bytes{{{I}}} / "
                            f"node_filesystem_size_bytes{{{I}}})", "{{mountpoint}}"),
           unit="percentunit", thresholds=FULL, min=0, max=1)
    b.graph("Free space", (f"max by (mountpoint) (node_filesystem_avail_bytes{{{I}}})",
                           "{{mountpoint}}"), unit="bytes")
    b.graph("Free inodes", (f"max by (mountpoint) (node_filesystem_files_free{{{I}}} / "
                            f"(node_filesystem_files{{{I}}} > 0))", "{{mountpoint}}"),
            unit="percentunit", max=1)
    rates = (("Throughput", "node_disk_read_bytes_total", "node_disk_written_bytes_total",
              "Bps"),
             ("Requests", "node_disk_reads_completed_total", "node_disk_writes_completed_total",
              "iops"))
    for title, read, written, unit in rates:
        b.graph(title, (f"sum by (device) (rate({read}{{{I}, {REAL_DISKS}}}{RATE}))",
                        "{{device}} read"),
                (f"sum by (device) (rate({written}{{{I}, {REAL_DISKS}}}{RATE}))",
                 "{{device}} written"), unit=unit)
    b.graph("Utilization", (f"sum by (device) (rate(node_disk_io_time_seconds_total{{{I}, {REAL_DISKS}}}"
                            f"{RATE}))", "{{device}}"), unit="percentunit", max=1,
            about="Share of the time with a request in progress.")
    b.graph("Queue length", (f"sum by (device) (rate(node_disk_io_time_weighted_seconds_total"
                             f"{{{I}, {REAL_DISKS}}}{RATE}))", "{{device}}"))
    b.graph("Request latency",
            (f"sum by (device) (rate(node_disk_read_time_seconds_total{{{I}, {REAL_DISKS}}}{RATE})) "
             f"/ sum by (device) (rate(node_disk_reads_completed_total{{{I}, {REAL_DISKS}}}{RATE}))",
             "{{device}} read"),
            (f"sum by (device) (rate(node_disk_write_time_seconds_total{{{I}, {REAL_DISKS}}}{RATE}))"
             f" / sum by (device) (rate(node_disk_writes_completed_total{{{I}, {REAL_DISKS}}}"
             f"{RATE}))", "{{device}} write"), unit="s")
    b.graph("File descriptors", (f"max(node_filefd_allocated{{{I}}})", "open"),
            (f"max(node_filefd_maximum{{{I}}})", "limit"), scale={"type": "log", "log": 10})


def network(b):
    b.row("Network")
    for title, what, unit in (("Bytes", "bytes", "Bps"), ("Packets", "packets", "pps"),
                              ("Errors and drops", None, "pps")):
        queries = [(f"sum by (device) (rate(node_network_{direction}_{kind}_total{{{I}}}{RATE}))",
                    "{{device}} " + name)
                   for direction, way in (("receive", "received"), ("transmit", "sent"))
                   for kind, name in ([(what, way)] if what else
                                      [("errs", way + " errors"), ("drop", way + " dropped")])]
        b.graph(title, *queries, unit=unit)
    b.timeline("Links", (f"max by (device) (node_network_up{{{I}}})", "{{device}}"), size=(8, 7),
               mappings=mapped(_0=("down", RED), _1=("up", GREEN)),
               about="Loopback and some virtual interfaces report no state and appear as down.")
    b.graph("TCP", (f"max(node_netstat_Tcp_CurrEstab{{{I}}})", "connections"),
            (f"max(node_sockstat_TCP_tw{{{I}}})", "TIME_WAIT"),
            (f"max(node_sockstat_TCP_orphan{{{I}}})", "orphans"))
    b.graph("TCP errors",
            (f"sum(rate(node_netstat_Tcp_RetransSegs{{{I}}}{RATE}))", "retransmitted"),
            (f"sum(rate(node_netstat_TcpExt_ListenDrops{{{I}}}{RATE}))", "listen queue drops"),
            (f"sum(rate(node_netstat_Tcp_InErrs{{{I}}}{RATE}))", "receive errors"),
            (f"sum(rate(node_netstat_Tcp_OutRsts{{{I}}}{RATE}))", "resets sent"), unit="pps")
    b.graph("UDP", (f"sum(rate(node_netstat_Udp_InDatagrams{{{I}}}{RATE}))", "received"),
            (f"sum(rate(node_netstat_Udp_OutDatagrams{{{I}}}{RATE}))", "sent"),
            (f"sum(rate(node_netstat_Udp_InErrors{{{I}}}{RATE}))", "receive errors"),
            (f"sum(rate(node_netstat_Udp_NoPorts{{{I}}}{RATE}))", "no listener"), unit="pps")
    b.graph("Conntrack entries",
            (f"max(node_nf_conntrack_entries{{{I}}})", "entries"),
            (f"max(node_nf_conntrack_entries_limit{{{I}}})", "limit"))
    b.graph("Softnet drops and squeezes",
            (f"sum(rate(node_softnet_dropped_total{{{I}}}{RATE}))", "dropped"),
            (f"sum(rate(node_softnet_times_squeezed_total{{{I}}}{RATE}))", "squeezed"), unit="pps")


def kernel(b):
    b.row("Clock and kernel")
    b.graph("Clock", (f"max(node_timex_offset_seconds{{{I}}})", "offset"),
            (f"max(node_timex_estimated_error_seconds{{{I}}})", "estimated error"), unit="s",
            min=None)
    b.timeline("Clock synchronization", (f"max(node_timex_sync_status{{{I}}})", "synchronized"),
               size=(8, 7), mappings=mapped(_0=("no", RED), _1=("yes", GREEN)))
    b.graph("Entropy", (f"max(node_entropy_available_bits{{{I}}})", "bits"))


def scrape(b):
    b.row("Scrapes")
    b.graph("Collector duration", (f"max by (collector) (node_scrape_collector_duration_seconds{{{I}}})",
                                   "{{collector}}"), unit="s")
    b.timeline("Collector success", (
        f"max by (collector) (node_scrape_collector_success{{{I}}})", "{{collector}}"),
        size=(8, 7), mappings=mapped(_0=("no data or failed", RED), _1=("ok", GREEN)),
        about="A collector with nothing to read (no RAID, for example) also reports 0.")
    b.graph("Scrape duration", (f"max(scrape_duration_seconds{{{I}}})", "duration"), unit="s")
