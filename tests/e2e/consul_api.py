"""A client of Consul's HTTP API, and a cluster whose agents serve it."""
import base64
import json

import cluster as harness

PORT = 8500


class Writable(harness.Cluster):
    """Every agent accepts writes on its Consul port, except the agents in `read_only`."""
    read_only = ()

    def config_text(self, node, **changes):
        settings = {"listen": f"{node.address}:{PORT}", "write": node.name not in self.read_only}
        return super().config_text(node, **changes) + f"consul: {json.dumps(settings)}\nfailover: {{flaps: 0}}\n"


class Client:
    def __init__(self, address, headers=None):
        self.address, self.headers = address, headers

    def ask(self, method, path, body=None):
        return harness.request(self.address, method, "/v1/" + path, body, PORT, 30, self.headers)

    def json(self, method, path, body=None):
        answer = self.ask(method, path, body)
        if answer.status != 200:
            raise harness.Failure(f"{method} {path}: {answer.status} {answer.body!r}")
        return json.loads(answer.body)

    def put(self, key, value=b""):
        return self.json("PUT", "kv/" + key, value)

    def get(self, key):
        """Returns the entry of the key, with the value decoded."""
        entry, = self.json("GET", "kv/" + key)
        return {**entry, "Value": base64.b64decode(entry["Value"] or "")}

    def index(self, path):
        return int(self.ask("GET", path).headers["X-Consul-Index"])

    def session(self, **fields):
        return self.json("PUT", "session/create", json.dumps(fields))["ID"]
