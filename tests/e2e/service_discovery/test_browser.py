"""Tests that a browser does not notice an update, a reload or the death of the load balancer's agent. Needs root."""
import cluster as harness
from service_discovery import test_traffic
from browser import chromium
from services import external, parts

PAGE = """
window.seen = {fetched: 0, kept: 0, echoed: 0, failures: []};
const socket = new WebSocket(location.origin.replace("http", "ws") + "/ws");
socket.onopen = () => socket.send("?");
socket.onmessage = () => { seen.echoed++; setTimeout(() => socket.send("?"), 20); };
socket.onclose = event => seen.failures.push(`the WebSocket was closed: ${event.code}`);
new PerformanceObserver(list => seen.kept += list.getEntries().filter(one => one.connectEnd == one.fetchStart).length)
    .observe({type: "resource"});
(async () => {
  for (;; await new Promise(done => setTimeout(done, 20))) {
    try {
      const answer = await fetch("/", {cache: "no-store"});
      await answer.text();
      answer.ok ? seen.fetched++ : seen.failures.push(answer.status);
    } catch (problem) { seen.failures.push(String(problem)); }
  }
})();"""


class Browser(test_traffic.Case):
    def test_fetches_and_a_websocket_survive_an_update_a_reload_and_the_death_of_the_agent(self):
        self.shop(port="auto", update=harness.AT_ONCE)
        self.place("chat", 1, {"routes": [{"host": "shop.example", "path": "/ws"}], "drain": "0s"}, port="auto")
        self.wait(lambda: self.get_json("/ws/who")["workload"] == "chat", "the route of the WebSocket")
        browser = chromium(names=f"MAP shop.example {self.router}")
        self.addCleanup(browser.quit)
        browser.get("http://shop.example/")
        browser.execute_script(PAGE)

        def seen():
            return browser.execute_script("return seen")

        def goes_on(when):
            before = seen()
            self.wait(lambda: (now := seen())["failures"]
                      or all(now[key] >= before[key] + 10 for key in ("kept", "echoed")),
                      f"fetches over a kept connection and echoes {when}")
            self.assertEqual(seen()["failures"], [], when)
        goes_on("at first")
        old = {one["instance"] for one in self.lan.instances("web")}
        self.assertEqual(self.lan.muster("restart", "web").returncode, 0)
        self.wait(lambda: self.lan.settled("web") and not old & {one.instance for one in self.lan.processes("web")},
                  "new instances")
        goes_on("after an update")
        reloads = self.reloads()
        self.lan.apply(external("other", ["10.80.0.77:80"], routes=[{"host": "other.example"}]))
        self.wait(lambda: self.reloads() > reloads, "a reload")
        goes_on("after a reload")
        self.lan.kill_agent("n1")
        goes_on("without the agent")
        self.lan.start("n1")
        self.lan.wait_whole()
        self.wait(lambda: parts(self.lan, "n1")["router"] == "", "the load balancer to be adopted")
        goes_on("after the adoption")
        last = seen()
        self.assertGreater(last["kept"], 0.9 * last["fetched"])
