# SPDX-License-Identifier: MIT
"""These modules cannot even be imported without gRPC, so they are skipped as a whole."""
from pathlib import Path
from typing import Any

import pytest

from harness.needs import need


class GrpcModule(pytest.Module):
    def collect(self) -> Any:
        need("grpc")
        return super().collect()


def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> pytest.Module:
    return GrpcModule.from_parent(parent, path=module_path)
