"""Tests that NodeRebooted fires only after an unclean end."""
import json
import os
import pathlib
import re
import unittest
import uuid

import cluster as harness
from configured import OwnCase


@unittest.skipUnless(os.geteuid() == 0 and os.path.exists("/proc/self/ns/time"), "it takes root and time namespaces")
class Reboots(OwnCase):
    def change_boot(self):
        """Agents that start from now on see another boot ID, and a machine that booted 15 s ago."""
        boot_id = self.write(str(uuid.uuid4()), f"{uuid.uuid4()}\n")
        offset = 15 - int(float(pathlib.Path("/proc/uptime").read_text().split()[0]))
        script = f'mount --bind {boot_id} /proc/sys/kernel/random/boot_id && exec "$@"'
        self.cluster.command = lambda node: ["unshare", "--mount", "--time", f"--boottime={offset}", "sh", "-c", script,
                                             "sh", *harness.Cluster.command(self.cluster, node)]

    def alerts_after_evaluations(self):
        def evaluations():
            text = harness.request(self.cluster.nodes["n1"].address, "GET", "/metrics").body.decode()
            found = re.search(r"^muster_rule_evaluation_seconds_count (\d+)", text, re.M)
            return int(found[1]) if found else 0
        self.cluster.start().wait_whole()
        before = evaluations()
        self.wait(lambda: evaluations() >= before + 2, "two evaluations")
        return json.dumps(self.cluster.get("/v1/alerts")["alerts"])

    def test_only_a_power_cut_fires_the_alert(self):
        cluster = self.begin(1, 0, lambda node: "history: {interval: 1s}\n")
        self.alerts_after_evaluations()
        cluster.stop("n1")
        self.change_boot()
        self.assertNotIn("NodeRebooted", self.alerts_after_evaluations())
        cluster.kill_agent("n1")
        self.assertNotIn("NodeRebooted", self.alerts_after_evaluations())
        cluster.kill_node("n1")
        self.change_boot()
        cluster.start().wait_whole()
        self.wait(lambda: "without an orderly shutdown" in json.dumps(cluster.get("/v1/alerts")), "NodeRebooted")


if __name__ == "__main__":
    unittest.main()
