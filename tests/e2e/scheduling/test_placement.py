"""Tests the placement keys: where instances run, when they start, and which of two duplicates is kept."""
import json
import shutil
import unittest

import cluster as harness

WORKERS = ["n2", "n3", "n4"]
SLEEP = ["/bin/sleep", "1000"]


class Placement(unittest.TestCase):
    """One master that runs no workloads, and three workers with one CPU each. n3 has the volume pg-data. n4 declares
    that volume too, but lacks its directory.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = cluster = harness.Cluster(masters=1, workers=3, label="placement")
        cls.addClassCleanup(cluster.close)
        for node in cluster.nodes.values():
            text = cluster.config_text(node) + ("allow_workloads: false\n" if node.master else "resources: {cpu: 1}\n")
            if node.name in ("n3", "n4"):
                text = text.replace("\nnode:\n", f"\nnode:\n  volumes: {{pg-data: {node.directory}/pg}}\n")
            node.config.write_text(text)
        cls.volume = cluster.nodes["n3"].directory / "pg"
        cls.volume.mkdir()
        cluster.start().wait_whole(30)

    def setUp(self):
        self.cluster.restore()

    def text(self, name, **keys):
        return self.cluster.spec(name, **{"replicas": 1, "port": None, "command": SLEEP, "readiness": None,
                                          "liveness": None, **keys})

    def apply(self, name, **keys):
        self.cluster.apply(self.text(name, **keys))

    def settle(self, name):
        self.cluster.wait_for(lambda: self.cluster.settled(name) and not self.cluster.workload(name)["waiting"],
                              f"{name} to be as wanted", 20, 0.02)

    def start(self, name, **keys):
        self.apply(name, **keys)
        self.settle(name)

    def where(self, name):
        """Returns the node of each instance's process. A probe has no instance ID."""
        return sorted(process.node for process in self.cluster.processes(name) if process.instance)

    def waits(self, name, words):
        self.cluster.wait_for(lambda: words in (self.cluster.workload(name)["waiting"] or ""),
                              f"{name} to wait with \"{words}\"", 20, 0.02)

    def unplaceable(self, name):
        return self.cluster.wait_for(lambda: self.cluster.workload(name)["unplaceable"], f"no node to take {name}")

    def refused(self, name, **keys):
        path = self.cluster.directory / "refused.yaml"
        path.write_text(self.text(name, **keys))
        done = self.cluster.muster("apply", "-f", path)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr

    def test_reschedule_moves_an_instance_at_most_max_times(self):
        self.apply("job", command=["/bin/false"], restart={"initialDelay": "50ms", "maxDelay": "50ms"},
                   reschedule={"after": 2, "within": "10m", "max": 1})
        last = self.cluster.wait_for(
            lambda: [one for one in self.cluster.workload("job")["instances"]
                     if one["failed"] and one["given_up_on"]],
            "the instance to be given up on a second node", 20, 0.02)[0]
        self.assertEqual(last["why"], "given up after 2 restarts: exit 1")
        self.assertFalse(last["moving"])
        self.assertEqual(len({last["node"], *last["given_up_on"]}), 2)
        self.assertIn("remove one of the two", self.refused("job", restart={"attempts": 1}, reschedule={"after": 2}))
        self.assertIn("has no after", self.refused("job", reschedule={"max": 2}))

    def test_on_return_decides_which_of_two_instances_is_kept(self):
        cluster = self.cluster
        rules = {"keep-replacement": False, "keep-original": True, "best-score": True, "longest-running": True,
                 "default": True}
        for rule in rules:
            self.start(rule, **{"onReturn": rule} if rule != "default" else {}, affinity=["node == n2"])
        self.start("bound", constraints=["node == n2"])
        before = {name: cluster.processes(name) for name in (*rules, "bound")}
        cluster.kill_agent("n2")
        cluster.wait_for(lambda: all(len(cluster.processes(rule)) == 2 for rule in rules), "replacements", 20, 0.02)
        cluster.start("n2").wait_whole()
        for rule, original in rules.items():
            self.assertEqual(cluster.processes(rule) == before[rule], original, rule)
        self.assertEqual(cluster.processes("bound"), before["bound"])
        self.assertEqual(cluster.muster("why", "workload", "bound").stdout.count(" placed: "), 1)
        self.assertIn("onReturn is keep-original", cluster.muster("why", "workload", "keep-original").stdout)
        self.start("keep-original", onReturn="keep-original", command=["/bin/sleep", "2000"], update=harness.AT_ONCE)
        self.assertEqual([one.command for one in cluster.processes("keep-original")], ["/bin/sleep 2000"])
        self.assertIn("expected keep-replacement, keep-original", self.refused("web", onReturn="newest"))

    def test_a_higher_priority_preempts_the_lowest_which_returns_when_there_is_room(self):
        cluster = self.cluster
        most = {"cpu": "600m"}
        self.start("batch", resources=most, restart={"policy": "never"})
        self.start("web", replicas=2, resources=most, priority=5)
        web, room = cluster.processes("web"), self.where("batch")
        self.start("db", resources=most, priority=9)
        self.assertEqual((self.where("db"), self.where("batch")), (room, []))
        self.assertIn("makes room for db", cluster.muster("why", "workload", "batch").stdout)
        self.apply("equal", resources=most, priority=5)
        self.assertIn("n2: cpu: 600m wanted, 600m of 1000m are reserved", self.unplaceable("equal"))
        self.assertEqual(cluster.processes("web"), web)
        cluster.remove("equal")
        cluster.remove("db")
        self.settle("batch")

    def test_binpack_and_affinity_place_instances_together(self):
        self.start("db", constraints=["node == n3"])
        self.start("web", replicas=2, affinity=["workload == db"])
        self.start("packed", replicas=2, strategy="binpack")
        self.start("spread", replicas=3, strategy="spread")
        self.assertEqual(self.where("web") + self.where("packed"), ["n3"] * 4)
        self.assertEqual(self.where("spread"), WORKERS)

    def test_anti_affinity_applies_in_both_directions_and_does_not_block_a_rollout(self):
        cluster = self.cluster
        self.start("db", replicas=3, antiAffinity=["db", "batch"])
        before = cluster.processes("db")
        self.apply("batch")
        self.assertIn("antiAffinity keeps the two apart", self.unplaceable("batch")[1])
        self.start("db", replicas=3, antiAffinity=["db", "batch"], env={"V": "2"}, update=harness.AT_ONCE)
        self.assertEqual(self.where("db"), WORKERS)
        self.assertFalse(set(before) & set(cluster.processes("db")))
        self.start("db", replicas=2, antiAffinity=["db", "batch"], env={"V": "2"}, update=harness.AT_ONCE)
        self.settle("batch")
        self.assertEqual(sorted(self.where("db") + self.where("batch")), WORKERS)

    def test_a_restart_keeps_the_nodes_of_an_exclusive_workload_and_of_a_group_that_fills_all_nodes(self):
        cluster = self.cluster
        kinds = {"one": {"exclusive": True, "port": 8080}, "db": {"replicas": 3, "group": {"standbys": 2}}}
        for name, keys in kinds.items():
            self.start(name, lease="6s", update=harness.AT_ONCE, **keys)
            before, nodes = cluster.processes(name), self.where(name)
            self.assertEqual(cluster.muster("restart", name).returncode, 0)
            cluster.wait_for(lambda: not set(before) & set(cluster.processes(name)), "old instances to exit", 30, 0.02)
            self.settle(name)
            self.assertEqual(self.where(name), nodes)

    def test_a_volume_binds_a_workload_to_the_node_that_has_its_directory(self):
        cluster = self.cluster
        self.assertIn("/pg is no directory", cluster.nodes["n4"].log.read_text())
        self.assertEqual(cluster.node_records()["n3"]["volumes"], {"pg-data": str(self.volume)})
        self.assertRegex(cluster.muster("nodes").stdout, r"\nn3 .* keeper +pg-data")
        self.assertNotIn("NO FENCER", cluster.muster("status").stdout)
        self.start("db", hostVolumes=["pg-data"],
                   command=["/bin/sh", "-c", 'touch "${MUSTER_VOLUME_PG_DATA:?}/copy"; exec sleep 1000'],
                   postStart=["/bin/sh", "-c", 'touch "${MUSTER_VOLUME_PG_DATA:?}/hook"'],
                   readiness={"exec": {"command": ["/bin/sh", "-c", 'test -e "$MUSTER_VOLUME_PG_DATA/copy"']},
                              "periodSeconds": 0.1})
        self.assertEqual(sorted(path.name for path in self.volume.iterdir()), ["copy", "hook"])
        cluster.kill_node("n3")
        self.assertIn("n4: it does not have the volume pg-data", self.unplaceable("db"))
        self.addCleanup(cluster.kill_node, "n3")
        self.addCleanup(self.volume.rename(self.volume.with_name("away")).rename, self.volume)
        cluster.start("n3")
        cluster.wait_for(lambda: "n3: it does not have the volume pg-data" in self.unplaceable("db"), "that of n3", 20)
        self.assertEqual(self.where("db"), [])
        self.volume.mkdir()  # as if its disk were mounted late
        self.addCleanup(shutil.rmtree, self.volume)
        self.settle("db")
        self.assertEqual(self.where("db"), ["n3"])

    def test_after_waits_for_a_ready_instance_and_for_a_job_to_succeed(self):
        ready, migrated = self.cluster.directory / "ready", self.cluster.directory / "migrated"
        self.apply("web", after=["db", "migrate"])
        self.waits("web", "after db, which is not applied")
        self.assertIn("neither could ever start", self.refused("db", after=["web"]))
        self.apply("db", readiness={"exec": {"command": ["/bin/test", "-e", str(ready)]}, "periodSeconds": 0.1})
        self.waits("web", "after db, which has no ready instance")
        self.start("migrate", restart={"policy": "never"},
                   command=["/bin/sh", "-c", f"until test -e {json.dumps(str(migrated))}; do sleep 0.05; done"])
        ready.touch()
        self.waits("web", "after migrate, which has not succeeded")
        self.assertEqual(self.cluster.workload("web")["instances"], [])
        migrated.touch()
        self.settle("web")


class PowerCut(unittest.TestCase):
    def test_an_instance_waits_for_the_node_with_its_data_which_boots_last(self):
        with harness.Cluster(masters=1, workers=3, label="power") as cluster:
            for node in cluster.nodes.values():
                text = cluster.config_text(node) + ("allow_workloads: false\n" if node.master else "")
                node.config.write_text(text.replace("\nnode:\n", f"\nnode:\n  volumes: {{data: {node.directory}}}\n"))
            cluster.start().wait_whole(30)
            cluster.apply(cluster.spec("db", replicas=1, hostVolumes=["data"]))
            cluster.wait_for(lambda: cluster.settled("db"), "db to run")
            home = cluster.instances("db")[0]["node"]
            cluster.kill_node(*cluster.nodes)
            cluster.start(*(name for name in cluster.nodes if name != home))
            cluster.wait_for(lambda: any(f"its data is on {home}" in why
                                         for why in cluster.workload("db")["unplaceable"]), "db to wait", 60)
            self.assertEqual(cluster.processes("db"), [])
            cluster.start(home)
            cluster.wait_for(lambda: cluster.processes("db") and cluster.settled("db"), "db to run again", 30)
            self.assertEqual([one.node for one in cluster.processes("db")], [home])
            since = cluster.last_event()
            cluster.kill_node(home)
            cluster.wait_event("node-failed", since, timeout=20)
            self.assertEqual(cluster.processes("db"), [])
            cluster.muster("node", "forget", home, check=True)
            cluster.wait_for(lambda: cluster.processes("db"), "db to move", 30)


if __name__ == "__main__":
    unittest.main()
