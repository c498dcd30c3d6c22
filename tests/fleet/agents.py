"""One node of the fleet: sets up its agent, and starts and stops the agent as muster.service would."""
import pathlib
import signal
import subprocess
from typing import Any, Optional

import yaml  # type: ignore[import]

from machines import DISK, Machine
from reused import set_session_nice
from verdicts import Stuck, Violated

MASTERS = 5
EDGES = ("n6", "n7", "n8")  # the edge nodes: one worker in each zone, with an HTTP load balancer and service IPs
# The nodes, all in zone c, whose agents are not stopped after the acts of plan.OPENING, so that leaks become visible.
LONG_LIVED = ("n3", "n6", "n9")
DNS_PORT = 8600
STOP_TIMEOUT = 90  # seconds, as TimeoutStopSec= in muster.service


class Node(Machine):
    def __init__(self, number: int, directory: pathlib.Path, binary: pathlib.Path) -> None:
        super().__init__(number, directory)
        self.master, self.edge, self.long_lived = number <= MASTERS, self.name in EDGES, self.name in LONG_LIVED
        self.binary = binary
        self.config, self.log = self.directory / "muster.yaml", self.directory / "agent.log"
        self.identity = self.disk / "muster/identity"
        self.environment: dict[str, str] = {}
        self.more_settings: dict[str, dict[str, Any]] = {}  # by section of the configuration
        self.agent: Optional[subprocess.Popen[bytes]] = None  # None while no agent is expected to run
        self.powered = self.cut_off = False
        self.starts = 0

    def __repr__(self) -> str:
        return self.name

    @property
    def present(self) -> bool:
        return self.agent is not None and not self.cut_off

    def muster(self, *words: str, text: str = "") -> "subprocess.CompletedProcess[str]":
        with self.starting():
            return subprocess.run([*self.inside(), str(self.binary), *words], input=text, capture_output=True,
                                  text=True, timeout=60)

    def set_up(self, *words: str, token: str = "") -> str:
        """Runs `muster init` or `muster join`, and adds the fleet's settings to the configuration. Returns the error
        message, or an empty string on success.
        """
        done = self.muster(*words, "--name", self.name, "--advertise", self.address, "--data-dir", f"{DISK}/muster",
                           "-c", str(self.config), text=token)
        if done.returncode:
            return f"{self}: muster {words[0]} ends with {done.returncode}: {done.stderr.strip()}"
        settings: dict[str, Any] = yaml.safe_load(self.config.read_text())
        settings["node"]["zone"] = self.zone
        settings["dns"] = {"listen": f"127.0.0.1:{DNS_PORT}"}
        # Without the arp collector, because for each read the kernel would scan the neighbour entries of all nodes.
        settings["metrics"] = {"disable": ["arp"]}
        if self.master:
            # No limit on moves, because a week's moves happen within hours here.
            settings.update(allow_workloads=False, failover={"moves_per_minute": 0})
        if self.edge:
            settings.update(router={"http": "0.0.0.0:80"}, services={"range": "10.96.0.0/16"})
        for section, keys in self.more_settings.items():
            settings.setdefault(section, {}).update(keys)
        self.config.write_text(yaml.safe_dump(settings))
        return ""

    def start(self) -> None:
        with open(self.log, "ab") as log, self.starting():
            variables = [f"{key}={value}" for key, value in self.environment.items()]
            self.agent = subprocess.Popen([*self.inside(), "env", *variables, self.binary, "agent", "-c", self.config],
                                          stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        if self.master:  # otherwise a master gets 1 % of a CPU when all nodes are busy
            set_session_nice(self.agent.pid, -15)
        self.starts += 1

    def end(self, number: signal.Signals) -> None:
        """Stops the agent: SIGUSR1 for a restart, SIGINT to leave the cluster, or SIGKILL for a crash."""
        self.require_running()
        agent, self.agent = self.agent, None
        assert agent
        agent.send_signal(number)
        try:
            status = agent.wait(STOP_TIMEOUT)
        except subprocess.TimeoutExpired:
            agent.kill()
            agent.wait()
            raise Stuck(f"the agent of {self} still ran {STOP_TIMEOUT} s after {number.name}") from None
        if status != (-number if number == signal.SIGKILL else 0):
            raise Violated("agents", f"the agent of {self} ended with {status} at {number.name}")

    def require_running(self) -> None:
        if self.agent and self.agent.poll() is not None:
            status, self.agent = self.agent.returncode, None
            last = self.log.read_text(errors="replace").splitlines()[-1:]
            raise Violated("agents", f"the agent of {self} ended by itself with {status}: {' '.join(last)}")
