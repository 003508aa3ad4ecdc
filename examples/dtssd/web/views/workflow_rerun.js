// SPDX-License-Identifier: MIT
// Runs a whole workflow again, or one task and the tasks downstream of it.
import { post } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { number, plural } from "../core/format.js";
import { href } from "../core/links.js";
import { isFinished } from "../core/states.js";
import { button } from "../core/widgets.js";
import { nodeName } from "./workflow_node.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */

const IDS_MAX = 500; // The API's limit for one request.
const NAMES_SHOWN = 12;

/** @param {GraphNode[]} nodes */
function names(nodes) {
  const more = nodes.length - NAMES_SHOWN;
  return nodes.slice(0, NAMES_SHOWN).map(nodeName).join(", ") + (more > 0 ? ` and ${number(more)} more` : "");
}

/**
 * Sorts dependencies before their dependents. IDs do not give this order once a task has been retried.
 * @param {GraphNode[]} nodes
 */
function dependenciesFirst(nodes) {
  const entries = new Map(nodes.map((node) => [node.id, { node, open: 0, next: /** @type {number[]} */ ([]) }]));
  for (const entry of entries.values()) {
    for (const id of entry.node.after || []) {
      const dependency = entries.get(id);
      if (!dependency) continue;
      dependency.next.push(entry.node.id);
      entry.open++;
    }
  }
  const sorted = [...entries.values()].filter(({ open }) => open === 0);
  for (const { next } of sorted) {
    for (const entry of next.map((id) => entries.get(id))) if (entry && --entry.open === 0) sorted.push(entry);
  }
  return sorted.map(({ node }) => node);
}

/**
 * A task and all tasks that depend on it, directly or not.
 * @param {GraphNode[]} sorted @param {number} first
 */
function downstream(sorted, first) {
  const ids = new Set([first]);
  for (const node of sorted) if ((node.after || []).some((id) => ids.has(id))) ids.add(node.id);
  return sorted.filter((node) => ids.has(node.id));
}

/** @param {GraphNode[]} chosen @param {GraphNode[]} finals @param {GraphNode[]} others */
function consequences(chosen, finals, others) {
  const partial = chosen.filter(({ state, indices }) => state !== "succeeded" && indices && indices.succeeded);
  return [
    `These tasks run again, each after its dependencies: ${names(chosen)}.`,
    partial.length > 0 && `In ${names(partial)}, the indices that succeeded do not run again.`,
    finals.length > 0 && `Afterwards, the workflow's final tasks run again: ${names(finals)}.`,
    finals.some((node) => node.on_failure) && "A failure handler runs only if a task has failed.",
    others.length > 0 && `These tasks do not run again: ${names(others)}.`,
    chosen.some((node) => node.after_when) && "A task is skipped if the condition on its dependency is not met.",
  ].map((text) => text && h("p", null, text));
}

/**
 * A bulk retry keeps the order within a request, and the order of the IDs keeps it between requests.
 * @param {GraphNode[]} sorted
 */
async function retryAll(sorted) {
  let done = 0;
  for (let first = 0; first < sorted.length; first += IDS_MAX) {
    const ids = sorted.slice(first, first + IDS_MAX).map((node) => node.id);
    let after = "";
    do {
      const part = await post("/tasks/retry", { query: { ids: ids.join(), after } });
      done += part.done;
      after = part.next;
    } while (after);
  }
  return done;
}

/** @param {Page} page @param {string} group @param {number} first The task to start from, or 0 for all tasks. */
async function rerun(page, group, first) {
  /** @type {{nodes: GraphNode[], complete: boolean}} */
  const { nodes, complete } = await page.get(`/groups/${encodeURIComponent(group)}/graph`);
  if (!complete) throw new Error(`${group} has too many tasks to run again from here. Use dtss retry.`);
  const sorted = dependenciesFirst(nodes);
  const isFinal = (/** @type {GraphNode} */ node) => node.after_group === group;
  const chosen = first ? downstream(sorted, first) : sorted.filter((node) => !isFinal(node) || sorted.every(isFinal));
  if (chosen.length === 0) throw new Error(`Task ${first} has already been retried. Open its retry.`);
  const unfinished = chosen.filter((node) => !isFinished(node.state));
  if (unfinished.length > 0)
    throw new Error(`These tasks have not finished: ${names(unfinished)}. Wait for them, or cancel them.`);
  const included = new Set(chosen);
  const rest = sorted.filter((node) => !included.has(node));
  // The scheduler itself runs the final tasks again after a retry of any other task.
  const finals = new Set(chosen.every(isFinal) ? [] : rest.filter(isFinal));
  const others = rest.filter((node) => !finals.has(node));
  const question = {
    title: first ? `Run ${nodeName(chosen[0])} and its downstream tasks again?` : `Run all of ${group} again?`,
    body: consequences(chosen, [...finals], others),
    action: `Run ${plural(chosen.length, "task")} again`,
  };
  if (!(await confirm(question))) return null;
  const done = await retryAll(chosen);
  if (first && !page.signal.aborted) location.hash = href.workflow(group);
  const left = chosen.length - done;
  return `Submitted ${plural(done, "task")} again.${left > 0 ? ` Left out ${number(left)} (already retried or removed).` : ""}`;
}

/** @param {Page} page @param {string} group @param {number} first The task to start from, or 0 for all tasks. */
export function rerunButton(page, group, first = 0) {
  const label = first ? "Run again with downstream tasks" : "Run the whole workflow again";
  return button(label, () => act(() => rerun(page, group, first)));
}
