# SPDX-License-Identifier: MIT
"""Fixtures of the browser tests. Run them with "make check-web"."""
import pytest

from browser import Page, start_browser
from cluster import Cluster
from harness import Site


@pytest.fixture(scope="session")
def driver():
    """One Chromium for all tests, because starting it is slow."""
    chromium = start_browser()
    yield chromium
    chromium.quit()


@pytest.fixture
def new_cluster(tmp_path):
    """A function that starts a Cluster. It takes the arguments of Cluster.start()."""
    with Site(tmp_path) as site:
        yield lambda **options: site.enter_context(Cluster(tmp_path / site.new_name("cluster"))).start(**options)


@pytest.fixture
def cluster(new_cluster):
    """A scheduler without tokens, and the agent "a"."""
    return new_cluster()


@pytest.fixture
def page(driver, new_cluster, request):
    """A fresh tab. It depends on new_cluster so that it is closed before the schedulers stop."""
    tab = Page(driver)
    yield tab
    try:
        if getattr(request.node, "failed", False):
            print("screenshot:", tab.screenshot("failed-" + request.node.name))
    finally:
        errors = tab.close()
    assert not errors, "the browser's console has errors"


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    item.failed = report.failed
