"""Runs a test cluster (lan.Lan) under a real systemd. Its hosts boot with bed.sh, and the shipped units run muster.

All nodes see the cluster's directory. Killing a node simulates a power loss: the node sends no more packets, and
it boots again with a new network stack. But data that it wrote without fsync survives.
"""
import concurrent.futures
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import sysconfig
import time

import bed
import cluster as harness
import lan
import postgresql

HELLO, MEMBER = "/usr/local/bin/muster-hello", "/usr/local/bin/postgresql-member.sh"
FIRST_BOOT = "systemd-sysusers; systemd-tmpfiles --create muster.conf; systemctl enable --quiet --now muster"


def worker_mounts():
    """Returns the paths of this machine that the workers mount to run Python and PostgreSQL.

    LLVM is included, because PostgreSQL compiles the query of pg_rewind with it.
    """
    if not (postgresql.PROGRAMS / "postgres").exists():
        raise harness.Broken("PostgreSQL is not there: ./run deps installs it")
    programs = [sys.executable, postgresql.PROGRAMS / "postgres", postgresql.PROGRAMS / "psql",
                *postgresql.PROGRAMS.parent.glob("lib/llvmjit.so")]
    return [sys.executable, sysconfig.get_path("stdlib"), "/usr/lib/postgresql", "/usr/share/postgresql",
            *bed.Nodes.missing_libraries(*programs)]


class Agent:
    """The main process of a node's muster.service. It has the part of Popen's interface that a Cluster uses."""
    returncode = None

    def __init__(self, process):
        self.process = os.open(process, os.O_DIRECTORY)

    def send_signal(self, number):
        signal.pidfd_send_signal(self.process, number)

    def poll(self):
        try:
            self.send_signal(0)
        except ProcessLookupError:
            self.returncode = "unknown"
        return self.returncode


class Machines(lan.Lan):
    """A Lan whose hosts boot systemd. Only one can exist at a time in each MUSTER_BED directory."""
    busy_percent = 80  # the shipped default
    parent = "/run"  # not /tmp, which a node empties when it boots

    def __init__(self, cuts_power=True, **keys):
        self.cuts_power = cuts_power
        if os.geteuid() != 0:
            raise harness.Broken("only root can boot nodes with systemd")
        bed.Nodes.bed("wipe")  # in case an earlier run was killed
        bed.run(bed.HERE / "rootfs.sh", bed.Nodes.directory)
        self.worker_mounts, self.booted = worker_mounts(), set()
        super().__init__(**keys)
        for node in self.nodes.values():
            self.install(node, self.disk(node.name))
        self.hello = HELLO

    @staticmethod
    def disk(name):
        return bed.Nodes.directory / name / "upper"

    def config_text(self, node, **changes):
        return super().config_text(node, **{"data_dir": "/var/lib/muster", **changes})

    def install(self, node, disk):
        bed.run(bed.ROOT / "run", "install", disk)
        files = {"/etc/muster/muster.yaml": node.config, HELLO: self.hello,
                 MEMBER: disk / "usr/share/doc/muster/postgresql-member.sh"}
        for path, source in files.items():
            (disk / path[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, disk / path[1:])
        (disk / MEMBER[1:]).chmod(0o755)
        for program in (bed.BINARY, self.hello):
            bed.Nodes.copy_libraries(program, disk)

    @staticmethod
    def shell(name, script, **options):
        return bed.Nodes.bed("sh", name, "sh", "-ec", script, **options)

    def boot(self, name):
        mounts = [] if self.nodes[name].master else [f"--bind-ro={path}" for path in self.worker_mounts]
        bed.Nodes.bed("start", name, self.hosts[name].path, f"--bind={self.directory}", *mounts)
        script = "" if name in self.booted else f"{FIRST_BOOT}\n"
        self.booted.add(name)
        pid = self.shell(name, script + "systemctl show --value --property=MainPID muster").strip()
        if pid == "0":
            raise harness.Broken(f"muster.service does not run\n{self.tail(name, lines=40)}")
        self.nodes[name].agent = Agent(bed.first_process(name) / "root/proc" / pid)
        self.nodes[name].wanted = True

    def start(self, *names):
        """Boots the named nodes, or all nodes, if they are off. Returns when their agents run."""
        off = [name for name in names or self.nodes if not self.nodes[name].agent]
        for name in self.booted.intersection(off):
            bed.Nodes.bed("kill", name)  # waits until the node's last process has exited
            self.replace_host(name)
        with concurrent.futures.ThreadPoolExecutor(len(self.nodes)) as threads:
            list(threads.map(self.boot, off))
        return self

    def plug(self, name):
        """Reconnects a running node. A node that is off is connected when it boots."""
        if self.nodes[name].agent:
            super().plug(name)

    def kill_node(self, *names):
        """Does the same as `bed.sh kill`, but in this process, so that measurements do not include a script's start.

        Unless `cuts_power` is set, the nodes' kernels keep answering, as in lan.Lan.
        """
        running = [self.nodes[name] for name in names if self.nodes[name].agent]
        groups = [(bed.Nodes.directory / node.name / "cg2").read_text().strip() for node in running]
        at = time.monotonic(), time.time()
        for node in running if self.cuts_power else ():
            self.cut(node.name)
        for node, group in zip(running, groups):
            pathlib.Path(group, "cgroup.kill").write_text("1")
            os.close(node.agent.process)
            node.agent, node.wanted = None, False
        return at

    def fetch_logs(self):
        """Exports the logs from the journals, also of nodes that are off."""
        for node in self.nodes.values():
            with open(node.log, "wb") as log:
                subprocess.run(["journalctl", "--directory", self.disk(node.name) / "var/log/journal", "--merge",
                                "--output=short-precise", "--unit=muster*"], stdout=log, stderr=log, check=False)

    def tail(self, *names, lines=12):
        self.fetch_logs()
        return super().tail(*names, lines=lines)

    def close(self):
        if self not in harness.Cluster.opened:
            return
        with contextlib.ExitStack() as then:
            then.callback(super().close)
            then.callback(bed.Nodes.bed, "wipe")
            self.kill_node(*self.nodes)
            self.fetch_logs()


class Database(postgresql.Database):
    """PostgreSQL as docs/recipes/postgresql.md sets it up: each member stores its data on its node's own disk."""

    def prepare(self):
        for node in self.cluster.nodes.values():
            if not node.master:
                self.cluster.shell(node.name, "useradd --system --create-home --home-dir /var/lib/postgresql postgres")
        self.cluster.shell("n4", f"cd /; runuser -u postgres -- env -i PATH=/usr/bin {MEMBER} init {lan.NETWORK}0/24",
                           input=postgresql.PASSWORD)
        return MEMBER

    def close(self):
        """Does nothing, because the data is removed with the nodes."""
