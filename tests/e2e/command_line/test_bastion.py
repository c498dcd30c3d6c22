"""Tests that an operator needs access to only one agent, and that commands report what they lack or wait for."""
import json
import socket
import ssl
import unittest

import cluster as harness
import lan
from configured import Configuring, SharedCase, reader
from secured import SecuredCase


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Bastion(Configuring, unittest.TestCase):
    """The operator can reach only n2, which is a worker."""

    def run_muster(self, *words, node=None):
        return self.cluster.muster(*words, node="n2", timeout=30)

    def test_all_commands_work_through_one_agent(self):
        self.prepare()
        self.cluster = self.enterContext(lan.Lan(1, 2, "history: {interval: 1s}\n")).start().wait_whole()
        self.start(json.dumps({"name": "app", "command": ["sh", "-c", "echo hi; exec sleep 1000"],
                               "constraints": ["node == n3"]}))
        self.muster("kv", "put", "kept", "1")
        for name in ("n1", "n3"):
            self.cluster.hosts[name].filter(f"ip saddr {lan.OWN} tcp dport 7948 reject with tcp reset")
        self.wait(lambda: self.muster("logs", "app").endswith("hi\n"), "its output")
        self.assertEqual(self.muster("exec", "app", "--", "printenv", "MUSTER_NODE"), "n3\n")
        self.assertIn("load1", self.muster("history", "n3", "load1"))
        self.assertIn("history.interval", self.muster("config", "agent", "n3"))
        everywhere = self.muster("run", "--on", "every node", "--wait", "--", "sh", "-c", "echo from $MUSTER_NODE")
        self.assertEqual([name for name in self.cluster.nodes if f"from {name}\n" not in everywhere], [])
        self.assertIn("n3\n", self.muster("run", "--on", "n3", "--wait", "--", "printenv", "MUSTER_NODE"))
        self.muster("run", "--on", "n3", "--wait", "--", "true")  # empty output is not reported as missing
        self.assertIn("n9", self.muster("run", "--on", "n9", "--wait", "--", "true", status=3))
        self.muster("snapshot", "save", self.here / "saved")
        self.assertIn(self.cluster.name, self.muster("snapshot", "inspect", self.here / "saved"))

        self.cluster.kill_node("n3")
        self.assertRegex(self.muster("logs", "app", status=4), "on n3 is missing")
        self.wait(lambda: self.cluster.get("/v1/workloads/app", "n2")["instances"][0]["lost"], "app to be lost")
        self.assertRegex(self.muster("logs", "app", status=4), "on n3 is missing")


class Waits(SharedCase):
    def test_a_put_waits_for_its_rollout_and_fails_when_that_is_rolled_back(self):
        self.assertIn("nothing to wait for", self.put("app", "--wait", conf="one"))
        self.secret("word", "one")
        update = {"minReady": "1s", "deadline": "4s"}
        self.start(reader(self.notes, replicas=1, update=update))
        self.start(reader(self.notes, "secretive", replicas=1, conf={"secret": "word"}, update=update))
        self.assertIn("app", self.put("app", "--wait", "--timeout", "1m", conf="two"))
        self.assertEqual(self.contents(), ["two"])
        self.assertIn("rolled back", self.put("app", "--wait", conf="die", status=1))

        def put_secret(value, **more):
            return self.muster("secret", "put", "word", "--wait", "--timeout", "1m", "-f", self.write("word", value),
                               **more)
        self.assertIn("rolled back", put_secret("die", status=1))
        put_secret("two")
        self.assertEqual(self.contents("secretive"), ["two"])


class DnsNames(SecuredCase):
    identity = "  certificate_life: 10s\n"

    @classmethod
    def muster(cls, *arguments, status=0):
        if arguments[0] in ("init", "join") and "--dns-name" not in arguments:
            name = arguments[arguments.index("--name") + 1]
            arguments += ("--dns-name", f"{name}.Example.org", "--dns-name", f"muster.{name}.example.org")
        return super().muster(*arguments, status=status)

    def serial(self, node, host):
        context = ssl.create_default_context(cafile=self.directory / "n1/identity/ca.pem")
        with context.wrap_socket(socket.create_connection((self.address(node), harness.HTTP), 10),
                                 server_hostname=host) as connection:
            return connection.getpeercert()["serialNumber"]

    def test_a_certificate_has_the_names_of_init_and_join_also_after_its_renewal(self):
        self.join("n2", "agent")
        self.start("n2")
        self.serial("n1", "n1.example.org")
        first = self.wait(lambda: self.serial("n2", "n2.example.org"), "n2 to serve")
        self.wait(lambda: self.serial("n2", "muster.n2.example.org") != first, "a renewal", 30)
        self.assertRaises(ssl.SSLCertVerificationError, self.serial, "n2", "n1.example.org")

    def test_a_worker_does_not_get_a_name_of_the_first_master(self):
        with self.assertRaisesRegex(harness.Failure, "the name n1.example.org belongs to another node"):
            self.muster("join", "--join-token-file", self.token("agent"), "--name", "n3", "--dns-name",
                        "n1.example.org", "--advertise", self.address("n3"), "--data-dir", self.directory / "n3",
                        "-c", self.directory / "n3.yaml", self.address("n1"))


if __name__ == "__main__":
    unittest.main()
