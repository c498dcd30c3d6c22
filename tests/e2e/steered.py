"""Shared code of the tests of rollouts, scaling, jobs and nodes: versioned workloads, and ways to observe them."""
import contextlib
import functools
import json
import unittest

import yaml

import cluster as harness
import used
from configured import Configuring, variables
from described import Described
from receiver import Receiver
from services import metric

QUICK = {"minReady": "200ms", "deadline": "1m"}
NO_PROBES = {"readiness": None, "liveness": None}
IDLE = {"command": ["/bin/sleep", "600"], "port": None, **NO_PROBES}
BUSY = {**IDLE, "command": ["/bin/sh", "-c", "while :; do i=0; while [ $i -lt 5000 ]; do i=$((i+1)); done; "
                                             "sleep 0.2; done"]}
ON_WORKERS = ["role == worker"]
# Serves the `series value` lines of the file PAGE at one path. A _total series grows by its value each second.
EXPORTER = """
import http.server, os, socketserver, time
began, env = time.monotonic(), os.environ
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        lines = [line.split() for line in open(env["PAGE"])]
        self.send_response(200 if self.path == env.get("PAGE_PATH", "/metrics") else 404)
        self.end_headers()
        for name, value in lines:
            grown = float(value) * (time.monotonic() - began) if "_total" in name else value
            self.wfile.write(f"{name} {grown}\\n".encode())
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer((env["MUSTER_ADDRESS"], int(env.get("PAGE_PORT") or env["MUSTER_PORT"])), Page).serve_forever()
"""


def version(cluster, number, name="web", replicas=3, update=(), env=(), **keys):
    """Returns a spec of the hello service. Each `number` gives a different spec."""
    return cluster.spec(name, replicas, **{
        "port": "auto", "env": {"VERSION": str(number), **dict(env)},
        "update": None if update is None else {**QUICK, **dict(update)},
        "restart": {"initialDelay": "100ms", "maxDelay": "100ms"}, **keys})


def exporter(cluster, name, page, port=None, path="/metrics"):
    """Returns the keys of a workload that serves `page` as its metrics, on `port` if given, or else on its own port."""
    file = cluster.directory / f"{name}.page"
    file.write_text(page)
    return {"name": name, "command": ["/usr/bin/python3", "-IS", "-c", EXPORTER], "liveness": None,
            "env": {"PAGE": str(file), "PAGE_PATH": path, **({"PAGE_PORT": str(port)} if port else {})},
            "readiness": {"tcpSocket": {"port": port} if port else {}, "periodSeconds": 0.1}}


@functools.cache
def description():
    return yaml.load((harness.ROOT / "docs/openapi.yaml").read_text(), used.LOADER)


class InstanceHistory(harness.Background):
    """Records the states of a workload's instances during a with block."""

    def __init__(self, cluster, name="web"):
        self.cluster, self.name, self.seen = cluster, name, []
        super().__init__(self.watch)

    def watch(self):
        while not self.ended.wait(0.02):
            try:
                instances = self.cluster.get(f"/v1/workloads/{self.name}", timeout=0.5)["instances"]
            except harness.Failure:  # for example, during an election
                continue
            self.seen.append([one for one in instances if not one["lost"] and one["phase"] != "stopped"])

    def counts(self, fits=lambda instance: instance["wanted"] == "run"):
        return [sum(map(fits, instances)) for instances in self.seen]

    def fewest_ready(self):
        return min(self.counts(lambda instance: instance["phase"] == "ready" and instance["wanted"] == "run"))


class Steering(Configuring, Described):
    """A mixin for a TestCase that has self.cluster and self.receiver."""

    def prepare(self):
        super().prepare()
        self.document, self.held = description(), set()

    def follow(self, item):
        while "$ref" in item:
            item = functools.reduce(dict.__getitem__, item["$ref"].split("/")[1:], self.document)
        return item

    def answer_to(self, method, path, body=None, node=None, headers=None):
        address = self.cluster.nodes[node or self.cluster.coordinator()].address
        return harness.request(address, method, path, body, timeout=15, headers=headers)

    def read(self, template, query="", **names):
        """Sends a GET request, validates the response against docs/openapi.yaml, and returns its JSON."""
        return json.loads(self.check("GET", template, query=query, **names).body)

    def run_muster(self, *words, node=None):
        return self.cluster.muster(*words, node=node or self.cluster.coordinator(), timeout=40)

    def apply(self, spec, *options, status=0):
        return self.muster("apply", "-f", self.write("spec.yaml", spec), *options, status=status)

    def place(self, spec):
        name = yaml.load(spec, used.LOADER)["name"]
        self.addCleanup(self.cluster.remove, name)
        self.cluster.apply(spec)
        self.wait(lambda: self.cluster.settled(name), f"{name} to be ready")

    def refused(self, spec, *said):
        """Asserts that the CLI refuses the spec, and that the masters refuse it when it is posted directly."""
        errors = self.apply(spec, status=78), self.check("POST", "/v1/workloads", spec, 400).body.decode()
        for words in said:
            for text in errors:
                self.assertIn(words, text)

    def versions(self, name="web"):
        found = []
        for one in self.cluster.processes(name):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended since
                found.append(int(variables(one.pid)["VERSION"]))
        return sorted(found)

    def nodes_of(self, workload="web"):
        return sorted(one.node for one in self.cluster.processes(workload))

    def event_texts(self, kind, name="web"):
        """Returns the texts of the workload's events of one kind."""
        return [one["text"] for one in self.cluster.events(self.since)
                if (one["kind"], one["subject"]) == (kind, f"workload/{name}")]

    def wait_metric(self, family, name, fits):
        series = f'{family}{{workload="{name}"}}'
        self.wait(lambda: fits(metric(self.cluster, self.cluster.coordinator(), series)), f"the expected {series}")

    def wait_alert(self, alert, name, status="firing"):
        return self.wait(lambda: self.receiver.alerts(alert, status, workload=name),
                         f"the receiver to get {alert} of {name}, {status}")[-1][1]


class ClassCase(Steering, unittest.TestCase):
    """The tests of a class share a cluster, so slow scenarios can start in setUpClass and run during the tests."""
    workers = 2

    @classmethod
    def setUpClass(cls):
        cls.receiver = cls.enterClassContext(Receiver())
        cls.cluster = cls.enterClassContext(
            harness.Cluster(masters=1, workers=cls.workers, receivers=[("hook", cls.receiver.url)], label="steered"))
        cls.cluster.start().wait_whole()

    def setUp(self):
        self.prepare()
        self.since = self.cluster.last_event()
