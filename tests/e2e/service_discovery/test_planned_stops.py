"""Tests that a planned stop waits for open requests, however they reached the instance. Needs root."""
import contextlib
import http.client
import signal
import unittest

from services import wait_listed, within
from service_discovery.test_traffic import HOST, SHOP, Case

SERVICE = {**SHOP, "drain": "0s", "listen": 7000}


class Download:
    """A response in progress. The rest arrives `seconds` later. The instance exits at once on SIGTERM."""

    def __init__(self, address, port, seconds=2):
        self.connection = http.client.HTTPConnection(address, port, timeout=30)
        self.connection.request("GET", f"/download/{seconds}", headers=HOST)
        self.response = self.connection.getresponse()
        self.node = self.response.headers["Node"]

    def is_whole(self):
        with contextlib.closing(self.connection), contextlib.suppress(OSError, http.client.HTTPException):
            return self.response.read() == b"whole"
        return False


class Stops(Case):
    def setUp(self):
        super().setUp()
        self.shop(service=SERVICE, port="auto", stopGracePeriod="20s")
        self.wait(lambda: self.get("/", at="n2").status == 200, "the second load balancer")

    def muster(self, *words):
        done = self.lan.muster(*words)
        self.assertEqual(done.returncode, 0, done.stderr)

    def leave(self, name):
        node = self.lan.nodes[name]
        node.wanted = False
        self.addCleanup(self.lan.start, name)
        node.agent.send_signal(signal.SIGINT)
        return node.agent

    def on_both(self, begin):
        """Starts downloads until both instances serve at least one."""
        downloads = []
        while len({one.node for one in downloads}) < 2:
            downloads.append(begin())
        return downloads

    def test_a_scale_down_waits_for_requests_by_route_tcp_port_and_service_ip(self):
        address = self.service_ip()

        def by_service_ip():
            with within(self.lan.hosts["n3"]):
                return Download(address, 80)
        for way, begin in (("route", lambda: Download(self.lan.nodes["n2"].address, 80)),
                           ("TCP port", lambda: Download(self.router, 7000)), ("service IP", by_service_ip)):
            with self.subTest(way):
                self.muster("scale", "web", "2")
                self.wait(lambda: self.lan.settled("web"), "two instances")
                wait_listed(self.lan, "web", 2)
                downloads = self.wait(lambda: self.on_both(begin), "the downloads")
                self.muster("scale", "web", "1")
                self.assertEqual([one.is_whole() for one in downloads], [True] * len(downloads))

    def test_a_node_and_a_load_balancer_that_leave_finish_their_requests(self):
        for name in (None, "n2"):
            download = Download(self.lan.nodes["n2"].address, 80)
            agent = self.leave(name or download.node)
            self.assertTrue(download.is_whole(), name)
            self.assertEqual(agent.wait(20), 0)
            wait_listed(self.lan, "web", 2)
        self.assertEqual(self.lan.haproxies("n2"), [])

    def test_a_request_outlives_its_route_and_the_grace_period_bounds_the_wait(self):
        download = Download(self.router, 80, 4)
        self.muster("delete", "web")
        self.place("brief", 1, {**SHOP, "drain": "0s"}, port="auto", stopGracePeriod="1s")
        self.wait(lambda: self.get_json("/")["workload"] == "brief", "the reload")
        endless = Download(self.router, 80, 600)
        self.muster("delete", "brief")
        self.assertEqual([endless.is_whole(), download.is_whole()], [False, True])

    def test_a_release_does_not_wait_for_a_request_while_no_other_instance_takes_new_ones(self):
        self.lan.remove("web")
        keys = {"constraints": ["node == n4"], "port": 8080, "stopGracePeriod": "10m"}
        self.place("single", 1, {**SHOP, "drain": "0s"}, **keys)
        self.wait(lambda: self.get_json("/")["workload"] == "single", "the route")
        before = self.lan.processes("single")
        endless = Download(self.router, 80, 600)
        self.place("single", 1, {**SHOP, "drain": "0s"}, env={"RELEASE": "2"}, **keys)
        self.wait(lambda: self.lan.processes("single") != before and self.lan.settled("single"), "the new instance")
        self.wait(lambda: self.get("/").status == 200, "the new instance to get requests")
        self.assertFalse(endless.is_whole())


if __name__ == "__main__":
    unittest.main()
