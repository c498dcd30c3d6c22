"""A cluster with a load balancer, a service whose failures its probe does not detect, and clients of that service."""
import collections
import http.client
import itertools
import json
import pathlib
import shutil
import sys
import threading
import time
import unittest

import cluster as harness
import lan
import speed
from configured import Configuring
from sampler import Background

SERVICE = pathlib.Path(__file__).resolve().with_name("gray_service.py")
BALANCER, BALANCER_PORT, PORT = "n1", 8000, 8001
FLOATING_IP = f"{lan.NETWORK}50"
Request = collections.namedtuple("Request", "sent path status seconds instance")  # status 0: no answer


class Clients(Background):
    """Sends requests at a fixed rate, without waiting for earlier answers. Cycles through `paths`."""

    def __init__(self, address, port, host, rate=50, paths=("/",)):
        self.target, self.host, self.rate, self.paths, self.requests = (address, port), host, rate, paths, []
        super().__init__(self.loop)

    def ask(self, path):
        sent, status, instance = time.monotonic(), 0, 0
        connection = http.client.HTTPConnection(*self.target, timeout=1.5)
        try:
            connection.request("GET", path, headers={"Host": self.host})
            answer = connection.getresponse()
            status, body = answer.status, answer.read()
            instance = int(body) if body.isdigit() else 0
        except (OSError, http.client.HTTPException):
            status = 0
        finally:
            connection.close()
        self.requests.append(Request(sent, path, status, time.monotonic() - sent, instance))

    def loop(self):
        began = time.monotonic()
        for number, path in enumerate(itertools.cycle(self.paths)):
            if self.ended.wait(max(0, began + number / self.rate - time.monotonic())):
                return
            threading.Thread(target=self.ask, args=(path,), daemon=True).start()

    def since(self, moment):
        return [one for one in list(self.requests) if one.sent >= moment]


@unittest.skipUnless(lan.possible() and shutil.which("haproxy") and shutil.which("nft"),
                     "it takes root, haproxy and nftables")
class ClientViewCase(Configuring, unittest.TestCase):
    """Each test gets its own cluster of three masters and three workers, with default settings."""

    def setUp(self):
        self.prepare()
        self.cluster = self.enterContext(lan.Lan(3, 3, "alerts: {builtin_rules: false}\npage: {mode: full}\n", "gray"))
        config = self.cluster.nodes[BALANCER].config
        config.write_text(f'{config.read_text()}router: {{http: "0.0.0.0:{BALANCER_PORT}"}}\n')
        self.cluster.start().wait_whole()

    def wait(self, condition, what, timeout=15):
        return self.cluster.wait_for(condition, what, timeout, 0.1)

    def wait_rolled_out(self):
        self.wait(lambda: not (self.cluster.workload("shop")["rollout"] or {}).get("under_way"), "the rollout", 30)

    def spec(self, name="shop", service=None, **keys):
        return {"name": name, "replicas": 3, "port": "auto", "constraints": ["role == worker"],
                "command": [sys.executable, "-S", str(SERVICE), str(self.here)],
                "readiness": {"httpGet": {"path": "/health"}},
                "service": {"routes": [{"host": name}], **(service or {})}, **keys}

    def release(self, spec, *flags):
        return self.cluster.muster("apply", *flags, "-f", self.write(f"{spec['name']}.json", json.dumps(spec)),
                                   timeout=120)

    def deploy(self, name="shop", **keys):
        """Applies the workload and waits until it is ready. Returns {node: instance ID}."""
        spec = self.spec(name, **keys)
        done = self.release(spec)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.wait(lambda: len(self.ready(name)) == spec.get("replicas", 1), f"{name} to be ready", 30)
        return self.ready(name)

    def deploy_floating(self, **keys):
        """Returns the node that holds the floating IP."""
        self.deploy(replicas=2, port=PORT, floatingAddress={"ip": f"{FLOATING_IP}/24", "interface": "eth0"}, **keys)
        return self.wait(self.holder, "a holder")

    def holder(self):
        return next((name for name, host in self.cluster.hosts.items() if FLOATING_IP in host.addresses()), None)

    def ready(self, name="shop"):
        return {one["node"]: one["instance"] for one in self.cluster.instances(name) if one["phase"] == "ready"}

    def clients(self, name="shop", floating=False, **options):
        """Starts clients, and returns them after about four seconds of requests."""
        target = (FLOATING_IP, PORT) if floating else (self.cluster.nodes[BALANCER].address, BALANCER_PORT)
        self.wait(lambda: (probe := Clients(*target, name), probe.ask("/"), probe.requests[0].instance)[-1], "a route")
        clients = self.enterContext(Clients(*target, name, **options))
        self.wait(lambda: len(clients.requests) >= 4 * clients.rate, "some requests", 30)
        return clients

    def wait_until_observed(self, name="shop"):
        def observers():
            return {line for line in (self.here / "probes").read_text().splitlines() if line.startswith(name + " ")}
        self.wait(lambda: len(observers()) >= 4, "other nodes to probe it")

    def behave(self, who, behaviour):
        """Sets the behaviour of the instance with the ID `who`, or of "all". Returns the monotonic time."""
        self.write("behaviour", behaviour).rename(self.here / str(who))
        return time.monotonic()

    def problems(self):
        """Returns the critical problems and warnings as one string. Omits notes, such as that of the first election."""
        return " | ".join(f"{one['title']}: {one['cause']}" for one in self.cluster.get("/v1/problems")["problems"]
                          if one["severity"] in ("critical", "warning"))

    def alerts(self):
        return {one["labels"]["alertname"]: one["annotations"] for one in self.cluster.get("/v1/alerts")["alerts"]}

    def taken_out(self, name="shop"):
        return (self.cluster.get(f"/v1/workloads/{name}")["traffic"] or {}).get("taken_out", [])

    def during(self, seconds, check):
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            check()
            harness.pause(0.25)

    def assert_left_alone(self, seconds, name="shop"):
        before = self.ready(name)
        self.during(seconds, lambda: self.assertEqual((self.taken_out(name), self.ready(name)), ([], before)))

    def assert_outlier_is_taken_out(self, behaviour, words):
        """Returns the ID of the instance that was made to misbehave."""
        bad = self.deploy()["n5"]
        clients = self.clients()
        began = self.behave(bad, behaviour)
        self.wait(lambda: f"instance {bad} on n5: {words}" in self.problems(), "the problem", 12)
        self.wait(lambda: len(clients.since(began + 10)) > 150, "further requests", 30)
        hit = [one.sent - began for one in clients.since(began) if one.instance in (bad, 0)]
        print(f"{behaviour}: the last request reached the instance after {max(hit):.1f} s")
        speed.below(self, max(hit), 10, "seconds until the last request reached the instance")
        return bad

    def assert_release_is_rolled_back(self, share):
        old = self.deploy()
        self.wait_rolled_out()
        self.clients()
        done = self.release(self.spec(env={"BEHAVIOUR": share}), "--wait")
        self.assertEqual(done.returncode, 1, done.stdout)
        # A canary that is taken out at once has too few intervals beside the old revision.
        self.assertRegex(done.stdout + done.stderr, r"it failed \d+% of \d+ requests; "
                         r"(the old revision|before the change, the workload) failed 0% of \d+")
        self.wait(lambda: self.ready() == old, "only the old instances to be left", 30)

    def assert_floating_ip_moves(self, rule, words):
        holder = self.deploy_floating()
        clients = self.clients(floating=True, rate=20)
        self.cluster.hosts[holder].filter(rule)
        began = time.monotonic()
        self.wait(lambda: f"port {PORT} on {holder} {words}" in self.problems(), "the problem", 30)
        self.wait(lambda: self.holder() not in (holder, None), "another holder", 30)
        moved = time.monotonic()
        self.wait(lambda: len(clients.since(moved + 2)) > 60, "further requests", 30)
        last = max(one.sent for one in clients.since(began) if one.status != 200 or one.seconds > 1) - began
        print(f"{rule}: the last bad request was sent after {last:.1f} s")
        speed.below(self, last, min(30, moved + 2 - began), "seconds until the last bad request")
