"""Tests the key `data` and its defaults: an instance stays with its data, and a job runs where the data is."""
import json
import pathlib
import signal
import unittest

import cluster as harness

# Appends a line for each start and each stop to the file $1. With $2 it exits at once.
PROGRAM = ('echo "start $MUSTER_NODE $VERSION" >>$1; test -z "$2" || exit 3; '
           'trap \'sleep 0.3; echo "stop $MUSTER_NODE $VERSION" >>$1; exit\' TERM; while :; do sleep 0.1; done')
WORKERS = ("n4", "n5")


class Offering(harness.Cluster):
    """Every node offers the volume `data`, and only the workers take workloads."""

    def config_text(self, node, **changes):
        (node.directory / "volume").mkdir(exist_ok=True)
        text = super().config_text(node, **changes).replace(
            "node:\n", f"node:\n  volumes: {{data: {node.directory}/volume}}\n", 1)
        return text + ("allow_workloads: false\n" if node.master else "")


class Data(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Offering(masters=3, workers=2, label="data"))

    def setUp(self):
        self.cluster.restore()
        self.name = self._testMethodName.removeprefix("test_").replace("_", "-")[:30].strip("-")
        self.journal = pathlib.Path(self.cluster.directory, f"{self.name}.journal")
        self.journal.touch()

    def muster(self, *words):
        done = self.cluster.muster(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done

    def apply(self, version=1, crashes="", **keys):
        file = self.cluster.directory / "workload.json"
        file.write_text(json.dumps({"name": self.name, "env": {"VERSION": str(version)},
                                    "command": ["/bin/sh", "-c", PROGRAM, "sh", str(self.journal), crashes], **keys}))
        return self.muster("apply", "-f", file)

    def lines(self):
        return self.journal.read_text().splitlines()

    def wait_line(self, line, count=1):
        self.cluster.wait_for(lambda: self.lines().count(line) >= count, f"the line '{line}'", 20, 0.02)

    def start(self, **keys):
        """Returns the node of the instance, once that counts as ready, and the other worker."""
        self.apply(**keys)
        self.cluster.wait_for(lambda: self.cluster.settled(self.name), "the instance to be ready")
        home = self.cluster.instances(self.name)[0]["node"]
        return home, next(node for node in WORKERS if node != home)

    def wait_until_it_waits(self, home):
        return self.cluster.wait_for(
            lambda: [one for one in self.cluster.workload(self.name)["unplaceable"] if f"data is on {home}" in one],
            "the workload to wait for its data", 20, 0.02)[0]

    def causes(self, since):
        return [one["details"]["cause"] for one in self.cluster.events(since)
                if one["kind"] == "instance-stopping" and "cause" in one.get("details", {})]

    def test_only_the_first_apply_says_that_the_default_is_local(self):
        self.assertRegex(self.apply().stderr, "stays on its node.*`data: none`")
        self.assertEqual(self.apply(2).stderr, "")
        self.cluster.remove(self.name)
        self.assertEqual(self.apply(data="local").stderr, "")

    def test_a_release_ends_the_old_process_and_starts_on_the_same_node(self):
        home, _ = self.start()
        since = self.cluster.last_event()
        self.apply(2)
        self.wait_line(f"start {home} 2")
        self.assertEqual(self.lines(), [f"start {home} 1", f"stop {home} 1", f"start {home} 2"])
        self.assertEqual(self.causes(since), ["new-revision"])

    def test_a_dead_node_is_awaited_until_it_is_back(self):
        home, _ = self.start()
        self.cluster.kill_node(home)
        self.assertIn(f"`muster node forget {home}`", self.wait_until_it_waits(home))
        self.cluster.start(home)
        self.wait_line(f"start {home} 1", 2)
        self.assertEqual(self.lines(), [f"start {home} 1"] * 2)

    def test_forgetting_a_dead_node_starts_the_instance_without_its_data(self):
        home, other = self.start()
        self.cluster.kill_node(home)
        self.wait_until_it_waits(home)
        self.muster("node", "forget", home)
        self.wait_line(f"start {other} 1")
        self.assertIn(f"without the data that it has on {home}", self.cluster.instances(self.name)[-1]["reason"])

    def test_none_and_shared_fail_over(self):
        for keys in ({"data": "none"}, {"data": "shared", "hostVolumes": ["data"]}):
            with self.subTest(**keys):
                self.cluster.restore()
                self.journal.write_text("")
                home, other = self.start(**keys)
                self.cluster.kill_node(home)
                self.wait_line(f"start {other} 1")

    def test_the_node_is_remembered_after_a_delete(self):
        home, _ = self.start()
        self.cluster.remove(self.name)
        self.muster("node", "cordon", home)
        self.addCleanup(self.muster, "node", "uncordon", home)
        self.apply(2)
        self.wait_line(f"start {home} 2")

    def test_a_job_runs_where_the_data_of_its_volume_is(self):
        home, other = self.start(hostVolumes=["data"])
        self.cluster.apply(json.dumps({"name": "backup", "hostVolumes": ["data"], "job": {},
                                       "affinity": [f"node == {other}"],
                                       "command": ["/bin/sh", "-c", f"echo backup $MUSTER_NODE >>{self.journal}"]}))
        self.wait_line(f"backup {home}")

    def test_a_revision_that_has_run_is_rolled_back_only_if_the_file_says_so(self):
        home, _ = self.start()
        keys = {"crashes": "yes", "restart": {"initialDelay": "100ms"}}
        self.apply(2, **keys)
        self.cluster.wait_for(lambda: self.cluster.workload(self.name)["rollout"]["state"] == "failed",
                              "the rollout to fail", 20, 0.02)
        self.assertIn("may have changed its data", self.cluster.workload(self.name)["rollout"]["why"])
        self.assertEqual(self.lines().count(f"start {home} 1"), 1)
        self.apply(3, **keys, update={"onFailure": "revert"})
        self.wait_line(f"start {home} 1", 2)

    def test_an_exclusive_instance_that_nothing_can_succeed_outlives_the_quorum_and_its_agent(self):
        self.start(exclusive=True, maxPause=0, constraints=["node == n4"])
        self.cluster.wait_for(lambda: not self.cluster.instances(self.name)[0]["fenced"], "fencing to be off")
        rival = self.cluster.spec("rival", 1, None, exclusive=True, maxPause=0, affinity=["node == n4"],
                                  readiness=None, liveness=None, command=["/bin/sleep", "1h"])
        self.cluster.apply(rival)
        self.cluster.wait_for(lambda: self.cluster.processes("rival", "n4"), "an instance that can fail over")
        self.cluster.kill_node("n1", "n2")
        agent = self.cluster.nodes["n4"].agent.pid
        harness.send(agent, signal.SIGSTOP)
        self.addCleanup(harness.send, agent, signal.SIGCONT)
        self.cluster.wait_for(lambda: not self.cluster.processes("rival"), "the other instance to be fenced")
        harness.send(agent, signal.SIGCONT)
        self.cluster.start().wait_whole()
        self.assertEqual(self.lines(), ["start n4 1"])
        self.assertEqual(self.cluster.instances(self.name)[0]["restarts"], 0)


if __name__ == "__main__":
    unittest.main()
