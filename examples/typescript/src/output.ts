// SPDX-License-Identifier: MIT
// job.log and job.emit: buffers the lines and values of one run, and sends them to the scheduler.
import { format } from "node:util";
import { checkLossless } from "./lossless.js";
import { messageOf } from "./results.js";
import { stringify } from "./values.js";

const LOG_BYTES_MAX = 1_048_576;
const LOG_NOTICE = "[dtss: the log exceeds 1 MiB; the rest is dropped]\n";
const VALUE_BYTES_MAX = 65_536;
const VALUES_BYTES_MAX = 16_777_216;
/** A line waits this long for others, or for the outcome. */
const LOG_DELAY_MS = 1_000;
/** Two requests with values start at least this far apart. */
const VALUES_GAP_MS = 25;
/** Lines or values share a request up to this size. */
const REQUEST_BYTES_MAX = 262_144;
/** So much of the log may travel with the outcome. A thousand outcomes can share a request. */
const LAST_LOG_BYTES_MAX = 4_096;

/** The services of the attempt. */
export interface OutputHost {
  /** Send a body to the lease's path "log". The request is repeated during an outage. */
  append(body: string): Promise<{ offset: number }>;
  /** Return true while the run repeats what an earlier run has stored. */
  isMuted(): boolean;
  /** Return the text without the tokens of the worker and of the job. */
  mask(text: string): string;
  reportLostValues(error: unknown): void;
}

/** The members of an outcome that hold the end of the log. */
export interface LastLog {
  log: string;
  log_offset: number;
}

interface Piece {
  text: string;
  bytes: number;
}

/** One stream. Its requests are sent one at a time, because each needs the offset from the previous response. */
abstract class Channel {
  /** After an error, the end of the stored stream may be unknown, so nothing more is sent. */
  failure?: { error: unknown };
  protected offset = 0;
  protected totalBytes = 0;
  protected pending: Piece[] = [];
  protected pendingBytes = 0;
  protected sentAt = -Infinity;
  private timer?: NodeJS.Timeout;
  private sending?: Promise<void>;
  private isClosing = false;

  constructor(protected readonly host: OutputHost) {}

  protected abstract delayMs(): number;
  protected abstract body(texts: string[]): string;

  /** Send all but at most this many bytes. Returns undefined if nothing had to be sent or awaited. */
  close(keptBytesMax: number): Promise<void> | undefined {
    this.isClosing = true;
    clearTimeout(this.timer);
    if (!this.sending && this.pendingBytes <= keptBytesMax) return undefined;
    return (this.sending ?? this.send()).then(() => this.close(keptBytesMax));
  }

  protected add(text: string, bytes: number): void {
    this.pending.push({ text, bytes });
    this.pendingBytes += bytes;
    this.totalBytes += bytes;
    this.schedule();
  }

  protected fail(error: unknown): void {
    this.failure = { error };
    this.pending = [];
    this.pendingBytes = 0;
  }

  private schedule(): void {
    if (this.timer || this.sending || this.isClosing || !this.pending.length) return;
    const delayMs = this.pendingBytes >= REQUEST_BYTES_MAX ? 0 : this.delayMs();
    this.timer = setTimeout(() => void this.send(), delayMs).unref();
  }

  private send(): Promise<void> {
    const sent = this.host.append(this.body(this.takeTexts()));
    this.timer = undefined;
    this.sentAt = performance.now();
    this.sending = sent.then(({ offset }) => void (this.offset = offset), (error: unknown) => this.fail(error)).then(() => {
      this.sending = undefined;
      this.schedule();
    });
    return this.sending;
  }

  /** Remove the pieces for the next request, which are at least one. */
  private takeTexts(): string[] {
    let count = 1, bytes = this.pending[0].bytes;
    while (count < this.pending.length && bytes + this.pending[count].bytes <= REQUEST_BYTES_MAX)
      bytes += this.pending[count++].bytes;
    this.pendingBytes -= bytes;
    return this.pending.splice(0, count).map(({ text }) => text);
  }
}

function lineOf(args: unknown[]): string {
  try {
    return format(...args);
  } catch {
    return "[dtss: the arguments of job.log cannot be formatted]";
  }
}

class LogChannel extends Channel {
  private isFull = false;

  write(args: unknown[]): void {
    if (this.isFull || this.failure) return;
    const text = this.host.mask(lineOf(args)).replaceAll("\0", "\\0"), line = text.endsWith("\n") ? text : `${text}\n`;
    const bytes = Buffer.byteLength(line);
    this.isFull = this.totalBytes + bytes > LOG_BYTES_MAX - LOG_NOTICE.length;
    if (this.isFull) this.add(LOG_NOTICE, LOG_NOTICE.length);
    else this.add(line, bytes);
  }

  get rest(): LastLog {
    return { log: this.pending.map(({ text }) => text).join(""), log_offset: this.offset };
  }

  protected delayMs(): number {
    return LOG_DELAY_MS;
  }

  protected body(lines: string[]): string {
    return stringify({ offset: this.offset, log: lines.join("") });
  }
}

class ValueChannel extends Channel {
  write(json: string): void {
    const bytes = Buffer.byteLength(json) + "\n".length;
    if (this.failure) {
      const { error } = this.failure;
      throw new Error(`job.emit: earlier values were not stored: ${messageOf(error)}`, { cause: error });
    }
    if (this.totalBytes + bytes > VALUES_BYTES_MAX) throw new RangeError("job.emit: the values of one attempt exceed 16 MiB");
    this.add(json, bytes);
  }

  protected override fail(error: unknown): void {
    super.fail(error);
    this.host.reportLostValues(error);
  }

  protected delayMs(): number {
    return Math.max(0, this.sentAt + VALUES_GAP_MS - performance.now());
  }

  protected body(values: string[]): string {
    return `{"offset":${this.offset},"values":[${values.join(",")}]}`;
  }
}

/** Return the JSON of an emitted value. Throws a TypeError if JSON would lose data of it, or a RangeError if it is too large. */
function jsonOf(value: unknown): string {
  checkLossless("value", value);
  const json = stringify([value]).slice(1, -1), bytes = Buffer.byteLength(json);
  if (bytes > VALUE_BYTES_MAX) throw new RangeError(`job.emit: the value has ${bytes} bytes, and the limit is 64 KiB`);
  return json;
}

export class Output {
  private lines?: LogChannel;
  private values?: ValueChannel;

  constructor(private readonly host: OutputHost) {}

  log(args: unknown[]): void {
    if (!this.host.isMuted()) (this.lines ??= new LogChannel(this.host)).write(args);
  }

  emit(value: unknown): void {
    const json = jsonOf(value);
    if (!this.host.isMuted()) (this.values ??= new ValueChannel(this.host)).write(json);
  }

  /** Store all values, and return the end of the log for the outcome. It never throws. Write nothing after calling it. */
  async close(): Promise<LastLog | undefined> {
    await Promise.all([this.values?.close(0), this.lines?.close(LAST_LOG_BYTES_MAX)]);
    return this.lines?.rest;
  }
}
