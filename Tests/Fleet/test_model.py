"""The pure parts of the model-based test: `python3 -m unittest discover -s Tests/Fleet`. They need no product."""

import argparse
import os
import subprocess
import sys
import unittest
from pathlib import Path

SCRIPTS = Path(__file__).resolve().parents[2] / "scripts"
sys.path.insert(0, str(SCRIPTS))

from fleet.campaign import Failure, parse_kinds, parse_seeds  # noqa: E402
from fleet.generator import KINDS, draw  # noqa: E402
from fleet.model import Model  # noqa: E402
from fleet.plan import OPTIONS, STEPS, Plan, Step, parse_plan  # noqa: E402
from fleet.records import FIRST_WORD, Sighting  # noqa: E402
from fleet.shrinking import pruned, shrink  # noqa: E402

PLANS = [draw(seed) for seed in range(1, 201)]


def played(text: str) -> Model:
    """The model after a plan whose steps must all be allowed."""
    plan = parse_plan(text)
    model = Model(plan)
    for step in plan.steps:
        assert model.allows(step), step
        model.apply(step)
    return model


def outcomes(text: str, name: str = "a/1.pdf") -> set[tuple[str, int]]:
    """The possible states of a file after a plan, each with its number of pages with text."""
    return {(record.state, len(record.pages)) for record in played(text).batch.files[name]}


class PlanTests(unittest.TestCase):
    def test_a_printed_plan_parses_to_itself(self) -> None:
        for plan in PLANS:
            self.assertEqual(parse_plan(str(plan)), plan)

    def test_spacing_and_the_fleet_size_are_optional(self) -> None:
        expected = Plan(options=frozenset({"sink"}), steps=(Step("submit", "a/"),))
        self.assertEqual(parse_plan(" sink ;submit  a/; "), expected)

    def test_mistakes_are_rejected(self) -> None:
        for text in ("snik", "nodes=0", "; wrok", "; submit", "; add a/1.png", "; work a/", "watch upload", "work"):
            with self.subTest(text), self.assertRaises(ValueError):
                parse_plan(text)

    def test_flags_take_lists(self) -> None:
        self.assertEqual(parse_seeds("1-3,7"), [1, 2, 3, 7])
        self.assertEqual(parse_kinds("pdfs,cancel"), {"pdfs", "cancel"})
        for parse, text in ((parse_seeds, "3-1"), (parse_seeds, ""), (parse_kinds, "submit")):
            with self.subTest(text), self.assertRaises(argparse.ArgumentTypeError):
                parse(text)


class GeneratorTests(unittest.TestCase):
    def test_a_seed_gives_the_same_plan_in_every_process(self) -> None:
        for hash_seed in ("1", "2"):
            listed = subprocess.check_output(
                [sys.executable, SCRIPTS / "test-fleet.py", "model", "--list", "--seeds", "1-40"],
                env=os.environ | {"PYTHONHASHSEED": hash_seed},
                text=True,
            )
            self.assertEqual([line.partition(": ")[2] for line in listed.splitlines()], list(map(str, PLANS[:40])))

    def test_200_seeds_draw_every_step_and_option(self) -> None:
        self.assertEqual({step.kind for plan in PLANS for step in plan.steps}, STEPS.keys())
        self.assertEqual({option for plan in PLANS for option in plan.options}, OPTIONS.keys())

    def test_every_drawn_step_is_allowed(self) -> None:
        for plan in PLANS:
            self.assertEqual(pruned(plan), plan)

    def test_excluded_kinds_are_not_drawn(self) -> None:
        for seed in range(20):
            plan = draw(seed, frozenset(KINDS))
            self.assertFalse(plan.options)
            for step in plan.steps:
                self.assertRegex(str(step), r"^(add \S+(png|pdf) o{1,8}|submit \S+)$")


class ModelTests(unittest.TestCase):
    def test_the_parts_of_a_split_file_end_separately(self) -> None:
        self.assertEqual(outcomes("; add a/1.pdf xxxxooooo; submit a/; work"), {("failed", 5)})
        self.assertEqual(outcomes("; add a/1.pdf xxxxoooo; submit a/; work"), {("done", 4)})

    def test_nothing_is_left_of_an_earlier_version(self) -> None:
        start = "; add a/1.pdf ooooooooo; submit a/; work; replace a/1.pdf"
        self.assertEqual(outcomes(f"{start} oo; submit a/; work"), {("done", 2)})
        self.assertEqual(outcomes(f"{start} garbage; submit a/; work"), {("failed", 0)})

    def test_a_changed_source_fails_unless_it_is_uploaded_or_watched(self) -> None:
        steps = "; add a/1.pdf o; submit a/; replace a/1.pdf oo; work"
        self.assertEqual(outcomes(steps), {("failed", 0)})
        self.assertEqual(outcomes("upload" + steps), {("done", 1)})
        self.assertEqual(outcomes("watch" + steps), {("done", 2)})

    def test_a_cancelled_file_stays_so_until_it_is_retried(self) -> None:
        start = "; add a/1.pdf o; submit a/; cancel a/; submit a/; work"
        self.assertEqual(outcomes(start), {("cancelled", 0)})
        self.assertEqual(outcomes(f"{start}; retry a/; work"), {("done", 1)})

    def test_only_a_fault_of_one_object_fails_a_job(self) -> None:
        start = "nodes=3; add a/1.pdf o; submit a/"
        self.assertEqual(outcomes(f"{start}; refuse-all"), {("done", 1)})
        self.assertEqual(outcomes(f"{start}; refuse-one"), {("done", 1)})
        self.assertEqual(outcomes(f"{start}; withhold a/1.pdf"), {("pending", 0)})
        self.assertEqual(outcomes(f"{start}; forbid a/1.pdf"), {("failed", 0)})

    def test_a_killed_fleet_may_lose_what_a_reclaimed_one_delivers(self) -> None:
        start = "sink; add a/1.pdf o; add a/2.png o; submit a/; withhold a/2.png"
        self.assertEqual(outcomes(f"{start}; lose-fleet"), {("done", 1), ("lost", 0)})
        self.assertEqual(outcomes(f"{start}; reclaim"), {("done", 1)})

    def test_a_lost_file_must_not_be_missing_until_the_user_accepts_that(self) -> None:
        model = played("sink; add a/1.png o; add a/2.png o; submit a/; lose-fleet; delete a/2.png; submit a/")
        export = {"a/1.png": Sighting(((1, FIRST_WORD, "eng"),), frozenset({"done"}))}
        self.assertTrue(model.may_be_incomplete)
        unaccepted = played("sink; add a/1.png o; add a/2.png o; submit a/; lose-fleet; delete a/2.png; submit a/")
        unaccepted.work(Step("work"))
        self.assertRegex(unaccepted.disagreements(export)[0], "a/2.png is missing")
        model.apply(Step("work"))
        self.assertEqual(model.disagreements(export), [])

    def test_a_repair_keeps_orders_and_needs_no_source_of_a_delivered_file(self) -> None:
        start = "nodes=3 replicas=2 sink; add a/1.pdf o; add a/2.png o; submit a/"
        self.assertEqual(outcomes(f"{start}; cancel a/; lose-nodes"), {("cancelled", 0)})
        self.assertEqual(outcomes(f"{start}; work; delete a/1.pdf; lose-nodes"), {("done", 1)})
        [record] = played(f"{start}; relabel a/; lose-nodes").batch.files["a/1.pdf"]
        self.assertEqual(record.pages, ((1, FIRST_WORD, "deu"),))

    def test_a_restore_yields_to_the_sink(self) -> None:
        steps = "; add a/1.pdf o; submit a/; backup; work; restore"
        self.assertEqual(outcomes(steps), {("pending", 0)})
        self.assertEqual(outcomes("sink" + steps), {("done", 1)})

    def test_an_export_narrows_the_possibilities(self) -> None:
        model = played("; add a/1.pdf o; add a/2.png o; submit a/; cancel a/2.png; vanish a/1.pdf")
        export = {"a/1.pdf": Sighting((), frozenset({"failed"})), "a/2.png": Sighting((), frozenset({"cancelled"}))}
        self.assertEqual(model.disagreements(export), [])
        model.narrow(export)
        export["a/1.pdf"] = Sighting(((1, FIRST_WORD, "eng"),), frozenset({"done"}))
        self.assertRegex(model.disagreements(export)[0], "a/1.pdf is done")

    def test_wrong_words_pages_languages_and_files_are_noticed(self) -> None:
        model, done = played("; add a/1.png o; submit a/; work"), frozenset({"done"})
        right = Sighting(((1, FIRST_WORD, "eng"),), done)
        for page in ((1, FIRST_WORD + 1, "eng"), (2, FIRST_WORD, "eng"), (1, FIRST_WORD, "deu")):
            self.assertTrue(model.disagreements({"a/1.png": Sighting((page,), done)}))
        self.assertTrue(model.disagreements({"a/1.png": Sighting(right.pages * 2, done)}))
        self.assertTrue(model.disagreements({"a/1.png": right, "a/2.png": right}))


class ShrinkingTests(unittest.TestCase):
    PLAN = parse_plan(
        "nodes=3 sink pdfs; add a/1.pdf ooooooooo; add a/2.png x; submit a/; backup; relabel a/; cancel a/1.pdf; work"
    )

    def test_only_what_the_failure_needs_is_left(self) -> None:
        tried: list[Plan] = []

        def fails(plan: Plan) -> bool:
            tried.append(plan)
            return "sink" in plan.options and any(step.kind == "cancel" for step in plan.steps)

        self.assertEqual(shrink(self.PLAN, fails), parse_plan("sink; add a/1.pdf o; submit a/; cancel a/1.pdf"))
        self.assertEqual(len(tried), len(set(tried)))

    def test_nothing_is_tried_without_time(self) -> None:
        self.assertEqual(shrink(self.PLAN, lambda plan: self.fail(str(plan)), lambda: False), self.PLAN)

    def test_details_are_not_part_of_a_symptom(self) -> None:
        self.assertEqual(Failure(self.PLAN, "wait is wrong: 1\nexport is wrong: 2").symptom, "wait is wrong")
