#!/usr/bin/python3
"""Tests that each checker of the fleet detects an injected violation and accepts correct behaviour. No agent runs."""
import itertools
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest
from typing import Any

import levels
import plan
import settled
import traffic
import usage
import week
import writes
from agents import Node
from reused import HERE, ROOT, Figures
from alert_log import Notification, AlertLog
from split_brain import Holders, Witnesses
from verdicts import Violated


class Requests(unittest.TestCase):
    def test_a_failed_request_counts_unless_it_overlaps_a_node_loss(self) -> None:
        losses = [traffic.Loss(100, 102)]
        for began, ended, count in ((90, 99, 1), (99, 101, 0), (101, 106, 0), (102.5, 103, 1)):
            self.assertEqual(len(traffic.unexcused([traffic.Failed("router", began, ended, "503")], losses)), count)


class Writes(unittest.TestCase):
    def test_a_write_is_wrong_if_it_is_lost_altered_or_applied_although_refused(self) -> None:
        for outcome, value in ((writes.ACKNOWLEDGED, ""), (writes.REFUSED, "k"), (writes.UNKNOWN, "x")):
            self.assertEqual(len(writes.judge({"k": outcome}, {"k": value} if value else {})), 1, outcome)

    def test_a_write_of_unknown_outcome_may_be_present_or_absent(self) -> None:
        outcomes = {"a": writes.ACKNOWLEDGED, "b": writes.REFUSED, "c": writes.UNKNOWN, "d": writes.UNKNOWN}
        self.assertEqual(writes.judge(outcomes, {"a": "a", "c": "c"}), [])


class Twice(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.place = pathlib.Path(directory.name, "w")
        self.witnesses = Witnesses(self.place.parent, ["w"])

    def witness(self, role: str, node: str, token: int = 1) -> "subprocess.Popen[bytes]":
        process = subprocess.Popen([HERE / "witness.sh", role, self.place], start_new_session=True,
                                   env={**os.environ, "MUSTER_NODE": node, "MUSTER_INSTANCE_ID": node,
                                        "MUSTER_FENCING_TOKEN": str(token)})
        self.addCleanup(self.end, process)
        return process

    def end(self, process: "subprocess.Popen[bytes]") -> None:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def check_after(self, lines: int) -> list[str]:
        deadline = time.monotonic() + 30
        while (self.place / "said").read_text().count("\n") < lines:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)
        return self.witnesses.check()

    def member(self, node: str) -> "subprocess.Popen[bytes]":
        process, deadline = self.witness("member", node), time.monotonic() + 30
        while self.witness("check", node).wait():
            self.assertLess(time.monotonic(), deadline)
        return process

    def test_exclusive_instances_may_follow_each_other_but_not_overlap(self) -> None:
        first = self.witness("exclusive", "n1", 1)
        self.assertEqual(self.check_after(1), [])
        self.end(first)
        self.witness("exclusive", "n2", 2)
        self.assertEqual(self.check_after(2), [])
        self.witness("exclusive", "n3", 3)
        self.assertRegex(self.check_after(3)[0], "began on n3 while another was there")

    def test_a_promotion_is_allowed_only_after_a_demotion_or_a_death(self) -> None:
        members = {node: self.member(node) for node in ("n1", "n2", "n3")}
        for role, node in (("promote", "n1"), ("demote", "n1"), ("promote", "n2")):
            self.assertEqual(self.witness(role, node).wait(), 0)
        self.end(members["n2"])
        self.witness("promote", "n3").wait()
        self.assertEqual(self.check_after(3), [])
        self.witness("promote", "n1").wait()
        self.assertRegex(self.check_after(5)[0], "beside instance n3")

    def test_a_decreasing_fencing_token_is_detected(self) -> None:
        (self.place / "said").write_text("began 5 n1 now\nbegan 4 n2 now\n")
        self.assertRegex(self.check_after(2)[0], "token 4 after 5")

    def test_two_holders_of_an_address_are_detected_but_a_move_within_a_round_is_allowed(self) -> None:
        holders = Holders("10.80.9.1")
        found = [len(holders.note(frozenset(macs))) for macs in ("a", "ab", "b", "bc", "bc", "bc")]
        self.assertEqual(found, [0, 0, 0, 0, 1, 0])


def notification(status: str, key: str, name: str = "NodeFailed") -> Notification:
    alert = {"status": status, "fingerprint": name, "startsAt": "then", "labels": {"alertname": name, "node": "n7"}}
    return 100.0, {"Idempotency-Key": key}, {"alerts": [alert]}


class Alerts(unittest.TestCase):
    def test_a_repeat_counts_unless_it_has_the_same_key(self) -> None:
        received = [notification("firing", "1"), notification("firing", "1"), notification("resolved", "2")]
        alert_log = AlertLog(received)
        self.assertEqual((alert_log.check(), alert_log.repeats, alert_log.unresolved(101)), ([], 1, []))
        received.append(notification("resolved", "3"))
        self.assertRegex(alert_log.check()[0], "sent as resolved again")

    def test_missing_and_unresolved_alerts_are_detected(self) -> None:
        alert_log = AlertLog([notification("firing", "1"), notification("firing", "2", "CoordinatorChanged")])
        self.assertEqual(alert_log.missing("NodeFailed", ["n7", "n8"], 99), ["no NodeFailed of n8"])
        self.assertEqual(alert_log.missing("NodeFailed", ["n7"], 101), ["no NodeFailed of n7"])
        self.assertEqual([len(alert_log.unresolved(now)) for now in (101, 200)], [1, 2])


def instance(node: str, phase: str = "ready", lost: bool = False) -> dict[str, Any]:
    return {"instance": 1, "node": node, "phase": phase, "lost": lost}


class Convergence(unittest.TestCase):
    def complaints(self, *instances: dict[str, Any], **more: Any) -> int:
        return len(list(settled.of_workloads({"w": {"instances": instances, **more}}, {"w": 1}, {"n1", "n2"})))

    def test_instances_that_are_missing_surplus_not_ready_or_on_a_dead_node_are_detected(self) -> None:
        self.assertEqual(self.complaints(instance("n1"), instance("n9", lost=True)), 0)
        for instances in ((), (instance("n1"), instance("n2", lost=True)), (instance("n1", "backoff"),),
                          (instance("n9"),)):
            self.assertEqual(self.complaints(*instances), 1, instances)
        self.assertEqual(self.complaints(instance("n1"), rollout={"under_way": True, "state": "rolling"}), 1)

    def test_a_record_that_differs_from_the_machines_is_detected(self) -> None:
        records = [{"name": "n1", "state": "alive", "registered": True}, {"name": "n2", "state": "failed"}]
        self.assertEqual([len(list(settled.of_nodes(records, present))) for present in ({"n1"}, {"n2"})], [0, 2])
        self.assertEqual([len(list(settled.of_processes("n1", {1}, running))) for running in ({1}, {2})], [0, 2])


class Agents(unittest.TestCase):
    def node(self, *command: str) -> Node:
        node = Node.__new__(Node)  # skips the creation of a machine
        node.name, node.log, node.agent = "n1", pathlib.Path(os.devnull), subprocess.Popen(command)
        return node

    def test_an_agent_that_exits_on_its_own_is_detected(self) -> None:
        node = self.node("false")
        assert node.agent
        node.agent.wait()
        self.assertRaisesRegex(Violated, "ended by itself with 1", node.require_running)

    def test_an_agent_that_fails_when_it_is_stopped_is_detected(self) -> None:
        self.assertRaisesRegex(Violated, "ended with -10", self.node("sleep", "60").end, signal.SIGUSR1)

    def test_a_broken_invariant_in_a_log_is_detected(self) -> None:
        self.assertEqual(week.log_findings("n1", "well\nE invariant broken: x\nwell\n"),
                         ["n1 says: invariant broken: x"])


class Growth(unittest.TestCase):
    def test_only_warm_samples_of_the_same_role_are_compared(self) -> None:
        figures = Figures()
        seen = (1, False, 50, 5), (16, False, 100, 20), (60, False, 110, 20), (70, True, 300, 99)
        usage.add_growth(figures, [usage.Sample(("n3", 1), leads, 0, 60 * minute, 0, memory, 9, descriptors, 0)
                                   for minute, leads, memory, descriptors in seen])
        self.assertEqual(figures.missed(), ["growth: memory"])
        self.assertEqual(figures.summaries()["growth: memory"]["max"], 10)

    def test_growth_after_half_an_hour_has_its_own_limit(self) -> None:
        figures = Figures()
        usage.add_growth(figures, [usage.Sample(("n3", 1), False, 0, 60 * minute, 0, memory, 9, 20, 0)
                                   for minute, memory in ((16, 112), (31, 100), (120, 111))])
        self.assertEqual(figures.missed(), ["growth: memory after 30 minutes"])


class Levels(unittest.TestCase):
    def test_a_value_may_grow_by_a_fifth_or_up_to_its_bound(self) -> None:
        first = {"n1": {"series": 100.0, "logs MiB": 1.0}}
        self.assertEqual(list(levels.grown(first, {"n1": {"series": 119, "logs MiB": 256, "snapshots": 1}})), [])
        self.assertEqual(list(levels.grown(first, {"n1": {"series": 121, "logs MiB": 257, "reloads": 1}})),
                         ["n1: series grew from 100 to 121", "n1: logs MiB grew from 1 to 257",
                          "n1: reloads grew from 0 to 1"])

    def test_the_manual_states_every_bound(self) -> None:
        for bound, row in levels.BOUNDS.values():
            self.assertIn(f"| {row} |", (ROOT / "docs/reference/limits.md").read_text())
            self.assertEqual(row.split(" | ")[1].split()[0], str(bound))


class Plan(unittest.TestCase):
    def test_a_seed_draws_the_same_week_and_every_act(self) -> None:
        count = len(plan.ACTS) + len(plan.OFTEN)
        first, again, other = (list(itertools.islice(plan.draw(seed, ()), count)) for seed in (1, 1, 2))
        self.assertEqual((first, set(first)), (again, set(plan.ACTS)))
        self.assertNotEqual(first, other)


if __name__ == "__main__":
    unittest.main()
