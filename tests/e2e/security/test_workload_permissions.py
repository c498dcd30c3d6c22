"""Tests allow_workloads and allow_root_workloads against every action on a node, as root and as another user."""
import contextlib
import json
import os
import pathlib
import pwd
import socket
import struct
import threading
import unittest

import cluster as harness
from checking import Checking, fake_systemd
from configured import OwnCase
from fake_podman import FakePodman

USERS = {"root": {}, "nobody": {"user": "nobody"}}
QUICK = {"periodSeconds": 0.5, "timeoutSeconds": 10}
SLEEP = ["/bin/sleep", "600"]
IMAGE = "registry.test/hello:1"
# Each node's initial allow_workloads and allow_root_workloads. A reload inverts both.
SETTINGS = {"n1": (True, True), "n2": (True, False), "n3": (False, True), "n4": (False, False)}
PROGRAMS = ("command", "job", "postStart", "probe", "validateFiles", "exec", "plugin", "repair", "probe-send",
            "check-send")


def expected(allows_workloads, allows_root):
    """Returns the actions that must happen, as {(action, user in the spec, user that the node used)}."""
    found = {(way, "nobody", "nobody") for way in PROGRAMS if allows_workloads}
    found |= {(way, "root", "root") for way in (*PROGRAMS, "container") if allows_workloads and allows_root}
    found |= {("container", "nobody", "root")} if allows_workloads and allows_root else set()
    return found | {("check-read", "nobody", "nobody"),
                    ("check-read", "root", "root" if allows_workloads and allows_root else "nobody")}


def settings_text(allows_workloads, allows_root):
    return f"allow_workloads: {json.dumps(allows_workloads)}\nallow_root_workloads: {json.dumps(allows_root)}\n"


class Gate(Checking, OwnCase):
    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("only root can become another user")
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=1, workers=3, label="gate"))
        self.cluster.directory.chmod(0o755)
        self.enterContext(fake_systemd(self.cluster))
        self.configs = {name: node.config.read_text() for name, node in self.cluster.nodes.items()}
        self.podmans = {name: FakePodman(node.directory / "podman.sock", {IMAGE: {}})
                        for name, node in self.cluster.nodes.items()}
        for podman in self.podmans.values():
            self.addCleanup(podman.close)
        self.connections = set()
        (self.here / "private").mkdir(mode=0o700)
        self.write("private/file", "1\n")

    def configure(self, settings):
        for name, both in settings.items():
            self.cluster.nodes[name].config.write_text(self.configs[name] + settings_text(*both))

    def listen(self, label):
        """Opens a Unix socket that every user can connect to, and records the user of each connection."""
        server = self.enterContext(socket.socket(socket.AF_UNIX))
        path = self.here / label.replace(" ", ".")
        server.bind(str(path))
        path.chmod(0o666)
        server.listen()

        def serve():
            while True:
                try:
                    client = server.accept()[0]
                except OSError:  # the test has ended
                    return
                with client:
                    uid = struct.unpack("3i", client.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[1]
                    self.connections.add(f"{label} {pwd.getpwuid(uid).pw_name}")
                    with contextlib.suppress(OSError):  # the client may be gone
                        client.shutdown(socket.SHUT_WR)
                        client.recv(100)  # closing before the probe has sent its text would fail the probe
        threading.Thread(target=serve, daemon=True).start()
        self.addCleanup(server.shutdown, socket.SHUT_RDWR)
        return str(path)

    def note(self, label, then=""):
        return ["/bin/sh", "-c", f"echo {label} $(id -un) >>{self.notes}; {then}"]

    def all_documents(self, stage, node, user):
        def label(way):
            return f"{stage} {node} {way} {user}"

        def name(way):
            return label(way).replace(" ", "-").lower()
        where = {"constraints": [f"node == {node}"]}
        sends = {way: {"tcpSocket": {"socket": self.listen(label(way)), "send": "order"}, **QUICK}
                 for way in ("probe-send", "check-send")}
        workloads = {
            "command": {"command": self.note(label("command"), "exec sleep 600"),
                        "postStart": self.note(label("postStart")), "liveness": sends["probe-send"],
                        "readiness": {"exec": {"command": self.note(label("probe"))}, **QUICK},
                        "files": {"conf": {"config": "app/conf"}}, "validateFiles": self.note(label("validateFiles"))},
            "job": {"command": self.note(label("job")), "restart": {"policy": "never"}},
            "container": {"driver": "podman", "image": IMAGE, "command": SLEEP}}
        checks = {"plugin": {"exec": {"command": self.note(label("plugin"))}},
                  "repair": {"file": {"path": "/no/file"}, "onFailure": {"run": self.note(label("repair"))}},
                  "check-send": sends["check-send"],
                  "check-read": {"tcpSocket": {"socket": self.listen(label("check-read")), "expect": "hello"}},
                  "file": {"file": {"path": str(self.here / "private/file")}},
                  "pidfile": {"process": {"pidfile": str(self.here / "private/file")}}}
        documents = [{"name": name(way), **keys, **where, **USERS[user]} for way, keys in workloads.items()]
        documents += [{"kind": "Check", "name": name(way), "failureThreshold": 1, **QUICK, **keys, **where,
                       **USERS[user]} for way, keys in checks.items()]
        if user == "root":
            documents.append({"kind": "Check", "name": name("restart"), "failureThreshold": 1, **QUICK, **where,
                              "file": {"path": "/no/file"}, "onFailure": {"restartUnit": "dead"}})
        return documents

    def observed(self, stage, node):
        lines = {*self.notes.read_text().splitlines(), *self.connections}
        found = {tuple(words[2:]) for words in map(str.split, lines) if words[:2] == [stage, node]}
        return found | {("container", user, "root") for user in USERS
                        if self.podmans[node].running(f"{stage}-{node}-container-{user}")}

    def assert_matrix(self, stage, settings):
        since = self.cluster.last_event()
        documents = [one for node in settings for user in USERS for one in self.all_documents(stage, node, user)]
        self.muster("apply", "-f", self.write("all.yaml", "\n---\n".join(map(json.dumps, documents))))
        for node, both in settings.items():
            for user in USERS:
                name = f"{stage}-{node}-command-{user}"
                if ("exec", user, user) in expected(*both):
                    self.cluster.wait_for(lambda name=name: self.cluster.workload(name)["ready"], name, 30, 0.1)
                self.run_muster("exec", name, "--", *self.note(f"{stage} {node} exec {user}"))
            self.cluster.wait_for(lambda node=node, both=both: self.observed(stage, node) >= expected(*both),
                                  f"{node} to do all that it may", 40, 0.1)
        checks = self.results()
        for node, (allows_workloads, allows_root) in settings.items():
            with self.subTest(stage=stage, node=node):
                self.assertEqual(self.observed(stage, node), expected(allows_workloads, allows_root))
                for way in ("file", "pidfile"):
                    self.assertEqual([checks[f"{stage}-{node}-{way}-{user}"]["state"] for user in USERS],
                                     ["passing" if allows_root else "unknown", "unknown"])
                action = self.cluster.wait_event("check-action", since, f"check/{stage}-{node}-restart-root")
                self.assertEqual("is refused" in action["text"], not (allows_workloads and allows_root), action)

    def test_every_action_obeys_both_settings_before_and_after_a_reload(self):
        self.configure(SETTINGS)
        self.cluster.start().wait_whole()
        self.put("app", conf="text")
        self.assert_matrix("before", SETTINGS)
        running = {user: self.cluster.instances(f"before-n1-command-{user}")[0] for user in USERS}
        self.delete_checks()
        inverted = {name: (not workloads, not root) for name, (workloads, root) in SETTINGS.items()}
        self.configure(inverted)
        for node in self.cluster.nodes.values():
            self.assertIn("in force now: allow_workloads, allow_root_workloads",
                          self.muster("reload", "-c", node.config))
        self.assert_matrix("after", inverted)

        for user, instance in running.items():  # n1 allows nothing now, but its instances keep running
            name = f"before-n1-command-{user}"
            self.assertIn("allow_workloads: false", self.run_muster("exec", name, "--", "true").stderr)
            self.assertEqual([(one["pid"], one["phase"]) for one in self.cluster.instances(name)],
                             [(instance["pid"], "ready")])
            os.kill(instance["pid"], 9)
            self.wait(lambda name=name: "allow_workloads: false" in self.cluster.instances(name)[0]["why"],
                      "the restart to be refused")
        self.configure(SETTINGS)
        self.muster("reload", "-c", self.cluster.nodes["n1"].config)
        self.wait(lambda: all(self.cluster.instances(f"before-n1-command-{user}")[0]["phase"] == "ready"
                              for user in USERS), "the refused instances to start at once")

    def test_check_try_applies_the_settings_of_the_agent(self):
        self.configure(SETTINGS)
        file = self.write("try.yaml", json.dumps({"kind": "Check", "name": "c", "exec": {"command": ["true"]}}))
        tried = {name: self.cluster.muster("check", "try", "-f", file, "-c", self.cluster.nodes[name].config, node=None)
                 for name in ("n1", "n2", "n3")}
        self.assertEqual([one.returncode for one in tried.values()], [0, 1, 1])
        self.assertRegex(tried["n2"].stdout, "unknown.*allow_root_workloads: false")
        self.assertRegex(tried["n3"].stdout, "unknown.*allow_workloads: false")

    def test_a_check_may_not_restart_a_unit_that_the_node_needs(self):
        for unit, status in {"dbus": 78, "muster-lease": 78, "systemd-poweroff": 78, "ssh": 0}.items():
            file = self.write("unit.yaml", json.dumps({"kind": "Check", "name": "c", "unit": {"name": unit},
                                                       "onFailure": {"restartUnit": unit}}))
            self.assertEqual(self.cluster.muster("validate", "-f", file, node=None).returncode, status, unit)

    def test_a_probe_of_another_user_does_not_reach_a_socket_of_root(self):
        self.cluster.start().wait_whole()
        path = pathlib.Path(self.listen("private/admin"))
        self.cluster.apply(json.dumps({"name": "w", "user": "nobody", "command": SLEEP,
                                       "readiness": {"tcpSocket": {"socket": str(path), "send": "order"}, **QUICK}}))
        self.wait(lambda: "Permission denied" in self.muster("workloads", "w"), "the probe to say why it is not made")
        self.assertEqual(self.connections, set())

    def test_a_ca_file_is_not_read_as_root_if_root_workloads_are_forbidden(self):
        self.configure({"n1": (True, False)})
        check = self.write("check.yaml", json.dumps({"kind": "Check", "name": "c", "tls": {
            "host": "127.0.0.1", "port": 9, "caFile": str(self.here / "private/file")}}))
        tried = self.cluster.muster("check", "try", "-f", check, "-c", self.cluster.nodes["n1"].config, node=None)
        self.assertIn("private/file: Permission denied", tried.stdout)

    def test_a_server_that_reads_sender_credentials_sees_the_user_of_the_probe(self):
        self.cluster.start().wait_whole()
        server = self.enterContext(socket.socket(socket.AF_UNIX))
        server.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        path = self.here / "credentials"
        server.bind(str(path))
        path.chmod(0o666)
        server.listen()
        server.settimeout(20)
        self.cluster.apply(json.dumps({"name": "w", "user": "nobody", "command": SLEEP,
                                       "readiness": {"tcpSocket": {"socket": str(path), "send": "order"}, **QUICK}}))
        data, control, _, _ = self.enterContext(server.accept()[0]).recvmsg(100, 100)
        self.assertEqual((data, struct.unpack("3i", control[0][2])[1]), (b"order", pwd.getpwnam("nobody").pw_uid))


if __name__ == "__main__":
    unittest.main()
