"""A web server that behaves like real sites: python3 -I site_backend.py [CERTIFICATE KEY]

It listens on each of its ports and echoes the request. /crash is recorded in the file BACKEND_NOTES and closes
the connection. /silent never responds. /cookies/N sets N bytes of cookies. /login requires NTLM, once per
connection.
"""
import base64
import http.server
import json
import os
import ssl
import struct
import sys
import threading
import time

PORTS = {name: int(value) for name, value in os.environ.items() if name.startswith("MUSTER_PORT")}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    challenged = logged_in = False

    def log_message(self, *_):
        pass

    def setup(self):
        time.sleep(float(os.environ.get("HANDSHAKE_DELAY", 0)))  # simulates a busy server
        super().setup()

    def login(self):
        said = self.headers.get("Authorization", "")
        step = base64.b64decode(said.removeprefix("NTLM "))[8] if said else 0
        self.logged_in = self.logged_in or (step == 3 and self.challenged)
        self.challenged = step == 1
        challenge = base64.b64encode(b"NTLMSSP\0" + struct.pack("<IHHII", 2, 0, 0, 32, 0x201) + b"12345678").decode()
        return [] if self.logged_in else [("WWW-Authenticate", f"NTLM {challenge}" if step == 1 else "NTLM")]

    def respond(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path = self.requestline.split()[1]
        if path == "/crash":
            with open(os.environ["BACKEND_NOTES"], "a", encoding="utf-8") as notes:
                notes.write(self.command + "\n")
            self.close_connection = True
            return
        if path == "/silent":
            threading.Event().wait()
        refusal = self.login() if path == "/login" else []
        cookies = int(path.rpartition("/")[2]) // 1000 if path.startswith("/cookies/") else 0
        body = json.dumps({
            "node": os.environ["MUSTER_NODE"], "workload": os.environ["MUSTER_WORKLOAD"], "path": path,
            "port": self.server.server_port, "index": os.environ.get("MUSTER_INDEX"), "ports": PORTS,
            "headers": {name.lower(): ", ".join(self.headers.get_all(name)) for name in self.headers},
            "padding": "x" * (200_000 if path.endswith("/large") else 0)}).encode()
        self.send_response(401 if refusal else 200)
        for name, value in (*refusal, *(("Set-Cookie", f"c{i}={'x' * 980}") for i in range(cookies))):
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = respond


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self):  # skips the DNS lookup of the server's own name
        http.server.socketserver.TCPServer.server_bind(self)
        self.server_port = self.server_address[1]

    def handle_error(self, *_):  # tests disconnect clients on purpose
        pass


servers = [Server((os.environ["MUSTER_ADDRESS"], port), Handler) for port in set(PORTS.values())]
for server in servers:
    if sys.argv[1:]:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*sys.argv[1:])
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever).start()
