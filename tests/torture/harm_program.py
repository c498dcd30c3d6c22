"""The programs of `./run torture --only harm`: harm_program.py NAME PORT DISK OUTSIDE_HOST OUTSIDE_PORT

DISK is the node's own disk. OUTSIDE is the server of harm_outside.py: the database, the mail server and the witness.
Each program is an HTTP server with a few workers and a short queue, which its health check shares.

    /health      200 if the program can work
    /write/ROW   stores a row, and answers with the process ID
    /rows        all rows
    /busy/N      occupies a worker for N seconds

These files on DISK change what a program does:

    backup       no request is answered while the file exists
    maintenance  /health answers 503, and the other requests are served
"""
import contextlib
import os
import socket
import sys
import threading
import time
from collections.abc import Callable

WORKERS, QUEUE = 4, 8
START, RECOVERY = 0.5, 35.0  # seconds until a program listens, and until the slow one has loaded its rows
REPLICATION_PORT = 9000

Address = tuple[str, int]


class Unavailable(OSError):
    """The answer is 503."""


def ask(address: Address, path: str, timeout: float, host: str = "any", method: str = "POST") -> str:
    """Returns the body of a 200 response, and otherwise raises OSError. A plain socket saves CPU time."""
    response = b""
    with socket.socket() as connection:
        connection.settimeout(timeout)
        connection.connect(address)
        connection.sendall(f"{method} {path} HTTP/1.0\r\nHost: {host}\r\nContent-Length: 0\r\n\r\n".encode())
        while data := connection.recv(65536):
            response += data
    head, _, body = response.decode().partition("\r\n\r\n")
    if head.split()[1:2] != ["200"]:
        raise Unavailable(" ".join(head.split()[1:2]) or "no response")
    return body


def in_thread(function: Callable[..., object], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


def serve(listener: socket.socket, handler: Callable[[list[str]], str]) -> None:
    """Answers each request with handler(segments of its path), or with 503 if the handler raises OSError."""
    def answer(connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            request = b""
            while b"\r\n\r\n" not in request:
                if not (data := connection.recv(65536)):
                    return
                request += data
            try:
                status, body = "200 OK", handler(request.decode().split()[1].split("/")[1:])
            except OSError:
                status, body = "503 Service Unavailable", ""
            connection.sendall(f"HTTP/1.0 {status}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    while True:
        in_thread(answer, listener.accept()[0])


def every_second(action: Callable[[int], object]) -> None:
    """Calls action(Unix time) at each full second. Like cron, it neither repeats nor makes up a call."""
    last = int(time.time())
    while True:
        time.sleep(max(0.0, last + 1 - time.time()))
        last = max(last + 1, int(time.time()))
        with contextlib.suppress(OSError):
            action(last)


class Stateless:
    """A web application that keeps its rows in the database. The other programs differ from it where they say so."""

    def __init__(self, name: str, disk: str, outside: Address) -> None:
        self.name, self.disk, self.outside = name, disk, outside
        self.token = os.environ.get("MUSTER_FENCING_TOKEN", "0")
        self.admitted, self.workers = threading.Semaphore(WORKERS + QUEUE), threading.Semaphore(WORKERS)
        self.lock = threading.Lock()  # for the rows

    def call(self, server: str, action: str, *words: object) -> str:
        return ask(self.outside, "/".join(map(str, ("", server, action, self.name, *words))), 2.0)

    def start(self) -> None:
        pass

    def check(self) -> None:
        self.call("database", "ping")

    def write(self, row: str) -> None:
        self.call("database", "insert", 0, row)

    def read(self) -> list[str]:
        return self.call("database", "select").split()

    def work(self, action: str, argument: str = "") -> str:
        if action == "health":
            self.check()
            if os.path.exists(f"{self.disk}/maintenance"):
                raise Unavailable
        elif action == "write":
            self.write(argument)
        elif action == "rows":
            return " ".join(self.read())
        elif action == "busy":
            time.sleep(float(argument))
        return str(os.getpid())

    def handle(self, words: list[str]) -> str:
        while os.path.exists(f"{self.disk}/backup"):
            time.sleep(0.5)
        if not self.admitted.acquire(blocking=False):
            raise Unavailable
        try:
            with self.workers:
                return self.work(*words)
        finally:
            self.admitted.release()


class Memory(Stateless):
    """Needs the database for each request, but keeps its rows in memory, like sessions."""

    def start(self) -> None:
        self.rows: list[str] = []

    def write(self, row: str) -> None:
        self.check()
        self.rows.append(row)

    def read(self) -> list[str]:
        return list(self.rows)


class Directory(Memory):
    """Keeps its rows in a file on its node, like uploads."""

    def start(self) -> None:
        self.path = f"{self.disk}/{self.name}.rows"
        with open(self.path, "a+", encoding="ascii") as file:
            file.seek(0)
            self.rows = file.read().split()

    def write(self, row: str) -> None:
        self.check()
        with self.lock, open(self.path, "a", encoding="ascii") as file:
            file.write(f"{row}\n")
            file.flush()
            os.fsync(file.fileno())
            self.rows.append(row)


class Recovery(Directory):
    """A database that answers 503 while it loads its file, like Redis. Without rows it is ready at once."""

    def start(self) -> None:
        super().start()
        self.loaded_at = time.monotonic() + (RECOVERY if self.rows else 0.0)

    def check(self) -> None:
        if time.monotonic() < self.loaded_at:
            raise Unavailable

    def read(self) -> list[str]:
        self.check()
        return super().read()


class Scheduler(Stateless):
    """Sends a task to the mail server every second, also while the database is away."""

    def start(self) -> None:
        in_thread(every_second, lambda task: self.call("mail", "send", task))


class Exclusive(Stateless):
    """Sends a task every second, and keeps its rows in the database, which rejects a lower fencing token.

    It rides out an outage of the database, but cannot start during one.
    """

    def start(self) -> None:
        self.call("database", "fence", self.token)
        in_thread(every_second, self.send)

    def send(self, task: int) -> None:
        self.call("database", "fence", self.token)
        self.call("mail", "send", task)

    def write(self, row: str) -> None:
        self.call("database", "insert", self.token, row)


class Group(Directory):
    """A database with a primary and a standby, each with its own file. It starts as a standby.

    The primary sends its rows to the standby before it acknowledges one, but goes on without a standby that does not
    answer. As with Patroni's synchronous mode, a witness therefore records the last commit. The witness refuses to
    promote a member that lacks this commit, and refuses commits with a lower fencing token.
    """

    def start(self) -> None:
        super().start()
        self.is_primary, self.others = False, list[str]()
        in_thread(serve, socket.create_server(("", REPLICATION_PORT)), self.control)
        in_thread(every_second, self.register)
        if "PRIMARY" in os.environ:
            self.control(["promote", self.token])

    def register(self, _: int) -> None:
        with self.lock:  # a standby that waits for its disk does not offer itself
            self.others = self.call("witness", "register", os.environ["MUSTER_ADDRESS"]).split()

    def check(self) -> None:
        pass

    def control(self, words: list[str]) -> str:
        """Handles /promote/TOKEN, /demote and /copy/TOKEN/ROWS..."""
        if words[0] == "promote":
            self.call("witness", "promote", words[1], *self.rows)
            self.is_primary, self.token = True, words[1]
        elif words[0] == "demote":
            self.is_primary = False
        else:
            with self.lock:
                if self.is_primary or int(words[1]) < int(self.token):
                    raise Unavailable
                with open(f"{self.path}.new", "w", encoding="ascii") as file:
                    file.write("".join(f"{row}\n" for row in words[2:]))
                os.replace(f"{self.path}.new", self.path)
                self.token, self.rows = words[1], words[2:]
        return ""

    def write(self, row: str) -> None:
        if not self.is_primary:
            raise Unavailable
        super().write(row)
        with self.lock:
            for other in self.others:
                try:
                    ask((other, REPLICATION_PORT), "/".join(["/copy", self.token, *self.rows]), 0.2)
                except OSError:
                    self.others = [one for one in self.others if one != other]  # until it registers again
            self.call("witness", "commit", self.token, self.rows[-1])

    def read(self) -> list[str]:
        if not self.is_primary:
            raise Unavailable
        return super().read()


def main() -> None:
    name, port, disk, outside_host, outside_port = sys.argv[1:]
    kinds = (Stateless, Directory, Memory, Scheduler, Recovery, Exclusive, Group)
    program = next(kind for kind in kinds if kind.__name__.lower() == name)(
        name, disk, (outside_host, int(outside_port)))
    time.sleep(START)
    program.start()
    serve(socket.create_server(("", int(port))), program.handle)


if __name__ == "__main__":
    main()
