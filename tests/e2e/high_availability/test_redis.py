"""Tests which members systemd/examples/redis-member.sh lets be ready and be promoted. Needs root and Redis."""
import os
import shutil
import signal
import subprocess
import unittest

import cluster as harness
import lan
import redis_group
from database import ADDRESS
from redis_group import PASSWORD, PORT

OLD, NEW = ("n1", "n2", "n3"), ("n4", "n5", "n6")
REFUSE = f"tcp dport {PORT} reject with tcp reset"


@unittest.skipIf(redis_group.obstacle(), redis_group.obstacle())
class Script(unittest.TestCase):
    """No agent runs. The tests run the hooks and move the floating IP, so they decide the order of all events."""

    def setUp(self):
        self.cluster = self.enterContext(lan.Lan(masters=3, workers=3, label="redis"))
        self.script, self.members, self.servers, self.token = redis_group.SCRIPT, OLD, {}, 0
        self.addCleanup(lambda: self.kill(*self.servers))

    def address(self, name):
        return self.cluster.hosts[name].address

    def data(self, name):
        return self.cluster.nodes[name].data

    def wait(self, condition, what):
        return harness.wait_for(condition, what, 30, 0.05)

    def ask(self, name, command):
        return redis_group.ask(self.address(name), command)

    def info(self, name, section="replication"):
        return redis_group.info(self.address(name), section)

    def launch(self, name, action, role="standby", **streams):
        return subprocess.Popen([*self.cluster.hosts[name].inside, "sh", self.script, action], text=True, env={
            "PATH": os.environ["PATH"], "REDIS_DATA": self.data(name), "REDISCLI_AUTH": PASSWORD, "MUSTER_ROLE": role,
            "MUSTER_ADDRESS": self.address(name), "MUSTER_PORT": str(PORT), "MUSTER_FLOATING_ADDRESS": ADDRESS,
            "MUSTER_MEMBERS": " ".join(self.address(other) for other in self.members if other != name),
            "MUSTER_FENCING_TOKEN": str(self.token)}, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT, **streams)

    def refusal(self, name, action="check", role="standby"):
        """Runs a hook. Returns its output if it fails, and None if it succeeds."""
        with self.launch(name, action, role, stdout=subprocess.PIPE) as hook:
            output = hook.stdout.read()
        return output if hook.returncode else None

    def wait_ready(self, name, role="standby"):
        self.wait(lambda: self.refusal(name, role=role) is None, f"{name} to be ready")

    def wait_refusal(self, name, text, role="standby"):
        """Repeats the check while it fails for another reason, such as a slow answer. It must never pass."""
        def refused():
            if (output := self.refusal(name, role=role)) is None:
                raise harness.Broken(f"{name} is ready")
            if text not in output:
                raise harness.Failure(output)
            return output
        return self.wait(refused, f"the check of {name} to say {text!r}")

    def start(self, *names):
        for name in names:
            self.servers[name] = self.launch(name, "run", stdout=subprocess.DEVNULL)
        for name in names:
            self.wait(lambda: self.ask(name, "dbsize") >= 0, f"{name} to answer")

    def kill(self, *names):
        self.cluster.kill_node(*names)
        for name in names:
            self.servers.pop(name).wait()
            if ADDRESS in self.cluster.hosts[name].addresses():
                self.cluster.hosts[name].ip(f"address delete {ADDRESS}/24 dev eth0")

    def wipe(self, *names):
        self.kill(*names)
        for name in names:
            shutil.rmtree(self.data(name))
        self.start(*names)

    def wait_link(self, name, status):
        self.wait(lambda: self.info(name)["master_link_status"] == status, f"the link of {name} to be {status}")

    def promote(self, name):
        self.token += 1
        self.wait_ready(name)
        self.assertIsNone(self.refusal(name, "promote"))
        self.cluster.hosts[name].ip(f"address add {ADDRESS}/24 dev eth0")
        for host in self.cluster.hosts.values():
            host.ip("neighbour flush dev eth0")

    def write(self, key, *standbys):
        """Writes a key on n1, and waits until these standbys have it."""
        self.wait(lambda: self.ask("n1", f"set {key} 1"), "n1 to accept a write")
        self.wait(lambda: all(self.ask(name, f"get {key}") for name in standbys), f"{standbys} to have the key")

    def start_group(self):
        """Makes n1 the primary of n2 and n3."""
        self.start(*OLD)
        self.promote("n1")
        self.write("first", "n2", "n3")
        self.wait_stored("n2", "n3")

    def wait_stored(self, *names):
        """Waits until the data of a full synchronization is on disk."""
        def is_stored(name):
            state = self.info(name, "persistence")
            return state["aof_rewrite_in_progress"] == state["aof_rewrite_scheduled"] == "0"
        self.wait(lambda: all(map(is_stored, names)), f"{names} to store the data")

    def block_new_members(self):
        for name in OLD:
            self.cluster.hosts[name].filter(f"ip saddr {{ {', '.join(map(self.address, NEW))} }} tcp dport {PORT} drop")

    def leave_behind(self, name):
        self.cluster.hosts["n1"].filter(f"ip saddr {self.address(name)} {REFUSE}")
        self.wait_link(name, "down")
        self.write("second", *(set(OLD) - {"n1", name}))

    def test_a_new_group_starts_when_all_three_members_answer(self):
        self.members = ("n1", "n2")
        self.start("n1", "n2")
        self.wait_refusal("n1", "has no data, and the group has fewer than three members")
        self.members = OLD
        self.wait_refusal("n1", f"has no data, and gets no answer on port {PORT} from {self.address('n3')}.")
        self.start("n3")
        self.promote("n1")
        self.write("first", "n2", "n3")

    def test_new_members_that_cannot_reach_the_data_are_not_ready_even_after_the_old_ones_are_gone(self):
        self.start_group()
        self.block_new_members()
        self.members = OLD + NEW
        self.start(*NEW)
        cause = f"has no data, and gets no answer on port {PORT} from {' '.join(map(self.address, OLD))}."
        self.wait_refusal("n4", cause)
        self.kill(*OLD, "n4")
        self.members = NEW
        self.start("n4")
        self.wait_refusal("n4", cause)

    def test_two_returning_members_with_old_data_do_not_vouch_for_each_other(self):
        self.start_group()
        self.members = OLD + NEW
        self.start("n4", "n5")
        self.write("second", "n4", "n5")
        self.wait_stored("n4", "n5")
        self.kill("n4", "n5")
        self.block_new_members()
        self.start("n4", "n5")
        self.wait(lambda: "may be behind" in "".join(self.wait_refusal(name, "behind") for name in ("n4", "n5")),
                  "the newer one to doubt its data")

    def test_a_member_that_was_replaced_long_ago_does_not_prevent_a_failover(self):
        self.start_group()
        self.wait(lambda: not any((self.data(name) / "members").exists() for name in OLD), "the members to settle")
        self.members = (*OLD, "n4")
        self.kill("n1")
        for name in ("n2", "n3"):
            self.wait_link(name, "down")
        self.promote(self.wait(lambda: next((name for name in ("n2", "n3") if not self.refusal(name)), None),
                               "a standby to be ready"))

    def test_a_wiped_member_is_not_promoted_and_does_not_vouch_for_a_standby_that_is_behind(self):
        self.start_group()
        self.leave_behind("n2")
        self.ask("n1", "config set appendfsync always")
        self.wait_ready("n1", "active")
        self.wait(lambda: self.ask("n1", "get muster:position") != self.ask("n2", "get muster:position"),
                  "the position to advance")
        self.write("third", "n3")
        self.kill("n1")
        self.wipe("n3")
        self.wait_refusal("n3", f"has no data, and waits for a primary at {ADDRESS}; {self.address('n2')} has data")
        self.assertIn("has no data", self.refusal("n3", "promote"))
        self.wait_refusal("n2", f"may be behind, and gets no answer on port {PORT} from {self.address('n1')}.")
        self.cluster.hosts["n1"].filter()
        self.start("n1")
        self.promote("n1")
        self.wait(lambda: self.ask("n2", "get second") and self.ask("n3", "get second"), "the standbys to catch up")

    def test_the_only_member_with_data_is_promoted_when_both_others_answer(self):
        self.start_group()
        self.kill("n1")
        self.start("n1")
        self.wipe("n2", "n3")
        self.wait_refusal("n2", "has no data")
        self.promote("n1")
        self.wait(lambda: self.ask("n2", "get first"), "n2 to get the data")

    def test_the_command_in_the_message_gives_up_a_member_that_is_away_for_good(self):
        self.start_group()
        self.kill("n1")
        self.wipe("n3")
        self.wait_link("n2", "down")
        subprocess.run(self.wait_refusal("n2", "may be behind").rpartition(": ")[2], shell=True, check=True)
        self.promote("n2")
        self.wait(lambda: self.ask("n3", "get first"), "n3 to get the data")
        self.assertFalse((self.data("n2") / "force").exists())

    def test_a_standby_that_cannot_reach_the_primary_is_not_ready(self):
        self.start_group()
        self.leave_behind("n2")
        self.wait_refusal("n2", f"this member is behind {self.address('n3')}")
        self.cluster.hosts["n3"].filter(REFUSE)
        self.wait_refusal("n2", "gets no answer")

    def test_a_primary_that_no_standby_can_reach_is_not_ready_unless_they_are_down(self):
        self.start_group()
        self.cluster.hosts["n1"].filter(f"ip saddr {{ {self.address('n2')}, {self.address('n3')} }} {REFUSE}")
        self.ask("n1", "client kill type replica")
        for name in ("n2", "n3"):
            self.wait_link(name, "down")
        os.utime(self.data("n1") / "term", (0, 0))  # the promotion was long ago
        self.wait(lambda: "no standby can connect" in (self.refusal("n1", role="active") or ""), "n1 not to be ready")
        self.kill("n2", "n3")
        self.wait_ready("n1", "active")

    def test_a_primary_that_cannot_save_or_that_has_become_a_replica_is_not_ready(self):
        self.start_group()
        (self.data("n1") / "dump.rdb").mkdir()
        self.wait(lambda: self.ask("n1", "bgsave"), "a snapshot to begin")
        self.wait(lambda: self.info("n1", "persistence")["rdb_last_bgsave_status"] == "err", "the snapshot to fail")
        self.wait_refusal("n1", "MISCONF", "active")
        self.ask("n1", f"replicaof {ADDRESS} {PORT}")
        self.wait_refusal("n1", "is the active member, but the server is a replica", "active")

    def kill_helpers(self):
        """Kills what the script runs beside the servers. Returns whether there was anything."""
        helpers = {pid for name in self.servers for pid in self.cluster.hosts[name].pids()}
        helpers -= {server.pid for server in self.servers.values()}
        for pid in helpers:
            harness.send(pid, signal.SIGKILL)
        return bool(helpers)

    def test_a_check_changes_nothing(self):
        self.start_group()
        self.wait(lambda: not self.kill_helpers(), "only the servers to run")
        self.ask("n3", f"replicaof {self.address('n4')} {PORT}")  # as after an interrupted demotion
        self.write("second", "n2")  # n2 has then received all earlier commands
        for name in OLD:
            self.ask(name, "config resetstat")
        self.wait_ready("n1", "active")
        self.wait_ready("n2")
        self.wait_refusal("n3", "does not follow")
        used = {command.removeprefix("cmdstat_") for name in OLD for command in self.info(name, "commandstats")}
        self.assertEqual(used - {"auth", "config|get", "config|resetstat", "get", "info", "ping", "replconf"}, set())

    def test_a_standby_follows_the_primary_again_after_an_interrupted_demotion(self):
        self.start_group()
        self.ask("n3", f"replicaof {self.address('n4')} {PORT}")
        self.write("second", "n3")

    def test_the_newest_member_is_promoted_after_an_upgrade_in_place_and_a_power_cut(self):
        """Servers that the earlier script has started do not advance muster:position without its check."""
        self.script = redis_group.RELEASED_SCRIPT
        self.start_group()
        self.script = redis_group.SCRIPT
        self.wait_ready("n1", "active")
        self.wait_ready("n2")
        self.ask("n3", "config set appendfsync always")
        self.leave_behind("n2")
        self.kill(*OLD)
        self.start("n2", "n3")
        self.wait_refusal("n2", f"this member is behind {self.address('n3')}")
        self.promote("n3")
        self.wait(lambda: self.ask("n2", "get second"), "n2 to catch up")
