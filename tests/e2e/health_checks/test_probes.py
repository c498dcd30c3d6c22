"""Tests that probes report the real state of a workload, and that probe errors do not count as failures."""
import os
import pathlib
import re
import socket
import subprocess
import threading
import time
import unittest

import cluster as harness
from receiver import Receiver
from shared import ClusterCase

HERE = pathlib.Path(__file__).resolve().parents[1]
ROOT_ONLY = unittest.skipUnless(os.geteuid() == 0, "needs root")
# With this line in resolv.conf, an unanswered lookup takes 150 s, which is longer than any deadline of the tests.
LONG_LOOKUPS = "options timeout:30 attempts:5\n"


def results(cluster, node, workload, probe):
    """Returns {result: count} for a probe, from the agent's metrics."""
    text = harness.request(cluster.nodes[node].address, "GET", "/metrics", timeout=10).body.decode()
    found = re.findall(r'^muster_probe_results_total\{(.*)\} (\S+)$', text, re.MULTILINE)
    labels = [(dict(re.findall(r'(\w+)="([^"]*)"', one)), float(value)) for one, value in found]
    return {one["result"]: value for one, value in labels
            if one["workload"] == workload and one["probe"] == probe}


class Asleep:
    """Mixin for tests that run a sleeping workload and vary only its probes."""

    def apply(self, name="job", **keys):
        keys = {"command": ["/bin/sleep", "1000"], "port": None, "liveness": None,
                "readiness": None, "replicas": 1, **keys}
        self.cluster.apply(self.cluster.spec(name, **keys))
        self.cluster.wait_for(lambda: self.instance(name)["pid"], f"{name} to run", 20, 0.02)

    def instance(self, name="job"):
        return (self.cluster.instances(name) or [{"pid": 0, "phase": "pending"}])[0]

    def wait_result(self, result, count, probe="liveness", name="job"):
        node = self.instance(name)["node"]
        self.cluster.wait_for(
            lambda: results(self.cluster, node, name, probe).get(result, 0) >= count,
            f"{count} times {result} of {name}'s {probe}", 30, 0.05)


def shell(script, **fields):
    return {"exec": {"command": ["/bin/sh", "-c", script]}, "periodSeconds": 0.2, **fields}


class ExecProbes(Asleep, ClusterCase):
    def test_a_program_that_succeeds_passes_readiness_and_liveness(self):
        self.apply(liveness=shell("exit 0"), readiness=shell("exit 0"))
        self.cluster.wait_for(lambda: self.cluster.settled("job"), "job to be ready", 20, 0.02)
        self.wait_result("success", 5)
        self.assertEqual(self.instance()["restarts"], 0)

    @ROOT_ONLY
    def test_exec_uses_the_user_directory_and_environment_of_the_workload(self):
        directory = self.cluster.directory / "place"
        directory.mkdir(exist_ok=True)
        for parent in (directory, self.cluster.directory):
            parent.chmod(0o755)
        self.apply(user="nobody", workingDir=str(directory), env={"WORD": "here"}, readiness=shell(
            f'echo "$(id -un) $PWD $WORD" >/dev/stderr; [ "$(id -un) $PWD $WORD" = "nobody {directory} here" ]'))
        self.cluster.wait_for(lambda: self.cluster.settled("job"), "job to be ready", 20, 0.02)

    def test_much_output_and_children_left_behind_do_no_harm(self):
        self.apply(readiness=shell(
            "head -c 5000000 /dev/zero; sleep 1000 & setsid sleep 1000 >/dev/null 2>&1 & exit 0"))
        self.cluster.wait_for(lambda: self.instance()["phase"] == "ready", "job to be ready", 20, 0.02)
        self.wait_result("success", 3, "readiness")
        self.cluster.wait_for(lambda: len(self.cluster.processes("job")) <= 2,
                              "what the probes left behind to be ended", 10, 0.02)

    def test_the_program_fails_and_is_killed_with_its_children_if_it_hangs(self):
        since = self.cluster.last_event()
        self.apply(liveness=shell("trap '' TERM; echo no database; sleep 1000 & wait", timeoutSeconds=0.3,
                                  failureThreshold=2, initialDelaySeconds=0.1))
        event = self.cluster.wait_event("instance-running", since, text="liveness probe failed")
        self.assertIn("no answer within 300 ms: no database", event["text"])
        self.cluster.wait_for(lambda: self.instance()["restarts"] >= 1, "the restart", 20, 0.02)

    def test_a_program_that_is_missing_is_reported_and_causes_no_restart(self):
        self.apply(liveness={"exec": {"command": ["/nowhere/check"]}, "periodSeconds": 0.2,
                             "failureThreshold": 1})
        before = self.instance()
        self.wait_result("error", 8)
        self.assertEqual(results(self.cluster, before["node"], "job", "liveness").get("failure", 0), 0)
        self.assertEqual((self.instance()["pid"], self.instance()["restarts"]), (before["pid"], 0))
        self.cluster.wait_for(lambda: "/nowhere/check" in self.instance()["why"], "its name in `why`", 10)


class Startup(Asleep, ClusterCase):
    def test_the_other_probes_wait_until_the_startup_probe_passes(self):
        started = self.cluster.directory / "started"
        probe = shell(f"test -e {started} || {{ echo loading; exit 1; }}", failureThreshold=1)
        self.apply("slow", startup={**probe, "failureThreshold": 1000}, liveness=probe)
        self.cluster.wait_for(lambda: "startup probe: " in self.instance("slow").get("probe", ""), "its answer", 20)
        self.assertIn("loading", self.instance("slow")["probe"])
        self.wait_result("failure", 10, "startup", "slow")
        self.assertEqual(results(self.cluster, self.instance("slow")["node"], "slow", "liveness"), {})
        self.assertEqual((self.instance("slow")["phase"], self.instance("slow")["restarts"]), ("running", 0))
        started.touch()
        self.cluster.wait_for(lambda: self.cluster.settled("slow"), "it to be ready", 20, 0.02)
        self.wait_result("success", 3, name="slow")
        self.assertEqual(results(self.cluster, self.instance("slow")["node"], "slow", "startup")["success"], 1)

    def test_the_probes_own_grace_period_applies_after_a_failed_startup(self):
        since = self.cluster.last_event()
        # only the first start ignores SIGTERM; a later one would delay the cleanup by an hour
        once = self.cluster.directory / "deaf-once"
        script = f"test -e {once} || {{ trap '' TERM; touch {once}; }}; while :; do sleep 1; done"
        self.apply(command=["/bin/sh", "-c", script], stopGracePeriod="1h",
                   startup=shell("exit 1", failureThreshold=2, terminationGracePeriodSeconds=1))
        self.cluster.wait_event("instance-backoff", since, text="startup probe failed: /bin/sh: exit 1")
        self.cluster.wait_for(lambda: self.instance()["restarts"] >= 1, "the restart", 20, 0.02)


class Grpc(Asleep, ClusterCase):
    def test_the_probe_follows_the_health_status_of_the_server_or_of_a_service(self):
        states = self.cluster.directory / "states"
        states.mkdir()
        (states / "all").write_text("1")
        soon = {"periodSeconds": 0.2, "timeoutSeconds": 5}
        self.apply(command=["/usr/bin/python3", "-I", str(HERE / "grpc_health.py"), str(states)], port=8090,
                   startup={"grpc": {}, "failureThreshold": 1000, **soon},
                   readiness={"grpc": {"port": 8090, "service": "web"}, **soon})
        for state, expected in ((None, 'it knows no service "web"'), ("2", "NOT_SERVING")):
            if state:
                (states / "web").write_text(state)
            self.cluster.wait_for(lambda expected=expected: expected in self.instance().get("probe", ""), expected, 30)
        (states / "web").write_text("1")
        self.cluster.wait_for(lambda: self.cluster.settled("job"), "job to be ready", 20, 0.02)


HTTPS_SERVER = """
import http.server, os, ssl, sys
class Answer(http.server.BaseHTTPRequestHandler):  # without a length, and closed without close_notify
    def do_GET(self):
        self.send_response(200 if self.path == "/there" else 302)
        self.send_header("Location", "there")
        self.end_headers()
        self.wfile.write(b"well")
        print(self.path, "resumed" if self.connection.session_reused else "shown", flush=True)
server = http.server.HTTPServer((os.environ["MUSTER_ADDRESS"], int(os.environ["MUSTER_PORT"])), Answer)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(*sys.argv[1:])
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""


class Https(Asleep, ClusterCase):
    def test_the_certificate_is_not_verified(self):
        certificate, key = (str(self.cluster.directory / name) for name in ("web.pem", "web.key"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=another",
                        "-days", "1", "-out", certificate, "-keyout", key], check=True, capture_output=True)
        self.apply(command=["/usr/bin/python3", "-I", "-c", HTTPS_SERVER, certificate, key], port=8090,
                   readiness={"httpGet": {"scheme": "https", "path": "/"}, "periodSeconds": 0.2, "timeoutSeconds": 5})
        self.cluster.wait_for(lambda: self.cluster.settled("job"), "job to be ready", 30, 0.02)
        self.cluster.wait_for(lambda: self.cluster.muster("logs", "job").stdout.count("/there shown") >= 5,
                              "its certificate to be shown again and again", 30, 0.1)


class NotReady(Asleep, ClusterCase):
    def test_an_instance_that_is_not_ready_shows_the_result_of_its_probe(self):
        since = self.cluster.last_event()
        self.cluster.apply(self.cluster.spec(replicas=1, readiness={
            "httpGet": {"path": "/nowhere"}, "periodSeconds": 0.1}))
        shown = self.cluster.wait_for(lambda: self.instance("web").get("probe"), "its probe's answer", 20)
        self.assertRegex(shown, r"^GET http://[0-9.]+:8080/nowhere: status 404$")
        self.assertIn("status 404", self.cluster.muster("workloads", "web").stdout)
        self.cluster.wait_event("instance-running", since, text="status 404")
        time.sleep(2)  # repeated identical results must not add events
        events = [one for one in self.cluster.events(since) if "status 404" in one["text"]]
        self.assertEqual(len(events), 1, events)


class NameServer:
    """A DNS server that receives queries and never answers."""

    def __init__(self, address):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        self.asked = 0
        self.thread = threading.Thread(target=self.listen, daemon=True)
        self.thread.start()

    def listen(self):
        while self.socket.recv(4096) != b"end":
            self.asked += 1

    def close(self):
        self.socket.sendto(b"end", self.socket.getsockname())
        self.thread.join()
        self.socket.close()


class OwnResolverCluster(harness.Cluster):
    """A cluster whose agents use the resolv.conf in the cluster's directory."""

    def command(self, node):
        script = 'mount --bind "$0" /etc/resolv.conf && exec "$@"'
        return ["unshare", "--mount", "--propagation", "private", "sh", "-c", script,
                str(self.directory / "resolv.conf"), *super().command(node)]


@ROOT_ONLY
class SlowNameServer(Asleep, unittest.TestCase):
    def test_a_slow_name_server_causes_no_restart_and_delays_neither_other_work_nor_shutdown(self):
        with Receiver() as receiver, OwnResolverCluster(1, 0, [
                ("named", "http://hooks.example.com/"), ("hook", receiver.url)]) as cluster:
            self.cluster = cluster
            server = NameServer(cluster.network + "250")
            self.addCleanup(server.close)
            (cluster.directory / "resolv.conf").write_text(f"nameserver {cluster.network}250\n{LONG_LOOKUPS}")
            cluster.start()
            cluster.wait_whole()
            soon = {"periodSeconds": 0.2, "timeoutSeconds": 0.5, "failureThreshold": 1}
            self.apply("named", liveness={"tcpSocket": {"host": "db.example.com", "port": 80}, **soon})
            # The initial delay gives web time to listen, because its startup is not under test.
            cluster.apply(cluster.spec(replicas=1, liveness={
                "httpGet": {"path": "/healthz"}, "initialDelaySeconds": harness.SCALE, **soon}))
            cluster.apply(cluster.spec("stuck", constraints=["zone == nowhere"]))
            cluster.wait_for(lambda: cluster.settled("web"), "web to be ready", 20, 0.02)
            cluster.wait_for(lambda: receiver.alerts("WorkloadUnplaceable", "firing"),
                             "the receiver that needs no name", 10, 0.02)
            self.wait_result("error", 8, name="named")
            self.wait_result("success", 20, name="web")
            self.assertGreater(server.asked, 0)
            self.assertEqual(results(cluster, "n1", "named", "liveness").get("failure", 0), 0)
            self.assertEqual([self.instance(one)["restarts"] for one in ("named", "web")], [0, 0])
            threads = len(list(pathlib.Path(f"/proc/{cluster.nodes['n1'].agent.pid}/task").iterdir()))
            self.assertLess(threads, 300)
            self.assertEqual(cluster.stop("n1"), 0)
