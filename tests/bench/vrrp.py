"""Runs keepalived on two extra hosts of a Lan, for comparison with muster."""
import shutil
import signal
import subprocess

import cluster as harness
import lan

ADDRESS = f"{lan.NETWORK}70"
# Both hosts have the same priority and do not preempt, so each trial starts where the last one ended.
CONFIGURATION = f"""vrrp_instance bench {{
  state BACKUP
  nopreempt
  interface eth0
  virtual_router_id 70
  priority 100
  TIMING
  virtual_ipaddress {{
    {ADDRESS}/24
  }}
}}
"""


class Keepalived:
    """keepalived on the hosts k1 and k2. Its processes are killed when the Lan closes."""
    address = ADDRESS

    def __init__(self, cluster, interval=1):
        """`interval` is the time between advertisements, in seconds. Only VRRP version 3 allows less than one."""
        if not shutil.which("keepalived"):
            raise harness.Broken("keepalived is not there: ./run bench failover installs it")
        self.cluster, self.processes = cluster, {}
        timing = f"advert_int {interval}" + ("\n  version 3" if interval < 1 else "")
        (cluster.directory / "keepalived.conf").write_text(CONFIGURATION.replace("TIMING", timing))
        for name in ("k1", "k2"):
            cluster.add_host(name)
        self.start("k1")
        with lan.Asker(ADDRESS) as asker:
            cluster.wait_for(asker.holder, "keepalived to take its address")
        self.start("k2")

    def start(self, name):
        """Starts keepalived unless it is running, and waits until it is in the BACKUP state."""
        directory = self.cluster.directory
        log = directory / f"{name}.log"
        if name not in self.processes or self.processes[name].poll() is not None:
            pids = [directory / f"{name}.pid", directory / f"{name}.vrrp.pid"]
            for file in pids:
                file.unlink(missing_ok=True)
            with open(log, "wb") as output:
                self.processes[name] = subprocess.Popen(
                    [*self.cluster.hosts[name].inside, "keepalived", "--dont-fork", "--log-console", "--no-syslog",
                     "--vrrp", "-f", directory / "keepalived.conf", "--pid", pids[0], "--vrrp_pid", pids[1]],
                    stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        harness.wait_for(lambda: log.read_text().rpartition("Entering ")[2].startswith("BACKUP"),
                         f"keepalived on {name} to stand by", 20, 0.02, log.read_text)

    def drain(self, name):
        self.processes[name].send_signal(signal.SIGTERM)

    def restore(self, name, fault):
        if fault != "cut":
            self.processes[name].wait(10)
        self.start(name)
