"""Modes of ./run bench availability: the only instance of a service fails, and a client waits until it is served again.

The program needs 1 s to listen. Each trial has a new cluster with default settings, in which the program has run for
15 s. muster, systemd with Restart=always and Nomad run one after another.

    crash                the program gets SIGKILL
    node-death           its node loses power
    replacement-crashes  its node loses power, and on the next node that starts it the program always exits at once
    replacement-hangs    the same, but the program never listens there
    replacement-unready  the same, but the program answers 503 there

down: from the fault to the first of ten successful requests in a row, or LIMIT if the trial counts as unserved.
muster's client uses the HTTP load balancer, so it also waits for the readiness probe. The clients of systemd, Nomad and
"muster direct" send their requests to every worker, so they need no service discovery.
"""
from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import random
import shutil
import signal
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import cluster as harness
import lan
import nomad
import peers
import systemd_nodes
from availability_bed import MASTERS, ROUTER, WORKERS, Client, http_attempt
from figures import Figures

PORT = 8080
GOOD_RUN, LIMIT = 15.0, 180.0  # seconds: how long the program runs before the fault, and the longest wait after it
IN_A_ROW = 10
PROGRAM = f"""#!/bin/sh -e
here=${{0%/*}} delay=0
if [ -e "$here/fault" ]; then
  [ -e "$here/sick" ] || echo "$MUSTER_NODE" >"$here/sick"
  [ "$(cat "$here/sick")" != "$MUSTER_NODE" ] || case $(cat "$here/fault") in
    crashes) exit 1 ;;
    hangs) exec sleep infinity ;;
    unready) delay=86400000 ;;
  esac
fi
sleep 1
exec "$1" --address 0.0.0.0 --port {PORT} --ready-after-ms $delay
"""
UNIT = "[Service]\nExecStart=/opt/program /opt/hello\nRestart=always\n"


@dataclasses.dataclass(frozen=True)
class Fault:
    name: str
    aim: float  # target for muster's seconds without service
    node_dies: bool = True
    replacement: str = ""  # how PROGRAM fails on the next node: "crashes", "hangs" or "unready"


@dataclasses.dataclass(frozen=True)
class Service:
    """A deployed service. `targets` maps a figure's name to addresses and ports, of which one must answer."""
    targets: dict[str, list[tuple[str, int]]]
    strike: Callable[[Fault], float]  # injects the fault and returns its time.monotonic()
    verify: Callable[[Fault], None] = lambda _: None  # raises if the trial did not go as planned


class Workers:
    """The hosts of a Lan that can run the program."""

    def __init__(self, network: lan.Lan) -> None:
        self.network, self.program = network, network.directory / "program"
        self.program.write_text(PROGRAM)
        self.program.chmod(0o755)
        self.command = [str(self.program), str(network.hello)]
        self.targets = [(network.hosts[name].address, PORT) for name in WORKERS]

    def instance(self) -> tuple[str, int]:
        """Returns the host and the process id of the only instance."""
        servers = {process for process in harness.pids() if self.is_server(process)}
        found = [(name, pid) for name in WORKERS for pid in servers.intersection(self.network.hosts[name].pids())]
        if len(found) != 1:
            raise harness.Broken(f"expected one instance before the fault, found {found}")
        return found[0]

    def is_server(self, pid: int) -> bool:
        try:
            return os.path.samefile(f"/proc/{pid}/exe", self.network.hello)
        except (FileNotFoundError, ProcessLookupError, PermissionError):  # exited, a kernel thread, or not ours
            return False

    def strike(self, fault: Fault) -> float:
        host, pid = self.instance()
        if fault.replacement:
            self.program.with_name("fault").write_text(fault.replacement)
        if not fault.node_dies:
            at = time.monotonic()
            os.kill(pid, signal.SIGKILL)
            return at
        at = self.network.cut(host)[0]
        self.network.kill_node(host)
        return at

    def verify(self, fault: Fault) -> None:
        if fault.replacement and not self.program.with_name("sick").exists():
            raise harness.Broken(f"{fault.name}: no replacement was started")


@contextlib.contextmanager
def on_muster() -> Iterator[Service]:
    with lan.Lan(len(MASTERS), len(WORKERS) + 1, label="bench") as cluster:
        for node in cluster.nodes.values():
            text = node.config.read_text().replace(f"  busy_percent: {cluster.busy_percent}\n", "")
            if node.name == ROUTER:
                text = text.replace("role: worker", "role: router") + "router: {http: '0.0.0.0:80'}\n"
            node.config.write_text(text)
        workers = Workers(cluster)
        cluster.start().wait_whole().apply(json.dumps({
            "name": "web", "command": workers.command, "port": PORT, "constraints": ["role == worker"], "data": "none",
            "readiness": {"httpGet": {"path": "/readyz"}}, "service": {"routes": [{"host": "web.example"}]}}))
        cluster.wait_whole(60)
        yield Service({"muster": [(cluster.nodes[ROUTER].address, 80)], "muster direct": workers.targets},
                      workers.strike, workers.verify)


class NomadOnLan(nomad.Nomad):
    """Nomad on a Lan, which has no route to any other network."""
    interface = "eth0"

    def __init__(self, network: lan.Lan) -> None:
        super().__init__()
        self.network = network
        self.addresses = {name: network.add_host(name).address for name in (*MASTERS, *WORKERS)}

    def command(self, name: str, file: pathlib.Path) -> list[Any]:
        return [*self.network.hosts[name].inside, *super().command(name, file)]

    def term(self) -> str:
        return str(self.ask("GET", "/v1/agent/self")["stats"]["raft"]["term"])

    def run_service(self, command: Sequence[str]) -> None:
        """Nomad's checks have no default period and timeout, so this check gets muster's defaults."""
        check = {"Type": "http", "Path": "/readyz", "Interval": 10 * 10**9, "Timeout": 10**9}
        task = {"Name": "web", "Driver": "raw_exec", "Env": {"MUSTER_NODE": "${node.unique.name}"},
                "Config": {"command": command[0], "args": command[1:]}}
        group = {"Name": "web", "Tasks": [task], "Networks": [{"ReservedPorts": [{"Label": "http", "Value": PORT}]}],
                 "Services": [{"Name": "web", "Provider": "nomad", "PortLabel": "http", "Checks": [check]}]}
        self.ask("POST", "/v1/jobs", {"Job": {"ID": "web", "Type": "service", "TaskGroups": [group]}})
        harness.wait_for(lambda: self.ask("GET", "/v1/job/web/deployments")[0]["Status"] == "successful",
                         "Nomad's deployment", LIMIT, 0.5)


@contextlib.contextmanager
def on_nomad() -> Iterator[Service]:
    with lan.Lan(0, 0, label="bench") as network, contextlib.closing(NomadOnLan(network)) as peer:
        workers = Workers(network)
        peer.start()
        peer.run_service(workers.command)
        term = peer.term()

        def verify(fault: Fault) -> None:
            """Rejects a trial with an election, because a new leader waits five minutes for a node's heartbeat."""
            if peer.term() != term:
                raise harness.Broken(f"{fault.name}: Nomad had an election during the trial. Is the machine busy?")
            workers.verify(fault)
        yield Service({"Nomad": workers.targets}, workers.strike, verify)


@contextlib.contextmanager
def on_systemd() -> Iterator[Service]:
    """The unit runs on n2, and the client on n1."""
    hello = harness.binary("muster-hello", "MUSTER_HELLO")
    with systemd_nodes.empty_disks() as disk:
        systemd_nodes.put(disk, "/opt/program", PROGRAM)
        (disk / "opt/program").chmod(0o755)
        shutil.copy(hello, disk / "opt/hello")
        systemd_nodes.bed.Bed.copy_libraries(hello, disk)
        systemd_nodes.put(disk, "/etc/systemd/system/web.service", UNIT)
        systemd_nodes.bed.Bed.bed("up", 2)
        nodes = systemd_nodes.SystemdNodes()
        nodes.shell("systemctl start web")

        def strike(_: Fault) -> float:
            pid = nodes.main_pid("web")
            at = time.monotonic()
            nodes.kill(pid)
            return at
        with systemd_nodes.network_of("n1"):
            yield Service({"systemd": [("10.77.0.2", PORT)]}, strike)


def served_at(clients: Sequence[Client], since: float) -> float | None:
    """Returns the earliest time after `since` at which a client began IN_A_ROW successful requests."""
    found = []
    for client in clients:
        results = [(at, served) for at, served in list(client.results) if at > since]
        found += [results[first][0] for first in range(len(results) - IN_A_ROW + 1)
                  if all(served for _, served in results[first:first + IN_A_ROW])]
    return min(found, default=None)


def trial(service: Service, fault: Fault) -> dict[str, float | None]:
    """Returns the seconds without service for each figure name, or None if not served within LIMIT."""
    with contextlib.ExitStack() as stack:
        clients = {name: [stack.enter_context(Client(http_attempt(*target))) for target in targets]
                   for name, targets in service.targets.items()}

        def all_served(since: float) -> bool:
            return all(served_at(some, since) for some in clients.values())
        harness.wait_for(lambda: all_served(0), "the first requests to succeed", LIMIT, 0.1)
        peers.steady(GOOD_RUN + random.random())  # at any point between two heartbeats
        began = service.strike(fault)
        # Successes count only after the requests have failed, because a response that was already in flight belongs to
        # the time before the fault.
        struck = harness.wait_for(lambda: all(not one.results[-1][1] for some in clients.values() for one in some)
                                  and time.monotonic(), "the requests to fail")
        harness.wait_for(lambda: all_served(struck) or time.monotonic() > began + LIMIT, "the trial", 2 * LIMIT, 0.25)
        service.verify(fault)
        ends = {name: served_at(some, struck) for name, some in clients.items()}
        return {name: None if end is None else end - began for name, end in ends.items()}


def measure(fault: Fault, with_peers: bool, figures: Figures, trials: int, say: Callable[[str], None]) -> None:
    """A system gets no further trials after one in which it did not recover."""
    if with_peers and not os.environ.get("MUSTER_NOMAD"):
        raise harness.Broken("set MUSTER_NOMAD to a nomad binary, or use --no-peers")
    most_trials = {on_muster: 10}
    if with_peers:
        most_trials |= {on_nomad: 3} if fault.node_dies else {on_systemd: 10, on_nomad: 3}
    for deployed, most in most_trials.items():
        count = min(trials, most)
        for number in range(count):
            with deployed() as service:
                found = trial(service, fault)
            for name, down in found.items():
                aim = {"max": fault.aim} if deployed is on_muster else {}
                figures.add(f"{fault.name}: {name}: down", "s", LIMIT if down is None else down, **aim)
                if down is None:
                    figures.add(f"{fault.name}: {name}: unserved", "trials", 1)
                say(f"{fault.name} {number + 1}/{count}: {name}: " +
                    (f"not served within {LIMIT:g} s" if down is None else f"down {down:.2f} s"))
            if None in found.values():
                break


FAULTS = (Fault("crash", 2, node_dies=False), Fault("node-death", 3),
          *(Fault(f"replacement-{how}", 30, replacement=how) for how in ("crashes", "hangs", "unready")))
MODES = {fault.name: functools.partial(measure, fault, True) for fault in FAULTS}
WITHOUT_PEERS = {fault.name: functools.partial(measure, fault, False) for fault in FAULTS}
