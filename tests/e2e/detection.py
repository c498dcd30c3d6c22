"""Chooses the failure detection of each test's agents.

By default an agent that stalls for 0.8 s is declared failed, which a busy machine can cause in any test. So only the
tests that inject a fault keep the default settings. A test counts as one of them if its code names a fault, directly
or through the functions and constants of its class and module.
"""
import functools
import inspect
import types

from system import SCALE

# 2 s is the most that the default lease allows.
SLOW = "membership: {suspicion_mult: 9}\nconsensus: {election_timeout: 1500ms}\n"
FAULTS = {"kill_node", "kill_agent", "SIGSTOP", "SIGKILL", "SIGTERM", "kill", "terminate", "stop", "cut", "silence",
          "part", "filter", "send_signal"}
if SCALE > 1:  # with a sanitizer, an agent takes about 0.8 s to start again
    FAULTS.remove("kill_agent")
OWN_SETTINGS = {"membership:", "consensus:"}
# These inject their faults through other modules, or follow the manual to the letter.
ALWAYS_DEFAULT = ("high_availability.", "replication.test_slow_", "documentation.", "observability.test_incidents_all",
                  "observability.test_hung_mount", "service_discovery.test_client_view",
                  "agent_process.test_full_disk", "agent_process.test_blocked_output", "notifications.test_paging")
FIXTURES = ("setUp", "setUpClass", "tearDown")

settings = ""  # what a cluster that is created now adds to each agent's configuration


def words_of(code):
    """Returns the names in a function's code, and those of OWN_SETTINGS that its strings contain."""
    words = set(code.co_names)
    for constant in code.co_consts:
        words |= words_of(constant) if isinstance(constant, types.CodeType) else words_in(constant)
    return words


def words_in(value):
    if isinstance(value, str):
        return {key for key in OWN_SETTINGS if key in value}
    function = inspect.unwrap(getattr(value, "__func__", value))
    return words_of(function.__code__) if inspect.isfunction(function) else set()


def reachable_words(case, names):
    """Returns the words in these methods of a test class, and in all that they call or read."""
    scopes = [vars(one) for one in case.__mro__ if one.__module__ not in ("builtins", "unittest.case")]
    scopes.append(vars(inspect.getmodule(case)))
    words, todo = {*names, "close"}, list(names)  # close() ends the agents after the test, so it is not followed
    while todo:
        name = todo.pop()
        for value in (scope[name] for scope in scopes if name in scope):
            found = words_in(value)
            todo += found - words
            words |= found
    return words


@functools.cache
def needs_default(case, method):
    if case.__module__.startswith(ALWAYS_DEFAULT):
        return True
    return not reachable_words(case, (method, *FIXTURES)).isdisjoint(FAULTS | OWN_SETTINGS)


def choose_for(tests):
    """Sets `settings` for a cluster that these tests share."""
    global settings
    settings = "" if any(needs_default(type(test), test.id().rpartition(".")[2]) for test in tests) else SLOW
