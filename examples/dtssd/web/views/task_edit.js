// SPDX-License-Identifier: MIT
// The dialog that retries a failed task with other arguments or limits.
import { ApiError, post } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { element, h, patch } from "../core/dom.js";
import { duration } from "../core/format.js";
import { href, taskName } from "../core/links.js";
import { actsAsOwner } from "../core/session.js";
import { FAILURES } from "../core/states.js";
import { button, field } from "../core/widgets.js";
import { parseDuration } from "./submit.js";
import { allows } from "./task_actions.js";
import { jsonProblem, loadArguments } from "./task_arguments.js";

/** @typedef {import("./task_model.js").Task} Task */

const MIB = 1024 * 1024;
const ROWS_MAX = 12;

/** @param {Task} task @param {string} text */
function argumentsField(task, text) {
  if (!text) return null;
  if (!actsAsOwner(task)) return h("p.hint", null, "Only the job's owner or an admin may change its arguments.");
  if (jsonProblem(text)) return h("p.hint", null, "The arguments are not JSON, so they cannot be changed.");
  const rows = Math.min(ROWS_MAX, text.split("\n").length + 1);
  const props = { name: "args", rows, spellcheck: "false", autocapitalize: "off" };
  return field("Arguments (JSON)", h("textarea.mono", props, text));
}

/** @param {Task} task */
function limitFields({ timeout_ms: timeout, retry = {}, resources: { memory, cpu } = {} }) {
  /** @param {string} name @param {string | number | undefined} current @param {object} [rule] */
  const input = (name, current, rule) =>
    h("input", { name, placeholder: current || "None", autocomplete: "off", ...rule });
  const retries = String((retry.attempts_max || 1) - 1);
  return [
    h(
      "div.limit-fields",
      null,
      field("Time limit", input("timeout", timeout && duration(timeout))),
      field("Retries", input("retries", retries, { type: "number", min: 0, max: 999 })),
      field("Memory (MiB)", input("memory", memory && Math.ceil(memory / MIB), { type: "number", min: 1 })),
      field("CPUs", input("cpus", cpu && cpu / 1000, { type: "number", min: 0.001, step: 0.001 })),
    ),
    h("p.hint", null, "An empty field keeps its value. A time limit needs a unit, such as 90s or 2h."),
  ];
}

function stepChoices() {
  const choice = (/** @type {string} */ value, /** @type {string} */ label) =>
    h("label", null, h("input", { type: "radio", name: "steps", value, required: true }), " ", label);
  return [choice("keep", "Keep the completed steps"), choice("repeat", "Repeat them with the new arguments")];
}

/**
 * The request body as text. The arguments are included as they were typed, and only if they have changed.
 * @param {Record<string, string>} values @param {string} original
 */
function changeText({ args, timeout, retries, memory, cpus, steps }, original) {
  const resources = {
    ...(memory && { memory: Number(memory) * MIB }),
    ...(cpus && { cpu: Math.round(Number(cpus) * 1000) }),
  };
  const others = JSON.stringify({
    ...(timeout.trim() && { timeout_ms: parseDuration(timeout.trim()) }),
    ...(retries && { attempts_max: Number(retries) + 1 }),
    ...((memory || cpus) && { resources }),
    steps,
  });
  if (args === undefined || args.replace(/\r\n/g, "\n").trim() === original) return others;
  if (jsonProblem(args)) throw new Error(`The arguments are not valid JSON: ${jsonProblem(args)}`);
  return `{"args":${args}${others === "{}" ? "" : ","}${others.slice(1)}`;
}

/** @param {Task} task @param {AbortSignal} signal Aborted if the reader has left the page. */
async function editAndRetry(task, signal) {
  const original = await loadArguments(task);
  const steps = element("div.stack.tight", { role: "radiogroup", "aria-label": "Completed steps", hidden: true });
  const body = [
    h("p", null, h("strong", null, taskName(task)), " runs again as a new task, followed by its skipped dependents."),
    argumentsField(task, original),
    limitFields(task),
    steps,
  ];
  let id = 0;
  const apply = async (/** @type {Record<string, string>} */ values) => {
    try {
      ({ id } = await post(`/tasks/${task.id}/retry-with`, { json: changeText(values, original) }));
    } catch (error) {
      if (error instanceof ApiError && error.reason === "task_has_steps") {
        patch(steps, stepChoices());
        steps.hidden = false;
      }
      throw error;
    }
  };
  if (!(await confirm({ title: `Edit and retry task ${task.id}`, body, action: "Retry", apply }))) return null;
  if (!signal.aborted) location.hash = href.task(id);
  return `Retried task ${task.id} as task ${id}.`;
}

/** @param {Task} task @param {AbortSignal} signal As for taskButton(). */
export function editButton(task, signal, kind = "") {
  return (
    FAILURES.includes(task.state) &&
    allows("retry", task) &&
    button("Edit and retry…", () => act(() => editAndRetry(task, signal)), { icon: "edit", kind })
  );
}
