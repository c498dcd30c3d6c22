#!/usr/bin/python3
"""Runs an operator's week on a fleet of real, secured agents, and checks muster's guarantees (docs/dev/fleet.md).

Exit status 1 means that a guarantee was violated, and 77 that this machine cannot create the namespaces.
"""
import argparse
import json
import pathlib
import random
import shutil
import sys
import tempfile
import time

import confinement
import plan
import report
import soak
from reused import ROOT
from week import Programs, Week

LOG_ROOT = ROOT / "build/fleet"
INTERRUPTED = 130


def parse_options() -> tuple[argparse.Namespace, Programs]:
    parser = argparse.ArgumentParser(prog="./run fleet", description=__doc__)
    parser.add_argument("--nodes", type=int, default=200, help="20 to 750, five of them masters (200)")
    parser.add_argument("--minutes", type=float, help=f"start no act after this time (120; {soak.MINUTES} for churn)")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10 ** 6))
    parser.add_argument("--only", metavar="ACT,...", type=lambda text: text.split(","), default=[],
                        help=f"repeat only these acts, in turn: {', '.join(plan.ACTS)}; "
                        "or run the soak test: churn")
    parser.add_argument("--before", metavar="BINARY", type=pathlib.Path,
                        help="the last release's binary, with which the fleet starts")
    parser.add_argument("--json", metavar="FILE", type=pathlib.Path, help="also write the report there")
    parser.add_argument("--keep", action="store_true", help="keep the logs even if no guarantee was violated")
    parser.add_argument("--binaries", type=pathlib.Path, default=ROOT / "build/release", help="the build directory")
    options = parser.parse_args()
    if not 20 <= options.nodes <= 750:
        parser.error("--nodes: 20 to 750")
    options.soak = "churn" in options.only
    if options.soak and (len(options.only) > 1 or options.before):
        parser.error("--only churn: the soak test takes no other act, and no --before")
    if options.minutes is None:
        options.minutes = soak.MINUTES if options.soak else 120
    if unknown := [name for name in options.only if name not in (*plan.ACTS, "churn")]:
        parser.error(f"--only: no such act: {', '.join(unknown)}; there are: {', '.join(plan.ACTS)}")
    if options.json and not options.json.parent.is_dir():
        parser.error(f"--json: {options.json.parent} is no directory")
    built = options.binaries.resolve()
    programs = Programs(built / "muster", options.before and options.before.resolve(), built / "muster-hello",
                        built / "libother-clock.so")
    needed = [programs.muster, programs.hello] if options.soak else vars(programs).values()
    if absent := [str(path) for path in needed if path and not path.is_file()]:
        parser.error(f"not there: {', '.join(absent)}")
    return options, programs


def command_of(options: argparse.Namespace) -> str:
    if options.soak:
        return f"./run fleet --only churn --minutes {options.minutes:g}"
    return f"./run fleet --nodes {options.nodes} --minutes {options.minutes:g} --seed {options.seed}" + \
        (f" --only {','.join(options.only)}" if options.only else "") + \
        (f" --before {options.before}" if options.before else "")


def run_soak(options: argparse.Namespace, programs: Programs, directory: pathlib.Path) -> int:
    try:
        status = 0 if soak.run(directory, programs, options.minutes, options.json) else 1
    except KeyboardInterrupt:
        status = INTERRUPTED
    if status or options.keep:
        print(f"\nthe agents' logs are in {directory}")
    else:
        shutil.rmtree(directory)
    return status


def main() -> int:
    options, programs = parse_options()
    if not confinement.inside():
        return confinement.run_inside()
    LOG_ROOT.mkdir(parents=True, exist_ok=True)
    directory = pathlib.Path(tempfile.mkdtemp(prefix=time.strftime(f"%m%d-%H%M-seed-{options.seed}-"), dir=LOG_ROOT))
    tempfile.tempdir = "/run"  # the run's private tmpfs
    print(f"{command_of(options)}\nlogs: {directory}", flush=True)
    if options.soak:
        return run_soak(options, programs, directory)
    week, status = Week(options.nodes, directory, programs), 0
    played: list[plan.Played] = []
    try:
        plan.play(week, options.seed, options.minutes, options.only, played)
    except KeyboardInterrupt:
        status = INTERRUPTED
    finally:  # a bug in this program must not lose hours of figures
        week.sum_up()
        gathered = report.gather(week, command_of(options), played)
        print(report.text_of(gathered, week.figures.table()))
        for path in filter(None, (options.json, directory / "report.json")):
            path.write_text(json.dumps(gathered, indent=1) + "\n")
    status = 1 if week.verdicts.violations else status
    if status or options.keep:
        print(f"\nthe agents' logs are in {directory}")
    else:
        week.traffic.withdraw(week.fleet.nodes)
        week.fleet.kill(week.fleet.nodes, silently=False)
        shutil.rmtree(directory)
    return status


if __name__ == "__main__":
    sys.exit(main())
