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


def test_a_script_runs_whatever_the_entrypoint_of_the_image(cluster, engine):
    engine.add_image("localhost/shell:1", ['ENTRYPOINT ["/bin/sh", "-c"]', 'CMD ["echo default"]'])
    image = ["--image", "localhost/shell:1", "--network", "none"]
    group = cluster.dtss("submit", "-f", "-", input="""
image: localhost/shell:1
network: none
tasks:
  script: echo script
  list: {run: [pwd]}
  wrapped: {entrypoint: echo, shell: /bin/sh, run: exit 3}
  cleared: {entrypoint: "", run: [echo, cleared]}
""")
    cluster.dtss("wait", "--group", group)
    tasks = cluster.api("GET", f"tasks?group={group}")["tasks"]
    assert {task["name"]: cluster.dtss("logs", task["id"]) for task in tasks} == {
        "script": "script", "list": "/", "wrapped": "/bin/sh -c exit 3", "cleared": "cleared"}
    cluster.dtss("submit", *image, "--group", "lines", "--lines", "-", input="exit 3\n")
    line, = cluster.api("GET", "tasks?group=lines")["tasks"]
    assert cluster.wait_state(line["id"], "failed")["exit_code"] == 3
    assert cluster.run(*image, "--entrypoint", "echo").stdout == "\n"
    assert cluster.run(*image, "--entrypoint", "", "--", "echo", "direct").stdout == "direct\n"


def test_a_script_is_checked_in_an_image_without_bash(cluster):
    group = cluster.dtss("submit", "-f", "-", input=f"""
image: {IMAGE}
network: none
tasks:
  early: test ! -e /bin/bash; if seq 200000 | grep -q 1; then yes | head -1; fi
  broken: sh -c 'exit 3' | gzip >/dev/null; echo on
""")
    tasks = {task["name"]: task["id"] for task in cluster.api("GET", f"tasks?group={group}")["tasks"]}
    cluster.wait_state(tasks["early"], "succeeded")
    assert cluster.dtss("logs", tasks["early"]) == "y"
    assert cluster.wait_state(tasks["broken"], "failed")["exit_code"] == 3


def test_the_log_of_a_group_has_no_hint_about_its_arrays(new_cluster):
    cluster = new_cluster(agents=["plain"])
    cluster.dtss("submit", "--wait", "--group", "g", "--array", "1-1", "--", "echo", "index")
    logs = cluster.run_dtss("logs", "--group", "g")
    assert "index" in logs.stdout and "is an array" not in logs.stderr


def test_conditions_sensors_and_items_run_in_the_container(cluster):
    group = cluster.dtss("submit", "-f", "-", input=f"""
image: {IMAGE}
network: none
tasks:
  list:
    until: echo check; test $DTSS_FENCE -gt 1 && echo 'a b' >"$DTSS_RESULT"
    every: 10ms
  item: {{for_each: list, run: echo "$DTSS_ITEM" >"$DTSS_RESULT"}}
  taken: {{after: item, if: test /bin/sh -ef /bin/busybox, run: cat "$DTSS_RESULTS/item/0"}}
  other: {{after: item, unless: test /bin/sh -ef /bin/busybox, run: exit 1}}
""")
    cluster.dtss("wait", "--group", group)
    tasks = {task["name"]: task for task in cluster.api("GET", f"tasks?group={group}")["tasks"]}
    assert (tasks["list"]["snoozes"], len(tasks["list"]["attempts"])) == (1, 1)
    assert cluster.dtss("logs", tasks["taken"]["id"]) == "a b"
    assert tasks["other"]["left_out"]
