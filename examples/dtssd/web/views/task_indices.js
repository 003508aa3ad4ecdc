// SPDX-License-Identifier: MIT
// The failed indices of a task array, which are the cause of the array's failure.
import { h } from "../core/dom.js";
import { number } from "../core/format.js";
import { href } from "../core/links.js";
import { FAILURES } from "../core/states.js";
import { originOf } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {{tasks: Task[], count: number, link: string}} FailedIndices `tasks` has only the first few. */

const INDICES_SHOWN = 5;

/**
 * Resolves to null unless the task is an array with a failed index that has not been retried.
 * @param {import("../core/page.js").Page} page @param {Task | null} array @returns {Promise<FailedIndices | null>}
 */
export async function loadFailedIndices(page, array) {
  if (!array || !array.indices || !array.indices.failed) return null;
  const filters = { array: originOf(array), state: FAILURES.join(), retried: "no" };
  /** @type {{tasks: Task[]}} */
  const { tasks } = await page.get("/tasks", { ...filters, limit: INDICES_SHOWN });
  tasks.sort((a, b) => Number(a.array) - Number(b.array));
  return tasks.length > 0 ? { tasks, count: array.indices.failed, link: href.tasks(filters) } : null;
}

/**
 * "Indices 1, 2, 3, 4, 5 and 7 more failed", with links.
 * @param {FailedIndices} failed
 */
export function failedIndicesText({ tasks, count, link }) {
  return [
    count > 1 ? "Indices " : "Index ",
    tasks.map((task, i) => [i > 0 && ", ", h("a.underlined", { href: href.task(task.id) }, task.array)]),
    count > tasks.length && [" and ", h("a.underlined", { href: link }, `${number(count - tasks.length)} more`)],
    " failed",
  ];
}
