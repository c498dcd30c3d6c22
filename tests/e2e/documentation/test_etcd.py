"""Tests that the etcd example refuses strangers, and keeps its data when a node is lost. Needs root."""
import http.client
import re
import shutil
import ssl
import subprocess
import unittest

import cluster as harness
import lan

EXAMPLE = (harness.ROOT / "systemd/examples/etcd.yaml").read_text()
CLIENT_PORT, PEER_PORT, METRICS_PORT = 2379, 2380, 2381


class LanWithDns(lan.Lan):
    """Each node resolves names through its own agent."""

    def resolving(self):
        resolver = self.directory / "resolv.conf"
        resolver.write_text("nameserver 127.0.0.1\n")
        return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(resolver)]

    def command(self, node):
        return [*self.resolving(), *super().command(node)]


@unittest.skipUnless(lan.possible() and shutil.which("etcd"), "it takes root and etcd")
class Etcd(unittest.TestCase):
    def create_certificates(self, name):
        """Runs the commands in the example's header. Returns their directory, and the file of each secret."""
        directory = self.lan.directory / name
        directory.mkdir()
        commands = re.sub(r"(?m)^#", "", re.search(r"(?ms)^#   umask.*?secret put.*?$", EXAMPLE)[0])
        done = subprocess.run(["sh", "-ec", 'muster() { shift 2; echo "$@"; }\n' + commands], cwd=directory,
                              capture_output=True, text=True, check=True)
        return directory, dict(pair.split("=") for pair in done.stdout.split())

    def apply_example(self):
        """A plain cluster refuses secrets, so the files come from a config set."""
        self.certificates, secrets = self.create_certificates("certificates")
        done = self.lan.muster("config", "put", "etcd", *(self.certificates / file for file in secrets.values()))
        self.assertEqual(done.returncode, 0, done.stderr)
        text = re.sub(r"\{secret: (\S+)\}", lambda found: f"{{config: etcd/{secrets[found[1]]}}}", EXAMPLE)
        self.lan.apply(text.replace("/var/lib/muster-etcd", str(self.lan.directory / "etcd")))

    def on_node(self, node, *command):
        return subprocess.run([*self.lan.resolving(), *self.lan.hosts[node].inside, *command], cwd=self.certificates,
                              capture_output=True, text=True, check=False)

    def ask(self, node, *words):
        return self.on_node(node, "etcdctl", "--endpoints", f"https://{node}.node.muster:{CLIENT_PORT}", "--cacert",
                            "ca.pem", "--cert", "client.pem", "--key", "client.key", "--command-timeout", "2s",
                            *words).stdout

    def admits(self, node, port, identity=None, tls=True):
        """Returns whether the port answers a request. `identity` is a certificate and its key, without the suffix."""
        address, timeout = self.lan.nodes[node].address, 5 * harness.SCALE
        context = ssl.create_default_context(cafile=self.certificates / "ca.pem")
        context.check_hostname = False
        if identity:
            context.load_cert_chain(f"{identity}.pem", f"{identity}.key")
        connection = (http.client.HTTPSConnection(address, port, timeout=timeout, context=context) if tls
                      else http.client.HTTPConnection(address, port, timeout=timeout))
        try:
            connection.request("GET", "/version")
            return connection.getresponse().status == 200
        except (ConnectionError, ssl.SSLError, http.client.BadStatusLine):
            return False
        finally:
            connection.close()

    def assert_strangers_are_refused(self, node):
        foreign, _ = self.create_certificates("foreign")
        for port in (CLIENT_PORT, PEER_PORT):
            self.assertTrue(self.admits(node, port, self.certificates / "member"))
            self.assertEqual(self.admits(node, port, self.certificates / "client"), port == CLIENT_PORT)
            self.assertFalse(self.admits(node, port, foreign / "member"))
            self.assertFalse(self.admits(node, port))
            self.assertFalse(self.admits(node, port, tls=False))
        self.assertFalse(self.admits(node, METRICS_PORT, tls=False))

    def members(self):
        ready = {one["index"]: one["node"] for one in self.lan.instances("etcd")
                 if one["phase"] == "ready" and not one["lost"]}
        return ready if set(ready) == {0, 1, 2} else None

    def test_three_members_keep_their_data_through_the_loss_of_a_node(self):
        self.lan = self.enterContext(LanWithDns(masters=3, workers=1, settings="dns: {listen: '127.0.0.1:53'}\n"))
        self.lan.start().wait_whole()
        self.apply_example()
        before = self.lan.wait_for(self.members, "three members", 90, 0.2)
        self.lan.wait_for(lambda: self.ask(before[0], "put", "colour", "green") == "OK\n", "a write", 20, 0.2)
        self.assert_strangers_are_refused(before[0])
        listed = self.on_node(before[0], *re.search(r"(?m)^#   (etcdctl .*)", EXAMPLE)[1].split())
        self.assertEqual(listed.stdout.count(", started,"), 3, listed.stderr)
        self.lan.kill_node(before[0])
        self.lan.wait_for(lambda: self.ask(before[1], "put", "shape", "round") == "OK\n", "a write by two", 30, 0.2)
        after = self.lan.wait_for(lambda: (now := self.members()) and now[0] != before[0] and now,
                                  "a replacement", 90, 0.2)
        self.assertEqual((after[1], after[2]), (before[1], before[2]))
        self.assertEqual(self.ask(after[0], "get", "--consistency=s", "--prefix", "").split(),
                         ["colour", "green", "shape", "round"])
        self.assertEqual(self.ask(after[0], "member", "list").count(", started,"), 3)
