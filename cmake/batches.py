#!/usr/bin/env python3
"""Groups C++ sources into batches that compile as one unit.

    batches.py DIRECTORY

Reads a line "TARGET;SOURCE;..." for each target, writes the batches to DIRECTORY/TARGET/, and prints the CMake list
"TARGET=FILE;..." of the files to compile instead.

Most of a compiler's time goes into headers and templates, and a batch pays for them once. But its sources also see
each other's unnamed namespaces. A macro gives such a private name a unique suffix where that is safe. Sources whose
names still conflict go into different batches.

Names are found by the layout that clang-format gives: every declaration in a namespace begins its line. A conflict
that this misses is nearly always a compile error. The exception is overloading, so a private function should not have
the name of a library's function, and a source should define no private operator for a shared type.
"""
from __future__ import annotations

import functools
import pathlib
import re
import sys
from dataclasses import dataclass, replace

ROOT = pathlib.Path(__file__).resolve().parent.parent
SOURCES_MAX = 40  # each batch costs as much as ten sources, but a changed source recompiles its whole batch
WORD = r"[A-Za-z_]\w*"
TYPE = re.compile(rf"(?:struct|class|enum class|enum|union|concept)\s+({WORD})")
OTHER = re.compile(rf"[^=({{]*?\b({WORD})(?:\[[^\]]*\])*\s*(?:[=({{;]|$)")
PREFIX = re.compile(r"(?:\[\[nodiscard\]\] |inline |template <.*> )+")
NO_CODE = re.compile(r"""//.*|R"(\w*)\((?s:.*?)\)\1"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\])'""")
FOUND_BY_LIBRARIES = ("operator", "PrintTo", "to_json", "from_json", "swap", "begin", "end", "get")
NO_DECLARATION = ("template", "using", "namespace", "TEST", "INSTANTIATE", "static_assert", "}", "#")


@dataclass(frozen=True)
class Source:
    name: str
    includes: list[str]
    words: frozenset[str]  # all its identifiers
    renamable: frozenset[str]  # private names that a macro can rename without affecting anything else
    own: frozenset[str]  # the names that its unnamed namespaces declare
    aliases: dict[str, str]  # the full using-declaration, by name
    used: frozenset[str]  # the unqualified names that it calls, constructs or reads
    headers: frozenset[str]  # the headers of its own namespace that it includes, directly or indirectly
    libraries: frozenset[str]  # the libraries whose headers it includes, directly or indirectly
    visible: frozenset[str]  # the names that `headers` declare
    folder: str
    # Part of the Raft engine. `./run sim mutants` links another engine, which must replace these sources completely.
    engine: bool

    def renamed(self) -> Source:
        """The source as other sources see it after its renamable names have been made unique."""
        return replace(self, own=self.own - self.renamable, used=self.used - self.renamable,
                       aliases={name: text for name, text in self.aliases.items() if name not in self.renamable})

    def conflicts_with(self, other: Source) -> bool:
        """Whether a name of this source would change its meaning in `other` if both were in one batch."""
        if self.engine != other.engine:
            return True
        if not all(self.own.isdisjoint(names) for names in (other.own, other.used, other.aliases)):
            return True
        twice = other.visible & (self.own | self.aliases.keys())
        if twice and any(names_of(header) & twice for header in other.headers - self.headers):
            return True  # one name for two different things
        return any(other.aliases.get(name, declaration if name not in other.used else "") != declaration
                   for name, declaration in self.aliases.items())


def declared(lines: list[str]) -> frozenset[str]:
    names = set(re.findall(r"\bk[A-Z]\w*", "".join(
        re.findall(r"^enum \w[^{]*{([^}]*)}", "\n".join(lines), re.MULTILINE))))
    for line in (PREFIX.sub("", one) for one in lines if one[:1] not in " /"):
        if re.match(r"[A-Za-z_]", line) and not line.startswith(NO_DECLARATION):
            found = TYPE.match(line) or OTHER.match(line)
            names.update(found.groups() if found else ())
    return frozenset(names)


def unnamed(text: str) -> list[str]:
    """The lines in the unnamed namespaces of a source."""
    return "\n".join(re.findall(r"^namespace {$(.*?)^}  // namespace$", text,
                                re.MULTILINE | re.DOTALL)).split("\n")


@functools.cache
def text_of(name: str) -> str:
    """The text of a file. Empty for a file that the build generates."""
    path = ROOT / name
    return path.read_text(encoding="utf-8") if path.exists() else ""


def includes_of(name: str) -> list[str]:
    """The includes of a file, as <library> or "path". A header in the same folder gets its path from the root."""
    folder = pathlib.Path(name).parent
    return [f'"{folder / one[1:-1]}"' if one[0] == '"' and "/" not in one and text_of(str(folder / one[1:-1])) else one
            for one in re.findall(r'\n#include ([<"][^>"]+[>"])', "\n" + text_of(name))]


@functools.cache
def headers_of(name: str) -> frozenset[str]:
    """The project's headers that a file includes, directly or indirectly."""
    direct = [one[1:-1] for one in includes_of(name) if one[0] == '"']
    return frozenset(direct).union(*(headers_of(one) for one in direct))


@functools.cache
def libraries_of(name: str) -> frozenset[str]:
    """The libraries that a file includes, such as asio for <asio/ip/tcp.hpp>. Standard headers are cheap, and are
    ignored.
    """
    return frozenset(re.findall(r"#include <(\w+)[\w/]*\.hpp>", text_of(name)))


@functools.cache
def names_of(header: str) -> frozenset[str]:
    """The names that one of the project's headers declares."""
    return declared(text_of(header).split("\n"))


def identifiers(text: str) -> frozenset[str]:
    return frozenset(re.findall(WORD, NO_CODE.sub(" ", text)))


@functools.cache
def words_of(header: str) -> frozenset[str]:
    return identifiers(text_of(header))


def renamable(names: frozenset[str], text: str, headers: frozenset[str]) -> frozenset[str]:
    """The private names whose every occurrence in the source refers to the source's own declaration."""
    code = NO_CODE.sub(" ", text)
    members = re.findall(rf"(?:\.|->|::)\s*({WORD})", code)
    test_names = re.findall(rf"^(?:TEST|INSTANTIATE)\w*\(\s*({WORD}),\s*({WORD})", code, re.MULTILINE)
    return names.difference(members, FOUND_BY_LIBRARIES, *test_names, *(words_of(one) for one in headers))


def read(name: str) -> Source | None:
    """Analyzes a source. Returns None if the source must be compiled alone."""
    path = pathlib.Path(name).resolve().relative_to(ROOT)
    text = text_of(str(path))
    if re.search(r"^#define", text, re.MULTILINE):
        return None  # a macro would affect the sources that follow
    code = NO_CODE.sub(lambda found: "" if found[0].startswith("//") else found[0], text)
    aliases = {one[2] or one[3]: one[0] for one in re.finditer(
        rf"^using (?:([\w:]+::)({WORD})|({WORD}) =[^;]*);", code, re.MULTILINE)}
    used = re.findall(rf"(?<![\w.>:])(k[A-Z]\w*|{WORD}\b(?=\s*[({{<]))", code)
    known = headers_of(str(path)) | {str(path)}
    folder = path.parts[2] if path.parts[0] == "tests" else path.parts[0]  # tests/unit/agent/..., agent/...
    headers = frozenset(one for one in known if one.startswith((f"{folder}/", "tests/")))
    own = declared(unnamed(text) + re.findall(r"\n(static .*)", code))
    return Source(name, includes_of(str(path)), identifiers(text),
                  renamable(own.union(aliases), text, headers_of(str(path))), own, aliases, frozenset(used), headers,
                  libraries=frozenset().union(*(libraries_of(one) for one in known)),
                  visible=frozenset().union(*(names_of(one) for one in headers)),
                  folder=str(path.parent), engine=path.name.startswith("raft_"))


def cost_of_joining(source: Source, batch: list[Source]) -> tuple[int, bool]:
    """A sort key: the number of libraries that the source adds to the batch, then whether it adds a new folder."""
    folders = {other.folder for other in batch}
    return (len(source.libraries.difference(*(other.libraries for other in batch))),
            bool(folders) and source.folder not in folders)


def batches(sources: list[Source]) -> list[list[Source]]:
    """Places the sources with the most conflicts first. Each joins the batch to which it adds the fewest libraries."""
    conflicts = {one.name: {other.name for other in sources if other is not one
                            and (one.conflicts_with(other) or other.conflicts_with(one))} for one in sources}
    found: list[list[Source]] = [[] for _ in range(0, len(sources), SOURCES_MAX)]
    for one in sorted(sources, key=lambda source: (-len(conflicts[source.name]), source.name)):
        candidates = [batch for batch in found if len(batch) < SOURCES_MAX
                      and not any(other.name in conflicts[one.name] for other in batch)]
        if not candidates:
            candidates = [[]]
            found += candidates
        min(candidates, key=functools.partial(cost_of_joining, one)).append(one)
    return found


def batch_text(batch: list[Source]) -> str:
    """Includes each source between the macros that rename its private names."""
    lines = []
    in_headers = frozenset().union(*(words_of(header) for one in batch for header in one.headers))
    for number, source in enumerate(sorted(batch, key=lambda one: one.name)):
        taken = in_headers.union(*(other.words for other in batch if other is not source))
        names = sorted(source.renamable & taken)
        if names:  # include its headers first, so that the macros do not affect them
            lines += [f"#include {one}" for one in source.includes]
        lines += [f"#define {name} {name}_in_{number}" for name in names]
        # The path is relative, so that the batch's text is the same in every clone.
        lines.append(f'#include "{pathlib.Path(source.name).resolve().relative_to(ROOT)}"')
        lines += [f"#undef {name}" for name in names]
    return "\n".join([*lines, ""])


def write_batches(names: list[str], directory: pathlib.Path) -> list[str]:
    """Returns the files to compile. An unchanged batch keeps its time stamp."""
    sources = {name: read(name) for name in names}
    files = [name for name, source in sources.items() if source is None]
    directory.mkdir(parents=True, exist_ok=True)
    for number, batch in enumerate(batches([one.renamed() for one in sources.values() if one is not None])):
        if len(batch) < 2:
            files += [one.name for one in batch]
            continue
        file, text = directory / f"batch_{number}.cpp", batch_text(batch)
        if not file.exists() or file.read_text(encoding="utf-8") != text:
            file.write_text(text, encoding="utf-8")
        files.append(str(file))
    for file in directory.iterdir():
        if str(file) not in files:
            file.unlink()
    return files


def main() -> None:
    places: list[str] = []
    for line in sys.stdin.read().splitlines():
        target, *names = line.split(";")
        places += (f"{target}={file}" for file in write_batches(names, pathlib.Path(sys.argv[1], target)))
    print(";".join(places))


if __name__ == "__main__":
    main()
