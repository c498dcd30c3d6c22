"""Tests that a transient fault kills no process and causes no failover. Needs root."""
import os
import pathlib
import signal
import unittest

import cluster as harness
import lan
import speed
from high_availability.test_exclusive import LEASE, Stamping, now, runs

ADDRESS = f"{lan.NETWORK}50"
FLOATING = {"ip": f"{ADDRESS}/24", "interface": "eth0"}
HAS_FREEZER = " cgroup2 " in pathlib.Path("/proc/mounts").read_text()


@unittest.skipUnless(lan.possible() and HAS_FREEZER, "takes root, and control groups of version 2")
class Availability(Stamping, unittest.TestCase):
    """n4 and n5 run the workloads."""
    max_pause = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = lan.Lan(settings="failover: {flaps: 0, brake_percent: 100}\n", label="pauses")
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.cluster.restore()

    def wait(self, condition, what):
        return self.cluster.wait_for(condition, what, 20, 0.02)

    def place_on_n4(self, **keys):
        """n5 is cordoned. It is a possible successor, so the instance is fenced, but it does not take over."""
        self.addCleanup(self.cluster.muster, "node", "uncordon", "n5", check=True)
        self.cluster.muster("node", "cordon", "n5", check=True)
        return self.place(**keys)

    def wait_until(self, moment):
        self.wait(lambda: now() > moment, "the time to pass")

    def wait_paused(self, life, since):
        """Asserts that the process is paused within one lease period after `since`, when the renewals stopped."""
        self.wait_until(since + LEASE + 0.2)
        self.assertLess(max(one.last for one in self.lives() if one.pid == life.pid), since + LEASE)
        self.assertTrue(runs(life.pid))

    def assert_goes_on(self, life):
        since = now()
        self.wait(lambda: self.lives()[-1].last > since, "it to run")
        self.assertEqual([(one.pid, one.token) for one in self.lives()], [(life.pid, life.token)])

    def longest_gap(self):
        stamps = sorted(float(line.split()[-1]) for line in (self.directory / "stamps").read_text().split("\n")[:-1])
        return max(after - before for before, after in zip(stamps, stamps[1:]))

    def silence(self, *names):
        self.addCleanup(self.cluster.end_silence, *names)
        self.cluster.silence(*names)
        return now()

    def test_a_short_network_outage_pauses_the_instance_and_removes_its_address_until_the_network_is_back(self):
        life = self.place(floatingAddress=FLOATING)
        host = self.cluster.hosts[life.node]
        self.wait_paused(life, self.silence())
        self.assertNotIn(ADDRESS, host.addresses())
        self.assertIn("paused: its lease has run out", self.cluster.nodes[life.node].log.read_text())
        self.cluster.end_silence()
        self.assert_goes_on(life)
        self.wait(lambda: ADDRESS in host.addresses(), "its address")

    def test_the_lease_keeper_pauses_the_instance_without_its_agent_and_the_next_agent_resumes_it(self):
        life = self.place_on_n4()
        self.cluster.kill_agent("n4")
        self.wait_paused(life, now())
        self.cluster.start("n4")
        self.assert_goes_on(life)
        self.wait_paused(life, self.freeze("n4"))
        self.thaw("n4")
        self.assert_goes_on(life)

    def test_a_paused_instance_is_killed_when_another_has_taken_over(self):
        first = self.place()
        self.wait_paused(first, self.silence(first.node))
        self.assertNotEqual(self.wait_life(2).node, first.node)
        self.cluster.end_silence()
        self.wait(lambda: not runs(first.pid), "it to be killed")
        self.assert_no_overlap()

    def test_the_lease_keeper_kills_the_instance_after_max_pause(self):
        life = self.place_on_n4(maxPause="6s")
        self.cluster.kill_agent("n4")
        since = now()
        self.wait_paused(life, since)
        self.wait(lambda: not runs(life.pid), "it to be killed")
        self.assertLess(self.lives()[0].last, since + LEASE)

    def test_a_worker_that_gossip_declares_failed_keeps_its_lease(self):
        life = self.place(lease="30s")
        since = self.cluster.last_event()
        self.silence(life.node)
        self.cluster.wait_event("node-failed", since, timeout=20)
        self.cluster.end_silence()
        self.cluster.wait_whole()
        self.assert_goes_on(life)

    @speed.limited
    def test_an_announced_restart_may_take_longer_than_the_lease(self):
        life = self.place(floatingAddress=FLOATING)
        node = self.cluster.nodes[life.node]
        node.wanted = False
        node.agent.send_signal(signal.SIGUSR1)
        node.agent.wait(10 * harness.SCALE)
        self.wait_until(now() + LEASE + 1)
        self.assertIn(ADDRESS, self.cluster.hosts[life.node].addresses())
        self.cluster.start(life.node).wait_whole()
        self.assert_goes_on(life)
        speed.below(self, self.longest_gap(), 1, "seconds for which the process stood still")

    def test_the_address_of_a_process_that_died_during_a_restart_does_not_outlast_its_lease(self):
        life = self.place(floatingAddress=FLOATING, restart={"policy": "never"})
        node = self.cluster.nodes[life.node]
        node.wanted = False
        node.agent.send_signal(signal.SIGUSR1)
        node.agent.wait(10 * harness.SCALE)
        os.kill(life.pid, signal.SIGKILL)
        self.wait(lambda: not runs(life.pid), "it to end")
        self.cluster.start(life.node)
        self.wait(lambda: self.cluster.status(life.node)["registered"], "its agent")
        self.wait_until(now() + LEASE)
        self.assertNotIn(ADDRESS, self.cluster.hosts[life.node].addresses())

    def test_a_coordinator_that_no_worker_reaches_steps_down(self):
        life = self.place()
        coordinator = self.cluster.coordinator()
        self.cluster.part(coordinator, ["n4", "n5"])
        self.addCleanup(self.cluster.part, coordinator, ["n4", "n5"], parted=False)
        self.wait(lambda: self.cluster.status("n4")["registered"] and self.cluster.status("n4")["coordinator"] not in
                  (coordinator, None, ""), "another coordinator")
        self.assertIn("no worker reaches this node", self.cluster.nodes[coordinator].log.read_text())
        self.assert_goes_on(life)

    def test_without_a_quorum_an_address_stays_while_peers_promise_no_takeover_unless_set_to_release(self):
        cluster, other = self.cluster, f"{lan.NETWORK}51"
        for name, ip, rule in (("stays", ADDRESS, None), ("goes", other, "release")):
            cluster.apply(self.spec(name=name, replicas=2, exclusive=None, command=["sleep", "1d"], withoutQuorum=rule,
                                    floatingAddress={"ip": ip, "interface": "eth0"}))
        cluster.wait_whole()

        def holders(ip):
            return [name for name in ("n4", "n5") if ip in cluster.hosts[name].addresses()]
        holder, = self.wait(lambda: holders(other) and holders(ADDRESS), "both addresses")
        self.wait_until(now() + LEASE)  # a newly started agent does not yet promise not to take over
        cluster.kill_node("n1", "n2")
        self.wait_until(now() + 2 * LEASE)
        self.assertEqual((holders(ADDRESS), holders(other)), ([holder], []))
        cluster.kill_node("n4" if holder == "n5" else "n5")
        self.wait(lambda: not holders(ADDRESS), "the address to go without the promise")

    def test_a_node_that_boots_without_a_quorum_starts_the_workloads_that_need_no_lease(self):
        cluster = self.cluster
        cluster.apply(cluster.spec(replicas=1, constraints=["node == n4"]))
        self.wait(lambda: cluster.settled("web"), "web")
        cluster.kill_node("n1", "n2", "n4")
        cluster.start("n4")
        self.wait(lambda: lan.serves(cluster.nodes["n4"].address), "web to be served again")

    def test_a_standby_is_promoted_as_soon_as_demote_has_succeeded(self):
        cluster = self.cluster
        cluster.apply(self.spec(name="db", replicas=None, exclusive=None, stopGracePeriod="1h",
                                command=["sh", "-c", "trap '' TERM; exec sleep 1d"],
                                group={"standbys": 1, "promote": ["true"], "demote": ["true"]}))
        self.addCleanup(cluster.kill_node, "n4", "n5")

        def active():
            return next((one for one in cluster.instances("db") if one["standing"] == "active"), None)
        first = self.wait(lambda: cluster.settled("db") and active(), "an active member")
        cluster.nodes[first["node"]].wanted = False
        cluster.nodes[first["node"]].agent.send_signal(signal.SIGINT)
        self.wait(lambda: (active() or first)["node"] != first["node"], "the standby to be promoted")
        self.assertTrue(runs(first["pid"]))
        cluster.muster("delete", "db", check=True)
