# SPDX-License-Identifier: MIT
"""The C++ programs of the last release compile with today's header, and their binaries run with today's libraries."""
from __future__ import annotations

import ast
import re
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

import pytest
from harness import Process, Site, blocks
from releases import BUILDS, NEW, OLD, OLD_SOURCE

STORY = OLD_SOURCE / "tests/system/story"
COMPILE_S = 300
C_STRING = r'"(?:[^"\\]|\\.)*"'


class Example(NamedTuple):
    file: str  # a source file, or a page that has one complete program
    package: str
    output: str
    flags: str = ""
    arguments: str = ""


EXAMPLES = [
    Example("examples/embed/hello.cpp", "libdtss", "hello, world\n"),
    Example("examples/cpp/duplicates.cpp", "libdtss", "a c\n", arguments="a b c"),
    Example("examples/cpp/README.md", "libdtss", "hello, world!\n"),
    Example("man/dtss_cpp.7", "libdtss", "succeeded\n", flags="-fno-exceptions"),
    Example("man/guide/embedding.md", "libdtss-app", "hello, C++\n"),
]
IN_PROCESS_OUTPUTS = {"outage": "hello!! 0\nhello!! 0\nstep 0\nDTSS_E_IO\n", "declining": "failed failed done\n",
                      "deadlock": "detected\ndetected\n", "nested": "detected\n"}


def released_scenarios() -> dict[str, str]:
    """Return the scenarios of wrapper.cpp, with the output that the release's own tests expect."""
    table = (STORY / "wrappers.c").read_text().split("cpp_checks[] = {")[1].split("\n};")[0]
    rows = re.findall(rf'{{ "(\w+)",((?:\s*{C_STRING})+) }}', table)
    assert len(rows) == table.count("\n\t{ ") > 0
    return {name: ast.literal_eval(f"({output})") for name, output in rows}


SCENARIOS = released_scenarios()


def compile_program(source: Path, build: Path, packages: str, flags: str, program: Path) -> Path:
    """Compile and link against the installation of a build, as the manual does."""
    script = f'export PKG_CONFIG_PATH="$1"; c++ {flags} "$2" $(pkg-config --cflags --libs {packages}) -o "$3"'
    subprocess.run(["sh", "-ec", script, "-", build / "stage/lib/pkgconfig", source, program], check=True,
                   timeout=COMPILE_S)
    return program


def start(site: Site, program: Path, *arguments: str, stdin: int = subprocess.DEVNULL) -> Process:
    """With LD_BIND_NOW, a missing function is an error even if the program does not reach it."""
    env = {"LD_LIBRARY_PATH": NEW / "stage/lib", "LD_BIND_NOW": "1", "DTSSD": NEW / "dtssd"}
    return site.spawn(program, *arguments, env=env, stdin=stdin)


@pytest.fixture(scope="module")
def old_wrapper(tmp_path_factory: pytest.TempPathFactory) -> Path:
    program = tmp_path_factory.mktemp("old") / "wrapper"
    return compile_program(STORY / "wrapper.cpp", OLD, "libdtss-tls", "-std=c++11 -pthread", program)


@pytest.fixture(scope="module", params=BUILDS)
def wrapper_app(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    program = tmp_path_factory.mktemp("app") / "wrapper_app"
    flags = "-std=c++11 -Wall -Wextra -Werror"
    return compile_program(STORY / "wrapper_app.cpp", BUILDS[request.param], "libdtss-app", flags, program)


@pytest.mark.parametrize("header", BUILDS)
@pytest.mark.parametrize("example", EXAMPLES, ids=lambda example: Path(example.file).name)
def test_a_cpp_example_works_with_either_header(site: Site, example: Example, header: str) -> None:
    text = (OLD_SOURCE / example.file).read_text()
    if not example.file.endswith(".cpp"):
        text, = [block for block in blocks(text) if "#include <dtss.hpp>" in block and "main(" in block]
    site.write("example.cpp", text)
    site.shell("echo x >a; echo y >b; echo x >c; touch -t 202001010000 a b c")
    program = compile_program(site.path / "example.cpp", BUILDS[header], example.package, example.flags,
                              site.path / "example")
    assert start(site, program, *example.arguments.split()).finish()[0] == example.output


@pytest.mark.parametrize("name", SCENARIOS)
def test_an_old_cpp_binary_passes_its_scenario(site: Site, old_wrapper: Path, name: str) -> None:
    process = start(site, old_wrapper, "jobs.db", "check", name)
    output, _ = process.finish(None)
    assert output + (f"status {process.returncode}\n" if process.returncode else "") == SCENARIOS[name]


@pytest.mark.parametrize("name", IN_PROCESS_OUTPUTS)
def test_a_cpp_program_runs_its_own_scheduler_with_either_header(site: Site, wrapper_app: Path, name: str) -> None:
    assert start(site, wrapper_app, name).finish()[0] == IN_PROCESS_OUTPUTS[name]


def test_an_old_cpp_binary_and_its_rebuilt_source_run_each_others_tasks(site: Site, old_wrapper: Path) -> None:
    for file in STORY.glob("wrapper*.[ch]pp"):
        shutil.copy(file, site.path)
    # One scenario calls a function of dtss::detail, which is private.
    private_call = re.compile(r"dtss::detail::replace_references\(payload, .*?\}\)", re.S)
    handlers = site.read("wrapper_handlers.hpp")
    site.write("wrapper_handlers.hpp", private_call.sub("payload + reader.input(id)", handlers))
    rebuilt = compile_program(site.path / "wrapper.cpp", NEW, "libdtss-tls",
                              "-std=c++11 -Wall -Wextra -Werror -pthread", site.path / "rebuilt")

    for client, worker in (old_wrapper, rebuilt), (rebuilt, old_wrapper):
        working = start(site, worker, "jobs.db", "work", "1", stdin=subprocess.PIPE)
        assert start(site, client, "jobs.db", "do", "steps", "1", "2").finish()[0] == "one.two.three.\n"
        mapped = Path(f"/proc/{working.pid}/maps").read_text().split()
        assert {Path(file).parent for file in mapped if Path(file).name.startswith("libdtss")} == {NEW / "stage/lib"}
        working.communicate()
        assert working.returncode == 0
