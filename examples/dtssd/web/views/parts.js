// SPDX-License-Identifier: MIT
// Building blocks of the overview, workflow, schedule, worker and queue views.
import { h } from "../core/dom.js";
import { dated, number } from "../core/format.js";
import { icon } from "../core/icons.js";
import { ACTIVE, FAILURES, WAITING, badge, look, shownState } from "../core/states.js";
import { button } from "../core/widgets.js";
import { slotOf } from "./task_model.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("../core/dom.js").Child} Child */
/** @typedef {Record<string, number>} Counts Numbers of tasks by state. */

const PAGES_MAX = 10;
const RETRY_MS = 10000;
const DETAILS_KEPT = 1000;
const BAR_ORDER = ["succeeded", "allowed", ...FAILURES, ...ACTIVE, ...WAITING, "cancelled", "skipped", "left_out"];

/** @param {Counts} counts @param {string[]} states */
export function total(counts, states) {
  return states.reduce((sum, state) => sum + (counts[state] || 0), 0);
}

/**
 * @template T, K
 * @param {T[]} items @param {(item: T) => K} keyOf @returns {Map<K, T[]>}
 */
export function groupBy(items, keyOf) {
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (groups.has(key)) groups.get(key).push(item);
    else groups.set(key, [item]);
  }
  return groups;
}

/** @param {{state: string}[]} tasks @returns {Counts} */
export function countStates(tasks) {
  return Object.fromEntries([...groupBy(tasks, shownState)].map(([state, same]) => [state, same.length]));
}

/**
 * The one state that describes a set of tasks.
 * @param {Counts} counts
 */
export function overallState(counts) {
  if (total(counts, FAILURES) > 0) return "failed";
  if (total(counts, ACTIVE) > 0) return "running";
  const others = ["ready", "held", "delayed", "blocked", "cancelled", "succeeded", "allowed", "skipped", "left_out"];
  return others.find((state) => counts[state] > 0) || "skipped";
}

/** @param {Counts} counts */
export function overallBadge(counts) {
  const state = overallState(counts);
  const failing = state === "failed" && total(counts, [...WAITING, ...ACTIVE]) > 0;
  const { tone, text } = look({ state });
  if (failing) return badge(tone, state, "Failing");
  return badge(tone, state, state === "ready" ? "Waiting" : text);
}

/** @param {Counts} counts @param {string} state */
function countText(counts, state) {
  return `${number(counts[state])} ${look({ state }).text.toLowerCase()}`;
}

/**
 * "3 succeeded, 1 failed"
 * @param {Counts} counts
 */
export function countsText(counts) {
  return BAR_ORDER.filter((state) => counts[state] > 0)
    .map((state) => countText(counts, state))
    .join(", ");
}

/**
 * A bar that is divided by state. It is decorative: put the numbers next to it.
 * @param {Counts} counts
 */
export function stateBar(counts) {
  return h(
    "span.state-bar",
    { title: countsText(counts), "aria-hidden": true },
    BAR_ORDER.filter((state) => counts[state] > 0).map((state) =>
      h(`span.tone-${look({ state }).tone}`, {
        key: state,
        style: { "flex-grow": (counts[state] / total(counts, BAR_ORDER)) * 100 },
      }),
    ),
  );
}

/**
 * Each count as a link to its tasks.
 * @param {Counts} counts @param {(state: string) => string} link
 */
export function countLinks(counts, link) {
  return h(
    "span.count-links",
    null,
    BAR_ORDER.filter((state) => counts[state] > 0).map((state) =>
      h(`a.tone-${look({ state }).tone}`, { key: state, href: link(state) }, icon(state), countText(counts, state)),
    ),
  );
}

/**
 * A small square with the icon of a state.
 * @param {import("../core/states.js").Stateful} task @param {string} link @param {string} label
 */
export function stateMark(task, link, label, tabindex = 0) {
  return h(
    "a.state-mark",
    { class: `tone-${look(task).tone}`, href: link, title: label, "aria-label": label, tabindex },
    icon(look(task).icon),
  );
}

/**
 * A table cell of two lines.
 * @param {Child} first @param {Child} second
 */
export function twoLines(first, second) {
  return [h("div.cell-line", null, first), second && h("div.cell-line.hint", null, second)];
}

/** @param {string} link @param {string} name */
export function nameLink(link, name) {
  return h("a.task-link", { href: link, title: name }, h("bdi", null, name));
}

/**
 * A button whose label changes with the state, such as Pause and Resume. It keeps the focus.
 * @type {typeof button}
 */
export function toggleButton(...args) {
  const description = button(...args);
  return { ...description, props: { ...description.props, key: "toggle" } };
}

/**
 * @param {string} label
 * @param {string} value
 * @param {(text: string) => void} onchange
 * @param {import("../core/dom.js").Props} [props]
 */
export function searchBox(label, value, onchange, props) {
  const oninput = (/** @type {Event} */ event) => onchange(/** @type {HTMLInputElement} */ (event.target).value);
  return h("input.name-search", { type: "search", placeholder: label, "aria-label": label, value, oninput, ...props });
}

/** @param {string} name @param {string} search */
export function contains(name, search) {
  return name.toLowerCase().includes(search.trim().toLowerCase());
}

/**
 * The state of a list that is filtered by name and grows on request.
 * @param {string} noun In the plural. @param {number} step @param {() => void} redraw
 */
export function nameFilter(noun, step, redraw) {
  let search = "";
  let limit = step;
  return {
    box: () =>
      searchBox(`Filter ${noun}`, search, (text) => {
        search = text;
        limit = step;
        redraw();
      }),
    /** @template {{name: string}} T @param {T[]} items */
    visible: (items) => items.filter((item) => contains(item.name, search)).slice(0, limit),
    /** @param {{name: string}[]} items */
    footer: (items) => {
      const count = items.filter((item) => contains(item.name, search)).length;
      if (count === 0) return h("p.card-note", null, `No ${noun} match. Change or clear the filter.`);
      return (
        count > limit &&
        h(
          "div.card-footer",
          null,
          `Showing ${number(limit)} of ${number(count)} ${noun}.`,
          button(
            "Show more",
            () => {
              limit += step;
              redraw();
            },
            { kind: "small" },
          ),
        )
      );
    },
  };
}

/**
 * Reads the queues or the schedules, up to 10 pages of 1,000.
 * @param {Page} page @param {"queues" | "schedules"} name @returns {Promise<{items: any[], complete: boolean}>}
 */
export async function listAll(page, name) {
  const items = [];
  let after = "";
  for (let count = 0; count < PAGES_MAX && (count === 0 || after); count++) {
    const response = await page.get(`/${name}`, { after });
    items.push(...response[name]);
    after = response.next || "";
  }
  return { items, complete: !after };
}

/**
 * Loads a detail of each row after the list is shown, one request at a time, so that the list does not wait for it.
 * @template T
 * @param {(name: string) => Promise<T>} load
 * @param {(value: T, row: any, ageMs: number) => boolean} isStale
 * @param {() => void} redraw
 */
export function rowDetails(load, isStale, redraw) {
  /** @type {Map<string, {value: T | null, time: number}>} */
  const cache = new Map();
  /** @type {{name: string}[]} */
  let shown = [];
  let busy = false;
  /** @param {{name: string}} row */
  const isWanted = (row) => {
    const entry = cache.get(row.name);
    if (!entry) return true;
    return entry.value === null
      ? Date.now() - entry.time > RETRY_MS
      : isStale(entry.value, row, Date.now() - entry.time);
  };
  return {
    /** @param {string} name */
    get: (name) => (cache.get(name) || { value: null }).value,
    /** @param {{name: string}[]} rows */
    async fill(rows) {
      shown = rows;
      if (busy) return;
      busy = true;
      const done = new Set();
      let row;
      while ((row = shown.find((other) => !done.has(other.name) && isWanted(other)))) {
        done.add(row.name);
        // The list's own request reports a lost connection.
        cache.set(row.name, { value: await load(row.name).catch(() => null), time: Date.now() });
        redraw();
      }
      const names = new Set(shown.map((other) => other.name));
      for (const name of cache.keys()) if (cache.size > DETAILS_KEPT && !names.has(name)) cache.delete(name);
      busy = false;
    },
  };
}

/**
 * Loads when each listed workflow was submitted and scheduled. Only its tasks have these times.
 * @param {Page} page @param {() => void} redraw
 */
export function workflowTimes(page, redraw) {
  /** @param {string} group @returns {Promise<{submitted: string, slot: string}>} */
  const load = async (group) => {
    const [first] = (await page.get("/tasks", { group, order: "oldest", limit: 1 })).tasks;
    return { submitted: first ? first.created_at : "", slot: first ? slotOf(first) : "" };
  };
  const times = rowDetails(load, () => false, redraw);
  return {
    ...times,
    /** @param {string} group */
    scheduled(group) {
      const found = times.get(group);
      return (
        found && found.slot && h("span.hint", null, h("span.wide", null, " scheduled for"), " ", dated(found.slot))
      );
    },
  };
}
