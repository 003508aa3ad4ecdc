// SPDX-License-Identifier: MIT
// Links to the views, and the display name of a task.
import { queryString } from "./api.js";
import { h } from "./dom.js";

export const href = {
  task: (/** @type {number} */ id) => `#/tasks/${id}`,
  /** The filters are those of GET /tasks. */
  tasks: (/** @type {import("./api.js").Query} */ filters = {}) => `#/tasks${queryString(filters)}`,
  workflow: (/** @type {string} */ group) => `#/workflows/${encodeURIComponent(group)}`,
  schedule: (/** @type {string} */ name) => `#/schedules/${encodeURIComponent(name)}`,
  limit: (/** @type {string} */ key) => `#/limits${queryString({ key })}`,
  /** Workers of different cells may have the same name. @param {string} name @param {number} [cell] */
  worker: (name, cell) => `#/workers/${encodeURIComponent(name)}${queryString({ cell })}`,
};

/**
 * Quotes words for a POSIX shell.
 * @param {string[]} words
 */
export function shellQuote(words) {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`)).join(" ");
}

/**
 * The command without the `sh -c` around it, or the image whose own command runs.
 * @param {{argv?: string[], image?: string}} task
 */
export function commandText({ argv = [], image }) {
  if (argv.length === 0 && image) return `(image ${image})`;
  return argv.length === 3 && /^(\/bin\/)?sh$/.test(argv[0]) && argv[1] === "-c" ? argv[2] : shellQuote(argv);
}

/** @param {{id: number, name?: string, argv?: string[], image?: string, array_of?: number, array?: string}} task */
export function taskName(task) {
  const name = task.name || commandText(task).slice(0, 200) || `Task ${task.id}`;
  return task.array_of ? `${name} [${task.array}]` : name;
}

/** @param {Parameters<typeof taskName>[0]} task */
export function taskLink(task) {
  return h(
    "a.task-link",
    { href: href.task(task.id) },
    h("bdi", null, taskName(task)),
    " ",
    h("span.id", null, `#${task.id}`),
  );
}
