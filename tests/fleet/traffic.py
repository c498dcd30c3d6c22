"""Verifies that each request is answered. Clients send requests continuously through each edge node (agents.EDGES),
in three ways: the HTTP load balancer, a DNS name and a service IP.
"""
import collections
import dataclasses
import http.client
import socket
import threading
import time
from typing import Callable, Iterable, Sequence

from agents import DNS_PORT, Node
from catalogue import WEB_HOST, WEB_PORT
from reused import within
from verdicts import clock

TIMEOUT = 5.0  # seconds, for the DNS lookup and for the response
GRACE = 10.0  # seconds after a loss of nodes in which requests may fail
EVERY = 0.2


@dataclasses.dataclass
class Failed:
    way: str
    began: float
    ended: float
    why: str


@dataclasses.dataclass
class Loss:
    """The period in which requests may fail: from a node loss until the cluster has healed, but at most GRACE."""
    began: float
    ended: float

    def excuses(self, failed: Failed) -> bool:
        return failed.ended >= self.began and failed.began <= self.ended


def unexcused(failures: Iterable[Failed], losses: Sequence[Loss]) -> list[str]:
    return [f"{one.way}, from {clock(one.began)} to {clock(one.ended)}: {one.why}" for one in failures
            if not any(loss.excuses(one) for loss in losses)]


def socket_of(node: Node, kind: int) -> socket.socket:
    with within(node):
        return socket.socket(socket.AF_INET, kind)


def resolve(node: Node, service: str) -> str:
    """Returns the service's first address from the node's DNS server. Retries on a timeout, as a resolver does."""
    name = b"".join(bytes([len(label)]) + label.encode() for label in (service, "service", "muster", ""))
    question = b"\0\1\0\0\0\1\0\0\0\0\0\0" + name + b"\0\1\0\1"
    with socket_of(node, socket.SOCK_DGRAM) as asking:
        asking.settimeout(TIMEOUT / 10)
        for _ in range(10):
            asking.sendto(question, ("127.0.0.1", DNS_PORT))
            try:
                answer = asking.recv(2048)
            except TimeoutError:
                continue
            if answer[3] & 15 or answer[6:8] == b"\0\0":
                raise OSError(f"DNS has no address for {service}: code {answer[3] & 15}")
            at = answer.index(b"\0\1\0\1", len(question)) + 10  # after type, class, TTL and length
            return socket.inet_ntoa(answer[at:at + 4])
    raise OSError(f"DNS does not answer for {service}")


def fetch(stream: socket.socket, address: str, port: int) -> None:
    """Sends one HTTP request. Raises OSError unless a muster-hello instance answers."""
    with stream:
        try:
            stream.settimeout(TIMEOUT)
            stream.connect((address, port))
            stream.sendall(f"GET / HTTP/1.1\r\nHost: {WEB_HOST}\r\nConnection: close\r\n\r\n".encode())
            with http.client.HTTPResponse(stream) as answer:
                answer.begin()
                body = answer.read()
        except (OSError, http.client.HTTPException) as problem:
            raise OSError(f"{address}:{port}: {problem!r}") from problem
    if answer.status != 200 or not body.startswith(b"hello from "):
        raise OSError(f"{address}:{port}: {answer.status} {body[:60]!r}")


WAYS: dict[str, Callable[[Node], None]] = {
    "router": lambda edge: fetch(socket.socket(), edge.address, 80),
    "name": lambda edge: fetch_by_name(edge, "web", WEB_PORT),
    "service IP": lambda edge: fetch_by_name(edge, "api", 80),
}


def fetch_by_name(edge: Node, service: str, port: int) -> None:
    address = resolve(edge, service)
    fetch(socket_of(edge, socket.SOCK_STREAM), address, port)


class Client(threading.Thread):
    """Sends requests in one of the WAYS through one edge node. No request is retried."""

    def __init__(self, edge: Node, way: str, failures: collections.deque[Failed]) -> None:
        super().__init__(name=f"{way} of {edge}", daemon=True)
        self.edge, self.way, self.failures = edge, way, failures
        self.asks, self.busy = False, threading.Lock()
        self.answered, self.last_answered = 0, 0.0

    def run(self) -> None:
        while True:
            with self.busy:
                if self.asks:
                    self.ask()
            time.sleep(EVERY)

    def ask(self) -> None:
        began = time.time()
        try:
            WAYS[self.way](self.edge)
            self.answered, self.last_answered = self.answered + 1, began
        except OSError as problem:
            self.failures.append(Failed(self.name, began, time.time(), str(problem)))


class Traffic:
    def __init__(self, edges: Iterable[Node]) -> None:
        self.failures: collections.deque[Failed] = collections.deque()
        self.losses: list[Loss] = []
        self.clients = [Client(edge, way, self.failures) for edge in edges for way in WAYS]
        for client in self.clients:
            client.start()

    def withdraw(self, nodes: Sequence[Node]) -> None:
        """Pauses the clients of these nodes. Nothing is guaranteed through an edge node that is off or cut off."""
        for client in self.clients:
            if client.edge in nodes:
                client.asks = False
                with client.busy:
                    pass

    def resume(self) -> None:
        for client in self.clients:
            client.asks = client.edge.present

    def loss(self) -> Loss:
        self.losses.append(Loss(time.time(), time.time() + GRACE))
        return self.losses[-1]

    def silent(self, since: float) -> list[str]:
        return [f"{client.name} has no answer" for client in self.clients
                if client.asks and client.last_answered < since]

    def take_failures(self) -> list[Failed]:
        return [self.failures.popleft() for _ in range(len(self.failures))]
