"""What is promised, how often was each promise looked at, and what broke one?"""
import collections
import dataclasses
import time

PROMISES = {
    "requests": "each request is answered, but for 10 s at most after nodes are lost",
    "exclusive": "no exclusive instance, active member or floating IP is there twice",
    "writes": "no acknowledged write is lost, and no refused one is done",
    "alerts": "each alert is told once, and so is its end",
    "converges": "each act does what the manual says, and afterwards all is whole",
    "agents": "no agent crashes",
}


class Violated(Exception):
    """A promise is broken so that the act cannot go on."""

    def __init__(self, promise: str, text: str) -> None:
        super().__init__(text)
        self.promise = promise


class Stuck(Violated):
    """What must come about has not."""

    def __init__(self, text: str) -> None:
        super().__init__("converges", text)


@dataclasses.dataclass
class Violation:
    promise: str
    act: str
    at: str
    text: str


def clock(unix: float) -> str:
    """As in the agents' logs."""
    return time.strftime("%H:%M:%S", time.gmtime(unix)) + f".{int(unix % 1 * 1000):03}Z"


class Verdicts:
    def __init__(self) -> None:
        self.act = "forming"
        self.violations: list[Violation] = []
        self.seen: dict[str, collections.Counter[str]] = {promise: collections.Counter() for promise in PROMISES}

    def add(self, promise: str, texts: list[str]) -> None:
        for number, text in enumerate(texts):
            self.violations.append(Violation(promise, self.act, clock(time.time()), text))
            if number < 5:
                print(f"    VIOLATED {promise}: {text}", flush=True)
        if len(texts) > 5:
            print(f"    VIOLATED {promise}: {len(texts) - 5} times more", flush=True)
