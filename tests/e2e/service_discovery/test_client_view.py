"""Tests that muster reacts to the failures that clients see. test_client_view_all.py has more scenarios."""
import json
import re

import client_view
import cluster as harness
import speed
from client_view import BALANCER, PORT


class Faults(client_view.ClientViewCase):
    @speed.limited
    def test_an_instance_that_answers_500_is_taken_out_and_shown(self):
        bad = self.assert_outlier_is_taken_out("1", "it answers")
        self.assertIn("InstanceTakenOut", self.alerts())
        text = self.muster("workloads", "shop")
        self.assertRegex(text, r"REQUESTS +FAILED +TIME")
        self.assertIn(f"instance {bad} on n5 is taken out by the load balancer on {BALANCER}", text)
        traffic = self.cluster.get("/v1/workloads/shop", "n4")["traffic"]
        self.assertGreater(traffic["requests_per_second"], 0)
        self.assertGreater(traffic["response_seconds"], 0.005)
        speed.below(self, abs(traffic["requests_per_second"] - 50), 15, "deviation from 50 requests a second")
        speed.below(self, traffic["response_seconds"], 0.5, "seconds of a response")
        self.assertTrue(traffic["history"]["requests_per_second"])
        metrics = harness.request(self.cluster.nodes[BALANCER].address, "GET", "/metrics").body.decode()
        of_bad = dict(re.findall(rf'muster_router_(\w+)\{{copy="{bad}",workload="shop"\}} (\S+)', metrics))
        self.assertEqual((of_bad["taken_out"], of_bad["failed_connections_total"]), ("1", "0"))
        self.assertTrue(0 < float(of_bad["errors_total"]) < float(of_bad["requests_total"]), of_bad)
        self.assertEqual(of_bad["responses_total"], of_bad["requests_total"])

    def test_a_release_that_fails_a_fifth_of_its_requests_is_rolled_back(self):
        self.assert_release_is_rolled_back("0.2")

    @speed.limited
    def test_a_floating_ip_leaves_a_filtered_port(self):
        self.assert_floating_ip_moves(f"iif eth0 tcp dport {PORT} drop", "cannot be reached")


class Keys(client_view.ClientViewCase):
    def test_each_key_disables_its_rule_and_gates_and_the_autoscaler_use_the_request_statistics(self):
        keys = {"service": {"outlierThreshold": "off", "lossThreshold": "off"},
                "update": {"errorThreshold": "off", "minReady": "5s", "gates": [{"traffic": "errors", "max": 0.6}]},
                "scale": {"min": 2, "max": 3, "metrics": [{"traffic": "requests", "target": 20}]}}
        self.deploy(replicas=2, **keys)
        self.clients()
        self.wait(lambda: len(self.ready()) == 3, "a third instance for 50 requests a second", 60)
        done = self.release(self.spec(replicas=2, env={"BEHAVIOUR": "1"}, **keys), "--wait")
        self.assertRegex(done.stdout + done.stderr, r"gate errors is [01].*above 0\.6")
        self.assertEqual(self.taken_out(), [])
        own = {f"shop {self.cluster.nodes[name].address}" for name in ("n4", "n5", "n6")}
        self.assertLessEqual(set((self.here / "probes").read_text().splitlines()), own)

    def test_rules_read_the_metrics_of_a_workload_and_equally_bad_instances_stay(self):
        self.deploy(port=PORT)
        self.muster("alerts", "apply", "-f", self.write("alerts.json", json.dumps({"builtin_rules": False, "rules": [
            {"alert": "ShopErrors", "workload": "shop", "metric": 'shop_requests_total{code=~"5.."}',
             "per": "shop_requests_total", "path": "/stats", "port": PORT, "above": "25%",
             "and": {"traffic": "requests", "above": 10}},
            {"alert": "ShopSlow", "workload": "shop", "traffic": "responseTime", "above": "5s"},
            {"alert": "Typo", "workload": "shop", "metric": "shop_request_total", "path": "/stats", "above": 1}]})))
        self.clients()
        self.assertNotIn("ShopErrors", self.alerts())
        self.behave("all", "0.5")
        self.assert_left_alone(15)
        self.wait(lambda: {"ShopErrors", "ServiceErrors"} <= set(self.alerts()), "both alerts", 30)
        self.assertRegex(self.alerts()["ShopErrors"]["summary"],
                         r"^shop_requests_total per shop_requests_total of shop: [2-6]\d")
        self.assertNotIn("ShopSlow", self.alerts())
        self.assertRegex(self.run_muster("alerts").stdout + self.run_muster("alerts").stderr,
                         "rule Typo cannot fire: instance .*shows no shop_request_total")
        self.behave("all", "0")
        self.wait(lambda: "ShopErrors" not in self.alerts(), "the rule to resolve", 30)
