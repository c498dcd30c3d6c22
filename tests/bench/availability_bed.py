"""The test bed of availability.py: services on a simulated network (tests/e2e/lan.py), and their clients."""
import contextlib
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time

import cluster as harness
import lan
import patroni
import postgresql
import vrrp

MASTERS, WORKERS, ROUTER = ("n1", "n2", "n3"), ("n4", "n5", "n6"), "n7"
EXCLUSIVE_IP, FLOATING_IP = f"{lan.NETWORK}51", f"{lan.NETWORK}52"
WORKLOADS = {"replicated": "web", "exclusive": "only", "floating IP": "lb", "PostgreSQL": "db"}
PEERS = ("keepalived", "Patroni")
PERIOD, TIMEOUT = 0.05, 0.3  # seconds: the pause between a client's requests, and the timeout of each


class Client(harness.Background):
    """Repeats `attempt`, which returns a true value if the request was served, and may raise if it was not."""

    def __init__(self, attempt, errors=(OSError,)):
        super().__init__(self.run)
        self.attempt, self.errors, self.results = attempt, errors, []  # (end time, result of `attempt` or None)

    def run(self):
        while not self.ended.wait(PERIOD):
            server = None
            with contextlib.suppress(*self.errors):
                server = self.attempt()
            self.results.append((time.monotonic(), server))

    def served_since(self, moment):
        recent = [server for at, server in self.results[-10:] if at > moment]
        return len(recent) == 10 and all(recent)

    def outages(self, since):
        """Returns the outages as (start, end): from the last success before a failure to the next success."""
        found, last, failed = [], since, False
        for at, server in list(self.results):
            if at > since and server and failed:
                found.append((last, at))
            if server:
                last = max(at, since)
            failed = at > since and not server
        return found


def http_attempt(address, port, host="web.example"):
    return lambda: harness.request(address, "GET", "/readyz", port=port, timeout=TIMEOUT,
                                   headers={"Host": host}).status == 200


def refusal_attempt(address):
    """keepalived provides only the address, so a refused connection shows that some host has the address."""
    def attempt():
        with contextlib.suppress(ConnectionRefusedError):
            socket.create_connection((address, 9), TIMEOUT).close()
        return True
    return attempt


class Inserts:
    """Commits a row over a persistent connection to whichever host accepts writes."""

    def __init__(self, driver, hosts):
        self.driver, self.hosts, self.connection = driver, list(hosts), None

    def __call__(self):
        try:
            if not self.connection:
                socket.create_connection((self.hosts[0], 5432), TIMEOUT).close()  # libpq would wait for 2 s
                self.connection = self.driver.connect(host=self.hosts[0], user="postgres", connect_timeout=2,
                                                      password=postgresql.PASSWORD,
                                                      tcp_user_timeout=int(1000 * TIMEOUT), keepalives_idle=1,
                                                      keepalives_interval=1, keepalives_count=1)
                self.connection.autocommit = True
                self.connection.cursor().execute("create table if not exists used (at timestamp)")
            self.connection.cursor().execute("insert into used values (now())")
            return True
        except (OSError, self.driver.Error):
            if self.connection:
                self.connection.close()
            self.connection, self.hosts = None, [*self.hosts[1:], self.hosts[0]]
            return False


class TimedDatabase(postgresql.Database):
    """Records the start and end time of each promote and demote hook."""

    def prepare(self):
        member = super().prepare()
        timed = member.with_name("timed")
        timed.write_text(f'#!/bin/sh\ncase $1 in promote | demote) ;; *) exec {member} "$@" ;; esac\n'
                         f'read -r began _ </proc/uptime\n{member} "$@" || exit\nread -r ended _ </proc/uptime\n'
                         f'echo "$began $ended" >>{self.directory}/hooks\n')
        timed.chmod(0o755)
        return timed

    def hook_seconds(self, since):
        """Returns the total duration of the hooks that started after `since`, a value of time.monotonic()."""
        since += time.clock_gettime(time.CLOCK_BOOTTIME) - time.monotonic() - 0.01  # /proc/uptime is rounded down
        times = [map(float, line.split()) for line in (self.directory / "hooks").read_text().splitlines()]
        return sum(ended - began for began, ended in times if began >= since)


class Lan(lan.Lan):
    def workload(self, name):
        """Reads one workload without listing all workloads."""
        return self.get(f"/v1/workloads/{name}", self.coordinator())


class Bed(contextlib.ExitStack):
    """The cluster, the peer systems and the clients.

    `lease`: the lease duration of muster's workloads, or None for the default.
    `exclusive_on`: the role of the node that runs the exclusive workload.
    `own_disks`: the nodes whose state directory is on a disk().
    """

    def __init__(self, lease=None, peers=True, exclusive_on="worker", own_disks=MASTERS):
        super().__init__()
        self.lease, self.with_peers, self.clients, self.disks = lease, peers, {}, {}
        self.exclusive_on, self.own_disks = exclusive_on, own_disks

    def __enter__(self):
        super().__enter__()
        try:
            self.build()
        except BaseException:
            self.close()
            raise
        return self

    def disk(self, name):
        """Returns the mount point of a separate file system for the host, which can be frozen."""
        if name not in self.disks:
            image, place = self.scratch / f"{name}.img", self.scratch / f"{name}.disk"
            place.mkdir()
            subprocess.run(["mkfs.ext4", "-q", image, "2G"], check=True, capture_output=True)
            subprocess.run(["mount", "-o", "loop", image, place], check=True)
            self.disks[name] = place
        return self.disks[name]

    @contextlib.contextmanager
    def full_disk(self, name):
        filler = self.disk(name) / "filler"
        subprocess.run(["fallocate", "-l", "4G", filler], check=False, capture_output=True)  # takes all free space
        if shutil.disk_usage(filler).free:
            raise harness.Failure(f"the disk of {name} is not full")
        try:
            yield
        finally:
            filler.unlink()

    def remove_disks(self):
        for place in self.disks.values():
            subprocess.run(["fsfreeze", "-u", place], check=False, capture_output=True)
            subprocess.run(["umount", "-l", place], check=True)
        shutil.rmtree(self.scratch)

    def build(self):
        import psycopg2  # only this benchmark needs it
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="muster-bench-"))
        shutil.chown(self.scratch, "postgres")
        self.callback(self.remove_disks)
        cluster = self.cluster = Lan(3, 4, "failover: {flaps: 0}\n", "bench")
        self.callback(lambda: hasattr(self, "database") and self.database.close())
        self.callback(cluster.close)
        for name in self.own_disks:
            node = cluster.nodes[name]
            node.config.write_text(node.config.read_text().replace(str(node.data), str(self.disk(name) / "muster")))
        router = cluster.nodes[ROUTER]
        router.config.write_text(router.config.read_text().replace("role: worker", "role: router") +
                                 "router: {http: '0.0.0.0:80'}\n")
        cluster.start().wait_whole()
        if self.with_peers:
            self.patroni = patroni.Patroni(cluster, self.scratch, self.disk)
            self.keepalived = vrrp.Keepalived(cluster)
        self.apply_workloads()
        self.wait_whole()
        attempts = {"replicated": http_attempt(router.address, 80), "exclusive": http_attempt(EXCLUSIVE_IP, 8081),
                    "floating IP": http_attempt(FLOATING_IP, 8082),
                    "PostgreSQL": Inserts(psycopg2, [postgresql.ADDRESS])}
        if self.with_peers:
            attempts["keepalived"] = refusal_attempt(vrrp.ADDRESS)
            attempts["Patroni"] = Inserts(psycopg2, [self.patroni.at[name] for name in patroni.MEMBERS])
        self.clients = {name: self.enter_context(Client(attempt)) for name, attempt in attempts.items()}

    def apply_workloads(self):
        cluster = self.cluster
        lease = {"lease": self.lease} if self.lease else {}
        usual = {"constraints": ["role == worker"], "liveness": None, "readiness": {"httpGet": {"path": "/readyz"}}}
        everywhere = ["sh", "-c", f"MUSTER_ADDRESS=0.0.0.0 exec {cluster.hello}"]
        cluster.apply(cluster.spec("web", 2, service={"routes": [{"host": "web.example"}]}, **usual))
        for name, replicas, port, ip in (("only", 1, 8081, EXCLUSIVE_IP), ("lb", 2, 8082, FLOATING_IP)):
            keys = {**usual, "constraints": [f"role == {self.exclusive_on}"]} if name == "only" else usual
            cluster.apply(cluster.spec(name, replicas, port, command=everywhere, exclusive=replicas == 1, **keys,
                                       floatingAddress={"ip": f"{ip}/24", "interface": "eth0"}, **lease))
        self.database = TimedDatabase(cluster, **lease)

    def wait_whole(self):
        self.cluster.start().wait_whole(90, workloads=False)
        self.cluster.wait_for(lambda: all(one["ready"] == one["wanted"] == len(one["instances"]) for one in map(
            self.cluster.workload, WORKLOADS.values())), "all workloads", 90, 0.2)
        self.database.wait_whole()
        if self.with_peers:
            self.patroni.start(*patroni.STORE, *patroni.MEMBERS)
            harness.wait_for(self.patroni.whole, "Patroni's members", 180, 0.5)

    def wait_served(self, since, services=()):
        for service in services or self.clients:
            harness.wait_for(lambda service=service: self.clients[service].served_since(since), service, 180, 0.1)

    def holder(self, service):
        """Returns the host that currently provides the service."""
        if service == "Patroni":
            return self.patroni.primary()
        if service == "replicated":
            return min(one["node"] for one in self.cluster.instances("web"))
        ip = {"keepalived": vrrp.ADDRESS, "exclusive": EXCLUSIVE_IP, "floating IP": FLOATING_IP,
              "PostgreSQL": postgresql.ADDRESS}[service]
        hosts = ("k1", "k2") if service == "keepalived" else (*WORKERS, *MASTERS)
        return next((name for name in hosts if ip in self.cluster.hosts[name].addresses()), None)

    def servers(self, service):
        """Returns the process ids of the service's servers. keepalived runs no server."""
        if service == "Patroni":
            files = [self.scratch / name / "postmaster.pid" for name in patroni.MEMBERS]
            return {int(file.read_text().split()[0]) for file in files if file.exists()}
        if service == "keepalived":
            return set()
        return {one["pid"] for one in self.cluster.instances(WORKLOADS[service]) if not one["lost"]}
