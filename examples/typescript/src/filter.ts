// SPDX-License-Identifier: MIT
// The filters that select jobs, for lists and for bulk calls.
import type { Query } from "./api.js";
import { checkFields } from "./fields.js";
import type { JobInfo } from "./index.js";

/** A job must match all fields; see GET /tasks in dtss_http(7). A field that is undefined or empty is rejected. */
export interface JobFilter<Name extends string = string> {
  state?: JobInfo["state"] | readonly JobInfo["state"][];
  queue?: string;
  /** The name of the handler. */
  task?: Name;
  labels?: Record<string, string>;
  key?: string;
  /** At most 500 IDs. */
  ids?: readonly number[];
  /** False for the jobs that no manual retry has replaced, and true for the others. */
  retried?: boolean;
  /** The job has finished at or after this time. A string is in RFC 3339 format, or an age such as "12h". */
  since?: Date | string;
  /** The job has finished before this time. */
  until?: Date | string;
}

const IDS_MAX = 500;
/** These take at most 950 of the 2,048 bytes that the scheduler allows for a URL. */
const IDS_PER_REQUEST = 50;

/** Each conversion returns undefined for a value that is empty or has the wrong type. */
type Conversion = (value: unknown) => string | string[] | undefined;

const text = (value: unknown) => (typeof value === "string" && value ? value : undefined);
const time = (value: unknown) => text(value instanceof Date ? value.toJSON() : value);
const yesOrNo = (value: unknown) => new Map<unknown, string>([[true, "yes"], [false, "no"]]).get(value);

function list(value: unknown, isValid: (entry: unknown) => unknown): string | undefined {
  const entries = [value].flat();
  return entries.every(isValid) ? text(entries.join(",")) : undefined;
}

function ids(value: unknown): string | undefined {
  return [value].flat().length <= IDS_MAX ? list(value, Number.isInteger) : undefined;
}

function labels(value: unknown): string[] | undefined {
  const pairs = typeof value === "object" ? Object.entries(value ?? {}) : [];
  const isValid = pairs.length > 0 && pairs.every(([name, label]) => !name.includes("=") && text(label));
  return isValid ? pairs.map((pair) => pair.join("=")) : undefined;
}

const TEXT = "a string that is not empty", TIME = "a valid Date, a time in RFC 3339 format or an age";
const FIELDS: Record<keyof JobFilter, [parameter: string, convert: Conversion, expected: string]> = {
  state: ["state", (value) => list(value, text), "one or more states"],
  queue: ["queue", text, TEXT],
  task: ["name", text, TEXT],
  labels: ["label", labels, 'one or more labels, each with a value and without "=" in its name'],
  key: ["key", text, TEXT],
  ids: ["ids", ids, `1 to ${IDS_MAX} job IDs`],
  retried: ["retried", yesOrNo, "true or false"],
  since: ["since", time, TIME],
  until: ["until", time, TIME],
};

/**
 * Return queries that together select each job of a filter once. There are several only for a long list of IDs, and those are
 * in the order of the IDs. Throws a TypeError rather than select more jobs than the caller may have meant.
 */
export function queriesOf(filter: JobFilter): Query[] {
  const query = queryOf(filter);
  if (!filter.ids) return [query];
  const sorted = [...new Set([filter.ids].flat())].sort((a, b) => a - b), queries: Query[] = [];
  while (sorted.length) queries.push({ ...query, ids: sorted.splice(0, IDS_PER_REQUEST).join(",") });
  return queries;
}

function queryOf(filter: JobFilter): Query {
  checkFields("filter", filter, Object.keys(FIELDS));
  const query: Query = {};
  for (const [field, [parameter, convert, expected]] of Object.entries(FIELDS)) {
    if (!(field in filter)) continue;
    const value = filter[field as keyof JobFilter];
    if (value === undefined) throw new TypeError(`filter.${field}: expected ${expected}, not undefined; omit it to match any`);
    query[parameter] = convert(value);
    if (!query[parameter]) throw new TypeError(`filter.${field}: expected ${expected}`);
  }
  return query;
}
