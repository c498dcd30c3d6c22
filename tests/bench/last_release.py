#!/usr/bin/python3
"""./run bench last-release: compares the main CPU figures of this tree with those of the last release.

The two builds take turns. The command fails if the median of a figure is more than 20 % worse.
"""
import argparse
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile

from figures import Figures

RATIO_MAX = 1.2
# The arguments of run.py, and the figures that are taken from that run.
RUNS = {
    ("idle",): ("idle_agent_cpu_per_minute",),
    ("checks", "--only", "cpu", "--trials", "3"): ("CPU per HTTP check",),
    ("scale", "--only", "2000"): ("2000: the coordinator's CPU for that", "2000: idle coordinator: CPU"),
}


def measure(binaries, arguments):
    """Returns the figures of one run. It may miss its own targets, but it must finish."""
    programs = {"MUSTER_BINARY": "muster", "MUSTER_HELLO": "muster-hello", "MUSTER_LOAD": "muster-load"}
    environment = os.environ | {variable: str(binaries.resolve() / name) for variable, name in programs.items()}
    with tempfile.TemporaryDirectory() as directory:
        file = pathlib.Path(directory, "figures.json")
        subprocess.run([sys.executable, "-B", pathlib.Path(__file__).with_name("run.py"), *arguments, "--json", file],
                       env=environment, stdout=subprocess.DEVNULL, check=False)
        if not file.exists():
            sys.exit(f"bench: `{' '.join(arguments)}` did not finish with the build in {binaries}: see above")
        return json.loads(file.read_text())


def main():
    parser = argparse.ArgumentParser(prog="./run bench last-release", description=__doc__)
    parser.add_argument("released", type=pathlib.Path)
    parser.add_argument("current", type=pathlib.Path)
    parser.add_argument("--trials", type=int, default=3)
    parser.add_argument("--json", metavar="FILE", help="also write the figures there")
    options = parser.parse_args()
    figures = Figures()
    for arguments, names in RUNS.items():
        pairs = [(measure(options.released, arguments), measure(options.current, arguments))
                 for _ in range(options.trials)]
        for name in names:
            released, current = (statistics.median(run[name]["median"] for run in runs) for runs in zip(*pairs))
            print(f"{name}: {current:g} {pairs[0][0][name]['unit']}, released {released:g}", flush=True)
            figures.add(name, "ratio", current / released, max=RATIO_MAX)
    print(figures.table())
    if options.json:
        figures.write(options.json)
    return 1 if figures.missed() else 0


if __name__ == "__main__":
    sys.exit(main())
