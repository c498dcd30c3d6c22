"""How long until work and addresses are elsewhere when a node fails? By the harness's clock, from outside.

Three masters and three workers, each in a network namespace, at their defaults but for the brakes, which so many
failures in a row would engage. What befalls a node:

    killed   all its processes; its kernel goes on        frozen   SIGSTOP to its agent alone
    cut      its cable is pulled                          drained  muster node drain
    dead     cut and killed, as without power

With --systemd each is a machine with a real systemd and the shipped units, and one that is killed is dead.

started: the replacement's process exists. ready: it answers GET /readyz on its port with 200.
A new row is a function (figures, trials, say) in MODES.
"""
import collections
import contextlib
import functools
import itertools
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import time

import cluster as harness
import lan
import pacemaker
import postgresql
import vrrp
from peers import BOUND, steady

sys.path.append(str(harness.ROOT / "tests/systemd"))
import machines  # noqa: E402

LIMIT = 20.0
SETTINGS = "failover: {flaps: 0, brake_percent: 100}\n"
TUNED_LEASE, TUNED_ADVERTISEMENTS = "1s", 0.1  # the shortest lease that is accepted; seconds
BUSY_LOOPS_PER_CORE, BUSY_SECONDS_PER_TRIAL = 16, 12
ON_WORKERS = ["role == worker"]
Copy = collections.namedtuple("Copy", "start stop node file")  # as stamps.py writes them


def bed():
    return lan.Lan(masters=3, workers=3, settings=SETTINGS, label="bench")


def systemd_bed(cuts_power=True):
    return machines.Machines(cuts_power, masters=3, workers=3, settings=SETTINGS, label="bench")


def befall(cluster, fault, *names):
    """Returns the moment, by time.monotonic()."""
    if fault == "killed":
        return cluster.kill_node(*names)[0]
    name, = names
    at = cluster.cut(name)[0] if fault in ("cut", "dead") else time.monotonic()
    if fault == "dead":
        cluster.kill_node(name)
    elif fault == "frozen":
        cluster.nodes[name].agent.send_signal(signal.SIGSTOP)
    elif fault == "drained":
        cluster.muster("node", "drain", name, check=True)
    return at


def power(cluster, fault, name):
    """Gives a host its cable back; one that was dead has forgotten what it was given."""
    if fault == "dead":
        host = cluster.hosts[name]
        for ip in host.addresses():
            if ip.startswith(lan.NETWORK) and ip != host.address:
                host.ip(f"address flush dev eth0 to {ip}/32")
    if fault in ("cut", "dead"):
        cluster.plug(name)


def recover(cluster, fault, *names):
    for name in names:
        power(cluster, fault, name)
        if fault == "frozen":
            cluster.nodes[name].agent.send_signal(signal.SIGCONT)
        elif fault == "drained":
            cluster.muster("node", "uncordon", name, check=True)
    cluster.start().wait_whole(30)


def any_moment(period):
    """So that faults do not keep step with probes, renewals or advertisements."""
    harness.pause(random.uniform(0, period))


# --- replicated work ---------------------------------------------------------------------------------------------
def watch(cluster, known, wanted, started_at, workload="web"):
    """Waits for `wanted` new processes of the workload; (started, ready) of the last, in seconds."""
    started, ready, found = None, None, {}
    deadline = started_at + LIMIT
    while time.monotonic() < deadline:
        if len(found) < wanted:
            # Only ids that were not there before: reading all of /proc would disturb the agents.
            for pid in harness.pids() - known:
                name, process = harness.process_of(pid) or ("", None)
                if name == cluster.name and process.workload == workload and \
                        str(cluster.hello) in process.command:
                    found.setdefault(process.group, process)
            if len(found) == wanted:
                started = time.monotonic() - started_at
        if len(found) == wanted:
            waiting = [p for p in found.values() if not lan.serves(cluster.nodes[p.node].address)]
            if not waiting:
                ready = time.monotonic() - started_at
                return started, ready
        harness.pause(max(0.002, (time.monotonic() - started_at) / 500))
    raise harness.Failure(f"{len(found)} of {wanted} replacements within {LIMIT:g} s\n"
                          + cluster.summary() + cluster.tail())


def a_worker(cluster):
    return [random.choice(cluster.processes("web")).node]


def a_worker_and_the_coordinator(cluster):
    return [*a_worker(cluster), cluster.coordinator()]


def the_coordinator(cluster):
    """If it is the master without a copy, it gets that of another one first."""
    if not cluster.processes("web", cluster.coordinator()):
        other = cluster.processes("web")[0].node
        befall(cluster, "drained", other)
        cluster.wait_for(lambda: not cluster.processes("web", other), f"the copy to leave {other}", LIMIT, 0.05)
        recover(cluster, "drained", other)
        return the_coordinator(cluster)
    return [cluster.coordinator()]


def replicated(fault, name, aims, figures, trials, say, whom=a_worker, role="worker", bed=bed):
    """Two copies on the three nodes of a role, of which one fails."""
    with bed() if fault != "killed" or lan.possible() else on_loopback() as cluster:
        cluster.start().wait_whole(30)
        cluster.apply(cluster.spec("web", replicas=2, port=8080, constraints=[f"role == {role}"]))
        cluster.wait_whole(30)
        for number in range(trials):
            victims = whom(cluster)
            any_moment(0.2)
            known = harness.pids()
            started, ready = watch(cluster, known, 1, befall(cluster, fault, *victims))
            figures.add(f"{name}_to_started", "s", started)
            figures.add(f"{name}_to_ready", "s", ready, **aims)
            say(f"{name} {number + 1}/{trials}: {'+'.join(victims)} started {started:.3f} ready {ready:.3f}")
            recover(cluster, fault, *victims)


def on_loopback():
    """Without root."""
    cluster = harness.Cluster(masters=3, workers=3, label="bench")
    for node in cluster.nodes.values():
        node.config.write_text(cluster.config_text(node) + SETTINGS)
    return cluster


# --- exclusive work ----------------------------------------------------------------------------------------------
def stamped(directory):
    """All copies that there were, the first one first."""
    return sorted(Copy(*map(float, times), file.name.partition("-")[0], file)
                  for file in directory.iterdir() if (times := file.read_text().split()))


def exclusive(figures, trials, say, bed=bed):
    with bed() as cluster:
        directory = cluster.directory / "stamps"
        directory.mkdir()
        program = shutil.copy(pathlib.Path(__file__).with_name("stamps.py"), cluster.directory)  # where nodes see it
        command = [sys.executable, "-IS", program, str(directory)]
        cluster.start().wait_whole(30)
        cluster.apply(cluster.spec("only", replicas=1, exclusive=True, command=command, constraints=ON_WORKERS,
                                   port=None, readiness=None, liveness=None))
        cluster.wait_whole(30).wait_for(lambda: stamped(directory), "the first stamp")
        for number, fault in itertools.product(range(trials), ("killed", "cut", "frozen")):
            *ended, before = stamped(directory)
            for copy in ended:
                copy.file.unlink()
            any_moment(0.2)
            at = befall(cluster, fault, before.node) + time.clock_gettime(time.CLOCK_BOOTTIME) - time.monotonic()
            moved = cluster.wait_for(lambda: stamped(directory)[1].start - at, "the next copy", LIMIT, 0.05)
            recover(cluster, fault, before.node)
            copies = stamped(directory)
            apart = [later.start - earlier.stop for earlier, later in itertools.combinations(copies, 2)]
            figures.add(f"exclusive_{fault}_to_started", "s", moved, p99=3.5)
            figures.add("exclusive_from_stop_to_start", "s", min(apart))
            figures.add("exclusive_overlaps", "copies", sum(gap <= 0 for gap in apart), max=0)
            say(f"exclusive {fault} {number + 1}/{trials}: {before.node} moved {moved:.3f} apart {min(apart):.3f}")


# --- addresses ---------------------------------------------------------------------------------------------------
def address_trial(cluster, ip, strike, mend):
    """(seconds without an answer, questions that two hosts answered), until the former holder is back."""
    with lan.Asker(ip) as asker:
        before = cluster.wait_for(asker.holder, f"an answer for {ip}", LIMIT)
        strike(cluster.name_of(before))
        cluster.wait_for(lambda: asker.holder() not in (None, before), f"another host to answer for {ip}", LIMIT, 0.02)
        mend(cluster.name_of(before))
    return asker.unanswered(), asker.doubled()


def keepalived(cluster, interval=1):
    """(its name, its address, its period, strike, mend)"""
    peer = vrrp.Keepalived(cluster, interval)

    def strike(fault, name):
        return peer.drain(name) if fault == "drained" else befall(cluster, fault, name)

    def mend(fault, name):
        power(cluster, fault, name)
        peer.restore(name, fault)
    return "keepalived", peer.address, interval, strike, mend


def false_failovers(systems, seconds):
    """Keeps all cores busy, and injects no fault. Returns the Asker of each system's address, by the system's name."""
    with contextlib.ExitStack() as stack:
        for _ in range(BUSY_LOOPS_PER_CORE * len(os.sched_getaffinity(0))):
            # With autogroups, the scheduler would treat the loops of one session as a single process.
            loop = stack.enter_context(subprocess.Popen([*BOUND, "sh", "-c", "while :; do :; done"],
                                                        start_new_session=True))
            stack.callback(loop.kill)
        askers = {name: stack.enter_context(lan.Asker(ip)) for name, ip, *_ in systems}
        steady(seconds)
    return askers


def address(figures, trials, say, bed=bed, peers=(keepalived,), lease=None):
    """Of two copies, one has it; so it is with keepalived, whose turn comes after each of muster's."""
    ip, tuned = f"{lan.NETWORK}50", "tuned_" if lease else ""
    with bed() as cluster:
        cluster.start().wait_whole(30)
        cluster.apply(cluster.spec("web", replicas=2, port=8080, constraints=ON_WORKERS, lease=lease,
                                   floatingAddress={"ip": f"{ip}/24", "interface": "eth0"}))
        cluster.wait_whole(30)
        systems = (("address", ip, 0.2, functools.partial(befall, cluster), functools.partial(recover, cluster)),
                   *(peer(cluster) for peer in peers))
        for number, fault in itertools.product(range(trials), ("cut", "dead", "drained")):
            for name, its, period, strike, mend in systems:
                any_moment(period)
                gap, doubled = address_trial(cluster, its, functools.partial(strike, fault),
                                             functools.partial(mend, fault))
                ours = name == "address"
                figures.add(f"{tuned}{name}_{fault}_unanswered", "s", gap,
                            **({"p99": 1.2 if fault == "drained" else 3.0} if ours else {}))
                figures.add(f"{tuned}{name}_answered_by_two", "times", doubled, **({"max": 0} if ours else {}))
                say(f"{name} {fault} {number + 1}/{trials}: unanswered {gap:.3f} answered by two {doubled}")
        for name, asker in false_failovers(systems, BUSY_SECONDS_PER_TRIAL * trials).items() if tuned else ():
            figures.add(f"tuned_{name}_busy_holder_changes", "times", len(asker.holders()) - 1)
            figures.add(f"tuned_{name}_busy_unanswered", "s", max(asker.unanswered(), asker.unanswered_at_end()))
            figures.add(f"tuned_{name}_busy_answered_by_two", "times", asker.doubled())


# --- PostgreSQL --------------------------------------------------------------------------------------------------
def database(figures, trials, say, bed=bed, example=postgresql.Database):
    """The example of a group. An insert begins every 50 ms."""
    with contextlib.ExitStack() as afterwards, bed() as cluster:
        group = example(cluster.start().wait_whole(30))
        afterwards.callback(group.close)
        primary = group.wait_whole()
        for number in range(trials):
            with postgresql.Writer(0.05) as writer:
                cluster.wait_for(lambda: writer.first_after(0), "a first write", LIMIT)
                any_moment(0.2)
                at = befall(cluster, "dead", primary)
                gone = time.monotonic()
                gap = cluster.wait_for(lambda: writer.first_after(gone), "a write", LIMIT, 0.05) - at
            figures.add("postgresql_dead_to_write", "s", gap, p99=5.0)
            say(f"postgresql {number + 1}/{trials}: {primary} written again {gap:.3f}")
            recover(cluster, "dead", primary)
            primary = group.wait_whole()
            figures.add("postgresql_writes_lost", "writes", len(writer.lost()), max=0)


MODES = {
    "killed": functools.partial(replicated, "killed", "worker_killed", {"median": 1.0, "p99": 1.5}),
    "cut": functools.partial(replicated, "cut", "worker_cut", {"median": 1.3, "p99": 2.0}),
    "frozen": functools.partial(replicated, "frozen", "worker_frozen", {"median": 1.3, "p99": 2.0}),
    "coordinator": functools.partial(replicated, "killed", "coordinator_and_worker_killed", {"p99": 2.0},
                                     whom=a_worker_and_the_coordinator),
    "one-machine": functools.partial(replicated, "killed", "coordinator_with_copy_killed", {"p99": 2.0},
                                     whom=the_coordinator, role="master"),
    "exclusive": exclusive,
    "address": address,
    "address-tuned": functools.partial(address, lease=TUNED_LEASE,
                                       peers=[functools.partial(keepalived, interval=TUNED_ADVERTISEMENTS)]),
    "postgresql": database,
    "pacemaker": functools.partial(pacemaker.compare, bed),
}

ON_SYSTEMD = {
    **{mode: functools.partial(MODES[mode], bed=systemd_bed)
       for mode in ("cut", "frozen", "coordinator", "one-machine", "exclusive")},
    "killed": functools.partial(MODES["killed"], bed=functools.partial(systemd_bed, cuts_power=False)),
    # To all others that is a link that is cut.
    "power": functools.partial(replicated, "killed", "worker_without_power", {"median": 1.3, "p99": 2.0},
                               bed=systemd_bed),
    "address": functools.partial(address, bed=systemd_bed, peers=()),
    "postgresql": functools.partial(database, bed=systemd_bed, example=machines.Database),
}


def run(figures, trials, say):
    """What `./run bench` without a name measures of it."""
    for mode in ("killed", "coordinator"):
        MODES[mode](figures, trials, say)
