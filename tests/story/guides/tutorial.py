# SPDX-License-Identifier: MIT
"""Type every command of dtss_tutorial(7) into one shell and check the effects.

The page shows a terminal. Output that is meant for scripts must match it exactly. Messages are only searched for the
facts that the tutorial relies on, so that they can be reworded.
"""

import os
import re
import time

from guide import Shell
from harness import blocks, require, session, source

# For commands that print messages: a pattern that standard output must contain.
MESSAGES = {
    "dtss up": r"http://127\.0\.0\.1:\d+",
    "dtss down": r"",
    "dtss graph": r"(?s)fetch.*count.*publish.*total",
    "dtss submit --wait": r"\Areport-\w+\n\Z",
    "dtss schedule add": r"\Anightly\n\Z",
    "dtss schedule edit": r"\Anightly\n\Z",
    "dtss wait": r"\A\Z",
    "dtss why": r"(?s)skipped.*\b12\b",
    "dtss logs --stderr": r"inbox/sales\.txt",
    "dtss retry --group": r"",
}

# For claims in the prose: after the command, a further command and its output.
CLAIMS = {
    "dtss why 15": ("cat report.txt", "3 products\n12 sold\n"),
    "dtss wait --group nightly@12": ("dtss ls --group nightly@12 --state succeeded | wc -l", "4\n"),
    "dtss wait nightly": ("dtss ls --label schedule=nightly | wc -l", "4\n"),
}

# The exit statuses of successive runs of the commands that can fail.
STATUSES = {
    "dtss run -- sh -c 'exit 3'": [3],
    "dtss wait nightly 2>/dev/null": [1, 1],
}


def check_output(command, shown, out):
    patterns = [pattern for prefix, pattern in MESSAGES.items() if command.startswith(prefix)]
    if patterns:
        matches = re.search(patterns[0], out)
    elif command.startswith("dtss ls"):
        # In a pipe, the table has no heading and its cells are separated by tabs.
        rows = [re.split(r"  +", line) for line in shown.splitlines()[1:]]
        matches = rows == [line.split("\t") for line in out.splitlines()]
    else:
        matches = re.sub(r"/.*/dtss-tutorial", "/home/you/dtss-tutorial", out) == shown
    require(matches, f"{command}\nthe page shows {shown!r}, got {out!r}")


def main():
    # A real run at 02:30 would shift the task IDs, and midnight would separate two runs of one day.
    # So use a time zone in which both are hours away.
    os.environ["TZ"] = "UTC" if 6 <= time.gmtime().tm_hour < 21 else "Asia/Tokyo"
    with Shell() as shell:
        for block in blocks(source("dtss_tutorial.7")):
            require(block.startswith("$ "), f"this block is not a shell session:\n{block}")
            for command, shown in session(block.replace(" UTC", " " + os.environ["TZ"])):
                if command.startswith("dtss down"):
                    shell.expect_no_stored_warning()
                status = STATUSES[command].pop(0) if STATUSES.get(command) else 0
                check_output(command, shown, shell.expect(command, status=status).out)
                if command in CLAIMS:
                    shell.expect(*CLAIMS.pop(command))
    require(not CLAIMS and not any(STATUSES.values()), f"commands are missing from the page: {CLAIMS} {STATUSES}")
    require(not os.path.exists("dtss-tutorial"), "the tutorial did not remove its directory")


main()
