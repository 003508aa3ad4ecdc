// SPDX-License-Identifier: MIT
// The queues, with their counts by state.
import { h } from "../core/dom.js";
import { number } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { can, principal } from "../core/session.js";
import { FAILURES, STATES, badge, capitalize } from "../core/states.js";
import { card, emptyState, notice, pageHeader, table } from "../core/widgets.js";
import { countLinks, listAll, nameFilter, nameLink, stateBar } from "./parts.js";
import { isAvailable } from "./worker_parts.js";

/** @typedef {{name: string, tasks: import("./parts.js").Counts}} Queue */
/** @typedef {import("./worker_parts.js").Worker} Worker */

const ALWAYS = ["ready", "running", "succeeded", "failed"];

/** @param {Queue} queue @param {Worker[]} workers */
function serving(queue, workers) {
  const count = workers.filter(
    (worker) => isAvailable(worker) && (!worker.queues || worker.queues.includes(queue.name)),
  ).length;
  return count === 0 && queue.tasks.ready > 0
    ? h("a", { href: "#/workers" }, badge("warn", "warning", "None"))
    : number(count);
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
          {
            title: "Queue",
            class: "grow queue-name",
            cell: ({ name, tasks }) => [
              h("div.cell-line", null, nameLink(href.tasks({ queue: name }), name)),
              stateBar(tasks),
              h(
                "div.unless-widest",
                null,
                countLinks(tasks, (state) => href.tasks({ queue: name, state })),
              ),
            ],
          },
          ...STATES.filter((state) => ALWAYS.includes(state) || all.some((queue) => queue.tasks[state] > 0)).map(
            stateColumn,
          ),
          { title: "Workers", class: "num", cell: (queue) => serving(queue, workers) },
        ],
      }),
      filter.footer(all),
    );

  const view = page.live({
    load: () => Promise.all([listAll(page, "queues"), page.get("/workers")]),
    render: ([{ items, complete }, { workers }]) => [
      pageHeader("Queues", {
        subtitle: items.length > 0 && [
          "Finished tasks are counted until they are removed from the history.",
          principal.role === "submitter" && " The counts include the tasks of other owners, which you cannot open.",
        ],
      }),
      !complete && notice("warn", `Only the first ${number(items.length)} queues are listed.`),
      items.length > 0
        ? list(items, workers)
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
