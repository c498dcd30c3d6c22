#!/usr/bin/python3
"""Runs the end-to-end tests. The last line is `N passed, N failed`; any failure is exit status 1.

run.py [--binaries DIRECTORY] [--counts FILE] [--failures FILE] [--list] [--heavy] [--jobs N] [WORD ...]

Only tests whose name (folder.file.Class.test) contains one of the WORDs run. A sanitizer's report in an
agent's log, or an agent that does not end, counts as a failure too.

The tests mostly wait, so several processes run them, each one file at a time.
"""
import argparse
import atexit
import collections
import multiprocessing
import pathlib
import pickle
import sys
import tempfile
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent), str(HERE.parent / "torture")]

import cluster as harness  # noqa: E402
import shared  # noqa: E402
import used  # noqa: E402

# In the order in which they start. The slowest are first, so that the processes end at about the same time.
FILES = ("security.test_long_life", "observability.test_problems", "service_discovery.test_client_view",
         "run_script_test", "build_test", "command_line.test_bad_input", "security.test_web_config",
         "instances.test_workloads", "instances.test_units", "instances.test_agent", "command_line.test_commands",
         "instances.test_restarts", "instances.test_restart_escalation", "scheduling.test_placement",
         "replication.test_node_records", "replication.test_released", "instances.test_processes",
         "instances.test_limits", "instances.test_containers", "instances.test_podman",
         "high_availability.test_failover", "notifications.test_alerts", "health_checks.test_probes",
         "agent_process.test_kernels", "notifications.test_silences",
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
         "agent_process.test_name_lookups",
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
         "replication.test_slow_disks", "service_discovery.test_probe_timeouts",
         "replication.test_slow_links", "http_api.test_client_limits", "security.test_workload_permissions",
         "config_sets.test_secret_output", "security.test_lock_out", "command_line.test_json_output",
         "scheduling.test_manifests", "service_discovery.test_planned_stops", "health_checks.test_monitoring")
HEAVY = ("replication.test_slow_links_large", "observability.test_incidents_all",
         "service_discovery.test_client_view_all", "documentation.test_stack")
# These run after the others, one at a time. test_busy occupies all CPUs, and test_used examines what the others used.
LAST = ("health_checks.test_busy", "test_used")

# `failures` has a short text for each failure.
Outcome = collections.namedtuple("Outcome", "passed failed skipped failures")
FORK = multiprocessing.get_context("fork")


class Counter:
    """Counts across all processes."""

    def __init__(self):
        self.shared = FORK.Value("i", 0)

    def next(self):
        """Returns 0 at the first call, then 1, and so on."""
        with self.shared.get_lock():
            self.shared.value += 1
            return self.shared.value - 1


class Result(unittest.TextTestResult):
    """One line a test, with its duration, as it ends."""

    total = 0
    started = Counter()
    passes = 0  # testsRun lacks the tests of a class that skips or fails as a whole
    began = time.monotonic()  # of what fails before the first test

    def startTest(self, test):
        unittest.TestResult.startTest(self, test)
        self.started.next()
        self.began = time.monotonic()

    def line(self, word, test, details=""):
        seconds = time.monotonic() - self.began
        # ./run shows the count as progress. One write, because the processes share the stream.
        count = f"[{self.started.shared.value}/{self.total}] " if word == "ok" else ""
        self.stream.write(f"{count}{word:<5} {seconds:6.2f} s  {test.id()}\n{details}")
        self.stream.flush()

    def addSuccess(self, test):
        unittest.TestResult.addSuccess(self, test)
        self.passes += 1
        self.line("ok", test)

    def addSkip(self, test, reason):
        unittest.TestResult.addSkip(self, test, reason)
        self.stream.write(f"skipped: {test.id()}: {reason}\n")
        self.stream.flush()

    def addError(self, test, err):
        unittest.TestResult.addError(self, test, err)
        self.line("ERROR", test, self.errors[-1][1])

    def addFailure(self, test, err):
        unittest.TestResult.addFailure(self, test, err)
        self.line("FAIL", test, self.failures[-1][1])

    def addSubTest(self, test, subtest, err):
        unittest.TestResult.addSubTest(self, test, subtest, err)
        if err is not None:
            self.line("FAIL", subtest, self._exc_info_to_string(err, test))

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


def run_here(files):
    """Runs lists of tests in this process, stops their clusters, and returns an Outcome."""
    try:
        results = [unittest.TestSuite(tests).run(Result(sys.stdout, descriptions=False, verbosity=0))
                   for tests in files]
    finally:
        shared.close()
        harness.close_all()
    problems = [problem for result in results for problem in result.errors + result.failures]
    broken = {getattr(test, "test_case", test).id() for test, _ in problems}
    broken |= {test.id() for result in results for test in result.unexpectedSuccesses}
    findings = harness.Cluster.all_findings
    return Outcome(sum(result.passes for result in results), len(broken) + len(findings),
                   sum(len(result.skipped) for result in results),
                   [f"{test.id()}\n{last_lines(text)}" for test, text in problems] + findings)


def run_in_processes(files, jobs):
    """Shares the files among `jobs` processes, and returns the Outcome of each process."""
    taken = Counter()

    def share():
        while (index := taken.next()) < len(files):
            yield files[index]

    def work(report):
        report.write_bytes(pickle.dumps((run_here(share()), used.recorded())))

    outcomes = []
    with tempfile.TemporaryDirectory(prefix="muster-outcomes-") as directory:
        reports = [pathlib.Path(directory, str(number)) for number in range(jobs)]
        workers = [FORK.Process(target=work, args=(report,)) for report in reports]
        for worker in workers:
            worker.start()
            atexit.register(worker.terminate)  # if this process is interrupted
        for worker, report in zip(workers, reports):
            worker.join()
            if report.exists():
                outcome, recorded = pickle.loads(report.read_bytes())
                used.add(recorded)
            else:
                outcome = Outcome(0, 1, 0, [f"a test process ended early, with status {worker.exitcode}"])
                print(f"FAIL  {outcome.failures[0]}", flush=True)
            outcomes.append(outcome)
    return outcomes


def chosen_tests(files, words):
    """Returns the list of tests of each file that has one whose name contains one of the words."""
    lists = ([test for test in tests_of(unittest.defaultTestLoader.loadTestsFromName(file))
              if not words or any(word in test.id() for word in words)] for file in files)
    return [tests for tests in lists if tests]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--binaries", help="where muster and muster-hello lie")
    parser.add_argument("--counts", help="file for the numbers of passed, failed and skipped tests")
    parser.add_argument("--failures", help="file for what failed, in short")
    parser.add_argument("--list", action="store_true", help="print the tests' names only")
    parser.add_argument("--heavy", action="store_true", help="add the tests that take minutes each")
    parser.add_argument("--jobs", type=int, help="how many files run at once; default: 2, or 1 with a WORD")
    parser.add_argument("words", nargs="*")
    options = parser.parse_args()
    if options.binaries:
        harness.use_binaries(options.binaries)
    used.watch()
    used.whole = not options.words
    first = chosen_tests((HEAVY if options.heavy else ()) + FILES, options.words)
    last = chosen_tests(LAST, options.words)
    names = [test.id() for tests in first + last for test in tests]
    if options.list:
        print("\n".join(names))
        return 0
    Result.total = len(names)
    jobs = options.jobs or (2 if used.whole else 1)
    outcomes = [*run_in_processes(first, jobs), run_here(last)] if jobs > 1 else [run_here(first + last)]
    passed, failed, skipped = (sum(outcome[field] for outcome in outcomes) for field in range(3))
    if options.failures:
        pathlib.Path(options.failures).write_text("".join(f"{text}\n" for one in outcomes for text in one.failures))
    if options.counts:
        pathlib.Path(options.counts).write_text(f"{passed} {failed} {skipped}\n")
    left_out = f", {skipped} skipped" if skipped else ""
    print(f"{passed} passed, {failed} failed{left_out}", flush=True)
    return 1 if failed or not names else 0


if __name__ == "__main__":
    sys.exit(main())
