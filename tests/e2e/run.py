#!/usr/bin/python3
"""Runs the end-to-end tests. The last line is `N passed, N failed`; any failure is exit status 1.

run.py [--binaries DIRECTORY] [--counts FILE] [--failures FILE] [--list] [--heavy] [WORD ...]

Only tests whose name (file.Class.test) contains one of the WORDs run. A sanitizer's report in an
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

FILES = ("run_script_test", "build_test",
         "test_bad_input", "test_web_config", "test_workloads", "test_units", "test_agent",
         "test_commands", "test_restarts", "test_ladder", "test_placement", "test_forgotten", "test_released",
         "test_processes", "test_limits", "test_containers", "test_podman", "test_failover", "test_alerts",
         "test_probes", "test_busy", "test_kernels", "test_silences", "test_metrics", "test_hung_mount",
         "test_healing",
         "test_maintenance", "test_brake", "test_side_by_side", "test_dashboards", "test_later", "test_history",
         "test_why", "test_quorum", "test_groups", "test_postgresql", "test_exclusive", "test_full_disk",
         "test_bad_servers", "test_keyring", "test_masters", "test_api", "test_api_secured", "test_kv",
         "test_secured", "test_joins", "test_users", "test_guards", "test_clones", "test_clusters_meet",
         "test_parting", "test_clocks", "test_snapshots", "test_disaster", "test_readme", "linearizable_test",
         "test_torture", "test_ipv6", "test_settings", "test_options", "test_reload", "test_addresses",
         "test_alert_document", "test_alert_rules", "test_alert_receivers", "test_alert_mail", "test_alertmanager",
         "test_alert_templates", "test_go_templates", "test_alert_services", "test_alert_http",
         "test_alert_reports", "test_services", "test_routes", "test_traffic", "test_networks", "test_mdns",
         "test_consul_catalog", "test_browser", "test_sets", "test_files", "test_secrets", "test_agents_config",
         "test_rollouts", "test_scaling", "test_jobs", "test_marks", "test_live", "test_page", "test_page_secured",
         "test_page_reports", "test_unheard", "test_aborts", "test_large_state", "test_unknown_outcomes",
         "test_service_ips", "test_page_large", "test_availability", "test_sick_nodes", "test_address_moves",
         "test_recipes", "test_check_kinds", "test_check_verdicts", "test_probed_services", "test_artifacts",
         "test_exec", "test_usage", "test_bastion", "test_doctor", "test_container_network", "test_route_settings",
         "test_named_ports", "test_file_trees", "test_validate_files", "test_etcd",
         "test_page_incidents", "test_page_details", "test_page_actions", "test_witnesses", "test_holders",
         "test_consul_kv", "test_consul_reference", "test_patroni", "test_slow_links", "test_budgets",
         "test_gate", "test_secret_output", "test_lock_out", "test_long_life", "test_problems", "test_client_view",
         "test_json_output", "test_manifests", "test_stops", "test_monitoring",
         "test_used")  # last: it looks back on all others
HEAVY = ("test_slow_links_large", "test_incidents_all", "test_client_view_all", "test_stack")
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
