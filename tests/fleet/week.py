"""The state that every act (plan.py) works on: the fleet with its clients and checkers, and the shared steps."""
import collections
import dataclasses
import os
import pathlib
import random
import socket
import threading
import time
from typing import Optional, Sequence

import catalogue
import machines
import settled
import usage
from agents import Node
from api import Json
from fleet_cluster import Fleet, summarize
from monitoring import Monitoring
from reused import FINDINGS, HTTP, Figures, Receiver
from alert_log import AlertLog
from traffic import Loss, Traffic, socket_of, unexcused
from split_brain import Addresses, Witnesses
from verdicts import Stuck, Verdicts, Violated
from writes import Writer


@dataclasses.dataclass
class Programs:
    muster: pathlib.Path
    before: Optional[pathlib.Path]  # the last release
    hello: pathlib.Path
    other_clock: pathlib.Path


class Week:
    monitoring: Monitoring
    writer: Writer

    def __init__(self, nodes: int, directory: pathlib.Path, programs: Programs) -> None:
        self.programs, self.verdicts, self.figures = programs, Verdicts(), Figures()
        self.fleet = Fleet(range(1, nodes + 1), directory, programs.before or programs.muster)
        self.random = random.Random()
        self.receiver = Receiver(machines.OPERATOR)
        self.alert_log = AlertLog(self.receiver.notifications)
        self.traffic = Traffic(self.fleet.edges)
        self.witnesses = Witnesses(directory / "witnesses", catalogue.LEASED)
        self.addresses = Addresses(catalogue.FLOATING.values())
        self.specs = catalogue.specs(nodes, programs.hello, self.witnesses.directory)
        self.wanted: dict[str, int] = {}
        self.workloads: settled.Workloads = {}  # as read when the cluster last converged
        self.faults: collections.Counter[str] = collections.Counter()  # how often this act has failed each node
        self.samples: list[usage.Sample] = []
        self.versions_met: set[tuple[str, ...]] = set()
        self.drivers: set[str] = set()
        self.ca_rotations = 0  # how often the CA was rotated
        self.failovers: list[dict[str, object]] = []
        self.threads: list[threading.Thread] = [*self.traffic.clients, self.addresses]

    def begin(self) -> None:
        fleet = self.fleet
        self.addresses.start()
        fleet.form()
        fleet.ask("PUT", "/v1/alerts/document", catalogue.alerts_document(self.receiver.url))
        self.start_at_once(fleet.workers, "first start")
        self.apply(list(self.specs.values()))
        self.wanted = {name: spec.get("replicas", 1) + spec.get("group", {}).get("standbys", 0)
                       for name, spec in self.specs.items()}
        self.monitoring = Monitoring(fleet)
        self.writer = Writer([*fleet.masters, *fleet.edges], fleet.api.token)
        self.writer.start()
        self.threads.append(self.writer)

    def start_at_once(self, nodes: Sequence[Node], figure: str) -> None:
        fleet, since, began = self.fleet, self.fleet.log_sizes(), time.monotonic()
        for node in nodes:
            node.start()
        everybody = set(fleet.named)
        fleet.until("all agents to know each other", lambda: summarize(settled.of_nodes(
            fleet.get_once("/v1/nodes")["nodes"], everybody)) or summarize(settled.of_views(fleet, everybody)), 0.5)
        self.figures.add(f"{figure}: until all have met", "s", time.monotonic() - began)
        self.figures.add(f"{figure}: false reports of failure", "", fleet.failures_reported(since), max=0)

    def apply(self, specs: Sequence[catalogue.Spec]) -> None:
        for first in range(0, len(specs), 200):
            self.fleet.ask("POST", "/v1/workloads", catalogue.file_of(specs[first:first + 200]))

    def settle(self) -> None:
        """Waits until all workloads run on the nodes that are present, and all those nodes agree on the cluster's
        state.
        """
        fleet, began = self.fleet, time.monotonic()

        def complaint() -> str:
            # Listing all workloads would slow the moves that are being timed. After 20 s the list is read anyway,
            # because it shows better what is missing.
            if time.monotonic() < began + 20 and fleet.get_once("/v1/status")["workloads_ready"] < len(self.wanted):
                return "not all workloads are ready"
            return settled.complaint(fleet, self.wanted, self.addresses.holders, self.workloads)
        fleet.until("the cluster to converge", complaint, max(0.2, len(fleet.nodes) / 200))
        self.versions_met.add(tuple(sorted({one["version"] for one in self.records() if one["state"] == "alive"})))

    def serve(self) -> None:
        """Waits until every client has had a response and a write has been acknowledged."""
        since = time.time()
        self.traffic.resume()
        self.fleet.until("answers", lambda: summarize(self.traffic.silent(since)) or
                         (self.writer.last_acknowledged < since and "no write is acknowledged"), 0.1)

    def rebalance(self) -> None:
        fleet = self.fleet
        fleet.ask("POST", "/v1/rebalance")
        fleet.until("the rebalance to end", lambda: fleet.get_once("/v1/rebalance")["under_way"] and "it goes on", 0.5,
                    longer=len(self.specs) / 2)
        self.settle()

    def records(self) -> Json:
        return self.fleet.ask("GET", "/v1/nodes")["nodes"]

    def instances(self) -> list[tuple[str, Json]]:
        present = {node.name for node in self.fleet.nodes if node.present}
        return [(name, one) for name, workload in self.workloads.items() for one in settled.counted(workload, present)]

    def hosts_of(self, *workloads: str) -> list[Node]:
        names = {one["node"] for name, one in self.instances() if name in workloads or not workloads}
        return [node for node in self.fleet.workers if node.name in names]

    def draw(self, nodes: Sequence[Node]) -> Node:
        return self.random.choice([node for node in nodes if not node.long_lived] or
                                  [node for node in self.fleet.workers if not node.long_lived])

    def draw_worker(self) -> Node:
        """Draws a worker that runs instances. The draw is, with equal probability, among all such workers, those
        with leased work, or those with a service.
        """
        return self.draw(self.hosts_of(*self.random.choice([(), catalogue.LEASED, catalogue.SERVICES])))

    def begin_loss(self, nodes: Sequence[Node]) -> Loss:
        """Records that the nodes are about to be lost, and pauses their clients."""
        self.traffic.withdraw(nodes)
        self.faults.update(node.name for node in nodes)
        return self.traffic.loss()

    def await_alerts(self, name: str, nodes: Sequence[Node], since: float) -> None:
        try:
            self.fleet.until(f"{name} to be sent",
                             lambda: summarize(self.alert_log.missing(name, [node.name for node in nodes], since)))
        except Stuck as stuck:
            raise Violated("alerts", str(stuck)) from stuck

    def clear_faults(self) -> None:
        """Removes every injected fault."""
        fleet = self.fleet
        self.receiver.refuse(0)
        for node in fleet.nodes:
            node.cut_off = False
            node.free_disk()
        fleet.boot([node for node in fleet.nodes if not node.powered])
        fleet.reconnect()
        for node in fleet.nodes:
            if not node.agent:
                node.start()

    def recover(self) -> None:
        """Does the operator's work after each act: clears the faults, waits for recovery and acknowledges failovers."""
        self.clear_faults()
        self.settle()
        self.serve()
        for name in (*catalogue.SERVICES, *catalogue.LEASED):
            if self.workloads[name].get("setbacks"):
                self.fleet.ask("POST", f"/v1/workloads/{name}/acknowledge")
        for record in self.records():
            self.drivers.update(record["drivers"])
            if len(record.get("setbacks") or ()) >= 10:
                self.fleet.ask("POST", f"/v1/nodes/{record['name']}/acknowledge")
        try:
            # After repeated outages, a workload must serve for up to two minutes until it counts as recovered.
            is_down = any(one.name == "WorkloadDown" for one in self.alert_log.unresolved(time.time()))
            self.fleet.until("every alert to resolve", lambda: summarize(self.alert_log.unresolved(time.time())),
                             longer=120 * is_down)
        except Stuck as stuck:
            self.verdicts.add("alerts", [str(stuck)])
            for alert in self.alert_log.unresolved(time.time()):
                alert.keys["resolved"] = set()  # so that the violation is reported only once

    def judge(self, began: float) -> None:
        """Records the violations and figures that the checkers have found since the last call."""
        if ended := [thread.name for thread in self.threads if not thread.is_alive()]:
            raise RuntimeError(f"{summarize(ended)} ended: see above")
        failures = self.traffic.take_failures()
        self.verdicts.add("requests", unexcused(failures, self.traffic.losses))
        self.verdicts.seen["requests"]["failed"] += len(failures)
        for loss in self.traffic.losses:
            if loss.began >= began:
                last = max([one.began - loss.began for one in failures if loss.excuses(one)] + [0])
                self.figures.add("nodes lost -> last request that fails", "s", last)
        self.verdicts.add("exclusive", self.witnesses.check() + self.addresses.check())
        self.verdicts.add("alerts", self.alert_log.check())
        failed = collections.Counter(one.labels["node"] for one in self.alert_log.since(began, "NodeFailed"))
        if false := failed - self.faults:
            print(f"    falsely taken for failed: {summarize(false)}", flush=True)
        self.figures.add("nodes falsely taken for failed, in an act", "", sum(false.values()), max=0)
        self.faults.clear()

    def measure(self, quiet: bool) -> dict[str, int]:
        fleet, instances = self.fleet, collections.Counter(one["node"] for _, one in self.instances())
        now = [usage.sample(node, node is fleet.leader, instances[node.name]) for node in fleet.nodes]
        shares = {}
        if all(node.binary == self.programs.muster for node in fleet.nodes):
            shares = usage.add_round(self.figures, self.samples[-len(now):], now, quiet)
            self.samples += now
        for near, far in zip(fleet.edges, fleet.edges[1:] + fleet.edges[:1]):
            with socket_of(near, socket.SOCK_STREAM) as stream:
                stream.settimeout(30)
                began = time.monotonic()
                stream.connect((far.address, HTTP))
                self.figures.add(f"round trip between zones {near.zone} and {far.zone}", "ms",
                                 1000 * (time.monotonic() - began))
        return shares

    def sum_up(self) -> None:
        seen = self.verdicts.seen
        seen["requests"]["answered"] = sum(client.answered for client in self.traffic.clients)
        seen["exclusive"]["beginnings and promotions"] = self.witnesses.beginnings
        seen["exclusive"]["rounds of ARP"] = self.addresses.rounds
        if hasattr(self, "writer"):
            seen["writes"].update(self.writer.counts)
        seen["alerts"].update(one.name for one in self.alert_log.all())
        seen["alerts"]["repeats with the same key"] = self.alert_log.repeats
        seen["agents"]["starts"] = sum(node.starts for node in self.fleet.nodes)
        for node in self.fleet.nodes:
            if node.log.exists():
                self.verdicts.add("agents", log_findings(node.name, node.log.read_text(errors="replace")))
        usage.add_growth(self.figures, self.samples)
        self.figures.add("the fleet's clients and checkers: CPU", "% core", usage.share(os.getpid()))
        if self.fleet.lines.poll() is None:
            self.figures.add("the lines between zones: CPU", "% core", usage.share(self.fleet.lines.pid))


def log_findings(node: str, log: str) -> list[str]:
    return [f"{node} says: {log[found.start():].partition(chr(10))[0]}" for found in FINDINGS.finditer(log)]
