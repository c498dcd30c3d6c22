"""What people see of a cluster: a pager, the public status page and a client. outage_judge.py judges it."""
import contextlib
import json
import re
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import cluster as harness
import lan
import outage_judge
from outage_judge import Evidence, PagerEvent, Request, Span, Subject, Verdict
from receiver import Receiver

STATUS_PORT = 7949
STATUS_PAGE = f"status_page: {{listen: '0.0.0.0:{STATUS_PORT}'}}\n"  # a line for muster.yaml
LATE = 20.0  # seconds by which a notification, the status page or the record may follow the last request


def clock(at: float) -> str:
    return f"{time.strftime('%T', time.gmtime(at))}.{int(at % 1 * 10)}"


def subjects_in(text: str) -> frozenset[str]:
    """Returns the check, or else the workload, or else the node of each alert in a notification's default text."""
    found = set()
    for line in re.findall(r"(?m)^.*\balertname=.*$", text):
        labels = dict(re.findall(r"(\w+)=(\S+)", line))
        found.update([labels[name] for name in ("check", "workload", "node") if name in labels][:1])
    return frozenset(found)


class Pager(Receiver):
    """A mock of PagerDuty's Events API on the bridge of a Lan."""

    def __init__(self) -> None:
        super().__init__(lan.OWN)
        self.configs = {"pagerduty_configs": [{"routing_key": "key", "url": f"{self.root}/enqueue"}]}

    def events(self) -> list[PagerEvent]:
        found = []
        for request in self.at("/enqueue"):
            body = json.loads(request.body)
            alerts = body["payload"]["custom_details"]["alerts"]
            found.append(PagerEvent(request.at, body["event_action"], body["dedup_key"], subjects_in(alerts),
                                    f"{body['payload']['summary']}\n{alerts}"))
        return found

    def incidents(self) -> dict[str, list[str]]:
        """Returns the actions of each incident, oldest first."""
        found: dict[str, list[str]] = {}
        for event in self.events():
            found.setdefault(event.incident, []).append(event.action)
        return found

    def describe(self) -> str:
        return "".join(f"{clock(one.at)} {one.action} {one.incident[:8]} ({' '.join(sorted(one.subjects))}) "
                       f"{one.text.splitlines()[0]}\n" for one in self.events())


class StatusPage(harness.Background):
    """Reads the public status page of a node every second."""

    def __init__(self, address: str) -> None:
        super().__init__(self.run)
        self.address, self.samples = address, list[tuple[float, dict[str, str]]]()

    def run(self) -> None:
        while not self.ended.wait(1):
            with contextlib.suppress(OSError):
                page = harness.request(self.address, "GET", "/", port=STATUS_PORT).body.decode()
                states = re.findall(r'<h3>([^<]*)</h3><span class="state \w+">([^<]*)<', page)
                self.samples.append((time.time(), dict(states)))

    def shown(self, name: str) -> list[tuple[float, str]]:
        return [(at, states[name]) for at, states in list(self.samples) if name in states]


def answers(address: str, port: int, path: str = "/", host: str | None = None) -> bool:
    try:
        return bool(harness.request(address, "GET", path, port=port, timeout=1,
                                    headers={"Host": host} if host else None).status == 200)
    except OSError:
        return False


class Client(harness.Background):
    """Calls `ask` four times a second, unless it is paused. `ask` returns whether it got a good answer."""

    def __init__(self, ask: Callable[[], bool]) -> None:
        super().__init__(self.run)
        self.ask, self.requests, self.is_paused = ask, list[Request](), False

    def run(self) -> None:
        while not self.ended.wait(0.25):
            if not self.is_paused:
                self.requests.append(Request(time.time(), not self.ask()))

    def is_served(self) -> bool:
        return bool(self.requests) and not self.requests[-1].failed

    def failed_s(self) -> float:
        return outage_judge.length(outage_judge.failures(list(self.requests)))


class OnCall(contextlib.ExitStack):
    """Watches a Lan. The muster.yaml of `node` must have STATUS_PAGE, and a route must lead to `pager.configs`."""

    def __init__(self, cluster: Any, node: str) -> None:
        super().__init__()
        self.cluster, self.passing_since = cluster, dict[str, float]()
        self.pager: Pager = self.enter_context(Pager())
        self.page: StatusPage = self.enter_context(StatusPage(cluster.nodes[node].address))

    def route_everything(self, builtin_rules: bool = False, **configs: object) -> None:
        """Applies an alerting configuration whose default route leads to the pager, and to `configs`."""
        document = json.dumps({"builtin_rules": builtin_rules, "route": {"receiver": "on-call"},
                               "receivers": [{"name": "on-call", **self.pager.configs, **configs}]})

        def accepted() -> bool:
            answer = harness.request(self.page.address, "PUT", "/v1/alerts/document", document, timeout=10)
            if answer.status != 200:
                raise harness.Failure(answer.body.decode())
            return True
        self.cluster.wait_for(accepted, "the alerting configuration to be accepted", 30, 0.25)

    def wait_first_pass(self, check: str) -> None:
        """Call this before the check's fault. Its uptime counts from its first result."""
        def since() -> float | None:
            record = self.cluster.get(f"/v1/checks/{check}")
            return record["since_ms"] / 1000 if record["state"] == "passing" else None
        self.passing_since[check] = self.cluster.wait_for(since, f"{check} to pass", 30, 0.1)

    def recorded(self, subject: Subject, requests: Sequence[Request]) -> list[Span]:
        """The API lists no outages of a check. Its uptime gives their length, which counts from the first request."""
        record = self.cluster.wait_for(lambda: self.cluster.get(f"/v1/{subject.kind}/{subject.name}"),
                                       f"the record of {subject.name}", 30, 0.25)
        if subject.kind == "checks":
            down = (1 - record["uptime_24h"]) * (time.time() - self.passing_since[subject.name])
            return [(requests[0].sent, requests[0].sent + down)]
        return [(one["start_ms"] / 1000, one["start_ms"] / 1000 + one["seconds"]) for one in record["outages"]]

    def evidence(self, subject: Subject, requests: Sequence[Request]) -> Evidence:
        return Evidence(requests, self.pager.events(), self.page.shown(subject.name),
                        self.recorded(subject, requests))

    def judge(self, requests: Mapping[Subject, Sequence[Request]]) -> dict[str, Verdict]:
        """Judges the requests so far. While a verdict has problems, it waits for evidence that is late."""
        until_now = {subject: list(sent) for subject, sent in requests.items()}
        deadline = time.monotonic() + LATE * harness.SCALE
        while True:
            verdicts = {subject.name: outage_judge.judge(subject, self.evidence(subject, sent))
                        for subject, sent in until_now.items()}
            if time.monotonic() > deadline or not any(one.problems for one in verdicts.values()):
                return verdicts
            harness.pause(1)

    def describe(self, requests: Mapping[Subject, Sequence[Request]]) -> str:
        """Returns the evidence as text, with times in UTC."""
        def spans(found: Sequence[Span]) -> str:
            shown = ", ".join(f"{clock(begin)} for {end - begin:.1f} s" for begin, end in found[:20])
            return (shown or "never") + (f", and {len(found) - 20} more" if len(found) > 20 else "")
        text = f"pager:\n{self.pager.describe()}"
        for subject, sent in requests.items():
            shown = self.page.shown(subject.name)
            changes = [f"{clock(at)} {state}" for (at, state), (_, before) in zip(shown, [(0.0, ""), *shown])
                       if state != before]
            text += (f"{subject.name}:\n  client failed: {spans(outage_judge.failures(list(sent)))}\n"
                     f"  recorded: {spans(self.recorded(subject, sent))}\n  status page: {', '.join(changes)}\n")
        return text
