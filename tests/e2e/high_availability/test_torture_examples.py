"""Runs the parts `redis` and `shared-disk` of `./run torture` briefly, and tests that their verdicts can fail."""
import pathlib
import tempfile
import unittest

import redis_group
import shared_disk
from example_group import Write
from high_availability import test_torture


class Redis(unittest.TestCase):
    torture = test_torture.Torture.torture

    def test_keys_survive_a_switchover_and_a_wiped_standby(self):
        self.torture("redis", "--seed", 1, "--failovers", 2, "--faults", "switch", "wipe_standby")

    def test_the_torture_detects_the_keys_that_the_earlier_script_loses(self):
        output = self.torture("redis", "--seed", 1, "--failovers", 1, "--faults", "wipe_standby",
                              "--member-script", redis_group.RELEASED_SCRIPT, status=1)
        self.assertRegex(output, r"Violation: [1-9]\d* of \d+ acknowledged keys are lost")

    def test_a_failover_may_lose_only_what_follows_the_last_confirmed_write_of_a_term(self):
        writes = [Write(number, number, "", number + 0.5, term, replicated) for number, (term, replicated) in
                  enumerate([("1", False), ("1", True), ("1", False), ("2", False), ("2", True)])]
        self.assertEqual(redis_group.unreplicated(writes), [writes[2]])


class SharedDisk(unittest.TestCase):
    torture = test_torture.Torture.torture

    def torture_without(self, action):
        """Runs a switchover with a script in which this action does not touch the disk."""
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        pretends = {"promote": "mountpoint() { true; }", "release": "findmnt() { false; }"}[action]
        (directory / "script").write_text(f'#!/bin/sh\n[ "$1" != {action} ] || {pretends}\n. {shared_disk.SCRIPT}\n')
        return self.torture("shared-disk", "--failovers", 1, "--faults", "switch",
                            "--member-script", directory / "script", status=1)

    def test_a_busy_disk_is_never_mounted_twice(self):
        self.torture("shared-disk", "--seed", 1, "--failovers", 2, "--faults", "busy_in_move", "busy_in_crash")

    def test_the_torture_detects_a_second_mount(self):
        self.assertIn("Violation: the disk was mounted on both nodes", self.torture_without("release"))

    def test_the_torture_detects_writes_that_miss_the_disk(self):
        self.assertRegex(self.torture_without("promote"), r"Violation: [1-9]\d* of \d+ acknowledged writes are lost")
