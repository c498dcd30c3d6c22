"""What runs outside the nodes in the part `harm` (see harm.py): the programs' servers, and the clients."""
import collections
import contextlib
import dataclasses
import itertools
import random
import socket
import threading
import time
from collections.abc import Callable, Iterator

import cluster as harness
from harm_program import Address, Unavailable, ask, in_thread, serve
from harm_verdict import Sample

PERIOD, TIMEOUT = 0.5, 5.0  # seconds between the rows for one instance, and that a client waits for an answer
FIRST_ROWS = 20  # before the disturbance. Both runs get the same number, so a crash costs both the same.


class Outside:
    """The database, the mail server and the group's witness. A request is /SERVER/ACTION/PROGRAM/ARGUMENTS..."""

    def __init__(self, address: Address) -> None:
        self.address, self.is_database_away, self.lock = address, False, threading.Lock()
        self.rows = collections.defaultdict[str, list[str]](list)
        self.tasks = collections.defaultdict[str, list[str]](list)
        self.tokens = collections.defaultdict[str, int](int)
        self.members: dict[str, float] = {}
        self.last_commit = ""
        in_thread(serve, socket.create_server(address), self.handle)

    def handle(self, words: list[str]) -> str:
        server, action, program, *arguments = words
        if server == "database" and self.is_database_away:
            raise Unavailable
        with self.lock:
            if action == "promote" and self.last_commit and self.last_commit not in arguments[1:]:
                raise Unavailable
            if action in ("fence", "insert", "promote", "commit"):
                if int(arguments[0]) < self.tokens[program]:
                    raise Unavailable
                self.tokens[program] = int(arguments[0])
            return self.carry_out(action, program, arguments)

    def carry_out(self, action: str, program: str, arguments: list[str]) -> str:
        if action == "insert":
            self.rows[program].append(arguments[1])
        elif action == "select":
            return " ".join(self.rows[program])
        elif action == "send":
            self.tasks[program].append(arguments[0])
        elif action == "commit":
            self.last_commit = arguments[1]
        elif action == "register":
            now = self.members[arguments[0]] = time.monotonic()
            return " ".join(one for one, seen in self.members.items() if one != arguments[0] and now - seen < 3)
        return ""

    def tasks_twice(self, program: str) -> int:
        with self.lock:
            return len(self.tasks[program]) - len(set(self.tasks[program]))


@dataclasses.dataclass
class Client:
    """The users of one program. They know only the load balancer, and a slow answer does not delay their requests."""
    program: str
    balancer: str
    samples: list[Sample] = dataclasses.field(default_factory=list)
    acknowledged: dict[str, int] = dataclasses.field(default_factory=dict)  # row: the process that acknowledged it
    numbers: "itertools.count[int]" = dataclasses.field(default_factory=itertools.count)

    def ask(self, path: str, timeout: float = TIMEOUT) -> str:
        return ask((self.balancer, 80), path, timeout, f"{self.program}.test", "POST" if "/write/" in path else "GET")

    def sample(self, path: str, timeout: float = TIMEOUT) -> str | None:
        sent = time.time()
        try:
            answer = self.ask(path, timeout)
        except OSError as error:
            self.samples.append(Sample(sent, time.time(), path, str(error)))
            return None
        self.samples.append(Sample(sent, time.time(), path, None))
        return answer

    def write(self) -> None:
        row = f"r{next(self.numbers)}"
        if answer := self.sample(f"/write/{row}"):
            self.acknowledged[row] = int(answer)

    def work(self, seconds: float) -> None:
        self.sample(f"/busy/{seconds}", seconds + TIMEOUT)

    def warm_up(self) -> None:
        """Writes one of the first rows, or only reads once they are written."""
        if len(self.acknowledged) < FIRST_ROWS:
            self.write()
        else:
            self.work(0)

    def lost_rows(self) -> list[str]:
        """Returns the acknowledged rows that the program does not show, which is all of them if it stays down."""
        rows = set[str]()
        with contextlib.suppress(harness.Failure):
            rows.update(*harness.wait_for(lambda: [self.ask("/rows").split()], "the rows", 15, PERIOD))
        return [row for row in self.acknowledged if row not in rows]


class Repeated(harness.Background):
    """Calls `action` every `period` seconds. The with block ends when the last call has returned.

    With `overlaps`, each call has its own thread, and a slow call does not delay the next.
    """

    def __init__(self, period: float, action: Callable[[], object], overlaps: bool = True) -> None:
        super().__init__(self.run)
        self.period, self.action, self.overlaps = period, action, overlaps

    def run(self) -> None:
        calls, due = [], time.monotonic() + random.uniform(0, self.period)
        while not self.ended.wait(due - time.monotonic()):
            calls.append(threading.Thread(target=self.action, daemon=True))
            calls[-1].start()
            if not self.overlaps:
                calls[-1].join()
            due = max(due + self.period, time.monotonic())
        for call in calls:
            call.join()


@contextlib.contextmanager
def together(loops: list[Repeated]) -> Iterator[None]:
    """Runs the loops during a with block. All stop at the same moment, and only then are their last calls awaited."""
    with contextlib.ExitStack() as stack:
        for loop in loops:
            stack.enter_context(loop)
        for loop in loops:
            stack.callback(loop.ended.set)
        yield
