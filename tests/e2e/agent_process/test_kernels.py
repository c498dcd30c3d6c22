"""Tests that an agent works when the kernel lacks a system call, or when the agent inherits an ignored SIGCHLD."""
import os
import pathlib
import signal
import sys
import unittest

import cluster as harness
from health_checks.test_probes import ROOT_ONLY, Asleep, results, shell

PIDFD_OPEN, OPEN_TREE = 434, 428  # the same system call numbers on every architecture


class WrappedCluster(harness.Cluster):
    """A cluster of one master, whose agent is started through a wrapper command."""

    def __init__(self, *wrapper):
        super().__init__(1, 0)
        self.wrapper = wrapper

    def command(self, node):
        return [*self.wrapper, *super().command(node)]


class RestrictedEnvironment(Asleep, unittest.TestCase):
    def begin_without(self, call):
        self.begin(sys.executable, str(pathlib.Path(__file__).parents[1] / "without_calls.py"),
                   str(call))

    def begin(self, *wrapper):
        self.cluster = WrappedCluster(*wrapper)
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.cluster.wait_whole()

    def test_a_failing_probe_is_detected_by_an_agent_that_inherited_an_ignored_sigchld(self):
        self.begin("env", "--ignore-signal=CHLD")
        self.apply(readiness=shell("exit 3"))
        self.wait_result("failure", 3, "readiness")
        self.assertEqual(results(self.cluster, "n1", "job", "readiness").get("success", 0), 0)

    def test_instances_are_probed_adopted_and_restarted_without_pidfd_open(self):
        self.begin_without(PIDFD_OPEN)
        self.apply("well", readiness=shell("exit 0"), liveness=shell("exit 0"))
        self.apply("slow", readiness=shell("sleep 1000", timeoutSeconds=0.2))
        self.cluster.wait_for(lambda: self.cluster.settled("well"), "well to be ready", 20, 0.02)
        self.wait_result("failure", 3, "readiness", "slow")
        pids = {name: self.instance(name)["pid"] for name in ("well", "slow")}
        self.cluster.kill_agent("n1")
        self.cluster.start("n1")
        self.cluster.wait_for(lambda: self.cluster.status()["registered"] and self.cluster.settled("well"),
                              "well to be adopted", 20, 0.02)
        self.assertEqual({name: self.instance(name)["pid"] for name in pids}, pids)
        os.kill(pids["well"], signal.SIGKILL)
        self.cluster.wait_for(lambda: self.instance("well")["pid"] not in (0, pids["well"]),
                              "another process in its place", 10, 0.02)

    @ROOT_ONLY
    def test_a_program_in_the_data_directory_runs_but_cannot_see_the_agents_files_without_open_tree(self):
        self.begin_without(OPEN_TREE)
        data = self.cluster.nodes["n1"].data
        tools = data / "tools"
        tools.mkdir()
        (tools / "look").write_text(f"#!/bin/sh\nls {data}\nexec sleep 1000\n")
        (tools / "look").chmod(0o755)
        self.apply("look", command=[str(tools / "look")])
        log = data / "logs" / f"{self.instance('look')['instance']}.log"
        self.cluster.wait_for(lambda: log.exists() and log.read_text() == "tools\n",
                              "nothing else to be seen", 10, 0.02)


if __name__ == "__main__":
    unittest.main()
