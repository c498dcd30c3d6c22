"""Tests that traffic reaches ready instances through HTTP load balancers and service IPs, despite failures.

The nodes run in network namespaces. Needs root.
"""
import collections
import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import signal
import socket
import subprocess
import time
import unittest

import cluster as harness
import lan
import speed
from services import Clients, backend, dig, external, metric, parts, ready_nodes, wait_listed, within
from system import send

SETTINGS = ("services: {range: 10.96.0.0/16}\ndns: {listen: '0.0.0.0:8600', allow: [10.80.0.98]}\n"
            "failover: {flaps: 0, brake_percent: 100}\n")
SHOP = {"routes": [{"host": "shop.example"}], "address": "auto", "drain": "500ms"}
HOST = {"Host": "shop.example"}
TRUSTED = f"{lan.NETWORK}99"


class Routed(lan.Lan):
    """n1 and n2 are HTTP load balancers, and n2 is behind a trusted proxy. The workloads run on n4 and n5."""

    def __init__(self, more_settings="", second_router=(), **keys):
        second_router = dict(second_router)
        super().__init__(settings=SETTINGS + more_settings, label="traffic", **keys)
        self.certificates = self.directory / "certificates"
        self.certificates.mkdir()
        router = {"http": "[::]:80", "https": "0.0.0.0:443", "certificates": str(self.certificates)}
        for name, more in (("n1", {"metrics": "0.0.0.0:8405"}),
                           ("n2", {"trusted": [TRUSTED], "connect_timeout": "300ms", "linger": "10m",
                                   **second_router})):
            with open(self.nodes[name].config, "a", encoding="utf-8") as config:
                config.write(f"router: {json.dumps({**router, **more})}\n")

    def haproxies(self, name):
        """Returns the HAProxy PIDs, with HAProxy's master process first. Sorts by start time, as PIDs wrap around."""
        found = []
        for pid in self.hosts[name].pids():
            with contextlib.suppress(OSError):  # the process has exited meanwhile
                command, _, fields = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")
                if command.endswith("(haproxy"):
                    found.append((int(fields.split()[19]), pid))
        return [pid for _, pid in sorted(found)]


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Case(unittest.TestCase):
    more_settings = ""
    second_router = {}

    @classmethod
    def setUpClass(cls):
        cls.lan = Routed(cls.more_settings, cls.second_router)
        cls.addClassCleanup(cls.lan.close)
        cls.proxy = cls.lan.add_host("proxy", 99)
        cls.router = cls.lan.nodes["n1"].address

    def setUp(self):
        self.lan.restore(20)
        self.wait(lambda: self.get("/").status == self.get("/", at="n2").status == 404, "load balancers without routes")

    def wait(self, condition, what):
        return self.lan.wait_for(condition, what, 20, 0.02)

    def get(self, path, host="shop.example", at="n1", **headers):
        return harness.request(self.lan.nodes[at].address, "GET", path, port=80, headers={"Host": host, **headers})

    def get_json(self, *words, **more):
        return json.loads(self.get(*words, **more).body)

    def place(self, name="web", replicas=2, service=None, **keys):
        service = service or SHOP
        self.lan.apply(backend(self.lan, name, replicas, service=service,
                               **{"constraints": ["role == worker"], **keys}))
        self.wait(lambda: self.lan.settled(name), f"{name} to be ready")

    def shop(self, **keys):
        self.place(**keys)
        wait_listed(self.lan, "web", 2)
        self.wait(lambda: {self.get_json("/")["node"] for _ in range(30)} == {"n4", "n5"}, "both to get requests")

    def service_ip(self, name="web"):
        return self.wait(lambda: self.lan.get(f"/v1/services/{name}", "n3")["address"], "its address")

    def by_address(self, address, port=8080, count=1, at="n3"):
        with within(self.lan.hosts[at]):
            return [json.loads(harness.request(address, "GET", "/", port=port).body) for _ in range(count)]

    def reloads(self):
        return metric(self.lan, "n1", "muster_router_reloads_total")

    def cut(self, name):
        self.addCleanup(self.lan.plug, name)
        return self.lan.cut(name)


class Addresses(Case):
    def test_service_ips_balance_by_weight_and_refuse_connections_without_an_endpoint(self):
        self.place(replicas=1, service={"address": "auto", "port": 80, "drain": "0s"}, port="auto")
        self.place("canary", 1, {"name": "web", "weight": 5, "drain": "0s"}, port="auto")
        address = self.service_ip()
        self.wait(lambda: collections.Counter(one["workload"] for one in self.by_address(address, 80, 12)) ==
                  {"web": 8, "canary": 4}, "a share by weight")
        self.assertEqual([one.data for one in dig("127.0.0.1", "web.service.muster",
                                                  inside=self.lan.hosts["n3"].inside).answer], [address])
        for one in self.lan.get("/v1/services/web")["endpoints"]:
            # also from an endpoint's own node
            self.assertEqual(len(self.by_address(address, 80, 3, at=one["node"])), 3)
        self.lan.remove("canary")
        self.place(replicas=0, service={"address": "auto", "port": 80}, port="auto")
        wait_listed(self.lan, "web", 0)
        with self.assertRaises(ConnectionRefusedError):
            self.by_address(address, 80)

    def test_ip_hash_keeps_a_client_and_datagrams_move_off_an_unready_endpoint(self):
        self.place(service={"address": "auto", "balance": "ip-hash", "drain": "0s"})
        wait_listed(self.lan, "web", 2)
        address = self.service_ip()
        with within(self.lan.hosts["n3"]), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(0.2)
            client.connect((address, 8080))

            def answer():
                client.send(b"?")
                return client.recv(100).decode()
            first = self.wait(lambda: {answer()} == {one["node"] for one in self.by_address(address, count=6)}
                              and answer(),
                              "one endpoint for all")
            harness.request(self.lan.nodes[first].address, "GET", "/unready", port=8080)
            self.wait(lambda: answer() != first, "the same socket to reach the other")

    def test_service_ips_change_while_the_load_balancer_of_their_node_hangs(self):
        for pid in self.lan.haproxies("n1"):  # send() tolerates an old HAProxy process that exits meanwhile
            send(pid, signal.SIGSTOP)
            self.addCleanup(send, pid, signal.SIGCONT)
        for name, port in (("first", 8081), ("second", 8082)):  # a route of a new service needs a reload
            self.place(name, 1, {**SHOP, "routes": [{"host": f"{name}.example"}]}, port=port)
            address = self.service_ip(name)
            self.lan.wait_for(lambda: self.by_address(address, port, at="n1"), f"the address of {name}", 5)

    def test_a_table_or_link_that_is_deleted_externally_is_restored(self):
        self.place()
        address = self.service_ip()
        for command in (["nft", "flush", "ruleset"], ["nft", "flush", "table", "muster"],
                        ["ip", "link", "del", "muster0"]):
            self.wait(lambda: self.by_address(address), "an answer")
            subprocess.run([*self.lan.hosts["n3"].inside, *command], check=True)
        self.wait(lambda: self.by_address(address), "an answer")

    def test_datagrams_that_were_sent_while_there_were_no_rules_get_through_afterwards(self):
        self.place()
        address, inside = self.service_ip(), self.lan.hosts["n3"].inside
        self.wait(lambda: self.by_address(address), "an answer")
        self.lan.kill_agent("n3")
        subprocess.run([*inside, "nft",
                        "delete table muster; table other { chain out { type nat hook output priority 0; "
                        "ip daddr 1.1.1.1 dnat to 1.1.1.2; }; }"], check=True)
        self.addCleanup(subprocess.run, [*inside, "nft", "delete table other"], check=True)
        with within(self.lan.hosts["n3"]):
            client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        with client:
            client.settimeout(0.2)
            client.sendto(b"?", (address, 8080))
            self.lan.start("n3")
            self.wait(lambda: client.sendto(b"?", (address, 8080)) and client.recv(10), "an answer")

    def test_only_members_are_answered_over_dns(self):
        for way in ("+notcp", "+tcp"):
            self.assertEqual(dig(self.router, "masters.muster", way, inside=self.lan.hosts["n4"].inside).status,
                             "NOERROR")
            self.assertIsNone(dig(self.router, "masters.muster", way, inside=self.proxy.inside).status)
        self.assertEqual(dig("127.0.0.9", "masters.muster", inside=self.lan.hosts["n4"].inside).status, "NOERROR")

    def test_a_range_that_is_in_use_is_refused_and_a_leaving_agent_cleans_up(self):
        node, host = self.lan.nodes["n2"], self.lan.hosts["n2"]
        node.wanted = False
        node.agent.send_signal(signal.SIGINT)
        self.assertEqual(node.agent.wait(20), 0)
        tables = subprocess.run([*host.inside, "nft", "list", "tables"], capture_output=True, check=True).stdout
        self.assertEqual((self.lan.haproxies("n2"), tables, [one["ifname"] for one in host.ip("link show")]),
                         ([], b"", ["lo", "eth0"]))
        for kind, what, words in (("address", "10.96.3.1/24", "address 10.96.3.1/24"),
                                  ("route", "10.0.0.0/8", "route to 10.0.0.0/8")):
            host.ip(f"{kind} add {what} dev eth0")
            done = subprocess.run(self.lan.command(node), capture_output=True, text=True, timeout=20, check=False)
            host.ip(f"{kind} del {what} dev eth0")
            self.assertEqual(done.returncode, 78)
            self.assertIn(words, done.stderr)


class Suspects(Case):
    more_settings = "membership: {suspicion_mult: 20}\n"

    def test_an_unanswered_connection_to_a_suspected_node_goes_to_another_endpoint(self):
        self.shop()
        address = self.service_ip()
        self.wait(lambda: {one["node"] for one in self.by_address(address, count=2)} == {"n4", "n5"}, "both")
        with within(self.lan.hosts["n3"]):
            clients = [self.enterContext(socket.socket()) for _ in range(32)]
        self.cut("n5")
        for one in clients:
            one.setblocking(False)
            one.connect_ex((address, 8080))
        self.wait(lambda: all(one.getpeername() for one in clients), "all to be connected")
        self.assertEqual(self.lan.get("/v1/services/web", "n3")["ready"], 2, "n5 is no more than suspect")
        for one in clients:
            one.settimeout(5)
            one.sendall(b"GET / HTTP/1.0\r\n\r\n")
            self.assertIn(b'"node": "n4"', one.makefile("rb").read())


class Failures(Case):
    def clients(self, **more):
        return Clients(self.lan.switch, self.router, 80, headers=HOST, **more)

    @speed.limited
    def test_a_pulled_cable_fails_no_get_request_and_aborts_connections_to_the_node(self):
        self.shop()
        address = self.service_ip()
        self.wait(lambda: {one["node"] for one in self.by_address(address, count=2)} == {"n4", "n5"}, "both")
        with within(self.lan.hosts["n3"]):
            idle = [socket.create_connection((to, 8080), 15) for to in (address, address, self.lan.nodes["n5"].address)]
        for one in idle:
            self.addCleanup(one.close)
        with self.clients(count=12) as routed:
            routed.wait_more()
            self.cut("n5")
            with Clients(self.lan.hosts["n3"], address, 8080, keep=False) as direct:
                self.assertRaises(ConnectionAbortedError, idle[2].recv, 1)
                direct.wait_more()
            routed.wait_more()
        self.assertEqual((routed.failures, direct.failures), ([], []))
        speed.below(self, max(routed.longest, direct.longest), 4 * harness.SCALE, "seconds of the slowest request")
        self.assertEqual(sorted(one.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0 for one in idle[:2]),
                         [False, True])
        self.assertGreaterEqual(metric(self.lan, "n3", "muster_connections_ended_total"), 2)

        def own_view(path):
            with within(self.lan.hosts["n5"]):
                return self.lan.get(path, "n5")
        self.wait(lambda: own_view("/v1/status")["members"]["failed"] == 4, "n5 to miss all others")
        self.assertEqual(own_view("/v1/services/web")["ready"], 2, "a node that is cut off must keep its endpoints")

    def test_when_a_node_fails_a_pending_connect_to_it_is_aborted(self):
        self.shop()
        with within(self.lan.hosts["n3"]):
            client = self.enterContext(socket.socket())
        client.settimeout(15)
        self.cut("n5")
        self.assertRaises(ConnectionAbortedError, client.connect, (self.lan.nodes["n5"].address, 8080))

    def test_a_post_to_a_dying_node_is_502_and_never_sent_twice(self):
        self.shop()
        kept = self.enterContext(contextlib.closing(http.client.HTTPConnection(self.router, 80, 15)))
        kept.request("GET", "/", headers=HOST)
        kept.getresponse().read()

        def post_on_kept():
            kept.request("POST", "/hang", "x", HOST)
            return kept.getresponse().status
        self.assertEqual(self.while_its_node_dies(post_on_kept), 502, "after a close, clients send it again")

    def test_a_post_that_is_the_first_of_its_connection_is_502_too(self):
        self.shop()
        self.assertEqual(self.while_its_node_dies(lambda: harness.request(
            self.router, "POST", "/hang", "x", port=80, headers=HOST, timeout=15).status), 502)

    def test_a_post_over_http2_is_502_too(self):
        self.shop()
        command = ["curl", "-s", "--noproxy", "*", "--http2-prior-knowledge", "-m", "15", "-o", "/dev/null", "-w",
                   "%{http_code}", "-H", "Host: shop.example", "-d", "x", f"http://{self.router}/hang"]
        self.assertEqual(self.while_its_node_dies(lambda: subprocess.check_output(command)), b"502")

    def while_its_node_dies(self, post):
        notes = self.lan.directory / "notes"
        notes.write_text("")
        with concurrent.futures.ThreadPoolExecutor(initializer=lan.enter,
                                                   initargs=(self.lan.switch.namespace,)) as pool:
            answer = pool.submit(post)
            self.cut(self.wait(notes.read_text, "it to arrive").strip())
        self.assertEqual(len(notes.read_text().split()), 1)
        return answer.result()

    def test_updates_and_new_services_break_no_keep_alive_connection(self):
        self.shop(port="auto", update=harness.AT_ONCE)
        before = self.reloads()
        with self.clients(count=8, rate=500) as clients, socket.create_connection((self.router, 80), 5) as websocket:
            websocket.sendall(b"GET /ws HTTP/1.1\r\nHost: shop.example\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                              b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n")
            self.assertIn(b" 101 ", websocket.recv(1000))
            quiet = http.client.HTTPConnection(self.router, 80, timeout=10)
            self.addCleanup(quiet.close)
            quiet.request("GET", "/", headers=HOST)
            quiet.getresponse().read()
            for i in range(10):
                self.lan.apply(external(f"s{i}", ["10.80.0.77:80"], routes=[{"host": f"s{i}.example"}]))
                self.wait(lambda i=i: self.reloads() > before + i, "a reload")
            websocket.sendall(b"\x81\x81\0\0\0\0?")
            self.assertRegex(websocket.recv(100), b"\x81\2n[45]")
            old = {one["instance"] for one in self.lan.instances("web")}
            self.assertEqual(self.lan.muster("restart", "web").returncode, 0)
            self.wait(lambda: self.lan.settled("web") and not old & {one.instance for one in self.lan.processes("web")},
                      "new instances")
            clients.wait_more()
            quiet.request("GET", "/", headers=HOST)  # an old HAProxy process still holds this connection
            self.assertEqual(quiet.getresponse().status, 200)
        self.assertEqual(clients.failures, [])

    @speed.limited
    def test_a_restart_of_a_load_balancer_that_is_killed_under_load_is_immediate(self):
        self.shop()
        before = self.lan.haproxies("n1")
        with self.clients() as clients:
            clients.wait_more()
            for pid in before:
                harness.send(pid, signal.SIGKILL)
            began = time.monotonic()
            self.wait(lambda: not set(before) & set(self.lan.haproxies("n1")) and self.get("/").status == 200,
                      "another")
            speed.below(self, time.monotonic() - began, 2 * harness.SCALE, "seconds without a load balancer")
            clients.wait_more()
            clients.failures.clear()
            clients.wait_more()
        self.assertEqual((clients.failures, metric(self.lan, "n1", "muster_router_up")), ([], 1))

    def test_traffic_survives_the_loss_of_an_instance_an_agent_the_coordinator_and_all_masters(self):
        self.shop()
        address, master = self.service_ip(), self.lan.haproxies("n1")[0]
        with self.clients() as clients:
            harness.send(self.lan.processes("web")[0].pid, signal.SIGKILL)
            clients.wait_more()
            self.wait(lambda: self.lan.settled("web"), "the instance to be back")
            self.lan.kill_agent("n1")
            clients.wait_more()
            self.lan.start("n1")
            self.lan.wait_whole()
            self.wait(lambda: parts(self.lan, "n1")["router"] == "", "HAProxy to be adopted")
            self.lan.kill_agent(self.lan.coordinator())
            clients.wait_more()
            for node in self.lan.masters():
                if node.alive():
                    self.lan.kill_agent(node.name)
            self.wait(lambda: self.lan.status("n4")["members"]["failed"] == 3, "n4 to miss them")
            clients.wait_more()
        self.assertEqual((clients.failures, self.lan.haproxies("n1")[0]), ([], master))
        self.assertEqual(ready_nodes(self.lan, "web", "n4"), ["n4", "n5"])
        for at in ("n3", "n4"):
            self.assertEqual({one["node"] for one in self.by_address(address, count=2, at=at)}, {"n4", "n5"})
