// SPDX-License-Identifier: MIT
// A node of GET /groups/{name}/graph: a task, or a whole task array.
import { duration, number } from "../core/format.js";
import { FAILURES, capitalize, isFinished } from "../core/states.js";
import { contains } from "./parts.js";

/**
 * @typedef {{id: number, name?: string, state: string, cause?: string, after?: number[], after_when?: string[],
 *   after_group?: string, on_failure?: boolean, created_ms: number, started_ms?: number, finished_ms?: number,
 *   attempts?: number, retry_of?: number, indices?: {count: number, succeeded?: number,
 *   failed?: number}}} GraphNode
 */

/** @param {GraphNode} node */
export function nodeName(node) {
  return node.name || `Task ${node.id}`;
}

/**
 * An array counts as soon as one index has failed.
 * @param {GraphNode} node
 */
export function hasFailed(node) {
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
 * "98 of 100, 2 failed"
 * @param {GraphNode} node
 */
export function progressText({ indices }) {
  return indices
    ? `${number(indices.succeeded || 0)} of ${number(indices.count)}${indices.failed ? `, ${number(indices.failed)} failed` : ""}`
    : "";
}

/**
 * "Succeeded · 4.2s"
 * @param {GraphNode} node
 */
export function statusText(node) {
  const ms = node.finished_ms ? runMs(node) : null;
  return [capitalize(node.state), progressText(node) || (ms !== null && duration(ms))].filter(Boolean).join(" · ");
}

/**
 * A search matches a part of the name, the whole state, or the ID.
 * @param {GraphNode} node @param {string} search
 */
export function matches(node, search) {
  return (
    contains(nodeName(node), search) || [node.state, `${node.id}`, `#${node.id}`].includes(search.trim().toLowerCase())
  );
}
