"""Tests that workloads move off a node that is alive but unhealthy, and that this is reported. Needs root."""
import json
import shutil
import subprocess
import unittest

import lan


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class SickNodes(unittest.TestCase):
    """The workloads run on n4 and n5."""

    @classmethod
    def setUpClass(cls):
        cls.lan = lan.Lan(settings="failover: {flaps: 0}\n", label="sick")
        cls.addClassCleanup(cls.lan.close)
        worker = cls.lan.nodes["n4"]
        worker.data.mkdir(exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m,mode=755", "none", worker.data], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "-l", worker.data], check=True)

    def setUp(self):
        self.lan.restore()

    def wait(self, condition, what):
        return self.lan.wait_for(condition, what, 40, 0.05)

    def spec(self, name, **keys):
        return json.dumps({"name": name, "command": ["/bin/sleep", "1h"], "constraints": ["role == worker"],
                           "affinity": ["node == n4"], **keys})

    def ready(self, name):
        return {one["node"]: one["pid"] for one in self.lan.instances(name) if one["phase"] == "ready"}

    def alerts(self, name):
        return [one for one in json.loads(self.lan.muster("alerts", "-o", "json").stdout)["alerts"]
                if one["labels"]["alertname"] == name]

    def conditions(self, node):
        return [one["kind"] for one in self.lan.node_records()[node]["conditions"]]

    def test_a_full_disk_moves_the_workload_and_is_reported(self):
        filler = self.lan.nodes["n4"].data / "filler"
        self.addCleanup(self.wait, lambda: not self.conditions("n4"), "n4 to be healthy")
        self.addCleanup(filler.unlink)
        with self.assertRaises(OSError), open(filler, "wb", buffering=0) as file:
            while file.write(bytes(1 << 20)):
                continue
        self.lan.apply(self.spec("only", exclusive=True))
        self.wait(lambda: list(self.ready("only")) == ["n5"], "it to run on n5")
        self.wait(lambda: self.conditions("n4") == ["state-directory"], "the condition")
        self.assertRegex(self.lan.muster("nodes").stdout, r"state-directory\n(.|\n)*n4 is unhealthy: its state")
        self.assertIn("UNHEALTHY", self.lan.muster("status", node="n4").stdout)
        alert, = self.wait(lambda: self.alerts("NodeUnhealthy"), "the alert")
        self.assertEqual(alert["labels"]["node"], "n4")

    def test_a_floating_ip_leaves_a_link_that_is_down(self):
        for name in ("n4", "n5"):
            self.lan.hosts[name].ip("link add eth1 type veth peer name cable", "link set eth1 up", "link set cable up")
            self.addCleanup(self.lan.hosts[name].ip, "link delete eth1")
        self.lan.apply(self.spec("only", exclusive=True, floatingAddress={"ip": "10.8.0.50/24", "interface": "eth1"}))
        self.addCleanup(self.lan.remove, "only")
        self.wait(lambda: list(self.ready("only")) == ["n4"], "it to run on n4")
        self.lan.hosts["n4"].ip("link set cable down")
        self.wait(lambda: list(self.ready("only")) == ["n5"], "it to run on n5")
        self.assertEqual(self.conditions("n4"), ["interface"])
        self.assertIn("floating IP on that interface avoid it", self.lan.muster("status").stdout)
        self.lan.hosts["n4"].ip("link set cable up")
        self.wait(lambda: not self.conditions("n4"), "n4 to be healthy")

    def test_a_change_that_cannot_start_is_rolled_back_and_stops_nothing(self):
        self.lan.apply(self.spec("only", exclusive=True))
        before = self.wait(lambda: self.ready("only"), "it to run")
        self.lan.apply(self.spec("only", exclusive=True, command=["/bin/slep", "1h"]))
        alert, = self.wait(lambda: self.alerts("RolloutReverted"), "the alert")
        self.assertRegex(alert["annotations"]["description"], "n4 cannot start it: there is no command /bin/slep; n5")
        self.assertEqual(self.ready("only"), before)

    def test_a_template_that_cannot_be_rendered_stops_nothing(self):
        def put(text):
            (self.lan.directory / "page").write_text(text)
            self.lan.muster("config", "put", "site", str(self.lan.directory / "page")).check_returncode()
        put("on {{node name}}")
        self.lan.apply(self.spec("paged", exclusive=True, files={"page": {"template": "site/page"}}))
        before = self.wait(lambda: self.ready("paged"), "it to run")
        put("in {{node rack}}")
        alert, = self.wait(lambda: self.alerts("RolloutReverted"), "the alert")
        self.assertRegex(alert["annotations"]["description"], "n4 cannot start it: page: .*rack")
        self.assertEqual(self.ready("paged"), before)
        put("at {{node address}}")
        self.wait(lambda: self.ready("paged") not in ({}, before), "a good version to be rolled out")

    def test_a_label_restarts_nothing_and_a_dry_run_predicts_that(self):
        self.lan.apply(self.spec("web"))
        before = self.wait(lambda: self.ready("web"), "it to run")
        file = self.lan.directory / "web.yaml"
        for keys, effect in (({"labels": {"team": "pay"}}, "nothing would restart"),
                             ({"env": {"A": "b"}}, "its instances would be restarted")):
            file.write_text(self.spec("web", **keys))
            self.assertIn(effect, self.lan.muster("apply", "--dry-run", "-f", file).stdout)
        file.write_text(self.spec("web", labels={"team": "pay"}))
        self.lan.muster("apply", "--wait", "-f", file, check=True)
        self.assertEqual(self.ready("web"), before)

    @unittest.skipUnless(shutil.which("nft"), "it takes nftables")
    def test_a_blocked_port_is_reported_on_both_sides(self):
        def nft(*words):
            subprocess.run([*self.lan.hosts["n5"].inside, "nft", *words], check=True)
        nft("table inet f { chain o { type filter hook output priority 0; tcp dport 7947 drop; }; }")
        self.addCleanup(self.wait, lambda: self.lan.node_records()["n5"]["registered"], "n5 to register again")
        self.addCleanup(nft, "delete table inet f")
        alert, = self.wait(lambda: self.alerts("NodeUnreachable"), "the alert")
        self.assertEqual(alert["labels"]["node"], "n5")
        coordinator = self.lan.coordinator()
        for node in ("n5", coordinator):
            self.wait(lambda node=node: "BLOCKED" in self.lan.muster("status", node=node).stdout, f"{node} to say it")
            self.assertRegex(self.lan.nodes[node].log.read_text(), r":7947 \(TCP\).*check the firewall")


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class CoordinatorsLink(unittest.TestCase):
    def test_leadership_moves_to_a_master_that_can_hold_the_floating_ip(self):
        cluster = lan.Lan(3, 0, "failover: {coordinator_address: {ip: 10.8.0.60/24, interface: eth1}}\n", "link")
        self.addCleanup(cluster.close)
        for name in cluster.nodes:
            cluster.hosts[name].ip("link add eth1 type veth peer name cable", "link set eth1 up", "link set cable up")
        cluster.start().wait_whole()
        first = cluster.coordinator()
        second, third = (name for name in cluster.nodes if name != first)
        for name in (second, first):
            cluster.hosts[name].ip("link set cable down")
        cluster.wait_for(lambda: "10.8.0.60" in cluster.hosts[third].addresses(), f"{third} to have it", 30, 0.1)
