// SPDX-License-Identifier: MIT
// Backfill: runs the scheduled times of a past period that have no run.
import { ApiError, get, post } from "../core/api.js";
import { act, confirm } from "../core/dialog.js";
import { element, h, patch } from "../core/dom.js";
import { fromWallClock, fullTime, millis, number, plural, wallClock, zone } from "../core/format.js";
import { button, errorText, facts, notice } from "../core/widgets.js";
import { overrides, parameterFields, periodFields, withRuns } from "./run_model.js";
import { loadWorkflow, schedulePath } from "./schedule_parts.js";

/** @typedef {import("./schedule_gaps.js").Schedule} Schedule */
/** @typedef {import("./schedule_gaps.js").Gap} Gap */
/** @typedef {Record<string, string>} Period The values of the inputs "from" and "to", and of the parameters. */
/** @typedef {Record<string, string>} Pairs */

const SLOTS_MAX = 10000;
const HISTORY_PAGES_MAX = 50;
const DAY_MS = 86400000;
const HOUR_MS = 3600000;
const MINUTE_MS = 60000;

/**
 * @param {Schedule} schedule @param {import("./run_model.js").Parameter[]} parameters @param {Period} period
 * @param {string} problem
 */
function askPeriod(schedule, parameters, period, problem) {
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
      periodFields(period),
      parameterFields(parameters, period),
    ],
  });
}

/**
 * Finds the scheduled times whose run is recorded and not cancelled. Returns null if the schedule has no records.
 * @param {Schedule} schedule @param {{from: string, to: string}} range
 */
async function recordedSlots({ name, tasks }, range) {
  const query = { schedule: name, ...range, state: "queued,running,succeeded,failed", limit: 1000 };
  const slots = new Map();
  let after = "";
  for (let count = 0; count < HISTORY_PAGES_MAX && (count === 0 || after); count++) {
    /** @type {{runs: {scheduled: string, local_time?: string}[], next?: string} | null | undefined} */
    const found = tasks && (await withRuns(get("/runs", { ...query, after })));
    if (!found) return null;
    for (const run of found.runs) slots.set(millis(run.scheduled), run.local_time);
    after = found.next || "";
  }
  return { slots, exact: !after };
}

/**
 * Finds the scheduled times that have a task. A task is never older than its scheduled time, so the search ends at the
 * first task that was submitted before the period.
 * @param {Schedule} schedule @param {number} from
 */
async function storedSlots(schedule, from) {
  const slots = new Map();
  let after = null;
  for (let count = 0; count < HISTORY_PAGES_MAX; count++) {
    /** @type {{tasks: {state: string, created_at: string, labels: Pairs, env?: Pairs}[], next: number | null}} */
    const { tasks, next } = await get("/tasks", {
      label: `schedule=${schedule.name}`,
      indices: "no",
      order: "newest",
      limit: 1000,
      after,
    });
    for (const { state, labels, env = {} } of tasks) {
      const isStopped = state === "cancelled" && "dtss:backfill" in labels && !labels.group;
      if (!isStopped) slots.set(millis(labels.slot || 0), env.DTSS_SLOT_LOCAL);
    }
    if (!next || tasks.some((task) => millis(task.created_at) < from)) return { slots, exact: true };
    after = next;
  }
  return { slots, exact: false };
}

/** @param {string | number} time */
function dayOf(time) {
  return wallClock(time).slice(0, 10);
}

/** @param {Iterable<string | number>} times */
function countByDay(times) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const day of [...times].map(dayOf)) counts.set(day, (counts.get(day) || 0) + 1);
  return counts;
}

/**
 * Finds the days that have at least as many runs as scheduled times, which `dtss schedule backfill` omits too. After an
 * edit, a day can have all its runs although one of the new periods has none.
 * @param {Schedule} schedule @param {string[]} times @param {number[]} ran
 * @returns {Promise<(time: string) => boolean>} whether the day of a time is complete
 */
async function completeDays({ name }, times, ran) {
  const all = new Set(times);
  // The period may begin or end in the middle of a day, whose other times count too.
  for (const edge of [times[0], times[times.length - 1]]) {
    const [from, to] = [-2, 2].map((days) => new Date(millis(edge) + days * DAY_MS).toISOString());
    const around = await get(`${schedulePath(name)}/times`, { from, to, limit: SLOTS_MAX });
    for (const time of around.times) all.add(time);
  }
  const [scheduled, runs] = [countByDay(all), countByDay(ran)];
  return (time) => (runs.get(dayOf(time)) || 0) >= (scheduled.get(dayOf(time)) || 1);
}

/** @param {string} time @param {Gap} gap */
function isInGap(time, { first, last }) {
  return millis(first) <= millis(time) && millis(time) <= millis(last);
}

/**
 * Returns the period from the first skipped time to the last, in the whole minutes that the inputs take.
 * @param {Gap[]} gaps @returns {Period}
 */
function periodOf(gaps) {
  if (gaps.length === 0) return { from: "", to: "" };
  const minute = (/** @type {number} */ ms) => wallClock(ms).slice(0, "2027-01-05T02:30".length);
  return { from: minute(millis(gaps[0].first)), to: minute(millis(gaps[gaps.length - 1].last) + MINUTE_MS) };
}

/**
 * Returns the runs to start, or a sentence that says why there are none.
 * @param {Schedule} schedule @param {Period} period @param {Gap[] | null} gaps If given, only their times count.
 */
async function plan(schedule, period, gaps) {
  const from = fromWallClock(period.from);
  const to = Math.min(Date.now(), period.to ? fromWallClock(period.to) : Infinity);
  if (from >= Date.now()) return "“From” must be in the past.";
  if (from >= to) return "“Until” must be later than “From”. To backfill one day, give the next day as “Until”.";
  const range = { from: new Date(from).toISOString(), to: new Date(to).toISOString() };
  /** @type {{times: string[], periods: {from: string, to: string}[], next?: string}} */
  const { times, periods, next } = await get(`${schedulePath(schedule.name)}/times`, {
    ...range,
    limit: SLOTS_MAX,
    periods: 1,
  });
  if (next)
    return `The period has more than ${number(SLOTS_MAX)} scheduled times. End it at ${fullTime(next)} or earlier.`;
  if (times.length === 0) return "The schedule has no scheduled time in this period. Choose a longer one.";
  // A run from another time zone counts for its own local time, which can be 26 hours away.
  const isLocal = zone === (schedule.tz || "UTC") && periods.some((p) => millis(p.to) - millis(p.from) >= HOUR_MS);
  const widen = (time = "", hours = 0) => new Date(millis(time) + (isLocal ? hours * HOUR_MS : 0)).toISOString();
  const whole = { from: widen(periods[0].from, -26), to: widen(periods[periods.length - 1].to, 26) };
  const { slots, exact } = (await recordedSlots(schedule, whole)) || (await storedSlots(schedule, millis(whole.from)));
  // Manual runs and signals never fall on a whole second.
  const ran = [...slots]
    .filter(([slot]) => slot % 1000 === 0)
    .map(([slot, own]) => (isLocal && own && !own.startsWith(wallClock(slot)) ? fromWallClock(own.slice(0, 19)) : slot))
    .sort((a, b) => a - b);
  const isComplete = isLocal ? await completeDays(schedule, times, ran) : () => false;
  let at = 0;
  const missing = times.filter((time, i) => {
    if (isComplete(time) || (gaps && !gaps.some((gap) => isInGap(time, gap)))) return false;
    while (ran[at] < millis(periods[i].from)) at++;
    return at === ran.length || ran[at] >= millis(periods[i].to);
  });
  if (missing.length === 0)
    return `Every scheduled time of this period has already run (${number(times.length)} in all). To repeat a run, open it and rerun or retry its tasks.`;
  return { missing, existing: times.length - missing.length, exact };
}

/** @param {Schedule} schedule */
function overlapText({ max_active_runs, overlap }) {
  if (max_active_runs) return `At most ${plural(max_active_runs, "run")} will be active at once, oldest first.`;
  if (overlap === "allow") return "The runs may overlap.";
  return "The runs start one after another, oldest first.";
}

/** @param {Schedule} schedule @param {Exclude<Awaited<ReturnType<typeof plan>>, string>} runs */
function askToStart(schedule, { missing, existing, exact }) {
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
      missing.length > 1 && h("p", null, overlapText(schedule)),
    ],
  });
}

/**
 * Submits the runs in order, behind a dialog that shows the progress and can stop it.
 * @param {Schedule} schedule @param {string[]} slots @param {unknown} body
 */
async function submit(schedule, slots, body) {
  const dialog = /** @type {HTMLDialogElement} */ (
    document.body.appendChild(element("dialog.dialog", { "aria-label": "Backfill progress" }))
  );
  let { runs } = schedule;
  let started = 0;
  let handled = 0;
  let refused = 0;
  /** @param {unknown} error */
  const passOver = (error) => {
    if (!(error instanceof ApiError) || error.status !== 409) throw error;
    if (error.reason === "history_unknown") refused++;
    return { runs };
  };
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
      // The scheduler rejects a time that has got a task in the meantime, or may have had one, so no time runs twice.
      const query = { slot: slots[handled] };
      const after = await post(`${schedulePath(schedule.name)}/fire`, { query, body }).catch(passOver);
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
  if (refused > 0)
    throw new Error(
      `Started ${plural(started, "run")} of ${schedule.name}. The scheduler refused ${plural(refused, "time")}, ` +
        "whose runs may have been removed from the history. To run them anyway, use dtss schedule backfill --force.",
    );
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
async function backfill(schedule) {
  const { parameters = [] } = await loadWorkflow(schedule);
  const gaps = (schedule.skipped_times || []).filter((gap) => gap.fillable);
  const skipped = periodOf(gaps);
  /** @type {Period | null} */
  let period = skipped;
  let problem = "";
  while ((period = await askPeriod(schedule, parameters, period, problem))) {
    const isDefault = period.from === skipped.from && period.to === skipped.to;
    const runs = await plan(schedule, period, isDefault ? gaps : null);
    problem = typeof runs === "string" ? runs : "";
    if (typeof runs !== "string" && (await askToStart(schedule, runs)))
      return submit(schedule, runs.missing, overrides(parameters, period));
  }
  return null;
}

/** @param {Schedule} schedule */
async function stop({ name }) {
  const body = h(
    "p",
    null,
    "The unfinished runs of its backfills are cancelled, and their running tasks are stopped. " +
      "Regular runs go on. You can backfill the cancelled times again.",
  );
  if (!(await confirm({ title: `Stop backfilling ${name}?`, body, action: "Stop the backfill", danger: true })))
    return null;
  let count = 0;
  for (let more = true; more;) {
    const part = await post(`${schedulePath(name)}/backfill/cancel`);
    count += part.cancelled;
    ({ more } = part);
  }
  return count > 0 ? `Cancelled ${plural(count, "run")} of ${name}.` : `No backfill of ${name} is in progress.`;
}

/** @param {Schedule} schedule */
export function backfillButtons(schedule) {
  return [
    button("Backfill…", () => act(() => backfill(schedule))),
    button("Stop backfill…", () => act(() => stop(schedule))),
  ];
}
