"""Tests that silences, as users write them, mute the matching alerts and no others."""
import re
import time

from shared import ClusterCase


class Silences(ClusterCase):
    def silence(self, *matchers):
        made = self.cluster.muster("silence", "add", *matchers, "--for", "10m")
        self.assertEqual(made.returncode, 0, made.stderr)
        name = made.stdout.strip()
        self.addCleanup(self.cluster.muster, "silence", "end", name)
        return name

    def apply_unplaceable(self, name):
        self.cluster.apply(self.cluster.spec(name, replicas=1, constraints=["zone == nowhere"]))

    def notified(self, name, since):
        return self.receiver.alerts("WorkloadUnplaceable", "firing", since, workload=name)

    def test_a_regular_expression_in_quotes_matches_the_whole_value(self):
        since = time.time()
        self.silence('alertname=~"Workload.*"', 'workload !~ "web-.*"')
        for name in ("db", "web-1", "webs"):
            self.apply_unplaceable(name)
        self.cluster.wait_for(lambda: self.notified("web-1", since), "the one that is not silenced", 20)
        time.sleep(1)  # gives the silenced alerts time to arrive, if they were sent
        self.assertEqual(self.notified("db", since) + self.notified("webs", since), [])

    def test_a_regular_expression_that_is_too_costly_is_refused(self):
        refused = self.cluster.muster("silence", "add", r'node=~"\pL{30}"')
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("too costly", refused.stderr)

    def test_all_alerts_except_some_can_be_silenced(self):
        since = time.time()
        made = self.cluster.muster("silence", "add", 'workload!~"shop.*"')
        self.assertEqual(made.returncode, 0, made.stderr)
        name = made.stdout.strip()
        self.addCleanup(self.cluster.muster, "silence", "end", name)
        self.assertIn("every alert that has no workload", made.stderr)
        self.apply_unplaceable("cache")
        self.cluster.wait_for(lambda: re.search(f"{name} .*cache", self.cluster.muster("alerts").stdout),
                              "the one that is silenced", 20)
        self.apply_unplaceable("shop-1")
        self.cluster.wait_for(lambda: self.notified("shop-1", since), "the one that is not silenced", 20)
        self.assertEqual(self.notified("cache", since), [])

    def test_the_end_of_a_silence_sends_the_alerts_that_still_fire(self):
        since = time.time()
        name = self.silence("alertname~Workload*", "workload=db")
        self.apply_unplaceable("db")
        self.apply_unplaceable("other")
        self.cluster.wait_for(lambda: self.notified("other", since), "the one that is not silenced", 20)
        self.assertEqual(self.notified("db", since), [])
        self.assertEqual(self.cluster.muster("silence", "end", name).returncode, 0)
        self.cluster.wait_for(lambda: self.notified("db", since), "the one that was silenced", 20)

    def test_the_listed_matchers_use_the_input_syntax(self):
        self.silence("NodeFailed", "node = n1", 'zone!~"a|b"')
        listed = self.cluster.muster("silence", "list").stdout
        self.assertIn('alertname==NodeFailed node==n1 zone!~"a|b"', listed)

    def test_the_errors_and_warnings_for_doubtful_matchers_suggest_alternatives(self):
        for matcher, why in (("node~n1|n2", "=~"), ("workload!~web.*", "regular expression"), ('node=~"("', "RE2")):
            with self.subTest(matcher=matcher):
                refused = self.cluster.muster("silence", "add", matcher)
                self.assertEqual(refused.returncode, 2, refused.stdout)
                self.assertIn(why, refused.stderr)
        for matcher, why in (("instance=n1", "workload"), ("node=db~1", "db~1"), ("NodeFaild", "NodeFailed")):
            with self.subTest(matcher=matcher):  # only a warning, because an alert that is posted to the API may match
                warned = self.cluster.muster("silence", "add", matcher)
                self.assertEqual(self.cluster.muster("silence", "end", warned.stdout.strip()).returncode, 0)
                self.assertRegex(warned.stderr, f"warning: .*{why}")
        for matcher in ('workload=~".*"', 'workload=~"web|"'):
            wide = self.cluster.muster("silence", "add", matcher)
            self.assertEqual(wide.returncode, 1, wide.stdout)
            self.assertIn("every alert that has none of their labels", wide.stderr)
            self.assertNotIn("warning", wide.stderr)
        self.assertIn("NodeFailed", self.cluster.muster("silence", "add", "--help").stdout)
        warned = self.cluster.muster("silence", "add", "NodeDown", "--for", "1s")
        self.assertEqual(warned.returncode, 0)
        self.assertIn("NodeFailed", warned.stderr)
        warned = self.cluster.muster("silence", "add", "severity=page", "--for", "1s")
        self.assertEqual(warned.returncode, 0)
        self.assertIn("critical warning", warned.stderr)
        warned = self.cluster.muster("silence", "add", "workload=", "--for", "1s")
        self.assertEqual(warned.returncode, 0)
        self.assertIn("every alert that has no workload", warned.stderr)
