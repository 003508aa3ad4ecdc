// SPDX-License-Identifier: MIT
// Searches the stored output of an attempt, including the part that the log window does not hold.
import { h } from "../core/dom.js";
import { bytes, plural } from "../core/format.js";
import { errorText } from "../core/widgets.js";
import { searchBox } from "./parts.js";
import { plainLine } from "./task_ansi.js";
import { fromLineStart, readTail } from "./task_log.js";

/** @typedef {{line: string, at: number, before: string[], after: string[]}} Match */

const CHUNK_BYTES = 1024 * 1024;
const CHUNKS_MAX = 64;
const MATCHES_MAX = 500;
const CONTEXT_LINES = 3;
/** Of a long line, this many characters are shown on each side of the match. */
const CONTEXT_CHARACTERS = 300;
const TYPING_MS = 250;

/** @param {Uint8Array} data @param {RegExp} pattern @param {number} limit @returns {Match[]} The last matches. */
function matchesIn(data, pattern, limit) {
  const lines = new TextDecoder().decode(data).split("\n").map(plainLine);
  const context = (/** @type {number} */ from, /** @type {number} */ to) =>
    lines.slice(Math.max(0, from), to).map((line) => line.slice(0, 2 * CONTEXT_CHARACTERS));
  return lines
    .flatMap((line, i) => (pattern.test(line) ? [i] : []))
    .slice(-limit)
    .map((i) => ({
      line: lines[i],
      at: lines[i].search(pattern),
      before: context(i - CONTEXT_LINES, i),
      after: context(i + 1, i + 1 + CONTEXT_LINES),
    }));
}

/** @param {Match} match @param {number} length */
function matchItem({ line, at, before, after }, length) {
  const [start, end] = [Math.max(0, at - CONTEXT_CHARACTERS), at + length + CONTEXT_CHARACTERS];
  const marked = [
    start > 0 && "…",
    line.slice(start, at),
    h("mark", null, line.slice(at, at + length)),
    line.slice(at + length, end),
    end < line.length && "…",
  ];
  return h(
    "details",
    null,
    h("summary", null, marked),
    h(
      "div",
      null,
      before.map((other) => `${other}\n`),
      marked,
      after.map((other) => `\n${other}`),
    ),
  );
}

export class LogSearch {
  /** @param {AbortSignal} signal @param {() => void} redraw */
  constructor(signal, redraw) {
    this.redraw = redraw;
    this.text = "";
    this.source = { id: 0, attempt: 0, stream: "" };
    /** @type {Match[]} */
    this.matches = [];
    this.status = "";
    this.timer = 0;
    this.running = new AbortController();
    signal.addEventListener("abort", () => this.start(""));
  }

  /** @param {number} id @param {number} attempt @param {string} stream */
  setSource(id, attempt, stream) {
    if (attempt === this.source.attempt && stream === this.source.stream) return;
    this.source = { id, attempt, stream };
    if (this.text) this.start(this.text);
  }

  /** @param {string} text */
  start(text) {
    clearTimeout(this.timer);
    this.running.abort();
    this.running = new AbortController();
    const { signal } = this.running;
    Object.assign(this, { text, matches: [], status: "Searching…" });
    const finish = (/** @type {string} */ status) => {
      if (signal.aborted) return;
      this.status = status;
      this.redraw();
    };
    if (text) this.timer = window.setTimeout(() => this.scan(signal).catch(errorText).then(finish), TYPING_MS);
    this.redraw();
  }

  /**
   * Reads the output from its end. Resolves to a sentence about the result.
   * @param {AbortSignal} signal
   */
  async scan(signal) {
    const { id, ...source } = this.source;
    const pattern = new RegExp(this.text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"), "i");
    let before = null;
    let searched = 0;
    for (let count = 0; count < CHUNKS_MAX && before !== 0 && this.matches.length <= MATCHES_MAX; count++) {
      /** @type {import("./task_log.js").Tail} */
      const tail = await readTail(id, { ...source, bytes: CHUNK_BYTES, before }, signal);
      // A short response starts at the beginning, or just after output that was not stored.
      const { data, offset } = tail.data.length < CHUNK_BYTES ? tail : fromLineStart(tail);
      this.matches.unshift(...matchesIn(data, pattern, MATCHES_MAX + 1));
      searched += data.length;
      before = data.length > 0 ? offset : 0;
    }
    const cut = this.matches.splice(0, this.matches.length - MATCHES_MAX).length > 0;
    const lines = plural(this.matches.length, "matching line");
    return cut ? `Showing the last ${lines}.` : `${lines} in ${before === 0 ? "" : "the last "}${bytes(searched)}.`;
  }

  box() {
    const onkeydown = (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && this.start(this.text);
    return searchBox("Search the output", this.text, (text) => this.start(text), { onkeydown, placeholder: "Search" });
  }

  /** The matching lines, which replace the log while there is a search. Each opens to show the lines around it. */
  results() {
    const items = this.status === "Searching…" ? [] : this.matches.map((match) => matchItem(match, this.text.length));
    return (
      this.text && [
        items.length > 0 && h("div.terminal.log.matches", { role: "region", "aria-label": "Matching lines" }, items),
        h("div.list-footer", { key: "search" }, h("span.muted", { role: "status" }, this.status)),
      ]
    );
  }
}
