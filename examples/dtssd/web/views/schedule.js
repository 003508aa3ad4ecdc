// SPDX-License-Identifier: MIT
// One schedule: its runs, its next runs, its definition and its workflow.
import { h } from "../core/dom.js";
import { ago, at, duration, fullTime, millis, number, plural, setZone } from "../core/format.js";
import { commandText } from "../core/links.js";
import { can } from "../core/session.js";
import { capitalize } from "../core/states.js";
import { card, facts, notice, pageHeader } from "../core/widgets.js";
import { backfillButtons } from "./schedule_backfill.js";
import { gridQuery, runsCard } from "./schedule_grid.js";
import {
  fireButton,
  loadRuns,
  loadWorkflow,
  pauseButton,
  pausedBadge,
  runLink,
  schedulePath,
  signalText,
  skipReason,
} from "./schedule_parts.js";
import { Graph } from "./workflow_graph.js";
import { hasDagre, sortNodes } from "./workflow_layout.js";
import { hasFailed, nodeName } from "./workflow_node.js";

/** @typedef {import("./schedule_parts.js").Schedule} Schedule */
/** @typedef {import("./schedule_parts.js").Run} Run */

const NEXT_SHOWN = 5;
const TIME_LIMIT = "2201"; // The API accepts no time from this year on.
const INTERPRETER = /^(\S*env (-S )?)?(\S*\/)?((a|ba|da|k|mk|z)?sh|python[\d.]*|node(js)?|perl|ruby) (.* )?-\w*[ce]$/;
const OVERLAP = new Map([
  ["skip", "Skip the new run"],
  ["allow", "Run both"],
  ["queue_one", "Wait for the earlier run"],
  ["cancel_old", "Cancel the earlier run"],
]);
const MISSED = new Map([
  ["run_once", "Run the most recent one"],
  ["skip", "Skip them"],
  ["run_all", "Run them in order"],
]);

/** @param {Run[]} runs */
function lastFailure([run]) {
  const failed = run ? run.tasks.filter(hasFailed) : [];
  if (failed.length === 0 && run && run.record && run.record.state === "failed")
    return notice("bad", "The latest run failed. ", h("a", { href: runLink(run) }, "Open it"));
  return (
    failed.length > 0 &&
    notice(
      "bad",
      "In the latest run, ",
      h("strong", null, h("bdi", null, nodeName(failed[0]))),
      failed.length > 1 && ` and ${plural(failed.length - 1, "other task")}`,
      " failed. ",
      h("a", { href: runLink(run) }, "See why"),
    )
  );
}

/** @param {Schedule} schedule @param {string[]} times */
function nextRunsNote(schedule, times) {
  if (schedule.paused) return "The schedule is paused. Its runs are skipped until it is resumed.";
  if (schedule.signal) return `${signalText(schedule.signal)}.`;
  return times.length === 0 && "No further run is scheduled.";
}

/** @param {Schedule} schedule @param {string[]} times */
function nextRuns(schedule, times) {
  const note = nextRunsNote(schedule, times);
  return card(
    "Next runs",
    { flush: true },
    times.length > 0 &&
      h(
        "ol.next-runs",
        null,
        times.map((time) =>
          h("li", { key: time }, h("time", { datetime: time }, fullTime(time)), h("span.muted", null, ago(time))),
        ),
      ),
    note && h("p.card-note", null, note),
  );
}

/** @param {Schedule} schedule @param {import("./schedule_parts.js").Workflow} workflow */
function definition(schedule, { project, commit }) {
  const { task, tasks, cron, skips } = schedule;
  return card(
    "Definition",
    null,
    facts([
      ["Cron", cron && [h("span.mono", null, cron), ` in ${schedule.tz || "UTC"}`]],
      ["Signal", schedule.signal],
      [
        "Submits",
        tasks ? `A workflow of ${plural(tasks.length, "task")}` : h("span.mono", null, commandText(task) || task.name),
      ],
      ["Project", project],
      ["Commit", commit && h("span.mono", null, commit)],
      ["On workers", schedule.each && `Each one with the tag ${schedule.each}`],
      ["Except", schedule.except],
      ["Begins", schedule.begin && at(schedule.begin)],
      ["Ends", schedule.end && at(schedule.end)],
      ["Delay", schedule.splay_ms ? `Up to ${duration(schedule.splay_ms)}` : null],
      ["Overdue after", schedule.expect_ms ? `${duration(schedule.expect_ms)} without a success` : null],
      ["On overlap", OVERLAP.get(schedule.overlap)],
      ["Active runs", schedule.max_active_runs ? `At most ${number(schedule.max_active_runs)}` : null],
      ["Missed runs", cron && MISSED.get(schedule.missed)],
      ["Runs", `${number(schedule.runs)}${skips > 0 ? `, and ${number(skips)} skipped` : ""}`],
      ["Last skipped", schedule.skipped && [at(schedule.skipped), `, because ${skipReason(schedule)}`]],
    ]),
  );
}

/**
 * The script in a command that a workflow's `shell` key has produced: the last argument, or a here-document.
 * @param {string[]} argv
 */
function scriptOf(argv = []) {
  const inFile = /^exec "\$@" \/dev\/fd\/9 9<<'(\w+)'\n([^]*)\n\1\n$/.exec(argv[2]);
  return inFile ? inFile[2] : INTERPRETER.test(argv.slice(0, -1).join(" ")) && argv[argv.length - 1];
}

/**
 * With the `shell` key, a condition is "exec" and the quoted words of such a command.
 * @param {string} condition
 */
function conditionText(condition) {
  const words = (condition.startsWith("exec '") && condition.match(/'(?:'\\''|[^'])*'/g)) || [];
  return scriptOf(words.map((word) => word.slice(1, -1).replace(/'\\''/g, "'"))) || condition;
}

/** @param {import("./task_model.js").Task} task */
function definedText(task) {
  return [
    task.after_run && `after a run of ${task.after_run}`,
    task.run_if && `if ${conditionText(task.run_if)}`,
    task.run_unless && `unless ${conditionText(task.run_unless)}`,
    task.allow_failure && "may fail",
    `${task.check_every_ms ? "until " : ""}${scriptOf(task.argv) || commandText(task)}`,
  ]
    .filter(Boolean)
    .join(" · ");
}

/** @param {Schedule} schedule @param {Graph} graph */
function graphCard({ tasks = [] }, graph) {
  const ids = new Map(tasks.map((task, i) => [task.name, i + 1]));
  const nodes = tasks.map((task, i) => ({
    ...task,
    id: i + 1,
    state: "",
    created_ms: 0,
    command: definedText(task),
    for_each: (task.after_when || []).includes("items"),
    after: (task.after || []).map((/** @type {{task: string}} */ dependency) => ids.get(dependency.task)),
  }));
  return card(
    "Graph",
    { flush: true },
    graph.prepare(sortNodes(nodes))
      ? graph.render("", 0)
      : h("p.card-note", null, "This workflow has too many tasks or dependencies to draw."),
  );
}

/** @param {import("./schedule_parts.js").Workflow} workflow */
function workflowCards({ version, source, parameters = [] }) {
  return h(
    "div.columns.top-aligned",
    { key: "workflow" },
    card(
      "Source",
      { flush: true, actions: version && h("span.hint", null, "Version ", h("span.mono", null, version)) },
      source
        ? h("pre.source", { tabindex: 0, role: "region", "aria-label": "Source text" }, source)
        : h("p.card-note", null, "The schedule was defined without its source, or your role may not read the source."),
    ),
    card(
      "Parameters",
      null,
      parameters.length > 0
        ? facts(
            parameters.map(({ name, value, fixed }) => [
              name,
              [h("span.mono.plain", null, value), fixed && h("span.hint", null, " (cannot be overridden)")],
            ]),
          )
        : h("p.muted", null, "No parameters are stored."),
    ),
  );
}

/**
 * Returns the next runs, and the cron expression in words.
 * @param {import("../core/page.js").Page} page @param {Schedule} schedule
 */
async function loadTimes(page, { name, next = "", paused, end }) {
  const from = next < TIME_LIMIT ? next : "";
  /** @type {{description?: string, times: string[]}} */
  const { description, times } = await page.get(`${schedulePath(name)}/times`, { from, limit: NEXT_SHOWN });
  if (paused || !next) return { description, times: [] };
  const coming = from ? times : [next];
  return { description, times: coming.filter((time) => !end || millis(time) < millis(end)) };
}

/** @param {import("../core/page.js").Page} page */
export default function scheduleView(page) {
  const [name] = page.params;
  page.setTitle(name);
  const graph = new Graph(name, () => {});
  page.live({
    roundMs: 2000,
    async load() {
      /** @type {Schedule} */
      const schedule = await page.get(schedulePath(name));
      if (!page.signal.aborted) setZone(schedule.tz || "UTC");
      const [found, workflow, times] = await Promise.all([
        loadRuns(page, schedule, gridQuery(page)),
        loadWorkflow(schedule, page.signal),
        loadTimes(page, schedule),
      ]);
      return { schedule, found, workflow, ...times };
    },
    after: () => graph.place(),
    render: ({ schedule, found, workflow, description, times }) => [
      pageHeader(name, {
        parent: ["Schedules", "#/schedules"],
        badge: pausedBadge(schedule),
        subtitle: description
          ? `${capitalize(description)} (${schedule.tz || "UTC"})`
          : schedule.signal && signalText(schedule.signal),
        actions: can("submit") && [
          pauseButton(schedule),
          schedule.cron && backfillButtons(schedule),
          fireButton(schedule, "primary"),
        ],
      }),
      workflow.description && h("p.plain.description", null, workflow.description),
      !page.query.after && !page.query.to && lastFailure(found.runs),
      runsCard(page, schedule, found),
      schedule.tasks && hasDagre && graphCard(schedule, graph),
      h("div.columns", null, nextRuns(schedule, times), definition(schedule, workflow)),
      schedule.tasks && workflowCards(workflow),
    ],
  });
}
