# SPDX-License-Identifier: MIT
"""
Decides what happens to a job whose value does not arrive as it was sent. See "Strict values" in
dtss_failure_model(7).
"""
from __future__ import annotations

import enum
from typing import Iterable, List, NamedTuple, Sequence, Tuple

UNKNOWN_FIELD, VALUE_CHANGED = "ignored_field", "value_changed"  # the codes of the warnings
HOW_TO_RUN_AT_ONCE = ('; to run such jobs at once, set extra="ignore" explicitly on a Pydantic model, or submit them '
                      f'with allow=["{UNKNOWN_FIELD}"]')


class Finding(NamedTuple):
    """A field that this code does not know, or another change of a value."""

    code: str
    subject: str  # the parameter or field, for the stored warning; never a value
    problem: str  # the error message for a job that is declined or fails
    is_enforced: bool = True  # False: an ordinary job runs anyway, and only gains the warning.


Findings = List[Finding]


class Policy(NamedTuple):
    """The options of a job, and the flag of its assignment, that decide about findings."""

    is_strict: bool
    allow: Sequence[str]
    has_alternative: bool = False  # The scheduler lets this worker pass the job on to another.


class Action(enum.Enum):
    RUN = "run"
    WARN = "run with a stored warning"
    DECLINE = "decline"
    FAIL = "fail"


def decide(finding: Finding, policy: Policy) -> Action:
    if finding.code in policy.allow:
        return Action.RUN
    if not finding.is_enforced:
        return Action.RUN if policy.is_strict else Action.WARN
    if finding.code == UNKNOWN_FIELD:
        return Action.DECLINE if policy.is_strict or policy.has_alternative else Action.WARN
    return Action.FAIL if policy.is_strict else Action.WARN


def decide_all(found: Iterable[Finding], policy: Policy) -> List[Tuple[Action, Finding]]:
    return [(decide(finding, policy), finding) for finding in found]


def refusal(found: Iterable[Finding], policy: Policy) -> str:
    """Return why a submitter or a reader, which cannot decline, must raise an error, or else ""."""
    decided = decide_all(found, policy._replace(has_alternative=False))
    return next((finding.problem for action, finding in decided if action in (Action.DECLINE, Action.FAIL)), "")
