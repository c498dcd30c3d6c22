"""Lists the end-to-end tests, and decides in which order their files start."""
import pathlib
import random
import unittest

HERE = pathlib.Path(__file__).resolve().parent
# These take minutes, so they start first in every order. Otherwise one of them would end long after all others.
SLOWEST = ("security.test_long_life", "web_ui.test_web_ui", "high_availability.test_torture",
           "observability.test_problems", "notifications.test_paging")
# These have their own commands in ./run.
HEAVY = ("replication.test_slow_links_large", "notifications.test_paging_all", "observability.test_incidents_all",
         "service_discovery.test_client_view_all", "service_discovery.test_agent_outage_long")
# Each test of these has its own cluster and mostly waits, so it runs as if it were a file.
SPLIT = ("notifications.test_paging", "notifications.test_paging_all", "observability.test_incidents_all")
ALONE = "health_checks.test_busy"  # occupies all CPUs, so it runs after the others
AUDIT = "test_used"  # examines what the others have used


def files(heavy, seed):
    """Returns the module names of the files that can run side by side.

    They are shuffled, because the files of one folder need the same resources, such as the CPU for a browser.
    """
    found = (f"{path.parent.name}.{path.stem}" for path in sorted(HERE.glob("*/test_*.py")))
    rest = [name for name in found if name not in (*SLOWEST, *HEAVY, ALONE)]
    random.Random(seed).shuffle(rest)
    return [*(HEAVY if heavy else ()), *SLOWEST, *rest]


def tests_in(suite):
    for item in suite:
        if isinstance(item, unittest.TestSuite):
            yield from tests_in(item)
        else:
            yield item


def load(names, is_chosen):
    """Returns the chosen tests of each of these files that has any."""
    lists = []
    for name in names:
        tests = list(filter(is_chosen, tests_in(unittest.defaultTestLoader.loadTestsFromName(name))))
        lists += [[test] for test in tests] if name in SPLIT else [tests]
    return [tests for tests in lists if tests]


def quick_names():
    """Returns the names of the tests that `./run test` runs."""
    return {line for line in (HERE / "quick.txt").read_text().splitlines() if line and not line.startswith("#")}
