// SPDX-License-Identifier: MIT
// Draws a workflow's graph in a viewport that scrolls, pans and zooms.
import { element, h, patch } from "../core/dom.js";
import { number } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { sleep } from "../core/live.js";
import { isLeftOut, look, shownState } from "../core/states.js";
import { button } from "../core/widgets.js";
import { NODE, dependencies, layOut, nodeWidths } from "./workflow_layout.js";
import { hasFailed, matches, nodeName, statusText } from "./workflow_node.js";

/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */
/** @typedef {import("./workflow_layout.js").Layout} Layout */
/** @typedef {import("./workflow_layout.js").Point} Point */

const ZOOM = { min: 0.02, max: 1.5, step: 1.35, legible: 0.55 };
const REST_FACTOR = 4;
const HEIGHT_MIN = 200;
/** @type {Record<string, Point | undefined>} */
const DIRECTIONS = {
  ArrowLeft: { x: -1, y: 0 },
  ArrowRight: { x: 1, y: 0 },
  ArrowUp: { x: 0, y: -1 },
  ArrowDown: { x: 0, y: 1 },
};

/** @param {Point & {width: number, height?: number}} box */
function position({ x, y, width, height = NODE.height }) {
  return { left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` };
}

/**
 * A smooth line that leaves and arrives horizontally, and ends in an arrowhead.
 * @param {Point[]} points
 */
function edgePath(points) {
  const curves = points.slice(1).map((to, i) => {
    const middle = (points[i].x + to.x) / 2;
    return `C${middle} ${points[i].y} ${middle} ${to.y} ${to.x} ${to.y}`;
  });
  return `M${points[0].x} ${points[0].y}${curves.join("")}m-5 -4l5 4l-5 4`;
}

/** @param {Layout} layout @param {number} current */
function edges({ width, height, edges: all }, current) {
  return h(
    "svg.graph-edges",
    { width, height, "aria-hidden": true },
    all.map(({ from, to, label, points }) =>
      h("path.edge", {
        d: edgePath(points),
        class: [label && "conditional", (from.includes(current) || to.includes(current)) && "current"]
          .filter(Boolean)
          .join(" "),
      }),
    ),
    all.map(({ label, at }) => label && h("text", at, label)),
  );
}

/**
 * The nearest node in a direction. Straight ahead counts as nearer than to the side.
 * @param {Point[]} places @param {number} from @param {Point} direction
 */
function neighbour(places, from, direction) {
  const costs = places.map(({ x, y }) => {
    const [dx, dy] = [x - places[from].x, y - places[from].y];
    const ahead = dx * direction.x + dy * direction.y;
    return ahead > 1 ? ahead + Math.abs(dx * direction.y * 4 + (dy * direction.x) / 4) : Infinity;
  });
  const least = Math.min(...costs);
  return least === Infinity ? from : costs.indexOf(least);
}

export class Graph {
  /** @param {string} group @param {(id: number) => void} onselect Called when the focus moves to a node. */
  constructor(group, onselect) {
    this.group = group;
    this.onselect = onselect;
    /** @type {GraphNode[]} */
    this.nodes = [];
    /** @type {Layout | null} */
    this.layout = null;
    this.structure = "";
    /**
     * A growing workflow is laid out again and again. The next update waits for this, so the page stays usable.
     * @type {Promise<unknown>}
     */
    this.rested = Promise.resolve();
    this.scale = 1;
    this.placed = false;
    /** @type {Point | null} */
    this.dragged = null;
    this.canvas = element("div.graph-canvas");
    this.sizer = element("div.graph-sizer", null, this.canvas);
    this.viewport = element(
      "div.graph-viewport",
      {
        role: "group",
        "aria-label": "Graph. The arrow keys move between the tasks. Plus and minus zoom.",
        onkeydown: (/** @type {KeyboardEvent} */ event) => this.keydown(event),
        onwheel: (/** @type {WheelEvent} */ event) => this.wheel(event),
        onpointerdown: (/** @type {PointerEvent} */ event) => this.startDrag(event),
        onpointermove: (/** @type {PointerEvent} */ event) => this.drag(event),
        onlostpointercapture: () => {
          this.dragged = null;
        },
      },
      this.sizer,
    );
  }

  /**
   * The layout is kept until the dependencies or the names change. Returns false if the graph is too large.
   * @param {GraphNode[]} nodes Sorted by sortNodes().
   */
  prepare(nodes) {
    if (nodes === this.nodes) return this.layout !== null;
    const after = dependencies(nodes, this.group);
    const widths = nodeWidths(nodes);
    const structure = JSON.stringify([after, widths]);
    if (structure !== this.structure) {
      const start = performance.now();
      this.layout = layOut(after, widths);
      if (this.structure) this.rested = sleep(REST_FACTOR * (performance.now() - start));
    }
    this.structure = structure;
    this.nodes = nodes;
    return this.layout !== null;
  }

  /** @param {string} search @param {number} currentId */
  render(search, currentId) {
    const layout = /** @type {Layout} */ (this.layout);
    const current = this.nodes.findIndex((node) => node.id === currentId);
    const tabStop = current >= 0 ? current : this.mostRelevant();
    patch(
      this.canvas,
      layout.frames.map((frame) =>
        h("div.graph-frame", { style: position(frame) }, `${number(frame.count)} parallel tasks`),
      ),
      edges(layout, hasFailed(this.nodes[tabStop]) ? tabStop : current),
      this.nodes.map((node, i) =>
        h(
          "a.graph-node",
          {
            key: i,
            href: node.state ? href.task(node.id) : null,
            class: [
              node.state ? `tone-${look(node).tone}` : "defined",
              (node.indices || node.for_each) && "array",
              isLeftOut(node) && "left-out",
              shownState(node) === "allowed" && "allowed",
              i === current && "current",
              search && !matches(node, search) && "faded",
            ]
              .filter(Boolean)
              .join(" "),
            style: position(layout.places[i]),
            title: nodeName(node),
            tabindex: i === tabStop ? 0 : -1,
            draggable: "false",
            "data-node": node.id,
            onfocus: () => this.onselect(node.id),
          },
          icon(node.state ? look(node).icon : "tasks"),
          h("bdi.node-name", null, nodeName(node)),
          h("span.node-status", { title: node.command }, statusText(node)),
        ),
      ),
    );
    this.resize();
    return h(
      "div.graph",
      null,
      this.viewport,
      h(
        "div.graph-zoom",
        null,
        button("", () => this.zoom(this.scale / ZOOM.step), { icon: "minus", kind: "small", label: "Zoom out" }),
        button("", () => this.zoom(this.scale * ZOOM.step), { icon: "plus", kind: "small", label: "Zoom in" }),
        button("Fit", () => this.zoom(this.fitScale()), { kind: "small", label: "Fit the graph into view" }),
      ),
    );
  }

  resize() {
    const { width, height } = /** @type {Layout} */ (this.layout);
    this.viewport.style.setProperty("--needed", `${Math.max(HEIGHT_MIN, height + 32)}px`);
    Object.assign(this.sizer.style, { width: `${width * this.scale}px`, height: `${height * this.scale}px` });
    Object.assign(this.canvas.style, { width: `${width}px`, height: `${height}px`, transform: `scale(${this.scale})` });
    this.canvas.classList.toggle("far", this.scale < 0.4);
  }

  /** The index of the first failure, or else of a running task, or else of the leftmost task. */
  mostRelevant() {
    const { places } = /** @type {Layout} */ (this.layout);
    const costs = this.nodes.map((node, i) => {
      const { x } = places[i];
      if (hasFailed(node)) return x;
      return x + (node.state === "running" ? 1e7 : 2e7);
    });
    return costs.indexOf(Math.min(...costs));
  }

  fitScale() {
    const { width, height } = /** @type {Layout} */ (this.layout);
    return Math.min(1, (this.viewport.offsetWidth - 2) / width, (this.viewport.offsetHeight - 2) / height);
  }

  /**
   * Chooses the first view: everything if that is legible, and otherwise one task.
   * @param {number} [id] That task (default: the most relevant one).
   */
  place(id) {
    if (!this.viewport.isConnected) this.placed = false;
    if (this.placed || !this.viewport.isConnected) return;
    this.placed = true;
    this.zoom(this.fitScale() >= ZOOM.legible ? this.fitScale() : 0.85);
    this.reveal((this.nodes.find((node) => node.id === id) || this.nodes[this.mostRelevant()]).id);
  }

  /**
   * Centres a node, at a size at which it can be read.
   * @param {number} id
   */
  reveal(id) {
    const place = /** @type {Layout} */ (this.layout).places[this.nodes.findIndex((node) => node.id === id)];
    if (this.scale < ZOOM.legible) this.zoom(1);
    this.viewport.scrollTo(
      (place.x + place.width / 2) * this.scale - this.viewport.clientWidth / 2,
      (place.y + NODE.height / 2) * this.scale - this.viewport.clientHeight / 2,
    );
  }

  /**
   * @param {number} scale
   * @param {Point} [around] The point of the window that stays in place (default: the viewport's centre).
   */
  zoom(scale, around) {
    const view = this.viewport.getBoundingClientRect();
    const { x, y } = around || { x: view.left + view.width / 2, y: view.top + view.height / 2 };
    const [before, old] = [this.sizer.getBoundingClientRect(), this.scale];
    this.scale = Math.min(ZOOM.max, Math.max(scale, Math.min(ZOOM.legible, Math.max(ZOOM.min, this.fitScale()))));
    this.resize();
    const after = this.sizer.getBoundingClientRect();
    this.viewport.scrollBy(
      after.left + ((x - before.left) * this.scale) / old - x,
      after.top + ((y - before.top) * this.scale) / old - y,
    );
  }

  /**
   * The wheel alone scrolls. A pinch on a touchpad arrives as the wheel with Ctrl.
   * @param {WheelEvent} event
   */
  wheel(event) {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    this.zoom(this.scale * Math.exp(-Math.max(-40, Math.min(40, event.deltaY)) / 150), {
      x: event.clientX,
      y: event.clientY,
    });
  }

  /** @param {KeyboardEvent} event */
  keydown(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const direction = DIRECTIONS[event.key];
    const links = /** @type {HTMLElement[]} */ (Array.from(this.canvas.querySelectorAll(".graph-node")));
    const from = links.indexOf(/** @type {HTMLElement} */ (event.target));
    if (direction && from >= 0) links[neighbour(/** @type {Layout} */ (this.layout).places, from, direction)].focus();
    else if (event.key === "+" || event.key === "=") this.zoom(this.scale * ZOOM.step);
    else if (event.key === "-") this.zoom(this.scale / ZOOM.step);
    else return;
    event.preventDefault();
  }

  /**
   * A finger scrolls by itself, and so does a scroll bar.
   * @param {PointerEvent} event
   */
  startDrag(event) {
    const target = /** @type {Element} */ (event.target);
    const onScrollBar =
      target === this.viewport && (event.offsetX >= target.clientWidth || event.offsetY >= target.clientHeight);
    if (event.pointerType !== "mouse" || event.button !== 0 || target.closest("a") || onScrollBar) return;
    this.dragged = { x: event.clientX, y: event.clientY };
    this.viewport.setPointerCapture(event.pointerId);
  }

  /** @param {PointerEvent} event */
  drag({ clientX: x, clientY: y }) {
    if (!this.dragged) return;
    this.viewport.scrollBy(this.dragged.x - x, this.dragged.y - y);
    this.dragged = { x, y };
  }
}
