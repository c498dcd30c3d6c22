"""Tests that no command aborts the masters, and that a master suspends placement after repeated aborts."""
import json
import resource
import signal

import cluster as harness
from configured import OwnCase
from receiver import Receiver


def sleeper(name, **keys):
    return json.dumps({"name": name, "command": ["/bin/sleep", "1h"], **keys})


class Aborts(OwnCase):
    def test_a_rollback_works_after_the_node_of_a_failed_canary_was_removed(self):
        cluster = self.begin(1, 2)
        keys = {"on": "every node", "constraints": ["role == worker"],
                "restart": {"attempts": 1, "initialDelay": "100ms"}, "update": {"onFailure": "pause", "minReady": "1s"}}
        self.start(sleeper("shipper", **keys))
        since = cluster.last_event()
        cluster.apply(sleeper("shipper", **keys, command=["/bin/false"]))
        canary, = self.wait(lambda: [one for one in cluster.instances("shipper") if one["phase"] == "done"],
                            "the canary to be given up", 30)
        cluster.wait_event("rollout-paused", since, timeout=30)
        cluster.kill_node(canary["node"])
        cluster.wait_event("node-failed", since, timeout=20)
        self.muster("node", "remove", canary["node"], "--wait")
        since = cluster.last_event()
        self.muster("rollout", "revert", "shipper")
        cluster.wait_event("rollout-done", since, timeout=30)
        self.wait(lambda: [one["phase"] for one in cluster.workload("shipper")["instances"]] == ["ready"],
                  "the record of the canary to be dropped")

    def abort_master(self, number):
        """Aborts n1 with the signal `number` while it is the coordinator, and starts it again."""
        node = self.cluster.nodes["n1"]
        self.wait(lambda: self.cluster.workloads(self.cluster.coordinator()), "n1 to coordinate")
        resource.prlimit(node.agent.pid, resource.RLIMIT_CORE, (0, 0))
        node.wanted = False
        node.agent.send_signal(number)
        self.assertEqual(node.agent.wait(10 * harness.SCALE), -number)
        self.cluster.start("n1")

    def test_after_three_aborts_in_a_row_the_planner_waits_for_an_operator(self):
        receiver = self.enterContext(Receiver())
        cluster = self.begin(1, 2, receivers=[("hook", receiver.url)])
        web = sleeper("web", constraints=["role == worker"], data="none")
        self.start(web)
        self.start(sleeper("bad", constraints=["node == n1"]))
        self.start(sleeper("single", exclusive=True, lease="8s", constraints=["node == n1"]))
        for _ in range(2):
            self.abort_master(signal.SIGABRT)
        self.wait(cluster.whole, "the cluster to be whole")
        self.assertEqual(cluster.get("/v1/alerts")["alerts"], [])
        # Fakes the record that a third abort inside the planner leaves. posix_abort_record_test tests the real record.
        self.abort_master(signal.SIGABRT)
        cluster.kill_agent("n1")
        record = cluster.nodes["n1"].data / "aborts"
        count, index = record.read_text().split()[:2]
        self.assertEqual(count, "3")
        record.write_text(f"{count} {index} bad\n")
        cluster.start("n1")

        self.wait(lambda: receiver.alerts("PlannerSuspended", "firing", severity="critical", workload="bad"),
                  "the alert")
        self.wait(lambda: "PlannerSuspended" in self.muster("alerts"), "the alert to be listed")
        self.wait(lambda: cluster.settled("single"), "the exclusive instance to have its lease")
        single, = cluster.processes("single")
        since = cluster.last_event()
        cluster.kill_node(cluster.processes("web")[0].node)
        cluster.wait_event("node-failed", since, timeout=20)
        self.muster("kv", "put", "still", "replicated")
        cluster.apply(web)  # the spec is unchanged
        self.muster("snapshot", "save", self.here / "snapshot")
        self.assertIn("aborted 3 times", self.muster("plan", "--drain", "n1", status=1))
        self.assertEqual(self.kinds(since, "placed"), [])

        self.muster("delete", "bad")
        self.wait(lambda: cluster.settled("web") and not cluster.processes("bad"), "planning to resume")
        self.wait(lambda: receiver.alerts("PlannerSuspended", "resolved"), "the alert to resolve")
        self.assertEqual(cluster.processes("single"), [single])
