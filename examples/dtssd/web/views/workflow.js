// SPDX-License-Identifier: MIT
// One workflow: the cause of its failure, and its tasks as a graph, a Gantt chart or a table.
import { optional } from "../core/api.js";
import { h } from "../core/dom.js";
import { at, elapsed, number } from "../core/format.js";
import { href } from "../core/links.js";
import { isFinished } from "../core/states.js";
import { button, notice, pageHeader, tabs } from "../core/widgets.js";
import { countLinks, countStates, overallBadge, searchBox } from "./parts.js";
import { Graph } from "./workflow_graph.js";
import { hasDagre, sortNodes } from "./workflow_layout.js";
import { hasFailed, matches } from "./workflow_node.js";
import { gantt, nodeTable } from "./workflow_rows.js";
import { troubleLoader, troubleNotices, workflowActions } from "./workflow_trouble.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */

const MODES = [...(hasDagre ? [["graph", "Graph"]] : []), ["gantt", "Gantt"], ["table", "Table"]];

/** @param {GraphNode[]} nodes @param {string} schedule */
function subtitle(nodes, schedule) {
  const submitted = Math.min(...nodes.map((node) => node.created_ms));
  const end = nodes.every((node) => isFinished(node.state)) ? Math.max(...nodes.map((node) => node.finished_ms || submitted)) : null;
  return ["Submitted ", at(submitted), schedule && [" by the schedule ", h("a", { href: href.schedule(schedule) }, h("bdi", null, schedule))],
    end ? " · finished after " : " · unfinished for ", elapsed(submitted, end)];
}

/** The card with the tasks. It owns the search and the current task, which all three presentations share. @param {Page} page @param {() => void} redraw */
function tasksCard(page, redraw) {
  const [group] = page.params;
  let search = "";
  let current = 0;
  let mode = "";
  const graph = new Graph(group, (id) => {
    if (id === current) return;
    current = id;
    redraw();
  });

  /** Makes the next of some tasks the current one, and scrolls to it. @param {GraphNode[]} candidates */
  const next = (candidates) => {
    if (candidates.length === 0) return null;
    current = candidates[(candidates.findIndex((node) => node.id === current) + 1) % candidates.length].id;
    redraw();
    const link = /** @type {HTMLElement} */ (page.root.querySelector(`[data-node="${current}"]`));
    if (mode === "graph") graph.reveal(current);
    if (link) link.scrollIntoView({ block: mode === "graph" ? "nearest" : "center", inline: "nearest" });
    return link;
  };

  /** @param {GraphNode[]} nodes */
  const tools = (nodes) => {
    const found = () => nodes.filter((node) => matches(node, search));
    const failed = nodes.filter(hasFailed);
    const change = (/** @type {string} */ text) => {
      search = text;
      current = 0;
      if (!text || mode !== "graph" || !next(found())) redraw();
    };
    const jump = () => {
      search = "";
      const link = next(failed);
      if (link) link.focus({ preventScroll: true });
    };
    const position = found().findIndex((node) => node.id === current) + 1;
    return h("div.actions.task-tools", null,
      h("span.hint", { role: "status" }, search && (position ? `${number(position)} of ${number(found().length)}` : `${number(found().length)} found`)),
      searchBox("Find a task", search, change, { onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && next(found()) }),
      failed.length > 0 && button(failed.length > 1 ? "Next failure" : "Jump to failure", jump, { icon: "failed" }));
  };

  return {
    after: () => graph.place(),
    /** @param {GraphNode[]} nodes @param {import("./parts.js").Counts} counts */
    render(nodes, counts) {
      const wanted = MODES.some(([value]) => value === page.query.view) ? page.query.view : hasDagre ? "graph" : "table";
      const tooLarge = wanted === "graph" && !graph.prepare(nodes);
      mode = tooLarge ? "table" : wanted;
      return h("section.card", { key: "tasks", "aria-label": "Tasks" },
        h("div.card-header", null, tabs("Presentation", MODES.map(([value, label]) => ({ label, href: page.href({ view: value }), current: value === wanted }))), tools(nodes)),
        h("div.count-strip", null, countLinks(counts, (state) => href.tasks({ group, state, retried: "no", indices: "no" }))),
        tooLarge && h("p.card-note", null, "This workflow has too many tasks or dependencies to draw, so its tasks are listed instead."),
        mode === "graph" ? graph.render(search, current) : (mode === "gantt" ? gantt : nodeTable)(nodes, search, current));
    },
  };
}

/** @param {Page} page */
export default function workflow(page) {
  const [group] = page.params;
  const loadTrouble = troubleLoader(page);
  const tasks = tasksCard(page, () => view.redraw());
  /** @type {string | undefined} */
  let schedule;
  page.setTitle(group);

  const view = page.live({
    idleMs: 5000,
    async load() {
      const response = await page.get(`/groups/${encodeURIComponent(group)}/graph`);
      const nodes = sortNodes(response.nodes);
      const [trouble, first, whole] = await Promise.all([
        loadTrouble(nodes),
        schedule === undefined && optional(page.get(`/tasks/${response.nodes[0].id}`)),
        !response.complete && page.get(`/groups/${encodeURIComponent(group)}`)]);
      if (first) schedule = (first.labels || {}).schedule || "";
      return { nodes, trouble, complete: response.complete, counts: whole ? whole.tasks : countStates(nodes) };
    },
    render: ({ nodes, trouble, complete, counts }) => [
      pageHeader(group, {
        parent: ["Workflows", "#/workflows"], badge: overallBadge(counts), subtitle: subtitle(nodes, schedule || ""), actions: workflowActions(group, nodes, counts),
      }),
      troubleNotices(group, trouble, counts),
      !complete && notice("warn", `Only ${number(nodes.length)} tasks of this workflow are shown. `, h("a", { href: href.tasks({ group }) }, "List all of its tasks")),
      tasks.render(nodes, counts),
    ],
    after: tasks.after,
  });
}
