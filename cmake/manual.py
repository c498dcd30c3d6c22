#!/usr/bin/env python3
"""Generates muster's man pages from its --help and from the annotated muster.yaml.

manual.py MUSTER DIRECTORY    writes muster.1 and muster.yaml.5
"""
from __future__ import annotations

import dataclasses
import functools
import pathlib
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent
COLUMN = 30  # where descriptions begin in the output of --help
SECTION = re.compile(r"^(\w.*):\n((?:  .*\n)+)", re.M)
# A group of options in --help, with its rule for how many of them may be given.
OPTION_GROUP = re.compile(r"^\[Option Group: .*\]\n *\n  \[(.*)\]\n((?:  .*\n)+)", re.M)
SEE = ".SH SEE ALSO\n.BR muster (1),\n.BR muster.yaml (5),\n.I /usr/share/doc/muster\n"

Entries = list[tuple[str, str]]  # terms with their descriptions


@dataclasses.dataclass
class Help:
    """The --help of one command, parsed."""
    words: tuple[str, ...]
    description: str
    usage: str
    options: dict[str, Entries]  # by heading; includes the positional arguments
    groups: dict[str, Entries]  # the subcommands, by heading
    aliases: Entries
    exit_statuses: Entries
    example: str
    notes: str  # text outside the sections

    def subcommands(self) -> list[str]:
        return [name for group in self.groups.values() for name, _ in group]

    def has_own_example(self) -> bool:
        """False for a command that only groups subcommands: it shows the example of a subcommand."""
        arguments = self.example.split()[1 + len(self.words):]
        return bool(self.example) and not (arguments and arguments[0] in self.subcommands())


def output_of(binary: str, *words: str) -> str:
    return subprocess.run([binary, *words], capture_output=True, text=True, check=True, timeout=60).stdout


def entries(section: str) -> Entries:
    lines = section.splitlines()
    found: Entries = []
    for line, following in zip(lines, [*lines[1:], ""]):
        if line.startswith(" " * COLUMN):
            found[-1] = found[-1][0], f"{found[-1][1]} {line.strip()}".strip()
            continue
        term, _, description = line.strip().partition("  ")
        if not description and line[COLUMN - 1:COLUMN] == " " and not following.startswith(" " * COLUMN):
            term, description = line[:COLUMN].strip(), line[COLUMN:]
        found.append((term, description.strip()))
    return found


@functools.cache
def help_of(binary: str, *words: str) -> Help:
    description, usage, rest = output_of(binary, *((*words, "--help") if words else ("help", "all"))).split("\n", 2)
    rest = OPTION_GROUP.sub(lambda group: f"{textwrap.dedent(group[2])}{group[1].replace('following ', '')}.\n", rest)
    tables: dict[str, Entries] = {}
    example = ""
    for title, section in SECTION.findall(rest):
        if title == "Example":
            example = section.strip()
        else:
            tables.setdefault(title, []).extend(entries(section))
    aliases, exit_statuses = tables.pop("Aliases", []), tables.pop("Exit status", [])
    groups = {title: tables.pop(title) for title in list(tables) if title.endswith("commands")}
    if words:
        tables["Options"] = [entry for entry in tables["Options"] if entry[0] != "-h,--help"]
    return Help(words, description, usage.removeprefix("Usage: "), tables, groups, aliases, exit_statuses, example,
                SECTION.sub("", rest).strip())


def walk(binary: str, *words: str) -> Iterator[Help]:
    """Yields a command and all its subcommands. `muster help` has no --help, and is skipped."""
    if words != ("help",):
        command = help_of(binary, *words)
        yield command
        for name in command.subcommands():
            yield from walk(binary, *words, name)


def roff(text: str) -> str:
    """Escapes plain text for troff."""
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("`", "\\(ga").replace("'", "\\(aq")
    return re.sub(r"^\.", r"\\&.", text, flags=re.M)


def roff_list(terms: Entries) -> str:
    return "".join(f".TP\n.B {roff(term)}\n" + (f"{roff(text)}\n" if text else "") for term, text in terms)


def roff_command(command: Help) -> str:
    text = f".SS {roff(command.usage)}\n{roff(command.description)}\n"
    for title, table in command.options.items():
        text += f".PP\n{roff(title)}:\n" if title not in ("Positionals", "Options") else ""
        text += roff_list(table)
    if command.notes:
        text += f".PP\n{roff(command.notes)}\n"
    if command.has_own_example():
        text += f".PP\nExample:\n.B {roff(command.example)}\n"
    return text


def page(binary: str) -> str:
    """The body of muster.1. All commands are on one page, so that it can be searched."""
    top = help_of(binary)
    text = f".SH NAME\nmuster \\- {roff(top.description.removeprefix('muster '))}\n"
    text += f".SH SYNOPSIS\n{roff(top.usage)}\n.SH OPTIONS\n{roff_list(top.options['Options'])}"
    for title, group in top.groups.items():
        text += f".SH {roff(title.upper())}\n"
        text += "".join(roff_command(command) for name, _ in group for command in walk(binary, name))
    return text + f".SH ALIASES\n{roff_list(top.aliases)}.SH EXIT STATUS\n{roff_list(top.exit_statuses)}{SEE}"


def main(binary: str, directory: pathlib.Path) -> None:
    version = output_of(binary, "--version").strip()
    directory.mkdir(exist_ok=True)
    (directory / "muster.1").write_text(f'.TH MUSTER 1 "" "{version}" "User Commands"\n' + page(binary), "utf-8")
    example = (ROOT / "systemd/muster.yaml").read_text("utf-8")
    (directory / "muster.yaml.5").write_text(
        f'.TH MUSTER.YAML 5 "" "{version}" "File Formats"\n'
        ".SH NAME\nmuster.yaml \\- configuration of a muster agent\n"
        f".SH DESCRIPTION\n.nf\n{roff(example)}.fi\n{SEE}", "utf-8")


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
