"""Do masters and the PostgreSQL example lose nothing under torture? A part of `./run torture`."""
import json
import os
import pathlib
import subprocess
import sys
import unittest

import cluster as harness
import database

PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "torture/run.py"
NO_NAMESPACES = 77
REGISTERS, WRITER = 1, 0.5  # minutes


class Torture(unittest.TestCase):
    def torture(self, part, *options, status=0):
        done = subprocess.run(
            [sys.executable, PROGRAM, "--only", part, *map(str, options), "--quiet"],
            capture_output=True, text=True, timeout=240 * harness.SCALE, check=False,
            env={**os.environ, "MUSTER_BINARY": str(harness.binary("muster", "MUSTER_BINARY")),
                 "MUSTER_HELLO": str(harness.binary("muster-hello", "MUSTER_HELLO"))})
        if done.returncode == NO_NAMESPACES:
            self.skipTest(done.stderr)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def test_registers_stay_linearizable_while_masters_are_tortured(self):
        self.torture("registers", "--minutes", REGISTERS)

    def test_every_acknowledged_write_survives_a_death_every_two_seconds(self):
        self.torture("writer", "--minutes", WRITER)

    def test_postgresql_keeps_its_commits_through_a_reused_timeline_and_other_faults(self):
        output = self.torture("postgresql", "--seed", 1, "--failovers", 4,
                              "--faults", "kill_in_promote", "lagging_standby", "reuse_timeline")
        figures = json.loads(output.removeprefix("postgresql: "))
        self.assertIn("reuse_timeline", figures["faults"])
        self.assertGreaterEqual(figures["failovers"], 4)

    def test_the_torture_detects_the_commits_that_the_earlier_postgresql_script_loses(self):
        output = self.torture("postgresql", "--seed", 1, "--failovers", 1, "--faults", "reuse_timeline",
                              "--member-script", database.RELEASED_SCRIPT, status=1)
        self.assertRegex(output, r"Violation: [1-9]\d* of \d+ acknowledged commits are lost")
