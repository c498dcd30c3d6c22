"""Tests with a real podman that the firewall rules of docs/INSTALLING.md filter the ports that containers publish."""
import socket
import subprocess
import unittest

import cluster as harness
import firewall_page
import lan
from container_node import ContainerNode
from services import running

NODE, OPERATOR, STRANGER = lan.OWN, "10.0.1.7", "10.0.2.7"
FLOATING_IP, SERVICE_IPS = f"{lan.NETWORK}60", "10.96.0.0/16"
# The ports on the node. The rulesets open the first for the nodes. The page shows how to open the second.
OPEN, CLOSED = 8080, 5432
INSIDE = 81  # the port in the container that publishes OPEN
OUTSIDE = 8000  # of a server outside the node


class Firewall(ContainerNode):
    def setUp(self):
        self.begin(settings=f"services: {{range: {SERVICE_IPS}}}\n")
        self.address = self.host.address
        self.cluster.switch.ip(*(f"address add {one}/32 dev {lan.BRIDGE}" for one in (OPERATOR, STRANGER)),
                               *(f"route add {one} via {self.address}" for one in ("10.88.0.0/16", SERVICE_IPS)))
        self.host.ip(f"route add default via {lan.OWN}", f"address add {FLOATING_IP}/24 dev eth0")
        self.enterContext(running("busybox", "httpd", "-f", "-p", f"{lan.OWN}:{OUTSIDE}", "-h", "/bin"))
        httpd = ["/bin/busybox", "httpd", "-f", "-h", "/bin", "-p"]
        self.run_container("web", [*httpd, str(INSIDE)], ports=[f"{OPEN}:{INSIDE}"], uses=["db"])
        self.run_container("store", [*httpd, str(CLOSED)], port=CLOSED, service={"address": "auto"})
        self.container_ip = self.podman.run("inspect", "--format", "{{.NetworkSettings.IPAddress}}", self.podman.run(
            "ps", "--quiet", "--filter", "label=muster.workload=store", text=True).stdout.strip(),
            text=True).stdout.strip()
        self.service_ip = self.cluster.get("/v1/services/store", "n1")["address"]
        self.ways = [(self.address, OPEN), (self.address, CLOSED), (FLOATING_IP, CLOSED), (self.container_ip, CLOSED),
                     (self.service_ip, CLOSED)]
        self.wait(lambda: self.reached_by(STRANGER) == self.ways, "all ways to be open without a firewall", 60)

    def reached_by(self, source):
        def answers(way):
            try:
                with socket.create_connection(way, 0.5 * harness.SCALE, (source, 0)) as connection:
                    connection.settimeout(10 * harness.SCALE)
                    connection.sendall(b"HEAD /busybox HTTP/1.0\r\n\r\n")
                    return b" 200 " in connection.recv(100)
            except OSError:
                return False
        return list(filter(answers, self.ways))

    def assert_the_node_and_its_containers_still_connect(self):
        for target in (f"{self.address}:{CLOSED}", f"{self.service_ip}:{CLOSED}", f"{lan.OWN}:{OUTSIDE}"):
            wget = ["timeout", "10", "/bin/busybox", "wget", "-S", "--spider", f"http://{target}/busybox"]
            self.assertIn(" 200 ", self.in_container(*wget), target)
            subprocess.run([*self.host.inside, *wget], capture_output=True, check=True)
        self.wait_for_service_names()
        self.assertIn(lan.OWN, self.look_up("outside.example"))

    def load(self, ruleset):
        subprocess.run([*self.host.inside, "nft", "-f", "-"], input=ruleset, text=True, check=True)

    def test_nftables_admits_at_a_published_port_only_those_for_whom_it_is_open(self):
        self.load(firewall_page.ruleset(self.here))
        self.assertEqual(self.reached_by(STRANGER), [])
        self.assertEqual(self.reached_by(OPERATOR), [])
        self.assertEqual(self.reached_by(NODE), [(self.address, OPEN)])
        self.assert_the_node_and_its_containers_still_connect()

        firewall_page.run(self.host, firewall_page.commands("tee")[0].replace("/etc/firewall.d", str(self.here)))
        self.load(firewall_page.ruleset(self.here))
        opened = [(self.address, CLOSED), (FLOATING_IP, CLOSED)]
        self.assertEqual(self.reached_by(STRANGER), [])
        self.assertEqual(self.reached_by(OPERATOR), opened)
        self.assertEqual(self.reached_by(NODE), [(self.address, OPEN), *opened])

        saved = subprocess.check_output([*self.host.inside, "nft", "list", "table", "inet", "firewall"], text=True)
        subprocess.run(["unshare", "--net", "nft", "-f", "-"], input=saved, text=True, check=True)  # as at boot
        self.load(f"delete table inet firewall\n{saved}")
        self.assertEqual(self.reached_by(STRANGER), [])
        self.assertEqual(self.reached_by(OPERATOR), opened)

    def test_the_rules_for_a_host_with_docker_admit_only_the_nodes(self):
        rules, opening = firewall_page.commands("iptables")
        firewall_page.run(self.host, f"iptables -P FORWARD DROP\n{rules}")
        self.assertEqual(self.reached_by(STRANGER), [])
        self.assertEqual(self.reached_by(OPERATOR), [])
        self.assertLessEqual({(self.address, OPEN), (self.address, CLOSED)}, set(self.reached_by(NODE)))
        self.assert_the_node_and_its_containers_still_connect()

        firewall_page.run(self.host, opening)
        self.assertEqual(self.reached_by(STRANGER), [])
        reached = self.reached_by(OPERATOR)
        self.assertIn((self.address, CLOSED), reached)
        self.assertNotIn((self.address, OPEN), reached)


if __name__ == "__main__":
    unittest.main()
