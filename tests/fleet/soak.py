"""The soak test, `./run fleet --only churn`: checks that nothing piles up while a cluster keeps changing."""
import json
import pathlib
import time
from typing import Optional

import levels
import usage
from agents import Node
from churn import MARK, Churn
from fleet_cluster import summarize
from reused import pause
from verdicts import Violated, clock
from week import Programs, log_findings

MINUTES = 60
ROUND_SECONDS = 8
SAMPLE_SECONDS = 120
IDLE_SECONDS = 20
IDLE_SAMPLES_MAX = 4  # at the end; a value that has not returned by then has grown


class Soak:
    def __init__(self, directory: pathlib.Path, programs: Programs) -> None:
        self.churn = Churn(directory, programs.muster, programs.hello)
        self.fleet = self.churn.fleet
        self.samples: list[dict[str, object]] = []

    def metrics(self, node: Node) -> str:
        return self.fleet.api.fetch(node, "GET", "/metrics").decode()

    def read_levels(self) -> levels.Levels:
        found: levels.Levels = {}
        self.fleet.until("a sample", lambda: found.update(
            {node.name: levels.sample(node, self.metrics(node)) for node in self.churn.lasting}))
        return found

    def note(self, title: str, found: levels.Levels) -> None:
        self.samples.append({"at": clock(time.time()), "title": title, "rounds": self.churn.rounds, "levels": found})
        print(f"{clock(time.time())} {title}, after {self.churn.rounds} rounds\n{levels.table(found)}", flush=True)

    def play(self, seconds: float) -> None:
        began = sampled = time.monotonic()
        while (now := time.monotonic()) < began + seconds:
            self.churn.play_round()
            if now >= sampled + SAMPLE_SECONDS:
                sampled = now
                self.note("during the churn", self.read_levels())
            pause(max(0.0, now + ROUND_SECONDS - time.monotonic()))

    def come_to_rest(self, coordinator: Node) -> None:
        self.churn.return_to_first_state()
        if self.fleet.ask("GET", "/v1/status")["coordinator"] != coordinator.name:
            self.fleet.ask("POST", "/v1/masters/transfer", {"name": coordinator.name})
        self.fleet.until("the series of deleted things to go", lambda: summarize(
            f"{node}: {line}" for node in self.churn.lasting for line in self.metrics(node).splitlines()
            if MARK in line), 5, longer=90)

    def idle_levels(self, title: str) -> levels.Levels:
        agents = {node.name: node.agent.pid for node in self.churn.lasting if node.agent}
        before = {name: usage.read_process(pid) for name, pid in agents.items()}
        pause(IDLE_SECONDS)
        after = {name: usage.read_process(pid) for name, pid in agents.items()}
        found = self.read_levels()
        for name, (age, cpu_seconds, _, _) in after.items():
            found[name][levels.IDLE_CPU] = 100 * (cpu_seconds - before[name][1]) / (age - before[name][0])
        self.churn.echo()
        self.note(title, found)
        return found

    def growth(self, minutes: float) -> list[str]:
        """Plays the whole test. Returns the values that have not come back."""
        self.churn.begin()
        coordinator = self.fleet.leader
        self.play(60 * minutes / 6)
        self.come_to_rest(coordinator)
        first = self.idle_levels("at rest after the first sixth")
        self.play(60 * minutes * 5 / 6)
        self.come_to_rest(coordinator)
        lowest: levels.Levels = {}
        for _ in range(IDLE_SAMPLES_MAX):
            lowest = {node: {name: min(value, lowest.get(node, level).get(name, 0)) for name, value in level.items()}
                      for node, level in self.idle_levels("at rest at the end").items()}
            if not any(levels.grown(first, lowest)):
                break
        return list(levels.grown(first, lowest))


def run(directory: pathlib.Path, programs: Programs, minutes: float, report: Optional[pathlib.Path]) -> bool:
    """Returns True if the test has passed. No agent runs afterwards."""
    soak, violations = Soak(directory, programs), ["the run was broken off"]
    try:
        violations = soak.growth(minutes)
    except Violated as violated:
        violations = [str(violated)]
    finally:
        for node in soak.fleet.nodes:
            if node.log.exists():
                violations += log_findings(node.name, node.log.read_text(errors="replace"))
            node.agent = None
        soak.fleet.kill([node for node in soak.fleet.nodes if node.powered], silently=False)
        for path in filter(None, (report, directory / "report.json")):
            path.write_text(json.dumps({"samples": soak.samples, "violations": violations}, indent=1) + "\n")
    print("\n".join(f"VIOLATED {text}" for text in violations) or
          f"kept     every value is back within 20 % or under its bound, after {soak.churn.rounds} rounds")
    return not violations
