# SPDX-License-Identifier: MIT
"""Checks the table of suites against the makefiles, its runner against a mock make, and the parts in design.md."""
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

TESTS = Path("tests")
ROWS = [line.split() for line in (TESTS / "suites.txt").read_text().splitlines() if line and not line.startswith("#")]
DESIGN = Path("man/guide/design.md").read_text()
DESIGN_WORDS_LIMIT = 3000
MOCK_TABLE = """short . all 1 1 name - short
broken . all 2 1 - - broken
long . all 9 2 name - long
middle . all 5 2 name - middle
noisy . all 3 1 - - noisy
"""
MOCK_MAKE = """
echo "start $1" >>events; echo "2 passed, by $1"; echo "end $1" >>events
[ "$1" != noisy ] || { printf 'failed: a.c:1: Traceback\\n  File "a.py"\\nAssertionError: 9\\n'; seq 200; exit 1; }
[ "$1" != broken ]
"""


def each_row_is_complete():
    for row in ROWS:
        assert len(row) >= 8, f"tests/suites.txt: the row {row[0]} lacks a column"


def the_table_has_every_check():
    makefiles = "".join(path.read_text() for path in TESTS.rglob("*.mk"))
    targets = {name for line in re.findall(r"^(check-[a-z -]+):", makefiles, re.M) for name in line.split()}
    listed = {row[7] for row in ROWS if "check-" in row[7]}
    unmatched = (targets - {"check-all", "check-needs", "check-programs"}) ^ listed
    assert not unmatched, f"these need both a rule and a row in tests/suites.txt: {unmatched}"
    in_a_set = {row[0] for row in ROWS if row[2] != "-"}
    assert all(row[0] in in_a_set or f"{row[0]}-asan" in in_a_set for row in ROWS)


def each_row_has_its_folder_and_known_needs():
    known = set(re.findall(r"^has_(\S+) =", (TESTS / "support/sets/needs.mk").read_text(), re.M)) | {"-"}
    for row in ROWS:
        assert (TESTS / row[1]).is_dir() and set(row[6].split(",")) <= known, row


def the_readme_names_at_most_ten_folders():
    folders = {path.name for path in TESTS.iterdir() if path.is_dir()}
    assert folders == set(re.findall(r"^\| `(\w+)/`", (TESTS / "README.md").read_text(), re.M)) and len(folders) <= 10


def make(*arguments):
    return subprocess.run([os.environ.get("MAKE", "make"), "--no-print-directory", *arguments],
                          env={**os.environ, "MAKEFLAGS": ""}, stdout=subprocess.PIPE, text=True, check=True).stdout


def paths_select_suites():
    shown = make("--eval=show: ; @echo $(named_suites) $(suites)", "show",
                 "SUITES=tests/backends/udp/ system/web tests/unit/base/map.c story/redis/").split()
    assert shown[:2] == ["udp", "web"] and shown[-1] == "tests/unit/base/map.c", shown
    assert {Path(path).parent for path in shown[2:-1]} == {TESTS / "system/story/redis"}, shown


def each_turn_runs_every_suite_and_the_turns_sanitize_all() -> None:
    def selected(variables: str, turn: str) -> set[str]:
        return set(make(f"--eval=show: ; @echo {variables}", "show", f"TURN={turn}").split())

    def without_asan(names: set[str]) -> set[str]:
        return {name.removesuffix("-asan") for name in names}

    everything = "$(ci_set) $(quick_suites) $(rest_suites) $(asan_suites)"
    sanitized = "$(filter %-asan,$(ci_set)) $(asan_suites)"
    turns = [str(turn) for turn in range(int(*selected("$(turn_count)", "")))]
    expected = without_asan(selected(everything, ""))
    for turn in turns:
        assert without_asan(selected(everything, turn)) == expected, f"turn {turn} leaves out a suite"
    assert set().union(*(selected(sanitized, turn) for turn in turns)) == selected(sanitized, "")


def make_deps_installs_for_the_selected_suites_only():
    plan = make("--dry-run", "deps", "SUITES=files sqlite unit/map")
    assert "seaweedfs=" in plan and "deps-raft.sh" in plan and "libsqlite" in plan and "chromium" not in plan


def the_design_names_real_folders_and_suites() -> None:
    parts = re.findall(r"^\| (\d+)\. .* \| (.*) \| (`.*`) \| (`.*`) \|$", DESIGN, re.M)
    assert len(parts) >= 10 and [int(part[0]) for part in parts] == list(range(1, len(parts) + 1)), parts
    for number, needs, folders, _ in parts:
        assert all(int(need) < int(number) for need in re.findall(r"\d+", needs)), f"part {number} needs a later part"
        for folder in re.findall(r"`(.*?)`", folders):
            assert Path(folder).is_dir(), f"design.md: the folder {folder} of part {number} does not exist"
    suites = [name for part in parts for name in re.findall(r"`(.*?)`", part[3])]
    make("--eval=show: ; @:", "show", f"SUITES={' '.join(suites)}")  # make rejects an unknown suite.


def the_design_stays_short() -> None:
    words = len(DESIGN.split())
    assert words < DESIGN_WORDS_LIMIT, f"design.md has {words} words, but must stay under {DESIGN_WORDS_LIMIT}"


def run_mock(*arguments):
    with tempfile.TemporaryDirectory() as work:
        for name, text in ("table", MOCK_TABLE), ("make", MOCK_MAKE), ("events", ""):
            Path(work, name).write_text(text)
        done = subprocess.run([sys.executable, "-B", (TESTS / "support/runner/table.py").resolve(), "--table", "table",
                               "--make", "sh make", *arguments], cwd=work, capture_output=True, text=True)
        return done, Path(work, "events").read_text().splitlines()


def the_longest_suites_start_first_within_the_budget():
    done, events = run_mock("--cpus", "2", "short", "middle", "long")
    assert events == [f"{what} {name}" for name in ("long", "middle", "short") for what in ("start", "end")], events
    assert done.returncode == 0 and re.match(r"long: passed in \d+ s, \d+ s of CPU, 2 tests\n", done.stdout), done


def a_failure_stops_no_other_suite_and_is_printed_last():
    done, events = run_mock("--cpus", "1", "short", "broken")
    assert done.returncode == 1 and "end short" in events, done
    assert done.stdout.endswith("2 passed, by broken\nfailed suites: broken\n") and "by short" not in done.stdout, done


def the_failed_tests_are_listed_at_the_end():
    done, _ = run_mock("--cpus", "1", "noisy", "broken")
    expected = "noisy: failed: a.c:1: Traceback\nnoisy: AssertionError: 9\nfailed suites: noisy broken\n"
    assert done.stdout.endswith(expected), done


def a_selection_that_cannot_apply_is_refused():
    done, events = run_mock("--tests", "word", "short", "broken")
    assert (done.returncode, events) == (2, []) and "broken" in done.stderr, done


for test in (each_row_is_complete, the_table_has_every_check, each_row_has_its_folder_and_known_needs,
             the_readme_names_at_most_ten_folders, paths_select_suites, make_deps_installs_for_the_selected_suites_only,
             each_turn_runs_every_suite_and_the_turns_sanitize_all,
             the_design_names_real_folders_and_suites, the_design_stays_short,
             the_longest_suites_start_first_within_the_budget, a_failure_stops_no_other_suite_and_is_printed_last,
             the_failed_tests_are_listed_at_the_end, a_selection_that_cannot_apply_is_refused):
    test()
