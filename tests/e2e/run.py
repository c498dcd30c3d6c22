#!/usr/bin/python3
"""Runs the end-to-end tests. The last line is `N passed, N failed`; any failure is exit status 1.

run.py [--binaries DIRECTORY] [--counts FILE] [--failures FILE] [--list] [--heavy] [WORD ...]

Only tests whose name (folder.file.Class.test) contains one of the WORDs run. A sanitizer's report in an
agent's log, or an agent that does not end, counts as a failure too.
"""
import argparse
import atexit
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent), str(HERE.parent / "torture")]

import cluster as harness  # noqa: E402
import shared  # noqa: E402
import used  # noqa: E402

# In the order in which they run. test_used is last, because it examines what all others have used.
FILES = ("run_script_test", "build_test", "command_line.test_bad_input", "security.test_web_config",
         "instances.test_workloads", "instances.test_units", "instances.test_agent", "command_line.test_commands",
         "instances.test_restarts", "instances.test_restart_escalation", "scheduling.test_placement",
         "replication.test_node_records", "replication.test_released", "instances.test_processes",
         "instances.test_limits", "instances.test_containers", "instances.test_podman",
         "high_availability.test_failover", "notifications.test_alerts", "health_checks.test_probes",
         "health_checks.test_busy", "agent_process.test_kernels", "notifications.test_silences",
         "observability.test_metrics", "observability.test_hung_mount", "high_availability.test_healing",
         "scheduling.test_maintenance", "high_availability.test_brake", "observability.test_side_by_side",
         "observability.test_dashboards", "notifications.test_alert_resolution", "observability.test_history",
         "command_line.test_why", "replication.test_quorum", "high_availability.test_groups",
         "high_availability.test_postgresql", "high_availability.test_exclusive", "agent_process.test_full_disk",
         "health_checks.test_bad_servers", "security.test_keyring", "replication.test_masters", "http_api.test_api",
         "http_api.test_api_secured", "http_api.test_kv", "security.test_secured", "security.test_joins",
         "security.test_users", "security.test_revocation", "replication.test_clones",
         "replication.test_clusters_meet", "agent_process.test_shutdown", "security.test_clocks",
         "replication.test_snapshots", "replication.test_disaster", "documentation.test_readme", "linearizable_test",
         "high_availability.test_torture", "agent_process.test_ipv6", "agent_process.test_settings",
         "command_line.test_options", "agent_process.test_reload", "high_availability.test_addresses",
         "notifications.test_alert_configuration", "notifications.test_alert_rules",
         "notifications.test_alert_receivers", "notifications.test_alert_mail", "notifications.test_alertmanager",
         "notifications.test_alert_templates", "notifications.test_go_templates", "notifications.test_alert_services",
         "notifications.test_alert_http", "notifications.test_alert_edge_cases", "service_discovery.test_services",
         "service_discovery.test_routes", "service_discovery.test_traffic", "service_discovery.test_networks",
         "service_discovery.test_mdns", "consul_clients.test_consul_catalog", "service_discovery.test_browser",
         "config_sets.test_config_sets", "config_sets.test_files", "config_sets.test_secrets",
         "config_sets.test_agents_config", "scheduling.test_rollouts", "scheduling.test_scaling",
         "scheduling.test_jobs", "scheduling.test_labels_and_taints", "web_ui.test_web_ui_api", "web_ui.test_web_ui",
         "web_ui.test_web_ui_secured", "web_ui.test_web_ui_edge_cases", "agent_process.test_blocked_output",
         "replication.test_aborts", "replication.test_large_state", "scheduling.test_unknown_outcomes",
         "service_discovery.test_service_ips", "web_ui.test_web_ui_large", "high_availability.test_availability",
         "high_availability.test_unhealthy_nodes", "high_availability.test_address_moves",
         "documentation.test_recipes", "health_checks.test_check_kinds", "health_checks.test_check_verdicts",
         "health_checks.test_probed_services", "instances.test_artifacts", "command_line.test_exec",
         "observability.test_usage", "command_line.test_bastion", "command_line.test_doctor",
         "service_discovery.test_container_network", "service_discovery.test_route_settings",
         "service_discovery.test_named_ports", "config_sets.test_file_trees", "config_sets.test_validate_files",
         "documentation.test_etcd", "web_ui.test_web_ui_incidents", "web_ui.test_web_ui_details",
         "web_ui.test_web_ui_actions", "high_availability.test_witnesses", "high_availability.test_active_members",
         "consul_clients.test_consul_kv", "consul_clients.test_consul_reference", "consul_clients.test_patroni",
         "replication.test_slow_links", "http_api.test_client_limits", "security.test_workload_permissions",
         "config_sets.test_secret_output", "security.test_lock_out", "security.test_long_life",
         "observability.test_problems", "service_discovery.test_client_view", "command_line.test_json_output",
         "scheduling.test_manifests", "service_discovery.test_planned_stops", "health_checks.test_monitoring",
         "test_used")
HEAVY = ("replication.test_slow_links_large", "observability.test_incidents_all",
         "service_discovery.test_client_view_all", "documentation.test_stack")
# These wait for timers of a minute or so. In a whole run they have a second process, beside the others.
WAITING = ("test_long_life.", "test_consul_catalog.Reaping.", "test_steps_outlive_their_coordinator_and_files",
           "test_a_session_outlasts_a_reader_that_pauses", "test_a_planted_secret_is_hidden", "test_torture.",
           "test_json_output.EveryCommand.", "test_every_action_obeys_both_settings", "test_problems.",
           "test_client_view.Faults.", "test_without_a_quorum_a_ping_is_kept")


class Result(unittest.TextTestResult):
    """One line a test, with its duration, as it ends."""

    total = 0
    passes = 0  # testsRun lacks the tests of a class that skips or fails as a whole
    began = time.monotonic()  # of what fails before the first test

    def startTest(self, test):
        unittest.TestResult.startTest(self, test)
        self.began = time.monotonic()

    def line(self, word, test):
        seconds = time.monotonic() - self.began
        count = f"[{self.testsRun}/{self.total}] " if word == "ok" else ""  # ./run shows these as progress
        self.stream.writeln(f"{count}{word:<5} {seconds:6.2f} s  {test.id()}")
        self.stream.flush()

    def addSuccess(self, test):
        unittest.TestResult.addSuccess(self, test)
        self.passes += 1
        self.line("ok", test)

    def addSkip(self, test, reason):
        unittest.TestResult.addSkip(self, test, reason)
        self.stream.writeln(f"skipped: {test.id()}: {reason}")

    def addError(self, test, err):
        unittest.TestResult.addError(self, test, err)
        self.line("ERROR", test)
        self.stream.writeln(self.errors[-1][1])

    def addFailure(self, test, err):
        unittest.TestResult.addFailure(self, test, err)
        self.line("FAIL", test)
        self.stream.writeln(self.failures[-1][1])

    def addSubTest(self, test, subtest, err):
        unittest.TestResult.addSubTest(self, test, subtest, err)
        if err is not None:
            self.line("FAIL", subtest)
            self.stream.writeln(self._exc_info_to_string(err, test))

    def printErrors(self):
        pass  # each was printed as it happened


def tests_of(suite):
    for item in suite:
        if isinstance(item, unittest.TestSuite):
            yield from tests_of(item)
        else:
            yield item


def last_lines(text):
    return "\n".join(f"    {line[:400]}" for line in text.strip().splitlines()[-12:])


class SecondProcess:
    """Runs the tests of WAITING."""

    def __init__(self, binaries):
        self.directory = tempfile.TemporaryDirectory(prefix="muster-waiting-")
        self.counts, self.failures, self.log = (pathlib.Path(self.directory.name, name)
                                                for name in ("counts", "failures", "log"))
        with open(self.log, "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [sys.executable, __file__, *(["--binaries", binaries] if binaries else []), "--counts", self.counts,
                 "--failures", self.failures, *WAITING], stdout=log, stderr=log)
        atexit.register(self.process.terminate)

    def finish(self):
        """Prints its output. Returns [passed, failed, skipped], and what failed in short."""
        self.process.wait()
        print(re.sub(r"(?m)^\[\d+/\d+\] |^\d+ passed, .*\n", "", self.log.read_text()), end="")
        if not self.counts.exists():
            return [0, 1, 0], f"the second process did not finish\n{last_lines(self.log.read_text())}\n"
        return [int(word) for word in self.counts.read_text().split()], self.failures.read_text()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--binaries", help="where muster and muster-hello lie")
    parser.add_argument("--counts", help="file for the numbers of passed, failed and skipped tests")
    parser.add_argument("--failures", help="file for what failed, in short")
    parser.add_argument("--list", action="store_true", help="print the tests' names only")
    parser.add_argument("--heavy", action="store_true", help="add the tests that take minutes each")
    parser.add_argument("words", nargs="*")
    options = parser.parse_args()
    if options.binaries:
        harness.use_binaries(options.binaries)
    used.watch()
    used.whole = not options.words
    loaded = tests_of(unittest.defaultTestLoader.loadTestsFromNames((HEAVY if options.heavy else ()) + FILES))
    chosen = [test for test in loaded
              if not options.words or any(word in test.id() for word in options.words)]
    if options.list:
        print("\n".join(test.id() for test in chosen))
        return 0
    second = SecondProcess(options.binaries) if used.whole else None
    chosen = [test for test in chosen if not second or not any(word in test.id() for word in WAITING)]
    Result.total = len(chosen)
    try:
        runner = unittest.TextTestRunner(stream=sys.stdout, resultclass=Result, verbosity=0)
        result = runner.run(unittest.TestSuite(chosen))
    finally:
        shared.close()
        harness.close_all()
    broken = {getattr(test, "test_case", test).id()
              for test, _ in result.errors + result.failures}
    broken |= {test.id() for test in result.unexpectedSuccesses}
    (passed, failed, skipped), failures = second.finish() if second else ([0, 0, 0], "")
    findings = harness.Cluster.all_findings
    for finding in findings:
        print(f"FAIL  {finding}")
    if options.failures:
        told = [f"{test.id()}\n{last_lines(text)}" for test, text in result.errors + result.failures]
        pathlib.Path(options.failures).write_text("\n".join([*told, *map(str, findings), failures]))
    skipped += len(result.skipped)
    failed += len(broken) + len(findings)
    passed += result.passes
    if options.counts:
        pathlib.Path(options.counts).write_text(f"{passed} {failed} {skipped}\n")
    left_out = f", {skipped} skipped" if skipped else ""
    print(f"{passed} passed, {failed} failed{left_out}", flush=True)
    return 1 if failed or not chosen else 0


if __name__ == "__main__":
    sys.exit(main())
