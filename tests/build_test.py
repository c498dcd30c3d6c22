"""Tests the build's tools: batches of sources, warnings, the progress of ./run and the summary of .ci/run."""
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent


class InDirectory(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="muster-build-")).resolve()
        self.addCleanup(shutil.rmtree, self.directory)

    def write(self, files):
        for name, text in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text(text)

    def copy(self, *names):
        self.write({name: (ROOT / name).read_text() for name in names})

    def bash(self, script, status=0):
        done = subprocess.run(["bash", "-c", script], cwd=self.directory, env={"PATH": "/usr/bin:/bin"}, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                              timeout=300)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout


class Batches(InDirectory):
    def run_batched(self, sources):
        """Compiles the sources with a main() that prints first() and second(). Returns (units, output)."""
        self.copy("cmake/batches.py")
        self.write({**sources, "main.cpp": '#include <cstdio>\nint first();\nint second();\n'
                                           'int main() { std::printf("%d %d", first(), second()); }\n'})
        names = ";".join(str(self.directory / name) for name in sources if name.endswith(".cpp"))
        places = self.bash(f"echo 'target;{names}' | python3 -B cmake/batches.py $PWD/out").strip().split(";")
        units = [place.removeprefix("target=") for place in places]
        return len(units), self.bash(f"g++ -I. main.cpp {' '.join(units)} && ./a.out")

    def test_equal_private_names_share_a_batch_and_keep_their_meaning(self):
        source = "namespace {\nint value() { return %d; }\n}  // namespace\nint %s() { return value(); }\n"
        self.assertEqual(self.run_batched({"base/a.cpp": source % (1, "first"), "base/b.cpp": source % (2, "second")}),
                         (1, "1 2"))

    def test_a_private_overload_of_a_public_function_is_not_renamed(self):
        self.assertEqual(self.run_batched({
            "base/a.h": "#pragma once\ninline int value(int) { return 1; }\n",
            "base/a.cpp": '#include "base/a.h"\nnamespace {\nint value(long) { return 9; }\n}  // namespace\n'
                          "int first() { return value(0); }\n",
            "base/b.cpp": '#include "base/a.h"\nint second() { return value(0L) + 1; }\n'}), (2, "1 2"))


class Warnings(InDirectory):
    def test_warnings_are_errors_only_on_request_and_in_the_check_preset(self):
        def fatal(preset, setting):
            self.bash(f"MUSTER_WERROR={setting} cmake -S '{ROOT}' -B . --preset {preset} -DMUSTER_TESTS=OFF "
                      "-DMUSTER_BATCHES=OFF")
            commands = json.loads((self.directory / "compile_commands.json").read_text())
            return {"-Werror" in one["command"].split() for one in commands}
        self.assertEqual(fatal("release", "ON"), {True})
        self.assertEqual(fatal("release", ""), {False})
        self.assertEqual(fatal("check", ""), {True})


class Progress(InDirectory):
    def setUp(self):
        super().setUp()
        self.copy("run", "debian/control", "cmake/rooms.json")

    def test_progress_shows_the_time_left_and_passes_failures_through(self):
        self.write({"lines": "[20/100] ok\nFAIL one\n[21/100] ok\nlast"})
        lines = self.bash("source ./run; show_progress tests <lines").splitlines()
        self.assertRegex(lines[0], r"^tests: 20 of 100, about \d+ s left$")
        self.assertEqual(lines[1:3], ["FAIL one", "last"])

    def test_skipped_tests_are_named_and_a_missing_log_is_a_failure(self):
        self.write({"log": "90% tests passed, 1 tests failed out of 10\n\t  4 - driver.ipv6 (Skipped)\n"})
        output = self.bash("source ./run; passed=0 failed=0 skipped=0; count_ctest log; count_ctest missing; "
                           "echo $passed $failed $skipped")
        self.assertIn("skipped: driver.ipv6\n", output)
        self.assertTrue(output.endswith("8 2 1\n"), output)


class EndToEndRunner(InDirectory):
    def test_passes_and_failures_of_all_processes_are_counted(self):
        output = self.bash("MUSTER_BINARY=/bin/false MUSTER_HELLO=/bin/false /usr/bin/python3 -B "
                           f"{ROOT}/tests/e2e/run.py --jobs 2 --failures failures "
                           "build_test.Progress test_bad_input.", 1)
        self.assertRegex(output.splitlines()[-1], r"^2 passed, [1-9]\d* failed$")
        self.assertIn("test_bad_input.", (self.directory / "failures").read_text())


class ContinuousIntegration(InDirectory):
    PASSING = "part test echo 3 passed, 0 failed, 0 skipped"

    def last_lines(self, parts, status):
        self.copy(".ci/run", "run", "debian/control", "cmake/rooms.json")
        output = self.bash(f"source .ci/run; mkdir -p $LOGS; {parts}; echo END; summary", status)
        return output.partition("END\n")[2].splitlines()

    def test_the_last_lines_name_everything_that_was_skipped(self):
        parts = ("part promises promises; part fleet sh -c 'echo no namespaces; exit 77'; "
                 r"part test printf 'skipped: one: needs root\n3 passed, 0 failed, 1 skipped\n'")
        self.assertEqual(self.last_lines(parts, 0), [
            "skipped in promises: the data of earlier releases is not here",
            "skipped in fleet: no namespaces", "skipped in test: one: needs root",
            "3 passed, 0 failed, 1 skipped"])

    def test_a_compile_error_of_the_demo_fails_the_run(self):
        parts = "part demo sh -c 'echo a.cpp:1:1: error: bad; exit 1'; " + self.PASSING
        self.assertEqual(self.last_lines(parts, 1),
                         ["FAILED: demo", "a.cpp:1:1: error: bad", "3 passed, 1 failed, 0 skipped"])

    def test_the_failed_tests_are_repeated_at_the_end(self):
        parts = "part test sh -c 'echo Failures:; echo test_one; echo 3 passed, 1 failed, 0 skipped; exit 1'"
        self.assertEqual(self.last_lines(parts, 1), ["FAILED: test", "test_one", "3 passed, 1 failed, 0 skipped"])


if __name__ == "__main__":
    unittest.main()
