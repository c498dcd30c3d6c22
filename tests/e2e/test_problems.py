"""Is there one list of problems, empty while all goes to plan, and is every outage on record?"""
import signal
import unittest

import cluster as harness
import incidents as stage


class Problems(stage.IncidentCase):
    def kinds(self, node="n1"):
        return sorted(one["kind"] for one in self.problems(node))

    def test_a_lost_quorum_names_the_exclusive_workload_and_its_outage_is_recorded_afterwards(self):
        self.incident(stage.lost_quorum)
        self.wait(lambda: self.kinds("n4") == ["quorum-lost"], "a worker's own list")
        self.assertTrue(self.cluster.get("/v1/problems", "n4")["stale"])
        self.cluster.start()

        def ended():
            return [one for one in self.cluster.get("/v1/workloads/billing")["outages"] if one["end"]]
        outage, = self.wait(ended, "the outage to end", 90)
        self.assertIn("no coordinator", outage["cause"])
        line = rf"down for {outage['seconds']:.0f}|down for {int(outage['seconds'])}\."
        self.assertRegex(self.muster("why", "workload", "billing"), line)
        self.assertRegex(self.muster("workloads", "billing"), r"uptime: \d\d?\.\d\d% in 24 hours")
        metrics = harness.request(self.cluster.nodes[self.cluster.coordinator()].address, "GET", "/metrics").body.decode()
        self.assertRegex(metrics, r'muster_workload_uptime_ratio\{window="24h",workload="billing"\} 0\.')

    def test_two_causes_at_once(self):
        self.incident(stage.certificate_expires_soon, stage.site_answers_503)
        self.assertEqual([one["kind"] for one in self.cluster.get("/v1/problems?subject=check/shop")["problems"]],
                         ["check-failing"])
        self.assertIn("shop.pem", self.muster("why", "node", "n5"))
        self.assertIn("critical: check shop is failing", self.muster("why", "check", "shop"))
        (self.certificates / "shop.pem").write_text(stage.make_certificate(self.here / "ca", 15))
        self.wait(lambda: self.receiver.alerts("ComponentFailing", "resolved", component="router.expiry"), "its end")

    def test_protection_that_is_switched_off_is_listed_and_pages_nobody(self):
        self.place("left-alone")
        self.muster("unmanage", "left-alone")
        self.muster("silence", "add", "--for", "24h", "alertname=~.+", "--comment", "tonight")
        good = self.cluster.nodes["n4"].config.read_text()
        self.configure("n4", "dns: {lisen: x}")
        self.wait(lambda: self.kinds() == ["part-failing", "silence-of-everything", "workload-unmanaged"], "all three")
        self.assertRegex(self.muster("status"), r"(?s)problems +3\n.*on n4.*lisen")
        self.assertEqual(self.cluster.get("/v1/alerts")["alerts"], [])
        self.cluster.nodes["n4"].config.write_text(good)
        for remedy in [one["remedy"] for one in self.problems() if one["kind"] != "part-failing"]:
            self.muster(*remedy.strip("`").split()[1:])
        self.wait(lambda: self.kinds() == [], "no problem")

    def test_a_healthy_cluster_has_none_through_a_rollout_a_drain_reboots_and_restarts(self):
        update = {"minReady": "500ms"}
        specs = [
            {"name": "web", "replicas": 3, "port": "auto", "command": [str(self.cluster.hello)], "update": update,
             "readiness": {"httpGet": {"path": "/readyz"}, "periodSeconds": 1}},
            {"name": "only", "exclusive": True, "command": ["/bin/sleep", "1h"], "update": update},
            {"name": "logs", "on": "every node", "command": ["/bin/sleep", "1h"], "update": update}]
        seen = []

        def watch():
            while not watcher.ended.wait(0.1):
                for node in self.cluster.nodes.values():
                    try:
                        seen.extend(self.problems(node.name))
                    except (OSError, harness.Failure):
                        continue  # it is down, or there is an election
        for spec in specs:
            self.apply(**spec)
        self.cluster.wait_whole()
        with (watcher := harness.Background(watch)):
            for spec in specs:
                self.apply(**spec, env={"RELEASE": "2"})
            self.cluster.wait_whole(60)
            self.muster("node", "drain", "n4", "--wait")
            self.muster("node", "uncordon", "n4")
            for stop in (signal.SIGINT, signal.SIGUSR1):  # as a reboot and as an upgrade do
                for node in self.cluster.nodes.values():
                    node.wanted = False
                    node.agent.send_signal(stop)
                    node.agent.wait(60)
                    self.cluster.start(node.name).wait_whole(60)
        self.assertEqual({(one["title"], one["cause"]) for one in seen}, set())


if __name__ == "__main__":
    unittest.main()
