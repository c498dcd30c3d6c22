"""Keys and values: what is written is there, what is watched is told, what is refused says why."""
import contextlib
import http.client
import itertools
import json
import socket
import threading
import time

import cluster as harness
import speed
from shared import ClusterCase


class Keys(ClusterCase):
    def setUp(self):
        super().setUp()
        self.coordinator = self.cluster.coordinator()
        self.follower = next(node.name for node in self.cluster.masters()
                             if node.name != self.coordinator)
        self.worker = next(node.name for node in self.cluster.nodes.values() if not node.master)
        self.addCleanup(self.ask, "DELETE", "/v1/kv?all")

    def ask(self, method, path, body=None, node=None, timeout=15.0, **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        return harness.request(self.cluster.nodes[node or self.coordinator].address, method, path,
                               body, timeout=timeout, headers=headers)

    def put(self, key, value, **more):
        answer = self.ask("PUT", f"/v1/kv/{key}", value, **more)
        self.assertEqual(answer.status, 200, answer.body)
        return json.loads(answer.body)["index"]

    def test_a_refusal_reaches_who_is_still_sending(self):
        def pieces():
            for _ in range(16):
                yield b"x" * 32768
                harness.pause(0.003)  # the rate of a network
        connection = http.client.HTTPConnection(self.cluster.nodes[self.worker].address, harness.HTTP, timeout=15)
        self.addCleanup(connection.close)
        connection.request("PUT", "/v1/kv/a?nosuch=1", pieces(), {"Content-Length": str(16 * 32768)})
        self.assertEqual(connection.getresponse().status, 400)

    def test_what_one_agent_acknowledged_every_agent_reads_at_once(self):
        nodes = (self.coordinator, self.follower, self.worker)
        for number, (writer, reader) in enumerate((w, r) for w in nodes for r in nodes):
            value = bytes([number, 0, 255])
            index = self.put("same", value, node=writer)
            answer = self.ask("GET", "/v1/kv/same?raw", node=reader)
            self.assertEqual((answer.status, answer.body), (200, value), f"{writer} -> {reader}")
            self.assertEqual(answer.headers["ETag"], f'"{index}"')
            self.assertEqual(answer.headers["Content-Type"], "application/octet-stream")

    def test_of_many_that_read_at_once_each_gets_its_own_key_as_it_is_now(self):
        for node in (self.coordinator, self.follower, self.worker):
            address = self.cluster.nodes[node].address
            clients = [http.client.HTTPConnection(address, harness.HTTP, timeout=15) for _ in range(200)]
            for client in clients:
                self.addCleanup(client.close)
            for turn in range(2):
                for key in range(5):
                    self.put(f"k{key}", f"{node} {turn} {key}".encode())
                for number, client in enumerate(clients):
                    client.request("GET", f"/v1/kv/k{number % 5}?raw")
                self.assertEqual([client.getresponse().read().decode() for client in clients],
                                 [f"{node} {turn} {number % 5}" for number in range(200)])

    def test_an_id_is_good_for_one_change_on_whatever_agent_it_is_asked_again(self):
        first = self.put("once", "1", Muster_Request_Id="once-1")
        for node in (self.coordinator, self.follower, self.worker):
            with self.subTest(node=node):
                self.assertEqual(self.put("once", "1", node=node, Muster_Request_Id="once-1"),
                                 first)
                for key, value in (("once", "2"), ("twice", "1")):
                    other = self.ask("PUT", f"/v1/kv/{key}", value, node=node,
                                     Muster_Request_Id="once-1")
                    self.assertEqual(other.status, 400, other.body)
                    self.assertIn(b"was used for another change", other.body)
        self.assertEqual(self.ask("GET", "/v1/kv/once?raw").body, b"1")
        self.assertEqual(self.ask("GET", "/v1/kv/twice").status, 404)

    def test_who_reads_slowly_misses_nothing(self):
        """Twenty changes while a watcher reads nothing; then it goes on, anew where it was cut off."""
        for node in (self.coordinator, self.worker):
            with self.subTest(node=node):
                last = self.put("slow/00", "")
                seen, pieces = [], ""
                for attempt in range(5):
                    watcher = http.client.HTTPConnection(
                        self.cluster.nodes[node].address, harness.HTTP, timeout=60)
                    self.addCleanup(watcher.close)
                    watcher.request("GET", "/v1/watch?prefix=slow/",
                                    headers={"Last-Event-ID": str(last)})
                    stream = watcher.getresponse()
                    if attempt == 0:
                        for number in range(1, 21):
                            self.put(f"slow/{number:02}", "x" * 500_000)
                            time.sleep(0.35)  # in all longer than a server waits for a reader
                    pieces = ""
                    while len(seen) < 20 and (line := stream.readline().decode()):
                        pieces += line
                        if line != "\n":
                            continue
                        fields = dict(field.split(": ", 1) for field in pieces.splitlines()
                                      if ": " in field)
                        pieces = ""
                        if "data" in fields and "id" in fields:
                            last = int(fields["id"])
                            seen.append(json.loads(fields["data"])["key"])
                    if len(seen) == 20:
                        break
                self.assertEqual(seen, [f"slow/{number:02}" for number in range(1, 21)])
                self.ask("DELETE", "/v1/kv?prefix=slow/")

    def test_of_many_that_compare_and_set_one_wins_each_time(self):
        first = self.put("counter", "0")
        self.assertEqual(self.ask("PUT", "/v1/kv/counter", "x", If_None_Match="*").status, 412)
        won = []

        def count(node):
            for _ in range(20):
                while True:
                    shown = self.ask("GET", "/v1/kv/counter?raw", node=node)
                    answer = self.ask("PUT", "/v1/kv/counter", str(int(shown.body) + 1), node=node,
                                      If_Match=shown.headers["ETag"])
                    if answer.status == 200:
                        won.append(node)
                        break
                    self.assertEqual(answer.status, 412, answer.body)
                    self.assertIn("ETag", answer.headers)
        threads = [threading.Thread(target=count, args=(node,))
                   for node in (self.coordinator, self.follower, self.worker)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        last = json.loads(self.ask("GET", "/v1/kv/counter").body)
        self.assertEqual(self.ask("GET", "/v1/kv/counter?raw").body, b"60")
        self.assertEqual((len(won), last["created_index"], last["version"]), (60, first, 61))

    def test_a_request_that_is_repeated_is_done_once(self):
        index = self.put("once", "a", Muster_Request_Id="same-id")
        self.put("once", "b")
        self.assertEqual(self.put("once", "a", Muster_Request_Id="same-id"), index)
        self.assertEqual(self.ask("GET", "/v1/kv/once?raw").body, b"b")

    def test_a_blocking_read_comes_when_its_prefix_changes_wherever_it_waits(self):
        self.put("watched/a", "1")
        for node in (self.coordinator, self.follower, self.worker):
            with self.subTest(node=node):
                listed = self.ask("GET", "/v1/kv?prefix=watched/", node=node)
                index = int(listed.headers["Muster-Index"])
                got = []
                path = f"/v1/kv?prefix=watched/&index={index}&wait=10m"

                def wait():
                    got.append(self.ask("GET", path, node=node, timeout=30))
                waiting = threading.Thread(target=wait)
                waiting.start()
                self.put("elsewhere", "1")
                harness.pause(0.5)
                self.assertEqual(got, [], "it answered although nothing it reads has changed")
                self.put("watched/a", "2")
                waiting.join()
                self.assertTrue(got, "the change did not end the read")
                answer = got[0]
                self.assertGreater(int(answer.headers["Muster-Index"]), index)
                self.assertEqual(json.loads(answer.body)["keys"][0]["value_base64"], "Mg==")

    @speed.limited
    def test_a_blocking_read_ends_with_its_time(self):
        for node in (self.coordinator, self.worker):
            index = self.ask("GET", "/v1/kv", node=node).headers["Muster-Index"]
            at = time.monotonic()
            answer = self.ask("GET", f"/v1/kv?prefix=none/&index={index}&wait=1s", node=node)
            self.assertEqual(answer.status, 200)
            self.assertGreater(time.monotonic() - at, 0.9)
            speed.below(self, time.monotonic() - at, 2 * harness.SCALE, "seconds of a read with wait=1s")

    def test_clients_that_have_gone_keep_no_places_from_others(self):
        index = self.ask("GET", "/v1/kv").headers["Muster-Index"]
        for name, path in itertools.product((self.follower, self.worker), (
                f"/v1/kv?prefix=unheard&index={index}&wait=5m", "/v1/watch?prefix=unheard", "/v1/live")):
            address = self.cluster.nodes[name].address

            def takes_one_more():
                return self.ask("GET", "/v1/live?once", node=name).status == 200

            def fills_up(clients):  # the question takes a place too, and may so turn one of them away
                for _ in range(32):
                    client = clients.enter_context(socket.create_connection((address, harness.HTTP)))
                    client.sendall(f"GET {path} HTTP/1.1\r\nHost: {address}\r\n\r\n".encode())
                return not takes_one_more()
            with contextlib.ExitStack() as clients:
                self.cluster.wait_for(lambda: fills_up(clients), f"{path} to fill the places of {name}")
            self.cluster.wait_for(takes_one_more, f"a place of {path} at {name}", 6)

    def test_a_watch_tells_every_change_in_order_and_goes_on_after_a_break(self):
        for node in (self.coordinator, self.follower, self.worker):
            with self.subTest(node=node):
                prefix = f"w-{node}/"
                begin = self.put(prefix + "0", "begin")
                stream = Stream(self.cluster.nodes[node].address,
                                f"/v1/watch?prefix={prefix}&index={begin}")
                indexes = [self.put(f"{prefix}{number % 3}", str(number)) for number in range(3)]
                seen = [stream.next() for _ in range(3)]
                self.assertEqual([int(event["id"]) for event in seen], indexes)
                stream.close()
                self.ask("DELETE", f"/v1/kv/{prefix}1")
                self.ask("DELETE", f"/v1/kv?prefix={prefix}")
                stream = Stream(self.cluster.nodes[node].address, f"/v1/watch?prefix={prefix}",
                                {"Last-Event-ID": seen[-1]["id"]})
                self.assertEqual(stream.next()["event"], "delete")
                gone = stream.next()
                self.assertEqual((gone["event"], json.loads(gone["data"])["prefix"]),
                                 ("delete-prefix", prefix))
                stream.close()

    def test_who_comes_from_another_cluster_begins_anew(self):
        index = self.put("anew/a", "1")
        for node in (self.coordinator, self.follower, self.worker):
            with self.subTest(node=node):
                ahead = {"Last-Event-ID": str(index + 1_000_000)}
                address = self.cluster.nodes[node].address
                stream = Stream(address, "/v1/watch?prefix=anew/", ahead)
                reset = stream.next()
                self.assertEqual(reset["event"], "reset")
                self.assertGreaterEqual(json.loads(reset["data"])["index"], index)
                changed = self.put("anew/a", "2")
                self.assertEqual(int(stream.next()["id"]), changed)
                stream.close()
                stream = Stream(address, "/v1/events/stream", ahead)
                self.assertLess(int(stream.next()["id"]), 1_000_000)
                stream.close()

    def test_a_stream_is_silent_while_nothing_happens(self):
        for node in (self.coordinator, self.follower, self.worker):
            for path in ("/v1/watch?prefix=silent/", "/v1/events/stream"):
                with self.subTest(node=node, path=path):
                    reader = http.client.HTTPConnection(self.cluster.nodes[node].address,
                                                        harness.HTTP, timeout=10 * harness.SCALE)
                    self.addCleanup(reader.close)
                    reader.request("GET", path)
                    connection = reader.sock
                    answer = reader.getresponse()
                    self.assertEqual(answer.read(10), b": muster\n\n")
                    connection.settimeout(1)

                    def silent(answer=answer):  # for a second; it says every 15 s that it is there
                        try:
                            return answer.read1(1 << 16) is None
                        except TimeoutError:
                            return True
                    # A machine that is busy may have real news for a while.
                    self.cluster.wait_for(silent, "the stream to be silent", 10, 0)

    def test_events_are_streamed_as_they_happen(self):
        for node in (self.coordinator, self.worker):
            stream = Stream(self.cluster.nodes[node].address, "/v1/events/stream")
            self.run_web(replicas=1)
            kinds = []
            while "instance-ready" not in kinds:
                event = stream.next()
                self.assertEqual(int(event["id"]), json.loads(event["data"])["sequence"])
                kinds.append(event["event"])
            stream.close()
            self.cluster.remove("web")

    def test_what_is_too_large_is_refused_with_the_limit_and_the_way_out(self):
        self.put("large", b"x" * (512 << 10))
        for size in ((512 << 10) + 1, 10_000_000):
            answer = self.ask("PUT", "/v1/kv/large", b"x" * size)
            self.assertEqual(answer.status, 413, size)
            problem = json.loads(answer.body)
            self.assertIn("524288", problem["detail"])
            self.assertIn("elsewhere", problem["next"])
        self.assertEqual(len(self.ask("GET", "/v1/kv/large?raw").body), 512 << 10)

    def test_the_command_line_reads_writes_lists_and_deletes(self):
        muster = self.cluster.muster
        self.assertEqual(muster("kv", "put", "cli/a", "one").returncode, 0)
        self.assertEqual(muster("kv", "get", "cli/a", node=self.worker).stdout, "one")
        refused = muster("kv", "put", "cli/a", "two", "--if-absent")
        self.assertEqual((refused.returncode, refused.stderr.count("\n")), (1, 1), refused.stderr)
        index = json.loads(muster("kv", "get", "cli/a", "--output", "json").stdout)["modified_index"]
        self.assertEqual(muster("kv", "put", "cli/a", "two", "--if-index", index).returncode, 0)
        self.assertEqual(muster("kv", "put", "cli/b c", "three").returncode, 0)
        self.assertEqual(muster("kv", "list", "cli/").stdout, "cli/a\ncli/b c\n")
        self.assertEqual(muster("kv", "delete", "cli/", "--prefix").returncode, 0)
        self.assertEqual(muster("kv", "get", "cli/a").returncode, 3)

    def test_a_delete_with_an_empty_prefix_must_be_confirmed(self):
        self.put("kept", "value")
        for query in ("", "?prefix="):
            refused = self.ask("DELETE", f"/v1/kv{query}")
            self.assertEqual(refused.status, 400)
            self.assertIn(b"?all", refused.body)
        refused = self.cluster.muster("kv", "delete", "", "--prefix")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("--all", refused.stderr)
        self.put("other/key", "value")
        self.cluster.muster("kv", "delete", "other/", "--prefix", "--all").check_returncode()
        self.assertEqual(self.ask("GET", "/v1/kv/kept").status, 200)
        self.cluster.muster("kv", "delete", "", "--prefix", "--all").check_returncode()
        self.assertEqual(self.ask("GET", "/v1/kv/kept").status, 404)

    def test_a_key_on_the_command_line_is_that_key_and_no_path(self):
        keys = ["odd/../kv", "odd/./kv", "../workloads/odd", "..", ".", "odd//kv", "/odd", "odd/",
                "odd%2Fkv", "odd%kv", "odd kv", "odd#kv", "odd?kv=1", "-odd", "\u00e4"]
        for key in keys:
            self.assertEqual(self.cluster.muster("kv", "put", "--", key, f"of {key}").returncode, 0)
        self.assertLessEqual(set(keys), set(self.cluster.muster("kv", "list").stdout.splitlines()))
        for key in keys:
            self.assertEqual(self.cluster.muster("kv", "get", "--", key).stdout, f"of {key}")
            self.assertEqual(self.cluster.muster("kv", "delete", "--", key).returncode, 0)
        self.assertFalse(set(keys) & set(self.cluster.muster("kv", "list").stdout.splitlines()))

    def test_leases_have_one_holder_and_rising_tokens(self):
        muster = self.cluster.muster
        first = muster("lease", "take", "db", "--holder", "a", "--ttl", "30s")
        self.assertEqual(first.returncode, 0, first.stderr)
        token = first.stdout.strip()
        self.assertEqual(muster("lease", "take", "db", "--holder", "b").returncode, 1)
        self.assertEqual(muster("lease", "renew", "db", "--holder", "a", "--token",
                                token).returncode, 0)
        self.assertIn("db", muster("lease", "list").stdout)
        self.assertEqual(muster("lease", "release", "db", "--holder", "a", "--token",
                                token).returncode, 0)
        second = muster("lease", "take", "db", "--holder", "b", "--ttl", "1s")
        self.assertGreater(int(second.stdout), int(token))
        muster("lease", "release", "db", "--holder", "b", "--token", second.stdout.strip())

    def test_a_lease_whose_holder_is_silent_is_the_next_ones_after_its_time(self):
        def take(holder, ttl):
            return self.ask("PUT", "/v1/leases/silent", json.dumps({"holder": holder, "ttl": ttl}),
                            node=self.worker)
        at = time.monotonic()  # from when the holder counts: before it asked
        first = json.loads(take("a", "2s").body)
        self.assertEqual(take("b", "30s").status, 409)
        got = self.cluster.wait_for(
            lambda: next((answer for answer in [take("b", "30s")] if answer.status == 200), None),
            "the lease to be free", 5 * harness.SCALE, 0.02)
        self.assertGreater(time.monotonic() - at, 2)
        second = json.loads(got.body)
        self.assertGreater(second["token"], first["token"])
        late = self.ask("PUT", "/v1/leases/silent",
                        json.dumps({"holder": "a", "token": first["token"]}))
        self.assertEqual(late.status, 409, late.body)
        self.assertIn("stop what it is for", json.loads(late.body)["detail"])
        events = json.loads(self.ask("GET", "/v1/events").body)["events"]
        self.assertIn("lease/silent", [one["subject"] for one in events
                                       if one["kind"] == "lease-expired"])
        self.ask("DELETE", f"/v1/leases/silent?holder=b&token={second['token']}")


class Stream:
    """Server-sent events of one agent, one after the other."""

    def __init__(self, address, path, headers=None):
        self.connection = http.client.HTTPConnection(address, harness.HTTP,
                                                     timeout=20 * harness.SCALE)
        self.connection.request("GET", path, headers=headers or {})
        self.answer = self.connection.getresponse()
        if self.answer.status != 200:
            raise harness.Broken(f"{path}: {self.answer.status} {self.answer.read()!r}")
        self.answer.readline()  # the greeting: from here on nothing is missed

    def next(self):
        event = {}
        while True:
            line = self.answer.readline().decode().rstrip("\n")
            if not line and event:
                return event
            name, colon, value = line.partition(": ")
            if colon and name:
                event[name] = value

    def close(self):
        self.connection.close()
