"""Tests access to the web UI of a secured cluster for each role, through the sign-in form and `muster page`."""
import json
import socket
import subprocess
import urllib.parse

import cluster as harness
from browser import Browser
from secured import SecuredCase

SPEC = 'name: web\ncommand: ["/bin/sh", "-c", "echo hello; exec sleep 300"]\nconstraints: ["node == n3"]\n'
OF_WORKLOAD = {"Restart", "Scale", "Delete"}
OFFERED = {"viewer": set(), "operator": OF_WORKLOAD, "admin": {*OF_WORKLOAD, "Hand over"}}


class SecuredPage(SecuredCase):
    joining = (("n2", "master"), ("n3", "master"), ("n4", "agent"), ("n5", "agent"))

    @classmethod
    def configure(cls, name):
        with open(cls.directory / f"{name}.yaml", "a", encoding="utf-8") as file:
            file.write("alerts: {builtin_rules: false}\n" + "page: {mode: full}\n" * (name != "n5"))

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser("--ignore-certificate-errors")  # a real user would have imported the CA
        cls.addClassCleanup(cls.browser.close)
        cls.addClassCleanup(cls.wait, lambda: "web" not in cls.ask("workloads", status=0).stdout, "web to end")
        cls.addClassCleanup(cls.ask, "delete", "web")

    def setUp(self):
        (self.directory / "web.yaml").write_text(SPEC)
        self.ask("apply", "-f", self.directory / "web.yaml", "--wait", status=0)
        old = self.browser.driver.current_window_handle
        self.browser.driver.switch_to.new_window("tab")  # a new tab has an empty sessionStorage
        self.browser.cdp("Target.closeTarget", targetId=old)

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])
        self.assertEqual(self.browser.driver.get_cookies(), [])

    def sign_in(self, token):
        self.browser.type("input[name=token]", token)
        self.browser.click("#sign-in button")

    def offered(self):
        browser = self.browser
        browser.go("#/nodes")
        browser.shows("follower")
        found = set(browser.texts("main button"))
        browser.go("#/workloads/web")
        browser.click("#copies a[aria-label^=Show]")
        browser.shows("hello", "#log")  # n3's output, through the coordinator
        browser.shows("sleep 300", "#spec")
        return found | set(browser.texts("main button"))

    def page(self, token, *words, node="n4"):
        process = subprocess.Popen(
            [self.binary, "--ca", self.directory / "n1/identity/ca.pem", "--token-file", token, "--address",
             f"{self.address(node)}:{harness.HTTP}", "page", *map(str, words)],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        return lambda: process.stdout.readline().strip()

    def test_the_form_accepts_a_token_and_each_role_gets_its_permitted_actions(self):
        browser = self.browser
        browser.open(f"https://{self.address('n4')}:{harness.HTTP}/")
        self.sign_in("muster1.nobody.knows")
        browser.shows("Access denied")
        self.assertNotIn("Bearer", browser.text())
        browser.picture(self.binary, "sign-in-1280")
        self.assertEqual(browser.barriers(), [])
        for role, buttons in OFFERED.items():
            token = self.token(role).read_text().strip()
            self.sign_in(token)
            browser.shows(f", role {role}.", "#whose")
            self.assertEqual(self.offered(), buttons, role)
            self.assertEqual(browser.run("return [Object.values(sessionStorage), localStorage.length]"), [[token], 0])
            self.assertFalse([one for one in browser.asked() if token in one["url"]])
            browser.driver.refresh()
            browser.live()
            browser.click("#whose button")
            browser.shows("Sign in")
            self.assertEqual((browser.run("return sessionStorage.length"), browser.text("#cluster")), (0, ""))

    def test_a_revoked_token_leads_to_the_form_and_is_not_retried(self):
        browser, file = self.browser, self.token("viewer")
        browser.open(f"https://{self.address('n5')}:{harness.HTTP}/#/nodes")
        self.sign_in(file.read_text().strip())
        browser.live()
        self.ask("token", "revoke", file.name.removeprefix("token-"), status=0)
        browser.shows("Access denied")
        earlier = len(browser.asked())
        browser.go("#/failovers")
        browser.driver.execute_async_script("document.dispatchEvent(new Event('visibilitychange'));"
                                            "setTimeout(arguments[0], 2500)")  # long enough for two retries
        self.assertEqual((browser.asked()[earlier:], browser.run("return sessionStorage.length")), ([], 0))
        self.assertNotIn("n1", browser.text())

    def test_muster_page_accepts_its_code_once_and_hides_the_token_from_the_browser(self):
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        browser, file = self.browser, self.token("operator")
        printed = self.page(file, "--port", port)
        address = printed()
        self.assertRegex(address, rf"^http://127\.0\.0\.1:{port}/#code=[0-9a-f]{{32}}$")
        code = address.rpartition("=")[2]
        for method, path, body, headers, status in (
                ("GET", "/v1/nodes", None, {}, 401), ("GET", "/metrics", None, {}, 401), ("HEAD", "/", None, {}, 200),
                ("GET", "/v1/nodes", None, {"Authorization": f"Bearer {code}"}, 401), ("POST", "/session", "", {}, 401),
                ("POST", "/session", code, {"Origin": "http://127.0.0.1:1"}, 403),
                ("POST", "/session", code, {"Host": "other.example"}, 421)):
            answer = harness.request("127.0.0.1", method, path, body, port, headers=headers)
            self.assertEqual(answer.status, status, path)
        browser.open(address)
        browser.live()
        self.assertNotIn("code", browser.driver.current_url)
        self.assertEqual(harness.request("127.0.0.1", "POST", "/session", code, port).status, 401)
        self.assertEqual(self.offered(), OFFERED["operator"])
        browser.click('button[aria-label="Delete web"]')
        browser.type("dialog input[name=name]", "web")
        browser.click("dialog button[type=submit]")
        browser.shows("No workload with this name")
        secret = file.read_text().strip()
        self.assertNotIn(secret, json.dumps([browser.asked(), browser.run("return Object.values(sessionStorage)")]))
        browser.open(address)  # this tab already has a session key
        browser.live()
        browser.run("sessionStorage.clear()")
        browser.open(address)
        browser.shows("open the last address that `muster page` has printed")
        browser.driver.get(printed())
        browser.live()
        self.ask("token", "revoke", file.name.removeprefix("token-"), status=0)
        browser.shows("Not signed in")

    def test_through_muster_page_the_page_mode_of_the_agent_applies(self):
        address = self.page(self.token("admin"), node="n5")()
        self.browser.open(address)
        self.browser.live()
        self.assertEqual(self.offered(), set())
        key = self.browser.run("return sessionStorage['muster-token']")

        def delete(path):
            return harness.request("127.0.0.1", "DELETE", path, None, urllib.parse.urlsplit(address).port,
                                   headers={"Authorization": f"Bearer {key}"})
        answer = delete("/v1/workloads/web")
        self.assertEqual((answer.status, b"page.mode" in answer.body), (403, True))
        self.assertEqual(delete("/v1/status").headers["Allow"], "GET, HEAD")

    def test_muster_page_fails_at_once_with_a_revoked_token(self):
        file = self.token("viewer")
        self.ask("token", "revoke", file.name.removeprefix("token-"), status=0)
        refused = self.ask("page", token=file, status=1)
        self.assertEqual((refused.stdout, "token" in refused.stderr), ("", True))
