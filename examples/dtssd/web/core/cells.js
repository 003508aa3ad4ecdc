// SPDX-License-Identifier: MIT
// The cell map, and the cells that the current page lacks. See dtss_cells(7).
import { failures, get } from "./api.js";
import { acted, sleep, updates } from "./live.js";
import { readsAll } from "./session.js";

const PROBE_MS = 2000;

/** @typedef {{number: number, url?: string, state: string, problem?: string, unfinished?: number, workers?: number}} Cell */
/** @typedef {{cell?: number, cells: Cell[], queues: {name: string, cells: number[]}[]}} CellMap */

/**
 * The unreachable cells. `updates` dispatches "connection" when they change.
 * @type {number[]}
 */
export let missingCells = [];
/** @type {Set<number>} The cells that responses have lacked since the last probe began. */
const reported = new Set();

/**
 * JavaScript's shift operators have only 32 bits.
 * @param {number} id
 */
export function cellOf(id) {
  return Math.floor(id / 2 ** 40);
}

/**
 * Returns "cell 1" or "cells 1, 2".
 * @param {number[]} numbers
 */
export function cellNames(numbers) {
  return `cell${numbers.length > 1 ? "s" : ""} ${numbers.join(", ")}`;
}

/**
 * The map is empty if there is none, or if the role may not read it.
 * @param {import("./page.js").Page} page @returns {Promise<CellMap>}
 */
export async function loadCells(page) {
  const map = readsAll() && (await page.get("/cells"));
  return map && map.version > 0 ? map : { cells: [], queues: [] };
}

/** @param {Iterable<number>} numbers */
function setMissing(numbers) {
  const sorted = [...new Set(numbers)].sort((a, b) => a - b);
  if (sorted.join() === missingCells.join()) return;
  missingCells = sorted;
  updates.dispatchEvent(new Event("connection"));
}

/** A cell stays in the list until the page has had time to load again with that cell. */
async function probe() {
  while (missingCells.length > 0) {
    reported.clear();
    const responded = await get("/stats").then(Boolean, () => false);
    if (responded && reported.size < missingCells.length) acted();
    await sleep(PROBE_MS);
    if (responded) setMissing(reported);
  }
}

failures.addEventListener("missing", (event) => {
  const numbers = /** @type {CustomEvent<number[]>} */ (event).detail;
  const probing = missingCells.length > 0;
  numbers.forEach((number) => reported.add(number));
  setMissing([...missingCells, ...numbers]);
  if (!probing) probe();
});
