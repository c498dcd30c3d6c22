"""Tests that an exclusive workload cannot start work that muster could not stop."""
import json
import sys
import unittest

from configured import OwnCase

ALTERNATIVE = "use `driver: podman`"


class Escapes(OwnCase):
    def setUp(self):
        self.begin(1, 1)
        self.podman = self.here / "podman"  # `podman run` runs the file `run` with a shell
        self.podman.symlink_to("/bin/sh")
        self.write("run", f"echo $MUSTER_NODE >>{self.notes}; while sleep 0.1; do :; done")
        self.write("ps", "")

    def apply(self, *command, status=0, **keys):
        spec = {"name": "only", "command": list(map(str, command)), "workingDir": str(self.here), "exclusive": True}
        return self.muster("apply", "-f", self.write("only.yaml", json.dumps(spec | keys)), status=status)

    def script(self, text):
        path = self.write("start", f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return path

    def wait_refusal(self, finding):
        return self.wait(lambda: [one for one in self.cluster.instances("only")
                                  if finding in one["why"] and ALTERNATIVE in one["why"] and not one["pid"]],
                         "the refusal")[0]

    def test_a_command_or_script_that_starts_a_container_is_refused(self):
        self.assertIn(ALTERNATIVE, self.apply(self.podman, "run", status=78))
        self.assertIn(ALTERNATIVE, self.apply("/bin/sh", "-c", f"true && {self.podman} run", status=78))
        self.apply(self.script(f"exec {self.podman} \\\n  run --rm billing"))
        self.wait_refusal("start calls podman run")
        self.assertEqual(self.notes.read_text(), "")

    def test_a_start_after_another_call_is_found_in_the_script_of_a_shell(self):
        self.apply("/bin/sh", "-e", self.script(f"{self.podman} exec db flush || true; {self.podman} run billing"))
        self.wait_refusal("start calls podman run")

    def test_a_script_is_found_through_the_path(self):
        self.script(f"{self.podman} run -d billing")
        self.apply("start", env={"PATH": f"/usr/bin:{self.here}"})
        self.wait_refusal("start calls podman run")

    def test_a_program_that_starts_a_container_is_stopped_and_not_moved(self):
        self.apply(sys.executable, self.write("start.py", "import subprocess; subprocess.run(['./podman', 'run'])"))
        stopped = self.wait_refusal("it has called podman run")
        self.wait(lambda: not self.cluster.processes("only"), "its processes to end")
        self.assertEqual([(one["instance"], one["phase"]) for one in self.cluster.instances("only")],
                         [(stopped["instance"], "done")])
        self.assertEqual(self.notes.read_text().split(), [stopped["node"]])

    def test_a_script_that_only_lists_containers_runs(self):
        self.apply(self.script(f"# podman run is not used\n{self.podman} ps && echo up && exec sleep 600"))
        self.wait(lambda: self.cluster.settled("only"), "it to run")


if __name__ == "__main__":
    unittest.main()
