"""Scores the cells of the tables that were read. A cell counts only in the right row, and each row is used once."""

from collections import Counter
from collections.abc import Callable, Sequence

from score.share import Share
from score.words import all_words

Row = list[str]


def cells_found(rows: Sequence[Row], expected: Sequence[Row]) -> Share:
    """Of the expected cells that hold a letter or digit, those that were read exactly, apart from punctuation."""
    def contents(row: Row) -> Counter[str]:
        return Counter(content for cell in row if (content := "".join(all_words(cell))))

    read, wanted = [contents(row) for row in rows], [contents(row) for row in expected]
    found = best_pairs(len(read), len(wanted), lambda row, other: (read[row] & wanted[other]).total())
    return Share(found, sum(row.total() for row in wanted))


def words_in_cells(rows: Sequence[Row], lines: Sequence[str]) -> Share:
    """For a transcription with one line per row but no cell borders: its words that lie in a cell without an error."""
    read = [[all_words(cell) for cell in row] for row in rows]
    wanted = [all_words(line) for line in lines]
    padded = [f" {' '.join(line)} " for line in wanted]

    def right_words(row: int, line: int) -> int:
        return min(len(wanted[line]), sum(len(cell) for cell in read[row] if f" {' '.join(cell)} " in padded[line]))

    return Share(best_pairs(len(read), len(wanted), right_words), sum(map(len, wanted)))


def best_pairs(rows: int, expected_rows: int, gain: Callable[[int, int], int]) -> int:
    """The total gain of pairing rows with expected rows greedily, best pair first."""
    pairs = sorted(((gain(row, other), row, other) for row in range(rows) for other in range(expected_rows)),
                   key=lambda pair: -pair[0])
    used_rows, used_expected, total = set(), set(), 0
    for value, row, other in pairs:
        if row not in used_rows and other not in used_expected:
            used_rows.add(row)
            used_expected.add(other)
            total += value
    return total
