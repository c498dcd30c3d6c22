"""Plays the cells of one disturbance (see harm.py), and prints the figures of both sites as JSON.

    harm_cell.py WORK_DIRECTORY LOG_DIRECTORY DISTURBANCE PROGRAM...

harm.py starts it in a network and mount namespace of its own.
"""
import contextlib
import dataclasses
import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "e2e"))

import cluster as harness  # noqa: E402
from harm_bed import HIT, PROGRAMS, Bed, Program, Site  # noqa: E402
from harm_disturbances import DISTURBANCES, Disturbance  # noqa: E402
from harm_outside import FIRST_ROWS, PERIOD, Client, Repeated, together  # noqa: E402
from harm_verdict import PROBE_PERIOD, Figures, seconds_without_service  # noqa: E402
from outage_judge import Request, Subject  # noqa: E402

WARM_UP = 2 * PROBE_PERIOD  # seconds without a failed request before the disturbance; the first rollout ends in them


def warm_up(clients: list[Client]) -> None:
    def is_warm(client: Client) -> bool:
        failed_at = max((one.ended for one in list(client.samples) if one.error), default=began)
        return len(client.acknowledged) == FIRST_ROWS and time.time() - failed_at >= WARM_UP
    began = time.time()
    with together([Repeated(PERIOD, client.warm_up, overlaps=False) for client in clients]):
        harness.wait_for(lambda: all(map(is_warm, clients)), "both sites to serve every program", 90, 0.25,
                         lambda: "\n".join(f"{one.balancer} {one.program}: {one.samples[-1:]}"
                                           for one in clients if not is_warm(one)))


def play(disturbance: Disturbance, sites: list[Site]) -> float:
    """Returns the Unix time at which the disturbance began. The clients write their next row only after that."""
    writers = [Repeated(PERIOD / len(program.serving), site.clients[program.name].write)
               for site in sites for program in site.programs]
    with contextlib.ExitStack() as writing:
        with disturbance.play(sites):
            began = time.time()
            writing.enter_context(together(writers))
            harness.pause(began + disturbance.seconds - time.time())
        harness.pause(disturbance.seconds_after)
    return began


def figures(site: Site, program: Program, originals: set[int], began: float) -> Figures:
    client, processes = site.clients[program.name], site.processes(program)
    return Figures(rows_lost=len(client.lost_rows()), tasks_twice=site.outside.tasks_twice(program.name),
                   without_service_s=seconds_without_service(client.samples, began),
                   originals_gone=len(originals - processes), newcomers=len(processes - originals))


def failed_requests(sites: dict[str, Site], began: float) -> str:
    lines = [f"the disturbance began at {time.strftime('%T', time.gmtime(began))} UTC"]
    lines += [f"{name} {client.program} {one.sent - began:.1f} s to {one.ended - began:.1f} s {one.path}: {one.error}"
              for name, site in sites.items() for client in site.clients.values()
              for one in sorted(client.samples, key=lambda one: one.sent) if one.error and one.sent >= began]
    return "\n".join(lines) + "\n"


def requests(site: Site, began: float) -> dict[Subject, list[Request]]:
    """Returns what each client saw, from its last requests before the disturbance, for outage_judge.py."""
    return {Subject(name, frozenset({site.name(HIT)})): [
        Request(one.sent, one.error is not None) for one in client.samples if one.sent >= began - PROBE_PERIOD]
        for name, client in site.clients.items()}


def run(disturbance: Disturbance, programs: list[Program], work: pathlib.Path, logs: pathlib.Path) -> object:
    with Bed(work, programs, disturbance.needs) as bed:
        bed.build(logs)
        warm_up([client for site in bed.sites.values() for client in site.clients.values()])
        originals = {(site, one.name): site.processes(one) for site in bed.sites.values() for one in programs}
        began = play(disturbance, list(bed.sites.values()))
        found = {one.name: {name: dataclasses.asdict(figures(site, one, originals[site, one.name], began))
                            for name, site in bed.sites.items()} for one in programs}
        seen = requests(bed.sites["muster"], began)
        outages = {name: dataclasses.asdict(one) for name, one in bed.on_call.judge(seen).items()}
        (logs / "outages.txt").write_text(bed.on_call.describe(seen))
        (logs / "requests.txt").write_text(failed_requests(bed.sites, began))
        (logs / "cluster.txt").write_text(bed.describe(list(found)))
        exited = [f"the agent of {node} exited" for node in bed.cluster.nodes.values() if not node.alive()]
    return {"programs": found, "outages": outages, "problems": exited + bed.cluster.findings}


if __name__ == "__main__":
    print(json.dumps(run(DISTURBANCES[sys.argv[3]], [PROGRAMS[name] for name in sys.argv[4:]],
                         pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))))
