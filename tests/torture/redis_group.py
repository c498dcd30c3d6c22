"""The Redis example on a test cluster: its clients, its faults, and the losses that docs/recipes/redis.md allows."""
import contextlib
import functools
import math
import pathlib
import shutil
import socket
import time

import example_group
import cluster as harness
import lan
from database import ADDRESS, WRITE_EVERY, Violation
from example_group import EXAMPLES, Write

SCRIPT = EXAMPLES / "redis-member.sh"
RELEASED_SCRIPT = harness.ROOT / "tests/fixtures/redis/member-cf663f8d.sh"
PORT, PASSWORD = 6379, "example"
RESTART_LOSES = 2.0  # seconds of writes, if no member that had them keeps running


def obstacle():
    """Returns why the example cannot run on this machine, or an empty string if it can."""
    if not shutil.which("redis-server"):
        return "Redis is not installed"
    if pathlib.Path("/proc/self/uid_map").read_text().split()[2] == "1" or not lan.possible():
        return "running servers as user redis needs root"
    return ""


class RedisError(OSError):
    """The server answered with an error."""


class Connection:
    def __init__(self, host, timeout):
        self.socket = socket.create_connection((host, PORT), timeout)
        self.input = self.socket.makefile("rb")

    def __enter__(self):
        try:
            self.ask(f"auth {PASSWORD}")
        except OSError:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def read(self):
        line = self.input.readline().decode()
        if not line.endswith("\r\n"):
            raise ConnectionError("the server closed the connection")
        kind, text = line[0], line[1:-2]
        if kind == "-":
            raise RedisError(text)
        if kind == "*":
            return [self.read() for _ in range(int(text))]
        if kind == "$":
            return None if text == "-1" else self.input.read(int(text) + 2)[:-2].decode()
        return int(text) if kind == ":" else text

    def ask(self, command):
        self.socket.sendall(f"{command}\r\n".encode())
        return self.read()


def ask(host, command):
    with Connection(host, 5 * harness.SCALE) as connection:
        return connection.ask(command)


def info(host, section="replication"):
    return dict(line.split(":", 1) for line in ask(host, f"info {section}").splitlines() if ":" in line)


def unreplicated(writes):
    """Returns the writes that may have reached no standby. A confirmed write confirms the earlier ones of its term."""
    confirmed = {}
    for write in writes:
        if write.replicated:
            confirmed[write.term] = max(write.began, confirmed.get(write.term, -math.inf))
    return [write for write in writes if not write.replicated and write.ended > confirmed.get(write.term, -math.inf)]


class Group(example_group.Group):
    """Two clients write keys at the floating IP. One of them waits until a standby confirms each write."""
    example, installed_as = "shop/redis.yaml", "/usr/local/bin/redis-member.sh"

    def prepare(self):
        shutil.chown(self.directory, "redis")
        self.lost, self.may_lose = set(), lambda writes: []
        return self.write_program(
            "member", f'#!/bin/sh\nREDIS_DATA={self.directory}/$MUSTER_NODE exec {self.directory}/script "$@"\n')

    def adapt(self, spec):
        spec.update(env={"REDISCLI_AUTH": PASSWORD}, lease=f"{2 + harness.SCALE:g}s")

    def start_clients(self):
        self.start_threads(*(functools.partial(self.write, waits) for waits in (True, False)))

    def write(self, waits):
        while not self.ended.wait(2 * WRITE_EVERY):
            with contextlib.suppress(OSError), Connection(ADDRESS, harness.SCALE) as connection:
                # A connection does not outlast a promotion. The key is missing only if the group has lost it.
                term = (connection.ask("get muster:position") or "0").split()[0]
                while not self.ended.wait(WRITE_EVERY if waits else WRITE_EVERY / 5):
                    number, began = next(self.numbers), time.monotonic()
                    connection.ask(f"set key:{number} 1")
                    write = Write(number, began, ADDRESS, time.monotonic(), term, False)
                    try:
                        write = write._replace(replicated=waits and connection.ask("wait 1 500") > 0)
                    finally:
                        self.commits.append(write)

    def wait_replicated(self):
        """Waits until a standby has confirmed a new write."""
        since, known = time.monotonic(), len(self.commits)
        self.wait(lambda: any(one.began > since and one.replicated for one in self.commits[known:]),
                  "a standby to confirm a write", 0.05)

    def keys(self, host):
        return {int(key[4:]) for key in self.wait(lambda: [ask(host, "keys key:*")], f"the keys at {host}")[0]}

    def wait_whole(self):
        def follows(name):
            state = info(self.address(name))
            return (state["master_host"], state["master_link_status"]) == (ADDRESS, "up")
        return self.wait(lambda: (name := self.wait_ready()) and all(map(follows, self.others(name))) and name,
                         "both standbys to follow the primary")

    def check_commits(self):
        """Verifies that the primary has every acknowledged key, except those that the last fault may lose."""
        writes = list(self.commits)
        kept = self.keys(ADDRESS)
        missing = {write.number for write in writes} - kept - self.lost
        if wrong := missing - {write.number for write in self.may_lose(writes)}:
            first = next(write for write in writes if write.number in wrong)
            raise Violation(f"{len(wrong)} of {len(writes)} acknowledged keys are lost; the first: {first}")
        self.lost |= missing

    def check_end(self):
        self.stop_clients()
        self.check_commits()
        self.wait(lambda: len({frozenset(self.keys(self.address(name))) for name in self.members}) == 1,
                  "all members to have the same keys", 0.5)

    def figures(self):
        return {"lost_as_the_recipe_allows": len(self.lost)}

    def keep_logs(self, directory):
        for name in self.members:
            (directory / f"{name}-redis.log").write_text(self.logs(name))


def loses_unreplicated(fault):
    """Marks a fault that may lose the writes that had reached no standby."""
    def marked(faults, primary):
        faults.group.may_lose = unreplicated
        fault(faults, primary)
    return marked


class Faults(example_group.Faults):
    """A fault may lose no key, unless it says so."""
    NAMES = ["kill_server", "power_off_primary", "cut_primary", "freeze_primary", "switch", "drain", "wipe_primary",
             "wipe_standby", "lagging_standby", "power_cut", "block_port"]
    SLOW = {"block_port"}

    kill_server = loses_unreplicated(example_group.Faults.kill_server)
    power_off_primary = loses_unreplicated(example_group.Faults.power_off_primary)
    cut_primary = loses_unreplicated(example_group.Faults.cut_primary)
    freeze_primary = loses_unreplicated(example_group.Faults.freeze_primary)

    def __init__(self, group, rng):
        super().__init__(group, rng)
        self.blocked = set()

    def block(self, name, *clients):
        """Blocks the members `clients` from the server of `name`."""
        addresses = ", ".join(map(self.group.address, clients))
        self.cluster.hosts[name].filter(f"ip saddr {{ {addresses} }} tcp dport {PORT} reject with tcp reset")
        self.blocked.add(name)

    def heal(self, *names):
        for name in self.blocked.intersection(names or self.group.members):
            self.cluster.hosts[name].filter()
            self.blocked.remove(name)
        super().heal(*names)

    def wipe(self, name):
        self.kill(name)
        shutil.rmtree(self.group.directory / name)

    def clean_up(self):
        self.group.may_lose = lambda writes: []

    def leave_behind(self, primary):
        """Lets one standby miss confirmed writes. Returns that standby, and the other one."""
        behind, ahead = self.rng.sample(self.group.others(primary), 2)
        self.block(primary, behind)
        self.group.wait(lambda: info(self.group.address(behind))["master_link_status"] == "down", "the link to break")
        self.group.wait_replicated()
        return behind, ahead

    def leave_far_behind(self, primary):
        """As leave_behind, but the standby misses more writes than any fault may lose."""
        standbys, since = self.leave_behind(primary), time.monotonic()
        self.group.wait(lambda: len({ask(self.group.address(name), "get muster:position") for name in standbys}) == 2,
                        "the position to advance")
        self.group.wait(lambda: self.group.commits[-1].began > since + RESTART_LOSES + 0.5, "enough writes")
        return standbys

    def allow_recent_losses(self):
        since = time.monotonic() - RESTART_LOSES
        self.group.may_lose = lambda writes: [write for write in writes if write.ended > since]

    @loses_unreplicated
    def wipe_primary(self, primary):
        """The primary's node is back without data before its lease has expired."""
        before = self.group.failovers()
        self.wipe(primary)
        self.heal(primary)
        self.group.wait(lambda: self.group.failovers() > before, "a write after the next promotion")

    def wipe_standby(self, primary):
        """Only the dead primary has the newest keys, because one standby lags and the other loses its data."""
        behind, emptied = self.leave_far_behind(primary)
        before = self.group.failovers()
        self.allow_recent_losses()
        self.kill(primary)
        self.wipe(emptied)
        self.heal(emptied)

        def group_waits():
            return (self.group.instance(behind)["phase"] != "ready" and
                    "has no data" in self.group.instance(emptied)["probe"])
        self.group.wait(lambda: self.group.failovers() > before or group_waits(), "the group to wait for the primary")

    @loses_unreplicated
    def lagging_standby(self, primary):
        self.leave_behind(primary)
        self.kill(primary)
        self.successor(primary)

    def power_cut(self, primary):
        """All members lose power, while one of them lags. Any two must be enough to resume."""
        self.leave_far_behind(primary)
        self.allow_recent_losses()
        self.power_off(*self.group.members)
        self.heal(*self.rng.sample(self.group.members, 2))
        self.group.wait_writes()

    @loses_unreplicated
    def block_port(self, primary):
        """No standby can reach the primary, which then refuses writes."""
        self.block(primary, *self.group.others(primary))
        self.successor(primary)
