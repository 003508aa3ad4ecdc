# SPDX-License-Identifier: MIT
"""A workflow that mixes host and container tasks."""
from engine import IMAGE

# Only the host has dpkg, and only the image has /bin/busybox as its shell.
WORKFLOW = f"""
tasks:
  numbers: command -v dpkg && seq 10 >"$DTSS_RESULT"
  sum:
    image: {IMAGE}
    network: none
    after: numbers
    run: test /bin/sh -ef /bin/busybox && awk '{{ n += $1 }} END {{ print n }}' "$DTSS_RESULTS/numbers" >"$DTSS_RESULT"
  double:
    image: {IMAGE}
    network: none
    after: sum
    run: echo $((2 * $(cat "$DTSS_RESULTS/sum"))) >"$DTSS_RESULT"
  report:
    after: [sum, double]
    run: command -v dpkg && cat "$DTSS_RESULTS/sum" "$DTSS_RESULTS/double" >"$DTSS_RESULT"
"""


def test_results_pass_between_host_and_container_tasks(new_cluster, engine):
    cluster = new_cluster(agents=["plain"])
    (cluster.dir / "flow.yaml").write_text(WORKFLOW)
    group = cluster.dtss("submit", "-f", "flow.yaml")
    tasks = {task["name"]: task["id"] for task in cluster.api("GET", f"tasks?group={group}")["tasks"]}
    assert cluster.wait_state(tasks["numbers"], "succeeded")["worker"] == "plain"

    cluster.start_agent("containers", "--container-engine", engine.url)
    cluster.dtss("wait", "--group", group)
    assert cluster.dtss("result", tasks["report"]) == "55\n110"
    assert {cluster.api("GET", f"tasks/{tasks[name]}")["worker"] for name in ("sum", "double")} == {"containers"}
