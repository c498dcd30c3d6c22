#!/usr/bin/env python3
"""Does the manual hold together? One line for each thing that it names and that there is not.

Links lead to a file and to one of its headings; README.md links every page; pages that tests, scripts
and settings name are there; METRICS.md has each metric that muster declares, WORKLOADS.md each key that
it reads; and what TROUBLESHOOTING.md quotes in the first column of its tables are muster's own words.
commands_test.py asks for problems().
"""
import json
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
ROOMS = json.loads((ROOT / "cmake/rooms.json").read_text("utf-8"))["rooms"]
NAMING = ("run", "CMakeLists.txt", "docs/openapi.yaml", "tests/**/*.py", "systemd/*", "dashboards/**/*.yml",
          *(f"{one['room']}/*.{kind}" for one in ROOMS for kind in ("h", "cpp")))  # files that name pages


def prose(text):
    """Without blocks of code, in which brackets are no links and # begins no heading."""
    return re.sub(r"^```[\s\S]*?^```$|^    .*$", "", text, flags=re.M)


def anchors(page):
    """The headings of a page as GitHub makes anchors of them."""
    found = re.findall(r"^#+ +(.+?) *$", prose(page.read_text(encoding="utf-8")), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in found}


def broken_links(page):
    for target in re.findall(r"\]\(([^)\s]+)\)", prose(page.read_text(encoding="utf-8"))):
        if re.match(r"[a-z]+://", target):
            continue
        name, _, anchor = target.partition("#")
        file = (page.parent / name).resolve() if name else page
        if not file.exists():
            yield f"there is no {target}"
        elif anchor and anchor not in anchors(file):
            yield f"{file.name} has no heading for #{anchor}"


def literals():
    """All that muster may say: its string literals, of which those that follow each other are one."""
    files = [file for one in ROOMS for file in sorted((ROOT / one["room"]).glob("*.*"))
             if file.suffix in (".cpp", ".h")]
    text = "\n".join(file.read_text(encoding="utf-8") for file in files)
    text = re.sub(r'"[ \t]*\n[ \t]*"', "", text)
    return "\n".join(re.findall(r'"((?:\\.|[^"\\\n])*)"', text)).replace('\\"', '"')


def quoted(page):
    """What stands between backticks in the first column of tables of lines."""
    for table in re.findall(r"^\| line \|.*\n\|[-|]+\n((?:\|.*\n)+)", page, re.M):
        for row in table.splitlines():
            yield from re.findall(r"`([^`]+)`", row.split("|")[1])


def problems():
    pages = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md"))]
    for page in pages:
        for problem in broken_links(page):
            yield f"{page.relative_to(ROOT)}: {problem}"
    architecture = (ROOT / "docs/ARCHITECTURE.md").read_text(encoding="utf-8")
    for one in ROOMS:
        row = f"| {one['room']}/ | {one['question']} |"
        if row not in architecture:
            yield f"docs/ARCHITECTURE.md lacks the room {row!r}"
    readme = pages[0].read_text(encoding="utf-8")
    for page in pages[1:]:
        if f"(docs/{page.name}" not in readme:
            yield f"README.md does not link docs/{page.name}"
    for file in sorted(file for pattern in NAMING for file in ROOT.glob(pattern) if file.is_file()):
        if "fixtures" in file.parts:
            continue
        for name in re.findall(r"\b(?:docs|doc/muster)/(\w+\.md)", file.read_text(encoding="utf-8")):
            if not (ROOT / "docs" / name).exists():
                yield f"{file.relative_to(ROOT)} names docs/{name}, which is not there"
    version = re.search(r'MUSTER_VERSION "(.+)"', (ROOT / "base/version.h").read_text(encoding="utf-8"))[1]
    if not (ROOT / "debian/changelog").read_text(encoding="utf-8").startswith(f"muster ({version}) "):
        yield f"debian/changelog does not begin with version {version}"
    metrics = (ROOT / "docs/METRICS.md").read_text(encoding="utf-8")
    declared = (ROOT / "collector/exposition/declarations.cpp").read_text(encoding="utf-8")
    for name in re.findall(r'"(muster_\w+)"', declared):
        if not re.search(rf"`{name}\b", metrics):
            yield f"docs/METRICS.md does not have {name}"
    keys = (ROOT / "docs/WORKLOADS.md").read_text(encoding="utf-8")
    keys = keys.split("\n## Every key\n")[1].split("\n## ")[0]
    rows = (ROOT / "workloads/spec/workload_keys.h").read_text(encoding="utf-8")
    reader = (ROOT / "workloads/spec/yaml_workload.cpp").read_text(encoding="utf-8")
    example = (ROOT / "systemd/examples/web.yaml").read_text(encoding="utf-8")
    for name in sorted({*re.findall(r'\b(?:keys|in)\.\w+\("(\w+)"', rows), *re.findall(r'\bkey\("(\w+)"\)', reader)}):
        for page, text in (("docs/WORKLOADS.md", keys), ("systemd/examples/web.yaml", example)):
            if not re.search(rf"\b{name}\b", text):
                yield f"{page} does not have the key {name}"
    reference = (ROOT / "docs/REFERENCE.md").read_text(encoding="utf-8")
    events = reference.split("\n## Events\n")[1].split("\n## ")[0]
    messages = (ROOT / "base/model/event_messages.cpp").read_text(encoding="utf-8")
    for kind in sorted(set(re.findall(r'^ *\{"([a-z-]+)[".]', messages, re.M)) - {"committed"}):  # a decision only
        if not re.search(rf"(?<![\w-]){kind}(?![\w-])|-{kind.rpartition('-')[2]}(?![\w-])", events):
            yield f"docs/REFERENCE.md does not have the event {kind}"
    said = literals()
    for line in quoted((ROOT / "docs/TROUBLESHOOTING.md").read_text(encoding="utf-8")):
        for part in filter(None, (part.strip() for part in line.split("..."))):
            if part not in said:
                yield f"docs/TROUBLESHOOTING.md quotes {part!r}, which muster does not say"


if __name__ == "__main__":
    found = list(problems())
    print("\n".join([*found, f"{len(found)} wrong in the manual"]))
    sys.exit(1 if found else 0)
