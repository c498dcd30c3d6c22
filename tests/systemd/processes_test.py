"""Tests that processes run outside the agent's sandbox, each in its own scope. Run `./run test-systemd` as root."""
import json
import re

import bed


class Processes(bed.Bed):
    def shell(self, script):
        return self.bed("sh", "n2", "sh", "-ec", script)

    def place(self, name, script, **keys):
        spec = {"name": name, "command": ["/bin/sh", "-ec", script], "constraints": ["node == n2"], **keys}
        self.muster("apply", "-f", "-", input=json.dumps(spec))

    def wait_phase(self, name, phase="ready"):
        def look():
            instances = json.loads(self.muster("workloads", name, "-o", "json"))["instances"]
            return next((one for one in instances if one["phase"] == phase), None)
        return self.wait_for(f"{name} to be {phase}", look)

    def scopes(self, name):
        return self.shell(f"systemctl list-units --all --no-legend 'muster-{name}-*.scope'").splitlines()

    def wait_logged(self, name, last):
        return self.wait_for(last, lambda: last in (text := self.muster("logs", name)) and text)

    def test_the_agent_is_sandboxed_and_its_workloads_are_not(self):
        exposure = re.search(r"exposure level .*: ([\d.]+)", self.shell("systemd-analyze security muster"))[1]
        print(f"systemd-analyze security of a node that takes workloads: {exposure}")
        self.assertLessEqual(float(exposure), 4.0)
        # An ordinary user can run a setuid program and create a container. The container mounts its own /proc, unless
        # the node forbids that for all users, as systemd-nspawn of Debian 13 does.
        container = "unshare --map-root-user --mount-proc --pid --fork id"
        if "uid=0" not in self.shell(f"runuser -u nobody -- {container} || true"):
            print("this node lets no user mount /proc")
            container = container.replace("--mount-proc", "--mount")
        free = f"passwd --status; {container}"
        self.place("free", f"{free}; ulimit -n; ls /var/lib/muster; echo the end >/dev/stderr; exec sleep 1d",
                   user="nobody", postStart=["sh", "-ec", free],
                   readiness={"exec": {"command": ["sh", "-ec", free]}, "periodSeconds": 0.5, "timeoutSeconds": 10})
        self.wait_phase("free")
        files = self.shell("prlimit -p $(systemctl show -P MainPID muster) -n -o SOFT --noheadings").strip()
        self.assertRegex(self.wait_logged("free", "the end"), rf"^nobody L .*\nuid=0\(root\).*\n{files}\nthe end")
        self.muster("delete", "free")
        self.wait_for("its scope to go", lambda: not self.scopes("free"))

    def test_checks_see_the_node_as_it_is_and_have_the_rights_of_root(self):
        self.shell("mkdir -p /dev/disk/by-label; ln -sf /dev/null /dev/disk/by-label/backup")
        as_pid_1 = "test \"$(grep -E '^(CapBnd|Seccomp)' /proc/1/status)\" = " \
                   "\"$(grep -E '^(CapBnd|Seccomp)' /proc/self/status)\""
        checks = {"device": {"file": {"path": "/dev/disk/by-label/backup"}},
                  "socket": {"tcpSocket": {"socket": "/run/dbus/system_bus_socket"}, "user": "nobody"},
                  "rights": {"exec": {"command": ["/bin/sh", "-ec", f"{as_pid_1}; test -e /var/lib/muster/lock"]}}}
        for name, keys in checks.items():
            check = json.dumps({"kind": "Check", "name": name, "constraints": ["node == n2"], "timeoutSeconds": 10,
                                "failureThreshold": 1, **keys})
            self.addCleanup(self.muster, "check", "delete", name)
            self.muster("apply", "--wait", "-f", "-", input=check)
            state = json.loads(self.muster("checks", name, "-o", "json"))
            self.assertEqual(state["state"], "passing", state)
        self.place("confined", f"{as_pid_1} || echo confined; exec sleep 1d", postStart=["sh", "-ec", as_pid_1])
        self.wait_phase("confined")
        self.wait_logged("confined", "confined")
        self.muster("delete", "confined")

    def test_a_probe_talks_to_a_unix_socket_as_its_user(self):
        # D-Bus accepts this login only from uid 65534.
        login = {"socket": "/run/dbus/system_bus_socket", "send": f"\0AUTH EXTERNAL {b'65534'.hex()}\r\n",
                 "expect": "^OK "}
        self.addCleanup(self.muster, "check", "delete", "login")
        self.muster("apply", "--wait", "-f", "-", input=json.dumps({
            "kind": "Check", "name": "login", "constraints": ["node == n2"], "user": "nobody", "timeoutSeconds": 10,
            "failureThreshold": 1, "tcpSocket": login}))
        state = json.loads(self.muster("checks", "login", "-o", "json"))
        self.assertEqual(state["state"], "passing", state)

    def test_a_workload_sees_that_its_node_was_renamed(self):
        self.place("renamed", "until [ $(uname -n) = other ]; do sleep 0.1; done; echo seen; exec sleep 1d")
        self.wait_phase("renamed")
        self.addCleanup(self.shell, f"hostname {self.shell('uname -n')}")
        self.shell("hostname other")
        self.wait_logged("renamed", "seen")
        self.muster("delete", "renamed")

    def test_only_root_reaches_the_launcher(self):
        self.assertEqual(self.shell("stat -c '%a %U' /run/muster-launcher*.socket"), 2 * "600 root\n")

    def test_limits_hold_through_a_restart(self):
        nodes = json.loads(self.muster("nodes", "-o", "json"))["nodes"]
        self.assertEqual({node["name"]: node["unkept_limits"] for node in nodes}, {"n1": {}, "n2": {}, "n3": {}})
        self.place("held", "until [ -e /run/grow ]; do sleep 0.1; done; exec tail /dev/zero",
                   limits={"memory": "16MiB", "pids": 9}, restart={"policy": "never"})
        pid = self.wait_phase("held")["pid"]
        look = (f"grep -E 'pids|memory|^0' /proc/{pid}/cgroup; cat /proc/{pid}/oom_score_adj "
                "$(find /sys/fs/cgroup -path '*/muster-held-*.scope/muster-*/pids.max')")
        before = self.shell(look)
        self.assertRegex(before, r"(?s)/system-muster.slice/muster-held-[\d-]+.scope/.*\n0\n9\n$")
        self.shell("systemctl daemon-reload; systemctl restart muster")
        self.assertEqual(self.shell(look), before)
        self.assertEqual(self.wait_phase("held")["pid"], pid)
        self.shell("touch /run/grow")
        self.assertIn("out of memory (limit 16MiB)", str(self.wait_phase("held", "done")))

    def test_exit_status_of_a_job_is_kept_while_the_agent_is_down(self):
        pids = []
        for name, status in (("good", 0), ("bad", 3)):
            self.place(name, f"setsid sleep 1d & trap 'exit {status}' USR1; echo waiting; wait",
                       user="nobody", restart={"policy": "never"})
            pids.append(self.wait_phase(name)["pid"])
            self.wait_logged(name, "waiting")
        self.shell("systemctl restart muster")  # ensures that the agent has stored the instances that it started
        self.shell("systemctl kill --kill-whom=main --signal=USR1 muster")
        self.wait_for("no agent", lambda: self.shell("systemctl show -P ActiveState muster") == "inactive\n")
        self.shell(f"kill -USR1 {pids[0]} {pids[1]}")
        for pid in pids:
            self.wait_for("its end", lambda pid=pid: ") Z " in self.shell(f"cat /proc/{pid}/stat"))
        self.shell("systemctl start muster")
        self.assertFalse(self.wait_phase("good", "done")["failed"])
        self.assertIn("exit 3", str(self.wait_phase("bad", "done")))
        self.wait_for("their scopes to go", lambda: not self.scopes("good") and not self.scopes("bad"))

    def test_workload_outlives_its_keeper_and_the_launcher(self):
        self.place("orphan", "exec sleep 1d")
        pid = self.wait_phase("orphan")["pid"]
        self.shell(f"kill -KILL $(cut -d' ' -f4 /proc/{pid}/stat); systemctl stop 'muster-launcher@*'")
        self.place("next", "exec sleep 1d")
        self.assertEqual(self.wait_phase("next")["restarts"], 0)
        self.assertTrue(self.runs("n2", pid))
        self.muster("delete", "orphan")
        self.wait_for("its scope to go", lambda: not self.scopes("orphan"))

    def test_a_back_off_prepares_the_next_scope_and_a_start_also_works_without_it(self):
        self.place("again", "exec sleep 1d", restart={"initialDelay": "3s", "maxDelay": "3s"})

        def scope_in_back_off():
            pid = self.wait_phase("again")["pid"]
            before = self.scopes("again")
            self.shell(f"kill -KILL {pid}")
            self.wait_phase("again", "backoff")
            made, = self.wait_for("the next scope", lambda: [one for one in self.scopes("again")
                                                             if one.split()[0] not in str(before)])
            return made.split()[0]
        scope = scope_in_back_off()
        self.assertIn(f"/{scope}/", self.shell(f"cat /proc/{self.wait_phase('again')['pid']}/cgroup"))
        self.shell(f"systemctl stop {scope_in_back_off()}")
        self.assertEqual(self.wait_phase("again")["restarts"], 2)
        scope_in_back_off()
        self.muster("delete", "again")
        self.wait_for("its scope to go", lambda: not self.scopes("again"))

    def test_when_a_start_fails_the_reason_is_reported_and_no_scope_is_left(self):
        self.place("lost", "true", workingDir="/nowhere")
        self.assertIn("working directory /nowhere", str(self.wait_phase("lost", "refused")))
        self.wait_for("its scope to go", lambda: not self.scopes("lost"))

    def test_without_a_launcher_an_instance_reports_the_reason_and_is_retried(self):
        self.addCleanup(self.shell, "systemctl start muster-launcher.socket")
        self.shell("systemctl stop muster-launcher.socket 'muster-launcher@*'")
        self.place("later", "exec sleep 1d", restart={"initialDelay": "1s", "maxDelay": "1s"})
        self.assertIn("cannot reach the launcher", str(self.wait_phase("later", "backoff")))
        self.doCleanups()
        self.wait_phase("later")

    def test_without_a_bus_an_instance_runs_without_a_scope(self):
        bus = "/run/dbus/system_bus_socket"
        self.shell(f"mv {bus} {bus}.away")
        self.addCleanup(self.shell, f"mv {bus}.away {bus}")
        self.place("plain", "exec sleep 1d", limits={"pids": 9})
        pid = self.wait_phase("plain")["pid"]
        self.assertIn("/muster-launcher@", self.shell(f"cat /proc/{pid}/cgroup"))
        self.doCleanups()
        self.shell("systemctl restart muster")
        self.assertTrue(self.runs("n2", pid))
        self.muster("delete", "plain")
        self.wait_for("its end", lambda: not self.runs("n2", pid))

    def test_a_hook_is_killed_with_its_agent(self):
        self.place("hooked", "exec sleep 1d", postStart=["sh", "-c", "echo $$ >>/run/hooks; exec sleep 1d"])
        self.addCleanup(self.muster, "delete", "hooked")
        hook, = self.wait_for("the hook", lambda: self.shell("cat /run/hooks || true").split())
        self.shell("systemctl kill --kill-whom=main --signal=KILL muster")
        self.wait_for("its end", lambda: not self.runs("n2", hook))

    def test_a_shutdown_runs_hooks_before_systemd_stops_a_scope(self):
        self.place("last", "trap 'echo term >>/root/order; exit' TERM; echo waiting; sleep 1d & wait",
                   preStop=["sh", "-c", "echo hook >>/root/order"])
        self.addCleanup(self.muster, "delete", "last")
        self.wait_phase("last")
        self.wait_logged("last", "waiting")
        self.bed("stop", "n2")
        self.bed("start", "n2")
        self.assertEqual(self.shell("cat /root/order"), "hook\nterm\n")


if __name__ == "__main__":
    bed.main()
