"""Shared code of the service tests: DNS and API queries, workload specs and HTTP clients."""
import collections
import contextlib
import http.client
import json
import os
import re
import subprocess
import threading
import time

import cluster as harness
import lan

BACKEND = ["/usr/bin/python3", "-I", str(harness.ROOT / "tests/e2e/backend.py")]
SITE = {"command": ["/usr/bin/python3", "-I", str(harness.ROOT / "tests/e2e/site_backend.py")],
        "readiness": {"tcpSocket": {}, "periodSeconds": 0.1}}
Dug = collections.namedtuple("Dug", "status flags answer authority additional size")
Record = collections.namedtuple("Record", "name ttl type data")


def dig(server, *words, port=8600, inside=()):
    """Runs dig and parses its output. The status is None if the server does not answer."""
    text = subprocess.run([*inside, "dig", f"@{server}", "-p", str(port), "+tries=1", "+time=1", *words],
                          capture_output=True, text=True, check=False).stdout

    def section(name):
        lines = re.search(rf";; {name} SECTION:\n(.*?)\n\n", text, re.S)
        parts = [line.split(None, 4) for line in lines[1].splitlines()] if lines else []
        return [Record(owner, int(ttl), kind, data) for owner, ttl, _, kind, data in parts]

    def found(pattern):
        return (re.findall(pattern, text) or [None])[0]
    return Dug(found(r"status: (\w+)"), (found(r";; flags: ([a-z ]*);") or "").split(), section("ANSWER"),
               section("AUTHORITY"), section("ADDITIONAL"), int(found(r"MSG SIZE +rcvd: (\d+)") or 0))


def backend(cluster, name="web", replicas=2, **keys):
    usual = {"command": BACKEND, "liveness": None, "env": {"BACKEND_NOTES": str(cluster.directory / "notes")},
             "readiness": {"httpGet": {"path": "/readyz"}, "periodSeconds": 0.1, "timeoutSeconds": 5}}
    return cluster.spec(name, replicas, **{**usual, **keys})


def external(name, endpoints, /, **service):
    return json.dumps({"name": name, "external": endpoints, **({"service": service} if service else {})}) + "\n"


def ready_nodes(cluster, name, at):
    return sorted(one["node"] or one["address"] for one in cluster.get(f"/v1/services/{name}", at)["endpoints"]
                  if one["ready"])


def wait_listed(cluster, name, count):
    """Waits until every running agent lists `count` ready endpoints of the service."""
    cluster.wait_for(lambda: all(len(ready_nodes(cluster, name, node.name)) == count
                                 for node in cluster.nodes.values() if node.alive()),
                     f"{count} of {name} in every list", 20, 0.02)


def metric(cluster, node, series):
    text = harness.request(cluster.nodes[node].address, "GET", "/metrics", timeout=10).body.decode()
    return float((re.findall(rf"(?m)^{re.escape(series)} (\S+)$", text) or [0])[0])


def parts(cluster, node):
    """Returns {part of the agent: why it does not work}. The reason is empty for a part that works."""
    return {one["name"]: one["why"] for one in cluster.status(node)["parts"]}


@contextlib.contextmanager
def within(host):
    """Sockets that this thread creates in the with block belong to the host's network namespace."""
    with contextlib.ExitStack() as stack:
        before = lan.present_namespace()
        stack.callback(os.close, before)
        stack.callback(lan.enter, before)
        lan.enter(host.namespace)
        yield


@contextlib.contextmanager
def running(*command, **options):
    """Runs a command during a with block. Like a service, it gets its own session: the kernel shares CPU time by
    session.
    """
    with subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL, start_new_session=True, **options) as process:
        try:
            yield process
        finally:
            process.kill()


class Clients:
    """Send `rate` requests a second in total from `host`. With `keep` they reuse their connections."""

    def __init__(self, host, address, port, count=4, rate=100, keep=True, headers=None):
        self.place, self.keep, self.headers, self.pause = (address, port), keep, headers or {}, count / rate
        self.failures, self.longest, self.answers = [], 0.0, []
        self.unconnected, self.longest_connect = 0, 0.0  # failed connects; the slowest connect in seconds
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self.ask, args=(host,), daemon=True) for _ in range(count)]

    def ask(self, host):
        lan.enter(host.namespace)
        connection = http.client.HTTPConnection(*self.place, timeout=10)
        due = time.monotonic()
        while not self.ended.wait(due - time.monotonic()):
            began = time.monotonic()
            due = max(due + self.pause, began - 0.1)
            connected = False
            try:
                if connection.sock is None:
                    connection.connect()
                connected = True
                self.longest_connect = max(self.longest_connect, time.monotonic() - began)
                connection.request("GET", "/", headers=self.headers)
                answer = connection.getresponse()
                body = answer.read()
                (self.answers if answer.status == 200 else self.failures).append(body)
            except (OSError, http.client.HTTPException) as problem:
                self.failures.append(repr(problem))
                self.unconnected += not connected
                connection.close()
            self.longest = max(self.longest, time.monotonic() - began)
            if not self.keep:
                connection.close()
        connection.close()

    def wait_more(self, count=50):
        goal = len(self.answers) + count
        harness.wait_for(lambda: len(self.answers) >= goal, f"{count} more answers", 20,
                         context=lambda: str(self.failures[:5]))

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self.threads:
            thread.join()
