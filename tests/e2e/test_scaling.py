"""Does the number of copies follow what they measure, and stay where an operator or a failing metric holds it?"""
import unittest

from prometheus import Prometheus
from steered import BUSY, IDLE, ON_WORKERS, ClassCase, exporter, version

SCALE = "/v1/workloads/{name}/scale"
LOAD = [{"metric": "load", "target": 10}]
BLIND = {"nan": "load NaN\n", "negative": "load -1\n", "missing": "other 1\n"}


class Scaling(ClassCase):
    """Samples come every 5 s: all that is measured is begun at once. Nothing goes down within 5 minutes."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cluster = cls.cluster

        def begin(metrics, most, replicas=1, least=None, **keys):
            scale = {"max": most, "metrics": metrics, **({"min": least} if least else {})}
            cluster.apply(version(cluster, 1, replicas=replicas, scale=scale, **keys))
        prometheus = cls.prometheus = cls.enterClassContext(Prometheus(cluster, configuration="global: {}\n"))
        begin([{"metric": 'requests_total{code="200"}', "target": 100}, *LOAD], 3,
              **exporter(cluster, "rate", 'requests_total{code="200"} 250\nrequests_total{code="404"} 900\nload 1\n'))
        begin([{**LOAD[0], "path": "/stats", "port": 9100}], 20, constraints=ON_WORKERS,
              **{**exporter(cluster, "cramped", "load 30\n", 9100, "/stats"), "port": 9100})
        begin(LOAD, 4, **exporter(cluster, "steady", "load 10.5\n"))
        begin(LOAD, 4, replicas=2, **exporter(cluster, "calm", "load 1\n"))
        for name, page in BLIND.items():
            begin(LOAD, 4, replicas=2, **exporter(cluster, name, page))
        begin([{"cpu": "1%"}], 2, name="hot", **BUSY)
        begin([{"memory": "0.001%"}], 20, name="large", **IDLE)
        prometheus.wait_ready()
        begin([{"prometheus": {"url": prometheus.url, "query": "vector(35)"}, "target": 10}], 20, least=2,
              name="queue", **IDLE)

    def setUp(self):
        super().setUp()
        self.since = 0

    def scale(self, name):
        return self.read(SCALE, name=name)

    def reach(self, name, copies):
        self.wait(lambda: self.cluster.workload(name)["wanted"] == copies and self.cluster.settled(name),
                  f"{name} to have {copies} copies", 25)

    def held_back(self, name, words):
        self.wait(lambda: words in self.cluster.get(SCALE.format(name=name))["held"], f"{name} to be held: {words}", 25)
        return self.scale(name)

    def test_a_count_by_hand_makes_no_revision_and_holds_until_the_next_apply(self):
        spec = version(self.cluster, 1, replicas=2, **IDLE)
        self.place(spec)
        self.assertIn("web: 2 wanted, by its file", self.muster("scale", "web"))
        self.assertIn("web has 4 copies, was 2", self.muster("scale", "web", 4))
        self.reach("web", 4)
        self.check("POST", SCALE, {"copies": 0}, name="web")
        self.reach("web", 0)
        self.assertEqual(self.read(SCALE, "?stale", name="web", node="n2")["set_by"], "operator")
        self.assertIn("no `scale:`", self.muster("scale", "web", "auto", status=1))
        self.apply(spec)
        self.reach("web", 2)
        self.assertEqual((self.cluster.workload("web")["revision"], len(self.told("scaled"))), (1, 3))
        self.muster("scale", "web", "many", status=2)
        self.muster("scale", "none", 1, status=3)
        self.check("POST", SCALE, {"copies": -1}, 400, name="web")

    def test_a_count_of_an_autoscaler_outlasts_apply_and_revert_and_an_operator_overrules_it(self):
        # A metric that never has a value, so that no sample changes the count while the test runs.
        empty = {"prometheus": {"url": self.prometheus.url, "query": "no_such_series"}, "target": 10}
        keys = {"name": "auto", "replicas": 1, "scale": {"min": 2, "max": 3, "metrics": [empty]}, **IDLE}
        self.place(version(self.cluster, 1, **keys))
        self.reach("auto", 2)
        self.muster("scale", "auto", 4)
        self.reach("auto", 4)
        self.held_back("auto", "an operator has set it")
        self.assertIn("auto has 3 copies, was 4", self.muster("scale", "auto", "auto"))
        self.apply(version(self.cluster, 2, **keys), "--wait")
        self.assertEqual(self.versions("auto"), [2] * 3)
        self.muster("rollout", "revert", "auto")
        self.wait(lambda: self.versions("auto") == [1] * 3, "the revert to keep the count")
        self.assertEqual(self.scale("auto")["set_by"], "autoscaler")

    def test_a_rule_that_cannot_work_is_refused_by_its_key(self):
        scale = {"max": 3, "metrics": [{"cpu": "80%"}]}
        for keys, *said in (({"scale": {**scale, "min": 4}}, "scale.min", "more than scale.max"),
                            ({"scale": scale, "replicas": None, "on": "every node"}, "scale: has no meaning"),
                            ({"scale": scale, "resources": None}, "scale.metrics[0].cpu", "resources.cpu"),
                            ({"scale": {"maxReplicas": 3}}, "write max")):
            with self.subTest(said):
                self.refused(version(self.cluster, 1, **keys), *said)
        self.place(version(self.cluster, 1, name="each", replicas=None, on="every node", **IDLE))
        self.assertIn("cannot be scaled", self.muster("scale", "each", 2, status=1))

    def test_counters_are_rates_and_the_highest_wish_counts_up_to_max(self):
        self.reach("rate", 3)
        self.assertRegex(self.told("scaled", "rate")[0], r"3 instances, was 1.*requests_total.*1 x 2[45]\d[.\d]* / 100")
        self.wait_metric("muster_scale_wanted", "rate", lambda value: value == 3)
        self.assertEqual(self.cluster.workload("rate")["revision"], 1)

    def test_cpu_and_memory_are_percentages_and_it_goes_up_by_four_at_most(self):
        self.reach("hot", 2)
        self.assertRegex(self.told("scaled", "hot")[0], "cpu: 1 x .*% / 1 ?%.*scale.max is 2")
        self.assertRegex(self.told("scaled", "large")[0], "5 instances, was 1.*memory: .*by 4 or 100 %")

    def test_one_number_of_prometheus_is_for_all_copies(self):
        self.reach("queue", 4)
        self.assertEqual(len(self.told("scaled", "queue")), 1)
        self.assertIn("4 instances, was 2", self.told("scaled", "queue")[0])

    def test_within_a_tenth_nothing_moves_and_when_the_load_doubles_copies_come(self):
        self.wait(lambda: "within 10 %" in self.muster("scale", "steady"), "a sample")
        self.assertRegex(self.muster("scale", "steady"), r"by its autoscaler; min 1, max 4\n.*\n  instance \d+: 10.5\n")
        (self.cluster.directory / "steady.page").write_text("load 20\n")
        self.wait(lambda: self.told("scaled", "steady"), "more instances", 10)
        self.assertIn("2 instances, was 1", self.told("scaled", "steady")[0])

    def test_it_goes_down_only_to_the_highest_wish_of_five_minutes(self):
        self.held_back("calm", "5 minutes")
        self.assertRegex(self.muster("scale", "calm"), r"(?s)2 wanted.*wishes 1\n.*held back: it goes down only")

    def test_metrics_that_fail_are_nan_or_negative_scale_nothing_down_which_is_said_once(self):
        for name in BLIND:
            with self.subTest(name):
                self.wait(lambda name=name: self.told("scale-held", name), "it to be said")
                told = self.held_back(name, "load: instance")
                self.assertEqual((told["copies"], told["metrics"][0]["wish"]), (2, None))
        self.reach("rate", 3)  # which takes two samples
        self.assertEqual([len(self.told("scale-held", name)) for name in BLIND], [1] * 3)

    def test_without_room_the_count_stops_with_an_alert(self):
        self.wait_alert("WorkloadUnplaceable", "cramped")
        told = self.held_back("cramped", "no node has room")
        self.assertEqual((told["copies"], self.nodes_of("cramped")), (3, ["n2", "n3"]))


if __name__ == "__main__":
    unittest.main()
