"""The cluster of upgrade_test.py, and the threads that observe it."""
import collections
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import sys
import time

import bed
import package_test
import upgrade_workloads as workloads
from upgrade_workloads import FLOATING, MASTERS, NODES, WORKERS

sys.path.append(str(bed.HERE.parent / "e2e"))
import lan  # noqa: E402
from sampler import Background  # noqa: E402

OWN = "10.77.0.254"  # the test's address on the switch
TIMEOUT = 5  # seconds for a request; `muster` retries for as long
SETTINGS = "history: {interval: 1s}\nmetrics: {textfile: {directory: /srv}}\n"
ROUTER = 'router: {http: "0.0.0.0:80"}\n'

Entry = collections.namedtuple("Entry", "at node workload event pid")
Request = collections.namedtuple("Request", "began ended error")


def now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)  # the clock of the nodes' /proc/uptime


def address_of(node):
    return f"10.77.0.{node[1:]}"


def exchange(connection, method, path, body=None, headers=None):
    """Returns the body of the answer. Raises OSError unless its status is 200."""
    with contextlib.closing(connection):
        try:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            text = answer.read().decode()
        except http.client.HTTPException as error:
            raise OSError(repr(error)) from error
    if answer.status != 200:
        raise OSError(f"{method} {path}: {answer.status} {text[:300]}")
    return text


class Client(Background):
    """Calls `send` with the numbers from 0 upwards, ten times a second, and records each result."""

    def __init__(self, send):
        super().__init__(self.loop)
        self.send, self.requests = send, []

    def loop(self):
        while not self.ended.wait(0.1):
            began, error = now(), None
            try:
                self.send(len(self.requests))
            except OSError as failure:
                error = repr(failure)
            self.requests.append(Request(began, now(), error))

    def served(self, since):
        return any(one.began > since and not one.error for one in self.requests[-1:])


class Addresses(Background):
    """Records which workers have each floating IP. It reads their kernel tables, so it also sees a cut-off worker."""

    def __init__(self):
        super().__init__(self.loop)
        self.tables = {node: bed.first_process(node) / "net/fib_trie" for node in WORKERS}
        self.history = {name: [] for name in FLOATING}

    def loop(self):
        while not self.ended.wait(0.05):
            for name, history in self.history.items():
                holders = WORKERS
                for _ in range(2):  # because the IP may move between the reads of two tables
                    holders = [node for node in holders if f"-- {FLOATING[name][0]}\n" in self.tables[node].read_text()]
                if history[-1:] != [holders]:
                    history.append(holders)


class Cluster(package_test.WithPackage):
    """Five nodes with the last release, and with the package of this tree in /muster.deb."""

    @classmethod
    def setUpClass(cls):
        super(package_test.WithPackage, cls).setUpClass()
        packages = {"old.deb": pathlib.Path(os.environ["MUSTER_RELEASED_PACKAGE"]).resolve(),
                    "muster.deb": package_test.built("muster_*_{deb}.deb").resolve()}
        for node in NODES:
            for name, package in packages.items():
                cls.stage_package(node, cls.directory, package, name)
            cls.file(node, "").mkdir()
            for name, text in (("program", workloads.PROGRAM), ("server.pl", workloads.SERVER), ("journal", "")):
                cls.file(node, name).write_text(text)
                cls.file(node, name).chmod(0o666 if name == "journal" else 0o755)
        cls.bed("up", len(NODES))
        cls.addClassCleanup(cls.keep_journals)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            list(threads.map(lambda node: cls.shell(node, "apt-get install -y /old.deb"), NODES))

        outside, switch = lan.present_namespace(), os.open(cls.bed("switch").strip(), os.O_RDONLY)
        lan.enter(switch)
        os.close(switch)
        cls.addClassCleanup(os.close, outside)
        cls.addClassCleanup(lan.enter, outside)
        bed.run("ip", "address", "add", f"{OWN}/24", "dev", "br0")

    @classmethod
    def keep_journals(cls):
        for node in NODES:
            with open(cls.directory / f"{node}.log", "wb") as log:
                subprocess.run([bed.HERE / "bed.sh", cls.directory, "sh", node, "journalctl", "--output=short-precise"],
                               stdout=log, stderr=log, check=False)

    @classmethod
    def file(cls, node, name):
        """Returns the path on this machine of a file in the node's /srv."""
        return cls.directory / node / "upper/srv" / name

    def start_agent(self, node, command):
        self.shell(node, f"muster {command} --name {node} --advertise {address_of(node)};"
                         "cat >>/etc/muster/muster.yaml; systemctl enable --now muster",
                   input=SETTINGS + (ROUTER if node in MASTERS else ""))

    def create(self):
        self.start_agent("n1", "init --cluster bed")
        self.token = self.muster("token", "create", "--role", "admin").strip()
        self.tls = ssl.create_default_context(cadata=self.shell("n1", "cat /var/lib/muster/identity/ca.pem"))

    def join(self, node):
        token = self.muster("token", "create", "--role", "master" if node in MASTERS else "agent").strip()
        self.start_agent(node, f"join --token {token} 10.77.0.1:7948")
        self.until(f"{node} to register", lambda: self.get("/v1/status", node)["registered"])
        if node in WORKERS:
            self.muster("node", "label", node, "role=worker")

    def request(self, node, method, path, body=None, timeout=TIMEOUT, **headers):
        return exchange(http.client.HTTPSConnection(address_of(node), 7948, timeout=timeout, context=self.tls),
                        method, path, body, {"Authorization": f"Bearer {self.token}", **headers})

    def get(self, path, node="n1"):
        return json.loads(self.request(node, "GET", path))

    def until(self, what, condition, seconds=60):
        """Waits for a condition, which may ask an agent that does not answer yet."""
        end, error = now() + seconds, ""
        while now() < end:
            try:
                if found := condition():
                    return found
            except OSError as failure:
                error = repr(failure)
            time.sleep(0.1)
        self.fail(f"waited for {what} {error}\n" + self.shell("n1", "muster status; muster workloads; true"))

    def versions(self):
        return {one["name"]: one["version"] for one in self.get("/v1/nodes")["nodes"]}

    def is_whole(self):
        masters = self.get("/v1/masters")["masters"]
        return (all(one["state"] == "alive" and one["registered"] for one in self.get("/v1/nodes")["nodes"])
                and [one["role"] != "joining" and not one["lag"] for one in masters] == [True] * len(MASTERS)
                and all(one["ready"] == one["wanted"] == len(one["instances"])
                        for one in self.get("/v1/workloads")["workloads"] if not one["job"]))

    def instances(self):
        """Returns the instances that muster lists with a process, as (workload, node, instance, pid)."""
        return {(one["name"], instance["node"], instance["instance"], instance["pid"])
                for one in self.get("/v1/workloads")["workloads"] for instance in one["instances"] if instance["pid"]}

    def journal(self):
        """Returns what the programs and hooks of all nodes have noted, oldest first."""
        return sorted(Entry(float(at), node, workload, event, int(pid)) for node in NODES for at, workload, event, pid
                      in map(str.split, self.file(node, "journal").read_text().splitlines()))

    def events(self, workload, since=0):
        return [(one.node, one.event) for one in self.journal() if one.workload == workload and one.at > since]

    def process(self, workload, node):
        return [one.pid for one in self.journal() if one[1:4] == (node, workload, "start")][-1]

    def plug(self, nodes, connected):
        """Connects or disconnects the nodes at the switch. Their links stay up."""
        bed.run("ip", "-batch", "-", input="".join(
            f"link set {node} {'master br0' if connected else 'nomaster'}\n" for node in nodes))
