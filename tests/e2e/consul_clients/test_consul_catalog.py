"""Tests that Consul clients can register services, report their health, and find them in the catalog and in DNS."""
import concurrent.futures
import http.server
import json
import os
import shutil
import socket
import threading
import time
import unittest

import cluster as harness
from consul_api import Client
from services import backend, dig, ready_nodes, running, wait_listed
from secured import SecuredCase

SERVICE, CHECK = "/v1/agent/service/", "/v1/agent/check/"


class Writable(harness.Cluster):
    """Every agent answers DNS and Consul's API, and all but n2 accept writes."""

    def config_text(self, node, **changes):
        consul = {"listen": f"{node.address}:8500", "write": node.name != "n2"}
        return super().config_text(node, **changes) + \
            f"dns: {{listen: '{node.address}:8600'}}\nconsul: {json.dumps(consul)}\nfailover: {{flaps: 0}}\n"


class Answering(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.headers = self.headers
        self.send_response(self.server.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Writable(label="catalog").start()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.cluster.restore(30)

        def emptied():
            listed = {one["name"]: node for node in self.cluster.nodes
                      for one in self.cluster.get("/v1/services", node)["services"]}
            for name, node in listed.items():
                harness.request(self.address(node), "DELETE", f"/v1/services/{name}", timeout=15)
            return not listed
        self.wait(emptied, "empty lists")

    def wait(self, condition, what, timeout=30):
        return self.cluster.wait_for(condition, what, timeout, 0.02)

    def address(self, name):
        return self.cluster.nodes[name].address

    def ask(self, method, path, body=None, at="n4"):
        return harness.request(self.address(at), method, path, None if body is None else json.dumps(body), port=8500,
                               timeout=40)

    def get(self, path, at="n4"):
        answer = self.ask("GET", path, at=at)
        self.assertEqual(answer.status, 200, answer.body)
        return json.loads(answer.body)

    def put(self, path, body=None, at="n4"):
        answer = self.ask("PUT", path, body, at)
        self.assertEqual((answer.status, answer.body), (200, b""), path)

    def register(self, at="n4", **keys):
        self.put(SERVICE + "register", keys, at)

    def nodes_of(self, query, at="n1"):
        return sorted(one["Node"]["Node"] for one in self.get("/v1/health/service/" + query, at))

    def wait_nodes(self, query, nodes, at="n1"):
        self.wait(lambda: self.nodes_of(query, at) == nodes, f"{query} on {nodes}")

    def states(self, at="n4"):
        return {name: one["Status"] for name, one in self.get("/v1/agent/checks", at).items()}

    def resolve(self, name, kind="A"):
        return sorted(one.data for one in dig(self.address("n1"), name + ".service.muster", kind).answer)

    def muster(self, *words, node="n4", status=0, **options):
        done = self.cluster.muster(*words, node=node, timeout=40, **options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr


class Registration(Case):
    def test_instances_of_several_nodes_are_one_service(self):
        self.register(name="My_API", id="api 1", port=81, tags=["V1", "a=b"], meta={"team": "web"})
        self.register("n5", Name="my_api", Port=82, Tags=["v2"], Address="10.0.0.82", Check={}, Connect=None,
                      Weights={"Passing": 7, "Warning": 1})
        self.assertEqual(self.get("/v1/agent/services"), {"api 1": {
            "ID": "api 1", "Service": "My_API", "Tags": ["V1", "a=b"], "Meta": {"team": "web"}, "Port": 81,
            "Address": "", "Weights": {"Passing": 1, "Warning": 1}, "EnableTagOverride": False}})
        self.assertEqual(self.get(SERVICE + "api%201")["Port"], 81)
        self.wait_nodes("MY_API?passing", ["n4", "n5"])
        self.assertEqual(self.nodes_of("my_api?tag=v1&tag=a%3Db"), ["n4"])
        self.assertEqual(self.get("/v1/catalog/services", "n1"), {"My_API": ["V1", "a=b"], "my_api": ["v2"]})
        self.assertEqual([(one["Address"], one["ServiceAddress"], one["ServiceID"])
                          for one in self.get("/v1/catalog/service/my_api?near=n5", "n1")],
                         [(self.address("n5"), "10.0.0.82", "my_api"), (self.address("n4"), "", "api 1")])
        self.assertEqual(list(self.get("/v1/catalog/node/n4", "n1")["Services"]), ["api 1"])
        self.assertEqual(self.get("/v1/catalog/node-services/n5", "n1")["Services"][0]["Weights"]["Passing"], 7)
        self.assertEqual(self.resolve("my-api"), sorted([self.address("n4"), "10.0.0.82"]))
        self.assertEqual(self.resolve("v1.my_api"), [self.address("n4")])
        self.assertEqual(self.resolve("_my-api._v2", "SRV"), ["1 7 82 0a000052.addr.muster."])
        self.assertEqual(self.resolve("v3.my-api"), [])
        self.assertRegex(self.muster("services", "my-api"), r"api 1 +- +n4 .* ready +V1, a=b")
        self.put(SERVICE + "deregister/api%201")
        self.assertEqual(self.ask("GET", SERVICE + "api%201").status, 404)
        self.assertIn("at n5 is deregistered", self.muster("deregister", "my-api", "--node", "n5", "--id", "my_api"))
        self.wait(lambda: self.get("/v1/catalog/services", "n1") == {}, "an empty catalog")

    def test_a_ttl_check_follows_its_updates_and_a_steady_client_writes_nothing(self):
        definition = {"name": "api", "port": 81, "check": {"ttl": "1h", "ServiceID": "ignored"}}
        self.register(**definition)
        self.assertEqual(self.states(), {"service:api": "critical"})
        for word, status, code, ready in (("pass", "passing", 200, ["n4"]), ("warn", "warning", 429, ["n4"]),
                                          ("fail", "critical", 503, []), ("pass", "passing", 200, ["n4"])):
            self.put(f"{CHECK}{word}/service:api?note=said+{word}")
            check, = self.get("/v1/health/checks/api")
            self.assertEqual((check["Status"], check["Output"], check["Type"]), (status, f"said {word}", "ttl"))
            answer = self.ask("GET", "/v1/agent/health/service/name/api?format=text")
            self.assertEqual((answer.status, answer.body.decode()), (code, status))
            self.assertEqual(ready_nodes(self.cluster, "api", "n4"), ready)
        self.assertRegex(self.muster("checks"), r"n4:service:api +heartbeat .*passing")

        def written():
            counts = harness.request(self.address(self.cluster.coordinator()), "GET", "/metrics").body.decode()
            return [line for line in counts.splitlines() if '"register-service"' in line or '"change-checks"' in line]
        before = written()
        self.assertEqual(len(before), 2)
        for beat in range(20):
            self.put(CHECK + "update/service:api", {"Status": "passing", "Output": f"beat {beat}"})
            self.register(**definition)
        self.assertEqual(self.get("/v1/agent/health/service/id/api")["Checks"][0]["Output"], "beat 19")
        self.assertEqual(written(), before)
        self.register(**{**definition, "check": {"ttl": "300ms"}})
        self.wait(lambda: [one["Output"] for one in self.get("/v1/health/state/critical", "n1")] == ["TTL expired"],
                  "the expiry")
        self.put(CHECK + "deregister/service:api")
        self.assertEqual(self.nodes_of("api?passing", "n4"), ["n4"])

    def test_network_checks_run_on_the_registering_agent(self):
        host = self.address("n4")
        server = http.server.ThreadingHTTPServer((host, 0), Answering)
        server.status = 200
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        directory = self.cluster.directory
        (directory / "web").write_text("1")
        self.enterContext(running("/usr/bin/python3", "-I", harness.ROOT / "tests/e2e/grpc_health.py", ".",
                                  cwd=directory, env={**os.environ, "MUSTER_ADDRESS": host, "MUSTER_PORT": "7100"}))
        target = f"{host}:{server.server_port}"
        self.register(name="api", port=81, checks=[
            {"CheckID": "http", "HTTP": f"http://ann:s3cret@{target}/", "Interval": "1s", "Header": {"X-A": ["b"]}},
            {"CheckID": "tcp", "TCP": target, "Interval": "1s"}])
        self.put(CHECK + "register", {"Name": "grpc", "ServiceID": "api", "GRPC": f"{host}:7100/web", "Interval": "1s"})
        self.wait_nodes("api?passing", ["n4"])
        self.assertEqual((server.headers["Authorization"], server.headers["X-A"]), ("Basic YW5uOnMzY3JldA==", "b"))
        check = self.cluster.get("/v1/checks/n4:http", self.cluster.coordinator())
        self.assertEqual([one["node"] for one in check["nodes"]], ["n4"])
        self.assertNotIn("YW5u", json.dumps(check))
        for server.status, state in ((429, "warning"), (500, "critical")):
            self.wait(lambda state=state: self.states() == {"http": state, "tcp": "passing", "grpc": "passing"}, state)
        self.wait(lambda: "muster why check n4:http" in self.muster("why", "service", "api"), "the reason")
        self.put(SERVICE + "register?replace-existing-checks=true", {"name": "api", "port": 81})
        self.assertEqual(self.states(), {})

    def test_maintenance_and_checks_of_a_node_take_its_services_out(self):
        self.cluster.apply(backend(self.cluster, "web", 2, constraints=["role == worker"]))
        wait_listed(self.cluster, "web", 2)
        self.register(name="api", port=81)
        self.put(SERVICE + "maintenance/api?enable=true&reason=new+disk")
        self.assertEqual(self.get("/v1/agent/checks")["_service_maintenance:api"]["Notes"], "new disk")
        self.assertEqual((self.nodes_of("api?passing", "n4"), self.nodes_of("web?passing", "n4")), ([], ["n4", "n5"]))
        self.put(SERVICE + "maintenance/api?enable=false")
        for begin, end in ((("/v1/agent/maintenance?enable=true", None), "/v1/agent/maintenance?enable=false"),
                           ((CHECK + "register", {"name": "disk", "ttl": "1h"}), CHECK + "deregister/disk")):
            self.put(*begin)
            self.wait(lambda: (self.resolve("api"), self.resolve("web")) == ([], [self.address("n5")]), "n4 to be out")
            self.wait(lambda: [one["Status"] for one in self.get("/v1/health/node/n4", "n1")][:2] ==
                      ["critical", "passing"], "its checks")
            self.put(end)
            self.wait_nodes("api?passing", ["n4"])
            self.wait_nodes("web?passing", ["n4", "n5"])

    def test_registrations_outlast_restarts_and_are_unhealthy_while_their_node_is_down(self):
        for node in ("n4", "n5"):
            self.register(node, name="api", port=81, check={"ttl": "1h"})
            self.put(CHECK + "pass/service:api", at=node)
        self.wait_nodes("api?passing", ["n4", "n5"], "n4")
        self.cluster.kill_node(self.cluster.coordinator())
        self.cluster.kill_node("n5")
        self.wait_nodes("api?passing", ["n4"], "n4")
        self.assertEqual(self.nodes_of("api", "n4"), ["n4", "n5"])
        self.assertIn(("n5", "serfHealth"), [(one["Node"], one["CheckID"])
                                             for one in self.get("/v1/health/state/critical")])
        self.cluster.restore(30)
        self.wait(lambda: self.ask("PUT", CHECK + "pass/service:api", at="n5").status == 200 and
                  self.nodes_of("api?passing") == ["n4", "n5"], "both to pass")
        self.put(CHECK + "fail/service:api")
        self.wait_nodes("api?passing", ["n5"])

    def test_unsupported_or_invalid_registrations_are_refused_with_the_reason(self):
        for body, status, words in (
                ({"name": "a", "check": {"args": ["/bin/true"], "interval": "1s"}}, 501, "script checks"),
                ({"name": "a", "check": {"script": "true", "interval": "1s"}}, 501, "script checks"),
                ({"name": "a", "check": {"DockerContainerID": "f", "interval": "1s"}}, 501, "Docker"),
                ({"name": "a", "connect": {"sidecar_service": {}}}, 501, "service mesh"),
                ({"name": "a", "check": {"tcp": "localhost:1"}}, 400, "check.interval: is missing"),
                ({"name": "a", "Prot": 1}, 400, "Prot: unknown key"), ({"id": "a"}, 400, "name: is missing"),
                ({"name": "a", "tags": ["t"] * 129}, 400, "more than 128"), ([], 400, "JSON object")):
            answer = self.ask("PUT", SERVICE + "register", body)
            self.assertEqual(answer.status, status, body)
            self.assertIn(words, answer.body.decode())
        no_unit = self.ask("PUT", CHECK + "register", {"name": "a", "tcp": "localhost:1", "interval": "10"})
        self.assertRegex(no_unit.body, rb'^interval: "10" has no unit(?!.*is missing)')
        self.assertEqual(self.ask("PUT", SERVICE + "register", {"name": "a"}, "n2").status, 403)
        self.assertTrue(self.ask("PUT", CHECK + "pass/none").body.endswith(b"does not have associated TTL"))
        self.assertEqual(self.ask("PUT", SERVICE + "maintenance/none?enable=true").status, 404)
        index = self.ask("GET", "/v1/catalog/services").headers["X-Consul-Index"]
        for path in ("agent/services?filter=a", f"catalog/services?filter=a&index={index}", "health/service/a?peer=b"):
            self.assertEqual(self.ask("GET", "/v1/" + path).status, 501, path)
        for path in ("register", "deregister/a", "maintenance/a?enable=true"):
            self.assertEqual(self.ask("GET", SERVICE + path).status, 405, path)
        self.assertEqual(self.get("/v1/agent/services"), {})

    def test_apply_reads_a_file_of_definitions(self):
        path = self.cluster.directory / "services.json"
        path.write_text(json.dumps({"services": [
            {"name": "db", "port": 5432, "enable_tag_override": False,
             "checks": [{"id": "script", "args": ["/bin/true"], "interval": "1s"}]},
            {"Name": "cache", "Port": 6379, "TaggedAddresses": {"wan": {"Address": "192.0.2.1", "Port": 1}}}]}))
        self.assertIn("services: 2, checks: 1", self.muster("validate", "--file", str(path)))
        self.assertIn('"db" would be registered at n2', self.muster("apply", "--dry-run", "-f", str(path), node="n2"))
        self.assertIn('"cache" at n2 is registered', self.muster("apply", "--wait", "-f", str(path), node="n2"))
        self.wait_nodes("db?passing", ["n2"])
        self.assertEqual(self.get(SERVICE + "cache", "n2")["TaggedAddresses"]["wan"]["Address"], "192.0.2.1")
        self.assertEqual(self.muster("apply", "-f", str(path), node="n2").count("is unchanged"), 2)
        for text, words in (('{"service": {"name": "a", "port": "80"}, "datacenter": "x"}',
                             r"service.port: expected a number(.|\n)*datacenter: is a setting of Consul's agent"),
                            ('service {\n  name = "a"\n}\n', "not as HCL")):
            path.write_text(text)
            self.assertRegex(self.muster("apply", "-f", str(path), status=78), words)


class Sessions(Case):
    def test_a_session_ends_with_a_registered_check_but_not_in_maintenance(self):
        master, check = Client(self.address("n1")), "service:db/a"

        def session(**fields):
            return master.session(Node="n4", LockDelay=0, **fields)

        def lives(one):
            return master.json("GET", f"session/info/{one}") != []
        definition = {"name": "db", "id": "db/a", "check": {"ttl": "1h"}}
        self.register(**definition)
        refused = self.ask("PUT", "/v1/session/create", {"Checks": [check]})
        self.assertEqual((refused.status, refused.body), (500, b"Check 'service:db/a' is in critical state\n"))
        for end in (CHECK + f"fail/{check}", CHECK + f"deregister/{check}", SERVICE + "deregister/db/a", None):
            self.register(**definition)
            self.put(CHECK + f"pass/{check}")
            one = self.wait(lambda: session(Checks=[check]), "a session")
            self.assertTrue(master.put(f"db/leader?acquire={one}"))
            for enable in ("true", "false"):
                self.put(f"/v1/agent/maintenance?enable={enable}")
                self.put(SERVICE + f"maintenance/db/a?enable={enable}")
            self.assertTrue(lives(one))
            self.put(end) if end else self.cluster.kill_node("n4")
            self.wait(lambda one=one: not lives(one), "the end of the session")
            self.assertNotIn("Session", master.get("db/leader"))


class Catalog(Case):
    def test_tags_and_labels_of_a_workload_change_without_a_restart(self):
        def apply(tags):
            self.cluster.apply(backend(self.cluster, "web", 2, constraints=["role == worker"], labels={"team": "shop"},
                                       service={"tags": tags, "drain": "0s"}))
        apply(["blue"])
        wait_listed(self.cluster, "web", 2)
        processes = {one.group for one in self.cluster.processes("web")}
        self.assertEqual(self.get("/v1/health/service/web")[0]["Service"]["Meta"], {"team": "shop"})
        index = self.ask("GET", "/v1/health/state/any").headers["X-Consul-Index"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            held = pool.submit(self.get, f"/v1/health/service/web?tag=green&index={index}&wait=30s")
            apply(["green", "traefik.enable=true"])
            self.assertEqual([one["Service"]["Tags"] for one in held.result()],
                             [["web", "green", "traefik.enable=true"]] * 2)
        self.wait(lambda: len(self.resolve("green.web")) == 2, "the tag in DNS")
        self.cluster.wait_whole()
        self.assertEqual({one.group for one in self.cluster.processes("web")}, processes)

    def test_nodes_have_their_labels_as_metadata(self):
        names = list(self.cluster.nodes)
        self.wait(lambda: [one["Node"] for one in self.get("/v1/catalog/nodes")] == names, "all nodes")
        self.wait(lambda: [(one["Name"], one["Status"], one["ProtocolCur"]) for one in self.get("/v1/agent/members")] ==
                  [(name, 1, 0) for name in names], "all members")
        peers = self.get("/v1/status/peers")
        self.assertEqual(len(peers), 3)
        self.wait(lambda: self.get("/v1/status/leader") in peers, "a leader")
        self.wait(lambda: [name for name in names if self.get("/v1/agent/self", name)["Stats"]["consul"]["leader"] ==
                           "true"] == [self.cluster.coordinator()], "only the coordinator to lead")
        self.assertIsNone(self.get("/v1/catalog/node/none"))
        for node in ("n4", "n5"):
            self.register(node, name="api", port=81)
        self.wait_nodes("api?node-meta=role:worker", ["n4", "n5"], "n4")
        index = self.ask("GET", "/v1/health/service/api").headers["X-Consul-Index"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            held = pool.submit(self.nodes_of, f"api?node-meta=env:prod&node-meta=role:worker&index={index}", "n4")
            self.muster("node", "label", "n5", "env=prod")
            self.assertEqual(held.result(), ["n5"])
        self.assertEqual([one["Node"] for one in self.get("/v1/catalog/nodes?node-meta=env:prod")], ["n5"])

    @unittest.skipUnless(shutil.which("traefik"), "traefik is not on PATH: conda-forge has it")
    def test_traefik_follows_tags_and_drops_dead_ports(self):
        host = self.address("n4")
        self.cluster.apply(backend(self.cluster, "web", 2, constraints=["role == worker"], service={"tags": [
            "traefik.enable=true", "traefik.http.routers.web.rule=Host(`shop.example`)"]}))
        self.enterContext(running(
            "traefik", "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.level=FATAL",
            f"--entryPoints.web.address={host}:8000", f"--entryPoints.traefik.address={host}:8001", "--api.insecure",
            f"--providers.consulCatalog.endpoint.address={host}:8500", "--providers.consulCatalog.watch=true",
            "--providers.consulCatalog.exposedByDefault=false"))

        def servers():
            answer = harness.request(host, "GET", "/api/http/services/web@consulcatalog", port=8001)
            return answer.status == 200 and len(json.loads(answer.body)["loadBalancer"]["servers"])
        self.wait(lambda: servers() == 2, "both instances", 60)
        self.assertEqual(harness.request(host, "GET", "/", port=8000, headers={"Host": "shop.example"}).status, 200)
        harness.request(self.address("n5"), "GET", "/unready", port=8080)
        self.wait(lambda: servers() == 1, "one instance")


class Tokens(SecuredCase):
    joining = (("n2", "agent"),)

    @classmethod
    def configure(cls, name):
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as file:
            file.write(f"consul: {{listen: '{cls.address(name)}:8500', write: true}}\n")

    def test_an_operator_registers_and_only_changes_of_a_ttl_check_are_audited(self):
        viewer, operator = (self.token(role).read_text().strip() for role in ("viewer", "operator"))

        def status(path, token, body=None):
            return harness.request(self.address("n2"), "PUT", path, body, port=8500, timeout=20,
                                   headers=token and {"X-Consul-Token": token}).status
        definition = json.dumps({"name": "api", "check": {"ttl": "1h"}})
        self.wait(lambda: status(SERVICE + "register", operator, definition) == 200, "the token to be known")
        for path, body in ((SERVICE + "register", definition), (CHECK + "pass/service:api", None)):
            self.assertEqual([status(path, token, body) for token in (None, viewer, operator, operator, operator)],
                             [403, 403, 200, 200, 200])
        lines = map(json.loads, (self.directory / "n2" / "audit.log").read_text().splitlines())
        self.assertEqual(sum(one["status"] == 200 and "/pass/" in one["path"] for one in lines), 1)


class Reaping(Case):
    def test_a_service_is_deregistered_when_it_has_been_critical_for_a_minute(self):
        with socket.socket() as closed:
            closed.bind((self.address("n4"), 0))
            check = {"tcp": "%s:%d" % closed.getsockname(), "interval": "1s"}
            began, since = time.monotonic(), self.cluster.last_event()
            self.register(name="dead", check={**check, "DeregisterCriticalServiceAfter": "1s"})
            self.register(name="kept", check=check)
            self.wait(lambda: self.nodes_of("dead") == ["n4"] and "failing" in self.muster("checks"), "its failure")
            self.cluster.kill_node(self.cluster.coordinator())
            self.cluster.wait_for(lambda: list(self.get("/v1/agent/services")) == ["kept"], "its removal", 120, 0.5)
        self.assertGreater(time.monotonic() - began, 59)
        self.cluster.wait_event("service-deregistered", since, text="failing for too long")


if __name__ == "__main__":
    unittest.main()
