"""Tests that all processes of an instance exit with it, and tests adoption, output and isolation of instances."""
import json
import os
import pathlib
import re
import signal
import subprocess
import time
import unittest

import cluster as harness
from health_checks.test_probes import results
from secured import SecuredCase

# A classic daemon: it forks twice and starts its own session, and the original process exits.
DAEMON = """
import os, sys, time
if os.fork(): sys.exit(0)
os.setsid()
if os.fork(): os._exit(0)
time.sleep(3600)
"""
# A process whose first thread exits while a second thread keeps running.
THREADS = """
import ctypes, threading, time
threading.Thread(target=time.sleep, args=(3600,)).start()
ctypes.CDLL(None).syscall(60, 0)
"""


class OneNode(unittest.TestCase):
    """A cluster of one agent. `settings` is appended to the agent's configuration."""
    settings = ""

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Cluster(masters=1, workers=0, label="processes")
        cls.addClassCleanup(cls.cluster.close)
        cls.node = cls.cluster.nodes["n1"]
        with open(cls.node.config, "a", encoding="utf-8") as file:
            file.write(cls.settings)
        os.chmod(cls.cluster.directory, 0o755)
        cls.cluster.start().wait_whole()

    def tearDown(self):
        self.cluster.restore()

    def run_instance(self, name, command, phase="ready", **keys):
        """Applies a workload with one instance, waits until the instance is in `phase`, and returns it."""
        keys = {"port": None, "liveness": None, "readiness": None, "replicas": 1,
                "resources": None, **keys}
        self.cluster.apply(self.cluster.spec(name, command=command, **keys))
        return self.in_phase(name, phase)

    def in_phase(self, name, phase):
        def there():
            found = self.cluster.workload(name)["instances"]
            return found[0] if found and found[0]["phase"] == phase else None
        return self.cluster.wait_for(there, f"{name} to be {phase}", 20, 0.02)

    def sleepers(self, name):
        return sorted(process.pid for process in harness.processes(self.cluster.name)
                      if process.workload == name)

    def log(self, name):
        return self.cluster.muster("logs", name).stdout

    def files(self):
        return sorted(path.name for path in (self.node.data / "logs").iterdir())


class Exits(OneNode):
    def test_a_daemon_is_killed_when_its_first_process_exits_and_the_reason_is_reported(self):
        instance = self.run_instance("legacy", ["/usr/bin/python3", "-c", DAEMON], phase="backoff")
        self.assertIn("foreground", instance["why"])
        since = self.cluster.last_event()
        for _ in range(2):
            self.cluster.wait_event("instance-backoff", since, f"instance/{instance['instance']}")
            self.assertLessEqual(len(self.sleepers("legacy")), 2)
            since = self.cluster.last_event()
        self.cluster.remove("legacy")
        self.assertEqual(self.sleepers("legacy"), [])

    def test_a_helper_with_its_own_session_gets_time_to_exit(self):
        last = self.cluster.directory / "last-words"
        helper = f"trap 'sleep 0.5; echo done >{last}; exit' TERM; while :; do sleep 0.1; done"
        self.run_instance("helped", ["/bin/sh", "-c", f"setsid sh -c \"{helper}\" & exec sleep 3600"])
        self.cluster.wait_for(lambda: len(self.sleepers("helped")) >= 2, "the helper to run")
        self.cluster.remove("helped")
        self.assertEqual(self.sleepers("helped"), [])
        self.assertEqual(last.read_text(), "done\n")

    def test_suspended_processes_are_continued_to_handle_the_stop_signal(self):
        notes = self.cluster.directory / "continued"
        script = f"trap 'echo $0 >>{notes}; exit' TERM; kill -STOP $$; exec sleep 3600"
        self.run_instance("suspended", ["/bin/sh", "-c", f'setsid sh -c "$1" child & {script}', "first", script])
        self.cluster.wait_for(lambda: ["T (stopped)" in pathlib.Path(f"/proc/{pid}/status").read_text()
                                       for pid in self.sleepers("suspended")] == [True, True], "both to be suspended")
        self.cluster.remove("suspended")
        self.assertEqual(sorted(notes.read_text().split()), ["child", "first"])

    def test_the_stop_signal_and_its_receivers_can_be_chosen(self):
        notes = self.cluster.directory / "signals"
        loop = f"trap 'echo $0 >>{notes}; sleep 0.3; exit' USR1; echo >>{notes}; while :; do sleep 0.1; done"
        for mode, receivers in (("control-group", ["child", "first"]), ("mixed", ["first"])):
            notes.write_text("")
            self.run_instance("signalled", ["/bin/sh", "-c", f'sh -c "$1" child & {loop}', "first", loop],
                              stopSignal="SIGUSR1", killMode=mode)
            self.cluster.wait_for(lambda: notes.read_text() == "\n\n", "both to have their handler")
            self.cluster.remove("signalled")
            self.assertEqual((sorted(notes.read_text().split()), self.sleepers("signalled")), (receivers, []))

    def test_the_unfinished_stop_of_a_killed_agent_is_completed_by_the_next_agent(self):
        stubborn = "trap '' TERM; while :; do sleep 0.1; done"
        script = f"setsid sh -c \"{stubborn}\" & exec sleep 3600"
        self.run_instance("stubborn", ["/bin/sh", "-c", script], stopGracePeriod="60s")
        leader = self.cluster.instances("stubborn")[0]["pid"]
        self.cluster.wait_for(lambda: len(self.sleepers("stubborn")) >= 2, "the helper to run")
        self.cluster.muster("delete", "stubborn")
        self.cluster.wait_for(lambda: leader not in self.sleepers("stubborn"), "the leader to end")
        self.assertNotEqual(self.sleepers("stubborn"), [])
        self.cluster.kill_agent("n1")
        self.cluster.start()
        self.cluster.wait_for(lambda: not self.sleepers("stubborn"), "nothing of it to run", 20)
        self.cluster.wait_for(lambda: "stubborn" not in self.cluster.workloads(), "its end", 20)

    def test_the_subprocesses_of_a_probe_are_killed_on_timeout_and_after_an_agent_restart(self):
        probe = {"exec": {"command": ["/bin/sh", "-c", "setsid sleep 3601 & sleep 3601"]},
                 "periodSeconds": 0.2, "timeoutSeconds": 0.5}
        self.run_instance("probed", ["/bin/sleep", "3600"], phase="running", readiness=probe)

        def probe_pids():  # the probe's processes, without the instance itself
            return {one.pid for one in harness.processes(self.cluster.name) if one.instance == 0}
        first = self.cluster.wait_for(lambda: len(now := probe_pids()) > 1 and now, "a probe", 20, 0.02)
        self.cluster.wait_for(lambda: not first & probe_pids(), "it and its helper to end", 20, 0.02)
        self.cluster.wait_for(lambda: len(probe_pids()) > 1, "another one", 20, 0.02)
        self.cluster.kill_agent("n1")
        left = probe_pids()
        self.assertTrue(left)
        self.cluster.start()
        self.cluster.wait_for(lambda: not left & probe_pids(), "what was left to end", 20, 0.02)
        self.cluster.wait_for(lambda: self.cluster.instances("probed"), "an answer", 20)

    def test_the_control_group_is_removed_if_an_instance_exited_while_its_agent_was_down(self):
        instance = self.run_instance("grouped", ["/bin/sleep", "3600"], restart={"policy": "never"})
        group = self.group_of(instance["pid"])
        if not group:
            self.skipTest("control groups cannot be created here")
        self.assertTrue(group.is_dir())
        self.cluster.kill_agent("n1")
        harness.send(instance["pid"], signal.SIGKILL)
        self.cluster.wait_for(lambda: not self.sleepers("grouped"), "the instance to exit")
        self.assertTrue(group.is_dir())
        self.cluster.start()
        self.cluster.wait_for(lambda: not group.is_dir(), "its control group to go", 30, 0.1)
        self.cluster.wait_for(lambda: self.cluster.instances("grouped"), "an answer", 20)

    def group_of(self, pid):
        """Returns the directory of the control group that was created for this process."""
        for line in pathlib.Path(f"/proc/{pid}/cgroup").read_text().splitlines():
            name = pathlib.PurePath(line.split(":", 2)[2]).name
            if name.startswith("muster-"):
                return next(pathlib.Path("/sys/fs/cgroup").glob(f"**/{name}"), None)
        return None

    def test_a_process_without_its_first_thread_is_adopted_and_stopped(self):
        instance = self.run_instance("threads", ["/usr/bin/python3", "-c", THREADS])
        status = pathlib.Path(f"/proc/{instance['pid']}/status")
        self.cluster.wait_for(lambda: "State:\tZ" in status.read_text(), "its first thread to end")
        self.cluster.kill_agent("n1")
        self.cluster.start().wait_for(lambda: self.cluster.instances("threads"), "an answer", 20)
        self.assertEqual(self.in_phase("threads", "ready")["pid"], instance["pid"])
        self.assertEqual(self.cluster.instances("threads")[0]["restarts"], 0)
        self.cluster.muster("delete", "threads")
        self.cluster.wait_for(lambda: not status.exists(), "the process to end")


@unittest.skipUnless(os.geteuid() == 0, "only root can become another user")
class Demoted(OneNode):
    def test_an_agent_that_may_not_kill_an_instance_logs_the_command_that_can(self):
        instance = self.run_instance("rooted", ["/bin/sleep", "3600"])
        self.cluster.kill_agent("n1")
        subprocess.run(["chown", "-R", "nobody", self.node.directory], check=True)
        as_root = self.cluster.command
        self.cluster.command = lambda node: ["setpriv", "--reuid", "nobody", "--clear-groups", *as_root(node)]
        self.cluster.start().wait_for(lambda: self.cluster.instances("rooted"), "an answer", 20)
        self.cluster.muster("delete", "rooted")
        remedy = f"kill -- -{instance['pid']}"
        self.cluster.wait_for(lambda: remedy in self.node.log.read_text(), "the log message")
        subprocess.run(["sh", "-c", remedy], check=True)
        self.cluster.wait_for(lambda: "rooted" not in self.cluster.workloads(), "its end", 20)


class Adoptions(OneNode):
    def test_an_adopted_instance_stays_ready_until_its_probe_fails(self):
        closed = self.cluster.directory / "closed"
        probe = {"exec": {"command": ["/bin/sh", "-c", f"sleep 1; test ! -e {closed}"]},
                 "periodSeconds": 0.2, "timeoutSeconds": 20, "failureThreshold": 1}
        instance = self.run_instance("slow", ["/bin/sleep", "3600"], readiness=probe)
        since = self.cluster.last_event()
        self.cluster.kill_agent("n1")
        self.cluster.start()
        self.cluster.wait_for(lambda: results(self.cluster, "n1", "slow", "readiness"),
                              "its probe's answer", 20, 0.02)
        of_it = [event["text"] for event in self.cluster.events(since)
                 if event["kind"] == "instance-running"]
        self.assertEqual(of_it, [])
        self.assertEqual(self.in_phase("slow", "ready")["pid"], instance["pid"])
        closed.touch()
        self.in_phase("slow", "running")


class Outputs(OneNode):
    settings = "logs: {max_bytes: 64KiB, keep: 3, keep_ended: 12s, max_ended_bytes: 1MiB}\n"

    def test_reopening_stderr_loses_no_output(self):
        script = "echo 1; echo 2 >/dev/stderr; echo 3 >/dev/stdout; echo 4; exec sleep 3600"
        for user in ("root", "nobody") if os.geteuid() == 0 else (None,):
            with self.subTest(user=user):
                self.run_instance("entry", ["/bin/sh", "-c", script], user=user)
                self.cluster.wait_for(lambda: self.log("entry") == "1\n2\n3\n4\n", "its output")
                self.cluster.remove("entry")

    def test_a_burst_of_output_stays_within_the_limit_and_is_stored_without_the_agent(self):
        self.run_instance("noisy", ["/bin/sh", "-c",
                                    "i=0; while :; do seq $i $((i+9999)); i=$((i+10000)); done"])
        largest = 0

        def sample(seconds):
            nonlocal largest
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                largest = max(largest, sum(stat.st_size for stat in self.node.of_logs(os.stat)))
        sample(0.5)
        self.cluster.kill_agent("n1")
        newest = self.newest()
        sample(0.5)
        self.cluster.wait_for(lambda: self.newest() > newest, "lines that came without an agent")
        self.cluster.start().wait_whole()
        sample(0.3)
        self.assertLessEqual(largest, 4 * 65536)
        self.assertGreater(largest, 65536)
        kept = [int(line) for line in self.log("noisy").split()]
        self.assertEqual(kept, list(range(kept[0], kept[0] + len(kept))))

    def newest(self):
        stats = self.cluster.wait_for(lambda: self.node.of_logs(os.stat), "a file of output")
        return max(stat.st_mtime_ns for stat in stats)

    def test_the_output_of_a_failed_job_is_readable_until_it_expires(self):
        instance = self.run_instance("migrate", ["/bin/sh", "-c", "echo cannot lock table; exit 3"],
                                     phase="done", restart={"policy": "never"})
        self.assertEqual(instance["why"], "exit 3")
        self.assertEqual(self.log("migrate"), "cannot lock table\n")
        self.cluster.remove("migrate")
        self.assertEqual(self.log("migrate"), "cannot lock table\n")
        name = f"{instance['instance']}.log"
        self.assertIn(name, self.files())
        self.cluster.wait_for(lambda: name not in self.files(), "its file to go", 30, 0.1)


class Isolation(OneNode):
    settings = "allow_root_workloads: true\n"

    @unittest.skipUnless(os.geteuid() == 0, "mount isolation needs root")
    def test_a_workload_cannot_see_the_data_directory_of_its_agent(self):
        self.run_instance("curious", ["/bin/sh", "-c", f"ls -A {self.node.data}; env; exec sleep 3600"])
        self.cluster.wait_for(lambda: "MUSTER_TOKEN" in self.log("curious"), "its output")
        text = self.log("curious")
        for name in os.listdir(self.node.data):
            self.assertNotRegex(text, rf"(?m)^{re.escape(name)}$")
        variables = dict(line.split("=", 1) for line in text.splitlines() if "=" in line)
        self.assertEqual(variables["MUSTER_FENCING_TOKEN"], variables["MUSTER_TOKEN"])
        self.assertEqual(variables["MUSTER_HTTP_ADDRESS"], f"{self.node.address}:{harness.HTTP}")
        self.assertNotIn("MUSTER_CA", variables)


@unittest.skipUnless(os.geteuid() == 0, "mount isolation needs root")
class OnAMaster(SecuredCase):
    def test_the_node_identity_is_hidden_but_the_api_address_and_ca_are_available(self):
        os.chmod(self.directory, 0o755)
        identity = self.directory / "n1" / "identity"
        script = (f"cat {identity}/admin.token {identity}/node.key; openssl x509 -noout -issuer "
                  "-in $MUSTER_CA; echo $MUSTER_HTTP_ADDRESS; exec sleep 3600")
        spec = self.directory / "curious.yaml"
        for user in ("root", "nobody"):
            with self.subTest(user=user):
                name = f"curious-{user}"
                spec.write_text(json.dumps({"name": name, "user": user,
                                            "command": ["/bin/sh", "-c", script]}))
                self.ask("apply", "-f", spec, status=0)
                log = self.wait(lambda: (text := self.ask("logs", name).stdout).endswith("48\n")
                                and text, "its output")
                self.assertEqual(log.count("No such file"), 2, log)
                self.assertIn("issuer=", log)
                self.assertIn(f"https://{self.address('n1')}:{harness.HTTP}", log)
                self.ask("delete", name, status=0)


@unittest.skipUnless(os.geteuid() == 0, "the test needs an agent that runs as root")
class WithoutRoot(OneNode):
    settings = "allow_root_workloads: false\n"

    def test_nothing_runs_as_root_if_the_node_forbids_it(self):
        keys = {"port": None, "liveness": None, "readiness": None, "replicas": 1}
        self.cluster.apply(self.cluster.spec("rooted", command=["/bin/sleep", "3600"], **keys))

        def refused():
            workload = self.cluster.workload("rooted")
            return "root" in json.dumps([workload.get("unplaceable"), workload["instances"]])
        self.cluster.wait_for(refused, "a reason that names root", 20)
        self.assertEqual(self.sleepers("rooted"), [])
        self.run_instance("other", ["/bin/sh", "-c", "id -u; exec sleep 3600"], user="nobody")
        self.cluster.wait_for(lambda: self.log("other") == "65534\n", "its output")


if __name__ == "__main__":
    unittest.main()
