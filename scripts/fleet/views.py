"""Asks every front end about the batch, and compares its answer with the model.

A message starts with the front end and what is wrong, and has its details after a colon. Failures with the same start
count as the same when a plan is shrunk.
"""

from __future__ import annotations

import io
import tarfile
import tempfile
from pathlib import Path

from fleet.checks import Row, check
from fleet.model import Model
from fleet.nodes import Export, json_lines
from fleet.records import Page, Record, Sighting, State, describe
from fleet.scans import HEADING, words_in, words_in_pdf
from fleet.world import World

BATCH = ("--batch", "b")


def words_of(record: Record) -> list[int]:
    """The words that a file's document must have."""
    return [word for _, word, _ in record.pages]


class Views:
    """One round of questions. All disagreements of a round are reported together."""

    def __init__(self, world: World, model: Model) -> None:
        self.world, self.fleet, self.model = world, world.fleet, model
        self.problems: list[str] = []
        self.seen: dict[str, Sighting] = {}
        #: The files that have a row, each with one of its possible records. All of those have the same text.
        self.files: dict[str, Record] = {}
        #: Files with text whose PDF the sink lacks, because their original is gone.
        self.unprinted: set[str] = set()
        #: Files whose other parts the user has given up. The manual does not say whether they count as failures.
        self.truncated: set[str] = set()

    def expect(self, what: str, actual: object, *allowed: object, about: str = "") -> bool:
        """Notes a disagreement unless the answer is one of those allowed."""
        if actual not in allowed:
            expected = " or ".join(map(repr, allowed))
            self.problems.append(f"{what}: {actual!r}, expected {expected} {about}".strip())
        return actual in allowed

    def report(self) -> None:
        """Fails if there was any disagreement."""
        check(not self.problems, "\n".join(self.problems))

    def sightings(self, rows: list[Row]) -> dict[str, Sighting]:
        """What the rows of an export show of each file."""
        pages: dict[str, list[Page]] = {}
        outcomes: dict[str, set[str]] = {}
        for row in rows:
            name = self.world.name(row["source"])
            outcomes.setdefault(name, set()).add(row["outcome"])
            pages.setdefault(name, []).extend(
                ((row["page"] or 1) + index, word, row["language"])
                for index, text in enumerate((row["text"] or "").split("\f"))
                for word in words_in(text)
            )
        return {name: Sighting(tuple(sorted(pages[name])), frozenset(outcomes[name])) for name in pages}

    @property
    def lacking(self) -> set[str]:
        """The files that certainly lack a page."""
        return {name for name, record in self.files.items() if not record.is_whole} - self.truncated

    @property
    def not_relabelled(self) -> set[str]:
        """The files that may have kept their text after a `relabel` that failed."""
        files = self.model.batch.files
        return {name for name in files for record in files[name] for part in record.parts if part.is_not_relabelled}

    def verdicts(self, success: object, failure: object) -> tuple[object, ...]:
        """Which of two answers about the batch are right."""
        if self.lacking or self.unprinted:
            return (failure,)
        return (success, failure) if self.truncated or self.not_relabelled else (success,)

    def text_verdicts(self, success: object, failure: object, name: str = "") -> tuple[object, ...]:
        """The same for an answer about the text of the batch or a file, for which a missing PDF need not matter."""
        if any(file.startswith(name) for file in self.lacking):
            return (failure,)
        is_open = any(file.startswith(name) for file in self.unprinted | self.truncated)
        return (success, failure) if is_open else (success,)

    def states(self, name: str) -> list[str]:
        """The states that a file may have."""
        states = {str(record.state) for record in self.model.batch.files[name]}
        return sorted(states | ({"failed"} if name in self.unprinted | self.truncated | self.not_relabelled else set()))

    # A finished batch

    def finished(self, wait_status: int, webhook: str) -> None:
        """Asks a fleet that has finished."""
        self.learn("export", self.fleet.exported())
        self.expect("wait has the wrong exit status", wait_status, *self.verdicts(0, 1))
        state = self.fleet.call("/v1/batches/b").json().get("state")
        self.expect("/v1/batches has the wrong state", state, *self.verdicts("succeeded", "failed"))
        self.expect("/v1/batches contradicts wait", state, "failed" if wait_status else "succeeded")
        self.expect("the webhook has the wrong state", webhook, *self.verdicts("succeeded", "failed"))
        if self.model.has_sink and not self.model.batch.watches:
            self.compare("export --from", self.fleet.exported("--from", self.world.sink))
        elif self.model.has_sink:
            export = self.fleet.exported("--from", self.world.sink, "--partial")
            self.expect("export --from calls a watched batch complete", export.is_complete, False)
            self.expect("export --from has other rows", self.sightings(export.rows), self.seen)
        self.documents("export --format text", "text", *self.text_verdicts(0, 2))
        self.http_exports()
        self.files_over_http()
        self.show()
        self.search()
        self.report()

    def sink_alone(self) -> None:
        """Asks the sink of a fleet that has exited."""
        self.learn("export --from", self.fleet.exported("--from", self.world.sink))
        self.report()

    def learn(self, command: str, export: Export) -> None:
        """Lets an export choose among the model's possibilities, and checks the PDFs in the sink."""
        check(export.is_written, f"{command} refuses a finished batch: {export.message}")
        self.seen = self.sightings(export.rows)
        problems = self.model.disagreements(self.seen)
        check(not problems, f"{command} differs from the model: " + "\n".join(problems))
        self.model.narrow(self.seen)
        for name in self.seen:
            records = self.model.batch.files[name]
            record = self.files[name] = next(iter(records))
            if any(other.has(State.GONE) for other in records):
                self.truncated.add(name)
            if self.model.has_sink and self.model.has_pdfs and record.pages:
                words = self.world.delivered_pdf(name)
                if words != words_of(record) and not self.model.can_print(name):
                    self.unprinted.add(name)
                else:
                    self.expect("the sink lacks a PDF", words, words_of(record), about=f"in {name}")
        self.compare(command, export)

    def compare(self, command: str, export: Export) -> None:
        """Checks an export's rows, exit status and list of failures."""
        if not self.expect(f"{command} refuses a finished batch", export.is_written, True, about=export.message):
            return
        self.expect(f"{command} has other rows", self.sightings(export.rows), self.seen)
        self.expect(f"{command} has the wrong exit status", export.status, *self.text_verdicts(0, 2))
        failures = set(map(self.world.name, export.failures)) - self.unprinted - self.truncated
        self.expect(f"{command} lists the wrong failures", sorted(failures), sorted(self.lacking - self.unprinted))

    def documents(self, what: str, kind: str, *statuses: object, optional: frozenset[str] = frozenset()) -> None:
        """Checks an export with one document per file."""
        with tempfile.TemporaryDirectory(dir=self.world.folder) as folder:
            path = Path(folder, "out.tar")
            answer = self.fleet.ask("export", *BATCH, "--format", kind, "-o", str(path))
            self.expect(f"{what} has the wrong exit status", answer.returncode, *statuses, about=answer.stderr)
            if self.expect(f"{what} writes nothing", path.exists(), True):
                self.archive(what, path.read_bytes(), optional if answer.returncode else frozenset())

    def archive(self, what: str, body: bytes, optional: frozenset[str]) -> None:
        """Checks the documents in a tar archive. Those of optional files may be missing."""
        with tarfile.open(fileobj=io.BytesIO(body)) as archive:
            members = {member.name: file.read() for member in archive if (file := archive.extractfile(member))}
        for name, record in self.files.items():
            found = [data for path, data in members.items() if f"/{name}" in f"/{path}"]
            words = [
                word
                for data in found
                for word in (words_in_pdf(data) if data[:4] == b"%PDF" else words_in(data.decode()))
            ]
            if found or name not in optional:
                self.expect(f"{what} has the wrong text", words, words_of(record), about=f"in {name}")

    def pdf_exports(self) -> None:
        """Exports PDFs from a batch that `finished` has checked. One whose original is gone may count as a failure."""
        optional = frozenset(name for name in self.files if self.files[name].pages and not self.model.can_print(name))
        self.documents(
            "export --format pdf", "pdf", *self.verdicts(0, 2), *([2] if optional else []), optional=optional
        )
        try:
            response = self.fleet.call("/v1/batches/b/export", format="pdf")
        except OSError:
            # That is how a download reports a failure after its status line.
            self.expect("/v1 breaks off an export of PDFs", bool(optional), True)
        else:
            allowed = (*self.verdicts(200, 409), *([409] if optional else []))
            self.expect("/v1 exports PDFs with the wrong status", response.status_code, *allowed)
            if response.ok:
                self.archive("/v1's export of PDFs", response.content, frozenset())
        self.report()

    def http_exports(self) -> None:
        """Checks the exports of /api and /v1."""
        strict = self.fleet.call("/v1/batches/b/export")
        self.expect("/v1 exports with the wrong status", strict.status_code, *self.text_verdicts(200, 409))
        for what, response in (
            ("/v1", strict if strict.ok else self.fleet.call("/v1/batches/b/export", partial="true")),
            ("/api", self.fleet.call("/api/export", batch="b", format="jsonl")),
        ):
            if self.expect(f"{what} refuses to export", response.status_code, 200):
                self.expect(f"{what} exports other rows", self.sightings(json_lines(response.text)), self.seen)

    def listed_jobs(self) -> dict[str, Row]:
        """The files of /v1/jobs, by name."""
        response = self.fleet.call("/v1/jobs", batch="b", partial="true")
        return {self.world.name(job["source"]): job for job in response.json().get("items", [])}

    def files_over_http(self) -> None:
        """Checks the lists of files, and each file's document."""
        jobs = self.listed_jobs()
        self.expect("/v1/jobs lists other files", sorted(jobs), sorted(self.files))
        for name in sorted(jobs.keys() & self.files.keys()):
            self.expect("/v1/jobs has the wrong state", jobs[name]["state"], *self.states(name), about=f"for {name}")
            path = f"/v1/jobs/{jobs[name]['id']}/document"
            response = self.fleet.call(path)
            allowed = self.text_verdicts(200, 409, name)
            self.expect("/v1's document has the wrong status", response.status_code, *allowed, about=f"for {name}")
            if not response.ok:
                response = self.fleet.call(path, partial="true")
            words = words_in(response.text) if response.ok else []
            self.expect("/v1's document has the wrong text", words, words_of(self.files[name]), about=f"in {name}")
        for state, names in (
            ("", sorted(jobs)),
            ("done", sorted(name for name in jobs if jobs[name]["state"] == "done")),
        ):
            files = self.fleet.call("/api/files", None, batch="b", **({"state": state} if state else {})).json()[
                "files"
            ]
            listed = sorted(self.world.name(file["job"]["source"]) for file in files)
            self.expect("/api/files contradicts /v1/jobs", listed, names, about=state)

    def show(self) -> None:
        """Checks `show`, which also reads text from the sink."""
        for name, record in self.files.items():
            source = self.world.root + name
            for flags in (("--text",), ("--format", "text")):
                what, answer = f"show {flags[0]}", self.fleet.ask("show", source, *BATCH, *flags)
                allowed = self.text_verdicts(0, 1, name)
                self.expect(f"{what} has the wrong exit status", answer.returncode, *allowed, about=f"for {name}")
                if answer.stdout or not answer.returncode:
                    self.expect(
                        f"{what} has the wrong text", words_in(answer.stdout), words_of(record), about=f"in {name}"
                    )

    def search(self) -> None:
        """Searches for the word that all pages share."""
        query = HEADING
        pages = {(name, page, word) for name, record in self.files.items() for page, word, _ in record.pages}
        answer = self.fleet.ask("search", query, *BATCH, "--json", "--limit", "500")
        self.expect("search has the wrong exit status", answer.returncode, 0 if answer.stdout else 1)
        for what, hits in (
            ("search", json_lines(answer.stdout)),
            ("/v1/search", self.fleet.call("/v1/search", q=query, batch="b", limit="500").json().get("items", [])),
            ("/api/search", self.fleet.call("/api/search", q=query, batch="b", limit="500").json().get("hits", [])),
        ):
            # A snippet of /api is a list of pieces.
            found = {
                (self.world.name(hit["source"]), hit["page"] or 1, word)
                for hit in hits
                for word in words_in(str(hit["snippet"]))
            }
            self.expect(f"{what} finds outdated pages", sorted(found - pages), [])
            self.expect(f"{what} misses pages", sorted(pages - found), [])

    # An unfinished batch

    def refusals(self, *states: str) -> None:
        """Nothing may pass off a batch that is unfinished or incomplete as a result."""
        state = self.fleet.call("/v1/batches/b").json().get("state")
        self.expect("/v1/batches has the wrong state before the end", state, *states)
        self.expect("export writes an unfinished batch", self.fleet.exported().is_written, False)
        if self.model.has_sink:
            self.sink_claims()
        for what, path, query in (("/v1", "/v1/batches/b/export", {}), ("/api", "/api/export", {"batch": "b"})):
            status = self.fleet.call(path, None, format="jsonl", **query).status_code
            self.expect(f"{what} exports an unfinished batch", status, 409, 503)
        self.report()

    def sink_claims(self) -> None:
        """If the sink lets itself be exported as complete, it must be so."""
        export = self.fleet.exported("--from", self.world.sink)
        if export.is_written:
            problems = self.model.disagreements(self.sightings(export.rows), self.model.batch.sunk)
            check(not problems, "export --from takes a short sink for complete: " + "\n".join(problems))

    def early_documents(self) -> None:
        """A file that has ended has its state and document while others are pending."""
        jobs = self.listed_jobs()
        for name in self.model.names(""):
            records = self.model.batch.files[name]
            if self.model.may_have(name, State.GONE):
                continue
            state = jobs.get(name, {}).get("state")
            self.expect("/v1/jobs has the wrong state before the end", state, *self.states(name), about=f"for {name}")
            if state == "done" and all(record.is_whole for record in records):
                response = self.fleet.call(f"/v1/jobs/{jobs[name]['id']}/document")
                text = words_in(response.text) if response.ok else response.status_code
                self.expect(
                    "/v1 lacks a finished document before the end", text, *map(words_of, records), about=f"in {name}"
                )
        self.report()

    def undelivered(self) -> list[str]:
        """The files whose text the model has, and the sink has not."""
        words = {word for row in self.world.results() for word in words_in(row["text"])}
        return [
            f"{name}, {describe(records)}"
            for name, records in sorted(self.model.batch.files.items())
            if not any(words.issuperset(words_of(record)) for record in records)
        ]

    # Without a cluster

    def run(self) -> None:
        """Checks `run`, whose temporary node and output folder last from one call to the next."""
        world, output = self.world, self.world.folder / "run"
        folders = sorted({name[:2] for name in self.model.sources})
        answer = self.fleet.run(
            *("run", *(world.root + folder for folder in folders), "--exclude", "results/", "--prune", "-j", "1"),
            *("--to", str(output), "--data-dir", str(world.folder / "run-state")),
        )
        records = self.model.fresh_results()
        is_whole = all(record.is_whole for record in records.values())
        self.expect("run has the wrong exit status", answer.returncode, 0 if is_whole else 1, about=answer.stderr)
        written = {path.name: words_in(path.read_text()) for path in output.rglob("*.txt")}
        for name, record in records.items():
            words = written.pop(f"{name[2:]}.txt", None)
            if words is not None or record.state is State.DONE:
                self.expect("run writes the wrong text", words, words_of(record), about=f"in {name}")
        self.expect("run keeps stale documents", written, {})
        self.report()
