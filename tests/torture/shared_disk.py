"""The example of a pair on a shared disk, with its faults. The disk must never be mounted on both nodes.

The disk is a directory, and each node has a mount namespace in which it can bind that directory. So the disk itself
accepts a second writer, except in the fault `freeze_primary`.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import time

import example_group
import cluster as harness
import lan
from database import ADDRESS, WRITE_EVERY, Violation
from example_group import EXAMPLES, Write

SCRIPT = EXAMPLES / "shared-disk.sh"
PORT = 8080
SAMPLE_EVERY = 0.01  # seconds
# Appends each line that it receives to a file, and answers with its fencing token.
PROGRAM = f"""
import os, socket
os.chdir(os.environ["DIRECTORY"])
orders, server = open("orders", "ab", buffering=0), socket.create_server(("", {PORT}))
while True:
    client = server.accept()[0]
    client.settimeout(1)
    try:
        orders.write(client.recv(100))
        client.sendall(os.environ["MUSTER_FENCING_TOKEN"].encode())
    except OSError:
        pass
    client.close()
"""
# These come first in the hooks' PATH. Each failure adds the process ID of the hook to the file `failed`.
# While the file `exclusive` lists the mount tables of the nodes, the disk refuses a second mount.
MOUNT = """#!/bin/sh
if [ -e {directory}/exclusive ] && grep -qsF " $DIRECTORY " $(cat {directory}/exclusive) /dev/null; then
  echo $PPID >>{directory}/failed && echo "another node uses the disk" >&2 && exit 32
fi
exec {program} "$@"
"""
UMOUNT = """#!/bin/sh
{program} "$@" || {{ echo $PPID >>{directory}/failed && exit 32; }}
"""


def obstacle():
    """Returns why the example cannot run on this machine, or an empty string if it can."""
    if pathlib.Path("/proc/self/uid_map").read_text().split()[2] == "1" or not lan.possible():
        return "hooks that mount need root"
    return ""


class OwnMounts(lan.Lan):
    """Each agent has its own mount namespace. Its mounts are gone when all processes of its node are."""

    def command(self, node):
        return ["unshare", "--mount", "--propagation", "private", *super().command(node)]


class Group(example_group.Group):
    example, installed_as, workers, cluster_class = "shared-disk.yaml", "/usr/local/bin/shared-disk", 2, OwnMounts

    def prepare(self):
        self.disk, self.mount_point = self.directory / "disk", self.directory / "srv"
        self.disk.mkdir()
        self.mount_point.mkdir()
        self.samples, self.doubled, self.mounted = 0, 0, []
        for name, text in (("mount", MOUNT), ("umount", UMOUNT)):
            self.write_program(f"bin/{name}", text.format(directory=self.directory, program=shutil.which(name)))
        return self.directory / "script"

    def adapt(self, spec):
        spec["command"][2:] = [sys.executable, "-ISc", PROGRAM]
        spec["env"].update(DEVICE=str(self.disk), DIRECTORY=str(self.mount_point), MOUNT_OPTIONS="bind",
                           STATE_DIRECTORY=str(self.directory / "run"),
                           PATH=f"{self.directory}/bin:{os.environ['PATH']}")

    def start_clients(self):
        self.start_threads(self.write, self.sample)

    def write(self):
        while not self.ended.wait(WRITE_EVERY):
            number, began = next(self.numbers), time.monotonic()
            with contextlib.suppress(OSError), socket.create_connection((ADDRESS, PORT), harness.SCALE / 2) as server:
                server.sendall(b"%d\n" % number)
                if token := server.recv(100).decode():
                    self.commits.append(Write(number, began, ADDRESS, time.monotonic(), token, False))

    def mount_table(self, name):
        return pathlib.Path(f"/proc/{self.cluster.nodes[name].agent.pid}/mounts")

    def is_mounted(self, name):
        try:
            return f" {self.mount_point} " in self.mount_table(name).read_text()
        except OSError:  # the node is off
            return False

    def sample(self):
        while not self.ended.wait(SAMPLE_EVERY):
            self.mounted = mounted = [name for name in self.members if self.is_mounted(name)]
            self.samples += 1
            # The disk may have moved between the two readings, so the first is repeated.
            self.doubled += len(mounted) > 1 and self.is_mounted(mounted[0])

    def check_mounts(self):
        if self.doubled:
            raise Violation("the disk was mounted on both nodes")

    def wait(self, condition, what, every=0.1):
        return super().wait(lambda: self.check_mounts() or condition(), what, every)

    def wait_whole(self):
        """Also verifies that the samples show the active member's mount, so that they would show a second one."""
        return self.wait(lambda: [primary := self.wait_ready()] == self.mounted and primary,
                         "the disk to be mounted on the active node only")

    def check_commits(self):
        self.check_mounts()
        writes, orders = list(self.commits), self.disk / "orders"
        kept = set(map(int, orders.read_text().split())) if orders.exists() else set()
        if lost := [write for write in writes if write.number not in kept]:
            raise Violation(f"{len(lost)} of {len(writes)} acknowledged writes are lost; the first: {lost[0]}")

    def check_end(self):
        self.stop_clients()
        self.check_commits()

    def figures(self):
        return {"samples": self.samples, "mounted_twice": self.doubled}

    def keep_logs(self, directory):
        for name in self.members:
            (directory / f"{name}-shared-disk.log").write_text(self.logs(name))


class Faults(example_group.Faults):
    NAMES = ["kill_server", "power_off_primary", "cut_primary", "freeze_primary", "switch", "drain", "wipe_primary",
             "briefly_busy", "busy_in_move", "busy_in_crash"]

    def kill(self, *names):
        super().kill(*names)
        for name in names:
            shutil.rmtree(self.group.directory / "run" / f"db-{name}", ignore_errors=True)  # /run is in memory

    def failed_hooks(self):
        """Returns the number of hooks in which `mount` or `umount` has failed since this fault began."""
        failed = self.group.directory / "failed"
        return len(set(failed.read_text().split())) if failed.exists() else 0

    def clean_up(self):
        (self.group.directory / "failed").unlink(missing_ok=True)

    @contextlib.contextmanager
    def busy(self, name):
        """Keeps a process in the mounted directory, like an administrator's shell."""
        enter = ["nsenter", "--target", str(self.cluster.nodes[name].agent.pid), "--mount", "--"]
        with subprocess.Popen([*enter, "sh", "-c", 'cd "$0" && echo && exec cat', self.group.mount_point],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
            if not shell.stdout.readline():
                raise harness.Broken(f"cannot enter the mounted directory on {name}")
            yield

    def crash(self, primary):
        harness.send(self.group.instance(primary)["pid"], signal.SIGKILL)

    def start_switch(self, primary):
        self.switch_to(self.standby(primary))

    def while_busy(self, primary, fault, hooks):
        """Keeps the mount busy until that many hooks have failed to unmount it, or until a member serves again."""
        before = self.group.failovers()
        with self.busy(primary):
            fault(primary)
            since = time.monotonic()

            def serves_again():
                # A process that is restarted on its node may keep its token, so it counts as no failover.
                is_back = fault == self.crash and self.failed_hooks() and self.group.commits[-1].began > since
                return is_back or self.group.failovers() > before

            self.group.wait(lambda: self.failed_hooks() >= hooks or serves_again(), "onRelease to fail")

    def freeze_primary(self, primary):
        """A frozen agent cannot unmount. The example requires a disk that refuses the second node in that case."""
        agent, exclusive = self.cluster.nodes[primary].agent, self.group.directory / "exclusive"
        exclusive.write_text(" ".join(str(self.group.mount_table(name)) for name in self.group.members))
        agent.send_signal(signal.SIGSTOP)
        try:
            self.group.wait(self.failed_hooks, "the other node to try to mount the disk")
        finally:
            agent.send_signal(signal.SIGCONT)
        self.group.wait_writes()
        exclusive.unlink()

    def wipe_primary(self, primary):
        """The active node loses power, and returns without the state of its agent."""
        self.power_off(primary)
        shutil.rmtree(self.cluster.nodes[primary].data)
        self.successor(primary)

    def briefly_busy(self, primary):
        self.while_busy(primary, self.rng.choice((self.start_switch, self.start_drain, self.crash)), 1)

    def busy_in_move(self, primary):
        self.while_busy(primary, self.rng.choice((self.start_switch, self.start_drain)), 2)

    def busy_in_crash(self, primary):
        self.while_busy(primary, self.crash, 2)
