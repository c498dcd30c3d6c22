"""The test beds for sick.py whose nodes boot systemd, and run the workloads as units or containers."""
import os
import pathlib
import re
import shutil
import tarfile
from typing import Any

import bed as systemd_bed
import cluster as harness
import machines
import systemd_nodes
from cell_bed import run
from sick_bed import SERVICE, SETTINGS, WORKLOADS, Bed, Workload

PROGRAM, IMAGE = "/usr/local/bin/sick-service", "localhost/sick:1"


class Machines(machines.Machines):
    """Installs the agent of MUSTER_BINARY and this tree's units, so that no complete release build is needed."""
    parent: Any = None

    def install(self, node: harness.Node, disk: pathlib.Path) -> None:
        node.log.node = None  # the log is exported from the journal, so a read need not wait for the agent's log thread
        source, agent = harness.ROOT / "systemd", self.directory / "muster"
        if not agent.exists():
            shutil.copy(self.binary, agent)
        systemd_bed.Nodes.copy_libraries(agent, disk)
        for unit in (one for one in source.iterdir() if one.suffix in (".service", ".socket", ".slice")):
            systemd_nodes.put(disk, f"/usr/lib/systemd/system/{unit.name}", unit.read_text())
        for kind in ("sysusers", "tmpfiles"):
            systemd_nodes.put(disk, f"/usr/lib/{kind}.d/muster.conf", (source / f"muster.{kind}").read_text())
        (disk / "usr/bin").mkdir(parents=True, exist_ok=True)
        (disk / "usr/bin/muster").symlink_to(agent)


class SystemdBed(Bed):
    def make_cluster(self) -> Any:
        """Each bed has its own directory, and shares only the root file system."""
        own = self.work / "bed"
        own.mkdir()
        for name in ("rootfs", "rootfs.key"):
            (own / name).symlink_to(systemd_bed.Nodes.directory.resolve() / name)
        systemd_bed.Nodes.directory, Machines.parent = own, self.work
        return Machines(settings=SETTINGS, label="sick")

    def keep_logs(self, directory: pathlib.Path) -> None:
        self.cluster.fetch_logs()
        super().keep_logs(directory)
        for console in systemd_bed.Nodes.directory.glob("n*/console.log"):
            shutil.copy(console, directory / f"{console.parent.name}-console.log")

    def program(self) -> str:
        return PROGRAM

    def install(self, name: str, disk: pathlib.Path) -> None:
        raise NotImplementedError

    def start_nodes(self) -> None:
        for name, node in self.cluster.nodes.items():
            disk = self.cluster.disk(name)
            systemd_nodes.put(disk, "/etc/muster/muster.yaml", re.sub(r"podman: .*\n", "", node.config.read_text()))
            self.install(name, disk)
        self.cluster.start()


class UnitBed(SystemdBed):
    keeps_data = True

    def install(self, name: str, disk: pathlib.Path) -> None:
        systemd_nodes.put(disk, PROGRAM, SERVICE.read_text())
        (disk / PROGRAM[1:]).chmod(0o755)
        for workload in WORKLOADS:
            command = " ".join([PROGRAM, *self.arguments("serve", workload)])
            systemd_nodes.put(disk, f"/etc/systemd/system/{workload.name}.service",
                              f"[Service]\nEnvironment=MUSTER_NODE={name}\nExecStart={command}\n")

    def driver_keys(self, workload: Workload) -> dict[str, Any]:
        return {"driver": "systemd", "unit": workload.name}


class PodmanBed(SystemdBed):
    """Runs the workloads as containers on their node's network."""

    def install(self, name: str, disk: pathlib.Path) -> None:
        systemd_nodes.install_podman(disk)
        settings = disk / "etc/containers/containers.conf"
        settings.write_text(settings.read_text().replace('netns = "none"', 'netns = "host"'))
        wants = disk / "etc/systemd/system/sockets.target.wants"
        wants.mkdir(parents=True)
        (wants / "podman.socket").symlink_to("/lib/systemd/system/podman.socket")

    def start_nodes(self) -> None:
        super().start_nodes()
        archive = self.cluster.directory / "image.tar"
        programs = ("/usr/bin/perl", "/usr/bin/timeout", "/bin/bash")
        libraries = set(re.findall(r"(/\S+) \(", run("ldd", *programs)))
        modules = [path for path in run("perl", "-e", 'print "@INC"').split() if path.endswith("perl-base")]
        with tarfile.open(archive, "w", dereference=True) as image:
            for path in (*programs, *libraries, *filter(os.path.isdir, modules)):
                image.add(path)
            image.add(SERVICE, PROGRAM)
        for name in self.cluster.nodes:
            self.cluster.shell(name, f"podman import {archive} {IMAGE}")

    def driver_keys(self, workload: Workload) -> dict[str, Any]:
        # with a writable volume, muster assumes that the workload keeps data
        writes = self.part == "volume" or workload.kind == "group"
        return {"driver": "podman", "image": IMAGE, "command": [PROGRAM, *self.arguments("serve", workload)],
                "volumes": [f"{self.shared}:{self.shared}{'' if writes else ':ro'}"]}
