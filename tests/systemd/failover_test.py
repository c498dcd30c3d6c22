#!/usr/bin/python3
"""Tests that instances and floating IPs fail over under the shipped units, and never exist twice.

Each test runs one mode of the failover benchmark once. The only time limit is the benchmark's own, 20 s.
"""
import contextlib
import functools
import sys
import unittest

import bed

sys.path += [str(bed.HERE.parent / "bench"), str(bed.HERE.parent / "e2e")]
import failover  # noqa: E402
import machines  # noqa: E402
from figures import Figures  # noqa: E402


class Failover(unittest.TestCase):
    """All tests share three masters and three workers."""
    @classmethod
    def setUpClass(cls):
        cls.cluster = failover.systemd_bed()
        cls.addClassCleanup(cls.cluster.close)

    def measure(self, mode, **keys):
        """Runs one mode of the benchmark once, and returns the largest value of each figure."""
        figures = Figures()
        failover.ON_SYSTEMD[mode](figures, 1, print, bed=lambda: contextlib.nullcontext(self.cluster.restore()), **keys)
        return {name: row["max"] for name, row in figures.summaries().items()}

    def test_a_worker_loses_its_power(self):
        self.assertIn("worker_without_power_to_ready", self.measure("power"))

    def test_a_worker_is_cut_off(self):
        self.assertIn("worker_cut_to_ready", self.measure("cut"))

    def test_an_agent_is_frozen(self):
        self.assertIn("worker_frozen_to_ready", self.measure("frozen"))

    def test_the_coordinator_dies_with_an_instance(self):
        self.assertIn("coordinator_with_copy_killed_to_ready", self.measure("one-machine"))

    def test_exclusive_instances_never_overlap(self):
        self.assertEqual(self.measure("exclusive")["exclusive_overlaps"], 0)
        holder = self.cluster.wait_for(lambda: self.cluster.instances("only")[0]["node"], "an instance")
        self.assertEqual(self.cluster.node_records()[holder]["fencers"], ["systemd"])

    def test_an_address_is_never_answered_by_two_nodes(self):
        self.assertEqual(self.measure("address")["address_answered_by_two"], 0)

    def test_postgresql_loses_no_write(self):
        # A long lease, so that the next primary's lease does not expire on a busy machine.
        long_lease = functools.partial(machines.Database, lease="4s")
        self.assertEqual(self.measure("postgresql", example=long_lease)["postgresql_writes_lost"], 0)
        self.assertIn("pg_rewind: Done!", self.cluster.muster("logs", "db").stdout)


if __name__ == "__main__":
    bed.main()
