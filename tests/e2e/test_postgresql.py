"""Does the example of a group keep what FAILOVER.md says of it? Debian's PostgreSQL on a Lan, as root."""
import time
import unittest

import cluster as harness
import lan
import postgresql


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

        def writes_again():
            since = time.monotonic()
            cluster.wait_for(lambda: writer.first_after(since), "a write to be accepted", 30, 0.05)
        with lan.Asker(postgresql.ADDRESS) as asker, postgresql.Writer(0.2) as writer:
            writes_again()
            # It has written what no standby has, and what nobody was told was kept.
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
