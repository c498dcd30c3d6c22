"""A cluster with links of 10 Mbit/s and a 50 ms round trip, and exclusive workloads that cannot pause. Needs root."""
import concurrent.futures
import json
import os
import subprocess
import time
import unittest

import cluster as harness
import slow_lan

RATE = 10_000_000
MIB = 1 << 20


@unittest.skipUnless(slow_lan.possible(), "network namespaces and taps take root")
class SlowCase(unittest.TestCase):
    """n4 is the only worker, and receives the operator's requests."""

    settings = ""

    @classmethod
    def setUpClass(cls):
        cls.lan = slow_lan.SlowLan(masters=3, workers=1, label="slow", settings=cls.settings)
        cls.addClassCleanup(cls.lan.close)
        cls.lan.start().wait_whole()
        cls.background = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor(8))

    def setUp(self):
        self.lan.set_rate(0)
        self.coordinator = self.lan.coordinator()
        for node in (self.coordinator, "n4"):
            self.apply({"name": f"db-{node}", "command": ["/bin/sleep", "1h"], "exclusive": True, "maxPause": "0s",
                        "constraints": [f"node == {node}"]})
            self.wait(lambda node=node: self.lan.settled(f"db-{node}"), "the exclusive workload")
        self.before = self.continuity()

    def continuity(self):
        return (self.lan.status(self.coordinator)["term"],
                [[one.pid for one in self.lan.processes(f"db-{node}")] for node in (self.coordinator, "n4")])

    def assert_undisturbed(self):
        self.assertEqual(self.continuity(), self.before, self.lan.tail())

    def wait(self, condition, what, timeout=60):
        return self.lan.wait_for(condition, what, timeout, 0.1)

    def muster(self, *words):
        done = self.lan.muster(*words, node="n4", timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr + self.lan.tail())
        return done.stdout

    def apply(self, *specs):
        file = self.lan.directory / "specs.yaml"
        file.write_text("\n---\n".join(map(json.dumps, specs)))
        self.muster("apply", "-f", file)

    def largest_set(self, name):
        """Writes the files of a config set of the maximum size. Returns the arguments of the command that stores it."""
        files = self.lan.directory / name
        files.mkdir()
        for file in "ab":
            (files / file).write_bytes(os.urandom(4 * MIB - 100))
        return "config", "put", name, files

    def reset_streams(self):
        subprocess.run([*self.lan.hosts["n4"].inside, "ss", "--kill", "dport", f":{harness.RPC}"], check=False,
                       capture_output=True)  # not every kernel supports --kill

    def request(self, method, path, body=None, node="n4"):
        answer = harness.request(self.lan.nodes[node].address, method, path, body, timeout=90)
        self.assertEqual(answer.status, 200, answer.body[:300])
        return answer.body

    def slowest_write_until(self, is_over):
        """Sends small writes to the coordinator, one at a time, until is_over(). Returns the seconds of the slowest."""
        slowest = 0

        def write():
            nonlocal slowest
            began = time.monotonic()
            self.request("PUT", "/v1/kv/small", str(began), self.coordinator)
            slowest = max(slowest, time.monotonic() - began)
            return is_over()
        self.wait(write, "the transfer to end", 120)
        return slowest
