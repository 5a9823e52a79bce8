"""The `matrix` scenario: records eight runs, and plays each again with every fault of every request and object."""

from __future__ import annotations

import argparse
import contextlib
import fnmatch
import functools
import re
import shlex
import sys
import tempfile
import threading
import time
import traceback
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from fleet.campaign import in_parallel, save_logs
from fleet.cases import RUNS, Case, Undisturbed, parse_case, request_faults, sliced
from fleet.checks import STOPPING, CheckFailed, say
from fleet.plan import Plan
from fleet.store import Object

PASSED, FAILED, REFUSED, NOT_REACHED = "passed", "failed", "refused", "not reached"
#: Timing decides whether some requests are sent. If more cases than this miss theirs, the names have stopped working.
MOST_NOT_REACHED = 0.5
#: For each symptom.
LISTED_CASES = 3


@dataclass
class Outcome:
    """`recorded` are the cases that the requests and objects of this one suggest."""

    case: Case
    verdict: str = PASSED
    problems: list[str] = field(default_factory=list)
    recorded: list[Case] = field(default_factory=list)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Adds the flags of the scenario."""
    add = parser.add_argument_group("matrix").add_argument
    add("--cases", action="append", metavar="PATTERN", help="a name, or a pattern such as 'pdfs * 404 *'; repeatable")
    add("--slice", type=int, metavar="COUNT", help="play only so many of the cases")
    add("--slice-seed", type=int, default=1, metavar="SEED", help="chooses the slice (default: %(default)s)")


class Matrix:
    """Plays cases with the binary and the flags of the command line."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options, self.binary = options, options.node.resolve()
        self.lock = threading.Lock()
        self.abandoned: dict[str, Object] = {}

    def abandoned_store(self) -> dict[str, Object]:
        """What all cases of the run `resume` start from."""
        from fleet.trial import abandoned_store  # noqa: PLC0415

        with self.lock, tempfile.TemporaryDirectory(prefix="fleet-", ignore_cleanup_errors=True) as folder:
            self.abandoned = self.abandoned or abandoned_store(self.binary, Path(folder).resolve())
            return self.abandoned

    def play(self, case: Case) -> Outcome:
        """Plays a case and prints its outcome."""
        # The other scenarios work without the packages that these need.
        from fleet.trial import Refused, Trial, Violated  # noqa: PLC0415
        from fleet.world import World  # noqa: PLC0415

        began, outcome = time.monotonic(), Outcome(case)
        with contextlib.ExitStack() as cleanup:
            folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory("", "fleet-", ignore_cleanup_errors=True)))
            plan = Plan(replicas=2) if case.run == "uploads" else Plan()
            trial = Trial(World(self.binary, folder.resolve(), plan, cleanup), case, self.options.patience)
            try:
                with contextlib.suppress(Violated):
                    trial.play(self.abandoned_store)
            except Refused:
                outcome.verdict = REFUSED
            except CheckFailed as failure:
                trial.problems.append(str(failure))
            except Exception as error:
                trial.problems.append(f"unexpected {type(error).__name__}: {traceback.format_exc(-4)}")
            outcome.problems = list(dict.fromkeys(trial.problems))
            if isinstance(case, Undisturbed):
                outcome.recorded = [*request_faults(case.run, trial.fault.calls), *trial.fault.damages]
            elif not trial.fault.hits or (trial.is_inconclusive and outcome.verdict == PASSED):
                outcome.verdict = NOT_REACHED
            if outcome.problems:
                outcome.verdict = FAILED
                if self.options.keep:
                    save_logs(folder, self.options.keep / re.sub(r"[ /]", "_", str(case)))
        if not STOPPING.is_set():
            lines = [f"{outcome.verdict} in {time.monotonic() - began:.0f} s: {case}"]
            say("\n    ".join(lines + [line for problem in outcome.problems for line in problem.strip().splitlines()]))
        return outcome

    def select(self) -> tuple[list[Case], list[Outcome]]:
        """The cases to play, and the outcomes of the recordings. A full name needs no recording."""
        patterns: list[str] = self.options.cases or ["*"]
        named = [case for text in patterns if not is_pattern(text) and (case := parse_case(text))]
        patterns = [text for text in patterns if text not in map(str, named)]
        runs = [run for run in RUNS if any(may_match(run, pattern) for pattern in patterns)]
        recordings = in_parallel(len(RUNS), self.play, map(Undisturbed, runs))
        cases = [case for recording in recordings for case in recording.recorded]
        named += [case for case in cases if any(map(functools.partial(fnmatch.fnmatchcase, str(case)), patterns))]
        return sliced(named, self.options.slice, self.options.slice_seed) if self.options.slice else named, recordings

    def report(self, outcomes: list[Outcome]) -> None:
        """Prints each symptom with the number of its cases, and how to replay the first."""
        symptoms: dict[str, list[str]] = {}
        for outcome in outcomes:
            for symptom in {problem.partition(":")[0] for problem in outcome.problems}:
                symptoms.setdefault(symptom, []).append(str(outcome.case))
        for symptom, names in sorted(symptoms.items()):
            print(f"error: matrix: {symptom} ({len(names)} cases)")
            for name in names[:LISTED_CASES]:
                print("    replay:", shlex.join([sys.argv[0], "--node", str(self.binary), "matrix", "--cases", name]))


def is_pattern(text: str) -> bool:
    """Whether a text has wildcards."""
    return bool(re.search(r"[*?\[]", text))


def may_match(run: str, pattern: str) -> bool:
    """Whether a pattern may match a case of a run."""
    first = pattern.partition(" ")[0]
    return first == run or is_pattern(first)


def run(options: argparse.Namespace) -> bool:
    """Plays the selected cases, and returns whether none has failed and enough have been reached."""
    matrix = Matrix(options)
    cases, recordings = matrix.select()
    if options.list:
        print(*cases, sep="\n")
        return True
    say(f"matrix: playing {len(cases)} cases")
    outcomes = in_parallel(options.jobs, matrix.play, cases)
    matrix.report(recordings + outcomes)
    counts = Counter(outcome.verdict for outcome in outcomes)
    say("matrix: " + ", ".join(f"{counts[verdict]} {verdict}" for verdict in (PASSED, REFUSED, NOT_REACHED, FAILED)))
    if not cases or counts[NOT_REACHED] > MOST_NOT_REACHED * len(cases):
        print("error: matrix: too few faults were injected; --list prints the names of the cases")
        return False
    return not any(outcome.problems for outcome in recordings + outcomes)
