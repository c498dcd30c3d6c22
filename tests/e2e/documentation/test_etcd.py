"""Tests that the etcd example forms a cluster and keeps its data when a node is lost. Needs root."""
import shutil
import subprocess
import unittest

import cluster as harness
import lan


class LanWithDns(lan.Lan):
    """Each node resolves names through its own agent."""

    def command(self, node):
        resolver = self.directory / "resolv.conf"
        resolver.write_text("nameserver 127.0.0.1\n")
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(resolver),
                *super().command(node)]


@unittest.skipUnless(lan.possible() and shutil.which("etcd"), "it takes root and etcd")
class Etcd(unittest.TestCase):
    def ask(self, node, *words):
        return subprocess.run(["etcdctl", "--endpoints", f"{self.lan.nodes[node].address}:2379", "--command-timeout",
                               "2s", *words], capture_output=True, text=True, check=False).stdout

    def members(self):
        ready = {one["index"]: one["node"] for one in self.lan.instances("etcd")
                 if one["phase"] == "ready" and not one["lost"]}
        return ready if set(ready) == {0, 1, 2} else None

    def test_three_members_keep_their_data_through_the_loss_of_a_node(self):
        self.lan = self.enterContext(LanWithDns(masters=3, workers=1, settings="dns: {listen: '127.0.0.1:53'}\n"))
        self.lan.start().wait_whole()
        example = (harness.ROOT / "systemd/examples/etcd.yaml").read_text()
        self.lan.apply(example.replace("/var/lib/muster-etcd", str(self.lan.directory / "etcd")))
        before = self.lan.wait_for(self.members, "three members", 90, 0.2)
        self.lan.wait_for(lambda: self.ask(before[0], "put", "colour", "green") == "OK\n", "a write", 20, 0.2)
        self.lan.kill_node(before[0])
        self.lan.wait_for(lambda: self.ask(before[1], "put", "shape", "round") == "OK\n", "a write by two", 30, 0.2)
        after = self.lan.wait_for(lambda: (now := self.members()) and now[0] != before[0] and now,
                                  "a replacement", 90, 0.2)
        self.assertEqual((after[1], after[2]), (before[1], before[2]))
        self.assertEqual(self.ask(after[0], "get", "--consistency=s", "--prefix", "").split(),
                         ["colour", "green", "shape", "round"])
        self.assertEqual(self.ask(after[0], "member", "list").count(", started,"), 3)
