"""Shared code of the configuration tests: wrappers for CLI commands, and a workload that logs what it has read."""
import json
import pathlib
import tempfile
import unittest

import cluster as harness
import shared

# Logs `start` and `hup` to $NOTES, with the content of its file `conf`. Exits if that file contains "die".
READER = """
say() { text=$(cat "$(MUSTER_FILES)/conf"); echo "$MUSTER_NODE $MUSTER_INSTANCE_ID $$ $1" $text >> "$NOTES"
        case $text in *die*) exit 3;; esac; }
trap 'say hup' HUP; say start
while :; do sleep 1000 & wait $!; kill $! 2> /dev/null; done
"""


def reader(notes, name="app", replicas=3, conf=None, **keys):
    spec = {"name": name, "replicas": replicas, "command": ["/bin/sh", "-c", READER], "env": {"NOTES": str(notes)},
            "files": {"conf": conf or {"template": f"{name}/conf"}}, "stopGracePeriod": "1s",
            "restart": {"initialDelay": "200ms", "maxDelay": "2s"}, "update": harness.AT_ONCE,
            "data": "none" if replicas == 1 else None, **keys}
    return json.dumps({key: value for key, value in spec.items() if value is not None})


def variables(pid):
    text = pathlib.Path(f"/proc/{pid}/environ").read_text()
    return dict(one.split("=", 1) for one in text.split("\0") if one)


class Configuring:
    """A mixin for a TestCase that has self.cluster."""

    def prepare(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-sets-")))
        self.here.chmod(0o755)
        self.notes = self.here / "notes"
        self.notes.touch()
        self.notes.chmod(0o666)

    def run_muster(self, *words, node=None):
        return self.cluster.muster(*words, node=node or next(n.name for n in self.cluster.nodes.values() if n.alive()))

    def muster(self, *words, status=0, node=None):
        """Runs a command and asserts its exit status. Returns stdout, or stderr if `status` is not 0."""
        done = self.run_muster(*words, node=node)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def write(self, name, content):
        path = self.here / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def put(self, name, *options, status=0, **files):
        paths = [self.write(f"{name}/{file}", content) for file, content in files.items()]
        return self.muster("config", "put", name, *paths, *options, status=status)

    def secret(self, name, value, status=0):
        return self.muster("secret", "put", name, "--file", self.write("value", value), status=status)

    def wait(self, condition, what, timeout=15):
        return self.cluster.wait_for(condition, what, timeout, 0.01)

    def start(self, spec):
        self.cluster.apply(spec)
        workload = json.loads(spec)
        self.wait(lambda: self.cluster.settled(workload["name"]), "its instances to be ready")
        # A READER instance without a probe is ready before its script has run its first line.
        if READER in workload.get("command", ()) and str(self.notes) in spec:
            self.wait(lambda: self.have_read(workload["name"]), "its instances to read their file")

    def have_read(self, name):
        started = {line[1] for line in self.noted("start")}
        return all(str(one["instance"]) in started for one in self.cluster.instances(name) if not one["lost"])

    def noted(self, what=None, text=None):
        """Returns (node, instance, pid, what, text) for each line that READER instances have logged."""
        lines = [(*line.split(" ", 4), "")[:5] for line in self.notes.read_text().splitlines()]
        return [line for line in lines if what in (None, line[3]) and text in (None, line[4])]

    def directories(self, workload="app"):
        return {one.node: pathlib.Path(variables(one.pid)["MUSTER_FILES"]) for one in self.cluster.processes(workload)}

    def contents(self, workload="app", file="conf"):
        return sorted((directory / file).read_text() for directory in self.directories(workload).values())

    def kinds(self, since, kind):
        return [event["text"] for event in self.cluster.events(since) if event["kind"] == kind]


class SharedCase(Configuring, shared.ClusterCase):
    """A test on the shared cluster. Afterwards it deletes all config sets and secrets, and the keys under conf/."""

    def setUp(self):
        super().setUp()
        self.prepare()
        self.since = self.cluster.last_event()
        self.addCleanup(self.tidy)

    def tidy(self):
        self.cluster.restore()
        for word, path, listed in (("config", "/v1/config", "sets"), ("secret", "/v1/secrets", "secrets")):
            for one in self.cluster.get(path)[listed]:
                self.muster(word, "delete", one["name"])
        if self.cluster.get("/v1/kv?prefix=conf/")["keys"]:
            self.muster("kv", "delete", "--prefix", "conf/")


class OwnCase(Configuring, unittest.TestCase):
    def begin(self, masters, workers, more=lambda node: "", **options):
        self.prepare()
        self.cluster = self.enterContext(harness.Cluster(masters=masters, workers=workers, label="config", **options))
        for node in self.cluster.nodes.values():
            node.config.write_text(node.config.read_text() + more(node))
        return self.cluster.start().wait_whole()
