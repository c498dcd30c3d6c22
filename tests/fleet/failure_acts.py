"""The acts in which nodes are lost. Each act returns a description of the nodes that it affected. plan.py then
clears the remaining faults.
"""
import math
import signal
import time
from typing import Sequence

import machines
from agents import Node
from catalogue import GROUP, LEASED, SERVICES
from fleet_cluster import summarize
from lines import ZONES
from reused import HTTP, Load, pause
from traffic import Loss
from verdicts import Stuck
from week import Week


def heal(week: Week, loss: Loss) -> dict[str, float]:
    """Waits until all workloads run without the lost nodes. Returns, for each workload that moved, the time at which
    its last new instance was ready.
    """
    known = {one["instance"] for workload in week.workloads.values() for one in workload["instances"]}
    week.settle()
    loss.ended = min(loss.ended, time.time())
    week.serve()
    new = sorted((one["at_ms"] / 1000, name) for name, one in week.instances() if one["instance"] not in known)
    return {name: at for at, name in new}


def lose(week: Week, nodes: Sequence[Node], silently: bool = True) -> Loss:
    loss = week.begin_loss(nodes)
    week.fleet.kill(nodes, silently)
    return loss


def lose_worker(week: Week, silently: bool, figure: str) -> str:
    node = week.draw_worker()
    loss, load = lose(week, [node], silently), Load()
    week.await_alerts("NodeFailed", [node], loss.began)
    busy = load.percent()
    ready = heal(week, loss)
    if plain := [at - loss.began for name, at in ready.items() if name not in LEASED]:
        week.figures.add(f"{figure} -> ready elsewhere", "s", max(plain), median=1.5, p99=3)
        week.figures.add(f"{figure}: CPUs busy meanwhile", "%", busy)
        week.failovers.append({"how": figure, "node": node.name, "workloads": len(plain),
                               "seconds": round(max(plain), 3), "busy_percent": round(busy)})
    if leased := [at - loss.began for name, at in ready.items() if name in LEASED]:
        week.figures.add("node lost -> leased work ready elsewhere", "s", max(leased))
    return f"{node}, {len(ready)} workloads moved"


def kill(week: Week) -> str:
    return lose_worker(week, False, "node killed")


def power_cut(week: Week) -> str:
    return lose_worker(week, True, "power cut")


def sick_node(week: Week) -> str:
    """Fills the disk of the emptiest worker, and cuts the power of another worker. The power cut comes either before
    or after the NodeUnhealthy alert.
    """
    sick, since = week.draw_worker(), time.time()
    heal(week, lose(week, [sick]))
    week.clear_faults()
    week.settle()
    victim = week.draw([node for node in week.hosts_of() if node is not sick])
    sick.fill_disk()
    if week.random.random() < 0.5:
        week.await_alerts("NodeUnhealthy", [sick], since)
    loss = lose(week, [victim])
    if plain := [at - loss.began for name, at in heal(week, loss).items() if name not in LEASED]:
        week.figures.add("power cut beside a sick node -> ready elsewhere", "s", max(plain), max=3)
    week.await_alerts("NodeUnhealthy", [sick], since)
    return f"{victim} dies, {sick} is sick"


def stoppable_coordinator(week: Week) -> Node:
    fleet = week.fleet
    if fleet.leader.long_lived:
        hand_over(week, other_master(week))
    return fleet.leader


def other_master(week: Week) -> Node:
    """Draws a master that is neither the coordinator nor long-lived."""
    return week.draw([master for master in week.fleet.masters if master is not week.fleet.leader])


def hand_over(week: Week, successor: Node) -> None:
    fleet = week.fleet
    fleet.ask("POST", "/v1/masters/transfer", {"name": successor.name})
    fleet.until(f"{successor} to lead", lambda: fleet.coordinator() is not successor and f"{fleet.leader} does")


def coordinator_lost(week: Week) -> str:
    """Cuts the power of the coordinator and of a worker, so that the next coordinator has instances to move."""
    nodes = [stoppable_coordinator(week), week.draw_worker()]
    loss = lose(week, nodes)
    week.await_alerts("NodeFailed", nodes, loss.began)
    heal(week, loss)
    return summarize(nodes)


def agent_killed(week: Week) -> str:
    """Kills a worker's agent and starts it again. The instances keep running, and the new agent adopts them."""
    node = week.draw_worker()
    loss = week.begin_loss([node])
    node.end(signal.SIGKILL)
    node.start()
    heal(week, loss)
    return node.name


def masters_stall(week: Week) -> str:
    """Repeatedly freezes a majority of the masters, as an overloaded host would. No request may fail because of
    that.
    """
    lengths = [week.random.uniform(0.3, 4) for _ in range(6)]
    for seconds in lengths:
        nodes = week.random.sample(week.fleet.masters, 3)
        week.faults.update(node.name for node in nodes)
        try:
            for node in nodes:
                node.freeze(True)
            pause(seconds)
        finally:
            for node in nodes:
                node.freeze(False)
    return f"{len(lengths)} times, {sum(lengths):.0f} s in all"


def cut_off(week: Week, nodes: Sequence[Node], ports: list[str]) -> None:
    loss = week.begin_loss(nodes)
    week.fleet.sever(ports)
    for node in nodes:
        node.cut_off = True
    week.await_alerts("NodeFailed", nodes, loss.began)
    heal(week, loss)


def partition(week: Week) -> str:
    """Cuts off a node with leased work, and half of the time the coordinator too. Both keep running."""
    nodes = [week.draw(week.hosts_of(*LEASED))] + [week.fleet.leader] * week.random.randrange(2)
    cut_off(week, nodes, [node.port for node in nodes])
    return summarize(nodes)


def zone_cut_off(week: Week) -> str:
    zone = week.random.choice(ZONES)
    cut_off(week, [node for node in week.fleet.nodes if node.zone == zone], [f"line-{zone}"])
    return f"zone {zone}"


def zone_lost(week: Week) -> str:
    zone = week.random.choice(sorted(set(ZONES) - {node.zone for node in week.fleet.nodes if node.long_lived}))
    nodes = [node for node in week.fleet.nodes if node.zone == zone]
    loss = lose(week, nodes)
    week.await_alerts("NodeFailed", nodes, loss.began)
    if ready := heal(week, loss):
        week.figures.add("zone lost -> all ready", "s", max(ready.values()) - loss.began)
    return f"zone {zone}, {len(ready)} workloads moved"


def draw_share(week: Week, percent: int) -> list[Node]:
    """Draws workers that run instances, as many as `percent` of all nodes. The mass-failure brake ignores empty
    nodes.

    One instance of each service is spared, because nothing is replaced while the brake is engaged.
    """
    count = math.ceil(len(week.fleet.nodes) * percent / 100)
    if sum(not node.long_lived for node in week.hosts_of()) < count + len(SERVICES):
        week.rebalance()
    spared = [week.random.choice(week.hosts_of(name)) for name in SERVICES]
    return week.random.sample([node for node in week.hosts_of() if not node.long_lived and node not in spared], count)


def confirm_group_is_off(week: Week, lost: Sequence[Node]) -> None:
    """If all members of the group are lost, does what `muster node forget` does for the active member's node. muster
    activates no other member until the operator confirms in this way that the node is off.
    """
    members = [one for one in week.workloads[GROUP]["instances"] if not one["lost"]]
    if not all(week.fleet.named[one["node"]] in lost for one in members):
        return
    node = next(one["node"] for one in members if one["standing"] == "active")
    week.fleet.until(f"{GROUP} to name {node}", lambda: f"`muster node forget {node}`" not in (
        week.fleet.get_once(f"/v1/workloads/{GROUP}").get("waiting") or "") and "it does not")
    week.fleet.ask("DELETE", f"/v1/nodes/{node}")
    print(f"    all members of {GROUP} were lost: {node} is forgotten", flush=True)


def many_lost(week: Week) -> str:
    nodes = draw_share(week, 30)
    loss = lose(week, nodes)
    week.await_alerts("NodeFailed", nodes, loss.began)
    confirm_group_is_off(week, nodes)
    if ready := heal(week, loss):
        week.figures.add("30 % lost -> all ready", "s", max(ready.values()) - loss.began, max=10)
    return f"{len(nodes)} workers, {len(ready)} workloads moved"


def brake(week: Week) -> str:
    fleet, nodes = week.fleet, draw_share(week, 45)
    loss = lose(week, nodes)
    fleet.until("the brake", lambda: not fleet.get_once("/v1/brake")["engaged"] and "it is not engaged")
    week.figures.add("45 % lost -> brake engaged", "s", time.time() - loss.began)
    fleet.until("BrakeEngaged to be sent", lambda: not week.alert_log.since(loss.began, "BrakeEngaged") and "it is not")
    fleet.until("all verdicts", lambda: summarize(one["name"] for one in fleet.get_once("/v1/nodes")["nodes"]
                                                  if one["state"] == "alive" and fleet.named[one["name"]] in nodes))
    released = time.time()
    done = fleet.leader.muster("--address", f"https://{fleet.leader.address}:{HTTP}", "--ca",
                               f"{machines.DISK}/muster/identity/ca.pem", "--token-file", str(fleet.token_file),
                               "brake", "release")
    if done.returncode:
        raise Stuck(f"muster brake release ends with {done.returncode}: {done.stderr.strip()}")
    confirm_group_is_off(week, nodes)
    ready = heal(week, loss)
    if held := [at for at in ready.values() if at > released]:
        week.figures.add("45 % lost: brake released -> all ready", "s", max(held) - released, max=10)
    return f"{len(nodes)} workers, {len(ready)} workloads moved, {len(held)} of them after the release"


def receiver_down(week: Week) -> str:
    """Fails a node while the receiver is down. The alert must be delivered when the receiver is back."""
    node, asked = week.draw_worker(), len(week.receiver.requests)
    week.receiver.refuse(10 ** 9)
    loss = lose(week, [node])
    heal(week, loss)
    week.fleet.until("three tries", lambda: sum(
        b"NodeFailed" in one.body for one in week.receiver.requests[asked:]) < 3 and "there were fewer")
    week.receiver.refuse(0)
    week.await_alerts("NodeFailed", [node], loss.began)
    return node.name


def master_replaced(week: Week) -> str:
    """Loses a master together with its disk. A new machine joins under the same name."""
    fleet, node = week.fleet, week.draw(week.fleet.masters)
    loss = lose(week, [node])
    week.await_alerts("NodeFailed", [node], loss.began)
    heal(week, loss)
    fleet.ask("DELETE", f"/v1/masters/{node}")
    try:
        fleet.ask("POST", f"/v1/nodes/{node}/revoke")
    except Stuck as stuck:  # the run cannot continue without its fifth master
        week.verdicts.add(stuck.promise, [f"right after the master was removed: {stuck}"])
        fleet.until(f"{node} to be revoked", lambda: not fleet.api.ask(
            fleet.coordinator(), "POST", f"/v1/nodes/{node}/revoke"))
    fleet.wipe(node)
    fleet.boot([node])
    fleet.join_master(node)
    return node.name


def blackout(week: Week) -> str:
    """Cuts the power of all nodes, and then starts them all at once."""
    fleet = week.fleet
    loss = lose(week, fleet.nodes)
    fleet.boot(fleet.nodes)
    week.start_at_once(fleet.nodes, "all start at once")
    heal(week, loss)
    return "all nodes"
