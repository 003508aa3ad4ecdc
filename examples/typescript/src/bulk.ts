// SPDX-License-Identifier: MIT
// Operations on all jobs that match a filter.
import type { Api, Query } from "./api.js";
import { checkFields } from "./fields.js";
import { type JobFilter, queriesOf } from "./filter.js";
import type { Wait } from "./index.js";

export interface BulkOptions extends Wait {
  /** Only count the jobs, in `found`. */
  dryRun?: boolean;
}

/** If a response was lost in an outage, the numbers omit the jobs that its request had changed. */
export interface BulkResult {
  /** The number of selected jobs. */
  found: number;
  /** The number of changed jobs. */
  done: number;
  /** The number of jobs that were left alone, because their state had changed or a dependent still needs them. */
  left: number;
}

interface Page extends BulkResult {
  start: string;
  next: string | null;
}

/** Follow `next` to the end of each query, and return the totals. */
async function pass(request: (query: Query) => Promise<Page>, queries: Query[]): Promise<BulkResult> {
  const total = { found: 0, done: 0, left: 0 };
  for (const query of queries) {
    let { after } = query;
    do {
      const page = await request({ ...query, after });
      total.found += page.found;
      total.done += page.done;
      total.left += page.left;
      after = page.next ?? undefined;
    } while (after);
  }
  return total;
}

/** Apply an operation to the matching jobs that exist now. Throws a TypeError if the filter has no field. */
export async function apply(
  api: Api, operation: "cancel" | "remove" | "retry", filter: JobFilter, options: BulkOptions = {},
): Promise<BulkResult> {
  checkFields("options", options, ["dryRun", "timeoutMs", "signal"]);
  const { dryRun, ...wait } = options, queries = queriesOf(filter), path = `/tasks/${operation}`;
  if (!Object.keys(queries[0]).length) throw new TypeError("filter: expected at least one field, such as queue");
  const count = (query: Query) => api.post<Page>(path, { ...query, dry_run: "yes" }, {}, wait);
  const change = (query: Query) => api.post<Page>(path, query, {}, wait);
  if (dryRun) return pass(count, queries);

  // With the start of a dry run, a repeated request selects no newer job, such as a retry that has failed again.
  for (const query of queries) query.after = (await count(query)).start;
  const total = await pass(change, queries);
  // A job cannot be removed before its dependents, which may come in a later page.
  for (let before = Infinity; operation === "remove" && total.left > 0 && total.left < before; ) {
    const { done, left } = await pass(change, queries);
    before = total.left;
    total.done += done;
    total.left = left;
  }
  return total;
}
