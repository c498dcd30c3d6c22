"""A reverse proxy on loopback, between a browser and an agent. A test can make it misbehave."""
import contextlib
import socket
import threading

from system import HTTP


class Proxy:
    """Forwards bytes to `address`.

    With `holds`, it forwards an event stream only after the stream has ended, like nginx with buffering. With
    `swallows`, it drops all bytes, like a connection whose peer disappeared while the machine was asleep.
    """

    def __init__(self, address):
        self.address, self.holds, self.swallows = address, False, False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        self.open = []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                try:
                    agent = socket.create_connection((self.address, HTTP))
                except OSError:
                    client.close()
                    continue
                self.open += [client, agent]
                for ends in ((client, agent), (agent, client)):
                    threading.Thread(target=self.pour, args=ends, daemon=True).start()

    def pour(self, source, sink):
        held, dead = b"", False
        with contextlib.suppress(OSError):
            while piece := source.recv(65536):
                dead = dead or self.swallows
                if held or (self.holds and b"Content-Type: text/event-stream" in piece):
                    held += piece
                elif not dead:
                    sink.sendall(piece)
            sink.sendall(held)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def close(self):
        for one in (self.listener, *self.open):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
            one.close()
