"""Verifies that monitoring covers every node: Prometheus discovers and scrapes all agents, and each node has a
history.
"""
import json
import time
import types
from typing import Any

from fleet_cluster import Fleet, summarize
from machines import OPERATOR
from reused import HTTP, Prometheus, set_session_nice


class Monitoring:
    def __init__(self, fleet: Fleet) -> None:
        self.fleet = fleet
        self.token_file, self.ca_file = fleet.directory / "viewer.token", fleet.directory / "ca.pem"
        self.token = self.new_token()
        self.copy_ca_file()
        self.interval = 5 if len(fleet.nodes) <= 40 else 60
        secured: dict[str, Any] = {"authorization": {"credentials_file": str(self.token_file)},
                                   "tls_config": {"ca_file": str(self.ca_file)}}
        job = {"job_name": "node", "scheme": "https", **secured,
               "http_sd_configs": [{"url": f"https://{master.address}:{HTTP}/v1/sd/prometheus",
                                    "refresh_interval": "5s", **secured}
                                   for master in fleet.masters[:3]],
               "relabel_configs": [{"source_labels": ["__meta_muster_node"], "target_label": "node"}]}
        self.prometheus = Prometheus(types.SimpleNamespace(nodes={}), address=OPERATOR, configuration=json.dumps(
            {"global": {"scrape_interval": f"{self.interval}s"}, "scrape_configs": [job]}))
        set_session_nice(self.prometheus.process.pid, 10)  # in production, Prometheus has its own machine

    def new_token(self) -> dict[str, str]:
        made: dict[str, str] = self.fleet.ask("POST", "/v1/tokens", {"role": "viewer", "description": "prometheus"})
        self.token_file.write_text(made["token"])
        return made

    def copy_ca_file(self) -> None:
        self.ca_file.write_text((self.fleet.leader.identity / "ca.pem").read_text())

    def await_scrapes(self) -> None:
        """Waits for a successful scrape of every node that is newer than this call."""
        since = time.time()

        def unscraped() -> str:
            up = {labels["node"] for labels, _ in self.prometheus.query(f"up == 1 and timestamp(up) > {since}")}
            return summarize(node for node in self.fleet.nodes if node.name not in up)
        self.fleet.until("Prometheus to scrape every node", unscraped, 1, longer=self.interval)

    def await_histories(self) -> None:
        """Waits until the history of each node, fetched through the coordinator, has a value from the last minute."""
        for node in self.fleet.nodes:
            def empty() -> str:
                history = self.fleet.get_once(f"/v1/nodes/{node}/history?series=memory_used&since=1m")
                values = [value for series in history["series"] for value in series["mean"] if value is not None]
                return "" if values else "it has no value"
            self.fleet.until(f"the last minute in the history of {node}", empty, 1)
