// SPDX-License-Identifier: MIT
// The list of schedules, with their next and their recent runs.
import { copyable } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { ago, at, none, number } from "../core/format.js";
import { commandText, href } from "../core/links.js";
import { can } from "../core/session.js";
import { isFinished } from "../core/states.js";
import { card, emptyState, notice, pageHeader, table } from "../core/widgets.js";
import { listAll, nameFilter, nameLink, rowDetails, twoLines } from "./parts.js";
import { hasEnded } from "./run_model.js";
import { fireButton, loadRuns, pauseButton, pausedBadge, runMark, signalText } from "./schedule_parts.js";

/** @typedef {import("./schedule_parts.js").Schedule} Schedule */
/**
 * @typedef {{count: number, runs: import("./schedule_parts.js").Run[]}} History `count` is the schedule's number of
 * runs at the time.
 */

const RUNS_SHOWN = 8;

/**
 * A retry changes a finished run without changing the schedule, so even a finished history is read again.
 * @param {History} history @param {Schedule} schedule @param {number} ageMs
 */
function isStale({ count, runs }, schedule, ageMs) {
  const unfinished = runs.some(({ record, tasks }) =>
    record ? !hasEnded(record) : tasks.some((task) => !isFinished(task.state)),
  );
  return count !== schedule.runs || ageMs > (unfinished ? 2000 : 30000);
}

/** @param {(name: string) => History | null} historyOf @returns {import("../core/widgets.js").Column<Schedule>[]} */
function columns(historyOf) {
  /** @param {Schedule} schedule */
  const recent = ({ name }) => {
    const history = historyOf(name);
    return h(
      "div.run-marks",
      null,
      history &&
        (history.runs.length === 0
          ? h("span.muted", null, "None")
          : history.runs.map((run, i) => runMark(run, i === 0 ? 0 : -1))),
    );
  };
  const actions = {
    title: h("span.visually-hidden", null, "Actions"),
    class: "wide",
    cell: (/** @type {Schedule} */ schedule) =>
      h("div.row-actions", null, pauseButton(schedule, "small"), fireButton(schedule, "small")),
  };
  return [
    {
      title: "Schedule",
      class: "grow half",
      cell: ({ name, task, tasks }) =>
        twoLines(
          nameLink(href.schedule(name), name),
          tasks
            ? `Workflow: ${tasks
                .slice(0, 20)
                .map((one) => one.name)
                .join(", ")}`
            : commandText(task) || task.name,
        ),
    },
    {
      title: "When",
      class: "grow third widest",
      cell: ({ cron, signal, tz }) =>
        cron
          ? twoLines(h("span.mono", null, cron), signal ? signalText(signal) : tz || "UTC")
          : signalText(signal || ""),
    },
    {
      title: "Next run",
      cell: (schedule) =>
        pausedBadge(schedule) ||
        (schedule.next ? twoLines(ago(schedule.next), h("span.wide", null, at(schedule.next))) : none()),
    },
    { title: h("span", null, "Runs", h("span.wide", null, ", newest first")), cell: recent },
    ...(can("submit") ? [actions] : []),
  ];
}

function noSchedules() {
  const about = "A schedule submits a task or a workflow at recurring times.";
  return h(
    "section.card",
    null,
    can("submit")
      ? emptyState(
          "No schedules yet",
          `${about} This example runs every night at 02:30.`,
          copyable("dtss schedule add nightly --cron '30 2 * * *' -- date"),
        )
      : emptyState("No schedules yet", `${about} It appears here when someone adds it to a queue that you may read.`),
  );
}

/** @param {import("../core/page.js").Page} page */
export default function schedules(page) {
  /** @type {Schedule[]} */
  let latest = [];
  const filter = nameFilter("schedules", 25, () => view.redraw());
  /** @type {(name: string) => Promise<History>} */
  const loadHistory = async (name) => {
    const schedule = latest.find((other) => other.name === name);
    if (!schedule || schedule.runs === 0) return { count: 0, runs: [] };
    return { count: schedule.runs, runs: (await loadRuns(page, schedule, { limit: RUNS_SHOWN })).runs };
  };
  const histories = rowDetails(loadHistory, isStale, () => view.redraw());
  /** @type {{redraw: () => void}} */
  const view = page.live({
    idleMs: 5000,
    load: () => listAll(page, "schedules"),
    render: ({ items, complete }) => [
      pageHeader("Schedules"),
      !complete && notice("warn", `Only the first ${number(items.length)} schedules are listed.`),
      items.length === 0
        ? noSchedules()
        : card(
            "All schedules",
            { flush: true, actions: filter.box() },
            table({
              label: "Schedules",
              rows: filter.visible(items),
              key: (schedule) => schedule.name,
              columns: columns(histories.get),
            }),
            filter.footer(items),
          ),
    ],
    after({ items }) {
      latest = items;
      histories.fill(filter.visible(latest));
    },
  });
}
