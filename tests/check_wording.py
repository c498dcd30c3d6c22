"""Finds words that the manual does not use, in the files that were added after the first release.

check_style.py calls this. docs/dev/architecture.md lists the names that these files must keep because files of
the first release use them.
"""
import itertools
import re

# Each pattern matches one whole word, in lower case. The text says what to write instead.
REPLACED = {
    r"(un|re)?(tells?|telling|tellings|told)": "notify, report, send or distinguish",
    r"(un)?heed(s|ed|ing)?": "handle",
    r"anew": "again",
    r"mend(s|ed|ing)?": "fix",
    r"(im)?patien(ce|t|tly)": "timeout",
    r"doors?": "listener",
    r"crews?": "worker pool",
    r"heralds?": "publisher",
    r"partings?": "shutdown notice",
    r"suppl(y|ies|ier|iers)": "config update, or provide",
    r"stocks?": "cache",
    r"trials?": "probation",
    r"mandates?": "leader lease",
    r"strain(s|ed)?": "pressure",
    r"doom(s|ed)?": "kill reason",
    r"seclu(de|des|ded|sion)": "mount isolation",
    r"urgency": "priority",
    r"tenures?": "lease holder",
    r"errands?": "request",
    r"timetables?": "schedule",
    r"seats?": "state",
    r"news": "update",
    r"unrest": "instability",
    r"nudg(e|es|ed|ing)": "signal",
    r"oust(s|ed|ing)?": "evict",
    r"surroundings": "context",
    r"copies": "instances",
    r"whoever": "the noun that is meant",
}
WORDS = re.compile("|".join(f"(?P<w{number}>{pattern})" for number, pattern in enumerate(REPLACED)))
ADVICE = {f"w{number}": advice for number, advice in enumerate(REPLACED.values())}
# "Copy" is also a plain word, so only its use for an instance is refused.
COPY_AS_INSTANCE = re.compile(
    r"\b(?:Placement|Instance)(?:Id)?[&*]? copy\b|"
    r"\b(?:an?|the|its|each|every|no|one|old|new|active|leased|exclusive)[ _]copy(?![a-z-]|[ _]of)|"
    r"(?:A|The|Its|Each|Every|No|One|Old|New)Copy(?![a-z]|Of)")
NAME = re.compile(r"\b[A-Za-z_]\w*")
PART = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])")
STRING = re.compile(r'//.*|"(?:\\.|[^"\\])*"')
# Benchmarks repeat a measurement in trials.
PLAIN_IN = {"tests/bench/": {"trial", "trials"}}


def advice_for(name, plain):
    for part in PART.findall(name):
        found = WORDS.fullmatch(part.lower())
        if found and part.lower() not in plain:
            return ADVICE[found.lastgroup]
    return None


def findings(path, text):
    """Yields (line number, name, reason).

    The strings of tests are skipped, because they quote the messages of older files and of stored data.
    """
    plain = {word for folder, words in PLAIN_IN.items() if path.startswith(folder) for word in words}
    if advice := advice_for(path.rsplit("/", 1)[-1], plain):
        yield 1, path, f"the file's name: write {advice}"
    lines = text.splitlines()
    opening = " ".join(itertools.takewhile(lambda line: line.startswith("// "), lines))
    if path.endswith(".h") and (not opening or "?" in opening.split(". ")[0]):
        yield 1, path, "a header starts with a statement of its job"
    for number, line in enumerate(lines, 1):
        if line.startswith("#include"):
            continue
        if path.startswith("tests/") and not line.lstrip().startswith('"""'):
            line = STRING.sub(lambda found: found[0] if found[0].startswith("//") else '""', line)
        for name in NAME.findall(line):
            if advice := advice_for(name, plain):
                yield number, name, f"`{name}`: write {advice}"
        if found := COPY_AS_INSTANCE.search(line):
            yield number, "copy", f"`{found[0]}`: write instance"
