"""Tests programs that muster probes but does not run: external endpoints, and workloads without a command."""
import json
import signal
import socket
import unittest

import lan
from checking import Checking
from services import dig, running

FLOATING = f"{lan.NETWORK}50"
PROBE = {"httpGet": {"path": "/readyz"}, "periodSeconds": 0.2, "timeoutSeconds": 2, "failureThreshold": 2}


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class ProbedServices(Checking, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(lan.Lan(masters=1, workers=2, label="probed",
                                                    settings="dns: {listen: '127.0.0.1:8600'}\n"))

    def setUp(self):
        self.prepare()
        self.cluster.restore()

    def serve(self, node):
        """Starts a server on that node's machine, outside of muster's control."""
        host = self.cluster.hosts[node]
        return self.enterContext(running(*host.inside, self.cluster.hello,
                                         env={"MUSTER_ADDRESS": "0.0.0.0", "MUSTER_PORT": "8080", "PATH": "/usr/bin"}))

    def ask(self, name, *words):
        return dig("127.0.0.1", f"{name}.service.muster", *words, inside=self.cluster.hosts["n1"].inside).answer

    def wait_listed(self, name, *nodes):
        wanted = [self.cluster.nodes[node].address for node in nodes]
        self.wait(lambda: sorted(one.data for one in self.ask(name)) == wanted, f"{name} to be at {wanted}")

    def test_an_external_endpoint_gets_traffic_while_its_probe_passes(self):
        self.serve("n2")
        endpoints = [f"{self.cluster.nodes[node].address}:8080" for node in ("n2", "n3")]
        self.cluster.apply(json.dumps({"name": "far", "external": endpoints, "readiness": PROBE}))
        self.wait_listed("far", "n2")
        self.assertIn(f"muster why check far@{endpoints[1]}", self.muster("why", "service", "far"))
        self.assertIn("is failing", self.muster("why", "check", f"far@{endpoints[1]}"))
        self.serve("n3")
        self.wait_listed("far", "n2", "n3")
        self.cluster.remove("far")
        self.wait(lambda: not self.checks(), "its checks to be deleted")

    def test_a_new_external_endpoint_is_not_ready_before_its_first_result(self):
        silent = self.enterContext(socket.create_server((lan.OWN, 0)))
        self.cluster.apply(json.dumps({"name": "new", "external": [f"{lan.OWN}:{silent.getsockname()[1]}"],
                                       "readiness": {**PROBE, "timeoutSeconds": 600}}))
        first = self.wait(lambda: self.checks() and self.cluster.get("/v1/services/new")["endpoints"], "its endpoint")
        self.assertEqual([one["ready"] for one in first], [False])

    def test_a_missing_command_causes_a_warning(self):
        file = self.write("web.yaml", json.dumps({"name": "web", "port": 8080, "readiness": PROBE}))
        self.assertIn("muster starts nothing", self.run_muster("apply", "-f", file).stderr)
        self.assertIn("cannot restart it", self.muster("restart", "web", status=1))

    def test_an_external_endpoint_may_be_a_host_name(self):
        self.cluster.apply(json.dumps({"name": "db", "external": ["db.example:5432"]}))
        answer = self.wait(lambda: self.ask("db"), "an answer")
        self.assertEqual([(one.type, one.data) for one in answer], [("CNAME", "db.example.")])
        self.assertEqual([one.data for one in self.ask("db", "SRV")], ["1 10 5432 db.example."])

    def test_a_floating_ip_and_a_service_follow_a_program_that_something_else_runs(self):
        servers = {"n3": self.serve("n3")}
        self.cluster.apply(json.dumps({
            "name": "proxy", "on": "every node", "constraints": ["role == worker"], "port": 8080, "readiness": PROBE,
            "floatingAddress": {"ip": f"{FLOATING}/24", "interface": "eth0"}, "lease": "3s"}))

        def holders():
            return [name for name, host in self.cluster.hosts.items() if FLOATING in host.addresses()]
        self.wait(lambda: holders() == ["n3"] and lan.serves(FLOATING), "the address to be where the program runs")
        servers["n2"] = self.serve("n2")
        self.wait(lambda: self.cluster.workload("proxy")["ready"] == 2, "both to be ready")
        self.cluster.kill_agent("n3")
        self.cluster.start().wait_whole(workloads=False)
        self.wait(lambda: self.cluster.workload("proxy")["ready"] == 2, "both after an agent's restart")
        holder, = self.wait(holders, "a holder")
        other, = set(servers) - {holder}
        servers[holder].send_signal(signal.SIGKILL)
        self.wait(lambda: holders() == [other] and lan.serves(FLOATING), "the address to move")
        self.wait_listed("proxy", other)
        self.cluster.remove("proxy")
        self.wait(lambda: not holders(), "the address to be released")
        self.assertIsNone(servers[other].poll())

    def test_only_a_unit_can_be_kept_running(self):
        self.cluster.apply(json.dumps({"name": "sleeper", "command": ["/bin/sleep", "1d"]}))
        self.cluster.apply(json.dumps({"name": "db", "driver": "systemd", "unit": "db.service"}))
        self.assertIn("only a workload with `unit`", self.muster("delete", "--keep", "sleeper", status=1))
        self.assertIn("its unit keeps running", self.muster("delete", "--keep", "db"))
        self.assertEqual(list(self.cluster.workloads()), ["sleeper"])


if __name__ == "__main__":
    unittest.main()
