# SPDX-License-Identifier: MIT
"""The build directories of the two releases. Each has the programs, the Python package in python/, and stage/."""
import os
from pathlib import Path

from harness import BUILD

OLD_SOURCE = Path(os.environ["DTSS_LAST"]).resolve()
OLD = OLD_SOURCE / "build"
NEW = BUILD
BUILDS = {"old": OLD, "new": NEW}
