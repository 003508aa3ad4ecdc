// SPDX-License-Identifier: MIT
// The charts of throughput and waiting time. Without Chart.js, only their tables are shown.
import { ApiError, optional, request } from "../core/api.js";
import { cellNames } from "../core/cells.js";
import { element, h } from "../core/dom.js";
import { clock, duration, millis, none, number } from "../core/format.js";
import { library } from "../core/library.js";
import { principal } from "../core/session.js";
import { color, themeEvents } from "../core/theme.js";
import { card, table, tabs } from "../core/widgets.js";

/**
 * @typedef {{time: number, submitted: number, succeeded: number, failed: number, assigned: number, wait_us: number}}
 * Step
 */
/**
 * @typedef {{range: string, scale: typeof SCALES.hour, since: number, steps: Step[], missing: number[],
 *   cellCount: number}} Series
 */

const MEMBERS = /** @type {const} */ (["submitted", "succeeded", "failed", "assigned", "wait_us"]);
const SCALES = {
  start: { period: "10 minutes", stepMs: 10000, count: 60, per: "10 seconds", tickEvery: 12 },
  hour: { period: "hour", stepMs: 60000, count: 60, per: "minute", tickEvery: 10 },
  day: { period: "24 hours", stepMs: 1800000, count: 48, per: "half hour", tickEvery: 8 },
};
const minutes = new Intl.DateTimeFormat("en", { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });

/**
 * Adds the short steps of all cells up to steps that are wide enough for a bar.
 * @param {any[]} responses @param {"hour" | "day"} range @param {number[]} missing @returns {Series}
 */
function resample(responses, range, missing) {
  // A scheduler that has just started would otherwise show an empty hour.
  const isShort = responses.every((response) => response.submitted.length <= SCALES.start.count);
  const scale = range === "hour" && isShort ? SCALES.start : SCALES[range];
  const { stepMs, count } = scale;
  const indexOf = (/** @type {any} */ response, /** @type {number} */ i) =>
    Math.floor((millis(response.start) + i * response.step_ms) / stepMs);
  const first = Math.max(...responses.map((response) => indexOf(response, response.submitted.length - 1))) - count + 1;
  const steps = Array.from({ length: count }, (_, i) => ({
    time: (first + i) * stepMs,
    submitted: 0,
    succeeded: 0,
    failed: 0,
    assigned: 0,
    wait_us: 0,
  }));
  for (const response of responses)
    for (let i = 0; i < response.submitted.length; i++) {
      const step = steps[indexOf(response, i) - first];
      if (step) for (const member of MEMBERS) step[member] += response[member][i];
    }
  const since = Math.max(...responses.map((response) => millis(response.since)));
  return { range, scale, since, steps, missing, cellCount: responses.length + missing.length };
}

/**
 * Resolves to null if the cell is unreachable, or has just been removed.
 * @param {import("../core/page.js").Page} page @param {string} range @param {import("../core/cells.js").Cell} cell
 */
async function loadCell(page, range, cell) {
  if (cell.state === "unreachable") return null;
  const options = { query: { range }, signal: page.signal, headers: { "Dtss-Cell": String(cell.number) } };
  return request("GET", "/stats/series", options, (response) => response.json()).catch((error) => {
    if (error instanceof ApiError && !error.unreachable && error.status !== 401) return null;
    throw error;
  });
}

/** @param {{assigned: number, wait_us: number}} step */
function meanWait({ assigned, wait_us: waited }) {
  return assigned > 0 ? waited / assigned / 1000 : null;
}

/** @param {number} ms */
function waitText(ms) {
  return ms > 0 && ms < 10 ? `${Number(ms.toFixed(2))}ms` : duration(ms);
}

/** @param {Step[]} steps @param {typeof MEMBERS[number]} member */
function sum(steps, member) {
  return steps.reduce((all, step) => all + step[member], 0);
}

/** Stripes set the failures apart for a reader who cannot tell red from green. */
function stripes() {
  const tile = /** @type {HTMLCanvasElement} */ (element("canvas", { width: 4, height: 4 }));
  const context = /** @type {CanvasRenderingContext2D} */ (tile.getContext("2d"));
  context.fillStyle = color("bad");
  context.fillRect(0, 0, 4, 4);
  context.fillStyle = color("bad-soft");
  for (let i = 0; i < 4; i++) context.fillRect(i, 3 - i, 1, 1);
  return context.createPattern(tile, "repeat");
}

/** @param {Series} series @param {(value: number) => string} format */
function options({ scale, steps }, format) {
  const { stepMs, tickEvery } = scale;
  const isTick = (/** @type {number} */ time) =>
    ((time - new Date(time).getTimezoneOffset() * 60000) / stepMs) % tickEvery < 1;
  const ticks = { color: color("muted"), font: { size: 11 } };
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: "index", intersect: false },
    plugins: {
      legend: { display: false },
      tooltip: {
        displayColors: false,
        callbacks: {
          label: (/** @type {any} */ { dataset, raw }) => `${dataset.label}: ${raw === null ? "none" : format(raw)}`,
        },
      },
    },
    scales: {
      x: {
        stacked: true,
        grid: { display: false, borderColor: color("border-strong") },
        ticks: {
          ...ticks,
          autoSkip: false,
          maxRotation: 0,
          callback: (/** @type {number} */ i) => (isTick(steps[i].time) ? minutes.format(steps[i].time) : null),
        },
      },
      y: {
        stacked: true,
        min: 0,
        suggestedMax: 4,
        grid: { color: color("border"), drawBorder: false, drawTicks: false },
        ticks: { ...ticks, padding: 8, maxTicksLimit: 5, precision: 0, callback: format },
      },
    },
  };
}

/**
 * The datasets and the value format of each chart.
 * @param {Series} series
 */
function contents({ scale, since, steps }) {
  const values = (/** @type {(step: Step) => number | null} */ value) =>
    steps.map((step) => (step.time + scale.stepMs > since ? value(step) : null));
  return [
    {
      format: number,
      datasets: [
        {
          type: "line",
          label: "Submitted",
          stack: "submitted",
          data: values((step) => step.submitted),
          borderColor: color("muted"),
          borderWidth: 1,
          borderDash: [4, 3],
          stepped: "middle",
          pointRadius: 0,
        },
        { label: "Succeeded", stack: "finished", data: values((step) => step.succeeded), backgroundColor: color("ok") },
        { label: "Failed", stack: "finished", data: values((step) => step.failed), backgroundColor: stripes() },
      ],
    },
    {
      format: waitText,
      datasets: [
        {
          type: "line",
          label: "Mean wait",
          data: values(meanWait),
          borderColor: color("wait"),
          backgroundColor: color("wait"),
          borderWidth: 1.5,
          pointRadius: 2,
          spanGaps: true,
          clip: 4,
        },
      ],
    },
  ];
}

/** @param {Series} series @param {boolean} drawn */
function tables({ scale, steps }, drawn) {
  const rows = steps.filter((step) => MEMBERS.some((member) => step[member] > 0)).reverse();
  /** @param {string} label @param {[string, (step: Step) => import("../core/dom.js").Child][]} columns */
  const make = (label, columns) => {
    const content =
      rows.length === 0
        ? h("p.card-note", null, `No task was submitted or finished in the last ${scale.period}.`)
        : h(
            "div.series-table",
            { tabindex: 0, role: "group", "aria-label": label },
            table({
              label,
              rows,
              key: (step) => step.time,
              columns: [
                { title: "Time", cell: (step) => clock(step.time) },
                ...columns.map(([title, cell]) => ({ title, cell, class: "num" })),
              ],
            }),
          );
    return drawn ? h("details.series-details", null, h("summary", null, "Show as a table"), content) : content;
  };
  return [
    make("Throughput by time", [
      ["Submitted", (step) => number(step.submitted)],
      ["Succeeded", (step) => number(step.succeeded)],
      ["Failed", (step) => number(step.failed)],
    ]),
    make("Mean wait by time", [
      ["Assigned", (step) => number(step.assigned)],
      ["Mean wait", (step) => (step.assigned > 0 ? waitText(meanWait(step) || 0) : none())],
    ]),
  ];
}

/** @param {Series} series @param {HTMLElement[] | null} frames @param {boolean} loading */
function cards(series, frames, loading) {
  const { scale, steps } = series;
  const [throughput, waiting] = tables(series, frames !== null || loading);
  const mean = meanWait({ assigned: sum(steps, "assigned"), wait_us: sum(steps, "wait_us") });
  const legend = (/** @type {"submitted" | "succeeded" | "failed"} */ member) =>
    h("span", null, frames && h(`span.swatch.${member}`), h("strong", null, number(sum(steps, member))), ` ${member}`);
  const chart = (/** @type {number} */ i) => (frames ? frames[i] : loading && h("div.chart"));
  return h(
    "div.columns.top-aligned",
    null,
    card(
      "Throughput",
      { flush: true, actions: h("span.hint", null, `Tasks per ${scale.per}`) },
      h("div.legend", null, legend("succeeded"), legend("failed"), legend("submitted")),
      chart(0),
      throughput,
    ),
    card(
      "Waiting time",
      { flush: true, actions: h("span.hint", null, "From ready to assigned") },
      h(
        "div.legend",
        null,
        mean === null ? "No task was assigned" : h("span", null, h("strong", null, waitText(mean)), " on average"),
      ),
      chart(1),
      waiting,
    ),
  );
}

/** @param {import("../core/page.js").Page} page @param {Series} series */
function heading(page, { range, scale, since, steps, missing, cellCount }) {
  const recorded =
    cellCount > 1
      ? `Complete since ${clock(since)}, when a cell's scheduler became the leader`
      : `Since ${clock(since)}, when this scheduler became the leader`;
  const period = since > steps[0].time ? recorded : `The last ${scale.period}`;
  const scope = missing.length > 0 ? ` without ${cellNames(missing)}` : cellCount > 1 && " in all cells";
  return h(
    "div.section-header",
    null,
    h("div", null, h("h2", null, "Activity", scope), h("p.hint", null, period)),
    tabs("Period of the charts", [
      { label: "Hour", href: page.href({ range: "" }), current: range === "hour" },
      { label: "Day", href: page.href({ range: "day" }), current: range === "day" },
    ]),
  );
}

/** @param {import("../core/page.js").Page} page @param {() => void} redraw */
export function activity(page, redraw) {
  /** @type {any} Undefined while the library is loading, and null if dtssd was built without it. */
  let Chart;
  /** @type {any[]} */
  let charts = [];
  const frames = ["throughput", "waiting time"].map((name) =>
    element("div.chart", null, h("canvas", { role: "img", "aria-label": `Chart of the ${name}. A table follows.` })),
  );
  // The series cover all queues, so the scheduler does not give them to a principal that may read only some tasks.
  const isLimited = principal.actor || (principal.queues || []).length > 0;
  const allowed = principal.role !== "submitter" && !(principal.role === "reader" && isLimited);
  const destroy = () => {
    charts.forEach((chart) => chart.destroy());
    charts = [];
  };

  if (allowed)
    library("chart.js").then((found) => {
      Chart = found;
      redraw();
    });
  themeEvents.addEventListener("change", redraw, { signal: page.signal });
  page.signal.addEventListener("abort", destroy);
  return {
    /** @param {Promise<import("../core/cells.js").CellMap>} map */
    async load(map) {
      const range = page.query.range === "day" ? "day" : "hour";
      if (!allowed) return null;
      const { cells } = await map;
      const responses = await Promise.all(
        cells.length > 1
          ? cells.map((cell) => loadCell(page, range, cell))
          : [optional(page.get("/stats/series", { range }))],
      );
      const missing = cells.filter((_, i) => !responses[i]).map((cell) => cell.number);
      return responses.some(Boolean) ? resample(responses.filter(Boolean), range, missing) : null;
    },

    /** @param {Series | null} series */
    render: (series) =>
      series &&
      h(
        "section.stack",
        { key: "activity", "aria-label": "Activity" },
        heading(page, series),
        cards(series, Chart ? frames : null, Chart === undefined),
      ),

    /** @param {Series | null} series */
    draw(series) {
      if (!series || !Chart) return;
      const labels = series.steps.map((step) => clock(step.time));
      contents(series).forEach(({ datasets, format }, i) => {
        const config = { data: { labels, datasets }, options: options(series, format) };
        if (charts[i]) Object.assign(charts[i], config).update();
        else charts[i] = new Chart(frames[i].firstChild, { type: "bar", ...config });
      });
    },
  };
}
