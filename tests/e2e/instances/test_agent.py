"""What becomes of workloads when only their agent dies, and what when they fail themselves?"""
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import unittest

import cluster as harness
from shared import ClusterCase
from system import set_session_nice


class AgentDeath(ClusterCase):
    def test_a_restarted_agent_adopts_its_workloads_and_nothing_moves(self):
        cluster = self.cluster
        self.run_web(replicas=3)
        cluster.apply(cluster.spec("everywhere", replicas=None, on="every node", port=8081))
        cluster.apply(cluster.spec("unasked", replicas=None, on="every node", port=8082,
                                   readiness=None, liveness=None))
        cluster.wait_for(lambda: cluster.settled("everywhere") and cluster.settled("unasked"),
                         "a copy on every node", 20, 0.02)
        before = sorted(cluster.processes())
        placed = {name: sorted((one["instance"], one["node"]) for one in cluster.instances(name))
                  for name in ("web", "everywhere")}
        since = cluster.last_event()
        victims = [self.worker_with(), cluster.coordinator()]
        for victim in victims:
            cluster.kill_agent(victim)
            cluster.start(victim)
            if os.geteuid() == 0:  # it must be back within 0.8 s, so it gets the unit's CPUWeight=1000
                set_session_nice(cluster.nodes[victim].agent.pid, -10)
            cluster.wait_whole(20)
        self.assertEqual(sorted(cluster.processes()), before)
        for name, places in placed.items():
            now = sorted((one["instance"], one["node"]) for one in cluster.instances(name))
            self.assertEqual(now, places)
            self.assertEqual([one["restarts"] for one in cluster.instances(name)],
                             [0] * len(places))
        table = cluster.muster("workloads", "unasked").stdout
        self.assertEqual(table.count("one instance on every node"), len(cluster.nodes), table)
        kinds = {event["kind"] for event in cluster.events(since)}
        self.assertFalse(kinds & {"placed", "instance-starting", "instance-stopping",
                                  "instance-backoff"}, kinds)

    def test_an_agent_that_left_stays_away_under_the_shipped_unit(self):
        unit = (harness.ROOT / "systemd/muster.service").read_text()
        self.assertIn("\nRestart=on-failure\n", unit)  # that is: not after status 0
        agent = self.cluster.nodes["n5"].agent
        agent.send_signal(signal.SIGINT)
        self.assertEqual(agent.wait(20 * harness.SCALE), 0)
        self.cluster.start("n5")
        self.cluster.wait_whole(20)

    def test_the_status_names_the_pids_that_really_run(self):
        self.run_web(replicas=2)
        self.assertEqual(sorted(one["pid"] for one in self.cluster.instances("web")),
                         sorted(process.pid for process in self.cluster.processes("web")))

    @unittest.skipUnless(os.geteuid() == 0 and os.getpriority(os.PRIO_PROCESS, 0) == 0,
                         "nice values below 0 need root")
    def test_the_control_thread_goes_first_and_nobody_else(self):
        self.run_web(replicas=2)
        for node in self.cluster.nodes.values():
            threads = {}
            for name in os.listdir(f"/proc/{node.agent.pid}/task"):
                with contextlib.suppress(ProcessLookupError):  # it has ended since
                    threads[int(name)] = os.getpriority(os.PRIO_PROCESS, int(name))
            self.assertEqual(threads.pop(node.agent.pid), -10, node.name)
            self.assertEqual(set(threads.values()), {0}, node.name)
        for process in self.cluster.processes("web"):
            self.assertEqual(os.getpriority(os.PRIO_PROCESS, process.pid), 0)

    def test_an_agent_that_is_left_alone_has_few_threads(self):
        self.cluster.stop("n5")
        self.cluster.start("n5").wait_whole()
        self.assertLessEqual(len(os.listdir(f"/proc/{self.cluster.nodes['n5'].agent.pid}/task")), 40)

    @unittest.skipUnless(os.geteuid() == 0, "a user of its own, whose threads are counted alone, needs root")
    def test_an_agent_that_gets_no_more_threads_answers_with_those_that_it_has(self):
        user = 54321
        with harness.Cluster(masters=1, workers=0, label="threads") as made, contextlib.ExitStack() as held:
            node, binary = made.nodes["n1"], shutil.copy(made.binary, made.directory)
            for path in (made.directory, node.directory):
                os.chown(path, user, user)
            made.command = lambda _: ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", binary,
                                      "agent", "-c", node.config]
            made.start().wait_whole(30)
            threads = len(os.listdir(f"/proc/{node.agent.pid}/task"))
            subprocess.run(["prlimit", f"--pid={node.agent.pid}", f"--nproc={threads + 3}"], user=user, group=user,
                           check=True)
            reads = [held.enter_context(socket.create_connection((node.address, harness.HTTP), 15 * harness.SCALE))
                     for _ in range(12)]
            for read in reads:
                read.sendall(b"GET /v1/kv/a?index=99999999999&wait=300ms HTTP/1.1\r\nHost: localhost\r\n"
                             b"Connection: close\r\n\r\n")
            self.assertEqual([read.recv(12) for read in reads], [b"HTTP/1.1 404"] * 12)
            self.assertEqual(made.stop("n1"), 0)

    def test_a_copy_that_died_while_its_agent_was_down_is_started_again(self):
        self.run_web(replicas=1)
        process = self.cluster.processes("web")[0]
        self.cluster.kill_agent(process.node)
        harness.send(process.group, 9, group=True)
        self.cluster.start(process.node)

        def again():
            found = self.cluster.processes("web")
            return len(found) == 1 and found[0].pid != process.pid
        self.cluster.wait_for(again, "another process", 15, 0.02)
        self.cluster.wait_whole()


class WorkloadFailure(ClusterCase):
    def call(self, process, path):
        return harness.request(self.cluster.nodes[process.node].address, "GET", path, port=8080)

    def replaced(self, process):
        """Waits for the process that took the place of this one on the same node."""
        def successor():
            found = self.cluster.processes("web")
            return found[0] if len(found) == 1 and found[0].pid != process.pid else None
        found = self.cluster.wait_for(successor, "the restarted process", 15)
        self.assertEqual(found.instance, process.instance)
        self.assertEqual(found.node, process.node)
        self.cluster.wait_for(lambda: self.cluster.settled("web"), "web to be ready", 10, 0.02)
        return found

    def test_a_failing_liveness_probe_restarts_with_growing_back_off(self):
        # With an initial delay, a failure also counts if it precedes the probe's first pass.
        liveness = {"httpGet": {"path": "/healthz"}, "initialDelaySeconds": 0.1, "periodSeconds": harness.SCALE / 5,
                    "failureThreshold": 2}
        self.run_web(replicas=1, liveness=liveness,
                     restart={"policy": "always", "initialDelay": "300ms", "maxDelay": "10s"})
        process = self.cluster.processes("web")[0]
        since = self.cluster.last_event()
        for _ in range(3):
            self.assertEqual(self.call(process, "/fail").status, 200)
            process = self.replaced(process)
        self.assertEqual(self.cluster.instances("web")[0]["restarts"], 3)
        events = [event for event in self.cluster.events(since)
                  if event["subject"] == f"instance/{process.instance}"]
        waits, began = [], None
        for event in events:
            if event["kind"] == "instance-backoff":
                began = event["at_ms"]
            elif event["kind"] in ("instance-starting", "instance-running") and began:
                waits.append((event["at_ms"] - began) / 1000)
                began = None
        self.assertEqual(len(waits), 3, events)
        for wait, least in zip(waits, (0.3, 0.6, 1.2)):
            self.assertGreaterEqual(wait, least * 0.85)

    def test_a_process_that_exits_is_restarted_and_the_exit_is_told(self):
        self.run_web(replicas=1)
        process = self.cluster.processes("web")[0]
        since = self.cluster.last_event()
        self.call(process, "/exit")
        self.replaced(process)
        event = self.cluster.wait_event("instance-backoff", since, f"instance/{process.instance}")
        self.assertRegex(event["text"], "1")  # the exit status

    def test_a_process_that_should_not_be_restarted_is_done(self):
        self.cluster.apply(self.cluster.spec(
            "once", replicas=1, command=["/bin/true"], port=None, liveness=None, readiness=None,
            restart={"policy": "never"}))
        self.cluster.wait_for(lambda: self.cluster.workload("once")["instances"][0]["phase"]
                              == "done", "once to be done", 10, 0.02)
        self.assertEqual(self.cluster.processes("once"), [])

    def test_a_command_that_does_not_exist_is_refused_and_named(self):
        since = self.cluster.last_event()
        self.cluster.apply(self.cluster.spec(
            "lost", replicas=1, command=["/nowhere/program"], port=None, liveness=None,
            readiness=None))
        event = self.cluster.wait_event("instance-refused", since)
        self.assertIn("/nowhere/program", event["text"])
