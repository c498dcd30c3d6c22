"""Runs a program on a pseudo terminal, to test what an interactive user sees."""
import os
import pty
import select
import subprocess
import time

from system import SCALE, Failure


def on_terminal(command, environment, timeout=15.0, until=None, prompt="", typed=""):
    """Returns the program's terminal output, with LF line endings, and its exit status.

    `until` is a function of the output so far. The program is terminated as soon as that function returns true.
    `typed` is sent as input when `prompt` appears.
    """
    ours, theirs = pty.openpty()
    with subprocess.Popen(["setsid", "--ctty", *[str(word) for word in command]], stdin=theirs,
                          stdout=theirs, stderr=theirs, env=environment) as process:
        os.close(theirs)
        written = b""
        deadline = time.monotonic() + timeout * SCALE
        try:
            while not (until and until(written.decode(errors="replace"))):
                if time.monotonic() > deadline:
                    raise Failure(f"{command}: still runs, and wrote {written!r}")
                if not select.select([ours], [], [], 0.1)[0]:
                    continue
                try:
                    piece = os.read(ours, 65536)
                except OSError:  # EIO: no process has the other side open
                    break
                if not piece:
                    break
                written += piece
                if typed and prompt in written.decode(errors="replace"):
                    os.write(ours, typed.encode())
                    typed = ""
        finally:
            if process.poll() is None and until:
                process.terminate()
            elif process.poll() is None and time.monotonic() > deadline:
                process.kill()
            os.close(ours)
    return written.decode(errors="replace").replace("\r\n", "\n"), process.returncode
