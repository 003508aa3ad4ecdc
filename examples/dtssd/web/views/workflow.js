// SPDX-License-Identifier: MIT
// One run or task group: the cause of its failure, and its tasks as a graph, a Gantt chart or a table.
import { optional } from "../core/api.js";
import { h } from "../core/dom.js";
import { at, dated, elapsed, number, plural, setZone } from "../core/format.js";
import { href } from "../core/links.js";
import { can } from "../core/session.js";
import { isFinished, stateBadge, warningCodes } from "../core/states.js";
import { card, facts, notice, pageHeader } from "../core/widgets.js";
import { countStates, countsText, overallBadge } from "./parts.js";
import { recordLoader, runCounts, withStale, zoneOf } from "./run_model.js";
import { slotOf } from "./task_model.js";
import { sortNodes } from "./workflow_layout.js";
import { repairList, rerunButton } from "./workflow_rerun.js";
import { TasksCard } from "./workflow_tasks.js";
import { troubleLoader, troubleNotices, workflowActions } from "./workflow_trouble.js";

/** @typedef {import("./run_model.js").RunRecord} RunRecord */
/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("./workflow_node.js").GraphNode} GraphNode */

/**
 * The times of a group that has no record.
 * @param {GraphNode[]} nodes
 */
function timesOf(nodes) {
  const created = Math.min(...nodes.map((node) => node.created_ms));
  const ended = nodes.every((node) => isFinished(node.state));
  return { created, finished: ended ? Math.max(...nodes.map((node) => node.finished_ms || created)) : undefined };
}

/**
 * @param {{created: string | number, started?: string, finished?: string | number, tries?: number,
 *   commit?: string, mixed?: boolean}} times
 * @param {{schedule: string, slot: string}} origin
 */
function subtitle({ created, started, finished, tries = 1, commit, mixed }, { schedule, slot }) {
  return [
    slot ? ["Scheduled for ", h("strong", null, dated(slot)), " · submitted "] : "Submitted ",
    at(created),
    schedule && [" by the schedule ", h("a", { href: href.schedule(schedule) }, h("bdi", null, schedule))],
    tries > 1 ? ` · try ${number(tries)}` : " ·",
    (started || tries <= 1) && [
      finished ? " finished after " : " unfinished for ",
      elapsed(started || created, finished),
    ],
    commit && [" · commit ", h("span.mono", null, commit.replace(/^([0-9a-f]{12})[0-9a-f]+/, "$1"))],
    commit && mixed && " (some tasks ran with an earlier one)",
  ];
}

/** @param {RunRecord} run */
function parameterTags({ parameters = [] }) {
  return (
    parameters.length > 0 &&
    h(
      "div.row.parameters",
      null,
      h("span.hint", null, "Parameters"),
      parameters.map(({ name, value, set }) =>
        h("span.tag", null, `${name}=${value}`, set && h("em", null, " (overridden)")),
      ),
    )
  );
}

/**
 * The record of a run outlives its tasks.
 * @param {RunRecord} run
 */
function removedRun(run) {
  return [
    notice("neutral", "The tasks of this run and their logs have been removed from the history."),
    card(
      "Record",
      null,
      facts([
        ["Tasks", countsText(runCounts(run))],
        ["Trigger", run.trigger],
        ["Tries", plural(run.tries, "try", "tries")],
        ["First try", run.first_started && [at(run.first_started), " to ", at(run.first_finished)]],
        ["Latest try", run.tries > 1 && run.started && [at(run.started), " to ", at(run.finished)]],
        ["Definition", run.version && h("span.mono", null, run.version)],
      ]),
    ),
  ];
}

/**
 * Returns a function that loads the record, the tasks and the explanations.
 * @param {Page} page @param {string} group
 */
function loader(page, group) {
  const path = `/groups/${encodeURIComponent(group)}`;
  const loadTrouble = troubleLoader(page);
  const loadRecord = recordLoader(page);
  /** @type {{schedule: string, slot: string, zone?: string} | undefined} */
  let origin;
  /** @param {RunRecord | null} run @param {GraphNode[]} nodes */
  const loadOrigin = async (run, [node]) => {
    const first = !run && node && (await optional(page.get(`/tasks/${node.id}`)));
    const { schedule = "" } = run || (first && first.labels) || {};
    const slot = run ? schedule && run.scheduled : slotOf(first || {});
    return { schedule, slot, zone: await zoneOf(page, schedule) };
  };
  return async () => {
    const run = await loadRecord(group);
    const graph = run ? !run.removed && (await optional(page.get(`${path}/graph`))) : await page.get(`${path}/graph`);
    const nodes = sortNodes(withStale(run, graph ? graph.nodes : []));
    const complete = !graph || graph.complete;
    const [trouble, whole, found] = await Promise.all([
      loadTrouble(nodes),
      !complete && page.get(path),
      origin || loadOrigin(run, nodes),
    ]);
    origin = found;
    return { run, origin, nodes, trouble, complete, counts: whole ? whole.tasks : countStates(nodes) };
  };
}

/** @param {Page} page */
export default function workflow(page) {
  const [group] = page.params;
  const load = loader(page, group);
  const tasks = new TasksCard(page, () => view.redraw());
  page.setTitle(group);
  page.root.classList.add("fill");

  /** @type {{redraw: () => void}} */
  const view = page.live({
    idleMs: 5000,
    load: () => tasks.graph.rested.then(load),
    render({ run, origin, nodes, trouble, complete, counts }) {
      setZone(origin.zone);
      return [
        pageHeader(group, {
          parent: ["Workflows", "#/workflows"],
          // While a run is running, its tasks tell whether it is failing, held or waiting.
          badge: run && run.state !== "running" ? stateBadge(run) : overallBadge(counts),
          subtitle: (run || nodes.length > 0) && subtitle(run || timesOf(nodes), origin),
          actions:
            nodes.length > 0
              ? workflowActions(page, run, nodes, counts)
              : can("submit") && run && run.schedule && rerunButton("Rerun…", page, group, { latest: true }),
        }),
        run && parameterTags(run),
        run &&
          run.incomplete &&
          notice("warn", "Some tasks of this run were removed, so its state may be wrong."),
        run &&
          warningCodes(run).includes("task_warnings") &&
          notice("warn", h("a", { href: href.tasks({ group, warnings: "yes" }) }, "Tasks of this run"), " had warnings."),
        run &&
          run.stale_tasks &&
          notice("warn", "These tasks were computed from outdated inputs:", repairList(run.stale_tasks)),
        troubleNotices(group, trouble, counts),
        !complete &&
          notice(
            "warn",
            `Only ${number(nodes.length)} tasks of this workflow are shown. `,
            h("a", { href: href.tasks({ group }) }, "List all of its tasks"),
          ),
        run && nodes.length === 0 ? removedRun(run) : tasks.render(nodes, counts, run !== null),
      ];
    },
    after: () => tasks.graph.place(tasks.current),
  });
}
