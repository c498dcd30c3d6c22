#!/usr/bin/env python3
"""Installs the shared libraries that muster needs into an installed tree, with their licences.

bundle.py PREFIX SYSROOT BUILD all CC   all except glibc, for the tarball and the .rpm; CC is the target's C compiler
bundle.py PREFIX SYSROOT BUILD deb      those that Debian 12 or 13 lacks; prints the others as Depends

PREFIX contains bin/muster, whose RPATH points to lib/muster. SYSROOT is /, or a directory that sysroot.sh has
created. BUILD is the build directory of that binary: libstdc++ and libgcc_s come from its compiler.
"""
from __future__ import annotations

import dataclasses
import functools
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
import glibc_versions  # noqa: E402

# Packages that Debian 13 also has or provides under the same name. The .deb depends on them instead of bundling them,
# and so gets their security fixes from Debian.
STABLE = {"libbz2-1.0", "libc6", "libcrypt1", "libcurl4", "libldns3", "liblzma5", "libnettle8", "libsqlite3-0",
          "libssl3", "libsystemd0", "libzstd1", "zlib1g"}
# The compiler's runtime libraries. Every package bundles them, because Debian's are older than the compiler.
RUNTIME = ("libgcc_s.so.1", "libstdc++.so.6")
RUNTIME_LICENCE = pathlib.Path(__file__).with_name("gcc-runtime.copyright")
# These libraries are compiled into the binary.
LINKED_IN = ["libabsl-dev", "libarchive-dev", "libasio-dev", "libcli11-dev", "libdtl-dev", "libexpected-dev",
             "libkainjow-mustache-dev", "libraft-dev", "libutf8proc-dev", "nlohmann-json3-dev"]
HEAD = """muster includes these libraries. Their security fixes reach you only with a new package of muster.
gcc-runtime comes with the compiler (https://gcc.gnu.org/). Each of the others is Debian's build of the
source package named here (https://sources.debian.org/). The copyright and licence of each are in the
file of the same name in this directory; common/ has the licences that those cite.

"""


@dataclasses.dataclass(frozen=True)
class Sysroot:
    root: pathlib.Path

    def query(self, *arguments: str) -> str:
        command = ["dpkg-query", f"--admindir={self.root}/var/lib/dpkg", *arguments]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    def field(self, package: str, fields: str) -> str:
        return self.query("--show", f"--showformat={fields}\n", package).splitlines()[0]

    @functools.cache  # a search reads the file lists of all packages
    def library(self, name: str, machine: str) -> tuple[pathlib.Path, str]:
        """The path of a library, and the package that contains it."""
        for line in self.query("--search", f"*/{name}").splitlines():
            package, path = line.split(": ")
            file = self.root / path[1:]
            if re.fullmatch(r"(/usr)?/lib/[^/]*-linux-[^/]*/[^/]*", path) and machine_of(file) == machine:
                return file, package.split(":")[0]
        sys.exit(f"bundle.py: no package in {self.root} has {name}")


@dataclasses.dataclass(frozen=True)
class Compiler:
    program: str

    @classmethod
    def of_build(cls, build: pathlib.Path) -> Compiler:
        commands = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
        return cls(next(shlex.split(one["command"])[0] for one in commands if one["file"].endswith(".cpp")))

    def ask(self, option: str) -> str:
        return subprocess.run([self.program, option], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()

    def copy_library(self, name: str, directory: pathlib.Path) -> pathlib.Path:
        """Installs a runtime library without its debugging information and its own search path."""
        source = pathlib.Path(self.ask(f"-print-file-name={name}"))
        if not source.is_absolute():  # the compiler repeats a name that it does not find
            sys.exit(f"bundle.py: {self.program} has no {name}")
        copy = pathlib.Path(shutil.copyfile(source, directory / name))
        subprocess.run([self.ask("-print-prog-name=strip"), "--strip-unneeded", copy], check=True)
        subprocess.run(["patchelf", "--remove-rpath", copy], check=True)
        return copy


def headers_of(file: pathlib.Path) -> str:
    command = ["env", "LC_ALL=C", "readelf", "--file-header", "--dynamic", "--version-info", str(file)]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


@functools.cache
def machine_of(file: pathlib.Path) -> str:
    return str(re.findall(r"Machine: +(.*)", headers_of(file))[0])


def glibc_needed_by(files: list[pathlib.Path]) -> str:
    versions = [one for file in files for one in re.findall(r"Name: GLIBC_(\d+)\.(\d+)", headers_of(file))]
    return "%d.%d" % max((int(major), int(minor)) for major, minor in versions)


def bundle(prefix: pathlib.Path, sysroot: Sysroot, compiler: Compiler, left_out: set[str]) -> tuple[set[str], set[str]]:
    """Bundles the libraries. Returns the packages that were bundled, and the packages that the machine must have."""
    directory = prefix / "lib/muster"
    directory.mkdir(parents=True)
    copied: set[str] = set()
    needed: set[str] = set()
    files = [prefix / "bin/muster", *(compiler.copy_library(name, directory) for name in RUNTIME)]
    for file in files:
        for name in re.findall(r"\(NEEDED\).*\[(.*)\]", headers_of(file)):
            if (directory / name).exists():
                continue
            source, package = sysroot.library(name, machine_of(files[0]))
            if package.removesuffix("t64") in left_out:
                needed.add(package)
                continue
            copied.add(package)
            files.append(pathlib.Path(shutil.copyfile(source, directory / name)))
    return copied, needed


def write_licences(prefix: pathlib.Path, sysroot: Sysroot, compiler: Compiler, packages: list[str],
                   changed: list[str]) -> None:
    directory = prefix / "share/doc/muster/bundled"
    (directory / "common").mkdir(parents=True)
    origins = [("gcc-runtime", f"GCC {compiler.ask('-dumpfullversion')}", RUNTIME_LICENCE)]
    origins += [(package, sysroot.field(package, "${source:Package} ${source:Version}"),
                 sysroot.root / "usr/share/doc" / package / "copyright") for package in packages]
    lines = []
    for name, source, licence_file in origins:
        text = licence_file.read_text(errors="replace")
        (directory / name).write_text(text)
        for cited in re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", text):
            if (common := pathlib.Path("/usr/share/common-licenses", cited)).exists():
                shutil.copyfile(common, directory / "common" / cited)
        licences = ", ".join(dict.fromkeys(re.findall(r"(?m)^License: *(\S.*)", text))) or "see its file"
        lines.append(f"{name}: {source}: {licences}\n")
    if changed:
        lines.append(f"\nTo run on an older glibc, these files load {glibc_versions.COMPAT}, which is part of muster.\n"
                     f"Only their dynamic linking tables were changed: {', '.join(changed)}\n")
    (directory / "README").write_text(HEAD + "".join(lines))


def main() -> None:
    prefix, sysroot, kind = pathlib.Path(sys.argv[1]), Sysroot(pathlib.Path(sys.argv[2])), sys.argv[4]
    compiler = Compiler.of_build(pathlib.Path(sys.argv[3]))
    copied, needed = bundle(prefix, sysroot, compiler, STABLE if kind == "deb" else {"libc6"})
    directory, changed = prefix / "lib/muster", []
    if kind == "all":
        changed = glibc_versions.adapt(directory, [sys.argv[5], f"--sysroot={sysroot.root}"])
        glibc_versions.check(prefix)
    (directory / "glibc-version").write_text(glibc_needed_by([prefix / "bin/muster", *directory.iterdir()]) + "\n")
    write_licences(prefix, sysroot, compiler, sorted(copied | set(LINKED_IN)), changed)
    if kind == "deb":
        def least(package: str) -> str:
            """The package's version without the patch level: 3.0 for 3.0.17, and 252 for systemd's 252.39."""
            return str(re.findall(r"^(?:\d+:)?(?:\d{3,}|\d+(?:\.\d+)?)", sysroot.field(package, "${Version}"))[0])
        print("muster:Depends=" + ", ".join(f"{package} (>= {least(package)})" for package in sorted(needed)))
        sources = {sysroot.field(package, "${source:Package} (= ${source:Version})")
                   for package in copied | set(LINKED_IN)}
        print("muster:Built-Using=" + ", ".join(sorted(sources)))


if __name__ == "__main__":
    main()
