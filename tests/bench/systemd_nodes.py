"""Two nodes with a real systemd (tests/systemd/bed.sh) for benchmarks. n1 is the master, and n2 runs the instances."""
import contextlib
import ctypes
import json
import os
import pathlib
import shutil
import signal
import sys
from collections.abc import Iterator

import cluster as harness
import real_podman
from system import wait_for

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "systemd"))
import bed  # noqa: E402

TEMPLATE = "[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/usr/bin/sleep infinity\n"
STORAGE = '[storage]\ndriver = "vfs"\nrunroot = "/run/containers"\ngraphroot = "/var/lib/containers"\n'


def enter_network(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0):
        raise OSError(ctypes.get_errno(), f"cannot enter {file.name}")


def put(disk, path, text=None):
    """Writes `text`, or else this machine's file at `path`, to the disk of a node that is powered off."""
    path = pathlib.Path(path)
    place = str(path.parent.resolve() / path.name)[1:]  # /lib is a symbolic link
    (disk / place).parent.mkdir(parents=True, exist_ok=True)
    if text is not None:
        (disk / place).write_text(text)
    else:
        shutil.copy(path, disk / place)


def install_podman(disk):
    """Installs this machine's podman. It uses vfs storage, because an overlay cannot be stacked on the node's
    overlay.
    """
    programs = [shutil.which(name) for name in ("busybox", "podman", "conmon", "runc")]
    if not all(programs):
        raise harness.Broken("containers need podman, runc and busybox-static")
    for program in programs[1:]:
        bed.Bed.copy_libraries(program, disk)
    for path in (*programs, "/etc/containers/policy.json",
                 "/lib/systemd/system/podman.socket", "/lib/systemd/system/podman.service"):
        put(disk, path)
    put(disk, "/etc/containers/containers.conf", real_podman.CONFIGURATION + '[network]\nnetwork_backend = "cni"\n')
    put(disk, "/etc/containers/storage.conf", STORAGE)


class SystemdNodes:
    def __init__(self):
        self.proc = bed.first_process("n2") / "root/proc"

    @staticmethod
    def shell(script, node="n2"):
        return bed.Bed.bed("sh", node, "sh", "-ec", script)

    def main_pid(self, unit, node="n2"):
        return int(self.shell(f"systemctl show --value --property=MainPID {unit}", node))

    @staticmethod
    def apply(*workloads):
        common = {"constraints": ["node == n2"], "restart": {"initialDelay": "300ms", "maxDelay": "300ms"}}
        bed.Bed.muster("apply", "-f", "-", input="\n---\n".join(json.dumps({**common, **one}) for one in workloads))

    @staticmethod
    def ask(path):
        """Sends a GET request to the coordinator and returns the JSON response."""
        answer = harness.request("10.77.0.1", "GET", path, timeout=30)
        if answer.status != 200:
            raise harness.Broken(f"{path}: {answer.status} {answer.body}")
        return json.loads(answer.body)

    def ready(self, count):
        """Waits until `count` instances are ready. Returns {instance: (workload, process id)}."""
        def all_there():
            found = {one["instance"]: (workload["name"], one["pid"])
                     for workload in self.ask("/v1/workloads")["workloads"]
                     for one in workload["instances"] if one["phase"] == "ready"}
            return len(found) == count and found
        return wait_for(all_there, f"{count} instances to be ready", 240, 0.5)

    def kill(self, pid):
        """Kills the process directly, because the start of a helper program would be included in the measurement."""
        process = os.open(self.proc / str(pid), os.O_DIRECTORY)
        try:
            signal.pidfd_send_signal(process, signal.SIGKILL)
        finally:
            os.close(process)

    def await_end(self, workload, pid):
        """Polls until the coordinator reports the exit. A long poll would return 10 ms later."""
        wait_for(lambda: all(one["pid"] != pid for one in self.ask(f"/v1/workloads/{workload}")["instances"]),
                 f"the end of {workload}", 30, 0.001)


@contextlib.contextmanager
def empty_disks() -> Iterator[pathlib.Path]:
    """Yields the disk of n2. No node runs at first, and all nodes are removed at the end."""
    if os.geteuid() != 0:
        raise harness.Broken("only root can boot nodes with systemd")
    bed.Bed.bed("wipe")
    try:
        bed.run(bed.HERE / "rootfs.sh", bed.Bed.directory)
        yield bed.Bed.directory / "n2/upper"
    finally:
        bed.Bed.bed("wipe")


@contextlib.contextmanager
def network_of(node: str) -> Iterator[None]:
    """Moves this thread into the node's network namespace, and back."""
    with open("/proc/self/ns/net", "rb") as own, open(bed.first_process(node) / "ns/net", "rb") as network:
        enter_network(network)
        try:
            yield
        finally:
            enter_network(own)


@contextlib.contextmanager
def booted(podman=False):
    """Boots both nodes and starts their agents. Inside the context, this thread is in the network namespace of n1."""
    with empty_disks() as disk:
        for i in (1, 2):
            bed.Bed.install(bed.Bed.directory / f"n{i}/upper", i)
        put(disk, "/etc/systemd/system/idle@.service", TEMPLATE)
        if podman:
            install_podman(disk)
        bed.Bed.bed("up", 2)
        nodes = SystemdNodes()
        if podman:
            nodes.shell(f"tar -c $(command -v busybox) | podman import - {real_podman.IMAGE}; "
                        f"podman run --rm {real_podman.IMAGE} busybox true; systemctl start podman.socket")
        for node in ("n1", "n2"):
            nodes.shell("systemd-sysusers; systemd-tmpfiles --create muster.conf; systemctl start muster", node)
        with network_of("n1"):
            yield nodes
