"""Makes bundled libraries load on glibc 2.34, which RHEL 9 has. A module of bundle.py.

A library that calls a function of glibc_compat.c is changed in three ways: the symbol loses its version, the library
stops requiring that version, and it loads libmuster-compat.so. Its code does not change.
"""
from __future__ import annotations

import os
import pathlib
import re
import struct
import subprocess
import sys

OLDEST = (2, 34)
COMPAT = "libmuster-compat.so"
COMPAT_FUNCTIONS = {"_dl_find_object", "arc4random", "arc4random_buf"}


def read_elf(file: pathlib.Path, *options: str) -> str:
    return subprocess.run(["readelf", "--wide", *options, file], check=True, stdout=subprocess.PIPE, text=True,
                          env={**os.environ, "LC_ALL": "C"}).stdout


def is_too_new(version: str) -> bool:
    """A name without a number, such as GLIBC_ABI_DT_RELR or GLIBC_PRIVATE, counts as too new."""
    number = re.fullmatch(r"GLIBC_(\d+)\.(\d+)[.\d]*", version)
    return (int(number[1]), int(number[2])) > OLDEST if number else version.startswith("GLIBC_")


def newer_symbols(file: pathlib.Path) -> set[str]:
    return {name for name, version in re.findall(r" UND (\w+)@(\S+)", read_elf(file, "--dyn-syms"))
            if is_too_new(version)}


def newer_versions(file: pathlib.Path) -> set[str]:
    return set(filter(is_too_new, re.findall(r"Name: (\S+) +Flags:", read_elf(file, "--version-info"))))


def drop_newer_versions(file: pathlib.Path) -> None:
    """Removes the numbered versions that are too new from .gnu.version_r, which patchelf cannot do.

    Only for little-endian files.
    """
    sections = read_elf(file, "--section-headers")
    need, strings = (int(re.findall(rf" {re.escape(name)} +\w+ +\w+ (\w+)", sections)[0], 16)
                     for name in (".gnu.version_r", ".dynstr"))
    data = bytearray(file.read_bytes())
    while True:
        _, count, _, first, next_need = struct.unpack_from("<HHIII", data, need)  # Elf64_Verneed
        kept, entry = [], need + first
        for _ in range(count):
            name, next_entry = struct.unpack_from("<II", data, entry + 8)  # Elf64_Vernaux: vna_name, vna_next
            version = data[strings + name:data.index(0, strings + name)].decode()
            if not (is_too_new(version) and version[-1].isdigit()):
                kept.append(entry)
            entry += next_entry
        if kept:  # the list cannot be empty; check() reports what remains
            struct.pack_into("<H", data, need + 2, len(kept))
            struct.pack_into("<I", data, need + 8, kept[0] - need)
            for entry, following in zip(kept, kept[1:] + kept[-1:]):
                struct.pack_into("<I", data, entry + 12, following - entry)
        if next_need == 0:
            break
        need += next_need
    file.write_bytes(data)


def adapt(directory: pathlib.Path, compiler: list[str]) -> list[str]:
    """Patches the libraries in `directory` whose too-new symbols are all in COMPAT_FUNCTIONS. Returns their names."""
    changed = []
    for file in sorted(directory.glob("*.so*")):
        symbols = newer_symbols(file)
        if not symbols or not symbols <= COMPAT_FUNCTIONS:
            continue
        for symbol in sorted(symbols):
            subprocess.run(["patchelf", "--clear-symbol-version", symbol, file], check=True)
        drop_newer_versions(file)
        subprocess.run(["patchelf", "--add-needed", COMPAT, file], check=True)
        changed.append(file.name)
    if changed:
        subprocess.run([*compiler, "-O2", "-Wall", "-Wextra", "-Werror", "-fstack-protector-strong", "-fPIC", "-shared",
                        "-s", f"-Wl,-z,defs,-z,relro,-z,now,-soname,{COMPAT}", "-o", directory / COMPAT,
                        pathlib.Path(__file__).with_name("glibc_compat.c")], check=True)
        (directory / COMPAT).chmod(0o644)
    return changed


def check(prefix: pathlib.Path) -> None:
    """Exits if a program or library below `prefix` needs a newer glibc."""
    problems = []
    for file in sorted(prefix.rglob("*")):
        if file.is_file() and file.read_bytes().startswith(b"\x7fELF") and (versions := newer_versions(file)):
            problems.append(f"{file.relative_to(prefix)} needs {' '.join(sorted(versions | newer_symbols(file)))}\n")
    if problems:
        sys.exit("".join(problems) + "The .rpm and the tarball must run on glibc %d.%d. " % OLDEST
                 + "Build them on Debian 12, or build only the .deb: ./run package VERSION deb")
