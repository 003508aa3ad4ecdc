// SPDX-License-Identifier: MIT
// The form that submits a shell command or a container as a task.
import { ApiError, post } from "../core/api.js";
import { toast } from "../core/dialog.js";
import { h, patch } from "../core/dom.js";
import { href } from "../core/links.js";
import { can, principal } from "../core/session.js";
import { emptyState, errorText, field, notice, pageHeader } from "../core/widgets.js";

/** @typedef {{field: string, text: string}} Problem */

/** @type {Record<string, number>} */
const UNITS = { ms: 1, s: 1000, m: 60000, h: 3600000, d: 86400000 };

/**
 * Converts a text such as "90s" to milliseconds, or throws an error for the reader.
 * @param {string} text
 */
export function parseDuration(text) {
  const found = /^(\d+(?:\.\d+)?) ?(ms|s|m|h|d)$/.exec(text);
  if (!found) throw new Error(`Expected a number with a unit, such as 90s, 10m or 2h, not “${text}”.`);
  return Math.ceil(Number(found[1]) * UNITS[found[2]]);
}

/** @param {string} text @param {number} min @param {number} max */
function parseInteger(text, min, max) {
  if (/^-?\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw new Error(`Expected a whole number from ${min} to ${max}, not “${text}”.`);
}

/** @param {string} text */
function parsePairs(text) {
  /** @type {Map<string, string>} */
  const pairs = new Map();
  text.split("\n").forEach((line, i) => {
    const found = /^\s*([^=\s]+)=(.*)$/.exec(line);
    if (!found && line.trim()) throw new Error(`Line ${i + 1}: expected NAME=VALUE, not “${line}”.`);
    if (found && pairs.has(found[1]))
      throw new Error(`Line ${i + 1}: ${found[1]} is set twice. Remove one of the lines.`);
    if (found) pairs.set(found[1], found[2]);
  });
  return Object.fromEntries(pairs);
}

/** @param {string} text */
function parseWords(text) {
  return text.split(/[\s,]+/).filter(Boolean);
}

/** @param {string} text */
function parseConcurrency(text) {
  const pairs = Object.entries(parsePairs(text));
  return Object.fromEntries(pairs.map(([key, value]) => [key, parseInteger(value.trim(), 1, 1000000)]));
}

/**
 * The inputs, named after the fields of the task specification that they set.
 * @type {Record<string, {label: string, hint?: string, example?: string, rows?: number, choices?: string[],
 *   parse?: (text: string) => unknown}>}
 */
const INPUTS = {
  argv: {
    label: "Command",
    rows: 4,
    example: "echo hello",
    hint: "A shell script. It fails at its first failure, also in a pipe.",
    parse: (text) => ["sh", "-c", text],
  },
  name: { label: "Name", hint: "Optional. The task list searches by name." },
  queue: { label: "Queue", example: "default" },
  retry: { label: "Retries", example: "0", parse: (text) => ({ attempts_max: parseInteger(text, 0, 999) + 1 }) },
  timeout_ms: { label: "Time limit", hint: "For each attempt, such as 90s or 2h.", parse: parseDuration },
  not_before: {
    label: "Delay",
    hint: "Before the start, such as 10m.",
    parse: (text) => `+${Math.ceil(parseDuration(text) / 1000)}s`,
  },
  priority: {
    label: "Priority",
    example: "0",
    hint: "A higher priority starts first.",
    parse: (text) => parseInteger(text, -(2 ** 31), 2 ** 31 - 1),
  },
  tags: {
    label: "Required tags",
    hint: "Separated by commas, such as gpu, linux.",
    parse: parseWords,
  },
  prefer_tags: { label: "Preferred tags", hint: "Workers with these tags are chosen first.", parse: parseWords },
  avoid_tags: { label: "Avoided tags", hint: "Workers with these tags are chosen last.", parse: parseWords },
  fair_key: { label: "Fair key", hint: "Tasks with different keys share the queue equally." },
  concurrency: { label: "Concurrency limits", rows: 2, hint: "One KEY=N on each line.", parse: parseConcurrency },
  rate: { label: "Rate limits", rows: 2, hint: "One KEY=N/PERIOD on each line, such as api=10/s.", parse: parsePairs },
  debounce: { label: "Debounce key", hint: "The task replaces the waiting task with this key." },
  debounce_ms: { label: "Debounce time", hint: "The wait for a replacement, such as 30s.", parse: parseDuration },
  cwd: { label: "Working directory", hint: "On the worker (default: a new directory)." },
  image: { label: "Image", example: "debian:12", hint: "Run in a container. The command is then optional." },
  entrypoint: { label: "Entrypoint", hint: "Replaces the image's ENTRYPOINT. By default, a command runs without one." },
  pull: { label: "Pull the image", choices: ["missing", "always", "never"], hint: "By default, only if it is missing." },
  network: { label: "Container network", choices: ["none", "bridge", "host"] },
  volumes: {
    label: "Volumes",
    rows: 3,
    hint: "One SOURCE:TARGET or SOURCE:TARGET:ro on each line.",
    parse: (text) => text.split(/\s*\n\s*/),
  },
  allow: { label: "Allowed warnings", hint: "Their codes, such as no_worker.", parse: parseWords },
  env: { label: "Environment", rows: 3, hint: "One NAME=VALUE on each line.", parse: parsePairs },
  labels: { label: "Labels", rows: 3, hint: "One NAME=VALUE on each line.", parse: parsePairs },
  headers: { label: "Headers", rows: 3, hint: "One NAME=VALUE on each line.", parse: parsePairs },
};

const SWITCHES = {
  hold: "Hold until released",
  strict: "Strict: a warning refuses or fails the task",
  no_requeue: "No requeue: fail if the worker is lost or stops",
  owner_rights: "Owner's rights: the task acts as an admin or operator",
};

/** @param {HTMLFormElement} form */
function specification(form) {
  const values = new FormData(form);
  /** @type {Record<string, unknown>} */
  const task = {};
  for (const name of Object.keys(SWITCHES)) if (values.has(name)) task[name] = true;
  for (const [name, { parse }] of Object.entries(INPUTS)) {
    const text = String(values.get(name)).replace(/\r\n/g, "\n").trim();
    try {
      if (text) task[name] = parse ? parse(text) : text;
      else if (name === "argv" && !String(values.get("image")).trim()) throw new Error("Enter a command.");
    } catch (error) {
      throw new ApiError(400, { error: errorText(error), field: name });
    }
  }
  if (task.argv) task.checked_shell = true;
  // The image's ENTRYPOINT could ignore the shell that runs the command.
  if (task.image && task.argv && !task.entrypoint) task.entrypoint = "";
  return task;
}

/** @param {string} name @param {boolean} invalid */
function formControl(name, invalid) {
  const { example, rows, choices } = INPUTS[name];
  const options = name === "queue" ? principal.queues : choices && ["", ...choices];
  if (options)
    return h(
      "select",
      { name, "aria-invalid": invalid },
      options.map((value) => h("option", { value }, value || "(default)")),
    );
  const props = { name, placeholder: example, "aria-invalid": invalid, spellcheck: "false", autocapitalize: "off" };
  return rows ? h("textarea.mono", { ...props, rows }) : h("input", props);
}

/** @param {string} name @param {Problem} problem */
function input(name, problem) {
  const { label, hint } = INPUTS[name];
  const invalid = problem.field === name;
  const note = invalid ? h("span.toned.tone-bad", { role: "alert" }, problem.text) : hint;
  return field(label, formControl(name, invalid), note);
}

/** @param {Problem} problem @param {(event: Event) => void} onsubmit */
function formFor(problem, onsubmit) {
  const [command, name, queue, ...others] = Object.keys(INPUTS).map((each) => input(each, problem));
  const switches = Object.entries(SWITCHES).map(([each, label]) =>
    h("label.row", null, h("input", { type: "checkbox", name: each }), label),
  );
  return h(
    "form.submit.card",
    { onsubmit },
    command,
    h("div.pairs", null, name, queue),
    h("details", null, h("summary", null, "More options"), h("div.pairs", null, others, switches)),
    problem.text && !problem.field && notice("bad", problem.text),
    h(
      "div.actions",
      null,
      h("button.button.primary", null, "Submit"),
      h("a.button.quiet", { href: href.tasks() }, "Back to the tasks"),
    ),
  );
}

/** @param {import("../core/page.js").Page} page */
export default function submit(page) {
  const header = pageHeader("Submit a task", { parent: ["Tasks", href.tasks()] });
  page.setTitle("Submit a task");
  if (!can("submit")) {
    patch(
      page.root,
      header,
      h(
        "div.card",
        null,
        emptyState(
          "Not allowed",
          `The role ${principal.role} may not submit tasks. Ask an admin for a submitter token.`,
        ),
      ),
    );
    return;
  }
  // With this key, a second click or a repeat after a lost response cannot create a second task.
  const headers = { "Idempotency-Key": `web/${crypto.getRandomValues(new Uint32Array(4)).join("-")}` };

  /** @param {Event} event */
  const onsubmit = async (event) => {
    const form = /** @type {HTMLFormElement} */ (event.target);
    event.preventDefault();
    try {
      const task = await post("/tasks", { body: specification(form), headers });
      if (page.signal.aborted) return;
      toast(`Submitted task ${task.id}.`);
      location.hash = href.task(task.id);
    } catch (error) {
      const [name] = error instanceof ApiError ? error.field.split(/[.[]/) : [""];
      const control = form.elements.namedItem(name);
      draw({ field: name in INPUTS ? name : "", text: errorText(error) });
      if (!(control instanceof HTMLElement)) return;
      form.querySelectorAll("details").forEach((details) => {
        details.open = details.open || details.contains(control);
      });
      control.focus();
    }
  };
  const draw = (/** @type {Problem} */ problem) => patch(page.root, header, formFor(problem, onsubmit));
  draw({ field: "", text: "" });
  /** @type {HTMLElement} */ (page.root.querySelector("textarea")).focus();
}
