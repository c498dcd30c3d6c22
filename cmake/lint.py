#!/usr/bin/env python3
"""Runs the linters on the files that they apply to. `./run check` calls it.

  lint.py scripts                                 flake8, mypy and shellcheck
  lint.py sources BUILD [REVISION | all [FOLDER]] clang-tidy, and a check that each file compiles alone
  lint.py sources BUILD --record                  the same, and if it passes, moves LAST_CHECKED to HEAD

`sources` covers the C++ files of the product and the tests that differ from REVISION, by default LAST_CHECKED, in more
than the paths of moved files. BUILD is a configured build directory that compiles each source separately. Files that
existed in the first release, under any name, get only the compiler's warnings. BUILD remembers what has passed,
so a second run repeats only what has failed or changed.
"""
from __future__ import annotations

import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass, replace

import batches

ROOT = batches.ROOT
FIRST_RELEASE = "2e9f99a"
LAST_CHECKED = "cmake/lint_checked.txt"  # its last line is a commit; by default, only later changes are linted
EXCEPTIONS = "cmake/lint_exceptions.txt"
NO_HISTORY = 77  # the exit status that .ci/run reports as skipped
CORES = len(os.sched_getaffinity(0))
CPP_PATH = re.compile(r"[\w/]+\.(?:h|cpp)\b")
FINDING = re.compile(r"^(/.+?):(\d+):\d+: (?:error|warning): (.*?) \[([\w.,-]+)\]$", re.MULTILINE)
# clang-tidy refuses to run unless one of its own checks is enabled.
WARNINGS_ONLY = "--checks=-*,clang-diagnostic-*,misc-unused-alias-decls"
# GoogleTest's macros branch at every assertion, which exhausts the analyzer. Tests run under sanitizers instead.
FOR_TESTS = "--checks=-clang-analyzer-*"
# Asio 1.22 does not detect coroutines when clang is used with libstdc++.
CLANG_FLAGS = ("-DASIO_HAS_CO_AWAIT", "-DASIO_HAS_STD_COROUTINE", "-Wno-unknown-warning-option",
               "-Wno-unused-command-line-argument", "-Wno-error")  # an error would stop the analyzer
# Analyzing one source with the static analyzer at full depth takes about a minute, so only the most recently changed
# sources get that. The others get the same checks in batches, at a tenth of the depth.
LATEST_SOURCES = 5
BATCH_DEPTH = ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=22500")


def git(*arguments: str) -> list[str]:
    return subprocess.run(["git", "-c", "core.quotePath=false", *arguments], cwd=ROOT, check=True, text=True,
                          stdout=subprocess.PIPE).stdout.splitlines()


def is_commit(revision: str) -> bool:
    return subprocess.run(["git", "cat-file", "-e", f"{revision}^{{commit}}"], cwd=ROOT, capture_output=True,
                          check=False).returncode == 0


def has_history() -> bool:
    """False in an unpacked archive, and in a shallow clone that does not reach back to the first release."""
    return (ROOT / ".git").exists() and (git("rev-parse", "--is-shallow-repository") == ["false"]
                                         or is_commit(FIRST_RELEASE))


def files_since(revision: str | None) -> set[str]:
    """The files that differ from a revision, committed or not. All files for None."""
    known = git("diff", "--name-only", revision, "--") if revision else git("ls-files")
    return {name for name in known + git("ls-files", "--others", "--exclude-standard") if (ROOT / name).is_file()}


@functools.cache
def current_names(revision: str) -> dict[str, str]:
    """Maps each file of a revision to its current name. Deleted files are left out."""
    origins = {name: name for name in git("ls-tree", "-r", "--name-only", revision)}
    moves = ("-M", "-l0", "--name-status", "--diff-filter=RD")
    for line in git("log", "--reverse", "--format=", *moves, f"{revision}..") + git("diff", *moves, "HEAD"):
        _, before, *after = line.split("\t")
        if origin := origins.pop(before, None):
            origins.update(dict.fromkeys(after, origin))
    return {origin: name for name, origin in origins.items()}


def old_files() -> set[str]:
    """The current names of the files that existed in the first release."""
    return set(current_names(FIRST_RELEASE).values())


def lines_at(revision: str, name: str) -> list[str]:
    """The lines of a file in a revision, with the current names of the C++ files that they mention."""
    names = current_names(revision)
    return [CPP_PATH.sub(lambda path: names.get(path[0], path[0]), line) for line in git("show", f"{revision}:{name}")]


def edited_since(revision: str, files: set[str]) -> set[str]:
    """Leaves out the files that have only followed a move: in their own name, and in the paths that they mention."""
    origins = {name: origin for origin, name in current_names(revision).items()}

    def in_order(lines: list[str]) -> list[str]:  # clang-format sorts includes by their paths
        return sorted(lines, key=lambda line: line if line.startswith("#include") else "")

    return {name for name in files if name not in origins
            or in_order(lines_at(revision, origins[name])) != in_order(batches.text_of(name).splitlines())}


def succeeds(*command: str) -> bool:
    return subprocess.run(command, cwd=ROOT, check=False).returncode == 0


def lint_scripts() -> bool:
    """Runs the linters for Python and shell scripts. Tests need no type annotations."""
    new = sorted(files_since(None) - old_files())
    python = [name for name in new if name.endswith(".py")]
    commands = ((("flake8", "--max-line-length", "120"), python),
                (("mypy", "--strict", "--follow-imports=silent", "--cache-dir=/dev/null"),
                 [name for name in python if not name.startswith("tests/")]),
                (("shellcheck",), [name for name in new if name.endswith(".sh")]))
    return all([succeeds(*command, *files) for command, files in commands if files])


# --- exceptions ---

def parse_exceptions(lines: Iterable[str]) -> set[str]:
    return {line for line in lines if line and not line.startswith("#")}


def added_exceptions(exceptions: set[str], path: str = EXCEPTIONS) -> set[str]:
    """The exceptions that an earlier version of the list did not have."""
    commits = git("log", "--format=%H", "--diff-filter=AM", "--", path)
    return {one for commit in commits for one in exceptions - parse_exceptions(lines_at(commit, path))}


# --- clang-tidy ---

@dataclass(frozen=True)
class Job:
    """Files that one run of clang-tidy reads."""
    files: tuple[str, ...]
    flags: tuple[str, ...]
    old: bool
    # the headers whose findings count; some findings in a template appear only where it is used
    headers: tuple[str, ...]


@dataclass(frozen=True)
class Finding:
    key: str  # the form used in the list of exceptions, without a line number
    text: str


def compile_flags(build: pathlib.Path) -> dict[str, tuple[str, ...]]:
    """The flags of each source. The product's own target takes precedence over a test that compiles it again."""
    flags: dict[str, tuple[str, ...]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        words = shlex.split(entry["command"])
        first = next(at for at, word in enumerate(words) if word.startswith("-"))
        flags.setdefault(os.path.relpath(entry["file"], ROOT), tuple(words[first:words.index("-o")]))
    return flags


def flags_of(name: str, flags: dict[str, tuple[str, ...]]) -> tuple[str, ...]:
    """A header has no flags of its own. One of the tests gets those of a test in its folder, for their definitions."""
    if name in flags:
        return flags[name]
    folder = os.path.dirname(name) + "/"
    return flags[next((one for one in flags if name.startswith("tests/") and one.startswith(folder)), "cli/main.cpp")]


def plan_jobs(files: set[str], latest: list[str], flags: dict[str, tuple[str, ...]]) -> list[Job]:
    """Groups files into jobs. A batch costs little more than one source, because library headers dominate the time."""
    old = old_files()
    headers = tuple(sorted(name for name in files - old if name.endswith(".h")))

    def job(names: list[str], depth: tuple[str, ...]) -> Job:
        is_old = names[0] in old
        return Job(tuple(names), flags_of(names[0], flags) + depth, is_old,
                   tuple(names) if is_old else headers)

    alone = [name for name in latest if name not in old]
    groups: dict[tuple[str, tuple[str, ...], bool], list[str]] = {}
    for name in sorted(files.difference(alone)):
        folder = "" if name.endswith(".h") and not name.startswith("tests/") else name.split("/")[0]
        groups.setdefault((folder, flags_of(name, flags), name in old), []).append(name)
    parts = []
    for names in groups.values():
        sources = {name: batches.read(str(ROOT / name)) for name in names if name.endswith(".cpp")}
        together = batches.batches([one for one in sources.values() if one is not None])
        parts += [[os.path.relpath(one.name, ROOT) for one in batch] for batch in together]
        parts += [[name] for name, source in sources.items() if source is None]
        parts.append([name for name in names if name.endswith(".h")])
    return [job([name], ()) for name in alone] + [job(part, BATCH_DEPTH)
                                                  for part in sorted(parts, key=len, reverse=True) if part]


@functools.cache
def gcc_directory() -> str:
    """Where g++ is installed. By itself, clang finds only the standard library of Debian's GCC."""
    return os.path.dirname(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True))


def lines_in_unit(name: str) -> list[str]:
    """The unit lies in another folder, so a header beside the source needs its path from the root."""
    includes = iter(batches.includes_of(name))
    return re.sub(r'^#include [<"][^>"]+[>"]', lambda _: f"#include {next(includes)}", batches.text_of(name),
                  flags=re.MULTILINE).split("\n")


def run_tidy(job: Job, unit: pathlib.Path) -> tuple[list[tuple[str, Finding]], bool]:
    """Returns the findings with their files, and whether the unit compiled.

    The sources are copied into the unit, not included, because the analyzer and some checks skip included files.
    """
    owners: list[tuple[str, int]] = []  # the original file and line of each line of the unit
    lines: list[str] = []
    for name in job.files:
        own = [f'#include "{name}"'] if name.endswith(".h") else lines_in_unit(name)
        owners += [(name, number) for number in range(1, len(own) + 1)]
        lines += own
    unit.write_text("\n".join(lines), encoding="utf-8")
    headers = "|".join(re.escape(f"/{name}") for name in job.headers)
    selection = [WARNINGS_ONLY] if job.old else [FOR_TESTS] if job.files[0].startswith("tests/") else []
    command = ["clang-tidy-22", "--quiet", f"--config-file={ROOT}/.clang-tidy",
               f"--header-filter=({headers or '^'})$", *selection]
    # By default, if one source of the batch calls a function of another, the analyzer examines that function only with
    # the arguments of that call.
    every_function = ("-Xclang", "-analyzer-inlining-mode=all") if len(job.files) > 1 else ()
    flags = (*job.flags, *CLANG_FLAGS, f"--gcc-install-dir={gcc_directory()}", *every_function)
    done = subprocess.run([*command, unit, "--", *flags], text=True, capture_output=True, check=False)
    found = []
    for path, line, message, checks in FINDING.findall(done.stdout):
        name, number = owners[int(line) - 1] if path == str(unit) else (os.path.relpath(path, ROOT), int(line))
        check = checks.split(",")[0]
        found.append((name, Finding(f"{name}: {message} [{check}]", f"{name}:{number}: {message} [{check}]")))
    if done.returncode != 0 and not found:
        return [(job.files[0], Finding("", f"clang-tidy failed on {job.files[0]}: {done.stdout}{done.stderr}"))], False
    return found, "[clang-diagnostic-error]" not in done.stdout


@functools.cache
def tools() -> str:
    """Identifies what judges the files."""
    versions = [subprocess.check_output([tool, "--version"], text=True) for tool in ("g++", "clang-tidy-22")]
    return "".join([*versions, batches.text_of(".clang-tidy"), batches.text_of("cmake/lint.py")])


def mark_of_pass(build: pathlib.Path, files: Iterable[str], settings: object) -> pathlib.Path:
    """A file that exists if these files and their headers have passed with these settings, as they are now."""
    read = sorted({one for name in files for one in (name, *batches.headers_of(name))})
    digest = hashlib.sha256(repr((tools(), settings, [(name, batches.text_of(name)) for name in read])).encode())
    (build / "lint/passed").mkdir(parents=True, exist_ok=True)
    return build / "lint/passed" / digest.hexdigest()


def new_findings_of(job: Job, unit: pathlib.Path, build: pathlib.Path) -> list[Finding]:
    seen = frozenset().union(*map(batches.headers_of, job.files), job.files)
    mark = mark_of_pass(build, job.files, replace(job, headers=tuple(name for name in job.headers if name in seen)))
    findings = [] if mark.exists() else findings_of(job, unit)
    if not findings:
        mark.touch()
    return findings


def findings_of(job: Job, unit: pathlib.Path) -> list[Finding]:
    """Confirms each finding on its file alone, because in a batch a file also sees other files' private names."""
    found, compiled = run_tidy(job, unit)
    if len(job.files) > 1:
        suspects = {name for name, _ in found if name in job.files} if compiled else set(job.files)
        found = [one for one in found if compiled and one[0] not in job.files]
        found += [one for name in sorted(suspects) for one in run_tidy(replace(job, files=(name,)), unit)[0]]
    return [finding for _, finding in found]


def tidy(files: set[str], latest: list[str], build: pathlib.Path) -> bool:
    exceptions = parse_exceptions(batches.text_of(EXCEPTIONS).splitlines())
    excepted = {one.split(":")[0] for one in exceptions}
    siblings = {name.removesuffix(".h") + ".cpp" for name in files if name.endswith(".h")}
    files = files | {name for name in excepted | siblings if (ROOT / name).exists()}
    jobs = plan_jobs(files, latest, compile_flags(build))
    print(f"check: clang-tidy on {len(files)} files in {len(jobs)} batches", flush=True)
    (build / "lint").mkdir(exist_ok=True)
    units = [build / f"lint/batch_{number}.cpp" for number in range(len(jobs))]
    with concurrent.futures.ThreadPoolExecutor(CORES) as pool:
        found = pool.map(functools.partial(new_findings_of, build=build), jobs, units)
        findings = {finding for some in found for finding in some}
    problems = sorted(finding.text for finding in findings if finding.key not in exceptions)
    problems += [f"{EXCEPTIONS}: remove this line, because the finding is gone: {one}"
                 for one in sorted(exceptions - {finding.key for finding in findings})]
    problems += [f"{EXCEPTIONS}: the list may only shrink, so fix this finding: {one}"
                 for one in sorted(added_exceptions(exceptions))]
    for problem in problems:
        print(problem)
    return not problems


def compile_alone(files: list[str], build: pathlib.Path) -> bool:
    """Compiles each file separately, because batches and precompiled headers hide a missing #include."""
    flags = compile_flags(build)

    def compiles(name: str) -> bool:
        command = ["g++", *flags_of(name, flags), "-fsyntax-only"]
        command += ("-include", name, "-x", "c++", os.devnull) if name.endswith(".h") else (name,)
        mark = mark_of_pass(build, [name], command)
        if mark.exists() or succeeds(*command):
            mark.touch()
        return mark.exists()

    print(f"check: {len(files)} files compile alone", flush=True)
    with concurrent.futures.ThreadPoolExecutor(CORES) as pool:
        return all(list(pool.map(compiles, files)))


def last_checked() -> str:
    return batches.text_of(LAST_CHECKED).split()[-1]


def lint_and_record(build: pathlib.Path) -> bool:
    if files_since("HEAD"):
        sys.exit("check: --record needs a tree without uncommitted changes")
    head = git("rev-parse", "HEAD")[0]
    if not lint_sources(build, last_checked()):
        return False
    (ROOT / LAST_CHECKED).write_text(batches.text_of(LAST_CHECKED).replace(last_checked(), head), encoding="utf-8")
    print(f"check: {LAST_CHECKED} now names {head[:8]}; commit it")
    return True


def lint_sources(build: pathlib.Path, revision: str, folder: str | None = None) -> bool:
    if revision != "all" and not is_commit(revision):
        sys.exit(f"check: '{revision}' is not a commit of this clone")
    folders = {room["room"].split("/")[0] for room in json.loads(batches.text_of("cmake/rooms.json"))["rooms"]}
    folders.add("tests")
    if folder is not None:
        if folder not in folders:
            sys.exit(f"check: '{folder}' is none of {', '.join(sorted(folders))}")
        folders = {folder}
    files = {name for name in files_since(None if revision == "all" else revision)
             if name.split("/")[0] in folders and name.endswith((".h", ".cpp"))}
    if revision != "all":
        files = edited_since(revision, files)
    changes = [*sorted(files_since("HEAD")), *git("log", "--format=", "--name-only", "-n", "1000")]
    latest = [name for name in dict.fromkeys(changes) if name in files and name.endswith(".cpp")][:LATEST_SOURCES]
    alone = [name for name in sorted(files) if name.endswith(".h") or name in latest or revision != last_checked()]
    return all([compile_alone(alone, build), tidy(files, latest, build)])


def main(arguments: list[str]) -> bool:
    if not has_history():
        print(f"the linters need the history back to {FIRST_RELEASE}: use a clone, and in a shallow one run "
              "`git fetch --unshallow`")
        sys.exit(NO_HISTORY)
    if arguments == ["scripts"]:
        return lint_scripts()
    build = pathlib.Path(arguments[1]).resolve()
    if arguments[2:] == ["--record"]:
        return lint_and_record(build)
    return lint_sources(build, *(arguments[2:] or [last_checked()]))


if __name__ == "__main__":
    sys.exit(0 if main(sys.argv[1:]) else 1)
