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
 * @typedef {{state: string, reason?: string, cause?: string, allow_failure?: boolean, marked?: string,
 *   labels?: Record<string, string>, warnings?: Warning[], warning_codes?: string[]}} Stateful
 * @typedef {{code: string, subject: string, message: string}} Warning
 */

/**
 * The codes of the warnings of a task, a graph node or a run.
 * @param {Stateful} task
 */
export function warningCodes({ warnings = [], warning_codes: codes }) {
  return codes || warnings.map(({ code }) => code);
}

/** @param {Stateful} task */
export function isStale(task) {
  return warningCodes(task).includes("stale");
}

/** @param {Warning} warning */
export function warningText({ code, message }) {
  return [`${capitalize(message)} (`, h("code", null, code), ")"];
}

/** @param {Stateful} task */
export function isLeftOut({ reason }) {
  return reason === "left_out";
}

/**
 * allow_failure does not cover an array with a cancelled index.
 * @param {Stateful} task
 */
export function mayFail({ allow_failure: allowed, reason }) {
  return Boolean(allowed) && reason !== "index_cancelled";
}

/**
 * The state under which a task is shown and counted. The UI adds "left_out" and "allowed" to the scheduler's states.
 * @param {Stateful} task
 */
export function shownState(task) {
  if (isLeftOut(task)) return "left_out";
  return mayFail(task) && FAILURES.includes(task.state) ? "allowed" : task.state;
}

/**
 * Why a task or a graph node was marked as succeeded. The reason can be empty; undefined means that it is not marked.
 * @param {Stateful} task
 */
export function markOf({ reason, marked, labels = {} }) {
  return reason === "marked" ? (marked ?? labels["dtss:marked"] ?? "") : undefined;
}

/**
 * How the state of a task, a graph node or a run is shown.
 * @param {Stateful} task @returns {{tone: Tone, icon: string, text: string}}
 */
export function look(task) {
  if (isStale(task) && (task.state === "succeeded" || shownState(task) !== task.state))
    return { tone: "warn", icon: "retry", text: "Stale" };
  if (markOf(task) !== undefined) return { tone: "ok", icon: "marked", text: "Marked succeeded" };
  if (shownState(task) === "left_out") return { tone: "neutral", icon: "left_out", text: "Left out" };
  if (shownState(task) === "allowed") return { tone: "warn", icon: "allowed", text: "Failed (allowed)" };
  if (task.state === "succeeded" && warningCodes(task).length > 0)
    return { tone: "warn", icon: "warning", text: "Succeeded with warnings" };
  const tone = task.state === "queued" ? "wait" : TONES[task.state] || "neutral";
  return { tone, icon: task.state, text: task.reason === "dropped" ? "Dropped" : capitalize(task.state) };
}

/** @param {Stateful} task */
export function stateBadge(task) {
  const shown = look({ ...task, warning_codes: [] });
  return withWarnings(badge(shown.tone, shown.icon, shown.text), task);
}

/**
 * Adds a badge for each warning to the badge of a state.
 * @param {ReturnType<typeof badge>} own @param {Stateful} [task]
 */
export function withWarnings(own, task) {
  const others = task ? warningCodes(task).map((code) => badge("warn", "warning", code)) : [];
  return others.length > 0 ? h("span.badges", null, own, others) : own;
}

/**
 * The scheduler's reason for a task's state or an attempt's end, such as "Exited with status 3".
 * @param {{reason?: string, reason_text?: string, cause?: string, exit_code?: number, signal?: number}} end
 */
export function outcome({ cause = "", reason = cause, reason_text: text = cause, exit_code: status, signal }) {
  if (reason === "exit" && status !== undefined) return `Exited with status ${status}`;
  if (reason === "out_of_memory" && status) return `${capitalize(text)} and exited with status ${status}`;
  if (reason === "signal" && signal)
    return `Killed by signal ${signal}${SIGNALS[signal] ? ` (SIG${SIGNALS[signal]})` : ""}`;
  return capitalize(text);
}
