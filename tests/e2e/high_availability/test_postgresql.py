"""Tests that the example group behaves as docs/recipes/postgresql.md says. Needs root and Debian's PostgreSQL."""
import json
import random
import re
import subprocess
import time
import unittest

import cluster as harness
import database as tortured
import database_faults
import lan
import postgresql
import speed


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class PostgreSQL(unittest.TestCase):
    def test_no_commit_is_lost_and_the_old_primary_comes_back_as_a_standby(self):
        cluster = lan.Lan(masters=3, workers=3)
        self.addCleanup(cluster.close)
        database = postgresql.Database(cluster.start().wait_whole(), lease=f"{2 + harness.SCALE:g}s")
        self.addCleanup(database.close)
        self.addCleanup(cluster.close)
        first = database.wait_whole()
        self.assertEqual(first, "n4")
        # Some drivers, such as Go's lib/pq, refuse fewer iterations.
        stored = postgresql.ask(postgresql.ADDRESS, "select rolpassword from pg_authid where rolname = 'postgres'")
        self.assertRegex(stored, r"^SCRAM-SHA-256\$4096:")

        def writes_again():
            since = time.monotonic()
            cluster.wait_for(lambda: writer.first_after(since), "a write to be accepted", 30, 0.05)
        with lan.Asker(postgresql.ADDRESS) as asker, postgresql.Writer(0.2) as writer:
            writes_again()
            # Give the primary a write that reaches no standby. It is committed only locally, so it may be lost.
            cluster.hosts[first].ip(*(f"route add blackhole {cluster.nodes[name].address}" for name in ("n5", "n6")))
            alone = "set synchronous_commit = local; create table own ()"
            self.assertEqual(postgresql.ask(postgresql.ADDRESS, alone), "")
            cluster.kill_node(first)
            writes_again()
            cluster.hosts[first].ip("route flush type blackhole")
            second = database.primary()
            cluster.start(first)
            self.assertEqual(database.wait_whole(), second)
            rewound = "select pg_is_in_recovery(), to_regclass('own')"
            self.assertEqual(postgresql.ask(cluster.nodes[first].address, rewound), "t|")
            self.assertIn("pg_rewind: Done!", cluster.muster("logs", "db").stdout)

            self.assertEqual(cluster.muster("group", "switch", "db", first).returncode, 0)
            cluster.wait_for(lambda: database.primary() == first, "the switch", 30, 0.05)
            writes_again()
            self.assertEqual(database.wait_whole(), first)
        self.assertEqual(writer.lost(), [])
        self.assertEqual(asker.holders(), [cluster.hosts[name].mac for name in (first, second, first)])

    @speed.limited
    def test_the_death_of_the_primarys_node_waits_for_no_demote_and_no_stop(self):
        cluster = lan.Lan(masters=3, workers=3)
        self.addCleanup(cluster.close)
        database = postgresql.Database(cluster.start().wait_whole())
        self.addCleanup(database.close)
        self.addCleanup(cluster.close)
        first = database.wait_whole()
        with postgresql.Writer(0.05) as writer:
            cluster.wait_for(lambda: writer.first_after(0), "a first write", 30, 0.05)
            cluster.kill_node(first)
            killed = time.monotonic()
            written = cluster.wait_for(lambda: writer.first_after(killed), "a write after the failover", 30, 0.05)
        self.assertEqual(writer.lost(), [])
        self.assertNotIn("on-release-failed", [event["kind"] for event in cluster.events()])
        speed.below(self, written - killed, 4.5, "seconds without a write")

    def test_members_with_data_of_the_earlier_script_are_upgraded_one_by_one_and_closed(self):
        with tortured.Group.started(script=tortured.RELEASED_SCRIPT, env={}) as group:
            faults = database_faults.Faults(group, random.Random(1))
            self.assertEqual(group.check_whole(), "n4")

            def switch(primary, name):
                faults.switch_to(name)
                self.assertEqual(faults.successor(primary), name)
                self.assertEqual(group.check_whole(), name)
                history = tortured.query(postgresql.ADDRESS, "select pg_read_file('pg_wal/' || max(name)) from "
                                         "pg_ls_waldir() where name like '%.history'")[0]
                return history.count("# term ")
            # The current script promotes n5, whose server the earlier script started. Both standbys still use the
            # earlier script.
            group.install("n5", postgresql.SCRIPT)
            self.assertEqual(switch("n4", "n5"), 1)
            # The earlier script promotes n6 and adds no "# term" line to the timeline history. The current script then
            # restarts n5, which follows n6.
            group.install("n4", postgresql.SCRIPT)
            self.assertEqual(switch("n5", "n6"), 1)
            group.install("n6", postgresql.SCRIPT)
            faults.diverge("n6")
            faults.heal()
            group.check_whole()
            self.require_password(group)
            faults.diverge(group.primary())
            faults.heal()
            group.check_end()

    def require_password(self, group):
        """Follows the steps in docs/reference/failover.md."""
        def without_password(name):
            return subprocess.run([postgresql.PROGRAMS / "psql", "-XAtw", "-h", group.address(name), "-U", "postgres",
                                   "-c", "select 'admitted'"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  text=True, check=False).stdout
        self.assertEqual({without_password(name) for name in group.members}, {"admitted\n"})
        subprocess.run([postgresql.PROGRAMS / "psql", "-Xq", "-h", postgresql.ADDRESS, "-U", "postgres", "-c",
                        r"\password"], input=f"{postgresql.PASSWORD}\n" * 2, text=True, capture_output=True,
                       start_new_session=True, check=True)
        before = {one["instance"] for one in group.cluster.instances("db")}
        group.cluster.apply(json.dumps({**json.loads(group.spec), "env": {"PGPASSWORD": postgresql.PASSWORD}}))
        group.wait(lambda: before.isdisjoint(one["instance"] for one in group.cluster.instances("db")), "new members")
        group.check_whole()
        reference = (harness.ROOT / "docs/reference/failover.md").read_text()
        commands = re.search(r"sudo (sed .*pg_hba.conf\n) *sudo -u postgres \S+/(pg_ctl reload .*)", reference)
        for name in group.members:
            script = f"{commands[1]}{postgresql.PROGRAMS}/{commands[2]}"
            subprocess.run(["sh", "-ec", script.replace("/var/lib/postgresql/group", str(group.data(name)))],
                           user="postgres", cwd=group.directory, stdout=subprocess.DEVNULL, check=True)
            group.wait(lambda: "no password supplied" in without_password(name), f"{name} to require the password")
