"""A simulated machine for tests, with its own network, processes and mounts."""
import os
import pathlib
import shutil
import subprocess

import cluster as harness

SYSTEMCTL = """#!/bin/sh
[ "$*" = "enable --now muster" ] || exit 1
setsid muster agent --config /etc/muster/muster.yaml </dev/null >>"$AGENT_LOG" 2>&1 &
"""


class Machine:
    """Has its own network, /etc and /var/lib. A child process holds the namespaces, and exits with this process."""

    def __init__(self, address, directory):
        self.address, self.directory = address, directory
        self.log = directory / "agent.log"
        (directory / "bin").mkdir(parents=True)
        (directory / "bin" / "muster").symlink_to(harness.binary("muster", "MUSTER_BINARY"))
        systemctl = directory / "bin" / "systemctl"
        systemctl.write_text(SYSTEMCTL)
        systemctl.chmod(0o755)
        (directory / "bin" / "sudo").symlink_to("/usr/bin/env")
        shutil.copytree("/etc", directory / "etc", symlinks=True,
                        ignore=shutil.ignore_patterns("muster"))
        self.holder = subprocess.Popen(
            ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c",
             "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.inside = pathlib.Path(
            f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().split()[0]
        self.shell(f"mount --bind {directory}/etc /etc && mount -t tmpfs tmpfs /var/lib && "
                   "mount -t proc proc /proc && ip link set lo up")

    def shell(self, command, timeout=20):
        """Runs a shell command on the machine and returns its stdout. Raises Failure if the command fails."""
        environment = {"PATH": f"{self.directory}/bin:{os.environ['PATH']}",
                       "AGENT_LOG": str(self.log), "HOME": "/root"}
        environment |= {key: value for key, value in os.environ.items() if key.endswith("SAN_OPTIONS")}
        done = subprocess.run(
            ["nsenter", "-t", self.inside, "-n", "-m", "-p", "--", "sh", "-c", command],
            capture_output=True, text=True, env=environment, timeout=timeout * harness.SCALE,
            check=False)
        if done.returncode:
            log = self.log.read_text() if self.log.exists() else ""
            raise harness.Failure(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}{log}")
        return done.stdout

    def close(self):
        self.holder.stdin.close()
        self.holder.stdout.close()
        self.holder.wait()
