"""Tests the guarantees of the shipped unit under a real systemd. Run `./run test-systemd` as root."""
import contextlib
import json
import threading
import time

import bed


class Service(bed.Bed):
    @contextlib.contextmanager
    def always_ready(self):
        """Asserts that the masters list a ready instance at every poll during the block."""
        done, seen = threading.Event(), []

        def watch():
            while not done.is_set() or len(seen) < 4:  # at least four polls, even if the block ends sooner
                seen.append(len(self.instances()))
        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            yield
        finally:
            done.set()
            watcher.join()
        self.assertGreater(min(seen), 0, seen)

    def events(self, kind):
        events = json.loads(self.muster("events", "-o", "json"))["events"]
        return [event["text"] for event in events if event["kind"] == kind]

    def shell(self, node, script):
        return self.bed("sh", node, "timeout", "60", "sh", "-ec", script)

    def add_to_unit(self, node, lines):
        """Adds lines to the unit's [Service] section until the test ends."""
        place = "/run/systemd/system/muster.service.d"
        self.addCleanup(self.shell, node, f"rm -r {place}; systemctl daemon-reload; systemctl start muster")
        self.shell(node, f"mkdir {place}; echo '[Service]\n{lines}' >{place}/test.conf; systemctl daemon-reload")

    def place(self, name, script="true", **keys):
        """Runs another workload on n3 until the test ends.

        Returns its process id, which the workload writes to /run/NAME after `script` has run.
        """
        self.addCleanup(self.muster, "delete", name)
        command = ["/bin/sh", "-ec", f"{script}; echo $$ >/run/{name}; exec sleep 1d"]
        self.muster("apply", "--wait", "-f", "-", input=json.dumps(
            {"name": name, "command": command, "constraints": ["node == n3"], **keys}))
        return int(self.wait_for("its script", lambda: self.shell("n3", f"cat /run/{name} || true")))

    def test_systemctl_restart_keeps_the_instances(self):
        before = node, _ = self.only_instance()
        self.bed("sh", node, "systemctl", "restart", "muster")
        self.assertTrue(self.runs(*before))
        self.assertIn(node, "".join(self.events("node-restarting")))
        pinned = self.place("pinned")  # a movable instance may move before the crashed agent is back
        self.bed("sh", "n3", "systemctl", "kill", "--kill-whom=main", "--signal=KILL", "muster")
        self.wait_for("the agent", lambda: "active" in self.bed(
            "sh", "n3", "sh", "-c", "systemctl is-active muster || true").split())
        self.assertTrue(self.runs("n3", pinned))

    def test_systemctl_stop_replaces_the_instances_on_other_nodes(self):
        node, pid = self.only_instance()
        self.addCleanup(self.bed, "sh", node, "systemctl", "start", "muster")
        with self.always_ready():
            self.bed("sh", node, "systemctl", "stop", "muster")
        self.assertFalse(self.runs(node, pid))
        self.assertEqual(self.states()[node], "left")
        self.assertNotEqual(self.only_instance()[0], node)
        self.bed("sh", node, "systemctl", "start", "muster")
        self.wait_for("the node", lambda: self.states()[node] == "alive")

    def test_systemctl_stop_during_a_slow_start_stops_the_instances(self):
        node, pid = self.only_instance()
        self.addCleanup(self.bed, "sh", "n1", "systemctl", "start", "muster")
        self.addCleanup(self.bed, "sh", node, "systemctl", "start", "muster")
        self.bed("sh", "n1", "systemctl", "stop", "muster")  # without a master, a start takes 3 seconds

        def restart():
            self.bed("sh", node, "timeout", "20", "sh", "-ec", """
                before=$(systemctl show --value --property MainPID muster)
                systemctl restart --no-block muster
                until systemctl show --property MainPID,StatusText,ActiveState muster >/run/now
                  ! grep -qx "MainPID=$before" /run/now && grep -qx ActiveState=activating /run/now &&
                  grep -q "no coordinator; 1 of 1 instance ready" /run/now; do sleep 0.05; done""")
            self.assertTrue(self.runs(node, pid))
        restart()
        restart()
        self.bed("sh", node, "systemctl", "stop", "muster")
        self.assertFalse(self.runs(node, pid))
        self.doCleanups()
        self.wait_for("another instance", lambda: self.instances() not in ([], [(node, pid)]))

    def test_systemctl_stop_at_the_beginning_of_a_start_stops_the_instances(self):
        for _ in range(5):
            node, pid = self.only_instance()
            self.bed("sh", node, "timeout", "20", "sh", "-ec", """
                before=$(systemctl show --value --property MainPID muster)
                systemctl restart --no-block muster
                until now=$(systemctl show --value --property MainPID muster)
                  [ "$now" != "$before" ] && [ "$now" != 0 ]; do :; done
                systemctl stop muster""")
            self.assertFalse(self.runs(node, pid))
            self.bed("sh", node, "systemctl", "start", "muster")
            self.wait_for("the node", lambda node=node: self.states()[node] == "alive")

    def test_systemctl_stop_on_a_node_without_network_stops_the_instances(self):
        node, pid = self.only_instance()
        address = (f"10.77.0.{node[1:]}/24", "dev", "eth0")
        self.bed("sh", node, "ip", "address", "delete", *address)
        self.addCleanup(self.bed, "sh", node, "systemctl", "start", "muster")
        self.addCleanup(self.bed, "sh", node, "ip", "address", "add", *address)
        self.bed("sh", node, "timeout", "20", "sh", "-ec", """
            systemctl restart --no-block muster
            until systemctl show --value --property StatusText muster | grep -q 'waiting for it'; do sleep 0.05; done
            systemctl stop muster""")
        self.assertFalse(self.runs(node, pid))

    def test_a_stop_that_overtakes_a_restart_stops_the_instances(self):
        node, pid = self.only_instance()
        self.add_to_unit(node, "RestartKillSignal=SIGCONT")  # the real restart signal is sent below, after the stop
        self.shell(node, """
            systemctl restart --no-block muster
            until systemctl show --value --property SubState muster | grep -qx stop-sigterm; do sleep 0.05; done
            systemctl stop --no-block muster
            systemctl kill --kill-whom=main --signal=USR1 muster
            systemctl stop muster""")
        self.assertFalse(self.runs(node, pid))

    def test_an_agent_that_dies_during_a_stop_leaves_no_instances(self):
        self.addCleanup(self.shell, "n3", "systemctl start muster")
        pid = self.place("tough", "trap '' TERM", stopGracePeriod="1h", preStop=["sh", "-c", """
            if [ -e /run/asked ]; then kill -KILL $(cat /run/tough); fi; touch /run/asked"""])
        self.shell("n3", """
            systemctl stop --no-block muster
            until [ -e /run/asked ]; do sleep 0.05; done
            systemctl kill --kill-whom=main --signal=KILL muster
            systemctl stop muster""")
        self.assertFalse(self.runs("n3", pid))

    def test_a_stop_waits_for_a_grace_period_longer_than_the_timeout_of_the_unit(self):
        self.add_to_unit("n3", "TimeoutStopSec=3")
        pid = self.place("slow", "trap '' TERM", stopGracePeriod="7s")
        agent = self.shell("n3", "systemctl show --value --property MainPID muster").strip()
        self.shell("n3", "systemctl stop muster")
        self.assertFalse(self.runs("n3", pid))
        self.assertEqual(self.shell("n3", "systemctl show --value --property Result muster"), "success\n")
        last_line = self.shell("n3", "journalctl --sync; journalctl --output=short --identifier=muster --lines=1")
        # The original agent left the cluster, not the fallback agent that ExecStopPost= starts.
        self.assertIn(f"muster[{agent}]: left the cluster", last_line)

    def test_workloads_start_after_many_starts_that_failed(self):
        self.shell("n3", """
            mv /etc/muster/muster.yaml /root/away
            for _ in 1 2 3 4 5 6 7 8 9 10; do systemctl restart muster || true; done
            mv /root/away /etc/muster/muster.yaml; systemctl start muster""")
        socket = self.shell("n3", "systemctl show muster-launcher.socket").splitlines()
        self.assertIn("ActiveState=active", socket)
        self.assertIn("TriggerLimitIntervalUSec=0", socket)  # failing launchers do not close the socket either
        self.assertTrue(self.runs("n3", self.place("later")))

    def test_hooks_run_when_the_machine_goes_to_another_target(self):
        self.addCleanup(self.shell, "n3", "systemctl isolate multi-user.target")
        self.place("last", preStop=["touch", "/run/hooked"])
        self.shell("n3", """
            printf '[Unit]\\nAllowIsolate=yes\\nRequires=sysinit.target\\n' >/run/systemd/system/bare.target
            systemctl isolate bare.target
            while systemctl list-jobs | grep -q muster; do sleep 0.05; done
            test -e /run/hooked""")

    def test_the_agent_stops_before_the_network_even_without_network_online_target(self):
        self.assertIn("network.target", self.shell("n3", "systemctl show --value --property After muster").split())

    def test_a_start_that_times_out_keeps_the_instances(self):
        node, pid = self.only_instance()
        self.addCleanup(self.bed, "sh", "n1", "systemctl", "start", "muster")
        self.bed("sh", "n1", "systemctl", "stop", "muster")
        self.bed("sh", node, "sh", "-ec", """
            cd /run/systemd/system; mkdir muster.service.d
            printf '[Service]\nTimeoutStartSec=2\n' >muster.service.d/short.conf
            systemctl daemon-reload; ! systemctl restart muster
            rm -r muster.service.d; systemctl daemon-reload; systemctl restart muster""")
        self.assertTrue(self.runs(node, pid))

    def test_a_machine_that_is_shut_down_leaves_the_cluster(self):
        node, _ = self.only_instance()
        with self.always_ready():
            self.bed("stop", node)
        self.assertEqual(self.states()[node], "left")
        self.assertNotEqual(self.only_instance()[0], node)
        self.bed("start", node)
        self.wait_for("the node", lambda: self.states()[node] == "alive")
        journal = self.bed("sh", node, "journalctl", "--boot=-1", "--output=cat")
        self.assertNotIn("Sending SIGKILL to remaining", journal)

    def test_a_transient_service_outlasts_a_shutdown_until_its_replacement_is_ready(self):
        self.addCleanup(self.muster, "delete", "api")
        began = time.time()  # other tests kill agents during this boot
        self.muster("apply", "-f", "-", "--wait", input=json.dumps({
            "name": "api", "driver": "systemd", "constraints": ["role == worker"], "data": "none",
            "command": ["sleep", "infinity"], "postStart": ["sleep", "3"]}))

        def api():
            return json.loads(self.muster("workloads", "api", "-o", "json"))
        node = api()["instances"][0]["node"]
        self.bed("stop", node)
        self.bed("start", node)
        self.wait_for("the node", lambda: self.states()[node] == "alive")
        self.assertEqual((api()["ready"], api()["outages"]), (1, []))
        journal = self.bed("sh", node, "journalctl", "--boot=-1", "--output=cat", f"--since=@{began:.3f}")
        self.assertIn("left the cluster", journal)
        self.assertNotIn("SIGKILL", journal)

    def test_a_unit_that_is_not_enabled_is_a_problem(self):
        def named():
            return "would not start after a reboot on n3" in self.muster("status")
        self.shell("n3", "systemctl enable muster")
        self.wait_for("no such problem", lambda: not named())
        self.addCleanup(self.shell, "n3", "systemctl enable muster")
        self.shell("n3", "systemctl disable muster")
        self.wait_for("the problem", named)

    def test_a_reload_applies_changes_or_fails_with_the_reason(self):
        file = "/etc/muster/muster.yaml"
        self.bed("sh", "n3", "cp", file, "/root/before")
        self.addCleanup(self.bed, "sh", "n3", "cp", "/root/before", file)

        def reload(line):
            self.bed("sh", "n3", "sh", "-c", f"echo '{line}' >> {file}")
            self.bed("sh", "n3", "systemctl", "reload", "muster")

        def status():
            return self.bed("sh", "n3", "systemctl", "status", "--full", "--no-pager", "muster")
        reload("alerts: {group_wait: 1s}")
        self.assertIn(f"{file}: in force now: alerts.group_wait", status())
        with self.assertRaisesRegex(RuntimeError, "Job for muster.service failed"):
            reload("lisen: {}")
        self.assertRegex(status(), f"(?s)active .running.*status=78.*{file}:7:1: lisen: unknown key, did you mean")
        self.bed("sh", "n3", "cp", "/root/before", file)
        self.bed("sh", "n3", "systemctl", "reload", "muster")


if __name__ == "__main__":
    bed.main()
