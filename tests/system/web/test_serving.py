# SPDX-License-Identifier: MIT
"""The embedded libraries, the content security policy and the same-origin check, as a browser sees them."""
import pytest

FETCH = "return fetch(arguments[0], arguments[1]).then(response => response.status, error => error.name)"
SUBMIT = {"method": "POST", "body": '{"argv":["true"]}'}


@pytest.fixture
def blank(page, new_cluster):
    """A scheduler, and a document of it that has the UI's policy but runs no script."""
    cluster = new_cluster(agents=())
    page.allow("favicon.ico")
    page.open(cluster, "ui/lib/licences.txt")
    page.allow("Applying inline style")  # Chromium's own style for plain text
    return cluster


def test_libraries_work_under_the_policy(page, blank):
    assert page.js("""return (async () => {
        const [Chart, AnsiUp, dagre] = await Promise.all(
            ['chart', 'ansi_up', 'dagre'].map(async name => (await import(`./${name}.js`)).default));
        const chart = new Chart(document.body.appendChild(document.createElement('canvas')),
                                {type: 'line', data: {labels: [1, 2], datasets: [{data: [3, 4]}]}});
        const graph = new dagre.graphlib.Graph().setGraph({});
        graph.setNode('a', {width: 9, height: 9}).setNode('b', {width: 9, height: 9}).setEdge('a', 'b', {});
        dagre.layout(graph);
        return [chart.getDatasetMeta(0).data.length, new AnsiUp().ansi_to_html('\\x1b[31mx').includes('color'),
                graph.node('a').y < graph.node('b').y];
    })()""") == [2, True, True]
    for package in ("libjs-chart.js", "libjs-ansi-up", "node-dagre-layout", "node-graphlibrary", "node-lodash"):
        assert f"==== {package} ====" in page.text()


def test_policy_violations_reach_the_console_check(page, blank):
    assert page.js("try { document.body.innerHTML = '<b>x</b>' } catch (error) { return error.name }") == "TypeError"
    page.wait(lambda: any("TrustedHTML" in error for error in page.console_errors()))
    page.allow("TrustedHTML")


@pytest.mark.parametrize("host", ["127.0.0.1", "dtss.test"])  # Only loopback gets Sec-Fetch-Site over plain HTTP.
def test_only_the_same_origin_may_submit_without_a_token(page, new_cluster, host):
    ours, other = (new_cluster(agents=(), settings="hosts = dtss.test\n") for _ in range(2))
    tasks = ours.url.replace("127.0.0.1", host) + "/api/v2/tasks"
    page.allow("favicon.ico|403")
    page.driver.get(other.url.replace("127.0.0.1", host) + "/healthz")
    assert page.js(FETCH, tasks, {**SUBMIT, "mode": "no-cors"}) == 0
    assert ours.api("GET", "tasks")["tasks"] == []
    page.driver.get(tasks)
    assert page.js(FETCH, tasks, SUBMIT) == 201
