"""Tests checks that run on several nodes: the resulting state, the notifications and their timing, and what is
stored.
"""
import collections
import threading
import time
import unittest
from concurrent import futures

import cluster as harness
import lan
import speed
from check_targets import Targets
from checking import Checking, documents, fake_systemd
from configured import OwnCase
from receiver import Receiver

TARGET = f"{lan.NETWORK}200"
PERIOD, THRESHOLD, TIMEOUT = 1, 3, 1
SETTINGS = "failover: {flaps: 0, brake_percent: 100}\n"
ALERTS = f"""builtin_rules: false
route: {{receiver: hook}}
receivers: [{{name: hook, webhook_configs: [{{url: "http://{lan.OWN}:9093/alerts"}}]}}]
"""


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Verdicts(Checking, unittest.TestCase):
    """Three masters and the worker n4, which runs no programs as root. Notifications have their default delays."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(lan.Lan(masters=3, workers=1, settings=SETTINGS, label="verdicts"))
        with open(cls.cluster.nodes["n4"].config, "a", encoding="utf-8") as config:
            config.write("allow_root_workloads: false\n")
        cls.cluster.switch.ip(f"address add {TARGET}/24 dev {lan.BRIDGE}")
        cls.enterClassContext(fake_systemd(cls.cluster))
        cls.receiver = cls.enterClassContext(Receiver(lan.OWN, 9093))

    def setUp(self):
        self.prepare()
        self.cluster.restore()
        self.muster("alerts", "apply", "-f", self.write("alerts.yaml", ALERTS))
        self.since = self.cluster.last_event()
        self.addCleanup(self.delete_checks)
        self.addCleanup(self.cluster.restore)

    def watch_target(self, name):
        """Applies a passing check of a server that hangs while self.up is not set."""
        self.up = threading.Event()
        self.up.set()
        server = self.enterContext(Receiver(TARGET))
        self.addCleanup(self.up.set)
        server.answers["/"] = lambda _: not self.up.wait()
        self.apply_checks({name: {"httpGet": {"url": server.root}, "from": {"count": 3, "quorum": 2},
                                  "periodSeconds": PERIOD, "failureThreshold": THRESHOLD,
                                  "timeoutSeconds": TIMEOUT * harness.SCALE,
                                  "severity": "page", "labels": {"team": "web"}}}, "--wait")

    def wait_alert(self, alert, name, status="firing", **labels):
        return self.wait(lambda: self.receiver.alerts(alert, status, check=name, **labels),
                         f"{alert} of {name} to be {status}", 30)[0]

    def changes(self, name):
        return [one["kind"] for one in self.cluster.events(self.since) if one["subject"] == f"check/{name}"][1:]

    def cut_off(self, node):
        self.cluster.hosts[node].ip(f"route add {TARGET} dev lo")
        self.addCleanup(self.cluster.hosts[node].ip, f"route delete {TARGET} dev lo")

    def test_one_checker_that_is_cut_off_is_outvoted_and_two_are_not(self):
        self.watch_target("cut")
        checkers = sorted(self.votes("cut"))
        self.assertEqual(sorted(self.cluster.nodes[name].zone for name in checkers), ["a", "b", "c"])
        self.cut_off(checkers[0])
        self.wait(lambda: self.votes("cut")[checkers[0]] == "failing", "its vote")
        self.assertRegex(self.muster("checks"), rf"\ncut +http +passing .* 2/3 .* {checkers[0]}: ")
        second = time.time()
        self.cut_off(checkers[1])
        at, alert = self.wait_alert("CheckFailed", "cut")
        self.assertGreater(at - second, PERIOD * (THRESHOLD - 1), "the first alert needs the second vote")
        self.assertEqual(self.changes("cut"), ["check-failing"])
        self.assertEqual(alert["labels"], {"alertname": "CheckFailed", "check": "cut", "cluster": self.cluster.name,
                                           "severity": "page", "team": "web"})
        seen = rf"(?s){checkers[0]}: failing.*{checkers[1]}: failing.*{checkers[2]}: passing"
        self.assertRegex(alert["annotations"]["description"], seen)
        self.assertRegex(self.muster("why", "check", "cut"), seen)

    def goes_down(self, name, coordinator_dies_after=None):
        self.watch_target(name)
        coordinator, began = self.cluster.coordinator(), time.time()
        self.up.clear()
        if coordinator_dies_after is not None:
            harness.pause(coordinator_dies_after)
            self.cluster.kill_node(coordinator)
        at, _ = self.wait_alert("CheckFailed", name)
        speed.below(self, at - began, (PERIOD * THRESHOLD + TIMEOUT + 2) * harness.SCALE, "seconds until the alert")
        self.up.set()
        self.wait_alert("CheckFailed", name, "resolved")
        self.assertEqual([(one["labels"]["alertname"], one["status"]) for _, one in self.receiver.alerts(check=name)],
                         [("CheckFailed", "firing"), ("CheckFailed", "resolved")])

    @speed.limited
    def test_a_target_that_goes_down_gives_one_alert_in_time(self):
        self.goes_down("down")

    @speed.limited
    def test_an_alert_is_in_time_when_the_coordinator_dies_with_the_target(self):
        self.goes_down("together", 0)

    @speed.limited
    def test_an_alert_is_in_time_when_the_coordinator_dies_while_the_failures_are_counted(self):
        self.goes_down("meanwhile", PERIOD * (THRESHOLD - 1))

    @speed.limited
    def test_a_second_failing_check_does_not_wait_for_the_group_interval(self):
        flags = {name: self.write(name, "") for name in ("first", "second")}
        self.apply_checks({name: {"file": {"path": str(flag)}} for name, flag in flags.items()}, "--wait",
                          periodSeconds=0.1, failureThreshold=1, timeoutSeconds=10, constraints=["node == n2"])
        flags["first"].unlink()
        first, _ = self.wait_alert("CheckFailed", "first")
        flags["second"].unlink()
        second, _ = self.wait_alert("CheckFailed", "second")
        speed.below(self, second - first, 4, "seconds between the alerts")

    def test_a_checker_that_dies_is_replaced_without_an_alert(self):
        self.watch_target("replaced")
        victim = next(name for name in self.votes("replaced") if name != self.cluster.coordinator())
        self.cluster.kill_node(victim)
        self.wait(lambda: self.votes("replaced") == {name: "passing" for name in self.cluster.nodes if name != victim},
                  "three other checkers", 10)
        self.assertEqual(self.changes("replaced"), [])

    def test_uptime_survives_an_election_and_a_restart_of_all_nodes(self):
        flag = self.write("flag", "")
        self.apply_checks({"kept": {"file": {"path": str(flag)}, "periodSeconds": 0.1, "timeoutSeconds": 10}}, "--wait")
        flag.unlink()
        self.wait(lambda: self.check("kept")["uptime_24h"] < 0.5, "more downtime than uptime")
        flag.touch()
        before = self.wait_state("kept", "passing")
        for victims in ([self.cluster.coordinator()], list(self.cluster.nodes)):
            self.cluster.kill_node(*victims)
            self.cluster.restore()
            self.wait(lambda: len(self.votes("kept")) == 4, "every node to report")
            after = self.wait_state("kept", "passing")
            for window in ("uptime_24h", "uptime_30d"):
                self.assertTrue(before[window] < after[window] < 1, (before, after))
        self.assertRegex(self.muster("checks", "kept"), r"Uptime: +\d\d?\.\d\d% in 24 hours")

    def test_each_node_has_its_own_state_and_warning_and_unknown_states_fire_alerts(self):
        for node, code in (("n1", 0), ("n2", 1), ("n3", 3)):
            self.write(node, str(code))
        self.apply_checks({"each": {"exec": {"command": ["/bin/sh", "-c", f"exit $(cat {self.here}/$MUSTER_NODE)"]},
                                    "periodSeconds": 0.2, "timeoutSeconds": 10, "constraints": ["role == master"]},
                           "nowhere": {"icmp": {"host": TARGET}, "constraints": ["role == none"]}})
        self.wait_alert("CheckWarning", "each", node="n2")
        self.wait_alert("CheckUnknown", "each", node="n3")
        self.assertEqual(self.votes("each"), {"n1": "passing", "n2": "warning", "n3": "unknown"})
        self.assertIn("no node can run it", self.wait_alert("CheckUnknown", "nowhere")[1]["annotations"]["description"])
        self.assertIn("deleted", self.muster("check", "delete", "each"))
        self.wait_alert("CheckWarning", "each", "resolved")
        self.wait(lambda: self.check_metric("n2", "probe_success", "each") is None, "n2 to drop the check")

    def test_a_plugin_with_a_count_votes_and_a_unix_socket_does_not(self):
        self.apply_checks({"plugin": {"exec": {"command": ["/bin/true"]}, "from": {"count": 3}},
                           "socket": {"tcpSocket": {"socket": "/no/socket"}}})
        self.assertEqual({name: one["per_node"] for name, one in self.checks().items()},
                         {"plugin": False, "socket": True})

    def test_actions_run_on_the_affected_node_and_give_up_after_their_attempts(self):
        def script(text):
            return ["/bin/sh", "-c", text]
        flag = self.here / "flag"
        self.apply_checks({
            "repaired": {"file": {"path": str(flag)}, "onFailure": {"attempts": 1, "run": script(
                f"(while kill -0 $$; do sleep 0.1; done; sleep 0.3; echo a daemon writes; touch {flag}) &")}},
            "restarted": {"unit": {"name": "dead"}, "onFailure": {"restartUnit": "dead"}},
            "hopeless": {"file": {"path": "/no/file"}, "initialDelaySeconds": 0.2, "onFailure": {
                "run": script(f'echo "$MUSTER_NODE $MUSTER_CHECK $MUSTER_CHECK_MESSAGE" >> {self.notes}'),
                "attempts": 2, "interval": "1d"}}},
            periodSeconds=0.1, timeoutSeconds=10, on="every node", constraints=["node == n2"])
        self.wait_state("repaired", "passing")
        self.wait_state("restarted", "passing")
        self.cluster.wait_event("check-action", self.since, "check/hopeless", "given up after 2 attempts")
        self.assertEqual(self.notes.read_text(), 2 * "n2 hopeless it does not exist\n")

    def test_a_node_in_maintenance_runs_no_action_until_it_is_back(self):
        flag = self.write("flag", "")
        self.apply_checks({"paused": {"file": {"path": str(flag)}, "onFailure": {"run": ["touch", str(flag)]}}},
                          "--wait", periodSeconds=0.1, timeoutSeconds=10, constraints=["node == n2"])
        self.muster("node", "cordon", "n2")
        self.addCleanup(self.muster, "node", "uncordon", "n2")
        self.wait_state("paused", "unknown", "maintenance")
        self.wait(lambda: self.check_metric("n2", "probe_success", "paused") is None, "n2 to drop the check")
        flag.unlink()
        self.muster("node", "uncordon", "n2")
        self.wait(flag.exists, "the action")
        self.assertEqual(self.receiver.alerts("CheckUnknown", check="paused"), [])

    def test_a_node_that_forbids_programs_as_root_runs_none(self):
        note = ["/bin/sh", "-c", f"id -un >> {self.notes}"]
        self.apply_checks({"root": {"exec": {"command": note}},
                           "action": {"file": {"path": "/no/file"}, "onFailure": {"run": note}},
                           "nobody": {"exec": {"command": note}, "user": "nobody"}},
                          periodSeconds=0.2, timeoutSeconds=10, constraints=["node == n4"])
        self.wait_state("root", "unknown", "allow")
        self.wait_state("nobody", "passing")
        self.cluster.wait_event("check-action", self.since, "check/action", "allow_root_workloads")
        self.assertEqual(set(self.notes.read_text().split()), {"nobody"})

    def test_a_heartbeat_fails_without_pings_and_passes_with_one(self):
        self.apply_checks({"backup": {"heartbeat": {}, "periodSeconds": 1, "timeoutSeconds": 0.5}})
        self.assertIn("never pinged", self.wait_alert("CheckFailed", "backup")[1]["annotations"]["description"])
        self.apply_checks({"backup": {"heartbeat": {}, "periodSeconds": 3, "timeoutSeconds": 1}})
        pinged = time.time()
        self.muster("check", "ping", "backup", node="n4")
        self.cluster.wait_event("check-passing", self.since, "check/backup")
        self.assertGreater(self.wait_state("backup", "failing", "no ping since")["since_ms"] / 1000, pinged + 3.9)
        self.assertIn("no check", self.muster("check", "ping", "other", status=3))

    def test_a_failing_check_that_becomes_a_heartbeat_waits_for_its_first_ping(self):
        self.apply_checks({"changed": {"file": {"path": "/no/file"}, "failureThreshold": 1}})
        self.wait_state("changed", "failing")
        self.apply_checks({"changed": {"heartbeat": {}, "periodSeconds": 3600}})
        self.assertEqual(self.check("changed")["message"], "waiting for the first ping")


class Restarts(Checking, OwnCase):
    def test_a_restarted_agent_acts_without_a_coordinator_and_remembers_its_attempts(self):
        self.begin(3, 1)
        self.since = self.cluster.last_event()
        flag = self.write("flag", "")
        self.secret("token", "kept-from-the-disk")
        self.apply_checks({"alone": {"file": {"path": str(flag)}, "initialDelaySeconds": 0.2, "onFailure": {
                               "run": ["/bin/sh", "-c", f"echo ran >> {self.notes}"], "attempts": 2}},
                           "secret": {"httpGet": {"url": f"http://{self.cluster.network}200:1/", "httpHeaders": [
                               {"name": "X-Token", "value": {"secret": "token"}}]}}},
                          periodSeconds=0.1, timeoutSeconds=10, on="every node", constraints=["node == n4"])
        self.wait_state("alone", "passing")
        stored = self.cluster.nodes["n4"].data / "checks"
        self.wait(lambda: stored.exists() and all(name in stored.read_bytes() for name in (b"alone", b"X-Token")),
                  "the checks to be stored")
        self.assertNotIn(b"kept-from-the-disk", stored.read_bytes())
        self.cluster.kill_node("n1", "n2", "n3")
        self.cluster.kill_agent("n4")
        flag.unlink()
        self.cluster.start("n4")
        self.wait(lambda: self.notes.read_text() == 2 * "ran\n", "both attempts")
        self.wait(lambda: self.check_metric("n4", "probe_success", "secret") == 0, "the check with a secret to run")
        self.cluster.kill_agent("n4")
        self.cluster.restore()
        self.cluster.wait_event("check-action", self.since, "check/alone", "given up after 2 attempts", timeout=30)
        self.assertEqual(self.notes.read_text(), 2 * "ran\n")

    def test_nodes_repair_one_after_another(self):
        self.begin(1, 1)
        self.apply_checks({"web": {
            "exec": {"command": ["/bin/sh", "-c", f"test ! -e {self.here}/broken-$MUSTER_NODE || exit 2"]},
            "onFailure": {"run": ["/bin/sh", "-c", f"echo $MUSTER_NODE >>{self.notes}"]}}},
            "--wait", periodSeconds=0.1, timeoutSeconds=10, on="every node")
        self.wait(lambda: self.votes("web") == {"n1": "passing", "n2": "passing"}, "the check to pass on both")
        since = self.cluster.last_event()
        faults = {node: self.write(f"broken-{node}", "") for node in ("n1", "n2")}
        self.cluster.wait_event("check-action", since, "check/web", "waits for a dependency, another node")
        first, = self.wait(lambda: self.notes.exists() and self.notes.read_text().split(), "the first repair")
        faults.pop(first).unlink()
        self.wait(lambda: self.notes.read_text().split() == [first, *faults], "the second repair")

    def test_an_action_runs_only_where_its_check_has_passed_also_before_a_restart(self):
        self.begin(1, 1)
        since, flag = self.cluster.last_event(), self.write("n2", "")
        self.apply_checks({"own": {
            "exec": {"command": ["/bin/sh", "-c", f"test -e {self.here}/$MUSTER_NODE || exit 2"]},
            "onFailure": {"run": ["/bin/sh", "-c", f"echo $MUSTER_NODE >>{self.notes}; touch {flag}"]}}},
            periodSeconds=0.1, timeoutSeconds=10, on="every node")
        self.cluster.wait_event("check-action", since, "check/own", "has never passed on this node")
        self.wait(lambda: self.votes("own")["n2"] == "passing", "the check to pass on n2")
        self.cluster.stop("n2")
        flag.unlink()
        self.cluster.start("n2")
        self.wait(flag.exists, "the action on n2")
        self.assertEqual(self.notes.read_text(), "n2\n")


class Steady(Checking, unittest.TestCase):
    def assert_all_pass(self, count):
        """Compares counts, because the diff of two long lists can take hours."""
        results = self.results(60).values()
        self.assertEqual(collections.Counter((one["state"], one["message"]) for one in results),
                         {("passing", ""): count})

    def test_more_slow_targets_than_a_node_can_ask_at_once_all_pass(self):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=1, workers=0, label="crowded"))
        agent = self.cluster.command(self.cluster.nodes["n1"])
        self.cluster.command = lambda _: ["prlimit", "--nofile=1024", *agent]  # 64 probes at once
        self.cluster.start().wait_whole()
        server = self.enterContext(Receiver(self.cluster.network + "200"))
        server.answers["/"] = lambda _: harness.pause(1) or False
        self.apply_checks({f"c{i}": {} for i in range(150)}, httpGet={"url": server.root}, failureThreshold=1,
                          periodSeconds=3600, timeoutSeconds=30)
        self.assert_all_pass(150)

    def test_ten_thousand_steady_checks_cause_no_writes(self):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=3, workers=0, label="steady")).start()
        targets = self.enterContext(Targets(self.cluster.network + "200"))
        self.cluster.wait_whole()
        keys = {"httpGet": {"url": targets.url("/ok")}, "from": {"count": 1}, "periodSeconds": 5 * harness.SCALE,
                "timeoutSeconds": 30}

        def post(first):
            text = documents({f"c{i}": keys for i in range(first, first + 250)})
            self.wait(lambda: harness.request(self.cluster.nodes[self.cluster.coordinator()].address, "POST",
                                              "/v1/checks", text, timeout=60).status == 200, "checks to be stored", 120)
        with futures.ThreadPoolExecutor(20) as pool:
            list(pool.map(post, range(0, 10_000, 250)))
        self.assert_all_pass(10_000)
        before, served = self.check("c0"), targets.requests()
        self.cluster.wait_for(lambda: targets.requests() > served + 20_000, "two more runs of each", 60, 0.2)
        after = self.check("c0")
        self.assertEqual(after["index"], before["index"])
        self.assertGreater(after["nodes"][0]["ran_at_ms"], before["nodes"][0]["ran_at_ms"])


if __name__ == "__main__":
    unittest.main()
