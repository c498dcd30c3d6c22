"""Reads the commands of the pages in docs/recipes/.

A page has two kinds of code blocks. A `sh` block begins with `# on MACHINES`. A `yaml` block begins with the line
`# FILE`, and is saved on the machine of the next command.
"""
import collections
import re

import cluster as harness

RECIPES = harness.ROOT / "docs/recipes"
BLOCK = re.compile(r"^```(\w*)\n(.*?)^```\n", re.DOTALL | re.MULTILINE)
COMMAND = re.compile(r"^.*<<'END'\n(?:.*\n)*?END$|^(?:.*(?:\|\||\\)\n)*.+$", re.MULTILINE)
COMMAND_IN_PROSE = re.compile(r"^ {4}.*|`(?:sudo|muster|systemctl|apt|curl|psql) [^`]*`", re.MULTILINE)

Step = collections.namedtuple("Step", "heading where command files")


def steps_of(page):
    """Returns the commands of a page, in order. Fails if the page has a command outside of a `sh` block."""
    text, steps, files = page.read_text(), [], {}
    if stray := COMMAND_IN_PROSE.findall(BLOCK.sub("", text)):
        raise harness.Failure(f"{page.name}: no test runs {stray}")
    for block in BLOCK.finditer(text):
        heading = re.findall(r"^## (.*)", text[:block.start()], re.MULTILINE)[-1]
        first, body = block[2].split("\n", 1)
        if block[1] == "yaml" and re.fullmatch(r"# \S+", first):
            files[first[2:]] = block[2]
        elif block[1] == "sh" and first.startswith("# on "):
            for command in COMMAND.findall(body):
                steps.append(Step(heading, first[5:], command, files))
                files = {}
        else:
            raise harness.Failure(f"{page.name}: a block under {heading!r} names neither a machine nor a file")
    if files:
        raise harness.Failure(f"{page.name}: no command uses {list(files)}")
    return steps
