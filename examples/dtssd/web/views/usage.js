// SPDX-License-Identifier: MIT
// The resource usage of a period, by owner, queue or day.
import { h } from "../core/dom.js";
import { none, number } from "../core/format.js";
import { capitalize } from "../core/states.js";
import { card, pageHeader, table, tabs } from "../core/widgets.js";
import { shareTabs } from "./share_parts.js";

/** @typedef {Record<string, any>} Row */

const HOUR_MS = 3600000;
const ROWS_MAX = 1000;
const KEYS = ["owner", "queue", "day"];
const PERIODS = [["", "This month"], ["last", "Last month"], ["all", "All"]];
const HOURS = [
  ["wall_ms", "Wall hours", ""],
  ["cpu_reserved_ms", "Reserved CPU hours", "wide"],
  ["cpu_used_ms", "Used CPU hours", "wide"],
  ["memory_gib_ms", "Memory GiB hours", "wide"],
  ["gpu_ms", "GPU hours", "wide"],
];

/** @param {number} monthsAgo */
function monthStart(monthsAgo) {
  const now = new Date();
  return new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - monthsAgo)).toISOString();
}

/** @param {string} period */
function bounds(period) {
  if (period === "all") return {};
  return period === "last" ? { since: monthStart(1), until: monthStart(0) } : { since: monthStart(0) };
}

/** @param {string} by @param {{rows: Row[], total: Row}} report */
function usageTable(by, { rows, total }) {
  const name = (/** @type {Row} */ row) => (row[by] ? h("div.cell-line", null, h("bdi", null, row[by])) : none());
  const ordered = by === "day" ? [...rows].reverse() : [...rows].sort((a, b) => b.wall_ms - a.wall_ms);
  return table({
    label: "Usage",
    rows: [...ordered.slice(0, ROWS_MAX), total],
    key: (row) => (row === total ? "total" : `row ${row[by] || ""}`),
    columns: [
      { title: capitalize(by), class: "grow", cell: (row) => (row === total ? h("strong", null, "Total") : name(row)) },
      { title: "Tasks", class: "num", cell: (row) => number(row.tasks) },
      ...HOURS.map(([member, title, width]) => ({
        title,
        class: `num ${width}`,
        cell: (/** @type {Row} */ row) => (row[member] / HOUR_MS).toFixed(3),
      })),
    ],
  });
}

/** @param {import("../core/page.js").Page} page */
export default function usage(page) {
  /** @param {string} title @param {string} parameter @param {string} current @param {string[][]} choices */
  const choose = (title, parameter, current, choices) =>
    tabs(
      title,
      choices.map(([value, label]) => ({ label, href: page.href({ [parameter]: value }), current: value === current })),
    );

  page.live({
    idleMs: 30000,
    load() {
      const { by = "owner", period = "" } = page.query;
      return page.get("/usage", { by, ...bounds(period) }).then((report) => ({ by, period, report }));
    },
    render: ({ by, period, report }) => [
      pageHeader("Usage", {
        subtitle: "Every attempt counts, even if its task has been removed. Days are in UTC.",
        actions: shareTabs("usage"),
      }),
      card(
        `By ${by}`,
        {
          flush: true,
          actions: [
            choose("Group by", "by", by, KEYS.map((key) => [key, capitalize(key)])),
            choose("Period", "period", period, PERIODS),
          ],
        },
        report.rows.length > 0 ? usageTable(by, report) : h("p.card-note", null, "No task ran in this period."),
        report.rows.length > ROWS_MAX &&
          h("p.card-note", null, `Only ${number(ROWS_MAX)} rows are shown. To see all, run dtss usage.`),
      ),
    ],
  });
}
