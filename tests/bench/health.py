"""Measures what thousands of probes cost one agent, and how soon the agent reacts to a failure."""
import json
import pathlib
import random
import re
import signal
import subprocess
import tempfile
import time

import cluster as harness
import drivers
from idle import processor_seconds
from system import wait_for
from health_checks.test_busy import BusyAwareCluster

INSTANCES = 2500  # each has two probes
WATCH = 60  # seconds
BACK_OFF = 0.2

# A server that prints the time of each 500 response, and the time at which it gets SIGTERM.
FAILING = """
import http.server, os, signal, sys, time
def say(what):
    os.write(1, f"{what} {time.monotonic()}\\n".encode())
def end(*_):
    say("ended")
    os._exit(0)
class Failing(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(500)
        self.end_headers()
        say("failed")
    def log_message(self, *_):
        pass
signal.signal(signal.SIGTERM, end)
http.server.HTTPServer((os.environ["MUSTER_ADDRESS"], 8080), Failing).serve_forever()
"""


def one_node(kind=harness.Cluster):
    cluster = kind(masters=1, workers=0, label="bench")
    node = cluster.nodes["n1"]
    node.config.write_text(node.config.read_text() + "resources: {cpu: 100000, memory: 1TiB}\n")
    return cluster


def probes(figures, _trials, say):
    """Compares the cost of 2,500 instances, with two probes each, with a run that has no instances."""
    def measured(instances, seconds):
        text = subprocess.run([harness.binary("bench_probes", "MUSTER_BENCH_PROBES"), str(instances), str(seconds)],
                              capture_output=True, text=True, check=True).stdout
        say(f"{2 * instances} probes: " + ", ".join(text.splitlines()))
        return {what: float(number) for number, what in re.findall(r"^([\d.]+) (.*)$", text, re.MULTILINE)}
    none, all_of_them = measured(0, 5), measured(INSTANCES, WATCH)
    figures.add("probes_cpu", "% core", all_of_them["% of a core"], max=10)
    figures.add("probes_memory", "MiB", all_of_them["MiB resident"] - none["MiB resident"], max=20)
    figures.add("probes_late", "ms", all_of_them["ms late at worst"], max=50)
    figures.add("probes_not_passed", "count", all_of_them.get("failure", 0) + all_of_them.get("error", 0), max=0)


def agent_cpu_percent(probes):
    """Returns the CPU use, in percent of a core, of an agent that runs INSTANCES real instances and is also their
    coordinator.
    """
    with one_node() as cluster:
        cluster.start().wait_whole(30)
        cluster.apply(cluster.spec("asked", replicas=1, port=8080, readiness=None, liveness=None))
        for part in range(5):
            cluster.apply(json.dumps({"name": f"many-{part}", "replicas": INSTANCES // 5, "command": ["sleep", "1d"],
                                      **probes}))
            cluster.wait_for(lambda part=part: cluster.workload(f"many-{part}")["ready"] == INSTANCES // 5,
                             "its instances", 120, 1)
        pid = cluster.nodes["n1"].agent.pid
        before = processor_seconds(pid)
        harness.pause(WATCH)  # the measurement period
        return (processor_seconds(pid) - before) * 100 / WATCH


def whole_agent(figures, _trials, say):
    """Measures the CPU use of a real agent whose instances have two HTTP probes each, and of one without probes."""
    probe = {"httpGet": {"path": "/healthz", "port": 8080}}
    without, whole = agent_cpu_percent({}), agent_cpu_percent({"liveness": probe, "readiness": probe})
    say(f"{INSTANCES} instances: {without:.1f} % without probes, {whole:.1f} % with them")
    figures.add("probes_whole_agent_cpu", "% core", whole, max=10)
    figures.add("probes_whole_agent_added_cpu", "% core", whole - without, max=10)


def stress(figures, _trials, say):
    """Runs 20 healthy instances with a short liveness timeout for a minute, beside `stress-ng --cpu 4 --vm 2`."""
    with one_node(BusyAwareCluster) as cluster:
        cluster.start().wait_whole(30)
        probe = {"httpGet": {"path": "/healthz"}, "periodSeconds": 0.5, "timeoutSeconds": 0.1, "failureThreshold": 2}
        names = [f"web-{number}" for number in range(20)]
        for port, name in enumerate(names, 8100):
            cluster.apply(cluster.spec(name, replicas=1, port=port, liveness=probe))
        cluster.wait_for(lambda: all(cluster.settled(name) for name in names), "the instances", 60, 0.2)

        def pids():
            return {instance["pid"] for name in names for instance in cluster.instances(name)}
        before = pids()
        subprocess.run(["stress-ng", "--quiet", "--cpu", "4", "--vm", "2", "--timeout", str(WATCH)],
                       cwd=cluster.directory, check=True)
        figures.add("stress_healthy_killed", "count", len(before - pids()), max=0)
        say(f"stress: {len(before)} instances")


def restarts(figures, trials, say):
    """Measures the time from kill -9 until the next process runs, minus the back-off."""
    trials *= 5
    with one_node() as cluster:
        cluster.start().wait_whole(30)
        stamps = cluster.directory / "stamps"
        cluster.apply(cluster.spec(
            "brief", replicas=1, port=None, readiness=None, liveness=None, resources=None,
            command=["/bin/sh", "-c", f"date +%s.%N >>{stamps}; exec sleep infinity"],
            restart={"policy": "always", "initialDelay": f"{BACK_OFF * 1000:g}ms",
                     "maxDelay": f"{BACK_OFF * 1000:g}ms"}))
        for trial in range(trials):
            def begun(count=trial + 1):
                return len(stamps.read_text().split()) == count and cluster.processes("brief")
            (process,) = cluster.wait_for(begun, "the instance to run", 20)
            at = time.time()
            harness.send(process.pid, signal.SIGKILL)
            cluster.wait_for(lambda count=trial + 2: len(stamps.read_text().split()) == count, "the next one", 20)
            took = float(stamps.read_text().split()[-1]) - at - BACK_OFF
            figures.add("killed_to_started_beyond_back_off", "s", took, p99=0.05)
        say(f"restarts: {trials}")


def monit(figures, trials, say):
    """Measures the restart time of monit at its shortest cycle, one second."""
    with tempfile.TemporaryDirectory(prefix="muster-monit-") as name:
        stamps, pid, start, control = (pathlib.Path(name, file) for file in ("stamps", "pid", "start", "monitrc"))
        stamps.touch()
        # The process gets a parent that reaps it at once, because not every init process does.
        start.write_text(f"(sh -c 'echo $$ >{pid}; date +%s.%N >>{stamps}; exec sleep 60'; :) >/dev/null 2>&1 &\n")
        control.write_text("set daemon 1\n" + "".join(f"set {x}file {name}/own.{x}\n" for x in ("pid", "id", "state"))
                           + f'check process brief with pidfile {pid}\n  start program = "/bin/sh {start}"\n')
        control.chmod(0o600)

        def started(number):
            return float(wait_for(lambda: stamps.read_text().split()[number:], "monit to start it", 40)[0])
        with subprocess.Popen(["monit", "-I", "-c", control], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as peer:
            try:
                started(0)
                for trial in range(max(1, trials // 2)):
                    # at a random point of a cycle after the one that started the process
                    harness.pause(1 + random.random())
                    at = time.time()
                    harness.send(int(pid.read_text()), signal.SIGKILL)
                    figures.add("monit_killed_to_started", "s", started(trial + 1) - at)
            finally:
                peer.kill()
                if pid.exists():
                    harness.send(int(pid.read_text()), signal.SIGKILL)
        say("monit: done")


def verdicts(figures, trials, say):
    """Measures the time from the response that reaches the failure threshold until the process gets SIGTERM."""
    with one_node() as cluster:
        cluster.start().wait_whole(30)
        cluster.apply(cluster.spec(
            "failing", replicas=1, port=8080, readiness=None, resources=None,
            command=["/usr/bin/python3", "-u", "-c", FAILING],
            liveness={"httpGet": {}, "periodSeconds": 0.1, "failureThreshold": 3, "initialDelaySeconds": 1},
            restart={"policy": "always", "initialDelay": "100ms", "maxDelay": "100ms"}))
        logs = pathlib.Path(cluster.nodes["n1"].data) / "logs"

        def words():
            text = "".join(path.read_text() for path in logs.glob("*.log"))
            return [(what, float(at)) for what, at in re.findall(r"^(\w+) ([\d.]+)$", text, re.MULTILINE)]
        cluster.wait_for(lambda: sum(what == "ended" for what, _ in words()) >= trials, "the verdicts",
                         30 + 5 * trials, 0.5)
        entries = words()
        for (before, answered), (what, ended) in zip(entries, entries[1:]):
            if (before, what) == ("failed", "ended"):
                figures.add("last_failure_to_signal", "ms", (ended - answered) * 1000, p99=10)
        say(f"verdicts: {trials}")


MODES = {"probes": probes, "restarts": restarts, "monit": monit, "verdicts": verdicts, "units": drivers.units,
         "unit-kill": drivers.unit_kill, "upgrade": drivers.upgrade, "scopes": drivers.scopes, "agent": whole_agent,
         "stress": stress}
