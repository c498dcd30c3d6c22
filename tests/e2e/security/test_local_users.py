"""Tests the roles that an agent without identity gives to the users of its machine."""
import contextlib
import json
import os
import pathlib
import pwd
import shutil
import signal
import socket
import subprocess
import unittest

import cluster as harness
from consul_api import PORT, Writable

NOBODY, MEMBER, OWN = 65534, 1, 54321


@contextlib.contextmanager
def as_user(user):
    """Sockets that are created in the with block belong to `user`."""
    os.seteuid(user)
    try:
        yield
    finally:
        os.seteuid(0)


class WithAdminGroup(Writable):
    """One agent that runs as OWN. In its /etc/group, MEMBER is in muster-admin."""

    def __init__(self, settings=""):
        super().__init__(masters=1, workers=0, label="local-users")
        self.node = self.nodes["n1"]
        self.node.config.write_text(self.config_text(self.node) + settings)
        self.binary = shutil.copy(self.binary, self.directory)
        (self.directory / "group").write_text(f"muster-admin:x:54322:{pwd.getpwuid(MEMBER).pw_name}\n")
        for path in (self.directory, self.node.directory):
            os.chown(path, OWN, OWN)
        self.directory.chmod(0o755)

    def command(self, node):
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/group && exec "$@"', self.directory / "group",
                "setpriv", f"--reuid={OWN}", f"--regid={OWN}", "--clear-groups", *super().command(node)]

    def ask(self, user, method, path, body=None, **options):
        with as_user(user):
            return harness.request(self.node.address, method, path, body, timeout=10, **options)


@unittest.skipUnless(os.geteuid() == 0, "only root can become another user")
class LocalUsers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(WithAdminGroup()).start().wait_whole()

    def test_root_the_agents_user_and_the_admin_group_may_write(self):
        for user in (0, OWN, MEMBER):
            for port in (harness.HTTP, PORT):
                self.assertEqual(self.cluster.ask(user, "PUT", "/v1/kv/a", "b", port=port).status, 200, (user, port))

    def test_a_client_that_is_bound_to_the_loopback_interface_is_recognized(self):
        subprocess.run(["curl", "-sf", "--interface", "if!lo", "-XPUT", "-d", "b",
                        f"http://{self.cluster.node.address}:{harness.HTTP}/v1/kv/a"], check=True, capture_output=True)

    def test_other_users_may_read_and_send_alerts(self):
        for path in ("/v1/status", "/v1/workloads", "/metrics", "/"):
            self.assertEqual(self.cluster.ask(NOBODY, "GET", path).status, 200, path)
        self.assertEqual(self.cluster.ask(NOBODY, "GET", "/v1/catalog/nodes", port=PORT).status, 200)
        alerts = json.dumps([{"labels": {"alertname": "Slow"}}])
        self.assertEqual(self.cluster.ask(NOBODY, "POST", "/alertmanager/api/v2/alerts", alerts).status, 200)
        self.cluster.muster("status", user=NOBODY).check_returncode()

    def test_a_write_of_another_user_is_refused_with_the_remedy(self):
        for port in (harness.HTTP, PORT):
            for headers in ({}, {"X-Muster-Peer-Uid": "0"}):
                refused = self.cluster.ask(NOBODY, "PUT", "/v1/kv/refused", "b", port=port, headers=headers)
                self.assertEqual(refused.status, 403)
                self.assertIn(b"group muster-admin", refused.body)
        self.assertIn("group muster-admin", self.cluster.muster("kv", "put", "refused", "b", user=NOBODY).stderr)

    def test_a_client_that_has_closed_its_socket_is_not_taken_for_root(self):
        node = self.cluster.node
        harness.send(node.agent.pid, signal.SIGSTOP)  # it finds the connections closed
        try:
            for port in (harness.HTTP, PORT):
                with as_user(NOBODY), socket.create_connection((node.address, port)) as client:
                    client.sendall(b"PUT /v1/kv/closed HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nb")
        finally:
            harness.send(node.agent.pid, signal.SIGCONT)
        for port in (harness.HTTP, PORT):
            self.assertEqual(self.cluster.ask(0, "PUT", "/v1/kv/later", "b", port=port).status, 200)
        self.assertEqual(self.cluster.ask(0, "GET", "/v1/kv/closed").status, 404)

    def test_the_rpc_port_refuses_other_users(self):
        with as_user(NOBODY), socket.create_connection((self.cluster.node.address, harness.RPC), 10) as client:
            self.assertEqual(client.recv(1), b"")
        self.assertIn(b'reason="other_user"} 1', self.cluster.ask(0, "GET", "/metrics").body)

    def test_insecure_makes_every_user_an_admin(self):
        cluster = self.enterContext(WithAdminGroup("insecure: true\n")).start().wait_whole()
        for port in (harness.HTTP, PORT):
            self.assertEqual(cluster.ask(NOBODY, "PUT", "/v1/kv/a", "b", port=port).status, 200)

    @unittest.skipUnless(pathlib.Path("/proc/net/if_inet6").exists(), "this machine has no IPv6")
    def test_a_dev_agent_distinguishes_users_over_ipv6(self):
        cluster = self.enterContext(WithAdminGroup())
        cluster.node.address = "::1"
        cluster.command = lambda _: [cluster.binary, "agent", "--dev", "--address", "::1"]
        cluster.start().wait_for(lambda: cluster.ask(0, "PUT", "/v1/kv/a", "b").status == 200, "a write of root")
        self.addCleanup(cluster.stop, "n1")  # it then removes its data
        self.assertEqual([cluster.ask(NOBODY, method, "/v1/kv/a").status for method in ("GET", "DELETE")], [200, 403])


if __name__ == "__main__":
    unittest.main()
