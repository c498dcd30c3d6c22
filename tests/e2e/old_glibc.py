"""Tests that the tarball runs on glibc 2.34: old_glibc.py TARBALL GLIBC

`./run test-old-glibc` calls this script. GLIBC is a directory with that glibc's loader and libraries. They are
copied next to the bundled libraries, and the binary is patched to use that loader. The helpers that the agent
starts from its own binary therefore use the old glibc too.
"""
import ctypes
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import cluster as harness
from configured import OwnCase
from receiver import Receiver
from instances.test_artifacts import Artifacts, release

TARBALL, GLIBC = map(pathlib.Path, sys.argv[1:3])
PREFIX = pathlib.Path(tempfile.mkdtemp(prefix="muster-glibc-")) / "files"
BINARY, LIBRARIES = PREFIX / "bin/muster", PREFIX / "lib/muster"


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, PREFIX.parent)
    subprocess.run(["tar", "xf", TARBALL, "--strip-components=1", "-C", PREFIX.parent], check=True)
    shutil.copytree(GLIBC, LIBRARIES, dirs_exist_ok=True)
    loader, = LIBRARIES.glob("ld-linux-*")
    subprocess.run(["patchelf", "--set-interpreter", loader, BINARY], check=True)
    os.environ.update(MUSTER_BINARY=str(BINARY), MUSTER_HELLO="/bin/true")


class OldGlibc(OwnCase):
    publish, spec, printed = Artifacts.publish, Artifacts.spec, Artifacts.printed

    def test_an_agent_runs_a_workload_and_survives_an_exception(self):
        self.assertIn(b"release version 2.34", (LIBRARIES / "libc.so.6").read_bytes())
        self.server = self.enterContext(Receiver())
        self.begin(1, 0)
        agent = self.cluster.nodes["n1"].agent
        self.start(self.spec(self.publish("app.tgz", release("1"))))
        self.printed("version 1")
        # yaml-cpp throws an exception, which the agent must catch.
        self.assertRegex(str(harness.request(self.cluster.nodes["n1"].address, "POST", "/v1/workloads", b"name: [")),
                         "400.*end of sequence")
        self.assertIsNone(agent.poll())
        loaded = re.findall(r"(?m)(/\S+)/\S+\.so[.\d]*$", pathlib.Path(f"/proc/{agent.pid}/maps").read_text())
        self.assertEqual(set(loaded), {str(LIBRARIES)})

    def test_the_command_line_catches_exceptions(self):
        done = subprocess.run([BINARY, "--no-such-option"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("--no-such-option", done.stderr)

    def test_the_replacements_for_arc4random_give_random_bytes(self):
        compat, buffer = ctypes.CDLL(LIBRARIES / "libmuster-compat.so"), ctypes.create_string_buffer(1 << 16)
        compat.arc4random_buf(buffer, ctypes.c_size_t(len(buffer)))
        self.assertEqual(len(set(buffer.raw[-1 << 14:])), 256)
        self.assertGreater(len({compat.arc4random() for _ in range(100)}), 90)

    def test_packaging_refuses_a_file_that_needs_a_newer_glibc(self):
        sys.path.append(str(harness.ROOT / "packaging"))
        import glibc_versions
        self.prepare()
        source = self.write("new.c", "unsigned arc4random_uniform(unsigned); int f() { return arc4random_uniform(2); }")
        subprocess.run(["gcc", "-shared", "-fPIC", "-o", self.here / "libnew.so", source], check=True)
        self.assertEqual(glibc_versions.adapt(self.here, ["gcc"]), [])
        with self.assertRaisesRegex(SystemExit, "libnew.so needs GLIBC_2.36 arc4random_uniform"):
            glibc_versions.check(self.here)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", "OldGlibc"])
