"""The cases of the fault matrix and their names (docs/internals/simulation.md#the-fault-matrix).

    submit first PUT opened.json 1 404 lasting    run, stage, method, object, occurrence, fault, duration
    pdfs after X.jsonl.zst 1 truncated            run, before or after closing, object, occurrence, damage

An occurrence counts only the requests with the same stage, method and object. A name therefore still means the same
request when other requests overtake it, or when another node sends it.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

RUNS = ("submit", "watch", "pdfs", "resume", "drain", "uploads", "model", "corrections")
FAULTS = ("denied", "404", "429", "5xx", "timeout", "unanswered", "late")
#: A brief fault fails one call of the client. A lasting one fails every such request until it has held the user up.
DURATIONS = ("brief", "lasting")
DAMAGES = ("deleted", "emptied", "truncated", "rolled-back")
MOMENTS = ("before", "after")
#: In the position of an object: the whole sink.
EVERYTHING = "everything"


def object_name(key: str, sink_prefix: str) -> str:
    """A key or prefix relative to the sink, with X for all but the extension of a name that has a random part."""
    return re.sub(r"[^/]*[0-9a-f]{8}[^/]*?(?=(\.[a-z]+)*$)", "X", key.removeprefix(sink_prefix)) or "."


@dataclass(frozen=True)
class Call:
    """One request of a run. `occurrence` counts from 1."""

    stage: str
    method: str
    name: str
    occurrence: int

    def __str__(self) -> str:
        return f"{self.stage} {self.method} {self.name} {self.occurrence}"


@dataclass(frozen=True)
class Undisturbed:
    """A run without a fault."""

    run: str

    def __str__(self) -> str:
        return self.run


@dataclass(frozen=True)
class RequestFault:
    """A run in which a request fails."""

    run: str
    call: Call
    fault: str
    duration: str

    def __str__(self) -> str:
        return f"{self.run} {self.call} {self.fault} {self.duration}"


@dataclass(frozen=True)
class Damage:
    """A run in which an object of the sink is damaged. Objects with the same name count from 1, by age."""

    run: str
    moment: str
    name: str
    occurrence: int
    damage: str

    def __str__(self) -> str:
        return f"{self.run} {self.moment} {self.name} {self.occurrence} {self.damage}"


Case = Undisturbed | RequestFault | Damage


def parse_case(text: str) -> Case | None:
    """The inverse of `str(case)`."""
    match text.split():
        case [run] if run in RUNS:
            return Undisturbed(run)
        case [run, stage, method, name, number, fault, duration] if (
            run in RUNS and number.isdecimal() and fault in FAULTS and duration in DURATIONS
        ):
            return RequestFault(run, Call(stage, method, name, int(number)), fault, duration)
        case [run, moment, name, number, damage] if (
            run in RUNS and moment in MOMENTS and number.isdecimal() and damage in DAMAGES
        ):
            return Damage(run, moment, name, int(number), damage)
    return None


def request_faults(run: str, calls: Iterable[Call]) -> Iterator[RequestFault]:
    """Every fault of every request. A read that is applied late is one that timed out."""
    for call in calls:
        for fault in FAULTS:
            if fault != "late" or call.method not in ("GET", "HEAD", "LIST"):
                yield from (RequestFault(run, call, fault, duration) for duration in DURATIONS)


def sliced(cases: Iterable[Case], count: int, seed: int) -> list[Case]:
    """A sample that hardly changes when the product sends a request more or less."""
    return sorted(cases, key=lambda case: hashlib.sha256(f"{seed} {case}".encode()).digest())[:count]
