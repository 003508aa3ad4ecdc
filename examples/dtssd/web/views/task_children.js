// SPDX-License-Identifier: MIT
// The attached children of a job, and the descendants that its cancellation reaches.
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { href } from "../core/links.js";
import { ACTIVE, WAITING, isFinished } from "../core/states.js";
import { relatedCard } from "./task_details.js";
import { isFunction } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/**
 * @typedef {{tasks: Task[], isCut: boolean, outlived: boolean}} Children
 *   `outlived` is true if the job has finished, but one of its descendants has not.
 */

const CHILDREN_SHOWN = 50;

/**
 * A durable job records its submits as steps, so a plain job needs no search.
 * @param {import("../core/page.js").Page} page @param {Task} task @param {import("./task_history.js").History} history
 * @returns {Promise<Children>}
 */
export async function loadChildren(page, task, { steps, waits }) {
  const mayHaveAny = task.parent || (isFunction(task) && steps.length + waits.length > 0);
  if (!mayHaveAny) return { tasks: [], isCut: false, outlived: false };
  const unfinished = { ancestor: task.id, state: [...WAITING, ...ACTIVE].join(), fields: "id", limit: 1 };
  const [{ tasks, next }, below] = await Promise.all([
    page.get("/tasks", { parent: task.id, retried: "no", indices: "no", limit: CHILDREN_SHOWN + 1 }),
    isFinished(task.state) && !task.retried_by ? page.get("/tasks", unfinished) : { tasks: [] },
  ]);
  const isCut = tasks.length > CHILDREN_SHOWN || Boolean(next);
  return { tasks: tasks.slice(0, CHILDREN_SHOWN), isCut, outlived: below.tasks.length > 0 };
}

/** @param {Task} task @param {Children} children */
export function childrenCard({ id }, { tasks, isCut }) {
  return (
    (tasks.length > 0 || isCut) &&
    relatedCard(
      "Children",
      tasks,
      h(
        "p.hint.more",
        null,
        isCut && [
          `Only the first ${plural(tasks.length, "child", "children")}. `,
          h("a", { href: href.tasks({ parent: id }) }, "List all children"),
          " · ",
        ],
        h("a", { href: href.tasks({ ancestor: id }) }, "List all descendants"),
      ),
    )
  );
}

/**
 * The paragraph of a confirmation that reports the descendants in the response to a dry run, if there may be any.
 * @param {{descendants?: number, descendants_partial?: boolean}} counted
 */
export function descendantsNote({ descendants = 0, descendants_partial: isPartial }, lead = "This also cancels ") {
  if (descendants === 0)
    return isPartial && h("p", null, "Not all tasks could be searched for descendants, which are cancelled too.");
  const amount = `${isPartial ? "at least " : ""}${plural(descendants, "unfinished descendant")}`;
  return h("p", null, lead, h("strong", null, amount), ".");
}
