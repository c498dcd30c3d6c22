"""Tests that a secret that a program prints appears only in the program's own output."""
import json
import os
import re
import socket
import threading
import unittest

import yaml

import cluster as harness
from checking import Checking
from configured import OwnCase
from fake_podman import FakePodman
from receiver import Receiver
from secured import SecuredCase

PASSWORD = "tulip-peony-orchid"  # no digits, because a timestamp could match them by chance
PARTS = re.compile("tulip|peony|orchid")
IMAGE = "registry.test/hello:1"
STREAMS = ("/v1/events/stream", "/v1/live")  # these never end, and repeat what other routes show
QUICK = {"periodSeconds": 0.2, "timeoutSeconds": 10, "failureThreshold": 1}


def prints(kind, text="$DB"):
    return ["/bin/sh", "-c", f'echo "{kind} cannot use {text}"; exit 1']


class Output(Checking, OwnCase):
    def echo_server(self):
        """Starts a server that sends the password, like one that echoes its configuration. Returns a probe for it."""
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))

        def serve():
            while True:
                try:
                    with server.accept()[0] as client:
                        client.sendall(f"banner cannot use {PASSWORD}\n".encode())
                except OSError:  # the test has ended
                    return
        threading.Thread(target=serve, daemon=True).start()
        self.addCleanup(server.shutdown, socket.SHUT_RDWR)
        return {"host": "127.0.0.1", "port": server.getsockname()[1], "expect": "^never$"}

    def workloads(self):
        """Returns the workload specs by name. Each has a probe or hook that prints that name and the secret."""
        def probe(kind, text="$DB"):
            return {"exec": {"command": prints(kind, text)}, **QUICK}
        file = {"files": {"url": {"secret": "db"}}, "env": {}}
        return {
            "readiness": {"readiness": probe("readiness")},
            "liveness": {"liveness": probe("liveness")},
            "startup": {"startup": probe("startup")},
            "file": {**file, "readiness": probe("file", "$(cat $MUSTER_FILES/url)")},
            "password": {"readiness": probe("password", "$(echo $DB | cut -d: -f3 | cut -d@ -f1)")},
            "cut": {"readiness": probe("cut", "x" * 164 + "$DB")},  # the line is truncated inside the password
            "banner": {"readiness": {"tcpSocket": self.echo_server(), **QUICK}},
            "poststart": {"postStart": prints("poststart")},
            "prestop": {"preStop": prints("prestop")},
            "promote": {"group": {"standbys": 1, "promote": prints("promote")}},
            "validate": {**file, "validateFiles": prints("validate", "$(cat $MUSTER_FILES/url)")},
            "container": {"driver": "podman", "image": IMAGE, "readiness": probe("container")}}

    def everything(self, names):
        """Returns {source: text} for everything that muster shows, except `logs` and `exec`."""
        shown = {f"journal of {name}": node.log.read_text() for name, node in self.cluster.nodes.items()}
        shown["notifications"] = json.dumps(self.receiver.notifications)
        commands = [["events"], ["alerts"], ["workloads"], ["status"], ["nodes"], ["failovers"], ["checks"],
                    ["services"], ["doctor"]]
        commands += [[*words, name] for name in names
                     for words in (["workloads"], ["why", "workload"], ["rollout", "history"])]
        for words in commands:
            done = self.run_muster(*words)
            shown[" ".join(words)] = done.stdout + done.stderr
        paths = yaml.load((harness.ROOT / "docs/openapi.yaml").read_text(), yaml.CSafeLoader)["paths"]
        routes = [path for path, methods in paths.items() if "get" in methods and "{" not in path]
        routes += [f"/v1/{part}/{name}" for name in names for part in ("workloads", "why/workload")]
        for path in set(routes) - {"/v1/snapshot", "/v1/watch", *STREAMS}:
            shown[path] = harness.request(self.cluster.nodes["n1"].address, "GET", path, timeout=10).body.decode()
        return shown

    def test_a_planted_secret_is_hidden_wherever_a_program_is_quoted(self):
        self.receiver = self.enterContext(Receiver())
        self.prepare()
        self.cluster = self.enterContext(
            harness.Cluster(masters=1, workers=1, label="output", receivers=[("all", self.receiver.url)]))
        self.addCleanup(FakePodman(self.cluster.nodes["n1"].directory / "podman.sock", {IMAGE: {}}).close)
        self.cluster.start().wait_whole()
        self.secret("db", f"postgres://app:{PASSWORD}@db/app")
        workloads = self.workloads()
        for name, keys in workloads.items():
            self.cluster.apply(json.dumps({
                "name": name, "command": ["/bin/sh", "-c", "echo $DB; exec sleep 600"], "env": {"DB": {"secret": "db"}},
                "restart": {"initialDelay": "200ms", "maxDelay": "1s"}, "stopGracePeriod": "2s", **keys}))
        self.wait(lambda: PASSWORD in self.run_muster("logs", "prestop").stdout, "its own output")
        self.assertIn(PASSWORD, self.muster("exec", "prestop", "--", "printenv", "DB"))
        self.muster("delete", "prestop")

        def unquoted():
            text = json.dumps([self.cluster.workloads(), self.cluster.events()])
            text += "".join(node.log.read_text() for node in self.cluster.nodes.values())
            return [name for name in workloads if not re.search(f"{name} cannot use x*<secret>", text)]
        try:
            self.cluster.wait_for(lambda: not unquoted(), "every program to be quoted", 40, 0.2)
        except harness.Failure:
            self.fail(f"not quoted with <secret>: {unquoted()}\n{self.cluster.summary()}")
        self.cluster.wait_for(lambda: "cannot use <secret>" in json.dumps(self.receiver.notifications),
                              "a notification that quotes a program", 60, 0.2)
        shown = self.everything(set(workloads) - {"prestop"})
        self.assertEqual({where: text for where, text in shown.items() if PARTS.search(text)}, {})

    def test_an_earlier_value_stays_hidden_after_the_agent_has_restarted(self):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=1, workers=0, label="earlier")).start().wait_whole()
        self.secret("db", PASSWORD)
        self.cluster.apply(json.dumps({
            "name": "app", "command": ["/bin/sleep", "600"], "files": {"url": {"secret": "db"}}, "onFileChange": "none",
            "readiness": {"exec": {"command": prints("app", f"$(cat {self.write('held', PASSWORD)})")}, **QUICK}}))
        self.wait(lambda: "cannot use <secret>" in self.muster("workloads", "app"), "the probe to be quoted")
        self.secret("db", "another value")
        self.wait(lambda: self.run_muster("exec", "app", "--", "sh", "-c", "cat $MUSTER_FILES/url").stdout
                  == "another value", "the new value")
        self.cluster.kill_agent("n1")
        self.cluster.start("n1")
        self.wait(lambda: "<not shown" in self.run_muster("workloads", "app").stdout, "the probe to fail again")
        self.assertNotIn(PASSWORD, self.cluster.nodes["n1"].log.read_text())


class AlertingSecrets(SecuredCase):
    def write(self, name, content):
        (self.directory / name).write_text(content if isinstance(content, str) else json.dumps(content))
        return self.directory / name

    def alerts_with(self, secret):
        self.ask("secret", "put", secret, "-f", self.write("value", os.urandom(8).hex()), status=0)
        hook = {"url": "http://127.0.0.1:9/", "http_config": {"authorization": {"credentials": {"secret": secret}}}}
        return self.ask("alerts", "apply", "-f", self.write("alerts.yaml", {
            "route": {"receiver": "r"}, "receivers": [{"name": "r", "webhook_configs": [hook]}]}))

    def test_an_operator_cannot_refer_to_an_alerting_secret_anywhere(self):
        operator, pager = self.token("operator"), {"secret": "pager"}
        self.assertEqual(self.alerts_with("pager").returncode, 0)
        self.ask("config", "put", "admins", self.write("conf", "{{secret pager}}"), status=0)
        nowhere = {"name": "w", "command": ["true"], "constraints": ["node == none"]}
        specs = [{"kind": "Check", "name": "c", "httpGet": {"url": "http://127.0.0.1:9/",
                                                            "httpHeaders": [{"name": "X-Key", "value": pager}]}},
                 {"kind": "Check", "name": "c", "tcpSocket": {"host": "127.0.0.1", "port": 9, "send": pager}},
                 {**nowhere, "env": {"KEY": pager}},
                 {"name": "w", "external": ["127.0.0.1:9"],
                  "readiness": {"httpGet": {"httpHeaders": [{"name": "X-Key", "value": pager}]}}},
                 {**nowhere, "files": {"key": pager}},
                 {**nowhere, "files": {"conf": {"template": "admins/conf"}}},
                 {**nowhere, "driver": "podman", "image": IMAGE, "imagePullSecret": "pager"},
                 {**nowhere, "artifacts": [{"url": "http://127.0.0.1:9/a", "sha256": "0" * 64,
                                            "headers": {"X-Key": pager}}]}]
        refusals = [self.ask("apply", "-f", self.write("spec", spec), token=operator) for spec in specs]
        refusals.append(self.ask("config", "put", "own", self.directory / "conf", token=operator))
        for refused in refusals:
            self.assertIn("secret pager is used by the alerting configuration", refused.stderr, refused.args)
        self.ask("apply", "-f", self.write("spec", specs[2]), status=0)  # an admin is allowed to

        self.ask("apply", "-f", self.write("spec", {**nowhere, "name": "early", "env": {"KEY": {"secret": "later"}}}),
                 token=operator, status=0)
        self.assertIn("secret later is used by workload early", self.alerts_with("later").stderr)


if __name__ == "__main__":
    unittest.main()
