"""Imports what the fleet uses from the other tests. All such imports are here, because those modules are untyped."""
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "e2e"), str(HERE.parent / "bench")]

from cluster import FINDINGS  # type: ignore[import]  # noqa: E402
from figures import Figures  # type: ignore[import]  # noqa: E402
from lan import enter  # type: ignore[import]  # noqa: E402
from prometheus import Prometheus  # type: ignore[import]  # noqa: E402
from receiver import Receiver  # type: ignore[import]  # noqa: E402
from services import within  # type: ignore[import]  # noqa: E402
from system import HTTP, ROOT, Failure, Load, pause, process_of, set_session_nice  # type: ignore[import]  # noqa: E402

__all__ = ["FINDINGS", "HERE", "HTTP", "ROOT", "Failure", "Figures", "Load", "Prometheus", "Receiver", "enter",
           "pause", "process_of", "set_session_nice", "within"]
