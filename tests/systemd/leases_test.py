"""Tests that exclusive instances are fenced in time, even if the agent and the lease keeper fail. Requires root."""
import collections
import json
import os
import time

import bed

LEASE = float(os.environ.get("MUSTER_LEASE_SECONDS", "4"))
# A script that writes time stamps and ignores SIGTERM. Its child does the same, in another session and with an empty
# environment.
STAMP = """#!/bin/sh
trap '' TERM
[ $# = 2 ] || setsid env -i "$0" "$1" $$ &
while :; do read -r up _ </proc/uptime; echo "${2:-$$} $up" >>"/run/stamps-$1"; sleep 0.04; done
"""
UNIT = "[Service]\nExecStart=/usr/bin/stamp unit\nRestart=always\nRestartSec=0\nTimeoutStopSec=60\n"
KINDS = {"process": {"command": ["/usr/bin/stamp", "process"],
                     "floatingAddress": {"ip": "10.77.0.50/24", "interface": "eth0"}},
         "service": {"driver": "systemd", "command": ["/usr/bin/stamp", "service"]},
         "unit": {"driver": "systemd", "unit": "stamp.service"}}
AGENT, KEEPER = "$(systemctl show -P MainPID muster)", "$(systemctl show -P MainPID muster-lease)"


def now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Exclusive(bed.Bed):
    """n2 runs three exclusive workloads: a process, a transient service and an installed unit."""
    lease = LEASE
    max_pause = 0

    @classmethod
    def install(cls, disk, i):
        super().install(disk, i)
        (disk / "etc/systemd/system").mkdir(parents=True, exist_ok=True)
        (disk / "etc/systemd/system/stamp.service").write_text(UNIT)
        (disk / "usr/bin/stamp").write_text(STAMP)
        (disk / "usr/bin/stamp").chmod(0o755)

    def shell(self, script):
        return self.bed("sh", "n2", "sh", "-ec", script)

    def setUp(self):
        super().setUp()
        # The other nodes could take over, so the instances are fenced.
        for node in json.loads(self.muster("nodes", "-o", "json"))["nodes"]:
            if node["name"] != "n2":
                self.muster("node", "cordon", node["name"])
        for name, keys in KINDS.items():
            self.muster("apply", "-f", "-", input=json.dumps({
                "name": name, "exclusive": True, "lease": f"{self.lease:g}s", "maxPause": self.max_pause,
                "stopGracePeriod": "1s", "restart": {"initialDelay": "200ms", "maxDelay": "1s"}, **keys}))
        self.pids = self.wait_for("all to run", self.running, 40)

    def running(self):
        """Returns the process id of each workload, once all are ready and write time stamps."""
        workloads = json.loads(self.muster("workloads", "-o", "json"))["workloads"]
        pids = {one["name"]: instance["pid"] for one in workloads for instance in one["instances"]
                if one["name"] in KINDS and instance["phase"] == "ready"}
        fresh = [name for name, pid in pids.items() if self.stamps(name)[pid] > now() - 1]
        return len(fresh) == len(KINDS) and pids

    def stamps(self, name):
        """Returns the last time stamp of each run of the workload, by process id."""
        last = collections.defaultdict(float)
        for line in self.shell(f"tail -n 200 /run/stamps-{name} || true").splitlines():
            pid, at = line.split()
            last[int(pid)] = max(last[int(pid)], float(at))
        return last

    def fencers(self):
        nodes = json.loads(self.muster("nodes", "-o", "json"))["nodes"]
        return next(node["fencers"] for node in nodes if node["name"] == "n2")

    def assert_all_die_after(self, script):
        self.assertIn("10.77.0.50", self.shell("cat /proc/net/fib_trie"))
        since = float(self.shell(f"{script}; cat /proc/uptime").split()[0])
        self.wait_for("the lease to be over", lambda: now() > since + LEASE)
        self.assertNotIn("10.77.0.50", self.shell("cat /proc/net/fib_trie"))
        self.wait_for("the lease to be long over", lambda: now() > since + LEASE + 1.5)
        lived = {name: round(max(self.stamps(name).values()) - since, 2) for name in KINDS}
        print(f"seconds lived of a lease of {LEASE:g}: {lived}")
        self.assertLess(max(lived.values()), LEASE, lived)
        self.assertIn(self.shell("systemctl show -P ActiveState stamp"), ("inactive\n", "failed\n"))

    def assert_all_outlive(self, script):
        self.shell(script)
        since = now()
        self.wait_for("a lease to pass", lambda: now() > since + self.lease + 0.5)
        self.assertEqual(self.wait_for("all to run", self.running), self.pids)
        self.assertEqual(self.shell("systemctl show -P ActiveState muster-lease"), "active\n")
        self.assertEqual(self.fencers(), ["systemd"])


class Restart(Exclusive):
    lease = 3 * LEASE  # a lease of 4 s leaves just over a second for the restart, too little on a busy machine

    def test_instances_outlive_a_restart_of_their_agent(self):
        self.assert_all_outlive("systemctl restart muster")

    def test_instances_outlive_needrestart(self):
        """After an upgrade of a library, needrestart restarts all services that use it in one command."""
        units = "$(systemctl list-units --plain --no-legend --state running 'muster-l*.service' | cut -d' ' -f1)"
        self.assert_all_outlive(f"timeout 8 systemctl restart muster.service {units}")


class Pauses(Exclusive):
    max_pause = "8s"

    def pause_by(self, script):
        since = float(self.shell(f"{script}; cat /proc/uptime").split()[0])
        self.wait_for("the lease to be long over", lambda: now() > since + LEASE + 1)
        self.assertNotIn("10.77.0.50", self.shell("cat /proc/net/fib_trie"))
        self.assertLess(max(max(self.stamps(name).values()) for name in KINDS), since + LEASE)
        self.assertTrue(all(self.runs("n2", pid) for pid in self.pids.values()))
        return since

    def cut_master_off(self):
        """Takes the master's link down. Freezing the master would not work: systemd's watchdog would restart it."""
        self.addCleanup(self.bed, "sh", "n1", "ip", "link", "set", "eth0", "up")
        self.bed("sh", "n1", "ip", "link", "set", "eth0", "down")

    def test_the_agent_pauses_instances_while_the_master_is_cut_off(self):
        self.cut_master_off()
        self.pause_by("true")
        self.doCleanups()
        self.assertEqual(self.wait_for("all to run", self.running), self.pids)

    def test_the_keeper_pauses_instances_and_the_agent_thaws_them(self):
        self.addCleanup(self.shell, f"kill -CONT {AGENT}")
        self.pause_by(f"kill -STOP {AGENT}")
        self.doCleanups()
        self.assertEqual(self.wait_for("all to run", self.running), self.pids)

    def assert_ended_in_pause(self, since):
        """Asserts that all instances are killed while paused, and that Restart= starts no new process.

        Without an agent, a killed process stays a zombie.
        """
        def all_ended():
            states = self.shell(" ".join(["cat", *(f"/proc/{pid}/stat" for pid in self.pids.values()), "|| true"]))
            return all(line.split()[2] == "Z" for line in states.splitlines())
        self.wait_for("all to be killed", all_ended)
        self.assertLess(max(max(self.stamps(name).values()) for name in KINDS), since + LEASE)

    def test_the_agent_kills_instances_after_max_pause(self):
        self.cut_master_off()
        self.assert_ended_in_pause(self.pause_by("true"))

    def test_the_keeper_kills_instances_after_max_pause(self):
        drop_in = "/run/systemd/system/muster.service.d"
        self.shell(f"mkdir -p {drop_in}; printf '[Service]\\nRestart=no\\n' >{drop_in}/no.conf; "
                   "systemctl daemon-reload")
        self.addCleanup(self.shell, f"rm -r {drop_in}; systemctl daemon-reload; systemctl start muster")
        since = self.pause_by(f"kill -KILL {AGENT}")
        self.wait_for("no keeper", lambda: self.shell("systemctl show -P ActiveState muster-lease") == "inactive\n")
        self.assert_ended_in_pause(since)
        self.assertIn(self.shell("systemctl show -P ActiveState stamp"), ("inactive\n", "failed\n"))


class Mounts(bed.Bed):
    def test_a_mount_by_the_promote_hook_is_visible_on_the_node_and_to_the_member(self):
        for driver in ("process", "systemd"):
            self.muster("apply", "-f", "-", input=json.dumps({
                "name": driver, "driver": driver, "constraints": ["role == worker"],
                "command": ["/bin/sh", "-c", f"until [ -e /srv/{driver}/mounted ]; do sleep 0.05; done; "
                                             f"touch /srv/{driver}/seen; exec sleep 1d"],
                "group": {"standbys": 1, "promote": ["/bin/sh", "-ec", (
                    f"mkdir -p /srv/{driver}; mount -t tmpfs disk /srv/{driver}; touch /srv/{driver}/mounted")]}}))
        for driver in ("process", "systemd"):
            self.wait_for(f"a member of {driver} to write to the mount", lambda driver=driver: any(
                "seen" in self.bed("sh", node, "sh", "-c", f"ls /srv/{driver} || true") for node in ("n2", "n3")))


class Leases(Exclusive):
    def test_the_whole_service_is_frozen(self):
        # Does the same as `systemctl freeze`, which needs all controllers in cgroup v2.
        file = "$(findmnt -nt cgroup2 -o TARGET)/system.slice/muster.service/cgroup.freeze"
        self.addCleanup(self.shell, f"echo 0 >{file}")
        self.assert_all_die_after(f"echo 1 >{file}")

    def test_agent_and_keeper_are_frozen(self):
        self.addCleanup(self.shell, f"kill -CONT {AGENT}")
        self.assert_all_die_after(f"kill -STOP {AGENT} {KEEPER}")

    def test_the_keeper_is_frozen_shortly_before_its_deadline(self):
        self.addCleanup(self.shell, f"kill -CONT {AGENT}")
        self.assert_all_die_after(f"keeper={KEEPER}; kill -STOP {AGENT}; "
                                  f"(sleep {0.8 * LEASE - 0.1:g}; kill -STOP $keeper) >/dev/null 2>&1 & true")

    def test_agent_and_keeper_are_killed(self):
        drop_in = "/run/systemd/system/muster.service.d"
        self.shell(f"mkdir -p {drop_in}; printf '[Service]\\nRestart=no\\n' >{drop_in}/no.conf; "
                   "systemctl daemon-reload")
        self.addCleanup(self.shell, f"rm -r {drop_in}; systemctl daemon-reload; systemctl start muster")
        self.assert_all_die_after(f"kill -KILL {AGENT} {KEEPER}")
        self.wait_for("no keeper", lambda: self.shell("systemctl show -P ActiveState muster-lease") == "inactive\n")

    def test_the_keeper_is_stopped_while_the_agent_is_frozen(self):
        self.addCleanup(self.shell, f"kill -CONT {AGENT}")
        self.assert_all_die_after(f"kill -STOP {AGENT}; systemctl stop --no-block muster-lease.service")

    def test_instances_outlive_a_keeper_that_is_frozen_or_stopped(self):
        self.assert_all_outlive(f"kill -STOP {KEEPER}")
        self.assert_all_outlive("systemctl stop muster-lease.service || true")

    def test_without_its_socket_the_agent_has_a_keeper_of_its_own(self):
        self.addCleanup(self.wait_for, "the unit", lambda: self.fencers() == ["systemd"])
        self.addCleanup(self.shell, f"systemctl start muster-lease.socket; kill -CONT {AGENT}; "
                        "for one in /proc/[0-9]*; do ! grep -qsx muster-lease $one/comm || kill -9 ${one#/proc/}; done")
        self.shell("systemctl stop muster-lease.socket")
        self.wait_for("a keeper", lambda: self.fencers() == ["keeper"])
        self.assert_all_die_after(f"kill -STOP {AGENT}")

    def test_only_root_reaches_the_keeper_and_other_nodes_have_none(self):
        self.assertEqual(self.shell("stat -c '%a %U' /run/muster-lease /run/muster-lease/*"),
                         "700 root\n600 root\n600 root\n")
        for name in ("process", "service"):
            self.assertEqual(self.shell(f"ls /proc/{self.pids[name]}/root/run/muster-lease"), "")
        self.assertEqual(self.bed("sh", "n3", "systemctl", "show", "-P", "ActiveState", "muster-lease"), "inactive\n")


if __name__ == "__main__":
    bed.main()
