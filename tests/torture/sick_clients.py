"""The clients that measure service in a cell (see sick.py). They run outside the nodes, and never query an agent."""
import dataclasses
import itertools
import socket
import time

import cluster as harness
from sick_bed import Workload

PERIOD, TIMEOUT = 0.5, 1.0  # seconds, for a client's requests
TRIES = 4  # requests in which the load balancer must reach both replicas


@dataclasses.dataclass(frozen=True)
class Answer:
    node: str
    start: str  # an ID that differs for each run of the program
    role: str  # "standby", or an ID that differs for each promotion


@dataclasses.dataclass(frozen=True)
class Sample:
    sent: float
    served: bool
    nodes: frozenset[str]  # the nodes that answered


def ask(workload: Workload, address: str, port: int) -> Answer | None:
    """Sends one request, and returns None if it was not served. An answer from a group's standby does not count.

    A plain socket saves CPU time.
    """
    response = b""
    try:
        with socket.socket() as connection:
            connection.settimeout(TIMEOUT * harness.SCALE)
            connection.connect((address, port))
            connection.sendall(f"GET / HTTP/1.0\r\nHost: {workload.name}.test\r\n\r\n".encode())
            while data := connection.recv(4096):
                response += data
    except OSError:
        return None
    head, _, body = response.decode().partition("\r\n\r\n")
    words = body.split()
    if head.split()[1:2] != ["200"] or len(words) != 3:
        return None
    answer = Answer(*words)
    return None if workload.kind == "group" and answer.role == "standby" else answer


class Client(harness.Background):
    """Sends requests to a workload's floating IP, or through the load balancer for a replicated service.

    A replicated service counts as served only if no request fails and two nodes answer. Otherwise one surviving
    replica would hide every fault.
    """

    def __init__(self, workload: Workload, balancer: str) -> None:
        super().__init__(self.run)
        self.workload, self.samples = workload, list[Sample]()
        replicated = workload.kind == "replicated"
        self.target = (balancer, 80) if replicated else (workload.floating_ip, workload.port)
        self.wanted = 2 if replicated else 1

    def run(self) -> None:
        while not self.ended.wait(PERIOD):
            sent, nodes = time.monotonic(), set[str]()
            for _ in range(TRIES):
                if not (answer := ask(self.workload, *self.target)):
                    break
                nodes.add(answer.node)
                if len(nodes) == self.wanted:
                    break
            self.samples.append(Sample(sent, len(nodes) == self.wanted, frozenset(nodes)))

    def since(self, moment: float) -> list[Sample]:
        return [sample for sample in list(self.samples) if sample.sent >= moment]


class Watcher(harness.Background):
    """Sends requests directly to one node, regardless of which node has the floating IP."""

    def __init__(self, workload: Workload, address: str) -> None:
        super().__init__(self.run)
        self.workload, self.address = workload, address
        # For each run or promotion: when its first answer was received, and when its last request was sent.
        self.spans: dict[Answer, tuple[float, float]] = {}

    def run(self) -> None:
        while not self.ended.wait(PERIOD):
            sent = time.monotonic()
            if answer := ask(self.workload, self.address, self.workload.port):
                first, _ = self.spans.get(answer, (time.monotonic(), sent))
                self.spans[answer] = (first, sent)


def overlaps(watchers: list[Watcher]) -> list[tuple[str, str]]:
    """Returns the pairs of nodes that served at the same time: each served a request sent after the other answered."""
    spans = [item for watcher in watchers for item in watcher.spans.copy().items()]
    return sorted({(one.node, other.node)
                   for (one, (first, last)), (other, (other_first, other_last)) in itertools.combinations(spans, 2)
                   if one.node != other.node and first < other_last and other_first < last})
