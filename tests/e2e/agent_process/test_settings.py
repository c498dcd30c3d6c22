"""Tests that each setting has its documented effect in a running agent."""
import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import time
import unittest

import cluster as harness
import speed
from receiver import Receiver
from shared import ClusterCase

FIXTURES = harness.ROOT / "tests/fixtures"

# A server that records its start and each request. It answers /slow after one second. It answers with status 500 unless
# the request has the expected X-Probe header.
SERVICE = """
import http.server, json, os, sys, time
def note(*what):
    with open(sys.argv[1], "a") as file:
        file.write(json.dumps([time.time(), *what]) + "\\n")
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        note(self.path, self.headers.get("X-Probe"))
        if self.path == "/slow":
            time.sleep(1)
        self.send_response(200 if self.headers.get("X-Probe") == "a b" else 500)
        self.end_headers()
    def log_message(self, *_):
        pass
note("began", os.getcwd(), os.environ["GREETING"])
http.server.ThreadingHTTPServer((os.environ["MUSTER_ADDRESS"], int(sys.argv[2])), Handler).serve_forever()
"""


class Probes(ClusterCase):
    def setUp(self):
        super().setUp()
        self.address = self.cluster.nodes["n4"].address

    def file(self, port):
        return self.cluster.directory / f"{self.id()}.{port}"

    def run_probed(self, kind, port=8091, **probe):
        """Runs one instance of the service on n4, with this probe."""
        self.cluster.apply(json.dumps({
            "name": "probed" if port == 8091 else f"probed-{port}",
            "command": ["python3", "-c", SERVICE, str(self.file(port)), str(port)],
            "constraints": ["node == n4"], "port": port, "workingDir": "/usr/share",
            "env": {"GREETING": "good day"}, kind: {"periodSeconds": 0.1, **probe}}))

    def notes(self, port=8091):
        if not self.file(port).exists():
            raise harness.Failure("the service has not begun")
        return [json.loads(line) for line in self.file(port).read_text().splitlines()]

    def phase(self):
        return self.cluster.instances("probed")[0]["phase"]

    def test_a_request_matches_the_spec_and_the_delay_and_threshold_apply(self):
        http = {"path": "/x?y=1", "host": self.address, "port": 8091, "scheme": "http",
                "httpHeaders": [{"name": "X-Probe", "value": "a b"}]}
        self.run_probed("readiness", httpGet=http, initialDelaySeconds=3, successThreshold=4,
                        failureThreshold=2, timeoutSeconds=5)
        self.cluster.wait_for(lambda: self.phase() == "ready", "the instance to be ready", 20, 0.02)
        (began, *where), *asked = self.notes()
        self.assertEqual(where, ["began", "/usr/share", "good day"])
        self.assertGreaterEqual(len(asked), 4)
        self.assertGreater(asked[0][0] - began, 1)  # less than the 3 s delay, because Python takes time to start
        self.assertEqual({tuple(one[1:]) for one in asked}, {("/x?y=1", "a b")})

    def test_an_answer_after_the_timeout_is_a_failure(self):
        http = {"path": "/slow", "httpHeaders": [{"name": "X-Probe", "value": "a b"}]}
        self.run_probed("readiness", httpGet=http, timeoutSeconds=0.3)
        self.cluster.wait_for(lambda: len(self.notes()) > 4, "the instance to be probed again", 20, 0.02)
        self.assertNotEqual(self.phase(), "ready")
        self.run_probed("readiness", httpGet=http, timeoutSeconds=10 * harness.SCALE)
        self.cluster.wait_for(lambda: self.phase() == "ready", "the instance to be ready", 30, 0.02)

    def test_a_port_that_is_open_is_enough_for_tcp(self):
        tcp = {"host": self.address, "port": 8091}
        self.run_probed("readiness", tcpSocket=tcp, initialDelaySeconds=0.1, successThreshold=2,
                        failureThreshold=2, timeoutSeconds=5)
        self.cluster.wait_for(lambda: self.phase() == "ready", "the instance to be ready", 20, 0.02)
        self.run_probed("readiness", tcpSocket={"host": self.address, "port": 8092})
        self.cluster.wait_for(lambda: self.phase() == "running", "the instance to become unready", 20,
                              0.02)

    def test_a_probe_of_each_kind_restarts_an_instance_that_fails_it(self):
        checks = [{"httpGet": {"path": "/", "host": self.address, "port": 8091, "scheme": "http",
                               "httpHeaders": [{"name": "X-Probe", "value": "other"}]}},
                  {"tcpSocket": {"host": self.address, "port": 8109}},
                  {"exec": {"command": ["/bin/false"]}},
                  {"grpc": {"port": 8091, "service": "web"}}]
        ports = {port: probe for port, probe in enumerate(itertools.product(("liveness", "startup"), checks), 8091)}
        for port, (kind, check) in ports.items():
            self.run_probed(kind, port, initialDelaySeconds=1, timeoutSeconds=5, successThreshold=1,
                            failureThreshold=30, terminationGracePeriodSeconds=5, **check)
        for port, probe in ports.items():
            self.cluster.wait_for(
                lambda port=port: [one[1] for one in self.notes(port)].count("began") > 1,
                f"{probe} to restart what fails it", 30, 0.05)


class Settings(unittest.TestCase):
    def cluster(self, text, masters=1, workers=0):
        """Starts a cluster with `text` appended to each agent's configuration."""
        made = harness.Cluster(masters=masters, workers=workers, label="settings")
        self.addCleanup(made.close)
        for node in made.nodes.values():
            with open(node.config, "a", encoding="utf-8") as config:
                config.write(text.replace("IS_WORKER", json.dumps(not node.master)))
        return made.start()

    def metrics(self, made, node="n1"):
        def scraped():
            answer = harness.request(made.nodes[node].address, "GET", "/metrics")
            return answer.status == 200 and answer.body.decode()
        return made.wait_for(scraped, "metrics", 20, 0.05)

    def value(self, made, series, node="n1"):
        found = re.search("^" + re.escape(series) + r" (\S+)$", self.metrics(made, node), re.M)
        return float(found[1]) if found else 0.0

    def test_machine_metrics_are_filtered_by_patterns(self):
        roots = f"procfs: {FIXTURES}/proc, sysfs: {FIXTURES}/sys, rootfs: {FIXTURES}"
        shown = {  # settings: (series that must be present, series that must be absent)
            "arp: {device_include: '^eth0$'}, diskstats: {device_include: '^sda', device_exclude: ''}, "
            "netdev: {device_include: '^eno'}, netclass: {ignored_devices: '^eno1$'}, "
            "filesystem: {mount_points_exclude: '^/srv$', fs_types_exclude: '^xfs$'}, "
            "netstat: {fields: '^Tcp_MaxConn$'}, vmstat: {fields: '^nr_dirty$'}, disable: [loadavg]": (
                ['arp_entries{device="eth0"}', 'disk_io_now{device="sda1"}',
                 'network_receive_bytes_total{device="eno1"}', 'network_up{device="eno2"}',
                 'netstat_Tcp_MaxConn', 'vmstat_nr_dirty', 'filesystem_readonly{device="proc"'],
                ['arp_entries{device="eth1"}', 'disk_io_now{device="loop0"}',
                 'network_receive_bytes_total{device="lo"}', 'network_up{device="eno1"}',
                 'netstat_Tcp_InSegs', 'vmstat_pgfault', 'load1', 'mountpoint="/srv"',
                 'fstype="xfs"']),
            "arp: {device_exclude: '^eth0$'}, diskstats: {device_exclude: '^sda'}, "
            "netdev: {device_exclude: '^eno'}": (
                ['arp_entries{device="eth1"}', 'disk_io_now{device="loop0"}',
                 'network_receive_bytes_total{device="lo"}', 'load1'],
                ['arp_entries{device="eth0"}', 'disk_io_now{device="sda1"}',
                 'network_receive_bytes_total{device="eno1"}'])}
        for settings, (there, gone) in shown.items():
            text = self.metrics(self.cluster(
                f"metrics: {{{roots}, {settings}}}\n"
                "resources: {cpu: 1500m, memory: 1GiB}\n"))
            lines = [line for line in text.splitlines() if line.startswith("node_")]
            for part in there:
                self.assertTrue(any(part in line for line in lines), part)
            for part in gone:
                self.assertEqual([line for line in lines if re.search(
                    r"(_|[{,])" + re.escape(part), line)], [], part)

    def test_the_units_of_systemd_are_chosen_by_patterns(self):
        program = harness.binary("muster", "MUSTER_BINARY").with_name("made-up-systemd")
        with subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as systemd:
            address = systemd.stdout.readline().strip()
            environment = harness.Cluster.environment
            self.addCleanup(setattr, harness.Cluster, "environment", environment)
            harness.Cluster.environment = lambda cluster: {
                **environment(cluster), "DBUS_SYSTEM_BUS_ADDRESS": address}
            made = self.cluster("metrics: {enable: [systemd], systemd: "
                                "{unit_include: '.+[.]service', unit_exclude: 'dead.+'}}\n")
            text = made.wait_for(
                lambda: "node_systemd_unit_state" in (text := self.metrics(made)) and text,
                "units to be shown", 20, 0.1)
            made.close()
            systemd.stdin.close()
        self.assertEqual(set(re.findall(r'^node_systemd_unit_state{name="([^"]+)"', text, re.M)),
                         {"cron.service", "failed@one.service"})

    @speed.limited
    def test_members_probe_and_gossip_at_the_configured_intervals(self):
        made = self.cluster(
            "membership: {profile: local, probe_interval: 50ms, probe_timeout: 20ms, "
            "indirect_checks: 1, suspicion_mult: 8, suspicion_max_mult: 2, gossip_interval: 20ms, "
            "gossip_fanout: 2, retransmit_mult: 3, push_pull_interval: 1s, reconnect_interval: 1s, "
            "join_retry: 50ms, join_retry_max: 1s, tombstone: 1m}\n", masters=1, workers=2)
        made.wait_whole(30)
        began, before = time.monotonic(), self.value(made, "muster_gossip_probes_total")
        made.wait_for(lambda: self.value(made, "muster_gossip_probes_total") >= before + 40,
                      "40 probes", 30, 0.05)
        # With the default settings, 40 probes take 8 s.
        speed.below(self, time.monotonic() - began, 7 * harness.SCALE, "seconds for 40 probes")
        made.kill_node("n3")
        made.wait_for(lambda: made.members("n1")["n3"]["state"] == "failed", "n3 to be missed", 20)

    def test_masters_start_an_election_after_the_configured_timeout(self):
        began = time.monotonic()
        made = self.cluster("consensus: {election_timeout: 3s, heartbeat_interval: 500ms}\n",
                            masters=3)
        made.wait_for(made.coordinator, "a coordinator", 30, 0.02)
        self.assertGreater(time.monotonic() - began, 2.5)  # 0.45 s to 0.9 s by default

    def test_with_leave_on_terminate_a_terminated_agent_leaves_the_cluster(self):
        made = self.cluster("leave_on_terminate: true\n", masters=1, workers=1)
        made.wait_whole(30)
        self.assertEqual(made.stop("n2"), 0)
        made.wait_for(lambda: made.members("n1")["n2"]["state"] == "left", "n2 to have left", 10)

    def test_a_node_that_takes_no_workloads_gets_none(self):
        made = self.cluster("allow_workloads: IS_WORKER\n", masters=1, workers=1).wait_whole(30)
        made.apply(made.spec(replicas=2, command=["sleep", "600"], port=None, liveness=None,
                             readiness=None))
        made.wait_for(lambda: made.workload("web")["ready"] == 2, "both instances to be ready", 30)
        self.assertEqual({one["node"] for one in made.instances("web")}, {"n2"})

    def test_an_unchanged_alert_is_sent_again_after_the_repeat_interval(self):
        with Receiver() as receiver:
            made = harness.Cluster(masters=1, workers=1, receivers=[("hook", receiver.url)],
                                   label="settings")
            self.addCleanup(made.close)
            for node in made.nodes.values():
                node.config.write_text(node.config.read_text().replace(
                    "  group_interval: 500ms\n",
                    "  group_interval: 500ms\n  repeat_interval: 1s\n").replace(
                        "{name: hook, ", "{name: hook, headers: {X-Team: blue}, "))
            made.start().wait_whole(30)
            made.kill_node("n2")
            made.wait_for(lambda: len(receiver.alerts("NodeFailed", "firing")) >= 3,
                          "the same alert to come three times", 30, 0.05)
            made.close()
            self.assertEqual({headers["X-Team"] for _, headers, _ in receiver.notifications},
                             {"blue"})

    def test_automatic_snapshots_are_encrypted(self):
        with tempfile.TemporaryDirectory() as directory:
            passphrase, kept = pathlib.Path(directory, "passphrase"), pathlib.Path(directory, "kept")
            passphrase.touch(0o600)
            passphrase.write_text("correct horse\n")
            made = self.cluster(f"snapshots: {{interval: 1m, keep: 2, dir: {kept}, "
                                f"passphrase_file: {passphrase}}}\n")
            taken = made.wait_for(lambda: list(kept.glob("*.snap")), "a snapshot", 30, 0.1)
            refused = made.muster("snapshot", "inspect", taken[0], node=None)
            self.assertNotEqual(refused.returncode, 0)
            shown = made.muster("snapshot", "inspect", taken[0], "--passphrase-file", passphrase,
                                node=None)
            self.assertEqual(shown.returncode, 0, shown.stderr)
            made.close()

    def test_output_and_history_stay_within_their_size_limits(self):
        made = self.cluster("logs: {max_bytes: 1KiB, keep: 2}\nmetrics: {deadline: 10s}\n"
                            "history: {interval: 1s, keep: 10m, downsample_after: 10m, "
                            "max_bytes: 4MiB}\n").wait_whole(30)
        made.apply("name: talk\ncommand: [/bin/sh, -c, 'seq 10000; exec sleep 600']\n")
        shown = made.wait_for(
            lambda: "10000" in (text := made.muster("logs", "talk", "-n", "10000").stdout) and text,
            "the last line", 20, 0.05)
        self.assertLessEqual(len(shown), 3 * 1024)
        made.wait_for(lambda: made.get("/v1/history?series=load1&since=10m&step=1s", "n1")[
            "series"][0]["mean"], "a history", 30, 0.2)

    def test_a_dev_agent_listens_on_the_given_address_and_ports(self):
        binary = harness.binary("muster", "MUSTER_BINARY")
        address = f"{harness.free_network()}7"
        with tempfile.TemporaryDirectory() as directory, subprocess.Popen(
                [binary, "agent", "--dev", "--address", address, "--gossip-port", "17946",
                 "--rpc-port", "17947", "--http-port", "17948", "--data-dir", f"{directory}/data"],
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL) as agent:
            try:
                def led():
                    answer = harness.request(address, "GET", "/v1/status", port=17948)
                    return json.loads(answer.body)["coordinator"]
                name = harness.wait_for(led, "an agent on ports of its own", 20, 0.05)
                answer = harness.request(address, "GET", "/v1/members", port=17948)
                member, = json.loads(answer.body)["members"]
                self.assertEqual(member["name"], name)
                self.assertTrue(pathlib.Path(directory, "data").exists())
                self.assertIn(b"; its workloads end with it", agent.stdout.readline())
            finally:
                agent.terminate()


if __name__ == "__main__":
    unittest.main()
