"""Tests that witnesses detect the dead nodes, and no others, in a cluster of more than ten nodes.

Witnesses are nodes that the coordinator asks to probe a silent node (docs/dev/membership.md).
"""
import signal
import unittest

import cluster as harness


class Witnesses(unittest.TestCase):
    def setUp(self):
        self.cluster = cluster = self.enterContext(harness.Cluster(workers=11))
        # With these settings, gossip waits for more confirmations than it can get, and needs over 7 s. The witnesses
        # need 3 s.
        for node in cluster.nodes.values():
            slow = "membership: {suspicion_mult: 13, suspicion_max_mult: 20}\n"
            node.config.write_text(node.config.read_text() + slow)
        cluster.start()
        cluster.wait_whole(60)

    def failures(self, since):
        return [event for event in self.cluster.events(since) if event["kind"] == "node-failed"]

    def test_killed_nodes_fail_and_a_frozen_agent_does_not(self):
        cluster = self.cluster
        cluster.apply("{name: idle, command: [/bin/sleep, 1h], replicas: 11, constraints: [role == worker]}")
        cluster.wait_for(lambda: cluster.settled("idle"), "the instances", 30)
        since, frozen = cluster.last_event(), cluster.nodes["n9"].agent.pid
        harness.send(frozen, signal.SIGSTOP)
        self.addCleanup(harness.send, frozen, signal.SIGCONT)
        cluster.kill_node("n5", "n6", "n7")
        cluster.wait_for(lambda: len(self.failures(since)) >= 3, "three verdicts", 60)
        failures = self.failures(since)
        self.assertCountEqual([one["subject"] for one in failures], ["node/n5", "node/n6", "node/n7"])
        for one in failures:
            self.assertIn("witnesses did not reach it", one["text"])
        harness.send(frozen, signal.SIGCONT)
        cluster.wait_for(lambda: len(cluster.processes("idle")) == 11, "the replacements", 30)
        self.assertEqual(sum(one["kind"] == "placed" for one in cluster.events(since)), 3)
