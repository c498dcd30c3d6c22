"""Tests that workloads do not need their agent for a few seconds. test_agent_outage_long.py has minutes."""
import unittest

import container_node


class ShortOutage(container_node.AgentOutage):
    def test_workloads_serve_and_resolve_while_the_agent_is_frozen_or_killed(self):
        self.play_outages(7)  # longer than a DNS relay waits before it exits for lack of work


if __name__ == "__main__":
    unittest.main()
