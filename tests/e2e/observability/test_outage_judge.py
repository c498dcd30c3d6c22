"""Tests that each rule of outage_judge.py can fail."""
import dataclasses
import unittest

from on_call import subjects_in
from outage_judge import Evidence, PagerEvent, Request, Subject, judge

SHOP = Subject("shop", frozenset({"n4"}), probe_period=2)


def requests(*failures):
    return [Request(at, any(begin <= at < end for begin, end in failures)) for at in range(300)]


def trigger(at, subject, incident="a"):
    return PagerEvent(at, "trigger", incident, frozenset({subject}))


def resolve(at, incident="a"):
    return PagerEvent(at, "resolve", incident, frozenset())


class Judge(unittest.TestCase):
    TRUTH = Evidence(requests((100, 160)), [trigger(130, "shop"), resolve(165)],
                     [(90, "Operational"), (135, "Outage"), (170, "Operational")], [(101, 162)])

    def problems(self, subject=SHOP, **changes):
        verdict = judge(subject, dataclasses.replace(self.TRUTH, **changes))
        self.assertTrue(verdict.applies)
        return [one.partition(", but ")[2] for one in verdict.problems]

    def test_the_truth_passes(self):
        self.assertEqual(self.problems(), [])

    def test_the_rule_applies_to_failures_that_add_up_to_more_than_30_s(self):
        for last, problems in ((10, 0), (11, 3)):
            verdict = judge(SHOP, Evidence(requests((10, 20), (50, 60), (90, 90 + last)), [], [], []))
            self.assertEqual((verdict.applies, verdict.failed_s, len(verdict.problems)),
                             (bool(problems), 20 + last, problems))

    def test_the_rule_applies_only_while_most_requests_fail(self):
        for failing, applies in ((1, False), (2, True)):  # of three requests
            seen = [Request(at / 10, at % 3 < failing) for at in range(3000)]
            self.assertEqual(judge(SHOP, Evidence(seen, [], [], [])).applies, applies)

    def test_a_person_must_hear_of_the_subject_or_its_cause(self):
        self.assertEqual(self.problems(pager=[trigger(130, "n4")]), [])
        for pager in ([], [trigger(130, "blog")], [trigger(20, "shop"), resolve(30)]):
            self.assertEqual(self.problems(pager=pager), ["nobody was notified"])

    def test_no_all_clear_may_come_while_the_client_fails(self):
        early = ["an all-clear came 50.0 s after the first failure, while it still failed"]
        both = [trigger(120, "n4", "b"), trigger(130, "shop")]
        self.assertEqual(self.problems(pager=[trigger(130, "n4"), resolve(150)]), early)
        self.assertEqual(self.problems(pager=[*both, resolve(150)]), early)
        self.assertEqual(self.problems(pager=[*both, resolve(150, "b")]), [])
        self.assertEqual(self.problems(requests=requests((100, 144), (145, 160)),
                                       pager=[trigger(130, "shop"), resolve(150)]), [])

    def test_the_status_page_must_show_the_outage(self):
        self.assertEqual(self.problems(shown=[(103, "Outage"), (135, "Degraded"), (140, "Operational")]),
                         ["the status page showed Degraded and Operational"])
        self.assertEqual(self.problems(shown=[]), ["the status page showed nothing"])

    def test_the_recorded_length_must_be_within_a_tenth_or_a_probe_period(self):
        self.assertEqual(self.problems(recorded=[(100, 130), (136, 160)]), [])
        self.assertEqual(self.problems(recorded=[(107, 160)]), ["53.0 s are recorded"])
        self.assertEqual(self.problems(recorded=[(100, 167)]), ["67.0 s are recorded"])
        self.assertEqual(self.problems(recorded=[]), ["0.0 s are recorded"])
        self.assertEqual(self.problems(dataclasses.replace(SHOP, probe_period=10), recorded=[(110, 160)]), [])

    def test_what_muster_cannot_observe_must_still_reach_a_person(self):
        unseen = dataclasses.replace(SHOP, is_observable=False)
        self.assertEqual(self.problems(unseen, pager=[], shown=[], recorded=[]), ["nobody was notified"])

    def test_an_alert_about_another_workload_does_not_name_its_node_as_a_cause(self):
        text = ("FIRING: blog is down\nalertname=WorkloadFailing node=n4 workload=blog \nid 1, since 2\n\n"
                "FIRING: n5 has failed\nalertname=NodeFailed node=n5 \nid 3, since 4\n")
        self.assertEqual(subjects_in(text), {"blog", "n5"})


if __name__ == "__main__":
    unittest.main()
