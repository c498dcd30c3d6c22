"""Tests that revocation in a secured cluster takes effect everywhere at once, and that tokens do not leak."""
import contextlib
import json
import os
import shutil
import socket
import ssl
import subprocess
import threading
import time
import unittest
import urllib.parse

import cluster as harness
import speed
from secured import SecuredCase


class Guards(SecuredCase):
    joining = (("n2", "agent"),)

    def setUp(self):
        self.admin = (self.directory / "n1" / "identity" / "admin.token").read_text().strip()

    def connect(self, node="n1", certificate=None):
        """Opens a TLS connection on which the test writes raw HTTP."""
        context = ssl.create_default_context(cafile=self.directory / node / "identity" / "ca.pem")
        if certificate:
            context.load_cert_chain(*certificate)
        plain = socket.create_connection((self.address(node), harness.HTTP), 20 * harness.SCALE)
        return context.wrap_socket(plain, server_hostname=self.address(node))

    def send_request(self, connection, line, token=None, fields="", body=b""):
        authorization = f"Authorization: Bearer {token}\r\n" if token else ""
        connection.sendall(f"{line} HTTP/1.1\r\nHost: x\r\n{authorization}{fields}\r\n".encode() + body)

    def read_rest(self, connection):
        """Returns all remaining data, until the connection closes."""
        answer = b""
        with contextlib.suppress(ssl.SSLError, ConnectionResetError):
            while piece := connection.recv(65536):
                answer += piece
        return answer.decode()

    def ask_as(self, line, **how):
        with contextlib.closing(self.connect()) as connection:
            self.send_request(connection, line, fields="Connection: close\r\n", **how)
            return self.read_rest(connection)

    def audit(self):
        return (self.directory / "n1" / "audit.log").read_text()

    def user(self, name, role="viewer"):
        base = self.directory / name
        made = self.ask("user", "certificate", name, "--role", role, "--out", base, "--output",
                        "json", status=0)
        return (base.with_suffix(".pem"), base.with_suffix(".key")), json.loads(made.stdout)

    # --- revocation ---
    def held(self, node="n1", token=None, certificate=None):
        """Starts a blocking read and a stream. Returns a dict that gets their responses when they end, and the
        threads that read them.
        """
        answers, threads = {}, []
        for name, path in (("read", f"/v1/kv/held?index={10 ** 12}&wait=10m"),
                           ("stream", "/v1/watch")):
            connection = self.connect(node, certificate)
            self.addCleanup(connection.close)
            self.send_request(connection, f"GET {path}", token, "Connection: close\r\n")

            # The stream's first line, `: muster`, proves that the stream is open. The blocking read was sent earlier,
            # so it is waiting too.
            begun = b""
            while name == "stream" and b": muster" not in begun:
                piece = connection.recv(65536)
                self.assertTrue(piece, begun)
                begun += piece

            def receive(name=name, connection=connection, begun=begun):
                answers[name] = begun.decode() + self.read_rest(connection)
            threads.append(threading.Thread(target=receive, daemon=True))
            threads[-1].start()
        return answers, threads

    def ended(self, answers, threads, within=6.0):
        begun = time.monotonic()
        for thread in threads:
            thread.join(30 * harness.SCALE)
            self.assertFalse(thread.is_alive())
        self.assertEqual(sorted(answers), ["read", "stream"], "the agent must close both connections")
        speed.below(self, time.monotonic() - begun, within * harness.SCALE, "seconds until both connections end")
        return answers

    @speed.limited
    def test_open_reads_and_streams_end_when_the_token_is_revoked(self):
        for node in ("n1", "n2"):
            with self.subTest(node=node):
                path = self.token("viewer")
                held = self.held(node, token=path.read_text().strip())
                self.ask("token", "revoke", path.name.removeprefix("token-"), status=0)
                answers = self.ended(*held)
                self.assertRegex(answers["read"], r"^HTTP/1.1 40[13] ")
                self.assertIn(": muster", answers["stream"])
                self.ask("kv", "put", "held", "secret", status=0)
                self.assertNotIn("c2VjcmV0", str(answers))

    @speed.limited
    def test_open_reads_and_streams_end_when_a_user_certificate_is_revoked(self):
        certificate, made = self.user("vera")
        held = self.held(certificate=certificate)
        self.ask("revoke", "--serial", made["serial"], status=0)
        self.assertRegex(self.ended(*held)["read"], "^HTTP/1.1 401 ")

    @speed.limited
    def test_when_a_ca_is_retired_its_clients_are_disconnected(self):
        certificate, _ = self.user("olga")
        with contextlib.closing(self.connect(certificate=certificate)) as idle:
            self.send_request(idle, "GET /v1/self")
            self.assertIn(b"200 OK", idle.recv(65536))
            held = self.held(certificate=certificate)
            self.assertIn("olga", self.ask("user", "list", status=0).stdout)
            self.ask("ca", "rotate", status=0)

            def retired():
                answer = self.ask_as("GET /v1/rotations", token=self.admin)
                return '"rotations":[]' in answer
            self.wait(retired, "the old CA to be retired", 40)
            self.ended(*held)
            self.assertEqual(self.read_rest(idle).count("HTTP/1.1"), 0)
        self.assertNotIn("olga", self.ask("user", "list", status=0).stdout)
        with self.assertRaises(OSError):
            with contextlib.closing(self.connect(certificate=certificate)) as again:
                self.send_request(again, "GET /v1/self")
                if not again.recv(100):
                    raise OSError("closed")

    # --- token leaks and the audit log ---
    def test_a_whole_token_given_as_its_id_is_revoked_and_never_logged(self):
        path = self.token("operator")
        token = path.read_text().strip()
        secret = token.split("-")[4]
        done = self.ask("token", "revoke", token)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("401", self.ask_as("GET /v1/status", token=token).splitlines()[0])
        output = done.stdout + done.stderr
        output += self.ask("token", "revoke", token).stderr
        for path in (f"/v1/workloads/a?access_token={token}", f"/v1/nodes/{token}/revoke",
                     f"/v1/kv/a?{urllib.parse.quote(token).replace('-', '%2D')}=1"):
            for method in ("GET", "DELETE", "POST"):
                output += self.ask_as(f"{method} {path}", token=self.admin)
                output += self.ask_as(f"{method} {path}")
        self.assertNotIn(secret, output)
        self.assertNotIn(secret, self.audit())
        self.assertNotIn(secret, self.log("n1"))
        self.assertIn(token.split("-")[3], self.audit())

    def test_a_refused_join_is_audited(self):
        token = self.token("agent")
        refused = self.muster(
            "join", "--join-token-file", token, "--name", "n1", "--advertise", self.address("n1"),
            "--data-dir", self.directory / "again", "-c", self.directory / "again.yaml",
            f"{self.address('n1')}:{harness.HTTP}", status=None)
        self.assertNotEqual(refused.returncode, 0)
        lines = [json.loads(line) for line in self.audit().splitlines()]
        found = [line for line in lines if line["path"] == "/v1/join" and line["status"] >= 400]
        self.assertTrue(found, lines[-3:])
        self.assertIn("node n1", found[-1]["subject"])
        self.assertEqual(found[-1]["outcome"], "refused")

    # --- kinds of clients and requests ---
    def test_a_user_certificate_at_a_worker_is_refused_with_the_address_of_a_master(self):
        certificate, _ = self.user("wanda")
        with contextlib.closing(self.connect("n2", certificate)) as connection:
            self.send_request(connection, "GET /v1/workloads", fields="Connection: close\r\n")
            answer = self.read_rest(connection)
        self.assertIn(" 403 ", answer.splitlines()[0])
        self.assertIn(f"n1 at https://{self.address('n1')}:{harness.HTTP}", answer)

    def test_other_http_versions_and_header_case_work_and_plain_http_gets_a_hint(self):
        with contextlib.closing(self.connect()) as connection:
            connection.sendall(f"GET /v1/self HTTP/1.0\r\nauthorization: bEARER  {self.admin}"
                               "\r\n\r\n".encode())
            answer = self.read_rest(connection)
        self.assertIn(" 200 ", answer.splitlines()[0])
        self.assertIn('"role":"admin"', answer)
        with socket.create_connection((self.address("n1"), harness.HTTP), 10) as plain:
            plain.sendall(b"GET /v1/self HTTP/1.1\r\nHost: x\r\n\r\n")
            reply = b""
            while piece := plain.recv(4096):
                reply += piece
        self.assertIn(b"https://", reply)

    def test_a_truncated_request_is_not_executed(self):
        for fields, body in (("Content-Length: 1000\r\n", b"x" * 10),
                             ("Content-Length: 200000\r\n", b"x" * 100_000),
                             ("Transfer-Encoding: chunked\r\n", b"a\r\n0123456789\r\n")):
            for politely in (True, False):
                with contextlib.closing(self.connect()) as connection:
                    self.send_request(connection, "PUT /v1/kv/cut", self.admin, fields, body)
                    if politely:
                        with contextlib.suppress(OSError):
                            connection.unwrap()
                    else:
                        socket.socket.shutdown(connection, socket.SHUT_WR)  # like a broken connection
                        self.assertNotIn(" 200 ", self.read_rest(connection))
        self.ask("kv", "put", "whole", "1", status=0)
        self.assertNotEqual(self.ask("kv", "get", "cut").returncode, 0)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_with_a_ca_option_the_cli_ignores_the_system_trust_store(self):
        machine = self.directory / "machine"
        machine.mkdir()
        for name in ("cluster.pem", "ca-certificates.crt"):
            shutil.copy(self.directory / "n1" / "identity" / "ca.pem", machine / name)
        subprocess.run(["openssl", "rehash", machine], check=True, capture_output=True)
        self.muster("init", "--name", "n12", "--cluster", "other", "--advertise",
                    self.address("n12"), "--data-dir", self.directory / "n12", "-c",
                    self.directory / "n12.yaml")

        def ask(*trust):
            return subprocess.run(
                ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/ssl/certs && exec "$@"',
                 machine, self.binary, *trust, "--token-file",
                 self.directory / "n1" / "identity" / "admin.token", "--address",
                 f"https://{self.address('n1')}:{harness.HTTP}", "status"],
                capture_output=True, text=True, timeout=20 * harness.SCALE)
        self.assertEqual(ask().returncode, 0)  # the system trust store has n1's CA
        refused = ask("--ca", self.directory / "n12" / "identity" / "ca.pem")
        self.assertNotEqual(refused.returncode, 0, refused.stdout)
        self.assertIn("certificate", refused.stderr)
