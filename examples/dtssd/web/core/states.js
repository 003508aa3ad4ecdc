// SPDX-License-Identifier: MIT
// Task states, their badges, and the wording of outcomes.
import { h } from "./dom.js";
import { icon } from "./icons.js";

/** @typedef {"ok" | "bad" | "warn" | "busy" | "wait" | "neutral"} Tone */

/** @type {Record<string, Tone>} */
export const TONES = {
  blocked: "wait",
  held: "warn",
  delayed: "wait",
  ready: "wait",
  leased: "busy",
  running: "busy",
  succeeded: "ok",
  failed: "bad",
  cancelled: "neutral",
  skipped: "neutral",
  expired: "bad",
  quarantined: "bad",
};
export const STATES = Object.keys(TONES);
export const WAITING = ["blocked", "held", "delayed", "ready"];
export const ACTIVE = ["leased", "running"];
export const FAILURES = ["failed", "expired", "quarantined"];

/** @type {Record<string, string>} */
export const CAUSES = {
  exit: "Exited",
  signal: "Killed by a signal",
  timeout: "Timed out",
  start_failed: "Could not start",
  out_of_memory: "Ran out of memory",
  rejected: "Rejected by the worker",
  released: "Released by the worker",
  lost: "Lost with its worker",
  cancel: "Cancelled",
  dependency: "Dependency not met",
  start_deadline: "Missed its start deadline",
  lost_max: "Lost too many workers",
  attempts: "Reached the attempt limit",
  rule: "Matched a quarantine rule",
};

/**
 * Only signals whose numbers are the same on all supported systems.
 * @type {Record<number, string>}
 */
const SIGNALS = {
  1: "HUP",
  2: "INT",
  3: "QUIT",
  4: "ILL",
  6: "ABRT",
  8: "FPE",
  9: "KILL",
  11: "SEGV",
  13: "PIPE",
  15: "TERM",
};

/** @param {string} state */
export function isFinished(state) {
  return !WAITING.includes(state) && !ACTIVE.includes(state);
}

/** @param {string} text */
export function capitalize(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** @param {Tone} tone @param {string} iconName @param {string} text */
export function badge(tone, iconName, text) {
  return h(`span.badge.tone-${tone}`, null, icon(iconName), h("span", null, text));
}

/**
 * @typedef {{state: string, cause?: string, allow_failure?: boolean, marked?: string, dropped?: boolean,
 *   labels?: Record<string, string>}} Stateful
 */

/** @param {Stateful} task */
export function isLeftOut({ state, cause }) {
  return state === "skipped" && cause === "rule";
}

/**
 * The state under which a task is shown and counted. The UI adds "left_out" and "allowed" to the scheduler's states.
 * @param {Stateful} task
 */
export function shownState(task) {
  if (isLeftOut(task)) return "left_out";
  return task.allow_failure && FAILURES.includes(task.state) ? "allowed" : task.state;
}

/**
 * Why a task or a graph node was marked as succeeded. The reason can be empty; undefined means that it is not marked.
 * @param {Stateful} task
 */
export function markOf({ state, marked, labels = {} }) {
  return state === "succeeded" ? (marked ?? labels["dtss:marked"]) : undefined;
}

/**
 * Whether a rerun skipped the task, because the latest definition of its workflow lacks it.
 * @param {Stateful} task
 */
export function isDropped({ state, dropped = false, labels = {} }) {
  return state === "skipped" && (dropped || "dtss:dropped" in labels);
}

/**
 * How the state of a task, a graph node or a run is shown.
 * @param {Stateful} task @returns {{tone: Tone, icon: string, text: string}}
 */
export function look(task) {
  if (markOf(task) !== undefined) return { tone: "ok", icon: "marked", text: "Marked succeeded" };
  if (shownState(task) === "left_out") return { tone: "neutral", icon: "left_out", text: "Left out" };
  if (shownState(task) === "allowed") return { tone: "warn", icon: "allowed", text: "Failed (allowed)" };
  const tone = task.state === "queued" ? "wait" : TONES[task.state] || "neutral";
  return { tone, icon: task.state, text: isDropped(task) ? "Dropped" : capitalize(task.state) };
}

/** @param {Stateful} task */
export function stateBadge(task) {
  const shown = look(task);
  return badge(shown.tone, shown.icon, shown.text);
}

/**
 * @typedef {{state?: string, cause?: string, exit_code?: number, signal?: number, control?: string,
 *   check_every_ms?: number, after_run?: string, started_at?: string}} End
 */

/**
 * Whether a sensor, or a wait for a run, has reached give_up.
 * @param {End} task
 */
export function gaveUp({ state, cause, check_every_ms: every, after_run: awaited, started_at: started }) {
  return state === "failed" && cause === "timeout" && Boolean(every || (awaited && !started));
}

/**
 * How a task or an attempt ended, such as "Exited with status 3".
 * @param {End} end
 */
export function outcome(end) {
  const { state, cause = "", exit_code: status, signal, control } = end;
  if (gaveUp(end)) return "Gave up waiting";
  if (cause === "rule" && state === "failed") return "Could not read its items";
  if (control === "snooze") return "Snoozed";
  // An unmet dependency skips a task. In the other states, this cause refers to an array.
  if (cause === "dependency" && state === "failed") return "Not all indices succeeded";
  if (cause === "dependency" && state === "cancelled") return "Its array reached max_failed";
  if (cause === "exit" && status !== undefined) return `Exited with status ${status}`;
  if (cause === "out_of_memory" && status) return `${CAUSES[cause]} and exited with status ${status}`;
  if (cause === "signal" && signal)
    return `Killed by signal ${signal}${SIGNALS[signal] ? ` (SIG${SIGNALS[signal]})` : ""}`;
  return CAUSES[cause] || cause;
}

/**
 * The scheduler's explanation of a task's state. It names a button where the scheduler names a command.
 * @param {{text: string}} explanation
 */
export function explanationText({ text }) {
  return text.replace(
    /(drain|cordon)ed \(undo with dtss uncordon\)/g,
    "$1ed (“Undo $1” on the Workers page puts it back in service)",
  );
}
