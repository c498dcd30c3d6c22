#!/usr/bin/python3
"""Runs the end-to-end tests. The last line is `N passed, N failed`; any failure is exit status 1.

run.py [--binaries DIRECTORY] [--quick | --heavy | --speed] [--jobs N] [--order SEED] [--list] [WORD ...]

Only tests whose name (folder.file.Class.test) contains one of the WORDs run. A sanitizer's report in an
agent's log, or an agent that does not end, counts as a failure too.

The tests mostly wait, so several files run at once.
"""
import argparse
import collections
import pathlib
import sys
import time
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent), str(HERE.parent / "torture")]

import cluster as harness  # noqa: E402
import detection  # noqa: E402
import isolation  # noqa: E402
import shared  # noqa: E402
import speed  # noqa: E402
import suite  # noqa: E402
import system  # noqa: E402
import used  # noqa: E402

# `failures` has a short text for each failure.
Outcome = collections.namedtuple("Outcome", "passed failed skipped failures")


class Counter:
    """Counts across all processes."""

    def __init__(self):
        self.shared = isolation.FORK.Value("i", 0)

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
        detection.choose_for([test])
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


class File(unittest.TestSuite):
    def __iter__(self):
        """Chooses the failure detection for the cluster that setUpClass() may create."""
        tests = list(super().__iter__())
        for test in tests:
            detection.choose_for(other for other in tests if type(other) is type(test))
            yield test


def short_failure(text):
    """Returns the traceback's end and the exception's first lines. The agents' logs follow those."""
    lines = text.strip().splitlines()
    raised = max((at for at, line in enumerate(lines) if line.startswith('  File "')), default=0)
    return "\n".join(f"    {line[:400]}" for line in lines[max(raised - 9, 0):raised + 12])


def run_here(tests):
    """Runs one file's tests in this process, stops their clusters, and returns an Outcome."""
    result = Result(sys.stdout, descriptions=False, verbosity=0)
    began = time.monotonic()
    try:
        File(tests).run(result)
    finally:
        for test in tests:  # unittest omits this after an interruption
            test.doCleanups()
            test.doClassCleanups()
        shared.close()
        harness.close_all()
    print(f"[{result.started.shared.value}/{result.total}] file  {time.monotonic() - began:6.2f} s  "
          f"{type(tests[0]).__module__}", flush=True)
    problems = result.errors + result.failures
    broken = {getattr(test, "test_case", test).id() for test, _ in problems}
    broken |= {test.id() for test in result.unexpectedSuccesses}
    findings = harness.Cluster.all_findings
    return Outcome(result.passes, len(broken) + len(findings), len(result.skipped),
                   [f"{test.id()}\n{short_failure(text)}" for test, text in problems] + findings)


def run_isolated(files, jobs):
    """Yields the Outcome of each file, and takes over what its tests have used."""
    records = []
    for tests, report in isolation.run_each(lambda tests: (run_here(tests), used.recorded()), files, jobs):
        if report is None:
            failure = f"{type(tests[0]).__module__}: its process ended early, or did not end in time"
            print(f"FAIL  {failure}", flush=True)
            yield Outcome(0, 1, 0, [failure])
        else:
            records.append(report[1])
            yield report[0]
    for record in records:  # only now, because each process reports what it has inherited too
        used.add(record)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--binaries", help="where muster and muster-hello lie")
    parser.add_argument("--list", action="store_true", help="print the tests' names only")
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("--quick", action="store_true", help="only the tests in quick.txt")
    kind.add_argument("--heavy", action="store_true", help="add the tests that take minutes each")
    kind.add_argument("--speed", action="store_true", help="only the tests with limits on time, and enforce those")
    parser.add_argument("--jobs", type=int, help="how many files run at once; default: 6, or 1 with --heavy or --speed")
    parser.add_argument("--order", type=int, default=0, metavar="SEED", help="another order of the files")
    parser.add_argument("words", nargs="*")
    return parser.parse_args()


def main():
    options = parse_options()
    if options.binaries:
        harness.use_binaries(options.binaries)
    if options.speed:
        speed.ENABLED = True
    system.poll_interval_max = 0 if speed.ENABLED else 0.2
    used.watch()
    used.whole = not (options.words or options.quick or options.speed)
    quick = suite.quick_names() if options.quick else None

    def is_chosen(test):
        return ((not options.words or any(word in test.id() for word in options.words))
                and (quick is None or test.id() in quick)
                and (not options.speed or speed.is_limited(test)))
    together = suite.load(suite.files(options.heavy, options.order), is_chosen)
    alone, audit = suite.load([suite.ALONE], is_chosen), suite.load([suite.AUDIT], is_chosen)
    names = [test.id() for tests in together + alone + audit for test in tests]
    if quick and not options.words and (unknown := sorted(quick.difference(names))):
        sys.exit(f"quick.txt names tests that do not exist: {' '.join(unknown)}")
    if options.list:
        print("\n".join(names))
        return 0
    Result.total = len(names)
    jobs = options.jobs or (1 if options.heavy or options.speed else 6)
    outcomes = [*run_isolated(together, jobs), *run_isolated(alone, 1), *map(run_here, audit)]
    passed, failed, skipped = (sum(outcome[field] for outcome in outcomes) for field in range(3))
    if failed:
        print("Failures:", *(text for one in outcomes for text in one.failures), sep="\n")
    left_out = f", {skipped} skipped" if skipped else ""
    print(f"{passed} passed, {failed} failed{left_out}", flush=True)
    return 1 if failed or not names else 0


if __name__ == "__main__":
    sys.exit(main())
