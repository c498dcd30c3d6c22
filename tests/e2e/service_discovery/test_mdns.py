"""Tests that nodes discover masters by mDNS, and trust an announced master only after it has proved its identity.

Runs Avahi in network namespaces. Needs root.
"""
import concurrent.futures
import contextlib
import json
import os
import socket
import subprocess
import unittest

import cluster as harness
import lan
from services import parts, running, within

DAEMONS = """hostname {name}; mkdir -p /run/dbus /run/avahi-daemon
mount -t tmpfs none /run/dbus; mount -t tmpfs none /run/avahi-daemon
dbus-daemon --system --fork --nopidfile; exec /usr/sbin/avahi-daemon --no-rlimits --no-chroot"""
HIDE_PROGRAMS = 'for program in /usr/sbin/haproxy /usr/sbin/nft; do mount --bind /dev/null $program; done; exec "$@"'


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Announced(unittest.TestCase):
    """Hosts a and b each have their own system bus and Avahi. Host a is the master of a secured cluster."""

    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.lan = self.stack.enter_context(lan.Lan(masters=0, workers=0, label="mdns"))
        self.inside = {}
        for name in "ab":
            host = self.lan.add_host(name)
            avahi = self.stack.enter_context(running(*host.inside, "unshare", "--mount", "--uts", "sh", "-ec",
                                                     DAEMONS.format(name=name)))
            self.inside[name] = ["nsenter", "-t", avahi.pid, "-m", "-n", "-u", "--"]
            self.wait(lambda avahi=avahi: os.path.exists(f"/proc/{avahi.pid}/root/run/avahi-daemon/socket"), "Avahi")

    def wait(self, condition, what):
        return harness.wait_for(condition, what, 30, 0.05, lambda: "\n".join(
            log.read_text()[-2000:] for log in self.lan.directory.glob("*.log")))

    def on(self, name, *command, status=0):
        done = subprocess.run([str(word) for word in (*self.inside[name], *command)], capture_output=True, text=True,
                              timeout=60, check=False)
        if status is not None and done.returncode != status:
            raise harness.Failure(f"{command}: {done.returncode} {done.stdout} {done.stderr}")
        return done.stdout + done.stderr

    def place(self, name):
        return ["--name", name, "--advertise", self.lan.hosts[name].address, "--data-dir", self.lan.directory / name,
                "-c", self.lan.directory / f"{name}.yaml"]

    def start(self, name):
        config = self.lan.directory / f"{name}.yaml"
        config.write_text(config.read_text() + "discovery: {mdns: true}\n")
        with open(self.lan.directory / f"{name}.log", "wb") as log:
            agent = subprocess.Popen([str(word)
                                      for word in (*self.inside[name], self.lan.binary, "agent", "-c", config)],
                                     stdout=log, stderr=log)
        self.stack.callback(agent.wait)
        self.stack.callback(agent.kill)

    def ask(self, name, *words):
        identity = self.lan.directory / "a/identity"
        return self.on(name, self.lan.binary, "--address", f"https://{self.lan.hosts[name].address}:{harness.HTTP}",
                       "--ca", identity / "ca.pem", "--token-file", identity / "admin.token", *words)

    def discovered(self):
        return json.loads(self.on("b", self.lan.binary, "discover", "-o", "json"))["masters"]

    def test_a_node_joins_without_an_address_and_finds_a_master_that_it_does_not_know(self):
        a = self.lan.hosts["a"].address
        self.on("a", self.lan.binary, "init", "--cluster", "prod", *self.place("a"))
        self.start("a")
        token = self.wait(lambda: json.loads(self.ask("a", "token", "create", "--role", "agent", "-o", "json")),
                          "a token")
        cluster_id = json.loads(self.ask("a", "status", "-o", "json"))["cluster_id"]
        for i, more in enumerate((["address=10.80.0.2:1", "rpc=10.80.0.2:1"],
                                  ["address=10.80.0.1:7947", "rpc=10.80.0.2:2"],
                                  ["address=$(reboot)", "rpc=x"])):
            self.stack.enter_context(running(*self.inside["b"], "avahi-publish", "-s", f"false{i}", "_muster._tcp", 1,
                                             "cluster=prod", f"id={cluster_id}", "node=a", *more))
        true = {"cluster": "prod", "id": cluster_id, "node": "a", "address": f"{a}:7948", "rpc": f"{a}:7947"}
        self.wait(lambda: len(found := self.discovered()) == 3 and true in found, "three announcements")
        self.assertIn(f'"address={a}:7948"', self.on("b", "avahi-browse", "-rt", "_muster._tcp"))
        self.assertIn("b is an agent of cluster prod", self.on("b", self.lan.binary, "join", "--token", token["token"],
                                                               *self.place("b")[4:]))
        self.assertIn(self.lan.hosts["b"].address, (self.lan.directory / "b.yaml").read_text())
        for name, hosts in (("a", "DNS:a.node.muster, DNS:masters.muster"), ("b", "DNS:b.node.muster, IP")):
            self.assertIn(hosts, self.on(name, "openssl", "x509", "-noout", "-ext", "subjectAltName", "-in",
                                         self.lan.directory / name / "identity/node.pem"))
        config = self.lan.directory / "b.yaml"
        config.write_text(config.read_text().replace(f"{a}:", "10.80.0.77:"))
        self.start("b")
        self.wait(lambda: [(one["name"], one["state"])
                           for one in json.loads(self.ask("a", "nodes", "-o", "json"))["nodes"]]
                  == [("a", "alive"), ("b", "alive")], "b to be taken in")

    def test_join_reports_a_server_that_closes_the_connection(self):
        self.on("a", self.lan.binary, "init", "--cluster", "prod", *self.place("a"))
        self.start("a")
        token = self.wait(lambda: json.loads(self.ask("a", "token", "create", "--role", "agent", "-o", "json")),
                          "a token")
        with within(self.lan.hosts["b"]):
            rude = self.enterContext(socket.create_server((self.lan.hosts["b"].address, harness.HTTP)))
        rude.settimeout(30)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(10):
                output = pool.submit(self.on, "b", self.lan.binary, "join", self.lan.hosts["b"].address + ":7948",
                                     "--token", token["token"], *self.place("b"), status=None)
                rude.accept()[0].close()
                self.assertIn("no TLS handshake with", output.result())


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Missing(unittest.TestCase):
    def test_a_feature_whose_program_is_missing_is_off_and_status_reports_it(self):
        class Bare(lan.Lan):
            def command(self, node):
                return ["unshare", "--mount", "sh", "-ec", HIDE_PROGRAMS, "sh", *super().command(node)]

            def environment(self):
                return {**super().environment(), "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={self.directory}/none"}
        with Bare(masters=1, workers=0, settings="router: {http: '0.0.0.0:80'}\nservices: {range: 10.96.0.0/16}\n"
                  "discovery: {mdns: true}\ndns: {listen: '127.0.0.1:8600', resolved: true}\n") as cluster:
            cluster.start().wait_whole()
            found = cluster.wait_for(lambda: len(all_ := parts(cluster, "n1")) == 5 and all_, "all parts")
            for part, program in (("router", "haproxy"), ("services.range", "nft"), ("discovery.mdns", "avahi-daemon"),
                                  ("dns.resolved", "systemd-resolved")):
                self.assertIn(program, found[part])
                self.assertRegex(cluster.muster("status").stdout, f"NOT WORKING +{part}: .*{program}")
            self.assertEqual(found["dns"], "")
