"""Measures how soon a changed key or service reaches the config files of instances, and what the change costs."""
import collections
import json
import os
import pathlib
import re
import subprocess
import time

import cluster as harness
import idle
import peers
from configured import variables
from discovery import thousand_sessions
from services import backend, wait_listed

SIZE = 64 * 1024


def put_template(cluster, text):
    (cluster.directory / "conf").write_text(text)
    cluster.muster("config", "put", "app", cluster.directory / "conf").check_returncode()


def everywhere(*constraints):
    return json.dumps({"name": "app", "on": "every node", "constraints": constraints, "command": ["/bin/sleep", "1h"],
                       "files": {"conf": {"template": "app/conf"}}, "onFileChange": "none"})


def sent_by(node):
    """Returns, by process id, the bytes that other processes have received on their streams to the node."""
    output = subprocess.check_output(["ss", "-tinpHO", "state", "established", "dst", f"{node.address}:{harness.RPC}"],
                                     text=True)
    sent = collections.Counter()
    for pid, count in re.findall(r"pid=(\d+),.* bytes_received:(\d+)", output):
        sent[int(pid)] += int(count)
    return sent


def last_of(process):
    while "last" not in (line := json.loads(process.stdout.readline())):
        pass
    return line["last"]


def key(figures, trials, _):
    """Measures how soon a changed key reaches 1,000 agents, and compares that with 1,000 watchers of etcd.

    muster-load simulates the agents, so they write no files. n4 is a real agent without an instance.
    """
    with harness.Cluster(3, 1, label="key") as cluster, peers.Etcd() as etcd:
        cluster.start().wait_whole().muster("kv", "put", "large", "none").check_returncode()
        leader = etcd.start().settled()
        put_template(cluster, "{{key large}}")
        watchers = subprocess.Popen([*peers.BOUND, cluster.binary.with_name("muster-load-grpc"), "--watch", "large",
                                     "--target", etcd.target(leader), "--in-flight", "1000"], stdout=subprocess.PIPE)
        with watchers, thousand_sessions(cluster, "--watch", "large") as agents:
            try:
                cluster.apply(everywhere("role != master", "role != worker"))
                last_of(agents)
                last_of(watchers)
                for _ in range(5 * trials):
                    put_in_turn(figures, cluster, agents, lambda value: etcd.post(
                        leader, "/v3/kv/put", {"key": peers.encoded("large"), "value": peers.encoded(value)}, 30),
                        watchers)
            finally:
                watchers.kill()


def put_in_turn(figures, cluster, agents, put_to_etcd, watchers):
    coordinator, value = cluster.nodes[cluster.coordinator()], os.urandom(SIZE // 2).hex()
    harness.pause(0.3)  # so that each change is sent at once, and is not batched with the previous one
    before, began = sent_by(coordinator), time.monotonic()
    harness.request(coordinator.address, "PUT", "/v1/kv/large", value, timeout=30)
    own = last_of(agents) - began
    after = sent_by(coordinator)
    used, other = ((after[pid] - before[pid]) / SIZE for pid in (agents.pid, cluster.nodes["n4"].agent.pid))
    if cluster.nodes["n4"].agent.pid not in after or used < 1000:
        raise harness.Broken("ss does not show all streams")
    figures.add("64 KiB, last of 1,000 agents", "s", own, p99=1)
    figures.add("bytes sent, of size x nodes", "ratio", used / 1000, max=1.1)
    figures.add("bytes to a node without an instance, of size", "ratio", other, max=0.01)
    harness.pause(0.3)
    began = time.monotonic()
    put_to_etcd(value)
    theirs = last_of(watchers) - began
    figures.add("64 KiB, last of etcd's 1,000 watchers", "s", theirs)
    figures.add("against etcd", "ratio", own / theirs, median=1)


def kill(figures, trials, _):
    """Kills each of the five nodes in turn, including the masters and the coordinator."""
    with harness.Cluster(label="files") as cluster:
        cluster.start().wait_whole().apply(backend(cluster, replicas=None, on="every node"))
        wait_listed(cluster, "web", 5)
        put_template(cluster, "{{#service web}}{{address}} {{/service web}}")
        cluster.apply(everywhere())

        def files():
            return {one.node: pathlib.Path(variables(one.pid)["MUSTER_FILES"]) / "conf"
                    for one in cluster.processes("app")}
        for trial in range(trials):
            cluster.wait_for(lambda: [len(path.read_text().split()) for path in files().values()] == [5] * 5,
                             "five files of five", 30, 0.1)
            harness.pause(2 + 0.037 * trial)  # varies the time of the kill between two pings
            victim = cluster.nodes[f"n{trial % 5 + 1}"]
            others = [path for node, path in files().items() if node != victim.name]
            began, _ = cluster.kill_node(victim.name)
            cluster.wait_for(lambda: all(victim.address not in path.read_text().split() for path in others),
                             "its address to be gone", 30, 0.005)
            figures.add("a node is killed -> gone from all files", "s", time.monotonic() - began, median=1.2, max=2)
            cluster.start(victim.name).wait_whole(30)


def template(figures, *_):
    program = harness.binary("muster", "MUSTER_BINARY").with_name("bench_template")
    for instances, aim in ((1000, {"median": 5}), (10_000, {})):
        for took in subprocess.check_output([program, str(instances)]).split():
            figures.add(f"a template with {instances:,} instances", "ms", float(took), **aim)


MODES = {"key": key, "kill": kill, "template": template, "idle": idle.run}
