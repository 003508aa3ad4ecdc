# SPDX-License-Identifier: MIT
"""run.py [--only PATTERN]: run the Python, Go and TypeScript tests of the last release on today's packages.

The tests are unchanged. Exactly those in accepted.txt must fail. See make check-released in dtss_testing(7).
"""
from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Callable, Iterator, NamedTuple
from xml.etree import ElementTree

SOURCE = Path(__file__).resolve().parents[3]
BUILD, STAGE = Path(os.environ["DTSS_BUILD"]), Path(os.environ["DTSS_STAGE"])
ACCEPTED = Path(__file__).with_name("accepted.txt")
ENTRY = re.compile(r"(?:wording|private|corrected|older|version) +(\S.*?) +# \S.*")
GO_PRODUCT = "*.go", "dtsstest/*.go", "internal/*/*.go"  # The other directories hold programs of the release.
# The name of each suite, its directory, its build tags, and a pattern for its tests.
GO_SUITES = [("go", ".", "", "Test|Example"), ("go/dtsstest", "dtsstest", "", "Test|Example"),
             ("go/shop", "shop", "", "Test"), ("go/embed", ".", "dtss_embed", "TestInMemory")]
TYPESCRIPT = "examples/typescript"
TAP_RESULT = re.compile(r"^(not )?ok \d+ - (.*?)( # (?:SKIP|TODO).*)?\n((?: .*\n)*)", re.M)
TIMEOUT_S = 900
ACCEPTED_TIMEOUT_S = 20


class Outcome(NamedTuple):
    test: str
    state: str  # passed, failed, skipped or excluded
    output: str


class Broken(Exception):
    """A suite cannot run. No entry of accepted.txt excuses this."""


def run(*command: object, cwd: Path, **variables: str) -> tuple[int, str]:
    """Return the exit status and the output. A pipe would stay open in the daemons that the tests start."""
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        status = subprocess.run(["timeout", "--foreground", str(TIMEOUT_S), *map(str, command)], cwd=cwd,
                                env={**os.environ, **variables}, stdout=output, stderr=output).returncode
        output.seek(0)
        return status, output.read()


def extract() -> Path:
    """Return a tree of the release, in which today's product replaces that of the release."""
    commit = (SOURCE / "tests/compat/last/commit").read_text().strip()
    tree = BUILD / "released"  # Go's cache depends on the path.
    shutil.rmtree(tree, ignore_errors=True)
    tree.mkdir(parents=True)
    archive = subprocess.run(["git", "archive", commit, "--", ".", ":!lib", ":!include", ":!examples/python/dtss",
                              f":!{TYPESCRIPT}/src", ":!tests/fuzz"], cwd=SOURCE, stdout=subprocess.PIPE)
    if archive.returncode != 0:
        raise Broken(f"commit {commit} of the last release is not in this repository; run git fetch --unshallow")
    subprocess.run(["tar", "x"], cwd=tree, input=archive.stdout, check=True)
    for name in "include", "lib", "examples/python/backend.py", "examples/python/pyproject.toml":
        (tree / name).unlink(missing_ok=True)
        (tree / name).symlink_to(SOURCE / name)
    for file in go_product(tree):
        file.unlink()
    for file in go_product(SOURCE):
        copy = tree / file.relative_to(SOURCE)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)
    return tree


def go_product(tree: Path) -> list[Path]:
    files = [file for pattern in GO_PRODUCT for file in (tree / "examples/go").glob(pattern)]
    return [file for file in files if not file.name.endswith("_test.go")]


def drop_deleted_imports(file: Path) -> None:
    """Remove the imports of private modules that no longer exist, so that only the tests that use them fail."""
    def exists(name: str) -> bool:
        return not name.startswith("_") or (Path(os.environ["DTSS_PYTHON"]) / f"dtss/{name}.py").exists()

    def repaired(line: re.Match[str]) -> str:
        names = ", ".join(filter(exists, line[1].split(", ")))
        return f"from dtss import {names}" if names else ""

    file.write_text(re.sub(r"^from dtss import (\w+(?:, \w+)*)$", repaired, file.read_text(), flags=re.M))


def run_python(file: Path) -> list[Outcome]:
    drop_deleted_imports(file)
    limited = "\n".join(test.partition("::")[2] for test in accepted(f"^python/{re.escape(file.name)}$"))
    with tempfile.TemporaryDirectory(prefix="dtss-", dir="/tmp") as work:  # The path of a socket must be short.
        status, output = run(sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--tb=short",
                             "-p", "accepted_limit", f"--basetemp={work}/t", f"--junitxml={work}/report.xml", file,
                             cwd=Path(work), PYTHONPATH=f"{os.environ['DTSS_PYTHON']}:{ACCEPTED.parent}",
                             DTSS_SOURCE=str(file.parents[3]), ACCEPTED_TESTS=limited,
                             ACCEPTED_TIMEOUT_S=str(ACCEPTED_TIMEOUT_S))
        if status not in (0, 1):  # It has collected nothing, failed to import the file, crashed or timed out.
            raise Broken(f"{file}: pytest exited with status {status}\n{output}")
        cases = ElementTree.parse(f"{work}/report.xml").iter("testcase")
    outcomes = []
    for case in cases:
        faults = case.findall("failure") + case.findall("error")
        state = "failed" if faults else "skipped" if case.findall("skipped") else "passed"
        outcomes.append(Outcome(f"python/{file.name}::{case.get('name')}", state,
                                "\n".join(part.text or "" for part in case)))
    return outcomes


def disable(file: Path, number: int, error: str) -> None:
    """Make the function at this line panic with the compiler's error. Remove a variable, and make an import blank."""
    lines = file.read_text().split("\n")
    starts = [at for at in range(number) if lines[at].startswith("func ")]
    if lines[number - 1].startswith("var "):
        lines[number - 1] = ""
    elif not starts:
        lines[number - 1] = re.sub(r'^(\t|import )"', r'\1_ "', lines[number - 1])
    else:
        first = last = starts[-1]
        while lines[first].endswith("{") and lines[last] != "}":
            last += 1
        signature = lines[first].split(" {")[0]
        lines[first:last + 1] = [f"{signature} {{ panic(`{error.replace('`', '')}`) }}"] + [""] * (last - first)
    file.write_text("\n".join(lines))


def compile_go(directory: Path, tags: str, program: Path) -> None:
    """A test that uses a private name may not compile. It must fail alone, and not take its package with it."""
    previous = None
    while True:
        status, output = run("go", "test", "-c", "-vet=off", f"-tags={tags}", "-o", program, cwd=directory,
                             GOFLAGS="", GOPROXY="off", GOCACHE=f"{BUILD}/go/cache",
                             PKG_CONFIG_PATH=f"{STAGE}/lib/pkgconfig")
        if status == 0:
            return
        if output == previous:
            raise Broken(f"{directory}: the tests do not compile\n{output}")
        previous = output
        for name, number, error in re.findall(r"^\./(\w+_test\.go):(\d+):\d+: (.*)", output, re.M):
            if error != "too many errors":  # The compiler prints this in place of an error that it leaves out.
                disable(directory / name, int(number), error)


def run_go(suite: str, name: str, program: Path, directory: Path) -> list[Outcome]:
    """Each test gets its own process, which a panic would end. One that must fail may wait for a job in vain."""
    limit = [f"-test.timeout={ACCEPTED_TIMEOUT_S}s"] if f"{suite}::{name}" in accepted(suite) else []
    status, output = run(program, "-test.v", f"-test.run=^{name}$", *limit, cwd=directory, DTSSD=f"{BUILD}/dtssd")
    state = "failed" if status != 0 else "passed" if f"--- PASS: {name} " in output else "skipped"
    return [Outcome(f"{suite}::{name}", state, output)]


def skip_scenarios(compiled: Path, names: set[str]) -> None:
    """A failed test can leave a worker that keeps node running for ever, so those that must fail are not started."""
    text = compiled.read_text()
    for name in names:
        text = text.replace(f'(0, scenario_js_1.scenario)("{name}",', f'require("node:test").skip("{name}",')
    compiled.write_text(text)


def run_typescript(package: Path) -> list[Outcome]:
    """The compiler checks the tests against today's types, and writes its output even if they fail."""
    tools = Path(os.environ["DTSS_TOOLS"])
    modules, node = tools / "node/node_modules", tools / "node-18/bin/node"
    shutil.copytree(SOURCE / TYPESCRIPT / "src", package / "src")
    (package / "tests/tsconfig.json").write_text('{"extends": "../tsconfig.json", "include": ["."]}')
    status, output = run(node, modules / "typescript/bin/tsc", "-p", "tests", "--typeRoots", modules / "@types",
                         cwd=package)
    outcomes = [Outcome("typescript::types", "failed" if status != 0 else "passed", output)]
    excluded = {test.partition("::")[2] for test in accepted("^typescript$")}
    for file in (package / "tests").glob("*.test.ts"):
        compiled = package / f"dist/tests/{file.stem}.js"
        skip_scenarios(compiled, excluded)
        with tempfile.TemporaryDirectory(prefix="dtss-", dir="/tmp") as work:
            status, output = run(node, "--test-reporter=tap", compiled, cwd=Path(work))
        results = TAP_RESULT.findall(output)
        if not results or f"\n1..{len(results)}\n" not in output or status != any(result[0] for result in results):
            raise Broken(f"{file}: node exited with status {status}\n{output}")
        for failed, name, skipped, details in results:
            state = "failed" if failed else "skipped" if skipped else "passed"
            outcomes.append(Outcome(f"typescript::{name}", "excluded" if name in excluded else state, details))
    return outcomes


def jobs_of(tree: Path, only: str) -> Iterator[Callable[[], list[Outcome]]]:
    if re.search(only, "typescript"):
        yield partial(run_typescript, tree / TYPESCRIPT)
    files = sorted((tree / "examples/python/tests").glob("test_*.py"))
    if not files:
        raise Broken(f"{tree}: the Python suite has no tests")
    yield from (partial(run_python, file) for file in files if re.search(only, f"python/{file.name}"))
    for suite, path, tags, pattern in GO_SUITES:
        if re.search(only, suite):
            directory, program = tree / "examples/go" / path, tree / (suite.replace("/", "-") + ".test")
            compile_go(directory, tags, program)
            status, names = run(program, f"-test.list=^({pattern})", cwd=directory)
            if status != 0 or not names:
                raise Broken(f"{tree}: the suite {suite} has no tests\n{names}")
            yield from (partial(run_go, suite, name, program, directory) for name in names.split())


def accepted(only: str) -> set[str]:
    tests = set()
    for number, line in enumerate(ACCEPTED.read_text().splitlines(), 1):
        entry = ENTRY.fullmatch(line)
        if not entry and line and not line.startswith("#"):
            raise Broken(f"{ACCEPTED}:{number}: expected wording|private|corrected|older|version TEST # EXPLANATION")
        if entry and re.search(only, entry[1].split("::")[0]):
            tests.add(entry[1])
    return tests


def check(only: str) -> int:
    """Print the differences from accepted.txt, and return their number."""
    expected = accepted(only)
    with ThreadPoolExecutor(int(os.environ.get("CHECK_JOBS") or 3)) as pool:
        futures = [pool.submit(job) for job in jobs_of(extract(), only)]
    outcomes = [outcome for future in futures for outcome in future.result()]
    if not outcomes:
        raise Broken(f"no suite matches {only}")
    failed = {outcome.test for outcome in outcomes if outcome.state in ("failed", "excluded")}
    for test, state, output in outcomes:
        if state == "skipped" or (state == "failed" and test not in expected):
            print(f"released: {state}: {test}\n{output[-3000:]}")
    for test in sorted(expected - failed):
        print(f"released: {test} does not fail, or does not exist; remove it from {ACCEPTED.name}")
    passed = sum(outcome.state == "passed" for outcome in outcomes)
    print(f"released: {passed} passed, {len(failed & expected)} failed as accepted, "
          f"{len(failed - expected)} failed", flush=True)
    return len(failed ^ expected)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="", help="select Python files and other suites by a regular expression")
    arguments = parser.parse_args()
    # With CI set, a test that lacks a module or a program fails instead of being skipped.
    os.environ.update(CI="true", LD_LIBRARY_PATH=f"{STAGE}/lib")
    try:
        violations = check(arguments.only)
    except (Broken, FileNotFoundError) as error:
        sys.exit(f"released: {error}")
    return int(violations > 0)


if __name__ == "__main__":
    sys.exit(main())
