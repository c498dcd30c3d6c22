"""Tests that two clusters with the same name stay separate when they meet, and that nodes can change their address."""
import os
import re
import signal
import time
import unittest

import cluster as harness
import speed
from secured import SecuredCase


class TwoClusters(unittest.TestCase):
    """A production cluster and a larger staging cluster. Both are plain, have the same name, and have nodes n1 and
    n2.
    """

    def setUp(self):
        self.production = harness.Cluster(masters=1, workers=1, label="production")
        self.addCleanup(self.production.close)
        self.staging = harness.Cluster(masters=1, workers=4, label="staging")
        self.addCleanup(self.staging.close)
        self.staging.name = self.production.name
        for node in self.staging.nodes.values():
            node.config.write_text(self.staging.config_text(node))

    def seed(self, node, of):
        """Adds the first node of the cluster `of` to the node's `join` list."""
        address = of.nodes["n1"].address
        text = node.config.read_text()
        node.config.write_text(text.replace("join:\n", f"join:\n  - {address}:{harness.GOSSIP}\n"))

    def addresses(self, cluster, name):
        """Returns {name: address} of the members that the agent sees as alive or suspect."""
        return {member["name"]: member["address"] for member in cluster.members(name).values()
                if member["state"] in ("alive", "suspect")}

    def alone(self, cluster, names):
        """Returns whether each of these agents sees exactly these agents, at their correct addresses."""
        whole = {name: f"{cluster.nodes[name].address}:{harness.GOSSIP}" for name in names}
        return all(self.addresses(cluster, name) == whole for name in names)

    def formed(self, cluster, names):
        """Waits until each agent knows its cluster ID, and then has probed all others twice and so knows their IDs
        too.
        """
        cluster.wait_for(lambda: all(cluster.status(name)["cluster_id"] for name in names), "an id for all", 20)

        def probed():
            return {name: int(re.search(r"(?m)^muster_gossip_probes_total (\d+)", harness.request(
                cluster.nodes[name].address, "GET", "/metrics").body.decode())[1]) for name in names}
        before = probed()
        cluster.wait_for(lambda: all(now >= before[name] + 2 * len(names) for name, now in probed().items()),
                         "all to probe all", 20)

    def no_strangers(self, cluster, newcomer):
        """Asserts that a new node that contacts both clusters brings no member of the other cluster into this one."""
        own = {f"{node.address}:{harness.GOSSIP}" for node in [*cluster.nodes.values(), newcomer]}
        for name in cluster.nodes:
            self.assertLessEqual(set(self.addresses(cluster, name).values()), own)
        return True

    def undisturbed(self, cluster, since):
        kinds = {event["kind"] for event in cluster.events(since)
                 if event["subject"] != "node/n5"}  # the test restarts n5
        self.assertFalse(kinds & {"node-failed", "node-left", "node-suspected"}, kinds)
        for node in cluster.nodes.values():
            self.assertTrue(not node.wanted or node.alive(), cluster.tail(node.name))

    def test_a_node_whose_join_names_the_other_cluster_joins_its_own(self):
        production, staging = self.production, self.staging
        late = staging.nodes["n5"]
        self.seed(late, production)
        production.start().wait_whole()
        early = [name for name in staging.nodes if name != "n5"]
        staging.start(*early)
        staging.wait_for(lambda: staging.coordinator() and self.alone(staging, early),
                         "staging to be whole", 20)
        self.formed(production, ["n1", "n2"])
        self.formed(staging, early)
        since = {cluster: cluster.last_event() for cluster in (production, staging)}
        staging.start("n5")
        staging.wait_for(lambda: self.no_strangers(production, late) and staging.whole(),
                         "staging to be whole", 20, 0.02)
        # n5 keeps contacting the addresses in `join`. Production logs that for its operator, and does nothing else.
        # The node that hears its cluster ID first logs it, and the other then sees that n5 has left.

        def warnings():
            return max(([line for line in node.log.read_text().splitlines() if "belongs to another cluster" in line]
                        for node in production.nodes.values()), key=len)
        for _ in range(2):
            said = production.wait_for(warnings, "production to say so", 15)
            late.agent.send_signal(signal.SIGTERM)  # on every later start, n5 already knows its cluster ID
            late.agent.wait(10 * harness.SCALE)
            staging.start("n5")
            staging.wait_whole(20)
        self.assertEqual(len(said), 1, said)
        for part in ("n5", production.name, production.status("n1")["cluster_id"]):
            self.assertIn(part, said[0])
        # Until n5 knew its cluster, it was a new member of both, and it spread the gossip that it had received.
        production.wait_for(lambda: self.alone(production, ["n1", "n2"]), "the separation", 5)
        for cluster, sequence in since.items():
            self.undisturbed(cluster, sequence)
        # `outsiders` lists, for each foreign cluster, the node that was seen last. For staging that is n5, which keeps
        # contacting production.
        production.wait_for(lambda: [one["name"] for one in production.status("n1")["outsiders"]]
                            == ["n5"], "n5 to be the outsider", 60)
        status = production.status("n1")
        self.assertNotEqual(status["cluster_id"], staging.status("n1")["cluster_id"])
        self.assertIn("another cluster", production.muster("status").stdout)

    def test_two_clusters_that_start_at_once_and_contact_each_other_separate(self):
        production, staging = self.production, self.staging
        for name in ("n2", "n4"):
            self.seed(staging.nodes[name], production)
        self.seed(production.nodes["n2"], staging)
        staging.start()
        production.start()
        for cluster in (staging, production):
            cluster.wait_for(lambda c=cluster: self.alone(c, list(c.nodes)),
                             "both to be by themselves", 40, 0.05)
            cluster.wait_whole()

    def test_agents_with_the_same_name_do_not_adopt_or_kill_each_others_processes(self):
        production, staging = self.production, self.staging

        def ready_instance(cluster):
            """Returns the ready instance. `settled` cannot be used, because it confuses the processes of the two
            clusters.
            """
            return cluster.wait_for(lambda: [one for one in cluster.instances("web")
                                             if one["phase"] == "ready"], "a ready instance", 20)[0]

        for cluster in (production, staging):
            cluster.start().wait_whole()
            cluster.apply(cluster.spec(replicas=1, constraints=["node == n2"]))
        ours, theirs = ready_instance(production), ready_instance(staging)
        self.assertEqual((ours["instance"], ours["token"]), (theirs["instance"], theirs["token"]))
        production.kill_agent("n2")
        os.killpg(ours["pid"], signal.SIGKILL)  # the restarted agent searches for this instance's leftover processes
        production.start("n2")
        production.wait_for(lambda: ready_instance(production)["pid"] != ours["pid"], "another instance", 20)
        self.assertNotEqual(ready_instance(production)["pid"], theirs["pid"])
        staging.kill_agent("n2")
        staging.start("n2")
        staging.wait_for(lambda: staging.status("n2")["registered"], "n2 to be back", 20)
        self.assertEqual(ready_instance(staging)["pid"], theirs["pid"])

    def test_a_worker_keeps_running_when_another_cluster_takes_the_address_of_its_master(self):
        """The worker must keep running, so that it can reconnect when its own master returns."""
        production, staging = self.production, self.staging
        production.start().wait_whole()
        master, worker = production.nodes["n1"], production.nodes["n2"]
        production.stop("n1")
        tenant = staging.nodes["n1"]
        tenant.config.write_text(staging.config_text(
            tenant, listen=master.address, masters=[("n1", master.address)]))
        staging.start("n1")
        production.wait_for(lambda: "n1 refuses this agent" in worker.log.read_text(),
                            "n2 to be refused", 15)
        production.wait_for(lambda: "refuses this agent" in production.status("n2")["refusal"],
                            "n2 to say so itself", 5)
        self.assertTrue(worker.alive())
        staging.stop("n1")
        production.start("n1")
        production.wait_whole(30)


class Moved(unittest.TestCase):
    @speed.limited
    def test_an_agent_that_returns_immediately_at_another_address_keeps_its_name(self):
        cluster = harness.Cluster(masters=1, workers=3, label="moved")
        self.addCleanup(cluster.close)
        cluster.start().wait_whole()
        node = cluster.nodes["n4"]
        for last, leaves in (("44", False), ("45", False), ("46", True)):
            node.address = cluster.network + last
            node.config.write_text(cluster.config_text(node, listen=node.address))
            if leaves:  # On SIGINT the agent announces that it leaves. It returns before all members have learned that.
                node.wanted = False
                node.agent.send_signal(signal.SIGINT)
                self.assertEqual(node.agent.wait(20 * harness.SCALE), 0)
            else:
                cluster.kill_agent("n4")
            began = time.monotonic()
            cluster.start("n4")
            cluster.wait_whole(15)
            self.assertEqual(cluster.members("n1")["n4"]["address"],
                             f"{node.address}:{harness.GOSSIP}")
            speed.below(self, time.monotonic() - began, 10 * harness.SCALE, "seconds until the cluster is whole")


class LostMasters(SecuredCase):
    """n4 joined when n1 was the only master, so its configuration names no other master."""
    joining = (("n4", "agent"), ("n2", "master"), ("n3", "master"))

    def test_a_worker_finds_the_masters_that_joined_later_when_the_first_is_gone(self):
        configured = (self.directory / "n4.yaml").read_text()
        self.assertIn(self.address("n1"), configured)
        self.assertNotIn(self.address("n2"), configured)
        self.assertNotIn(self.address("n3"), configured)
        remembered = self.directory / "n4" / "masters"
        self.wait(lambda: self.address("n3") in remembered.read_text(), "n4 to know all of them")
        # This write follows n3's promotion to voter in the log. Once the write is committed, the promotion is too, even
        # if n1 was one of only two masters that stored it. Without the write, the other master or n3 itself might not
        # know of the promotion.
        self.ask("kv", "put", "after", "that", status=0)
        for name in ("n1", "n4"):
            self.agents[name].kill()
            self.agents.pop(name).wait()
        before = self.log("n4").count("registered with coordinator")
        self.start("n4")
        self.wait(lambda: self.log("n4").count("registered with coordinator") > before,
                  "n4 to be registered with n2 or n3", 20)
