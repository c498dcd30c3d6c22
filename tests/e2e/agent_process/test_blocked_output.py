"""Tests that an agent keeps working while nothing reads its log output or its systemd notifications."""
import contextlib
import fcntl
import os
import signal
import socket
import subprocess
import unittest

import cluster as harness


class BlockedOutput(unittest.TestCase):
    def run_a_workload(self, output, **variables):
        self.cluster = cluster = self.enterContext(harness.Cluster(1, 0, label="unheard"))
        node = cluster.nodes["n1"]
        node.log.touch()
        node.agent = subprocess.Popen(cluster.command(node), stderr=output, env={**cluster.environment(), **variables})
        cluster.wait_for(cluster.coordinator, "a coordinator")
        cluster.apply(cluster.spec("web", 1))
        cluster.wait_for(lambda: cluster.settled("web"), "web to be ready")
        return node.agent

    def full_pipe(self):
        reading, writing = (self.enterContext(open(end, mode, 0)) for end, mode in zip(os.pipe(), ("rb", "wb")))
        writing.write(bytes(fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ)))
        return reading, writing

    def test_log_lines_that_did_not_fit_into_a_full_pipe_are_written_later(self):
        reading, writing = self.full_pipe()
        self.run_a_workload(writing)
        os.set_blocking(reading.fileno(), False)
        logged = bytearray()
        self.cluster.wait_for(lambda: logged.extend(reading.read() or b"") or b"of web is ready" in logged, "its lines")

    def test_the_agent_exits_although_its_last_log_lines_are_not_read(self):
        agent = self.run_a_workload(self.full_pipe()[1])
        agent.send_signal(signal.SIGTERM)
        self.assertEqual(agent.wait(15 * harness.SCALE), 0)

    def test_a_systemd_that_does_not_read_does_not_block_the_agent(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind("")
            with contextlib.suppress(BlockingIOError):
                while True:  # use a new socket each time, or the sender's buffer would fill up first
                    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
                        other.sendto(b"?", socket.MSG_DONTWAIT, systemd.getsockname())
            self.run_a_workload(subprocess.DEVNULL, NOTIFY_SOCKET="@" + systemd.getsockname()[1:].decode())
            systemd.setblocking(False)
            self.cluster.wait_for(lambda: systemd.recv(1000) == b"READY=1", "the ready notification", 30)
