#!/usr/bin/env python3
"""Makes the links of the installed manual work.

doc_links.py DIRECTORY    the directory into which cmake/install.cmake has copied the manual
"""
from __future__ import annotations

import os
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
FLATTENED = ("docs", "systemd/examples", "systemd", ".")  # the files of these folders are all installed in DIRECTORY
LINK = re.compile(r"(!?\[((?:[^\[\]]|\[[^\[\]]*\])*)\])\((?!\w+:)([^)#\s]+)(#[^)\s]*)?\)")


def installed(file: pathlib.Path, directory: pathlib.Path) -> pathlib.Path | None:
    """The installed path of a file of the source tree, or None if it is not installed."""
    for name in FLATTENED:
        if file.is_relative_to(ROOT / name):
            place = directory / file.relative_to(ROOT / name)
            return place if place.exists() else None
    return None


def rewrite(page: pathlib.Path, place: pathlib.Path, directory: pathlib.Path) -> None:
    """Rewrites the links of an installed page. A link to a file that is not installed becomes plain text."""
    def moved(link: re.Match[str]) -> str:
        label, text, name, anchor = link.groups("")
        file = (page.parent / name).resolve()
        if not file.exists():  # brackets in code, or a mistake that tests/pages_test.py reports
            return link[0]
        target = installed(file, directory)
        return f"{label}({os.path.relpath(target, place.parent)}{anchor})" if target else text

    place.write_text(LINK.sub(moved, page.read_text("utf-8")), "utf-8")


def main(directory: pathlib.Path) -> None:
    for page in (*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md")):
        if place := installed(page, directory):
            if place.samefile(page):
                sys.exit(f"{place} is the source file {page} itself, and is not rewritten")
            rewrite(page, place, directory)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
