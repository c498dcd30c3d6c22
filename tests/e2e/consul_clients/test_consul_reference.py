"""Tests that muster answers like a real Consul, also to Consul's CLI. MUSTER_CONSUL is the path of Consul's binary."""
import base64
import json
import os
import random
import re
import subprocess
import unittest
import urllib.parse

import cluster as harness
from consul_api import PORT, Client, Writable

CONSUL = os.environ.get("MUSTER_CONSUL")
QUIET = {"PATH": os.environ["PATH"], "CHECKPOINT_DISABLE": "1"}  # disables Consul's update check
KEYS = ("a", "a/", "a/b", "a/b/c", "a/c", "ab", "b", "b/ü +?%")
PREFIXES = ("", "a", "a/", "a/b", "b/", "c")
NO_SESSION = "00000000-0000-0000-0000-000000000000"


class Side:
    """One of the two compared servers. To make responses comparable, it replaces each session ID by the session's
    number, and each index by the number of the call that created it.
    """

    def __init__(self, address):
        self.client = Client(address)
        self.sessions = [NO_SESSION]
        self.entries = {}
        self.calls = 0
        self.made_by = {}  # index -> number of the call
        self.key_indexes = [0]

    def plain(self, value):
        if isinstance(value, list):
            items = [self.plain(one) for one in value]
            return sorted(items, key=lambda one: one["ID"]) if value and "Behavior" in value[0] else items
        if not isinstance(value, dict):
            return value
        return {key: self.made_by[one] if key in ("CreateIndex", "ModifyIndex") else
                self.sessions.index(one) if key in ("ID", "Session") and one in self.sessions else self.plain(one)
                for key, one in value.items()}

    def resolved(self, text):
        text = re.sub(r"<session (\d+)>", lambda found: self.sessions[int(found[1])], text)
        text = re.sub(r"<index of (.*?)>", lambda found: str(self.entries.get(found[1], 1)), text)
        return text.replace("<old index>", str(self.key_indexes[len(self.key_indexes) // 2]))

    def call(self, method, path, body):
        """Sends a request. Returns the response, and all keys and sessions that exist afterwards."""
        self.calls += 1
        path = self.resolved(path)
        body = self.resolved(body) if path == "txn" else body
        answer = self.client.ask(method, path, body)
        said = None  # the texts of errors differ, and are not compared
        if answer.status == 200:
            said = json.loads(answer.body) if "raw" not in path else answer.body
        if path == "txn" and answer.status in (200, 409):
            said = transaction_outcome(json.loads(answer.body))
        if answer.status == 200 and path == "session/create":
            self.sessions.append(said["ID"])
        keys = json.loads(self.client.ask("GET", "kv/?recurse").body or "[]")
        sessions = self.client.json("GET", "session/list")
        self.entries = {one["Key"]: one["ModifyIndex"] for one in keys}
        self.key_indexes = sorted({*self.key_indexes, *self.entries.values()})
        newest = max(self.made_by, default=0)
        for index in {one["ModifyIndex"] for one in keys + sessions} - set(self.made_by):
            assert index > newest, f"{method} {path} made the index {index}, after {newest}"
            self.made_by[index] = self.calls
        headers = answer.status < 500 and sorted(
            name for name in map(str.lower, answer.headers)
            if name in ("x-consul-index", "x-consul-knownleader", "x-consul-lastcontact"))
        if isinstance(said, list) and method == "GET" and "keys" not in path:
            assert all(one["ModifyIndex"] <= int(answer.headers["X-Consul-Index"]) for one in said), path
        return answer.status, headers, self.plain(said), self.plain(keys), self.plain(sessions)


def transaction_outcome(answer):
    """Returns the failed operations and the results of a transaction. Omits the indexes, because a key that the same
    transaction deletes again has no comparable index.
    """
    return {"failed": tuple(one["OpIndex"] for one in answer["Errors"] or ()),
            "results": [{key: value for key, value in one["KV"].items() if key not in ("CreateIndex", "ModifyIndex")}
                        for one in answer["Results"] or ()]}


def random_operation(rng, root, session):
    verb = rng.choice(["set"] * 4 + ["cas", "lock", "lock", "unlock", "get", "get-tree", "check-index", "check-session",
                                     "check-not-exists", "delete", "delete-tree", "delete-cas"])
    key = root + rng.choice(PREFIXES if verb.endswith("tree") else KEYS)
    fields = {"Verb": verb, "Key": key, "Value": base64.b64encode(rng.choice([b"v", b"w"])).decode(),
              "Flags": rng.choice([0, 0, 7]), **({"Session": session} if "lock" in verb or "session" in verb else {})}
    index = rng.choice(["0", "<old index>", f"<index of {key}>", f"<index of {key}>"])
    return f'{{"KV": {{"Index": {index}, {json.dumps(fields)[1:]}}}'


def random_session(rng):
    fields = {"Name": ["", "db"], "TTL": ["", "0s", "1h", "600.0s", "1h", "5s", "soon"],
              "Node": ["n1"] * 5 + ["nobody"], "Behavior": ["release", "delete", "delete", "", "delete", "keep"],
              rng.choice(["Checks", "NodeChecks"]): [[], [], ["serfHealth"], ["serfHealth"], ["missing"]]}
    chosen = {name: rng.choice(values) for name, values in fields.items() if rng.random() < 0.5}
    chosen["LockDelay"] = rng.choice(["0s", 0, "0ms", "0s", "1m", 60])  # no delay expires within a sequence
    return json.dumps({rng.choice([name, name.lower()]): value for name, value in chosen.items()})


def random_call(rng, root, sessions):
    key = root + rng.choice(KEYS)
    one, below = "kv/" + urllib.parse.quote(key), "kv/" + root + rng.choice(PREFIXES)
    value = rng.choice([b"", b"v", b"v", b"w", bytes(range(256))])
    flags = rng.choice(["", "", f"&flags={rng.choice([0, 7, 2**64 - 1])}"])
    session = f"<session {max(0, sessions - 1 - int(rng.expovariate(0.6)))}>"
    cas = rng.choice(["0", "<old index>", f"<index of {key}>", f"<index of {key}>"])
    mode = rng.choice(["", "", "&consistent", "&stale", "&index=1&wait=1ms"])
    weighted = (
        (4, "PUT", f"{one}?{flags}", value), (3, "PUT", f"{one}?{flags}&cas={cas}", value),
        (8, "PUT", f"{one}?acquire={session}{flags}", value), (4, "PUT", f"{one}?release={session}{flags}", value),
        (1, "DELETE", one, None), (2, "DELETE", f"{one}?cas={cas}", None), (0.5, "DELETE", f"{below}?recurse", None),
        (2, "GET", f"{one}?{mode}", None), (1, "GET", f"{one}?raw{mode}", None),
        (2, "GET", f"{below}?recurse{mode}", None),
        (3, "GET", f"{below}?keys&separator={rng.choice(['', '/', 'b', '/b'])}{mode}", None),
        (3, "PUT", "session/create", random_session(rng)), (1.5, "PUT", f"session/destroy/{session}", None),
        (1, "PUT", f"session/renew/{session}", None), (1, "GET", f"session/info/{session}?{mode}", None),
        (0.5, "GET", f"session/node/{rng.choice(['n1', 'n9'])}", None),
        (0.2, "PUT", f"{one}?cas=1&acquire={session}", value), (0.2, "DELETE", f"{one}?recurse&cas=1", None),
        (8, "PUT", "txn", f"[{', '.join(random_operation(rng, root, session) for _ in range(rng.randint(1, 3)))}]"),
        (0.2, rng.choice(["GET", "PUT", "DELETE"]), "kv/", None))
    return rng.choices(weighted, [call[0] for call in weighted])[0][1:]


@unittest.skipUnless(CONSUL, "Debian has no Consul: set MUSTER_CONSUL to its binary")
class Reference(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Writable(masters=1, workers=1, label="consul-reference"))
        self.cluster.start().wait_whole()

    def start_consul(self):
        address = self.cluster.network + "9"
        agent = self.enterContext(subprocess.Popen(
            [CONSUL, "agent", "-dev", "-node", "n1", "-bind", address, "-client", address,
             "-hcl", "disable_update_check = true", "-hcl", "connect { enabled = false }"],
            env=QUIET, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL))
        self.addCleanup(agent.kill)
        self.cluster.wait_for(lambda: Client(address).json("GET", "health/node/n1"), "Consul", 60, 0.1)
        return address

    def test_random_calls_get_the_same_answers(self):
        self.maxDiff = None
        addresses = self.start_consul(), self.cluster.nodes["n1"].address
        for seed in range(int(os.environ.get("MUSTER_CONSUL_SEEDS", "8"))):
            rng, sides, statuses = random.Random(seed), [Side(address) for address in addresses], set()
            for step in range(200):
                call = random_call(rng, f"{seed}/", len(sides[0].sessions))
                expected, got = (side.call(*call) for side in sides)
                self.assertEqual(got, expected, f"seed {seed}, call {step}: {call}")
                statuses.add(got[0])
            self.assertLessEqual({200, 404}, statuses)
            for side in sides:
                side.client.json("DELETE", "kv/?recurse&all")
                for session in side.sessions:
                    side.client.json("PUT", f"session/destroy/{session}")

    def consul(self, *words, node="n2"):
        return subprocess.Popen([CONSUL, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                                env={**QUIET, "CONSUL_HTTP_ADDR": f"{self.cluster.nodes[node].address}:{PORT}"})

    def output(self, process):
        self.addCleanup(process.kill)
        text = process.communicate(timeout=60 * harness.SCALE)[0]
        self.assertEqual(process.returncode, 0, process.args)
        return text

    def test_the_consul_cli_stores_keys_and_takes_turns_under_a_lock(self):
        self.output(self.consul("kv", "put", "-flags=3", "app/colour", "blue"))
        exported = self.output(self.consul("kv", "export", "app/"))
        self.output(self.consul("kv", "delete", "-recurse", "app"))
        self.output(self.consul("kv", "import", exported))
        self.assertEqual(self.output(self.consul("kv", "get", "-recurse")), "app/colour:blue\n")
        log = self.cluster.directory / "turns"
        for process in [self.consul("lock", "locks/a", f"echo in >>{log}; sleep 0.2; echo out >>{log}", node=node)
                        for node in ("n1", "n2", "n2")]:
            self.output(process)
        self.assertEqual(log.read_text().split(), ["in", "out"] * 3)

    def test_the_consul_cli_registers_services_and_reads_the_catalog(self):
        def said(*words):
            return self.output(self.consul(*words))
        said("services", "register", "-name=api", "-id=api/1", "-port=81", "-tag=v1", "-meta=team=web")
        self.assertRegex(said("catalog", "services", "-tags"), r"api +v1")
        self.assertRegex(said("catalog", "nodes", "-service=api"), r"\nn2 ")
        self.assertRegex(said("members"), r"n1 .* alive +server .*\nn2 .* alive +client ")
        self.assertRegex(said("info"), r"leader = false\s+leader_addr = \S+\s+server = false")
        said("maint", "-enable", "-service=api/1", "-reason=new disk")
        self.assertRegex(said("maint"), r"ID: +api/1\n +Reason: new disk")
        self.assertEqual([one["CheckID"] for one in json.loads(said("watch", "-type=checks", "-service=api"))],
                         ["_service_maintenance:api/1"])
        said("services", "deregister", "-id=api/1")
        self.assertEqual(json.loads(said("watch", "-type=services")), {})
