"""Tests cordon, drain, unmanage and group switch, and the predictions of `muster plan`."""
import json
import os
import signal
import subprocess
import time

import cluster as harness
from shared import ClusterCase

ON_WORKERS = ["role == worker"]
UNRELATED = ("node-suspected", "alert-resolved")  # events that can come at any time, also from an earlier test


class OperatorCase(ClusterCase):
    def muster(self, *words, status=0, **how):
        done = self.cluster.muster(*words, **{"timeout": 40, **how})
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def maintain(self, verb, name, *more, **how):
        self.addCleanup(self.cluster.wait_for, lambda: self.cluster.muster("node", "uncordon", name).returncode == 0,
                        f"{name} to be uncordoned", 20, 0.1)
        return self.muster("node", verb, name, *more, **how)

    def apply(self, name, **keys):
        file = self.cluster.directory / f"{name}.yaml"
        file.write_text(self.cluster.spec(name, **keys))
        return self.muster("apply", "-f", file, "--wait")

    def sleeper(self, name, **keys):
        return self.apply(name, **{"replicas": 1, "command": ["/bin/sleep", "600"], "port": None, "readiness": None,
                                   "liveness": None, "constraints": ON_WORKERS, **keys})

    def group(self, name, **hooks):
        return self.sleeper(name, replicas=None, lease="6s", group={
            "standbys": 1, "promote": ["/bin/true"], "demote": ["/bin/true"], **hooks})

    def node_of(self, name):
        (node,) = self.nodes_of(name)
        return node

    @staticmethod
    def other_worker(node):
        return "n5" if node == "n4" else "n4"

    def wait(self, condition, what, timeout=20):
        return self.cluster.wait_for(condition, what, timeout, 0.05)

    def alerts(self, name):
        listed = self.cluster.get("/v1/alerts", self.cluster.coordinator())["alerts"]
        return [one for one in listed if one["labels"]["alertname"] == name]

    def metrics(self):
        return harness.request(self.cluster.nodes[self.cluster.coordinator()].address, "GET", "/metrics").body.decode()

    def plan(self, *words, **how):
        return json.loads(self.muster("plan", *words, "-o", "json", **how))

    @staticmethod
    def steps(plan, *actions):
        return [(one["action"], one["workload"], one["node"]) for one in plan["steps"] if one["action"] in actions]


class Maintenance(OperatorCase):
    def test_a_drain_starts_a_replacement_first_but_stops_an_exclusive_instance_first(self):
        self.apply("web", replicas=1, constraints=ON_WORKERS)
        node = self.node_of("web")
        other = self.other_worker(node)
        self.maintain("cordon", other)
        marks = self.cluster.directory / "marks"
        # The program exits slowly. A drain is complete when the processes have exited, not when they were signalled.
        self.sleeper("only", exclusive=True, lease="6s", command=["/bin/sh", "-c", f"""
            trap 'sleep 0.7; echo end >> {marks}; exit' TERM; echo begin >> {marks}; while :; do sleep 0.05; done"""])
        self.assertEqual(self.node_of("only"), node)
        self.assertRegex(self.muster("workloads", "only"), rf"{node} +ready .* exclusive ")
        self.muster("node", "uncordon", other)
        predicted = self.plan("--drain", node, node=other)
        self.assertCountEqual(self.steps(predicted, "place", "stop"), [
            ("place", "web", other), ("stop", "web", node), ("place", "only", other), ("stop", "only", node)])
        self.assertEqual(self.cluster.node_records()[node]["maintenance"], "none")
        with harness.Sampler(self.cluster, "web") as seen:
            output = self.maintain("drain", node, "--deadline", "5m", "--wait", node=other)
            self.assertEqual(self.cluster.processes(node=node), [])
        self.assertIn(f"{node} is drained", output)
        self.assertEqual(seen.fewest_ready(), 1)
        self.assertEqual((self.node_of("web"), self.node_of("only")), (other, other))
        self.wait(lambda: marks.read_text().split() == ["begin", "end", "begin"], "one after the other")
        self.assertRegex(self.muster("nodes"), rf"\n{node} .* draining by 2")
        self.assertIn(f'muster_node_maintenance{{member="{node}",mode="draining"}} 1', self.metrics())

    def test_a_coordinator_that_is_drained_hands_over_without_a_notification(self):
        leader, since = self.cluster.coordinator(), time.time()
        self.assertTrue(self.plan("--drain", leader)["new_coordinator"])
        self.maintain("drain", leader, "--wait", node="n4")
        new = self.wait(self.cluster.coordinator, "a coordinator")
        self.assertNotEqual(new, leader)
        about = [one for one in self.alerts("CoordinatorChanged") if one["labels"]["from"] == leader]
        self.assertEqual({one["silenced_by"] for one in about}, {"maintenance"})
        self.assertEqual(self.receiver.alerts("CoordinatorChanged", "firing", since, **{"from": leader, "to": new}), [])

    def test_a_master_that_has_not_applied_the_drain_yet_does_not_report_it_as_cancelled(self):
        # Repeats a race: during the handover, the other master has usually not applied the drain yet.
        for _ in range(3):
            leader = self.wait(self.cluster.coordinator, "a coordinator")
            other = next(node.name for node in self.cluster.masters() if node.name != leader)
            self.maintain("drain", leader, "--wait", node=other)
            self.muster("node", "uncordon", leader)
            self.cluster.wait_whole()

    def test_the_only_node_that_can_run_an_instance_keeps_it_until_the_drain_deadline(self):
        self.sleeper("bound", constraints=["node == n4"])
        (process,) = self.cluster.processes("bound")
        predicted = self.plan("--drain", "n4", "--deadline", "5m")
        self.assertEqual([(one["action"], round(one["at_seconds"])) for one in predicted["steps"]], [("stop", 300)])
        self.assertIn("bound would not fit: n5: ", self.muster("plan", "--drain", "n4"))
        waiting = subprocess.Popen(
            [self.cluster.binary, "--address", f"{self.cluster.nodes['n1'].address}:{harness.HTTP}", "node", "drain",
             "n4", "--wait"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=self.cluster.environment())
        self.addCleanup(waiting.kill)
        self.wait(lambda: self.cluster.workload("bound")["unplaceable"], "bound to find no other node")
        self.muster("node", "uncordon", "n4")
        self.assertIn("was cancelled", waiting.communicate(timeout=20 * harness.SCALE)[1])
        self.assertEqual(waiting.returncode, 1)
        self.assertEqual(self.cluster.processes("bound"), [process])
        began = time.monotonic()
        output = self.maintain("drain", "n4", "--deadline", "1500ms", "--wait", status=1)
        self.assertGreater(time.monotonic() - began, 1.5)
        self.assertIn("bound is still on n4", output)
        self.assertIn("not all work of n4 is ready elsewhere", output)
        self.assertEqual(self.cluster.processes("bound"), [])
        self.muster("node", "uncordon", "n4")
        self.wait(lambda: self.cluster.settled("bound"), "bound to run again")

    def test_a_drain_succeeds_with_a_note_if_only_a_standby_has_no_other_node(self):
        self.sleeper("db", replicas=None, lease="6s", constraints=["node != n1", "node != n2"],
                     group={"standbys": 2, "promote": ["/bin/true"], "demote": ["/bin/true"]})
        output = self.maintain("drain", self.cluster.workload("db")["active_node"], "--wait")
        self.assertRegex(output, r"(?s)is drained.*note: db")
        self.assertEqual(self.cluster.workload("db")["ready"], 2)

    def test_a_failed_node_is_not_drained_while_its_work_runs_nowhere(self):
        self.sleeper("db", constraints=["node == n4"])
        self.cluster.kill_node("n4")
        self.wait(lambda: self.cluster.workload("db")["unplaceable"], "db to find no node")
        self.assertIn("db cannot be placed", self.maintain("drain", "n4", "--wait", status=1))

    def test_a_cordon_keeps_running_instances_survives_a_node_failure_and_silences_its_alert(self):
        self.sleeper("old", constraints=["node == n4"])
        (process,) = self.cluster.processes("old")
        self.assertIn("nothing new is placed there", self.maintain("cordon", "n4"))
        self.sleeper("new", replicas=3)
        self.assertEqual(set(self.nodes_of("new")), {"n5"})
        self.assertEqual(self.cluster.processes("old"), [process])
        since = time.time()
        self.cluster.kill_node("n4")
        self.assertEqual(self.wait(lambda: self.alerts("NodeFailed"), "n4 to fail")[0]["silenced_by"], "maintenance")
        self.assertRegex(self.muster("alerts"), r"NodeFailed .* maintenance +silenced +\w+ +node n4 failed")
        self.wait(lambda: self.receiver.alerts("WorkloadUnplaceable", "firing", since, workload="old"), "another alert")
        self.assertEqual(self.receiver.alerts("NodeFailed", "firing", since), [])
        self.cluster.start("n4").wait_whole(workloads=False)
        self.assertEqual(self.cluster.node_records()["n4"]["maintenance"], "cordoned")
        self.assertEqual(self.cluster.processes("old"), [])

    def test_unmanaged_workloads_are_not_probed_restarted_or_moved(self):
        well, asked = self.cluster.directory / "well", self.cluster.directory / "asked"
        well.touch()
        self.sleeper("db", liveness={"exec": {"command": ["/bin/sh", "-c", f"echo >> {asked}; test -e {well}"]},
                                     "periodSeconds": 0.1, "timeoutSeconds": 5, "failureThreshold": 1})
        (process,) = (one for one in self.cluster.processes("db") if one.instance)  # a probe has no instance ID
        self.wait(asked.exists, "db to be probed")
        self.assertIn("neither probed, restarted nor moved", self.muster("unmanage", "db"))
        self.assertIn("db is not managed", self.muster("workloads"))
        self.assertIn('muster_workload_unmanaged{workload="db"} 1', self.metrics())

        def left_alone():
            before = asked.stat().st_size
            time.sleep(0.5 * harness.SCALE)
            return asked.stat().st_size == before
        self.wait(left_alone, "the probes to end")
        well.unlink()
        self.assertIn(f"db is not managed, and stays on {process.node}",
                      self.maintain("drain", process.node, "--wait", status=1))
        self.assertTrue(left_alone())
        self.assertEqual(self.cluster.processes("db"), [process])
        self.muster("node", "uncordon", process.node)
        os.kill(process.pid, signal.SIGKILL)
        time.sleep(0.7)  # three times the instance's backoff
        self.assertEqual(self.cluster.processes("db"), [])
        well.touch()
        self.muster("manage", "db")
        self.wait(lambda: self.cluster.settled("db"), "db to run again")
        self.assertFalse(left_alone())

    def test_a_change_to_an_unmanaged_workload_reports_what_it_waits_for(self):
        self.sleeper("db")
        self.muster("unmanage", "db")
        self.assertIn("`muster manage db`", self.muster("restart", "db"))
        file = self.cluster.directory / "db.yaml"
        file.write_text(file.read_text().replace("600", "601"))
        self.assertIn("`muster manage db`", self.muster("apply", "-f", file))

    def test_a_group_switch_fires_no_alert_and_a_failover_alerts_until_it_is_acknowledged(self):
        self.assertIn("active on ", self.group("db"))
        first = self.cluster.workload("db")["active_node"]
        second = self.other_worker(first)
        self.assertIn('muster_workload_active{workload="db"} 1', self.metrics())
        self.assertIn("db has no copy on n1", self.muster("group", "switch", "db", "n1", status=1))
        self.muster("group", "switch", "db", second)
        self.wait(lambda: self.cluster.workload("db")["active_node"] == second, "the standby to be active")
        self.assertIn(f"{second}(active)", self.muster("workloads"))
        self.assertRegex(self.muster("workloads", "db"), rf"{first} +ready .* standby ")
        self.assertEqual(self.alerts("GroupFailedOver"), [])
        predicted = self.plan("--node-fails", second)
        self.assertEqual(self.steps(predicted, "activate"), [("activate", "db", first)])
        self.assertEqual([one["ready_seconds"] for one in predicted["steps"] if one["action"] == "activate"], [6.1])
        since = time.time()
        os.kill(self.cluster.processes("db", second)[0].pid, signal.SIGKILL)
        self.wait(lambda: self.receiver.alerts("GroupFailedOver", "firing", since, workload="db"), "the alert")
        self.assertIn(f"failed over to {first}", self.muster("workloads", "db"))
        self.assertIn("1 failover of db acknowledged", self.muster("acknowledge", "workload", "db"))
        self.wait(lambda: self.receiver.alerts("GroupFailedOver", "resolved", since, workload="db"), "its end")
        self.assertEqual(self.cluster.workload("db")["setbacks"], [])

    def test_wrong_commands_are_refused_and_change_nothing(self):
        self.sleeper("plain")
        last = self.cluster.last_event()
        for words, status, why in (
                ("node drain n99", 3, "n99"), ("node cordon N/1", 3, "N/1"), ("node uncordon n99", 3, "n99"),
                ("node drain n4 --deadline soon", 2, "--deadline"), ("node drain n4 --deadline 0s", 1, "deadline"),
                ("node drain n4 --deadline 721h", 1, "720h"), ("unmanage none", 3, "none"), ("manage ../x", 3, "../x"),
                ("acknowledge workload none", 3, "none"), ("acknowledge node n99", 3, "n99"),
                ("acknowledge", 2, "workload or node"), ("brake release", 1, "not engaged"),
                ("group switch plain n4", 1, "no standbys"), ("group switch plain N!", 1, "a node's name"),
                ("plan", 2, "--node-fails"), ("plan --node-fails n99", 3, "n99"), ("plan --zone-fails z", 3, "zone"),
                ("plan --drain n99", 3, "n99"), ("plan --drain n4 --node-fails n5", 2, "excludes"),
                ("plan --drain n4 --deadline 900h", 1, "720h"), ("plan --apply /no/such", 78, "/no/such")):
            with self.subTest(words=words):
                self.assertIn(why, self.muster(*words.split(), status=status))
        self.assertEqual([one for one in self.cluster.events(last) if one["kind"] not in UNRELATED], [])


class WhatIf(OperatorCase):
    def test_the_plan_for_a_node_failure_matches_what_happens(self):
        self.apply("web", replicas=3)
        node = self.worker_with()
        self.sleeper("bound", constraints=[f"node == {node}"])
        self.sleeper("only", exclusive=True, lease="6s", constraints=[f"node != {node}"])
        last = self.cluster.last_event()
        plans = [self.plan("--node-fails", node, node=asked) for asked in self.cluster.nodes]
        self.assertEqual([one["steps"] for one in plans], 5 * [plans[0]["steps"]])
        self.assertCountEqual(self.steps(plans[0], "lose"), [("lose", "web", node), ("lose", "bound", node)])
        self.assertEqual([(one["workload"], one["already"]) for one in plans[0]["unplaceable"]], [("bound", False)])
        (placed,) = [one for one in plans[0]["steps"] if one["action"] == "place"]
        self.assertEqual((placed["at_seconds"], placed["timed_by"]), (0.8, "copies"))
        self.assertGreater(placed["ready_seconds"], 0.8)
        self.assertRegex(self.muster("plan", "--node-fails", node), rf"0.8s +place +web +\d+ +{placed['node']} ")
        holder = self.node_of("only")
        (moved,) = [one for one in self.plan("--node-fails", holder)["steps"]
                    if (one["action"], one["workload"]) == ("place", "only")]
        self.assertGreaterEqual(moved["ready_seconds"], 6.06)
        self.assertEqual(self.plan("--zone-fails", "a")["failed"], ["n1", "n4"])
        masters = [name for name in ("n1", "n2", "n3") if name != holder][:2]
        dark = self.plan("--node-fails", masters[0], "--node-fails", masters[1])
        self.assertTrue(dark["quorum_lost"])
        self.assertEqual(self.steps(dark, "place", "stop"), [("stop", "only", holder)])
        self.assertEqual([one for one in self.cluster.events(last) if one["kind"] not in UNRELATED], [])
        self.cluster.kill_node(node)
        event = self.cluster.wait_event("placed", last)
        self.assertIn(f"instance {placed['instance']} of web on {placed['node']} placed: {placed['reason']}",
                      event["text"])
        self.wait(lambda: self.cluster.workload("bound")["unplaceable"] == plans[0]["unplaceable"][0]["reasons"],
                  "the reasons that were predicted")

    def test_a_plan_for_a_file_shows_the_rollout_and_the_workloads_that_would_not_fit(self):
        self.apply("web", replicas=2)
        file = self.cluster.directory / "change.yaml"
        file.write_text(self.cluster.spec("web", replicas=2, env={"NEW": "100% & more"}) + "---\n" +
                        self.cluster.spec("slow", replicas=1, port=8081, readiness={
                            "tcpSocket": {}, "initialDelaySeconds": 30, "periodSeconds": 2}) + "---\n" +
                        self.cluster.spec("huge", replicas=1, port=None, readiness=None, liveness=None,
                                          resources={"memory": "900GiB"}))
        predicted = self.plan("--apply", file, node="n5")
        self.assertEqual([action for action, name, _ in self.steps(predicted, "place", "stop") if name == "web"],
                         ["place", "stop", "place", "stop"])  # the canary first
        self.assertEqual([(one["ready_seconds"], one["timed_by"]) for one in predicted["steps"]
                          if one["workload"] == "slow"], [(32, "probes")])
        output = self.muster("plan", "--apply", file)
        self.assertRegex(output, r"huge would not fit: n1: .*memory")
        self.assertIn("32.0s*", output)
        self.assertEqual({name: one["revision"] for name, one in self.cluster.workloads().items()}, {"web": 1})
        file.write_text("---\n".join(self.cluster.spec(f"w{number}", replicas=1000) for number in range(11)))
        self.assertIn("10000 instances at most", self.muster("plan", "--apply", file, status=1))
        file.write_text(self.cluster.spec("web") + "# " + 70_000 * "x" + "\n")
        self.assertIn("at most 61440 bytes", self.muster("plan", "--apply", file, status=1))
