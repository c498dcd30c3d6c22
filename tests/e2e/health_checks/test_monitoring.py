"""Tests checks: partial failure, dependencies, pings from jobs, planned downtime and the public status page."""
import contextlib
import datetime
import http.client
import itertools
import json
import os
import pathlib
import re
import subprocess
import time
import unittest

import cluster as harness
import speed
from browser import Browser
from checking import Checking
from receiver import Receiver
from system import HTTP

PAGE_PORT = 7949
QUICK = {"periodSeconds": 0.1, "timeoutSeconds": 10}


def thread_times(pid):
    """Returns {thread: (seconds on a CPU, seconds spent waiting for a CPU)}."""
    times = {}
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # the thread has ended
            times[thread] = [int(word) / 1e9 for word in (thread / "schedstat").read_text().split()[:2]]
    return times


def cpu_wait_since(before, pid):
    """Returns how long the busiest thread has waited for a CPU since thread_times() returned `before`."""
    return max(((ran - before[thread][0], waited - before[thread][1])
                for thread, (ran, waited) in thread_times(pid).items() if thread in before), default=(0, 0))[1]


class Monitoring(Checking, unittest.TestCase):
    """Three masters, and the worker n4, which serves the status page."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(harness.Cluster(masters=3, workers=1, label="watch"))
        cls.server = cls.cluster.nodes["n4"]
        with open(cls.server.config, "a", encoding="utf-8") as config:
            config.write(f"status_page: {{listen: '{cls.server.address}:{PAGE_PORT}', title: 'Tea & <Co>'}}\n")
        cls.receiver = cls.enterClassContext(Receiver())

    def setUp(self):
        self.prepare()
        self.cluster.restore()
        self.muster("alerts", "apply", "-f", self.write("alerts.yaml", json.dumps({
            "builtin_rules": False, "route": {"receiver": "hook", "group_wait": "0s", "group_by": ["..."]},
            "receivers": [{"name": "hook", "webhook_configs": [{"url": self.receiver.url}]}],
            "time_intervals": [{"name": "always", "time_intervals": [{"weekdays": ["sunday:saturday"]}]}]})))
        self.addCleanup(self.delete_checks)
        self.addCleanup(self.cluster.restore)

    def flag_check(self, name, **keys):
        """Applies a check that passes while a file exists. Returns that file."""
        flag = self.write(f"{name}.flag", "")
        self.apply_checks({name: {"file": {"path": str(flag)}, "constraints": ["node == n2"], **QUICK, **keys}},
                          "--wait")
        return flag

    def notified(self, name, alert="CheckFailed"):
        return self.wait(lambda: self.receiver.alerts(alert, "firing", check=name), f"{alert} of {name}", 40)

    def problems(self):
        listed = self.cluster.get("/v1/problems", self.cluster.coordinator())
        return [one for one in listed["problems"] + listed["notes"] if one["kind"].startswith("check-")]

    def page(self, path="/", method="GET"):
        return harness.request(self.server.address, method, path, port=PAGE_PORT, timeout=10)

    def test_a_failed_check_quotes_the_answer_without_secrets_or_further_writes(self):
        self.receiver.answers["/shop"] = lambda asked: asked.answer(
            503, f"no database for {asked.headers['X-Key']}, request {len(self.receiver.at('/shop'))}".encode())
        self.secret("shop-key", "s3cret-key")
        self.apply_checks({"quoted": {**QUICK, "periodSeconds": 0.2, "publicName": "Shop", "from": {"count": 1},
                                      "httpGet": {"url": self.receiver.root + "/shop", "httpHeaders": [
                                          {"name": "X-Key", "value": {"secret": "shop-key"}}]}}})
        cause = self.notified("quoted")[0][1]["annotations"]["cause"]
        self.assertRegex(cause, r"status 503: no database for <secret>, request \d+$")
        self.wait(lambda: b"Down since" in self.page().body, "the outage to be shown")
        self.assertNotRegex(self.page().body.decode(), "database|status 503")
        first = self.check("quoted")["nodes"][0]

        def later_report():
            report = self.check("quoted")["nodes"][0]
            return report["ran_at_ms"] > first["ran_at_ms"] and report
        self.assertEqual(self.wait(later_report, "a later report")["message"], first["message"])

    def test_a_ping_counts_whatever_the_size_of_its_body(self):
        self.apply_checks({"backup": {"heartbeat": {}, "periodSeconds": 3600}})
        for event, state, options in (("failure", "failing", ["-H", "Expect:"]),
                                      ("success", "passing", ["-H", "Transfer-Encoding: chunked"]),
                                      ("failure", "failing", ["-H", "Expect: 100-continue"])):
            end = f"the end with {options[1]}"
            subprocess.run(["curl", "-sSf", "--noproxy", "*", "--data-binary", "@-", *options,
                            f"http://{self.server.address}:{HTTP}/v1/checks/backup/ping?event={event}"],
                           input=("é" * 10**7 + f"\n{end}\n").encode(), stdout=subprocess.DEVNULL, check=True)
            self.assertNotIn("?", self.wait_state("backup", state, f"éé {end}")["message"])
        with open("/dev/zero", "rb") as endless:  # curl may see the connection close before the answer
            subprocess.run(["curl", "-s", "--noproxy", "*", "-X", "POST", "-T", "-",
                            f"http://{self.server.address}:{HTTP}/v1/checks/backup/ping"],
                           stdin=endless, stdout=subprocess.DEVNULL, check=False, timeout=60 * harness.SCALE)
        self.wait_state("backup", "passing")

    def test_a_site_that_fails_every_second_request_is_failing(self):
        site, turns = self.enterContext(Receiver()), itertools.cycle((200, 500))
        site.answers["/"] = lambda handler: handler.answer(next(turns))
        self.apply_checks({"half": {"httpGet": {"url": site.root}, "from": {"count": 1}, "labels": {"team": "web"},
                                    "failedRuns": {"window": 20, "warning": "20%", "failing": "40%"}, **QUICK}})
        self.assertIn("many recent runs failed", self.notified("half")[0][1]["annotations"]["description"])
        failing_at = self.cluster.last_event()
        self.wait(lambda: 0.4 < (self.check("half")["good_runs_24h"] or 0) < 0.6, "half of the runs to be good")
        self.assertRegex(self.muster("checks"), r"GOOD RUNS.*RECENT(?s:.*)half .* [45]\d[.\d]*%")
        self.assertEqual([one for one in self.cluster.events(failing_at) if one["subject"] == "check/half"], [])
        self.assertEqual([one["name"] for one in self.cluster.get("/v1/checks?names=half,other")["checks"]], ["half"])
        self.assertEqual(self.check_metric(self.cluster.coordinator(), "muster_check_labels", "half", team="web"), 1)

    def test_a_daily_check_is_repeated_at_once_when_it_fails(self):
        self.apply_checks({"daily": {"file": {"path": "/no/file"}, "periodSeconds": 86400, "retrySeconds": 0.2}})
        self.notified("daily")

    def test_only_the_gateway_alerts_although_it_fails_later_and_recovers_earlier(self):
        gateway, behind = self.flag_check("gateway"), self.flag_check("behind", dependsOn=["gateway"])
        self.assertIn("cycle", self.muster("apply", "-f", self.write(
            "cycle.yaml", "{kind: Check, name: gateway, file: {path: /}, dependsOn: [behind]}"), status=1))
        self.assertIn("behind", self.muster("check", "delete", "gateway", status=1))
        behind.unlink()
        self.wait_state("behind", "failing")
        gateway.unlink()
        self.notified("gateway")
        self.wait(lambda: [one["title"] for one in self.problems()] == ["check gateway is failing"], "one problem")
        self.assertIn("behind", json.dumps(self.problems()[0]["affected"]))
        gateway.touch()
        recovered = self.wait_state("gateway", "passing")["since_ms"] / 1000
        self.assertGreater(self.notified("behind")[0][0], recovered + 10, "it alerts only when it goes on failing")

    def test_a_job_reports_its_start_and_its_failure(self):
        self.apply_checks({"job": {"heartbeat": {"schedule": "30 2 1 1 *", "timeZone": "Europe/Berlin"},
                                   "timeoutSeconds": 1}})
        self.muster("check", "ping", "job", "--fail", "--message", "disk full")
        self.assertIn("disk full", self.notified("job")[0][1]["annotations"]["description"])
        self.muster("check", "ping", "job")
        self.wait_state("job", "passing")
        self.muster("check", "ping", "job", "--start")
        self.wait_state("job", "failing", "start")

    def test_an_outage_during_planned_downtime_is_muted_and_costs_no_uptime(self):
        flags = [self.flag_check(name) for name in ("once", "recurring", "later")]
        self.muster("silence", "add", "--downtime", "check=once", "--for", "1h")
        self.muster("silence", "add", "--during", "always", "check=recurring")
        self.muster("silence", "add", "--downtime", "check=later", "--start", "2099-01-31 02:00", "--for", "1h")
        self.assertIn("during always", self.muster("silence", "list"))
        self.assertIn("never", self.run_muster("silence", "add", "--during", "never", "check=once").stderr)
        for flag in flags:
            flag.unlink()
        self.notified("later")
        self.wait(lambda: self.check("later")["uptime_24h"] < 0.9, "the unplanned outage to count")
        for name in ("once", "recurring"):
            check = self.wait_state(name, "failing")
            self.assertEqual((check["in_downtime"], check["uptime_24h"]), (True, 1), name)
            self.assertEqual(self.receiver.alerts(check=name), [])
        self.wait(lambda: len(self.problems()) == 3, "all three to be listed")
        self.assertEqual({one["title"]: one["severity"] for one in self.problems()}, {
            "check later is failing": "critical",
            **{f"check {name} is failing during planned downtime": "note" for name in ("once", "recurring")}})
        self.assertIn("planned downtime recurs", self.muster("alerts", "apply", "-f", self.write(
            "other.yaml", "builtin_rules: false"), status=1))

    def test_after_planned_downtime_a_check_runs_at_once_and_only_a_new_failure_counts(self):
        rarely = {"periodSeconds": 3600, "retrySeconds": 3600, "failureThreshold": 1}
        flags = {name: self.flag_check(name, publicName=name, **rarely) for name in ("repaired", "broken")}
        for name, flag in flags.items():
            flag.unlink()
            self.muster("silence", "add", "--downtime", f"check={name}", "--for", f"{round(5 * harness.SCALE)}s")
            self.assertTrue(self.wait_state(name, "failing")["in_downtime"])
            if name == "repaired":
                flag.touch()
        self.assertEqual(self.receiver.alerts(check="broken"), [])
        self.notified("broken")
        self.assertEqual(self.wait_state("repaired", "passing")["uptime_24h"], 1)
        self.assertEqual(self.receiver.alerts(check="repaired"), [])
        self.wait(lambda: b"broken</h3><p class=quiet>Down since" in self.page().body, "the outage to be shown")
        self.assertEqual(re.findall(rb"repaired</h3><p class=quiet>(\w+)", self.page().body), [b"Planned"])

    def test_a_workload_that_is_down_during_planned_downtime_is_only_a_note(self):
        flag = self.write("up", "")
        self.addCleanup(self.cluster.remove, "shop")
        self.muster("apply", "--wait", "-f", self.write("shop.yaml", json.dumps({
            "name": "shop", "command": ["/bin/sh", "-c", f"while test -e {flag}; do sleep 0.1; done; exit 1"]})))
        self.muster("silence", "add", "--downtime", "workload=shop", "--for", "1h")
        os.unlink(flag)
        self.wait(lambda: re.search("note +shop .* during planned downtime", self.muster("status")), "the note")

    def test_a_check_behind_a_workload_that_is_down_is_part_of_its_problem(self):
        check = {"kind": "Check", "name": "front", "file": {"path": "/no/file"}, "dependsOn": ["back"], **QUICK}
        self.addCleanup(self.cluster.remove, "back")
        self.muster("apply", "-f", self.write("both.yaml", json.dumps(check) + "\n---\n" + json.dumps(
            {"name": "back", "command": ["/bin/false"]})))
        self.wait(lambda: re.search(r"back keeps crashing(?s:.*)front", self.muster("status")), "one problem")
        self.assertEqual(self.problems(), [])
        self.cluster.remove("back")
        self.apply_checks({"front": check})
        self.wait(lambda: [one["title"] for one in self.problems()] == ["check front is failing"], "its own problem")

    def test_the_status_page_shows_only_what_is_public_and_is_accessible(self):
        flag = self.flag_check("private-shop", publicName="<b>Shop</b>", labels={"team": "private-team"})
        self.flag_check("private-only")
        self.flag_check("private-mail", publicName="Mail " + 40 * "W")
        self.cluster.apply(self.cluster.spec("private-web", 1, publicName="Web site"))
        self.addCleanup(self.cluster.remove, "private-web")
        self.wait(lambda: self.cluster.settled("private-web"), "the workload")
        self.muster("silence", "add", "--downtime", "check=private-mail", "--for", "1h", "--comment", "private-why")
        flag.unlink()
        self.wait(lambda: b"Down since" in self.page().body, "the outage to be shown")
        source = self.page().body.decode()
        self.assertNotRegex(source, rf"private|\bn[1-4]\b|127\.|exist|{self.cluster.name}|<script|muster")
        self.assertEqual([self.page("/v1/checks").status, self.page("/", "POST").status], [404, 405])
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(f"http://{self.server.address}:{PAGE_PORT}/")
        self.assertEqual(browser.texts("h1") + browser.texts(".summary"), ["Tea & <Co>", "Some services are down"])
        self.assertEqual(browser.texts("div.row"),
                         ["<b>Shop</b> Outage", f"Mail {40 * 'W'} Maintenance", "Web site Operational"])
        for width, scheme in itertools.product((390, 1280), ("light", "dark")):
            browser.size(width)
            browser.scheme(scheme)
            self.assertEqual(browser.barriers(), [], (width, scheme))
            self.assertLessEqual(browser.run("return document.documentElement.scrollWidth"), width)
            browser.picture(self.cluster.binary, f"status-{width}-{scheme}")
        self.assertEqual((len(browser.asked()), browser.complaints()), (1, []))

    @speed.limited
    def test_the_status_page_answers_a_thousand_requests_a_second(self):
        def earlier_alerts_are_resolved():
            last = {one["fingerprint"]: one["status"] for _, one in self.receiver.alerts() if "check" in one["labels"]}
            return "firing" not in last.values()
        # The delivery of a resolution is a write, which would change the index.
        self.wait(earlier_alerts_are_resolved, "the alerts of earlier tests to be resolved", 40)
        self.flag_check("steady", publicName="Steady")
        self.wait(lambda: b"Steady" in self.page().body, "the page")
        index, began = self.check("steady")["index"], time.monotonic()
        before = {pid: thread_times(pid) for pid in (os.getpid(), self.server.agent.pid)}
        client = http.client.HTTPConnection(self.server.address, PAGE_PORT, timeout=10)
        self.addCleanup(client.close)
        for _ in range(3000):
            client.request("GET", "/")
            self.assertIn(b"Steady", client.getresponse().read())
        elapsed = time.monotonic() - began
        # The time in which other programs keep the client or the server off the CPUs does not count.
        waited = sum(cpu_wait_since(times, pid) for pid, times in before.items())
        speed.below(self, elapsed - waited, 3 * harness.SCALE, f"{elapsed} s, of which {waited} s without a CPU")
        self.assertEqual(self.check("steady")["index"], index)

    def test_without_a_quorum_a_ping_is_kept_and_the_status_page_is_marked_out_of_date(self):
        self.apply_checks({"kept": {"heartbeat": {}, "periodSeconds": 3600, "publicName": "Backup"}})
        self.wait(lambda: b"Backup" in self.page().body, "the page")
        self.cluster.kill_node("n1", "n2")
        pinged = time.time()
        self.muster("check", "ping", "kept", node="n4")
        self.wait(lambda: b"out of date" in self.page().body, "the page to say so", 40)
        self.assertIn(b"Backup", self.page().body)
        self.cluster.restore()
        self.wait_state("kept", "passing")
        stored = datetime.datetime.fromisoformat(self.check("kept")["pinged_at"])
        self.assertAlmostEqual(stored.timestamp(), pinged, delta=10)
        self.wait(lambda: b"out of date" not in self.page().body, "the page to be current")


if __name__ == "__main__":
    unittest.main()
