// SPDX-License-Identifier: MIT
// The requests that all management calls are made of.
import { randomUUID } from "node:crypto";
import { inspect } from "node:util";
import { checkFields } from "./fields.js";
import type { Wait } from "./index.js";
import { type Call, DtssError, OUTAGE_MS } from "./transport.js";

/** The key of the private method through which a Client sends its requests. */
export const send = Symbol("send");

/** Query parameters. An array repeats its parameter, and undefined omits it. */
export type Query = Record<string, string | number | string[] | undefined>;

/** As in a request's body, half a surrogate pair becomes U+FFFD. */
const escape = (value: string | number) => encodeURIComponent(Buffer.from(`${value}`).toString());

/** Return a name as one segment of a path. Throws a TypeError unless it is a string that is not empty. */
export function segment(what: string, name: string): string {
  if (typeof name !== "string" || !name) throw new TypeError(`${what}: expected a string that is not empty`);
  return escape(name).replaceAll(".", "%2E");
}

/** Return the path of a job. Throws a TypeError unless `id` is a whole number. */
export function jobPath(id: number): string {
  if (!/^\d+$/.test(`${id}`)) throw new TypeError(`id: expected the ID of a job, not ${inspect(id)}`);
  return `/tasks/${id}`;
}

/** Use this with `catch`, to get undefined for an object that does not exist. An unknown path does not show that. */
export function ignoreNotFound(error: unknown): undefined {
  if (error instanceof DtssError && error.code === "NOT_FOUND" && error.reason !== "unknown_path") return undefined;
  throw error;
}

/** Each request is repeated during an outage, for `wait.timeoutMs`. */
export class Api {
  constructor(private readonly call: (path: string, call: Call) => Promise<Buffer>) {}

  get<T>(path: string, query: Query, wait?: Wait): Promise<T> {
    return this.request(path, query, {}, wait);
  }

  /** Send a request that has no further effect if it is repeated. */
  post<T>(path: string, query: Query, body: object, wait?: Wait): Promise<T> {
    return this.request(path, query, { body }, wait);
  }

  /** Send a request under an idempotency key, so that a repetition gets the first response. */
  postOnce<T>(path: string, body: object, wait?: Wait): Promise<T> {
    return this.request(path, {}, { body, headers: { "idempotency-key": randomUUID() } }, wait);
  }

  /** Yield the entries of a paged list, which each response has in this member. A page is read only when it is needed. */
  async *each<T>(path: string, member: string, query: Query, wait?: Wait): AsyncGenerator<T, void, undefined> {
    for (;;) {
      const page = await this.get<Record<string, unknown>>(path, query, wait);
      yield* page[member] as T[];
      const { next, next_owner, cursor } = page as Query;
      if (!next && !cursor) return;
      query = { ...query, after: next, after_owner: next_owner, cursor };
    }
  }

  /** Return all entries of a paged list; see each. */
  async all<T>(path: string, member: string, query: Query, wait?: Wait): Promise<T[]> {
    const entries: T[] = [];
    for await (const entry of this.each<T>(path, member, query, wait)) entries.push(entry);
    return entries;
  }

  /** Send a request, and return the body of the response without parsing it. */
  async bytes(target: string, call: Call, wait: Wait = {}): Promise<Buffer> {
    checkFields("options", wait, ["timeoutMs", "signal"]);
    const { timeoutMs = OUTAGE_MS, signal } = wait;
    return this.call(target, { ...call, signal, deadline: performance.now() + timeoutMs });
  }

  private async request<T>(path: string, query: Query, call: Call, wait?: Wait): Promise<T> {
    const pairs = Object.entries(query).flatMap(([name, value]) => [value ?? []].flat().map((one) => `${name}=${escape(one)}`));
    const target = pairs.length ? `${path}?${pairs.join("&")}` : path;
    return JSON.parse(`${await this.bytes(target, call, wait)}`) as T;
  }
}
