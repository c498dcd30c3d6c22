"""Tests the options of CLI commands, mostly against the shared cluster."""
import json
import pathlib
import re
import signal
import socketserver
import ssl
import subprocess
import tempfile
import threading
import unittest
import urllib.request

import cluster as harness
from shared import ClusterCase
from secured import SecuredCase

FIXTURES = harness.ROOT / "tests/fixtures"


def prints_and_keeps_running(process, shown):
    """Returns whether the process prints a line that contains `shown`, and is still running afterwards."""
    late = threading.Timer(20 * harness.SCALE, process.kill)
    late.start()
    found = any(shown in line for line in iter(process.stdout.readline, ""))
    late.cancel()
    return found and process.poll() is None


class Options(ClusterCase):
    def muster(self, *words, status=0, **options):
        done = self.cluster.muster(*words, **options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def start_command(self, *words):
        """Starts a command that runs until it is killed, and returns its process."""
        process = subprocess.Popen(
            [self.cluster.binary, "--address", f"{self.cluster.nodes['n1'].address}:{harness.HTTP}",
             *words], stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True,
            env=self.cluster.environment())
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def test_every_listing_keeps_running_with_watch(self):
        self.cluster.apply(self.cluster.spec("lost", constraints=["zone == nowhere"]))
        self.cluster.wait_for(lambda: "WorkloadUnplaceable" in self.muster("alerts"), "an alert",
                              20, 0.05)
        self.muster("lease", "take", "door", "--holder", "porter", "--ttl", "1m")
        for words, shown in ((["members"], "n5"), (["nodes"], "n5"), (["lease", "list"], "porter"),
                             (["alerts"], "WorkloadUnplaceable")):
            self.assertTrue(prints_and_keeps_running(self.start_command(*words, "--watch"), shown), words)

    def test_a_listing_of_keys_with_watch_shows_later_changes(self):
        self.muster("kv", "put", "shelf/first", "1")
        process = self.start_command("kv", "list", "shelf/", "--watch")
        self.assertTrue(prints_and_keeps_running(process, "shelf/first"))
        self.muster("kv", "put", "shelf/second", "2")
        self.assertTrue(prints_and_keeps_running(process, "put  shelf/second  2"))

    def index(self, key):
        return json.loads(self.muster("kv", "get", key, "--output", "json"))["modified_index"]

    def test_a_key_is_written_and_deleted_only_if_its_index_matches(self):
        value = self.cluster.directory / "value"
        value.write_text("of a file")
        self.muster("kv", "put", "option", "--file", value, "--if-absent")
        self.assertEqual(self.muster("kv", "get", "option"), "of a file")
        first = self.index("option")
        self.muster("kv", "put", "option", "two", "--if-index", first)
        self.muster("kv", "put", "option", "three", "--if-index", first, status=1)
        self.muster("kv", "delete", "option", "--if-index", first, status=1)
        watched = self.start_command("kv", "watch", "option", "--index", str(first))
        self.assertIn("option", watched.stdout.readline())
        self.muster("kv", "delete", "option", "--if-index", self.index("option"))

    def test_a_silence_is_added_with_a_duration_and_can_be_ended(self):
        self.muster("silence", "add", "alertname=WorkloadFailing", "--for", "3h", "--comment", "spare part")
        shown = self.cluster.get("/v1/silences")["silences"]
        silence, = [one for one in shown if one["comment"] == "spare part"]
        self.assertIn("spare part", self.muster("silence", "list"))
        self.muster("silence", "end", silence["id"])
        left = [one["id"] for one in self.cluster.get("/v1/silences")["silences"]]
        self.assertNotIn(silence["id"], left)

    def test_logs_shows_the_requested_number_of_last_lines(self):
        file = self.cluster.directory / "count.yaml"
        file.write_text("name: count\ncommand: [/bin/sh, -c, 'seq 50; exec sleep 600']\n")
        self.muster("apply", "-f", file, "--wait", "--timeout", "1m", timeout=60)
        self.cluster.wait_for(lambda: "50" in self.muster("logs", "count"), "all lines", 20, 0.05)
        self.assertEqual(self.muster("logs", "count", "--lines", "3").split()[-3:],
                         ["48", "49", "50"])
        self.assertNotIn("47", self.muster("logs", "count", "-n", "3"))

    def test_a_workload_with_labels_runs_as_its_user_on_every_node(self):
        self.cluster.apply("name: who\non: every node\nuser: nobody\nlabels: {team: blue}\n"
                           "env: [{name: SECONDS_TO_SLEEP, value: '600'}]\n"
                           "command: [/bin/sh, -c, 'id -un; exec sleep $SECONDS_TO_SLEEP']\n"
                           "readiness: {periodSeconds: 0.1, timeoutSeconds: 5, exec: {command: "
                           "[/bin/sh, -c, 'test $(id -un) = nobody']}}\n")
        self.cluster.wait_for(lambda: self.cluster.workload("who")["ready"] == 5,
                              "an instance on every node to be ready", 30, 0.05)
        self.assertEqual(set(self.muster("logs", "who", "--lines", "1").split()) & {"root"}, set())

    def test_masters_are_added_and_hand_over(self):
        made = harness.Cluster(masters=3, workers=1, label="options")
        self.addCleanup(made.close)
        with open(made.nodes["n4"].config, "a", encoding="utf-8") as config:
            config.write("role: master\n")
        made.start().wait_whole(30)

        def listed():
            return "n4" in made.muster("masters").stdout

        made.wait_for(lambda: re.search("n4 .*follower", made.muster("masters").stdout),
                      "n4 to become a master by its role", 20, 0.1)
        other = next(node.name for node in made.masters() if node.name != made.coordinator())
        made.wait_for(lambda: made.muster("masters", "transfer", other, timeout=60).returncode == 0,
                      "the change of the masters to be over", 20, 0.1)
        made.wait_for(lambda: made.coordinator() == other == made.status("n4")["coordinator"] and
                      made.status("n4")["registered"], f"{other} to be the coordinator", 20)
        # A running n4 would learn of its removal and stop being a candidate, so `masters add` could not add it again.
        made.nodes["n4"].agent.send_signal(signal.SIGSTOP)
        for verb in ("remove", "add"):
            made.wait_for(  # only one change of the masters can run at a time
                lambda verb=verb: made.muster("masters", verb, "n4", timeout=60).returncode == 0,
                f"masters {verb} n4", 20, 0.1)
            made.wait_for(lambda verb=verb: listed() == (verb == "add"), f"the list after {verb}", 20, 0.1)
        for name in made.nodes:
            made.kill_agent(name)
        done = made.muster("recover", "--from-surviving-master", "-c", made.nodes["n1"].config,
                           "--data-dir", made.nodes["n1"].data, "--yes", node=None)
        self.assertEqual(done.returncode, 0, done.stderr)
        made.start("n1")
        made.wait_for(lambda: made.coordinator() == "n1", "n1 to go on alone", 20)

    def test_a_history_has_the_requested_step(self):
        shown = self.cluster.wait_for(
            lambda: self.cluster.muster("history", "n1", "load1", "--since", "10m", "--step", "30s",
                                        "--output", "json").stdout, "a history", 30, 0.5)
        self.assertEqual(json.loads(shown)["step_ms"], 30000)


class Files(unittest.TestCase):
    """Tests commands that work on the files of a stopped agent, and agents that have no configuration file."""

    def run_muster(self, *words, status=0):
        done = subprocess.run([harness.binary("muster", "MUSTER_BINARY"), *map(str, words)],
                              capture_output=True, text=True, timeout=30 * harness.SCALE,
                              stdin=subprocess.DEVNULL, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def test_the_version_option_and_the_version_command_print_the_same(self):
        self.assertEqual(self.run_muster("--version"), self.run_muster("version"))

    def test_a_keyring_file_can_rotate_its_key(self):
        with tempfile.TemporaryDirectory() as directory:
            file = pathlib.Path(directory, "keyring")

            def keys():
                listed = self.run_muster("keyring", "list", "--file", file)
                return re.findall(r"^([0-9a-f]{8}) ", listed, re.M)

            self.run_muster("keyring", "generate", "--file", file)
            first, = keys()
            self.run_muster("keyring", "add", "--file", file)
            second, = set(keys()) - {first}
            self.run_muster("keyring", "use", second, "--file", file)
            self.run_muster("keyring", "remove", first, "--file", file)
            self.assertEqual(keys(), [second])

    def test_an_encrypted_snapshot_is_restored_into_another_directory(self):
        with tempfile.TemporaryDirectory() as directory:
            passphrase, saved = pathlib.Path(directory, "passphrase"), f"{directory}/saved.snap"
            passphrase.touch(0o600)
            passphrase.write_text("correct horse\n")
            made = harness.Cluster(masters=1, workers=0, label="options")
            self.addCleanup(made.close)
            made.start().wait_whole(30)
            self.assertEqual(made.muster("kv", "put", "kept", "1").returncode, 0)
            done = made.muster("snapshot", "save", saved, "--passphrase-file", passphrase)
            self.assertEqual(done.returncode, 0, done.stderr)
            node = made.nodes["n1"]
            made.stop("n1")
            self.run_muster("snapshot", "restore", saved, "--passphrase-file", passphrase,
                            "-c", node.config, "--data-dir", f"{directory}/data")
            node.config.write_text(node.config.read_text().replace(
                str(node.data), f"{directory}/data"))
            made.start("n1")
            made.wait_for(lambda: made.muster("kv", "get", "kept").stdout == "1", "the key", 20, 0.1)
            made.close()

    def test_a_snapshot_is_restored_where_another_cluster_was(self):
        made = harness.Cluster(masters=1, workers=0, label="options")
        other = harness.Cluster(masters=1, workers=0, label="options")
        for one in (made, other):
            self.addCleanup(one.close)
        node = other.nodes["n1"]
        node.config.write_text(other.config_text(node, cluster=made.name))
        for one in (made, other):
            one.start().wait_whole(30)
        self.assertEqual(made.muster("kv", "put", "kept", "1").returncode, 0)
        saved = made.directory / "saved.snap"
        self.assertEqual(made.muster("snapshot", "save", saved).returncode, 0)
        other.stop("n1")
        for log in node.data.glob("consensus.db*"):
            log.unlink()
        self.run_muster("snapshot", "restore", saved, "-c", node.config)
        since = node.log.stat().st_size
        other.start("n1")
        other.wait_for(lambda: other.muster("kv", "get", "kept").stdout == "1", "the key", 20, 0.1)
        # The other files in the data directory still name the other cluster.
        other.wait_for(lambda: other.get("/v1/status")["registered"], "the node to register", 20)
        self.assertNotIn("another cluster", node.log.read_text()[since:])

    def metrics_of(self, address, *options, within=()):
        """Starts a --dev agent at `address` and returns its metrics. `within` is a wrapper command for the agent."""
        with subprocess.Popen(
                [*within, harness.binary("muster", "MUSTER_BINARY"), "agent", "--dev",
                 "--address", address, *options], stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as agent:
            try:
                return harness.wait_for(
                    lambda: harness.request(address, "GET", "/metrics").body.decode(), "metrics", 20)
            finally:
                agent.terminate()

    def test_a_dev_agent_reads_metrics_from_the_given_procfs_sysfs_and_rootfs(self):
        address = f"{harness.free_network()}8"
        text = self.metrics_of(address, "--path.procfs", FIXTURES / "proc",
                               "--path.sysfs", FIXTURES / "sys", "--path.rootfs", FIXTURES)
        self.assertIn('node_hwmon_chip_names{chip="platform_coretemp_0"', text)
        self.assertIn('node_network_up{device="eno2"}', text)
        self.assertIn('mountpoint="/srv"', text)

    def test_the_clock_is_read_with_the_rights_of_the_shipped_unit(self):
        unit = (harness.ROOT / "systemd/muster.service").read_text()
        left = [name.lower().removeprefix("cap_") for line in
                re.findall(r"^CapabilityBoundingSet=(.+)$", unit, re.M) for name in line.split()]
        self.assertNotIn("sys_time", left)
        # Each of these settings forbids every use of adjtimex(2), not only setting the clock.
        self.assertNotRegex(unit, r"(?m)^(ProtectClock=yes|SystemCallFilter=~?.*@clock)")
        address = f"{harness.free_network()}9"
        text = self.metrics_of(address, within=(
            "setpriv", "--bounding-set", ",+".join(["-all", *left])))
        self.assertIn("\nnode_timex_offset_seconds ", text)

    def beyond_loopback(self, *agent):
        """Starts an agent in a new network namespace that has the address 192.0.2.1. Returns the agent's exit status
        (None while it runs) and its log.
        """
        log = tempfile.NamedTemporaryFile("r")
        self.addCleanup(log.close)
        command = " ".join(map(str, [harness.binary("muster", "MUSTER_BINARY"), "agent", *agent]))
        process = subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "ip link set lo up && ip addr add 192.0.2.1/24 dev lo "
             f"&& exec {command} 2>{log.name}"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(harness.send, process.pid, 9, group=True)
        harness.wait_for(lambda: process.poll() is not None or
                         "is the coordinator" in pathlib.Path(log.name).read_text(),
                         "an agent beyond loopback", 20, 0.05)
        return process.poll(), pathlib.Path(log.name).read_text()

    def test_remote_access_without_authentication_requires_the_insecure_setting(self):
        address = ["--dev", "--address", "192.0.2.1"]
        self.assertEqual(self.beyond_loopback(*address)[0], 78)
        self.assertIsNone(self.beyond_loopback(*address, "--insecure")[0])
        directory = self.enterContext(tempfile.TemporaryDirectory())  # must outlive the agent
        config = pathlib.Path(directory, "muster.yaml")
        plain = (f"node: {{name: n1}}\ndata_dir: {directory}/data\n"
                 "listen: {address: 192.0.2.1}\nlog: {level: debug, format: json}\n"
                 "masters: [{name: n1, rpc: '192.0.2.1:7947', gossip: '192.0.2.1:7946'}]\n")
        config.write_text(plain)
        self.assertEqual(self.beyond_loopback("-c", config)[0], 78)
        config.write_text(plain + "insecure: true\n")
        status, log = self.beyond_loopback("-c", config)
        self.assertIsNone(status)
        self.assertTrue(all(json.loads(line) for line in log.splitlines()))


class Tokens(SecuredCase):
    def test_listings_of_a_secured_cluster_keep_running_with_watch(self):
        identity = self.directory / "n1/identity"
        self.ask("user", "certificate", "vera", "--role", "viewer", "--out",
                 self.directory / "vera.pem", status=0)
        for words, shown in ((["token", "list"], "admin"), (["ca", "status"], ""),
                             (["user", "list"], "vera")):
            with subprocess.Popen(
                    [self.binary, "--ca", identity / "ca.pem", "--token-file",
                     identity / "admin.token", "--address",
                     f"https://{self.address('n1')}:{harness.HTTP}", *words, "--watch"],
                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as watching:
                try:
                    self.assertTrue(prints_and_keeps_running(watching, shown), words)
                finally:
                    watching.terminate()

    def test_a_token_has_a_description_and_is_refused_after_it_is_revoked(self):
        made = json.loads(self.ask("token", "create", "--role", "viewer", "--description", "a wall",
                                   "--output", "json", status=0).stdout)
        self.assertIn("a wall", self.ask("token", "list", status=0).stdout)
        file = self.directory / "wall"
        file.touch(0o600)
        file.write_text(made["token"] + "\n")
        self.ask("status", token=file, status=0)
        self.ask("token", "revoke", made["id"], status=0)
        self.wait(lambda: self.ask("status", token=file).returncode != 0, "it to be refused")

    def test_the_history_shows_the_description_of_the_token_that_applied(self):
        file = self.directory / "idle.yaml"
        file.write_text("{name: idle, command: [sleep, 1d], replicas: 0}")
        self.ask("apply", "-f", file, token=self.token("operator", "--description", "releases"), status=0)
        self.assertIn(" releases (", self.ask("rollout", "history", "idle", status=0).stdout)

    def test_a_silence_shows_the_description_of_its_token(self):
        self.ask("silence", "add", "Quiet", token=self.token("operator", "--description", "night shift"), status=0)
        self.assertIn(" night shift (", self.ask("silence", "list", status=0).stdout)

    def test_a_join_token_is_named_as_such(self):
        self.assertIn("is for joining", self.ask("nodes", token=self.token("agent")).stderr)

    def test_a_name_that_the_certificate_lacks_is_not_blamed_on_the_ca(self):
        identity = self.directory / "n1" / "identity"
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(identity / "node.pem", identity / "node.key")
        server = self.enterContext(socketserver.TCPServer((self.address("n9"), 0), socketserver.BaseRequestHandler))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.handle_request, daemon=True).start()
        asked = self.muster("--ca", identity / "ca.pem", "--token-file", identity / "admin.token", "--address",
                            f"https://{self.address('n9')}:{server.server_address[1]}", "nodes", status=None)
        self.assertIn("does not have this name or address", asked.stderr)

    def test_an_acknowledgement_shows_the_description_of_its_token(self):
        token = self.token("operator", "--description", "first on call")
        trust = ssl.create_default_context(cafile=self.directory / "n1" / "identity" / "ca.pem")
        request = urllib.request.Request(
            f"https://{self.address('n1')}:{harness.HTTP}/alertmanager/api/v2/alerts",
            json.dumps([{"labels": {"alertname": "Seen"}}]).encode(),
            {"Authorization": f"Bearer {token.read_text().strip()}", "Content-Type": "application/json"})
        urllib.request.urlopen(request, timeout=10, context=trust).close()

        def seen():
            listed = self.ask("alerts", "--filter", "alertname=Seen", "--output", "json", status=0)
            return json.loads(listed.stdout)["alerts"]

        fingerprint = self.wait(seen, "the alert")[0]["fingerprint"]
        self.wait(lambda: self.ask("alerts", "ack", fingerprint, token=token).returncode == 0, "it to be stored")
        self.assertEqual(seen()[0]["acknowledged"]["description"], "first on call")
        self.assertIn("by first on call (", self.ask("alerts", "show", fingerprint, status=0).stdout)


if __name__ == "__main__":
    unittest.main()
