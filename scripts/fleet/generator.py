"""Draws a plan from a seed. The same seed and exclusions give the same plan in every process."""

from __future__ import annotations

import random

from fleet.model import Model
from fleet.plan import OPTIONS, Plan, Step
from fleet.records import PART_PAGES

#: Inputs other than single sound images.
INPUTS = {
    "split": "files of more than 8 pages",
    "archive": "ZIP files",
    "corrupt": "corrupt pages and files",
    "miscounted": "PDFs with a wrong page count",
}
#: How often a step is drawn when it is allowed. Those that are seldom allowed weigh more, and slow ones less.
WEIGHTS = {
    "add": 3,
    "replace": 5,
    "delete": 3,
    "submit": 5,
    "other-language": 1,
    "cancel": 4,
    "retry": 5,
    "relabel": 2,
    "relabel-redo": 1,
    "redo": 2,
    "remove": 2,
    "backup": 4,
    "restore": 4,
    "run": 1,
    "lose-segment": 3,
    "lose-fleet": 3,
    "reclaim": 2,
    "second-fleet": 1,
    "work": 9,
    "forbid": 2,
    "vanish": 2,
    "withhold": 3,
    "refuse-pdfs": 6,
    "refuse-all": 2,
    "refuse-one": 3,
    "lose-node": 2,
    "lose-nodes": 3,
    "interrupt": 3,
}
#: What a user would usually do next. Without this, few short plans would get from a cause to its effect.
SEQUELS = {
    "add": ("submit",),
    "replace": ("submit",),
    "remove": ("submit", "restore"),
    "withhold": ("reclaim", "lose-fleet", "backup"),
    "refuse-pdfs": ("reclaim", "lose-fleet"),
    "forbid": ("retry",),
    "lose-fleet": ("submit", "delete"),
    "reclaim": ("submit", "delete"),
    "interrupt": ("submit", "delete"),
    "cancel": ("lose-nodes",),
    "relabel": ("lose-nodes",),
    "work": ("replace", "lose-segment", "lose-nodes", "restore"),
    "backup": ("work",),
    "delete": ("lose-nodes",),
}
SEQUEL_FACTOR = 7
#: Each seed favours a few kinds, so that they meet in one plan.
FAVOURITE_COUNT, FAVOURITE_FACTOR = 4, 4
#: Everything that `--without` can leave out.
KINDS = (*OPTIONS, *INPUTS, *(kind for kind in WEIGHTS if kind not in ("add", "submit")), "idle-exit")
#: Nodes and replicas.
FLEETS = ((1, 3), (1, 3), (2, 1), (2, 2), (3, 2), (3, 2), (3, 3))
FOLDERS = ("a/", "b/")
STEP_COUNTS = (4, 10)


class Generator:
    """Follows its own steps with a model, so that it draws only steps that are allowed."""

    def __init__(self, seed: int, without: frozenset[str]) -> None:
        self.random = random.Random(seed)
        self.without = without
        nodes, replicas = self.random.choice(FLEETS)
        self.model = Model(Plan(nodes, replicas, self.options()))
        self.steps: list[Step] = []
        self.favourites = self.random.sample(list(WEIGHTS), FAVOURITE_COUNT)

    def chance(self, kind: str, probability: float) -> bool:
        """Whether to use something that may be excluded."""
        return self.random.random() < probability and kind not in self.without

    def options(self) -> frozenset[str]:
        """Options that can be combined."""
        sink, pdfs, upload = self.chance("sink", 0.7), self.chance("pdfs", 0.4), self.chance("upload", 0.15)
        watch = self.chance("watch", 0.2) and not upload
        nested = self.chance("nested", 0.4 if pdfs else 0.05) and sink and not upload
        drawn = {"sink": sink, "pdfs": pdfs, "upload": upload, "watch": watch, "nested": nested}
        drawn["one-webhook"] = self.chance("one-webhook", 0.25)
        return frozenset(option for option, is_on in drawn.items() if is_on)

    def shape(self, name: str) -> str:
        """The pages of a new version of a file."""
        if self.chance("corrupt", 0.1):
            return "garbage"
        if name.endswith(".png"):
            return "x" if self.chance("corrupt", 0.05) else "o"
        if self.chance("miscounted", 0.08) and name.endswith(".pdf"):
            return "miscounted"
        count = self.random.choice((9, 10, 13) if self.chance("split", 0.55) else (1, 2, 3))
        if not self.chance("corrupt", 0.25):
            return "o" * count
        page = self.random.randrange(count)
        first = page - page % PART_PAGES
        corrupt = self.random.choice((range(page, page + 1), range(first, first + PART_PAGES), range(PART_PAGES)))
        return "".join("x" if index in corrupt else "o" for index in range(count))

    def new_file(self, folder: str) -> Step:
        """Adds a source under a name that is not yet used."""
        extension = "zip" if self.chance("archive", 0.15) else self.random.choice(("png", "pdf"))
        name = f"{folder}{sum(step.kind == 'add' for step in self.steps) + 1}.{extension}"
        return Step("add", name, self.shape(name))

    def candidates(self, kind: str) -> list[Step]:
        """The allowed steps of a kind."""
        files = sorted(self.model.sources.keys() | self.model.batch.files.keys())
        match kind:
            case "add":
                steps = [self.new_file(self.random.choice(FOLDERS))]
            case "replace":
                steps = [Step(kind, name, self.shape(name)) for name in files]
            case "submit" | "other-language":
                steps = [Step(kind, folder) for folder in FOLDERS]
            case "cancel" | "retry" | "relabel" | "relabel-redo":
                steps = [Step(kind, target) for target in (*files, *FOLDERS)]
            case "delete" | "lose-segment" | "forbid" | "vanish" | "withhold" | "idle-exit":
                steps = [Step(kind, name) for name in files]
            case _:
                steps = [Step(kind)]
        return list(filter(self.model.allows, steps))

    def take(self, step: Step) -> None:
        """Appends a step."""
        self.steps.append(step)
        self.model.apply(step)

    def next_step(self) -> Step:
        """Draws a kind by its weight, and then one of its steps."""
        last = self.steps[-1]
        allowed = {kind: steps for kind in WEIGHTS if kind not in self.without and (steps := self.candidates(kind))}
        weights = [
            WEIGHTS[kind]
            * (FAVOURITE_FACTOR if kind in self.favourites else 1)
            * (SEQUEL_FACTOR if kind in SEQUELS.get(last.kind, ()) else 1)
            / (4 if kind == last.kind else 1)
            for kind in allowed
        ]
        [kind] = self.random.choices(list(allowed), weights)
        if kind == "submit" and last.kind in ("add", "replace"):
            return Step(kind, last.target[:2])
        return self.random.choice(allowed[kind])

    def plan(self) -> Plan:
        """Draws the whole plan."""
        for folder, counts in zip(FOLDERS, ((2, 4), (1, 2)), strict=True):
            for _ in range(self.random.randint(*counts)):
                self.take(self.new_file(folder))
        self.take(Step("submit", FOLDERS[0]))
        for _ in range(self.random.randint(*STEP_COUNTS)):
            self.take(self.next_step())
        has_idle_exit = self.chance("idle-exit", 0.4)
        if not self.model.batch.submissions or (has_idle_exit and self.random.random() < 0.6):
            self.take(Step("submit", FOLDERS[1]))
        if has_idle_exit:
            stalls = self.candidates("idle-exit") if self.chance("withhold", 0.5) else []
            self.take(self.random.choice(stalls or [Step("idle-exit")]))
        head = self.model.plan
        return Plan(head.nodes, head.replicas, head.options, tuple(self.steps))


def draw(seed: int, without: frozenset[str] = frozenset()) -> Plan:
    """The plan of a seed, with none of the excluded `KINDS`."""
    return Generator(seed, without).plan()
