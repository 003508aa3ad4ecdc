// SPDX-License-Identifier: MIT
// The times that a schedule has skipped, with the commands that run them.
import { copyable } from "../core/dialog.js";
import { h } from "../core/dom.js";
import { fullTime, millis, plural } from "../core/format.js";
import { icon } from "../core/icons.js";
import { shellQuote } from "../core/links.js";
import { look } from "../core/states.js";
import { card } from "../core/widgets.js";
import { skipReason } from "./schedule_parts.js";

/**
 * @typedef {{first: string, last: string, count: number, reason: string, signal?: boolean, partial?: boolean,
 *   fillable?: boolean}} Gap Consecutive times that were skipped.
 * @typedef {import("./schedule_parts.js").Schedule & {skipped_times?: Gap[], skips_unlisted?: number}} Schedule
 */

/** From this count on, the scheduler may not have counted all times, and one backfill cannot run them all. */
const COUNT_MAX = 10000;

/** @param {Schedule} schedule @param {Gap} gap */
function gapText(schedule, { first, last, count, reason, signal, partial }) {
  const what = `${plural(count, signal ? "signal" : "time")}${partial ? " on some workers" : ""}`;
  const when = count === 1 ? `at ${fullTime(first)}` : `from ${fullTime(first)} to ${fullTime(last)}`;
  return `Skipped ${count >= COUNT_MAX ? "at least " : ""}${what} ${when}, because ${skipReason({ ...schedule, skipped_for: reason })}`;
}

/** @param {Schedule} schedule @param {Gap} gap */
function backfillCommand({ name }, { first, last, count }) {
  const operands = [...(name.startsWith("-") ? ["--"] : []), name];
  // This prints a backfill for the first part, whose end depends on the cron expression.
  if (count >= COUNT_MAX) return shellQuote(["dtss", "runs", "--skipped", ...operands]);
  /** @param {number} ms */
  const text = (ms) => new Date(ms).toISOString().replace(".000", "");
  const period = ["--from", text(millis(first)), "--to", text(millis(last) + 1000)];
  return shellQuote(["dtss", "schedule", "backfill", ...period, ...operands]);
}

/**
 * The records that overlap a period, the latest first.
 * @param {Schedule} schedule @param {{from?: string, to?: string}} period
 */
export function gapsIn({ skipped_times: gaps = [] }, { from, to }) {
  return gaps
    .filter(({ first, last }) => (!from || millis(last) >= millis(from)) && (!to || millis(first) < millis(to)))
    .reverse();
}

/** @param {Schedule} schedule @param {Gap} gap */
export function gapMark(schedule, gap) {
  const tone = gap.reason === "paused" || gap.reason === "excluded" ? "neutral" : "warn";
  const label = gapText(schedule, gap);
  return h(
    `span.state-mark.tone-${tone}`,
    { role: "img", title: label, "aria-label": label },
    icon(look({ state: "skipped" }).icon),
  );
}

/** @param {Schedule} schedule @param {Gap[]} gaps */
export function gapsCard(schedule, gaps) {
  const unlisted = schedule.skips_unlisted || 0;
  return (
    gaps.length > 0 &&
    card(
      "Skipped times",
      { flush: true, actions: unlisted > 0 && h("span.hint", null, `Not listed: ${plural(unlisted, "older skip")}`) },
      h(
        "ol.gaps",
        { tabindex: 0, "aria-label": "Skipped times, the latest first" },
        gaps.map((gap) =>
          h(
            "li",
            { key: gap.first },
            h("p", null, `${gapText(schedule, gap)}.`),
            gap.fillable && copyable(backfillCommand(schedule, gap)),
          ),
        ),
      ),
    )
  );
}
