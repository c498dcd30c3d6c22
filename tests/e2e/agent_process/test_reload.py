"""Tests that `muster reload` makes a running agent apply the changes in its configuration, and nothing else."""
import concurrent.futures
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import cluster as harness
from receiver import Receiver
from secured import SecuredCase

CHATTER = "name: talk\ncommand: [/bin/sh, -c, 'seq 5000; exec sleep 600']\nconstraints: [node == n2]\n"


class ReloadCase(unittest.TestCase):
    size = {"masters": 1, "workers": 1}

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Cluster(label="reload", **cls.size)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start().wait_whole(30)

    def configure(self, of="n1", text="", **changes):
        """Writes the agent's original configuration with `changes` applied and `text` appended."""
        node = self.cluster.nodes[of]
        node.config.write_text(self.cluster.config_text(node, **changes) + text)

    def reload(self, name="n1", status=0):
        """Runs `muster reload`. Returns its stdout, or its stderr if a failure is expected."""
        done = self.cluster.muster("reload", "--config", self.cluster.nodes[name].config, node=None,
                                   timeout=60)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def reload_with(self, text, *paths, name="n1"):
        """Reloads with `text` appended, and asserts that exactly the settings in `paths` are reported as changed."""
        self.configure(name, text)
        reported = re.search(r": in force now: (.*)\n", self.reload(name))
        self.assertEqual(reported and reported[1].split(", "), list(paths))

    def metrics(self, name="n1"):
        return harness.request(self.cluster.nodes[name].address, "GET", "/metrics", timeout=20).body.decode()

    def log(self, name="n1"):
        return self.cluster.nodes[name].log.read_text()


class Live(ReloadCase):
    """Tests each setting that applies without a restart, by its effect on the agent."""

    def setUp(self):
        for name in self.cluster.nodes:
            self.configure(name)
        self.cluster.start().wait_whole(30)
        for name in self.cluster.nodes:
            self.reload(name)

    def test_the_log_level(self):
        self.reload_with("log: {level: error}\n", "log.level")
        before = self.log()
        self.assertIn("nothing has changed", self.reload())
        self.assertEqual(self.log(), before)
        self.reload_with("log: {level: debug}\n", "log.level")
        self.assertIn(f"{self.cluster.nodes['n1'].config}: in force now: log.level", self.log())

    def test_which_collectors_run_and_their_filters(self):
        before = self.metrics()
        self.assertIn("\nnode_load1 ", before)
        self.assertIn('node_network_receive_bytes_total{device="lo"}', before)
        self.reload_with(
            "metrics: {disable: [loadavg], netdev: {device_exclude: ^lo$}, cpu: {info: true}, deadline: 5s}\n",
            "metrics.disable", "metrics.deadline", "metrics.cpu.info", "metrics.netdev.device_exclude")
        after = self.metrics()
        self.assertNotIn("\nnode_load1 ", after)
        self.assertNotIn('node_network_receive_bytes_total{device="lo"}', after)
        self.assertIn("\nnode_cpu_info{", after)
        self.assertIn("\nnode_memory_MemTotal_bytes ", after)

    def test_which_receivers_are_notified_and_how_often(self):
        with Receiver() as first, Receiver() as second:
            def to(receiver, repeat="4h"):
                return (f"alerts: {{group_wait: 100ms, group_interval: 100ms, repeat_interval: {repeat}, "
                        f"receivers: [{{name: ops, url: '{receiver.url}'}}]}}\n")
            self.cluster.kill_node("n2")
            self.cluster.wait_for(lambda: self.cluster.node_records()["n2"]["state"] == "failed", "n2 to be failed", 20)
            self.reload_with(to(first), "alerts.receivers", "alerts.group_wait", "alerts.group_interval")
            self.cluster.wait_for(lambda: first.alerts("NodeFailed", "firing"), "a new receiver to be notified", 20)
            self.reload_with(to(first, "500ms"), "alerts.repeat_interval")
            self.cluster.wait_for(lambda: len(first.alerts("NodeFailed", "firing")) > 2, "reminders", 20)
            self.reload_with(to(second, "500ms"), "alerts.receivers")
            self.cluster.wait_for(lambda: second.alerts("NodeFailed", "firing"), "another address to be notified", 20)
            notified = len(first.notifications)
            self.cluster.wait_for(lambda: len(second.notifications) > 4, "more reminders", 20)
            self.assertLessEqual(len(first.notifications), notified + 1)  # one notification may have been in flight
            self.cluster.start("n2").wait_whole(30)

    def test_snapshots_can_be_turned_on(self):
        kept = self.cluster.nodes["n1"].data / "snapshots"
        self.cluster.wait_for(lambda: list(kept.glob("*.snap")), "the first one", 30, 0.1)
        self.reload_with("snapshots: {interval: 0s}\n", "snapshots.interval")
        put = harness.request(self.cluster.nodes["n1"].address, "PUT", "/v1/kv/news", "something to keep")
        self.assertEqual(put.status, 200, put.body)
        for file in kept.glob("*.snap"):
            file.unlink()
        self.reload_with("snapshots: {interval: 1m, keep: 1}\n", "snapshots.interval", "snapshots.keep")
        self.cluster.wait_for(lambda: list(kept.glob("*.snap")), "a snapshot", 30, 0.1)

    def test_the_output_limits_and_allow_workloads(self):
        self.reload_with("logs: {max_bytes: 1KiB, keep: 1}\n", "logs.max_bytes", "logs.keep", name="n2")
        self.cluster.apply(CHATTER)
        node = self.cluster.nodes["n2"]
        self.cluster.wait_for(lambda: any(node.of_logs(lambda file: "5000" in file.read_text())),
                              "the last line", 20)
        self.assertLessEqual(sum(node.of_logs(lambda file: file.stat().st_size)), 2 * 1024)
        self.cluster.wait_for(lambda: self.cluster.settled("talk"), "it to be ready", 20)
        self.reload_with("allow_workloads: false\n", "logs.max_bytes", "logs.keep", "allow_workloads", name="n2")
        self.cluster.wait_for(lambda: not self.cluster.node_records()["n2"]["takes_workloads"],
                              "the masters to know", 20)
        self.cluster.remove("talk")
        self.cluster.wait_for(lambda: not self.cluster.processes("talk"), "it to end", 20)
        self.reload_with("logs: {keep_ended: 0s, max_ended_bytes: 0}\n",
                         "logs.keep_ended", "logs.max_ended_bytes", "allow_workloads", name="n2")
        self.cluster.wait_for(lambda: not node.of_logs(str), "what it printed to be removed", 30, 0.1)

    def test_leave_on_terminate_forget_after_and_return_within(self):
        self.reload_with("leave_on_terminate: true\n", "leave_on_terminate", name="n2")
        self.assertEqual(self.cluster.stop("n2", 60), 0)
        self.assertEqual(self.cluster.node_records()["n2"]["state"], "left")
        self.reload_with("membership: {forget_after: 1s}\n", "membership.forget_after")
        self.cluster.wait_for(lambda: "n2" not in self.cluster.node_records(), "n2 to be forgotten", 20, 0.1)
        self.configure("n2")
        self.cluster.start("n2").wait_whole(30)
        node = self.cluster.nodes["n2"]
        node.config.write_text(node.config.read_text().replace("node:\n", "node:\n  return_within: 2m\n"))
        self.assertIn("in force now: node.return_within\n", self.reload("n2"))
        since = self.cluster.last_event()
        node.wanted = False
        node.agent.send_signal(signal.SIGUSR1)
        self.assertEqual(node.agent.wait(30 * harness.SCALE), 0)
        self.cluster.wait_event("node-restarting", since, "node/n2", "within 2m")
        self.cluster.start("n2").wait_whole(30)


class DecisionLog(ReloadCase):
    def steps(self, workload):
        return self.cluster.get(f"/v1/why/workload/{workload}")["events"]

    def test_a_smaller_log_loses_its_oldest_steps(self):
        self.cluster.stop("n1")
        self.configure("n1", "failover: {decision_log_size: 8MiB}\n")
        self.cluster.start("n1").wait_whole(30)
        self.cluster.apply(self.cluster.spec("first", replicas=0))
        for number in range(4000):  # more than 1 MiB of decisions, and more events than the event list keeps
            self.cluster.apply(self.cluster.spec("busy", replicas=0, arguments=[number]))
        self.assertTrue(self.steps("first"))
        self.reload_with("failover: {decision_log_size: 1MiB}\n", "failover.decision_log_size")
        self.cluster.wait_for(lambda: not self.steps("first"), "the oldest steps to be dropped", 20, 0.1)
        self.assertTrue(self.steps("busy"))

    def test_a_size_out_of_range_is_refused(self):
        self.addCleanup(self.configure)
        self.configure("n1", "failover: {decision_log_size: 1GiB}\n")
        self.assertRegex(self.reload(status=78), "failover.decision_log_size.* is not between 1MiB and 64MiB")


class Refused(ReloadCase):
    size = {"masters": 1, "workers": 0}

    def test_a_bad_file_is_refused_entirely_with_the_position_of_the_error(self):
        node = self.cluster.nodes["n1"]
        self.configure(text="log: {level: error}\n")
        lines = len(node.config.read_text().splitlines())
        for bad, expected in (("metrics: {disable: [loadavg]\n", f"{node.config}:{lines + 1}:10: metrics: not YAML"),
                              ("metrics: {disable: [loadavg]}\nlisten2: {}\n",
                               f"{node.config}:{lines + 2}:1: listen2: unknown key"),
                              ("metrics: {disable: [loadavg], deadline: 2h}\n", "metrics.deadline: 2h is not between")):
            self.configure(text="log: {level: error}\n" + bad)
            refusal = self.reload(status=78)
            self.assertIn(expected, refusal)
            self.assertIn("the old settings still apply", refusal)
            before = self.log().count("not taken, what it said before holds")
            node.agent.send_signal(signal.SIGHUP)
            self.cluster.wait_for(lambda seen=before: self.log().count("not taken, what it said before holds") > seen,
                                  "the agent to refuse it, too", 20)
            self.assertIn(expected, self.log())
            self.assertIn("\nnode_load1 ", self.metrics())
        node.config.unlink()
        self.assertIn(f"cannot read {node.config}", self.reload(status=78))
        self.configure()
        self.assertIn("nothing has changed", self.reload())

    def test_settings_that_need_a_restart_are_listed_on_every_reload(self):
        node = self.cluster.nodes["n1"]
        for _ in range(2):
            self.configure(cluster="another", name="n9", masters=[("n9", node.address)])
            self.assertIn(": needs a restart of the agent: cluster, node.name, masters\n", self.reload())
            self.assertEqual(self.cluster.status()["cluster"], self.cluster.name)
        self.cluster.wait_for(lambda: "need a restart" in self.cluster.muster("status").stdout, "the problem")
        self.configure()
        self.assertNotIn("restart", self.reload())
        self.cluster.wait_for(lambda: "need a restart" not in self.cluster.muster("status").stdout, "its end")

    def test_without_an_agent_that_can_reload_no_signal_is_sent(self):
        with tempfile.TemporaryDirectory() as directory:
            address = f"{harness.free_network()}3"
            config = pathlib.Path(directory, "muster.yaml")
            config.write_text(f"data_dir: {directory}/data\nnode: {{name: n1}}\n"
                              "masters: [{name: n1, rpc: '127.0.0.1:7947'}]\n")

            def refused():
                done = self.cluster.muster("reload", "-c", config, node=None)
                self.assertEqual(done.returncode, 4, done.stderr)
                self.assertIn(f"no agent with its data in {directory}/data can reload", done.stderr)
            refused()
            with subprocess.Popen([self.cluster.binary, "agent", "--dev", "--address", address, "--data-dir",
                                   f"{directory}/data"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as dev:
                try:
                    harness.wait_for(lambda: harness.request(address, "GET", "/healthz").status == 200,
                                     "it to serve", 20)
                    refused()
                    self.assertIsNone(dev.poll())
                    dev.send_signal(signal.SIGHUP)  # as if its terminal was closed
                    self.assertEqual(dev.wait(30 * harness.SCALE), 0)
                finally:
                    dev.kill()


class Many(ReloadCase):
    size = {"masters": 1, "workers": 0}

    def state(self):
        pid = self.cluster.nodes["n1"].agent.pid
        threads = int(re.search(r"Threads:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])
        return threads, len(os.listdir(f"/proc/{pid}/fd"))

    def test_a_hundred_reloads_leak_no_threads_or_descriptors(self):
        def change(i):
            self.reload_with(f"metrics: {{disable: [{('loadavg', 'arp')[i % 2]}]}}\nlogs: {{keep: {i % 2 + 4}}}\n",
                             "metrics.disable", "logs.keep")
            self.metrics()
        for i in range(4):
            change(i)
        threads, files = self.state()
        for i in range(100):
            change(i)
        self.cluster.wait_for(lambda: self.state()[0] <= threads + 2 and self.state()[1] <= files + 4,
                              f"no more than {threads} threads and {files} files", 20, 0.1)

    def test_concurrent_reloads_are_all_answered(self):
        self.configure(text="log: {level: debug}\n")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            outputs = list(pool.map(lambda _: self.reload(), range(8)))
        self.assertTrue(any("log.level" in one for one in outputs), outputs)
        self.assertTrue(all("in force now: " in one or "nothing has changed" in one for one in outputs), outputs)

    def test_reloading_a_leaving_agent_succeeds_or_reports_that_it_has_exited(self):
        made = harness.Cluster(masters=1, workers=0, label="leaving")
        self.addCleanup(made.close)
        made.start().wait_whole(30)
        made.apply("name: slow\ncommand: [/bin/sh, -c, 'trap \"\" TERM; while :; do sleep 0.1; done']\n"
                   "stopGracePeriod: 3s\n")
        made.wait_for(lambda: made.settled("slow"), "it to run", 20)
        node = made.nodes["n1"]
        node.wanted = False
        node.agent.send_signal(signal.SIGINT)
        made.wait_for(lambda: "leaving: " in node.log.read_text(), "it to leave", 20)
        answers = []
        while node.alive():
            done = made.muster("reload", "-c", node.config, node=None)
            answers.append(done.returncode)
            self.assertIn(done.returncode, (0, 4), done.stderr)
        self.assertEqual(answers[0], 0)
        self.assertEqual(node.agent.wait(), 0)

    def test_no_signal_kills_an_agent_that_is_shutting_down(self):
        made = harness.Cluster(masters=1, workers=0, label="ending")
        self.addCleanup(made.close)
        made.start().wait_whole(30)
        node = made.nodes["n1"]
        node.wanted = False
        while node.alive():
            for signal_ in (signal.SIGTERM, signal.SIGHUP, signal.SIGUSR1):
                node.agent.send_signal(signal_)
            harness.pause(0.0002)  # limits the rate of signals
        self.assertEqual(node.agent.wait(), 0)


class Secured(SecuredCase):
    def test_reload_needs_no_token_and_applies_each_file_independently(self):
        file = self.directory / "n1.yaml"
        keyring = re.search(r'keyring: "?([^"\s]+)', file.read_text())[1]
        with open(file, "a", encoding="utf-8") as config:
            config.write("log: {level: debug}\n")
        os.chmod(keyring, 0o644)
        done = self.muster("reload", "-c", file, status=78)
        self.assertEqual(done.stdout, f"{file}: in force now: log.level\n")
        self.assertRegex(done.stderr, "^muster: keyring not reloaded, the keys stay as they were: .*chmod 600")
        os.chmod(keyring, 0o600)
        done = self.muster("reload", "-c", file)
        self.assertRegex(done.stdout, f"^{file}: nothing has changed\nreloaded: keyring {keyring}, key ")


class Flags(unittest.TestCase):
    def test_command_line_flags_still_apply_after_a_reload(self):
        made = harness.Cluster(masters=1, workers=0, label="flags")
        self.addCleanup(made.close)
        command = made.command
        made.command = lambda node: [*command(node), "--path.sysfs", "/sys/", "--insecure"]
        made.start().wait_whole(30)
        done = made.muster("reload", "-c", made.nodes["n1"].config, node=None)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn("nothing has changed", done.stdout)

    def test_a_configuration_from_a_pipe_is_refused_without_blocking(self):
        made = harness.Cluster(masters=1, workers=0, label="pipe")
        self.addCleanup(made.close)
        node = made.nodes["n1"]
        made.command = lambda _: ["bash", "-c", f"exec {made.binary} agent -c <(cat {node.config})"]
        made.start().wait_whole(30)
        done = made.muster("reload", "-c", node.config, node=None)
        self.assertEqual(done.returncode, 78, done.stdout)
        self.assertIn("is not a file that can be read again: restart the agent", done.stderr)
        self.assertTrue(made.status()["quorum"])


if __name__ == "__main__":
    unittest.main()
