"""Tests that `muster exec` runs a program in an instance's environment, requires an operator, and is audited."""
import base64
import json
import os
import pathlib
import random
import signal
import subprocess
import unittest

import cluster as harness
from configured import SharedCase
from described import Described
from terminal import on_terminal
from secured import SecuredCase


class Exec(Described, SharedCase):
    """The instance runs on one worker, and the requests go to the other worker."""

    def setUp(self):
        super().setUp()
        self.secret("dsn", "s3")
        self.start(json.dumps({
            "name": "app", "command": ["/bin/sleep", "1000"], "constraints": ["node == n5"], "workingDir": "/usr",
            "env": {"COLOUR": "blue", "DSN": {"secret": "dsn"}}, **({"user": "nobody"} if os.geteuid() == 0 else {})}))
        self.instance = self.cluster.instances("app")[0]["instance"]
        self.words = [self.cluster.binary, "--address", self.cluster.nodes["n4"].address, "exec"]

    def answer_to(self, method, path, body=None, node=None, headers=None):
        return harness.request(self.cluster.nodes[node or "n4"].address, method, path, body, timeout=10,
                               headers=headers)

    def test_exec_runs_in_the_instances_environment_and_forwards_streams_and_exit_status(self):
        done = self.cluster.muster("exec", self.instance, "--", "sh", "-c",
                                   "echo $(id -u) $PWD $COLOUR $DSN $MUSTER_NODE; echo bad >&2; exit 7", node="n4")
        user = 65534 if os.geteuid() == 0 else os.geteuid()
        self.assertEqual((done.returncode, done.stdout, done.stderr), (7, f"{user} /usr blue s3 n5\n", "bad\n"))
        data = random.Random(1).randbytes(1 << 20)
        copied = subprocess.run([*self.words, "--no-tty", "app", "--", "cat"], input=data, capture_output=True,
                                timeout=60 * harness.SCALE)
        self.assertEqual((copied.returncode, copied.stderr, copied.stdout == data), (0, b"", True))
        self.assertIn("/bin/nothing", self.muster("exec", "app", "--", "/bin/nothing", status=127, node="n5"))
        self.assertIn('"none"', self.muster("exec", "none", "--", "true", status=3))
        self.assertEqual(self.cluster.instances("app")[0]["restarts"], 0)

    def test_a_shell_has_a_terminal(self):
        shown, status = on_terminal([*self.words, "app"], {**self.cluster.environment(), "TERM": "vt100"},
                                    prompt="$ ", typed="echo $TERM $(tty) $((6 * 7)); exit 3\n")
        self.assertRegex(shown, rf"(?s)in instance {self.instance} on n5.*vt100 /dev/pts/\d+ 42")
        self.assertEqual(status, 3)
        piped = subprocess.run([*self.words, "-i", "-t", "app", "--", "sh", "-c", "tty; wc -c"], input="abc",
                               text=True, capture_output=True, timeout=15 * harness.SCALE, check=True)
        self.assertRegex(piped.stdout, r"(?s)/dev/pts/.*3\n")

    def test_a_session_outlasts_a_reader_that_pauses_for_longer_than_its_timeout(self):
        with subprocess.Popen([*self.words, "app", "--", "seq", "200000"], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE) as client:
            self.assertRaises(subprocess.TimeoutExpired, client.wait, 33)
            self.assertEqual(len(client.stdout.readlines()), 200000)
        self.assertEqual(client.returncode, 0)

    def test_an_interrupted_command_leaves_no_process_behind(self):
        with subprocess.Popen([*self.words, "app", "--", "sh", "-c", "sleep 1000 & echo $!; wait"],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as client:
            child = pathlib.Path(f"/proc/{int(client.stdout.readline())}/exe")
            self.assertTrue(child.exists())
            client.send_signal(signal.SIGINT)
        self.assertEqual(client.returncode, 130)
        self.wait(lambda: not child.exists(), "the child to end")

    def test_the_routes_match_the_openapi_document_and_a_request_may_be_repeated(self):
        self.read_config(self.answer_to("GET", "/v1/openapi.yaml").body.decode())

        def post(route, status=200, headers=None, **body):
            return json.loads(self.check("POST", f"/v1/nodes/{{name}}/{route}", body, status, name="n5",
                                         headers=headers).body)
        post("exec", 400, instance=self.instance, command=[])
        post("exec", 404, instance=self.instance + 1000, command=["cat"])
        session, = {post("exec", headers={"Muster-Request-Id": "once"}, instance=self.instance,
                         command=["cat"])["session"] for _ in range(2)}
        for _ in range(2):
            self.assertEqual(post("exec/io", session=session, input_offset=0, input_base64="aGk="), {"input_offset": 2})
        output = self.wait(lambda: (got := post("exec/io", session=session, after=0))["sequence"] and got, "output")
        self.assertEqual(base64.b64decode(output["stdout_base64"]), b"hi")
        self.assertEqual(post("exec/io", session=session, after=0), output)
        post("exec/io", session=session, close=True)
        post("exec/io", 404, session=session, after=1)
        for route in ("usage", "settings", "diagnosis"):
            for name in ("n1", "n5"):
                answer = self.check("GET", f"/v1/nodes/{{name}}/{route}", name=name)
                self.assertEqual(json.loads(answer.body)["node"], name)


class Secured(SecuredCase):
    joining = (("n2", "agent"),)

    def test_exec_requires_an_operator_and_is_audited_without_its_arguments(self):
        spec = self.directory / "app.yaml"
        spec.write_text("{name: app, command: [/bin/sleep, '1000'], constraints: [node == n2], stopGracePeriod: 1s}")
        self.ask("apply", "--wait", "-f", spec, status=0)
        self.addCleanup(self.ask, "delete", "--wait", "app")
        viewer, operator = self.token("viewer"), self.token("operator")
        for node in ("n1", "n2"):
            with self.subTest(node=node):
                refused = self.ask("exec", "-T", "app", "--", "echo", "hunter2", node=node, token=viewer)
                self.assertEqual(refused.stdout, "")
                self.assertIn("operator", refused.stderr)
                self.assertEqual(self.ask("exec", "-T", "app", "--", "echo", "hunter2", node=node, token=operator,
                                          status=0).stdout, "hunter2\n")
                audit = self.directory / node / "audit.log"
                self.wait(lambda audit=audit: audit.read_text().count('"/v1/nodes/n2/exec"') == 2, "two records")
                self.assertRegex(audit.read_text(), r"instance \d+: .*echo")
                self.assertNotIn("hunter2", audit.read_text() + self.log("n2"))


if __name__ == "__main__":
    unittest.main()
