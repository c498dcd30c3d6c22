"""Tests that one problem wakes a person once, and that every view agrees on what is down."""
import time
import unittest

import on_call
import paging
from outage_judge import Subject


class Paging(paging.PagingCase):
    def test_a_dead_coordinator_is_one_incident(self):
        self.begin(3, 0)
        self.node_dies(self.cluster.coordinator())

    def test_a_crashing_database_with_an_application_and_a_check_behind_it_is_one_incident(self):
        self.database_fails("crash", after=["db"])

    def test_a_site_that_answers_500_is_down_in_every_view_until_a_request_succeeds(self):
        self.begin(1, 0)
        self.site("shop")
        client = self.client(Subject("shop"))
        fault = self.write("shop", "500")
        self.wait(self.pager.events, "a page", paging.PAGED_WITHIN)
        client.is_paused = True  # no request fails any more, and the probe passes
        self.keep_until(time.time() + 35)
        self.assertEqual(self.on_call.page.shown("shop")[-1][1], "Outage", self.evidence())
        self.assertRegex(self.run_muster("status").stdout, r"problems +1\n+critical: shop .*fails its clients")
        self.assertLess(self.cluster.get("/v1/workloads/shop")["uptime_24h"], 0.9)
        self.assertEqual({one.action for one in self.pager.events()}, {"trigger"}, self.evidence())
        fault.unlink()
        client.is_paused = False
        self.wait_all_clear()
        self.wait(lambda: self.on_call.page.shown("shop")[-1][1] == "Operational", "the status page to follow")
        self.assertEqual([one.count("resolve") for one in self.pager.incidents().values()], [1], self.evidence())
        self.assert_truthful()

    def test_short_outages_that_add_up_page(self):
        self.begin(1, 0)
        self.site("api", port=8080, readiness={"httpGet": {"path": "/health"}, "periodSeconds": 0.5})
        address = self.cluster.nodes["n1"].address
        self.client(Subject("api", probe_period=0.5), lambda: on_call.answers(address, 8080))
        for _ in range(4):
            fault = self.write("api", "503")
            self.keep_until(time.time() + 10)
            fault.unlink()
            self.keep_until(time.time() + 6)
        self.assert_truthful()
        self.assertEqual(len(self.pager.incidents()), 1, self.evidence())

    def test_a_follower_that_is_cut_off_says_only_what_it_knows_and_only_if_it_lasts(self):
        self.begin(3, 0)
        follower, others = self.entry, [name for name in self.cluster.nodes if name != self.entry]
        began = time.time()
        self.cluster.part(follower, others)
        self.keep_until(began + 6)
        self.cluster.part(follower, others, parted=False)
        self.cluster.wait_whole()
        self.keep_until(began + 20)
        self.assertEqual((self.hook.alerts("QuorumLost"), self.pager.describe()), ([], ""))

        def paged(name):
            return [one.text for one in self.pager.events() if f"alertname={name} " in one.text]
        self.cluster.part(follower, others)
        self.wait(lambda: paged("QuorumLost") and paged("NodeFailed"), "both sides to page", paging.PAGED_WITHIN)
        self.assertIn(f"{follower} reaches no other master", paged("QuorumLost")[0])
        self.assertEqual([set(one) for one in self.pager.incidents().values()], [{"trigger"}], self.evidence())
        self.cluster.part(follower, others, parted=False)
        self.wait_all_clear()
        self.wait(lambda: self.hook.alerts("QuorumLost", "resolved"), "the end of QuorumLost")
        self.assertEqual(len(self.pager.incidents()), 1, self.evidence())


if __name__ == "__main__":
    unittest.main()
