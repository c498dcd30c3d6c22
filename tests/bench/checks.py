"""Measures the cost of health checks: CPU per HTTP check against blackbox_exporter, and a node with 10,000 checks."""
import json
import pathlib
import time

import cluster as harness
from check_targets import Targets
from checking import documents
from services import running

EXPORTER_PORT = 9115


def cpu_seconds(pid):
    return sum(int(file.read_text().split()[0]) for file in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def apply_checks(cluster, count, url, period):
    """Applies `count` HTTP checks. All run on n2, which is not a master."""
    file = cluster.directory / "checks.yaml"
    for first in range(0, count, 1000):
        file.write_text(documents({
            f"c{i}": {"httpGet": {"url": url}, "periodSeconds": period, "constraints": ["node == n2"]}
            for i in range(first, min(first + 1000, count))}))
        cluster.muster("apply", "-f", file, timeout=120).check_returncode()
    cluster.wait_for(lambda: all(one["state"] == "passing" for one in cluster.get("/v1/checks", "n1", 30)["checks"]),
                     "every check to pass", 90, 1)


def cost_per_request(pid, targets, work):
    used, served = cpu_seconds(pid), targets.requests()
    work()
    return (cpu_seconds(pid) - used) / (targets.requests() - served) * 1e6


def cpu(figures, trials, _):
    """muster and blackbox_exporter take turns sending 200 requests a second to the same nginx."""
    with harness.Cluster(1, 1, label="checks") as cluster, Targets(cluster.network + "200") as targets:
        cluster.start().wait_whole()
        modules = cluster.directory / "blackbox.yml"
        modules.write_text(json.dumps({"modules": {"http_2xx": {"prober": "http"}}}))
        agent, url = cluster.nodes["n2"].agent.pid, targets.url("/ok")
        apply_checks(cluster, 1000, url, 5)

        def scrape():
            began = time.monotonic()
            for number in range(400):
                harness.pause(max(0, began + number / 200 - time.monotonic()))
                if b"probe_success 1" not in harness.request(targets.address, "GET", f"/probe?target={url}",
                                                             port=EXPORTER_PORT).body:
                    raise harness.Broken("a probe of blackbox_exporter has failed")
        with running("prometheus-blackbox-exporter", "--config.file", modules,
                     f"--web.listen-address={targets.address}:{EXPORTER_PORT}") as exporter:
            cluster.wait_for(lambda: harness.request(targets.address, "GET", "/", port=EXPORTER_PORT), "the exporter")
            for _ in range(trials):
                own = cost_per_request(agent, targets, lambda: harness.pause(5))
                used = cpu_seconds(exporter.pid)
                scrape()
                theirs = (cpu_seconds(exporter.pid) - used) / 400 * 1e6
                figures.add("CPU per HTTP check", "us", own)
                figures.add("CPU per probe of blackbox_exporter", "us", theirs)
                figures.add("against blackbox_exporter", "ratio", own / theirs, median=0.5)


def many(figures, _trials, _):
    """One node runs 10,000 checks, each every 30 s."""
    with harness.Cluster(1, 1, label="checks") as cluster, Targets(cluster.network + "200") as targets:
        cluster.start().wait_whole()
        agents = {"the node": cluster.nodes["n2"].agent.pid, "the coordinator": cluster.nodes["n1"].agent.pid}

        def resident(pid):
            return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * 4096 / 2**20
        before = {who: resident(pid) for who, pid in agents.items()}
        apply_checks(cluster, 10_000, targets.url("/ok"), 30)
        used = {who: cpu_seconds(pid) for who, pid in agents.items()}
        harness.pause(30)
        for who, pid in agents.items():
            aims = who == "the node"
            figures.add(f"10,000 checks, CPU of {who}", "% core", (cpu_seconds(pid) - used[who]) / 0.3,
                        **({"max": 10} if aims else {}))
            figures.add(f"10,000 checks, memory of {who}", "+MiB", resident(pid) - before[who],
                        **({"max": 30} if aims else {}))


MODES = {"cpu": cpu, "many": many}
