// SPDX-License-Identifier: MIT
// The operations on tasks: on one task, on a selection, or on all tasks that match the filters.
import { PARTIAL, missingIn, post, request } from "../core/api.js";
import { cellNames } from "../core/cells.js";
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { number, plural } from "../core/format.js";
import { href, taskName } from "../core/links.js";
import { can } from "../core/session.js";
import { ACTIVE, STATES, WAITING, isFinished, isLeftOut } from "../core/states.js";
import { button, field } from "../core/widgets.js";
import { descendantsNote } from "./task_children.js";
import { isFunction, isSuspended } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {import("../core/api.js").Query} Query */
/**
 * @typedef {{label: string, past: string, icon: string, states: string[], effect: string, danger?: boolean}} Operation
 */

const FINISHED = STATES.filter(isFinished);
const ORDER =
  "A retried task waits only for its direct dependencies. To keep the order of a chain, select every task in it.";

/** @type {Record<string, Operation>} */
export const OPERATIONS = {
  retry: {
    label: "Retry",
    past: "Retried",
    icon: "retry",
    states: FINISHED,
    effect:
      "A retry runs the command or function again as a new task. Its skipped dependents then run too. " +
      "Dependents that have already run do not run again. In a workflow, the final tasks run again.",
  },
  hold: {
    label: "Hold",
    past: "Held",
    icon: "pause",
    states: ["blocked", "delayed", "ready", "leased"],
    effect: "A held task does not start until you release it.",
  },
  release: {
    label: "Release",
    past: "Released",
    icon: "play",
    states: ["held"],
    effect: "A released task starts as soon as its dependencies and a worker allow.",
  },
  promote: {
    label: "Promote",
    past: "Promoted",
    icon: "right",
    states: ["delayed"],
    effect: "Promoting ends a task's delay or backoff. The task keeps its ID and its remaining retries.",
  },
  cancel: {
    label: "Cancel",
    past: "Cancelled",
    icon: "cancelled",
    states: [...WAITING, ...ACTIVE],
    danger: true,
    effect: "Cancelling stops a running process. Tasks that need a cancelled task to succeed are skipped.",
  },
  remove: {
    label: "Remove",
    past: "Removed",
    icon: "remove",
    states: FINISHED,
    danger: true,
    effect: "Removing deletes a task with its output and its result. This cannot be undone.",
  },
};

/** @param {string} name @param {Task} task */
export function allows(name, task) {
  const runningArray = name === "hold" && task.state === "running" && Boolean(task.indices);
  return (
    can("submit") &&
    (runningArray || OPERATIONS[name].states.includes(task.state)) &&
    !(name === "promote" && isSuspended(task)) &&
    !(name === "retry" && (task.retried_by || isLeftOut(task)))
  );
}

/**
 * Counts the descendants that a cancellation would reach. A command has them only if it is attached itself.
 * @param {Task} task
 */
async function dryRunCancel(task) {
  return isFunction(task) || task.parent ? post(`/tasks/${task.id}/cancel`, { query: { dry_run: "yes" } }) : {};
}

/** @param {string} name @param {Task} task @param {AbortSignal} signal Aborted if the reader has left the page. */
async function applyToOne(name, task, signal) {
  const { label, past, effect, danger } = OPERATIONS[name];
  const inWorkflow = name === "retry" && task.labels && task.labels.group && !task.array_of;
  const body = [
    h("p", null, h("strong", null, taskName(task))),
    h("p", null, effect),
    name === "cancel" && descendantsNote(await dryRunCancel(task)),
    inWorkflow && h("p", null, "In a run, finished dependents become stale. “Rerun from here” repeats them too."),
  ];
  const risky = danger || task.state === "succeeded";
  if (risky && !(await confirm({ title: `${label} task ${task.id}?`, body, action: `${label} task`, danger })))
    return null;
  const response = await post(`/tasks/${task.id}/${name}`);
  if (!signal.aborted && name === "retry") location.hash = href.task(response.id);
  if (!signal.aborted && name === "remove") location.replace(href.tasks());
  return `${past} task ${task.id}${response.id !== task.id ? ` as task ${response.id}` : ""}.`;
}

/**
 * The button for an operation on one task, if the state and the role allow it.
 * @param {string} name @param {Task} task @param {AbortSignal} signal @param {{label?: string, kind?: string}} options
 */
export function taskButton(name, task, signal, { label = OPERATIONS[name].label, kind } = {}) {
  const { icon, danger } = OPERATIONS[name];
  return (
    allows(name, task) &&
    button(label, () => act(() => applyToOne(name, task, signal)), { icon, kind: kind || (danger ? "danger" : "") })
  );
}

/** @param {Task} task A finished job. */
async function cancelDescendants(task) {
  const body = [
    h("p", null, h("strong", null, taskName(task))),
    h("p", null, "This job has finished, and keeps its state."),
    descendantsNote(await dryRunCancel(task), "This cancels "),
  ];
  const title = `Cancel the descendants of task ${task.id}?`;
  if (!(await confirm({ title, body, action: "Cancel descendants", danger: true }))) return null;
  await post(`/tasks/${task.id}/cancel`);
  return `Cancelled the descendants of task ${task.id}.`;
}

/** @param {Task} task A finished job that has unfinished descendants. */
export function cancelDescendantsButton(task) {
  const onclick = () => act(() => cancelDescendants(task));
  return can("submit") && button("Cancel descendants", onclick, { icon: OPERATIONS.cancel.icon, kind: "danger" });
}

/** @param {Task} task @param {AbortSignal} signal Aborted if the reader has left the page. */
async function mark(task, signal) {
  const body = [
    h("p", null, h("strong", null, taskName(task))),
    h(
      "p",
      null,
      "A succeeded task without a result replaces this one, and its dependents then run. The command does not run.",
    ),
    field("Reason", h("input", { name: "reason", autocomplete: "off" }), "Optional. It is shown with the task."),
  ];
  const values = await confirm({ title: `Mark task ${task.id} as succeeded?`, body, action: "Mark succeeded" });
  if (!values) return null;
  const { id } = await post(`/tasks/${task.id}/mark`, {
    body: { state: "succeeded", reason: values.reason || undefined },
  });
  if (!signal.aborted) location.hash = href.task(id);
  return `Marked task ${task.id} as succeeded.`;
}

/** @param {Task} task @param {AbortSignal} signal */
export function markButton(task, signal, kind = "") {
  return (
    can("submit") &&
    !task.retried_by &&
    !isLeftOut(task) &&
    ![...ACTIVE, "succeeded"].includes(task.state) &&
    button("Mark succeeded…", () => act(() => mark(task, signal)), { icon: "marked", kind })
  );
}

/** @param {Task} task */
async function changePriority(task) {
  const limits = { type: "number", required: true, min: -(2 ** 31), max: 2 ** 31 - 1 };
  const input = h("input", { name: "priority", value: String(task.priority || 0), ...limits });
  const body = [
    h("p", null, h("strong", null, taskName(task))),
    field("Priority", input, "A higher priority starts first. It may be negative."),
  ];
  const values = await confirm({ title: `Change the priority of task ${task.id}`, body, action: "Change priority" });
  if (!values) return null;
  const priority = Number(values.priority);
  await post(`/tasks/${task.id}/priority`, { body: { priority } });
  return `Task ${task.id} now has priority ${priority}.`;
}

/** @param {Task} task */
export function priorityButton(task) {
  return (allows("hold", task) || allows("release", task)) && button("Priority…", () => act(() => changePriority(task)));
}

/**
 * Repeats a bulk request until it has covered all tasks.
 * @param {string} name @param {Query} query @param {(found: number) => void} [report] @param {AbortSignal} [signal]
 */
export async function bulk(name, query, report = () => {}, signal = undefined) {
  const total = { found: 0, done: 0, started: 0, start: "", missing: /** @type {Set<number>} */ (new Set()) };
  let { after } = query;
  let last; // Only the last response of a dry run counts descendants.
  do {
    const options = { query: { ...query, after }, signal, headers: PARTIAL };
    const part = await request("POST", `/tasks/${name}`, options, (response) => {
      missingIn(response).forEach((cell) => total.missing.add(cell));
      return response.json();
    });
    total.found += part.found;
    total.done += part.done;
    total.started += part.started || 0;
    total.start = total.start || part.start;
    after = part.next;
    last = part;
    report(total.found);
  } while (after);
  return { ...total, last };
}

/**
 * A sentence, after a space, about the cells that a bulk request has missed; or "".
 * @param {Set<number>} missing
 */
export function withoutCells(missing) {
  return missing.size > 0 ? ` This leaves out the unreachable ${cellNames([...missing])}.` : "";
}

/**
 * Counts the tasks, asks for confirmation and applies the operation. Resolves to whether the reader confirmed.
 * @param {string} name @param {Query} query
 * @param {{scope: (found: number) => string, report: (status: string) => void, signal: AbortSignal}} context
 */
export async function applyToMany(name, query, { scope, report, signal }) {
  const { label, past, effect, danger } = OPERATIONS[name];
  let confirmed = false;
  await act(async () => {
    report("Counting…");
    const counting = bulk(name, { ...query, dry_run: "yes" }, (count) => report(`Counting… ${number(count)}`), signal);
    const { found, start, missing, last } = await counting.catch((error) =>
      signal.aborted ? { found: 0, start: "", missing: new Set(), last: {} } : Promise.reject(error),
    );
    if (signal.aborted) return null;
    if (found === 0) return `There are no tasks to ${name}.${withoutCells(missing)}`;
    report("");
    const tasks = plural(found, "task");
    const body = [
      h("p", null, scope(found), withoutCells(missing)),
      h("p", null, effect),
      descendantsNote(last),
      name === "retry" && found > 1 && h("p", null, ORDER),
    ];
    confirmed = Boolean(await confirm({ title: `${label} ${tasks}?`, body, action: `${label} ${tasks}`, danger }));
    if (!confirmed) return null;
    // Starting at the cursor of the count leaves out the tasks that were submitted while the dialog was open.
    const showProgress = (/** @type {number} */ count) => report(`${number(count)} of ${number(found)} done…`);
    const { done, started, missing: lacking } = await bulk(name, { ...query, after: start }, showProgress);
    const reason = name === "remove" ? "changed in the meantime, or needed by a dependent" : "changed in the meantime";
    const note = withoutCells(lacking) || (done < found ? ` Omitted ${number(found - done)} (${reason}).` : "");
    const late = started > 0 ? ` ${plural(started, "task")} had already started.` : "";
    return `${past} ${plural(done, "task")}.${late}${note}`;
  });
  report("");
  return confirmed;
}
