"""Tests each key of `http_config`. The proxies and the authorization server are mocks on loopback."""
import json
import select
import socket
import ssl
import urllib.parse

from alerting import AlertingCase, certificate, serving
from receiver import Receiver


def tunnel(asked):
    """Handles a CONNECT request like a proxy."""
    with socket.create_connection(("127.0.0.1", int(asked.path.rpartition(":")[2]))) as server:
        asked.send_response(200)
        asked.end_headers()
        other = {server: asked.connection, asked.connection: server}
        while (ready := select.select(list(other), [], [], 10)[0]) and (data := ready[0].recv(65536)):
            other[ready[0]].sendall(data)


class HttpConfig(AlertingCase):
    def secret(self, name, text):
        (self.files / name).write_text(text + "\n")
        return str(self.files / name)

    def hooks(self, configs, defaults=None):
        return self.apply(receivers=[{"name": "hook", "webhook_configs": [
            {"url": url, **({"http_config": one} if one else {})} for url, one in configs.items()]}],
            **{"global": {"http_config": defaults or {}}})

    def test_the_global_http_config_applies_where_a_receiver_has_none(self):
        root = self.receiver.root
        headers = {"X-A": {"values": ["a"]}, "X-B": {"secrets": ["s3cret-b"]},
                   "X-C": {"files": [self.secret("c", "c")]}}
        self.hooks({root + "/shared": None, root + "/own": {"follow_redirects": False}},
                   {"bearer_token": "s3cret", "http_headers": headers})
        self.post({"alertname": "A"})
        self.assertEqual([self.came("/shared").headers[name] for name in ("Authorization", "X-A", "X-B", "X-C")],
                         ["Bearer s3cret", "a", "s3cret-b", "c"])
        self.assertNotIn("Authorization", self.came("/own").headers)
        self.assertNotIn("s3cret", self.muster("alerts", "document"))

    def test_a_proxy_carries_http_and_tunnels_https(self):
        pem, key = certificate(self.files, "server")
        proxy, secure = self.enterContext(Receiver()), self.enterContext(Receiver(tls=serving(pem, key)))
        target = secure.root.removeprefix("https://")
        proxy.answers[target] = tunnel
        secure.answers["/tls"] = lambda asked: asked.answer(503)
        through = {"proxy_url": proxy.root.replace("//", "//u:s3cret@")}
        self.hooks({self.receiver.root + "/far": through,
                    self.receiver.root + "/near": {**through, "no_proxy": "example.org,127.0.0.0/8"},
                    secure.root + "/tls": {**through, "proxy_connect_header": {"X-Proxy": ["p"]},
                                           "tls_config": {"ca_file": str(pem)}}})
        said = self.muster("alerts", "test", "hook", status=1)
        self.assertRegex(said, r"\[0\] accepted it.*\n.*\[1\] accepted it.*\n.*\[2\] did not accept it .*HTTP 503")
        self.assertEqual([one.path for one in self.receiver.requests], ["/near"])
        self.assertEqual(proxy.at(self.receiver.root + "/far")[0].headers["Proxy-Authorization"], "Basic dTpzM2NyZXQ=")
        self.assertEqual(proxy.at(target)[0].headers["X-Proxy"], "p")
        self.assertFalse({"X-Proxy", "Proxy-Authorization"} & set(secure.at("/tls")[0].headers))
        self.assertNotIn("s3cret", said + self.muster("alerts", "document") + self.journals())

    def test_no_proxy_accepts_ports(self):
        proxy, root = self.enterContext(Receiver()), self.receiver.root
        self.hooks({root + "/near": {"proxy_url": proxy.root, "no_proxy": "a.test, " + root.removeprefix("http://")},
                    root + "/far": {"proxy_url": proxy.root, "no_proxy": "127.0.0.1:1"}})
        self.muster("alerts", "test", "hook")
        self.assertEqual([one.path for one in proxy.requests + self.receiver.requests], [root + "/far", "/near"])

    def test_a_malformed_proxy_is_not_quoted(self):
        self.hooks({self.receiver.url: {"proxy_url": "socks5://u:s3cret@127.0.0.1:port"}})
        said = self.muster("alerts", "test", "hook", status=1)
        self.assertIn("the URL of the proxy is not valid", said)
        self.assertNotIn("s3cret", said + self.journals())

    def test_the_proxy_of_the_environment_is_used_only_when_asked_for(self):
        proxy = self.enterContext(Receiver())
        usual = {name: value for name, value in self.cluster.environment().items() if "proxy" not in name.lower()}
        self.cluster.environment = lambda: {**usual, "HTTP_PROXY": proxy.root}
        self.addCleanup(delattr, self.cluster, "environment")
        self.restart("n1")
        self.hooks({self.receiver.root + "/far": {"proxy_from_environment": True}, self.receiver.root + "/near": None})
        self.muster("alerts", "test", "hook")
        self.assertEqual([one.path for one in proxy.requests + self.receiver.requests],
                         [self.receiver.root + "/far", "/near"])

    def test_a_token_of_oauth2_is_reused_until_it_is_refused(self):
        issued, revoked = [], set()

        def issue(asked):
            form = dict(urllib.parse.parse_qsl(asked.came.body.decode()))
            if form.get("client_secret") != "s3cret":  # this server does not accept Basic authentication
                return asked.answer(401, b'{"error": "invalid_client"}')
            issued.append(form)
            return asked.answer(200, json.dumps({"access_token": f"token{len(issued)}", "expires_in": 600}).encode())
        self.receiver.answers.update({
            "/token": issue,
            "/alerts": lambda asked: asked.answer(401) if asked.headers["Authorization"] in revoked else False})
        client = {"client_id": "id", "token_url": self.receiver.root + "/token", "scopes": ["a", "b"],
                  "endpoint_params": {"audience": "x y"}}
        self.hooks({self.receiver.url: {"oauth2": {**client, "client_secret_file": self.secret("s", "s3cret")}}})
        for name in "ABC":
            revoked.update(["Bearer token1"] if name == "C" else [])
            self.post({"alertname": name})
            self.wait_alert(name)
        self.assertEqual([one.headers["Authorization"] for one in self.receiver.at("/alerts")],
                         ["Bearer token1"] * 3 + ["Bearer token2"])
        self.assertEqual(issued, [{"grant_type": "client_credentials", "scope": "a b", "audience": "x y",
                                   "client_id": "id", "client_secret": "s3cret"}] * 2)
        self.assertEqual(self.came("/token").headers["Authorization"], "Basic aWQ6czNjcmV0")
        self.hooks({self.receiver.url: {"oauth2": {**client, "client_secret": "wrong",
                                                   "proxy_from_environment": False}}})
        self.assertIn("no OAuth2 token: HTTP 401 invalid_client", self.muster("alerts", "test", "hook", status=1))
        self.assertNotRegex(self.journals(), "s3cret|token1")

    def test_a_token_is_fetched_through_its_own_proxy(self):
        proxy, url = self.enterContext(Receiver()), self.receiver.root + "/token"
        proxy.answers[url] = lambda asked: asked.answer(200, b'{"access_token": "far"}')
        self.hooks({self.receiver.url: {"oauth2": {
            "client_id": "id", "client_secret": "s", "token_url": url, "proxy_url": proxy.root,
            "no_proxy": "example.org", "proxy_connect_header": {"X-Proxy": ["p"]}}}})
        self.muster("alerts", "test", "hook")
        self.assertEqual(self.came("/alerts").headers["Authorization"], "Bearer far")

    def test_a_token_is_fetched_with_its_own_tls_config(self):
        pem, key = certificate(self.files, "login.test", names="DNS:login.test")
        own, own_key = certificate(self.files, "client")
        server = self.enterContext(Receiver(tls=serving(pem, key, own)))
        server.answers["/token"] = lambda asked: asked.answer(200, b'{"access_token": "proved"}')
        tls = {"ca_file": str(pem), "cert_file": str(own), "key_file": str(own_key), "server_name": "login.test",
               "insecure_skip_verify": False, "min_version": "TLS12", "max_version": "TLS13"}
        self.hooks({self.receiver.url: {"oauth2": {"client_id": "id", "token_url": server.root + "/token",
                                                   "tls_config": tls}}})
        self.muster("alerts", "test", "hook")
        self.assertEqual(self.came("/alerts").headers["Authorization"], "Bearer proved")

    def test_the_name_of_the_server_and_the_versions_and_protocols_of_tls_are_configurable(self):
        pem, key = certificate(self.files, "hooks.test", names="DNS:hooks.test")
        context, seen = serving(pem, key), {}
        context.set_alpn_protocols(["http/1.1"])
        secure = self.enterContext(Receiver(tls=context))
        secure.answers["/old"] = lambda asked: bool(seen.update(version=asked.connection.version()))
        tls = {"ca_file": str(pem), "server_name": "hooks.test"}
        self.hooks({secure.root + "/old": {"tls_config": {**tls, "max_version": "TLS12"}, "enable_http2": True},
                    secure.root + "/new": {"tls_config": {**tls, "min_version": "TLS13"}},
                    secure.root + "/unnamed": {"tls_config": {"ca_file": str(pem)}}})
        self.assertRegex(self.muster("alerts", "test", "hook", status=1),
                         r"0\] accepted.*\n.*1\] accepted.*\n.*2\] did not")
        self.assertEqual((seen["version"], secure.at("/old")[0].headers["Host"]),
                         ("TLSv1.2", secure.root.removeprefix("https://")))
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        self.assertRegex(self.muster("alerts", "test", "hook", status=1),
                         r"0\] accepted.*\n.*1\] did not")
