"""Tests what the scripts of the PostgreSQL and Redis recipes do without a server."""
import os
import pathlib
import subprocess
import tempfile
import unittest

import cluster as harness

EXAMPLES = harness.ROOT / "systemd/examples"


class MemberScripts(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-member-")))

    def run_script(self, name, *words, text="", **environment):
        return subprocess.run(["/bin/sh", EXAMPLES / name, *words], input=text, env=environment, capture_output=True,
                              text=True, timeout=20 * harness.SCALE, check=False)

    def test_demote_succeeds_without_running_any_program_after_the_server_has_ended(self):
        for name in ("postgresql-member.sh", "redis-member.sh"):
            with self.subTest(name):
                empty = str(self.directory)
                environment = {"PATH": empty, "PGBIN": empty, "MUSTER_ADDRESS": "127.0.0.1", "MUSTER_PORT": "1",
                               "MUSTER_FLOATING_ADDRESS": "127.0.0.1"}
                done = self.run_script(name, "demote", MUSTER_PROCESS_ENDED="1", **environment)
                self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))
                self.assertIn("not found", self.run_script(name, "demote", **environment).stderr)

    def test_a_missing_or_weak_password_is_refused(self):
        for text in ("", "\n", "x" * 31, "ä" * 32, "x" * 32 + "\r\n"):
            with self.subTest(text=text):
                done = self.run_script("postgresql-member.sh", "init", "10.0.0.0/24", text=text,
                                       PATH=os.environ["PATH"], PGDATA=str(self.directory / "data"))
                self.assertEqual((done.returncode, done.stdout), (1, ""))
                self.assertIn("must have the password", done.stderr)
                self.assertEqual(list(self.directory.iterdir()), [])
