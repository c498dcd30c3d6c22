"""Tests that a release leaves no data behind and cuts no work off, and that a dry run predicts its result."""
import concurrent.futures
import json
import unittest

import cluster as harness
from configured import Configuring, variables

# Needs $1 seconds to stop, and only then stores its record. It notes the records that it finds at its start. All
# instances share the notes, so an overlap appears as two starts in a row, and a kill as a missing end.
STORE = """
records=$MUSTER_VOLUME_DATA/records
trap 'sleep $1; echo $RELEASE >>"$records"; echo end $MUSTER_NODE >>"$NOTES"; exit' TERM
echo start $MUSTER_NODE $(cat "$records") >>"$NOTES"
while :; do sleep 0.1; done
"""
SLEEP = ["/bin/sleep", "600"]
SHOP = {"stack": "shop"}


class Case(Configuring, unittest.TestCase):
    """Each test gets one master that runs no workloads, and two workers. Each worker has its own volume `data`."""

    def setUp(self):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=1, workers=2, label="releases"))
        for node in self.cluster.nodes.values():
            volume = node.directory / "volume"
            volume.mkdir()
            (volume / "records").touch()
            text = node.config.read_text().replace("\nnode:\n", f"\nnode:\n  volumes: {{data: {volume}}}\n")
            node.config.write_text(text + ("allow_workloads: false\n" if node.master else ""))
        self.cluster.start().wait_whole()

    def apply(self, documents, *options, **how):
        return self.muster("apply", "-f", self.write("release.json", json.dumps(documents)), *options, **how)

    def spec(self, name, release, command, **keys):
        return {"name": name, "command": command, "env": {"NOTES": str(self.notes), "RELEASE": release}, **keys}

    def lines(self):
        return self.notes.read_text().splitlines()

    def wait_lines(self, count):
        self.wait(lambda: len(self.lines()) >= count, f"{count} notes", 30)
        return self.lines()


class Data(Case):
    def store(self, release, name="db", seconds=1, **keys):
        return self.spec(name, release, ["/bin/sh", "-c", STORE, "store", str(seconds)], hostVolumes=["data"],
                         stopGracePeriod="30s", update=harness.AT_ONCE, **keys)

    def start_store(self, **keys):
        """Returns the node of the first release."""
        self.apply([self.store("1", **keys)], "--wait")
        return self.wait_lines(1)[0].split()[1]

    def assert_replaced_on_its_node(self, **keys):
        home = self.start_store(**keys)
        self.apply([self.store("2", **keys)], "--wait")
        self.assertEqual(self.wait_lines(3), [f"start {home}", f"end {home}", f"start {home} 1"])
        self.muster("restart", "db")
        self.assertEqual(self.wait_lines(5)[3:], [f"end {home}", f"start {home} 1 2"])

    def test_a_release_and_a_restart_end_the_old_process_first_and_keep_its_node(self):
        self.assert_replaced_on_its_node(port="auto")

    def test_a_release_and_a_restart_keep_the_node_of_an_exclusive_process(self):
        self.assert_replaced_on_its_node(port="auto", exclusive=True, lease="6s")

    def assert_waits_for_its_drained_node(self, **keys):
        home = self.start_store(**keys)
        self.muster("node", "drain", home, "--deadline", "1s")
        self.wait(lambda: not self.cluster.processes("db", home), "the process to exit")
        self.wait(lambda: f"its data is on {home}" in self.muster("workloads", "db"), "the reason for the wait")
        self.assertEqual(self.cluster.instances("db"), [])
        self.muster("node", "uncordon", home)
        self.assertEqual(self.wait_lines(3), [f"start {home}", f"end {home}", f"start {home} 1"])

    def test_a_drained_process_starts_nowhere_else_and_returns_after_uncordon(self):
        self.assert_waits_for_its_drained_node(port="auto")

    def test_a_drained_exclusive_process_starts_nowhere_else_and_returns_after_uncordon(self):
        self.assert_waits_for_its_drained_node(port="auto", exclusive=True, lease="6s")

    def test_a_switchover_without_demote_grants_a_grace_period_that_is_longer_than_the_lease(self):
        promote = ["/bin/sh", "-c", 'echo promote $MUSTER_NODE >>"$NOTES"']
        self.apply([self.store("1", seconds=6, lease="4s", group={"prefer": "n2", "promote": promote})], "--wait")
        self.assertCountEqual(self.wait_lines(3), ["start n2", "start n3", "promote n2"])
        self.muster("group", "switch", "db", "n3")
        first, *rest = self.wait_lines(6)[3:]
        self.assertEqual((first, sorted(rest)), ("end n2", ["promote n3", "start n2 1"]))

    def test_a_renamed_exclusive_workload_starts_after_the_pruned_one_has_ended(self):
        keys = {"seconds": 2, "exclusive": True, "lease": "6s", "labels": SHOP}
        self.start_store(name="old", **keys)
        self.apply([self.store("2", name="new", **keys)], "--prune", "stack=shop", "--wait")
        self.assertEqual([line.split()[0] for line in self.wait_lines(3)], ["start", "end", "start"])
        self.assertEqual([one.workload for one in self.cluster.processes()], ["new"])


class Pipelines(Case):
    def migration(self, release, script):
        script = f'echo start $RELEASE >>"$NOTES"; {script}; echo end $RELEASE >>"$NOTES"'
        return self.spec("migrate", release, ["/bin/sh", "-ec", script], job={"retries": 0})

    def app(self, release, **keys):
        return self.spec("app", release, SLEEP, **{"update": harness.AT_ONCE, **keys})

    def runs(self):
        return [one["state"] for one in self.cluster.get("/v1/jobs/migrate")["runs"]]

    def releases(self):
        return [variables(one.pid)["RELEASE"] for one in self.cluster.processes("app")]

    def test_a_second_apply_lets_the_running_migration_finish_and_then_runs_its_own(self):
        script = 'until test -e "$NOTES.go"; do sleep 0.05; done'
        self.apply([self.migration("1", script)])
        self.wait_lines(1)
        self.apply([self.migration("2", script)])
        self.wait(lambda: "run 2 starts when run 1 has ended" in self.muster("workloads", "migrate"), "run 2 to wait")
        self.write("notes.go", "")
        self.wait(lambda: self.runs() == ["succeeded", "succeeded"], "both runs to succeed")
        self.assertEqual(self.lines(), ["start 1", "end 1", "start 2", "end 2"])

    def test_apply_wait_fails_if_a_later_apply_replaces_its_revision(self):
        self.apply([self.app("1")], "--wait")
        never_ready = self.app("2", readiness={"exec": {"command": ["/bin/false"]}})
        with concurrent.futures.ThreadPoolExecutor() as threads:
            replaced = threads.submit(self.apply, [never_ready], "--wait", status=1)
            self.wait(lambda: "2" in self.releases(), "the second release to start")
            self.apply([self.app("3")], "--wait")
            self.assertIn("revision 2 of app was not rolled out: revision 3 has replaced it", replaced.result())
        self.wait(lambda: self.releases() == ["3"], "only the third release to run")

    def test_retry_runs_a_failed_migration_again_and_the_wait_does_not_count_against_the_deadline(self):
        keys = {"after": ["migrate"], "update": {**harness.AT_ONCE, "deadline": "4s"}}
        self.apply([self.migration("1", "true"), self.app("1", **keys)], "--wait")
        second = [self.migration("2", 'test -e "$NOTES.repaired"; sleep 6'), self.app("2", **keys)]
        self.assertIn("run 2 of migrate has failed", self.apply(second, "--wait", status=1))
        self.wait(lambda: "it starts after migrate, which has not succeeded" in
                  self.run_muster("rollout", "status", "app").stdout, "the rollout to say what it waits for")
        self.write("notes.repaired", "")
        self.apply(second)
        self.assertEqual((self.runs(), self.releases()), (["succeeded", "failed"], ["1"]))
        self.apply(second, "--retry")
        self.wait(lambda: self.releases() == ["2"], "the second release to replace the first", 30)
        self.assertEqual(self.lines(), ["start 1", "end 1", "start 2", "start 2", "end 2"])
        self.assertEqual(self.cluster.workload("app")["revision"], 2)


class DryRuns(Case):
    """n1 is the master. The agent of n2 forwards the request to it."""
    DB = {"name": "db", "command": SLEEP, "replicas": 0, "labels": SHOP}
    APP = {**DB, "name": "app", "after": ["db"]}
    GATEWAY = {"kind": "Check", "name": "gateway", "file": {"path": "/"}}

    def stored(self):
        return ({name: one["revision"] for name, one in self.cluster.workloads("n1").items()},
                [one["name"] for one in self.cluster.get("/v1/checks", "n1")["checks"]])

    def test_a_dry_run_refuses_what_apply_refuses_with_the_same_message(self):
        self.apply([self.DB, self.APP, self.GATEWAY])
        before = self.stored()
        for documents, options, problem in (
                ([{**self.GATEWAY, "name": "behind", "dependsOn": ["gatewya"]}], (), "behind depends on gatewya"),
                ([self.APP], ("--prune", "stack=shop"), "after: app needs db, which would be pruned")):
            with self.subTest(problem):
                refusal = self.apply(documents, *options, status=1)
                self.assertIn(problem, refusal)
                for node in ("n1", "n2"):
                    self.assertEqual(self.apply(documents, *options, "--dry-run", status=1, node=node), refusal)
                self.assertEqual(self.stored(), before)

    def test_a_dry_run_accepts_what_apply_accepts_and_changes_nothing(self):
        self.apply([self.DB, self.APP, {**self.DB, "name": "old"}])
        before = self.stored()
        documents = [self.DB, {**self.APP, "env": {"RELEASE": "2"}},
                     {**self.GATEWAY, "name": "behind", "dependsOn": ["gateway"]}, self.GATEWAY]
        for node in ("n1", "n2"):
            shown = self.apply(documents, "--prune", "stack=shop", "--dry-run", node=node)
            self.assertCountEqual([line for line in shown.splitlines() if line.startswith(("workload ", "check "))], [
                "workload db would stay as it is", "workload app would change", "workload old would be deleted",
                "check behind would be created", "check gateway would be created"])
        self.assertEqual(self.stored(), before)
        self.apply(documents, "--prune", "stack=shop")
        self.wait(lambda: self.stored() == ({"db": 1, "app": 2}, ["behind", "gateway"]), "the predicted changes")


if __name__ == "__main__":
    unittest.main()
