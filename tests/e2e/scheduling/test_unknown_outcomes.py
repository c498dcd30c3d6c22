"""Tests that a run with an unknown outcome does not count as a success, and is not repeated."""
import json
import os
import unittest
import uuid

from configured import OwnCase


class UnknownOutcomes(OwnCase):
    def test_a_migration_that_died_with_its_agent_does_not_start_its_dependents(self):
        self.check_interrupted_migration(lambda cluster: None)

    @unittest.skipUnless(os.geteuid() == 0, "a mount namespace takes root")
    def test_a_migration_that_died_in_a_power_cut_does_not_start_its_dependents(self):
        def change_boot_id(cluster):
            boot_id, usual = self.here / "boot_id", cluster.command
            boot_id.write_text(f"{uuid.uuid4()}\n")
            script = f'mount --bind {boot_id} /proc/sys/kernel/random/boot_id && exec "$@"'
            cluster.command = lambda node: ["unshare", "--mount", "sh", "-c", script, "sh", *usual(node)]
        self.check_interrupted_migration(change_boot_id)

    def check_interrupted_migration(self, while_down):
        cluster = self.begin(1, 1)
        self.start(json.dumps({"name": "migrate", "command": ["/bin/sleep", "1h"], "constraints": ["node == n2"],
                               "restart": {"policy": "never"}}))
        cluster.apply(json.dumps({"name": "app", "command": ["/bin/sleep", "1h"], "after": ["migrate"]}))
        cluster.stop("n2")  # a clean stop ensures that the agent has stored the process
        cluster.kill_node("n2")
        while_down(cluster)
        cluster.start("n2")
        self.wait(lambda: "migrate" in [one["labels"].get("workload") for one in cluster.get("/v1/alerts")["alerts"]],
                  "an alert for the migration", 20)
        self.assertIn("migrate, which has not succeeded", self.muster("workloads", "app"))
        self.assertEqual(cluster.workload("app")["instances"], [])

    def restore(self, snapshot):
        node = self.cluster.nodes["n1"]
        self.cluster.stop("n1")
        for file in node.data.glob("consensus.db*"):
            file.unlink()
        self.cluster.muster("snapshot", "restore", snapshot, "-c", node.config, node=None, check=True)

    def test_a_restore_does_not_repeat_a_run_that_was_under_way(self):
        cluster = self.begin(1, 0)
        go_on = self.here / "go-on"
        cluster.apply(json.dumps({"name": "bill", "job": {}, "command": [
            "/bin/sh", "-c", f"echo ran >>{self.notes}; until [ -e {go_on} ]; do sleep 0.05; done"]}))
        self.wait(self.notes.read_text, "the run to begin")
        self.muster("snapshot", "save", self.here / "running.snap")
        go_on.touch()
        self.wait(lambda: not cluster.workload("bill")["instances"], "the run to end")
        self.restore(self.here / "running.snap")
        cluster.start("n1")
        self.wait(lambda: cluster.get("/v1/jobs/bill")["runs"][0]["state"] != "running", "the run to be settled")
        self.assertIn("it is not run again", self.muster("job", "runs", "bill"))
        self.assertEqual(self.notes.read_text(), "ran\n")

    def test_a_restore_adopts_instances_that_were_started_after_the_snapshot(self):
        cluster = self.begin(1, 1)

        def release(name, version):
            cluster.apply(json.dumps({"name": name, "command": ["/bin/sleep", "1h"], "constraints": ["node == n2"],
                                      "port": "auto", "env": {"V": version}, "update": {"minReady": "100ms"}}))

        def running():
            return {name: [(one["instance"], one["pid"]) for one in cluster.instances(name) if one["phase"] == "ready"]
                    for name in ("same", "newer") if len(cluster.instances(name)) == 1}
        for name in ("same", "newer"):
            release(name, "1")
        first = self.wait(lambda: cluster.settled("same") and cluster.settled("newer") and running(), "both to run")
        self.muster("snapshot", "save", self.here / "old.snap")
        self.muster("restart", "same")
        release("newer", "2")
        second = self.wait(lambda: all(running().get(name, []) not in ([], first[name]) for name in first) and
                           running(), "both to be replaced")
        self.restore(self.here / "old.snap")
        cluster.start("n1")
        self.wait(lambda: running() == second, "both to be adopted")
        self.assertNotIn("paused", self.muster("workloads", "same"))
        self.assertIn("paused", self.muster("workloads", "newer"))
        self.assertIn("apply those again", self.muster("events", "newer"))

    def test_a_restore_does_not_catch_up_on_a_missed_scheduled_run(self):
        cluster = self.begin(1, 0)
        cluster.apply(json.dumps({"name": "bill", "job": {"schedule": "0 0 * * *"},
                                  "command": ["/bin/sh", "-c", f"echo ran >>{self.notes}"]}))
        self.muster("snapshot", "save", self.here / "old.snap")
        usual = cluster.environment()
        next_day = {"LD_PRELOAD": str(cluster.binary.parent / "libother-clock.so"), "OTHER_CLOCK_SECONDS": "86400"}
        cluster.environment = lambda: {**usual, **next_day}
        self.restore(self.here / "old.snap")
        cluster.start("n1")
        run, = self.wait(lambda: cluster.get("/v1/jobs/bill")["runs"], "the time that has passed")
        self.assertEqual((run["state"], self.notes.read_text()), ("missed", ""))
