"""Tests with a real podman that containers resolve service names and stay reachable when the firewall changes."""
import json
import subprocess
import unittest

import cluster as harness
import lan
from configured import Configuring
from real_podman import IMAGE, RealPodman
from services import dig, running


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Network(Configuring, unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(lan.Lan(1, 0))
        self.host = self.cluster.hosts["n1"]
        podman = RealPodman(self.host.inside)
        self.addCleanup(podman.close)
        if trouble := podman.trouble():
            self.skipTest(trouble)
        podman.start(self.cluster.nodes["n1"].directory / "podman.sock")
        self.serve_outside_names()
        self.cluster.start().wait_whole()
        self.cluster.apply(json.dumps({"name": "db", "external": ["10.80.0.50:5432"]}))
        self.cluster.apply(json.dumps({
            "name": "web", "driver": "podman", "image": IMAGE, "port": 8080, "uses": ["db"], "stopGracePeriod": "1s",
            "readiness": {"tcpSocket": {"port": 8080}, "periodSeconds": 1},
            "command": ["/bin/busybox", "httpd", "-f", "-p", "8080", "-h", "/bin"]}))
        self.wait(self.serves, "an answer", 60)

    def serve_outside_names(self):
        """Runs the node's DNS resolver on its loopback interface, which containers cannot reach."""
        settings = self.cluster.directory / "resolv.conf"
        settings.write_text("nameserver 127.0.0.53\n")
        self.enterContext(running(*self.host.inside, "dnsmasq", "-k", "-C", "/dev/null", "--no-resolv", "--pid-file=",
                                  "--bind-interfaces", "-a", "127.0.0.53", "--address=/outside.example/192.0.2.7"))
        usual = self.cluster.command
        self.cluster.command = lambda node: ["unshare", "--mount", "sh", "-ec",
                                             'mount --bind "$0" /etc/resolv.conf; exec "$@"', settings, *usual(node)]

    def in_container(self, *words):
        return self.run_muster("exec", "web", "--", "/bin/busybox", *words).stdout

    def serves(self):
        return harness.request(self.host.address, "HEAD", "/busybox", port=8080, timeout=0.5).status == 200

    def test_names_resolve_a_reload_is_repaired_and_a_policy_that_drops_is_reported(self):
        self.wait(lambda: "10.80.0.50" in self.in_container("nslookup", "-type=a", "db.service.muster"), "the name", 30)
        self.assertEqual(self.in_container("grep", "nameserver", "/etc/resolv.conf"), "nameserver 10.88.0.1\n")
        self.assertIn("192.0.2.7", self.in_container("nslookup", "-type=a", "outside.example"))
        from_node = dig("10.88.0.1", "outside.example", "+time=15", port=53, inside=self.host.inside)
        self.assertEqual(from_node.status, "REFUSED")

        subprocess.run([*self.host.inside, "nft", "flush", "ruleset"], check=True)
        self.wait(self.serves, "an answer after the reload", 60)

        subprocess.run([*self.host.inside, "iptables", "-P", "FORWARD", "DROP"], check=True)
        reported = "other nodes cannot reach containers: the forward policy of iptables is drop"
        self.wait(lambda: reported in self.muster("workloads", "web"), "the report", 60)
        self.assertIn(reported, self.run_muster("doctor").stdout)
        self.assertRaises(OSError, self.serves)
        self.assertIn(reported, self.muster("status"))
        subprocess.run([*self.host.inside, "iptables", "-I", "FORWARD", "-m", "conntrack", "--ctstate", "DNAT", "-j",
                        "ACCEPT"], check=True)
        self.wait(self.serves, "an answer with the rule of the manual")
        self.wait(lambda: reported not in self.muster("workloads", "web"), "the report to end", 60)


if __name__ == "__main__":
    unittest.main()
