// SPDX-License-Identifier: MIT
// Replays past tasks with other workers or settings, and compares the waiting times.
import { post } from "../core/api.js";
import { loadCells } from "../core/cells.js";
import { h, patch } from "../core/dom.js";
import { dated, duration, none, number, plural } from "../core/format.js";
import { readsAll } from "../core/session.js";
import { card, emptyState, errorText, field, notice, pageHeader, table } from "../core/widgets.js";
import { shareTabs } from "./share_parts.js";

/** @typedef {Record<string, number>} Waits */
/** @typedef {{workers: number, slots: number, span_ms: number, utilisation_permille: number, waits: Waits}} Scenario */
/** @typedef {"recorded" | "before" | "after"} Run */
/**
 * @typedef {Record<Run, Scenario> & {since: string, until: string, left_out: number, like?: string,
 *   queues: (Record<Run, Waits> & {queue?: string})[]}} Result
 */
/** @typedef {[string, (run: Run) => import("../core/dom.js").Child]} Row */

/** The scheduler gives up after two minutes. */
const TIMEOUT_MS = 150000;
/** @type {[Run, string][]} */
const RUNS = [
  ["recorded", "Recorded"],
  ["before", "Before"],
  ["after", "After"],
];

/** @param {Waits} waits @param {string} member */
function wait(waits, member) {
  return waits.started > 0 ? duration(waits[member]) : none();
}

/** @param {string} label @param {string} heading @param {Row[]} rows */
function comparison(label, heading, rows) {
  return table({
    label,
    rows,
    key: ([name]) => name,
    columns: [
      { title: heading, class: "grow", cell: ([name]) => h("bdi", null, name) },
      ...RUNS.map(([run, title]) => ({ title, class: "num", cell: (/** @type {Row} */ [, value]) => value(run) })),
    ],
  });
}

/** @param {Result} result */
function report(result) {
  const { recorded, before, after, queues, left_out: leftOut, like } = result;
  /** @param {string} name @param {string} member @returns {Row} */
  const waitRow = (name, member) => [name, (run) => wait(result[run].waits, member)];
  const stranded = Math.max(before.waits.never_started, after.waits.never_started);
  return [
    stranded > 0 &&
      notice(
        "warn",
        `No worker matches ${plural(stranded, "task")} or their dependencies. The waiting times do not include these tasks.`,
      ),
    h(
      "div.columns.top-aligned",
      null,
      card(
        "Result",
        { flush: true },
        comparison("Result", "Measure", [
          ["Workers", (run) => number(result[run].workers)],
          ["Slots", (run) => number(result[run].slots)],
          ["Utilisation", (run) => `${Math.round(result[run].utilisation_permille / 10)}%`],
          ["Total time", (run) => duration(result[run].span_ms)],
          waitRow("Median wait", "median_ms"),
          waitRow("Mean wait", "mean_ms"),
          waitRow("90th percentile", "p90_ms"),
          waitRow("99th percentile", "p99_ms"),
          waitRow("Longest wait", "max_ms"),
        ]),
        h(
          "p.card-footer",
          null,
          h(
            "span",
            null,
            `Replayed ${plural(recorded.waits.started, "task")} submitted between `,
            dated(result.since),
            " and ",
            dated(result.until),
            ". ",
            leftOut > 0 && `Left out ${plural(leftOut, "task")} that did not start. `,
            like && `Each added worker is a copy of “${like}”. `,
            "“Before” is the replay with the current workers and settings. If it is far from “Recorded”, trust “After” less.",
          ),
        ),
      ),
      queues.length > 1 &&
        card(
          "Median wait by queue",
          { flush: true },
          comparison(
            "Median wait by queue",
            "Queue",
            queues.map((entry) => [entry.queue || "(other queues)", (run) => wait(entry[run], "median_ms")]),
          ),
        ),
    ),
  ];
}

/** @param {HTMLFormElement} form */
function requestOf(form) {
  const values = new FormData(form);
  const text = (/** @type {string} */ name) => String(values.get(name)).trim() || undefined;
  const words = (/** @type {string} */ name) => (text(name) || "").split(/\s*,\s*/).filter(Boolean);
  const weights = words("weights").map((pair) => {
    const found = /^(.+?)\s*=\s*(\d+)$/.exec(pair);
    if (!found) throw new Error(`Queue weights: expected QUEUE=WEIGHT, such as batch=2, not “${pair}”.`);
    return [found[1], Number(found[2])];
  });
  return {
    since: text("since"),
    add_workers: Number(text("add_workers") || 0),
    like: text("like"),
    without: words("without"),
    weights: Object.fromEntries(weights),
    policy: text("policy"),
  };
}

/** @param {boolean} busy @param {string} problem @param {number[]} cells @param {(event: Event) => void} onsubmit */
function formFor(busy, problem, cells, onsubmit) {
  const choices = cells.map((value) => h("option", { value }, value));
  const input = (/** @type {string} */ name, props = {}) =>
    h("input", { name, spellcheck: "false", autocapitalize: "off", ...props });
  const policies = ["", "least_load", "round_robin", "pack"].map((value) =>
    h("option", { value }, value || "(no change)"),
  );
  return h(
    "form.submit.full.card",
    { onsubmit },
    h(
      "div.pairs",
      null,
      field("Since", input("since", { placeholder: "1d" }), "An age such as 12h or 7d."),
      field("Workers to add", input("add_workers", { type: "number", min: 0, max: 10000, placeholder: "0" })),
      field("Worker to copy", input("like"), "By default, the one with the most slots."),
      field("Workers to leave out", input("without"), "Names, separated by commas."),
      field("Queue weights", input("weights"), "Such as web=5, batch=1."),
      field("Placement policy", h("select", { name: "policy" }, policies)),
      cells.length > 0 && field("Cell", h("select", { name: "cell" }, choices), "A replay covers one cell."),
    ),
    problem && notice("bad", problem),
    h("div.actions", null, h("button.button.primary", { "aria-busy": busy || null }, busy ? "Replaying…" : "Replay")),
  );
}

/** @param {import("../core/page.js").Page} page */
export default function whatIf(page) {
  const header = pageHeader("What if", {
    subtitle: "Replay past tasks in virtual time with other workers or settings. No task runs, and nothing changes.",
    actions: shareTabs("what-if"),
  });
  page.setTitle("What if");
  if (!readsAll()) {
    patch(page.root, header, h("div.card", null, emptyState("Not allowed", "A replay needs access to all queues.")));
    return;
  }
  let busy = false;
  /** @type {number[]} */
  let cells = [];
  /** @param {string} problem @param {Result} [result] */
  const draw = (problem, result) =>
    patch(page.root, header, formFor(busy, problem, cells, onsubmit), result && report(result));

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    if (busy) return;
    busy = true;
    draw("");
    try {
      const form = /** @type {HTMLFormElement} */ (event.target);
      const body = requestOf(form);
      const headers = cells.length > 0 ? { "Dtss-Cell": String(new FormData(form).get("cell")) } : undefined;
      const result = await post("/what-if", { body, headers, signal: page.signal, timeoutMs: TIMEOUT_MS });
      busy = false;
      draw("", result);
    } catch (error) {
      busy = false;
      draw(errorText(error));
    }
  }
  draw("");
  // If this fails, the scheduler rejects a replay that needs a cell, and the form shows that error.
  loadCells(page).then(
    (map) => {
      cells = map.cells.map((cell) => cell.number);
      if (cells.length > 0 && !page.signal.aborted) draw("");
    },
    () => null,
  );
}
