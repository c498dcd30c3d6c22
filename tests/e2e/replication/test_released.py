"""Tests compatibility with earlier releases.

tests/fixtures/released has a folder for each release. The folder holds the data that the release wrote to disk,
its output for that data, its snapshots and its muster.yaml.
"""
import calendar
import json
import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest

import cluster as harness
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


def items(text):
    """Yields the items of a list that was printed as one JSON document, or as one document per line."""
    documents = [json.loads(line) for line in text.splitlines() if line.strip()]
    for document in documents:
        lists = [value for key, value in document.items() if key in STABLE_FIELDS]
        yield from lists[0] if lists else [document]


def stable_fields(text, what):
    return [{name: item.get(name) for name in STABLE_FIELDS[what]} for item in items(text)]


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

    def releases(self):
        releases = sorted(RELEASED.iterdir())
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


if __name__ == "__main__":
    unittest.main()
