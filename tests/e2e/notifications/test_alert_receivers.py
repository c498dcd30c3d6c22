"""Tests that each kind of receiver gets a valid message, for any alert content and any response of the receiver."""
import base64
import hashlib
import hmac
import json
import subprocess
import threading
import time

import cluster as harness
import speed
from alerting import AlertingCase, certificate, serving
from receiver import Receiver

NASTY = '"}, "x": "<!channel> <b>&\\ {{title}} *ü*\n\u0000'
KEY = b"0123456789abcdef0123456789abcdef"
SECRET = "whsec_" + base64.b64encode(KEY).decode()
VERIFY = """const {Webhook} = require("standardwebhooks"), one = JSON.parse(require("fs").readFileSync(0));
console.log(new Webhook(one.secret).verify(one.body, one.headers).status);"""


class Receivers(AlertingCase):
    def secret(self, name, text):
        (self.files / name).write_text(text + "\n")
        return str(self.files / name)

    def body(self, path, count=1):
        return json.loads(self.came(path, count).body)

    def all_kinds(self):
        root = self.receiver.root
        return {"name": "all", "slack_configs": [{"api_url": root + "/slack", "send_resolved": True}],
                "msteamsv2_configs": [{"webhook_url": root + "/teams"}], "ntfy_configs": [{"url": root + "/ntfy"}],
                "pagerduty_configs": [{"url": root + "/pd", "routing_key": "R1"}],
                "telegram_configs": [{"api_url": root, "bot_token": "1:T", "chat_id": -100}],
                "webhook_configs": [{"url": root + "/alerts"}, {"url": root + "/few", "max_alerts": 3}]}

    def test_each_service_gets_its_own_format_and_alert_text_is_escaped(self):
        self.apply(receivers=[self.all_kinds()])
        self.post({"alertname": "A", "severity": "critical", "node": "nö"}, summary=NASTY)
        self.assertEqual(self.wait_alert("A")["annotations"]["summary"], NASTY)
        slack = self.body("/slack")["attachments"][0]
        self.assertEqual((slack["title"], slack["color"], slack["mrkdwn_in"]), ("[FIRING:1] A nö", "danger", []))
        self.assertIn("&lt;!channel&gt; &lt;b&gt;&amp;\\ {{title}}", slack["text"])
        card = self.body("/teams")["attachments"][0]["content"]
        self.assertIn("<!channel>", card["body"][1]["inlines"][0]["text"])
        event = self.body("/pd")
        self.assertEqual((event["routing_key"], event["event_action"], event["payload"]["severity"],
                          event["dedup_key"]),
                         ("R1", "trigger", "critical", hashlib.sha256(b'{}:{alertname="A"}').hexdigest()))
        message = self.body("/bot1:T/sendMessage")
        self.assertEqual((message["chat_id"], message.get("parse_mode")), (-100, None))
        ntfy = self.came("/ntfy")
        self.assertEqual((ntfy.headers["Title"], ntfy.headers["Priority"]),
                         ("=?UTF-8?B?" + base64.b64encode("[FIRING:1] A nö".encode()).decode() + "?=", "high"))
        self.post({"alertname": "A", "severity": "critical", "node": "nö"}, ends=-1)
        self.assertEqual([self.body("/pd", 2)[key] for key in ("event_action", "dedup_key")],
                         ["resolve", event["dedup_key"]])
        self.assertEqual(self.body("/slack", 2)["attachments"][0]["color"], "good")

    def test_five_thousand_alerts_are_one_notification_within_each_services_limit(self):
        self.apply({"group_wait": "1h"}, [self.all_kinds()])  # until all alerts are in
        for first in range(0, 5000, 1250):
            self.post(*[{"alertname": "Hung", "node": f"w{first + i}"} for i in range(1250)], summary="ü" * 90,
                      description='"' * 600)
        self.apply(receivers=[self.all_kinds()])
        self.assertEqual(len(self.body("/alerts")["alerts"]), 5000)
        self.assertEqual([len(self.body("/few")["alerts"]), self.body("/few")["truncatedAlerts"]], [3, 4997])
        details = self.body("/pd")["payload"]["custom_details"]
        self.assertEqual((details["num_firing"], details["alerts"].count("FIRING: ")), ("5000", 20))
        for text, most in ((self.body("/bot1:T/sendMessage")["text"], 4096), (self.came("/ntfy").body.decode(), 4096),
                           (self.came("/teams").body.decode(), 28_000)):
            self.assertLessEqual(len(text.encode()), most)
            self.assertRegex(text, r"(?s)there are 4980 more.*\[cut\]")
        self.assertEqual(self.muster("alerts").count("\nHung "), 5000)
        self.assertEqual(len(self.receiver.at("/alerts")), 1)

    def test_every_text_of_a_receiver_is_a_template_and_every_secret_may_be_a_file(self):
        root, x = self.receiver.root, "{{commonLabels.x}}"
        slack = dict.fromkeys(
            "channel username icon_emoji icon_url title title_link pretext text fallback footer color".split(), x)
        duty = dict.fromkeys("description source class component group client client_url".split(), x)
        receivers = [{
            "name": "all", "slack_configs": [slack, {"api_url_file": self.secret("s", root + "/slack2")}],
            "msteamsv2_configs": [{"webhook_url_file": self.secret("t", root + "/teams"), "title": x, "text": x}],
            "pagerduty_configs": [{"routing_key_file": self.secret("r", "R2"), "severity": "{{commonLabels.severity}}",
                                   "details": {"x": x}, **duty},
                                  {"url_file": self.secret("p", root + "/pd2"), "routing_key": "R3"}],
            "telegram_configs": [{"bot_token_file": self.secret("b", "2:T"), "chat_id": 5, "message_thread_id": 7,
                                  "message": f"<b>{x}</b>", "parse_mode": "HTML", "disable_notifications": True},
                                 {"api_url_file": self.secret("a", root), "bot_token": "3:T", "chat_id": 5}],
            "ntfy_configs": [{"url_file": self.secret("n", root + "/ntfy"), "title": x, "message": x, "priority": 5,
                              "tags": x,
                              "http_config": {"authorization": {"type": "Token",
                                                                "credentials_file": self.secret("c", "tk")}}}],
            "webhook_configs": [{"url_file": self.secret("w", root + "/own"), "secret_file": self.secret("k", SECRET),
                                 "http_config": {"basic_auth": {"username": "u",
                                                                "password_file": self.secret("pw", "p")}},
                                 "payload": {"n": 1, "on": True,
                                             "all": ["{{#alerts}}{{annotations.summary}}{{/alerts}}"]}}]}]
        defaults = {"slack_api_url": root + "/slack", "pagerduty_url": root + "/pd", "telegram_api_url": root}
        self.apply(receivers=receivers, **{"global": defaults})
        self.post({"alertname": "A", "x": "<i>", "severity": "info"}, summary=NASTY)
        self.assertEqual(self.body("/own"), {"n": 1, "on": True, "all": [NASTY]})
        self.assertEqual(self.came("/own").headers["Authorization"], "Basic dTpw")
        self.assertEqual([self.body("/slack")["channel"], self.body("/slack")["attachments"][0]["footer"]],
                         ["<i>", "&lt;i&gt;"])
        self.assertEqual(self.body("/teams")["attachments"][0]["content"]["body"][0]["inlines"][0]["text"], "<i>")
        event = self.body("/pd")
        self.assertEqual([event["routing_key"], event["payload"]["severity"], event["payload"]["custom_details"]["x"],
                          event["payload"]["class"]], ["R2", "info", "<i>", "<i>"])
        self.assertLessEqual({"text": "<b>&lt;i&gt;</b>", "parse_mode": "HTML", "message_thread_id": 7,
                              "disable_notification": True}.items(), self.body("/bot2:T/sendMessage").items())
        ntfy = self.came("/ntfy")
        self.assertEqual((ntfy.body, ntfy.headers["Priority"], ntfy.headers["Authorization"]),
                         (b"<i>", "5", "Token tk"))
        for path in ("/slack2", "/pd2", "/bot3:T/sendMessage"):
            self.came(path)

    def test_a_test_notification_reports_the_result_of_each_integration(self):
        root = self.receiver.root
        self.apply(receivers=[self.hook("a/b c"), {
            "name": "some", "slack_configs": [{}], "pagerduty_configs": [{"routing_key": "R"}],
            "telegram_configs": [{"bot_token": "1:T", "chat_id": 1}]}],
            **{"global": {"slack_api_url_file": self.secret("s", root + "/slack"),
                          "pagerduty_url_file": f"{self.files}/none",
                          "telegram_api_url_file": self.secret("t", root)}})
        self.assertEqual(self.muster("alerts", "test", "a/b c"), "a/b c/webhook[0] accepted it from n1\n")
        self.wait_alert("TestAlert")
        self.assertRegex(self.muster("alerts", "test", "some", status=1),
                         r"pagerduty\[0\] did not accept it from n1: cannot read .*/none on this master.*\n"
                         r"some/slack\[0\] accepted")
        self.muster("alerts", "test", "nobody", status=3)
        self.assertEqual(self.ask("POST", "/v1/receivers/some/test").status, 200)

    def test_slack_errors_in_the_body_of_a_200_are_detected(self):
        self.apply(receivers=[{"name": "bot", "slack_configs": [{"api_url": self.receiver.root + "/slack"}]}])
        self.receiver.answers["/slack"] = lambda asked: asked.answer(200, b'{"ok":false,"error":"not_in_channel"}')
        self.assertIn("not_in_channel", self.muster("alerts", "test", "bot", status=1))
        for body in (b'{"ok":true}', b"ok"):
            self.receiver.answers["/slack"] = lambda asked, body=body: asked.answer(200, body)
            self.assertIn("accepted it", self.muster("alerts", "test", "bot"))

    def test_a_transient_error_of_slack_is_tried_again(self):
        self.apply(receivers=[{"name": "bot", "slack_configs": [{"api_url": self.receiver.root + "/slack"}]}])
        bodies = [b'{"ok":false,"error":"internal_error"}']
        self.receiver.answers["/slack"] = lambda asked: asked.answer(200, bodies.pop() if bodies else b"ok")
        self.post({"alertname": "A"})
        self.assertEqual(self.came("/slack", 2).body, self.came("/slack").body)

    def test_ntfy_gets_no_priority_that_it_would_refuse(self):
        self.apply(receivers=[{"name": "phone", "ntfy_configs": [{"url": self.receiver.root + "/ntfy",
                                                                  "priority": "{{commonLabels.severity}}"}]}])
        self.post({"alertname": "A", "severity": "critical"})
        self.assertEqual(self.came("/ntfy").headers["Priority"], "high")

    def signed(self):
        self.apply(receivers=[self.hook("hook", secret=SECRET)])
        self.post({"alertname": "A"}, summary="ü")
        return self.came("/alerts")

    def test_a_signature_covers_id_timestamp_and_body(self):
        came = self.signed()
        signed = "{webhook-id}.{webhook-timestamp}.".format(**came.headers).encode() + came.body
        self.assertEqual(came.headers["webhook-signature"],
                         "v1," + base64.b64encode(hmac.digest(KEY, signed, "sha256")).decode())
        self.assertEqual(came.headers["webhook-id"], came.headers["Idempotency-Key"])

    def test_the_library_of_standard_webhooks_accepts_the_signature(self):
        came, packages = self.signed(), harness.ROOT / "build/axe"  # ./run test installs them
        verified = subprocess.run(["node", "-e", VERIFY], cwd=packages, capture_output=True, text=True,
                                  input=json.dumps({"secret": SECRET, "body": came.body.decode(),
                                                    "headers": came.headers}))
        self.assertEqual(verified.stdout, "firing\n", verified.stderr)

    @speed.limited
    def test_each_unhealthy_integration_retries_by_its_own_rules_and_delays_no_other(self):
        over = threading.Event()
        self.addCleanup(over.set)

        def drip(asked):
            for byte in b"HTTP/1.1 200 OK\r\n\r\n":
                if over.wait(1):
                    return
                asked.wfile.write(bytes([byte]))

        def once(answer):
            return lambda asked: answer(asked) if len(self.receiver.at(asked.path)) == 1 else False
        busy = json.dumps({"ok": False, "parameters": {"retry_after": 2}}).encode()
        self.receiver.answers.update({
            "/429": once(lambda asked: asked.answer(429, Retry_After=2)), "/500": once(lambda asked: asked.answer(500)),
            "/302": lambda asked: asked.answer(302, Location="/elsewhere"),
            "/413": once(lambda asked: asked.answer(413)),
            "/303": lambda asked: asked.answer(303, Location="/elsewhere"),
            "/307": lambda asked: asked.answer(307, Location="/elsewhere"), "/mute": once(lambda _: over.wait(30)),
            "/drip": drip, "/bot1:T/sendMessage": once(lambda asked: asked.answer(429, busy))})
        paths = ("/mute", "/drip", "/429", "/500", "/302", "/303", "/413", "/307", "/alerts")
        self.apply(receivers=[{
            "name": "hook", "telegram_configs": [{"api_url": self.receiver.root, "bot_token": "1:T", "chat_id": 1}],
            "webhook_configs": [{"url": self.receiver.root + path, "timeout": "3s",
                                 "http_config": {"follow_redirects": path != "/307"}} for path in paths]}])
        rejected = self.metric('muster_notifications_total{outcome="rejected",receiver="hook"}')
        self.post({"alertname": "A"})
        for path, wait in (("/429", 2), ("/bot1:T/sendMessage", 2), ("/500", 0.3), ("/mute", 3), ("/drip", 3),
                           ("/413", 5), ("/302", 5)):
            first, second = self.came(path), self.came(path, 2)
            self.assertGreater(second.at - first.at, wait - 0.1, path)
            self.assertEqual(second.headers.get("Idempotency-Key"), first.headers.get("Idempotency-Key"))
        speed.below(self, self.came("/alerts").at - self.came("/mute").at, 2, "seconds behind the silent integration")
        self.assertEqual((len(self.receiver.at("/303")), self.receiver.at("/elsewhere")), (1, []))
        self.assertEqual(self.metric('muster_notifications_total{outcome="rejected",receiver="hook"}'), rejected + 1)
        self.assertGreater(self.metric("muster_notification_seconds_sum"), 6)

    def test_a_receiver_that_needs_twelve_seconds_gets_the_notification_once(self):
        self.receiver.answers["/slow"] = lambda asked: (harness.pause(12), asked.answer(200))
        self.apply(receivers=[self.hook("slow", "/slow")])
        self.post({"alertname": "A"})
        self.wait(lambda: self.metric('muster_notifications_total{outcome="accepted",receiver="slow"}'), "its answer")
        self.assertEqual(len(self.receiver.at("/slow")), 1)

    def test_https_is_verified_unless_verification_is_disabled(self):
        pem, key = certificate(self.files, "server")
        own, own_key = certificate(self.files, "client")
        with Receiver(tls=serving(pem, key, own)) as secure:
            proof = {"cert_file": str(own), "key_file": str(own_key)}
            self.apply(receivers=[{"name": "hook", "webhook_configs": [
                {"url": secure.root + path,
                 "http_config": {"tls_config": tls, "basic_auth": {"username": "u", "password": "p"}}}
                for path, tls in (("/trusted", {"ca_file": str(pem), **proof}), ("/unknown", proof),
                                  ("/any", {"insecure_skip_verify": True, **proof}))]}])
            begun = time.time()
            self.assertRegex(self.muster("alerts", "test", "hook", status=1), r"\[1\] did not accept it .*certificate")
            self.assertEqual({one.path for one in secure.requests if one.at >= begun}, {"/trusted", "/any"})
