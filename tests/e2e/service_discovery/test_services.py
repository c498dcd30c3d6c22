"""Tests that every agent knows the ready endpoints, and serves them over HTTP, DNS and the Consul API."""
import concurrent.futures
import json
import os
import signal
import socket
import struct
import time
import unittest

import cluster as harness
from prometheus import Prometheus
from services import backend, dig, external, metric, parts, ready_nodes, running, wait_listed

QUESTION = b"\3web\7service\6muster\0\0\1\0\1"


class DnsCluster(harness.Cluster):
    """A cluster in which every agent serves DNS and the Consul API. n5 uses Consul's DNS domain."""

    def config_text(self, node, **changes):
        dns = {"listen": f"{node.address}:8600", **({"domain": "consul", "ttl": "3s"} if node.name == "n5" else {})}
        return super().config_text(node, **changes) + \
            f"dns: {json.dumps(dns)}\nconsul: {{listen: '{node.address}:8500'}}\nfailover: {{flaps: 0}}\n"


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = DnsCluster(label="services").start()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.cluster.restore(20)
        self.wait(lambda: all(self.cluster.get("/v1/services", name)["services"] == [] for name in self.cluster.nodes),
                  "empty lists")

    def wait(self, condition, what):
        return self.cluster.wait_for(condition, what, 20, 0.02)

    def address(self, name):
        return self.cluster.nodes[name].address

    def place(self, name="web", replicas=2, **keys):
        self.cluster.apply(backend(self.cluster, name, replicas, **{"constraints": ["role == worker"], **keys}))
        wait_listed(self.cluster, name, replicas)

    def dig(self, *words, at="n1"):
        return dig(self.address(at), *words)

    def muster(self, *words, node="n4"):
        done = self.cluster.muster(*words, node=node)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def refusal(self, spec):
        answer = harness.request(self.address("n1"), "POST", "/v1/workloads", spec)
        self.assertIn(answer.status, (400, 409), spec)
        return json.loads(answer.body)["detail"]


class Lists(Case):
    def test_an_instance_is_listed_while_it_is_ready_and_why_explains_it(self):
        self.place()
        before = harness.request(self.address("n4"), "GET", "/v1/services/web").headers["Muster-Index"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            held = pool.submit(harness.request, self.address("n4"), "GET",
                               f"/v1/services/web?index={before}&wait=20s", timeout=25)
            self.cluster.apply(external("db", ["10.0.0.50:5432"]))
            wait_listed(self.cluster, "db", 1)
            self.assertFalse(held.done(), "a change of another service must not end the wait")
            harness.request(self.address("n5"), "GET", "/unready", port=8080)
            self.assertEqual(json.loads(held.result().body)["ready"], 1)
        self.assertRegex(self.muster("services"), r"db +1/1 +5432 +round-robin\nweb +1/2 +8080")
        self.assertRegex(self.muster("services", "web"), rf"web +n5 +{self.address('n5')}:8080 +10 +not-ready")
        self.assertRegex(self.muster("why", "service", "web"), r"out .* on n5: it runs, and is not ready\n.*503")
        self.assertRegex(self.muster("why", "service", "web"), r"in .* on n4: it is ready")
        self.assertIn("external", self.muster("why", "service", "db"))
        self.assertEqual(self.cluster.muster("services", "none").returncode, 3)
        self.assertEqual(metric(self.cluster, "n4", 'muster_service_endpoints{service="web",state="not-ready"}'), 1)
        self.assertRegex(self.muster("status"), "for services +consul, dns")

    def test_auto_gives_each_instance_its_own_port(self):
        self.place(replicas=3, port="auto", constraints=["node == n4"])
        ports = {one["port"] for one in self.cluster.get("/v1/services/web", "n5")["endpoints"]}
        self.assertEqual(len(ports), 3)
        for port in ports:
            self.assertEqual(json.loads(harness.request(self.address("n4"), "GET", "/", port=port).body)["port"], port)
        self.assertEqual({int(one.data.split()[2]) for one in self.dig("web.service.muster", "SRV").answer}, ports)
        self.assertEqual(len(self.dig("web.service.muster").answer), 1)

    def test_uses_waits_for_a_service_and_passes_only_its_address(self):
        self.cluster.apply(external("other", ["10.0.0.51:80"]))
        self.cluster.apply(backend(self.cluster, replicas=1, uses=["my-db"], constraints=["node == n4"]))
        self.wait(lambda: "waits for service my-db" in self.cluster.instances("web")[0]["why"], "it to say why")
        self.cluster.apply(external("my-db", ["10.0.0.50:5432"]))
        wait_listed(self.cluster, "web", 1)
        self.assertEqual(json.loads(harness.request(self.address("n4"), "GET", "/", port=8080).body)["env"],
                         {"MUSTER_SERVICE_MY_DB": "my-db.service.muster:5432"})

    def test_a_canary_shares_the_service_and_a_new_weight_restarts_nothing(self):
        self.place(replicas=1, service={"drain": "0s"})
        for weight in (1, 5):
            self.cluster.apply(backend(self.cluster, "canary", 1, service={"name": "web", "weight": weight}))
            self.wait(lambda weight=weight: sorted(int(one.data.split()[1]) for one in self.dig(
                "web.service.muster", "SRV").answer) == [weight, 10], "both weights")
        self.assertEqual([one["replaces"] for one in self.cluster.instances("canary")], [0])
        self.assertEqual([one["name"] for one in self.cluster.get("/v1/services")["services"]], ["web"])

    def test_an_instance_leaves_the_list_and_drains_before_it_is_stopped(self):
        self.place(replicas=1, service={"drain": "1500ms"})
        began = time.monotonic()
        self.muster("delete", "web")
        self.wait(lambda: self.dig("web.service.muster").status == "NXDOMAIN", "the name to go")
        self.assertTrue(self.cluster.processes("web"))
        self.wait(lambda: not self.cluster.processes("web"), "its end")
        self.assertGreater(time.monotonic() - began, 1.5)

    def test_unusable_services_are_refused_and_a_conflict_names_the_other_workload(self):
        self.cluster.apply(external("shop", ["10.0.0.1:80"], routes=[{"host": "Shop.example", "path": "/api/"}]))
        for spec, words in (
                (external("b", ["10.0.0.2:80"], routes=[{"host": "shop.example", "path": "/api"}]), "by workload shop"),
                (external("b", ["10.0.0.2:81"], name="shop"), "port 80 by workload shop"),
                (backend(self.cluster, port=None, readiness=None, service={}), "needs port")):
            self.assertIn(words, self.refusal(spec))
        file = self.cluster.directory / "taken.yaml"
        file.write_text(external("b", ["10.0.0.2:81"], name="shop"))
        self.assertIn("by workload shop", self.cluster.muster("apply", "--dry-run", "-f", file).stderr)

    def test_without_a_quorum_failed_nodes_leave_and_a_restarted_agent_answers(self):
        self.place(replicas=5, constraints=None)
        self.cluster.kill_node("n1", "n2")
        self.wait(lambda: ready_nodes(self.cluster, "web", "n4") == ["n3", "n4", "n5"], "both to leave the list")
        self.assertRegex(self.muster("why", "service", "web"), "n2 has failed, says this agent's gossip")
        self.assertEqual([one.data for one in self.dig("n2.node.muster", at="n4").answer], [self.address("n2")])
        self.assertEqual([one.data for one in self.dig("masters.muster", at="n4").answer], [self.address("n3")])
        self.cluster.kill_agent("n3")
        stored = self.cluster.nodes["n4"].data / "services"
        self.wait(lambda: all(name in stored.read_bytes()[-24:] for name in (b"n1", b"n2")), "both to be stored")
        self.cluster.kill_agent("n4")
        self.cluster.start("n4")
        first = self.wait(lambda: (dug := self.dig("web.service.muster", at="n4")).status and dug, "an answer")
        self.assertFalse({self.address("n1"), self.address("n2")} & {one.data for one in first.answer})
        self.assertIn(self.address("n5"), [one.data for one in first.answer])
        self.assertIn("STALE", self.muster("services"))
        self.assertGreater(metric(self.cluster, "n4", "muster_service_list_age_seconds"), 0)


class Dns(Case):
    def test_each_name_has_its_answer(self):
        self.place()
        self.cluster.apply(backend(self.cluster, "a.empty", 0) + "---\n" + external("db", ["[fd00::5]:5432"]))
        wait_listed(self.cluster, "db", 1)
        n1, n2, n3, n4, n5 = map(self.address, self.cluster.nodes)
        for name, kind, ttl, data in (
                ("wEb.sErvice.muStEr", "A", 1, {n4, n5}), ("db.service.muster", "AAAA", 1, {"fd00::5"}),
                ("web.service.muster", "SRV", 1, {f"1 10 8080 n{i}.node.muster." for i in (4, 5)}),
                ("_web._tcp.service.muster", "SRV", 1, {f"1 10 8080 n{i}.node.muster." for i in (4, 5)}),
                ("n4.node.muster", "A", 5, {n4}), ("masters.muster", "A", 1, {n1, n2, n3}),
                ("masters.muster", "SRV", 1, {f"1 1 {harness.HTTP} n{i}.node.muster." for i in (1, 2, 3)})):
            for way in ("+notcp", "+tcp", "+subnet=10.1.0.0/16"):
                dug = self.dig(name, kind, way)
                self.assertEqual({(one.name, one.ttl, one.data) for one in dug.answer},
                                 {(name + ".", ttl, one) for one in data})
                self.assertIn("aa", dug.flags)
        self.assertEqual({one.data for one in self.dig("web.service.muster", "SRV").additional}, {n4, n5})
        target = self.dig("db.service.muster", "SRV").answer[0].data.split()[3]
        self.assertEqual(self.dig(target, "AAAA").answer[0].data, "fd00::5")
        for name, kind, status, ttl in (
                ("a.empty.service.muster", "A", "NOERROR", 1), ("empty.service.muster", "A", "NOERROR", 1),
                ("web.service.muster", "TXT", "NOERROR", 60), ("web.service.muster", "AAAA", "NOERROR", 60),
                ("service.muster", "A", "NOERROR", 60), ("_tcp.service.muster", "A", "NOERROR", 60),
                ("none.service.muster", "A", "NXDOMAIN", 1), ("x.muster", "A", "NXDOMAIN", 1),
                ("web\\.service.muster", "A", "NXDOMAIN", 1)):
            dug = self.dig(name, kind)
            self.assertEqual((dug.status, dug.answer,
                              [(one.type, one.ttl, one.data.split()[-1]) for one in dug.authority]),
                             (status, [], [("SOA", ttl, "60")]), name)
        for words in (["example.org"], ["xmuster"], ["-x", n4], ["web.service.muster", "PTR"], ["muster", "TXT", "CH"]):
            self.assertEqual(self.dig(*words).status, "REFUSED", words)
        self.assertEqual(self.dig("web.service.muster", "+edns=1", "+noednsneg").status, "BADVERS")
        self.wait(lambda: self.dig("web.service.muster").answer[0].data == n4, "one order")
        self.wait(lambda: self.dig("web.service.muster").answer[0].data == n5, "the other")
        self.assertGreaterEqual(metric(self.cluster, "n1", 'muster_dns_queries_total{rcode="NXDOMAIN",type="A"}'), 3)

    def test_the_negative_ttl_is_short_while_an_address_family_has_no_ready_endpoint(self):
        self.cluster.apply(backend(self.cluster, replicas=1, constraints=["node == n4"]))
        self.cluster.apply(external("far", ["[fd00::5]:8080"], name="web"))
        wait_listed(self.cluster, "web", 2)
        harness.request(self.address("n4"), "GET", "/unready", port=8080)
        wait_listed(self.cluster, "web", 1)
        self.assertEqual([one.ttl for one in self.dig("web.service.muster").authority], [1])

    def test_too_large_answers_lose_their_additional_records_and_are_then_truncated(self):
        self.cluster.apply(external("few", [f"10.0.0.{i}:80" for i in range(1, 11)]) + "---\n" +
                           external("many", [f"10.0.0.{i}:80" for i in range(1, 201)]))
        wait_listed(self.cluster, "many", 200)
        few = self.dig("few.service.muster", "SRV", "+noedns", "+ignore")
        self.assertEqual((len(few.answer), "tc" in few.flags, len(few.additional) < 10), (10, False, True))
        for way, most in (("+noedns", 512), ("+bufsize=100", 512), ("+bufsize=700", 700), ("+bufsize=4096", 1232)):
            dug = self.dig("many.service.muster", way, "+ignore")
            self.assertTrue("tc" in dug.flags and most - 16 < dug.size <= most, (way, dug.size))
        self.assertEqual(len(self.dig("many.service.muster").answer), 200)

    def test_malformed_messages_get_formerr_or_silence_and_are_counted(self):
        def head(number, flags=0, questions=1):
            return struct.pack("!6H", number, flags, questions, 0, 0, 0)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(5)
            client.connect((self.address("n2"), 8600))
            for message in (b"", b"\0" * 5, head(1, 0x8000) + QUESTION, head(2, questions=2) + QUESTION * 2,
                            head(3) + b"\xc0\x0c\0\1\0\1", head(4) + QUESTION[:-3], head(5, 0x2800) + QUESTION):
                client.send(message)
            answers = [client.recv(512) for _ in range(4)]
        self.assertEqual([(one[1], one[3] & 15) for one in answers], [(2, 1), (3, 1), (4, 1), (5, 4)])
        self.assertEqual(metric(self.cluster, "n2", 'muster_dns_queries_total{rcode="dropped",type="other"}'), 3)
        # two queries at once; the second is AXFR
        with socket.create_connection((self.address("n2"), 8600), 5) as client:
            client.sendall(b"".join(struct.pack("!H", len(one)) + one
                                    for one in (head(6) + QUESTION, head(7) + b"\6muster\0\0\xfc\0\1")))
            with client.makefile("rb") as stream:
                answers = [stream.read(struct.unpack("!H", stream.read(2))[0]) for _ in range(2)]
        self.assertEqual([(one[1], one[3] & 15) for one in answers], [(6, 3), (7, 5)])

    def test_other_resolvers_work_with_the_configuration_that_dns_forward_prints(self):
        self.place("a.web")
        here, directory = self.cluster.network + "53", self.cluster.directory
        (directory / "unbound.conf").write_text(
            f"server:\n interface: {here}@5301\n access-control: 127.0.0.0/8 allow\n username: ''\n chroot: ''\n"
            f" pidfile: ''\n qname-minimisation-strict: yes\n private-address: 127.0.0.0/8\n"
            " local-zone: . static\n"  # covers the cluster's domain, as a built-in zone covers home.arpa
            f"stub-zone:\n name: .\n stub-addr: {here}@5309\n" + self.muster("dns", "forward", "unbound"))
        (directory / "dnsmasq.conf").write_text(self.muster("dns", "forward", "dnsmasq"))
        with running("/usr/sbin/unbound", "-d", "-c", directory / "unbound.conf"), running(
                "/usr/sbin/dnsmasq", "-k", "-R", "-z", "-a", here, "-p", 5302, "--pid-file", "--stop-dns-rebind",
                "-C", directory / "dnsmasq.conf"):
            for port in (5301, 5302):
                self.wait(lambda port=port: len(dig(here, "a.web.service.muster", port=port).answer) == 2,
                          f"an answer at port {port}")
            self.assertEqual([dig(here, *asked, port=5301).authority[0].ttl
                              for asked in (("a.web.service.muster", "TXT"), ("none.service.muster",))], [60, 1])
        self.assertIn(f"forwarders {{ {self.address('n4')} port 8600; }}", self.muster("dns", "forward", "bind"))

    def test_before_the_first_service_list_queries_fail(self):
        with DnsCluster(masters=1, workers=1, label="unlisted") as cluster:
            node = cluster.start("n2").nodes["n2"]
            cluster.wait_for(lambda: dig(node.address, "web.service.muster").status == "SERVFAIL", "SERVFAIL")
            for path, port in (("/v1/services", harness.HTTP), ("/v1/sd/prometheus?service=web", harness.HTTP),
                               ("/v1/health/service/web", 8500)):
                self.assertEqual(harness.request(node.address, "GET", path, port=port).status, 503)
            self.assertEqual(cluster.wait_for(lambda: parts(cluster, "n2"), "its parts"), {"consul": "", "dns": ""})
            node.agent.send_signal(signal.SIGINT)
            self.assertEqual(node.agent.wait(15), 0)

    def test_a_plain_agent_serves_http_under_its_own_dns_names(self):
        for node, host, status in (("n1", "masters.muster:7948", 200), ("n4", "n4.node.muster", 200),
                                   ("n4", "masters.muster", 421), ("n4", "n1.node.muster", 421)):
            self.assertEqual(harness.request(self.address(node), "GET", "/v1/status", headers={"Host": host}).status,
                             status, host)


class Consul(Case):
    def ask(self, path, method="GET", **more):
        return harness.request(self.address("n4"), method, path, port=8500, **more)

    def test_consul_reads_and_dns_names_work(self):
        self.place()
        harness.request(self.address("n5"), "GET", "/unready", port=8080)
        wait_listed(self.cluster, "web", 1)
        self.assertEqual(json.loads(self.ask("/v1/catalog/services").body), {"web": ["web"]})
        self.assertEqual(json.loads(self.ask("/v1/agent/self").body)["Config"]["Datacenter"], self.cluster.name)
        self.assertEqual([one["ServicePort"] for one in json.loads(self.ask("/v1/catalog/service/web").body)],
                         [8080] * 2)
        for query, nodes in (("", ["n4", "n5"]), ("?passing", ["n4"]), ("?passing=false&stale=", ["n4", "n5"]),
                             ("?tag=web&tag=other", []), ("?tag=WEB&index=&wait=&passing=1", ["n4"])):
            self.assertEqual(sorted(one["Node"]["Node"] for one in json.loads(
                self.ask("/v1/health/service/web" + query).body)), nodes)
        self.assertEqual(json.loads(self.ask("/v1/health/service/none").body), [])
        self.assertEqual([self.ask("/v1/acl/tokens").status, self.ask("/v1/catalog/register", "PUT").status,
                          self.ask("/v1/catalog/services?filter=a").status,
                          self.ask("/v1/catalog/services?dc=x").status,
                          self.ask("/v1/catalog/services", headers={"Host": "evil.example"}).status],
                         [501, 501, 501, 500, 421])
        for name in ("web.service.consul", f"web.service.{self.cluster.name}.consul", "web.web.service.consul"):
            self.assertEqual([(one.ttl, one.data) for one in self.dig(name, at="n5").answer], [(3, self.address("n4"))])

    def test_the_body_of_a_refused_request_is_not_read_indefinitely(self):
        with socket.create_connection((self.address("n4"), 8500), timeout=10) as client:
            client.sendall(b"PUT /v1/acl/token HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000000\r\n\r\n")
            self.assertIn(b" 501 ", client.recv(4096))
            with self.assertRaises(ConnectionError):
                client.sendall(bytes(64 << 20))

    def test_a_tag_may_have_dots_and_an_endpoint_is_listed_once(self):
        for name in ("v1.2", "v2"):
            self.cluster.apply(external(name, ["10.0.0.53:5432"], name="db"))
        wait_listed(self.cluster, "db", 2)
        self.assertEqual([one.data for one in self.dig("v1.2.db.service.consul", at="n5").answer], ["10.0.0.53"])
        self.assertEqual(len(self.dig("db.service.muster", "SRV").answer), 1)
        for name in ("_db._tcp.consul", f"_db._tcp.{self.cluster.name}.consul"):
            self.assertEqual(len(self.dig(name, "SRV", at="n5").answer), 1, name)

    def test_a_thousand_blocking_queries_all_receive_a_change(self):
        self.cluster.apply(external("db", ["10.0.0.1:80"]))
        wait_listed(self.cluster, "db", 1)
        index = self.ask("/v1/health/service/db").headers["X-Consul-Index"]
        self.assertEqual(self.ask(f"/v1/health/service/db?index={index}&wait=50ms").headers["X-Consul-Index"], index)
        held = [socket.create_connection((self.address("n4"), 8500), 10) for _ in range(1000)]
        for one in held:
            self.addCleanup(one.close)
            one.sendall(f"GET /v1/health/service/db?index={index}&wait=60000ms HTTP/1.1\r\n"
                        "Host: localhost\r\n\r\n".encode())
        self.cluster.apply(external("other", ["10.0.0.3:80"]))
        wait_listed(self.cluster, "other", 1)
        self.cluster.apply(external("db", ["10.0.0.2:80"]))
        self.assertEqual(sum(b"10.0.0.2" in one.recv(4096) for one in held), 1000)

    def scraped(self, discovery):
        self.place()
        wanted = {f"{self.address(node)}:8080" for node in ("n4", "n5")}
        with Prometheus(self.cluster, scrape=f"  - {json.dumps({'job_name': 'web', **discovery})}\n") as prometheus:
            prometheus.wait_ready()
            self.cluster.wait_for(lambda: {one["instance"] for one, _ in prometheus.query("up")} == wanted,
                                  "all targets", 40, 0.1)

    def test_prometheus_finds_instances_by_http_sd(self):
        self.scraped({"http_sd_configs": [{"url": f"http://{self.address('n4')}:{harness.HTTP}/v1/sd/prometheus"
                                                  "?service=web", "refresh_interval": "1s"}]})

    @unittest.skipUnless("MUSTER_PROMETHEUS" in os.environ, "Debian's Prometheus is built without consul_sd")
    def test_prometheus_finds_instances_by_consul_sd(self):
        self.scraped({"consul_sd_configs": [{"server": f"{self.address('n4')}:8500", "refresh_interval": "1s"}]})
