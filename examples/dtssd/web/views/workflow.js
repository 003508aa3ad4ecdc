// SPDX-License-Identifier: MIT
// One workflow: the cause of its failure, and its tasks as a graph, a Gantt chart or a table.
import { optional } from "../core/api.js";
import { h } from "../core/dom.js";
import { at, dated, elapsed, number } from "../core/format.js";
import { href } from "../core/links.js";
import { isFinished } from "../core/states.js";
import { notice, pageHeader } from "../core/widgets.js";
import { countStates, overallBadge } from "./parts.js";
import { slotOf } from "./task_model.js";
import { sortNodes } from "./workflow_layout.js";
import { TasksCard } from "./workflow_tasks.js";
import { troubleLoader, troubleNotices, workflowActions } from "./workflow_trouble.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */

/** @param {GraphNode[]} nodes @param {string} schedule @param {string} slot */
function subtitle(nodes, schedule, slot) {
  const submitted = Math.min(...nodes.map((node) => node.created_ms));
  const end = nodes.every((node) => isFinished(node.state))
    ? Math.max(...nodes.map((node) => node.finished_ms || submitted))
    : null;
  return [
    slot ? ["Scheduled for ", h("strong", null, dated(slot)), " · submitted "] : "Submitted ",
    at(submitted),
    schedule && [" by the schedule ", h("a", { href: href.schedule(schedule) }, h("bdi", null, schedule))],
    end ? " · finished after " : " · unfinished for ",
    elapsed(submitted, end),
  ];
}

/** @param {Page} page */
export default function workflow(page) {
  const [group] = page.params;
  const loadTrouble = troubleLoader(page);
  const tasks = new TasksCard(page, () => view.redraw());
  /** @type {string | undefined} */
  let schedule;
  let slot = "";
  page.setTitle(group);

  /** @type {{redraw: () => void}} */
  const view = page.live({
    idleMs: 5000,
    async load() {
      await tasks.graph.rested;
      const response = await page.get(`/groups/${encodeURIComponent(group)}/graph`);
      const nodes = sortNodes(response.nodes);
      const [trouble, first, whole] = await Promise.all([
        loadTrouble(nodes),
        schedule === undefined && optional(page.get(`/tasks/${response.nodes[0].id}`)),
        !response.complete && page.get(`/groups/${encodeURIComponent(group)}`),
      ]);
      if (first) [schedule, slot] = [(first.labels || {}).schedule || "", slotOf(first)];
      return { nodes, trouble, complete: response.complete, counts: whole ? whole.tasks : countStates(nodes) };
    },
    render: ({ nodes, trouble, complete, counts }) => [
      pageHeader(group, {
        parent: ["Workflows", "#/workflows"],
        badge: overallBadge(counts),
        subtitle: subtitle(nodes, schedule || "", slot),
        actions: workflowActions(page, group, nodes, counts),
      }),
      troubleNotices(group, trouble, counts),
      !complete &&
        notice(
          "warn",
          `Only ${number(nodes.length)} tasks of this workflow are shown. `,
          h("a", { href: href.tasks({ group }) }, "List all of its tasks"),
        ),
      tasks.render(nodes, counts),
    ],
    after: () => tasks.graph.place(),
  });
}
