#!/usr/bin/env python3
"""Checks that every command exists that the product and its documents name.

commands_test.py MUSTER    prints one line for each problem, and exits with 1 if there is any

Commands are found between backticks and on lines of their own in code blocks: in documents, in the product's
string literals, and in the examples of --help. A group (`muster token`) that does nothing by itself must be named
with a subcommand. Options must be in the --help of their command. An alias counts as the command it stands for.
The generated tables of docs/reference/ must be up to date. The checks of pages_test.py run from here too.
"""
import pathlib
import re
import sys

import pages_test

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.append(str(ROOT / "cmake"))
import manual  # noqa: E402
import reference  # noqa: E402

DOCUMENTS = ("README.md", "docs/**/*.md", "docs/openapi.yaml", "systemd/**/*.yaml", "dashboards/*")


def without_alias(binary, tokens):
    if tokens[:1] == ["get"]:  # a listing, or else a workload
        listing = tokens[1:2] and tokens[1] in manual.help_of(binary).subcommands()
        return tokens[1:] if listing else ["workloads", *tokens[1:]]
    for alias, meaning in manual.help_of(binary).aliases:
        words = alias.split()
        if tokens[:len(words)] == words:
            return meaning.split() + tokens[len(words):]
    return tokens


def options_of(command):
    return {name for table in command.options.values() for term, _ in table for name in term.split()[0].split(",")}


def problem_of(binary, said):
    """What is wrong with "muster WORD...", or None."""
    tokens = said.split()[1:]
    while len(tokens) > 1 and tokens[0] in ("--address", "--ca", "--token-file", "--certificate", "--key", "-o",
                                            "--output"):
        tokens = tokens[2:]
    if tokens == ["help", "all"]:
        return None
    if tokens[:1] == ["help"]:
        tokens = [*tokens[1:], "--help"]
    tokens = without_alias(binary, tokens)
    chosen = []
    while True:
        command = manual.help_of(binary, *chosen)
        name = " ".join(["muster", *chosen])
        word = tokens[0] if tokens and re.fullmatch(r"[a-z][a-z-]*", tokens[0]) else None
        if word in command.subcommands():
            chosen.append(tokens.pop(0))
        elif command.subcommands() and word:
            return f"`{name}` has no {word}"
        elif command.usage.endswith(" SUBCOMMAND") and not {"--help", "--version"} & set(tokens) \
                and tokens[:1] != ["..."]:
            return f"`{name}` needs a subcommand"
        else:
            break
    known = options_of(manual.help_of(binary)) | options_of(command)
    own = " ".join(tokens).split(" -- ")[0]  # the rest belongs to another program
    for option in re.findall(r"(?<!\S)\[?(--[a-z](?:[a-z.-]*[a-z])?|-[a-z](?!\S))", own):
        if option not in known:
            return f"`{name}` takes no {option}"
    return None


def said_in(text):
    """Each "muster ..." that is meant to be run, with its line."""
    text = reference.GENERATED.sub(lambda block: "\n" * block[0].count("\n"), text)
    text = re.sub(r"^```.*?^```", lambda block: re.sub(r"^", "    ", block[0], flags=re.M), text,
                  flags=re.M | re.S)
    for found in re.finditer(r"`(muster [^`]+)`|^ {4}(?:\$ )?(?:sudo )?(muster .+)$", text, re.M):
        yield text.count("\n", 0, found.start()) + 1, re.split(r"#|&&|;| \| ", found[1] or found[2])[0]


def literals_of(text):
    """The string literals of C++, those that follow each other as one; lines are about right."""
    joined = re.sub(r'"[ \t]*\n[ \t]*"', "", text)
    kept = []
    for line in joined.splitlines():
        code = re.sub(r"^\s*//.*", "", line)
        kept.append(" ".join(re.findall(r'"((?:\\.|[^"\\])*)"', code)))
    return "\n".join(kept)


def named_commands():
    """(where, command) for each command that a document or a message names."""
    files = [file for pattern in DOCUMENTS for file in sorted(ROOT.glob(pattern)) if file.is_file()]
    files += [file for one in pages_test.ROOMS for file in sorted((ROOT / one["room"]).glob("*"))
              if file.suffix in (".cpp", ".h")]
    for file in files:
        text = file.read_text(encoding="utf-8")
        for line, said in said_in(literals_of(text) if file.suffix in (".cpp", ".h") else text):
            yield f"{file.relative_to(ROOT)}, near line {line}", said


def problems(binary):
    named = list(named_commands())
    if len(named) < 50:
        yield f"only {len(named)} commands were found: this test does not see them any more"
    for command in manual.walk(binary):
        if command.words:
            name = " ".join(["muster", *command.words])
            named.append((f"the example of `{name}`", command.example))
            if not f"{command.example} ".startswith(f"{name} "):
                yield f"`{name} --help` has no example of that command"
    for where, said in named:
        if problem := problem_of(binary, said):
            yield f"{where}: {problem}: {said}"
    try:
        for page in reference.outdated(binary):
            yield f"{page.relative_to(ROOT)} is out of date: run ./run reference"
    except reference.Incomplete as problem:
        yield str(problem)


if __name__ == "__main__":
    wrong = [*problems(str(pathlib.Path(sys.argv[1]).resolve())), *pages_test.problems()]
    print("\n".join([*wrong, f"{len(wrong)} wrong"]))
    sys.exit(1 if wrong else 0)
