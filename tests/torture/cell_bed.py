"""What the test beds of the parts `sick` and `harm` share: a work directory, control groups, disks and logs."""
import contextlib
import pathlib
import shutil
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

import cluster as harness


def run(*command: object, text: str | None = None) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(words, input=text, capture_output=True, text=True, check=False)
    if done.returncode:
        raise harness.Broken(f"{' '.join(words)}: {done.stderr.strip()}")
    return done.stdout


def own_group(controller: str) -> pathlib.Path | None:
    """Returns this process's control group for a cgroup v1 controller. The controller "" selects cgroup v2."""
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        group = pathlib.Path("/sys/fs/cgroup", controllers or "unified", path[1:])
        if controller in controllers.split(",") and group.is_dir():
            return group
    return None


def group_members(group: pathlib.Path) -> list[int]:
    return [int(pid) for file in group.rglob("cgroup.procs") for pid in file.read_text().split()]


def remove_group(group: pathlib.Path) -> None:
    """Kills the processes in the control group and below it, and removes the group."""
    def removed() -> bool:
        for pid in group_members(group):
            harness.send(pid, signal.SIGKILL)
        for file in sorted(group.rglob("cgroup.procs"), key=lambda file: -len(file.parts)):
            file.parent.rmdir()
        return True
    harness.wait_for(removed, f"{group} to be empty", 30, 0.05)


@contextlib.contextmanager
def inside(group: pathlib.Path) -> Iterator[None]:
    (group / "cgroup.procs").write_text("0")
    try:
        yield
    finally:
        (group.parent / "cgroup.procs").write_text("0")


@contextlib.contextmanager
def marked(file: pathlib.Path) -> Iterator[None]:
    file.touch()
    try:
        yield
    finally:
        file.unlink()


@contextlib.contextmanager
def frozen(disk: pathlib.Path) -> Iterator[None]:
    run("fsfreeze", "--freeze", disk)
    try:
        yield
    finally:
        run("fsfreeze", "--unfreeze", disk)


def with_arguments(pids: list[int], *words: object) -> list[int]:
    """Returns the processes whose command line has these arguments in a row, and more after them."""
    found, wanted = [], "\0".join(["", *map(str, words), ""]).encode()
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the process has exited meanwhile
            if wanted in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes():
                found.append(pid)
    return found


class CellBed(contextlib.ExitStack):
    """This process must have its own mount namespace, and `work` must be an empty directory."""

    def __init__(self, work: pathlib.Path) -> None:
        super().__init__()
        self.work = work
        self.groups: dict[str, pathlib.Path] = {}

    def make_cluster(self) -> Any:
        raise NotImplementedError

    def open_cluster(self, logs: pathlib.Path) -> None:
        """Makes the cluster, but starts no agent."""
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", self.work)
        self.callback(run, "umount", "--lazy", self.work)
        self.cluster = self.make_cluster()
        self.callback(self.cluster.close)
        self.callback(self.keep_logs, logs)

    def make_groups(self, *controllers: str) -> None:
        """Makes a control group for each cgroup v1 controller, and enters a new group of cgroup v2."""
        for controller in ("", *controllers):
            if parent := own_group(controller):
                self.groups[controller] = parent / self.work.name
                self.groups[controller].mkdir()
                self.callback(remove_group, self.groups[controller])
        if "" in self.groups:
            self.enter_context(inside(self.groups[""]))  # the agents create their instances' groups below it

    def start_nodes(self) -> None:
        for node in self.cluster.nodes.values():
            node.config.write_text(node.config.read_text() + f"run_dir: {node.directory}/run\n")
        self.cluster.start()

    def mount_disk(self, place: pathlib.Path) -> None:
        """Mounts an ext4 image that has no journal.

        Each write is then issued by the process that syncs, so the control group of that process can throttle it.
        """
        image = place.with_suffix(".img")
        place.mkdir(exist_ok=True)
        run("mkfs.ext4", "-q", "-m", "0", "-O", "^has_journal", image, "256M")
        run("mount", "-o", "loop", image, place)
        self.callback(run, "umount", "--lazy", place)

    def muster(self, *words: str) -> str:
        done = self.cluster.muster(*words)
        if done.returncode:
            raise harness.Broken(f"muster {' '.join(words)}: {done.stderr.strip()}")
        return str(done.stdout)

    def wait_active(self, name: str) -> str:
        return str(self.cluster.wait_for(lambda: self.cluster.workload(name)["active_node"],
                                         f"an active instance of {name}", 90, 0.25))

    def keep_logs(self, directory: pathlib.Path) -> None:
        for node in self.cluster.nodes.values():
            if node.log.exists():
                shutil.copy(node.log, directory / f"{node}.log")

    def describe(self, workloads: list[str]) -> str:
        """Returns the output of the commands that an operator would run for a diagnosis."""
        commands = [("nodes",), ("workloads",), *(("workloads", name) for name in workloads), ("alerts",),
                    ("events",)]
        results = [(words, self.cluster.muster(*words)) for words in commands]
        return "".join(f"$ muster {' '.join(words)}\n{done.stdout}{done.stderr}\n" for words, done in results)
