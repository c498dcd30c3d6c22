"""Chooses the order of the acts and performs them. An act is one maintenance task or one failure.

A run starts with OPENING. The other acts then repeat in rounds, in an order that the seed shuffles for each
round.
"""
import itertools
import random
import time
from typing import Callable, Iterator, Sequence

import maintenance_acts as care
import failure_acts as loss
from reused import Load
from verdicts import Violated, clock
from week import Week

ACTS: dict[str, Callable[[Week], str]] = {act.__name__.replace("_", "-"): act for act in (
    care.upgrade, loss.blackout, care.quiet, care.deploy, care.deploy_bad, care.drain, care.reboot, care.rebalance,
    care.disk_full, care.clock_off, care.rotate_authority, care.rotate_gossip_key, care.revoke_token,
    care.wrong_configuration, care.workers_back, loss.kill, loss.power_cut, loss.coordinator_lost, loss.agent_killed,
    loss.partition, loss.zone_cut_off, loss.zone_lost, loss.many_lost, loss.brake, loss.receiver_down,
    loss.master_replaced, loss.masters_stall, loss.sick_node)}
OPENING = ("upgrade", "blackout")  # these acts stop every agent, so they run only once
OFTEN = ("kill", "kill", "power-cut", "deploy")  # extra acts in each round

Played = dict[str, object]


def draw(seed: int, only: Sequence[str]) -> Iterator[str]:
    if only:
        yield from itertools.cycle(only)
    yield from OPENING
    shuffling, deck = random.Random(seed), [*(name for name in ACTS if name not in OPENING), *OFTEN]
    while True:
        yield from shuffling.sample(deck, len(deck))


def forming(week: Week) -> str:
    week.begin()
    return f"{len(week.fleet.nodes)} nodes, {len(week.specs)} workloads"


def ending(week: Week) -> str:
    week.monitoring.await_scrapes()
    week.monitoring.await_histories()
    return "Prometheus scrapes every node, and each has its history"


def perform(week: Week, name: str, act: Callable[[Week], str], played: list[Played]) -> bool:
    """Performs one act. Returns False if the cluster has not recovered, because further acts would then prove
    nothing.
    """
    began, about, recovered, load = time.time(), "broken off", False, Load()
    shares: dict[str, int] = {}
    week.verdicts.act = f"{len(played)} {name}"
    print(f"{clock(began)} {week.verdicts.act}", flush=True)
    try:
        about = act(week)
    except Violated as violated:
        week.verdicts.add(violated.promise, [str(violated)])
        if act is forming:
            return False
    try:
        week.recover()
        shares = week.measure(quiet=act is care.quiet)
        week.verdicts.add("writes", week.writer.check(week.fleet))
        week.verdicts.seen["converges"]["recoveries"] += 1
        recovered = True
    except Violated as violated:
        week.verdicts.add(violated.promise, [str(violated)])
    week.judge(began)
    seconds, busy = round(time.time() - began, 1), round(load.percent())
    played.append({"act": name, "began": clock(began), "seconds": seconds, "about": about, "busy_percent": busy,
                   "percent_of_a_core": shares})
    print(f"    {about}; {'recovered' if recovered else 'NOT recovered'} after {seconds} s; CPUs {busy} % busy"
          + "".join(f", {who} {used} % of one" for who, used in shares.items()), flush=True)
    return recovered


def play(week: Week, seed: int, minutes: float, only: Sequence[str], played: list[Played]) -> None:
    if not perform(week, "forming", forming, played):
        return
    until = time.monotonic() + 60 * minutes
    for name in draw(seed, only):
        if time.monotonic() > until:
            break
        week.random.seed(f"{seed}/{len(played)}")
        if not perform(week, name, ACTS[name], played):
            return
    perform(week, "ending", ending, played)
