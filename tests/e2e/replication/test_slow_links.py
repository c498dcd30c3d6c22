"""Tests large inputs over slow links. test_slow_links_large.py has the tests that take longer."""
import os
import unittest

import speed
from slow_case import MIB, RATE, SlowCase


class SlowLinks(SlowCase):
    @speed.limited
    def test_the_largest_config_set_reaches_the_masters_and_a_worker(self):
        self.lan.set_rate(RATE)
        sent = self.lan.received(self.coordinator)
        put = self.background.submit(self.muster, *self.largest_set("site"))
        self.wait(lambda: self.lan.received(self.coordinator) - sent > MIB // 4, "the transfer to begin")
        behind = [self.background.submit(self.request, "PUT", f"/v1/kv/{size}", os.urandom(size))
                  for size in (20_000, 100_000)]
        speed.below(self, self.slowest_write_until(put.done), 2, "seconds of the slowest small write")
        for write in (put, *behind):
            write.result()
        received = self.lan.received("n4")
        self.apply({"name": "web", "command": ["/bin/sleep", "1h"], "constraints": ["node == n4"],
                    "files": {".": {"config": "site"}}})
        self.apply({"name": "other", "command": ["/bin/sleep", "1h"], "constraints": ["node == n4"]})
        self.wait(lambda: self.lan.processes("other"), "the other workload")
        self.assertLess(self.lan.received("n4") - received, 4 * MIB, "its assignment has waited for the config set")
        self.wait(lambda: self.lan.received("n4") - received > 5 * MIB, "most of the config set")
        self.reset_streams()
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


if __name__ == "__main__":
    unittest.main()
