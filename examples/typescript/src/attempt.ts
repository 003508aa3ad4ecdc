// SPDX-License-Identifier: MIT
// One leased job: its handler, the extensions of its lease, and its progress.
import { setTimeout as delay } from "node:timers/promises";
import { inspect } from "node:util";
import type { Hooks, JobStart } from "./hooks.js";
import { Fatal, type Job, JobFailed, type Progress, RetryAfter, Snooze, StepFailed, type StepOptions } from "./job.js";
import { Stopped, Suspended } from "./job.js";
import type { StepPage } from "./journal.js";
import { type LastLog, Output } from "./output.js";
import { type Dependency, checkInputs, decodeDependency, encodeResult, messageOf } from "./results.js";
import { Run } from "./run.js";
import { type Scope, currentScope, scopeOfJob, scopeWithin } from "./scope.js";
import { step } from "./steps.js";
import { type Call, DtssError, detailsOf } from "./transport.js";
import { decode } from "./values.js";
import { receive, sleep } from "./waits.js";

/** A cancellation arrives with an extension, so this bounds its delay. */
const EXTEND_MS_MAX = 5_000;
/** An extension is repeated on a new connection after this part of a lease without a response. */
const SILENCE_SHARE = 4;
/** A change of progress is sent at most this often. */
const PROGRESS_MS = 400;
/** A handler has this long to return after the end of its attempt, or after a timeout if it has never read its signal. */
const STOP_MS = 1_000;
/** Any other handler may take this long to stop before it is reported. */
const SLOW_STOP_MS = 30_000;
/** A run with a replay or a pending wait gives other promises this long; see RunHost.graceMs. */
const FOREIGN_AWAIT_MS = 1_000;
/** A timer of Node.js cannot wait longer. */
const TIMER_MS_MAX = 2 ** 31 - 1;
/** A proxy may reject a request with output every time, because of its content. */
export const OUTPUT_PAGES_MAX = 5;
const ERROR_BYTES_MAX = 65_536;
/** The first line of an error is cut to this length, so that the advice after it fits into the outcome. */
const ADVISED_CHARACTERS_MAX = 200;
const MESSAGE_BYTES_MAX = 255;

export type AnyHandler = (args: unknown, job: Job) => unknown;

/** A handler with its options. */
export interface Declaration {
  handler: AnyHandler;
  durable?: boolean;
}

export interface Lease extends Pick<Job, "id" | "attempt" | "fence" | "token" | "queue" | "traceparent"> {
  lease: string;
  handler: string;
  args?: unknown;
  args_base64?: string;
  expires_in_ms: number;
  timeout_ms?: number;
  prefetched?: boolean;
  /** The job's last run was suspended, so the output of the replay is stored already. */
  resumed?: boolean;
  dependencies: Dependency[];
  /** The job's step records, if they are few. */
  steps?: StepPage["steps"];
}

/** The request that ends a lease. */
export interface Outcome {
  verb: "complete" | "fail" | "release" | "suspend";
  body: object;
  /** Further members of the body, without which the outcome counts too. */
  lastLog?: LastLog;
}

/** The services of the worker. */
export interface Host {
  readonly hooks: Hooks;
  /** The members of a request that describe the worker's process. */
  readonly description: object;
  readonly storesLogs: boolean;
  /** The worker's bearer token, which no log may contain. */
  readonly token?: string;
  /** The test mode replaces the scheduler and the delays. */
  readonly test?: { transport: Scope["transport"]; graceMs: number };
  /** Without a body, the method is GET. */
  post<T>(path: string, body: object | string | undefined, call?: Call): Promise<T>;
  warn(message: string, cause?: unknown): void;
  /** Make a shutdown wait for this call of a hook. */
  trackHook(call: Promise<unknown>): void;
}

interface Extension {
  stop: boolean;
  reason: "cancel" | "timeout";
  expires_in_ms: number;
  extended_lease_ms?: number;
}

/** Return true if this reason of an attempt means that the scheduler has stopped it on purpose. */
export const isStop = (reason?: string): reason is "cancel" | "timeout" => reason === "cancel" || reason === "timeout";

const wholeMs = (ms: number) => Math.max(0, Math.ceil(ms));

/** A step's error that escapes the handler keeps its meaning for the retries. */
function decisiveError(error: unknown): unknown {
  if (!(error instanceof StepFailed)) return error;
  return error.cause === undefined && error.errorType === "Fatal" ? new Fatal() : decisiveError(error.cause);
}

/** The promise of a wait may reject before the handler awaits it, which must not end the process. */
function mayBeAwaitedLater<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}

/** These properties are not enumerable, so that a job can be logged or copied as data. */
function addMethods(job: Job, scope: Scope, { log, emit }: Pick<Job, "log" | "emit">): void {
  Object.defineProperties(job, {
    [scopeOfJob]: { value: scope },
    log: { value: log },
    emit: { value: emit },
    step: { value: (name: string, body: () => unknown, options?: StepOptions) => step(scopeWithin(scope), name, body, options) },
    sleep: { value: (...args: Parameters<Job["sleep"]>) => mayBeAwaitedLater(sleep(scopeWithin(scope), ...args)) },
    receive: { value: (...args: Parameters<Job["receive"]>) => mayBeAwaitedLater(receive(scopeWithin(scope), ...args)) },
  });
}

function failure(error: unknown, description: string, advice = ""): Outcome {
  const advise = (line: string) => (advice ? `${line.slice(0, ADVISED_CHARACTERS_MAX)}; ${advice}` : line);
  const text = Buffer.from(description.replace(/.*/, advise).replaceAll("\0", "\\0")).toString("utf8", 0, ERROR_BYTES_MAX);
  const cause = decisiveError(error);
  const next = cause instanceof RetryAfter ? { retry_after_ms: wholeMs(cause.ms) } : { retry: !(cause instanceof Fatal) };
  return { verb: "fail", body: { error: text, ...next } };
}

/** Return the integers and the short message that the scheduler stores, by the same rules as in Python. */
function storable(progress: Progress): Progress {
  if (typeof progress !== "object") return progress; // The scheduler rejects it.
  let done = progress.done ?? 0, total = progress.total ?? 0;
  if (total > 0 && total < 100 && (done % 1 || total % 1)) [done, total] = [Math.round((100 * done) / total), 100];
  if (total > 0) total = Math.max(done, total);
  const message = progress.message ?? "", { read } = new TextEncoder().encodeInto(message, new Uint8Array(MESSAGE_BYTES_MAX));
  return { ...progress, done: Math.floor(done), total: Math.floor(total), message: message.slice(0, read) };
}

export class Attempt {
  private readonly controller = new AbortController();
  private readonly job: Job;
  private readonly args: unknown;
  private readonly scope: Scope;
  private steps?: Run;
  /** It is created at its first use, so a job without output does not pay for it. */
  private output?: Output;
  private stopReason?: Stopped["reason"];
  /** A handler that has never read its signal cannot have returned early. */
  private hasReadSignal = false;
  private sentProgress: Progress = {};
  private hasReportedProgressError = false;
  private state: "leased" | "extending" | "ended" = "leased";
  private isSettled = false;
  private handlerEnd?: "returned" | "thrown";
  /** A job that has blocked the event loop may have caused its own loss, and would do so again. */
  private mayExcuseLoss = true;
  private abandon?: () => void;
  // These are for the hooks. The first error counts, so a handler's own error precedes that of its report.
  private result: unknown;
  private failure?: { error: unknown };
  private willRetry?: boolean;
  private expiresInMs: number;
  // These are values of performance.now().
  private extendedAt = performance.now();
  private turnedAt = this.extendedAt;
  private readonly timeoutAt: number;
  private warnAt = Infinity;
  private abandonAt = Infinity;

  constructor(private readonly lease: Lease, private readonly declaration: Declaration, private readonly host: Host) {
    const { id, attempt, fence, token, queue, traceparent } = lease;
    const dependencies = lease.dependencies.map(decodeDependency);
    this.args = decode(lease.args, lease.args_base64);
    // Node.js creates a signal at its first use, which costs more than the rest of a short job.
    const readSignal = () => {
      this.hasReadSignal = true;
      return this.controller.signal;
    };
    const scope = (this.scope = {
      lease: lease.lease,
      isDurable: Boolean(declaration.durable),
      run: () => (this.steps ??= this.createRun()),
      isOver: () => this.isOver(),
      transport: host.test?.transport,
    });
    this.job = { id, attempt, fence, queue, traceparent, dependencies, get signal() { return readSignal(); } } as Job;
    addMethods(this.job, scope, {
      log: (...args) => void (host.storesLogs && this.openOutput()?.log(args)),
      emit: (value = null) => this.openOutput()?.emit(value),
    });
    if (token) Object.defineProperty(this.job, "token", { value: token }); // Logging a job must not reveal its token.
    this.expiresInMs = lease.expires_in_ms;
    this.timeoutAt = this.extendedAt + (lease.timeout_ms || Infinity);
  }

  /** Run the handler. Returns undefined if the scheduler has ended the attempt and the handler does not return. */
  async run(): Promise<Outcome | undefined> {
    this.notify("onStart", (event) => this.host.hooks.onStart?.(event));
    const outcome = await new Promise<Outcome | undefined>((resolve) => {
      this.abandon = () => resolve(undefined);
      void this.call().then(resolve);
    });
    if (!outcome) this.noteFailure(this.controller.signal.reason);
    this.isSettled = true;
    this.noteTurn(performance.now());
    const lastLog = this.output && (await this.output.close());
    return outcome && lastLog ? { ...outcome, lastLog } : outcome;
  }

  /** Returns undefined once the outcome is decided, because the scheduler takes no output after it. */
  private openOutput(): Output | undefined {
    const { host, lease } = this;
    if (this.isSettled) return undefined;
    return (this.output ??= new Output({
      append: (body) => host.post(`/leases/${lease.lease}/log`, body, { pagesMax: OUTPUT_PAGES_MAX }),
      isMuted: () => Boolean(lease.resumed) && !this.steps?.hasAdvanced,
      mask: (text) => this.mask(text),
      reportLostValues: (error) => {
        if (!isStop((error as DtssError).reason)) host.warn(`job ${lease.id}: emitted values were not stored`, error);
      },
    }));
  }

  private mask(text: string): string {
    for (const token of [this.host.token, this.lease.token]) if (token) text = text.replaceAll(token, "***");
    return text;
  }

  private async call(): Promise<Outcome> {
    try {
      if (this.stopReason) throw new Stopped(this.stopReason); // It was stopped while it waited for its turn.
      checkInputs(this.args, this.lease.dependencies);
      const { scope } = this, returned = currentScope.run(scope, this.declaration.handler, this.args, this.job);
      this.result = await (scope.isDurable ? scope.run().supervise(returned) : returned);
      this.handlerEnd = "returned";
      if (this.steps) await this.steps.succeed();
      return this.stopReason && this.hasReadSignal ? this.interruption() : this.completion();
    } catch (thrown) {
      this.handlerEnd ??= "thrown";
      const waitsAgain = thrown instanceof JobFailed && this.steps?.journal.holds(`#result/${thrown.id}`);
      const advice = waitsAgain ? `retry job ${thrown.id} before this one` : "";
      const error = this.steps ? await this.steps.fail(thrown) : thrown;
      if (error instanceof Suspended) return { verb: "suspend", body: {} };
      this.noteFailure(error);
      // A release without a delay would count as an interruption.
      if (error instanceof Snooze) return { verb: "release", body: { delay_ms: Math.max(1, wholeMs(error.ms)) } };
      return this.stopReason === "shutdown" ? { verb: "release", body: {} } : failure(error, this.mask(inspect(error)), advice);
    }
  }

  /** A durable handler that has thrown or was suspended runs again, and so do its other branches. Hooks are not among them. */
  private isOver(): boolean {
    if (this.handlerEnd !== "thrown") return this.handlerEnd === "returned";
    return !this.scope.isDurable || currentScope.getStore()?.run !== this.scope.run;
  }

  private createRun(): Run {
    const { host, lease, controller } = this;
    const pause = (ms: number) => delay(Math.min(ms, TIMER_MS_MAX), undefined, { signal: controller.signal, ref: false });
    return new Run({
      isDurable: this.scope.isDurable,
      page: lease.steps && { steps: lease.steps },
      graceMs: host.test?.graceMs ?? FOREIGN_AWAIT_MS,
      request: (path, body) => this.requestSteps(path, body),
      stopped: () => (this.stopReason ? (controller.signal.reason as Stopped) : undefined),
      mayReturnEarly: () => this.hasReadSignal,
      pause: (ms) => (host.test ? Promise.resolve() : pause(ms).catch(() => undefined)),
      warn: (message) => host.warn(`job ${lease.id}: ${message}`),
    });
  }

  /** Send a request about the job's steps. Like an extension, its response says whether the handler should stop. */
  private async requestSteps<T>(path: string, body?: object | string): Promise<T> {
    try {
      const reply = await this.host.post<T & Partial<Extension>>(`/leases/${this.lease.lease}/${path}`, body);
      if (reply.stop) this.stop(reply.reason!);
      return reply;
    } catch (error) {
      const { code, reason } = error as DtssError;
      if (code === "FENCED") this.stop(isStop(reason) ? reason : "lost");
      throw error;
    }
  }

  /** The handler may have returned with a part of its work, so the job runs again unless the scheduler has stopped it. */
  private interruption(): Outcome {
    const stopped: unknown = this.controller.signal.reason;
    this.noteFailure(stopped);
    return isStop(this.stopReason) ? failure(stopped, inspect(stopped)) : { verb: "release", body: {} };
  }

  /** A handler that returns unfinished work fails its job at once, because a retry would do the same. */
  private completion(): Outcome {
    try {
      const unreplayed = this.scope.isDurable && this.steps?.firstUnreplayed;
      return { verb: "complete", body: { ...encodeResult(this.result), ...(unreplayed && { unreplayed_step: unreplayed }) } };
    } catch (error) {
      this.noteFailure(error);
      return { verb: "fail", body: { error: `the handler has returned unfinished work: ${messageOf(error)}`, retry: false } };
    }
  }

  /** Note that the attempt has not succeeded. */
  noteFailure(error: unknown): void {
    this.failure ??= { error };
  }

  /** Note the scheduler's latest statement on whether the job runs again, if it has made one. */
  noteRetry(willRetry?: boolean): void {
    this.willRetry = willRetry ?? this.willRetry;
  }

  /** Note the error that the report of the outcome has met. */
  async noteRefusal(error: DtssError): Promise<void> {
    const { reason } = error;
    this.noteFailure(isStop(reason) || reason === "lost" ? new Stopped(reason) : error);
    await this.excuseLoss(error);
  }

  /** Call the hook for the outcome, once it has been reported. */
  finish(durationMs: number): void {
    const { failure, result, willRetry, host: { hooks } } = this;
    if (failure) this.notify("onFailure", (event) => hooks.onFailure?.({ ...event, ...failure, willRetry, durationMs }));
    else if (this.steps?.isSuspended) this.notify("onSuspend", (event) => hooks.onSuspend?.({ ...event, durationMs }));
    else this.notify("onSuccess", (event) => hooks.onSuccess?.({ ...event, result, durationMs }));
  }

  private notify(name: keyof Hooks, call: (event: JobStart) => unknown): void {
    if (!this.host.hooks[name]) return;
    const { job, args, lease: { handler } } = this;
    const done = new Promise((resolve) => resolve(call({ job, handler, args })));
    this.host.trackHook(done.catch((error: unknown) => this.host.warn(`job ${job.id}: the hook ${name} failed`, error)));
  }

  /** Abort the job's signal. Only the first reason counts. */
  stop(reason: Stopped["reason"]): void {
    if (this.stopReason || this.isSettled) return;
    this.stopReason = reason;
    const ignoresTimeout = reason === "timeout" && !this.hasReadSignal;
    if (isStop(reason)) this.warnAt = performance.now() + (ignoresTimeout ? STOP_MS : SLOW_STOP_MS);
    currentScope.run(this.scope, () => this.controller.abort(new Stopped(reason))); // The listeners belong to the handler.
  }

  /** Do what is due. The worker calls this regularly until it has reported the outcome. */
  tick(now: number): void {
    if (this.isSettled) return this.keepLease(now);
    this.noteTurn(now);
    if (now >= this.warnAt) {
      this.warnAt = Infinity;
      const cause = this.stopReason === "cancel" ? "a cancellation" : "a timeout";
      this.host.warn(`job ${this.job.id}: the handler still runs after ${cause}; make it stop when job.signal is aborted`);
    }
    if (now >= this.abandonAt && this.abandon) {
      this.abandonAt = Infinity;
      this.host.warn(`job ${this.job.id}: the attempt has ended, but the handler has not returned; its slot is free again`);
      this.abandon();
    }
    if (this.state === "leased" && this.needsExtension(now)) void this.extend();
  }

  /** The outcome may be on a slow line or on a dead connection. Its own response tells the worker about any error. */
  private keepLease(now: number): void {
    if (this.state !== "leased" || now - this.extendedAt < Math.min(this.expiresInMs / 3, EXTEND_MS_MAX)) return;
    this.state = "extending";
    this.extendedAt = now;
    this.sendExtension({}).then(() => (this.state = "leased"), () => (this.state = "ended"));
  }

  private sendExtension(body: object, call?: Call): Promise<Extension> {
    const firstResponseMs = this.expiresInMs / SILENCE_SHARE;
    const described = { ...body, ...this.host.description };
    return this.host.post(`/leases/${this.lease.lease}/extend`, described, { firstResponseMs, ...call });
  }

  private noteTurn(now: number): void {
    if (now - this.turnedAt > this.expiresInMs / 2) this.mayExcuseLoss = false;
    this.turnedAt = now;
  }

  /** Note the error's verdict. If the lease has expired, release it, so that the loss does not count against `lost_max`. */
  private async excuseLoss(error: DtssError): Promise<void> {
    this.noteRetry(detailsOf(error).will_retry);
    if (error.reason !== "lost" || !this.mayExcuseLoss) return;
    this.mayExcuseLoss = false;
    const release = this.host.post(`/leases/${this.lease.lease}/release`, {});
    await release.catch((again: unknown) => this.noteRetry(detailsOf(again).will_retry)); // The status is 409 again.
  }

  private needsExtension(now: number): boolean {
    const sinceMs = now - this.extendedAt, { done, total, message } = this.job.progress ?? {}, sent = this.sentProgress;
    const hasNewProgress = done !== sent.done || total !== sent.total || message !== sent.message;
    const awaitsTimeout = now >= this.timeoutAt && !this.stopReason;
    return awaitsTimeout || sinceMs >= Math.min(this.expiresInMs / 3, hasNewProgress ? PROGRESS_MS : EXTEND_MS_MAX);
  }

  /** An outage stops no handler, because leases survive a failover, and an extended lease also a partition. */
  private async extend(): Promise<void> {
    const { progress } = this.job;
    this.state = "extending";
    this.extendedAt = performance.now();
    this.sentProgress = { ...progress };
    try {
      const reply = (progress && (await this.sendProgress(progress))) || (await this.sendExtension({}));
      this.state = "leased";
      this.expiresInMs = reply.expires_in_ms;
      if (reply.stop) this.stop(reply.reason);
      // The scheduler enforces no timeout after a cancellation, so only the expiry of the lease can end this attempt.
      if (reply.reason === "cancel" && this.extendedAt >= this.timeoutAt)
        this.endAt(performance.now() + Math.max(this.expiresInMs, reply.extended_lease_ms ?? 0));
    } catch (error) {
      const { reason } = error as DtssError;
      this.stop(isStop(reason) ? reason : "lost");
      // The result of a lost lease can still be recorded, so its handler keeps the slot until the timeout.
      const wasStopped = isStop(reason) || isStop(this.stopReason);
      this.endAt(Math.max(performance.now(), wasStopped ? 0 : this.timeoutAt));
      await this.excuseLoss(error as DtssError);
    }
  }

  /** Stop extending the lease, and give up on the handler shortly after this time. */
  private endAt(time: number): void {
    this.state = "ended";
    this.abandonAt = time + STOP_MS;
  }

  /** Returns undefined after any error, because progress that the scheduler or a proxy rejects must not cost the lease. */
  private async sendProgress(progress: Progress): Promise<Extension | undefined> {
    try {
      return await this.sendExtension({ progress: storable(progress) }, { pagesMax: 0 });
    } catch (error) {
      const isInvalid = !(error instanceof DtssError) || error.code === "INVALID";
      if (isInvalid && !this.hasReportedProgressError) this.host.warn(`job ${this.job.id}: the progress was not recorded`, error);
      this.hasReportedProgressError ||= isInvalid;
      return undefined;
    }
  }
}
