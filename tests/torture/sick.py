"""The part `sick` of `./run torture`, which tests a node that is alive but faulty.

A cell is one test case: one fault with one workload driver. This module runs the cells in parallel, each as
sick_cell.py in its own namespaces, and prints a table of the results.
"""
import argparse
import os
import pathlib
from collections.abc import Callable
from typing import Any

import cells
import cluster as harness
from cell_bed import run
from cells import Job, Result
from sick_bed import KINDS, SICK, WORKLOADS
from sick_faults import CELLS

LEGEND = """Seconds without service. `runs` was on the sick node, `arrives` was on a node that died.
`exclusive` has restart.elsewhere: true, unless it declares data. `staying` is the same without that key.
! not served again within 60 s   p stays on the sick node, and paged   * served by the sick node at the end"""


def verdict(result: Result) -> str:
    if result["problems"]:
        return "FAILED"
    return "client only" if any(one["state"] == "down" for one in result["workloads"].values()) else "passed"


def figure(outcome: dict[str, Any]) -> str:
    mark = {"down": "!", "stays": "p", "served": "*" if SICK in outcome["nodes"] else " "}[outcome["state"]]
    return f"{outcome['without_service_s']:.1f}{mark}"


def row(name: str, result: Result) -> str:
    outcomes = result.get("workloads")
    figures = [figure(outcomes[one.name]) if outcomes else "- " for one in WORKLOADS]
    return f"{name:21}{''.join(f'{one:>11}' for one in figures)}  {result['verdict']}"


def table(results: dict[str, Result]) -> str:
    width = 11 * len(KINDS) - 2
    lines = [f"{'':22}{' runs ':-^{width}}  {' arrives ':-^{width}}",
             f"{'cell':20}{''.join(f'{kind:>11}' for kind in KINDS * 2)}",
             *(row(name, result) for name, result in results.items()), LEGEND, cells.outage_summary(results)]
    return "\n".join(lines)


def torture(options: argparse.Namespace, kept: pathlib.Path, say: Callable[[str], None]) -> tuple[Result, list[str]]:
    """Runs the cells and returns (figures, problems). The logs of every cell are kept."""
    def on_result(job: Job, result: Result) -> None:
        found[job.name] = result if "verdict" in result else {"verdict": verdict(result), **result}
        say(row(job.name, found[job.name]))
    names = cells.selected(CELLS, options.cells)
    found: dict[str, Result] = {name: {"verdict": f"skipped: {why}", "problems": []}
                                for name in names if (why := CELLS[name].obstacle())}
    jobs = [Job("sick_cell.py", name, has_systemd=CELLS[name].driver != "process")
            for name in names if name not in found]
    if any(job.has_systemd for job in jobs):
        run(harness.ROOT / "tests/systemd/rootfs.sh", os.environ.get("MUSTER_BED", harness.ROOT / "build/bed"))
    cells.run_jobs(jobs, options.jobs, kept / "sick", on_result)
    results = {name: found[name] for name in names}
    print(table(results))
    return {"cells": results}, cells.problems(results)
