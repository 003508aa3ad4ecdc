# SPDX-License-Identifier: MIT
import pytest

from rig import Site


@pytest.fixture
def site(tmp_path):
    site = Site(tmp_path)
    yield site
    site.close()


@pytest.fixture
def secure(site):
    """The options of a member whose certificate is valid for the first three addresses."""
    site.dtss([], "cluster", "init", *[f"--host={site.host(i)}" for i in range(3)])
    files = site.path / "config/dtss"
    site.ca, site.token = files / "ca.pem", (files / "admin.token").read_text().strip()
    return "--tls-cert", files / "server.pem", "--tls-key", files / "server.key", "--token-file", files / "admin.token"
