// SPDX-License-Identifier: MIT
// Places the nodes of a workflow from left to right with dagre.
import dagre from "../lib/dagre.js";
import { groupBy } from "./parts.js";
import { nodeName } from "./workflow_node.js";

/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */
/** @typedef {{x: number, y: number}} Point */
/** @typedef {{from: number, when: string}} Dependency `from` is an index into the sorted nodes. */
/** @typedef {{from: number[], to: number[], label: string, points: Point[], at: Point}} Edge */
/**
 * @typedef {{width: number, height: number, places: (Point & {width: number})[], edges: Edge[],
 *   frames: (Point & {width: number, height: number, count: number})[]}} Layout
 */

/** `padding` is the width of a node without its name. */
export const NODE = { width: 168, widthMax: 720, padding: 52, height: 50 };
export const hasDagre = Boolean(dagre);

const GAP = 10;
const FRAME = { padding: 12, title: 24 };
const BLOCK_MIN = 9;
/** dagre blocks the page while it works. Its time grows with the nodes plus the columns that the edges cross. */
const WORK_MAX = 3000;
const NODES_MAX = 2000;
const CONDITIONS = new Map([
  ["ok", ""],
  ["any", "any outcome"],
  ["notok", "if failed"],
  ["except", "if broken"],
  ["started", "once started"],
  ["each", "each index"],
  ["join", "join"],
  ["else", "else"],
  ["items", "each item"],
]);
const byName = new Intl.Collator("en", { numeric: true });

/**
 * Sorting by name keeps a node in its place when a retry changes its ID.
 * @param {GraphNode[]} nodes
 */
export function sortNodes(nodes) {
  return [...nodes].sort((a, b) => byName.compare(nodeName(a), nodeName(b)) || a.id - b.id);
}

/**
 * A task that waits for its own workflow is drawn after the tasks that nothing else follows.
 * @param {GraphNode[]} nodes @param {string} group @returns {Dependency[][]}
 */
export function dependencies(nodes, group) {
  const indexOf = new Map(nodes.map((node, i) => [node.id, i]));
  const ordinary = nodes.filter((node) => node.after_group !== group);
  const followed = new Set(ordinary.flatMap((node) => node.after || []));
  const last = ordinary.filter((node) => !followed.has(node.id));
  return nodes.map((node) =>
    [
      ...(node.after || []).map((id, i) => ({
        id,
        when: node.after_when ? CONDITIONS.get(node.after_when[i]) || "" : "",
      })),
      ...(node.after_group === group
        ? last.map(({ id }) => ({ id, when: node.on_failure ? "on failure" : "finally" }))
        : []),
    ]
      .filter(({ id }) => indexOf.has(id))
      .map(({ id, when }) => ({ from: indexOf.get(id) || 0, when }))
      .sort((a, b) => a.from - b.from),
  );
}

/**
 * A task with everything upstream of it, downstream of it, or both.
 * @param {GraphNode[]} nodes @param {string} group @param {number} first An index into the nodes.
 * @param {string} [side] "upstream" or "downstream" (default: both)
 */
export function lineage(nodes, group, first, side) {
  const links = dependencies(nodes, group).flatMap((list, to) => list.map(({ from }) => ({ from, to })));
  /** @param {"from" | "to"} near @param {"from" | "to"} far */
  const reach = (near, far) => {
    const leaving = groupBy(links, (link) => link[near]);
    const found = new Set([first]);
    for (const i of found) for (const link of leaving.get(i) || []) found.add(link[far]);
    return [...found];
  };
  const kept = new Set([
    ...(side === "downstream" ? [] : reach("to", "from")),
    ...(side === "upstream" ? [] : reach("from", "to")),
  ]);
  return nodes.filter((_, i) => kept.has(i));
}

/**
 * The width that each node needs for its whole name.
 * @param {GraphNode[]} nodes
 */
export function nodeWidths(nodes) {
  const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));
  ruler.font = `600 13.5px ${getComputedStyle(document.body).fontFamily}`; // This is the font of .node-name.
  return nodes.map((node) => {
    const needed = Math.ceil(ruler.measureText(nodeName(node)).width) + NODE.padding;
    // The status of an array is longer, such as "2 of 100 indices failed".
    return Math.max(NODE.width + (node.indices || node.for_each ? 32 : 0), Math.min(NODE.widthMax, needed));
  });
}

/**
 * Many tasks with the same dependencies and dependents would form one very tall column. They become a grid instead.
 * @param {Dependency[][]} after @param {number[]} widths
 */
function blocks(after, widths) {
  const dependents = after.map(() => /** @type {string[]} */ ([]));
  after.forEach((list, to) => list.forEach(({ from, when }) => dependents[from].push(`${to} ${when}`)));
  const alike = groupBy(
    after.map((_, i) => i),
    (i) => JSON.stringify([after[i], dependents[i]]),
  );
  return [...alike.values()]
    .flatMap((same) => (same.length >= BLOCK_MIN ? [same] : same.map((i) => [i])))
    .map((members) => {
      const cell = Math.max(...members.map((i) => widths[i]));
      const columns = Math.ceil(Math.sqrt((members.length * NODE.width) / (5 * cell)));
      const padding = members.length > 1 ? FRAME.padding : 0;
      const top = members.length > 1 ? FRAME.title + GAP : 0;
      return {
        members,
        columns,
        padding,
        top,
        width: columns * (cell + GAP) - GAP + 2 * padding,
        height: Math.ceil(members.length / columns) * (NODE.height + GAP) - GAP + top + padding,
      };
    });
}

/** @param {number} count @param {{from: number, to: number}[]} links */
function work(count, links) {
  const depth = new Array(count).fill(0);
  const waiting = new Array(count).fill(0);
  const leaving = groupBy(links, (link) => link.from);
  for (const { to } of links) waiting[to]++;
  const queue = depth.map((_, i) => i).filter((i) => waiting[i] === 0);
  for (const from of queue) {
    for (const { to } of leaving.get(from) || []) {
      depth[to] = Math.max(depth[to], depth[from] + 1);
      if (--waiting[to] === 0) queue.push(to);
    }
  }
  return links.reduce((sum, { from, to }) => sum + Math.max(1, depth[to] - depth[from]), count);
}

/**
 * Gives the single nodes of a column the same width, so that no edge starts or ends behind a wider neighbour.
 * @param {{x: number, width: number}[]} singles
 */
function align(singles) {
  for (const column of groupBy(singles, ({ x }) => Math.round(x)).values()) {
    const width = Math.max(...column.map((single) => single.width));
    column.forEach((single) => Object.assign(single, { width }));
  }
}

/**
 * Returns null if the graph is too large to lay out.
 * @param {Dependency[][]} after @param {number[]} widths @returns {Layout | null}
 */
export function layOut(after, widths) {
  if (after.length > NODES_MAX) return null;
  const boxes = blocks(after, widths);
  const boxOf = new Map(boxes.flatMap(({ members }, box) => members.map((i) => [i, box])));
  const links = boxes.flatMap(({ members }, to) =>
    [...groupBy(after[members[0]], ({ from }) => boxOf.get(from) || 0)].map(([from, same]) => ({
      from,
      to,
      when: same.map(({ when }) => when).find(Boolean) || "", // The source of items can be a plain dependency too.
    })),
  );
  if (work(boxes.length, links) > WORK_MAX) return null;

  const graph = new dagre.graphlib.Graph();
  graph.setGraph({
    rankdir: "LR",
    nodesep: 16,
    edgesep: 8,
    ranksep: links.length > 60 ? 110 : 48,
    marginx: 24,
    marginy: 24,
    ranker: boxes.length > 100 ? "tight-tree" : "network-simplex",
  });
  boxes.forEach(({ width, height }, i) => graph.setNode(`${i}`, { width, height }));
  for (const { from, to, when } of links)
    graph.setEdge(`${from}`, `${to}`, when ? { width: when.length * 6, height: 16, labelpos: "c" } : {});
  try {
    dagre.layout(graph);
  } catch {
    return null; // dagre is recursive.
  }
  align(boxes.flatMap(({ members }, box) => (members.length === 1 ? [graph.node(`${box}`)] : [])));

  /** @type {Layout} */
  const layout = { width: graph.graph().width, height: graph.graph().height, places: [], edges: [], frames: [] };
  boxes.forEach(({ members, columns, padding, top, height }, box) => {
    const { width } = graph.node(`${box}`);
    const step = (width - 2 * padding + GAP) / columns;
    const x = graph.node(`${box}`).x - width / 2;
    const y = graph.node(`${box}`).y - height / 2;
    if (members.length > 1) layout.frames.push({ x, y, width, height, count: members.length });
    members.forEach((i, n) => {
      layout.places[i] = {
        x: x + padding + (n % columns) * step,
        y: y + top + Math.floor(n / columns) * (NODE.height + GAP),
        width: step - GAP,
      };
    });
  });
  layout.edges = links.map(({ from, to, when }) => {
    const [start, end, edge] = [graph.node(`${from}`), graph.node(`${to}`), graph.edge(`${from}`, `${to}`)];
    // An edge between neighbouring columns needs no bend, unless it has to pass through its label.
    const bends = edge.points.length === 3 && !when ? [] : edge.points.slice(1, -1);
    const points = [{ x: start.x + start.width / 2, y: start.y }, ...bends, { x: end.x - end.width / 2, y: end.y }];
    return { from: boxes[from].members, to: boxes[to].members, label: when, points, at: { x: edge.x, y: edge.y } };
  });
  return layout;
}
