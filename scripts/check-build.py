#!/usr/bin/env python3
"""Fails on a Swift warning in this package, or on an unpinned dependency: scripts/check-build.py [PACKAGE]

Run it after the quick build of all targets. The compiler writes each module's diagnostics to a file beside its objects,
and replaces that file whenever it compiles the module. A warning is therefore found even if an earlier `make test`
compiled the module, and `make check` needs no compiler flags of its own.
"""

from __future__ import annotations

import ctypes
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

# CXDiagnostic_Warning; errors have higher values.
WARNING = 2
# CXDiagnostic_DisplaySourceLocation | CXDiagnostic_DisplayColumn
WITH_LOCATION = 3


class ClangString(ctypes.Structure):
    _fields_ = (("data", ctypes.c_void_p), ("flags", ctypes.c_uint))


class Diagnostics:
    """Reads serialized diagnostics (.dia) with the libclang of the Swift toolchain."""

    def __init__(self) -> None:
        facts = subprocess.check_output([os.environ.get("SWIFT") or "swift", "-print-target-info"])
        self.clang = ctypes.CDLL(str(Path(json.loads(facts)["paths"]["runtimeResourcePath"]).parent / "libclang.so"))
        pointer, number = ctypes.c_void_p, ctypes.c_uint
        for name, result, arguments in (
            ("clang_loadDiagnostics", pointer, [ctypes.c_char_p, pointer, pointer]),
            ("clang_getNumDiagnosticsInSet", number, [pointer]),
            ("clang_getDiagnosticInSet", pointer, [pointer, number]),
            ("clang_getDiagnosticSeverity", number, [pointer]),
            ("clang_formatDiagnostic", ClangString, [pointer, number]),
            ("clang_getCString", ctypes.c_char_p, [ClangString]),
        ):
            function = getattr(self.clang, name)
            function.restype, function.argtypes = result, arguments

    def problems(self, path: Path) -> Iterator[str]:
        diagnostics = self.clang.clang_loadDiagnostics(bytes(path), None, None)
        if not diagnostics:
            yield f"{path} is missing or unreadable: `make check` must build this module"
            return
        for index in range(self.clang.clang_getNumDiagnosticsInSet(diagnostics)):
            diagnostic = self.clang.clang_getDiagnosticInSet(diagnostics, index)
            if self.clang.clang_getDiagnosticSeverity(diagnostic) >= WARNING:
                text = self.clang.clang_getCString(self.clang.clang_formatDiagnostic(diagnostic, WITH_LOCATION))
                yield text.decode(errors="replace")


def warnings(package: Path) -> Iterator[str]:
    build = package / ".build"
    # The build plan lists the current modules, whereas the build directory also keeps those of removed targets.
    plan = json.loads((build / "quick/debug/description.json").read_text())
    # The sources of dependencies, and those that SwiftPM generates, are inside the build directory.
    modules = [
        module
        for module in plan["swiftCommands"].values()
        if not all(Path(source).resolve().is_relative_to(build.resolve()) for source in module["sources"])
    ]
    if not modules:
        yield "the build plan has no module of this package"
    diagnostics = Diagnostics()
    for module in modules:
        yield from diagnostics.problems(Path(module["tempsPath"], module["moduleName"] + ".dia"))


def unpinned(package: Path) -> Iterator[str]:
    manifest = (package / "Package.swift").read_text()
    pinned = set(re.findall(r'^\s*\.package\(\s*url: "[^"]*/([^"/]+?)(?:\.git)?",\s*exact: ', manifest, re.MULTILINE))
    for pin in json.loads((package / "Package.resolved").read_text())["pins"]:
        if pin["identity"] not in map(str.lower, pinned):
            entry = f'.package(url: "{pin["location"]}", exact: "{pin["state"].get("version", "VERSION")}")'
            yield f"Package.swift: {pin['identity']} is not pinned: add {entry}"


def main() -> int:
    package = Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent
    problems = sorted({*warnings(package), *unpinned(package)})
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
