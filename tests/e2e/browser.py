"""Opens the web UI in Debian's Chromium, for tests and benchmarks. Chromium contacts only the hosts it is given."""
import json
import os
import pathlib

from selenium import webdriver
from selenium.common import exceptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from system import ROOT, Failure, wait_for

AXE = ROOT / "build/axe/node_modules/axe-core/axe.min.js"
WORDS = ("--headless=new", "--disable-background-networking", "--disable-component-update", "--disable-sync",
         "--no-proxy-server", "--disable-dev-shm-usage")
# Loopback is addressed by IP. No host name resolves unless a test maps it.
NO_NAMES = "MAP * ~NOTFOUND, EXCLUDE 127.*"


def chromium(*words, names="", logs=False):
    """Starts Chromium. `names` holds host resolver rules, such as "MAP shop.example 10.0.0.1"."""
    options = webdriver.ChromeOptions()
    rules = ", ".join(filter(None, (names, NO_NAMES)))
    for word in (*WORDS, f"--host-resolver-rules={rules}", *words, *["--no-sandbox"] * (os.geteuid() == 0)):
        options.add_argument(word)
    if logs:
        options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
    return webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)


class Browser:
    def __init__(self, *words, **how):
        self.driver = chromium(*words, logs=True, **how)
        self.requests = []
        self.size(1280)

    def close(self):
        self.driver.quit()

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def cdp(self, command, **parameters):
        return self.driver.execute_cdp_cmd(command, parameters)

    def size(self, width, height=800):
        self.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def scheme(self, name):
        self.cdp("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": name}])

    def open(self, url):
        """Loads the URL from scratch, even if it differs from the current URL only after the #."""
        self.driver.get("about:blank")
        self.driver.get(url)

    def go(self, place):
        self.run("location.hash = arguments[0]", place)
        self.drawn()

    def drawn(self):
        self.driver.execute_async_script(
            "setTimeout(() => requestAnimationFrame(() => requestAnimationFrame(arguments[0])))")

    def texts(self, selector):
        return self.run("return [...document.querySelectorAll(arguments[0])]"
                        ".map(one => one.innerText.replace(/\\s+/g, ' ').trim())", selector)

    def text(self, selector="body"):
        return "\n".join(self.texts(selector))

    def wait(self, condition, what, timeout=15.0):
        return wait_for(condition, what, timeout, 0.03, lambda: self.text()[:3000])

    def shows(self, words, selector="main", timeout=15.0):
        self.wait(lambda: words in self.text(selector), f"{selector} to show {words!r}", timeout)

    def lacks(self, selector, timeout=15.0):
        self.wait(lambda: not self.texts(selector), f"{selector} to go", timeout)

    def live(self):
        self.shows(", live.", "#whose")

    def use(self, selector, how):
        def done():
            try:
                element = self.driver.find_element(By.CSS_SELECTOR, selector)
                if element.is_enabled():
                    how(element)
                    return True
                return False
            except (exceptions.NoSuchElementException, exceptions.StaleElementReferenceException,
                    exceptions.ElementClickInterceptedException) as problem:
                raise Failure(problem.msg) from None
        self.wait(done, selector)

    def click(self, selector):
        self.use(selector, lambda element: element.click())

    def type(self, selector, words):
        self.use(selector, lambda element: (element.clear(), element.send_keys(words)))

    def press(self, *keys):
        webdriver.ActionChains(self.driver).send_keys(*keys).perform()
        self.drawn()

    def asked(self):
        """Returns all HTTP requests so far, in the format of the DevTools protocol: url, method, headers."""
        for line in self.driver.get_log("performance"):
            message = json.loads(line["message"])["message"]
            if message["method"] == "Network.requestWillBeSent":
                self.requests.append(message["params"]["request"])
        return [one for one in self.requests if one["url"].startswith("http")]

    def complaints(self):
        """Returns the script and Content Security Policy errors since the last call, but no failed requests."""
        return [line["message"] for line in self.driver.get_log("browser")
                if line["level"] == "SEVERE" and line["source"] != "network"]

    def barriers(self):
        """Returns the violations of WCAG 2.1 A and AA that axe-core finds."""
        if not self.run("return !!window.axe"):
            self.run(AXE.read_text())
        return self.driver.execute_async_script("""
            axe.run({runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"], preload: false,
                     resultTypes: ["violations"]})
               .then(found => found.violations.map(({id, nodes: [one]}) => `${id}: ${one.html} ${one.failureSummary}`),
                     problem => [String(problem)]).then(arguments[0])""")

    def picture(self, binary, name):
        """Saves a screenshot in the folder `screenshots` next to the binary."""
        folder = pathlib.Path(binary).parent / "screenshots"
        folder.mkdir(exist_ok=True)
        width = self.run("return innerWidth")
        self.size(width, min(2400, max(800, self.run("return document.documentElement.scrollHeight"))))
        self.drawn()
        self.driver.save_screenshot(str(folder / f"{name}.png"))
        self.size(width)
