"""Tests that validateFiles keeps a bad configuration from reaching any instance."""
import json
import os
import re
import shutil
import unittest

import cluster as harness
from configured import SharedCase, reader

REFUSES_TYPOS = ["/bin/sh", "-c", '! grep -H typo "$CONF"']


class Validation(SharedCase):
    def validated(self, **keys):
        return reader(self.notes, validateFiles=REFUSES_TYPOS,
                      env={"NOTES": str(self.notes), "CONF": "$(MUSTER_FILES)/conf"}, **keys)

    def pids(self, name="app"):
        return sorted(one["pid"] for one in self.cluster.instances(name) if one["phase"] == "ready")

    def test_a_refused_version_reaches_no_process_regardless_of_on_file_change(self):
        for keys in ({"onFileChange": {"signal": "SIGHUP"}}, {}, {"exclusive": True, "replicas": 1}):
            with self.subTest(keys):
                self.put("app", conf="good")
                self.start(self.validated(**keys))
                before = self.pids()
                self.assertIn("validateFiles failed with exit 1: $(MUSTER_FILES)/conf:typo",
                              self.put("app", "--wait", conf="typo", status=1))
                self.wait(lambda: self.cluster.settled("app"), "the rollback")
                self.assertEqual((self.pids(), self.noted(text="typo")), (before, []))
                self.put("app", "--wait", conf="better")
                self.wait(lambda: set(self.contents()) == {"better"}, "the next version")
                self.cluster.remove("app")

    def test_a_rollback_with_wait_fails_only_for_a_refused_version(self):
        self.put("app", conf="a typo")
        self.put("app", conf="fine")
        self.start(self.validated())
        self.assertIn("validateFiles failed", self.muster("config", "revert", "app", "--wait", "--timeout", "1m",
                                                          status=1))
        self.wait(lambda: self.cluster.settled("app"), "the rollback")
        self.put("app", "--wait", conf="better")
        self.muster("config", "revert", "app", 2, "--wait", "--timeout", "1m")
        self.wait(lambda: set(self.contents()) == {"fine"}, "the second version")

    def test_a_first_version_that_is_refused_starts_nothing_and_shows_no_secret(self):
        self.secret("pw", "hunter2")
        self.put("app", conf="typo {{secret pw}}")
        self.cluster.apply(self.validated(replicas=1))
        self.wait(lambda: "conf:typo <secret>" in self.muster("workloads", "app"), "the message")
        self.assertNotIn("hunter2", json.dumps(self.cluster.events(self.since)))
        self.assertEqual(self.noted(), [])
        self.put("app", conf="good")
        self.wait(lambda: self.noted("start", "good"), "a start with good files")

    def test_long_output_ends_with_the_error_and_escaped_secrets_are_hidden(self):
        self.secret("pw", 'pa"ss\\wo')
        self.put("app", conf="typo {{secret pw | json}}")
        self.cluster.apply(reader(self.notes, replicas=1,
                                  validateFiles=["/bin/sh", "-c", 'seq 9000; cat "$MUSTER_FILES/conf"; exit 1']))
        self.wait(lambda: 'exit 1: typo "<secret>"' in self.muster("workloads", "app"), "the message")

    def test_a_pair_that_failed_one_by_one_is_rolled_out_together(self):
        def put(version, *names, status=0):
            self.muster("secret", "put", *(f"{name}={self.write(name, version)}" for name in names), "--wait",
                        status=status)
        put("1", "crt", "key")
        self.put("app", conf="{{secret crt}}-{{secret key}}")
        self.start(reader(self.notes, replicas=1, onFileChange="none",
                          validateFiles=["/bin/grep", "-qxE", "1-1|2-2!?|3-3!", "$(MUSTER_FILES)/conf"]))
        put("2", "crt", status=1)
        put("2", "key")
        self.assertEqual(self.contents(), ["2-2"])
        put("3", "crt", status=1)
        self.put("app", "--wait", conf="{{secret crt}}-{{secret key}}!")  # another change comes in between
        put("3", "key", status=1)
        put("3", "crt", "key")
        self.assertEqual(self.contents(), ["3-3!"])

    def test_a_bad_key_leaves_the_files_as_they_are(self):
        self.muster("kv", "put", "conf/a", "good")
        self.put("app", conf="{{key conf/a}}")
        self.start(self.validated(replicas=2, onFileChange={"signal": "SIGHUP"}))
        self.muster("kv", "put", "conf/a", "typo")
        self.wait(lambda: all("validateFiles" in one["files"]["kept"] for one in self.cluster.instances("app")),
                  "a reason")
        self.assertEqual((self.contents(), self.noted("hup")), (["good"] * 2, []))
        self.muster("kv", "put", "conf/a", "better")
        self.wait(lambda: len(self.noted("hup", "better")) == 2, "the next value")

    @unittest.skipUnless(os.geteuid() == 0 and shutil.which("nginx"), "it takes root and nginx")
    def test_debians_nginx_runs_from_one_config_set_and_a_typo_never_reaches_it(self):
        tree = shutil.copytree("/etc/nginx", self.here / "nginx")

        def edit(name, pattern, text):
            (tree / name).write_text(re.sub(pattern, text, (tree / name).read_text()))
        edit("nginx.conf", "/etc/nginx/", "")
        edit("nginx.conf", r"/run/nginx|/var/log/nginx/\w+", "{{env MUSTER_FILES}}/nginx")
        edit("sites-enabled/default", r"listen 80 .*\n.*", "listen {{env MUSTER_ADDRESS}}:{{env MUSTER_PORT}};")
        self.muster("config", "put", "nginx", tree)
        nginx = [shutil.which("nginx"), "-e", "stderr", "-c", "$(MUSTER_FILES)/nginx.conf"]
        spec = reader(self.notes, "nginx", 2, command=[*nginx, "-g", "daemon off;"], port="auto",
                      files={".": {"template": "nginx"}}, validateFiles=[*nginx, "-t"],
                      onFileChange={"signal": "SIGHUP"}, readiness={"tcpSocket": {}, "periodSeconds": 0.1})
        self.muster("apply", "--wait", "-f", self.write("nginx.json", spec))

        def statuses():
            return [harness.request(one["address"], "GET", "/new", port=one["port"]).status
                    for one in self.cluster.instances("nginx")]
        before = self.pids("nginx")
        self.assertEqual(statuses(), [404, 404])
        edit("sites-enabled/default", r"(?m)^\tserver_name _;", "retrun 204;")
        self.assertRegex(self.muster("config", "put", "nginx", tree, "--wait", status=1),
                         r'unknown directive "retrun" in \$\(MUSTER_FILES\)/sites-enabled/default:\d+')
        for one in self.cluster.instances("nginx"):
            directory = self.cluster.nodes[one["node"]].files_dir() / str(one["instance"])
            self.assertNotIn("retrun", (directory / "sites-enabled/default").read_text())
        edit("sites-enabled/default", "retrun", "return")
        self.muster("config", "put", "nginx", tree, "--wait")
        self.wait(lambda: statuses() == [204, 204], "the corrected version")
        self.assertEqual(self.pids("nginx"), before)
