// SPDX-License-Identifier: MIT
// A submission from a handler names the handler's attempt, so that the scheduler can refuse it once that attempt is void.
import { AsyncLocalStorage } from "node:async_hooks";
import type { Job } from "./job.js";
import { DtssError } from "./transport.js";

/** The lease of the handler that has started the running code. */
export const currentLease = new AsyncLocalStorage<string>();
/** The key of the lease in a Job. It is not enumerable, so that a log does not reveal the lease. */
export const leaseOfJob = Symbol("lease");
export type LeasedJob = Job & { readonly [leaseOfJob]?: string };

/** The headers that describe the origin of a submission. */
export interface Submitter {
  "dtss-lease"?: string;
  "dtss-detach"?: "1";
}

/** Return the headers of a submission that the caller makes now, by default for the current handler. */
export function submitterOf(detach: boolean | undefined, lease = currentLease.getStore()): Submitter {
  if (detach !== undefined && typeof detach !== "boolean") throw new TypeError("options.detach: expected true or false");
  if (lease === undefined) return {};
  return detach ? { "dtss-lease": lease, "dtss-detach": "1" } : { "dtss-lease": lease };
}

export const isSameSubmitter = (a: Submitter, b: Submitter) =>
  a["dtss-lease"] === b["dtss-lease"] && a["dtss-detach"] === b["dtss-detach"];

/** Return the error of a submission. If the scheduler advises a snooze, add how to request one. */
export function withFix(error: unknown): unknown {
  if (!(error instanceof DtssError) || error.reason !== "submits_itself") return error;
  return new DtssError(`${error.message}; to run the job again, throw new Snooze(ms)`, error.code, error.reason, error.status);
}
