# SPDX-License-Identifier: MIT
import os

import pytest


@pytest.fixture(autouse=True)
def package_on_path() -> None:
    """The workers of jobs.py import dtss."""
    os.environ["PYTHONPATH"] = f"{os.environ['DTSS_PYTHON']}:{os.environ['PYTHONPATH']}"
