"""Tests that an exclusive workload never runs twice, whatever happens to its agent."""
import collections
import contextlib
import os
import pathlib
import shutil
import signal
import stat
import sys
import tempfile
import time
import unittest

import cluster as harness
from fake_podman import FakePodman
from shared import ClusterCase

LEASE = 3 * min(harness.SCALE, 2)  # seconds
# A program that appends timestamps to a file and ignores SIGTERM. Its optional child does the same, in a separate
# session and without environment variables.
STAMPING = """
import os, signal, sys, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
file, child, *who = sys.argv[1:]
who = who or [os.environ["MUSTER_FENCING_TOKEN"], os.environ["MUSTER_NODE"], str(os.getpid())]
if child == "child" and os.fork() == 0:
    os.setsid()
    os.execve(sys.executable, [*sys.orig_argv[:-1], "alone", *who], {})
while True:
    with open(file, "a") as stamps:
        stamps.write(f"{' '.join(who)} {time.clock_gettime(time.CLOCK_BOOTTIME)}\\n")
    time.sleep(0.02)
"""
Life = collections.namedtuple("Life", "token node pid first last")


def now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def runs(pid):
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in "ZX"
    return False


class Stamping:
    """A mixin for tests that have self.cluster. The workload `only` records timestamps while it runs."""
    max_pause = 0  # test_availability.py tests pausing

    def place(self, child="child", **keys):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-stamps-"))
        # A leftover process exits when it can no longer open the timestamp file.
        self.addCleanup(lambda: shutil.rmtree(self.directory.rename(f"{self.directory}-over")))
        (self.directory / "stamps").touch()
        self.cluster.apply(self.spec(
            command=[sys.executable, "-ISc", STAMPING, str(self.directory / "stamps"), child], **keys))
        return self.wait_life(1)

    def spec(self, **keys):
        return self.cluster.spec(**{
            "name": "only", "replicas": 1, "exclusive": True, "lease": f"{LEASE:g}s", "stopGracePeriod": "100ms",
            "constraints": ["role == worker"], "port": None, "readiness": None, "liveness": None,
            "maxPause": self.max_pause, **keys})

    def lives(self):
        """Returns a Life for each process that has recorded timestamps, oldest first."""
        stamps = collections.defaultdict(list)
        for line in (self.directory / "stamps").read_text().split("\n")[:-1]:
            token, node, pid, at = line.split()
            stamps[int(token), node, int(pid)].append(float(at))
        return sorted((Life(*who, min(all_), max(all_)) for who, all_ in stamps.items()), key=lambda one: one.first)

    def wait_life(self, number):
        """Waits until the `number`th process (from 1) or a later one is ready according to the masters. Returns its
        Life.
        """
        def ready():
            life = self.lives()[number - 1:][-1]
            return any((one["pid"], one["phase"]) == (life.pid, "ready")
                       for one in self.cluster.instances("only")) and life
        return self.cluster.wait_for(ready, f"life {number} of the instance", 20, 0.02)

    def assert_no_overlap(self):
        lives = self.lives()
        for before, after in zip(lives, lives[1:]):
            self.assertLess(before.last, after.first, f"two at once: {lives}")
            self.assertGreaterEqual(after.token, before.token + (after.node != before.node), lives)

    def assert_exits_in_time(self, number, since):
        """Asserts that the process exits within one lease period of `since`. No lease is renewed after `since`."""
        self.cluster.wait_for(lambda: now() > since + LEASE + 0.2, "the lease to be over", 2 * LEASE, 0.02)
        life = self.lives()[number - 1]
        self.assertFalse(runs(life.pid))
        self.assertLess(life.last, since + LEASE)

    def freeze(self, name):
        """Freezes the node's agent. Returns a time at which the agent is already frozen."""
        pid = self.cluster.nodes[name].agent.pid
        self.addCleanup(harness.send, pid, signal.SIGCONT)
        harness.send(pid, signal.SIGSTOP)
        return now()

    def thaw(self, name):
        harness.send(self.cluster.nodes[name].agent.pid, signal.SIGCONT)


class Exclusive(Stamping, ClusterCase):
    def test_the_instance_exits_before_another_starts_when_its_agent_is_frozen_or_killed_or_its_node_dies(self):
        cluster = self.cluster
        first = self.place()
        # The keeper of an earlier test may have just exited, and is listed until the agent reaps it.
        keeper, = cluster.wait_for(lambda: len(found := cluster.keepers(first.node)) == 1 and found, "one lease keeper")
        socket = cluster.nodes[first.node].data / "lease-keeper.socket"
        self.assertEqual(stat.S_IMODE(socket.stat().st_mode), 0o600)
        self.assertEqual(os.getsid(keeper), keeper)
        cluster.wait_for(lambda: [name for name in cluster.nodes if self.cluster.keepers(name)] == [first.node],
                         "a keeper on that node only: those of earlier tests exit when their leases expire", 20, 0.1)
        self.assertEqual(cluster.node_records()[first.node]["fencers"], ["keeper"])

        self.assert_exits_in_time(1, self.freeze(first.node))
        second = self.wait_life(2)
        self.assertNotEqual(second.node, first.node)
        self.thaw(first.node)
        cluster.wait_for(lambda: "the lease keeper has ended instance" in cluster.nodes[first.node].log.read_text(),
                         "the agent to log the kill")
        cluster.wait_for(lambda: not self.cluster.keepers(first.node), "the idle keeper to exit", 10, 0.1)
        cluster.wait_whole(workloads=False)

        keeper, = self.cluster.keepers(second.node)
        cluster.kill_agent(second.node)
        self.assert_exits_in_time(2, now())
        cluster.wait_for(lambda: not runs(keeper), "the keeper without an agent to end")
        third = self.wait_life(3)
        cluster.start(second.node).wait_whole(workloads=False)

        cluster.kill_node(third.node)
        self.assertEqual(self.wait_life(4).node, second.node)
        self.assertEqual(len(self.lives()), 4)
        self.assert_no_overlap()

    def test_without_a_quorum_the_instance_is_killed_and_other_workloads_keep_running(self):
        cluster = self.cluster
        self.run_web(replicas=2, constraints=["role == worker"])
        others = cluster.processes("web")
        self.place(stopGracePeriod="3s")  # lease expiry ignores the grace period
        cluster.kill_agent("n1")
        cluster.kill_agent("n2")
        self.assert_exits_in_time(1, now() + 0.2)  # the coordinator may need 0.2 s to notice the lost quorum
        self.assertEqual(len(self.lives()), 1)
        cluster.start("n1", "n2")
        self.wait_life(2)
        self.assert_no_overlap()
        self.assertEqual(cluster.processes("web"), others)

    def test_validation_refuses_contradictory_keys(self):
        for keys, why in (({"replicas": 2}, "replicas: 2 contradicts exclusive"),
                          ({"lease": "200ms"}, "lease: 200ms is not between 1s and"),
                          ({"exclusive": False}, "lease: has no meaning without exclusive")):
            with self.subTest(keys), tempfile.NamedTemporaryFile("w") as file:
                file.write(self.spec(**keys))
                file.flush()
                refused = self.cluster.muster("apply", "-f", file.name)
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn(why, refused.stderr)
        self.assertNotIn("only", self.cluster.workloads())


class OneWorker(Stamping, unittest.TestCase):
    """n2 has a fake podman, and a regular file as its watchdog device. The path of its data directory is too long
    for a socket address.
    """

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Cluster(masters=1, workers=1, label="only")
        cls.addClassCleanup(cls.cluster.close)
        node = cls.cluster.nodes["n2"]
        cls.device = node.directory / "watchdog"
        cls.device.touch()
        node.config.write_text(cls.cluster.config_text(node, data_dir=node.directory / ("d" * 120)) +
                               f"failover: {{watchdog: {cls.device}}}\n")
        cls.podman = FakePodman(node.directory / "podman.sock", {"registry.test/only:1": {}})
        cls.addClassCleanup(cls.podman.close)
        cls.addClassCleanup(FakePodman(cls.cluster.nodes["n1"].directory / "podman.sock", {}).close)

    def setUp(self):
        self.cluster.restore()
        self.assertEqual(self.cluster.muster("node", "cordon", "n1").returncode, 0)

    def spec(self, **keys):
        """The cordoned master is a possible successor, so the instance is fenced."""
        return super().spec(constraints=None, **keys)

    def wait_fed(self):
        before = self.device.read_text()
        self.cluster.wait_for(lambda: self.device.read_text().startswith(before + ".."), "the watchdog to be fed")

    def wait_disarmed(self):
        self.cluster.wait_for(lambda: self.device.read_text().endswith("V"), "the watchdog to be disarmed")

    def test_the_instance_outlives_a_restart_of_its_agent_and_the_death_of_its_lease_keeper(self):
        cluster = self.cluster
        self.assertEqual(cluster.node_records()["n2"]["fencers"], ["keeper", "watchdog"])
        life = self.place()
        self.wait_fed()
        keeper, = self.cluster.keepers("n2")
        agent = cluster.nodes["n2"].agent
        cluster.nodes["n2"].wanted = False
        agent.send_signal(signal.SIGUSR1)
        agent.wait(10 * harness.SCALE)
        restarted = now()
        cluster.start("n2")
        cluster.wait_for(lambda: self.lives()[0].last > restarted + LEASE, "it to outlive a lease", 20, 0.05)
        self.assertEqual((self.cluster.keepers("n2"), runs(keeper)), ([], True), "the keeper goes on")

        os.kill(keeper, signal.SIGKILL)
        cluster.wait_for(lambda: self.cluster.keepers("n2"), "another keeper")
        self.wait_fed()
        self.assertEqual([one.pid for one in self.lives()], [life.pid])
        self.assert_exits_in_time(1, self.freeze("n2"))
        self.wait_disarmed()
        self.thaw("n2")
        self.wait_life(2)
        self.assert_no_overlap()

    def test_a_container_is_killed_when_its_lease_expires(self):
        self.place(child="alone", driver="podman", image="registry.test/only:1")
        self.cluster.kill_agent("n2")
        self.assert_exits_in_time(1, now())
        self.cluster.start("n2")
        self.wait_life(2)
        self.cluster.remove("only")
        self.wait_disarmed()

    def test_the_watchdog_is_not_fed_while_a_process_survives_sigkill(self):
        # A process in the version 1 freezer dies of SIGKILL only when it is thawed.
        group = pathlib.Path("/sys/fs/cgroup/freezer", self.cluster.name)
        try:
            group.mkdir()
        except OSError:
            self.skipTest("needs root and the freezer of cgroup version 1")
        self.addCleanup(self.cluster.wait_for, lambda: group.rmdir() is None, "the group to be empty")
        life = self.place(child="alone")
        self.addCleanup(harness.send, life.pid, signal.SIGKILL)
        (group / "cgroup.procs").write_text(str(life.pid))
        self.addCleanup((group / "freezer.state").write_text, "THAWED")
        (group / "freezer.state").write_text("FROZEN")
        self.cluster.kill_agent("n2")
        over = now() + LEASE
        self.cluster.wait_for(lambda: now() > over, "the lease to be over", 2 * LEASE, 0.02)
        fed = self.device.read_text()
        self.cluster.wait_for(lambda: now() > over + 0.8, "three feedings to be due", 2, 0.02)
        self.assertEqual((self.device.read_text(), fed[-1]), (fed, "."))
        (group / "freezer.state").write_text("THAWED")
        self.wait_disarmed()

    def test_a_watchdog_that_cannot_be_armed_is_not_counted(self):
        self.device.unlink()
        self.addCleanup(self.device.touch)
        self.place()
        self.cluster.wait_for(lambda: self.cluster.node_records()["n2"]["fencers"] == ["keeper"], "the watchdog to go")
        self.assertIn("is not armed: No such file", self.cluster.nodes["n2"].log.read_text())
        self.device.touch()
        self.cluster.wait_for(lambda: "watchdog" in self.cluster.node_records()["n2"]["fencers"], "it to be back")
