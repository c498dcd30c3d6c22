"""Tests that Prometheus and amtool can use muster as an Alertmanager, and that a real one accepts muster's alerts."""
import json
import random
import subprocess
import time
import unittest

import cluster as harness
from alerting import API, AlertingCase, stamp
from alertmanager import Alertmanager
from prometheus import Prometheus
from receiver import Receiver

LABELS, VALUES = ("team", "site", "tier"), ("a", "b", "ab", "")


def random_route(rng, names, depth):
    def matcher():
        operator = rng.choice(("=", "!=", "=~", "!~"))
        value = rng.choice(VALUES + (("a|b", "a.*", ".+", "b?") if "~" in operator else ()))
        return rng.choice(LABELS) + rng.choice(("{}", " {} ")).format(operator) + json.dumps(value)
    route = {"matchers": [matcher() for _ in range(rng.randrange(3))], "continue": rng.random() < 0.4}
    if rng.random() < 0.7:
        names.append(f"r{len(names)}")
        route["receiver"] = names[-1]
    if depth > 0:
        route["routes"] = [random_route(rng, names, depth - 1) for _ in range(rng.randrange(4))]
    return route


class Compatibility(AlertingCase):
    def amtool(self, *words, status=0):
        url = f"http://{self.cluster.nodes[self.worker].address}:{harness.HTTP}/alertmanager"
        done = subprocess.run(["amtool", f"--alertmanager.url={url}", *map(str, words)], capture_output=True, text=True,
                              timeout=20 * harness.SCALE)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def test_random_routes_select_the_same_receivers_as_amtool(self):
        rng = random.Random(19)
        for _ in range(15):
            names = ["top"]
            file = self.file({"route": {"receiver": "top", "routes": [random_route(rng, names, 2) for _ in range(3)]},
                              "receivers": [{"name": name} for name in names]})
            for _ in range(6):
                labels = ["alertname=A"] + [f"{name}={value}" for name in LABELS if (value := rng.choice(VALUES))]
                theirs = subprocess.run(["amtool", "config", "routes", "test", f"--config.file={file}", *labels],
                                        capture_output=True, text=True, check=True).stdout.strip().split(",")
                ours = json.loads(self.muster("alerts", "routes", "-f", file, "-o", "json", *labels))["routes"]
                self.assertEqual([one["receiver"] for one in ours], theirs, f"{labels} by {file.read_text()}")

    def test_amtool_adds_queries_and_silences(self):
        self.apply({"routes": [{"matchers": ['team="db"'], "receiver": "db"}]}, [self.hook("hook"), self.hook("db")],
                   **{"global": {"resolve_timeout": "4s"}})
        silence = self.amtool("silence", "add", "alertname=Quiet", 'instance=~"a b.*"', "team!=web", "--author=ann",
                              "--comment=two\nlines", "--duration=1h").strip()
        self.amtool("alert", "add", "Loud", "team=db", "--annotation=summary=hear")
        self.post({"alertname": "Quiet", "instance": "a b:9100"})
        self.assertEqual(self.wait_alert("Loud")["annotations"], {"summary": "hear"})
        self.assertRegex(self.amtool("alert", "query", "--receiver=db"), r"\nLoud .* hear +active")
        self.assertRegex(self.amtool("alert", "query", "--silenced", "instance=a b:9100"), r"\nQuiet .* suppressed")
        self.assertRegex(self.amtool("silence", "query", "alertname=Quiet"), silence + r" .* ann +two lines")
        self.assertEqual(self.amtool("config", "routes", "test", "team=db"), "db\n")
        self.assertIn("ready", self.amtool("cluster", "show"))
        self.assertIn("no silence has the id", self.ask("GET", API + "/silence/none").body.decode())
        self.assertIn("the silence would be over", self.ask("POST", API + "/silences", {
            "matchers": [{"name": "a", "value": "b"}], "startsAt": stamp(-9), "endsAt": stamp(-5)}).body.decode())
        self.wait_alert("Loud", "resolved")  # Loud was not posted again within resolve_timeout
        self.amtool("silence", "update", silence, "--duration=2h")
        self.assertEqual(self.receiver.alerts("Quiet"), [])
        self.amtool("silence", "expire", silence)
        self.wait_alert("Quiet")

    def test_amtool_reads_routes_with_an_emoji(self):
        file = self.files / "emoji.yaml"
        file.write_text("route: {receiver: ops\U0001f525}\nreceivers: [{name: ops\U0001f525}]\n", encoding="utf-8")
        self.muster("alerts", "apply", "-f", file)
        self.assertEqual(self.amtool("config", "routes", "test", "team=db"), "ops\U0001f525\n")

    def test_status_shows_intervals_and_inhibit_rules_and_metrics_show_the_version(self):
        rule = {"source_matchers": ['{a="1"}'], "target_matchers": ['{b=~"2|3"}'], "equal": ["node"]}
        self.apply({"routes": [{"matchers": ["team=db"], "repeat_interval": "1h30m"}]}, inhibit_rules=[rule])
        status = json.loads(self.ask("GET", API + "/status").body)
        shown = json.loads(status["config"]["original"])
        child = shown["route"]["routes"][0]
        self.assertEqual([child[key] for key in ("group_wait", "group_interval", "repeat_interval")],
                         ["100ms", "200ms", "90m"])
        self.assertEqual(shown["inhibit_rules"], [rule])
        self.assertEqual(self.amtool("config", "routes", "test", "team=db"), "hook\n")  # amtool can parse this status
        self.assertIn(f'\nalertmanager_build_info{{version="{status["versionInfo"]["version"]}"}} 1\n',
                      self.ask("GET", "/alertmanager/metrics").body.decode())

    def test_api_responses_have_the_same_shape_as_those_of_alertmanager(self):
        def shape(value):
            if isinstance(value, dict):
                return {key: shape(inner) for key, inner in value.items() if key not in ("mutedBy", "generatorURL")}
            return [shape(value[0])] if isinstance(value, list) and value else type(value)
        configuration = {"route": {"receiver": "hook", "group_by": ["alertname"]}, "receivers": [{"name": "hook"}]}
        alerts = [{"labels": {"alertname": "A"}, "annotations": {"a": "b"}}, {"labels": {"not a name": "x"}}]
        silence = {"matchers": [{"name": "alertname", "value": "A", "isRegex": False}], "startsAt": stamp(-1),
                   "endsAt": stamp(60), "createdBy": "ann", "comment": "c"}
        self.apply()
        with Alertmanager(self.files, configuration) as real:
            for path, body, status in (("/silences", silence, 200), ("/alerts", alerts, 400)):
                theirs = harness.request(real.address, "POST", "/api/v2" + path, json.dumps(body), port=real.port,
                                         headers={"Content-Type": "application/json"})
                ours = self.ask("POST", API + path, body)
                self.assertEqual((ours.status, shape(json.loads(ours.body))), (status, shape(json.loads(theirs.body))))
            self.wait(lambda: real.get("/alerts/groups"), "its group")
            for path in ("/alerts", "/alerts/groups?active=true", "/silences", "/receivers"):
                self.assertEqual(shape(json.loads(self.ask("GET", API + path).body)), shape(real.get(path)), path)
            self.assertEqual(json.loads(self.ask("GET", API + "/status").body).keys(), real.get("/status").keys())
        one = API + "/silence/" + json.loads(self.ask("GET", API + "/silences").body)[0]["id"]
        self.assertEqual([self.ask(method, one).status for method in ("GET", "DELETE", "GET")], [200, 200, 404])

    def test_prometheus_sends_its_alerts(self):
        self.apply()
        # `for: 6s` delays the alert, because Prometheus discovers its Alertmanagers only after 5 s.
        (self.files / "rules.yml").write_text(
            "groups: [{name: g, rules: [{alert: Always, expr: vector(1), for: 6s}]}]")
        prometheus = Prometheus(self.cluster, configuration=json.dumps({
            "global": {"evaluation_interval": "500ms"}, "rule_files": [f"{self.files}/rules.yml"],
            "alerting": {"alertmanagers": [{"path_prefix": "/alertmanager", "static_configs": [{"targets": [
                f"{node.address}:{harness.HTTP}" for node in self.cluster.nodes.values()]}]}]}}))
        self.addCleanup(prometheus.close)
        self.wait(lambda: self.receiver.alerts("Always"), "Prometheus to send", 90)
        self.assertIn("/graph?", self.wait_alert("Always")["generatorURL"])
        self.drain()
        self.assertEqual(len(self.receiver.alerts("Always")), 1, "it came through both nodes")

    def test_each_alertmanager_gets_every_unmuted_alert_and_its_resolution(self):
        configuration = {"route": {"receiver": "hook", "group_wait": "0s", "group_interval": "200ms"},
                         "receivers": [self.hook("hook")]}
        (self.files / "url").write_text(self.receiver.root + "/second")
        with Alertmanager(self.files, configuration) as real:
            self.muster("silence", "add", "Quiet")
            rules = [{"alert": one, "series": "load1", "above": -1, "nodes": ["node=n2"]} for one in ("Busy", "Quiet")]
            others = [real.url + "/", {"url": self.receiver.root + "/first"}, {"url_file": f"{self.files}/url"}]
            self.apply(receivers=[{"name": "nobody"}], rules=rules, alertmanagers=others)
            self.assertEqual(self.wait_alert("Busy")["labels"], self.listed("Busy")[0]["labels"] | {"incident": "Busy"})
            self.assertIn("forwarded", self.muster("alerts", "show", self.listed("Busy")[0]["fingerprint"]))
            ends = json.loads(self.came("/second/api/v2/alerts").body)[0]["endsAt"]
            self.assertTrue(stamp(200) < ends < stamp(241), ends)
            since = time.time()
            self.apply(receivers=[{"name": "nobody"}], alertmanagers=others)
            self.wait_alert("Busy", "resolved", since)
            self.assertEqual(self.receiver.alerts("Quiet"), [])


class WithoutAlertingConfiguration(unittest.TestCase):
    def test_amtool_routes_to_each_receiver_in_the_agent_configuration(self):
        with harness.Cluster(masters=1, workers=0, label="receivers") as cluster, Receiver() as hook:
            node = cluster.nodes["n1"]
            with open(node.config, "a", encoding="utf-8") as config:
                config.write(f"alerts: {json.dumps({'receivers': [{'name': n, 'url': hook.url} for n in 'ab']})}\n")
            cluster.start().wait_whole(30)
            url = f"--alertmanager.url=http://{node.address}:{harness.HTTP}/alertmanager"
            self.assertEqual(subprocess.check_output(["amtool", url, "config", "routes", "test", "a=b"]), b"a,b\n")
