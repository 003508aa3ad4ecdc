// SPDX-License-Identifier: MIT
// The cards of the task page that look ahead: the reported progress, and the estimated start and finish.
import { h } from "../core/dom.js";
import { at, clock, duration, millis } from "../core/format.js";
import { capitalize, isFinished } from "../core/states.js";
import { card, facts } from "../core/widgets.js";
import { isSuspended, progressText } from "./task_model.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {{earliest: string, likely: string, latest: string}} Range */
/** @typedef {{state: string, status: string, text: string, now: string, start?: Range, finish?: Range}} Eta */

const REST_MS = 10000;
/** An estimate simulates the backlog. The next one waits this many times as long as the last one took. */
const REST_FACTOR = 20;

/** @param {Range | undefined} range @param {string} now */
function rangeText(range, now) {
  if (!range) return h("span.muted", null, "Unknown");
  const ahead = millis(range.likely) - millis(now);
  const spread = clock(range.earliest) !== clock(range.latest);
  return [
    at(range.likely),
    ahead >= 1000 && `, in about ${duration(ahead)}`,
    spread && h("p.hint", null, "Between ", at(range.earliest), " and ", at(range.latest)),
  ];
}

/**
 * Loads the estimate in the background, so that the page does not wait for it.
 * @param {import("../core/page.js").Page} page @param {() => void} redraw
 */
export function estimator(page, redraw) {
  /** @type {Eta | null} */
  let eta = null;
  let busy = false;
  let restUntil = 0;
  let askedState = "";
  return {
    /** @param {Task} task */
    async update(task) {
      const began = performance.now();
      if (busy || isFinished(task.state) || (task.state === askedState && began < restUntil)) return;
      busy = true;
      askedState = task.state;
      // The page's own request reports a lost connection.
      eta = await page.get(`/tasks/${task.id}/eta`).catch(() => null);
      restUntil = performance.now() + Math.max(REST_MS, (performance.now() - began) * REST_FACTOR);
      busy = false;
      redraw();
    },
    /**
     * The explanation at the top of the page covers a task that is stuck or suspended.
     * @param {Task} task
     */
    card: (task) =>
      eta &&
      eta.state === task.state &&
      !isSuspended(task) &&
      !["stuck", "finished"].includes(eta.status) &&
      card(
        "Estimate",
        null,
        (eta.start || eta.finish) &&
          facts([
            ["Start", !["leased", "running"].includes(task.state) && rangeText(eta.start, eta.now)],
            ["Finish", rangeText(eta.finish, eta.now)],
          ]),
        h("p.hint", { class: (eta.start || eta.finish) && "more" }, `${capitalize(eta.text)}.`),
      ),
  };
}

/** @param {Task} task */
export function progressCard({ progress }) {
  if (!progress) return null;
  const { done = 0, total } = progress;
  const bar = { role: "progressbar", "aria-label": "Progress", "aria-valuenow": done, "aria-valuemax": total };
  return card(
    "Progress",
    null,
    h(
      "div.stack.tight",
      null,
      total ? h("div.progress", bar, h("span.tone-busy", { style: { width: `${(100 * done) / total}%` } })) : null,
      h("p.wrap", null, progressText(progress)),
    ),
  );
}
