"""What do thousands of probes cost one agent, and how soon does it act on what it sees?"""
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
from test_busy import Judging

COPIES = 2500  # with two probes each
WATCH = 60  # seconds
BACK_OFF = 0.2

# Says when it answered with 500, and when it was told to end.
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
    """What 2,500 copies with two probes each cost, beside one with none."""
    def measured(copies, seconds):
        text = subprocess.run([harness.binary("bench_probes", "MUSTER_BENCH_PROBES"), str(copies), str(seconds)],
                              capture_output=True, text=True, check=True).stdout
        say(f"{2 * copies} probes: " + ", ".join(text.splitlines()))
        return {what: float(number) for number, what in re.findall(r"^([\d.]+) (.*)$", text, re.MULTILINE)}
    none, all_of_them = measured(0, 5), measured(COPIES, WATCH)
    figures.add("probes_cpu", "% core", all_of_them["% of a core"], max=10)
    figures.add("probes_memory", "MiB", all_of_them["MiB resident"] - none["MiB resident"], max=20)
    figures.add("probes_late", "ms", all_of_them["ms late at worst"], max=50)
    figures.add("probes_not_passed", "count", all_of_them.get("failure", 0) + all_of_them.get("error", 0), max=0)


def agent_with_copies(probes):
    """Percent of a core for an agent that runs COPIES real ones, and is their coordinator, too."""
    with one_node() as cluster:
        cluster.start().wait_whole(30)
        cluster.apply(cluster.spec("asked", replicas=1, port=8080, readiness=None, liveness=None))
        for part in range(5):
            cluster.apply(json.dumps({"name": f"many-{part}", "replicas": COPIES // 5, "command": ["sleep", "1d"],
                                      **probes}))
            cluster.wait_for(lambda part=part: cluster.workload(f"many-{part}")["ready"] == COPIES // 5,
                             "its copies", 120, 1)
        pid = cluster.nodes["n1"].agent.pid
        before = processor_seconds(pid)
        harness.pause(WATCH)  # what is measured is what happens in this time
        return (processor_seconds(pid) - before) * 100 / WATCH


def whole_agent(figures, _trials, say):
    """The same probes on a whole agent, and that agent without them."""
    probe = {"httpGet": {"path": "/healthz", "port": 8080}}
    without, whole = agent_with_copies({}), agent_with_copies({"liveness": probe, "readiness": probe})
    say(f"{COPIES} copies: {without:.1f} % without probes, {whole:.1f} % with them")
    figures.add("probes_whole_agent_cpu", "% core", whole, max=10)
    figures.add("probes_whole_agent_added_cpu", "% core", whole - without, max=10)


def stress(figures, _trials, say):
    """Twenty healthy copies with an impatient liveness probe, beside `stress-ng --cpu 4 --vm 2` for a minute."""
    with one_node(Judging) as cluster:
        cluster.start().wait_whole(30)
        probe = {"httpGet": {"path": "/healthz"}, "periodSeconds": 0.5, "timeoutSeconds": 0.1, "failureThreshold": 2}
        names = [f"web-{number}" for number in range(20)]
        for port, name in enumerate(names, 8100):
            cluster.apply(cluster.spec(name, replicas=1, port=port, liveness=probe))
        cluster.wait_for(lambda: all(cluster.settled(name) for name in names), "the copies", 60, 0.2)

        def pids():
            return {copy["pid"] for name in names for copy in cluster.instances(name)}
        before = pids()
        subprocess.run(["stress-ng", "--quiet", "--cpu", "4", "--vm", "2", "--timeout", str(WATCH)],
                       cwd=cluster.directory, check=True)
        figures.add("stress_healthy_killed", "count", len(before - pids()), max=0)
        say(f"stress: {len(before)} copies")


def restarts(figures, trials, say):
    """From kill -9, less the back-off, until the next process writes the time."""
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
            (process,) = cluster.wait_for(begun, "the copy to run", 20)
            at = time.time()
            harness.send(process.pid, signal.SIGKILL)
            cluster.wait_for(lambda count=trial + 2: len(stamps.read_text().split()) == count, "the next one", 20)
            took = float(stamps.read_text().split()[-1]) - at - BACK_OFF
            figures.add("killed_to_started_beyond_back_off", "s", took, p99=0.05)
        say(f"restarts: {trials}")


def monit(figures, trials, say):
    """The same of monit at its shortest cycle, a second."""
    with tempfile.TemporaryDirectory(prefix="muster-monit-") as name:
        stamps, pid, start, control = (pathlib.Path(name, file) for file in ("stamps", "pid", "start", "monitrc"))
        stamps.touch()
        # With a parent that reaps it at once, which not every first process of a machine does.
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
                    harness.pause(1 + random.random())  # at any moment of a cycle after that of its start
                    at = time.time()
                    harness.send(int(pid.read_text()), signal.SIGKILL)
                    figures.add("monit_killed_to_started", "s", started(trial + 1) - at)
            finally:
                peer.kill()
                if pid.exists():
                    harness.send(int(pid.read_text()), signal.SIGKILL)
        say("monit: done")


def verdicts(figures, trials, say):
    """From the answer that is one too many until the process is told to end."""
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
        said = words()
        for (before, answered), (what, ended) in zip(said, said[1:]):
            if (before, what) == ("failed", "ended"):
                figures.add("last_failure_to_signal", "ms", (ended - answered) * 1000, p99=10)
        say(f"verdicts: {trials}")


MODES = {"probes": probes, "restarts": restarts, "monit": monit, "verdicts": verdicts, "units": drivers.units,
         "unit-kill": drivers.unit_kill, "upgrade": drivers.upgrade, "scopes": drivers.scopes, "agent": whole_agent,
         "stress": stress}
