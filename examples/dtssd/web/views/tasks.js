// SPDX-License-Identifier: MIT
// The task list, with search, filters and actions on many tasks.
import { queryString } from "../core/api.js";
import { copyable } from "../core/dialog.js";
import { byId, h, isSelected } from "../core/dom.js";
import { ago, at, elapsed, fullTime, none, number, plural } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href, taskLink } from "../core/links.js";
import { can } from "../core/session.js";
import { FAILURES, isFinished, markOf, outcome, stateBadge } from "../core/states.js";
import { button, emptyState, pageHeader, table } from "../core/widgets.js";
import { OPERATIONS, allows, applyToMany } from "./task_actions.js";
import { describeFilter, filterBar } from "./task_filters.js";
import { checksOf, itemOf } from "./task_flow.js";
import { TaskList } from "./task_list.js";
import {
  endOf, exceptionOf, isSuspended, lastAttempt, progress, progressText, slotOf, splitDetail,
} from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {import("../core/page.js").Page} Page */

const SAME_AS_STATE = ["", "succeeded", "cancel", "held", "starting", "running"];

/**
 * A short reason for the task's state. The task page has the full explanation.
 * @param {Task} task
 */
function reason(task) {
  const { remark, lastLine } = splitDetail(lastAttempt(task));
  if (task.retried_by) return `Retried as #${task.retried_by}`;
  if (markOf(task)) return markOf(task);
  if (task.culprit) return `Skipped because of #${task.culprit}`;
  if (task.indices && task.indices.begun) return progress(task.indices);
  if (exceptionOf(task))
    return [task.state === "delayed" && ["Next attempt ", ago(task.due_at), " · "], exceptionOf(task)];
  if (FAILURES.includes(task.state)) return [outcome(task), lastLine || remark].filter(Boolean).join(": ");
  if (isSuspended(task)) return [outcome(task), task.due_at && [" until ", at(task.due_at)]];
  if (task.progress) return progressText(task.progress);
  if (task.reason === "not_yet")
    return [`Checked ${plural(checksOf(task), "time")}; next check `, ago(task.due_at), lastLine && `: ${lastLine}`];
  if (task.state === "delayed") {
    const last = lastAttempt(task);
    return [last ? `${outcome(last)}; next attempt ` : "Starts ", ago(task.due_at)];
  }
  if (task.state === "blocked") return blockedReason(task);
  return SAME_AS_STATE.includes(task.reason || "") ? "" : outcome(task);
}

/** @param {Task} task */
function blockedReason(task) {
  if (task.after_run) return `Waits for a run of ${task.after_run}`;
  if (task.after && task.after.length > 0)
    return `Depends on ${task.after.length > 3 ? plural(task.after.length, "task") : `#${task.after.join(", #")}`}`;
  if (task.awaits) return `Waits for signal ${task.awaits}`;
  return task.after_group ? `Waits for workflow ${task.after_group}` : "";
}

/** @param {Task} task */
function taskCell(task) {
  const [item, why] = [itemOf(task), reason(task)];
  const note = item ? [h("bdi", null, item.slice(0, 200)), why && " · ", why] : why;
  const args = task.args_preview && h("code.arguments", { title: task.args_preview }, task.args_preview);
  return h("div.task-cell", null, taskLink(task), args, note && h("span.reason", { title: task.error_message }, note));
}

/** @param {Task} task */
function runCell(task) {
  const { group } = task.labels || {};
  const title = slotOf(task) ? `${group}, scheduled for ${fullTime(slotOf(task))}` : group;
  return group ? h("a", { href: href.workflow(group), title }, h("bdi", null, group)) : none();
}

/** @type {import("../core/widgets.js").Column<Task>[]} */
const COLUMNS = [
  { title: "State", class: "state", cell: (task) => stateBadge(task) },
  { title: "Task", class: "grow", cell: taskCell },
  { title: "Run", class: "wide short run", cell: runCell },
  { title: "Queue", class: "wide short", cell: (task) => task.queue },
  { title: "Worker", class: "widest short", cell: (task) => task.worker || none() },
  { title: "Duration", class: "wide num", cell: (task) => elapsed(task.started_at, endOf(task)) },
  { title: "Submitted", class: "wide num muted", cell: (task) => ago(task.created_at) },
];

/** The selected tasks and the bar with their actions. */
class Selection {
  /** @param {Page} page @param {() => void} redraw */
  constructor(page, redraw) {
    this.page = page;
    this.redraw = redraw;
    /** @type {Set<number>} */
    this.ids = new Set();
    /** Whether all matches are selected, including those on other pages. */
    this.everything = false;
    /** The progress of a running action. */
    this.status = "";
    this.anchor = 0;
    this.counting = new AbortController();
    page.signal.addEventListener("abort", () => this.counting.abort());
  }

  /** @param {Task[]} tasks @param {boolean} selected */
  set(tasks, selected) {
    tasks.forEach((task) => (selected ? this.ids.add(task.id) : this.ids.delete(task.id)));
    this.everything = false;
    this.counting.abort();
    this.redraw();
  }

  clear() {
    if (this.page.root.querySelector(".selection:focus-within")) byId("main").focus({ preventScroll: true });
    this.ids.clear();
    this.set([], false);
  }

  /**
   * With the shift key, a click selects a range.
   * @param {Task[]} rows @returns {import("../core/widgets.js").Column<Task>}
   */
  column(rows) {
    const count = rows.filter((task) => this.ids.has(task.id)).length;
    /** @param {Task} task @param {MouseEvent} event */
    const toggle = (task, event) => {
      const here = rows.indexOf(task);
      const anchor = event.shiftKey ? rows.findIndex((row) => row.id === this.anchor) : -1;
      const ends = [here, anchor < 0 ? here : anchor];
      this.anchor = task.id;
      this.set(rows.slice(Math.min(...ends), Math.max(...ends) + 1), !this.ids.has(task.id));
    };
    return {
      class: "select",
      title: h(
        "label",
        null,
        h("input", {
          type: "checkbox",
          checked: count === rows.length,
          indeterminate: count > 0 && count < rows.length,
          onclick: () => this.set(rows, count < rows.length),
        }),
        h("span.visually-hidden", null, "Select all tasks on this page"),
      ),
      cell: (task) =>
        h(
          "label",
          null,
          h("input", {
            type: "checkbox",
            "aria-label": `Select task ${task.id}`,
            checked: this.ids.has(task.id),
            onclick: (/** @type {MouseEvent} */ event) => toggle(task, event),
          }),
        ),
    };
  }

  /**
   * The parameters of a bulk request, or null if the operation fits none of the tasks.
   * @param {string} name @param {TaskList} list
   */
  query(name, { rows, filters, withBackoff }) {
    const { states } = OPERATIONS[name];
    if (!this.everything) {
      const ids = rows.filter((task) => this.ids.has(task.id) && allows(name, task)).map((task) => task.id);
      return ids.length > 0 ? { ids: ids.join() } : null;
    }
    const state = (filters.state || "")
      .split(",")
      .filter((given) => states.includes(given))
      .join();
    if (filters.state && !state) return null;
    if (isFinished(states[0])) return { ...filters, state, all: "yes" };
    // The operations on unfinished tasks take neither these filters nor `indices`.
    if ((filters.since && !withBackoff) || filters.until || filters.retried === "yes") return null;
    return { ...filters, state, all: "yes", since: "", retried: "", indices: "" };
  }

  /**
   * Tells the reader which tasks were counted.
   * @param {string} name @param {number} found
   */
  scope(name, found) {
    const { query } = this.page;
    if (!this.everything) {
      const others = this.ids.size - found;
      const note = others > 0 ? ` The state of ${number(others)} does not allow this.` : "";
      return `You selected ${plural(this.ids.size, "task")}.${note}`;
    }
    const filters = Object.keys(query)
      .filter((key) => query[key] && key !== "after")
      .map((key) => describeFilter(key, query[key]));
    const which =
      name === "retry" && !query.state && !query.ids
        ? "failed, expired and quarantined tasks"
        : `tasks that can be ${OPERATIONS[name].past.toLowerCase()}`;
    return `You selected all matching ${which}, including those on other pages. ${filters.join("; ") || "No filter is set"}.`;
  }

  /** @param {string} name @param {import("../core/api.js").Query} query */
  async apply(name, query) {
    if (this.status) return;
    this.counting = new AbortController();
    const report = (/** @type {string} */ status) => {
      this.status = status;
      this.redraw();
    };
    if (
      await applyToMany(name, query, {
        scope: (found) => this.scope(name, found),
        report,
        signal: this.counting.signal,
      })
    )
      this.clear();
  }

  /** @param {TaskList} list */
  bar(list) {
    const selectEverything = () => {
      this.set(list.rows, true);
      this.everything = true;
      this.redraw();
    };
    return (
      this.ids.size > 0 &&
      h(
        "section.selection",
        { "aria-label": "Selection" },
        h(
          "div.row",
          null,
          button("", () => this.clear(), { icon: "close", kind: "quiet small", label: "Clear the selection" }),
          h(
            "strong",
            { role: "status" },
            this.status || (this.everything ? "All matches selected" : `${number(this.ids.size)} selected`),
          ),
          h(
            "button.button.quiet.small.link",
            { type: "button", onclick: this.everything ? () => this.set([], true) : selectEverything },
            this.everything ? "Only this page" : "Select all matches",
          ),
        ),
        h(
          "div.actions",
          null,
          Object.entries(OPERATIONS).map(([name, operation]) => {
            const query = this.query(name, list);
            return (
              query &&
              button(operation.label, () => this.apply(name, query), {
                icon: operation.icon,
                kind: operation.danger ? "danger" : "",
              })
            );
          }),
        ),
      )
    );
  }
}

/** @param {Page} page @param {TaskList} list */
function nothing(page, list) {
  const { search } = page.query;
  const clear = h("a.button", { href: href.tasks() }, "Show all tasks");
  if (list.problem) return emptyState("These filters are not valid", list.problem, clear);
  if (!list.complete) return h("p.loading", null, "Searching…");
  if (search) {
    const id = /^#?(\d+)$/.exec(search.trim());
    return emptyState(
      "No tasks match",
      `No task with these filters has “${search}” in its name.`,
      id && h("a.button.primary", { href: href.task(Number(id[1])) }, `Open task ${id[1]}`),
      (list.schedules || []).map((name) =>
        h("a.button.primary", { href: href.schedule(name) }, `Open the schedule ${name}`),
      ),
      h("a.button", { href: `#/workflows${queryString({ search })}` }, "Search the workflows"),
      h("a.button", { href: page.href({ search: "", key: search }) }, "Search by key"),
      clear,
    );
  }
  if (Object.values(page.query).some(Boolean))
    return emptyState("No tasks match", "Change or remove a filter. New matches appear here by themselves.", clear);
  if (!can("submit"))
    return emptyState("No tasks yet", "Tasks appear here as soon as they are submitted to a queue that you may read.");
  return emptyState(
    "No tasks yet",
    "Submit a command with the button above, or from a terminal:",
    copyable("dtss submit -- echo hello"),
  );
}

/** @param {Page} page @param {TaskList} list @param {boolean} pinned */
function footer(page, list, pinned) {
  let note = "";
  if (!list.complete) note = "Searching for more…";
  else if (pinned) note = "New tasks are hidden while you work with this list.";
  const hidden = list.filters.retried === "no" ? "Retried tasks are hidden. " : "";
  return h(
    "div.list-footer",
    null,
    h("span.muted", null, `${plural(list.rows.length, "task")}, newest first. ${hidden}${note}`),
    h(
      "div.actions",
      null,
      page.query.after &&
        h(
          "a.button.small",
          { key: "newest", href: page.href({ after: "" }), onclick: () => window.scrollTo(0, 0) },
          "Newest",
        ),
      list.next &&
        h(
          "a.button.small",
          { key: "older", href: page.href({ after: list.next }), onclick: () => window.scrollTo(0, 0) },
          "Older",
          icon("right"),
        ),
    ),
  );
}

/** @param {Page} page */
export default function tasks(page) {
  let list = new TaskList(page);
  const redraw = () => view.redraw();
  const selection = new Selection(page, redraw);
  const toolbar = filterBar(page, redraw);
  const pinned = () => {
    const body = page.root.querySelector("tbody");
    return (
      selection.ids.size > 0 || (body !== null && (isSelected(body) || body.querySelector(":focus-visible") !== null))
    );
  };
  page.events.addEventListener("query", () => {
    list = new TaskList(page);
    selection.clear();
  });
  page.root.addEventListener("keydown", (event) => event.key === "Escape" && selection.clear());

  /** @param {TaskList} shown */
  const render = (shown) => [
    pageHeader("Tasks", {
      actions: can("submit") && h("a.button.primary", { href: "#/submit" }, icon("plus"), "Submit a task"),
    }),
    toolbar(),
    h(
      "div.task-list.card",
      { inert: shown !== list },
      shown.rows.length === 0
        ? nothing(page, shown)
        : [
            table({
              label: "Tasks",
              columns: can("submit") ? [selection.column(shown.rows), ...COLUMNS] : COLUMNS,
              rows: shown.rows,
              key: (task) => task.id,
              rowClass: (task) => (selection.ids.has(task.id) ? "selected" : ""),
            }),
            footer(page, shown, pinned()),
          ],
    ),
    selection.bar(shown),
  ];
  const load = async () => {
    const loading = list;
    if (await loading.load(pinned)) view.refresh();
    await loading.suggestSchedules();
    // A selected task can be removed by somebody else.
    selection.ids.forEach((id) => list.rows.some((task) => task.id === id) || selection.ids.delete(id));
    return loading;
  };
  /** @type {{refresh: () => void, redraw: () => void}} */
  const view = page.live({ load, render, idleMs: 5000 }); // Progress causes no event.
}
