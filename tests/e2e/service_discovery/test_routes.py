"""Tests that the HTTP load balancer sends each request, unchanged, where its routes say. Needs root."""
import collections
import contextlib
import http.client
import json
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import time

import cluster as harness
import lan
from services import Clients, external, metric, parts, wait_listed, within
from service_discovery.test_traffic import HOST, SHOP, TRUSTED, Case

GRPC_CLIENT = """import grpc, sys
channel = grpc.insecure_channel(sys.argv[1], [("grpc.enable_http_proxy", 0)])
print(channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=2).hex())
print(channel.unary_unary("/grpc.health.v1.Health/Other").future(b"", timeout=2).code().name)"""


class Routes(Case):
    def test_the_longest_path_of_the_best_host_wins(self):
        routes = {"root": [{"host": "shop.example"}], "api": [{"host": "shop.example", "path": "/api"}],
                  "wild": [{"host": "*.example"}, {"path": "/any"}]}
        for name, its in routes.items():
            self.place(name, 1, {"routes": its, "drain": "0s", "balance": "least-connections"}, port="auto")
        self.wait(lambda: self.get("/", "a.example").status == 200, "the last route")
        for host, path, name in (
                ("shop.example", "/api", "api"), ("SHOP.example:80", "/api/x?y=/../", "api"),
                ("shop.example.", "/api/", "api"),
                ("shop.example", "/apix", "root"), ("shop.example", "/", "root"), ("shop.example", "/any", "root"),
                ("other.example", "/api", "wild"), ("10.80.0.1", "/any/x", "wild"),
                ("shop.example", "/.well-known/a", "root")):
            self.assertEqual(self.get_json(path, host)["workload"], name, (host, path))
        for host, path, status in (
                ("example", "/", 404), ("a.b.example", "/", 404), ("shop.example/api", "/", 400),
                ("shop.example,x", "/", 400),
                *(("shop.example", path, 400)
                  for path in ("/api/../x", "/api/..", "/api/%2E%2e/x", "/./api"))):
            self.assertEqual(self.get(path, host).status, status, (host, path))
        self.assertEqual([self.get("/", Cookie="a" * size).status for size in (32000, 36000)], [200, 400])

    def test_endpoints_weights_and_routes_change_without_a_reload(self):
        self.shop()
        before = self.reloads()
        self.place("canary", 1, {"name": "web", "weight": 5, "routes": [{"host": "new.example"}], "drain": "0s"},
                   constraints=["node == n3"])
        self.wait(lambda: collections.Counter(self.get_json("/", "new.example")["node"] for _ in range(25)) ==
                  {"n3": 5, "n4": 10, "n5": 10}, "a share by weight")
        self.lan.remove("canary")
        for node in ("n4", "n5"):
            harness.request(self.lan.nodes[node].address, "GET", "/unready", port=8080)
        self.wait(lambda: (self.get("/").status, self.get("/", "new.example").status) == (503, 404),
                  "nobody to be left")
        harness.request(self.lan.nodes["n4"].address, "GET", "/ready", port=8080)
        self.wait(lambda: self.get("/").status == 200, "one to be back")
        self.assertEqual(self.reloads(), before)

    def test_new_services_need_no_reload_without_the_exporter(self):
        def publish(name, **route):
            self.place(name, 1, {"routes": [{"host": f"{name}.example", **route}], "drain": "0s"}, port="auto")
            return self.wait(lambda: self.get_json("/a", f"{name}.example", at="n2"), "the route")

        def reloads():
            return metric(self.lan, "n2", "muster_router_reloads_total")
        before = reloads()
        publish("first", rewrite="/new/")
        self.wait(lambda: reloads() > before, "a reload for settings that are new")
        before = reloads()
        answers = [publish("plain"), publish("second", rewrite="/new/")]
        self.assertEqual([(one["workload"], one["path"]) for one in answers], [("plain", "/a"), ("second", "/new/a")])
        self.assertEqual(reloads(), before)
        log = self.lan.nodes["n2"].data / "router/access.log"
        for name in ("first", "plain", "second"):
            self.wait(lambda name=name: re.search(rf'"{name}.example" .* 200 \d+ \d+ service_{name} ', log.read_text()),
                      f"{name} in the access log")
        self.wait(lambda: b'proxy="service_plain"' in harness.request(self.router, "GET", "/metrics", port=8405).body,
                  "the exporter of n1 to name the service")

    def test_connections_to_an_instance_that_was_added_without_a_reload_are_reused(self):
        self.place(replicas=0)
        self.wait(lambda: self.get("/").status == 503, "a route without instances")
        self.place(replicas=1, port=8091)
        self.wait(self.shop_is_reached, "the instance")
        ports = set()
        with contextlib.closing(http.client.HTTPConnection(self.router, 80, timeout=10)) as client:
            for _ in range(20):
                client.request("GET", "/", headers=HOST)
                ports.add(json.load(client.getresponse())["client_port"])
        self.assertLess(len(ports), 4)

    def test_a_request_gets_past_many_dead_instances_in_a_row(self):
        self.place("living", 1, {"drain": "0s"}, constraints=["node == n5"])
        for number in range(101, 107):  # addresses at which nothing listens
            self.proxy.ip(f"address add {lan.NETWORK}{number}/24 dev eth0")
        self.lan.apply(external("row", [f"{self.lan.nodes['n5'].address}:8080",
                                        *(f"{lan.NETWORK}{number}:8080" for number in range(101, 107))],
                                routes=SHOP["routes"]))
        self.wait(self.shop_is_reached, "the route")
        self.assertEqual({self.get("/").status for _ in range(14)}, {200})

    def test_a_server_is_deleted_only_when_no_request_can_be_trying_it(self):
        def is_known():
            with socket.socket(socket.AF_UNIX) as master:
                master.connect(f"/proc/{self.lan.haproxies('n1')[0]}/cwd/master.sock")
                master.sendall(b"@1 show servers state\n")
                master.shutdown(socket.SHUT_WR)
                return b"10.80.0.78" in master.makefile("rb").read()
        self.lan.apply(external("brief", ["10.80.0.78:80"], routes=SHOP["routes"]))
        self.wait(is_known, "the server")
        began = time.monotonic()
        self.lan.remove("brief")
        self.wait(lambda: not is_known(), "it to be deleted")
        self.assertGreater(time.monotonic() - began, 8)

    def test_a_client_disconnect_reaches_the_instance(self):
        with socket.create_server((lan.OWN, 9000)) as backend:
            backend.settimeout(1)
            self.lan.apply(external("poll", [f"{lan.OWN}:9000"], routes=SHOP["routes"]))

            def abandoned():
                with socket.create_connection((self.router, 80), 5) as client:
                    client.sendall(b"GET / HTTP/1.1\r\nHost: shop.example\r\n\r\n")
                    return backend.accept()[0]
            with self.wait(abandoned, "a request") as request:
                request.setblocking(False)
                self.wait(lambda: request.recv(1000) == b"", "its end")

    def test_workers_have_neither_the_user_nor_the_group_of_root(self):
        self.assertNotRegex(pathlib.Path(f"/proc/{self.lan.haproxies('n1')[-1]}/status").read_text(),
                            r"\n(Uid|Gid|Groups):\s0\s")

    def test_a_new_instance_gets_little_traffic_during_slow_start(self):
        self.place(service={**SHOP, "slowStart": "10m"})
        self.place("other", 0, {"routes": [{"host": "other.example"}]})
        self.wait(lambda: self.get("/", "other.example").status == 503, "a reload, which gives all their whole weight")
        self.place("canary", 1, {"name": "web", "drain": "0s"}, constraints=["node == n3"])
        self.wait(lambda: "n3" in {self.get_json("/")["node"] for _ in range(100)}, "the new one")
        self.assertLess([self.get_json("/")["node"] for _ in range(90)].count("n3"), 10)

    def test_only_a_trusted_proxy_may_set_the_client_address(self):
        self.place(service={**SHOP, "balance": "ip-hash"})
        self.wait(self.shop_is_reached, "the first load balancer")

        def chosen():
            with within(self.proxy):
                return [self.get_json("/", at="n2", **{"X-Forwarded-For": f"1.2.3.{i}"})["node"] for i in range(30)]
        self.wait(lambda: len(set(chosen())) == 2, "both behind the second")
        forged = {"X-Forwarded-For": "1.2.3.4", "X-Forwarded-Proto": "https"}

        def seen(at):
            headers = self.get_json("/", at=at, **forged)["headers"]
            return headers["x-forwarded-for"], headers["x-forwarded-proto"]

        def with_proxy_header():
            with socket.create_connection((self.lan.nodes["n2"].address, 80), 5) as client:
                client.sendall(b"PROXY TCP4 5.6.7.8 10.80.0.2 4000 80\r\nGET / HTTP/1.0\r\nHost: shop.example\r\n\r\n")
                return client.makefile("rb").read()
        self.assertEqual([seen("n1"), seen("n2")], [(lan.OWN, "http")] * 2)
        self.assertIn(b" 400 ", with_proxy_header())
        with within(self.proxy):
            self.assertEqual(seen("n2"), (f"1.2.3.4, {TRUSTED}", "https"))
            self.assertIn(b'"x-forwarded-for": "5.6.7.8"', with_proxy_header())
        # "canary" is added last but sorts before "web", so a reload could change the order of the servers.
        self.place("canary", 1, {"name": "web", "drain": "0s"}, constraints=["node == n3"])
        before = self.wait(lambda: "n3" in (first := chosen()) and first == chosen() and first, "a share for all three")
        reloads = metric(self.lan, "n2", "muster_router_reloads_total")
        self.lan.apply(external("other", ["10.80.0.77:80"], routes=[{"host": "other.example"}], sticky="cookie"))
        self.wait(lambda: metric(self.lan, "n2", "muster_router_reloads_total") > reloads, "a reload")
        self.assertEqual(chosen(), before, "a reload moves no client")

    def test_a_port_that_is_in_use_does_not_affect_the_other_ports(self):
        self.shop()
        node = self.lan.nodes["n1"]
        usual = node.config.read_text()
        for text in (usual.replace("8405", "8406"), usual):
            port = 8406 if text != usual else 8405
            self.lan.stop("n1")
            node.config.write_text(text)
            with Clients(self.lan.switch, self.router, 80, keep=False, headers=HOST) as clients:
                with within(self.lan.hosts["n1"]):
                    taken = socket.create_server(("0.0.0.0", port))
                with taken:
                    self.lan.start("n1")
                    self.wait(lambda port=port: f":{port}: Address already" in parts(self.lan, "n1")["router"],
                              "the error")
                    clients.wait_more()
                self.wait(lambda port=port: harness.request(self.router, "GET", "/metrics", port=port).status == 200,
                          "the port to be used")
            self.assertEqual(clients.failures, [])

    def shop_is_reached(self):
        return self.get("/").status == 200

    def certify(self, name, expired=False):
        made = self.lan.directory / "made"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=shop.example", "-addext", "subjectAltName=DNS:shop.example",
                        "-keyout", self.lan.certificates / f"{name}.key", "-out", made], check=True,
                       capture_output=True)
        if expired:
            made.write_bytes(subprocess.check_output(["openssl", "x509", "-in", made, "-days", "-1", "-key",
                                                      self.lan.certificates / f"{name}.key"]))
        shutil.copy(made, self.lan.certificates / f"{name}.crt")
        return ssl.PEM_cert_to_DER_cert(made.read_text())

    def shown(self, at="n1"):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        try:
            with socket.create_connection((self.lan.nodes[at].address, 443), 5) as plain, \
                    context.wrap_socket(plain, server_hostname="shop.example") as client:
                return client.getpeercert(True)
        except ssl.SSLError:
            return None

    def test_certificates_are_added_and_changed_without_a_reload_and_a_broken_one_is_ignored(self):
        self.shop()
        before = self.reloads()
        for _ in range(2):
            made = self.certify("shop")
            self.wait(lambda made=made: self.shown() == self.shown("n2") == made, "the certificate")
        curl = subprocess.run(["curl", "-s", "--noproxy", "*", "--cacert", self.lan.certificates / "shop.crt",
                               "--resolve",
                               f"shop.example:443:{self.router}", "-w", " %{http_version}", "https://shop.example/"],
                              capture_output=True, text=True, check=True).stdout
        self.assertRegex(curl, r'"x-forwarded-proto": "https".* 2$')
        self.assertEqual(self.reloads(), before)
        (self.lan.certificates / "shop.crt").write_text("-----BEGIN CERTIFICATE-----\nhalf")
        self.wait(lambda: "no complete PEM certificate" in parts(self.lan, "n1")["router.certificates"], "the error")
        harness.send(self.lan.haproxies("n1")[0], signal.SIGKILL)
        self.wait(lambda: self.shop_is_reached() and self.shown() == made, "another HAProxy with the old certificate")
        self.assertEqual(self.lan.nodes["n1"].log.read_text().count("no complete PEM certificate"), 1)
        (self.lan.certificates / "shop.crt").unlink()
        self.wait(lambda: self.shown() is None, "the certificate to go")
        self.assertEqual(self.reloads(), before)

    def test_an_expired_certificate_is_reported_and_does_not_replace_a_valid_one(self):
        def certificate_error():
            return parts(self.lan, "n1")["router.certificates"] or ""
        expired = self.certify("old", expired=True)
        self.wait(lambda: self.shown() == expired and "has expired, and is served" in certificate_error(), "the error")
        valid = self.certify("old")
        self.wait(lambda: self.shown() == valid and "expired" not in certificate_error(), "the renewed one")
        self.certify("old", expired=True)
        self.wait(lambda: "it has expired; the one before stays" in certificate_error(), "it to be refused")
        self.assertEqual(self.shown(), valid)
        (self.lan.certificates / "old.crt").unlink()
        self.wait(lambda: self.shown() is None, "the certificate to go")

    def test_an_endpoint_that_its_service_ip_cannot_reach_is_reported(self):
        self.lan.apply(external("six", ["[fd80::254]:80"], address="auto"))
        wait_listed(self.lan, "six", 1)
        self.assertIn("does not lead to it", self.lan.get("/v1/services/six", "n3")["endpoints"][0]["why"])

    def test_grpc_is_forwarded(self):
        (self.lan.directory / "all").write_text("1")
        command = ["/usr/bin/python3", "-I", str(harness.ROOT / "tests/e2e/grpc_health.py"), str(self.lan.directory)]
        self.place("rpc", 1, {"routes": [{"path": "/grpc.health.v1.Health"}], "protocol": "http2", "drain": "0s"},
                   command=command, readiness={"grpc": {}, "periodSeconds": 0.2})
        self.wait(lambda: subprocess.run([*command[:2], "-c", GRPC_CLIENT, f"{self.router}:80"], capture_output=True,
                                         check=False).stdout == b"0801\nUNIMPLEMENTED\n", "SERVING, and a status")

    def test_a_route_has_its_own_protocol(self):
        self.place("mixed", 1, {"routes": [{"path": "/one", "protocol": "http1"}, {"path": "/two"}],
                                "protocol": "http2", "drain": "0s"}, port="auto")
        self.wait(lambda: self.get("/one").status == 200, "the route with HTTP/1.1")
        with contextlib.suppress(TimeoutError):  # the instance does not support HTTP/2
            self.assertGreaterEqual(self.get("/two").status, 500)

    def test_http_sd_lists_the_haproxy_exporter(self):
        found = self.wait(lambda: self.lan.get("/v1/sd/prometheus?service=muster-router", "n4"), "a target")
        self.assertEqual([one["targets"] for one in found], [[f"{self.router}:8405"]])
        self.assertIn(b"haproxy_process_", harness.request(self.router, "GET", "/metrics", port=8405).body)
        self.assertEqual(metric(self.lan, "n1", "muster_router_up"), 1)
