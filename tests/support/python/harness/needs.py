# SPDX-License-Identifier: MIT
"""Skips a test of pytest if the build or the machine lacks something. In CI, that is a failure."""
import os
import shutil
import subprocess
from importlib.util import find_spec
from pathlib import Path

import pytest

from .process import BUILD, SOURCE
from .servers import redis_program

GO_SOURCES = Path("/usr/share/gocode/src/github.com")


def succeeds(*command: object) -> bool:
    return subprocess.run(list(map(str, command)), capture_output=True).returncode == 0


def is_built(stamp: str) -> bool:
    """The makefiles record each optional feature in the name of a file."""
    return any(BUILD.glob(stamp))


def has_modules(*names: str) -> bool:
    try:
        return all(map(find_spec, names))
    except ModuleNotFoundError:  # A parent package is missing.
        return False


# Any other name is a program in PATH.
PROBES = {
    "files": lambda: is_built("files.yes-*"),
    "grpc": lambda: is_built("grpc.yes") and has_modules("grpc", "grpc_tools", "google.protobuf", "hpack"),
    "lib/pq": (GO_SOURCES / "lib/pq").is_dir,
    "mount namespaces": lambda: succeeds("unshare", "-rm", "true"),
    "no sanitizer": lambda: b"__asan_init" not in (BUILD / "dtssd").read_bytes(),
    "pgx": (GO_SOURCES / "jackc/pgx/v4").is_dir,
    "postgres": lambda: succeeds("bash", SOURCE / "examples/demo/postgres.sh", "check"),
    "psycopg": lambda: has_modules("psycopg"),
    "raft": lambda: is_built("backends.*raft*"),
    "redis": lambda: shutil.which(redis_program()),
    "root": lambda: os.geteuid() == 0,
    "tls": lambda: is_built("gnutls.yes"),
}
# make deps cannot provide these everywhere, so even CI may lack them.
OPTIONAL = {"no sanitizer", "raft", "root"} | ({"mount namespaces"} if os.geteuid() != 0 else set())


def need(*names: str) -> None:
    for name in names:
        if PROBES[name]() if name in PROBES else shutil.which(name):
            continue
        message = f"needs {name}" if name in OPTIONAL else f"needs {name}; run make deps SUITES=ci"
        if os.environ.get("CI") and name not in OPTIONAL:
            pytest.fail(message)
        pytest.skip(message, allow_module_level=True)
