"""Builds the final report, as JSON and as text: the guarantees, what was observed, and the figures."""
import collections
import dataclasses
import os
from typing import Any

from plan import ACTS, Played
from verdicts import PROMISES
from week import Week

# The figures with a target that a short run, or a run with --only, may not measure.
TARGETED = ("all start at once: false reports of failure", "node killed -> ready elsewhere", "30 % lost -> all ready",
            "45 % lost: brake released -> all ready", "coordinator: CPU, quiet", "growth: memory",
            "growth: descriptors", "rolling upgrade: instances restarted")


def gather(week: Week, command: str, played: list[Played]) -> dict[str, Any]:
    figures, violations = week.figures, week.verdicts.violations
    summaries = figures.summaries()
    missed = [{"figure": name, "of": key, "seen": summaries[name][key], "aim": limit, "unit": summaries[name]["unit"]}
              for name in figures.missed() for key, limit in figures.rows[name][2].items()
              if summaries[name][key] > limit]
    return {
        "command": command, "nodes": len(week.fleet.nodes), "processors": os.cpu_count(),
        "workloads": len(week.specs), "drivers_used": ["process"], "drivers_offered": sorted(week.drivers),
        "upgrade": "from another binary" if week.programs.before else "a restart of the same binary",
        "versions_met": sorted(week.versions_met), "acts": played,
        "acts_left_out": [name for name in ACTS if all(one["act"] != name for one in played)],
        "promises": {name: {"promised": text, "seen": dict(week.verdicts.seen[name]),
                            "violations": sum(one.promise == name for one in violations)}
                     for name, text in PROMISES.items()},
        "violations": [dataclasses.asdict(one) for one in violations],
        "figures": summaries, "missed": missed, "not_measured": [name for name in TARGETED if name not in summaries],
        "failovers": week.failovers}


def text_of(report: dict[str, Any], table: str) -> str:
    acts = collections.Counter(one["act"] for one in report["acts"])
    lines = ["", report["command"],
             f"{report['nodes']} nodes on {report['processors']} CPUs, {report['workloads']} workloads",
             f"drivers: used {', '.join(report['drivers_used'])}; offered {', '.join(report['drivers_offered'])}",
             f"the upgrade is {report['upgrade']}; versions that ran together: "
             + "; ".join(" with ".join(versions) for versions in report["versions_met"]),
             "acts: " + ", ".join(f"{name} {count}" for name, count in acts.items()),
             "acts left out: " + (", ".join(report["acts_left_out"]) or "none"), "", table, ""]
    lines += [f"MISSED {one['figure']}: {one['of']} {one['seen']:g} {one['unit']}".rstrip() + f", aim {one['aim']:g}"
              for one in report["missed"]]
    lines += [f"not measured: {name}" for name in report["not_measured"]] + [""]
    for name, promise in report["promises"].items():
        word = "VIOLATED" if promise["violations"] else "kept" if any(promise["seen"].values()) else "not seen"
        lines.append(f"{word:<9}{promise['promised']}")
        lines.append(" " * 9 + "seen: " + ", ".join(f"{count} {what}" for what, count in promise["seen"].items()))
        broken = [one for one in report["violations"] if one["promise"] == name]
        lines += [f"{'':9}act {one['act']}: {one['text']}" for one in broken[:10]]
        lines += [f"{'':9}and {len(broken) - 10} more"] if len(broken) > 10 else []
    return "\n".join(lines)
