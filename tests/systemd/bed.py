"""The test bed for this directory: nodes with a real systemd, booted by bed.sh. Requires root."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import sysconfig
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
BINARY = ROOT / "build/release/muster"
LIBRARIES = pathlib.Path("/usr/lib", sysconfig.get_config_var("MULTIARCH"))
CONFIG = """cluster: bed
insecure: true
node: {{name: n{i}, labels: {{role: {role}}}}}
listen: {{address: 10.77.0.{i}}}
masters: [{{name: n1, rpc: "10.77.0.1:7947"}}]
"""
WORK = """name: work
command: [/usr/bin/sleep, infinity]
constraints: [role == worker]
data: none
"""


def run(*command, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False, **options)
    if done.returncode:
        raise RuntimeError(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


class Nodes(unittest.TestCase):
    """Base class for tests that boot nodes. It removes all nodes before and after the tests of a class."""
    # Caches the minimal root file system between runs. Tests with different directories can run concurrently.
    directory = pathlib.Path(os.environ.get("MUSTER_BED", ROOT / "build/bed"))

    @classmethod
    def setUpClass(cls):
        cls.bed("wipe")  # in case an earlier run was killed
        cls.addClassCleanup(cls.bed, "wipe")
        run(HERE / "rootfs.sh", cls.directory)

    @classmethod
    def bed(cls, *command, **options):
        return run(HERE / "bed.sh", cls.directory, *command, **options)

    @classmethod
    def missing_libraries(cls, *binaries):
        """Returns the paths of the libraries that the binaries need and the minimal root file system lacks."""
        needed = map(pathlib.Path, re.findall(r"=> (/\S+)", run("ldd", *binaries)))
        paths = {str(library.parent.resolve() / library.name) for library in needed}  # /lib is a symbolic link
        return sorted(path for path in paths if not (cls.directory / "rootfs" / path[1:]).exists())

    @classmethod
    def copy_libraries(cls, binary, disk):
        """Installs the missing libraries. Those of a compiler from outside Debian take the place of Debian's."""
        for path in cls.missing_libraries(binary):
            source = pathlib.Path(path)
            target = disk / (source if source.is_relative_to("/usr/lib") else LIBRARIES / source.name).relative_to("/")
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, target)

    def runs(self, node, pid):
        return subprocess.run([HERE / "bed.sh", self.directory, "sh", node, "test", "-d", f"/proc/{pid}"],
                              check=False).returncode == 0

    def wait_for(self, what, condition, seconds=20):
        end = time.monotonic() + seconds
        while not (found := condition()):
            if time.monotonic() > end:  # no agent is queried before the timeout, because none may be running yet
                self.fail(f"waited for {what}\n{self.muster('workloads')}")
            time.sleep(0.02)
        return found


class Bed(Nodes):
    """Three nodes that run muster with the shipped unit. n1 is the only master. One workload runs on n2 or n3."""
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for i in (1, 2, 3):
            cls.install(cls.directory / f"n{i}/upper", i)
        cls.bed("up", 3)
        for i in (1, 2, 3):
            cls.bed("sh", f"n{i}", "sh", "-c", "systemd-sysusers && systemd-tmpfiles --create muster.conf && "
                    "systemctl enable --quiet --now muster")
        cls.muster("apply", "-f", "-", input=WORK)

    def setUp(self):
        """Waits until all agents are registered.

        An earlier test may have left an agent without a coordinator. That agent could not announce its shutdown.
        """
        def registered(i):
            asked = f"muster --address 10.77.0.{i}:7948 status --output json || echo {{}}"
            return json.loads(self.bed("sh", "n1", "sh", "-c", asked)).get("registered")
        for i in (1, 2, 3):
            self.wait_for(f"n{i} to be registered", lambda i=i: registered(i))
        # A node that failed or left gets work only after the coordinator has also seen it in gossip.
        self.wait_for("all nodes to be alive", lambda: set(self.states().values()) == {"alive"})

    @classmethod
    def install(cls, disk, i):
        """Installs the files of `./run install`, the node's configuration and the missing libraries on the disk."""
        run(ROOT / "run", "install", disk)
        cls.copy_libraries(BINARY, disk)
        (disk / "etc/muster").mkdir(parents=True)
        (disk / "etc/muster/muster.yaml").write_text(CONFIG.format(i=i, role="master" if i == 1 else "worker"))

    @classmethod
    def muster(cls, *words, **options):
        return cls.bed("sh", "n1", "muster", "--address", "10.77.0.1:7948", *words, **options)

    def instances(self):
        """Returns the node and the process id of each ready instance."""
        workload = json.loads(self.muster("workloads", "work", "-o", "json"))
        return [(one["node"], one["pid"]) for one in workload["instances"] if one["phase"] == "ready"]

    def only_instance(self):
        """Waits for exactly one ready instance whose process exists, and returns its node and process id.

        The masters still list a process that an earlier test has killed, until its agent reports again.
        """
        def running():
            instances = self.instances()
            return len(instances) == 1 and self.runs(*instances[0]) and instances[0]
        return self.wait_for("one instance", running)

    def states(self):
        return {node["name"]: node["state"] for node in json.loads(self.muster("nodes", "-o", "json"))["nodes"]}


def first_process(node):
    """Returns the directory of the node's PID 1 in this machine's /proc."""
    nspawn = (Nodes.directory / node / "nspawn.pid").read_text().strip()
    return pathlib.Path("/proc", run("pgrep", "-P", nspawn, "-x", "systemd").strip())


def main():
    """Runs the tests of the calling file and prints a summary."""
    result = unittest.main(verbosity=2, exit=False).result
    failed = len(result.failures) + len(result.errors)
    skipped = sum(isinstance(test, unittest.TestCase) for test, _ in result.skipped)  # skipped classes do not count
    for test, reason in result.skipped:
        print(f"skipped: {test.id()}: {reason}")
    print(f"{max(0, result.testsRun - failed - skipped)} passed, {failed} failed")
    sys.exit(failed > 0)
