// SPDX-License-Identifier: MIT
// The test mode: runs handlers in this process, with real replay, a clock that the test moves, and no scheduler.
import { type AnyHandler, Attempt, type Declaration, type Host, type Outcome } from "./attempt.js";
import type { ArgsOf, HandlersWithOptions, JobId, Mailbox, Recipient, ResultOf, TaskOptions } from "./index.js";
import { JobFailed } from "./job.js";
import { type StepRecord, type Verdict, type WaitRequest, type WaitResponse, messageValue, valueIn } from "./records.js";
import { restored } from "./results.js";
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
  state: "ready" | "running" | "delayed" | "succeeded" | "failed";
  runs: number;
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

const isFinished = (job: TestJob) => job.state === "succeeded" || job.state === "failed";
const byTime = (a: Moment, b: Moment) => a.ms - b.ms || a.event - b.event;
const unsupported = (what: string) => new TypeError(`TestScheduler does not support ${what}; test that with a real scheduler`);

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

  /** Return a job to send messages to, like Client.job. */
  job(to: Recipient): Mailbox {
    const address = typeof to === "object" && "key" in to ? { task_key: to.key, queue: to.queue } : {};
    const send: Mailbox["send"] = async (name, value, { key } = {}) => {
      const message = { ...address, name, key, ...messageValue(value) };
      const id = this.deliver(typeof to === "number" ? to : undefined, message);
      await this.settle();
      return id;
    };
    return { send };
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
    for (let skips = 0; !isFinished(job); skips++) {
      if (this.nextDeadline() === Infinity || skips === SKIPS_MAX)
        throw new Error(`job ${id} does not finish: it waits at ${[...job.pending.keys()].join(", ")}`);
      await this.skip();
    }
    if (job.state === "failed") throw new JobFailed(id, job.state, "exit", job.error ?? "");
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

  private add(task: Task): number {
    const known = this.withKey(task.key, task.queue), id = this.jobs.length + 1;
    if (!this.handlers.has(task.handler)) throw new TypeError(`TestScheduler has no handler "${task.handler}"`);
    if (task.after) throw unsupported("the option after");
    if (known && !(task.unique && isFinished(known))) return known.id;
    const mailbox = { messages: [], messageKeys: new Set<string>(), deadlines: new Map(), pending: new Map() };
    this.jobs.push({ id, task, state: "ready", runs: 0, records: new Map(), snoozedUntil: Infinity, ...mailbox });
    return id;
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
    const lease = { lease: `${id}`, id, attempt, fence: attempt, handler, queue, args_base64, ...copied };
    const host: Host = {
      hooks: {},
      description: {},
      test: { graceMs: GRACE_MS, transport: { call: (path, call) => this.serveClient(path, call) } },
      post: async <T>(path: string, body?: object | string) => parse<T>(stringify(this.serveLease(job, path, body))),
      warn: (message) => void this.warnings.push(message),
      trackHook: () => undefined,
    };
    job.state = "running";
    job.snoozedUntil = Infinity;
    job.pending.clear();
    const outcome = await new Attempt({ ...lease, expires_in_ms: 0, dependencies: [] }, this.handlers.get(handler)!, host).run();
    this.end(job, outcome!);
  }

  private end(job: TestJob, { verb, body }: Outcome): void {
    const report = parse<{ result?: unknown; result_base64?: string; error?: string; delay_ms?: number }>(stringify(body));
    const states = { complete: "succeeded", fail: "failed", release: "delayed", suspend: "delayed" } as const;
    job.state = states[verb];
    job.ended = this.moment();
    job.result = decode(report.result, report.result_base64);
    job.error = report.error?.split("\n")[0];
    if (verb !== "suspend") job.pending.clear();
    if (verb === "release") job.snoozedUntil = this.now + (report.delay_ms ?? 0);
  }

  private serveLease(job: TestJob, path: string, body?: object | string): object {
    if (path.endsWith("/wait")) return this.wait(job, body as WaitRequest);
    for (const record of parse<{ steps: StepRecord[] }>(body as string).steps)
      if (!job.records.has(record.name)) job.records.set(record.name, record);
    return {};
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
    const [, digits, action] = /^\/tasks\/(\d+)\/(result|messages)/.exec(path) ?? [], id = digits ? Number(digits) : undefined;
    const body = call.body && parse<unknown>(stringify(call.body as object));
    const json = (reply: object) => Buffer.from(stringify(reply));
    if (path === "/tasks" && Array.isArray(body)) return json({ tasks: body.map((task: Task) => ({ id: this.add(task) })) });
    if (path === "/tasks") return json({ id: this.add(body as Task) });
    if (path === "/messages" || action === "messages") return json({ task: this.deliver(id, body as Message) });
    if (action === "result") return this.resultBytes(this.find(id));
    throw unsupported(`the request ${path}`);
  }

  /** A handler that is not durable blocks until the job has finished, so the job must run meanwhile. */
  private async resultBytes(job: TestJob): Promise<Buffer> {
    if (this.isDue(job)) job.running = this.run(job);
    await job.running;
    if (!isFinished(job)) throw unsupported("a blocking result() for a job that waits");
    if (job.state === "failed") throw new JobFailed(job.id, job.state, "exit", job.error ?? "");
    if (job.result === undefined || Buffer.isBuffer(job.result)) return job.result ?? Buffer.alloc(0);
    return Buffer.from(stringify(job.result as object));
  }
}
