"""Tests every kind of probe against real servers: in checks, in workloads, and compared with blackbox_exporter."""
import json
import os
import ssl
import time
import unittest
import urllib.parse
from concurrent import futures

import cluster as harness
import lan
import speed
from alerting import serving
from check_targets import CLOSED, DNS, SCRIPTS, SECRETS, TLS, Targets
from checking import PLUGINS, Checking, documents, fake_systemd, samples
from receiver import Receiver
from services import running

ONCE = {"periodSeconds": 600, "timeoutSeconds": 4 * harness.SCALE, "failureThreshold": 1}
EXPORTER_PORT = 9115
SLEEP = ["/bin/sleep", "1d"]
NOBODY = f"{lan.NETWORK}99"


def delay_client_certificate(_connection, direction, _version, _content, message, _data):
    """Makes a TLS server busy between the end of the client's handshake and its verdict."""
    if direction == "read" and message == ssl._TLSMessageType.CERTIFICATE:
        time.sleep(0.7)


def http_situations(at):
    def http(url, up, module=None, **keys):
        return up, {"httpGet": {"url": url, **keys}}, "http", module or {}, url

    def https(certificate, up):
        return http(at.url("/ok", certificate), up, {"tls_config": {"ca_file": at.ca}}, caFile=at.ca)

    def script(name):
        return f"http://{at.address}:{SCRIPTS[name]}/"

    def header(name, value):
        return {"module": {"headers": {name: value}}, "httpHeaders": [{"name": name, "value": value}]}
    return {
        "200": http(at.url("/ok"), True),
        "204": http(at.url("/empty"), True),
        "404": http(at.url("/missing"), False),
        "500": http(at.url("/broken"), False),
        "wanted-404": http(at.url("/missing"), True, {"valid_status_codes": [404]}, status=[404]),
        "unwanted-200": http(at.url("/ok"), False, {"valid_status_codes": [404]}, status=[404]),
        "redirect": http(at.url("/moved"), True),
        "redirect-to-500": http(at.url("/moved-to-broken"), False),
        "redirect-loop": http(at.url("/loop"), False),
        "redirect-to-tls": http(at.url("/upgrade"), True, {"tls_config": {"ca_file": at.ca}}, caFile=at.ca),
        "redirect-not-followed": http(at.url("/moved"), False, {"follow_redirects": False}, followRedirects=False),
        "body-matches": http(at.url("/ok"), True, {"fail_if_body_not_matches_regexp": ['"ok"']}, bodyMatches='"ok"'),
        "body-differs": http(at.url("/ok"), False, {"fail_if_body_not_matches_regexp": ["no"]}, bodyMatches="no"),
        "body-forbidden": http(at.url("/ok"), False, {"fail_if_body_matches_regexp": ["o."]}, bodyNotMatches="o."),
        "post": http(at.url("/post"), True, {"method": "POST", "body": "hello"}, method="POST", body="hello"),
        "wrong-method": http(at.url("/post"), False),
        "head": http(at.url("/ok"), True, {"method": "HEAD"}, method="HEAD"),
        "authorized": http(at.url("/private"), True, **header("Authorization", "Bearer s3cret")),
        "unauthorized": http(at.url("/private"), False),
        "host-header": http(at.url("/host"), True, **header("Host", "shop.test")),
        "cookie": http(at.url("/cookie"), True),
        "latin-1": http(at.url("/latin"), True, {"fail_if_body_not_matches_regexp": ["f.r"]}, bodyMatches="f.r"),
        "refused": http(f"http://{at.address}:{CLOSED}/", False),
        "unknown-host": http("http://nowhere.invalid/", False),
        **{f"http-{name}": http(script(name), False) for name in ("hang", "drip", "close", "greet")},
        **{f"https-{name}": https(name, name in ("good", "chained", "soon")) for name in TLS if name != "overdue"},
        "https-unknown-ca": http(at.url("/ok", "good"), False),
        "https-unverified": http(at.url("/ok", "expired"), True, {"tls_config": {"insecure_skip_verify": True}},
                                 verifyCertificate=False)}


def other_situations(at):
    def tcp(port, up, module=None, kind="tcpSocket", **keys):
        return up, {kind: {"host": at.address, "port": port, **keys}}, "tcp", module or {}, f"{at.address}:{port}"

    def tls(name, up, server_name=""):
        module = {"tls": True, "tls_config": {"ca_file": at.ca, "server_name": server_name}}
        return tcp(TLS[name], up, module, "tls", caFile=at.ca, **({"serverName": server_name} if server_name else {}))

    def ping(word, up):
        return tcp(SCRIPTS["pong"], up, {"query_response": [{"send": word}, {"expect": "PONG"}]}, send=word + "\n",
                   expect="PONG")

    def smtp(script, up):
        steps = [{"expect": "^220 "}, {"send": "EHLO x"}, {"expect": "^250 "}, {"send": "STARTTLS"},
                 {"expect": "^220"}, {"starttls": True}]
        return tcp(SCRIPTS[script], up, {"query_response": steps, "tls_config": {"ca_file": at.ca}}, starttls="smtp",
                   caFile=at.ca)

    def dns(name, up, module=None, kind="A", port=DNS, **keys):
        return (up, {"dns": {"name": name, "type": kind, "server": at.address, "port": port, **keys}}, "dns",
                {"query_name": name, "query_type": kind, **(module or {})}, f"{at.address}:{port}")

    def answer(pattern):
        return {"module": {"validate_answer_rrs": {"fail_if_none_matches_regexp": [f"\t{pattern}$"]}},
                "expect": pattern}

    def icmp(host, up):
        return up, {"icmp": {"host": host}}, "icmp", {}, host
    return {
        "tcp-open": tcp(SCRIPTS["hang"], True),
        "tcp-closed": tcp(CLOSED, False),
        "tcp-greeting": tcp(SCRIPTS["greet"], True, {"query_response": [{"expect": "^SSH-2"}]}, expect="^SSH-2"),
        "tcp-silent": tcp(SCRIPTS["hang"], False, {"query_response": [{"expect": "^SSH-2"}]}, expect="^SSH-2"),
        "tcp-answer": ping("PING", True),
        "tcp-wrong-answer": ping("PANG", False),
        "starttls": smtp("smtp", True),
        "starttls-refused": smtp("plain_smtp", False),
        **{f"tls-{name}": tls(name, name in ("good", "chained", "soon")) for name in TLS if name != "overdue"},
        "tls-server-name": tls("other-name", True, "other.test"),
        "dns": dns("shop.test", True),
        "dns-tcp": dns("shop.test", True, {"transport_protocol": "tcp"}, tcp=True),
        "dns-no-records": dns("shop.test", False, {"validate_answer_rrs": {"fail_if_none_matches_regexp": ["."]}},
                              "AAAA"),
        "dns-nxdomain": dns("none.test", False),
        "dns-wanted-nxdomain": dns("none.test", True, {"valid_rcodes": ["NXDOMAIN"]}, rcode=["NXDOMAIN"]),
        "dns-refused": dns("shop.example", False),
        "dns-answer": dns("shop.test", True, **answer("192.0.2.7")),
        "dns-wrong-answer": dns("shop.test", False, **answer("192.0.2.70")),
        "dns-mx": dns("shop.test", True, kind="MX", **answer("10 mail.test.")),
        "dns-truncated": dns("many.test", True),
        "dns-down": dns("shop.test", False, port=CLOSED),
        "icmp": icmp(at.address, True),
        "icmp-ipv6": icmp(lan.OWN6, True),
        "icmp-nobody": icmp(NOBODY, False)}


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Kinds(Checking, unittest.TestCase):
    """One agent, on an isolated network."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(lan.Lan(masters=1, workers=0, label="kinds"))
        cls.enterClassContext(fake_systemd(cls.cluster))
        cls.cluster.start()
        cls.targets = cls.enterClassContext(Targets(lan.OWN))
        cls.targets.start_grpc()

    def setUp(self):
        self.prepare()
        self.cluster.wait_whole()
        self.addCleanup(self.cluster.restore)
        self.addCleanup(self.delete_checks)

    def exporter_results(self, situations):
        modules = {name: {"prober": prober, "timeout": f"{ONCE['timeoutSeconds']:g}s", prober: module}
                   for name, (_, _, prober, module, _) in situations.items()}
        host = self.cluster.hosts["n1"]

        def probe(name):
            query = urllib.parse.urlencode({"module": name, "target": situations[name][-1]})
            return samples(harness.request(host.address, "GET", f"/probe?{query}", port=EXPORTER_PORT,
                                           timeout=20).body.decode())
        with running(*host.inside, "prometheus-blackbox-exporter", f"--web.listen-address=:{EXPORTER_PORT}",
                     "--config.file", self.write("blackbox.yml", json.dumps({"modules": modules}))):
            self.wait(lambda: harness.request(host.address, "GET", "/", port=EXPORTER_PORT), "blackbox_exporter")
            with futures.ThreadPoolExecutor(8) as pool:
                return dict(zip(situations, pool.map(probe, situations)))

    def test_verdicts_and_metrics_match_blackbox_exporter(self):
        situations = {**http_situations(self.targets), **other_situations(self.targets)}
        self.apply_checks({name: one[1] for name, one in situations.items()}, **ONCE)
        theirs, checks = self.exporter_results(situations), self.results()
        ours = {(metric, labels["check"]): value for metric, found in self.scrape("n1").items()
                for labels, value in found if "check" in labels}
        for name, (up, *_) in situations.items():
            with self.subTest(name, message=checks[name]["message"]):
                self.assertEqual((theirs[name]["probe_success"][0][1], ours["probe_success", name]), (up, up))
                self.assertEqual(checks[name]["state"], "passing" if up else "failing")
                for metric in ("probe_http_status_code", "probe_http_redirects", "probe_http_ssl", "probe_http_version",
                               "probe_ssl_earliest_cert_expiry") if up else ():
                    if metric in theirs[name]:
                        self.assertEqual(ours[metric, name], theirs[name][metric][0][1], metric)
        self.assertEqual(self.check_metric("n1", "probe_tls_version_info", "https-good",
                                           **theirs["https-good"]["probe_tls_version_info"][0][0]), 1)
        # The intermediate certificate expires before the server's certificate.
        self.assertAlmostEqual(ours["probe_ssl_last_chain_expiry_timestamp_seconds", "tls-chained"],
                               time.time() + 60 * 86400, delta=3600)

    def test_each_requirement_can_fail(self):
        at, tls = self.targets, {"host": lan.OWN, "caFile": self.targets.ca}
        old = self.write("old", "12345")
        os.utime(old, (0, 0))
        busy = self.enterContext(running("/bin/sh", "-c", "while :; do :; done"))
        pidfile = str(self.write("pid", f"{busy.pid}\n"))
        stale = self.write("stale", f"{busy.pid}\n")
        os.utime(stale, (time.time() - 3600,) * 2)
        slow = f"http://{lan.OWN}:{SCRIPTS['slow']}/"
        cases = [
            ("warning", "slower than 20ms", "httpGet", {"url": slow, "warnResponseTime": "20ms"}),
            ("failing", "slower than 20ms", "httpGet", {"url": slow, "maxResponseTime": "20ms"}),
            ("warning", "expires at", "httpGet", {"url": at.url("/ok", "soon"), "caFile": at.ca, "warnDays": 6}),
            ("warning", "expires at", "httpGet", {"url": at.url("/ok", "overdue"), "caFile": at.ca}),
            ("passing", "", "httpGet", {"url": at.url("/ok", "overdue"), "verifyCertificate": False}),
            ("failing", "expires at", "tls", {**tls, "port": TLS["soon"], "failDays": 6}),
            *((state, text, kind, {**keys, "serverName": name})
              for kind, keys in (("tls", {**tls, "port": TLS["good"]}),
                                 ("httpGet", {"url": at.url("/ok", "good"), "caFile": at.ca}))
              for state, text, name in (("passing", "", "shop.test."), ("passing", "", "db_1.shop.test"),
                                        ("failing", "certificate", "db_1.other.test."))),
            ("unknown", "/no/ca.pem", "tls", {**tls, "port": TLS["good"], "caFile": "/no/ca.pem"}),
            ("failing", "the body matches", "httpGet", {"url": at.url("/packed"), "bodyNotMatches": "(error ){9}"}),
            ("failing", 'but it is "ok"', "httpGet", {"url": at.url("/ok"), "json": [".status == UP"]}),
            ("failing", "it is missing", "httpGet", {"url": at.url("/ok"), "responseHeaders": ["Age < 60"]}),
            ("failing", "status 403", "httpGet", {"url": at.url("/client", "good"), "caFile": at.ca}),
            ("failing", at.url("/broken"), "httpGet", {"url": at.url("/moved-to-broken")}),
            ("passing", "", "httpGet", {"url": at.url("/moved-to-broken"), "status": [302]}),
            ("failing", "status 500", "httpGet", {"url": at.url("/moved-to-broken"), "status": ["100-399"]}),
            ("failing", "to the proxy", "httpGet", {"url": at.url("/ok"), "proxy": f"http://{lan.OWN}:{CLOSED}"}),
            ("failing", "older than", "process", {"pidfile": str(stale)}),
            ("failing", "knows no service", "grpc", {"host": lan.OWN, "port": 7100, "service": "other"}),
            ("failing", "it is inactive", "unit", {"name": "dead"}),
            ("failing", "no such unit", "unit", {"name": "gone.service"}),
            ("failing", "pidfile does not exist", "process", {"pidfile": "/no/pid"}),
            ("failing", "no process matches", "process", {"pattern": "^no such program$"}),
            ("failing", "of memory: ", "process", {"pidfile": pidfile, "maxMemory": 1024}),
            ("failing", "1% of a core", "process", {"pidfile": pidfile, "maxCpu": "1%"}),
            ("failing", "does not exist", "file", {"path": "/no/file"}),
            ("failing", "older than 1h", "file", {"path": str(old), "maxAge": "1h"}),
            ("failing", "smaller than", "file", {"path": str(old), "minSize": 6}),
            ("failing", "larger than", "file", {"path": str(old), "maxSize": 4}),
            ("failing", "n1: DISK", "exec", {"command": ["/bin/sh", "-c", "echo noise >&2; echo DISK; exit 2"]}),
            ("failing", "n1: crash", "exec", {"command": ["/bin/sh", "-c", "echo crash >&2; exit 2"]}),
            ("unknown", "/no/plugin", "exec", {"command": ["/no/plugin"]}),
            *((state, "said", "exec", {"command": [f"{PLUGINS}/check_dummy", str(code), "said"]})
              for code, state in enumerate(("warning", "failing", "unknown"), 1))]
        self.apply_checks({f"c{i}": {kind: keys} for i, (_, _, kind, keys) in enumerate(cases)}, **ONCE)
        checks = self.results()
        for i, (state, text, *probe) in enumerate(cases):
            with self.subTest(probe):
                self.assertEqual(checks[f"c{i}"]["state"], state, checks[f"c{i}"])
                self.assertIn(text, checks[f"c{i}"]["message"])

    def test_performance_data_of_a_nagios_plugin_becomes_metrics(self):
        self.apply_checks({"site": {"exec": {"command": [f"{PLUGINS}/check_http", "-I", lan.OWN, "-p", "8000", "-u",
                                                         "/ok"]}, "user": "nobody"}}, "--wait", **ONCE)
        self.assertRegex(self.check("site")["nodes"][0]["message"], r"^HTTP OK: [^|]*$")
        self.assertGreater(self.check_metric("n1", "muster_check_performance", "site", label="size", unit="bytes"), 16)

    def test_try_runs_a_file_without_a_cluster(self):
        probes = self.targets.passing_probes()
        file = self.write("try.yaml", documents({"private": probes[2], "greeting": {
            "tcpSocket": {"host": lan.OWN, "port": SCRIPTS["greet"], "expect": "SSH-2"}}}))

        def tried(value, *more):
            return self.cluster.muster("check", "try", "-f", file, "--secret", f"bearer={self.write('value', value)}",
                                       *more, node=None)
        good, bad = tried(SECRETS["bearer"]), tried("wrong", "-o", "json")
        self.assertEqual((good.returncode, bad.returncode), (0, 1), good.stderr + bad.stderr)
        self.assertRegex(good.stdout, r"^private: passing after .*: status 200\ngreeting: passing")
        self.assertEqual([(one["state"], one["message"]) for one in json.loads(bad.stdout)["checks"]],
                         [("failing", "status 401"), ("passing", "the answer matches")])
        self.assertIn("add --secret bearer=FILE", self.muster("check", "try", "-f", file, status=2))
        self.assertEqual(self.checks(), {})

    @speed.limited
    def test_targets_that_hang_drip_or_flood_cost_one_timeout_and_delay_nothing_else(self):
        def memory():
            return self.scrape("n1")["process_resident_memory_bytes"][0][1]
        before, since = memory(), self.cluster.last_event()
        quick = {"httpGet": {"url": self.targets.url("/ok")}, "periodSeconds": 0.1, "timeoutSeconds": 4 * harness.SCALE,
                 "failureThreshold": 1}
        self.cluster.apply(self.cluster.spec("web", 1, None, command=SLEEP, readiness=None, liveness=quick))
        self.apply_checks({"quick": quick}, "--wait")
        bad = {}
        for script, count in (("hang", 100), ("drip", 5), ("flood", 1)):
            place = {"host": lan.OWN, "port": SCRIPTS[script]}
            for i in range(count):
                bad[f"http-{script}{i}"] = {"httpGet": {**place, "bodyMatches": "xyz"}}
                bad[f"tcp-{script}{i}"] = {"tcpSocket": {**place, "expect": "xyz"}}
        bad["exec-hang"] = {"exec": {"command": SLEEP}}
        bad["exec-flood"] = {"exec": {"command": ["/usr/bin/yes"]}}
        timeout = 6 * harness.SCALE
        self.apply_checks(bad, **{**ONCE, "timeoutSeconds": timeout})
        served = self.targets.requests()
        checks = self.results()
        self.assertGreater(self.targets.requests(), served)
        speed.above(self, self.targets.requests() - served, 60, "two probes, each 10 times a second")
        for name in bad:
            self.assertEqual(checks[name]["state"], "failing", checks[name])
            speed.below(self, checks[name]["latency_seconds"], 1.5 * timeout, name)
        self.assertEqual([one["kind"] for one in self.cluster.events(since) if one["subject"] == "check/quick"],
                         ["check-applied"])
        self.assertEqual(self.cluster.instances("web")[0]["restarts"], 0)
        if harness.SCALE == 1:  # sanitizers keep freed memory
            self.assertLess(memory() - before, 48 * 2**20)

    def test_with_control_characters_the_output_of_a_target_is_escaped(self):
        plugin = ["/bin/sh", "-c", r"printf '\033[2J\377 | a\042b=1'; exit 2"]
        self.apply_checks({"noisy": {"tcpSocket": {"host": lan.OWN, "port": SCRIPTS["greet"], "expect": "xyz"}},
                           "plugin": {"exec": {"command": plugin}}}, **ONCE)
        self.results()
        shown = self.muster("checks") + self.muster("checks", "noisy") + self.muster("why", "check", "plugin")
        self.assertIn("SSH-2.0-test", shown)
        self.assertNotIn("\x1b", shown)
        self.assertEqual(self.check_metric("n1", "muster_check_performance", "plugin", label=r"a\"b"), 1)

    def test_bad_files_are_refused_with_line_and_column(self):
        for lines, said in (("ftp: {host: a}", "3:1: ftp: unknown key"),
                            ("httpGet: {url: shop.example}", "3:16: httpGet.url: "),
                            ("httpGet: {url: 'http://a', bodyMatches: '('}", "3:41: httpGet.bodyMatches: "),
                            ("httpGet: {url: 'http://a', json: ['.a[ == 1']}", "3:35: httpGet.json[0]: "),
                            ("heartbeat: {schedule: '61 * * * *'}", "3:23: heartbeat.schedule: "),
                            ("icmp: {host: a}\ndependsOn: [bad]", "4:13: dependsOn[0]: "),
                            ("icmp: {host: a}\nfrom: {count: 2, quorum: 3}", "4:26: from.quorum: 3 is more")):
            file = self.write("bad.yaml", f"kind: Check\nname: bad\n{lines}\n")
            for words in (("validate",), ("apply",), ("check", "try")):
                done = self.run_muster(*words, "-f", file)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(said, done.stderr)
        self.assertEqual(self.checks(), {})


@unittest.skipUnless(os.geteuid() == 0, "ICMP may need root")
class EveryKey(Checking, unittest.TestCase):
    """Runs on loopback, because a plain cluster accepts secrets only there."""

    def setUp(self):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=1, workers=0, label="keys"))
        self.enterContext(fake_systemd(self.cluster))
        self.targets = self.enterContext(Targets(self.cluster.network + "200"))
        self.targets.start_grpc()
        self.cluster.start().wait_whole()

    def test_every_key_works_in_a_check_and_in_each_probe_of_a_workload(self):
        probes = self.targets.passing_probes()
        file = self.write("early.yaml", documents({"early": probes[2]}))
        self.assertIn("bearer", self.muster("apply", "--dry-run", "-f", file, status=1))
        for name, value in self.targets.secrets().items():
            self.secret(name, value)
        timing = {"initialDelaySeconds": 0.1, "periodSeconds": 1, "timeoutSeconds": 10, "successThreshold": 1,
                  "failureThreshold": 2}
        said = self.apply_checks({f"c{i}": probe for i, probe in enumerate(probes)}, "--wait", **timing)
        self.assertEqual(said.count(": passing"), len(probes), said)
        self.assertRegex(self.muster("secret", "list"), r"bearer .*check c2")
        self.assertIn("is used by check", self.muster("secret", "delete", "ping", status=1))
        for i, probe in enumerate(probes):
            roles = dict.fromkeys(("startup", "liveness", "readiness"), {**probe, **timing})
            env = {name.upper(): {"secret": name} for name in self.targets.secrets()}
            self.cluster.apply(self.cluster.spec(f"w{i}", 1, None, command=SLEEP, resources=None, **roles, env=env))
        self.wait(lambda: all(one["ready"] for one in self.cluster.workloads().values()), "all to be ready", 30)
        everything = self.cluster.nodes["n1"].log.read_text() + json.dumps(
            [self.scrape("n1"), self.cluster.events(), *map(self.check, self.checks())])
        self.assertNotIn("s3cret", everything)
        strict = self.enterContext(Receiver(tls=serving(*(self.targets.directory / name for name in (
            "good.pem", "good.key", "self-signed.pem")))))
        self.apply_checks({"refused": {"tls": {"host": "127.0.0.1", "port": strict.server.server_port,
                                               "verifyCertificate": False, "clientCertificate": {"secret": "client"}}}},
                          **ONCE)
        self.wait_state("refused", "failing", "unknown ca")
        self.secret("proxy", "\n")  # a new secret replaces every instance, so these come last
        self.wait_state("c4", "unknown", "proxy")
        self.secret("bearer", "Bearer old")
        self.wait_state("c2", "failing", "status 401")

    def test_a_server_that_is_slow_to_judge_the_client_certificate_is_waited_for(self):
        self.secret("client", self.targets.secrets()["client"])
        files = self.targets.directory
        for name, trusted, state, text in (("refuses", "self-signed.pem", "failing", "unknown ca"),
                                           ("accepts", self.targets.ca, "passing", "")):
            context = serving(files / "good.pem", files / "good.key", files / trusted)
            context.num_tickets = 0
            context._msg_callback = delay_client_certificate
            port = self.enterContext(Receiver(tls=context)).server.server_port
            self.apply_checks({name: {"tls": {"host": "127.0.0.1", "port": port, "verifyCertificate": False,
                                              "clientCertificate": {"secret": "client"}}}}, **ONCE)
            self.wait_state(name, state, text)


if __name__ == "__main__":
    unittest.main()
