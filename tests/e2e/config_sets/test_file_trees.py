"""Tests that directory trees become config sets and reach instances intact, and that templates can use an instance's
variables.
"""
import base64
import json
import os
import subprocess
import unittest

import yaml

import cluster as harness
from configured import OwnCase, SharedCase, reader, variables

SLEEP = ["/bin/sleep", "600"]


def tree_of(directory):
    return {str(path.relative_to(directory)): (path.read_bytes(), path.stat().st_mode & 0o777)
            for path in directory.rglob("*") if path.is_file()}


class Trees(SharedCase):
    def only_directory(self, workload="app"):
        directory, = self.directories(workload).values()
        return directory

    def test_the_diff_shows_a_changed_mode(self):
        for mode in (0o755, 0o750):
            self.write("modes/run", "#!/bin/sh").chmod(mode)
            self.muster("config", "put", "modes", self.here / "modes")
        self.assertEqual(self.muster("config", "diff", "modes").strip(), "mode of run: 0755 -> 0750")

    def test_a_tree_arrives_intact_and_skipped_entries_are_reported(self):
        files = {".htaccess": b"deny", ".well-known/a": b"b", "conf.d/a.conf": b"a", "bin/run": b"#!/bin/sh\n",
                 "env.j2": b"{{key | upper}}", "mail.mustache": b"{{name}}", "board.json": os.urandom(4 << 20)}
        for name, content in {**files, ".git/config": b"", ".env": b"A=b"}.items():
            self.write(f"site/{name}", content).chmod(0o644)
        site = self.here / "site"
        (site / "bin/run").chmod(0o750)
        (site / "empty").mkdir()
        os.mkfifo(site / "pipe")
        for name, target in (("shared", "conf.d"), ("alias", "bin/run"), ("broken", "nowhere"), ("conf.d/up", "..")):
            (site / name).symlink_to(target)
        done = self.run_muster("config", "put", "site", site)
        self.assertEqual(done.returncode, 0, done.stderr)
        for name in (".git", ".env", "empty/", "pipe", "broken", "conf.d/up/"):
            self.assertIn(f'"{name}" is left out', done.stderr)
        self.assertIn('"shared" is a link, and is stored as a copy of "conf.d"', done.stderr)
        self.start(reader(self.notes, replicas=1, command=SLEEP, files={".": {"config": "site"}}))
        expected = {name: (content, 0o644) for name, content in {**files, "shared/a.conf": b"a"}.items()}
        expected["bin/run"] = expected["alias"] = files["bin/run"], 0o750
        self.assertEqual(tree_of(self.only_directory()), expected)

    def test_files_are_added_and_removed_in_a_directory_and_an_explicit_file_wins(self):
        def put(*names):
            paths = [f"{name}={self.write('text', '{{node name}}')}" for name in names]
            return self.run_muster("config", "put", "app", *paths, "--wait", "--prune")

        def names():
            return sorted(str(path.relative_to(directory)) for path in directory.rglob("*"))
        put("d/a", "d/old/b", "main")
        self.start(reader(self.notes, replicas=1, command=SLEEP, onFileChange="none",
                          files={"conf.d": {"config": "app/d/"}, "conf.d/a": {"template": "app/main"}}))
        directory = self.only_directory()
        self.assertEqual(names(), ["conf.d", "conf.d/a", "conf.d/old", "conf.d/old/b"])
        self.assertEqual([(directory / "conf.d" / name).read_text().startswith("{{") for name in ("a", "old/b")],
                         [False, True])
        self.assertEqual(put("d/c", "d/old", "main").returncode, 0)
        self.assertEqual(names(), ["conf.d", "conf.d/a", "conf.d/c", "conf.d/old"])
        self.assertIn("app uses app/d/", put("main").stderr)
        self.assertIn("would be a file and a directory", put("d/a/x", "main").stderr)
        self.muster("config", "put", "two", f"x={self.write('one/a', '').parent}",
                    f"y={self.write('other/a', '').parent}")
        self.assertEqual([one["name"] for one in self.cluster.get("/v1/config/two")["files"]], ["x/a", "y/a"])

    def test_old_versions_of_a_large_config_set_are_dropped(self):
        for _ in range(8):
            self.put("large", a=os.urandom(4 << 20))
        kept = self.cluster.get("/v1/config/large/versions")["versions"]
        self.assertEqual([one["version"] for one in kept], list(range(3, 9)))

    def test_many_small_files_take_little_memory(self):
        for number in range(256):
            self.write(f"many/{number}", "x")

        def peak_kib(*arguments):
            return int(subprocess.check_output([
                "/usr/bin/python3", "-c", "import resource, subprocess, sys\n"
                "subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)\n"
                "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)", self.cluster.binary, *arguments]))
        peak = peak_kib("--address", f"{self.cluster.nodes['n1'].address}:{harness.HTTP}", "config", "put", "many",
                        self.here / "many")
        self.assertLess(peak - peak_kib("version"), (50 << 10) * harness.SCALE)

    def test_a_template_and_a_command_can_use_the_instances_variables(self):
        self.put("app", conf="{{env MUSTER_PORT}} {{env MUSTER_PORT_PEER}} {{env MUSTER_INDEX}} {{env MUSTER_FILES}}",
                 peers="{{#service app}}{{index}}={{port peer}} {{/service app}}")
        self.start(reader(self.notes, replicas=2, port={"web": "auto", "peer": "auto"}, onFileChange="none",
                          command=["/bin/sh", "-c", "sleep 600; :", "$(MUSTER_PORT) $(MUSTER_INDEX) $$(MUSTER_PORT)"],
                          service={"publishNotReadyAddresses": True, "drain": "0s"},
                          files={".": {"template": "app", "allowEmpty": True}}))
        instances = {one["pid"]: one for one in self.cluster.instances("app")}
        peers = {f"{one['index']}={one['ports']['peer']}" for one in instances.values()}
        for pid, one in instances.items():
            directory = variables(pid)["MUSTER_FILES"]
            with open(f"{directory}/conf", encoding="utf-8") as conf:
                self.assertEqual(conf.read(), f"{one['port']} {one['ports']['peer']} {one['index']} {directory}")
            with open(f"/proc/{pid}/cmdline", encoding="utf-8") as command:
                self.assertEqual(command.read().split("\0")[3], f"{one['port']} {one['index']} $(MUSTER_PORT)")
        self.wait(lambda: all(set(text.split()) == peers for text in self.contents(file="peers")), "all peers")
        node = next(iter(instances.values()))["node"]
        self.assertEqual(self.muster("config", "render", "app", "--node", node).count(f"unchanged on {node}"), 2)

    def test_a_value_is_escaped_for_json_yaml_and_a_shell(self):
        value = "a\"b\\c$(MUSTER_FILES)#' d\n\t\x7f\u0085\u2028 é \U0001f600: `x`\n"
        self.secret("pw", value)
        self.put("app", json='{"pw": {{secret pw | json}}}', yaml="pw: {{secret pw | yaml}}\n",
                 shell="printf %s {{secret pw | shell}}\n", image=b"\0{{\xff")
        self.start(reader(self.notes, replicas=1, command=SLEEP, files={".": {"template": "app"}}))
        directory = self.only_directory()
        self.assertEqual((directory / "image").read_bytes(), b"\0{{\xff")
        self.assertEqual([json.loads((directory / "json").read_bytes())["pw"],
                          yaml.safe_load((directory / "yaml").read_bytes())["pw"],
                          subprocess.check_output(["/bin/sh", directory / "shell"]).decode()], [value] * 3)

    def test_several_secrets_change_in_one_revision(self):
        def pairs(version):
            return [f"{name}={self.write(name, version)}" for name in ("crt", "key")]
        self.muster("secret", "put", *pairs("1"))
        self.put("app", conf="{{secret crt}}-{{secret key}}")
        self.start(reader(self.notes, replicas=2, onFileChange={"signal": "SIGHUP"}))
        self.assertIn("revision 2", self.muster("secret", "put", *pairs("2"), "--wait"))
        body = {"secrets": [{"name": "crt", "content": "3"},
                            {"name": "key", "content_base64": base64.b64encode(b"3").decode()}]}
        address = self.cluster.nodes["n4"].address
        self.assertEqual(harness.request(address, "POST", "/v1/secrets", json.dumps(body)).status, 200)
        self.wait(lambda: len(self.noted("hup", "3-3")) == 2, "both to have the third pair")
        self.assertEqual({line[4] for line in self.noted()}, {"1-1", "2-2", "3-3"})
        body["secrets"] = [{"name": "crt", "content": "4"}, {"name": "key", "content": ""}]
        self.assertEqual(harness.request(address, "POST", "/v1/secrets", json.dumps(body)).status, 400)
        self.assertEqual({one["version"] for one in self.cluster.get("/v1/secrets")["secrets"]}, {3})
        self.assertNotIn("hunter2", self.muster("secret", "put", "key=hunter2", status=78))


class ClusterWithNoexecRunDir(harness.Cluster):
    def command(self, node):
        return ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o noexec tmpfs "$0" && exec "$@"',
                str(self.directory / "run"), *super().command(node)]


@unittest.skipUnless(os.geteuid() == 0, "mounting takes root")
class Noexec(OwnCase):
    def test_a_script_runs_although_its_file_system_is_mounted_noexec(self):
        self.prepare()
        self.cluster = self.enterContext(ClusterWithNoexecRunDir(masters=1, workers=0, label="noexec"))
        (self.cluster.directory / "run").mkdir()
        config = self.cluster.nodes["n1"].config
        config.write_text(config.read_text() + f"run_dir: {self.cluster.directory}/run\n")
        self.cluster.start().wait_whole()
        self.write("app/start", '#!/bin/sh\n[ "$1" = check ] || exec sleep 600\n').chmod(0o755)
        self.muster("config", "put", "app", self.here / "app")
        script = "$(MUSTER_FILES)/start"
        self.start(reader(self.notes, replicas=1, command=[script], files={"start": {"config": "app/start"}},
                          validateFiles=[script, "check"], readiness={"exec": {"command": [script, "check"]}}))
        self.assertEqual(self.cluster.instances("app")[0]["restarts"], 0)
