// SPDX-License-Identifier: MIT
// The search field and the filters of the task list. Their values live in the URL.
import { h } from "../core/dom.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { can } from "../core/session.js";
import { FAILURES, STATES, WAITING, capitalize } from "../core/states.js";
import { button, field, tabs } from "../core/widgets.js";

/** @typedef {import("../core/page.js").Page} Page */

const TYPING_MS = 250;

const PRESETS = {
  All: "",
  Waiting: [...WAITING, "leased"].join(),
  Running: "running",
  Failed: FAILURES.join(),
  Succeeded: "succeeded",
};

/**
 * The fields of the filter form.
 * @type {Record<string, {label: string, options?: Record<string, string>, example?: string}>}
 */
const FIELDS = {
  arg: { label: "Argument", example: "customer=c-17" },
  error: { label: "Error contains", example: "KeyError" },
  state: { label: "State", options: Object.fromEntries(STATES.map((state) => [state, capitalize(state)])) },
  cause: {
    label: "Cause",
    options: {
      exit: "Exited",
      signal: "Killed by a signal",
      timeout: "Timed out",
      start_failed: "Could not start",
      out_of_memory: "Ran out of memory",
      rejected: "Rejected by the worker",
      released: "Released by the worker",
      lost: "Lost with its worker",
      cancel: "Cancelled",
      start_deadline: "Missed its start deadline",
      lost_max: "Lost too many workers",
      attempts: "Reached the attempt limit",
      dependency: "Dependency not met, or array failed",
      rule: "Left out, bad items, or quarantine rule",
    },
  },
  since: {
    label: "Finished",
    options: { "1h": "In the last hour", "24h": "In the last 24 hours", "7d": "In the last 7 days" },
  },
  retried: { label: "Retried", options: { no: "No", yes: "Yes", any: "Either" } },
  warnings: { label: "Warnings", options: { yes: "Yes" } },
  indices: { label: "Array indices", options: { yes: "Shown", no: "Hidden" } },
  queue: { label: "Queue" },
  group: { label: "Workflow" },
  worker: { label: "Worker" },
  name: { label: "Exact name" },
  key: { label: "Key" },
  label: { label: "Label", example: "team=data" },
  owner: { label: "Owner" },
};

/**
 * The filters of the URL as parameters of the API.
 * @param {Record<string, string>} query @returns {Record<string, string>}
 */
export function apiFilters(query) {
  const filters = Object.fromEntries(Object.entries(query).filter(([name, value]) => value && name !== "after"));
  // An array stands for its indices, except where the reader asks for the tasks that really run.
  const wantsIndices = filters.array || filters.worker || filters.ids || filters.error || filters.fingerprint;
  // The tab "Failed" lists the failures that still need a repair.
  const { indices = wantsIndices ? "yes" : "no", retried = filters.state === PRESETS.Failed ? "no" : "any" } = filters;
  return { ...filters, indices: indices === "yes" ? "" : indices, retried: retried === "any" ? "" : retried };
}

/** @param {string} value */
function presetOf(value) {
  const found = Object.entries(PRESETS).find(([, states]) => states === value);
  return found && found[0];
}

/**
 * "Queue: mail"
 * @param {string} name @param {string} value
 */
export function describeFilter(name, value) {
  const { label = capitalize(name.replace("_", " ")), options = {} } = FIELDS[name] || {};
  return `${label}: ${options[value] || value.replace(/,/g, name === "state" || name === "ids" ? ", " : ",")}`;
}

/** @param {Page} page @param {string} name */
function control(page, name) {
  const { label, options, example } = FIELDS[name];
  const value = page.query[name] || "";
  const onchange = (/** @type {Event} */ event) =>
    page.setQuery({ [name]: /** @type {HTMLInputElement} */ (event.target).value, after: "" });
  if (!options) return field(label, h("input", { name, value, onchange, placeholder: example, autocapitalize: "off" }));
  const all = { "": name === "indices" || name === "retried" ? "Automatic" : "Any", ...options };
  const choices = Object.entries(value in all ? all : { ...all, [value]: presetOf(value) || value });
  return field(
    label,
    h(
      "select",
      { name, value, onchange },
      choices.map(([key, text]) => h("option", { key, value: key }, text)),
    ),
  );
}

/**
 * Returns the function that describes the search field.
 * @param {Page} page @param {() => void} redraw
 */
function searchField(page, redraw) {
  let text = page.query.search || "";
  let typing = 0;
  const search = () => {
    typing = 0;
    if (!page.signal.aborted) page.setQuery({ search: text, after: "" });
  };
  /** @param {Event} event */
  const oninput = (event) => {
    text = /** @type {HTMLInputElement} */ (event.target).value;
    clearTimeout(typing);
    typing = window.setTimeout(search, TYPING_MS);
    redraw();
  };
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const id = /^#?(\d+)$/.exec(text.trim());
    if (id) location.hash = href.task(Number(id[1]));
  };
  page.events.addEventListener("query", () => {
    text = typing ? text : page.query.search || "";
  });

  return () =>
    h(
      "form.search",
      { role: "search", onsubmit },
      icon("search"),
      h("input", {
        type: "search",
        value: text,
        oninput,
        "aria-label": "Search by name or ID",
        placeholder: "Name or ID",
      }),
    );
}

/**
 * The filters that neither the search field nor the state tabs show.
 * @param {Page} page
 */
function chips(page) {
  const shown = Object.entries(page.query).filter(
    ([name, value]) => value && name !== "search" && name !== "after" && !(name === "state" && presetOf(value)),
  );
  const chip = (/** @type {string[]} */ [name, value]) =>
    h(
      "span.chip",
      { key: name },
      h("span.truncate", null, describeFilter(name, value)),
      button("", () => page.setQuery({ [name]: "", after: "" }), {
        icon: "close",
        kind: "quiet",
        label: `Remove the filter ${name}`,
      }),
    );
  return shown.length > 0 && h("div.chips.row", null, shown.map(chip), h("a", { href: href.tasks() }, "Clear all"));
}

/**
 * Returns the function that describes the toolbar.
 * @param {Page} page @param {() => void} redraw
 */
export function filterBar(page, redraw) {
  const search = searchField(page, redraw);
  let open = false;
  const onclick = () => {
    open = !open;
    redraw();
  };
  const preset = (/** @type {string[]} */ [label, state]) => ({
    label,
    href: page.href({ state, after: "" }),
    current: state === (page.query.state || ""),
  });
  return () => [
    h(
      "div.toolbar",
      null,
      tabs("States", Object.entries(PRESETS).map(preset)),
      search(),
      h("button.button", { type: "button", "aria-expanded": open, onclick }, icon("filter"), "Filters"),
    ),
    open &&
      h(
        "div.filters.card",
        null,
        // A reader may not see arguments.
        Object.keys(FIELDS).map((name) => (name !== "arg" || can("submit")) && control(page, name)),
      ),
    chips(page),
  ];
}
