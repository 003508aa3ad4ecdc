# SPDX-License-Identifier: MIT
"""The site of "make html", opened from the disk. The page fixture fails on any request to the network."""
import os
from pathlib import Path

import pytest
from browser import Page

SITE = Path(os.environ["DTSS_BUILD"], "html")


def test_the_guide_links_to_the_reference_and_search_works_offline(page: Page) -> None:
    page.driver.get((SITE / "index.html").as_uri())
    assert page.text(".md-tabs").split() == ["Guide", "Reference", "Internals"]
    page.click("article a", "dtss_runs(7)")
    page.find("h1", "dtss_runs(7)")
    page.type(".md-search__input", "dtss_zone_offset")
    page.click(".md-search-result__link", "dtss_cron_next(3)")
    page.find(".md-content h1", "dtss_cron_next(3)")


@pytest.mark.parametrize("name", ["production", "dtss-submit.1", "dtss_http.7"])
def test_a_page_fits_a_phone(page: Page, name: str) -> None:
    page.resize(375)
    page.driver.get((SITE / f"{name}.html").as_uri())
    page.find(".md-content h1")
    assert page.js("return document.querySelector('.md-content').scrollWidth") <= 375


def test_the_diagrams_are_whole_on_a_phone_and_the_menu_is_plain_text(page: Page) -> None:
    page.resize(375)
    page.driver.get((SITE / "architecture.html").as_uri())
    page.find("article pre")
    assert page.js("return [...document.querySelectorAll('pre > code')].every((e) => e.scrollWidth <= e.clientWidth)")
    assert "`" not in page.js("return document.querySelector('.md-nav--primary').textContent")
    for name in "design", "how-it-works":
        page.driver.get((SITE / f"{name}.html").as_uri())
        page.find("article img")
        assert page.js("const e = document.querySelector('article img'); return e.naturalWidth > 0 && e.width < 375")


def test_the_pages_for_maintainers_come_after_all_others(page: Page) -> None:
    page.driver.get((SITE / "index.html").as_uri())
    parts = page.js("return [...document.querySelectorAll('.md-nav--primary > ul > li')]"
                    ".map((part) => [...part.querySelectorAll('a')].map((link) => link.pathname.split('/').pop()))")
    last = ["architecture", "programs", "dtss_hacking.7", "dtss_testing.7", "dtss_invariants.7", "dtss_link.7"]
    assert parts[-1] == [f"{name}.html" for name in last]
    assert "dtss_store_writing.7.html" in parts[-2]
