"""Tests applying a release in one step: several files, pruning, shared blocks, and the secrets that a revision gets."""
import json
import socket
import ssl
import unittest

import cluster as harness
from configured import OwnCase, SharedCase, variables
from services import parts
from service_discovery.test_route_settings import certify

IDLE = "command: [/bin/sleep, '600']\nreplicas: 0\nport: auto\n"


def routed(name, host, stack="shop"):
    return f"name: {name}\n{IDLE}labels: {{stack: {stack}}}\nservice: {{routes: [{{host: {host}}}]}}\n"


class Manifests(SharedCase):
    def names(self):
        return sorted(one["name"] for one in self.cluster.get("/v1/workloads")["workloads"])

    def test_one_bad_document_refuses_all_files_and_the_error_has_its_position(self):
        self.write("stack/a.yaml", routed("a", "one.example"))
        for second, problem in ((routed("b", "one.example"), r"b\.yaml:1:1: .*one\.example"),
                                (routed("b", "two.example") + "replica: 2\n", r"b\.yaml:7:1: replica"),
                                (routed("a", "two.example"), r"b\.yaml:1:\d+: .*a\.yaml")):
            self.write("stack/b.yaml", second)
            done = self.run_muster("apply", "-f", self.here / "stack")
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, problem)
            self.assertEqual(self.names(), [])

    def test_prune_deletes_only_labelled_objects_that_are_missing_from_the_files(self):
        check = self.write("check.yaml", "kind: Check\nname: root\nfile: {path: /}\nlabels: {stack: shop}\n")
        self.muster("apply", "-f", self.write("old.yaml", routed("old", "one.example")), "-f", check,
                    "-f", self.write("blog.yaml", routed("blog", "blog.example", "blog")))
        prune = ("--prune", "stack=shop")
        self.assertNotEqual(self.run_muster("apply", "-f", self.write("none.yaml", "---\n"), *prune).returncode, 0)
        self.assertIn("none.yaml is empty", self.run_muster("apply", "-f", check, "-f", self.here / "none.yaml",
                                                            *prune).stderr)
        self.assertIn("nothing is pruned", self.run_muster("apply", "-f", self.here / "blog.yaml", *prune).stderr)
        new = self.write("new.yaml", routed("new", "one.example"))
        shown = self.muster("apply", "-f", new, *prune, "--dry-run")
        self.assertRegex(shown, r"(?s)\bold\b.*\broot\b")
        self.assertNotIn("blog", shown)
        plan = harness.request(self.cluster.nodes["n1"].address, "POST", "/v1/plan?prune=stack%3Dshop",
                               new.read_text())
        self.assertEqual(plan.status, 200, plan.body)
        self.assertEqual(self.names(), ["blog", "old"])
        self.muster("apply", "-f", new, *prune)
        self.wait(lambda: self.names() == ["blog", "new"], "old to be gone")
        self.assertEqual(self.cluster.get("/v1/checks")["checks"], [])

    def test_workloads_share_a_block_and_its_expansion_is_bounded(self):
        self.muster("apply", "-f", self.write("shared.yaml", (
            "x-app: &app {command: [/bin/sleep, '600'], replicas: 0, env: {A: shared}}\n---\n"
            "{<<: *app, name: a}\n---\n{<<: *app, name: b, env: {A: own}}\n")))
        self.assertEqual([self.cluster.get(f"/v1/workloads/{name}")["spec"]["env"] for name in "ab"],
                         [{"A": "shared"}, {"A": "own"}])
        swallowing = ("x-app: &app {command: [x]}\n---\n<<: *app\nname: c\nenv:\n  A: 'open\n---\n"
                      "<<: *app\nname: d\nuser: it'\n")
        self.assertIn("open.yaml:7:1: ", self.run_muster("apply", "-f", self.write("open.yaml", swallowing)).stderr)
        levels = "".join(f"x-{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 9)}]\n" for n in range(1, 12))
        done = self.run_muster("apply", "-f", self.write("bomb.yaml", f"x-0: &a0 x\n{levels}name: c\n{IDLE}"))
        self.assertRegex(done.stderr, r"bomb\.yaml:\d+:\d+: .*more than \d")

    def test_a_rollback_keeps_the_current_secret_unless_it_undoes_the_rotation(self):
        def release(number):
            self.cluster.apply(json.dumps({
                "name": "app", "command": ["/bin/sleep", "600"], "update": harness.AT_ONCE, "env": {
                    "RELEASE": number, "PLAIN": "{{secret db}}", "URL": {"template": "db://a:{{secret db | url}}@b"}}}))

        def wait_running(number, password):
            def running():
                return [(own["RELEASE"], own["URL"], own["PLAIN"])
                        for own in (variables(one.pid) for one in self.cluster.processes("app"))]
            self.wait(lambda: running() == [(number, f"db://a:{password}@b", "{{secret db}}")] and
                      self.cluster.settled("app"), f"release {number} with {password}")
        self.secret("db", "p@ss\n")
        release("1")
        wait_running("1", "p%40ss")
        release("2")
        wait_running("2", "p%40ss")
        self.secret("db", "n3w-pass")
        wait_running("2", "n3w-pass")
        for _ in range(2):
            self.assertIn("stays at version 2", self.muster("rollout", "revert", "app", "1"))
            wait_running("1", "n3w-pass")
        self.secret("db", "mistyped")
        wait_running("1", "mistyped")
        self.assertIn("goes back to version 2", self.muster("rollout", "revert", "app"))
        wait_running("1", "n3w-pass")
        self.assertNotIn("n3w-pass", self.muster("workloads", "app", "-o", "json"))

    def test_a_failed_migration_blocks_the_release_but_not_a_rollback(self):
        def release(migration, status):
            app = {"name": "app", "command": ["/bin/sleep", "600"], "after": ["migrate"], "update": harness.AT_ONCE,
                   "env": {"RELEASE": migration, "PASSWORD": {"secret": "db"}}}
            job = {"name": "migrate", "command": [f"/bin/{migration}"], "job": {"retries": 0}}
            self.muster("apply", "--wait", "-f", self.write("release.json", json.dumps([app, job])), status=status)
        self.secret("db", "first")
        release("true", 0)
        running = self.cluster.processes("app")
        release("false", 1)
        self.secret("db", "second")
        self.assertEqual(self.cluster.processes("app"), running)
        self.muster("rollout", "revert", "app", "1")
        self.wait(lambda: [(variables(one.pid)["RELEASE"], variables(one.pid)["PASSWORD"])
                           for one in self.cluster.processes("app")] == [("true", "second")], "the new password")


class Certificates(OwnCase):
    def shown(self, node):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with socket.create_connection((node.address, 8443), 2) as tcp:
            with context.wrap_socket(tcp, server_hostname="shop.example") as client:
                return client.getpeercert(True)

    def wait_served(self, certificate):
        wanted = ssl.PEM_cert_to_DER_cert(certificate.read_text())
        self.wait(lambda: all(self.shown(node) == wanted for node in self.cluster.nodes.values()), "the certificate")

    def test_every_load_balancer_serves_the_last_good_version_of_the_secret(self):
        cluster = self.begin(1, 1, lambda node: f"router: {{https: '{node.address}:8443'}}\n")
        self.start(json.dumps({
            "name": "web", "command": ["/bin/sleep", "600"], "port": "auto",
            "service": {"drain": "0s", "routes": [{"host": "shop.example", "certificate": {"secret": "tls"}}]}}))
        running = cluster.processes("web")
        self.wait(lambda: "secret tls" in parts(cluster, "n2")["router.certificates"], "the missing secret")
        for _ in range(2):
            certificate, key = certify(self.here, "shop")
            self.secret("tls", certificate.read_text() + key.read_text())
            self.wait_served(certificate)
        self.secret("tls", "".join(file.read_text() for file in certify(self.here, "other")))
        self.wait(lambda: "not valid for shop.example" in parts(cluster, "n2")["router.certificates"], "the wrong host")
        self.secret("tls", certificate.read_text())
        self.wait(lambda: "and its key" in parts(cluster, "n2")["router.certificates"], "the missing key")
        cluster.stop("n2")
        cluster.start("n2").wait_whole()
        self.wait_served(certificate)
        self.assertEqual(cluster.processes("web"), running)
        self.assertIn("used by workload web", self.muster("secret", "delete", "tls", status=1))
        self.assertNotIn("PRIVATE KEY", "".join(node.log.read_text() for node in cluster.nodes.values()))


if __name__ == "__main__":
    unittest.main()
