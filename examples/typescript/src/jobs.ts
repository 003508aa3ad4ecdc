// SPDX-License-Identifier: MIT
// Listing jobs, and changing a single job.
import { type Api, jobPath } from "./api.js";
import { checkFields } from "./fields.js";
import { type JobFilter, queriesOf } from "./filter.js";
import type { JobInfo, Wait } from "./index.js";

export interface ListOptions extends Wait {
  /** The jobs are sorted by submission, or by finish time if the filter has `since` or `until` (default: "newest" first). */
  order?: "newest" | "oldest";
}

export async function* list(api: Api, filter: JobFilter, options: ListOptions): AsyncGenerator<JobInfo, void, undefined> {
  checkFields("options", options, ["order", "timeoutMs", "signal"]);
  const { order = "newest", ...wait } = options;
  // The cursor merges the jobs of several cells by time, and stays valid if listed jobs are removed.
  const queries = queriesOf(filter).map((query) => ({ ...query, order, cursor: "start" }));
  if (queries.length === 1) return yield* api.each<JobInfo>("/tasks", "tasks", queries[0], wait);
  const jobs: JobInfo[] = [];
  for (const query of queries) jobs.push(...(await api.all<JobInfo>("/tasks", "tasks", query, wait)));
  jobs.sort(bySubmission);
  yield* order === "newest" ? jobs.reverse() : jobs;
}

const bySubmission = (a: JobInfo, b: JobInfo) => Date.parse(`${a.created_at}`) - Date.parse(`${b.created_at}`) || a.id - b.id;

export async function find(api: Api, key: string, filter: JobFilter, wait: Wait): Promise<JobInfo | undefined> {
  checkFields("filter", filter, ["queue", "task"]);
  // An undefined key would match every job, so it is rejected like an empty one.
  for await (const job of list(api, { ...filter, key: key ?? "" }, wait)) return job;
  return undefined;
}

export async function payload(api: Api, id: number, wait?: Wait): Promise<Buffer> {
  return api.bytes(`${jobPath(id)}/args`, {}, wait);
}

/** Return the ID in the response, which for a retry is that of the new job. */
export async function change(api: Api, operation: "remove" | "retry" | "promote", id: number, wait?: Wait): Promise<number> {
  return (await api.postOnce<{ id: number }>(`${jobPath(id)}/${operation}`, {}, wait)).id;
}
