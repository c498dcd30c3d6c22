"""Reads an agent's log after its journal thread, which writes with a short delay, has caught up."""
import contextlib
import pathlib
import re

from system import Failure, wait_for


def await_journal(agent):
    """Waits until the journal thread of the agent is idle. `agent` is a Popen or None."""
    def writes():
        threads = pathlib.Path(f"/proc/{agent.pid}/task").glob("*/stat")
        return any(re.search(r"\(muster-journal\) [RD]", one.read_text()) for one in threads)
    with contextlib.suppress(Failure):  # the thread of a frozen agent looks busy
        wait_for(lambda: agent is None or agent.poll() is not None or not writes(), "the journal", 2, 0.002)


class Log(pathlib.PosixPath):
    node = None

    def read_text(self, *words, **more):
        await_journal(self.node and self.node.agent)
        return super().read_text(*words, **more)
