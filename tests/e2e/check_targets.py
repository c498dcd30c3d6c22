"""Servers for checks to examine: nginx, unbound, gRPC and scripted TCP servers, all on one address."""
import contextlib
import gzip
import os
import pathlib
import socket
import socketserver
import subprocess
import tempfile
import threading

import cluster as harness
from alerting import serving
from services import dig, running

WEB, DNS, GRPC, GRPC_TLS, CLOSED = 8000, 5353, 7100, 7101, 7999
TLS = {name: 8443 + i for i, name in enumerate(
    ("good", "expired", "other-name", "self-signed", "chained", "incomplete", "soon", "overdue"))}
SCRIPTS = {name: 7001 + i for i, name in enumerate(
    ("greet", "pong", "smtp", "plain_smtp", "imap", "pop3", "ftp", "postgres", "hang", "drip", "flood", "close",
     "slow"))}
LOCATIONS = """
    location = /ok { return 200 '{"status": "ok"}'; }
    location = /empty { return 204; }
    location = /missing { return 404; }
    location = /broken { return 500; }
    location = /moved { return 302 /ok; }
    location = /moved-to-broken { return 302 /broken; }
    location = /loop { return 302 /loop; }
    location = /upgrade { return 301 https://$server_addr:8443/ok; }
    location = /post { set $got $request_method$content_length; if ($got != POST5) { return 405; } return 200; }
    location = /private { if ($http_authorization != "Bearer s3cret") { return 401; } return 200; }
    location = /host { if ($host != shop.test) { return 421; } return 200; }
    location = /cookie { if ($cookie_seen) { return 200; } add_header Set-Cookie seen=1; return 302 /cookie; }
    location = /latin { root .; }
    location = /packed { root .; add_header Content-Encoding gzip; }
    location = /client { if ($ssl_client_verify != SUCCESS) { return 403; } return 200; }
    location = /count { stub_status; }
"""
RECORDS = ("shop.test. A 192.0.2.7", "shop.test. MX 10 mail.test.", "7.2.0.192.in-addr.arpa. PTR a.test.")
HEAD = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\n\r\n"


class Script(socketserver.StreamRequestHandler):
    """Serves a connection with the method that `server.script` names."""

    def handle(self):
        with contextlib.suppress(OSError):  # a probe disconnects when it has read enough
            getattr(self, self.server.script)()

    def talk(self, *replies):
        """Sends the first reply at once, and each further one after a line from the client."""
        for number, reply in enumerate(replies):
            if number:
                self.rfile.readline()
            self.wfile.write(reply)

    def upgrade(self, *replies):
        self.talk(*replies)
        with self.server.tls.wrap_socket(self.request, server_side=True) as secured:
            secured.recv(1)

    def greet(self):
        self.talk(b"SSH-2.0-test <b>\x1b[31m\r\n")

    def pong(self):
        self.talk(b"+PONG\r\n" if self.rfile.readline().strip() == b"PING" else b"-ERR\r\n")

    def smtp(self):
        self.upgrade(b"220 mail.test\r\n", b"250-mail.test\r\n250 STARTTLS\r\n", b"220 go ahead\r\n")

    def plain_smtp(self):
        self.talk(b"220 mail.test\r\n", b"250 mail.test\r\n", b"502 not implemented\r\n")

    def imap(self):
        self.upgrade(b"* OK ready\r\n", b"a OK begin\r\n")

    def pop3(self):
        self.upgrade(b"+OK ready\r\n", b"+OK begin\r\n")

    def ftp(self):
        self.upgrade(b"220-welcome\r\n220 ready\r\n", b"234 begin\r\n")

    def postgres(self):
        self.rfile.read(8)
        self.upgrade(b"S")

    def hang(self):
        self.rfile.read()

    def slow(self):
        self.request.recv(4096)
        self.server.closing.wait(0.05)
        self.wfile.write(HEAD)

    def drip(self):
        self.wfile.write(HEAD)
        while not self.server.closing.wait(0.1):
            self.wfile.write(b".")

    def flood(self):
        self.wfile.write(HEAD)
        while not self.server.closing.is_set():
            self.wfile.write(b"." * 2**18)

    def close(self):
        pass


class Targets(contextlib.ExitStack):
    """Runs all the servers. `ca` is the CA file for their certificates, which name the address and shop.test."""

    def __init__(self, address):
        super().__init__()
        self.address = address
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="muster-targets-")))
        self.directory.chmod(0o755)
        self.ca = str(self.directory / "ca.pem")
        self.socket = str(self.directory / "pong.sock")

    def __enter__(self):
        with contextlib.ExitStack() as on_error:
            on_error.callback(self.close)
            self.make_certificates()
            self.start_nginx()
            self.start_unbound()
            for script, port in SCRIPTS.items():
                self.start_script(script, socketserver.ThreadingTCPServer, (self.address, port))
            self.start_script("pong", socketserver.ThreadingUnixStreamServer, self.socket)
            harness.wait_for(lambda: self.openssl("x509", "-checkend", 0, "-in", "expired.pem", check=False),
                             "a certificate to expire", 5, 0.1)
            on_error.pop_all()
        return self

    def url(self, path, certificate=None):
        return f"https://{self.address}:{TLS[certificate]}{path}" if certificate else \
            f"http://{self.address}:{WEB}{path}"

    def requests(self):
        """Returns the number of requests that nginx has served."""
        return int(harness.request(self.address, "GET", "/count", port=WEB, timeout=10).body.split()[9])

    def openssl(self, *words, check=True):
        return subprocess.run(["openssl", *map(str, words)], cwd=self.directory, capture_output=True,
                              check=check).returncode

    def issue(self, name, issuer, extension, days=90):
        (self.directory / "extension").write_text(extension)
        self.openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                     "-keyout", f"{name}.key", "-out", "request")
        signer = ("-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key") if issuer else ("-key", f"{name}.key")
        self.openssl("x509", "-req", "-in", "request", *signer, "-days", days, "-extfile", "extension", "-out",
                     f"{name}.pem")

    def backdate(self, name):
        """Signs the last request again, as a certificate that is in the last week of a long life."""
        (self.directory / "index").touch()
        (self.directory / "ca.conf").write_text(
            "[ca]\ndatabase=index\nserial=serial\nnew_certs_dir=.\npolicy=any\n[any]\ncommonName=optional\n")
        self.openssl("ca", "-config", "ca.conf", "-name", "ca", "-batch", "-notext", "-rand_serial", "-md", "sha256",
                     "-cert", "ca.pem", "-keyfile", "ca.key", "-in", "request", "-extfile", "extension",
                     "-startdate", "20200101000000Z", "-days", 7, "-out", f"{name}.pem")

    def make_certificates(self):
        names = f"subjectAltName=IP:{self.address},DNS:shop.test,DNS:*.shop.test"
        self.issue("ca", None, "basicConstraints=critical,CA:true", 900)
        self.issue("expired", "ca", names, 0)
        self.issue("intermediate", "ca", "basicConstraints=critical,CA:true", 60)
        self.issue("good", "ca", names)
        self.issue("soon", "ca", names, 5)
        self.issue("overdue", "ca", names)
        self.backdate("overdue")
        self.issue("client", "ca", "extendedKeyUsage=clientAuth")
        self.issue("other-name", "ca", "subjectAltName=DNS:other.test")
        self.issue("self-signed", None, names)
        for name in ("chained", "incomplete"):
            self.issue(name, "intermediate", names)
        with open(self.directory / "chained.pem", "a", encoding="ascii") as chain:
            chain.write((self.directory / "intermediate.pem").read_text())

    def start_nginx(self):
        (self.directory / "latin").write_text("für", "latin-1")
        (self.directory / "packed").write_bytes(gzip.compress(100 * b"error "))
        servers = [f"listen {self.address}:{WEB} backlog=4096;"] + [
            f"listen {self.address}:{port} ssl; ssl_certificate {name}.pem; ssl_certificate_key {name}.key;"
            "ssl_client_certificate ca.pem; ssl_verify_client optional;"
            for name, port in TLS.items()]
        paths = "".join(f"{one}_temp_path .;" for one in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.directory / "nginx.conf").write_text(
            "daemon off; master_process off; pid nginx.pid; events { worker_connections 16384; }\n"
            f"http {{ access_log off; {paths}\n" + "".join(f"server {{ {one} {LOCATIONS} }}" for one in servers) + "}")
        self.nginx = self.enter_context(running("/usr/sbin/nginx", "-p", self.directory, "-c", "nginx.conf", "-e",
                                                "stderr"))
        harness.wait_for(self.requests, "nginx to answer")

    def start_unbound(self):
        records = [*RECORDS, *(f"many.test. A 192.0.2.{i}" for i in range(1, 200))]
        (self.directory / "unbound.conf").write_text(
            f"server:\n interface: {self.address}@{DNS}\n access-control: 0.0.0.0/0 allow\n username: ''\n"
            " chroot: ''\n pidfile: ''\n local-zone: . refuse\n local-zone: test. static\n" +
            "".join(f" local-data: '{one}'\n" for one in records))
        self.enter_context(running("/usr/sbin/unbound", "-d", "-c", self.directory / "unbound.conf"))
        harness.wait_for(lambda: dig(self.address, "shop.test", port=DNS).answer, "unbound to answer")

    def start_grpc(self):
        """Starts two gRPC servers, one plain and one with TLS. Their service `web` reports SERVING."""
        (self.directory / "web").write_text("1")
        for port, files in ((GRPC, ()), (GRPC_TLS, ("good.key", "good.pem"))):
            self.enter_context(running("/usr/bin/python3", "-I", harness.ROOT / "tests/e2e/grpc_health.py", ".", *files,
                                       cwd=self.directory,
                                       env={**os.environ, "MUSTER_ADDRESS": self.address, "MUSTER_PORT": str(port)}))
        for port in (GRPC, GRPC_TLS):
            harness.wait_for(lambda at=port: not socket.create_connection((self.address, at)).close(), "gRPC", 30)

    def start_script(self, script, kind, place):
        settings = {"allow_reuse_address": True, "daemon_threads": True, "request_queue_size": 1024, "script": script,
                    "tls": serving(self.directory / "good.pem", self.directory / "good.key"),
                    "closing": threading.Event()}
        server = self.enter_context(type("Server", (kind,), settings)(place, Script))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.callback(server.shutdown)
        self.callback(server.closing.set)

    def secrets(self):
        """Returns the secrets for passing_probes(). nginx also acts as the proxy."""
        return {**SECRETS, "proxy": f"http://ann:s3cret@{self.address}:{WEB}",
                "client": "".join((self.directory / f"client.{part}").read_text() for part in ("pem", "key"))}

    def passing_probes(self):
        """Returns probes that together use every key of every probe kind. They need start_grpc() and secrets()."""
        host, times = {"host": self.address}, {"warnResponseTime": "8s", "maxResponseTime": "9s", "ipFamily": "ipv4"}
        tls = {"verifyCertificate": True, "caFile": self.ca, "serverName": "shop.test", "warnDays": 30, "failDays": 7,
               "clientCertificate": {"secret": "client"}, **times}
        return [
            {"httpGet": {"url": self.url("/moved", "good"), "followRedirects": True, "status": [200, "4xx"],
                         "bodyMatches": '"ok"', "bodyNotMatches": "error", "json": [".status == ok"],
                         "responseHeaders": ["Server =~ nginx"], **tls}},
            {"httpGet": {**host, "scheme": "http", "port": WEB, "path": "/post", "method": "POST",
                         "body": {"secret": "ping"}}},
            {"httpGet": {"url": self.url("/private"),
                         "httpHeaders": [{"name": "Authorization", "value": {"secret": "bearer"}}]}},
            {"httpGet": {"url": self.url("/client", "good"), **tls}},
            {"httpGet": {"url": f"http://{self.address}:{CLOSED}/ok", "proxy": {"secret": "proxy"}}},
            {"httpGet": {"url": f"http://{self.address}:{CLOSED}/ok", "proxy": self.url("")}},
            {"tcpSocket": {**host, "port": TLS["good"], "tls": True, "send": "GET /client HTTP/1.0\r\n\r\n",
                           "expect": " 200 ", **tls}},
            {"tcpSocket": {"socket": self.socket, "send": {"secret": "ping"}, "expect": r"^\+PONG$"}},
            {"tcpSocket": {**host, "port": SCRIPTS["imap"], "starttls": "imap", **tls}},
            *({"tls": {**host, "port": SCRIPTS[one], "starttls": one, **tls}} for one in ("pop3", "ftp", "postgres")),
            {"grpc": {**host, "port": GRPC, "service": "web"}},
            {"grpc": {**host, "port": GRPC_TLS, "service": "web", "tls": True, **tls}},
            {"dns": {"name": "192.0.2.7", "type": "PTR", "server": self.address, "port": DNS, "tcp": True,
                     "rcode": ["NOERROR"], "expect": "a.test", **times}},
            {"icmp": {**host, "count": 2, "maxLoss": "50%", **times}},
            {"exec": {"command": ["/bin/true"]}},
            {"unit": {"name": "cron"}},
            {"process": {"pidfile": str(self.directory / "nginx.pid"), "maxCpu": "150%", "maxMemory": "1GiB"}},
            {"process": {"pattern": f"unbound .*{self.directory.name}"}},
            {"file": {"path": self.ca, "maxAge": "1d", "minSize": 1, "maxSize": "1MiB"}}]


SECRETS = {"ping": "PING\n", "bearer": "Bearer s3cret\n"}
