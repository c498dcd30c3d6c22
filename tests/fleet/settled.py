"""Decides whether the cluster has converged. Each of_ function yields what is still wrong.

A node is present if its agent is expected to run and the node is not cut off.
"""
import collections
from typing import Iterator, Mapping

from api import Json
from catalogue import FLOATING, SERVICES
from fleet_cluster import Fleet, summarize
from reused import process_of
from split_brain import Holders

Workloads = dict[str, Json]


def of_nodes(records: Json, present: set[str]) -> Iterator[str]:
    states = {one["name"]: one for one in records}
    for name in sorted(present | set(states)):
        record = states.get(name, {"state": "unknown"})
        if (record["state"] == "alive") != (name in present):
            yield f"{name} is {record['state']} on record"
        elif name in present and not record["registered"]:
            yield f"{name} is not registered"


def counted(workload: Json, present: set[str]) -> list[Json]:
    """Returns the workload's instances, except lost ones on absent nodes. Those stay on record until their node is
    back.
    """
    return [one for one in workload["instances"] if one["node"] in present or not one["lost"]]


def of_workloads(workloads: Workloads, wanted: Mapping[str, int], present: set[str]) -> Iterator[str]:
    for name, count in wanted.items():
        if name not in workloads:
            yield f"{name} is not on record"
            continue
        workload = workloads[name]
        instances = counted(workload, present)
        if len(instances) != count or any(one["phase"] != "ready" or one["node"] not in present for one in instances):
            listed = ", ".join(f"{one['instance']} {one['phase']} on {one['node']}" for one in instances)
            yield f"{name} wants {count} and has [{listed}] {workload.get('waiting') or ''}"
        elif (workload.get("rollout") or {}).get("under_way"):
            yield f"{name} is {workload['rollout']['state']}"


def of_processes(node: str, on_record: set[int], running: set[int]) -> Iterator[str]:
    if on_record - running:
        yield f"{node} does not run the instances {sorted(on_record - running)}"
    if running - on_record:
        yield f"{node} runs the instances {sorted(running - on_record)}, which are not on record there"


def of_machines(fleet: Fleet, workloads: Workloads) -> Iterator[str]:
    """Compares the recorded instances with the processes that really run."""
    on_record = collections.defaultdict(set)
    for workload in workloads.values():
        for one in workload["instances"]:
            on_record[one["node"]].add(one["instance"])
    for node in fleet.nodes:
        if node.present:
            # instance 0 is a hook
            running = {found[1].instance for found in map(process_of, node.pids()) if found} - {0}
            yield from of_processes(node.name, on_record[node.name], running)


def of_views(fleet: Fleet, present: set[str]) -> Iterator[str]:
    for node in fleet.nodes:
        if node.present:
            status = fleet.api.get(node, "/v1/status")
            if not status["registered"] or status["coordinator"] != fleet.leader.name:
                yield f"{node} is not registered with {fleet.leader}"
            elif status["members"]["alive"] != len(present):
                yield f"{node} sees {status['members']}"
            elif status["state_failing"] or status.get("disk_failing"):
                yield f"{node} cannot write its state"
            yield from (f"{node}: {part['name']}: {part['why']}" for part in status["parts"] if not part["works"])


def of_services(fleet: Fleet, workloads: Workloads, present: set[str]) -> Iterator[str]:
    for edge in fleet.edges:
        for name in SERVICES if edge.present else ():
            listed = {one["instance"] for one in fleet.api.get(edge, f"/v1/services/{name}")["endpoints"]
                      if one["ready"]}
            if listed != {one["instance"] for one in counted(workloads[name], present)}:
                yield f"{edge} lists the instances {sorted(listed)} of {name}"


def of_addresses(fleet: Fleet, workloads: Workloads, present: set[str],
                 holders: Mapping[str, Holders]) -> Iterator[str]:
    for name, address in FLOATING.items():
        due = {fleet.named[one["node"]].mac for one in counted(workloads[name], present)
               if one.get("exclusive") or one.get("standing") == "active"}
        if len(due) != 1 or holders[address].last != due:
            listed = "; ".join(f"{one['instance']} on {one['node']}: {one.get('standing')} {one.get('why', '')}"
                               for one in workloads[name]["instances"])
            yield (f"{address} of {name} is answered by {sorted(holders[address].last)}, and due on {sorted(due)}: "
                   f"{workloads[name].get('waiting') or ''} [{listed}]")


def read_workloads(fleet: Fleet) -> Workloads:
    return {one["name"]: one for one in fleet.get_once("/v1/workloads")["workloads"]}


def complaint(fleet: Fleet, wanted: Mapping[str, int], holders: Mapping[str, Holders], workloads: Workloads) -> str:
    """Returns what is still wrong, or an empty string. Cheap queries come first. Stores the workloads that it has
    read in `workloads`.
    """
    present = {node.name for node in fleet.nodes if node.present}
    if problems := summarize(of_nodes(fleet.get_once("/v1/nodes")["nodes"], present)):
        return problems
    if absent := {master.name for master in fleet.masters if master.present} - fleet.voters():
        return f"{summarize(absent)} without a vote"
    workloads.update(read_workloads(fleet))
    return summarize(of_workloads(workloads, wanted, present)) or \
        summarize(of_addresses(fleet, workloads, present, holders)) or \
        summarize(of_services(fleet, workloads, present)) or \
        summarize(of_views(fleet, present)) or summarize(of_machines(fleet, workloads))
