"""Do silences, as people write them, keep a receiver from hearing what they name, and only that?"""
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

    def stuck(self, name):
        self.cluster.apply(self.cluster.spec(name, replicas=1, constraints=["zone == nowhere"]))

    def heard(self, name, since):
        return self.receiver.alerts("WorkloadUnplaceable", "firing", since, workload=name)

    def test_a_regular_expression_in_quotes_is_of_the_whole_value(self):
        since = time.time()
        self.silence('alertname=~"Workload.*"', 'workload !~ "web-.*"')
        for name in ("db", "web-1", "webs"):
            self.stuck(name)
        self.cluster.wait_for(lambda: self.heard("web-1", since), "the one that is not silenced", 20)
        time.sleep(1)  # the others' time to come, if they came
        self.assertEqual(self.heard("db", since) + self.heard("webs", since), [])

    def test_a_regular_expression_that_is_too_costly_is_refused(self):
        refused = self.cluster.muster("silence", "add", r'node=~"\pL{30}"')
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("too costly", refused.stderr)

    def test_all_but_some_can_be_silenced(self):
        since = time.time()
        made = self.cluster.muster("silence", "add", 'workload!~"shop.*"')
        self.assertEqual(made.returncode, 0, made.stderr)
        name = made.stdout.strip()
        self.addCleanup(self.cluster.muster, "silence", "end", name)
        self.assertIn("every alert that has no workload", made.stderr)
        self.stuck("cache")
        self.cluster.wait_for(lambda: re.search(f"{name} .*cache", self.cluster.muster("alerts").stdout),
                              "the one that is silenced", 20)
        self.stuck("shop-1")
        self.cluster.wait_for(lambda: self.heard("shop-1", since), "the one that is not silenced", 20)
        self.assertEqual(self.heard("cache", since), [])

    def test_the_end_of_a_silence_lets_what_still_fires_be_heard(self):
        since = time.time()
        name = self.silence("alertname~Workload*", "workload=db")
        self.stuck("db")
        self.stuck("other")
        self.cluster.wait_for(lambda: self.heard("other", since), "the one that is not silenced", 20)
        self.assertEqual(self.heard("db", since), [])
        self.assertEqual(self.cluster.muster("silence", "end", name).returncode, 0)
        self.cluster.wait_for(lambda: self.heard("db", since), "the one that was silenced", 20)

    def test_what_is_listed_can_be_written_again(self):
        self.silence("NodeFailed", "node = n1", 'zone!~"a|b"')
        listed = self.cluster.muster("silence", "list").stdout
        self.assertIn('alertname==NodeFailed node==n1 zone!~"a|b"', listed)

    def test_what_can_match_nothing_is_refused_with_what_there_is(self):
        for matcher, why in (("node~n1|n2", "=~"), ("workload!~web.*", "regular expression"), ('node=~"("', "RE2")):
            with self.subTest(matcher=matcher):
                refused = self.cluster.muster("silence", "add", matcher)
                self.assertEqual(refused.returncode, 2, refused.stdout)
                self.assertIn(why, refused.stderr)
        for matcher, why in (("instance=n1", "workload"), ("node=db~1", "db~1"), ("NodeFaild", "NodeFailed")):
            with self.subTest(matcher=matcher):  # an alert that is posted may have it
                doubted = self.cluster.muster("silence", "add", matcher)
                self.assertEqual(self.cluster.muster("silence", "end", doubted.stdout.strip()).returncode, 0)
                self.assertRegex(doubted.stderr, f"warning: .*{why}")
        for matcher in ('workload=~".*"', 'workload=~"web|"'):
            wide = self.cluster.muster("silence", "add", matcher)
            self.assertEqual(wide.returncode, 1, wide.stdout)
            self.assertIn("every alert that has none of their labels", wide.stderr)
            self.assertNotIn("warning", wide.stderr)
        self.assertIn("NodeFailed", self.cluster.muster("silence", "add", "--help").stdout)
        doubted = self.cluster.muster("silence", "add", "NodeDown", "--for", "1s")
        self.assertEqual(doubted.returncode, 0)
        self.assertIn("NodeFailed", doubted.stderr)
        doubted = self.cluster.muster("silence", "add", "severity=page", "--for", "1s")
        self.assertEqual(doubted.returncode, 0)
        self.assertIn("critical warning", doubted.stderr)
        doubted = self.cluster.muster("silence", "add", "workload=", "--for", "1s")
        self.assertEqual(doubted.returncode, 0)
        self.assertIn("every alert that has no workload", doubted.stderr)
