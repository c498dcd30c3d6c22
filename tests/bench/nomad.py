"""./run bench nomad: muster and Nomad start the same instances on three workers, and then lose one worker.

Each system also has three servers. Every instance creates a file when it starts, and the times of these files are
measured. The benchmark runs in a network namespace with only loopback. Nomad's lookups of clouds, Consul, Vault
and updates are disabled.
"""
import functools
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time

import cluster as harness
import peers

INSTANCES = 90
CAP = 180.0
REST = 12.0  # seconds before each step, because a newly started Nomad gives its clients extra time for heartbeats
PORT = 4646
FAST_HEARTBEATS = {"heartbeat_grace": "1s", "min_heartbeat_ttl": "1s"}
FINGERPRINTS_OFF = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"


def script(folder, node_variable):
    return f'mktemp "{folder}/${node_variable}.XXXXXX" >/dev/null; exec sleep 1h'


class Muster:
    def __init__(self):
        self.cluster = harness.Cluster(masters=3, workers=3, label="bench")

    def start(self):
        self.cluster.start().wait_whole()

    def deploy(self, folder):
        self.cluster.apply(json.dumps({"name": "app", "replicas": INSTANCES, "constraints": ["role == worker"],
                                       "command": ["/bin/sh", "-c", script(folder, "MUSTER_NODE")]}))

    def kill(self, name):
        return self.cluster.kill_node(name)[1]

    def close(self):
        self.cluster.close()


class Nomad:
    """A Nomad cluster whose servers are n1 to n3.

    Each agent has its own PID namespace, so that one signal kills the agent and all its tasks.
    """
    interface = "lo"

    def __init__(self, **server):
        self.server, self.agents = server, {}
        network = harness.free_network()
        self.addresses = {f"n{i}": f"{network}{i}" for i in range(1, 7)}
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-bench-nomad-"))
        self.directory.chmod(0o755)

    def settings(self, name):
        address, servers = self.addresses[name], list(self.addresses.values())[:3]
        common = {"name": name, "data_dir": str(self.directory / name), "bind_addr": address,
                  "advertise": dict.fromkeys(("http", "rpc", "serf"), address), "disable_update_check": True,
                  "consul": dict.fromkeys(("auto_advertise", "server_auto_join", "client_auto_join"), False)}
        if address in servers:
            return {**common, "server": {"enabled": True, "bootstrap_expect": 3, **self.server,
                                         "server_join": {"retry_join": servers, "retry_interval": "1s"}}}
        options = {"fingerprint.denylist": FINGERPRINTS_OFF, "driver.allowlist": "raw_exec"}
        return {**common, "plugin": {"raw_exec": {"config": {"enabled": True}}},
                "client": {"enabled": True, "servers": servers, "network_interface": self.interface,
                           "options": options, "cpu_total_compute": 100_000}}

    def ask(self, method, path, body=None):
        answer = harness.request(self.addresses["n1"], method, path, body and json.dumps(body), PORT, timeout=20)
        if answer.status != 200:
            raise harness.Failure(f"Nomad: {path}: {answer.status} {answer.body[:200]!r}")
        return json.loads(answer.body)

    def command(self, name, file):
        return [*peers.BOUND, "unshare", "--pid", "--mount-proc", "--kill-child",
                os.environ["MUSTER_NOMAD"], "agent", "-config", file]

    def start(self):
        for name in self.addresses:
            file = self.directory / f"{name}.json"
            file.write_text(json.dumps(self.settings(name)))
            with open(file.with_suffix(".log"), "wb") as log:
                self.agents[name] = subprocess.Popen(self.command(name, file), stdout=log, stderr=log)
        harness.wait_for(lambda: [one["Status"] for one in self.ask("GET", "/v1/nodes")] == 3 * ["ready"],
                         "Nomad's clients", CAP, 0.2, lambda: (self.directory / "n4.log").read_text()[-2000:])

    def deploy(self, folder):
        task = {"Name": "app", "Driver": "raw_exec", "Env": {"NODE": "${node.unique.name}"},
                "Config": {"command": "/bin/sh", "args": ["-c", script(folder, "NODE")]},
                "Resources": {"CPU": 10, "MemoryMB": 10}, "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1}}
        group = {"Name": "app", "Count": INSTANCES, "EphemeralDisk": {"SizeMB": 10}, "Tasks": [task]}
        self.ask("POST", "/v1/jobs", {"Job": {"ID": "app", "Type": "service", "TaskGroups": [group],
                                              "Spreads": [{"Attribute": "${node.unique.name}", "Weight": 100}]}})

    def kill(self, name):
        at = time.time()
        self.agents[name].kill()
        return at

    def close(self):
        for agent in self.agents.values():
            agent.kill()
            agent.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


def starts(folder, count):
    """Waits until `count` instances have started, and returns their start times."""
    harness.wait_for(lambda: len(os.listdir(folder)) >= count, f"{count} starts", CAP, 0.05)
    return sorted(file.stat().st_mtime for file in folder.iterdir())


def trial(system, folder, add):
    system.start()
    peers.steady(REST)
    began = time.time()
    system.deploy(folder)
    add(f"{INSTANCES} instances run", starts(folder, INSTANCES)[-1] - began)
    peers.steady(REST)
    lost = len(list(folder.glob("n6.*")))
    if not lost:
        raise harness.Broken("no instance ran on n6")
    killed = system.kill("n6")
    moved = starts(folder, INSTANCES + lost)[INSTANCES:]
    add("worker killed: first moved", moved[0] - killed)
    add("worker killed: all moved", moved[-1] - killed)


def measure(name, make, figures, trials, say):
    def add(what, seconds):
        say(f"{name}: {what}: {seconds:.2f} s")
        figures.add(f"{name}: {what}", "s", seconds)
    for _ in range(trials):
        system = make()
        with tempfile.TemporaryDirectory(prefix="muster-bench-starts-") as folder:
            os.chmod(folder, 0o777)
            try:
                trial(system, pathlib.Path(folder), add)
            finally:
                system.close()


SYSTEMS = {"muster": Muster, "nomad": Nomad, "nomad-tuned": functools.partial(Nomad, **FAST_HEARTBEATS)}
MODES = {name: functools.partial(measure, name, make) for name, make in SYSTEMS.items()}
