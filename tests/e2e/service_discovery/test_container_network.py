"""Tests with a real podman that containers resolve names, stay reachable when the firewall changes, and notice a
moved floating IP.
"""
import json
import os
import signal
import socket
import subprocess
import unittest

import cluster as harness
import firewall_page
import lan
from container_node import DATABASE, ContainerNode
from services import dig, metric, running, within

HELPER = "muster-dns-nft"
HTTPD = ["/bin/busybox", "httpd", "-f", "-h", "/bin", "-p"]
# The rules of the installation page that matter for DNS.
FIREWALL = """table inet filter {
  chain input {
    type filter hook input priority filter; policy drop;
    ct state established,related accept
    ct state invalid drop
    iif lo accept
    ip saddr 10.80.0.0/24 accept
    ip saddr 10.88.0.0/16 meta l4proto { tcp, udp } th dport 53 accept
  }
}
"""


class Network(ContainerNode):
    def serves(self, port=8080):
        return harness.request(self.host.address, "HEAD", "/busybox", port=port, timeout=0.5).status == 200

    def nft(self, *words, **options):
        return subprocess.run([*self.host.inside, "nft", *words], check=True, text=True, stdout=subprocess.PIPE,
                              **options).stdout

    def dns_table(self, *options):
        """Returns the relay's table, or an empty string if there is none."""
        return subprocess.run([*self.host.inside, "nft", *options, "list", "table", "ip", "muster-dns"], text=True,
                              capture_output=True, check=False).stdout

    def look_up_over_tcp(self, name):
        """Asks from the network namespace of the container web. Returns the addresses."""
        pid = self.podman.run("ps", "--filter", "label=muster.workload=web", "--format", "{{.Pid}}", text=True).stdout
        found = dig("10.88.0.1", name, "+tcp", "+time=15", port=53, inside=["nsenter", "-n", "-t", pid.strip()])
        return [record.data for record in found.answer]

    def assert_names_resolve(self):
        for name, address in (("db.service.muster", DATABASE), ("outside.example", lan.OWN)):
            self.assertIn(address, self.look_up(name))
            self.assertEqual(self.look_up_over_tcp(name), [address])

    def test_port_53_is_free_for_processes_and_containers(self):
        self.begin()
        self.run_container()
        self.wait_for_service_names()
        for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM):
            with within(self.host), socket.socket(socket.AF_INET, kind) as server:
                server.bind(("0.0.0.0", 53))
        self.run_container("resolver", [*HTTPD, "53"], ports=["53:53", "53:53/udp"])
        self.wait(lambda: self.serves(53), "an answer on port 53", 60)
        self.assert_names_resolve()
        self.nft("-f", "-", input=FIREWALL)
        self.assert_names_resolve()
        forwarded = 'muster_dns_queries_total{rcode="forwarded",type="A"}'
        self.wait(lambda: metric(self.cluster, "n1", forwarded) >= 4, "the forwarded queries to be counted", 30)

    def test_the_dns_relay_is_replaced_if_it_fails_and_leaves_nothing_behind(self):
        self.begin()
        self.run_container()
        for name, number in (("muster-dns", signal.SIGKILL), ("muster-dns", signal.SIGSTOP), (HELPER, signal.SIGKILL)):
            relay, = self.relays()
            os.kill(*self.relays(name), number)
            self.wait(lambda relay=relay: set(self.relays()) - {relay}, "another relay", 60)
            self.wait_for_service_names()
            self.assertFalse(os.path.exists(f"/proc/{relay}"))
        self.assertEqual(self.nft("list", "table", "ip", "muster-dns").count("dnat"), 2)
        self.cluster.kill_agent("n1")
        self.podman.run("rm", "--all", "--force", "--time", "0", check=True)
        self.wait(lambda: not self.relays() and "muster" not in self.nft("list", "tables"), "the relay to exit", 30)
        self.wait(lambda: not self.relays(HELPER), "the helper to exit")

    def test_a_saved_ruleset_loads_while_the_dns_relay_runs(self):
        self.begin()
        self.run_container()
        self.nft("-f", "-", input=FIREWALL)
        saved = self.nft("list", "ruleset")
        self.nft("-f", "-", input=f"flush ruleset\n{saved}")
        self.wait_for_service_names()

        first, = self.relays()
        os.kill(first, signal.SIGKILL)  # the next relay has other ports, so the saved rules are stale
        self.wait(lambda: set(self.relays()) - {first}, "another relay", 60)
        self.wait_for_service_names()
        relays, table = self.relays(), self.dns_table()
        self.cluster.kill_agent("n1")
        # An older release saved this flag. The kernel deletes such a table without a notification when nft exits.
        owned = "table ip muster-dns { flags owner; }\n"
        # The notifications of these rules overflow the helper's queue.
        large = "table ip large { chain rules {\n" + "tcp dport 1 accept\n" * 5000 + "}\n}\n"
        for script in ("flush ruleset", "flush table ip muster-dns", f"flush ruleset\n{owned}",
                       f"{large}delete table ip muster-dns", f"flush ruleset\n{saved}", saved):
            self.nft("-f", "-", input=script)
            self.wait(lambda: self.dns_table() == table, f"the table after {script[:40]!r}")
        handles = self.dns_table("--handle")
        self.nft("add", "table", "ip", "other")
        self.assertIn(lan.OWN, self.look_up("outside.example"))
        self.cluster.start().wait_whole()
        self.wait_for_service_names()
        self.assert_names_resolve()
        self.assertIn("policy drop", self.nft("list", "table", "inet", "filter"))
        self.assertEqual((self.relays(), self.dns_table("--handle")), (relays, handles))

    def test_a_second_dns_relay_leaves_the_table_alone(self):
        self.begin()
        self.run_container()
        table = self.dns_table("--handle")
        command = [harness.binary("muster", "MUSTER_BINARY"), "relay-dns", "podman0", "10.88.0.1", "10.88.0.0/16", "x"]
        second = subprocess.run([*self.host.inside, *command], cwd=self.here, capture_output=True, text=True,
                                timeout=30, check=False)
        self.assertIn("does another agent run on this machine?", second.stderr)
        self.assertEqual((second.returncode, self.dns_table("--handle")), (1, table))

    def test_the_dns_relay_makes_way_when_the_data_directory_is_moved(self):
        self.begin()
        self.run_container()
        self.assertTrue(self.relays())
        self.cluster.kill_agent("n1")
        data = self.cluster.nodes["n1"].data
        self.addCleanup(data.rename(data.with_name("moved")).rename, data)
        self.wait(lambda: not self.relays(), "the relay to exit", 30)

    def test_a_connection_ends_when_its_floating_ip_moves(self):
        self.begin(workers=2)
        address = f"{lan.NETWORK}60"
        greets = ("import socket; server, clients = socket.create_server(('', 5432)), []\n"
                  "while True: clients.append(server.accept()[0]); clients[-1].send(b'hello\\n')")
        self.cluster.apply(json.dumps({
            "name": "store", "exclusive": True, "lease": "10s", "constraints": ["node != n1"], "port": 5432,
            "command": ["/usr/bin/python3", "-c", greets], "readiness": {"tcpSocket": {}, "periodSeconds": 1},
            "floatingAddress": {"ip": f"{address}/24", "interface": "eth0"}}))
        self.enterContext(running("/usr/bin/python3", "-c", greets))
        self.wait(lambda: socket.create_connection((address, 5432), 1).close() is None, "the store", 60)
        client = "sleep 1d | { /bin/busybox nc $ip 5432; echo ended; } >$0/$ip"
        self.run_container(command=["/bin/sh", "-c", f"for ip; do {client} & done; wait", str(self.here), address,
                                    lan.OWN], volumes=[f"{self.here}:{self.here}"])
        moved, other = self.here / address, self.here / lan.OWN
        self.wait(lambda: moved.read_text() == other.read_text() == "hello\n", "both connections", 60)
        holder, = (name for name, host in self.cluster.hosts.items() if address in host.addresses())
        self.cluster.cut(holder)
        self.cluster.kill_node(holder)
        self.wait(lambda: "ended" in moved.read_text(), "the client to notice", 90)
        self.assertEqual(other.read_text(), "hello\n")

    def test_names_resolve_a_reload_is_repaired_and_a_policy_that_drops_is_reported(self):
        self.begin(resolver="127.0.0.53")  # which containers cannot reach
        self.run_container("web", [*HTTPD, "8080"], port=8080, uses=["db"],
                           readiness={"tcpSocket": {"port": 8080}, "periodSeconds": 1})
        self.wait(self.serves, "an answer", 60)
        self.wait_for_service_names()
        self.assertEqual(self.in_container("grep", "nameserver", "/etc/resolv.conf"), "nameserver 10.88.0.1\n")
        self.assert_names_resolve()
        self.assertIsNone(dig("10.88.0.1", "outside.example", port=53, inside=self.host.inside).status)

        self.nft("flush", "ruleset")
        self.wait(self.serves, "an answer after the reload", 60)
        self.assert_names_resolve()

        subprocess.run([*self.host.inside, "iptables", "-P", "FORWARD", "DROP"], check=True)
        reported = "other nodes cannot reach containers: the forward policy of iptables is drop"
        self.wait(lambda: reported in self.muster("workloads", "web"), "the report", 60)
        self.assertIn(reported, self.run_muster("doctor").stdout)
        self.assertRaises(OSError, self.serves)
        self.assertIn(reported, self.muster("status"))
        firewall_page.run(self.host, firewall_page.commands("iptables")[0])
        self.wait(self.serves, "an answer with the rules of the manual")
        self.wait(lambda: reported not in self.muster("workloads", "web"), "the report to end", 60)

    def test_a_busy_container_on_the_nodes_network_is_left_alone(self):
        self.begin()
        self.podman.stop()
        settings = self.podman.directory / "containers.conf"
        settings.write_text(settings.read_text().replace('"bridge"', '"host"'))
        self.podman.start()
        self.run_container(command=[*HTTPD, "0.0.0.0:8080"], port=8080)
        self.wait(self.serves, "an answer", 60)

        def processes():
            return self.podman.run("ps", "--filter", "label=muster.workload=web", "--format", "{{.Pid}}").stdout.split()
        pid, = processes()
        os.kill(int(pid), signal.SIGSTOP)
        for _ in range(24):  # each waits for half a second, so the queue grows during several inspections
            self.assertRaises(TimeoutError, self.serves)
        self.assertEqual(processes(), [pid])
        os.kill(int(pid), signal.SIGCONT)
        self.wait(self.serves, "an answer", 60)
        self.assertNotIn("firewall", self.cluster.nodes["n1"].log.read_text())


if __name__ == "__main__":
    unittest.main()
