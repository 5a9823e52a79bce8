"""Reduces a failing plan to a shorter one that fails in the same way."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace

from fleet.model import Model
from fleet.plan import Plan, Step


def pruned(plan: Plan) -> Plan:
    """The plan without the steps that would be skipped."""
    model, steps = Model(plan), []
    for step in plan.steps:
        if model.allows(step):
            model.apply(step)
            steps.append(step)
    return replace(plan, steps=tuple(steps))


def simplifications(plan: Plan) -> Iterator[Plan]:
    """Simpler plans. Those that save the most time come first, because each attempt runs a fleet."""
    steps = plan.steps
    if plan.nodes > 1:
        yield replace(plan, nodes=1)
    needed = ("add", "submit", "work")
    yield replace(plan, steps=tuple(step for step in steps[:-1] if step.kind in needed) + steps[-1:])
    named = {step.target for step in steps if step.kind != "add"}
    yield replace(plan, steps=tuple(step for step in steps if step.kind != "add" or step.target in named))
    for option in sorted(plan.options):
        yield replace(plan, options=plan.options - {option})
    for index in reversed(range(len(steps))):
        yield replace(plan, steps=steps[:index] + steps[index + 1 :])
    for index, step in enumerate(steps):
        if step.shape not in ("", "o"):
            yield replace(plan, steps=(*steps[:index], Step(step.kind, step.target, "o"), *steps[index + 1 :]))


def shrink(plan: Plan, fails: Callable[[Plan], bool], has_time: Callable[[], bool] = lambda: True) -> Plan:
    """Simplifies a failing plan until nothing more can go, or the time is up. No plan is tried twice."""
    tried = {plan}
    position, has_shrunk = 0, False
    while has_time():
        candidates = list(simplifications(plan))
        if position >= len(candidates):
            if not has_shrunk:
                break
            position, has_shrunk = 0, False
            continue
        candidate = pruned(candidates[position])
        is_new = candidate not in tried
        tried.add(candidate)
        # After a success, the next simplification has moved up to this position.
        if is_new and fails(candidate):
            plan, has_shrunk = candidate, True
        else:
            position += 1
    return plan
