"""An HTTPS client for the agents' API that keeps one connection open to each agent. Use one Api per thread."""
import functools
import http.client
import json
import ssl
from typing import Any, Optional

from agents import Node
from reused import HTTP

Json = Any


class HttpError(OSError):
    """The agent answered with a status of 300 or more."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(text)
        self.status = status


@functools.lru_cache(maxsize=8)
def tls_context(ca_pem: str) -> ssl.SSLContext:
    return ssl.create_default_context(cadata=ca_pem)


class Api:
    def __init__(self, token: str, timeout: float = 8.0) -> None:
        self.token, self.timeout = token, timeout
        # Maps a node's name to its connection, and to the value of Node.starts when the connection was opened.
        self.kept: dict[str, tuple[int, http.client.HTTPSConnection]] = {}

    def connection(self, node: Node) -> http.client.HTTPSConnection:
        start, kept = self.kept.pop(node.name, (0, None))
        if kept and start == node.starts and kept.sock and self.idle(kept.sock):
            return kept
        if kept:
            kept.close()
        return http.client.HTTPSConnection(node.address, HTTP, timeout=self.timeout,
                                           context=tls_context((node.identity / "ca.pem").read_text()))

    def idle(self, stream: ssl.SSLSocket) -> bool:
        """Returns False if the agent has closed the connection."""
        stream.setblocking(False)
        try:
            stream.recv(1)
        except OSError as problem:
            return isinstance(problem, ssl.SSLWantReadError)
        finally:
            stream.settimeout(self.timeout)
        return False

    def ask(self, node: Node, method: str, path: str, body: Json = None,
            headers: Optional[dict[str, str]] = None) -> Json:
        return json.loads(self.fetch(node, method, path, body, headers) or "null")

    def fetch(self, node: Node, method: str, path: str, body: Json = None,
              headers: Optional[dict[str, str]] = None) -> bytes:
        """Returns the body of a successful response. Raises HttpError for any other status, and OSError if
        there is no response.
        """
        sent = {"Authorization": f"Bearer {self.token}", **(headers or {})}
        if body is not None and not isinstance(body, str):
            body, sent["Content-Type"] = json.dumps(body), "application/json"
        connection = self.connection(node)
        try:
            connection.request(method, path, body and body.encode(), sent)
            answer = connection.getresponse()
            text = answer.read()
        except (OSError, http.client.HTTPException) as problem:
            connection.close()
            raise OSError(f"{node}: {method} {path}: {problem!r}") from problem
        self.kept[node.name] = node.starts, connection
        if answer.status >= 300:
            raise HttpError(answer.status, f"{node}: {method} {path}: {answer.status} {text[:400]!r}")
        return text

    def get(self, node: Node, path: str) -> Json:
        return self.ask(node, "GET", path)
