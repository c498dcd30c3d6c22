"""Measures how many seconds a client gets no service during transient faults and failures.

Three masters and three workers run a replicated service behind an HTTP load balancer, an exclusive workload, a
floating IP and the PostgreSQL example, all with default settings. The peer systems (keepalived, and Patroni with
etcd) run on separate hosts and get the same faults at the same time. etcd gets the faults of the masters. Patroni
and keepalived get the faults of an agent.

down: the sum of all outages. An outage lasts from the last success before a failed request to the next success.
late: the time from the end of the fault to the end of the last outage.
killed: the number of processes that were replaced.

Each fault is a function (bed, trial, share) that injects the fault and returns the services to measure. `share`
rises from near 0 to 1 over the trials, and scales the fault's duration. recovery.py has the modes that compare
muster with systemd and Nomad.
"""
import concurrent.futures
import functools
import itertools
import json
import os
import random
import signal
import subprocess
import time

import cluster as harness
import patroni
import recovery
from availability_bed import MASTERS, PEERS, ROUTER, WORKERS, WORKLOADS, Bed

LEASED = ("exclusive", "floating IP", "PostgreSQL")


def everything(bed):
    return list(bed.clients)


def one_with_peers(bed, trial):
    """Returns one leased service, which rotates with the trial, and the peer systems."""
    return [LEASED[trial % len(LEASED)], *(PEERS if bed.with_peers else ())]


def up_to_25s(share):
    return 0.5 * 50 ** share


def agent_of(bed, host):
    if host in bed.cluster.nodes:
        return bed.cluster.nodes[host].agent
    return (bed.keepalived if host.startswith("k") else bed.patroni).processes[host]


def send(bed, hosts, number):
    for host in hosts:
        # keepalived does its work in a child process
        pids = bed.cluster.hosts[host].pids() if host.startswith("k") else [agent_of(bed, host).pid]
        for pid in pids:
            harness.send(pid, number)


def control_plane(bed, count, trial):
    """Returns `count` masters and the same number of etcd members."""
    chosen = [(trial + i) % 3 for i in range(count)]
    return [MASTERS[i] for i in chosen] + [patroni.STORE[i] for i in chosen if bed.with_peers]


def leaders(bed, besides=()):
    def found():
        names = [bed.cluster.status(ROUTER)["coordinator"], *([bed.patroni.store_leader()] if bed.with_peers else [])]
        return all(name and name not in besides for name in names) and names
    return bed.cluster.wait_for(found, "the leaders", 20, 0.02)


def bring_back(bed, hosts):
    for host in hosts:
        if host.startswith("k"):
            bed.keepalived.start(host)
        elif host in bed.cluster.nodes:
            bed.cluster.start(host)
        else:
            bed.patroni.start(host)


def silence(bed, _trial, share):
    bed.cluster.silence()
    harness.pause(up_to_25s(share))
    bed.cluster.end_silence()
    return everything(bed)


def elections(bed, _trial, _share):
    first = leaders(bed)
    send(bed, first, signal.SIGSTOP)
    second = leaders(bed, first)
    send(bed, second, signal.SIGSTOP)
    send(bed, first, signal.SIGCONT)
    leaders(bed, second)
    send(bed, second, signal.SIGCONT)
    return everything(bed)


def frozen(bed, trial, share):
    hosts = control_plane(bed, 1 + (trial + 1) % 3, trial // 3)
    send(bed, hosts, signal.SIGSTOP)
    harness.pause(up_to_25s(share))
    send(bed, hosts, signal.SIGCONT)
    return everything(bed)


def disks(bed, trial, share):
    places = [bed.disk(host) for host in control_plane(bed, 1 + (trial + 1) % 3, trial // 3)]
    for place in places:
        subprocess.run(["fsfreeze", "-f", place], check=True)
    with subprocess.Popen([bed.cluster.binary, "--address", f"{bed.cluster.nodes[ROUTER].address}:{harness.HTTP}",
                           "kv", "put", "bench", str(trial)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        harness.pause(up_to_25s(share))
        for place in places:
            subprocess.run(["fsfreeze", "-u", place], check=True)
    return everything(bed)


def away(bed, trial, share, lease=2):
    services = one_with_peers(bed, trial)
    hosts = [bed.holder(service) for service in services]
    bed.cluster.silence(*hosts) if trial % 2 else send(bed, hosts, signal.SIGSTOP)
    harness.pause(lease * (0.2 + 0.28 * share))
    bed.cluster.end_silence(*hosts) if trial % 2 else send(bed, hosts, signal.SIGCONT)
    return services


def restart(bed, trial, share):
    services = one_with_peers(bed, trial)
    host, *others = map(bed.holder, services)
    bed.cluster.nodes[host].wanted = False
    send(bed, [host], signal.SIGUSR1)
    send(bed, others, signal.SIGTERM)
    for one in (host, *others):
        agent_of(bed, one).wait(60)
    harness.pause(7.5 * share)
    bring_back(bed, (host, *others))
    return everything(bed)


def no_quorum(bed, trial, _share):
    hosts = control_plane(bed, 2, trial)
    bed.cluster.kill_node(*hosts)
    harness.pause(300)
    bring_back(bed, hosts)
    return [service for service in everything(bed) if service != "exclusive"]


def cut_off(bed, _trial, _share):
    cuts = list(zip(leaders(bed), ([*WORKERS, ROUTER], patroni.MEMBERS)))
    for leader, clients in cuts:
        bed.cluster.part(leader, clients)
    harness.pause(12)
    for leader, clients in cuts:
        bed.cluster.part(leader, clients, parted=False)
    return everything(bed)


def post(bed, path, body, method="POST"):
    """Sends a request to the coordinator, and retries after a 503 as a client would."""
    def taken():
        answer = harness.request(bed.cluster.nodes[leaders(bed)[0]].address, method, path, body, timeout=120)
        return answer.status != 503 and [answer]
    answer, = harness.wait_for(taken, f"{method} {path}", 120, 0.2)
    if answer.status >= 300:
        raise harness.Failure(f"{method} {path}: {answer.status} {answer.body[:200]}")
    return answer.body


def restart_master(bed, trial, share):
    """Restarts the master that runs the exclusive instance, while the masters store 240 MB of values."""
    for number in range(480) if trial == 0 else ():
        post(bed, f"/v1/kv/k{number}", os.urandom(250_000).hex(), "PUT")
    if trial == 0:
        harness.pause(20)  # so that the restart need not wait for the snapshots of those writes
    host = bed.holder("exclusive")
    if trial % 2 and leaders(bed) != [host]:
        bed.cluster.muster("masters", "transfer", host).check_returncode()
    bed.cluster.nodes[host].wanted = False
    send(bed, [host], signal.SIGUSR1)
    agent_of(bed, host).wait(60)
    harness.pause(5 * share)  # with the time to load its log, the agent is away for up to 8 s
    bring_back(bed, [host])
    return list(WORKLOADS)


def limits(bed, trial, _share):
    """Loads the masters with 1,024 regex silences, 32,768 alerts, and 100,000 workloads with 1,000,000 instances
    that fit on no node.

    The first trial fills all limits. Each later trial changes a silence, 8,000 alerts and 1,000 workloads. Every
    trial changes a node's label and lists the alerts through a worker. Every fourth trial also lists the
    workloads and transfers the leadership.
    """
    starts, ends = (time.strftime("%FT%TZ", time.gmtime(time.time() + seconds)) for seconds in (0, 86400))
    if trial:
        post(bed, f"/alertmanager/api/v2/silence/{bed.last_silence}", "", "DELETE")
    for number in [1024 + trial] if trial else range(1024):
        bed.last_silence = json.loads(post(bed, "/alertmanager/api/v2/silences", json.dumps({
            "matchers": [{"name": "node", "isRegex": True, "value": f".*(web|db)-{number}[a-z]+"}],
            "startsAt": starts, "endsAt": ends, "createdBy": "bench", "comment": "load"})))["silenceID"]
    for part in [trial % 4] if trial else range(4):
        post(bed, "/alertmanager/api/v2/alerts", json.dumps([
            {"labels": {"alertname": "Disk", "node": f"h{part}-{number}"}, "annotations": {"trial": str(trial)},
             "endsAt": ends} for number in range(8180)]))  # leaves room for muster's own alerts

    def apply(part):
        post(bed, "/v1/workloads", "".join(
            f"--- {{name: w{part}-{number}, replicas: 10, constraints: [disk == d{trial}], command: [/bin/true]}}\n"
            for number in range(len(WORKLOADS) if part == 0 else 0, 250)))
    with concurrent.futures.ThreadPoolExecutor(16) as clients:
        list(clients.map(apply, range(4 * trial, 4 * trial + 4) if trial else range(400)))
    bed.cluster.muster("node", "label", WORKERS[0], f"trial={trial}").check_returncode()
    harness.request(bed.cluster.nodes[WORKERS[0]].address, "GET", "/v1/alerts?state=silenced", timeout=120)
    if trial % 4 == 3:
        post(bed, "/v1/workloads", "", "GET")
        bed.cluster.muster("masters", "transfer").check_returncode()
    return list(WORKLOADS)


def ends(bed, trial, _share, in_order):
    services = one_with_peers(bed, trial)
    host, *others = hosts = [bed.holder(service) for service in services]
    began = time.monotonic()
    if in_order:
        bed.cluster.nodes[host].wanted = False
        send(bed, [host], signal.SIGINT)
        send(bed, others, signal.SIGTERM)
    else:
        bed.cluster.silence(*hosts)
        bed.cluster.kill_node(*hosts)
    bed.wait_served(began + 1, services)
    for one in hosts:
        agent_of(bed, one).wait(120)
    if not in_order:
        for one in hosts:  # a reboot would remove the floating IPs
            bed.cluster.hosts[one].ip("address flush dev eth0 secondary")
        bed.cluster.end_silence(*hosts)
    bring_back(bed, hosts)
    return services


def sick(bed, trial, share):
    """Kills the exclusive instance's node.

    Of the other two workers, the one with fewer instances has had a full disk for up to 10 s.
    """
    holder = bed.holder("exclusive")
    load = [one["node"] for name in WORKLOADS.values() for one in bed.cluster.instances(name)]
    node = min((name for name in WORKERS if name != holder), key=load.count)
    with bed.full_disk(node):
        harness.pause(10 * share * (trial % 2))
        services = ends(bed, 0, share, in_order=False)
    bed.cluster.wait_for(lambda: not bed.cluster.node_records()[node]["conditions"], f"{node} to be healthy", 90)
    return services


def measure(name, fault, aims, figures, trials, say, most=None, **bed_options):
    trials = min(trials, most or trials)
    with Bed(**bed_options) as bed:
        for trial in range(trials):
            bed.wait_whole()
            bed.wait_served(time.monotonic())
            harness.pause(random.uniform(0, 1))
            before = {service: (bed.holder(service), bed.servers(service)) for service in bed.clients}
            began = time.monotonic()
            services = fault(bed, trial, (trial + 0.5) / trials if trial + 1 < trials else 1.0)
            ended = time.monotonic()
            bed.wait_served(ended + 5)
            bed.wait_whole()
            for service in services:
                outages = bed.clients[service].outages(began)
                found = {"down": ("s", sum(until - start for start, until in outages)),
                         "late": ("s", max([0, *(until - ended for _, until in outages)])),
                         "killed": ("count", len(before[service][1] - bed.servers(service))),
                         "failovers": ("count", int(bed.holder(service) != before[service][0]))}
                if name == "shutdown" and service not in PEERS:
                    hooks = bed.database.hook_seconds(began) if service == "PostgreSQL" else 0
                    found["down beyond hooks"] = ("s", found["down"][1] - hooks)
                for figure, (unit, value) in found.items():
                    limit = {"max": aims[figure]} if figure in aims and service not in PEERS else {}
                    figures.add(f"{name}: {service}: {figure}", unit, value, **limit)
                say(f"{name} {trial + 1}/{trials}, {ended - began:.1f} s: {service}: " +
                    ", ".join(f"{figure} {value:.2g}" for figure, (_, value) in found.items()))


def row(name, fault, aims, **options):
    return name, functools.partial(measure, name, fault, aims, **options)


UNHARMED = {"killed": 0, "failovers": 0}
MODES = dict(itertools.chain(
    (row(fault.__name__, fault, {**UNHARMED, "late": 3}) for fault in (silence, elections, frozen, disks)),
    [row("away", away, {**UNHARMED, "late": 0.5}),
     row("away-30s", functools.partial(away, lease=30), {**UNHARMED, "late": 1.5}, lease="30s"),
     row("restart", restart, {**UNHARMED, "down": 0}),
     row("restart-master", restart_master, {**UNHARMED, "down": 0}, peers=False, exclusive_on="master",
         own_disks=()),
     row("no-quorum", no_quorum, {**UNHARMED, "down": 3}, most=3),
     row("cut-off", cut_off, {**UNHARMED, "down": 5}),
     row("limits", limits, {**UNHARMED, "down": 0}, peers=False, own_disks=()),
     row("shutdown", functools.partial(ends, in_order=True), {"failovers": 1, "down beyond hooks": 1}),
     row("death", functools.partial(ends, in_order=False), {"failovers": 1}),
     row("sick", sick, {"failovers": 1, "down": 3}, peers=False, own_disks=(*MASTERS, *WORKERS))],
    recovery.MODES.items()))
