# SPDX-License-Identifier: MIT
"""The UI of a deployment with two cells."""
import pytest

from test_access import ROWS
from test_schedules import FUTURE
from test_tasks import listed

FIRST_OF_CELL_1 = (1 << 40) + 1


@pytest.fixture
def cells(new_cluster):
    """Each has an agent named "a". The default queue is spread over both, and the queue "far" lives in cell 1."""
    zero, one = (new_cluster(options=("--cell", str(number))) for number in range(2))
    zero.dtss("cell", "add", one.url)
    zero.dtss("queue", "set", "default", "--cells", "0,1")
    zero.dtss("queue", "set", "far", "--cells", "1")
    return zero, one


def test_the_list_is_merged_by_time_and_stays_live(page, cells):
    ids = [cells[i % 2].submit(hold=True) for i in range(56)]
    page.open(cells[0], "#/tasks")
    page.wait(lambda: listed(page) == ids[:5:-1])
    page.click(".list-footer a", "Older")
    page.wait(lambda: listed(page) == ids[5::-1])
    assert not page.all(".list-footer a", "Older")
    page.click(".list-footer a", "Newest")
    page.wait(lambda: len(listed(page)) == 50)
    cells[1].submit(name="later")
    page.find(ROWS, "later")


def test_a_task_of_another_cell_shows_its_output_and_can_be_cancelled(page, cells):
    assert cells[1].submit("echo first; sleep 600") == FIRST_OF_CELL_1
    page.open(cells[0], f"#/tasks/{FIRST_OF_CELL_1}")
    page.find("main", "first\n")
    assert page.find(".facts div", "Cell").text.split() == ["Cell", "1"]
    page.click("button", "Cancel")
    page.click("dialog button", "Cancel")
    page.find(".badge", "ancelled")


def test_a_group_of_errors_spans_the_cells(page, cells):
    backoff = {"attempts_max": 2, "backoff_ms_min": 3600000, "backoff_ms_max": 3600000}
    for cell in cells:
        cell.wait_state(cell.submit("test -e ../fixed", name="copy", cwd=str(cell.dir)), "failed")
        cell.wait_state(cell.submit("test -e ../fixed", name="copy", cwd=str(cell.dir), retry=backoff), "delayed")
    page.open(cells[0])
    page.find(".problem", "copy failed 4 times (2 in backoff)")
    page.click(".problem a", "Show")
    page.wait(lambda: len(listed(page)) == 4)
    (cells[0].dir.parent / "fixed").touch()
    page.driver.back()
    page.click(".problem button", "Retry all")
    page.click("dialog button", "Retry 4 tasks")
    page.find(".tile", "Succeeded\n4")


def test_a_run_of_another_cell_is_shown_and_rerun(page, cells):
    cells[0].dtss("schedule", "add", "s", "--cron", "30 2 * * *", "--begin", FUTURE, "-f", "-",
                  input="queue: far\ntasks: {a: test -e fixed, b: {after: a, run: 'true'}}")
    cells[0].api("POST", "schedules/s/fire")
    page.open(cells[0], "#/schedules/s")
    page.find(".run-grid a[aria-label^=b][aria-label*=Skipped]")
    (cells[0].dir / "fixed").touch()
    page.click(".whole-run a")
    page.click("button", "Rerun the failed tasks")
    page.click("dialog button", "Rerun")
    assert int(page.find(".graph-node[title=b]", "Succeeded").get_attribute("data-node")) > FIRST_OF_CELL_1


def test_cells_queues_and_workers_are_shown(page, cells):
    cells[1].wait_state(cells[0].submit(queue="far"), "succeeded")
    page.open(cells[0])
    assert "Up" in page.find("table[aria-label=Cells] tr", "Cell 1").text
    page.check_accessibility()
    page.open(cells[0], "#/queues")
    assert "In cell 1" in page.find("table[aria-label=Queues] tr", "far").text
    page.open(cells[0], "#/what-if")
    page.type("[name=cell]", "1")
    page.click("button", "Replay")
    page.find("main", "Replayed 1 task")
    page.open(cells[0], "#/workers")
    page.find("table[aria-label=Workers] tr", "Cell 0")
    page.click("a[href='#/workers/a?cell=1']")
    page.find("h2", "Details")
    page.click("button", "Cordon")
    page.click("dialog button", "Cordon")
    page.find(".badge", "Cordoned")
    assert [worker["cordoned"] for worker in cells[0].api("GET", "workers")["workers"]] == [False, True]


def test_the_charts_add_up_all_cells_and_name_a_missing_one(page, cells):
    for queue in "default", "far", "far":
        cells[0].wait_state(cells[0].submit(queue=queue), "succeeded")
    page.allow("status of 503")
    page.open(cells[0])
    page.find("h2", "Activity in all cells")
    page.find(".legend", "3 succeeded")
    cells[1].scheduler.kill()
    page.find("h2", "Activity without cell 1")
    page.find(".legend", "1 succeeded")
    cells[1].scheduler.start()
    page.find("h2", "Activity in all cells")


def test_a_missing_cell_is_named_until_it_is_back(page, cells):
    near, far = (cell.submit(hold=True) for cell in cells)
    page.allow("status of 503")
    page.open(cells[0], "#/tasks")
    page.wait(lambda: listed(page) == [far, near])
    cells[1].scheduler.kill()
    page.find("#banner", "Cannot reach cell 1.")
    page.wait(lambda: listed(page) == [near])
    page.click("thead input")
    page.click("button", "Select all matches")
    page.click(".selection button", "Cancel")
    page.find("dialog", "leaves out the unreachable cell 1")
    page.click("dialog button", "Cancel 1 task")
    page.find(".toast", "leaves out the unreachable cell 1")
    page.open(cells[0], f"#/tasks/{far}")
    page.find("main", "cell 1")
    page.open(cells[0], "#/")
    page.find("table[aria-label=Cells] tr", "Unreachable")
    assert page.text("#banner").startswith("Cannot reach cell 1.")
    page.check_accessibility()
    page.open(cells[0], "#/tasks")
    cells[1].scheduler.start()
    page.gone("#banner", "Cannot reach")
    assert listed(page) == [far, near]
