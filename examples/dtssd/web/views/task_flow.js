// SPDX-License-Identifier: MIT
// The control flow of a task: its condition, its items, its checks and the run that it waits for. See dtss_flow(7).
import { h } from "../core/dom.js";
import { duration, number } from "../core/format.js";
import { href } from "../core/links.js";
import { card, facts } from "../core/widgets.js";
import { lastAttempt, splitDetail } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */

const GIVE_UP_MS_DEFAULT = 7 * 86400000;

/**
 * The ID of the task whose result lists the items of this array, or 0.
 * @param {Task} task
 */
export function sourceOf({ after = [], after_when: when = [], array_of: array }) {
  return (!array && after[when.indexOf("items")]) || 0;
}

/**
 * The item of an index. It is empty if the reader's role may not read the environment.
 * @param {Task} task @returns {string | undefined}
 */
export function itemOf({ array_of: array, env = {} }) {
  return array ? env.DTSS_ITEM : undefined;
}

/**
 * Each check of a sensor but the final one is a snooze.
 * @param {Task} task
 */
export function checksOf(task) {
  return (task.snoozes || 0) + (lastAttempt(task) && (task.state === "succeeded" || task.reason === "gave_up") ? 1 : 0);
}

/** @param {Task} task */
function awaitedRun({ after_run: schedule, after_run_same_time: sameTime, after_run_offset_ms: offset }) {
  return (
    schedule && [
      h("a.underlined", { href: href.schedule(schedule) }, h("bdi", null, schedule)),
      `, for the same ${sameTime ? "time" : "day"}`,
      offset ? ` ${offset < 0 ? "minus" : "plus"} ${duration(Math.abs(offset))}` : "",
    ]
  );
}

/** @param {Task} task */
function itemsText(task) {
  const source = h("a.underlined", { href: href.task(sourceOf(task)) }, `task ${sourceOf(task)}`);
  const count = task.indices ? `${number(task.indices.count)}${task.retry_of ? " in this try" : ""}, from` : "From";
  return [task.reason === "no_items" ? "None in" : count, " the result of ", source];
}

/** @param {Task} task */
export function flowFacts(task) {
  const { check_every_ms: every } = task;
  const { remark, lastLine } = splitDetail(lastAttempt(task));
  const code = (text = "") => text && h("pre.plain.flow-text", { tabindex: 0 }, text);
  /** @type {[string, import("../core/dom.js").Child][]} */
  const entries = [
    ["Runs if", code(task.run_if)],
    ["Runs unless", code(task.run_unless)],
    ["Items", sourceOf(task) > 0 && itemsText(task)],
    ["Item", itemOf(task) === "" ? h("span.muted", null, "Empty, or hidden from your role") : code(itemOf(task))],
    ["Awaited run", awaitedRun(task)],
    ["Checks", every && `${number(checksOf(task))}, every ${duration(every)}`],
    ["Last message", every && code(lastLine || remark)],
    ["Gives up", (every || task.after_run) && `After ${duration(task.give_up_ms || GIVE_UP_MS_DEFAULT)}`],
    ["Failure", task.allow_failure && "Allowed: dependents run, and the workflow can succeed"],
  ];
  return entries.some(([, value]) => value) && facts(entries);
}

/** @param {Task} task */
export function flowCard(task) {
  const content = flowFacts(task);
  return content && card("Control flow", null, content);
}
