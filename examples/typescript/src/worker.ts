// SPDX-License-Identifier: MIT
// The worker loop. The scheduler decides every outcome; this file only runs handlers and reports what they did.
import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { hostname } from "node:os";
import { inspect } from "node:util";
import { type Call, DtssError, type Transport, decode, encode, parse } from "./transport.js";

/** A lease call waits briefly, so that a shutdown can let it end. Aborting it could lose the jobs in its response. */
const LEASE_WAIT_MS = 1_000;
/** A lease call that is still open this long after the start of a shutdown is aborted. */
const LAST_LEASE_MS = 5_000;
/** After the grace period, aborted handlers have this long to end and to be reported. */
const LAST_REPORTS_MS = 4_000;
/** A cancellation arrives with an extension, so this bounds its delay. */
const EXTEND_MS_MAX = 5_000;
const EXTEND_MS_MIN = 100;
const OUTAGE_REPORT_MS = 60_000;
const ERROR_BYTES_MAX = 65_536;

/** Throw this to fail a job without further attempts. */
export class Fatal extends Error {
  override name = "Fatal";
}

/** Throw this to fail the attempt, and to choose the delay before the next one. */
export class RetryAfter extends Error {
  override name = "RetryAfter";
  constructor(readonly ms: number, message?: string, options?: { cause?: unknown }) {
    super(message, options);
  }
}

/** The reason of a job's signal. */
export class Stopped extends Error {
  override name = "Stopped";
  constructor(readonly reason: "cancel" | "timeout" | "lost" | "shutdown") {
    super(`the job was stopped: ${reason}`);
  }
}

export interface Job {
  readonly id: number;
  /** The first attempt has the number 1. */
  readonly attempt: number;
  readonly queue: string;
  readonly traceparent?: string;
  /** The results of the jobs in `after`, in that order. */
  readonly dependencies: { id: number; result: unknown }[];
  /** Aborted, with a Stopped as its reason, when the handler should stop. */
  readonly signal: AbortSignal;
  /** Set this to report progress. It is sent with the next extension. */
  progress?: { done?: number; total?: number; message?: string };
}

export interface WorkOptions {
  /** The number of jobs that run at a time, from 1 to 1,000 (default: 1). */
  concurrency?: number;
  /** The queues to serve (default: all). */
  queues?: string[];
  tags?: string[];
  /** The worker's name, which gets a random suffix (default: the host name). With a worker token, use the token's name. */
  name?: string;
  /** Abort this to shut down. */
  signal?: AbortSignal;
  /** How long running jobs may continue at a shutdown, up to a day (default: 25,000). */
  graceMs?: number;
  /** Receives outages, and outcomes that were not recorded (default: print them). It must not throw. */
  onError?: (error: Error) => void;
}

export type AnyHandler = (args: unknown, job: Job) => unknown;

interface Lease extends Pick<Job, "id" | "attempt" | "queue" | "traceparent"> {
  lease: string;
  handler: string;
  args?: unknown;
  args_base64?: string;
  expires_in_ms: number;
  timeout_ms?: number;
  dependencies: { id: number; result?: unknown; result_base64?: string }[];
}

/** A success that waits for the next lease call. */
interface Completion {
  body: object;
  settle: (isRecorded: boolean) => void;
}

const isStop = (reason: string) => reason === "cancel" || reason === "timeout";

/** Return the body of a `fail` request. */
function failure(error: unknown): object {
  const text = Buffer.from(inspect(error).replaceAll("\0", "\\0")).toString("utf8", 0, ERROR_BYTES_MAX);
  if (error instanceof RetryAfter) return { error: text, retry_after_ms: Math.max(0, Math.ceil(error.ms)) };
  return { error: text, retry: !(error instanceof Fatal) };
}

export class Worker {
  private readonly handlers = new Map<string, AnyHandler>();
  private readonly identity: object;
  private readonly running = new Set<AbortController>();
  private readonly pending = new Set<Promise<void>>();
  private readonly completions: Completion[] = [];
  private readonly leasing = new AbortController();
  private readonly waiting = new AbortController();
  private readonly reporting = new AbortController();
  /** The slots that are neither running a job nor offered in a lease call. */
  private free: number;
  private isScheduled = false;
  private isWaiting = false;
  private isGraceOver = false;
  private outageReportedAt = -Infinity;
  private refusal?: Error;

  constructor(private transport: Transport, handlers: Record<string, AnyHandler>, private options: WorkOptions) {
    const { concurrency = 1, graceMs = 0, name = hostname(), queues, tags } = options;
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > 1000)
      throw new RangeError(`concurrency: expected an integer, 1..1000, not ${concurrency}`);
    if (!(graceMs >= 0 && graceMs <= 86_400_000)) throw new RangeError(`graceMs: expected 0..86400000, not ${graceMs}`);
    for (const [signature, handler] of Object.entries(handlers)) this.handlers.set(signature.split("(")[0], handler);
    this.identity = { worker: `${name}~${randomBytes(4).toString("hex")}`, handlers: Object.keys(handlers), queues, tags };
    this.free = concurrency;
    setMaxListeners(0, this.reporting.signal);
  }

  async run(): Promise<void> {
    const { signal, graceMs = 25_000 } = this.options, stop = () => this.leasing.abort();
    if (signal?.aborted) return;
    signal?.addEventListener("abort", stop);
    this.schedule();
    await new Promise((resolve) => this.leasing.signal.addEventListener("abort", resolve));
    signal?.removeEventListener("abort", stop);

    const lastLease = setTimeout(() => this.waiting.abort(), Math.min(LAST_LEASE_MS, graceMs + LAST_REPORTS_MS / 2));
    await this.settle(graceMs);
    this.isGraceOver = true;
    for (const controller of this.running) controller.abort(new Stopped("shutdown"));
    await this.settle(LAST_REPORTS_MS);
    clearTimeout(lastLease);
    if (this.pending.size) this.warn("the shutdown left jobs unfinished or unreported; they run again when their leases expire");
    this.reporting.abort();
    if (this.refusal) throw this.refusal;
  }

  /** Wait until nothing is pending, for at most this long. */
  private async settle(ms: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined, isLate = false;
    const late = new Promise((resolve) => (timer = setTimeout(() => resolve((isLate = true)), ms)));
    while (this.pending.size && !isLate) await Promise.race([Promise.all(this.pending), late]);
    clearTimeout(timer);
  }

  private track(promise: Promise<void>): void {
    this.pending.add(promise);
    void promise.finally(() => this.pending.delete(promise));
  }

  private warn(message: string, cause?: unknown): void {
    const error = new Error(cause instanceof Error ? `${message}: ${cause.message}` : message, { cause });
    if (this.reporting.signal.aborted) return;
    if (this.options.onError) this.options.onError(error);
    else console.error(`dtss: ${error.message}`);
  }

  private async post<T>(path: string, body: object, call?: Call): Promise<T> {
    const onOutage = (error: DtssError) => {
      if (performance.now() < this.outageReportedAt + OUTAGE_REPORT_MS) return;
      this.outageReportedAt = performance.now();
      this.warn("waiting for the scheduler", error);
    };
    return parse<T>(await this.transport.call(path, { body, onOutage, signal: this.reporting.signal, ...call }));
  }

  /** Make a lease call after this turn of the event loop, so that the jobs that end in it share the call. */
  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    setImmediate(() => {
      const max = this.leasing.signal.aborted ? 0 : this.free;
      this.isScheduled = false;
      if (this.completions.length || (max && !this.isWaiting)) this.track(this.lease(max, this.completions.splice(0)));
    });
  }

  /** A call with completions does not wait for jobs, so at most one call does. */
  private async lease(max: number, completions: Completion[]): Promise<void> {
    const waits = !completions.length, call = waits ? { waitMs: LEASE_WAIT_MS, signal: this.waiting.signal } : {};
    const body = { ...this.identity, max, wait_ms: call.waitMs ?? 0, complete: completions.map((each) => each.body) };
    let reply: { leases: Lease[]; completed: { error?: string }[] } = { leases: [], completed: [] };
    this.free -= max;
    this.isWaiting ||= waits;
    try {
      reply = await this.post("/leases", body, call);
    } catch (error) {
      // A rejected batch may be the fault of one result, so its jobs report separately instead.
      if (waits && !this.leasing.signal.aborted) this.leasing.abort((this.refusal = error as Error));
    }
    if (waits) this.isWaiting = false;
    this.free += max - reply.leases.length;
    completions.forEach(({ settle }, i) => settle(i in reply.completed && !reply.completed[i].error));
    for (const lease of reply.leases)
      this.track(this.isGraceOver ? this.report(lease, "release", {}) : this.attempt(lease));
    this.schedule();
  }

  private async attempt(lease: Lease): Promise<void> {
    const { id, attempt, queue, traceparent } = lease, controller = new AbortController();
    const dependencies = lease.dependencies.map((each) => ({ id: each.id, result: decode(each.result, each.result_base64) }));
    const job: Job = { id, attempt, queue, traceparent, dependencies, get signal() { return controller.signal; } };
    const stopExtending = this.keepExtending(lease, job, controller);
    let verb = "complete", body: object;
    this.running.add(controller);
    try {
      body = encode("result", await this.handlers.get(lease.handler)!(decode(lease.args, lease.args_base64), job));
    } catch (error) {
      const isShutdown = (controller.signal.reason as Stopped | undefined)?.reason === "shutdown";
      [verb, body] = isShutdown ? ["release", {}] : ["fail", failure(error)];
    }
    this.running.delete(controller);
    stopExtending();
    if (verb !== "complete") await this.report(lease, verb, body);
    this.free++;
    this.schedule();
    if (verb !== "complete") return;
    const isRecorded = await new Promise((settle) => this.completions.push({ body: { lease: lease.lease, ...body }, settle }));
    if (!isRecorded) await this.report(lease, verb, body);
  }

  /** An outcome that the scheduler or JSON cannot take fails the job, because a retry would produce it again. */
  private async report(lease: Lease, verb: string, body: object): Promise<void> {
    const send = (action: string, content: object) => this.post(`/leases/${lease.lease}/${action}`, content);
    await send(verb, body).catch((error: Error) => {
      if (error instanceof DtssError && error.status !== 400 && error.status !== 413) throw error;
      return send("fail", { error: `cannot report the outcome: ${error.message}`, retry: false });
    }).catch((error: DtssError) => {
      if (!isStop(error.reason)) this.warn(`job ${lease.id}: the outcome was not recorded`, error);
    });
  }

  /** Return the function that stops the extensions. An outage stops no handler, because leases survive a failover. */
  private keepExtending(lease: Lease, job: Job, controller: AbortController): () => void {
    const timeoutAt = performance.now() + (lease.timeout_ms || Infinity);
    let timer: NodeJS.Timeout;
    const plan = (expiresInMs: number) => {
      // Node.js creates a signal at its first use, which costs more than the rest of a short job.
      const timeoutMs = !lease.timeout_ms || controller.signal.aborted ? Infinity : timeoutAt - performance.now();
      timer = setTimeout(() => void extend(), Math.max(EXTEND_MS_MIN, Math.min(expiresInMs / 3, EXTEND_MS_MAX, timeoutMs)));
    };
    const extend = async () => {
      type Reply = { stop: boolean; reason: "cancel" | "timeout"; expires_in_ms: number };
      const isRunning = () => this.running.has(controller) && !this.reporting.signal.aborted, { progress } = job;
      try {
        const reply = await this.post<Reply>(`/leases/${lease.lease}/extend`, { progress });
        if (isRunning() && reply.stop) controller.abort(new Stopped(reply.reason));
        if (isRunning()) plan(reply.expires_in_ms);
      } catch (error) {
        const { status, reason } = error as DtssError;
        if (!isRunning()) return;
        if (status === 409 || !progress) return controller.abort(new Stopped(isStop(reason) ? reason : "lost"));
        this.warn(`job ${job.id}: the progress was not recorded`, error);
        job.progress = undefined;
        plan(0);
      }
    };
    plan(lease.expires_in_ms);
    return () => clearTimeout(timer);
  }
}
