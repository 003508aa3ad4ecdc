# SPDX-License-Identifier: MIT
import os
import resource
from pathlib import Path

import pytest

from clients import ADMIN, pairs, pem


@pytest.fixture
def credentials(certificates: Path) -> None:
    """Every client trusts the test's CA, and has the admin token."""
    for path in certificates.glob("*.pem"):
        pairs[path.stem.replace("-", "_")] = [str(path), str(path.with_suffix(".key"))]
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))  # The C++ program reports errors by an uncaught exception.
    os.environ.update(DTSS_CA=pem("ca")[0], DTSS_TOKEN=ADMIN, PYTHONPATH=os.environ["DTSS_PYTHON"],
                      XDG_STATE_HOME=os.getcwd(), XDG_CONFIG_HOME=os.getcwd())
