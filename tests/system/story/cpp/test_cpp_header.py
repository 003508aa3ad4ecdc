# SPDX-License-Identifier: MIT
"""What a C++ program gets from the overloads and templates of dtss.hpp."""
import subprocess
from pathlib import Path


def compile_main(body, flags=""):
    Path("main.cpp").write_text(f"#include <dtss.hpp>\n#include <iostream>\nint main() {{ {body} }}\n")
    return subprocess.run(f"c++ -std=c++11 {flags} main.cpp $(pkg-config --cflags --libs libdtss) -o main",
                          shell=True, capture_output=True, text=True, check=False)


def first_error(body):
    return next(line for line in compile_main(body).stderr.splitlines() if "error:" in line)


def test_a_list_of_any_length_becomes_an_array():
    compiler = compile_main('dtss::task t("t"); const std::atomic<std::uint64_t> id{ 7 };'
                            "std::cout << t.input(id) << t.input(std::vector<std::uint64_t>{ 7 }) << t.input({ id, 8 });")
    assert compiler.returncode == 0, compiler.stderr
    assert subprocess.check_output(["./main"], text=True) == '{"$job":7}[{"$job":7}][{"$job":7},{"$job":8}]'


def test_one_id_in_braces_is_refused():
    assert "omit the braces" in first_error('std::uint64_t id = 7; dtss::task("t").input({ id });')


def test_a_durable_handler_needs_no_exceptions():
    compiler = compile_main("""
        dtss::problem error;
        dtss::node jobs = dtss::open(":memory:", dtss::options(), error);
        jobs.work(1, dtss::durable([](dtss::attempt &a) {
            dtss::problem failure, why;
            a.step("charge", [&] { a.fail("declined"); }, failure);
            a.sleep(std::chrono::milliseconds(10), why);
            return failure.text;
        }));
        std::cout << jobs.result(jobs.submit(dtss::task("flow"), error), error);""", "-fno-exceptions -fno-rtti")
    assert compiler.returncode == 0, compiler.stderr
    assert subprocess.check_output(["./main"], text=True) == 'step "charge" failed: declined'


def test_durable_handlers():
    subprocess.run(f"c++ -std=c++11 -Wall -Wextra -Werror {Path(__file__).with_name('durable.cpp')} "
                   "$(pkg-config --cflags --libs libdtss-app) -pthread -o durable && ./durable", shell=True, check=True)
