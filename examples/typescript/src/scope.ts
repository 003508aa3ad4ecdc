// SPDX-License-Identifier: MIT
// The job, and the step within it, that has started the running code.
import { AsyncLocalStorage } from "node:async_hooks";
import type { Job } from "./job.js";
import type { Counter } from "./records.js";
import type { Run } from "./run.js";
import type { Transport } from "./transport.js";

export interface Scope {
  readonly lease: string;
  readonly isDurable: boolean;
  /** Return the job's run. It is created at the first call, so a job without steps does not pay for it. */
  readonly run: () => Run;
  /** Return true if no later run of the job will execute the calling code again as a part of its handler. */
  readonly isOver: () => boolean;
  /** In the test mode, this takes the requests of every client. */
  readonly transport?: Pick<Transport, "call" | "open">;
  /** Inside a step: the start of the names of its nested steps, and their counter. */
  readonly step?: { prefix: string; counter: Counter };
}

export const currentScope = new AsyncLocalStorage<Scope | undefined>();
/** The key of the scope in a Job. It is not enumerable, so that a log does not reveal the lease. */
export const scopeOfJob = Symbol("scope");
export type ScopedJob = Job & { readonly [scopeOfJob]?: Scope };

/** Call the function without a scope. A pooled connection would otherwise keep the job that has opened it in memory. */
export const outsideJobs = <T>(action: () => T): T => (currentScope.getStore() ? currentScope.run(undefined, action) : action());

/** Return the scope of the running code if it belongs to the same job as `own`, which is the default. */
export function scopeWithin<Own extends Scope | undefined>(own: Own): Scope | Own {
  const current = currentScope.getStore();
  return current && (!own || current.run === own.run) ? current : own;
}
