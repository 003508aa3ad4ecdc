// SPDX-License-Identifier: MIT
// The wording and the actions of a schedule, for the list of schedules and for the page of one.
import { get, post } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { clock, millis, plural } from "../core/format.js";
import { href } from "../core/links.js";
import { badge, capitalize, look, warningCodes } from "../core/states.js";
import { button } from "../core/widgets.js";
import { countStates, countsText, overallState, stateMark, toggleButton } from "./parts.js";
import { overrides, parameterFields, runCounts, withRuns, withStale } from "./run_model.js";

/**
 * @typedef {{name: string, cron?: string, signal?: string, tz?: string, paused: boolean, next?: string,
 *   runs: number, skips: number, last_task?: number, last_group?: string, skipped?: string, skipped_for?: string,
 *   task?: any, tasks?: any[], each?: string, overlap: string, max_active_runs?: number,
 *   missed: string, except?: string, begin?: string,
 *   end?: string, splay_ms?: number, expect_ms?: number, created: string}} Schedule
 * @typedef {{slot: string, group?: string, tasks: import("./workflow_node.js").GraphNode[],
 *   record?: import("./run_model.js").RunRecord}} Run The run of a single task has no record.
 * @typedef {{version?: string, source?: string, parameters?: import("./run_model.js").Parameter[],
 *   description?: string, project?: string, commit?: string}} Workflow
 */

/** @param {string} name */
export function schedulePath(name) {
  return `/schedules/${encodeURIComponent(name)}`;
}

/**
 * Loads runs, the latest scheduled time first. Without records, it takes those that were submitted last, and ignores
 * all of the query but its limit.
 * @param {import("../core/page.js").Page} page @param {Schedule} schedule @param {import("../core/api.js").Query} query
 * @returns {Promise<{runs: Run[], recorded: boolean, next?: string}>}
 */
export async function loadRuns(page, { name, tasks }, query) {
  /** @type {{runs: import("./run_model.js").RunRecord[], next?: string} | null | undefined} */
  const found = tasks && (await withRuns(page.get("/runs", { schedule: name, ...query })));
  if (found) {
    const runs = found.runs.map((record) => ({
      slot: record.scheduled,
      group: record.name,
      tasks: withStale(record, record.nodes || []),
      record,
    }));
    return { runs, recorded: true, next: found.next };
  }
  /** @type {{runs: Run[]}} */
  const { runs } = await page.get(`${schedulePath(name)}/runs`, { limit: query.limit });
  return { runs: runs.sort((a, b) => millis(b.slot) - millis(a.slot)), recorded: false };
}

/**
 * Loads the source and the parameters of a schedule's workflow, if it has any.
 * @param {Schedule} schedule @param {AbortSignal} [signal] @returns {Promise<Workflow>}
 */
export async function loadWorkflow({ name, tasks }, signal) {
  return (tasks && (await withRuns(get(`${schedulePath(name)}/workflow`, {}, signal)))) || {};
}

/** @param {Schedule} schedule */
export function pausedBadge({ paused }) {
  return paused && badge("warn", "held", "Paused");
}

/** @param {string} signal */
export function signalText(signal) {
  return signal.startsWith("file:") ? `On each file ${signal.slice(signal.indexOf("/"))}` : `On the signal ${signal}`;
}

/** @param {Run} run */
export function runLink({ group, slot, tasks }) {
  if (group) return href.workflow(group);
  return tasks.length === 1
    ? href.task(tasks[0].id)
    : href.tasks(tasks.length <= 500 ? { ids: tasks.map((task) => task.id).join() } : { label: `slot=${slot}` });
}

/** @param {Run} run @param {number} tabindex */
export function runMark(run, tabindex) {
  const { record, tasks } = run;
  const counts = record ? runCounts(record) : countStates(tasks);
  const shown = record || (tasks.length === 1 ? tasks[0] : { state: overallState(counts) });
  let summary;
  if (record) summary = `${capitalize(record.state)} (${countsText(counts)}${record.removed ? "; tasks removed" : ""})`;
  else if (look(shown).icon === "marked") summary = look(shown).text;
  else summary = countsText(counts);
  const label = [`Run of ${clock(run.slot)}: ${summary}`, ...warningCodes(shown)].join("; warning: ");
  return stateMark(shown, runLink(run), label, tabindex);
}

/** @param {Schedule} schedule */
function submissionText(schedule) {
  if (schedule.tasks) return `its workflow of ${plural(schedule.tasks.length, "task")}`;
  if (schedule.each) return `its task for each worker with the tag ${schedule.each}`;
  return "its task";
}

/** @param {Schedule} schedule */
async function fire(schedule) {
  const { parameters = [] } = await loadWorkflow(schedule);
  const body = [
    h("p", null, `The schedule submits ${submissionText(schedule)} once, in addition to its regular runs.`),
    parameterFields(parameters),
  ];
  const values = await confirm({ title: `Run ${schedule.name} now?`, body, action: "Run now" });
  if (!values) return null;
  /** @type {Schedule} */
  const after = await post(`${schedulePath(schedule.name)}/fire`, { body: overrides(parameters, values) });
  if (after.runs === schedule.runs) throw new Error(`${schedule.name} did not run: ${skipReason(after)}.`);
  return [
    `Started ${schedule.name}. `,
    h(
      "a",
      { href: after.last_group ? href.workflow(after.last_group) : href.task(after.last_task || 0) },
      "Open the run",
    ),
  ];
}

/** @param {Schedule} schedule */
export function skipReason({ skipped_for: reason = "" }) {
  return (
    new Map([
      ["missed", "the scheduler could not start it on time"],
      ["running", "an earlier run had not finished"],
      ["paused", "the schedule was paused"],
      ["refused", "the queue was full, or a task exceeded its caps"],
      ["excluded", "the day is excluded"],
      ["away", "no online worker had the tag"],
    ]).get(reason) || reason
  );
}

/** @param {Schedule} schedule @param {string} [kind] */
export function pauseButton({ name, paused }, kind) {
  const [label, message] = paused
    ? ["Resume", `Resumed ${name}.`]
    : ["Pause", `Paused ${name}. Its runs are skipped until you resume it.`];
  return toggleButton(
    label,
    () => act(() => post(`${schedulePath(name)}/${label.toLowerCase()}`).then(() => message)),
    { icon: paused ? "play" : "pause", kind, label: `${label} ${name}` },
  );
}

/** @param {Schedule} schedule @param {string} kind */
export function fireButton(schedule, kind) {
  return button("Run now", () => act(() => fire(schedule)), { kind, label: `Run now: ${schedule.name}` });
}
