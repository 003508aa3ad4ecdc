# SPDX-License-Identifier: MIT
"""examples/python/live.py in a browser, with a model whose tokens the test supplies."""
import json
import shutil
import sys

from harness import BUILD, SOURCE, Site, until

CONTROLLED = '''
    import time
    from pathlib import Path
    import live
    from live import app, q

    def model(prompt):
        sent = 0
        while True:
            lines = Path("tokens").read_text().split("\\n")[:-1]
            yield from lines[sent:]
            sent = len(lines)
            if live.dtss.current().stopping:
                raise live.dtss.Stopped()
            time.sleep(0.01)

    live.model = model

    if __name__ == "__main__":
        from werkzeug.serving import make_server
        server = make_server("127.0.0.1", 0, app, threaded=True)
        Path("port").write_text(f"{server.port}\\n")
        server.serve_forever()
'''


def outcome_of(site, job):
    shown = json.loads(site.spawn("dtss", "show", "--json", str(job), env={"DTSS_PATH": "jobs.db"}).finish()[0])
    return shown["state"], shown["reason"]


def test_the_example_shows_tokens_resumes_after_a_reload_and_cancels_its_pipeline(page, tmp_path):
    def emit(token):
        with open(tmp_path / "tokens", "a") as tokens:
            print(token, file=tokens)

    def shows(text):
        page.wait(lambda: page.text("#text") == text, f"the text {text!r}")

    with Site(tmp_path) as site:
        for name in "live.py", "live.html":
            shutil.copy(SOURCE / "examples/python" / name, tmp_path)
        site.write("controlled.py", CONTROLLED)
        site.write("tokens", "")
        env = {"PYTHONPATH": str(BUILD / "python")}
        site.spawn(sys.executable, "controlled.py", env=env)
        site.spawn(sys.executable, "-m", "dtss", "work", "controlled:q", "--threads", "4", env=env)
        until(lambda: site.read("port").endswith("\n"), "the web server listens")
        page.driver.get(f"http://127.0.0.1:{site.read('port').strip()}/")
        page.type("input", "why")
        page.click("button", "Ask")
        emit("one")
        shows("one")
        emit("<b>two")
        shows("one<b>two")

        page.driver.refresh()
        emit("three")
        shows("one<b>twothree")

        page.click("button", "Cancel")
        page.find("#state", "cancelled")
        assert outcome_of(site, 1) == ("cancelled", "cancel")
        for child in 2, 3:
            until(lambda: outcome_of(site, child) == ("cancelled", "parent_cancelled"), "the child is cancelled")
        page.driver.get("about:blank")
