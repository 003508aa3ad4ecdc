# SPDX-License-Identifier: MIT
"""A tree of attached jobs that spans two cells."""
from cells import cell_of, deployment
from harness import has, same
from harness.durable import Run, start_run
from harness.tree import submit_children


def test_each_cell_shows_and_counts_the_whole_tree():
    low, high = deployment(2, {"default": "1", "far": "0"})
    first = start_run(high)
    [far], [near] = submit_children(first, "leaf", queue="far"), submit_children(first, "leaf")
    same((cell_of(far), cell_of(near)), (0, 1))
    first.post("fail", error="oops")
    high.wait_state(first.id, "failed")
    high.dtss("retry", first.id)
    root = Run(high).id
    for cell in low, high:
        same([task["id"] for task in cell.call(f"/tasks?parent={root}")["tasks"]], [far, near])
        has(cell.dtss("show", root), "2: 2 ready")
        same([int(line.split()[0]) for line in cell.dtss("graph", far).splitlines()], [root, far, near])
        same(cell.call(f"/tasks/{root}/cancel?dry_run=yes", {})["descendants"], 2)
        has(cell.dtss("cancel", "--dry-run", "--name", "flow"), "2 unfinished descendants")
    low.kill()
    counted = high.call(f"/tasks/{root}/cancel?dry_run=yes", {}, headers={"Dtss-Partial": "1"})
    same((counted["descendants"], counted["descendants_partial"]), (1, True))
    has(high.dtss("show", root), "at least 1: 1 ready")
