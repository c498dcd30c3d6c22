"""Tests that files written for Alertmanager work unchanged: their templates, YAML and inhibit rules."""
import json

from alerting import AlertingCase, show


def fingerprint(labels):
    value = 0xcbf29ce484222325
    for byte in b"".join(f"{name}".encode() + b"\xff" + labels[name].encode() + b"\xff" for name in sorted(labels)):
        value = (value ^ byte) * 0x100000001b3 % 2**64
    return f"{value:016x}"


class Templates(AlertingCase):
    def slack(self, *configs):
        return [{"name": "chat", "slack_configs": [{"api_url": f"{self.receiver.root}/slack{place}", **one}
                                                   for place, one in enumerate(configs)]}]

    def attachment(self, place=0, count=1):
        return json.loads(self.came(f"/slack{place}", count).body)["attachments"][0]

    def test_template_files_are_stored_with_the_configuration(self):
        folder = self.files / "t [1]"
        folder.mkdir()
        (folder / "a.tmpl").write_text('{{ define "line" }}old{{ end }}{{ define "head" }}{{ .Status }}{{ end }}')
        (folder / "b.tmpl").write_text('{{ define "line" -}}\r\n <{{ .Labels.x }}> 🔥\r\n{{- end }}', newline="")
        settings = {"templates": ["t*/*.tmpl", "none/*"], "receivers": self.slack(
            {"title": '{{ template "head" . }}', "text": '{{ range .Alerts }}{{ template "line" . }}{{ end }}'},
            {"title": "{{status}}", "text": "{{#alerts}}{{labels.x}}{{/alerts}}"})}
        self.assertRegex(self.apply(**settings), r"warning: .*templates\[1\]: no file matches .*/none/\*")
        self.assertIn("unchanged", self.apply(**settings))
        (folder / "a.tmpl").write_text('{{ define "head" }}new{{ end }}')
        self.assertIn("+ template_files.t [1]/a.tmpl",
                      self.muster("alerts", "apply", "--dry-run", "-f", self.files / "alerts.yaml"))
        self.restart("n1")
        self.post({"alertname": "A", "x": "a&b"})
        self.assertEqual([[self.attachment(place)[key] for key in ("title", "text")] for place in (0, 1)],
                         [["firing", "<a&b> 🔥"], ["firing", "a&amp;b"]])
        answer = self.ask("PUT", "/v1/alerts/document", "templates: [/etc/a.tmpl]")
        self.assertEqual(answer.status, 400)
        self.assertIn(b"send the configuration with `muster alerts apply`", answer.body)

    def test_a_file_may_redefine_a_default_template(self):
        for count, name in enumerate(("slack.default.title", "__subject"), 1):
            (self.files / "a.tmpl").write_text('{{- define "%s" }}own %d{{ end }}' % (name, count))
            self.apply(templates=["a.tmpl"], receivers=self.slack({}, {"title": "fixed"}))
            self.muster("alerts", "test", "chat")
            self.assertEqual([self.attachment(place, count)["title"] for place in (0, 1)], [f"own {count}", "fixed"])

    def test_a_template_that_fails_loses_no_notification(self):
        said = self.apply(receivers=self.slack({"title": '{{ template "absent" . }}', "footer": "{{ .Receiver }}",
                                                "text": "{{ (index .Alerts 3).Status }}"}))
        self.assertRegex(said, r"warning: .*slack_configs\[0\]\.title: this template fails.*absent")
        self.post({"alertname": "A"}, summary="look")
        self.assertEqual([self.attachment()[key] for key in ("title", "footer")], ["[FIRING:1] A", "chat"])
        self.assertIn("FIRING: look", self.attachment()["text"])
        self.wait(lambda: "took a notification, but the template of title failed" in self.journals(), "the journal")
        self.assertRegex(self.muster("alerts", "test", "chat"), r"accepted it .*title failed.*\(and 1 more\)")

    def test_a_template_with_huge_loops_delays_no_notification(self):
        loops = "{{ range $.Alerts }}" * 8 + "{{ end }}" * 8
        self.apply(receivers=[{**self.slack({"text": loops})[0], **self.hook("chat")}])
        self.post(*[{"alertname": "A", "n": str(number)} for number in range(50)])
        self.wait_alert("A")
        self.assertIn("FIRING: A", self.attachment()["text"])

    def test_a_webhook_has_templates_in_its_url_and_payload(self):
        self.apply(receivers=[self.hook("hook", "/{{ .CommonLabels.team }}", payload={
            "labels": "{{ .CommonLabels | toJson }}", "text": "{{ .CommonLabels.x }}"})])
        labels = {"alertname": "A", "team": "db", "x": "[1]"}
        self.post(labels)
        self.assertEqual(json.loads(self.came("/db").body), {"labels": labels, "text": "[1]"})

    def test_any_label_gives_a_url_that_can_be_sent(self):
        self.apply(receivers=[self.hook("hook", "/{{ .CommonLabels.team }}?t={{ .CommonLabels.x | urlquery }}")])
        self.post({"alertname": "A", "team": "d b#é\r\n1", "x": "a&b"})
        self.came("/d%20b%23%C3%A9%0D%0A1?t=a%26b")

    def test_all_problems_of_a_file_are_reported_at_once(self):
        (self.files / "a.tmpl").write_text("\n{{ if }}")
        (self.files / "b.tmpl").write_bytes(b"\xe4")
        said = self.muster("alerts", "check", self.file({
            "templates": ["*.tmpl"], "route": {"receiver": "nobody", "group_wait": "soon"},
            "receivers": [{"name": "a", "wechat_configs": [{}], "discord_configs": [{}],
                           "webhook_configs": [{"url": "http://a", "payload": ["{{titel}}", "{{txet}}"]}]}]}),
            status=78)
        for one in ("a.tmpl:2:", "b.tmpl is not UTF-8", "route.receiver", "route.group_wait", "titel", "txet",
                    "wechat_configs: muster has no such receiver", "webhook_url: is missing"):
            self.assertIn(one, said)

    def test_aliases_empty_values_and_older_spellings_are_accepted(self):
        (self.files / "token").write_text("s3cret\n")
        said = self.muster("alerts", "apply", "-f", self.file(f"""
builtin_rules: no
global: {{smtp_auth_password: '', slack_api_url: , wechat_api_secret: s3cret, resolve_timeout: 5m}}
templates: []
mute_time_intervals:
  - name: always
    time_intervals:
      - {{years: ['2000:2999'], months: ['1:12'], days_of_month: ['1:-1'], weekdays: ['sunday:saturday'],
         times: [{{start_time: '00:00', end_time: '24:00'}}], location: UTC}}
route:
  receiver: hook
  group_wait: 100ms
  group_interval:
  repeat_interval: 1y
  routes: [{{receiver: '', match: {{alertname: Muted, team: }}, mute_time_intervals: [always]}}]
receivers:
  - name: hook
    victorops_configs: []
    webhook_configs:
      - &usual
        url: {self.receiver.url}
        send_resolved: yes
        timeout: 0s
        http_config: {{proxy_url: null, bearer_token_file: token}}
      - <<: *usual
        url: {self.receiver.root}/other
"""))
        self.assertIn("wechat_api_secret: has no effect", said)
        self.post({"alertname": "Muted"}, {"alertname": "A"})
        self.assertEqual([self.came(path).headers["Authorization"] for path in ("/alerts", "/other")],
                         ["Bearer s3cret"] * 2)
        self.drain()
        self.assertEqual(self.receiver.alerts("Muted"), [])
        self.assertNotRegex(said + self.muster("alerts", "document"), "s3cret|/other")

    def test_a_template_is_rendered_without_an_agent(self):
        (self.files / "a.tmpl").write_text('{{ define "x" }}<b>{{ .CommonLabels.x }}</b>{{ end }}')
        (self.files / "data.json").write_text('{"commonLabels": {"x": "a<b"}}')
        words = ["alerts", "render", "--template", self.files / "*.tmpl", "--data", self.files / "data.json",
                 "--template-text", '{{ template "x" . }}']
        self.assertEqual([self.muster(*words), self.muster(*words, "--html")], ["<b>a<b</b>", "<b>a&lt;b</b>"])
        self.assertEqual(self.muster("alerts", "render", "--template-text", "{{ len .Alerts.Firing }}"), "1")
        self.assertIn("text:1:", self.muster("alerts", "render", "--template-text", "{{ end }}", status=78))

    def test_equal_instance_in_an_inhibit_rule_means_the_node_and_changes_no_fingerprint(self):
        """Fingerprints, group keys and silences depend on the labels, so the labels must stay as in earlier
        releases.
        """
        rules = [{"alert": "Low", "metric": "left_ratio", "below": below, "labels": {"severity": severity}}
                 for below, severity in (("20%", "warning"), ("5%", "critical"))]
        receivers = [{**self.slack({"text": "{{ range .Alerts }}{{ .Labels.instance }} {{ end }}"})[0],
                      **self.hook("hook")}]
        self.apply({"group_by": ["..."]}, receivers, rules=rules, inhibit_rules=[
            {"name": "usual", "source_match": {"severity": "critical"}, "target_match": {"severity": "warning"},
             "equal": ["alertname", "instance"]}])
        show(self.cluster.nodes["n1"], "left_ratio 0.01")
        critical = self.wait_alert("Low", node="n1", severity="critical")
        self.assertEqual(self.attachment()["text"], "n1 ")
        show(self.cluster.nodes["n2"], "left_ratio 0.1")
        self.wait_alert("Low", node="n2", severity="warning")
        self.assertEqual([one["labels"]["node"] for one in self.listed("Low") if one["state"] == "inhibited"], ["n1"])
        self.assertLessEqual(set(critical["labels"]), {"alertname", "cluster", "node", "severity", "zone"})
        self.assertEqual(critical["fingerprint"], fingerprint(critical["labels"]))
        self.assertNotIn("instance", "".join(body["groupKey"] for _, _, body in self.receiver.notifications))
        self.wait(lambda: all(self.muster("alerts", "show", one["fingerprint"]).count("notified at") == 2
                              for one in self.listed("Low") if one["state"] == "active"), "that to be written down")
        before = len(self.receiver.alerts("Low"))
        self.restart("n1")
        self.drain()
        self.assertEqual(len(self.receiver.alerts("Low")), before)
