"""Tests that a service IP is not reassigned to another service while its range has unused addresses."""
import json
import unittest

import lan
from configured import OwnCase


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class ServiceIps(OwnCase):
    def test_a_service_gets_its_ip_back_and_freed_ones_are_reused_last(self):
        self.prepare()
        self.cluster = self.enterContext(lan.Lan(masters=1, workers=0, settings="services: {range: 10.96.0.0/30}\n"))
        self.cluster.start().wait_whole()

        def serve(name):
            self.cluster.apply(json.dumps({"name": name, "replicas": 0, "command": ["/bin/true"], "port": "auto",
                                           "service": {"address": "auto"}}))
            return self.wait(lambda: self.cluster.get(f"/v1/services/{name}")["address"], f"the IP of {name}")
        self.assertEqual(serve("shop"), "10.96.0.1")
        self.muster("delete", "shop")
        self.assertEqual(serve("payroll"), "10.96.0.2")
        self.assertEqual(serve("shop"), "10.96.0.1")
        self.muster("delete", "payroll")
        self.muster("delete", "shop")
        self.assertEqual(serve("wiki"), "10.96.0.2")
