// SPDX-License-Identifier: MIT
// The queues, with their settings and their counts by state.
import { post } from "../core/api.js";
import { cellNames, loadCells } from "../core/cells.js";
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { number } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { can, principal } from "../core/session.js";
import { FAILURES, STATES, badge, capitalize } from "../core/states.js";
import { button, card, emptyState, notice, pageHeader, table } from "../core/widgets.js";
import { countLinks, listAll, nameFilter, nameLink, stateBar, toggleButton } from "./parts.js";
import { editSettings, shareTabs } from "./share_parts.js";
import { isAvailable } from "./worker_parts.js";

/**
 * @typedef {{name: string, tasks: import("./parts.js").Counts, paused?: boolean, concurrency?: number, rate?: string,
 *   max_waiting?: number, weight?: number, cells?: number[], fair_by?: string} & Record<string, unknown>} Queue
 */
/** @typedef {import("./worker_parts.js").Worker} Worker */

const ALWAYS = ["ready", "running", "succeeded", "failed"];
const QUANTITIES = [
  { member: "cpu", noun: "CPUs", unit: 1000 },
  { member: "memory", noun: "memory (GiB)", unit: 2 ** 30 },
  { member: "gpu", noun: "GPUs", unit: 1 },
  { member: "timeout_ms", noun: "timeout (minutes)", unit: 60000 },
  { member: "priority", noun: "priority", unit: 1 },
];

/** @param {Queue} queue @returns {import("./share_parts.js").Setting[]} */
function defaultsAndCaps(queue) {
  const settings = QUANTITIES.flatMap(({ member, noun, unit }) =>
    Object.entries({ default: "Default", max: "Maximum" }).map(([prefix, word]) => {
      const name = `${prefix}_${member}`;
      const value = name in queue ? Number((Number(queue[name]) / unit).toFixed(5)) : undefined;
      return { name, label: `${word} ${noun}`, hint: "", value, unit };
    }),
  );
  const retries = "default_retries" in queue ? Number(queue.default_retries) : undefined;
  return [...settings, { name: "default_retries", label: "Default retries", hint: "", value: retries, unit: 1 }];
}

/** @param {Queue} queue @param {Worker[]} workers */
function serving(queue, workers) {
  const count = workers.filter(
    (worker) =>
      isAvailable(worker) &&
      (!worker.queues || worker.queues.includes(queue.name)) &&
      (!queue.cells || queue.cells.includes(worker.cell || 0)),
  ).length;
  return count === 0 && queue.tasks.ready > 0
    ? h("a", { href: "#/workers" }, badge("warn", "warning", "None"))
    : number(count);
}

/** @param {Queue} queue */
function settingsText(queue) {
  const { concurrency, rate, max_waiting: waiting, weight, cells } = queue;
  return [
    cells && `In ${cellNames(cells)}`,
    concurrency && `Concurrency ${number(concurrency)}`,
    rate && `Rate ${rate}`,
    waiting && `At most ${number(waiting)} waiting`,
    weight && `Weight ${number(weight)}`,
    queue.fair_by && `Fair share by ${queue.fair_by}`,
    ...defaultsAndCaps(queue).map(({ label, value }) => value !== undefined && `${label} ${value}`),
  ]
    .filter(Boolean)
    .join(" · ");
}

/** @param {Queue} queue */
function edit(queue) {
  const { name, concurrency, rate, max_waiting: waiting, weight } = queue;
  return editSettings({
    title: `Settings of ${name}`,
    path: `/queues/${encodeURIComponent(name)}/set`,
    settings: [
      { name: "concurrency", label: "Concurrency", hint: "Tasks that may run at once.", value: concurrency },
      { name: "rate", label: "Rate", hint: "Starts per period, such as 10/s or 100/5m.", value: rate },
      { name: "max_waiting", label: "Maximum waiting tasks", hint: "More are rejected.", value: waiting },
      { name: "weight", label: "Weight", hint: "The queue's share of the slots, relative to others.", value: weight },
      { name: "fair_by", label: "Fair share by", hint: "Enter owner for equal shares.", value: queue.fair_by },
    ],
    caps: defaultsAndCaps(queue),
  });
}

/** @param {Queue} queue */
async function toggle({ name, paused }) {
  const body = h("p", null, "No task of this queue starts until you resume it. Running tasks continue.");
  if (!paused && !(await confirm({ title: `Pause ${name}?`, body, action: "Pause" }))) return null;
  await post(`/queues/${encodeURIComponent(name)}/${paused ? "resume" : "pause"}`);
  return `${paused ? "Resumed" : "Paused"} ${name}.`;
}

/** @param {Queue} queue */
function actions(queue) {
  const verb = queue.paused ? "Resume" : "Pause";
  return [
    toggleButton(verb, () => act(() => toggle(queue)), { kind: "small", label: `${verb} ${queue.name}` }),
    button("Settings", () => edit(queue), { kind: "small", label: `Settings of ${queue.name}` }),
  ];
}

/** @type {import("../core/widgets.js").Column<Queue>} */
const ACTIONS = {
  title: h("span.visually-hidden", null, "Actions"),
  class: "wide",
  cell: (queue) => h("div.row-actions", null, actions(queue)),
};

/** @param {Queue} queue */
function nameCell(queue) {
  const { name, tasks, paused } = queue;
  const settings = settingsText(queue);
  return [
    h("div.cell-line", null, paused && [badge("warn", "held", "Paused"), " "], nameLink(href.tasks({ queue: name }), name)),
    stateBar(tasks),
    settings && h("div.hint.wrap", null, settings),
    h(
      "div.unless-widest",
      null,
      countLinks(tasks, (state) => href.tasks({ queue: name, state })),
    ),
    can("operate") && h("div.narrow-actions", null, actions(queue)),
  ];
}

/** @param {string} state @returns {import("../core/widgets.js").Column<Queue>} */
function stateColumn(state) {
  return {
    title: capitalize(state),
    class: "num widest",
    cell: ({ name, tasks }) =>
      tasks[state] > 0
        ? h(
            "a.count",
            {
              href: href.tasks({ queue: name, state }),
              class: FAILURES.includes(state) && "tone-bad",
              "aria-label": `${number(tasks[state])} ${state} in ${name}`,
            },
            number(tasks[state]),
          )
        : h("span.muted", null, "0"),
  };
}

/** @param {Queue[]} all @param {import("../core/cells.js").CellMap} map @returns {Queue[]} */
function withCells(all, map) {
  const placed = new Map(map.queues.map(({ name, cells }) => [name, cells]));
  return map.cells.length > 0 ? all.map((queue) => ({ ...queue, cells: placed.get(queue.name) || [0] })) : all;
}

/** @param {import("../core/page.js").Page} page */
export default function queues(page) {
  const filter = nameFilter("queues", 100, () => view.redraw());

  /** @param {Queue[]} all @param {Worker[]} workers */
  const list = (all, workers) =>
    card(
      "All queues",
      { flush: true, actions: filter.box() },
      table({
        label: "Queues",
        rows: filter.visible(all),
        key: (queue) => queue.name,
        columns: [
          { title: "Queue", class: "grow queue-name", cell: nameCell },
          ...STATES.filter((state) => ALWAYS.includes(state) || all.some((queue) => queue.tasks[state] > 0)).map(
            stateColumn,
          ),
          { title: "Workers", class: "num", cell: (queue) => serving(queue, workers) },
          ...(can("operate") ? [ACTIONS] : []),
        ],
      }),
      filter.footer(all),
    );

  const view = page.live({
    load: () => Promise.all([listAll(page, "queues"), page.get("/workers"), loadCells(page)]),
    render: ([{ items, complete }, { workers }, map]) => [
      pageHeader("Queues", {
        actions: shareTabs("queues"),
        subtitle: items.length > 0 && [
          "Finished tasks are counted until they are removed from the history.",
          principal.role === "submitter" && " The counts include the tasks of other owners, which you cannot open.",
        ],
      }),
      !complete && notice("warn", `Only the first ${number(items.length)} queues are listed.`),
      items.length > 0
        ? list(withCells(items, map), workers)
        : h(
            "section.card",
            null,
            emptyState(
              "No queues yet",
              "A queue appears when the first task is submitted to it.",
              can("submit") && h("a.button.primary", { href: "#/submit" }, icon("plus"), "Submit a task"),
            ),
          ),
    ],
  });
}
