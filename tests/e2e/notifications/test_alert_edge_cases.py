"""Tests common alerting pitfalls: configuration changes, flapping, and unusual times, texts and values."""
import calendar
import datetime
import json
import re
import time
import urllib.parse

from aiosmtpd.controller import Controller

import cluster as harness
from alerting import API, AlertingCase, certificate, stamp
from prometheus import free_port
from notifications.test_alert_mail import Mailbox
from notifications.test_alert_rules import RuleCase

SLOW = f"{2 * harness.SCALE:g}s"  # long enough to apply one or two configurations meanwhile


class ReportCase(AlertingCase):
    def statuses(self, name, **labels):
        return [alert["status"] for _, alert in self.receiver.alerts(name, **labels)]

    def body(self, path, count=1):
        return json.loads(self.came(path, count).body)


class NewConfigurations(ReportCase):
    def test_a_new_configuration_repeats_nothing_and_does_not_shorten_group_interval(self):
        route = {"routes": [{"matchers": ["alertname=A"], "group_interval": "1h"}]}
        self.apply(route)
        self.post(*[{"alertname": "A", "tag": str(i)} for i in range(20)])
        self.wait_alert("A")
        self.post({"alertname": "A", "tag": "late"})
        self.apply({"routes": [{"matchers": ["alertname=B"]}, *route["routes"]]})
        self.drain()
        self.assertEqual(self.statuses("A"), ["firing"] * 20)

    def test_configurations_in_a_row_do_not_delay_an_alert_in_group_wait(self):
        self.apply({"group_wait": "1s"})
        self.post({"alertname": "A"})
        hours = iter(range(1, 8000))
        self.wait(lambda: self.apply({"group_wait": "1s", "repeat_interval": f"{next(hours)}h"}) and self.statuses("A"),
                  "a notification while configurations are applied")
        self.assertEqual(self.statuses("A"), ["firing"])

    def test_a_pending_resolution_is_sent_although_its_route_gets_another_matcher(self):
        self.apply({"routes": [{"matchers": ["team=db"], "group_interval": SLOW}]})
        self.post({"alertname": "A", "team": "db"})
        self.wait_alert("A")
        self.post({"alertname": "A", "team": "db"}, ends=-1)
        self.apply({"routes": [{"matchers": ['team=~"db|web"'], "group_interval": SLOW}]})
        self.wait_alert("A", "resolved")

    def test_no_incident_stays_open_after_its_route_got_another_matcher(self):
        def still_open():
            events = [json.loads(one.body) for one in self.receiver.at("/pd")]
            return "trigger" in {one["dedup_key"]: one["event_action"] for one in events}.values()
        pager = {"name": "pager", "pagerduty_configs": [{"url": self.receiver.root + "/pd", "routing_key": "R1"}]}
        self.apply({"routes": [{"matchers": ["team=db"], "receiver": "pager"}]}, [self.hook("hook"), pager])
        self.post({"alertname": "A", "team": "db"})
        self.came("/pd")
        self.apply({"routes": [{"matchers": ['team=~"db|web"'], "receiver": "pager"}]}, [self.hook("hook"), pager])
        self.drain()
        self.post({"alertname": "A", "team": "db"}, ends=-1)
        self.wait(lambda: not still_open(), "each incident to be resolved")


class Corrections(ReportCase):
    def test_a_corrected_url_immediately_gets_the_notifications_that_failed_at_the_wrong_url(self):
        self.receiver.answers["/404"] = lambda handler: handler.answer(404)
        self.receiver.answers["/429"] = lambda handler: handler.answer(429, Retry_After=600)
        for status, outcome in (("404", "rejected"), ("429", "failed")):
            self.apply(receivers=[self.hook("hook", "/" + status)])
            self.post({"alertname": "A" + status})
            self.wait(lambda: self.metric(f'muster_notifications_total{{outcome="{outcome}",receiver="hook"}}'), status)
            self.apply()
            self.wait_alert("A" + status)
        self.assertEqual(self.statuses("A404"), ["firing"])


class Sent(ReportCase):
    """Alerts from scripts, whose JSON and timestamps are often sloppy."""

    def shown(self, name, path="/alerts"):
        return json.loads(self.ask("GET", f"{API}{path}?filter=alertname={name}").body)

    def test_a_text_that_is_cut_within_a_character_loses_no_alert(self):
        self.apply()
        texts = {rb'"a\ud83d"': "a\ufffd", rb'"\uDE42\ud83d\ud83d\ude42"': "\ufffd\ufffd🙂", b'"caf\xe9"': "caf\ufffd",
                 b'"\xf0\x9f"': "\ufffd\ufffd", rb'"\\ud83d"': r"\ud83d", b"null": None}
        body = b",".join(b'{"labels": {"alertname": "A", "i": "%d"}, "annotations": {"s": %s}}' % pair
                         for pair in enumerate(texts))
        answer = harness.request(self.cluster.nodes[self.worker].address, "POST", API + "/alerts", b"[%s]" % body)
        self.assertEqual(answer.status, 200, answer.body)
        for i, text in enumerate(texts.values()):
            self.assertEqual(self.wait_alert("A", i=str(i))["annotations"].get("s"), text)

    def test_times_without_zone_or_seconds_are_utc_and_an_empty_time_is_unset(self):
        for i, text in enumerate(("2020-11-11 17:25:00", "2020-11-11T17:25Z", "2020-11-12T01:25:00+0800")):
            answer = self.ask("POST", API + "/alerts", [{"labels": {"alertname": f"A{i}"}, "startsAt": text,
                                                         "endsAt": ""}])
            self.assertEqual(answer.status, 200, answer.body)
            self.assertEqual(self.shown(f"A{i}")[0]["startsAt"], "2020-11-11T17:25:00.000Z")

    def test_a_start_time_beyond_resolve_timeout_becomes_the_current_time(self):
        self.ask("POST", API + "/alerts", [{"labels": {"alertname": "A"}, "startsAt": stamp(3600)}])
        alert = self.shown("A")[0]
        self.assertTrue(alert["startsAt"] < stamp(1) < alert["endsAt"], alert)

    def test_wrong_alerts_are_counted_and_logged(self):
        series = 'muster_http_dropped_total{reason="wrong_alerts"}'
        self.post({"alertname": "A"})
        self.assertEqual(self.metric(series, self.worker), 0)
        for body in ([{"labels": {"not a name": "x"}}], "{}", " " * (5 << 20)):
            self.assertIn(self.ask("POST", API + "/alerts", body).status, (400, 413))
        self.assertEqual(self.metric(series, self.worker), 3)
        self.wait(lambda: "wrong_alerts" in self.journals(), "a line")
        self.assertEqual(self.journals().count("wrong_alerts"), 1)
        self.assertRegex(self.journals(), r'wrong_alerts, 1, the last from [0-9.]+: alert 1: .*"not a name"')

    def test_a_notification_is_sorted_by_job_and_instance(self):
        self.apply()
        order = [{"alertname": "A", "job": job, "instance": f"h{i}", "disk": str(9 - i)}
                 for job in "ab" for i in range(4)]
        self.post(*reversed(order))
        self.assertEqual([one["labels"] for one in self.body("/alerts")["alerts"]], order)

    def test_filters_accept_commas_without_quotes_and_false_in_any_spelling(self):
        self.post({"alertname": "A", "port": "80", "list": "a,b"}, {"alertname": "A", "port": "8080"})
        for query, count in (({"filter": "port=~[0-9]{1,3}"}, 1), ({"filter": "list=a,b"}, 1),
                             ({"filter": "alertname=A,port=80"}, 1), ({"active": "False"}, 0), ({"active": "0"}, 0),
                             ({"active": "True", "filter": "alertname=A"}, 2)):
            answer = self.ask("GET", f"{API}/alerts?{urllib.parse.urlencode(query)}")
            self.assertEqual((answer.status, len(json.loads(answer.body))), (200, count), query)
        self.assertEqual(self.ask("GET", "/v1/alerts?filter=list=a,b").status, 400)

    def test_keys_may_have_any_case(self):
        self.ask("POST", API + "/alerts", [{"Labels": {"alertname": "A", "tag": tag}} for tag in "ab"])
        self.ask("POST", API + "/silences", {"Matchers": [{"Name": "tag", "Value": "a", "IsEqual": False}],
                                             "EndsAt": stamp(60)})
        self.assertEqual({one["labels"]["tag"]: one["status"]["state"] for one in self.shown("A")},
                         {"a": "active", "b": "suppressed"})

    def test_two_identical_routes_make_two_groups(self):
        self.apply({"routes": [{"matchers": ["team=x"], "continue": True}, {"matchers": ["team=x"]}]})
        self.post({"alertname": "A", "team": "x"})
        self.assertEqual([len(group["alerts"]) for group in self.shown("A", "/alerts/groups")], [1, 1])


class Posted(ReportCase):
    def test_without_send_resolved_each_new_firing_is_notified(self):
        self.apply(receivers=[self.hook("hook", send_resolved=False)])
        for count in (1, 2, 3):
            self.post({"alertname": "A"})
            self.came("/alerts", count)
            self.post({"alertname": "A"}, ends=-1)
            self.wait(lambda: not self.listed("A"), "the alert to end")
        self.assertEqual(self.statuses("A"), ["firing"] * 3)

    def test_flapping_within_group_interval_notifies_only_the_final_state(self):
        self.apply({"routes": [{"matchers": ["alertname=A"], "group_interval": SLOW}]})
        self.post({"alertname": "A", "tag": "stays"}, {"alertname": "A", "tag": "ends"})
        self.wait_alert("A")
        for ends in (-1, 600) * 3:
            self.post({"alertname": "A", "tag": "stays"}, {"alertname": "A", "tag": "ends"}, ends=ends)
        self.post({"alertname": "A", "tag": "ends"}, ends=-1)
        self.wait_alert("A", "resolved", tag="ends")
        self.assertEqual(self.statuses("A", tag="ends"), ["firing", "resolved"])
        self.assertNotIn("resolved", self.statuses("A", tag="stays"))

    def test_an_end_time_that_is_posted_repeatedly_is_notified_once(self):
        self.apply({"repeat_interval": "300ms"})
        self.post({"alertname": "A"})
        self.wait_alert("A")
        for _ in range(3):
            self.post({"alertname": "A"}, ends=-1)
            self.drain()
        self.assertEqual(self.statuses("A").count("resolved"), 1)

    def test_an_end_time_without_a_start_resolves_and_one_before_its_start_loses_no_other_alert(self):
        self.apply()
        self.post({"alertname": "A"})
        self.wait_alert("A")
        answer = self.ask("POST", API + "/alerts", [
            {"labels": {"alertname": "Backwards"}, "startsAt": stamp(600), "endsAt": stamp(60)},
            {"labels": {"alertname": "A"}, "startsAt": "0001-01-01T00:00:00Z", "endsAt": stamp(-30)},
            {"labels": {"alertname": "B"}, "startsAt": stamp(0), "endsAt": "0001-01-01T00:00:00Z"}])
        self.assertEqual(answer.status, 400)
        self.assertIn(b"alert 1: it ends before it begins", answer.body)
        over = self.wait_alert("A", "resolved")
        self.assertLessEqual(*[datetime.datetime.fromisoformat(over[key]) for key in ("startsAt", "endsAt")])
        self.wait_alert("B")
        self.assertEqual(self.listed("Backwards"), [])

    def test_a_malformed_alert_is_reported_and_unknown_keys_are_ignored(self):
        good = '{"x": {"labels": {"a": "b"}, "y": [{}]}, "labels": {"z": "", "alertname": "Good"}, "endsAt": null}'
        for item, words in (('{"labels": {"a": {"b": "c"}, "d": "e"}}', 'alert 1: labels: "a": expected a text'),
                            ('{"labels": {"a": "b"}, "annotations": ["c"]}', "annotations: expected an object"),
                            ('{"labels": {"a": "b"}, "startsAt": 5}', "startsAt: expected a time"),
                            ('{"labels": {"a": "b"}}]\0', "NUL byte"),
                            ('[{"labels": {"a": "b"}}]', "at least one label"), ("null", "at least one label"),
                            ('{"labels": {"a": "", "a": "b"}}', 'body: "a" stands there twice'),
                            ('{"labels": {"a": "b"}, "labels": {}}', 'body: "labels" stands there twice'),
                            ("[" * 16 + "]" * 16, "deeper than 16"), ("0," * 256_000 + "0", "256000 values"),
                            ('"', "no JSON"),
                            *((text, "no JSON at byte") for text in (
                                "{", "[[", '{"x": tru}', '{"x": nul}', '{"x": 1.}', '{"x": "\\q"}', "{}] [{}", "{},"))):
            answer = self.ask("POST", API + "/alerts", f"[{item}, {good}]")
            self.assertEqual(answer.status, 400, item[:80])
            self.assertIn(words, json.loads(answer.body))
        for body, words in ((f"[{good}", f"no JSON at byte {len(good) + 2}"), ('[{"a" 1}]', "no JSON at byte 7"),
                            ("", "no JSON")):
            self.assertIn(words, json.loads(self.ask("POST", API + "/alerts", body).body))
        self.assertEqual(self.ask("POST", API + "/alerts", "\ufeff[]").status, 200)
        self.assertIn("expected a list", json.loads(self.ask("POST", API + "/alerts", good).body))
        self.assertEqual([one["labels"] for one in self.listed() if one["source"] == "outside"],
                         [{"alertname": "Good"}])

    def test_an_empty_label_counts_as_missing_in_alerts_and_filters(self):
        self.apply()
        self.post({"alertname": "A", "site": ""}, {"alertname": "A"}, {"alertname": "A", "site": "b"})
        for matcher, count in (('site=""', 1), ('site=~"b|"', 2), ('site=~".*"', 2), ('site!=""', 1)):
            query = urllib.parse.urlencode([("filter", "alertname=A"), ("filter", matcher)])
            self.assertEqual(len(json.loads(self.ask("GET", f"{API}/alerts?{query}").body)), count, matcher)

    def test_a_label_that_both_alerts_lack_is_equal_for_inhibition_but_one_that_only_one_has_is_not(self):
        self.apply(inhibit_rules=[{"source_matchers": ["alertname=Down"], "target_matchers": ['alertname=~"Down|Slow"'],
                                   "equal": ["site"]}])
        self.post({"alertname": "Down"}, {"alertname": "Slow"}, {"alertname": "Slow", "site": "a"})
        self.wait_alert("Down")
        self.wait_alert("Slow")
        self.drain()
        self.assertEqual([one["labels"].get("site") for _, one in self.receiver.alerts("Slow")], ["a"])

    def test_days_count_from_the_months_end_in_their_own_zone_and_a_range_over_midnight_is_refused(self):
        now = datetime.datetime.now(datetime.timezone.utc)
        ahead = 12 - now.hour  # the UTC offset of a zone where it is noon now
        there = now + datetime.timedelta(hours=ahead)
        today = there.day - calendar.monthrange(there.year, there.month)[1] - 1
        days = {"Today": today, "Other": today + 1 or -2}
        self.apply({"routes": [{"matchers": [f"alertname={name}"], "mute_time_intervals": [name]} for name in days]},
                   time_intervals=[{"name": name, "time_intervals": [
                       {"days_of_month": [str(day)], "times": [{"start_time": "12:00", "end_time": "14:00"}],
                        "location": f"Etc/GMT{-ahead:+d}"}]} for name, day in days.items()])
        self.post(*[{"alertname": name} for name in days])
        self.wait_alert("Other")
        self.drain()
        self.assertEqual(self.statuses("Today"), [])
        night = {"name": "night", "time_intervals": [{"times": [{"start_time": "22:00", "end_time": "07:00"}]}]}
        self.assertIn("24:00", self.muster("alerts", "check", self.file({"time_intervals": [night]}), status=78))


class Silences(ReportCase):
    def silence(self, value, status=200, regex=False, **more):
        answer = self.ask("POST", API + "/silences", {
            "matchers": [{"name": "tag", "value": value, "isRegex": regex}], "startsAt": stamp(0), "endsAt": stamp(600),
            "createdBy": "me", "comment": "why", **more})
        self.assertEqual(answer.status, status, answer.body)
        return json.loads(answer.body)

    def silenced(self):
        return sorted(one["labels"]["tag"] for one in json.loads(self.ask("GET", API + "/alerts").body)
                      if one["status"]["silencedBy"])

    def test_a_scheduled_silence_starts_and_ends_without_any_other_event(self):
        self.apply({"repeat_interval": "200ms"})
        self.post({"alertname": "A", "tag": "a"})
        self.wait_alert("A")
        begins = time.time() + 1
        self.silence("a", startsAt=stamp(1), endsAt=stamp(3))
        self.wait_alert("A", since=begins + 2)
        self.assertEqual([at for at, _ in self.receiver.alerts("A") if begins + 1 < at < begins + 2], [])

    def test_a_silence_can_be_extended_or_shortened_and_survives_a_refused_edit(self):
        self.apply()
        made = self.silence("a")["silenceID"]
        self.post({"alertname": "A", "tag": "a"})
        begun = json.loads(self.ask("GET", f"{API}/silence/{made}").body)["startsAt"]
        made = self.silence("a", id=made, startsAt=begun, endsAt=stamp(7200))["silenceID"]
        self.silence("(", 400, regex=True, id=made)
        self.silence("a", 400, id=made, startsAt=stamp(60), endsAt=stamp(30))
        self.drain()
        self.assertEqual((self.statuses("A"), self.silenced()), ([], ["a"]))
        self.silence("a", id=made, startsAt=begun, endsAt=stamp(1))
        self.wait_alert("A")

    def test_commas_quotes_and_backslashes_in_a_silence_are_returned_unchanged(self):
        self.apply()
        values = ["a,b", '"q"', "C:\\new", " größe 🔥 ", "{x}"]
        self.post(*[{"alertname": "A", "tag": tag} for tag in (*values, "db-1.lan", "db-1xlan")])
        for value, regex in (*[(value, False) for value in values], (r"db\-\d\.lan", True)):
            with self.subTest(value):
                made = self.silence(value, regex=regex)["silenceID"]
                kept = json.loads(self.ask("GET", f"{API}/silence/{made}").body)
                self.assertEqual(kept["matchers"][0]["value"], value)
        self.assertEqual(self.silenced(), sorted([*values, "db-1.lan"]))

    def test_a_matcher_that_is_empty_or_of_another_type_silences_nothing(self):
        self.post({"alertname": "A", "tag": "a"})
        name = {"name": "alertname", "value": "A"}
        for matchers, words in (([{"name": "port", "value": ""}], "does not match the empty text"),
                                ([name, {"name": "port", "value": 80}], "value: expected a text"),
                                ([name, {"name": "port"}], "value: expected a text"),
                                ([{**name, "isEqual": "false"}], "isEqual: expected true or false"),
                                ([{**name, "isRegex": 1}], "isRegex: expected true or false"),
                                ({"a": name}, "expected a list"), ([name] * 17, "1 to 16")):
            self.assertIn(words, self.silence("", 400, matchers=matchers))
        self.assertIn("startsAt: expected a text", self.silence("a", 400, startsAt=5))
        self.assertIn("endsAt: expected a time after", self.silence("a", 400, endsAt=None))
        self.assertEqual(self.silenced(), [])
        self.silence("", matchers=[name, {"name": "port", "value": ""}], comment="cut \ud83d")
        self.assertEqual(self.silenced(), ["a"])
        own = {"matchers": [{"label": "port", "op": "==", "value": ""}], "duration": "1h"}
        self.assertLess(self.ask("POST", "/v1/silences", own).status, 300, "the first release took that")

    def test_silences_are_listed_by_state_and_then_by_what_changes_next(self):
        order = [self.silence("a", startsAt=stamp(start), endsAt=stamp(end))["silenceID"]
                 for start, end in ((0, 100), (0, 200), (0, 900), (50, 800), (60, 70), (90, 300))]
        self.assertEqual([one["id"] for one in json.loads(self.ask("GET", API + "/silences").body)], order)

    def test_a_label_of_two_lines_is_silenced_by_a_regular_expression(self):
        self.apply()
        self.post({"alertname": "A", "tag": "two\nlines"})
        self.silence("two\nlines", 400)
        self.silence(r"two\nlines", regex=True)
        self.assertEqual(self.silenced(), ["two\nlines"])


class Texts(ReportCase):
    def telegram(self, message, **annotations):
        self.apply(receivers=[{"name": "chat", "telegram_configs": [
            {"api_url": self.receiver.root, "bot_token": "1:T", "chat_id": 1, "message": message}]}])
        self.post({"alertname": "A"}, **annotations)
        return self.body("/bot1:T/sendMessage")

    def test_a_long_message_for_telegram_leaves_no_tag_open(self):
        sent = self.telegram("<b>{{commonAnnotations.summary}}</b>", summary="🔥<" * 2500)
        self.assertLessEqual(len(sent["text"].encode("utf-16-le")) // 2, 4096)
        self.assertTrue("parse_mode" not in sent or sent["text"].endswith("</b>"), sent["text"][-40:])
        self.assertIn("🔥", sent["text"])

    def test_telegram_gets_text_when_a_template_produces_only_tags(self):
        sent = self.telegram("<b>{{commonAnnotations.summary}}</b>\n<i>{{commonAnnotations.description}}</i>")
        self.assertNotEqual(re.sub("<[^>]*>", "", sent["text"]).strip(), "", sent)

    def test_pagerduty_gets_a_severity_and_a_summary_whatever_the_alerts_have(self):
        self.apply(receivers=[{"name": "pager", "pagerduty_configs": [
            {"url": self.receiver.root + "/pd", "routing_key": "R1", "severity": "{{commonLabels.severity}}",
             "description": "{{commonAnnotations.summary}}"}]}])
        self.post({"alertname": "A", "severity": "warning"}, {"alertname": "A", "severity": "page"})
        payload = self.body("/pd")["payload"]
        self.assertEqual((payload["severity"], payload["summary"]), ("critical", "[FIRING:2] A"))

    def test_a_mail_with_a_long_unicode_subject_and_long_lines_is_sent_as_short_ascii_lines(self):
        box = Mailbox()
        server = Controller(box, hostname="127.0.0.1", port=free_port("127.0.0.1"))
        server.start()
        self.addCleanup(server.stop)
        self.apply(receivers=[{"name": "mail", "email_configs": [
            {"to": "ops@muster.test", "from": "muster@muster.test", "smarthost": f"127.0.0.1:{server.port}",
             "require_tls": False, "headers": {"Subject": "\n  {{commonAnnotations.summary}}\n",
                                               "Reply-To": "Störung <help@muster.test>, Ann <ann@muster.test>"},
             "html": "<p>{{commonAnnotations.description}}</p>"}]}])
        subject, line = "磁盘已满🔥 größer " * 20 + "end", "ü=x" * 2000
        self.post({"alertname": "A"}, summary=subject, description=line)
        self.wait(lambda: box.mails, "a mail")
        envelope, _, mail = box.mails[0]
        self.assertTrue(envelope.content.isascii())
        self.assertLessEqual(max(map(len, envelope.content.split(b"\r\n"))), 998)
        self.assertEqual(mail["Subject"].strip(), subject)
        self.assertEqual([(one.display_name, one.addr_spec) for one in mail["Reply-To"].addresses],
                         [("Störung", "help@muster.test"), ("Ann", "ann@muster.test")])
        for kind in ("plain", "html"):
            self.assertIn(line, mail.get_body([kind]).get_content())


class Pagers(ReportCase):
    def test_an_incident_stays_open_while_an_alert_fires_that_was_not_escalated(self):
        self.apply({"routes": [{"matchers": ["alertname=A"], "receiver": "pager",
                                "escalate": [{"after": "1s", "receiver": "pager"}]}]},
                   [self.hook("hook"), {"name": "pager", "pagerduty_configs": [
                       {"url": self.receiver.root + "/pd", "routing_key": "R1"}]}])
        self.post({"alertname": "A", "tag": "a"})
        self.came("/pd", 2)
        self.post({"alertname": "A", "tag": "b"})
        self.came("/pd", 3)
        ids = {one["labels"]["tag"]: one["fingerprint"] for one in self.listed("A")}
        self.muster("alerts", "ack", ids["b"])
        self.post({"alertname": "A", "tag": "a"}, ends=-1)

        def events():
            return [json.loads(one.body) for one in self.receiver.at("/pd")]
        self.wait(lambda: any(one["payload"]["custom_details"]["num_resolved"] == "1" for one in events()), "its end")
        self.drain()
        self.assertEqual({one["event_action"] for one in events()}, {"trigger"})
        self.post({"alertname": "A", "tag": "b"}, ends=-1)
        self.wait(lambda: events()[-1]["event_action"] == "resolve", "the incident to end")


class Certificates(ReportCase):
    RULES = [{"alert": "Ends", "series": "certificate_left:*", "below": "14d", "nodes": ["node=n2"]}]

    def test_files_whose_names_differ_only_in_special_characters_are_distinguished(self):
        soon, late = (certificate(self.files, str(days), days)[0].read_bytes() for days in (5, 90))
        for name, text in {"1ä": soon, "1ö": late, "2ä": late, "2ö": soon, "3 ": soon, "3_": soon}.items():
            (self.files / f"{name}.crt").write_bytes(text)
        self.apply(certificates=[f"{self.files}/*.crt"], rules=self.RULES)
        self.wait_alert("Ends")
        self.assertEqual(len(self.listed("Ends")), 4)

    def test_more_files_than_a_node_reads_cause_a_warning(self):
        pem = certificate(self.files, "one")[0]
        for number in range(1001):
            (self.files / f"{number}.crt").symlink_to(pem)
        self.apply(certificates=[f"{self.files}/*.crt"], rules=self.RULES)
        self.wait(lambda: "a node reads 1000 files at most" in self.journals(), "a warning")


class Values(RuleCase, ReportCase):
    def test_nan_crosses_no_threshold_and_spoils_no_mean_but_infinity_fires(self):
        self.show('level{of="nan"} NaN\nlevel{of="up"} +Inf\nlevel{of="down"} -Inf')
        self.apply(rules=[{"alert": "High", "metric": "level", "above": 1},
                          {"alert": "Low", "metric": "level", "below": 1},
                          {"alert": "Mean", "metric": 'level{of="nan"}', "take": "mean", "over": "1m", "above": 1}])
        self.wait_alert("High", of="up")
        self.wait_alert("Low", of="down")
        self.assertIn("High", self.muster("alerts"))
        self.assertEqual(self.statuses(None, of="nan"), [])
        self.show('level{of="nan"} 5')
        self.wait_alert("Mean")

    def test_one_infinite_value_is_not_the_minimum_of_a_minute(self):
        self.show("latency 1")
        self.apply(rules=[{"alert": "Always", "metric": "latency", "take": "min", "over": "1m", "above": 5},
                          {"alert": "Now", "metric": "latency", "above": 5}])
        self.evaluated()
        self.show("latency +Inf")
        self.wait_alert("Now")
        self.drain()
        self.assertEqual(self.statuses("Always"), [])

    def test_a_counter_reset_causes_no_spike_and_no_dip(self):
        rate = {"metric": "jobs_total", "take": "rate", "over": "1m"}
        self.show("# TYPE jobs_total counter\njobs_total 4000000000")
        self.apply(rules=[{"alert": "Spike", **rate, "above": 100}, {"alert": "Dip", **rate, "below": 0},
                          {"alert": "Moves", **rate, "above": 0}])
        self.evaluated()
        self.show("# TYPE jobs_total counter\njobs_total 3")
        self.wait_alert("Moves")
        self.drain()
        self.assertEqual(self.statuses("Spike") + self.statuses("Dip"), [])

    def test_other_annotations_a_longer_for_and_a_changing_value_do_not_resolve_a_firing_alert(self):
        rule = {"alert": "A", "metric": "level", "above": 1, "annotations": {"summary": "{{value}}"}}
        self.show("level 5")
        self.apply(rules=[rule])
        self.wait_alert("A")
        self.show("level 6")
        self.apply(rules=[{**rule, "alert": "B", "above": 9}, {**rule, "for": "1h", "annotations": {"summary": "new"}}])
        self.wait(lambda: [one["annotations"] for one in self.listed("A")] == [{"summary": "new"}], "the new text")
        self.drain()
        self.assertEqual(self.statuses("A"), ["firing"])

    def test_a_rule_keeps_firing_when_a_rule_of_the_same_name_is_inserted_before_it(self):
        hot = {"alert": "OutOfRange", "metric": "degrees", "above": 30, "clear": 25}
        self.show("degrees 35")
        self.apply(rules=[hot])
        self.wait_alert("OutOfRange")
        self.show("degrees 28")
        self.apply(rules=[{"alert": "OutOfRange", "metric": "degrees", "below": 10}, hot])
        self.evaluated()
        self.drain()
        self.assertEqual(self.statuses("OutOfRange"), ["firing"])

    def test_samples_merged_by_a_rule_label_are_one_alert_until_the_last_recovers(self):
        self.show('level{team="a"} 5\nlevel{team="b"} 5')
        self.apply(rules=[{"alert": "A", "metric": "level", "above": 1, "labels": {"team": "ops"}}])
        self.wait_alert("A", team="ops")
        for values in ((0, 5), (5, 0)):
            self.show('level{team="a"} %d\nlevel{team="b"} %d' % values)
            self.evaluated()
        self.show('level{team="a"} 0\nlevel{team="b"} 0')
        self.wait_alert("A", "resolved")
        self.assertEqual(self.statuses("A"), ["firing", "resolved"])
