#!/usr/bin/env python3
"""Which file includes what its room or its name does not allow? (docs/dev/architecture.md)

check_layers.py [ROOT]    one line a breach, exit status 1 when there is any
check_layers.py --selftest  proves on made-up trees that every rule fires, and only then
"""
import json
import pathlib
import re
import sys
import tempfile

import check_style

PLAN = json.loads((pathlib.Path(__file__).parent.parent / "cmake/rooms.json").read_text("utf-8"))
ROOMS = {one["room"]: {one["room"], *one["includes"],
                       *(() if one["room"] in PLAN["everywhere"] else PLAN["everywhere"])} for one in PLAN["rooms"]}
LIBRARIES = {prefix: headers for prefix, headers in PLAN["drivers"].items() if headers}
DRIVERS = set(PLAN["drivers"])
TOP = list(dict.fromkeys(room.split("/")[0] for room in ROOMS))
DEAR = r"nlohmann/(?!json_fwd)|spdlog/|CLI/"  # compile too slowly to be in a header
EXEMPT = {"cli/main.cpp", "base/published.h"}  # the composition, and the one lock
CORES_WITH_LIBRARY = {"raft"}  # the library does no IO: its wrappers stay pure, in failover/ only
# Libraries without IO or state, and the one pure file that may include each.
PURE_LIBRARIES = {"tl/expected.hpp": "base/error.h", "utf8proc.h": "alerting/gotemplate/unicode.cpp"}
PURE_BANS = [
    (r"::now\s*\(|\bclock_gettime\s*\(|\bstd::time\s*\(|\bgettimeofday\s*\(", "reads no clock"),
    (r"\bstd::(jthread|thread|async|future|promise|(recursive_|shared_|timed_)*mutex|"
     r"condition_variable|atomic)|\bthread_local\b", "knows no thread or lock"),
    (r"\brandom_device\b|\bmt19937|\b(s?rand|drand48)\s*\(\s*\)", "draws no randomness but Rng"),
    (r"\bstd::unordered_", "uses ordered containers only"),
    (r"\b[io]?fstream\b|\bstd::(cout|cerr|cin)\b|\bgetenv\s*\(", "does no IO"),
    (r"\bco_(await|return|yield)\b", "is no coroutine"),
]
PURE_STD_BANS = r"thread|mutex|shared_mutex|condition_variable|atomic|future|fstream|iostream|" \
                r"filesystem|random|unordered_(map|set)|coroutine|stop_token|semaphore|latch"
NAMES = r"\b(?:class|struct|namespace|using|enum class)\s+(\w*(?:Manager|Helper|Util)s?)\b"
STEM_WORDS = {"manager", "managers", "helper", "helpers", "util", "utils"}
LINES_MAX = 500
FILES_MAX = 60
ONE_FILE_PER_SUBJECT = {"collector/node", "cli", "api"}
TIMELESS = {("tests", "unit"), ("tests", "sim")}
SLEEPS = r"\bsleep_(for|until)\b|\b[un]?a?n?o?sleep\s*\("


def without_comments(text):
    """The text with comments blanked and its lines kept: they may name what code may not."""
    pattern = r'"(?:\\.|[^"\\\n])*"|//[^\n]*|/\*.*?\*/'
    blank = lambda m: m[0] if m[0].startswith('"') else re.sub(r"[^\n]", " ", m[0])
    return re.sub(pattern, blank, text, flags=re.S)


def room_of(file):
    """The folder that it lies in; None: no room of the product."""
    room = file.parent.as_posix()
    return room if room in ROOMS else None


def is_driver(file):
    prefix = file.stem.split("_")[0]
    return (prefix in DRIVERS and prefix not in CORES_WITH_LIBRARY or
            room_of(file) in PLAN["drivers_in"])


def check_include(file, target, quoted):
    """Yields why this include is not allowed."""
    folder, stem_prefix = file.parts[0], file.stem.split("_")[0]
    name, room = file.as_posix(), room_of(file)
    exempt = name in EXEMPT
    driver = is_driver(file)
    generated = target.endswith(".pb.h")  # lies beside our files but is the library's
    included = pathlib.PurePosixPath(target)
    if quoted and not generated and included.parts[0] in TOP:
        if room and room_of(included) not in ROOMS[room]:
            yield f"{room}/ may not include {included.parent}/"
        if not driver and not exempt and is_driver(included):
            yield f"a pure file may not include the driver {target}"
        return
    if file.suffix == ".h" and re.match(DEAR, target):
        yield f"<{target}> compiles too slowly for a header: include it in a .cpp"
    if re.match(r"spdlog/|fmt/", target) and folder not in ("agent", "cli"):
        yield f"<{target}>: only agent/ and cli/ log; a core reports what happened as an effect"
    owner = next((p for p, headers in LIBRARIES.items() if re.match(headers, target)), None)
    if owner and not exempt and stem_prefix != owner:
        yield f"only {owner}_* files may include <{target}>"
    if owner == "raft" and stem_prefix == "raft" and folder != "failover":
        yield "only failover/ wraps the consensus engine"
    if driver or exempt or owner or re.match(r"nlohmann/", target):
        return
    if re.match(r"spdlog/", target):
        yield f"a pure file may not include <{target}>"
    elif re.fullmatch(PURE_STD_BANS, target):
        yield f"a pure file may not include <{target}>: take what it gives as an argument"
    elif not re.fullmatch(r"[a-z0-9_]+", target) and PURE_LIBRARIES.get(target) != name:
        yield f"a pure file includes the standard library and the project only, not {target}"


def check_product(file, text):
    if not room_of(file):
        yield 1, f"{file.parent}/ is no room of cmake/rooms.json"
    pure = not is_driver(file) and file.as_posix() not in EXEMPT
    for number, line in enumerate(without_comments(text).splitlines(), 1):
        include = re.match(r'\s*#\s*include\s*([<"])([^>"]+)[>"]', line)
        if include:
            for why in check_include(file, include[2], include[1] == '"'):
                yield number, why
            continue
        code = re.sub(r'"(?:\\.|[^"\\])*"', '""', line)
        if pure:
            for pattern, why in PURE_BANS:
                if found := re.search(pattern, code):
                    yield number, f"a pure file {why}: `{found[0]}`"
        if re.search(r"\bcatch\s*\(\s*\.\.\.\s*\)\s*\{\s*\}", code):
            yield number, "a catch-all that swallows what it caught"


def check_any(file, text):
    lines = text.count("\n")
    if lines > LINES_MAX:
        yield lines, f"{lines} lines, at most {LINES_MAX}: it answers more than one question"
    if STEM_WORDS & set(re.split(r"[_.\-]", file.name.lower())):
        yield 1, "its name says no role: no Manager, Helper or Util"
    if file.suffix in (".h", ".cpp"):
        for number, line in enumerate(without_comments(text).splitlines(), 1):
            if found := re.search(NAMES, line):
                yield number, f"{found[1]} says no role: no Manager, Helper or Util"
            if file.parts[:2] in TIMELESS and re.search(SLEEPS, line):
                yield number, "time is virtual here: nothing sleeps"


def check_folders(root):
    """A folder includes only earlier ones, so that there is no cycle, and stays small enough to read."""
    earlier = set()
    for one in PLAN["rooms"]:
        room = one["room"]
        for other in sorted(set(one["includes"]) - earlier):
            yield f"cmake/rooms.json: {room}/ includes {other}/, which is not above it"
        earlier.add(room)
        files = sum(path.is_file() for path in (root / room).glob("*"))
        if files > FILES_MAX and room not in ONE_FILE_PER_SUBJECT:
            yield f"{room}/ has {files} files, at most {FILES_MAX}: split it by feature"


def breaches(root):
    found = list(check_folders(root))
    for folder in [*TOP, "tests"]:
        for path in sorted((root / folder).rglob("*")):
            if path.suffix not in (".h", ".cpp", ".py") or not path.is_file():
                continue
            file = path.relative_to(root)
            text = path.read_text(encoding="utf-8")
            checks = list(check_any(file, text))
            if folder != "tests" and path.suffix != ".py":
                checks += check_product(file, text)
            found += [f"{file.as_posix()}:{number}: {why}" for number, why in checks]
    return found


# What each rule must say (None: nothing) about a file of this name with this text.
CASES = [
    ("health/membership/swim.cpp", '#include "failover/state/commands.h"', "may not include failover/"),
    ("identity/token.cpp", '#include "failover/state/commands.h"', "may not include failover/"),
    ("identity/role.cpp", '#include "identity/openssl_tls.h"', "may not include the driver"),
    ("identity/role.cpp", "#include <openssl/x509.h>", "only openssl_* files may include"),
    ("base/ids.h", '#include "agent/core/node/node.h"', "base/ may not include agent/"),
    ("agent/core/node/node.h", '#include "health/membership/swim.h"', None),
    ("health/membership/swim.cpp", '#include "health/membership/asio_gossip.h"', "may not include the driver"),
    ("agent/runtime/asio_runtime.cpp", '#include "health/membership/asio_gossip.h"', None),
    ("cli/main.cpp", '#include "cli/cli_commands.h"', None),
    ("health/membership/asio_gossip.cpp", "#include <asio.hpp>", None),
    ("health/membership/asio_gossip.cpp", "#include <asio/ip/udp.hpp>", None),
    ("health/gossip.cpp", "#include <asio/ip/udp.hpp>", "only asio_* files may include"),
    ("health/membership/asio_gossip.cpp", "#include <sqlite3.h>", "only sqlite_* files may include"),
    ("failover/consensus/sqlite_log.cpp", "#include <sqlite3.h>", None),
    ("failover/log.h", "#include <sqlite3.h>", "only sqlite_* files may include"),
    ("failover/consensus/raft_engine.cpp", "#include <raft.h>", None),
    ("failover/consensus/raft_engine.cpp", "auto t = Clock::now();", "reads no clock"),
    ("failover/consensus/raft_engine.cpp", "#include <mutex>", "may not include <mutex>"),
    ("failover/consensus/election.cpp", '#include "failover/consensus/raft_engine.h"', None),
    ("failover/consensus/election.cpp", "#include <raft.h>", "only raft_* files may include"),
    ("base/model/raft_types.h", "#include <raft.h>", "only failover/ wraps"),
    ("base/wire/codec.cpp", '#include "base/wire/wire.pb.h"', "only protobuf_* files may include"),
    ("base/wire/protobuf_codec.cpp", '#include "base/wire/wire.pb.h"', None),
    ("collector/node/cpu.cpp", "#include <unistd.h>", "only posix_* files may include"),
    ("collector/posix_host_fs.cpp", "#include <sys/statvfs.h>\n#include <fcntl.h>", None),
    ("collector/node/cpu.cpp", "#include <prometheus/registry.h>", "only prometheus_* files may"),
    ("failover/spec.cpp", "#include <yaml-cpp/yaml.h>", "only yaml_* files may include"),
    ("alerting/rules.cpp", "#include <curl/curl.h>", "only curl_* files may include"),
    ("agent/config/basic_auth.cpp", "#include <crypt.h>", "only crypt_* files may include"),
    ("cli/server.cpp", "#include <civetweb.h>", "only civetweb_* files may include"),
    ("cli/command_line.cpp", "#include <CLI/CLI.hpp>", "only cli_* files may include"),
    ("cli/cli_command_line.h", "#include <CLI/CLI.hpp>", "too slowly for a header"),
    ("cli/cli_command_line.cpp", "#include <CLI/CLI.hpp>", None),
    ("cli/json.h", "#include <nlohmann/json.hpp>", "too slowly for a header"),
    ("cli/json.h", "#include <nlohmann/json_fwd.hpp>", None),
    ("cli/json.cpp", "#include <nlohmann/json.hpp>", None),
    ("health/membership/asio_gossip.cpp", "#include <spdlog/spdlog.h>", "only agent/ and cli/ log"),
    ("agent/core/node/node.cpp", "#include <spdlog/spdlog.h>", "a pure file may not include"),
    ("agent/runtime/asio_runtime.cpp", "#include <spdlog/spdlog.h>", None),
    ("cli/spdlog_log.cpp", "#include <spdlog/spdlog.h>", None),
    ("base/error.h", "#include <tl/expected.hpp>", None),
    ("alerting/gotemplate/unicode.cpp", "#include <utf8proc.h>", None),
    ("alerting/rules.cpp", "#include <utf8proc.h>", "the standard library and the project only"),
    ("base/ids.h", "#include <tl/expected.hpp>", "the standard library and the project only"),
    ("health/membership/swim.cpp", "auto t = std::chrono::steady_clock::now();", "reads no clock"),
    ("health/membership/swim.cpp", "// never calls steady_clock::now()\nint x;", None),
    ("health/membership/swim.cpp", 'auto s = "steady_clock::now()";', None),
    ("health/membership/asio_gossip.cpp", "auto t = std::chrono::steady_clock::now();", None),
    ("health/membership/swim.cpp", "std::mutex m;", "knows no thread or lock"),
    ("health/membership/swim.cpp", "std::atomic<int> n;", "knows no thread or lock"),
    ("base/published.h", "#include <mutex>\nstd::mutex m;", None),
    ("health/membership/swim.cpp", "std::random_device seed;", "draws no randomness"),
    ("health/membership/swim.cpp", "std::unordered_map<int, int> m;", "ordered containers only"),
    ("health/membership/swim.cpp", "#include <unordered_map>", "may not include <unordered_map>"),
    ("health/membership/swim.cpp", "std::ifstream in(path);", "does no IO"),
    ("health/membership/swim.cpp", "co_await x;", "is no coroutine"),
    ("agent/net/asio_rpc.cpp", "co_await x;", None),
    ("agent/net/asio_rpc.cpp", "try { f(); } catch (...) {}", "a catch-all that swallows"),
    ("agent/core/node/node.cpp", "class PlacementManager {};", "says no role"),
    ("agent/core/node/node.cpp", "// no Manager here\nclass Placement {};", None),
    ("cli/string_util.cpp", "int x;", "its name says no role"),
    ("cli/utilization.cpp", "int x;", None),
    ("agent/core/node/node.cpp", "int x;\n" * 500, None),
    ("agent/core/node/node.cpp", "int x;\n" * 501, "501 lines"),
    ("tests/unit/health/membership/swim_test.cpp", "std::this_thread::sleep_for(1s);", "time is virtual here"),
    ("tests/driver/wait.h", "std::this_thread::sleep_for(1ms);", None),
    ("tests/unit/health/membership/swim_test.cpp", "#include <sys/socket.h>\n#include <thread>", None),
]


def selftest():
    wrong = []
    for name, text, expected in CASES:
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, name)
            path.parent.mkdir(parents=True)
            path.write_text(text + "\n" if not text.endswith("\n") else text)
            found = breaches(pathlib.Path(folder))
        fits = not found if expected is None else any(expected in line for line in found)
        if not fits:
            wrong.append(f"{name}: {text!r}: expected {expected or 'nothing'}, got {found}")
    return wrong


def main():
    if sys.argv[1:] == ["--selftest"]:
        wrong, cases = selftest() + check_style.selftest(), len(CASES) + len(check_style.CASES)
        print(f"{cases - len(wrong)} of {cases} cases as expected")
        sys.exit("\n".join(wrong) or 0)
    found = breaches(pathlib.Path(sys.argv[1])) if sys.argv[1:] else breaches(pathlib.Path()) + check_style.breaches()
    sys.exit("\n".join(found) or 0)


if __name__ == "__main__":
    main()
