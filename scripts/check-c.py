#!/usr/bin/env python3
"""Checks C and C++ files with clang-format and clang-tidy: scripts/check-c.py [--format] [FILE…]

Without files it checks all that scripts/lint/exempt.txt does not list. --format rewrites their formatting first. The
settings are in scripts/lint. scripts/install-packages.sh check installs the tools; a missing one is an error.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SETTINGS = ROOT / "scripts/lint"
CLANG_FORMAT, CLANG_TIDY = "clang-format-19", "clang-tidy-19"
SUFFIXES = {".c", ".cc", ".cpp", ".cxx", ".h", ".hh", ".hpp"}
# The length of exempt.txt. Lower it with each line that you remove there; never raise it.
EXEMPT_COUNT = 218


def sources() -> list[Path]:
    """The C and C++ files of the repository, whatever was built in it. A source archive has no git to ask."""
    found = []
    for folder, folders, names in os.walk(ROOT):
        if folder == str(ROOT):
            folders[:] = [name for name in folders if not name.startswith(".") and name not in ("dist", "demo-data")]
        found += [Path(folder, name) for name in names if Path(name).suffix in SUFFIXES]
    return sorted(found)


def is_c(file: Path) -> bool:
    """Headers directly in `include` are C, because Swift imports them. Others have the language of their target."""
    if file.suffix != ".h":
        return file.suffix == ".c"
    return file.parent.name == "include" or not (file.parent.parent.name == "include" or any(file.parent.glob("*.cpp")))


def compiler_flags(file: Path) -> list[str]:
    targets = sorted([*ROOT.glob("Sources/*/*/include"), *ROOT.glob("Tests/Support/*/include")])
    # The tests of the fast engine and the accelerator also include its private headers.
    folders = [*targets, ROOT / "Sources/Recognition/CFastEngine"]
    language = ["-x", "c", "-std=gnu17"] if is_c(file) else ["-x", "c++", "-std=gnu++17"]
    if file.parent.name == "CPoppler":
        language[2:] = ["-std=gnu++20", "-isystem", "/usr/include/poppler"]
    if file.suffix.startswith(".h"):
        language[1] += "-header"
    return [*language, "-Wall", "-Wextra", *(f"-I{folder}" for folder in folders)]


def findings(file: Path) -> str:
    """What the tools report about a file; empty if it passes."""
    commands = (
        [CLANG_FORMAT, f"--style=file:{SETTINGS}/clang-format.yaml", "--dry-run", "--Werror", str(file)],
        [CLANG_TIDY, f"--config-file={SETTINGS}/clang-tidy.yaml", "--quiet", str(file), "--", *compiler_flags(file)],
    )
    results = (subprocess.run(command, capture_output=True, text=True, check=False) for command in commands)
    return "".join(
        f"{result.stdout}{result.stderr}{file}: {result.args[0]} failed\n" for result in results if result.returncode
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--format", action="store_true")
    parser.add_argument("files", nargs="*", type=Path)
    arguments = parser.parse_args()
    for tool in CLANG_FORMAT, CLANG_TIDY:
        if not shutil.which(tool):
            sys.exit(f"check-c: {tool} is not installed: run scripts/install-packages.sh check")

    exempt = [line for line in (SETTINGS / "exempt.txt").read_text().splitlines() if not line.startswith("#")]
    all_files = {str(file.relative_to(ROOT)): file for file in sources()}
    problems = [f"scripts/lint/exempt.txt: remove {name}, which is gone\n" for name in exempt if name not in all_files]
    if len(exempt) > EXEMPT_COUNT:
        problems.append("scripts/lint/exempt.txt may only shrink: make the new files pass instead\n")
    elif len(exempt) < EXEMPT_COUNT:
        problems.append(f"scripts/check-c.py: lower EXEMPT_COUNT to {len(exempt)}\n")

    files = arguments.files or [file for name, file in all_files.items() if name not in exempt]
    if arguments.format and files:
        subprocess.run([CLANG_FORMAT, f"--style=file:{SETTINGS}/clang-format.yaml", "-i", *files], check=True)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        problems += filter(None, pool.map(findings, files))
    sys.stderr.writelines(problems)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
