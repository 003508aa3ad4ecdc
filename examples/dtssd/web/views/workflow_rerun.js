// SPDX-License-Identifier: MIT
// The dialogs that rerun runs. The scheduler selects the tasks, and a dry run shows its choice before anything starts.
import { ApiError, get, post } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { element, h } from "../core/dom.js";
import { dated, fromWallClock, number, plural, wallClock } from "../core/format.js";
import { href } from "../core/links.js";
import { can } from "../core/session.js";
import { isFinished } from "../core/states.js";
import { button, field } from "../core/widgets.js";
import { groupBy } from "./parts.js";
import { overrides, parameterFields, periodFields, runPath, withRuns } from "./run_model.js";
import { loadWorkflow, schedulePath } from "./schedule_parts.js";

/** @typedef {import("../core/page.js").Page} Page */
/** @typedef {import("./run_model.js").RunRecord} RunRecord */
/** @typedef {import("./run_model.js").Repair} Repair */
/** @typedef {{task?: string, failed?: boolean, stale?: boolean, latest?: boolean}} Choice */

const RUNS_SHOWN = 10;
const RUN_CHOICES = [
  ["failed", "Failed runs"],
  ["stale", "Stale runs (only their failed and stale tasks)"],
  ["all", "All runs"],
];
const LATEST = "Use the schedule's latest definition";
/** The refusals that the reader can lift, by the scheduler's reason code. @type {Record<string, string>} */
const CONSENTS = {
  old_definition: "Keep the run's own definition and the verdicts of its conditions",
  lost_parameter: "Keep the results that were computed with the earlier value",
  unfinished_work: "No partial output is left, so evaluate the condition again",
  repeated_backfill: "Rerun it although a backfill may have replaced it",
};

/** @param {string} name @param {string} label */
function checkbox(name, label, checked = false) {
  return h("label.row", null, h("input", { type: "checkbox", name, checked }), label);
}

/**
 * The values that a rerun uses depend on the run and on the definition, so the inputs are empty and hold only overrides.
 * @param {import("./run_model.js").Parameter[]} known A name that repeats is fixed only if it always is.
 */
function overrideForm(known) {
  const parameters = [...groupBy(known, ({ name }) => name)].map(([name, same]) => ({
    name,
    value: "",
    fixed: same.every(({ fixed }) => fixed),
  }));
  const fields = parameters.length > 0 && [
    h("p", null, "Enter a value to override a parameter, or leave it empty."),
    parameterFields(parameters),
  ];
  return { parameters, fields };
}

/** @param {RunRecord[]} runs */
function taskCount(runs) {
  return plural(runs.flatMap((run) => run.selected || []).length, "task");
}

/**
 * Lists tasks with the scheduler's reasons. A line that applies to several runs appears once.
 * @param {Repair[]} repairs
 */
export function repairList(repairs) {
  const lines = [...groupBy(repairs, ({ task, indices, message }) => JSON.stringify([task, indices, message])).values()];
  const line = (/** @type {Repair[]} */ [{ task, indices, message }, ...others]) => [
    h("bdi.mono", null, task, indices && `[${indices}]`),
    `: ${message}`,
    others.length > 0 && ` (${number(others.length + 1)} times)`,
  ];
  return h("ul.repairs", { tabindex: 0 }, lines.map((same) => h("li", null, line(same))));
}

/** @param {Repair[]} plan */
function planLists(plan) {
  const [selected, others] = [true, false].map((wanted) => plan.filter((step) => step.selected === wanted));
  return [repairList(selected), others.length > 0 && [h("strong", null, "Will not run:"), repairList(others)]];
}

/** @param {RunRecord[]} runs */
function selectedTasks(runs) {
  return h("strong", null, `${taskCount(runs)} will run:`);
}

/**
 * A run keeps its local time when the schedule's zone changes, so it may process another day than the page shows.
 * @param {RunRecord} run
 */
function ownTime({ scheduled, local_time: own }) {
  return own && !own.startsWith(wallClock(scheduled)) && h("strong", null, `runs as ${own}`);
}

/** @param {RunRecord[]} runs */
function selectedRuns(runs) {
  if (runs.length === 0) throw new Error("No run of this period matches.");
  return [
    h("strong", null, `${taskCount(runs)} of ${plural(runs.length, "run")} will run:`),
    h(
      "ul.related",
      null,
      runs.slice(0, RUNS_SHOWN).map((run) => h("li", null, dated(run.scheduled), ownTime(run), taskCount([run]))),
      runs.length > RUNS_SHOWN && h("li", null, `and ${number(runs.length - RUNS_SHOWN)} more`),
    ),
  ];
}

/**
 * A repair of stale runs includes all stale runs upstream, unless they are in a cell that is too old and rejects that flag.
 * @param {string} path @param {Choice & {allow?: string[]}} body
 */
async function postRerun(path, body) {
  try {
    return await post(`${path}/rerun`, { body: { ...body, upstream: body.stale } });
  } catch (error) {
    if (body.stale && error instanceof ApiError && error.field === "flags") return post(`${path}/rerun`, { body });
    throw error;
  }
}

/**
 * Adds the checkbox that lifts a refusal, if it has one, and throws the error again.
 * @param {Element} consents @param {unknown} error @returns {never}
 */
function offerConsent(consents, error) {
  const code = error instanceof ApiError ? error.reason : "";
  if (CONSENTS[code] && !consents.querySelector(`[name="allow:${code}"]`)) {
    consents.append(element("div", null, checkbox(`allow:${code}`, CONSENTS[code])));
  }
  throw error;
}

/**
 * Asks, with a preview that follows the form, and then reruns. Resolves to the runs, or to null if the reader declines.
 * @param {string} path @param {{title: string, body: import("../core/dom.js").Child}} question
 * @param {(values: Record<string, string>) => object} requestOf
 * @param {(runs: RunRecord[]) => import("../core/dom.js").Child} describe @returns {Promise<RunRecord[] | null>}
 */
async function askAndRerun(path, question, requestOf, describe) {
  const consents = element("div.stack.tight");
  /** @param {Record<string, string>} values */
  const send = (values, more = {}) => {
    const allow = Object.keys(CONSENTS).filter((code) => values[`allow:${code}`]);
    return postRerun(path, { ...requestOf(values), allow: allow.length > 0 ? allow : undefined, ...more });
  };
  const values = await confirm({
    ...question,
    body: [question.body, consents],
    action: "Rerun",
    preview: async (typed) => {
      const { runs, plan } = await send(typed, { dry_run: true }).catch((error) => offerConsent(consents, error));
      return [describe(runs), plan && planLists(plan)];
    },
  });
  return values && (await send(values)).runs;
}

/** @param {Page} page @param {string} name @param {Choice} choice */
async function rerunOne(page, name, choice) {
  /** @type {RunRecord} */
  const { schedule, parameters: own = [], incomplete } = await get(runPath(name));
  const latest = schedule && (await withRuns(get(`${schedulePath(schedule)}/workflow`)));
  const { parameters, fields } = overrideForm([...own, ...((latest && latest.parameters) || [])]);
  const title = choice.task ? `Rerun ${name} from “${choice.task}”?` : `${choice.failed ? "Repair" : "Rerun"} ${name}?`;
  const body = [
    h("p", null, "Earlier tries and their logs stay visible."),
    schedule && checkbox("latest", LATEST, Boolean(choice.latest || incomplete)),
    fields,
  ];
  const runs = await askAndRerun(
    runPath(name),
    { title, body },
    (values) => ({ ...choice, latest: Boolean(values.latest), ...overrides(parameters, values) }),
    selectedTasks,
  );
  if (runs && !page.signal.aborted && page.path.startsWith("/tasks/")) location.hash = href.workflow(name);
  return runs && `Submitted ${taskCount(runs)} of ${name} again.`;
}

/** @param {import("./schedule_parts.js").Schedule} schedule @param {Record<string, string>} period */
async function rerunRange(schedule, period) {
  const { parameters, fields } = overrideForm((await loadWorkflow(schedule)).parameters || []);
  const now = Date.now();
  const body = [
    periodFields(period),
    field("Runs", h("select", { name: "runs" }, RUN_CHOICES.map(([value, text]) => h("option", { value }, text)))),
    checkbox("failed", "Only their failed and stale tasks"),
    checkbox("latest", LATEST),
    fields,
  ];
  /** @param {Record<string, string>} values */
  const requestOf = (values) => ({
    from: new Date(fromWallClock(values.from)).toISOString(),
    to: new Date(values.to ? fromWallClock(values.to) : now).toISOString(),
    state: values.runs === "failed" ? ["failed"] : undefined,
    stale: values.runs === "stale" || undefined,
    failed: Boolean(values.failed),
    latest: Boolean(values.latest),
    ...overrides(parameters, values),
  });
  const question = { title: `Rerun a period of ${schedule.name}`, body };
  const runs = await askAndRerun(schedulePath(schedule.name), question, requestOf, selectedRuns);
  return runs && `Submitted ${plural(runs.length, "run")} of ${schedule.name} again.`;
}

/** @param {string} label @param {Page} page @param {string} name The run. @param {Choice} choice */
export function rerunButton(label, page, name, choice, kind = choice.failed ? "primary" : "") {
  return button(label, () => act(() => rerunOne(page, name, choice)), { kind });
}

/** @param {Page} page @param {import("./task_model.js").Task} task A task of a run. */
export function downstreamButton(page, task, kind = "") {
  const { name, labels = {} } = task;
  return (
    name &&
    !task.array_of &&
    !task.retried_by &&
    isFinished(task.state) &&
    can("submit") &&
    rerunButton("Rerun from here…", page, labels.group, { task: name }, kind)
  );
}

/** @param {import("./schedule_parts.js").Schedule} schedule @param {() => Record<string, string>} period */
export function rangeButton(schedule, period) {
  return button("Rerun a period…", () => act(() => rerunRange(schedule, period())));
}
