"""Tests how an instance that keeps failing is restarted, moved and given up, and tests postStart and preStop hooks."""
import json
import time
import unittest

import cluster as harness
from shared import ClusterCase

QUICK = {"initialDelay": "50ms", "maxDelay": "50ms"}


class RestartCase(ClusterCase):
    def apply(self, script, name="job", **keys):
        self.cluster.apply(self.cluster.spec(name, **{
            "replicas": 1, "port": None, "command": ["/bin/sh", "-c", script], "readiness": None,
            "liveness": None, "restart": QUICK, **keys}))

    def only_instance(self, name="job"):
        """Returns the workload's only instance that is meant to run. Returns None unless there is exactly one."""
        instances = [one for one in self.cluster.workload(name)["instances"] if one["wanted"] == "run"]
        return instances[0] if len(instances) == 1 else None

    def wait_instance(self, what, holds, name="job"):
        def found():
            instance = self.only_instance(name)
            return instance if instance and holds(instance) else None
        return self.cluster.wait_for(found, what, 20, 0.02)

    def muster(self, *words):
        done = self.cluster.muster(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return " ".join(done.stdout.split())


class RestartEscalation(RestartCase):
    def alert(self, status, since):
        return self.cluster.wait_for(
            lambda: self.receiver.alerts("WorkloadGivenUp", status, since, workload="job"),
            f"the receiver to get WorkloadGivenUp {status}", 20, 0.02)[0][1]

    def test_failing_instances_are_restarted_moved_given_up_and_retried_on_request(self):
        since = time.time()
        fixed = self.cluster.directory / "fixed"
        fixed.unlink(missing_ok=True)
        script = f"test -e {fixed} && exec sleep 1000; exit 3"
        self.apply(script, restart={**QUICK, "attempts": 2, "interval": "1h", "moves": 2}, update=harness.AT_ONCE)
        last = self.wait_instance("the instance to be given up",
                                  lambda one: one["failed"] and len(one["given_up_on"]) == 2)
        self.assertEqual(len({last["node"], *last["given_up_on"]}), 3)
        self.assertEqual((last["moving"], last["given_up"]), (False, True))
        same = self.cluster.directory / "same.yaml"
        same.write_text(json.dumps(json.loads(self.muster("workloads", "job", "-o", "json"))["spec"]))
        self.assertEqual(self.muster("apply", "-f", str(same), "--dry-run"), "workload job would be tried again")
        self.assertEqual(last["why"], "given up after 2 restarts: exit 3")
        self.assertIn("exit 3", self.alert("firing", since)["annotations"]["description"])
        self.assertIn("failed", self.muster("workloads", "job"))
        first, second = last["given_up_on"]
        why = self.muster("why", "workload", "job")
        at = 0
        for step in (f"on {first} is backoff: exit 3, next start after 50ms",
                     f"on {first} has failed: given up after 2 restarts: exit 3",
                     f"was given up on {first}, move 1 of 2",
                     f"was given up on {second}, move 2 of 2",
                     f"on {last['node']} has failed: given up after 2 restarts: exit 3; it is not retried"):
            self.assertIn(step, why[at:])
            at = why.index(step, at)
        self.assertIn("move 2 of 2", self.muster("why", "instance", str(last["instance"])))
        fixed.touch()
        self.muster("restart", "job")
        self.wait_instance("it to run", lambda one: one["phase"] == "ready" and not one["given_up_on"])
        self.alert("resolved", since)

    def test_given_up_instances_are_retried_after_an_apply_but_not_after_an_agent_restart(self):
        def given_up(one):
            return one["failed"]
        policy = {**QUICK, "attempts": 1}
        self.apply("exit 1", restart=policy)
        first = self.wait_instance("the instance to be given up", given_up)
        self.cluster.kill_agent(first["node"])
        self.cluster.start(first["node"])
        self.cluster.wait_whole(workloads=False)
        self.assertEqual(self.only_instance()["instance"], first["instance"])
        self.assertEqual(self.only_instance()["restarts"], first["restarts"])
        self.apply("exit 1", restart=policy)
        self.wait_instance("another instance to be given up",
                           lambda one: given_up(one) and one["instance"] != first["instance"])

    def test_a_crash_loop_reports_the_time_of_the_next_start(self):
        self.apply("kill -SEGV $$", restart={"initialDelay": "1h", "maxDelay": "1h"})
        instance = self.wait_instance("the backoff", lambda one: one["phase"] == "backoff")
        self.assertEqual(instance["why"], "signal 11")
        wait = self.cluster.get("/v1/why/instance/" + str(instance["instance"]))["events"][-1]["text"]
        self.assertTrue(wait.endswith("is backoff: signal 11, next start after 1h"), wait)
        self.assertIn(f"signal 11; next start {instance['next_start']}", self.muster("workloads", "job"))

    def test_the_events_of_a_crash_loop_are_folded(self):
        since = self.cluster.last_event()
        self.apply("exit 3", name="loop", restart={"initialDelay": "100ms", "maxDelay": "100ms", "elsewhere": False})
        self.wait_instance("20 restarts", lambda one: one["restarts"] >= 20, "loop")
        exits = [one for one in self.cluster.events(since) if one["kind"] == "instance-backoff"]
        self.cluster.remove("loop")
        self.assertEqual([(one["workload"], one["reason"]) for one in exits], [("loop", "exit 3")])
        self.assertGreater(exits[0]["repeats"], 5)
        self.assertEqual(exits[0]["details"]["variant"], "phase")
        self.assertIn(f"(the latest of {exits[0]['repeats']})", exits[0]["text"])

    def test_each_event_has_its_own_timestamp(self):
        self.apply("exec sleep 1000", name="slow", readiness={
            "exec": {"command": ["/bin/false"]}, "initialDelaySeconds": 0.5, "periodSeconds": 0.2})
        self.wait_instance("its probe's answer", lambda one: "exit 1" in one["probe"], "slow")
        self.cluster.remove("slow")
        steps = self.cluster.get("/v1/why/workload/slow")["events"]
        running = [step for step in steps if step["kind"] == "instance-running"]
        if len(running) > 1:  # a slow agent reports the start and the probe result together
            self.assertGreater(running[-1]["at_ms"], running[0]["at_ms"])
        stop = [step["kind"] for step in steps].index("workload-stopped")
        self.assertEqual(steps[stop + 1]["after_ms"], steps[stop + 1]["at_ms"] - steps[stop]["at_ms"])
        self.cluster.wait_for(lambda: self.muster("why", "workload", "slow").startswith("slow: stopped "),
                              "it to be reported as stopped", 20)

    def test_a_job_stays_done_while_its_node_is_away(self):
        spec = self.cluster.directory / "once.yaml"
        spec.write_text("{name: once, command: [/bin/true], restart: never, constraints: [node == n4]}")
        self.muster("apply", "-f", spec)
        self.wait_instance("it to be done", lambda one: one["phase"] == "done", "once")
        self.cluster.kill_agent("n4")
        self.addCleanup(self.cluster.wait_whole, workloads=False)
        self.addCleanup(self.cluster.start, "n4")
        self.wait_instance("its node to fail", lambda one: one["lost"], "once")
        self.assertIn("n4(done)", self.muster("workloads"))
        self.muster("apply", "--wait", "--timeout", "5s", "-f", spec)


class Hooks(RestartCase):
    def setUp(self):
        super().setUp()
        self.directory = self.cluster.directory / self._testMethodName
        self.directory.mkdir()

    def file(self, name):
        return self.directory / name

    def contents(self, name):
        return self.file(name).read_text() if self.file(name).exists() else ""

    def test_an_instance_is_ready_when_post_start_has_succeeded(self):
        script = (f"echo $MUSTER_WORKLOAD $WORD >{self.file('began')}; "
                  f"until test -e {self.file('go')}; do sleep 0.05; done")
        self.apply("exec sleep 1000", env={"WORD": "here"}, postStart=["/bin/sh", "-c", script],
                   readiness={"exec": {"command": ["/bin/true"]}, "periodSeconds": 0.2})
        self.cluster.wait_for(lambda: self.contents("began") == "job here\n", "the hook to run", 20)
        instance = self.wait_instance("it to run", lambda one: one["pid"] != 0)
        self.assertEqual((instance["phase"], instance["why"]), ("running", "postStart runs"))
        self.file("go").touch()
        ready = self.wait_instance("it to be ready", lambda one: one["phase"] == "ready")
        self.assertEqual(ready["pid"], instance["pid"])

    def test_a_post_start_that_fails_is_a_failed_start(self):
        self.apply("exec sleep 1000", postStart=["/bin/sh", "-c", "echo no table; exit 4"],
                   restart={**QUICK, "attempts": 1})
        instance = self.wait_instance("the instance to be given up", lambda one: one["failed"])
        self.assertIn("postStart failed: /bin/sh: exit 4: no table", instance["why"])
        self.assertFalse(self.cluster.processes("job"))

    def test_pre_stop_runs_before_sigterm_and_its_failure_is_reported(self):
        log = self.file("log")
        self.apply(f"trap 'echo SIGTERM >>{log}; exit 0' TERM; echo up >>{log}; while :; do sleep 0.05; done",
                   preStop=["/bin/sh", "-c", f"sleep 0.3; echo preStop >>{log}; echo busy; exit 5"],
                   stopGracePeriod="20s")
        self.cluster.wait_for(lambda: self.contents("log") == "up\n", "it to run", 20)
        instance = self.wait_instance("it to be ready", lambda one: one["phase"] == "ready")
        since = self.cluster.last_event()
        self.cluster.remove("job")
        event = self.cluster.wait_event("instance-stopped", since, f"instance/{instance['instance']}",
                                        "preStop failed")
        self.assertIn("exit 0; preStop failed: /bin/sh: exit 5: busy", event["text"])
        self.assertEqual(self.contents("log"), "up\npreStop\nSIGTERM\n")

    def test_a_pre_stop_may_stop_the_instance_itself(self):
        pid = self.file("pid")
        self.apply(f"echo $$ >{pid}; exec sleep 1000", stopGracePeriod="20s",
                   preStop=["/bin/sh", "-c", f"kill -INT $(cat {pid}); sleep 1000"])
        instance = self.wait_instance("it to be ready", lambda one: one["phase"] == "ready")
        self.cluster.wait_for(lambda: self.contents("pid").endswith("\n"), "its id", 20)
        since = self.cluster.last_event()
        self.cluster.remove("job")
        event = self.cluster.wait_event("instance-stopped", since, f"instance/{instance['instance']}", "is stopped")
        self.assertTrue(event["text"].endswith("is stopped: signal 2"), event)

    def test_a_pre_stop_that_hangs_leaves_time_for_sigterm(self):
        log = self.file("log")
        self.apply(f"trap 'echo SIGTERM >>{log}; exit 0' TERM; echo up >>{log}; while :; do sleep 0.05; done",
                   preStop=["/bin/sleep", "1000"], stopGracePeriod="2s")
        self.cluster.wait_for(lambda: self.contents("log") == "up\n", "it to run", 20)
        self.wait_instance("it to be ready", lambda one: one["phase"] == "ready")
        self.cluster.remove("job")
        self.assertEqual(self.contents("log"), "up\nSIGTERM\n")


if __name__ == "__main__":
    unittest.main()
