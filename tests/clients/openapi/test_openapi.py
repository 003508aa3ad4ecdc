# SPDX-License-Identifier: MIT
"""make check-openapi. The suite story/openapi checks the responses of all routes against the same document."""
import json
import os
import re
import shutil
from pathlib import Path

import pytest
from harness import Scheduler, Site, blocks, source

MODULES = Path(os.environ["DTSS_NODE_MODULES"])
OFFLINE = {"REDOCLY_TELEMETRY": "off", "REDOCLY_SUPPRESS_UPDATE_NOTICE": "true"}
TOKEN = "a-token-for-the-openapi-tests-0123456789"


def run(site, tool, *arguments):
    return site.spawn(MODULES / ".bin" / tool, *arguments, env=OFFLINE).finish()[0]


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A directory with the document."""
    with Site(tmp_path_factory.mktemp("project")) as site:
        site.write("openapi.json", Scheduler("memory", site=site).request("/openapi.json").text)
        yield site


@pytest.fixture(scope="module")
def document(project):
    return json.loads(project.read("openapi.json"))


@pytest.fixture(scope="module")
def compiled(project):
    (project.path / "node_modules").symlink_to(MODULES)
    project.write("package.json", '{"type": "module"}')
    shutil.copy(Path(__file__).with_name("typed.ts"), project.path)
    example, = (block for block in blocks(source("guide/http.md")) if "import createClient" in block)
    project.write("guide.ts", example)
    run(project, "openapi-typescript", "openapi.json", "-o", "dtss-api.ts")
    run(project, "tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2022", "--types", "node",
        "typed.ts", "guide.ts")
    return project.path


@pytest.fixture
def server(tmp_path):
    with Site(tmp_path) as site:
        yield Scheduler("memory", site=site, token=TOKEN)


def run_client(server, program):
    return server.site.spawn("node", program, env={"DTSS_URL": server.url, "DTSS_TOKEN": TOKEN}).finish()[0]


def test_redocly_finds_no_error(project):
    report = run(project, "redocly", "lint", "--extends", "recommended", "--format", "json", "--max-problems", 1000,
                 "openapi.json")
    # Errors are described by the response "default", which the first of these warnings does not count.
    broken = {problem["ruleId"] for problem in json.loads(report)["problems"]}
    assert broken <= {"operation-4xx-response", "info-license"}


def test_operations_have_stable_ids_and_tags(document):
    names = {f"{method} {path}": (operation["operationId"], *operation["tags"])
             for path, item in document["paths"].items() for method, operation in item.items()}
    assert len({id for id, _ in names.values()}) == len(names)
    assert all(re.fullmatch(r"(get|post)[A-Z][A-Za-z0-9]+", id) and tag for id, tag in names.values())
    assert names.items() >= {
        "post /api/v2/tasks": ("postTasks", "tasks"),
        "get /api/v2/tasks/{id}": ("getTask", "tasks"),
        "post /api/v2/tasks/cancel": ("postTasksCancel", "tasks"),
        "post /api/v2/tasks/{id}/cancel": ("postTaskCancel", "tasks"),
        "post /api/v2/leases/{lease}/complete": ("postLeaseComplete", "leases"),
        "post /api/v2/what-if": ("postWhatIf", "what-if"),
        "get /api/v2/openapi.json": ("getOpenapiJson", "openapi"),
        "get /api/v1/workers": ("getV1Workers", "v1"),
        "get /healthz": ("getHealthz", "healthz"),
    }.items()


def test_the_members_of_the_plainest_responses_are_the_required_ones(server, document):
    server.submit()
    for schema, response, optional in (
            ("Task", server.call("/tasks/1"), {"argv", "owner"}),
            ("Error", server.probe("/tasks/2")[1], set()),
            ("Explanation", server.call("/tasks/1/explain"), set()),
            ("ManyDone", server.call("/tasks/hold?all=yes", {}), set()),
            ("Member", server.call("/cluster")["members"][0], set()),
            ("ScheduleView", server.call("/schedules", {"name": "s", "signal": "s", "task": {"argv": ["true"]}}),
             {"signal", "task", "created"}),
            ("Token", server.call("/invitations", {}), {"token", "expires"})):
        assert set(response) - optional == set(document["components"]["schemas"][schema]["required"]), schema


def test_the_response_for_a_removed_task_is_described(server, document):
    server.submit(key="k")
    server.call("/tasks/1/cancel", {})
    server.call("/tasks/1/remove", {})
    status, bare = server.probe("/tasks", {"argv": ["true"], "key": "k"})
    content = document["paths"]["/api/v2/tasks"]["post"]["responses"][str(status)]["content"]
    assert any(set(form["required"]) <= bare.keys() <= form["properties"].keys()
               for form in content["application/json"]["schema"]["oneOf"] if "$ref" not in form)


def test_a_set_may_repeat_or_have_commas(server):
    ready, held, cancelled = server.submit(), server.submit(hold=True), server.submit()
    server.call(f"/tasks/{cancelled}/cancel", {})

    def ids(query):
        return [task["id"] for task in server.call(f"/tasks?{query}")["tasks"]]

    assert ids("state=ready&state=held") == ids("state=ready,held") == [ready, held]
    status, error = server.probe("/tasks?state=&state=held,ready")
    assert (status, error["field"]) == (400, "state")
    assert ids("cause=timeout&cause=cancel") == [cancelled]
    assert server.call("/runs?state=failed&state=running")["runs"] == []
    for query, field in ("state=ready&state=done", "state"), ("state=a&state=b", "state"), ("queue=a&queue=b", "queue"):
        status, error = server.probe(f"/tasks/cancel?{query}", {})
        assert (status, error["field"]) == (400, field)
    assert server.call("/tasks/cancel?state=ready&state=held", {})["done"] == 2


def test_a_generated_client_needs_no_cast(server, compiled):
    run_client(server, compiled / "typed.js")


def test_the_example_of_the_guide_runs_a_job(server, compiled):
    assert not re.search(r"\b(as|any)\b|@ts-|[\w)\]]!", (compiled / "guide.ts").read_text()), "the example has a cast"
    assert run_client(server, compiled / "guide.js") == "1 [ 'succeeded' ]\n"
    assert server.call("/tasks/1/result") == "sent"
