"""Tests the scenarios of docs/reference/traffic.md that test_client_view.py omits: ./run test-client-view."""
import concurrent.futures
import subprocess
import time

import client_view
from client_view import PORT

WORKERS = ("n4", "n5", "n6")


class Outliers(client_view.ClientViewCase):
    def test_an_instance_that_hangs_is_taken_out(self):
        self.assert_outlier_is_taken_out("hang", "it does not answer")

    def test_an_instance_that_is_ten_times_slower_is_listed_and_stays(self):
        slow = self.deploy()["n5"]
        clients = self.clients()
        self.behave(slow, "slow")
        listed = f"instance {slow} on n5 is slow for the load balancer on n1: it answers in"
        self.wait(lambda: listed in self.muster("workloads", "shop"), "the instance to be listed", 30)
        began = time.monotonic()
        self.assert_left_alone(45)
        answered = [one.instance for one in clients.since(began)]
        self.assertTrue(0.05 < answered.count(slow) / len(answered) < 0.25, answered.count(slow))
        self.assertEqual(self.problems(), "")

    def test_an_instance_that_stays_bad_gets_a_spare_and_keeps_running(self):
        bad = self.assert_outlier_is_taken_out("1", "it answers")
        self.wait(lambda: f"instance {bad} on n5 is not ready: it answers" in self.problems(), "a failed retry", 40)
        self.wait(lambda: len(self.cluster.instances("shop")) == 4, "its spare", 60)
        self.behave(bad, "0")
        self.wait(lambda: len(self.cluster.instances("shop")) == 3 and self.ready().get("n5") == bad,
                  "its probation to pass, and the spare to leave", 120)

    def test_an_instance_that_recovers_gets_requests_again(self):
        bad = self.assert_outlier_is_taken_out("1", "it answers")
        self.behave(bad, "0")
        self.wait(lambda: not self.taken_out() and not self.problems(), "its retry to pass", 60)
        self.assertEqual(self.ready()["n5"], bad)

    def test_bad_requests_from_clients_take_no_instance_out(self):
        self.deploy()
        self.clients(paths=("/", "/", "/bad"))
        self.assert_left_alone(60)

    def test_a_failure_of_a_shared_database_takes_no_instance_out(self):
        self.deploy()
        self.clients()
        for behaviour in ("1", "0", "hang"):
            self.behave("all", behaviour)
            self.assert_left_alone(25)
            self.assertTrue(behaviour == "0" or "ServiceErrors" in self.alerts())

    def test_steady_traffic_writes_nothing(self):
        self.deploy()
        self.wait_rolled_out()
        self.behave("all", "0.05")
        self.clients()
        index = self.cluster.get("/v1/workloads/shop")["index"]
        self.during(40, lambda: self.assertEqual(self.cluster.get("/v1/workloads/shop")["index"], index))


class Canaries(client_view.ClientViewCase):
    def test_a_release_that_fails_all_requests_is_rolled_back(self):
        self.assert_release_is_rolled_back("1")

    def test_an_exclusive_instance_is_compared_with_the_time_before(self):
        self.deploy(replicas=1, exclusive=True)
        self.wait_rolled_out()
        self.clients()
        done = self.release(self.spec(replicas=1, exclusive=True, env={"BEHAVIOUR": "0.2"}), "--wait")
        self.assertEqual(done.returncode, 1)
        self.assertIn("before the change, the workload failed 0% of", done.stdout + done.stderr)

    def test_twenty_good_releases_succeed_while_all_instances_fail_five_percent_of_requests(self):
        self.behave("all", "0.05")
        names = [f"shop{number}" for number in range(4)]
        for name in names:
            self.deploy(name)
            self.clients(name)

        def releases(name):
            return [self.release(self.spec(name, env={"RELEASE": str(number)}), "--wait") for number in range(5)]
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            results = [pool.submit(releases, name) for name in names]
            while not all(one.done() for one in results):
                self.during(1, lambda: self.assertEqual([self.taken_out(name) for name in names], [[]] * len(names)))
        self.assertEqual([done.stderr for one in results for done in one.result() if done.returncode], [])


class Reach(client_view.ClientViewCase):
    def test_a_floating_ip_leaves_a_node_that_loses_a_quarter_of_its_packets(self):
        self.assert_floating_ip_moves("iif eth0 numgen random mod 4 0 drop", "loses")

    def test_a_firewall_that_blocks_all_instances_takes_none_out(self):
        self.deploy(port=PORT)
        self.clients()
        for name in WORKERS:
            self.cluster.hosts[name].filter(f"iif eth0 tcp dport {PORT} drop")
        self.assert_left_alone(45)
        self.assertIn("no instance is better", self.alerts()["EndpointUnreachable"]["description"])
        for name in WORKERS:
            self.cluster.hosts[name].filter()
        self.wait(lambda: "EndpointUnreachable" not in self.alerts(), "the alert to resolve", 30)

    def test_a_firewall_that_admits_only_the_load_balancer_raises_no_alert(self):
        self.deploy(replicas=1, port=PORT, restart={"elsewhere": True})
        self.wait_until_observed()
        self.clients(rate=0.25)
        balancer = self.cluster.nodes[client_view.BALANCER].address
        for name in WORKERS:
            self.cluster.hosts[name].filter(f"iif eth0 ip saddr != {balancer} tcp dport {PORT} drop")
        self.assert_left_alone(40)
        self.assertEqual(self.problems(), "")

    def test_a_program_that_listens_on_loopback_is_not_taken_out(self):
        self.deploy(port=PORT, env={"LISTEN": "127.0.0.1"},
                    readiness={"httpGet": {"host": "127.0.0.1", "path": "/health"}})
        self.assert_left_alone(30)
        self.assertEqual(self.problems(), "")

    def test_one_observer_with_a_broken_link_does_not_move_the_floating_ip(self):
        holder = self.deploy_floating()
        clients = self.clients(floating=True, rate=10)
        began = time.monotonic()
        for observer in sorted(set(self.cluster.nodes) - {holder}):
            address = self.cluster.nodes[observer].address
            self.cluster.hosts[holder].filter(f"ip saddr {address} tcp dport {PORT} drop")
            self.assert_left_alone(15)
        self.assertEqual((self.holder(), self.problems()), (holder, ""))
        self.assertEqual({one.status for one in clients.since(began)}, {200})

    def test_an_exclusion_outlasts_the_coordinator_and_ends_with_the_fault(self):
        instances = self.deploy(port=PORT)
        self.wait_until_observed()
        self.cluster.hosts["n5"].filter(f"iif eth0 tcp dport {PORT} drop")
        self.wait(lambda: "n5" not in self.ready(), "n5 to get no traffic", 30)
        self.muster("masters", "transfer")
        self.during(25, lambda: self.assertNotIn("n5", self.ready()))
        self.cluster.hosts["n5"].filter()
        self.wait(lambda: self.ready() == instances, "it to be ready again", 40)

    def test_without_a_network_probe_no_other_node_connects(self):
        self.cluster.hosts["n4"].filter(f"iif eth0 tcp dport {PORT} counter")
        self.deploy(port=PORT, readiness={"exec": {"command": ["/bin/true"]}})
        self.assert_left_alone(15)
        rules = subprocess.check_output([*self.cluster.hosts["n4"].inside, "nft", "list", "ruleset"], text=True)
        self.assertIn("counter packets 0 ", rules)
