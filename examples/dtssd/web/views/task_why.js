// SPDX-License-Identifier: MIT
// Explains why a task is not running or why it failed. The explanation follows dependencies to the root cause.
import { optional, post } from "../core/api.js";
import { act, confirm, copyable } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { ago, duration, elapsed, plural } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href, shellQuote, taskLink, taskName } from "../core/links.js";
import { can } from "../core/session.js";
import {
  FAILURES, capitalize, isFinished, isLeftOut, isStale, look, markOf, outcome, stateBadge,
} from "../core/states.js";
import { button } from "../core/widgets.js";
import { taskButton } from "./task_actions.js";
import { Painter, coloursReady } from "./task_ansi.js";
import { failedIndicesText, loadFailedIndices } from "./task_indices.js";
import { fromLineStart, readTail } from "./task_log.js";
import {
  detailText, endOf, exceptionOf, hasFailed, isSuspended, lastAttempt, progress, splitDetail,
} from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("../core/dom.js").Child} Child */
/** @typedef {{why: string, text: string, subject?: string, waits_for?: number}} Explanation */
/** @typedef {{stream: string, attempt: number, lines: Child}} Excerpt */
/** @typedef {{task: Task, explanation: Explanation, excerpt: Excerpt | null}} Finding */
/** @typedef {import("./task_indices.js").FailedIndices} FailedIndices */
/** @typedef {{own: Finding, root: Finding | null, via: number[], indices: FailedIndices | null}} Diagnosis */

const EXCERPT_BYTES = 4096;
const EXCERPT_LINES = 10;
const CHAIN_MAX = 8;
/** No worker can take the task until somebody changes the cluster. */
const STUCK = ["no_workers", "no_tag", "no_tag_set", "not_online", "paused"];
const LEFT_OUT = "This is not a failure. To decide again, rerun the workflow from the task that chose the branch.";
const EXPLAINED = ["left_out", "invalid_items", "replaced", "start_deadline", "lost_max", "rule"];
const QUEUE_LIMITS = ["paused", "queue_concurrency", "queue_rate"];

/**
 * The last lines that a failed attempt wrote.
 * @param {Page} page @param {Task} task @returns {Promise<Excerpt | null>}
 */
async function readExcerpt(page, task) {
  const { length: attempt } = task.attempts || [];
  for (const stream of task.one_output ? ["stdout"] : ["stderr", "stdout"]) {
    const [tail] = await Promise.all([
      optional(readTail(task.id, { attempt, stream, bytes: EXCERPT_BYTES }, page.signal)),
      coloursReady,
    ]);
    const text = tail ? new TextDecoder().decode(fromLineStart(tail).data).trimEnd() : "";
    if (text) return { stream, attempt, lines: new Painter().paint(text.split("\n").slice(-EXCERPT_LINES).join("\n")) };
  }
  return null;
}

/**
 * Returns a function that loads the diagnosis of a task.
 * @param {Page} page
 */
export function diagnoser(page) {
  /**
   * The output of an ended attempt does not change.
   * @type {Map<string, Excerpt | null>}
   */
  const excerpts = new Map();
  /** @param {number} id @returns {Promise<Explanation | null>} */
  const explain = (id) => optional(page.get(`/tasks/${id}/explain`));

  /** @param {Task} task @returns {Promise<Finding>} */
  const examine = async (task) => {
    const last = lastAttempt(task);
    const key = `${task.id}/${last && last.attempt}`;
    const wanted = last && hasFailed(last) && !excerpts.has(key);
    const [explanation] = await Promise.all([
      explain(task.id),
      wanted && readExcerpt(page, task).then((found) => excerpts.set(key, found)),
    ]);
    return { task, explanation: explanation || { why: "", text: task.state }, excerpt: excerpts.get(key) || null };
  };

  /**
   * The IDs that lead from the task to the root cause.
   * @param {Finding} finding @returns {Promise<number[]>}
   */
  const chainOf = async ({ task, explanation }) => {
    if (task.culprit) return [task.culprit];
    const chain = [];
    for (let id = explanation.waits_for; id && chain.length < CHAIN_MAX;) {
      chain.push(id);
      /** @type {Explanation | null} */
      const next = await explain(id);
      id = next ? next.waits_for : 0;
    }
    return chain;
  };

  return /** @returns {Promise<Diagnosis>} */ async (/** @type {Task} */ task) => {
    const own = await examine(task);
    const ownIndices = task.culprit ? null : await loadFailedIndices(page, task);
    const via = ownIndices ? [] : await chainOf(own);
    const id = via.pop();
    let root = null;
    if (ownIndices) root = ownIndices.tasks[0];
    else if (id) root = await optional(page.get(`/tasks/${id}`));
    const indices = ownIndices || (await loadFailedIndices(page, root));
    return { own, root: root ? await examine(root) : null, via, indices };
  };
}

/** @param {Finding} finding @returns {Child} */
function headline({ task, explanation }) {
  const last = lastAttempt(task);
  const mark = markOf(task);
  if (mark !== undefined) return `${outcome(task)} without running${mark && `: ${mark}`}`;
  if (exceptionOf(task)) return h("bdi", null, exceptionOf(task));
  if (task.indices && ["succeeded", "indices_failed"].includes(task.reason || ""))
    return capitalize(progress(task.indices));
  if (task.reason === "succeeded") return ["Succeeded in ", elapsed(task.started_at, endOf(task))];
  if (task.reason === "cancel")
    return task.stopping
      ? "Cancelled; its process is still stopping"
      : `Cancelled ${last ? "after" : "before"} it started`;
  if (task.reason === "timeout" && task.timeout_ms) return `${outcome(task)} after ${duration(task.timeout_ms)}`;
  if (task.state === "delayed" && task.due_at && task.reason !== "not_yet" && !isSuspended(task))
    return [outcome(task), last ? "; it runs again " : "; it starts ", ago(task.due_at)];
  if (task.reason === "evaluating") return outcome(task);
  if (task.culprit) return "Skipped because of a dependency";
  return (isFinished(task.state) && outcome(task)) || capitalize(explanation.text);
}

/**
 * Whether the scheduler's explanation of a finished task tells more than its reason.
 * @param {Task} task
 */
export function needsExplanation({ state, reason = "", run_if: condition, run_unless: opposite }) {
  return EXPLAINED.includes(reason) || (state === "failed" && Boolean(condition || opposite));
}

/**
 * The facts below the headline.
 * @param {Finding} finding @returns {Child}
 */
function particulars({ task, explanation }) {
  const last = lastAttempt(task);
  const failed = last && hasFailed(last) ? last : null;
  const exception = exceptionOf(task);
  const { remark } = splitDetail(exception && last && exception.includes(detailText(last)) ? {} : last);
  const limit = (task.retry && task.retry.attempts_max) || 1;
  const where = failed && failed.worker && [" on ", h("a", { href: href.worker(failed.worker) }, failed.worker)];
  return [
    (needsExplanation(task) || isStale(task)) && h("p", { key: "explanation" }, capitalize(explanation.text), "."),
    isLeftOut(task) ? h("p", { key: "left out" }, LEFT_OUT) : remark && h("p", { key: "remark" }, remark),
    failed &&
      h(
        "p.muted",
        { key: "attempt" },
        `Attempt ${failed.attempt}${limit > 1 && failed.attempt <= limit ? ` of ${limit}` : ""} ended `,
        ago(failed.ended_at),
        where,
        ". ",
        exception && task.due_at && task.state === "delayed"
          ? ["The next attempt starts ", ago(task.due_at), "."]
          : task.state !== "failed" && `${outcome(exception ? task : failed)}.`,
      ),
  ];
}

/** @param {Finding} finding */
function lastLines({ task, excerpt }) {
  const { lastLine } = splitDetail(lastAttempt(task));
  if (!excerpt && (!lastLine || task.check_every_ms || exceptionOf(task))) return null;
  const label = excerpt ? `Last lines of ${task.one_output ? "the output" : excerpt.stream}` : "Last line of stderr";
  return h(
    "figure.excerpt",
    null,
    h("figcaption", null, label),
    h("pre.terminal", null, excerpt ? excerpt.lines : lastLine),
  );
}

/** @param {string} name */
async function sendSignal(name) {
  const body = h(
    "p",
    null,
    "Every task that waits for this signal continues, and every schedule with this signal runs.",
  );
  if (!(await confirm({ title: `Send the signal ${name}?`, body, action: "Send the signal" }))) return null;
  await post(`/signals/${encodeURIComponent(name)}`);
  return `Sent the signal ${name}.`;
}

/** @param {string} name */
function signalAdvice(name) {
  return [
    can("submit") &&
      h(
        "div.actions",
        null,
        button("Send the signal", () => act(() => sendSignal(name)), { kind: "primary" }),
      ),
    h("p", null, "To send the signal from a terminal:"),
    copyable(shellQuote(["dtss", "signal", ...(name.startsWith("-") ? ["--"] : []), name])),
  ];
}

/**
 * What the reader can do about a waiting task.
 * @param {Finding} finding
 */
function advice({ task, explanation: { why, subject = "" } }) {
  const link = (/** @type {string} */ target, /** @type {string} */ text) => h("a.button", { href: target }, text);
  if (why === "no_workers")
    return [h("p", null, "Start an agent on a machine that should run tasks:"), copyable("dtss-agent")];
  if (why === "signal" && task.awaits) return signalAdvice(task.awaits);
  if (why === "concurrency" || why === "rate")
    return h("div.actions", null, link(href.limit(subject), "Show the limit"));
  if (QUEUE_LIMITS.includes(why)) return h("div.actions", null, link("#/queues", "Show the queues"));
  if (why === "group" && task.after_group)
    return h("div.actions", null, link(href.workflow(task.after_group), "Open the workflow"));
  return (
    [...STUCK, "resource", "busy"].includes(why) &&
    h(
      "div.actions",
      null,
      link("#/workers", "Show the workers"),
      why === "not_online" && h("span.hint", null, "You can undo a drain or a cordon there."),
      !STUCK.includes(why) && link(href.tasks({ state: "running" }), "Show the running tasks"),
    )
  );
}

/**
 * A name that fits on a button.
 * @param {Task} task
 */
function shortName(task) {
  return task.name && taskName(task).length <= 24 ? taskName(task) : `task ${task.id}`;
}

/**
 * How the root cause relates to the task.
 * @param {Task} task @param {Task} root
 */
function relation(task, root) {
  if (task.culprit) return FAILURES.includes(root.state) ? "Failed dependency" : "Dependency";
  return task.indices && task.indices.failed && root.array_of ? "First failed index" : "Waiting for";
}

/** @param {AbortSignal} signal @param {Diagnosis} diagnosis */
function rootCause(signal, { own, root, via, indices }) {
  if (!root)
    return (
      own.task.culprit &&
      h("p", null, `The dependency, task ${own.task.culprit}, was removed, or your role may not read it.`)
    );
  const { task } = root;
  const short = shortName(task);
  const action =
    task.state === "held"
      ? taskButton("release", task, signal, { label: `Release ${short}`, kind: "primary" })
      : own.task.culprit &&
        task.state !== "succeeded" &&
        taskButton("retry", task, signal, { label: `Retry ${short}`, kind: "primary" });
  return h(
    "div.root-cause",
    null,
    h(
      "div.row",
      null,
      h("span.muted", null, relation(own.task, task)),
      taskLink(task),
      stateBadge(task),
      via.length > 0 && h("span.muted", null, `through ${plural(via.length, "other task")}`),
    ),
    h("h3", null, headline(root)),
    indices && h("p", { key: "indices" }, failedIndicesText(indices), "."),
    particulars(root),
    lastLines(root),
    advice(root),
    action &&
      h(
        "div.actions",
        null,
        action,
        own.task.culprit && h("span.hint", null, "This also runs the tasks that were skipped because of it."),
      ),
  );
}

/** @param {AbortSignal} signal As for taskButton(). @param {Diagnosis} diagnosis */
export function whyPanel(signal, diagnosis) {
  const { own, root } = diagnosis;
  const stuck = STUCK.includes((root || own).explanation.why);
  const failed = own.task.culprit && root && FAILURES.includes(root.task.state) && root.task;
  const tone = stuck || own.task.culprit ? "warn" : look(own.task).tone;
  const lines = !exceptionOf(own.task) && lastLines(own); // The card with the output has the whole traceback.
  return h(
    `section.why.card.tone-${tone}`,
    { "aria-label": "Explanation" },
    h(
      "div.why-headline",
      null,
      icon(stuck ? "warning" : look(own.task).icon),
      h("h2", null, failed ? `Skipped because ${shortName(failed)} failed` : headline(own)),
    ),
    h("div.why-body", null, particulars(own), lines, advice(own), rootCause(signal, diagnosis)),
  );
}
