"""Tests that the masters store versions of config sets, and refuse invalid ones."""
import json
import os
import re
import subprocess
import unittest

import cluster as harness
from configured import OwnCase, SharedCase, reader


class Versions(SharedCase):
    def ask(self, method, path, body=None, **headers):
        return harness.request(self.cluster.nodes["n4"].address, method, path, body and json.dumps(body),
                               headers={name.replace("_", "-"): value for name, value in headers.items()})

    def test_a_put_removes_files_only_with_prune_and_names_them(self):
        self.put("pages", a="1\n", b="2\n", c="3\n")
        self.assertRegex(self.put("pages", b="4\n", status=1), "would lose a, c: .*--prune")
        self.assertIn("at version 2; it no longer has a, c", self.put("pages", "--prune", b="4\n"))
        self.assertIn("b, a (removed), c (removed)", self.muster("config", "history", "pages"))

    def test_a_version_never_changes_and_equal_content_creates_no_new_version(self):
        self.assertIn("at version 1", self.put("web", "--comment", "first", "--if-version", 0, a="1\n2\n", b="same\n"))
        self.assertIn("unchanged, at version 1", self.put("web", a="1\n2\n", b="same\n"))
        self.assertIn("at version 1, not 7", self.put("web", "--if-version", 7, a="x", status=1))
        self.put("web", "--if-version", 1, a="1\n3\n", b="same\n")
        self.assertEqual(self.muster("config", "get", "web", "a", "--at", 1), "1\n2\n")
        self.assertEqual(self.muster("config", "get", "web"), "==> a <==\n1\n3\n==> b <==\nsame\n")
        self.assertEqual(self.muster("config", "diff", "web"), "--- 1/a\n+++ 2/a\n@@ -1,2 +1,2 @@\n 1\n-2\n+3\n")
        self.assertIn("at version 3", self.muster("config", "revert", "web", "--comment", "back"))
        self.assertEqual(self.muster("config", "diff", "web", 1, 3), "")
        self.assertRegex(self.muster("config", "history", "web"), r"\n1 .* a, b .* first\n2 .* a +- +-\n3 .* back\n")
        self.assertRegex(self.muster("config", "list"), r"\nweb +3 +2 ")
        self.assertEqual(len(self.kinds(self.since, "config-put")), 3)
        watching = self.enterContext(subprocess.Popen(
            [self.cluster.binary, "--address", f"{self.cluster.nodes['n1'].address}:{harness.HTTP}", "config",
             "history", "web", "--watch"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(watching.terminate)
        self.assertIn("VERSION", watching.stdout.readline())
        self.put("web", "--comment", "fourth", a="4", b="same\n")
        self.assertTrue(any("fourth" in line for line in watching.stdout))

    def test_the_version_is_the_etag_and_bytes_are_preserved(self):
        odd = b"\xef\xbb\xbfa\r\n\x00\xff"
        self.write("tree/conf.d/odd", odd)
        self.write("tree/.git/config", "left out")
        self.muster("config", "put", "web", self.here / "tree", f"other={self.write('named', '')}")
        answer = self.ask("GET", "/v1/config/web")
        self.assertEqual(answer.headers["ETag"], '"1"')
        self.assertEqual([one["name"] for one in json.loads(answer.body)["files"]], ["conf.d/odd", "other"])
        self.assertEqual(self.ask("GET", "/v1/config/web?file=conf.d/odd").body, odd)
        body = {"files": [{"name": "a", "content": "b"}]}
        self.assertEqual(self.ask("PUT", "/v1/config/web", body, If_Match='"2"').status, 412)
        self.assertEqual(self.ask("PUT", "/v1/config/web", body, If_Match='"1"').status, 409)
        self.assertEqual(self.ask("PUT", "/v1/config/web?prune", body, If_Match='"1"').status, 200)
        self.assertEqual(self.ask("DELETE", "/v1/config/web", If_Match='"1"').status, 400)
        self.assertEqual(self.ask("GET", "/v1/config/web?version=9").status, 404)

    def test_ten_versions_are_kept_as_well_as_those_in_use(self):
        self.put("app", conf="good")
        self.start(reader(self.notes, replicas=1, readiness={
            "exec": {"command": ["/bin/grep", "-q", "good", "$(MUSTER_FILES)/conf"]}, "periodSeconds": 0.1}))
        for number in range(12):
            self.put("app", conf=f"bad {number}")
        kept = self.cluster.get("/v1/config/app/versions")["versions"]
        self.assertEqual((kept[0]["version"], kept[0]["used_by"]), (1, ["app"]))
        self.assertEqual([one["version"] for one in kept[-10:]], list(range(4, 14)))
        self.assertIn("used by", self.muster("config", "delete", "app", status=1))
        self.assertIn("app uses app/conf", self.put("app", "--prune", other="x", status=1))

    def test_unusable_config_sets_are_refused_with_the_reason(self):
        self.assertIn("at most 4 MiB", self.put("web", t=b"x" * ((4 << 20) + 1), status=78))
        large = b"x" * 3_000_000
        self.assertIn("at most 8 MiB", self.put("web", a=large, b=large, c=large, status=78))
        self.assertIn("at most 512 KiB", self.put("agents", a=large, status=78))
        for name in ("../a", "/etc/passwd", "a/../../b", "a//b"):
            answer = self.ask("PUT", "/v1/config/web", {"files": [{"name": name, "content": ""}]})
            self.assertEqual(answer.status, 400, name)
        self.assertEqual(self.cluster.get("/v1/config")["sets"], [])
        # A template of another tool is an ordinary file, until a workload uses it as a muster template.
        self.put("app", conf='{{ range service "web" }}')
        spec = self.write("app.yaml", reader(self.notes))
        self.assertIn("app/conf:1: ", self.run_muster("apply", "-f", spec).stderr)
        self.put("app", conf="{{#service app}}{{port}}{{/service app}}")
        self.write("app.yaml", reader(self.notes, port="auto"))
        self.assertIn("each restart would ask for more", self.muster("apply", "-f", spec, status=1))

    def test_a_flawed_template_is_refused_with_its_position_once_a_workload_uses_it(self):
        self.assertIn("conf:1: ", self.run_muster("config", "put", "app", self.write("conf", "{{key a}}{{b}}")).stderr)
        self.put("app", conf="good")
        self.start(reader(self.notes, replicas=1))
        for text, complaint in (("a\n{{#service web}}\n", r"conf:2: \"service web\" is never closed"),
                                ("{{key a}}\n\n{{kye b}}", r"conf:3: \"kye b\" is not known"),
                                ("{{key a}}{{port}}", r"conf:1: \"port\" stands only within"),
                                ("{{#key a}}" * 5000 + "{{/key a}}" * 5000, "nested beyond 16 levels")):
            self.assertRegex(self.put("app", conf=text, status=78), complaint)
        self.assertEqual(self.cluster.get("/v1/config/app")["version"], 2)


class SingleNode(OwnCase):
    def test_the_total_limit_is_64_mib_and_equal_contents_count_once(self):
        self.begin(1, 0)
        half = os.urandom(512 * 1024)
        for number in range(3):
            self.put(f"same{number}", a=half, b=half)
        for number in range(63):
            self.put(f"set{number}", a=os.urandom(len(half)), b=os.urandom(len(half)))
        self.assertIn("64 MiB", self.put("more", a=os.urandom(len(half)), b=os.urandom(len(half)), status=1))
        # These files total 20 MiB, which is more than a connection between agents accepts at once.
        files = {f"f{n}{part}": {"config": f"set{n}/{part}"} for n in range(20) for part in "ab"}
        self.start(reader(self.notes, replicas=1, command=["/bin/sleep", "600"], files=files))
        self.assertEqual(len(list(self.directories()["n1"].iterdir())), 40)
        self.muster("config", "delete", "set62")
        self.put("more", a=os.urandom(len(half)))

    def test_the_commands_of_the_manual_work(self):
        self.begin(1, 0)
        page = (harness.ROOT / "docs/CONFIGURATION.md").read_text()
        for name, text in re.findall(r"(?m)^    # (\S+\.\w+)\n((?:    (?![$#] ).*\n)+)", page):
            self.write(name, re.sub(r"(?m)^    ", "", text))
        (self.here / "muster").symlink_to(self.cluster.binary)
        environment = {"PATH": f"{self.here}:/usr/bin:/bin",
                       "MUSTER_HTTP_ADDRESS": f"{self.cluster.nodes['n1'].address}:{harness.HTTP}"}
        commands = re.findall(r"(?m)^    \$ (.*)$", page.replace(" dev", " n1"))
        self.assertGreater(len(commands), 15)
        for command in commands:
            done = subprocess.run(["/bin/sh", "-c", command], cwd=self.here, env=environment, capture_output=True,
                                  text=True, timeout=30, check=False)
            self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout}{done.stderr}")


if __name__ == "__main__":
    unittest.main()
