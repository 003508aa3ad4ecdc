// SPDX-License-Identifier: MIT
// Explains at the top of a workflow why it failed or is not running, and retries or cancels it.
import { optional, post, request } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { ago, plural } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href, taskName } from "../core/links.js";
import { can } from "../core/session.js";
import { ACTIVE, FAILURES, WAITING, capitalize, outcome } from "../core/states.js";
import { button, notice } from "../core/widgets.js";
import { STUCK } from "./overview_attention.js";
import { total } from "./parts.js";
import { hasEnded } from "./run_model.js";
import { descendantsNote } from "./task_children.js";
import { itemOf } from "./task_flow.js";
import { failedIndicesText, loadFailedIndices } from "./task_indices.js";
import { detailText, exceptionOf } from "./task_model.js";
import { needsExplanation } from "./task_why.js";
import { hasFailed, nodeName } from "./workflow_node.js";
import { rerunButton } from "./workflow_rerun.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */
/** @typedef {import("./parts.js").Counts} Counts */
/** @typedef {import("./task_indices.js").FailedIndices} FailedIndices */
/** @typedef {{node: GraphNode, task: any, indices: FailedIndices | null, why: any, output: string}} Failure */

const FAILURES_SHOWN = 3;
const TAIL = { bytes: 2048, lines: 6 };
const ESCAPES = new RegExp(`${String.fromCharCode(27)}\\[[0-?]*[ -/]*[@-~]`, "g");

/**
 * The last lines that a task wrote, preferably to standard error.
 * @param {Page} page @param {number} id
 */
async function lastLines(page, id) {
  for (const stream of ["stderr", "stdout"]) {
    const text = await optional(
      request("GET", `/tasks/${id}/tail`, { query: { stream, bytes: TAIL.bytes }, signal: page.signal }, (response) =>
        response.text(),
      ),
    );
    const lines = (text || "")
      .replace(ESCAPES, "")
      .trimEnd()
      .split(/\r?\n/)
      .map((line) => line.slice(line.lastIndexOf("\r") + 1));
    if (lines.join("")) return lines.slice(-TAIL.lines).join("\n");
  }
  return "";
}

/**
 * An array is explained by its first failed index.
 * @param {Page} page @param {GraphNode} node @returns {Promise<Failure>}
 */
async function loadFailure(page, node) {
  const own = await optional(page.get(`/tasks/${node.id}`));
  const indices = await loadFailedIndices(page, own);
  const task = indices ? indices.tasks[0] : own;
  const why = task && needsExplanation(task) && (await optional(page.get(`/tasks/${task.id}/explain`)));
  return { node, task, indices, why, output: task && task.attempts.length > 0 ? await lastLines(page, task.id) : "" };
}

/**
 * Explains a task that keeps the workflow from going on, if there is one.
 * @param {Page} page @param {GraphNode[]} nodes
 */
async function loadWaiting(page, nodes) {
  const idle = !nodes.some((node) => ACTIVE.includes(node.state) && !node.indices);
  const oldest = (/** @type {string} */ state) =>
    nodes.filter((node) => node.state === state).sort((a, b) => a.id - b.id)[0];
  const node = (idle ? ["ready", "held", "delayed", "blocked"] : ["ready"]).map(oldest).find(Boolean);
  if (!node || (node.state === "blocked" && nodes.some((other) => ACTIVE.includes(other.state)))) return null;
  const why = await optional(page.get(`/tasks/${node.id}/explain`));
  const passing = why && ["dispatching", "leased", "running", "finished"].includes(why.why);
  return why && !passing && (idle || STUCK.includes(why.why)) ? { node, why } : null;
}

/**
 * Returns a function that loads the explanations. A finished task does not change, so it is read only once.
 * @param {Page} page
 */
export function troubleLoader(page) {
  /** @type {Failure[]} */
  let known = [];
  return async (/** @type {GraphNode[]} */ nodes) => {
    const failed = nodes.filter(hasFailed).sort((a, b) => (a.finished_ms || 0) - (b.finished_ms || 0) || a.id - b.id);
    const cached = (/** @type {GraphNode} */ node) =>
      known.find((old) => old.node.id === node.id && old.node.finished_ms && old.output);
    const [failures, waiting] = await Promise.all([
      Promise.all(failed.slice(0, FAILURES_SHOWN).map((node) => cached(node) || loadFailure(page, node))),
      loadWaiting(page, nodes),
    ]);
    known = failures;
    return { failures, failedCount: failed.length, waiting };
  };
}

/**
 * Repeats a bulk request until it is complete.
 * @param {string} verb @param {import("../core/api.js").Query} query
 */
async function bulk(verb, query) {
  const sum = { found: 0, done: 0 };
  let after = "";
  let last; // Only the last response of a dry run counts descendants.
  do {
    const response = await post(`/tasks/${verb}`, { query: { ...query, after } });
    sum.found += response.found;
    sum.done += response.done;
    after = response.next;
    last = response;
  } while (after);
  return { ...sum, last };
}

/**
 * Retries the tasks in some states. The scheduler then resubmits the skipped and the final tasks.
 * @param {string} group @param {GraphNode[]} nodes @param {string[]} states
 */
async function retry(group, nodes, states) {
  const query = { group, state: states.join() };
  const { found } = await bulk("retry", { ...query, dry_run: "yes" });
  if (found === 0) return "There is nothing left to retry.";
  const body = [
    h("p", null, "Skipped dependents then run too. Tasks and array indices that succeeded do not run again."),
    nodes.some((node) => node.after_group === group) &&
      h("p", null, "The workflow's final tasks run again afterwards."),
  ];
  if (
    !(await confirm({
      title: `Retry ${plural(found, "task")} of ${group}?`,
      body,
      action: `Retry ${plural(found, "task")}`,
    }))
  )
    return null;
  const { done } = await bulk("retry", query);
  return `Retried ${plural(done, "task")}.`;
}

/** @param {string} group */
async function cancel(group) {
  const { found, last } = await bulk("cancel", { group, dry_run: "yes" });
  if (found === 0) return "There is nothing left to cancel.";
  const body = h(
    "p",
    null,
    "Running tasks are stopped, and waiting tasks do not start. A final task still runs, unless the run is queued.",
  );
  if (
    !(await confirm({
      title: `Cancel ${plural(found, "task")} of ${group}?`,
      body: [body, descendantsNote(last)],
      action: `Cancel ${plural(found, "task")}`,
      danger: true,
    }))
  )
    return null;
  await bulk("cancel", { group });
  return `Cancelled ${group}.`;
}

/**
 * A finished run is repaired by a rerun. An unfinished run, and a group that is no run, can only have tasks retried.
 * @param {Page} page @param {import("./run_model.js").RunRecord | null} run @param {GraphNode[]} nodes
 * @param {Counts} counts
 */
export function workflowActions(page, run, nodes, counts) {
  const [group] = page.params;
  const failed = total(counts, FAILURES) > 0 || nodes.some(hasFailed);
  if (can("submit") && run && hasEnded(run)) {
    const kinds = [run.state !== "succeeded" && run.state, run.stale_tasks && "stale"].filter(Boolean).join(" and ");
    const stale = (run.stale_tasks || []).some(({ reason }) => reason === "downstream_run") || undefined;
    return [
      rerunButton("Rerun…", page, group, {}),
      kinds && rerunButton(`Rerun the ${kinds} tasks…`, page, group, { failed: true, stale }),
    ];
  }
  return (
    can("submit") && [
      total(counts, [...WAITING, ...ACTIVE]) > 0 &&
        button("Cancel the workflow", () => act(() => cancel(group)), { kind: "danger" }),
      counts.cancelled > 0 &&
        button(
          failed ? "Retry failed and cancelled" : "Retry the cancelled tasks",
          () => act(() => retry(group, nodes, [...FAILURES, "cancelled"])),
          { icon: "retry" },
        ),
      failed &&
        button("Retry the failed tasks", () => act(() => retry(group, nodes, FAILURES)), {
          icon: "retry",
          kind: "primary",
        }),
    ]
  );
}

/** @param {Failure} failure */
function failureSection({ node, task, indices, why, output }) {
  const last = (task && task.attempts[task.attempts.length - 1]) || {};
  const state = task ? task.state : node.state;
  const exception = task && exceptionOf(task);
  const detail = detailText(last);
  return h(
    "div.failure",
    { key: node.id },
    h(
      "div.failure-head",
      null,
      icon(state),
      h(
        "h2",
        null,
        h("a", { href: href.task(task ? task.id : node.id) }, h("bdi", null, task ? taskName(task) : nodeName(node))),
        state === "quarantined" ? " was quarantined: " : ` ${state}: `,
        exception || outcome(task || node).replace(/^./, (first) => first.toLowerCase()) || "some of its indices failed",
      ),
      h(
        "span.hint",
        null,
        task && ago(task.finished_at),
        last.worker && ` on ${last.worker}`,
        last.attempt > 1 && `, attempt ${last.attempt}`,
      ),
    ),
    why && (output || !detail) && h("p", { key: "reason" }, capitalize(why.text), "."),
    task && itemOf(task) && h("p.truncate", { key: "item" }, "Item: ", h("code", null, itemOf(task))),
    indices && indices.count > 1 && h("p", { key: "indices" }, failedIndicesText(indices), "."),
    detail && !exception && !(output && last.last_line) && h("p", null, capitalize(detail)),
    output ? h("pre.failure-output", null, output) : last.started_at && h("p.muted", null, "No output was recorded."),
  );
}

/**
 * @param {string} group @param {Awaited<ReturnType<ReturnType<typeof troubleLoader>>>} trouble @param {Counts} counts
 */
export function troubleNotices(group, { failures, failedCount, waiting }, counts) {
  const more = failedCount - failures.length;
  return [
    failures.length > 0 &&
      h(
        "section.failures.tone-bad",
        { "aria-label": "Cause of the failure" },
        failures.map(failureSection),
        (more > 0 || counts.skipped > 0) &&
          h(
            "p.failure-footer",
            null,
            more > 0 && [
              h(
                "a",
                { href: href.tasks({ group, state: FAILURES.join(), retried: "no", indices: "no" }) },
                `${plural(more, "more task")} failed`,
              ),
              ". ",
            ],
            counts.skipped > 0 && `${plural(counts.skipped, "task was", "tasks were")} skipped.`,
          ),
      ),
    waiting &&
      notice(
        STUCK.includes(waiting.why.why) ? "warn" : "wait",
        h("a", { href: href.task(waiting.node.id) }, h("bdi", null, nodeName(waiting.node))),
        ` ${waiting.node.check_every_ms ? "is waiting" : "has not started"}: ${waiting.why.text}`,
        waiting.node.after_run && [". ", h("a", { href: href.schedule(waiting.node.after_run) }, "Open the schedule")],
      ),
  ];
}
