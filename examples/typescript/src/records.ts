// SPDX-License-Identifier: MIT
// Step records as the lease API has them, and their names; see dtss_durable(7).
import { createHash } from "node:crypto";
import { types } from "node:util";
import { checkLossless } from "./lossless.js";
import { decode, parse, stringify } from "./values.js";

/** A longer part of a name is shortened, so that the whole name stays within the scheduler's 255 bytes. */
const PART_BYTES_MAX = 200;
const KEPT_CHARACTERS = 40;
/** The handler itself sees the outcomes of its steps and of these records. The others are internal to one of them. */
const OUTCOME_NAME = /^(?:[^#]|#(?:sleep|receive|jobs|submit|send)[/#])/;

export type Verdict = "message" | "jobs_ended" | "timed_out" | "suspend";

export interface StepRecord {
  name: string;
  kind: "value" | "error" | "wait" | "child" | "failed_try" | "send";
  verdict?: Verdict;
  value?: unknown;
  value_base64?: string;
  error?: string;
  error_type?: string;
  message_name?: string;
  jobs?: number[];
}

export interface WaitRequest {
  step: string;
  message_name?: string;
  jobs?: number[];
  timeout_ms?: number;
  /** Record nothing, so that a message stays unread. */
  peek?: boolean;
}

/** The response to a wait. With `peek`, it says when the wait was over; the message's number breaks a tie. */
export interface WaitResponse extends StepRecord {
  over_us?: number;
  message_number?: number;
}

export const isOutcome = (record: StepRecord) => OUTCOME_NAME.test(record.name);
export const valueIn = (record: StepRecord) => decode(record.value, record.value_base64);

/** Return the members of a record that hold a value which has already been decoded. */
export function holding(value: unknown): Pick<StepRecord, "value" | "value_base64"> {
  return types.isUint8Array(value) ? { value_base64: Buffer.from(value).toString("base64") } : { value };
}

/** Return the member of a send that holds a copy of the value. Throws a TypeError if JSON would lose data of it. */
export function messageValue(value: unknown = null): { value: unknown } {
  checkLossless("value", value);
  return parse(stringify({ value }));
}

/** Return 16 hexadecimal digits that are the same for this value in every process. */
export function digest(value: object): string {
  return createHash("sha256").update(stringify(value)).digest("hex").slice(0, 16);
}

/** Return the text, or a shorter one that stands for it, as a part of a record's name. */
export function namePart(text: string, bytesMax = PART_BYTES_MAX): string {
  if (Buffer.byteLength(text) <= bytesMax) return text;
  return `${[...text].slice(0, KEPT_CHARACTERS).join("")}~${digest([text])}`;
}

/** Throw a TypeError unless the scheduler can store this name unchanged. */
export function checkName(what: string, name: string): void {
  if (typeof name !== "string" || !name || /[\0\p{Surrogate}]/u.test(name))
    throw new TypeError(`${what}: expected a string that is not empty, without NUL or half a surrogate pair`);
}

/** Numbers the uses of each name, from 1. */
export class Counter {
  private readonly counts = new Map<string, number>();

  next(name: string): number {
    const count = (this.counts.get(name) ?? 0) + 1;
    this.counts.set(name, count);
    return count;
  }
}
