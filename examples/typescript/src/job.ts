// SPDX-License-Identifier: MIT
// The job that a handler receives, and the errors that it may throw.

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

/** Throw this to run the job again after a delay of up to a year. It uses no retry, but one of the job's 1,000 attempts. */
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
}
