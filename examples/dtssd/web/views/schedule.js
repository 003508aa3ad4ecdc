// SPDX-License-Identifier: MIT
// One schedule: a grid of its recent runs by task, its next runs and its definition.
import { act } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { ago, at, clock, duration, fullTime, millis, number, plural } from "../core/format.js";
import { icon } from "../core/icons.js";
import { commandText, href } from "../core/links.js";
import { can } from "../core/session.js";
import { STATES, TONES, capitalize } from "../core/states.js";
import { button, card, facts, notice, pageHeader } from "../core/widgets.js";
import { countStates, countsText, groupBy, overallState, stateMark } from "./parts.js";
import { backfill } from "./schedule_backfill.js";
import {
  fireButton,
  loadRuns,
  pauseButton,
  pausedBadge,
  runLink,
  runMark,
  schedulePath,
  signalText,
  skipReason,
} from "./schedule_parts.js";
import { hasFailed, nodeName, statusText } from "./workflow_node.js";

/** @typedef {import("./schedule_parts.js").Schedule} Schedule */
/** @typedef {import("./schedule_parts.js").Run} Run */

const RUNS_SHOWN = 20;
const NEXT_SHOWN = 5;
const TIME_LIMIT = "2201"; // The API accepts no time from this year on.
const OVERLAP = new Map([
  ["skip", "Skip the new run"],
  ["allow", "Run both"],
  ["queue_one", "Wait for the earlier run"],
  ["cancel_old", "Cancel the earlier run"],
]);
const MISSED = new Map([
  ["run_once", "Run the most recent one"],
  ["skip", "Skip them"],
  ["run_all", "Run them in order"],
]);
const day = new Intl.DateTimeFormat("en", { month: "short", day: "numeric" });
const minute = new Intl.DateTimeFormat("en", { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });

/**
 * The grid is one stop for the Tab key, and the arrow keys move within it.
 * @param {KeyboardEvent} event
 */
function moveInGrid(event) {
  const step = new Map([
    ["ArrowLeft", [0, -1]],
    ["ArrowRight", [0, 1]],
    ["ArrowUp", [-1, 0]],
    ["ArrowDown", [1, 0]],
  ]).get(event.key);
  const cell = /** @type {Element} */ (event.target).closest("td");
  if (!step || !cell || event.altKey) return;
  event.preventDefault();
  const { rows } = /** @type {HTMLTableElement} */ (event.currentTarget);
  let [row, column] = [/** @type {HTMLTableRowElement} */ (cell.parentNode).rowIndex, cell.cellIndex];
  while (rows[(row += step[0])] && rows[row].cells[(column += step[1])]) {
    const link = rows[row].cells[column].querySelector("a");
    if (link) {
      link.focus();
      return;
    }
  }
}

/** @param {Run} run @param {Run["tasks"] | undefined} tasks The run's tasks of one name. */
function gridCell(run, tasks) {
  if (!tasks) return h("td", { key: run.group || run.slot }, h("span.visually-hidden", null, "Not in this run"));
  const counts = countStates(tasks);
  const label = `${nodeName(tasks[0])}, run of ${clock(run.slot)}: ${tasks.length === 1 ? statusText(tasks[0]) : countsText(counts)}`;
  return h(
    "td",
    { key: run.group || run.slot },
    stateMark(
      tasks.length === 1 ? tasks[0].state : overallState(counts),
      runLink({ slot: run.slot, tasks }),
      label,
      -1,
    ),
  );
}

/**
 * The date is visible only where it changes.
 * @param {Run} run @param {Run | undefined} previous
 */
function gridHeading({ group, slot }, previous) {
  const date = day.format(millis(slot));
  const repeated = previous && day.format(millis(previous.slot)) === date;
  return h(
    "th",
    { key: group || slot, scope: "col", title: fullTime(slot) },
    h("div", { class: repeated && "visually-hidden" }, date),
    minute.format(millis(slot)),
  );
}

/** @param {Schedule} schedule @param {Run[]} runs */
function grid(schedule, runs) {
  const byName = runs.map((run) => groupBy(run.tasks, (task) => task.name || ""));
  const stored = new Set(byName.flatMap((tasks) => [...tasks.keys()]));
  // The rows follow the definition, which a retry does not reorder.
  const names = new Set([
    ...(schedule.tasks || []).map((task) => task.name).filter((name) => stored.has(name)),
    ...stored,
  ]);
  const isWorkflow = runs.some((run) => run.group);
  return h(
    "div.grid-scroll",
    null,
    h(
      "table.run-grid",
      { "aria-label": "Recent runs by task. The arrow keys move between the cells.", onkeydown: moveInGrid },
      h(
        "thead",
        null,
        h(
          "tr",
          null,
          h("th", { scope: "col" }, "Task"),
          runs.map((run, i) => gridHeading(run, runs[i - 1])),
          h("td"),
        ),
      ),
      h(
        "tbody",
        null,
        h(
          "tr.whole-run",
          { class: isWorkflow && "summary" },
          h("th", { scope: "row" }, isWorkflow ? "Whole run" : h("bdi", null, schedule.task.name || schedule.name)),
          runs.map((run, i) => h("td", { key: run.group || run.slot }, runMark(run, i === 0 ? 0 : -1))),
          h("td"),
        ),
        isWorkflow &&
          [...names].map((name) =>
            h(
              "tr",
              { key: name },
              h("th", { scope: "row", title: name }, h("bdi", null, name || schedule.name)),
              runs.map((run, i) => gridCell(run, byName[i].get(name))),
              h("td"),
            ),
          ),
      ),
    ),
  );
}

/** @param {Run[]} runs */
function legend(runs) {
  const counts = countStates(runs.flatMap((run) => run.tasks));
  return h(
    "div.card-footer.legend",
    null,
    STATES.filter((state) => counts[state]).map((state) =>
      h("span", { class: `tone-${TONES[state]}` }, h("span.toned", null, icon(state)), ` ${capitalize(state)}`),
    ),
  );
}

/** @param {Schedule} schedule @param {Run[]} runs */
function recentRuns(schedule, runs) {
  const all = h("a", { href: href.tasks({ label: `schedule=${schedule.name}` }) }, "All tasks of this schedule");
  const empty =
    schedule.runs > 0
      ? "Its runs have been removed from the history."
      : `This schedule has not run yet.${can("submit") ? " Choose “Run now” to test it." : ""}`;
  return card(
    "Recent runs",
    { flush: true, actions: runs.length > 0 && all },
    runs.length > 0 ? [grid(schedule, runs), legend(runs)] : h("p.card-note", null, empty),
  );
}

/** @param {Run[]} runs */
function lastFailure([run]) {
  const failed = run ? run.tasks.filter(hasFailed) : [];
  return (
    failed.length > 0 &&
    notice(
      "bad",
      "In the latest run, ",
      h("strong", null, h("bdi", null, nodeName(failed[0]))),
      failed.length > 1 && ` and ${plural(failed.length - 1, "other task")}`,
      " failed. ",
      h("a", { href: runLink(run) }, "See why"),
    )
  );
}

/** @param {Schedule} schedule @param {string[]} times */
function nextRuns(schedule, times) {
  const note = schedule.paused
    ? "The schedule is paused. Its runs are skipped until it is resumed."
    : schedule.signal
      ? `${signalText(schedule.signal)}.`
      : times.length === 0 && "No further run is scheduled.";
  return card(
    "Next runs",
    { flush: true },
    times.length > 0 &&
      h(
        "ol.next-runs",
        null,
        times.map((time) =>
          h("li", { key: time }, h("time", { datetime: time }, fullTime(time)), h("span.muted", null, ago(time))),
        ),
      ),
    note && h("p.card-note", null, note),
  );
}

/** @param {Schedule} schedule */
function definition(schedule) {
  const { task, tasks, cron, skips } = schedule;
  return card(
    "Definition",
    null,
    facts([
      ["Cron", cron && [h("span.mono", null, cron), ` in ${schedule.tz || "UTC"}`]],
      ["Signal", schedule.signal],
      [
        "Submits",
        tasks ? `A workflow of ${plural(tasks.length, "task")}` : h("span.mono", null, commandText(task) || task.name),
      ],
      ["On workers", schedule.each && `Each one with the tag ${schedule.each}`],
      ["Except", schedule.except],
      ["Begins", schedule.begin && at(schedule.begin)],
      ["Ends", schedule.end && at(schedule.end)],
      ["Delay", schedule.splay_ms ? `Up to ${duration(schedule.splay_ms)}` : null],
      ["On overlap", OVERLAP.get(schedule.overlap)],
      ["Missed runs", cron && MISSED.get(schedule.missed)],
      ["Runs", `${number(schedule.runs)}${skips > 0 ? `, and ${number(skips)} skipped` : ""}`],
      ["Last skipped", schedule.skipped && [at(schedule.skipped), `, because ${skipReason(schedule)}`]],
    ]),
  );
}

/**
 * Returns the next runs, and the cron expression in words.
 * @param {import("../core/page.js").Page} page @param {Schedule} schedule
 */
async function loadTimes(page, { name, next = "", paused, end }) {
  const from = next < TIME_LIMIT ? next : "";
  /** @type {{description?: string, times: string[]}} */
  const { description, times } = await page.get(`${schedulePath(name)}/times`, { from, limit: NEXT_SHOWN });
  const coming = paused || !next ? [] : from ? times : [next];
  return { description, times: coming.filter((time) => !end || millis(time) < millis(end)) };
}

/** @param {import("../core/page.js").Page} page */
export default function scheduleView(page) {
  const [name] = page.params;
  page.setTitle(name);
  page.live({
    roundMs: 2000,
    async load() {
      /** @type {[Schedule, Run[]]} */
      const [schedule, runs] = await Promise.all([page.get(schedulePath(name)), loadRuns(page, name, RUNS_SHOWN)]);
      return { schedule, runs, ...(await loadTimes(page, schedule)) };
    },
    render: ({ schedule, runs, description, times }) => [
      pageHeader(name, {
        parent: ["Schedules", "#/schedules"],
        badge: pausedBadge(schedule),
        subtitle: description
          ? `${capitalize(description)} (${schedule.tz || "UTC"})`
          : schedule.signal && signalText(schedule.signal),
        actions: can("submit") && [
          pauseButton(schedule),
          schedule.cron && button("Backfill…", () => act(() => backfill(schedule))),
          fireButton(schedule, "primary"),
        ],
      }),
      lastFailure(runs),
      recentRuns(schedule, runs),
      h("div.columns", null, nextRuns(schedule, times), definition(schedule)),
    ],
  });
}
