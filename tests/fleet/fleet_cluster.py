"""All nodes as a whole: forms the secured cluster, sends requests to it, powers nodes off and on, and waits for
conditions.
"""
import concurrent.futures
import pathlib
import re
import shutil
import signal
import time
import uuid
from typing import Callable, Iterable, Sequence

import machines
from agents import Node
from api import HttpError, Api, Json
from confinement import kill_group
from reused import HTTP, Failure, pause
from verdicts import Stuck

REPORTED_FAILED = re.compile(rb": member \S+ is failed\b")


def summarize(things: Iterable[object]) -> str:
    """Lists up to five items as text. Returns an empty string if there are none."""
    listed = [str(one) for one in things]
    return "; ".join(listed[:5]) + (f"; and {len(listed) - 5} more" if len(listed) > 5 else "")


def for_each(nodes: Iterable[Node], do: Callable[[Node], object]) -> None:
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(do, nodes))


class Fleet:
    def __init__(self, numbers: Sequence[int], directory: pathlib.Path, binary: pathlib.Path) -> None:
        self.directory = directory
        self.nodes = [Node(number, directory, binary) for number in numbers]
        self.named = {node.name: node for node in self.nodes}
        self.masters = [node for node in self.nodes if node.master]
        self.workers = [node for node in self.nodes if not node.master]
        self.edges = [node for node in self.nodes if node.edge]
        self.lines = machines.wire(self.nodes)
        self.severed: set[str] = set()  # the bridge ports that drop all frames
        self.api, self.token_file = Api(""), directory / "admin.token"
        self.leader = self.masters[0]  # the last known coordinator
        self.timeout = 45 + len(numbers) / 2  # seconds; the timeout of every wait

    def until(self, what: str, complaint: Callable[[], object], every: float = 0.2, longer: float = 0) -> None:
        """Waits until `complaint` returns a false value. An agent that does not answer counts as a complaint. Raises
        Stuck after the timeout.
        """
        deadline = time.monotonic() + self.timeout + longer
        while True:
            if self.lines.poll() is not None:
                raise RuntimeError("the lines between the zones have ended: see above")
            for node in self.nodes:
                node.require_running()
            try:
                last = complaint()
            except (OSError, Failure) as problem:
                last = str(problem) or repr(problem)
            if not last:
                return
            if time.monotonic() > deadline:
                raise Stuck(f"waited {self.timeout + longer:g} s for {what}: {last}")
            pause(every)

    def coordinator(self) -> Node:
        """Returns the coordinator. Raises OSError while there is none."""
        for master in sorted(self.masters, key=lambda one: one is not self.leader):
            if master.present:
                status = self.api.get(master, "/v1/status")
                if status["coordinator"] == master.name and status["quorum"]:
                    self.leader = master
                    return master
        raise OSError("no master coordinates")

    def get_once(self, path: str) -> Json:
        """Sends one GET request to the coordinator, without retries. For use in the complaints of until()."""
        return self.api.get(self.coordinator(), path)

    def ask(self, method: str, path: str, body: Json = None) -> Json:
        """Repeats a request until a coordinator answers. A request ID ensures that a change is applied only once."""
        answers, once = [], {} if method == "GET" else {"Muster-Request-Id": uuid.uuid4().hex}

        def unanswered() -> None:
            try:
                answers.append(self.api.ask(self.coordinator(), method, path, body, once))
            except HttpError as answer:
                if answer.status in (503, 504):
                    raise
                raise Stuck(f"refused: {answer}") from answer
        self.until(f"an answer to {method} {path}", unanswered)
        return answers[0]

    def voters(self) -> set[str]:
        return {one["name"] for one in self.get_once("/v1/masters")["masters"] if one["role"] in ("leader", "follower")}

    def registered(self, node: Node) -> None:
        self.until(f"{node} to be registered",
                   lambda: "" if self.api.get(node, "/v1/status")["registered"] else "it is not", 0.05)

    def join(self, nodes: Sequence[Node], role: str) -> None:
        token = self.ask("POST", "/v1/tokens", {"join": role, "uses": len(nodes)})["token"]
        for node in nodes:
            self.until(f"{node} to join", lambda: node.set_up(
                "join", "--token", "-", f"{self.coordinator().address}:{HTTP}", token=token), 1)

    def join_master(self, node: Node) -> None:
        self.join([node], "master")
        node.start()
        self.until(f"{node} to vote", lambda: "" if node.name in self.voters() else "it does not")

    def form(self) -> None:
        """Forms the cluster. Afterwards the masters run, and the workers have joined but are not started."""
        self.boot(self.nodes)
        first = self.masters[0]
        if error := first.set_up("init", "--cluster", "fleet"):
            raise Stuck(error)
        shutil.copy(first.identity / "admin.token", self.token_file)
        self.api.token = self.token_file.read_text().strip()
        first.start()
        for master in self.masters[1:]:
            self.join_master(master)
        self.join(self.workers, "agent")

    def boot(self, nodes: Sequence[Node]) -> None:
        for_each(nodes, lambda node: node.boot(self.nodes))
        for node in nodes:
            node.powered = True

    def sever(self, ports: Iterable[str]) -> None:
        self.severed.update(ports)
        machines.sever(self.severed)

    def reconnect(self) -> None:
        self.severed.clear()
        machines.sever(self.severed)

    def kill(self, nodes: Sequence[Node], silently: bool) -> None:
        """Kills all processes of the nodes at once. With `silently`, the nodes also drop all packets, as after a
        power cut. Otherwise their kernels still refuse connections.
        """
        for node in nodes:
            node.require_running()
        if silently:
            self.sever([node.port for node in nodes])
        for node in nodes:
            kill_group(node.group)
        for node in nodes:
            agent, node.agent, node.powered = node.agent, None, False
            if agent:
                agent.wait(60)

    def restart(self, node: Node) -> None:
        node.end(signal.SIGUSR1)
        node.start()
        self.registered(node)

    def wipe(self, node: Node) -> None:
        shutil.rmtree(node.disk / "muster")
        node.config.unlink()

    def log_sizes(self) -> dict[str, int]:
        return {node.name: node.log.stat().st_size if node.log.exists() else 0 for node in self.nodes}

    def failures_reported(self, since: dict[str, int]) -> int:
        """Counts the log lines that report a failed member, in all logs after the offsets in `since`."""
        return sum(len(REPORTED_FAILED.findall(node.log.read_bytes(), since[node.name])) for node in self.nodes)
