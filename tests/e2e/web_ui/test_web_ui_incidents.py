"""Stages incidents and tests that the overview shows the cause without scrolling, on a desktop and on a phone."""
import json
import pathlib
import shutil
import subprocess
import unittest

import cluster as harness
import lan
from browser import Browser
from receiver import Receiver
from web_ui.test_web_ui import HOSTILE, NO_PROBES, PageCase

SCREENS = ((1280, 720), (390, 664))  # a laptop, and a phone without its browser's toolbars
# Returns the text of the problem list that is fully visible in the window.
FIRST_SCREEN = """const walker = document.createTreeWalker(document.querySelector("#wrong"), NodeFilter.SHOW_TEXT);
let seen = "";
while (walker.nextNode()) {
  const range = document.createRange();
  range.selectNode(walker.currentNode);
  const box = range.getBoundingClientRect();
  if (box.height && box.top >= 0 && box.bottom <= innerHeight && box.right <= innerWidth) seen += range;
}
return seen;"""


def assert_first_screen(case, name, *causes):
    browser = case.browser
    folder = pathlib.Path(case.cluster.binary).parent / "screenshots"
    folder.mkdir(exist_ok=True)
    case.addCleanup(browser.scheme, "light")
    for width, height in SCREENS:
        browser.size(width, height)
        for scheme in ("light", "dark"):
            browser.scheme(scheme)
            browser.drawn()
            browser.wait(lambda: all(cause in browser.run(FIRST_SCREEN) for cause in causes),
                         f"{causes} on the first screen at {width} pixels", 60)
            browser.driver.save_screenshot(str(folder / f"incident-{name}-{width}-{scheme}.png"))
            if (width, scheme) in ((1280, "light"), (390, "dark")):
                case.assertEqual(browser.barriers(), [])


def entries(browser, words):
    return [text for text in browser.texts("#wrong > li") if words in text]


class Incidents(PageCase):
    def apply(self, name, script, **keys):
        self.cluster.apply(self.cluster.spec(name, replicas=1, command=["/bin/sh", "-c", script], **NO_PROBES, **keys))

    def test_crash_loop(self):
        self.apply("billing", "echo starting; echo 'FATAL: connect to db.internal: refused' >&2; sleep 0.3; exit 3",
                   constraints=["node == n4"])
        browser = self.open()
        assert_first_screen(self, "crash-loop", "billing keeps crashing", "exit 3", "FATAL: connect to db")
        browser.shows("Acknowledge", "#wrong")  # the alert is part of the same entry as the problem
        browser.wait(lambda: [(one.count("FATAL"), "Restart" in one) for one in entries(browser, "billing")] ==
                     [(1, True)], "one entry that has the message once")
        browser.click("#wrong h2 a")
        browser.shows("FATAL", "#log")
        browser.shows("times since", "#steps")
        # From the sixth crash on, the masters store only the latest crash, which has its own row.
        self.assertEqual(len([row for row in browser.texts("#steps tr")
                              if "instance-backoff" in row and "the latest of" not in row]), 1)

    def test_dead_node(self):
        self.place("on-n4", replicas=1, constraints=["node == n4"])  # proves that n4 already accepts instances
        self.place("pinned", replicas=1, constraints=["node == n5"])
        self.place(replicas=1, constraints=["role == worker"], affinity=["node == n5"])
        browser = self.open()
        self.cluster.kill_node("n5")
        assert_first_screen(self, "dead-node", "Node n5 failed", "get no answer", "web to n4",
                            "pinned: 0 of 1 ready, no other node can run it")
        self.assertEqual(len(entries(browser, "pinned")), 1)

    def test_dead_master(self):
        browser = self.open()
        self.cluster.kill_node("n3")
        browser.shows("2 of 3 masters alive, and a quorum is 2", "#wrong", 60)
        self.assertNotIn("forget", browser.text("#wrong"))

    def test_a_program_that_is_missing_or_given_up_is_not_called_crashing(self):
        self.cluster.apply("{name: absent, command: [/opt/none], constraints: [node == n4]}")
        self.apply("spent", "exit 1", restart={"initialDelay": "100ms", "attempts": 1})
        browser = self.open()
        browser.shows("absent cannot start", "#wrong h2", 60)
        browser.shows("there is no command /opt/none", "#wrong", 60)
        browser.shows("spent failed and is not restarted", "#wrong h2", 60)

    def test_a_group_that_cannot_promote_has_no_active_instance(self):
        self.cluster.apply("{name: db, command: [/bin/sleep, 1h], group: {promote: [/bin/false], demote: [/bin/true]}}")
        browser = self.open()
        browser.wait(lambda: any("promote failed" in one for one in entries(browser, "No instance of db is active")),
                     "the cause", 60)

    def test_a_check_on_every_node_shows_how_many_nodes_fail_and_links_to_their_alerts(self):
        self.check("mounts", exec={"command": ["/bin/sh", "-c", "exit 2"]}, on="every node", periodSeconds=5)
        browser = self.open()
        browser.shows("On 5 nodes", "#wrong", 60)
        browser.shows("Show 5 alerts", "#wrong", 60)
        browser.click('#wrong a[href="#/alerts?q=CheckFailed+mounts"]')
        browser.wait(lambda: browser.texts("#alerts button").count("Silence") == 5, "a button for each")

    def test_failed_rollout(self):
        update = {"minReady": "100ms", "deadline": "3s", "onFailure": "pause"}
        self.place("search", replicas=2, update=update, liveness={"httpGet": {"path": "/healthz"}})
        self.cluster.apply(self.cluster.spec("search", replicas=2, port="auto", update=update, liveness=None,
                                             command=["/bin/sh", "-c", "echo 'index 7 is corrupt'; exec sleep 600"]))
        browser = self.open()
        assert_first_screen(self, "failed-rollout", "The rollout of search failed", "refused", "index 7 is corrupt",
                            "Roll back")
        self.assertEqual(browser.texts("#workloads .state.good"), [])
        browser.size(1280)
        browser.click("#wrong h2 a")
        browser.shows("0 of 2 updated and healthy", "#progress")
        browser.shows('+ command: ["/bin/sh","-c","echo', "#difference")
        self.assertIn("- liveness.httpGet.path: /healthz", browser.texts("#difference del"))
        self.assertNotIn("resources", browser.text("#difference"))
        browser.picture(self.cluster.binary, "rollout-1280")

    def test_lost_quorum(self):
        self.place(replicas=1, constraints=["node == n4"])
        browser = self.open()
        # Waits until n4 knows the workload and its service. n4 learns of them shortly after the coordinator does, and
        # cannot learn of them once the quorum is lost.
        browser.shows("web ready", "#workloads")
        self.cluster.wait_for(lambda: self.cluster.get("/v1/services/web", "n4")["ready"] == 1, "n4 to list it")
        self.cluster.kill_node("n2", "n3")
        assert_first_screen(self, "lost-quorum", "n4 reaches no quorum", "n4 reaches 1 of 3 masters", "n2: no answer")
        browser.shows("reaches no quorum", "#wrong > .loud:first-child")
        browser.wait(lambda: browser.texts("main .state.good") == ["alive"], "only n1, which n4 itself reaches")
        browser.shows("Coordinator none", "main dl")
        self.assertEqual(browser.run("return document.querySelector('section .scrolls').clientTop"), 0)  # no border
        for view in ("nodes", "workloads", "services"):
            browser.go(f"#/{view}")
            browser.shows("reaches no quorum", "#notices .loud")
            browser.shows("was ")
            self.assertEqual(browser.texts("main .state.good"), browser.texts("#masters .state.good"))
        browser.picture(self.cluster.binary, "stale-390")

    def test_failing_check(self):
        shop = Receiver()
        self.addCleanup(shop.close)
        shop.answers["/health"] = lambda asked: asked.answer(503)
        self.check("shop", httpGet={"url": f"{shop.root}/health"}, labels={"runbook_url": "https://wiki.example/shop"})
        browser = self.open()
        assert_first_screen(self, "failing-check", "Check shop is failing", "503", "Runbook")
        self.assertEqual(len(entries(browser, "shop")), 1)

    def test_unplaceable_workload(self):
        self.cluster.apply(self.cluster.spec("huge", resources={"cpu": "50m", "memory": "900GiB"}))
        browser = self.open()
        assert_first_screen(self, "unplaceable", "No node can run huge", "memory")
        self.cluster.apply(self.cluster.spec("vast", resources={"cpu": "50m", "memory": "900GiB"}))
        browser.shows("No node can run 2 workloads", "#wrong")

    def test_failed_job(self):
        self.cluster.apply("{name: backup, command: [/bin/sh, -c, 'echo tar - no space left; exit 2'], "
                           "job: {retries: 0}}")
        self.open()
        assert_first_screen(self, "failed-job", "Job backup failed", "exit 2", "tar - no space left")

    def test_dead_receiver(self):
        pager = Receiver()
        self.addCleanup(pager.close)
        pager.answers["/alerts"] = lambda asked: asked.answer(503, b"maintenance")
        document = {"builtin_rules": False, "route": {"receiver": "pager", "group_wait": "0s", "group_interval": "1s"},
                    "receivers": [{"name": "pager", "webhook_configs": [{"url": pager.url}]}]}
        self.cluster.muster("alerts", "apply", "-f", self.file_of(document), check=True)
        self.addCleanup(harness.request, self.cluster.nodes["n1"].address, "DELETE", "/v1/alerts/document")
        self.post_alert("DiskSlow", node="n2")
        browser = self.open()
        assert_first_screen(self, "dead-receiver", "Notifications to pager fail", "HTTP 503")
        del pager.answers["/alerts"]
        browser.lacks(".loud", 90)

    def test_an_alert_shows_its_cause_and_links_to_a_runbook_only_if_it_is_a_web_url(self):
        address = self.cluster.nodes["n1"].address
        alerts = [{"labels": {"alertname": name},
                   "annotations": {"summary": name, "description": HOSTILE, "runbook_url": url}}
                  for name, url in (("Linked", "https://wiki.example/a"), ("Scripted", "javascript:document.title=1"))]
        harness.request(address, "POST", "/alertmanager/api/v2/alerts", json.dumps(alerts))
        over = [{**one, "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2020-01-02T00:00:00Z"} for one in alerts]
        self.addCleanup(harness.request, address, "POST", "/alertmanager/api/v2/alerts", json.dumps(over))
        for place in ("", "alerts"):
            browser = self.open(place)
            browser.wait(lambda: browser.text("#wrong, #alerts").count(HOSTILE.split("> ")[0]) == 2, "both")
            self.assertEqual(browser.run("return [...document.querySelectorAll('a:not([href^=\"#\"]), img')]"
                                         ".map(one => one.href)"), ["https://wiki.example/a"])


@unittest.skipUnless(lan.possible() and shutil.which("nft"), "it takes root and nftables")
class SickMachines(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = lan.Lan(1, 2, "page: {mode: full}\nalerts: {builtin_rules: false}\nhistory: {interval: 1s}\n",
                              "incident")
        cls.addClassCleanup(cls.cluster.close)
        worker = cls.cluster.nodes["n2"]
        worker.data.mkdir(exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32m,mode=755", "none", worker.data], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "-l", worker.data], check=True)
        cls.browser = Browser(names=f"EXCLUDE {lan.NETWORK}*")
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.cluster.restore()
        self.cluster.wait_for(lambda: all(one["registered"] for one in self.cluster.node_records().values()),
                              "every node to take instances", 60, 0.05)
        self.browser.open(f"http://{self.cluster.nodes['n1'].address}:{harness.HTTP}/")
        self.browser.live()

    def test_full_disk(self):
        filler = self.cluster.nodes["n2"].data / "filler"
        self.addCleanup(filler.unlink)
        with self.assertRaises(OSError), open(filler, "wb", buffering=0) as file:
            while file.write(bytes(1 << 20)):
                continue
        self.cluster.apply("{name: only, command: [/bin/sleep, 1h], exclusive: true, affinity: [node == n2]}")
        assert_first_screen(self, "full-disk", "Node n2 is unhealthy", "full")

    def test_floating_ip(self):
        self.cluster.apply(json.dumps({"name": "lb", "command": ["/bin/sleep", "1h"], "replicas": 2, "lease": "20s",
                                       "floatingAddress": {"ip": f"{lan.NETWORK}50", "interface": "eth0"},
                                       "constraints": ["node == n1"]}))
        self.browser.go("#/workloads/lb")
        self.browser.shows(f"{lan.NETWORK}50/32 on n1", "main dl", 60)
        self.browser.shows("Scale", ".title")
        self.browser.click("#pause")
        self.browser.shows(f"{lan.NETWORK}50/32 was on n1", "main dl")

    def test_blocked_port(self):
        def nft(*words):
            subprocess.run([*self.cluster.hosts["n3"].inside, "nft", *words], check=True)
        nft("table inet f { chain o { type filter hook output priority 0; tcp dport 7947 drop; }; }")
        self.addCleanup(nft, "delete table inet f")
        assert_first_screen(self, "blocked-port", "Node n3 has a blocked port", "7947", "firewall")
