// SPDX-License-Identifier: MIT
// The card with a workflow's tasks. It owns the search, the focus and the side panel, which all presentations share.
import { h } from "../core/dom.js";
import { number } from "../core/format.js";
import { href } from "../core/links.js";
import { FAILURES } from "../core/states.js";
import { button, tabs } from "../core/widgets.js";
import { countLinks, searchBox } from "./parts.js";
import { Graph } from "./workflow_graph.js";
import { hasDagre, lineage } from "./workflow_layout.js";
import { hasFailed, matches, nodeName } from "./workflow_node.js";
import { Panel } from "./workflow_panel.js";
import { gantt, nodeTable } from "./workflow_rows.js";

/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */

const MODES = [...(hasDagre ? ["Graph"] : []), "Gantt", "Table"].map((label) => ({
  label,
  value: label.toLowerCase(),
}));
const DEFAULT_MODE = hasDagre ? "graph" : "table";
const TOO_LARGE =
  "This workflow has too many tasks or dependencies to draw, so its tasks are listed instead. " +
  "Open a task to draw only its upstream and downstream tasks.";
const QUICK_LAYOUT_MAX = 100;
const SIDES = Object.entries({ "": "Both", upstream: "Upstream", downstream: "Downstream" });

export class TasksCard {
  /** @param {import("../core/page.js").Page} page @param {() => void} redraw */
  constructor(page, redraw) {
    this.page = page;
    this.redraw = redraw;
    this.search = "";
    this.current = 0;
    this.drawn = false;
    this.painted = false;
    this.graph = new Graph(page.params[0], (id) => {
      if (id === this.current) return;
      this.current = id;
      redraw();
    });
    /** @type {Panel | null} */
    this.panel = null;
    /** @type {{all: GraphNode[], key: string, nodes: GraphNode[]}} */
    this.focused = { all: [], key: "", nodes: [] };
    page.events.addEventListener("query", redraw);
  }

  /**
   * A plain click on a task opens the side panel. The link still opens the task's page in a new tab.
   * @param {MouseEvent} event
   */
  open(event) {
    const link = /** @type {Element} */ (event.target).closest("[data-node]");
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    this.page.setQuery({ task: link.getAttribute("data-node"), attempt: "", stream: "" });
  }

  /** Opens, replaces or closes the side panel as the query says. @param {boolean} inRun */
  sidePanel(inRun) {
    const id = Number(this.page.query.task) || 0;
    if (id !== (this.panel ? this.panel.id : 0)) {
      if (this.panel) this.panel.page.controller.abort();
      this.panel = id ? new Panel(this.page, id, inRun) : null;
      this.current = id || this.current;
      // The panel takes room from the graph, which must not push the task out of view.
      requestAnimationFrame(() => {
        const link = this.page.root.querySelector(`[data-node="${id}"]`);
        if (link) link.scrollIntoView({ block: "nearest", inline: "nearest" });
        if (this.panel) this.panel.root.scrollIntoView({ block: "nearest" }); // The log's last lines are at its bottom.
      });
    }
    return this.panel && this.panel.root;
  }

  /**
   * The tasks that the query's focus leaves. The focus is a name, because a rerun changes the IDs.
   * @param {GraphNode[]} all
   */
  inFocus(all) {
    const { focus, side } = this.page.query;
    const key = JSON.stringify([focus, side]);
    if (key !== this.focused.key) this.graph.placed = false;
    else if (all === this.focused.all) return this.focused.nodes;
    const first = all.findIndex((node) => nodeName(node) === focus);
    this.focused = { all, key, nodes: first < 0 ? all : lineage(all, this.page.params[0], first, side) };
    return this.focused.nodes;
  }

  focusBar() {
    const { page, focused } = this;
    const { focus, side = "" } = page.query;
    return (
      focused.nodes !== focused.all &&
      h(
        "div.row.focus-bar",
        null,
        h(
          "span",
          null,
          `${number(focused.nodes.length)} of ${number(focused.all.length)} tasks, around `,
          h("bdi", null, focus),
        ),
        tabs(
          "Direction",
          SIDES.map(([value, label]) => ({ label, href: page.href({ side: value }), current: value === side })),
        ),
        h("a.button.small", { href: page.href({ focus: "", side: "" }) }, "Show all tasks"),
      )
    );
  }

  /**
   * Makes the next of some tasks the current one, and scrolls to it. Returns its link.
   * @param {GraphNode[]} candidates
   */
  next(candidates) {
    if (candidates.length === 0) return null;
    this.current = candidates[(candidates.findIndex((node) => node.id === this.current) + 1) % candidates.length].id;
    this.redraw();
    const link = /** @type {HTMLElement | null} */ (this.page.root.querySelector(`[data-node="${this.current}"]`));
    if (this.drawn) this.graph.reveal(this.current);
    if (link) link.scrollIntoView({ block: "nearest", inline: "nearest" });
    return link;
  }

  /** @param {GraphNode[]} nodes */
  tools(nodes) {
    const found = () => nodes.filter((node) => matches(node, this.search));
    const failed = nodes.filter(hasFailed);
    const change = (/** @type {string} */ text) => {
      this.search = text;
      this.current = 0;
      if (!text || !this.drawn || !this.next(found())) this.redraw();
    };
    const onkeydown = (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && this.next(found());
    const jump = () => {
      this.search = "";
      const link = this.next(failed);
      if (link) link.focus({ preventScroll: true });
    };
    const position = found().findIndex((node) => node.id === this.current) + 1;
    const count = number(found().length);
    return h(
      "div.actions.task-tools",
      null,
      h(
        "span.hint",
        { role: "status" },
        this.search && (position ? `${number(position)} of ${count}` : `${count} found`),
      ),
      searchBox("Find a task", this.search, change, { onkeydown }),
      failed.length > 0 && button(failed.length > 1 ? "Next failure" : "Jump to failure", jump, { icon: "failed" }),
    );
  }

  /** @param {GraphNode[]} nodes @param {string} mode */
  content(nodes, mode) {
    const first = !this.painted;
    this.painted = true;
    this.drawn = false;
    const asTable = () => nodeTable(nodes, this.search, this.current, this.page.params[0]);
    if (mode !== "graph") return mode === "gantt" ? gantt(nodes, this.search, this.current) : asTable();
    if (first && nodes.length > QUICK_LAYOUT_MAX) {
      // A large layout takes a while, so the browser first paints the rest of the page with the cause of the failure.
      requestAnimationFrame(() => setTimeout(this.redraw));
      return h("p.card-note", null, "Drawing the graph…");
    }
    this.drawn = this.graph.prepare(nodes);
    if (this.drawn) return this.graph.render(this.search, this.current);
    return [h("p.card-note", null, TOO_LARGE), asTable()];
  }

  /** @param {GraphNode[]} all @param {import("./parts.js").Counts} counts @param {boolean} inRun */
  render(all, counts, inRun) {
    const { page } = this;
    const nodes = this.inFocus(all);
    const panel = this.sidePanel(inRun);
    const mode = MODES.some(({ value }) => value === page.query.view) ? page.query.view : DEFAULT_MODE;
    const modes = MODES.map(({ value, label }) => ({
      label,
      href: page.href({ view: value }),
      current: value === mode,
    }));
    /** @type {Record<string, import("../core/api.js").Query>} */
    const filters = {
      allowed: { state: FAILURES.join() },
      left_out: { state: "skipped", cause: "rule" },
      skipped: counts.left_out ? { cause: "dependency" } : {},
    };
    const link = (/** @type {string} */ state) =>
      href.tasks({ group: page.params[0], state, ...filters[state], retried: "no", indices: "no" });
    return h(
      "div.workbench",
      { onkeydown: (/** @type {KeyboardEvent} */ event) => this.panel && this.panel.keydown(event) },
      h(
        "section.card",
        { key: "tasks", "aria-label": "Tasks", onclick: (/** @type {MouseEvent} */ event) => this.open(event) },
        h("div.card-header", null, tabs("Presentation", modes), this.tools(nodes)),
        h("div.count-strip", null, countLinks(counts, link), this.focusBar()),
        this.content(nodes, mode),
      ),
      panel,
    );
  }
}
