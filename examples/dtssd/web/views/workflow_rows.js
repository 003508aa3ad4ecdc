// SPDX-License-Identifier: MIT
// A workflow with one row for each task: the Gantt chart and the table.
import { h } from "../core/dom.js";
import { at, clock, duration, none, number, runTime } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { isLeftOut, look, stateBadge } from "../core/states.js";
import { table } from "../core/widgets.js";
import { matches, nodeName, progressText, runMs, statusText } from "./workflow_node.js";

/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */

const ROWS_MAX = 1000;
const DEPENDENCIES_SHOWN = 4;
const IDLE_MIN_MS = 30000;
const TICKS = [0, 0.25, 0.5, 0.75, 1];

/**
 * A time axis from 0 to 1. A long period in which nothing ran is shortened, because a retry in the morning would
 * otherwise shrink the night's bars to nothing.
 * @param {GraphNode[]} started Sorted by start time.
 */
function axis(started) {
  const start = Math.min(...started.map((node) => node.created_ms), started[0].started_ms || 0);
  /** @type {{from: number, to: number}[]} */
  const gaps = [];
  let end = start;
  for (const node of started) {
    const from = node.started_ms || 0;
    if (from > end) gaps.push({ from: end, to: from });
    end = Math.max(end, from + (runMs(node) || 0));
  }
  const length = (/** @type {typeof gaps} */ list) => list.reduce((sum, { from, to }) => sum + to - from, 0);
  const cuts = gaps.filter(({ from, to }) => to - from > Math.max(IDLE_MIN_MS, end - start - length(gaps)));
  const kept = Math.max(1, end - start - length(cuts));
  const stub = kept * 0.05;
  const size = kept + cuts.length * stub;
  /** @param {number} time */
  const place = (time) =>
    Math.max(
      0,
      Math.min(
        1,
        cuts.reduce(
          (x, { from, to }) => x - Math.max(0, Math.min(time, to) - from) * (1 - stub / (to - from)),
          time - start,
        ) / size,
      ),
    );
  /** @param {number} fraction */
  const offset = (fraction) => {
    const passed = cuts.filter(({ to }) => place(to) <= fraction);
    const inside = cuts.find(({ from, to }) => place(from) < fraction && fraction < place(to));
    return inside ? null : fraction * size + length(passed) - passed.length * stub;
  };
  return { start, cuts, place, offset };
}

/** @param {GraphNode} node */
function link(node) {
  return h(
    "a.task-link",
    { href: href.task(node.id), title: nodeName(node), "data-node": node.id },
    h("bdi", null, nodeName(node)),
  );
}

/** @param {GraphNode[]} nodes */
function inOrder(nodes) {
  return [...nodes].sort(
    (a, b) => (a.started_ms || Number.MAX_VALUE) - (b.started_ms || Number.MAX_VALUE) || a.id - b.id,
  );
}

/**
 * The current task is always among the rows.
 * @param {GraphNode[]} nodes @param {string} search @param {number} current
 */
function select(nodes, search, current) {
  const found = inOrder(nodes).filter((node) => matches(node, search));
  const note =
    found.length === 0
      ? "No task matches. Change or clear the search."
      : found.length > ROWS_MAX &&
        `Showing ${number(ROWS_MAX)} of ${number(found.length)} tasks. Search to find the others.`;
  return {
    rows: found.filter((node, i) => i < ROWS_MAX || node.id === current),
    note: note && h("p.card-note", null, note),
  };
}

/**
 * When the last dependency finished, or else when the task was submitted.
 * @param {GraphNode} node @param {Map<number, GraphNode>} byId @param {number} groupEnd
 */
function readyAt(node, byId, groupEnd) {
  const ends = (node.after || []).map((id) => (byId.get(id) || node).finished_ms || 0);
  return Math.max(node.created_ms, node.after_group ? groupEnd : 0, ...ends);
}

/** @param {ReturnType<typeof axis>} scale */
function ganttHeader({ start, offset }) {
  const ticks = TICKS.map((fraction) => {
    const ms = offset(fraction);
    return h(
      "span",
      { style: { left: `${fraction * 100}%` } },
      ms !== null && (fraction === 0 ? clock(start) : `+${duration(ms)}`),
    );
  });
  return h(
    "div.gantt-row.gantt-axis",
    { "aria-hidden": true },
    h("span", null, "Task"),
    h("span.gantt-ticks", null, ticks),
    h("span.gantt-time", null, "Time"),
  );
}

/** @param {GraphNode} node @param {ReturnType<typeof axis>} scale @param {number} ready @param {boolean} isCurrent */
function ganttRow(node, { cuts, place }, ready, isCurrent) {
  /** @param {number} from @param {number} to */
  const span = (from, to) => ({ left: `${place(from) * 100}%`, width: `${(place(to) - place(from)) * 100}%` });
  const start = !isLeftOut(node) && node.started_ms; // A bar for its condition would suggest that the task ran.
  const ms = runMs(node) || 0;
  const idle = cuts.map(({ from, to }) =>
    h("span.gantt-cut", { style: span(from, to), title: `Idle for ${duration(to - from)}` }),
  );
  const bars = start
    ? [
        ready < start && h("span.gantt-wait", { style: span(ready, start) }),
        h("span.gantt-bar", { style: span(start, start + ms), title: `${statusText(node)}, started ${clock(start)}` }),
        h("span.visually-hidden", null, `${look(node).text}, started ${clock(start)}`),
      ]
    : h("span.hint", null, statusText(node));
  const size = node.indices && h("span.id", null, `×${number(node.indices.count)}`);
  return h(
    "li.gantt-row",
    { key: node.id, class: `tone-${look(node).tone}${isCurrent ? " current" : ""}` },
    h("span.gantt-name", null, icon(look(node).icon), link(node), size),
    h("span.gantt-track", null, idle, bars),
    h("span.gantt-time", null, start ? runTime(ms) : none()),
  );
}

/** @param {GraphNode[]} nodes @param {string} search @param {number} current */
export function gantt(nodes, search, current) {
  const started = inOrder(nodes).filter((node) => node.started_ms);
  if (started.length === 0)
    return h("p.card-note", null, "No task has started. The table shows the tasks that are waiting.");
  const scale = axis(started);
  const { rows, note } = select(nodes, search, current);
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const groupEnd = Math.max(...nodes.map((node) => (node.after_group ? 0 : node.finished_ms || 0)));
  const items = rows.map((node) => ganttRow(node, scale, readyAt(node, byId, groupEnd), node.id === current));
  return [
    h("div.gantt", null, ganttHeader(scale), h("ul", { "aria-label": "Gantt chart" }, items)),
    note,
    h(
      "div.card-footer.legend",
      null,
      h("span", null, h("span.swatch.ran"), "Run time"),
      h("span", null, h("span.swatch.submitted"), "Waiting to start"),
      scale.cuts.length > 0 && h("span", null, h("span.swatch.gantt-cut"), "Idle period, shortened"),
    ),
  ];
}

/** @param {GraphNode[]} nodes @param {string} search @param {number} current @param {string} own The workflow. */
export function nodeTable(nodes, search, current, own) {
  const { rows, note } = select(nodes, search, current);
  const names = new Map(nodes.map((node) => [node.id, nodeName(node)]));
  const awaited = new Map(nodes.map((node) => [node.id, node.after_group]));
  /** @param {GraphNode} node */
  const after = ({ after: ids = [], after_when: when, after_group: group, on_failure: onFailure, after_run: run }) =>
    [
      ...ids
        .slice(0, DEPENDENCIES_SHOWN)
        .map((id, i) => `${names.get(id) || `#${id}`}${when && when[i] !== "ok" ? ` (${when[i]})` : ""}`),
      ids.length > DEPENDENCIES_SHOWN && `${number(ids.length - DEPENDENCIES_SHOWN)} more`,
      run && `a run of ${run}`,
      group === own && (onFailure ? "a failure in this workflow" : "all other tasks"),
      // A dependency that waits for the same workflow implies this wait.
      group && group !== own && !ids.some((id) => awaited.get(id) === group) && `workflow ${group}`,
    ]
      .filter(Boolean)
      .join(", ") || none();
  return [
    table({
      label: "Tasks of the workflow",
      rows,
      key: (node) => node.id,
      rowClass: (node) => (node.id === current ? "selected" : ""),
      columns: [
        {
          title: "Task",
          class: "grow half",
          cell: (node) => [link(node), " ", h("span.id", null, progressText(node))],
        },
        { title: "State", cell: (node) => stateBadge(node) },
        { title: "Runs after", class: "grow half wide", cell: after },
        { title: "Started", class: "wide", cell: (node) => at(node.started_ms) },
        { title: "Duration", class: "num", cell: (node) => (node.started_ms ? runTime(runMs(node) || 0) : none()) },
      ],
    }),
    note,
  ];
}
