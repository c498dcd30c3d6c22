"""A stand-in for an application: shop.py web | worker | migrate. It needs python3-psycopg2 and python3-redis.

    GET  /version          the release
    GET  /catalog/SECONDS  a download that takes SECONDS seconds
    POST /orders/NUMBER    stores an order in PostgreSQL
    POST /invoices/NUMBER  queues a task in Redis; the worker stores its result in PostgreSQL

The web server exits immediately on SIGTERM, as many do. The worker first finishes its task.
"""
import contextlib
import http.server
import os
import signal
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import TypeVar

import psycopg2  # type: ignore[import]
import redis  # type: ignore[import]

RELEASE = int(os.environ["RELEASE"])
MIGRATIONS = ("create table orders (number bigint primary key); create table invoices (number bigint primary key)",
              "alter table orders add column placed_at timestamptz default now()")
CHUNK = b"x" * 10_000
TASK_SECONDS = 4
ERRORS = (psycopg2.OperationalError, psycopg2.InterfaceError, redis.RedisError)
T = TypeVar("T")

queue = redis.Redis.from_url(os.environ["REDIS_URL"], socket_connect_timeout=1, socket_timeout=3)


def execute(statement: str, *values: int) -> None:
    with contextlib.closing(psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2)) as connection:
        with connection, connection.cursor() as cursor:
            cursor.execute(statement, values)


def retried(action: Callable[[], T], seconds: float) -> T:
    """Retries `action` for up to `seconds`, because a switchover takes a moment."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return action()
        except ERRORS:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def begin(self, status: int, length: int) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(length))
        self.end_headers()

    def reply(self, status: int, text: str) -> None:
        self.begin(status, len(text.encode()))
        self.wfile.write(text.encode())

    def number_below(self, prefix: str) -> int | None:
        rest = self.path.removeprefix(prefix)
        return int(rest) if self.path.startswith(prefix) and rest.isdecimal() and len(rest) < 19 else None

    def do_GET(self) -> None:
        if self.path == "/version":
            return self.reply(200, f"release {RELEASE}\n")
        if (seconds := self.number_below("/catalog/")) is None:
            return self.reply(404, "not found\n")
        self.begin(200, 10 * seconds * len(CHUNK))
        for _ in range(10 * seconds):
            self.wfile.write(CHUNK)
            time.sleep(0.1)

    def do_POST(self) -> None:
        try:
            if (order := self.number_below("/orders/")) is not None:
                execute("insert into orders (number) values (%s) on conflict do nothing", order)
            elif (invoice := self.number_below("/invoices/")) is not None:
                retried(lambda: int(queue.lpush("invoices", invoice)), 15)
            else:
                return self.reply(404, "not found\n")
        except ERRORS as error:
            print(error, file=sys.stderr)
            return self.reply(503, "try again\n")
        self.reply(200, "stored\n")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


def work() -> None:
    """Processes tasks. Each stays in this worker's own list until it is done, so a lost connection loses no task."""
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    own = f"invoices:{os.environ['MUSTER_INSTANCE_ID']}"

    def next_task() -> bytes | None:
        held: bytes | None = queue.lindex(own, 0)
        if not held and not stopping.is_set():
            held = queue.brpoplpush("invoices", own, 1)
        return held

    while (task := retried(next_task, 60)) or not stopping.is_set():
        if task:
            number = int(task)
            subprocess.run(["sleep", str(TASK_SECONDS)], check=True)  # simulates rendering a PDF
            retried(lambda: execute("insert into invoices values (%s) on conflict do nothing", number), 60)
            retried(lambda: int(queue.lrem(own, 0, number)), 60)


def migrate() -> None:
    """Applies the migrations that this release needs. An earlier release leaves the schema as it is."""
    with contextlib.closing(psycopg2.connect(os.environ["DATABASE_URL"])) as connection:
        with connection, connection.cursor() as cursor:
            cursor.execute("create table if not exists migrations (number int primary key)")
            cursor.execute("select count(*) from migrations")
            for number in range(cursor.fetchall()[0][0], RELEASE):
                if number >= len(MIGRATIONS):
                    sys.exit(f"migration {number + 1} is missing")
                cursor.execute(MIGRATIONS[number])
                cursor.execute("insert into migrations values (%s)", (number,))


def serve() -> None:
    Server((os.environ["MUSTER_ADDRESS"], int(os.environ["MUSTER_PORT"])), Handler).serve_forever()


{"web": serve, "worker": work, "migrate": migrate}[sys.argv[1]]()
