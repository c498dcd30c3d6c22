"""Tests that placement follows node labels and taints, and that nodes and masters are added and removed without
loss.
"""
import json
import signal
import unittest

import cluster as harness
from service_discovery import test_traffic
from services import backend, wait_listed
from steered import IDLE, ON_WORKERS, QUICK, ClassCase, InstanceHistory, Steering, version
from secured import SecuredCase

LABELS, TAINTS = "/v1/nodes/{name}/labels", "/v1/nodes/{name}/taints"


class NodeHelpers(Steering):
    def node(self, name):
        return next(one for one in self.read("/v1/nodes")["nodes"] if one["name"] == name)

    def idle(self, name="web", replicas=1, **keys):
        return version(self.cluster, 1, name, replicas, **{**IDLE, "constraints": ON_WORKERS, **keys})

    def run_on(self, *nodes, name="web"):
        self.wait(lambda: self.nodes_of(name) == list(nodes) and self.cluster.settled(name), f"{name} on {nodes}")

    @staticmethod
    def steps(plan):
        return [(one["action"], one["workload"], one["node"]) for one in plan["steps"]]


class LabelsAndTaints(NodeHelpers, ClassCase):
    def tearDown(self):
        self.doCleanups()
        for name, node in self.cluster.node_records().items():
            if node["taints"]:
                self.muster("node", "taint", name, *{taint.split("=")[0] + "-" for taint in node["taints"]})
            if name != "n1":
                self.muster("node", "label", name, "role=worker", "disk-")
                self.muster("node", "uncordon", name)

    def test_labels_override_the_config_file_survive_a_restart_and_move_instances(self):
        self.muster("node", "label", "n2", "disk=ssd", "role-")
        self.assertIn("label disk=ssd, no label role", self.kinds(self.since, "node-changed")[0])
        self.cluster.stop("n2")
        self.cluster.start("n2").wait_whole()
        self.assertEqual([self.node("n2")[key] for key in ("labels", "own_labels")],
                         [{"disk": "ssd"}, {"role": "worker"}])
        self.assertRegex(self.muster("nodes"), r"(?m)^n2 .* disk=ssd")
        self.place(version(self.cluster, 1, replicas=1, constraints=["disk == ssd"]))
        self.check("POST", LABELS, {"changes": ["disk=ssd"]}, name="n3")
        moves = [("place", "web", "n3"), ("stop", "web", "n2")]
        self.assertEqual(self.steps(self.read("/v1/plan", "?node=n2&label[]=disk%3Dhdd")), moves)
        self.assertRegex(self.muster("node", "label", "n2", "disk-", "--dry-run"), "web.*n3")
        self.assertEqual((self.node("n2")["labels"], self.nodes_of()), ({"disk": "ssd"}, ["n2"]))
        with InstanceHistory(self.cluster) as course:
            self.assertIn("label disk=hdd (was disk=ssd)", self.muster("node", "label", "n2", "disk=hdd"))
            self.run_on("n3")
        self.assertEqual(course.fewest_ready(), 1)
        self.muster("node", "label", "n3", "disk-")
        self.wait_alert("WorkloadUnplaceable", "web")
        self.assertEqual(self.nodes_of(), ["n3"])

    def test_taints_repel_and_evict_instances_that_do_not_tolerate_them(self):
        self.place(self.idle("before", 2))
        self.muster("node", "taint", "n2", "gpu=yes:NoSchedule")
        self.assertRegex(self.muster("nodes"), r"(?m)^n2 .* gpu=yes:NoSchedule")
        self.place(self.idle("after", 2))
        tolerant = {"exact": ["gpu=yes:NoSchedule"], "all": ["*"], "exists": [{"key": "gpu", "operator": "Exists"}],
                    "equal": [{"key": "gpu", "operator": "Equal", "value": "yes", "effect": "NoSchedule"}]}
        for name, tolerations in tolerant.items():
            self.place(self.idle(name, 2, tolerations=tolerations))
        self.assertEqual([self.nodes_of(name) for name in ("after", "before", *tolerant)],
                         [["n3", "n3"], *[["n2", "n3"]] * 5])
        evicted = ["before", "equal", "exact"]
        for plan in (self.read("/v1/plan", "?node=n2&taint[]=gpu%3Dyes:NoExecute"),
                     json.loads(self.muster("node", "taint", "n2", "gpu=yes:NoExecute", "--dry-run", "-o", "json"))):
            self.assertEqual(sorted(name for action, name, _ in self.steps(plan) if action == "stop"), evicted)
        self.assertEqual(self.node("n2")["taints"], ["gpu=yes:NoSchedule"])
        self.check("POST", TAINTS, {"changes": ["gpu=yes:NoExecute"]}, name="n2")
        for name in evicted:
            self.run_on("n3", "n3", name=name)
        self.assertEqual([self.nodes_of(name) for name in ("all", "exists")], [["n2", "n3"]] * 2)
        self.muster("node", "taint", "n2", "gpu-")
        self.muster("scale", "after", 3)
        self.run_on("n2", "n3", "n3", name="after")

    def test_wrong_labels_taints_and_successors_are_refused(self):
        for words, status, said in ((("node", "label", "n2", "disk"), 1, "KEY=VALUE"),
                                    (("node", "label", "n2", "zone=b"), 1, "use another key"),
                                    (("node", "label", "n9", "a=b"), 3, "n9"),
                                    (("node", "taint", "n2", "gpu=yes"), 1, "NoSchedule"),
                                    (("node", "taint", "n2", "gpu=yes:Never"), 1, "no effect"),
                                    (("node", "taint", "n2", "gpu-"), 3, "has no taint"),
                                    (("node", "replace", "n2", "n2"), 1, "not another node"),
                                    (("node", "remove", "n1"), 1, "is a master"),
                                    (("masters", "keep", 4), 1, "3 or 5")):
            with self.subTest(words):
                self.assertIn(said, self.muster(*words, status=status))
        self.check("GET", "/v1/plan", status=400, query="?rebalance&drain=n2")
        self.refused(self.idle(tolerations=["gpu=yes:Never"]), "tolerations[0]")
        self.assertEqual(self.kinds(self.since, "node-changed"), [])

    def test_a_successor_gets_labels_taints_and_instances(self):
        self.muster("node", "label", "n2", "disk=ssd")
        self.muster("node", "taint", "n2", "gpu=yes:NoSchedule")
        self.place(self.idle(replicas=2, constraints=["disk == ssd"], tolerations=["gpu"]))
        self.check("POST", "/v1/nodes/{name}/replace", {"by": "n3", "deadline": "1m"}, name="n2")
        self.run_on("n3", "n3")
        self.assertEqual((self.node("n3")["labels"]["disk"], self.node("n3")["taints"], self.node("n2")["maintenance"]),
                         ("ssd", ["gpu=yes:NoSchedule"], "draining"))

    def crowd(self, **keys):
        """Places four instances on n2 and none on n3."""
        self.muster("node", "cordon", "n3")
        self.place(version(self.cluster, 1, replicas=4, constraints=ON_WORKERS, **keys))
        self.muster("node", "uncordon", "n3")

    def test_a_rebalance_moves_one_instance_at_a_time_and_a_second_rebalance_moves_none(self):
        self.crowd()
        moves = [("place", "web", "n3"), ("stop", "web", "n2")] * 2
        self.assertEqual(self.steps(self.read("/v1/plan", "?rebalance")), moves)
        self.assertRegex(self.muster("rebalance", "--dry-run"), "web.*n3")
        self.assertEqual(self.nodes_of(), ["n2"] * 4)
        with InstanceHistory(self.cluster) as course:
            self.assertIn("after 2 moves", self.muster("rebalance", "--wait"))
        self.assertEqual((max(course.counts()), course.fewest_ready()), (5, 4))
        self.assertEqual(self.nodes_of(), ["n2", "n2", "n3", "n3"])
        self.assertIn("after 0 moves", self.muster("rebalance", "--wait"))

    def test_a_rebalance_can_be_stopped(self):
        self.crowd(readiness={"exec": {"command": ["/bin/sh", "-c", '[ "$MUSTER_NODE" = n2 ]']}, "periodSeconds": 0.1})
        for stop in (lambda: self.muster("rebalance", "--stop"), lambda: self.check("DELETE", "/v1/rebalance")):
            self.check("POST", "/v1/rebalance")
            self.wait(lambda: "n3" in self.nodes_of(), "a replacement, which is never ready")
            self.assertTrue(self.read("/v1/rebalance", "?stale")["under_way"])
            stop()
            status = self.read("/v1/rebalance")
            self.assertEqual((status["under_way"], "it was stopped" in status["last"]), (False, True))
            self.run_on(*["n2"] * 4)


class NodeRemoval(NodeHelpers, unittest.TestCase):
    def begin(self, masters, workers):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters, workers, label="marks"))
        self.cluster.start().wait_whole()

    def test_a_removed_node_is_drained_before_it_is_forgotten_unless_it_is_dead(self):
        self.begin(1, 3)
        self.place(self.idle(replicas=3))
        self.place(self.idle("stuck", constraints=["node == n3"]))
        leaving = self.cluster.nodes["n2"]
        leaving.wanted = False
        with InstanceHistory(self.cluster) as course:
            self.assertIn("n2 is removed", self.muster("node", "remove", "n2", "--deadline", "1m", "--wait"))
        self.assertEqual((leaving.agent.wait(10 * harness.SCALE), self.cluster.processes(node="n2")), (0, []))
        self.assertEqual(course.fewest_ready(), 3)
        self.check("POST", "/v1/nodes/{name}/remove", {"deadline": "1h"}, name="n3")
        self.assertTrue(self.node("n3")["removed"])
        self.muster("node", "uncordon", "n3")
        self.assertEqual((self.node("n3")["removed"], self.nodes_of("stuck")), (False, ["n3"]))
        self.cluster.kill_node("n4")
        self.wait(lambda: self.node("n4")["state"] == "failed", "n4 to fail")
        self.muster("node", "remove", "n4", "--wait")
        self.assertEqual(sorted(self.cluster.node_records()), ["n1", "n3"])
        self.cluster.start("n2")
        self.wait(lambda: self.cluster.node_records()["n2"]["state"] == "alive", "n2 to join again")
        self.assertEqual((self.node("n2")["removed"], self.node("n2")["maintenance"]), (False, "none"))
        self.cluster.nodes["n3"].wanted = False
        self.muster("node", "remove", "n3", "--deadline", "500ms", "--wait")
        self.assertEqual((sorted(self.cluster.node_records()), self.nodes_of("stuck")), (["n1", "n2"], []))

    def masters(self):
        """Returns a dict from each master's name to whether that master votes."""
        listed = self.cluster.get("/v1/masters", self.cluster.coordinator())["masters"]
        return {one["name"]: one["role"] != "joining" for one in listed}

    def test_a_spare_master_has_the_log_before_a_failed_master_is_removed(self):
        self.begin(3, 1)
        self.muster("masters", "keep", 3, "--after", "2s")
        spare = self.cluster.nodes["n4"]
        self.cluster.stop("n4")
        spare.config.write_text(spare.config.read_text() + "role: master\n")
        self.cluster.start("n4").wait_whole()
        self.wait(lambda: self.read("/v1/masters")["keep"] == {"count": 3, "after": "2s", "spares": ["n4"]}, "a spare")
        self.assertIn("spares: n4", self.muster("masters"))
        self.assertEqual(self.masters(), {"n1": True, "n2": True, "n3": True})
        dead, seen = self.cluster.coordinator(), []
        others = dict.fromkeys({"n1", "n2", "n3"} - {dead}, True)
        course = [{**others, dead: True}, {**others, dead: True, "n4": False}, {**others, "n4": False},
                  {**others, "n4": True}]
        self.cluster.kill_node(dead)

        def replaced():
            seen.append(self.masters())
            return seen[-1] == course[-1]
        self.wait(replaced, f"n4 to take the place of {dead}", 20)
        self.assertEqual([one for one in seen if one not in course], [])
        self.assertEqual(seen, sorted(seen, key=course.index))
        self.wait(lambda: self.kinds(0, "master-forgotten"), f"{dead} to be forgotten")
        at = {(one["kind"], one["subject"].split("/")[-1]): one["at_ms"] for one in self.cluster.events()}
        self.assertGreaterEqual(at["master-set", "n4"] - at["node-failed", dead], 2000)
        self.assertLessEqual(at["master-set", "n4"], at["master-forgotten", dead])
        self.check("POST", "/v1/masters/keep", {"count": 0})
        self.assertIsNone(self.read("/v1/masters")["keep"])
        self.assertNotIn("no quorum", spare.log.read_text())


class Secured(SecuredCase):
    joining = (("n2", "agent"),)

    def test_a_node_that_is_removed_is_revoked(self):
        self.join("n3", "agent")
        self.start("n3")
        self.wait(lambda: "n3" in self.nodes(), "n3 to be registered")
        self.ask("node", "remove", "n3", "--wait", status=0)
        self.assertEqual(self.agents["n3"].wait(10 * harness.SCALE), 0)
        self.assertIn(("node-revoked", "node/n3"), [(one["kind"], one["subject"]) for one in self.events()])
        before = len(self.log("n3"))
        self.start("n3")
        self.wait(lambda: "revoked" in self.log("n3")[before:], "n3 to log why it is refused")
        self.assertEqual(self.nodes(), ["n1", "n2"])

    def test_operators_manage_workloads_and_only_admins_manage_nodes(self):
        operator, viewer = self.token("operator"), self.token("viewer")
        for words in (("node", "label", "n2", "a=b"), ("node", "taint", "n2", "a:NoSchedule"), ("node", "remove", "n2"),
                      ("node", "replace", "n2", "n1"), ("rebalance",), ("rebalance", "--stop"), ("masters", "keep", 3)):
            self.assertIn("admin", self.ask(*words, node="n2", token=operator, status=1).stderr, words)
        file = self.directory / "work.yaml"
        for number in (1, 2):
            file.write_text(f"name: web\nreplicas: 0\ncommand: [/bin/sleep, '{number}']\n---\n"
                            "name: nightly\ncommand: [/bin/true]\njob: {schedule: '@yearly'}\n")
            self.ask("apply", "-f", file, token=operator, status=0)
        for words in (("rollout", "revert", "web", 1), ("scale", "web", 0), ("job", "suspend", "nightly"),
                      ("job", "resume", "nightly"), ("job", "start", "nightly"), ("run", "--wait", "--", "/bin/true")):
            self.assertIn("operator", self.ask(*words, node="n2", token=viewer, status=1).stderr, words)
            self.ask(*words, node="n2", token=operator, status=0)
        for words in (("rebalance", "--dry-run"), ("node", "label", "n2", "a=b", "--dry-run"), ("scale", "web"),
                      ("job", "list")):
            self.ask(*words, node="n2", token=viewer, status=0)
        history = json.loads(self.ask("rollout", "history", "web", "-o", "json", token=viewer, status=0).stdout)
        who = operator.name.removeprefix("token-")
        self.assertEqual([who in one["by"] for one in history["revisions"]], [True] * 3)


class UnderLoad(test_traffic.Case):
    def muster(self, *words):
        done = self.lan.muster(*words, timeout=40)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_node_is_replaced_and_a_change_is_rolled_out_without_a_failed_request(self):
        keys = {"port": "auto", "constraints": ["disk == ssd"], "update": QUICK}
        self.muster("node", "label", "n4", "disk=ssd")
        self.place(**keys)
        wait_listed(self.lan, "web", 2)
        self.wait(lambda: self.get("/").status == 200, "the route")
        file = self.lan.directory / "web.yaml"
        file.write_text(backend(self.lan, service=test_traffic.SHOP, **keys, stopGracePeriod="3s", env={"NEW": "yes"}))
        with test_traffic.Clients(self.lan.switch, self.router, 80, headers=test_traffic.HOST) as clients:
            clients.wait_more()
            self.muster("node", "replace", "n4", "n5", "--deadline", "1m", "--wait")
            self.assertEqual([one.node for one in self.lan.processes("web")], ["n5", "n5"])
            self.muster("apply", "-f", file, "--wait")
            clients.wait_more()
        self.assertEqual(clients.failures, [])
        self.assertEqual([json.loads(clients.answers[at])["node"] for at in (0, -1)], ["n4", "n5"])


class SecuredMasters(SecuredCase):
    joining = (("n2", "master"), ("n3", "master"))

    def test_a_master_can_be_revoked_as_soon_as_it_is_removed_and_no_sooner(self):
        self.assertIn("is a master", self.ask("revoke", "n3", status=1).stderr)
        self.agents["n3"].send_signal(signal.SIGSTOP)  # n3 is still registered, so its record stays for a while
        self.addCleanup(self.agents["n3"].send_signal, signal.SIGCONT)
        self.ask("masters", "remove", "n3", status=0)
        self.ask("revoke", "n3", status=0)
        self.assertIn(("node-revoked", "node/n3"), [(one["kind"], one["subject"]) for one in self.events()])


class RemovedMasters(SecuredCase):
    joining = (("n2", "master"), ("n3", "master"))

    def test_the_newest_voter_and_the_coordinator_learn_that_they_are_no_longer_masters(self):
        for name in ("n3", "n1"):
            self.ask("masters", "remove", name, status=0)
            self.wait(lambda: "is no master any more" in (self.directory / f"{name}.log").read_text(),
                      f"{name} to learn of it")
        self.wait(lambda: self.ask("node", "remove", "n3", "--wait").returncode == 0, "n3 to be removed")


if __name__ == "__main__":
    unittest.main()
