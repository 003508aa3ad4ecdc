// SPDX-License-Identifier: MIT
// Reports when the cluster has changed and whether the scheduler is reachable.
//
// A browser opens only six connections to a server, so one visible tab holds a lock, reads the event stream and
// notifies the others. The events only trigger a reload, so a gap in the stream needs no replay.
import { PARTIAL, apiUrl, failures, get, sessionHeaders } from "./api.js";

const RETRY_MS = 2000;
const SILENCE_MS = 25000;

/** Dispatches "change" or "action" when data may have changed, and "connection" when `connected` has changed. */
export const updates = new EventTarget();
export let connected = true;
/** When the connection was lost. */
export let lostAt = 0;
/** Whether this scheduler has become a standby. Reloading the page then leads to the leader. */
export let leaderMoved = false;

const name = `dtss:${location.pathname}`;
const tabs = new BroadcastChannel(name);
/** @type {AbortController | null} */
let following = null;
let enabled = false;

/** @param {number} ms @returns {Promise<void>} */
export function sleep(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Reloads the current view at once, because the reader has changed something. */
export function acted() {
  updates.dispatchEvent(new Event("action"));
}

function changed() {
  updates.dispatchEvent(new Event("change"));
}

function changedEverywhere() {
  tabs.postMessage("change");
  changed();
}

/** @param {boolean} value */
function setConnected(value) {
  connected = value;
  updates.dispatchEvent(new Event("connection"));
}

async function recover() {
  if (!connected) return;
  lostAt = Date.now();
  leaderMoved = false;
  for (;;) {
    setConnected(false);
    await sleep(RETRY_MS);
    const error = await get("/whoami").then(
      () => null,
      (/** @type {import("./api.js").ApiError} */ reason) => reason,
    );
    if (!error || !error.unreachable) break;
    leaderMoved = error.status === 307;
  }
  setConnected(true);
  changed();
}

/**
 * Reads the stream until it ends. EventSource would hide the keep-alives.
 * @param {AbortSignal} signal
 */
async function readStream(signal) {
  const response = await fetch(apiUrl("/events", { coalesce: 1 }), {
    headers: { Accept: "text/event-stream", ...PARTIAL, ...sessionHeaders() },
    cache: "no-store",
    redirect: "manual",
    signal,
  });
  if (!response.ok || !response.body) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let partial = "";
  for (;;) {
    const silence = setTimeout(() => reader.cancel(), SILENCE_MS);
    const { value } = await reader.read().finally(() => clearTimeout(silence));
    if (value === undefined) return;
    const lines = (partial + value).split("\n");
    partial = lines.pop() || "";
    if (lines.some((line) => line.startsWith("data:"))) changedEverywhere();
  }
}

/** @param {AbortSignal} signal */
async function lead(signal) {
  while (!signal.aborted) {
    await readStream(signal).catch(() => null);
    if (signal.aborted) return;
    // This request finds out whether the scheduler is gone or the session has ended.
    await get("/whoami").catch(() => null);
    changedEverywhere();
    await sleep(RETRY_MS);
  }
}

/**
 * Browsers offer locks only on HTTPS and on loopback. Elsewhere, the tab polls.
 * @param {AbortSignal} signal
 */
async function poll(signal) {
  while (!signal.aborted) {
    changed();
    await sleep(RETRY_MS);
  }
}

function followIfVisible() {
  if (following) following.abort();
  following = null;
  if (!enabled || document.hidden) return;
  following = new AbortController();
  const { signal } = following;
  if (navigator.locks) navigator.locks.request(name, { signal }, () => lead(signal)).catch(() => null);
  else poll(signal);
  changed();
}

/**
 * Starts or stops following the cluster.
 * @param {boolean} value
 */
export function follow(value) {
  enabled = value;
  followIfVisible();
}

tabs.onmessage = changed;
failures.addEventListener("unreachable", recover);
document.addEventListener("visibilitychange", followIfVisible);
