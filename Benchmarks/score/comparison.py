"""Says which pages got worse. Held-out pages are only counted, so that nobody tunes a rule to one of them."""

from collections.abc import Iterable, Mapping

from score.measures import PageScore
from score.pages import TUNING, Page
from score.share import Share
from score.table import Scores

# Any change of a scan's reading moves some words both ways. Smaller changes of a share are not reported.
TOLERANCE = 0.01
SHOWN_WORDS = 6


def sample(words: Iterable[str]) -> str:
    """The first few words, with unprintable characters escaped."""
    listed = list(words)
    return " ".join(repr(word)[1:-1] for word in listed[:SHOWN_WORDS]) + (" …" if len(listed) > SHOWN_WORDS else "")


def change(name: str, old: Share, new: Share, sign: int = 1) -> list[str]:
    """A message if a share got worse. `sign` is -1 for a share of errors."""
    if old.ratio is None or new.ratio is None or sign * (old.ratio - new.ratio) <= TOLERANCE:
        return []
    return [f"{name} {old.ratio:.1%} → {new.ratio:.1%}"]


def newly_lost(old: PageScore, new: PageScore) -> str:
    """The required words that only the old reading has, or an empty string."""
    return sample(new.lost - old.lost)


def regressions(page: Page, old: PageScore, new: PageScore) -> list[str]:
    """Each way in which the new reading is worse. A digital page has no tolerance for lost words or noise."""
    if page.kind == "pdf":
        found = [f"loses {lost}"] if (lost := newly_lost(old, new)) else []
        if len(new.noise) > len(old.noise):
            found.append(f"noise {len(old.noise)} → {len(new.noise)}: {sample(new.noise)}")
    else:
        found = change("words", old.found, new.found)
    found += change("visible words", old.visible, new.visible)
    found += change("CER", old.character_errors, new.character_errors, -1)
    found += change("order", old.order, new.order) + change("tag order", old.tag_order, new.tag_order)
    found += change("cells", old.cells, new.cells)
    if new.reading.is_listed != new.deserves_review and old.reading.is_listed == old.deserves_review:
        found.append("listed without need" if new.reading.is_listed else "not listed, but deserves review")
    return found


def faults(score: PageScore) -> list[str]:
    """What is wrong with a reading, without a comparison."""
    found = [f"loses {score.lost.total()}: {sample(score.lost)}"] if score.lost else []
    if score.noise:
        found.append(f"noise {len(score.noise)}: {sample(score.noise)}")
    for name, share in ("order", score.order), ("tag order", score.tag_order), ("cells", score.cells):
        if share.rest > TOLERANCE * share.whole:
            found.append(f"{name} {share.part}/{share.whole}")
    return found + (["listed"] if score.reading.is_listed else [])


def page_list(title: str, findings: Mapping[Page, list[str]]) -> list[str]:
    """A heading that counts the pages with findings, and a line for each tuning page among them."""
    pages = [page for page, found in findings.items() if found]
    tuning = [page for page in pages if page.split == TUNING]
    lines = [f"  {page.path.name}: {'; '.join(findings[page])}" for page in tuning]
    return [f"{title}: {len(tuning)} tuning, {len(pages) - len(tuning)} held-out", *lines]


def compared(label: str, old: Scores, new: Scores) -> list[str]:
    """The pages that got worse, and how many got better. A page can be both."""
    return [*page_list(f"{label}, worse", {page: regressions(page, old[page], new[page]) for page in new}),
            page_list(f"{label}, better", {page: regressions(page, new[page], old[page]) for page in new})[0]]


def losses(label: str, earlier: Scores, new: Scores) -> list[str]:
    """The pages that lose a word which an earlier binary read."""
    return page_list(label, {page: [lost] for page in new if (lost := newly_lost(earlier[page], new[page]))})
