"""Faults to stage in a cluster. The web UI, status, doctor and a notification must each name the cause.

A fault of a workload or check that has clients also gets a client and a repair, for outage_judge.py.
"""
import collections
import contextlib
import datetime
import json
import pathlib
import shutil
import subprocess
import time
import unittest

import cluster as harness
import lan
import on_call
import outage_judge
from browser import Browser
from configured import Configuring
from outage_judge import Subject
from receiver import Receiver
from web_ui.test_web_ui_incidents import FIRST_SCREEN

Cause = collections.namedtuple("Cause", "subject words")  # each report must contain the subject and all words
Outage = collections.namedtuple("Outage", "subject client repair")
FAULT_SECONDS = outage_judge.APPLIES_AFTER + 5  # for which a client fails before the repair
PHONE = (390, 664)  # the screen size without the browser's bars
QUICK_ROLLOUT = {"minReady": "100ms", "deadline": "3s", "onFailure": "pause"}
CA = ("[ca]\ndefault_ca = c\n[c]\ndatabase = index\nnew_certs_dir = .\nrand_serial = yes\ndefault_md = sha256\n"
      "policy = p\n[p]\ncommonName = supplied\n")


def make_certificate(folder, days_left):
    """Creates shop.pem and shop.key, valid for 90 days of which `days_left` remain. Returns both as one text."""
    def date(days):
        return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days)).strftime("%y%m%d%H%M%SZ")
    folder.mkdir(exist_ok=True)
    (folder / "index").write_text("")
    (folder / "ca.cnf").write_text(CA)
    for command in ("req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout shop.key "
                    "-subj /CN=shop.example -out shop.csr",
                    "ca -batch -notext -config ca.cnf -selfsign -keyfile shop.key -in shop.csr -out shop.pem "
                    f"-startdate {date(days_left - 90)} -enddate {date(days_left)}"):
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)
    return (folder / "shop.pem").read_text() + (folder / "shop.key").read_text()


@unittest.skipUnless(lan.possible() and shutil.which("haproxy"), "it takes root and haproxy")
class IncidentCase(Configuring, unittest.TestCase):
    """Three masters and two workers; n5 has a load balancer. Each test has a cluster of its own."""

    def setUp(self):
        self.prepare()
        self.cluster = self.enterContext(lan.Lan(3, 2, "page: {mode: full}\n" + on_call.STATUS_PAGE, "incidents"))
        self.on_call, self.outages = self.enterContext(on_call.OnCall(self.cluster, "n1")), []
        self.receiver = self.enterContext(Receiver(lan.OWN))
        self.certificates = self.here / "certificates"
        self.certificates.mkdir()
        self.configure("n5", f'router: {{https: "0.0.0.0:8443", certificates: {self.certificates}}}')
        self.cluster.start().wait_whole()
        # The built-in node rules would fire for problems of the machine that runs the tests.
        chat = {"receiver": "chat", "group_wait": "1s", "group_interval": "1s", "continue": True}
        self.document = {
            "builtin_rules": False, "route": {"receiver": "on-call", "routes": [chat, {"receiver": "on-call"}]},
            "receivers": [{"name": "chat", "slack_configs": [{"api_url": f"{self.receiver.root}/chat"}],
                           "webhook_configs": [{"url": self.receiver.url}]},
                          {"name": "on-call", **self.on_call.pager.configs}]}
        self.apply_alerts()
        self.wait(lambda: self.problems() == [], "a healthy cluster")

    def configure(self, node, line):
        config = self.cluster.nodes[node].config
        config.write_text(f"{config.read_text()}{line}\n")

    def apply_alerts(self):
        self.muster("alerts", "apply", "-f", self.write("alerts.json", json.dumps(self.document)))

    def apply(self, **spec):
        self.muster("apply", "-f", self.write("spec.json", json.dumps(spec)))

    def script(self, name, script, **keys):
        self.apply(name=name, command=shell(script), **keys)

    def place(self, name, **keys):
        self.script(name, "exec sleep 1h", **keys)
        self.wait(lambda: self.cluster.settled(name), f"{name} to be ready", 30)

    def check(self, name, **keys):
        self.apply(**{"kind": "Check", "name": name, "periodSeconds": 1, "failureThreshold": 1, **keys})

    def watch(self, subject, ask, repair):
        """Starts a client of the subject. `ask` returns whether it gets a good answer."""
        client = self.enterContext(on_call.Client(ask))
        self.outages.append(Outage(subject, client, repair))
        return client

    def is_served(self, port):
        return any(on_call.answers(node.address, port) for node in self.cluster.nodes.values())

    def broken_release(self, name, command, fixed=None, **keys):
        """Applies a workload that never answers its client. The repair is a release with the keys `fixed`."""
        port = 8081 + len(self.outages)
        self.apply(name=name, publicName=name, command=command, **keys)
        self.watch(Subject(name), lambda: self.is_served(port), lambda: self.apply(
            name=name, publicName=name, command=[str(self.cluster.hello)], env={"PORT": str(port)}, **(fixed or {})))

    def checked_site(self, name, ask, repair, **keys):
        """Applies a check of a site that works, and starts a client of the site."""
        self.check(name, publicName=name, **keys)
        self.on_call.wait_first_pass(name)
        self.wait(self.watch(Subject(name, probe_period=1, kind="checks"), ask, repair).is_served, "a first answer")

    def problems(self, node="n1"):
        return self.cluster.get("/v1/problems", node)["problems"]

    def chat(self):
        """Returns (title, text) of each chat message."""
        return [(one["title"], one["text"]) for request in self.receiver.at("/chat")
                for one in json.loads(request.body)["attachments"]]

    def shows(self, place, read, causes, timeout=30):
        def has_all():
            text = " ".join(read().split())
            if not all(words.lower() in text.lower() for one in causes for words in (one.subject, *one.words)):
                raise harness.Failure(text)
            return True
        self.cluster.wait_for(has_all, f"{causes} in {place}", timeout, 0.3)

    def incident(self, *faults):
        """Stages the faults. Asserts that status, doctor, a notification and the web UI's first screen on a phone
        name each cause.
        """
        browser = Browser(names=f"EXCLUDE {lan.NETWORK}*")
        with contextlib.closing(browser):
            self.stage(browser, faults)

    def stage(self, browser, faults):
        browser.size(*PHONE)
        browser.open(f"http://{self.cluster.nodes['n1'].address}:{harness.HTTP}/")
        browser.live()
        causes = [fault(self) for fault in faults]
        for one in causes:
            self.shows("a notification", lambda one=one: "\n".join(
                f"{title}\n{text}" for title, text in self.chat() if one.subject in title), [one], 120)
        self.shows("the first screen", lambda: browser.run(FIRST_SCREEN), causes)
        self.shows("status", lambda: self.run_muster("status").stdout, causes)
        self.shows("doctor", lambda: self.run_muster("doctor").stdout, causes)
        self.assertEqual(self.run_muster("doctor").returncode, 1)
        self.wait(lambda: len(self.problems()) == len(causes), "one problem for each cause")
        browser.shows(f"{len(causes)} problem", "h1")
        folder = pathlib.Path(self.cluster.binary).parent / "screenshots"
        folder.mkdir(exist_ok=True)
        name = "staged-" + "-and-".join(fault.__name__ for fault in faults)
        browser.driver.save_screenshot(str(folder / f"{name}.png"))
        (folder / f"{name}.txt").write_text("\n".join(
            [self.run_muster("status").stdout, self.run_muster("doctor").stdout, *map("\n".join, self.chat())]))
        self.assertEqual(browser.complaints(), [])

    def repair_and_judge(self):
        """Lets the clients fail for long enough, and repairs their faults. Asserts that each gets one all-clear, and
        that the rule of outage_judge.py holds. Returns the verdicts.
        """
        requests = {one.subject: one.client.requests for one in self.outages}

        def wait(condition, what):
            harness.wait_for(lambda: all(map(condition, self.outages)), what, 90, 0.25,
                             lambda: self.run_muster("status").stdout + self.on_call.describe(requests))

        def all_clears(outage):
            return list(outage_judge.all_clears(outage.subject, self.on_call.pager.events()))

        def has_recovered(outage):
            names = {outage.subject.name, *outage.subject.causes}
            return all_clears(outage) and not any(names.intersection(alert["labels"].values())
                                                  for alert in self.cluster.get("/v1/alerts")["alerts"])
        wait(lambda one: one.client.failed_s() > FAULT_SECONDS, "the clients to fail for long enough")
        for one in self.outages:
            one.repair()
        wait(lambda one: one.client.is_served(), "the clients to be served")
        for alert in self.cluster.get("/v1/alerts")["alerts"]:  # it fires until somebody has looked at the member
            if alert["labels"]["alertname"] == "GroupFailedOver":
                self.muster("acknowledge", "workload", alert["labels"]["workload"])
        wait(has_recovered, "the all-clear")
        verdicts = self.on_call.judge(requests)
        for one in self.outages:
            self.assertEqual((verdicts[one.subject.name].problems, len(all_clears(one))), ([], 1),
                             f"\n{self.on_call.describe(requests)}")
        return verdicts


def shell(script):
    return ["/bin/sh", "-c", script]


# --- faults: each returns its Cause ---

def crash_loop(case):
    case.broken_release("mailer", shell("echo starting; echo 'FATAL: smtp login refused' >&2; sleep 0.3; exit 1"),
                        constraints=["node == n2"])
    return Cause("mailer", ["exit 1", "FATAL: smtp login refused"])


def killed_by_a_signal(case):
    case.broken_release("resize", shell("echo 'reading photo 17'; sleep 0.3; kill -SEGV $$"),
                        constraints=["node == n2"])
    return Cause("resize", ["signal 11", "reading photo 17"])


def probe_answers_503(case):
    case.receiver.answers["/ready"] = lambda asked: asked.answer(503, b"database schema is outdated")
    port = case.receiver.server.server_port
    case.script("api", "exec sleep 1h", publicName="api", constraints=["node == n2"], readiness={
        "httpGet": {"host": lan.OWN, "port": port, "path": "/ready"}, "periodSeconds": 1})
    case.watch(Subject("api", probe_period=1), lambda: on_call.answers(lan.OWN, port, "/ready"),
               lambda: case.receiver.answers.pop("/ready"))
    return Cause("api", ["503", "database schema is outdated"])


def hangs(case):
    case.broken_release("queue", shell("exec sleep 1h"), constraints=["node == n2"], stopGracePeriod="1s", liveness={
        "exec": {"command": ["/bin/sh", "-c", "echo no heartbeat; exit 1"]}, "periodSeconds": 1, "failureThreshold": 1})
    return Cause("queue", ["no heartbeat"])


def failed_rollout(case):
    case.place("search", replicas=2, update=QUICK_ROLLOUT, constraints=["role == worker"])
    case.script("search", "echo 'index 7 is corrupt'; exec sleep 1h", replicas=2, update=QUICK_ROLLOUT,
                constraints=["role == worker"], readiness={"tcpSocket": {"port": 9200}, "periodSeconds": 1})
    return Cause("search", ["rollout", "refused", "index 7 is corrupt"])


def failed_job(case):
    case.script("backup", "echo 'tar: no space left'; exit 2", job={"retries": 0}, constraints=["node == n1"])
    return Cause("backup", ["exit 2", "tar: no space left"])


def wrong_checksum(case):
    case.receiver.answers["/shop.bin"] = lambda asked: asked.answer(200, b"version 2")
    case.broken_release("store", shell("exec sleep 1h"), constraints=["node == n4"],
                        artifacts=[{"url": f"{case.receiver.root}/shop.bin", "sha256": "9f" * 32}])
    return Cause("store", ["sha256"])


def missing_program(case):
    case.broken_release("absent", ["/opt/none"], constraints=["node == n4"])
    return Cause("absent", ["there is no command /opt/none"])


def given_up(case):
    case.broken_release("import", shell("echo 'bad line 12'; exit 4"), constraints=["node == n4"],
                        restart={"initialDelay": "100ms", "attempts": 1})
    return Cause("import", ["exit 4", "bad line 12"])


def cannot_promote(case):
    hooks = {"promote": ["/bin/true"], "demote": ["/bin/true"]}
    case.broken_release("orders", shell("exec sleep 1h"), group={**hooks, "promote": ["/bin/false"]},
                        fixed={"group": hooks})
    return Cause("orders", ["promote failed"])


def unplaceable(case):
    case.broken_release("huge", shell("exec sleep 1h"), resources={"memory": "900GiB"})
    return Cause("huge", ["memory"])


def dead_worker(case):
    case.apply(name="pinned", publicName="pinned", command=[str(case.cluster.hello)], constraints=["node == n4"])
    case.wait(lambda: case.cluster.settled("pinned") and case.is_served(8080), "pinned to be ready", 30)
    client = case.watch(Subject("pinned", frozenset({"n4"})), lambda: case.is_served(8080),
                        lambda: case.cluster.start("n4"))
    case.wait(client.is_served, "a first answer")
    case.cluster.kill_node("n4")
    return Cause("n4", ["get no answer"])


def dead_master(case):
    case.cluster.kill_node("n3")
    return Cause("n3", ["get no answer"])


def lost_quorum(case):
    case.place("billing", exclusive=True, affinity=["node == n1"])
    case.cluster.kill_node("n2", "n3")
    return Cause("billing", ["quorum"])


def blocked_port(case):
    for master in case.cluster.masters():
        case.cluster.hosts[master.name].filter(f"ip saddr {case.cluster.hosts['n4'].address} tcp dport 7947 drop")
    return Cause("n4", ["7947"])


def full_disk(case):
    data = case.cluster.nodes["n4"].data
    case.cluster.stop("n4")
    shutil.copytree(data, case.here / "data")
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m,mode=755", "none", data], check=True)
    case.addCleanup(subprocess.run, ["umount", "-l", data], check=True)
    shutil.copytree(case.here / "data", data, dirs_exist_ok=True)
    case.cluster.start("n4").wait_whole()
    with case.assertRaises(OSError), open(data / "filler", "wb", buffering=0) as file:
        while file.write(bytes(1 << 16)):
            continue
    return Cause("n4", ["full"])


def site_answers_503(case):
    case.checked_site("shop", lambda: on_call.answers(lan.OWN, case.receiver.server.server_port, "/shop"),
                      lambda: case.receiver.answers.pop("/shop"), httpGet={"url": f"{case.receiver.root}/shop"})
    case.receiver.answers["/shop"] = lambda asked: asked.answer(503)
    return Cause("shop", ["503"])


def site_refuses(case):
    with Receiver(lan.OWN, 80):
        case.checked_site("wiki", lambda: on_call.answers(lan.OWN, 80),
                          lambda: case.enterContext(Receiver(lan.OWN, 80)), tcpSocket={"host": lan.OWN, "port": 80})
    return Cause("wiki", ["refused"])


def plugin_is_critical(case):
    case.check("raid", exec={"command": ["/bin/sh", "-c", "echo 'CRITICAL - md0 is degraded'; exit 2"]},
               constraints=["node == n2"], on="every node")
    return Cause("raid", ["md0 is degraded"])


def cron_job_is_late(case):
    case.apply(kind="Check", name="nightly", heartbeat={}, periodSeconds=2, timeoutSeconds=1)
    return Cause("nightly", ["ping"])


def load_balancer_port_is_taken(case):
    case.cluster.kill_node("n5")
    other = subprocess.Popen([*case.cluster.hosts["n5"].inside, case.cluster.hello],
                             env={"MUSTER_PORT": "8443", "MUSTER_ADDRESS": "0.0.0.0"}, stdout=subprocess.DEVNULL)
    case.addCleanup(other.wait)
    case.addCleanup(other.kill)
    case.wait(lambda: harness.request(case.cluster.nodes["n5"].address, "GET", "/", port=8443), "the other server")
    (case.certificates / "shop.pem").write_text(make_certificate(case.here / "ca", 60))
    case.cluster.start("n5")
    return Cause("n5", ["load balancer", "8443"])


def certificate_expires_soon(case):
    (case.certificates / "shop.pem").write_text(make_certificate(case.here / "ca", 13))
    return Cause("n5", ["shop.pem", time.strftime("%Y-%m-", time.gmtime(time.time() + 13 * 86400))])


def snapshots_cannot_be_written(case):
    case.write("file", "")
    case.cluster.stop("n2")
    case.configure("n2", f"snapshots: {{dir: {case.here}/file/snapshots}}")
    case.cluster.start("n2")
    return Cause("n2", ["snapshots", "Not a directory"])


def dead_receiver(case):
    case.receiver.answers["/pager"] = lambda asked: asked.answer(503, b"maintenance")
    case.document["receivers"].append({"name": "pager", "webhook_configs": [{"url": f"{case.receiver.root}/pager"}]})
    case.document["route"]["routes"].insert(0, {"matchers": ["alertname=Watchdog"], "receiver": "pager"})
    case.apply_alerts()
    alert = {"labels": {"alertname": "Watchdog", "severity": "none"}, "endsAt": "2100-01-01T00:00:00Z"}
    harness.request(case.cluster.nodes["n1"].address, "POST", "/alertmanager/api/v2/alerts", json.dumps([alert]))
    return Cause("pager", ["HTTP 503"])
