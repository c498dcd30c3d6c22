"""Measures on nodes with a real systemd: the cost of units, how soon an exit is known, and the effect of an upgrade."""
import time

import cluster as harness
import real_podman
import systemd_nodes
from idle import processor_seconds

UNITS = 1000
EACH = 50  # workloads of each driver
SETTLE, WATCH = 3, 30  # seconds
VICTIM = {"name": "victim", "driver": "systemd", "unit": "idle@victim.service"}
DRIVERS = {"process": {"command": ["/usr/bin/sleep", "infinity"]},
           "systemd": {"command": ["/usr/bin/sleep", "infinity"]},
           "podman": {"image": real_podman.IMAGE, "command": ["busybox", "sleep", "86400"]}}


def kills(nodes, count, trials):
    """Yields the milliseconds from each kill -9 of VICTIM's process until the coordinator's API reports the exit."""
    for _ in range(trials):
        pid = dict(nodes.ready(count).values())["victim"]
        at = time.monotonic()
        nodes.kill(pid)
        nodes.await_end("victim", pid)
        yield (time.monotonic() - at) * 1000


def unit_kill(figures, trials, say):
    with systemd_nodes.booted() as nodes:
        nodes.apply(VICTIM)
        for took in kills(nodes, 1, trials):
            figures.add("unit_killed_to_known", "ms", took, p99=20)
        say(f"units killed: {trials}")


def scopes(figures, trials, say):
    """Measures the time from kill -9 until the next process runs in its own scope, minus the back-off."""
    with systemd_nodes.booted() as nodes:
        nodes.apply({"name": "brief", "command": ["sh", "-c", "echo $$ $(date +%s.%N) >>/run/stamps; exec sleep 1d"],
                     "restart": {"initialDelay": "100ms", "maxDelay": "100ms"}})
        stamps = nodes.proc / "1/root/run/stamps"

        def start(number):
            return harness.wait_for(lambda: stamps.exists() and stamps.read_text().splitlines()[number:],
                                    "its start", 20)[0].split()
        for trial in range(5 * trials):
            pid = int(start(trial)[0])
            at = time.time()
            nodes.kill(pid)
            figures.add("killed_to_started_in_scope", "s", float(start(trial + 1)[1]) - at - 0.1, p99=0.05)
        say(f"restarts in scopes: {5 * trials}")


def units(figures, trials, say):
    """Measures the cost of UNITS idle units.

    All CPU time of the agent counts. systemd and D-Bus are measured too, because requests by the agent would load
    them.
    """
    with systemd_nodes.booted() as nodes:
        at = time.monotonic()
        nodes.apply({"name": "idle", "driver": "systemd", "unit": "idle@.service", "replicas": UNITS - 1}, VICTIM)
        nodes.ready(UNITS)
        figures.add("units_applied_to_ready", "s", time.monotonic() - at)
        say(f"{UNITS} units run")
        pids = (nodes.main_pid("muster"), 1, nodes.main_pid("dbus"))
        harness.pause(SETTLE)
        before = [processor_seconds(pid, nodes.proc) for pid in pids]
        harness.pause(WATCH)  # the measurement period
        agent, *others = ((processor_seconds(pid, nodes.proc) - earlier) * 100 / WATCH
                          for pid, earlier in zip(pids, before))
        figures.add("units_agent_cpu", "% core", agent, max=1)
        figures.add("units_systemd_and_bus_cpu", "% core", sum(others))
        for took in kills(nodes, UNITS, trials):
            figures.add("units_one_killed_to_known", "ms", took)
        running = nodes.ready(UNITS)
        nodes.shell("systemctl daemon-reexec")
        figures.add("units_one_killed_after_reexec_to_known", "ms", next(kills(nodes, UNITS, 1)))
        changed = [name for name, _ in set(running.values()) - set(nodes.ready(UNITS).values()) if name != "victim"]
        figures.add("units_pids_changed_by_reexec", "count", len(changed), max=0)


def upgrade(figures, trials, say):
    """Upgrades as the package does: replaces the binary, then restarts the agent.

    The restart returns when the agent has registered the instances that it found. One extra instance of each
    driver is then killed, to show that the agent also watches the adopted instances.
    """
    with systemd_nodes.booted(podman=True) as nodes:
        workloads = [{"name": f"{driver}-{i:03}", "driver": driver, **keys}
                     for driver, keys in DRIVERS.items() for i in range(EACH + 1)]
        victims = [f"{driver}-{EACH:03}" for driver in DRIVERS]
        nodes.apply(*workloads)
        for trial in range(max(1, trials // 4)):
            before = dict(nodes.ready(len(workloads)).values())
            nodes.shell("cd /usr/bin; cp muster muster.new; sync muster.new; mv muster.new muster")
            at, adopted = map(float, nodes.shell("date +%s.%N; systemctl restart muster; date +%s.%N").split())
            figures.add("upgrade_to_adopted", "s", adopted - at, max=1)
            for name in victims:
                nodes.kill(before[name])
            for driver, name in zip(DRIVERS, victims):
                nodes.await_end(name, before.pop(name))
                figures.add(f"upgrade_to_first_end_known_{driver}", "s", time.time() - at)
            after = dict(nodes.ready(len(workloads)).values())
            changed = sum(after[name] != pid or not (nodes.proc / str(pid)).exists() for name, pid in before.items())
            figures.add("upgrade_pids_changed", "count", changed, max=0)
            say(f"upgrade {trial + 1}: {changed} of {len(before)} changed")
