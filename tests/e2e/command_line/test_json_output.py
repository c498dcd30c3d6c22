"""Tests that every command prints JSON with `-o json`, and that every modifying command reports `changed`."""
import concurrent.futures
import contextlib
import json
import os
import select
import subprocess
import unittest

import cluster as harness
import used
from receiver import Receiver
from terminal import on_terminal

RAW = {"agent", "completion", "exec", "help"}  # commands that print raw output; the manual lists them
# What a modifying command does when it is repeated.
NO_OP = "succeeds, and changes nothing"
NO_CHANGE = "changes nothing; it may be refused, because its object is gone or exists"
AGAIN = "changes something again"
ONCE = "is not repeated"
SLEEP = ["/bin/sh", "-c", "echo started; exec sleep infinity"]


def runnable_commands():
    """Returns the commands in the binary's help, except those that need a subcommand."""
    names = {name.removeprefix("muster ") for name in used.commands() if name != "muster"}
    parents = {name.rpartition(" ")[0] for name in names}
    return names - {name for name in parents if "] SUBCOMMAND" in used.said(*name.split(), "--help")}


class OwnCluster(harness.Cluster):
    def environment(self):
        return {**super().environment(), "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={self.directory}/no-bus"}


class JsonCase(unittest.TestCase):
    """Prepares four unconfigured nodes for a secured cluster. Commands go to n1."""

    def setUp(self):
        self.seen = set()
        self.cluster = OwnCluster(masters=0, workers=4, label="json")
        self.addCleanup(self.cluster.close)
        self.n1 = self.cluster.nodes["n1"]
        for node in self.cluster.nodes.values():
            node.config.unlink()

    def line(self, *words):
        identity = self.n1.data / "identity"
        return [str(word) for word in (self.cluster.binary, "--address", f"{self.n1.address}:{harness.HTTP}", "--ca",
                                       identity / "ca.pem", "--token-file", identity / "admin.token", *words)]

    def run_muster(self, *words, **options):
        options = {"stdout": subprocess.PIPE, "stdin": None if "input" in options else subprocess.DEVNULL, **options}
        return subprocess.run(self.line(*words), stderr=subprocess.PIPE, timeout=30 * harness.SCALE, check=False,
                              env=self.cluster.environment(), cwd=self.cluster.directory, **options)

    def file(self, name, content):
        path = self.cluster.directory / name
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        return path

    def place_of(self, node):
        return ["--name", node.name, "--advertise", node.address, "--data-dir", node.data, "-c", node.config]

    def start(self, node):
        with node.config.open("a") as config:
            config.write(f"podman: {{socket: {node.directory}/podman.sock}}\n"
                         f"dns: {{listen: '{node.address}:8600'}}\n"
                         "history: {interval: 1s}\nalerts: {builtin_rules: false}\n")
        self.cluster.start(node.name)
        self.until("nodes", lambda all_: any(one["name"] == node.name and one["registered"] for one in all_["nodes"]))

    def until(self, command, holds):
        """Repeats a command until it succeeds and its JSON output satisfies `holds`."""
        self.note(command)

        def answer():
            done = self.run_muster("-o", "json", *command.split())
            return done.returncode == 0 and holds(document := json.loads(done.stdout)) and document
        return harness.wait_for(answer, f"the expected answer of muster {command}", 20, 0.05, self.cluster.tail)

    def note(self, command):
        words = command.split()
        self.seen |= {words[0], " ".join(words[:2])}

    def read(self, command, *more, status=(0,), **options):
        """Runs a command and returns the single JSON object that it prints."""
        self.note(command)
        done = self.run_muster("-o", "json", *command.split(), *more, **options)
        self.assertIn(done.returncode, status, f"muster {command}: {done.stderr}")
        try:
            document = json.loads(done.stdout)
        except ValueError:
            self.fail(f"muster {command} printed no JSON document: {done.stdout}")
        self.assertIsInstance(document, dict, command)
        return document

    def expect(self, changed, command, *more, **options):
        """Asserts the `changed` field in a subtest, so that the test continues after a failure."""
        document = {}
        with self.subTest(f"{command}: changed is {changed}"):
            document = self.read(command, *more, **options)
            self.assertIs(document.get("changed"), changed, document)
        return document

    def expect_no_change(self, command, *more, **options):
        self.note(command)
        with self.subTest(f"{command}: changes nothing or is refused"):
            done = self.run_muster("-o", "json", *command.split(), *more, **options)
            if done.returncode == 0:
                self.assertIs(json.loads(done.stdout).get("changed"), False, done.stdout)
            else:
                self.assertEqual((done.returncode in (1, 3), done.stdout), (True, b""), done.stderr)

    def change(self, repeated, command, *more, **options):
        document = self.expect(True, command, *more, **options)
        if repeated == NO_CHANGE:
            self.expect_no_change(command, *more, **options)
        elif repeated != ONCE:
            self.expect(repeated == AGAIN, command, *more, **options)
        return document

    def refused(self, status, command, *more, **options):
        self.note(command)
        done = self.run_muster("-o", "json", *command.split(), *more, **options)
        self.assertEqual((done.returncode, done.stdout or b""), (status, b""), f"muster {command}: {done.stderr}")
        return done.stderr.decode()

    def first_of_stream(self, command):
        self.note(command)
        with subprocess.Popen(self.line("-o", "json", *command.split()), stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, env=self.cluster.environment()) as process:
            try:
                self.assertTrue(select.select([process.stdout], [], [], 10 * harness.SCALE)[0], command)
                document = json.loads(process.stdout.readline())
            finally:
                process.terminate()
        self.assertIsInstance(document, dict, command)
        return document


class EveryCommand(JsonCase):
    def test_every_command_prints_json_and_every_modifying_command_reports_changed(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            names = pool.submit(runnable_commands)
            for step in (self.form_cluster, self.local_files, self.workloads, self.rollouts, self.jobs, self.checks,
                         self.alerts, self.config_sets, self.keys_and_leases, self.read_only_commands, self.credentials,
                         self.nodes, self.masters, self.recovery):
                step()
        self.assertEqual(names.result() - self.seen, RAW, "run each new command in this test")

    def form_cluster(self):
        self.change(NO_OP, "init", "--cluster", self.cluster.name, *self.place_of(self.n1))
        self.start(self.n1)
        for name, role in (("n2", "master"), ("n3", "agent"), ("n4", "master")):
            token = self.file("join.token", self.change(AGAIN, "token create --role", role)["token"])
            token.chmod(0o600)
            node = self.cluster.nodes[name]
            self.change(NO_OP, "join --join-token-file", token, *self.place_of(node), self.n1.address)
            self.start(node)
        self.until("masters", lambda all_: [one["role"] for one in all_["masters"]].count("follower") == 2)

    def local_files(self):
        self.assertEqual(f"muster {self.read('version')['version']}\n", used.said("version"))
        self.assertEqual(self.read("validate -f", self.n1.config)["node"], "n1")
        self.assertIn("unknown key", self.refused(78, "validate -f", self.file("bad.yaml", {"name": "a", "x": 1})))
        self.assertEqual(self.read("alerts render --template-text", "{{ .Receiver }}"), {"text": "ops"})
        self.assertIn("bus", self.refused(4, "discover"))  # test_mdns.py tests its JSON, with a private Avahi
        first = self.change(NO_CHANGE, "keyring generate -f ring")["id"]
        second = self.change(AGAIN, "keyring add -f ring")["id"]
        self.change(NO_OP, "keyring use -f ring", second)
        self.change(NO_CHANGE, "keyring remove -f ring", first)
        self.assertEqual(self.read("keyring list -f ring")["keys"][0], {"id": second, "seals": True})
        for level in ("debug", "info"):
            self.n1.config.write_text(self.n1.config.read_text().split("log:")[0] + f"log: {{level: {level}}}\n")
            self.change(NO_OP, "reload -c", self.n1.config)

    def web(self, version, **keys):
        return self.file("web.yaml", {"name": "web", "command": SLEEP, "env": {"VERSION": str(version)},
                                      "update": harness.AT_ONCE, **keys})

    def workloads(self):
        web = self.web(1)
        self.assertEqual(self.read("validate -f", web)["workloads"], 1)
        self.expect(True, "apply --dry-run -f", web)
        self.change(NO_OP, "apply --wait -f", web)
        self.expect(False, "apply --dry-run -f", web)
        self.until("logs web", lambda all_: all_["logs"][0]["text"] == "started\n")
        self.assertEqual(self.first_of_stream("logs web --follow")["text"], "started\n")
        self.read("why instance", self.read("workloads web")["instances"][0]["instance"])
        self.change(NO_OP, "scale web 2")
        self.change(NO_OP, "unmanage web")
        self.change(NO_OP, "manage web")
        self.change(ONCE, "restart web")
        self.read("rollout status web --wait")
        self.expect(False, "acknowledge workload web")
        hook = ["/bin/true"]
        self.change(ONCE, "apply --wait -f", self.file("db.yaml", {
            "name": "db", "command": SLEEP, "lease": "4s", "group": {"standbys": 1, "promote": hook, "demote": hook}}))
        standby, = (one["node"] for one in self.read("workloads db")["instances"] if one["standing"] == "standby")
        self.change(NO_OP, "group switch db", standby)
        self.change(NO_CHANGE, "delete db")
        service = self.file("api.json", {"service": {"name": "api", "port": 80}})
        self.assertEqual(self.read("validate -f", service)["services"], 1)
        self.expect(True, "apply --dry-run -f", service)
        self.change(NO_OP, "apply -f", service)
        self.until("services api", lambda one: one["endpoints"])
        self.read("why service api")
        self.change(NO_CHANGE, "deregister api")

    def rollouts(self):
        update = {**harness.AT_ONCE, "canary": 1, "promote": "manual"}
        self.change(ONCE, "apply -f", self.web(2, replicas=2, update=update))
        self.until("workloads web", lambda web: web["rollout"]["state"] == "awaits-promotion")
        self.change(NO_OP, "rollout pause web")
        self.change(NO_OP, "rollout resume web")
        self.until("workloads web", lambda web: web["rollout"]["state"] == "awaits-promotion")
        self.change(NO_CHANGE, "rollout promote web")
        self.read("rollout status web --wait")
        self.read("rollout history web")
        self.read("rollout diff web")
        self.change(ONCE, "rollout revert web")
        self.read("rollout status web --wait")

    def jobs(self):
        self.change(ONCE, "apply -f", self.file("job.yaml", {"name": "yearly", "command": ["/bin/true"],
                                                             "job": {"schedule": "0 0 29 2 *"}}))
        self.change(NO_OP, "job suspend yearly")
        self.change(NO_OP, "job resume yearly")
        self.change(ONCE, "job start yearly")
        self.read("job list")
        self.read("job runs yearly")
        self.change(AGAIN, "run -- /bin/true")
        run = self.change(ONCE, "run --wait -- /bin/echo done")
        self.assertEqual((run["state"], [one["text"] for one in run["logs"]]), ("succeeded", ["done\n"]))
        self.assertEqual(self.expect(True, "run --wait -- /bin/false", status=(1,))["state"], "failed")

    def checks(self):
        root = self.file("root.yaml", {"kind": "Check", "name": "root", "file": {"path": str(self.n1.config)}})
        self.read("check try -f", root)
        self.expect(True, "apply --dry-run -f", root)
        self.change(NO_OP, "apply --wait -f", root)
        self.expect(False, "apply --dry-run -f", root)
        self.read("checks")
        self.read("why check root")
        self.change(NO_CHANGE, "check delete root")
        self.change(ONCE, "apply -f", self.file("beat.yaml", {"kind": "Check", "name": "beat", "heartbeat": {},
                                                              "periodSeconds": 3600}))
        self.change(ONCE, "check ping beat")

    def alerts(self):
        receiver = Receiver()
        self.addCleanup(receiver.close)
        file = self.file("alerts.yaml", {
            "route": {"receiver": "ops"}, "receivers": [{"name": "ops", "webhook_configs": [{"url": receiver.url}]}],
            "rules": [{"alert": "HasMemory", "series": "memory_used", "above": "0%"}]})
        self.assertEqual(self.read("alerts check", file)["rules"], 1)
        self.assertIsNone(self.read("alerts document")["document"])
        self.expect(True, "alerts apply --dry-run -f", file)
        self.change(NO_OP, "alerts apply -f", file)
        self.expect(False, "alerts apply --dry-run -f", file)
        self.read("alerts routes severity=critical")
        self.read("alerts preview --node n1", file)
        self.read("alerts test ops")
        firing = self.until("alerts --filter alertname=HasMemory", lambda all_: all_["alerts"])
        alert = firing["alerts"][0]["fingerprint"]
        self.read("alerts show", alert)
        self.read("why alert", alert)
        self.change(ONCE, "alerts ack", alert)
        silence = self.change(ONCE, "silence add node=n4")["id"]
        self.read("silence list")
        self.change(NO_CHANGE, "silence end", silence)
        self.change(NO_OP, "alerts withdraw")

    def config_sets(self):
        for text in ("one", "two"):
            self.change(NO_OP, "config put site --wait", self.file("site.conf", text))
        self.assertEqual(self.read("config get site site.conf")["file"]["content_base64"], "dHdv")
        self.refused(3, "config get site other.conf")
        for command in ("list", "history site", "diff site", "render web --node n1", "agent n1"):
            self.read(f"config {command}")
        self.change(NO_OP, "config revert site 1 --wait")
        self.change(NO_CHANGE, "config delete site")
        self.change(NO_OP, "config put agents", self.file("all.yaml", "logs: {keep: 5}\n"))
        self.until("config list", lambda all_: all_["sets"][0]["rollout"]["nodes"])
        self.change(NO_OP, "config pause")
        self.change(NO_OP, "config resume")
        self.change(ONCE, "config promote")
        self.change(NO_OP, "secret put password --wait", input=b"hunter2")
        self.read("secret list")
        self.read("secret history password")
        self.change(NO_CHANGE, "secret delete password")

    def keys_and_leases(self):
        self.change(ONCE, "kv put app/mode on")
        self.assertEqual(self.read("kv get app/mode")["value_base64"], "b24=")
        record = self.read("kv list app/")  # one object per line
        self.assertEqual(self.first_of_stream(f"kv watch app/ --index {record['modified_index'] - 1}")["key"],
                         "app/mode")
        self.change(NO_CHANGE, "kv delete app/mode")
        token = self.change(ONCE, "lease take migration --holder ci")["token"]
        self.change(ONCE, "lease renew migration --holder ci --token", token)
        self.read("lease list")
        self.change(NO_CHANGE, "lease release migration --holder ci --token", token)

    def read_only_commands(self):
        for command in ("status", "members", "nodes", "masters", "workloads", "services", "alerts", "events", "brake",
                        "failovers", "why node n2", "why workload web", "plan --node-fails n4", "scale web",
                        "history n1", "history n1 load1", "token list", "user list", "ca status"):
            self.read(command)
        self.read("doctor -c", self.n1.config, status=(0, 1))
        self.assertIn(self.n1.address, self.read("dns forward unbound")["configuration"])
        top = self.read("top")
        self.assertEqual([one["name"] for one in top["nodes"]], list(self.cluster.nodes))
        self.assertGreater(top["values"]["memory_total"], 0)
        self.assertRegex(self.first_of_stream("page")["url"], r"^http://127\.0\.0\.1:")
        self.assertIn("nodes", self.first_of_stream("nodes --watch"))
        self.assertIn("kind", self.first_of_stream("events --follow"))

    def credentials(self):
        self.change(NO_CHANGE, "token revoke", self.change(ONCE, "token create --role viewer")["id"])
        self.change(NO_CHANGE, "user certificate deploy --role viewer --out deploy")
        self.change(NO_CHANGE, "revoke --user deploy")

    def nodes(self):
        for change in ("label n3 disk=ssd", "label n3 disk-", "taint n3 gpu=yes:NoSchedule"):
            self.expect(True, f"node {change} --dry-run")
            self.change(NO_OP, f"node {change}")
            self.expect(False, f"node {change} --dry-run")
        self.expect(True, "node taint n3 gpu- --dry-run")
        self.change(NO_CHANGE, "node taint n3 gpu-")
        self.change(NO_OP, "node cordon n3")
        self.change(NO_OP, "node uncordon n3")
        self.expect(False, "acknowledge node n3")
        self.change(ONCE, "delete web")
        self.expect(False, "rebalance --dry-run")
        self.assertIn("changed", self.read("rebalance --wait"))
        self.expect_no_change("brake release")  # test_brake.py tests its JSON, with the brake engaged
        self.change(ONCE, "node drain n3 --wait")
        self.change(ONCE, "node replace n3 n2 --wait")
        self.cluster.nodes["n3"].wanted = False  # the removal stops its agent
        self.change(NO_CHANGE, "node remove n3 --wait")
        self.change(NO_CHANGE, "masters remove n4")
        self.cluster.kill_node("n4")
        self.until("nodes", lambda all_: [one["state"] for one in all_["nodes"] if one["name"] == "n4"] == ["failed"])
        self.change(NO_CHANGE, "node forget n4")

    def masters(self):
        self.change(NO_OP, "masters keep 3")
        self.change(NO_OP, "masters keep 0")
        self.expect_no_change("masters add n2")  # n2 has been a voter since it joined
        self.change(ONCE, "ca rotate-gossip-key")
        self.change(ONCE, "ca rotate")
        other = "n1" if self.read("masters")["coordinator"] == "n2" else "n2"
        self.change(ONCE, f"masters transfer {other}")
        self.until("masters", lambda all_: all_["coordinator"] == other)

    def recovery(self):
        saved = self.change(NO_CHANGE, "snapshot save state.snap")
        self.assertEqual(self.read("snapshot inspect state.snap")["index"], saved["index"])
        self.cluster.kill_node("n1", "n2")
        recover = "recover --from-surviving-master -c"
        look = self.expect(False, recover, self.n1.config, status=(1,))
        self.assertEqual((look["recoverable"], [one["state"] for one in look["other_masters"]]), (True, ["absent"]))
        self.assertTrue(os.path.exists(self.change(ONCE, recover, self.n1.config, "--yes")["previous_state_file"]))
        self.assertFalse(self.expect(False, recover, self.n1.config, "--yes", status=(1,))["recoverable"])
        self.n1.data.rename(self.n1.directory / "lost")
        restored = self.change(NO_CHANGE, "snapshot restore state.snap -c", self.n1.config)
        self.assertEqual((restored["start_command"], restored["admin_token_file"]),
                         (f"muster agent -c {self.n1.config}", f"{self.n1.data}/identity/admin.token"))


class StandardStreams(JsonCase):
    def setUp(self):
        super().setUp()
        made = self.run_muster("init", "--cluster", self.cluster.name, *self.place_of(self.n1))
        self.assertEqual(made.returncode, 0, made.stderr)
        self.start(self.n1)

    def tearDown(self):
        self.assertEqual(list(self.cluster.directory.glob("-*")), [])

    def test_a_snapshot_goes_through_pipes(self):
        self.change(ONCE, "kv put color green")
        passphrase = self.file("passphrase", "secret\n")
        passphrase.chmod(0o600)
        for more in ((), ("--passphrase-file", passphrase)):
            saved = self.run_muster("-o", "json", "snapshot", "save", "-", *more)
            summary = json.loads(saved.stderr)
            self.assertEqual((summary["changed"], summary["bytes"]), (True, len(saved.stdout)))
            shown = self.read("snapshot inspect -", *more, input=saved.stdout)
            self.assertEqual((shown["index"], shown["encrypted"]), (summary["index"], bool(more)))
        saved = self.run_muster("snapshot", "save", "-")
        self.assertIn(b"stdout: cluster", saved.stderr)
        self.assertIn("stdin cannot be used", self.refused(78, "snapshot inspect -", input=saved.stdout[:-1]))
        self.cluster.kill_node("n1")
        self.n1.data.rename(self.n1.directory / "lost")
        restored = self.run_muster("snapshot", "restore", "-", "-c", self.n1.config, input=saved.stdout)
        self.assertIn(f"\nNext: muster agent -c {self.n1.config}\n", restored.stdout.decode(), restored.stderr)
        self.cluster.start("n1")
        self.assertEqual(self.until("kv get color", bool)["value_base64"], "Z3JlZW4=")

    def test_a_failed_write_of_a_snapshot_is_a_failure(self):
        reader, writer = os.pipe()
        os.close(reader)
        with contextlib.ExitStack() as stack:
            for path, why in ((writer, "Broken pipe"), ("/dev/full", "No space left")):
                said = self.refused(1, "snapshot save -", stdout=stack.enter_context(open(path, "wb")))
                self.assertRegex(said, f"^muster: cannot write to standard output: {why}.*\n$")

    def test_a_terminal_is_refused(self):
        for verb, status in (("save", 1), ("inspect", 78)):
            said, ended = on_terminal(self.line("snapshot", verb, "-"), self.cluster.environment())
            self.assertEqual(ended, status, said)
            self.assertRegex(said, r"^muster: standard \w+ is a terminal: .*\n$")

    def test_no_command_creates_a_file_named_dash(self):
        for command in ("keyring generate -f -", "user certificate deploy --role viewer --out -",
                        f"snapshot restore state.snap -c {self.n1.config} --data-dir -",
                        f"agent --dev --address {self.cluster.nodes['n2'].address} --data-dir -"):
            self.assertIn("expected a path", self.refused(2, command))


class Help(unittest.TestCase):
    def test_help_stays_text(self):
        for words in (("-o", "json", "help", "kv", "put"), ("help", "kv", "put", "-o", "json")):
            self.assertEqual(used.said(*words), used.said("help", "kv", "put"))
