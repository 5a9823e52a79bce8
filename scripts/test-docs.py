#!/usr/bin/env python3
"""Tests the commands in the documentation: scripts/test-docs.py [BINARY]

Every `ocr-node` and `make` command in a code block of any page must use a real subcommand, flag or target. The commands
of the `console` blocks in README.md and docs/start are also run, one shell per page, and must exit with status 0; a
block after `<!-- not run -->` is left out. They run as typed, except that each fixed loopback port is replaced by a
free one. The output that a page shows is not compared.

Nothing leaves this machine: AWS is moto on loopback, and a local node stands in for the instances.
"""

from __future__ import annotations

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
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
PAGE_LIMIT_SECONDS = 900
SCAN_COUNT = 2
BLOCK = re.compile(r"^(?P<skip><!-- not run -->\n)? *```(?P<kind>\w*)\n(?P<body>.*?)^ *```$", re.MULTILINE | re.DOTALL)
FIXED_PORT = re.compile(r"(?<=127\.0\.0\.1:)[1-9]\d*")
# Where `make demo` leaves the binary.
QUICK_BUILD = ".build/quick/debug/node"

# The pages run in a shell where `sudo` does nothing and `aws` can reach only the mock.
PRELUDE = """
set -euo pipefail
sudo() { "$@"; }
aws() { command aws --endpoint-url "$AWS_ENDPOINT_URL" "$@"; }
"""
# What a page expects to exist before its first command.
SETUP = {
    "spot-instances.md": """
aws s3 mb s3://my-archive
aws s3 cp --recursive scans s3://my-archive/scans/
mkdir dist && touch dist/ocr-cluster_0_all.deb
ocr-node start --detach
""",
}


class Failure(Exception):
    """The test cannot run, or a page's commands failed."""


@dataclass(frozen=True)
class Command:
    """A shell command of a page, which may span lines."""

    place: str
    text: str
    is_run: bool


def is_complete(text: str) -> bool:
    """Whether a command ends here, rather than after a backslash or inside quotes."""
    try:
        shlex.split(text, comments=True)
    except ValueError:
        return False
    return True


def commands(page: Path) -> Iterator[Command]:
    """The commands in a page's shell blocks. In a `console` block they start with `$ `, and the rest is output."""
    text = page.read_text()
    for block in BLOCK.finditer(text):
        is_console = block["kind"] == "console"
        if not is_console and block["kind"] not in ("", "sh", "bash"):
            continue
        lines = enumerate(block["body"].splitlines(), text.count("\n", 0, block.start("body")) + 1)
        for number, line in lines:
            if is_console and not line.startswith("$ "):
                continue
            command = line.removeprefix("$ ")
            while not is_complete(command) and (following := next(lines, None)):
                command += "\n" + following[1]
            yield Command(f"{page.relative_to(ROOT)}:{number}", command, is_console and not block["skip"])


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


def run_page(page: Path, folder: Path, variables: dict[str, str]) -> None:
    """Runs a page's commands in a folder, in order, up to the first that fails."""
    steps = [command for command in commands(page) if command.is_run]
    if not steps:
        raise Failure(f"{page.relative_to(ROOT)} has no command to run")
    # `set -e` ignores a failure on the left of `&&`, so each status is checked as well.
    script = PRELUDE + SETUP.get(page.name, "") + with_free_ports("".join(
        f"echo {shlex.quote(f'== {step.place}: {step.text}')}\n{step.text}\n[ $? = 0 ]\n" for step in steps))
    inherited = {name: value for name, value in os.environ.items()
                 if not name.startswith(("AWS_", "NODE_")) and not name.lower().endswith("_proxy")}
    environment = inherited | variables | {
        "XDG_STATE_HOME": str(folder / "state"), "TMPDIR": str(folder), "NODE_CLOUD_PROVIDER": "none",
        "AWS_EC2_METADATA_DISABLED": "true",
    }
    log = folder.with_suffix(".log")
    try:
        with log.open("w") as output:
            subprocess.run(["bash", "-c", script], cwd=folder, env=environment, stdin=subprocess.DEVNULL,
                           stdout=output, stderr=output, timeout=PAGE_LIMIT_SECONDS, check=True)
    except (subprocess.CalledProcessError, subprocess.TimeoutExpired) as error:
        raise Failure(log.read_text().rpartition("\n== ")[2].removeprefix("== ").strip()) from error
    finally:
        kill_nodes(folder)
    print(f"ran {len(steps)} commands of {page.relative_to(ROOT)}", flush=True)


def run_readme(binary: Path, scratch: Path) -> None:
    """Runs the README in a stand-in for a clone after `make demo`. Its own commands must put `ocr-node` on the PATH."""
    clone = scratch / "clone"
    (clone / QUICK_BUILD).parent.mkdir(parents=True)
    (clone / QUICK_BUILD).symlink_to(binary)
    shutil.copytree(ROOT / "Samples", clone / "Samples")
    # The seeds of a node that is installed on this machine must not apply.
    configuration = scratch / "empty.conf"
    configuration.touch()
    run_page(ROOT / "README.md", clone, {"NODE_CONFIG": str(configuration)})


def run_tutorials(binary: Path, scratch: Path) -> None:
    """Runs the pages of docs/start, with `ocr-node` installed and a mock of AWS."""
    (scratch / "ocr-node").symlink_to(binary)
    path = os.pathsep.join([str(scratch), str(ROOT / ".build/moto/bin"), os.environ["PATH"]])
    with mock_aws(path, scratch) as endpoint:
        for page in sorted(ROOT.glob("docs/start/*.md")):
            folder = scratch / page.stem
            prepare(folder)
            run_page(page, folder, {
                "PATH": path, "NODE_DATA_DIR": str(folder / "node-data"), "AWS_ENDPOINT_URL": endpoint,
                "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_DEFAULT_REGION": "us-east-1",
                "AWS_PAGER": "", "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
            })


def main() -> int:
    """Returns the exit status."""
    binary = Path(sys.argv[1] if len(sys.argv) > 1 else ROOT / QUICK_BUILD).resolve()
    if not binary.is_file():
        print(f"error: {binary} does not exist: run make test, which builds it", file=sys.stderr)
        return 1
    # Unwinds, so that the mock and the nodes are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    errors = usage_errors(binary)
    # In /tmp, because a Unix socket's path must be short.
    with tempfile.TemporaryDirectory(prefix="ocr-docs.", dir="/tmp", ignore_cleanup_errors=True) as name:
        for run in (run_readme, run_tutorials):
            try:
                run(binary, Path(name))
            except Failure as failure:
                errors.append(str(failure))
    for error in errors:
        print(f"error: {error}", file=sys.stderr)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
