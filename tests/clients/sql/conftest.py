# SPDX-License-Identifier: MIT
"""The tests of one file share a PostgreSQL server and its schedulers, and find them in the variables TX_*."""
from collections.abc import Iterator

import pytest

from harness import Postgres, Scheduler, Site, request, until
from harness.needs import need


def start_cluster(site: Site, store: str, schema: str, count: int, lead_ms: int) -> list[Scheduler]:
    """Return the members, of which the first leads."""
    members: list[Scheduler] = []
    for _ in range(count):
        members.append(Scheduler(store, f"lead_ms = {lead_ms}\n", "--store-schema", schema, site=site))
        until(members[0].leads, "the first member leads")
    for standby in members[1:]:
        until(lambda: request("GET", f"{standby.url}/healthz").value.get("leader_url") == members[0].url,
              "the standby knows its leader")
    return members


@pytest.fixture(scope="module", autouse=True)
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    need("postgres")
    with pytest.MonkeyPatch.context() as patch, Site(tmp_path_factory.mktemp("sql")) as site:
        patch.setenv("XDG_STATE_HOME", str(site.path))
        database = Postgres(site)
        store = database.start()
        database.control("psql", "-c", "CREATE DATABASE empty OWNER dtss")
        leader, standby = start_cluster(site, store, "jobs", count=2, lead_ms=600000)
        start_cluster(site, store, "other_jobs", count=1, lead_ms=2000)
        variables = {
            "SCHEDULER": f"{standby.link},{leader.host}:{leader.port}",
            "SCHEMA": "jobs",
            "OTHER_SCHEMA": "other_jobs",
            "DATABASE": database.conninfo,
            "POOLED_DATABASE": database.control("pgbouncer").strip(),
            "OTHER_DATABASE": database.conninfo.replace("dbname=dtss", "dbname=empty"),
            # The owner of the database cannot create a role.
            "ADMIN_DATABASE": f"host={database.dir} port={database.port} user=postgres dbname=dtss",
        }
        for name, value in variables.items():
            patch.setenv(f"TX_{name}", value)
        yield
