"""Counts the data members of C++ classes. check_style.py calls this.

It relies on the layout that clang-format gives, and on the rule that the name of a private member ends with "_".
A plain struct is a record, whose fields are not counted.
"""
import re

CLASS = re.compile(r"^( *)(?:class|struct) ([\w:]+)[^;\n]*\{$")
MEMBER = re.compile(r"\b([a-z]\w*_)(?:\[\w*\])?\s*(?:[;{]|=[^=]|=$)")
LITERAL = re.compile(r"""//.*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""")


def classes(text):
    """Yields (line number, name, number of data members) for each class of a source."""
    lines = [LITERAL.sub("", line).rstrip() for line in text.splitlines()]
    for number, line in enumerate(lines, 1):
        opening = CLASS.match(line)
        if not opening:
            continue
        members, depth = set(), 1
        for inner in lines[number:]:
            if depth == 1 and not inner.lstrip().startswith(("static ", "using ")):
                found = MEMBER.search(inner)
                if found and "{" not in inner[:found.start()]:
                    members.add(found[1])
            depth += inner.count("{") - inner.count("}")
            if depth <= 0:
                break
        yield number, opening[2], len(members)
