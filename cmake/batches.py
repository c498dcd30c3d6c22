#!/usr/bin/env python3
"""Which sources can be compiled as one?

Reads a line "TARGET;SOURCE;..." for each target and prints the CMake list "TARGET=BATCH=SOURCE;...".
A source that has to stay alone is left out.

Most of the time that a compiler needs goes into headers, and sources of one batch read them once. But
what each keeps for itself in an unnamed namespace is then seen by all, so sources that would
misunderstand each other are kept apart. Names are found by the layout that clang-format gives:
whatever a namespace declares begins its line. What escapes that is an error of the compiler.
"""
from __future__ import annotations

import functools
import pathlib
import re
import sys
from dataclasses import dataclass

ROOT = pathlib.Path(__file__).resolve().parent.parent
SOURCES_MAX = 40  # each batch costs as much as ten sources, but a changed source recompiles its whole batch
WORD = r"[A-Za-z_]\w*"
TYPE = re.compile(rf"(?:struct|class|enum class|enum|union|concept)\s+({WORD})")
OTHER = re.compile(rf"[^=({{]*?\b({WORD})(?:\[[^\]]*\])*\s*(?:[=({{;]|$)")
PREFIX = re.compile(r"(?:\[\[nodiscard\]\] |inline |template <.*> )+")
NO_DECLARATION = ("template", "using", "namespace", "TEST", "INSTANTIATE", "static_assert", "}", "#")


@dataclass(frozen=True)
class Source:
    name: str
    own: frozenset[str]  # what its unnamed namespaces declare
    aliases: dict[str, str]  # by name: the whole using-declaration
    used: frozenset[str]  # what it calls, builds or reads without saying of whom
    headers: frozenset[str]  # those of its namespace that it includes, and that they include
    libraries: frozenset[str]  # whose headers come with these
    visible: frozenset[str]  # what those headers of the project declare
    folder: str
    engine: bool  # of consensus: `./run sim mutants` links another one in its place, which must replace it whole

    def hides_from(self, other: Source) -> bool:
        """Would `other` take one of these names for another thing than it does alone?"""
        if self.engine != other.engine:
            return True
        if not all(self.own.isdisjoint(names) for names in (other.own, other.used, other.aliases)):
            return True
        twice = other.visible & (self.own | self.aliases.keys())
        if twice and any(names_of(header) & twice for header in other.headers - self.headers):
            return True  # one name for two things
        return any(other.aliases.get(name, said if name not in other.used else "") != said
                   for name, said in self.aliases.items())


def declared(lines: list[str]) -> frozenset[str]:
    names = set(re.findall(r"\bk[A-Z]\w*", "".join(
        re.findall(r"^enum \w[^{]*{([^}]*)}", "\n".join(lines), re.MULTILINE))))
    for line in (PREFIX.sub("", one) for one in lines):
        if re.match(r"[A-Za-z_]", line) and not line.startswith(NO_DECLARATION):
            found = TYPE.match(line) or OTHER.match(line)
            names.update(found.groups() if found else ())
    return frozenset(names)


def unnamed(text: str) -> list[str]:
    """The lines of its unnamed namespaces."""
    return "\n".join(re.findall(r"^namespace {$(.*?)^}  // namespace$", text,
                                re.MULTILINE | re.DOTALL)).split("\n")


@functools.cache
def headers_of(name: str) -> frozenset[str]:
    """The project's headers that a file includes, and those that they include."""
    path = ROOT / name
    direct = re.findall(r'^#include "([^"]+)"', path.read_text(encoding="utf-8"),
                        re.MULTILINE) if path.exists() else []
    return frozenset(direct).union(*(headers_of(one) for one in direct))


@functools.cache
def libraries_of(name: str) -> frozenset[str]:
    """By the first word of each library's header, as in <asio/ip/tcp.hpp>; what C and C++ have is cheap."""
    path = ROOT / name
    text = path.read_text(encoding="utf-8") if path.exists() else ""
    return frozenset(re.findall(r"^#include <(\w+)[\w/]*\.hpp>", text, re.MULTILINE))


@functools.cache
def names_of(header: str) -> frozenset[str]:
    """What one of the project's headers declares."""
    path = ROOT / header
    return declared(path.read_text(encoding="utf-8").split("\n")) if path.exists() else frozenset()


def read(name: str) -> Source | None:
    """None: it has to stay alone."""
    text = pathlib.Path(name).read_text(encoding="utf-8")
    if re.search(r"^#define", text, re.MULTILINE):
        return None  # a macro reaches into whatever follows
    code = re.sub(r"//.*", "", text)
    aliases = {one[2] or one[3]: one[0] for one in re.finditer(
        rf"^using (?:([\w:]+::)({WORD})|({WORD}) =[^;]*);", code, re.MULTILINE)}
    path = pathlib.Path(name).resolve().relative_to(ROOT)
    used = re.findall(rf"(?<![\w.>:])(k[A-Z]\w*|{WORD}(?=\s*[({{<]))", code)
    known = headers_of(str(path)) | {str(path)}
    folder = path.parts[2] if path.parts[0] == "tests" else path.parts[0]  # tests/unit/agent/..., agent/...
    headers = frozenset(one for one in known if one.startswith((f"{folder}/", "tests/")))
    return Source(name, declared(unnamed(text)), aliases, frozenset(used), headers,
                  libraries=frozenset().union(*(libraries_of(one) for one in known)),
                  visible=frozenset().union(*(names_of(one) for one in headers)),
                  folder=str(path.parent), engine=path.name.startswith("raft_"))


def cost_of_joining(source: Source, batch: list[Source]) -> tuple[int, bool]:
    """The libraries that the batch would have to read as well, then whether the batch is of other folders."""
    folders = {other.folder for other in batch}
    return (len(source.libraries.difference(*(other.libraries for other in batch))),
            bool(folders) and source.folder not in folders)


def batches(sources: list[Source]) -> list[list[Source]]:
    """Those with the most opponents first; each goes where it brings the fewest new libraries."""
    apart = {one.name: {other.name for other in sources if other is not one
                        and (one.hides_from(other) or other.hides_from(one))} for one in sources}
    found: list[list[Source]] = [[] for _ in range(0, len(sources), SOURCES_MAX)]
    for one in sorted(sources, key=lambda source: (-len(apart[source.name]), source.name)):
        rooms = [batch for batch in found if len(batch) < SOURCES_MAX
                 and not any(other.name in apart[one.name] for other in batch)]
        if not rooms:
            rooms = [[]]
            found += rooms
        min(rooms, key=functools.partial(cost_of_joining, one)).append(one)
    return found


def main() -> None:
    places: list[str] = []
    for line in sys.stdin.read().splitlines():
        target, *names = line.split(";")
        sources = [source for name in names if (source := read(name)) is not None]
        places += (f"{target}={number}={one.name}" for number, batch in enumerate(batches(sources))
                   if len(batch) > 1 for one in batch)
    print(";".join(places))


if __name__ == "__main__":
    main()
