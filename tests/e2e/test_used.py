"""Finds features that no end-to-end test uses. Runs last, and only in a run of the whole suite."""
import re
import unittest

import used

CONFIGURATION = {"node": {"name": "n1"}, "masters": [{"name": "n1", "rpc": "127.0.0.1:7947"}]}
WORKLOAD = {"name": "web", "command": ["/bin/true"]}
CHECK = {"kind": "Check", "name": "root", "file": {"path": "/"}}


class EverythingIsUsed(unittest.TestCase):
    def setUp(self):
        if not used.whole:
            self.skipTest("unused features can only be found in a run of all tests")

    def assert_all_used(self, there, taken, least):
        self.assertGreaterEqual(len(there), least, "they are not found any more")
        left = sorted(map(str, set(there) - set(taken)))
        self.assertFalse(left, "no test uses these:\n" + "\n".join(left))

    def test_every_command_and_option_is_used_successfully(self):
        self.assert_all_used(used.commands_to_use(), used.commands_used(), 80)

    def test_every_route_answers(self):
        self.assert_all_used(used.routes(), used.routes_used(used.routes()), 40)

    def test_every_configuration_key_is_used_by_a_running_agent(self):
        self.assert_all_used(used.keys(CONFIGURATION), used.keys_used("agent"), 60)

    def test_every_workload_key_is_used_by_an_applied_workload(self):
        self.assert_all_used(used.keys(WORKLOAD), used.keys_used("apply", used.specs), 30)

    def test_every_check_key_is_used_by_an_applied_check(self):
        self.assert_all_used(used.keys(CHECK), used.keys_used("apply"), 80)

    def test_every_alerting_key_is_used_by_an_applied_configuration(self):
        def plain(paths):  # all receiver kinds share the code for these keys, and so do all nested routes
            return {re.sub(r"^.*\.(http_config|send_resolved|timeout)|^rules\.and(?=\.)|^route(\.routes)+(?=\.)",
                           lambda found: found[1] or found[0].split(".")[0], path) for path in paths}
        there = used.keys({"builtin_rules": True}, ("alerts", "check"))
        self.assert_all_used(plain(there), plain(used.keys_used("alerts apply")), 100)

    def test_every_alert_reaches_a_receiver(self):
        self.assert_all_used(used.alerts(), used.alerts_notified, 4)


if __name__ == "__main__":
    unittest.main()
