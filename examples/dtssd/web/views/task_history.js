// SPDX-License-Identifier: MIT
// The steps, pending waits and unread messages of a task, which the scheduler words, and the dialog that sends a message.
import { optional, post } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { ago, at, number, plural } from "../core/format.js";
import { href, taskName } from "../core/links.js";
import { can } from "../core/session.js";
import { isFinished } from "../core/states.js";
import { button, card, field } from "../core/widgets.js";
import { jsonProblem } from "./task_arguments.js";
import { moment } from "./task_details.js";
import { lastAttempt } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/**
 * @typedef {{text: string, jobs?: number[], job_count?: number}} Entry
 * @typedef {Entry & {kind: string, verdict?: string, error_type?: string, error?: string, preview?: string}} Step
 * @typedef {Entry & {step: string, message_name?: string, since?: string, deadline?: string}} Wait
 * @typedef {{number: number, name: string, sent?: string, preview?: string}} Message
 * @typedef {{steps: Step[], earlier: number, waits: Wait[], messages: Message[], later: number}} History
 *   `earlier` counts the steps that are not listed, and `later` the messages.
 */

const STEPS_SHOWN = 200;
const MESSAGES_SHOWN = 50;
const JOBS_SHOWN = 10;

/**
 * The task state whose icon stands for a kind of step.
 * @type {Record<string, string>}
 */
const STEP_STATES = { error: "failed", failed_try: "retry", child: "plus", send: "right" };

/** @param {import("../core/page.js").Page} page @param {Task} task @returns {Promise<History>} */
export async function loadHistory(page, task) {
  const [recorded, mailbox] = await Promise.all([
    (lastAttempt(task) || task.retry_of) && optional(page.get(`/tasks/${task.id}/steps`, { last: STEPS_SHOWN })),
    optional(page.get(`/tasks/${task.id}/messages`, { limit: MESSAGES_SHOWN, values: "no" })),
  ]);
  const { steps = [], omitted: earlier = 0 } = recorded || {};
  const { waits = [], messages = [], omitted: later = 0 } = mailbox || {};
  return { steps, earlier, waits, messages, later };
}

/** @param {Entry} entry */
function title({ text, jobs = [], job_count: count = 0 }) {
  return [
    h("bdi", null, text),
    jobs.slice(0, JOBS_SHOWN).map((id, i) => [i === 0 ? ": " : ", ", h("a", { href: href.task(id) }, String(id))]),
    count > JOBS_SHOWN && ` and ${number(count - JOBS_SHOWN)} more`,
  ];
}

/** @param {string | undefined} text */
function detail(text) {
  return text && h("p.hint.mono.truncate", { title: text }, text);
}

/** @param {Step} step @param {number} position */
function stepMoment(step, position) {
  const state = step.verdict === "timed_out" ? "delayed" : STEP_STATES[step.kind] || "succeeded";
  const error = [step.error_type, step.error].filter(Boolean).join(": ");
  return moment(`step ${position}`, state, title(step), undefined, detail(error || step.preview));
}

/** @param {Wait} wait */
function waitMoment(wait) {
  const until = wait.deadline ? ["Until ", at(wait.deadline), " (", ago(wait.deadline), ")"] : "No deadline";
  return moment(`wait ${wait.step}`, "queued", h("strong", null, title(wait)), wait.since, h("p.hint", null, until));
}

/** @param {History} history */
function stepsCard({ steps, earlier, waits }) {
  return (
    steps.length + waits.length > 0 &&
    card(
      "Steps",
      null,
      h(
        "ol.timeline",
        null,
        steps.map((step, i) => stepMoment(step, earlier + i)),
        waits.map(waitMoment),
      ),
      h(
        "p.hint.more",
        null,
        earlier > 0 && `These are the last ${number(steps.length)} of ${number(earlier + steps.length)}. `,
        "A later attempt does not repeat a completed step.",
      ),
    )
  );
}

/** @param {History} history */
function messagesCard({ messages, later }) {
  return (
    messages.length > 0 &&
    card(
      "Unread messages",
      null,
      h(
        "ol.timeline",
        null,
        messages.map(({ number: position, name, sent, preview }) =>
          moment(`message ${position}`, "ready", h("bdi", null, name), sent, detail(preview)),
        ),
      ),
      later > 0 && h("p.hint.more", null, `And ${plural(later, "later message")}.`),
    )
  );
}

/** @param {History} history */
export function historyCards(history) {
  return [stepsCard(history), messagesCard(history)];
}

/**
 * The request body as text. The value is included as it was typed, because JSON.parse() would round large numbers.
 * @param {Record<string, string>} values @param {string} key
 */
function messageText({ name, value }, key) {
  const json = value.trim() || "null";
  if (jsonProblem(json)) throw new Error("The value is not valid JSON. Strings and names need double quotes.");
  return `{"value":${json},${JSON.stringify({ name, key }).slice(1)}`;
}

/** @param {Task} task @param {string} awaited The name to start with. */
async function sendMessage(task, awaited) {
  const verbatim = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };
  const body = [
    h("p", null, h("strong", null, taskName(task)), " receives the message now, or whenever it asks for this name."),
    field("Name", h("input", { name: "name", value: awaited, required: true, ...verbatim })),
    field(
      "Value (JSON)",
      h("textarea.mono", { name: "value", rows: 4, autofocus: Boolean(awaited), ...verbatim }),
      'Such as true, "yes" or {"approved": true}. An empty field sends null.',
    ),
  ];
  // The key stays the same while the dialog is open, so a second click after a lost response adds no second message.
  const key = `web/${crypto.getRandomValues(new Uint32Array(4)).join("-")}`;
  let isRepeat = false;
  const apply = async (/** @type {Record<string, string>} */ values) => {
    ({ repeated: isRepeat } = await post(`/tasks/${task.id}/messages`, { json: messageText(values, key) }));
  };
  const values = await confirm({ title: `Send a message to task ${task.id}`, body, action: "Send", apply });
  if (!values) return null;
  if (isRepeat) throw new Error("The earlier try had reached the task after all, so nothing more was sent.");
  return `Sent ${values.name} to task ${task.id}.`;
}

/**
 * The button for an unfinished function job, if the role may send. A command cannot receive messages.
 * @param {Task} task @param {History} history
 */
export function sendButton(task, { waits }) {
  const { argv = [], image, indices } = task;
  const awaited = waits.map((wait) => wait.message_name).find(Boolean) || "";
  if (!can("submit") || isFinished(task.state) || argv.length > 0 || image || indices) return null;
  return button("Send a message…", () => act(() => sendMessage(task, awaited)), {
    icon: "right",
    kind: awaited ? "primary" : "",
  });
}
