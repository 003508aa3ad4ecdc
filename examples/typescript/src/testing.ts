// SPDX-License-Identifier: MIT
// The test mode: runs handlers in this process, with real replay, a clock that the test moves, and no scheduler.
import { Readable } from "node:stream";
import { Api } from "./api.js";
import { type AnyHandler, Attempt, type Declaration, type Host, type Outcome } from "./attempt.js";
import type { ArgsOf, HandlersWithOptions, JobHandle, JobId, Mailbox, Recipient, ResultOf, TaskOptions } from "./index.js";
import { JobFailed } from "./job.js";
import { type StepRecord, type Verdict, type WaitRequest, type WaitResponse, messageValue, valueIn } from "./records.js";
import { restored } from "./results.js";
import { logs, stream } from "./stream.js";
import type { Submitter } from "./submitter.js";
import { type Call, DtssError } from "./transport.js";
import { type Received, decode, encode, parse, stringify } from "./values.js";
import { checked } from "./worker.js";

/** This replaces the second for which a run lets a handler await other promises. */
const GRACE_MS = 50;
/** `result` gives up on a job that is still unfinished after so many moves of the clock. */
const SKIPS_MAX = 10_000;

interface Task extends TaskOptions {
  handler: string;
  args?: unknown;
  args_base64?: string;
}

interface Message {
  name: string;
  value: unknown;
  key?: string;
  task_key?: string;
  queue?: string;
}

/** A time on the test's clock, and the number of the event, which orders those of one time. */
interface Moment {
  ms: number;
  event: number;
}

interface TestJob {
  id: number;
  task: Task;
  state: "ready" | "running" | "delayed" | "succeeded" | "failed" | "cancelled";
  /** The job that has submitted this one, if this one is attached to it. */
  parent?: TestJob;
  /** The job or an ancestor was cancelled. It may still run, or may have finished before. */
  isCancelled?: boolean;
  runs: number;
  attempt?: Attempt;
  isSuspended?: boolean;
  log: string;
  values: unknown[];
  records: Map<string, StepRecord>;
  messages: (Message & { sent: Moment })[];
  messageKeys: Set<string>;
  /** The deadline of each wait, and the waits that were pending in the last run. */
  deadlines: Map<string, Moment>;
  pending: Map<string, WaitRequest>;
  snoozedUntil: number;
  ended?: Moment;
  result?: unknown;
  error?: string;
  running?: Promise<void>;
}

const isFinished = (job: TestJob) => ["succeeded", "failed", "cancelled"].includes(job.state);
const byTime = (a: Moment, b: Moment) => a.ms - b.ms || a.event - b.event;
const isWithin = (job: TestJob | undefined, root: TestJob): boolean => job === root || (!!job && isWithin(job.parent, root));
const unsupported = (what: string) => new TypeError(`TestScheduler does not support ${what}; test that with a real scheduler`);

function throwUnlessSucceeded(job: TestJob): void {
  const isDirect = !job.parent?.isCancelled;
  if (job.state === "failed") throw new JobFailed(job.id, job.state, "exit", job.error ?? "");
  if (job.state === "cancelled") throw new JobFailed(job.id, job.state, isDirect ? "cancel" : "parent_cancelled", "cancelled");
}

/**
 * Runs jobs without a scheduler. While a handler runs, every Client submits to it, sends to it and reads results from it. Each
 * method returns once all jobs have finished or wait. A job is not retried, and of its options only `key` and `queue` count.
 */
export class TestScheduler<Jobs = Record<string, (args: unknown) => unknown>> {
  private readonly handlers = new Map<string, Declaration>();
  private readonly jobs: TestJob[] = [];
  private readonly warnings: string[] = [];
  private now = 0;
  private events = 0;

  constructor(handlers: HandlersWithOptions<Jobs>) {
    for (const [signature, handler] of Object.entries(handlers as Record<string, AnyHandler | Declaration | undefined>))
      if (handler) this.handlers.set(signature.split("(")[0], checked(signature, handler));
  }

  async submit<Name extends keyof Jobs & string>(
    handler: Name, args: ArgsOf<Jobs[Name]>, options?: TaskOptions,
  ): Promise<JobId<Received<ResultOf<Jobs[Name]>>>> {
    const id = this.add(parse<Task>(stringify({ ...options, handler, ...encode("args", args) })));
    await this.settle();
    return id;
  }

  /** Like Client.job. When its `stream` has no more values, that moves the clock, or throws, like `result`. */
  job(id: number): JobHandle;
  job(to: Recipient): Mailbox;
  job(to: Recipient): JobHandle {
    const address = typeof to === "object" && "key" in to ? { task_key: to.key, queue: to.queue } : {};
    const send: Mailbox["send"] = async (name, value, { key } = {}) => {
      const message = { ...address, name, key, ...messageValue(value) };
      const id = this.deliver(typeof to === "number" ? to : undefined, message);
      await this.settle();
      return id;
    };
    const open = (path: string) => this.serveValues(path, (job, skips) => this.skipFor(job, skips));
    const api = new Api((path, call) => this.serveClient(path, call));
    return {
      send,
      stream: (options = {}) => stream(open, to as number, options),
      logs: (options = {}) => logs(api, to as number, options),
    };
  }

  /** Cancel a job and its attached descendants, like Client.cancel. */
  async cancel(id: JobId): Promise<boolean> {
    const hasCancelled = this.cancelTree(this.find(id));
    await this.settle();
    return hasCancelled;
  }

  /** Move the clock of sleeps, timeouts and snoozes forward, stopping at each deadline. Date.now() does not change. */
  async advance(ms: number): Promise<void> {
    const end = this.now + ms;
    while (this.nextDeadline() <= end) await this.skip();
    this.now = end;
  }

  /** Move the clock until the job has finished, and return its result. Throws JobFailed, or an Error if it waits for ever. */
  async result<Result>(id: JobId<Result>): Promise<Result> {
    const job = this.find(id);
    for (let skips = 0; !isFinished(job); skips++) await this.skipFor(job, skips);
    throwUnlessSucceeded(job);
    return restored(id, job.result) as Result;
  }

  /** Return the job's state, which is "delayed" while it waits, the number of its runs, and the values of its steps by name. */
  info(id: JobId): { state: string; runs: number; steps: Record<string, unknown> } {
    const { state, runs, records } = this.find(id);
    const steps = [...records.values()].filter(({ name, kind }) => kind === "value" && !name.startsWith("#"));
    return { state, runs, steps: Object.fromEntries(steps.map((step) => [step.name, valueIn(step)])) };
  }

  private find(id: number | undefined): TestJob {
    const job = this.jobs[Number(id) - 1];
    if (!job) throw new DtssError("there is no such task", "NOT_FOUND", "NOT_FOUND", 404);
    return job;
  }

  private withKey(key?: string, queue = "default"): TestJob | undefined {
    return key ? this.jobs.find(({ task }) => task.key === key && (task.queue ?? "default") === queue) : undefined;
  }

  private add(task: Task, parent?: TestJob): number {
    const known = this.withKey(task.key, task.queue), id = this.jobs.length + 1;
    if (!this.handlers.has(task.handler)) throw new TypeError(`TestScheduler has no handler "${task.handler}"`);
    if (task.after) throw unsupported("the option after");
    if (known && !(task.unique && isFinished(known))) return known.id;
    const mailbox = { messages: [], messageKeys: new Set<string>(), deadlines: new Map(), pending: new Map() };
    const streams = { records: new Map(), log: "", values: [] };
    this.jobs.push({ id, task, parent, state: "ready", runs: 0, snoozedUntil: Infinity, ...streams, ...mailbox });
    return id;
  }

  /** Return the job to which a handler's submission is attached, if any. Throws if that handler may no longer submit. */
  private parentOf(submitter: Submitter = {}): TestJob | undefined {
    const job = this.find(Number(submitter["dtss-lease"]));
    if (submitter["dtss-detach"]) return undefined;
    if (job.isCancelled) throw new DtssError(`task ${job.id} was cancelled`, "FENCED", "submitter_cancelled", 409);
    return submitter["dtss-durable"] || job.parent ? job : undefined;
  }

  /** Returns false if the job and all its descendants have finished. A running job ends when its handler does. */
  private cancelTree(root: TestJob): boolean {
    const tree = this.jobs.filter((job) => isWithin(job, root)), unfinished = tree.filter((job) => !isFinished(job));
    for (const job of tree) job.isCancelled = true;
    for (const job of unfinished) {
      if (job.state === "running") {
        job.attempt?.stop("cancel");
      } else {
        job.state = "cancelled";
        job.ended = this.moment();
      }
    }
    return unfinished.length > 0;
  }

  private deliver(id: number | undefined, message: Message): number {
    const job = this.find(id ?? this.withKey(message.task_key, message.queue)?.id), { key } = message;
    if (key && job.messageKeys.has(key)) return job.id;
    if (isFinished(job)) throw new DtssError(`task ${job.id} has finished`, "STATE", "task_finished", 409);
    if (key) job.messageKeys.add(key);
    job.messages.push({ ...message, sent: this.moment() });
    return job.id;
  }

  private nextDeadline(): number {
    let next = Infinity;
    for (const job of this.jobs.filter(({ state }) => state === "delayed"))
      next = Math.min(next, job.snoozedUntil, ...[...job.pending.keys()].map((step) => job.deadlines.get(step)!.ms));
    return next;
  }

  private async skip(): Promise<void> {
    this.now = this.nextDeadline();
    await this.settle();
  }

  /** Move the clock for a caller that waits for this job, and has moved it so many times already. */
  private async skipFor(job: TestJob, skips: number): Promise<void> {
    if (this.nextDeadline() === Infinity || skips === SKIPS_MAX)
      throw new Error(`job ${job.id} does not finish: it waits at ${[...job.pending.keys()].join(", ")}`);
    await this.skip();
  }

  private moment(afterMs = 0): Moment {
    return { ms: this.now + afterMs, event: ++this.events };
  }

  /** Return the verdict on a wait, and when the wait was over. */
  private decide(job: TestJob, { step, message_name: name, jobs }: WaitRequest): { verdict: Verdict; over?: Moment } {
    const message = job.messages.find((each) => each.name === name), deadline = job.deadlines.get(step)!;
    const awaited = jobs?.map((id) => this.find(id));
    if (message) return { verdict: "message", over: message.sent };
    if (awaited?.every(isFinished))
      return { verdict: "jobs_ended", over: awaited.map(({ ended }) => ended!).sort(byTime).at(-1) };
    return deadline.ms <= this.now ? { verdict: "timed_out", over: deadline } : { verdict: "suspend" };
  }

  private isDue(job: TestJob): boolean {
    if (job.state !== "delayed") return job.state === "ready";
    return job.snoozedUntil <= this.now || [...job.pending.values()].some((wait) => this.decide(job, wait).verdict !== "suspend");
  }

  /** Run jobs until none is due. A worker would report a warning to onError, so the test gets it as an error. */
  private async settle(): Promise<void> {
    for (;;) {
      for (const job of this.jobs) if (this.isDue(job)) job.running = this.run(job);
      const running = this.jobs.filter(({ state }) => state === "running").map((job) => job.running);
      if (!running.length) break;
      await Promise.race(running);
    }
    if (this.warnings.length) throw new Error(this.warnings.splice(0).join("\n"));
  }

  private async run(job: TestJob): Promise<void> {
    const { id, task: { handler, args, args_base64, queue = "default" } } = job, attempt = ++job.runs;
    const copied = structuredClone({ args: args ?? null, steps: [...job.records.values()] });
    const resumed = job.isSuspended;
    const lease = { lease: `${id}`, id, attempt, fence: attempt, handler, queue, args_base64, resumed, ...copied };
    const open = (path: string) => this.serveValues(path, (other) => this.block(other, "stream()"));
    const host: Host = {
      hooks: {},
      description: {},
      storesLogs: true,
      test: { graceMs: GRACE_MS, transport: { call: (path, call) => this.serveClient(path, call), open } },
      post: async <T>(path: string, body?: object | string) => parse<T>(stringify(this.serveLease(job, path, body))),
      warn: (message) => void this.warnings.push(message),
      trackHook: () => undefined,
    };
    job.state = "running";
    job.snoozedUntil = Infinity;
    job.pending.clear();
    job.attempt = new Attempt({ ...lease, expires_in_ms: 0, dependencies: [] }, this.handlers.get(handler)!, host);
    this.end(job, (await job.attempt.run())!);
  }

  private end(job: TestJob, { verb, body, lastLog }: Outcome): void {
    const report = parse<{ result?: unknown; result_base64?: string; error?: string; delay_ms?: number }>(stringify(body));
    const states = { complete: "succeeded", fail: "failed", release: "delayed", suspend: "delayed" } as const;
    job.state = job.isCancelled ? "cancelled" : states[verb];
    job.isSuspended = verb === "suspend";
    job.log += (lastLog?.log ?? "") + (report.error ? `${report.error}\n` : "");
    job.ended = this.moment();
    job.result = decode(report.result, report.result_base64);
    job.error = report.error?.split("\n")[0];
    if (verb !== "suspend") job.pending.clear();
    if (verb === "release") job.snoozedUntil = this.now + (report.delay_ms ?? 0);
  }

  private serveLease(job: TestJob, path: string, body?: object | string): object {
    if (path.endsWith("/wait")) return this.wait(job, body as WaitRequest);
    if (path.endsWith("/log")) return this.append(job, parse(body as string));
    for (const record of parse<{ steps: StepRecord[] }>(body as string).steps)
      if (!job.records.has(record.name)) job.records.set(record.name, record);
    return {};
  }

  private append(job: TestJob, { log = "", values = [] }: { log?: string; values?: unknown[] }): { offset: number } {
    job.log += log;
    for (const value of values) job.values.push(value);
    return { offset: 0 }; // No request is ever repeated here.
  }

  private wait(job: TestJob, request: WaitRequest): WaitResponse {
    const { step, message_name: name, timeout_ms: ms = Infinity } = request;
    if (!job.deadlines.has(step)) job.deadlines.set(step, this.moment(ms));
    const { verdict, over } = this.decide(job, request);
    const record: StepRecord = { name: step, kind: "wait", verdict };
    if (record.verdict === "suspend") job.pending.set(step, request);
    else job.pending.delete(step);
    // The clock stands still between events, so they all take their numbers from one sequence with the messages.
    if (request.peek) return { ...record, over_us: over && over.ms * 1000, message_number: over?.event };
    if (record.verdict === "message")
      record.value = job.messages.splice(job.messages.findIndex((message) => message.name === name), 1)[0].value;
    if (record.verdict === "message" || record.verdict === "timed_out") job.records.set(step, record);
    return record;
  }

  private async serveClient(path: string, call: Call): Promise<Buffer> {
    const [, digits, action] = /^\/tasks\/(\d+)\/(result|messages|cancel|log)/.exec(path) ?? [];
    const id = digits ? Number(digits) : undefined;
    const body = call.body && parse<unknown>(stringify(call.body as object));
    const json = (reply: object) => Buffer.from(stringify(reply));
    const add = (task: Task) => ({ id: this.add(task, this.parentOf(call.headers)) });
    if (path === "/tasks") return json(Array.isArray(body) ? { tasks: body.map(add) } : add(body as Task));
    if (path === "/messages" || action === "messages") return json({ task: this.deliver(id, body as Message) });
    if (action === "result") return this.resultBytes(this.find(id));
    if (action === "log") return Buffer.from(path.endsWith("=stderr") ? this.find(id).log : "");
    if (action !== "cancel") throw unsupported(`the request ${path}`);
    if (!this.cancelTree(this.find(id))) throw new DtssError(`task ${id} has finished`, "STATE", "task_finished", 409);
    return json({});
  }

  /** Return the events after the path's cursor, whose offset counts values. `advance` is called until there is one. */
  private async serveValues(path: string, advance: (job: TestJob, calls: number) => Promise<void>): Promise<Readable> {
    const [, id, offset] = /^\/tasks\/(\d+)\/values\?cursor=\d+%3A(\d+)$/.exec(path) ?? [], from = Number(offset);
    if (!id) throw new DtssError("cursor: expected the ID of an event, such as 1:0", "INVALID", "INVALID", 400);
    const job = this.find(Number(id));
    for (let calls = 0; job.values.length <= from && !isFinished(job); calls++) await advance(job, calls);
    const event = (value: unknown, i: number) =>
      `id: 1:${from + i + 1}\nevent: value\ndata: ${stringify([value]).slice(1, -1)}\n\n`;
    const events = job.values.slice(from).map(event).join("") + (isFinished(job) ? "event: end\n\n" : "");
    return Readable.from([events], { objectMode: false });
  }

  /** A handler that is not durable blocks until the job has finished, so the job must run meanwhile. */
  private async block(job: TestJob, call: string): Promise<void> {
    if (this.isDue(job)) job.running = this.run(job);
    await job.running;
    if (!isFinished(job)) throw unsupported(`a blocking ${call} for a job that waits`);
  }

  private async resultBytes(job: TestJob): Promise<Buffer> {
    await this.block(job, "result()");
    throwUnlessSucceeded(job);
    if (job.result === undefined || Buffer.isBuffer(job.result)) return job.result ?? Buffer.alloc(0);
    return Buffer.from(stringify(job.result as object));
  }
}
