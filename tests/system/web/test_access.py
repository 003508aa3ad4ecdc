# SPDX-License-Identifier: MIT
"""Signing in, with the form and with "dtss ui"."""
import os
import subprocess
import urllib.error

import pytest

from harness import BUILD, WAIT_S, request, until

ROWS = "table[aria-label=Tasks] tbody tr"


def fill_in(page, token):
    page.find("form.signin input[name=token]").clear()
    page.type("form.signin input[name=token]", token)
    page.click("form.signin button", "Sign in")


def cookies(page):
    return page.driver.execute_cdp_cmd("Storage.getCookies", {})["cookies"]


def test_sign_in_and_out(page, new_cluster):
    cluster = new_cluster(agents=(), tokens=True)
    cluster.submit(name="private")
    page.allow("401")
    page.open(cluster, "#/tasks")
    fill_in(page, "not-the-token-of-this-scheduler")
    page.find(".notice", "wrong")
    page.check_accessibility()
    fill_in(page, cluster.token("ann", "reader"))
    page.find(ROWS, "private")
    page.find(".principal", "ann")
    [cookie] = cookies(page)
    assert (cookie["httpOnly"], cookie["sameSite"], cookie["secure"]) == (True, "Strict", False)
    page.click("button", "Sign out")
    page.find("form.signin")
    assert cookies(page) == [] and "private" not in page.text()


def test_opening_the_form_logs_nothing_but_a_wrong_credential_does(page, new_cluster):
    cluster = new_cluster(agents=(), tokens=True)
    page.allow("401")
    page.open(cluster, "#/tasks")
    page.find("form.signin")
    assert "warning" not in cluster.scheduler.log()
    fill_in(page, "not-the-token-of-this-scheduler")
    page.find(".notice", "wrong")
    assert request("GET", f"{cluster.url}/api/v2/session", token="wrong").status == 401
    assert request("GET", f"{cluster.url}/api/v2/tasks").status == 401
    until(lambda: cluster.scheduler.log().count("warning") == 3, "three denied requests in the log")


def test_revocation_signs_an_open_page_out(page, new_cluster):
    cluster = new_cluster(agents=(), tokens=True)
    page.allow("401|ERR_INCOMPLETE_CHUNKED_ENCODING")
    page.sign_in(cluster, cluster.token("ann", "operator"))
    page.open(cluster, "#/tasks")
    page.find(".connection", "Live")
    cluster.dtss("token", "revoke", "ann")
    page.find("form.signin", "session has ended")
    assert "store is restored" in page.text("form.signin")


def test_an_error_does_not_outlast_the_session(page, new_cluster):
    cluster = new_cluster(tokens=True)
    page.allow("401|409")
    failed = cluster.submit("exit 1")
    cluster.wait_state(cluster.submit(after=[failed]), "skipped")
    page.sign_in(cluster)
    page.open(cluster, f"#/tasks/{failed}")
    page.click(".page-header button", "Remove")
    page.click("dialog button", "Remove task")
    page.find(".toast", "could not be retried without it")
    page.click("button", "Sign out")
    page.find("form.signin")
    assert not page.all(".toast")


def test_two_schedulers_on_one_host_keep_their_sessions(page, new_cluster):
    clusters = {name: new_cluster(agents=(), tokens=True) for name in ("ann", "bob")}
    page.allow("401")
    for name, cluster in clusters.items():
        page.open(cluster, "#/tasks")
        fill_in(page, cluster.token(name, "reader"))
        page.find(".principal", name)
    page.click("button", "Sign out")
    page.find("form.signin")
    page.open(clusters["ann"], "#/tasks")
    page.find(".principal", "ann")


def test_tls_makes_the_cookie_secure_and_allows_the_certificates_name(page, new_cluster, tmp_path):
    key, certificate = tmp_path / "key.pem", tmp_path / "cert.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=dtss.test", "-addext", "subjectAltName=DNS:dtss.test", "-keyout", key,
                    "-out", certificate], check=True, capture_output=True)
    cluster = new_cluster(agents=(), tokens=True, options=("--tls-cert", certificate, "--tls-key", key))
    page.allow("401|421")
    page.driver.get(cluster.url.replace("127.0.0.1", "other.test") + "/#/tasks")
    fill_in(page, cluster.admin)
    page.find(".notice", "hosts")
    page.driver.get(cluster.url.replace("127.0.0.1", "dtss.test") + "/#/tasks")
    fill_in(page, cluster.admin)
    page.find("button", "Sign out")
    assert [cookie["secure"] for cookie in cookies(page)] == [True]


def test_dtss_ui_signs_in_to_dtss_up_once(page, new_cluster):
    home = new_cluster(agents=())
    del home.env["DTSS_URL"]
    home.env["XDG_STATE_HOME"] = str(home.dir)  # Root's default is the machine's /var/lib/dtss.
    try:
        home.dtss("up", "--listen", "127.0.0.1:0")
        link = home.dtss("ui")
        page.driver.get(link)
        page.find("button", "Sign out")
        assert "code" not in page.driver.current_url
        page.allow("401")
        page.click("button", "Sign out")
        page.find("form.signin")
        page.driver.get(link)
        page.find(".notice", "dtss ui again")
        page.driver.get("about:blank")
    finally:
        home.dtss("down")


def test_dtss_ui_starts_the_browser_or_says_why_not(new_cluster):
    cluster = new_cluster(agents=())
    browser, opened = cluster.dir / "browser", cluster.dir / "opened"
    browser.write_text(f'#!/bin/sh\necho "$@" >{opened}\n')
    browser.chmod(0o700)
    for program, message in (("", "open this address"), ("/no/such", "cannot start /no/such"), (str(browser), "")):
        done = subprocess.run([BUILD / "dtss", "ui"], env={**cluster.env, "BROWSER": program}, capture_output=True,
                              text=True, check=True, timeout=WAIT_S)
        assert done.stdout == f"{cluster.url}/\n"
        assert message in done.stderr if message else not done.stderr
    until(lambda: opened.read_text() == f"{cluster.url}/\n", ignore=FileNotFoundError)


def test_dtss_ui_keeps_its_code_off_the_command_line(page, new_cluster):
    cluster = new_cluster(agents=(), tokens=True)
    cluster.write("browser", '#!/bin/sh\necho "$@" >opened\n')
    (cluster.dir / "browser").chmod(0o700)
    cluster.env.update(BROWSER="./browser", XDG_STATE_HOME=str(cluster.dir))
    code = cluster.dtss("ui").partition("#code=")[2]
    argument = until(lambda: cluster.read("opened").strip())
    assert code and code not in argument and os.stat(argument).st_mode & 0o777 == 0o600
    page.driver.get(f"file://{argument}")
    page.find("button", "Sign out")


@pytest.fixture
def relay(new_cluster):
    """A scheduler that needs a token on its port, and the address at which "dtss ui --path" serves its file."""
    cluster = new_cluster(agents=(), tokens=True)
    del cluster.env["DTSS_TOKEN"]
    process = cluster.spawn("dtss", "ui", "--path", cluster.dir / "store.db", stdout=subprocess.PIPE)
    yield cluster, process.stdout.readline().strip()
    process.stop(None)


def test_dtss_ui_serves_a_store_file(relay, page):
    cluster, url = relay
    page.driver.get(url + "#/tasks")
    page.find(".connection", "Live")
    cluster.submit(name="in-the-file")
    page.find(ROWS, "in-the-file")
    assert request("GET", url + "ui/lib/chart.js").data == request("GET", cluster.url + "/ui/lib/chart.js").data
    assert request("POST", url + "api/v2/tasks", {"argv": ["a"]}, {"Origin": "http://page.test"}).status == 403
    assert request("GET", url + "api/v2/tasks", headers={"Host": "page.test"}).status == 421


def as_user(uid, function):
    """Returns the HTTP status that function() gets with this user's sockets, or 0 if the connection is closed."""
    os.seteuid(uid)
    try:
        return function().status
    except (ConnectionError, urllib.error.URLError):
        return 0
    finally:
        os.seteuid(0)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as other users")
def test_other_local_users_can_use_neither_the_relay_nor_a_code(relay):
    cluster, url = relay
    assert as_user(0, lambda: request("GET", url)) == 200
    assert as_user(1001, lambda: request("GET", url)) == 0
    session, responses = f"{cluster.url}/api/v2/session", []

    def ask_for_code():
        responses.append(request("POST", session + "/code", b"", {"Authorization": f"Bearer {cluster.admin}"}))
        return responses[0]

    assert as_user(1001, ask_for_code) == 200
    assert as_user(1002, lambda: request("POST", session, responses[0].data)) == 401
    assert as_user(1001, lambda: request("POST", session, responses[0].data)) == 200
