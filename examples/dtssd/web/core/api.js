// SPDX-License-Identifier: MIT
// The client of /api/v2. All URLs are relative, so the UI works under any path of a proxy.

const TIMEOUT_MS = 30000;

/** @typedef {Record<string, string | number | null | undefined>} Query */
/**
 * @typedef {{query?: Query, body?: unknown, signal?: AbortSignal, headers?: Record<string, string>,
 *   timeoutMs?: number, json?: string}} Options `json` is a body that is already encoded.
 */

/**
 * Dispatches "unreachable" and "unauthorized" when a request fails for that reason, "missing" with a list of cells,
 * and "warning" with each warning about a request.
 */
export const failures = new EventTarget();

export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no response.
   * @param {{error: string, code?: string, reason?: string, field?: string}} body
   */
  constructor(status, body) {
    super(body.error);
    this.status = status;
    this.code = body.code || "";
    this.reason = body.reason || this.code;
    this.field = body.field || "";
    // A 502, 503 or 504 without a code comes from a proxy. The field "cell" means that another cell has failed.
    this.unreachable =
      status === 0 ||
      (this.code === "NOT_LEADER" && this.field !== "cell") ||
      (status >= 502 && status <= 504 && !this.code);
  }
}

/**
 * Returns "?a=1&b=2" without the empty values, or "".
 * @param {Query} [query]
 */
export function queryString(query = {}) {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== "");
  const text = pairs.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join("&");
  return text && `?${text.replace(/%2C/g, ",")}`;
}

/** @param {string} path @param {Query} [query] */
export function apiUrl(path, query) {
  return `api/v2${path}${queryString(query)}`;
}

// The session cookie works only together with a key. A cookie reaches every port of the host, but this storage does not.
const KEYS = `dtss-session:${location.pathname}`;
/** @type {{key?: string, link_key?: string}} Used if the browser has no storage. */
let ownKeys = {};

/** @returns {typeof ownKeys} */
function sessionKeys() {
  try {
    return JSON.parse(localStorage.getItem(KEYS) || "null") || ownKeys;
  } catch {
    return ownKeys;
  }
}

/** Remembers the keys in a response to signing in. A response without keys removes them. @param {typeof ownKeys} response */
export function keepSession({ key, link_key }) {
  ownKeys = { key, link_key };
  try {
    localStorage.setItem(KEYS, JSON.stringify(ownKeys));
  } catch {
    // The session then lasts as long as this page.
  }
}

/** @returns {Record<string, string>} */
export function sessionHeaders() {
  const { key } = sessionKeys();
  return key ? { "Dtss-Session-Key": key } : {};
}

/** The URL for a link, which cannot send a header. @param {string} path @param {Query} [query] */
export function downloadUrl(path, query) {
  return apiUrl(path, { ...query, link_key: sessionKeys().link_key });
}

/** @param {Response} response */
async function errorOf(response) {
  // A standby redirects to the leader, which is another origin.
  if (response.type === "opaqueredirect")
    return new ApiError(307, { error: "This scheduler is not the leader.", code: "NOT_LEADER" });
  const body = await response.json().catch(() => null);
  return new ApiError(
    response.status,
    body && body.error ? body : { error: `The server returned HTTP ${response.status}.` },
  );
}

/** Accepts a response that lacks the unreachable cells. All GET requests have this header. */
export const PARTIAL = { "Dtss-Partial": "1" };

/** @param {Response} response */
export function missingIn(response) {
  return (response.headers.get("Dtss-Missing-Cells") || "").split(",").filter(Boolean).map(Number);
}

/**
 * Sends a request and reads the response with `read`. Throws an ApiError unless the status is 2xx.
 * @template T
 * @param {string} method @param {string} path @param {Options} options @param {(response: Response) => Promise<T>} read
 * @returns {Promise<T>}
 */
export async function request(method, path, options, read) {
  const { query, body, json = JSON.stringify(body), signal, headers, timeoutMs = TIMEOUT_MS } = options;
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, timeoutMs);
  if (signal) signal.addEventListener("abort", abort);
  if (signal && signal.aborted) abort();
  try {
    const response = await fetch(apiUrl(path, query), {
      method,
      cache: "no-store",
      redirect: "manual",
      headers: {
        ...(method === "GET" && PARTIAL),
        ...(json !== undefined && { "Content-Type": "application/json" }),
        ...sessionHeaders(),
        ...headers,
      },
      body: json,
      signal: controller.signal,
    });
    const missing = missingIn(response);
    if (missing.length > 0) failures.dispatchEvent(new CustomEvent("missing", { detail: missing }));
    if (!response.ok) throw await errorOf(response);
    return await read(response);
  } catch (cause) {
    if (signal && signal.aborted) throw cause;
    const error = cause instanceof ApiError ? cause : new ApiError(0, { error: "The scheduler did not respond." });
    if (error.unreachable) failures.dispatchEvent(new Event("unreachable"));
    if (error.status === 401) failures.dispatchEvent(new Event("unauthorized"));
    throw error;
  } finally {
    clearTimeout(timer);
    if (signal) signal.removeEventListener("abort", abort);
  }
}

/** @param {Response} response @returns {Promise<any>} */
async function readJson(response) {
  const text = await response.text();
  return text ? JSON.parse(text) : null;
}

/** @param {string} path @param {Query} [query] @param {AbortSignal} [signal] */
export function get(path, query, signal) {
  return request("GET", path, { query, signal }, readJson);
}

/** @param {string} path @param {Options} [options] */
export async function post(path, options = {}) {
  const response = await request("POST", path, options, readJson);
  const isPreview = Object(options.body).dry_run; // A dialog repeats such a request while the reader types.
  for (const detail of (!isPreview && response && response.warnings) || [])
    if (detail.subject === "submission") failures.dispatchEvent(new CustomEvent("warning", { detail }));
  return response;
}

/**
 * Resolves to null if the object does not exist or the role may not read it.
 * @template T @param {Promise<T>} response @returns {Promise<T | null>}
 */
export function optional(response) {
  return response.catch((error) => {
    if (error instanceof ApiError && (error.status === 403 || error.status === 404)) return null;
    throw error;
  });
}
