"""Tests the API that the web UI uses: its static files, the live stream, any node's history and logs, and failovers."""
import contextlib
import email.utils
import gzip
import http.client
import json
import re
import signal
import socket
import time
import unittest

import cluster as harness
import speed
from described import Described
from receiver import Receiver
from shared import ClusterCase

GZIP = {"Accept-Encoding": "gzip"}
STEPS = ("last_heard", "suspected", "failed", "elected", "placed", "started", "ready")


class ApiClient(Described):
    def answer_to(self, method, path, body=None, node=None, headers=None):
        return harness.request(self.cluster.nodes[node or "n4"].address, method, path, body, timeout=10,
                               headers=headers)

    def stream(self, node="n4", query="", last=None):
        connection = http.client.HTTPConnection(self.cluster.nodes[node].address, harness.HTTP,
                                                timeout=15 * harness.SCALE)
        connection.request("GET", "/v1/live" + query, headers={"Last-Event-ID": last} if last else {})
        response = connection.getresponse()
        self.addCleanup(response.close)
        return response

    def until(self, response, wanted=lambda rows: True):
        return self.heard("/v1/live", response, lambda event: wanted(event.data["rows"]))


class Live(ApiClient, ClusterCase):
    def setUp(self):
        super().setUp()
        self.read_config(self.answer_to("GET", "/v1/openapi.yaml").body.decode())

    def test_the_page_is_compressed_has_a_security_policy_and_its_assets_are_cached_for_a_year(self):
        page = self.check("GET", "/")
        self.assertEqual(page.headers["Cache-Control"], "no-store")
        said = email.utils.parsedate_to_datetime(page.headers["Date"])
        self.assertEqual(email.utils.format_datetime(said, usegmt=True), page.headers["Date"])
        self.assertAlmostEqual(said.timestamp(), time.time(), delta=60)
        for part in ("default-src 'none'", "script-src 'self'", "style-src 'self'", "connect-src 'self'",
                     "img-src 'self'", "frame-ancestors 'none'"):
            self.assertIn(part, page.headers["Content-Security-Policy"])
        assets = re.findall(r'"assets/(\w+-[0-9a-f]{12}\.\w+)"', page.body.decode())
        self.assertEqual(len(assets), 3)
        files = ["/", *(f"/assets/{name}" for name in assets)]
        self.assertLess(sum(len(self.answer_to("GET", path, headers=GZIP).body) for path in files), 80_000)
        for name in assets:
            plain = self.check("GET", "/assets/{name}", name=name)
            packed = self.answer_to("GET", f"/assets/{name}", headers=GZIP)
            self.assertEqual(gzip.decompress(packed.body), plain.body)
            self.assertIn("max-age=31536000", packed.headers["Cache-Control"])
            self.assertEqual((packed.headers["Vary"], plain.headers["Vary"]), ("Accept-Encoding",) * 2)
        gone = self.check("GET", "/assets/{name}", name="main-000000000000.js", status=404)
        self.assertEqual(gone.headers["Cache-Control"], "no-store")

    def test_json_is_compressed_if_the_client_accepts_gzip(self):
        packed = self.answer_to("GET", "/v1/nodes", headers=GZIP)
        self.assertEqual(len(json.loads(gzip.decompress(packed.body))["nodes"]), 5)
        for refusing in ({}, {"Accept-Encoding": "gzip;q=0, br"}):
            self.assertNotIn("Content-Encoding", self.answer_to("GET", "/v1/nodes", headers=refusing).headers)

    def test_the_stream_sends_the_full_state_and_then_only_changes(self):
        for node in (self.cluster.coordinator(), "n4"):
            stream = self.stream(node)
            first, = self.until(stream)
            rows = first.data["rows"]
            self.assertEqual((first.kind, sorted(rows["nodes"])), ("state", sorted(self.cluster.nodes)))
            self.assertEqual(first.data["viewer"], {"name": "local", "role": "admin"})
            self.assertEqual((rows["agent"][node]["stale"], rows["agent"][node]["source"]),
                             (False, self.cluster.coordinator()))
            self.run_web(replicas=1)
            changes = self.until(stream, lambda rows: rows.get("workloads", {}).get("web", {}).get("ready"))
            self.assertEqual({one.kind for one in changes}, {"change"})
            self.assertEqual({name for one in changes for name in one.data["rows"].get("nodes", ())},
                             set(self.nodes_of()))
            self.cluster.remove("web")
            self.until(stream, lambda rows: rows.get("workloads") == {"web": None})

    def test_topics_filter_the_stream_and_a_reconnect_resumes_it(self):
        first, = self.until(self.stream(query="?topics=workloads&once"))
        self.assertEqual(sorted(first.data["rows"]), ["agent", "workloads"])
        self.run_web(replicas=1)

        def poll():  # The agent answers from its last refresh, which may be older than the workload.
            again = self.stream(query="?topics=workloads&once", last=first.id)
            later, = self.until(again)
            self.assertEqual((later.kind, again.read()), ("change", b""))
            return list(later.data["rows"])
        self.assertEqual(self.cluster.wait_for(poll, "a change", 10, 0.05), ["workloads"])
        for node, last in (("n5", first.id), ("n4", "nonsense"), ("n4", first.id + "000")):
            self.assertEqual(self.until(self.stream(node, last=last))[0].kind, "state")
        refused = self.check("GET", "/v1/live", query="?topics=pods", status=400)
        self.assertIn(b"is none of agent, cluster", refused.body)

    def test_head_of_a_stream_has_no_body(self):
        for path in ("/v1/live", "/v1/events/stream"):
            with socket.create_connection((self.cluster.nodes["n4"].address, harness.HTTP), 5) as connection:
                connection.sendall(f"HEAD {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
                self.assertRegex(connection.makefile("rb").read(), rb"(?s)\AHTTP/1.1 200 .*close\r\n\r\n\Z")

    def reads(self):
        text = self.answer_to("GET", "/metrics", node=self.cluster.coordinator()).body.decode()
        return float(re.search(r"^muster_live_reads_total (\S+)", text, re.M)[1])

    def test_many_viewers_share_one_subscription_and_get_at_most_four_updates_a_second(self):
        streams = [self.stream() for _ in range(30)]
        for stream in streams:
            self.until(stream)
        before, began = self.reads(), time.monotonic()
        silence = {"matchers": [{"label": "zone", "op": "==", "value": "x"}], "duration": "1s", "id": "storm"}
        for number in range(40):
            self.answer_to("POST", "/v1/silences", json.dumps({**silence, "comment": str(number)}))
            harness.pause(0.04)  # limits the rate of the requests
        for stream in streams:
            events = self.until(stream, lambda rows: rows.get("silences", {}).get("storm", {}).get("comment") == "39")
        times = [one.data["now_ms"] for one in events]
        self.assertGreater(len(times), 3)
        self.assertLessEqual(len(times), 4 * (time.monotonic() - began) + 2)
        self.assertLessEqual(self.reads() - before, 4 * (time.monotonic() - began) + 2)

    def test_heartbeats_cause_no_change_events(self):
        stream = self.stream(query="?topics=cluster,masters,nodes,workloads,copies")
        self.until(stream)
        lines = [stream.readline() for _ in range(2)]
        while lines[-2:] != [b":\n", b"\n"]:  # changes from an earlier test may still arrive
            lines.append(stream.readline())
        self.assertEqual(stream.readline(), b":\n")

    def test_every_agent_serves_the_history_and_the_logs_of_every_node(self):
        self.run_web(replicas=1, command=["/bin/sh", "-c", "echo one; echo two; exec sleep 60"], port=None,
                     readiness=None, liveness=None, constraints=["node == n5"])
        instance = self.cluster.instances("web")[0]["instance"]
        for node in self.cluster.nodes:
            for name in ("n5", self.cluster.coordinator()):
                read = self.check("GET", "/v1/nodes/{name}/history", node=node, name=name,
                                  query="?series=load1&since=1m")
                self.assertEqual(json.loads(read.body)["node"], name)
            listed = self.check("GET", "/v1/nodes/{name}/history", node=node, name="n5")
            self.assertEqual(json.loads(listed.body)["node"], "n5")
            self.cluster.wait_for(lambda node=node: self.check(
                "GET", "/v1/nodes/{name}/logs", node=node, name="n5", query=f"?instance={instance}&lines=1"
            ).body == b"two\n", "its last line")
            kept = json.loads(self.check("GET", "/v1/nodes/{name}/logs", node=node, name="n5").body)["logs"]
            self.assertIn(instance, [one["instance"] for one in kept])
        whole = self.check("GET", "/v1/nodes/{name}/logs", name="n5", query=f"?instance={instance}")
        after = f"?instance={instance}&after={whole.headers['Muster-Log-Position']}&json"
        rest = self.check("GET", "/v1/nodes/{name}/logs", name="n5", query=after)
        self.assertEqual(json.loads(rest.body)["text_base64"], "")
        for name, query, status in (("n99", "", 404), ("a b", "", 404), ("n5", "?instance=x", 404),
                                    ("n5", "?instance=1&lines=many", 400)):
            self.check("GET", "/v1/nodes/{name}/logs", name=name, query=query, status=status)

    def test_a_node_that_hangs_or_is_gone_is_reported_as_such(self):
        agent = self.cluster.nodes["n5"].agent
        agent.send_signal(signal.SIGSTOP)
        self.addCleanup(agent.send_signal, signal.SIGCONT)
        late = self.described("/v1/nodes/{name}/logs", "GET", self.answer_to("GET", "/v1/nodes/n5/logs"))
        self.assertIn(b"n5 did not answer", late.body)
        self.cluster.kill_node("n5")
        self.cluster.wait_for(lambda: b"is not connected to the coordinator" in self.answer_to(
            "GET", "/v1/nodes/n5/history").body, "n5 to be known as gone")

    def failover_of(self, node, since):
        def over():
            found = json.loads(self.check("GET", "/v1/failovers", node="n5", query=f"?node={node}&limit=1").body)
            return [one for one in found["failovers"] if one["sequence"] > since and one["ready"]]
        self.cluster.wait_event("node-failed", since, f"node/{node}")
        self.cluster.wait_for(lambda: self.cluster.get("/v1/failovers", "n5"), "n5 to find the coordinator")
        return self.cluster.wait_for(over, "the failover to be over", every=0.1)[0]

    @speed.limited
    def test_a_failover_has_each_step_with_its_time_and_evidence(self):
        self.run_web(replicas=2, constraints=["role == worker"], port="auto")
        since = self.cluster.last_event()
        _, killed = self.cluster.kill_node("n4")
        one = self.failover_of("n4", since)
        times = [one[step]["at_ms"] for step in STEPS if step != "elected"]
        self.assertEqual((times, one["elected"], one["moved"]), (sorted(times), None, 1))
        speed.below(self, times[0] - killed * 1000, 50, "milliseconds from the kill to the last message")
        self.assertIn("last heard", one["failed"]["evidence"][0])
        self.assertIn("replaces instance", one["placed"]["evidence"][0])
        self.assertEqual((one["copies"][0]["workload"], one["copies"][0]["node"]), ("web", "n5"))
        self.assertRegex(self.cluster.muster("failovers", "--limit", 1).stdout,
                         r"\ANODE .* READY +MOVED .*\nn4 +\+0\.00s .*\n\Z")
        self.assertIn("replaces instance", " ".join(self.cluster.muster("failovers", "n4").stdout.split()))
        self.assertIn("no such failure", self.cluster.muster("failovers", "n99").stdout)
        self.cluster.start("n4").wait_whole()  # removes the lost instance from the record, but not the failover
        later = self.failover_of("n4", since)
        for step in ("last_heard", "suspected"):  # converted from the monotonic clock at each read
            self.assertAlmostEqual(later.pop(step)["at_ms"], one.pop(step)["at_ms"], delta=2)
        self.assertEqual(later, one)

    def test_the_failover_of_a_coordinator_shows_the_election_and_a_groups_new_active_member(self):
        leader = self.cluster.coordinator()
        true = ["/bin/true"]
        self.run_web(replicas=None, readiness=None, constraints=["role == master"],
                     group={"standbys": 2, "promote": true, "demote": true, "check": true, "prefer": leader})
        self.cluster.wait_for(lambda: self.cluster.workload("web")["active_node"] == leader, "the active one")
        since = self.cluster.last_event()
        self.cluster.kill_node(leader)
        one = self.failover_of(leader, since)
        self.assertIn(f"after {leader}", one["elected"]["evidence"][0])
        self.assertIn("is to be the active one", one["placed"]["evidence"][0])
        self.assertEqual(one["copies"][0]["node"], self.cluster.workload("web")["active_node"])


class Settings(ApiClient, unittest.TestCase):
    def agent(self, page, **more):
        self.cluster = harness.Cluster(masters=1, workers=0, **more)
        self.addCleanup(self.cluster.close)
        node = self.cluster.nodes["n1"]
        node.config.write_text(node.config.read_text() + f"page: {page}\n")
        return node

    def change(self, **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        return self.answer_to("PUT", "/v1/kv/a", "1", node="n1", headers=headers).status

    def test_mode_off_has_no_web_ui_and_mode_read_refuses_changes_from_a_browser(self):
        for mode, status in (("off", 404), ("read", 200)):
            node = self.agent(f"{{mode: {mode}}}")
            self.cluster.start().wait_whole()
            self.assertEqual(self.answer_to("GET", "/", node="n1").status, status)
            own = f"http://{node.address}:{harness.HTTP}"
            self.assertEqual(self.change(Origin=own, Sec_Fetch_Site="same-origin"), 403)
            self.assertEqual(self.change(), 200)
            if mode == "off":
                self.assertIn("switched off", self.cluster.muster("page").stderr)

    def test_mode_full_accepts_changes_only_from_its_own_origin_and_notifications_link_to_the_url(self):
        with contextlib.closing(Receiver()) as receiver:
            node = self.agent('{mode: full, url: "https://Muster.example.org/prod/"}',
                              receivers=[("hook", receiver.url)])
            self.cluster.start().wait_whole()
            self.cluster.muster("alerts", "test", "hook")
            request = self.cluster.wait_for(lambda: receiver.requests, "a notification")[0]
        self.assertEqual(json.loads(request.body)["externalURL"], "https://Muster.example.org/prod")
        own = f"http://{node.address}:{harness.HTTP}"
        self.assertEqual(self.change(Origin=own), 200)  # over plain HTTP a browser sends only Origin
        self.assertEqual(self.change(Origin=own, Sec_Fetch_Site="same-origin"), 200)
        self.assertEqual(self.change(Origin="https://muster.example.org"), 200)
        self.assertEqual(self.change(Origin="https://muster.example.org", Host="muster.example.org"), 200)
        for origin in ("null", "", f"http://{node.address}:8080", own.replace("http", "https"),
                       "http://muster.example.org"):
            self.assertEqual(self.change(Origin=origin), 403, origin)
        self.assertEqual(self.change(Origin=own, Sec_Fetch_Site="same-site"), 403)
        self.assertEqual(self.change(Sec_Fetch_Site="cross-site"), 403)
        self.assertEqual(self.change(Origin="http://other.example", Host="other.example"), 421)

    def test_invalid_settings_are_refused_with_the_reason(self):
        for page, said in (("{mode: write}", "write off, read or full"), ("{url: muster.example.org}", "page.url"),
                           ('{url: "https://me:hidden@example.org"}', "without a user")):
            refused = self.agent_error(self.agent(page))
            self.assertIn(said, refused)
            self.assertNotIn("hidden", refused)

    def agent_error(self, node):
        done = self.cluster.muster("agent", "-c", node.config, node=None)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr
