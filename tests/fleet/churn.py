"""The changes of the soak test: rounds that create things under ever new names, use them, and delete them again."""
import collections
import http.client
import json
import pathlib
import socket
import sys
from typing import Any

import catalogue
from agents import Node
from api import Json
from fleet_cluster import Fleet, summarize
from reused import HERE
from traffic import socket_of
from verdicts import Stuck, Violated

NUMBERS = (1, 2, 3, 6, 7, 9)  # three masters, two edge nodes, and a machine that keeps joining under a new name
MARK = "churned"  # part of the name of everything that a round creates
WEBSOCKETS = 20
ROUNDS_PER_VISIT = 8  # a new node stays for half of them
CONSUL = ("127.0.0.1", 8500)
TIMEOUT = 10
UPGRADE = (b"GET /ws HTTP/1.1\r\nHost: chat.example\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
           b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n")
ON_EDGES = {"constraints": ["lasting == yes"]}
LASTING: list[catalogue.Spec] = [
    {"name": "chat", "replicas": 2, "command": [sys.executable, "-I", str(HERE.parent / "e2e/backend.py")],
     "port": 8080, "readiness": {"httpGet": {"path": "/readyz"}, "periodSeconds": 2, "timeoutSeconds": TIMEOUT},
     "service": {"routes": [{"host": "chat.example"}], "address": "auto"}, **ON_EDGES},
    {"name": "reader", "replicas": 2, "command": ["/bin/sleep", "infinity"], "files": {"key": {"secret": "rotated"}},
     "onFileChange": "none", "update": {"minReady": "0s"}, **ON_EDGES},
    {"name": "report", "command": ["/bin/echo", "done"], "job": {"schedule": "0 0 29 2 *"}, **ON_EDGES}]


def request(stream: socket.socket, address: tuple[str, int], method: str, path: str, headers: dict[str, str],
            body: str = "") -> tuple[int, bytes]:
    with stream:
        stream.settimeout(TIMEOUT)
        stream.connect(address)
        connection = http.client.HTTPConnection(*address)
        connection.sock = stream
        try:
            connection.request(method, path, body or None, headers)
            answer = connection.getresponse()
            return answer.status, answer.read()
        except http.client.HTTPException as problem:
            raise OSError(f"{method} {path}: {problem!r}") from problem


class Churn:
    def __init__(self, directory: pathlib.Path, muster: pathlib.Path, hello: pathlib.Path) -> None:
        self.fleet, self.hello = Fleet(NUMBERS, directory, muster), hello
        *self.lasting, self.visitor = self.fleet.nodes
        self.rounds = 0
        self.present: collections.deque[str] = collections.deque()  # the names of the rounds that are not deleted
        self.websockets: collections.deque[socket.socket] = collections.deque()
        self.oldest: list[socket.socket] = []  # one WebSocket at each edge node stays open for the whole run

    def begin(self) -> None:
        fleet = self.fleet
        fleet.workers.remove(self.visitor)
        for node in fleet.masters:  # a small decision log is full early, so it hides no other growth
            node.more_settings = {"failover": {"decision_log_size": "1MiB"}}
        for node in fleet.edges:
            node.more_settings = {"node": {"labels": {"lasting": "yes"}},
                                  "consul": {"listen": CONSUL[0], "write": True}}
        fleet.form()
        for node in fleet.edges:
            node.start()
            fleet.registered(node)
        fleet.ask("PUT", "/v1/secrets/rotated", "the first version")
        fleet.ask("POST", "/v1/workloads", catalogue.file_of(LASTING))
        self.await_rollout("chat")
        self.await_rollout("reader")
        self.await_route("chat")
        self.oldest = [self.open_websocket(node) for node in fleet.edges]
        self.websockets.extend(self.open_websocket(fleet.edges[number % 2]) for number in range(WEBSOCKETS))

    def play_round(self) -> None:
        self.rounds += 1
        name = f"{MARK}-{self.rounds}"
        self.present.append(name)
        self.fleet.ask("PUT", f"/v1/secrets/{name}", f"the secret of {name}")
        self.fleet.ask("PUT", "/v1/secrets/rotated", f"the version of {name}")
        self.fleet.ask("POST", "/v1/checks", json.dumps({
            "kind": "Check", "name": f"{name}-check", "periodSeconds": 2,
            "httpGet": {"url": f"http://{self.fleet.edges[0].address}:8080/"}}))
        self.run_jobs(name)
        for release in (1, 2):
            self.release(name, release)
        self.hold_key(name)
        self.websockets.popleft().close()
        self.websockets.append(self.open_websocket(self.fleet.edges[(self.rounds - 1) % 2]))
        self.echo()
        if len(self.present) > 1:
            self.delete(self.present.popleft())
        if self.rounds % ROUNDS_PER_VISIT == 1:
            self.add_node(f"{name}-node")
        if self.rounds % ROUNDS_PER_VISIT == 1 + ROUNDS_PER_VISIT // 2:
            self.remove_node()

    def return_to_first_state(self) -> None:
        while self.present:
            self.delete(self.present.popleft())
        self.remove_node()
        self.fleet.until("the workloads to go", lambda: summarize(
            one["name"] for one in self.fleet.get_once("/v1/workloads")["workloads"] if MARK in one["name"]), 0.5)

    def await_rollout(self, name: str) -> None:
        def unfinished() -> str:
            workload = self.fleet.get_once(f"/v1/workloads/{name}")
            found = [(one["phase"], one["revision"]) for one in workload["instances"]]
            return "" if found == [("ready", workload["revision"])] * workload["wanted"] else f"it has {found}"
        self.fleet.until(f"the rollout of {name}", unfinished, 0.5)

    def await_route(self, name: str) -> None:
        self.fleet.until(f"the route of {name}", lambda: summarize(
            node for node in self.fleet.edges
            if request(socket.socket(), (node.address, 80), "GET", "/", {"Host": f"{name}.example"})[0] != 200), 0.5)

    def release(self, name: str, release: int) -> None:
        self.fleet.ask("POST", "/v1/workloads", json.dumps({
            "name": name, "command": [str(self.hello)], "port": "auto", "update": {"minReady": "0s"},
            "env": {"RELEASE": str(release), "KEY": {"secret": name}},
            "readiness": {"httpGet": {"path": "/readyz"}, "periodSeconds": 0.5, "timeoutSeconds": TIMEOUT},
            "service": {"routes": [{"host": f"{name}.example"}], "address": "auto", "drain": "0s"}}))
        self.await_rollout(name)
        self.await_route(name)

    def await_success(self, job: str) -> None:
        def unfinished() -> str:
            found = self.fleet.get_once(f"/v1/jobs/{job}")
            state = (found["last_run"] or {}).get("state")
            return "" if state == "succeeded" and not found["running"] else f"its last run is {state}"
        self.fleet.until(f"{job} to succeed", unfinished, 0.5)

    def run_jobs(self, name: str) -> None:
        self.fleet.ask("POST", "/v1/workloads",
                       json.dumps({"name": f"{name}-job", "command": ["/bin/echo", name], "job": {}}))
        self.fleet.ask("POST", "/v1/jobs/report/start")
        self.await_success(f"{name}-job")
        self.await_success("report")

    def consul(self, method: str, path: str, body: Json = None) -> Any:
        answers = []

        def unanswered() -> str:
            status, text = request(socket_of(self.fleet.edges[0], socket.SOCK_STREAM), CONSUL, method, f"/v1/{path}",
                                   {"X-Consul-Token": self.fleet.api.token}, json.dumps(body) if body else "")
            answers.append(text)
            return "" if status == 200 else f"{status} {text!r}"
        self.fleet.until(f"an answer to {method} {path}", unanswered)
        return json.loads(answers[-1])

    def hold_key(self, name: str) -> None:
        session = self.consul("PUT", "session/create", {"Name": name, "TTL": "30s", "Behavior": "delete"})["ID"]
        if not self.consul("PUT", f"kv/{name}?acquire={session}"):
            raise Stuck(f"session {session} does not get the key {name}")
        self.consul("PUT", f"session/destroy/{session}")

    def delete(self, name: str) -> None:
        for path in (f"workloads/{name}", f"workloads/{name}-job", f"checks/{name}-check"):
            self.fleet.ask("DELETE", f"/v1/{path}")
        self.fleet.until(f"the secret {name} to be unused", lambda: not self.fleet.api.ask(
            self.fleet.coordinator(), "DELETE", f"/v1/secrets/{name}"), 0.5)

    def open_websocket(self, node: Node) -> socket.socket:
        stream = socket.create_connection((node.address, 80), TIMEOUT)
        stream.sendall(UPGRADE)
        if b" 101 " not in (head := stream.recv(1000)):
            raise Violated("requests", f"{node} refuses a WebSocket: {head!r}")
        return stream

    def echo(self) -> None:
        for stream in (*self.oldest, *self.websockets):
            try:
                stream.sendall(b"\x81\x81\0\0\0\0?")
                if not stream.recv(100):
                    raise OSError("it is closed")
            except OSError as problem:
                raise Violated("requests", f"a WebSocket broke: {problem}") from problem

    def add_node(self, name: str) -> None:
        self.visitor.name = name
        self.fleet.join([self.visitor], "agent")
        self.visitor.start()
        self.fleet.registered(self.visitor)

    def remove_node(self) -> None:
        if not self.visitor.agent:
            return
        name, agent = self.visitor.name, self.visitor.agent
        self.visitor.agent = None  # it is now expected to exit
        self.fleet.ask("POST", f"/v1/nodes/{name}/remove")
        self.fleet.until(f"{name} to be removed", lambda: "its agent runs" if agent.poll() is None else summarize(
            one["state"] for one in self.fleet.get_once("/v1/nodes")["nodes"] if one["name"] == name), 0.5)
        self.fleet.wipe(self.visitor)
