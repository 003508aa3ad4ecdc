// SPDX-License-Identifier: MIT
// The record of a workflow run, and the form fields of the actions that start runs.
import { ApiError, optional } from "../core/api.js";
import { h } from "../core/dom.js";
import { zone } from "../core/format.js";
import { isLeftOut, warningCodes } from "../core/states.js";
import { field } from "../core/widgets.js";

/**
 * @typedef {{name: string, value: string, fixed?: boolean, set?: boolean}} Parameter
 * @typedef {{run: string, task: string, id?: number, indices?: string, reason?: string, message: string,
 *   selected?: boolean}} Repair
 * @typedef {{name: string, schedule?: string, scheduled: string, trigger: string, state: string, tries: number,
 *   version?: string, tasks: import("./parts.js").Counts, removed?: boolean, incomplete?: boolean, created: string,
 *   first_started?: string, first_finished?: string, started?: string, finished?: string, parameters?: Parameter[],
 *   allowed?: number, commit?: string, mixed?: boolean, warnings?: import("../core/states.js").Warning[],
 *   local_time?: string, selected?: string[], stale_tasks?: Repair[],
 *   nodes?: import("./workflow_node.js").GraphNode[]}} RunRecord
 */

/** @param {RunRecord} run */
export function hasEnded({ state }) {
  return state !== "queued" && state !== "running";
}

/**
 * The record counts allowed failures as succeeded, and left-out tasks as skipped.
 * @param {RunRecord} run @returns {import("./parts.js").Counts}
 */
export function runCounts({ tasks, allowed = 0, nodes = [] }) {
  const { succeeded = 0, skipped = 0 } = tasks;
  const leftOut = nodes.filter((node) => isLeftOut(node) && !node.on_failure).length;
  return { ...tasks, succeeded: succeeded - allowed, allowed, skipped: skipped - leftOut, left_out: leftOut };
}

/**
 * Adds the warning "stale" to the tasks or graph nodes that their run reports as stale.
 * @template {import("../core/states.js").Stateful & {id: number}} T
 * @param {RunRecord | null} run @param {T[]} tasks @returns {T[]}
 */
export function withStale(run, tasks) {
  const ids = new Set(((run && run.stale_tasks) || []).map(({ id }) => id));
  return tasks.map((task) => (ids.has(task.id) ? { ...task, warning_codes: ["stale", ...warningCodes(task)] } : task));
}

/**
 * Like optional(), but also resolves to null while the scheduler keeps no runs, such as while it converts an old store.
 * @template T @param {Promise<T>} response @returns {Promise<T | null>}
 */
export function withRuns(response) {
  return optional(response).catch((error) =>
    error instanceof ApiError && error.code === "UNSUPPORTED" ? null : Promise.reject(error),
  );
}

/** @param {string} name */
export function runPath(name) {
  return `/runs/${encodeURIComponent(name)}`;
}

/**
 * Returns a function that loads the record of one group. It does not ask again if the group has none.
 * @param {import("../core/page.js").Page} page
 */
export function recordLoader(page) {
  let plain = false;
  return /** @returns {Promise<RunRecord | null>} */ async (/** @type {string} */ group) => {
    const run = plain ? null : await withRuns(page.get(runPath(group)));
    plain = !run;
    return run;
  };
}

/**
 * Like withStale(), for one task of a run.
 * @param {import("../core/page.js").Page} page @param {import("./task_model.js").Task} task
 */
export async function loadStale(page, task) {
  const { group } = task.labels || {};
  return group && task.finished_at ? withStale(await withRuns(page.get(runPath(group))), [task])[0] : task;
}

/**
 * The time zone of a schedule, if the schedule exists.
 * @param {import("../core/page.js").Page} page @param {string} [name] @returns {Promise<string | undefined>}
 */
export async function zoneOf(page, name) {
  const found = name && (await optional(page.get(`/schedules/${encodeURIComponent(name)}/zone`)));
  return found ? found.tz || "UTC" : undefined;
}

/**
 * The inputs "from" and "to".
 * @param {Record<string, string>} values
 */
export function periodFields(values) {
  const limits = { min: "1970-01-02T00:00", max: "2199-12-31T23:59" };
  const input = (/** @type {string} */ name) =>
    h("input", { type: "datetime-local", name, value: values[name], required: name === "from", ...limits });
  return [
    field("From", input("from"), `Times are in ${zone}.`),
    field("Until", input("to"), "Only runs scheduled before this time count. Leave it empty to go on until now."),
  ];
}

/**
 * An input for each parameter.
 * @param {Parameter[]} parameters @param {Record<string, string>} [values] The values of an earlier form.
 */
export function parameterFields(parameters, values = {}) {
  return parameters.map(({ name, value, fixed }) =>
    field(
      name,
      h("input.mono", { name: `set:${name}`, value: values[`set:${name}`] ?? value, disabled: Boolean(fixed) }),
      fixed && "Fixed: the workflow does not use it only as an environment variable. Edit the definition to change it.",
    ),
  );
}

/**
 * The request body with the parameters that the reader has changed, or undefined if there are none.
 * @param {Parameter[]} parameters @param {Record<string, string>} values
 */
export function overrides(parameters, values) {
  // An input drops the line breaks of its initial value, which is no change by the reader.
  const changed = parameters.filter(
    ({ name, value, fixed }) => !fixed && values[`set:${name}`] !== value.replace(/[\r\n]/g, ""),
  );
  return changed.length > 0
    ? { set: Object.fromEntries(changed.map(({ name }) => [name, values[`set:${name}`]])) }
    : undefined;
}
