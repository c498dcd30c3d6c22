"""Judges a cell of the part `harm` (see harm.py), by comparing the run under muster with the control run."""
import collections
import dataclasses

from outage_judge import PROBE_PERIOD


@dataclasses.dataclass(frozen=True)
class Sample:
    """One request of a client."""
    sent: float
    ended: float
    path: str
    error: str | None


@dataclasses.dataclass(frozen=True)
class Figures:
    rows_lost: int
    tasks_twice: int
    without_service_s: float
    originals_gone: int  # processes that ran before the disturbance, and not at the end
    newcomers: int  # processes that run at the end, and did not before the disturbance


def seconds_without_service(samples: list[Sample], began: float) -> float:
    """Each second since `began` counts with the share of the requests sent in it that failed."""
    seconds = collections.defaultdict[int, list[bool]](list)
    for sample in samples:
        if sample.sent >= began:
            seconds[int(sample.sent - began)].append(sample.error is not None)
    return round(sum(sum(failed) / len(failed) for failed in seconds.values()), 1)


def harms(muster: Figures, control: Figures, keeps_originals: bool) -> list[str]:
    """Returns what muster did worse than the control. With `keeps_originals`, no process may have been exchanged."""
    found = []
    if muster.rows_lost > control.rows_lost:
        found.append(f"{muster.rows_lost} rows lost, against {control.rows_lost}")
    if muster.tasks_twice > control.tasks_twice:
        found.append(f"{muster.tasks_twice} tasks done twice, against {control.tasks_twice}")
    if muster.without_service_s > control.without_service_s + PROBE_PERIOD:
        found.append(f"{muster.without_service_s:g} s without service, against {control.without_service_s:g} s")
    if keeps_originals and muster.originals_gone:
        found.append("the original process is gone")
    elif keeps_originals and muster.newcomers:
        found.append("a replacement still runs beside the original")
    return found
