"""A fake cluster for testing the web UI with thousands of nodes. Its only API is GET /v1/live, with generated rows.

It serves the web UI from the working tree, so muster does not have to be built.
"""
import functools
import http.server
import importlib.util
import json
import queue
import random
import threading
import time
import urllib.parse

from cluster import Background
from system import ROOT

POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'"
EVENTS = 100  # number of events in the stream
DOWN = 5  # number of nodes that changing() keeps failed at a time
GIB = 2 ** 30


@functools.cache
def page_files():
    """Returns (path, type, content) of each file of the web UI, as the build embeds them."""
    spec = importlib.util.spec_from_file_location("embed", ROOT / "cmake/embed.py")
    embed = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(embed)
    return embed.page("esbuild", ROOT / "dashboards/page")


def now_ms():
    return time.time_ns() // 10 ** 6


def problems_row(nodes):
    """One problem for all failed nodes."""
    failed = [{"kind": "node", "name": name, "note": ""} for name, node in nodes.items() if node["state"] == "failed"]
    problems = [{"id": "node-failed/", "kind": "node-failed", "subject": one, "severity": "critical", "outage": False,
                 "disables_muster": False, "title": f"{len(failed)} nodes failed", "impact": "", "since": None,
                 "since_ms": 0, "cause": "the other nodes get no answer", "output": "", "instance": None, "node": None,
                 "remedy": "start them", "affected": failed[:50], "affected_total": len(failed), "alerts": [],
                 "alerts_total": 0} for one in failed[:1]]
    return {"made-up": {"problems": problems, "notes": [], "total": len(problems), "node": "n1", "stale": False}}


def first_rows(count):
    """Generates nodes n1, n2, ... in three zones and random order. Five nodes get two workloads of three instances."""
    dice, now = random.Random(count), now_ms()
    nodes = {f"n{i}": {"state": "alive", "since_ms": now - dice.randrange(10 ** 9), "zone": "abc"[(i - 1) % 3],
                       "version": "0.9.0", "master": i <= 3, "registered": True, "parting": None, "maintenance": "none",
                       "capacity": {"cpu_millis": 8000, "memory_bytes": 32 * GIB},
                       "reserved": {"cpu_millis": 50 * dice.randrange(160), "memory_bytes": dice.randrange(32 * GIB)},
                       "instances": 0} for i in dice.sample(range(1, count + 1), count)}
    workloads = {f"app{i}": {"wanted": 3, "ready": 3, "revision": dice.randint(1, 40), "job": False, "unplaceable": [],
                             "done": 0, "last_run": None,
                             "waiting": None, "unmanaged": False, "has_active": False, "active_node": None,
                             "rollout_state": "done"} for i in range(1, count * 2 // 5 + 1)}
    instances = {}
    for name in workloads:
        for i in dice.sample(range(1, count + 1), 3):
            nodes[f"n{i}"]["instances"] += 1
            instances[str(len(instances) + 1)] = {"workload": name, "node": f"n{i}", "phase": "ready", "lost": False,
                                                  "failed": False, "restarts": 0,
                                                  "at_ms": now - dice.randrange(10 ** 8)}
    return {
        "agent": {"n4": {"cluster": "made-up", "version": "0.9.0", "page": "read", "page_digest": "0", "source": "n1",
                         "stale": False, "as_of_ms": None, "problem": "", "masters": None}},
        "cluster": {"made-up": {"coordinator": "n1", "term": 2, "quorum": True, "alerts": 0, "brake_engaged": False}},
        "masters": {f"n{i}": {"role": "follower" if i > 1 else "coordinator", "member": "alive", "lag": 0,
                              "disk_failing": False} for i in (1, 2, 3)},
        "nodes": nodes, "workloads": workloads, "copies": instances, "silences": {}, "problems": problems_row(nodes),
        "alerts": {f"a{i}": {"labels": {"alertname": "DiskSlow", "severity": "warning", "node": f"n{i}"},
                             "summary": f"the disk of n{i} is slow", "state": "active",
                             "starts_ms": now - 60_000 * i, "silenced_by": None, "acknowledged": None}
                   for i in (5, 6, 7)},
        "events": {str(i): {"at_ms": now - 1000 * (EVENTS - i), "kind": "node-joined", "subject": f"node/n{i}",
                            "text": f"n{i} joined"} for i in range(1, EVENTS + 1)},
    }


class Handler(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def begin(self, status, kind):
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Security-Policy", POLICY)
        self.send_header("Cache-Control", "no-store")
        self.end_headers()

    def do_GET(self):
        asked = urllib.parse.urlsplit(self.path)
        if asked.path == "/v1/live":
            return self.stream(urllib.parse.parse_qs(asked.query).get("topics", [",".join(self.server.rows)])[0])
        for path, kind, content in page_files():
            if path == asked.path:
                self.begin(200, kind)
                return self.wfile.write(content)
        self.begin(404, "application/problem+json")
        return self.wfile.write(b'{"status": 404, "title": "not found", "detail": "this cluster is made up"}')

    def stream(self, topics):
        cluster, waiting = self.server, queue.SimpleQueue()
        with cluster.lock:
            waiting.put(("state", cluster.sequence, {topic: dict(rows) for topic, rows in cluster.rows.items()}))
            cluster.streams.append(waiting)
        try:
            self.begin(200, "text/event-stream")
            while said := self.next_of(waiting, {"agent", *topics.split(",")}):
                self.wfile.write(said.encode())
        except ConnectionError:
            pass  # the browser has disconnected
        finally:
            with cluster.lock:
                cluster.streams.remove(waiting)

    @staticmethod
    def next_of(waiting, topics):
        try:
            kind, sequence, rows = waiting.get(timeout=2)
        except queue.Empty:
            return ":\n\n"
        if kind == "end":
            return ""
        data = {"now_ms": now_ms(), "rows": {topic: its for topic, its in rows.items() if topic in topics}}
        if kind == "state":
            data["viewer"] = {"name": "anybody", "role": "admin"}
        return f"id: {sequence}\nevent: {kind}\ndata: {json.dumps(data, separators=(',', ':'))}\n\n"


class MadeUpCluster(http.server.ThreadingHTTPServer):
    """Listens on loopback during a with block. Rows are replaced, never modified in place."""

    def __init__(self, count):
        page_files()
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.rows, self.sequence = first_rows(count), EVENTS
        self.lock, self.streams = threading.Lock(), []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        with self.lock:
            for waiting in self.streams:
                waiting.put(("end", 0, {}))
        self.server_close()

    def turn(self, name, state):
        """Sets a node to "failed" or "alive". In the same change, a workload loses or regains an instance and an
        event is added.
        """
        failed = state == "failed"
        workload = f"app{int(name[1:]) % len(self.rows['workloads']) + 1}"
        with self.lock:
            self.sequence += 1
            node = {**self.rows["nodes"][name], "state": state, "registered": not failed, "since_ms": now_ms()}
            event = {"at_ms": now_ms(), "kind": "node-failed" if failed else "node-joined", "subject": f"node/{name}",
                     "text": f"{name} failed: suspected by n2, confirmed by n3" if failed else f"{name} joined"}
            changes = {
                "nodes": {name: node},
                "problems": problems_row({**self.rows["nodes"], name: node}),
                "workloads": {workload: {**self.rows["workloads"][workload], "ready": 3 - failed}},
                "events": {str(self.sequence - EVENTS): None, str(self.sequence): event},
            }
            for topic, rows in changes.items():
                self.rows[topic].update(rows)
            del self.rows["events"][str(self.sequence - EVENTS)]
            for waiting in self.streams:
                waiting.put(("change", self.sequence, changes))


def ten_a_second(change):
    """Calls `change` about ten times a second during a with block.

    The intervals are random. 100 ms are exactly six frames, so a fixed interval would always hit the same point
    of a frame.
    """
    def loop():
        due = time.monotonic()
        while not background.ended.wait(max(0, (due := due + random.uniform(0.05, 0.15)) - time.monotonic())):
            change()
    background = Background(loop)
    return background


def changing(cluster):
    """Makes workers fail and recover during a with block."""
    down = []

    def change():
        if len(down) == DOWN:
            return cluster.turn(down.pop(0), "alive")
        while (name := f"n{random.randint(5, len(cluster.rows['nodes']))}") in down:
            pass
        down.append(name)
        return cluster.turn(name, "failed")
    return ten_a_second(change)
