"""Tests that resource limits apply to an instance and all its children, and that a kill by a limit is reported."""
import os
import pathlib
import subprocess
import unittest

import cluster as harness
from instances.test_processes import OneNode

# A program that forks until the kernel refuses, prints the error and keeps running.
FORKS = """
import os, sys, time
started = 0
try:
    while True:
        if os.fork() == 0: time.sleep(3600)
        started += 1
except OSError as error:
    print(started, "and then", error.strerror, flush=True)
time.sleep(3600)
"""
HUNGRY = ["/usr/bin/tail", "/dev/zero"]


def control_groups(pid):
    """Yields the directory of the process's control group in each mounted hierarchy."""
    mounts = [line.split() for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines()]
    for line in pathlib.Path(f"/proc/{pid}/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for _, _, _, root, point, *_, kind, _, options in mounts:
            if (kind == "cgroup" and controllers.split(",")[0] in options.split(",")) if controllers else (
                    kind == "cgroup2"):
                yield pathlib.Path(point, os.path.relpath(path, root))


def cgroup_file(pid, *names):
    """Returns the path of the first of these files that exists in the process's control groups."""
    for file in (group / name for group in control_groups(pid) for name in names):
        if file.exists():
            return file
    raise AssertionError(f"{pid} is in no control group with one of {names}")


def count(file, name):
    return next(int(line.split()[1]) for line in file.read_text().splitlines() if line.startswith(f"{name} "))


@unittest.skipUnless(os.geteuid() == 0, "only root may limit")
class Limits(OneNode):
    def setUp(self):
        unkept = self.cluster.node_records()["n1"]["unkept_limits"]
        if unkept:
            self.skipTest(f"limits cannot be enforced here: {unkept}")

    def test_an_instance_out_of_memory_is_killed_and_the_reason_is_reported(self):
        instance = self.run_instance("hungry", HUNGRY, phase="backoff", limits={"memory": "16MiB"})
        self.assertEqual(instance["why"], "out of memory (limit 16MiB), signal 9")
        wrapped = ["/bin/sh", "-c", "tail /dev/zero; exit 3"]
        instance = self.run_instance("wrapped", wrapped, phase="backoff", limits={"memory": "16MiB"})
        self.assertIn("out of memory (limit 16MiB)", instance["why"])
        self.assertTrue(self.node.alive())

    def test_an_adopted_instance_keeps_its_limits_and_running_out_of_memory_is_reported(self):
        go = self.cluster.directory / "go"
        instance = self.run_instance("later",
                                     ["/bin/sh", "-c", f"until [ -e {go} ]; do sleep 0.05; done; exec tail /dev/zero"],
                                     limits={"memory": "16MiB", "cpu": "2", "pids": 50})
        groups = pathlib.Path(f"/proc/{instance['pid']}/cgroup").read_text()
        self.cluster.kill_agent("n1")
        self.cluster.start().wait_for(lambda: self.cluster.instances("later"), "an answer", 20)
        self.assertEqual(self.in_phase("later", "ready")["pid"], instance["pid"])
        self.assertEqual(pathlib.Path(f"/proc/{instance['pid']}/cgroup").read_text(), groups)
        go.touch()
        self.assertIn("out of memory (limit 16MiB)", self.in_phase("later", "backoff")["why"])

    def test_an_instance_with_too_many_processes_gets_errors_and_keeps_running(self):
        instance = self.run_instance("forks", ["/usr/bin/python3", "-c", FORKS], limits={"pids": 5})
        self.cluster.wait_for(lambda: self.log("forks"), "its output")
        self.assertEqual(self.log("forks"), "4 and then Resource temporarily unavailable\n")
        self.assertGreater(count(cgroup_file(instance["pid"], "pids.events"), "max"), 0)
        self.assertEqual(self.in_phase("forks", "ready")["pid"], instance["pid"])

    def test_an_instance_over_its_cpu_limit_is_throttled(self):
        instance = self.run_instance("busy", ["/bin/sh", "-c", "while :; do :; done"], limits={"cpu": "50m"})
        quota = cgroup_file(instance["pid"], "cpu.max", "cpu.cfs_quota_us")
        self.assertEqual(quota.read_text().split()[0], "5000")
        used = quota.with_name("cpu.stat")
        self.cluster.wait_for(lambda: count(used, "nr_throttled") > 0, "the kernel to slow it down")

    def test_a_probe_has_the_limits_of_its_instance_and_exceeding_them_does_not_kill_the_instance(self):
        probe = {"exec": {"command": HUNGRY}, "periodSeconds": 0.2, "timeoutSeconds": 20, "failureThreshold": 1}
        instance = self.run_instance("asked", ["/bin/sleep", "3600"], phase="running", readiness=probe,
                                     limits={"memory": "16MiB"})
        self.cluster.wait_for(lambda: "signal 9" in self.cluster.instances("asked")[0]["probe"], "its answer")
        self.assertEqual(self.in_phase("asked", "running")["pid"], instance["pid"])

    def test_an_instance_is_removed_together_with_its_control_groups(self):
        instance = self.run_instance("brief", ["/bin/sleep", "3600"],
                                     limits={"memory": "64Mi", "pids": 9, "cpu": "0.5"})
        files = [cgroup_file(instance["pid"], *names) for names in
                 (("memory.max", "memory.limit_in_bytes"), ("pids.max",), ("cpu.max", "cpu.cfs_quota_us"))]
        self.assertEqual([file.read_text().split()[0] for file in files], [str(64 << 20), "9", "50000"])
        self.cluster.muster("delete", "brief")
        self.cluster.wait_for(lambda: not any(file.parent.exists() for file in files), "its control groups to go")

    def test_the_agents_oom_protection_is_not_inherited_by_instances(self):
        score = pathlib.Path(f"/proc/{self.node.agent.pid}/oom_score_adj")
        before = score.read_text()
        try:
            score.write_text("-900")
        except PermissionError:
            self.skipTest("oom_score_adj cannot be lowered here")
        self.addCleanup(score.write_text, before)
        instance = self.run_instance("victim", ["/bin/sleep", "3600"])
        self.assertEqual(pathlib.Path(f"/proc/{instance['pid']}/oom_score_adj").read_text(), "0\n")


@unittest.skipUnless(os.geteuid() == 0, "only root can start agents as somebody else")
class WithoutRoot(OneNode):
    @classmethod
    def setUpClass(cls):
        as_root = harness.Cluster.command
        cls.addClassCleanup(setattr, harness.Cluster, "command", as_root)

        def as_nobody(cluster, node):
            subprocess.run(["chown", "-R", "nobody", node.directory], check=True)
            return ["setpriv", "--reuid", "nobody", "--clear-groups", *as_root(cluster, node)]
        harness.Cluster.command = as_nobody
        super().setUpClass()

    def test_a_node_that_cannot_enforce_limits_reports_why_and_gets_no_instance_with_limits(self):
        reason = "its agent does not run as root"
        self.assertIn(f"n1 cannot keep limits of cpu, memory, pids: {reason}\n", self.cluster.muster("nodes").stdout)
        keys = {"port": None, "liveness": None, "readiness": None, "replicas": 1}
        self.cluster.apply(self.cluster.spec("held", command=["/bin/sleep", "3600"], limits={"pids": 9}, **keys))
        self.cluster.wait_for(lambda: self.cluster.workload("held").get("unplaceable"), "a reason", 20)
        self.assertEqual(self.cluster.workload("held")["unplaceable"], [f"n1: it cannot keep limits.pids: {reason}"])
        self.run_instance("free", ["/bin/sleep", "3600"])


if __name__ == "__main__":
    unittest.main()
