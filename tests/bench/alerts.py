"""Measures the latency, reliability and cost of alert notifications, and compares them with Debian's Alertmanager."""
import collections
import contextlib
import json
import pathlib
import random
import re
import time
import typing

import cluster as harness
from alerting import API, measuring_cluster, show, stamp
from alertmanager import Alertmanager
from figures import Figures
from idle import processor_seconds
from prometheus import free_port
from receiver import Receiver

Say = typing.Callable[[str], None]
# Prometheus sends batches of AT_ONCE alerts. All MANY alerts arrive within GROUP_WAIT seconds.
MANY, AT_ONCE, GROUP_WAIT = 10_000, 64, 5
IDLE = 6  # seconds before the alerts are sent, in which the idle CPU use is measured


def configuration(receiver: Receiver, wait: str = "500ms", interval: str = "5s") -> dict[str, object]:
    return {"route": {"receiver": "hook", "group_by": ["alertname"], "group_wait": wait, "group_interval": interval},
            "receivers": [{"name": "hook", "webhook_configs": [{"url": receiver.url}]}]}


def send(address: str, port: int, path: str, body: object, method: str = "POST") -> bool:
    return bool(harness.request(address, method, path, json.dumps(body), port=port, timeout=10,
                                headers={"Content-Type": "application/json"}).status == 200)


def submit(cluster: harness.Cluster, path: str, body: object, method: str = "POST") -> None:
    """Sends the request to the last node, and repeats it until it is accepted."""
    address = list(cluster.nodes.values())[-1].address
    cluster.wait_for(lambda: send(address, harness.HTTP, path, body, method), f"{path} to be accepted", 20)


@contextlib.contextmanager
def running(masters: int, workers: int, document: dict[str, object],
            interval: str = "10s") -> typing.Iterator[harness.Cluster]:
    with measuring_cluster(masters, workers, interval) as cluster:
        cluster.start().wait_whole(30)
        submit(cluster, "/v1/alerts/document", {"builtin_rules": False, **document}, "PUT")
        yield cluster


def notified_at(receiver: Receiver, name: str, status: str = "firing") -> float:
    return float(harness.wait_for(lambda: receiver.alerts(name, status), f"{name} to be notified", 60)[0][0])


def mebibytes(pid: int, field: str) -> float:
    return int(re.findall(field + r":\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) / 1024


def killed(figures: Figures, trials: int, say: Say) -> None:
    """Kills the process that would send the notification, right after an alert is accepted."""
    with Receiver() as receiver, running(3, 1, configuration(receiver)) as cluster:
        for trial in range(trials * 5 // 2):
            first = cluster.coordinator()
            submit(cluster, API + "/alerts", [{"labels": {"alertname": f"A{trial}"}}])
            begun = cluster.kill_node(first)[1]
            figures.add("coordinator_killed_to_told", "s", notified_at(receiver, f"A{trial}") - begun, p99=2)
            cluster.start().wait_whole(30)
        for trial in range(3):
            ports = [free_port("127.0.0.1") for _ in range(3)]
            with contextlib.ExitStack() as stack:
                peers = [stack.enter_context(Alertmanager(
                    cluster.directory, configuration(receiver), f"--cluster.listen-address=127.0.0.1:{port}",
                    f"--cluster.peer=127.0.0.1:{ports[0]}")) for port in ports]
                harness.wait_for(lambda: all(len(one.get("/status")["cluster"]["peers"]) == 3 and one.get("/status")[
                    "cluster"]["status"] == "ready" for one in peers), "three Alertmanagers to agree", 60, 0.2)
                for one in peers:
                    send(one.address, one.port, "/api/v2/alerts", [{"labels": {"alertname": f"B{trial}"}}])
                min(peers, key=lambda one: str(one.get("/status")["cluster"]["name"])).process.kill()
                begun = time.time()
                figures.add("alertmanager_first_peer_killed_to_told", "s", notified_at(receiver, f"B{trial}") - begun)
    say("killed: done")


def flood(receiver: Receiver, pid: int, post: typing.Callable[[object], object]) -> tuple[float, float, float]:
    """Posts MANY alerts and measures what they cost the process.

    Returns (added peak memory in MiB, added CPU seconds, seconds from the end of group_wait to the notification
    that has all alerts).
    """
    processor = processor_seconds(pid)
    harness.pause(IDLE)
    idle = (processor_seconds(pid) - processor) / IDLE
    memory, processor, begun = mebibytes(pid, "VmRSS"), processor_seconds(pid), time.time()
    pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")
    for first in range(0, MANY, AT_ONCE):
        post([{"labels": {"alertname": "Hung", "instance": f"w{i}:9100", "severity": "warning", "mountpoint": "/srv"},
               "annotations": {"summary": f"/srv of w{i} does not answer"}}
              for i in range(first, min(first + AT_ONCE, MANY))])
    at = harness.wait_for(lambda: [one[0] for one in receiver.notifications if len(one[2]["alerts"]) == MANY], "all",
                          60, 0.1)
    harness.pause(1)  # the work that follows the receiver's response also counts
    added = processor_seconds(pid) - processor - idle * (time.time() - begun)
    return mebibytes(pid, "VmHWM") - memory, added, at[0] - begun - GROUP_WAIT


def many(figures: Figures, _trials: int, say: Say) -> None:
    for _ in range(3):
        with Receiver() as receiver, running(3, 0, configuration(receiver, f"{GROUP_WAIT}s")) as cluster:
            first = cluster.nodes[cluster.coordinator()]
            ours = flood(receiver, first.agent.pid,
                         lambda body: send(first.address, harness.HTTP, API + "/alerts", body))
            lag = dict(re.findall(r'muster_loop_lag_seconds_bucket{le="(.*?)"} (\d+)',
                                  harness.request(first.address, "GET", "/metrics").body.decode()))
            figures.add("many_turns_later_than_100_ms", "count", int(lag["+Inf"]) - int(lag["0.1"]), max=0)
            receiver.notifications.clear()
            with Alertmanager(cluster.directory, configuration(receiver, f"{GROUP_WAIT}s")) as real:
                theirs = flood(receiver, real.process.pid,
                               lambda body: send(real.address, real.port, "/api/v2/alerts", body))
        say(f"many: muster {ours}, Alertmanager {theirs}")
        for name, unit, mine, other in zip(("memory", "processor"), ("MiB", "s"), ours, theirs):
            figures.add(f"many_{name}", unit, mine)
            figures.add(f"many_{name}_alertmanager", unit, other)
            figures.add(f"many_{name}_ratio", "x", mine / other, median=0.5)
        figures.add("many_told_after_group_wait", "s", ours[2], max=1)


def churn(figures: Figures, trials: int, say: Say) -> None:
    """Kills the coordinator repeatedly, while the receiver answers half of all requests with 500.

    Each alert is resolved as soon as its firing notification has arrived.
    """
    rng, rounds = random.Random(1), trials * 10
    with Receiver() as receiver, running(3, 1, configuration(receiver, "100ms", "200ms")) as cluster:
        receiver.answers["/alerts"] = lambda asked: asked.answer(500) if random.random() < 0.5 else False
        firing: set[str] = set()

        def received(status: str) -> set[str]:
            return {one["labels"]["alertname"] for _, one in receiver.alerts(status=status)}

        def resolve_notified() -> bool:
            over = firing & received("firing")
            submit(cluster, API + "/alerts", [{"labels": {"alertname": name}, "endsAt": stamp(-1)} for name in over])
            firing.difference_update(over)
            return not firing
        for trial in range(rounds):
            firing.add(f"A{trial}")
            submit(cluster, API + "/alerts", [{"labels": {"alertname": f"A{trial}"}, "endsAt": stamp(3600)}])
            resolve_notified()
            harness.pause(rng.uniform(0, 0.3))  # so that the kill can hit any phase of a notification
            cluster.kill_node(cluster.coordinator())
            cluster.wait_for(cluster.coordinator, "another coordinator", 20)
            cluster.start().wait_whole(30)
        names = {f"A{trial}" for trial in range(rounds)}
        with contextlib.suppress(harness.Failure):  # notifications that are still missing are counted below
            cluster.wait_for(lambda: resolve_notified() and names <= received("resolved"),
                             "all resolved notifications", 180, 0.2)
        keys = collections.defaultdict(list)
        for request in receiver.requests:
            body = json.loads(request.body)
            if body["groupLabels"]["alertname"] in names:
                keys[body["groupKey"], body["status"]].append(request.headers["Idempotency-Key"])
        say(f"churn: {rounds} coordinators killed, {sum(map(len, keys.values())) - len(keys)} repeats")
        figures.add("churn_begins_lost", "count", len(names - received("firing")), max=0)
        figures.add("churn_ends_lost", "count", len(names - received("resolved")), max=0)
        figures.add("churn_repeats_with_another_key", "count", sum(len(set(some)) - 1 for some in keys.values()), max=0)


def latency(figures: Figures, trials: int, _say: Say) -> None:
    """Measures the time from a metric's change to the notification.

    history.interval is 2 s. `for` is 3 s, which is not a multiple of that interval.
    """
    rules = [{"alert": f"A{trial}", "metric": f"level{trial}", "above": 1, "for": "3s"} for trial in range(trials)]
    with Receiver() as receiver, running(3, 1, {**configuration(receiver), "rules": rules}, "2s") as cluster:
        for trial in range(trials):
            harness.pause(random.uniform(0, 2))  # at any point between two measurements
            begun = time.time()
            show(cluster.nodes["n4"], f"level{trial} 2")
            figures.add("value_to_told_beyond_interval_and_for", "s",
                        notified_at(receiver, f"A{trial}") - begun - 5, max=1)


def cost(figures: Figures, _trials: int, _say: Say) -> None:
    """Compares two workers for five minutes. One has 100 rules of all kinds, and the other has none."""
    kinds: list[dict[str, object]] = [
        {"series": "memory_used", "take": "mean"}, {"series": "filesystem_available:*", "take": "trend", "ahead": "1h"},
        {"series": "network_receive:*", "take": "max"}, {"metric": "node_vmstat_pgfault", "take": "rate"}]
    rules = [{"alert": f"A{i}", **kinds[i % 4], "over": f"{240 + i}s", "below": -1e18, "nodes": ["node=n2"]}
             for i in range(100)]
    with running(1, 2, {"rules": rules}) as cluster:
        pids = [cluster.nodes[name].agent.pid for name in ("n2", "n3")]

        def spent() -> float:  # n2's CPU seconds minus n3's, summed over all threads with nanosecond resolution
            times = [sum(int(task.joinpath("schedstat").read_text().split()[0]) for task in
                         pathlib.Path(f"/proc/{pid}/task").iterdir()) for pid in pids]
            return (times[0] - times[1]) / 1e9
        harness.pause(20)  # skips the one-time cost of reading the rules
        before = spent()
        harness.pause(280)
        figures.add("hundred_rules_processor", "% core", (spent() - before) * 100 / 280, max=0.1)
        figures.add("hundred_rules_memory", "MiB", mebibytes(pids[0], "RssAnon") - mebibytes(pids[1], "RssAnon"), max=1)


MODES = {"first": killed, "many": many, "churn": churn, "latency": latency, "cost": cost}
