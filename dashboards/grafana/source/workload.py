"""Workload dashboard: instances by phase and node, probes, restarts and resource usage."""
from panels import BLUE, GREEN, GREY, RED, YELLOW, Board, mapped, steps

W = 'cluster=~"$cluster", workload=~"$workload"'
LEADS = "and on (instance) muster_is_coordinator == 1"
RATE = "[$__rate_interval]"


def board():
    b = Board("muster-workload", "muster / workload",
              "Instances, rollouts, jobs, probes and resource usage of workloads.")
    b.cluster_variable()
    b.query_variable("workload", "Workload",
                     'label_values(muster_workload_wanted{cluster=~"$cluster"}, workload)',
                     every=True)
    now(b)
    copies(b)
    requests(b)
    changes(b)
    jobs(b)
    health(b)
    usage(b)
    return b


def now(b):
    b.row("Now")
    b.stat("Wanted", f"sum(muster_workload_wanted{{{W}}} {LEADS})", size=(4, 4),
           color={"mode": "fixed", "fixedColor": BLUE})
    b.stat("Ready", f'sum(muster_workload_instances{{{W}, phase="ready"}} {LEADS}) or vector(0)',
           size=(4, 4), thresholds=steps(RED, (1, GREEN)))
    b.stat("Missing", f"sum(muster_workload_wanted{{{W}}} {LEADS}) - (sum("
                      f'muster_workload_instances{{{W}, phase=~"ready|done"}} {LEADS}) or vector(0))',
           size=(4, 4), thresholds=steps(GREEN, (1, RED)))
    b.stat("Restarts", f"sum(increase(muster_restarts_total{{{W}}}[$__range])) or vector(0)",
           size=(4, 4), decimals=0, thresholds=steps(GREEN, (1, YELLOW), (10, RED)),
           about="In the selected time range.")
    b.stat("CPU", f"sum(rate(muster_workload_cpu_seconds_total{{{W}}}{RATE}))", "cores",
           size=(4, 4), decimals=2, color={"mode": "fixed", "fixedColor": BLUE})
    b.stat("Memory", f"sum(muster_workload_memory_bytes{{{W}}})", "bytes", size=(4, 4),
           color={"mode": "fixed", "fixedColor": BLUE})


def copies(b):
    b.row("Instances")
    b.graph("Instances by phase", (f"sum by (phase) (muster_workload_instances{{{W}}} {LEADS})",
                                   "{{phase}}"), stack=True, size=(12, 8))
    b.graph("Missing instances", (f"max by (workload) (muster_workload_wanted{{{W}}} {LEADS}) - "
                                  f"(sum by (workload) (muster_workload_instances{{{W}, "
                                  f'phase=~"ready|done"}} {LEADS}) or max by (workload) '
                                  f"(muster_workload_wanted{{{W}}} {LEADS}) * 0)", "{{workload}}"),
            size=(12, 8), about="Wanted, but neither ready nor done.")
    b.table("Instances by node", "copy", [
        (None, f"max by (copy, workload, node, zone) (muster_workload_processes{{{W}}})", "short"),
        ("CPU", f"sum by (copy) (rate(muster_workload_cpu_seconds_total{{{W}}}{RATE}))", "cores"),
        ("Memory", f"sum by (copy) (muster_workload_memory_bytes{{{W}}})", "bytes"),
        ("Processes", f"sum by (copy) (muster_workload_processes{{{W}}})", "short"),
        ("Threads", f"sum by (copy) (muster_workload_threads{{{W}}})", "short"),
        ("Restarts", f"sum by (copy) (muster_workload_restarts_total{{{W}}})", "short")])


def replicated(metric):
    return f"max by (workload) ({metric}{{{W}}} {LEADS})"


def requests(b):
    b.row("Requests through the load balancers")

    def rate(what):
        return f"sum by (workload, copy) (rate(muster_router_{what}_total{{{W}}}{RATE}))"

    each = "{{workload}} {{copy}}"
    b.graph("Requests", (rate("requests"), each), unit="reqps")
    b.graph("Failed requests", (f"({rate('errors')} + {rate('failed_connections')}) / {rate('requests')}", each),
            unit="percentunit", about="5xx statuses, broken responses and failed connections.")
    b.graph("Response time", (f"{rate('response_seconds')} / {rate('responses')}", each), unit="s")


def changes(b):
    b.row("Rollouts and scaling")
    b.timeline("Rollouts", (replicated("muster_rollout_state"), "{{workload}}"),
               mappings=mapped(_0=("done", GREEN), _1=("rolling", BLUE), _2=("awaiting promotion", "purple"),
                               _3=("paused", GREY), _4=("rolling back", "orange"), _5=("rolled back", YELLOW),
                               _6=("failed", RED)))
    b.graph("Wanted by autoscalers", (replicated("muster_scale_wanted"), "{{workload}}"), size=(12, 7),
            decimals=0, about="`muster scale NAME` shows the samples, the formula and any limit that applied.")


def jobs(b):
    b.row("Jobs")
    b.timeline("Last completed run", (replicated("muster_job_failed"), "{{workload}}"),
               mappings=mapped(_0=("not failed", GREEN), _1=("failed", RED)))
    b.table("Runs", "workload", [
        ("Last success", f"({replicated('muster_job_last_success_timestamp_seconds')} > 0) * 1000",
         "dateTimeFromNow"),
        ("Next", f"{replicated('muster_job_next_run_timestamp_seconds')} * 1000", "dateTimeFromNow")],
        size=(12, 7), about="A run is overdue if its next time is in the past.")


def health(b):
    b.row("Probes and restarts")
    b.graph("Failed probes", (
        f'sum by (workload, node, probe) (rate(muster_probe_results_total{{{W}, result="failure"}}'
        f"{RATE})) / sum by (workload, node, probe) (rate(muster_probe_results_total{{{W}}}{RATE}))",
        "{{workload}} on {{node}}: {{probe}}"), unit="percentunit", max=1)
    b.graph("Probes", (f"sum by (probe, result) (rate(muster_probe_results_total{{{W}}}{RATE}))",
                       "{{probe}} {{result}}"), unit="ops")
    b.graph("Restarts", (f"sum by (workload, node) (increase(muster_restarts_total{{{W}}}{RATE}))",
                         "{{workload}} on {{node}}"))


def usage(b):
    b.row("Resource usage")
    for title, metric, unit, rate in (
            ("CPU", "muster_workload_cpu_seconds_total", "cores", True),
            ("Memory", "muster_workload_memory_bytes", "bytes", False),
            ("Disk reads", "muster_workload_io_read_bytes_total", "Bps", True),
            ("Disk writes", "muster_workload_io_write_bytes_total", "Bps", True),
            ("Open files and sockets", "muster_workload_open_fds", "short", False),
            ("Threads", "muster_workload_threads", "short", False)):
        series = f"rate({metric}{{{W}}}{RATE})" if rate else f"{metric}{{{W}}}"
        b.graph(title, (f"sum by (workload, copy, node) ({series})",
                        "{{workload}} {{copy}} on {{node}}"), unit=unit)
