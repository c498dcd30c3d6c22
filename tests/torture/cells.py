"""What the parts `sick` and `harm` of `./run torture` share: their options, and running test beds side by side.

Each test bed is a process in its own network and mount namespace, and prints its result as JSON.
"""
import argparse
import contextlib
import dataclasses
import fnmatch
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from typing import Any

import cluster as harness

TIMEOUT = 480.0  # seconds; longer than a test bed's own deadlines

Result = dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Job:
    """One test bed. It runs as: PROGRAM WORK_DIRECTORY LOG_DIRECTORY NAME ARGUMENTS..."""
    program: str
    name: str
    arguments: tuple[str, ...] = ()
    has_systemd: bool = False


def add_options(parser: argparse.ArgumentParser, names: list[str]) -> None:
    def pattern(text: str) -> str:
        if not fnmatch.filter(names, text):
            raise argparse.ArgumentTypeError(f"{text} matches no cell of: {', '.join(names)}")
        return text
    group = parser.add_argument_group("sick and harm")
    group.add_argument("--cells", nargs="+", type=pattern, default=["*"], metavar="PATTERN",
                       help="only these cells, such as volume-hangs, 'dns-*' or '*-unit' of sick, and 'crash-*' or "
                            "'*-scheduler' of harm")
    group.add_argument("--jobs", type=int, default=4, choices=range(1, 17), metavar="N",
                       help="clusters that run at once (4); one with systemd counts twice")


def selected(names: Iterable[str], patterns: list[str]) -> list[str]:
    return [name for name in names if any(fnmatch.fnmatch(name, one) for one in patterns)]


def obstacle() -> str | None:
    """Returns why this machine cannot run the parts, or None. Root in a user namespace cannot use loop devices."""
    return None if os.access("/dev/loop-control", os.W_OK) else "needs root and loop devices"


class Running(contextlib.ExitStack):
    """A job's process. It has its own session, so Ctrl-C does not signal it twice and interrupt its clean-up."""

    def __init__(self, job: Job, logs: pathlib.Path) -> None:
        super().__init__()
        self.job, self.began = job, time.monotonic()
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        work = tempfile.mkdtemp(prefix="muster-cell-", dir="/run")  # not /tmp, which a systemd node empties
        self.callback(os.rmdir, work)
        self.output, self.errors = (self.enter_context(tempfile.TemporaryFile("w+")) for _ in range(2))
        program = pathlib.Path(__file__).resolve().with_name(job.program)
        self.process = subprocess.Popen(
            ["unshare", "--net", "--mount", sys.executable, "-B", program, work, logs, job.name, *job.arguments],
            stdin=subprocess.DEVNULL, stdout=self.output, stderr=self.errors, start_new_session=True)
        self.callback(self.process.wait)
        self.callback(self.process.terminate)

    def ended(self) -> bool:
        return self.process.poll() is not None or time.monotonic() - self.began > TIMEOUT * harness.SCALE

    def result(self) -> Result:
        """Returns what the job printed. A job that broke has only `verdict` and `problems`."""
        with self:
            self.process.terminate()
            self.process.wait()
            self.output.seek(0)
            self.errors.seek(0)
            if self.process.returncode:
                return {"verdict": "BROKEN", "problems": [
                    f"the test bed ended with status {self.process.returncode}:\n{self.errors.read()}"]}
            sys.stderr.write(self.errors.read())
            result: Result = json.load(self.output)
            return result


def fit_together(jobs: list[Job], limit: int) -> bool:
    """Returns whether the jobs may run at the same time.

    Jobs with systemd never run beside jobs without it. Their nodes share one control group, which would get too
    little CPU time beside agents that are not in such a group.
    """
    with_systemd = sum(job.has_systemd for job in jobs)
    return len(jobs) == 1 or (with_systemd in (0, len(jobs)) and len(jobs) + with_systemd <= limit)


def run_jobs(jobs: list[Job], limit: int, kept: pathlib.Path, on_result: Callable[[Job, Result], None]) -> None:
    """Runs at most `limit` jobs at a time. The logs of each stay in a directory of its name below `kept`."""
    waiting, running = list(jobs), list[Running]()
    with contextlib.ExitStack() as stack:
        while waiting or running:
            while waiting and fit_together([*(one.job for one in running), waiting[0]], limit):
                job = waiting.pop(0)
                running.append(stack.enter_context(Running(job, kept / job.name)))
            done = harness.wait_for(lambda: next(filter(Running.ended, running), None), "a cell", 2 * TIMEOUT, 0.2)
            running.remove(done)
            on_result(done.job, done.result())


def outage_summary(results: dict[str, Result]) -> str:
    """Says how often the rule of outage_judge.py applied. A result has that module's verdicts in `outages`."""
    judged = [[one for one in result.get("outages", {}).values() if one["applies"]] for result in results.values()]
    clients = [one for cell in judged for one in cell]
    return (f"The outage rule applied to {sum(map(bool, judged))} of {len(results)} cells, and to {len(clients)} "
            f"clients in them. It held for {sum(not one['problems'] for one in clients)} of these clients.")


def problems(results: dict[str, Result]) -> list[str]:
    return [f"{name}: {'; '.join(result['problems'])}" for name, result in results.items() if result["problems"]]
