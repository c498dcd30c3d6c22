"""Tests that a group's hooks keep one member active, whatever happens to that member or to the hooks."""
import json
import os
import pathlib
import shutil
import signal
import tempfile

import cluster as harness
from shared import ClusterCase

# The script of all hooks. $1 is the directory that all members share, and $2 is the hook's name. A hook succeeds,
# unless that directory has a file NODE.HOOK. Then the hook runs that file.
HOOK = """
[ "$2" = check ] || echo "$2 $MUSTER_NODE $MUSTER_FENCING_TOKEN $MUSTER_ROLE $MUSTER_MEMBERS" >>"$1/told"
[ ! -e "$1/$MUSTER_NODE.$2" ] || . "$1/$MUSTER_NODE.$2"
"""


class Groups(ClusterCase):
    def setUp(self):
        super().setUp()
        self.shared = pathlib.Path(tempfile.mkdtemp(prefix="muster-group-"))
        self.addCleanup(shutil.rmtree, self.shared)
        (self.shared / "told").touch()

    def apply(self, on=("role == worker",), **group):
        hooks = {name: ["/bin/sh", "-c", HOOK, "hook", str(self.shared), name]
                 for name in ("promote", "demote", "check")}
        self.cluster.apply(json.dumps({
            "name": "db", "command": ["/bin/sleep", "infinity"], "constraints": on, "lease": "4s",
            "restart": {"initialDelay": "100ms", "maxDelay": "200ms"},
            "group": {"standbys": 1, "prefer": "n5", "timeout": "3s", **hooks, **group}}))

    def hook_calls(self):
        return [line.split() for line in (self.shared / "told").read_text().splitlines()]

    def wait_active(self, node):
        def standings():
            return {one["node"]: one["standing"] for one in self.cluster.instances("db")}
        self.cluster.wait_for(lambda: [name for name, it in standings().items() if it == "active"] == [node],
                              f"{node} to be active", 30, 0.02)

    def wait_standby(self, node):
        self.cluster.wait_for(lambda: any((one["node"], one["phase"], one["standing"]) == (node, "ready", "standby")
                                          for one in self.cluster.instances("db")), f"a standby on {node}", 30, 0.02)

    def test_a_crashed_member_is_demoted_before_its_successor_is_promoted(self):
        self.apply()
        self.wait_active("n5")
        self.wait_standby("n4")
        (self.shared / "n5.demote").write_text('echo "ended $MUSTER_PROCESS_ENDED" >>"$1/told"')
        os.killpg(self.cluster.processes("db", "n5")[0].group, signal.SIGKILL)
        self.cluster.wait_for(lambda: len(self.hook_calls()) >= 4, "another promotion")
        self.assertEqual([line[:2] for line in self.hook_calls()][1:3], [["demote", "n5"], ["ended", "1"]])
        self.assertEqual(self.hook_calls()[3][0], "promote")

    def test_the_group_fails_over_and_fails_back_only_when_configured_to(self):
        cluster = self.cluster
        self.apply()
        self.wait_active("n5")
        self.wait_standby("n4")
        cluster.kill_node("n5")
        self.wait_active("n4")
        cluster.start("n5")
        self.wait_standby("n5")
        self.wait_active("n4")
        pids = {process.node: process.group for process in cluster.processes("db")}
        self.apply(failback=True)
        self.wait_active("n5")
        self.assertEqual({process.node: process.group for process in cluster.processes("db")}, pids)
        hook_calls = self.hook_calls()
        self.assertEqual([line[:2] for line in hook_calls],
                         [["promote", "n5"], ["promote", "n4"], ["demote", "n5"], ["demote", "n4"], ["promote", "n5"]])
        tokens = [int(line[2]) for line in hook_calls if line[0] == "promote"]
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual([line[3] for line in hook_calls], ["standby", "standby", "active", "active", "standby"])
        self.assertEqual(hook_calls[-1][4:], [cluster.nodes["n4"].address])

        why = cluster.muster("why", "workload", "db").stdout
        for step in (" n5 failed: ", "on n4 is to be the active one: instance ", " is lost with its node",
                     "a quorum of the masters has committed that", "n5 is preferred, and well again"):
            self.assertIn(step, why)
        self.assertIn("decided: instance", cluster.nodes[cluster.coordinator()].log.read_text())
        cluster.wait_for(lambda: "GroupFailedOver fires: " in cluster.muster("why", "alert", "GroupFailedOver").stdout,
                         "the alert to be on record", 10, 0.1)
        self.assertEqual(cluster.muster("why", "alert", "Nothing").returncode, 3)

    def test_a_member_is_still_adopted_if_its_fencing_token_was_never_stored_on_disk(self):
        cluster = self.cluster
        self.apply()
        self.wait_active("n5")
        self.wait_standby("n4")
        data = cluster.nodes["n4"].data
        cluster.kill_agent("n4")
        stored = {file: file.read_bytes() for file in data.glob("instances.db*")}
        cluster.start("n4").wait_whole(30)
        cluster.muster("group", "switch", "db", "n4", check=True)
        self.wait_active("n4")
        before, = cluster.processes("db", node="n4")
        harness.send(before.group, signal.SIGKILL)
        self.wait_active("n5")
        self.wait_standby("n4")
        again, = cluster.processes("db", node="n4")
        cluster.kill_agent("n4")
        for file in data.glob("instances.db*"):
            file.unlink()
        for file, content in stored.items():  # as if the disk had been full since these files were read
            file.write_bytes(content)
        cluster.start("n4").wait_whole(30)
        self.wait_standby("n4")
        self.assertEqual(cluster.processes("db", node="n4"), [again])

    def test_a_member_that_fails_its_check_is_demoted(self):
        self.apply()
        self.wait_active("n5")
        self.wait_standby("n4")
        (self.shared / "n5.check").write_text('[ "$MUSTER_ROLE" != active ]\n')
        self.wait_active("n4")
        self.assertEqual([line[:2] for line in self.hook_calls()],
                         [["promote", "n5"], ["demote", "n5"], ["promote", "n4"]])

    def test_after_a_hook_that_hangs_floods_or_is_missing_the_next_candidate_is_tried(self):
        cluster = self.cluster
        for instead, said in (("exec yes", "promote failed: "), ("exec /no/such/hook", "not found")):
            with self.subTest(instead):
                (self.shared / "n5.promote").write_text(instead + "\n")
                since = cluster.last_event()
                self.apply(timeout="1s")
                cluster.wait_event("member-unfit", since, text=said, timeout=20)
                self.wait_active("n4")
                self.wait_standby("n5")
                cluster.remove("db")

    def test_a_member_that_is_still_being_promoted_is_not_reported_as_active(self):
        (self.shared / "n5.promote").write_text("exec sleep 60\n")
        (self.shared / "n4.check").write_text("exit 1\n")
        self.apply(timeout="60s")
        self.cluster.wait_for(self.hook_calls, "n5 to begin its promotion", 30, 0.02)
        self.assertIn("not active yet", self.cluster.muster("group", "switch", "db", "n5").stdout)

    def test_a_standby_that_is_no_longer_chosen_stops_waiting_for_the_lease(self):
        cluster = self.cluster
        self.apply(standbys=2, timeout="60s", on=())
        self.wait_active("n5")
        cluster.wait_for(lambda: cluster.settled("db"), "the standbys", 30, 0.02)
        first, second = (one["node"] for one in cluster.instances("db") if one["node"] != "n5")
        (self.shared / "n5.demote").write_text(f"while [ -e {self.shared}/n5.demote ]; do sleep 0.1; done\n")

        def waiting():
            return [one["node"] for one in cluster.instances("db") if "waits for its lease" in one["why"]]
        for node in (first, second):
            cluster.muster("group", "switch", "db", node, check=True)
            cluster.wait_for(lambda node=node: waiting() == [node], f"{node} alone to wait for the lease", 10, 0.02)

    def test_a_promote_hook_is_killed_when_the_lease_of_a_frozen_agent_expires(self):
        cluster = self.cluster
        pid = self.shared / "pid"
        pid.touch()
        (self.shared / "n5.promote").write_text(f"env -i sleep 60 & echo $! >{pid}; wait\n")
        (self.shared / "n4.promote").write_text(
            f"! grep -qs '^State:.[RST]' /proc/$(cat {pid})/status || echo twice >>$1/told\n")
        self.apply(timeout="60s")
        cluster.wait_for(pid.read_text, "the promotion on n5", 30, 0.02)
        agent = cluster.nodes["n5"].agent.pid
        self.addCleanup(harness.send, agent, signal.SIGCONT)
        harness.send(agent, signal.SIGSTOP)
        self.wait_active("n4")
        self.assertNotIn(["twice"], self.hook_calls())

    def test_a_promote_hook_that_clears_its_environment_is_also_killed_when_the_lease_expires(self):
        cluster = self.cluster
        pid = self.shared / "pid"
        pid.touch()
        (self.shared / "n5.promote").write_text(f"exec env -i /bin/sh -c 'echo $$ >{pid}; exec sleep 60'\n")
        self.apply(timeout="60s")
        hook = cluster.wait_for(pid.read_text, "the promotion on n5", 30, 0.02).strip()
        if "muster-probe-" not in pathlib.Path(f"/proc/{hook}/cgroup").read_text():
            self.skipTest("the agent can make no control groups here")
        agent = cluster.nodes["n5"].agent.pid
        self.addCleanup(harness.send, agent, signal.SIGCONT)
        harness.send(agent, signal.SIGSTOP)
        self.wait_active("n4")
        self.assertRegex(pathlib.Path(f"/proc/{hook}/status").read_text(), r"State:.Z")

    def test_a_member_is_killed_when_its_agent_and_lease_keeper_die_during_its_promotion_or_demotion(self):
        cluster = self.cluster
        for hook in ("promote", "demote"):
            with self.subTest(hook):
                hangs = self.shared / f"n5.{hook}"
                hangs.write_text("exec sleep 60\n")
                (self.shared / "told").write_text("")
                self.apply(timeout="60s")
                if hook == "demote":
                    self.wait_active("n5")
                    self.wait_standby("n4")
                    cluster.muster("group", "switch", "db", "n4", check=True)
                cluster.wait_for(lambda: [hook, "n5"] in [line[:2] for line in self.hook_calls()], hook, 30, 0.02)
                # the member's process, not its hook
                member, = [one for one in cluster.processes("db", node="n5") if one.instance]
                agent = cluster.nodes["n5"].agent.pid
                keepers = cluster.wait_for(lambda: cluster.keepers("n5"), "the keeper")
                harness.send(agent, signal.SIGSTOP)  # otherwise the agent would start another keeper
                for keeper in keepers:
                    harness.send(keeper, signal.SIGKILL)
                cluster.kill_agent("n5")
                hangs.unlink()
                cluster.start("n5")
                cluster.wait_for(lambda: member not in cluster.processes("db"), "the member to be ended", 10, 0.02)
                cluster.restore()

    def test_a_member_that_cannot_be_demoted_is_killed_before_the_next_is_promoted(self):
        cluster = self.cluster
        self.apply()
        self.wait_active("n5")
        self.wait_standby("n4")
        before = cluster.processes("db", "n5")[0].group
        (self.shared / "n5.demote").write_text('[ -n "$MUSTER_PROCESS_ENDED" ] || exit 3\n')
        (self.shared / "n4.promote").write_text(f"! grep -qs '^State:.[RS]' /proc/{before}/status\n")
        since = cluster.last_event()
        self.assertEqual(cluster.muster("group", "switch", "db", "n4").returncode, 0)
        self.wait_active("n4")
        self.assertEqual([event for event in cluster.events(since) if event["kind"] == "member-unfit"], [])
        self.wait_standby("n5")
        self.assertNotEqual(cluster.processes("db", "n5")[0].group, before)
