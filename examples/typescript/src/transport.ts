// SPDX-License-Identifier: MIT
// HTTP requests that are repeated, on each address in turn, until a scheduler responds.
import { readFileSync } from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import { urlToHttpOptions } from "node:url";

/** How long a request asks the scheduler to wait. */
export const WAIT_MS = 20_000;
/** An address that takes this much longer than a request may wait counts as unavailable. */
const RESPONSE_MS = 10_000;
/** A request may end this long after its deadline. */
const LAST_RESPONSE_MS = 2_000;
const PAUSE_MS_MAX = 1_000;
const RETRIED_STATUSES = [307, 429, 502, 503, 504];
/** JSON.stringify escapes a surrogate only if its partner is missing, as in a string that was cut inside an emoji. */
const LONE_SURROGATE = /(\\\\)|\\ud[89a-f][0-9a-f]{2}/g;

/** `code` and `reason` are the scheduler's, or UNAVAILABLE if it did not respond; see dtss_reasons(7). */
export class DtssError extends Error {
  override name = "DtssError";
  constructor(message: string, readonly code: string, readonly reason = code, readonly status = 0) {
    super(message);
  }
}

export interface Connection {
  /** The addresses of the schedulers, as an array or separated by commas (default: DTSS_URL, or http://127.0.0.1:8080). */
  url?: string | string[];
  /** The bearer token (default: DTSS_TOKEN). */
  token?: string;
  /** The certificates to trust, in PEM format (default: the file DTSS_CA, or those of Node.js). */
  ca?: string | Buffer;
}

export interface Call {
  /** Without a body, the method is GET. Every request must be safe to repeat. */
  body?: object;
  headers?: Record<string, string>;
  /** How long the scheduler may hold the request. */
  waitMs?: number;
  signal?: AbortSignal;
  /** The value of performance.now() after which the request is not repeated. */
  deadline?: number;
  /** Called before a repetition, once every address has failed. */
  onOutage?: (error: DtssError) => void;
}

export function parse<T>(data: Buffer): T {
  return JSON.parse(data.toString()) as T;
}

/** Return the member that carries a value: NAME for JSON, and NAME_base64 for bytes. */
export function encode(name: "args" | "result", value: unknown): object {
  return value instanceof Uint8Array ? { [`${name}_base64`]: Buffer.from(value).toString("base64") } : { [name]: value };
}

export function decode(json: unknown, base64?: string): unknown {
  return base64 === undefined ? json : Buffer.from(base64, "base64");
}

function errorOf(origin: string, status: number, data: Buffer): DtssError {
  try {
    const { error, code, reason } = parse<{ error?: string; code?: string; reason?: string }>(data);
    if (error && code) return new DtssError(error, code, reason, status);
  } catch {
    // A proxy's error page is not JSON.
  }
  return new DtssError(`${origin} returned HTTP ${status}`, "UNAVAILABLE", undefined, status);
}

interface Reply {
  data?: Buffer;
  error?: DtssError;
  leader?: string;
}

export class Transport {
  private readonly origins: string[];
  private readonly targets: http.RequestOptions[];
  private readonly token?: string;
  private current = 0;

  constructor(connection: Connection) {
    const { DTSS_URL, DTSS_TOKEN, DTSS_CA } = process.env;
    const { url = DTSS_URL || "http://127.0.0.1:8080", token = DTSS_TOKEN } = connection;
    const ca = connection.ca ?? (DTSS_CA ? readFileSync(DTSS_CA) : undefined);
    this.token = token?.trim();
    this.origins = (Array.isArray(url) ? url : url.split(",")).map((text) => {
      if (!/^\s*https?:\/\/[^/?#@]+\/?$/.test(text)) throw new TypeError(`url: expected http[s]://HOST:PORT, not "${text}"`);
      return new URL(text).origin;
    });
    if (!this.origins.length) throw new TypeError("url: expected at least one address");
    this.targets = this.origins.map((origin) => {
      const { protocol, hostname, port } = urlToHttpOptions(new URL(origin));
      return { protocol, hostname, port, agent: new (protocol === "https:" ? https : http).Agent({ keepAlive: true, ca }) };
    });
  }

  /** Return the body of a successful response. Throws the scheduler's refusal, or the reason of the signal. */
  async call(path: string, call: Call): Promise<Buffer> {
    const body = call.body && JSON.stringify(call.body).replace(LONE_SURROGATE, (_, backslash?: string) => backslash ?? "\ufffd");
    const count = this.origins.length;
    for (let failures = 1, untrusted = 0; ; failures++) {
      call.signal?.throwIfAborted();
      const index = this.current;
      const { data, error, leader } = await this.send(index, path, body, call);
      if (!error) return data ?? Buffer.alloc(0);
      call.signal?.throwIfAborted();
      untrusted = error.reason === "UNTRUSTED" ? untrusted + 1 : 0;
      if (error.status ? !RETRIED_STATUSES.includes(error.status) : untrusted >= count) throw error;

      // The token must reach only listed addresses, so any other leader is ignored.
      const hint = this.origins.indexOf(leader ?? "");
      if (this.current === index) this.current = hint >= 0 ? hint : (index + 1) % count;
      if (performance.now() >= (call.deadline ?? Infinity)) throw error;
      if (failures <= count) continue;
      call.onOutage?.(error);
      const pauseMs = Math.min(25 * 2 ** (failures - count), PAUSE_MS_MAX / count) * (1 - Math.random() / 2);
      await sleep(pauseMs, undefined, { signal: call.signal }).catch(() => undefined);
    }
  }

  private send(index: number, path: string, body: string | undefined, call: Call): Promise<Reply> {
    const token = this.token, origin = this.origins[index], target = this.targets[index];
    const headers = { "content-type": "application/json", ...call.headers, ...(token && { authorization: `Bearer ${token}` }) };
    const options = { ...target, method: body ? "POST" : "GET", path: `/api/v2${path}`, headers };
    const request = (target.protocol === "https:" ? https : http).request(options);
    const expire = () => request.destroy(new Error("no response in time"));
    const leftMs = Math.max(0, (call.deadline ?? Infinity) - performance.now());
    const timer = setTimeout(expire, Math.min((call.waitMs ?? 0) + RESPONSE_MS, leftMs + LAST_RESPONSE_MS));
    call.signal?.addEventListener("abort", expire);

    return new Promise<Reply>((resolve) => {
      const fail = ({ message, code }: NodeJS.ErrnoException) => {
        const reason = (request.socket as TLSSocket | null)?.authorizationError ? "UNTRUSTED" : undefined;
        resolve({ error: new DtssError(`scheduler at ${origin} is unavailable: ${message || code}`, "UNAVAILABLE", reason) });
      };
      request.on("error", fail).end(body);
      request.on("response", (response) => {
        const chunks: Buffer[] = [], status = response.statusCode ?? 0, leader = response.headers["dtss-leader"]?.toString();
        response.on("data", (chunk: Buffer) => chunks.push(chunk)).on("error", fail).on("end", () => {
          const data = Buffer.concat(chunks);
          resolve(status < 300 ? { data } : { error: errorOf(origin, status, data), leader });
        });
      });
    }).finally(() => {
      clearTimeout(timer);
      call.signal?.removeEventListener("abort", expire);
    });
  }
}
