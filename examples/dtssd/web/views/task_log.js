// SPDX-License-Identifier: MIT
// A scrolling window on one output stream. It holds a bounded part of the output, however long the output is.
import { request } from "../core/api.js";
import { element, isSelected, patch } from "../core/dom.js";
import { bytes } from "../core/format.js";
import { Painter, coloursReady } from "./task_ansi.js";

/** @typedef {{data: Uint8Array, offset: number, size: number, ended: boolean, cut?: boolean}} Tail */

const CHUNK_BYTES = 64 * 1024;
const WINDOW_BYTES = 1024 * 1024;
const CHUNK_LINES = 5000;
const BLOCKS_MAX = 2000;
const LINE_BYTES_MAX = 16 * 1024;
const NEWLINE = 10;

const decoder = new TextDecoder();

/**
 * Reads the end of a range of output. The request never waits and never slows the task down.
 * @param {number} id @param {import("../core/api.js").Query} query @param {AbortSignal} signal @returns {Promise<Tail>}
 */
export function readTail(id, query, signal) {
  return request("GET", `/tasks/${id}/tail`, { query, signal }, async (response) => ({
    data: new Uint8Array(await response.arrayBuffer()),
    offset: Number(response.headers.get("Dtss-Offset")),
    size: Number(response.headers.get("Dtss-Size")),
    ended: response.headers.get("Dtss-Ended") === "1",
  }));
}

/** @param {number} byte */
function continuesCharacter(byte) {
  return (byte & 0xc0) === 0x80;
}

/**
 * Drops the partial line, or at least the partial character, at the start.
 * @param {Tail} tail @returns {Tail}
 */
export function fromLineStart(tail) {
  if (tail.offset === 0) return tail;
  let skip = tail.data.subarray(0, Math.min(tail.data.length - 1, LINE_BYTES_MAX)).indexOf(NEWLINE) + 1;
  if (skip === 0) while (skip < 3 && continuesCharacter(tail.data[skip])) skip++;
  return { ...tail, data: tail.data.subarray(skip), offset: tail.offset + skip };
}

/**
 * Keeps the last lines, because the time for layout grows with their number.
 * @param {Tail} tail @returns {Tail}
 */
function limitLines(tail) {
  let start = tail.data.length;
  for (let lines = 0; lines <= CHUNK_LINES && start > 0; lines++) start = tail.data.lastIndexOf(NEWLINE, start - 1);
  return start > 0 ? { ...tail, data: tail.data.subarray(start), offset: tail.offset + start, cut: true } : tail;
}

export class Log {
  /** @param {number} id @param {{attempt: number, stream: string}} source @param {AbortSignal} signal */
  constructor(id, source, signal) {
    this.read = (/** @type {import("../core/api.js").Query} */ range) =>
      readTail(id, { ...source, bytes: CHUNK_BYTES, ...range }, signal).then(limitLines);
    /** The unfinished last line. */
    this.rest = new Uint8Array();
    this.restNode = element("div");
    this.node = element(
      "div.terminal.log",
      { tabindex: 0, role: "region", "aria-label": source.stream },
      this.restNode,
    );
    /**
     * Whole lines, in the order shown.
     * @type {{offset: number, length: number, node: HTMLElement}[]}
     */
    this.blocks = [];
    this.painter = new Painter();
    /** The position after the last byte shown, or -1 before the first response. */
    this.end = -1;
    this.size = 0;
    this.ended = false;
    /** Whether the window has stopped following, because newer output would push out what the reader is looking at. */
    this.detached = false;
  }

  get start() {
    return this.blocks.length > 0 ? this.blocks[0].offset : this.end - this.rest.length;
  }

  isFull() {
    return this.blocks.length > BLOCKS_MAX || this.blocks.reduce((sum, block) => sum + block.length, 0) > WINDOW_BYTES;
  }

  isFollowing() {
    const { scrollHeight, scrollTop, clientHeight } = this.node;
    return scrollHeight - scrollTop - clientHeight < 24 && !isSelected(this.node);
  }

  scrollToEnd() {
    this.node.scrollTop = this.node.scrollHeight;
  }

  /** @param {Tail} tail */
  restart(tail) {
    this.blocks.splice(0).forEach((block) => block.node.remove());
    Object.assign(this, { rest: new Uint8Array(), painter: new Painter(), detached: false });
    this.append(fromLineStart(tail));
  }

  /** @param {Tail} tail */
  append({ data, offset, ended }) {
    const all = new Uint8Array(this.rest.length + data.length);
    all.set(this.rest);
    all.set(data, this.rest.length);
    let length = all.lastIndexOf(NEWLINE) + 1;
    if (all.length - length > LINE_BYTES_MAX) {
      length = all.length - 1;
      while (length > all.length - 4 && continuesCharacter(all[length])) length--;
    }
    if (length > 0) {
      const node = element("div", null, this.painter.paint(decoder.decode(all.subarray(0, length))));
      this.blocks.push({ offset: offset - this.rest.length, length, node });
      this.restNode.before(node);
    }
    this.rest = all.slice(length);
    this.end = offset + data.length;
    this.restNode.textContent = "";
    patch(this.restNode, this.painter.paint(new TextDecoder().decode(this.rest, { stream: !ended }), true));
  }

  /** Fetches new output. */
  async poll() {
    if (this.ended) return;
    const { end } = this;
    const [tail] = await Promise.all([
      this.read(this.detached ? { bytes: 0 } : { after: end < 0 ? null : end }),
      coloursReady,
    ]);
    if (end !== this.end) return;
    const following = end < 0 || this.isFollowing();
    this.size = tail.size;
    if (this.rest.length > 0 && isSelected(this.restNode)) return;
    this.ended = tail.ended;
    if (this.detached || (end >= 0 && tail.data.length === 0)) return;
    if (!following && (tail.offset !== end || this.isFull())) this.detached = true;
    else if (tail.offset !== end) this.restart(tail);
    else this.append(tail);
    if (!following) return;
    while (this.isFull()) this.blocks.splice(0, 1)[0].node.remove();
    this.scrollToEnd();
  }

  /** @returns {Promise<void>} */
  async loadEarlier() {
    const before = this.start;
    const tail = await this.read({ before });
    if (before !== this.start) return;
    // A short response begins just after output that was not stored. The next one crosses that gap.
    const atGap = !tail.cut && tail.offset > 0 && tail.data.length > 0 && tail.data.length < CHUNK_BYTES;
    const { data, offset } = atGap ? tail : fromLineStart(tail);
    const missing = before - offset - data.length;
    const node = element(
      "div",
      null,
      new Painter().paint(decoder.decode(data)),
      missing > 0 && element("div.log-gap", null, `${bytes(missing)} of output not stored (output_max)`),
    );
    this.blocks.unshift({ offset, length: data.length, node });
    this.node.prepend(node);
    while (this.isFull()) {
      this.blocks.splice(-1)[0].node.remove();
      this.restNode.textContent = "";
      this.detached = true;
    }
    // Show the end of the added part, just above what was the first line.
    this.node.scrollTop = node.offsetHeight - this.node.clientHeight / 2;
    if (atGap) await this.loadEarlier();
  }

  async jumpToEnd() {
    if (this.detached) {
      const tail = await this.read({});
      this.restart(tail);
      Object.assign(this, { size: tail.size, ended: tail.ended });
    }
    this.scrollToEnd();
  }
}
