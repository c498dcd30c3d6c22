"""Tests the limits on an agent's resources for clients that do not read responses or are refused again and again."""
import contextlib
import http.client
import json
import pathlib
import re
import resource
import socket
import subprocess
import unittest

import cluster as harness

READERS = 1000


class Budgets(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(harness.Cluster(masters=1, workers=0, label="budgets"))
        self.node = self.cluster.nodes["n1"]
        self.node.config.write_text(self.node.config.read_text() +
                                    f"consul: {{listen: '{self.node.address}:8500', write: true}}\n")
        self.cluster.start().wait_whole()

    def resident_mib(self, field="VmRSS"):
        status = pathlib.Path(f"/proc/{self.node.agent.pid}/status").read_text()
        return int(re.search(field + r":\s+(\d+)", status)[1]) >> 10

    def stalled_reader(self, port, path):
        client = self.enterContext(socket.socket())
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.settimeout(60)
        client.connect((self.node.address, port))
        client.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        return client

    def register(self, numbers):
        """Registers one service instance of 30 KB for each number."""
        for i in numbers:
            service = json.dumps({"name": "web", "id": f"web-{i}", "port": 1000 + i,
                                  "tags": [f"{k}" + "t" * 2000 for k in range(15)]})
            self.assertEqual(harness.request(self.node.address, "PUT", "/v1/agent/service/register", service,
                                             port=8500, timeout=10).status, 200)

    def unsent_mib(self):
        """Returns the MiB that wait in the kernel's send buffers."""
        sockets = subprocess.run(["ss", "-Htn", "src", self.node.address], capture_output=True, text=True, check=True)
        return sum(int(line.split()[2]) for line in sockets.stdout.splitlines()) >> 20

    def test_blocking_queries_that_end_together_share_the_budget(self):
        self.register(range(200))
        self.assert_is_served()
        path = "/v1/health/service/web"
        index = harness.request(self.node.address, "GET", path, port=8500, timeout=10).headers["X-Consul-Index"]
        clients = [self.stalled_reader(8500, f"{path}?index={index}&wait={100 + i}s") for i in range(40)]
        before = self.resident_mib("VmHWM")
        self.register([200])
        self.assertEqual({client.recv(12)[9:] for client in clients} - {b"429"}, {b"200"})
        if not harness.SCALE > 1:
            self.assertLess(self.resident_mib("VmHWM") - before, 128)

    def test_readers_that_stall_share_one_budget_and_give_way_to_one_that_reads(self):
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.register(range(200))
        before = peak = self.resident_mib()
        for i in range(READERS):  # 25 different answers of 6 MB
            self.stalled_reader(8500, f"/v1/health/service/web?wait={1 + min(i, 24)}s").recv(100)
            peak = max(peak, self.resident_mib())
            if i == 30:
                self.assert_is_served()
        if not harness.SCALE > 1:  # sanitizers keep freed memory
            self.assertLess(peak - before + self.unsent_mib(), 128)

    def assert_is_served(self):
        def whole_answer():
            answer = harness.request(self.node.address, "GET", "/v1/health/service/web", port=8500, timeout=10)
            return answer.status == 200 and json.loads(answer.body)
        self.assertEqual(len(self.cluster.wait_for(whole_answer, "a client that reads to be served", 10, 0.2)), 200)

    def test_refusals_are_counted_instead_of_filling_the_audit_log(self):
        with contextlib.closing(http.client.HTTPConnection(self.node.address, harness.HTTP, timeout=10)) as client:
            for method, path in [("DELETE", "/v1/workloads/" + "k" * 1000)] * 1500 + [("PUT", "/v1/kv/k")]:
                client.request(method, path, "")
                answer = client.getresponse()
                answer.read()
                self.assertEqual(answer.status == 200, method == "PUT")
        log = (self.node.data / "audit.log").read_text()
        self.assertLess(len(log), 600_000)
        lines = [json.loads(line) for line in log.splitlines()]
        self.assertEqual(lines[-1]["path"], "/v1/kv/k")
        self.assertGreater(sum(line.get("skipped", 0) for line in lines), 500)
        metrics = harness.request(self.node.address, "GET", "/metrics").body
        skipped = int(re.search(rb"^muster_audit_skipped_total (\d+)", metrics, re.MULTILINE)[1])
        self.assertEqual(skipped + len(lines), 1501)


if __name__ == "__main__":
    unittest.main()
