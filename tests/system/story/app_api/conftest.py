# SPDX-License-Identifier: MIT
import os

import pytest

from harness import set_wait_limit
from members import WAIT_S


@pytest.fixture(autouse=True)
def environment() -> None:
    set_wait_limit(WAIT_S)
    os.environ.pop("DTSS_TOKEN", None)
    # make check-asan preloads the sanitizer and turns off its leak check only for the sake of the interpreter.
    os.environ.pop("LD_PRELOAD", None)
    os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "").replace(":detect_leaks=0", "")
