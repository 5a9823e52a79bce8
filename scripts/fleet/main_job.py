"""The `bucket` scenario: real scans and corrupt files on SeaweedFS become text and PDFs, while all machines are lost.

An undisturbed batch of one copy of the inputs is the reference for the text of all copies.
"""

from __future__ import annotations

import argparse
import contextlib
import csv
import hashlib
import json
from dataclasses import dataclass
from pathlib import Path

from documents import tool
from fleet import scans
from fleet.checks import PATIENCE_SECONDS, Row, check, say, until
from fleet.nodes import Export, Fleet, json_lines
from fleet.records import FIRST_WORD, LANGUAGE, Content, is_known_run
from fleet.searchable import pdf_problem
from fleet.seaweed import SeaweedFS

BUCKET, SINK, PDFS = "s3://fleet/", "s3://fleet/text", "text/b/pdf/"
#: The exit statuses of `wait` and `export` for a finished batch with failures.
WAIT_FAILED, EXPORT_FAILED = 1, 2
#: Files that are added to the scans, with their shapes (see plan.py).
GENERATED = {
    "three-pages.pdf": "ooo",
    "split.pdf": "o" * 13,
    "corrupt-page.pdf": "oxo",
    "split-corrupt-page.pdf": "oooooxoooo",
    "miscounted.pdf": "miscounted",
    "truncated.png": "x",
    "no-image.jpg": "garbage",
}


@dataclass(frozen=True)
class Input:
    """One file. `content` is known for a generated one, and `pages` if the manifest has that column."""

    body: bytes
    language: str
    pages: int | None = None
    content: Content | None = None

    @property
    def is_corrupt(self) -> bool:
        """Whether the file must be reported as a failure."""
        return self.content is not None and None in self.content.words


def folder_of(language: str) -> str:
    """The folder of a copy that has the files in a language."""
    return language.replace("+", "-")


def load_inputs(folder: Path) -> dict[str, Input]:
    """The scans of a folder and the generated files, by their keys within a copy."""
    inputs: dict[str, Input] = {}
    with (folder / "manifest.csv").open(newline="") as file:
        for row in csv.DictReader(file):
            path, pages = folder / (row.get("source") or row["path"]), int(row["pages"]) if row.get("pages") else None
            inputs[f"{folder_of(row['language'])}/{path.name}"] = Input(path.read_bytes(), row["language"], pages)
    word = FIRST_WORD
    for name, shape in GENERATED.items():
        content = Content(word, shape)
        word += len(content.words)
        inputs[f"{LANGUAGE}/generated-{name}"] = Input(
            scans.render(name, content), LANGUAGE, len(content.words), content
        )
    return inputs


def sources_of(inputs: dict[str, Input], copies: int) -> dict[str, Input]:
    """The files of the first copies, by their URLs."""
    return {f"{BUCKET}scans/{copy}/{key}": file for copy in range(copies) for key, file in inputs.items()}


def report(what: str, problems: list[str]) -> None:
    """Fails with the first few problems, if there are any."""
    check(not problems, f"{what} ({len(problems)}):\n" + "\n".join(problems[:20]))


def rows_by_source(rows: list[Row]) -> dict[str, list[Row]]:
    """The rows of each file, in the order of its pages."""
    files: dict[str, list[Row]] = {}
    for row in sorted(rows, key=lambda row: row["page"] or 1):
        files.setdefault(row["source"], []).append(row)
    return files


def page_texts(rows: list[Row]) -> list[str]:
    """The text of each page of a file."""
    return [text for row in rows for text in (row["text"] or "").split("\f")]


def check_export(what: str, export: Export, sources: dict[str, Input]) -> None:
    """The export has every page of every file, and exactly the corrupt files are failures."""
    check(export.is_complete, f"{what} is not complete: {export.message}")
    corrupt = {source for source, file in sources.items() if file.is_corrupt}
    report(f"{what} does not list corrupt files as failures", sorted(corrupt - export.failures))
    report(f"{what} lists sound files as failures", sorted(export.failures - corrupt))
    check(export.status == EXPORT_FAILED, f"{what} exits with status {export.status} in spite of failures")
    files = rows_by_source(export.rows)
    report(f"{what} lacks files, or has others", sorted(files.keys() ^ sources.keys()))
    problems = []
    for source, file in sources.items():
        texts = page_texts(files[source])
        if not file.is_corrupt and any(row["outcome"] != "done" for row in files[source]):
            problems.append(f"{source} is not done")
        if not file.is_corrupt and len(texts) != (file.pages or len(texts)):
            problems.append(f"{source} has {len(texts)} of {file.pages} pages")
        if file.content and scans.words_in("\n".join(texts)) != [word for word in file.content.words if word]:
            problems.append(f"{source} has the text {texts}")
    report(f"{what} has wrong results", problems)


def check_texts(rows: list[Row], reference: list[Row], copies: int) -> None:
    """Every copy has the rows of the reference, each once."""

    def summary(rows: list[Row]) -> list[tuple[int, str, str]]:
        return [(row["page"] or 1, row["outcome"], row["text"] or "") for row in rows]

    files = rows_by_source(rows)
    differing = [
        name
        for source, expected in rows_by_source(reference).items()
        for copy in range(copies)
        if summary(files[name := source.replace("/scans/0/", f"/scans/{copy}/", 1)]) != summary(expected)
    ]
    report("files have other rows than the reference", differing)


def pdf_key(source: str) -> str:
    """Where the sink has the PDF of a source. A path has no empty components, so the scheme keeps one slash."""
    return f"{PDFS}{source.replace('://', ':/', 1)}.pdf"


def check_pdfs(store: SeaweedFS, rows: list[Row], sources: dict[str, Input]) -> int:
    """Every file with a result has its searchable PDF, and no other file has one. Returns their number."""
    keys = set(store.listing(PDFS))
    finished = {
        name: parts for name, parts in rows_by_source(rows).items() if any(row["outcome"] == "done" for row in parts)
    }
    problems = [f"{key} belongs to no result" for key in sorted(keys - set(map(pdf_key, finished)))]
    # Copies of a file usually have the same PDF.
    verdicts: dict[tuple[bytes, tuple[str, ...]], str | None] = {}
    for source, parts in finished.items():
        content, texts = sources[source].content, page_texts(parts)
        is_miscounted = content is not None and content.shape == "miscounted"
        is_excused = any("no PDF: " in (row.get("remark") or "") for row in parts)
        if pdf_key(source) not in keys:
            if not (is_miscounted and is_excused):
                problems.append(f"{source} has no PDF; remarks: {[row.get('remark') for row in parts]}")
            continue
        if is_excused:
            problems.append(f"{source} has a PDF, and a remark that it has none")
        document = store.get(pdf_key(source))
        if content and sources[source].is_corrupt:
            # The PDF may keep the damage of its original, so it only has to be searchable.
            if scans.words_in_pdf(document) != scans.words_in("\n".join(texts)):
                problems.append(f"the PDF of {source} has other words than its text")
            continue
        identity = (hashlib.sha256(document).digest(), tuple(texts))
        if identity not in verdicts:
            verdicts[identity] = pdf_problem(document, texts)
        if verdicts[identity]:
            problems.append(f"the PDF of {source} {verdicts[identity]}")
    report("the sink has wrong PDFs", problems)
    return len(keys)


def recognitions(store: SeaweedFS) -> dict[tuple[str, int], set[tuple[str, int]]]:
    """The runs of each job that the sink has a result of, as node and duration. One run can have several rows."""
    runs: dict[tuple[str, int], set[tuple[str, int]]] = {}
    for key in store.listing("text/"):
        if key.endswith(".jsonl.zst"):
            for row in json_lines(tool("zstd", "-dc", given=store.get(key)).decode()):
                if row["outcome"] == "done":
                    runs.setdefault((row["source"], row["page"] or 1), set()).add((row["node"], row["milliseconds"]))
    return runs


def check_wait(fleet: Fleet, batch: str, jobs: int) -> None:
    """Waits for a batch, which must end with failures."""

    def has_ended() -> bool:
        answer = fleet.ask("wait", "--batch", batch, "--timeout", "5m")
        # Status 2 is a timeout, or a verdict that is still open.
        check(answer.returncode in (WAIT_FAILED, 2), f"wait exits with status {answer.returncode}: {answer.stderr}")
        return answer.returncode == WAIT_FAILED

    until(f"the batch {batch} has finished", has_ended, PATIENCE_SECONDS + 10 * jobs)


def lose_fleet(fleet: Fleet, nodes: int, total: int) -> None:
    """Stops one node of three, grows the fleet to `nodes`, and kills it in two halves."""

    def done() -> int:
        return sum(batch["done"] for batch in fleet.status().get("batches", []) if batch["name"] == "b")

    def are_all_alive() -> bool:
        return bool(fleet.status().get("cluster", {}).get("nodes_alive") == len(fleet.processes))

    until("some pages are done", lambda: done() >= total // 8)
    # A node that is stopped writes to the sink first. Otherwise segments are written only every five minutes.
    stopped = list(fleet.processes)[-1]
    fleet.processes[stopped].terminate()
    fleet.processes[stopped].wait(PATIENCE_SECONDS)
    fleet.destroy([stopped])
    fleet.add(nodes - 2)
    until("all have joined", are_all_alive)
    say(f"grown to {nodes} nodes with {done()} of {total} done; half of them are killed with their disks")
    fleet.destroy(list(fleet.processes)[1::2])
    until("the deaths are noticed", are_all_alive)
    say(f"verdict: {fleet.status()['work']['completeness']['state']}; the other half is killed")
    fleet.destroy(list(fleet.processes))


def play(fleet: Fleet, store: SeaweedFS, options: argparse.Namespace) -> None:
    """The steps of the scenario, with a running object store."""
    inputs = load_inputs(options.scans)
    sources = sources_of(inputs, options.copies)
    for source, file in sources.items():
        store.put(source.removeprefix(BUCKET), file.body)
    languages = sorted({file.language for file in inputs.values()})
    rules = [word for language in languages for word in ("--language-for", f"*/{folder_of(language)}/*={language}")]
    fleet.environment |= {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
    s3 = f'[s3]\nendpoint = "{store.url}"\nregion = "us-east-1"\npath_style = true\n[membership]\nforget_after = "1m"'

    def start_fleet(work: str = "") -> None:
        fleet.configure(work=work, rest=s3, seeds=[f"{BUCKET}seeds"])
        fleet.add(3)
        fleet.settle()

    def submit(*words: str) -> None:
        answer = fleet.ask("submit", *words, *rules)
        check(answer.returncode == 0, f"submit exits with status {answer.returncode}: {answer.stderr}")

    start_fleet()
    say(f"3 nodes recognise one copy of the {len(inputs)} files as the reference")
    submit(f"{BUCKET}scans/0/", "--batch", "reference")
    check_wait(fleet, "reference", len(inputs))
    reference = fleet.exported(batch="reference")
    check_export("the export of the reference", reference, sources_of(inputs, 1))
    files = rows_by_source(reference.rows)
    scanned = [source for source, file in sources_of(inputs, 1).items() if not file.content]
    check(any(any(page_texts(files[source])) for source in scanned), "the reference has no text of any scan")
    total = options.copies * len(reference.rows)
    finishing = options.copies * sum(row["outcome"] == "done" for row in reference.rows)

    job = (f"{BUCKET}scans/", "--batch", "b", "--sink", SINK, "--outputs", "pdf-layer")
    submit(*job)
    lose_fleet(fleet, options.nodes, total)
    before = recognitions(store)
    check(0 < len(before) < finishing, f"the sink has {len(before)} of {finishing} results: choose more --copies")
    check(not fleet.export("--from", SINK)[0], "the unfinished sink passes for complete")

    say(f"the sink has {len(before)} results and {len(store.listing(PDFS))} PDFs; a new fleet gets the same command")
    start_fleet('exit_when_idle = "10s"')
    submit(*job)
    check_wait(fleet, "b", total)
    until("the new fleet has exited", lambda: all(process.poll() is not None for process in fleet.processes.values()))
    statuses = [process.returncode for process in fleet.processes.values()]
    check(not any(statuses), f"the nodes exit with the statuses {statuses}")

    after = recognitions(store)

    def is_unchanged(part: tuple[str, int], runs: set[tuple[str, int]]) -> bool:
        return part in after and all(is_known_run(run, runs) for run in after[part])

    again = [json.dumps(part) for part, runs in sorted(before.items()) if not is_unchanged(part, runs)]
    report("jobs that were in the sink were recognised again", again)
    export = fleet.exported("--from", SINK)
    check_export("the export of the sink", export, sources)
    check_texts(export.rows, reference.rows, options.copies)
    pdfs = check_pdfs(store, export.rows, sources)
    say(f"the sink has all {total} jobs with the right text, {pdfs} PDFs and {len(export.failures)} failed files")


def run(fleet: Fleet, options: argparse.Namespace) -> None:
    """Starts SeaweedFS and plays the scenario."""
    check(options.weed, "this scenario needs --weed: SeaweedFS, from conda-forge or its makers")
    with contextlib.closing(SeaweedFS(options.weed, fleet.folder / "store")) as store:
        until("the object store accepts a bucket", store.make_bucket)
        play(fleet, store, options)
