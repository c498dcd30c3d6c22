"""A fake podman for tests. It serves podman's REST socket and runs containers as plain processes.

It answers like podman 4.3, for the requests that muster sends. A container exists as long as the FakePodman
object, even while the socket is closed. Real containers outlive podman's service in the same way.
"""
import base64
import hashlib
import http.server
import json
import os
import re
import signal
import socketserver
import subprocess
import threading
import time
import urllib.parse


class Refused(Exception):
    def __init__(self, status, message):
        super().__init__(message)
        self.status = status


def lines_as_conmon_writes_them(stream, name, log):
    for line in stream:
        text = line if line.endswith(b"\n") else line + b"\n"
        stamp = time.strftime("%Y-%m-%dT%H:%M:%S.000000000+00:00", time.gmtime())
        try:
            os.write(log, f"{stamp} {name} F ".encode() + text)
        except OSError:
            pass


def build_id(name, image):
    return image.get("Id") or hashlib.sha256(name.encode()).hexdigest()


class Container:
    def __init__(self, order, image):
        self.order, self.image, self.id = order, image, os.urandom(32).hex()
        self.status, self.code, self.process, self.pumps = "created", 0, None, []

    def initialise(self):
        """Creates the container's process, which waits for start()."""
        argv = [*self.image.get("entrypoint", []), *self.order.get("command", [])]
        self.process = subprocess.Popen(
            ["/usr/bin/env", "--default-signal=INT",  # the parent of the tests may ignore SIGINT
             "/bin/sh", "-c", 'read -r _; exec "$@" </dev/null', "sh", *argv], bufsize=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env={"PATH": os.environ["PATH"], **self.order["env"]}, start_new_session=True)
        log = os.open(self.order["log_configuration"].get("path", "/dev/null"),
                      os.O_WRONLY | os.O_APPEND)
        self.pumps = [threading.Thread(target=lines_as_conmon_writes_them, args=(*one, log))
                      for one in ((self.process.stdout, "stdout"), (self.process.stderr, "stderr"))]
        for pump in self.pumps:
            pump.start()
        threading.Thread(target=self.await_end, args=(log,)).start()
        self.status = "initialized"

    def await_end(self, log):
        code = self.process.wait()
        try:
            os.killpg(self.process.pid, signal.SIGKILL)  # a container exits with its first process
        except ProcessLookupError:
            pass
        for pump in self.pumps:
            pump.join()
        os.close(log)
        self.code = code if code >= 0 else 128 - code
        self.status = "exited"

    def start(self):
        self.status = "running"
        self.process.stdin.write(b"\n")
        self.process.stdin.close()

    def inspect(self):
        running = self.status in ("initialized", "running")
        return {"Id": self.id, "Name": self.order["name"], "Image": self.order.get("image"),
                "State": {"Status": self.status, "Running": self.status == "running",
                          "Pid": self.process.pid if running else 0, "ExitCode": self.code,
                          "OOMKilled": False},
                "Config": {"Labels": self.order.get("labels"),
                           "StopTimeout": self.order.get("stop_timeout", self.image.get("stop_timeout", 10)),
                           "StopSignal": self.image.get("stop_signal", 15)}}

    def kill(self, number):
        if self.process and self.process.poll() is None:
            os.killpg(self.process.pid, number)


class FakePodman:
    """`images` holds the local images by name, `registry` the remote ones. A string in `registry` is a pull error."""

    def __init__(self, path, images=(), registry=()):
        self.path, self.images, self.registry = str(path), dict(images), dict(registry)
        self.containers, self.execs, self.asked, self.logins = {}, {}, [], []
        self.pulled = {}  # by ID; a build stays when a newer one takes its name
        self.pulls_go_on = threading.Event()
        self.pulls_go_on.set()
        self.loses_execs = ""  # "before" or "after" an exec starts: drops it, as if the service had exited
        self.busy = set()  # host ports that other programs use
        self.lock = threading.RLock()
        self.server = None
        self.listen()

    # --- the service -------------------------------------------------------------------------
    def listen(self):
        fake = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def answer(self):
                length = int(self.headers.get("Content-Length") or 0)
                body = self.rfile.read(length)
                url = urllib.parse.urlsplit(self.path)
                path = urllib.parse.unquote(url.path.removeprefix("/v4.0.0/libpod"))
                query = {key: value[0] for key, value in urllib.parse.parse_qs(url.query).items()}
                fake.asked.append((self.command, path))
                if login := self.headers.get("X-Registry-Auth"):
                    fake.logins.append(json.loads(base64.urlsafe_b64decode(login)))
                try:
                    if re.fullmatch(r"/exec/\w+/start", path):
                        return fake.run_exec(path.split("/")[2], self)
                    status, said = fake.answer(self.command, path, query, json.loads(body or "{}"))
                except Refused as refusal:
                    status = refusal.status
                    said = {"cause": "", "message": str(refusal), "response": status}
                text = b"" if said is None else json.dumps(said).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)
                return None

            do_GET = do_POST = do_DELETE = answer

        class Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
            daemon_threads = True
            request_queue_size = 128

            def handle_error(self, request, client_address):  # the client has disconnected
                pass

        if os.path.exists(self.path):
            os.unlink(self.path)
        self.server = Server(self.path, Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def go_away(self):
        """Closes the socket. The containers keep running."""
        os.unlink(self.path)
        self.server.shutdown()
        self.server.server_close()
        self.server = None

    def close(self):
        if self.server:
            self.go_away()
        for container in self.containers.values():
            container.kill(signal.SIGKILL)

    # --- request handling --------------------------------------------------------------------
    def find(self, name):
        for container in self.containers.values():
            if name in (container.id, container.order["name"]):
                return container
        raise Refused(404, f'no container with name or ID "{name}" found: no such container')

    def find_image(self, name):
        """Returns the local image with this name or ID, or None."""
        if name in self.images:
            return {**self.images[name], "Id": build_id(name, self.images[name])}
        named = {build_id(*one): one[1] for one in list(self.images.items())}
        found = (self.pulled | named).get(name)
        return None if found is None else {**found, "Id": name}

    def answer(self, method, path, query, body):
        kind, _, rest = path.lstrip("/").partition("/")
        name, _, what = rest.rpartition("/")
        with self.lock:
            if kind == "images" and what == "json":
                if not (image := self.find_image(name)):
                    raise Refused(404, f"failed to find image {name}")
                return 200, {"Architecture": "amd64", "Os": "linux", **image}
            if kind == "exec":
                return 200, self.execs[name]
            if path == "/containers/create":
                return self.create(body)
            if path == "/containers/json":
                label, value = json.loads(query["filters"])["label"][0].split("=")
                return 200, [{"Id": one.id, "Labels": one.order.get("labels")}
                             for one in self.containers.values()
                             if (one.order.get("labels") or {}).get(label) == value]
        if path == "/images/pull":
            return self.pull(query["reference"])
        container = self.find(name or what)
        if method == "DELETE":
            container.kill(signal.SIGKILL)
            if container.process:
                container.process.wait()
            with self.lock:
                self.containers.pop(container.id, None)
            return 200, [{"Id": container.id}]
        if what == "json":
            return 200, container.inspect()
        if what == "init":
            self.take_ports(container)
            container.initialise()
        if what == "start":
            container.start()
        if what == "kill":
            container.kill(int(query["signal"]) if query["signal"].isdigit()
                           else getattr(signal, query["signal"]))
        if what == "exec":
            number = os.urandom(32).hex()
            self.execs[number] = {"Running": False, "Pid": 0, "ExitCode": 0, "argv": body["Cmd"],
                                  "env": dict(one.split("=", 1) for one in body["Env"]),
                                  "container": container.id}
            return 201, {"Id": number}
        return 204, None

    def pull(self, image):
        self.pulls_go_on.wait()
        found = self.registry.get(image, "manifest unknown")
        if isinstance(found, str):
            return 200, {"error": f"initializing source docker://{image}: {found}"}
        self.images[image] = self.pulled[build_id(image, found)] = found
        return 200, {"images": ["0a"], "id": "0a"}

    def create(self, order):
        if not (image := self.find_image(order["image"])):
            raise Refused(500, f"{order['image']}: image not known")
        if any(order["name"] == one.order["name"] for one in self.containers.values()):
            raise Refused(500, f'the container name "{order["name"]}" is already in use')
        for mount in order.get("mounts", []):
            if not os.path.exists(mount["source"]):
                raise Refused(500, f"statfs {mount['source']}: no such file or directory")
        container = Container(order, image)
        self.containers[container.id] = container
        return 201, {"Id": container.id, "Warnings": []}

    def take_ports(self, container):
        for port in container.order.get("portmappings", []):
            if port["host_port"] in self.busy:
                raise Refused(500, f"cannot listen on the TCP port: listen tcp4 "
                                   f":{port['host_port']}: bind: address already in use")

    def run_exec(self, number, request):
        execution = self.execs[number]
        env = {**self.containers[execution["container"]].order["env"], **execution["env"]}
        request.send_response(200)
        request.send_header("Connection", "close")
        request.end_headers()
        request.close_connection = True
        if lost := self.loses_execs:
            execution.update(Running=lost == "after")
            return
        process = subprocess.Popen(execution["argv"], stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, start_new_session=True,
                                   env={"PATH": os.environ["PATH"], **env})
        execution.update(Running=True, Pid=process.pid)
        for bytes_ in iter(lambda: process.stdout.read1(4096), b""):
            request.wfile.write(b"\1\0\0\0" + len(bytes_).to_bytes(4, "big") + bytes_)
        code = process.wait()
        execution.update(Running=False, CanRemove=True, Pid=0, ExitCode=code if code >= 0 else 128 - code)

    # --- for tests ---------------------------------------------------------------------------
    def running(self, workload=None):
        """Returns the running containers, or only those of `workload`."""
        return [one for one in list(self.containers.values()) if one.status == "running" and
                workload in (None, (one.order.get("labels") or {}).get("muster.workload"))]

    def add_foreign(self, name, **order):
        """Starts a container that does not belong to muster."""
        order = {"name": name, "env": {}, "command": ["sleep", "600"], "log_configuration": {},
                 **order}
        container = Container(order, {})
        self.containers[container.id] = container
        container.initialise()
        container.start()
        return container
