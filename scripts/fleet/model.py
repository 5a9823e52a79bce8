"""What the user must end up with, according to the manual. Nothing here does I/O or knows how the product works.

Faults leave some things open, such as whether a result reached the sink before its fleet was lost. The model therefore
keeps a set of possible records for each file. An export must show one of them, and the others are then dropped, so
that all other answers have to agree with that export.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from fleet.plan import WORKING, Plan, Step
from fleet.records import (
    FIRST_WORD,
    LANGUAGE,
    OTHER_LANGUAGE,
    Content,
    Part,
    Record,
    Sighting,
    State,
    describe,
    mixtures,
)

#: Steps after which the batch is unfinished, and whose fault lasts until the next working step.
UNFINISHED = frozenset({"withhold", "refuse-pdfs"})


@dataclass
class Batch:
    """Everything that `batch rm` removes."""

    #: The possible records of each accepted file.
    files: dict[str, set[Record]] = field(default_factory=dict)
    #: What the sink may hold of each file.
    sunk: dict[str, set[Record]] = field(default_factory=dict)
    submissions: set[str] = field(default_factory=set)
    watches: set[str] = field(default_factory=set)
    #: Files that are in the sink, but that this fleet need not know yet.
    unadopted: set[str] = field(default_factory=set)
    #: Submissions of a lost fleet that may be reported as interrupted.
    unrepeated: set[str] = field(default_factory=set)
    #: Files that the user has asked to be recognised again.
    reordered: set[str] = field(default_factory=set)
    is_on_fleet: bool = False
    is_sink_open: bool = False
    #: Whether the fleet has recorded the sources of all jobs (docs/guides/inputs.md#lost-jobs).
    is_repairable: bool = True
    has_second_pass: bool = False
    has_lost_segment: bool = False
    #: Whether the user has to submit again before the fleet can notice what it lacks.
    needs_submission: bool = False


def spread(records: Iterable[Record], change: Callable[[Part], Iterable[Part]]) -> set[Record]:
    """`Record.spread` for each of several records."""
    return {changed for record in records for changed in record.spread(change)}


def forgotten(part: Part) -> list[Part]:
    """A part of which no record is left, and perhaps no order either."""
    return [part.become(State.LOST), Part(State.LOST)]


def restarts(content: Content, earlier: Iterable[Record]) -> set[Record]:
    """A new version of a file. The manual does not say whether it keeps the language that `relabel` has given."""
    languages = {LANGUAGE, *(part.language for record in earlier for part in record.parts)}
    return {Record.of(content, Part(State.PENDING, language)) for language in languages}


class Model:
    """The sources, the batch and the size of the fleet."""

    def __init__(self, plan: Plan) -> None:
        self.plan = plan
        self.has_sink, self.has_pdfs = "sink" in plan.options, "pdfs" in plan.options
        self.is_watch, self.is_upload = "watch" in plan.options, "upload" in plan.options
        self.sources: dict[str, Content] = {}
        #: Sources that were deleted after a download. A node keeps what it fetched for a job that was then stolen.
        self.downloaded: dict[str, Content] = {}
        self.batch = Batch()
        self.backup: Batch | None = None
        self.nodes = plan.nodes
        self.next_word = FIRST_WORD
        self.clock = 0
        self.has_ended = False

    # Questions

    def names(self, target: str) -> list[str]:
        """The files that an order names."""
        return sorted(name for name in self.batch.files.keys() - self.batch.unadopted if name.startswith(target))

    def listing(self, folder: str) -> list[str]:
        """The sources in a folder."""
        return sorted(name for name in self.sources if name.startswith(folder))

    def may_have(self, target: str, *states: State) -> bool:
        """Whether a part of some file may be in one of these states."""
        files = self.batch.files
        return any(record.has(*states) for name in files if name.startswith(target) for record in files[name])

    def is_waiting(self, name: str) -> bool:
        """Whether all of a file is certainly pending, and its source is still the one that was submitted."""
        return name in self.batch.files and all(
            record.content == self.sources.get(name) and {part.state for part in record.parts} == {State.PENDING}
            for record in self.batch.files[name]
        )

    @property
    def may_be_incomplete(self) -> bool:
        """Whether the fleet may report lost jobs or an interrupted submission."""
        return bool(self.batch.unrepeated) or self.may_have("", State.LOST)

    def allows(self, step: Step) -> bool:
        """Whether a step makes sense now, and the manual says what must come of it."""
        batch, target = self.batch, step.target
        is_sound = batch.is_on_fleet and not self.may_be_incomplete and not batch.needs_submission
        is_busy = is_sound and any(map(self.is_waiting, batch.files))
        can_fail = is_sound and not self.is_upload and self.is_waiting(target)
        # An empty folder is an error of its own, and an upload may have to be repeated.
        can_go = target in self.sources and len(self.listing(target[:2])) > 1 and not self.is_upload
        records = [record for name in self.names(target) for record in batch.files[name]]
        is_relabelled = any(part.language != LANGUAGE for record in records for part in record.parts)
        rules = {
            "add": target not in self.sources,
            "replace": target in self.sources,
            "delete": can_go,
            "submit": bool(self.listing(target)),
            "other-language": is_sound
            and not self.is_watch
            and target in batch.submissions
            and self.names(target) == self.listing(target)
            and not is_relabelled
            and {record.content for record in records} == {self.sources[name] for name in self.listing(target)},
            "cancel": is_sound and any(record.has(State.PENDING) for record in records),
            "retry": is_sound and any(record.state is not State.PENDING and not record.is_whole for record in records),
            "relabel": is_sound and bool(records) and not is_relabelled,
            "relabel-redo": is_sound and bool(records) and not is_relabelled,
            "redo": is_sound and self.may_have("", State.DONE) and (batch.is_repairable or not self.is_upload),
            "remove": batch.is_on_fleet,
            "backup": is_sound and not batch.unadopted and not self.is_upload,
            "restore": self.backup is not None,
            "run": bool(self.sources),
            "lose-segment": self.has_sink and any(record.has(State.DONE) for record in batch.sunk.get(target, ())),
            "lose-fleet": self.has_sink and batch.is_on_fleet,
            "reclaim": self.has_sink and is_sound,
            "second-fleet": self.has_sink and batch.is_on_fleet,
            "work": bool(batch.submissions),
            "forbid": can_fail,
            "vanish": can_fail and can_go,
            "withhold": can_fail,
            "refuse-pdfs": is_busy and self.has_sink and self.has_pdfs,
            "refuse-all": is_busy and (self.has_sink or not self.is_upload),
            "refuse-one": is_busy and (self.has_sink or not self.is_upload) and self.has_spare_replica,
            "lose-node": is_busy and self.has_spare_replica,
            "lose-nodes": is_sound
            and self.nodes > self.plan.replicas
            and not self.is_upload
            and not batch.has_second_pass,
            "interrupt": is_busy and self.has_sink,
            "idle-exit": can_fail if target else bool(batch.submissions),
        }
        return not self.has_ended and rules[step.kind]

    @property
    def has_spare_replica(self) -> bool:
        """Whether every job is on two nodes, even if the replicas of lost nodes have not been replaced."""
        return min(self.plan.nodes, self.plan.replicas) - (self.plan.nodes - self.nodes) >= 2

    def can_print(self, name: str) -> bool:
        """Whether a file's PDF can certainly be made. That needs the original, and a new fleet has no uploads."""
        contents = {record.content for record in self.batch.files[name]}
        if any(content.shape == "miscounted" for content in contents):
            return False
        return self.batch.is_repairable if self.is_upload else contents == {self.sources.get(name)}

    def fresh_results(self) -> dict[str, Record]:
        """What comes of the current sources outside the batch."""
        pending = {name: Record.of(content, Part(State.PENDING)) for name, content in self.sources.items()}
        return {name: self.ends(name, record, "").pop() for name, record in pending.items()}

    def disagreements(self, sightings: dict[str, Sighting], files: dict[str, set[Record]] | None = None) -> list[str]:
        """Why an export that claims to be complete cannot show these files, by default those of the batch."""
        files = self.batch.files if files is None else files
        problems = [f"{name} was never submitted" for name in sorted(sightings.keys() - files.keys())]
        for name, records in sorted(files.items()):
            seen = sightings.get(name, Sighting())
            if not any(map(seen.fits, records)):
                shown = f"{'+'.join(sorted(seen.outcomes))} {list(seen.pages)}" if seen.outcomes else "missing"
                problems.append(f"{name} is {shown}, but should be {describe(records)}")
        return problems

    # Transitions

    def apply(self, step: Step) -> None:
        """Takes an allowed step without seeing the fleet. A working step assumes that the user repairs any loss."""
        self.clock += 1
        match step.kind:
            case "add" | "replace":
                self.put(step.target, step.shape)
            case "delete":
                del self.sources[step.target]
            case "submit":
                self.submit(step.target)
            case "cancel" | "retry" | "relabel" | "relabel-redo":
                self.order(step)
            case "redo":
                self.batch.has_second_pass = self.batch.is_sink_open = True
                self.batch.reordered |= self.batch.files.keys()
            case "remove":
                self.batch = Batch()
                self.backup = None if self.has_sink else self.backup
            case "backup":
                batch = self.batch
                self.backup = Batch(dict(batch.files), {}, set(batch.submissions), set(batch.watches))
                self.backup.has_second_pass = batch.has_second_pass
            case "restore":
                self.restore()
            case "lose-segment":
                self.lose_results([step.target])
            case "lose-fleet":
                self.lose_fleet()
            case "reclaim":
                self.deliver()
                self.lose_fleet()
            case "interrupt":
                self.work(step)
                self.lose_fleet()
            case kind if kind in WORKING:
                self.lose_nodes(step)
                if self.may_be_incomplete or self.batch.needs_submission:
                    for folder in sorted(self.batch.submissions):
                        self.submit(folder)
                    self.accept()
                self.work(step)
                if kind not in UNFINISHED:
                    self.finish()
                self.has_ended = kind == "idle-exit"

    def put(self, name: str, shape: str) -> None:
        """Adds or replaces a source."""
        self.sources[name] = Content(self.next_word, shape)
        self.next_word += len(self.sources[name].words)
        if name[:2] in self.batch.watches:
            self.submit(name[:2])

    def submit(self, folder: str) -> None:
        """Adds new files, restarts changed ones and restores lost ones (docs/guides/inputs.md#submitting-again)."""
        batch = self.batch
        for name in self.listing(folder):
            content, records = self.sources[name], batch.files.get(name, set())
            same = {record for record in records if record.content == content}
            batch.files[name] = spread(
                same, lambda part: [part.become(State.PENDING) if part.state in (State.LOST, State.GONE) else part]
            )
            if not same or same != records:
                batch.files[name] |= restarts(content, records - same)
            batch.unadopted.discard(name)
        batch.submissions.add(folder)
        batch.unrepeated.discard(folder)
        if self.is_watch:
            batch.watches.add(folder)
        batch.is_on_fleet = batch.is_sink_open = True
        batch.needs_submission = False
        self.may_deliver()

    def order(self, step: Step) -> None:
        """Cancels, retries or relabels files."""

        def change(part: Part) -> list[Part]:
            ordered = replace(part, ordered=self.clock)
            relabelled = part.restarted(OTHER_LANGUAGE, self.clock)
            match step.kind, part.state:
                case "cancel", State.PENDING:
                    return ordered.become(State.CANCELLED).fallbacks()
                case "retry", _ if part.is_not_relabelled:
                    return [part.restarted(OTHER_LANGUAGE, self.clock)]
                case "retry", state if state in (State.FAILED, State.CANCELLED) or part.has_unread_page:
                    return [part.restarted(part.language, self.clock)]
                case ("relabel", State.PENDING) | ("relabel-redo", State.PENDING | State.DONE | State.FAILED):
                    return [relabelled]
                case "relabel-redo", State.CANCELLED:
                    return [relabelled, part]
            return [part]

        for name in self.ordered_names(step):
            self.batch.files[name] = spread(self.batch.files[name], change)
            if self.has_sink:
                # The journal has the order, unless the store has refused it.
                self.batch.sunk[name] = mixtures(self.batch.sunk.get(name, set()) | self.batch.files[name])
            if step.kind in ("retry", "relabel-redo"):
                self.batch.reordered.add(name)
        self.batch.is_sink_open = True
        # A new fleet has only the results of the uploads that it has adopted.
        self.batch.needs_submission = self.is_upload and not self.batch.is_repairable
        self.may_deliver()

    def ordered_names(self, step: Step) -> list[str]:
        """The files to which the user applies an order."""
        return [name for name in self.names(step.target) if not self.may_have(name, State.GONE)]

    def work(self, step: Step) -> None:
        """Runs every pending job that can run. The fleet may also have restored lost ones by itself."""
        for name, records in self.batch.files.items():
            fault = step.kind if name == step.target else ""
            if fault == "withhold":
                continue
            source = self.sources.get(name)
            outdated = [record for record in records if record.has(State.LOST) and record.content != source]
            restarted = restarts(source, outdated) if source and outdated else set()
            self.batch.files[name] = {end for record in records | restarted for end in self.ends(name, record, fault)}
        if step.kind == "vanish":
            self.downloaded[step.target] = self.sources.pop(step.target)
        self.may_deliver()

    def ends(self, name: str, record: Record, fault: str) -> set[Record]:
        """How a record can end."""
        can_read = fault != "forbid" and (self.is_upload or self.sources.get(name) == record.content)
        may_read = not can_read and self.downloaded.get(name) == record.content
        words = record.content.words

        def run(part: Part, pages: range) -> Part:
            if part.state not in (State.PENDING, State.LOST):
                return part
            # The first part of a split archive is done in any case (docs/guides/pdfs.md#multi-page-files).
            leads_others = name.endswith(".zip") and pages.start == 0 and len(pages) < len(words)
            if not (can_read or may_read) or not (leads_others or any(words[page] for page in pages)):
                return part.become(State.FAILED)
            return Part(State.DONE, part.language, part.ordered, not all(words[page] for page in pages))

        end = Record(record.content, tuple(map(run, record.parts, record.content.ranges)))
        # Any attempt after the first download finds nothing.
        may_fail = may_read or fault == "vanish"
        ends = {end}
        if may_fail:
            failures = [part.become(State.FAILED) for part in record.parts]
            ends = mixtures([end, Record(record.content, tuple(failures))])
        return spread(ends, Part.fallbacks)

    def narrow(self, sightings: dict[str, Sighting]) -> None:
        """Keeps the records that an export without disagreements has shown."""
        for name, records in self.batch.files.items():
            self.batch.files[name] = set(filter(sightings.get(name, Sighting()).fits, records))

    def finish(self) -> None:
        """`wait` has returned: everything is in the sink, and the batch agrees with it."""
        batch = self.batch
        self.deliver()
        batch.unadopted, batch.unrepeated, batch.reordered = set(), set(), set()
        batch.is_sink_open = bool(batch.watches)

    def accept(self) -> None:
        """The user gives up what is lost. It may stay in the batch as a failure."""

        def change(part: Part) -> list[Part]:
            return [part.become(State.GONE), part.become(State.FAILED)] if part.state is State.LOST else [part]

        self.batch.files = {name: spread(records, change) for name, records in self.batch.files.items()}
        self.batch.unrepeated = set()

    def may_deliver(self) -> None:
        """Whatever has ended may reach the sink from now on, part by part."""
        for name, records in self.batch.files.items():
            written = spread(records, lambda part: forgotten(part) if part.state is State.PENDING else [part])
            self.batch.sunk[name] = mixtures(self.batch.sunk.get(name, set()) | written)

    def deliver(self) -> None:
        """Every file that has ended is in the sink."""
        for name, records in self.batch.files.items():
            if not self.may_have(name, State.PENDING):
                self.batch.sunk[name] = set(records)

    def lose_results(self, names: Iterable[str]) -> None:
        """A segment with results of these files is deleted."""

        def change(part: Part) -> list[Part]:
            return [part] if part.state in (State.PENDING, State.GONE) else [part, *forgotten(part)]

        batch = self.batch
        for name in batch.files.keys() & set(names):
            batch.files[name], batch.sunk[name] = spread(batch.files[name], change), spread(batch.sunk[name], change)
        batch.has_lost_segment = batch.needs_submission = True

    def lose_nodes(self, step: Step) -> None:
        """Takes the nodes away that a step loses. Without any replica, a job is repaired with its orders."""
        if step.kind == "lose-node":
            self.nodes -= 1
        if step.kind != "lose-nodes":
            return
        self.nodes, batch = 1, self.batch
        for name, records in batch.files.items():
            source = self.sources.get(name)
            is_in_sink = self.has_sink and batch.sunk[name] == records
            after = set(records)
            for record in records:
                if source and source != record.content:
                    after |= restarts(source, [record])
                if is_in_sink:
                    continue
                if batch.is_repairable and source == record.content:
                    after |= record.spread(
                        lambda part: [part] if part.state is State.CANCELLED else [part, part.become(State.PENDING)]
                    )
                else:
                    after |= record.spread(lambda part: [part, part.become(State.LOST)])
            batch.files[name] = after
        if not batch.is_repairable:
            batch.unrepeated = set(batch.submissions)

    def lose_fleet(self) -> None:
        """Only the sink is left (docs/guides/sinks.md#resuming-on-a-new-cluster)."""
        batch = self.batch
        self.nodes = self.plan.nodes
        batch.files = dict(batch.sunk)
        batch.unadopted = set(batch.files)
        batch.unrepeated = set(batch.submissions) if batch.is_sink_open else set()
        batch.watches = set()
        batch.is_on_fleet = batch.is_repairable = batch.has_second_pass = False
        batch.needs_submission = True

    def restore(self) -> None:
        """Restores the backup. Where the sink has a later state than the backup, the sink wins."""
        assert self.backup
        backup = self.backup
        if self.batch.is_on_fleet:
            self.lose_fleet()
        if not self.has_sink:
            self.batch = Batch()
        batch = self.batch
        for name, saved in backup.files.items():
            held = batch.files.get(name)
            batch.files[name] = {
                merged for old in saved for record in held or () for merged in self.merge(old, record)
            } or set(saved)
        batch.unadopted -= backup.files.keys()
        batch.submissions |= backup.submissions
        batch.is_on_fleet = batch.is_sink_open = True
        batch.is_repairable = batch.needs_submission = False
        batch.has_second_pass = backup.has_second_pass
        if backup.has_second_pass:
            batch.reordered |= backup.files.keys()
        self.may_deliver()
        for folder in sorted(backup.watches):
            self.submit(folder)

    def merge(self, saved: Record, held: Record) -> set[Record]:
        """The records that may come of one in a backup and one in the sink."""
        if saved.content != held.content:
            is_held_later = held.content.first_word > saved.content.first_word
            return {held} if is_held_later and not held.has(State.LOST) else {saved, held}
        choices = []
        for old, part in zip(saved.parts, held.parts, strict=True):
            if part.state is State.LOST:
                choices.append((old, part if self.batch.has_lost_segment else old))
            else:
                choices.append((part, old if old.ordered > part.ordered else part))
        return mixtures(Record(saved.content, parts) for parts in zip(*choices, strict=True))
