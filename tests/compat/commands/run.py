# SPDX-License-Identifier: MIT
"""Compare the command line with that of the last release, on a store that it wrote and at a fixed time.

    run.py check          make check-commands
    run.py record BUILD   make record-commands RELEASE=BUILD

The recording is in tests/compat/last/commands, and each release replaces it:

    store.tar.xz    the store, the file storage and the files that the commands read; see history.py
    release.json    the time, and the release's commands, options and columns; see gaps.py
    steps.jsonl     the commands of script.py, each with its exit status and output; see compare.py

Do not edit a recording. If a later release corrects a wrong result or rewords a sentence on standard output, add an
entry to corrections.json: in each command that matches the regular expression "command", the text "was" is expected to
be "is". An entry with numbers corrects the exit status. If the upgrade notes tell users to add an option, "add"
has it in place of "was" and "is", and the command must then behave as recorded. "why" gives the reason. A new recording
empties the file.
"""
import argparse
import contextlib
import json
import re
import shutil
import socket
import sqlite3
import sys
import tarfile
from pathlib import Path
from typing import Any, Dict, Iterator, List

import history
import script
from compare import Result, differences
from gaps import gaps, interface_of
from harness import BUILD
from stage import Stage, new_stage

HERE = Path(__file__).resolve().parent
RECORDING, CORRECTIONS = HERE.parent / "last/commands", HERE / "corrections.json"


@contextlib.contextmanager
def opened(build: Path, now: str) -> Iterator[Stage]:
    with new_stage(build, now) as stage:
        with tarfile.open(RECORDING / "store.tar.xz") as archive:
            archive.extraction_filter = getattr(tarfile, "fully_trusted_filter", None)  # Python 3.12 warns without one.
            archive.extractall(stage.site.path)
        shutil.copy(stage.site.path / "pinned.db", stage.site.path / "store.db")
        stage.start()
        yield stage


def corrected(results: List[Result], corrections: List[Dict[str, Any]]) -> List[Result]:
    results = [dict(one) for one in results]
    for entry in corrections:
        is_used = False
        for one in (one for one in results if re.search(entry["command"], one.get("command", ""))):
            if "add" in entry:
                one["command"] += " " + entry["add"]
                is_used = True
            elif entry["was"] == one["status"]:
                one.update(status=entry["is"], has_message=one["has_message"] and entry["is"] != 0)
                is_used = True
            elif isinstance(entry["was"], str) and entry["was"] in one["stdout"]:
                one["stdout"] = one["stdout"].replace(entry["was"], entry["is"])
                is_used = True
        assert is_used and entry["why"], f"this entry of corrections.json matches nothing, or has no reason: {entry}"
    return results


def check(build: Path) -> List[str]:
    """Replay the recording, and return its gaps and differences."""
    release = json.loads((RECORDING / "release.json").read_text())
    steps = [json.loads(line) for line in (RECORDING / "steps.jsonl").read_text().splitlines()]
    corrections = json.loads(CORRECTIONS.read_text())
    problems = gaps(release, [step for step in steps if "command" in step])
    with opened(build, release["now"]) as stage:
        for step in corrected(steps, corrections):
            result = stage.play(step)
            if result and (found := differences(step, result)):
                problems.append("\n    ".join([step["command"], *found[:4], *result["stderr"].splitlines()[:2]]))
    print(f"commands: {sum('command' in step for step in steps)} commands, {len(problems)} problems")
    return problems


def without_origin(file: tarfile.TarInfo) -> tarfile.TarInfo:
    file.uid, file.gid, file.uname, file.gname, file.mtime = 0, 0, "", "", 0
    return file


def write_store(stage: Stage) -> None:
    stage.dtssd.kill()  # A clean stop would wait for timers.
    path = stage.site.path
    with contextlib.closing(sqlite3.connect(path / "store.db")) as db:
        db.execute("VACUUM INTO ?", [str(path / "pinned.db")])
    with tarfile.open(RECORDING / "store.tar.xz", "w:xz") as archive:
        for name in ("pinned.db", "files", "alice.token", "bob.token", "carol.token", "viewer.token", *history.FILES):
            archive.add(path / name, name, filter=without_origin)


def local_names(names: List[str]) -> List[str]:
    with tarfile.open(RECORDING / "store.tar.xz") as archive:
        data = b"".join(file.read() for file in map(archive.extractfile, archive) if file)
    # A short host name would match random bytes, so only runs of printable characters are searched.
    data = b"\n".join([*re.findall(rb"[ -~]{8,}", data), (RECORDING / "steps.jsonl").read_bytes()])
    return [f"the recording contains {name}" for name in names
            if re.search(rb"(?<![\w-])%s(?![\w-])" % re.escape(name.encode()), data)]


def record(build: Path) -> List[str]:
    """Write the recording of a build, and return its problems."""
    interface = interface_of(build)
    with new_stage(build, history.BEGIN) as stage:
        past = history.History(stage)
        steps = past.write()
        RECORDING.mkdir(exist_ok=True)
        write_store(stage)
    local = [str(stage.site.path), str(build), str(HERE), socket.gethostname()]
    (RECORDING / "release.json").write_text(json.dumps({"now": history.NOW, **interface}, indent=1) + "\n")
    with opened(build, history.NOW) as stage, open(RECORDING / "steps.jsonl", "w") as file:
        for step in steps + script.steps(past.ids, interface["columns"]):
            if result := stage.play(step):
                step = result
                del step["stderr"]
                if step["form"] == "schema":  # Its indentation would double the size of the recording.
                    step["stdout"] = json.dumps(json.loads(step["stdout"]), separators=(",", ":"))
            print(json.dumps(step), file=file)
    CORRECTIONS.write_text("[]\n")
    return local_names(local) + check(build)  # The replay shows that no output depends on the run.


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("action", choices=("check", "record"))
    parser.add_argument("build", nargs="?", type=Path, default=BUILD)
    options = parser.parse_args()
    problems = (record if options.action == "record" else check)(options.build.resolve())
    sys.exit("\n".join(problems) or 0)


if __name__ == "__main__":
    main()
