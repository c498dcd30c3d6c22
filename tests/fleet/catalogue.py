"""The fleet's workloads and its alerting configuration."""
import json
import pathlib
from typing import Any, Iterable

from machines import DISK
from reused import HERE

Spec = dict[str, Any]

SMALL_PER_NODE = 10
SERVICES = ("web", "api")
EXCLUSIVE = ("billing", "mailer", "gateway")
GROUP = "db"
LEASED = (*EXCLUSIVE, GROUP)
FLOATING = {"gateway": "10.80.9.1", GROUP: "10.80.9.2"}
LEASE = "6s"  # longer than the default of 2s, because many agents register here and restarts are slow
WEB_PORT, WEB_HOST = 8080, "shop.example"
DEFAULTS: Spec = {"restart": {"initialDelay": "200ms", "maxDelay": "2s"}, "stopGracePeriod": "2s",
                  "update": {"minReady": "500ms", "maxSurge": "50%"}}


def specs(nodes: int, hello: pathlib.Path, witnessed: pathlib.Path) -> dict[str, Spec]:
    def witness(role: str, name: str) -> list[str]:
        return [str(HERE / "witness.sh"), role, str(witnessed / name)]
    found: dict[str, Spec] = {f"small-{number}": {"command": ["/bin/sleep", "infinity"], "data": "none"}
                              for number in range(nodes * SMALL_PER_NODE)}
    serving = {"command": [str(hello)], "replicas": max(4, nodes // 20),
               "readiness": {"httpGet": {"path": "/readyz"}, "periodSeconds": 0.25, "timeoutSeconds": 3}}
    found["web"] = {**serving, "port": WEB_PORT, "service": {"routes": [{"host": WEB_HOST}]}}
    found["api"] = {**serving, "port": "auto", "service": {"address": "auto"}}
    for name in EXCLUSIVE:
        found[name] = {"command": witness("exclusive", name), "exclusive": True, "lease": LEASE}
    hooks = {hook: witness(hook, GROUP) for hook in ("promote", "demote", "check")}
    found[GROUP] = {"command": witness("member", GROUP), "lease": LEASE, "group": {"standbys": 2, **hooks}}
    for name, address in FLOATING.items():
        found[name]["floatingAddress"] = {"ip": f"{address}/16", "interface": "eth0"}
    return {name: {"name": name, **DEFAULTS, **spec} for name, spec in found.items()}


def file_of(several: Iterable[Spec]) -> str:
    return "\n---\n".join(map(json.dumps, several)) + "\n"


def alerts_document(url: str) -> str:
    """Returns the alerting configuration. Each alert is sent separately. The built-in rules are off, because they
    would all report on the one machine that the nodes share.
    """
    return json.dumps({
        "route": {"receiver": "operator", "group_by": ["..."], "group_wait": "100ms", "group_interval": "500ms"},
        "receivers": [{"name": "operator", "webhook_configs": [{"url": url}]}],
        "builtin_rules": False,
        "rules": [{"alert": "DiskFull", "metric": f'node_filesystem_avail_bytes{{mountpoint="{DISK}"}}',
                   "below": "16MiB"}]})
