"""Tests that the HTTP load balancer forwards requests unchanged and applies route settings. Needs root."""
import contextlib
import http.client
import itertools
import json
import socket
import ssl
import subprocess

import cluster as harness
import lan
from services import SITE, Clients, backend, parts, wait_listed, within
from service_discovery.test_traffic import HOST, TRUSTED, Case

MARKS = itertools.count()


def certify(directory, name):
    """Creates a self-signed certificate for NAME.example. Returns the paths of the certificate and of its key."""
    files = directory / f"{name}.pem", directory / f"{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", f"/CN={name}.example", "-addext", f"subjectAltName=DNS:{name}.example", "-out", files[0],
                    "-keyout", files[1]], check=True, capture_output=True)
    return files


class SiteCase(Case):
    def site(self, routes, name="web", replicas=1, service=None, **keys):
        """Applies a workload with these routes, and waits until both load balancers have them."""
        mark = f"mark{next(MARKS)}.example"
        self.place(name, replicas, {"routes": [*routes, {"host": mark}], "drain": "0s", **(service or {})},
                   **{**SITE, "port": "auto", **keys})
        for at in ("n1", "n2"):
            self.wait(lambda at=at: self.get("/", mark, at).status == 200, "the routes")

    def curl(self, *words):
        return subprocess.run(["curl", "-sk", "--noproxy", "*", "-m", "10", "-o", "/dev/null", "-w", "%{http_code} ",
                               *words], capture_output=True, text=True, check=False).stdout.split()


class Requests(SiteCase):
    second_router = {"max_header_size": "64KiB", "access_log": False, "resend": False,
                     "default_certificate": "fallback.pem"}

    def test_legal_paths_arrive_unchanged_and_dot_segments_are_refused(self):
        self.site([{}])
        for path in ("/api/projects/team%2Fshop", "/api/files/src%2Fmain%2Ec/raw", "/bucket/backups//2024/db.tar",
                     "//static/logo.png", "/resize/300x200/https://img.example/a.jpg", "/notes/...and-more", "/a/..b",
                     "/100%", "/%%", "/a%00b", "/a;jsessionid=1/b", "/caf%C3%A9", "/login?next=/../a",
                     "/" + "%C3%A9" * 4000):
            self.assertEqual(self.get_json(path)["path"], path)
        for path in ("/a/../b", "/a/.", "/a/%2e%2E/b", "/a/.%2e", "/a%2F..%2fb", "/a/..;/b", "/a\\..\\b", "/a/..%5Cb"):
            self.assertEqual(self.get(path).status, 400, path)

    def test_no_spelling_of_a_path_bypasses_the_allow_list_of_its_route(self):
        self.site([{}, {"path": "/admin/db", "allow": [TRUSTED, "192.0.2.0/24", "2001:db8::/32"]},
                   {"path": "/my%20files", "allow": ["192.0.2.0/24"]}, {"path": "/a:b", "allow": ["192.0.2.0/24"]}])
        spellings = ("/admin/db", "/admin/db/x", "//admin//db", "/%61dmin/d%62", "/admin%2Fdb", "/admin\\db",
                     "/admin;a=b/db;c", "/;a/admin/db", "/%61dmin/db/100%", "/admin/db/%00",
                     "/admin/d%62/" + "%FF" * 9000, "/;" + "%" * 20000 + "/admin/db", "http://shop.example/admin/db")
        for path in (*spellings, "/my%20files/a", "/a:b", "/a%3ab"):
            answer = self.get(path, **{"X-Forwarded-For": TRUSTED, "Muster-Peer": TRUSTED})
            self.assertEqual(answer.status, 403, path[:40])
        self.assertEqual([self.get(path).status for path in ("/admin", "/admin/dbx", "/my%21files")], [200] * 3)
        with contextlib.closing(http.client.HTTPConnection(self.router, 80, timeout=10)) as client:
            for _ in range(2):  # HAProxy uses another backend for a POST on a reused connection
                client.request("POST", "/admin/db", "x", HOST)
                answer = client.getresponse()
                self.assertEqual((answer.status, bool(answer.read())), (403, True))
        with within(self.proxy):
            self.assertEqual({self.get(path).status for path in spellings}, {200})
            self.assertEqual([self.get("/admin/db", at="n2", **{"X-Forwarded-For": client}).status
                              for client in ("192.0.2.7", "2001:db8::7", "198.51.100.7")], [200, 200, 403])

    def test_a_request_that_crashes_its_instance_is_delivered_three_times_at_most(self):
        self.site([{}], replicas=4)
        notes = self.lan.directory / "notes"
        for at, words, deliveries in (("n1", [], 3), ("n1", ["-d", "x"], 1), ("n2", [], 1)):
            notes.write_text("")
            self.assertEqual(self.curl(*words, f"http://{self.lan.nodes[at].address}/crash"), ["502"])
            self.assertEqual(len(notes.read_text().split()), deliveries, (at, words))

    def test_a_login_that_is_bound_to_a_connection_works_and_is_not_shared_with_other_clients(self):
        self.site([{}], replicas=2)
        url = f"http://{self.router}/login"
        for words in ([], ["-X", "PUT", "-d", "x"], ["-d", "x"]):
            self.assertEqual(self.curl("--ntlm", "-u", "a:b", *words, url, url, "-o", "/dev/null"), ["200"] * 2, words)
            self.assertEqual({self.get("/login").status for _ in range(8)}, {401})

    def test_the_size_of_headers_is_a_setting(self):
        self.site([{}])
        for at, size, statuses in (("n1", 31000, (200, 200)), ("n1", 60000, (400, 502)), ("n2", 60000, (200, 200))):
            self.assertEqual((self.get("/", at=at, Cookie="a" * size).status,
                              self.get(f"/cookies/{size}", at=at).status), statuses, (at, size))

    def test_requests_are_logged_without_their_query(self):
        self.site([{}])
        logs = [self.lan.nodes[name].data / "router/access.log" for name in ("n1", "n2")]
        for at in ("n2", "n1"):
            self.get('/logged/"a"?token=hunter2', at=at)
        line, = self.wait(lambda: [one for one in logs[0].read_text().splitlines() if "/logged" in one], "the line")
        self.assertRegex(line, rf'^{lan.OWN} \[.*\] "shop.example" "GET" "/logged/#22a#22" 200 \d+ \d+ service_web ')
        self.assertEqual(logs[1].read_text(), "")

    def test_a_client_without_a_known_name_gets_the_default_certificate(self):
        def shown(at, name=None):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            with contextlib.suppress(ssl.SSLError), socket.create_connection((self.lan.nodes[at].address, 443)) as tcp:
                with context.wrap_socket(tcp, server_hostname=name) as client:
                    return client.getpeercert(True)
            return None

        def make(name):
            files = certify(self.lan.certificates, name)
            self.addCleanup(files[0].unlink, missing_ok=True)
            return ssl.PEM_cert_to_DER_cert(files[0].read_text())
        own = make("a")
        self.wait(lambda: shown("n2", "a.example") == own, "a certificate")
        self.assertIsNone(shown("n2"))
        self.assertIn('"fallback.pem" is not in', parts(self.lan, "n2")["router.certificates"])
        for _ in range(2):
            fallback = make("fallback")
            self.wait(lambda fallback=fallback: shown("n2") == shown("n2", "b.example") == fallback, "the default")
        self.assertEqual((shown("n2", "a.example"), shown("n1")), (own, None))
        (self.lan.certificates / "fallback.pem").unlink()
        self.wait(lambda: shown("n2") is None, "the default to go")

    def test_plain_http_is_redirected(self):
        certificate, _ = certify(self.lan.certificates, "shop")
        self.addCleanup(certificate.unlink)
        self.site([{"host": "shop.example", "redirectToHttps": True}, {"host": "shop.example", "path": "/plain"}])
        answer = self.get("/a%20b?c=d", "shop.example:80")
        self.assertEqual((answer.status, answer.headers["location"]), (308, "https://shop.example/a%20b?c=d"))
        self.assertEqual((self.get("/plain").status, self.get("/", **{"X-Forwarded-Proto": "https"}).status),
                         (200, 308))
        resolve = [word for port in (80, 443) for word in ("--resolve", f"shop.example:{port}:{self.router}")]
        for words in ([], ["-d", "x"]):
            self.wait(lambda words=words: self.curl("-L", *resolve, *words, "http://shop.example/") == ["200"], "HTTPS")
        with within(self.proxy):
            self.assertEqual(self.get("/", at="n2", **{"X-Forwarded-Proto": "https"}).status, 200)

    def test_the_prefix_is_rewritten_however_it_is_spelled(self):
        self.site([{"path": "/app", "rewrite": "/"}, {"path": "/old/api", "rewrite": "/v2/a%20b/"},
                   {"host": "sub.example", "rewrite": "/sub"}])
        for path, seen in (("/app", "/"), ("/app/", "/"), ("/app/a//b%2Fc?d=/app", "/a//b%2Fc?d=/app"),
                           ("//%61pp;x/a", "/a"), ("/old/api", "/v2/a%20b"), ("/old//api/x/", "/v2/a%20b/x/")):
            self.assertEqual(self.get_json(path)["path"], seen, path)
        self.assertEqual(self.get_json("/a?b", "sub.example")["path"], "/sub/a?b")

    def test_headers_are_set_and_removed_and_their_values_are_not_interpreted(self):
        odd = "a  \"b\" 'c' %[src] $HOME \\n # d if TRUE"
        policy = "default-src 'self'; " * 190 + "x"
        self.site([{"path": "/a", "requestHeaders": {"X-Odd": odd, "Cookie": "", "Host": "inner.example"},
                    "responseHeaders": {"Content-Security-Policy": policy, "Server": ""}}, {}])
        answer = self.get("/a/large", Cookie="c", **{"X-Odd": "forged"})
        seen = json.loads(answer.body)["headers"]
        self.assertEqual([seen.get(name) for name in ("x-odd", "cookie", "host", "muster-peer")],
                         [odd, None, "inner.example", None])
        self.assertEqual([answer.headers.get(name) for name in ("content-security-policy", "server")], [policy, None])
        self.assertEqual(self.get_json("/b", Cookie="c")["headers"]["cookie"], "c")

    def test_workloads_that_share_a_route_must_agree_on_its_settings(self):
        self.site([{"allow": [TRUSTED, "::/0"]}])
        with self.assertRaisesRegex(harness.Broken, "has other settings in workload web"):
            self.lan.apply(backend(self.lan, "next", port="auto", service={"name": "web", "routes": [{}]}))

    def test_a_slow_tls_handshake_is_waited_for(self):
        self.site([{}], service={"tls": {"verify": False}},
                  command=[*SITE["command"], *map(str, certify(self.lan.directory, "inner"))],
                  env={"HANDSHAKE_DELAY": "0.6"})

    def test_a_silent_instance_gets_a_timeout(self):
        self.site([{"timeout": "300ms"}])
        self.assertEqual(self.get("/silent").status, 504)

    def test_a_cookie_keeps_a_client_at_its_instance_while_that_instance_is_ready(self):
        self.site([{}], service={"sticky": "cookie"})
        self.site([{}], replicas=2, service={"sticky": "cookie"})
        cookies = {}

        def both():
            answer = self.get("/")
            cookies[json.loads(answer.body)["index"]] = answer.headers["set-cookie"].partition(";")[0]
            return len(cookies) == 2
        self.wait(both, "a cookie for each")
        for index, cookie in cookies.items():
            self.assertNotIn(lan.NETWORK, cookie)
            answers = [self.get("/", Cookie=f"a=b; {cookie}") for _ in range(6)]
            self.assertEqual({(json.loads(one.body)["index"], one.headers.get("set-cookie")) for one in answers},
                             {(index, None)})
        self.site([{}], service={"sticky": "cookie"})
        self.wait(lambda: len({self.get_json("/", Cookie=one)["index"] for one in cookies.values()}) == 1,
                  "one instance")
        renewed = [self.get("/", Cookie=one).headers.get("set-cookie") for one in cookies.values()]
        self.assertEqual(renewed.count(None), 1, renewed)

    def test_tls_to_the_instances_is_verified(self):
        own, other = (certify(self.lan.directory, name) for name in ("inner", "other"))
        keys = {"command": [*SITE["command"], *map(str, own)]}
        good = {"serverName": "inner.example", "ca": own[0].read_text()}
        for tls, status in ((good, 200), ({**good, "serverName": "other.example"}, 503), ({"verify": False}, 200),
                            ({**good, "ca": other[0].read_text()}, 503), (good, 200),
                            ({"serverName": "inner.example"}, 503)):
            self.place("web", 1, {"routes": [{}], "tls": tls, "drain": "0s"}, **{**SITE, **keys, "port": "auto"})
            self.wait(lambda status=status: self.curl(f"http://{self.router}/") == [str(status)], f"{status}: {tls}")
        self.site([{}], service={"tls": good}, **keys)
        reloads = self.reloads()
        self.site([{}], replicas=2, service={"tls": good}, **keys)
        self.wait(lambda: {self.get_json("/")["index"] for _ in range(4)} == {"0", "1"}, "an instance that came later")
        self.assertEqual(self.reloads(), reloads)

    def test_a_tcp_port_is_balanced_and_closed_again(self):
        def index_at(port):
            return json.loads(harness.request(self.router, "GET", "/", port=port).body)["index"]
        self.place("web", 2, {"listen": 5000, "drain": "0s"}, **SITE, port="auto")
        self.wait(lambda: {index_at(5000) for _ in range(4)} == {"0", "1"}, "both instances")
        self.assertRegex(self.lan.muster("services").stdout, r"\nweb .* 5000\n")
        with self.assertRaisesRegex(harness.Broken, "port 5000 leads to service web"):
            self.lan.apply(backend(self.lan, "other", service={"listen": 5000}))
        self.site([{}], "other", service={"listen": 443})
        self.wait(lambda: ":443: Address already in use" in parts(self.lan, "n1")["router"], "the port to be named")
        self.assertIn(index_at(5000), "01")
        self.lan.remove("web")
        self.wait(lambda: self.curl(f"http://{self.router}:5000/") == ["000"] and
                  socket.socket().connect_ex((self.router, 5000)) != 0, "the port to be closed")

    def test_an_instance_avoids_the_load_balancers_that_need_its_port(self):
        self.place("web", 3, {"listen": 5001}, **SITE, port=5001, constraints=None)
        self.assertEqual({one["node"] for one in self.lan.instances("web")}, {"n3", "n4", "n5"})

    def test_unusable_settings_are_refused_with_their_position(self):
        file = self.lan.directory / "bad.yaml"
        for service, complaint in (
                ("routes: [{rewrite: '/a\" if TRUE'}]", r"4:30: service.routes\[0\].rewrite: .* is not a path"),
                ("listen: 20001", "reserved for `port: auto`")):
            file.write_text(f"name: web\ncommand: [/bin/true]\nport: 80\nservice: {{{service}}}\n")
            done = self.lan.muster("apply", "-f", file)
            self.assertEqual(done.returncode, 78, service)
            self.assertRegex(done.stderr, complaint)

    def test_a_rolling_update_and_new_settings_fail_no_request(self):
        keys = {"replicas": 3, "service": {"drain": "500ms"}, "update": harness.AT_ONCE}
        self.site([{}], **keys)
        with Clients(self.lan.switch, self.router, 80, 12, 500, headers=HOST) as clients:
            for number in range(2):
                self.site([{"responseHeaders": {"X-Version": str(number)}}], env={"VERSION": str(number)}, **keys)
                wait_listed(self.lan, "web", 3)
                clients.wait_more(200)
        self.assertEqual(clients.failures, [])
