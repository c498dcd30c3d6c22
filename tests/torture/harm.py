"""The part `harm` of `./run torture`, which tests that muster does healthy programs no harm.

A cell is one program and one disturbance, played twice: under muster at default settings, and left alone. No cell
states an expected result: harm_verdict.py compares the two runs. The cells of one disturbance share a test bed, which
runs as harm_cell.py in its own namespaces.
"""
import argparse
import pathlib
from collections.abc import Callable

import cells
from cells import Job, Result
from harm_bed import PROGRAMS
from harm_disturbances import CELLS, DISTURBANCES
from harm_verdict import Figures, harms

COLUMNS = {"rows_lost": "rows lost", "tasks_twice": "tasks twice", "without_service_s": "s unserved",
           "originals_gone": "processes gone"}
LEGEND = """Each column has the figure under muster, then that of the control. The last column is judged only for *.
* the node stood still: the original processes must remain"""


def judge(disturbance: str, program: str, played: Result) -> Result:
    if "programs" not in played:
        return played
    runs = played["programs"][program]
    keeps_originals = DISTURBANCES[disturbance].silences_node and not PROGRAMS[program].has_lease
    problems = harms(Figures(**runs["muster"]), Figures(**runs["control"]), keeps_originals) + played["problems"]
    outage = played["outages"][program]
    problems += outage["problems"]
    return {"verdict": ("FAILED" if problems else "passed") + " *" * keeps_originals, **runs,
            "outages": {program: outage}, "problems": problems}


def row(name: str, result: Result) -> str:
    pairs = [(f"{result['muster'][key]:g}", f"{result['control'][key]:g}") if "muster" in result else ("-", "-")
             for key in COLUMNS]
    return f"{name:25}{''.join(f'{muster:>8} /{control:>6}' for muster, control in pairs)}  {result['verdict']}"


def table(results: dict[str, Result]) -> str:
    return "\n".join([f"{'cell':25}{''.join(f'{title:>16}' for title in COLUMNS.values())}",
                      *(row(name, result) for name, result in results.items()), LEGEND,
                      cells.outage_summary(results)])


def torture(options: argparse.Namespace, kept: pathlib.Path, say: Callable[[str], None]) -> tuple[Result, list[str]]:
    """Runs the cells and returns (figures, problems). The logs of every disturbance are kept."""
    def on_result(job: Job, played: Result) -> None:
        for program in job.arguments:
            name = f"{job.name}-{program}"
            found[name] = judge(job.name, program, played)
            say(row(name, found[name]))
    names, found = cells.selected(CELLS, options.cells), dict[str, Result]()
    programs: dict[str, list[str]] = {}
    for disturbance, program in (CELLS[name] for name in names):
        programs.setdefault(disturbance, []).append(program)
    jobs = [Job("harm_cell.py", disturbance, tuple(played)) for disturbance, played in programs.items()]
    cells.run_jobs(jobs, options.jobs, kept / "harm", on_result)
    results = {name: found[name] for name in names}
    print(table(results))
    return {"cells": results}, cells.problems(results)
