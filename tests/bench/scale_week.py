#!/usr/bin/env python3
"""Simulates an operator's week with complete agents at several cluster sizes, and draws docs/week-scale.svg.

Each size is one run of `muster-sim --mode week --nodes N --json`. Event counts are the same on every machine, but
times are not.
"""
import argparse
import json
import math
import pathlib
import subprocess
import sys
from typing import Any

from scale import ROOT, draw

NODES = (32, 100, 320, 1000)

PLOT = """
set terminal svg size 900,900 dynamic font 'sans-serif,13' background '#ffffff'
set output '{svg}'
set multiplot layout 3,1 title 'A week of N agents with ten instances each (simulated)'
set logscale xy
set grid
set key left top
set xtics (32, 100, 320, 1000, 3200)
set ylabel 'CPU, ms'
plot '{data}' using 1:2 with linespoints lw 2 title 'the busiest master, for each node', \\
     '' using 1:3 with linespoints lw 2 title 'another agent'
set ylabel 'messages and timers'
plot '{data}' using 1:4 with linespoints lw 2 title 'the busiest master, for each node', \\
     '' using 1:5 with linespoints lw 2 title 'another agent'
set ylabel 'heap, KiB'
set xlabel 'agents'
plot '{data}' using 1:6 with linespoints lw 2 title 'the coordinator, for each node', \\
     '' using 1:7 with linespoints lw 2 title 'another agent'
unset multiplot
"""

Week = dict[str, Any]


def measure(binaries: pathlib.Path, nodes: int) -> Week:
    done = subprocess.run([binaries / "muster-sim", "--mode", "week", "--nodes", str(nodes), "--json"],
                          stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        sys.exit(f"{nodes} agents: {json.loads(done.stdout)['failure'] if done.stdout else done.returncode}")
    week: Week = json.loads(done.stdout)
    return week


def row(week: Week) -> list[float]:
    def total(key: str) -> float:
        return float(sum(act[key] for act in week["acts"]))
    nodes = week["nodes"]
    return [nodes, 1000 * total("master_cpu_seconds") / nodes, 1000 * total("agent_cpu_seconds"),
            total("master_events") / nodes, total("agent_events"),
            week["coordinator_heap_bytes"] / 1024 / nodes, week["agent_heap_bytes"] / 1024]


def compare(small: Week, large: Week) -> None:
    few, many = small["nodes"], large["nodes"]
    print(f"from {few} to {many} agents N log N grows {many * math.log(many) / (few * math.log(few)):.1f} times")
    print(f"{'act':28}{'virtual seconds':>16}{'CPU of the master':>26}{'times':>7}")
    for one, other in zip(small["acts"], large["acts"]):
        was, now = one["master_cpu_seconds"], other["master_cpu_seconds"]
        print(f"{one['name']:28}{one['seconds']:8.2f}{other['seconds']:8.2f}{was:17.3f}{now:9.3f}{now / was:7.1f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binaries", type=pathlib.Path, required=True)
    parser.add_argument("--nodes", type=lambda text: sorted(map(int, text.split(","))), default=NODES)
    parser.add_argument("--json", type=pathlib.Path)
    parser.add_argument("--svg", type=pathlib.Path, default=ROOT / "docs/week-scale.svg")
    arguments = parser.parse_args()
    weeks = []
    print("agents; then of a master for each node, and of an agent: CPU in ms, events, heap in KiB")
    for nodes in arguments.nodes:
        weeks.append(measure(arguments.binaries.resolve(), nodes))
        print(*(f"{value:9.1f}" for value in row(weeks[-1])), flush=True)
    if len(weeks) > 1:  # compare the largest size with the size that is nearest to a tenth of it
        compare(min(weeks[:-1], key=lambda week: abs(week["nodes"] - weeks[-1]["nodes"] / 10)), weeks[-1])
    if arguments.json:
        arguments.json.write_text(json.dumps(weeks, indent=1) + "\n")
    draw(PLOT, map(row, weeks), arguments.svg)
    print(f"drawn: {arguments.svg}")


if __name__ == "__main__":
    main()
