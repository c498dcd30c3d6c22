"""Tests that a coordinator with a slow disk hands over only to a faster one. Needs root and loop devices."""
import contextlib
import os
import subprocess
import time
import unittest

import cluster as harness


@unittest.skipUnless(os.geteuid() == 0, "only root can mount and freeze a file system")
class SlowDisks(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = harness.Cluster(masters=3, workers=0, label="slowdisk")
        self.addCleanup(self.cluster.close)
        for node in self.cluster.nodes.values():
            node.data.mkdir()
            image = node.data.with_name(f"{node.name}.img")
            subprocess.run(["mkfs.ext4", "-q", image, "200M"], check=True, capture_output=True)
            if subprocess.run(["mount", "-o", "loop", image, node.data], check=False).returncode != 0:
                self.skipTest("this machine has no loop devices")
            self.addCleanup(subprocess.run, ["umount", "-l", node.data], check=True)
            self.addCleanup(subprocess.run, ["fsfreeze", "-u", node.data], check=False, capture_output=True)
        self.cluster.start().wait_whole(30)

    def fsfreeze(self, option: str, names: list[str]) -> None:
        for name in names:
            subprocess.run(["fsfreeze", option, self.cluster.nodes[name].data], check=True)

    def test_one_fast_moment_of_the_other_disks_causes_no_hand_over(self) -> None:
        cluster = self.cluster
        first = cluster.coordinator()
        others = [name for name in cluster.nodes if name != first]
        before = cluster.status(first)

        def hand_overs() -> int:
            return cluster.nodes[first].log.read_text().count("handing leadership over")
        self.fsfreeze("-f", [*others, first])
        with contextlib.suppress(subprocess.TimeoutExpired):
            cluster.muster("kv", "put", "key", "value", node=first, timeout=2)
        cluster.wait_for(lambda: cluster.status(first)["disk_failing"], "the disk to count as hanging", 20, 0.05)
        self.fsfreeze("-u", others)
        cluster.wait_for(lambda: cluster.status(first)["commit_index"] > before["commit_index"],
                         "the other masters to store the write", 20, 0.02)
        self.fsfreeze("-f", others)
        until = time.monotonic() + 4
        cluster.wait_for(lambda: hand_overs() or time.monotonic() > until, "several comparisons", 20, 0.1)
        self.assertEqual((hand_overs(), cluster.status(first)["term"]), (0, before["term"]))

        self.fsfreeze("-u", others)
        cluster.wait_for(lambda: cluster.coordinator() in others, "a master with a faster disk to take over", 60, 0.1)
        self.assertEqual(cluster.muster("kv", "get", "key", node=others[0]).stdout.strip(), "value")
