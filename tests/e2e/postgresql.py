"""Runs systemd/examples/postgresql-group.yaml with real servers on the workers of a Lan, for tests and benchmarks."""
import itertools
import json
import os
import pathlib
import secrets
import shutil
import subprocess
import tempfile
import threading
import time

import yaml

import cluster as harness
import lan

EXAMPLES = harness.ROOT / "systemd/examples"
SCRIPT = EXAMPLES / "postgresql-member.sh"
ADDRESS = f"{lan.NETWORK}50"
PASSWORD = secrets.token_hex(24)
PROGRAMS = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"), default=pathlib.Path()).parent


def ask(host, question, timeout=10.0):
    """Runs an SQL statement. Returns its output, or None if it fails or times out."""
    try:
        done = subprocess.run([PROGRAMS / "psql", "-XAtqw", "-h", host, "-U", "postgres", "-c", question],
                              env={**os.environ, "PGPASSWORD": PASSWORD}, capture_output=True, text=True,
                              timeout=timeout, check=False)
    except subprocess.TimeoutExpired:
        return None
    return done.stdout.strip() if done.returncode == 0 else None


class Database:
    """Applies the example, with `keys` added. All nodes share one disk, so each node gets its own data directory."""

    def __init__(self, cluster, script=SCRIPT, **keys):
        self.cluster, self.script = cluster, script
        self.members = [name for name, node in cluster.nodes.items() if not node.master]
        text = (EXAMPLES / "postgresql-group.yaml").read_text()
        text = text.replace("/usr/local/bin/postgresql-member.sh", str(self.prepare())).replace("10.0.0.50", ADDRESS)
        text = text.replace("{secret: postgresql-password}", f'"{PASSWORD}"')  # a plain cluster refuses secrets
        self.spec = json.dumps({**yaml.safe_load(text.replace("database", "worker")), **keys})
        cluster.apply(self.spec)

    def prepare(self):
        """Initializes the database on the first worker. Returns the command that runs a member."""
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-postgresql-"))
        shutil.chown(self.directory, "postgres")
        for name in self.members:
            self.make_disk(self.directory / name)
            shutil.chown(self.directory / name, "postgres")
            self.install(name, self.script)
        member = self.directory / "member"
        member.write_text(f'#!/bin/sh\nPGBIN={PROGRAMS} PGDATA={self.directory}/$MUSTER_NODE/data '
                          f'exec {self.directory}/member-$MUSTER_NODE.sh "$@"\n')
        member.chmod(0o755)
        subprocess.run([member, "init", f"{lan.NETWORK}0/24"], user="postgres", cwd=self.directory, check=True,
                       env={"PATH": os.environ["PATH"], "MUSTER_NODE": self.members[0]}, input=PASSWORD.encode())
        return member

    def make_disk(self, path):
        path.mkdir()

    def data(self, name, suffix=""):
        """Returns the data directory of a member, or with a suffix one of the files next to it."""
        return self.directory / name / f"data{suffix}"

    def install(self, name, script):
        """Replaces the script of one node. A server that runs there keeps running."""
        staged = self.directory / "staged"
        shutil.copyfile(script, staged)
        staged.chmod(0o755)
        staged.rename(self.directory / f"member-{name}.sh")

    def close(self):
        """Removes the data. Call this after closing the cluster."""
        shutil.rmtree(self.directory, ignore_errors=True)

    def primary(self):
        return next((one["node"] for one in self.cluster.instances("db") if one["standing"] == "active"), None)

    def wait_whole(self):
        """Waits until two standbys replicate. Returns the node of the primary."""
        followers = "select count(*) from pg_stat_replication where state = 'streaming'"
        return self.cluster.wait_for(
            lambda: self.cluster.workload("db")["ready"] == 3 and ask(ADDRESS, followers, 2) == "2" and self.primary(),
            "a primary with two standbys", 60, 0.1)


class Writer:
    """Starts an insert at the floating IP every `period` seconds, without waiting for earlier inserts."""

    def __init__(self, period):
        ask(ADDRESS, "create table if not exists written (number bigint)")
        self.period, self.first = period, time.time_ns()
        self.acknowledged = []  # (start time, acknowledgement time, number) of each insert
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self.write, daemon=True)]

    def insert(self, number):
        began = time.monotonic()
        if ask(ADDRESS, f"insert into written values ({number})", 2 * harness.SCALE) is not None:
            self.acknowledged.append((began, time.monotonic(), number))

    def write(self):
        for number in itertools.count(self.first):
            if self.ended.wait(self.period):
                return
            self.threads.append(threading.Thread(target=self.insert, args=(number,), daemon=True))
            self.threads[-1].start()

    def __enter__(self):
        self.threads[0].start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self.threads:
            thread.join()

    def first_after(self, moment):
        """Returns the earliest acknowledgement time of the inserts that started after `moment`, or None."""
        return min((done for began, done, _ in list(self.acknowledged) if began > moment), default=None)

    def lost(self):
        kept = set(map(int, ask(ADDRESS, "select number from written").split()))
        return [number for _, _, number in self.acknowledged if number not in kept]
