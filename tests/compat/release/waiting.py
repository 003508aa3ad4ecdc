#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""waiting.py STORE: run the work that waits in a release's store.db with a real agent. scenario.py has its tasks."""
import pathlib
import shutil
import sys
import tempfile

from harness import BUILD, Scheduler, Site

# The first release whose store has the tasks, and commands that must succeed.
COMMANDS = {
    (0, 1): """
        dtss wait --name ready
        dtss release --name held && dtss wait --name held
    """,
    (0, 2): """
        id=$(dtss retry 22) && dtss wait "$id" && test "$(dtss logs "$id")" = recorded
        test "$(dtss run --tag x --after 21 -- sh -c 'cat "$DTSS_RESULTS/producer"')" = 42
        test "$(dtss result '23[1]')" = 1
        dtss signal later && dtss wait --name first
        dtss group close open
    """,
    (0, 3): """
        run=$(dtss schedule fire flow) && dtss wait --group "$run"
        test "$(dtss logs --name load)" = loaded
    """,
    (0, 4): """
        dtss rerun --dry-run --failed sales-1
        dtss mark --reason late 45 succeeded
        dtss submit --queue lab --priority 1 -- true 2>&1 | grep -q priority
        dtss usage --by queue --queue default | grep -q ^default
    """,
    (0, 5): """
        test "$(dtss runs --skipped watched | cut -f1,4-6 | xargs)" = "watched 1 paused signal"
        dtss priority 47 4
        test "$(dtss ls --queue care --columns priority | xargs)" = "-3 4 -"
        dtss release --queue care && dtss wait --queue care
    """,
}
# Other tasks name programs such as "import", which the agent must not find.
PROGRAMS = [BUILD / "dtss", *map(shutil.which, ("cat", "echo", "sh", "true"))]


def main(store):
    version = tuple(map(int, store.parent.name.split(".")))
    config = store.with_name("dtssd.conf")
    with tempfile.TemporaryDirectory() as tmp, Site(tmp) as site:
        shutil.copyfile(store, site.path / "store.db")
        (site.path / "bin").mkdir()
        for program in map(pathlib.Path, PROGRAMS):
            (site.path / "bin" / program.name).symlink_to(program)
        dtssd = Scheduler("sqlite:store.db", config if config.exists() else "", site=site)
        dtssd.agent("w", "--tags", "x,steps,nobody", "--slots", 2, "--path", site.path / "bin")
        env = {"DTSS_URL": dtssd.url, "PATH": f"{BUILD}:/usr/bin:/bin", "XDG_STATE_HOME": f"{tmp}/state"}
        for since, script in COMMANDS.items():
            for line in script.strip().splitlines() if since <= version else ():
                site.spawn("sh", "-c", line, env=env).finish()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(pathlib.Path(sys.argv[1]))
