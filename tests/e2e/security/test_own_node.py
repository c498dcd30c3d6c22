"""Tests that root on a node can read its own agent without a token, and that this opens nothing else."""
import http.client
import json
import os
import shutil
import signal
import ssl
import subprocess
import unittest

import cluster as harness
from secured import SecuredCase


class NodeCase(SecuredCase):
    """Each node runs an instance of `talk`, which prints the name of its node."""

    @classmethod
    def setUpClass(cls):
        if os.geteuid() != 0:
            raise unittest.SkipTest("only root can give a command its own /etc")
        super().setUpClass()
        cls.apply("talk", {"on": "every node"})

    @classmethod
    def close(cls):
        for agent in cls.agents.values():
            agent.send_signal(signal.SIGINT)  # SIGINT also stops the agent's instances
        for agent in cls.agents.values():
            harness.wait_for(lambda agent=agent: agent.poll() is not None, "an agent to leave", 60, 0.05)
        super().close()

    @classmethod
    def apply(cls, name, keys):
        path = cls.directory / "workload.json"
        path.write_text(json.dumps({"name": name, "update": {"minReady": "0s"}, **keys, "command": [
            "/bin/sh", "-c", "echo hello$ROUND from $MUSTER_NODE; exec sleep 300"]}))
        cls.ask("apply", "--wait", "-f", path, status=0)

    def command_on(self, name, *words):
        """The command line that runs `words` with the node's configuration as /etc/muster/muster.yaml."""
        etc = self.directory / f"{name}-etc"
        if not etc.exists():
            (etc / "muster").mkdir(parents=True)
            shutil.copy("/etc/ld.so.cache", etc)
            shutil.copy(self.directory / f"{name}.yaml", etc / "muster/muster.yaml")
            (etc / "ca.pem").write_text(self.authorities(name))
        return ["env", "-i", f"PATH={os.environ['PATH']}", "unshare", "-m", "sh", "-c",
                'mount --bind "$0" /etc && exec "$@"', etc, *words]

    def run_on(self, name, *words, status=0):
        done = subprocess.run(self.command_on(name, self.binary, *words), capture_output=True, text=True,
                              timeout=40 * harness.SCALE)
        if status is not None:
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def wait_for_output(self, name, *words, text):
        self.wait(lambda: text in self.run_on(name, *words, status=None).stdout, f"{words} to print {text}", 40)


class Worker(NodeCase):
    joining = (("n2", "agent"), ("n3", "agent"))

    def status_of(self, method, path, node="n2", certificate="n2", source=""):
        context = ssl.create_default_context(cadata=self.authorities("n1"))
        identity = self.directory / certificate / "identity"
        context.load_cert_chain(identity / "node.pem", identity / "node.key")
        connection = http.client.HTTPSConnection(self.address(node), harness.HTTP, context=context, timeout=20,
                                                 source_address=(source, 0))
        self.addCleanup(connection.close)
        connection.request(method, path)
        return connection.getresponse().status

    def test_root_reads_the_status_the_diagnosis_and_the_logs_of_its_node(self):
        status = self.run_on("n2", "status").stdout
        self.assertIn("node          n2", status)
        self.assertIn("problems      none, as far as n2 knows", status)
        bundle = self.directory / "bundle.json"
        self.assertIn("only n2 is examined", self.run_on("n2", "doctor", "--bundle", bundle, status=None).stdout)
        report = json.loads(bundle.read_text())
        self.assertLessEqual({one["kind"] for one in report["findings"]}, {"disk"})  # the test machine's own disk
        self.assertEqual((list(report["diagnosis"]), list(report["settings"])), (["n2"], ["n2"]))
        self.assertIsInstance(report["settings"]["n2"], dict)
        self.wait_for_output("n2", "logs", "talk", text="hello")
        logs = self.run_on("n2", "logs", "talk")
        self.assertEqual(logs.stdout, "hello from n2\n")
        self.assertIn("only the output on n2 is shown", logs.stderr)

    def test_logs_follow_the_instances_of_this_node_and_outlive_them(self):
        self.apply("local", {"constraints": ["node == n2"]})
        followed = self.directory / "followed"
        with followed.open("w") as output:
            follower = subprocess.Popen(self.command_on("n2", self.binary, "logs", "-f", "local"), stdout=output,
                                        stderr=subprocess.DEVNULL)
        self.addCleanup(follower.wait)
        self.addCleanup(follower.kill)
        self.wait(lambda: "hello from n2" in followed.read_text(), "the first instance's output")
        self.apply("local", {"constraints": ["node == n2"], "env": {"ROUND": " again"}})
        self.wait(lambda: "hello again from n2" in followed.read_text(), "the second instance's output")
        self.ask("delete", "local", status=0)
        self.wait(lambda: "local" not in self.ask("workloads").stdout, "the instance to end")
        self.assertIn("hello again from n2", self.run_on("n2", "logs", "local").stdout)
        self.assertIn("n3 has no output of", self.run_on("n3", "logs", "local", status=3).stderr)

    def test_other_commands_and_other_agents_need_a_token(self):
        for words in (["nodes"], ["delete", "talk"], ["--address", self.address("n1"), "status"],
                      ["--address", self.address("n3"), "logs", "talk"]):
            self.assertIn("requires authentication", self.run_on("n2", *words, status=1).stderr, words)

    def test_the_certificate_opens_no_write_no_cluster_state_and_no_other_node(self):
        self.assertEqual(self.status_of("GET", "/v1/nodes/n2/logs"), 200)
        refused = (401, 429)  # 429 follows many refusals
        for method, path in (("PUT", "/v1/kv/a"), ("DELETE", "/v1/workloads/talk"), ("POST", "/v1/nodes/n2/exec"),
                             ("GET", "/v1/workloads"), ("GET", "/v1/members"), ("GET", "/v1/secrets"),
                             ("GET", "/v1/files/1"), ("GET", "/v1/nodes/n3/logs"), ("GET", "/v1/nodes/n1/settings")):
            self.assertIn(self.status_of(method, path), refused, path)
        for node in ("n1", "n3"):
            for path in ("/v1/status", "/v1/nodes/n2/logs"):
                self.assertIn(self.status_of("GET", path, node=node), refused, (node, path))

    def test_a_copy_of_the_key_opens_nothing_from_another_address(self):
        subprocess.run(["ip", "address", "add", "192.0.2.7/32", "dev", "lo"], check=True)
        self.addCleanup(subprocess.run, ["ip", "address", "delete", "192.0.2.7/32", "dev", "lo"], check=True)
        self.assertEqual(self.status_of("GET", "/v1/status"), 200)
        self.assertEqual(self.status_of("GET", "/v1/status", source="192.0.2.7"), 401)

    def test_a_user_who_cannot_read_the_key_is_refused(self):
        with open(self.binary, "rb") as binary:  # the user may be unable to reach its directory
            done = subprocess.run(
                self.command_on("n2", "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups",
                                f"/proc/self/fd/{binary.fileno()}", "--ca", "/etc/ca.pem", "--address",
                                self.address("n2"), "status"),
                pass_fds=[binary.fileno()], capture_output=True, text=True, timeout=20 * harness.SCALE)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("requires authentication", done.stderr)


class WithoutQuorum(NodeCase):
    joining = (("n2", "master"), ("n3", "agent"))

    def test_a_master_and_a_worker_answer_also_after_a_restart(self):
        self.addCleanup(self.wait, lambda: self.ask("nodes", node="n2").returncode == 0, "n2 to return")
        self.addCleanup(self.start, "n2")  # so that it stops its instance in the end
        for name in ("n2", "n1", "n3"):
            self.agents[name].kill()
            self.agents[name].wait()
        for name in ("n1", "n3"):
            self.start(name)
        for name in ("n1", "n3"):
            with self.subTest(name):
                self.wait_for_output(name, "status", text="\ncritical: ")
                self.assertRegex(self.run_on(name, "doctor", status=1).stdout, "(?m)^(quorum|coordinator|node): ")
                self.assertIn(f"hello from {name}\n", self.run_on(name, "logs", "talk", status=None).stdout)


if __name__ == "__main__":
    unittest.main()
