// SPDX-License-Identifier: MIT
// The worker loop. The scheduler decides every outcome; this file only takes jobs, starts them and reports their outcomes.
import { randomBytes } from "node:crypto";
import { setMaxListeners } from "node:events";
import { hostname } from "node:os";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { types } from "node:util";
import { type AnyHandler, Attempt, type Declaration, type Host, type Lease, type Outcome, isStop } from "./attempt.js";
import { OUTPUT_PAGES_MAX } from "./attempt.js";
import { checkFields } from "./fields.js";
import type { Hooks } from "./hooks.js";
import { RELEASE, tooOld } from "./release.js";
import { Reserve } from "./reserve.js";
import { type Call, DtssError, type Transport, detailsOf } from "./transport.js";
import { parse } from "./values.js";

/** A lease call waits briefly, so that a shutdown can let it end. Aborting it could lose the jobs in its response. */
const LEASE_WAIT_MS = 1_000;
/** A lease call that is still open this long after the start of a shutdown is aborted. */
const LAST_LEASE_MS = 5_000;
/** After the grace period, aborted handlers have this long to end and to be reported, and hooks to finish. */
const LAST_REPORTS_MS = 4_000;
const TICK_MS = 100;
/** While plenty of jobs are held, outcomes wait this long to share a request. */
const GATHER_MS = 4;
/** The scheduler gives a worker at most this many leases. */
const LEASES_MAX = 1_000;
/** After starting handlers for this long, the worker lets the event loop serve its requests, for at most CATCH_UP_MS. */
const SLICE_MS = 500;
const CATCH_UP_MS = 1_000;
const OUTAGE_REPORT_MS = 60_000;
/** A scheduler that is too old for the worker is asked for jobs again after this time. */
const UPGRADE_POLL_MS = 1_000;
/** A proxy may reject one outcome every time, for example because of its content. These pages take about six minutes. */
const OUTCOME_PAGES_MAX = 500;

export interface WorkOptions extends Hooks {
  /** The number of jobs that run at a time, from 1 to 1,000 (default: 1). */
  concurrency?: number;
  /**
   * The most short jobs to hold beyond `concurrency`, up to 1,000 (default: 0). Slots then do not wait for the scheduler, but
   * more jobs run twice after a crash.
   */
  prefetch?: number;
  /** The queues to serve (default: all). */
  queues?: string[];
  tags?: string[];
  /** The worker's name, which gets a random suffix (default: the host name). With a worker token, use the token's name. */
  name?: string;
  /** If this is false, `job.log` does nothing (default: true). Errors and emitted values are still stored. */
  logs?: boolean;
  /** Abort this to shut down. */
  signal?: AbortSignal;
  /** How long running jobs may continue at a shutdown, up to a day (default: 25,000). */
  graceMs?: number;
  /**
   * Receives outages, a scheduler that is too old, unrecorded outcomes, stuck handlers and failed hooks
   * (default: print them). It must not throw. A shutdown waits for its promise. For the errors of handlers, see onFailure.
   */
  onError?: (error: Error) => void;
}

/** A success that waits for the next lease call. */
interface Completion {
  body: object;
  durationMs: number;
  settle: (isRecorded: boolean) => void;
}

/** The members of a lease call that ask for jobs. */
interface Demand {
  max: number;
  slots?: number;
  prefetch?: number;
}

interface Page {
  leases: Lease[];
  completed: { error?: string }[];
  recall?: boolean;
}

/** Every request for jobs states the worker's release. An older scheduler rejects that member, so it can lease no job. */
const isTooOld = (error: unknown) => detailsOf(error).field === "release";

/** Return the handler with its options. Throws a TypeError if calling it would not run its body. */
export function checked(signature: string, declared: AnyHandler | Declaration): Declaration {
  const isDeclaration = typeof declared === "object" && declared !== null && "handler" in declared;
  const { handler, durable = false } = isDeclaration ? declared : { handler: declared };
  if (isDeclaration) checkFields(`handler "${signature}"`, declared, ["handler", "durable"]);
  if (typeof durable !== "boolean") throw new TypeError(`handler "${signature}": durable: expected true or false`);
  if (typeof handler !== "function") throw new TypeError(`handler "${signature}": expected a function`);
  if (types.isGeneratorFunction(handler))
    throw new TypeError(`handler "${signature}": the body of a generator function would not run; use an async function`);
  return { handler, durable };
}

export class Worker implements Host {
  readonly hooks: Hooks;
  readonly storesLogs: boolean;
  readonly token?: string;
  private readonly handlers = new Map<string, Declaration>();
  private readonly identity: object;
  readonly description = { host: hostname() || "localhost", pid: process.pid, started_at: new Date().toISOString() };
  /** The attempts whose handlers run, or whose outcomes are being reported. */
  private readonly running = new Set<Attempt>();
  private readonly pending = new Set<Promise<void>>();
  /** The number of unfinished calls of hooks. A count does not grow in memory if they never finish. */
  private openHooks = 0;
  private onHooksFinished?: () => void;
  /** The open requests, except the one that waits for jobs. */
  private readonly requests = new Set<Promise<unknown>>();
  private readonly completions: Completion[] = [];
  private readonly leasing = new AbortController();
  private readonly waiting = new AbortController();
  private readonly reporting = new AbortController();
  private readonly reserve = new Reserve();
  /** The slots that run no job, and the number of them that calls without prefetching have offered. */
  private free: number;
  private offered = 0;
  private isScheduled = false;
  private isWaiting = false;
  /** Responses can overtake each other, so no other call asks for jobs while one with prefetching is open. */
  private isPrefetching = false;
  /** How many of the returned leases the scheduler has heard of. */
  private reportedReturns = 0;
  private gathering?: NodeJS.Timeout;
  /** The scheduler's length of a lease, and the time before which the worker does not prefetch. */
  private leaseMs = 30_000;
  private prefetchesFrom = 0;
  private isGraceOver = false;
  private sliceEndsAt = 0;
  private catchingUp?: Promise<void>;
  private outageReportedAt = -Infinity;
  /** While the worker waits for an upgrade of the scheduler, the time at which it asks for jobs again. */
  private asksAgainAt?: number;
  private hasReportedOldScheduler = false;
  private refusal?: Error;

  constructor(private transport: Transport, handlers: Record<string, AnyHandler | Declaration>, private options: WorkOptions) {
    const { concurrency = 1, prefetch = 0, graceMs = 0, name = hostname(), queues, tags, logs = true } = options;
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > 1000)
      throw new RangeError(`concurrency: expected an integer, 1..1000, not ${concurrency}`);
    if (!Number.isInteger(prefetch) || prefetch < 0 || prefetch > LEASES_MAX)
      throw new RangeError(`prefetch: expected an integer, 0..1000, not ${prefetch}`);
    if (!(graceMs >= 0 && graceMs <= 86_400_000)) throw new RangeError(`graceMs: expected 0..86400000, not ${graceMs}`);
    if (typeof logs !== "boolean") throw new TypeError("logs: expected true or false");
    if (queues?.length === 0) throw new TypeError("queues: expected at least one queue; omit it to serve all");
    const signatures = Object.keys(handlers).filter((signature) => handlers[signature] !== undefined);
    for (const signature of signatures) this.handlers.set(signature.split("(")[0], checked(signature, handlers[signature]));
    this.identity = { worker: `${name}~${randomBytes(4).toString("hex")}`, handlers: signatures, queues, tags };
    this.free = concurrency;
    this.hooks = options;
    this.storesLogs = logs;
    this.token = transport.token;
    setMaxListeners(0, this.reporting.signal);
  }

  async run(): Promise<void> {
    const { signal, graceMs = 25_000 } = this.options, stop = () => this.leasing.abort();
    if (signal?.aborted) return;
    if (signal instanceof EventTarget) setMaxListeners(0, signal); // A worker for each queue may share it.
    signal?.addEventListener("abort", stop);
    // This timer also keeps the process alive while all handlers wait for something that cannot happen.
    const ticker = setInterval(() => this.tick(), TICK_MS);
    this.schedule();
    await new Promise((resolve) => this.leasing.signal.addEventListener("abort", resolve));
    signal?.removeEventListener("abort", stop);
    this.fill();

    const lastLease = setTimeout(() => this.waiting.abort(), Math.min(LAST_LEASE_MS, graceMs + LAST_REPORTS_MS / 2));
    const deadline = performance.now() + graceMs + LAST_REPORTS_MS;
    await this.settle(graceMs);
    this.isGraceOver = true;
    this.fill();
    for (const attempt of this.running) attempt.stop("shutdown");
    await this.settle(LAST_REPORTS_MS);
    clearInterval(ticker);
    clearTimeout(lastLease);
    clearTimeout(this.gathering);
    if (this.pending.size) this.warn("the shutdown left jobs unfinished or unreported; they run again when their leases expire");
    await this.settleHooks(deadline - performance.now());
    if (this.openHooks) this.warn(`the shutdown has ended before all hooks had finished (unfinished calls: ${this.openHooks})`);
    this.reporting.abort();
    if (this.refusal) throw this.refusal;
  }

  /** Wait until no hook runs, for at most this long. */
  private async settleHooks(ms: number): Promise<void> {
    if (!this.openHooks) return;
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.onHooksFinished = resolve;
      timer = setTimeout(resolve, Math.max(0, ms));
    });
    clearTimeout(timer);
  }

  trackHook(call: Promise<unknown>): void {
    this.openHooks++;
    void call.finally(() => {
      if (--this.openHooks === 0) this.onHooksFinished?.();
    });
  }

  /** Wait until nothing is pending, for at most this long. */
  private async settle(ms: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined, isLate = false;
    const late = new Promise((resolve) => (timer = setTimeout(() => resolve((isLate = true)), ms)));
    while (this.pending.size && !isLate) await Promise.race([Promise.all(this.pending), late]);
    clearTimeout(timer);
  }

  private tick(): void {
    const now = performance.now();
    for (const attempt of this.running) attempt.tick(now);
    this.fill();
    if (this.asksAgainAt === undefined || now < this.asksAgainAt) return;
    this.asksAgainAt = undefined;
    this.schedule();
  }

  private track(promise: Promise<void>): void {
    this.pending.add(promise);
    void promise.finally(() => this.pending.delete(promise));
  }

  warn(message: string, cause?: unknown): void {
    const error = new Error(cause instanceof Error ? `${message}: ${cause.message}` : message, { cause });
    if (this.reporting.signal.aborted) return;
    if (this.options.onError) this.trackHook(Promise.resolve(this.options.onError(error)));
    else console.error(`dtss: ${error.message}`);
  }

  async post<T>(path: string, body: object | string | undefined, call?: Call): Promise<T> {
    const onOutage = (error: DtssError) => {
      if (performance.now() < this.outageReportedAt + OUTAGE_REPORT_MS) return;
      this.outageReportedAt = performance.now();
      this.warn("waiting for the scheduler", error);
    };
    const request = this.transport.call(path, { body, onOutage, signal: this.reporting.signal, ...call });
    if (!call?.waitMs) this.requests.add(request);
    return parse<T>(await request.finally(() => this.requests.delete(request)));
  }

  /** Make a lease call after this turn of the event loop, so that the jobs that end in it share the call. */
  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.track(nextTurn().then(() => {
      const demand = this.demand(), hasNews = this.completions.length > 0 || this.reserve.hasNews;
      this.isScheduled = false;
      return hasNews || (demand.max && !this.isWaiting) ? this.lease(demand) : undefined;
    }));
  }

  /** Return what the next lease call asks for. With prefetching, the scheduler counts the jobs that the worker has. */
  private demand(): Demand {
    const { concurrency: slots = 1, prefetch = 0 } = this.options, max = Math.min(slots + prefetch, LEASES_MAX);
    if (this.leasing.signal.aborted || this.isPrefetching || this.asksAgainAt !== undefined) return { max: 0 };
    if (this.mayPrefetch()) return { max, slots, prefetch: max - slots };
    return { max: Math.max(0, this.free - this.offered) };
  }

  private mayPrefetch(): boolean {
    return Boolean(this.options.prefetch) && performance.now() >= this.prefetchesFrom;
  }

  private pausePrefetching(ms: number): void {
    this.prefetchesFrom = Math.max(this.prefetchesFrom, performance.now() + ms);
  }

  /** A call that ends leases does not wait for jobs, and at most one call does. */
  private async lease(demand: Demand): Promise<void> {
    const completions = this.completions.splice(0), { started, returned } = this.reserve.takeNews();
    const waits = demand.max > 0 && !this.isWaiting && !completions.length && !returned.length;
    const offered = demand.slots ? 0 : demand.max;
    const prefetches = this.mayPrefetch(), knownReturns = this.reportedReturns + returned.length;
    const call: Call = waits ? { waitMs: LEASE_WAIT_MS, signal: this.waiting.signal } : { pagesMax: 0 };
    const body = {
      ...(demand.max > 0 && { release: RELEASE, steps: true, ...this.description }),
      ...this.identity,
      ...demand,
      wait_ms: call.waitMs ?? 0,
      complete: completions.map(({ body, durationMs }) => (prefetches ? { ...body, duration_ms: durationMs } : body)),
      extended_leases: true,
      started: started.length ? started : undefined,
      returned: returned.length ? returned.map((each) => each.lease) : undefined,
    };
    let reply: Page = { leases: [], completed: [] };
    // The leases in a lost response occupy slots until they expire, unless the worker counts its free slots itself.
    if (demand.max) call.onFailure = (error) => isTooOld(error) || this.pausePrefetching(this.leaseMs + LAST_LEASE_MS);
    clearTimeout(this.gathering);
    this.gathering = undefined;
    this.offered += offered;
    this.isWaiting ||= waits;
    if (demand.slots) this.isPrefetching = true;
    try {
      reply = await this.post<Page>("/leases", body, call);
      if (demand.max) this.hasReportedOldScheduler = false;
    } catch (error) {
      // A rejected batch may be the fault of one result, so its jobs report separately instead.
      if (isTooOld(error)) this.awaitUpgrade(error);
      else if (waits && !this.leasing.signal.aborted) this.leasing.abort((this.refusal = error as Error));
      for (const lease of returned) this.release(lease);
    }
    if (waits) this.isWaiting = false;
    if (demand.slots) this.isPrefetching = false;
    this.offered -= offered;
    this.leaseMs = reply.leases[0]?.expires_in_ms ?? this.leaseMs;
    completions.forEach(({ settle }, i) => settle(i in reply.completed && !reply.completed[i].error));
    if (!this.catchingUp) this.sliceEndsAt = performance.now() + SLICE_MS;
    this.reserve.add(reply.leases);
    this.reportedReturns += returned.length;
    // Jobs that the scheduler has sent before it knew of a return would overtake the returned ones.
    this.fill(reply.recall || (reply.leases.length > 0 && this.reserve.returnCount > knownReturns));
    this.schedule();
  }

  /** Pause the requests for jobs. Extensions and outcomes do not state the release, so running jobs continue. */
  private awaitUpgrade(error: unknown): void {
    this.asksAgainAt = performance.now() + UPGRADE_POLL_MS;
    if (!this.hasReportedOldScheduler) this.warn(tooOld(detailsOf(error).olderRelease, "worker"));
    this.hasReportedOldScheduler = true;
  }

  /** Give the free slots to the oldest leases, after giving back those that must not wait any longer. */
  private fill(isRecalled = false): void {
    const { reserve } = this;
    if (!reserve.size) return;
    if (isRecalled || this.leasing.signal.aborted || reserve.isOverdue) {
      reserve.recall();
      this.schedule();
    }
    // An ordinary lease finds no slot if a handler has outlived its own lease, which the scheduler cannot know.
    if (reserve.isOverdue || this.isGraceOver) {
      this.pausePrefetching(this.leaseMs);
      for (const lease of reserve.clear()) this.release(lease);
    }
    while (this.free > 0 && reserve.size) this.track(this.attempt(reserve.start()));
  }

  private release(lease: Lease): void {
    this.track(this.report(lease, { verb: "release", body: {} }));
  }

  /** Handlers that block would add up to more than a lease if nothing could run between them. */
  private async awaitTurn(): Promise<void> {
    await nextTurn();
    while (performance.now() > this.sliceEndsAt) {
      await (this.catchingUp ??= this.catchUp());
      await nextTurn();
    }
  }

  /** Let the due extensions and the outcomes reach the scheduler. A request needs several turns of the event loop. */
  private async catchUp(): Promise<void> {
    await nextTurn();
    this.tick();
    await Promise.race([Promise.allSettled(this.requests), sleep(CATCH_UP_MS, undefined, { ref: false })]);
    this.sliceEndsAt = performance.now() + SLICE_MS;
    this.catchingUp = undefined;
  }

  private async attempt(lease: Lease): Promise<void> {
    const attempt = new Attempt(lease, this.handlers.get(lease.handler)!, this);
    this.free--;
    this.running.add(attempt);
    await this.awaitTurn();
    const startedAt = performance.now(), outcome = await attempt.run();
    const durationMs = Math.ceil(performance.now() - startedAt);
    this.reserve.end(lease);
    if (outcome && outcome.verb !== "complete") await this.report(lease, outcome, attempt);
    this.free++;
    this.fill();
    // Reporting when half of the jobs are done lets the next ones arrive while the other half runs.
    if (this.reserve.size > this.completions.length) this.gathering ??= setTimeout(() => this.schedule(), GATHER_MS);
    else this.schedule();
    if (outcome?.verb === "complete") {
      const body = { lease: lease.lease, ...outcome.body, ...outcome.lastLog };
      const isRecorded = await new Promise((settle) => this.completions.push({ body, durationMs, settle }));
      if (!isRecorded) await this.report(lease, outcome, attempt);
    }
    this.running.delete(attempt);
    attempt.finish(durationMs);
  }

  /**
   * An outcome that the scheduler or JSON cannot take fails the job, because a retry would produce it again. The log must not
   * cause that, so a rejected outcome is first sent again without it.
   */
  private async report(lease: Lease, { verb, body, lastLog }: Outcome, attempt?: Attempt): Promise<void> {
    const send = async (action: string, content: object, pagesMax = OUTCOME_PAGES_MAX) => {
      const path = `/leases/${lease.lease}/${action}`;
      const extras = this.hooks.onFailure && action !== "complete" ? { report_retry: true } : {};
      const reply = await this.post<{ will_retry?: boolean }>(path, { ...content, ...extras }, { pagesMax });
      attempt?.noteRetry(reply.will_retry);
    };
    const sendBare = () => send(verb, body);
    const sent = lastLog ? send(verb, { ...body, ...lastLog }, OUTPUT_PAGES_MAX).catch(sendBare) : sendBare();
    await sent.catch((error: Error) => {
      if (error instanceof DtssError && error.status !== 400 && error.status !== 413) throw error;
      attempt?.noteFailure(error);
      return send("fail", { error: `cannot report the outcome: ${error.message}`, retry: false });
    }).catch((error: DtssError) => {
      if (!isStop(error.reason)) this.warn(`job ${lease.id}: the outcome was not recorded`, error);
      return attempt?.noteRefusal(error);
    });
  }
}
