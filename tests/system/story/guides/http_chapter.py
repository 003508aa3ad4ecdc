# SPDX-License-Identifier: MIT
"""Follow the chapter on HTTP in the current directory, with the TypeScript package from the archive of npm pack.

make check-typescript runs this script, and make check-openapi the last section of the chapter.
"""
from __future__ import annotations

import re
from pathlib import Path

import mock_systemd
from chapters import free_ports
from harness import SOURCE, blocks, require, source
from reader import Reader, Step, Terminal

# The pinned tools stand in for the packages that a reader installs. The archive is installed without a network.
INSTALL = """
export npm_config_offline=true npm_config_update_notifier=false npm_config_audit=false npm_config_fund=false
export npm_config_progress=false
cp -R "$DTSS_SOURCE/examples/typescript" package && rm -rf package/node_modules package/dist &&
ln -s "$DTSS_NODE_MODULES" package/node_modules && (cd package && npm pack --pack-destination ..) && rm -r package &&
echo {} >package.json && npm install ./dtss-*.tgz && mkdir -p node_modules/.bin node_modules/@types &&
ln -s "$DTSS_NODE_MODULES/typescript/bin/tsc" node_modules/.bin &&
ln -s "$DTSS_NODE_MODULES/@types/node" node_modules/@types
"""
HELPERS = """
submit() { api /tasks -d "{\\"handler\\":\\"$1\\",\\"queue\\":\\"$2\\",\\"args\\":1}" | jq .id; }
await() { until api /tasks/$1 | jq -e "$2" >/dev/null; do sleep 0.05; done; }
"""
PYTHON = "PYTHONPATH=$DTSS_PYTHON python3 -B -m dtss work tasks:q >python.log 2>&1 &"
# For each worker: its command, its handler's name and queue, a part of its error for the argument 1, and the edits
# that give it an endless handler and frequent extensions.
WORKERS = [("sh worker.sh", "shout", "shell", "jq: error",
            {"jq '.leases[].args | ascii_upcase' reply": "sleep 600", "sleep 5": "sleep 0.1"}),
           ("ruby worker.rb", "sum", "ruby", "undefined method", {'job["args"].sum': "sleep", "join(5)": "join(0.1)"})]


def check_worker(terminal: Terminal, command: str, name: str, queue: str, error: str, edits: dict[str, str]) -> None:
    """A failure is reported. A cancellation stops the handler, and the worker takes the next job."""
    script = Path(command.split()[1])
    text = script.read_text()
    terminal.expect(f"id=$(submit {name} {queue}); await $id '.state == \"failed\"'")
    terminal.expect(f"api /tasks/$id/log?stream=stderr | grep -q '{error}'")
    for old, new in {**edits, f'["{queue}"]': f'["slow-{queue}"]'}.items():
        require(old in text, f"{script} lacks {old}")
        text = text.replace(old, new)
    slow = script.with_stem("slow")
    slow.write_text(text)
    terminal.expect(f"{command.split()[0]} {slow} >slow.log 2>&1 &")
    terminal.expect(f"""for round in 1 2; do
        id=$(submit {name} slow-{queue}); await $id '.state == "running"'; dtss cancel $id
        await $id '.attempts[0].state == "ended"'; done; kill $!""")


def main() -> None:
    address = "127.0.0.1:" + free_ports(8080)["8080"]
    local = {"--slots 2": f"--slots 2 --listen {address}", "127.0.0.1:8080": address}
    tasks = next(block for block in blocks(source("guide/jobs.md")) if block.startswith("# tasks.py"))
    Path("tasks.py").write_text(re.sub(r"(?s)@q\.every.*", "", tasks).replace("jobs.db", f"dtss://{address}"))
    readme, durable, durable_test, streams = blocks((SOURCE / "examples/typescript/README.md").read_text())[:4]
    Path("readme.mts").write_text(readme)
    Path("durable.mts").write_text(durable + durable_test + streams)
    with Terminal() as terminal:
        terminal.expect("export TZ=UTC LC_ALL=C XDG_STATE_HOME=$HOME/.local/state TMPDIR=$HOME")
        terminal.expect(mock_systemd.install())
        terminal.expect(INSTALL)
        terminal.expect('cmp "$DTSS_SOURCE/LICENSE" node_modules/dtss/LICENSE')
        terminal.expect(HELPERS)
        steps = [Step("dtss result --wait", then=PYTHON)]
        Reader({"": terminal}, steps, local).follow("http", omit=("A generated client",))
        terminal.expect_no_stored_warning()
        terminal.expect("npx tsc --strict --skipLibCheck --module node16 readme.mts durable.mts && node readme.mjs",
                        "hello, world\n")
        terminal.expect("NO_COLOR=1 node durable.mjs",
                        "{ draft: 'REPORT' }\npublished REPORT\ntobe speaking 2 words\n\n")
        for worker in WORKERS:
            check_worker(terminal, *worker)


if __name__ == "__main__":
    main()
