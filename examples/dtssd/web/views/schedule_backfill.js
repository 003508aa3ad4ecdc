// SPDX-License-Identifier: MIT
// Backfill: runs the scheduled times of a past period that have no task.
// The rules are those of `dtss schedule backfill`.
import { ApiError, get, post } from "../core/api.js";
import { confirm } from "../core/dialog.js";
import { element, h, patch } from "../core/dom.js";
import { fullTime, millis, number, plural } from "../core/format.js";
import { button, errorText, facts, field, notice } from "../core/widgets.js";
import { schedulePath } from "./schedule_parts.js";

/** @typedef {import("./schedule_parts.js").Schedule} Schedule */
/** @typedef {Record<string, string>} Period The values of the inputs "from" and "to". */

const SLOTS_MAX = 10000;
const HISTORY_PAGES_MAX = 50;
const DAY_MS = 86400000;

/**
 * The value of a datetime-local input.
 * @param {number} ms
 */
function localInput(ms) {
  return new Date(ms - new Date(ms).getTimezoneOffset() * 60000).toISOString().slice(0, 16);
}

/** @param {Schedule} schedule @param {Period} period @param {string} problem */
function askPeriod(schedule, period, problem) {
  const input = (/** @type {string} */ name) =>
    h("input", {
      type: "datetime-local",
      name,
      value: period[name],
      required: name === "from",
      min: "1970-01-02T00:00",
      max: "2199-12-31T23:59",
    });
  return confirm({
    title: `Backfill ${schedule.name}`,
    action: "Count the runs",
    body: [
      h(
        "p",
        null,
        "A backfill starts the runs that are missing in a past period. You see how many before any of them starts.",
      ),
      problem && notice("bad", problem),
      field("From", input("from"), `Times are in your time zone, ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`),
      field(
        "Until",
        input("to"),
        "Only runs scheduled before this time are started. Leave it empty to backfill until now.",
      ),
    ],
  });
}

/**
 * Finds the scheduled times that have a task. A task is never older than its scheduled time, so the search ends at the
 * first task that was submitted before the period.
 * @param {Schedule} schedule @param {number} from
 */
async function storedSlots(schedule, from) {
  const slots = new Set();
  let after = null;
  for (let count = 0; count < HISTORY_PAGES_MAX; count++) {
    /** @type {{tasks: {created_at: string, labels: {slot?: string}}[], next: number | null}} */
    const { tasks, next } = await get("/tasks", {
      label: `schedule=${schedule.name}`,
      indices: "no",
      order: "newest",
      limit: 1000,
      after,
    });
    for (const task of tasks) slots.add(millis(task.labels.slot || 0));
    if (tasks.some((task) => millis(task.created_at) < from)) return { slots, exact: true, removed: false };
    if (!next) return { slots, exact: true, removed: slots.size < schedule.runs };
    after = next;
  }
  return { slots, exact: false, removed: false };
}

/**
 * Returns the runs to start, or a sentence that says why there are none.
 * @param {Schedule} schedule @param {Period} period
 */
async function plan(schedule, period) {
  const from = millis(period.from);
  const to = Math.min(Date.now(), period.to ? millis(period.to) : Infinity);
  if (from >= Date.now()) return "“From” must be in the past.";
  if (from >= to) return "“Until” must be later than “From”. To backfill one day, give the next day as “Until”.";
  /** @type {{times: string[], next?: string}} */
  const { times, next } = await get(`${schedulePath(schedule.name)}/times`, {
    from: new Date(from).toISOString(),
    to: new Date(to).toISOString(),
    limit: SLOTS_MAX,
  });
  if (next)
    return `The period has more than ${number(SLOTS_MAX)} scheduled times. End it at ${fullTime(next)} or earlier.`;
  if (times.length === 0) return "The schedule has no scheduled time in this period. Choose a longer one.";
  const { slots, exact, removed } = await storedSlots(schedule, from);
  const missing = times.filter((time) => !slots.has(millis(time)));
  if (missing.length === 0)
    return `Every scheduled time of this period has already run (${number(times.length)} in all). To repeat a run, open it and retry its tasks.`;
  return { missing, existing: times.length - missing.length, exact, removed };
}

/** @param {Schedule} schedule @param {Exclude<Awaited<ReturnType<typeof plan>>, string>} runs */
function askToStart(schedule, { missing, existing, exact, removed }) {
  const runs = `${exact ? "" : "up to "}${plural(missing.length, "run")}`;
  return confirm({
    title: `Start ${runs} of ${schedule.name}?`,
    action: `Start ${runs}`,
    body: [
      facts([
        ["First", fullTime(missing[0])],
        ["Last", missing.length > 1 && fullTime(missing[missing.length - 1])],
        ["Tasks", !schedule.each && number(missing.length * (schedule.tasks || [schedule.task]).length)],
        ["Left out", existing > 0 && `${plural(existing, "time")} that already ran`],
      ]),
      missing.length > 1 &&
        h(
          "p",
          null,
          schedule.overlap === "allow" ? "The runs may overlap." : "The runs start one after another, oldest first.",
        ),
      removed &&
        notice(
          "warn",
          "Some earlier runs were removed from the history. If they were in this period, the backfill repeats them.",
        ),
    ],
  });
}

/**
 * Submits the runs in order, behind a dialog that shows the progress and can stop it.
 * @param {Schedule} schedule @param {string[]} slots
 */
async function submit(schedule, slots) {
  const dialog = /** @type {HTMLDialogElement} */ (
    document.body.appendChild(element("dialog.dialog", { "aria-label": "Backfill progress" }))
  );
  let { runs } = schedule;
  let started = 0;
  let handled = 0;
  const draw = () =>
    patch(
      dialog,
      h("h2", null, `Backfilling ${schedule.name}`),
      h(
        "div.dialog-body",
        null,
        h("p", null, `${number(handled)} of ${plural(slots.length, "run")} submitted. Keep this tab open.`),
        h("progress", { max: slots.length, value: handled, "aria-label": "Submitted runs" }),
      ),
      h(
        "div.actions",
        null,
        button("Stop", () => dialog.close()),
      ),
    );
  draw();
  dialog.showModal();
  try {
    for (; handled < slots.length && dialog.open; handled++, draw()) {
      // The scheduler rejects a time that has got a task in the meantime, so no time runs twice.
      const after = await post(`${schedulePath(schedule.name)}/fire`, { query: { slot: slots[handled] } }).catch(
        (error) => (error instanceof ApiError && error.status === 409 ? { runs } : Promise.reject(error)),
      );
      started += after.runs > runs ? 1 : 0;
      ({ runs } = after);
    }
  } catch (error) {
    const message = `The backfill stopped after ${plural(started, "run")}. Start it again to continue.`;
    throw new Error(`${message} The error was: ${errorText(error)}`);
  } finally {
    dialog.close();
    dialog.remove();
  }
  return [
    `Started ${plural(started, "run")} of ${schedule.name}.`,
    handled > started && ` The scheduler skipped ${number(handled - started)}.`,
    handled < slots.length && " Start the backfill again to continue.",
  ];
}

/**
 * Asks for the period, shows the count, and submits the runs. Returns the message to show.
 * @param {Schedule} schedule
 */
export async function backfill(schedule) {
  /** @type {Period | null} */
  let period = { from: `${localInput(Date.now() - 7 * DAY_MS).slice(0, 10)}T00:00`, to: "" };
  let problem = "";
  while ((period = await askPeriod(schedule, period, problem))) {
    const runs = await plan(schedule, period);
    problem = typeof runs === "string" ? runs : "";
    if (typeof runs !== "string" && (await askToStart(schedule, runs))) return submit(schedule, runs.missing);
  }
  return null;
}
