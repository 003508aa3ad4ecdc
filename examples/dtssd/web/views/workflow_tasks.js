// SPDX-License-Identifier: MIT
// The card with a workflow's tasks. It owns the search and the current task, which all three presentations share.
import { h } from "../core/dom.js";
import { number } from "../core/format.js";
import { href } from "../core/links.js";
import { button, tabs } from "../core/widgets.js";
import { countLinks, searchBox } from "./parts.js";
import { Graph } from "./workflow_graph.js";
import { hasDagre } from "./workflow_layout.js";
import { hasFailed, matches } from "./workflow_node.js";
import { gantt, nodeTable } from "./workflow_rows.js";

/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */

const MODES = [...(hasDagre ? ["Graph"] : []), "Gantt", "Table"].map((label) => ({
  label,
  value: label.toLowerCase(),
}));
const DEFAULT_MODE = hasDagre ? "graph" : "table";
const TOO_LARGE = "This workflow has too many tasks or dependencies to draw, so its tasks are listed instead.";
const QUICK_LAYOUT_MAX = 100;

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

  /** @param {GraphNode[]} nodes @param {import("./parts.js").Counts} counts */
  render(nodes, counts) {
    const { page } = this;
    const mode = MODES.some(({ value }) => value === page.query.view) ? page.query.view : DEFAULT_MODE;
    const modes = MODES.map(({ value, label }) => ({
      label,
      href: page.href({ view: value }),
      current: value === mode,
    }));
    const link = (/** @type {string} */ state) =>
      href.tasks({ group: page.params[0], state, retried: "no", indices: "no" });
    return h(
      "section.card",
      { key: "tasks", "aria-label": "Tasks" },
      h("div.card-header", null, tabs("Presentation", modes), this.tools(nodes)),
      h("div.count-strip", null, countLinks(counts, link)),
      this.content(nodes, mode),
    );
  }
}
