"""The disturbances of the part `harm` (see harm.py), and its cells.

Each disturbance is a context manager that disturbs both sites at the same time. None of them makes a program faulty.
"""
import contextlib
import dataclasses
import functools
import random
import signal
import time
from collections.abc import Callable, Iterator

import cluster as harness
from cell_bed import frozen, marked
from harm_bed import BALANCER, HIT, MACHINES, PROGRAMS, Site
from harm_outside import Repeated, together
from harm_program import WORKERS

# Cells that make no sense, with the reason.
LEFT_OUT = {
    "database-recovery": "the program is a database itself",
    "database-group": "the program is a database itself",
    "backup-stateless": "the program has nothing to back up",
    "backup-scheduler": "the program has nothing to back up",
    "spike-scheduler": "its load comes from the clock",
    "long-requests-scheduler": "its load comes from the clock",
}
FAR_BANDWIDTH = 10 ** 9  # bits per second, so that only the delay matters: a round trip of 25 ms


@dataclasses.dataclass(frozen=True)
class Disturbance:
    play: Callable[[list[Site]], contextlib.AbstractContextManager[object]]
    # A default probe takes 30 s to fail, and a rule that acts on the failure needs time to do its harm. A multiple of
    # the probe period fails the same number of probes at both sites.
    seconds: float = 80.0
    seconds_after: float = 30.0  # for which the clients go on
    needs: str = ""  # see Bed
    silences_node: bool = False


@contextlib.contextmanager
def database_away(sites: list[Site]) -> Iterator[None]:
    for site in sites:
        site.outside.is_database_away = True
    yield
    for site in sites:
        site.outside.is_database_away = False


@contextlib.contextmanager
def flag(name: str, sites: list[Site]) -> Iterator[None]:
    """Creates a file that harm_program.py looks for."""
    with contextlib.ExitStack() as stack:
        for site in sites:
            stack.enter_context(marked(site.disk(HIT) / "srv" / name))
        yield


@contextlib.contextmanager
def crash(sites: list[Site]) -> Iterator[None]:
    for pid in [pid for site in sites for program in site.programs for pid in site.processes(program, (HIT,))]:
        harness.send(pid, signal.SIGKILL)
    yield


def requests(seconds: float, load: float, sites: list[Site]) -> contextlib.AbstractContextManager[None]:
    """Adds requests that each occupy a worker for `seconds`. A `load` of 1 keeps all workers busy."""
    return together([Repeated(seconds / (load * WORKERS * len(program.serving)),
                              functools.partial(site.clients[program.name].work, seconds))
                     for site in sites for program in site.programs])


@contextlib.contextmanager
def far_link(sites: list[Site]) -> Iterator[None]:
    sites[0].machines.set_rate(FAR_BANDWIDTH)
    yield
    sites[0].machines.set_rate(0)


@contextlib.contextmanager
def firewall(sites: list[Site]) -> Iterator[None]:
    """Only the load balancer and the machine itself reach the programs' ports."""
    ports = ", ".join(str(program.port) for program in PROGRAMS.values())
    with contextlib.ExitStack() as stack:
        for site in sites:
            for host in map(site.host, MACHINES):
                host.filter(f"iif eth0 ip saddr != {site.host(BALANCER).address} tcp dport {{ {ports} }} drop")
                stack.callback(host.filter)
        yield


def slow_disks(sites: list[Site]) -> contextlib.AbstractContextManager[None]:
    """Writes wait for up to 4 s on every machine, as under a backup of shared storage.

    Machines with the same number follow the same schedule, so both sites stall at the same times.
    """
    def stalls(site: Site, number: int) -> Iterator[None]:
        chance, due = random.Random(number), began
        while True:
            harness.pause(due - time.monotonic())
            due += chance.uniform(1, 4)
            with frozen(site.disk(number)):
                harness.pause(due - time.monotonic())
            due += 0.5
            yield
    began = time.monotonic()
    return together([Repeated(0.0, stalls(site, number).__next__, overlaps=False)
                     for site in sites for number in MACHINES])


@contextlib.contextmanager
def standstill(sites: list[Site]) -> Iterator[None]:
    """All processes of the machine stop. They get the packets that arrive meanwhile when they continue."""
    pids = [pid for site in sites for pid in site.host(HIT).pids()]
    try:
        for pid in pids:
            harness.send(pid, signal.SIGSTOP)
        yield
    finally:
        for pid in pids:
            harness.send(pid, signal.SIGCONT)


def on_hit(sites: list[Site]) -> set[int]:
    """The processes on machine 4 of the programs that have only one."""
    return {pid for site in sites for program in site.programs if program.machines == (HIT,)
            for pid in site.processes(program, (HIT,))}


@contextlib.contextmanager
def release(sites: list[Site]) -> Iterator[None]:
    """The control restarts the programs of machine 4, as `systemctl restart` does."""
    muster, control = sites
    originals = on_hit(sites)
    for program in muster.programs:
        muster.machines.apply(muster.workload(program, release=2))
    for pid in [pid for program in control.programs for pid in control.processes(program, (HIT,))]:
        harness.send(pid, signal.SIGTERM)
    harness.wait_for(lambda: not originals & on_hit(sites), "the old processes to end", 30, 0.05)
    yield


@contextlib.contextmanager
def switched_off(in_order: bool, sites: list[Site]) -> Iterator[None]:
    """Machine 4 is shut down or loses its power, and then boots again."""
    muster, control = sites
    machines, names = muster.machines, [site.name(HIT) for site in sites]
    if in_order:
        machines.stop(muster.name(HIT), 60)
    control.is_powered.clear()
    machines.silence(*names)
    machines.kill_node(*names)
    try:
        yield
    finally:
        machines.end_silence(*names)
        machines.start(muster.name(HIT))
        control.is_powered.set()


DISTURBANCES = {
    "database": Disturbance(database_away),
    "backup": Disturbance(functools.partial(flag, "backup")),
    "maintenance": Disturbance(functools.partial(flag, "maintenance")),
    "spike": Disturbance(functools.partial(requests, 1.0, 1.5)),
    "long-requests": Disturbance(functools.partial(requests, 15.0, 0.5)),
    "far-link": Disturbance(far_link, needs="delay line"),
    "firewall": Disturbance(firewall),
    "slow-disks": Disturbance(slow_disks, needs="disks"),
    "crash": Disturbance(crash, 0.0, 70.0),
    "release": Disturbance(release, 0.0, 80.0),
    "reboot": Disturbance(functools.partial(switched_off, True), 15.0, 70.0),
    "dead-node": Disturbance(functools.partial(switched_off, False), 45.0, 70.0),
    "short-pause": Disturbance(standstill, 1.5, 50.0, silences_node=True),
    "long-pause": Disturbance(standstill, 10.0, 50.0, silences_node=True),
}
CELLS = {f"{disturbance}-{program}": (disturbance, program) for disturbance in DISTURBANCES for program in PROGRAMS
         if f"{disturbance}-{program}" not in LEFT_OUT}
