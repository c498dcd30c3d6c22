"""Tests that admins cannot lock themselves out, and that scripts can repeat `init` and `join`."""
import json
import unittest

import cluster as harness
from secured import SecuredCase


class Access(SecuredCase):
    joining = (("n2", "master"), ("n3", "agent"))

    def as_root_on(self, name, *words):
        return self.muster("token", "create", *words, "-c", self.directory / f"{name}.yaml", status=None)

    def test_the_last_admin_token_cannot_be_revoked_and_root_on_a_master_can_create_another(self):
        first, = [one["id"] for one in json.loads(self.ask("token", "list", "-o", "json").stdout)["tokens"]
                  if one["role"] == "admin"]
        self.ask("token", "create", "--role", "admin", "--ttl", "1m", status=0)
        self.assertIn("is the last admin token", self.ask("token", "revoke", first, status=1).stderr)
        self.assertIn("requires authentication", self.as_root_on("n3", "--role", "admin").stderr)
        self.assertRegex(self.as_root_on("n2", "--role", "admin").stdout, "^MUSTER-")  # n2 never had a token
        self.assertIn('"who":"root@n2"', (self.directory / "n2/audit.log").read_text())
        self.ask("token", "revoke", first, status=0)
        self.wait(lambda: self.ask("token", "list").returncode != 0, "the first token to be refused")
        made = self.as_root_on("n1", "--role", "admin")  # works although the admin.token file holds a revoked token
        (self.directory / "n1/identity/admin.token").write_text(made.stdout)
        self.wait(lambda: self.ask("token", "list").returncode == 0, "the new token to work")

    def test_a_join_token_is_created_through_a_worker(self):
        token = self.directory / "through-worker"
        token.touch(mode=0o600)
        token.write_text(self.wait(lambda: self.ask("token", "create", "--role", "agent", node="n3").stdout, "a token"))
        self.assertIn("n7 is an agent", self.join("n7", "agent", token).stdout)

    def test_init_and_join_succeed_again_unless_something_differs(self):
        def init(name, status):
            return self.muster("init", "--name", name, "--cluster", "prod", "--advertise", self.address("n1"),
                               "--data-dir", self.directory / "n1", "-c", self.directory / "n1.yaml", "-o", "json",
                               status=status)

        def files():
            return [path.read_bytes() for name in ("n1", "n3")
                    for path in (self.directory / f"{name}.yaml", self.directory / name / "identity/node.key")]
        before = files()
        self.assertIs(json.loads(init("n1", 0).stdout)["changed"], False)
        self.assertIn("name is n1, not other", init("other", 1).stderr)
        self.assertIn("nothing was changed", self.join("n3", "agent").stdout)
        self.assertIn("role is agent, not master", self.join("n3", "master", status=1).stderr)
        self.assertEqual(files(), before)

    def test_join_readmits_a_revoked_node(self):
        self.join("n8", "agent")
        self.ask("revoke", "n8", status=0)
        token = self.token("agent")
        self.wait(lambda: "has a new certificate" in self.join("n8", "agent", token).stdout, "n8 to be readmitted")
        self.start("n8")
        self.wait(lambda: "n8" in self.nodes(), "n8 to be registered")


class MissedRotation(SecuredCase):
    joining = (("n2", "agent"),)

    def test_join_readmits_a_node_that_does_not_know_the_new_ca(self):
        stale, old = self.token("agent"), self.authorities("n1")
        self.join("n3", "agent")  # n3 is not started, so it blocks the rotation
        self.ask("ca", "rotate", status=0)
        self.ask("revoke", "n3", status=0)
        self.wait(lambda: all(self.authorities(name) != old and self.authorities(name).count("BEGIN") == 1
                              for name in ("n1", "n2")), "the rotation to end", 60)
        self.assertIn("nothing was changed", self.join("n2", "agent", stale).stdout)
        self.assertIn("has a new certificate", self.join("n3", "agent").stdout)
        self.start("n3")
        self.wait(lambda: "n3" in self.nodes(), "n3 to be registered")


class Absent(unittest.TestCase):
    def test_labels_taints_and_a_cordon_outlast_any_absence(self):
        cluster = self.enterContext(harness.Cluster(masters=1, workers=4, label="absent"))
        with open(cluster.nodes["n1"].config, "a", encoding="utf-8") as config:
            config.write("membership: {forget_after: 1s}\n")
        cluster.start().wait_whole()
        for words in (("label", "n2", "disk=ssd"), ("taint", "n3", "gpu=yes:NoSchedule"), ("cordon", "n4")):
            cluster.muster("node", *words).check_returncode()
        for name in ("n2", "n3", "n4", "n5"):
            cluster.kill_node(name)
            cluster.wait_for(lambda name=name: cluster.node_records().get(name, {}).get("state") != "alive", name, 30)
        cluster.wait_for(lambda: "n5" not in cluster.node_records(), "the last to fail to be forgotten", 30, 0.1)
        nodes = cluster.start().wait_whole().node_records()
        self.assertEqual((nodes["n2"]["labels"]["disk"], nodes["n3"]["taints"], nodes["n4"]["maintenance"]),
                         ("ssd", ["gpu=yes:NoSchedule"], "cordoned"))


if __name__ == "__main__":
    unittest.main()
