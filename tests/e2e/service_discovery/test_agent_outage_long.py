"""Tests that workloads do not need their agent for two minutes."""
import unittest

import container_node


class LongOutage(container_node.AgentOutage):
    def test_workloads_serve_and_resolve_while_the_agent_is_frozen_or_killed_for_two_minutes(self):
        self.play_outages(120)


if __name__ == "__main__":
    unittest.main()
