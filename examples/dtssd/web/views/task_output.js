// SPDX-License-Identifier: MIT
// The card with a task's output. It polls once a second until the attempt has ended.
import { ApiError, downloadUrl } from "../core/api.js";
import { toast } from "../core/dialog.js";
import { element, h } from "../core/dom.js";
import { bytes } from "../core/format.js";
import { icon } from "../core/icons.js";
import { capitalize } from "../core/states.js";
import { button, card, errorText, notice, tabs } from "../core/widgets.js";
import { Log, readTail } from "./task_log.js";
import { isFunction, lastAttempt } from "./task_model.js";
import { LogSearch } from "./task_search.js";

/** @typedef {import("./task_model.js").Task} Task */
/**
 * @typedef {{attempt: number, stream: string, log: Log, sizes: Record<string, number>, final: boolean,
 *   fence?: number}} Shown `fence` identifies the task's latest run.
 */

const POLL_MS = 1000;

/** @param {import("../core/page.js").Page} page @param {Task} task @param {Shown} shown */
function controls(page, { id, attempts = [], one_output: merged }, { attempt, stream, sizes }) {
  const onchange = (/** @type {Event} */ event) =>
    page.setQuery({ attempt: /** @type {HTMLSelectElement} */ (event.target).value });
  return [
    attempts.length > 1 &&
      h(
        "select.small",
        { "aria-label": "Attempt", value: page.query.attempt || attempt < attempts.length ? attempt : "", onchange },
        h("option", { key: "", value: "" }, "Latest attempt"),
        attempts.map((each) => h("option", { key: each.attempt, value: each.attempt }, `Attempt ${each.attempt}`)),
      ),
    !merged &&
      tabs(
        "Streams",
        Object.keys(sizes).map((name) => ({
          label: [name, " ", h("span.size", null, bytes(sizes[name]))],
          href: page.href({ stream: name }),
          current: name === stream,
        })),
      ),
    h(
      "a.button.quiet.small",
      {
        href: downloadUrl(`/tasks/${id}/log`, { attempt, stream }),
        download: `task-${id}-${attempt}-${stream}.log`,
        title: "Download",
        "aria-label": `Download ${stream}`,
      },
      icon("download"),
    ),
  ];
}

/** @param {Shown["log"]} log */
function statusText(log) {
  if (log.detached) return "Newer output is not shown.";
  if (!log.ended) return "Following live output.";
  if (log.start > 0) return `Showing the end of ${bytes(log.size)}.`;
  return "";
}

/** @param {Task} task @param {Shown} shown */
function emptyText(task, { log, stream, sizes }) {
  if (isFunction(task) && sizes.stdout + sizes.stderr === 0)
    return log.ended && task.finished_at ? "This attempt logged nothing." : "Nothing has been logged yet.";
  return log.ended ? `This attempt wrote nothing to ${stream}.` : `No output on ${stream} yet.`;
}

/** @param {Task} task @param {Shown} shown @param {() => void} redraw */
function content(task, shown, redraw) {
  const { log } = shown;
  const run = (/** @type {Promise<void>} */ action) => action.then(redraw, (error) => toast(errorText(error), "bad"));
  if (log.size === 0) return h("p.card-body.muted", null, emptyText(task, shown));
  const status = statusText(log);
  return [
    log.node,
    status &&
      h(
        "div.list-footer",
        null,
        h("span.muted", null, status),
        h(
          "div.actions",
          null,
          log.start > 0 && button("Load earlier", () => run(log.loadEarlier()), { kind: "small" }),
          button("Jump to the end", () => run(log.jumpToEnd()), { kind: "small" }),
        ),
      ),
  ];
}

/**
 * Returns the function that loads the output. Once that has been denied, it resolves to the reason.
 * @param {import("../core/page.js").Page} page @param {() => Task} current @param {LogSearch} search
 */
function outputLoader(page, current, search) {
  /** @type {Shown | null} */
  let shown = null;
  let { query } = page;
  let denial = "";

  const read = async () => {
    const { id, attempts = [] } = current();
    const { fence } = lastAttempt(current()) || {};
    // The run after a snooze or a suspension reuses the attempt's number, and appends to its output.
    if (shown && shown.fence !== fence) shown.final = shown.log.ended = false;
    // A new attempt must not replace the output that the reader has scrolled to or selected.
    const reading = shown && query === page.query && !shown.log.isFollowing() && shown.attempt;
    const attempt = Number(page.query.attempt) || reading || attempts.length;
    query = page.query;
    const sizeOf = (/** @type {string} */ stream) => readTail(id, { attempt, stream, bytes: 0 }, page.signal);
    if (shown && shown.attempt === attempt && shown.stream === (page.query.stream || shown.stream) && shown.final)
      return shown;
    const [out, err] = await Promise.all([sizeOf("stdout"), sizeOf("stderr")]);
    // Unless the reader has chosen, stay with a stream that has output, and prefer stdout, except to a function's log.
    const prefersErrors = out.size === 0 || isFunction(current());
    const stay = shown && shown.attempt === attempt && shown.log.size > 0 && shown.stream;
    const stream = page.query.stream || stay || (prefersErrors && err.size > 0 ? "stderr" : "stdout");
    const log =
      shown && shown.attempt === attempt && shown.stream === stream
        ? shown.log
        : new Log(id, { attempt, stream }, page.signal);
    await log.poll();
    search.setSource(id, attempt, stream);
    shown = {
      attempt,
      stream,
      log,
      sizes: { stdout: out.size, stderr: err.size },
      final: log.ended && out.ended && err.ended,
      fence,
    };
    return shown;
  };
  return async () =>
    denial ||
    read().catch((error) => {
      if (!(error instanceof ApiError && error.status === 403)) throw error;
      denial = error.message;
      return denial;
    });
}

/**
 * Returns the card's element. Dispatch "shown" on it once it is in the document.
 * @param {import("../core/page.js").Page} page @param {() => Task} current A task with an attempt.
 */
export function outputCard(page, current) {
  const root = element("div.stack");
  const search = new LogSearch(page.signal, () => view.redraw());
  /** @param {Shown} data */
  const render = (data) =>
    card(
      "Output",
      { flush: true, actions: [data.log.size > 0 && search.box(), controls(page, current(), data)] },
      search.results() || content(current(), data, () => view.redraw()),
    );
  /** @type {Log | null} */
  let scrolled = null;
  /** @type {{redraw: () => void}} */
  const view = page.live({
    root,
    load: outputLoader(page, current, search),
    idleMs: POLL_MS,
    render: (data) =>
      typeof data === "string" ? card("Output", null, notice("warn", `${capitalize(data)}.`)) : render(data),
    // An element cannot scroll before it is in the document.
    after: (data) => {
      if (typeof data === "string") return;
      const { log } = data;
      if (!log.node.isConnected) scrolled = null;
      if (scrolled === log || !log.node.isConnected) return;
      scrolled = log;
      log.scrollToEnd();
    },
  });
  root.addEventListener("shown", view.redraw, { once: true });
  return root;
}
