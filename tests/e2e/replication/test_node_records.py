"""Tests that node records show whether a node accepts workloads, and that the records of dead nodes are removed."""
import json
import unittest

import cluster as harness


class Forgotten(unittest.TestCase):
    def setUp(self):
        self.cluster = harness.Cluster(masters=1, workers=3, label="forgotten")
        self.addCleanup(self.cluster.close)

    def configure(self, name, text):
        with open(self.cluster.nodes[name].config, "a", encoding="utf-8") as file:
            file.write(text)

    def delete(self, name, status):
        answer = harness.request(self.cluster.nodes["n1"].address, "DELETE", f"/v1/nodes/{name}")
        self.assertEqual(answer.status, status, answer.body)
        return json.loads(answer.body)

    def kill(self, name):
        self.cluster.kill_node(name)
        self.cluster.wait_for(lambda: self.cluster.node_records()[name]["state"] == "failed",
                              f"{name} to be failed", 20, 0.05)

    def test_a_dead_node_is_forgotten_on_request(self):
        self.cluster.start().wait_whole()
        self.assertIn("n2 is alive", self.delete("n2", 409)["detail"])
        self.kill("n2")
        self.assertEqual(self.delete("n2", 200)["result"], "n2 is forgotten")
        self.assertNotIn("n2", self.cluster.node_records())
        self.delete("n2", 404)

    def test_a_dead_node_is_forgotten_after_forget_after(self):
        self.configure("n1", "membership: {forget_after: 3s}\n")
        self.cluster.start().wait_whole()
        self.kill("n3")
        self.cluster.wait_for(lambda: "n3" not in self.cluster.node_records(), "n3 to be forgotten",
                              20, 0.1)
        self.assertIn("n2", self.cluster.node_records())

    def test_a_node_that_allows_no_workloads_gets_none(self):
        self.configure("n4", "allow_workloads: false\n")
        self.cluster.start().wait_whole()
        self.assertFalse(self.cluster.node_records()["n4"]["takes_workloads"])
        self.cluster.apply(self.cluster.spec(replicas=None, on="every node"))
        self.cluster.wait_for(lambda: self.cluster.settled("web"), "web to be ready", 20, 0.05)
        self.assertEqual({process.node for process in self.cluster.processes("web")},
                         {"n1", "n2", "n3"})


if __name__ == "__main__":
    unittest.main()
