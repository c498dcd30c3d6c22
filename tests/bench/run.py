#!/usr/bin/python3
"""Measures what muster promises. Without a name: a part of failover, coordinator, idle and adoption.

By name only: failover measures work and addresses that move, against keepalived and Pacemaker, as root, in 50
minutes; membership against serf, in 45; masters against etcd, in 25; metrics against node_exporter, in 5; health
probes, restarts, units and an upgrade, in 10; alerts against Alertmanager, in 15; discovery against
unbound, dnsmasq, nginx and HAProxy, as root, in 10; config against etcd, in 5; rollouts, with scaling and jobs,
against cron, as root, in 20; page against netdata, as root, in 15 and an hour; availability against keepalived,
Patroni, systemd and Nomad, as root, in three hours; checks against blackbox_exporter, in 4 minutes; scale with 500 to
5,000 light agents, in 5; nomad against Nomad, as root, in 10.
"""
import argparse
import importlib
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent / "e2e")]

import alerts  # noqa: E402
import availability  # noqa: E402
import checks  # noqa: E402
import cluster as harness  # noqa: E402
import config  # noqa: E402
import discovery  # noqa: E402
import failover  # noqa: E402
import health  # noqa: E402
import large_cluster  # noqa: E402
import masters  # noqa: E402
import membership  # noqa: E402
import metrics  # noqa: E402
import nomad  # noqa: E402
import page  # noqa: E402
import private_net  # noqa: E402
import recovery  # noqa: E402
import rollouts  # noqa: E402
from figures import Figures  # noqa: E402

NAMES = ("failover", "coordinator", "idle", "adoption")
MODES = {"failover": failover.MODES, "health": health.MODES, "membership": membership.MODES, "masters": masters.MODES,
         "metrics": metrics.MODES, "alerts": alerts.MODES, "discovery": discovery.MODES, "config": config.MODES,
         "rollouts": rollouts.MODES, "page": page.MODES, "availability": availability.MODES, "checks": checks.MODES,
         "scale": large_cluster.MODES, "nomad": nomad.MODES}


def say(text):
    print(text, file=sys.stderr, flush=True)


def listed(convert, allowed, what):
    """The type of an argument that is a list with commas, of values that `allowed` takes."""
    def parse(text):
        try:
            values = [convert(item) for item in text.split(",")]
        except ValueError:
            values = []
        if not values or not all(allowed(value) for value in values):
            raise argparse.ArgumentTypeError(f"{text!r}: expected {what}, with commas between")
        return values
    return parse


def modes_of(options):
    if options.no_peers:
        return recovery.WITHOUT_PEERS
    return failover.ON_SYSTEMD if options.systemd else MODES.get(options.name, {})


def parse_options():
    parser = argparse.ArgumentParser(prog="./run bench", description=__doc__)
    parser.add_argument("--binaries", help="where muster and muster-hello lie")
    parser.add_argument("name", nargs="?", choices=list(dict.fromkeys((*NAMES, *MODES))))
    parser.add_argument("--trials", type=int, help="default: 20; failover, rollouts: 50; membership, masters, page: as "
                        "each mode needs; metrics: scrapes of each, 500; page's hour: minutes; scale: 1; nomad: 3")
    parser.add_argument("--json", metavar="FILE", help="also write the figures there")
    parser.add_argument("--nodes", type=listed(int, lambda n: 3 <= n <= 200, "numbers of 3 to 200"),
                        help="membership: how many agents, such as 5,16")
    parser.add_argument("--only", metavar="MODE,...",
                        type=listed(str, lambda mode: any(mode in modes for modes in
                                                          (*MODES.values(), failover.ON_SYSTEMD)), "modes"),
                        help="; ".join(f"{name}: of {', '.join(modes)}" for name, modes in MODES.items()))
    parser.add_argument("--plain", action="store_true", help="masters: without TLS, both systems")
    parser.add_argument("--systemd", action="store_true",
                        help="failover: on nodes with a real systemd and the shipped units, without peers")
    parser.add_argument("--no-peers", action="store_true",
                        help=f"availability: only muster, in the modes {', '.join(recovery.WITHOUT_PEERS)}")
    options = parser.parse_args()
    if options.trials is not None and options.trials < 1:
        parser.error("--trials: at least 1")
    if options.systemd and options.name != "failover":
        parser.error("--systemd is for failover")
    if options.no_peers and options.name != "availability":
        parser.error("--no-peers is for availability")
    modes = modes_of(options)
    if not set(options.only or []) <= set(modes):
        parser.error(f"--only: {options.name} has the modes {', '.join(modes) or '(none)'}")
    if options.nodes and options.name != "membership":
        parser.error("--nodes is for membership")
    if options.plain and options.name != "masters":
        parser.error("--plain is for masters")
    return options


def measure(options):
    """(the figures, what ended them early or None)"""
    if options.name == "membership":
        return membership.measure(say, options.trials, options.nodes, options.only)
    if options.name == "masters":
        return masters.measure(say, options.trials, options.only, not options.plain)
    if options.name == "metrics":
        return metrics.measure(say, options.trials, options.only)
    figures = Figures()
    usual = {"failover": 50, "rollouts": 50, "page": None, "scale": 1, "nomad": 3}
    trials = options.trials or usual.get(options.name, 20)
    if options.name == "page":
        private_net.enter(say)
    if options.name == "nomad" and not private_net.enter(say):
        return figures, "Nomad is only run in a network namespace of its own"
    if options.name in MODES:
        modes = modes_of(options)
        parts = [modes[mode] for mode in options.only or modes]
    else:
        parts = [importlib.import_module(name).run for name in ([options.name] if options.name else NAMES)]
    try:
        for part in parts:
            part(figures, trials, say)
    except (harness.Failure, harness.Broken) as problem:
        return figures, problem
    return figures, None


def main():
    options = parse_options()
    if options.binaries:
        harness.use_binaries(options.binaries)
    figures, broken = measure(options)
    print(figures.table())
    if broken:
        say(f"bench: {broken}")
    elif options.json:
        figures.write(options.json)
    return 1 if broken or figures.missed() else 0


if __name__ == "__main__":
    sys.exit(main())
