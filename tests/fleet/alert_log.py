"""Verifies that each alert is notified once, from the notifications that the receiver has accepted.

Delivery is at least once. A repeat with the Idempotency-Key of the first notification is counted, but is no
violation, because a receiver drops it. A repeat with another key would page somebody twice.
"""
import dataclasses
from typing import Any

from verdicts import clock

Notification = tuple[float, dict[str, str], Any]  # unix seconds, headers, body
LINGERING = "CoordinatorChanged"  # an alert that resolves automatically after a minute


@dataclasses.dataclass
class Alert:
    labels: dict[str, str]
    notified_at: float
    keys: dict[str, set[str]] = dataclasses.field(default_factory=dict)  # the idempotency keys seen for each status

    @property
    def name(self) -> str:
        return self.labels["alertname"]

    def __str__(self) -> str:
        about = " ".join(self.labels[label] for label in ("alertname", "node", "workload") if label in self.labels)
        return f"{about} (first sent at {clock(self.notified_at)})"


class AlertLog:
    def __init__(self, notifications: list[Notification]) -> None:
        self.notifications, self.read = notifications, 0  # the receiver keeps appending to this list
        self.alerts: dict[tuple[str, str], Alert] = {}
        self.wrong: list[str] = []
        self.repeats = 0

    def all(self) -> list[Alert]:
        for at, headers, body in self.notifications[self.read:]:
            self.read += 1
            for one in body["alerts"]:
                alert = self.alerts.setdefault((one["fingerprint"], one["startsAt"]), Alert(one["labels"], at))
                self.note(alert, one["status"], headers["Idempotency-Key"], at)
        return list(self.alerts.values())

    def note(self, alert: Alert, status: str, key: str, at: float) -> None:
        keys = alert.keys.setdefault(status, set())
        if key in keys:
            self.repeats += 1
        elif keys:
            self.wrong.append(f"{alert} was sent as {status} again at {clock(at)}, with another key")
        keys.add(key)

    def since(self, moment: float, name: str = "") -> list[Alert]:
        return [one for one in self.all()
                if one.notified_at >= moment and "firing" in one.keys and name in ("", one.name)]

    def missing(self, name: str, nodes: list[str], moment: float) -> list[str]:
        notified = {one.labels.get("node") for one in self.since(moment, name)}
        return [f"no {name} of {node}" for node in nodes if node not in notified]

    def unresolved(self, now: float) -> list[Alert]:
        return [one for one in self.all() if "resolved" not in one.keys and
                not (one.name == LINGERING and now < one.notified_at + 90)]

    def check(self) -> list[str]:
        self.all()
        wrong, self.wrong = self.wrong, []
        return wrong
