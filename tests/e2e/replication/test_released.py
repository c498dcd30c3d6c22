"""Tests compatibility with earlier releases.

tests/fixtures/released has a folder for each release. The folder holds the data that the release wrote to disk,
its output for that data, and its commands, routes, settings and metrics.
"""
import calendar
import functools
import json
import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest

import yaml

import cluster as harness
import used
from machine import Machine

RELEASED = harness.ROOT / "tests" / "fixtures" / "released"
HOME = "/tmp/muster-released"  # the absolute path that the data was written under
# For each list, the fields of its items that do not change when the agent runs again.
STABLE_FIELDS = {
    "workloads": ("name", "replicas", "on_every_node", "revision", "applied_at", "port"),
    "nodes": ("name", "zone", "labels", "master", "takes_workloads"),
    "silences": ("id", "matchers", "comment", "created_by", "starts", "ends"),
    "leases": ("name", "holder", "ttl_ms", "granted"),
    "kv": ("key", "value_base64", "created_index", "modified_index", "version"),
}
COMMANDS = {"silences": "silence list", "leases": "lease list", "kv": "kv list"}
RENAMED_COMMANDS = {"stop": "delete", "help stop": "help delete"}  # see the upgrade steps in CHANGELOG.md


def items(text):
    """Yields the items of a list that was printed as one JSON document, or as one document per line."""
    documents = [json.loads(line) for line in text.splitlines() if line.strip()]
    for document in documents:
        lists = [value for key, value in document.items() if key in STABLE_FIELDS]
        yield from lists[0] if lists else [document]


def stable_fields(text, what):
    return [{name: item.get(name) for name in STABLE_FIELDS[what]} for item in items(text)]


def options(text):
    """Returns the options that a help text describes. Each option starts a line."""
    return {option for line in re.findall(r"(?m)^ +(-\S+)", text) for option in line.split(",")}


def sections(text):
    """Splits a file of help texts into (command, help text) pairs. The first command name is empty."""
    head, *others = re.split(r"(?m)^== ", text)
    return [("", head)] + [tuple(other.split("\n", 1)) for other in others]


def fields(document, node, open_references=()):
    """Returns the names of all properties below a schema."""
    if isinstance(node, list):
        return set().union(*(fields(document, one, open_references) for one in node))
    if not isinstance(node, dict):
        return set()
    reference = node.get("$ref")
    if reference in open_references:
        return set()
    if reference:
        target = document
        for part in reference.removeprefix("#/").split("/"):
            target = target[part]
        return fields(document, target, (*open_references, reference))
    named = node.get("properties")
    below = set().union(*(fields(document, value, open_references) for value in node.values()))
    return below | (set(named) if isinstance(named, dict) else set())


def kernel_has(family):
    """Returns whether this kernel provides a metric family.

    Some families are named after a protocol that the kernel lists, and newer kernels have dropped UDP-Lite. Others
    are named after the lines of /proc/meminfo, which differ between kernels too.
    """
    if named := re.search(r" node_memory_(\w+)_bytes ", family):
        lines = pathlib.Path("/proc/meminfo").read_text().replace("(", "_").replace(")", "")
        return named[1] in re.findall(r"(?m)^(\w+):", lines)
    named = re.search(r" node_(?:netstat|sockstat)_([A-Za-z]+)", family)
    files = ("snmp", "netstat", "sockstat")
    return not named or any(named[1] in pathlib.Path("/proc/net", file).read_text() for file in files)


class Released(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("isolated machines need root")
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-released-"))
        self.addCleanup(shutil.rmtree, self.directory)
        pathlib.Path(HOME).mkdir(exist_ok=True)  # the mount point for the machine's own tmpfs
        self.machine = Machine("127.0.0.1", self.directory / "n1")
        self.addCleanup(self.machine.close)
        self.machine.shell(f"mount -t tmpfs tmpfs {HOME}")

    def releases(self, having="data"):
        """Returns the fixture folders that contain the file or folder `having`. Some lack cli.txt and openapi.yaml."""
        releases = sorted(path.parent for path in RELEASED.glob(f"*/{having}"))
        self.assertTrue(releases)
        return releases

    def clock_prefix(self, release):
        """Returns a command prefix that sets a program's clock to the day on which the data was created."""
        library = harness.binary("muster", "MUSTER_BINARY").parent / "libother-clock.so"
        if not library.is_file():
            self.skipTest("the data's certificates need the clock of their time")
        made = calendar.timegm(time.strptime((release / "made-at").read_text().strip(),
                                             "%Y-%m-%dT%H:%M:%SZ"))
        return f"LD_PRELOAD={library} OTHER_CLOCK_SECONDS={int(made - time.time()) + 60} "

    def start_agent(self, release, kind):
        """Starts an agent on the plain or the secured data. Returns the prefix for commands to that agent."""
        self.machine.shell(f"tar -xzf {release}/data/muster-released.tar.gz -C /tmp")
        words = self.clock_prefix(release)
        self.machine.shell(f"{words} setsid muster agent -c {HOME}/{kind}/muster.yaml "
                           "</dev/null >>$AGENT_LOG 2>&1 &")
        identity = f"{HOME}/{kind}/data/identity"
        secured = (f" --address https://127.0.0.1:7948 --ca {identity}/ca.pem "
                   f"--token-file {identity}/admin.token") if kind == "secured" else ""
        words += f"muster{secured} "
        harness.wait_for(lambda: self.machine.shell(words + "status"), "the agent to answer", 20,
                         0.1, self.machine.log.read_text)
        return words

    def kill_agent(self):
        self.machine.shell("kill -9 $(pidof muster) && while pidof muster; do sleep 0.05; done; "
                           f"rm -rf {HOME}/*")

    def test_stored_data_is_read_completely(self):
        for release in self.releases():
            for kind in ("plain", "secured"):
                muster = self.start_agent(release, kind)
                for what in STABLE_FIELDS:
                    seen = (release / "seen" / kind / f"{what}.json").read_text()
                    shown = self.machine.shell(
                        f"{muster} --output json {COMMANDS.get(what, what)}")
                    self.assertEqual(stable_fields(shown, what), stable_fields(seen, what), (kind, what))
                events = {event["text"] for event in json.loads(
                    (release / "seen" / kind / "events.json").read_text())["events"]}
                shown = json.loads(self.machine.shell(f"{muster} --output json events"))
                self.assertLessEqual(events, {event["text"] for event in shown["events"]})
                self.machine.shell(f"{muster} kv put after upgrade")
                self.kill_agent()

    def test_snapshots_are_readable(self):
        for release in self.releases():
            self.machine.shell(f"printf 'a passphrase' >{HOME}/pass && chmod 600 {HOME}/pass")
            for file, more in (("plain", ""), ("sealed", f"--passphrase-file {HOME}/pass")):
                shown = self.machine.shell("muster --output json snapshot inspect "
                                           f"{more} {release}/snapshots/{file}.snapshot")
                self.assertEqual(json.loads(shown)["cluster"], "released")

    def test_commands_and_their_options_still_exist(self):
        help_of = functools.cache(lambda command: self.machine.shell(f"muster {command} --help"))
        for release in self.releases("cli.txt"):
            for command, text in sections((release / "cli.txt").read_text()):
                command = RENAMED_COMMANDS.get(command, command)
                self.assertLessEqual(options(text), options(help_of(command)), command)

    def test_routes_and_their_fields_still_exist(self):
        now = yaml.load((harness.ROOT / "docs/openapi.yaml").read_text(), used.LOADER)
        for release in self.releases("openapi.yaml"):
            before = yaml.load((release / "openapi.yaml").read_text(), used.LOADER)
            for path, operations in before["paths"].items():
                for method, operation in operations.items():
                    here = now["paths"][path][method]
                    self.assertLessEqual(fields(before, operation), fields(now, here),
                                         f"{method} {path}")

    def test_settings_are_still_accepted(self):
        for release in self.releases():
            shipped = (release / "muster.yaml").read_text()
            # A comment without a space after the # is an optional setting. Enable all of them.
            every = re.sub(r"(?m)^( *)#(?=[^ #\n])", r"\1", shipped)
            every = re.sub(r"(?m)^ *web_config:.*\n", "", every)  # this setting needs a file
            for name, text in (("shipped", shipped), ("every", every)):
                file = self.directory / f"{name}.yaml"
                file.write_text(text)
                self.machine.shell(f"muster validate -f {file}")

    def test_metrics_still_exist(self):
        for release in self.releases():
            self.start_agent(release, "plain")
            names = set(filter(kernel_has, (release / "metrics.txt").read_text().splitlines()))
            missing = []

            def all_there():
                shown = self.machine.shell(
                    "python3 -c 'import urllib.request as r; "
                    "print(r.urlopen(\"http://127.0.0.1:7948/metrics\").read().decode())'")
                missing[:] = sorted(names - set(shown.splitlines()))
                return not missing
            try:
                harness.wait_for(all_there, "all metrics", 20, 0.5)
            except harness.Failure:
                self.assertEqual(missing, [])
            self.kill_agent()


if __name__ == "__main__":
    unittest.main()
