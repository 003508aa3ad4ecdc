// SPDX-License-Identifier: MIT
// The management calls. They are not methods of Client, because its subclasses may have members with the same names.
import { Api, send } from "./api.js";
import { type BulkOptions, type BulkResult, apply } from "./bulk.js";
import type { JobFilter } from "./filter.js";
import type { ArgsOf, Client, JobId, JobInfo, TaskOptions, Wait } from "./index.js";
import * as jobs from "./jobs.js";
import { checkLossless } from "./lossless.js";
import { type LimitInfo, type LimitSettings, type QueueInfo, type QueueSettings, limits, setLimit, setQueue } from "./queues.js";
import * as schedules from "./schedules.js";
import { encode } from "./values.js";

const api = Symbol("api");

type Filter<Jobs> = JobFilter<keyof Jobs & string>;

/** A worker as GET /workers returns it; dtss_http(7) describes all fields. */
export interface WorkerInfo {
  name: string;
  /** A worker that has exited stays in the list for a while. */
  status: "online" | "suspicious" | "offline";
  /** The host name, process ID and start time are absent if the worker has not reported them. */
  host?: string;
  pid?: number;
  started_at?: string;
  last_seen_at?: string;
  /** Absent if the worker serves all queues. */
  queues?: string[];
  /** The number of attempts that are assigned to the worker. */
  leased: number;
  [field: string]: unknown;
}

/**
 * Manages queues, jobs and schedules through a client, whose connections and token it shares. During an outage, each request
 * is repeated for `timeoutMs` (default: 60,000), and takes effect only once.
 */
export class Manager<Jobs = Record<string, (args: unknown) => unknown>> {
  private readonly [api]: Api;

  constructor(client: Client<Jobs>) {
    this[api] = new Api(client[send].bind(client));
  }

  /** Return the settings and job counts of each queue that has a job or a setting, sorted by name. */
  queues(wait?: Wait): Promise<QueueInfo[]> {
    return this[api].all("/queues", "queues", {}, wait);
  }

  /** Start no more jobs of a queue. Running jobs continue, and submitting still works. */
  pause(queue: string, wait?: Wait): Promise<void> {
    return setQueue(this[api], queue, { paused: true }, wait);
  }

  /** Undo pause. */
  resume(queue: string, wait?: Wait): Promise<void> {
    return setQueue(this[api], queue, { paused: false }, wait);
  }

  /** Change the given settings of a queue, like `dtss queue set`. */
  setQueue(queue: string, settings: QueueSettings, wait?: Wait): Promise<void> {
    return setQueue(this[api], queue, settings, wait);
  }

  /** Return the concurrency and rate keys that are in use or overridden, or only those with this name. */
  limits(key?: string, wait?: Wait): Promise<LimitInfo[]> {
    return limits(this[api], key, wait);
  }

  /** Override the limits that jobs specify for a key, like `dtss limit set`. */
  setLimit(key: string, settings: LimitSettings, wait?: Wait): Promise<void> {
    return setLimit(this[api], key, settings, wait);
  }

  /** Return the workers, sorted by name. */
  workers(wait?: Wait): Promise<WorkerInfo[]> {
    return this[api].all("/workers", "workers", {}, wait);
  }

  /** Yield the matching jobs, newest first. They are read in pages of 100, so leave the loop when you have enough. */
  jobs(filter: Filter<Jobs> = {}, options: jobs.ListOptions = {}): AsyncGenerator<JobInfo, void, undefined> {
    return jobs.list(this[api], filter, options);
  }

  /** Return the newest job with this key. The scheduler scans its jobs, so an old or missing key is slow in a long history. */
  findJob(key: string, filter: Pick<Filter<Jobs>, "queue" | "task"> = {}, wait: Wait = {}): Promise<JobInfo | undefined> {
    return jobs.find(this[api], key, filter, wait);
  }

  /** Return a job's whole arguments, usually as JSON text. A JobInfo has only their beginning. A reader token may not do this. */
  payload(id: JobId, wait?: Wait): Promise<Buffer> {
    return jobs.payload(this[api], id, wait);
  }

  /** Remove a finished job with its result and output. Throws if it has not finished, or if a dependent still needs it. */
  async remove(id: JobId, wait?: Wait): Promise<void> {
    await jobs.change(this[api], "remove", id, wait);
  }

  /** Submit a finished job again, and return the new job's ID. If it has been retried already, return the latest retry. */
  retry<Result>(id: JobId<Result>, wait?: Wait): Promise<JobId<Result>> {
    return jobs.change(this[api], "retry", id, wait);
  }

  /** End a job's delay or backoff. Throws if the job is not delayed. */
  async promote(id: JobId, wait?: Wait): Promise<void> {
    await jobs.change(this[api], "promote", id, wait);
  }

  /** Remove the matching finished jobs. Like each bulk call, this needs a filter, and ignores jobs that are submitted later. */
  removeMany(filter: Filter<Jobs>, options?: BulkOptions): Promise<BulkResult> {
    return apply(this[api], "remove", filter, options);
  }

  /** Retry the matching jobs. Without `state` or `ids`, this selects the failed, expired and quarantined ones. */
  retryMany(filter: Filter<Jobs>, options?: BulkOptions): Promise<BulkResult> {
    return apply(this[api], "retry", filter, options);
  }

  /** Cancel the matching unfinished jobs. Without `state`, this includes the running ones. */
  cancelMany(filter: Omit<Filter<Jobs>, "retried" | "since" | "until">, options?: BulkOptions): Promise<BulkResult> {
    return apply(this[api], "cancel", filter, options);
  }

  /** Create or replace a schedule that submits this job. The options cannot include `key`. A paused schedule stays paused. */
  async schedule<Name extends keyof Jobs & string>(
    name: string, when: schedules.When, handler: Name, args: ArgsOf<Jobs[Name]>, options?: TaskOptions, wait?: Wait,
  ): Promise<void> {
    checkLossless("options", options);
    return schedules.put(this[api], name, when, { ...options, handler, ...encode("args", args) }, wait);
  }

  /** Remove a schedule, and return whether it existed. The jobs that it has submitted stay. */
  unschedule(name: string, wait?: Wait): Promise<boolean> {
    return schedules.remove(this[api], name, wait);
  }

  /** Return the schedules that the token may read, sorted by name. */
  listSchedules(wait?: Wait): Promise<schedules.ScheduleInfo[]> {
    return this[api].all("/schedules", "schedules", {}, wait);
  }

  /** Return a schedule, or undefined if it does not exist or the token may not read it. */
  scheduleInfo(name: string, wait?: Wait): Promise<schedules.ScheduleInfo | undefined> {
    return schedules.read(this[api], name, wait);
  }

  /** Skip the times of a schedule until resumeSchedule. The jobs that it has submitted are not affected. */
  pauseSchedule(name: string, wait?: Wait): Promise<void> {
    return schedules.change(this[api], "pause", name, wait);
  }

  /** Undo pauseSchedule. The skipped times do not run. */
  resumeSchedule(name: string, wait?: Wait): Promise<void> {
    return schedules.change(this[api], "resume", name, wait);
  }

  /** Submit the job of a schedule now, even if the schedule is paused, and return the job's ID. */
  runSchedule(name: string, wait?: Wait): Promise<JobId> {
    return schedules.run(this[api], name, wait);
  }
}
