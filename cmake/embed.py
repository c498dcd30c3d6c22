#!/usr/bin/env python3
"""Generates the implementation of api/embedded.h.

It embeds docs/openapi.yaml and, with --page, the files of the web UI. Each file is compressed.
"""

import argparse
import gzip
import hashlib
import subprocess
from pathlib import Path

# The name of each asset in index.html, and its content type.
ASSETS = {"main.ts": "text/javascript; charset=utf-8", "style.css": "text/css; charset=utf-8",
          "icon.svg": "image/svg+xml"}
File = tuple[str, str, bytes]  # path, type, content


def bundled(esbuild: str, source: Path) -> bytes:
    if source.suffix == ".svg":
        return source.read_bytes()
    return subprocess.run([esbuild, source.name, "--bundle", "--minify", "--format=esm", "--target=es2021",
                           "--log-level=warning"], cwd=source.parent, check=True, stdout=subprocess.PIPE).stdout


def page(esbuild: str, folder: Path) -> list[File]:
    files: list[File] = []
    index = (folder / "index.html").read_text()
    for name, kind in ASSETS.items():
        content = bundled(esbuild, folder / name)
        stem, suffix = name.replace(".ts", ".js").split(".")
        path = f"assets/{stem}-{hashlib.sha256(content).hexdigest()[:12]}.{suffix}"
        index = index.replace(f'"{name}"', f'"{path}"')
        files.append((f"/{path}", kind, content))
    return files + [("/", "text/html; charset=utf-8", index.encode())]


def row(file: File) -> str:
    path, kind, content = file
    packed = gzip.compress(content, 9, mtime=0)
    literal = "".join(f"\\{byte:03o}" for byte in packed)
    return f'      Embedded{{"{path}", "{kind}", {{"{literal}", {len(packed)}}}}},\n'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    parser.add_argument("openapi", type=Path)
    parser.add_argument("--page", type=Path)
    parser.add_argument("--esbuild", default="esbuild")
    arguments = parser.parse_args()
    files = [("/v1/openapi.yaml", "application/yaml", arguments.openapi.read_bytes())]
    if arguments.page:
        files += page(arguments.esbuild, arguments.page)
    arguments.out.parent.mkdir(parents=True, exist_ok=True)
    arguments.out.write_text('#include "api/embedded.h"\n\n#include <array>\n\n'
                             "std::span<const muster::agent::Embedded> muster::agent::embedded_files() {\n"
                             "  static constexpr std::array kFiles{\n" + "".join(map(row, files)) +
                             "  };\n  return kFiles;\n}\n")


if __name__ == "__main__":
    main()
