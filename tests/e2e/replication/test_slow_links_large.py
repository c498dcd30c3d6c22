"""Tests tens of megabytes of each kind of data over slow links. Run with `./run test-slow-links`."""
import hashlib
import json
import os
import subprocess
import sys
import time
import unittest

import cluster as harness
import lan
from slow_case import MIB, RATE, SlowCase

SLEEP = {"command": ["/bin/sleep", "1h"], "constraints": ["node == n4"]}


class Masters(SlowCase):
    def test_the_state_of_32_mib_reaches_a_new_master_while_writes_go_on(self):
        new = next(node for node in self.lan.masters() if node.name != self.coordinator)
        self.lan.kill_node(new.name)
        self.muster("masters", "remove", new.name)
        for i in range(64):
            self.request("PUT", f"/v1/kv/bulk/{i}", os.urandom(MIB // 2), self.coordinator)
        for file in new.data.glob("consensus.db*"):
            file.unlink()
        self.lan.set_rate(RATE)
        began, received = time.monotonic(), self.lan.received(new.name)
        self.lan.start(new.name)

        def votes():
            masters = self.lan.get("/v1/masters", self.coordinator)["masters"]
            return any(one["name"] == new.name and one["role"] == "follower" for one in masters)
        self.assertLess(self.slowest_write_until(votes), 2)
        received = self.lan.received(new.name) - received
        self.assertGreater(received, 32 * MIB)
        self.assertGreater(8 * received / (time.monotonic() - began), 0.5 * RATE)
        self.assert_undisturbed()


class Lists(SlowCase):
    settings = "consul: {listen: '127.0.0.1:8500', write: true}\n"

    def consul(self, node, method, path, body=None):
        lan.enter(self.lan.hosts[node].namespace)
        try:
            answer = harness.request("127.0.0.1", method, path, body, port=8500, timeout=30)
        finally:
            lan.enter(self.lan.switch.namespace)
        self.assertEqual(answer.status, 200, answer.body[:300])
        return answer.body

    def test_a_list_of_services_of_30_mib_reaches_a_worker(self):
        self.lan.set_rate(RATE, "n4")
        received = self.lan.received("n4")
        for i in range(990):
            service = {"name": f"s{i}", "port": 1000 + i, "tags": [os.urandom(1000).hex() for _ in range(16)]}
            self.consul(self.coordinator, "PUT", "/v1/agent/service/register", json.dumps(service))
        self.wait(lambda: json.loads(self.consul("n4", "GET", "/v1/health/service/s989")), "the last service")
        self.assertGreater(self.lan.received("n4") - received, 30 * MIB)
        self.assert_undisturbed()


class Assignments(SlowCase):
    def test_specs_of_30_mib_reach_a_worker(self):
        self.lan.set_rate(RATE, "n4")
        for file in range(31):
            specs = [{"name": f"padded-{file}-{i}", **SLEEP,
                      "env": {f"PAD{k}": os.urandom(8000).hex() for k in range(4)}} for i in range(16)]
            self.request("POST", "/v1/workloads", "\n---\n".join(map(json.dumps, specs)), self.coordinator)
        self.lan.wait_for(lambda: len(self.lan.processes()) == 31 * 16 + 2, "all workloads", 90, 1)
        self.assert_undisturbed()


class Answers(SlowCase):
    def setUp(self):
        super().setUp()
        for i in range(16):
            self.request("PUT", f"/v1/kv/bulk/{i}", os.urandom(MIB // 2), self.coordinator)
        self.lan.set_rate(RATE, "n4")

    def test_a_forwarded_answer_continues_after_a_reset(self):
        received = self.lan.received("n4")
        read = self.background.submit(self.request, "GET", "/v1/kv?prefix=bulk/")
        self.wait(lambda: self.lan.received("n4") - received > 5 * MIB, "most of the answer")
        self.reset_streams()
        size = len(read.result())
        self.assertGreater(size, 7 * MIB)
        self.assertLess(self.lan.received("n4") - received, size + 3 * MIB, "the answer has begun again")
        self.assert_undisturbed()

    def test_a_key_that_is_read_behind_a_large_answer_is_waited_for(self):
        received = self.lan.received("n4")
        large = self.background.submit(self.request, "GET", "/v1/kv?prefix=bulk/")
        self.wait(lambda: self.lan.received("n4") - received > MIB // 4, "the large answer to begin")
        self.assertEqual(len(self.request("GET", "/v1/kv/bulk/0?raw")), MIB // 2)
        large.result()

    def test_too_many_forwarded_answers_are_refused_and_the_stream_stays(self):
        node = self.lan.nodes["n4"]
        losses = node.log.read_text().count("lost coordinator")
        answers = list(self.background.map(
            lambda _: harness.request(node.address, "GET", "/v1/kv?prefix=bulk/", timeout=90), range(8)))
        self.assertEqual({answer.status for answer in answers}, {200, 503})
        self.assertIn(b"too many large answers", next(one.body for one in answers if one.status == 503))
        self.assertEqual(node.log.read_text().count("lost coordinator"), losses)
        self.assert_undisturbed()


class Downloads(SlowCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.host = cls.lan.add_host("web")
        cls.host.ip("route replace 10.80.0.0/24 dev eth0 congctl reno")  # Reno sends until the queue overflows
        cls.files = cls.lan.directory / "www"
        cls.files.mkdir()
        server = cls.enterClassContext(subprocess.Popen(
            [*cls.host.inside, sys.executable, "-u", "-m", "http.server", "-b", cls.host.address, "-d", cls.files],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        cls.addClassCleanup(server.kill)
        server.stdout.readline()  # waits until the server listens

    def publish(self, name, content):
        (self.files / name).write_bytes(content)
        return {"url": f"http://{self.host.address}:8000/{name}", "sha256": hashlib.sha256(content).hexdigest()}

    def test_an_artifact_of_32_mib_fills_the_link_without_delaying_other_requests(self):
        artifact = self.publish("large", os.urandom(32 * MIB))
        self.lan.set_rate(RATE)
        began, slowest = time.monotonic(), 0
        self.apply({"name": "app", **SLEEP, "artifacts": [artifact]})

        def has_started():
            nonlocal slowest
            asked = time.monotonic()
            self.request("PUT", "/v1/kv/small", "x")
            slowest = max(slowest, time.monotonic() - asked)
            return self.lan.processes("app")
        self.wait(has_started, "the workload")
        self.assertGreater(8 * 32 * MIB / (time.monotonic() - began), 0.7 * RATE)
        self.assertLess(slowest, 0.9)
        self.assert_undisturbed()


if __name__ == "__main__":
    unittest.main()
