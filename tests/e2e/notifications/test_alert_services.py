"""Tests that Discord, Opsgenie, Pushover, Slack, PagerDuty and Telegram get what their APIs document, using mocks."""
import hashlib
import json
import urllib.parse

from alerting import AlertingCase

ALIAS = hashlib.sha256(b'{}:{alertname="A"}').hexdigest()
X = "{{ .CommonLabels.x }}"
ALERT = {"alertname": "A", "x": "v", "severity": "critical"}


class Services(AlertingCase):
    def secret(self, name, text):
        (self.files / name).write_text(text + "\n")
        return str(self.files / name)

    def body(self, path, count=1):
        return json.loads(self.came(path, count).body)

    def form(self, path, count=1):
        return dict(urllib.parse.parse_qsl(self.came(path, count).body.decode()))

    def send_to(self, defaults=None, **kinds):
        return self.apply(receivers=[{"name": "all", **{f"{kind}_configs": one for kind, one in kinds.items()}}],
                          **{"global": defaults or {}})

    def answer_first(self, path, *answer):
        self.receiver.answers[path] = lambda asked: asked.answer(*answer) if len(self.receiver.at(path)) == 1 else False

    def test_discord(self):
        root, path = self.receiver.root, "/usual?wait=true"
        self.answer_first(path, 429, b'{"retry_after": 1.25, "global": false}')
        self.send_to(discord=[{"webhook_url": root + "/usual"},
                              {"webhook_url_file": self.secret("d", root + "/own?thread_id=1"), "username": X,
                               "avatar_url": X,
                               **dict.fromkeys(("title", "message", "content"), "{{ .CommonAnnotations.summary }}")}])
        self.post(ALERT, summary="*@all* https://a.test/b_c " + "🔥" * 3000)
        own = self.body("/own?thread_id=1&wait=true")
        self.assertEqual((own["username"], own["avatar_url"]), ("v", "v"))
        for text, most in ((own["embeds"][0]["title"], 256), (own["embeds"][0]["description"], 4096),
                           (own["content"], 2000)):
            self.assertIn(len(text.encode("utf-16-le")) // 2, (most - 1, most))
        self.assertGreater(self.came(path, 2).at - self.came(path).at, 1.2)
        usual = self.body(path)["embeds"][0]
        self.assertIn("FIRING: \\*\\@all\\* https://a.test/b_c", usual["description"])
        self.post(ALERT, ends=-1)
        resolved = self.body(path, 3)["embeds"][0]
        self.assertIn("RESOLVED", resolved["title"])
        self.assertNotEqual(resolved["color"], usual["color"])

    def test_discord_notifies_only_those_whom_the_template_mentions(self):
        root, summary = self.receiver.root, "{{ .CommonAnnotations.summary }}"
        self.send_to(discord=[
            {"webhook_url": root + "/text", "content": summary},
            {"webhook_url": root + "/own", "content": "@here <@&1> <@!2> <@{{ .CommonLabels.owner }}> " + summary}])
        self.post({**ALERT, "owner": "3"}, summary="@everyone <@4> <@&5>")
        self.assertEqual([self.body("/text?wait=true")[key] for key in ("content", "allowed_mentions")],
                         ["@everyone <@4> <@&5>", {"parse": [], "users": [], "roles": []}])
        self.assertEqual(self.body("/own?wait=true")["allowed_mentions"],
                         {"parse": ["everyone"], "users": ["2", "3"], "roles": ["1"]})

    def test_a_key_that_a_template_chooses_is_not_quoted(self):
        self.receiver.answers["/v2/alerts"] = lambda asked: asked.answer(401, asked.headers["Authorization"].encode())
        self.send_to(opsgenie=[{"api_url": self.receiver.root,
                                "api_key": "{{ if .CommonLabels.none }}s3cret-one{{ else }}s3cret-two{{ end }}"}])
        self.assertIn("GenieKey [secret]", self.muster("alerts", "test", "all", status=1))
        self.assertEqual(self.came("/v2/alerts").headers["Authorization"], "GenieKey s3cret-two")

    def test_opsgenie(self):
        root = self.receiver.root
        self.answer_first("/v2/alerts", 429)
        own = {"api_url": root + "/own/", "api_key": "K2", "update_alerts": True, "message": "é" * 200,
               "priority": '{{ if eq .CommonLabels.severity "critical" }}P1{{ end }}', "tags": f"a, {X},",
               "details": {"more": X}, **dict.fromkeys(("description", "source", "note", "entity", "actions"), X),
               "responders": [{"type": "teams", "name": f"db,{X}"}, {"type": "user", "username": X},
                              {"type": "schedule", "id": "{{ .CommonLabels.none }}"}]}
        self.send_to({"opsgenie_api_url": root, "opsgenie_api_key": "K1"}, opsgenie=[{"priority": X}, own])
        self.post(ALERT, summary="look")
        usual = self.body("/v2/alerts", 2)
        self.assertEqual((usual["alias"], usual["message"], usual["details"], usual.get("priority")),
                         (ALIAS, "[FIRING:1] A", ALERT, "P1"))
        self.assertEqual([self.came(path).headers["Authorization"] for path in ("/v2/alerts", "/own/v2/alerts")],
                         ["GenieKey K1", "GenieKey K2"])
        made = self.body("/own/v2/alerts")
        self.assertEqual(len(made.pop("message")), 130)
        self.assertEqual(made, {
            "alias": ALIAS, "priority": "P1", "tags": ["a", "v"], "actions": ["v"], "details": {**ALERT, "more": "v"},
            **dict.fromkeys(("description", "source", "note", "entity"), "v"),
            "responders": [{"type": "team", "name": "db"}, {"type": "team", "name": "v"},
                           {"type": "user", "username": "v"}]})
        update = self.came(f"/own/v2/alerts/{ALIAS}/description?identifierType=alias")
        self.assertEqual((update.method, json.loads(update.body)), ("PUT", {"description": "v"}))
        self.post(ALERT, ends=-1)
        self.assertEqual(self.body(f"/v2/alerts/{ALIAS}/close?identifierType=alias"), {"source": "muster"})

    def test_a_more_severe_alert_raises_the_open_incident(self):
        root = self.receiver.root
        self.send_to(opsgenie=[{"api_url": root, "api_key": "K"}],
                     pagerduty=[{"url": root + "/pd", "routing_key": "R"}])
        self.post({**ALERT, "severity": "warning"})
        self.assertEqual((self.body("/pd")["payload"]["severity"], self.body("/v2/alerts")["priority"]),
                         ("warning", "P3"))
        self.post(ALERT)
        raised = self.body("/pd", 2)
        self.assertEqual((raised["dedup_key"], raised["payload"]["severity"]), (ALIAS, "critical"))
        update = self.came(f"/v2/alerts/{ALIAS}/priority?identifierType=alias")
        self.assertEqual((update.method, json.loads(update.body)), ("PUT", {"priority": "P1"}))

    def test_slack_gets_only_the_markup_of_the_template(self):
        text = "<!here> <{{ .CommonAnnotations.runbook }}|Runbook> " + X
        self.send_to(slack=[{"api_url": self.receiver.root + "/hook", "text": text, "message_text": text,
                             "fields": [{"title": "a", "value": text}], "footer": "{{commonLabels.x}}"}])
        self.post({**ALERT, "x": "<!channel> @here"}, runbook="https://a.test/?b=1&c=2")
        body, escaped = self.body("/hook"), "&lt;!channel&gt; @\u200bhere"
        attachment = body["attachments"][0]
        self.assertEqual([body["text"], attachment["text"], attachment["fields"][0]["value"], attachment["footer"]],
                         3 * ["<!here> <https://a.test/?b=1&c=2|Runbook> " + escaped] + [escaped])

    def test_pushover(self):
        root, path = self.receiver.root, "/1/messages.json"
        self.answer_first("/down" + path, 500)
        self.receiver.answers["/bad" + path] = lambda asked: asked.answer(400, b'{"errors":["s3cret-user is invalid"]}')
        keys = {"token": "T", "user_key": "s3cret-user"}
        said = self.send_to(pushover=[
            {"api_url": root, **keys, "retry": "10s", "expire": "2h", "monospace": True},
            {"api_url_file": self.secret("a", root + "/own"), "token_file": self.secret("t", "T2"),
             "user_key_file": self.secret("u", "U2"), "html": True, "message": "<b>{{ .CommonLabels.y }}</b>",
             "priority": "{{ if .Alerts.Firing }}1{{ end }}", "ttl": "1h",
             **dict.fromkeys(("title", "url", "url_title", "device", "sound"), X)},
            {"api_url": root + "/down", **keys}, {"api_url": root + "/bad", **keys}])
        self.assertIn("so 30s is used", said)
        alert = {**ALERT, "y": "a&b"}
        self.post(alert, summary="ü" * 2000)
        usual = self.form(path)
        self.assertEqual([usual[key] for key in ("token", "priority", "retry", "expire", "monospace")],
                         ["T", "2", "30", "7200", "1"])
        self.assertEqual(len(usual["message"]), 1024)
        self.assertEqual(self.form("/own" + path), {
            "token": "T2", "user": "U2", "html": "1", "message": "<b>a&amp;b</b>", "priority": "1", "ttl": "3600",
            **dict.fromkeys(("title", "url", "url_title", "device", "sound"), "v")})
        self.assertGreater(self.came("/down" + path, 2).at - self.came("/down" + path).at, 4.9)
        self.assertGreater(self.came("/bad" + path, 2).at - self.came("/bad" + path).at, 4.9)
        self.assertNotIn("s3cret", self.journals())
        self.post(alert, ends=-1)
        self.assertEqual(self.form(path, 2)["priority"], "0")
        self.assertEqual(self.form(f"/1/receipts/cancel_by_tag/{usual['tags']}.json"), {"token": "T"})

    def test_slack_with_fields_buttons_and_an_app(self):
        root = self.receiver.root
        confirm = dict.fromkeys(("text", "title", "ok_text", "dismiss_text"), X)
        self.send_to({"slack_app_token": "xoxb-1", "slack_app_url": root + "/app"}, slack=[
            {"api_url": root + "/hook", "link_names": True, "short_fields": True, "mrkdwn_in": ["fields"],
             **dict.fromkeys(("channel", "callback_id", "image_url", "thumb_url", "message_text"), X),
             "fields": [{"title": "a", "value": X}, {"title": "b", "value": X, "short": False}],
             "actions": [{"type": "button", "text": "Runbook", "url": "{{ .CommonAnnotations.none }}"},
                         {"type": "button", "text": X, "name": X, "value": X, "style": "danger", "confirm": confirm}]},
            {"channel": "#ops"}, {"app_token": "xoxb-2", "app_url": root + "/app2"},
            {"app_token_file": self.secret("s", "xoxb-3"), "app_url": root + "/app3"}])
        self.post(ALERT)
        body = self.body("/hook")
        self.assertEqual([body[key] for key in ("channel", "text", "link_names")], ["v", "v", True])
        self.assertLessEqual({
            "callback_id": "v", "image_url": "v", "thumb_url": "v", "mrkdwn_in": ["fields"],
            "fields": [{"title": "a", "value": "v", "short": True}, {"title": "b", "value": "v", "short": False}],
            "actions": [{"type": "button", "text": "v", "name": "v", "value": "v", "style": "danger",
                         "confirm": dict.fromkeys(confirm, "v")}]}.items(), body["attachments"][0].items())
        self.assertEqual([self.came(path).headers.get("Authorization") for path in ("/hook", "/app", "/app2", "/app3")],
                         [None, "Bearer xoxb-1", "Bearer xoxb-2", "Bearer xoxb-3"])

    def test_pagerduty_with_links_and_with_a_service_key(self):
        root = self.receiver.root
        more = {"links": [{"href": X, "text": X}], "images": [{"src": X, "alt": X, "href": X}], "description": X}
        self.send_to(pagerduty=[{"url": root + "/v2/enqueue", "routing_key": "R" + X, **more},
                                {"url": root + "/v2/enqueue", "service_key": "S", **more},
                                {"url": root + "/old", "service_key_file": self.secret("s", "S2")}])
        self.post(ALERT)
        event, first = self.body("/v2/enqueue"), "/generic/2010-04-15/create_event.json"
        self.assertEqual((event["routing_key"], event["links"], event["images"][0]["src"]),
                         ("Rv", [{"href": "v", "text": "v"}], "v"))
        self.assertEqual([self.body(first)[key]
                          for key in ("service_key", "event_type", "incident_key", "description")],
                         ["S", "trigger", ALIAS, "v"])
        self.assertEqual([one["type"] for one in self.body(first)["contexts"]], ["link", "image"])
        self.post(ALERT, ends=-1)
        self.assertEqual([self.body("/old", 2)[key] for key in ("service_key", "event_type")], ["S2", "resolve"])

    def test_telegram_gets_the_default_text_when_it_refuses_the_markup(self):
        path = "/bot1:T/sendMessage"
        self.answer_first(path, 400, b'{"ok":false,"description":"Bad Request: can\'t parse entities"}')
        message = "<b>{{ .CommonLabels.x }}</b>"
        self.send_to({"telegram_api_url": self.receiver.root, "telegram_bot_token": "1:T"},
                     telegram=[{"chat_id_file": self.secret("c", "-5"), "message": message, "parse_mode": "Markdown"},
                               {"chat_id": 6, "bot_token": "2:T", "message": message}],
                     msteamsv2=[{"webhook_url": self.receiver.root + "/teams", "text": message}])
        self.post({"alertname": "A", "x": "a_<"})
        self.assertEqual([self.body(path)[key] for key in ("chat_id", "text")], [-5, "<b>a_<</b>"])
        self.assertNotIn("parse_mode", self.body(path, 2))
        self.assertIn("[FIRING:1] A", self.body(path, 2)["text"])
        self.assertEqual(self.body("/bot2:T/sendMessage")["text"], "<b>a_&lt;</b>")
        self.assertEqual(self.body("/teams")["attachments"][0]["content"]["body"][1],
                         {"type": "TextBlock", "wrap": True, "text": "<b>a_<</b>"})

    def test_keys_may_be_in_files(self):
        root = self.receiver.root
        self.send_to({"opsgenie_api_url_file": self.secret("ou", root), "opsgenie_api_key_file": self.secret("o", "K"),
                      "telegram_api_url": root, "telegram_bot_token_file": self.secret("t", "3:T"),
                      "slack_app_token_file": self.secret("s", "xoxb"), "slack_app_url": root + "/app"},
                     opsgenie=[{}, {"api_url_file": self.secret("u2", root + "/2"),
                                    "api_key_file": self.secret("k2", "K2")}], telegram=[{"chat_id": 1}], slack=[{}])
        self.post(ALERT)
        self.assertEqual([self.came(path).headers["Authorization"] for path in ("/v2/alerts", "/2/v2/alerts", "/app")],
                         ["GenieKey K", "GenieKey K2", "Bearer xoxb"])
        self.came("/bot3:T/sendMessage")
