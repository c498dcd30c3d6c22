"""Tests what systemd and its journal report about an agent. Run `./run test-systemd` as root."""
import json
import subprocess

import bed


class Journal(bed.Bed):
    def inside(self, node, *command):
        return self.bed("sh", node, *command)

    def property(self, node, name):
        return self.inside(node, "systemctl", "show", "--value", "--property", name, "muster").strip()

    def journal(self, node, *filters):
        """Returns the journal entries of the agent's latest run."""
        run = self.property(node, "InvocationID")
        lines = self.inside(node, "journalctl", "--output=json", f"_SYSTEMD_INVOCATION_ID={run}", *filters)
        return [json.loads(line) for line in lines.splitlines()]

    def texts(self, node, *filters):
        return [entry["MESSAGE"] for entry in self.journal(node, *filters)]

    def configure(self, node, change, *options):
        """Edits the node's configuration with the sed script `change` until the test ends, and restarts the agent."""
        self.addCleanup(self.inside, node, "systemctl", "restart", "muster")
        self.addCleanup(self.inside, node, "mv", "/root/muster.yaml", "/etc/muster/muster.yaml")
        self.inside(node, "cp", "/etc/muster/muster.yaml", "/root/muster.yaml")
        self.inside(node, "sed", "-i", change, "/etc/muster/muster.yaml")
        return subprocess.run([bed.HERE / "bed.sh", self.directory, "sh", node, "systemctl", "restart", *options,
                               "muster"], capture_output=True, check=False).returncode

    def test_lines_are_found_by_priority_and_by_subject(self):
        node, pid = self.only_instance()
        entry = self.journal(node, "MUSTER_WORKLOAD=work")[-1]
        self.assertIn(f"instance {entry['MUSTER_INSTANCE']} of work is ready, pid {pid}", entry["MESSAGE"])
        self.assertNotRegex(entry["MESSAGE"], r"\d\d:\d\d:\d\d")  # the journal records the time itself
        self.assertEqual((entry["PRIORITY"], entry["SYSLOG_IDENTIFIER"]), ("6", "muster"))
        self.assertIn("registered with coordinator n1", self.texts(node, "MUSTER_NODE=n1"))
        warnings = "\n".join(self.texts(node, "--priority=warning"))
        self.assertIn("INSECURE: no client", warnings)
        self.assertNotIn("registered", warnings)

    def test_systemctl_status_shows_the_role_of_the_agent(self):
        node, _ = self.only_instance()
        for where, status in (("n1", "coordinator; no instances"),
                              (node, "agent, coordinator n1; 1 of 1 instance ready")):
            self.wait_for(status, lambda: self.property(where, "StatusText") == status)

    def test_an_agent_without_a_master_starts_and_reports_no_coordinator(self):
        node, _ = self.only_instance()
        self.addCleanup(self.inside, "n1", "systemctl", "start", "muster")
        self.inside("n1", "systemctl", "stop", "muster")
        self.inside(node, "systemctl", "restart", "muster")
        self.assertEqual(self.property(node, "ActiveState"), "active")
        self.assertEqual(self.property(node, "StatusText"), "agent, no coordinator; 1 of 1 instance ready")

    def refused(self, node, change, reason):
        self.assertNotEqual(self.configure(node, change), 0)
        self.assertEqual(self.property(node, "ExecMainStatus"), "78")
        self.wait_for(f"{reason!r} in the journal", lambda: reason in "\n".join(self.texts(node, "--priority=err")))
        self.doCleanups()
        self.assertEqual(self.property(node, "ActiveState"), "active")

    def test_a_restart_fails_when_the_agent_is_refused(self):
        other = "s/^cluster: .*/cluster: other/"
        with self.subTest("its configuration"):
            self.refused("n3", "s/^cluster:/clutser:/", "did you mean")
        with self.subTest("its data"):
            self.refused("n1", other, "belongs to cluster bed")
        with self.subTest("the agent, by the master"):
            self.refused("n3", other, "n1 refuses this agent")

    def test_a_network_that_comes_up_late_is_logged_once(self):
        address = "10.77.0.3/24"
        self.inside("n3", "ip", "address", "delete", address, "dev", "eth0")
        self.inside("n3", "systemctl", "restart", "--no-block", "muster")
        waiting = "this machine has no address 10.77.0.3 (listen.address), only 127.0.0.1: waiting for it"
        self.wait_for(waiting, lambda: self.property("n3", "StatusText") == waiting)
        self.assertEqual(self.property("n3", "ActiveState"), "activating")
        self.inside("n3", "ip", "address", "add", address, "dev", "eth0")
        self.wait_for("the agent", lambda: self.property("n3", "ActiveState") == "active")
        self.assertEqual(self.property("n3", "NRestarts"), "0")
        self.assertEqual([text for text in self.texts("n3") if "this machine has no address" in text], [waiting])

    def test_a_machine_with_many_addresses_reports_that_it_waits(self):
        self.inside("n3", "sh", "-c", "for i in $(seq 200); do for j in 0 1; do "
                                      "ip address add 10.78.$j.$i/32 dev lo; done; done")
        self.addCleanup(self.inside, "n3", "ip", "address", "flush", "dev", "lo", "to", "10.78.0.0/16")
        self.assertEqual(self.configure("n3", "s/10.77.0.3/10.77.0.33/", "--no-block"), 0)
        self.wait_for("its status text", lambda: "and 392 more: waiting for it" in self.property("n3", "StatusText"))

    def test_lines_go_to_stderr_where_the_journal_takes_no_fields(self):
        socket = "/run/systemd/journal/socket"
        self.inside("n3", "mv", socket, f"{socket}.away")
        self.addCleanup(self.inside, "n3", "mv", f"{socket}.away", socket)
        self.inside("n3", "systemctl", "reload", "muster")
        self.wait_for("the line", lambda: any(
            ": nothing has changed" in text for text in self.texts("n3", "_TRANSPORT=stdout")))

    def test_lines_are_still_logged_after_a_restart_of_the_journal(self):
        def reloads():
            return sum(": nothing has changed" in text for text in self.texts("n2", "_TRANSPORT=journal"))
        agent, before = self.property("n2", "MainPID"), reloads()
        self.inside("n2", "sh", "-ec", "systemctl restart systemd-journald; systemctl reload muster")
        self.wait_for("the line", lambda: reloads() > before)
        self.assertEqual(self.property("n2", "MainPID"), agent)

    def test_json_lines_reach_the_journal_as_json(self):
        self.assertEqual(self.configure("n3", "$a log: {format: json}"), 0)
        self.assertIn("registered with coordinator n1", [
            json.loads(text)["text"] for text in self.texts("n3", "_TRANSPORT=stdout")])


if __name__ == "__main__":
    bed.main()
