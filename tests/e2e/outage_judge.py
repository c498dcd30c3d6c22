"""Judges whether muster reported an outage correctly, by what a client outside the cluster saw.

If the client failed for more than 30 s in all, then:
- a person was notified, by an incident about the workload or check, or about its cause;
- no all-clear came while the client still failed;
- the public status page showed the outage;
- the recorded length is within 10 % or one probe period of the client's.

on_call.py collects the evidence. All times are Unix seconds.
"""
import bisect
import dataclasses
from collections.abc import Iterable, Iterator, Sequence

APPLIES_AFTER = 30.0  # seconds of failure
TOLERANCE = 0.1
PROBE_PERIOD = 10  # seconds; muster's default
# An all-clear may follow a success by this many seconds, even if the client fails again by then.
ALL_CLEAR_UNDER_WAY = 10.0
PAGE_AGE = 6.0  # seconds for which the status page may show an earlier state

Span = tuple[float, float]


@dataclasses.dataclass(frozen=True, order=True)
class Request:
    sent: float
    failed: bool  # the client got no good answer


@dataclasses.dataclass(frozen=True)
class PagerEvent:
    at: float
    action: str  # "trigger" or "resolve"
    incident: str
    subjects: frozenset[str]  # the workloads, checks and nodes that its alerts are about
    text: str = ""


@dataclasses.dataclass(frozen=True)
class Subject:
    """A workload or check. Its public name is its name."""
    name: str
    causes: frozenset[str] = frozenset()  # the nodes, workloads and checks whose failure may explain its own
    probe_period: float = PROBE_PERIOD
    kind: str = "workloads"  # or "checks", as in the API's paths
    is_observable: bool = True  # False: muster can only notify a person that it does not know the state


@dataclasses.dataclass(frozen=True)
class Evidence:
    requests: Sequence[Request]
    pager: Sequence[PagerEvent]
    shown: Sequence[tuple[float, str]]  # the time of each sample of the status page, and the subject's state on it
    recorded: Sequence[Span]  # an open outage ends at the time of reading


@dataclasses.dataclass(frozen=True)
class Verdict:
    applies: bool
    failed_s: float
    recorded_s: float
    problems: list[str]


def failures(requests: Iterable[Request]) -> list[Span]:
    """Returns the periods from a failed request to the next good one, or to the last request.

    An outage is a time in which most requests fail. So a failure does not count if most requests within half a second
    of it succeeded.
    """
    ordered, spans = sorted(requests), list[Span]()
    times = [one.sent for one in ordered]
    for one, following in zip(ordered, ordered[1:]):
        near = ordered[bisect.bisect_left(times, one.sent - 0.5):bisect.bisect_right(times, one.sent + 0.5)]
        if one.failed and 2 * sum(other.failed for other in near) >= len(near):
            begin = spans.pop()[0] if spans and spans[-1][1] == one.sent else one.sent
            spans.append((begin, following.sent))
    return spans


def length(spans: Iterable[Span]) -> float:
    return sum(max(0.0, end - begin) for begin, end in spans)


def is_about(event: PagerEvent, subject: Subject) -> bool:
    return not event.subjects.isdisjoint({subject.name, *subject.causes})


def all_clears(subject: Subject, pager: Iterable[PagerEvent]) -> Iterator[PagerEvent]:
    """Yields the end of each incident that has named the subject, and of the last open incident about a cause."""
    open_incidents: dict[str, frozenset[str]] = {}
    for event in pager:
        if event.action == "trigger" and is_about(event, subject):
            open_incidents[event.incident] = event.subjects | open_incidents.get(event.incident, frozenset())
        elif event.action == "resolve" and event.incident in open_incidents:
            if subject.name in open_incidents.pop(event.incident) or not open_incidents:
                yield event


def judge(subject: Subject, evidence: Evidence) -> Verdict:
    """Only the time between the first and the last request counts. Notifications and the page may come later."""
    spans, requests = failures(evidence.requests), sorted(evidence.requests)
    failed = length(spans)
    recorded = length((max(begin, requests[0].sent), min(end, requests[-1].sent))
                      for begin, end in evidence.recorded) if requests else 0.0
    if failed <= APPLIES_AFTER:
        return Verdict(False, round(failed, 1), round(recorded, 1), [])
    began, found = spans[0][0], []
    if not any(one.action == "trigger" and one.at >= began and is_about(one, subject) for one in evidence.pager):
        found.append("nobody was notified")
    notified = found.copy()
    found += [f"an all-clear came {one.at - began:.1f} s after the first failure, while it still failed"
              for one in all_clears(subject, evidence.pager)
              if any(begin + ALL_CLEAR_UNDER_WAY <= one.at < end for begin, end in spans)]
    if "Outage" not in (states := {state for at, state in evidence.shown if at >= began + PAGE_AGE}):
        found.append(f"the status page showed {' and '.join(sorted(states)) or 'nothing'}")
    if abs(recorded - failed) > max(TOLERANCE * failed, subject.probe_period):
        found.append(f"{recorded:.1f} s are recorded")
    return Verdict(True, round(failed, 1), round(recorded, 1),
                   [f"the client of {subject.name} failed for {failed:.1f} s, but {one}"
                    for one in (found if subject.is_observable else notified)])
