"""What the parts `redis` and `shared-disk` have in common. Both reuse the cluster handling of the PostgreSQL part."""
import collections
import contextlib
import itertools
import json
import pathlib
import random
import shutil
import statistics
import tempfile
import threading
import time

import yaml

import database
import database_faults
import cluster as harness
import lan
from database import ADDRESS, NO_BRAKES, Violation
from postgresql import EXAMPLES

FAILOVERS = 50
# `term` identifies the promotion of the member that answered. `replicated`: a standby has confirmed the write.
Write = collections.namedtuple("Write", "number began host ended term replicated")


class Group(database.Group):
    """An example other than PostgreSQL. It also runs as the workload `db`, on the workers of a Lan."""
    example, installed_as, workers, cluster_class = None, None, 3, lan.Lan

    @classmethod
    @contextlib.contextmanager
    def started(cls, masters, script):
        with contextlib.ExitStack() as stack:
            directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="muster-example-")))
            directory.chmod(0o755)
            cluster = stack.enter_context(
                cls.cluster_class(masters=masters, workers=cls.workers, settings=NO_BRAKES, label="torture"))
            group = cls(cluster.start().wait_whole(), script, directory)
            stack.callback(group.stop_clients)
            group.start_clients()
            yield group

    def __init__(self, cluster, script, directory):
        self.cluster, self.directory = cluster, directory
        self.members = [name for name, node in cluster.nodes.items() if not node.master]
        self.commits, self.numbers, self.ended = [], itertools.count(), threading.Event()
        shutil.copyfile(script, directory / "script")
        (directory / "script").chmod(0o755)
        spec = yaml.safe_load((EXAMPLES / self.example).read_text().replace(self.installed_as, str(self.prepare())))
        spec["floatingAddress"]["ip"] = f"{ADDRESS}/24"
        spec.update(name="db", constraints=["role == worker"], restart={"initialDelay": "300ms", "maxDelay": "1s"})
        self.adapt(spec)
        cluster.apply(json.dumps(spec))

    def write_program(self, name, text):
        path = self.directory / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path

    def start_threads(self, *targets):
        self.clients = [threading.Thread(target=target, daemon=True) for target in targets]
        for client in self.clients:
            client.start()

    def failovers(self):
        """Returns the number of promotions after which a write was acknowledged."""
        return max(len({write.term for write in list(self.commits)}) - 1, 0)

    def wait_ready(self):
        """Waits until all members are ready and one is active. Returns the node of that member."""
        return self.wait(lambda: self.cluster.whole(workloads=False) and
                         self.cluster.workload("db")["ready"] == len(self.members) and self.primary(),
                         "all members to be ready")

    def check_whole(self):
        """Waits until the group is healthy, and verifies the writes. Returns the node of the active member."""
        self.wait_writes()
        self.check_commits()
        primary = self.wait_whole()
        self.wait_writes()
        self.check_commits()
        return primary


class Faults(database_faults.Faults):
    """Adds the faults that both examples have. Each takes the node of the active member."""
    NAMES, SLOW = [], set()  # the slow ones come up only in every third round

    def power_off(self, *names):
        """Unlike after `kill`, the nodes' kernels do not answer either."""
        for name in names:
            self.cut(name)
        self.kill(*names)

    def power_off_primary(self, primary):
        self.power_off(primary)
        self.successor(primary)

    def kill_server(self, primary):
        before = self.group.failovers()
        super().kill_server(primary)
        self.group.wait(lambda: self.group.failovers() > before, "a write after the next promotion")


def rounds(names, slow, rng):
    """Yields the faults without end. Each round has them in random order."""
    for number in itertools.count():
        yield from (name for name in rng.sample(names, len(names)) if number % 3 == 0 or name not in slow)


def run(faults, options, say):
    """Injects faults until there have been enough failovers. Returns (figures, problems)."""
    group, done, durations, problems = faults.group, collections.Counter(), collections.defaultdict(list), []
    names = rounds(options.faults or faults.NAMES, faults.SLOW, random.Random(f"faults {options.seed}"))
    try:
        primary = group.check_whole()
        while group.failovers() < (options.failovers or FAILOVERS):
            name, began = next(names), time.monotonic()
            done[name] += 1
            say(f"{name}, with the active member on {primary}, after {group.failovers()} failovers")
            getattr(faults, name)(primary)
            faults.heal()
            primary = group.check_whole()
            faults.clean_up()
            durations[name].append(time.monotonic() - began)
        group.check_end()
    except (Violation, harness.Failure, harness.Broken, OSError) as problem:
        problems.append(f"{type(problem).__name__}: {problem}")
    return {"failovers": group.failovers(), "acknowledged": len(group.commits), **group.figures(), "faults": dict(done),
            "median_s": {name: round(statistics.median(times), 1) for name, times in durations.items()}}, problems
