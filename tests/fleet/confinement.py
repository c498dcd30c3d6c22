"""Confines a run to its own namespaces and control group, so that nothing outlives the run.

The program runs itself again inside them. When the first process inside exits, the kernel kills all the others,
and their networks and mounts disappear. The outer process removes the control groups.
"""
import os
import pathlib
import resource
import signal
import subprocess
import sys
import time

from reused import pause

MARK = "MUSTER_FLEET_INSIDE"
NO_NAMESPACES = 77
PREFIX = "muster-fleet-"
GROUPS = pathlib.Path("/sys/fs/cgroup")  # inside the namespaces, this is the run's own cgroup v2
UNSHARE = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--cgroup", "--pid", "--fork",
           "--kill-child", "--mount-proc"]
# The shell stays as the first process, to reap orphans.
INIT_SCRIPT = f'umount -l {GROUPS} && mount -t cgroup2 none {GROUPS} && mount -t tmpfs tmpfs /run && "$@"; exit $?'
NETWORK_TEST = ("ip link add b0 type bridge && ip link add v0 type veth peer name v1 && ip tuntap add t0 mode tap && "
                "nft add table bridge probe")


def inside() -> bool:
    return MARK in os.environ


def own_group() -> pathlib.Path:
    mounts = [line.split() for line in pathlib.Path("/proc/self/mounts").read_text().splitlines()]
    points = [words[1] for words in mounts if words[2] == "cgroup2"]
    if not points:
        raise OSError("control groups of version 2 are not mounted")
    return pathlib.Path(points[0] + pathlib.Path("/proc/self/cgroup").read_text().rpartition("0::")[2].strip())


def joining(group: pathlib.Path) -> list[str]:
    """Returns a command prefix that runs a command in the control group."""
    return ["sh", "-c", 'echo 0 >"$0/cgroup.procs" && exec "$@"', str(group)]


def kill_group(group: pathlib.Path) -> None:
    (group / "cgroup.kill").write_text("1")


def remove_group(group: pathlib.Path) -> None:
    """Kills all processes in the control group and its subgroups, and removes the groups."""
    kill_group(group)
    deadline = time.monotonic() + 60
    while "populated 1" in (group / "cgroup.events").read_text():
        if time.monotonic() > deadline:
            raise OSError(f"{group} still has processes a minute after SIGKILL")
        pause(0.01)
    for directory, _, _ in os.walk(group, topdown=False):
        os.rmdir(directory)


def remove_abandoned(parent: pathlib.Path) -> None:
    """Removes the empty control groups of earlier runs whose outer process was killed."""
    for group in parent.glob(PREFIX + "*"):
        if not pathlib.Path("/proc", group.name.removeprefix(PREFIX)).exists() and \
                "populated 0" in (group / "cgroup.events").read_text():
            remove_group(group)


def run_inside() -> int:
    """Runs this program again inside the namespaces, and returns its exit status."""
    try:
        remove_abandoned(own_group())
        group = own_group() / f"{PREFIX}{os.getpid()}"
        group.mkdir()
    except OSError as problem:
        print(f"no control group can be made, which takes root: {problem}", file=sys.stderr)
        return NO_NAMESPACES
    if not (group / "cgroup.kill").exists():
        group.rmdir()
        print("this kernel cannot kill a control group, as Linux 5.14 can", file=sys.stderr)
        return NO_NAMESPACES
    confined = [*joining(group), *UNSHARE, "sh", "-c", INIT_SCRIPT, "fleet"]
    try:
        tried = subprocess.run([*confined, "sh", "-c", NETWORK_TEST], capture_output=True, text=True, timeout=60)
        if tried.returncode:
            print(f"no namespaces with bridges, taps and packet rules: {tried.stderr.strip()}", file=sys.stderr)
            return NO_NAMESPACES
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 65536), most))  # the same limit as in muster.service
        signal.signal(signal.SIGINT, lambda *_: None)  # the inner process gets SIGINT too, and prints the report
        plain = {key: value for key, value in os.environ.items() if not key.startswith("MUSTER_")}
        return subprocess.run([*confined, sys.executable, "-B", *sys.argv], env={**plain, MARK: "1"}).returncode
    finally:
        remove_group(group)
