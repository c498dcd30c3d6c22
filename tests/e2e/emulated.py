"""Tests that an agent built for another architecture runs and restarts a workload: emulated.py PROGRAM

`./run test-arm64` calls this script. PROGRAM runs muster under qemu-user. There the agent cannot start its own
binary as a helper, so it does not record the output of workloads.
"""
import os
import signal
import sys

os.environ["MUSTER_BINARY"] = os.path.abspath(sys.argv[1])
os.environ["MUSTER_HELLO"] = "/bin/true"
os.environ.setdefault("MUSTER_TIME_SCALE", "5")

import cluster as harness  # noqa: E402

WORK = """name: work
command: [/bin/sh, -c, "echo größe $MUSTER_NODE >{file}; exec sleep 1000"]
restart: {{initialDelay: 200ms}}
"""

with harness.Cluster(masters=1, workers=0, label="emulated") as cluster:
    written = cluster.directory / "written"
    node = cluster.nodes["n1"]
    node.config.write_text("insecure: true\n" + cluster.config_text(node))  # qemu-user hides the user of a socket
    cluster.start().wait_whole().apply(WORK.format(file=written).encode())
    first, = cluster.wait_for(lambda: cluster.settled("work") and cluster.instances("work"), "its instance", 30, 0.2)
    cluster.wait_for(lambda: written.read_bytes() == "größe n1\n".encode(), "its file")
    cluster.muster("workloads", "work").check_returncode()
    os.kill(first["pid"], signal.SIGKILL)
    cluster.wait_for(lambda: cluster.settled("work") and cluster.instances("work")[0]["restarts"], "a restart", 30, 0.2)
    print("an emulated agent has run and restarted a workload")
