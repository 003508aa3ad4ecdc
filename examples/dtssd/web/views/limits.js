// SPDX-License-Identifier: MIT
// The concurrency and rate keys, with their load and their overrides.
import { h } from "../core/dom.js";
import { duration, none, number } from "../core/format.js";
import { can } from "../core/session.js";
import { button, card, emptyState, pageHeader, table } from "../core/widgets.js";
import { searchBox, twoLines } from "./parts.js";
import { editSettings, shareTabs } from "./share_parts.js";
import { meter } from "./worker_parts.js";

/**
 * @typedef {{key: string, owner?: string, shared?: boolean, concurrency?: number, rate?: string,
 *   overridden?: string[], waiting: number, running: number, next_ms?: number}} Limit
 */

const PAGE_SIZE = 100;

/** @param {Limit} limit @param {string} name */
function isOverridden({ overridden = [] }, name) {
  return overridden.includes(name);
}

/** @param {Limit} limit */
function override(limit) {
  const { key, owner, shared = false } = limit;
  const hint = "If this is empty, the smallest value of the tasks applies.";
  return editSettings({
    title: `Override ${key}${owner ? ` for ${owner}` : ""}`,
    path: `/limits/${encodeURIComponent(key)}/set`,
    owner,
    shared: owner ? undefined : shared,
    settings: [
      {
        name: "concurrency",
        label: "Concurrency",
        hint,
        value: isOverridden(limit, "concurrency") ? limit.concurrency : "",
      },
      { name: "rate", label: "Rate", hint: `Such as 10/s. ${hint}`, value: isOverridden(limit, "rate") ? limit.rate : "" },
    ],
  });
}

/** @param {Limit} limit */
function overrideButton(limit) {
  const label = `Override ${limit.key}${limit.owner ? ` for ${limit.owner}` : ""}`;
  return button("Override", () => override(limit), { kind: "small", label });
}

/** @param {Limit} limit */
function keyCell(limit) {
  const { key, owner, shared, overridden = [] } = limit;
  const notes = [
    shared ? "Shared by all owners" : owner && `Owner: ${owner}`,
    overridden.length > 0 && `Overridden: ${overridden.join(" and ")}`,
  ].filter(Boolean);
  return [
    h("div.cell-line", null, h("strong", { title: key }, h("bdi", null, key))),
    notes.length > 0 && h("div.hint.wrap", null, notes.join(" · ")),
    can("operate") && h("div.narrow-actions", null, overrideButton(limit)),
  ];
}

/** @returns {import("../core/widgets.js").Column<Limit>[]} */
function columns() {
  const actions = {
    title: h("span.visually-hidden", null, "Actions"),
    class: "wide",
    cell: (/** @type {Limit} */ limit) => h("div.row-actions", null, overrideButton(limit)),
  };
  return [
    { title: "Key", class: "grow", cell: keyCell },
    {
      title: "Running",
      cell: ({ running, concurrency }) =>
        concurrency ? meter(running, concurrency, `${number(running)} of ${number(concurrency)}`) : number(running),
    },
    { title: "Waiting", class: "num", cell: (limit) => number(limit.waiting) },
    {
      title: "Rate",
      cell: ({ rate, next_ms: next }) => (rate ? twoLines(rate, next ? `Next in ${duration(next)}` : null) : none()),
    },
    ...(can("operate") ? [actions] : []),
  ];
}

/** @param {import("../core/page.js").Page} page */
export default function limits(page) {
  /** @param {{limits: Limit[], next?: string, next_owner?: string}} found */
  const list = ({ limits: rows, next, next_owner: owner }) => {
    const { key = "", after } = page.query;
    const search = searchBox("Exact key name", key, (text) =>
      page.setQuery({ key: text, after: "", after_owner: "" }),
    );
    return card(
      "Keys in use",
      { flush: true, actions: search },
      rows.length > 0
        ? table({ label: "Limits", rows, key: (row) => JSON.stringify([row.key, row.owner]), columns: columns() })
        : h("p.card-note", null, "No key has exactly this name. Change or clear the search."),
      (after || next) &&
        h(
          "div.card-footer.pager",
          null,
          after && h("a.button.small", { href: page.href({ after: "", after_owner: "" }) }, "First page"),
          next && h("a.button.small", { href: page.href({ after: next, after_owner: owner }) }, "Next page"),
        ),
    );
  };

  page.live({
    idleMs: 5000,
    load() {
      const { key, after, after_owner: owner } = page.query;
      return page.get("/limits", { key, after, after_owner: owner, limit: PAGE_SIZE }).then((found) => ({
        ...found,
        unused: found.limits.length === 0 && !key && !after,
      }));
    },
    render: (found) => [
      pageHeader("Limits", {
        subtitle: "A key is listed while an unfinished task names it, or while it has an override.",
        actions: shareTabs("limits"),
      }),
      found.unused
        ? h(
            "section.card",
            null,
            emptyState("No limits in use", [
              "Limit tasks when you submit them, with ",
              h("code", null, "--concurrency db=3"),
              " or ",
              h("code", null, "--rate api=10/s"),
              ".",
            ]),
          )
        : list(found),
    ],
  });
}
