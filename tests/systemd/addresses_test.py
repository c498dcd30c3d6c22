#!/usr/bin/python3
"""Tests that floating IPs work inside the sandbox of muster.service, and that they survive a restart of the agent."""
import json

import bed

ADDRESSES = {"four": "10.77.0.50/24", "apart": "10.78.0.50/24", "six": "fd77::50/64"}


class Addresses(bed.Bed):
    def floating(self):
        links = json.loads(self.bed("sh", "n2", "ip", "-json", "address", "show", "eth0"))
        return {f"{one['local']}/{one['prefixlen']}" for one in links[0]["addr_info"] if one.get("dynamic")}

    def pids(self):
        workloads = json.loads(self.muster("workloads", "-o", "json"))["workloads"]
        return [one["pid"] for workload in workloads for one in workload["instances"]
                if workload["name"] in ADDRESSES and one["phase"] == "ready"]

    def test_floating_ips_survive_a_restart_and_are_removed_with_their_workloads(self):
        for name, ip in ADDRESSES.items():
            self.muster("apply", "-f", "-", input=json.dumps({
                "name": name, "command": ["/usr/bin/sleep", "infinity"], "constraints": ["node == n2"],
                "exclusive": True, "lease": "20s", "floatingAddress": {"ip": ip, "interface": "eth0"}}))
        before = self.wait_for("the instances", lambda: len(found := self.pids()) == len(ADDRESSES) and found)
        self.assertEqual(self.floating(), set(ADDRESSES.values()))
        self.bed("sh", "n2", "systemctl", "restart", "muster")
        self.assertEqual(self.floating(), set(ADDRESSES.values()))
        self.wait_for("the same instances", lambda: self.pids() == before)
        for name in ADDRESSES:
            self.muster("delete", name)
        self.wait_for("the addresses to go", lambda: not self.floating(), 10)


if __name__ == "__main__":
    bed.main()
