"""The test bed of one disturbance (see harm.py): the same programs under muster, and left alone.

Each of the two sites has four machines, and each machine has its own disk. Machine 1 has the load balancer. Machine 4
runs every single instance, the group's primary and one replica, so a disturbance of one machine hits it. muster's
machines are n1 to n4, with n1 to n3 as masters. The control's machines are c1 to c4.
"""
import contextlib
import dataclasses
import json
import pathlib
import subprocess
import sys
import threading
from typing import Any

import cluster as harness
import lan
import on_call
from cell_bed import CellBed, with_arguments
from harm_outside import Client, Outside
from harm_program import REPLICATION_PORT
from harm_verdict import PROBE_PERIOD
from slow_lan import SlowLan

MACHINES, BALANCER, HIT = (1, 2, 3, 4), 1, 4
PROGRAM = pathlib.Path(__file__).resolve().with_name("harm_program.py")
RESTART_DELAY = 0.1  # seconds; systemd's default
HOOK = (f"exec 3<>/dev/tcp/127.0.0.1/{REPLICATION_PORT}; "
        'printf "POST /%s HTTP/1.0\\r\\n\\r\\n" "$0/$MUSTER_FENCING_TOKEN" >&3; read -r line <&3; [[ $line = *200* ]]')
# The health check has the defaults of a readiness probe.
HAPROXY = f"""global
  nbthread 1
  maxconn 1000
  log stdout format iso local0 notice
defaults
  mode http
  log global
  timeout connect 1s
  timeout client 1h
  timeout server 1h
  timeout check 1s
  option redispatch
  option httpchk GET /health
  default-server check inter {PROBE_PERIOD}s fall 3 rise 1
frontend clients
  bind :80
  use_backend %[req.hdr(host)]
"""


@dataclasses.dataclass(frozen=True)
class Program:
    """harm_program.py has a class for each."""
    name: str
    port: int
    machines: tuple[int, ...] = (HIT,)
    keys: dict[str, Any] = dataclasses.field(default_factory=dict)  # what its workload needs beyond the common keys

    @property
    def serving(self) -> tuple[int, ...]:
        return (HIT,) if "group" in self.keys else self.machines

    @property
    def has_lease(self) -> bool:
        return "exclusive" in self.keys or "group" in self.keys


PROGRAMS = {one.name: one for one in (
    Program("stateless", 8001, (2, 3, HIT), {"replicas": 3}),
    Program("directory", 8002),
    Program("memory", 8003),
    Program("scheduler", 8004),
    Program("recovery", 8005),
    Program("exclusive", 8006, keys={"exclusive": True}),
    Program("group", 8007, (3, HIT), {"group": {hook: ["/bin/bash", "-ec", HOOK, hook]
                                                for hook in ("promote", "demote")}}))}


class Machines(SlowLan):
    """The machines of both sites. Each sees its own disk at the path `disk`."""
    busy_percent = 80  # the default

    def __init__(self, work: pathlib.Path, has_delay_line: bool) -> None:
        self.parent, self.disk, self.has_delay_line = work, work / "disk", has_delay_line
        self.disk.mkdir()
        super().__init__(masters=3, workers=1, label="harm")
        for number in MACHINES:
            self.add_host(f"c{number}")

    def add_host(self, name: str, number: int | None = None) -> Any:
        """A delay line costs CPU time, so only the machines that need one get one."""
        kind = SlowLan if self.has_delay_line and name[1:] == str(HIT) else lan.Lan
        return kind.add_host(self, name, number)

    def disk_of(self, name: str) -> pathlib.Path:
        return pathlib.Path(self.directory, name, "data")  # the agent's data_dir is on the same disk

    def with_disk(self, name: str) -> list[str]:
        script = f'mount --bind {self.disk_of(name)}/srv {self.disk}; exec "$@"'
        return ["unshare", "--mount", "sh", "-ec", script, "sh"]

    def command(self, node: harness.Node) -> list[Any]:
        return [*self.with_disk(node.name), *super().command(node)]


class Site:
    """One of the two runs: its machines, its servers and its clients."""

    def __init__(self, machines: Machines, prefix: str, port: int, programs: list[Program]) -> None:
        self.machines, self.prefix, self.programs = machines, prefix, programs
        self.outside = Outside((lan.OWN, port))
        self.is_powered = threading.Event()  # machine 4, for the control's units
        self.is_powered.set()
        self.clients = {one.name: Client(one.name, self.host(BALANCER).address) for one in programs}

    def name(self, number: int) -> str:
        return f"{self.prefix}{number}"

    def host(self, number: int) -> Any:
        return self.machines.hosts[self.name(number)]

    def disk(self, number: int) -> pathlib.Path:
        return self.machines.disk_of(self.name(number))

    def command(self, program: Program) -> list[str]:
        return [sys.executable, "-S", *map(str, (PROGRAM, program.name, program.port, self.machines.disk,
                                                 *self.outside.address))]

    def workload(self, program: Program, release: int = 1) -> str:
        return json.dumps({"name": program.name, "command": self.command(program), "port": program.port,
                           "env": {"RELEASE": str(release)}, "readiness": {"httpGet": {"path": "/health"}},
                           "publicName": program.name, "service": {"routes": [{"host": f"{program.name}.test"}]},
                           **program.keys})

    def processes(self, program: Program, numbers: tuple[int, ...] = MACHINES) -> set[int]:
        return {pid for number in numbers for pid in with_arguments(self.host(number).pids(), PROGRAM, program.name)}


class Unit(harness.Background):
    """Runs a command as systemd does with Restart=always."""

    def __init__(self, command: list[str], log: pathlib.Path, is_powered: threading.Event | None = None) -> None:
        super().__init__(self.run)
        self.command, self.log, self.is_powered = command, log, is_powered

    def run(self) -> None:
        with open(self.log, "ab") as log:
            while not self.ended.is_set():
                if self.is_powered and not self.is_powered.wait(RESTART_DELAY):
                    continue
                with subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as process:
                    while process.poll() is None:
                        if self.ended.wait(RESTART_DELAY / 2):
                            process.kill()
                self.ended.wait(RESTART_DELAY)


class Bed(CellBed):
    def __init__(self, work: pathlib.Path, programs: list[Program], needs: str) -> None:
        """`needs` is "delay line", "disks" that can be frozen, or empty."""
        super().__init__(work)
        self.programs, self.needs = programs, needs

    def make_cluster(self) -> Any:
        self.make_groups()
        return Machines(self.work, self.needs == "delay line")

    def build(self, logs: pathlib.Path) -> None:
        self.open_cluster(logs)
        self.sites = {"muster": Site(self.cluster, "n", 7001, self.programs),
                      "control": Site(self.cluster, "c", 7002, self.programs)}
        for name in self.cluster.hosts:
            disk = self.cluster.disk_of(name)
            disk.mkdir(parents=True)
            if self.needs == "disks":
                self.mount_disk(disk)
            (disk / "srv").mkdir()
        config = self.cluster.nodes[f"n{BALANCER}"].config
        config.write_text(config.read_text() + "router: {http: '0.0.0.0:80'}\n" + on_call.STATUS_PAGE)
        self.start_nodes()
        self.start_control(self.sites["control"], logs)
        self.cluster.wait_whole(90)
        self.on_call = self.enter_context(on_call.OnCall(self.cluster, f"n{BALANCER}"))
        self.on_call.route_everything(builtin_rules=True)
        self.place_workloads(self.sites["muster"])

    def start_control(self, site: Site, logs: pathlib.Path) -> None:
        """The group keeps its roles for good: machine 4 always starts as the primary, and gets all requests."""
        config = HAPROXY
        for program in self.programs:
            for number in program.machines:
                host, name = site.host(number), site.name(number)
                variables = [f"MUSTER_ADDRESS={host.address}", *(["PRIMARY=1"] if number == HIT else [])]
                command = [*self.cluster.with_disk(name), *host.inside, "env", *variables, *site.command(program)]
                self.enter_context(Unit(command, logs / f"{name}.log", site.is_powered if number == HIT else None))
            config += f"backend {program.name}.test\n" + "".join(
                f"  server {site.name(one)} {site.host(one).address}:{program.port}\n" for one in program.serving)
        file = self.work / "haproxy.cfg"
        file.write_text(config)
        self.enter_context(Unit([*site.host(BALANCER).inside, "haproxy", "-db", "-f", str(file)],
                                logs / f"{site.name(BALANCER)}.log"))

    def place_workloads(self, site: Site) -> None:
        """Chooses the nodes by cordoning the others for a moment, so that no workload needs a key for it."""
        def placed(program: Program) -> bool:
            nodes = sorted(one["node"] for one in self.cluster.instances(program.name))
            return nodes == [site.name(number) for number in program.machines]
        with contextlib.ExitStack() as cordons:
            for number in MACHINES[:-1]:
                self.muster("node", "cordon", site.name(number))
                cordons.callback(self.muster, "node", "uncordon", site.name(number))
                for program in (one for one in self.programs if one.machines[0] == number + 1):
                    self.cluster.apply(site.workload(program), 30)
                    self.cluster.wait_for(lambda: placed(program), f"{program.name} to be placed", 60, 0.1)
        self.cluster.wait_for(lambda: all(self.cluster.settled(one.name) for one in self.programs),
                              "every instance to be ready", 90, 0.5)
        for name in (one.name for one in self.programs if "group" in one.keys):
            if self.wait_active(name) != site.name(HIT):
                self.muster("group", "switch", name, site.name(HIT))
                self.cluster.wait_for(lambda: self.wait_active(name) == site.name(HIT), "the switchover", 60, 0.25)
