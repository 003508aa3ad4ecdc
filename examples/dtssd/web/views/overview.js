// SPDX-License-Identifier: MIT
// The overview: problems first, then counts, charts, recent workflows and the cluster's members.
import { loadCells } from "../core/cells.js";
import { h } from "../core/dom.js";
import { duration, none, number } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { can, principal } from "../core/session.js";
import { FAILURES, badge, capitalize } from "../core/states.js";
import { card, emptyState, pageHeader, table } from "../core/widgets.js";
import { attention } from "./overview_attention.js";
import { activity } from "./overview_charts.js";
import { countsText, listAll, nameLink, overallBadge, stateBar, total, twoLines, workflowTimes } from "./parts.js";
import { firstWorker, isAvailable } from "./worker_parts.js";

/** @typedef {import("./worker_parts.js").Worker} Worker */
/** @typedef {import("./parts.js").Counts} Counts */

const NOT_READY = ["blocked", "delayed", "held"];

/**
 * @param {string} label
 * @param {string} iconName
 * @param {string} tone
 * @param {number} value
 * @param {string} note
 * @param {string} link
 */
function tile(label, iconName, tone, value, note, link) {
  return h(
    "a.tile",
    { key: label, class: `tone-${value > 0 ? tone : "neutral"}`, href: link },
    h("span.tile-label", null, icon(iconName), label),
    h("strong.tile-value", null, number(value)),
    h("span.hint", null, note),
  );
}

/** @param {{tasks: Counts}[]} queues @param {Worker[]} workers */
function tiles(queues, workers) {
  /** @param {string} label @param {string} tone @param {string[]} states @param {string} note */
  const tasks = (label, tone, states, note, iconName = states[0]) =>
    tile(
      label,
      iconName,
      tone,
      queues.reduce((sum, queue) => sum + total(queue.tasks, states), 0),
      note,
      href.tasks({ state: states.join(), retried: states === FAILURES ? "any" : "" }),
    );
  const online = workers.filter((worker) => worker.status === "online");
  const busy = online.reduce((sum, worker) => sum + worker.used, 0);
  const slots = online.reduce((sum, worker) => sum + (isAvailable(worker) ? worker.max_tasks : worker.used), 0);
  return h(
    "section.tiles",
    { "aria-label": "Counts" },
    tasks("Running", "busy", ["running"], "on a worker", "running"),
    tasks("Ready", "wait", ["ready", "leased"], "not yet started"),
    tasks("Not ready", "wait", NOT_READY, "blocked, delayed, held"),
    tasks("Succeeded", "ok", ["succeeded"], "in the history"),
    tasks("Failed", "bad", FAILURES, "in the history"),
    tile(
      "Workers online",
      "workers",
      "ok",
      online.length,
      `${number(busy)} of ${number(slots)} slots in use`,
      "#/workers",
    ),
  );
}

/** @param {{name: string, tasks: Counts}[]} groups @param {ReturnType<typeof workflowTimes>} times */
function recentWorkflows(groups, times) {
  return card(
    "Recent workflows",
    { flush: true, actions: groups.length > 0 && h("a", { href: "#/workflows" }, "All workflows") },
    groups.length === 0
      ? h(
          "p.card-note",
          null,
          "No workflow has run yet.",
          can("submit") && [" Submit one with ", h("code", null, "dtss submit -f FILE"), "."],
        )
      : table({
          label: "Recent workflows",
          rows: groups,
          key: (group) => group.name,
          columns: [
            {
              title: "Workflow",
              class: "grow",
              cell: ({ name }) => twoLines(nameLink(href.workflow(name), name), times.scheduled(name)),
            },
            {
              title: "Tasks",
              class: "wide",
              cell: (group) => [stateBar(group.tasks), h("span.visually-hidden", null, countsText(group.tasks))],
            },
            { title: "State", cell: (group) => overallBadge(group.tasks) },
          ],
        }),
  );
}

/** @param {{state: string}} member */
function memberBadge({ state }) {
  if (state === "leading") return badge("ok", "succeeded", "Leader");
  if (state === "standby") return badge("neutral", "ready", "Standby");
  return state === "failed" || state === "silent"
    ? badge("bad", "failed", capitalize(state))
    : badge("warn", "delayed", capitalize(state));
}

/** @param {{shared: boolean, members: {url: string, holder: string, state: string, lag_ms: number}[]}} cluster */
function members(cluster) {
  return card(
    "Schedulers",
    { flush: true },
    table({
      label: "Schedulers",
      rows: cluster.members,
      key: (member) => member.holder,
      columns: [
        {
          title: "Member",
          class: "grow",
          cell: (member) => h("span", { title: member.holder }, member.url || location.host),
        },
        { title: "Lag", class: "num", cell: (member) => (member.lag_ms > 0 ? duration(member.lag_ms) : none()) },
        { title: "State", cell: memberBadge },
      ],
    }),
    !cluster.shared && h("p.card-footer", null, "This scheduler has no standby. To add one, see dtss_cluster(7)."),
  );
}

/** @param {import("../core/cells.js").CellMap} map */
function cellsCard({ cell: own, cells }) {
  const count = (/** @type {string} */ state, value = 0) => (state === "unreachable" ? none() : number(value));
  return card(
    "Cells",
    { flush: true },
    table({
      label: "Cells",
      rows: cells,
      key: (cell) => cell.number,
      columns: [
        { title: "Cell", class: "grow", cell: (cell) => twoLines(`Cell ${cell.number}`, cell.problem || cell.url) },
        { title: "Unfinished tasks", class: "wide num", cell: (cell) => count(cell.state, cell.unfinished) },
        { title: "Workers", class: "num", cell: (cell) => count(cell.state, cell.workers) },
        {
          title: "State",
          cell: ({ state }) =>
            state === "up"
              ? badge("ok", "succeeded", "Up")
              : badge("bad", "failed", state === "restored" ? "Restored" : "Unreachable"),
        },
      ],
    }),
    h("p.card-footer", null, `The list of schedulers covers only cell ${own}, which serves this page.`),
  );
}

/** @param {Worker[]} workers */
function firstSteps(workers) {
  if (!can("submit"))
    return h(
      "section.card",
      null,
      emptyState("No tasks yet", "Tasks appear here when someone submits them to a queue that you may read."),
    );
  const submit = h("a.button.primary", { href: "#/submit" }, icon("plus"), "Submit a task");
  return h(
    "section.card",
    null,
    workers.length === 0
      ? firstWorker("Start a worker, then submit a task", submit)
      : emptyState(
          "No tasks yet",
          ["Submit a command here, or run ", h("code", null, "dtss run -- date"), " in a terminal."],
          submit,
        ),
  );
}

/** @param {import("../core/page.js").Page} page */
export default function overview(page) {
  const problems = attention(page, () => view.redraw());
  const charts = activity(page, () => view.redraw());
  const times = workflowTimes(page, () => view.redraw());
  /** @type {{redraw: () => void}} */
  const view = page.live({
    roundMs: 2000,
    async load() {
      const cells = loadCells(page);
      const [found, queues, { workers }, cluster, { groups }, series, map] = await Promise.all([
        problems.load(),
        listAll(page, "queues"),
        page.get("/workers"),
        page.get("/cluster"),
        page.get("/groups", { order: "newest", limit: 5 }),
        charts.load(cells),
        cells,
      ]);
      return { found, queues: queues.items, workers, cluster, groups, series, map };
    },
    render: ({ found, queues, workers, cluster, groups, series, map }) => [
      pageHeader("Overview"),
      queues.length === 0 && firstSteps(workers),
      problems.render(found, workers, cluster, queues),
      tiles(queues, workers),
      principal.role === "submitter" &&
        h("p.hint", null, "The counts cover your queues, including the tasks of other owners."),
      queues.length > 0 && charts.render(series),
      h("div.columns.top-aligned", { key: "lists" }, recentWorkflows(groups, times), members(cluster)),
      map.cells.length > 0 && cellsCard(map),
    ],
    after({ queues, series, groups }) {
      if (queues.length > 0) charts.draw(series);
      times.fill(groups);
    },
  });
}
