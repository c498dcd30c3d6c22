"""Do masters and the PostgreSQL example lose nothing under torture? A part of `./run torture`."""
import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import unittest

import cluster as harness
import database
from harm_verdict import Figures, Sample, harms, seconds_without_service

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


class HarmVerdict(unittest.TestCase):
    """The part `harm` is too long for this suite. These tests cover how it judges."""
    CONTROL = Figures(rows_lost=20, tasks_twice=1, without_service_s=35.0, originals_gone=0, newcomers=0)

    def harms(self, keeps_originals=False, **changes):
        return harms(dataclasses.replace(self.CONTROL, **changes), self.CONTROL, keeps_originals)

    def test_muster_may_do_as_badly_as_the_control_and_cost_one_probe_period_more(self):
        self.assertEqual(self.harms(), [])
        self.assertEqual(self.harms(without_service_s=45.0), [])
        self.assertEqual(self.harms(rows_lost=0, tasks_twice=0, without_service_s=0.0), [])

    def test_each_figure_that_is_worse_fails_the_cell(self):
        self.assertEqual(self.harms(rows_lost=21), ["21 rows lost, against 20"])
        self.assertEqual(self.harms(tasks_twice=2), ["2 tasks done twice, against 1"])
        self.assertEqual(self.harms(without_service_s=45.1), ["45.1 s without service, against 35 s"])

    def test_faster_service_does_not_make_up_for_lost_rows(self):
        self.assertEqual(self.harms(rows_lost=21, without_service_s=0.0), ["21 rows lost, against 20"])

    def test_another_process_is_no_harm_by_itself(self):
        self.assertEqual(self.harms(originals_gone=1, newcomers=1), [])

    def test_a_silent_node_excuses_no_lost_row_and_no_repeated_task(self):
        self.assertEqual(len(self.harms(True, rows_lost=40, tasks_twice=9)), 2)

    def test_only_the_original_may_remain_after_a_silence_and_it_keeps_its_rows(self):
        self.assertEqual(self.harms(True, originals_gone=1, newcomers=1), ["the original process is gone"])
        self.assertEqual(self.harms(True, newcomers=1), ["a replacement still runs beside the original"])
        self.assertEqual(self.harms(True, rows_lost=21), ["21 rows lost, against 20"])
        self.assertEqual(self.harms(True, without_service_s=46.0), ["46 s without service, against 35 s"])

    def test_a_second_counts_with_its_share_of_failed_requests(self):
        errors = {99.5: "503", 100.0: "503", 100.5: "timed out", 101.0: None, 101.5: "503", 102.0: None}
        samples = [Sample(sent, sent + 5, "/rows", error) for sent, error in errors.items()]
        self.assertEqual(seconds_without_service(samples, 100.0), 1.5)
