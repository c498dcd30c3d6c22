"""Tests the web UI's views of single nodes, workloads, services and checks, and its search box."""
import re

from selenium import webdriver
from selenium.webdriver.common.keys import Keys

from web_ui.test_web_ui import NO_PROBES, PageCase

PERCENT = r"(< )?\d[\d.]* %"


class Details(PageCase):
    def test_nodes_show_measured_use_beside_what_is_reserved(self):
        node = self.cluster.nodes["n5"]
        machine = self.cluster.wait_for(
            lambda: (one := self.cluster.get("/v1/nodes/n5/usage")["machine"])["cpu"] is not None and one, "a reading")
        self.assertTrue(all(0 < machine[what] <= 1 for what in ("memory", "disk")), machine)
        browser = self.open("nodes?q=n5")
        row = rf"{node.address} 0 {PERCENT} / 0 % {PERCENT} / 0 % {PERCENT} .*role=worker"
        browser.wait(lambda: re.search(row, browser.text("#nodes tbody")), "three meters", 60)
        browser.go("#/nodes/n5")
        browser.shows(f" of {machine['mountpoint']}", "main dl")

    def test_a_workload_shows_its_spec_and_plots_with_values_under_the_pointer(self):
        self.place(replicas=1, service={"routes": [{"host": "shop.example", "path": "/api"}]})
        browser = self.open("workloads/web?since=15m")
        browser.shows("Routes shop.example/api", "main dl")
        browser.shows("readiness.httpGet.path: /readyz", "#spec")
        memory = "figure:has(svg[aria-label^=Memory])"
        browser.shows("iB", f"{memory} figcaption", 30)
        self.assertEqual([len(browser.texts(f"{memory} .axis.{axis} span")) for axis in "xy"], [3, 3])

        def pointed_at():  # points again on each attempt, because new output or events move the plot
            browser.use(f"{memory} svg", lambda plot: webdriver.ActionChains(browser.driver, duration=0)
                        .scroll_to_element(plot).move_to_element(plot).perform())
            browser.drawn()
            return browser.text(f"{memory}:has(.cursor) figcaption")
        self.assertRegex(browser.wait(pointed_at, "the cursor"), r"Memory \d\d:\d\d:\d\d (no data|[\d.]+ \w*B)")
        browser.picture(self.cluster.binary, "plots-1280")

    def test_a_workload_offers_only_the_actions_that_the_agent_accepts(self):
        sleeps = "command: [/bin/sleep, 1h]"
        kinds = {"restarted": (f"{sleeps}, update: {{minReady: 100ms}}", ["Restart", "Scale"]),
                 "idle": (f"{sleeps}, replicas: 0", ["Scale"]),
                 "probed": ("driver: none, port: 9, readiness: {tcpSocket: {}}", ["Scale"]),
                 "nowhere": (f"{sleeps}, on: every node, constraints: [zone == none]", []),
                 "outside": (f"external: ['{self.cluster.nodes['n1'].address}:7948']", [])}
        for name, (keys, _) in kinds.items():
            self.cluster.apply(f"{{name: {name}, {keys}}}")
        self.cluster.wait_for(lambda: self.cluster.settled("restarted"), "an instance", 30)
        self.cluster.muster("restart", "restarted", check=True)
        self.cluster.wait_for(lambda: self.cluster.workload("restarted")["rollout"]["state"] == "done", "its end", 60)
        browser = self.open()
        browser.shows("No node can run nowhere", "#wrong")
        self.assertNotRegex(browser.text("#wrong"), "Scale|0 of 0")
        for name, (_, verbs) in kinds.items():
            browser.go(f"#/workloads/{name}")
            browser.shows(f"name: {name}", "#spec")
            browser.wait(lambda: browser.texts(".title button") == [*verbs, "Delete"], f"{verbs} for {name}")
        self.assertIn("External endpoints", browser.text("main dl"))
        self.assertNotIn("stopped", browser.text(".title"))

    def test_a_workload_that_was_rolled_back_shows_the_reason(self):
        update = {"minReady": "100ms", "deadline": "3s"}
        self.place(replicas=1, update=update, command=["/bin/sleep", "600"], **NO_PROBES)
        self.cluster.apply(self.cluster.spec(replicas=1, update=update, command=["/bin/sleep", "601"], port="auto",
                                             liveness=None))  # never ready
        browser = self.open("workloads/web")
        browser.shows("A change of web was rolled back", ".problems", 60)
        browser.wait(lambda: browser.texts(".title button") == ["Restart", "Scale", "Delete"], "no second rollback")

    def test_a_job_shows_its_schedule(self):
        self.cluster.apply("{name: backup, command: [/bin/true], job: {schedule: '0 3 1 1 *'}}")
        browser = self.open("workloads/backup")
        browser.shows("Schedule 0 3 1 1 * UTC", "main dl")
        browser.shows("Next run: ")

    def test_output_search_includes_lines_that_are_not_displayed(self):
        self.place(replicas=1, command=["/bin/sh", "-c", "echo '<b>Early</b> (x'; seq 900; exec sleep 600"],
                   **NO_PROBES)
        browser = self.open("workloads/web")
        browser.shows("900", "#log")
        self.assertNotIn("Early", browser.text("#log"))
        browser.type("input[name=find]", "early</b> (")
        browser.shows("1 of the last 901 lines matches.")
        self.assertEqual((browser.texts("#log div div"), browser.texts("#log mark")),
                         (["<b>Early</b> (x"], ["Early</b> ("]))

    def test_a_service_shows_its_endpoints_and_routes(self):
        self.place(replicas=2, constraints=["role == worker"], service={"routes": [{"host": "shop.example"}]})
        browser = self.open("services")
        browser.shows("web ready 2/2", "#services")
        browser.click("#services a")
        browser.shows("shop.example/")
        for one in self.cluster.instances("web"):
            browser.shows(f"{one['address']}:{one['port']} ready {one['node']} web", "#endpoints")

    def test_a_check_shows_its_uptime_and_the_results_of_each_node(self):
        self.place(replicas=1)
        web, = self.cluster.instances("web")
        self.check("shop", tcpSocket={"host": web["address"], "port": web["port"]})
        browser = self.open("checks")
        browser.shows("shop passing", "#checks")
        self.cluster.remove("web")
        browser.shows("shop failing", "#checks")
        self.assertEqual(len(browser.texts(".uptime span")), 31)
        self.assertGreaterEqual(len(browser.texts(".uptime .off")), 29)
        browser.click("#checks a")
        browser.wait(lambda: browser.text("#results").count("refused") == 3, "three nodes to say why")
        self.assertIn("Quorum 2 of 3 nodes", browser.text("main dl"))
        self.assertEqual(len(browser.texts("#results .runs")), 3)
        browser.wait(lambda: browser.texts("figure"), "the plot of its latency")
        browser.picture(self.cluster.binary, "check-1280")

    def test_one_search_box_finds_nodes_workloads_services_and_checks(self):
        self.place("n4-shop", replicas=1)
        self.check("n4-ping", tcpSocket={"host": self.cluster.nodes["n4"].address, "port": 7948})
        self.cluster.wait_for(lambda: self.cluster.get("/v1/services", "n4")["services"], "n4 to know the service", 30)
        browser = self.open("events")
        browser.click("#search")
        browser.press("n4")
        browser.wait(lambda: browser.texts("#results td:nth-child(2)") == ["node", "workload", "service", "check"],
                     "one of each kind")
        browser.press("-pi")
        browser.wait(lambda: browser.texts("#results a") == ["n4-ping"], "the check alone")
        browser.press(Keys.ENTER)
        browser.wait(lambda: browser.text("h1") == "n4-ping", "its view")
        self.assertEqual(browser.run("return search.value"), "")
