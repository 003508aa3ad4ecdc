// SPDX-License-Identifier: MIT
// The runs of a schedule as a grid by task, with its date filter and its pages.
import { h } from "../core/dom.js";
import { clock, formats, fromWallClock, fullTime, millis, runTime } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { can } from "../core/session.js";
import { look } from "../core/states.js";
import { card } from "../core/widgets.js";
import { countStates, countsText, groupBy, overallState, stateMark } from "./parts.js";
import { gapMark, gapsCard, gapsIn } from "./schedule_gaps.js";
import { runLink, runMark } from "./schedule_parts.js";
import { nodeName, statusText } from "./workflow_node.js";
import { rangeButton } from "./workflow_rerun.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("./schedule_parts.js").Schedule} Schedule */
/** @typedef {import("./schedule_gaps.js").Gap} Gap */
/** @typedef {import("./schedule_parts.js").Run & {gap?: Gap}} Run A column of the grid: a run, or skipped times. */

const RUNS_SHOWN = 20;
const DAYS = { min: "1970-01-02", max: "2199-12-30" };
const DAY_MS = 86400000;

/**
 * The period of the date filter, as values of datetime-local inputs. The filter includes its last day.
 * @param {Record<string, string>} query
 */
function periodOf(query) {
  /** @param {string} name @param {number} days */
  const midnight = (name, days) => {
    if (!query[name]) return "";
    if (!/^\d{4}-\d\d-\d\d$/.test(query[name]) || Number.isNaN(Date.parse(query[name])))
      throw new Error(`“${name}” in the address must be a date such as 2026-12-25.`);
    return new Date(Date.parse(query[name]) + days * DAY_MS).toISOString().slice(0, 16);
  };
  return { from: midnight("from", 0), to: midnight("to", 1) };
}

/**
 * The parameters of GET /runs for the page of the grid that the address names.
 * @param {Page} page
 */
export function gridQuery({ query }) {
  const [from, to] = Object.values(periodOf(query)).map((time) => time && new Date(fromWallClock(time)).toISOString());
  return { from, to, after: query.after, limit: RUNS_SHOWN, tasks: 1 };
}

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
  const key = run.group || run.slot;
  if (run.record && run.tasks.length === 0) {
    const title = run.record.removed ? "Removed" : "Too many tasks for this page; open the run";
    return h("td.muted", { key, title }, run.record.removed ? "·" : "?", h("span.visually-hidden", null, title));
  }
  if (!tasks) return h("td", { key }, h("span.visually-hidden", null, "Not in this run"));
  const counts = countStates(tasks);
  const [shown, text] =
    tasks.length === 1 ? [tasks[0], statusText(tasks[0])] : [{ state: overallState(counts) }, countsText(counts)];
  const label = `${nodeName(tasks[0])}, run of ${clock(run.slot)}: ${text}`;
  return h("td", { key }, stateMark(shown, runLink({ slot: run.slot, tasks }), label, -1));
}

/**
 * The date is visible only where it changes.
 * @param {Run} run @param {Run | undefined} previous
 */
function gridHeading({ group, slot }, previous) {
  const date = formats.day.format(millis(slot));
  const repeated = previous && formats.day.format(millis(previous.slot)) === date;
  return h(
    "th",
    { key: group || slot, scope: "col", title: fullTime(slot) },
    h("div", { class: repeated && "visually-hidden" }, date),
    formats.minute.format(millis(slot)),
  );
}

/**
 * How long the latest try has taken, or -1 if it has not started.
 * @param {Run} run
 */
function durationOf({ record, tasks }) {
  if (record) return record.started ? millis(record.finished || Date.now()) - millis(record.started) : -1;
  const started = tasks.filter((task) => task.started_ms);
  const end = Math.max(...started.map((task) => task.finished_ms || Date.now()));
  return started.length > 0 ? end - Math.min(...started.map((task) => task.started_ms || 0)) : -1;
}

/** @param {Run[]} runs */
function durationRow(runs) {
  const times = runs.map(durationOf);
  const longest = Math.max(1, ...times);
  const bar = (/** @type {Run} */ { record, tasks }, /** @type {number} */ ms) => [
    h("div.duration-bar", {
      class: `tone-${look(record || { state: overallState(countStates(tasks)) }).tone}`,
      style: { "--share": ms / longest },
    }),
    runTime(ms),
  ];
  return h(
    "tr.durations",
    null,
    h("th", { scope: "row" }, "Duration"),
    runs.map((run, i) => h("td", { key: run.group || run.slot }, times[i] >= 0 && bar(run, times[i]))),
    h("td"),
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
  const latest = runs.find((run) => !run.gap);
  return h(
    "div.grid-scroll",
    null,
    h(
      "table.run-grid",
      { "aria-label": "Runs by task. The arrow keys move between the cells.", onkeydown: moveInGrid },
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
        durationRow(runs),
        h(
          "tr.whole-run",
          { class: isWorkflow && "summary" },
          h("th", { scope: "row" }, isWorkflow ? "Whole run" : h("bdi", null, schedule.task.name || schedule.name)),
          runs.map((run) =>
            h(
              "td",
              { key: run.group || run.slot },
              run.gap ? gapMark(schedule, run.gap) : runMark(run, run === latest ? 0 : -1),
            ),
          ),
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

/**
 * Adds a column for each gap between the runs of this page.
 * @param {Run[]} runs @param {Gap[]} gaps @param {boolean} isFirstPage @param {boolean} isLastPage @returns {Run[]}
 */
function withGaps(runs, gaps, isFirstPage, isLastPage) {
  const [newest, oldest] = [millis(runs[0].slot), millis(runs[runs.length - 1].slot)];
  const columns = gaps
    .filter(({ last }) => (isFirstPage || millis(last) <= newest) && (isLastPage || millis(last) >= oldest))
    .map((gap) => ({ slot: new Date(millis(gap.last)).toISOString(), tasks: [], gap }));
  return [...runs, ...columns].sort((a, b) => millis(b.slot) - millis(a.slot));
}

/** @param {Run[]} runs */
function legend(runs) {
  const looks = runs.flatMap(({ record, tasks }) => [...(record ? [record] : []), ...tasks]).map(look);
  return h(
    "div.legend",
    null,
    [...groupBy(looks, ({ text }) => text).values()]
      .sort(([a], [b]) => a.text.localeCompare(b.text))
      .map(([shown]) => h(`span.tone-${shown.tone}`, null, h("span.toned", null, icon(shown.icon)), ` ${shown.text}`)),
  );
}

/** @param {Page} page @param {string} label @param {string} name */
function dateFilter(page, label, name) {
  /** @param {Event} event */
  const onchange = (event) => {
    const input = /** @type {HTMLInputElement} */ (event.target);
    if (input.checkValidity()) page.setQuery({ [name]: input.value, after: "" });
  };
  return h(
    "label.row.hint",
    { key: name },
    label,
    h("input", { type: "date", name, ...DAYS, value: page.query[name], onchange }),
  );
}

/** @param {Page} page @param {Schedule} schedule @param {string} [next] */
function emptyText({ query }, schedule, next) {
  if (next) return "No run was found on this page. Go on to the older ones.";
  if (query.from || query.to || query.after) return "No run is scheduled in this period.";
  if (schedule.runs > 0) return "Its runs have been removed from the history.";
  return `This schedule has not run yet.${can("submit") ? " Choose “Run now” to test it." : ""}`;
}

/** @param {Page} page @param {Schedule} schedule @param {{runs: Run[], recorded: boolean, next?: string}} found */
export function runsCard(page, schedule, { runs, recorded, next }) {
  const { after } = page.query;
  const actions = [
    recorded && [dateFilter(page, "From", "from"), dateFilter(page, "To", "to")],
    recorded && can("submit") && runs.length > 0 && rangeButton(schedule, () => periodOf(page.query)),
    runs.length > 0 &&
      h("a", { href: href.tasks({ label: `schedule=${schedule.name}` }) }, "All tasks of this schedule"),
  ];
  const gaps = gapsIn(schedule, recorded ? gridQuery(page) : {});
  const shown = card(
    "Runs",
    { flush: true, actions },
    runs.length > 0
      ? grid(schedule, withGaps(runs, gaps, !after, runs.length < RUNS_SHOWN && !next))
      : h("p.card-note", null, emptyText(page, schedule, next)),
    (runs.length > 0 || after || next) &&
      h(
        "div.card-footer",
        null,
        legend(runs),
        h(
          "div.actions",
          null,
          after && h("a.button.small", { key: "latest", href: page.href({ after: "" }) }, "Latest"),
          next && h("a.button.small", { key: "older", href: page.href({ after: next }) }, "Older"),
        ),
      ),
  );
  return [shown, gapsCard(schedule, gaps)];
}
