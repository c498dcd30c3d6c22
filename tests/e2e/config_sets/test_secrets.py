"""Tests that a secret is available where it is needed, and nowhere else."""
import base64
import json
import os
import shutil
import subprocess
import unittest

import cluster as harness
from secured import SecuredCase
from configured import OwnCase, reader, variables
from receiver import Receiver

VALUE = "correct-horse-battery-staple"


def holders(directory, *values):
    """Returns the files below `directory` that contain one of the values, in plain text or in Base64."""
    forms = [form for value in values for form in (value.encode(), base64.b64encode(value.encode())[:-4])]
    return sorted(str(path.relative_to(directory)) for path in directory.rglob("*")
                  if path.is_file() and any(form in path.read_bytes() for form in forms))


class Keys(OwnCase):
    def keyring(self, node):
        return node.directory / "secrets.keyring"

    def begin_encrypted(self, masters, workers):
        def keyring_setting(node):
            if node.name == "n1":
                self.muster_alone("keyring", "generate", "-f", self.keyring(node))
            elif node.master:
                shutil.copy(self.keyring(self.cluster.nodes["n1"]), self.keyring(node))
            return f"secrets: {{keyring: {self.keyring(node)}}}\n" if node.master else ""
        return self.begin(masters, workers, keyring_setting)

    def muster_alone(self, *words):
        return subprocess.run([self.cluster.binary, *words], check=True, capture_output=True, text=True).stdout

    def restart(self, name):
        self.cluster.stop(name)
        self.cluster.start(name).wait_whole()

    def test_a_secret_reaches_only_the_node_of_its_instance_and_no_disk_or_response(self):
        cluster = self.begin_encrypted(3, 2)
        self.assertRegex(self.muster("status"), r"secrets +encrypted with key \w{8}\n")
        put = subprocess.run([cluster.binary, "--address", f"{cluster.nodes['n4'].address}:{harness.HTTP}", "secret",
                              "put", "db"], input=VALUE, text=True, capture_output=True, check=True)
        self.assertEqual(put.stdout, "secret db is at version 1\n")
        self.assertIn("unchanged", self.secret("db", VALUE))
        self.assertNotIn(VALUE, self.muster("secret", "put", "db", VALUE, status=2))
        self.put("app", conf="{{key other}}{{secret db}}")
        self.muster("kv", "put", "other", "")
        self.start(reader("/dev/null", replicas=1, constraints=["node == n5"], onFileChange={"signal": "hup"},
                          env=[{"name": "NOTES", "value": "/dev/null"}, {"name": "DSN", "value": {"secret": "db"}}]))
        self.assertEqual(self.contents(), [VALUE])
        self.muster("snapshot", "save", cluster.directory / "snapshot", node=cluster.coordinator())
        outputs = [self.muster(*words.split(), "-o", "json") for words in (
            "secret list", "secret history db", "events", "workloads app", "config get app", "why workload app",
            "config render app --node n5")]
        outputs += [harness.request(node.address, "GET", path).body.decode() for node in cluster.nodes.values()
                    for path in ("/metrics", "/v1/files/app", "/v1/secrets/db")]
        (cluster.directory / "said").write_text("\n".join(outputs))
        self.assertEqual(holders(cluster.directory, VALUE), [])
        self.assertEqual([node.name for node in cluster.nodes.values() if holders(node.files_dir(), VALUE)], ["n5"])
        self.assertIn("used by workload app", self.muster("secret", "delete", "db", status=1))
        self.secret("db", "another")  # an environment variable needs a new process, regardless of onFileChange
        self.wait(lambda: [variables(one.pid)["DSN"] for one in cluster.processes("app")] == ["another"], "a new one")
        self.wait(lambda: not holders(cluster.nodes["n5"].files_dir(), VALUE), "the old one to be gone")
        watching = self.enterContext(subprocess.Popen(put.args[:4] + ["history", "db", "-w"], stdout=subprocess.PIPE))
        self.addCleanup(watching.terminate)
        self.assertIn(b"SEALED BY", watching.stdout.readline())

    def test_a_master_without_the_key_reports_it_and_hands_leadership_over(self):
        cluster = self.begin_encrypted(3, 0)
        self.secret("db", VALUE)
        lacking = next(node for node in cluster.masters() if node.name != cluster.coordinator())
        self.keyring(lacking).unlink()
        self.restart(lacking.name)
        self.wait(lambda: f"{lacking} lacks key" in self.muster("masters"), "`muster masters` to say it")
        self.assertIn("this master has no key for secrets", lacking.log.read_text())
        self.run_muster("masters", "transfer", lacking.name)
        self.wait(lambda: "handing leadership over" in lacking.log.read_text()
                  and cluster.coordinator() != lacking.name, "it to hand over")
        self.start(reader(self.notes, replicas=1, conf={"secret": "db"}))
        self.assertEqual(self.contents(), [VALUE])

    def test_a_secret_that_was_stored_unencrypted_or_with_another_key_is_encrypted_again(self):
        cluster = self.begin(1, 0)
        node = cluster.nodes["n1"]
        self.assertIn("not encrypted", self.muster("status"))
        self.secret("db", VALUE)
        node.config.write_text(node.config.read_text() + "secrets: {keyring: secrets.keyring}\n")
        environment = cluster.environment()
        cluster.environment = lambda: {**environment, "CREDENTIALS_DIRECTORY": str(node.directory)}
        keys = set()
        for before in (0, 1):
            old = self.keyring(node).read_text() if before else ""
            self.keyring(node).unlink(missing_ok=True)
            self.muster_alone("keyring", "generate", "-f", self.keyring(node))
            self.keyring(node).write_text(self.keyring(node).read_text() + old)
            self.restart("n1")
            first = cluster.status()["secrets"]["keys"][0]
            self.wait(lambda: cluster.get("/v1/secrets")["secrets"][0]["sealed_by"] == first, "re-encryption")
            keys.add(first)
        self.assertEqual(len(keys), 2)
        self.start(reader(self.notes, replicas=1, conf={"secret": "db"}))
        self.assertEqual(self.contents(), [VALUE])

    @unittest.skipUnless(os.geteuid() == 0, "other users take root")
    def test_only_processes_of_the_same_user_can_read_a_secret_as_the_manual_says(self):
        self.begin(1, 0)
        self.secret("db", VALUE)
        self.start(json.dumps({"name": "api", "user": "nobody", "command": ["/bin/sleep", "1h"],
                               "files": {"pw": {"secret": "db"}}}))
        path = f"/proc/{self.cluster.processes('api')[0].pid}/root{self.directories('api')['n1']}/pw"
        read = {user: VALUE in self.run_muster("run", "--wait", "--user", user, "--", "/bin/cat", path).stdout
                for user in ("nobody", "daemon")}
        self.assertEqual(read, {"nobody": True, "daemon": False})
        self.assertIn("**every process of the same user on such a node**",
                      (harness.ROOT / "docs" / "SECURITY.md").read_text())

    def test_a_plain_cluster_beyond_loopback_refuses_secrets(self):
        self.prepare()
        cluster = self.cluster = self.enterContext(harness.Cluster(masters=1, workers=0, label="config"))
        node = cluster.nodes["n1"]
        inside = ["unshare", "--net", "sh", "-ec", 'ip link set lo up; ip addr add 10.6.0.1/32 dev lo; exec "$@"', "-"]
        if os.geteuid() != 0:
            self.skipTest("a network namespace needs root")
        node.config.write_text(cluster.config_text(node).replace(node.address, "10.6.0.1") + "insecure: true\n")
        cluster.command = lambda one: [*inside, cluster.binary, "agent", "-c", one.config]
        cluster.start()
        harness.wait_for(lambda: "registered" in node.log.read_text(), "it to start")
        done = subprocess.run(["nsenter", "--net", "-t", str(node.agent.pid), cluster.binary, "--address",
                               f"10.6.0.1:{harness.HTTP}", "secret", "put", "db"], input=VALUE, text=True,
                              capture_output=True, check=False)
        self.assertIn("plain and reaches beyond loopback", done.stderr)

    def test_the_alerting_configuration_is_a_config_set_and_its_receivers_accept_secrets(self):
        cluster = self.begin(1, 0)
        receiver = self.enterContext(Receiver())
        hook = {"url": receiver.url, "headers": {"X-Inline": "inline-token", "X-Kept": {"secret": "token"}},
                "http_config": {"authorization": {"credentials": {"secret": "token"}}}}
        document = self.write("alerts.yaml", json.dumps(
            {"route": {"receiver": "ops"}, "receivers": [{"name": "ops", "webhook_configs": [hook]}]}))
        self.assertIn("names secret token", self.muster("alerts", "apply", "-f", document, status=1))
        self.secret("token", "first\n")
        self.muster("alerts", "apply", "-f", document)
        for value in ("first", "second"):
            self.secret("token", value + "\n")
            self.muster("alerts", "test", "ops")
            headers = receiver.requests[-1].headers
            self.assertEqual((headers["Authorization"], headers["X-Kept"]), (f"Bearer {value}", value))
        shown = self.muster("config", "get", "alerts") + self.muster("config", "diff", "alerts")
        self.assertIn('"secret"', shown)
        self.assertNotIn("inline-token", shown)
        self.assertIn("the document for alerts", self.muster("secret", "delete", "token", status=1))
        self.put("alerts", **{"alerts.yaml": "builtin_rules: false\n"})
        self.assertEqual(cluster.get("/v1/alerts/document")["document"], {"builtin_rules": False})
        self.muster("config", "revert", "alerts")
        self.assertIn("receivers", cluster.get("/v1/alerts/document")["document"])
        self.secret("url", receiver.url)
        url = {"secret": "url"}
        self.muster("alerts", "apply", "-f", self.write("more.yaml", json.dumps({
            "global": {"slack_api_url": url, "pagerduty_url": url, "telegram_api_url": url,
                       "smtp_auth_password": {"secret": "token"}},
            "route": {"receiver": "ops"}, "receivers": [{"name": "ops", "webhook_configs": [{"url": url}]}],
            "heartbeat": {"url": url}, "alertmanagers": [{"url": url}]})))
        self.muster("alerts", "test", "ops")
        self.assertIn("the document for alerts", self.muster("secret", "delete", "url", status=1))
        self.muster("alerts", "withdraw")
        self.assertEqual(cluster.get("/v1/config")["sets"], [])

    def test_every_credential_of_a_receiver_may_be_a_secret(self):
        self.begin(1, 0)
        receiver = self.enterContext(Receiver())
        receiver.answers[receiver.root + "/"] = lambda asked: asked.answer(200, b'{"access_token": "issued"}')
        signing = "whsec_" + "A" * 32
        for name, value in (("url", receiver.root + "/"), ("key", "s3cret"), ("signing", signing)):
            self.secret(name, value)
        url, key = {"secret": "url"}, {"secret": "key"}
        oauth2 = {"client_id": "id", "client_secret": key, "token_url": url, "proxy_url": url}
        kinds = {
            "discord": [{"webhook_url": url, "http_config": {"bearer_token": key, "proxy_url": url}}],
            "msteamsv2": [{"webhook_url": url, "http_config": {"basic_auth": {"username": "u", "password": key}}}],
            "ntfy": [{"url": url, "http_config": {"oauth2": oauth2}}],
            "opsgenie": [{"api_url": url, "api_key": key}, {}],
            "pagerduty": [{"url": url, "routing_key": key}, {"url": url, "service_key": key}],
            "pushover": [{"api_url": url, "token": key, "user_key": key}],
            "slack": [{"api_url": url, "app_token": key}],
            "telegram": [{"api_url": url, "bot_token": key, "chat_id": 1}],
            "webhook": [{"url": url, "secret": {"secret": "signing"}}]}
        mail = {"to": "a@example.org", "from": "b@example.org", "smarthost": "127.0.0.1:9", "auth_username": "u",
                "auth_password": key, "auth_secret": key}
        self.muster("alerts", "apply", "-f", self.write("alerts.yaml", json.dumps({
            "builtin_rules": False, "route": {"receiver": "nobody"},
            "global": {"opsgenie_api_url": url, "opsgenie_api_key": key, "slack_app_token": key,
                       "telegram_bot_token": key, "smtp_auth_secret": key},
            "receivers": [{"name": "nobody"}, {"name": "mail", "email_configs": [mail]},
                          {"name": "all", **{f"{kind}_configs": one for kind, one in kinds.items()}}]})))
        self.assertEqual(self.muster("alerts", "test", "all").count("accepted it"), 11)
        self.assertLessEqual({"Bearer s3cret", "GenieKey s3cret", "Basic dTpzM2NyZXQ=", "Basic aWQ6czNjcmV0",
                              "Bearer issued"}, {one.headers.get("Authorization") for one in receiver.requests})
        self.assertIn(b"token=s3cret&user=s3cret", receiver.at("/1/messages.json")[0].body)
        self.assertEqual(len(receiver.at("/bots3cret/sendMessage")), 1)
        self.assertNotIn("s3cret", self.muster("alerts", "document"))


class Secured(SecuredCase):
    joining = (("n2", "agent"),)

    @classmethod
    def configure(cls, name):
        if name == "n1":
            cls.muster("keyring", "generate", "-f", cls.directory / "secrets.keyring")
            with open(cls.directory / "n1.yaml", "a", encoding="utf-8") as config:
                config.write(f"secrets: {{keyring: {cls.directory}/secrets.keyring}}\n")

    def test_each_role_has_exactly_its_permissions(self):
        file = self.directory / "file.yaml"
        file.write_text("log: {level: info}\n")
        viewer, operator = self.token("viewer"), self.token("operator")

        def may(token, *words):
            return self.wait(lambda: self.ask("status", token=token, node="n2").returncode == 0, "the token") and \
                self.ask(*words, token=token, node="n2").returncode == 0
        self.assertEqual([may(token, "config", "put", name, file) for token in (viewer, operator)
                          for name in ("web", "agents", "alerts")], [False] * 3 + [True, False, False])
        self.assertEqual([may(token, "secret", "put", "db", "-f", file) for token in (viewer, operator)], [False, True])
        self.assertTrue(may(viewer, "config", "get", "web") and may(viewer, "secret", "list"))
        self.assertNotIn("level", (self.directory / "n2" / "audit.log").read_text())

    def test_only_admins_change_a_secret_that_the_alerting_configuration_uses(self):
        url, document = self.directory / "url", self.directory / "alerts.yaml"
        url.write_text("http://127.0.0.1:9/pager")
        document.write_text("{route: {receiver: r}, receivers: [{name: r, webhook_configs: [{url: {secret: hook}}]}]}")
        operator = self.token("operator")
        self.wait(lambda: self.ask("secret", "put", "hook", "-f", url, token=operator).returncode == 0, "the token")
        self.assertIn("which an operator put last", self.ask("alerts", "apply", "-f", document).stderr)
        self.assertEqual(self.ask("secret", "put", "hook", "-f", url).returncode, 0)
        self.assertEqual(self.ask("alerts", "apply", "-f", document).returncode, 0)
        self.assertRegex(self.ask("secret", "list").stdout, r"hook .* alerts")
        url.write_text("http://127.0.0.1:9/elsewhere")
        for node in ("n1", "n2"):
            self.wait(lambda: self.ask("status", token=operator, node=node).returncode == 0, "the token")
            self.assertIn("only admins change it",
                          self.ask("secret", "put", "hook", "-f", url, token=operator, node=node).stderr)
        self.assertIn("at version 2", self.ask("secret", "put", "hook", "-f", url, node="n2").stdout)
        document.write_text("{route: {receiver: r}, receivers: [{name: r}]}")
        self.assertEqual(self.ask("alerts", "apply", "-f", document).returncode, 0)
        self.assertIn("only admins change it",  # the admin could roll back to the version that uses the secret
                      self.ask("secret", "put", "hook", "-f", url, token=operator).stderr)
        self.assertEqual(self.ask("alerts", "withdraw").returncode, 0)
        self.assertEqual(self.ask("secret", "delete", "hook", token=operator).returncode, 0)

    def test_the_ca_key_is_encrypted_and_a_snapshot_needs_the_keyring(self):
        self.ask("ca", "rotate", status=0)
        self.wait(lambda: sum(event["kind"] == "authority-retired" for event in self.events()), "the rotation", 40)
        self.ask("snapshot", "save", self.directory / "snapshot", status=0)
        for path in (self.directory / "snapshot", *(self.directory / "n1").glob("consensus.db*")):
            self.assertNotIn(b"PRIVATE KEY", path.read_bytes(), path)
        text = (self.directory / "n1.yaml").read_text().replace(str(self.directory / "n1"), str(self.directory / "new"))
        config = self.directory / "new.yaml"
        self.assertRegex(self.muster("snapshot", "inspect", self.directory / "snapshot").stdout, r"needs +key \w{8} ")
        for keyring, status in (("lost.keyring", 1), ("secrets.keyring", 0)):
            config.write_text(text.replace("secrets.keyring", keyring))
            done = self.muster("snapshot", "restore", self.directory / "snapshot", "-c", config, status=None)
            self.assertEqual(done.returncode != 0, bool(status), done.stderr)
            self.assertEqual("is encrypted with key" in done.stderr, bool(status))
            self.assertEqual("warning: this node lacks key" in done.stderr, bool(status))


if __name__ == "__main__":
    unittest.main()
