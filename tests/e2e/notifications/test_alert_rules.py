"""Tests that alert rules are evaluated on every node, and that the coordinator keeps the resulting alerts."""
import json
import os
import time
import unittest

import isolation
import speed
from alerting import AlertingCase, certificate, show
from observability.test_hung_mount import DEVICE, hung_mount

setUpModule = isolation.enter_shared_mounts
HTTPS = """
import http.server, os, ssl, sys
class Answer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(500 if os.path.exists(sys.argv[3]) else 200)
        self.end_headers()
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(*sys.argv[1:3])
server = http.server.HTTPServer((os.environ["MUSTER_ADDRESS"], 8443), Answer)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""


class RuleCase(AlertingCase):
    def show(self, text, node=None):
        show(self.cluster.nodes[node or self.worker], text)

    def evaluated(self, times=2, node=None):
        def count():
            return self.metric("muster_rule_evaluation_seconds_count", node or self.worker)
        before = count()
        self.wait(lambda: count() >= before + times, "the rules to be evaluated")


class Rules(RuleCase):
    def test_a_gauge_of_a_textfile_fires_after_its_for_duration_and_resolves_below_clear(self):
        self.apply(rules=[{"alert": "BackupOld", "metric": 'backup_age_seconds{job=~"db.*"}', "above": "1d",
                           "clear": "1h", "for": "1500ms", "keep_firing_for": "0s", "labels": {"severity": "critical"},
                           "annotations": {"summary": "{{job}} of {{node}} is <{{value}}> old"}}])
        self.evaluated()
        begun = time.time()
        self.show('backup_age_seconds{job="db&co"} 259200\nbackup_age_seconds{job="web"} 259200')
        fired = self.wait_alert("BackupOld")
        self.assertGreater(time.time() - begun, 1.4)
        self.assertEqual(fired["labels"], {"alertname": "BackupOld", "cluster": self.cluster.name, "job": "db&co",
                                           "node": "n2", "severity": "critical", "zone": "b"})
        self.assertEqual(fired["annotations"], {"summary": "db&co of n2 is <3.00 d> old"})
        self.show('backup_age_seconds{job="db&co"} 7200')
        self.evaluated()
        self.assertEqual(len(self.listed("BackupOld")), 1)
        self.show('backup_age_seconds{job="db&co"} 60')
        self.assertEqual(self.wait_alert("BackupOld", "resolved")["startsAt"], fired["startsAt"])

    def test_without_a_value_an_alert_stays_resolves_or_fires_as_its_missing_key_says(self):
        self.show("level 5")
        self.apply(rules=[{"alert": how.title(), "metric": "level", "above": 9 if how == "fire" else 1, "missing": how,
                           "nodes": ['role="worker"']} for how in ("keep", "end", "fire")])
        self.wait_alert("Keep")
        self.wait_alert("End")
        self.assertEqual(self.listed("Fire"), [])
        self.show("")
        self.wait_alert("End", "resolved")
        self.assertIn("no value", self.wait_alert("Fire")["annotations"]["summary"])
        self.assertEqual([one["labels"]["node"] for one in self.listed("Keep") + self.listed("Fire")], ["n2", "n2"])
        self.show("level 0")
        self.wait_alert("Keep", "resolved")
        self.wait_alert("Fire", "resolved")

    def test_series_rules_work_per_device_with_a_second_condition_and_over_the_history(self):
        self.wait(lambda: sum(value is not None for value in self.cluster.get(
            "/v1/history?series=load1&since=1m&step=1s", "n2")["series"][0]["mean"]) >= 6, "some history")
        document = [
            {"alert": "Soon", "series": "filesystem_available:*", "take": "trend", "over": "10s", "ahead": "0s",
             "below": "900TiB", "and": {"series": "filesystem_used:/", "below": "100%"}},
            {"alert": "Never", "series": "filesystem_available:*", "below": "900TiB",
             "and": [{"series": "memory_used", "take": "mean", "over": "5m", "above": "100%"}]},
            {"alert": "TooYoung", "series": "load1", "take": "trend", "over": "2h", "ahead": "1h", "above": -1e9},
            {"alert": "Unrecorded", "series": "certificate_left:/nowhere/*", "below": "14d"},
            {"alert": "Own", "metric": 'muster_members{state="alive"}', "take": "min", "over": "1m", "above": 1}]
        said = json.loads(self.muster("alerts", "preview", self.file({"rules": document}), "--node", "n2",
                                      "--since", "10m", "-o", "json"))
        self.assertEqual(([one["labels"] for one in said["alerts"]], said["left_out"]),
                         ([{"alertname": "Soon", "device": "/", "node": "n2", "zone": "b"}], ["Own"]))
        self.assertRegex(self.muster("alerts", "preview", "-f", self.files / "alerts.yaml", "--node", "n2"),
                         r"\nSoon .* now +filesystem_available of / on n2: .*\n.*\n.*no values for: Unrecorded\n")
        self.apply(rules=document)
        self.wait_alert("Own", node="n2")
        self.assertEqual([one["labels"]["device"] for one in self.listed("Soon") if one["labels"]["node"] == "n2"],
                         ["/"])
        self.assertEqual(self.listed("Never") + self.listed("TooYoung"), [])

    def test_rules_that_cannot_fire_are_reported_with_the_cause(self):
        self.show('level{disk="a"} 5\nlimit{disk="b"} 5')
        causes = {"NoMetric": ({"metric": "no_such_metric"}, "no node has the metric"),
                  "NoSample": ({"metric": 'level{disk="c"}'}, "no sample of"),
                  "NoDevice": ({"series": 'filesystem_available{fstype="nofs"}'}, "no sample of"),
                  "NoPartner": ({"metric": "level", "and": {"metric": "limit", "above": 0}}, "joined by the label"),
                  "NoNode": ({"metric": "level", "nodes": ['rack="r1"']}, "nodes"),
                  "NoValue": ({"metric": "level", "and": {"metric": "level", "below": 0}}, "both above and below")}
        self.apply(rules=[{"alert": name, "above": 1, **keys} for name, (keys, _) in causes.items()] +
                   [{"alert": "Root", "series": 'filesystem_available{mountpoint="/"}', "below": "900TiB"}])
        self.assertRegex(self.muster("alerts", "check", self.files / "alerts.yaml"), "warning: .*NoValue")
        self.assertEqual(self.wait_alert("Root", node="n2")["labels"]["device"], "/")

        def warnings():
            return self.cluster.get("/v1/alerts", self.cluster.coordinator())["warnings"]
        self.wait(lambda: len(warnings()) == len(causes) and not any("no node has" in one for one in warnings()[1:]),
                  "a warning for each")
        for name, (_, cause) in causes.items():
            self.assertRegex(self.muster("alerts"), f"{name}.*{cause}")
        self.muster("node", "label", "n2", "rack=r1")
        self.addCleanup(self.muster, "node", "label", "n2", "rack-")
        self.wait_alert("NoNode", node="n2")
        self.wait(lambda: len(warnings()) == len(causes) - 1, "that warning to go")

    def test_certificates_from_files_and_probes_and_probe_results_fire_rules(self):
        for number in range(20):  # more series than the history keeps
            pem, key = certificate(self.files, f"site{number:02}", 5 if number == 19 else 50)
        self.apply(certificates=[f"{self.files}/*"], rules=[
            {"alert": "Ends", "series": "certificate_left:*", "below": "14d", "nodes": ["node=n2"]},
            {"alert": "Fails", "series": "probe_failing:shop", "above": 0},
            {"alert": "Answers", "series": "probe_time:*", "below": "10s"}])
        self.assertIn("5.00 d", self.wait_alert("Ends", device=str(pem))["annotations"]["summary"])
        probe = {"httpGet": {"path": "/", "scheme": "HTTPS"}, "periodSeconds": 0.2}
        self.cluster.apply(self.cluster.spec(
            "shop", 1, 8443, command=["/usr/bin/python3", "-c", HTTPS, str(pem), str(key), f"{self.files}/ill"],
            readiness=probe, liveness=None, constraints=["role == worker"]))
        self.addCleanup(self.cluster.remove, "shop")
        self.wait_alert("Ends", device="shop")
        self.wait_alert("Answers", device="shop")
        self.assertEqual(len(self.listed("Ends")), 2)
        self.wait(lambda: self.cluster.settled("shop") and not self.listed("Fails"), "it to be well")
        since = time.time()
        (self.files / "ill").touch()
        self.wait_alert("Fails", since=since, device="shop", node="n2")

    @unittest.skipUnless(os.path.exists(DEVICE) and os.geteuid() == 0, f"needs {DEVICE} and root")
    def test_a_mount_that_hangs_fires_an_alert(self):
        self.apply(rules=[{"alert": "Hung", "series": "mount_hung:*", "above": 0, "missing": "end"}])
        with hung_mount() as (place, _):
            self.wait_alert("Hung", device=place, node="n2")
        self.wait_alert("Hung", "resolved", device=place, node="n2")

    def test_built_in_rules_run_until_they_are_switched_off(self):
        failed = 'node_md_disks{device="md0",state="failed"} 1'
        self.show(failed)
        self.apply(builtin_rules=True)
        fired = self.wait_alert("NodeRAIDDiskFailure", node="n2", severity="warning", device="md0")
        self.assertIn("mdadm --detail /dev/md0", fired["annotations"]["remedy"])
        self.assertIn("NodeRAIDDiskFailure fires", self.muster("why", "alert", "NodeRAIDDiskFailure"))
        self.apply(builtin_rules=False)
        self.wait_alert("NodeRAIDDiskFailure", "resolved")

    def test_a_node_without_history_reports_that_it_runs_no_rules(self):
        self.show("level 5")
        self.apply(rules=[{"alert": "High", "metric": "level", "above": 1}])
        self.wait_alert("High")
        node = self.cluster.nodes["n2"]
        text = node.config.read_text()
        self.cluster.stop("n2")
        node.config.write_text(text.replace("interval: 1s", "interval: 0s"))
        self.addCleanup(node.config.write_text, text)
        self.addCleanup(self.cluster.stop, "n2")
        self.cluster.start()
        self.wait_alert("High", "resolved")
        self.assertIn("n2 runs no rules: it keeps no history", self.muster("alerts"))


class Outages(RuleCase):
    MASTERS, WORKERS = 3, 2

    @speed.limited
    def test_alerts_survive_the_loss_of_coordinator_and_node_and_downtime_does_not_count_as_pending(self):
        self.apply(rules=[{"alert": "High", "metric": "level", "above": 1},
                          {"alert": "Long", "metric": "level", "above": 1, "for": "9s"}])
        self.show("level 5", "n5")
        fired = self.wait_alert("High")
        self.evaluated(4, "n5")
        self.cluster.stop("n5")
        held = time.time() - self.receiver.alerts("High")[0][0]
        first = self.cluster.coordinator()
        self.cluster.kill_node(first)
        failed = self.wait_alert("NodeFailed", node="n5")
        self.assertEqual([(one["state"], one["inhibited_by"]) for one in self.listed("High")],
                         [("inhibited", [failed["fingerprint"]])])
        self.cluster.start()
        back = time.time()
        self.wait_alert("Long")
        late = time.time() - back - (9 - held)
        self.assertGreaterEqual(late, -2.5)
        speed.below(self, late, 2.5, "seconds by which the alert is late")
        self.assertEqual({(one["status"], one["startsAt"]) for _, one in self.receiver.alerts("High")},
                         {("firing", fired["startsAt"])})
        self.cluster.kill_node("n5")
        self.wait(lambda: self.ask("DELETE", "/v1/nodes/n5").status == 200, "n5 to be forgotten")
        self.wait_alert("High", "resolved")
