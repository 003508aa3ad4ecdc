// SPDX-License-Identifier: MIT
// The interface between the router and a view.
import { ApiError, get, queryString } from "./api.js";
import { patch } from "./dom.js";
import { sleep, updates } from "./live.js";
import { errorState, loading, notice } from "./widgets.js";

const ROUND_MS = 1000;
const IDLE_MS = 10000;

/** @param {unknown} failure Why the last update failed, or null. */
function staleNotice(failure) {
  const inBanner = failure instanceof ApiError && failure.unreachable;
  return failure instanceof Error && !inBanner && notice("bad", `Could not update this page: ${failure.message}`);
}

export class Page {
  /** @param {HTMLElement} root @param {string} path @param {string[]} params @param {Record<string, string>} query */
  constructor(root, path, params, query) {
    this.root = root;
    this.path = path;
    /** The decoded variable parts of the path. */
    this.params = params;
    this.query = query;
    this.controller = new AbortController();
    /** Aborted when the reader leaves the page. */
    this.signal = this.controller.signal;
    /** Dispatches "query" when the query has changed. */
    this.events = new EventTarget();
  }

  /**
   * A part of the page that can be closed earlier, with its own controller. It shares the query.
   * @returns {Page}
   */
  part() {
    const controller = new AbortController();
    this.signal.addEventListener("abort", () => controller.abort(), { signal: controller.signal });
    return Object.assign(Object.create(this), { controller, signal: controller.signal });
  }

  /** @param {string} title */
  setTitle(title) {
    if (!this.signal.aborted) document.title = `${title} · dtss`;
  }

  /**
   * A GET request that is cancelled with the page.
   * @param {string} path @param {import("./api.js").Query} [query]
   */
  get(path, query) {
    return get(path, query, this.signal);
  }

  /**
   * The link to this page with some parameters changed. Empty ones are removed.
   * @param {import("./api.js").Query} changes
   */
  href(changes) {
    return `#${this.path}${queryString({ ...this.query, ...changes })}`;
  }

  /**
   * Changes the query without adding to the history.
   * @param {import("./api.js").Query} changes
   */
  setQuery(changes) {
    history.replaceState(null, "", this.href(changes));
    window.dispatchEvent(new Event("hashchange"));
  }

  /**
   * Loads and renders now, after changes in the cluster or in the query, and at least every `idleMs`.
   * A hidden tab loads nothing after the first time. `refresh` loads at once; `redraw` renders the last data again.
   * @template T
   * @param {{load: () => Promise<T>, render: (data: T) => import("./dom.js").Child, after?: (data: T) => void,
   *   root?: Element, roundMs?: number, idleMs?: number}} view
   */
  live({ load, render, after, root = this.root, roundMs = ROUND_MS, idleMs = IDLE_MS }) {
    const { signal } = this;
    /** @type {{data: T} | null} */
    let loaded = null;
    /** @type {unknown} */
    let failure = null;
    let stale = false;
    let urgent = true;
    let wake = () => {};

    const refresh = () => {
      urgent = true;
      wake();
    };
    const redraw = () => {
      if (signal.aborted) return;
      if (!loaded || (failure instanceof ApiError && failure.status === 404)) {
        patch(root, failure ? errorState(failure, refresh) : loading());
        return;
      }
      patch(root, staleNotice(failure), render(loaded.data));
      if (after) after(loaded.data);
    };
    /** @param {number} ms @param {() => boolean} done */
    const wait = (ms, done) =>
      done() ||
      Promise.race([
        sleep(ms),
        new Promise((resolve) => {
          wake = () => done() && resolve(null);
        }),
      ]);

    const run = async () => {
      while (!signal.aborted) {
        if (urgent || !document.hidden) {
          const { query } = this;
          stale = urgent = false;
          const result = await load().then(
            (data) => ({ data, error: null }),
            (error) => ({ data: null, error }),
          );
          if (query !== this.query) continue;
          failure = result.error;
          if (!failure) loaded = { data: /** @type {T} */ (result.data) };
          redraw();
        }
        await wait(roundMs, () => urgent);
        await wait(idleMs - roundMs, () => urgent || stale);
      }
    };
    updates.addEventListener(
      "change",
      () => {
        stale = true;
        wake();
      },
      { signal },
    );
    updates.addEventListener("action", refresh, { signal });
    this.events.addEventListener("query", refresh, { signal });
    redraw();
    run();
    return { refresh, redraw };
  }
}
