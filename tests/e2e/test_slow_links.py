"""The largest inputs over links of 10 Mbit/s and 50 ms, beside exclusive workloads that cannot be paused. As root."""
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
class SlowLinks(unittest.TestCase):
    """n4 is the only worker, and takes the operator's requests."""

    @classmethod
    def setUpClass(cls):
        cls.lan = slow_lan.SlowLan(masters=3, workers=1, label="slow")
        cls.addClassCleanup(cls.lan.close)
        cls.lan.start().wait_whole()
        cls.background = cls.enterClassContext(concurrent.futures.ThreadPoolExecutor(1))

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

    def request(self, method, path, body=None, node="n4"):
        answer = harness.request(self.lan.nodes[node].address, method, path, body, timeout=60)
        self.assertEqual(answer.status, 200, answer.body[:300])
        return answer.body

    def slowest_write_until(self, is_over):
        """Of small writes at the coordinator, one after the other."""
        slowest = 0

        def write():
            nonlocal slowest
            began = time.monotonic()
            self.request("PUT", "/v1/kv/small", str(began), self.coordinator)
            slowest = max(slowest, time.monotonic() - began)
            return is_over()
        self.wait(write, "the transfer to end", 120)
        return slowest

    def test_the_largest_config_set_reaches_the_masters_and_a_worker(self):
        site = self.lan.directory / "site"
        site.mkdir()
        for name in "ab":
            (site / name).write_bytes(os.urandom(4 * MIB - 100))
        self.lan.set_rate(RATE)
        put = self.background.submit(self.muster, "config", "put", "site", site)
        self.assertLess(self.slowest_write_until(put.done), 2)
        put.result()
        received = self.lan.received("n4")
        self.apply({"name": "web", "command": ["/bin/sleep", "1h"], "constraints": ["node == n4"],
                    "files": {".": {"config": "site"}}})
        self.apply({"name": "other", "command": ["/bin/sleep", "1h"], "constraints": ["node == n4"]})
        self.wait(lambda: self.lan.processes("other"), "the other workload")
        self.assertLess(self.lan.received("n4") - received, 4 * MIB, "its assignment has waited for the config set")
        self.wait(lambda: self.lan.received("n4") - received > 5 * MIB, "most of the config set")
        subprocess.run([*self.lan.hosts["n4"].inside, "ss", "--kill", "dport", f":{harness.RPC}"], check=False,
                       capture_output=True)  # where the kernel can
        self.wait(lambda: self.lan.processes("web"), "the workload with the files")
        self.assertLess(self.lan.received("n4") - received, 10 * MIB, "the transfer has begun again")
        self.assert_undisturbed()

    def test_the_largest_value_and_workload_file_arrive(self):
        self.lan.set_rate(RATE)
        value = os.urandom(MIB // 2)
        self.request("PUT", "/v1/kv/large", value)
        self.assertEqual(self.request("GET", "/v1/kv/large?raw"), value)
        self.apply(*({"name": f"padded-{i}", "command": ["/bin/sleep", "1h"], "constraints": ["node == n4"],
                      "env": {f"PAD{k}": os.urandom(8000).hex() for k in range(4)}} for i in range(16)))
        self.wait(lambda: self.lan.processes("padded-15"), "the last workload of the file")
        self.assert_undisturbed()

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


if __name__ == "__main__":
    unittest.main()
