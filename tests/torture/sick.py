"""The part `sick` of `./run torture`, which tests a node that is alive but faulty.

A cell is one test case: one fault with one workload driver. This module runs the cells in parallel, each as
sick_cell.py in its own namespaces, and prints a table of the results.
"""
import argparse
import contextlib
import fnmatch
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import cluster as harness
from sick_bed import KINDS, SICK, WORKLOADS, run
from sick_faults import CELLS, Cell

CELL_PROGRAM = pathlib.Path(__file__).resolve().with_name("sick_cell.py")
CELL_TIMEOUT = 480.0  # seconds; longer than a cell's own deadlines
LEGEND = """Seconds without service. `runs` was on the sick node, `arrives` was on a node that died.
! not served again within 60 s   p stays with its data, and paged   * served by the sick node at the end"""

Result = dict[str, Any]


def pattern(text: str) -> str:
    if not fnmatch.filter(CELLS, text):
        raise argparse.ArgumentTypeError(f"{text} matches no cell of: {', '.join(CELLS)}")
    return text


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("sick")
    group.add_argument("--cells", nargs="+", type=pattern, default=["*"], metavar="PATTERN",
                       help="only these cells, such as volume-hangs, 'dns-*', '*-flaps', '*-unit' or '*-podman'")
    group.add_argument("--jobs", type=int, default=4, choices=range(1, 17), metavar="N",
                       help="cells that run at once (4); a cell with systemd counts twice")


def obstacle() -> str | None:
    """Returns why this machine cannot run the part, or None. Root in a user namespace cannot use loop devices."""
    return None if os.access("/dev/loop-control", os.W_OK) else "needs root and loop devices"


class Running(contextlib.ExitStack):
    """A cell's process. It has its own session, so Ctrl-C does not signal it twice and interrupt its clean-up."""

    def __init__(self, cell: Cell, logs: pathlib.Path) -> None:
        super().__init__()
        self.cell, self.logs, self.began = cell, logs, time.monotonic()
        shutil.rmtree(logs, ignore_errors=True)
        work = tempfile.mkdtemp(prefix="muster-sick-", dir="/run")  # not /tmp, which a systemd node empties
        self.callback(os.rmdir, work)
        self.output, self.errors = (self.enter_context(tempfile.TemporaryFile("w+")) for _ in range(2))
        self.process = subprocess.Popen(
            ["unshare", "--net", "--mount", sys.executable, "-B", CELL_PROGRAM, cell.name, work, logs],
            stdin=subprocess.DEVNULL, stdout=self.output, stderr=self.errors, start_new_session=True)
        self.callback(self.process.wait)
        self.callback(self.process.terminate)

    def ended(self) -> bool:
        return self.process.poll() is not None or time.monotonic() - self.began > CELL_TIMEOUT * harness.SCALE

    def result(self) -> Result:
        with self:
            self.process.terminate()
            self.process.wait()
            self.output.seek(0)
            self.errors.seek(0)
            if self.process.returncode:
                return {"verdict": "BROKEN", "problems": [
                    f"the cell ended with status {self.process.returncode}:\n{self.errors.read()}"]}
            sys.stderr.write(self.errors.read())
            result: Result = json.load(self.output)
        unserved = any(one["state"] == "down" for one in result["workloads"].values())
        return {"verdict": "FAILED" if result["problems"] else "client only" if unserved else "passed", **result}


def fit_together(cells: list[Cell], jobs: int) -> bool:
    """Returns whether the cells may run at the same time.

    Cells with systemd never run beside cells without it. Their nodes share one control group, which would get too
    little CPU time beside agents that are not in such a group.
    """
    with_systemd = sum(cell.driver != "process" for cell in cells)
    return len(cells) == 1 or (with_systemd in (0, len(cells)) and len(cells) + with_systemd <= jobs)


def run_cells(cells: list[Cell], jobs: int, kept: pathlib.Path, say: Callable[[str], None]) -> dict[str, Result]:
    results, waiting, running = {}, list(cells), list[Running]()
    with contextlib.ExitStack() as stack:
        while waiting or running:
            while waiting and fit_together([*(one.cell for one in running), waiting[0]], jobs):
                cell = waiting.pop(0)
                running.append(stack.enter_context(Running(cell, kept / cell.name)))
            done = harness.wait_for(lambda: next(filter(Running.ended, running), None), "a cell", 2 * CELL_TIMEOUT, 0.2)
            running.remove(done)
            results[done.cell.name] = done.result()
            say(row(done.cell.name, results[done.cell.name]))
    return results


def figure(outcome: dict[str, Any]) -> str:
    mark = {"down": "!", "stays": "p", "served": "*" if SICK in outcome["nodes"] else " "}[outcome["state"]]
    return f"{outcome['without_service_s']:.1f}{mark}"


def row(name: str, result: Result) -> str:
    outcomes = result.get("workloads")
    figures = [figure(outcomes[one.name]) if outcomes else "- " for one in WORKLOADS]
    return f"{name:21}{''.join(f'{one:>11}' for one in figures)}  {result['verdict']}"


def table(results: dict[str, Result]) -> str:
    lines = [f"{'':22}{' runs ':-^42}  {' arrives ':-^42}",
             f"{'cell':20}{''.join(f'{kind:>11}' for kind in KINDS * 2)}",
             *(row(name, result) for name, result in results.items()), LEGEND]
    return "\n".join(lines)


def torture(options: argparse.Namespace, kept: pathlib.Path, say: Callable[[str], None]) -> tuple[Result, list[str]]:
    """Runs the cells and returns (figures, problems). The logs of every cell are kept."""
    cells = [cell for name, cell in CELLS.items() if any(fnmatch.fnmatch(name, one) for one in options.cells)]
    skipped = {cell.name: {"verdict": f"skipped: {why}", "problems": []} for cell in cells if (why := cell.obstacle())}
    possible = [cell for cell in cells if cell.name not in skipped]
    if any(cell.driver != "process" for cell in possible):
        run(harness.ROOT / "tests/systemd/rootfs.sh", os.environ.get("MUSTER_BED", harness.ROOT / "build/bed"))
    found = skipped | run_cells(possible, options.jobs, kept / "sick", say)
    results = {cell.name: found[cell.name] for cell in cells}
    print(table(results))
    return {"cells": results}, [f"{name}: {'; '.join(result['problems'])}"
                                for name, result in results.items() if result["problems"]]
