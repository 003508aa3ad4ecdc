# SPDX-License-Identifier: MIT
"""The examples of the guide and of the command pages, which run every program, including dtss-sim and dtss-slurm."""
import pytest

import command_pages
import migrating
from chapters import CHAPTERS
from harness import scenario

pytestmark = pytest.mark.time_limit(1800)


@scenario
@pytest.mark.parametrize("chapter", CHAPTERS)
def a_chapter_works_from_top_to_bottom(chapter: str) -> None:
    CHAPTERS[chapter]()


@scenario
def the_examples_of_every_command_page_work() -> None:
    assert command_pages.main([]) == 0


@scenario
def the_cron_equivalents_work() -> None:
    migrating.check_section("cron")


@scenario
def the_celery_equivalents_work() -> None:
    migrating.check_section("celery")


@scenario
def the_slurm_equivalents_work() -> None:
    migrating.check_section("slurm")


@scenario
def the_pueue_equivalents_work() -> None:
    migrating.check_section("pueue")


@scenario
def the_gnu_parallel_equivalents_work() -> None:
    migrating.check_section("parallel")


@scenario
def the_titan_equivalents_work() -> None:
    migrating.check_section("titan")
