"""The acts of routine maintenance. No node is lost in these acts, so no request may fail."""
import pathlib
import signal
import time
from typing import Callable, Sequence

import settled
from failure_acts import hand_over, other_master
from agents import Node
from api import HttpError, Api
from catalogue import GROUP, LEASED, SERVICES
from fleet_cluster import summarize
from reused import pause
from verdicts import Stuck, Violated
from week import Week

QUIET = 10  # seconds
WRONG_FILE = 78
CA_ROTATIONS_MAX = 8  # the most CA rotations that muster allows within a certificate's lifetime


def quiet(week: Week) -> str:
    """Does nothing, so that the idle resource usage can be measured."""
    pause(QUIET)
    return f"{QUIET} s"


def roll_out(week: Week, specs: list[dict[str, object]], outcome: str) -> None:
    week.apply(specs)
    for name in [str(spec["name"]) for spec in specs]:
        revision = week.workloads[name]["revision"]

        def complaint() -> str:
            now = week.fleet.get_once(f"/v1/workloads/{name}")
            if now["revision"] > revision and now["rollout"]["state"] == outcome:
                return ""
            return f"revision {now['revision']}: {now['rollout']}"
        week.fleet.until(f"{name} to be {outcome}", complaint)


def deploy(week: Week) -> str:
    """Rolls out a change to one service, one leased workload and a twentieth of the small workloads."""
    small = [name for name in week.specs if name not in (*SERVICES, *LEASED)]
    names = [week.random.choice(SERVICES), week.random.choice(LEASED), *week.random.sample(small, len(small) // 20)]
    old = {one["instance"] for name, one in week.instances() if name in names}
    for name in names:
        week.specs[name]["env"] = {"VERSION": str(time.time())}
    roll_out(week, [week.specs[name] for name in names], "done")
    week.settle()
    if stayed := summarize(name for name, one in week.instances() if one["instance"] in old):
        raise Stuck(f"the rollout is done, but old instances still run: {stayed}")
    return f"{names[0]}, {names[1]} and {len(names) - 2} small ones"


def deploy_bad(week: Week) -> str:
    spec = week.specs[week.random.choice(SERVICES)]
    how, words = week.random.choice([("ends at once", ["--wrong"]), ("is never ready", ["--ready-after-ms", "999999"])])
    began = time.time()
    roll_out(week, [{**spec, "command": spec["command"] + words, "env": {"VERSION": str(time.time())},
                     "update": {**spec["update"], "deadline": "5s"}}], "reverted")
    week.fleet.until("RolloutReverted", lambda: not week.alert_log.since(began, "RolloutReverted") and "it is not sent")
    spec["env"] = {"VERSION": str(time.time())}  # the corrected revision, which resolves RolloutReverted
    roll_out(week, [spec], "done")
    return f"{spec['name']} {how}"


def drain(week: Week) -> str:
    """A member of the group keeps data, so it must wait for the node, and start there again after the drain."""
    fleet, node = week.fleet, week.draw_worker()
    members = int(node in week.hosts_of(GROUP))
    fleet.ask("POST", f"/v1/nodes/{node}/drain", {"deadline": "1h"})
    week.wanted[GROUP] -= members
    try:
        fleet.until(f"{node} to be empty", lambda: summarize(
            name for name, workload in settled.read_workloads(fleet).items()
            if any(one["node"] == node.name for one in workload["instances"])), 0.5)
        week.settle()
    finally:
        week.wanted[GROUP] += members
        fleet.ask("POST", f"/v1/nodes/{node}/uncordon")
    if not members:
        return node.name
    week.settle()
    if node not in week.hosts_of(GROUP):
        raise Violated("converges", f"the member of {GROUP} has not returned to {node}")
    return f"{node}, with a member of {GROUP}"


def reboot(week: Week) -> str:
    """Shuts a node down cleanly: its agent leaves the cluster, after its instances have moved to other nodes."""
    node = week.random.choice([week.draw_worker(), week.draw_worker(), week.draw(week.fleet.masters)])
    week.traffic.withdraw([node])
    node.end(signal.SIGINT)
    week.fleet.kill([node], silently=True)
    week.settle()
    return node.name


def rebalance(week: Week) -> str:
    """Rebalances the instances, because nodes that were lost come back empty."""
    week.rebalance()
    return str(week.fleet.ask("GET", "/v1/rebalance")["last"])


def disk_full(week: Week) -> str:
    """Fills the disks of a worker and a master, and waits for the DiskFull alerts of both."""
    nodes, since = [week.draw_worker(), week.random.choice([week.fleet.leader, *week.fleet.masters])], time.time()
    for node in nodes:
        node.fill_disk()
    week.await_alerts("DiskFull", nodes, since)
    week.serve()
    return summarize(nodes)


def clock_off(week: Week) -> str:
    """Runs a deployment while two clocks are wrong, and then corrects both. One is on a node with leased work. The
    other is on a master, which may be the coordinator.
    """
    nodes = [week.draw(week.hosts_of(*LEASED)), other_master(week)]
    seconds, leads = week.random.choice([-1200, 1200, 7200, 86400]), week.random.random() < 0.5
    try:
        for node in nodes:
            node.environment = {"LD_PRELOAD": str(week.programs.other_clock), "OTHER_CLOCK_SECONDS": str(seconds)}
            week.fleet.restart(node)
        week.settle()
        if leads:
            hand_over(week, nodes[1])
        deploy(week)
    finally:
        for node in nodes:
            node.environment = {}
            if node.agent:
                week.fleet.restart(node)
    return f"{summarize(nodes)} by {seconds} s" + (f", and {nodes[1]} leads" if leads else "")


def rotate(week: Week, path: str, file: str, parts: Callable[[str], list[str]]) -> None:
    """Starts a rotation, and waits until `file` in each node's identity directory has exactly one entry, a new one."""
    fleet = week.fleet
    old = set(parts((fleet.leader.identity / file).read_text()))
    fleet.ask("POST", path)

    def behind() -> str:
        held = {node: parts((node.identity / file).read_text()) for node in fleet.nodes}
        return summarize(fleet.get_once("/v1/rotations")["rotations"]) or \
            summarize(node for node, entries in held.items() if len(entries) != 1 or entries[0] in old)
    # a node renews its certificate at most once a minute
    fleet.until(f"a new {file} on every node", behind, 0.5, longer=60)


def rotate_authority(week: Week) -> str:
    try:
        rotate(week, "/v1/ca/rotate", "ca.pem", lambda text: [one.strip() for one in text.split("-----BEGIN")[1:]])
    except Stuck as refusal:
        if week.ca_rotations < CA_ROTATIONS_MAX or "could not follow" not in str(refusal):
            raise
        return f"refused after {week.ca_rotations} changes"
    week.ca_rotations += 1
    week.monitoring.copy_ca_file()
    week.monitoring.await_scrapes()
    return "all nodes"


def rotate_gossip_key(week: Week) -> str:
    rotate(week, "/v1/keyring/rotate", "keyring", str.split)
    return "all nodes"


def revoke_token(week: Week) -> str:
    """Gives Prometheus a new token and revokes its old one. Every agent must accept the old token before the
    revocation, and refuse it afterwards.
    """
    fleet, old = week.fleet, week.monitoring.token
    holder = Api(old["token"])

    def accepts(node: Node) -> bool:
        try:
            return bool(holder.get(node, "/v1/self")["authenticated"])
        except HttpError as answer:
            if answer.status not in (401, 429):
                raise
            return False
    fleet.until("all to accept the token", lambda: summarize(node for node in fleet.nodes if not accepts(node)))
    week.monitoring.token = week.monitoring.new_token()
    fleet.ask("DELETE", f"/v1/tokens/{old['id']}")
    fleet.until("all to refuse the token", lambda: summarize(node for node in fleet.nodes if accepts(node)))
    week.monitoring.await_scrapes()
    return old["id"]


def wrong_configuration(week: Week) -> str:
    """Gives a worker an invalid configuration file, which both a reload and a start must refuse. The file is fixed
    before the other nodes stop waiting for the agent.
    """
    node = week.draw_worker()
    good = node.config.read_text()

    def refuses(*words: str) -> None:
        done = node.muster(*words, "--config", str(node.config))
        if done.returncode != WRONG_FILE or "probe_interval" not in done.stdout + done.stderr:
            raise Stuck(f"{node}: muster {words[0]} with a wrong file ends with {done.returncode}: {done.stderr}")
    try:
        node.config.write_text(good + "membership: {probe_interval: soon}\n")
        refuses("reload")
        week.serve()
        node.end(signal.SIGUSR1)
        refuses("agent")
    finally:
        node.config.write_text(good)
    return node.name


def change_binary(week: Week, nodes: Sequence[Node], binary: pathlib.Path, figure: str) -> None:
    """Restarts the nodes with `binary`, one at a time, as the manual describes. The coordinator hands over before
    its restart, and the alert about the handover is silenced.
    """
    fleet, began = week.fleet, time.time()
    before = {(one["instance"], one["pid"]) for _, one in week.instances()}
    for node in nodes:
        if node.master:
            week.settle()
        if node is fleet.leader:
            fleet.ask("POST", "/v1/silences", {"duration": "2m", "matchers": [
                {"label": "alertname", "op": "==", "value": "CoordinatorChanged"}]})
            hand_over(week, other_master(week))
        node.binary = binary
        fleet.restart(node)
    week.settle()
    week.serve()
    restarted = before - {(one["instance"], one["pid"]) for _, one in week.instances()}
    alerts = week.alert_log.since(began)
    if restarted or alerts:
        print(f"    {figure}: instances restarted: {sorted(one for one, _ in restarted)}; alerts: {summarize(alerts)}")
    week.figures.add(f"{figure}: instances restarted", "", len(restarted), max=0)
    week.figures.add(f"{figure}: alerts", "", len(alerts), max=0)
    week.figures.add(f"{figure}: failed requests", "",
                     sum(one.ended >= began for one in week.traffic.failures.copy()), max=0)


def upgrade(week: Week) -> str:
    fleet = week.fleet
    masters = sorted(fleet.masters, key=lambda master: master is fleet.leader)
    change_binary(week, masters + week.random.sample(fleet.workers, len(fleet.workers)), week.programs.muster,
                  "rolling upgrade")
    return "all nodes"


def workers_back(week: Week) -> str:
    """Downgrades a fifth of the workers to the last release, runs a deployment, and upgrades them again."""
    stoppable = [node for node in week.fleet.workers if not node.long_lived]
    nodes = week.random.sample(stoppable, len(week.fleet.workers) // 5)
    change_binary(week, nodes, week.programs.before or week.programs.muster, "workers back and forth")
    deploy(week)
    change_binary(week, nodes, week.programs.muster, "workers back and forth")
    return summarize(nodes)
