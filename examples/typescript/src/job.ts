// SPDX-License-Identifier: MIT
// The job that a handler receives, and the errors that it may throw or catch.
import type { Received } from "./values.js";

/** Throw this to fail a job without further attempts. */
export class Fatal extends Error {
  override name = "Fatal";
}

/** Throw this to fail the attempt, and to choose the delay before the next one. */
export class RetryAfter extends Error {
  override name = "RetryAfter";
  constructor(readonly ms: number, message?: string, options?: { cause?: unknown }) {
    super(message, options);
  }
}

/** Throw this to run the job again after a delay of up to a year. It uses no retry. */
export class Snooze extends Error {
  override name = "Snooze";
  constructor(readonly ms: number) {
    super(`snoozed for ${ms} ms`);
  }
}

/** The reason of a job's signal. */
export class Stopped extends Error {
  override name = "Stopped";
  constructor(readonly reason: "cancel" | "timeout" | "lost" | "shutdown") {
    super(`the job was stopped: ${reason}`);
  }
}

/** The job has finished, but did not succeed. */
export class JobFailed extends Error {
  override name = "JobFailed";
  constructor(readonly id: number, readonly state: string, readonly reason: string, detail: string) {
    super(`job ${id} ${state}: ${detail}`);
  }
}

/**
 * A step has failed for good. The first run and every replay get the same `step`, `errorType` and `detail`, which is the original
 * message. Only the first run has the original error as the `cause`, so do not base a decision on that.
 */
export class StepFailed extends Error {
  override name = "StepFailed";
  constructor(readonly step: string, readonly errorType: string, readonly detail: string, cause?: unknown) {
    super(`step "${step}" failed: ${errorType}: ${detail}`, cause === undefined ? undefined : { cause });
  }
}

/** No message has arrived within the timeout of Job.receive. */
export class TimeoutError extends Error {
  override name = "TimeoutError";
}

/** The end of a run that has only pending waits left. A handler never sees it. */
export class Suspended extends Error {
  override name = "Suspended";
}

export interface StepOptions {
  /** How often the function is called again after it has thrown (default: 0). */
  retries?: number;
  /** The milliseconds before the first retry (default: 1,000). The delay doubles with each retry, up to five minutes. */
  backoff?: number;
}

/** Fractions of a total below 100 become a percentage, and others are rounded down. The message is cut to 255 bytes. */
export interface Progress {
  done?: number;
  total?: number;
  message?: string;
}

export interface Job {
  readonly id: number;
  /** The first attempt has the number 1. */
  readonly attempt: number;
  /** The fencing token, which is higher for each later attempt. */
  readonly fence?: number;
  /** The bearer token that acts for the job's owner until the attempt ends; see Client.forJob. It is not enumerable. */
  readonly token?: string;
  readonly queue: string;
  readonly traceparent?: string;
  /** The results of the jobs in `after`, in that order. Reading a result that JSON has changed throws a Fatal. */
  readonly dependencies: { id: number; result: unknown }[];
  /**
   * Aborted, with a Stopped as its reason, when the handler should stop. A handler that has read this property and returns
   * after the abort does not succeed, because it may have returned early.
   */
  readonly signal: AbortSignal;
  /** Set this to report progress, as often as you like. A change is sent within about half a second. */
  progress?: Progress;
  /** Add a line to the job's log, formatted as by console.log. It prints nothing, never waits and never throws. */
  log(...args: unknown[]): void;
  /**
   * Add a JSON value of at most 64 KiB to the job's stream; see JobHandle.stream. It does not wait. Throws if JSON would lose
   * data of the value, if the attempt's values exceed 16 MiB, or if the scheduler has refused earlier ones.
   */
  emit(value: unknown): void;
  /**
   * Call the function and record its value, of at most 2 MiB. A later run of the job gets that value without a call. A name may
   * repeat, as in a loop. In a durable job, or with `retries`, the function's final error is thrown as a StepFailed.
   */
  step<T>(name: string, body: () => T, options?: StepOptions): Promise<Received<Awaited<T>>>;
  /** In a durable job, wait for so many milliseconds or until that time. A name identifies the sleep if the code changes. */
  sleep(duration: number | Date, options?: { name?: string }): Promise<void>;
  /** In a durable job, return the oldest unread message of this name. Throws a TimeoutError after `timeout` milliseconds. */
  receive<T = unknown>(name: string, options?: { timeout?: number }): Promise<T>;
}
