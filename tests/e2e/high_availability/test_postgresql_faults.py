"""Tests the PostgreSQL example with full disks, long queries, changed settings and overload. Needs root."""
import contextlib
import random
import unittest

import database
import database_faults
from database import ADDRESS, query
from database_faults import HIGH, LOW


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
