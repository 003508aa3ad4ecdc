// SPDX-License-Identifier: MIT
// The cards of the task page that describe the task: attempts, specification, related tasks and result.
import { downloadUrl } from "../core/api.js";
import { cellOf } from "../core/cells.js";
import { copyable } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { at, bytes, duration, elapsed, millis, number, plural } from "../core/format.js";
import { icon } from "../core/icons.js";
import { commandText, href, taskLink } from "../core/links.js";
import { FAILURES, TONES, capitalize, look, outcome, stateBadge } from "../core/states.js";
import { card, facts } from "../core/widgets.js";
import { sourceOf } from "./task_flow.js";
import { exceptionOf, hasFailed, hasRaised, isSuspended, lastAttempt, originOf, splitDetail } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {import("./task_model.js").Attempt} Attempt */
/** @typedef {import("../core/dom.js").Child} Child */

const ATTEMPTS_SHOWN = 20;

/** @type {Record<string, string>} */
const PULLS = { missing: "If missing", always: "Always", never: "Never" };

/** @type {Record<string, string>} */
const CONDITIONS = {
  any: "any outcome",
  notok: "must fail",
  except: "must fail because of its worker",
  started: "must start",
  each: "index by index",
  join: "must succeed or be left out",
  else: "must fail, or this task is left out",
  items: "lists the items",
};

/**
 * An item of a timeline, with the icon of a state.
 * @param {string} key
 * @param {string} state
 * @param {Child} title
 * @param {string | undefined} time
 * @param {...Child} details
 */
export function moment(key, state, title, time, ...details) {
  return h(
    "li",
    { key },
    h(`span.toned.tone-${look({ state }).tone}`, null, icon(state)),
    h("div", null, h("div.moment", null, h("span", null, title), time && h("span.muted", null, at(time))), details),
  );
}

/** These attempts ran a condition or a check, and not the task's command. */
const CHECK_REASONS = ["left_out", "condition_passed", "not_yet"];

/**
 * The task state whose icon stands for the attempt.
 * @param {Attempt} attempt
 */
function attemptState(attempt) {
  if (attempt.state !== "ended") return "running";
  if (attempt.control === "snooze" || attempt.control === "suspend") return "delayed";
  if (attempt.cause === "released" && !attempt.started_at) return "info";
  if (hasFailed(attempt)) return "failed";
  return attempt.cause === "cancel" ? "cancelled" : "succeeded";
}

/** @param {Attempt} attempt */
function usageText({ peak_memory: memory, cpu_ms: cpu }) {
  return [memory && `peak memory ${bytes(memory)}`, cpu !== undefined && `CPU time ${duration(cpu)}`]
    .filter(Boolean)
    .join(", ");
}

/** @param {Attempt} attempt */
function controlText({ control, continued, delay_ms: delay = 0 }) {
  if (continued) return "The next attempt has the same steps and output, and stands for the latest run.";
  if (control === "fatal") return "The handler ruled out further attempts.";
  if (control === "suspend") return "The job gave up its slot while it waits.";
  return control && `The handler asked to run again after ${duration(delay)}.`;
}

/** @param {Task} task @param {Attempt} attempt */
function attemptStatus(task, attempt) {
  if (hasRaised(task, attempt)) return "Failed";
  if (attempt.continued) return "Continued";
  return attempt.state === "ended" ? outcome(attempt) : capitalize(attempt.state);
}

/**
 * @param {import("../core/page.js").Page} page
 * @param {Task} task @param {Attempt} attempt @param {string} readySince
 */
function attemptMoment(page, task, attempt, readySince) {
  const check = CHECK_REASONS.includes(attempt.reason || "");
  const isHeadline = exceptionOf(task) && attempt === lastAttempt(task);
  const { remark, lastLine } = splitDetail(isHeadline ? {} : attempt);
  const ended = attempt.state === "ended";
  const state = check ? "info" : attemptState(attempt);
  const usage = usageText(attempt);
  const began = attempt.started_at || attempt.granted_at;
  const showOutput = () =>
    page.root.querySelectorAll("[aria-label=Output]").forEach((node) => node.scrollIntoView({ block: "nearest" }));
  return moment(
    `attempt ${attempt.attempt}`,
    state,
    [
      h("a", { href: page.href({ attempt: attempt.attempt }), onclick: showOutput }, `Attempt ${attempt.attempt}`),
      ": ",
      attemptStatus(task, attempt),
    ],
    began,
    h(
      "p.hint",
      null,
      `Waited ${duration(millis(began) - millis(readySince))}`,
      attempt.started_at && [ended ? ", ran " : ", running for ", elapsed(attempt.started_at, attempt.ended_at)],
      attempt.worker && [
        attempt.started_at ? " on " : ", assigned to ",
        h("a", { href: href.worker(attempt.worker) }, attempt.worker),
      ],
    ),
    usage && h("p.hint", { key: "usage" }, capitalize(usage)),
    attempt.control && !check && h("p.hint", { key: "control" }, controlText(attempt)),
    attempt.image_digest &&
      h("p.hint.mono.truncate", { key: "digest", title: attempt.image_digest }, `Image ${attempt.image_digest}`),
    (lastLine || (remark && !check)) && h("p.hint.mono.truncate", { title: attempt.detail }, lastLine || remark),
  );
}

/** @param {import("../core/page.js").Page} page @param {Task} task */
export function timelineCard(page, task) {
  const { attempts = [] } = task;
  const hidden = Math.max(0, attempts.length - ATTEMPTS_SHOWN);
  return card(
    "Timeline",
    null,
    h(
      "ol.timeline",
      null,
      moment(
        "submitted",
        "plus",
        task.retry_of
          ? ["Retry of ", h("a", { href: href.task(task.retry_of) }, `task ${task.retry_of}`)]
          : "Submitted",
        task.created_at,
      ),
      hidden > 0 && moment("hidden", "retry", plural(hidden, "earlier attempt"), undefined),
      attempts.map(
        (attempt, i) =>
          i >= hidden && attemptMoment(page, task, attempt, (i > 0 && attempts[i - 1].ended_at) || task.created_at),
      ),
      task.due_at &&
        task.state === "delayed" &&
        moment("due", "delayed", isSuspended(task) ? "Due to resume" : "Due to start", task.due_at),
      task.finished_at && moment("finished", look(task).icon, look(task).text, task.finished_at),
    ),
  );
}

/** @param {Child[]} items */
function tags(items) {
  return (
    items.length > 0 &&
    h(
      "div.tags",
      null,
      items.map((item) => h("span.tag", null, item)),
    )
  );
}

/** @param {[string, number]} resource */
function resourceText([name, amount]) {
  if (name === "cpu") return plural(amount / 1000, "CPU");
  return name === "memory" ? `${bytes(amount)} memory` : `${name}=${amount}`;
}

/**
 * Pairs that are shown on request.
 * @param {Record<string, string> | undefined} pairs @param {string} noun
 */
function folded(pairs, noun) {
  const lines = Object.entries(pairs || {}).map((pair) => pair.join("="));
  return (
    lines.length > 0 &&
    h("details", null, h("summary", null, plural(lines.length, noun)), h("pre.plain", null, lines.join("\n")))
  );
}

/** @param {Record<string, string | number>} [limits] */
function limitTags(limits = {}) {
  return tags(Object.entries(limits).map(([key, value]) => h("a", { href: href.limit(key) }, `${key}=${value}`)));
}

/** @param {Task} task */
function debounceText({ debounce, debounce_ms: wait = 0, debounce_max_ms: max }) {
  return debounce && `${debounce}, for ${duration(wait)}${max ? ` (at most ${duration(max)})` : ""}`;
}

/** @param {Task} task */
export function detailsCard(task) {
  const { group, schedule, ...labels } = task.labels || {};
  const link = (/** @type {string} */ target, /** @type {string} */ text) => h("a", { href: target }, text);
  const limit = (task.retry && task.retry.attempts_max) || 1;
  return card(
    "Details",
    null,
    facts([
      ["Queue", link(href.tasks({ queue: task.queue }), task.queue)],
      ["Cell", cellOf(task.id) || null],
      ["Workflow", group && link(href.workflow(group), group)],
      ["Schedule", schedule && link(href.schedule(schedule), schedule)],
      ["Parent", task.parent && link(href.task(task.parent), `Task ${task.parent}`)],
      ["Array", task.array_of && [`Index ${task.array} of `, link(href.task(task.array_of), `task ${task.array_of}`)]],
      ["Owner", task.owner && link(href.tasks({ owner: task.owner }), task.owner)],
      ["Key", task.key && h("span.mono", null, task.key)],
      ["Priority", task.priority || null],
      ["Retries", limit > 1 ? `Up to ${number(limit - 1)}` : "None"],
      ["Requeue", task.no_requeue && "Never; the task fails if its worker is lost or stops"],
      ["Rights", task.owner_rights && "All rights of its owner"],
      ["Shell", task.checked_shell && "Stops at the first failure"],
      ["Snoozes", task.snoozes && !(task.check_every_ms || task.run_if || task.run_unless) ? number(task.snoozes) : null],
      ["Time limit", task.timeout_ms ? duration(task.timeout_ms) : "None"],
      ["Concurrency", limitTags(task.concurrency)],
      ["Rate", limitTags(task.rate)],
      ["Debounce", debounceText(task)],
      ["Strict", task.strict && "A warning fails the task"],
      ["Allowed warnings", tags(task.allow || [])],
      ["Fair key", task.fair_key],
      ["Required tags", tags(task.tags || [])],
      ["Preferred tags", tags(task.prefer_tags || [])],
      ["Avoided tags", tags(task.avoid_tags || [])],
      ["Resources", tags(Object.entries(task.resources || {}).map(resourceText))],
      ["Image", task.image && h("span.mono", null, task.image)],
      ["Entrypoint", task.entrypoint === "" ? "None" : task.entrypoint],
      ["Pull", task.image && PULLS[task.pull || "missing"]],
      ["Network", task.network && capitalize(task.network)],
      ["Volumes", tags(task.volumes || [])],
      ["Uploads", task.uploads && h("span.mono", { title: task.uploads }, task.uploads.slice(0, 12))],
      ["Artifacts", tags(task.artifacts || [])],
      ["User", task.user],
      ["Directory", task.cwd && h("span.mono", null, task.cwd)],
      ["Secrets", tags(task.secrets || [])],
      [
        "Labels",
        tags(
          Object.entries(labels).map(([name, value]) =>
            link(href.tasks({ label: `${name}=${value}` }), `${name}=${value}`),
          ),
        ),
      ],
      ["Environment", folded(task.env, "variable")],
      ["Headers", folded(task.headers, "header")],
    ]),
  );
}

/** @param {Task} task */
export function commandCard({ id, argv = [], image, payload, after_run: awaited }) {
  const absent = image
    ? "This task runs its image's own command."
    : `This task has no command. ${awaited && !payload ? "It only waits for a run" : "A connected client handles it"}.`;
  return card(
    "Command",
    null,
    h(
      "div.stack.tight",
      null,
      argv.length > 0 ? copyable(commandText({ argv })) : h("p.muted", null, absent),
      payload && [h("p.hint", { key: "payload" }, "Payload (the first 4 KiB):"), h("pre.plain", null, payload)],
      h(
        "p.hint",
        null,
        "In a terminal: ",
        h("code", null, `dtss show ${id}`),
        " ",
        h("code", null, `dtss logs ${id}`),
        " ",
        h("code", null, `dtss why ${id}`),
      ),
    ),
  );
}

/** @param {string} title @param {Task[]} tasks @param {Child} footer @param {(task: Task) => Child} [note] */
export function relatedCard(title, tasks, footer, note) {
  return card(
    title,
    null,
    h(
      "ul.related",
      null,
      tasks.map((task) =>
        h(
          "li",
          { key: task.id },
          h("span", null, taskLink(task), note && h("span.hint", null, " ", note(task))),
          stateBadge(task),
        ),
      ),
    ),
    footer,
  );
}

/** @param {Task} task @param {Task[]} dependencies */
export function dependenciesCard({ after = [], after_when: conditions = [] }, dependencies) {
  const others = after.length - dependencies.length;
  return (
    after.length > 0 &&
    relatedCard(
      "Dependencies",
      dependencies,
      others > 0 &&
        h(
          "p.hint.more",
          null,
          `${plural(others, "dependency", "dependencies")} not shown. `,
          h(
            "a",
            { href: href.tasks({ ids: after.slice(0, 500).join() }) },
            after.length > 500 ? "List the first 500" : "List them",
          ),
        ),
      (dependency) => CONDITIONS[conditions[after.indexOf(dependency.id)]],
    )
  );
}

/** @param {Task} task @param {{tasks: Task[], next: number | null}} dependents */
export function dependentsCard({ id }, { tasks, next }) {
  return (
    (tasks.length > 0 || Boolean(next)) &&
    relatedCard(
      "Dependents",
      tasks,
      next && h("p.hint.more", null, h("a", { href: href.tasks({ depends_on: id }) }, "List all dependents")),
    )
  );
}

/** @param {Task} task */
export function indicesCard(task) {
  const { indices } = task;
  if (!indices) return null;
  // An array of items reserves all possible indices.
  const array = sourceOf(task) && task.array === "0-9999" ? `0-${indices.count - 1}` : task.array;
  const id = originOf(task);
  const ends = /** @type {const} */ (["succeeded", "failed", "cancelled", "skipped"]).filter(
    (state) => indices[state] > 0,
  );
  const unfinished = ends.reduce((rest, state) => rest - indices[state], indices.count);
  return card(
    "Indices",
    { actions: h("a", { href: href.tasks({ array: id }) }, "List the indices") },
    h(
      "div.stack.tight",
      null,
      h(
        "div.progress",
        null,
        ends.map((state) =>
          h(`span.tone-${TONES[state]}`, { style: { width: `${(100 * indices[state]) / indices.count}%` } }),
        ),
      ),
      h(
        "div.legend",
        null,
        ends.map((state) =>
          h(
            `a.toned.tone-${TONES[state]}`,
            { href: href.tasks({ array: id, state: state === "failed" ? FAILURES.join() : state }) },
            icon(state),
            ` ${number(indices[state])} ${state}`,
          ),
        ),
        unfinished > 0 && h("span.muted", null, `${number(unfinished)} unfinished`),
        h(
          "span.muted.truncate",
          null,
          `${task.retry_of && id === task.id ? "Indices in this retry" : "Indices"}: ${array}`,
        ),
      ),
    ),
  );
}

/** @param {Task} task @param {ArrayBuffer | null} result */
export function resultCard({ id }, result) {
  if (!result) return null;
  const text = new TextDecoder().decode(result);
  const download = h(
    "a.button.quiet.small",
    {
      href: downloadUrl(`/tasks/${id}/result`, { first: 1 }),
      download: `task-${id}.result`,
      title: "Download",
      "aria-label": "Download the result",
    },
    icon("download"),
  );
  const binary = text.includes("\0") || text.includes("\ufffd");
  return card(
    "Result",
    { actions: [h("span.hint", null, bytes(result.byteLength)), download] },
    binary || !text
      ? h("p.muted", null, binary ? "The result is binary data." : "The result is empty.")
      : h("pre.plain.result", { tabindex: 0 }, text),
  );
}
