"""Runs one cell (see sick.py), and prints the result as JSON: sick_cell.py WORK_DIRECTORY LOG_DIRECTORY CELL

sick.py starts it in a network and mount namespace of its own.
"""
import contextlib
import dataclasses
import json
import pathlib
import sys
import time

# tests/systemd comes first: its module `bed` has the same name as this directory's.
sys.path[:0] = [str(pathlib.Path(__file__).resolve().parent.parent / name) for name in ("systemd", "e2e", "bench")]

import cluster as harness  # noqa: E402
from outage_judge import PROBE_PERIOD, Request, Subject  # noqa: E402
from sick_bed import BALANCER, DYING, SICK, WORKLOADS, Bed, Workload  # noqa: E402
from sick_clients import Client, Watcher, overlaps  # noqa: E402
from sick_faults import (  # noqa: E402
    CELLS,
    FLAP,
    NEED_A_RESTART,
    SEEN_FROM_OUTSIDE,
    UNDEMOTED,
    UNOBSERVABLE,
    UNPROBED,
    Cell,
)
from sick_systemd import PodmanBed, UnitBed  # noqa: E402

BEDS = {"process": Bed, "unit": UnitBed, "podman": PodmanBed}
SERVED_WITHIN = 60.0  # seconds after a workload's first failed request
# Seconds until an alert must name a workload that stays on the sick node. The second value applies if the workload has
# another instance: a default probe takes 30 s to fail, and WorkloadFailing 60 s more.
SINGLE_PAGED_WITHIN, PAGED_WITHIN = 60.0, 120.0
RESTART_AFTER = 5.0  # seconds until the programs are killed; see NEED_A_RESTART
# Seconds for which a workload must be served without a failure to count as served. The second value applies if the sick
# node serves it. With a flapping fault, the sick node must serve for STEADY plus a whole FLAP cycle instead.
STEADY, STEADY_ON_SICK_NODE = 5.0, 15.0


@dataclasses.dataclass
class Outcome:
    state: str | None  # "served", "stays" (on the sick node, with an alert), "down", or None if not decided yet
    without_service_s: float
    served_again_after_s: float | None
    nodes: list[str]  # the nodes that served the last request
    alerts: list[str]
    paged_after_s: float | None = None  # since the first failed request; only for a workload that may stay


def paged_within(client: Client) -> float:
    return SINGLE_PAGED_WITHIN if client.workload.is_single else PAGED_WITHIN


class CellRun:
    def __init__(self, cell: Cell, bed: Bed) -> None:
        self.cell, self.bed = cell, bed
        nodes = bed.cluster.nodes
        self.clients = [bed.enter_context(Client(one, nodes[BALANCER].address)) for one in WORKLOADS]
        self.watchers = {one.name: [bed.enter_context(Watcher(one, node.address)) for node in nodes.values()]
                         for one in WORKLOADS if one.is_single or one.kind == "group"}
        self.wait_served()
        self.served_at = min(client.samples[-1].sent for client in self.clients)
        self.began, self.began_unix = time.monotonic(), time.time()

    def wait_served(self) -> None:
        def served(client: Client) -> bool:
            recent = client.samples[-4:]
            return len(recent) == 4 and all(one.served and client.workload.first_node in one.nodes for one in recent)
        harness.wait_for(lambda: all(map(served, self.clients)), "every workload to be served by its first node", 60,
                         0.1, lambda: "\n".join(f"{one.workload.name}: {one.samples[-1:]}" for one in self.clients))

    def may_stay(self, client: Client) -> bool:
        """Returns whether the workload is allowed to stay on the sick node.

        A single instance stays unless it has `restart.elsewhere: true`, and even then if only other nodes see the
        fault. An instance that has been ready on its node and keeps data there gets no spare. But a floating IP and a
        group have a second instance that can serve, and a replicated service must keep its other replica.
        """
        workload = client.workload
        if (self.cell.name, workload.name) in UNPROBED | UNDEMOTED:
            return True
        if workload.is_single:
            return not self.bed.may_move(workload) or self.cell.name in SEEN_FROM_OUTSIDE
        return (workload.kind == "replicated" and self.bed.declares_data
                and any(SICK in sample.nodes for sample in list(client.samples))
                and all(sample.nodes for sample in client.samples[-4:]))

    def alerts(self, client: Client) -> dict[str, float]:
        """Returns the alerts that have named the workload, each with the monotonic time of its first notification."""
        received = self.bed.servers.receiver.alerts(None, "firing", self.began_unix, workload=client.workload.name)
        return {alert["labels"]["alertname"]: at - self.began_unix + self.began for at, alert in reversed(received)}

    def outcome(self, client: Client) -> Outcome:
        samples, now, alerts = client.since(self.began), time.monotonic(), self.alerts(client)
        ends = [sample.sent for sample in samples[1:]] + [now]
        failed = [number for number, sample in enumerate(samples) if not sample.served]
        without = round(sum(ends[number] - samples[number].sent for number in failed), 1)
        hit = samples[failed[0]].sent if failed else self.began
        good = samples[failed[-1] + 1:] if failed else samples
        if good and (not failed or good[0].sent - hit <= SERVED_WITHIN):
            steady = STEADY
            if any(SICK in sample.nodes for sample in good[-10:]):
                steady = sum(FLAP) + STEADY if self.cell.mode == "flaps" else STEADY_ON_SICK_NODE
            return Outcome("served" if good[-1].sent - good[0].sent >= steady else None, without,
                           round(good[0].sent - hit, 1) if failed else 0.0, sorted(good[-1].nodes),
                           sorted(alerts))
        state, paged = "down" if now - hit > SERVED_WITHIN else None, None
        if self.may_stay(client):
            paged = round(min(alerts.values()) - hit, 1) if alerts else None
            in_time = paged is not None and paged <= paged_within(client)
            state = "stays" if in_time else "down" if now - hit > paged_within(client) else None
        return Outcome(state, without, None, sorted(samples[-1].nodes) if samples else [], sorted(alerts), paged)

    def run(self, fault: contextlib.ExitStack) -> dict[str, Outcome]:
        """Injects the fault, and runs until all workloads have an outcome at the same time. "down" is final."""
        bed, cell = self.bed, self.cell
        if cell.forks:
            (bed.shared / "forks").touch()
        fault.enter_context(cell.fault()(bed))
        applied, changed, restart = True, time.monotonic(), cell.part in NEED_A_RESTART
        bed.muster("node", "uncordon", SICK)
        bed.cluster.kill_node(DYING)
        down: dict[str, Outcome] = {}
        while True:
            harness.pause(0.25)
            if cell.cycle and time.monotonic() - changed >= cell.cycle[not applied]:
                fault.close()
                applied, changed = not applied, time.monotonic()
                if applied:
                    fault.enter_context(cell.fault()(bed))
            if restart and time.monotonic() - self.began >= RESTART_AFTER:
                bed.crash_programs()
                restart = False
            outcomes = {client.workload.name: self.outcome(client) for client in self.clients} | down
            down = {name: one for name, one in outcomes.items() if one.state == "down"}
            if all(one.state for one in outcomes.values()) and time.monotonic() - self.began > STEADY_ON_SICK_NODE:
                return outcomes

    def requests(self) -> dict[Subject, list[Request]]:
        """Returns what each client saw, for outage_judge.py. One replica's answer is a good answer there."""
        def subject(workload: Workload) -> Subject:
            return Subject(workload.name, frozenset({SICK, workload.first_node}),
                           1.0 if workload.kind == "group" else PROBE_PERIOD,
                           is_observable=(self.cell.name, workload.name) not in UNOBSERVABLE)
        offset = self.began_unix - self.began
        return {subject(client.workload): [Request(one.sent + offset, not one.nodes) for one in list(client.samples)
                                           if one.sent >= self.served_at] for client in self.clients}

    def problems(self, outcomes: dict[str, Outcome]) -> list[str]:
        found = [f"{name} answered from {one} and {other} at once"
                 for name, watchers in self.watchers.items() for one, other in overlaps(watchers)]
        for client in self.clients:
            name = client.workload.name
            if outcomes[name].state == "down" and self.may_stay(client):
                found.append(f"{name} stays on {SICK}, and no alert named it within {paged_within(client):g} s")
            elif outcomes[name].state == "down":
                found.append(f"{name} was not served again within {SERVED_WITHIN:g} s")
        return found


def run_cell(cell: Cell, work: pathlib.Path, logs: pathlib.Path) -> dict[str, object]:
    with BEDS[cell.driver](work, cell.part) as bed:
        bed.has_network_probes = cell.name in SEEN_FROM_OUTSIDE
        bed.build(logs)
        bed.place_workloads()
        cell_run = CellRun(cell, bed)
        with contextlib.ExitStack() as fault:
            outcomes = cell_run.run(fault)
            problems, seconds = cell_run.problems(outcomes), time.monotonic() - cell_run.began
            requests = cell_run.requests()
            outages = bed.on_call.judge(requests)
            problems += [problem for one in outages.values() for problem in one.problems]
            (logs / "outages.txt").write_text(bed.on_call.describe(requests))
            (logs / "cluster.txt").write_text(bed.describe([one.name for one in WORKLOADS]))
    return {"workloads": {name: dataclasses.asdict(one) for name, one in outcomes.items()},
            "outages": {name: dataclasses.asdict(one) for name, one in outages.items()},
            "decided_after_s": round(seconds, 1), "problems": problems + bed.cluster.findings}


if __name__ == "__main__":
    print(json.dumps(run_cell(CELLS[sys.argv[3]], pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))))
