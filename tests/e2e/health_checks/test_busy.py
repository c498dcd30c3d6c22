"""Tests that probe failures on a busy machine kill no instance, and that a hung instance is still killed later."""
import pathlib
import threading
import time
import unittest

import cluster as harness

# The load: four busy loops for each of two CPUs, and a program that writes to memory all the time.
SPIN = ["/bin/sh", "-c", "while :; do :; done"]
TOUCH = ["/usr/bin/python3", "-c", "data = bytearray(1 << 28)\nwhile True: data[::4096] = bytes(len(data) // 4096)"]
EXCUSE = "liveness probe fails, which does not count while this machine is short of CPU time"


class BusyAwareCluster(harness.Cluster):
    busy_percent = 80


class Pressure:
    """A mirror of /proc with a fake pressure/cpu, which reports that tasks wait for a CPU for `share` of the time."""

    def __init__(self, directory):
        self.directory, self.share, self.total = directory, 0.0, 0.0
        (directory / "pressure").mkdir(parents=True)
        for entry in pathlib.Path("/proc").iterdir():
            if not entry.name.isdigit() and entry.name != "pressure":
                (directory / entry.name).symlink_to(entry)
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.write_pressure, daemon=True)
        self.thread.start()

    def write_pressure(self):
        last = time.monotonic()
        while not self.ended.wait(0.02):
            now = time.monotonic()
            self.total, last = self.total + (now - last) * self.share, now
            fresh = self.directory / "fresh"
            fresh.write_text(f"some avg10=0.00 avg60=0.00 avg300=0.00 total={self.total * 1e6:.0f}\n")
            fresh.rename(self.directory / "pressure" / "cpu")

    def close(self):
        self.ended.set()
        self.thread.join()


class Busy(unittest.TestCase):
    def test_an_instance_that_fails_its_probe_on_a_busy_machine_is_restarted_only_after_the_load_ends(self):
        cluster = BusyAwareCluster(masters=1, workers=0, label="busy")
        self.addCleanup(cluster.close)
        pressure = Pressure(cluster.directory / "proc")
        self.addCleanup(pressure.close)
        node, fails = cluster.nodes["n1"], cluster.directory / "fails"
        node.config.write_text(f"{node.config.read_text()}metrics: {{procfs: {pressure.directory}}}\n")
        cluster.start().wait_whole()
        probe = {"exec": {"command": ["/bin/sh", "-c", f"! test -e {fails}"]}, "periodSeconds": 0.2,
                 "failureThreshold": 2, "timeoutSeconds": 5}
        cluster.apply(cluster.spec(replicas=1, port=None, readiness=None, command=["/bin/sleep", "3600"],
                                   liveness=probe))
        cluster.wait_for(lambda: cluster.settled("web"), "the instance", 20, 0.05)
        (instance,) = cluster.instances("web")

        pressure.share = 1.0
        harness.pause(2.5)  # the agent reads the pressure once a second
        fails.touch()
        cluster.wait_for(lambda: cluster.instances("web")[0]["why"] == EXCUSE, "its excuse", 20, 0.05)
        harness.pause(3)  # long enough for fifteen probe failures
        self.assertEqual(cluster.instances("web")[0]["pid"], instance["pid"])
        self.assertEqual(node.log.read_text().count(EXCUSE), 1)
        self.assertIn(EXCUSE, cluster.muster("why", "instance", str(instance["instance"])).stdout)
        pressure.share = 0.0
        event = cluster.wait_event("instance-running", 0, text="liveness probe failed", timeout=150)
        self.assertIn(f"instance/{instance['instance']}", event["subject"])

    def test_a_healthy_program_survives_a_real_load(self):
        cluster = BusyAwareCluster(masters=1, workers=0, label="busy")
        self.addCleanup(cluster.close)
        cluster.start().wait_whole()
        quick = {"httpGet": {"path": "/healthz"}, "periodSeconds": 0.5, "timeoutSeconds": 0.1, "failureThreshold": 3}
        cluster.apply(cluster.spec(replicas=1, liveness=quick))
        cluster.wait_for(lambda: cluster.settled("web"), "the instance", 20, 0.05)
        (instance,) = cluster.instances("web")
        keys = {"port": None, "readiness": None, "liveness": None, "resources": None}
        cluster.apply(cluster.spec("spin", replicas=8, command=SPIN, **keys))
        cluster.apply(cluster.spec("touch", replicas=2, command=TOUCH, **keys))
        cluster.wait_for(lambda: len(cluster.processes("touch")) == 2, "the load", 20, 0.05)
        harness.pause(10)  # let the load run
        self.assertEqual([(one["pid"], one["restarts"]) for one in cluster.instances("web")], [(instance["pid"], 0)])


if __name__ == "__main__":
    unittest.main()
