"""Two nodes with a real systemd (tests/systemd/bed.sh), to measure on: n1 is the master, n2 runs the copies."""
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
    """Onto the disk of a node that is off: the text, else this machine's file."""
    path = pathlib.Path(path)
    place = str(path.parent.resolve() / path.name)[1:]  # /lib is a link
    (disk / place).parent.mkdir(parents=True, exist_ok=True)
    if text is not None:
        (disk / place).write_text(text)
    else:
        shutil.copy(path, disk / place)


def install_podman(disk):
    """This machine's. An overlay does not stack on a node's own, hence vfs."""
    programs = [shutil.which(name) for name in ("busybox", "podman", "conmon", "runc")]
    if not all(programs):
        raise harness.Broken("containers take podman, runc and busybox-static")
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
        """The coordinator."""
        answer = harness.request("10.77.0.1", "GET", path, timeout=30)
        if answer.status != 200:
            raise harness.Broken(f"{path}: {answer.status} {answer.body}")
        return json.loads(answer.body)

    def ready(self, count):
        """Waits for so many copies. {instance: (workload, process id)}"""
        def all_there():
            found = {copy["instance"]: (workload["name"], copy["pid"])
                     for workload in self.ask("/v1/workloads")["workloads"]
                     for copy in workload["instances"] if copy["phase"] == "ready"}
            return len(found) == count and found
        return wait_for(all_there, f"{count} copies to be ready", 240, 0.5)

    def kill(self, pid):
        """Without a program in between, whose start would be measured."""
        process = os.open(self.proc / str(pid), os.O_DIRECTORY)
        try:
            signal.pidfd_send_signal(process, signal.SIGKILL)
        finally:
            os.close(process)

    def await_end(self, workload, pid):
        """Until the coordinator says so. It is asked again and again: who waits for news hears it 10 ms later."""
        wait_for(lambda: all(copy["pid"] != pid for copy in self.ask(f"/v1/workloads/{workload}")["instances"]),
                 f"the end of {workload}", 30, 0.001)


@contextlib.contextmanager
def empty_disks() -> Iterator[pathlib.Path]:
    """Yields the disk of n2. No node runs at first, and all are removed at the end."""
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
    """Meanwhile this thread is in the network of n1."""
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
