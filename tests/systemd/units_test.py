"""Tests that workloads run as units of a real systemd, and that muster reports their true state. Requires root."""
import json

import bed
from unit_bed import ON_N2, UnitBed

EXAMPLES = bed.ROOT / "systemd/examples"


class Units(UnitBed):
    def test_exec_runs_as_the_user_of_a_unit_and_in_its_environment(self):
        self.command("shell", user="nobody", env={"COLOUR": "blue"})
        self.ready("shell")
        self.assertEqual(self.muster("exec", "shell", "--", "sh", "-c", "echo $(id -un) $COLOUR"), "nobody blue\n")
        self.assertIn("/dev/pts/", self.muster("exec", "-t", "shell", "--", "tty", input=""))

    # --- the examples ---

    def test_a_rule_counts_the_units_that_have_failed(self):
        def firing():
            alerts = json.loads(self.muster("alerts", "--filter", "alertname=UnitsFailed", "-o", "json"))["alerts"]
            return [one["annotations"]["summary"] for one in alerts]
        self.n2("systemctl reset-failed; ! systemctl start broken.service")
        self.addCleanup(self.muster, "alerts", "withdraw")
        self.muster("alerts", "apply", "-f", "-",
                    input="rules: [{alert: UnitsFailed, series: units_failed, above: 0, nodes: [node=n2]}]")
        self.assertEqual(self.wait_for("the rule to fire", firing, 40), ["units_failed on n2: 1.00"])
        self.n2("systemctl reset-failed")
        self.wait_for("its end", lambda: not firing(), 40)

    def test_postgresql_runs_as_a_unit_installed_on_the_node(self):
        text = (EXAMPLES / "postgresql.yaml").read_text().replace("role == database", "role == worker")
        self.apply(text, "--wait", "--timeout", "20s")
        instance, = self.instances_of("postgresql")
        shown = self.show(instance["node"], "postgresql@15-main", "MainPID", "ActiveState")
        self.assertEqual(shown, {"MainPID": str(instance["pid"]), "ActiveState": "active"})
        self.assertIn("15-main is up", self.muster("logs", "postgresql"))
        self.muster("delete", "postgresql")
        self.wait_for("the end", lambda: self.show(instance["node"], "postgresql@15-main", "ActiveState")
                      == {"ActiveState": "inactive"})

    def test_a_template_unit_is_instantiated_for_every_instance(self):
        self.apply((EXAMPLES / "template.yaml").read_text(), "--wait", "--timeout", "20s")
        instances = self.instances_of("workers")
        self.assertEqual(len(instances), 3)
        for instance in instances:
            shown = self.show(instance["node"], f"worker@{instance['instance']}", "MainPID")
            self.assertEqual(shown, {"MainPID": str(instance["pid"])})

    def test_a_command_runs_as_a_service_with_its_limits(self):
        # Without the constraint, a crash soon after the start would move the instance to another node.
        spec = (EXAMPLES / "service.yaml").read_text() + "constraints: [node == n2]\n"
        self.apply(spec, "--wait", "--timeout", "20s")
        instance, = self.instances_of("beacon")
        unit = f"muster-bed-beacon-{instance['instance']}"
        wanted = {"MainPID": str(instance["pid"]), "MemoryMax": str(64 << 20), "TasksMax": "16",
                  "CPUQuotaPerSecUSec": "500ms", "DynamicUser": "yes"}
        self.assertEqual(self.show(instance["node"], unit, *wanted), wanted)
        node, pid = instance["node"], instance["pid"]
        environment = self.bed("sh", node, "cat", f"/proc/{pid}/environ").split("\0")
        self.assertIn(f"MUSTER_INSTANCE_ID={instance['instance']}", environment)
        self.assertEqual(self.bed("sh", node, "ls", "-A", f"/proc/{pid}/root/var/lib/muster"), "")
        self.kill(node, pid)
        again = self.wait_for("another process", lambda: [
            one for one in self.instances_of("beacon") if one["pid"] != pid])[0]
        self.assertEqual((again["restarts"], again["instance"]), (1, instance["instance"]))

    def test_a_unit_with_a_setting_that_is_not_utf8_runs_and_is_watched(self):
        self.unit("garbled", "garbled.service", constraints=ON_N2, restart={"initialDelay": "1h", "maxDelay": "1h"})
        self.kill("n2", self.ready("garbled")[0]["pid"])
        self.assertEqual(self.reaches("garbled", "backoff")["why"], "signal 9")

    def test_a_command_gets_the_same_directory_and_signals_as_a_process(self):
        self.command("alike", workingDir="/usr/../tmp")
        pid = self.ready("alike")[0]["pid"]
        self.assertRegex(self.n2(f"readlink /proc/{pid}/cwd; grep SigIgn /proc/{pid}/status"), r"^/tmp\nSigIgn:\t0+$")

    def test_a_job_that_fails_at_once_runs_once(self):
        self.command("once", ["sh", "-c", "echo ran >>/run/once && exit 3"], replicas=20, restart={"policy": "never"})
        self.wait_for("all to fail", lambda: [one["why"] for one in self.workloads()["once"]["instances"]
                                              if one["failed"]] == ["exit 3"] * 20)
        self.assertEqual(self.n2("wc -l </run/once").strip(), "20")

    def test_nothing_of_a_dynamic_user_runs_as_root(self):
        unprivileged = ["sh", "-c", "test $(id -u) != 0"]
        self.command("modest", dynamicUser=True, postStart=unprivileged,
                     readiness={"exec": {"command": unprivileged}, "periodSeconds": 0.5})
        self.assertEqual(self.ready("modest")[0]["restarts"], 0)

    # --- what systemd does, and how muster reports it ---

    def test_systemd_restarts_a_unit_that_has_a_restart_setting(self):
        self.unit("web", "worker@.service")
        instance, = self.ready("web")
        self.kill(instance["node"], instance["pid"])
        again = self.wait_for("systemd", lambda: [
            one for one in self.instances_of("web") if one["pid"] != instance["pid"]])[0]
        self.assertEqual((again["restarts"], again["instance"]), (1, instance["instance"]))
        self.assertEqual(self.show(instance["node"], f"worker@{instance['instance']}", "NRestarts"), {"NRestarts": "1"})

    def test_stop_with_keep_leaves_a_unit_running_and_a_check_restarts_it(self):
        def main_pid():
            return int(self.show("n2", "plain", "MainPID")["MainPID"])
        self.unit("kept", "plain.service", constraints=ON_N2)
        instance, = self.ready("kept")
        self.addCleanup(self.n2, "systemctl stop plain")
        self.muster("delete", "--keep", "kept")
        self.wait_for("the workload to be deleted", lambda: "kept" not in self.workloads())
        self.assertEqual(main_pid(), instance["pid"])
        checks = {"unit": {"unit": {"name": "plain"}, "onFailure": {"restartUnit": "plain"}},
                  "process": {"process": {"pattern": "^/usr/bin/sleep infinity$"}},
                  "ping": {"icmp": {"host": "127.0.0.1"}},
                  "plugin": {"exec": {"command": ["/bin/sh", "-c", "test $(id -un) = nobody"]}, "user": "nobody"}}
        for name, keys in checks.items():  # each must work within the restrictions of muster.service
            self.addCleanup(self.muster, "check", "delete", name)
            self.apply(json.dumps({"kind": "Check", "name": name, "constraints": ON_N2, "periodSeconds": 0.5,
                                   "timeoutSeconds": 5, **keys}), "--wait")
        self.kill("n2", instance["pid"])
        self.wait_for("the restart", lambda: main_pid() not in (0, instance["pid"]))

    def test_a_unit_that_an_upgrade_stops_is_left_to_the_upgrade(self):
        self.unit("plain", "plain.service", constraints=ON_N2, restart={"initialDelay": "100ms", "maxDelay": "5s"})
        self.ready("plain")
        self.n2("systemctl stop plain")
        self.assertIn("systemctl start plain.service", self.reaches("plain", "backoff")["why"])
        self.n2("sleep 1; ! systemctl is-active plain")
        pid = int(self.n2("systemctl start plain; systemctl show -P MainPID plain"))
        self.assertEqual(self.ready("plain")[0]["pid"], pid)
        self.n2("systemctl stop plain")  # and nobody starts it
        self.reaches("plain", "backoff")
        self.assertEqual(self.ready("plain")[0]["restarts"], 0)

    def test_a_unit_that_ends_with_the_unit_that_it_is_bound_to_is_restarted(self):
        self.addCleanup(self.n2, "systemctl stop plain")
        self.unit("bound", "bound.service", constraints=ON_N2, restart={"initialDelay": "100ms"})
        self.ready("bound")
        self.n2("systemctl kill -s KILL plain")
        self.wait_for("a restart", lambda: [one for one in self.instances_of("bound") if one["restarts"]])

    def test_a_restart_brings_back_the_units_that_require_the_unit(self):
        self.addCleanup(self.n2, "systemctl stop outer")
        self.unit("plain", "plain.service", constraints=ON_N2)
        self.ready("plain")
        self.unit("user", "client.service", constraints=ON_N2)
        before = self.ready("user")[0]["pid"]
        self.n2("systemctl start outer bound; systemctl stop bound")  # it must not be pulled in again
        self.muster("restart", "plain")
        self.wait_for("its user", lambda: [
            one for one in self.instances_of("user") if one["phase"] == "ready" and one["pid"] != before])
        self.wait_for("the unit without a workload",
                      lambda: self.n2("systemctl show -P ActiveState outer").strip() == "active")
        self.assertEqual(self.n2("systemctl show -P ActiveState bound").strip(), "inactive")

    def check(self, name, **keys):
        self.addCleanup(self.muster, "check", "delete", name)
        self.apply(json.dumps({"kind": "Check", "name": name, "constraints": ON_N2, "periodSeconds": 0.3, **keys}))

    def test_a_check_does_not_restart_a_unit_that_is_still_starting(self):
        self.addCleanup(self.n2, "systemctl stop plain")
        pid = self.n2("systemctl start plain; systemctl show -P MainPID plain")
        self.check("loading", file={"path": "/run/loaded"}, onFailure={"restartUnit": "plain"})
        self.wait_for("the action to wait", lambda: "it is still starting" in self.muster("why", "check", "loading"))
        self.assertEqual(self.n2("systemctl show -P MainPID plain"), pid)

    def test_a_check_fails_when_the_daemon_of_a_unit_that_stays_active_exits(self):
        self.addCleanup(self.n2, "systemctl stop daemon script")
        for name, command in (("daemon", "sleep 4242 &"), ("script", "true")):
            self.n2(f"systemd-run -u {name} -p Type=forking -p RemainAfterExit=yes -p GuessMainPID=no "
                    f"-p ExecReload=/bin/true sh -c '{command}'")
            self.check(name, unit={"name": name})
        self.wait_for("both to pass", lambda: self.muster("checks").count("passing") >= 2)
        self.n2("systemctl reload script; systemctl kill -s KILL daemon")
        self.wait_for("the failure", lambda: "its daemon has exited" in self.muster("checks", "daemon"))
        self.assertNotIn("failing", self.muster("checks", "script"))

    def test_a_failed_unit_is_a_problem_without_any_configuration(self):
        self.n2("systemd-run -u mailer false")
        self.wait_for("the problem", lambda: "mailer.service of n2 has failed" in self.muster("alerts"), 45)
        self.n2("systemctl reset-failed mailer")
        self.wait_for("its end", lambda: "mailer.service" not in self.muster("alerts"), 30)

    def test_a_unit_that_ran_before_muster_outlives_it(self):
        self.addCleanup(self.n2, "systemctl stop plain")
        pid = self.n2("systemctl start plain; systemctl show -P MainPID plain")
        self.unit("plain", "plain.service", constraints=ON_N2)
        self.ready("plain")
        self.n2("systemctl restart muster")
        self.ready("plain")
        self.n2("systemctl stop muster")
        self.assertEqual(self.n2("systemctl show -P MainPID plain"), pid)
        self.n2("systemctl start muster")
        self.wait_for("the agents", lambda: set(self.states().values()) == {"alive"})
        self.assertEqual(self.ready("plain")[0]["pid"], int(pid))

    def test_a_check_warns_of_a_unit_that_crashes_between_its_runs(self):
        self.addCleanup(self.n2, "systemctl stop crashing")
        self.n2("systemd-run -u crashing -p Restart=always -p RestartSec=0 -p StartLimitIntervalSec=0 "
                "sh -c 'sleep 1; exit 3'")
        self.check("crashing", unit={"name": "crashing"})
        self.wait_for("the warning", lambda: "restarts it again and again" in self.muster("checks"))

    def test_readiness_follows_the_notification_of_the_unit(self):
        self.unit("slow", "slow.service", constraints=["node == n2"])
        instance = self.wait_for("it to start", lambda: [
            one for one in self.instances_of("slow", "starting") if one["pid"]])[0]
        self.bed("sh", instance["node"], "touch", "/run/go")
        self.assertEqual(self.ready("slow")[0]["pid"], instance["pid"])

    def test_no_instance_changes_when_the_agent_systemd_or_the_bus_restarts(self):
        self.unit("web", "worker@.service", replicas=4)
        self.unit("plain", "plain.service", constraints=["node == n2"])
        self.apply(json.dumps({"name": "command", "driver": "systemd", "command": ["sleep", "infinity"]}))
        names = ("web", "plain", "command")
        before = [self.ready("web", 4), self.ready("plain"), self.ready("command")]
        earlier_events = [self.phases(name) for name in names]
        for node in ("n2", "n3"):
            for again in (["systemctl", "daemon-reload"], ["systemctl", "daemon-reexec"],
                          ["systemctl", "kill", "--signal=KILL", "dbus"],
                          ["systemctl", "restart", "muster"]):
                self.bed("sh", node, *again)
        self.wait_for("the agents", lambda: set(self.states().values()) == {"alive"})
        self.setUp()
        self.assertEqual([[one["pid"] for one in self.ready(name, len(instances))]
                          for name, instances in zip(names, before)],
                         [[one["pid"] for one in instances] for instances in before])
        for name, events in zip(names, earlier_events):
            self.assertFalse([text for text in self.phases(name)[len(events):] if "ready" not in text], name)
        plain, = before[1]
        self.kill("n2", plain["pid"])
        self.wait_for("its restart", lambda: [one for one in self.instances_of("plain") if one["restarts"] == 1])

    def test_a_unit_that_exits_without_a_restart_is_done(self):
        self.unit("once", "once.service")
        self.wait_for("it to be done", lambda: self.instances_of("once", "done"))

    def test_a_unit_that_only_groups_others_runs_until_it_is_deleted(self):
        self.unit("mail", "mail.service", constraints=ON_N2)
        self.assertIn("set unit to its part, mail@main.service", self.ready("mail")[0]["why"])
        self.apply(json.dumps({"kind": "Check", "name": "mail-unit", "unit": {"name": "mail"}, "periodSeconds": 1,
                               "constraints": ON_N2}))
        self.addCleanup(self.muster, "check", "delete", "mail-unit")
        self.n2("systemctl kill --signal KILL mail@main")
        self.wait_for("the check", lambda: "mail@main.service has failed" in self.muster("checks", "mail-unit"))
        self.n2("systemctl start mail@main")
        self.muster("delete", "mail")
        self.wait_for("its end", lambda: self.n2("systemctl is-active mail@main || true").strip() == "inactive")

    def test_a_job_that_a_signal_kills_has_failed(self):
        for name, end in (("killed", "kill {pid}"), ("stopped", "systemctl stop muster-bed-stopped-{instance}")):
            self.command(name, restart={"policy": "on-failure", "initialDelay": "300s"})
            self.n2(end.format(**self.ready(name)[0]))
            self.assertEqual(self.reaches(name, "backoff")["why"], "signal 15")

    def test_a_job_that_succeeds_is_done_even_if_no_agent_saw_the_exit(self):
        job = {"policy": "on-failure", "initialDelay": "100ms"}
        self.command("brief", ["sh", "-c", "sleep 600 & true"], restart=job)
        self.assertEqual(self.reaches("brief", "done")["why"], "exit 0")
        self.command("unseen", ["sh", "-c", "echo ran >>/run/unseen; until test -e /run/end; do sleep 0.05; done"],
                     restart=job)
        pid = self.ready("unseen")[0]["pid"]
        self.n2("agent=$(systemctl show --value --property=MainPID muster); kill -STOP $agent; touch /run/end; "
                f"while test -d /proc/{pid}; do sleep 0.01; done; kill -9 $agent")
        self.assertEqual(self.reaches("unseen", "done")["why"], "exit 0")
        self.assertEqual(self.n2("cat /run/unseen"), "ran\n")
        self.assertEqual(self.n2("systemctl list-units --no-legend 'muster-bed-brief-*' 'muster-bed-unseen-*'"), "")

    def test_post_start_runs_after_a_manual_restart(self):
        self.unit("plain", "plain.service", constraints=ON_N2, postStart=["sh", "-c", "echo ran >>/run/post"])
        self.ready("plain")
        self.n2("systemctl restart plain")
        self.wait_for("the second hook", lambda: self.n2("cat /run/post") == "ran\nran\n")
        self.assertEqual(self.ready("plain")[0]["restarts"], 0)

    def test_each_kind_of_exit_reports_its_reason(self):
        ends = {"brief_job": "exit 0", "needy": "a unit that it requires has failed", "choosy": "a condition",
                "asserting": "an assertion", "silent": "watchdog, signal 9", "late": "timeout, signal 15",
                "limited": "exit 3"}
        for unit, why in ends.items():
            with self.subTest(unit):
                name = unit.replace("_", "-")
                self.unit(name, f"{unit}.service", restart={"policy": "never"})
                instance = self.reaches(name, "done")
                self.assertIn(why, instance["why"])
                self.assertEqual(instance["failed"], why != "exit 0")

    def test_a_unit_at_its_start_limit_is_moved_and_finally_given_up(self):
        self.unit("limited", "limited.service")
        instance, = self.wait_for("two moves", lambda: [
            one for one in self.instances_of("limited", "done") if len(one["given_up_on"]) == 2])
        self.assertEqual({instance["node"], *instance["given_up_on"]}, {"n1", "n2", "n3"})
        self.assertIn("exit 3; systemd does not start it again", instance["why"])
        self.wait_for("the alert", lambda: "WorkloadGivenUp" in self.muster("alerts"))

    def test_a_unit_is_ready_while_it_reloads_and_not_while_it_stops(self):
        self.addCleanup(self.n2, "touch /run/stopped")
        self.unit("leisurely", "leisurely.service", constraints=ON_N2,
                  restart={"initialDelay": "100ms", "maxDelay": "1s"})  # it stays stopped until maxDelay
        instance, = self.ready("leisurely")
        earlier_events = len(self.phases("leisurely"))
        self.n2("systemctl reload leisurely; systemctl stop --no-block leisurely")
        self.reaches("leisurely", "running")
        event_text, = self.phases("leisurely")[earlier_events:]
        self.assertIn("systemd: stop", event_text)
        self.n2("touch /run/stopped")
        self.assertNotEqual(self.ready("leisurely")[0]["pid"], instance["pid"])

    def test_a_unit_is_stopped_between_two_starts_and_without_its_file(self):
        self.unit("looping", "looping.service", constraints=ON_N2)
        self.unit("removed", "removed.service", constraints=ON_N2)
        self.reaches("looping", "backoff")
        instance, = self.ready("removed")
        self.n2("rm /etc/systemd/system/removed.service; systemctl daemon-reload")
        self.tearDown()
        self.assertFalse(self.runs("n2", instance["pid"]))
        self.assertIn(self.show("n2", "looping", "ActiveState")["ActiveState"], ("inactive", "failed"))

    def test_starts_during_a_daemon_reexec_succeed_and_leak_no_match_rule(self):
        def matches():
            stats = json.loads(self.n2("busctl --json=short call org.freedesktop.DBus /org/freedesktop/DBus "
                                       "org.freedesktop.DBus.Debug.Stats GetAllMatchRules"))
            return sum("path_namespace" in rule for rules in stats["data"][0].values() for rule in rules)
        self.command("first")
        first, = self.ready("first")
        before = matches()
        self.assertGreater(before, 0)
        self.command("many", replicas=20, env={"A": "b"}, restart={"initialDelay": "100ms"})
        self.n2("for i in 1 2 3; do systemctl daemon-reexec; done")
        pids = {str(one["pid"]) for one in self.ready("many", 20)}  # an interrupted start may be repeated
        self.assertEqual(pids, set(self.n2("systemctl show --value --property=MainPID 'muster-bed-many-*'").split()))
        self.assertEqual(self.ready("first"), [first])
        self.wait_for("no more matches than before", lambda: 0 < matches() <= before)

    # --- what a command gets, and what other users can see ---

    def test_variables_reach_the_command_and_nobody_else(self):
        env = {"WORD": "sesame", "ODD": " a\\\n\"b\" 'c' $HOME `d` %n #\t\u00e4\\", "EMPTY": ""}
        self.command("secret", env=env, dynamicUser=True)
        instance, = self.ready("secret")
        unit = f"muster-bed-secret-{instance['instance']}.service"
        self.assertNotIn("sesame", self.n2(f"systemctl show {unit}; systemctl cat {unit}"))
        self.assertEqual(self.n2(f"stat -c '%U %a' /var/lib/muster/units/{unit}"), "root 600\n")
        self.n2(f"touch /var/lib/muster/units/left.service; systemctl restart muster; systemctl restart {unit}")
        found = self.n2(f"cat /proc/{self.show('n2', unit, 'MainPID')['MainPID']}/environ").split("\0")
        self.assertLessEqual({f"{name}={value}" for name, value in env.items()}, set(found))
        self.muster("delete", "secret")
        self.wait_for("the files to go", lambda: not self.n2("ls /var/lib/muster/units"))

    def test_a_reload_keeps_the_limits(self):
        self.command("small", ["bin/sleep", "infinity"], workingDir="/usr", limits={"cpu": "255m"}, delegate=True)
        unit = f"muster-bed-small-{self.ready('small')[0]['instance']}"
        self.n2("systemctl daemon-reload")
        wanted = {"CPUQuotaPerSecUSec": "260ms", "Delegate": "yes"}
        self.assertEqual(self.show("n2", unit, *wanted), wanted)

    def test_a_command_keeps_its_arguments_through_a_reload(self):
        for name, words in (("usual", ["%n", "", "a\\b", "'", '"', "*", "a\nb", "\u00e4"]),
                            ("delicate", ["$HOME", "${HOME}", "$$", ";"])):
            command = ["sh", "-c", "sleep infinity & wait", *words]
            self.command(name, command)
            instance, = self.ready(name)
            unit = f"muster-bed-{name}-{instance['instance']}"
            self.n2("systemctl daemon-reload")
            self.n2(f"systemctl restart {unit}" + " || true" * (name == "delicate"))
            found = self.n2(f"cat /proc/{self.show('n2', unit, 'MainPID')['MainPID']}/cmdline")
            self.assertEqual(found.split("\0")[:-1], command)

    def test_the_output_of_an_ordinary_user_is_shown(self):
        self.n2("useradd --uid 1500 anna")
        self.command("hers", ["sh", "-c", "echo I am $(id -un); exec sleep infinity"], user="anna")
        self.ready("hers")
        self.wait_for("her line", lambda: "I am anna" in self.muster("logs", "hers"))

    def test_a_node_that_forbids_root_runs_only_dynamic_users_and_hides_its_files(self):
        self.addCleanup(self.n2, "cp /run/muster.yaml /etc/muster; systemctl restart muster")
        self.n2("cp /etc/muster/muster.yaml /run; mkdir /srv/kept; touch /srv/kept/key; "
                "printf 'allow_root_workloads: false\\nsnapshots: {dir: /srv/kept}\\n' >>/etc/muster/muster.yaml; "
                "systemctl restart muster")
        self.setUp()
        self.command("harmless", dynamicUser=True)
        pid = self.ready("harmless")[0]["pid"]
        self.assertRegex(self.n2(f"cat /proc/{pid}/status"), r"(?s)Uid:\t6\d{4}\t.*NoNewPrivs:\t1")
        self.assertEqual(self.n2(f"cd /proc/{pid}/root; find srv/kept var/lib/muster -type f"), "")
        self.command("rooted")
        self.unit("plain", "plain.service", constraints=ON_N2)
        for name in ("rooted", "plain"):
            reasons = self.wait_for("the reasons", lambda name=name: self.workloads()[name]["unplaceable"])
            self.assertIn("n2: it takes no units that may run as root, only commands with dynamicUser", reasons)

    # --- workloads that cannot run ---

    def test_each_command_that_cannot_run_reports_why(self):
        for name, keys, why in (("program", {"command": ["/nowhere"]}, "there is no command /nowhere"),
                                ("user", {"user": "nemo"}, "there is no user nemo"),
                                ("directory", {"workingDir": "/nowhere"}, "cannot enter its working directory")):
            self.command(name, **keys)
            self.assertIn(why, self.reaches(name, "refused")["why"])

    def test_each_unit_that_cannot_run_reports_why_and_stays_where_it_is(self):
        for name, unit, why in (("missing", "nowhere.service", "there is no unit nowhere.service"),
                                ("masked", "hidden.service", "hidden.service is masked"),
                                ("wrong", "wrong.service", "wrong.service cannot be loaded"),
                                ("template", "worker.service", "write worker@.service"),
                                ("long", "w" * 246 + "@.service", "systemd cannot report on www"),
                                ("stubborn", "stubborn.service", "RefuseManualStop=yes")):
            self.unit(name, unit)
            instance = self.wait_for(name, lambda name=name: self.instances_of(name, "refused"))[0]
            self.assertIn(why, instance["why"])
            self.assertEqual(len(self.workloads()[name]["instances"]), 1)

    def test_a_unit_runs_once_on_a_node_and_belongs_to_one_workload(self):
        self.unit("plain", "plain.service", replicas=4)
        self.ready("plain", 3)
        reasons = self.wait_for("the reasons", lambda: self.workloads()["plain"]["unplaceable"])
        self.assertTrue(all("plain.service is instance" in one for one in reasons), reasons)
        self.unit("other", "plain.service")
        self.wait_for("a refusal", lambda: self.workloads()["other"]["unplaceable"])

    def test_a_release_ends_a_unit_first_and_keeps_its_node_although_others_are_free(self):
        def notes():
            return {node: self.bed("sh", node, "sh", "-c", "touch /run/store; cat /run/store").split()
                    for node in ("n1", "n2", "n3")}

        def release(port):
            self.apply(json.dumps({"name": "store", "driver": "systemd", "unit": "store.service", "port": port,
                                   "readiness": {"exec": {"command": ["test", "-s", "/run/store"]}},
                                   "update": {"minReady": "0s"}}), "--wait", "--timeout", "30s")
            return self.ready("store")[0]
        old, new = release(9001), release(9002)
        self.assertNotEqual(new["instance"], old["instance"])
        self.wait_for("the second start", lambda: sum(notes().values(), []).count("start") == 2)
        self.assertEqual(notes(), {"n1": [], "n2": [], "n3": [], old["node"]: ["start", "end", "start"]})

    def test_a_unit_that_starts_at_boot_causes_a_warning(self):
        self.bed("sh", "n2", "systemctl", "enable", "--quiet", "postgresql@15-main")
        self.addCleanup(self.bed, "sh", "n2", "systemctl", "disable", "--quiet", "postgresql@15-main")
        spec = {"name": "db", "driver": "systemd", "unit": "postgresql@15-main.service", "constraints": ON_N2}

        def warnings():
            return self.bed("sh", "n1", "sh", "-c", "muster --address 10.77.0.1:7948 apply -f - 2>&1 >/dev/null",
                            input=json.dumps(spec))
        self.assertIn("enabled", warnings())  # on a slow node, the warning only says that the unit may be enabled
        self.ready("db")
        self.assertIn("on n2: postgresql@15-main.service is enabled", warnings())
        self.assertIn("is enabled", self.muster("workloads", "db"))

    def test_an_exclusive_unit_is_stopped_where_it_has_no_lease_unless_it_ran_before(self):
        def state(node):
            return self.show(node, "plain.service", "ActiveState")["ActiveState"]

        def problem():
            return "plain.service of the exclusive workload billing" in self.bed(
                "sh", "n1", "sh", "-c", "muster --address 10.77.0.1:7948 alerts -o json")
        self.unit("billing", "plain.service", exclusive=True, constraints=ON_N2)
        self.ready("billing")
        self.bed("sh", "n3", "systemctl", "start", "plain")
        self.addCleanup(self.bed, "sh", "n3", "systemctl", "stop", "plain")
        self.apply(json.dumps({"name": "billing", "driver": "systemd", "unit": "plain.service", "exclusive": True,
                               "affinity": ON_N2}))
        self.wait_for("the alert", problem, 40)
        holder, = self.ready("billing")
        self.assertEqual(state("n3"), "active")
        self.bed("sh", "n3", "sh", "-c", "systemctl restart plain || true")  # muster may cancel the job
        self.wait_for("the unit to be stopped", lambda: state("n3") == "inactive")
        self.wait_for("the all-clear", lambda: not problem())
        self.assertEqual([one["pid"] for one in self.ready("billing")], [holder["pid"]])


if __name__ == "__main__":
    bed.main()
