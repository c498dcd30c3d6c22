#!/usr/bin/python3
"""Mutation tests: checks that the simulator notices when a rule is broken. Usage: mutants.py BUILD SEEDS MODE

Each mutant is one source file with one change. It is linked before the objects of muster-sim, and so overrides
them.
"""
import pathlib
import shlex
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
SERVICES = (
    ("no drain", "agent/core/instance/instance_stops.cpp", "&& now < drain_ends(*ending))", "&& false)"),
    ("updates come later than a drain expects", "discovery/service_publisher.cpp",
     " not_before_ = now + kServiceUpdateInterval", " not_before_ = now + 4 * kServiceUpdateInterval"),
    ("gossip is ignored", "discovery/directory.cpp", "if (update.in_silence && !alone)", "if (!alone)"),
    ("an isolated node trusts its own view", "discovery/directory.cpp", "if (update.in_silence && !alone)",
     "if (false)"),
    ("a node that is back stays out", "discovery/directory.cpp", "if (!state) list_.down.erase(node);", ""),
    ("every list is taken for the first", "discovery/service_publisher.cpp", "digest == first_digest_", "digest != 0"),
    ("endpoints are never removed", "discovery/updates.cpp", "service->endpoints.erase(id);", "(void)service;"),
)
CONFIG = (
    ("the 30 s are skipped", "configuration/config_probation.cpp", "now + kProbationPeriod", "now"),
    ("a crash is forgotten", "configuration/config_probation.cpp", 'give_up("crashed", "crashed with it")',
     "record_verdict(Verdict::Good)"),
    ("all nodes get the canary's version", "agent/core/coordinator/agent_updates.cpp",
     " && configuration::is_due(rollout, agent.node)", ""),
    ("what a process has seen is forgotten", "agent/core/instance/instance.cpp", "  ++saves_;",
     "  ++saves_;\n  stored.assignment.files_seen = 0;"),
    ("no instance gets a turn", "failover/rollout/file_turns.cpp", "busy == nullptr && next != nullptr", "false"),
)
ROLLOUTS = (
    ("no minReady", "failover/rollout/judge.cpp", "draft_.now() < due && !done(*placement)", "false"),
    ("a rollback is rolled back", "failover/state/commands_revisions.cpp", "if (roll.rollback_to != 0)",
     "if (false)"),
    ("runs without their time", "failover/state/commands_jobs.cpp", "job.last = c.until;", ""),
    ("no deadline", "failover/rollout/judge.cpp", "if (draft_.now() < due) return false;", "return false;"),
    ("every clock is trusted", "agent/core/coordinator/cluster_clock.cpp", "is_own = is_shared(own);",
     "is_own = true;"),
)
EVERYTHING = (
    ("an instance stays on a node that cannot start it", "failover/placement/relocation.cpp",
     "      move_unstartable(*placement);", ""),
    ("a removed job holds a repair back", "failover/placement/holds.cpp", "if (has_run && (!known",
     "if (false && (!known"),
    ("a canary stands for a lost instance", "failover/rollout/surge_steps.cpp",
     "if (is_complete && tally.only_files_differ)", "if (is_complete)"),
)
# Random runs send no requests, so the scripted tests in services/ must notice these.
TRAFFIC = (
    ("a waiting request has failed", "base/request_tally.cpp", "counts.abandoned", "counts.overdue"),
    ("a late answer brings no endpoint back", "discovery/traffic/sibling_comparison.cpp",
     "member.is_out() && member.fault == Fault::Silence", "false"),
    ("probes raise an alert while clients are served", "agent/core/master/client_alerts.cpp",
     "seen.serves_clients(record->second.spec, now)", "false"),
)
MODES = {"services": (SERVICES, "45"), "config": (CONFIG, "120"), "rollouts": (ROLLOUTS, "120"),
         "everything": (EVERYTHING, "120"), "traffic": (TRAFFIC, "")}


def with_its_batch(build, file, text):
    """Returns the compilation batch that includes `file`, with `text` in its place. The other sources of the batch
    may have inlined the file's functions, so they are compiled again too.
    """
    line = f'#include "{file}"'
    batches = (batch.read_text() for batch in build.glob("batches/*/batch_*.cpp"))
    return next((batch.replace(line, text) for batch in batches if line in batch), text)


def main():
    build, seeds, mode = pathlib.Path(sys.argv[1]), sys.argv[2], sys.argv[3]
    mutants, seconds = MODES[mode]
    target, sign = "muster-sim", "VIOLATION"
    options = ["--mode", mode, "--seconds", seconds, "--seeds", f"1..{seeds}", "--until-violation"]
    if mode == "traffic":
        target, sign, options = "sim_tests", "[  FAILED  ]", ["--gtest_filter=Traffic.*", "--gtest_fail_fast"]
        subprocess.run(["ninja", "-C", build, target], check=True)
    commands = subprocess.check_output(["ninja", "-C", build, "-t", "commands", target], text=True)
    compiler, *words = shlex.split(commands.splitlines()[-1].strip(": &"))
    missed = 0
    with tempfile.TemporaryDirectory() as directory:
        source, program = pathlib.Path(directory, "mutant.cpp"), pathlib.Path(directory, "muster-sim")
        words[words.index("-o") + 1] = str(program)
        for name, file, old, new in mutants:
            text = (ROOT / file).read_text()
            if text.count(old) != 1:
                sys.exit(f"{file} no longer has {old!r} once")
            source.write_text(with_its_batch(build, file, text.replace(old, new)))
            subprocess.run([compiler, "-std=c++23", "-w", f"-I{ROOT}", source, "-Wl,--allow-multiple-definition",
                            *words, "-fsigned-char"], cwd=build, check=True)
            said = subprocess.run([program, *options], capture_output=True, text=True, check=False).stdout
            found = [line for line in said.splitlines() if line.startswith(sign)]
            print(f"{name}: {found[0] if found else f'NOT NOTICED in {seeds} seeds'}", flush=True)
            missed += not found
    sys.exit(missed > 0)


if __name__ == "__main__":
    main()
