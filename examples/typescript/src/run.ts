// SPDX-License-Identifier: MIT
// One run of a handler that uses steps: its replay, its pending waits, and its end.
//
// A pending wait does not end the run by itself, because it may lose a race. The run suspends when only such waits are left.
// Several waits end in the order in which they were over, so the winner of a race does not depend on when the job runs.
import { Fatal, Snooze, Stopped, Suspended } from "./job.js";
import { Journal, type LeaseRequest, type StepPage } from "./journal.js";
import { Counter, type StepRecord, type WaitRequest, type WaitResponse, isOutcome } from "./records.js";
import { DtssError } from "./transport.js";
import { Turns } from "./turns.js";

/** While a run continues beside pending waits, it checks them again after this time. */
const RECHECK_MS = 200;
/** After a handler has failed, its running steps have this long to finish and to be recorded. */
const LAST_STEPS_MS = 30_000;
/** A job whose records or requests are in doubt runs again after this time, without using a retry. */
export const OUTAGE_SNOOZE_MS = 5_000;
const RECORDS_TOO_BIG = "cannot record a step: the awaited results, messages and steps of this job exceed 16 MiB; " +
  "return less from each, such as an ID, or split the job";
const WAITS_FIX = "use results(ids) for a list of jobs, and the option timeout of receive instead of a race with sleep";

/** The services of the attempt. */
export interface RunHost {
  readonly isDurable: boolean;
  /** The first page of records, if it is known without a request. */
  readonly page?: StepPage;
  /** How long a handler may await something other than its steps and waits before the run goes on without it. */
  readonly graceMs: number;
  readonly request: LeaseRequest;
  /** Return the reason if the handler should stop. */
  stopped(): Stopped | undefined;
  /** Return true if the handler has read its signal, so that its code may have returned early. */
  mayReturnEarly(): boolean;
  /** Wait in this process. It returns early when the handler should stop. */
  pause(ms: number): Promise<void>;
  warn(message: string): void;
}

interface PendingWait {
  request: WaitRequest;
  /** The scheduler has yet to be asked, for the first time or again. */
  isDue: boolean;
  /** The number of the latest request about the wait. */
  asked: number;
  /** The response that has said that the wait is over, without recording that. */
  over?: WaitResponse;
  /** The number of outcomes that the handler had seen when the wait began. */
  turn: number;
  resolve: (record: StepRecord) => void;
  reject: (error: unknown) => void;
}

function byEnd({ over: a }: PendingWait, { over: b }: PendingWait): number {
  return (a?.over_us ?? 0) - (b?.over_us ?? 0) || (a?.message_number ?? 0) - (b?.message_number ?? 0);
}

const never = () => new Promise<never>(() => {});

export class Run {
  readonly journal: Journal;
  readonly counter = new Counter();
  /** A step or a request without a record has begun, a wait without one has ended, or the run has failed. */
  hasAdvanced = false;
  private suspend?: (reason: Suspended) => void;
  /** The positions of the recorded outcomes that the handler has not asked for yet. */
  private readonly unreplayed = new Map<string, number>();
  private turns?: Turns;
  private loading?: Promise<void>;
  private waits: PendingWait[] = [];
  private turn = 0;
  private isChecking = false;
  private checks = 0;
  /** A wait is over, and the others must not overtake it while its record is prepared. */
  private isEndingWait = false;
  /** The number of steps and other operations that are under way, and of those among them that are not steps. */
  private active = 0;
  private activeRequests = 0;
  private onInactive?: () => void;
  private state: "running" | "ending" | "ended" | "suspended" = "running";
  /** An error that decides the run's outcome, even if the handler catches it. */
  private failure?: Error;
  private hasWarned = false;
  private recheck?: NodeJS.Timeout;
  private linger?: NodeJS.Timeout;

  constructor(readonly host: RunHost) {
    this.journal = new Journal((path, body) => this.request(path, body));
  }

  get isSuspended(): boolean {
    return this.state === "suspended";
  }

  /** Return the name of the oldest recorded outcome that the handler has not asked for. */
  get firstUnreplayed(): string | undefined {
    return this.unreplayed.keys().next().value;
  }

  /** Return the outcome of a durable handler, or throw a Suspended when the run has nothing left to do. */
  supervise(returned: unknown): Promise<unknown> {
    return new Promise((resolve, reject) => {
      this.suspend = reject;
      void Promise.resolve(returned).then(resolve, reject).then(() => this.isSuspended && this.reportLateCode());
    });
  }

  /** Begin an operation. It continues once the records are there, and never after a suspension. */
  async enter(isNested = false): Promise<void> {
    if (this.isSuspended) this.reportLateCode();
    if (this.state !== "running" && !isNested) return never();
    if (!this.turns) await (this.loading ??= this.load());
    if (this.failure) throw this.failure;
  }

  /** Return the record of this name, or undefined. The handler gets an outcome of an earlier run only in its turn. */
  replay(name: string): Promise<StepRecord> | undefined {
    const record = this.journal.records.get(name), position = this.unreplayed.get(name);
    if (!record || position === undefined) return record && Promise.resolve(record);
    this.unreplayed.delete(name);
    return this.turns!.take(position).then(() => record);
  }

  /** Return true if a record with this prefix is still not replayed after concurrent branches have had their chance. */
  async leavesUnreplayed(prefix: string): Promise<boolean> {
    const hasOne = () => [...this.unreplayed.keys()].some((name) => name.startsWith(prefix));
    if (!hasOne()) return false;
    await this.turns!.replayed();
    return hasOne();
  }

  /** Call this before an effect. It stores the errors that the handler has caught, and throws if the handler must stop. */
  async prepare(): Promise<void> {
    this.hasAdvanced = true;
    if (this.journal.hasHeldRecords) await this.journal.append([]);
    this.throwIfStopped();
  }

  /** Throw if the handler must stop, or if the run has failed. */
  throwIfStopped(): void {
    const reason = this.failure ?? this.host.stopped();
    if (reason) throw this.abort(reason);
  }

  /** Keep the run from suspending until the work is done. The handler's success waits only for a request. */
  async track<T>(kind: "step" | "request", work: () => Promise<T>): Promise<T> {
    const requests = Number(kind === "request");
    this.active++;
    this.activeRequests += requests;
    this.stopLingering();
    try {
      return await work();
    } finally {
      this.active--;
      this.activeRequests -= requests;
      this.onInactive?.();
      this.turns?.schedule();
    }
  }

  /**
   * Record an outcome, which is the last of these records, and return it in its turn. If one of them is an error, they are stored
   * only once the handler goes on.
   */
  async conclude(records: StepRecord[]): Promise<StepRecord> {
    const outcome = records[records.length - 1], hasError = records.some(({ kind }) => kind === "error");
    await this.track("request", () => (hasError ? this.journal.hold(records) : this.journal.append(records)));
    return this.deliver(outcome);
  }

  /** Return the scheduler's verdict. The promise stays unsettled if the run suspends first. */
  async wait(request: WaitRequest): Promise<StepRecord> {
    const { message_name: name } = request, { turn } = this;
    if (name !== undefined && this.waits.some((other) => other.request.message_name === name && other.turn < turn)) {
      const fix = "await its promise again, or use the option timeout instead of a race";
      throw this.abort(new Fatal(`an earlier receive("${name}") is still pending, and would take the message; ${fix}`));
    }
    const record = await new Promise<StepRecord>((resolve, reject) => {
      this.waits.push({ request, isDue: true, asked: 0, turn, resolve, reject });
      this.turns!.schedule();
    });
    this.hasAdvanced = true;
    return record.verdict === "jobs_ended" ? record : this.deliver(record);
  }

  /** Record the verdict "jobs_ended" with this function, before any other wait ends. */
  async endWait(record: () => Promise<unknown>): Promise<void> {
    this.isEndingWait = true;
    try {
      await record();
    } finally {
      this.isEndingWait = false;
      this.turns!.schedule();
    }
  }

  /** Make this error the outcome of the run, unless there is one already. Returns the outcome. */
  abort(error: Error): Error {
    this.failure ??= error;
    this.hasAdvanced = true;
    for (const { reject } of this.waits.splice(0)) reject(this.failure);
    return this.failure;
  }

  /** End the run after the handler has returned. Throws if the job must not succeed. */
  async succeed(): Promise<void> {
    this.close("ending");
    this.journal.stopHolding();
    await this.until(() => this.activeRequests === 0, Infinity);
    if (this.failure) throw this.failure;
    this.state = "ended";
  }

  /** End the run after the handler has thrown or the run has suspended. Returns the error that decides the outcome. */
  async fail(error: unknown): Promise<unknown> {
    const continuesLater = error instanceof Suspended || error instanceof Snooze;
    if (this.state === "running") this.close("ending");
    if (!continuesLater) this.journal.stopHolding();
    await this.until(() => this.active === 0, LAST_STEPS_MS);
    if (continuesLater) await this.journal.append([]).catch(() => undefined); // An error has become this.failure.
    if (this.state === "ending") this.state = "ended";
    return this.failure ?? error;
  }

  private async load(): Promise<void> {
    await this.track("request", () => this.journal.load(this.host.page));
    for (const record of this.journal.records.values())
      if (isOutcome(record)) this.unreplayed.set(record.name, this.unreplayed.size);
    this.turns = new Turns(this.unreplayed.size, this.host.graceMs, () => this.noteTurn(), () => this.decide());
    if (this.state !== "running") this.turns.close();
  }

  /** The host repeats a request during an outage, so an error means that the attempt has ended or that a retry would fail too. */
  private async request<T>(path: string, body?: object | string): Promise<T> {
    try {
      if (this.state === "ended") return await never();
      return await this.host.request<T>(path, body);
    } catch (error) {
      if (!(error instanceof DtssError) || error.code === "FENCED") throw this.abort(this.host.stopped() ?? new Stopped("lost"));
      if (error.code === "OFFSET") throw this.abort(new Snooze(OUTAGE_SNOOZE_MS));
      if (error.status !== 400 && error.status !== 404 && error.reason !== "cannot_wait" && error.reason !== "too_many_waits")
        throw this.abort(error);
      const fix = error.reason === "too_many_waits" ? `; ${WAITS_FIX}` : "";
      if (error.code === "TOO_BIG" && error.message.includes("of step records in a task"))
        throw this.abort(new Fatal(RECORDS_TOO_BIG, { cause: error }));
      const action = path === "wait" ? "wait" : "record a step";
      throw this.abort(new Fatal(`cannot ${action}: ${error.message}${fix}`, { cause: error }));
    }
  }

  private async deliver(record: StepRecord): Promise<StepRecord> {
    if (isOutcome(record)) await this.turns!.take();
    return record;
  }

  private noteTurn(): void {
    this.turn++;
    this.stopLingering();
  }

  /** The handler has done all that it can, so check a wait, or suspend. */
  private decide(): void {
    if (this.isChecking || this.isEndingWait || !this.waits.length) return;
    const rivals = this.waits.filter((wait) => !this.isBehindAnother(wait));
    const first = rivals.filter(({ over }) => over).sort(byEnd).at(0);
    // A wait that was pending before the request about the first one may have been over earlier.
    const unknown = rivals.find(({ over, isDue, asked }) => !over && (isDue || asked < (first?.asked ?? 0)));
    if (unknown) return void this.check(unknown, rivals.length > 1);
    if (first) return void this.check(first, false);
    // A handler that has begun no wait since its last outcome may have left a race, and may now await something else.
    const isBlocked = this.waits.some(({ turn }) => turn === this.turn) && !this.turns!.isReplaying;
    if (this.active === 0 && isBlocked) return this.endWithSuspension();
    if (this.active === 0) this.linger ??= setTimeout(() => this.endLingering(), this.host.graceMs);
    this.recheck ??= setTimeout(() => this.renewWaits(), RECHECK_MS);
  }

  /** Concurrent receives of one name get their messages in the order of the calls. */
  private isBehindAnother(wait: PendingWait): boolean {
    const name = wait.request.message_name;
    return name !== undefined && this.waits.find((other) => other.request.message_name === name) !== wait;
  }

  private async check(wait: PendingWait, peek: boolean): Promise<void> {
    this.isChecking = true;
    wait.isDue = false;
    wait.asked = ++this.checks;
    try {
      const record = await this.journal.wait(peek ? { ...wait.request, peek } : wait.request);
      wait.over = record.verdict === "suspend" ? undefined : record;
      if (wait.over && !peek) {
        this.waits = this.waits.filter((other) => other !== wait);
        this.stopLingering();
        wait.resolve(record);
      }
    } catch (error) {
      this.abort(error as Error);
    }
    this.isChecking = false;
    this.turns!.schedule();
  }

  private renewWaits(): void {
    this.recheck = undefined;
    for (const wait of this.waits) wait.isDue = true;
    this.turns!.schedule();
  }

  private stopLingering(): void {
    clearTimeout(this.linger);
    this.linger = undefined;
  }

  /** The grace period has passed, so the handler counts as blocked by its waits. */
  private endLingering(): void {
    for (const wait of this.waits) wait.turn = this.turn;
    this.turns!.relax();
  }

  private endWithSuspension(): void {
    this.close("suspended");
    this.suspend?.(new Suspended());
  }

  private close(state: "ending" | "suspended"): void {
    this.state = state;
    this.waits = [];
    this.turns?.close();
    this.stopLingering();
    clearTimeout(this.recheck);
  }

  private async until(condition: () => boolean, limitMs: number): Promise<void> {
    if (condition()) return;
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      // A step is inactive for a moment between its function and its record.
      this.onInactive = () => setImmediate(() => condition() && resolve());
      if (limitMs < Infinity) timer = setTimeout(resolve, limitMs).unref();
    });
    clearTimeout(timer);
  }

  private reportLateCode(): void {
    if (this.hasWarned) return;
    const problem = "it was suspended while its handler awaited something other than a step or a wait";
    this.hasWarned = true;
    this.host.warn(`${problem}, so that branch cannot continue before the job resumes; move that code into job.step`);
  }
}
