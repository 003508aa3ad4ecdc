# SPDX-License-Identifier: MIT
"""The task page and the submit form."""
import subprocess

from selenium.webdriver import Keys

from harness import BUILD

MARKUP = "<img src=x onerror=alert(1)>"


def card(title):
    return f"section[aria-label='{title}']"


def log_text(page):
    return page.js("return document.querySelector('.log')?.textContent ?? ''")


def until(cluster, name):
    """A shell command that waits until the test creates this file."""
    return f"until [ -e {cluster.dir}/{name} ]; do sleep 0.05; done"


def test_failure_leads_with_the_cause_and_stderr(cluster, page):
    task = cluster.submit("echo attempt $DTSS_ATTEMPT; seq 30 >&2; echo no such table >&2; exit 3", name="load",
                          retry={"attempts_max": 2, "backoff_ms_min": 1})
    cluster.wait_state(task, "failed")
    page.open(cluster, f"#/tasks/{task}")
    page.find(".why h2", "Exited with status 3")
    assert page.text(".why pre").split("\n") == [*map(str, range(22, 31)), "no such table"]
    assert "Attempt 2 of 2" in page.text(".why")
    page.find(".log", "attempt 2")
    page.click(".timeline a", "Attempt 1")
    page.find(".log", "attempt 1")
    page.click(".tabs a", "stderr")
    page.find(".log", "1\n2\n3\n")
    for scheme, width in ("light", 1440), ("dark", 360):
        page.color_scheme(scheme)
        page.resize(width)
        page.check_accessibility()
        assert page.js("return document.documentElement.scrollWidth") <= width
    page.click(".page-header button", "Retry")
    page.find(".timeline", f"Retry of task {task}")
    assert cluster.api("GET", f"tasks/{task}")["retried_by"] == task + 1


def test_skipped_task_shows_the_failed_dependency_and_retries_it(cluster, page):
    load = cluster.submit(f"[ -e {cluster.dir}/fixed ] || {{ echo disk full >&2; exit 1; }}", name="load")
    clean = cluster.submit(name="clean", after=[load])
    report = cluster.submit(name="report", after=[clean])
    cluster.wait_state(report, "skipped")
    page.open(cluster, f"#/tasks/{clean}")
    page.find(card("Dependencies"), "load")
    page.find(card("Dependents") + " li", "Skipped")
    page.click(card("Dependents") + " a", "report")
    page.find("h1", "report")
    page.find(".why h2", "Skipped because load failed")
    page.find(".root-cause", "Exited with status 1")
    assert page.text(".root-cause pre") == "disk full"
    page.check_accessibility()
    (cluster.dir / "fixed").touch()
    page.click(".why button", "Retry load")
    page.wait(lambda: cluster.api("GET", "tasks?name=report&state=succeeded")["tasks"], "the retry of report")


def test_blocked_task_shows_the_root_cause(cluster, page):
    train = cluster.submit(name="train", tags=["gpu"])
    report = cluster.submit(name="report", after=[cluster.submit(name="score", after=[train])])
    page.open(cluster, f"#/tasks/{report}")
    assert 'No worker has tag "gpu"' in page.find(".root-cause", "train").text
    cluster.start_agent("b", "--tags", "gpu")
    page.find(".why h2", "Succeeded")


def test_failed_array_shows_a_failed_index(cluster, page):
    array = cluster.submit("[ $DTSS_ARRAY_INDEX != 3 ] || { echo bad shard >&2; exit 1; }", name="shard", array="1-4")
    cluster.wait_state(array, "failed")
    page.open(cluster, f"#/tasks/{array}")
    page.find(".why h2", "3 of 4 indices succeeded, 1 failed")
    assert "bad shard" in page.find(".root-cause", "shard [3]").text
    page.click("a", "List the indices")
    page.wait(lambda: len(page.all("tbody tr")) == 4)
    page.click("a", "Clear all")
    page.wait(lambda: len(page.all("tbody tr")) == 1)
    page.click("button", "Filters")
    page.type("select[name=indices]", "Shown")
    page.wait(lambda: len(page.all("tbody tr")) == 5)


def test_change_the_priority(cluster, page):
    page.allow("status of 400")
    cluster.dtss("queue", "set", "default", "--max-priority", "5")
    task = cluster.submit("sleep 600", hold=True, priority=2)
    page.open(cluster, f"#/tasks/{task}")
    for typed, message in ("6", "at most 5"), ("-3", "now has priority -3"):
        page.click(".page-header button", "Priority")
        assert page.find("dialog input[name=priority]").get_attribute("value") == "2"
        page.find("dialog input[name=priority]").clear()
        page.type("dialog input[name=priority]", typed)
        page.click("dialog button", "Change priority")
        page.find("body", message)
    page.find("dd", "-3")
    assert cluster.api("GET", f"tasks/{task}")["priority"] == -3
    page.click(".page-header button", "Release")
    page.gone(".page-header button", "Priority")


def test_hold_release_cancel_and_remove(cluster, page):
    page.allow("status of 404")
    task = cluster.submit("sleep 600", tags=["later"])
    page.open(cluster, f"#/tasks/{task}")
    page.click(".page-header button", "Hold")
    cluster.wait_state(task, "held")
    cluster.start_agent("b", "--tags", "later")
    page.click(".page-header button", "Release")
    page.find(".why h2", 'Running on worker "b"')
    page.click(".page-header button", "Cancel")
    page.click("dialog button", "Cancel task")
    page.find(".why h2", "Cancelled after it started")
    page.click(".page-header button", "Remove")
    page.click("dialog button", "Remove task")
    page.find(".empty", "No tasks yet")
    assert cluster.api("GET", "tasks")["tasks"] == []
    page.open(cluster, f"#/tasks/{task}")
    page.find(".empty", "Not found")


def test_result_steps_and_command(cluster, page):
    argv = ["sh", "-c", '"$0" step fetch -- true; printf %s "$1" >"$DTSS_RESULT"', str(BUILD / "dtss"), "it's $5"]
    task = cluster.submit(argv=argv)
    page.open(cluster, f"#/tasks/{task}")
    page.find(card("Result"), "it's $5")
    page.find(card("Steps"), "fetch")
    page.driver.execute_cdp_cmd("Browser.grantPermissions",
                                {"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]})
    page.click("button[aria-label='Copy the command']")
    page.find(".toast", "Copied")
    copied = page.js("return navigator.clipboard.readText()")
    assert subprocess.check_output(["sh", "-c", f"printf '%s\\n' {copied}"], text=True).splitlines() == argv


def test_live_output_has_colours_and_joins_split_characters(cluster, page):
    task = cluster.submit(rf"printf 'plain \033[31mred caf\303'; {until(cluster, 'go')};"
                          r"printf '\251\nstill red\033[0m\n10%%\r\033[K100%%\r\n\033]0;title\007end'")
    page.open(cluster, f"#/tasks/{task}")
    page.wait(lambda: log_text(page) == "plain red caf")
    (cluster.dir / "go").touch()
    page.wait(lambda: log_text(page) == "plain red café\nstill red\n100%\nend", "the whole output")
    assert page.find(".log span", "still red").value_of_css_property("color") == "rgba(255, 133, 133, 1)"


def test_live_output_follows_unless_the_reader_has_scrolled_up(cluster, page):
    task = cluster.submit(f"seq 200; {until(cluster, 'one')}; seq 201 400; {until(cluster, 'two')}; seq 401 600")
    distance = "const e = document.querySelector('.log'); return e.scrollHeight - e.scrollTop - e.clientHeight"
    page.open(cluster, f"#/tasks/{task}")
    page.find(".log", "200\n")
    (cluster.dir / "one").touch()
    page.find(".log", "400\n")
    assert page.js(distance) < 2
    page.js("document.querySelector('.log').scrollTop = 100")
    (cluster.dir / "two").touch()
    page.find(".log", "600\n")
    page.find(".why h2", "Succeeded")
    assert page.js("return document.querySelector('.log').scrollTop") == 100
    assert log_text(page).split() == [str(line) for line in range(1, 601)]


def test_new_attempt_does_not_replace_output_that_is_being_read(cluster, page):
    task = cluster.submit(f"echo attempt $DTSS_ATTEMPT; seq 200; {until(cluster, 'go')}; exit 1",
                          retry={"attempts_max": 2, "backoff_ms_min": 1})
    page.open(cluster, f"#/tasks/{task}")
    page.find(".log", "200\n")
    page.js("document.querySelector('.log').scrollTop = 0")
    (cluster.dir / "go").touch()
    page.wait(lambda: page.find("select[aria-label=Attempt]").get_attribute("value") == "1")
    assert log_text(page).startswith("attempt 1")
    page.type("select[aria-label=Attempt]", "L")
    page.find(".log", "attempt 2")


def test_large_log_is_read_in_bounded_parts(cluster, page):
    last = 2 ** 20 - 1  # Each line has 16 bytes.
    task = cluster.submit(f"seq -f %015.0f {last}")
    cluster.wait_state(task, "succeeded")
    page.open(cluster, f"#/tasks/{task}")
    page.find(".log", f"{last:015}")
    page.find(card("Output"), "16 MiB")
    assert page.js("return performance.getEntriesByType('resource').filter(r => r.name.includes('/api/'))"
                   ".reduce((sum, r) => sum + r.decodedBodySize, 0)") < 128 * 1024
    first_line = "return document.querySelector('.log').firstChild.textContent.slice(0, 15)"
    for _ in range(18):
        first = page.js(first_line)
        page.click("button", "Load earlier")
        page.wait(lambda: page.js(first_line) != first)
    lines = list(map(int, log_text(page).split()))
    assert lines == list(range(lines[0], lines[-1] + 1))
    assert len(lines) * 16 <= 2 ** 20 and lines[-1] < last
    page.click("button", "Jump to the end")
    page.find(".log", f"{last:015}")


def test_many_short_lines_are_loaded_without_a_gap(cluster, page):
    task = cluster.submit("seq 9000")
    cluster.wait_state(task, "succeeded")
    page.open(cluster, f"#/tasks/{task}")
    page.find(".log", "9000")
    assert len(log_text(page).split()) == 5000
    page.click("button", "Load earlier")
    page.wait(lambda: log_text(page).split() == [str(line) for line in range(1, 9001)])


def test_output_that_was_not_stored_is_marked(cluster, page):
    task = cluster.submit("seq 100000", output_max=4096)
    cluster.wait_state(task, "succeeded")
    page.open(cluster, f"#/tasks/{task}")
    page.find(".log", "\n100000\n")
    page.click("button", "Load earlier")
    page.find(".log-gap", "not stored")
    assert log_text(page).startswith("1\n2\n3\n")


def test_the_search_covers_output_that_is_not_loaded(cluster, page):
    script = f"printf 'before\\nan \\033[31mErr\\033[0mor (1) {MARKUP}\\n'; seq 200000; echo 'error (1) again'"
    task = cluster.submit(script, output_max=4 << 20)
    cluster.wait_state(task, "succeeded")
    page.open(cluster, f"#/tasks/{task}")
    assert "before" not in page.find(".log", "again").text
    page.type("input[type=search]", "error (1)")
    page.find("[role=status]", "2 matching lines in 1.2 MiB.")
    assert [line.text for line in page.all(".matches summary")] == [f"an Error (1) {MARKUP}", "error (1) again"]
    assert [mark.text for mark in page.all("summary mark")] == ["Error (1)", "error (1)"]
    page.click(".matches summary")
    page.find(".matches details > div", f"before\nan Error (1) {MARKUP}\n1\n2\n3")
    page.check_accessibility()
    page.type("input[type=search]", Keys.BACKSPACE * 9, "9")
    page.find("[role=status]", "Showing the last 500 matching lines.")
    page.type("input[type=search]", Keys.BACKSPACE)
    page.find(".log", "200000\nerror")


def test_user_text_stays_text(cluster, page):
    task = cluster.submit(rf"printf '\033[1m%s\033]8;;http://link.test\007link\033]8;;\007\n' '{MARKUP}' >&2; exit 1",
                          name=MARKUP, labels={"note": MARKUP}, env={"NOTE": MARKUP}, key=MARKUP)
    cluster.wait_state(task, "failed")
    page.open(cluster, "#/tasks")
    page.click("tbody a", MARKUP)
    for selector in "h1", ".why pre", ".log", card("Details"), card("Command"):
        page.find(selector, MARKUP)
    page.click(".page-header button", "Remove")
    page.find("dialog", MARKUP)
    assert page.js("return document.querySelectorAll('main img, dialog img, .terminal a').length") == 0
    assert MARKUP in page.driver.title


def test_submit_form(cluster, page):
    page.open(cluster, "#/tasks")
    page.click("a", "Submit a task")
    page.type("[name=argv]", 'echo "$GREETING" | tr a-z A-Z')
    page.click("summary", "More options")
    for name, text in {"name": "greet", "queue": "demo", "retry": "2", "timeout_ms": "soon", "priority": "5",
                       "env": "GREETING=hello=world\n", "labels": "team=web"}.items():
        page.type(f"form [name={name}]", text)
    page.click("button", "Submit")
    page.find("[role=alert]", "such as 90s, 10m or 2h, not “soon”")
    assert page.js("return document.activeElement.name") == "timeout_ms"
    assert cluster.api("GET", "tasks")["tasks"] == []
    page.check_accessibility()
    page.find("[name=timeout_ms]").clear()
    page.type("[name=timeout_ms]", "1.5m")
    page.click("button", "Submit")
    page.find(".log", "HELLO=WORLD")
    [task] = cluster.api("GET", "tasks")["tasks"]
    assert [task[name] for name in ("name", "queue", "timeout_ms", "priority", "labels")] == [
        "greet", "demo", 90000, 5, {"team": "web"}]
    assert task["retry"]["attempts_max"] == 3


def test_submit_form_shows_the_schedulers_error_at_the_field(cluster, page):
    page.allow("status of 400")
    page.open(cluster, "#/submit")
    page.type("[name=argv]", "true")
    page.click("summary", "More options")
    page.type("[name=tags]", "t" * 65)
    page.click("button", "Submit")
    page.find(".field:has([name=tags][aria-invalid=true])", "64")
    page.find("[name=tags]").clear()
    page.type("[name=not_before]", "1h")
    page.click("button", "Submit")
    page.find(".why h2", "Waiting for its start time; it starts in")
    assert [task["state"] for task in cluster.api("GET", "tasks")["tasks"]] == ["delayed"]


def test_a_command_bypasses_the_entrypoint_of_the_image(cluster, page):
    page.open(cluster, "#/submit")
    page.click("summary", "More options")
    page.type("[name=image]", "debian:12")
    page.type("[name=argv]", "exit 3")
    page.click("button", "Submit")
    page.find(".why", "working container engine")
    [task] = cluster.api("GET", "tasks")["tasks"]
    assert (task["entrypoint"], task["checked_shell"]) == ("", True)


def test_a_container_task_is_submitted_and_shown(cluster, page):
    digest = "sha256:" + "ab" * 32
    page.open(cluster, "#/submit")
    page.click("summary", "More options")
    page.type("[name=image]", "debian:12")
    page.type("[name=volumes]", "/a:/a:ro\n/b:/b\n")
    page.js("document.querySelector('[name=network]').value = 'none'")
    page.check_accessibility()
    page.click("button", "Submit")
    page.find(".card", "This task runs its image's own command.")
    page.find(".tag", "/a:/a:ro")
    page.find(".why", "working container engine")
    [task] = cluster.api("GET", "tasks")["tasks"]
    assert [task.get(name) for name in ("image", "argv", "pull", "network", "volumes")] == [
        "debian:12", None, None, "none", ["/a:/a:ro", "/b:/b"]]

    beat = {"name": "box", "incarnation": 1, "number": 1, "max_tasks": 1,
            "tags": ["dtss:3", "dtss:containers", "dtss:containers:volumes"]}
    cluster.api("POST", "workers/box/poll?wait_ms=0", beat)
    fence = cluster.wait_state(task["id"], "leased")["attempts"][0]["fence"]
    report = {"task": task["id"], "fence": fence, "attempt": 1, "kind": "ended", "cause": "out_of_memory",
              "detail": f"image_digest={digest}"}
    cluster.api("POST", "workers/box/poll?wait_ms=0", {**beat, "number": 2, "fence_seen": fence, "reports": [report]})
    page.find(".timeline", "Ran out of memory")
    page.find(".timeline", digest)
    page.open(cluster, "#/workers/box")
    page.find(".card", "Yes, with volumes")


def test_a_signal_can_be_sent_or_copied(cluster, page):
    task = cluster.submit(awaits="data/ready")
    page.open(cluster, f"#/tasks/{task}")
    page.find(".why .copyable", "dtss signal data/ready")
    page.click(".why button", "Send the signal")
    page.click("dialog button", "Send the signal")
    cluster.wait_state(task, "succeeded")


def test_a_connection_error_goes_away_with_the_next_connection(cluster, page):
    page.allow("ERR_")
    page.open(cluster, f"#/tasks/{cluster.submit(hold=True)}")
    page.find(".page-header button", "Release")
    cluster.scheduler.kill()
    page.click(".page-header button", "Release")
    page.find(".toast", "did not respond")
    cluster.scheduler.start()
    page.find(".connection", "Live")
    page.gone(".toast")


def test_a_run_that_was_too_short_to_measure_is_not_shown_as_0ms(cluster, page):
    page.open(cluster)
    assert page.js("""return import('./ui/core/format.js').then(
        ({elapsed}) => [elapsed(5000, 5000), elapsed(5000, 5020)].map(span => span.children[0]))""") == ["<1s", "20ms"]


def test_artifacts_are_downloaded_and_never_rendered(new_cluster, page, tmp_path):
    cluster = new_cluster(tokens=True)
    script = f"mkdir d; echo '{MARKUP}' >'d/a #&+.html'; ln -s d link; touch '{MARKUP}' $(seq -f z%g 200); exit 1"
    task = cluster.submit(f"{until(cluster, 'go')}; {script}", artifacts=["*"])
    page.sign_in(cluster)
    page.open(cluster, f"#/tasks/{task}")
    page.find(card("Details"), "Artifacts")
    (cluster.dir / "go").touch()
    for text in (MARKUP, "link links to d", "3 files not shown", "did not succeed", f"dtss artifacts {task}"):
        page.find(card("Artifacts"), text)
    page.driver.execute_cdp_cmd("Page.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)})
    saved = tmp_path / "a #&+.html"
    link = page.find(".artifacts a", saved.name)
    for fetch in (link.click, lambda: page.js("location.href = arguments[0].href", link)):
        fetch()
        page.wait(lambda: saved.exists() and saved.read_text() == MARKUP + "\n", "the download")
        saved.unlink()
    assert not page.all("main img")
    page.check_accessibility()


def test_undeclared_files_are_offered(cluster, page):
    task = cluster.submit("touch model.pt")
    page.open(cluster, f"#/tasks/{task}")
    page.find(card("Undeclared files"), "model.pt")
