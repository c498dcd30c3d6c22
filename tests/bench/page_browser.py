"""Measures what the web UI costs a browser, against netdata and with thousands of nodes.

Also measures how soon a change is shown.
"""
import contextlib
import json
import statistics
import time

import cluster as harness
from browser import Browser, chromium
from fake_cluster import MadeUpCluster, changing
from page import busy, five_agents
from page_netdata import netdata
from system import Load

FIRST_SECONDS = 8
FRAME_MS = 1000 / 60
WATCH = 5.0  # seconds of changes in each trial
VIEWS = {"overview": ("", ".marks"), "nodes": ("nodes", "#nodes"), "workloads": ("workloads", "#workloads")}
# The element that shows that a page has loaded: a node's mark in muster, and the first plot in netdata.
LOADED_SELECTORS = {"page": ".chip", "netdata": ".netdata-container-with-legend canvas"}
# The targets: the highest ratio of muster's figure to netdata's.
AIMS = {"bytes": 1 / 25, "first paint": 1, "main thread": 1 / 5, "heap": 1 / 3}

# A message that is posted during a frame arrives after the frame's style, layout and paint are done.
AFTER_FRAME = """const afterFrame = (then) => {
  const channel = new MessageChannel();
  channel.port1.onmessage = then;
  channel.port2.postMessage(0);
};"""
RECORD_LOAD_TIME = """const looks = setInterval(() => {
  if (!document.querySelector(%s)) return;
  window.stood = performance.now();
  clearInterval(looks);
}, 20);"""
# A change has arrived when the page reads it from the stream. It is drawn by the next frame that alters <main>.
TIMES = AFTER_FRAME + """
const seen = window.seen = {frames: [], tasks: []};
new PerformanceObserver((list) => seen.tasks.push(...list.getEntries().map((one) => one.duration)))
  .observe({type: "longtask", buffered: true});
const arrived = [], read = ReadableStreamDefaultReader.prototype.read, decoder = new TextDecoder();
ReadableStreamDefaultReader.prototype.read = async function () {
  const part = await read.call(this), at = performance.now();
  const words = part.value?.length < 65536 ? decoder.decode(part.value) : ""; // more is the first state
  for (const _ of words.matchAll(/^event: change/gm)) arrived.push(at);
  return part;
};
addEventListener("DOMContentLoaded", () => new MutationObserver(() => {
  const drawn = arrived.splice(0);
  afterFrame(() => seen.frames.push(...drawn.map((at) => performance.now() - at)));
}).observe(document.querySelector("main"), {subtree: true, childList: true, attributes: true, characterData: true}));"""
# Scrolls to the bottom in 120 frames, whatever the page's length. In a long list, each frame shows different rows.
SCROLL = """const done = arguments[0];
let frame = 0;
(function step() {
  scrollTo(0, document.documentElement.scrollHeight * ++frame / 120);
  requestAnimationFrame(frame < 120 ? step : done);
})();"""
RECORD_FAILURE_TIME = AFTER_FRAME + """
window.marked = 0;
const watcher = new MutationObserver(() => {
  if (!document.querySelector('.chip.bad[href="#/nodes/n5"]')) return;
  watcher.disconnect();
  afterFrame(() => (window.marked = Date.now()));
});
watcher.observe(document.querySelector("main"), {subtree: true, childList: true, attributes: true});"""


def is_machine_idle():
    """Returns True if CPU use was below 10 % for half a second. Chromium uses two full cores while it starts."""
    load = Load()
    harness.pause(0.5)  # the measurement period
    return load.percent() < 10


class Bench(Browser):
    """A browser for benchmarks. Only with `logs` does Chromium log each request, which costs time and memory."""

    def __init__(self, logs=False):
        self.driver = chromium("--window-size=1280,800", logs=logs)
        harness.wait_for(is_machine_idle, "Chromium to have started, on a machine that does nothing else", 60)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    @contextlib.contextmanager
    def cold(self, url, script=""):
        """Opens the URL in a new tab, with an empty cache and storage. `script` runs before the page's scripts."""
        first = self.driver.current_window_handle
        self.driver.switch_to.new_window("tab")
        self.size(1280)
        self.cdp("Network.clearBrowserCache")
        self.cdp("Storage.clearDataForOrigin", origin="/".join(url.split("/")[:3]), storageTypes="all")
        self.cdp("Page.addScriptToEvaluateOnNewDocument", source=f"{{{script}}}")
        self.cdp("Performance.enable", timeDomain="threadTicks")
        self.driver.get(url)
        yield
        self.driver.close()
        self.driver.switch_to.window(first)

    def has(self, selector):
        harness.wait_for(lambda: self.run("return !!document.querySelector(arguments[0])", selector), selector, 30, 0.1)

    def until_second(self, second):
        harness.pause(second - self.run("return performance.now()") / 1000)  # the measurement period

    def metric(self, name):
        return next(one["value"] for one in self.cdp("Performance.getMetrics")["metrics"] if one["name"] == name)

    def heap(self):
        """Returns the size of the heap after garbage collection, in MB."""
        self.cdp("HeapProfiler.collectGarbage")
        return self.cdp("Runtime.getHeapUsage")["usedSize"] / 1e6

    def traffic(self, url, since, until):
        """Returns (count, bytes including headers) of the requests to `url` that started between two Unix times."""
        sizes = {}
        for line in self.driver.get_log("performance"):
            message = json.loads(line["message"])["message"]
            method, params = message["method"], message["params"]
            if method == "Network.requestWillBeSent":
                if params["request"]["url"].startswith(url) and since <= params["wallTime"] <= until:
                    sizes[params["requestId"]] = 0
            elif params.get("requestId") not in sizes:
                continue
            elif method == "Network.responseReceived":
                sizes[params["requestId"]] += params["response"]["encodedDataLength"]
            elif method == "Network.dataReceived":  # a stream never finishes, and its last part may not be counted yet
                sizes[params["requestId"]] += params["encodedDataLength"] or params["dataLength"]
            elif method == "Network.loadingFinished":
                sizes[params["requestId"]] = params["encodedDataLength"]
        return len(sizes), sum(sizes.values())


def visit(browser, who, url):
    """Loads the page and returns {figure: (unit, value)}."""
    began = time.time()
    with browser.cold(f"{url}/", RECORD_LOAD_TIME % json.dumps(LOADED_SELECTORS[who])):
        browser.until_second(FIRST_SECONDS)
        thread = browser.metric("TaskDuration")
        stood = browser.wait(lambda: browser.run("return window.stood"), f"{who} to load", 60)
        origin = browser.run("return performance.timeOrigin")
        painted = browser.run("return performance.getEntriesByName('first-paint')[0].startTime")
        # muster's page may request its icon just after it has loaded. It requests nothing else later, so all of its
        # traffic counts.
        requests, size = browser.traffic(url, began, time.time() if who == "page" else (origin + stood) / 1000)
        return {"bytes": ("KB", size / 1000), "requests": ("", requests), "first paint": ("ms", painted),
                "loaded after": ("ms", stood), "main thread": ("s", thread), "heap": ("MB", browser.heap())}


def load(figures, trials, _):
    found = {}
    with netdata() as peer, five_agents() as cluster, MadeUpCluster(1000) as large, Bench(logs=True) as browser:
        for _ in range(trials or 5):
            ours = visit(browser, "page", f"http://{cluster.nodes['n4'].address}:{harness.HTTP}")
            theirs = visit(browser, "netdata", peer)
            ours["heap with five nodes"] = ours.pop("heap")
            with changing(large), browser.cold(f"{large.url}/"):
                browser.has(".marks")
                browser.until_second(FIRST_SECONDS)
                ours["heap"] = ("MB", browser.heap())
            for what in ours:
                for who, its in (("page", ours), ("netdata", theirs)):
                    if what in its:
                        aim = {"median": 6} if (what, who) == ("requests", "page") else {}
                        figures.add(f"{what}, {who}", *its[what], **aim)
                        found.setdefault((what, who), []).append(its[what][1])
    for what, aim in AIMS.items():
        ratio = statistics.median(found[what, "page"]) / statistics.median(found[what, "netdata"])
        figures.add(f"{what}, page / netdata", "times", ratio, max=aim)


def many(figures, trials, say):
    """Measures each view with 1,000 and 5,000 nodes.

    Chromium reports only tasks longer than 50 ms. If there is none, the longest task counts as 0.
    """
    with Bench() as browser:
        for count in (1000, 5000):
            with MadeUpCluster(count) as cluster, changing(cluster):
                for view, (place, selector) in list(VIEWS.items()) * (trials or 3):
                    with browser.cold(f"{cluster.url}/#/{place}", TIMES):
                        browser.has(selector)
                        browser.drawn()
                        tasks = {"loading": browser.run("seen.frames.length = 0; return seen.tasks.splice(0)")}
                        used = browser.metric("TaskDuration")
                        harness.pause(WATCH)  # the measurement period
                        used = browser.metric("TaskDuration") - used
                        frames, tasks["changing"] = browser.run("return [seen.frames.splice(0), seen.tasks.splice(0)]")
                        browser.driver.execute_async_script(SCROLL)
                        browser.drawn()
                        tasks["scrolling"] = browser.run("return seen.tasks")
                    if len(frames) < 5 * WATCH:
                        raise harness.Broken(f"only {len(frames)} changes were drawn in {WATCH:g} s of the view {view}")
                    say(f"many: {count} nodes, {view}: tasks over 50 ms {tasks}")
                    for took in frames:
                        figures.add(f"{count:,}, {view}: change -> frame", "ms", took, median=FRAME_MS)
                    figures.add(f"{count:,}, {view}: CPU per change", "ms", 1000 * used / len(frames))
                    longest = max(sum(tasks.values(), [0]))
                    figures.add(f"{count:,}, {view}: longest task over 50", "ms", longest, max=50)


def hour(figures, trials, say):
    """Measures heap growth over `trials` minutes, after one minute of warm-up.

    Each minute shows every view for 20 s, and ends with the overview.
    """
    minutes = trials or 60
    with MadeUpCluster(5000) as cluster, changing(cluster), Bench() as browser, browser.cold(f"{cluster.url}/"):
        heaps, began = [], time.monotonic()
        for minute in range(minutes + 1):
            for third, (place, selector) in enumerate(reversed(VIEWS.values()), 1):
                browser.go(f"#/{place}")
                browser.has(selector)
                harness.pause(began + 60 * minute + 20 * third - time.monotonic())  # the measurement period
            browser.live()
            heaps.append(browser.heap())
            say(f"hour: {heaps[-1]:.3f} MB, {browser.metric('Nodes'):.0f} DOM nodes after {minute + 1} min")
    figures.add("heap with 5,000 nodes after a minute", "MB", heaps[0])
    figures.add(f"the same {minutes} minutes later", "MB", heaps[-1])
    figures.add("it has grown by", "%", 100 * (heaps[-1] / heaps[0] - 1), max=10)


def until_marked(cluster, browser):
    """Returns the milliseconds from the node-failed event to the end of the frame that shows it.

    Both times come from this machine's clock.
    """
    browser.has('.chip.good[href="#/nodes/n5"]')
    harness.pause(1)  # so that no rate limit, triggered by the return of n5, delays the next update
    since = cluster.last_event()
    browser.run(RECORD_FAILURE_TIME)
    cluster.kill_node("n5")
    marked = harness.wait_for(lambda: browser.run("return window.marked"), "the mark of n5 to change", 15, 0.5)
    failed = cluster.wait_event("node-failed", since, "node/n5")
    cluster.start().wait_whole()
    return marked - failed["at_ms"]


def kill(figures, trials, _):
    with five_agents() as cluster, Bench() as browser:
        for where, node in (("at worker", "n4"), ("at coordinator", cluster.coordinator())):
            with browser.cold(f"http://{cluster.nodes[node].address}:{harness.HTTP}/"):
                for how, meanwhile in (("quiet", contextlib.nullcontext()), ("changing", busy(cluster))):
                    with meanwhile:
                        for _ in range(trials or 20):
                            took = until_marked(cluster, browser)
                            figures.add(f"failed -> mark, {where}, {how}", "ms", took, max=300)
