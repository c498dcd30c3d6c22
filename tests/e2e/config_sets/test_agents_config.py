"""Tests the config set `agents`: it goes to a canary first, needs no restart, and is rolled back if it is bad."""
import contextlib
import signal
import time
import unittest

import cluster as harness
import services
from configured import OwnCase, reader
from receiver import Receiver

LAYERS = """log: {level: debug}
logs: {keep: 5}
metrics: {disable: [arp]}
---
nodes: ["zone == b"]
logs: {keep: 7}
log: {format: json}
history: {interval: 0s}
"""


class Agents(OwnCase):
    def agents(self, text, *options, status=0):
        return self.put("agents", *options, status=status, **{"all.yaml": text})

    def rollout(self):
        return self.cluster.get("/v1/config")["sets"][0]["rollout"]

    def versions(self):
        return [self.cluster.get("/v1/settings", node.name)["version"] for node in self.cluster.nodes.values()
                if node.alive()]

    def settings(self, node):
        return {one["key"]: (one["value"], one["from"]) for one in self.cluster.get("/v1/settings", node)["settings"]}

    def promote_to(self, stage):
        self.wait(lambda: self.rollout()["nodes"], "a canary")
        while (now := self.rollout()["stage"]) != stage:
            self.muster("config", "promote")
            self.wait(lambda: self.rollout()["stage"] != now, "the next step")

    def test_later_documents_win_the_local_file_wins_over_all_and_nothing_restarts(self):
        cluster = self.begin(1, 2, lambda node: "logs: {keep: 9}\n" if node.name == "n3" else "")
        self.agents(LAYERS, "--canary", "n3")
        self.wait(lambda: self.versions() == [0, 0, 1], "the canary alone to use it")
        self.assertIn("is tried on n3; the others use no version", self.muster("config", "list"))
        self.muster("config", "pause")
        self.assertIn("PAUSED", self.muster("config", "list"))
        self.muster("config", "resume")
        self.promote_to("done")
        self.wait(lambda: self.versions() == [1, 1, 1], "all to use it")
        self.assertEqual([self.settings(node)["logs.keep"] for node in cluster.nodes],
                         [("5", "agents 1: all.yaml, document 1"), ("7", "agents 1: all.yaml, document 2"),
                          ("9", "own file")])
        self.assertRegex(self.muster("config", "agent", "n2"), r"\nsnapshots.keep +default +24\n")
        n2 = cluster.nodes["n2"]
        self.assertIn('"text":"version 1 of agents is used', n2.log.read_text())
        self.assertNotIn(b'collector="arp"', harness.request(n2.address, "GET", "/metrics").body)
        self.assertEqual(harness.request(n2.address, "GET", "/v1/history/series").status, 404)
        self.assertEqual(services.metric(cluster, "n2", 'muster_config_version{set="agents"}'), 1)
        n2.config.write_text(n2.config.read_text() + "history: {interval: 1s}\n")
        n2.agent.send_signal(signal.SIGHUP)
        self.wait(lambda: "load1" in str(cluster.get("/v1/history/series", "n2")), "a history")
        self.assertEqual(self.settings("n2")["logs.keep"][0], "7")
        self.assertIn("put an empty file first", self.muster("config", "delete", "agents", status=1))
        # The agent stores the configuration, and starts with it even if no master is reachable.
        self.wait(lambda: cluster.get("/v1/settings", "n2")["last"]["verdict"] == "good", "it to be good")
        cluster.stop("n1")
        cluster.stop("n2")
        cluster.start("n2")
        self.assertEqual(self.wait(lambda: self.settings("n2"), "it to start")["logs.keep"][0], "7")

    def test_a_setting_that_cannot_be_shared_is_refused_with_the_reason(self):
        self.begin(1, 0)
        for text, complaint in (("membership: {profile: wan}", "all.yaml:1:1: membership: .* equal on all nodes"),
                                ("log: {}\n---\nlog: {levle: info}", "all.yaml:3:7: log.levle: unknown key")):
            self.assertRegex(self.agents(text, status=78), complaint)
        self.assertIn("n9 is no node", self.agents("log: {}", "--canary", "n9", status=3))
        self.agents("\ufefflog:\r\n  level: debug\r\n")

    def test_a_version_that_a_node_refuses_is_rolled_back_and_fires_an_alert(self):
        receiver = self.enterContext(Receiver())
        own = "metrics: {netdev: {device_exclude: veth}}\n"
        cluster = self.begin(1, 4, lambda node: own if node.name == "n3" else "", receivers=[("hook", receiver.url)])

        def comes_back(why):
            self.wait(lambda: self.rollout()["stage"] == "reverted" and set(self.versions()) == {1}, why)
            self.assertIn(why, self.rollout()["why"])
            self.assertIn(why, self.kinds(0, "config-reverted")[-1])
        self.agents("logs: {keep: 4}")
        self.promote_to("done")
        self.agents("metrics: {netdev: {device_include: eth}}")
        self.wait(lambda: self.rollout()["nodes"] == ["n2"], "a canary that is no master")
        self.muster("config", "promote")
        comes_back("n3 refuses it")
        self.wait(lambda: receiver.alerts("ConfigurationReverted", "firing"), "the alert")
        self.assertEqual(services.metric(cluster, "n3", 'muster_config_failures_total{reason="refused"}'), 1)
        self.assertIn("at once", self.muster("config", "revert", "agents", 1, "--canary", "n2"))
        self.wait(lambda: receiver.alerts("ConfigurationReverted", "resolved"), "its end")
        self.wait(lambda: set(self.versions()) == {3}, "all to have it")

    def test_a_crashed_or_lost_canary_or_two_lost_nodes_cause_a_rollback(self):
        cluster = self.begin(1, 4)

        def tried(count):
            self.wait(lambda: self.versions().count(1) == count, f"{count} to try it")

        def comes_back(why):
            self.wait(lambda: self.rollout()["stage"] == "reverted" and set(self.versions()) == {0}, why)
            self.assertIn(why, self.rollout()["why"])
            cluster.start().wait_whole()
        self.agents("nodes: [node == n4]\nlogs: {keep: 4}")
        tried(1)
        self.assertEqual(self.rollout()["nodes"], ["n4"])  # the configuration does not affect the other nodes
        cluster.nodes["n4"].wanted = False
        cluster.nodes["n4"].agent.send_signal(signal.SIGUSR1)  # a restart does not count as a crash
        cluster.nodes["n4"].agent.wait(10)
        cluster.start("n4")
        tried(1)
        self.assertEqual(self.rollout()["stage"], "canary")
        cluster.kill_agent("n4")
        cluster.start("n4")
        self.wait(lambda: "this agent crashed with it" in cluster.nodes["n4"].log.read_text(), "it to know")
        comes_back("n4 ")
        self.assertIn("one node first", self.agents("nodes: [node == n4]\nlogs: {keep: 4}"))
        tried(1)
        cluster.kill_node("n4")
        comes_back("its canary n4 is lost")
        self.agents("nodes: [node == n4]\nlogs: {keep: 4}")
        self.promote_to("done")
        tried(5)
        cluster.kill_node("n2", "n3")
        comes_back("2 of 5 nodes were lost")
        self.wait(lambda: set(self.versions()) == {0}, "those two to return as well")

    def test_steps_outlive_their_coordinator_and_files_a_minute_without_masters(self):
        """Runs two scenarios at the same time, because each takes a minute: a rollout whose coordinator dies, and
        the one in without_masters().
        """
        with self.without_masters():
            cluster = self.begin(3, 2)
            began = time.monotonic()
            self.agents("logs: {keep: 4}")
            self.wait(lambda: self.versions().count(1) == 1, "the canary to use it")
            self.assertIn(self.rollout()["nodes"], (["n4"], ["n5"]))
            while (updated := self.versions().count(1)) and time.monotonic() - began < 29.8:
                self.assertEqual(updated, 1)
                harness.pause(0.1)
            self.assertTrue(updated)
            cluster.kill_node(cluster.coordinator())
            self.wait(lambda: self.versions() == [0, 0, 1, 1], "step two")
            self.wait(lambda: self.versions() == [1] * 4, "step three", 45)
            self.assertGreater(time.monotonic() - began, 59.5)
            self.assertEqual(len(self.kinds(0, "config-step")), 3)

    @contextlib.contextmanager
    def without_masters(self):
        other = Agents()
        self.addCleanup(other.doCleanups)
        cluster = other.begin(1, 2)
        other.secret("db", "s")
        other.muster("kv", "put", "a", "k")
        other.put("app", conf="{{key a}}{{secret db}}")
        other.start(reader(other.notes, replicas=2, constraints=["node != n1"],
                           env={"NOTES": str(other.notes), "DSN": {"secret": "db"}}))
        other.agents("logs: {keep: 4}", "--canary", "n2")
        other.wait(lambda: other.versions() == [0, 1, 0], "the canary to use it")
        cluster.stop("n1")
        cluster.kill_agent("n3")
        cluster.start("n3")
        before = set(cluster.processes("app"))
        yield
        self.assertEqual((set(cluster.processes("app")), other.contents(), other.versions()),
                         (before, ["ks"] * 2, [0, 0]))
        self.assertIn("found no coordinator", other.muster("config", "agent", "n2"))
        harness.send(cluster.processes("app", "n3")[0].group, signal.SIGKILL, group=True)
        other.wait(lambda: len(other.noted("start", "ks")) == 3, "an instance to restart with the stored files")
        cluster.start("n1").wait_whole()
        other.wait(lambda: other.rollout()["stage"] == "reverted", "the masters to know")
        self.assertEqual(len(other.noted()), 3)


if __name__ == "__main__":
    unittest.main()
