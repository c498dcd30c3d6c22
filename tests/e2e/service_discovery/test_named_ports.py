"""Tests named ports, instance indexes, and client connections after a group switch. Needs root."""
import contextlib
import http.client
import json

import cluster as harness
from services import SITE, backend, dig, wait_listed, within
from service_discovery.test_route_settings import SiteCase


class Services(SiteCase):
    def records(self, name, kind="A"):
        answer = dig("127.0.0.1", f"{name}.service.muster", kind, inside=self.lan.hosts["n3"].inside).answer
        return sorted(one.data for one in answer)

    def indexes(self, name="web"):
        return {one["index"]: one["node"] for one in self.lan.instances(name)
                if one["wanted"] == "run" and not one["lost"]}

    def test_each_port_is_reserved_published_and_reachable(self):
        self.site([{"host": "shop.example"}, {"host": "admin.example", "port": "admin"}], replicas=2,
                  port={"web": 8080, "admin": 9000, "raw-data": "auto"},
                  service={"address": "auto", "ports": {"raw-data": 7000}})
        wait_listed(self.lan, "web", 2)
        automatic = {one["ports"]["raw-data"] for one in self.lan.instances("web")}
        self.assertEqual(len(automatic), 2)
        self.assertEqual(self.records("_admin._tcp.web", "SRV"), [f"1 10 9000 n{n}.node.muster." for n in (4, 5)])
        self.assertEqual(self.records("_web._tcp.web", "SRV"), self.records("web", "SRV"))
        self.assertEqual({int(one.split()[2]) for one in self.records("_raw-data._tcp.web", "SRV")}, automatic)
        address = self.service_ip()
        for port, reached in ((8080, {8080}), (9000, {9000}), (7000, automatic)):
            self.wait(lambda port=port, reached=reached:
                      {one["port"] for one in self.by_address(address, port, 4)} == reached, f"port {port}")
        self.assertEqual([self.get_json("/", host)["port"] for host in ("shop.example", "admin.example")], [8080, 9000])
        self.assertEqual(set(self.get_json("/")["ports"]),
                         {"MUSTER_PORT", "MUSTER_PORT_WEB", "MUSTER_PORT_ADMIN", "MUSTER_PORT_RAW_DATA"})
        self.assertIn("admin=9000", self.lan.muster("services", "web").stdout)
        shown = self.lan.directory / "shown.json"
        shown.write_text(json.dumps(self.lan.get("/v1/workloads/web")["spec"], sort_keys=True))
        self.assertIn("unchanged", self.lan.muster("apply", "-f", shown).stdout)
        self.lan.apply(backend(self.lan, "other", 1, port=9000, constraints=["role == worker"]))
        self.wait(lambda: "port 9000 is taken" in self.lan.muster("workloads", "other").stdout, "the port to be held")

    def test_instances_are_found_before_they_are_ready_and_a_replacement_inherits_the_index(self):
        never = {"exec": {"command": ["/bin/false"]}}
        self.lan.apply(backend(self.lan, "ring", 3, **{**SITE, "readiness": never}, port="auto",
                               constraints=["role == worker"],
                               service={"publishNotReadyAddresses": True, "drain": "0s"}))
        self.wait(lambda: len(self.records("ring", "SRV")) == 3, "all in DNS")
        before = self.indexes("ring")
        self.assertEqual(set(before), {0, 1, 2})
        for index, node in before.items():
            self.assertEqual(self.records(f"{index}.ring"), [self.lan.nodes[node].address])
        self.lan.kill_node("n5")
        self.wait(lambda: self.indexes("ring") == dict.fromkeys(before, "n4"), "the replacements")
        self.wait(lambda: all(self.records(f"{index}.ring") == [self.lan.nodes["n4"].address] for index in before),
                  "their names to follow")

    def test_indexes_stay_without_gaps_in_a_rollout_and_when_scaling(self):
        keys = {**SITE, "port": "auto", "update": harness.AT_ONCE}
        for replicas, version in ((4, "1"), (4, "2"), (2, "2"), (3, "2")):
            self.place("web", replicas, {"drain": "0s"}, env={"NAME": f"{version}-$(MUSTER_INDEX)"}, **keys)
            self.assertEqual(self.lan.muster("rollout", "status", "web", "--wait").returncode, 0)
            self.assertEqual(sorted(one["index"] for one in self.lan.instances("web") if one["wanted"] == "run"),
                             list(range(replicas)))

    def test_a_resolver_outside_the_cluster_is_answered_only_if_it_is_allowed(self):
        resolver = self.lan.add_host("resolver", 98)
        self.assertEqual([dig(self.router, "n1.node.muster", inside=host.inside).status
                          for host in (resolver, self.proxy)], ["NOERROR", None])

    def test_connections_to_a_demoted_member_are_closed(self):
        self.place("db", None, {"address": "auto", "listen": 5432, "drain": "0s"}, command=SITE["command"],
                   readiness=None, lease="6s", group={"standbys": 1, "promote": ["/bin/true"], "demote": ["/bin/true"]})
        wait_listed(self.lan, "db", 1)
        address = self.service_ip("db")

        def node_of(client):
            client.request("GET", "/")
            return json.load(client.getresponse())["node"]

        def connect(host, *place):
            client = self.enterContext(contextlib.closing(http.client.HTTPConnection(*place, timeout=2)))
            with within(self.lan.hosts[host]):
                return node_of(client) and client

        def has_ended(client):
            try:
                return not node_of(client)
            except (ConnectionError, http.client.HTTPException):
                return True
        clients = [self.wait(lambda place=place: connect(*place), f"a connection: {place}") for place in (
            ("n3", address, 8080), ("n4", address, 8080), ("n5", address, 8080), ("proxy", self.router, 5432))]
        other = {"n4": "n5", "n5": "n4"}[node_of(clients[0])]
        self.assertEqual(self.lan.muster("group", "switch", "db", other).returncode, 0)
        for client in clients:
            self.wait(lambda client=client: has_ended(client), "a connection to end")
        self.wait(lambda: self.by_address(address)[0]["node"] == other, "the new active member")
