"""Tests that `muster doctor` reports each injected fault with a remedy, and nothing in a healthy cluster."""
import json
import os
import re
import shutil
import subprocess
import unittest
import unittest.mock

import cluster as harness
import lan
from configured import Configuring, OwnCase
from receiver import Receiver
from secured import SecuredCase


def clock_ahead(seconds):
    library = harness.binary("muster", "MUSTER_BINARY").parent / "libother-clock.so"
    return unittest.mock.patch.dict(os.environ, {"LD_PRELOAD": str(library), "OTHER_CLOCK_SECONDS": str(seconds)})


class Examining(Configuring):
    def findings(self, *words):
        done = self.run_muster("doctor", "--output", "json", *words)
        found = json.loads(done.stdout)["findings"]
        self.assertEqual(done.returncode, 1 if found else 0)
        self.assertTrue(all(one["remedy"] for one in found), found)
        disk = shutil.disk_usage("/")
        is_full = disk.used > 0.9 * (disk.used + disk.free)  # the disk of the machine that runs the tests
        return [f"{one['kind']}: {one['problem']}" for one in found
                if not (is_full and one["kind"] == "disk" and "GiB" in one["problem"])]

    def names(self, *patterns, timeout=30):
        """Waits until the findings of `muster doctor` match exactly these patterns."""
        def fits():
            found = self.findings()
            if len(found) != len(patterns) or not all(map(re.search, patterns, found)):
                raise harness.Failure(found)
            return True
        self.cluster.wait_for(fits, f"the findings {patterns}", timeout, 0.2)


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Cluster(Examining, unittest.TestCase):
    """Each test starts with a healthy cluster and must leave it healthy."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(lan.Lan(3, 2))
        cls.receiver = Receiver(lan.OWN)
        cls.addClassCleanup(cls.receiver.close)
        cls.cluster.receivers = [("hook", cls.receiver.url)]
        for node in cls.cluster.nodes.values():
            node.config.write_text("insecure: true\n" + cls.cluster.config_text(node))
        cls.small = cls.cluster.nodes["n5"].data
        cls.small.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", cls.small], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "-l", cls.small], check=True)
        cls.cluster.start().wait_whole().apply(cls.cluster.spec(
            replicas=2, constraints=["role == worker"], env={"PASSWORD": "hunter2"}, liveness=None))

    def setUp(self):
        self.prepare()
        self.names()

    def tearDown(self):
        self.names()

    def test_a_healthy_cluster_has_no_problems_and_its_bundle_no_secrets(self):
        if json.loads(self.run_muster("doctor", "-o", "json").stdout)["findings"]:
            self.skipTest("this machine's disk is nearly full")
        bundle = self.here / "bundle.json"
        self.assertIn("no problems found\n", self.muster("doctor", "--bundle", bundle, node="n4"))
        self.assertEqual(set(json.loads(bundle.read_text())["diagnosis"]), set(self.cluster.nodes))
        self.assertEqual([word for word in ("hunter2", self.receiver.url) if word in bundle.read_text()], [])
        self.assertEqual(bundle.stat().st_mode & 0o777, 0o600)

    def test_each_blocked_port_and_protocol_between_two_nodes_is_reported(self):
        follower = next(one.name for one in self.cluster.masters() if one.name != self.cluster.coordinator())
        for node, protocol, port, purpose in (("n5", "tcp", 7946, "gossip"), (follower, "tcp", 7947, "rpc"),
                                              ("n5", "tcp", 7948, "http"), ("n5", "tcp", 8080, "workload web"),
                                              ("n5", "udp", 7946, "gossip")):
            host = self.cluster.hosts[node]
            self.addCleanup(host.filter)
            host.filter(f"ip saddr {self.cluster.hosts['n4'].address} {protocol} dport {port} drop")
            named = rf"port {port} {protocol.upper()} of {node} \({purpose}\) cannot be reached from n4:"
            # A UDP filter also drops the answers to n4's gossip pings, so n4's own port is reported too.
            self.names(*[r"port 7946 UDP of n4"] * (protocol == "udp"), named)
            host.filter()

    def test_a_clock_that_is_ahead_is_reported(self):
        self.cluster.stop("n4")
        with clock_ahead(30):
            self.cluster.start("n4")
        self.names(r"clock: the clock of n4 is (29|30).* ahead")
        self.cluster.stop("n4")
        self.cluster.start("n4")

    def test_a_disk_that_is_nearly_full_is_reported(self):
        (self.small / "filler").write_bytes(bytes(shutil.disk_usage(self.small).free - (5 << 20)))
        self.names(rf"disk: the disk of {self.small} on n5 has .* left of 64")
        (self.small / "filler").unlink()

    def test_a_master_that_is_down_and_a_lost_quorum_are_reported(self):
        self.addCleanup(self.cluster.start)
        self.cluster.kill_node("n3")
        self.names(r"node: node n3 failed \(2 of 3 masters alive, and a quorum is 2\)")
        self.cluster.kill_node("n2")
        self.wait(lambda: any("quorum: n1 reaches no other master" in one for one in self.findings()),
                  "the lost quorum", 30)
        self.cluster.start()

    def test_a_workload_with_one_possible_node_or_none_is_reported(self):
        for name, node in (("bound", "n4"), ("homeless", "n9")):
            self.cluster.apply(json.dumps({"name": name, "command": ["sleep", "1000"],
                                           "constraints": [f"node == {node}"]}))
        self.names("no node can run homeless .0 of 1", "workload bound would not survive the loss of n4")
        for name in ("bound", "homeless"):
            self.cluster.remove(name)

    def test_a_receiver_that_cannot_be_reached_is_reported(self):
        self.cluster.switch.filter(f"ip saddr {self.cluster.hosts['n1'].address} "
                                   f"tcp dport {self.receiver.server.server_port} reject with tcp reset")
        self.addCleanup(self.cluster.switch.filter)
        self.names("receiver hook.* cannot be reached from n1")
        self.cluster.switch.filter()

    def test_a_machine_that_has_not_joined_can_be_examined(self):
        host = self.cluster.add_host("new")

        def examined():
            return subprocess.run([*host.inside, self.cluster.binary, "doctor", "--config", self.here / "none.yaml",
                                   self.cluster.hosts["n1"].address], capture_output=True, text=True, timeout=30).stdout
        self.assertEqual(examined(), "no problems found\n")
        self.cluster.hosts["n1"].filter(f"ip saddr {host.address} tcp dport 7947 drop")
        self.assertRegex(examined(), r"^port: port 7947 TCP of master .*\n  remedy: .*ufw.*\n1 problem\n")
        self.cluster.hosts["n1"].filter()
        with clock_ahead(-3600):
            self.assertRegex(examined(), "clock: this machine's clock is .* behind")


class Alone(Examining, OwnCase):
    def test_missing_receivers_and_snapshots_are_reported(self):
        self.begin(1, 0, lambda _: "snapshots: {interval: 0s}\n")
        self.names("snapshot: no master has a recent snapshot", "receiver: no alert reaches anybody")

    def test_a_bundle_contains_no_probe_output_or_probe_url(self):
        self.begin(1, 0)
        # The probes below reveal "hunter2", which is not this secret, so muster cannot mask it in their output.
        self.secret("dsn", "tulip-7731")
        for name, probe in (("prints", {"exec": {"command": ["sh", "-c", "echo bad password hunter2; exit 1"]}}),
                            ("asks", {"httpGet": {"path": "/?key=hunter2", "port": 1}})):
            self.cluster.apply(json.dumps({"name": name, "command": ["sleep", "1000"], "readiness": probe,
                                           "env": {"DSN": {"secret": "dsn"}}}))
            self.wait(lambda name=name: "hunter2" in json.dumps(self.cluster.instances(name)), "its probe to fail")
        self.muster("doctor", "--bundle", self.here / "bundle.json", status=1)
        bundle = (self.here / "bundle.json").read_text()
        self.assertEqual(("prints" in bundle, "hunter2" in bundle), (True, False))


class Certificates(SecuredCase):
    joining = (("n2", "agent"),)

    def test_an_expired_node_certificate_is_reported(self):
        self.assertNotIn("certificate", self.ask("doctor").stdout)
        self.agents["n2"].kill()
        self.agents["n2"].wait()
        with clock_ahead(100 * 86400):
            said = self.muster("doctor", "--address", self.address("n2"), "-c", self.directory / "n2.yaml", status=1)
        self.assertRegex(said.stdout, "certificate: this node's certificate expired at .*\n  remedy: .*muster join")


if __name__ == "__main__":
    unittest.main()
