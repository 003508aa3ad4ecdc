// SPDX-License-Identifier: MIT
import { randomUUID } from "node:crypto";
import { type Connection, DtssError, Transport, WAIT_MS, encode, parse } from "./transport.js";
import { type AnyHandler, type Job, type WorkOptions, Worker } from "./worker.js";

export { type Connection, DtssError } from "./transport.js";
export { Fatal, type Job, RetryAfter, Stopped, type WorkOptions } from "./worker.js";

/** The ID of a job whose result has this type. */
export type JobId<Result = unknown> = number & { readonly resultType?: Result };

type ArgsOf<F> = F extends (args: infer Args) => unknown ? Args : never;
type ResultOf<F> = F extends (args: never) => infer Result ? Awaited<Result> : never;
export type Handler<F> = (args: ArgsOf<F>, job: Job) => ResultOf<F> | Promise<ResultOf<F>>;
/** A handler that is named like "postage(grams)" also takes Python's calls with that signature. */
export type Handlers<Jobs> = { [Name in keyof Jobs & string as Name | `${Name}(${string})`]?: Handler<Jobs[Name]> };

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

export interface Wait {
  timeoutMs?: number;
  signal?: AbortSignal;
}

/** The job has finished, but did not succeed. */
export class JobFailed extends Error {
  override name = "JobFailed";
  constructor(readonly id: number, readonly state: string, readonly reason: string, detail: string) {
    super(`job ${id} ${state}: ${detail}`);
  }
}

/** Jobs maps each handler's name to its type, as in `interface Jobs { email(args: { to: string }): string }`. */
export class Client<Jobs = Record<string, (args: unknown) => unknown>> {
  private readonly transport: Transport;

  constructor(connection: Connection = {}) {
    this.transport = new Transport(connection);
  }

  /** Store a job. During an outage, repeat the request for `timeoutMs` (default: 60,000); it takes effect only once. */
  async submit<Name extends keyof Jobs & string>(
    handler: Name, args: ArgsOf<Jobs[Name]>, options?: TaskOptions, wait?: Wait,
  ): Promise<JobId<ResultOf<Jobs[Name]>>> {
    return (await this.store<{ id: number }>({ ...options, handler, ...encode("args", args) }, wait)).id;
  }

  /** Like submit, but store up to 10,000 jobs atomically. */
  async submitMany<Name extends keyof Jobs & string>(
    handler: Name, list: ArgsOf<Jobs[Name]>[], options?: TaskOptions, wait?: Wait,
  ): Promise<JobId<ResultOf<Jobs[Name]>>[]> {
    const tasks = list.map((args) => ({ ...options, handler, ...encode("args", args) }));
    return tasks.length ? (await this.store<{ tasks: { id: number }[] }>(tasks, wait)).tasks.map((task) => task.id) : [];
  }

  private async store<T>(body: object, { timeoutMs = 60_000, signal }: Wait = {}): Promise<T> {
    const headers = { "idempotency-key": randomUUID() };
    return parse<T>(await this.transport.call("/tasks", { body, headers, signal, deadline: performance.now() + timeoutMs }));
  }

  /** Wait for a job. Throws JobFailed, or after `timeoutMs` (default: 600,000) a DtssError with the code AGAIN. */
  async result<Result>(id: JobId<Result>, { timeoutMs = 600_000, signal }: Wait = {}): Promise<Result> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const waitMs = Math.ceil(Math.max(0, Math.min(WAIT_MS, deadline - performance.now())));
      try {
        const data = await this.transport.call(`/tasks/${id}/result?wait_ms=${waitMs}`, { waitMs, signal, deadline });
        return valueOf(data) as Result;
      } catch (error) {
        const code = error instanceof DtssError && error.code;
        if (code === "AGAIN" && performance.now() < deadline) continue;
        if (code !== "STATE" && code !== "NOT_FOUND") throw error;
        type View = { state: string; reason: string; reason_text: string; attempts?: { detail?: string }[] };
        const task = parse<View>(await this.transport.call(`/tasks/${id}`, { signal, deadline }));
        if (code === "NOT_FOUND") return undefined as Result; // The task exists, so it has succeeded without a result.
        throw new JobFailed(id, task.state, task.reason, task.attempts?.at(-1)?.detail || task.reason_text);
      }
    }
  }

  /** Run jobs until `options.signal` is aborted and the shutdown is over. Throws if the scheduler rejects the worker. */
  async work(handlers: Handlers<Jobs>, options: WorkOptions = {}): Promise<void> {
    await new Worker(this.transport, handlers as Record<string, AnyHandler>, options).run();
  }
}

function valueOf(data: Buffer): unknown {
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(data));
  } catch {
    return data.length ? data : undefined;
  }
}
