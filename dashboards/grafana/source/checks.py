"""Checks dashboard: states, uptime, latency and certificates of health checks."""
# panels.py has no type annotations.
# mypy: allow-untyped-calls
from panels import GREEN, GREY, RED, YELLOW, Board, mapped, steps

K = 'cluster=~"$cluster", check=~"$check"'
STATE = f"max by (check) (muster_check_state{{{K}}})"


def board() -> Board:
    b = Board("muster-checks", "muster / checks", "States, uptime, latency and certificates of health checks.")
    b.cluster_variable()
    b.query_variable("check", "Check", 'label_values(muster_check_state{cluster=~"$cluster"}, check)', every=True)
    states(b)
    runs(b)
    return b


def states(b: Board) -> None:
    b.row("States")
    for code, (title, colour) in enumerate((("Passing", GREEN), ("Warning", YELLOW), ("Failing", RED),
                                            ("Unknown", YELLOW))):
        b.stat(title, f"sum({STATE} == bool {code})", size=(6, 4), thresholds=steps(GREY, (1, colour)))
    b.timeline("State", (STATE, "{{check}}"), size=(24, 8), about="Reported by the coordinator.",
               mappings=mapped(_0=("passing", GREEN), _1=("warning", YELLOW), _2=("failing", RED),
                               _3=("unknown", GREY)))
    b.table("Checks", "check", [
        *((f"Uptime {window}", f'max by (check) (muster_check_uptime_ratio{{{K}, window="{window}"}})', "percentunit")
          for window in ("24h", "30d")),
        ("Latency", f"avg by (check) (probe_duration_seconds{{{K}}})", "s"),
        ("Certificate expires in", f"min by (check) (probe_ssl_earliest_cert_expiry{{{K}}}) - time()", "s")])


def runs(b: Board) -> None:
    b.row("Runs on each node")
    b.timeline("Result", (f"probe_success{{{K}}}", "{{check}} from {{node}}"), size=(24, 8),
               mappings=mapped(_0=("failed", RED), _1=("passed", GREEN)))
    b.graph("Duration", (f"probe_duration_seconds{{{K}}}", "{{check}} from {{node}}"), unit="s")
    b.graph("HTTP phases", (f"avg by (phase) (probe_http_duration_seconds{{{K}}})", "{{phase}}"), unit="s", stack=True)
    b.graph("Plugin performance data", (f"muster_check_performance{{{K}}}", "{{check}} {{label}} on {{node}}"),
            min=None)
