// SPDX-License-Identifier: MIT
// job.sleep and job.receive.
import { checkFields } from "./fields.js";
import { Fatal, TimeoutError } from "./job.js";
import { type StepRecord, type WaitRequest, checkName, namePart, valueIn } from "./records.js";
import type { Scope } from "./scope.js";

/** The scheduler's limit, which is a hundred years. */
const WAIT_MS_MAX = 3_153_600_000_000;

/** Return the duration of a wait as the scheduler takes it. A time in the past is no error. */
export function waitMs(what: string, ms: number): number {
  if (typeof ms !== "number" || !(ms <= WAIT_MS_MAX))
    throw new RangeError(`${what}: expected milliseconds, up to a hundred years, not ${ms}`);
  return Math.max(0, Math.ceil(ms));
}

async function wait(scope: Scope, call: string, prefix: string, request: Omit<WaitRequest, "step">): Promise<StepRecord> {
  const run = scope.run();
  if (!scope.isDurable)
    throw run.abort(new Fatal(`job.${call} needs a durable handler; declare it as { durable: true, handler }`));
  if (scope.step) throw run.abort(new Fatal(`job.${call} cannot be called inside a step; call it before or after the step`));
  const step = `${prefix}#${run.counter.next(prefix)}`;
  await run.enter();
  return run.replay(step) ?? run.wait({ step, ...request });
}

/** Implement Job.sleep. */
export async function sleep(scope: Scope, duration: number | Date, options: { name?: string } = {}): Promise<void> {
  checkFields("options", options, ["name"]);
  const { name } = options, ms = waitMs("sleep", duration instanceof Date ? duration.getTime() - Date.now() : duration);
  if (name !== undefined) checkName("the name of a sleep", name);
  await wait(scope, "sleep", name === undefined ? "#sleep" : `#sleep/${namePart(name)}`, { timeout_ms: ms });
}

/** Implement Job.receive. */
export async function receive(scope: Scope, name: string, options: { timeout?: number } = {}): Promise<unknown> {
  checkName("the name of a message", name);
  checkFields("options", options, ["timeout"]);
  const timeout = options.timeout === undefined || options.timeout === Infinity ? undefined : waitMs("timeout", options.timeout);
  const record = await wait(scope, "receive", `#receive/${namePart(name)}`, { message_name: name, timeout_ms: timeout });
  if (record.verdict === "timed_out") throw new TimeoutError(`no message "${name}" has arrived in time`);
  return valueIn(record);
}
