"""Shared code of the alerting tests: a cluster that samples metrics every second, and ways to fire alerts."""
import datetime
import json
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import unittest

import cluster as harness
from receiver import Receiver

API = "/alertmanager/api/v2"
QUICK = {"group_wait": "100ms", "group_interval": "200ms"}


def stamp(seconds: float) -> str:
    """Returns the time `seconds` from now, in RFC 3339 format."""
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)).isoformat()


def certificate(directory: pathlib.Path, name: str, days: int = 30,
                names: str = "IP:127.0.0.1") -> tuple[pathlib.Path, pathlib.Path]:
    """Creates a self-signed certificate. Returns the paths of the certificate and its key."""
    pem, key = directory / f"{name}.pem", directory / f"{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={name}", "-addext", f"subjectAltName={names}", "-days", str(days),
                    "-keyout", key, "-out", pem], check=True, capture_output=True)
    return pem, key


def serving(pem: pathlib.Path, key: pathlib.Path, clients: pathlib.Path | None = None) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem, key)
    if clients:
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(clients)
    return context


def measuring_cluster(masters: int, workers: int, interval: str = "1s") -> harness.Cluster:
    """Returns a cluster that is not started yet. Each node exports the *.prom files in its directory as metrics."""
    cluster = harness.Cluster(masters=masters, workers=workers, label="alerting")
    for node in cluster.nodes.values():
        with open(node.config, "a", encoding="utf-8") as config:
            config.write(f"history: {{interval: {interval}, keep: 2h}}\nalerts: {{builtin_rules: false}}\n"
                         f"metrics: {{textfile: {{directory: {node.directory}}}}}\n")
    return cluster


def show(node: harness.Node, text: str) -> None:
    """Makes the node serve these lines on /metrics, in place of those of the previous call."""
    draft = node.directory / "values.new"
    draft.write_text(text + "\n")
    draft.rename(node.directory / "values.prom")


class AlertingCase(unittest.TestCase):
    """The tests of a class share a cluster. Each test gets a new receiver and directory, and starts without alerts."""
    MASTERS, WORKERS = 1, 1

    @classmethod
    def setUpClass(cls):
        cls.cluster = measuring_cluster(cls.MASTERS, cls.WORKERS)
        cls.addClassCleanup(cls.cluster.close)
        cls.worker = f"n{cls.MASTERS + 1}"

    def setUp(self):
        self.cluster.start().wait_whole(30)
        self.receiver = Receiver()
        self.addCleanup(self.receiver.close)
        self.files = pathlib.Path(tempfile.mkdtemp(prefix="muster-alerting-"))
        self.addCleanup(shutil.rmtree, self.files)
        self.addCleanup(self.reset_alerting)

    def reset_alerting(self):
        self.cluster.start().wait_whole(30, workloads=False)
        self.wait(lambda: self.ask("DELETE", "/v1/alerts/document").status == 200, "the configuration's removal")
        for node in self.cluster.nodes.values():
            show(node, "")
        self.post(*[one["labels"] for one in self.listed() if one["source"] == "outside"], ends=-1)
        for silence in self.cluster.get("/v1/silences")["silences"]:
            self.muster("silence", "end", silence["id"])
        self.wait(lambda: all(one["source"] == "cluster" for one in self.listed()), "the alerts to end")

    def restart(self, name):
        self.cluster.kill_agent(name)
        self.cluster.start(name).wait_whole(30)
        self.wait(lambda: self.ask("GET", "/v1/alerts").status == 200, "the worker to reach a coordinator")

    def wait(self, condition, what, timeout=15.0):
        return self.cluster.wait_for(condition, what, timeout, 0.02)

    def ask(self, method, path, body=None):
        """Sends an API request to a worker."""
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        return harness.request(self.cluster.nodes[self.worker].address, method, path, text and text.encode(),
                               timeout=10)

    def muster(self, *words, status=0):
        done = self.cluster.muster(*words, node=self.worker)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def file(self, document):
        path = self.files / "alerts.yaml"
        path.write_text(document if isinstance(document, str) else json.dumps(document, indent=1))
        return path

    def hook(self, name, path="/alerts", **more):
        return {"name": name, "webhook_configs": [{"url": self.receiver.root + path, **more}]}

    def apply(self, route=None, receivers=None, **more):
        receivers = receivers or [self.hook("hook")]
        return self.muster("alerts", "apply", "-f", self.file({
            "builtin_rules": False, "route": {"receiver": receivers[0]["name"], **QUICK, **(route or {})},
            "receivers": receivers, **more}))

    def post(self, *alerts, ends=600, **annotations):
        """Posts alerts with these labels, as Prometheus does. A negative `ends` resolves them."""
        answer = self.ask("POST", API + "/alerts", [
            {"labels": labels, "annotations": annotations, "endsAt": stamp(ends)} for labels in alerts])
        self.assertEqual(answer.status, 200, answer.body)

    def listed(self, name=None):
        alerts = self.cluster.get("/v1/alerts", self.cluster.coordinator())["alerts"]
        return [one for one in alerts if name in (None, one["labels"].get("alertname"))]

    def wait_alert(self, name, status="firing", since=0.0, **labels):
        return self.wait(lambda: self.receiver.alerts(name, status, since, **labels),
                         f"{name} {labels} to be notified as {status}")[0][1]

    def came(self, path, count=1):
        """Waits until the receiver has `count` requests at `path`, and returns request number `count`."""
        self.wait(lambda: len(self.receiver.at(path)) >= count, f"request {count} at {path}")
        return self.receiver.at(path)[count - 1]

    def drain(self):
        """Waits until the receiver "hook" has all notifications that were due."""
        self.marks = getattr(self, "marks", 0) + 1
        mark = {"alertname": f"Mark{self.marks}"}
        self.post(mark)
        self.wait_alert(mark["alertname"])
        self.post(mark, ends=-1)
        self.wait_alert(mark["alertname"], "resolved")

    def metric(self, series, node=None):
        address = self.cluster.nodes[node or self.cluster.coordinator()].address
        lines = harness.request(address, "GET", "/metrics").body.decode().splitlines()
        return next((float(line.split()[-1]) for line in lines if line.startswith(series + " ")), 0.0)

    def journals(self):
        return "".join(node.log.read_text() for node in self.cluster.nodes.values())
