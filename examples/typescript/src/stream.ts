// SPDX-License-Identifier: MIT
// Reading the values that a job emits, and its log.
import { type Readable, addAbortSignal } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { type Api, jobPath } from "./api.js";
import { checkFields } from "./fields.js";
import type { Wait } from "./index.js";
import { type Call, OUTAGE_MS } from "./transport.js";
import { parse } from "./values.js";

/** After a response without any event, the reader waits this long before it connects again. */
const RECONNECT_MS = 250;

/**
 * "value": the job has emitted `value`. "restart": the attempt that emitted the earlier values has failed, and a new one starts
 * over, so discard them. Pass `cursor` to `stream` to continue after this event.
 */
export type StreamEvent<T = unknown> =
  { kind: "value"; value: T; cursor: string } | { kind: "restart"; value?: undefined; cursor: string };

export interface StreamOptions {
  /** The cursor of the last event that you have processed (default: start with the first value). */
  cursor?: string;
  /** How long each outage may last (default: 60,000). To limit the whole iteration, use `signal`. */
  timeoutMs?: number;
  signal?: AbortSignal;
}

export interface LogOptions extends Wait {
  /** Return only this stream. `job.log` writes to "stderr". */
  stream?: "stdout" | "stderr";
}

/** The fields of one server-sent event. */
type Message = Partial<Record<"id" | "event" | "data", string>>;

function messageIn(block: string): Message {
  const fields = block.split("\n").map((line) => [line.slice(0, line.indexOf(":")), line.slice(line.indexOf(":") + 1).trim()]);
  return Object.fromEntries(fields) as Message;
}

/** Yield the complete messages of a response, until it ends or breaks. */
async function* messagesOf(response: Readable): AsyncGenerator<Message, void, undefined> {
  let rest = "";
  try {
    for await (const chunk of response.setEncoding("utf8") as AsyncIterable<string>) {
      const blocks = (rest + chunk).split("\n\n");
      rest = blocks.pop()!;
      yield* blocks.map(messageIn);
    }
  } catch {
    // The next request continues after the last complete message, or gets the reason.
  }
}

/** Implement JobHandle.stream. `open` is like Transport.open. */
export async function* stream<T>(
  open: (path: string, call: Call) => Promise<Readable>, job: number, options: StreamOptions,
): AsyncGenerator<StreamEvent<T>, void, undefined> {
  checkFields("options", options, ["cursor", "timeoutMs", "signal"]);
  const { timeoutMs = OUTAGE_MS, signal } = options;
  for (let { cursor = "0:0" } = options; ;) {
    const path = `${jobPath(job)}/values?cursor=${encodeURIComponent(cursor)}`, start = cursor;
    const response = await open(path, { signal, deadline: performance.now() + timeoutMs });
    for await (const { event, id, data } of messagesOf(signal ? addAbortSignal(signal, response) : response)) {
      signal?.throwIfAborted();
      if (event === "end") return;
      cursor = id ?? cursor;
      if (event === "value") yield { kind: "value", value: parse<T>(data!), cursor };
      if (event === "restart") yield { kind: "restart", cursor };
    }
    signal?.throwIfAborted();
    if (cursor === start) await sleep(RECONNECT_MS);
  }
}

/** Implement JobHandle.logs. */
export async function logs(api: Api, job: number, options: LogOptions): Promise<string> {
  checkFields("options", options, ["stream", "timeoutMs", "signal"]);
  const { stream: only, ...wait } = options;
  const read = (name: string) => api.bytes(`${jobPath(job)}/log?stream=${encodeURIComponent(name)}`, {}, wait);
  return (await Promise.all((only === undefined ? ["stdout", "stderr"] : [only]).map(read))).join("");
}
