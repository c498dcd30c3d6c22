"""Tests muster with IPv6 only, with both address families, and with host names that resolve to both.

Every listener runs in an isolated network namespace that the test creates.
"""
import base64
import ctypes
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import tempfile
import unittest

import cluster as harness
from secured import SecuredCase
from fake_podman import FakePodman
from receiver import Receiver

CLONE_NEWNET = 0x40000000
# muster-hello uses civetweb, which has no IPv6 support here, so these tests use their own server.
SERVICE = """
import os, socket
server = socket.create_server((os.environ["MUSTER_ADDRESS"], 8080), family=socket.AF_INET6)
while True:
    client = server.accept()[0]
    try:
        if client.recv(4096):
            client.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + os.environ["MUSTER_HTTP_ADDRESS"].encode())
    except OSError:
        pass
    client.close()
"""


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


def own_network(cleanup):
    """Moves this thread, and the processes that it starts, into a new network namespace until `cleanup` runs.

    The namespace has the addresses fd00::1 to fd00::9 and 10.6.0.1 to 10.6.0.9. Packets to fd00:dead::1 and
    10.7.0.1 are silently dropped.
    """
    libc = ctypes.CDLL(None, use_errno=True)
    before = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
    cleanup(os.close, before)
    if libc.unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "no network of its own")
    cleanup(libc.setns, before, CLONE_NEWNET)
    shell("""ip link set lo up
             for i in 1 2 3 4 5 6 7 8 9; do ip addr add fd00::$i dev lo nodad; ip addr add 10.6.0.$i dev lo; done
             ip link add near type veth peer name far; ip link set near up; ip link set far up
             for to in fd00:dead::1 10.7.0.1; do
               ip route add $to dev near; ip neigh add $to lladdr 02:00:00:00:00:01 dev near
             done""")


def at(host, port):
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def service(cluster, **keys):
    return cluster.spec(**{"replicas": 1, "command": ["/usr/bin/python3", "-S", "-c", SERVICE],
                           "liveness": {"tcpSocket": {}, "periodSeconds": 1, "failureThreshold": 30}, **keys})


def ask_from(source, host, path, headers=None, context=None):
    kind = {"context": context} if context else {}
    connection = (http.client.HTTPSConnection if context else http.client.HTTPConnection)(
        host, harness.HTTP, timeout=5 * harness.SCALE, source_address=(source, 0), **kind)
    try:
        connection.request("GET", path, headers=headers or {})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


class Nodes(harness.Cluster):
    """A cluster whose agent configurations and /etc/hosts come from the test."""

    def __init__(self, masters, workers=0, hosts=""):
        super().__init__(masters, workers, label="six")
        (self.directory / "hosts").write_text(hosts)

    def configure(self, name, asked_at, text):
        node = self.nodes[name]
        node.address = asked_at
        node.config.write_text(f"cluster: {self.name}\ninsecure: true\ndata_dir: {node.data}\n"
                               f"podman: {{socket: {node.directory}/podman.sock}}\n{text}")

    def command(self, node):
        return ["unshare", "--mount", "--propagation", "private", "sh", "-c",
                'mount --bind "$0" /etc/hosts && exec "$@"', self.directory / "hosts", *super().command(node)]

    def muster(self, *arguments, node="n1", **options):
        address = ["--address", at(self.nodes[node].address, harness.HTTP)] if node else []
        return super().muster(*address, *arguments, node=None, **options)

    def log(self, name):
        return self.nodes[name].log.read_text()

    def acks(self, name):
        """Returns how many gossip acks the node has received over UDP."""
        text = harness.request(self.nodes[name].address, "GET", "/metrics").body.decode()
        found = re.search(r'muster_gossip_packets_total{direction="received",kind="ack"} (\S+)', text)
        return float(found[1]) if found else 0


class AddressSyntax(unittest.TestCase):
    ONE = 'node: {name: n1}\nmasters: [{name: n1, rpc: "127.0.0.1:7947"}]\n'

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="muster-six-")
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def validate(self, text):
        (self.directory / "file.yaml").write_text(text)
        return self.muster("validate", "-f", self.directory / "file.yaml")

    def muster(self, *words):
        done = subprocess.run([harness.binary("muster", "MUSTER_BINARY"), *words], capture_output=True, text=True,
                              timeout=20 * harness.SCALE, check=False)
        return done.returncode, done.stdout + done.stderr

    def refused(self, answer, cause):
        self.assertNotEqual(answer[0], 0, answer[1])
        self.assertIn(cause, answer[1])

    def test_a_wrong_address_in_a_configuration_is_refused_with_its_cause(self):
        for text, cause in (
                ("listen: {address: fe80::1%eth0}", "has a zone"),
                ('join: ["fd00::1:7946"]', "an address of IPv6 stands in brackets")):
            with self.subTest(text):
                self.refused(self.validate(f"{self.ONE}{text}\n"), cause)
        self.refused(self.validate(self.ONE.replace("{name: n1}", "{name: n1, address: fd00::1}")), "of another kind")

    def test_spellings_of_one_address_are_equal(self):
        for listen, rpc in (("0:0::0001", "[::1]"), ("[::1]", "[0::0:1]"), ("::FFFF:127.0.0.1", "127.0.0.1")):
            status, output = self.validate(f'node: {{name: n1}}\nlisten: {{address: "{listen}"}}\n'
                                           f'masters: [{{name: n1, rpc: "{rpc}:7947"}}]\n')
            self.assertEqual(status, 0, output)
        self.refused(self.validate('node: {name: n4}\nmasters: [{name: n1, rpc: "[fd00::a]:1"}, '
                                   '{name: n2, rpc: "[FD00:0::0A]:1"}, {name: n3, rpc: "[fd00::b]:1"}]\n'),
                     "is that of n1 too")

    def test_a_wrong_address_in_a_workload_or_a_command_is_refused_with_its_cause(self):
        self.refused(self.validate("name: w\ncommand: [/bin/true]\nport: 80\n"
                                   "readiness: {tcpSocket: {host: fe80::1%eth0}}\n"), "has a zone")
        self.refused(self.validate('name: w\ndriver: podman\nimage: a.test/b\nports: ["::1:8080:80"]\n'),
                     "stands in brackets")
        self.refused(self.muster("--address", "::1:7948", "status"), "stands in brackets")
        for address, cause in (("::", "is not an address of this machine"), ("fe80::1%eth0", "has a zone")):
            self.refused(self.muster("init", "--name", "n1", "--advertise", address, "--data-dir",
                                     self.directory / "data", "-c", self.directory / "n1.yaml"), cause)


class Plain(unittest.TestCase):
    """Three masters with IPv6 only. Each spells the addresses of the masters differently."""

    @classmethod
    def setUpClass(cls):
        own_network(cls.addClassCleanup)
        cls.receiver = Receiver("fd00::9")
        cls.addClassCleanup(cls.receiver.close)
        cls.cluster = Nodes(3)
        cls.addClassCleanup(cls.cluster.close)
        for i, spelling in enumerate(("fd00::", "FD00:0::", "fd00:0:0:0:0:0:0:000"), 1):
            masters = [{"name": f"n{j}", "rpc": f"[{spelling}{j}]:7947"} for j in (1, 2, 3)]
            cls.cluster.configure(f"n{i}", f"fd00::{i}", f"""node: {{name: n{i}, busy_percent: 0}}
listen: {{address: "fd00::0{i}"}}
masters: {json.dumps(masters)}
metrics: {{listen: "[fd00::{i}]:9100"}}
alerts: {{group_wait: 100ms, group_interval: 500ms, receivers: [{{name: hook, url: "{cls.receiver.url}"}}]}}
""")
        cls.podman = FakePodman(cls.cluster.nodes["n1"].directory / "podman.sock", {"registry.test/hello:1": {}})
        cls.addClassCleanup(cls.podman.close)

    def setUp(self):
        self.cluster.restore()

    def test_a_workload_is_probed_and_moves_and_the_receiver_is_notified(self):
        cluster = self.cluster
        cluster.apply(service(cluster))
        cluster.wait_for(lambda: cluster.settled("web"), "web to be ready", 20, 0.02)
        first = cluster.instances("web")[0]["node"]
        address = cluster.nodes[first].address
        self.assertEqual(harness.request(address, "GET", "/", port=8080).body.decode(), f"[{address}]:7948")
        cluster.kill_node(first)
        cluster.wait_for(lambda: cluster.settled("web") and cluster.instances("web")[0]["node"] != first,
                         "web to be ready elsewhere", 20, 0.02)
        cluster.wait_for(lambda: self.receiver.alerts(status="firing", node=first), "an alert", 20, 0.02)
        self.assertRegex(self.receiver.notifications[-1][2]["externalURL"], r"^http://\[fd00::\d\]:7948")

    def test_prometheus_finds_and_scrapes_every_node(self):
        groups = self.cluster.wait_for(lambda: self.cluster.get("/v1/sd/prometheus"), "targets")
        self.assertEqual([group["targets"] for group in groups], [[f"[fd00::{i}]:7948"] for i in (1, 2, 3)])
        for port in (harness.HTTP, 9100):
            self.assertIn(b"muster_build_info", harness.request("fd00::2", "GET", "/metrics", port=port).body)
        self.cluster.wait_for(lambda: self.cluster.acks("n2"), "gossip over UDP")

    def test_commands_work_and_the_audit_log_has_the_client_address(self):
        cluster = self.cluster
        leader = cluster.nodes[cluster.coordinator()]
        for words in (["kv", "put", "a", "b"], ["snapshot", "save", cluster.directory / "saved"]):
            done = cluster.muster(*words, node=leader.name)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(f'"{leader.address}"', (leader.data / "audit.log").read_text())
        done = subprocess.run([cluster.binary, "kv", "get", "a"], capture_output=True, text=True, check=False,
                              env={"MUSTER_HTTP_ADDRESS": "http://[FD00:0::2]:7948/"})
        self.assertEqual(done.stdout.strip(), "b", done.stderr)
        self.assertEqual(ask_from("fd00::8", "fd00::1", "/v1/status", {"Host": "elsewhere.test"})[0], 421)

    def test_recover_refuses_while_the_other_masters_are_reachable(self):
        self.cluster.kill_agent("n3")
        done = self.cluster.muster("recover", "--from-surviving-master", "-c", self.cluster.nodes["n3"].config,
                                   "--yes", node=None)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn("[fd00::1]:7947", done.stdout + done.stderr)

    def test_a_container_is_published_and_probed_at_its_own_address(self):
        cluster = self.cluster
        with socket.create_server(("fd00::7", 8080), family=socket.AF_INET6):  # as podman would
            cluster.apply(cluster.spec(
                replicas=1, driver="podman", image="registry.test/hello:1", command=["sleep", "600"], port=None,
                ports=["[FD00::07]:8080:80"], constraints=["node == n1"], readiness={"tcpSocket": {}},
                liveness={"tcpSocket": {"host": "[fd00::7]"}}))
            cluster.wait_for(lambda: cluster.workload("web")["ready"] == 1, "web to be ready", 20, 0.02)
            self.assertEqual(self.podman.running()[0].order["portmappings"][0]["host_ip"], "fd00::7")
            cluster.remove("web")


class Secured(SecuredCase):
    joining = (("n2", "agent"), ("n4", "agent"))
    identity = "  certificate_life: 20s\n"

    @classmethod
    def setUpClass(cls):
        own_network(cls.addClassCleanup)
        cls.receiver = Receiver("fd00::9")
        cls.addClassCleanup(cls.receiver.close)
        super().setUpClass()

    @classmethod
    def configure(cls, name):
        super().configure(name)
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as file:
            file.write(f'alerts: {{group_wait: 100ms, receivers: [{{name: hook, url: "{cls.receiver.url}"}}]}}\n')

    @classmethod
    def address(cls, name):
        return f"[FD00::0{name[1:]}]"

    def shown_by(self, host):
        trust = ssl.create_default_context(cafile=self.directory / "n1/identity/ca.pem")
        with trust.wrap_socket(socket.create_connection((host, harness.HTTP)), server_hostname=host) as connection:
            return connection.getpeercert()

    def test_a_certificate_contains_the_address_before_and_after_its_renewal(self):
        first = self.shown_by("fd00::2")
        self.assertEqual([value for kind, value in first["subjectAltName"] if kind == "IP Address"],
                         ["127.0.0.1", "0:0:0:0:0:0:0:1", "FD00:0:0:0:0:0:0:2"])
        self.wait(lambda: self.shown_by("fd00::2")["serialNumber"] != first["serialNumber"], "a renewal", 20)
        self.assertEqual(self.ask("nodes", node="n2").returncode, 0)

    def test_when_a_node_dies_its_workload_moves_and_the_receiver_is_notified(self):
        """Must run last in this class, because it kills the agents."""
        def end():
            for agent in self.agents.values():
                agent.kill()
                agent.wait()
            for one in harness.processes("prod"):
                if one.workload == name:
                    harness.send(one.group, signal.SIGKILL, group=True)

        def ready_at():
            listed = json.loads(self.ask("workloads", "--output", "json").stdout)["workloads"][0]["instances"]
            return [one["node"] for one in listed if one["phase"] == "ready" and not one["lost"]]
        name = f"six-{os.getpid()}"
        self.addCleanup(end)
        (self.directory / "web.yaml").write_text(json.dumps({
            "name": name, "command": ["/usr/bin/python3", "-S", "-c", SERVICE], "port": 8080, "data": "none",
            "constraints": ["node != n1"], "readiness": {"httpGet": {"path": "/"}, "periodSeconds": 0.1}}))
        self.ask("apply", "-f", self.directory / "web.yaml", status=0)
        first, = self.wait(ready_at, "a ready instance")
        other = "n4" if first == "n2" else "n2"
        self.assertEqual(harness.request(f"fd00::{first[1]}", "GET", "/", port=8080).body.decode(),
                         f"https://[fd00::{first[1]}]:7948")
        self.agents[first].kill()
        self.agents[first].wait()
        self.wait(lambda: ready_at() == [other], f"a ready instance on {other}")
        self.wait(lambda: self.receiver.alerts(status="firing", node=first), "an alert")
        token = (self.directory / "n1/identity/admin.token").read_text().strip()
        trust = ssl.create_default_context(cafile=self.directory / "n1/identity/ca.pem")
        self.wait(lambda: "muster_build_info" in ask_from(
            "fd00::9", f"fd00::{other[1]}", "/metrics", {"Authorization": f"Bearer {token}"}, trust)[1], "a scrape")

    def test_a_master_of_the_other_address_family_is_refused_before_the_token_is_used(self):
        token = self.token("agent")
        refused = self.join("n3", "agent", token, status=None, to="127.0.0.1:7948")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("has no address of IPv6", refused.stderr)
        self.join("n3", "agent", token)

    def test_failed_logins_are_counted_per_source_network(self):
        shell("ip addr add fd00:1::1 dev lo nodad")
        trust = ssl.create_default_context(cafile=self.directory / "n1/identity/ca.pem")

        def wrong(source):
            return ask_from(source, "fd00::2", "/v1/status", {"Authorization": "Bearer wrong"}, trust)[0]
        self.wait(lambda: wrong("fd00::5") == 429, "the limit")
        self.assertIn(429, [wrong("fd00::6"), wrong("fd00::7")])  # the rate limit may allow one more attempt by now
        self.assertEqual(wrong("fd00:1::1"), 401)


class DualStack(unittest.TestCase):
    def setUp(self):
        own_network(self.addCleanup)

    def nodes(self, *arguments, **options):
        cluster = Nodes(*arguments, **options)
        self.addCleanup(cluster.close)
        return cluster

    def test_a_name_works_if_any_of_its_addresses_is_reachable(self):
        """n1 listens on both address families, and n2 on only one. The name n2 also resolves to an address of the
        other family, where nothing listens.
        """
        # packets to the first pair of addresses are dropped; connections to the second pair are refused
        for six, four in (("fd00:dead::1", "10.7.0.1"), ("fd00::9", "10.6.0.9")):
            for listen, hosts in (("10.6.0.2", f"10.6.0.2 n2\n{six} n2\n"), ("fd00::2", f"{four} n2\nfd00::2 n2\n")):
                with self.subTest(hosts):
                    self.join_by_name(listen, "10.6.0.1 n1\nfd00::1 n1\n" + hosts)

    def join_by_name(self, listen, hosts):
        with self.nodes(0, 2, hosts) as cluster:
            keyring = cluster.directory / "keyring"
            keyring.touch(0o600)
            keyring.write_bytes(base64.b64encode(os.urandom(32)) + b"\n")
            common = (f"gossip: {{keyring: {keyring}}}\n"
                      'masters: [{name: n2, rpc: "n2:8947", gossip: "n2:8946"}]\n')
            cluster.configure("n2", listen, f"{common}node: {{name: n2, address: n2}}\n"
                              f"listen: {{address: {listen}, gossip_port: 8946, rpc_port: 8947}}\n")
            cluster.configure("n1", "::1", f"{common}node: {{name: n1, address: n1}}\n"
                              'listen: {address: "::", http_port: 9948}\n')
            cluster.start()
            cluster.wait_for(lambda: cluster.node_records("n2")["n1"]["state"] == "alive", "n1 to be registered", 20)
            acks = re.compile(rb'direction="received",kind="ack"} [1-9]')
            cluster.wait_for(lambda: acks.search(harness.request("::1", "GET", "/metrics", port=9948).body) and
                             cluster.acks("n2"), "gossip over UDP, both ways", 20, 0.1)
            self.assertNotRegex(cluster.log("n1") + cluster.log("n2"), "replayed|cannot be sent")

    def test_an_agent_on_both_families_accepts_both_and_logs_ipv4_addresses_unmapped(self):
        shell("echo 1 >/proc/sys/net/ipv6/bindv6only")
        cluster = self.nodes(1)
        cluster.configure("n1", "10.6.0.1", 'node: {name: n1, address: fd00::1}\nlisten: {address: "::"}\n'
                          'metrics: {listen: "[::]:9100"}\nmasters: [{name: n1, rpc: "[fd00::1]:7947"}]\n')
        cluster.start().wait_whole()
        for host in ("10.6.0.1", "fd00::1"):
            self.assertEqual(harness.request(host, "GET", "/metrics", port=9100).status, 200)
            socket.create_connection((host, harness.RPC)).close()
        self.assertEqual(cluster.muster("kv", "put", "a", "b").returncode, 0)
        self.assertIn('"10.6.0.1"', (cluster.nodes["n1"].data / "audit.log").read_text())
        with socket.socket(type=socket.SOCK_DGRAM) as stranger:
            stranger.sendto(b"no gossip", ("10.6.0.1", harness.GOSSIP))
        cluster.wait_for(lambda: "the last from 10.6.0.1:" in cluster.log("n1"), "a line about the datagram")

    def test_an_agent_reports_why_it_cannot_reach_the_other_address_family(self):
        cluster = self.nodes(0, 2)
        cluster.configure("n1", "10.6.0.1", "node: {name: n1}\nlisten: {address: 10.6.0.1}\n"
                          'masters: [{name: m, rpc: "[fd00::9]:7947"}]\n')
        cluster.configure("n2", "fd00::2", "node: {name: n2}\nlisten: {address: fd00::2}\n"
                          'masters: [{name: m, rpc: "[fd00:7::1]:7947"}]\n')
        cluster.start()
        for name, line in (("n1", "[fd00::9]:7946: that is an address of IPv6, and this agent listens at 10.6.0.1"),
                           ("n2", "[fd00:7::1]:7946: this machine has no route of IPv6")):
            cluster.wait_for(lambda: f"gossip cannot be sent to {line}" in cluster.log(name), line)

    def test_a_tentative_address_delays_the_start_until_it_is_usable(self):
        # While the link has no carrier, duplicate address detection cannot finish, so the address stays tentative.
        shell("ip link set far down; ip addr add fd00:2::1/64 dev near")
        cluster = self.nodes(1)
        cluster.configure("n1", "fd00:2::1", "node: {name: n1}\nlisten: {address: fd00:2::1}\n"
                          'masters: [{name: n1, rpc: "[fd00:2::1]:7947"}]\n')
        cluster.start().wait_for(lambda: "fd00:2::1 (listen.address) is tentative" in cluster.log("n1"), "it to wait")
        shell("ip link set far up")
        cluster.wait_whole()
