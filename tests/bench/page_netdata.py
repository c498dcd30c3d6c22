"""Runs Debian's netdata for comparison with the web UI, in a temporary directory and with only loopback."""
import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import tempfile

import cluster as harness
from peers import BOUND

PORT = 19999
URL = f"http://127.0.0.1:{PORT}"
# The plugin directory is empty, because netdata's scripts query clouds and container engines about this machine.
SETTINGS = """[global]
run as user = root
[directories]
config = {folder}
cache = {folder}
lib = {folder}
log = {folder}
home = {folder}
lock = {folder}
plugins = {folder}/none
[web]
bind to = 127.0.0.1:{port}
[registry]
registry to announce = {url}
[plugins]
cgroups = no
tc = no
statsd = no
[statsd]
enabled = no
[health]
script to execute on alarm = /bin/true
"""


def has_values():
    answer = harness.request("127.0.0.1", "GET", "/api/v1/data?chart=system.cpu&after=-5", port=PORT)
    return answer.status == 200 and len(json.loads(answer.body)["data"]) >= 3


@contextlib.contextmanager
def netdata():
    if os.geteuid() != 0 or [name for _, name in socket.if_nameindex()] != ["lo"]:
        raise harness.Broken("netdata is only run in a network namespace with nothing but loopback, which needs root")
    with tempfile.TemporaryDirectory(prefix="muster-netdata-") as name:
        folder = pathlib.Path(name)
        for below in ("none", "cloud.d"):
            (folder / below).mkdir()
        (folder / "cloud.d/cloud.conf").write_text("[global]\nenabled = no\n")
        (folder / ".opt-out-from-anonymous-statistics").touch()
        (folder / "netdata.conf").write_text(SETTINGS.format(folder=folder, port=PORT, url=URL))
        with open(folder / "error.log", "ab") as log, subprocess.Popen(
                [*BOUND, "/usr/sbin/netdata", "-D", "-c", folder / "netdata.conf"], stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, start_new_session=True,
                env={**os.environ, "NETDATA_PIPENAME": f"{folder}/pipe"}) as daemon:
            try:
                harness.wait_for(has_values, "netdata's first values", 60, 0.2,
                                 lambda: (folder / "error.log").read_text(errors="replace")[-2000:])
                yield URL
            finally:
                harness.send(daemon.pid, signal.SIGKILL, group=True)
