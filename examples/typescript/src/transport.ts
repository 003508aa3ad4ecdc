// SPDX-License-Identifier: MIT
// HTTP requests that are repeated, on each address in turn, until a scheduler responds.
import { readFileSync } from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import { urlToHttpOptions } from "node:url";
import { addressesOf } from "./address.js";
import { olderRelease, tooOld } from "./release.js";
import { outsideJobs } from "./scope.js";
import { stringify } from "./values.js";

/** How long a request is repeated during an outage, by default. */
export const OUTAGE_MS = 60_000;
/** How long a request asks the scheduler to wait. */
export const WAIT_MS = 20_000;
/** An address that takes this much longer than a request may wait counts as unavailable. */
const RESPONSE_MS = 10_000;
/** A request gets a further second for each so many bytes of its body and of the response that has arrived. */
const BYTES_PER_SECOND_MIN = 4096;
/** A longer body gets a connection of its own. On an idle one that a NAT has forgotten, it would wait for over 30 s. */
const POOLED_BYTES_MAX = 30 * BYTES_PER_SECOND_MIN;
/** A request may end this long after its deadline. */
const LAST_RESPONSE_MS = 2_000;
/** The last second of a request's time limit passes in steps; see setLimit. */
const LAST_STEPS = 10;
const STEP_MS = 100;
/** A stream has a keep-alive comment every 10 s, so it has broken after this long without data. */
const STREAM_SILENCE_MS = 30_000;
const PAUSE_MS_MAX = 1_000;
const RETRIED_STATUSES = [307, 429, 502, 503, 504];
/** With these statuses, the body, the URL or the headers are too long, and would be so again. */
const OVERSIZED_STATUSES = [413, 414, 431];
/** With these reasons, a scheduler rejects a request that is either wrong or too new for it. */
const UNKNOWN_REASONS = ["unknown_path", "unknown_parameter", "unknown_field"];
const API_PATH = "/api/v2";

/** `code` and `reason` are the scheduler's, or UNAVAILABLE if it did not respond; see dtss_reasons(7). */
export class DtssError extends Error {
  override name = "DtssError";
  constructor(message: string, readonly code: string, readonly reason = code, readonly status = 0) {
    super(message);
  }
}

export interface Connection {
  /**
   * The addresses of the schedulers, as an array or separated by commas (default: DTSS_URL, or http://127.0.0.1:8080).
   * An address may end with the path under which a reverse proxy serves the scheduler. An explicit undefined is rejected.
   */
  url?: string | string[];
  /** The bearer token (default: DTSS_TOKEN). */
  token?: string;
  /** The certificates to trust, in PEM format (default: the file DTSS_CA, or those of Node.js). */
  ca?: string | Buffer;
  /** @deprecated This has no effect: an integer beyond Number.MAX_SAFE_INTEGER always arrives as a bigint. */
  bigint?: boolean;
}

export interface Call {
  /** Without a body, the method is GET. A string is JSON already. Every request must be safe to repeat. */
  body?: object | string;
  headers?: Record<string, string>;
  /** Replaces the connection's token. */
  token?: string;
  /** How long the scheduler may hold the request. */
  waitMs?: number;
  /** A shorter limit for the response to the first try, which may meet a dead connection. It is at least a second. */
  firstResponseMs?: number;
  signal?: AbortSignal;
  /** The value of performance.now() after which the request is not repeated. */
  deadline?: number;
  /** How many of a proxy's error pages to tolerate, apart from those with RETRIED_STATUSES (default: all). */
  pagesMax?: number;
  /** Throw if the first response has the status 429, because the parts of the request may fit. */
  isDivisible?: boolean;
  /** Transport.open sets this. */
  isStream?: boolean;
  /** Called after each failed try, which may have taken effect. */
  onFailure?: (error: DtssError) => void;
  /** Called before a repetition, once every address has failed. */
  onOutage?: (error: DtssError) => void;
}

/** The members of the scheduler's errors that only the worker reads. */
interface ErrorDetails {
  field?: string;
  will_retry?: boolean;
  /** The transport adds the release of an older scheduler that does not know the request. */
  olderRelease?: number;
}

const details = new WeakMap<Error, ErrorDetails>();
export const detailsOf = (error: unknown): ErrorDetails => details.get(error as Error) ?? {};

/** Return the scheduler's error, or an error with the code UNAVAILABLE or TOO_BIG if the response is a proxy's. */
function errorOf(address: string, status: number, data: Buffer): DtssError {
  try {
    const { error, code, reason, ...rest } = JSON.parse(data.toString()) as Record<string, string | undefined>;
    if (error && typeof code === "string" && reason) {
      const refusal = new DtssError(error, code, reason, status);
      details.set(refusal, rest);
      return refusal;
    }
  } catch {
    // A proxy's error page is usually not JSON.
  }
  if (OVERSIZED_STATUSES.includes(status))
    return new DtssError(`the request is too large: ${address} returned HTTP ${status}`, "TOO_BIG", undefined, status);
  return new DtssError(`${address} returned HTTP ${status}`, "UNAVAILABLE", undefined, status);
}

/** A maintenance page or a sign-in page can have the status 200, and may lack a content type. */
function isWebPage(response: http.IncomingMessage, data: Buffer): boolean {
  return /^text\/html/i.test(response.headers["content-type"] ?? "text/html") && data.toString().trimStart().startsWith("<");
}

/**
 * Like setTimeout, but return the function that cancels it. After a blocked event loop, timers fire before sockets are read.
 * Each step lets the loop turn, so a response that has already arrived is read first.
 */
function setLimit(expire: () => void, ms: number): () => void {
  let steps = LAST_STEPS;
  const step = () => (steps-- > 0 ? void (timer = setTimeout(step, STEP_MS)) : expire());
  let timer = setTimeout(step, Math.max(0, ms - LAST_STEPS * STEP_MS));
  return () => clearTimeout(timer);
}

/** A NAT or a firewall that has forgotten one connection has usually forgotten all, and each would cost another timeout. */
function closeIdleConnections(agent: http.Agent): void {
  for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
}

interface Reply {
  data?: Buffer;
  stream?: Readable;
  error?: DtssError;
  leader?: string;
}

export class Transport {
  private readonly addresses: string[];
  private readonly targets: (http.RequestOptions & { prefix: string; agent: http.Agent; unpooled: http.Agent })[];
  readonly token?: string;
  private current = 0;
  /** Until a scheduler has responded, a proxy's error page more likely means a wrong address than an outage. */
  private hasReachedScheduler = false;

  constructor(connection: Connection) {
    this.addresses = addressesOf(connection);
    const { DTSS_TOKEN, DTSS_CA } = process.env, { token = DTSS_TOKEN } = connection;
    const ca = connection.ca ?? (DTSS_CA ? readFileSync(DTSS_CA) : undefined);
    this.token = token?.trim();
    this.targets = this.addresses.map((address) => {
      const parsed = new URL(address), { protocol, hostname, port } = urlToHttpOptions(parsed);
      const { Agent } = protocol === "https:" ? https : http;
      const agent = new Agent({ keepAlive: true, ca }), unpooled = new Agent({ ca });
      return { protocol, hostname, port, agent, unpooled, prefix: parsed.pathname.replace(/\/$/, "") };
    });
  }

  /** Return the body of a successful response. Throws the scheduler's refusal, or the reason of the signal. */
  async call(path: string, call: Call): Promise<Buffer> {
    return (await this.repeat(path, call)).data ?? Buffer.alloc(0);
  }

  /** Like call, but return a response of server-sent events as soon as it begins. The caller must read it or destroy it. */
  async open(path: string, call: Call): Promise<Readable> {
    return (await this.repeat(path, { ...call, isStream: true })).stream!;
  }

  private async repeat(path: string, call: Call): Promise<Reply> {
    const body = typeof call.body === "object" ? stringify(call.body) : call.body, count = this.addresses.length;
    for (let failures = 1, untrusted = 0, pages = 0; ; failures++) {
      call.signal?.throwIfAborted();
      const index = this.current;
      const responseMs = Math.min(RESPONSE_MS, (failures === 1 && call.firstResponseMs) || Infinity);
      const reply = await this.send(index, API_PATH + path, body, call, responseMs), { error, leader } = reply;
      if (error && OVERSIZED_STATUSES.includes(error.status)) {
        call.onFailure?.(error);
        throw error;
      }
      this.hasReachedScheduler ||= error?.code !== "UNAVAILABLE";
      if (!error) return reply;
      call.signal?.throwIfAborted();
      call.onFailure?.(error);
      if (UNKNOWN_REASONS.includes(error.reason)) throw await this.explain(error, index, call);
      untrusted = error.reason === "UNTRUSTED" ? untrusted + 1 : 0;
      if (untrusted >= count) throw error;
      // After any other failure, the request may have taken effect, so only the same request is safe.
      if (call.isDivisible && error.status === 429 && failures === 1) throw error;
      if (error.status && !RETRIED_STATUSES.includes(error.status)) {
        const isOutagePage = error.code === "UNAVAILABLE" && this.hasReachedScheduler;
        if (!isOutagePage || ++pages > (call.pagesMax ?? Infinity)) throw error;
      }

      // The token must reach only listed addresses, so any other leader is ignored.
      const hint = this.addresses.indexOf(leader ?? "");
      if (this.current === index) this.current = hint >= 0 ? hint : (index + 1) % count;
      if (performance.now() >= (call.deadline ?? Infinity)) throw error;
      if (failures <= count) continue;
      call.onOutage?.(error);
      const pauseMs = Math.min(25 * 2 ** (failures - count), PAUSE_MS_MAX / count) * (1 - Math.random() / 2);
      await sleep(pauseMs, undefined, { signal: call.signal }).catch(() => undefined);
    }
  }

  /** If the scheduler that does not know a request is older than this package, add the fix to its error. */
  private async explain(error: DtssError, index: number, { signal, deadline }: Call): Promise<DtssError> {
    const { data } = await this.send(index, "/healthz", undefined, { signal, deadline }, RESPONSE_MS);
    const release = olderRelease(data);
    if (release === undefined) return error;
    const explained = new DtssError(`${error.message}; ${tooOld(release, "request")}`, error.code, error.reason, error.status);
    details.set(explained, { ...detailsOf(error), olderRelease: release });
    return explained;
  }

  private send(index: number, path: string, body: string | undefined, call: Call, responseMs: number): Promise<Reply> {
    const token = call.token ?? this.token, address = this.addresses[index];
    const { prefix, unpooled, ...target } = this.targets[index];
    const headers = { "content-type": "application/json", ...call.headers, ...(token && { authorization: `Bearer ${token}` }) };
    let creditBytes = Buffer.byteLength(body ?? "");
    const agent = creditBytes > POOLED_BYTES_MAX ? unpooled : target.agent;
    const options = { ...target, agent, method: body ? "POST" : "GET", path: prefix + path, headers };
    const request = outsideJobs(() => (target.protocol === "https:" ? https : http).request(options));
    const expire = () => request.destroy(new Error("no response in time"));
    const leftMs = Math.max(0, (call.deadline ?? Infinity) - performance.now());
    const extendOrExpire = () => {
      // Once another request has moved on to the next address, this one is more likely stuck than slow.
      const mayContinue = this.current === index && performance.now() < (call.deadline ?? Infinity);
      creditBytes -= BYTES_PER_SECOND_MIN;
      if (mayContinue && creditBytes >= 0) {
        cancelLimit = setLimit(extendOrExpire, 1000);
      } else {
        closeIdleConnections(target.agent);
        expire();
      }
    };
    let cancelLimit = setLimit(extendOrExpire, Math.min((call.waitMs ?? 0) + responseMs, leftMs + LAST_RESPONSE_MS));
    call.signal?.addEventListener("abort", expire);

    return new Promise<Reply>((resolve) => {
      const fail = ({ message, code }: NodeJS.ErrnoException) => {
        const reason = (request.socket as TLSSocket | null)?.authorizationError ? "UNTRUSTED" : undefined;
        resolve({ error: new DtssError(`scheduler at ${address} is unavailable: ${message || code}`, "UNAVAILABLE", reason) });
      };
      request.on("error", fail).end(body);
      request.on("response", (response) => {
        const chunks: Buffer[] = [], status = response.statusCode ?? 0, leader = response.headers["dtss-leader"]?.toString();
        if (call.isStream && response.headers["content-type"]?.startsWith("text/event-stream"))
          return resolve({ stream: response.setTimeout(STREAM_SILENCE_MS, () => response.destroy()) });
        response.on("data", (chunk: Buffer) => (creditBytes += chunk.length));
        response.on("data", (chunk: Buffer) => chunks.push(chunk)).on("error", fail).on("end", () => {
          const data = Buffer.concat(chunks), isSuccess = status < 300 && !call.isStream && !isWebPage(response, data);
          resolve(isSuccess ? { data } : { error: errorOf(address, status, data), leader });
        });
      });
    }).finally(() => {
      cancelLimit();
      call.signal?.removeEventListener("abort", expire);
    });
  }
}
