"""Shared code of the tests of what wakes a person. The agents, probes and routes have their default settings."""
import json
import pathlib
import re
import shutil
import sys
import time
import unittest

import cluster as harness
import lan
import on_call
from configured import Configuring
from outage_judge import Subject
from receiver import Receiver

SITE = pathlib.Path(__file__).resolve().with_name("fragile_site.py")
PAGED_WITHIN = 45.0  # seconds
# By this many seconds after a fault, default probes have failed, and WorkloadDown has fired for all that is behind it.
CONSEQUENCES_WITHIN = 50.0


@unittest.skipUnless(lan.possible() and shutil.which("haproxy"), "it takes root and haproxy")
class PagingCase(Configuring, unittest.TestCase):
    """Each test has a cluster of its own. Every node has a load balancer and a status page."""

    def begin(self, masters, workers, kind=lan.Lan):
        self.prepare()
        self.cluster = self.enterContext(kind(masters, workers, on_call.STATUS_PAGE + "router: {http: '0.0.0.0:80'}\n"))
        self.cluster.start().wait_whole()
        names, coordinator = list(self.cluster.nodes), self.cluster.coordinator()
        self.entry = next((name for name in names if name != coordinator), coordinator)  # where clients connect
        self.on_call = self.enterContext(on_call.OnCall(self.cluster, self.entry))
        self.pager, self.hook, self.requests = self.on_call.pager, self.enterContext(Receiver(lan.OWN)), {}
        self.on_call.route_everything(webhook_configs=[{"url": self.hook.url}])

    def wait(self, condition, what, timeout=30):
        try:
            return self.cluster.wait_for(condition, what, timeout, 0.1)
        except harness.Failure as failure:
            raise harness.Failure(f"{failure}\n{self.evidence()}") from None

    def evidence(self):
        return self.on_call.describe(self.requests)

    def keep_until(self, moment):
        """Leaves things as they are until this Unix time."""
        self.wait(lambda: time.time() >= moment, "the time to pass", moment - time.time() + 10)

    def site(self, name, *upstream, **keys):
        """Runs fragile_site.py behind the load balancers. The file `name` in self.here gives it a fault."""
        self.cluster.apply(json.dumps({
            "name": name, "publicName": name, "port": "auto", "service": {"routes": [{"host": f"{name}.test"}]},
            "command": [sys.executable, str(SITE), str(self.here / name), *upstream],
            "readiness": {"httpGet": {"path": "/health"}}, "update": harness.AT_ONCE, **keys}))
        self.wait(lambda: self.cluster.settled(name) and self.is_routed(name), f"{name} to be served", 60)

    def is_routed(self, name):
        return on_call.answers(self.cluster.nodes[self.entry].address, 80, host=f"{name}.test")

    def client(self, subject, ask=None):
        client = self.enterContext(on_call.Client(ask or (lambda: self.is_routed(subject.name))))
        self.requests[subject] = client.requests
        self.wait(client.is_served, f"a first answer from {subject.name}")
        return client

    def assert_truthful(self):
        """Asserts that the rule of outage_judge.py applies to every client, and holds."""
        for verdict in self.on_call.judge(self.requests).values():
            self.assertEqual((verdict.applies, verdict.problems), (True, []), self.evidence())

    def wait_all_clear(self):
        self.wait(lambda: not self.cluster.get("/v1/alerts")["alerts"] and all(
            actions[-1] == "resolve" for actions in self.pager.incidents().values()), "the all-clear", 120)

    def assert_one_incident(self, began, cause, repair):
        """Asserts that the fault that began then opens one incident in time, which `repair` closes once."""
        self.keep_until(began + CONSEQUENCES_WITHIN)
        self.assertEqual([set(one) for one in self.pager.incidents().values()], [{"trigger"}], self.evidence())
        events = self.pager.events()
        self.assertLess(events[0].at - began, PAGED_WITHIN, self.evidence())
        self.assertIn(cause, {name for one in events for name in one.subjects}, self.evidence())
        self.assertEqual(len({body["groupKey"] for _, _, body in self.hook.notifications}), 1, self.evidence())
        metrics = harness.request(self.cluster.nodes[self.entry].address, "GET", "/metrics").body.decode()
        (severity, subject), = re.findall(r'^muster_problem{.*severity="(\w+)",subject="\w+ (.*)"} 1', metrics, re.M)
        self.assertEqual(severity, "critical")
        self.assertIn(subject, {name for one in events for name in one.subjects}, self.evidence())
        repair()
        self.wait(lambda: not any(sent[-1].failed for sent in self.requests.values()), "the clients' answers", 90)
        self.wait_all_clear()
        self.assertEqual([one.count("resolve") for one in self.pager.incidents().values()], [1], self.evidence())
        self.assert_truthful()

    def node_dies(self, node):
        """The node has the only instance of one site, which no other node may run, and one of two of another."""
        self.site("wiki", constraints=[f"node == {node}"])
        self.site("shop", replicas=2, affinity=[f"node == {node}"])
        self.client(Subject("wiki", frozenset({node})))
        self.assert_one_incident(self.cluster.kill_node(node)[1], node, lambda: self.cluster.start(node))
        self.assertIn("; down: wiki", self.pager.describe())

    def database_fails(self, fault, **dependency):
        """`dependency` holds the key by which the application names the database."""
        self.begin(1, 0)
        address = self.cluster.nodes["n1"].address
        self.site("db", port=5432)
        self.site("app", f"http://{address}:5432/", port=8080, **dependency)
        self.cluster.apply(json.dumps({"kind": "Check", "name": "front-door", "publicName": "front-door",
                                       "httpGet": {"url": f"http://{address}:8080/"}, "periodSeconds": 5,
                                       "dependsOn": ["app"]}))
        self.on_call.wait_first_pass("front-door")
        self.client(Subject("app", frozenset({"db"})))
        self.client(Subject("front-door", frozenset({"app", "db"}), 5, "checks"),
                    lambda: on_call.answers(address, 8080))
        began = time.time()
        self.assert_one_incident(began, "db", self.write("db", fault).unlink)
        self.assertGreater(self.cluster.get("/v1/checks/front-door")["outages"][0]["seconds"], 30)
        self.assertRegex(self.run_muster("checks", "front-door").stdout, r"Outages:\n.*down for \d+\.\d s")
