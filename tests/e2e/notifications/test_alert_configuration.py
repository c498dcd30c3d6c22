"""Tests that the alerting configuration decides, on every coordinator, who is notified of which alert and when."""
import datetime
import json
import threading
import time
import zoneinfo

import cluster as harness
import speed
from alerting import API, AlertingCase

WRONG = {
    "route: {receiver: nobody}": "1:19: route.receiver: no receiver is called \"nobody\"",
    "# " + "x" * 140_000: "at most 131072 bytes",
    "": "the configuration is empty",
}


class Documents(AlertingCase):
    def document(self):
        return json.loads(self.ask("GET", "/v1/alerts/document").body)

    def test_wrong_configurations_are_refused_with_the_position_and_the_previous_one_stays(self):
        self.apply()
        before = self.document()
        for text, why in WRONG.items():
            with self.subTest(text[:90]):
                self.assertIn(why, self.muster("alerts", "check", self.file(text), status=78))
                self.assertIn(self.ask("PUT", "/v1/alerts/document", text).status, (400, 413))
        long = self.file("rules:\n- {alert: A, series: load1, take: max, over: 3h, above: 1}\n")
        self.assertIn("is good: 0 receivers, 1 rule\n", self.muster("alerts", "check", "-f", long))
        for more in (["--dry-run"], []):
            self.assertIn("alerts.yaml:2:46: rules[0].over: 3h is beyond history.keep, 2h",
                          self.muster("alerts", "apply", "-f", long, *more, status=78))
        self.assertEqual(self.ask("PUT", "/v1/alerts/document", long.read_text()).status, 400)
        self.assertIn("needs quotes", self.muster("alerts", "check", self.file("route: {{title}}\n"), status=78))
        self.assertEqual(self.document(), before)

    def test_a_receiver_that_refuses_or_fails_is_not_shown_as_notified(self):
        self.receiver.answers["/gone"] = lambda asked: asked.answer(404, b"revoked")
        self.receiver.answers["/down"] = lambda asked: asked.answer(503, b"later")
        hooks = [{"url": self.receiver.root + path} for path in ("/gone", "/down", "/alerts")]
        self.apply(receivers=[{"name": "three", "webhook_configs": hooks}],
                   rules=[{"alert": "Never", "series": "load1", "below": -1, "labels": {"team": "db"}}])
        self.post({"alertname": "A", "pod": "p"})
        alert = self.wait(lambda: self.listed("A"), "it to fire")[0]["fingerprint"]
        self.wait(lambda: "HTTP 503" in self.muster("alerts", "show", alert), "the third attempt")
        self.assertRegex(self.muster("alerts", "show", alert),
                         r'\[0\] .* REFUSED at .*HTTP 404 "revoked"\n.*\[1\] .* tried since .*\n.*\[2\] .* notified at')
        self.assertNotIn("warning", self.muster("silence", "add", "Never", "team=db", "pod=p"))
        del self.receiver.answers["/down"]
        self.wait(lambda: self.muster("alerts", "show", alert).count("notified at") == 2, "the retry to succeed")
        self.post(*[{"alertname": "A", "pod": str(number)} for number in range(40)])
        first = [one["fingerprint"][0] for one in self.listed("A")]
        self.assertIn("several alerts", self.muster("alerts", "show", max(first, key=first.count), status=3))

    def test_a_file_with_a_bom_and_crlf_is_accepted(self):
        text = "\ufeffrules:\r\n  - {alert: Größe, series: load1, above: -1}\r\n"
        self.assertIn("expected letters, digits and _", self.muster("alerts", "check", self.file(text), status=78))
        self.assertEqual(self.ask("PUT", "/v1/alerts/document", text.replace("öß", "oss")).status, 200)
        self.wait(lambda: len(self.listed("Grosse")) == 2, "its rule to fire on both nodes")

    def test_a_dry_run_shows_the_difference_and_no_output_reveals_a_secret(self):
        receivers = [self.hook("hook", "/s3cret-path", headers={"X-Key": "s3cret-header"}, payload={"t": "s3cret"},
                               http_config={"authorization": {"credentials": "s3cret-token"}})]
        self.receiver.answers["/s3cret-path"] = lambda asked: asked.answer(404, b"no /s3cret-path for s3cret-token")
        since = self.cluster.last_event()
        self.assertIn("is at revision", self.apply(receivers=receivers))
        self.assertIn("unchanged", self.apply(receivers=receivers))
        self.post({"alertname": "A"})
        failed = self.cluster.wait_event("notification-failed", since, "receiver/hook", "HTTP 404")
        changed = json.loads(self.files.joinpath("alerts.yaml").read_text())
        changed["route"]["group_wait"] = "1s"
        revision = self.document()["revision"]
        said = self.muster("alerts", "apply", "--dry-run", "-f", self.file(changed))
        self.assertEqual(said.splitlines(), ["the alerting configuration would change", '  - route.group_wait: "100ms"',
                                             '  + route.group_wait: "1s"'])
        self.assertEqual(self.document()["revision"], revision)
        audit = (self.cluster.nodes[self.worker].data / "audit.log").read_text()
        self.assertIn("/v1/alerts/document", audit)
        shown = self.muster("alerts", "document")
        reads = [self.ask("GET", path).body.decode() for path in (API + "/status", "/v1/events", "/metrics")]
        self.assertNotIn("s3cret", "".join([shown, audit, failed["text"], self.journals(), *reads,
                                            self.muster("alerts", "show", self.listed("A")[0]["fingerprint"])]))
        self.assertIn("write the secret itself", self.muster("alerts", "apply", "-f", self.file(shown), status=78))
        self.assertIn("muster.yaml counts again", self.muster("alerts", "withdraw"))
        self.assertIn("none is applied", self.muster("alerts", "document"))

    def test_routes_send_alerts_to_their_receivers_in_their_groups(self):
        self.apply({"repeat_interval": "1h", "routes": [
            {"matchers": ['severity="critical"'], "receiver": "pager", "continue": True, "group_by": ["..."]},
            {"match": {"team": "db"}, "match_re": {"site": "a|b"}, "receiver": "chat", "group_by": ["site"]}]},
            [self.hook("hook"), self.hook("pager", "/pager"), self.hook("chat", "/chat")])
        self.post({"alertname": "A", "severity": "critical", "team": "db", "site": "a"},
                  {"alertname": "B", "team": "db"})
        self.assertEqual(json.loads(self.came("/pager").body)["groupKey"],
                         '{}/{severity="critical"}:{alertname="A", severity="critical", site="a", team="db"}')
        chat = json.loads(self.came("/chat").body)
        self.assertEqual((chat["groupKey"], chat["notification_reason"]),
                         ('{}/{site=~"^(?:a|b)$",team="db"}:{site="a"}', "first notification"))
        self.wait_alert("B")
        self.assertEqual(self.receiver.alerts("A"), [])
        for more in ((), ("--file", self.files / "alerts.yaml")):
            self.assertRegex(self.muster("alerts", "routes", "severity=critical", "team=db", "site=b", *more),
                             r'\npager +{}/{severity="critical"} +yes +-\nchat ')
        self.assertEqual(json.loads(self.ask("GET", "/v1/alerts/routes").body)["routes"][0]["receiver"], "hook")

    def test_a_route_to_an_empty_receiver_inherits_no_escalation_and_may_have_its_own(self):
        boss = [{"after": "1s", "receiver": "boss"}]
        self.apply({"escalate": boss, "routes": [
            {"matchers": ["alertname=Noise"], "receiver": "nobody"},
            {"matchers": ["alertname=Slow"], "receiver": "nobody", "escalate": [{**boss[0], "after": "2s"}]}]},
            [self.hook("hook"), self.hook("boss"), {"name": "nobody"}])
        self.post({"alertname": "Noise"}, {"alertname": "Slow"})
        self.wait_alert("Slow")
        self.assertEqual(self.receiver.alerts("Noise"), [])

    def test_a_route_outside_its_time_intervals_waits(self):
        now = datetime.datetime.now(zoneinfo.ZoneInfo("Asia/Kathmandu"))
        days = [now, now + datetime.timedelta(hours=1)]
        always = {"times": [{"start_time": "00:00", "end_time": "24:00"}], "location": "Asia/Kathmandu",
                  "weekdays": [day.strftime("%A").lower() for day in days], "days_of_month": ["1:-1"],
                  "months": [str(day.month) for day in days], "years": [f"{now.year}:{now.year + 1}"]}
        intervals = [{"name": "now", "time_intervals": [always]},
                     {"name": "then", "time_intervals": [{"years": [1999]}]}]
        routes = [{"matchers": ["alertname=Muted"], "mute_time_intervals": ["now"]},
                  {"matchers": ["alertname=Idle"], "active_time_intervals": ["then"]},
                  {"matchers": ["alertname=Open"], "active_time_intervals": ["then"], "continue": True},
                  {"matchers": ["alertname=Open"], "active_time_intervals": ["now"], "mute_time_intervals": ["then"]}]
        self.apply({"routes": routes}, time_intervals=intervals)
        self.post(*[{"alertname": name} for name in ("Muted", "Idle", "Open")])
        self.wait_alert("Open")
        self.drain()
        self.assertEqual(self.receiver.alerts("Muted") + self.receiver.alerts("Idle"), [])
        self.assertIn("not now: muted by a time interval",
                      self.muster("alerts", "show", self.listed("Idle")[0]["fingerprint"]))
        self.apply({"routes": routes}, time_intervals=[{"name": "now", "time_intervals": [{"years": [1999]}]},
                                                       {"name": "then", "time_intervals": [always]}])
        self.wait_alert("Muted")
        self.wait_alert("Idle")

    def test_while_inhibited_an_alert_is_held_until_its_source_resolves_but_its_own_resolution_is_sent(self):
        self.apply(inhibit_rules=[
            {"source_matchers": ["alertname=Down"], "target_matchers": ["alertname=~Slow|Late"], "equal": ["site"]},
            {"source_match": {"a": "b"}, "source_match_re": {"c": "d"}, "target_match": {"e": "f"},
             "target_match_re": {"g": "h"}}])
        late, slow, down = ({"alertname": name, "site": "a"} for name in ("Late", "Slow", "Down"))
        self.post(late)
        self.wait_alert("Late")
        self.post(down, slow, {"alertname": "Slow", "site": "b"})
        self.wait_alert("Slow", site="b")
        self.assertRegex(self.muster("alerts", "--state", "inhibited", "--filter", "alertname=Slow"),
                         r"^ALERT.*\nSlow .* inhibited .*\n$")
        self.assertEqual(self.metric('muster_alerts{state="inhibited"}'), 2)
        self.post(late, ends=-1)
        self.wait_alert("Late", "resolved")
        self.assertEqual(self.receiver.alerts("Slow", site="a"), [])
        self.post(down, ends=-1)
        self.wait_alert("Slow", site="a")

    def test_a_listing_with_an_index_waits_for_a_change(self):
        index = json.loads(self.ask("GET", "/v1/alerts").body)["index"]
        answers = []
        waiting = threading.Thread(target=lambda: answers.append(
            self.ask("GET", f"/v1/alerts?index={index}&wait=8s&filter=alertname%3DA&filter=x%21%3Dy")))
        waiting.start()
        self.post({"alertname": "A"}, {"alertname": "A", "x": "y"}, {"alertname": "B"})
        waiting.join()
        self.assertEqual([one["labels"] for one in json.loads(answers[0].body)["alerts"]], [{"alertname": "A"}])


class Failovers(AlertingCase):
    MASTERS = 3

    def fail_over(self):
        first = self.cluster.coordinator()
        self.cluster.kill_node(first)
        self.wait(lambda: self.ask("GET", "/v1/alerts").status == 200, "another coordinator")
        return first

    def test_an_escalation_and_an_acknowledgement_survive_a_change_of_coordinator(self):
        self.apply({"routes": [{"matchers": ["alertname=~Seen|Unseen"], "repeat_interval": "1h",
                                "escalate": [{"after": "3s", "receiver": "boss"}]}]},
                   [self.hook("hook"), self.hook("boss", "/boss")])
        since = self.cluster.last_event()
        self.post({"alertname": "Seen"}, {"alertname": "Unseen"}, summary="look")
        seen, unseen = (self.wait_alert(name)["fingerprint"] for name in ("Seen", "Unseen"))
        self.assertIn("acknowledged for 2h",
                      self.muster("alerts", "ack", seen[:8], "--for", "2h", "--comment", "on it"))
        self.muster("alerts", "ack", "ffffffffff", status=3)
        self.cluster.start(self.fail_over())
        self.assertEqual(json.loads(self.came("/boss").body)["commonLabels"], {"alertname": "Unseen"})
        self.wait(lambda: self.muster("alerts", "show", unseen).count("notified at") == 2, "that to be written down")
        self.cluster.wait_whole(30)
        self.fail_over()
        self.drain()
        self.assertEqual(len(self.receiver.at("/boss")), 1)
        self.assertEqual(len(self.receiver.alerts("Seen") + self.receiver.alerts("Unseen")), 2)
        self.assertRegex(self.muster("why", "alert", seen[:8]), r"(?s)acknowledged until .*: on it.*Seen fires: look")
        self.assertEqual(json.loads(self.ask("GET", f"/v1/alerts/{seen}").body)["state"], "acknowledged")
        self.assertEqual(self.ask("POST", f"/v1/alerts/{seen}/acknowledge", {"duration": "1ms"}).status, 200)
        self.assertEqual(json.loads(self.came("/boss", 2).body)["commonLabels"], {"alertname": "Seen"})
        self.post({"alertname": "Unseen"}, ends=-1)
        self.assertEqual(json.loads(self.came("/boss", 3).body)["status"], "resolved")
        kinds = [one["kind"] for one in self.cluster.events(since) if one["subject"] == "alert/Unseen"]
        self.assertEqual(kinds, ["alert-firing", "alert-escalated", "alert-resolved"])
        self.assertIn("Unseen is resolved", self.muster("why", "alert", unseen))

    @speed.limited
    def test_without_a_quorum_the_last_configuration_applies_and_the_heartbeat_stops(self):
        (self.files / "ping").write_text(self.receiver.root + "/ping\r\n")
        self.apply(heartbeat={"url_file": str(self.files / "ping"), "interval": "1s"})
        self.assertEqual(self.came("/ping", 3).method, "GET")
        last = self.cluster.coordinator()
        since = time.time()
        self.cluster.kill_node(*[node.name for node in self.cluster.masters() if node.name != last])
        self.wait(lambda: self.receiver.alerts("QuorumLost", "firing", since, node=last), "QuorumLost", 35)
        pings = self.receiver.at("/ping")
        harness.pause(2)  # two intervals
        self.assertEqual(len(self.receiver.at("/ping")), len(pings))
        speed.below(self, pings[-1].at - since, 1.1 * harness.SCALE, "seconds until the last heartbeat")
        self.cluster.start()
        self.came("/ping", len(self.receiver.at("/ping")) + 1)
        self.cluster.wait_whole(30)
        self.apply(heartbeat={"url": self.receiver.root + "/pong"})
        self.came("/pong")
