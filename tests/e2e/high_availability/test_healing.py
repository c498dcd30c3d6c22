"""Tests that a service that can run elsewhere recovers from any fault of its node, with default settings."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import tempfile
import time
import unittest

import cluster as harness
import lan
from observability.test_hung_mount import DEVICE, hung_mount

PORT = 8080


class Healing(unittest.TestCase):
    """Uses a separate cluster, because replacements that failed in other tests would delay the replacements here."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(harness.Cluster(masters=3, workers=2, label="healing"))

    def setUp(self):
        self.cluster.restore()
        self.faults = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def spec(self, name="web", node="n4", **keys):
        """Returns a spec whose program fails on a node if self.faults has a file with that node's name."""
        script = (f'test ! -e {self.faults}/$MUSTER_NODE || {{ echo "no library" >&2; exit 127; }}; '
                  f"exec {self.cluster.hello} --ready-after-ms 300")
        return json.dumps({"name": name, "command": ["/bin/sh", "-c", script], "port": PORT,
                           "readiness": {"httpGet": {"path": "/readyz"}}, "affinity": [f"node == {node}"], **keys})

    def ready(self, name="web"):
        return {one["node"]: one["pid"] for one in self.cluster.instances(name) if one["phase"] == "ready"}

    def start(self, name="web", **keys):
        self.cluster.apply(self.spec(name, **keys))
        return self.cluster.wait_for(lambda: self.ready(name), f"{name} to be ready", 5, 0.02)

    def served_by_another(self, before, within, name="web"):
        return self.cluster.wait_for(lambda: self.ready(name) != before and self.ready(name),
                                     f"another process of {name} to be ready", within, 0.02)

    def crash_after_a_good_run(self, before):
        pid, = before.values()
        began = time.monotonic()
        self.cluster.wait_for(lambda: time.monotonic() - began > 1, "a run of one second", 2, 0.05)
        os.kill(pid, signal.SIGKILL)

    def test_the_first_restart_is_immediate_unless_the_file_sets_a_delay(self):
        for restart in ({}, {"initialDelay": "1m", "immediate": True}):
            before = self.start(restart=restart)
            self.crash_after_a_good_run(before)
            self.assertEqual(list(self.served_by_another(before, 4)), ["n4"])
            self.cluster.remove("web")
        self.crash_after_a_good_run(self.start(restart={"initialDelay": "10s"}))
        self.cluster.wait_for(lambda: any("next start after 10s" in one["text"] for one in self.cluster.events()),
                              "the delay", 5, 0.05)

    def test_work_that_crashes_on_one_node_moves_and_that_node_is_chosen_last(self):
        (self.faults / "n4").touch()
        since = self.cluster.last_event()
        self.cluster.apply(self.spec("stays", port=PORT + 2, restart={"elsewhere": False}))
        self.cluster.apply(self.spec("web", data="none"))
        self.cluster.apply(self.spec("only", port=PORT + 1, exclusive=True))
        for name in ("web", "only"):
            self.assertNotIn("n4", self.served_by_another({}, 8, name))
        self.cluster.wait_for(lambda: sum(one["kind"] == "instance-healed" for one in self.cluster.events(since)) == 2,
                              "both to be healed", 5, 0.05)
        self.assertEqual([one["node"] for one in self.cluster.instances("stays")], ["n4"])
        self.assertRegex(self.cluster.muster("nodes").stdout, "n4 is chosen last: work that fails there.*exit 127")
        self.assertEqual(self.cluster.muster("acknowledge", "node", "n4").returncode, 0)
        self.assertEqual(self.cluster.node_records(self.cluster.coordinator())["n4"]["avoided"], "")

    def pids(self, name):
        return {one["instance"]: one["pid"] for one in self.cluster.instances(name)}

    def test_an_instance_that_has_been_ready_is_replaced_only_if_its_file_allows_that(self):
        cluster, fault = self.cluster, self.faults / "unready-n4"
        probed = {"readiness": {"exec": {"command": ["/bin/sh", "-c", f"test ! -e {self.faults}/unready-$MUSTER_NODE"]},
                                "periodSeconds": 0.5, "timeoutSeconds": 5}}
        self.start("single", **probed)
        self.start("movable", port=PORT + 1, restart={"elsewhere": True}, **probed)
        self.start("pair", port=PORT + 2, replicas=2, **probed)
        cluster.wait_for(lambda: len(self.ready("pair")) == 2, "both replicas", 10, 0.05)
        before = {name: self.pids(name) for name in ("single", "movable", "pair")}
        fault.touch()
        cluster.wait_for(lambda: min(before["movable"]) not in self.pids("movable"), "movable to be replaced", 30, 0.1)
        cluster.wait_for(lambda: "is a spare" in cluster.workload("pair")["waiting"], "a spare", 30, 0.1)
        cluster.wait_for(lambda: "restart.elsewhere: true" in cluster.workload("single")["waiting"], "the remedy",
                         30, 0.1)
        self.assertIn("a `liveness` probe restarts", cluster.muster("status").stdout)
        self.assertEqual(self.pids("single"), before["single"])
        self.assertLess(before["pair"].items(), self.pids("pair").items())
        fault.unlink()
        cluster.wait_for(lambda: self.pids("pair") == before["pair"], "the spare to leave", 30, 0.1)

    def test_a_backoff_ends_when_the_database_is_back(self):
        db = self.spec("db", node="n5", port=PORT + 1)
        self.start("db", node="n5", port=PORT + 1)
        before = self.start(uses=["db"], restart={"initialDelay": "5m"})
        self.cluster.apply(json.dumps({**json.loads(db), "replicas": 0}))
        self.cluster.wait_for(lambda: not self.cluster.processes("db"), "db to end", 10, 0.05)
        os.kill(before["n4"], signal.SIGKILL)
        self.cluster.wait_for(lambda: not self.ready(), "the crash to be seen", 5, 0.02)
        self.cluster.apply(db)
        self.assertEqual(list(self.served_by_another({}, 8)), ["n4"])

    @unittest.skipUnless(os.path.exists(DEVICE) and os.geteuid() == 0, f"needs {DEVICE} and root")
    def test_a_start_that_hangs_on_a_mount_delays_no_other_start(self):
        with hung_mount() as (share, _):
            self.cluster.apply(self.spec("reports", port=PORT + 1, workingDir=share))
            self.cluster.wait_for(lambda: [one["phase"] for one in self.cluster.instances("reports")] == ["starting"],
                                  "the start to hang", 5, 0.02)
            self.assertEqual(list(self.start()), ["n4"])

    def test_an_agent_that_lost_its_data_directory_stops_its_old_instances(self):
        self.start()
        self.cluster.kill_agent("n4")
        data = self.cluster.nodes["n4"].data
        for entry in data.iterdir():
            shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
        self.cluster.start("n4").wait_whole()
        self.cluster.remove("web")
        self.assertEqual(self.cluster.processes("web"), [])


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class NewAddress(unittest.TestCase):
    def test_only_instances_bound_to_a_lost_address_are_restarted(self):
        with contextlib.closing(lan.Lan(masters=1, workers=1, label="address")) as made:
            made.start().wait_whole()
            here = {"replicas": 1, "constraints": ["node == n2"], "readiness": None, "liveness": None}
            made.apply(made.spec("bound", **here))
            made.apply(made.spec("anywhere", port=PORT + 1, arguments=["--address", "0.0.0.0"], **here))
            made.wait_whole()
            node, new = made.nodes["n2"], f"{lan.NETWORK}99"
            made.wait_for(lambda: harness.request(node.address, "GET", "/readyz", port=PORT).status == 200, "bound", 5)
            spared, = made.processes("anywhere")
            made.kill_agent("n2")
            made.hosts["n2"].ip(f"address delete {node.address}/24 dev eth0", f"address add {new}/24 dev eth0")
            node.address = new
            node.config.write_text("insecure: true\n" + made.config_text(node))
            made.start("n2")
            made.wait_for(lambda: harness.request(new, "GET", "/readyz", port=PORT).status == 200,
                          "an answer at the new address", 20, 0.1)
            self.assertEqual([one.pid for one in made.processes("anywhere")], [spared.pid])


if __name__ == "__main__":
    unittest.main()
