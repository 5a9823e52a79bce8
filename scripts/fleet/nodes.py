"""A fleet of real nodes on loopback, and the commands that a user runs against it."""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from fleet.checks import PATIENCE_SECONDS, CheckFailed, Row, check, say, until


@dataclass
class Export:
    """What `export` has written. `failures` are the sources that it lists as such."""

    status: int
    message: str
    is_written: bool = False
    is_complete: bool = False
    rows: list[Row] = field(default_factory=list)
    failures: set[str] = field(default_factory=set)


def json_lines(text: str) -> list[Row]:
    """Parses JSON Lines."""
    return [json.loads(line) for line in text.splitlines()]


class Fleet:
    """Nodes with one key that find each other through a shared folder or a bucket."""

    def __init__(self, binary: Path, folder: Path, prefix: str = "n") -> None:
        self.binary = binary
        self.folder = folder
        self.prefix = prefix
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.started = 0
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("NODE_", "AWS_"))}
        self.environment |= {
            "NODE_CONFIG": str(folder / "cluster.conf"),
            "NODE_CLOUD_PROVIDER": "none",
            "NODE_QUALITY": "plain",
            "AWS_EC2_METADATA_DISABLED": "true",
        }
        (folder / "seeds").mkdir()
        self.configure()
        check(self.run("keygen", str(folder / "key")).returncode == 0, "keygen failed")

    def configure(self, work: str = "", rest: str = "", seeds: list[str] | None = None, cluster: str = "") -> None:
        """Writes the configuration of the nodes that start from now on."""
        seeds = [str(self.folder / "seeds")] if seeds is None else seeds
        (self.folder / "cluster.conf").write_text(
            f'[cloud]\nprovider = "none"\n[cluster]\nseeds = {json.dumps(seeds)}\n'
            f'{cluster}\n[work]\nworkers = 1\nreuse = "off"\n{work}\n{rest}\n'
        )

    def run(self, *words: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command of the binary."""
        return subprocess.run(
            [self.binary, *words],
            env=self.environment,
            cwd=self.folder,
            input=text,
            text=True,
            capture_output=True,
            timeout=PATIENCE_SECONDS + 60,
            check=False,
        )

    def ask(self, *words: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a command against the oldest node that is left."""
        return self.run(*words, "--data-dir", str(self.folder / next(iter(self.processes))), text=text)

    def add(self, count: int) -> None:
        """Starts nodes with empty disks."""
        for _ in range(count):
            self.started += 1
            self.start(f"{self.prefix}{self.started}")

    def start(self, name: str, *words: str, **variables: str) -> None:
        """Starts a node, on its old disk if it has one. `words` are the command and where to listen."""
        with (self.folder / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                [
                    self.binary,
                    *(words or ("start", "--listen", "127.0.0.1:0")),
                    "--data-dir",
                    self.folder / name,
                    "--name",
                    name,
                    "--key",
                    self.folder / "key",
                ],
                env=self.environment | variables,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def destroy(self, names: list[str]) -> None:
        """Kills nodes at the same moment and deletes their disks."""
        for name in names:
            if self.processes[name].poll() is None:
                os.killpg(self.processes[name].pid, signal.SIGKILL)
        for name in names:
            self.processes.pop(name).wait()
            shutil.rmtree(self.folder / name, ignore_errors=True)

    def status(self) -> Row:
        """The status document; empty while the node does not answer. Its exit status must match its verdict."""
        answer = self.ask("status", "--json", "--timeout", "60s")
        status: Row = json.loads(answer.stdout) if answer.stdout.startswith("{") else {}
        check(
            not status or status["work"]["complete"] == (answer.returncode == 0), "status contradicts its exit status"
        )
        return status

    def settle(self, seconds: float = PATIENCE_SECONDS) -> None:
        """Waits until all nodes are members and every shard has all its replicas."""

        def is_settled() -> bool:
            status = self.status()
            return bool(
                status
                and status["cluster"]["nodes_alive"] == len(self.processes)
                and not status["cluster"]["under_replicated_shards"]
                and status["work"]["complete"]
            )

        try:
            until(f"{len(self.processes)} nodes have settled", is_settled, seconds)
        except CheckFailed:
            for name, process in self.processes.items():
                log = (self.folder / f"{name}.log").read_text(errors="replace")
                say(f"{name}: exit status {process.poll()}; its log ends with:\n{log[-2000:]}")
            raise

    def exported(self, *flags: str, batch: str = "b") -> Export:
        """Exports a batch as JSON Lines."""
        with tempfile.TemporaryDirectory(dir=self.folder) as folder:
            path = Path(folder) / "out.jsonl"
            words = ("export", "--batch", batch, "-o", str(path), *flags)
            answer = self.run(*words) if "--from" in flags else self.ask(*words)
            if not path.exists():
                check(answer.returncode != 0, "an export exited with 0 and wrote nothing")
                return Export(answer.returncode, answer.stderr)
            is_complete = bool(json.loads(Path(f"{path}.manifest.json").read_text())["complete"])
            check("--partial" in flags or is_complete or answer.returncode != 0, "an incomplete export exited with 0")
            failures = {row["source"] for row in json_lines(Path(f"{path}.failures.jsonl").read_text())}
            return Export(answer.returncode, answer.stderr, True, is_complete, json_lines(path.read_text()), failures)

    def export(self, *flags: str) -> tuple[bool, list[Row]]:
        """Whether the export of the batch claims to be complete, and its rows."""
        export = self.exported(*flags)
        return export.is_complete, export.rows

    def submit_blank_pages(self, count: int, batch: str = "b") -> None:
        """Submits a list, which the cluster cannot read again by itself."""
        pages = self.folder / f"pages-{batch}"
        pages.mkdir(exist_ok=True)
        paths = [pages / f"{number}.pbm" for number in range(count)]
        for path in paths:
            if not path.exists():
                path.write_bytes(b"P4\n32 32\n" + bytes(128))
        # Repeating a submission is safe, and is what a user does when a busy cluster has not answered in time.
        until(
            "the submission is accepted",
            lambda: (
                self.ask("submit", "-", "--batch", batch, text="".join(f"{path}\n" for path in paths)).returncode == 0
            ),
        )
