"""Tests that the masters can reload any state that they have accepted, and can send it to the nodes."""
import concurrent.futures
import json
import struct

import cluster as harness
from configured import OwnCase


def fnv1a64(data, digest=14695981039346656037):
    for byte in data:
        digest = (digest ^ byte) * 1099511628211 % 2**64
    return digest


def with_state_field(snapshot, field):
    """Returns the snapshot file with `field` appended to its state, and with valid checksums. If a field occurs
    twice, the last value wins.
    """
    head_end = 24 + struct.unpack_from("<Q", snapshot, 16)[0]
    state = snapshot[head_end + 8:-8] + field
    head = snapshot[:head_end - 8] + struct.pack("<Q", len(state))
    return head + struct.pack("<Q", fnv1a64(head)) + state + struct.pack("<Q", fnv1a64(state, fnv1a64(head)))


class LargeState(OwnCase):
    def post(self, specs):
        return harness.request(self.cluster.nodes["n1"].address, "POST", "/v1/workloads",
                               "\n---\n".join(map(json.dumps, specs)), timeout=60 * harness.SCALE)

    def test_more_than_20000_workloads_are_loaded_again_from_the_log_and_from_a_snapshot(self):
        cluster = self.begin(1, 0)
        files = [[{"name": f"w{file}-{i}", "replicas": 0, "command": ["/bin/true"]} for i in range(500)]
                 for file in range(42)]
        with concurrent.futures.ThreadPoolExecutor(7) as clients:  # concurrent writes share the syncs of the log
            for answer in clients.map(self.post, files):
                self.assertEqual(answer.status, 200, answer.body[:300])
        self.muster("snapshot", "save", self.here / "all.snap")
        inspected = json.loads(self.muster("snapshot", "inspect", self.here / "all.snap", "-o", "json"))
        self.assertEqual(inspected["workloads"], 21000)
        cluster.stop("n1")
        cluster.start("n1")
        self.wait(lambda: cluster.status()["workloads_total"] == 21000, "the master to load its state", 60)

    def test_the_instance_beyond_a_million_is_refused(self):
        self.begin(1, 0)
        keys = {"command": ["/bin/true"], "after": ["never"]}
        self.assertEqual(self.post({"name": f"w{i}", "replicas": 1000, **keys} for i in range(1000)).status, 200)
        output = self.muster("apply", "-f", self.write("more.yaml", json.dumps({"name": "more", **keys})), status=1)
        self.assertIn("at most 1000000 instances", output)

    def test_many_instances_of_a_large_spec_reach_their_node(self):
        cluster = self.begin(1, 1)
        # The instances wait on their node for a service that does not exist, so the test starts none of the 80
        # programs.
        cluster.apply(json.dumps({"name": "big", "replicas": 80, "constraints": ["node == n2"], "uses": ["absent"],
                                  "command": ["/bin/true", *["x" * 30000] * 30]}))
        self.wait(lambda: [one["phase"] for one in cluster.instances("big")] == ["starting"] * 80,
                  "n2 to have them", 60)
        self.assertNotIn("queue_full", cluster.nodes["n1"].log.read_text())

    def test_a_snapshot_with_a_wrong_next_instance_is_refused(self):
        cluster = self.begin(1, 0)
        self.start(json.dumps({"name": "web", "replicas": 2, "command": ["/bin/sleep", "1h"]}))
        self.muster("snapshot", "save", self.here / "good.snap")
        good = (self.here / "good.snap").read_bytes()
        self.muster("snapshot", "inspect", self.write("same.snap", with_state_field(good, b"\x60\x03")))
        wrong = self.write("wrong.snap", with_state_field(good, b"\x60\x02"))  # next_instance = 2
        for words in (["inspect"], ["restore", "-c", cluster.nodes["n1"].config, "--data-dir", self.here / "new"]):
            self.assertIn("next_instance is 2, but 2 is in use", self.muster("snapshot", *words, wrong, status=78))
