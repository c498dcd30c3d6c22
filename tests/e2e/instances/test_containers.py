"""Tests that instances run as containers, and that the containers survive failures of podman and of the agent."""
import os
import signal
import time
import unittest

import cluster as harness
from fake_podman import FakePodman

HELLO = "registry.test/hello:1"
COMMAND = ["sh", "-c", 'echo "hello from $MUSTER_WORKLOAD"; exec sleep 600']


class Containers(unittest.TestCase):
    """Three nodes; n3 has no podman."""

    def setUp(self):
        self.cluster = harness.Cluster(masters=1, workers=2, label="pod")
        self.addCleanup(self.cluster.close)
        self.podmans = {}
        for name, node in self.cluster.nodes.items():
            if name != "n3":
                self.podmans[name] = FakePodman(node.directory / "podman.sock", {HELLO: {}})
                self.addCleanup(self.podmans[name].close)
        self.cluster.start().wait_whole(30)

    def apply(self, **keys):
        fields = {"name": "web", "driver": "podman", "image": HELLO, "command": COMMAND,
                  "replicas": 1, "constraints": ["node == n2"],
                  "restart": {"initialDelay": "200ms", "maxDelay": "2s"}, **keys}
        defaults = dict.fromkeys(("port", "readiness", "liveness", "stopGracePeriod"))
        self.cluster.apply(self.cluster.spec(**{**defaults, **fields}))

    def instance(self, name="web"):
        """Returns the instance of the newest revision. An older instance stays until the new one is healthy."""
        return max(self.cluster.instances(name), key=lambda one: one["revision"],
                   default={"phase": "none", "why": "", "pid": 0})

    def wait_phase(self, phase, why="", name="web", timeout=15):
        def there():
            instance = self.instance(name)
            return instance if instance["phase"] == phase and why in instance["why"] else None
        return self.cluster.wait_for(there, f"{name} to be {phase} {why}", timeout, 0.02)

    def test_a_container_is_created_as_its_workload_specifies_and_its_output_is_read(self):
        self.apply(env={"COLOUR": "blue"}, ports=["8080:80", "127.0.0.1:5353:53/udp"],
                   volumes=["/tmp:/data:ro"], user="web", workingDir="/data",
                   limits={"cpu": "250m", "memory": "64MiB", "pids": 20})
        instance = self.wait_phase("ready")
        container, = self.podmans["n2"].running()
        self.assertEqual(instance["pid"], container.process.pid)
        order = container.order
        self.assertEqual(order["env"]["COLOUR"], "blue")
        self.assertEqual(order["env"]["MUSTER_WORKLOAD"], "web")
        self.assertEqual(order["env"]["MUSTER_PORT"], "8080")
        self.assertNotIn("MUSTER_AGENT_ID", order["env"])
        self.assertEqual([one["host_port"] for one in order["portmappings"]], [8080, 5353])
        self.assertEqual(order["mounts"][0]["source"], "/tmp")
        self.assertEqual((order["user"], order["work_dir"]), ("web", "/data"))
        self.assertEqual(order["resource_limits"]["pids"], {"limit": 20})
        said = self.cluster.wait_for(
            lambda: self.cluster.muster("logs", "web").stdout, "the output to be read", 10, 0.1)
        self.assertIn("hello from web\n", said)
        self.assertNotIn("stdout F", said)

    def test_a_pull_uses_the_login_from_a_secret_and_is_retried_after_429(self):
        podman, image = self.podmans["n2"], "registry.test/private:1"
        podman.registry[image] = "received unexpected HTTP status: 429 Too Many Requests"
        (self.cluster.directory / "login").write_text("me:p?>:w\n")
        self.cluster.muster("secret", "put", "registry", "-f", self.cluster.directory / "login").check_returncode()
        with self.assertRaisesRegex(harness.Broken, "names its registry"):
            self.apply(image="team/private:1", imagePullSecret="registry")
        self.apply(image=image, imagePullSecret="registry", restart={"initialDelay": "200ms"})
        self.cluster.wait_for(lambda: "429" in self.instance()["why"], "the first pull to fail")
        podman.registry[image] = {}
        self.wait_phase("ready")
        self.assertEqual(podman.logins[-1], {"username": "me", "password": "p?>:w"})
        self.assertEqual(self.podmans["n1"].logins, [])
        self.assertNotIn("p?>:w", self.cluster.nodes["n2"].log.read_text())

    def test_a_container_outlives_its_agent_and_is_adopted(self):
        self.apply()
        pid = self.wait_phase("ready")["pid"]
        foreign = self.podmans["n2"].add_foreign("postgres")
        self.cluster.kill_agent("n2")
        self.cluster.start("n2").wait_whole(30, workloads=False)
        self.assertEqual(self.wait_phase("ready")["pid"], pid)
        self.assertEqual(len(self.podmans["n2"].running("web")), 1)
        self.cluster.muster("delete", "web")
        self.cluster.wait_for(lambda: not self.podmans["n2"].running("web"), "it to end", 15)
        self.assertEqual(foreign.status, "running", "somebody else's is left alone")

    def test_an_agent_that_lost_its_instance_store_recognizes_its_containers(self):
        def forget():
            self.cluster.kill_agent("n2")
            for file in self.cluster.nodes["n2"].data.glob("instances.db*"):
                file.unlink()
        podman = self.podmans["n2"]
        foreign = podman.add_foreign("postgres")
        self.apply()
        pid = self.wait_phase("ready")["pid"]
        forget()
        asked = len(podman.asked)
        self.cluster.start("n2")
        self.cluster.wait_for(lambda: ("POST", "/containers/create") in podman.asked[asked:],
                              "the agent to start its instance")
        self.assertEqual(self.wait_phase("ready")["pid"], pid)
        self.assertEqual(len(podman.running("web")), 1)
        forget()
        self.cluster.muster("delete", "web")
        self.cluster.start("n2")
        self.cluster.wait_for(lambda: list(podman.containers.values()) == [foreign],
                              "what nobody wants to be removed", 30)

    def test_a_container_that_exited_while_the_agent_was_down_is_not_run_again(self):
        self.apply(command=["sh", "-c", "sleep 2; exit 3"], restart={"policy": "never"})
        self.wait_phase("ready")
        container, = self.podmans["n2"].running()
        self.cluster.kill_agent("n2")
        self.cluster.wait_for(lambda: container.status == "exited", "it to end")
        self.cluster.start("n2")
        self.wait_phase("done", "exit 3", timeout=30)
        self.cluster.wait_for(lambda: not self.podmans["n2"].containers, "it to be removed")

    def test_an_instance_in_backoff_is_not_adopted(self):
        self.apply(command=["sh", "-c", "exit 3"], restart={"initialDelay": "300s"})
        self.wait_phase("backoff", "exit 3")
        # The agent saves instances to disk in order, so `web` has been saved by the time `later` is ready.
        self.apply(name="later")
        self.wait_phase("ready", name="later")
        self.cluster.kill_agent("n2")
        self.cluster.start("n2").wait_whole(30, workloads=False)
        self.cluster.wait_for(lambda: self.instance().get("restarts") == 1, "its next start", 30, 0.05)
        self.wait_phase("backoff", "exit 3")

    def test_a_dead_container_that_podman_reports_as_created_is_removed_without_waiting(self):
        self.apply(restart={"initialDelay": "300s"})
        self.wait_phase("ready")
        podman = self.podmans["n2"]
        container, = podman.running()
        self.cluster.kill_agent("n2")
        container.kill(signal.SIGKILL)
        self.cluster.wait_for(lambda: container.status == "exited", "it to end")
        container.status = "created"  # as after a power cut
        asked = len(podman.asked)
        self.cluster.start("n2")
        self.cluster.wait_for(lambda: container.id not in podman.containers, "it to be removed", 60)
        self.assertLess(podman.asked[asked:].count(("GET", f"/containers/{container.order['name']}/json")), 3)

    def test_the_reason_of_each_exit_is_reported_and_the_container_is_removed(self):
        self.apply(command=["sh", "-c", "exit 3"], restart={"initialDelay": "30s"})
        self.wait_phase("backoff", "exit 3")
        self.cluster.wait_for(lambda: not self.podmans["n2"].containers, "it to be removed")
        self.apply(restart={"initialDelay": "30s"}, update=harness.AT_ONCE)
        os.kill(self.wait_phase("ready")["pid"], signal.SIGKILL)
        self.wait_phase("backoff", "signal 9")

    def test_a_temporary_outage_of_podman_changes_nothing(self):
        podman = self.podmans["n2"]
        self.apply(restart={"policy": "never"}, command=["sh", "-c", "sleep 600 & wait; exit 7"])
        instance = self.wait_phase("ready")
        podman.go_away()
        time.sleep(1)
        self.assertEqual(self.instance()["pid"], instance["pid"])
        children = [pid for pid in harness.pids() if self.parent(pid) == instance["pid"]]
        os.kill(children[0], signal.SIGTERM)
        container, = podman.containers.values()
        self.cluster.wait_for(lambda: container.status == "exited", "it to end")
        podman.listen()
        self.wait_phase("done", "exit 7")

    @staticmethod
    def parent(pid):
        try:
            with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
                return int(file.read().rpartition(")")[2].split()[1])
        except (OSError, ValueError):
            return 0

    def test_a_container_gets_the_stop_signal_of_its_image_and_is_killed_after_the_grace_period(self):
        self.podmans["n2"].images[HELLO]["stop_signal"] = "SIGINT"
        stubborn = 'trap "" TERM; trap "echo interrupted" INT; while :; do sleep 0.1; done'
        self.apply(command=["sh", "-c", stubborn], stopGracePeriod="1s")
        self.wait_phase("ready")
        container, = self.podmans["n2"].running()
        begun = time.monotonic()
        self.cluster.muster("delete", "web")
        self.cluster.wait_for(lambda: container.status == "exited", "it to end")
        self.assertGreater(time.monotonic() - begun, 0.9)
        self.assertEqual(container.code, 137)
        log = self.cluster.nodes["n2"].data / "logs"
        self.cluster.wait_for(lambda: "interrupted" in "".join(one.read_text() for one in log.glob("*.log")),
                              "its output to be written down")

    def test_a_container_without_a_grace_period_gets_the_timeout_of_podman(self):
        self.podmans["n2"].images[HELLO]["stop_timeout"] = 1
        self.apply(command=["sh", "-c", 'trap "" TERM; echo begun; sleep 600'])
        self.cluster.wait_for(lambda: "begun" in self.cluster.muster("logs", "web").stdout, "its output", 10, 0.05)
        container, = self.podmans["n2"].running()
        self.assertNotIn("stop_timeout", container.order)
        begun = time.monotonic()
        self.cluster.muster("delete", "web")
        self.cluster.wait_for(lambda: container.status == "exited", "it to be killed", 8)
        self.assertGreater(time.monotonic() - begun, 0.9)

    def test_an_image_is_pulled_and_a_stop_does_not_wait_for_the_pull(self):
        podman = self.podmans["n2"]
        podman.registry["registry.test/new:1"] = {}
        podman.pulls_go_on.clear()
        self.apply(image="registry.test/new:1")
        self.wait_phase("starting", "pulls")
        self.cluster.muster("delete", "web")
        self.cluster.wait_for(lambda: not self.cluster.workloads(), "nobody to wait for it")
        self.apply(image="registry.test/new:1")
        podman.pulls_go_on.set()
        self.wait_phase("ready")

    def test_an_unreachable_registry_is_retried_soon(self):
        registry = self.podmans["n2"].registry
        registry["registry.test/far:1"] = "connection refused"
        self.apply(image="registry.test/far:1", restart={"initialDelay": "100ms", "maxDelay": "10m"})
        self.wait_phase("backoff", "connection refused")
        registry["registry.test/far:1"] = {}
        self.wait_phase("ready")

    def test_a_container_that_cannot_start_reports_why_and_is_not_retried_soon(self):
        podman = self.podmans["n2"]
        podman.images["registry.test/arm:1"] = {"Architecture": "arm64"}
        for keys, why in (
                ({"image": "registry.test/none:1"}, "manifest unknown"),
                ({"image": "registry.test/arm:1"}, "is for arm64 CPUs"),
                ({"volumes": ["/no/such:/data"]}, "/no/such: no such file or directory")):
            with self.subTest(why):
                self.apply(**{"restart": {"maxDelay": "10m"}, **keys})
                self.wait_phase("refused", why)
                asked = len(podman.asked)
                time.sleep(0.5)
                self.assertLessEqual(len(podman.asked), asked + 2, "it is not tried again soon")
        podman.busy.add(8080)
        self.apply(ports=["8080:80"])
        self.wait_phase("backoff", "address already in use")
        podman.busy.clear()
        self.wait_phase("ready")

    def test_probes_run_in_the_container(self):
        flag = self.cluster.directory / "flag"
        probe = {"exec": {"command": ["sh", "-c", f"echo $COLOUR $MUSTER_PROBE; test -e {flag}"]},
                 "periodSeconds": 0.1}
        self.apply(env={"COLOUR": "blue"}, readiness=probe)
        self.wait_phase("running")
        self.cluster.wait_for(lambda: "exit 1: blue exec" in self.instance().get("probe", ""),
                              "its answer to be reported")
        flag.touch()
        self.wait_phase("ready")
        hangs = {"exec": {"command": ["sh", "-c", "sleep 300"]}, "timeoutSeconds": 0.3,
                 "initialDelaySeconds": 0.1, "periodSeconds": 0.1, "failureThreshold": 2}
        self.apply(liveness=hangs, restart={"initialDelay": "30s"})
        self.wait_phase("backoff", "no answer within 300 ms")
        self.cluster.wait_for(lambda: not any(one["Running"] for one in
                                              self.podmans["n2"].execs.values()), "them to end")

    def test_an_exec_probe_whose_exit_podman_did_not_see_does_not_pass(self):
        for when in ("before", "after"):
            self.podmans["n2"].loses_execs = when
            self.apply(name=when, readiness={"exec": {"command": ["false"]}, "timeoutSeconds": 20})
            self.cluster.wait_for(lambda when=when: "did not run it to its end" in self.instance(when)["probe"],
                                  "the reason to be reported", 30, 0.05)
            self.assertEqual(self.instance(when)["phase"], "running")

    def test_a_container_is_stopped_and_killed_while_podman_hangs(self):
        podman = self.podmans["n2"]
        for name, heard, grace, end in (("willing", signal.SIGTERM, "1h", signal.SIGTERM),
                                        ("deaf", signal.SIGWINCH, "200ms", signal.SIGKILL)):
            podman.images[HELLO]["stop_signal"] = int(heard)
            self.apply(name=name, stopGracePeriod=grace)
            self.wait_phase("ready", name=name)
            container, = podman.running(name)
            with podman.lock:
                self.cluster.muster("delete", name)
                self.cluster.wait_for(lambda one=container: one.status == "exited", "it to end", 20)
            self.assertEqual(container.code, 128 + end)

    def test_a_probe_connects_to_the_published_port(self):
        address = self.cluster.network + "200"
        self.apply(ports=[f"{address}:8080:80"], readiness={"tcpSocket": {}})
        said = self.cluster.wait_for(lambda: self.instance()["probe"], "its answer", 30, 0.05)
        self.assertIn(f"tcp {address}:8080: ", said)

    def test_hooks_run_in_the_container(self):
        output = self.cluster.directory / "told"
        echo = 'echo "$COLOUR $MUSTER_INSTANCE_ID" >>'
        self.apply(env={"COLOUR": "blue"}, postStart=["sh", "-c", f"{echo}{output}.start"],
                   preStop=["sh", "-c", f"{echo}{output}.stop"])
        instance_id = self.wait_phase("ready")["instance"]
        self.cluster.muster("delete", "web")
        self.cluster.wait_for(lambda: not self.podmans["n2"].containers, "it to be removed")
        commands = [one["argv"][-1] for one in self.podmans["n2"].execs.values()]
        self.assertEqual(commands, [f"{echo}{output}.start", f"{echo}{output}.stop"])
        for end in ("start", "stop"):
            self.assertEqual(output.with_suffix(f".{end}").read_text(), f"blue {instance_id}\n")

    def test_slow_probes_do_not_block_hooks(self):
        podman = self.podmans["n2"]
        slow = {"exec": {"command": ["sleep", "600"]}, "timeoutSeconds": 600}
        self.apply(name="slow", replicas=32, liveness=slow, readiness=slow, stopGracePeriod="1s")
        self.cluster.wait_for(lambda: len(podman.execs) == 64, "all that may run at once", 90)
        self.apply(postStart=["true"])
        self.wait_phase("ready", timeout=30)

    def test_the_example_runs(self):
        for podman in self.podmans.values():
            podman.registry["docker.io/library/nginx:1.27"] = {
                "entrypoint": [str(self.cluster.hello)]}
        example = harness.ROOT / "systemd/examples/container.yaml"
        applied = self.cluster.muster("apply", "-f", example, "--wait", timeout=60)
        self.assertEqual((applied.returncode, applied.stderr), (0, ""))
        order = self.podmans["n1"].running("manuals")[0].order
        self.assertEqual(order["mounts"][0]["destination"], "/usr/share/nginx/html")

    def test_prefetch_pulls_the_image_on_nodes_that_could_take_over(self):
        image = {"Id": "large", "Digest": "sha256:large"}
        for podman in self.podmans.values():
            podman.registry["registry.test/large:1"] = podman.registry["registry.test/large@sha256:large"] = image
        self.apply(image="registry.test/large:1", prefetch=True, constraints=[])
        self.wait_phase("ready")
        self.cluster.wait_for(lambda: all(image in one.images.values() for one in self.podmans.values()),
                              "it to be there", 20)
        self.assertEqual(sum(len(one.running()) for one in self.podmans.values()), 1)

    def test_containers_are_placed_only_on_nodes_with_podman(self):
        self.apply(constraints=["node == n3"])
        self.cluster.wait_for(lambda: any("podman" in reason for reason in self.cluster.workload(
            "web").get("unplaceable", [])), "the reason to be reported")
        self.podmans["n3"] = FakePodman(self.cluster.nodes["n3"].directory / "podman.sock",
                                        {HELLO: {}})  # simulates installing podman
        self.addCleanup(self.podmans["n3"].close)
        self.wait_phase("ready", timeout=30)


if __name__ == "__main__":
    unittest.main()
