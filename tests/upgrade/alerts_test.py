"""Tests that an alert that fires during a rolling upgrade is notified only once. `./run test-upgrade`.

MUSTER_PREVIOUS names the previous release's binary. MUSTER_BINARIES names the directory with the new binaries
(build/release).
"""
import os
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "e2e"))
from alerting import AlertingCase, measuring_cluster, show  # noqa: E402

RULES = [{"alert": "Low", "metric": "left_ratio", "below": below, "labels": {"severity": severity}}
         for below, severity in (("20%", "warning"), ("5%", "critical"))]
INHIBIT = [{"source_match": {"severity": "critical"}, "target_match": {"severity": "warning"},
            "equal": ["alertname", "instance"]}]


class Upgrade(AlertingCase):
    MASTERS = 3

    @classmethod
    def setUpClass(cls) -> None:
        """Each test has its own cluster, because the previous release cannot read the data of an upgraded one."""

    def setUp(self) -> None:
        self.cluster = self.enterContext(measuring_cluster(self.MASTERS, self.WORKERS))
        self.worker = "n4"
        self.upgraded: set[str] = set()
        previous = pathlib.Path(os.environ["MUSTER_PREVIOUS"]).resolve(strict=True)
        usual = type(self.cluster).command
        self.cluster.command = lambda node: (
            usual(self.cluster, node) if node.name in self.upgraded else [previous, "agent", "-c", node.config])
        super().setUp()

    def upgrade(self, *names: str) -> None:
        for name in names:
            self.upgraded.add(name)
            self.restart(name)

    def test_no_firing_alert_is_notified_again(self) -> None:
        self.apply({"group_by": ["alertname", "instance"]}, rules=RULES, inhibit_rules=INHIBIT)
        self.muster("silence", "add", "Low", "node=n3")
        for name in ("n1", "n3"):
            show(self.cluster.nodes[name], "left_ratio 0.01")
        first = self.wait_alert("Low", node="n1", severity="critical")
        self.wait(lambda: len(self.listed("Low")) == 4, "the alerts of both nodes")
        self.wait(lambda: "notified at" in self.muster("alerts", "show", first["fingerprint"]),
                  "the notification to be recorded")
        notified = len(self.receiver.alerts("Low"))
        self.upgrade("n1", "n2", "n3", "n4")
        self.drain()
        self.assertEqual(len(self.receiver.alerts("Low")), notified)
        show(self.cluster.nodes["n1"], "left_ratio 0.9")
        self.assertEqual(self.wait_alert("Low", "resolved", severity="critical")["fingerprint"], first["fingerprint"])
        self.assertEqual({body["groupKey"] for _, _, body in self.receiver.notifications
                          if body["groupLabels"]["alertname"] == "Low"}, {'{}:{alertname="Low"}'})
        self.assertEqual(self.receiver.alerts("Low", node="n3"), [])

    def test_go_templates_are_refused_until_the_last_node_is_upgraded(self) -> None:
        receivers = [self.hook("hook", payload={"text": "{{ .Status }}"})]
        self.upgrade("n1", "n2", "n4")
        if self.cluster.coordinator() == "n3":
            self.muster("masters", "transfer", "n1")
        self.wait(lambda: self.cluster.coordinator() in self.upgraded, "a new coordinator")
        file = self.file({"route": {"receiver": "hook"}, "receivers": receivers})
        self.assertIn("node n3 is too old for a Go template", self.cluster.muster("alerts", "apply", "-f", file).stderr)
        self.upgrade("n3")
        self.apply(receivers=receivers)


if __name__ == "__main__":
    unittest.main()
