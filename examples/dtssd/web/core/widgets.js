// SPDX-License-Identifier: MIT
// Building blocks that all views share.
import { ApiError } from "./api.js";
import { h } from "./dom.js";
import { zone } from "./format.js";
import { icon } from "./icons.js";

/** @typedef {import("./dom.js").Child} Child */

/**
 * @param {Child} title
 * @param {{parent?: [string, string], badge?: Child, subtitle?: Child, actions?: Child}} parts
 *   `parent` is a label and a link.
 */
export function pageHeader(title, { parent, badge, subtitle, actions } = {}) {
  return h(
    "div.page-header",
    null,
    h(
      "div.page-heading",
      null,
      parent && h("div.breadcrumb", null, h("a", { href: parent[1] }, parent[0]), icon("right")),
      h("div.page-title", null, h("h1", null, title), badge),
      subtitle && h("p.subtitle", null, subtitle),
    ),
    h(
      "div.page-side",
      null,
      h("span.zone.hint", null, icon("delayed"), ` Times in ${zone}`),
      actions && h("div.actions", null, actions),
    ),
  );
}

/**
 * A titled section. Set `flush` if the content is a table.
 * @param {string} title @param {{actions?: Child, flush?: boolean} | null} options @param {...Child} content
 */
export function card(title, options, ...content) {
  const { actions = null, flush = false } = options || {};
  return h(
    "section.card",
    { key: title, "aria-label": title },
    h("div.card-header", null, h("h2", null, title), actions && h("div.actions", null, actions)),
    h(flush ? "div.card-flush" : "div.card-body", null, content),
  );
}

/**
 * A button that ignores clicks until the promise of its handler has settled.
 * @param {string} label @param {() => unknown} onclick
 * @param {{icon?: string, kind?: string, label?: string}} [options] `kind` is any of primary, danger, quiet and small.
 */
export function button(label, onclick, options = {}) {
  /** @param {Event} event */
  const guarded = async (event) => {
    const node = /** @type {HTMLElement} */ (event.currentTarget);
    if (node.hasAttribute("aria-busy")) return;
    node.setAttribute("aria-busy", "true");
    try {
      await onclick();
    } finally {
      node.removeAttribute("aria-busy");
    }
  };
  return h(
    "button.button",
    {
      key: options.label || label,
      type: "button",
      class: options.kind,
      onclick: guarded,
      "aria-label": options.label,
      title: options.label,
    },
    options.icon && icon(options.icon),
    label,
  );
}

/**
 * @template T
 * @typedef {{title: Child, cell: (row: T) => Child, class?: string}} Column
 * The classes are: num (right-aligned), wide (hidden on small screens), grow (takes the spare width and truncates).
 */

/**
 * @template T
 * @param {{label: string, columns: Column<T>[], rows: T[], key: (row: T) => string | number,
 *   rowClass?: (row: T) => string}} spec
 */
export function table({ label, columns, rows, key, rowClass }) {
  return h(
    "div.table-scroll",
    null,
    h(
      "table.table",
      { "aria-label": label },
      h(
        "thead",
        null,
        h(
          "tr",
          null,
          columns.map((column) => h("th", { scope: "col", class: column.class }, column.title)),
        ),
      ),
      h(
        "tbody",
        null,
        rows.map((row) =>
          h(
            "tr",
            { key: key(row), class: rowClass && rowClass(row) },
            columns.map((column) => h("td", { class: column.class }, column.cell(row))),
          ),
        ),
      ),
    ),
  );
}

/**
 * A list of labels and values. Entries without a value are left out.
 * @param {[string, Child][]} entries
 */
export function facts(entries) {
  return h(
    "dl.facts",
    null,
    entries
      .filter(([, value]) => value || value === 0)
      .map(([label, value]) => h("div", { key: label }, h("dt", null, label), h("dd", null, value))),
  );
}

/**
 * Links that switch between variants of a view.
 * @param {string} label @param {{label: Child, href: string, current: boolean}[]} items
 */
export function tabs(label, items) {
  return h(
    "nav.tabs",
    { "aria-label": label },
    items.map((item) => h("a", { href: item.href, "aria-current": item.current ? "true" : null }, item.label)),
  );
}

/**
 * A form control with its label.
 * @param {string} label @param {Child} control @param {Child} [hint]
 */
export function field(label, control, hint) {
  return h(
    "div.field",
    { key: label },
    h("label", null, h("span.field-label", null, label), control),
    hint && h("p.hint", null, hint),
  );
}

/** @param {import("./states.js").Tone} tone @param {...Child} content */
export function notice(tone, ...content) {
  return h(
    `div.notice.tone-${tone}`,
    { role: tone === "bad" ? "alert" : null },
    icon(tone === "bad" || tone === "warn" ? "warning" : "info"),
    h("div", null, content),
  );
}

/** @param {string} title @param {Child} advice What to do next. @param {...Child} actions */
export function emptyState(title, advice, ...actions) {
  return h(
    "div.empty",
    null,
    h("h2", null, title),
    h("p", null, advice),
    actions.length > 0 && h("div.actions", null, actions),
  );
}

/** @param {unknown} error */
export function errorText(error) {
  return error instanceof Error ? error.message : String(error);
}

/** @param {unknown} error @param {() => void} retry */
export function errorState(error, retry) {
  const status = error instanceof ApiError ? error.status : -1;
  if (status === 404 || status === 403) {
    return emptyState(
      status === 404 ? "Not found" : "Not allowed",
      status === 404 ? "It does not exist, it was removed, or your role may not read it." : errorText(error),
      h("a.button", { href: "#/" }, "Go to the overview"),
    );
  }
  return emptyState("Could not load this page", errorText(error), button("Try again", retry, { icon: "retry" }));
}

export function loading() {
  return h("p.loading", null, "Loading…");
}
