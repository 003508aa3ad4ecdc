// SPDX-License-Identifier: MIT
// The JSON of a task, and the facts that the task views derive from it.
import { number } from "../core/format.js";
import { FAILURES } from "../core/states.js";

/**
 * @typedef {{attempt: number, state: string, worker?: string, cause?: string, exit_code?: number, signal?: number,
 *   detail?: string, image_digest?: string, granted_at: string, started_at?: string, ended_at?: string,
 *   control?: string, delay_ms?: number, peak_memory?: number, cpu_ms?: number, reason?: string,
 *   fence?: number, continued?: boolean, reason_text?: string, last_line?: string, remark?: string}} Attempt
 * @typedef {{done?: number, total?: number, message?: string}} Progress
 * @typedef {{count: number, begun: number, succeeded: number, failed: number, cancelled: number,
 *   skipped: number}} Indices
 * @typedef {{id: number, state: string, queue: string, name?: string, key?: string, owner?: string, argv?: string[],
 *   image?: string, entrypoint?: string, pull?: string, network?: string, volumes?: string[],
 *   env?: Record<string, string>, secrets?: string[], cwd?: string, user?: string, tags?: string[],
 *   resources?: Record<string, number>, labels?: Record<string, string>, priority?: number, timeout_ms?: number,
 *   retry?: {attempts_max?: number}, after?: number[], after_when?: string[], after_group?: string, awaits?: string,
 *   one_output?: boolean, payload?: string, array?: string, array_of?: number, indices?: Indices, worker?: string,
 *   cause?: string, exit_code?: number, signal?: number, created_at: string, started_at?: string, finished_at?: string,
 *   due_at?: string, failed_count?: number, retry_of?: number, retried_by?: number, culprit?: number,
 *   stopping?: boolean, attempts?: Attempt[], concurrency?: Record<string, number>, rate?: Record<string, string>,
 *   debounce?: string, debounce_ms?: number, debounce_max_ms?: number, fair_key?: string, prefer_tags?: string[],
 *   avoid_tags?: string[], headers?: Record<string, string>, progress?: Progress, snoozes?: number,
 *   run_if?: string, run_unless?: string, allow_failure?: boolean, check_every_ms?: number, give_up_ms?: number,
 *   after_run?: string, after_run_same_time?: boolean, after_run_offset_ms?: number, uploads?: string,
 *   artifacts?: string[], reason?: string, reason_text?: string, strict?: boolean, allow?: string[],
 *   args_preview?: string, error_message?: string, fingerprint?: string,
 *   no_requeue?: boolean, owner_rights?: boolean, checked_shell?: boolean, parent?: number,
 *   warnings?: import("../core/states.js").Warning[]}} Task
 */

/** @param {Task} task @returns {Attempt | undefined} */
export function lastAttempt({ attempts = [] }) {
  return attempts[attempts.length - 1];
}

/**
 * Whether the task has no command, so that a function of an application runs it.
 * @param {Task} task
 */
export function isFunction({ argv = [], image }) {
  return argv.length === 0 && !image;
}

/**
 * Whether a function raised an error in this attempt. Its exit status then means nothing.
 * @param {Task} task @param {Attempt | undefined} attempt
 */
export function hasRaised(task, attempt) {
  return isFunction(task) && attempt !== undefined && attempt.reason === "exit" && Boolean(attempt.detail);
}

/**
 * The exception of a function job that has failed or is in backoff, or "".
 * @param {Task} task
 */
export function exceptionOf(task) {
  const isCurrent = task.state === "delayed" || FAILURES.includes(task.state);
  return (isCurrent && hasRaised(task, lastAttempt(task)) && task.error_message) || "";
}

/**
 * When a finished task's work ended. The report of that may have arrived much later, at finished_at.
 * @param {Task} task
 */
export function endOf(task) {
  const { ended_at: ended = "" } = lastAttempt(task) || {};
  return Date.parse(ended) < Date.parse(task.finished_at || "") ? ended : task.finished_at;
}

/**
 * Splits an attempt's detail into the agent's message and the last line of stderr.
 * @param {{detail?: string, remark?: string, last_line?: string}} [attempt]
 */
export function splitDetail({ detail = "", remark = "", last_line: lastLine = "" } = {}) {
  return { remark: lastLine ? remark : detail, lastLine };
}

/**
 * Both parts of an attempt's detail in one line.
 * @param {Parameters<typeof splitDetail>[0]} attempt
 */
export function detailText(attempt) {
  return Object.values(splitDetail(attempt)).filter(Boolean).join("; ");
}

/** @param {Attempt} attempt */
export function hasFailed({ state, cause, exit_code: status, control }) {
  const runsAgain = control === "snooze" || control === "suspend";
  return state === "ended" && cause !== "cancel" && !runsAgain && !(cause === "exit" && !status);
}

/**
 * Whether a durable job sleeps, or waits for a message or for other jobs.
 * @param {Task} task
 */
export function isSuspended({ reason = "" }) {
  return ["suspended", "sleeping", "awaiting_message", "awaiting_jobs"].includes(reason);
}

/**
 * The scheduled time of the task's run, or "".
 * @param {Task} task
 */
export function slotOf({ labels: { schedule, slot } = {} }) {
  return schedule && slot && !Number.isNaN(Date.parse(slot)) ? slot : "";
}

/**
 * The ID under which an array's indices are listed. A continuation has no indices of its own.
 * @param {Task} array
 */
export function originOf({ id, labels = {} }) {
  return Number(labels["dtss:continues"]) || id;
}

/**
 * "7 of 10 indices succeeded, 1 failed"
 * @param {Indices} indices
 */
export function progress({ count, succeeded, failed }) {
  if (count === 1 && (succeeded || failed)) return `Its only index ${failed ? "failed" : "succeeded"}`;
  if (succeeded === count || failed === count) return `All ${count} indices ${failed ? "failed" : "succeeded"}`;
  return `${succeeded || 0} of ${count} indices succeeded${failed ? `, ${failed} failed` : ""}`;
}

/**
 * "30% (3 of 10): resizing"
 * @param {Progress} reported
 */
export function progressText({ done = 0, total, message }) {
  const amount = total
    ? `${Math.floor((100 * done) / total)}% (${number(done)} of ${number(total)})`
    : (done > 0 || !message) && `${number(done)} done`;
  return [amount, message].filter(Boolean).join(": ");
}
