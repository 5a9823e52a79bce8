"""Tests of the scoreboard's measures: `python3 -m unittest discover -s Benchmarks/tests`."""

import random
import sys
import unittest
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parent.parent)]

from pdf_tags import Tags, parse_structure, pruned_structure  # noqa: E402
from score.cache import Reading  # noqa: E402
from score.cells import cells_found, words_in_cells  # noqa: E402
from score.distance import edit_distance  # noqa: E402
from score.measures import PageScore, character_errors, score_page  # noqa: E402
from score.references import from_transcription, from_witnesses  # noqa: E402
from score.share import Share, mean  # noqa: E402


def against(text: str, pdftotext: str, tesseract: str | None = None, drawn: str | None = None) -> PageScore:
    return score_page(Reading(text), from_witnesses(pdftotext, drawn or pdftotext, tesseract or pdftotext, Tags()))


def textbook_distance(first: str, second: str) -> int:
    row = list(range(len(second) + 1))
    for index, one in enumerate(first, 1):
        above, row = row, [index]
        for column, other in enumerate(second):
            row.append(min(above[column] + (one != other), above[column + 1] + 1, row[column] + 1))
    return row[-1]


class Characters(unittest.TestCase):
    def test_the_edit_distance_is_that_of_the_textbook(self) -> None:
        generator = random.Random(1)
        for _ in range(300):
            first, second = ("".join(generator.choices("abc", k=generator.randrange(70))) for _ in range(2))
            self.assertEqual(edit_distance(first, second), textbook_distance(first, second), (first, second))

    def test_conventions_of_transcribers_are_no_errors(self) -> None:
        self.assertEqual(character_errors("\u201cHar-\nbour\u201d ..... \u017fhip", '"Harbour" ship'), (0, 14))

    def test_a_page_has_at_most_as_many_errors_as_characters(self) -> None:
        self.assertEqual(character_errors("x" * 50, "pier"), (4, 4))

    def test_pages_have_the_same_weight_unless_they_are_unmeasured(self) -> None:
        self.assertEqual(mean([Share(1, 1), Share(0, 1000), Share()]), 0.5)


class Words(unittest.TestCase):
    def test_only_a_word_of_both_witnesses_can_be_lost(self) -> None:
        self.assertEqual(against("the", "the north pier a", "the nortb pier a").lost, {"pier": 1})

    def test_ligatures_and_case_lose_nothing(self) -> None:
        self.assertFalse(against("\ufb01nal \uff21ct", "Final Act").lost)

    def test_hyphens_at_line_ends_are_neither_loss_nor_noise(self) -> None:
        for text in "the har-\nbour dues", "the harbour dues", "the har\u00ad\nbour dues":
            score = against(text, "the harbour dues", "the har-\nbour dues")
            self.assertEqual((score.found, score.noise), ((3, 3), []), text)
        self.assertEqual(against("long-\nterm", "long term").noise, [])

    def test_a_drop_capital_may_join_its_word(self) -> None:
        score = against("Vision is", "V\nision is")
        self.assertEqual((score.found, score.noise), ((1, 1), []))

    def test_shredded_and_fused_words_are_loss_and_noise(self) -> None:
        score = against("har bour shallmay", "harbour shall may")
        self.assertEqual((score.found, score.noise), ((0, 3), ["har", "bour", "shallmay"]))

    def test_control_characters_are_noise_even_if_a_witness_has_them(self) -> None:
        self.assertEqual(against("pier !\x02 dues", "pier !\x02 dues").noise, ["!\x02"])

    def test_copying_the_wrong_codes_of_a_font_misses_the_visible_words(self) -> None:
        score = against("Xli tmiv hyiw", "Xli tmiv hyiw", "The pier dues")
        self.assertEqual((score.found, score.visible, score.deserves_review), ((0, 0), (0, 2), True))

    def test_a_page_deserves_review_above_a_tenth_of_wrong_words(self) -> None:
        page = [f"word{number}" for number in range(20)]
        reference = from_transcription(" ".join(page), is_table=False)
        for text, deserves in ((["bad", "bad", *page[2:]], False), (["bad"] * 3 + page[3:], True),
                               (page[::2] + page[1::2], True)):
            self.assertEqual(score_page(Reading(" ".join(text)), reference).deserves_review, deserves, text)


class Order(unittest.TestCase):
    COLUMNS, ACROSS = "aa bb cc dd ee ff gg hh", "aa bb ee ff cc dd gg hh"

    def test_reading_across_columns_breaks_the_order(self) -> None:
        self.assertEqual(against(self.ACROSS, self.COLUMNS).order, (0, 6))

    def test_a_lost_word_does_not(self) -> None:
        self.assertEqual(against(self.COLUMNS.replace("dd", "xx"), self.COLUMNS).order, (5, 5))
        self.assertEqual(against("aa bb cc xx dd ee", "aa bb cc aa dd ee").order, (2, 2))

    def test_the_drawing_order_has_a_veto(self) -> None:
        self.assertEqual(against(self.ACROSS, self.COLUMNS, drawn=self.ACROSS).order, (0, 0))

    def test_only_complete_tags_are_a_transcription(self) -> None:
        for tagged, transcription in (self.ACROSS, self.ACROSS), ("aa bb", ""):
            reference = from_witnesses(self.COLUMNS, self.COLUMNS, self.COLUMNS, Tags(tagged))
            self.assertEqual((reference.transcription, reference.tagged_text), (transcription, tagged))


class Cells(unittest.TestCase):
    def test_a_cell_must_be_whole_and_in_its_row(self) -> None:
        table = [["Ann Lee", "1", ""], ["Bo", "2", "x"]]
        self.assertEqual(cells_found([["Bo", "2.", "x"], ["Ann Lee", "1"]], table), (5, 5))
        self.assertEqual(cells_found([["Ann", "Lee", "1"], ["Bo 2", "x"]], table), (2, 5))
        self.assertEqual(cells_found([["Ann Lee", "1", "Bo", "2", "x"]], table), (3, 5))

    def test_without_borders_the_words_of_faultless_cells_count(self) -> None:
        self.assertEqual(words_in_cells([["Lee, Ann", "Privat", "B"]], ["Lee, Ann Private B", "Bo"]), (3, 5))


class StructureTags(unittest.TestCase):
    def test_text_and_tables_are_parsed(self) -> None:
        row = '    TR\n      TD\n        P (block)\n          "{}"\n      TD\n        "{}"\n'
        listing = ('Document\n  P (block):\n     /Placement /Block\n    "Har"\n    Span (inline)\n      "bour"\n'
                   f'  Table (block)\n{row.format("a", "b")}{row.format("c", "d")}'
                   f'  Table (block)\n{row.format("e", "f")}')
        self.assertEqual(parse_structure(listing), Tags("Harbour\na\nb\nc\nd\ne\nf\n", [["a", "b"], ["c", "d"]]))

    def test_the_content_of_other_pages_is_pruned(self) -> None:
        reference = {"/Pg": "8 0 R", "/MCID": 5}
        values = {"trailer": {"/Root": "1 0 R"}, "obj:1 0 R": {"/StructTreeRoot": "2 0 R"},
                  "obj:2 0 R": {"/K": ["3 0 R", "4 0 R"]}, "obj:3 0 R": {"/Pg": "9 0 R", "/K": 0},
                  "obj:4 0 R": {"/Pg": "9 0 R", "/K": [1, reference]}}
        changed = pruned_structure({name: {"value": value} for name, value in values.items()}, "8 0 R")
        self.assertEqual({name: one["value"]["/K"] for name, one in changed.items()},
                         {"obj:2 0 R": ["4 0 R"], "obj:4 0 R": [reference]})


if __name__ == "__main__":
    unittest.main()
