// SPDX-License-Identifier: MIT
import { randomUUID } from "node:crypto";
import type { Readable } from "node:stream";
import { Api, jobPath, send } from "./api.js";
import type { AnyHandler, Declaration } from "./attempt.js";
import { Batcher, mayShare } from "./batch.js";
import { once, results } from "./children.js";
import { checkFields, isOrdinaryObject } from "./fields.js";
import { type Job, JobFailed, type Progress } from "./job.js";
import { checkLossless } from "./lossless.js";
import { checkName, messageValue } from "./records.js";
import { restored } from "./results.js";
import { type Scope, type ScopedJob, scopeOfJob, scopeWithin } from "./scope.js";
import { type LogOptions, type StreamEvent, type StreamOptions, logs, stream } from "./stream.js";
import { type Submitter, inStep, submitterOf, withFix } from "./submitter.js";
import { type Call, type Connection, DtssError, OUTAGE_MS, Transport, WAIT_MS } from "./transport.js";
import { type Received, encode, parse, stringify, valueOf } from "./values.js";
import { type WorkOptions, Worker } from "./worker.js";

export type { Hooks, JobFailure, JobStart, JobSuccess, JobSuspension } from "./hooks.js";
export { Fatal, type Job, JobFailed, type Progress, RetryAfter, Snooze, Stopped } from "./job.js";
export { StepFailed, type StepOptions, TimeoutError } from "./job.js";
export type { BulkOptions, BulkResult } from "./bulk.js";
export type { JobFilter } from "./filter.js";
export type { ListOptions } from "./jobs.js";
export { Manager, type WorkerInfo } from "./manager.js";
export type { LimitInfo, LimitSettings, QueueInfo, QueueSettings } from "./queues.js";
export type { ScheduleInfo, When } from "./schedules.js";
export type { LogOptions, StreamEvent, StreamOptions } from "./stream.js";
export { TestScheduler } from "./testing.js";
export { type Connection, DtssError } from "./transport.js";
export type { Received } from "./values.js";
export type { WorkOptions } from "./worker.js";

/** The private members of Client have symbols as keys, because a subclass may use any name for its own members. */
const batcher = Symbol("batcher"), jobToken = Symbol("jobToken"), jobScope = Symbol("jobScope"), readInfo = Symbol("readInfo");
const readResult = Symbol("readResult"), readResults = Symbol("readResults");
const submitOnce = Symbol("submitOnce"), sendMessage = Symbol("sendMessage"), open = Symbol("open");

/** How long `result` waits by default. */
const RESULT_MS = 600_000;

/** The ID of a job whose result has this type. */
export type JobId<Result = unknown> = number & { readonly resultType?: Result };

/** The type of a handler's arguments. */
export type ArgsOf<F> = F extends (args: infer Args) => unknown ? Args : never;
export type ResultOf<F> = F extends (args: never) => infer Result ? Awaited<Result> : never;
export type Handler<F> = (args: Received<ArgsOf<F>>, job: Job) => ResultOf<F> | Promise<ResultOf<F>>;
/** A handler that is named like "postage(grams)" also takes Python's calls with that signature. */
export type Handlers<Jobs> = { [Name in keyof Jobs & string as Name | `${Name}(${string})`]?: Handler<Jobs[Name]> };
/** A durable handler can sleep, receive messages and wait for results without holding a slot; see dtss_durable(7). */
export interface HandlerWithOptions<F> {
  durable?: boolean;
  handler: Handler<F>;
}
/** Like Handlers, but each may have options. */
export type HandlersWithOptions<Jobs> = {
  [Name in keyof Jobs & string as Name | `${Name}(${string})`]?: Handler<Jobs[Name]> | HandlerWithOptions<Jobs[Name]>;
};

/** The fields of a task, as dtss_http(7) names them. The scheduler checks them, including those that are not listed here. */
export interface TaskOptions {
  queue?: string;
  python?: boolean;
  after?: (number | string)[];
  key?: string;
  unique?: boolean;
  priority?: number;
  not_before?: string;
  timeout_ms?: number;
  retry?: { attempts_max?: number; backoff_ms_min?: number; backoff_ms_max?: number; [field: string]: unknown };
  [field: string]: unknown;
}

export interface SubmitOptions extends TaskOptions {
  /**
   * Do not cancel the new job with the durable job that submits it. This also lets a handler submit although its job was
   * cancelled or its attempt has timed out, as for a cleanup.
   */
  detach?: boolean;
}

export interface BatchOptions extends SubmitOptions {
  /**
   * The options of each job, in the order of the list. A field replaces the shared one, unless it is undefined. The keys of
   * `concurrency` and `rate` are merged with the shared ones.
   */
  perJob?: readonly (TaskOptions | undefined)[];
}

export interface Wait {
  timeoutMs?: number;
  signal?: AbortSignal;
}

/** A job as GET /tasks/{id} returns it; dtss_http(7) describes all fields. */
export interface JobInfo {
  id: number;
  state: "blocked" | "held" | "delayed" | "ready" | "leased" | "running" |
    "succeeded" | "failed" | "cancelled" | "skipped" | "expired" | "quarantined";
  /** The stable code of the reason for the state, and its wording; see dtss_reasons(7). */
  reason: string;
  reason_text: string;
  /** Present while the running attempt reports progress. */
  progress?: Progress;
  attempts?: { attempt: number; state: string; fence: number; worker: string; detail?: string; [field: string]: unknown }[];
  [field: string]: unknown;
}

/** The recipient of a message: a job's ID, the key with which it was submitted, or the ref of a transactional submit. */
export type Recipient = number | { key: string; queue?: string } | { ref: string };

export interface SendOptions extends Wait {
  /** A repeated send with this key adds nothing. A job remembers its last 1,000 keys. */
  key?: string;
  /** As in SubmitOptions. */
  detach?: boolean;
}

export interface Mailbox {
  /**
   * Add a message of at most 64 KiB, and return the job's ID. The job reads it with `job.receive(name)`. Throws a DtssError with
   * the reason task_finished if the job has finished. During an outage, repeat the request like Client.submit.
   */
  send(name: string, value?: unknown, options?: SendOptions): Promise<number>;
}

export interface JobHandle extends Mailbox {
  /**
   * Yield the values of `job.emit`, first the stored ones and then each as it arrives, until the job has finished in any state.
   * After an outage, it continues where it was. The type of the values is not checked.
   */
  stream<T = unknown>(options?: StreamOptions): AsyncGenerator<StreamEvent<T>, void, undefined>;
  /** Return the stored output of the job's last attempt: its stdout, and then its stderr. */
  logs(options?: LogOptions): Promise<string>;
}

/** Jobs maps each handler's name to its type, as in `interface Jobs { email(args: { to: string }): string }`. */
export class Client<Jobs = Record<string, (args: unknown) => unknown>> {
  private readonly transport: Transport;
  private readonly [batcher]: Batcher;
  /** The token and the scope of a job, in a client that forJob has returned. */
  private [jobToken]?: string;
  private [jobScope]?: Scope;

  constructor(connection: Connection = {}) {
    this.transport = new Transport(connection);
    this[batcher] = new Batcher(this.transport);
  }

  /**
   * Return a client that acts for the job's owner until the attempt ends, so that a handler can submit jobs although its
   * worker's token cannot. It shares this client's connections, and uses this client's token if the job has no owner.
   * Its submissions belong to this job, even in a callback that runs in the asynchronous context of another.
   */
  forJob(job: Job): Client<Jobs> {
    const client = Object.create(this) as Client<Jobs>;
    client[jobToken] = job.token;
    client[jobScope] = (job as ScopedJob)[scopeOfJob];
    return client;
  }

  /**
   * Store a job. Throws a TypeError if JSON would lose data of `args`. During an outage, repeat the request for `timeoutMs`
   * (default: 60,000); it takes effect only once.
   */
  async submit<Name extends keyof Jobs & string>(
    handler: Name, args: ArgsOf<Jobs[Name]>, options?: SubmitOptions, wait?: Wait,
  ): Promise<JobId<Received<ResultOf<Jobs[Name]>>>> {
    checkLossless("options", options);
    const { detach, ...fields } = options ?? {}, scope = scopeWithin(this[jobScope]), submitter = submitterOf(detach, scope);
    const task = { ...fields, handler, ...encode("args", args) };
    if (isReplayed(scope) && scope.isDurable) return (await this[submitOnce](scope, [task], submitter, wait))[0];
    if (!wait && mayShare(fields) && !scope?.transport) return this[batcher].submit(task, submitter, this[jobToken]);
    return (await this.store<{ id: number }>("/tasks", task, wait, submitter)).id;
  }

  /** Like submit, but store up to 10,000 jobs atomically. */
  async submitMany<Name extends keyof Jobs & string>(
    handler: Name, list: ArgsOf<Jobs[Name]>[], options?: BatchOptions, wait?: Wait,
  ): Promise<JobId<Received<ResultOf<Jobs[Name]>>>[]> {
    const { perJob, detach, ...shared } = options ?? {};
    const scope = scopeWithin(this[jobScope]), submitter = submitterOf(detach, scope);
    if (perJob !== undefined && !(Array.isArray(perJob) && perJob.length === list.length))
      throw new TypeError(`perJob: expected an array with one entry for each of the ${list.length} jobs`);
    checkLossless("options", shared);
    const tasks = list.map((args, i) => {
      checkLossless(`perJob[${i}]`, perJob?.[i]);
      return { ...merged(shared, perJob?.[i]), handler, ...encode("args", args, `list[${i}]`) };
    });
    if (!tasks.length) return [];
    if (isReplayed(scope) && scope.isDurable) return this[submitOnce](scope, tasks, submitter, wait);
    return idsOf(await this.store("/tasks", tasks, wait, submitter));
  }

  private [submitOnce](scope: Scope, tasks: (TaskOptions & { handler: string })[], submitter: Submitter, wait?: Wait) {
    const copies = parse<typeof tasks>(stringify(tasks)); // The handler may change its values before the request is sent.
    return once(scope.run(), {
      verb: "submit",
      subject: tasks[0].handler,
      identity: tasks.map(({ key, args, args_base64 }) => (key ? { key } : { args, args_base64 })),
      hasKey: tasks.every(({ key }) => key),
      isDetached: "dtss-detach" in submitter,
      perform: async (step) => idsOf(await this.store("/tasks", copies, wait, inStep(submitter, step))),
    });
  }

  /**
   * Return a job to send messages to, as in `dtss.job(id).send("review", value)`. With an ID, you can also read its values and
   * its log. This makes no request.
   */
  job(id: number): JobHandle;
  job(recipient: Recipient): Mailbox;
  job(recipient: Recipient): JobHandle {
    const id = recipient as number; // jobPath rejects any other recipient.
    return {
      send: (name, value, options) => this[sendMessage](recipient, name, value, options),
      stream: (options = {}) => stream((path, call) => this[open](path, call), id, options),
      logs: (options = {}) => logs(new Api((path, call) => this[send](path, call)), id, options),
    };
  }

  private async [sendMessage](to: Recipient, name: string, value: unknown, options: SendOptions = {}): Promise<number> {
    checkName("the name of a message", name);
    checkFields("options", options, ["key", "detach", "timeoutMs", "signal"]);
    const { key, detach, ...wait } = options, scope = scopeWithin(this[jobScope]), submitter = submitterOf(detach, scope);
    const { path, address } = addressOf(to), content = messageValue(value);
    const post = async (headers: Submitter) =>
      (await this.store<{ task: number }>(path, { ...address, name, ...content, key }, wait, headers)).task;
    if (!isReplayed(scope)) return post(submitter);
    const perform = async (step: string) => [await post(inStep(submitter, step))];
    const effect = { subject: name, identity: [to, key ? { key } : content], hasKey: Boolean(key), isDetached: Boolean(detach) };
    return (await once(scope.run(), { verb: "send", ...effect, perform }))[0];
  }

  /** Return a job's state, progress and attempts. During an outage, repeat the request like submit. */
  info(id: JobId, wait?: Wait): Promise<JobInfo> {
    return this[readInfo](id, wait);
  }

  /**
   * In a handler, return how many of the job's earlier attempts have counted against `retry.attempts_max`. `job.attempt`
   * does not tell, because it also counts snoozed and lost attempts. After the first attempt, this costs a request.
   */
  async failures(job: Job, wait?: Wait): Promise<number> {
    if (job.attempt === 1) return 0;
    const client = Object.create(this) as Client<Jobs>;
    client[jobToken] = job.token;
    return Number((await client[readInfo](job.id, wait)).failed_count ?? 0);
  }

  private async [readInfo](id: JobId, { timeoutMs = OUTAGE_MS, signal }: Wait = {}): Promise<JobInfo> {
    return JSON.parse(`${await this[send](jobPath(id), { signal, deadline: performance.now() + timeoutMs })}`) as JobInfo;
  }

  /**
   * Cancel a job, and abort its signal if it is running. Its attached descendants are cancelled too; see
   * dtss_durable(7). Returns false if the job and its descendants had already finished.
   */
  async cancel(id: JobId, wait?: Wait): Promise<boolean> {
    try {
      await this.store(`${jobPath(id)}/cancel`, {}, wait);
      return true;
    } catch (error) {
      if (error instanceof DtssError && error.reason === "task_finished") return false;
      throw error;
    }
  }

  private async store<T>(path: string, body: object, wait: Wait = {}, submitter?: Submitter): Promise<T> {
    const { timeoutMs = OUTAGE_MS, signal } = wait, headers = { ...submitter, "idempotency-key": randomUUID() };
    try {
      return parse<T>(await this[send](path, { body, headers, signal, deadline: performance.now() + timeoutMs }));
    } catch (error) {
      throw withFix(error);
    }
  }

  private [send](path: string, call: Call): Promise<Buffer> {
    this[batcher].flush();
    return (scopeWithin(this[jobScope])?.transport ?? this.transport).call(path, { ...call, token: this[jobToken] });
  }

  private [open](path: string, call: Call): Promise<Readable> {
    return (scopeWithin(this[jobScope])?.transport ?? this.transport).open(path, { ...call, token: this[jobToken] });
  }

  /**
   * Wait for a job. Throws JobFailed, a TypeError if JSON would have changed the result, or after `timeoutMs` (default: 600,000)
   * a DtssError with the code AGAIN. A durable job is suspended instead, by default without a timeout, and ignores `signal`.
   */
  async result<Result>(id: JobId<Result>, wait: Wait = {}): Promise<Result> {
    return (await this[readResults]([id], wait))[0];
  }

  /** Like result, but for a list of jobs. A durable job resumes once, when all of them have finished. */
  results<Result>(ids: readonly JobId<Result>[], wait: Wait = {}): Promise<Result[]> {
    return this[readResults](ids, wait);
  }

  private async [readResults]<Result>(ids: readonly JobId<Result>[], { timeoutMs, signal }: Wait): Promise<Result[]> {
    const scope = scopeWithin(this[jobScope]), jobs = ids.map((id) => (jobPath(id), Number(id)));
    let values: unknown[] = [];
    if (isReplayed(scope) && scope.isDurable && jobs.length) {
      values = await results(scope.run(), jobs, timeoutMs, (id) => this[readResult](id, performance.now() + OUTAGE_MS));
    } else {
      const deadline = performance.now() + (timeoutMs ?? RESULT_MS);
      for (const id of jobs) values.push(await this[readResult](id, deadline, signal));
    }
    return values.map((value, i) => restored(jobs[i], value) as Result);
  }

  private async [readResult](id: JobId, deadline: number, signal?: AbortSignal): Promise<unknown> {
    for (;;) {
      const waitMs = Math.ceil(Math.max(0, Math.min(WAIT_MS, deadline - performance.now())));
      try {
        const data = await this[send](`${jobPath(id)}/result?wait_ms=${waitMs}`, { waitMs, signal, deadline });
        return valueOf(data);
      } catch (error) {
        const code = error instanceof DtssError && error.code;
        if (code === "AGAIN" && performance.now() < deadline) continue;
        if (code !== "STATE" && code !== "NOT_FOUND") throw error;
        const read = (one: JobId) => this[readInfo](one, { signal, timeoutMs: deadline - performance.now() });
        let task = await read(id);
        // NOT_FOUND means that a try has succeeded without a result, or that one was removed. Reading the latter throws.
        while (task.state !== "succeeded" && task.retried_by) task = await read(task.retried_by as JobId);
        if (code === "NOT_FOUND" && task.state === "succeeded") return undefined;
        throw new JobFailed(id, task.state, task.reason, task.attempts?.at(-1)?.detail || task.reason_text);
      }
    }
  }

  /** Run jobs until `options.signal` is aborted and the shutdown is over. Throws if the scheduler rejects the worker. */
  async work(handlers: HandlersWithOptions<Jobs>, options: WorkOptions = {}): Promise<void> {
    await new Worker(this.transport, handlers as Record<string, AnyHandler | Declaration>, options).run();
  }
}

/** Return true if code in this scope is part of a handler and outside its steps, so that a later run executes it again. */
const isReplayed = (scope?: Scope): scope is Scope => scope !== undefined && !scope.step && !scope.isOver();

const idsOf = ({ tasks }: { tasks: { id: number }[] }) => tasks.map((task) => task.id);

/** Return the path of a send, and the members of its body that name the recipient. */
function addressOf(to: Recipient): { path: string; address?: object } {
  if (typeof to !== "object") return { path: `${jobPath(to)}/messages` };
  checkFields("the recipient", to, "ref" in to ? ["ref"] : ["key", "queue"]);
  return { path: "/messages", address: "ref" in to ? to : { task_key: to.key, queue: to.queue } };
}

/** Return the options of one job of a batch. Its own limits must not exempt it from the shared ones. */
function merged(shared: TaskOptions, own?: TaskOptions): TaskOptions {
  if (!own) return shared;
  const options = { ...shared, ...defined(own) };
  for (const limits of ["concurrency", "rate"]) {
    if (isOrdinaryObject(shared[limits]) && isOrdinaryObject(own[limits]))
      options[limits] = { ...(shared[limits] as object), ...defined(own[limits] as object) };
  }
  return options;
}

function defined(options: object): TaskOptions {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
}
