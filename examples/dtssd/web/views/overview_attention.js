// SPDX-License-Identifier: MIT
// The overview's list of problems: the cluster's own, overdue schedules, failing queues and tasks, stuck tasks and workers.
import { optional } from "../core/api.js";
import { h } from "../core/dom.js";
import { ago, duration, millis, number, plural } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href, taskName } from "../core/links.js";
import { FAILURES, capitalize } from "../core/states.js";
import { button, card, tabs } from "../core/widgets.js";
import { errorProblem, errorsLoader } from "./overview_errors.js";
import { groupBy, listAll } from "./parts.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("../core/dom.js").Child} Child */
/** @typedef {import("./worker_parts.js").Worker} Worker */
/** @typedef {import("./overview_errors.js").Errors} Errors */

const FAILURES_SHOWN = 5;
const READY_READ = 50;
const EXPLAINED_MAX = 5;
const SCHEDULES_FRESH_MS = 15 * 1000;
const LONG_WAIT_MS = 15 * 60 * 1000;
const HTTP_WORKER_TAG = "dtss:leases";
/** The reasons that do not go away unless somebody acts. */
export const STUCK = ["no_workers", "no_tag", "no_tag_set", "not_online", "resource", "paused"];

/**
 * @param {{key: string, tone: string, icon: string, title: Child, text: Child, note?: Child, time?: Child,
 *   link?: [string, string], actions?: Child}} problem
 */
function item({ key, tone, icon: iconName, title, text, note, time, link, actions }) {
  return h(
    "li.problem",
    { key, class: `tone-${tone}` },
    h("span.problem-icon", null, icon(iconName)),
    h(
      "div.problem-text",
      null,
      h("div.problem-title", null, title),
      h("div.problem-cause", null, text),
      note && h("div.hint.truncate", null, note),
    ),
    h(
      "div.problem-side",
      null,
      h("span.hint", null, time),
      link && h("a.button.small", { href: link[1] }, link[0]),
      actions && h("div.row-actions", null, actions),
    ),
  );
}

/**
 * Explains the oldest ready tasks. Tasks with the same requirements wait for the same reason, so one request covers
 * them.
 * @param {Page} page
 */
async function loadStuck(page) {
  const query = { state: "ready", order: "oldest", limit: READY_READ, cursor: "start" };
  const { tasks, next, cursor } = await page.get("/tasks", query);
  /** @type {any[][]} */
  const kinds = [
    ...groupBy(tasks, (/** @type {any} */ task) =>
      JSON.stringify([task.queue, task.tags, task.resources, task.user]),
    ).values(),
  ];
  const explained = await Promise.all(
    kinds
      .slice(0, EXPLAINED_MAX)
      .map(async (same) => ({ tasks: same, why: await optional(page.get(`/tasks/${same[0].id}/explain`)) })),
  );
  const stuck = explained.filter(
    ({ tasks: [first], why }) => why && (STUCK.includes(why.why) || (why.why === "busy" && waitedLong(first))),
  );
  return [...groupBy(stuck, ({ why }) => why.text).values()].map((same) => ({
    why: same[0].why,
    tasks: same.flatMap((kind) => kind.tasks),
    more: Boolean(next || cursor),
  }));
}

/**
 * A task that had to wait for something else has been ready for an unknown time.
 * @param {any} task
 */
function waitedLong(task) {
  const readyAtOnce =
    !task.after &&
    !task.after_group &&
    !task.after_run &&
    !task.awaits &&
    !task.not_before &&
    !task.hold &&
    !task.singleton &&
    !task.started_at;
  return readyAtOnce && Date.now() - millis(task.created_at) > LONG_WAIT_MS;
}

/** @param {{why: {why: string, text: string}, tasks: any[], more: boolean}} stuck */
function stuckItem({ why, tasks, more }) {
  const [first] = tasks;
  const others = tasks.length > 1 && [
    " and ",
    h(
      "a",
      { href: href.tasks(more ? { state: "ready" } : { ids: tasks.map((task) => task.id).join() }) },
      `${tasks.length - 1}${more ? "+" : ""} more`,
    ),
  ];
  return item({
    key: `stuck ${first.id}`,
    tone: "warn",
    icon: "warning",
    title: [
      h("a", { href: href.task(first.id) }, h("bdi", null, taskName(first))),
      others,
      why.why === "busy" ? " cannot get a slot" : " cannot start",
    ],
    text: capitalize(why.text),
    time: ago(first.created_at),
    link: ["Open task", href.task(first.id)],
  });
}

/**
 * Whether the worker has left as programs do at every deploy. An HTTP worker just stops asking for jobs, and a program
 * that has closed its link is listed without slots.
 * @param {Worker} worker
 */
function hasExited({ status, leased, max_tasks: slots, tags = [] }) {
  return status !== "online" && leased === 0 && (slots === 0 || tags.includes(HTTP_WORKER_TAG));
}

/**
 * A worker that an operator took out of service is expected to go offline.
 * @param {Worker[]} workers @param {string} status
 */
function workerItem(workers, status) {
  const lost = workers
    .filter((worker) => (worker.pauses && worker.status === "online" ? "paused" : worker.status) === status)
    .filter((worker) => !worker.draining && !worker.cordoned && !hasExited(worker))
    .sort((a, b) => millis(b.last_seen_at || 0) - millis(a.last_seen_at || 0));
  if (lost.length === 0) return null;
  const names = lost
    .slice(0, 3)
    .map(({ name, cell }, i) => [i > 0 && ", ", h("a", { href: href.worker(name, cell) }, h("bdi", null, name))]);
  const one = lost.length === 1;
  return item({
    key: status,
    tone: "warn",
    icon: "workers",
    title: [
      one ? "Worker " : "Workers ",
      names,
      lost.length > 3 && ` and ${number(lost.length - 3)} more`,
      one ? " is " : " are ",
      status === "suspicious" ? "not responding" : status,
    ],
    text:
      status === "paused"
        ? "Tasks fail there and succeed elsewhere"
        : "Check that the agent is running and can reach the scheduler",
    time: status !== "paused" && lost[0].last_seen_at && ago(lost[0].last_seen_at),
    link: one ? ["Open worker", href.worker(lost[0].name, lost[0].cell)] : ["Open workers", "#/workers"],
  });
}

/** @param {{problem: string, warnings: string[], members: {url: string, holder: string, state: string}[]}} cluster */
function clusterItems({ problem, warnings, members }) {
  return [
    problem &&
      item({
        key: "store",
        tone: "bad",
        icon: "warning",
        title: "The scheduler cannot use its store",
        text: capitalize(problem),
      }),
    ...members
      .filter(({ state }) => state === "failed" || state === "silent")
      .map(({ url, holder, state }) =>
        item({
          key: holder,
          tone: "warn",
          icon: "warning",
          title: `Scheduler ${url || holder} ${state === "failed" ? "has failed" : "is not responding"}`,
          text: "It cannot take over if the leader fails. Check its log.",
        }),
      ),
    ...warnings.map((text) =>
      item({
        key: text,
        tone: "warn",
        icon: "warning",
        title: "Check the cluster's configuration",
        text: capitalize(text),
      }),
    ),
  ];
}

/** @param {any[]} schedules */
function overdueItems(schedules) {
  return schedules.flatMap(({ name, warnings = [] }) =>
    warnings
      .filter((/** @type {{code: string}} */ { code }) => code === "overdue")
      .map((/** @type {{message: string}} */ { message }) =>
        item({
          key: `overdue ${name}`,
          tone: "bad",
          icon: "warning",
          title: ["Schedule ", h("a", { href: href.schedule(name) }, h("bdi", null, name)), " is overdue"],
          text: capitalize(message),
          link: ["Open schedule", href.schedule(name)],
        }),
      ),
  );
}

/** @param {any} queue A queue that the scheduler reports as failing. */
function failingItem({ name, recent_failures: failures, recent_attempts: attempts, oldest_ready_ms: readyMs }) {
  return item({
    key: `failing ${name}`,
    tone: "bad",
    icon: "queues",
    title: ["Queue ", h("bdi", null, name), " is failing"],
    text: [
      `${failures} of the last ${attempts} attempts failed`,
      readyMs > 0 && `; the oldest ready task has waited ${duration(readyMs)}`,
    ],
    link: ["Open tasks", href.tasks({ queue: name, state: "delayed,ready,failed" })],
  });
}

/** @param {Page} page @param {string} since */
function periodTabs(page, since) {
  return tabs("Period of the failures", [
    { label: "24 hours", href: page.href({ failures: "" }), current: since === "24h" },
    { label: "7 days", href: page.href({ failures: "7d" }), current: since === "7d" },
  ]);
}

/** @param {number} shown @param {Errors} errors */
function extent(shown, { kinds, complete, since }) {
  const all = href.tasks({ state: FAILURES.join(), retried: "no", indices: "no", since });
  return h(
    "span",
    null,
    `Showing ${shown} of ${plural(kinds, "kind")} of error. `,
    !complete && "The counts are partial, because not all failures were read. ",
    h("a.underlined", { href: all }, "List the failed tasks"),
  );
}

/** @param {string} since */
function calmItem(since) {
  return item({
    key: "none",
    tone: "ok",
    icon: "succeeded",
    title: "Nothing needs attention",
    text: `No unresolved failures in the last ${since === "7d" ? "7 days" : "24 hours"}`,
  });
}

/** @param {Page} page @param {() => void} redraw */
export function attention(page, redraw) {
  let expanded = false;
  const loadErrors = errorsLoader(page);
  // The list of schedules can be long, so it is not read in every round.
  let schedules = { readAt: -Infinity, items: /** @type {any[]} */ ([]) };
  return {
    async load() {
      const since = page.query.failures === "7d" ? "7d" : "24h";
      const [errors, stuck] = await Promise.all([loadErrors(since), loadStuck(page)]);
      if (performance.now() - schedules.readAt > SCHEDULES_FRESH_MS)
        schedules = { readAt: performance.now(), items: (await listAll(page, "schedules")).items };
      return { stuck, errors };
    },

    /**
     * @param {{stuck: Parameters<typeof stuckItem>[0][], errors: Errors}} found
     * @param {Worker[]} workers @param {Parameters<typeof clusterItems>[0]} cluster @param {any[]} queues
     */
    render({ stuck, errors }, workers, cluster, queues) {
      const { since, groups, complete } = errors;
      const shown = expanded ? groups : groups.slice(0, FAILURES_SHOWN);
      const items = [
        ...clusterItems(cluster),
        ...overdueItems(schedules.items),
        ...queues.filter((queue) => queue.failing).map(failingItem),
        ...shown.map((group) => item(errorProblem(group, errors))),
        ...stuck.map(stuckItem),
        workerItem(workers, "paused"),
        workerItem(workers, "offline"),
        workerItem(workers, "suspicious"),
      ].filter(Boolean);
      if (items.length === 0 && queues.length === 0) return null;
      const toggle = () => {
        expanded = !expanded;
        redraw();
      };
      const more =
        groups.length > FAILURES_SHOWN && button(expanded ? "Show fewer" : "Show more", toggle, { kind: "small" });
      return card(
        "Needs attention",
        { flush: true, actions: periodTabs(page, since) },
        h("ul.problems", null, items.length > 0 ? items : calmItem(since)),
        (shown.length > 1 || !complete) && h("div.card-footer", null, extent(shown.length, errors), more),
      );
    },
  };
}
