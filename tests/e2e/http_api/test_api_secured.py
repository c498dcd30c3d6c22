"""Does a secured cluster answer every request as docs/openapi.yaml says, and refuse it so?"""
import contextlib
import http.client
import json
import re
import signal
import ssl
import subprocess
import time
import urllib.parse

import cluster as harness
from alerting import API, stamp
from described import Described
from receiver import Receiver
from system import Response
from secured import SecuredCase

SPEC = """name: web
replicas: 1
command: ["/bin/sh", "-c", "echo hello; exec sleep 60"]
"""


class SecuredApi(Described, SecuredCase):
    joining = (("n2", "master"), ("n3", "master"), ("n4", "agent"))

    @classmethod
    def configure(cls, name):
        super().configure(name)
        # A node that says nothing is waited for only until it has failed: 4 s instead of 0.6.
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as file:
            file.write("membership:\n  suspicion_mult: 20\n")
            file.write("failover: {brake_percent: 1, brake_nodes: 1}\n")  # one death engages it

    def setUp(self):
        self.admin = (self.directory / "n1" / "identity" / "admin.token").read_text().strip()
        self.read_config(self.answer_to("GET", "/v1/openapi.yaml", token=None).body.decode())

    def connect(self, node="n1", source=None, certificate=None):
        context = ssl.create_default_context(cafile=self.directory / node / "identity" / "ca.pem")
        if certificate:
            context.load_cert_chain(*certificate)
        return contextlib.closing(http.client.HTTPSConnection(
            self.address(node), harness.HTTP, timeout=15 * harness.SCALE, context=context,
            source_address=(source, 0) if source else None))

    def answer_to(self, method, path, body=None, node=None, headers=None, token="", **how):
        """With the admin's token unless another one is given; with none for None."""
        sent = dict(headers or {})
        if token is not None:
            sent["Authorization"] = f"Bearer {token or self.admin}"
        with self.connect(node or "n1", **how) as connection:
            connection.request(method, path, body, sent)
            answer = connection.getresponse()
            return Response(answer.status, dict(answer.getheaders()), answer.read())

    def body(self, *arguments, **names):
        return json.loads(self.check(*arguments, **names).body)

    def request_for(self, name):
        """A new key's file, and a request for a certificate of it."""
        key = self.directory / f"{name}-{time.monotonic_ns()}.key"
        made = subprocess.run(
            ["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
             "-nodes", "-keyout", key, "-subj", "/CN=whatever"], capture_output=True, text=True,
            timeout=20 * harness.SCALE, check=True)
        return key, made.stdout

    def coordinator(self):
        return json.loads(self.answer_to("GET", "/v1/status").body)["coordinator"]

    def path_of(self, template):
        for name, value in (("key...", "a/b"), ("instance", "1"), ("name", "n4"), ("id", "x"),
                            ("serial", "00")):
            template = template.replace("{" + name + "}", value)
        return template

    def guarded(self):
        return [one for one in self.operations() if one[2]["x-role"] != "none"]

    # --- who is not let in ---
    def test_whoever_proves_nothing_is_told_so_by_every_operation_that_needs_a_role(self):
        tries = 0
        for template, method, _ in self.guarded():
            for token in (None, "muster1.nobody.knows"):
                tries += 1  # each from another machine: one that fails often must wait
                answer = self.answer_to(method, self.path_of(template), token=token,
                                        source=f"127.9.{tries // 200}.{tries % 200 + 1}")
                self.assertEqual(answer.status, 401, f"{method} {template}")
                self.described(template, method, answer)
        for template in ("/healthz", "/readyz", "/v1/openapi.yaml", "/v1/ca"):
            self.described(template, "GET", self.answer_to("GET", template, token=None))

    def test_a_role_that_does_not_reach_is_told_so_by_every_operation(self):
        order = ("viewer", "operator", "admin")
        for index, role in enumerate(order[:2]):
            token = self.token(role).read_text().strip()
            for template, method, operation in self.guarded():
                if order.index(operation["x-role"]) <= index:
                    continue
                answer = self.answer_to(method, self.path_of(template), token=token)
                self.assertEqual(answer.status, 403, f"{role}: {method} {template}")
                self.described(template, method, answer)
                told = json.loads(answer.body)  # a text where Alertmanager's clients read one
                self.assertIn(operation["x-role"], told if isinstance(told, str) else told["detail"])

    def test_a_new_token_is_good_at_masters_before_the_leaders_next_heartbeat(self):
        refused = 0
        for node in 5 * ("n2", "n3"):  # one of them follows
            token = self.token("viewer").read_text().strip()
            refused += self.answer_to("GET", "/v1/status", node=node, token=token).status != 200
        self.assertLess(refused, 3)  # news takes a moment, too

    def test_who_fails_often_waits_and_keeps_nobody_out_who_proves_something(self):
        token = self.body("POST", "/v1/tokens", {"join": "agent"})["token"]
        # n1 looks for the join token in its own copy of the state, which may lag.
        index = self.body("GET", "/v1/status", node=self.coordinator())["index"]
        self.wait(lambda: self.body("GET", "/v1/status")["index"] >= index, "n1 to know the join token")
        source, statuses, began = "127.10.0.1", [], time.monotonic()
        while not statuses or (statuses[-1] == 401 and len(statuses) < 50):
            statuses.append(self.answer_to("GET", "/v1/status", token="wrong", source=source).status)
        regained = statuses.count(401) - 10  # an address may fail ten times, then once more every 6 s
        self.assertTrue(statuses[-1] == 429 and 0 <= 6 * regained <= time.monotonic() - began, statuses)
        for template, method, operation in self.operations():
            if operation["x-role"] == "none" and template != "/v1/join":
                continue
            while (answer := self.answer_to(method, self.path_of(template), source=source, token="bad")).status != 429:
                regained += 1
                self.assertEqual(answer.status, 400 if template == "/v1/join" else 401, f"{method} {template}")
                self.assertLessEqual(6 * regained, time.monotonic() - began, f"{method} {template}")
            self.described(template, method, answer)
            self.assertGreater(int(answer.headers["Retry-After"]), 0)
        for path, address in (("/healthz", source), ("/v1/status", source), ("/v1/status", "127.10.0.2")):
            self.assertEqual(self.answer_to("GET", path, source=address).status, 200, (path, address))
        request = {"token": token, "name": "n7", "csr": self.request_for("n7")[1], "clock": int(time.time() * 1000)}
        joined = self.answer_to("POST", "/v1/join", json.dumps(request), token=None, source=source)
        self.assertEqual(joined.status, 200, joined.body)
        self.check("POST", "/v1/nodes/{name}/revoke", name="n7")

    # --- what is done ---
    def test_every_operation_succeeds_as_described(self):
        self.listings()
        self.workloads()
        self.rollouts()
        self.jobs()
        self.checks()
        self.maintenance()
        self.marks()
        self.keys_and_leases()
        self.sets_and_secrets()
        self.alerts()
        self.streams()
        self.tokens()
        self.user_certificates()
        self.joins_and_revocations()
        self.a_node_that_is_removed()
        self.rotations()
        self.masters()
        self.a_dead_node()
        self.assertEqual(self.held, {(template, method) for template, method, _ in
                                     self.operations()})

    def listings(self):
        for node in ("n1", "n2", "n4"):
            harness.wait_for(lambda node=node: self.answer_to("GET", "/readyz", node=node).status == 200,
                             f"{node} to be registered", 20)
            for template, method, _ in self.operations():
                plain = "{" not in template and template not in (
                    "/v1/watch", "/v1/events/stream", "/v1/live", "/v1/snapshot")
                if method == "GET" and plain:
                    query = {"/v1/history": "?series=load1", "/v1/plan": "?node_fails=n4",
                             "/v1/alerts/routes": "?label[]=team%3Ddb"}.get(template, "")
                    self.check("GET", template, node=node, query=query)
            self.check("GET", "/v1/why/node/{name}", node=node, name="n4")
            self.check("GET", "/v1/nodes/{name}/history", node=node, name="n4", query="?series=load1")
            for read in ("logs", "usage", "settings", "diagnosis"):
                self.check("GET", "/v1/nodes/{name}/" + read, node=node, name="n4")
        self.check("GET", "/assets/{name}", name=re.search(rb'"assets/(.*?)"', self.check("GET", "/").body)[1].decode())
        leader = self.coordinator()
        self.check("GET", "/v1/snapshot", node=leader)
        self.check("GET", "/v1/snapshot", node="n4")
        pem = self.check("GET", "/v1/ca").body.decode()
        self.assertEqual(pem, self.authorities("n1"))
        self.assertEqual(self.body("GET", "/v1/self")["role"], "admin")

    def workloads(self):
        self.check("POST", "/v1/dry-run", SPEC, node="n4", query="?comment=first&retry")
        self.check("POST", "/v1/workloads", SPEC, headers={"Muster-Request-Id": "api-web"})

        def runs():
            copies = self.body("GET", "/v1/workloads/{name}", name="web")["instances"]
            return next((one for one in copies if one["phase"] == "ready"), None)
        copy = self.wait(runs, "web to run")
        self.wait(lambda: self.check("GET", "/v1/logs/{instance}", node=copy["node"],
                                     instance=str(copy["instance"])).body == b"hello\n",
                  "web to speak")
        started = self.body("POST", "/v1/nodes/{name}/exec", {"instance": copy["instance"], "command": ["cat"]},
                            name=copy["node"])
        self.check("POST", "/v1/nodes/{name}/exec/io", {**started, "close": True}, name=copy["node"])
        self.check("GET", "/v1/why/workload/{name}", name="web")
        self.check("GET", "/v1/why/alert/{name}", name="NodeFailed")
        self.check("GET", "/v1/why/instance/{instance}", instance=str(copy["instance"]))
        self.check("POST", "/v1/workloads/{name}/restart", name="web")
        self.check("DELETE", "/v1/workloads/{name}", name="web")
        self.check("POST", "/v1/workloads", "name: far\nexternal: ['10.0.0.50:5432']\n")
        self.wait(lambda: self.body("GET", "/v1/services")["services"], "a service")
        self.check("GET", "/v1/services/{name}", name="far")
        self.check("DELETE", "/v1/workloads/{name}", name="far")
        self.wait(lambda: self.body("GET", "/v1/workloads")["workloads"] == [], "both to be gone")

    def rollouts(self):
        self.check("POST", "/v1/workloads", SPEC)
        self.wait(lambda: self.body("GET", "/v1/workloads/{name}", name="web")["ready"], "web to run")
        self.check("POST", "/v1/workloads", SPEC.replace("hello", "again"), query="?comment=another")
        for action in ("pause", "resume", "revert"):
            self.check("POST", "/v1/workloads/{name}/rollout", {"action": action}, name="web", node="n4")
        self.check("POST", "/v1/workloads/{name}/scale", {"copies": 0}, name="web")
        for part in ("revisions", "scale"):
            self.check("GET", "/v1/workloads/{name}/" + part, name="web")
        self.check("DELETE", "/v1/workloads/{name}", name="web")

    def jobs(self):
        self.check("POST", "/v1/workloads", "name: yearly\ncommand: [/bin/true]\njob: {schedule: '@yearly'}\n")
        for verb in ("suspend", "resume", "start"):
            self.check("POST", "/v1/jobs/{name}/" + verb, name="yearly", node="n4")
        self.assertEqual(len(self.body("GET", "/v1/jobs/{name}", name="yearly")["runs"]), 1)
        self.check("GET", "/v1/jobs")
        self.check("DELETE", "/v1/workloads/{name}", name="yearly")

    def checks(self):
        beat = "kind: Check\nname: {}\nheartbeat: {{}}\nperiodSeconds: 600\n"
        self.check("POST", "/v1/checks", beat.format("backup") + "---\n" + beat.format("other"))
        self.check("POST", "/v1/checks", "kind: Check\nname: root\nfile: {path: /}\n")
        self.check("POST", "/v1/tokens", {"role": "ping", "check": "none"}, 404)
        made = self.body("POST", "/v1/tokens", {"role": "ping", "check": "backup"})
        self.ask("token", "create", "--role", "ping", "--check", "other", status=0)
        sources = (f"127.11.{i // 200}.{i % 200 + 1}" for i in range(50_000))  # one that fails often must wait

        def status(method, path, node="n4"):
            return self.answer_to(method, path, node=node, token=made["token"], source=next(sources)).status
        self.wait(lambda: status("POST", "/v1/checks/backup/ping") == 200, "the ping token to be accepted")
        self.assertEqual([status("POST", "/v1/checks/other/ping"), status("GET", "/v1/checks/backup"),
                          status("DELETE", "/v1/checks/backup"), status("GET", "/v1/status", "n1"),
                          status("GET", "/metrics"), status("POST", "/v1/checks/backup/ping", "n1")],
                         [401, 401, 401, 401, 401, 200])
        self.check("POST", "/v1/checks/{name}/ping", name="other", node="n4")
        self.wait(lambda: {one["state"] for one in self.body("GET", "/v1/checks")["checks"]} == {"passing"},
                  "the checks to pass")
        for name in ("backup", "other", "root"):
            self.check("GET", "/v1/checks/{name}", name=name)
            self.check("GET", "/v1/why/check/{name}", name=name)
            self.check("DELETE", "/v1/checks/{name}", name=name)
        self.assertIsNone(self.body("GET", "/v1/why/check/{name}", name="root")["check"])
        self.check("DELETE", "/v1/tokens/{id}", id=made["id"])
        self.check("POST", "/v1/workloads", '{"service": {"name": "api", "tags": ["a"]}}', node="n4")
        self.wait(lambda: self.answer_to("GET", "/v1/services/api", node="n4").status == 200, "its registration")
        self.check("GET", "/v1/services/{name}", name="api", node="n4")
        self.check("DELETE", "/v1/services/{name}", name="api", node="n4", query="?node=n4&id=api")

    def marks(self):
        for part, changes in (("labels", ("disk=ssd", "disk-")), ("taints", ("gpu:NoSchedule", "gpu-"))):
            for change in changes:
                self.check("POST", "/v1/nodes/{name}/" + part, {"changes": [change]}, name="n4")
        self.check("POST", "/v1/nodes/{name}/replace", {"by": "n3"}, name="n4")
        # A copy whose replacement is never ready keeps the rebalance going.
        self.check("POST", "/v1/workloads", json.dumps({
            "name": "crowd", "replicas": 2, "command": ["/bin/sleep", "60"],
            "constraints": ["node != n1", "node != n2"],
            "readiness": {"exec": {"command": ["/bin/sh", "-c", '[ "$MUSTER_NODE" = n3 ]']}, "periodSeconds": 0.1}}))
        self.wait(lambda: self.body("GET", "/v1/workloads/{name}", name="crowd")["ready"] == 2, "two copies on n3")
        self.check("POST", "/v1/nodes/{name}/uncordon", name="n4")
        for method in ("POST", "GET", "DELETE"):
            self.check(method, "/v1/rebalance")
        self.check("DELETE", "/v1/workloads/{name}", name="crowd")
        self.wait(lambda: self.body("GET", "/v1/workloads")["workloads"] == [], "crowd to be gone")
        for count in (3, 0):
            self.check("POST", "/v1/masters/keep", {"count": count})

    def sets_and_secrets(self):
        for content in ("a", "b"):
            self.check("PUT", "/v1/config/{name}", {"files": [{"name": "x", "content": content}]}, name="web")
        self.check("POST", "/v1/config/{name}/revert", name="web")
        self.check("PUT", "/v1/secrets/{name}", "value", name="db")
        self.check("POST", "/v1/secrets", {"secrets": [{"name": "db", "content": "other"}]})
        self.check("PUT", "/v1/config/{name}", {"files": [{"name": "a.yaml", "content": ""}]}, name="agents")
        for verb in ("pause", "resume", "promote"):
            self.check("POST", f"/v1/config/agents/{verb}")
        for path in ("/v1/config/{name}", "/v1/config/{name}/versions", "/v1/files/{name}"):
            self.check("GET", path, name="web")
        self.check("GET", "/v1/secrets/{name}", name="db")
        for path in ("/v1/config", "/v1/secrets"):
            self.check("GET", path)
        self.check("DELETE", "/v1/config/{name}", name="web")
        self.check("DELETE", "/v1/secrets/{name}", name="db")

    def maintenance(self):
        group = "name: db\ncommand: [/bin/sleep, '60']\nlease: 8s\ngroup: {standbys: 1}\n"
        self.check("POST", "/v1/plan", group, node="n4")
        self.check("POST", "/v1/workloads", group)

        def standby():
            db = self.body("GET", "/v1/workloads/{name}", name="db")
            return db["ready"] == 2 and db["active_node"] and next(
                one["node"] for one in db["instances"] if not one["active"])
        self.check("POST", "/v1/workloads/{name}/switch", {"node": self.wait(standby, "a standby")}, name="db")
        for verb in ("unmanage", "manage", "acknowledge"):
            self.check("POST", "/v1/workloads/{name}/" + verb, name="db", node="n4")
        self.check("DELETE", "/v1/workloads/{name}", name="db")
        self.check("POST", "/v1/nodes/{name}/drain", {"deadline": "5m"}, name="n4")
        self.check("GET", "/v1/nodes")
        for verb in ("drain", "cordon", "uncordon", "acknowledge"):
            self.check("POST", "/v1/nodes/{name}/" + verb, name="n4", node="n4")
        self.wait(lambda: self.body("GET", "/v1/workloads")["workloads"] == [], "db to be gone")

    def keys_and_leases(self):
        at = self.check("PUT", "/v1/kv/{key...}", "1", key="api/a").headers["ETag"]
        self.check("GET", "/v1/kv/{key...}", key="api/a")
        self.check("GET", "/v1/consul/kv/{key...}", key="api/a", node="n4")
        self.check("GET", "/v1/consul/kv/{key...}", key="api/none", status=404)
        for query in ("?prefix=api/", "?keys&separator=/"):
            self.check("GET", "/v1/consul/kv", query=query)
        self.check("GET", "/v1/consul/sessions", node="n4")
        self.check("DELETE", "/v1/kv/{key...}", headers={"If-Match": at}, key="api/a", node="n4")
        self.check("PUT", "/v1/kv/{key...}", "1", key="api/b")
        self.check("DELETE", "/v1/kv", query="?prefix=api/")
        lease = self.body("PUT", "/v1/leases/{name}", {"holder": "h", "ttl": "30s"}, name="l")
        again = {"holder": "h", "token": lease["token"]}
        self.check("PUT", "/v1/leases/{name}", again, name="l")
        self.check("PUT", "/v1/leases/{name}", {"holder": "other", "ttl": "30s"}, 409, name="l")
        self.check("GET", "/v1/leases/{name}", name="l")
        self.check("GET", "/v1/leases")
        self.check("DELETE", "/v1/leases/{name}", name="l",
                   query="?" + urllib.parse.urlencode(again))
        silence = self.body("POST", "/v1/silences", {
            "matchers": [{"label": "alertname", "op": "==", "value": "NodeFailed"}],
            "duration": "1h", "comment": "as described"})
        self.assertEqual(len(self.body("GET", "/v1/silences")["silences"]), 1)
        self.check("DELETE", "/v1/silences/{id}", id=silence["id"])

    def alerts(self):
        receiver = Receiver()
        self.addCleanup(receiver.close)
        self.check("PUT", "/v1/alerts/document", "builtin_rules: false\nroute: {receiver: hook}\n"
                   f"receivers: [{{name: hook, webhook_configs: [{{url: '{receiver.root}/alerts'}}]}}]\n")
        self.check("POST", "/v1/receivers/{name}/test", name="hook", node="n4")
        self.check("POST", API + "/alerts", [{"labels": {"alertname": "Posted"}}], node="n4")
        self.wait(lambda: receiver.alerts("Posted", "firing"), "it to be told")
        made = self.body("POST", API + "/silences", {
            "matchers": [{"name": "alertname", "value": "Post.*", "isRegex": True}], "startsAt": stamp(0),
            "endsAt": stamp(600), "createdBy": "somebody else", "comment": "as described"})["silenceID"]
        self.assertNotEqual(self.body("GET", API + "/silence/{id}", id=made)["createdBy"], "somebody else")
        alert = self.body("GET", API + "/alerts", query="?filter=alertname%3DPosted")[0]["fingerprint"]
        self.check("POST", "/v1/alerts/{id}/acknowledge", {"duration": "1h", "comment": "mine"}, id=alert)
        self.check("GET", "/v1/alerts/{id}", id=alert[:8], node="n4")
        for path in ("/v1/alerts", "/v1/alerts/document", API + "/alerts/groups", API + "/silences"):
            self.check("GET", path)
        self.check("DELETE", API + "/silence/{id}", id=made)
        self.check("DELETE", "/v1/alerts/document")

    def streams(self):
        for node in ("n2", "n4"):
            index = json.loads(self.check("PUT", "/v1/kv/{key...}", "1", key="s/a").body)["index"]
            for template, query, last in (
                    ("/v1/watch", f"?prefix=s/&index={index - 1}",
                     lambda event, index=index: event.id >= index),
                    ("/v1/live", "?topics=nodes", lambda event: event.data["rows"]["nodes"]),
                    ("/v1/events/stream", "?since=0", lambda event: event.id >= 5)):
                self.asked_as_described(template, "GET", None, query, {})
                with self.connect(node) as connection:
                    connection.request("GET", template + query,
                                       headers={"Authorization": f"Bearer {self.admin}"})
                    self.heard(template, connection.getresponse(), last)

    def tokens(self):
        for body in ({"role": "viewer", "ttl": "1h", "description": "of the API's test"},
                     {"join": "agent", "uses": 2, "ttl": "1h"}, {"join": "master"}):
            made = self.body("POST", "/v1/tokens", body)
            listed = {one["id"]: one for one in self.body("GET", "/v1/tokens")["tokens"]}
            self.assertEqual(listed[made["id"]]["expires"], made["expires"])
            self.check("DELETE", "/v1/tokens/{id}", id=made["id"])
            self.check("DELETE", "/v1/tokens/{id}", status=404, id=made["id"])
        self.check("POST", "/v1/tokens", {"role": "viewer", "uses": 2}, 400)

    def user_certificates(self):
        made = {}
        for name, role in (("vera", "viewer"), ("otto", "operator")):
            key, request = self.request_for(name)
            body = {"csr": request, "name": name, "role": role, "ttl": "1h"}
            made[name] = self.body("POST", "/v1/users/certificates", body)
            pem = key.with_suffix(".pem")
            pem.write_text(made[name]["certificate"])
            shown = self.described("/v1/self", "GET", self.answer_to(
                "GET", "/v1/self", token=None, certificate=(pem, key)))
            self.assertEqual(json.loads(shown.body),
                             {"name": name, "role": role, "authenticated": True,
                              "address": json.loads(shown.body)["address"]})
        listed = self.body("GET", "/v1/users/certificates")["certificates"]
        self.assertEqual({one["serial"] for one in listed},
                         {one["serial"] for one in made.values()})
        self.check("POST", "/v1/users/certificates", {"csr": "", "name": "x", "role": "viewer"},
                   400)
        for status in (200, 404):
            self.check("DELETE", "/v1/users/certificates/{serial}", status=status,
                       serial=made["vera"]["serial"])
            self.check("POST", "/v1/users/{name}/revoke", status=status, name="otto")

    def joins_and_revocations(self):
        token = self.body("POST", "/v1/tokens", {"join": "agent"})["token"]
        body = {"token": token, "name": "n5", "csr": self.request_for("n5")[1],
                "clock": int(time.time() * 1000)}
        self.asked_as_described("/v1/join", "POST", json.dumps(body), "", {})
        for clock, status in ((body["clock"] + 86_400_000, 400), (body["clock"], 200)):
            answer = self.answer_to("POST", "/v1/join", json.dumps({**body, "clock": clock}),
                                    token=None, source=self.address("n5"))
            self.assertEqual(answer.status, status, answer.body)
            self.described("/v1/join", "POST", answer)
        gets = json.loads(answer.body)
        self.assertEqual((gets["cluster"], gets["role"], gets["bundle"]),
                         ("prod", "agent", self.authorities("n1")))
        self.assertEqual({one["name"] for one in gets["masters"]}, {"n1", "n2", "n3"})
        other = self.answer_to("POST", "/v1/join", json.dumps({**body, "name": "n6"}), token=None,
                               source=self.address("n6"))
        self.assertEqual(other.status, 403, other.body)
        self.described("/v1/join", "POST", other)
        self.check("POST", "/v1/nodes/{name}/revoke", name="n5")
        self.check("POST", "/v1/nodes/{name}/revoke", status=404, name="n99")
        self.check("POST", "/v1/nodes/{name}/revoke", status=409, name="n2")

    @contextlib.contextmanager
    def stopped(self, name):
        harness.send(self.agents[name].pid, signal.SIGSTOP)
        try:
            yield
        finally:
            harness.send(self.agents[name].pid, signal.SIGCONT)

    def rotations(self):
        with self.stopped("n4"):
            for what in ("ca", "keyring"):
                self.check("POST", f"/v1/{what}/rotate")
                self.check("POST", f"/v1/{what}/rotate", status=409)

            def waiting():
                listed = self.body("GET", "/v1/rotations")["rotations"]
                return {one["what"] for one in listed if one["waits_for"] == ["n4"]}
            self.wait(lambda: waiting() == {"authority", "gossip key"}, "n4 to be waited for")
            self.assertEqual(len(self.body("GET", "/v1/keyring")["keys"]), 2)
            self.assertEqual(self.check("GET", "/v1/ca").body.count(b"BEGIN"), 2)

        def over():
            with contextlib.suppress(ssl.SSLError):  # one node has it, and the other not yet
                return self.body("GET", "/v1/rotations")["rotations"] == []
        self.wait(over, "the rotations to end")

    def a_dead_node(self):
        def state():
            nodes = self.body("GET", "/v1/nodes")["nodes"]
            return next((one["state"] for one in nodes if one["name"] == "n4"), None)
        self.wait(lambda: self.registered("n1"), "n1 to know who leads now")
        self.check("DELETE", "/v1/nodes/{name}", status=409, name="n4")
        # Only a node with work counts for the brake.
        self.check("POST", "/v1/workloads", "{name: held, command: [/no/such/program], constraints: [node == n4]}")
        self.wait(lambda: self.body("GET", "/v1/workloads/{name}", name="held")["instances"], "an instance on n4")
        agent = self.agents.pop("n4")
        agent.kill()
        agent.wait()
        self.wait(lambda: state() == "failed", "n4 to be given up")
        self.wait(lambda: self.body("GET", "/v1/brake")["engaged"], "the brake")
        self.check("POST", "/v1/brake/release", {"comment": "it is dead"})
        self.check("DELETE", "/v1/workloads/{name}", name="held")
        self.check("DELETE", "/v1/nodes/{name}", name="n4")
        self.assertIsNone(state())

    def a_node_that_is_removed(self):
        self.join("n8", "agent")
        self.start("n8")
        self.wait(lambda: "n8" in self.nodes(), "n8 to be registered")
        self.check("POST", "/v1/nodes/{name}/remove", {"deadline": "1m"}, name="n8")
        self.wait(lambda: "n8" not in self.nodes(), "n8 to be forgotten")

    def registered(self, node):
        status = json.loads(self.answer_to("GET", "/v1/status", node=node).body)
        return status["coordinator"] if status["registered"] else ""

    def masters(self):
        leader = self.coordinator()
        new = next(name for name in ("n2", "n3") if name != leader)
        self.check("POST", "/v1/masters/transfer", {"name": new}, node=leader)
        self.wait(lambda: self.coordinator() == new, f"{new} to lead", 5)
        gone = "n3" if new == "n2" else "n2"
        self.wait(lambda: self.registered(gone) == new, f"{gone} to be registered with {new}")
        # As long as it hears nothing of it, it is a candidate still.
        with self.stopped(gone):
            self.check("DELETE", "/v1/masters/{name}", node=new, name=gone)
            self.check("DELETE", "/v1/masters/{name}", status=404, node=new, name=gone)
            self.check("POST", "/v1/masters", {"name": gone}, node=new)
            self.check("POST", "/v1/masters", {"name": "n4"}, 400, node=new)
            self.check("POST", "/v1/masters", {"name": new}, 409, node=new)
        self.check("POST", "/v1/masters/transfer", node=new)
