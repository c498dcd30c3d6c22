"""Tests the commands and flags that an operator types out of habit, using the real binary."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading
import time
import unittest

import cluster as harness
from shared import ClusterCase
import used
from terminal import on_terminal

EVIL = "ann\u202etxt\x1b[2J\u00e4"  # reverses the text direction and clears the screen
SHOWN = "ann\\u202etxt\\x1b[2J\u00e4"


def run(*words, **options):
    """Runs a command without an agent."""
    environment = {key: value for key, value in os.environ.items() if not key.startswith("MUSTER_")}
    return subprocess.run([harness.binary("muster", "MUSTER_BINARY"), *words], capture_output=True,
                          text=True, env=environment | options.pop("env", {}), timeout=20, **options)


class WithoutAgent(unittest.TestCase):
    """Commands that need no agent."""

    def refused(self, *words):
        done = run(*words)
        self.assertEqual((done.returncode, done.stdout), (2, ""), done)
        self.assertNotIn("--help", done.stderr)
        return done.stderr

    def test_a_mistyped_subcommand_or_flag_suggests_the_nearest(self):
        self.assertIn("did you mean status?", self.refused("statsu"))
        self.assertIn("did you mean get?", self.refused("kv", "gte", "a"))
        self.assertIn("did you mean --follow?", self.refused("logs", "web", "--folow"))
        self.assertIn("did you mean --ttl?", self.refused("lease", "take", "a", "--tll", "5s"))
        self.assertIn("it has get, put", self.refused("kv", "describe"))

    def test_stop_is_refused_with_the_alternatives(self):
        self.assertRegex(self.refused("stop", "web"), "muster scale.*muster delete")

    def test_missing_and_extra_arguments_are_reported(self):
        self.assertIn("get, put, delete, list or watch", self.refused("kv"))
        self.assertIn("--holder NAME", self.refused("lease", "take", "a"))
        self.assertIn("muster delete name", self.refused("delete"))
        self.assertIn("status", self.refused())
        self.assertIn("one argument too many: muster delete name", self.refused("delete", "a", "b"))

    def test_help_subcommand_prints_the_same_as_the_help_flag(self):
        self.assertEqual(run("help", "kv", "put").stdout, run("kv", "put", "--help").stdout)
        for words in (("help",), ("help", "--help")):
            self.assertEqual(run(*words).stdout, run("--help").stdout)
        wrong = run("help", "kv", "ptu")
        self.assertEqual(wrong.returncode, 2)
        self.assertIn("did you mean put?", wrong.stderr)

    def test_help_lists_the_daily_commands_and_help_all_every_command(self):
        def listed(text):
            return re.findall(r"(?m)^  (\w+) ", "".join(re.findall(r"commands:\n((?:  .*\n)+)", text)))
        short, full = run("--help").stdout, run("help", "all").stdout
        self.assertEqual(len(listed(short)), 20)
        self.assertIn("delete", listed(short))
        self.assertNotRegex(short, r"brake|keyring|taint|mDNS|\bstop  ")
        self.assertIn("`muster help all`", short)
        completed = [line.split()[0] for line in run("completion", "words", "").stdout.splitlines()]
        self.assertCountEqual(listed(full), completed)
        self.assertLessEqual({*listed(short), "brake", "init"}, set(completed))
        self.assertEqual(run("-o", "json", "help", "all").stdout, full)

    def test_help_has_groups_and_every_command_a_verb_and_an_example(self):
        groups = re.findall(r"^(\w+) commands:$", run("help", "all").stdout, re.M)
        self.assertEqual(groups, ["Workload", "Node", "Monitoring", "Configuration", "Security", "Master", "Other"])
        for command in set(used.commands()) - {"muster", "muster help"}:
            text = used.said(*command.split()[1:], "--help")
            self.assertRegex(text, r"\A[A-Z][a-z]+\b", command)
            self.assertIn(f"\nExample:\n  {command}", text)

    def test_an_alias_is_the_command_that_it_stands_for(self):
        listed = run("help", "all").stdout.split("Aliases:\n")[1].split("\n\n")[0]
        aliases = dict(re.findall(r"^  ([a-z ]+?)  +([a-z ]+)$", listed, re.M))
        self.assertLessEqual({"rollback", "backup", "ui", "drain", "ps"}, set(aliases))
        for alias, command in {**aliases, "get": "workloads", "get nodes": "nodes", "get web": "workloads"}.items():
            wanted = used.said(*command.split(), "--help")
            self.assertEqual(used.said(*alias.split(), "--help"), wanted)
            self.assertEqual(used.said("-o", "json", "--address=n1", *alias.split(), "--help"), wanted)
        self.assertEqual(used.said("help", "ps"), used.said("workloads", "--help"))

    def test_common_mistakes_in_a_workload_get_a_warning_or_a_hint(self):
        done = run("validate", "-f", "-", input="{name: dump, command: [/bin/echo, rows, '>', /tmp/dump]}")
        self.assertEqual(done.returncode, 0)
        self.assertIn('command of dump is run without a shell, so ">"', done.stderr)
        done = run("validate", "-f", "-", input="{name: a, command: [/bin/true], job: {schedule: '@reboot'}}")
        self.assertEqual(done.returncode, 78)
        self.assertIn("on: every node", done.stderr)
        done = run("validate", "-f", "-", input="{name: a, driver: systemd, unit: nginx}")
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_validate_names_the_command_for_an_alerting_configuration(self):
        done = run("validate", "-f", "-", input="route: {receiver: &a ops}\nreceivers: [{name: *a}]\n")
        self.assertEqual((done.returncode, len(done.stderr.splitlines())), (78, 1))
        self.assertIn("check it with `muster alerts check`", done.stderr)
        done = run("validate", "-f", "-", input="{node: {name: n1}, receivers: []}")
        self.assertIn("receivers: unknown key", done.stderr)

    def test_an_address_without_a_port_gets_the_default(self):
        self.assertIn("no agent answers at 127.0.0.77:7948", run("--address", "127.0.0.77", "status").stderr)
        done = run("validate", "-f", "-",
                   input="{node: {name: n1}, masters: [{name: n1, rpc: 127.0.0.1}], join: [127.0.0.2]}")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_completion_scripts_are_valid_in_their_shells(self):
        for shell in ("bash", "zsh", "fish"):
            with self.subTest(shell):
                script = run("completion", shell).stdout
                self.assertIn("completion words", script)
                if shutil.which(shell):
                    subprocess.run([shell, "-n"], input=script, text=True, check=True, timeout=10)


class OwnConfiguration(unittest.TestCase):
    """Runs in namespaces with a private /etc, /var/lib and network, so the agent has its own address."""

    def setUp(self):
        if os.geteuid() != 0:
            self.skipTest("only root can make a machine of its own")
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-commands-"))
        self.addCleanup(shutil.rmtree, self.directory)
        shutil.copytree("/etc", self.directory / "etc", symlinks=True,
                        ignore=shutil.ignore_patterns("muster"))
        (self.directory / "etc/muster").mkdir()

    def machine(self, script):
        """Runs a shell script in the namespaces and returns its output. The agent is killed when the script exits."""
        binary = harness.binary("muster", "MUSTER_BINARY")
        head = (f"set -e; mount -t tmpfs none /var/lib; mount --bind {self.directory}/etc /etc; "
                "set +e; ip link set lo up; "  # `set -e` above protects the real directories
                f"muster() {{ {binary} \"$@\"; }}; up() {{ for _ in $(seq 200); do "
                "muster status >/dev/null 2>&1 && return; sleep 0.1; done; return 1; }; ")
        environment = {key: value for key, value in os.environ.items()
                       if not key.startswith("MUSTER_")}
        done = subprocess.run(["unshare", "-n", "-m", "-p", "-f", "--mount-proc", "--kill-child",
                               "bash", "-c", head + script], capture_output=True, text=True,
                              env=environment, timeout=60 * harness.SCALE)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_the_agent_is_found_where_its_configuration_says(self):
        (self.directory / "etc/muster/muster.yaml").write_text(
            "node: {name: n1}\ninsecure: true\nlisten: {address: 127.0.5.1, http_port: 8100}\n"
            'masters: [{name: n1, rpc: "127.0.5.1:7947"}]\n')
        said = self.machine("muster agent -c /etc/muster/muster.yaml 2>/dev/null & up && "
                            "muster status && muster --address 127.0.0.1:7948 status; echo is $?")
        self.assertIn("node          n1", said)
        self.assertIn("no agent answers at 127.0.0.1:7948", said)
        self.assertIn("is 4", said)

    def test_tls_to_an_insecure_agent_gives_a_clear_error(self):
        said = self.machine("muster agent --dev 2>/dev/null & up && "
                            "muster --address https://127.0.0.1:7948 status; echo is $?")
        self.assertIn("127.0.0.1:7948 does not speak TLS", said)
        self.assertIn("is 4", said)

    def test_root_needs_no_flag_and_other_users_get_a_hint(self):
        said = self.machine(
            "muster init --name n1 --cluster prod --advertise 127.0.5.1 >/dev/null; "
            "muster agent -c /etc/muster/muster.yaml 2>/dev/null & up && muster nodes && "
            "chmod 755 /var/lib; setpriv --reuid 65534 --clear-groups "
            f"{harness.binary('muster', 'MUSTER_BINARY')} nodes; echo is $?")
        self.assertRegex(said, r"n1 +alive")
        self.assertRegex(said.split("alive")[-1], r"--(ca|token-file|address)")
        self.assertNotIn("is 0", said)

    def test_a_configuration_without_its_identity_hides_no_agent(self):
        said = self.machine("muster init --name n1 --cluster prod --advertise 127.0.5.1 >/dev/null; "
                            "rm -r /var/lib/muster; muster agent --dev >/dev/null 2>&1 & up && "
                            "muster status")
        self.assertIn("node          dev", said)

    def test_a_workload_can_ask_its_own_agent(self):
        binary = harness.binary("muster", "MUSTER_BINARY")
        (self.directory / "etc/muster/w.yaml").write_text(
            f"name: nightly\ncommand: [/bin/sh, -c, 'echo number $MUSTER_TOKEN; {binary} lease take "
            "nightly --holder $MUSTER_NODE; echo is $?; exec sleep 600']\n")
        said = self.machine("muster agent --dev >/dev/null 2>&1 & up && muster apply --wait -f "
                            "/etc/muster/w.yaml && for _ in $(seq 100); do muster logs nightly | "
                            "grep '^is' && break; sleep 0.1; done; muster logs nightly")
        self.assertRegex(said, r"number \d+\n\d+\nis 0")


class Commands(ClusterCase):
    def muster(self, *words, status=0, **options):
        done = self.cluster.muster(*words, **options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def terminal(self, *words, zone="UTC", **options):
        environment = self.cluster.environment() | {"TZ": zone, "TERM": "xterm", "LANG": "C.UTF-8"}
        address = f"{self.cluster.nodes['n1'].address}:{harness.HTTP}"
        return on_terminal([self.cluster.binary, "--address", address, *words], environment,
                           **options)[0]

    def following(self, *words):
        """Starts a long-running command. Returns its process and a list that collects its output lines."""
        address = f"{self.cluster.nodes['n1'].address}:{harness.HTTP}"
        process = subprocess.Popen([self.cluster.binary, "--address", address, *words],
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                   env=self.cluster.environment())
        lines = []
        reader = threading.Thread(target=lambda: lines.extend(iter(process.stdout.readline, "")))
        reader.start()

        def end():
            process.terminate()
            process.wait()
            reader.join()
            process.stdout.close()
        self.addCleanup(end)
        return process, lines

    def wait(self, condition, what, timeout=15):
        return self.cluster.wait_for(condition, what, timeout, 0.05)

    def apply(self, text, *flags, status=0):
        path = self.cluster.directory / "apply.yaml"
        path.write_text(text)
        return self.muster("apply", "-f", path, *flags, status=status, timeout=60)

    def test_listings_have_short_flags_for_watch_and_json(self):
        self.assertIn("nodes", json.loads(self.muster("nodes", "-o", "json")))
        _, lines = self.following("workloads", "-w")
        self.wait(lambda: lines, "the head of the table")
        self.run_web(replicas=1)
        self.wait(lambda: any(re.match(r"web +1/1", line) for line in lines), "web to be shown")
        self.cluster.remove("web")
        self.wait(lambda: "web is gone\n" in lines, "web to be said to be gone")

    def test_every_listing_can_be_watched(self):
        for words in ("members", "nodes", "alerts", "lease list", "token list", "user list",
                      "ca status", "masters", "silence list", "services", "config list", "secret list",
                      "failovers", "checks"):
            with self.subTest(words):
                process, lines = self.following(*words.split(), "-w")
                self.wait(lambda: lines, "what there is")  # pylint: disable=cell-var-from-loop
                self.assertIsNone(process.poll())

    def test_events_can_be_filtered_by_workload_or_age(self):
        self.run_web(replicas=1)
        before = self.cluster.last_event()
        self.run_web(name="api", replicas=1, port=8081)
        of_api = self.muster("events", "api")
        self.assertIn("workload api created", of_api)
        self.assertIn("of api on", of_api)
        self.assertNotIn("web", of_api)
        self.assertNotIn("created", self.muster("events", "web", "--since", before))
        self.assertIn("created", self.muster("events", "web", "--since", "5m"))
        self.assertEqual(self.muster("events", "--since", "1ms"), "")
        shown = json.loads(self.muster("events", "api", "-o", "json"))
        self.assertTrue(all("api" in one["subject"] + one["text"] for one in shown["events"]))
        placed = next(one for one in shown["events"] if one["kind"] == "placed")
        instance = self.cluster.instances("api")[0]
        self.assertEqual((placed["workload"], placed["instance"], placed["node"], placed["reason"]),
                         ("api", instance["instance"], instance["node"], instance["reason"]))
        created = next(one for one in shown["events"] if one["kind"] == "workload-applied")
        self.assertEqual(created["details"]["revision"], "1")
        self.assertIn("sequence number", self.muster("events", "--since", "soon", status=2))

    def test_a_dry_run_says_what_would_change_and_changes_nothing(self):
        spec = self.cluster.spec(replicas=1, env={"MODE": "a"}, data=None)
        self.assertIn("workload web would be created", self.apply(spec, "--dry-run"))
        self.assertNotIn("web", self.cluster.workloads())
        self.apply(spec, "--wait")
        self.assertIn("would stay as it is", self.apply(spec, "--dry-run"))
        other = self.cluster.spec(replicas=2, env={"MODE": "b"})
        self.assertEqual(self.apply(other, "--dry-run"),
                         'workload web would change\n  - env.MODE: "a"\n  + env.MODE: "b"\n'
                         "  - replicas: 1\n  + replicas: 2\n  its instances would be restarted\n")
        self.assertEqual(self.cluster.workload("web")["revision"], 1)
        shown = json.loads(self.apply(other, "--dry-run", "-o", "json"))["workloads"][0]
        self.assertIn({"path": "replicas", "before": 1, "after": 2}, shown["differences"])

    def test_waiting_ends_when_all_instances_are_ready_or_on_failure_or_timeout(self):
        self.assertIn("web: 2 of 2 ready, revision 1", self.apply(self.cluster.spec(replicas=2),
                                                                  "--wait"))
        self.assertEqual(self.cluster.workload("web")["ready"], 2)
        changed = self.apply(self.cluster.spec(replicas=2, env={"A": "b"}, update=harness.AT_ONCE), "--wait")
        self.assertRegex(changed, r"[01] of 2 at revision 2")  # progress during the rollout
        self.assertIn("web: 2 of 2 ready, revision 2", changed)
        job = "name: job\ncommand: [/bin/sh, -c, 'exit 3']\nrestart: {policy: never}\n"
        self.assertIn("exit 3", self.apply(job, "--wait", status=1))
        late = self.cluster.spec("late", replicas=1, port=8085, arguments=["--ready-after-ms", "60000"])
        self.assertIn("not finished after 500ms", self.apply(late, "--wait", "--timeout", "500ms",
                                                             status=1))

    def test_restarting_replaces_every_instance(self):
        self.run_web(replicas=2, update=harness.AT_ONCE)
        before = {process.pid for process in self.cluster.processes("web")}
        self.assertIn("restarted", self.muster("restart", "web"))
        self.wait(lambda: self.cluster.settled("web") and
                  not before & {process.pid for process in self.cluster.processes("web")},
                  "two new instances", 30)
        self.assertIn("no workload", self.muster("restart", "nobody", status=3))

    def test_delete_says_that_it_deletes(self):
        for command in ("delete",):
            self.run_web(replicas=1)
            self.muster("scale", "web", "0")
            self.wait(lambda: not self.cluster.processes("web"), "web to end")
            self.assertIn("web", self.cluster.workloads())
            self.assertRegex(self.muster(command, "web"), r"^workload web is deleted.*`muster scale NAME 0`\n$")
            self.assertIn("workload web was deleted", self.muster("events", "web"))
            self.wait(lambda: "web" not in self.cluster.workloads(), "web to be gone")

    def test_a_dead_node_is_forgotten_by_its_name(self):
        self.assertIn("alive", self.muster("node", "forget", "n5", status=1))
        self.cluster.kill_node("n5")
        self.wait(lambda: self.cluster.node_records()["n5"]["state"] == "failed", "n5 to fail")
        self.wait(lambda: "NodeFailed" in self.muster("alerts"), "its alert")
        self.assertIn("n5", self.muster("alerts", "-o", "json"))
        self.muster("node", "forget", "n5")
        self.assertNotIn("n5", self.cluster.node_records())
        self.assertNotIn("NodeFailed", self.muster("alerts"))

    def test_a_job_that_failed_shows_the_failure_and_its_reason(self):
        self.apply("name: migrate\ncommand: [/bin/sh, -c, 'echo cannot lock; exit 3']\n"
                   "restart: {policy: never}\n")
        self.wait(lambda: "failed" in self.muster("workloads", "migrate"), "it to fail")
        self.assertIn("exit 3", self.muster("workloads", "migrate"))
        again = self.cluster.muster("apply", "-f", self.cluster.directory / "apply.yaml")
        self.assertIn("unchanged", again.stdout)
        self.assertIn('"muster restart migrate" runs it again', again.stderr)
        self.assertEqual(self.muster("logs", "migrate"), "cannot lock\n")
        self.cluster.remove("migrate")
        self.assertEqual(self.muster("logs", "migrate"), "cannot lock\n")  # the log outlives the workload

    def test_a_bad_probe_result_is_shown_for_an_instance_that_is_not_ready(self):
        self.apply(self.cluster.spec(replicas=1, readiness={"httpGet": {"path": "/nowhere"},
                                                            "periodSeconds": 0.1}))
        self.wait(lambda: "404" in self.muster("workloads", "web"), "its answer")

    def test_logs_continue_across_rotation_and_replaced_instances(self):
        count = ("name: count\ncommand: [/bin/sh, -c, 'i=0; while [ $i -lt 200000 ]; do i=$((i+1)); "
                 "echo $MUSTER_INSTANCE_ID.$i.xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx; [ $((i % 500)) "
                 "= 0 ] && sleep 0.1; done']\n")
        self.apply(count, "--wait")
        process, lines = self.following("logs", "-f", "--tail", "1", "count")
        self.wait(lambda: len(lines) > 5000, "some thousand lines", 30)
        numbers = [int(line.split(".")[1]) for line in lines[:5000]]
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + 5000)))
        first = lines[0].split(".")[0]
        self.apply(count + "env: {A: b}\nupdate: {minReady: 0s}\n", "--wait")
        self.wait(lambda: any(re.match(r"\d+\.1\.x", line) and not line.startswith(first + ".")
                              for line in lines), "the first line of the next instance", 20)
        self.assertIsNone(process.poll())
        self.cluster.remove("count")
        self.wait(lambda: process.poll() is not None, "the end of what is over")
        self.assertEqual(process.returncode, 0)

    def test_logs_can_be_followed_before_the_first_instance_starts(self):
        soon = "name: soon\ncommand: [/bin/sh, -c, 'echo begun; exec sleep 600']\nupdate: {minReady: 0s}\n"
        self.apply(soon + 'constraints: ["disk == none"]\n')
        self.assertIn("no instance of soon runs", self.muster("logs", "soon", status=3))
        process, lines = self.following("logs", "-f", "soon")
        self.wait(lambda: "cannot be placed" in self.muster("workloads", "soon"), "a reason")
        self.apply(soon, "--wait")
        self.wait(lambda: lines == ["begun\n"], "its first line")
        self.assertIsNone(process.poll())

    def test_logs_can_be_limited_by_age_or_line_count(self):
        self.apply("name: talk\ncommand: [/bin/sh, -c, 'echo early; sleep 12; echo late; exec sleep "
                   "600']\n", "--wait")
        self.wait(lambda: "late" in self.muster("logs", "talk"), "both lines", 30)
        self.assertEqual(self.muster("logs", "--tail", "1", "talk"), "late\n")
        self.assertEqual(self.muster("logs", "--tail", "0", "talk"), "")
        for every in ("--tail=-1", "--tail=all"):
            self.assertEqual(self.muster("logs", every, "talk"), "early\nlate\n")
        self.assertEqual(self.muster("logs", "--since", "3s", "talk"), "late\n")
        self.assertEqual(self.muster("logs", "--since", "1h", "talk"), "early\nlate\n")
        self.muster("delete", "talk")
        self.wait(lambda: "talk" not in self.muster("workloads"), "it to end", 30)
        self.assertEqual(self.muster("logs", "--since", "1ms", "talk"), "")
        self.assertEqual(self.muster("logs", "--since", "1h", "talk"), "early\nlate\n")

    def test_logs_since_a_time_say_when_they_are_cut_short(self):
        self.apply("name: talk\ncommand: [/bin/sh, -c, 'seq 20000; exec sleep 600']\n", "--wait")
        self.wait(lambda: "20000" in self.muster("logs", "talk"), "the last line", 30)
        self.assertIn("only the end", self.cluster.muster("logs", "--since", "1h", "talk").stderr)
        self.assertEqual(self.cluster.muster("logs", "--since", "1h", "--tail", "5", "talk").stderr, "")

    def test_text_from_users_is_escaped_on_a_terminal_and_unchanged_in_a_pipe(self):
        self.muster("kv", "put", "evil", EVIL)
        self.assertEqual(self.muster("kv", "get", "evil"), EVIL)
        self.assertEqual(self.terminal("kv", "get", "evil"), SHOWN)
        self.muster("silence", "add", "alertname==NodeFailed", "node==nobody", "--comment", EVIL.replace("\x1b", ""))
        self.assertIn("ann\\u202etxt", self.terminal("silence", "list"))
        self.assertIn("ann\u202etxt", self.muster("silence", "list"))
        printed = EVIL.encode().hex()
        self.apply("name: evil\ncommand: [/usr/bin/python3, -c, \"import sys, time; "
                   f"sys.stdout.buffer.write(bytes.fromhex('{printed}')); sys.stdout.flush(); "
                   "time.sleep(600)\"]\n", "--wait")
        self.wait(lambda: self.muster("logs", "evil") == EVIL, "its output")
        self.assertEqual(self.terminal("logs", "evil"), SHOWN)
        self.assertIn(SHOWN, self.terminal("logs", "-f", "evil", until=lambda text: SHOWN in text))

    def test_times_are_local_for_people_and_utc_for_programs(self):
        zone = "XST-05:30"  # five and a half hours ahead
        last = self.muster("events").splitlines()[-1].split()[0]
        self.assertTrue(last.endswith("Z"))
        shown = self.terminal("events", zone=zone).splitlines()[-1].split()[0]
        self.assertTrue(shown.endswith("+05:30"), shown)
        utc = time.strptime(last[:19], "%Y-%m-%dT%H:%M:%S")
        local = time.strptime(shown[:19], "%Y-%m-%dT%H:%M:%S")
        self.assertEqual(time.mktime(local) - time.mktime(utc), 5.5 * 3600)
        self.assertTrue(self.terminal("events").splitlines()[-1].startswith(last))

    def test_the_shell_completes_subcommands_flags_and_names(self):
        self.run_web(replicas=1)
        address = f"{self.cluster.nodes['n1'].address}:{harness.HTTP}"

        def completed(line):
            script = (f"muster() {{ {self.cluster.binary} \"$@\"; }}; . <(muster completion bash); "
                      f"COMP_WORDS=({line}); COMP_CWORD=$((${{#COMP_WORDS[@]}}-1)); _muster; "
                      "printf '%s\\n' \"${COMPREPLY[@]}\"")
            done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, timeout=20,
                                  env=self.cluster.environment() | {"MUSTER_HTTP_ADDRESS": address})
            return done.stdout.split()
        self.assertEqual(completed("muster wor"), ["workloads"])
        self.assertEqual(completed("muster kv ''"), ["get", "put", "delete", "list", "watch"])
        self.assertIn("--follow", completed("muster logs --f"))
        for command in ("logs", "delete"):
            self.assertEqual(completed(f"muster {command} w"), ["web"])
        self.assertEqual(completed("muster why node n"), ["n1", "n2", "n3", "n4", "n5"])
        self.assertEqual(completed("muster -o ''"), ["table", "json"])

    def test_each_shell_completes_at_its_own_prompt(self):
        """Sets up completion as users do, in the startup file of each shell."""
        setups = {
            "bash": (".bashrc", "PS1='ready> '; . <(muster completion bash)"),
            "zsh": (".zshrc", "PS1='ready> '; autoload -Uz compinit; compinit -u; "
                              ". <(muster completion zsh)"),
            "fish": ("fish/config.fish", "muster completion fish | source; "
                                         "function fish_prompt; echo 'ready> '; end")}
        for shell, (file, text) in setups.items():
            with self.subTest(shell), tempfile.TemporaryDirectory() as home:
                if not shutil.which(shell):
                    self.skipTest(f"{shell} is not installed")
                path = pathlib.Path(home, file)
                path.parent.mkdir(exist_ok=True)
                path.write_text(text + "\n")
                # Without this directory, fish starts a background process that fills it from every man page and
                # outlives the test.
                pathlib.Path(home, "fish/generated_completions").mkdir(parents=True)
                environment = self.cluster.environment() | {
                    "HOME": home, "ZDOTDIR": home, "XDG_CONFIG_HOME": home, "XDG_DATA_HOME": home, "TERM": "xterm",
                    "PATH": f"{self.cluster.binary.parent}:{os.environ['PATH']}"}
                on_terminal([shell, "-i"], environment, prompt="ready> ", typed="muster kv \t\t",
                            until=lambda text: "delete" in text and "watch" in text)


if __name__ == "__main__":
    unittest.main()
