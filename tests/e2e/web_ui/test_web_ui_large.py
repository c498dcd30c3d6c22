"""Tests that the web UI shows 5,000 fake nodes with few of them in the DOM. The benchmarks measure the speed."""
import unittest

import jsonschema
import yaml
from selenium import webdriver

import cluster as harness
from browser import Browser
from fake_cluster import MadeUpCluster, first_rows

NODES = 5000
ROWS = "#nodes tbody tr[aria-rowindex]"
# Returns the colour class of the node mark at each of the given positions in zone b.
TONES_AT = """const paths = [...document.querySelectorAll(".zone:nth-child(2) path")];
const columns = paths[0].ownerSVGElement.viewBox.baseVal.width / 12;
return arguments[0].map((i) => new DOMPoint(i % columns * 12 + 6, Math.floor(i / columns) * 12 + 6))
  .map((at) => paths.filter((path) => path.isPointInStroke(at)).map((path) => path.classList[0]).join());"""


class Large(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.cluster = self.enterContext(MadeUpCluster(NODES))
        for name in ("n4001", "n11"):
            self.cluster.turn(name, "failed")

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])
        self.browser.driver.get("about:blank")

    def open(self, place):
        self.browser.size(1280)
        self.browser.open(f"{self.cluster.url}/#/{place}")
        self.browser.live()
        return self.browser

    def names(self):
        return self.browser.texts(f"{ROWS} td:first-child")

    def attribute(self, selector, name):
        return self.browser.run(f"return document.querySelector(arguments[0]).getAttribute('{name}')", selector)

    def screenshot(self, name):
        """Tests accessibility and saves screenshots.

        Does not use Browser.picture(), which enlarges the window and so makes the UI draw more rows.
        """
        folder = harness.binary("muster", "MUSTER_BINARY").parent / "screenshots"
        folder.mkdir(exist_ok=True)
        self.assertEqual(self.browser.barriers(), [])
        for width in (390, 1280):
            self.browser.size(width)
            self.browser.drawn()
            self.browser.driver.save_screenshot(str(folder / f"large-{name}-{width}.png"))

    def test_the_fake_cluster_matches_the_api_schema(self):
        self.cluster.rows = first_rows(20)
        self.cluster.sequence = len(self.cluster.rows["events"])
        self.cluster.turn("n9", "failed")
        components = yaml.load((harness.ROOT / "docs/openapi.yaml").read_text(), yaml.CSafeLoader)["components"]
        validator = jsonschema.Draft202012Validator({**components["schemas"]["Live"], "components": components})
        self.assertEqual([one.message for one in validator.iter_errors({"now_ms": 1, "rows": self.cluster.rows})], [])

    def test_a_list_draws_the_visible_rows_in_order_and_scrolls_to_its_end(self):
        browser = self.open("nodes")
        browser.wait(lambda: len(self.names()) >= 13, "the rows in sight")  # the rows are drawn over several frames
        self.assertEqual(self.names()[:13], ["n11", "n4001", *[f"n{i}" for i in range(1, 11)], "n12"])
        self.assertLess(len(self.names()), 50)
        self.assertEqual(self.attribute("#nodes", "aria-rowcount"), str(NODES + 1))
        self.screenshot("nodes")
        self.cluster.turn("n11", "alive")
        browser.wait(lambda: self.names()[:13] == ["n4001", *[f"n{i}" for i in range(1, 13)]], "n11 to be in its place")
        browser.run("scrollTo(0, document.documentElement.scrollHeight)")
        browser.wait(lambda: self.names()[-1] == f"n{NODES}", "the last node")
        self.assertLess(len(self.names()), 50)
        self.assertEqual(self.attribute(f"{ROWS}:last-child", "aria-rowindex"), str(NODES + 1))
        box = browser.run("return document.querySelector(arguments[0]).getBoundingClientRect()", f"{ROWS}:last-child")
        self.assertTrue(0 < box["top"] < box["bottom"] <= 800, box)

    def test_all_rows_are_drawn_on_request(self):
        browser = self.open("nodes")
        browser.shows(f"Show all {NODES}", "main p")
        browser.click('main a[href*="all=nodes"]')
        count = f"return document.querySelectorAll('{ROWS}').length"
        browser.wait(lambda: browser.run(count) == NODES, "all rows", 60)

    def test_a_paused_list_shows_no_node_as_healthy(self):
        browser = self.open("nodes")
        browser.shows("alive", "#nodes .good")
        # The UI caches a row's cells for one second. Pause right after they are drawn, to test that pausing itself
        # invalidates that cache.
        browser.run("""const list = document.getElementById("nodes");
            new MutationObserver((_, observer) => {
              if (!list.querySelector("[aria-rowindex='3']")?.textContent.startsWith("n12")) return;
              observer.disconnect();
              document.getElementById("pause").click();
            }).observe(list, {subtree: true, childList: true, attributes: true});""")
        self.cluster.turn("n12", "failed")
        browser.shows("Paused", "#notices")
        browser.lacks("#nodes .good")

    def test_each_node_has_a_mark_that_shows_its_state_and_links_to_it(self):
        browser = self.open("")
        places = [0, 1, 2, 3, 1666, 1667]  # zone b has 1,667 nodes
        self.assertEqual(browser.run(TONES_AT, places), ["bad", "bad", "good", "good", "good", ""])
        self.cluster.turn("n200", "failed")
        browser.shows("3 nodes failed", "#wrong")
        self.assertEqual(browser.run(TONES_AT, places), ["bad", "bad", "bad", "good", "good", ""])
        self.screenshot("overview")
        browser.run("document.querySelector('.zone:nth-child(2)').scrollIntoView()")
        box = browser.run("return document.querySelector('.zone:nth-child(2) svg').getBoundingClientRect()")
        clicks = webdriver.ActionChains(browser.driver, duration=0)
        clicks.w3c_actions.pointer_action.move_to_location(int(box["left"] + 18), int(box["top"] + 6)).click()
        clicks.perform()
        browser.wait(lambda: browser.texts("h1") == ["n200"], "the node of the second mark")
        browser.shows("failed", "main dl")


if __name__ == "__main__":
    unittest.main()
