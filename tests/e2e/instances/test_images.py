"""Tests that a revision runs one build of its image, and that the volumes of an image pass to the next instance."""
import json
import unittest

import cluster as harness
from configured import Configuring
from fake_podman import FakePodman

REPOSITORY = "registry.test/shop"
LATEST = f"{REPOSITORY}:latest"
WITH_VOLUME = {"Config": {"Volumes": {"/data": {}}}}


class ImageCase(Configuring, unittest.TestCase):
    """Two nodes that use one registry."""

    def setUp(self):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=1, workers=1, label="images"))
        self.registry, self.podmans = {}, {}
        for name, node in self.cluster.nodes.items():
            self.podmans[name] = FakePodman(node.directory / "podman.sock")
            self.podmans[name].registry = self.registry
            self.addCleanup(self.podmans[name].close)
        self.cluster.start().wait_whole()

    def push(self, build, **image):
        digest = f"sha256:{build}"
        self.registry[LATEST] = self.registry[f"{REPOSITORY}@{digest}"] = {"Id": build, "Digest": digest, **image}

    def apply(self, *options, **keys):
        spec = {"name": "shop", "driver": "podman", "image": LATEST, "command": ["sleep", "600"], **keys}
        if "job" not in keys:
            spec["update"] = harness.AT_ONCE
        self.muster("apply", "-f", self.write("shop.yaml", json.dumps(spec)), *options)

    def containers(self):
        return [one for podman in self.podmans.values() for one in podman.running("shop")]

    def settled(self, count, replacing=()):
        """Waits for `count` ready containers, of which none is in `replacing`, and returns them."""
        def found():
            workload, running = self.cluster.workload("shop"), self.containers()
            is_settled = workload["ready"] == len(workload["instances"]) == len(running) == count
            is_rolling = (workload["rollout"] or {}).get("under_way")
            return is_settled and not is_rolling and not set(running) & set(replacing) and running
        return self.wait(found, f"{count} new containers")


class Builds(ImageCase):
    def assert_builds(self, containers, build):
        self.assertEqual({one.order["image"] for one in containers}, {build})

    def test_only_a_restart_takes_a_new_build_and_a_rollback_returns_to_the_old_one(self):
        self.push("one")
        self.apply("--wait")
        self.push("two")
        self.muster("scale", "shop", 2)
        self.assert_builds(scaled := self.settled(2), "one")
        self.assertTrue(all(podman.running() for podman in self.podmans.values()))
        self.apply("--wait", replicas=2, env={"COLOUR": "blue"})
        self.assert_builds(changed := self.settled(2, scaled), "one")
        self.muster("restart", "shop")
        self.assert_builds(restarted := self.settled(2, changed), "two")
        self.muster("rollout", "revert", "shop")
        self.assert_builds(self.settled(2, restarted), "one")

    def test_nodes_with_different_cached_builds_run_the_same_one(self):
        for name, podman in self.podmans.items():
            self.push(name)
            podman.images[f"{REPOSITORY}:1"] = self.registry[LATEST]
        self.apply(image=f"{REPOSITORY}:1", replicas=2)
        self.wait(lambda: len({one.order["image"] for one in self.settled(2)}) == 1, "one build on both nodes")

    def test_the_cached_build_starts_while_the_registry_is_down(self):
        self.push("one")
        self.apply("--wait", constraints=["node == n2"])
        before = self.settled(1)
        self.registry.update(dict.fromkeys(self.registry, "connection refused"))
        self.muster("restart", "shop")
        self.assert_builds(self.settled(1, before), "one")

    def test_a_node_with_another_local_build_refuses_to_run_it(self):
        image = "localhost/shop:latest"
        for name, podman in self.podmans.items():
            podman.images[image] = {"Id": name, "Digest": f"sha256:{name}", "RepoTags": [image]}
        self.apply("--wait", image=image)
        first, = self.cluster.instances("shop")
        self.muster("scale", "shop", 2)
        why = f"runs the build {first['node']}, which this node neither has nor can pull"
        self.wait(lambda: any(why in event["text"] for event in self.cluster.events()), "the refusal")
        self.assert_builds(self.settled(2), first["node"])

    def test_the_next_node_prefetches_the_build_of_the_revision(self):
        self.push("one")
        self.podmans["n1"].images[LATEST] = self.registry[LATEST]
        self.push("two")
        self.muster("node", "cordon", "n1")
        self.apply("--wait", prefetch=True)
        self.assert_builds(self.settled(1), "two")
        self.muster("node", "uncordon", "n1")
        self.wait(lambda: any(one.get("Id") == "two" for one in self.podmans["n1"].images.values()), "the prefetch")

    def test_an_exclusive_instance_is_not_stopped_for_a_node_that_lacks_its_build(self):
        image = "localhost/shop:latest"
        for name, podman in self.podmans.items():
            podman.images[image] = {"Id": name, "Digest": f"sha256:{name}", "RepoTags": [image]}
        self.apply("--wait", image=image, exclusive=True)
        before, (first,) = self.settled(1), self.cluster.instances("shop")
        self.muster("node", "drain", first["node"])
        self.wait(lambda: "neither has nor can pull" in self.muster("why", "workload", "shop"), "the refusal")
        self.assertEqual(self.containers(), before)
        self.assertEqual([one["instance"] for one in self.cluster.instances("shop")], [first["instance"]])


class Volumes(ImageCase):
    @staticmethod
    def volumes(containers):
        return {one.order["env"]["MUSTER_INDEX"]: one.order["volumes"][0]["Name"] for one in containers}

    def test_each_replica_keeps_its_volume_through_a_release_and_a_restart_of_the_agent(self):
        self.push("one", **WITH_VOLUME)
        keys = {"replicas": 2, "constraints": ["node == n2"]}
        self.apply("--wait", **keys)
        first = self.settled(2)
        self.assertEqual(len(set(self.volumes(first).values())), 2)
        self.apply("--wait", env={"RELEASE": "2"}, **keys)
        self.assertEqual(self.volumes(second := self.settled(2, first)), self.volumes(first))
        self.cluster.kill_agent("n2")
        self.cluster.start("n2").wait_whole()
        self.apply("--wait", env={"RELEASE": "3"}, **keys)
        self.assertEqual(self.volumes(self.settled(2, second)), self.volumes(first))

    def test_a_release_stays_on_the_node_with_the_volume(self):
        self.push("one", **WITH_VOLUME)
        self.apply("--wait")
        first = self.settled(1)
        self.apply("--wait", env={"RELEASE": "2"})
        self.assertEqual(self.volumes(self.settled(1, first)), self.volumes(first))

    def test_a_job_keeps_no_volume(self):
        self.push("one", **WITH_VOLUME)
        self.apply(job={})
        container, = self.wait(self.containers, "its container")
        self.assertNotIn("volumes", container.order)


if __name__ == "__main__":
    unittest.main()
