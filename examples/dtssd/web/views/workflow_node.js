// SPDX-License-Identifier: MIT
// A node of GET /groups/{name}/graph: a task, or a whole task array.
import { number, plural, runTime } from "../core/format.js";
import { FAILURES, isFinished, isLeftOut, look, markOf, mayFail, warningCodes } from "../core/states.js";
import { contains } from "./parts.js";

/**
 * @typedef {{id: number, name?: string, state: string, cause?: string, after?: number[], after_when?: string[],
 *   after_group?: string, on_failure?: boolean, created_ms: number, started_ms?: number, finished_ms?: number,
 *   attempts?: number, retry_of?: number, marked?: string, reason?: string, command?: string,
 *   allow_failure?: boolean, check_every_ms?: number, after_run?: string, for_each?: boolean,
 *   warning_codes?: string[], indices?: {count: number, succeeded?: number, failed?: number}}} GraphNode
 * A task of a schedule's definition has an empty state, and its command.
 */

/** @param {{id: number, name?: string}} node */
export function nodeName(node) {
  return node.name || `Task ${node.id}`;
}

/**
 * An array counts as soon as one index has failed. An allowed failure does not count.
 * @param {GraphNode} node
 */
export function hasFailed(node) {
  if (mayFail(node)) return false;
  return (
    FAILURES.includes(node.state) ||
    (!isFinished(node.state) && node.indices !== undefined && Boolean(node.indices.failed))
  );
}

/** @param {GraphNode} node */
export function runMs({ started_ms: start, finished_ms: end }) {
  return start ? Math.max(0, (end || Date.now()) - start) : null;
}

/**
 * "2 of 100 indices failed", "98 of 100 done", "100 indices"
 * @param {GraphNode} node
 */
export function progressText({ indices, for_each: items, state, marked }) {
  if (!indices) return items && state === "succeeded" && marked === undefined ? "no items" : "";
  const { count, succeeded = 0, failed } = indices;
  const all = items ? plural(count, "item") : plural(count, "index", "indices");
  if (failed) return `${number(failed)} of ${all} failed`;
  return succeeded > 0 && succeeded < count ? `${number(succeeded)} of ${number(count)} done` : all;
}

/**
 * "Succeeded · 4.2s"
 * @param {GraphNode} node
 */
export function statusText(node) {
  if (!node.state) return node.command || "";
  if (warningCodes(node).length > 0)
    return `${look({ ...node, warning_codes: [] }).text} · ${warningCodes(node).join(", ")}`;
  if (markOf(node) !== undefined || isLeftOut(node) || look(node).icon === "allowed") return look(node).text;
  if (node.state === "blocked" && node.after_run) return `Waits for ${node.after_run}`;
  if (node.reason === "not_yet") return "Between checks";
  if (node.state === "failed" && node.indices && node.indices.failed) return progressText(node);
  // The retry of an array can have fewer indices than the array, so its count would mislead.
  if (node.state === "succeeded" && node.indices && node.retry_of) return "Succeeded on retry";
  const ms = node.finished_ms ? runMs(node) : null;
  return [look(node).text, progressText(node) || (ms !== null && runTime(ms))].filter(Boolean).join(" · ");
}

/**
 * A search matches a part of the name, the whole state, or the ID.
 * @param {GraphNode} node @param {string} search
 */
export function matches(node, search) {
  const words = [node.state, look(node).icon.replace("_", " "), `${node.id}`, `#${node.id}`];
  return contains(nodeName(node), search) || words.includes(search.trim().toLowerCase());
}
