"""Runs cmake/lint.py with the real clang-tidy on a small repository. `./run check` runs this file."""
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent
GOOD = "int fine() { return 1; }\n"
BAD = "int BadName() { return 1; }\n"
EXCEPTION = "base/new.cpp: invalid case style for function 'BadName' [readability-identifier-naming]\n"
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(sample CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
file(GLOB sources cli/*.cpp base/*.cpp tests/unit/*.cpp)
add_library(sample STATIC ${sources})
target_include_directories(sample PUBLIC .)
target_compile_options(sample PUBLIC -Wall -Wshadow -Werror)
"""


class Lint(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="muster-lint-")).resolve()
        self.addCleanup(shutil.rmtree, self.root)
        self.git("init", "-q")
        self.write({name: (ROOT / name).read_text()
                    for name in (".clang-tidy", ".gitignore", "cmake/lint.py", "cmake/batches.py", "cmake/rooms.json")})
        self.first = self.commit({"CMakeLists.txt": PROJECT, "cli/main.cpp": GOOD, "base/old.cpp": BAD + 9 * "//\n",
                                  "base/old.h": "#pragma once\n", "tests/unit/old_test.cpp": "int OldTest();\n"})
        self.last = self.commit({"base/released.cpp": "int OtherBadName() { return 2; }\n"})
        self.commit({"cmake/lint_checked.txt": f"# A comment.\n{self.last}\n"})

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments],
                              cwd=self.root, check=True, capture_output=True, text=True).stdout.strip()

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def commit(self, files):
        self.write(files)
        self.git("add", "-A")
        self.git("commit", "-qm", "change")
        return self.git("rev-parse", "HEAD")

    def lint(self, *arguments, passes, latest=0):
        subprocess.run(["cmake", "-G", "Ninja", "-B", "build", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON"], cwd=self.root,
                       check=True, capture_output=True)
        script = (f"import lint, sys; lint.FIRST_RELEASE = {self.first!r}; "
                  f"lint.LATEST_SOURCES = {latest}; sys.exit(not lint.main(sys.argv[1:]))")
        done = subprocess.run(["/usr/bin/python3", "-Bc", script, "sources", "../build", *arguments], text=True,
                              cwd=self.root / "cmake", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode == 0, passes, done.stdout)
        self.assertNotIn("Traceback", done.stdout)
        return done.stdout

    def test_every_commit_since_the_release_counts(self):
        self.commit({"base/new.cpp": "\n" + BAD})
        self.commit({"base/later.cpp": GOOD})
        output = self.lint(passes=False)
        self.assertIn("base/new.cpp:2: invalid case style for function 'BadName'", output)
        self.assertNotIn("OtherBadName", output)
        self.lint("HEAD~1", passes=True)
        self.assertIn("OtherBadName", self.lint("all", passes=False))
        self.lint("all", "cli", passes=True)

    def test_only_a_passing_run_is_recorded(self):
        def recorded():
            return (self.root / "cmake/lint_checked.txt").read_text().split()[-1]
        self.commit({"base/new.cpp": BAD})
        self.lint("--record", passes=False)
        self.write({"base/new.cpp": GOOD})
        self.assertIn("uncommitted", self.lint("--record", passes=False))
        self.assertEqual(recorded(), self.last)
        fixed = self.commit({})
        self.lint("--record", passes=True)
        self.assertEqual(recorded(), fixed)

    def test_the_analyzer_reads_every_source_of_a_batch(self):
        self.write({"base/a.cpp": "int pick(bool bad);\nint safe() { return pick(false); }\n",
                    "base/b.cpp": "int pick(bool bad) {\n  int* p = nullptr;\n  return bad ? *p : 0;\n}\n"})
        self.assertIn("base/b.cpp:3: Dereference of null pointer", self.lint(passes=False))

    def test_a_warning_caused_only_by_batching_is_not_reported(self):
        self.write({"base/a.cpp": "static int level;\nint first() { return level; }\n",
                    "base/b.cpp": "int second(int x) {\n  int level = x;\n  return level;\n}\n"})
        self.lint(passes=True)

    def test_a_header_without_a_source_is_linted_and_compiled_alone(self):
        self.write({"base/alone.h": "#pragma once\ninline " + BAD})
        self.assertIn("base/alone.h:2: invalid case style", self.lint(passes=False))
        self.write({"base/a.h": "#pragma once\nstruct A {};\n", "base/alone.h": "#pragma once\nA make();\n"})
        self.assertRegex(self.lint(passes=False), "alone.h:2:1: error")

    def test_a_source_may_not_borrow_an_include_from_its_batch(self):
        self.write({"base/a.h": "#pragma once\nint first();\n", "base/a.cpp": '#include "base/a.h"\n',
                    "base/b.cpp": "int second() { return first(); }\n"})
        self.assertRegex(self.lint(passes=False, latest=2), "b.cpp:1:.*error")
        self.assertRegex(self.lint("HEAD", passes=False), "b.cpp:1:.*error")

    def test_a_template_in_a_header_is_linted_where_it_is_used(self):
        self.write({"base/t.h": "#pragma once\ntemplate <class T>\ndouble half(T x) {\n  return 1.0 * (x / 2);\n}\n",
                    "base/a.cpp": GOOD, "base/b.cpp": '#include "base/t.h"\ndouble use() { return half(3); }\n'})
        self.assertIn("base/t.h:4: result of integer division", self.lint(passes=False))

    def test_a_moved_file_of_the_first_release_gets_only_compiler_warnings(self):
        self.git("mv", "base/old.cpp", "base/moved.cpp")
        self.commit({})
        self.commit({"base/moved.cpp": BAD})
        self.lint(passes=True)
        self.write({"base/moved.cpp": "void f() { int unused; }\n"})
        self.assertIn("base/moved.cpp:1: unused variable", self.lint(passes=False))

    def test_a_new_or_changed_test_is_linted_unless_the_first_release_had_it(self):
        self.commit({"tests/unit/old_test.cpp": BAD})
        self.lint(passes=True)
        self.commit({"tests/unit/new_test.cpp": BAD + '#include "fixture.h"\n',
                     "tests/unit/fixture.h": "#pragma once\nint OtherName();\n"})
        output = self.lint(passes=False)
        self.assertIn("tests/unit/new_test.cpp:1: invalid case style", output)
        self.assertIn("tests/unit/fixture.h:2: invalid case style", output)
        self.assertNotIn("not found", output)

    def test_a_file_that_has_passed_is_read_again_when_its_header_changes(self):
        self.write({"base/a.h": "#pragma once\nusing Count = double;\n",
                    "base/a.cpp": '#include "base/a.h"\ndouble half(Count x) { return 1.0 * (x / 2); }\n'})
        self.lint(passes=True)
        self.write({"base/a.h": "#pragma once\nusing Count = int;\n"})
        self.assertIn("base/a.cpp:2: result of integer division", self.lint(passes=False))

    def test_a_move_is_no_change_but_an_edit_beside_it_is(self):
        includes = '#include "base/a.h"\n#include "base/old.h"\n'
        before = self.commit({"base/a.h": "#pragma once\nint first();\n", "base/new.cpp": includes + BAD + 20 * "//\n",
                              "base/kept.cpp": "int KeptName();\n", "cmake/lint_exceptions.txt":
                              EXCEPTION.replace("new", "kept").replace("BadName", "KeptName")})
        for name in ("a.h", "new.cpp", "kept.cpp"):
            self.git("mv", f"base/{name}", "cli")
        includes = '#include "base/old.h"\n#include "cli/a.h"\n'
        self.commit({"cli/new.cpp": includes + BAD + 20 * "//\n", "cmake/lint_exceptions.txt":
                     EXCEPTION.replace("base/new", "cli/kept").replace("BadName", "KeptName")})
        self.lint(before, passes=True)
        self.write({"cli/new.cpp": includes + BAD + 20 * "//\n" + GOOD})
        self.assertIn("cli/new.cpp:3: invalid case style", self.lint(before, passes=False))

    def test_the_list_of_exceptions_may_only_shrink(self):
        self.commit({"base/new.cpp": BAD, "cmake/lint_exceptions.txt": EXCEPTION})
        self.lint(passes=True)
        self.commit({"base/new.cpp": GOOD})
        self.assertIn("the finding is gone", self.lint(passes=False))
        self.commit({"cmake/lint_exceptions.txt": "# none\n"})
        self.commit({"base/new.cpp": BAD, "cmake/lint_exceptions.txt": EXCEPTION})
        self.assertIn("may only shrink", self.lint(passes=False))

    def test_a_clone_without_history_fails_and_says_why(self):
        shutil.rmtree(self.root / ".git")
        self.assertIn("git fetch --unshallow", self.lint(passes=False))


if __name__ == "__main__":
    unittest.main()
