"""Tests that a change is rolled out step by step and rolled back if it is bad, even if nodes die meanwhile."""
import json
import unittest

import cluster as harness
from configured import SharedCase, reader
from prometheus import Prometheus
from steered import BUSY, IDLE, ON_WORKERS, ClassCase, InstanceHistory, Steering, exporter, version

# in the order of the values of muster_rollout_state
STATES = ("done", "rolling", "awaits-promotion", "paused", "reverting", "reverted", "failed")
CRASHES = {"command": ["/bin/false"]}
NEVER_READY = {"arguments": ["--ready-after-ms", 600_000]}
# Becomes ready slowly, because InstanceHistory polls and would miss short states.
SLOW = {"arguments": ["--ready-after-ms", 700]}
MANUAL = {"promote": "manual"}


class Rolling(Steering):
    def rollout(self, name="web"):
        return self.cluster.workload(name)["rollout"] or {"state": None, "healthy": 0}

    def reach(self, state, name="web", timeout=20):
        self.wait(lambda: self.rollout(name)["state"] == state, f"the rollout of {name} to be {state}", timeout)
        return self.rollout(name)

    def run_as(self, versions, name="web"):
        self.wait(lambda: self.versions(name) == versions, f"{name} to run as {versions}")

    def history(self, name="web"):
        return self.read("/v1/workloads/{name}/revisions", name=name)["revisions"]

    def outcomes(self, name="web"):
        return [one["outcome"] for one in self.history(name)]

    def spec(self, number, **keys):
        return version(self.cluster, number, **keys)

    def pids(self, name="web"):
        return {one.pid for one in self.cluster.processes(name)}


class Rollouts(Rolling, ClassCase):
    """Starts the rollouts with gates in setUpClass(), so that they run in parallel with the other tests.

    They are slow: gates are read every 5 s, and wait 20 s for data.
    """

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cluster = cls.cluster
        prometheus = cls.enterClassContext(Prometheus(cluster, configuration="global: {}\n"))
        seven = {"prometheus": {"url": prometheus.url, "query": "vector(7)"}}
        page = 'requests_total{code="200"} 50\nrequests_total{code="500"} 5\nworkers 3\n'
        gated = [
            (exporter(cluster, "passes", page, 9100, "/stats"),
             [{"metric": 'requests_total{code!="200"}', "min": 4, "max": 6, "path": "/stats", "port": 9100},
              {"cpu": "900%"}, {"memory": "900%"}, {**seven, "min": 7, "max": 7}]),
            (exporter(cluster, "errors", page), [{"metric": 'requests_total{code="500"}', "max": 1}]),
            (exporter(cluster, "few", page), [{"metric": "workers", "min": 4}]),
            # This workload avoids n2, because a test drains n2, which would remove the paused canary.
            ({**exporter(cluster, "silent", page), "constraints": ["node != n2"]}, [{"metric": "absent", "max": 1}]),
            ({"name": "hot", **BUSY}, [{"cpu": "1%"}]),
            ({"name": "large", **IDLE}, [{"memory": "0.1%"}]),
            ({"name": "asked", **IDLE}, [{**seven, "max": 5}])]
        for keys, _ in gated:
            cluster.apply(version(cluster, 1, replicas=1, **keys))
        prometheus.wait_ready()
        cluster.wait_whole()
        for keys, gates in gated:
            cluster.apply(version(cluster, 2, replicas=1, update={"gates": gates}, **keys))

    def test_a_change_starts_with_a_canary_stays_within_its_limits_and_is_recorded(self):
        self.place(self.spec(1, replicas=4))
        self.assertIn("no instances to replace", self.muster("rollout", "status", "web"))
        self.assertIn("one revision only", self.muster("rollout", "diff", "web", status=3))
        with InstanceHistory(self.cluster) as course:
            self.apply(self.spec(2, replicas=4, update={"canary": 1, "promote": "auto", "maxSurge": "30%"}, **SLOW),
                       "--comment", "the second & best", "--wait")
        self.assertEqual(self.versions(), [2] * 4)
        self.assertEqual((max(course.counts()), course.fewest_ready()), (6, 4))
        self.assertEqual([one["kind"] for one in self.cluster.events(self.since)
                          if one["kind"].startswith("rollout-") and one["subject"] == "workload/web"],
                         ["rollout-began", "rollout-promoted", "rollout-done"])
        self.assertIn("done; 4 new of 4, 4 healthy, 0 old", self.muster("rollout", "status", "web"))
        self.assertRegex(self.muster("rollout", "history", "web"), r"(?m)^1 .* done *\n2 .* done +the second & best$")
        self.assertRegex(self.muster("rollout", "diff", "web"), r"(?s)revision 1 to 2\n.*VERSION.*1.*2")
        self.assertIn("no difference", self.muster("rollout", "diff", "web", 2, 2))
        self.assertIn("no revision 9", self.muster("rollout", "diff", "web", 9, status=3))
        self.assertIn("no roll-out", self.muster("rollout", "pause", "web", status=1))
        listed = self.read("/v1/workloads/{name}/revisions", "?stale", name="web", node="n2")
        self.assertEqual([one["spec"]["env"]["VERSION"] for one in listed["revisions"]], ["1", "2"])
        self.check("POST", "/v1/workloads", self.spec(2, replicas=2), query="?comment=fewer")
        updated = self.read("/v1/workloads/{name}/revisions", f"?index={listed['index']}&wait=10s", name="web")
        self.assertEqual(updated["revisions"][-1]["comment"], "fewer")

    def test_without_surge_old_instances_stop_first(self):
        self.place(self.spec(1, replicas=4))
        with InstanceHistory(self.cluster) as course:
            self.apply(self.spec(2, replicas=4, update={"canary": 0, "maxSurge": 0, "maxUnavailable": "60%"}, **SLOW),
                       "--wait")
        self.assertEqual((max(course.counts()), course.fewest_ready(), self.versions()), (4, 2, [2] * 4))
        self.assertEqual(self.event_texts("rollout-promoted"), [])

    def test_an_operator_promotes_pauses_resumes_and_rolls_back(self):
        self.place(self.spec(1))
        self.apply(self.spec(2, update={**MANUAL, "canary": 2, "maxSurge": 2,
                                        "minReady": f"{harness.SCALE:.0f}s"}))
        self.assertIn("not healthy yet", self.muster("rollout", "promote", "web", status=1))
        self.assertEqual(self.reach("awaits-promotion")["new"], 2)
        self.wait_metric("muster_rollout_state", "web", lambda value: value == STATES.index("awaits-promotion"))
        self.assertIn("canaries only", self.muster("rollout", "status", "web"))
        self.assertNotEqual(self.run_muster("rollout", "status", "web", "--wait", "--timeout", "200ms").returncode, 0)
        self.muster("rollout", "pause", "web", "--comment", "lunch")
        self.assertIn("lunch", self.event_texts("rollout-paused")[0])
        self.assertIn("(paused)", self.muster("workloads"))
        self.assertFalse(self.read("/v1/workloads/{name}", name="web")["rollout"]["needs_operator"])
        self.muster("rollout", "resume", "web")
        self.reach("awaits-promotion")
        self.assertEqual(self.versions().count(2), 2)
        self.muster("rollout", "promote", "web")
        self.assertIn("done", self.muster("rollout", "status", "web", "--wait", "--timeout", "30s"))
        self.assertEqual(self.versions(), [2] * 3)
        self.muster("rollout", "revert", "web", "--comment", "too slow")
        self.assertEqual(self.reach("reverted")["like"], 1)
        self.run_as([1] * 3)
        self.muster("rollout", "status", "web", "--wait")
        self.assertIn("too slow", self.history()[-1]["comment"])
        self.assertIn("no revision 9", self.muster("rollout", "revert", "web", 9, status=3))
        self.check("POST", "/v1/workloads/{name}/rollout", {"action": "pause", "revision": 2}, 400, name="web")
        self.check("POST", "/v1/workloads/{name}/rollout", {"action": "revert", "revision": 2}, name="web")
        self.wait(lambda: 2 in self.versions(), "revision 2 to come again")

    def test_a_bad_change_is_rolled_back_at_its_canary_and_refused_when_applied_again(self):
        self.place(self.spec(1))
        before, bad = self.pids(), self.spec(2, update={"onFailure": "revert"}, **CRASHES)
        with InstanceHistory(self.cluster) as course:
            self.assertRegex(self.apply(bad, "--wait", status=1), "rolled back to revision 1: .*3 times: exit 1; see")
        # The canary gets a second instance if it is not given up within 1 s of its first crash.
        self.assertIn(max(course.counts(lambda one: one["revision"] == 2)), (1, 2))
        self.assertEqual(course.fewest_ready(), 3)
        self.assertEqual(self.pids(), before)
        self.assertIn("revision 3 repeats revision 1", self.event_texts("rollout-reverted")[0])
        self.wait_metric("muster_rollout_state", "web", lambda value: value == STATES.index("reverted"))
        self.assertIn("rolled back", self.muster("rollout", "status", "web", "--wait", status=1))
        self.assertIn("--retry", self.apply(bad, status=1))
        self.check("POST", "/v1/workloads", bad, 409)
        self.assertEqual(self.outcomes(), ["done", "reverted", "done"])
        self.apply(bad, "--retry")
        self.wait(lambda: self.outcomes()[3:] == ["reverted", "done"], "it to be tried and reverted again")
        self.check("POST", "/v1/workloads", bad, query="?retry")
        self.assertEqual(self.history()[5]["spec"]["command"], CRASHES["command"])

    def test_a_change_that_two_nodes_refuse_is_rolled_back_at_once(self):
        self.place(self.spec(1))
        self.assertIn("it also failed on", self.apply(self.spec(2, command=["/no/such/program"]), "--wait", status=1))
        self.assertEqual(self.versions(), [1] * 3)

    def test_at_its_deadline_a_rollout_pauses_with_an_alert_if_so_configured(self):
        self.place(self.spec(1, name="slow"))
        stuck = self.spec(2, name="slow", update={"deadline": "1s", "onFailure": "pause"},
                          restart={"elsewhere": False}, **NEVER_READY)
        self.assertRegex(self.apply(stuck, "--wait", status=1), "paused: no more instances became healthy within 1s")
        self.assertIn("within 1s", json.dumps(self.wait_alert("RolloutFailed", "slow")))
        self.wait_metric("muster_rollout_state", "slow", lambda value: value == STATES.index("failed"))
        self.assertEqual(self.versions("slow"), [1, 1, 1, 2])
        self.muster("rollout", "revert", "slow", 1)
        self.run_as([1] * 3, "slow")
        self.wait_alert("RolloutFailed", "slow", "resolved")

    def test_a_rollback_that_fails_is_paused_and_never_rolled_back(self):
        program = self.write("program", "#!/bin/sh\nexec sleep 600\n")
        program.chmod(0o755)
        self.place(self.spec(1, name="gone", replicas=1, **{**IDLE, "command": [str(program)]}))
        self.apply(self.spec(2, name="gone", replicas=1, **IDLE), "--wait")
        program.unlink()
        self.muster("rollout", "revert", "gone")
        self.assertIn("a revert is never reverted", self.reach("failed", "gone")["why"])
        self.wait_alert("RolloutFailed", "gone")
        self.assertEqual((self.versions("gone"), len(self.history("gone"))), ([2], 3))

    def test_an_old_instance_is_stopped_to_free_its_port_unless_that_is_forbidden(self):
        self.place(self.spec(1, port=8080))
        before = self.pids()
        forbidden = self.spec(2, port=8080, update={"makeRoom": False, "deadline": "500ms"})
        foreseen = self.run_muster("plan", "--apply", self.write("forbidden.yaml", forbidden))
        self.assertIn("port 8080 is taken", foreseen.stdout)
        self.assertIn("no node can take one", self.apply(forbidden, "--wait", status=1))
        self.assertEqual(self.pids(), before)
        with InstanceHistory(self.cluster) as course:
            self.apply(self.spec(3, port=8080, update={"makeRoom": True}, **SLOW), "--wait")
        self.assertEqual((course.fewest_ready(), self.versions()), (2, [3] * 3))

    def test_a_new_spec_supersedes_a_rollout_and_replaces_its_instances_first(self):
        self.place(self.spec(1))
        self.apply(self.spec(2, update=MANUAL))
        self.reach("awaits-promotion")
        with InstanceHistory(self.cluster) as course:
            self.apply(self.spec(3), "--wait")
        self.assertEqual((self.versions(), self.outcomes()), ([3] * 3, ["done", "superseded", "done"]))
        self.assertEqual(course.fewest_ready(), 3)
        kept = [[one["revision"] for one in instances if one["wanted"] == "run"] for instances in course.seen]
        self.assertEqual([one for one in kept if 2 in one and one.count(1) < 2], [])

    def test_an_exclusive_instance_stops_first_and_an_every_node_workload_is_updated_node_by_node(self):
        for name, keys, most, fewest in (("sole", {"replicas": 1, "exclusive": True}, 1, 0),
                                         ("each", {"replicas": None, "on": "every node"}, 3, 2)):
            with self.subTest(name):
                self.place(self.spec(1, name=name, **keys))
                with InstanceHistory(self.cluster, name) as course:
                    self.apply(self.spec(2, name=name, **keys), "--wait")
                running = course.counts(lambda instance: instance["phase"] in ("running", "ready", "stopping"))
                self.assertEqual((max(running), self.versions(name)), (most, [2] * most))
                self.assertGreaterEqual(course.fewest_ready(), fewest)

    def test_in_a_group_the_standby_is_replaced_first_and_the_active_member_changes_once(self):
        hooks = {hook: ["/bin/sh", "-c", f"echo {hook} $VERSION >> {self.notes}"] for hook in ("promote", "demote")}
        keys = {"name": "db", "replicas": None, "group": {"standbys": 1, **hooks}, **IDLE}
        self.place(self.spec(1, **keys))
        self.wait(lambda: self.cluster.workload("db")["active_node"], "an active member")
        self.apply(self.spec(2, **keys), "--wait")
        self.assertEqual(self.versions("db"), [2, 2])
        self.assertEqual(self.notes.read_text().splitlines(), ["promote 1", "demote 1", "promote 2"])

    def test_a_group_whose_new_members_cannot_be_promoted_is_rolled_back(self):
        def group(number, promote):
            return self.spec(number, name="db", replicas=None, **IDLE,
                             group={"standbys": 1, "promote": [promote], "demote": ["/bin/true"]})
        self.place(group(1, "/bin/true"))
        self.wait(lambda: self.cluster.workload("db")["active_node"], "an active member")
        self.assertIn("could not be made active", self.apply(group(2, "/bin/false"), "--wait", status=1))
        self.run_as([1, 1], "db")
        self.wait(lambda: self.cluster.workload("db")["active_node"], "an active member")

    def test_scaling_to_zero_does_not_finish_a_rollout_and_scaling_up_spreads_the_stable_revision(self):
        self.place(self.spec(1))
        self.apply(self.spec(2, **NEVER_READY))
        self.run_as([1, 1, 1, 2])
        self.muster("scale", "web", 0)
        self.run_as([])
        self.muster("scale", "web", 6)
        self.run_as([1] * 6 + [2])
        self.assertEqual(self.rollout()["state"], "rolling")
        self.assertEqual(sorted(one["node"] for one in self.cluster.instances("web") if one["revision"] == 1),
                         ["n1", "n1", "n2", "n2", "n3", "n3"])

    def test_a_drain_does_not_wait_for_a_promotion(self):
        self.place(self.spec(1))
        self.apply(self.spec(2, update=MANUAL))
        self.reach("awaits-promotion")
        self.addCleanup(self.muster, "node", "uncordon", "n2")
        self.muster("node", "drain", "n2", "--wait")
        self.assertNotIn("n2", self.nodes_of())
        self.assertIn(self.versions(), ([1, 1, 2], [1, 1, 1, 2]))  # a healthy canary can replace an old instance

    def test_a_node_that_is_cordoned_or_tainted_keeps_its_instance_and_does_not_block_the_rollout(self):
        keys = {"name": "each", "replicas": None, "on": "every node"}
        self.place(self.spec(1, **keys))
        self.addCleanup(self.muster, "node", "uncordon", "n2")
        self.addCleanup(self.muster, "node", "taint", "n3", "a-")
        self.muster("node", "cordon", "n2")
        self.muster("node", "taint", "n3", "a=b:NoSchedule")
        self.apply(self.spec(2, **keys), "--wait")
        self.muster("rollout", "status", "each", "--wait")
        self.assertEqual(self.versions("each"), [1, 1, 2])

    def test_a_restart_is_rolled_out_too(self):
        self.place(self.spec(1))
        before = self.pids()
        with InstanceHistory(self.cluster) as course:
            self.muster("restart", "web")
            self.reach("done")
        self.assertEqual((self.pids() & before, course.fewest_ready(), self.outcomes()), (set(), 3, ["done"] * 2))

    def test_rules_that_cannot_work_are_refused_and_the_key_is_named(self):
        for update, expected in (({"maxSurge": 0, "maxUnavailable": 0}, "update.maxSurge"),
                                 ({"deadline": "100ms"}, "update.deadline"),
                                 ({**MANUAL, "canary": 0}, "update.promote"),
                                 ({"gates": [{"metric": "errors_total"}]}, "update.gates[0]"),
                                 ({"max_parallel": 2}, "write maxSurge")):
            with self.subTest(expected):
                self.refused(self.spec(1, update=update), expected)

    def test_with_the_other_tests_done_gates_of_every_kind_have_a_result(self):
        for name, why in (("errors", r"requests_total.* is [45][.\d]*, above 1"), ("few", "workers is 3, below 4"),
                          ("hot", "cpu is .*%, above 1 ?%"), ("large", r"memory is .*%, above 0\.1 ?%"),
                          ("asked", "is 7, above 5")):
            with self.subTest(name):
                self.assertRegex(self.reach("reverted", name)["why"], why)
                self.run_as([1], name)
        self.reach("done", "passes")
        self.run_as([2], "passes")
        silent = self.reach("paused", "silent", 30)
        self.assertRegex(silent["why"], "gate absent has no data")
        self.assertEqual((silent["needs_operator"], self.versions("silent")), (True, [1, 2]))
        self.wait_alert("RolloutFailed", "silent")


class NodeFailures(Rolling, SharedCase):
    def kill_coordinator(self):
        self.cluster.kill_node(self.cluster.coordinator())

    def test_a_rollout_continues_when_the_coordinator_dies_after_the_first_new_instance(self):
        self.place(self.spec(1, constraints=ON_WORKERS))
        with InstanceHistory(self.cluster) as course:
            self.apply(self.spec(2, constraints=ON_WORKERS, update={"minReady": "500ms"}))
            self.wait(lambda: self.rollout()["healthy"], "the first new instance")
            self.kill_coordinator()
            self.assertIn(1, self.versions())
            self.assertIn("done", self.muster("rollout", "status", "web", "--wait", node="n4"))
        self.assertEqual((self.versions(), max(course.counts()), course.fewest_ready()), ([2] * 3, 4, 3))
        self.assertEqual([len(self.event_texts(f"rollout-{kind}")) for kind in ("began", "promoted", "done")], [1] * 3)

    def test_a_rollback_continues_when_the_coordinator_dies(self):
        keys = {"constraints": ON_WORKERS, "replicas": 4}
        self.place(self.spec(1, update={"minReady": "500ms"}, **keys))
        self.apply(self.spec(2, update={**MANUAL, "canary": 3, "maxSurge": 0, "maxUnavailable": 3}, **keys))
        self.reach("awaits-promotion")
        (stays,) = [one["pid"] for one in self.cluster.instances("web") if one["revision"] == 1]
        with InstanceHistory(self.cluster) as course:
            self.muster("rollout", "revert", "web")
            self.wait(lambda: self.versions().count(1) > 1, "the first instance to come back")
            self.kill_coordinator()
            self.assertIn(2, self.versions())
            self.reach("reverted")
        self.run_as([1] * 4)
        self.assertIn(stays, self.pids())
        self.assertEqual((max(course.counts()), course.fewest_ready()), (5, 4))
        self.assertEqual(self.outcomes(), ["done", "reverted", "done"])

    def bad_version(self, **keys):
        delay = f"{1200 * harness.SCALE:.0f}ms"  # three restarts must take longer than a failover
        self.put("app", conf="good")
        # Without `elsewhere: False`, a second node would try the bad version too.
        restart = {"initialDelay": delay, "maxDelay": delay, "elsewhere": False}
        self.start(reader(self.notes, update={"minReady": "500ms"}, restart=restart, **keys))
        with InstanceHistory(self.cluster, "app") as course:
            self.put("app", conf="die")
            tried = self.wait(lambda: self.noted(text="die"), "an instance to try it")[0][0]
            lost = next(one for one in self.nodes_of("app") if one not in (tried, self.cluster.coordinator()))
            self.cluster.kill_node(lost)
            self.assertIn("has failed 3 times", self.reach("reverted", "app")["why"])
        self.wait(lambda: self.cluster.settled("app") and self.contents() == ["good"] * 3, "all to be well")
        kinds = [one["kind"] for one in self.cluster.events(self.since)]
        self.assertIn("placed", kinds[kinds.index("node-failed"):kinds.index("rollout-reverted")])
        self.assertEqual(max(course.counts(lambda instance: instance["files"]["sets"]["app"] == 2)), 1)
        self.assertEqual(len({line[1] for line in self.noted(text="die")}), 1)
        self.assertEqual([one["sets"]["app"] for one in self.history("app")], [1, 2, 1])

    def test_a_bad_config_set_reaches_one_instance_and_is_rolled_back_despite_a_node_failure(self):
        self.bad_version()

    def test_with_reload_by_signal_a_bad_config_set_also_reaches_only_one_instance(self):
        self.bad_version(onFileChange={"signal": "SIGHUP"})
        self.assertEqual(len(self.noted("hup", "die")), 1)


if __name__ == "__main__":
    unittest.main()
