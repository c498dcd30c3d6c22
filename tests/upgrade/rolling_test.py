"""Tests that a rolling upgrade from an earlier release is safe for leased workloads.

Run `./run test-upgrade` as root. MUSTER_PREVIOUS names the binary of 0.9, MUSTER_LAST the binary of 0.10, and
MUSTER_BINARIES the directory with the new binaries (build/release).

The nodes are hosts of a Lan. n1 to n3 are the masters. The workers n4 and n5 run an exclusive workload, a group
and a workload with a floating IP.
"""
import contextlib
import copy
import itertools
import json
import os
import pathlib
import signal
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "e2e"))
import cluster as harness  # noqa: E402
import lan  # noqa: E402
from high_availability.test_availability import HAS_FREEZER  # noqa: E402
from high_availability.test_exclusive import LEASE, now  # noqa: E402

MASTERS, WORKERS, STAMPERS = ("n1", "n2", "n3"), ("n4", "n5"), ("only", "db")
ADDRESSES = {"db": f"{lan.NETWORK}50", "web": f"{lan.NETWORK}51"}
SPARE = (f"{lan.NETWORK}60", f"{lan.NETWORK}61")
NEW_KEYS = {
    "maxPause": {"maxPause": "10s", "exclusive": True, "replicas": 1},
    "withoutQuorum": {"withoutQuorum": "release"},
    "onAcquire": {"onAcquire": ["true"]},
    "floatingAddress": {"floatingAddress": [{"ip": f"{ip}/24", "interface": "eth0"} for ip in SPARE]},
}
# Writes time stamps while it is active. A group member is active while the file that `promote` creates for its process
# exists.
STAMPING = [sys.executable, "-ISc", """
import os, pathlib, signal, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
name, node = os.environ["MUSTER_WORKLOAD"], os.environ["MUSTER_NODE"]
pathlib.Path(f"{name}-{node}.pid").write_text(str(os.getpid()))
def active():
    return name == "only" or os.path.exists(f"active-{os.getpid()}")
with open(f"{name}.stamps", "a", buffering=1) as stamps:
    while True:
        before, at = active(), time.clock_gettime(time.CLOCK_BOOTTIME)
        if before and active():
            stamps.write(f"{at} {node} {os.getpid()}\\n")
        time.sleep(0.02)
"""]
HOOKS = {key: ["sh", "-c", f"read pid <db-$MUSTER_NODE.pid; {script}"] for key, script in {
    "check": "kill -0 $pid", "promote": "touch active-$pid; echo promote >>hooks",
    "demote": "rm -f active-$pid; echo demote >>hooks"}.items()}


class MixedLan(lan.Lan):
    """A node runs the previous release until it is in `upgraded`."""

    def __init__(self, variable):
        self.previous, self.upgraded = pathlib.Path(os.environ[variable]).resolve(strict=True), set()
        super().__init__(settings="failover: {flaps: 0, brake_percent: 100}\n", label="rolling")

    def command(self, node):
        binary = self.binary if node.name in self.upgraded else self.previous
        return [*self.hosts[node.name].inside, binary, "agent", "-c", node.config]


class Addresses(harness.Background):
    """Records which workers have the floating IPs. It reads their kernel tables, so it also sees a cut-off worker."""

    def __init__(self, cluster):
        super().__init__(self.watch)
        self.cluster, self.history = cluster, {name: [] for name in ADDRESSES}

    def holders(self, ip):
        def has(node):
            lan.enter(self.cluster.hosts[node].namespace)
            return f"-- {ip}\n" in pathlib.Path("/proc/thread-self/net/fib_trie").read_text()
        return tuple(filter(has, list(filter(has, WORKERS))))  # reads twice, because the IP may move between two reads

    def watch(self):
        while not self.ended.wait(0.02):
            for name, history in self.history.items():
                if [holders := self.holders(ADDRESSES[name])] != history[-1:]:
                    history.append(holders)


@unittest.skipUnless(lan.possible() and HAS_FREEZER, "needs root and cgroup v2")
class Mixed(unittest.TestCase):
    variable = "MUSTER_PREVIOUS"

    def setUp(self):
        cluster = self.cluster = self.enterContext(MixedLan(self.variable))
        self.addresses = self.enterContext(Addresses(cluster))
        cluster.start().wait_whole()
        cluster.apply(self.spec("only", command=STAMPING, replicas=1, exclusive=True, floatingAddress=None))
        cluster.apply(self.spec("db", command=STAMPING, replicas=None, group={"standbys": 1, **HOOKS}))
        cluster.apply(self.spec("web"))
        self.lead("n3")
        self.wait_served()

    def spec(self, name, **keys):
        return self.cluster.spec(**{
            "name": name, "replicas": 2, "command": ["sleep", "1d"], "workingDir": str(self.cluster.directory),
            "floatingAddress": {"ip": f"{ADDRESSES.get(name, SPARE[0])}/24", "interface": "eth0"},
            "lease": f"{LEASE:g}s", "stopGracePeriod": "100ms", "constraints": ["role == worker"],
            "port": None, "readiness": None, "liveness": None, **keys})

    def wait(self, condition, what):
        return self.cluster.wait_for(condition, what, 40, 0.1)

    def let_pass(self, seconds):
        end = now() + seconds
        self.wait(lambda: now() > end, "the time to pass")

    def stamps(self, name):
        """Returns the workload's stamps as (time, node, pid), oldest first."""
        lines = (self.cluster.directory / f"{name}.stamps").read_text().split("\n")[:-1]
        return sorted((float(at), node, pid) for at, node, pid in map(str.split, lines))

    def holders(self):
        active = {self.stamps(name)[-1][1] for name in STAMPERS}
        return active.union(*(history[-1] for history in self.addresses.history.values()))

    def serves(self, since):
        return all(self.stamps(name)[-1][0] > since for name in STAMPERS) and \
            all(len(history[-1]) == 1 for history in self.addresses.history.values())

    def wait_served(self):
        since = now()
        self.wait(lambda: self.serves(since) and self.cluster.whole(), "all workloads to be served")
        self.assertTrue(self.addresses.thread.is_alive())
        for name in STAMPERS:
            turns = [(who, list(stamps)) for who, stamps in itertools.groupby(self.stamps(name), lambda one: one[1:])]
            # Two instances that are active at once alternate at every stamp. An instance may become active again after
            # a failover back to it, but that takes at least a second.
            for (first, before), (_, between), (third, after) in zip(turns, turns[1:], turns[2:]):
                self.assertFalse(first == third and after[0][0] - before[-1][0] < 1, f"two of {name}: {between[0]}")
        for name, history in self.addresses.history.items():
            self.assertLessEqual(max(map(len, history)), 1, f"two have the address of {name}: {history}")

    def work(self):
        """Returns the state that a replaced process or a failover would change."""
        pids = [one.pid for one in self.cluster.processes() if one.command.startswith(("sleep", sys.executable))]
        return pids, (self.cluster.directory / "hooks").read_text(), self.holders()

    def undisturbed(self, act, *arguments):
        """Calls `act`, waits until a lease that was not renewed would have expired, and asserts that nothing
        changed.
        """
        before = self.work(), copy.deepcopy(self.addresses.history)
        act(*arguments)
        self.let_pass(LEASE)
        self.wait_served()
        self.assertEqual((self.work(), self.addresses.history), before, f"{arguments}\n{self.cluster.tail()}")

    def replace_agent(self, name):
        node = self.cluster.nodes[name]
        node.agent.send_signal(signal.SIGUSR1)
        node.agent.wait(10 * harness.SCALE)
        self.cluster.upgraded.add(name)
        self.cluster.start(name).wait_whole()

    def upgrade(self, *names):
        for name in names:
            self.undisturbed(self.replace_agent, name)

    def lead(self, name):
        def leads():
            if (coordinator := self.cluster.coordinator()) != name:
                self.cluster.muster("masters", "transfer", name, node=coordinator)
            return coordinator == name
        self.wait(leads, f"{name} to lead")

    def cut(self, name, meanwhile=lambda: None):
        """Cuts the worker off for at least 5 s, until the other worker has taken everything over."""
        self.cluster.cut(name)
        end = now() + 5
        meanwhile()
        self.wait(lambda: now() > end and self.serves(now() - 1) and name not in self.holders(), "a failover")
        self.cluster.plug(name)

    def silence(self, _=None):
        self.cluster.silence()
        self.let_pass(4)
        self.cluster.end_silence()

    def freeze_masters(self, _):
        coordinator = self.cluster.coordinator()
        agents = [self.cluster.nodes[name].agent for name in (coordinator, min(set(MASTERS) - {coordinator}))]
        for agent in agents:
            agent.send_signal(signal.SIGSTOP)
        self.let_pass(5)
        for agent in agents:
            agent.send_signal(signal.SIGCONT)

    def play(self, holder, coordinator=None, faults=None):
        """Injects the faults in turn. Before each fault, `holder` is made the active node of all workloads."""
        for fault in faults or (self.silence, self.freeze_masters, self.cut):
            for other in self.holders() - {holder}:
                self.cut(other)
                self.wait_served()
            self.lead(coordinator or self.cluster.coordinator())
            self.assertEqual(self.holders(), {holder})
            fault(holder)
            self.wait_served()


class RollingUpgrade(Mixed):
    def assert_new_keys_refused(self, *nodes):
        """Asserts that a workload with any of NEW_KEYS is refused. An upgraded agent's error names the master that
        is too old, and an old agent's error names the key.
        """
        file = self.cluster.directory / "new.yaml"
        for node, (key, keys) in itertools.product(nodes, NEW_KEYS.items()):
            file.write_text(self.spec("new", **keys))
            done = self.cluster.muster("apply", "-f", file, node=node)
            self.assertNotEqual(done.returncode, 0, key)
            self.assertRegex(done.stderr, "n3 .* too old .* upgrade it" if node in self.cluster.upgraded else key)
        self.assertNotIn("new", self.cluster.workloads())

    def assert_new_keys_avoid(self, old):
        for keys in NEW_KEYS.values():
            self.cluster.apply(self.spec("new", **keys))
            self.wait(lambda: self.cluster.workload("new")["ready"], "an instance on the new worker")
            self.assertNotIn(old, [one["node"] for one in self.cluster.instances("new")])
            self.cluster.remove("new")

    def assert_silence_keeps_processes(self):
        before = self.work()
        self.silence()
        self.wait_served()
        self.assertEqual(self.work(), before, self.cluster.tail(*WORKERS, lines=25))

    def test_workers_first_and_the_coordinator_without_a_hand_over(self):
        self.upgrade(*WORKERS)
        self.assert_new_keys_refused("n3", "n4")
        self.upgrade(*MASTERS)
        self.assert_silence_keeps_processes()

    def test_masters_first(self):
        self.upgrade("n1", "n2")
        self.undisturbed(self.lead, "n1")
        self.assert_new_keys_refused("n1")
        self.upgrade("n3", "n4")
        self.assert_new_keys_avoid("n5")
        self.upgrade("n5")
        self.assert_silence_keeps_processes()

    def test_faults_with_a_new_holder_under_old_masters_and_in_a_hand_over(self):
        self.upgrade("n4")
        self.play("n4")
        self.upgrade("n1")
        self.play("n5", "n3", [lambda holder: self.cut(holder, lambda: self.lead("n1"))])
        self.play("n4", "n1", [self.silence, self.freeze_masters, lambda one: self.cut(one, lambda: self.lead("n3"))])

    def test_faults_with_an_old_holder_and_with_an_old_standby_under_new_masters(self):
        self.upgrade(*MASTERS, "n4")
        self.play("n5")
        self.play("n4")


class FromLastRelease(Mixed):
    variable = "MUSTER_LAST"

    def test_no_agent_lists_a_problem_during_the_upgrade(self):
        listed, answers = set(), []

        def watch():
            while not watcher.ended.wait(0.1):
                for name in set(self.cluster.upgraded):
                    with contextlib.suppress(OSError):  # the agent is starting
                        answer = harness.request(self.cluster.nodes[name].address, "GET", "/v1/problems")
                        if answer.status == 200:
                            answers.append(name)
                            listed.update(one["title"] for one in json.loads(answer.body)["problems"]
                                          if one["severity"] in ("critical", "warning"))
        watcher = harness.Background(watch)
        with watcher:
            self.upgrade("n1", "n2", "n3", "n4", "n5")
            self.let_pass(20)
        self.assertEqual((listed, set(answers)), (set(), set(self.cluster.nodes)))


class InFailsafeMode(Mixed):
    """While the workers reach no master, `db` and `web` are in failsafe mode, and `only` is paused."""
    variable = "MUSTER_LAST"

    def cut_workers_off(self, parted=True):
        for name in WORKERS:
            self.cluster.part(name, MASTERS, parted)
        if parted:
            self.let_pass(LEASE + 1)
            self.assertGreater(self.stamps("db")[-1][0], now() - 1)
            self.assertLess(self.stamps("only")[-1][0], now() - 1)

    def upgrade_at_once(self, name):
        node = self.cluster.nodes[name]
        node.agent.send_signal(signal.SIGUSR1)
        node.agent.wait(10 * harness.SCALE)
        self.cluster.upgraded.add(name)
        self.cluster.start(name)
        self.wait(lambda: self.cluster.status(name), f"the new agent of {name}")

    def test_the_masters_are_upgraded_and_nothing_is_replaced(self):
        self.let_pass(LEASE)
        before = self.work()
        self.cut_workers_off()
        for name in MASTERS:
            self.upgrade_at_once(name)
            self.wait(lambda name=name: self.cluster.status(name)["registered"], f"{name} to register")
        self.cut_workers_off(False)
        self.wait_served()
        self.assertEqual(self.work(), before, self.cluster.tail(*WORKERS, lines=25))
        self.upgrade(*WORKERS)

    def test_the_workers_are_upgraded_and_two_instances_are_never_active(self):
        for masters, worker in (((), "n4"), (MASTERS, "n5")):
            self.upgrade(*masters)
            self.let_pass(LEASE)
            self.cut_workers_off()
            self.upgrade_at_once(worker)
            self.let_pass(2 * LEASE)
            self.cut_workers_off(False)
            self.wait_served()

    def test_faults_with_an_old_holder_and_with_an_old_standby(self):
        self.upgrade("n4")
        self.play("n4")
        self.upgrade(*MASTERS)
        self.play("n5")
        self.play("n4")


if __name__ == "__main__":
    harness.use_binaries(os.environ.get("MUSTER_BINARIES", harness.ROOT / "build/release"))
    unittest.main()
