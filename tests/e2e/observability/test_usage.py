"""Tests that the CPU, memory and restarts of each instance are shown, recorded and available to alert rules."""
import json
import os
import re
import signal

from configured import OwnCase

BUSY = "import time\nheld = b'x' * (64 << 20)\nwhile True:\n    sum(range(100000))\n    time.sleep(0.01)"
RULE = "rules: [{alert: Large, series: 'workload_memory:*', above: 48MiB}]"


class Usage(OwnCase):
    def test_an_instance_is_measured_on_its_node_and_shown_by_another(self):
        self.begin(1, 1, lambda _: "history: {interval: 1s}\n")
        self.start(json.dumps({"name": "busy", "command": ["/usr/bin/python3", "-c", BUSY],
                               "constraints": ["node == n2"], "restart": {"initialDelay": "100ms"}}))
        os.kill(self.cluster.instances("busy")[0]["pid"], signal.SIGKILL)
        used = r"[1-9][\d.]* ?% +[6-9]\d[\d.]* ?MiB"
        self.wait(lambda: re.search(rf"RESTARTS +CPU +MEMORY.*\n.* 1 +{used}", self.muster("workloads", "busy")),
                  "its use in the table")
        self.wait(lambda: re.search(rf"busy \d+ +n2 +{used} +1\n", self.muster("top", "--once")), "its use in top")

        def recorded(series):
            history = self.cluster.get(f"/v1/nodes/n2/history?series={series}:busy&since=1m", "n1")
            return max(filter(None, history["series"][0]["high"]), default=0)
        self.wait(lambda: recorded("workload_restarts") == 1, "its restart in the history")
        self.wait(lambda: recorded("workload_memory") > 64 << 20 and recorded("workload_cpu") > 0, "its use")
        self.assertIn("workload_cpu:busy", self.muster("history", "n2", "workload_cpu:busy"))
        self.muster("alerts", "apply", "-f", self.write("alerts.yaml", RULE))
        self.wait(lambda: re.search(r"Large.*busy", self.muster("alerts")), "the rule to fire", 30)
