// SPDX-License-Identifier: MIT
// Schedules that a program creates at run time; see dtss_schedule(7).
import { type Api, ignoreNotFound, segment } from "./api.js";
import { checkFields } from "./fields.js";
import type { Wait } from "./index.js";
import { DtssError } from "./transport.js";

/** The fields of POST /schedules in dtss_http(7). dtss-schedule(1) describes them, and their defaults. */
interface WhenOptions {
  /** The time zone of the cron expression, such as "Europe/Berlin" (default: UTC). */
  tz?: string;
  overlap?: "skip" | "allow" | "queue_one" | "cancel_old";
  missed?: "run_once" | "skip" | "run_all";
  missed_max?: number;
  missed_ms?: number;
  splay_ms?: number;
  begin?: Date | string;
  end?: Date | string;
  except?: string;
  dst_gap?: "run_at_transition" | "skip";
  dst_fold?: "first" | "second" | "both";
}

/** A cron expression, or an object with a cron expression or with an interval of whole seconds. */
export type When = string | (WhenOptions & ({ cron: string; every_ms?: never } | { every_ms: number; cron?: never }));

const WHEN_FIELDS: (keyof Exclude<When, string>)[] =
  ["cron", "every_ms", "tz", "overlap", "missed", "missed_max", "missed_ms", "splay_ms", "begin", "end", "except", "dst_gap",
    "dst_fold"];

/** A schedule as GET /schedules/{name} returns it. Times are in RFC 3339 format. */
export interface ScheduleInfo {
  name: string;
  /** An interval has the form "@every 90s". */
  cron?: string;
  tz?: string;
  /** `name` is the handler, and the arguments are omitted. A workflow has `tasks` instead. */
  task?: { name?: string; queue?: string; [field: string]: unknown };
  paused: boolean;
  /** True if a program has created the schedule at run time. */
  dynamic?: boolean;
  next?: string;
  last?: string;
  /** The ID of the job that the schedule submitted last. */
  last_task?: number;
  runs: number;
  [field: string]: unknown;
}

const pathOf = (name: string) => `/schedules/${segment("name", name)}`;

function fieldsOf(when: When): object {
  if (typeof when === "string") return { cron: when };
  checkFields("when", when, WHEN_FIELDS);
  const { every_ms, ...fields } = when;
  // JSON turns an invalid Date into null, which counts as absent.
  const invalid = Object.entries(fields).find(([, value]) => Number.isNaN(value?.valueOf()));
  if (invalid) throw new TypeError(`when.${invalid[0]}: expected a valid value, not ${invalid[1]}`);
  if (every_ms === undefined) return fields;
  if (fields.cron !== undefined) throw new TypeError("when: expected either cron or every_ms, not both");
  if (!(every_ms >= 1000 && every_ms % 1000 === 0))
    throw new TypeError(`when.every_ms: expected a positive multiple of 1000, not ${every_ms}`);
  return { ...fields, cron: `@every ${every_ms / 1000}s` };
}

export async function put(api: Api, name: string, when: When, task: object, wait?: Wait): Promise<void> {
  // Without the mark `dynamic`, a Python worker would warn about a schedule of its tasks, or prune it.
  await api.postOnce("/schedules", { ...fieldsOf(when), name, task, dynamic: true }, wait);
}

export async function read(api: Api, name: string, wait?: Wait): Promise<ScheduleInfo | undefined> {
  return api.get<ScheduleInfo>(pathOf(name), {}, wait).catch(ignoreNotFound);
}

export async function remove(api: Api, name: string, wait?: Wait): Promise<boolean> {
  return (await api.postOnce(`${pathOf(name)}/remove`, {}, wait).catch(ignoreNotFound)) !== undefined;
}

export async function change(api: Api, operation: "pause" | "resume", name: string, wait?: Wait): Promise<void> {
  await api.postOnce(`${pathOf(name)}/${operation}`, {}, wait);
}

export async function run(api: Api, name: string, wait?: Wait): Promise<number> {
  // If a schedule for each worker submits nothing, the response names the job of an earlier run.
  const before = await api.get<ScheduleInfo>(pathOf(name), {}, wait);
  const { last_task } = await api.postOnce<ScheduleInfo>(`${pathOf(name)}/fire`, {}, wait);
  if (last_task && last_task !== before.last_task) return last_task;
  throw new DtssError(`schedule "${name}" has submitted no job, because each of its workers is offline or busy`, "STATE");
}
