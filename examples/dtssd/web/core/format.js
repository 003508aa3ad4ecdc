// SPDX-License-Identifier: MIT
// Formats numbers, durations and times. Times are shown in the page's time zone.
import { h, setText } from "./dom.js";

/** @typedef {string | number | null | undefined} Time An RFC 3339 time, or milliseconds since 1970. */

const numbers = new Intl.NumberFormat("en");
const CLOCK = /** @type {const} */ ({ hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const DAY = /** @type {const} */ ({ month: "short", day: "numeric" });
const DAY_MS = 86400000;

/** @param {string} [timeZone] */
function formatsIn(timeZone) {
  /** @param {Intl.DateTimeFormatOptions} options */
  const make = (options, locale = "en") => new Intl.DateTimeFormat(locale, { ...options, timeZone });
  return {
    today: make(CLOCK),
    thisYear: make({ ...CLOCK, ...DAY }),
    day: make(DAY),
    minute: make({ ...CLOCK, second: undefined }),
    dayAndMinute: make({ ...CLOCK, ...DAY, second: undefined, year: "numeric" }),
    complete: make({ ...CLOCK, ...DAY, year: "numeric", timeZoneName: "short" }),
    // Swedish dates have the form of ISO 8601.
    iso: make({ ...CLOCK, year: "numeric", month: "2-digit", day: "2-digit" }, "sv"),
  };
}

const readersZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
/** The time zone of all times on the page. */
export let zone = readersZone;
export let formats = formatsIn();

/** @param {string} [name] The default is the reader's zone, which also replaces one that the browser does not know. */
export function setZone(name = readersZone) {
  if (name === zone) return;
  try {
    [formats, zone] = [formatsIn(name), name];
  } catch {
    [formats, zone] = [formatsIn(), readersZone];
  }
}

/**
 * "2026-12-26T14:03:09" in the page's zone.
 * @param {string | number} time
 */
export function wallClock(time) {
  return formats.iso.format(new Date(time)).replace(" ", "T");
}

/**
 * The moment at which the clocks of the page's zone first show a time, in milliseconds since 1970.
 * @param {string} text The value of a datetime-local input.
 */
export function fromWallClock(text) {
  const wall = Date.parse(`${text}Z`);
  const offset = (/** @type {number} */ ms) => Date.parse(`${wallClock(ms)}Z`) - ms;
  // The offsets of the previous and the next day differ if the clocks change in between.
  const [early, late] = [wall - offset(wall - DAY_MS), wall - offset(wall + DAY_MS)];
  return early + offset(early) !== wall && late + offset(late) === wall ? late : early;
}

/**
 * "12,345"
 * @param {number} value
 */
export function number(value) {
  return numbers.format(value);
}

/**
 * "1 task", "2 tasks"
 * @param {number} count @param {string} noun
 */
export function plural(count, noun, many = `${noun}s`) {
  return `${number(count)} ${count === 1 ? noun : many}`;
}

/**
 * "1.5 MiB"
 * @param {number} count
 */
export function bytes(count) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(count, 1)) / 10));
  return `${Number((count / 1024 ** power).toFixed(1))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/**
 * "250ms", "4.2s", "3m 05s", "2h 10m", "3d 4h"
 * @param {number} ms
 */
export function duration(ms) {
  const s = Math.floor(ms / 1000);
  const two = (/** @type {number} */ value) => String(Math.floor(value)).padStart(2, "0");
  if (s < 1) return `${Math.max(0, Math.floor(ms))}ms`;
  if (s < 10) return `${Math.floor(ms / 100) / 10}s`;
  if (s < 60) return `${s}s`;
  if (s < 3600) return `${Math.floor(s / 60)}m ${two(s % 60)}s`;
  if (s < 86400) return `${Math.floor(s / 3600)}h ${two((s / 60) % 60)}m`;
  return `${Math.floor(s / 86400)}d ${Math.floor(s / 3600) % 24}h`;
}

/**
 * How long a task ran. A short task's start and end can reach the scheduler together, so 0 is not a measurement.
 * @param {number} ms
 */
export function runTime(ms) {
  return ms < 1 ? "<1s" : duration(ms);
}

/** @param {string | number} time */
export function millis(time) {
  return new Date(time).getTime();
}

/**
 * "14:03:09" for today, otherwise with the date.
 * @param {string | number} time
 */
export function clock(time) {
  const [then, now] = [wallClock(time), wallClock(Date.now())];
  const agree = (/** @type {number} */ length) => then.slice(0, length) === now.slice(0, length);
  const date = new Date(time);
  if (agree(10)) return formats.today.format(date);
  if (agree(4)) return formats.thisYear.format(date);
  return formats.complete.format(date);
}

/**
 * "Dec 26, 2026, 14:03:09 GMT+1"
 * @param {string | number} time
 */
export function fullTime(time) {
  return formats.complete.format(new Date(time));
}

/**
 * The unit in which to show a distance in time: its length in seconds, and its symbol.
 * @param {number} seconds
 * @returns {[number, string]}
 */
function relativeUnit(seconds) {
  if (seconds < 60) return [1, "s"];
  if (seconds < 3600) return [60, "m"];
  if (seconds < 172800) return [3600, "h"];
  return [86400, "d"];
}

/**
 * "5m ago", "in 2h"
 * @param {string | number} time
 */
export function relative(time) {
  const ms = Date.now() - millis(time);
  const s = Math.floor(Math.abs(ms) / 1000);
  if (s < 1 || (ms > 0 && s < 5)) return "just now";
  const [size, unit] = relativeUnit(s);
  const amount = `${ms > 0 ? Math.floor(s / size) : Math.round(s / size)}${unit}`;
  return ms > 0 ? `${amount} ago` : `in ${amount}`;
}

/** The placeholder for a missing value. */
export function none() {
  return h("span.muted", null, "–");
}

/**
 * A relative time that keeps itself current.
 * @param {Time} time
 */
export function ago(time) {
  if (!time) return none();
  const datetime = new Date(time).toISOString();
  return h("time", { datetime, title: fullTime(time), "data-ago": datetime }, relative(time));
}

/**
 * An absolute time.
 * @param {Time} time
 */
export function at(time) {
  return time ? h("time", { datetime: new Date(time).toISOString(), title: fullTime(time) }, clock(time)) : none();
}

/**
 * "Dec 26, 2026, 01:30". A scheduled time always has its date, because the date identifies the run.
 * @param {string} time
 */
export function dated(time) {
  return h("time", { datetime: time, title: fullTime(time) }, formats.dayAndMinute.format(new Date(time)));
}

/**
 * The time between two moments. Without an end, it keeps counting.
 * @param {Time} start @param {Time} [end]
 */
export function elapsed(start, end) {
  if (!start) return none();
  return h(
    "span.nowrap",
    { "data-since": end ? null : millis(start) },
    end ? runTime(millis(end) - millis(start)) : duration(Date.now() - millis(start)),
  );
}

setInterval(() => {
  if (document.hidden) return;
  document.querySelectorAll("[data-ago], [data-since]").forEach((node) => {
    const { ago: time, since } = /** @type {HTMLElement} */ (node).dataset;
    if (node.firstChild) setText(node.firstChild, time ? relative(time) : duration(Date.now() - Number(since)));
  });
}, 1000);
