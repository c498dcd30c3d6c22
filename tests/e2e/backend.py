"""A test service that answers with its identity and the request that it received: python3 -I backend.py

It listens on MUSTER_ADDRESS:MUSTER_PORT and speaks HTTP/1.1 with keep-alive. It answers UDP datagrams, and
WebSocket messages at /ws, with the name of its node. POST /hang is recorded in the file BACKEND_NOTES and never
answered. /unready and /ready set the status of /readyz. The body of /download/N comes N seconds after the
headers.
"""
import base64
import hashlib
import http.server
import json
import os
import re
import socket
import threading
import time

NODE, PLACE = os.environ["MUSTER_NODE"], (os.environ["MUSTER_ADDRESS"], int(os.environ["MUSTER_PORT"]))
unready = threading.Event()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def log_message(self, *_):
        pass

    def websocket(self):
        key = self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(hashlib.sha1(key.encode()).digest()).decode())
        self.end_headers()
        self.wfile.flush()
        while len(head := self.rfile.read(2)) == 2 and head[0] & 15 != 8:
            self.rfile.read(4 + (head[1] & 127))
            self.wfile.write(bytes([0x81, len(NODE)]) + NODE.encode())
            self.wfile.flush()
        self.close_connection = True

    def download(self, seconds):
        self.send_response(200)
        self.send_header("Node", NODE)
        self.send_header("Content-Length", "5")
        self.end_headers()
        self.wfile.flush()
        time.sleep(seconds)
        self.wfile.write(b"whole")

    def do_GET(self):
        if self.path == "/ws":
            return self.websocket()
        if slow := re.fullmatch(r"/download/(\d+)", self.path):
            return self.download(int(slow[1]))
        {"/unready": unready.set, "/ready": unready.clear}.get(self.path, lambda: None)()
        body = json.dumps({
            "node": NODE, "workload": os.environ["MUSTER_WORKLOAD"], "path": self.path, "port": PLACE[1],
            "client_port": self.client_address[1],
            "headers": {name.lower(): ", ".join(self.headers.get_all(name)) for name in self.headers},
            "env": {key: value for key, value in os.environ.items() if key.startswith("MUSTER_SERVICE_")}}).encode()
        self.send_response(503 if self.path == "/readyz" and unready.is_set() else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        return self.wfile.write(body)

    def do_POST(self):
        with open(os.environ["BACKEND_NOTES"], "a", encoding="utf-8") as notes:
            notes.write(NODE + "\n")
        threading.Event().wait()


class Server(http.server.ThreadingHTTPServer):
    address_family = socket.AF_INET6 if ":" in PLACE[0] else socket.AF_INET
    request_queue_size = 128

    def server_bind(self):  # skips the DNS lookup of the server's own name
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(PLACE)

    def handle_error(self, *_):  # tests disconnect clients on purpose
        pass


def datagrams():
    with socket.socket(Server.address_family, socket.SOCK_DGRAM) as own:
        own.bind(PLACE)
        while True:
            own.sendto(NODE.encode(), own.recvfrom(100)[1])


threading.Thread(target=datagrams, daemon=True).start()
Server(PLACE, Handler).serve_forever()
