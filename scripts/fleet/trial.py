"""Plays one case of the fault matrix: a user who repeats what fails, and whose every success the oracle checks.

- A claim is `wait`, `export`, `drain --cluster` or its dry run exiting with 0, the API's `succeeded`, or an idle exit.
  It covers the files of all accepted submissions. The sink may be open only while a watch or a submission runs.
- A claim that began before damage after closing, or before a late write, is not held to it. All later ones are.
- A fault that holds the user up ends after HOLD_SECONDS, and after every claim has been asked for. Then the fleet must
  finish and exit. No file may fail, unless access to that very file was denied.
- After damage, the user helps as the manual says: deletes the damaged object and submits again. A fleet whose sink was
  damaged after closing may still refuse to finish.
"""

from __future__ import annotations

import contextlib
import functools
import subprocess
import time
from collections.abc import Callable
from concurrent import futures
from pathlib import Path

import requests

from declared_models import adapted, install
from fleet import scans
from fleet.cases import Case, Damage, RequestFault
from fleet.checks import POLL_SECONDS, STOPPING, CheckFailed, check, until
from fleet.injection import ATTEMPTS, Injector
from fleet.oracle import Oracle, page_problem, without
from fleet.plan import Plan
from fleet.records import FIRST_WORD, UNSPLIT_PAGES, Content
from fleet.store import UNAVAILABLE, Object
from fleet.views import BATCH
from fleet.world import STARTUP_SECONDS, World

IDLE_SECONDS = 5
#: Longer than the idle time, and than all attempts of a request that times out.
HOLD_SECONDS = 8
#: The time for repairing damage after closing, which is not demanded.
REPAIR_SECONDS = 10
#: The pause before a command is repeated doubles up to this.
LONGEST_PAUSE_SECONDS = 8
FAILED = 1
FIRST, SECOND, BOOK = "a/1.png", "a/2.png", "a/3.pdf"
LATER = "b/4.png"
#: Several, so that they have different replicas.
UPLOADS = tuple(f"upload-{number}.png" for number in range(6))
CONTENTS = {
    FIRST: Content(FIRST_WORD, "o"),
    SECOND: Content(FIRST_WORD + 1, "o"),
    LATER: Content(FIRST_WORD + 2, "o"),
    BOOK: Content(FIRST_WORD + 3, "o" * (UNSPLIT_PAGES + 1)),
} | {name: Content(FIRST_WORD + 4 + UNSPLIT_PAGES + number, "o") for number, name in enumerate(UPLOADS)}
SOURCES = {
    "submit": (FIRST, LATER),
    "watch": (FIRST, SECOND),
    "pdfs": (FIRST, BOOK),
    "resume": (FIRST, SECOND),
    "drain": (FIRST, SECOND),
    "uploads": (FIRST, *UPLOADS),
    "model": (FIRST,),
    "corrections": (FIRST, SECOND),
}
#: What people make of the texts of two files.
CORRECTED = {FIRST: Content(FIRST_WORD + 100, "o"), SECOND: Content(FIRST_WORD + 101, "o")}


class Violated(Exception):
    """The trial has found problems, and its remaining steps would only repeat them."""


class Refused(Exception):
    """The fleet has not repaired damage after closing, and has not reported success either."""


@functools.cache
def source(name: str) -> bytes:
    """The bytes of a source."""
    return scans.render(name, CONTENTS[name])


def abandoned_store(binary: Path, folder: Path) -> dict[str, Object]:
    """The objects that a fleet leaves behind if it is stopped after the first of two files."""
    with contextlib.ExitStack() as cleanup:
        world = World(binary, folder, Plan(), cleanup)
        for name in SOURCES["resume"]:
            world.store.put(name, source(name))
        world.store.rule = lambda request: UNAVAILABLE if request.key == SECOND else None
        fleet = world.new_fleet(1)
        fleet.succeed("resume", "--cluster")
        fleet.succeed("submit", world.root + "a/", *BATCH, "--sink", world.sink)
        until("the first file is done", lambda: fleet.status()["work"]["done"], STARTUP_SECONDS)
        fleet.succeed("stop", "--cluster")
        until("the node has exited", lambda: not fleet.running, STARTUP_SECONDS)
        check(world.results(), "a node that was stopped did not deliver its text")
        return world.store.under("")


class Trial:
    """`patience` bounds each step, in seconds. `problems` gets every broken promise."""

    def __init__(self, world: World, case: Case, patience: float) -> None:
        self.world, self.fleet, self.case, self.patience = world, world.fleet, case, patience
        has_pdfs = case.run in ("pdfs", "corrections")
        self.oracle = Oracle(world, {name: CONTENTS[name] for name in SOURCES[case.run]}, has_pdfs)
        #: What each file must read as, once it is submitted.
        self.contents = dict(CONTENTS)
        self.fault = Injector(world.store, world.sink_prefix, case, self.oracle.is_delivered, world.note)
        self.pool = world.cleanup.enter_context(futures.ThreadPoolExecutor(1))
        # A step that hangs ends with the nodes. The world then ends those that the step has restarted.
        world.cleanup.callback(lambda: self.fleet.destroy(list(self.fleet.processes)))
        self.problems: list[str] = []
        self.owed: dict[str, Content] = {}
        #: Each repeats one submission, and returns whether it was accepted.
        self.submissions: list[Callable[[], bool]] = []
        self.is_submitting = self.is_watching = self.exits_when_idle = False
        #: Whether the user has yet to submit again, after deleting a damaged object.
        self.must_submit = False
        #: Whether the latest claim was wrong, but may have been made before the fault.
        self.is_inconclusive = False

    @property
    def denied_file(self) -> str | None:
        """The file whose source, layer or PDF the case denies access to. It alone may fail."""
        if not isinstance(self.case, RequestFault) or self.case.fault != "denied":
            return None
        name = self.case.call.name
        return BOOK if name.startswith("layers/") else next((file for file in CONTENTS if file in name), None)

    # The runs

    def play(self, abandoned: Callable[[], dict[str, Object]]) -> None:
        """Plays the case. Raises CheckFailed, Violated or Refused."""
        match self.case.run:
            case "submit":
                self.start(FIRST, LATER)
                self.submit("a/")
                self.wait()
                self.fault.stage = "second"
                self.submit("b/")
                self.finish()
                self.fault.stage = "export"
                self.insist("export", self.export)
                self.insist("export --from", self.export_from_sink)
                self.drain_cluster()
            case "watch":
                self.start(FIRST)
                self.is_watching = True
                self.submit("a/", "--watch", "--interval", "1s")
                self.wait()
                self.fault.stage = "second"
                self.add_watched(SECOND)
                self.finish()
                self.drain_cluster()
            case "pdfs":
                self.start(FIRST, BOOK, exits_when_idle=True)
                self.submit("a/", "--outputs", "pdf-layer")
                self.finish()
                self.await_idle_exit()
            case "resume":
                self.world.store.objects.update(abandoned())
                self.start(exits_when_idle=True)
                self.submit("a/")
                self.finish()
                self.await_idle_exit()
            case "drain":
                self.start(FIRST, SECOND, nodes=2)
                self.submit("a/")
                self.drain_node()
                self.finish()
                self.drain_cluster()
            case "uploads":
                self.start(FIRST, nodes=3)
                self.fleet.succeed("pause", "--cluster")
                self.submit("a/")
                self.upload(*UPLOADS)
                self.drain_node()
                # The replicas must cover the loss of a disk from the moment at which the drain returns.
                self.fleet.destroy(list(self.fleet.processes)[-1:])
                self.insist("resume", lambda: not self.fleet.ask("resume", "--cluster").returncode)
                self.finish()
                self.drain_cluster()
            case "model":
                name = install(self.world.folder / "tessdata", adapted())
                self.fleet.environment["TESSDATA_PREFIX"] = str(self.world.folder / "tessdata")
                self.oracle.models[f"{self.world.sink_prefix}models/{name}.traineddata"] = adapted()
                self.start(FIRST)
                self.submit("a/", "--language", "letters")
                self.finish()
                self.drain_cluster()
            case "corrections":
                self.play_corrections()

    def play_corrections(self) -> None:
        """Loses the whole fleet as soon as it has confirmed one correction, and makes another on the next fleet."""
        self.oracle.words |= {content.first_word for content in CORRECTED.values()}
        self.start(FIRST, SECOND)
        self.submit("a/", "--outputs", "pdf-layer")
        self.wait()
        self.fault.stage = "correct"
        self.correct(FIRST)
        self.fleet.destroy(list(self.fleet.processes))
        self.fault.stage = "second"
        self.fleet = self.world.fleet = self.world.empty_fleet()
        # A fleet owes nothing before it has the batch. From then on, it owes the corrected word too.
        self.owed = {}
        self.start()
        self.submit("a/", "--outputs", "pdf-layer")
        self.wait()
        self.correct(SECOND)
        self.finish()
        self.drain_cluster()

    def correct(self, name: str) -> None:
        """Corrects the word of a file. Until that is confirmed, the file may have either word."""
        path = self.world.folder / f"{Path(name).name}.txt"
        path.write_text(f"{scans.HEADING} {CORRECTED[name].first_word}\n")
        self.owed, self.is_submitting = without(self.owed, name), True
        self.insist("correct", lambda: not self.fleet.ask("correct", *BATCH, str(path)).returncode)
        self.contents[name] = CORRECTED[name]
        self.owed, self.is_submitting = self.owed | {name: CORRECTED[name]}, False

    def start(self, *names: str, nodes: int = 1, exits_when_idle: bool = False) -> None:
        """Writes sources and starts the fleet."""
        for name in names:
            self.world.store.put(name, source(name))
        self.exits_when_idle = exits_when_idle
        self.fleet.set_up(f'exit_when_idle = "{IDLE_SECONDS * exits_when_idle}s"', 'stall_timeout = "1s"')
        for _ in range(nodes):
            self.fleet.add(1)
            self.await_readiness()
        if nodes > 1:
            self.fleet.settle(STARTUP_SECONDS)

    def await_readiness(self) -> None:
        """Waits until every node that is running serves."""

        def is_ready(name: str) -> bool:
            with contextlib.suppress(requests.ConnectionError):
                return bool(self.world.session.get(f"http://{self.fleet.addresses[name][1]}/readyz", timeout=60).ok)
            return False

        until("the nodes are ready", lambda: all(map(is_ready, self.fleet.running)), STARTUP_SECONDS)

    def restart(self) -> None:
        """Starts the nodes that have exited again, on their disks."""
        for name in self.fleet.processes.keys() - self.fleet.running:
            self.fleet.start(name)
        self.await_readiness()

    def submit(self, folder: str, *flags: str) -> None:
        """Submits the sources that a folder has now."""
        words = ["submit", self.world.root + folder, *BATCH, "--sink", self.world.sink, *flags]

        def attempt() -> bool:
            self.restart()
            if self.fleet.ask(*words).returncode:
                return False
            self.owed = self.owed | {name: self.contents[name] for name in self.world.store.under(folder)}
            self.is_submitting = False
            return True

        self.is_submitting = True
        self.submissions.append(lambda: not self.fleet.ask(*words).returncode)
        self.insist("submit", attempt)

    def upload(self, *names: str) -> None:
        """Sends files to the batch over HTTP, so that only the nodes have them."""

        def attempt() -> bool:
            files = [("file", (name, source(name))) for name in names]
            return bool(self.world.session.post(f"{self.fleet.url}/v1/jobs?batch=b", files=files, timeout=120).ok)

        self.is_submitting = True
        self.submissions.append(attempt)
        self.insist("the upload", attempt)
        self.owed = self.owed | {name: CONTENTS[name] for name in names}
        self.is_submitting = False

    def add_watched(self, name: str) -> None:
        """Adds a file. It is owed once the watch has downloaded it, or has had a call fail since its next scan."""
        fault = self.fault
        with self.world.store.lock:
            self.world.store.put(name, source(name))
            earlier = len(fault.calls)

        def has_sent(method: str, key: str) -> bool:
            return any((call.method, call.name) == (method, key) for call in fault.calls[earlier:])

        self.insist("a scan of the watch", lambda: self.poll(lambda: has_sent("LIST", "a/")))
        hits = fault.hits + ATTEMPTS
        self.insist("the watch", lambda: self.poll(lambda: has_sent("GET", name) or fault.hits > hits))
        self.owed = self.owed | {name: CONTENTS[name]}

    def wait(self) -> None:
        """Waits for the batch, or until an idle fleet has exited."""

        def attempt() -> bool:
            answer = self.run_wait(HOLD_SECONDS + 1)
            if answer.returncode == FAILED and self.fleet.running:
                self.retry_failures(answer.stdout + answer.stderr)
            return answer.returncode == 0 or (self.exits_when_idle and not self.fleet.running)

        self.insist("wait", attempt)

    def retry_failures(self, report: str) -> None:
        """Requeues the jobs that have failed or lack a PDF, once their fault has ended."""
        if not (self.denied_file or isinstance(self.case, Damage)):
            self.problems.append(f"a sound file fails permanently: {report}{self.fleet.ask('jobs', *BATCH).stdout}")
        elif not self.fault.is_active:
            self.fleet.ask("retry", *BATCH, *(self.world.root + name for name in self.owed))

    def finish(self) -> None:
        """Waits for the last results, lets the closed sink be damaged, and asks for every claim."""
        self.wait()
        self.fault.stage = "closed"
        if self.fleet.running:
            self.fault.reach("after")
            self.ask_all(is_thorough=self.fault.is_active or bool(self.fault.changed))

    def drain_node(self) -> None:
        """Drains the newest node while it works, and deletes its disk."""
        name = list(self.fleet.processes)[-1]

        def attempt() -> bool:
            self.restart()
            return not self.fleet.ask("drain", name, "--allow-fewer-replicas").returncode

        self.insist("drain", attempt)
        self.fleet.destroy([name])

    def drain_cluster(self) -> None:
        """Ends the fleet. A user who is told to keep the disks restarts it and stops the watch."""

        def attempt() -> bool:
            began = time.monotonic()
            answer = self.fleet.ask("drain", "--cluster", "--deadline", "5s")
            if answer.returncode == 0:
                self.is_watching = False
                self.judge("drain --cluster", began)
                return True
            # A refused drain leaves the nodes running.
            self.poll(lambda: not self.fleet.running, HOLD_SECONDS if "stopped" in answer.stdout else 0)
            self.restart()
            # A watch that is stopped before it has caught up is interrupted.
            if self.run_wait(HOLD_SECONDS).returncode == 0 and self.is_watching:
                self.fleet.ask("watch", "stop", *BATCH)
            return False

        self.fault.stage = "exit"
        self.insist("drain --cluster", attempt)
        until("the drained nodes have exited", lambda: not self.fleet.running, self.patience)

    def await_idle_exit(self) -> None:
        """Leaves the fleet alone."""
        self.fault.stage = "exit"
        self.insist("the idle exit", lambda: self.poll(lambda: not self.fleet.running))
        statuses = [process.returncode for process in self.fleet.processes.values()]
        check(not any(statuses), f"an idle node exits with an error: {statuses}")
        # The earliest time at which the node can have decided to exit.
        self.judge("the idle exit", self.fault.downloaded + IDLE_SECONDS)

    # The user's persistence

    def poll(self, condition: Callable[[], object], seconds: float = HOLD_SECONDS + 1) -> bool:
        """Whether a condition comes true within some time."""
        deadline = time.monotonic() + seconds
        while not condition():
            if time.monotonic() >= deadline or STOPPING.wait(POLL_SECONDS):
                return False
        return True

    def insist(self, what: str, attempt: Callable[[], bool]) -> None:
        """Repeats a step until it succeeds. The step runs in another thread, because a fault may block it."""
        began, pause = time.monotonic(), 1
        is_optional = isinstance(self.case, Damage) and self.case.moment == "after" and self.fault.hits > 0
        deadline = began + (HOLD_SECONDS + REPAIR_SECONDS if is_optional else self.patience)

        def hold() -> None:
            if self.fault.is_active and time.monotonic() > max(began, self.fault.first_hit) + HOLD_SECONDS:
                self.end_fault()
            check(not STOPPING.is_set(), "interrupted")
            check(time.monotonic() < deadline + self.patience, f"{what} hangs")

        while True:
            running = self.pool.submit(attempt)
            while futures.wait([running], POLL_SECONDS).not_done:
                hold()
            while not running.result() and self.fault.is_active and not self.problems:
                time.sleep(POLL_SECONDS)
                hold()
            if self.problems:
                raise Violated
            if running.result():
                return
            if time.monotonic() > deadline:
                if is_optional:
                    raise Refused
                raise CheckFailed(f"{what} does not succeed after the fault: {self.fleet.ask('status').stdout[-900:]}")
            if self.must_submit:
                self.must_submit = not all(repeat() for repeat in self.submissions)
            STOPPING.wait(pause)
            pause = min(2 * pause, LONGEST_PAUSE_SECONDS)

    def end_fault(self) -> None:
        """Asks for every claim while the fault still lasts."""
        self.ask_all(is_thorough=True)
        self.fault.end()
        self.must_submit = isinstance(self.case, Damage)

    # The claims

    def judge(self, claim: str, began: float) -> None:
        """Checks a report of success by something that began at the given time."""
        if not self.owed:
            return
        # A fleet may end with failures, but `wait` and the API must tell them from success.
        may_fail = None if claim in ("wait", "the API") else self.denied_file
        problem = self.oracle.problem(self.owed, self.is_submitting or self.is_watching, may_fail)
        self.is_inconclusive = bool(problem) and began < self.fault.changed
        if problem and not self.is_inconclusive:
            self.problems.append(f"{claim} reports success, but {problem}")

    def claim(self, name: str, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command whose exit status 0 is a claim."""
        began, owed = time.monotonic(), self.owed
        answer = self.fleet.ask(*words)
        if answer.returncode == 0 and owed is self.owed:
            self.judge(name, began)
        return answer

    def run_wait(self, seconds: int) -> subprocess.CompletedProcess[str]:
        """Runs `wait` with a timeout."""
        return self.claim("wait", "wait", *BATCH, "--timeout", f"{seconds}s")

    def export(self, *flags: str) -> bool:
        """Whether an export succeeds. If so, it must have every page itself."""
        owed, export = self.owed, self.fleet.exported(*flags)
        if export.status == 0 and (problem := page_problem(export.rows, owed, self.oracle.words)):
            self.problems.append(f"{' '.join(['export', *flags[:1]])} reports success, but {problem}")
        return export.status == 0

    def export_from_sink(self) -> bool:
        """The same without the cluster."""
        return self.export("--from", self.world.sink)

    def ask_all(self, is_thorough: bool) -> None:
        """Asks for the claims that change nothing. `wait` and the exports are asked only if `is_thorough`."""
        began, owed = time.monotonic(), self.owed
        with contextlib.suppress(requests.ConnectionError):
            if self.fleet.call("/v1/batches/b").json().get("state") == "succeeded" and owed is self.owed:
                self.judge("the API", began)
        self.claim("the dry run", "drain", "--cluster", "--dry-run")
        if is_thorough:
            self.run_wait(2)
            self.export()
            self.export_from_sink()
