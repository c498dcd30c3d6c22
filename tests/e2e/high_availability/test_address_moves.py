"""Tests the floating IP features that keepalived users expect: address lists, hooks and two nodes. Needs root."""
import signal
import unittest

import lan
from high_availability.test_exclusive import runs

FIRST, SECOND = f"{lan.NETWORK}50", f"{lan.NETWORK6}50"
FLOATING = {"ip": FIRST, "interface": "eth0"}


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class TwoNodes(unittest.TestCase):
    """n1 is the only master."""

    @classmethod
    def setUpClass(cls):
        cls.lan = lan.Lan(masters=1, workers=1, settings="failover: {flaps: 0}\n", label="pair")
        cls.addClassCleanup(cls.lan.close)

    def setUp(self):
        self.lan.restore()

    def apply(self, **keys):
        file = self.lan.directory / "lb.yaml"
        file.write_text(self.lan.spec("lb", **{"replicas": 2, "floatingAddress": FLOATING, **keys}))
        return self.lan.muster("apply", "-f", file)

    def wait(self, condition, what):
        return self.lan.wait_for(condition, what, 20, 0.02)

    def holders(self, ip=FIRST):
        return [name for name, host in self.lan.hosts.items() if ip in host.addresses()]

    def switch_to(self, name):
        self.wait(lambda: self.lan.settled("lb") and self.lan.muster("group", "switch", "lb", name).returncode == 0 and
                  self.holders() == [name], f"{name} to have the address")

    def test_a_list_of_ips_without_prefixes_moves_together_between_the_hooks(self):
        said = self.lan.directory / "said"

        def hook(word):
            return ["sh", "-c", f"echo {word} $MUSTER_NODE $MUSTER_FLOATING_ADDRESSES "
                                f"$(ip -o address show to {FIRST} | wc -l) >>{said}"]
        self.apply(floatingAddress=[FLOATING, {"ip": SECOND, "interface": "eth0"}], onAcquire=hook("acquire"),
                   onRelease=hook("release")).check_returncode()
        first, = self.wait(self.holders, "the address")
        second = "n2" if first == "n1" else "n1"
        self.switch_to(second)
        self.wait(lambda: self.holders(SECOND) == [second], "the other address")
        self.assertEqual([self.lan.hosts[second].addresses()[ip]["prefixlen"] for ip in (FIRST, SECOND)], [32, 128])
        self.assertEqual(said.read_text().splitlines(), [
            f"{word} {node} {FIRST} {SECOND} 0" for word, node in (("acquire", first), ("release", first),
                                                                   ("acquire", second))])

    def test_an_instance_whose_on_acquire_hook_fails_is_skipped(self):
        self.apply(onAcquire=["sh", "-c", "test $MUSTER_NODE = n2"]).check_returncode()
        self.wait(lambda: self.holders() == ["n2"], "n2 to have the address")
        since = self.lan.last_event()
        self.wait(lambda: self.lan.muster("group", "switch", "lb", "n1").returncode == 0, "a switch to n1")
        self.lan.wait_event("member-unfit", since, text="onAcquire failed")
        self.wait(lambda: self.holders() == ["n2"], "n2 to have it again")

    def test_the_lease_keeper_kills_the_on_acquire_hook_when_the_lease_of_a_frozen_agent_expires(self):
        file = self.lan.directory / "hook"
        hook = ["sh", "-c", f"test -s {file} || {{ echo $$ >{file}; exec sleep 25; }}"]
        self.apply(replicas=1, constraints=["node == n2"], onAcquire=hook).check_returncode()
        pid = self.wait(lambda: file.exists() and int(file.read_text() or 0), "the hook to run")
        agent = self.lan.nodes["n2"].agent
        self.addCleanup(agent.send_signal, signal.SIGCONT)
        agent.send_signal(signal.SIGSTOP)
        self.wait(lambda: not runs(pid), "the hook to be killed")

    def test_apply_warns_that_the_address_depends_on_the_only_master(self):
        self.assertRegex(self.apply().stderr, "may not survive the loss of a master.*or write withoutQuorum: takeover")

    def test_apply_warns_that_a_singleton_depends_on_the_only_master(self):
        file = self.lan.directory / "billing.yaml"
        file.write_text(self.lan.spec("billing", replicas=1, exclusive=True))
        self.addCleanup(self.lan.remove, "billing")
        self.assertIn("billing is down while a master is down", self.lan.muster("apply", "-f", file).stderr)

    def test_with_takeover_the_other_node_takes_and_keeps_the_address_when_the_master_dies(self):
        self.assertNotIn("warning", self.apply(withoutQuorum="takeover").stderr)
        self.switch_to("n1")
        with lan.Asker(FIRST) as asker:
            self.wait(asker.holder, "n1 to answer")
            self.lan.kill_node("n1")
            self.wait(lambda: self.holders() == ["n2"], "n2 to take over")
            self.lan.start("n1").wait_whole()
            self.wait(lambda: [one["node"] for one in self.lan.instances("lb") if one["standing"] == "active"] ==
                      ["n2"], "the coordinator to agree")
            self.assertEqual(asker.holders(), [self.lan.hosts[name].mac for name in ("n1", "n2")])

    def test_after_a_split_the_node_that_keeps_the_address_runs_on_acquire_again(self):
        routed = self.lan.directory / "routed"
        self.apply(withoutQuorum="takeover", onAcquire=["sh", "-c", f"echo $MUSTER_NODE >{routed}"]).check_returncode()
        self.switch_to("n1")
        self.lan.silence("n2")
        self.wait(lambda: self.holders() == ["n1", "n2"] and routed.read_text() == "n2\n", "n2 to take over")
        self.lan.end_silence("n2")
        self.wait(lambda: self.holders() == routed.read_text().split(), "the provider to route to the only holder")
        self.wait(lambda: sorted(one["node"] for one in self.lan.instances("lb")) == ["n1", "n2"],
                  "one instance on each node")

    def test_useless_or_unsafe_settings_are_refused(self):
        for keys, why in (({"floatingAddress": [FLOATING, FLOATING]}, "has the same IP twice"),
                          ({"floatingAddress": []}, "is an empty list"),
                          ({"floatingAddress": None, "onAcquire": ["true"]}, "has no meaning without floatingAddress"),
                          ({"awaitRelease": True}, "awaitRelease: has no meaning without onRelease"),
                          ({"floatingAddress": None, "maxPause": 0}, "maxPause: has no meaning without"),
                          ({"withoutQuorum": "takeover", "group": {"standbys": 1}}, "two members of a group active"),
                          ({"withoutQuorum": "takeover", "exclusive": True, "replicas": 1}, "is only for a group")):
            with self.subTest(keys):
                refused = self.apply(**keys)
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn(why, refused.stderr)
