#!/usr/bin/env python3
"""Validates the consistency of the manual, and prints one line for each problem.

- Every link leads to an existing file and heading.
- README.md or docs/reference/README.md links to every page.
- The pages that code, tests, scripts and settings refer to exist.
- The first column of a table of messages quotes muster's real messages.
- The terms that people search for occur in the guide.

commands_test.py calls problems().
"""
import json
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
ROOMS = json.loads((ROOT / "cmake/rooms.json").read_text("utf-8"))["rooms"]
NAMING = ("run", "CMakeLists.txt", "docs/openapi.yaml", "tests/**/*.py", "systemd/**/*",
          "dashboards/**/*.yml",
          *(f"{one['room']}/*.{kind}" for one in ROOMS for kind in ("h", "cpp")))  # files that refer to pages
INDEXES = ("README.md", "docs/reference/README.md")
QUOTING = ("docs/reference/messages.md", "docs/TROUBLESHOOTING.md")
TERMS = {  # for each page of the guide, the search terms that it must contain
    "docs/INSTALLING.md": ("firewall", "uninstall"),
    "docs/WORKLOADS.md": ("environment variable",),
    "docs/ROLLOUTS.md": ("rollback",),
    "docs/FAILOVER.md": ("high availability", "split brain", "virtual IP"),
    "docs/SERVICES.md": ("service discovery", "load balancer", "reverse proxy"),
    "docs/MONITORING.md": ("web UI",)}


def read(name):
    """A missing page counts as empty, so that everything it should contain is reported."""
    file = ROOT / name
    return file.read_text(encoding="utf-8") if file.exists() else ""


def prose(text):
    """Removes code blocks, in which brackets are not links and # does not start a heading."""
    return re.sub(r"^```[\s\S]*?^```$|^    .*$", "", text, flags=re.M)


def anchors(page):
    """Returns the anchors that GitHub generates for the headings of a page."""
    found = re.findall(r"^#+ +(.+?) *$", prose(page.read_text(encoding="utf-8")), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in found}


def links(page):
    """Yields (target as written, file, anchor) for each link within the repository."""
    for target in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(read(page)))):
        if not re.match(r"[a-z]+://", target):
            name, _, anchor = target.partition("#")
            yield target, (page.parent / name).resolve() if name else page, anchor


def link_problems():
    pages = [ROOT / "README.md", ROOT / "CHANGELOG.md", *sorted((ROOT / "docs").rglob("*.md"))]
    indexed = {file for index in INDEXES for _, file, _ in links(ROOT / index)}
    for page in pages:
        name = page.relative_to(ROOT)
        for target, file, anchor in links(page):
            if not file.exists():
                yield f"{name}: there is no {target}"
            elif anchor and anchor not in anchors(file):
                yield f"{name}: {file.name} has no heading for #{anchor}"
        if page not in indexed and page != pages[0]:
            yield f"neither {' nor '.join(INDEXES)} links {name}"
    for file in sorted(file for pattern in NAMING for file in ROOT.glob(pattern) if file.is_file()):
        if "fixtures" not in file.parts:
            for name in re.findall(r"\b(?:docs|doc/muster)/((?:\w+/)?[\w-]+\.md)", read(file)):
                if not (ROOT / "docs" / name).exists():
                    yield f"{file.relative_to(ROOT)} names docs/{name}, which is not there"


def literals():
    """Returns all of muster's string literals, with adjacent literals joined."""
    files = [file for one in ROOMS for file in sorted((ROOT / one["room"]).glob("*.*"))
             if file.suffix in (".cpp", ".h")]
    text = "\n".join(file.read_text(encoding="utf-8") for file in files)
    text = re.sub(r'"[ \t]*\n[ \t]*"', "", text)
    return "\n".join(re.findall(r'"((?:\\.|[^"\\\n])*)"', text)).replace('\\"', '"')


def quoted(page):
    """Yields the texts between backticks in the first column of the tables of messages."""
    for table in re.findall(r"^\| (?:line|message) \|.*\n\|[-| ]+\n((?:\|.*\n)+)", page, re.M | re.I):
        for row in table.splitlines():
            yield from re.findall(r"`([^`]+)`", row.split("|")[1])


def quote_problems():
    quotes = [(name, line) for name in QUOTING for line in quoted(read(name))]
    if len(quotes) < 50:
        yield f"only {len(quotes)} quoted messages were found: this test does not see them any more"
    known = literals()
    for name, line in quotes:
        for part in filter(None, (part.strip() for part in line.split("..."))):
            if part not in known:
                yield f"{name} quotes {part!r}, which muster does not say"


def problems():
    yield from link_problems()
    yield from quote_problems()
    for name, terms in TERMS.items():
        for term in terms:
            if term.lower() not in read(name).lower():  # the term must be on one line, so that grep finds it
                yield f"{name} does not say {term!r}"
    for one in ROOMS:
        row = f"| {one['room']}/ | {one['question']} |"
        if row not in read("docs/dev/architecture.md"):
            yield f"docs/dev/architecture.md lacks the room {row!r}"
    version = re.search(r'MUSTER_VERSION "(.+)"', read("base/version.h"))[1]
    if not read("debian/changelog").startswith(f"muster ({version}) "):
        yield f"debian/changelog does not begin with version {version}"


if __name__ == "__main__":
    found = list(problems())
    print("\n".join([*found, f"{len(found)} wrong in the manual"]))
    sys.exit(1 if found else 0)
