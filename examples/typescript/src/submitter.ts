// SPDX-License-Identifier: MIT
// A submission from a handler names the handler's attempt, so that the scheduler can refuse it once that attempt is void.
import type { Scope } from "./scope.js";
import { DtssError } from "./transport.js";

/** The headers that describe the origin of a submission. */
export interface Submitter {
  "dtss-lease"?: string;
  "dtss-detach"?: "1";
  "dtss-durable"?: "1";
  "dtss-step"?: string;
}

/** Return the headers of a submission that code in this scope makes. */
export function submitterOf(detach: boolean | undefined, scope?: Scope): Submitter {
  if (detach !== undefined && typeof detach !== "boolean") throw new TypeError("options.detach: expected true or false");
  if (!scope) return {};
  return { "dtss-lease": scope.lease, ...(scope.isDurable && { "dtss-durable": "1" }), ...(detach && { "dtss-detach": "1" }) };
}

/** Return the headers of a request that the scheduler executes once, whichever run of the job repeats it. */
export const inStep = (submitter: Submitter, step: string): Submitter =>
  ({ ...submitter, "dtss-step": encodeURIComponent(step) });

export const isSameSubmitter = (a: Submitter, b: Submitter) =>
  a["dtss-lease"] === b["dtss-lease"] && a["dtss-detach"] === b["dtss-detach"];

/** Return the error of a submission. If the scheduler advises a snooze, add how to request one. */
export function withFix(error: unknown): unknown {
  if (!(error instanceof DtssError) || error.reason !== "submits_itself") return error;
  return new DtssError(`${error.message}; to run the job again, throw new Snooze(ms)`, error.code, error.reason, error.status);
}
