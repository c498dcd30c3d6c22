"""Records which features of muster a test run uses, and lists the features that exist.

After watch(), each process that this process starts and each request that it sends is recorded. Only successes
count: a command that exited with 0, an agent that ran until it was stopped, a successful request, and a file that
such a command accepted. An alert counts when a receiver accepted it.

The existing features come from muster itself: `--help` of each command, the valid keys that it lists when it
refuses a key, docs/openapi.yaml, and the alerts in alerting/.
"""
import collections
import functools
import http.client
import json
import pathlib
import re
import shlex
import subprocess
import sys

import yaml

import cluster as harness
from receiver import Receiver

sys.path.append(str(harness.ROOT / "cmake"))
import reference  # noqa: E402

LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
OPTION = re.compile(r"^  ((?:-\w,)?--[\w.-]+(?:,--[\w.-]+)*)"  # the option's names and the type of its value
                    r"(?: (?!Excludes:|Needs:)([A-Z{]\S*))?", re.M)
ENDS = re.compile(r"[;&|\n]+")  # separates the simple commands of a shell script

Start = collections.namedtuple("Start", "words process given")

starts = []  # each start of the binary; `given` holds its input files as [(option, text)]
requests = set()  # (METHOD, path) of the successful requests
specs = []  # texts of the workloads that a master accepted
alerts_notified = set()  # names of the alerts that a receiver accepted
Process = subprocess.Popen  # the original class, whose processes are not recorded
whole = False  # whether the whole suite runs


# --- what is used --------------------------------------------------------------------------------
def commands_in(arguments):
    """Yields the arguments of each `muster` command that a process runs, directly or in a shell script."""
    words = [str(word) for word in arguments]
    for at, word in enumerate(words):
        if pathlib.Path(word).name == "muster":
            yield words[at + 1:]
            return
        if word == "-c" and pathlib.Path(words[at - 1]).name in ("sh", "bash"):
            for command in ENDS.split(words[at + 1]):
                try:
                    parts = shlex.split(command, comments=True)
                except ValueError:  # the split cut through a quoted string
                    continue
                parts = parts[1:] if parts[:1] == ["exec"] else parts
                if parts and pathlib.Path(parts[0]).name == "muster":
                    yield parts[1:]
            return


def texts_given(words, directory):
    """Yields (option, current content) for each input file that the arguments name."""
    for option, value in zip(words, words[1:]):
        file = pathlib.Path(directory or ".", value)
        if option in ("-c", "--config", "-f", "--file") and value != "-" and file.is_file():
            yield option, file.read_text(errors="replace")


class Watched(Process):
    def __init__(self, args, *more, **options):
        self.started = []
        if not isinstance(args, (str, bytes, pathlib.Path)):
            self.started = [Start(words, self, list(texts_given(words, options.get("cwd"))))
                            for words in commands_in(args)]
        super().__init__(args, *more, **options)
        starts.extend(self.started)

    def communicate(self, input=None, timeout=None):  # pylint: disable=redefined-builtin
        for start in self.started:
            if input and "-" in start.words:
                start.given.append(("-", input if isinstance(input, str) else input.decode(errors="replace")))
        return super().communicate(input, timeout)


def watch():
    subprocess.Popen = Watched
    ask, answered = http.client.HTTPConnection.request, http.client.HTTPConnection.getresponse

    def request(self, method, url, body=None, *more, **options):
        self.asked = method, url.split("?")[0], body
        return ask(self, method, url, body, *more, **options)

    def getresponse(self):
        answer = answered(self)
        if answer.status < 300 and hasattr(self, "asked"):
            method, path, body = self.asked
            requests.add((method, path))
            if (method, path) == ("POST", "/v1/workloads"):
                specs.append(body if isinstance(body, str) else body.decode())
        return answer

    take = Receiver.take

    def taken(self, headers, body):
        status = take(self, headers, body)
        if status < 300:
            alerts_notified.update(one["labels"].get("alertname") for one in json.loads(body)["alerts"])
        return status

    Receiver.take = taken
    http.client.HTTPConnection.request = request
    http.client.HTTPConnection.getresponse = getresponse


def well(start):
    status = start.process and start.process.poll()
    return status is None or status <= 0  # a process that a signal killed ran well until then


def recorded():
    """Returns what this process has used, as an argument for add() in another process."""
    return [start._replace(process=None) for start in starts if well(start)], requests, specs, alerts_notified


def add(other):
    for take, items in zip((starts.extend, requests.update, specs.extend, alerts_notified.update), other):
        take(items)


def paths_in(item, before=""):
    """Yields the full path of each key of a document, such as `alerts.receivers.url`."""
    if isinstance(item, list):
        for one in item:
            yield from paths_in(one, before)
    elif isinstance(item, dict):
        for key, value in item.items():
            name = "on" if key is True else key  # YAML 1.1 parses `on` as a boolean
            yield f"{before}{name}"
            yield from paths_in(value, f"{before}{name}.")


class SharedAnchors(yaml.SafeLoader):
    """Keeps an anchor valid in the later documents of its file, as muster does."""

    def compose_document(self):
        anchors = self.anchors
        node = super().compose_document()
        self.anchors = anchors
        return node


def keys_used(command, texts=()):
    found = set()
    words = command.split()
    given = [text for start in starts if set(words) <= set(start.words[:2 + len(words)]) and well(start)
             for _, text in start.given]
    for text in [*given, *texts]:
        for document in yaml.load_all(text, SharedAnchors if "<<: *" in text else LOADER):
            found |= set(paths_in(document))
    return found


def commands_used():
    """Returns each used `muster GROUP VERB` and `muster GROUP VERB --option`. A global option is `muster --option`."""
    known = commands()
    found = set()
    for start in starts:
        if not well(start):
            continue
        name, options, takes = "muster", {}, False
        for word in start.words:
            option, equals, _ = word.partition("=")
            options = {**known["muster"], **known[name]}
            if takes:
                takes = False
            elif option in options:
                long, has_value = options[option]
                found.add(f"{name if option in known[name] else 'muster'} {long}")
                takes = has_value and not equals
            elif f"{name} {word}" in known:
                name += f" {word}"
        found.add(name)
    return found


def routes_used(templates):
    def fits(template, path):
        pattern = re.sub(r"\\\{[^}]*\\\.\\\.\\\.\\\}", ".+", re.escape(template))
        return re.fullmatch(re.sub(r"\\\{[^}]*\\\}", "[^/]+", pattern), path)
    return {(method, template) for method, template in templates
            if any(asked == method and fits(template, path) for asked, path in requests)}


# --- what exists ---------------------------------------------------------------------------------
def said(*words):
    """Runs muster and returns its output. The command is not recorded as used."""
    with Process([harness.binary("muster", "MUSTER_BINARY"), *words], stdin=subprocess.DEVNULL,
                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        return process.communicate(timeout=20 * harness.SCALE)[0]


@functools.lru_cache(maxsize=None)
def commands():
    """Returns {command: {each spelling of an option: (its long name, whether it takes a value)}}."""
    found = {}

    def look(words):
        text = said(*words, "--help") if words else said("help", "all")
        options = {}
        for names, value in OPTION.findall(text):
            for name in names.split(","):
                options[name] = re.search(r"--[^,]+", names)[0], bool(value)
        found[" ".join(["muster", *words])] = options
        listed = "".join(re.findall(r"^(?:Sub|\w+ )commands:\n((?:  .*\n?)+)", text, re.M))
        for verb in re.findall(r"^  ([a-z][a-z-]*)", listed, re.M):
            if verb == "help":  # `help` has no options or subcommands of its own
                found["muster help"] = {}
            else:
                look([*words, verb])
    look([])
    return found


def commands_to_use():
    groups = {name.rpartition(" ")[0] for name in commands()}  # a group does nothing without a subcommand
    return {name for name in commands() if name not in groups} | {
        f"{name} {long}" for name, options in commands().items() for long, _ in options.values()
        if long != "--help"}


def keys(around, command=("validate", "-f")):
    """Returns the keys that muster accepts in one kind of file. `around` is a file of that kind."""
    return reference.known_keys(around, lambda file: said(*command, file))


def routes():
    document = yaml.load((harness.ROOT / "docs/openapi.yaml").read_text(), LOADER)
    return {(method.upper(), template) for template, path in document["paths"].items()
            for method in path if method in ("get", "put", "post", "delete")}


def alerts():
    return {name for file in (harness.ROOT / "alerting").glob("*.cpp")
            for name in re.findall(r'\badd(?:_each)?\(\s*"([A-Z]\w+)"', file.read_text())}
