#!/usr/bin/python3
"""Tortures real agents and judges what their clients saw. Exit status 1: something was wrong.

registers   kill -9, SIGSTOP, cuts (one-way too) and full disks, while clients read, write and swap a
            few registers on all masters: every history must be linearizable
writer      kill -9 of a random master every 2 s: every acknowledged write is there at the end
postgresql  kills, cuts, switches and drains of the PostgreSQL example while clients write: every
            acknowledged commit is kept, and the group becomes whole again. Needs root
redis       the same for the Redis example, also with wiped members and power cuts: no key is lost beyond
            what the recipe states. Needs root
shared-disk the same for the pair on a shared disk, also with a busy mount: no write is lost, and the disk is
            never mounted on both nodes. Needs root
sick        one node's volume, data_dir, program, artifact server, port, link, DNS, pids or memory fails,
            hangs, is slow or flaps: clients are served again within 60 s, or an alert says why not. Needs root
harm        healthy programs meet everyday disturbances, under muster and left alone: muster must lose no more
            rows, do no more tasks twice, and cost at most one probe period more without service. Needs root
"""
import argparse
import json
import pathlib
import random
import sys
import threading
import time

import bed
import cells
import cluster as harness
import database
import database_faults
import example_group
import harm
import redis_group
import registers
import shared_disk
import sick
import writer
from nemesis import Nemesis
from store import Store

WITH_CELLS = {"sick": sick, "harm": harm}
EXAMPLES = {"redis": redis_group, "shared-disk": shared_disk}
FAULTS = {"postgresql": database_faults.NAMES, **{part: module.Faults.NAMES for part, module in EXAMPLES.items()}}
PARTS = ("registers", "writer", *FAULTS, *WITH_CELLS)
SKIPPED = 77
KEPT = harness.ROOT / "build/torture"


def parse_options():
    parser = argparse.ArgumentParser(prog="./run torture", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binaries", help="where muster lies")
    parser.add_argument("--minutes", type=float, default=10,
                        help="for each of registers, writer and postgresql (10)")
    parser.add_argument("--masters", type=int, default=3, choices=(3, 5))
    parser.add_argument("--only", choices=PARTS)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10 ** 6))
    parser.add_argument("--json", metavar="FILE", help="also write the figures there")
    parser.add_argument("--quiet", action="store_true", help="print the figures only")
    group = parser.add_argument_group(", ".join(FAULTS))
    group.add_argument("--failovers", type=int, metavar="N",
                       help=f"end after N failovers ({example_group.FAILOVERS}; postgresql: after --minutes)")
    group.add_argument("--faults", nargs="+", metavar="NAME", help="with --only: only these faults. " + "; ".join(
        f"{part} has {', '.join(names)}" for part, names in FAULTS.items()))
    group.add_argument("--member-script", type=pathlib.Path, metavar="FILE",
                       help="with --only: instead of the example's script")
    cells.add_options(parser, [*sick.CELLS, *harm.CELLS])
    options = parser.parse_args()
    if (options.faults or options.member_script) and options.only not in FAULTS:
        parser.error(f"--faults and --member-script need --only with one of {', '.join(FAULTS)}")
    for name in options.faults or ():
        if name not in FAULTS[options.only]:
            parser.error(f"the part {options.only} has no fault {name}; it has {', '.join(FAULTS[options.only])}")
    if options.only in WITH_CELLS:
        for pattern in options.cells:
            if not cells.selected(WITH_CELLS[options.only].CELLS, [pattern]):
                parser.error(f"{pattern} matches no cell of the part {options.only}")
    return options


def torture_registers(cluster, store, options, say):
    """(figures, problems)"""
    recorder, ended = registers.Recorder(), threading.Event()
    clients = [registers.Client(number, store, recorder, options.seed, ended)
               for number in range(registers.CLIENTS)]
    for client in clients:
        client.start()
    nemesis = Nemesis(cluster, store, options.seed, say)
    until = time.monotonic() + options.minutes * 60
    try:
        while time.monotonic() < until:
            nemesis.strike()
    except (harness.Failure, harness.Broken) as problem:
        recorder.problems.append(str(problem))
    ended.set()
    for client in clients:
        client.join()
    registers.read_all(store, recorder, 30)
    began = time.monotonic()
    registers.judge(recorder, KEPT)
    return {"operations": recorder.count, "answers": dict(recorder.words),
            "registers": len(recorder.histories), "faults": nemesis.done,
            "slowest_recovery_s": round(max(nemesis.recoveries, default=0), 2),
            "judged_in_s": round(time.monotonic() - began, 1)}, recorder.problems


def torture_writer(cluster, store, options, say):
    return writer.run(cluster, store, options.minutes * 60, options.seed, say)


def torture_postgresql(options, say):
    bed.run(["mount", "-t", "tmpfs", "tmpfs", "/dev/shm"])  # killed servers leave shared memory behind
    options = argparse.Namespace(**{**vars(options), "faults": options.faults or database_faults.NAMES})
    with database.Group.started(options.masters, options.member_script or database.SCRIPT) as group:
        figures, problems = database_faults.run(group, options, say)
        if problems:
            keep_logs(group.cluster)
            group.keep_logs(KEPT)
    return figures, problems + group.cluster.findings


def torture_example(module, options, say):
    with module.Group.started(options.masters, options.member_script or module.SCRIPT) as group:
        faults = module.Faults(group, random.Random(f"details {options.seed}"))
        figures, problems = example_group.run(faults, options, say)
        if problems:
            keep_logs(group.cluster)
            group.keep_logs(KEPT)
    return figures, problems + group.cluster.findings


def torture(part, options, say):
    if part in EXAMPLES:
        return torture_example(EXAMPLES[part], options, say)
    if part == "postgresql":
        return torture_postgresql(options, say)
    if part in WITH_CELLS:
        return WITH_CELLS[part].torture(options, KEPT, say)
    do = {"registers": torture_registers, "writer": torture_writer}[part]
    with bed.BedCluster(options.masters) as cluster:
        store = Store({name: node.address for name, node in cluster.nodes.items()})
        cluster.start()
        cluster.wait_for(cluster.coordinator, "a coordinator", 20, 0.02)
        try:
            figures, problems = do(cluster, store, options, say)
        except (harness.Failure, harness.Broken) as problem:
            figures, problems = {}, [str(problem)]
        if problems:
            keep_logs(cluster)
    return figures, problems + cluster.findings


def keep_logs(cluster):
    KEPT.mkdir(parents=True, exist_ok=True)
    for node in cluster.nodes.values():
        (KEPT / f"{node}.log").write_bytes(node.log.read_bytes())


def repeat_command(part, options):
    if part in WITH_CELLS:
        return f"./run torture --only {part} --cells CELL"
    minutes = "" if part in EXAMPLES else f" --minutes {options.minutes:g}"
    words = f"./run torture --only {part}{minutes} --masters {options.masters}"
    if part in FAULTS:
        words += f" --failovers {options.failovers}" if options.failovers else ""
        words += f" --faults {' '.join(options.faults)}" if options.faults else ""
        words += f" --member-script {options.member_script}" if options.member_script else ""
    return f"{words} --seed {options.seed}"


def main():
    options = parse_options()
    if options.binaries:
        harness.use_binaries(options.binaries)
    if not bed.enter():
        return SKIPPED
    parts = [options.only] if options.only else list(PARTS)
    for part, module in (("postgresql", database), *EXAMPLES.items(), ("sick", cells), ("harm", cells)):
        if part in parts and (obstacle := module.obstacle()):
            print(f"{part}: skipped: {obstacle}", file=sys.stderr)
            parts.remove(part)
    if not parts:
        return SKIPPED
    began = time.monotonic()
    say = (lambda _: None) if options.quiet else (
        lambda text: print(f"{time.monotonic() - began:7.2f} {text}", flush=True))
    results, failed = {"seed": options.seed}, False
    for part in parts:
        figures, problems = torture(part, options, say)
        results[part] = {**figures, "problems": len(problems)}
        if part not in WITH_CELLS:  # those print a table
            print(f"{part}: {json.dumps(figures)}")
        for problem in problems[:10]:
            print(f"{part}: {problem}")
        if problems:
            failed = True
            print(f"{part}: {len(problems)} problems; logs are in {KEPT}; again: {repeat_command(part, options)}")
    if options.json:
        pathlib.Path(options.json).write_text(json.dumps(results, indent=1) + "\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
