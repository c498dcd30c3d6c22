"""./run bench scale: three real masters, thousands of light agents, and three real workers.

One worker runs exclusive workloads. The other two hold no lease, and one of them is killed in each failover.

A light agent (muster-load) has its own TLS stream. It registers, sends heartbeats and reports its assigned
instances as ready, but runs no process. All light agents of one muster-load process answer gossip from one
socket.
"""
import functools
import json
import math
import re
import resource
import select
import subprocess
import time

import cluster as harness
import cpu_quota
import failover
import idle as usage
import peers

INSTANCES_PER_AGENT = 20
REPLICAS = 1000  # per workload
LEASES = (2, 4, 8, 16, 32)  # seconds; one exclusive workload for each
LOST_PERCENT = 45  # this share of the light agents runs in a second process, which is killed at the end
LEASE_HOLDER = "n4"
IDLE = 15.0
REST_PER_AGENT = 0.008  # seconds
CAP = 120.0


class Bed:
    """The cluster and its light agents. Use it as a context manager."""

    def __init__(self, agents, quota):
        self.agents, self.quota = agents, quota
        self.cluster = peers.SecuredCluster(agents, workers=3)
        self.lost = agents * LOST_PERCENT // 100
        self.loads = []
        self.first_term = 0
        self.web = None  # the workload that is moved by the next failover
        self.killed_workers = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for load in self.loads:
            load.kill()
            load.wait()
        self.cluster.close()
        if self.quota:
            self.quota.close()

    def wait(self, condition, what, every=0.25):
        return harness.wait_for(condition, what, CAP, every, self.cluster.tail)

    def coordinator(self):
        return self.cluster.nodes[self.wait(self.cluster.coordinator, "a coordinator", 0.05)]

    def start_light_agents(self):
        cluster, words = self.cluster, []
        for node in cluster.masters():
            words += ["--master", f"{node.name}={node.address}:{harness.RPC}"]
        for node in cluster.nodes.values():
            words += ["--seed", f"{node.address}:{harness.GOSSIP}"]
        kept = self.agents - self.lost
        for host, other, first, count in ((200, 201, 0, kept), (201, 200, kept, self.lost)):
            command = [peers.binary(), "agents", "--take-work", "--first", first, "--count", count, *words,
                       "--cluster", cluster.name, "--gossip", f"{cluster.network}{host}", "--tls",
                       "--total", self.agents, "--other-gossip", f"{cluster.network}{other}",
                       "--ca", cluster.identities / "ca.pem", "--identities", cluster.identities]
            self.loads.append(subprocess.Popen([*peers.BOUND, *map(str, command)], bufsize=0, stdin=subprocess.PIPE,
                                               stdout=subprocess.PIPE))

    def registered_after(self, moment):
        """Returns the seconds from `moment` until all light agents had their assignments."""
        return max(self.all_of_one_registered_after(load, moment) for load in self.loads)

    def all_of_one_registered_after(self, load, moment):
        while select.select([load.stdout], [], [], max(0, moment + CAP - time.monotonic()))[0]:
            line = load.stdout.readline()
            if not line:
                raise harness.Broken("muster-load has ended")
            if (at := json.loads(line)["at"]) > moment:
                return at - moment
        raise harness.Failure(f"the agents did not register within {CAP:g} s\n{self.cluster.tail()}")

    def apply(self, specs):
        self.apply_text("\n---\n".join(map(json.dumps, specs)))

    def apply_text(self, body):
        status, answer = self.cluster.request(self.coordinator().name, "POST", "/v1/workloads", body, CAP)
        if status != 200:
            raise harness.Failure(f"apply: {status} {answer[:300]!r}")

    def is_converged(self):
        status = self.cluster.get("/v1/status", self.cluster.coordinator(), 10)
        return (status["workloads_ready"] == status["workloads_total"]
                and status["nodes_alive"] == status["nodes_total"] == self.agents + len(self.cluster.nodes))

    def read(self, path):
        return self.cluster.get(path, self.coordinator().name, 10)

    def failures(self):
        """Counts the recent node-failed events of nodes that were never killed."""
        killed = {f"node/{name}" for name in (*self.killed_workers, *(node.name for node in self.cluster.masters()))}
        return sum(one["kind"] == "node-failed" and one["subject"] not in killed
                   for one in self.read("/v1/events")["events"])

    def placed(self):
        """Returns how many placements the coordinator has applied since its process started."""
        _, text = self.cluster.request(self.coordinator().name, "GET", "/metrics", timeout=10)
        found = re.search(rb'^muster_commands_total\{kind="place.instance"\} (\d+)', text, re.MULTILINE)
        return int(found[1]) if found else 0  # a master that started from a snapshot has applied none

    def term(self):
        return self.read("/v1/status")["term"]

    def start(self, *names):
        self.cluster.start(*names)
        for node in self.cluster.masters() if self.quota else ():
            self.quota.hold(node.name, node.agent.pid)

    def start_web(self):
        """Applies a workload with one instance. Each failover has a new one, so that no brake counts earlier moves."""
        if self.web:
            self.cluster.request(self.coordinator().name, "DELETE", f"/v1/workloads/{self.web}", timeout=CAP)
            self.wait(lambda: not self.cluster.processes(self.web), f"{self.web} to end")
        self.web = f"web-{len(self.killed_workers)}"
        self.apply_text(self.cluster.spec(self.web, 1, constraints=["role == worker", f"node != {LEASE_HOLDER}"]))
        self.wait(self.is_converged, self.web)

    def kill_worker(self):
        """Kills the node of the web instance. Returns the seconds until it is ready on the other worker, or inf."""
        self.killed_workers.append(self.cluster.processes(self.web)[0].node)
        known = harness.pids()
        killed, _ = self.cluster.kill_node(self.killed_workers[-1])
        try:
            return failover.watch(self.cluster, known, 1, killed, self.web)[1]
        except harness.Failure:
            return math.inf

    def rest(self):
        """Gives agents that have just registered the time to open their standby streams."""
        peers.steady(max(IDLE / 3, self.agents * REST_PER_AGENT))

    def exclusive_processes(self):
        return {lease: {one.group for one in self.cluster.processes(f"lease-{lease}")} for lease in LEASES}

    def longest_delay(self, node):
        """Returns the longest delay of the node's control loop: the upper bound of the highest bucket in use."""
        _, text = self.cluster.request(node.name, "GET", "/metrics", timeout=10)
        buckets = re.findall(rb'^muster_loop_lag_seconds_bucket\{le="(.+)"\} (\d+)', text, re.MULTILINE)
        return next(float(bound) for bound, count in buckets if count == buckets[-1][1])


def deploy(bed, add):
    began, bed.first_term = time.monotonic(), bed.term()
    bed.start_light_agents()
    add("all agents are registered", "s", bed.registered_after(began))
    bed.apply({"name": f"lease-{lease}", "command": ["/bin/sleep", "1h"], "exclusive": True, "lease": f"{lease}s",
               "constraints": [f"node == {LEASE_HOLDER}"]} for lease in LEASES)
    bed.start_web()
    bed.rest()
    pid, began = bed.coordinator().agent.pid, time.monotonic()
    before = usage.processor_seconds(pid)
    bed.apply({"name": f"app-{i}", "command": ["/bin/app"], "replicas": REPLICAS, "constraints": ["role == light"],
               "resources": {"cpu": "100m", "memory": "256MiB"}}
              for i in range(bed.agents * INSTANCES_PER_AGENT // REPLICAS))
    bed.wait(lambda: bed.placed() >= bed.agents * INSTANCES_PER_AGENT / 10, "a tenth of the instances", 0.1)
    add("a worker dies during the deployment", "s", bed.kill_worker(), max=1)
    bed.start(bed.killed_workers[-1])
    bed.wait(bed.is_converged, "all instances")
    add("all instances are ready", "s", time.monotonic() - began, max=20)
    add("the coordinator's CPU for that", "s", usage.processor_seconds(pid) - before)


def watch_idle(bed, add):
    bed.rest()
    node = bed.coordinator()
    before = usage.processor_seconds(node.agent.pid)
    peers.steady(IDLE)
    add("idle coordinator: CPU", "%", 100 * (usage.processor_seconds(node.agent.pid) - before) / IDLE, max=30)
    add("idle coordinator: memory", "MiB", usage.resident_mib(node.agent.pid), max=1024)
    follower = next(one for one in bed.cluster.masters() if one is not node)
    add("idle follower: memory", "MiB", usage.resident_mib(follower.agent.pid), max=1024)
    add("idle coordinator: disk", "MiB", sum(file.stat().st_size for file in node.data.rglob("*")) / 2 ** 20)
    add("longest delay of its loop, at most", "s", bed.longest_delay(node), max=0.1)


def lose_worker(bed, add):
    bed.start_web()
    peers.steady(IDLE / 3)
    add("a worker dies in the quiet cluster", "s", bed.kill_worker(), max=1)
    bed.start(bed.killed_workers[-1])
    bed.wait(bed.is_converged, "the worker to return")


def lose_masters(bed, add):
    bed.start_web()
    cluster, victim = bed.cluster, bed.coordinator().name
    before, term = bed.exclusive_processes(), bed.term()
    add("elections until then", "terms", term - bed.first_term, max=0)
    killed, _ = cluster.kill_node(victim)
    peers.steady(killed + 2 - time.monotonic())
    add("a worker dies 2 s after the coordinator", "s", bed.kill_worker(), max=3)
    add("coordinator killed: all registered", "s", bed.registered_after(killed), max=8)
    bed.start(victim, bed.killed_workers[-1])
    bed.wait(bed.is_converged, "the cluster to recover")
    after = bed.exclusive_processes()
    kept = [lease for lease in LEASES if before[lease] and before[lease] == after[lease]]
    add("shortest lease that kept its process", "s", min(kept, default=math.inf), max=min(LEASES))
    add("further elections after that one", "terms", bed.term() - term - 1, max=0)
    masters = [node.name for node in cluster.masters()]
    killed, _ = cluster.kill_node(*masters)
    bed.start(*masters)
    add("all masters killed: all registered", "s", bed.registered_after(killed))
    bed.wait(bed.is_converged, "the cluster to recover")
    add("other nodes declared failed", "nodes", bed.failures(), max=0)


def lose_nodes(bed, add):
    before, term, began = bed.placed(), bed.term(), time.monotonic()
    bed.loads[-1].stdin.close()  # it exits at once, without a word to the cluster
    bed.wait(lambda: bed.read("/v1/brake")["engaged"], "the brake", 0.1)
    add(f"{LOST_PERCENT} % killed: the brake is engaged", "s", time.monotonic() - began)
    add(f"{LOST_PERCENT} % killed: moved before the brake", "%",
        100 * (bed.placed() - before) / (bed.lost * INSTANCES_PER_AGENT), max=5)
    survivors = bed.agents - bed.lost + len(bed.cluster.nodes)
    try:
        bed.wait(lambda: bed.read("/v1/status")["nodes_alive"] == survivors, "all verdicts")
    except harness.Failure as failure:
        alive = bed.read("/v1/status")["nodes_alive"]
        raise harness.Failure(f"{survivors} nodes have survived, but {alive} count as alive: {failure}") from failure
    add(f"{LOST_PERCENT} % killed: all have failed", "s", time.monotonic() - began)
    add(f"{LOST_PERCENT} % killed: their instances moved", "%",
        100 * (bed.placed() - before) / (bed.lost * INSTANCES_PER_AGENT), max=5)
    add(f"{LOST_PERCENT} % killed: elections", "terms", bed.term() - term, max=0)


def measure(agents, share, figures, trials, say):
    """`share` is each master's CPU quota as a fraction of a core, or None for no quota."""
    label = f"{agents}-quota" if share else agents
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))

    def add(name, unit, value, **targets):
        say(f"{label}: {name}: {value:.2f} {unit}")
        figures.add(f"{label}: {name}", unit, value, **targets)
    for _ in range(trials):
        with Bed(agents, share and cpu_quota.CpuQuota(share)) as bed:
            bed.start()
            bed.coordinator()
            for act in (deploy, lose_worker, watch_idle, lose_masters, lose_nodes) if agents else (lose_worker,):
                act(bed, add)


MODES = {str(agents): functools.partial(measure, agents, None) for agents in (0, 500, 2000, 5000)}
MODES["2000-quota"] = functools.partial(measure, 2000, 1 / 3)
