"""A plan is the options and steps of one run of the model-based test. Its text form is what `--replay` takes:

    nodes=3 replicas=2 sink pdfs; add a/1.pdf ooooxxxxoo; submit a/; withhold a/1.pdf; lose-fleet

Any sequence of steps is a valid plan, because a step that makes no sense where it stands is skipped.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

#: What a plan can switch on.
OPTIONS = {
    "sink": "the batch has a sink",
    "nested": "the sink lies inside the source folder a/",
    "pdfs": "the batch has the output pdf-layer",
    "watch": "submissions are watches",
    "upload": "the sources are local files that `submit --server` uploads",
    "one-webhook": "every webhook has the same URL",
}

FOLDER = r"[a-z]/"
FILE = FOLDER + r"\d+\.(?:png|pdf|zip)"
#: A file, or all files in a folder.
TARGET = f"{FILE}|{FOLDER}"
#: One letter for each page, o if it is sound and x if it is corrupt; or a file that is no image at all; or a PDF whose
#: page tree counts a second page that it does not have.
SHAPE = r"[ox]+|garbage|miscounted"

#: The pattern of the arguments of each kind of step. The cluster is paused except during the steps in `WORKING`.
STEPS = {
    "add": f"{FILE} (?:{SHAPE})",
    "replace": f"{FILE} (?:{SHAPE})",
    "delete": FILE,
    "submit": FOLDER,
    "other-language": FOLDER,  # submit known files again in another language
    "cancel": TARGET,
    "retry": TARGET,
    "relabel": TARGET,
    "relabel-redo": TARGET,
    "redo": "",
    "remove": "",
    "backup": "",
    "restore": "",  # on a new fleet, unless it undoes `remove`
    "run": "",  # `run` on all sources, always into the same folder
    "lose-segment": FILE,  # the latest segment that has this file
    "lose-fleet": "",  # all nodes are killed and lose their disks, and a new fleet starts
    "reclaim": "",  # the same after SIGTERM
    "second-fleet": "",  # another fleet submits to the sink in another language
    "work": "",  # finish the batch
    "forbid": FILE,  # work while the store denies access to this source
    "vanish": FILE,  # work, and delete this source as soon as it has been read
    "withhold": FILE,  # work as far as possible while this source is unavailable
    "refuse-pdfs": "",  # work as far as possible while the sink accepts no PDFs
    "refuse-all": "",  # work while the store briefly denies everything to all nodes
    "refuse-one": "",  # work while the credentials of one node have expired
    "lose-node": "",  # work while one node is lost, which the replicas cover
    "lose-nodes": "",  # lose all nodes but one, and work
    "interrupt": "",  # work until the first segment is written, and lose the fleet
    "idle-exit": f"(?:{FILE})?",  # work with exit_when_idle, at first without this source; ends the plan
}
WORKING = frozenset(list(STEPS)[list(STEPS).index("work") :])


@dataclass(frozen=True)
class Step:
    """One action of the user, or one fault."""

    kind: str
    target: str = ""
    shape: str = ""

    def __str__(self) -> str:
        return f"{self.kind} {self.target} {self.shape}".strip()


@dataclass(frozen=True)
class Plan:
    """Unless a plan ends with `idle-exit`, the user finally finishes the batch and drains the cluster."""

    nodes: int = 1
    replicas: int = 3
    options: frozenset[str] = frozenset()
    steps: tuple[Step, ...] = ()

    def __str__(self) -> str:
        options = [option for option in OPTIONS if option in self.options]
        head = " ".join([f"nodes={self.nodes}", f"replicas={self.replicas}", *options])
        return "; ".join([head, *map(str, self.steps)])


def parse_plan(text: str) -> Plan:
    """The inverse of `str(plan)`. Raises ValueError."""
    head, *steps = (part.split() for part in text.split(";"))
    sizes = dict(word.split("=") for word in head if re.fullmatch(r"(nodes|replicas)=[1-7]", word))
    options = frozenset(word for word in head if word.partition("=")[0] not in sizes)
    if unknown := options - OPTIONS.keys():
        raise ValueError(f"unknown option: {min(unknown)}")
    if {"upload", "watch"} <= options:
        raise ValueError("uploads cannot be watched")
    for words in filter(None, steps):
        if words[0] not in STEPS or not re.fullmatch(STEPS[words[0]], " ".join(words[1:])):
            raise ValueError(f"invalid step: {' '.join(words)}")
    return Plan(
        int(sizes.get("nodes", Plan.nodes)),
        int(sizes.get("replicas", Plan.replicas)),
        options,
        tuple(Step(*words) for words in steps if words),
    )
