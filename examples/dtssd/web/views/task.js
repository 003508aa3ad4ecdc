// SPDX-License-Identifier: MIT
// The page of one task. It leads with the reason for the task's state.
import { ApiError, request } from "../core/api.js";
import { h } from "../core/dom.js";
import { ago, dated, setZone } from "../core/format.js";
import { href, taskName } from "../core/links.js";
import { FAILURES, isFinished, isLeftOut, stateBadge, warningText } from "../core/states.js";
import { notice, pageHeader } from "../core/widgets.js";
import { loadStale, recordLoader, zoneOf } from "./run_model.js";
import { OPERATIONS, cancelDescendantsButton, markButton, priorityButton, taskButton } from "./task_actions.js";
import { argumentsCard, loadArguments } from "./task_arguments.js";
import { artifactsCard, artifactsLoader } from "./task_artifacts.js";
import { childrenCard, loadChildren } from "./task_children.js";
import {
  commandCard,
  dependenciesCard,
  dependentsCard,
  detailsCard,
  indicesCard,
  resultCard,
  timelineCard,
} from "./task_details.js";
import { editButton } from "./task_edit.js";
import { estimator, progressCard } from "./task_eta.js";
import { flowCard, sourceOf } from "./task_flow.js";
import { historyCards, loadHistory, sendButton } from "./task_history.js";
import { lastAttempt, slotOf } from "./task_model.js";
import { outputCard } from "./task_output.js";
import { diagnoser, whyPanel } from "./task_why.js";
import { downstreamButton } from "./workflow_rerun.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {import("./task_history.js").History} History */
/** @typedef {import("../core/page.js").Page} Page */

const RELATED_SHOWN = 20;
/** Progress causes no event, so the page asks for it. */
const IDLE_MS = 3000;

/** @param {Task} task */
function primaryOperation(task) {
  if (task.state === "held") return "release";
  return FAILURES.includes(task.state) ? "retry" : "";
}

/**
 * @param {Page} page @param {Task} task @param {boolean} inRun @param {History} history
 * @param {import("./task_children.js").Children} children
 */
function header(page, task, inRun, history, children) {
  const { group } = task.labels || {};
  const primary = primaryOperation(task);
  return pageHeader(h("bdi", null, taskName(task)), {
    parent: ["Tasks", href.tasks()],
    badge: stateBadge(task),
    subtitle: [
      `Task ${task.id}`,
      task.parent && [", child of ", h("a", { href: href.task(task.parent) }, `task ${task.parent}`)],
      group && [" in workflow ", h("a", { href: href.workflow(group) }, group)],
      slotOf(task) && [", scheduled for ", dated(slotOf(task))],
      task.finished_at ? ", finished " : ", submitted ",
      ago(task.finished_at || task.created_at),
    ],
    // A retry of a skipped task would be skipped again. The explanation offers to retry the dependency instead.
    actions: Object.keys(OPERATIONS).map((name) => [
      name === "hold" && sendButton(task, history),
      !(name === "retry" && task.culprit) &&
        taskButton(name, task, page.signal, { kind: name === primary ? "primary" : "" }),
      name === "retry" && [
        editButton(task, page.signal),
        inRun && downstreamButton(page, task),
        markButton(task, page.signal),
      ],
      name === "cancel" && children.outlived && cancelDescendantsButton(task),
      name === "release" && priorityButton(task),
    ]),
  });
}

/**
 * Loads the history and the result.
 * @param {Page} page @param {Task} task
 */
async function loadProducts(page, task) {
  const readResult = () =>
    request("GET", `/tasks/${task.id}/result?first=1`, { signal: page.signal }, (reply) => reply.arrayBuffer()).catch(
      (error) =>
        error instanceof ApiError && error.status >= 400 && error.status < 500 ? null : Promise.reject(error),
    );
  const [history, result] = await Promise.all([
    loadHistory(page, task),
    task.state === "succeeded" && !task.indices && !sourceOf(task) ? readResult() : null,
  ]);
  return { history, result, final: isFinished(task.state) && !task.stopping };
}

/**
 * The facts that never change: whether the task belongs to a run, its schedule's time zone, and its arguments.
 * @param {Page} page @param {Task} task
 */
async function loadOrigin(page, task) {
  const { labels = {} } = task;
  const [run, zone, args] = await Promise.all([
    labels.group && recordLoader(page)(labels.group),
    zoneOf(page, labels.schedule),
    loadArguments(task, page.signal),
  ]);
  return { inRun: Boolean(run), zone, args };
}

/** @param {Page} page @param {Task} task */
async function loadRelated(page, { id, after = [] }) {
  const [dependencies, dependents] = await Promise.all([
    after.length > 0 ? page.get("/tasks", { ids: after.slice(0, RELATED_SHOWN).join() }) : { tasks: [] },
    page.get("/tasks", { depends_on: id, indices: "no", limit: RELATED_SHOWN }),
  ]);
  return { dependencies, dependents };
}

/** @param {Task} task */
function notices({ retried_by: id, warnings = [] }) {
  return [
    id && notice("busy", "This task was retried as ", h("a", { href: href.task(id) }, `task ${id}`), "."),
    warnings.map((warning) => notice("warn", warningText(warning))),
  ];
}

/** @param {Page} page */
export default function taskPage(page) {
  const diagnose = diagnoser(page);
  const loadArtifacts = artifactsLoader(page);
  const estimate = estimator(page, () => view.redraw());
  /** @type {Task} */
  let latest;
  let output = /** @type {HTMLElement | null} */ (null);
  /** @type {Awaited<ReturnType<typeof loadProducts>> | null} */
  let products = null;
  /** @type {Awaited<ReturnType<typeof loadOrigin>>} */
  let origin;

  const load = async () => {
    let task = /** @type {Task} */ (await page.get(`/tasks/${page.params[0]}`));
    origin = origin || (await loadOrigin(page, task));
    if (origin.inRun) task = await loadStale(page, task);
    latest = task;
    estimate.update(task);
    page.setTitle(`${taskName(task)} (${isLeftOut(task) ? "left out" : task.state})`);
    if (!output && lastAttempt(task)) output = outputCard(page, () => latest);
    const [diagnosis, related, produced, artifacts] = await Promise.all([
      diagnose(task),
      loadRelated(page, task),
      products && products.final ? products : loadProducts(page, task),
      loadArtifacts(task),
    ]);
    products = produced;
    const children = await loadChildren(page, task, produced.history);
    if (!page.signal.aborted) setZone(origin.zone);
    return { task, diagnosis, children, artifacts, ...related, ...produced };
  };

  const view = page.live({
    idleMs: IDLE_MS,
    load,
    render: ({ task, diagnosis, dependencies, dependents, children, history, result, artifacts }) => [
      header(page, task, origin.inRun, history, children),
      notices(task),
      h(
        "div.task-layout",
        null,
        h(
          "div.stack",
          null,
          whyPanel(page.signal, diagnosis),
          argumentsCard(origin.args),
          childrenCard(task, children),
          flowCard(task),
          progressCard(task),
          indicesCard(task),
          resultCard(task, result),
          artifactsCard(task, artifacts),
          output,
          !origin.args && commandCard(task),
        ),
        h(
          "div.stack",
          null,
          estimate.card(task),
          timelineCard(page, task),
          historyCards(history),
          dependenciesCard(task, dependencies.tasks),
          dependentsCard(task, dependents),
          detailsCard(task),
        ),
      ),
    ],
    after: () => output && output.dispatchEvent(new Event("shown")),
  });
}
