"""Measures the agents' resource usage and its growth. Samples are read from /proc after each recovery from an act."""
import collections
import dataclasses
import os
import pathlib
import time
from typing import Iterable, Iterator, Sequence

from agents import Node
from reused import Figures

WARM = 15 * 60  # seconds after an agent's start in which its usage may grow
FULL = 30 * 60  # by this age, a master's decision log has reached its size limit
SPAN = 5 * 60  # the minimum time between two samples that are compared
MIB = 1 << 20


@dataclasses.dataclass
class Sample:
    agent: tuple[str, int]  # the node's name, and the value of Node.starts
    leads: bool
    instances: int
    age: float
    cpu_seconds: float  # seconds
    memory: int
    threads: int
    descriptors: int
    disk: int


def read_process(pid: int) -> tuple[float, float, int, int]:
    """Returns the process's age and CPU time in seconds, its resident bytes and its number of threads."""
    words, ticks = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split(), os.sysconf("SC_CLK_TCK")
    field = dict(enumerate(map(int, words[1:]), 4))  # numbered as in proc(5)
    return (time.clock_gettime(time.CLOCK_BOOTTIME) - field[22] / ticks, (field[14] + field[15]) / ticks,
            field[24] * os.sysconf("SC_PAGE_SIZE"), field[20])


def share(pid: int) -> float:
    """Returns the process's average usage since its start, in percent of one CPU."""
    age, cpu_seconds, _, _ = read_process(pid)
    return 100 * cpu_seconds / age


def sample(node: Node, leads: bool, instances: int) -> Sample:
    node.require_running()
    assert node.agent
    return Sample((node.name, node.starts), leads, instances, *read_process(node.agent.pid),
                  len(os.listdir(f"/proc/{node.agent.pid}/fd")), node.disk_used())


def comparable(samples: Iterable[Sample], warm: float) -> Iterator[tuple[Sample, Sample]]:
    """Yields, for each agent, the two samples that are furthest apart and have the same role and number of
    instances. Samples from before the age `warm` are ignored.
    """
    alike = collections.defaultdict(list)
    for one in samples:
        if one.age >= warm:
            alike[one.agent, one.leads, one.instances].append(one)
    longest = {row[0].agent: row for row in sorted(alike.values(), key=lambda row: row[-1].age - row[0].age)}
    return ((row[0], row[-1]) for row in longest.values() if row[-1].age - row[0].age >= SPAN)


def add_growth(figures: Figures, samples: Sequence[Sample]) -> None:
    for first, last in comparable(samples, FULL):
        figures.add("growth: memory after 30 minutes", "%", 100 * (last.memory / first.memory - 1), max=10)
    for first, last in comparable(samples, WARM):
        figures.add("growth: between samples", "min", (last.age - first.age) / 60)
        figures.add("growth: memory", "%", 100 * (last.memory / first.memory - 1), max=5)
        figures.add("growth: descriptors", "", last.descriptors - first.descriptors, max=0)
        figures.add("growth: disk", "MiB", (last.disk - first.disk) / MIB)


def add_round(figures: Figures, before: Iterable[Sample], now: Iterable[Sample], quiet: bool) -> dict[str, int]:
    """Adds the samples to the figures. Returns the percent of one CPU that the coordinator, and all agents together,
    have used since `before`.

    CPU usage counts only for agents that are the same process, in the same role, in both samples.
    """
    earlier = {(one.agent, one.leads): one for one in before}
    shares: dict[str, float] = collections.defaultdict(float)
    for one in now:
        figures.add("agent: threads", "", one.threads, max=40)
        figures.add("agent: disk", "MiB", one.disk / MIB)
        if one.leads:
            figures.add("coordinator: memory", "MiB", one.memory / MIB, max=150)
        else:
            figures.add("other agents: memory", "MiB", one.memory / MIB)
        if last := earlier.get((one.agent, one.leads)):
            used = 100 * (one.cpu_seconds - last.cpu_seconds) / (one.age - last.age)
            shares["agents"] += used
            if one.leads:
                shares["coordinator"] = used
                figures.add(f"coordinator: CPU, {'quiet' if quiet else 'in acts'}", "% core", used, median=20)
            elif quiet:
                figures.add("other agents: CPU, quiet", "% core", used)
    return {who: round(used) for who, used in shares.items()}
