"""Tests each action of the web UI in a secured cluster: an operator can perform it, and a viewer cannot."""
import json
import shlex

import cluster as harness
from browser import Browser
from secured import SecuredCase

SLEEPS = ["/bin/sleep", "600"]
# Makes the web UI send its next change request with another token.
SEND_ONCE_WITH = """const [token] = arguments, real = fetch;
window.fetch = (url, how) => {
  if (!how.method) return real(url, how);
  window.fetch = real;
  return real(url, {...how, headers: {...how.headers, Authorization: `Bearer ${token}`}});
};"""


class ActionsByRole(SecuredCase):
    joining = (("n2", "agent"), ("n3", "agent"), ("n4", "agent"))

    @classmethod
    def configure(cls, name):
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as file:
            file.write("alerts: {builtin_rules: false}\npage: {mode: full}\n"
                       "failover: {brake_percent: 30, brake_nodes: 2}\n")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser("--ignore-certificate-errors")
        cls.addClassCleanup(cls.browser.close)
        cls.tokens = {role: cls.read("token", "create", "--role", role, "--description", name)
                      for role, name in (("viewer", "Visitor"), ("operator", "On call"))}
        cls.url = f"https://{cls.address('n1')}:{harness.HTTP}/"

    @classmethod
    def read(cls, *words):
        return json.loads(cls.ask(*words, "--output", "json", status=0).stdout)

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])

    def workload(self, name):
        return next((one for one in self.read("workloads")["workloads"] if one["name"] == name), None)

    def instances(self, name, **wanted):
        return [one for one in self.workload(name)["instances"]
                if {**one, "phase": "ready", "lost": False, **wanted} == one]

    def node(self, name):
        return next(one for one in self.read("nodes")["nodes"] if one["name"] == name)

    def apply(self, name, **keys):
        if not self.workload(name):
            self.addCleanup(self.wait, lambda: not self.workload(name), f"{name} to end", 30)
            self.addCleanup(self.ask, "delete", name)
        file = self.directory / "spec.yaml"
        file.write_text(json.dumps({"name": name, "command": SLEEPS, **keys}))
        self.ask("apply", "-f", file, status=0)

    def open_as(self, role, place):
        self.browser.open(self.url)
        self.browser.run("sessionStorage['muster-token'] = arguments[0]", self.tokens[role]["token"])
        self.browser.open(f"{self.url}#/{place}")
        self.browser.live()

    def do(self, place, shown, label, preview=None, **fields):
        """Tries an action as a viewer, then performs it as an operator. Returns the command that the dialog shows."""
        browser = self.browser
        self.open_as("viewer", place)
        browser.shows(shown, timeout=30)
        self.assertEqual(browser.texts("main button"), [])
        self.open_as("operator", place)
        browser.click(f'button[aria-label^="{label}"]')
        if preview:
            browser.shows(preview, "#preview")
        for name, value in fields.items():
            browser.type(f"dialog input[name={name}]", value)
        self.assertEqual(browser.barriers(), [])
        browser.picture(self.binary, f"action-{label.split()[0].lower()}")
        command = shlex.split(browser.run("return document.querySelector('dialog .command').textContent"))
        browser.run(SEND_ONCE_WITH, self.tokens["viewer"]["token"])
        browser.click("dialog button[type=submit]")
        browser.shows("has viewer", "dialog .problem[role=alert]")
        browser.click("dialog button[type=submit]")
        browser.shows("Done: ", "#outcome")
        return " ".join(command)

    def test_restart_scale_and_delete(self):
        self.apply("web")
        old, = self.wait(lambda: self.instances("web"), "web")
        self.assertEqual(self.do("workloads/web", "Spec", "Restart web"), "muster restart web")
        self.wait(lambda: [one for one in self.instances("web") if one["pid"] != old["pid"]], "a new process", 30)
        self.assertEqual(self.do("workloads/web", "Spec", "Scale web", count="3"), "muster scale web 3")
        self.assertEqual(self.workload("web")["wanted"], 3)
        self.assertEqual(self.do("workloads/web", "Spec", "Delete web", name="web"), "muster delete web")
        self.wait(lambda: not self.workload("web"), "web to end")

    def test_promote_and_roll_back(self):
        update = {"canary": 1, "promote": "manual", "minReady": "100ms"}
        self.apply("api", replicas=2, update=update)
        self.wait(lambda: len(self.instances("api")) == 2, "api")
        self.apply("api", replicas=2, update=update, env={"NEW": "1"})
        self.assertEqual(self.do("", "waits for you", "Promote api"), "muster rollout promote api")
        self.wait(lambda: self.workload("api")["rollout"]["state"] == "done", "the rollout", 30)
        self.assertEqual(self.do("workloads/api", "+ env.NEW: 1", "Roll back api"), "muster rollout revert api")
        self.browser.shows("- env.NEW: 1", "#difference")
        self.browser.shows("On call", "#revisions")

    def test_resume(self):
        self.apply("slow", replicas=2, update={"minReady": "100ms"})
        self.wait(lambda: len(self.instances("slow")) == 2, "slow")
        self.apply("slow", replicas=2, update={"minReady": "2m"}, env={"NEW": "1"})
        self.ask("rollout", "pause", "slow", status=0)
        self.assertEqual(self.do("", "is paused", "Resume slow"), "muster rollout resume slow")
        self.assertEqual(self.workload("slow")["rollout"]["state"], "rolling")

    def test_run_a_job(self):
        self.apply("backup", command=["/bin/true"], job={"schedule": "0 3 1 1 *"})
        self.assertEqual(self.do("workloads/backup", "No runs", "Run backup"), "muster job start backup")
        self.browser.shows("succeeded", "#runs")

    def test_switch_a_group(self):
        self.apply("db", group={"standbys": 1, "promote": ["/bin/true"], "demote": ["/bin/true"]})
        self.wait(lambda: len(self.instances("db")) == 2 and self.workload("db")["active_node"], "db", 30)
        standby, = (one["node"] for one in self.instances("db", standing="standby"))
        self.assertEqual(self.do("workloads/db", "Active on", "Switch db"), f"muster group switch db {standby}")
        self.browser.shows(f"Active on {standby}", "main dl", 30)

    def test_drain_with_its_preview_and_uncordon(self):
        self.apply("web", constraints=["node != n1", "node != n4"], affinity=["node == n2"], data="none")
        self.wait(lambda: self.instances("web", node="n2"), "web")
        self.assertEqual(self.do("nodes/n2", "Address", "Drain n2", "web: starts on n3", deadline="5m"),
                         "muster node drain n2 --deadline 5m")
        self.wait(lambda: self.instances("web", node="n3"), "web to move")
        self.assertEqual(self.do("", "Node n2 is", "Uncordon n2"), "muster node uncordon n2")
        self.assertEqual(self.node("n2")["maintenance"], "none")

    def test_release_the_brake(self):
        self.apply("web", replicas=4)
        self.wait(lambda: len(self.instances("web")) == 4, "web")
        for name in ("n3", "n4"):
            self.addCleanup(self.wait, lambda name=name: self.node(name)["registered"], f"{name} to return", 30)
            self.addCleanup(self.start, name)
            self.agents[name].kill()
            self.agents[name].wait()
        self.wait(lambda: self.read("brake")["engaged"], "the brake", 30)
        self.open_as("viewer", "")
        self.browser.shows("2 of 4 nodes failed at once", "#wrong > .loud:first-child")
        self.assertNotIn("Node n3 failed", self.browser.text("#wrong"))
        self.assertEqual(self.do("", "brake", "Release the brake", comment="power"),
                         "muster brake release --comment power")
        self.assertFalse(self.read("brake")["engaged"])

    def test_acknowledgements_and_silences_show_the_name_of_the_token(self):
        # A check keeps one alert. A workload would get a second one after 30 s, which nobody has acknowledged.
        file = self.directory / "check.yaml"
        file.write_text(json.dumps({"kind": "Check", "name": "closed", "periodSeconds": 1, "failureThreshold": 1,
                                    "tcpSocket": {"host": self.address("n1"), "port": 9}}))
        self.ask("apply", "-f", file, status=0)
        self.addCleanup(self.wait, lambda: "CheckFailed" not in self.ask("alerts").stdout, "its alert to resolve", 30)
        self.addCleanup(self.ask, "check", "delete", "closed", status=0)
        self.wait(lambda: "CheckFailed" in self.ask("alerts").stdout, "its alert", 30)
        self.do("", "closed", "Acknowledge CheckFailed")
        self.browser.shows("acknowledged by On call", "#wrong")
        self.assertIn("Signed in as On call", self.browser.text("#whose"))
        self.do("alerts", "closed", "Silence CheckFailed")
        self.browser.shows("silenced by On call", "#alerts")
        self.assertRegex(self.do("alerts", "On call", "End silence"), r"^muster silence end \w+$")
        self.browser.wait(lambda: "silenced" not in self.browser.text("#alerts"), "the silence to end")
        self.browser.go("#/events?q=silence")
        self.browser.shows("On call", "#events")
        self.assertNotIn(self.tokens["operator"]["id"], self.browser.text())
