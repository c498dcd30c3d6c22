"""The faults that sick.py tests. Each is a context manager that gives the sick node the fault, and then removes it."""
import contextlib
import dataclasses
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Callable, Iterator

import cluster as harness
import lan
from cell_bed import frozen, group_members, marked, own_group, run
from sick_bed import SICK, WORKLOADS, Bed

PARTS = ("volume", "data_dir", "program", "artifact", "port", "link", "dns", "pids", "memory")
MODES = ("fails", "hangs", "slow", "flaps")
# These faults do not touch a running program, so the programs on the sick node are also killed once.
NEED_A_RESTART = ("data_dir", "artifact", "link")
# In these cells the node's own probes pass, so only other nodes can detect the fault. Groups therefore get an HTTP
# probe, because other nodes do not repeat probes that run a command. They never take out a workload's only instance.
SEEN_FROM_OUTSIDE = ("port-hangs",)
# Pairs of (cell, workload) that may stay on the sick node, but must cause an alert. The node cannot run the group's
# `check` hook, its only probe, so only a client sees the fault.
UNPROBED = {("pids-hangs", "group-runs")}
UNOBSERVABLE = UNPROBED | {("pids-slow", "group-runs")}  # there the hook runs only now and then
# The same for a node that lives but cannot run `demote`. A disk may still be mounted there, so the standby waits.
UNDEMOTED = {("pids-fails", "group-runs"), ("pids-slow", "group-runs")}
FLAP = (20.0, 5.0)  # seconds with the fault, and without it
STARVE = (5.0, 0.25)  # the same, for the mode "slow" of pids and memory
PORTS = f"{WORKLOADS[0].port}-{WORKLOADS[-1].port}"

Fault = Callable[[Bed], contextlib.AbstractContextManager[None]]


@dataclasses.dataclass(frozen=True)
class Cell:
    part: str
    mode: str
    driver: str = "process"

    @property
    def name(self) -> str:
        return f"{self.part}-{self.mode}" + ("" if self.driver == "process" else f"-{self.driver}")

    @property
    def cycle(self) -> tuple[float, float] | None:
        """Returns the seconds with the fault and without it, or None if the fault is permanent."""
        if self.mode == "flaps":
            return FLAP
        return STARVE if self.mode == "slow" and self.part in ("pids", "memory") else None

    @property
    def forks(self) -> bool:
        """Whether the program forks for each request.

        Without forking it would need no pids or memory, and a slow program would soon look hung. The other cells
        do not fork, to save CPU time.
        """
        return self.part in ("pids", "memory") or self.mode == "slow"

    def fault(self) -> Fault:
        return FAULTS[self.part]["fails" if self.mode == "flaps" else self.mode]

    def obstacle(self) -> str | None:
        """Returns why this machine cannot run the cell, or None."""
        slow_disk = self.part in ("volume", "data_dir") and self.mode == "slow"
        controller = "blkio" if slow_disk else self.part
        if controller in ("blkio", "pids", "memory") and not own_group(controller):
            return f"needs the cgroup v1 controller {controller}"
        programs = {"process": (), "unit": ("systemd-nspawn",), "podman": ("systemd-nspawn", "podman", "runc")}
        return next((f"needs {name}" for name in programs[self.driver] if not shutil.which(name)), None)


SAMPLE = (Cell("program", "fails", "unit"), Cell("volume", "hangs", "unit"),
          Cell("program", "fails", "podman"), Cell("volume", "fails", "podman"))
CELLS = {cell.name: cell for cell in (*(Cell(part, mode) for part in PARTS for mode in MODES), *SAMPLE)}


@contextlib.contextmanager
def setting(file: pathlib.Path, during: str, after: str) -> Iterator[None]:
    file.write_text(during)
    try:
        yield
    finally:
        file.write_text(after)


@contextlib.contextmanager
def read_only_disk(bed: Bed) -> Iterator[None]:
    remount = ["mount", "-o", "remount,ro", str(bed.disk)]  # refused while a file is open for writing
    harness.wait_for(lambda: subprocess.run(remount, capture_output=True, check=False).returncode == 0,
                     "the disk to be read-only")
    try:
        yield
    finally:
        run("mount", "-o", "remount,rw", bed.disk)


@contextlib.contextmanager
def full_disk(bed: Bed) -> Iterator[None]:
    filler = bed.disk / "filler"
    with marked(filler):
        subprocess.run(["fallocate", "-l", "1G", filler], check=False, capture_output=True)  # takes all free space
        if shutil.disk_usage(filler).free:
            raise harness.Broken("the disk is not full")
        yield


def frozen_disk(bed: Bed) -> contextlib.AbstractContextManager[None]:
    return frozen(bed.disk)


def slow_disk(bed: Bed) -> contextlib.AbstractContextManager[None]:
    """Limits the disk to one write a second."""
    number = bed.disk.stat().st_dev
    device = f"{os.major(number)}:{os.minor(number)}"
    return setting(bed.groups["blkio"] / "blkio.throttle.write_iops_device", f"{device} 1", f"{device} 0")


def program(mode: str) -> Fault:
    return lambda bed: marked(bed.shared / SICK / mode)


def server(name: str, mode: str) -> Fault:
    @contextlib.contextmanager
    def fault(bed: Bed) -> Iterator[None]:
        bed.servers.modes[name, bed.sick.address] = mode
        try:
            yield
        finally:
            del bed.servers.modes[name, bed.sick.address]
    return fault


@contextlib.contextmanager
def taken_ports(bed: Bed) -> Iterator[None]:
    """The programs crash, and another program listens on their ports before they do."""
    def take(port: int) -> socket.socket:
        bed.crash_programs()
        lan.enter(bed.sick.namespace)
        try:
            return socket.create_server(("0.0.0.0", port))
        finally:
            lan.enter(bed.cluster.switch.namespace)
    with contextlib.ExitStack() as listeners:
        for workload in WORKLOADS:
            listeners.enter_context(harness.wait_for(lambda port=workload.port: take(port), "a free port"))
        yield


def firewall(*rules: str, sets: tuple[str, ...] = ()) -> Fault:
    lines = ["table ip sick {", *(f"set {name} {{ type ipv4_addr . inet_service; flags dynamic; timeout 10s; }}"
                                  for name in sets),
             "chain input {", "type filter hook input priority 0", *rules, "}", "}", ""]

    @contextlib.contextmanager
    def fault(bed: Bed) -> Iterator[None]:
        run(*bed.sick.inside, "nft", "-f", "-", text="\n".join(lines))
        try:
            yield
        finally:
            run(*bed.sick.inside, "nft", "delete table ip sick")
    return fault


def slow_ports() -> Fault:
    """Drops the first two SYN packets of each connection, as a full listen queue would. This also hits local probes."""
    sets, client = ("first", "second"), "ip saddr . tcp sport"
    return firewall(*(f"tcp dport {PORTS} tcp flags syn {client} != @{name} add @{name} {{ {client} }} drop"
                      for name in sets), sets=sets)


@contextlib.contextmanager
def cut_link(bed: Bed) -> Iterator[None]:
    bed.cluster.cut(SICK)
    try:
        yield
    finally:
        bed.cluster.plug(SICK)


@contextlib.contextmanager
def slow_link(bed: Bed) -> Iterator[None]:
    """The queue towards the node is always full, so packets wait for seconds or are dropped."""
    run("tc", "qdisc", "add", "dev", bed.sick.port, "root", "tbf", "rate", "16kbit", "burst", "1600", "latency", "3s")
    try:
        yield
    finally:
        run("tc", "qdisc", "delete", "dev", bed.sick.port, "root")


def no_pids(bed: Bed) -> contextlib.AbstractContextManager[None]:
    """Prevents the agent, and every process that it has started, from forking."""
    return setting(bed.groups["pids"] / "pids.max", "1", "max")


def no_memory(kills: bool) -> Fault:
    """Denies memory to the programs. The agent is exempt, as it would be through its OOMScoreAdjust.

    A limit cannot be set below what a group already uses, so the programs move to a new group.
    """
    @contextlib.contextmanager
    def fault(bed: Bed) -> Iterator[None]:
        group, link = pathlib.Path(tempfile.mkdtemp(dir=bed.groups["memory"])), bed.shared / SICK / "memory"
        (group / "memory.oom_control").write_text("0" if kills else "1")
        with setting(group / "memory.limit_in_bytes", "4096", "-1"), contextlib.ExitStack() as stack:
            link.symlink_to(group / "cgroup.procs")
            stack.callback(link.unlink)
            for pid in set(bed.programs()) - set(group_members(group)):
                with contextlib.suppress(ProcessLookupError):  # the process has exited meanwhile
                    link.write_text(str(pid))
            yield
    return fault


def waiting(fault: Fault, slow: bool = False) -> Fault:
    """Makes the programs wait for the resource instead of exiting.

    With `slow`, they also answer slowly while they have the resource, so that no probe passes by luck.
    """
    def waited_for(bed: Bed) -> contextlib.AbstractContextManager[None]:
        (bed.shared / "waits").touch()
        if slow:
            (bed.shared / SICK / "slow").touch()
        return fault(bed)
    return waited_for


STEADY_MODES = MODES[:3]
FAULTS: dict[str, dict[str, Fault]] = {
    "volume": {"fails": read_only_disk, "hangs": frozen_disk, "slow": slow_disk},
    "data_dir": {"fails": full_disk, "hangs": frozen_disk, "slow": slow_disk},
    "program": {mode: program(mode) for mode in STEADY_MODES},
    "artifact": {mode: server("artifact", mode) for mode in STEADY_MODES},
    "port": {"fails": taken_ports, "hangs": firewall(f"iif eth0 tcp dport {PORTS} drop"), "slow": slow_ports()},
    "link": {"fails": cut_link, "hangs": firewall("iif eth0 meta length > 1400 drop"), "slow": slow_link},
    "dns": {mode: server("dns", mode) for mode in STEADY_MODES},
    "pids": {"fails": no_pids, "hangs": waiting(no_pids), "slow": waiting(no_pids, slow=True)},
    "memory": {"fails": no_memory(True), "hangs": waiting(no_memory(False)),
               "slow": waiting(no_memory(False), slow=True)},
}
