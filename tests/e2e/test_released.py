"""Does this muster keep what releases promised? tests/fixtures/released has a folder for each: the data
that it left on disks, what it showed of them, and its commands, routes, settings and metrics."""
import calendar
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
from machine import Machine

RELEASED = harness.ROOT / "tests" / "fixtures" / "released"
HOME = "/tmp/muster-released"  # the absolute path that the data was written under
# What a list shows, and what of its items does not move once the agent runs again.
LASTING = {
    "workloads": ("name", "replicas", "on_every_node", "revision", "applied_at", "port"),
    "nodes": ("name", "zone", "labels", "master", "takes_workloads"),
    "silences": ("id", "matchers", "comment", "created_by", "starts", "ends"),
    "leases": ("name", "holder", "ttl_ms", "granted"),
    "kv": ("key", "value_base64", "created_index", "modified_index", "version"),
}
COMMANDS = {"silences": "silence list", "leases": "lease list", "kv": "kv list"}


def items(text):
    """Those of a list, printed as one document or as one a line."""
    documents = [json.loads(line) for line in text.splitlines() if line.strip()]
    for document in documents:
        lists = [value for key, value in document.items() if key in LASTING]
        yield from lists[0] if lists else [document]


def lasting(text, what):
    return [{name: item.get(name) for name in LASTING[what]} for item in items(text)]


def options(text):
    """Those that a help describes: each begins a line."""
    return {option for line in re.findall(r"(?m)^ +(-\S+)", text) for option in line.split(",")}


def sections(text):
    """(command, its help) of a file with all of them; the first has no name."""
    head, *others = re.split(r"(?m)^== ", text)
    return [("", head)] + [tuple(other.split("\n", 1)) for other in others]


def fields(document, node, open_references=()):
    """Names of all properties below a schema."""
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
    """Some families are named by a protocol that the kernel lists, and newer kernels have dropped UDP-Lite."""
    named = re.search(r" node_(?:netstat|sockstat)_([A-Za-z]+)", family)
    files = ("snmp", "netstat", "sockstat")
    return not named or any(named[1] in pathlib.Path("/proc/net", file).read_text() for file in files)


class Released(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("only root can make machines of their own")
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-released-"))
        self.addCleanup(shutil.rmtree, self.directory)
        pathlib.Path(HOME).mkdir(exist_ok=True)  # where the machine has a file system of its own
        self.machine = Machine("127.0.0.1", self.directory / "n1")
        self.addCleanup(self.machine.close)
        self.machine.shell(f"mount -t tmpfs tmpfs {HOME}")

    def each(self, having="data"):
        """Of the versions between two releases, the commands and routes are not kept."""
        releases = sorted(path.parent for path in RELEASED.glob(f"*/{having}"))
        self.assertTrue(releases)
        return releases

    def then(self, release):
        """The words that let a program see the day on which the data was made."""
        library = harness.binary("muster", "MUSTER_BINARY").parent / "libother-clock.so"
        if harness.SCALE > 1 or not library.is_file():
            self.skipTest("the data's certificates need the clock of their time")
        made = calendar.timegm(time.strptime((release / "made-at").read_text().strip(),
                                             "%Y-%m-%dT%H:%M:%SZ"))
        return f"LD_PRELOAD={library} OTHER_CLOCK_SECONDS={int(made - time.time()) + 60} "

    def opened(self, release, kind):
        """Starts an agent on the data of one kind; the words that a command for it begins with."""
        self.machine.shell(f"tar -xzf {release}/data/muster-released.tar.gz -C /tmp")
        words = self.then(release)
        self.machine.shell(f"{words} setsid muster agent -c {HOME}/{kind}/muster.yaml "
                           "</dev/null >>$AGENT_LOG 2>&1 &")
        identity = f"{HOME}/{kind}/data/identity"
        secured = (f" --address https://127.0.0.1:7948 --ca {identity}/ca.pem "
                   f"--token-file {identity}/admin.token") if kind == "secured" else ""
        words += f"muster{secured} "
        harness.wait_for(lambda: self.machine.shell(words + "status"), "the agent to answer", 20,
                         0.1, self.machine.log.read_text)
        return words

    def ended(self):
        self.machine.shell("kill -9 $(pidof muster) && while pidof muster; do sleep 0.05; done; "
                           f"rm -rf {HOME}/*")

    def test_what_it_stored_opens_whole(self):
        for release in self.each():
            for kind in ("plain", "secured"):
                muster = self.opened(release, kind)
                for what in LASTING:
                    seen = (release / "seen" / kind / f"{what}.json").read_text()
                    shown = self.machine.shell(
                        f"{muster} --output json {COMMANDS.get(what, what)}")
                    self.assertEqual(lasting(shown, what), lasting(seen, what), (kind, what))
                events = {event["text"] for event in json.loads(
                    (release / "seen" / kind / "events.json").read_text())["events"]}
                shown = json.loads(self.machine.shell(f"{muster} --output json events"))
                self.assertLessEqual(events, {event["text"] for event in shown["events"]})
                self.machine.shell(f"{muster} kv put after upgrade")
                self.ended()

    def test_its_snapshots_restore(self):
        for release in self.each():
            self.machine.shell(f"printf 'a passphrase' >{HOME}/pass && chmod 600 {HOME}/pass")
            for file, more in (("plain", ""), ("sealed", f"--passphrase-file {HOME}/pass")):
                shown = self.machine.shell("muster --output json snapshot inspect "
                                           f"{more} {release}/snapshots/{file}.snapshot")
                self.assertEqual(json.loads(shown)["cluster"], "released")

    def test_its_commands_and_their_options_are_there(self):
        for release in self.each("cli.txt"):
            for command, text in sections((release / "cli.txt").read_text()):
                here = self.machine.shell(f"muster {command} --help")
                self.assertLessEqual(options(text), options(here), command)

    def test_its_routes_and_their_fields_are_there(self):
        now = yaml.safe_load((harness.ROOT / "docs/openapi.yaml").read_text())
        for release in self.each("openapi.yaml"):
            before = yaml.safe_load((release / "openapi.yaml").read_text())
            for path, operations in before["paths"].items():
                for method, operation in operations.items():
                    here = now["paths"][path][method]
                    self.assertLessEqual(fields(before, operation), fields(now, here),
                                         f"{method} {path}")

    def test_its_settings_are_taken(self):
        for release in self.each():
            shipped = (release / "muster.yaml").read_text()
            # What is a comment, with no blank behind the mark, is a setting that could be made.
            every = re.sub(r"(?m)^( *)#(?=[^ #\n])", r"\1", shipped)
            every = re.sub(r"(?m)^ *web_config:.*\n", "", every)  # names a file
            for name, text in (("shipped", shipped), ("every", every)):
                file = self.directory / f"{name}.yaml"
                file.write_text(text)
                self.machine.shell(f"muster validate -f {file}")

    def test_its_metrics_are_there(self):
        for release in self.each():
            self.opened(release, "plain")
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
            self.ended()


if __name__ == "__main__":
    unittest.main()
