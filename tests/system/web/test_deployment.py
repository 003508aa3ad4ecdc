# SPDX-License-Identifier: MIT
"""The UI with many tabs, behind a proxy, across restarts and failovers, and without its libraries."""
import os
import re
import shutil
import subprocess

import pytest

from browser import require
from harness import BUILD, SOURCE, Postgres, Site, nginx, request, until
from test_access import ROWS, cookies, fill_in

DISCONNECTED = "net::ERR_"  # The error depends on the moment at which a request loses its scheduler.
VIEWS = ("", "tasks", "workflows", "schedules", "workers", "queues")


def test_ten_tabs_stay_live(page, cluster):
    task = cluster.submit("echo first; sleep 600", name="long")
    tabs = []
    for _ in range(10):
        tabs.append(page.new_tab())
        page.driver.execute_cdp_cmd("Emulation.setFocusEmulationEnabled", {"enabled": True})  # as in ten windows
        page.open(cluster, f"#/tasks/{task}")
        page.find("main", "first\n")
    cluster.dtss("cancel", task)
    for tab in tabs:
        page.switch_to(tab)
        page.find(".badge", "ancelled")
    page.switch_to(tabs[0])  # This tab read the event stream for all of them.
    page.driver.close()
    page.switch_to(tabs[1])
    page.open(cluster, "#/tasks")
    page.find(ROWS, "long")
    cluster.submit(name="later")
    page.find(ROWS, "later")


def test_a_restart_is_visible_and_keeps_the_session(page, new_cluster):
    cluster = new_cluster(agents=(), tokens=True)
    cluster.submit(name="before")
    page.allow(DISCONNECTED)
    page.sign_in(cluster, cluster.token("ann", "reader"))
    page.open(cluster, "#/tasks")
    page.find(ROWS, "before")
    cluster.scheduler.kill()
    page.find("#banner", "Connection lost")
    assert page.all(ROWS, "before")
    cluster.scheduler.start()
    page.gone("#banner", "Connection lost")
    cluster.submit(name="after")
    page.find(ROWS, "after")


@pytest.fixture
def postgres():
    """The store of a private server."""
    script = SOURCE / "examples/demo/postgres.sh"
    require(subprocess.run(["bash", script, "check"], capture_output=True).returncode == 0, "PostgreSQL")
    with Site() as site:
        yield Postgres(site).start()


def test_a_standby_redirects_and_takes_over_the_session(postgres, page, new_cluster):
    options = ("--store", postgres)
    leader = new_cluster(agents=(), tokens=True, options=options)
    until(leader.scheduler.leads)
    standby = new_cluster(agents=(), tokens=leader.admin, options=options)
    page.allow(DISCONNECTED)
    page.sign_in(leader, leader.token("ann", "reader"), also=[standby])  # as behind one address
    page.open(standby, "#/tasks")
    page.find(".principal", "ann")
    assert page.driver.current_url == leader.url + "/#/tasks"
    leader.scheduler.kill()
    until(standby.scheduler.leads)
    page.open(standby, "#/tasks")
    page.find(".principal", "ann")


@pytest.fixture
def proxied(new_cluster):
    """A scheduler, and the port of an nginx that has the location from dtss_web(7)."""
    require(shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin"), "nginx")
    cluster = new_cluster(tokens=True, settings="hosts = proxy.test\n")
    location = re.search(r"^location .*?^}", (SOURCE / "man/dtss_web.7").read_text(), re.M | re.S)[0]
    port, location = cluster.reserve_port(), location.replace("http://127.0.0.1:8080", cluster.url)
    nginx(cluster, f"server {{ listen 127.0.0.1:{port}; {location} }}", port)
    return cluster, port


@pytest.mark.parametrize("host", ["127.0.0.1", "proxy.test"])  # The browser has fewer features on the second.
def test_nginx_with_a_sub_path(proxied, page, host):
    cluster, port = proxied
    page.allow("401")
    page.driver.get(f"http://{host}:{port}/dtss#/tasks")
    fill_in(page, cluster.admin)
    page.find(".connection", "Live")
    assert [cookie["path"] for cookie in cookies(page)] == ["/dtss/api/v2"]
    cluster.submit("echo through the proxy | tr a-z A-Z; exit 1", name="proxied")
    page.click(ROWS + " a", "proxied")
    page.find("main", "THROUGH THE PROXY")
    for view in VIEWS:
        page.click(f"nav a[href='#/{view}']")
        page.find("main h1", view.capitalize() or "Overview")
    page.click("button", "Sign out")
    page.find("form.signin")
    assert cookies(page) == []


def test_a_build_without_the_libraries(page, new_cluster):
    cluster = new_cluster(dtssd=BUILD / "dtssd-without-libraries")
    assert request("GET", cluster.url + "/ui/lib/chart.js").data == b"export default null;\n"
    workflow = "tasks:\n  first: printf '\\033[31m%s\\033[0m-text' plain\n  second: {run: 'true', after: first}\n"
    group = cluster.dtss("submit", "--file", "-", input=workflow)
    cluster.dtss("wait", group)
    page.open(cluster, "#/tasks/1")
    page.find("main", "plain-text")
    page.open(cluster, f"#/workflows/{group}")
    page.find("main a", "second")
    assert not page.all(".graph")
    page.open(cluster, "#/")
    page.find("main", "Throughput")
    page.find(".series-table table")
    assert not page.all("canvas")
