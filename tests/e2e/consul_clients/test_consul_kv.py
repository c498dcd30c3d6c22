"""Tests that Consul's keys, sessions and locks work through every agent, and only for authorized clients."""
import concurrent.futures
import contextlib
import http.client
import importlib.util
import json
import signal
import socket
import time
import unittest

import cluster as harness
from consul_api import PORT, Client, Writable
from secured import SecuredCase


class OneReadOnly(Writable):
    read_only = ("n5",)


class ConsulKeys(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = OneReadOnly(label="consul-kv").start()
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.cluster.restore(30)
        self.worker = self.at("n4")
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(16))

    def at(self, name, headers=None):
        return Client(self.cluster.nodes[name].address, headers)

    def wait(self, condition, what):
        return self.cluster.wait_for(condition, what, 30, 0.05)

    def test_both_apis_have_the_same_keys(self):
        self.assertEqual(self.cluster.muster("kv", "put", "same/own", "blue").returncode, 0)
        value = bytes(range(256)) * 2048
        self.assertTrue(self.worker.put(f"same/a%20b?flags={2**64 - 1}", value))
        for name in self.cluster.nodes:
            self.assertEqual(self.at(name).get("same/own")["Value"], b"blue")
            self.assertEqual(self.at(name).ask("GET", "kv/same/a%20b?raw&consistent").body, value)
            self.assertEqual(self.at(name).json("GET", "kv/same/?keys&separator=+"), ["same/a ", "same/own"])
        self.assertIn("same/own", self.worker.json("GET", "kv?keys"))
        entry = self.worker.get("same/a%20b")
        self.assertEqual(entry["Flags"], 2**64 - 1)
        self.assertEqual(self.cluster.get("/v1/kv/same/a%20b")["modified_index"], entry["ModifyIndex"])
        self.assertEqual([self.worker.put(f"same/a%20b?cas={index}", "x")
                          for index in (0, entry["ModifyIndex"], entry["ModifyIndex"])], [False, True, False])
        self.assertTrue(self.worker.json("DELETE", "kv/same/?recurse"))
        gone = self.worker.ask("GET", "kv/same/?recurse")
        self.assertEqual((gone.status, gone.body, gone.headers["X-Consul-KnownLeader"]), (404, b"", "true"))
        self.assertGreater(int(gone.headers["X-Consul-Index"]), entry["ModifyIndex"])

    def test_a_delete_with_an_empty_prefix_must_be_confirmed(self):
        self.worker.put("kept", "value")
        for refused in (self.worker.ask("DELETE", "kv/?recurse"),
                        self.worker.ask("PUT", "txn", json.dumps([{"KV": {"Verb": "delete-tree", "Key": ""}}])),
                        self.worker.ask("PUT", "txn", json.dumps([{"KV": {"Verb": "delete-tree"}}]))):
            self.assertEqual(refused.status, 400)
            self.assertRegex(refused.body, rb"[?&]all")
        self.assertEqual(self.worker.get("kept")["Value"], b"value")
        self.assertTrue(self.worker.json("DELETE", "kv/?recurse&all"))
        self.assertEqual(self.worker.ask("GET", "kv/?recurse").status, 404)

    def test_musters_own_watch_starts_again_when_one_session_frees_more_than_a_batch(self):
        session = self.worker.session(LockDelay=0)
        for number in range(14):
            self.worker.put(f"large/{number}?acquire={session}", bytes(512 * 1024))
        index = self.worker.index("kv/large/?keys")
        self.worker.json("PUT", f"session/destroy/{session}")
        with contextlib.closing(http.client.HTTPConnection(self.worker.address, harness.HTTP, timeout=30)) as watch:
            watch.request("GET", f"/v1/watch?prefix=large/&index={index}")
            with watch.getresponse() as stream:
                self.assertEqual(next(line for line in stream if line.startswith(b"event:")), b"event: reset\n")
        self.worker.json("DELETE", "kv/large/?recurse")

    def test_a_transaction_changes_all_of_its_keys_or_none(self):
        def run(index):
            return self.worker.ask("PUT", "txn", json.dumps([
                {"KV": {"Verb": "set", "Key": "txn/a", "Value": "YQ=="}},
                {"KV": {"Verb": "cas", "Key": "txn/b", "Value": "Yg==", "Index": index}},
                {"KV": {"Verb": "get-tree", "Key": "txn/"}}]))
        refused = run(7)
        self.assertEqual((refused.status, [one["OpIndex"] for one in json.loads(refused.body)["Errors"]]), (409, [1]))
        self.assertEqual(self.worker.ask("GET", "kv/txn/?recurse").status, 404)
        self.assertEqual([one["KV"]["Value"] for one in json.loads(run(0).body)["Results"]],
                         [None, None, "YQ==", "Yg=="])
        self.assertEqual(self.at("n1").get("txn/b")["Value"], b"b")
        self.worker.json("DELETE", "kv/txn/?recurse")

    def test_refused_requests_get_a_reason(self):
        for client, method, path, body, status, words in (
                (self.at("n5"), "PUT", "kv/no", "v", 403, "consul.write"),
                (self.at("n5"), "PUT", "session/create", None, 403, "consul.write"),
                (self.at("n4", {"Origin": "http://example.org"}), "PUT", "kv/no", "v", 403, "web pages"),
                (self.worker, "PUT", "kv/no", bytes(512 * 1024 + 1), 413, "524288"),
                (self.worker, "PUT", "kv/no%0A", "v", 400, "one line"),
                (self.worker, "PUT", "kv/no?cas=x", "v", 400, "cas"),
                (self.worker, "PUT", "kv/no?dc=far", "v", 500, "datacenter"),
                (self.worker, "PUT", "kv/no?ns=team", "v", 501, "namespaces"),
                (self.worker, "PUT", "session/create", '{"TTL": "1s"}', 500, "Invalid Session TTL"),
                (self.worker, "PUT", "session/create", "[" * 60000, 400, "JSON"),
                (self.at("n5"), "PUT", "txn", "[]", 403, "consul.write"),
                (self.worker, "PUT", "txn", '[{"Node": {"Verb": "set"}}]', 501, "keys only"),
                (self.worker, "PUT", "txn", '[{"KV": {"Verb": "set", "Key": "no", "Value": "?"}}]', 400, "base64"),
                (self.worker, "PUT", "txn", json.dumps([{"KV": {"Verb": "set", "Key": "no"}}] * 129), 413, "128"),
                (self.worker, "POST", "kv/no", "v", 501, "POST"),
                (self.worker, "GET", "acl/tokens", None, 501, "/v1/acl/tokens")):
            answer = client.ask(method, path, body)
            self.assertEqual(answer.status, status, f"{method} {path}: {answer.body}")
            self.assertIn(words, answer.body.decode())
        self.assertEqual(self.at("n5").ask("GET", "kv/no?recurse").status, 404)

    def test_a_body_may_come_in_chunks_and_one_that_is_cut_off_changes_nothing(self):
        head = b"PUT /v1/kv/%s HTTP/1.1\r\nHost: localhost\r\n%s\r\n\r\n"
        with socket.create_connection((self.worker.address, PORT), 30) as client, client.makefile("rb") as answers:
            client.sendall(head % (b"chunks", b"Transfer-Encoding: chunked\r\nExpect: 100-continue"))
            self.assertIn(b" 100 ", answers.readline())
            client.sendall(b"1\r\na\r\n2\r\nbc\r\n0\r\n\r\n" + head % (b"cut", b"Content-Length: 9") + b"half")
            client.shutdown(socket.SHUT_WR)
            self.assertRegex(answers.read(), rb"(?s) 200 .*trueHTTP/1.1 400 ")
        self.assertEqual(self.worker.get("chunks")["Value"], b"abc")
        self.assertEqual(self.worker.ask("GET", "kv/cut").status, 404)

    def test_a_blocking_query_waits_for_its_own_keys_through_a_change_of_coordinator(self):
        self.worker.put("watched/a", "old")
        old = self.cluster.coordinator()
        held = []
        for client in [self.at(name) for name in self.cluster.nodes if name != old]:
            for path in ("kv/watched/a?raw", "kv/watched/?recurse"):
                path += f"&index={client.index(path)}"
                began = time.monotonic()
                self.assertEqual(client.ask("GET", path + "&wait=0.1s").status, 200)
                self.assertGreaterEqual(time.monotonic() - began, 0.1)
                held.append(self.pool.submit(client.ask, "GET", path + "&wait=1m"))
        self.worker.put("elsewhere", "v")
        self.worker.put("watched/a", "old")
        self.cluster.kill_node(old)
        self.wait(lambda: self.worker.put("watched/a", "new"), "a write")
        for one in held:
            self.assertRegex(one.result().body, b'^new$|"bmV3"')

    def test_a_lock_passes_on_after_the_failure_of_its_node_and_the_lock_delay(self):
        master = self.at("n1")
        first = self.worker.session(Name="first", LockDelay="2s")
        unwatching, second = self.worker.session(Checks=[]), master.session()
        self.assertTrue(self.worker.put(f"lock?acquire={first}", "first"))
        self.assertFalse(master.put(f"lock?acquire={second}"))
        self.assertEqual({one["ID"] for one in master.json("GET", "session/node/n4")}, {first, unwatching})
        info = f"session/info/{first}"
        ended = self.pool.submit(self.at("n5").json, "GET", f"{info}?index={master.index(info)}")
        since = self.cluster.last_event()
        killed, _ = self.cluster.kill_node("n4")
        self.assertEqual(ended.result(), [])
        self.wait(lambda: master.put(f"lock?acquire={second}"), "the lock")
        self.assertGreater(time.monotonic() - killed, 15 + 2)  # a failed node has 15 s to come back
        self.assertEqual((master.get("lock")["Session"], master.get("lock")["LockIndex"]), (second, 2))
        self.cluster.wait_event("session-expired", since, f"session/{first}", "serfHealth")
        self.assertEqual(master.ask("PUT", f"session/renew/{first}").status, 404)
        self.assertEqual(master.json("PUT", f"session/renew/{unwatching}")[0]["NodeChecks"], [])
        for session in (unwatching, second):
            self.assertTrue(master.json("PUT", f"session/destroy/{session}"))

    def test_a_master_without_a_quorum_renews_nothing_and_answers_only_stale_reads(self):
        name = self.cluster.coordinator()
        alone = self.at(name)
        session = alone.session(Checks=[], TTL="1h", Behavior="delete")
        self.assertTrue(alone.put(f"quorum?acquire={session}", "v"))
        watch = self.pool.submit(alone.ask, "GET", f"kv/quorum?index={alone.index('kv/quorum')}")
        others = [node.name for node in self.cluster.masters() if node.name != name]
        self.cluster.kill_node(*others)
        asked = [self.pool.submit(alone.ask, *words) for words in (
            ("PUT", f"session/renew/{session}"), ("GET", "kv/quorum"), ("GET", "kv/none?consistent"))]
        self.assertEqual([one.result().status for one in (*asked, watch)], [500] * 4)
        stale = alone.ask("GET", "kv/quorum?stale&raw")
        self.assertEqual((stale.body, stale.headers["X-Consul-KnownLeader"]), (b"v", "false"))
        self.cluster.kill_node(name)
        self.cluster.restore(30)
        self.assertEqual(self.worker.get("quorum")["Session"], session)
        self.assertTrue(self.worker.json("PUT", f"session/destroy/{session}"))
        self.assertEqual(self.worker.ask("GET", "kv/quorum").status, 404)

    def test_a_frozen_coordinator_serves_no_old_value_when_it_wakes(self):
        name = self.cluster.coordinator()
        self.worker.put("frozen", "old")
        agent = self.cluster.nodes[name].agent
        agent.send_signal(signal.SIGSTOP)
        try:
            other = self.at(next(node.name for node in self.cluster.masters() if node.name != name))
            self.wait(lambda: other.put("frozen", "new"), "a write by the others")
            client = self.enterContext(socket.create_connection((self.at(name).address, PORT), 30))
            client.sendall(b"GET /v1/kv/frozen?raw HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        finally:
            agent.send_signal(signal.SIGCONT)
        with client.makefile("rb") as answer:
            self.assertRegex(answer.read(), rb"(?s)^HTTP/1.1 (500 |200 .*\r\n\r\nnew$)")

    @unittest.skipUnless(importlib.util.find_spec("consul"), "it takes python3-consul")
    def test_python_consul_elects_a_leader(self):
        client = importlib.import_module("consul").Consul(self.worker.address, PORT)
        self.addCleanup(client.http.session.close)
        first, second = (client.session.create("py", ttl=10, lock_delay=0, behavior="delete") for _ in range(2))
        self.assertEqual([client.kv.put("py/leader", one, acquire=one) for one in (first, second)], [True, False])
        index, entry = client.kv.get("py/leader")
        self.assertEqual((entry["Value"].decode(), client.session.renew(first)["TTL"]), (first, "10s"))
        client.session.destroy(first)
        self.assertIsNone(client.kv.get("py/leader", index=index)[1])
        self.assertTrue(client.kv.put("py/leader", second, acquire=second))
        client.session.destroy(second)


class ConsulTokens(SecuredCase):
    joining = (("n2", "agent"),)

    @classmethod
    def configure(cls, name):
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as file:
            file.write(f"consul: {{listen: '{cls.address(name)}:{PORT}', write: true}}\n")

    def test_roles_and_the_audit_log_are_those_of_musters_api(self):
        viewer, operator = (self.token(role).read_text().strip() for role in ("viewer", "operator"))
        for name in ("n1", "n2"):
            def status(method, token=None, header="X-Consul-Token", query="", name=name):
                return Client(self.address(name), token and {header: token}).ask(method, f"kv/{name}{query}").status
            # polls with a read, because a write would be audited
            self.wait(lambda: status("GET", operator) == 404, "the token to be known")
            self.assertEqual([status("PUT", operator), status("PUT", f"Bearer {operator}", "Authorization"),
                              status("PUT", query=f"?token={operator}"), status("GET", viewer)], [200] * 4)
            self.assertEqual([status("GET"), status("PUT"), status("DELETE", viewer),
                              status("PUT", operator[:-4]), status("GET", query="?token=guess")], [403] * 5)
            self.assertEqual(Client(self.address(name)).ask("GET", "session/list").status, 403)
            text = (self.directory / name / "audit.log").read_text()
            for secret in (operator[-20:-4], viewer[-20:], "guess"):
                self.assertNotIn(secret, text + self.log(name))
            lines = [one for one in map(json.loads, text.splitlines()) if one["path"].startswith(f"/v1/kv/{name}")]
            self.assertEqual([(one["method"], one["status"]) for one in lines if one["who"]],
                             [("PUT", 200)] * 3 + [("DELETE", 403)])
            self.assertEqual(lines[-1]["status"], 403)
