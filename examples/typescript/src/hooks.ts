// SPDX-License-Identifier: MIT
// The hooks with which an application observes a worker's jobs.
import type { Job } from "./job.js";

export interface JobStart {
  readonly job: Job;
  /** The name of the job's handler. */
  readonly handler: string;
  readonly args: unknown;
}

export interface JobSuccess extends JobStart {
  readonly result: unknown;
  /** How long the handler has run. */
  readonly durationMs: number;
}

export interface JobSuspension extends JobStart {
  readonly durationMs: number;
}

export interface JobFailure extends JobStart {
  /**
   * The value that the handler has thrown, which may be a Snooze. Otherwise it is a Stopped if the scheduler has ended the
   * attempt, or the error that kept the result from being recorded.
   */
  readonly error: unknown;
  /** Whether the job runs again. It is undefined if the scheduler has not responded. */
  readonly willRetry: boolean | undefined;
  readonly durationMs: number;
}

/**
 * Each onStart is followed by one onSuccess, onSuspend or onFailure. A hook holds no slot, but a shutdown waits for its promise.
 * Its errors go to onError.
 */
export interface Hooks {
  /** Called before the handler. */
  onStart?: (event: JobStart) => unknown;
  /** Called when the scheduler has recorded the success. */
  onSuccess?: (event: JobSuccess) => unknown;
  /** Called when the scheduler has recorded that a durable job waits. */
  onSuspend?: (event: JobSuspension) => unknown;
  /** Called when an attempt has ended in any other way, after the scheduler has responded. */
  onFailure?: (event: JobFailure) => unknown;
}
