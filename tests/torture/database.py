"""The PostgreSQL example on a test cluster, clients that write to it, and a check of their acknowledged commits."""
import base64
import collections
import contextlib
import hashlib
import hmac
import itertools
import pathlib
import secrets
import socket
import struct
import subprocess
import threading
import time

import bed
import cluster as harness
import lan
import postgresql
from postgresql import ADDRESS, PASSWORD, SCRIPT

RELEASED_SCRIPT = harness.ROOT / "tests/fixtures/postgresql/member-af877dba.sh"
WRITE_EVERY = 0.05  # seconds, for each client
RECOVER = 120.0  # seconds within which the group must accept writes, or have all members ready, once that is possible
NO_BRAKES = "failover: {flaps: 0, brake_percent: 100}\n"
# Keeps the WAL small, because pg_rewind has to copy all of it, and every promotion adds a segment.
SMALL_SERVER = "wal_keep_size = 64MB\nmin_wal_size = 32MB\nmax_wal_size = 64MB\nshared_buffers = 16MB\njit = off\n"
QUERIES_HOLD_REPLAY = "max_standby_streaming_delay = -1\n"  # so a failover that waits for a query never ends
INSERT = "insert into written values ({}) returning left(pg_walfile_name(pg_current_wal_lsn()), 8)"
SASL_BEGIN, SASL_CONTINUE = 10, 11

Commit = collections.namedtuple("Commit", "number began host timeline")


class Violation(Exception):
    """The group has violated a guarantee."""


class SqlError(OSError):
    """The server answered with an error or a warning."""


def obstacle():
    """Returns why the example cannot run on this machine, or an empty string if it can."""
    if not (postgresql.PROGRAMS / "postgres").exists():
        return "PostgreSQL is not installed"
    if pathlib.Path("/proc/self/uid_map").read_text().split()[2] == "1" or not lan.possible():
        return "running servers as user postgres needs root"
    return ""


class Connection:
    """Sends simple queries in PostgreSQL's protocol 3.0. A psql process per query would cost more than the servers."""

    def __init__(self, host, timeout):
        self.socket = socket.create_connection((host, 5432), timeout)
        self.input = self.socket.makefile("rb")

    def __enter__(self):
        try:
            self.exchange(b"", struct.pack("!I", 3 << 16) + b"user\0postgres\0\0")
        except OSError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def read(self, size):
        data = self.input.read(size)
        if len(data) < size:
            raise ConnectionError("the server closed the connection")
        return data

    def send(self, kind, body):
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)

    def authenticate(self, step, challenge):
        """Answers the server's requests for SCRAM-SHA-256 (RFC 5802)."""
        if step == SASL_BEGIN:
            self.greeting = b"n=,r=" + secrets.token_hex(12).encode()
            self.send(b"p", b"SCRAM-SHA-256\0" + struct.pack("!I", len(self.greeting) + 3) + b"n,," + self.greeting)
        elif step == SASL_CONTINUE:
            nonce, salt, iterations = (field[2:] for field in challenge.split(b","))
            salted = hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), base64.b64decode(salt), int(iterations))
            key, answer = hmac.digest(salted, b"Client Key", "sha256"), b"c=biws,r=" + nonce
            signed = hmac.digest(hashlib.sha256(key).digest(), b",".join([self.greeting, challenge, answer]), "sha256")
            self.send(b"p", answer + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signed))))

    def exchange(self, kind, body):
        self.send(kind, body)
        values, errors = [], []
        while True:
            kind, size = struct.unpack("!cI", self.read(5))
            body = self.read(size - 4)
            if kind == b"D":
                values.append(body[6:].decode())
            elif kind == b"R":
                self.authenticate(int.from_bytes(body[:4], "big"), body[4:])
            # A commit that stopped waiting for its standby ends with a warning. It is not acknowledged.
            elif kind == b"E" or (kind == b"N" and b"VWARNING\0" in body):
                errors.append(body.replace(b"\0", b" ").decode())
            elif kind == b"Z" and errors:
                raise SqlError(errors[0])
            elif kind == b"Z":
                return values

    def query(self, sql):
        """Returns the values of a result with one column."""
        return self.exchange(b"Q", sql.encode() + b"\0")


def query(host, sql, timeout=5.0):
    with Connection(host, timeout * harness.SCALE) as connection:
        return connection.query(sql)


class Group(postgresql.Database):
    """The group and its clients.

    Clients write to the floating IP and to each member's own address, so every server that acknowledges a commit
    is noticed.
    """

    @classmethod
    @contextlib.contextmanager
    def started(cls, masters=3, script=SCRIPT, **keys):
        with contextlib.ExitStack() as stack:
            cluster = stack.enter_context(lan.Lan(masters=masters, workers=3, settings=NO_BRAKES, label="torture"))
            group = cls(cluster.start().wait_whole(), script, lease=f"{2 + harness.SCALE:g}s",
                        restart={"initialDelay": "300ms", "maxDelay": "1s"}, update={"minReady": "1s"}, **keys)
            stack.callback(group.close)
            stack.callback(cluster.close)
            group.wait_whole()
            query(ADDRESS, "create table written (number bigint)")
            stack.callback(group.stop_clients)
            group.commits, group.numbers = [], itertools.count()
            group.start_clients()
            yield group

    def prepare(self):
        member = super().prepare()
        with open(self.data(self.members[0]) / "postgresql.conf", "a") as settings:
            settings.write(SMALL_SERVER + QUERIES_HOLD_REPLAY)
        return member

    def make_disk(self, path):
        """Each member has its own file system, so that a fault can fill it."""
        super().make_disk(path)
        bed.run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", path])

    def close(self):
        for name in self.members:
            subprocess.run(["umount", "--lazy", self.directory / name], check=False, capture_output=True)
        super().close()

    def address(self, name):
        return self.cluster.nodes[name].address

    def others(self, name):
        return [other for other in self.members if other != name]

    def wait(self, condition, what, every=0.1):
        return self.cluster.wait_for(condition, what, RECOVER, every)

    def instance(self, name):
        return next((one for one in self.cluster.instances("db") if one["node"] == name), {})

    def is_primary(self, name):
        return query(self.address(name), "select pg_is_in_recovery()", 0.5) == ["f"]

    def logs(self, name):
        return "".join(self.cluster.nodes[name].of_logs(lambda path: path.read_text(errors="replace")))

    def keep_logs(self, directory):
        for name in self.members:
            (directory / f"{name}-postgresql.log").write_text(self.logs(name))

    # --- clients ---------------------------------------------------------------------------------------------
    def start_clients(self):
        self.ended = threading.Event()
        hosts = [ADDRESS, ADDRESS, *map(self.address, self.members)]
        self.clients = [threading.Thread(target=self.write, args=(host,), daemon=True) for host in hosts]
        for client in self.clients:
            client.start()

    def stop_clients(self):
        self.ended.set()
        for client in self.clients:
            client.join()

    def write(self, host):
        while not self.ended.wait(4 * WRITE_EVERY):
            # An insert that fails may or may not have been committed. Its number is not used again.
            with contextlib.suppress(OSError), Connection(host, 2 * harness.SCALE) as connection:
                while not self.ended.wait(WRITE_EVERY):
                    if connection.query("select pg_is_in_recovery()") == ["f"]:
                        number, began = next(self.numbers), time.monotonic()
                        timeline, = connection.query(INSERT.format(number))
                        self.commits.append(Commit(number, began, host, timeline))

    def failovers(self):
        """Returns the number of promotions after which a commit was acknowledged."""
        return len({commit.timeline for commit in list(self.commits)}) - 1

    def wait_writes(self, count=3):
        """Waits until `count` more commits have been acknowledged at the floating IP."""
        since, known = time.monotonic(), len(self.commits)
        self.wait(lambda: sum(one.began > since and one.host == ADDRESS for one in self.commits[known:]) >= count,
                  "commits to be acknowledged", 0.05)

    # --- verification ----------------------------------------------------------------------------------------
    def rows(self, host):
        return self.wait(lambda: [query(host, "select number from written order by 1")], f"the rows at {host}")[0]

    def check_commits(self):
        """Verifies that the primary has every commit that was acknowledged so far."""
        commits = list(self.commits)
        kept = set(map(int, self.rows(ADDRESS)))
        if lost := [commit for commit in commits if commit.number not in kept]:
            raise Violation(f"{len(lost)} of {len(commits)} acknowledged commits are lost; the first: {lost[0]}")

    def check_whole(self):
        """Waits for a primary and two standbys that replay what it writes. Returns the primary's node."""
        self.wait_writes()
        self.check_commits()
        newest = f"select count(*) from written where number = {self.commits[-1].number}"
        for name in self.members:
            self.wait(lambda: query(self.address(name), newest) == ["1"], f"{name} to have the newest commit")
        primary = self.wait_whole()
        self.check_commits()
        return primary

    def check_end(self):
        """Stops the clients. Verifies that all members have the same rows, including every acknowledged commit."""
        self.check_whole()
        self.stop_clients()
        self.check_commits()
        self.wait(lambda: len({tuple(self.rows(self.address(name))) for name in self.members}) == 1,
                  "all members to have the same rows", 0.5)
