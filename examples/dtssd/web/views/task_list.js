// SPDX-License-Identifier: MIT
// Loads one page of the task list. A search can take many requests, so its matches appear as they are found.
import { ApiError } from "../core/api.js";
import { contains, listAll } from "./parts.js";
import { apiFilters } from "./task_filters.js";

/** @typedef {import("./task_model.js").Task} Task */
/** @typedef {{rows: Task[], after: string | number, began: number, requests: number}} Scan */

const PAGE_SIZE = 50;
const SCHEDULES_SUGGESTED = 3;
/** After a search that took several requests, the next one waits this many times as long as that one took. */
const REST_FACTOR = 10;
/** The prefix of a position among the tasks in backoff, which follow the finished ones. */
const BACKOFF = "backoff:";

/**
 * With several cells, a page starts at a cursor. Otherwise it starts after a task ID.
 * @param {string | number} [position]
 */
function startAt(position) {
  return /^\d+$/.test(String(position)) ? { after: position } : { cursor: position || "start" };
}

export class TaskList {
  /** @param {import("../core/page.js").Page} page */
  constructor(page) {
    this.page = page;
    this.filters = apiFilters(page.query);
    this.after = page.query.after;
    const { fingerprint, since, state = "" } = this.filters;
    /** A group of errors includes its tasks in backoff, but a request with a time range finds only finished tasks. */
    this.withBackoff = Boolean(fingerprint && since) && state.split(",").includes("delayed");
    /** @type {Task[]} */
    this.rows = [];
    /**
     * The cursor of the next page.
     * @type {string | number | null}
     */
    this.next = null;
    /** Whether `rows` is a whole page. */
    this.complete = false;
    /** Why the scheduler rejected the filters. */
    this.problem = "";
    /**
     * The search in progress.
     * @type {Scan | null}
     */
    this.scan = null;
    this.restUntil = 0;
    /**
     * The schedules whose names match a search that found no task.
     * @type {string[] | null}
     */
    this.schedules = null;
  }

  async suggestSchedules() {
    const { search } = this.page.query;
    if (!search || !this.complete || this.rows.length > 0 || this.schedules) return;
    const names = (await listAll(this.page, "schedules")).items.map((schedule) => schedule.name);
    this.schedules = names.filter((name) => contains(name, search)).slice(0, SCHEDULES_SUGGESTED);
  }

  /**
   * Updates the listed tasks without adding or moving any.
   * @param {boolean} keepAll Also those that no longer match.
   */
  async updateRows(keepAll) {
    if (this.rows.length === 0) return;
    const filters = keepAll ? {} : { ...this.filters, since: "", until: "" };
    const ids = this.rows.map((task) => task.id).join();
    const current = new Map();
    let after = null;
    do {
      /** @type {{tasks: Task[], next: number | null}} */
      const part = await this.page.get("/tasks", { ...filters, ids, after });
      part.tasks.forEach((task) => current.set(task.id, task));
      after = part.next;
    } while (after);
    this.rows = this.rows.map((task) => current.get(task.id)).filter(Boolean);
  }

  /**
   * Reads the tasks at a position, and returns them with the next position.
   * @param {string | number | undefined} position @param {number} limit
   * @returns {Promise<{tasks: Task[], next: string | number | null}>}
   */
  async read(position, limit) {
    const inBackoff = this.withBackoff && String(position).startsWith(BACKOFF);
    const part = await this.page.get("/tasks", {
      ...this.filters,
      ...(inBackoff && { state: "delayed", since: "" }),
      order: "newest",
      limit,
      ...startAt(inBackoff ? String(position).slice(BACKOFF.length) : position),
    });
    const next = part.cursor || part.next;
    if (inBackoff) return { tasks: part.tasks, next: next && BACKOFF + next };
    return { tasks: part.tasks, next: next || (this.withBackoff ? BACKOFF : null) };
  }

  /**
   * Sends one request. Resolves to true if the next one should follow at once.
   * @param {() => boolean} pinned Whether the reader is working with the rows, which must then stay in place.
   */
  async load(pinned) {
    if (this.complete && (pinned() || performance.now() < this.restUntil))
      return this.updateRows(pinned()).then(() => false);
    /** @type {Scan} */
    const scan = this.scan || { rows: [], after: this.after, began: performance.now(), requests: 0 };
    this.scan = null;
    let part;
    try {
      part = await this.read(scan.after, PAGE_SIZE - scan.rows.length);
    } catch (error) {
      if (!(error instanceof ApiError) || ![400, 403, 404].includes(error.status)) throw error;
      this.problem = error.message;
      return false;
    }
    const rows = scan.rows.concat(part.tasks);
    const { next } = part;
    const done = !next || rows.length >= PAGE_SIZE;
    if (!this.complete || (done && !pinned()))
      Object.assign(this, { rows, next: done ? next : null, complete: done, problem: "" });
    if (!done) this.scan = { ...scan, rows, after: next, requests: scan.requests + 1 };
    else if (scan.requests > 0) this.restUntil = performance.now() + (performance.now() - scan.began) * REST_FACTOR;
    return !done;
  }
}
