"""Tests the build's tools: batches of sources, warnings, limits on CPU time, and the steps of ./run."""
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent
# The compiler and CMake of the build, and otherwise Debian's programs.
PATH = ":".join([*(str(pathlib.Path(shutil.which(tool)).parent) for tool in ("c++", "cmake")), "/usr/bin", "/bin"])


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
        done = subprocess.run(["bash", "-c", script], cwd=self.directory, env={"PATH": PATH}, text=True,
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


class WithScripts(InDirectory):
    def setUp(self):
        super().setUp()
        self.copy("run", "debian/control", "cmake/rooms.json")
        shutil.copytree(ROOT / "scripts", self.directory / "scripts")


class Progress(WithScripts):
    def test_progress_shows_the_time_left_and_passes_failures_through(self):
        self.write({"lines": "[20/100] ok\nFAIL one\n[21/100] ok\nlast"})
        lines = self.bash("source ./run; show_progress tests <lines").splitlines()
        self.assertRegex(lines[0], r"^tests: 20 of 100, about \d+ s left$")
        self.assertEqual(lines[1:3], ["FAIL one", "last"])

    def test_skipped_tests_are_named_and_a_missing_log_is_a_failure(self):
        self.write({"log": "90% tests passed, 1 tests failed out of 10\n\t  4 - driver.ipv6 (Skipped)\n"})
        lines = self.bash("source ./run; count_ctest log", 1).splitlines()
        self.assertEqual([lines[0], lines[-1]], ["skipped: driver.ipv6", "8 passed, 1 failed, 1 skipped"])
        self.assertIn("has no summary", self.bash("source ./run; count_ctest missing", 1))

    def test_the_summaries_of_the_real_ctest_are_counted(self):
        self.write({"CTestTestfile.cmake": "add_test(good true)\nadd_test(bad false)\nadd_test(absent false)\n"
                                           "set_tests_properties(absent PROPERTIES SKIP_RETURN_CODE 1 LABELS unit)\n"})
        for options, failed in (("-E bad", 0), ("", 1)):
            lines = self.bash(f"ctest {options} >log 2>&1; source ./run; count_ctest log", failed).splitlines()
            self.assertEqual([lines[0], lines[-1]], ["skipped: absent", f"1 passed, {failed} failed, 1 skipped"])


class CpuLimit(InDirectory):
    LIMITED = f"{ROOT}/tests/cpu_limit.sh 1"

    def test_waiting_is_free_and_the_exit_status_is_kept(self):
        self.assertEqual(self.bash(f"{self.LIMITED} sh -c 'sleep 1.2; exit 3'", 3), "")

    def test_an_endless_loop_fails_even_if_a_child_runs_it(self):
        for script in ("while :; do :; done", "(while :; do :; done); (while :; do :; done); true"):
            self.assertIn("CPU LIMIT", self.bash(f"{self.LIMITED} sh -c '{script}'", 1))


class EndToEndRunner(InDirectory):
    def test_the_failures_of_all_processes_are_counted_and_repeated(self):
        output = self.bash(f"MUSTER_BINARY=/bin/false MUSTER_HELLO=/bin/false {ROOT}/tests/e2e/run.py "
                           "BadStart.test_a_missing_file_is_named test_restarts. test_used.", 1)
        self.assertRegex(output.splitlines()[-1], r"^0 passed, 7 failed, \d+ skipped$")
        self.assertIn("BadStart.test_a_missing_file_is_named\n", output.partition("\nFailures:\n")[2])

    def test_only_tests_without_a_fault_get_slow_failure_detection(self):
        self.write({"sample.py": """import unittest, detection
class Case(unittest.TestCase):
    def crash(self): self.cluster.kill_node("n1")
    def test_calm(self): self.muster("stop", "web")
    def test_fault(self): (lambda: self.crash())()
    def test_settings(self): self.configure("membership: {profile: wan}")
for names in (["calm"], ["fault"], ["settings"], ["calm", "fault"]):
    detection.choose_for(Case(f"test_{name}") for name in names)
    print(detection.settings == detection.SLOW, end=" ")
"""})
        self.assertEqual(self.bash(f"PYTHONPATH={ROOT}/tests/e2e python3 -B sample.py"), "True False False False ")


class Steps(WithScripts):
    PASSING = "step test echo 3 passed, 0 failed, 0 skipped"

    def last_lines(self, steps, status):
        output = self.bash(f"source ./run; begin_steps logs; {steps}; echo END; summary", status)
        return output.partition("END\n")[2].splitlines()

    def test_the_last_lines_name_everything_that_was_skipped(self):
        steps = ("step fleet sh -c 'echo no namespaces; exit 77'; step systemd echo 2 passed, 0 failed; "
                 r"step test printf 'skipped: one: needs root\n3 passed, 0 failed, 1 skipped\n'")
        self.assertEqual(self.last_lines(steps, 0), [
            "skipped in fleet: no namespaces", "skipped in test: one: needs root", "5 passed, 0 failed, 2 skipped"])

    def test_a_compile_error_of_the_demo_fails_the_run(self):
        steps = "step demo sh -c 'echo a.cpp:1:1: error: bad; exit 1'; " + self.PASSING
        self.assertEqual(self.last_lines(steps, 1), [
            "Failures:", "FAILED: demo (logs/demo.log)", "a.cpp:1:1: error: bad", "3 passed, 1 failed, 0 skipped"])

    def test_the_failed_tests_are_repeated_at_the_end(self):
        steps = "step test sh -c 'echo Failures:; echo test_one; echo 3 passed, 1 failed, 0 skipped; exit 1'"
        self.assertEqual(self.last_lines(steps, 1),
                         ["Failures:", "FAILED: test (logs/test.log)", "test_one", "3 passed, 1 failed, 0 skipped"])

    def test_a_function_fails_at_its_first_failed_command_and_so_does_one_in_the_background(self):
        steps = "two() { false; true; }; step two two; start_in_background false; finish_in_background other"
        self.assertEqual(self.last_lines(steps, 1)[-1], "0 passed, 2 failed, 0 skipped")


class Suites(WithScripts):
    """./run is a stub that notes its command. `b` fails without build/ok, and `c` cannot run without build/here."""

    def setUp(self):
        super().setUp()
        (self.directory / "run").rename(self.directory / "real")
        self.write({".gitignore": "build\n", "run": """#!/bin/sh
echo $1 >>build/ran
echo "$MUSTER_WERROR" >build/werror
case $1 in b) test -e build/ok ;; c) test -e build/here || { echo no root; exit 77; } ;; esac
"""})
        self.bash("git init -q; chmod +x run")

    def ran(self):
        """Returns the commands that have run since the last call."""
        return self.bash("touch build/ran; cat build/ran; rm build/ran").split()

    def three(self, command, status):
        return self.bash("source ./real; release_suites() { printf '%s\\n' 'good a' 'flaky b' 'absent c'; }; "
                         f"long_suites() {{ release_suites; }}; main {command}", status)

    def test_a_check_resumes_and_names_what_has_not_passed(self):
        self.assertIn("flaky: not run (./run b)", self.three("release-check good", 1))
        self.assertRegex(self.three("release-check", 1),
                         r"flaky: FAILED \(./run b\)\n.* absent: not run: no root \(./run c\)\n")
        self.write({"build/ok": "", "build/here": ""})
        self.assertIn("0 of 3 suites have not passed", self.three("release-check", 0))
        self.assertEqual(self.ran(), list("abcbc"))
        self.write({"changed": ""})
        self.assertIn("3 of 3 suites have not passed", self.three("release-check --list", 1))
        self.assertEqual(self.ran(), [])

    def test_the_minutes_of_each_suite_and_their_sum_are_printed(self):
        self.write({"build/release-check/good.result": "id 4200 passed\n",
                    "build/release-check/flaky.result": "id 90 FAILED\n"})
        self.assertEqual(self.three("release-check --list", 1).splitlines()[:4], [
            " 70.0 min  good: outdated: passed (./run a)", "  1.5 min  flaky: outdated: FAILED (./run b)",
            "  0.0 min  absent: not run (./run c)", " 71.5 min  in all"])

    def test_a_changed_page_repeats_only_the_suites_that_read_it(self):
        def repeated_after(name):
            self.write({name: "changed"})
            self.bash("source ./real; main release-check")
            return self.ran()
        everything = repeated_after("base/a.cpp")
        self.assertIn("test", everything)
        self.assertNotIn("test-docs", everything)  # `test all` includes those tests
        for page in ("README.md", "docs/MASTERS.md", "docs/dev/testing.md", "docs/concepts.svg"):
            self.assertEqual(repeated_after(page), ["test-docs"], page)
        for page in ("docs/recipes/redis.md", "docs/INSTALLING.md"):
            self.assertEqual(repeated_after(page), ["test-docs", "test-recipes"], page)
        for name in ("docs/openapi.yaml", "systemd/examples/web.yaml", "tests/fixtures/page.md"):
            self.assertEqual(repeated_after(name), everything, name)
        self.bash("git add .; source ./real; main release-check")
        self.assertEqual(self.ran(), [])

    def test_the_simulator_gets_new_seeds_when_the_code_changes(self):
        def seeds_after(name):
            self.write({name: "changed"})
            return self.bash("source ./real; release_suites | grep '^seeds '")
        first = seeds_after("base/a.cpp")
        self.assertEqual(seeds_after("README.md"), first)
        self.assertNotEqual(seeds_after("base/b.cpp"), first)

    def test_a_check_keeps_the_warning_setting_of_the_existing_build(self):
        self.write({"build/release/settings": "MUSTER_WERROR=ON 123 456\n"})
        self.three("release-check good", 1)
        self.assertEqual((self.directory / "build/werror").read_text(), "ON\n")

    def test_long_tests_begin_with_the_suite_that_ran_longest_ago(self):
        self.three("long-tests good flaky", 1)
        self.bash("touch -d yesterday build/long-tests/flaky.log changed")
        self.three("long-tests", 1)
        self.assertEqual(self.ran(), list("abcba"))

    def test_packages_are_made_again_only_after_a_change(self):
        def made_after(command):
            self.bash(f"""source ./real; mkdir -p build/release; touch build/release/muster; {command}
                build() {{ :; }}
                package() {{ (cd build; echo package | tee -a ran >a.deb; sha256sum a.deb >SHA256SUMS); }}
                current_packages""")
            return bool(self.ran())
        commands = ("true", "true", "touch README.md", "echo >build/release/muster", "rm build/a.deb", "true")
        self.assertEqual(list(map(made_after, commands)), [True, False, True, True, True, False])

    def test_the_tests_that_read_the_manual_are_found(self):
        found = self.bash(f"cd {ROOT}; source ./run; tests_of_pages").split()
        self.assertLessEqual({"documentation.test_readme.", "documentation.test_firewall.",
                              "replication.test_disaster."}, set(found))
        self.assertNotIn("replication.test_released.", found)


if __name__ == "__main__":
    unittest.main()
