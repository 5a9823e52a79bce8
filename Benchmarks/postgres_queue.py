"""The queue to compare with: PostgreSQL, `FOR UPDATE SKIP LOCKED`, claim and complete, each durable.

    python3 postgres_queue.py [--jobs 10000] [--clients 16] [--result-bytes 3000] [--json]

Starts a private cluster on a Unix socket in a temporary folder (no TCP at all), fills a table, lets pgbench's clients
claim and complete every job, checks that all are done, and takes everything away again. Durability as shipped:
fsync, synchronous_commit and full_page_writes on.
"""

from __future__ import annotations

import argparse
import json
import os
import pwd
import random
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness import Failed, Scratch, Unavailable, end_process, exit_on_signals, last_words, run, spawn

CLAIM = """UPDATE jobs SET state = 'running', attempts = attempts + 1
 WHERE id = (SELECT id FROM jobs WHERE state = 'pending' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)
 RETURNING id \\gset
UPDATE jobs SET state = 'done', result = '{result}' WHERE id = :id;
"""

# One commit stores a result and claims the next job, so that a worker waits least. It returns 0 if none is left.
EXCHANGE = """WITH stored AS (UPDATE jobs SET state = 'done', result = '{result}' WHERE id = $1),
 claimed AS (UPDATE jobs SET state = 'running', attempts = attempts + 1
  WHERE id = (SELECT id FROM jobs WHERE state = 'pending' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id)
 SELECT coalesce(max(id), 0) FROM claimed"""

SCHEMA = """CREATE TABLE jobs (id bigserial PRIMARY KEY, state text NOT NULL DEFAULT 'pending',
 attempts integer NOT NULL DEFAULT 0, payload text NOT NULL, result text);
INSERT INTO jobs (payload) SELECT '/scans/folder/' || i || '.tif' FROM generate_series(1, {jobs}) AS i;
CREATE INDEX jobs_pending ON jobs (id) WHERE state = 'pending';
"""


def server_folder() -> Path:
    """The newest installed server's programs; Debian keeps them out of PATH."""
    def version(path: Path) -> float:
        try:
            return float(path.parent.name)
        except ValueError:
            return 0
    found = [path for path in Path("/usr/lib/postgresql").glob("*/bin") if (path / "initdb").exists()]
    if found:
        return max(found, key=version)
    initdb = shutil.which("initdb")
    if initdb:
        return Path(initdb).resolve().parent
    raise Unavailable("PostgreSQL's server is not installed: run scripts/install-packages.sh bench (Debian package "
                      "postgresql)")


def result_text(count: int) -> str:
    """Words of a fixed seed: compresses like a page of text, unlike one letter repeated."""
    random_words = random.Random(3000)
    letters = "etaoinshrdlucmfwypvbgkjqxz"
    words: list[str] = []
    length = 0
    while length < count:
        word = "".join(random_words.choices(letters, weights=range(26, 0, -1), k=random_words.randint(2, 10)))
        words.append(word)
        length += len(word) + 1
    return " ".join(words)[:count]


@dataclass(frozen=True)
class Server:
    """A running server: the folder of its programs, the arguments of its clients and the options of their processes."""

    programs: Path
    address: list[str]
    options: dict[str, Any]
    limit_seconds: float

    @property
    def psql(self) -> list[str]:
        """The command of a client that prints bare values and exits at the first error."""
        return [str(self.programs / "psql"), *self.address, "-d", "postgres", "-X", "-q", "-A", "-t", "-v",
                "ON_ERROR_STOP=1"]

    def sql(self, text: str) -> str:
        """The output of one statement."""
        return run([*self.psql, "-c", text], self.limit_seconds, **self.options).out.decode().strip()

    def fill(self, jobs: int) -> None:
        """Creates the queue with so many pending jobs, numbered from 1."""
        for statement in [*SCHEMA.format(jobs=jobs).split(";\n"), "VACUUM ANALYZE jobs", "CHECKPOINT"]:
            if statement.strip():
                self.sql(statement)

    def check_done(self, jobs: int, result_bytes: int) -> None:
        """Raises Failed unless every job was claimed once and has its result."""
        done = int(self.sql("SELECT count(*) FROM jobs WHERE state = 'done' AND length(result) = "
                            f"{result_bytes} AND attempts = 1"))
        if done != jobs:
            raise Failed(f"PostgreSQL finished {done} of {jobs} jobs")


@contextmanager
def private_cluster(limit_seconds: float) -> Iterator[Server]:
    """A new cluster, running."""
    programs = server_folder()
    pgbench = programs / "pgbench"
    if not pgbench.exists():
        raise Unavailable(f"{pgbench} is not there: install the Debian package postgresql-contrib or postgresql")
    identity: dict[str, Any] = {}
    if os.geteuid() == 0:
        # The server refuses to run as root.
        try:
            account = pwd.getpwnam("postgres")
        except KeyError:
            raise Unavailable("there is no user postgres to run the server as") from None
        identity = {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}
    environment = {key: value for key, value in os.environ.items() if not key.startswith("PG")}
    environment["LC_ALL"] = "C.UTF-8"
    with Scratch() as folder, open(folder / "log", "w+b") as log:
        if identity:
            os.chown(folder, identity["user"], identity["group"])
        data = folder / "data"
        common = {"env": environment, "cwd": folder, **identity}
        run([str(programs / "initdb"), "-D", str(data), "-U", "bench", "-A", "trust", "-E", "UTF8",
             "--no-instructions"], limit_seconds, **common)
        # The socket's folder is closed to everybody else: that is what makes "trust" safe.
        server = spawn([str(programs / "postgres"), "-D", str(data), "-c", "listen_addresses=", "-c",
                        f"unix_socket_directories={folder}", "-c", "shared_buffers=256MB", "-c", "fsync=on", "-c",
                        "synchronous_commit=on", "-c", "full_page_writes=on"],
                       stdin=subprocess.DEVNULL, stdout=log, stderr=log, **common)
        try:
            address = ["-h", str(folder), "-U", "bench"]
            begin = time.monotonic()
            while run([str(programs / "pg_isready"), *address, "-d", "postgres", "-q"], 10, accept=(0, 1, 2),
                      **common).code != 0:
                if server.poll() is not None or time.monotonic() - begin > 60:
                    raise Failed(f"the PostgreSQL server did not start: {last_words(log)}")
                time.sleep(0.1)
            yield Server(programs, address, common, limit_seconds)
        finally:
            end_process(server, signal.SIGINT, 20)


def measure(jobs: int, clients: int = 16, result_bytes: int = 3000, limit_seconds: float = 600
            ) -> dict[str, Any]:
    """Jobs a second from the first claim to the last completion. Raises when not every job ended as done."""
    per_client = max(1, jobs // clients)
    jobs = per_client * clients
    with private_cluster(limit_seconds) as server:
        server.fill(jobs)
        with Scratch(mode=0o755) as folder:
            script = folder / "claim.sql"
            script.write_text(CLAIM.format(result=result_text(result_bytes)))
            script.chmod(0o644)
            ran = run([str(server.programs / "pgbench"), *server.address, "-n", "-M", "prepared", "-c", str(clients),
                       "-j", "2", "-t", str(per_client), "-f", str(script), "postgres"], limit_seconds,
                      **server.options)
        server.check_done(jobs, result_bytes)
        rate = next((float(line.split("=")[1].split()[0]) for line in ran.out.decode().splitlines()
                     if line.startswith("tps =")), jobs / ran.seconds)
        in_force = {name: server.sql(f"SHOW {name}") for name in ("server_version", "fsync", "synchronous_commit",
                                                                 "full_page_writes", "shared_buffers")}
        return {"jobs_per_second": rate, "jobs": jobs, "clients": clients, "seconds": ran.seconds,
                "database_bytes": int(server.sql("SELECT pg_database_size('postgres')")), "settings": in_force}


def ask(client: subprocess.Popen[bytes], statements: str) -> int:
    """Sends statements to a running psql, and returns the one number that they print."""
    assert client.stdin and client.stdout
    client.stdin.write(f"{statements};\n".encode())
    if not (line := client.stdout.readline()):
        raise Failed("a worker lost its connection to PostgreSQL")
    return int(line)


@dataclass(frozen=True)
class PacedRun:
    """`seconds` is from releasing the connected workers until the last result is committed."""

    seconds: float
    #: The share of the workers' time, until each found the queue empty, that was not the duration of a job.
    delay_share: float


def run_paced(speeds: list[float], job_seconds: list[float], result_bytes: int, limit_seconds: float) -> PacedRun:
    """Runs a worker for each speed, which takes the oldest job and sleeps for its seconds divided by the speed. Raises
    when not every job ended as done."""
    def work(client: subprocess.Popen[bytes], speed: float) -> tuple[float, float]:
        job, busy = 0, 0.0
        while job := ask(client, f"EXECUTE exchange({job})"):
            busy += job_seconds[job - 1] / speed
            time.sleep(job_seconds[job - 1] / speed)
        return busy, time.monotonic() - begin

    with private_cluster(limit_seconds) as server, ThreadPoolExecutor(len(speeds)) as pool, ExitStack() as stack:
        server.fill(len(job_seconds))
        clients = []
        for _ in speeds:
            client = stack.enter_context(
                spawn(server.psql, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, **server.options))
            # Before the pool waits for its threads, so that an interrupt ends them too.
            stack.callback(end_process, client, signal.SIGKILL, 0)
            ask(client, f"PREPARE exchange(bigint) AS {EXCHANGE.format(result=result_text(result_bytes))}; SELECT 0")
            clients.append(client)
        begin = time.monotonic()
        try:
            busy, ends = zip(*pool.map(work, clients, speeds, timeout=limit_seconds), strict=True)
        except TimeoutError:
            raise Failed(f"PostgreSQL's workers did not finish within {limit_seconds:.0f} s") from None
        server.check_done(len(job_seconds), result_bytes)
        return PacedRun(max(ends), 1 - sum(busy) / sum(ends))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--jobs", type=int, default=10_000)
    parser.add_argument("--clients", type=int, default=16)
    parser.add_argument("--result-bytes", type=int, default=3000)
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    exit_on_signals()
    try:
        figures = measure(arguments.jobs, arguments.clients, arguments.result_bytes)
    except Unavailable as error:
        print(f"bench: {error}", file=sys.stderr)
        return 69
    except Failed as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    print(json.dumps(figures) if arguments.json else
          f"{figures['jobs_per_second']:,.0f} jobs/s ({figures['jobs']} jobs, {figures['clients']} clients, "
          f"PostgreSQL {figures['settings']['server_version']})")
    return 0


if __name__ == "__main__":
    sys.exit(main())
