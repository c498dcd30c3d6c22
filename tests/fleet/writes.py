"""Verifies that acknowledged writes are kept. Writes new keys continuously, through each master and edge node."""
import base64
import collections
import itertools
import threading
import time
from typing import Sequence

from agents import Node
from api import HttpError, Api
from fleet_cluster import Fleet

EVERY = 0.1
KEPT_FOR = 5  # a key is verified after each of this many acts, and then deleted so that the state does not grow
ACKNOWLEDGED, REFUSED, UNKNOWN = "acknowledged", "refused", "of unknown outcome"
OUTCOMES = {502: f"{UNKNOWN} (502)", 503: REFUSED, 504: UNKNOWN}


def judge(outcomes: dict[str, str], found: dict[str, str]) -> list[str]:
    """Returns the violations among the keys found. The expected value of each key is its name."""
    wrong = []
    for key, outcome in outcomes.items():
        if outcome == ACKNOWLEDGED and key not in found:
            wrong.append(f"{key} was acknowledged and is not there")
        elif outcome == REFUSED and key in found:
            wrong.append(f"{key} was refused with 503 and is there")
        elif found.get(key, key) != key:
            wrong.append(f"{key} has the value {found[key]!r}")
    return wrong


class Writer(threading.Thread):
    """Writes keys, also through nodes that are cut off. Those must not acknowledge a write that the others never
    get.
    """

    def __init__(self, nodes: Sequence[Node], token: str) -> None:
        super().__init__(name="writer", daemon=True)
        self.nodes, self.api = nodes, Api(token, timeout=1.5)
        self.batch = 0
        self.outcomes: dict[int, dict[str, str]] = collections.defaultdict(dict)
        self.counts: collections.Counter[str] = collections.Counter()
        self.odd: list[str] = []
        self.reported: set[str] = set()
        self.last_acknowledged = 0.0

    def run(self) -> None:
        for number, node in enumerate(itertools.cycle(self.nodes)):
            if node.agent:
                batch, began = self.batch, time.time()
                key = f"fleet/{batch}/{number}-through-{node}"
                outcome = self.outcomes[batch][key] = self.write(node, key)
                self.counts[outcome] += 1
                if outcome == ACKNOWLEDGED:
                    self.last_acknowledged = began
            time.sleep(EVERY)

    def write(self, node: Node, key: str) -> str:
        try:
            self.api.ask(node, "PUT", f"/v1/kv/{key}", key)
        except HttpError as answer:
            if answer.status not in OUTCOMES:
                self.odd.append(f"a write got an answer that no fault explains: {answer}")
            return OUTCOMES.get(answer.status, UNKNOWN)
        except OSError:
            return UNKNOWN
        return ACKNOWLEDGED

    def check(self, fleet: Fleet) -> list[str]:
        self.batch += 1
        outcomes = {key: outcome for batch in list(self.outcomes.values()) for key, outcome in batch.copy().items()}
        found, start = {}, ""
        while True:
            page = fleet.ask("GET", f"/v1/kv?prefix=fleet/&limit=500{start}")
            found.update({one["key"]: base64.b64decode(one["value_base64"]).decode() for one in page["keys"]})
            if not page.get("next"):
                break
            start = f"&from={page['next']}"
        if self.outcomes.pop(self.batch - KEPT_FOR, None):
            fleet.ask("DELETE", f"/v1/kv?prefix=fleet/{self.batch - KEPT_FOR}/")
        unreported = [text for text in judge(outcomes, found) + self.odd if text not in self.reported]
        self.reported.update(unreported)
        return unreported
