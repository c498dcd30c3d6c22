"""Lists the guarantees, and records how often each was checked and what violated it."""
import collections
import dataclasses
import time

PROMISES = {
    "requests": "each request is answered, except for up to 10 s after nodes are lost",
    "exclusive": "no exclusive instance, active member or floating IP exists twice",
    "writes": "no acknowledged write is lost, and no refused write is applied",
    "alerts": "each alert is sent once as firing and once as resolved",
    "converges": "each act does what the manual says, and the cluster recovers afterwards",
    "agents": "no agent crashes",
}


class Violated(Exception):
    """A guarantee was violated in a way that stops the act."""

    def __init__(self, promise: str, text: str) -> None:
        super().__init__(text)
        self.promise = promise


class Stuck(Violated):
    """An expected state was not reached."""

    def __init__(self, text: str) -> None:
        super().__init__("converges", text)


@dataclasses.dataclass
class Violation:
    promise: str
    act: str
    at: str
    text: str


def clock(unix: float) -> str:
    """Formats a time as the agents' logs do."""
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
