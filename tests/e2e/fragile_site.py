"""A web server that fails on request: fragile_site.py FILE [UPSTREAM_URL]

FILE says how: "crash" (it exits, also at its start), "hang", "503" (to every request), or "500" (to every request but
/health). With an upstream, it answers 503 while the upstream gives no good answer.
"""
import http.server
import os
import pathlib
import sys
import threading
import urllib.request

FILE, UPSTREAM = pathlib.Path(sys.argv[1]), sys.argv[2:]


def fault() -> str:
    try:
        return FILE.read_text()
    except FileNotFoundError:
        return ""


def wait_while(is_true) -> None:
    while is_true():
        threading.Event().wait(0.1)


class Handler(http.server.BaseHTTPRequestHandler):
    def status(self) -> int:
        wait_while(lambda: fault() == "hang")
        try:
            for url in UPSTREAM:
                urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=0.5).close()
        except OSError:
            return 503
        return {"503": 503, "500": 200 if self.path == "/health" else 500}.get(fault(), 200)

    def do_GET(self) -> None:
        self.send_response(self.status())
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_: object) -> None:  # the client has disconnected
        pass


if fault() != "crash":
    server = Server(("0.0.0.0", int(os.environ["MUSTER_PORT"])), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    wait_while(lambda: fault() != "crash")
sys.exit("FATAL: No space left on device")
