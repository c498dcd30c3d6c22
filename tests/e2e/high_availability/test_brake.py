"""Tests that the limits on failover moves work as configured, notify once, and can be overridden by an operator."""
import json
import time

import cluster as harness
from scheduling import test_maintenance
from receiver import Receiver

SETTINGS = {"brake_percent": 30, "brake_nodes": 2, "brake_within": "20s", "moves_per_minute": 1000, "flaps": 20,
            "flaps_within": "5m"}


class Brakes(test_maintenance.OperatorCase):
    """The tests run in the order of their names. setUpClass starts a slow scenario, which the last test examines."""

    @classmethod
    def setUpClass(cls):
        cls.receiver = Receiver()
        cls.addClassCleanup(cls.receiver.close)
        cls.cluster = harness.Cluster(masters=1, workers=4, receivers=[("hook", cls.receiver.url)])
        cls.addClassCleanup(cls.cluster.close)
        cls.write_settings()
        cls.cluster.start().wait_whole()
        cls.cluster.apply(cls.cluster.spec(
            "headless", replicas=None, command=["/bin/sleep", "600"], port=None, readiness=None, liveness=None,
            lease="6s", constraints=["role == master"], group={"standbys": 1, "promote": ["/bin/false"]}))

    @classmethod
    def write_settings(cls, **changes):
        master = cls.cluster.nodes["n1"]
        master.config.write_text(cls.cluster.config_text(master) + "failover:\n" + "".join(
            f"  {key}: {value}\n" for key, value in {**SETTINGS, **changes}.items()))

    def settings(self, **changes):
        self.write_settings(**changes)
        self.muster("reload", "--config", self.cluster.nodes["n1"].config, node=None)
        self.wait(lambda: self.cluster.get("/v1/brake")["settings"] == {**SETTINGS, **changes}, "the settings")

    def setUp(self):
        self.cluster.start().wait_whole(workloads=False)
        for name in set(self.cluster.workloads()) - {"headless"}:
            self.cluster.remove(name)
        for name in self.cluster.nodes:
            self.muster("acknowledge", "node", name)
        self.wait(lambda: "firing" not in {one["labels"]["node"]: one["status"] for _, one in
                                           self.receiver.alerts("NodeFailed")}.values(), "earlier alerts to end")
        self.since = time.time()

    def wait_alert(self, name, status="firing", **labels):
        return self.wait(lambda: self.receiver.alerts(name, status, self.since, **labels), f"{name} {status}")

    def kill(self, *names):
        self.cluster.kill_node(*names)
        self.wait(lambda: all(self.cluster.node_records()[name]["state"] == "failed" for name in names), "the verdict")

    def test_a_limit_of_moves_holds_the_rest_back(self):
        self.settings(moves_per_minute=2, brake_percent=100)
        for name in "abc":
            self.sleeper(name, affinity=["node == n2"], constraints=["zone == b"])
        self.assertEqual({self.node_of(name) for name in "abc"}, {"n2"})
        foreseen = [one["at_seconds"] for one in self.plan("--node-fails", "n2")["steps"] if one["action"] == "place"]
        self.assertEqual([at > 20 for at in foreseen], [False, False, True])
        self.kill("n2")
        self.wait(lambda: len(self.cluster.processes(node="n5")) == 2, "two moves")
        self.assertRegex(self.muster("workloads"), r"\n[abc] waits: .*minute")
        self.assertEqual(len(self.cluster.processes(node="n5")), 2)
        self.settings(moves_per_minute=0, brake_percent=100)
        self.wait(lambda: len(self.cluster.processes(node="n5")) == 3, "the third")

    def test_a_spent_flap_budget_fires_an_alert_and_blocks_moves_until_it_is_acknowledged(self):
        self.settings(flaps=1, brake_percent=100)
        self.sleeper("db", constraints=["role == worker", "zone != a"])
        first = self.node_of("db")
        self.kill(first)
        self.wait_alert("NodeFlapping", node=first)
        self.wait_alert("WorkloadFlapping", workload="db")
        self.cluster.start(first).wait_whole(workloads=False)
        self.assertRegex(self.muster("nodes"), r"FAILURES")
        self.assertNotEqual(self.planned_node(first), first)
        self.assertIn(f"1 failure of {first} acknowledged", self.muster("acknowledge", "node", first))
        self.wait_alert("NodeFlapping", "resolved", node=first)
        self.assertEqual(self.planned_node(first), first)
        self.wait(lambda: self.cluster.settled("db"), "db to run elsewhere")
        self.kill(self.node_of("db"))
        self.assertIn("acknowledge", self.wait(lambda: self.cluster.workload("db")["waiting"], "db to wait"))
        self.assertEqual(self.cluster.processes("db"), [])
        self.muster("acknowledge", "workload", "db")
        self.wait(lambda: self.cluster.processes("db"), "db to be moved")

    def planned_node(self, node):
        """Returns the node that the planner would choose for an instance with an affinity for `node`."""
        file = self.cluster.directory / "wish.yaml"
        file.write_text(self.cluster.spec("wish", replicas=1, affinity=[f"node == {node}"]))
        return next(there for _, name, there in self.steps(self.plan("--apply", file), "place") if name == "wish")

    def test_many_node_failures_at_once_move_nothing_until_the_brake_is_released(self):
        self.settings()
        self.assertIn("not engaged\nengages  when more than 30 % of the nodes, and 2 at least, fail within 20s",
                      self.muster("brake"))
        self.sleeper("web", replicas=4)
        self.assertFalse(self.plan("--node-fails", "n3")["brake"])
        foreseen = self.plan("--zone-fails", "b")
        self.assertEqual((foreseen["brake"], self.steps(foreseen, "place")), (True, []))
        self.kill("n2", "n5")
        self.assertIn("n2; n5", self.wait_alert("BrakeEngaged")[-1][1]["annotations"]["description"])
        self.assertEqual([one for one in self.alerts("NodeFailed") if one["silenced_by"] != "brake"], [])
        self.assertRegex(self.muster("brake", node="n3"), r"ENGAGED for \d+s, since n2, n5 failed")
        for node in ("n1", "n3"):
            self.assertIn("\nBRAKE ", self.muster("status", node=node))
        self.assertIn("muster_brake_engaged 1", self.metrics())
        self.assertIn("brake", self.cluster.workload("web")["waiting"])
        self.assertEqual(self.nodes_of(), ["n3", "n4"])
        self.assertEqual(self.receiver.alerts("NodeFailed", "resolved", self.since), [])
        last = self.cluster.last_event()
        released = self.muster("brake", "release", "--comment", "rack 2 is without power", "-o", "json", node="n3")
        self.assertIs(json.loads(released)["changed"], True)
        self.cluster.wait_event("brake-released", last, text="rack 2 is without power")
        self.wait(lambda: len(self.nodes_of()) == 4, "the instances to be moved")
        self.wait_alert("BrakeEngaged", "resolved")
        for node in ("n2", "n5"):
            self.wait_alert("NodeFailed", node=node)
        self.assertNotIn("BRAKE", self.muster("status"))

    def test_members_that_all_fail_their_promotion_cause_one_alert(self):
        self.since = 0
        self.wait(lambda: self.alerts("NoActiveCopy"), "the time without an active instance", 30)
        self.wait_alert("NoActiveCopy", workload="headless")
        self.assertEqual(self.receiver.alerts("NoActiveCopy", "resolved"), [])
        self.assertIn("none active", self.muster("workloads", "headless"))
        self.assertIn('muster_workload_active{workload="headless"} 0', self.metrics())
