"""Applies check_wording.py and check_members.py to the tree, apart from the listed exceptions.

check_layers.py calls this.
"""
import pathlib
import sys

import check_members
import check_wording

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "cmake"))
import lint  # noqa: E402

EXCEPTIONS = "cmake/style_exceptions.txt"
MEMBERS_MAX = 25
SOURCES = (".h", ".cpp", ".py", ".ts")
# Skipped: recorded data, and the two files that must contain the refused words.
SKIPPED = ("tests/fixtures/", "tests/check_wording.py", "tests/check_style.py")


def findings(path, text, is_old):
    """Yields (line number, name, reason)."""
    if not is_old:
        yield from check_wording.findings(path, text)
    if path.endswith((".h", ".cpp")) and not path.startswith("tests/"):
        for number, name, members in check_members.classes(text):
            if members > MEMBERS_MAX:
                yield number, name, f"{name} has {members} data members, at most {MEMBERS_MAX}: split the class"


def judge(files, old, exceptions):
    """`files` maps paths to texts. An exception is "PREFIX NAME", and allows the name in paths with that prefix."""
    allowed = [tuple(line.split()) for line in exceptions]
    found, needed = [], set()
    for path, text in files.items():
        for number, name, why in findings(path, text, path in old):
            matching = {one for one in allowed if one[1] == name and path.startswith(one[0])}
            needed |= matching
            if not matching:
                found.append(f"{path}:{number}: {why}")
    return found + [f"{EXCEPTIONS}: remove this line, because nothing needs it: {' '.join(one)}"
                    for one in sorted(set(allowed) - needed)]


def breaches():
    if not lint.has_history():
        print(f"words and class sizes are not checked: that needs the history back to {lint.FIRST_RELEASE}")
        return []
    files = {path: (lint.ROOT / path).read_text("utf-8") for path in sorted(lint.files_since(None))
             if path.endswith(SOURCES) and not path.startswith(SKIPPED)}
    exceptions = lint.parse_exceptions((lint.ROOT / EXCEPTIONS).read_text("utf-8").splitlines())
    return judge(files, lint.old_files(), exceptions) + [
        f"{EXCEPTIONS}: the list may only shrink, so fix this instead: {one}"
        for one in sorted(lint.added_exceptions(exceptions, EXCEPTIONS))]


def class_with(members):
    return ("class Big {\n public:\n  void reset() { other_ = 0; }\n  struct Inner {\n    int inner_;\n  };\n" +
            "".join(f"  std::function<void(int)> member{number}_{{}};  // a {{\n" for number in range(members)) + "};")


# (path, text, exceptions, what the result must contain or None). Only the files named old.* count as files of the first
# release, whose wording is not checked.
CASES = [
    ("base/a.cpp", "int herald_;", [], "write publisher"),
    ("base/a.cpp", "void TellPeer();", [], "write notify"),
    ("base/a.cpp", "// Starts anew.", [], "write again"),
    ("base/a.cpp", 'say("on trial");', [], "write probation"),
    ("base/a.cpp", "for (const Placement& copy : all) {}", [], "write instance"),
    ("base/a.cpp", "// Stops the copy.", [], "write instance"),
    ("base/a.cpp", "// Returns a copy of the constraint, as recommended.", [], None),
    ("base/old.cpp", "int herald_;", [], None),
    ("base/crew.cpp", "int x;", [], "the file's name"),
    ("base/a.h", "// How are bytes written?\n", [], "a statement of its job"),
    ("base/a.h", "#pragma once\n", [], "a statement of its job"),
    ("base/a.h", "// Encodes bytes.\n", [], None),
    ("tests/a.py", 'expect("not told")', [], None),
    ("tests/a.py", "def test_who_is_told(): pass", [], "write notify"),
    ("base/a.cpp", "found_anew();", ["base/ found_anew"], None),
    ("agent/a.cpp", "found_anew();", ["base/ found_anew"], "write again"),
    ("base/a.cpp", "int x;", ["base/ found_anew"], "nothing needs it"),
    ("base/old.h", class_with(25), [], None),
    ("base/old.h", class_with(26), [], "Big has 26 data members"),
    ("base/old.h", class_with(26), ["base/old.h Big"], None),
]


def selftest():
    """Returns the cases that failed."""
    wrong = []
    for path, text, exceptions, expected in CASES:
        found = judge({path: text}, {"base/old.cpp", "base/old.h"}, exceptions)
        if not (any(expected in line for line in found) if expected else not found):
            wrong.append(f"{path}: {text!r}: expected {expected or 'nothing'}, got {found}")
    return wrong
