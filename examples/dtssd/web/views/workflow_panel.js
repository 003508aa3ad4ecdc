// SPDX-License-Identifier: MIT
// The side panel of a workflow: one task with its actions and its output.
import { element, h } from "../core/dom.js";
import { at, elapsed } from "../core/format.js";
import { icon } from "../core/icons.js";
import { href } from "../core/links.js";
import { FAILURES, isLeftOut, isStale, outcome, stateBadge } from "../core/states.js";
import { button } from "../core/widgets.js";
import { loadStale } from "./run_model.js";
import { markButton, taskButton } from "./task_actions.js";
import { editButton } from "./task_edit.js";
import { flowFacts } from "./task_flow.js";
import { endOf, exceptionOf, lastAttempt } from "./task_model.js";
import { outputCard } from "./task_output.js";
import { diagnoser, whyPanel } from "./task_why.js";
import { nodeName } from "./workflow_node.js";
import { downstreamButton } from "./workflow_rerun.js";

/** @typedef {import("./task_model.js").Task} Task */

/** With an aborted signal, an action does not open the page of the task that it creates. */
const STAY = AbortSignal.abort();

/** @param {Task} task */
function summary(task) {
  if (isLeftOut(task)) return null;
  return [
    FAILURES.includes(task.state) && lastAttempt(task) && `${exceptionOf(task) || outcome(task)}. `,
    task.started_at && ["Started ", at(task.started_at), task.worker && ` on ${task.worker}`, ", ran "],
    task.started_at && [elapsed(task.started_at, endOf(task)), ". "],
  ];
}

export class Panel {
  /** @param {import("../core/page.js").Page} whole @param {number} id @param {boolean} inRun */
  constructor(whole, id, inRun) {
    const page = whole.part();
    const content = element("div.panel-content");
    const diagnose = diagnoser(page);
    this.page = page;
    this.id = id;
    this.inRun = inRun;
    this.root = element("aside.side-panel", { "aria-label": "Task" }, content);
    /** @type {Task} */
    let task;
    /** @type {HTMLElement | null} */
    let output = null;
    const load = async () => {
      const wasNewest = task && !task.retried_by;
      task = await page.get(`/tasks/${id}`);
      if (inRun) task = await loadStale(page, task);
      if (wasNewest && task.retried_by) page.setQuery({ task: task.retried_by, attempt: "", stream: "" });
      if (!output && lastAttempt(task)) output = outputCard(page, () => task);
      const hasRun = output && task.started_at && task.state !== "delayed" && !isLeftOut(task);
      return hasRun && !isStale(task) ? null : diagnose(task);
    };
    page.live({
      root: content,
      load,
      render: (diagnosis) => [this.header(task), diagnosis && whyPanel(STAY, diagnosis), output],
      after: () => output && output.dispatchEvent(new Event("shown")),
    });
  }

  close() {
    const link = this.page.root.querySelector(`[data-node="${this.id}"]`);
    this.page.setQuery({ task: "", attempt: "", stream: "" });
    if (link instanceof HTMLElement) link.focus();
  }

  /** Escape in a search field clears that field instead. @param {KeyboardEvent} event */
  keydown({ key, target }) {
    if (key === "Escape" && !(target instanceof HTMLInputElement && target.value)) this.close();
  }

  /** @param {Task} task */
  header(task) {
    const { page } = this;
    /** @param {number | undefined} id @param {string} label */
    const otherTry = (id, label) =>
      id && [" · ", h("a", { href: page.href({ task: id, attempt: "", stream: "" }) }, label)];
    return h(
      "div.panel-header.card.card-body",
      null,
      h(
        "div.panel-title",
        null,
        h("div.row", null, h("h2", null, h("bdi", null, nodeName(task))), stateBadge(task)),
        button("", () => this.close(), { icon: "close", kind: "quiet small", label: "Close the panel" }),
      ),
      h(
        "p.hint",
        null,
        summary(task),
        h("a", { href: href.task(task.id) }, `Open task ${task.id}`),
        otherTry(task.retry_of, "Previous try"),
        otherTry(task.retried_by, "Next try"),
      ),
      flowFacts(task),
      h(
        "div.actions",
        null,
        h(
          "a.button.small",
          { href: page.href({ focus: nodeName(task), task: "" }) },
          icon("workflows"),
          "Upstream and downstream",
        ),
        ["release", "cancel", ...(task.culprit ? [] : ["retry"])].map((name) =>
          taskButton(name, task, STAY, { kind: "small" }),
        ),
        editButton(task, STAY, "small"),
        this.inRun && downstreamButton(page, task, "small"),
        markButton(task, STAY, "small"),
      ),
    );
  }
}
