"""Tests that the instance count follows the metrics, and is held when an operator sets it or a metric fails."""
import unittest

from prometheus import Prometheus
from steered import BUSY, IDLE, ON_WORKERS, ClassCase, exporter, version

SCALE = "/v1/workloads/{name}/scale"
LOAD = [{"metric": "load", "target": 10}]
BAD_METRICS = {"nan": "load NaN\n", "negative": "load -1\n", "missing": "other 1\n"}


class Scaling(ClassCase):
    """Starts all autoscaled workloads at once, because samples arrive only every 5 s.

    No workload scales down within 5 minutes.
    """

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
        for name, page in BAD_METRICS.items():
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

    def reach(self, name, count):
        self.wait(lambda: self.cluster.workload(name)["wanted"] == count and self.cluster.settled(name),
                  f"{name} to have {count} instances", 25)

    def held_back(self, name, words):
        self.wait(lambda: words in self.cluster.get(SCALE.format(name=name))["held"], f"{name} to be held: {words}", 25)
        return self.scale(name)

    def test_a_count_by_hand_creates_no_revision_and_holds_until_the_next_apply(self):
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
        self.assertEqual((self.cluster.workload("web")["revision"], len(self.event_texts("scaled"))), (1, 3))
        self.muster("scale", "web", "many", status=2)
        self.muster("scale", "none", 1, status=3)
        self.check("POST", SCALE, {"copies": -1}, 400, name="web")

    def test_a_count_of_an_autoscaler_survives_apply_and_rollback_and_an_operator_overrides_it(self):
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

    def test_a_rule_that_cannot_work_is_refused_and_the_key_is_named(self):
        scale = {"max": 3, "metrics": [{"cpu": "80%"}]}
        for keys, *text in (({"scale": {**scale, "min": 4}}, "scale.min", "more than scale.max"),
                            ({"scale": scale, "replicas": None, "on": "every node"}, "scale: has no meaning"),
                            ({"scale": scale, "resources": None}, "scale.metrics[0].cpu", "resources.cpu"),
                            ({"scale": {"maxReplicas": 3}}, "write max")):
            with self.subTest(text):
                self.refused(version(self.cluster, 1, **keys), *text)
        self.place(version(self.cluster, 1, name="each", replicas=None, on="every node", **IDLE))
        self.assertIn("cannot be scaled", self.muster("scale", "each", 2, status=1))

    def test_counters_become_rates_and_the_highest_recommendation_applies_up_to_max(self):
        self.reach("rate", 3)
        self.assertRegex(self.event_texts("scaled", "rate")[0],
                         r"3 instances, was 1.*requests_total.*1 x 2[45]\d[.\d]* / 100")
        self.wait_metric("muster_scale_wanted", "rate", lambda value: value == 3)
        self.assertEqual(self.cluster.workload("rate")["revision"], 1)

    def test_cpu_and_memory_are_percentages_and_a_step_adds_at_most_four_instances(self):
        self.reach("hot", 2)
        self.assertRegex(self.event_texts("scaled", "hot")[0], "cpu: 1 x .*% / 1 ?%.*scale.max is 2")
        self.assertRegex(self.event_texts("scaled", "large")[0], "5 instances, was 1.*memory: .*by 4 or 100 %")

    def test_one_prometheus_value_is_the_total_for_all_instances(self):
        self.reach("queue", 4)
        self.assertEqual(len(self.event_texts("scaled", "queue")), 1)
        self.assertIn("4 instances, was 2", self.event_texts("scaled", "queue")[0])

    def test_within_ten_percent_nothing_changes_and_a_doubled_load_adds_instances(self):
        self.wait(lambda: "within 10 %" in self.muster("scale", "steady"), "a sample")
        self.assertRegex(self.muster("scale", "steady"), r"by its autoscaler; min 1, max 4\n.*\n  instance \d+: 10.5\n")
        (self.cluster.directory / "steady.page").write_text("load 20\n")
        self.wait(lambda: self.event_texts("scaled", "steady"), "more instances", 10)
        self.assertIn("2 instances, was 1", self.event_texts("scaled", "steady")[0])

    def test_lowering_the_count_is_limited_by_the_highest_recommendation_of_five_minutes(self):
        self.held_back("calm", "5 minutes")
        self.assertRegex(self.muster("scale", "calm"), r"(?s)2 wanted.*asks for 1\n.*held back: it goes down only")

    def test_missing_nan_or_negative_metrics_do_not_scale_down_and_are_reported_once(self):
        for name in BAD_METRICS:
            with self.subTest(name):
                self.wait(lambda name=name: self.event_texts("scale-held", name), "the event")
                state = self.held_back(name, "load: instance")
                self.assertEqual((state["copies"], state["metrics"][0]["wish"]), (2, None))
        self.reach("rate", 3)  # ensures that at least two samples have been taken
        self.assertEqual([len(self.event_texts("scale-held", name)) for name in BAD_METRICS], [1] * 3)

    def test_without_room_the_count_stops_with_an_alert(self):
        self.wait_alert("WorkloadUnplaceable", "cramped")
        state = self.held_back("cramped", "no node has room")
        self.assertEqual((state["copies"], self.nodes_of("cramped")), (3, ["n2", "n3"]))


if __name__ == "__main__":
    unittest.main()
