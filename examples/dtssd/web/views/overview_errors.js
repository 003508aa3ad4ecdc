// SPDX-License-Identifier: MIT
// The overview's groups of errors, and the actions on one group.
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { ago, dated, number, plural } from "../core/format.js";
import { href, taskName } from "../core/links.js";
import { updates } from "../core/live.js";
import { can } from "../core/session.js";
import { FAILURES, capitalize } from "../core/states.js";
import { button } from "../core/widgets.js";
import { bulk, withoutCells } from "./task_actions.js";
import { itemOf } from "./task_flow.js";
import { slotOf } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/**
 * A group of GET /errors. The UI adds `latest`, which is the task with the ID `task`.
 * @typedef {{fingerprint: string, name: string, program?: string, message: string, reason: string, count: number,
 *   waiting: number, variants: number, task: number, last_at: string, allow_failure?: boolean,
 *   latest?: Task}} Group
 * @typedef {{since: string, groups: Group[], kinds: number, complete: boolean}} Errors `groups` may lack small ones.
 */

const TASKS_READ = 20000;
const GROUPS_MAX = 200;
/** The scheduler counts no more different messages than this. */
const VARIANTS_MAX = 10;
/** The next count waits this many times as long as the last one took, unless the reader has changed something. */
const REST_FACTOR = 20;

/**
 * A stream of ordinary failures must not push a failed workflow or a quarantined task out of sight.
 * @param {Group} group
 */
function rank({ latest }) {
  if (latest && latest.labels && latest.labels.group) return 0;
  return latest && latest.state === "quarantined" ? 1 : 2;
}

/** @param {import("../core/page.js").Page} page @param {string} since @returns {Promise<Errors>} */
async function loadErrors(page, since) {
  /** @type {{errors: Group[], complete: boolean}} */
  const { errors, complete } = await page.get("/errors", { since, limit: TASKS_READ });
  const all = errors.filter((group) => !group.allow_failure);
  const largest = all.slice(0, GROUPS_MAX);
  const ids = largest.map((group) => group.task).join();
  /** @type {{tasks: Task[]}} */
  const { tasks } = ids ? await page.get("/tasks", { ids, limit: GROUPS_MAX }) : { tasks: [] };
  const groups = largest.map((group) => ({ ...group, latest: tasks.find(({ id }) => id === group.task) }));
  return { since, complete, kinds: all.length, groups: groups.sort((a, b) => rank(a) - rank(b)) };
}

/**
 * Returns a function that loads the errors of a period, or repeats its last result while the scheduler rests.
 * @param {import("../core/page.js").Page} page
 */
export function errorsLoader(page) {
  /** @type {{errors?: Errors, restUntil: number}} */
  let cache = { restUntil: 0 };
  updates.addEventListener("action", () => (cache = { restUntil: 0 }), { signal: page.signal });
  return async (/** @type {string} */ since) => {
    const [entry, began] = [cache, performance.now()];
    if (entry.errors && entry.errors.since === since && began < entry.restUntil) return entry.errors;
    const errors = await loadErrors(page, since);
    Object.assign(entry, { errors, restUntil: performance.now() + (performance.now() - began) * REST_FACTOR });
    return errors;
  };
}

/** @param {Group} group */
function groupName({ name, program, count, latest }) {
  return count === 1 && latest ? taskName(latest) : name || program || "Unnamed tasks";
}

/**
 * Retries the failed tasks of a group, and ends the backoff of the others.
 * @param {Group} group @param {string} since
 */
async function retryAll(group, since) {
  const { fingerprint, message } = group;
  const count = (/** @type {string} */ name, /** @type {import("../core/api.js").Query} */ query) =>
    bulk(name, { ...query, dry_run: "yes" }).then((counted) => ({ ...counted, name, query }));
  // The retries come first, so that a promoted task which fails at once is not retried as well.
  const parts = [await count("retry", { fingerprint, since }), await count("promote", { fingerprint })];
  const [failed, waiting] = parts.map((part) => part.found);
  if (failed + waiting === 0) return `There are no tasks to retry.${withoutCells(parts[0].missing)}`;
  const body = [
    h("p", null, h("strong", null, groupName(group)), ": ", h("code", null, message)),
    failed > 0 && h("p", null, `${plural(failed, "failed task")} will run again, followed by the skipped dependents.`),
    waiting > 0 && h("p", null, `${plural(waiting, "task")} in backoff will start the next attempt now.`),
    parts[0].missing.size > 0 && h("p", null, withoutCells(parts[0].missing)),
  ];
  const action = `Retry ${plural(failed + waiting, "task")}`;
  if (!(await confirm({ title: `${action}?`, body, action }))) return null;
  let done = 0;
  for (const { name, query, found, start } of parts)
    if (found > 0) done += (await bulk(name, { ...query, after: start })).done;
  const omitted = failed + waiting - done;
  return `Retried ${plural(done, "task")}.${omitted > 0 ? ` Omitted ${number(omitted)} (changed or unreachable).` : ""}`;
}

/**
 * The facts of the latest task that the group's own text lacks.
 * @param {Group} group
 */
function example({ name, message, count, latest }) {
  if (!latest) return "";
  const own = latest.error_message === message ? "" : latest.error_message;
  const label = count > 1 && (!name || latest.array_of) && taskName(latest);
  const text = [label, itemOf(latest), latest.args_preview || own].filter(Boolean).join(" · ");
  return text && [count > 1 && "Latest: ", h("bdi", null, text)];
}

/**
 * Describes a group as an entry of the list of problems.
 * @param {Group} group @param {Errors} errors
 */
export function errorProblem(group, { since, complete }) {
  const { fingerprint, message, reason, count, waiting, variants, latest } = group;
  const states = waiting > 0 ? [...FAILURES, "delayed"] : FAILURES;
  const all = href.tasks({ fingerprint, since, state: states.join(), retried: "no" });
  const state = count === 1 && latest && FAILURES.includes(latest.state) ? latest.state : "failed";
  const [run, slot] = latest ? [(latest.labels || {}).group, slotOf(latest)] : [];
  return {
    key: fingerprint,
    tone: waiting === count ? "warn" : "bad",
    icon: waiting === count ? "delayed" : state,
    title: [
      h("a", { href: href.task(group.task) }, h("bdi", null, groupName(group))),
      state === "quarantined" ? " was quarantined" : ` ${state}`,
      (count > 1 || !complete) && [" ", h("a", { href: all }, `${number(count)}${complete ? "" : "+"} times`)],
      waiting > 0 && ` (${number(waiting)} in backoff)`,
      variants > 1 && variants < Math.min(VARIANTS_MAX, count) && `, with ${variants} different messages`,
      run && [count > 1 ? ", last in " : " in ", h("a", { href: href.workflow(run) }, h("bdi", null, run))],
      slot && [", scheduled for ", dated(slot)],
    ],
    text: h("code", null, reason === "exit" ? message : capitalize(message)),
    note: example(group),
    time: ago(group.last_at),
    actions: [
      h("a.button.small", { href: all }, "Show"),
      can("submit") && button("Retry all", () => act(() => retryAll(group, since)), { kind: "small" }),
    ],
  };
}
