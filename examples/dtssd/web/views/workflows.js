// SPDX-License-Identifier: MIT
// The list of workflows, newest first. The API calls a workflow a group.
import { copyable } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { ago, number } from "../core/format.js";
import { href } from "../core/links.js";
import { can } from "../core/session.js";
import { ACTIVE, FAILURES, WAITING, withWarnings } from "../core/states.js";
import { emptyState, pageHeader, table, tabs } from "../core/widgets.js";
import {
  contains,
  countsText,
  nameLink,
  overallBadge,
  searchBox,
  stateBar,
  total,
  twoLines,
  workflowTimes,
} from "./parts.js";
import { withRuns } from "./run_model.js";

/** @typedef {{name: string, tasks: import("./parts.js").Counts, run?: import("./run_model.js").RunRecord}} Group */

const PAGE_SIZE = 25;
const SEARCHED = 1000;
const RUNS_READ = 200;
const FILTERS = [
  { value: "", label: "All", states: ["all"] },
  { value: "unfinished", label: "Unfinished", states: [...WAITING, ...ACTIVE] },
  { value: "failed", label: "Failed", states: FAILURES },
];

/**
 * The API has no filters for groups, so a filter reads a long page and applies to that.
 * @param {import("../core/page.js").Page} page
 */
async function load(page) {
  const { search = "", after = "", state } = page.query;
  const filter = FILTERS.find(({ value }) => value === state) || FILTERS[0];
  const filtered = Boolean(search || filter.value);
  /** @type {{groups: Group[], next?: string}} */
  const response = await page.get("/groups", { order: "newest", after, limit: filtered ? SEARCHED : PAGE_SIZE });
  const matches = response.groups.filter(
    (group) => contains(group.name, search) && total(group.tasks, filter.states) > 0,
  );
  // Only a run's record tells of warnings. Older runs show them on their own page.
  /** @type {{runs: import("./run_model.js").RunRecord[]} | null} */
  const recent = await withRuns(page.get("/runs", { limit: RUNS_READ }));
  for (const group of matches.slice(0, PAGE_SIZE))
    group.run = recent ? recent.runs.find(({ name }) => name === group.name) : undefined;
  return {
    filter,
    filtered,
    after,
    groups: matches.slice(0, PAGE_SIZE),
    next: matches.length > PAGE_SIZE ? matches[PAGE_SIZE - 1].name : response.next,
  };
}

function noWorkflows() {
  return h(
    "section.card",
    null,
    can("submit")
      ? emptyState(
          "No workflows yet",
          "A workflow is a set of tasks with dependencies. Submit a workflow file, or try this example.",
          copyable("echo 'tasks: {build: sleep 5, test: {run: date, after: build}}' | dtss submit -f -"),
        )
      : emptyState(
          "No workflows yet",
          "A workflow is a set of tasks with dependencies. It appears here when someone submits it to a queue that you may read.",
        ),
  );
}

/** @param {boolean} more */
function noMatch(more) {
  const advice = `None of these ${number(SEARCHED)} workflows matches. Change the filter, or go on to the older ones.`;
  return h("p.card-note", null, more ? advice : "No workflow matches. Change or clear the filter.");
}

/** @param {Group[]} groups @param {ReturnType<typeof workflowTimes>} times */
function list(groups, times) {
  const submitted = (/** @type {Group} */ { name }) => {
    const found = times.get(name);
    return found && ago(found.submitted);
  };
  return table({
    label: "Workflows",
    rows: groups,
    key: (group) => group.name,
    columns: [
      {
        title: "Workflow",
        class: "grow half",
        cell: ({ name }) => twoLines(nameLink(href.workflow(name), name), times.scheduled(name)),
      },
      { title: "State", cell: (group) => withWarnings(overallBadge(group.tasks), group.run) },
      {
        title: "Tasks",
        class: "grow half wide",
        cell: (group) => [stateBar(group.tasks), h("span.bar-text", null, countsText(group.tasks))],
      },
      { title: "Submitted", class: "num", cell: submitted },
    ],
  });
}

/** @param {import("../core/page.js").Page} page @param {string} after @param {string} [next] */
function pager(page, after, next) {
  return (
    (after || next) &&
    h(
      "div.card-footer.pager",
      null,
      after && h("a.button.small", { key: "newest", href: page.href({ after: "" }) }, "Newest"),
      next && h("a.button.small", { key: "older", href: page.href({ after: next }) }, "Older"),
    )
  );
}

/** @param {import("../core/page.js").Page} page */
export default function workflows(page) {
  let typed = page.query.search || "";
  let timer = 0;
  const times = workflowTimes(page, () => view.redraw());

  /** @param {string} text */
  const search = (text) => {
    typed = text;
    clearTimeout(timer);
    timer = window.setTimeout(() => page.signal.aborted || page.setQuery({ search: text, after: "" }), 200);
  };
  page.events.addEventListener("query", () => {
    typed = page.query.search || "";
  });

  /** @type {{redraw: () => void}} */
  const view = page.live({
    load: () => load(page),
    render(data) {
      const { filter, filtered, after, groups } = data;
      if (groups.length === 0 && !filtered && !after && !typed) return [pageHeader("Workflows"), noWorkflows()];
      const states = FILTERS.map(({ value, label }) => ({
        label,
        href: page.href({ state: value, after: "" }),
        current: value === filter.value,
      }));
      return [
        pageHeader("Workflows"),
        h(
          "section.card",
          { key: "list", "aria-label": "Workflows" },
          h("div.card-header", null, tabs("State", states), searchBox("Filter workflows", typed, search)),
          groups.length > 0 ? list(groups, times) : noMatch(Boolean(data.next)),
          pager(page, after, data.next),
        ),
      ];
    },
    after: ({ groups }) => times.fill(groups),
  });
}
