"""Tests that Patroni keeps one leader through muster's Consul API while masters are killed and cut off.

Runs in network namespaces (lan.py) and needs root.
"""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest

import cluster as harness
import lan
from postgresql import PROGRAMS, ask

# The shortest times that Patroni allows with a session TTL of 10 s.
TIMES = {"ttl": 20, "loop_wait": 1, "retry_timeout": 5}


class Primaries(harness.Background):
    """Polls each member's PostgreSQL over its Unix socket to find out which members accept writes."""

    def __init__(self, sockets):
        self.sockets, self.now, self.doubled, self.rounds = sockets, [], [], 0
        super().__init__(self.watch)

    def is_primary(self, name):
        return ask(str(self.sockets[name]), "select pg_is_in_recovery()", 5) == "f"

    def watch(self):
        while not self.ended.wait(0.2):
            found = list(filter(self.is_primary, self.sockets))
            if len(found) > 1 and self.is_primary(found[0]):  # rules out a handover between the two queries
                self.doubled.append(found)
            self.now, self.rounds = found, self.rounds + 1


@unittest.skipUnless(lan.possible() and shutil.which("patroni") and (PROGRAMS / "postgres").exists(),
                     "it takes root, patroni and postgresql")
class Patroni(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-patroni-")))
        shutil.chown(self.directory, "postgres")
        self.members = {}
        self.addCleanup(lambda: [process.wait() for process in self.members.values()])  # closing the Lan kills them
        self.lan = self.enterContext(lan.Lan(masters=3, workers=1, settings=(
            "consul: {listen: '127.0.0.1:8500', write: true}\nfailover: {flaps: 0}\n")))
        self.lan.start().wait_whole()

    def start_member(self, name):
        home, address = self.directory / name, self.lan.nodes[name].address
        home.mkdir()
        shutil.chown(home, "postgres")
        (home / "patroni.yml").write_text(json.dumps({
            "scope": "db", "name": name, "consul": {"host": "127.0.0.1:8500"},
            "restapi": {"listen": f"{address}:8008", "connect_address": f"{address}:8008"},
            "bootstrap": {"dcs": {**TIMES, "postgresql": {"use_pg_rewind": True}},
                          "initdb": ["no-sync", {"auth": "trust"}],
                          "pg_hba": [f"host {what} all {lan.NETWORK}0/24 trust" for what in ("all", "replication")]},
            "postgresql": {"listen": f"{address}:5432", "connect_address": f"{address}:5432",
                           "data_dir": str(home / "data"), "bin_dir": str(PROGRAMS), "pgpass": str(home / "pass"),
                           "basebackup": ["no-sync", {"checkpoint": "fast"}],
                           "parameters": {"unix_socket_directories": str(home), "fsync": "off"},
                           "authentication": {"superuser": {"username": "postgres"},
                                              "replication": {"username": "copy", "password": "copy"}}}}))
        with open(home / "log", "wb") as log:
            self.members[name] = subprocess.Popen(
                [*self.lan.hosts[name].inside, "setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups",
                 "patroni", home / "patroni.yml"], cwd=home, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={"PATH": os.environ["PATH"]})

    def wait(self, condition, what):
        return harness.wait_for(condition, what, 120, 0.2, lambda: "".join(
            f"--- {name}\n{(self.directory / name / 'log').read_text()[-3000:]}" for name in self.members))

    def sql(self, name, question):
        return ask(str(self.directory / name), question)

    def replicates(self, primaries):
        """Waits until a new row is on both members. Returns the primary and the standby."""
        def has(name, row):
            return self.sql(name, f"select count(*) from t where n = {row}") == "1"
        row = time.monotonic_ns()
        insert = f"create table if not exists t (n bigint unique); insert into t values ({row}) on conflict do nothing"
        self.wait(lambda: any(self.sql(name, insert) == "" for name in primaries.now), "a write")
        self.wait(lambda: all(has(name, row) for name in self.members), "the row on both members")
        primary, = self.wait(lambda: primaries.now, "a primary")
        return primary, next(name for name in self.members if name != primary)

    def coordinate_at(self, name):
        def moved():
            if self.lan.coordinator() != name:
                self.lan.muster("masters", "transfer", name)
            return self.lan.coordinator() == name
        self.wait(moved, f"{name} to coordinate")

    def test_patroni_fails_over_and_never_has_two_primaries(self):
        primaries = self.enterContext(Primaries({name: self.directory / name for name in ("n1", "n4")}))
        self.start_member("n1")
        self.wait(lambda: primaries.now, "the bootstrap")
        self.start_member("n4")
        for _ in range(int(os.environ.get("MUSTER_PATRONI_ROUNDS", "1"))):
            primary, standby = self.replicates(primaries)
            self.coordinate_at("n2")
            self.lan.kill_agent("n2")
            self.wait(self.lan.coordinator, "another coordinator")
            self.lan.start("n2").wait_whole()
            self.assertEqual(self.replicates(primaries), (primary, standby))

            # Cut the primary off from the other nodes. If it is on n1, its own agent is the coordinator and loses the
            # leadership.
            self.coordinate_at("n1")
            self.lan.silence(primary)
            self.wait(lambda: primary not in primaries.now, "the primary to step down")
            self.wait(lambda: primaries.now == [standby], "the standby to take over")
            self.lan.end_silence(primary)
            self.lan.wait_whole(60)
            self.assertEqual(self.replicates(primaries), (standby, primary))
        self.assertEqual(primaries.doubled, [])
        self.assertGreater(primaries.rounds, 10)
