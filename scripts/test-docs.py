#!/usr/bin/env python3
"""Tests the commands in the documentation: scripts/test-docs.py [--show] [BINARY [PAGE…]]

Every `ocr-node` and `make` command in a code block of any page must use a real subcommand, flag or target. The commands
of the `console` blocks in README.md and in the guides are also run, one shell per page, and must exit with status 0.
They run as typed, except that each fixed loopback port is replaced by a free one. Every line of output that a page
shows must occur in the real output, in order. Spacing and measurements (see MEASUREMENT) may differ, but counts and
versions may not. `…` stands for any text, such as an identifier or a date.

Tests/Manual/NAME.sh prepares what the page of that name expects to exist. --show prints the real output.

Nothing leaves this machine: AWS is moto on loopback, and a local node stands in for the instances.
"""

from __future__ import annotations

import argparse
import contextlib
import csv
import json
import os
import re
import shlex
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
PAGE_LIMIT_SECONDS = 900
SCAN_COUNT = 2
# Pages mostly wait for their nodes.
PARALLEL_PAGE_COUNT = 3
GUIDE_FOLDERS = ("start", "guides", "operating")
BLOCK = re.compile(r"^ *```(?P<kind>\w*)\n(?P<body>.*?)^ *```$", re.MULTILINE | re.DOTALL)
FIXED_PORT = re.compile(r"(?<=127\.0\.0\.1:)[1-9]\d*")
# Separates the output of one command from the next in a page's log.
MARK = "\x1e"
NUMBER = r"\d+(?:,\d{3})*(?:\.\d+)?"
# The numbers on a page that vary between runs and machines. Each matches any number.
MEASUREMENT = re.compile(rf"""
    (?<![\w.,]) \d[\d,]*\.\d+ (?!\.?\d)                                 # a fraction, but no version or address
    | (?<![\w.,]) {NUMBER} (?=\ ?%|\ (?:m?s|min|h|(?:[KMGT]i)?B)\b)     # a percentage, duration or size
    | (?:(?<=127\.0\.0\.1:)|(?<=\bpid\ )|(?<=\bconfidence\ )) {NUMBER}  # a port, process ID or confidence
""", re.VERBOSE)
# What `…` matches: any text that neither starts nor ends inside a number.
ELLIPSIS = r"(?!(?<=\d)\d).*(?!(?<=\d)\d)"
# Where `make demo` leaves the binary.
QUICK_BUILD = ".build/quick/debug/node"

# The pages run in a shell where `sudo` does nothing and `aws` can reach only the mock.
PRELUDE = """
set -euo pipefail
sudo() { "$@"; }
aws() { command aws --endpoint-url "$AWS_ENDPOINT_URL" "$@"; }
"""


class Failure(Exception):
    """The test cannot run, or a page's commands failed."""


@dataclass(frozen=True)
class Command:
    """A shell command of a page, which may span lines, and the output that the page shows for it."""

    place: str
    text: str
    is_run: bool
    output: list[str] = field(default_factory=list)


def is_complete(text: str) -> bool:
    """Whether a command ends here, rather than after a backslash or inside quotes."""
    try:
        shlex.split(text, comments=True)
    except ValueError:
        return False
    return True


def commands(page: Path) -> list[Command]:
    """The commands in a page's shell blocks. In a `console` block they start with `$ `, and the rest is output."""
    text = page.read_text()
    found: list[Command] = []
    for block in BLOCK.finditer(text):
        is_console = block["kind"] == "console"
        if not is_console and block["kind"] not in ("", "sh", "bash"):
            continue
        lines = enumerate(block["body"].splitlines(), text.count("\n", 0, block.start("body")) + 1)
        for number, line in lines:
            if is_console and not line.startswith("$ "):
                found[-1].output.append(line)
                continue
            command = line.removeprefix("$ ")
            while not is_complete(command) and (following := next(lines, None)):
                command += "\n" + following[1]
            found.append(Command(f"{page.relative_to(ROOT)}:{number}", command, is_console))
    return found


def invocations(command: Command, program: str) -> Iterator[list[str]]:
    """The arguments of each call of a program: at the start of a command, or after `sudo`, `docker` or `kubectl`."""
    if not is_complete(command.text):
        return
    lexer = shlex.shlex(command.text.replace("\\\n", " "), posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    words: list[str] = []
    for word in [*lexer, ";"]:
        if word.strip(lexer.punctuation_chars) or not word:
            words.append(word)
            continue
        if program in words:
            before = [name for name in words[:words.index(program)] if "=" not in name]
            is_argument = bool({"systemctl", "journalctl"} & set(before))
            if not before or (before[0] in ("sudo", "docker", "kubectl") and not is_argument):
                yield words[words.index(program) + 1:]
        words = []


def usage_error(arguments: list[str], description: dict[str, Any]) -> str | None:
    """What is wrong with the arguments, according to the binary's own description of its commands."""
    while children := {child["commandName"]: child for child in description.get("subcommands", [])}:
        if arguments and arguments[0] in children:
            description, arguments = children[arguments[0]], arguments[1:]
        elif arguments and not arguments[0].startswith("-") and not arguments[0].isupper():
            return f"there is no subcommand {arguments[0]}"
        elif "defaultSubcommand" in description:
            description = children[description["defaultSubcommand"]]
        else:
            break
    flags = {("--" if name["kind"] == "long" else "-") + name["name"]
             for argument in description.get("arguments", []) for name in argument.get("names", [])}
    if description["commandName"] == "accelerate":
        # The rest belongs to the command that it runs.
        arguments = arguments[:1]
    for argument in arguments:
        if re.match(r"--?[a-z]", argument) and argument.split("=")[0] not in flags:
            return f"{description['commandName']} has no flag {argument}"
    return None


def usage_errors(binary: Path) -> list[str]:
    """Checks the commands of all pages without running them."""
    description = json.loads(subprocess.check_output([binary, "--experimental-dump-help"]))["command"]
    targets = set(re.findall(r"^([a-z-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    # The generated command reference has synopses, not commands.
    pages = [*ROOT.glob("*.md"), ROOT / "Benchmarks/README.md",
             *(page for page in ROOT.glob("docs/*/*.md") if page.name != "commands.md")]
    errors: list[str] = []
    count = 0
    for command in (command for page in sorted(pages) for command in commands(page)):
        for arguments in invocations(command, "ocr-node"):
            count += 1
            if error := usage_error(arguments, description):
                errors.append(f"{command.place}: {error}")
        for arguments in invocations(command, "make"):
            errors += [f"{command.place}: there is no make target {word}"
                       for word in arguments if "=" not in word and word not in targets]
    print(f"checked {count} ocr-node commands in {len(pages)} pages", flush=True)
    return errors if count else ["no ocr-node command was found in any page"]


def free_ports(count: int) -> list[int]:
    """Distinct loopback ports that are free now."""
    with contextlib.ExitStack() as stack:
        probes = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [probe.getsockname()[1] for probe in probes]


def with_free_ports(script: str) -> str:
    """Replaces each fixed loopback port by a free one, so that nothing else on this machine is contacted."""
    fixed = sorted(set(FIXED_PORT.findall(script)))
    replacements = dict(zip(fixed, free_ports(len(fixed)), strict=True))
    return FIXED_PORT.sub(lambda port: str(replacements[port[0]]), script)


@contextlib.contextmanager
def mock_aws(path: str, scratch: Path) -> Iterator[str]:
    """Runs moto and yields its URL."""
    for tool in ("moto_server", "aws"):
        if not shutil.which(tool, path=path):
            raise Failure(f"{tool} is not installed: run scripts/install-packages.sh test")
    [port] = free_ports(1)
    with subprocess.Popen(["moto_server", "-H", "127.0.0.1", "-p", str(port)], env={**os.environ, "PATH": path},
                          cwd=scratch, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as server:
        try:
            assert server.stdout
            if not any("Running on" in line for line in server.stdout):
                raise Failure("moto_server did not start")
            # It logs every request, and would block on a full pipe.
            with subprocess.Popen(["cat"], stdin=server.stdout, stdout=subprocess.DEVNULL):
                try:
                    yield f"http://127.0.0.1:{port}"
                finally:
                    server.kill()
        finally:
            server.kill()


def prepare(folder: Path) -> None:
    """Gives a page's working directory the files that a reader would have."""
    (folder / "scans").mkdir(parents=True)
    with (ROOT / "Samples/manifest.csv").open() as manifest:
        scans = [ROOT / "Samples" / row["source"] for row in csv.DictReader(manifest) if row["language"] == "eng"]
    for scan in scans[:SCAN_COUNT]:
        shutil.copy(scan, folder / "scans")
    (folder / "packaging").symlink_to(ROOT / "packaging")
    blocks = BLOCK.finditer((ROOT / "docs/guides/s3.md").read_text())
    (folder / "policy.json").write_text(next(block["body"] for block in blocks if block["kind"] == "json"))
    [port] = free_ports(1)
    (folder / "cluster.conf").write_text(f'[listen]\naddress = "127.0.0.1:{port}"\n[work]\nworkers = 1\n')


def kill_nodes(folder: Path) -> None:
    """Kills the nodes whose data directories are below a folder. Each node's socket gives its process ID."""
    for path in folder.rglob("node.sock"):
        with socket.socket(socket.AF_UNIX) as connection, contextlib.suppress(OSError):
            connection.connect(str(path))
            pid, _, _ = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
            os.kill(pid, signal.SIGKILL)


def missing_line(shown: list[str], output: str) -> str | None:
    """The first line that a page shows and the output lacks."""

    def pattern(text: str) -> str:
        return NUMBER.join(map(re.escape, MEASUREMENT.split(" ".join(text.split()))))

    lines = (" ".join(line.split()) for line in output.splitlines())
    for line in shown:
        parts = [pattern(part) for part in line.split("…")]
        if any(parts) and not any(re.fullmatch(ELLIPSIS.join(parts), real) for real in lines):
            return line
    return None


def run_page(page: Path, folder: Path, variables: dict[str, str]) -> str:
    """Runs a page's commands in a folder, in order, up to the first that fails. Returns them with their output."""
    steps = [command for command in commands(page) if command.is_run]
    if not steps:
        raise Failure(f"{page.relative_to(ROOT)} has no command to run")
    setup = ROOT / "Tests/Manual" / f"{page.stem}.sh"
    # `set -e` ignores a failure on the left of `&&`, so each status is checked as well.
    script = PRELUDE + with_free_ports((setup.read_text() if setup.exists() else "") + "".join(
        f"\nprintf {MARK}\n{step.text}\n[ $? = 0 ]\n" for step in steps))
    inherited = {name: value for name, value in os.environ.items()
                 if not name.startswith(("AWS_", "NODE_")) and not name.lower().endswith("_proxy")}
    environment = inherited | variables | {
        "XDG_STATE_HOME": str(folder / "state"), "XDG_DATA_HOME": str(folder / "share"), "TMPDIR": str(folder),
        "NODE_CLOUD_PROVIDER": "none", "AWS_EC2_METADATA_DISABLED": "true", "ORT_DISABLE_TELEMETRY": "1",
        "REPOSITORY": str(ROOT),
    }
    log = folder.with_suffix(".log")
    try:
        with log.open("w") as file:
            status = subprocess.run(
                ["timeout", str(PAGE_LIMIT_SECONDS), "bash", "-c", script], cwd=folder, env=environment,
                stdin=subprocess.DEVNULL, stdout=file, stderr=file, check=False).returncode
    finally:
        kill_nodes(folder)
    preparation, *outputs = log.read_text(errors="replace").split(MARK)
    results = list(zip(steps, outputs, strict=False))
    transcript = "".join(f"$ {step.text}\n{output}" for step, output in results)
    if status != 0 or len(results) < len(steps):
        place = results[-1][0].place if results else setup.relative_to(ROOT)
        raise Failure(f"{place}: exit status {status}\n{transcript or preparation}")
    for step, output in results:
        if line := missing_line(step.output, output):
            raise Failure(f"{step.place}: the output lacks the line `{line}`\n{transcript}")
    if not any(step.output for step in steps):
        raise Failure(f"{page.relative_to(ROOT)} shows no output\n{transcript}")
    return transcript


def run_readme(binary: Path, scratch: Path) -> str:
    """Runs the README in a stand-in for a clone after `make demo`. Its own commands must put `ocr-node` on the PATH."""
    clone = scratch / "clone"
    (clone / QUICK_BUILD).parent.mkdir(parents=True)
    (clone / QUICK_BUILD).symlink_to(binary)
    shutil.copytree(ROOT / "Samples", clone / "Samples")
    # The seeds of a node that is installed on this machine must not apply.
    configuration = scratch / "empty.conf"
    configuration.touch()
    return run_page(ROOT / "README.md", clone, {"NODE_CONFIG": str(configuration)})


def run_guide(page: Path, scratch: Path) -> str:
    """Runs a guide with `ocr-node` installed. One that names a bucket gets a mock of AWS to itself."""
    path = os.pathsep.join([str(scratch), str(ROOT / ".build/moto/bin"), os.environ["PATH"]])
    folder = scratch / page.stem
    prepare(folder)
    uses_aws = any("s3://" in command.text for command in commands(page) if command.is_run)
    # Otherwise a closed port stands in, so that no request can reach the real service.
    with mock_aws(path, scratch) if uses_aws else contextlib.nullcontext("http://127.0.0.1:1") as endpoint:
        return run_page(page, folder, {
            "PATH": path, "NODE_DATA_DIR": str(folder / "node-data"), "AWS_ENDPOINT_URL": endpoint,
            "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_PAGER": "", "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
        })


def main() -> int:
    """Returns the exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--show", action="store_true")
    parser.add_argument("binary", nargs="?", type=Path, default=ROOT / QUICK_BUILD)
    parser.add_argument("pages", nargs="*", type=Path)
    arguments = parser.parse_args()
    binary = arguments.binary.resolve()
    if not binary.is_file():
        print(f"error: {binary} does not exist: run make test, which builds it", file=sys.stderr)
        return 1
    readme = ROOT / "README.md"
    pages = [page.resolve() for page in arguments.pages] or [
        readme, *(page for folder in GUIDE_FOLDERS for page in sorted(ROOT.glob(f"docs/{folder}/*.md")))]
    # Unwinds, so that the mock and the nodes are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    errors = usage_errors(binary)
    # In /tmp, because a Unix socket's path must be short.
    with (tempfile.TemporaryDirectory(prefix="ocr-docs.", dir="/tmp", ignore_cleanup_errors=True) as name,
          ThreadPoolExecutor(PARALLEL_PAGE_COUNT) as pool):
        scratch = Path(name)
        (scratch / "ocr-node").symlink_to(binary)
        runs = [pool.submit(run_readme, binary, scratch) if page == readme else pool.submit(run_guide, page, scratch)
                for page in pages]
        try:
            for page, run in zip(pages, runs, strict=True):
                try:
                    transcript = run.result()
                    print(f"ran {page.relative_to(ROOT)}", *([transcript] if arguments.show else []), sep="\n")
                except Failure as failure:
                    errors.append(str(failure))
        finally:
            pool.shutdown(cancel_futures=True)
    times = os.times()
    print(f"{times.children_user + times.children_system:.1f} CPU seconds, without detached nodes")
    for error in errors:
        print(f"error: {error}", file=sys.stderr)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
