"""Shared steps of the tests of health checks."""
import contextlib
import json
import re
import subprocess

import cluster as harness
from configured import Configuring

PLUGINS = "/usr/lib/nagios/plugins"


def documents(checks):
    """Returns a YAML file with one document for each check. `checks` is {name: keys}."""
    return "\n---\n".join(json.dumps({"kind": "Check", "name": name, **keys}) for name, keys in checks.items())


def samples(text):
    """Parses a Prometheus scrape into {metric: [(labels, value)]}."""
    found = {}
    for name, labels, value in re.findall(r"(?m)^(\w+)(?:\{(.*)\})? (\S+)$", text):
        found.setdefault(name, []).append((dict(re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels)), float(value)))
    return found


@contextlib.contextmanager
def fake_systemd(cluster):
    """Agents that start in the with block use a fake systemd: cron.service is active, dead.service is not."""
    with subprocess.Popen([cluster.binary.with_name("made-up-systemd")], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as systemd:
        environment = {**cluster.environment(), "DBUS_SYSTEM_BUS_ADDRESS": systemd.stdout.readline().strip()}
        cluster.environment = lambda: environment
        yield


class Checking(Configuring):
    """A mixin for a TestCase that has self.cluster."""

    def apply_checks(self, checks, *options, **common):
        text = documents({name: {**common, **keys} for name, keys in checks.items()})
        return self.muster("apply", "-f", self.write("checks.yaml", text), *options)

    def checks(self):
        return {one["name"]: one for one in
                self.cluster.get("/v1/checks", self.cluster.coordinator(), timeout=20)["checks"]}

    def check(self, name):
        return self.cluster.get(f"/v1/checks/{name}", self.cluster.coordinator())

    def votes(self, name):
        return {one["node"]: one["state"] for one in self.check(name)["nodes"] if one["has_result"]}

    def wait_state(self, name, state, text=""):
        def reached():
            found = self.check(name)
            if not found["has_result"] or found["state"] != state or text not in found["message"]:
                raise harness.Failure(f"it is {found}")
            return found
        return self.wait(reached, f"check {name} to be {state} {text}", 20)

    def results(self, timeout=30):
        """Waits until every check has a result, and returns all checks."""
        def complete():
            found = self.checks()
            return all(one["has_result"] for one in found.values()) and found
        return self.cluster.wait_for(complete, "a result of every check", timeout, 0.2)

    def delete_checks(self):
        for name, check in sorted(self.checks().items(), key=lambda one: not one[1].get("depends_on")):
            if not check["workload"]:
                address = self.cluster.nodes[self.cluster.coordinator()].address
                self.assertEqual(harness.request(address, "DELETE", f"/v1/checks/{name}", timeout=10).status, 200)

    def scrape(self, node):
        return samples(harness.request(self.cluster.nodes[node].address, "GET", "/metrics", timeout=10).body.decode())

    def check_metric(self, node, metric, check, **labels):
        wanted = {"check": check, **labels}.items()
        return next((value for has, value in self.scrape(node).get(metric, []) if wanted <= has.items()), None)
