"""`node search` over four nodes with a million synthetic texts, beside SQLite's own full text over an export of a
tenth, and near searches beside exact ones; `search_sink`; and `search_names`.

Words are those of BENCH_CORPUS, or else of the manual, by their frequency there, and made-up ones behind them: a few
words are in nearly every text and most are in a handful, as in natural ones.
"""

from __future__ import annotations

import random
import re
import sqlite3
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

import search_corrections
import search_names
import search_sink
from cluster_jobs import Cluster
from harness import (
    ROOT,
    Failed,
    Report,
    Row,
    Settings,
    Unavailable,
    bytes_text,
    environment_number,
    median,
    rate_text,
    say,
)

NODES = max(1, int(environment_number("BENCH_SEARCH_NODES", 4)))
COPIES = min(3, NODES)
TEXT_BYTES = 2_000
WORDS = 200_000
TIMES = 5
TARGET_SECONDS = 1
# A near search may take so many times as long as an exact one.
NEAR_FACTOR = 5
LIMIT = 50
# The batch that `--batch` asks for has a tenth of the records.
SHARE_OF_SMALL_BATCH = 10


def vocabulary(settings: Settings) -> list[str]:
    """The most frequent word first."""
    texts = sorted(settings.corpus.rglob("*.txt") if settings.corpus else ROOT.glob("docs/*/*.md"))
    say(f"search: words from {settings.corpus or 'the manual'}")
    counts = Counter(word for path in texts
                     for word in re.findall(r"[^\W\d_]+", path.read_text(errors="ignore").lower()))
    words = [word for word, _ in counts.most_common(WORDS)]
    if len(words) < 100:
        raise Unavailable("no texts to take words from; name a folder that has some with BENCH_CORPUS=DIR")
    pieces = sorted({word[:3] for word in words if len(word) > 4})
    known, chance = set(words), random.Random(1)
    while len(words) < WORDS:
        word = "".join(chance.choices(pieces, k=3))
        if word not in known:
            known.add(word)
            words.append(word)
    return words


@dataclass
class Question:
    what: str
    query: str
    flags: tuple[str, ...] = ()


def questions(words: list[str], records: int) -> list[Question]:
    first = next(word for word in words[5:] if len(word) > 2)
    return [
        # Some dozen texts have it.
        Question("a rare word", words[min(WORDS // 2, records // 4)]),
        Question("the most frequent word", words[0]),
        Question("two words", f"{words[300]} {words[2_000]}"),
        Question("two frequent words", f"{words[0]} {first}"),
        Question("a phrase", f'"{words[0]} {words[1]}"'),
        Question("a frequent word in one batch", words[0], ("--batch", "small")),
    ]


def near_questions(words: list[str], records: int) -> list[tuple[str, str, str]]:
    """What is asked, an exact query and a near one. Exact hits fill the answer of a frequent word, so most of these are
    rare or misspelt, which makes the search look further."""
    rare = words[min(WORDS // 2, records // 4)]
    short = next(word for word in words[300:] if len(word) == 5)
    long = next(word for word in words[100:] if len(word) >= 9)
    return [
        ("a rare word", rare, f"{rare}~"),
        ("a rare word with two errors", rare, f"q{rare[1:-1]}q~"),
        ("a short word with one error", short, f"q{short[1:]}~"),
        ("a frequent word with two errors", long, f"q{long[1:-1]}q~"),
        ("the most frequent word", words[0], f"{words[0]}~"),
        ("two words with an error each", f"{short} {long}", f"q{short[1:]}~ q{long[1:]}~"),
        ("a phrase with an error", f'"{words[0]} {long}"', f'"{words[0]} q{long[1:]}"~'),
    ]


def compare_near(cluster: Cluster, report: Report, words: list[str], records: int) -> None:
    """The two searches take turns, so that other load affects both alike."""
    for what, *queries in near_questions(words, records):
        turns = [[ask(cluster, Question(what, query), 1 + turn % NODES) for query in queries] for turn in range(TIMES)]
        exact, near = (median(turn[side][0] for turn in turns) for side in (0, 1))
        if turns[0][1][1] < turns[0][0][1]:
            raise Failed(f"{queries[1]} has fewer hits than {queries[0]}")
        report.rows.append(Row(f"near search of {records:,} texts: {what}, median of {TIMES}", f"{near:.3f} s",
                               f"exact: {exact:.3f} s", near / exact, "≤", NEAR_FACTOR))


def ask(cluster: Cluster, question: Question, through: int) -> tuple[float, int]:
    """Seconds of the whole command, and its hits."""
    asked = cluster.command(through, "search", question.query, "--json", "--limit", str(LIMIT), *question.flags,
                            accept=(0, 1))
    return asked.seconds, len(asked.out.splitlines())


def plain_sqlite(database: Path, query: str) -> float:
    """The same question to the full-text index of an export, ranked and with snippets."""
    connection = sqlite3.connect(database)
    try:
        start = time.monotonic()
        connection.execute(
            "SELECT jobs.source, snippet(search, 1, '[', ']', '…', 12) FROM search JOIN jobs ON jobs.id = search.rowid "
            f"WHERE search MATCH ? ORDER BY rank LIMIT {LIMIT}", (query,)).fetchall()
        return time.monotonic() - start
    finally:
        connection.close()


def measure(settings: Settings, report: Report) -> None:
    records = settings.search_records
    words = vocabulary(settings)
    with Cluster(settings, COPIES) as cluster:
        (cluster.folder / "words").write_text("\n".join(words) + "\n", encoding="utf-8")
        cluster.start_all(NODES, "--index", "--words", str(cluster.folder / "words"), "--result-bytes", str(TEXT_BYTES))
        small = records // SHARE_OF_SMALL_BATCH
        say(f"search: making {records:,} texts on {NODES} nodes, {COPIES} copies of each")
        began = time.monotonic()
        cluster.work(small, "--batch", "small")
        cluster.work(records - small, "--batch", "large")
        made = time.monotonic() - began
        # Whoever asks first waits until all nodes have indexed what they hold.
        waited, _ = ask(cluster, Question("", words[WORDS // 2]), 1)
        say(f"search: made in {made:.0f} s, and in the index {waited:.0f} s later")
        for question in questions(words, records):
            # Each node is asked in turn: none has only its own answers warm.
            answers = [ask(cluster, question, 1 + index % NODES) for index in range(TIMES)]
            seconds = [answer[0] for answer in answers]
            if not answers[0][1]:
                raise Failed(f"no hit for {question.query}")
            say(f"search: {question.what}: {', '.join(f'{second:.3f}' for second in seconds)} s")
            report.rows.append(Row(f"search {records:,} texts: {question.what}, slowest of {TIMES}",
                                   f"{max(seconds):.3f} s", f"{TARGET_SECONDS} s", max(seconds) / TARGET_SECONDS, "≤",
                                   1))
            report.notes.append(f"search: {question.what}: the first time {seconds[0]:.3f} s, median "
                                f"{median(seconds):.3f} s, {answers[0][1]} hits")
        compare_near(cluster, report, words, records)
        # A tenth: the export of all takes longer than everything else here, because SQLite indexes it, too.
        export = cluster.folder / "small.sqlite"
        cluster.command(1, "export", "--batch", "small", "--format", "sqlite", "-o", str(export))
        for question in questions(words, records):
            if not question.flags:
                theirs = [plain_sqlite(export, question.query) for _ in range(TIMES)]
                report.notes.append(f"search: {question.what}: SQLite over an export of {small:,} texts, all matches "
                                    f"ranked: {median(theirs):.3f} s")
        sizes = [sum(path.stat().st_size for path in cluster.data(number).glob("search.sqlite*"))
                 for number in cluster.processes]
        report.notes.append(
            f"search: {rate_text(records / made, 'jobs/s')} while the texts were made, complete {waited:.0f} s later; "
            f"the index has {bytes_text(max(sizes))} on each node "
            f"({max(sizes) / (records * COPIES / NODES):,.0f} bytes a text)")
        search_corrections.measure(cluster, report, records)


def measure_sink(settings: Settings, report: Report) -> None:
    pages = int(environment_number("BENCH_SEARCH_SINK_PAGES", settings.search_records))
    words = vocabulary(settings)
    queries = {question.what: question.query for question in questions(words, pages) if not question.flags}
    what, _, near = near_questions(words, pages)[1]
    search_sink.measure(settings, report, words, queries | {what: near, "no hit": "zzqqzzqq"}, pages)


def measure_names(settings: Settings, report: Report) -> None:
    pages = int(environment_number("BENCH_SEARCH_SINK_PAGES", settings.search_records))
    search_names.measure(settings, report, vocabulary(settings), pages)


def add_rows(settings: Settings, report: Report) -> None:
    for part in measure, measure_sink, measure_names:
        try:
            part(settings, report)
        except (Unavailable, Failed, OSError, sqlite3.Error) as error:
            say(str(error))
            report.unmeasured("search", "≤", 1, str(error))
