"""Tests that only one host at a time answers for a floating IP, whatever fails. Needs root."""
import contextlib
import json
import select
import signal
import subprocess
import sys
import unittest

import cluster as harness
import lan
import speed
from receiver import Receiver

LEASE = 2 + harness.SCALE  # seconds
TIMEOUT = 15
FOUR, SIX, COORDINATORS = f"{lan.NETWORK}50", f"{lan.NETWORK6}50", f"{lan.NETWORK}60"
SETTINGS = "failover: " + json.dumps({"coordinator_address": {"ip": f"{COORDINATORS}/24", "interface": "eth0"},
                                      "flaps": 0, "brake_percent": 100}) + "\n"
ACCEPTS = """import socket
server = socket.create_server(("", 8080))
while True:
    print()
    server.accept()[0].close()
"""


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class FloatingAddresses(unittest.TestCase):
    """n4 and n5 run the workloads. The host `other` is not a node; it only receives the address announcements."""

    @classmethod
    def setUpClass(cls):
        cls.lan = lan.Lan(settings=SETTINGS)
        cls.addClassCleanup(cls.lan.close)
        cls.other = cls.lan.add_host("other")

    def setUp(self):
        self.lan.restore(TIMEOUT)
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)

    def spec(self, name, ip, interface="eth0", on="role == worker", **keys):
        prefix = ip if "/" in ip else f"{ip}/{64 if ':' in ip else 24}"
        usual = {"replicas": 1, "exclusive": True, "command": ["sleep", "1d"], "port": None, "readiness": None,
                 "liveness": None, "lease": f"{LEASE:g}s", "constraints": [on]}
        return self.lan.spec(name, floatingAddress={"ip": prefix, "interface": interface}, **{**usual, **keys})

    def place(self, name, ip, **keys):
        self.lan.apply(self.spec(name, ip, **keys))

    def place_pair(self):
        self.place("four", FOUR, port=8080, replicas=2, exclusive=None)

    def nodes_with(self, ip):
        return [name for name in ("n4", "n5") if ip in self.lan.hosts[name].addresses()]

    def wait(self, condition, what):
        return self.lan.wait_for(condition, what, TIMEOUT, 0.02)

    def asker(self, ip):
        return self.stack.enter_context(lan.Asker(ip))

    def holder(self, asker, besides=None):
        def found():
            mac = asker.holder()
            return mac and self.lan.name_of(mac) != besides and self.lan.name_of(mac)
        return self.wait(found, f"an answer for {asker.ip}, and none of {besides}")

    def answered_in_turn(self, asker, *names):
        self.assertEqual(asker.holders(), [self.lan.hosts[name].mac for name in names])

    def says(self, name, text):
        return self.wait(lambda: [one for one in self.lan.workload(name)["instances"] if text in one["why"]],
                         f"{name} to say: {text}")[0]

    def remember(self, ip, name):
        self.other.ip(f"neighbour replace {ip} lladdr {self.lan.hosts[name].mac} dev eth0 nud stale")

    def has_learned(self, ip, name):
        self.wait(lambda: self.other.ip(f"neighbour show {ip}")[0]["lladdr"] == self.lan.hosts[name].mac,
                  "a host that asks nothing to learn of the move")

    def second_network(self, name):
        """Adds the interface eth1 to the host. Its veth peer, far1, is on the same host."""
        host = self.lan.hosts[name]
        host.ip("link add eth1 type veth peer name far1", "link set far1 up", "link set eth1 up")
        self.addCleanup(host.ip, "link delete eth1")
        return host

    def test_an_exclusive_instance_serves_at_its_address_which_moves_when_the_link_is_cut(self):
        asker = self.asker(FOUR)
        self.place("one", FOUR, port=8080, restart={"policy": "never"},  # the bind would fail if the IP came late
                   command=["sh", "-c", f"MUSTER_ADDRESS=$MUSTER_FLOATING_ADDRESS exec {self.lan.hello}"])

        def served_by(name):
            self.wait(lambda: f"from {name}".encode() in harness.request(FOUR, "GET", "/", port=8080, timeout=0.3).body,
                      f"{name} to serve at {FOUR}")
        first = self.holder(asker)
        served_by(first)
        host = self.lan.hosts[first]
        self.assertLessEqual(host.addresses()[FOUR]["valid_life_time"], LEASE)
        self.wait(lambda: self.lan.instances("one")[0]["floating_address"] == f"{FOUR}/24", "it to be shown")
        self.assertEqual(host.ip(f"route get {lan.OWN}")[0]["prefsrc"], host.address)
        self.remember(FOUR, first)
        self.addCleanup(self.lan.plug, first)
        self.lan.cut(first)
        second = self.holder(asker, besides=first)
        self.assertNotIn(FOUR, host.addresses())
        served_by(second)
        self.has_learned(FOUR, second)
        self.lan.plug(first)
        self.lan.wait_whole()
        self.answered_in_turn(asker, first, second)

    def test_the_kernel_removes_an_ipv6_address_from_a_node_whose_processes_are_killed(self):
        asker = self.asker(SIX)
        self.place("six", SIX)
        first = self.holder(asker)
        host = self.lan.hosts[first]
        self.assertEqual(host.ip(f"route get {lan.NETWORK6}51")[0]["prefsrc"], host.address6)
        self.remember(SIX, first)
        self.lan.kill_node(first)
        second = self.holder(asker, besides=first)
        self.has_learned(SIX, second)
        self.answered_in_turn(asker, first, second)
        self.assertEqual([route.get("expires") for route in host.ip(f"route show table all {lan.NETWORK6}/64")], [None])

    @speed.limited
    def test_one_of_two_instances_has_the_address_until_its_node_is_drained_or_its_agent_freezes(self):
        asker = self.asker(FOUR)
        self.place("two", FOUR, replicas=2, exclusive=None, port=8080)
        first = self.holder(asker)
        self.lan.wait_whole()
        self.addCleanup(self.lan.muster, "node", "uncordon", first)
        self.lan.muster("node", "drain", first, check=True)
        second = self.holder(asker, besides=first)
        speed.below(self, asker.unanswered(), 0.7 * LEASE, "it has waited for the lease to run out")
        self.lan.muster("node", "uncordon", first, check=True)
        self.lan.wait_whole()
        agent = self.lan.nodes[second].agent
        self.addCleanup(agent.send_signal, signal.SIGCONT)
        agent.send_signal(signal.SIGSTOP)
        self.holder(asker, besides=second)
        agent.send_signal(signal.SIGCONT)
        self.lan.wait_whole()
        self.answered_in_turn(asker, first, second, first)

    @speed.limited
    def test_a_restarted_agent_keeps_the_address_and_a_stop_removes_it(self):
        asker = self.asker(FOUR)
        self.place("kept", FOUR, lease=f"{4 * LEASE:g}s")
        name = self.holder(asker)
        self.lan.wait_whole()
        host, processes = self.lan.hosts[name], self.lan.processes("kept")
        self.lan.nodes[name].wanted = False
        self.lan.nodes[name].agent.send_signal(signal.SIGUSR1)
        self.lan.nodes[name].agent.wait(10 * harness.SCALE)
        host.ip(f"address change {FOUR}/24 dev eth0 metric 65535 valid_lft 500 preferred_lft 500")
        self.lan.start(name)
        self.wait(lambda: host.addresses()[FOUR]["valid_life_time"] <= 4 * LEASE, "the new agent to renew it")
        self.lan.wait_whole()
        self.assertEqual(self.lan.processes("kept"), processes)
        # No gap: probing for address conflicts again would leave the address unanswered for 0.15 s.
        speed.below(self, asker.unanswered(), 0.15, "seconds without an answer")
        self.lan.remove("kept")
        self.assertNotIn(FOUR, host.addresses())

    def test_when_the_interface_is_changed_from_outside_it_is_repaired_and_the_other_addresses_stay(self):
        host = self.second_network("n4")
        subprocess.run([*host.inside, "sh", "-c", "cd /proc/sys/net/ipv4/conf && echo 0 | tee */promote_secondaries"],
                       capture_output=True, check=True)
        wanted = {"a": "10.81.0.1", "b": "10.81.0.2", "c": "fd81::1"}
        for name, ip in wanted.items():
            self.place(name, ip, interface="eth1", on="node == n4")
            self.wait(lambda: ip in host.addresses(), f"{ip} to be there")
        self.lan.wait_whole()
        processes = self.lan.processes()

        def all_there():
            self.wait(lambda: set(wanted.values()) <= set(host.addresses()), "every address to be there")
            for neighbour in ("10.81.0.9", "fd81::9"):
                self.assertEqual(host.ip(f"route get {neighbour}")[0]["dev"], "eth1")
        all_there()
        host.ip(f"address delete {wanted['a']}/24 dev eth1")
        self.assertIn(wanted["b"], host.addresses())
        all_there()
        host.ip("link set eth1 down", "address flush dev eth1")  # like a network manager that restarts
        host.ip("link set eth1 up")
        all_there()
        # The node's own address is added last, but must become the source address of outgoing packets.
        host.ip("address add 10.81.0.4/24 dev eth1")
        self.wait(lambda: host.ip("route get 10.81.0.9")[0]["prefsrc"] == "10.81.0.4", "its own address to lead")
        all_there()
        self.assertEqual(self.lan.processes(), processes)
        for name in wanted:
            self.lan.remove(name)
        self.assertEqual({*wanted.values(), "10.81.0.4"} & set(host.addresses()), {"10.81.0.4"})

    def test_another_host_that_answers_delays_a_leased_address_and_then_raises_an_alert(self):
        self.addCleanup(self.other.ip, "address flush dev eth0 to 10.80.0.48/28", "address flush dev eth0 to fd80::50")
        self.other.ip(f"address add {FOUR}/24 dev eth0", f"address add {SIX}/64 dev eth0 nodad")
        addresses = {"four": FOUR, "six": SIX}
        receiver = self.enterContext(Receiver(lan.OWN))
        document = self.lan.nodes["n1"].config.with_name("alerts.yaml")
        document.write_text(json.dumps({"route": {"receiver": "people", "group_wait": "0s"}, "receivers": [
            {"name": "people", "webhook_configs": [{"url": receiver.url}]}]}))
        applied = self.lan.muster("alerts", "apply", "-f", document)
        self.assertEqual(applied.returncode, 0, applied.stderr)

        def notified():
            return any(one["labels"]["alertname"] == "AddressConflict"
                       for _, _, body in list(receiver.notifications) for one in body["alerts"])

        def conflicts():
            return {one["labels"]["workload"]: one["annotations"]["description"]
                    for one in self.lan.get("/v1/alerts")["alerts"] if one["labels"]["alertname"] == "AddressConflict"}
        for name, ip in addresses.items():
            self.place(name, ip)
            self.says(name, f"another host, {self.other.mac}, answers for {ip} on eth0")
        self.lan.wait_whole()
        self.wait(lambda: set(conflicts()) == set(addresses), "both alerts")
        self.assertIn(self.other.mac, conflicts()["four"])
        self.wait(notified, "the receiver to be notified")
        self.other.ip(f"address delete {FOUR}/24 dev eth0", f"address delete {SIX}/64 dev eth0")
        self.wait(lambda: not conflicts(), "the alerts to resolve")

    def test_an_address_is_not_taken_from_a_host_that_serves_the_port(self):
        self.other.ip(f"address add {FOUR}/24 dev eth0")
        self.addCleanup(self.other.ip, "address flush dev eth0 to 10.80.0.48/28")
        server = self.stack.enter_context(subprocess.Popen(
            [*self.other.inside, sys.executable, "-uc", ACCEPTS], stdout=subprocess.PIPE, text=True))
        self.stack.callback(server.kill)
        server.stdout.readline()
        self.place_pair()
        for _ in range(8):  # the node tries twice a second, and would otherwise wait for 2 s
            self.assertTrue(select.select([server.stdout], [], [], TIMEOUT)[0], "the node has stopped asking")
            server.stdout.readline()
        self.assertEqual(self.nodes_with(FOUR), [])
        self.wait(lambda: "workload-awaits-address" in [one["kind"] for one in self.lan.get("/v1/problems")["notes"]],
                  "the note")
        self.assertEqual(self.lan.get("/v1/problems?subject=workload/four")["problems"], [])
        self.other.ip(f"address delete {FOUR}/24 dev eth0")
        first, = self.wait(lambda: self.nodes_with(FOUR), "the address")
        # A proxy may answer for any address. That must not block a failover.
        self.wait(lambda: self.lan.settled("four"), "the standby")
        self.other.ip(f"address add {FOUR}/24 dev eth0")
        self.lan.kill_node(first)
        self.wait(lambda: set(self.nodes_with(FOUR)) - {first}, "the failover")

    def test_an_address_is_not_taken_from_a_living_host_if_no_port_is_named(self):
        self.other.ip(f"address add {FOUR}/24 dev eth0")
        self.addCleanup(self.other.ip, "address flush dev eth0 to 10.80.0.48/28")
        self.other.filter("tcp dport 9 counter")
        self.addCleanup(self.other.filter)
        self.place("four", FOUR, replicas=2, exclusive=None)

        def attempts():
            rules = subprocess.check_output([*self.other.inside, "nft", "list", "ruleset"], text=True)
            return int(rules.split("packets ")[1].split()[0])
        self.wait(lambda: attempts() >= 8, "eight connections")  # two a second; the node would otherwise wait for 2 s
        self.assertEqual(self.nodes_with(FOUR), [])
        self.other.ip(f"address delete {FOUR}/24 dev eth0")
        self.wait(lambda: self.nodes_with(FOUR), "the address")

    def test_no_connection_to_the_port_is_left_when_the_network_answers_only_arp(self):
        self.other.ip(f"address add {FOUR}/24 dev eth0")
        self.addCleanup(self.other.ip, "address flush dev eth0 to 10.80.0.48/28")
        self.other.filter("tcp dport 8080 drop")
        self.addCleanup(self.other.filter)
        self.place_pair()
        host = self.lan.hosts[self.wait(lambda: self.nodes_with(FOUR), "the address")[0]]
        self.assertEqual(subprocess.check_output([*host.inside, "ss", "-Htn", "dst", FOUR], text=True), "")

    def test_a_missing_interface_and_a_link_that_is_down_are_reported_until_they_are_fixed(self):
        self.place("late", "10.81.0.1", interface="eth1", on="node == n4")
        self.assertEqual(self.says("late", "this node has no interface eth1")["phase"], "refused")
        host = self.lan.hosts["n4"]
        host.ip("link add eth1 type veth peer name far1", "link set eth1 up")
        self.addCleanup(host.ip, "link delete eth1")
        self.says("late", "the link of eth1 is down")
        self.assertEqual(self.lan.processes(), [])
        host.ip("link set far1 up")
        self.lan.wait_whole()
        self.assertIn("10.81.0.1", host.addresses())

    def test_an_address_of_the_node_itself_or_of_another_workload_is_not_taken(self):
        host = self.second_network("n4")
        host.ip("address add 10.81.0.4/24 dev eth1",
                "address add 10.81.0.5/24 dev eth1 valid_lft 300 preferred_lft 300")
        for name, ip in (("static", "10.81.0.4"), ("dhcp", "10.81.0.5")):
            self.place(name, f"{ip}/32", interface="eth1", on="node == n4")
            self.says(name, f"{ip} is one of this node's own addresses")
        with self.assertRaisesRegex(harness.Broken, "10.81.0.4 is the address of workload static"):
            self.place("second", "10.81.0.4")
        with self.assertRaisesRegex(harness.Broken, f"{host.address} is the address of node n4"):
            self.place("third", host.address)
        with self.assertRaisesRegex(harness.Broken, f"{COORDINATORS} is the address of the coordinator"):
            self.place("fourth", COORDINATORS)
        self.assertEqual(self.lan.processes(), [])
        for name in ("static", "dhcp"):
            self.lan.remove(name)
        self.assertTrue(all(host.addresses()[ip]["valid_life_time"] > 200 for ip in ("10.81.0.4", "10.81.0.5")))

    def test_an_address_goes_to_another_workload_only_when_the_lease_of_the_first_is_over(self):
        asker = self.asker(FOUR)
        self.place("old", FOUR, on="role == worker", affinity=["node == n4"], lease="8s")
        self.holder(asker)
        self.addCleanup(self.lan.plug, "n4")
        self.lan.cut("n4")  # so n4 cannot answer a probe for the address
        self.lan.muster("delete", "old", check=True)
        self.place("new", FOUR, on="node == n5")
        self.holder(asker, besides="n4")
        self.assertNotIn(FOUR, self.lan.hosts["n4"].addresses())

    def test_an_agent_reports_the_capability_that_it_lacks(self):
        usual = self.lan.command
        self.stack.callback(lambda: [self.lan.stop(name) for name in ("n4", "n5")])
        self.stack.callback(vars(self.lan).pop, "command")
        lacks = {"n4": "net_admin", "n5": "net_raw"}
        self.lan.command = lambda node: [*usual(node)[:3], "setpriv", f"--bounding-set=-{lacks[node.name]}",
                                         *usual(node)[3:]]
        for name in lacks:
            self.lan.stop(name)
        self.lan.start().wait_whole()
        for number, name in enumerate(lacks):
            self.place(name, f"{lan.NETWORK}5{number}", on=f"node == {name}")
        for name, right in lacks.items():
            self.says(name, f"that takes CAP_{right.upper()}")

    def test_the_coordinator_address_moves_to_the_next_coordinator(self):
        asker = self.asker(COORDINATORS)
        self.wait(lambda: self.holder(asker) == self.lan.coordinator(), "the coordinator to answer")
        first = self.holder(asker)
        self.lan.kill_node(first)
        self.holder(asker, besides=first)
        self.wait(lambda: self.holder(asker) == self.lan.coordinator(), "the new coordinator to answer")
        self.assertEqual(asker.doubled(), 0)


if __name__ == "__main__":
    unittest.main()
