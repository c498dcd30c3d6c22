"""Tests that an agent shuts down without disruption, both to leave (SIGINT) and to restart (SIGUSR1)."""
import os
import signal
import subprocess
import time
import unittest

import cluster as harness
import speed


class Shutdown(unittest.TestCase):
    def cluster(self, extra="", **size):
        made = harness.Cluster(label="parting", **size)
        self.addCleanup(made.close)
        for node in made.nodes.values():
            text = node.config.read_text()
            assert "node:\n" in text, text
            node.config.write_text(text.replace("node:\n", "node:\n" + extra, 1))
        return made.start().wait_whole()

    def stop_agent(self, made, name, how):
        node = made.nodes[name]
        node.wanted = False
        node.agent.send_signal(how)
        self.assertEqual(node.agent.wait(60 * harness.SCALE), 0)

    def start(self, made, node, before=None, **environment):
        """Starts an agent like Cluster.start(). `before` runs in the child process before exec."""
        with open(node.log, "wb") as log:
            node.agent = subprocess.Popen(  # pylint: disable=subprocess-popen-preexec-fn
                made.command(node), stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                env={**made.environment(), **environment}, preexec_fn=before)

    def restarting(self):
        """Starts three agents and stops the one with the only instance for a restart. Returns (cluster, node)."""
        made = self.cluster(masters=1, workers=2)
        made.apply(made.spec(replicas=1, constraints=["node != n1"]))
        made.wait_whole()
        (instance,) = made.instances("web")
        self.stop_agent(made, instance["node"], signal.SIGUSR1)
        return made, made.nodes[instance["node"]]

    def test_an_agent_that_gets_sigint_at_startup_hands_its_instances_over(self):
        made, node = self.restarting()

        def queue_sigint():  # the mask and the pending signal survive exec
            signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
            os.kill(os.getpid(), signal.SIGINT)
        with harness.Sampler(made, "web") as seen:
            self.start(made, node, queue_sigint)
            self.assertEqual(node.agent.wait(60 * harness.SCALE), 0, made.tail())
            made.wait_for(lambda: made.settled("web"), "the instance to have moved", 20)
        self.assertEqual(seen.fewest_ready(), 1, seen.samples)
        self.assertNotEqual(made.instances("web")[0]["node"], node.name)

    def test_an_agent_that_gets_sigint_while_it_waits_for_its_address_stops_its_instances(self):
        made, node = self.restarting()
        (instance,) = made.processes("web", node.name)
        node.config.write_text(made.config_text(node, listen="192.0.2.77") + "insecure: true\n")
        for how, left in ((signal.SIGTERM, True), (signal.SIGUSR1, True), (signal.SIGINT, False)):
            self.start(made, node, NOTIFY_SOCKET=str(made.directory / "nobody"))  # as under systemd
            made.wait_for(lambda: "192.0.2.77" in node.log.read_text(), "it to wait", 20)
            self.stop_agent(made, node.name, how)
            self.assertEqual(instance in made.processes("web", node.name), left, made.tail(node.name))

    @speed.limited
    def test_the_instances_of_a_leaving_agent_are_replaced_before_they_stop(self):
        made = self.cluster(masters=1, workers=2)
        made.apply(made.spec(replicas=1, arguments=("--ready-after-ms", 700), constraints=["node != n1"]))
        made.wait_whole()
        for _ in range(2):  # the instance moves to the other worker and back
            (instance,) = made.instances("web")
            with harness.Sampler(made, "web") as seen:
                self.stop_agent(made, instance["node"], signal.SIGINT)
                made.wait_for(lambda: made.settled("web"), "the instance to have moved", 20)
            self.assertEqual(seen.fewest_ready(), 1, seen.samples)
            both = [at for at, _, ready in seen.samples if ready is not None and len(ready) > 1]
            speed.below(self, both[-1] - both[0] if both else 0, 0.5 * harness.SCALE, "seconds with both ready")
            self.assertEqual(made.node_records()[instance["node"]]["state"], "left")
            self.assertNotEqual(made.instances("web")[0]["node"], instance["node"])
            made.start(instance["node"])
            made.wait_whole()
        made.wait_event("node-leaving", 0)

    def test_an_instance_that_no_other_node_can_run_does_not_delay_leaving(self):
        made = self.cluster(masters=1, workers=1)
        made.apply(made.spec(replicas=1, constraints=["node == n2"]))
        made.wait_whole()
        self.stop_agent(made, "n2", signal.SIGINT)
        self.assertFalse(made.processes("web"))

    def test_the_cluster_waits_for_a_restarting_agent_even_if_it_is_the_coordinator(self):
        made = self.cluster("  return_within: 6s\n", masters=3, workers=1)
        made.apply(made.spec(replicas=4))
        made.wait_whole()
        before = {instance["instance"]: instance["pid"] for instance in made.instances("web")}
        since = made.last_event()
        for name in ("n4", made.coordinator()):
            self.stop_agent(made, name, signal.SIGUSR1)
            made.wait_for(lambda gone=name: made.members("n4" if gone != "n4" else "n1")[gone]["state"]
                          == "failed", "membership to miss it", 10)
            made.wait_for(made.coordinator, "a coordinator", 10)
            self.assertEqual(made.node_records(made.coordinator())[name]["parting"], "restarting")
            self.assertIn("restarting", made.muster("nodes", node=made.coordinator()).stdout)
            made.start(name)
            made.wait_for(lambda back=name: not made.node_records(made.coordinator())[back]["parting"],
                          "it to be registered", 10)
        self.assertEqual({instance["instance"]: instance["pid"] for instance in made.instances("web")}, before)
        self.assertNotIn("node-failed", {event["kind"] for event in made.events(since)})

    def test_the_instances_of_an_agent_that_does_not_return_in_time_are_replaced(self):
        made = self.cluster("  return_within: 3s\n", masters=1, workers=2)
        made.apply(made.spec(replicas=1, constraints=["node != n1"]))
        made.wait_whole()
        (instance,) = made.instances("web")
        began = time.monotonic()
        self.stop_agent(made, instance["node"], signal.SIGUSR1)
        made.wait_for(lambda: any(one["node"] != instance["node"] for one in made.instances("web")),
                      "the instance to be replaced", 20)
        self.assertGreater(time.monotonic() - began, 3)
