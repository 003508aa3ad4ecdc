// SPDX-License-Identifier: MIT
// The settings of queues and the limits of keys; see dtss_limits(7).
import { type Api, segment } from "./api.js";
import type { JobInfo, Wait } from "./index.js";

/** null removes a setting. The scheduler checks the fields, including those of dtss_http(7) that are not listed here. */
export interface QueueSettings {
  /** The most jobs that run at a time, on all workers together. */
  concurrency?: number | null;
  /** The most starts in a period, such as "100/m". */
  rate?: string | null;
  max_waiting?: number | null;
  weight?: number | null;
  [field: string]: unknown;
}

/** A queue as GET /queues returns it. */
export interface QueueInfo {
  name: string;
  paused: boolean;
  concurrency?: number;
  rate?: string;
  max_waiting?: number;
  weight?: number;
  /** The number of jobs that are blocked, held, delayed or ready. */
  waiting: number;
  running: number;
  /** The number of stored jobs in each state, including those that a retry has replaced. */
  tasks: Record<JobInfo["state"] | "all", number>;
  [field: string]: unknown;
}

/** null removes an override. */
export interface LimitSettings {
  concurrency?: number | null;
  rate?: string | null;
  shared?: boolean;
  /** Change only the key of this owner (default: all owners). */
  owner?: string;
}

/** A key as GET /limits returns it. */
export interface LimitInfo {
  key: string;
  owner?: string;
  shared: boolean;
  concurrency?: number;
  rate?: string;
  /** The limits that setLimit or `dtss limit set` has set. */
  overridden?: ("concurrency" | "rate")[];
  waiting: number;
  running: number;
  [field: string]: unknown;
}

function checked(settings: object): object {
  // JSON turns NaN into null, which would remove the setting.
  const invalid = Object.entries(settings).find(([, value]) => Number.isNaN(value));
  if (invalid) throw new TypeError(`${invalid[0]}: expected a number or null, not NaN`);
  return settings;
}

export async function setQueue(api: Api, queue: string, settings: QueueSettings, wait?: Wait): Promise<void> {
  await api.post(`/queues/${segment("queue", queue)}/set`, {}, checked(settings), wait);
}

export async function limits(api: Api, key?: string, wait?: Wait): Promise<LimitInfo[]> {
  if (key === "") throw new TypeError("key: expected a string that is not empty");
  return api.all("/limits", "limits", { key }, wait);
}

export async function setLimit(api: Api, key: string, settings: LimitSettings, wait?: Wait): Promise<void> {
  if ("owner" in settings && !settings.owner)
    throw new TypeError("owner: expected a string that is not empty; omit it to change the key of all owners");
  await api.post(`/limits/${segment("key", key)}/set`, {}, checked(settings), wait);
}
