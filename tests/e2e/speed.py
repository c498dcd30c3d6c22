"""Limits on elapsed time and rates that only real processes can show, and that hold only on a quiet machine.

A test with the decorator `limited` checks its limits only in `./run bench limits`, or with MUSTER_SPEED_LIMITS=1 in the
environment. A test without the decorator always checks them, so a missing decorator cannot disable a limit.
"""
import os

ENABLED = os.environ.get("MUSTER_SPEED_LIMITS") == "1"


def limited(method):
    """Marks a test method that calls below() or above(), directly or through another method."""
    method.has_speed_limit = True
    return method


def is_limited(test):
    return getattr(getattr(test, test._testMethodName), "has_speed_limit", False)


def below(test, value, limit, what):
    if ENABLED or not is_limited(test):
        test.assertLess(value, limit, what)


def above(test, value, limit, what):
    if ENABLED or not is_limited(test):
        test.assertGreater(value, limit, what)
