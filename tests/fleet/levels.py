"""Samples what a node uses, and compares two samples for the soak test (soak.py)."""
import collections
import contextlib
import fnmatch
import os
import pathlib
import re
import subprocess
from typing import Iterator, Mapping

from agents import Node
from usage import MIB

Level = dict[str, float]
Levels = dict[str, Level]  # by node

GROWTH_MAX = 1.2
IDLE_CPU = "idle CPU %"
# The files that keep history on purpose, by their paths in the data directory.
KEPT = {"consensus.db*": "consensus MiB", "instances.db*": "instances MiB", "history.db*": "history MiB",
        "logs/*": "logs MiB", "router/access.log*": "access log MiB", "audit.log*": "audit log MiB",
        "router/haproxy.log*": "HAProxy log MiB", "rules.state*": "rules.state MiB"}
# A value may grow up to its bound, which must be in this row of docs/reference/limits.md.
BOUNDS = {"consensus MiB": (40, "consensus.db with its WAL, for a state of a few MiB | 40 MiB"),
          "instances MiB": (10, "instances.db with its WAL, for a few instances | 10 MiB"),
          "history MiB": (50, "the metric history (`history.max_bytes`) | 50 MiB"),
          "logs MiB": (256, "the logs of ended instances (`logs.max_ended_bytes`) | 256 MiB"),
          "access log MiB": (64, "the access log of a load balancer | 64 MiB"),
          "HAProxy log MiB": (3, "HAProxy's own log | 3 MiB"),
          "rules.state MiB": (1, "rules.state, with the built-in rules on a small machine | 1 MiB"),
          "audit log MiB": (128, "the audit log | 128 MiB"),
          "snapshots": (24, "automatic snapshots (`snapshots.keep`) | 24"),
          "master memory MiB": (24, "the heap of a master with a few workloads, besides its decision log | 24 MiB"),
          IDLE_CPU: (2, "the CPU time of an idle agent with a few workloads | 2 % of a core")}


def status_of(pid: int, field: str) -> int:
    found = re.search(rf"(?m)^{field}:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())
    return int(found[1]) if found else 0


def disk_of(data: pathlib.Path, run: pathlib.Path) -> Level:
    found: Level = collections.defaultdict(float)
    for root in (data, run):
        for directory, _, names in os.walk(root):
            for path in (pathlib.Path(directory, name) for name in names):
                with contextlib.suppress(FileNotFoundError):
                    size, relative = path.lstat().st_blocks * 512, str(path.relative_to(root))
                    if kept := [label for pattern, label in KEPT.items() if fnmatch.fnmatch(relative, pattern)]:
                        found[kept[0]] += size / MIB
                    elif relative.startswith("snapshots/"):
                        found["snapshots"] += 1
                    else:
                        found["other files"] += 1
                        found["other files KiB"] += size / 1024
    return found


def sample(node: Node, metrics: str) -> Level:
    """Raises OSError if a process exits meanwhile. Memory is anonymous memory, because the kernel may drop the rest."""
    node.require_running()
    assert node.agent
    agent, pids = node.agent.pid, node.pids()
    haproxies = [pid for pid in pids if pathlib.Path(f"/proc/{pid}/comm").read_text() == "haproxy\n"]
    rules = subprocess.run([*node.inside(), "nft", "list", "ruleset"], capture_output=True, text=True, timeout=60,
                           check=True).stdout
    return {"master memory MiB" if node.master else "memory MiB": status_of(agent, "RssAnon") / 1024,
            "descriptors": len(os.listdir(f"/proc/{agent}/fd")),
            "threads": status_of(agent, "Threads"),
            "processes": len(pids),
            "control groups": len(list(os.walk(node.group))),
            "firewall lines": rules.count("\n"),
            "series": len(re.findall(r"(?m)^\w", metrics)),
            "HAProxy MiB": sum(status_of(pid, "RssAnon") for pid in haproxies) / 1024,
            "reloads": sum(map(float, re.findall(r"(?m)^muster_router_reloads_total (\S+)$", metrics))),
            **disk_of(node.disk / "muster", pathlib.Path(f"/proc/{agent}/root/run/muster"))}


def grown(first: Levels, last: Levels) -> Iterator[str]:
    for node, level in last.items():
        for name, value in level.items():
            before = first[node].get(name, 0)
            if value > max(GROWTH_MAX * before, BOUNDS[name][0] if name in BOUNDS else 0):
                yield f"{node}: {name} grew from {before:.5g} to {value:.5g}"


def table(levels: Mapping[str, Level]) -> str:
    names = dict.fromkeys(name for level in levels.values() for name in level)
    rows = [[name, *(f"{round(level[name], 2):g}" if name in level else "-" for level in levels.values())]
            for name in names]
    return "\n".join(f"    {name:<18}" + "".join(f"{cell:>9}" for cell in cells)
                     for name, *cells in [["", *levels], *rows])
