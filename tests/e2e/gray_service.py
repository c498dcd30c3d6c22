"""A web server whose /health always passes while its other paths may fail: gray_service.py DIRECTORY

Its behaviour is in the file DIRECTORY/$MUSTER_INSTANCE_ID, or else in DIRECTORY/all, or else in $BEHAVIOUR: "hang",
"slow", or the share of requests that get the status 500. /bad always gets that status.
"""
import collections
import http.server
import os
import pathlib
import random
import sys
import time

INSTANCE = os.environ["MUSTER_INSTANCE_ID"]
FILES = [pathlib.Path(sys.argv[1], name) for name in (INSTANCE, "all")]
USUAL_SECONDS = 0.01
counts = collections.Counter({200: 0, 500: 0})


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def answer(self, status, text):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        if self.path == "/health":
            with pathlib.Path(sys.argv[1], "probes").open("a", encoding="utf-8") as log:
                log.write(f"{os.environ['MUSTER_WORKLOAD']} {self.client_address[0]}\n")
            return self.answer(200, "")
        if self.path == "/stats":
            return self.answer(200, "".join(f'shop_requests_total{{code="{code}"}} {count}\n'
                                            for code, count in counts.items()))
        behaviour = next((file.read_text() for file in FILES if file.exists()), os.environ.get("BEHAVIOUR")) or "0"
        time.sleep({"hang": 3600, "slow": 10 * USUAL_SECONDS}.get(behaviour, USUAL_SECONDS))
        fails = self.path == "/bad" or (behaviour[0].isdigit() and random.random() < float(behaviour))
        counts[500 if fails else 200] += 1
        return self.answer(500 if fails else 200, INSTANCE)

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_):  # the client has disconnected
        pass


Server((os.environ.get("LISTEN", "0.0.0.0"), int(os.environ["MUSTER_PORT"])), Handler).serve_forever()
