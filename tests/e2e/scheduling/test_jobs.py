"""Tests that a job runs once and on time, even when the coordinator dies or the clocks change."""
import calendar
import json
import os
import pwd
import time
import unittest

import cluster as harness
from command_line import test_options
from receiver import Receiver
from services import metric
from steered import ON_WORKERS, ClassCase, Steering
from command_line.test_options import prints_and_keeps_running

NOTE = 'echo "$MUSTER_WORKLOAD $MUSTER_NODE $MUSTER_RUN_NUMBER $MUSTER_RUN" >> "$NOTES"\n'
WAIT_FOR_FILE = 'until [ -e "$NOTES.$MUSTER_WORKLOAD" ]; do sleep 0.05; done'
YEARLY = {"schedule": "@yearly"}


def job(notes, name, script="", rules=(), **keys):
    """Returns the spec of a job that records each attempt in `notes` and then runs `script`."""
    return json.dumps({"name": name, "command": ["/bin/sh", "-c", NOTE + script], "env": {"NOTES": str(notes)},
                       "job": dict(rules), **keys})


def seconds(text):
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S"))


class JobHelpers(Steering):
    start_command = test_options.Options.start_command

    def make(self, name, *words, **keys):
        self.addCleanup(self.cluster.remove, name)
        self.cluster.apply(job(self.notes, name, *words, **keys))

    def job(self, name):
        return self.cluster.get(f"/v1/jobs/{name}", self.cluster.coordinator())

    def wait_runs(self, name, *states, timeout=15):
        self.wait(lambda: tuple(one["state"] for one in self.job(name)["runs"]) == states,
                  f"the runs of {name} to be {states}", timeout)
        return self.read("/v1/jobs/{name}", name=name)["runs"]

    def attempts(self, name):
        """Returns [node, run number, scheduled time] for each attempt of the job."""
        return [line.split()[1:] for line in self.notes.read_text().splitlines() if line.split()[0] == name]

    def let_finish(self, name):
        self.write(f"notes.{name}", "")


class Jobs(JobHelpers, ClassCase):
    """A retry comes only after 10 s, so setUpClass starts the job that the last test examines."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        notes = cls.cluster.directory / "retried"
        cls.cluster.apply(job(notes, "second-try", '[ `wc -l < "$NOTES"` = 2 ]', {"retries": 1}))

    def test_a_job_runs_once_and_again_only_when_it_is_changed_or_started(self):
        self.addCleanup(self.cluster.remove, "once")
        spec = job(self.notes, "once", "echo done")
        self.apply(spec, "--wait")
        self.assertIn("unchanged", self.apply(spec))
        (run,) = self.wait_runs("once", "succeeded")
        self.assertEqual([(one[1], seconds(one[2])) for one in self.attempts("once")],
                         [("1", seconds(run["scheduled"]))])
        self.assertIn("done", self.muster("logs", "once"))
        self.assertRegex(self.muster("job", "list"), r"(?m)^once +once .* succeeded ")
        self.wait_metric("muster_job_last_success_timestamp_seconds", "once",
                         lambda value: int(value) == seconds(run["ended"]))
        self.apply(job(self.notes, "once", "echo other"), "--wait")
        self.muster("job", "start", "once")
        self.wait_runs("once", *["succeeded"] * 3)
        self.check("POST", "/v1/jobs/{name}/start", name="once")
        self.wait(lambda: [one["run"] for one in self.job("once")["runs"]] == [2, 3, 4], "three to be kept")
        self.assertRegex(self.muster("job", "runs", "once"), r"(?m)^4 .* succeeded ")
        self.assertEqual([one[1] for one in self.attempts("once")], ["1", "2", "3", "4"])
        self.assertEqual((len(self.event_texts("run-began", "once")), len(self.event_texts("run-ended", "once"))),
                         (4, 4))
        self.assertIn("no schedule", self.muster("job", "suspend", "once", status=1))
        self.muster("job", "runs", "none", status=3)

    def test_a_run_that_fails_fires_an_alert_until_a_run_succeeds(self):
        self.addCleanup(self.cluster.remove, "fails")
        spec = job(self.notes, "fails", '[ -e "$NOTES.fails" ] || exit 7', {"retries": 0})
        self.assertRegex(self.apply(spec, "--wait", status=1), "run 1 of fails has failed: .*7")
        self.wait_alert("JobFailed", "fails")
        self.wait_metric("muster_job_failed", "fails", lambda value: value == 1)
        self.let_finish("fails")
        self.muster("job", "start", "fails")
        self.wait_runs("fails", "failed", "succeeded")
        self.wait_alert("JobFailed", "fails", "resolved")
        self.wait_metric("muster_job_failed", "fails", lambda value: value == 0)

    def test_a_run_is_killed_at_its_timeout(self):
        self.make("endless", WAIT_FOR_FILE, {"timeout": "500ms"})
        (run,) = self.wait_runs("endless", "failed")
        self.assertIn("timeout", run["why"])
        self.assertGreaterEqual(run["seconds"], 0.5)
        self.assertEqual(run["attempts"], 1)
        self.wait(lambda: not self.cluster.processes("endless"), "it to be ended")

    def test_runs_overlap_according_to_the_overlap_setting(self):
        for rule, status, states in (("forbid", 1, ["running"]), ("allow", 0, ["running", "running"]),
                                     ("replace", 0, ["replaced", "running"])):
            with self.subTest(rule):
                self.make(rule, WAIT_FOR_FILE, {**YEARLY, "overlap": rule})
                self.muster("job", "start", rule)
                self.wait(lambda rule=rule: self.attempts(rule), "the first")
                self.muster("job", "start", rule, status=status)
                self.wait_runs(rule, *states)
                self.wait(lambda rule=rule, states=states: (len(self.attempts(rule)), len(self.nodes_of(rule))) ==
                          (len(states), states.count("running")), "so many to run")
                self.let_finish(rule)
                self.wait_runs(rule, *[one.replace("running", "succeeded") for one in states])

    def test_on_every_node_parallel_limits_the_concurrent_instances(self):
        self.make("each", WAIT_FOR_FILE, {"parallel": 2}, on="every node")
        self.wait(lambda: len(self.attempts("each")) == 2, "two to run")
        self.assertEqual(len(self.cluster.instances("each")), 2)
        self.let_finish("each")
        self.assertEqual(self.wait_runs("each", "succeeded")[0]["succeeded"], 3)
        self.assertEqual(sorted(one[0] for one in self.attempts("each")), ["n1", "n2", "n3"])
        self.assertIn("3 of 3", self.muster("job", "runs", "each"))

    def test_a_command_is_run_once_and_forgotten(self):
        user = "nobody" if os.geteuid() == 0 else pwd.getpwuid(os.geteuid()).pw_name
        said = self.muster("run", "--on", "every node", "--user", user, "--timeout", "1m", "--wait", "--",
                           "/bin/sh", "-c", "echo `id -un` on $MUSTER_NODE")
        for node in self.cluster.nodes:
            self.assertIn(f"{user} on {node}", said)
        failed = self.run_muster("run", "--wait", "--", "/bin/sh", "-c", "echo why; exit 7")
        self.assertEqual((failed.returncode, "why" in failed.stdout), (1, True), failed)
        self.assertIn("timeout", self.muster("run", "--timeout", "200ms", "--wait", "--", "/bin/sleep", 600, status=1))
        self.assertEqual([one["name"] for one in self.read("/v1/jobs")["jobs"]], ["second-try"])
        name = self.muster("run", "--", "/bin/true").split()[0]
        self.addCleanup(self.cluster.remove, name)
        self.wait_runs(name, "succeeded")
        self.muster("run", "--on", "some nodes", "--", "/bin/true", status=2)

    def test_a_silent_command_stays_silent_and_an_interrupted_one_is_stopped(self):
        silent = self.run_muster("run", "--wait", "--", "/bin/true")
        self.assertEqual((silent.returncode, silent.stdout, silent.stderr), (0, "", ""))
        self.assertIn("n3", self.muster("run", "--on", "every node", "--wait", "--", "/bin/false", status=1))
        waiting = self.start_command("run", "--wait", "--", "/bin/sleep", "600")
        (name,) = self.wait(lambda: [one["name"] for one in self.read("/v1/jobs")["jobs"]
                                     if self.cluster.processes(one["name"]) and one["name"] != "second-try"], "it")
        waiting.terminate()
        self.assertEqual(waiting.wait(10 * harness.SCALE), 1)
        self.wait(lambda: not self.cluster.processes(name), "it to be ended")

    def test_listings_with_watch_show_changes(self):
        self.make("watched", rules=YEARLY)
        self.wait(lambda: self.job("watched")["next"], "its next time")
        index = self.read("/v1/jobs", "?stale", node="n2")["index"]
        listing = self.start_command("job", "list", "--watch")
        runs = self.start_command("job", "runs", "watched", "--watch")
        self.assertTrue(prints_and_keeps_running(listing, "@yearly") and prints_and_keeps_running(runs, "ATTEMPTS"))
        self.check("POST", "/v1/jobs/{name}/suspend", name="watched")
        self.assertTrue(prints_and_keeps_running(listing, "suspended"))
        self.assertTrue(self.read("/v1/jobs/{name}", f"?index={index}&wait=10s", name="watched")["suspended"])
        self.check("POST", "/v1/jobs/{name}/resume", name="watched")
        listed = self.read("/v1/jobs", f"?index={index}&wait=10s")["jobs"]
        self.assertEqual([one["suspended"] for one in listed if one["name"] == "watched"], [False])
        self.muster("job", "start", "watched")
        self.assertTrue(prints_and_keeps_running(runs, "succeeded"))

    def test_rules_that_cannot_work_are_refused_and_the_error_names_the_key(self):
        for rules, keys, *said in (({"schedule": "59 23 31 2 *"}, {}, "job.schedule", "never"),
                                   ({**YEARLY, "timeZone": "Europe/Atlantis"}, {}, "job.timeZone", "Atlantis"),
                                   ({"schedule": ""}, {}, "job.schedule"),
                                   ({}, {"replicas": 2}, "replicas: has no meaning"),
                                   ({}, {"restart": {"policy": "never"}}, "restart: has no meaning"),
                                   ({"parallel": 2}, {}, "job.parallel"),
                                   ({"backoffLimit": 2}, {}, "write retries")):
            with self.subTest(said):
                self.refused(job(self.notes, "bad", rules=rules, **keys), *said)

    def test_the_run_on_a_lost_node_is_repeated_for_the_same_time_and_consumes_no_retry(self):
        self.make("lost", WAIT_FOR_FILE, {"retries": 0}, constraints=ON_WORKERS)
        (first,) = self.wait(lambda: self.attempts("lost"), "it to run")
        self.addCleanup(self.cluster.start)
        self.cluster.kill_node(first[0])
        self.let_finish("lost")
        self.wait(lambda: "awaited" in (self.cluster.workload("lost")["waiting"] or ""), "the run to wait for its node")
        self.assertEqual(self.attempts("lost"), [first])
        self.cluster.muster("node", "forget", first[0], check=True)
        self.wait_runs("lost", "succeeded")
        self.assertEqual(self.attempts("lost"), [first, ["n2" if first[0] == "n3" else "n3", *first[1:]]])

    def test_when_the_other_tests_are_done_the_failed_attempt_has_been_retried(self):
        (run,) = self.wait_runs("second-try", "succeeded")
        self.assertEqual(run["attempts"], 2)
        self.assertGreaterEqual(run["seconds"], 10)
        self.assertEqual(self.receiver.alerts("JobFailed", workload="second-try"), [])


class ShiftedClock(harness.Cluster):
    """A cluster whose agents' clocks are shifted to the time that a test needs."""
    ahead = 0

    def library(self):
        return self.binary.parent / "libother-clock.so"

    def environment(self):
        return {**super().environment(), "LD_PRELOAD": str(self.library()), "OTHER_CLOCK_SECONDS": str(self.ahead)}

    def now(self):
        return time.time() + self.ahead

    def start_at(self, moment):
        for node in self.nodes.values():
            if node.alive():
                self.kill_agent(node.name)
        self.ahead = round(moment - time.time())
        self.start().wait_whole(workloads=False)


class Schedules(JobHelpers, unittest.TestCase):
    def begin(self, masters, workers, at):
        self.prepare()
        self.since = 0
        self.receiver = self.enterContext(Receiver())
        self.cluster = self.enterContext(ShiftedClock(masters, workers, [("hook", self.receiver.url)], label="shifted"))
        if not self.cluster.library().is_file():
            self.skipTest(f"{self.cluster.library()} is missing: run ./run build release")
        self.cluster.start_at(seconds(at))

    def schedule(self, name, line, script="", constraints=(), **rules):
        self.cluster.apply(job(self.notes, name, script, {"schedule": line, **rules}, constraints=constraints))
        return seconds(self.wait(lambda: self.job(name)["next"], "its next time"))

    def times(self, name):
        return [seconds(one[2]) for one in self.attempts(name)]

    def test_one_run_starts_although_the_coordinator_dies_just_when_it_is_due(self):
        self.begin(3, 1, "2031-01-10T10:00:00")
        due = self.schedule("nightly", "30 2 * * *", constraints=ON_WORKERS, timeZone="Europe/Berlin")
        self.assertEqual(due, seconds("2031-01-11T01:30:00"))
        self.wait_metric("muster_job_next_run_timestamp_seconds", "nightly", lambda value: value == due)
        nights = [due, due + 24 * 3600]
        # The offsets, in seconds, kill the coordinator just before it starts the run, and while it starts the run.
        for count, (night, offset) in enumerate(zip(nights, (-0.05, 0.002)), 1):
            self.cluster.start_at(night - 3)
            coordinator = self.wait(self.cluster.coordinator, "a coordinator")
            self.cluster.wait_for(lambda at=night + offset: self.cluster.now() >= at, "its time", 10, 0.001)
            self.cluster.kill_agent(coordinator)
            self.wait_runs("nightly", *["succeeded"] * count)
            self.assertEqual(self.times("nightly"), nights[:count])
        self.assertEqual((len(self.event_texts("run-began", "nightly")), self.event_texts("run-missed", "nightly")),
                         (2, []))

    def test_of_several_missed_runs_the_latest_is_started_unless_it_is_too_late(self):
        self.begin(1, 0, "2031-03-30T00:10:00")  # at 01:00 UTC, Berlin's clocks go from 02:00 to 03:00
        one = seconds("2031-03-30T01:00:00")
        self.assertEqual(self.schedule("skipped", "30 2 * * *", timeZone="Europe/Berlin"), one)
        self.schedule("often", "5-55/10 * * * *")
        self.schedule("strict", "@hourly", startingDeadline="1m")
        self.schedule("resting", "@hourly")
        self.muster("job", "suspend", "resting")
        self.cluster.start_at(one + 600)
        self.wait_runs("skipped", "succeeded")
        self.assertEqual(self.wait_runs("often", "missed", "succeeded")[0]["missed"], 5)
        self.assertIn("missed 5 runs", self.event_texts("run-missed", "often")[0])
        self.assertIn("startingDeadline", self.wait_runs("strict", "missed")[0]["why"])
        self.wait_alert("JobLate", "strict")
        self.assertEqual([self.times(name) for name in ("skipped", "often", "strict", "resting")],
                         [[one], [one + 300], [], []])
        self.assertEqual(metric(self.cluster, "n1", 'muster_job_next_run_timestamp_seconds{workload="resting"}'), 0)
        self.muster("job", "resume", "resting")
        next_run = 'muster_job_next_run_timestamp_seconds{workload="resting"}'
        self.cluster.wait_for(lambda: metric(self.cluster, "n1", next_run) == one + 3600, "its next time")
        self.assertEqual(self.times("resting"), [])
        self.muster("job", "start", "strict")
        self.wait_alert("JobLate", "strict", "resolved")


if __name__ == "__main__":
    unittest.main()
