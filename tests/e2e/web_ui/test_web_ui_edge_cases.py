"""Tests the web UI in situations in which the UIs of other systems are reported to have failed."""
import json
import shutil
import socket
import subprocess

import cluster as harness
from web_ui.test_web_ui import NO_PROBES, PageCase

NGINX = """daemon off; master_process off; pid {0}/nginx.pid; error_log {0}/nginx.log; events {{}}
http {{ access_log off; gzip on; client_body_temp_path {0}; proxy_temp_path {0};
  server {{ listen 127.0.0.1:{1};
    location /muster/ {{ proxy_pass {2}/; proxy_set_header Host $http_host; }}
    location /bare {{ proxy_pass {2}/; }}
    location /closed/ {{ proxy_pass {2}/; auth_basic ops; auth_basic_user_file {0}/users; }} }} }}
"""


class Reports(PageCase):
    def open_output_of(self, script):
        self.place(replicas=1, command=["/bin/sh", "-c", script], constraints=["node == n2"], **NO_PROBES)
        return self.open(f"nodes/n2?log={self.cluster.instances('web')[0]['instance']}")

    def test_workloads_that_completed_are_not_problems_but_a_failed_job_is(self):
        self.cluster.apply("{name: once, command: [/bin/true], restart: {policy: never}}")
        self.cluster.apply("{name: nightly, command: [/bin/sh, -c, 'echo no space; exit 3'], job: {retries: 0}}")
        browser = self.open()
        browser.shows("once done", "#workloads")
        browser.shows("Job nightly failed", "#wrong")
        self.assertNotIn("once", browser.text("#wrong"))
        browser.go("#/workloads/nightly")
        browser.click("#runs a")
        browser.shows("no space", "#log")

    def test_a_node_that_is_cordoned_is_listed_as_a_problem(self):
        self.cluster.muster("node", "cordon", "n5")
        self.addCleanup(self.cluster.muster, "node", "uncordon", "n5")
        self.open().shows("Node n5 is cordoned", "#wrong")

    def test_an_alert_with_more_labels_than_a_silence_allows_can_be_silenced(self):
        self.post_alert("Many", zz="a\tb", **{f"a{number}": "x" for number in range(20)})
        browser = self.open("silences/new?filter=x")  # the URL that Alertmanager's templates link to
        browser.click('button[aria-label="Silence Many"]')
        browser.shows("Only 16 of the alert's 23 labels", "dialog")
        browser.click("dialog button[type=submit]")
        browser.shows("silenced by local")
        self.assertEqual(browser.run("return document.activeElement.tagName"), "MAIN")

    def test_thousands_of_long_alerts_keep_the_live_state_small(self):
        address = self.cluster.nodes["n1"].address

        def post(**more):
            for part in range(12):
                alerts = [{"labels": {"alertname": "Flood", "n": f"{part}-{n}"}, "annotations": {"runbook": "r" * 3000},
                           **more} for n in range(100)]
                answer = harness.request(address, "POST", "/alertmanager/api/v2/alerts", json.dumps(alerts), timeout=10)
                self.assertEqual(answer.status, 200, answer.body)
        post()
        self.addCleanup(post, startsAt="2020-01-01T00:00:00Z", endsAt="2020-01-02T00:00:00Z")
        self.open("alerts").shows("These are the most urgent")
        self.assertLess(len(harness.request(address, "GET", "/v1/live?once&topics=alerts").body), 400_000)

    def test_a_progress_bar_shows_only_its_final_state(self):
        browser = self.open_output_of(
            r"printf '\033[?25l'; for i in $(seq 0 100); do printf '\r\033[K%s %%\033(B' $i; done; "
            "echo; exec sleep 600")
        browser.wait(lambda: browser.texts("#log div div") == ["100 %"], "the last of it")

    def test_output_does_not_update_while_the_user_has_scrolled_up(self):
        browser = self.open_output_of("seq 300; for i in $(seq 301 9999); do echo $i; sleep 0.1; done")
        browser.shows("300", "#log")
        before = browser.run("log.scrollTop = -500; return log.innerText")
        browser.shows("New output is available")
        self.assertEqual(browser.run("return log.innerText"), before)
        browser.run("log.scrollTop = 0")
        browser.wait(lambda: browser.run("return log.innerText") != before, "it to go on")

    def test_workloads_that_were_never_loaded_are_shown_as_unavailable(self):
        browser = self.open()
        self.cluster.kill_node("n4")
        browser.shows("No connection", "#broken")
        browser.go("#/nodes/n2")
        self.assertNotIn("No instances", browser.text())
        self.assertIn("Not available until", browser.text())

    def test_a_master_that_starts_alone_does_not_show_an_empty_cluster(self):
        browser = self.open(node="n1")
        self.cluster.kill_node(*self.cluster.nodes)
        self.cluster.start("n1")
        browser.shows("has restarted", "#broken")
        self.assertEqual(len(browser.texts(".chip")), 5)
        browser.open(self.url("n1"))
        browser.shows("No cluster data available")

    def test_a_node_without_some_series_has_the_other_plots(self):
        node = self.cluster.nodes["n5"]
        self.cluster.stop("n5")
        for file in node.data.glob("history*"):
            shutil.rmtree(file) if file.is_dir() else file.unlink()
        node.config.write_text(node.config.read_text() + "metrics: {disable: [filesystem]}\n")
        self.cluster.start("n5")
        browser = self.open("nodes/n5")
        browser.shows("Memory used", timeout=25)
        self.assertNotIn("Filesystem", browser.text())

    def test_a_failover_is_marked_incomplete_while_an_instance_has_no_replacement(self):
        self.place(replicas=2, constraints=["role == worker"])
        self.place("pinned", replicas=1, constraints=["node == n5"])
        self.cluster.kill_node("n5")
        self.open("failovers").shows("1 instance not moved", ".failover:first-of-type")
        self.assertIn("NOT MOVED", self.cluster.muster("failovers").stdout)

    def test_back_restores_the_scroll_position_and_closes_the_dialog(self):
        self.cluster.apply("\n---\n".join(f"{{name: w{n}, command: [/bin/true], replicas: 0}}" for n in range(40)))
        browser = self.open("workloads")
        browser.shows("w39")
        browser.run("scrollTo(0, 600)")
        browser.drawn()
        browser.click('a[href="#/workloads/w25"]')
        browser.click('button[aria-label="Delete w25"]')
        browser.driver.back()
        browser.lacks("dialog")
        browser.wait(lambda: browser.run("return scrollY") == 600, "the place in the list")

    def test_live_updates_can_be_paused(self):
        browser = self.open()
        browser.click("#pause")
        browser.shows("Paused. Showing the last known state", "#broken")
        self.place(replicas=1)
        self.assertEqual(browser.texts("#workloads"), [])
        browser.click("#pause")
        browser.shows("web ready", "#workloads")

    def test_behind_nginx_the_ui_works_under_a_path_prefix_and_with_a_password(self):
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        folder = self.cluster.directory
        (folder / "users").write_text("ann:{PLAIN}word\n")
        (folder / "nginx.conf").write_text(NGINX.format(folder, port, self.url()))
        nginx = subprocess.Popen(["/usr/sbin/nginx", "-e", folder / "nginx.log", "-c", folder / "nginx.conf"])
        self.addCleanup(nginx.wait)
        self.addCleanup(nginx.terminate)
        harness.wait_for(lambda: harness.request("127.0.0.1", "GET", "/muster/", port=port).status == 200, "nginx")
        self.place(replicas=1)
        browser = self.open("workloads/web", url=f"http://127.0.0.1:{port}/muster")
        self.delete("web")
        browser.shows("No workload with this name")
        self.assertEqual(browser.texts("#polled"), [])
        self.open(url=f"http://ann:word@127.0.0.1:{port}/closed")
        browser.open(f"http://127.0.0.1:{port}/bare")
        browser.shows("must end with a slash")
        browser.complaints()  # discards the errors about files that nginx does not have
