"""Measures what the web UI costs the agents and the binary. page_browser.py measures what it costs a browser."""
import contextlib
import gzip
import http.client
import importlib
import itertools
import json
import re
import selectors
import time

import cluster as harness
import masters
import peers
from idle import processor_seconds, resident_mib
from fake_cluster import page_files, ten_a_second

VIEWERS = 60
TOPICS = "agent,cluster,masters,nodes,workloads,alerts,silences,events"  # the topics of the overview
WATCH = 10.0  # seconds


@contextlib.contextmanager
def five_agents():
    """Yields a cluster that runs three instances of a workload. n4 and n5 are workers."""
    with harness.Cluster(3, 2, label="page") as cluster:
        for node in cluster.nodes.values():
            node.config.write_text(cluster.config_text(node) + "failover: {flaps: 0}\n")
        cluster.start().wait_whole()
        cluster.apply(cluster.spec(port="auto", liveness=None, readiness={"tcpSocket": {}, "periodSeconds": 1}))
        cluster.wait_for(lambda: cluster.settled("web"), "the workload", 20, 0.05)
        yield cluster


@contextlib.contextmanager
def busy(cluster):
    """Changes the comment of a silence ten times a second."""
    address, numbers, refused = cluster.nodes[cluster.coordinator()].address, itertools.count(), []

    def change():
        silence = {"id": "bench", "matchers": [{"label": "zone", "op": "==", "value": "nowhere"}], "duration": "1h",
                   "comment": str(next(numbers))}
        try:
            answer = harness.request(address, "POST", "/v1/silences", json.dumps(silence), timeout=10)
            if answer.status >= 300:
                refused.append(answer.body)
        except OSError as problem:
            refused.append(problem)
    with ten_a_second(change):
        yield
    if refused:
        raise harness.Broken(f"{len(refused)} changes were not made: {refused[0]!r}")


@contextlib.contextmanager
def following(node, count):
    """Reads `count` live streams. Yields a list with the number of changes that each stream has received."""
    changes = [0] * count
    with contextlib.ExitStack() as stack:
        selector = stack.enter_context(selectors.DefaultSelector())
        for i in range(count):
            connection = http.client.HTTPConnection(node.address, harness.HTTP, timeout=15)
            connection.request("GET", f"/v1/live?topics={TOPICS}")
            answer = stack.enter_context(connection.getresponse())
            stack.callback(connection.close)
            if answer.status != 200:
                raise harness.Broken(f"stream {i + 1} at {node}: {answer.status} {answer.read(300)!r}")
            selector.register(answer, selectors.EVENT_READ, i)

        def read():
            while not reader.ended.is_set():
                for key, _ in selector.select(0.05):
                    changes[key.data] += key.fileobj.read1(1 << 20).count(b"event: change")
        with (reader := harness.Background(read)):
            yield changes


def reads(cluster, coordinator):
    text = harness.request(cluster.nodes[coordinator].address, "GET", "/metrics", timeout=10).body.decode()
    found = re.search(r"^muster_live_reads_total (\S+)", text, re.M)
    return float(found[1]) if found else 0


def watch(cluster, node):
    """Returns (CPU use of `node` in percent of a core, reads per second at the coordinator)."""
    coordinator = cluster.coordinator()
    asked, used, began = reads(cluster, coordinator), processor_seconds(node.agent.pid), time.monotonic()
    harness.pause(WATCH)  # the measurement period
    used, took = processor_seconds(node.agent.pid) - used, time.monotonic() - began
    if cluster.coordinator() != coordinator:
        raise harness.Broken("another coordinator was elected meanwhile")
    return 100 * used / took, (reads(cluster, coordinator) - asked) / took


def viewers(figures, trials, _):
    with five_agents() as cluster, busy(cluster):
        worker = cluster.nodes["n4"]
        for _ in range(trials or 3):
            asked = {}
            for count, aim in ((1, {}), (VIEWERS, {"max": 5})):
                with following(worker, count) as changes:
                    cluster.wait_for(lambda: all(changes), "a change in each stream")
                    before = list(changes)
                    share, asked[count] = watch(cluster, worker)
                    fewest = min(now - then for now, then in zip(changes, before))
                figures.add(f"streams: {count}; their agent", "% core", share, **aim)
                figures.add(f"streams: {count}; events in each, at least", "1/s", fewest / WATCH)
                figures.add(f"streams: {count}; reads at the coordinator", "1/s", asked[count])
            # All streams should share one subscription at the coordinator; a second would double the reads. The target
            # is 1.1 because the count of one subscription may vary by a read or two in 10 s.
            figures.add(f"reads for {VIEWERS} streams / for one", "times", asked[VIEWERS] / asked[1], median=1.1)
    with_many_agents(figures)


def with_many_agents(figures):
    """Measures a coordinator of many simulated agents, with and without a live stream open at another master."""
    with peers.Muster().start() as members:
        cluster, leader = members.cluster, members.members[members.settled()]
        other = next(node for node in cluster.masters() if node is not leader)
        began = time.monotonic()
        with masters.Agents(members) as agents:
            if agents.registered(began) is None:
                raise harness.Broken(f"{masters.AGENTS} agents did not register")
            peers.steady(masters.SETTLE)
            for count, changes in itertools.product((0, 1), (False, True)):
                with following(other, count), busy(cluster) if changes else contextlib.nullcontext():
                    cluster.wait_for(lambda: not count or reads(cluster, leader.name), "the subscription", 10, 0.1)
                    share, _ = watch(cluster, leader)
                what = f"coordinator of {masters.AGENTS:,}, {'followed' if count else 'alone'}"
                figures.add(f"{what}, {'changing' if changes else 'quiet'}", "% core", share)
                if changes:
                    figures.add(what, "MiB", resident_mib(leader.agent.pid))


def size(figures, *_):
    contents = [content for _, _, content in page_files()]
    figures.add("the page's files", "KB", sum(map(len, contents)) / 1000)
    figures.add("the same, compressed as in the binary", "KB",
                sum(len(gzip.compress(content, 9)) for content in contents) / 1000, max=100)


def in_browser(mode):
    """Imports page_browser only when the mode runs, so that other benchmarks do not need selenium."""
    return lambda *given: getattr(importlib.import_module("page_browser"), mode)(*given)


MODES = {"load": in_browser("load"), "many": in_browser("many"), "kill": in_browser("kill"), "viewers": viewers,
         "size": size, "hour": in_browser("hour")}
