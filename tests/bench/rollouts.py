"""Measures the duration of rollouts, autoscaling and jobs, the cost of schedules, and the result of a rebalance."""
import contextlib
import json
import math
import os
import pathlib
import random
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

import cluster as harness
from figures import Figures
from idle import processor_seconds

Say = Callable[[str], None]
Json = dict[str, Any]

AT_ONCE = 10  # workloads whose load doubles in one round; jobs in one minute
TARGET = 100  # requests per second for one instance
FILE_MAX = 1000  # workloads per request


def started(label: str, workers: int) -> harness.Cluster:
    """Starts a cluster whose three masters run no workloads, so that they do only a master's work."""
    cluster = harness.Cluster(3, workers, label=label)
    for node in cluster.masters():
        node.config.write_text(cluster.config_text(node) + "allow_workloads: false\n")
    cluster.start().wait_whole()
    return cluster


def apply_all(cluster: harness.Cluster, specs: list[Json]) -> None:
    for first in range(0, len(specs), FILE_MAX):
        text = "\n---\n".join(map(json.dumps, specs[first:first + FILE_MAX]))
        answer = harness.request(cluster.nodes[cluster.coordinator()].address, "POST", "/v1/workloads", text,
                                 timeout=60)
        if answer.status >= 300:
            raise harness.Broken(f"refused: {answer.status} {answer.body[:500]!r}")


def roll(cluster: harness.Cluster, kill_after: float | None = None) -> float | None:
    """Returns the seconds from rollout-began to rollout-done, or None if the rollout ended before the kill."""
    since, victim, killed_at = cluster.last_event(), cluster.coordinator(), 0.0
    cluster.apply(cluster.spec(replicas=4, port="auto", env={"VERSION": str(since)}, liveness=None,
                               update={"maxSurge": 1, "minReady": "300ms"}, service={"drain": "0s"}))
    if kill_after is not None:
        harness.pause(kill_after)
        _, killed_at = cluster.kill_node(victim)
    done = cluster.wait_event("rollout-done", since, timeout=60)["at_ms"] / 1000
    began = cluster.wait_event("rollout-began", since)["at_ms"] / 1000
    cluster.start().wait_whole()
    return done - began if done > killed_at else None


def election(figures: Figures, trials: int, say: Say) -> None:
    """Compares an undisturbed rollout with a rollout in which the coordinator is killed at a random time."""
    with started("roll", 3) as cluster:
        cluster.apply(cluster.spec(replicas=4, port="auto", liveness=None, service={"drain": "0s"}))
        cluster.wait_whole()
        for _ in range(trials):
            alone, moment, disturbed = roll(cluster), 0.0, None
            assert alone is not None
            while disturbed is None:
                moment = random.uniform(0, alone)
                disturbed = roll(cluster, moment)
            say(f"election: {alone:.2f} s; {disturbed:.2f} s with a kill after {moment:.2f} s")
            figures.add("a rollout of four instances", "s", alone)
            figures.add("the same, the coordinator is killed", "s", disturbed)
            figures.add("longer by", "s", disturbed - alone, p99=1.5)


class Load:
    """Simulated requests, shared among the ready instances of a workload.

    No request is sent. Only the counter in the metrics file that each instance serves is increased.
    """

    def __init__(self, name: str, directory: pathlib.Path, doubles_at: float) -> None:
        self.name, self.directory, self.doubles_at = name, directory, doubles_at
        self.counted: dict[int, float] = {}
        self.until = time.time()

    def spec(self) -> Json:
        serve = (f'cd {self.directory} && mkdir "$MUSTER_INSTANCE_ID" && cd "$MUSTER_INSTANCE_ID" && '
                 'echo requests_total 0 > metrics && exec busybox httpd -f -p "$MUSTER_ADDRESS:$MUSTER_PORT"')
        return {"name": self.name, "replicas": 2, "port": "auto", "command": ["/bin/sh", "-c", serve],
                "readiness": {"tcpSocket": {}, "periodSeconds": 0.5},
                "scale": {"min": 2, "max": 20, "metrics": [{"metric": "requests_total", "target": TARGET}]}}

    def share(self, instances: list[Json]) -> None:
        now = time.time()
        requests = 2 * TARGET * (now - self.until + max(0, now - max(self.until, self.doubles_at)))
        self.until = now
        ready = [one["instance"] for one in instances if one["phase"] == "ready"]
        for instance in ready:
            self.counted[instance] = self.counted.get(instance, 0) + requests / len(ready)
            fresh = self.directory / str(instance) / "fresh"
            fresh.write_text(f"requests_total {self.counted[instance]:.0f}\n")
            fresh.replace(fresh.with_name("metrics"))


def double(figures: Figures, cluster: harness.Cluster, names: list[str]) -> None:
    """Doubles the load of each workload, and measures how soon new instances are placed.

    Each workload first runs two instances at their target for 15 s, plus a random part of the 5 s sampling
    interval.
    """
    loads = [Load(name, cluster.directory, math.inf) for name in names]
    apply_all(cluster, [load.spec() for load in loads])
    cluster.wait_whole()
    since, coordinator = cluster.last_event(), cluster.coordinator()
    for load in loads:
        load.until = time.time()
        load.doubles_at = load.until + 15 + random.uniform(0, 5)

    def all_have_four() -> bool:
        workloads = cluster.workloads(coordinator)
        for load in loads:
            load.share(workloads[load.name]["instances"])
        return all(len(workloads[name]["instances"]) >= 4 for name in names)
    cluster.wait_for(all_have_four, "four instances of each", 90, 0.05)
    placed = [event for event in cluster.events(since) if event["kind"] == "placed"]
    for load in loads:
        after = [event["at_ms"] / 1000 - load.doubles_at for event in placed if f" of {load.name} on " in event["text"]]
        if after[0] < 0:
            raise harness.Broken(f"{load.name} got an instance {-after[0]:.1f} s before its load doubled")
        figures.add("load doubles -> a new instance is placed", "s", after[0], max=10)
        figures.add("load doubles -> twice as many are placed", "s", after[1], max=10)
        figures.add("instances placed, where 2 are needed", "instances", len(after))


def scale(figures: Figures, trials: int, _: Say) -> None:
    for first in range(0, trials, AT_ONCE):
        with started("scale", 3) as cluster:
            double(figures, cluster, [f"web{i}" for i in range(first, min(trials, first + AT_ONCE))])


@contextlib.contextmanager
def private_cron(directory: pathlib.Path, lines: list[str]) -> Iterator[None]:
    """Runs Debian's cron with a private /run, and with these lines as its only crontab."""
    if os.geteuid() != 0:
        raise harness.Broken("cron needs root")
    crontab = directory / "crontab"
    crontab.write_text('MAILTO=""\n' + "".join(f"{line}\n" for line in lines))
    crontab.chmod(0o644)
    script = ('for hidden in /run /etc/cron.d /var/spool/cron; do mount -t tmpfs -o mode=755 none $hidden; done; '
              'mount --bind "$0" /etc/crontab; exec /usr/sbin/cron -f -L 0')
    with subprocess.Popen(["unshare", "--mount", "--propagation", "private", "/bin/sh", "-ec", script, crontab],
                          stdin=subprocess.DEVNULL, start_new_session=True) as daemon:
        try:
            yield
        finally:
            harness.send(daemon.pid, signal.SIGKILL, group=True)


def cron(figures: Figures, trials: int, _: Say) -> None:
    """muster and cron run the same shell command in the same minutes. The command records its start time."""
    with started("cron", 2) as cluster:
        files = {who: cluster.directory / f"{who}.stamps" for who in ("muster", "cron")}
        commands = {who: f"/bin/date +%s.%N >> {file}" for who, file in files.items()}
        lines = ["* * * * * root " + commands["cron"].replace("%", r"\%")] * AT_ONCE
        with private_cron(cluster.directory, lines):
            apply_all(cluster, [{"name": f"job{i}", "command": ["/bin/sh", "-c", commands["muster"]],
                                 "job": {"schedule": "* * * * *"}} for i in range(AT_ONCE)])
            first = int(time.time() + 2) // 60 + 1
            minutes = range(first, first + math.ceil(trials / AT_ONCE))
            harness.pause(60 * minutes[-1] + 15 - time.time())  # the measurement period
        p99 = {}
        for who, file in files.items():
            stamps = [float(word) for word in file.read_text().split()] if file.exists() else []
            for minute in minutes:
                delays = [stamp % 60 for stamp in stamps if stamp // 60 == minute]
                if len(delays) != AT_ONCE:
                    raise harness.Broken(f"{who} ran {len(delays)} of {AT_ONCE} jobs in a minute")
                for delay in delays:
                    figures.add(f"after the minute, {who}", "s", delay)
            p99[who] = figures.summaries()[f"after the minute, {who}"]["p99"]
        figures.add("p99, less that of cron", "s", p99["muster"] - p99["cron"], max=0)


def schedules(figures: Figures, _: int, say: Say) -> None:
    """Measures the CPU cost of daily jobs: for one minute with none due, and for two with jobs spread over the day."""
    for count, spread in ((0, False), (1000, False), (10_000, False), (10_000, True)):
        with started("daily", 2) as cluster:
            far = (time.gmtime().tm_hour + 6) * 60
            minutes = [i * 1440 // count if spread else (far + i % 720) % 1440 for i in range(count)]
            apply_all(cluster, [{"name": f"job{i}", "command": ["/bin/true"],
                                 "job": {"schedule": f"{minute % 60} {minute // 60} * * *"}}
                                for i, minute in enumerate(minutes)])
            harness.pause(5)
            coordinator, since, watch = cluster.coordinator(), cluster.last_event(), 120 if spread else 60
            pid = cluster.nodes[coordinator].agent.pid
            before = processor_seconds(pid)
            harness.pause(watch)  # the measurement period
            used = processor_seconds(pid) - before
            kinds = [event["kind"] for event in cluster.events(since)]
            if "coordinator-elected" in kinds or ("run-began" in kinds) != spread:
                raise harness.Broken(f"with {count} schedules there were the events {sorted(set(kinds))}")
            say(f"schedules: {count}, {kinds.count('run-began')} runs, {used:.2f} s of CPU in {watch} s")
            figures.add(f"coordinator, {count:,} schedules, {'spread' if spread else 'none due'}", "% core",
                        100 * used / watch, max=1)


def shares(cluster: harness.Cluster) -> list[float]:
    """Returns each node's reserved share of CPU or of memory, whichever is higher, in percent."""
    return [max(100 * node["reserved"][what] / node["capacity"][what] for what in ("cpu_millis", "memory_bytes"))
            for node in cluster.node_records().values()]


def moves_of_rebalance(cluster: harness.Cluster) -> int:
    since = cluster.last_event()
    done = cluster.muster("rebalance", "--wait", timeout=180)
    if done.returncode != 0:
        raise harness.Broken(f"muster rebalance: {done.stderr}")
    cluster.wait_whole()
    return sum(event["kind"] == "placed" for event in cluster.events(since))


def rebalance(figures: Figures, trials: int, _: Say) -> None:
    """Each turn has different workloads: 20 with 2 to 8 instances each, which reserve 2 to 10 % of a node."""
    for turn in range(math.ceil(trials / 5)):
        rng = random.Random(turn)
        with harness.Cluster(3, 8, label="even") as cluster:
            for node in cluster.nodes.values():
                node.config.write_text(cluster.config_text(node) + "resources: {cpu: 10, memory: 10000MiB}\n")
            cluster.start(*list(cluster.nodes)[:10])
            cluster.wait_for(lambda: len(cluster.node_records()) == 10, "ten nodes", 30, 0.05)
            specs = [{"name": f"app{i}", "replicas": rng.randint(2, 8), "command": ["/bin/sleep", "1h"],
                      "resources": {"cpu": f"{rng.randint(200, 1000)}m", "memory": f"{rng.randint(200, 1000)}MiB"}}
                     for i in range(20)]
            apply_all(cluster, specs)
            cluster.wait_for(lambda: all(cluster.settled(one["name"]) for one in specs), "all instances", 60, 0.2)
            cluster.start().wait_whole()
            before = shares(cluster)
            figures.add("shares differ before a rebalance", "points", max(before) - min(before))
            figures.add("moved", "instances", moves_of_rebalance(cluster))
            after = shares(cluster)
            figures.add("shares differ after it", "points", max(after) - min(after), max=10)
            figures.add("moved by a second call", "instances", moves_of_rebalance(cluster), max=0)


MODES = {"election": election, "scale": scale, "cron": cron, "schedules": schedules, "rebalance": rebalance}
