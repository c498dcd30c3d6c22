"""Tests the PostgreSQL example with full disks, long queries, changed settings, overload and mistakes. Needs root."""
import contextlib
import os
import random
import shutil
import subprocess
import sys
import unittest

import database
import database_faults
from database import ADDRESS, query
from database_faults import HIGH, LOW
from postgresql import PROGRAMS

HOLD_PORT = "import socket, sys; held = socket.create_server(('', 5432)); print(flush=True); sys.stdin.read()"
# A file, a line for it with which no server starts, and the end of PostgreSQL's complaint.
MISTAKES = [("postgresql.conf", "shared_buffers = 64mb", "contains errors"),
            ("postgresql.conf", "shared_preload_libraries = 'absent'", '"absent": No such file or directory'),
            ("pg_hba.conf", "host all all 10.0.0.0/8 trsut", "could not load pg_hba.conf")]


@unittest.skipIf(database.obstacle(), database.obstacle())
class PostgreSQLFaults(unittest.TestCase):
    def setUp(self):
        self.group = self.enterContext(database.Group.started())
        self.faults = database_faults.Faults(self.group, random.Random(1))
        self.primary = self.group.check_whole()
        self.standbys = self.group.others(self.primary)

    def assert_primary_stays(self, pid):
        """Waits for more checks of the primary than a failover needs. Each check overwrites the probe file."""
        probe, times = self.group.data(self.primary, ".probe"), set()

        def checked():
            times.add(probe.stat().st_mtime_ns)
            return len(times) > 5
        self.group.wait(checked, "five checks of the primary")
        member = self.group.instance(self.primary)
        self.assertEqual((member["standing"], member["phase"], member["pid"]), ("active", "ready", pid))

    def test_a_primary_with_a_full_disk_stays_until_both_standbys_have_room(self):
        pid = self.group.instance(self.primary)["pid"]
        self.group.stop_clients()  # a server that cannot write its log ends by itself
        for name in self.standbys:
            self.faults.fill(name, leave=32 << 20)
        self.faults.fill(self.primary)
        self.assert_primary_stays(pid)
        self.group.wait(lambda: self.group.cluster.workload("db")["ready"] == 1, "the standbys to be unready")

        self.faults.heal(self.standbys[0])
        self.group.wait(lambda: self.group.instance(self.standbys[0])["phase"] == "ready", "a ready standby")
        self.assert_primary_stays(pid)
        self.group.check_commits()

        self.faults.heal(self.standbys[1])
        self.group.wait(lambda: self.group.primary() in self.standbys, "a failover")
        self.group.start_clients()
        self.group.wait_writes()
        self.faults.heal()
        self.group.check_end()

    def test_a_primary_stays_while_it_has_no_free_connection_or_no_standby(self):
        pid = self.group.instance(self.primary)["pid"]
        with contextlib.ExitStack() as connections:
            with self.assertRaises(OSError):
                for _ in range(200):
                    connections.enter_context(database.Connection(ADDRESS, 30))
            self.assert_primary_stays(pid)
        self.faults.refuse(self.primary, *self.standbys)
        self.assert_primary_stays(pid)
        self.faults.heal()
        self.assertEqual(self.group.check_whole(), self.primary)

    def test_a_primary_behind_a_firewall_hands_over(self):
        self.faults.filter_port(self.primary)
        self.faults.heal()
        self.group.check_end()

    def test_queries_on_the_standbys_are_ended_only_for_a_failover(self):
        with self.faults.replay_held_up(self.standbys, "snapshot"):
            self.assert_primary_stays(self.group.instance(self.primary)["pid"])
            for name in self.standbys:
                self.faults.wait_replay(name, "RecoveryConflictSnapshot")
            self.faults.kill_primary(self.primary)
        self.group.check_commits()

    def test_a_lock_and_a_paused_replay_do_not_hold_up_a_switchover(self):
        locked, paused = self.standbys
        pid = self.group.instance(locked)["pid"]
        with self.faults.replay_held_up([locked], "lock"):
            query(self.group.address(paused), "select pg_wal_replay_pause()")
            self.faults.wait_replay(paused, "RecoveryPause")
            self.faults.switch_to(locked)
            self.assertEqual(self.faults.successor(self.primary), locked)
        self.assertEqual(self.group.instance(locked)["pid"], pid)
        self.group.check_end()

    def test_a_rollout_raises_settings_and_a_new_start_lowers_them(self):
        self.faults.release(HIGH, self.faults.roll)
        self.faults.release(LOW, self.faults.stop_and_apply)
        self.group.check_end()

    def test_a_new_start_raises_settings_and_a_rollout_lowers_them(self):
        self.faults.release(HIGH, self.faults.stop_and_apply)
        self.faults.release(LOW, self.faults.roll)
        self.group.check_end()

    def test_standbys_follow_a_primary_with_a_higher_setting(self):
        self.faults.raise_on_one(self.primary)
        self.group.check_end()

    def test_settings_stay_high_while_a_prepared_transaction_needs_them(self):
        self.faults.release(HIGH, self.faults.stop_and_apply)
        query(ADDRESS, "begin; create table prepared (); prepare transaction 'open'")
        for name in self.group.members:
            self.faults.configure(name, LOW)
        self.faults.stop_and_apply()
        self.assertEqual(self.faults.settings(self.group.check_whole()), HIGH)
        query(ADDRESS, "commit prepared 'open'")
        self.group.check_end()

    # --- mistakes of the operator ----------------------------------------------------------------------------
    def as_postgres(self, name, *command):
        """Starts a program on a member's node. It ends with the test."""
        inside = [*self.group.cluster.hosts[name].inside, "setpriv", "--reuid=postgres", "--regid=postgres",
                  "--init-groups"]
        process = self.enterContext(subprocess.Popen(
            [*inside, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=self.group.directory,
            stderr=subprocess.DEVNULL, env={"PATH": os.environ["PATH"], "PGDATA": str(self.group.data(name))}))
        self.addCleanup(process.terminate)
        return process

    def lock_of(self, name):
        return (self.group.data(name) / "postmaster.pid").read_text().split()

    def watch_data(self, name):
        """Returns a function that asserts that the member's data directory has not been replaced."""
        directory = os.open(self.group.data(name), os.O_RDONLY)
        self.addCleanup(os.close, directory)
        return lambda: self.assertEqual(os.readlink(f"/proc/self/fd/{directory}"), str(self.group.data(name)))

    def wait_failed_starts(self, name, complaint, unreplaced):
        """Waits for five starts that fail with the complaint. Only the server's farewell may follow it."""
        def endings():
            logs = self.group.cluster.nodes[name].of_logs(lambda path: (path.stat().st_mtime_ns, path.read_text()))
            lines = [line for _, text in sorted(logs) for line in text.splitlines()
                     if "database system is shut down" not in line]
            return sum(complaint in line for line in lines), bool(lines) and complaint in lines[-1]

        def failed():
            unreplaced()
            count, is_last = endings()
            return count >= before + 5 and is_last
        before = endings()[0]
        self.group.wait(failed, f"five starts that fail with {complaint}")
        self.assertNotIn("Illegal number", self.group.logs(name))

    def start_with_each_mistake(self, name):
        unreplaced = self.watch_data(name)
        for file, line, complaint in MISTAKES:
            self.faults.kill(name)
            path = self.group.data(name) / file
            correct = path.read_text()
            path.write_text(f"{correct}{line}\n")
            self.faults.heal(name)
            self.wait_failed_starts(name, complaint, unreplaced)
            self.faults.kill(name)
            self.assertEqual(path.read_text(), f"{correct}{line}\n")
            path.write_text(correct)
        return unreplaced

    def test_a_server_that_was_started_by_hand_is_stopped_before_the_repair(self):
        unreplaced = self.watch_data(self.primary)
        self.faults.diverge(self.primary)
        server = self.as_postgres(self.primary, PROGRAMS / "postgres", "-k", "")
        self.group.wait(lambda: {str(server.pid), "ready"} <= set(self.lock_of(self.primary)), "the server to start")
        self.faults.heal()
        self.group.check_end()
        unreplaced()
        self.assertEqual(server.poll(), 0)
        self.assertIn(f"stopping the server with pid {server.pid}", self.group.logs(self.primary))

    def test_a_server_in_single_user_mode_is_named_and_keeps_its_data(self):
        unreplaced = self.watch_data(self.primary)
        self.faults.diverge(self.primary)
        server = self.as_postgres(self.primary, PROGRAMS / "postgres", "--single", "postgres")
        self.group.wait(lambda: self.lock_of(self.primary)[:1] == [f"-{server.pid}"], "the server to start")
        self.faults.heal()
        self.wait_failed_starts(self.primary, f"Stop it: pid {server.pid}", unreplaced)
        server.stdin.close()
        self.assertEqual(server.wait(), 0)
        self.group.check_end()
        unreplaced()

    def test_a_standby_keeps_its_data_through_typing_errors_and_a_taken_port(self):
        name = self.standbys[0]
        unreplaced = self.start_with_each_mistake(name)
        holder = subprocess.Popen([*self.group.cluster.hosts[name].inside, sys.executable, "-c", HOLD_PORT],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        with holder:
            self.assertEqual(holder.stdout.readline(), b"\n")
            self.faults.heal()
            self.wait_failed_starts(name, "another program listens on port 5432", unreplaced)
        self.group.check_end()
        unreplaced()

    def test_a_rewind_goes_on_after_typing_errors(self):
        self.faults.diverge(self.primary)
        unreplaced = self.start_with_each_mistake(self.primary)
        self.faults.heal()
        self.group.check_end()
        unreplaced()

    def test_a_standby_that_cannot_stream_because_of_a_setting_keeps_its_data(self):
        name = self.standbys[0]
        unreplaced = self.watch_data(name)
        self.faults.configure(name, {"primary_slot_name": "absent"})
        query(self.group.address(name), "select pg_reload_conf()")

        def probed():  # each probe attaches the standby again, and six without progress are a stall
            unreplaced()
            return self.group.logs(name).count("received SIGHUP") > before + 8
        before = self.group.logs(name).count("received SIGHUP")
        self.group.wait(probed, "eight probes")
        self.faults.configure(name, {"primary_slot_name": "''"})
        self.group.check_end()
        unreplaced()

    def test_a_rewind_and_a_clone_keep_the_configuration_of_the_member(self):
        def files(name):
            data = self.group.data(name)
            paths = [*data.glob("*.conf"), *data.glob("conf.d/*"), *data.glob("*.key")]
            self.assertEqual((data / "server.key").stat().st_mode & 0o777, 0o400)
            return {path.name: [line for line in path.read_text().splitlines()
                                if not line.startswith("primary_conninfo")] for path in paths}
        for number, name in enumerate(self.group.members):
            self.faults.configure(name, {"work_mem": 5000 + number})
            data = self.group.data(name)
            (data / "conf.d").mkdir()
            shutil.chown(data / "conf.d", "postgres")
            for file in ("postgresql.conf", "pg_hba.conf", "pg_ident.conf", f"conf.d/{name}.conf", "server.key"):
                with open(data / file, "a") as text:
                    text.write(f"# of {name}\n")
                shutil.chown(data / file, "postgres")
            (data / "server.key").chmod(0o400)
        name = self.primary
        self.faults.configure(name, {"max_connections": 50})  # lower than on the next primary
        own, unreplaced = files(name), self.watch_data(name)

        self.faults.diverge(name)
        self.faults.heal()
        self.group.check_whole()
        self.assertEqual(files(name), own)
        unreplaced()

        self.faults.kill(name)
        self.group.data(name, ".rebuild").write_text("clone\n")
        self.faults.heal()
        self.group.check_end()
        self.assertRaises(AssertionError, unreplaced)
        self.assertEqual(files(name), own)

    def test_members_that_lack_their_control_file_or_log_are_cloned(self):
        self.faults.kill(self.standbys[0])
        (self.group.data(self.standbys[0]) / "global/pg_control").unlink()
        self.faults.heal()
        self.group.check_whole()
        self.faults.corrupt_standby(self.primary)
        self.faults.heal()
        self.group.check_whole()
        self.faults.diverge(self.primary)
        for segment in self.group.data(self.primary).glob("pg_wal/" + "?" * 24):
            segment.unlink()
        self.faults.heal()
        self.group.check_end()
