"""Tests access to services over IPv6, from containers, and through a resolver on port 53.

Each test has its own cluster in network namespaces. Needs root.
"""
import json
import re
import socket
import subprocess
import unittest

import cluster as harness
import lan
from prometheus import Prometheus
from real_podman import IMAGE, RealPodman
from services import backend, wait_listed, within
from service_discovery.test_traffic import HOST, SETTINGS, SHOP


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Networks(unittest.TestCase):
    def test_prometheus_finds_instances_by_dns_sd(self):
        cluster = self.enterContext(lan.Lan(1, 1, "dns: {listen: '127.0.0.1:53'}\n"))
        cluster.start().wait_whole().apply(backend(cluster, port="auto"))
        wait_listed(cluster, "web", 2)
        wanted = {f"{one['node']}.node.muster:{one['port']}" for one in cluster.get("/v1/services/web")["endpoints"]}
        resolver = cluster.directory / "resolv.conf"
        resolver.write_text("nameserver 127.0.0.1\n")
        job = {"job_name": "web", "dns_sd_configs": [{"names": ["_web._tcp.service.muster"], "refresh_interval": "1s"}]}
        inside = ["unshare", "--mount", "sh", "-ec", f'mount --bind {resolver} /etc/resolv.conf; exec "$@"', "sh"]
        with within(cluster.hosts["n2"]), Prometheus(cluster, address="127.0.0.1", scrape=f"  - {json.dumps(job)}\n",
                                                     inside=inside) as prometheus:
            cluster.wait_for(lambda: {one["instance"] for one, _ in prometheus.query("up")} == wanted,
                             "all targets", 40, 0.1)

    def test_service_ips_and_the_http_load_balancer_work_over_ipv6(self):
        cluster = self.enterContext(lan.Lan(1, 2, "services: {range: 'fd96::/112'}\nrouter: {http: '[::]:80'}\n"
                                                  "membership: {suspicion_mult: 20, probe_interval: 400ms}\n"))
        for node in cluster.nodes.values():
            text = re.sub(rf'"?{lan.NETWORK}(\d+):(\d+)"?', rf'"[{lan.NETWORK6}\1]:\2"', node.config.read_text())
            node.config.write_text(text.replace(lan.NETWORK, lan.NETWORK6))
            node.address = cluster.hosts[node.name].address6
        # a throw route is not a network, so the service range does not overlap it
        cluster.hosts["n1"].ip("route add throw fd96::/64 table 100")
        cluster.start().wait_whole().apply(backend(cluster, service=SHOP, constraints=["role == worker"]))
        router = cluster.nodes["n1"].address

        def nodes(address, port):
            return {json.loads(harness.request(address, "GET", "/", None, port, 4, HOST).body)["node"]
                    for _ in range(4)}
        cluster.wait_for(lambda: nodes(router, 80) == {"n2", "n3"}, "both behind the router")
        with within(cluster.hosts["n1"]):
            cluster.wait_for(lambda: nodes("fd96::1", 8080) == {"n2", "n3"}, "both behind the address")
            idle = self.enterContext(socket.create_connection((cluster.nodes["n3"].address, 8080), 20))
        cluster.cut("n3")
        with within(cluster.hosts["n1"]):
            self.assertEqual(nodes("fd96::1", 8080), {"n2"})
        self.assertEqual(cluster.get("/v1/services/web", "n1")["ready"], 2, "n3 is no more than suspect")
        self.assertRaises(ConnectionAbortedError, idle.recv, 1)
        cluster.hosts["n1"].ip(f"address del {router}/64 dev eth0")
        cluster.hosts["n1"].ip(f"address add {router}/64 dev eth0 nodad")
        cluster.wait_for(lambda: cluster.hosts["n1"].ip("route get fibmatch fd96::1")[0].get("prefsrc") == router,
                         "the route to have its source again")


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Containers(unittest.TestCase):
    def test_a_service_ip_reaches_a_local_container_from_its_node_and_from_the_container_itself(self):
        cluster = lan.Lan(masters=1, workers=0, settings=SETTINGS)
        self.addCleanup(cluster.close)
        podman = RealPodman(cluster.hosts["n1"].inside)
        self.addCleanup(podman.close)
        if trouble := podman.trouble():
            self.skipTest(trouble)
        podman.start(cluster.nodes["n1"].directory / "podman.sock")
        cluster.start().wait_whole().apply(json.dumps({
            "name": "web", "driver": "podman", "image": IMAGE, "ports": ["8080:80"], "service": {"address": "auto"},
            "command": ["/bin/busybox", "httpd", "-f", "-h", "/bin"]}))
        with within(cluster.hosts["n1"]):
            cluster.wait_for(lambda: harness.request("10.96.0.1", "HEAD", "/busybox", port=8080, timeout=0.5).status
                             == 200,
                             "an answer", 60, 0.1)
        subprocess.run(["nsenter", "-n", "-t", str(cluster.instances("web")[0]["pid"]), "curl", "-sfI", "-m", "5",
                        "--noproxy", "*", "http://10.96.0.1:8080/busybox"], check=True, stdout=subprocess.DEVNULL)
