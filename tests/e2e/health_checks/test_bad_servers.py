"""Tests probes against servers that misbehave, and on an agent that cannot open sockets."""
import contextlib
import os
import re
import resource
import socket
import socketserver
import struct
import threading
import unittest

import cluster as harness
from health_checks.test_probes import Asleep, results

GIGABYTE = 1 << 30
OK = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n"
MOVED = b"HTTP/1.1 302 Found\r\nContent-Length: 0\r\nLocation: %s\r\n\r\n"


def says(answer):
    return lambda peer, _: peer.sendall(answer)


def hangs(peer, _):
    peer.recv(1)


def drips(peer, _):
    peer.sendall(OK % 1000)
    while peer.send(b"x"):
        harness.pause(1)


def resets(peer, _):
    peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    peer.close()


class BadServers(Asleep, unittest.TestCase):
    def setUp(self):
        self.cluster = harness.Cluster(masters=1, workers=0, label="servers")
        self.addCleanup(self.cluster.close)
        self.cluster.start().wait_whole(30)
        self.address = self.cluster.nodes["n1"].address

    def probe_of(self, answer, timeout=20, **keys):
        """Starts a server that calls `answer` with each connection and its request. Returns a probe of that server."""
        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                with contextlib.suppress(ConnectionError):  # the agent disconnects when it has read enough
                    answer(self.request, self.request.recv(4096))

        server = socketserver.ThreadingTCPServer((self.address, 0), Handler)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return {"httpGet": {"port": server.server_address[1], **keys}, "periodSeconds": 0.1,
                "timeoutSeconds": timeout, "failureThreshold": 1}

    def test_a_server_without_a_complete_response_is_restarted_and_the_reason_is_reported(self):
        servers = {"hangs": (self.probe_of(hangs, 0.3), "timed out after 300 ms"),
                   "drips": (self.probe_of(drips, 1.5), "timed out after 1500 ms"),
                   "resets": (self.probe_of(resets), "reset by peer"),
                   "mute": (self.probe_of(says(b"")), "Empty reply"),
                   "banner": (self.probe_of(says(b"220 mail ready\r\n")), "its answer is not HTTP"),
                   "astray": (self.probe_of(says(MOVED % f"ftp://{self.address}/".encode())), "ftp")}
        for name, (probe, _) in servers.items():
            self.cluster.apply(self.cluster.spec(name, 1, None, command=["/bin/sleep", "1000"], readiness=None,
                                                 liveness={**probe, "initialDelaySeconds": 0.1},
                                                 restart={"initialDelay": "300s"}))
        for name, (_, why) in servers.items():
            with self.subTest(name):
                self.cluster.wait_for(lambda name=name: self.instance(name)["phase"] == "backoff", "its end", 30, 0.05)
                self.assertRegex(self.instance(name)["why"], f"^liveness probe failed: .*{why}")

    def test_a_gigabyte_response_passes_and_is_not_read(self):
        sent = [0]

        def floods(peer, _):
            peer.sendall(OK % GIGABYTE)
            while sent[0] < GIGABYTE:
                sent[0] += peer.send(bytes(1 << 16))
        self.apply(liveness={**self.probe_of(floods), "periodSeconds": 3600})
        self.wait_result("success", 1)
        self.assertLess(sent[0], GIGABYTE / 10)

    def test_headers_follow_a_redirect_and_no_connection_is_kept(self):
        asked = []

        def moves(peer, request):
            asked.append(request)
            peer.sendall(OK % 0 if b"/there" in request else MOVED % b"/there")
        self.apply(liveness=self.probe_of(moves, httpHeaders=[{"name": "Host", "value": "shop.test"}]))
        self.wait_result("success", 1)
        for line in (b"GET /there HTTP/1.1\r\n", b"Host: shop.test\r\n", b"Connection: close\r\n"):
            self.assertIn(line, asked[1])

    def test_a_redirect_to_another_host_passes_with_a_warning(self):
        for role in ("startup", "liveness", "readiness"):
            self.apply(role, **{role: self.probe_of(says(MOVED % b"http://other.invalid/"))})
            self.cluster.wait_for(lambda role=role: "redirected to another host" in self.instance(role)["why"],
                                  "the warning", 30, 0.05)
            self.assertEqual(self.instance(role)["phase"], "ready")

    def test_only_a_redirect_status_is_followed(self):
        for status, result in ((300, "success"), (304, "success"), (303, "failure"), (308, "failure")):
            first = MOVED.replace(b"302", b"%d" % status) % b"/there"

            def answers(peer, request, first=first):
                peer.sendall(OK.replace(b"200", b"500") % 0 if b"/there" in request else first)
            self.apply(f"says-{status}", readiness=self.probe_of(answers))
            self.wait_result(result, 1, "readiness", f"says-{status}")

    def test_an_agent_without_file_descriptors_counts_no_probe_failure(self):
        self.apply(liveness=self.probe_of(says(OK % 0)))
        self.wait_result("success", 1)
        pid, node = self.instance()["pid"], self.cluster.nodes["n1"]
        limits = resource.prlimit(node.agent.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(node.agent.pid, resource.RLIMIT_NOFILE, (5, limits[1]))
        self.cluster.wait_for(lambda: re.search("liveness unknown: .*no socket can be opened", node.log.read_text()),
                              "the agent to say that it cannot ask", 30, 0.05)
        resource.prlimit(node.agent.pid, resource.RLIMIT_NOFILE, limits)
        self.wait_result("error", 1)
        self.assertEqual(results(self.cluster, "n1", "job", "liveness").get("failure", 0), 0)
        self.assertTrue(os.path.exists(f"/proc/{pid}"))
