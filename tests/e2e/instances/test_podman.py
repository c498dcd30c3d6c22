"""Tests the behaviour from test_containers.py against a real podman."""
import json
import os
import pathlib
import signal
import unittest

import cluster as harness
from fake_podman import FakePodman
from real_podman import IMAGE, RealPodman

FOREVER = ["/bin/sh", "-c", "echo begin; trap 'echo end; exit 0' TERM; while :; do sleep 0.1; done"]


class Podman(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.podman = RealPodman()
        cls.addClassCleanup(cls.podman.close)
        if trouble := cls.podman.trouble():
            print(f"podman is not tried: {trouble}", flush=True)
            raise unittest.SkipTest(trouble)
        cls.cluster = harness.Cluster(masters=1, workers=1, label="podman")
        cls.addClassCleanup(cls.cluster.close)
        cls.podman.start(cls.cluster.nodes["n1"].directory / "podman.sock")
        # n2 could take over, so exclusive instances are fenced. It gets none.
        cls.addClassCleanup(FakePodman(cls.cluster.nodes["n2"].directory / "podman.sock", {}).close)
        cls.cluster.start().wait_whole(30)
        cls.cluster.muster("node", "cordon", "n2", check=True)

    def apply(self, name, **keys):
        fields = {"driver": "podman", "image": IMAGE, "command": FOREVER, "replicas": 1,
                  "restart": {"initialDelay": "60s"}, **keys}
        defaults = dict.fromkeys(("port", "readiness", "liveness", "stopGracePeriod"))
        self.cluster.apply(self.cluster.spec(name, **{**defaults, **fields}))

    def wait_phase(self, name, phase, why=""):
        def there():
            return [one for one in self.cluster.instances(name)
                    if one["phase"] == phase and why in one["why"]]
        return self.cluster.wait_for(there, f"{name} to be {phase} {why}", 60, 0.05)[0]

    def containers(self):
        return self.podman.run("ps", "--all", "--format", "{{.Names}}").stdout.decode().split()

    def test_a_container_survives_restarts_of_its_agent_and_of_podman(self):
        self.apply("web", readiness={"exec": {"command": ["/bin/sh", "-c", "test -d /bin"]},
                                     "timeoutSeconds": 10})
        pid = self.wait_phase("web", "ready")["pid"]
        self.cluster.kill_agent("n1")
        self.podman.stop()
        self.cluster.start("n1").wait_whole(30, workloads=False)
        self.assertEqual(self.wait_phase("web", "ready")["pid"], pid)
        self.podman.start()
        self.assertEqual(self.cluster.muster("delete", "web").returncode, 0)
        self.cluster.wait_for(lambda: not self.containers(), "the container to be removed", 30, 0.2)
        logs = self.cluster.nodes["n1"].data / "logs"
        self.assertIn("begin\nend\n", [one.read_text() for one in logs.glob("*.log")])

    def test_the_volume_of_an_image_outlives_a_crash(self):
        script = "test -e /kept/row || { echo >/kept/row; exit 3; }; while :; do sleep 0.1; done"
        self.apply("keeper", command=["/bin/sh", "-c", script], restart={"initialDelay": "200ms"})
        self.addCleanup(self.cluster.remove, "keeper")
        self.cluster.wait_for(lambda: any(one["restarts"] == 1 and one["phase"] == "ready"
                                          for one in self.cluster.instances("keeper")), "a restart", 60, 0.05)
        seen = self.cluster.muster("exec", "keeper", "--", "/bin/sh", "-c", "sleep 1; test -e /kept/row", timeout=60)
        self.assertEqual((seen.returncode, self.wait_phase("keeper", "ready")["restarts"]), (0, 1))

    def test_the_volume_of_an_image_passes_to_the_next_release(self):
        script = "trap exit TERM; echo -n $RELEASE >>/kept/rows; echo rows $(head /kept/rows); sleep 600 & wait"
        self.addCleanup(self.cluster.remove, "heir")
        for release, rows in (("1", "rows 1\n"), ("2", "rows 12\n")):
            self.apply("heir", command=["/bin/sh", "-c", script], env={"RELEASE": release}, update=harness.AT_ONCE)
            self.cluster.wait_for(lambda: rows in self.cluster.muster("logs", "heir").stdout, rows, 60, 0.1)

    def test_podman_knows_the_stop_grace_period_and_the_name_of_the_image(self):
        self.apply("patient", stopGracePeriod="2m")
        self.addCleanup(self.cluster.remove, "patient")
        self.wait_phase("patient", "ready")
        name, = (one for one in self.containers() if "patient" in one)
        config = json.loads(self.podman.run("inspect", name).stdout)[0]["Config"]
        self.assertEqual((config["StopTimeout"], config["Annotations"]["org.systemd.property.TimeoutStopUSec"]),
                         (120, "uint64 120000000"))
        self.assertEqual(config["Image"], IMAGE)

    def test_an_exclusive_container_is_paused_without_its_agent_and_resumed_when_the_agent_returns(self):
        self.apply("only", exclusive=True)
        self.addCleanup(self.cluster.remove, "only")
        pid = self.wait_phase("only", "ready")["pid"]
        mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
        root = next((mount[1] for mount in mounts if mount[2] == "cgroup2"), None)
        group = pathlib.Path(f"/proc/{pid}/cgroup").read_text().rpartition("0::")[2].strip()
        if not root or "libpod-" not in group:
            self.skipTest("the container has no control group of version 2")
        events = pathlib.Path(root + group, "cgroup.events")
        self.cluster.kill_agent("n1")
        self.cluster.wait_for(lambda: "frozen 1" in events.read_text(), "it to be frozen")
        self.cluster.start("n1")
        self.cluster.wait_for(lambda: "frozen 0" in events.read_text(), "it to be thawed", 20)
        self.assertEqual(self.wait_phase("only", "ready")["pid"], pid)

    def test_a_release_ends_a_container_with_a_writable_volume_before_it_starts_the_next(self):
        volume = self.cluster.directory / "volume"
        volume.mkdir()
        notes = volume / "notes"
        script = ("trap 'sleep 2; echo end $RELEASE >>/data/notes; exit' TERM; echo start $RELEASE >>/data/notes; "
                  "while :; do sleep 0.1; done")
        self.addCleanup(self.cluster.remove, "store")
        for release in "12":
            self.apply("store", command=["/bin/sh", "-c", script], volumes=[f"{volume}:/data"], port="auto",
                       env={"RELEASE": release}, stopGracePeriod="30s", update=harness.AT_ONCE)
            self.cluster.wait_for(lambda: f"start {release}" in notes.read_text(), f"release {release}", 60, 0.05)
        self.assertEqual(notes.read_text().splitlines(), ["start 1", "end 1", "start 2"])

    def test_files_are_validated_in_a_container_of_the_same_image(self):
        def put(text, *words):
            (self.cluster.directory / "checked").write_text(text)
            return self.cluster.muster("config", "put", "checked", self.cluster.directory / "checked", *words,
                                       timeout=60)
        put("exit 0")
        self.apply("checked", files={".": {"config": "checked"}}, onFileChange="none", env={"WHO": "a b"},
                   validateFiles=["/bin/sh", "$(MUSTER_FILES)/checked"])
        self.addCleanup(self.cluster.remove, "checked")
        self.wait_phase("checked", "ready")
        self.assertIn("validateFiles failed with exit 3: a b",
                      put('test -d /usr || { echo "$WHO"; exit 3; }', "--wait").stderr)

    def test_a_container_gets_its_files_and_secrets_and_is_signalled_on_a_change(self):
        def put(*words, text):
            (self.cluster.directory / "conf").write_text(text)
            self.cluster.muster(*words, self.cluster.directory / "conf").check_returncode()

        def wait_output(text):
            self.cluster.wait_for(lambda: text in self.cluster.muster("logs", "files").stdout, text, 30, 0.1)
        put("secret", "put", "db", "-f", text="s3")
        put("config", "put", "app", text="{{key a}} {{secret db}}\n")
        self.cluster.muster("kv", "put", "a", "one")
        script = ("trap 'cat $(MUSTER_FILES)/conf' HUP; trap exit TERM; echo $DSN; cat $MUSTER_FILES/conf; "
                  "echo >$MUSTER_FILES/conf; while :; do sleep 0.1; done")
        self.apply("files", command=["/bin/sh", "-c", script], user="1234", env={"DSN": {"secret": "db"}},
                   files={"conf": {"template": "app/conf"}}, onFileChange={"signal": "SIGHUP"})
        self.addCleanup(self.cluster.remove, "files")
        wait_output("s3\none s3\n")
        wait_output("Read-only file system")
        self.cluster.muster("kv", "put", "a", "two")
        wait_output("two s3\n")
        (self.cluster.directory / "binary").write_bytes(b"\xff")
        self.cluster.muster("secret", "put", "db", "-f", self.cluster.directory / "binary")
        self.wait_phase("files", "starting", "DSN must be text in UTF-8")

    def test_exec_runs_in_the_container_as_its_user(self):
        self.apply("shell", user="1234", env={"COLOUR": "blue"})
        self.addCleanup(self.cluster.remove, "shell")
        self.wait_phase("shell", "ready")
        done = self.cluster.muster("exec", "shell", "--", "/bin/sh", "-c",
                                   "/bin/busybox id -u; echo $COLOUR; test -d /kept && exit 7", timeout=60)
        self.assertEqual((done.returncode, done.stdout), (7, "1234\nblue\n"), done.stderr)
        self.assertIn("/dev/pts/", self.cluster.muster("exec", "-t", "shell", "--", "/bin/busybox", "tty",
                                                       timeout=60).stdout)

    def test_no_output_is_lost_to_the_size_limit_of_podmans_own_logs(self):
        self.apply("talks", command=["/bin/busybox", "seq", "2000"])
        self.cluster.wait_for(lambda: "\n2000\n" in self.cluster.muster("logs", "talks").stdout,
                              "its last line", 60, 0.2)

    def test_the_remaining_processes_of_a_probe_are_killed(self):
        leaves = 'test -e /tmp.left || { /bin/busybox setsid sh -c "echo \\$\\$ >/tmp.left; sleep 1000; :" & }; ' \
                 "until test -s /tmp.left; do sleep 0.1; done; read pid </tmp.left; ! test -e /proc/$pid/exe"
        self.apply("forks", readiness={"exec": {"command": ["/bin/sh", "-c", leaves]},
                                       "periodSeconds": 1, "timeoutSeconds": 20})
        self.addCleanup(self.cluster.remove, "forks")
        self.wait_phase("forks", "ready")

    def test_the_reason_of_each_exit_is_reported(self):
        self.apply("ends", command=["/bin/sh", "-c", "exit 3"])
        self.wait_phase("ends", "backoff", "exit 3")
        self.apply("killed")
        os.kill(self.wait_phase("killed", "ready")["pid"], signal.SIGKILL)
        self.wait_phase("killed", "backoff", "signal 9")
        self.apply("absent", command=["/bin/nothing"])
        self.wait_phase("absent", "refused", "no such file or directory")
        self.apply("greedy", limits={"memory": "16MiB"},
                   command=["/bin/sh", "-c", 'x=$(head -c 99999999 /dev/zero | tr "\\0" x)'])
        self.wait_phase("greedy", "backoff", "out of memory")


if __name__ == "__main__":
    unittest.main()
