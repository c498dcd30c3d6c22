"""Faults for the PostgreSQL example. Each starts with a healthy group, and is healed before the next fault."""
import collections
import contextlib
import itertools
import os
import random
import shutil
import signal
import statistics
import time

import bed
import cluster as harness
from database import ADDRESS, Connection, Violation, query

NAMES = ["kill_primary", "cut_primary", "freeze_primary", "kill_server", "switch", "drain", "switch_twice",
         "fail_twice", "kill_in_promote", "cut_in_promote", "switch_in_promote", "drain_in_promote",
         "lagging_standby", "reuse_timeline", "two_diverged", "kill_all", "empty_directory", "interrupt_rewind",
         "interrupt_clone", "missing_log", "stale_standby", "corrupt_standby", "full_disk", "filter_port",
         "long_query", "lower_settings", "raise_on_one"]
SLOW = {"missing_log", "stale_standby", "corrupt_standby", "lower_settings"}  # these come up only in every third round
# Only packets with data are refused, so muster's probes of the port still connect.
REFUSE = """table inet refuse {{
  chain input {{
    type filter hook input priority 0; ip saddr {{ {} }} tcp dport 5432 tcp flags psh reject with tcp reset;
  }}
}}
"""
FILTER = """table inet refuse {
  chain input { type filter hook input priority 0; iifname eth0 tcp dport 5432 drop; }
}
"""
# The isolation level of a reader on a standby, statements whose replay waits for that reader, and the wait event.
CONFLICTS = {"snapshot": ("repeatable read", ["delete from {}", "vacuum (truncate off) {}"],
                          "RecoveryConflictSnapshot"),
             "lock": ("read committed", ["truncate {}"], "relation")}
HIGH = {"max_connections": 120, "max_worker_processes": 10, "max_wal_senders": 12, "max_prepared_transactions": 5,
        "max_locks_per_transaction": 96}
LOW = {"max_connections": 40, "max_worker_processes": 4, "max_wal_senders": 8, "max_prepared_transactions": 0,
       "max_locks_per_transaction": 32}
UNREPLICATED = "set synchronous_commit = local; create table {} as select repeat('x', 1000) from generate_series(1, {})"


class Faults:
    """Injects faults into the group. Each method that NAMES lists is a fault, and takes the primary's node."""

    def __init__(self, group, rng):
        self.group, self.cluster, self.rng = group, group.cluster, rng
        self.cuts, self.drained, self.refusing, self.filled = set(), set(), set(), set()
        self.tables = 0

    # --- steps -----------------------------------------------------------------------------------------------
    def command(self, *words):
        def accepted():
            done = self.cluster.muster(*words)
            if done.returncode:
                raise harness.Failure(done.stderr)
            return True
        self.group.wait(accepted, f"muster {' '.join(words)}", 0.3)

    def kill(self, *names):
        self.cluster.kill_node(*names)

    def cut(self, name):
        self.cluster.cut(name)
        self.cuts.add(name)

    def kill_or_cut(self, name):
        self.rng.choice((self.kill, self.cut))(name)

    def start_drain(self, name):
        self.command("node", "drain", name, "--deadline", "2s")
        self.drained.add(name)

    def nft(self, name, rules):
        bed.run([*self.cluster.hosts[name].inside, "nft", "-f", "-"], rules)

    def refuse(self, name, *clients):
        """Blocks the members `clients` from the server of `name`. muster's own traffic is not affected."""
        self.nft(name, REFUSE.format(", ".join(map(self.group.address, clients))))
        self.refusing.add(name)

    def fill(self, name, leave=0):
        """Fills the disk of a member until at most `leave` bytes are free."""
        self.filled.add(name)
        with open(self.data(name, ".filler"), "ab") as filler:
            while (room := shutil.disk_usage(filler.name).free - leave) > 0:
                with contextlib.suppress(OSError):  # the server has taken some of the room
                    os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, room)

    def heal(self, *names):
        for name in names or self.group.members:
            if name in self.filled:
                self.data(name, ".filler").unlink()
            if name in self.refusing:
                self.nft(name, "delete table inet refuse")
            if name in self.cuts:
                self.cluster.plug(name)
            self.cluster.start(name)
            if name in self.drained:
                self.command("node", "uncordon", name)
            for faulty in (self.refusing, self.cuts, self.drained, self.filled):
                faulty.discard(name)

    def standby(self, primary):
        return self.rng.choice(self.group.others(primary))

    def successor(self, primary):
        """Waits until another member is active and acknowledges commits."""
        name = self.group.wait(lambda: (now := self.group.primary()) != primary and now, f"a successor of {primary}")
        self.group.wait_writes()
        return name

    def switch_to(self, name):
        self.command("group", "switch", "db", name)

    def in_promote(self, primary):
        """Starts a failover. Returns the successor, at a random moment of its promotion."""
        delay = self.rng.uniform(0, 0.4)
        if self.rng.random() < 0.5:
            self.kill(primary)
        else:
            self.switch_to(self.standby(primary))

        def promoting():
            return next((one["node"] for one in self.cluster.instances("db")
                         if one["node"] != primary and one["standing"] in ("promoting", "active")), None)
        name = self.group.wait(promoting, "a promotion to begin", 0.03)
        harness.pause(delay)
        return name

    def write_unreplicated(self, name, rows):
        """Returns the name of a table that only this member has."""
        self.tables += 1
        query(self.group.address(name), UNREPLICATED.format(f"alone{self.tables}", rows))
        return f"alone{self.tables}"

    def diverge(self, primary):
        """Kills the primary when it is ahead of both standbys. Returns its successor."""
        self.refuse(primary, *self.group.others(primary))
        self.write_unreplicated(primary, self.rng.choice((1, 2000)))
        self.kill(primary)
        return self.successor(primary)

    def promote_alone(self, name):
        """Promotes a member that no standby can reach, lets it write a table, and kills it. Returns the table name."""
        self.refuse(name, *self.group.others(name))
        self.switch_to(name)
        table = self.group.wait(lambda: self.group.is_primary(name) and self.write_unreplicated(name, 20000),
                                f"{name} to take a write")  # the promotion may restart the server to lower settings
        self.kill(name)
        return table

    def data(self, name, suffix=""):
        return self.group.data(name, suffix)

    def wipe(self, name):
        self.kill(name)
        shutil.rmtree(self.data(name))
        if self.rng.random() < 0.5:
            self.data(name).mkdir(0o700)
            shutil.chown(self.data(name), "postgres")

    def interrupt_repair(self, name, source):
        """Starts a member, and kills it or its source while it rewinds or clones."""
        victims, delay = self.rng.choice(([name], [source], [name, source])), self.rng.uniform(0, 0.3)
        self.heal(name)
        self.group.wait(lambda: self.data(name, ".rewinding").exists() or self.data(name, ".new").exists(),
                        f"the repair of {name} to begin", 0.01)
        harness.pause(delay)
        self.kill(*victims)
        return victims

    def wait_replay(self, name, event):
        self.group.wait(lambda: query(self.group.address(name), "select wait_event from pg_stat_activity "
                                      "where backend_type = 'startup'") == [event], f"{name} to wait for {event}")

    @contextlib.contextmanager
    def replay_held_up(self, names, conflict):
        """Keeps a transaction open on each of these standbys. They receive further commits, but do not replay them."""
        isolation, statements, event = CONFLICTS[conflict]
        self.tables += 1
        table = f"alone{self.tables}"
        query(ADDRESS, f"create table {table} as select generate_series(1, 1000)")
        with contextlib.ExitStack() as stack:
            for name in names:
                self.group.wait(lambda: query(self.group.address(name), f"table {table}"), f"{table} on {name}")
                report = stack.enter_context(Connection(self.group.address(name), 5 * harness.SCALE))
                report.query(f"begin isolation level {isolation}; select count(*) from {table}")
            for statement in statements:
                query(ADDRESS, statement.format(table))
                self.group.wait_writes()  # vacuum removes only the rows that no running insert can see
            for name in names:
                self.wait_replay(name, event)
            yield

    def configure(self, name, settings):
        for key, value in settings.items():
            query(self.group.address(name), f"alter system set {key} = {value}")

    def settings(self, name):
        return {key: int(query(self.group.address(name), f"show {key}")[0]) for key in HIGH}

    def roll(self):
        """Restarts the members one after another."""
        old = {one["instance"] for one in self.cluster.instances("db")}
        self.command("restart", "db")
        self.group.wait(lambda: not old & {one["instance"] for one in self.cluster.workload("db")["instances"]},
                        "all members to be replaced")

    def stop_and_apply(self):
        self.cluster.remove("db")
        self.cluster.apply(self.group.spec)

    def release(self, settings, restart):
        """Configures all members, restarts them with `restart`, and waits until all run with the settings."""
        for name in self.group.members:
            self.configure(name, settings)
        restart()
        for name in self.group.members:
            self.group.wait(lambda: self.settings(name) == settings, f"{name} to run with {settings}", 0.3)
        return self.group.check_whole()

    # --- faults ----------------------------------------------------------------------------------------------
    def kill_primary(self, primary):
        self.kill(primary)
        self.successor(primary)

    def cut_primary(self, primary):
        self.cut(primary)
        self.successor(primary)

    def freeze_primary(self, primary):
        """Freezes only the agent. The server runs until the lease keeper kills it."""
        agent = self.cluster.nodes[primary].agent
        agent.send_signal(signal.SIGSTOP)
        try:
            self.successor(primary)
        finally:
            agent.send_signal(signal.SIGCONT)

    def kill_server(self, primary):
        harness.send(self.group.instance(primary)["pid"], signal.SIGKILL)

    def switch(self, primary):
        self.switch_to(self.standby(primary))
        self.successor(primary)

    def drain(self, primary):
        self.start_drain(primary)
        self.successor(primary)

    def switch_twice(self, primary):
        self.switch_to(self.standby(primary))
        second = self.successor(primary)
        self.switch_to(self.standby(second))
        self.successor(second)

    def fail_twice(self, primary):
        self.kill_or_cut(primary)
        second = self.successor(primary)
        self.kill_or_cut(second)
        self.heal(primary)
        self.successor(second)

    def interrupt_promote(self, primary, fault):
        name = self.in_promote(primary)
        fault(name)
        self.heal(primary)
        self.successor(name)

    def kill_in_promote(self, primary):
        self.interrupt_promote(primary, self.kill)

    def cut_in_promote(self, primary):
        self.interrupt_promote(primary, self.cut)

    def drain_in_promote(self, primary):
        self.interrupt_promote(primary, self.start_drain)

    def switch_in_promote(self, primary):
        self.interrupt_promote(primary, lambda name: self.switch_to(*set(self.group.others(name)) - {primary}))

    def lagging_standby(self, primary):
        """Only one standby has the newest commits, and it restarts as the primary dies."""
        behind, ahead = self.rng.sample(self.group.others(primary), 2)
        self.refuse(primary, behind)
        self.group.wait_writes(10)
        self.kill(primary, ahead)
        self.heal(ahead)
        self.successor(primary)

    def reuse_timeline(self, primary):
        """Two promotions take the same timeline number.

        The first new primary has the longer WAL, and the second has the acknowledged commits.
        """
        name = self.standby(primary)
        table = self.promote_alone(name)
        self.successor(name)
        self.heal(name)
        self.group.wait(lambda: self.group.instance(name).get("phase") == "ready", f"{name} to be ready")
        diverged = query(self.group.address(name), f"select to_regclass('{table}') is not null") == ["t"]
        self.switch_to(name)
        self.group.wait(lambda: self.group.primary() == name, f"{name} to be active")
        self.group.check_commits()
        if diverged:
            raise Violation(f"{name} was shown as a ready standby while it had diverged")

    def two_diverged(self, primary):
        """As reuse_timeline, but the second primary dies before the first returns."""
        name = self.standby(primary)
        self.promote_alone(name)
        second = self.successor(name)
        self.kill(second)
        self.heal(name)
        self.successor(second)

    def kill_all(self, primary):
        """Kills all members while one of them lags. Any two members must be enough to resume."""
        self.refuse(primary, self.standby(primary))
        self.group.wait_writes()
        self.kill(*self.group.members)
        self.heal(*self.rng.sample(self.group.members, 2))
        self.group.wait_writes()

    def empty_directory(self, primary):
        """The standby with the newest commits loses its data, and the primary restarts."""
        behind, emptied = self.rng.sample(self.group.others(primary), 2)
        self.refuse(primary, behind)
        self.group.wait_writes()
        self.kill(primary)
        self.wipe(emptied)
        self.heal(emptied)
        self.group.wait(lambda: self.group.instance(behind)["standing"] in ("promoting", "active"),
                        f"{behind} to be chosen")

    def interrupt_rewind(self, primary):
        second = self.diverge(primary)
        self.interrupt_repair(primary, second)
        self.heal(primary)
        self.group.wait_writes()

    def interrupt_clone(self, primary):
        name = self.standby(primary)
        self.wipe(name)
        self.interrupt_repair(name, primary)

    def missing_log(self, primary):
        """The primary removes WAL that a standby has not received."""
        name = self.standby(primary)
        self.kill(name)
        for _ in range(6):
            self.next_segment()
        query(ADDRESS, "checkpoint", 30)

    def stale_standby(self, primary):
        """The survivors are a new clone, and a standby that needs WAL from before the clone was created."""
        stale, cloned = self.rng.sample(self.group.others(primary), 2)
        self.kill(stale)
        for _ in range(2):
            self.next_segment()
        self.wipe(cloned)
        self.heal(cloned)
        self.group.wait_writes()
        self.kill(primary)
        self.heal(stale)
        self.successor(primary)

    def corrupt_standby(self, primary):
        """A standby cannot start, because its WAL is deleted."""
        name = self.standby(primary)
        self.kill(name)
        for segment in self.data(name).glob("pg_wal/" + "?" * 24):
            segment.unlink()

    def full_disk(self, primary):
        """Another program takes all room on the primary's disk, including what the server frees."""
        def has_moved():
            self.fill(primary)
            return self.group.primary() not in (primary, None)
        self.group.wait(has_moved, f"a successor of {primary}, whose disk is full")
        self.group.wait_writes()

    def filter_port(self, primary):
        """A firewall drops the packets of clients and standbys. The primary's own check still passes."""
        self.nft(primary, FILTER)
        self.refusing.add(primary)
        self.successor(primary)

    def long_query(self, primary):
        """The primary dies while queries hold up the replay on one or both standbys."""
        names = self.rng.sample(self.group.others(primary), self.rng.choice((1, 2)))
        with self.replay_held_up(names, self.rng.choice(sorted(CONFLICTS))):
            self.kill_primary(primary)

    def lower_settings(self, _):
        """Raises the settings that standbys depend on, and then lowers them."""
        for settings in (HIGH, LOW):
            self.release(settings, self.rng.choice((self.roll, self.stop_and_apply)))

    def raise_on_one(self, primary):
        """A standby with a higher max_connections is promoted. PostgreSQL pauses the replay on the other standby."""
        name = self.standby(primary)
        higher = max(self.settings(member)["max_connections"] for member in self.group.members) + 1
        self.configure(name, {"max_connections": higher})
        self.kill_server(name)
        self.group.wait(lambda: self.settings(name)["max_connections"] == higher, f"{name} to restart")
        self.group.wait_whole()
        self.switch_to(name)
        self.successor(primary)
        self.group.check_whole()
        for member in self.group.others(name):  # otherwise the next promotion lowers it, and the standbys restart
            self.configure(member, {"max_connections": higher})

    def next_segment(self):
        self.group.wait_writes(1)
        self.group.wait(lambda: query(ADDRESS, "select pg_switch_wal()"), "a new log segment")

    def clean_up(self):
        """Keeps the data and the WAL small."""
        for table in self.group.wait(lambda: [query(ADDRESS, "select tablename from pg_tables where tablename ~ "
                                                             "'^alone'")], "the list of tables")[0]:
            self.group.wait(lambda: [query(ADDRESS, f"drop table if exists {table}")], f"{table} to be dropped")
        self.next_segment()


def run(group, options, say):
    """Injects faults and returns (figures, problems). Each round has the chosen faults in random order."""
    order = random.Random(f"faults {options.seed}")
    faults = Faults(group, random.Random(f"details {options.seed}"))
    done, recoveries, problems, bag = collections.Counter(), [], [], []
    rounds, until = itertools.count(), time.monotonic() + options.minutes * 60
    try:
        primary = group.check_whole()
        while group.failovers() < options.failovers if options.failovers else time.monotonic() < until:
            while not bag:
                left_out = SLOW if next(rounds) % 3 else ()
                bag = [name for name in order.sample(options.faults, len(options.faults)) if name not in left_out]
            name = bag.pop()
            done[name] += 1
            say(f"{name}, with the primary on {primary}, after {group.failovers()} failovers")
            getattr(faults, name)(primary)
            faults.heal()
            healed = time.monotonic()
            group.check_whole()
            recoveries.append(time.monotonic() - healed)
            faults.clean_up()
            primary = group.wait_whole()
        group.check_end()
    except (Violation, harness.Failure, harness.Broken, OSError) as problem:
        problems.append(f"{type(problem).__name__}: {problem}")
    figures = {"failovers": group.failovers(), "acknowledged": len(group.commits), "faults": dict(done)}
    with contextlib.suppress(statistics.StatisticsError):  # no fault was healed
        figures["whole_again_s"] = {"median": round(statistics.median(recoveries), 1),
                                    "worst": round(max(recoveries), 1)}
    return figures, problems
