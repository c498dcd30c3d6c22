"""Tests the web UI against five real agents: its views, accessibility, actions, and how it marks stale data."""
import contextlib
import http.server
import json
import pathlib
import shlex
import signal
import threading
import unittest

from selenium.webdriver.common.keys import Keys

import cluster as harness
from browser import Browser
from proxy import Proxy

HOSTILE = '<img src=x onerror="document.title=1"> \u202etxt.exe \x07'
NO_PROBES = {"port": None, "readiness": None, "liveness": None}
PRINTS_HOSTILE_OUTPUT = [
    "/bin/sh", "-c", "printf '<script>document.title=1</script> \\033[31mred\\033[0m \\342\\200\\256x \\007\\n'; "
    "head -c 65000 /dev/zero | tr '\\0' a; echo; echo the last line; exec sleep 600"]


class PageCase(unittest.TestCase):
    """n1 to n4 have `page.mode: full`, and n5 has the default. The tests of a class share one browser."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = harness.Cluster(masters=3, workers=2, label="page")
        cls.addClassCleanup(cls.cluster.close)
        for node in cls.cluster.nodes.values():
            page = "page: {mode: full}\n" if node.name != "n5" else ""
            node.config.write_text(f"{node.config.read_text()}{page}history: {{interval: 1s}}\n"
                                   "alerts: {builtin_rules: false}\nfailover: {flaps: 100}\n")
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.cluster.restore()
        self.browser.size(1280)

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])
        self.browser.driver.get("about:blank")

    def url(self, node="n4"):
        return f"http://{self.cluster.nodes[node].address}:{harness.HTTP}"

    def open(self, place="", node="n4", url=None):
        self.browser.open(f"{url or self.url(node)}/#/{place}")
        self.browser.live()
        return self.browser

    def place(self, name="web", **keys):
        self.cluster.apply(self.cluster.spec(name, **{"port": "auto", **keys}))
        self.cluster.wait_for(lambda: self.cluster.settled(name), f"{name} to be ready", 20, 0.02)

    def file_of(self, content):
        file = self.cluster.directory / "applied.yaml"
        file.write_text(json.dumps(content))
        return file

    def check(self, name, **keys):
        spec = {"kind": "Check", "name": name, "periodSeconds": 1, "failureThreshold": 1, **keys}
        self.cluster.muster("apply", "-f", self.file_of(spec), check=True)
        self.addCleanup(self.cluster.muster, "check", "delete", name, check=True)

    def post_alert(self, name, summary="the disk is slow", **labels):
        alert = {"labels": {"alertname": name, "severity": "warning", **labels}, "annotations": {"summary": summary}}
        address = self.cluster.nodes["n1"].address
        posted = harness.request(address, "POST", "/alertmanager/api/v2/alerts", json.dumps([alert]))
        self.assertEqual(posted.status, 200)
        over = json.dumps([{**alert, "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2020-01-02T00:00:00Z"}])
        self.addCleanup(harness.request, address, "POST", "/alertmanager/api/v2/alerts", over)

    def delete(self, name):
        self.browser.click(f'button[aria-label="Delete {name}"]')
        self.browser.type("dialog input[name=name]", name)
        self.browser.click("dialog button[type=submit]")

    def is_grey(self):
        return self.browser.run("return document.querySelector('main').classList.contains('stale')")

    def before_each_page(self, script):
        added = self.browser.cdp("Page.addScriptToEvaluateOnNewDocument", source=script)
        self.addCleanup(self.browser.cdp, "Page.removeScriptToEvaluateOnNewDocument", **added)


class Views(PageCase):
    def populate_views(self):
        """Gives every view something to show. Returns {view name: (URL fragment, expected text)}."""
        self.place(replicas=2, constraints=["role == worker"])
        self.place("talks", replicas=1, command=PRINTS_HOSTILE_OUTPUT, port=None, readiness=None, liveness=None,
                   constraints=["node == n2"])
        self.cluster.apply(self.cluster.spec("huge", resources={"cpu": "50m", "memory": "900GiB"}))
        self.post_alert("DiskSlow", node="n2")
        self.cluster.muster("silence", "add", "zone=nowhere", "--comment", "moving racks", "--for", "3m")
        self.check("refused", tcpSocket={"host": self.cluster.nodes["n1"].address, "port": 1})
        self.cluster.wait_for(lambda: self.cluster.get("/v1/checks/refused")["state"] == "failing", "the check to fail")
        since = self.cluster.last_event()
        self.cluster.kill_node("n5")
        failover = self.cluster.wait_for(
            lambda: (one := self.cluster.get("/v1/failovers")["failovers"][0])["ready"]
            and one["sequence"] > since and one, "the failover")
        talks = self.cluster.instances("talks")[0]["instance"]
        return {"overview": ("", "Node n5 failed"), "nodes": ("nodes", "failed"),
                "node": (f"nodes/n2?log={talks}&values=load1&since=15m", "the last line"),
                "workloads": ("workloads", "unplaceable"), "workload": ("workloads/web", "replaces instance"),
                "unplaceable": ("workloads/huge", "Cannot be placed"), "events": ("events", "node-failed"),
                "alerts": ("alerts", "moving racks"), "failed-node": ("nodes/n5", "Ready at"),
                "services": ("services", "web.service"), "service": ("services/web", "Endpoints"),
                "checks": ("checks", "failing"), "check": ("checks/refused", "Time taken"),
                "search": ("search?q=e", "service"),
                "failovers": (f"failovers?open={failover['sequence']}", "last heard")}

    def test_every_view_is_accessible_in_both_themes_and_at_all_widths(self):
        views = self.populate_views()
        browser = self.open()
        earlier = len(browser.asked())
        self.addCleanup(browser.scheme, "light")
        for name, (place, words) in views.items():
            browser.go(f"#/{place}")
            browser.shows(words)
            browser.wait(lambda: "Loading…" not in browser.text("main"), "all of it")
            for scheme, width in (("light", 1280), ("dark", 390)):
                with self.subTest(view=name, scheme=scheme):
                    browser.scheme(scheme)
                    browser.size(width)
                    browser.picture(self.cluster.binary, f"{name}-{width}")
                    self.assertEqual(browser.barriers(), [])
            browser.size(320)
            browser.drawn()
            self.assertLessEqual(browser.run("return document.documentElement.scrollWidth"), 320, name)
            self.assertEqual(browser.run("return document.getAnimations().length"), 0)
        self.assertEqual([one["url"] for one in browser.asked()[earlier:] if not one["url"].startswith(self.url())], [])
        self.assertEqual(browser.driver.get_cookies(), [])

    def test_the_overview_lists_problems_first_and_filters_are_in_the_url(self):
        self.populate_views()
        browser = self.open()
        self.assertEqual(browser.texts("#wrong .state")[:2], ["No node can run huge", "Node n5 failed"])
        self.assertIn("n5 failed", browser.texts(".chip"))
        browser.click('nav a[href="#/nodes"]')
        browser.shows("Memory used / reserved")
        self.assertEqual(browser.texts("#nodes tbody td:first-child"), ["n5", "n1", "n2", "n3", "n4"])
        browser.type("input[name=q]", "worker")
        browser.use("select[name=state]", lambda element: element.send_keys("alive"))
        browser.shows("1 of 5")
        link = browser.driver.current_url
        self.assertTrue(link.endswith("#/nodes?q=worker&state=alive"), link)
        browser.open(link)
        browser.wait(lambda: browser.texts("#nodes tbody td:first-child") == ["n4"], "the same by the link")
        browser.go("#/events?kind=node-failed&q=n5")
        browser.wait(lambda: set(browser.texts("tbody td:nth-child(2)")) == {"node-failed"}, "only those events")
        browser.go("#/workloads/huge")
        browser.shows("memory", "main ul")
        browser.go("#/nodes/n5")
        browser.shows("n5 stores this data, but is not connected")
        for place, words in (("nodes/none", "No node with this name"), ("workloads/%zz", "No workload with this name"),
                             ("constructor", "No such view")):
            browser.go(f"#/{place}")
            browser.shows(words)

    def test_untrusted_text_is_escaped_and_truncated(self):
        place = self.populate_views()["node"][0]
        self.post_alert("Hostile", HOSTILE + "b" * 2000, note=HOSTILE.strip("\x07"))
        browser = self.open(place)
        browser.shows("the last line", "#log")
        lines = browser.texts("#log div div")
        self.assertEqual(lines[0], "<script>document.title=1</script> red \\u202ex \\u0007")
        self.assertEqual(lines[1], "a" * 2000 + "…")
        browser.go("#/alerts?q=hostile")
        browser.shows('<img src=x onerror="document.title=1"> \\u202etxt.exe \\u0007bbb')
        self.assertLess(len(browser.text("#alerts tbody")), 800)
        self.assertEqual((browser.texts("main img, main script"), browser.driver.title == "1"), ([], False))

    def test_a_plot_has_a_gap_for_missing_data_and_links_to_a_table(self):
        def measured():
            return self.cluster.get("/v1/history?series=load1&since=15m", "n5")["series"][0]["mean"]
        self.cluster.wait_for(lambda: measured()[-2] is not None, "a measurement")
        self.cluster.stop("n5")
        stopped = self.cluster.get("/v1/history?series=load1", "n4")["now_ms"]
        self.cluster.wait_for(lambda: self.cluster.get("/v1/history?series=load1", "n4")["now_ms"] > stopped + 4000,
                              "a gap")
        self.cluster.start("n5").wait_whole()
        self.cluster.wait_for(lambda: measured()[-2] is not None, "a measurement after it")
        browser = self.open("nodes/n5?since=15m")
        browser.click('a[aria-label="Table of Load"]')
        browser.shows("no data", "#values")
        line, band = browser.run("return ['.line', '.band'].map(kind => document.querySelector("
                                 "`svg[aria-label^=Load] ${kind}`).getAttribute('d'))")
        self.assertGreaterEqual(line.count("M"), 2)
        self.assertEqual(band.count("z"), line.count("M"))

    def test_the_keyboard_reaches_a_node_and_the_focus_survives_updates(self):
        browser = self.open("nodes")
        for _ in range(30):
            browser.press(Keys.TAB)
            if browser.run("return document.activeElement.textContent") == "n5":
                break
        self.cluster.kill_node("n5")
        browser.wait(lambda: browser.texts("tbody td:first-child")[0] == "n5", "n5 to come first")
        browser.press(Keys.ENTER)
        browser.wait(lambda: browser.text("h1") == "n5", "its view")

    def test_colour_theme_and_time_zone_can_be_switched_and_are_remembered(self):
        self.browser.cdp("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
        self.addCleanup(self.browser.cdp, "Emulation.setTimezoneOverride", timezoneId="")
        browser = self.open("events", "n3")
        background = "return getComputedStyle(document.body).backgroundColor"
        light = browser.run(background)
        browser.shows(" UTC+05:30", "time")
        browser.use("select[aria-label=Theme]", lambda element: element.send_keys("Dark"))
        browser.use("select[aria-label='Time zone']", lambda element: element.send_keys("UTC"))
        self.open("events", "n3")
        self.assertNotEqual(browser.run(background), light)
        shown, meant = browser.run("const one = document.querySelector('time'); return [one.innerText, one.dateTime]")
        self.assertEqual(shown, meant.replace("T", " ").replace("Z", " UTC"))
        browser.run("localStorage.clear()")


class Trouble(PageCase):
    def test_a_node_is_killed_and_comes_back(self):
        self.place(replicas=2, constraints=["role == worker"])
        browser = self.open()
        self.cluster.kill_node("n5")
        browser.shows("n5 failed", ".chip")
        browser.go("#/failovers")
        browser.shows("1 instance ready after", ".failover:first-of-type")
        self.assertEqual([step.rsplit(" +")[0] for step in browser.texts(".failover:first-of-type li")],
                         ["last heard", "suspected", "failed", "placed", "started", "ready"])
        browser.go("#/")
        self.cluster.start("n5")
        browser.shows("n5 alive", ".chip")

    def test_the_ui_follows_the_new_coordinator_after_the_old_one_is_killed(self):
        first = self.cluster.coordinator()
        browser = self.open()
        browser.shows(f"from {first}", "#whose")
        self.cluster.kill_node(first)
        browser.shows(f"{first} failed", ".chip")
        browser.shows(f"from {self.cluster.coordinator()}, live.", "#whose")
        browser.go("#/failovers")
        browser.shows("elected", ".failover:first-of-type")

    def test_without_a_quorum_the_last_state_is_greyed_out_and_shows_its_time(self):
        self.place(replicas=1)
        browser = self.open()
        self.cluster.kill_node("n2", "n3")
        browser.shows("n4 receives no cluster updates", "#stale")
        self.assertRegex(browser.text("#stale"), r"last known state, from 20\d\d-\d\d-\d\d \d\d:\d\d:\d\d UTC")
        self.assertEqual((self.is_grey(), len(browser.texts(".chip"))), (True, 5))
        self.assertEqual(browser.texts("main button:enabled"), [])
        browser.picture(self.cluster.binary, "stale-1280")
        self.assertEqual(browser.barriers(), [])
        browser.go("#/nodes/n4")  # a node that is cut off still shows its own data
        browser.shows("CPU usage")
        browser.open(self.url("n1"))
        browser.shows("n1 reaches no other master", "#wrong", 30)
        browser.go("#/workloads/web")
        browser.shows("placed", "#steps")
        self.cluster.start()
        browser.live()
        self.assertFalse(self.is_grey())

    def test_an_agent_that_restarts_without_a_coordinator_does_not_clear_the_last_state(self):
        browser = self.open()
        self.cluster.kill_node("n2", "n3", "n4")
        browser.shows("No connection", "#broken")
        self.assertTrue(self.is_grey())
        self.cluster.start("n4")
        browser.shows("has restarted", "#broken")
        self.assertEqual(len(browser.texts(".chip")), 5)
        self.cluster.start()
        self.cluster.wait_whole()
        self.place(replicas=1)
        browser.shows("web ready 1/1", "#workloads")
        self.assertEqual((browser.texts("#notices p"), len(browser.texts(".chip"))), ([], 5))

    def test_after_an_upgrade_the_ui_offers_to_reload(self):
        browser = self.open()
        version = self.cluster.status("n4")["version"].encode()
        newer = self.cluster.directory / "newer" / "muster"
        newer.parent.mkdir()
        newer.write_bytes(pathlib.Path(self.cluster.binary).read_bytes().replace(version[:4], b"9" + version[1:4]))
        newer.chmod(0o755)
        self.cluster.stop("n4")
        self.addCleanup(self.cluster.stop, "n4")
        usual, self.cluster.binary = self.cluster.binary, newer
        self.cluster.start("n4")
        self.cluster.binary = usual
        browser.shows("runs version 9.", "#upgraded")
        browser.click("#upgraded button")
        browser.lacks("#upgraded")
        browser.live()

    def test_a_clock_that_is_a_day_off_does_not_affect_displayed_ages(self):
        self.before_each_page("const real = Date.now; Date.now = () => real() + 86400000")
        self.place(replicas=1)
        browser = self.open("workloads/web")
        browser.shows("24 hours apart", "#clock")
        browser.shows("ready", "#copies")
        self.assertRegex(browser.text("#copies time"), r"^\d\d?s$")

    def test_behind_a_proxy_that_buffers_the_stream_the_ui_warns_and_polls(self):
        with contextlib.closing(Proxy(self.cluster.nodes["n4"].address)) as proxy:
            proxy.holds = True
            browser = self.open(url=proxy.url)
            browser.shows("buffers the live stream", "#polled")
            self.cluster.kill_node("n5")
            browser.shows("n5 failed", ".chip")

    def test_after_a_suspend_the_ui_is_greyed_out_until_it_has_caught_up(self):
        self.before_each_page("const real = Date.now; window.slept = 0; Date.now = () => real() + slept")
        with contextlib.closing(Proxy(self.cluster.nodes["n4"].address)) as proxy:
            browser = self.open(url=proxy.url)
            proxy.swallows = True
            browser.run("slept = 20000")
            browser.shows("was asleep", "#broken", 3)
            self.assertTrue(self.is_grey())
            self.cluster.kill_node("n5")
            proxy.swallows = False
            browser.shows("n5 failed", ".chip", 30)
            browser.live()

    def test_an_agent_that_hangs_is_noticed(self):
        browser = self.open()
        agent = self.cluster.nodes["n4"].agent
        agent.send_signal(signal.SIGSTOP)
        self.addCleanup(agent.send_signal, signal.SIGCONT)
        browser.shows("No connection", "#broken")
        agent.send_signal(signal.SIGCONT)
        browser.live()

    def test_twenty_tabs_work_and_a_hidden_one_catches_up(self):
        browser = self.open()
        first = browser.driver.current_window_handle
        for _ in range(19):
            browser.driver.switch_to.new_window("tab")
            self.open()
        self.cluster.kill_node("n5")
        browser.shows("n5 failed", ".chip")
        for tab in set(browser.driver.window_handles) - {first, browser.driver.current_window_handle}:
            browser.cdp("Target.closeTarget", targetId=tab)
        browser.driver.close()
        browser.driver.switch_to.window(first)
        browser.shows("n5 failed", ".chip")
        browser.live()

    def test_without_javascript_a_notice_is_shown(self):
        self.browser.cdp("Emulation.setScriptExecutionDisabled", value=True)
        self.addCleanup(self.browser.cdp, "Emulation.setScriptExecutionDisabled", value=False)
        self.browser.open(self.url())
        self.browser.shows("The web UI needs JavaScript")


class Actions(PageCase):
    def do(self, label, **fields):
        """Performs an action. Returns the arguments of the equivalent command that the dialog shows."""
        browser = self.browser
        browser.click(f'button[aria-label^="{label}"]')
        for name, value in fields.items():
            browser.type(f"dialog input[name={name}]", value)
        command = shlex.split(browser.run("return document.querySelector('dialog code').textContent"))
        earlier = len(browser.asked())
        browser.click("dialog button[type=submit]")
        browser.lacks("dialog")
        browser.shows("Done: ", "#outcome")
        change, = [one for one in browser.asked()[earlier:] if one["method"] != "GET"]
        self.assertRegex(change["headers"]["Muster-Request-Id"], r"^page-[0-9a-f]{32}$")
        browser.click("#outcome button")
        self.assertEqual(command[0], "muster")
        return command[1:]

    def test_an_alert_is_acknowledged_and_silenced_as_the_command_would(self):
        self.post_alert("Odd", path="""/it's a "dir", *""")
        browser = self.open("alerts?q=odd")
        command = self.do("Acknowledge Odd", comment="I'm on it")
        browser.shows("acknowledged by local: I'm on it")
        self.assertEqual(self.cluster.muster(*command).returncode, 0)
        command = self.do("Silence Odd", duration="5m", comment="odd")
        browser.shows("silenced by local: odd")
        self.assertEqual(self.cluster.muster(*command).returncode, 0)
        made = [one for one in self.cluster.get("/v1/silences")["silences"] if one["comment"] == "odd"]
        self.assertEqual([(one["matchers"], one["ends_ms"] - one["starts_ms"]) for one in made],
                         2 * [(made[0]["matchers"], 300_000)])

    def test_the_dialog_shows_why_an_action_was_refused(self):
        self.post_alert("Refused")
        browser = self.open("alerts")
        browser.click('button[aria-label^="Silence Refused"]')
        browser.type("dialog input[name=duration]", "soon")
        browser.click("dialog button[type=submit]")
        browser.shows("Failed: ", "dialog")
        browser.picture(self.cluster.binary, "question-1280")
        self.assertEqual(browser.barriers(), [])
        browser.press(Keys.ESCAPE)
        browser.lacks("dialog")

    def test_a_workload_is_deleted_only_after_its_name_is_typed(self):
        self.place(replicas=1)
        browser = self.open("workloads/web")
        browser.click('button[aria-label="Delete web"]')
        browser.press("we", Keys.ENTER)
        self.assertEqual(browser.texts("dialog button:enabled"), ["Cancel"])
        browser.press(Keys.ESCAPE)
        browser.lacks("dialog")
        self.assertTrue(self.cluster.settled("web"))
        self.assertEqual(self.do("Delete web", name="web"), ["delete", "web"])
        browser.shows("No workload with this name")
        self.assertEqual(self.cluster.processes("web"), [])

    def test_the_coordinator_hands_over(self):
        successor = next(node.name for node in self.cluster.masters() if node.name != self.cluster.coordinator())
        browser = self.open("nodes")
        self.assertEqual(self.do(f"Hand over to {successor}"), ["masters", "transfer", successor])
        browser.shows(f"Coordinator {successor}")

    def test_no_other_notice_moves_the_button_of_an_action_result(self):
        self.place(replicas=1)
        browser = self.open("workloads/web")
        self.delete("web")
        browser.shows("Done: ", "#outcome")
        top = "return document.querySelector('#outcome button').getBoundingClientRect().top"
        before = browser.run(top)
        self.cluster.kill_node("n4")
        browser.shows("No connection", "#broken")
        self.assertEqual(browser.run(top), before)

    def test_a_read_only_ui_offers_no_actions(self):
        self.place(replicas=1)
        self.post_alert("Offered")
        browser = self.open(node="n5")
        browser.shows("the disk is slow")
        self.assertEqual(browser.texts("main button"), [])
        browser.go("#/workloads/web")
        self.assertEqual(browser.texts("main button"), [])

    def test_a_page_of_another_origin_can_neither_make_changes_nor_frame_the_ui(self):
        class Other(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b"<!doctype html><title>a workload's page</title>")

            def log_message(self, *_):
                pass
        self.place(replicas=1)
        revision = self.cluster.workload("web")["revision"]
        with http.server.ThreadingHTTPServer((self.cluster.nodes["n4"].address, 0), Other) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            self.addCleanup(server.shutdown)
            self.browser.open("http://%s:%d/" % server.server_address)
            self.browser.driver.execute_async_script("""
                const [agent, done] = arguments, frame = document.createElement("iframe");
                frame.src = agent;
                Promise.allSettled([
                    fetch(`${agent}/v1/workloads/web/restart`, {method: "POST", mode: "no-cors"}),
                    fetch(`${agent}/v1/workloads/web`, {method: "DELETE"}),
                    new Promise(loaded => { frame.onload = loaded; document.body.append(frame); })]).then(done)""",
                                                     self.url())
        self.assertIn("frame-ancestors", "".join(self.browser.complaints()))
        self.assertIn('/v1/workloads/web/restart', (self.cluster.nodes["n4"].data / "audit.log").read_text())
        self.assertEqual((self.cluster.workload("web")["revision"], self.cluster.settled("web")), (revision, True))
