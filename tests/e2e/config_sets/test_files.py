"""Tests that instances get their files, that a new version reaches one instance at a time, and that the old files
stay when an input is missing.
"""
import json
import os
import pathlib
import shutil
import subprocess
import time
import unittest

import cluster as harness
import services
from configured import OwnCase, SharedCase, reader, variables

HUP = {"signal": "SIGHUP"}
MANUAL_ROLLBACK = {**harness.AT_ONCE, "onFailure": "pause"}  # an automatic rollback would race with `config revert`
BACKENDS = "{{#service web}}{{address}}:{{port}} {{/service web}}"
NGINX = """daemon off; pid nginx.pid; error_log stderr; events {}
http { access_log off; include upstream.conf;
       server { listen {{node address}}:8099; location / { proxy_pass http://web; proxy_next_upstream off; } } }
"""
UPSTREAM = "upstream web {\n{{#service web}}\n  server {{address}}:{{port}} max_fails=0;\n{{/service web}}\n}\n"


class Files(SharedCase):
    def key(self, value):
        self.muster("kv", "put", "conf/limit", value)

    def test_nothing_starts_before_its_files_exist(self):
        files = {"conf": {"template": "app/conf"}, "conf.d/plain": {"config": "app/conf", "mode": "0640"},
                 "tls.key": {"secret": "tls"}}
        root = os.geteuid() == 0
        self.cluster.apply(reader(self.notes, replicas=1, files=files, user="nobody" if root else None, env={
            "NOTES": str(self.notes), "DSN": {"secret": "dsn"}, "AT": "$(MUSTER_FILES) $$(MUSTER_FILES) $(OTHER)"}))
        for missing, bring in (("secret dsn: there is none", lambda: self.secret("dsn", "a&b<c")),
                               ("there is no file app/conf",
                                lambda: self.put("app", conf="{{key conf/limit}} {{secret dsn}} {{node name}}")),
                               ("there is no key conf/limit", lambda: self.key("7")),
                               ("there is no secret tls", lambda: self.secret("tls", "key"))):
            self.wait(lambda: missing in self.muster("workloads", "app"), missing)
            self.assertEqual(self.cluster.processes("app"), [])
            bring()
        (node, instance, pid, _, text), = self.wait(self.noted, "it to start")
        self.assertEqual(text, f"7 a&b<c {node}")
        self.assertEqual(len(self.kinds(self.since, "placed")), 1)
        env = variables(pid)
        directory = pathlib.Path(env["MUSTER_FILES"])
        self.assertEqual(directory, self.cluster.nodes[node].files_dir() / instance)
        self.assertEqual((env["DSN"], env["CREDENTIALS_DIRECTORY"], env["AT"]),
                         ("a&b<c", str(directory), f"{directory} $(MUSTER_FILES) $(OTHER)"))
        self.assertEqual([(directory / name).stat().st_mode & 0o777 for name in files], [0o400, 0o640, 0o400])
        if root:
            self.assertEqual((directory / "tls.key").owner(), "nobody")
            self.assertEqual(directory.parent.stat().st_mode & 0o777, 0o700)
            self.assertEqual(os.listdir(f"/proc/{pid}/root{directory.parent}"), [instance])
        self.cluster.remove("app")
        self.wait(lambda: not directory.exists() and not list(directory.parent.glob("own/supply-*")), "all to go")

    def test_a_version_replaces_the_affected_instances_and_a_bad_version_stops_after_one_instance(self):
        self.put("app", conf="one", other="a")
        self.start(reader(self.notes, update=MANUAL_ROLLBACK, readiness={
            "exec": {"command": ["/bin/grep", "-qv", "die", "$(MUSTER_FILES)/conf"]}, "periodSeconds": 0.1}))
        first = {one for one in self.cluster.processes("app") if one.instance}  # a probe has no instance ID
        self.assertIn("workload app is at revision 2", self.put("app", conf="one", other="b"))
        self.put("app", conf="die", other="b")
        self.wait(lambda: len(self.noted(text="die")) >= 3, "the bad one to fail again and again")
        self.assertEqual(len({line[1] for line in self.noted(text="die")[:3]}), 1)  # then another node tries
        self.assertLessEqual(first, set(self.cluster.processes("app")))
        self.muster("config", "revert", "app")
        self.wait(lambda: self.cluster.settled("app") and set(self.cluster.processes("app")) == first, "as before")
        self.put("app", "--prune", conf="two")
        self.wait(lambda: self.cluster.settled("app") and self.contents() == ["two"] * 3, "all to have it")
        self.assertEqual(len(self.noted(text="two")), 3)
        node = self.cluster.processes("app")[0].node
        self.assertEqual(services.metric(self.cluster, node, 'muster_config_version{set="app"}'), 5)

    def test_with_a_signal_the_process_keeps_running_and_a_bad_version_stops_after_one_instance(self):
        self.put("app", conf="one")
        self.start(reader(self.notes, onFileChange=HUP, update=MANUAL_ROLLBACK))
        first = set(self.cluster.processes("app"))
        self.put("app", conf="two")
        self.wait(lambda: len(self.noted("hup", "two")) == 3, "each instance to get the signal")
        self.assertEqual(set(self.cluster.processes("app")), first)
        turns = [event["at_ms"] for event in self.cluster.events(self.since) if event["kind"] == "files-turn"]
        self.assertGreaterEqual(min(b - a for a, b in zip(turns, turns[1:])), 950)
        self.put("app", conf="die")
        self.wait(lambda: "one after another" in (self.cluster.workload("app")["waiting"] or ""), "the others to wait")
        self.wait(lambda: len(self.noted(text="die")) >= 4, "the bad one to fail again and again")
        self.wait(lambda: "is paused" in self.cluster.workload("app")["waiting"], "the rollout to fail")
        self.assertEqual(len({line[1] for line in self.noted(text="die")}), 1)
        self.muster("config", "revert", "app")
        self.wait(lambda: self.cluster.settled("app") and self.contents() == ["two"] * 3, "all to be well")
        self.assertEqual(len(self.noted("hup", "two")), 3)

    def test_a_key_reaches_all_files_at_once_and_restarts_wait_for_their_turn(self):
        self.key("1")
        self.put("app", conf="{{key conf/limit}}")
        self.start(reader(self.notes))
        instances = {line[1] for line in self.noted()}
        self.key("2")
        self.wait(lambda: self.contents() == ["2"] * 3, "every file to have it")
        self.assertLess(len(self.noted("start", "2")), 3)
        self.wait(lambda: len(self.noted("start", "2")) == 3 and not self.cluster.workload("app")["waiting"], "all")
        self.assertEqual({line[1] for line in self.noted()}, instances)
        steps = [event["kind"] for event in self.cluster.events(self.since)
                 if event["kind"] in ("files-turn", "instance-ready")]
        self.assertEqual(steps[3:], ["files-turn", "instance-ready"] * 3)
        self.assertEqual([one["restarts"] for one in self.cluster.instances("app")], [0] * 3)
        self.assertIn("files have changed: conf", self.kinds(self.since, "files-changed")[0])

    def test_steady_changes_are_batched_and_a_missing_key_keeps_the_file(self):
        self.key("0")
        self.put("app", conf="{{key conf/limit}}")
        self.start(reader(self.notes, replicas=1, onFileChange="none"))
        (node, directory), = self.directories().items()
        seen, began, count, quiet_periods = set(), time.monotonic(), 0, 0
        last_sent = began

        def change():
            nonlocal count, quiet_periods, last_sent
            count += 1
            sent = time.monotonic()
            harness.request(self.cluster.nodes["n1"].address, "PUT", "/v1/kv/conf/limit", str(count))
            quiet_periods += time.monotonic() - last_sent >= 0.2  # on a slow machine; each one ends a batch
            last_sent = sent
            seen.add((directory / "conf").read_text())
            return time.monotonic() - began > 3 and len(seen) >= 2 and count > time.monotonic() - began + 2
        self.cluster.wait_for(change, "the file to change while the key keeps changing", 30, 0)
        self.assertLessEqual(len(seen), time.monotonic() - began + 2 + quiet_periods, seen)
        self.wait(lambda: self.contents() == [str(count)], "the last one")
        self.assertGreater(services.metric(self.cluster, node, "muster_config_propagation_seconds_count"), 0)
        self.muster("kv", "delete", "conf/limit")
        self.cluster.wait_event("files-kept", self.since, text="conf: there is no key conf/limit")
        self.assertIn("files stay as they are", self.muster("workloads", "app"))
        self.assertEqual((self.contents(), len(self.noted())), ([str(count)], 1))
        self.assertGreater(services.metric(self.cluster, node, 'muster_config_failures_total{reason="missing"}'), 0)

    def test_a_service_without_instances_keeps_the_old_file_unless_allow_empty_is_set(self):
        self.run_web(replicas=1)
        self.put("app", conf=BACKENDS)
        self.start(reader(self.notes, replicas=1, onFileChange=HUP, files={
            "conf": {"template": "app/conf"}, "bare": {"template": "app/conf", "allowEmpty": True}}))
        listed = self.contents()
        self.assertEqual(listed, [f"{self.cluster.nodes[self.nodes_of()[0]].address}:8080 "])
        since = self.cluster.last_event()
        self.cluster.remove("web")
        self.cluster.wait_event("files-kept", since, text="conf: service web has no instance")
        self.assertEqual((self.contents(), self.contents(file="bare")), (listed, [""]))

    def test_a_service_without_instances_does_not_hold_up_the_rest_of_its_file(self):
        self.run_web(replicas=1)
        self.key("1")
        self.put("app", conf=BACKENDS + "{{key conf/limit}}")
        self.start(reader(self.notes, replicas=1, onFileChange=HUP))
        listed, = self.contents()
        since = self.cluster.last_event()
        self.cluster.remove("web")
        self.cluster.wait_event("files-kept", since, text="conf: service web has no instance")
        self.key("2")
        self.wait(lambda: self.contents() == [listed[:-1] + "2"], "the new key beside the last instance")

    def test_an_agent_that_restarts_signals_only_for_what_has_changed_meanwhile(self):
        self.key("1")
        self.put("app", conf="{{key conf/limit}}")
        self.start(reader(self.notes, replicas=1, onFileChange=HUP, constraints=["node == n4"]))
        for value in ("1", "2"):
            self.cluster.kill_agent("n4")
            self.key(value)
            self.cluster.start("n4")
            self.wait(lambda: self.cluster.get("/v1/files/app", "n4")["instances"], "n4 to read the files")
        self.wait(lambda: self.noted("hup"), "a signal")
        self.assertEqual([line[3:] for line in self.noted()], [("start", "1"), ("hup", "2")])

    def test_a_version_that_cannot_be_rendered_changes_no_file(self):
        self.put("app", conf="one", other="one")
        self.start(reader(self.notes, replicas=1, onFileChange=HUP,
                          files={name: {"template": f"app/{name}"} for name in ("conf", "other")}))
        self.assertIn("there is no key conf/typo", self.put("app", conf="two", other="{{key conf/typo}}", status=1))
        self.put("app", conf="two", other="{{node rack}}")
        self.cluster.wait_event("files-kept", self.since, text="this node has no rack")
        self.assertEqual(self.contents(), ["one"])

    def test_a_start_restores_missing_files_and_a_fixed_key_ends_the_backoff(self):
        self.key("1")
        self.put("app", conf="{{key conf/limit}}")
        self.start(reader(self.notes, replicas=1, onFileChange=HUP))
        (self.directories().popitem()[1] / "conf").unlink()
        harness.send(self.cluster.processes("app")[0].group, 9, group=True)
        self.wait(lambda: len(self.noted("start", "1")) == 2, "it to start with its file")
        self.start(reader(self.notes, replicas=1, onFileChange=HUP, restart={"initialDelay": "60s"}))
        self.key("die")
        self.wait(lambda: self.cluster.instances("app")[0]["phase"] == "backoff", "it to die")
        self.key("2")
        self.wait(lambda: self.noted("start", "2"), "it to start again")

    def test_a_job_runs_once_whatever_changes(self):
        self.secret("db", "one")
        self.put("app", conf="one")
        go = self.here / "go"
        script = f"echo - - - start >>$NOTES; until [ -e {go} ]; do sleep 0.02; done"
        self.start(reader(self.notes, replicas=1, command=["/bin/sh", "-c", script], restart={"policy": "never"},
                          env={"NOTES": str(self.notes), "DSN": {"secret": "db"}}, update=None))
        for value, phase in (("two", "ready"), ("three", "done")):
            self.wait(lambda: self.cluster.instances("app")[0]["phase"] == phase, phase)
            self.put("app", conf=value)
            self.secret("db", value)
            self.wait(lambda: not self.cluster.workload("app")["waiting"], "nothing to be left to do")
            go.touch()
        self.assertEqual((len(self.noted()), len(self.kinds(self.since, "placed"))), (1, 1))

    def test_the_active_member_of_a_group_hands_over_before_it_restarts(self):
        def hook(word):
            return ["/bin/sh", "-c", f"echo $MUSTER_NODE - - {word} $(cat $MUSTER_FILES/conf) >>$NOTES"]
        self.key("0")
        self.put("app", conf="{{key conf/limit}}")
        self.start(reader(self.notes, replicas=None,
                          group={"standbys": 1, "promote": hook("promote"), "demote": hook("demote")}))
        self.wait(lambda: self.noted("promote"), "one to be active")
        for value in "12":
            self.key(value)
            self.wait(lambda: len(self.noted("start", value)) == 2 and self.noted("promote", value)
                      and not self.cluster.workload("app")["waiting"], "both to have restarted")
            steps = [line[3] for line in self.noted(text=value)]
            self.assertEqual((steps[:2], sorted(steps[2:])), (["start", "demote"], ["promote", "start"]))
        self.assertNotIn("GroupFailedOver", self.muster("alerts"))

    def test_render_shows_the_result_and_the_diff_and_writes_nothing(self):
        self.secret("db", "hunter2")
        self.run_web(replicas=1)
        self.put("app", conf="a {{secret db}} {{node zone}}\n" + BACKENDS + "\n")
        self.start(reader(self.notes, replicas=1, constraints=["node == n5"]))
        same = self.muster("config", "render", "app", "--node", "n5")
        self.assertRegex(same, r"^==> conf <==\na <secret db> b\n127\S+:8080 \nunchanged on n5\n$")
        self.assertIn("n4 has no such file", self.muster("config", "render", "app", "--node", "n4"))
        other = self.muster("config", "render", "app", "--node", "n5", "--with",
                            self.write("conf", "b {{node role}}\n"))
        self.assertIn("\n-a <secret db> b\n", other)
        self.assertIn("\n+b worker\n", other)
        self.assertIn("uses no file", self.muster("config", "render", "app", "--node", "n5", "--with",
                                                  self.write("cnof", ""), status=3))
        kept = self.run_muster("config", "render", "app", "--node", "n5", "--with", self.write("conf", "{{key no}}"))
        self.assertEqual((kept.returncode, kept.stdout), (1, "==> conf <==\nstays as it is: there is no key no\n"))
        self.assertTrue(self.contents()[0].startswith("a hunter2 b\n"))

    @unittest.skipUnless(shutil.which("nginx"), "needs nginx")
    def test_nginx_follows_its_backends_while_they_die(self):
        self.cluster.apply(services.backend(self.cluster, replicas=3, constraints=["node != n1", "node != n2"]))
        services.wait_listed(self.cluster, "web", 3)
        self.put("proxy", **{"nginx.conf": NGINX, "upstream.conf": UPSTREAM})
        self.cluster.apply(json.dumps({
            "name": "proxy", "constraints": ["node == n1"], "onFileChange": HUP,
            "command": [shutil.which("nginx"), "-p", str(self.here), "-c", "$(MUSTER_FILES)/nginx.conf"],
            "files": {name: {"template": f"proxy/{name}"} for name in ("nginx.conf", "upstream.conf")}}))

        def answering():
            answers = [harness.request(self.cluster.nodes["n1"].address, "GET", "/", port=8099) for _ in range(12)]
            return {json.loads(one.body)["node"] if one.status == 200 else one.status for one in answers}
        self.wait(lambda: answering() == {"n3", "n4", "n5"}, "all three to answer")
        pid = self.cluster.instances("proxy")[0]["pid"]
        for dead, left in (("n5", {"n3", "n4"}), ("n4", {"n3"})):
            self.cluster.kill_node(dead)
            self.wait(lambda: answering() == left, f"{dead} to be asked no more")
        self.assertEqual(self.cluster.instances("proxy")[0]["pid"], pid)


class OwnRunDir(OwnCase):
    @unittest.skipUnless(os.geteuid() == 0, "only root mounts")
    def test_in_a_full_run_dir_old_files_stay_and_the_error_is_logged_once(self):
        def small(node):
            (node.directory / "run").mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256k", "none", node.directory / "run"], check=True)
            return f"run_dir: {node.directory}/run\n"
        cluster = self.begin(1, 0, small)
        run = cluster.nodes["n1"].directory / "run"
        self.addCleanup(subprocess.run, ["umount", "--lazy", run], check=True)
        self.muster("kv", "put", "a", "1")
        self.put("app", conf="{{key a}}")
        self.start(reader(self.notes, replicas=1, onFileChange=HUP))
        with open(run / "filler", "wb", buffering=0) as filler:
            filler.write(bytes(1 << 20))
        for value in ("2", "3"):
            # Padded, so that it does not fit even if the agent has removed a small file since.
            self.muster("kv", "put", "a", value.ljust(32_000))
            cluster.wait_event("files-kept", 0, text="No space left on device")
        self.assertEqual((self.contents(), len(self.noted())), (["1"], 1))
        (run / "filler").unlink()
        self.wait(lambda: self.noted("hup", "3"), "the newest, when there is room")
        self.assertEqual(cluster.nodes["n1"].log.read_text().count("files stay as they are"), 1)

    @unittest.skipUnless(os.geteuid() == 0, "only root mounts")
    def test_a_signal_sent_on_a_full_disk_is_not_repeated_after_an_agent_restart(self):
        def small(node):
            if node.name == "n2":
                node.data.mkdir()
                subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "none", node.data], check=True)
            return ""
        cluster = self.begin(1, 1, small)
        data = cluster.nodes["n2"].data
        self.addCleanup(subprocess.run, ["umount", "--lazy", data], check=True)
        self.muster("kv", "put", "a", "1")
        self.put("app", conf="{{key a}}")
        self.start(reader(self.notes, replicas=1, onFileChange=HUP, constraints=["node == n2"]))
        with open(data / "filler", "wb", buffering=0) as filler:
            filler.write(bytes(4 << 20))
        self.muster("kv", "put", "a", "2")
        self.wait(lambda: "cannot be saved" in cluster.nodes["n2"].log.read_text(), "the disk to fail")
        cluster.kill_agent("n2")
        (data / "filler").unlink()
        cluster.start("n2")
        self.wait(lambda: cluster.get("/v1/files/app", "n2")["instances"], "n2 to read the files")
        self.muster("kv", "put", "a", "3")
        self.wait(lambda: self.noted("hup", "3"), "the next change")
        self.assertEqual([line[4] for line in self.noted("hup")], ["2", "3"])


if __name__ == "__main__":
    unittest.main()
