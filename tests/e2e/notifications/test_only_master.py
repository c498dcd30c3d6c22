"""Tests that a worker reports the failure of the only master, and which nodes get the receivers for that."""
import json
import signal
import unittest

import cluster as harness
import lan
from configured import OwnCase
from receiver import Receiver
from secured import SecuredCase

HAS_RECEIVERS = "this node has receivers to notify"
DROPPED = "this node has dropped its receivers"


class OnlyMaster(OwnCase):
    def watchers(self, cluster):
        return [node for node in cluster.nodes.values() if HAS_RECEIVERS in node.log.read_text()]

    def test_its_death_is_one_incident_that_ends_when_it_returns(self):
        cluster, pager = self.begin(1, 2), self.enterContext(Receiver())
        self.secret("pager", "the-routing-key")
        self.muster("alerts", "apply", "-f", self.write("alerts.yaml", json.dumps({
            "builtin_rules": False, "route": {"receiver": "pager"},
            "receivers": [{"name": "pager", "pagerduty_configs": [
                {"routing_key": {"secret": "pager"}, "url": f"{pager.root}/enqueue"}]}]})))
        self.wait(lambda: self.watchers(cluster), "a worker to get the receiver")
        cluster.kill_node("n1")
        self.wait(lambda: pager.requests, "the page", 30)
        cluster.start("n1")
        self.wait(lambda: len(pager.requests) > 1, "the all-clear")
        watcher, = self.watchers(cluster)
        page, all_clear = (json.loads(one.body) for one in pager.requests)
        self.assertIn(f"{watcher} gets no answer from n1, the only master", page["payload"]["summary"])
        self.assertEqual([(one["event_action"], one["routing_key"], one["dedup_key"]) for one in (page, all_clear)],
                         [(action, "the-routing-key", page["dedup_key"]) for action in ("trigger", "resolve")])
        for file in [watcher.log, *watcher.data.glob("*.*")]:
            self.assertNotIn(b"the-routing-key", file.read_bytes() if file.is_file() else b"", file)

    def test_nobody_hears_of_an_orderly_stop_or_of_a_muted_master(self):
        ends = {"leaves": (signal.SIGINT, ()), "restarts": (signal.SIGUSR1, ()),
                "is cordoned": (signal.SIGKILL, ("node", "cordon", "n1")),
                "is silenced": (signal.SIGKILL, ("silence", "add", "node=n1", "--comment", "planned")),
                "dies": (signal.SIGKILL, ())}
        hooks = {name: self.enterContext(Receiver()) for name in ends}
        clusters = {name: self.enterContext(harness.Cluster(1, 1, [("hook", hook.url)])).start()
                    for name, hook in hooks.items()}
        for name, (_, command) in ends.items():
            cluster = clusters[name].wait_whole()
            cluster.wait_for(lambda: self.watchers(cluster), "n2 to get the receiver")
            if command:
                cluster.muster(*command, node="n2", check=True)
        for name, (number, _) in ends.items():
            master = clusters[name].nodes["n1"]
            master.wanted = False
            master.agent.send_signal(number)
            master.agent.wait(15 * harness.SCALE)
        # The last master has ended last, so the other workers have waited longer.
        clusters["dies"].wait_for(lambda: hooks["dies"].alerts("NodeFailed", node="n1"), "the alert", 30)
        self.assertEqual([name for name, hook in hooks.items() if hook.alerts("NodeFailed")], ["dies"])


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class PulledCable(unittest.TestCase):
    def test_a_node_that_was_offline_does_not_report_the_other_one_when_it_returns(self):
        cluster = lan.Lan(1, 1, label="cable")
        self.addCleanup(cluster.close)
        hook = self.enterContext(Receiver(lan.OWN))
        cluster.start().wait_whole()
        path = cluster.nodes["n1"].config.with_name("alerts.yaml")
        path.write_text(json.dumps({"builtin_rules": False, "route": {"receiver": "hook"}, "receivers": [
            {"name": "hook", "webhook_configs": [{"url": hook.url}]}]}))
        cluster.muster("alerts", "apply", "-f", path, check=True)
        cluster.cut("n1")
        cluster.wait_for(lambda: "did not take a notification" in cluster.nodes["n1"].log.read_text(), "a try", 30)
        cluster.plug("n1")
        cluster.wait_whole()
        cluster.apply(json.dumps({"name": "later", "command": ["/bin/false"], "job": {"retries": 0}}))
        cluster.wait_for(lambda: hook.alerts("JobFailed"), "n1 to notify again", 60)
        self.assertEqual([one for *_, body in hook.notifications for one in body["alerts"]
                          if one["labels"].get("node") == "n2"], [])


class Receivers(SecuredCase):
    joining = (("n3", "agent"), ("n2", "agent"))

    def logged(self, node, text):
        return text in (self.directory / f"{node}.log").read_text()

    def test_the_oldest_worker_has_them_until_it_is_revoked_or_there_are_more_masters(self):
        path = self.directory / "alerts.yaml"
        path.write_text(json.dumps({"builtin_rules": False, "route": {"receiver": "hook"}, "receivers": [
            {"name": "hook", "webhook_configs": [{"url": self.enterContext(Receiver()).url}]}]}))
        self.ask("alerts", "apply", "-f", path, status=0)
        self.wait(lambda: self.logged("n3", HAS_RECEIVERS), "n3 to get them")
        self.assertFalse(self.logged("n2", HAS_RECEIVERS))
        self.ask("revoke", "n3", status=0)
        self.wait(lambda: self.logged("n3", DROPPED) and self.logged("n2", HAS_RECEIVERS), "them to move to n2")
        self.join("n4", "master")
        self.start("n4")
        self.wait(lambda: self.logged("n2", DROPPED), "n2 to drop them")


if __name__ == "__main__":
    unittest.main()
