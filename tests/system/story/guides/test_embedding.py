# SPDX-License-Identifier: MIT
"""Save the listings of dtss_embedding(7), run its shell sessions, and compare the output with the page."""

import re

import pytest

from guide import Shell, write
from harness import blocks, require, scenario, session, source

pytestmark = pytest.mark.time_limit(1800)


@scenario
def the_embedding_programs_print_the_documented_output():
    programs, commands = [], []
    for block in blocks(source("dtss_embedding.7")):
        listing = re.match(r"/\* (\w+\.[ch]) \*/\n", block)
        if listing:
            write(listing[1], block)
            programs += re.findall(r"(\w+)\.c", listing[1])
        commands += session(block)
    require(len(programs) == 4, f"expected four programs, found {programs}")
    for program in programs:
        require(any(command.startswith("./" + program) for command, _ in commands), f"the page never runs {program}")

    with Shell() as shell:
        shell.expect('cc() { command cc -std=c99 -pedantic -Wall -Wextra -Werror "$@"; }')
        for command, shown in commands:
            result = shell.expect(command)
            require(result.out == shown and not result.err, f"{command}\nthe page shows {shown!r}, got {result}")
