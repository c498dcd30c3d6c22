"""Tests that there is never a second active member, and that the active member stays active. Needs root."""
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import unittest

import yaml

import cluster as harness
import lan
from high_availability.test_availability import ADDRESS, FLOATING, HAS_FREEZER
from high_availability.test_exclusive import LEASE, now, runs
from receiver import Receiver

EXAMPLES = harness.ROOT / "systemd" / "examples"
WORKERS = ("n4", "n5", "n6")
# A server that accepts connections and never sends anything.
SILENT = [sys.executable, "-ISc", """
import socket
server, kept = socket.create_server(("", 8080)), []
while True:
    kept.append(server.accept())
"""]


class OwnMounts(lan.Lan):
    """Each agent has its own mount namespace, in which / is private, as on a machine without systemd."""

    def command(self, node):
        return ["unshare", "--mount", "--propagation", "private", *super().command(node)]


@unittest.skipUnless(lan.possible() and HAS_FREEZER, "takes root, and control groups of version 2")
class Holders(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = OwnMounts(workers=3, settings="failover: {flaps: 0, brake_percent: 100}\n", label="holders")
        cls.addClassCleanup(cls.cluster.close)

    def setUp(self):
        self.cluster.restore()
        self.here = self.cluster.directory / self.id().rpartition(".")[2][:40]
        self.here.mkdir()

    def wait(self, condition, what):
        return self.cluster.wait_for(condition, what, 30, 0.05)

    def let_pass(self, seconds):
        end = now() + seconds
        self.wait(lambda: now() > end, "the time to pass")

    def spec(self, **keys):
        return self.cluster.spec(**{
            "name": "db", "replicas": 2, "command": ["sleep", "1d"], "floatingAddress": FLOATING,
            "lease": f"{LEASE:g}s", "constraints": ["role == worker"], "workingDir": str(self.here),
            "stopGracePeriod": "100ms", "port": None, "readiness": None, "liveness": None, **keys})

    def holders(self):
        return [name for name in WORKERS if ADDRESS in self.cluster.hosts[name].addresses()]

    def place(self, **keys):
        """Applies the workload. Returns the nodes of the holder and of the standby."""
        self.cluster.apply(self.spec(**keys))
        holder, = self.wait(lambda: self.cluster.settled("db") and self.holders(), "an active instance")
        standby, = {one["node"] for one in self.cluster.instances("db")} - {holder}
        return holder, standby

    def place_group(self):
        hooks = {hook: ["sh", "-c", f"echo {hook} $MUSTER_NODE >>hooks"] for hook in ("promote", "demote")}
        roles = self.place(replicas=None, group={"standbys": 1, **hooks})
        # In failsafe mode, standbys promise not to take over. A newly started agent does not promise at first.
        self.let_pass(LEASE)
        return roles

    def hooks(self):
        return (self.here / "hooks").read_text().splitlines()

    def cut_off(self, *names):
        """Cuts these nodes off from the others, but not from each other. Returns a function that ends the partition."""
        others = [name for name in self.cluster.nodes if name not in names]

        def part(parted):
            for name in names:
                self.cluster.part(name, others, parted)
        part(True)
        self.addCleanup(part, False)
        return self.doCleanups

    def test_removing_the_nodes_of_a_group_that_is_cut_off_promotes_no_second_member(self):
        holder, standby = self.place_group()
        self.cut_off(holder, standby)
        self.wait(lambda: f"muster node forget {holder}" in self.cluster.muster("workloads", "db").stdout, "the advice")
        for name in (standby, holder):
            self.cluster.muster("node", "remove", name, check=True)
        self.wait(lambda: standby not in self.cluster.node_records(), "the standby's node to be forgotten")
        self.let_pass(2 * LEASE)
        self.assertEqual((self.hooks(), self.holders()), ([f"promote {holder}"], [holder]))
        self.cluster.kill_node(holder)
        self.cluster.muster("node", "forget", holder, check=True)
        self.wait(lambda: len(self.hooks()) == 2, "the replacement to be promoted")

    def test_a_member_that_served_during_a_partition_stays_active_when_it_heals(self):
        holder, standby = self.place_group()
        heal = self.cut_off(holder, standby)
        self.wait(lambda: any(one["phase"] == "ready" and one["node"] not in (holder, standby)
                              for one in self.cluster.instances("db")), "a replacement")
        heal()
        self.cluster.wait_whole()
        self.assertEqual((self.hooks(), self.holders()), ([f"promote {holder}"], [holder]))

    def test_fresh_failsafe_promises_end_a_pause_without_a_quorum(self):
        holder, standby = self.place_group()
        self.cluster.kill_node("n1", "n2")
        self.cluster.silence(standby)
        self.addCleanup(self.cluster.end_silence, standby)
        self.wait(lambda: not self.holders(), "the pause")
        self.cluster.end_silence(standby)
        self.wait(lambda: self.holders() == [holder], "the pause to end")
        self.assertEqual(self.hooks(), [f"promote {holder}"])

    def test_the_probe_stops_a_new_instance_from_taking_an_address_until_its_holder_is_gone(self):
        holder, standby = self.place(onAcquire=["sh", "-c", "echo acquire $MUSTER_NODE >>hooks"])
        self.let_pass(LEASE)
        self.cut_off(holder, standby)
        spare, = set(WORKERS) - {holder, standby}
        self.wait(lambda: any("answers for" in one["why"] for one in self.cluster.instances("db")), "the probe")
        self.let_pass(3)
        self.assertEqual((self.holders(), self.hooks()), ([holder], [f"acquire {holder}"]))
        self.cluster.kill_node(holder, standby)
        self.wait(lambda: self.holders() == [spare], "the new replica to take the address")

    def test_a_program_that_cannot_be_paused_gets_sigterm(self):
        (self.here / "ssh").write_text("#!/bin/sh\ntrap 'echo TERM >said; exit' TERM\nwhile :; do sleep 0.02; done\n")
        (self.here / "start").write_text("#!/bin/sh\ntool=./ssh\nexec $tool\n")
        for script in ("ssh", "start"):
            (self.here / script).chmod(0o755)
        file = self.here / "db.yaml"
        file.write_text(self.spec(replicas=1, exclusive=True, command=[str(self.here / "ssh")]))
        self.assertIn("whose work muster cannot stop", self.cluster.muster("apply", "-f", file).stderr)
        self.cluster.apply(self.spec(replicas=1, exclusive=True, command=[str(self.here / "start")]))
        one, = self.wait(lambda: self.cluster.settled("db") and self.cluster.instances("db"), "it to run")
        (self.here / "said").unlink(missing_ok=True)
        self.cut_off(one["node"])
        self.wait(lambda: not runs(one["pid"]), "it to end")
        self.assertEqual((self.here / "said").read_text(), "TERM\n")
        self.assertIn("it cannot be paused: it runs ssh", self.cluster.nodes[one["node"]].log.read_text())

    def test_a_daemon_in_another_control_group_keeps_an_instance_from_being_paused(self):
        (self.here / "start").write_text("#!/bin/sh\n(setsid sleep 1d & echo $! >daemon)\nexec sleep 1d\n")
        self.cluster.apply(self.spec(replicas=1, exclusive=True, command=["sh", "start"]))
        one, = self.wait(lambda: [one for one in self.cluster.instances("db") if one["pid"]], "it to run")
        daemon = self.wait(lambda: int((self.here / "daemon").read_text() or 0), "the daemon")
        self.addCleanup(os.kill, daemon, signal.SIGKILL)
        unified = subprocess.check_output(["findmnt", "-fnt", "cgroup2", "-o", "TARGET"], text=True).strip()
        own = pathlib.Path("/proc/self/cgroup").read_text().rpartition("0::")[2].strip()
        pathlib.Path(f"{unified}{own}/cgroup.procs").write_text(str(daemon))
        self.cluster.part(one["node"], ["n1", "n2", "n3"], True)
        self.addCleanup(self.cluster.part, one["node"], ["n1", "n2", "n3"], False)
        self.wait(lambda: not runs(one["pid"]), "it to end")
        self.assertIn(f"its process {daemon} is outside", self.cluster.nodes[one["node"]].log.read_text())

    def test_on_release_undoes_a_promotion_that_has_failed(self):
        promote = ["sh", "-c", "echo promote $MUSTER_NODE >>hooks; test -e tried || { touch tried; exit 1; }"]
        holder, standby = self.place(replicas=None, group={"standbys": 1, "promote": promote},
                                     onRelease=["sh", "-c", "echo release $MUSTER_NODE >>hooks"])
        self.assertEqual(self.hooks(), [f"promote {standby}", f"release {standby}", f"promote {holder}"])

    def test_on_release_runs_without_the_network_after_the_lease_was_lost(self):
        release = ("import os, socket\ntry: socket.socket(); said = 'online'\nexcept OSError: said = 'offline'\n"
                   "print(said, os.environ.get('MUSTER_ADDRESS_LOST'), os.environ['MUSTER_NODE'], "
                   "file=open('hooks', 'a'))")
        holder, standby = self.place(onRelease=[sys.executable, "-ISc", release])
        heal = self.cut_off(holder)
        self.wait(lambda: self.holders() == [standby], "the failover")
        heal()
        self.wait(self.hooks, "onRelease")
        self.cluster.remove("db")
        self.assertEqual(self.hooks(), [f"offline 1 {holder}", f"online None {standby}"])

    def test_a_switchover_is_called_off_when_on_release_fails(self):
        receiver = self.enterContext(Receiver(lan.OWN))
        (self.here / "alerts.yaml").write_text(json.dumps({
            "route": {"receiver": "people", "group_wait": "0s", "group_interval": "1s", "group_by": ["alertname"]},
            "receivers": [{"name": "people", "webhook_configs": [{"url": receiver.url}]}]}))
        self.cluster.muster("alerts", "apply", "-f", self.here / "alerts.yaml", check=True)
        (self.here / "busy").touch()
        holder, standby = self.place(onAcquire=["sh", "-c", "echo acquire $MUSTER_NODE >>hooks"],
                                     onRelease=["sh", "-c", "! test -e busy || { echo target is busy; exit 32; }"])
        self.cluster.muster("group", "switch", "db", standby, check=True)
        _, alert = self.wait(lambda: receiver.alerts("OnReleaseFailed", "firing"), "the page")[0]
        self.assertRegex(alert["annotations"]["description"], "exit 32: target is busy; the move is called off")
        self.wait(lambda: self.holders() == [holder], "the address to go back")
        self.assertEqual(self.hooks(), [f"acquire {holder}"] * 2)
        (self.here / "busy").unlink()
        self.cluster.muster("acknowledge", "workload", "db", check=True)
        self.wait(lambda: receiver.alerts("OnReleaseFailed", "resolved"), "the all-clear")

    def test_with_await_release_the_successor_of_a_crashed_member_waits_for_the_hook(self):
        release = "if test -e busy; then echo busy >>hooks; exit 1; fi; echo release $MUSTER_NODE >>hooks"
        holder, standby = self.place(
            replicas=None, onRelease=["sh", "-c", release], awaitRelease=True,
            group={"standbys": 1, "promote": ["sh", "-c", "echo promote $MUSTER_NODE >>hooks"],
                   "check": ["sh", "-c", "! test -e broken-$MUSTER_NODE"]})
        for name in ("busy", f"broken-{holder}"):
            (self.here / name).touch()
        self.wait(lambda: self.hooks().count("busy") >= 2, "onRelease to be repeated")
        self.assertIn(f"waits until onRelease has succeeded on {holder}", self.cluster.muster("workloads", "db").stdout)
        (self.here / "busy").unlink()
        self.wait(lambda: self.holders() == [standby], "the failover")
        self.assertEqual([line for line in self.hooks() if line != "busy"],
                         [f"promote {holder}", f"release {holder}", f"promote {standby}"])

    def test_a_hook_ends_the_running_check_and_no_check_begins_beside_it(self):
        waits = "while test -e slow; do touch runs-$MUSTER_NODE; sleep 0.05; done"
        check = f"if test -e slow; then exec flock lock-$MUSTER_NODE sh -c '{waits}'; fi"
        alone = "flock -n lock-$MUSTER_NODE true"
        hook = ["sh", "-c", f"{alone} && sleep 1.5 && {alone} && echo alone >>hooks || echo beside >>hooks"]
        holder, standby = self.place(replicas=None, group={"standbys": 1, "promote": hook, "demote": hook,
                                                           "check": ["sh", "-c", check]})
        (self.here / "slow").touch()
        self.addCleanup((self.here / "slow").unlink)
        self.wait(lambda: len(list(self.here.glob("runs-*"))) == 2, "both checks to run")
        self.cluster.muster("group", "switch", "db", standby, check=True)
        self.wait(lambda: self.holders() == [standby], "the switchover")
        self.assertEqual(self.hooks(), ["alone"] * 3)

    def test_a_group_hands_over_when_only_the_port_of_the_active_member_is_filtered(self):
        holder, standby = self.place(replicas=None, command=SILENT, port=8080, service={"lossThreshold": "10%"},
                                     group={"standbys": 1, "check": ["true"]})
        self.let_pass(6)  # one period, in which the other nodes reach both members
        nft = [*self.cluster.hosts[holder].inside, "nft"]
        subprocess.run([*nft, "table inet closed { chain input { type filter hook input priority 0; "
                              "iifname eth0 tcp dport 8080 drop; }; }"], check=True)
        self.addCleanup(subprocess.run, [*nft, "delete table inet closed"], check=True)
        self.wait(lambda: self.holders() == [standby], "the failover")

    def idle_client_on(self, name):
        waits = f"import socket; s = socket.create_connection(('{ADDRESS}', 8080)); print(flush=True); s.recv(1)"
        client = self.enterContext(subprocess.Popen([*self.cluster.hosts[name].inside, sys.executable, "-ISc", waits],
                                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(client.kill)
        client.stdout.readline()
        return client

    def assert_aborted(self, client):
        self.assertIn("ConnectionAbortedError", client.communicate(timeout=20 * harness.SCALE)[1])

    def test_clients_are_reset_when_the_address_moves(self):
        holder, standby = self.place(command=SILENT, port=8080, readiness={"tcpSocket": {}})
        with socket.create_connection((ADDRESS, 8080), 10 * harness.SCALE) as outside:
            self.cluster.muster("group", "switch", "db", standby, check=True)
            self.assertRaises(ConnectionResetError, outside.recv, 1)
        self.wait(lambda: self.holders() == [standby], "the switchover")
        spare, = set(WORKERS) - {holder, standby}
        clients = [self.idle_client_on(name) for name in ("n3", spare)]
        self.cluster.kill_agent(spare)
        self.cluster.silence(standby)
        self.addCleanup(self.cluster.end_silence, standby)
        self.assert_aborted(clients[0])
        self.cluster.start(spare)  # this agent has never seen the former holder
        self.assert_aborted(clients[1])
        self.assertEqual(self.holders(), [holder])

    def mounted_on(self, directory):
        return [name for name in WORKERS
                if f" {directory} " in pathlib.Path(f"/proc/{self.cluster.nodes[name].agent.pid}/mounts").read_text()]

    def test_the_example_with_a_shared_disk_keeps_its_data_in_a_switchover(self):
        disk, directory = self.here / "disk", self.here / "srv"
        disk.mkdir()
        directory.mkdir()
        text = (EXAMPLES / "shared-disk.yaml").read_text()
        spec = yaml.safe_load(text.replace("/usr/local/bin/shared-disk", str(EXAMPLES / "shared-disk.sh")))
        spec["command"][2:] = ["sh", "-c", "cd $DIRECTORY; echo $MUSTER_NODE >>orders; exec sleep 1d"]
        spec.update(name="db", constraints=["role == worker"], floatingAddress=FLOATING, env={
            "DEVICE": str(disk), "DIRECTORY": str(directory), "MOUNT_OPTIONS": "bind",
            "STATE_DIRECTORY": str(self.here)})
        self.cluster.apply(json.dumps(spec))
        first, = self.wait(lambda: (disk / "orders").read_text().split(), "an order on the disk")
        self.assertEqual(self.mounted_on(directory), [first])
        second, = {one["node"] for one in self.cluster.instances("db")} - {first}
        self.wait(lambda: self.cluster.muster("group", "switch", "db", second).returncode == 0, "the switchover")
        self.wait(lambda: (disk / "orders").read_text().split() == [first, second], "the next order")
        self.assertEqual((self.mounted_on(directory), list(directory.iterdir())), ([second], []))
