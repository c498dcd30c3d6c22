"""How often, for how long and how secretly is a join token good, and until when what it gave?"""
import datetime
import json
import os
import pathlib
import socket
import subprocess
import time

import cluster as harness
from secured import SecuredCase


class LongNames(SecuredCase):
    """Names of 63 characters, as long as names may be."""
    cluster = "production-" + "c" * 52
    worker = "n2-" + "w" * 60
    master = "n3-" + "m" * 60
    joining = ((worker, "agent"), (master, "master"))

    @classmethod
    def address(cls, name):
        return cls.network + name[1]

    @classmethod
    def muster(cls, *arguments, status=0):
        named = [cls.cluster if argument == "prod" else argument for argument in arguments]
        return super().muster(*named, status=status)

    def test_a_cluster_with_long_names_is_secured_as_any_other(self):
        self.assertEqual({len(name) for name in (self.cluster, self.worker, self.master)}, {63})
        self.assertEqual(json.loads(self.ask("status", "--output", "json", node=self.worker,
                                             status=0).stdout)["cluster"], self.cluster)
        old = self.authorities(self.worker)
        self.ask("ca", "rotate", status=0)
        self.wait(lambda: old not in self.authorities(self.worker)
                  and self.authorities(self.worker).count("BEGIN") == 1,
                  "the authority to be replaced", 20)
        self.ask("kv", "put", "color", "blue", node=self.worker, status=0)


class Joins(SecuredCase):
    def made(self, *more):
        return json.loads(self.ask("token", "create", "--role", "agent", *more,
                                   "--output", "json", status=0).stdout)

    def file(self, token):
        path = self.directory / f"token-{token['id']}"
        path.touch(mode=0o600)
        path.write_text(token["token"] + "\n")
        return path

    def options(self, name, to=None):
        return ["--name", name, "--advertise", self.address(name),
                "--data-dir", str(self.directory / name),
                "-c", str(self.directory / f"{name}.yaml"),
                to or f"{self.address('n1')}:{harness.HTTP}"]

    def test_a_token_admits_as_many_nodes_as_it_has_uses(self):
        token = self.file(self.made("--uses", 2))
        self.join("n2", "agent", token)
        self.join("n3", "agent", token)
        self.assertNotEqual(self.join("n4", "agent", token, status=None).returncode, 0)
        self.assertFalse((self.directory / "n4.yaml").exists())

    def test_a_token_is_good_until_it_expires(self):
        token = self.made("--ttl", "1s")
        listed = json.loads(self.ask("token", "list", "--output", "json", status=0).stdout)
        ends = next(datetime.datetime.fromisoformat(one["expires"]).timestamp()
                    for one in listed["tokens"] if one["id"] == token["id"])
        self.assertLessEqual(ends - time.time(), 1)
        self.wait(lambda: time.time() > ends, "it to expire")
        refused = self.join("n5", "agent", self.file(token), status=None)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("expired", refused.stderr)

    def test_a_token_comes_by_standard_input(self):
        done = subprocess.run([self.binary, "join", "--token", "-", *self.options("n6")],
                              input=self.made()["token"] + "\n", capture_output=True, text=True,
                              timeout=20 * harness.SCALE, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue((self.directory / "n6.yaml").exists())

    def test_the_tls_secrets_of_a_join_are_not_logged(self):
        log = self.directory / "tls-secrets"
        log.touch()
        subprocess.run([self.binary, "join", "--token", "-", *self.options("n19")], input=self.made()["token"] + "\n",
                       env={**os.environ, "SSLKEYLOGFILE": str(log)}, capture_output=True, text=True,
                       timeout=20 * harness.SCALE, check=True)
        self.assertEqual(log.read_text(), "")

    def test_a_token_on_the_command_line_is_not_left_there(self):
        secret = self.made()["token"]
        with socket.create_server((self.address("n7"), 0)) as listener:
            listener.settimeout(20 * harness.SCALE)
            port = listener.getsockname()[1]
            with subprocess.Popen(
                    [self.binary, "join", "--token", secret,
                     *self.options("n7", f"{self.address('n7')}:{port}")],
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
                with listener.accept()[0]:  # it is at work, and waits for an answer
                    line = pathlib.Path(f"/proc/{process.pid}/cmdline").read_bytes()
                    process.kill()
        self.assertIn(b"join", line)
        self.assertNotIn(secret.encode(), line)
        self.assertNotIn(secret.encode()[-16:], line)

    def test_a_node_that_was_revoked_while_it_was_down_is_not_let_in_again(self):
        self.join("n9", "agent")
        self.start("n9")
        self.wait(lambda: "n9" in self.nodes(), "n9 to be registered")
        agent = self.agents.pop("n9")
        agent.kill()
        agent.wait()
        self.ask("revoke", "n9", status=0)
        before = self.log("n1").count("was revoked")
        let_in = self.log("n9").count("registered with coordinator")
        self.start("n9")
        self.wait(lambda: self.log("n1").count("was revoked") > before, "n1 to refuse it", 5)
        self.wait(lambda: "revoked" in self.log("n9"), "n9 to be told", 5)
        self.assertEqual(self.log("n9").count("registered with coordinator"), let_in)

    def test_who_mistypes_is_told_what_to_write_and_keeps_his_token(self):
        made = self.made()
        token, n1 = self.file(made), self.address("n1")

        def refusal(*options, name="n8"):
            done = self.muster("join", "--join-token-file", token, *options, *self.options(name)[4:-1],
                               status=None)
            self.assertNotEqual(done.returncode, 0, done.stdout)
            return done.stderr
        n8 = ("--name", "n8", "--advertise", self.address("n8"))
        for port in (harness.RPC, harness.GOSSIP):
            with self.subTest(port=port):
                self.assertIn("HTTP port of a master", refusal(*n8, f"{n1}:{port}"))
        at = f"{n1}:{harness.HTTP}"
        self.assertIn("--advertise", refusal("--name", "n8", "--advertise", f"{self.address('n8')}:7948", at))
        taken = refusal("--name", "n1", "--advertise", self.address("n8"), at)
        self.assertIn("muster revoke n1", taken)
        self.assertNotIn("decide", taken)  # what a program would do about a conflict
        listed = json.loads(self.ask("token", "list", "--output", "json", status=0).stdout)["tokens"]
        self.assertEqual([one["uses_left"] for one in listed if one["id"] == made["id"]], [1])

        self.join("n8", "agent", token, to=f"https://{at}/")
        used_up = self.join("n10", "agent", token, status=None).stderr
        self.assertIn("make another", used_up)
        self.assertNotIn("role", used_up)

    def test_a_token_may_belong_to_whoever_brings_it(self):
        if os.geteuid() != 0:
            self.skipTest("only root can give a file away")
        token = self.file(self.made())
        os.chown(token, 65534, 65534)
        self.join("n11", "agent", token)

    def test_who_answers_and_is_not_known_is_not_called_dead(self):
        strange = self.directory / "strange.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-keyout", "/dev/null", "-out", strange, "-subj", "/CN=strange"],
                       check=True, capture_output=True)
        for authorities, reason in ((strange, "not signed by a CA"),
                                    (self.directory / "none.pem", "there is no file")):
            with self.subTest(authorities=authorities.name):
                done = self.muster("--ca", authorities, "--address", f"https://{self.address('n1')}:{harness.HTTP}",
                                   "status", status=1)
                self.assertIn(reason, done.stderr)
                self.assertNotIn("is it running", done.stderr)
