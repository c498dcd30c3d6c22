"""Tests the errors for systemd units on nodes without systemd, and for invalid unit specs.

tests/systemd/units_test.py tests the driver with a real systemd.
"""
import json
import pathlib

import cluster as harness
from shared import ClusterCase

EXAMPLES = pathlib.Path(__file__).parents[3] / "systemd/examples"


class Units(ClusterCase):
    def applied(self, path):
        done = self.cluster.muster("apply", "-f", path)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, r"\A(muster: \w+ stays on its node, .*\n)?\Z")

    def test_a_unit_is_not_placed_on_a_node_without_systemd(self):
        for name, workload in (("postgresql", "postgresql"), ("template", "workers"), ("service", "beacon")):
            with self.subTest(name):
                text = (EXAMPLES / f"{name}.yaml").read_text(encoding="utf-8")
                path = self.cluster.directory / f"{name}.yaml"
                path.write_text(text.replace('constraints: ["role == database"]', "delegate: false"))
                self.applied(path)
                reasons = self.cluster.wait_for(lambda name=workload: self.cluster.workload(name)["unplaceable"],
                                                "the reasons", 10, 0.02)
                self.assertEqual(sorted(reasons),
                                 [f"n{i}: it does not have the driver systemd" for i in range(1, 6)])
        nodes = json.loads(self.cluster.muster("nodes", "-o", "json").stdout)["nodes"]
        self.assertEqual([node["drivers"] for node in nodes], [["process"]] * 5)

    def test_an_invalid_unit_spec_is_refused_with_its_position(self):
        path = self.cluster.directory / "bad.yaml"
        for lines, place, word in (
                ("unit: ssh", "3:7: unit", "ssh.service is one that every node needs"),
                ("replicas: 1", "command", "is missing")):
            with self.subTest(lines):
                path.write_text(f"name: db\ndriver: systemd\n{lines}\n")
                for command in ("validate", "apply"):
                    shown = self.cluster.muster(command, "-f", path)
                    self.assertNotEqual(shown.returncode, 0)
                    self.assertIn(place, shown.stderr)
                    self.assertIn(word, shown.stderr)
        self.assertEqual(harness.request(self.cluster.nodes["n1"].address, "GET", "/v1/workloads/db").status, 404)
