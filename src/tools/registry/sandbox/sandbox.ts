/**
 * A sandbox for all work on users' schemas and records that can be expensive.
 *
 * Jobs run in helper processes. A helper starts on first use, is stopped when idle, and kills itself if it exceeds a
 * time or memory limit. If the platform cannot start processes, jobs run in this process without limits.
 *
 * Work whose cost is bounded needs no helper. A server does it only if it takes a millisecond or two, and a command
 * whenever it cannot exceed the limits.
 *
 * Threads cannot replace the processes: only Node can limit a thread's memory, and even that limit covers only the
 * heap.
 */

import { concatenate } from "../../../common/core/bytes/byte_writer.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { WorkMeter } from "../../../common/core/work/meter.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import type { Clock, Platform, Timer, Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { type ParserOf, parserOf } from "../../../common/schemas/parse.ts";
import {
  CHEAP_COST,
  MAX_ESTIMATED_LENGTH,
  type Schema,
  SchemaError,
  type SchemaSource,
  totalLength,
} from "../../../common/schemas/schema.ts";
import { type Helper, HelperError, HelperProcess, LimitError } from "./helper.ts";
import type { Job, JobLimits, Message, Reply, Task } from "./messages.ts";

const MAX_HELPERS = 3;
/**
 * The maximum number of helper processes that one topic or subject may use at a time.
 *
 * All topics and subjects that have recently exceeded a time or memory limit must share this number of processes.
 */
const MAX_HELPERS_PER_PARTY = 2;
const PENALTY_MS = 60_000;
/** Another helper process is started when a job has waited this long for a free helper. */
const SCALE_UP_DELAY_MS = 25;
const IDLE_MS = 30_000;
const START_TIMEOUT_MS = 60_000;
/**
 * A helper measures its own CPU time, so a suspended one never reaches its limit. It is replaced when it has sent
 * neither a reply nor a heartbeat for `factor` times the CPU limit plus `extraMs`, in elapsed time.
 */
const DEADLINE = { factor: 4, extraMs: 8_000, maxMs: 2 ** 31 - 1 };
/**
 * The limits of a helper process's schema cache: the number of schemas, and their total text length. The cache is
 * cleared when it exceeds either limit.
 */
const MAX_KEPT_SCHEMAS = 1_000;
const MAX_KEPT_LENGTH = 4 * 1024 * 1024;

/** The longest schemas, with their references, that a server parses itself. */
const MAX_CHEAP_LENGTHS = { AVRO: 16_384, PROTOBUF: 8_192, JSON: 8_192 };
/** The time that work of `CHEAP_COST` may take. */
const CHEAP_MS = 2;
/** The keywords that can make a short JSON Schema expensive to parse, and the escapes that could hide them. */
const COSTLY_TO_PARSE = /"pattern|"\$(?:dynamic|recursive)|\\u00[2-7]/;

export interface SandboxParts {
  readonly platform: Pick<Platform, "startHelper"> & {
    readonly clock: Pick<Clock, "monotonicMs">;
    readonly timers: Pick<Timers, "after" | "yield">;
  };
  readonly limits: JobLimits;
  /** Whether this process works for one user and serves no clients, so that long work delays nobody else. */
  readonly isCommand?: boolean;
  /** Called if the platform cannot start helper processes. Jobs then run in this process, without limits. */
  readonly onUnsandboxed?: () => void;
  /** Called when a job exceeds a limit or its deadline. `party` is the topic or subject that the job belongs to. */
  readonly onLimit?: (party: string, reason: string) => void;
  /** Provides the schema parsers for jobs that run in this process. */
  readonly parserOf?: ParserOf;
}

export interface Order {
  /** The owner of the job, such as a topic or a subject. */
  readonly party: string;
  readonly schemas: readonly SchemaSource[];
  readonly body?: readonly Uint8Array[];
}

/** The state of one helper process. `keys` identifies the schemas that the process has cached. */
interface HelperSlot {
  readonly helper: Helper;
  readonly keys: Set<number>;
  keptLength: number;
  /** The topic or subject whose job the helper is running; null while the helper is idle. */
  party: string | null;
  idle: Timer | null;
}

interface Waiting extends PromiseWithResolvers<HelperSlot> {
  readonly party: string;
}

class DeadlineError extends HelperError {}

export class Sandbox {
  readonly #parts: SandboxParts;
  readonly #slots = new Set<HelperSlot>();
  readonly #waiting = new Set<Waiting>();
  /** For each topic or subject, the last time that one of its jobs exceeded a time or memory limit. */
  readonly #limitExceededAtMs = new Map<string, number>();
  readonly #keys = new WeakMap<SchemaSource, number>();
  #nextKey = 0;
  #isStarting = false;
  #starting: Helper | null = null;
  #scaleUpTimer: Timer | null = null;
  #isClosed = false;
  readonly #counts = { jobs: 0, atLimit: 0, atDeadline: 0, failed: 0 };

  constructor(parts: SandboxParts) {
    this.#parts = parts;
  }

  /**
   * Runs `task` in a helper process. Throws `SchemaError` or {@link HelperError}. If the job exceeds a limit, the
   * `SchemaError` is a {@link LimitError}.
   */
  async run(task: Task, order: Order): Promise<Message<Reply>> {
    // Retries once with a new helper process, because a helper may have been killed externally, even while it was idle.
    const reply = await this.#attempt(task, order).catch((error) => {
      if (!(error instanceof HelperError)) throw error;
      for (const slot of this.#slots) if (slot.party === null) this.#remove(slot);
      return this.#attempt(task, order);
    });
    if (reply.head.error !== undefined) throw new SchemaError(reply.head.error);
    return reply;
  }

  /** Metrics: the numbers of helpers, waiting jobs, started jobs, and failed jobs by cause. */
  get sample() {
    return { ...this.#counts, helpers: this.#slots.size, waiting: this.#waiting.size };
  }

  get isCommand(): boolean {
    return this.#parts.isCommand === true;
  }

  /** How many times `CHEAP_COST` one key or value may cost in this process. */
  get costFactor(): number {
    const { maxMs, maxMemoryBytes } = this.#parts.limits;
    return this.isCommand ? Math.max(1, Math.min(maxMs / CHEAP_MS, maxMemoryBytes / CHEAP_COST)) : 1;
  }

  /** Whether the text alone shows that this process can afford to parse a schema. */
  mayParseHere({ type, text, references }: SchemaSource): boolean {
    const texts = new Map(references);
    const maxLength = this.isCommand ? MAX_ESTIMATED_LENGTH : MAX_CHEAP_LENGTHS[type];
    if (!(totalLength(text, texts) <= maxLength)) return false;
    return type !== "JSON" || ![text, ...texts.values()].some((one) => COSTLY_TO_PARSE.test(one));
  }

  /** Parses a schema in this process; see {@link mayParseHere}. */
  async parseHere({ type, text, references }: SchemaSource): Promise<Schema> {
    return (await (this.#parts.parserOf ?? parserOf)(type))(text, new Map(references));
  }

  /** Runs cheap steps in this process, and lets other work run between them. */
  runHere<T>(steps: Steps<T>, meter?: WorkMeter): T | Promise<T> {
    const { clock, timers } = this.#parts.platform;
    return runSteps(steps, { loop: { clock, timers, meter }, what: "decoding records" });
  }

  /** Stops the helper processes. All waiting and later jobs fail. */
  close(): void {
    this.#isClosed = true;
    this.#starting?.stop();
    this.#scaleUpTimer?.cancel();
    for (const slot of this.#slots) this.#remove(slot);
    this.#assignHelpers();
  }

  async #attempt(task: Task, { party, schemas, body = [] }: Order): Promise<Message<Reply>> {
    const waiting = { party, ...Promise.withResolvers<HelperSlot>() };
    this.#waiting.add(waiting);
    this.#assignHelpers();
    const slot = await waiting.promise;
    const { platform: { timers }, limits, onLimit } = this.#parts;
    const deadlineMs = Math.min(DEADLINE.factor * limits.maxMs + DEADLINE.extraMs, DEADLINE.maxMs);
    this.#counts.jobs++;
    try {
      const running = slot.helper.run(this.#jobFor(slot, task, schemas), body);
      let reply: Message<Reply> | null = null;
      for (let heard = -1; reply === null && heard !== slot.helper.heartbeats;) {
        heard = slot.helper.heartbeats;
        reply = await within(timers, deadlineMs, running);
      }
      if (reply === null) {
        throw new DeadlineError(`the helper process for schemas did not respond within ${deadlineMs} ms`);
      }
      if (reply.head.isSpent) this.#remove(slot);
      else if (!this.#isClosed) {
        slot.idle = this.#parts.platform.timers.after(IDLE_MS, () => this.#remove(slot));
      }
      return reply;
    } catch (error) {
      this.#counts[
        error instanceof LimitError ? "atLimit" : error instanceof DeadlineError ? "atDeadline" : "failed"
      ]++;
      if (error instanceof LimitError || error instanceof DeadlineError) {
        this.#limitExceededAtMs.set(party, this.#parts.platform.clock.monotonicMs());
        onLimit?.(party, error.message);
      }
      this.#remove(slot);
      throw error;
    } finally {
      slot.party = null;
      this.#assignHelpers();
    }
  }

  #jobFor(slot: HelperSlot, task: Task, schemas: readonly SchemaSource[]): Job {
    const keys = schemas.map((source) => {
      if (!this.#keys.has(source)) this.#keys.set(source, this.#nextKey++);
      return this.#keys.get(source)!;
    });
    const isFull = slot.keys.size > MAX_KEPT_SCHEMAS || slot.keptLength > MAX_KEPT_LENGTH;
    const forgets = isFull && keys.some((key) => !slot.keys.has(key));
    if (forgets) {
      slot.keys.clear();
      slot.keptLength = 0;
    }
    const added = keys.map((key, index) => [key, schemas[index]!] as const).filter(([key]) =>
      !slot.keys.has(key)
    );
    for (const [key, { text, references }] of added) {
      slot.keys.add(key);
      slot.keptLength += references.reduce((length, [, one]) => length + one.length, text.length);
    }
    return { task, keys, added, forgets };
  }

  /** Assigns idle helpers to the jobs that may run, in arrival order. */
  #assignHelpers(): void {
    if (this.#isClosed) {
      return this.#failWaiting(new HelperError("the helper process for schemas was stopped"));
    }
    for (const waiting of this.#waiting) {
      if (!this.#mayRun(waiting.party)) continue;
      const slot = [...this.#slots].find(({ party }) => party === null);
      if (slot === undefined) return this.#grow();
      this.#waiting.delete(waiting);
      slot.party = waiting.party;
      slot.idle?.cancel();
      waiting.resolve(slot);
    }
    this.#scaleUpTimer?.cancel();
    this.#scaleUpTimer = null;
  }

  #mayRun(party: string): boolean {
    const suspects = this.#limitExceededAtMs;
    const nowMs = this.#parts.platform.clock.monotonicMs();
    for (const [one, sinceMs] of suspects) if (nowMs - sinceMs > PENALTY_MS) suspects.delete(one);
    const isSame = (other: string | null) =>
      other === party || (other !== null && suspects.has(party) && suspects.has(other));
    return [...this.#slots].filter((slot) => isSame(slot.party)).length < MAX_HELPERS_PER_PARTY;
  }

  #grow(): void {
    if (this.#isStarting || this.#slots.size >= MAX_HELPERS) return;
    if (this.#slots.size === 0) return void this.#start();
    this.#scaleUpTimer ??= this.#parts.platform.timers.after(SCALE_UP_DELAY_MS, () => void this.#start());
  }

  async #start(): Promise<void> {
    this.#scaleUpTimer?.cancel();
    this.#scaleUpTimer = null;
    this.#isStarting = true;
    try {
      const slot: HelperSlot = {
        helper: await this.#newHelper(),
        keys: new Set(),
        keptLength: 0,
        party: null,
        idle: null,
      };
      this.#slots.add(slot);
      if (this.#isClosed) this.#remove(slot);
      else slot.idle = this.#parts.platform.timers.after(IDLE_MS, () => this.#remove(slot));
    } catch (error) {
      this.#starting?.stop();
      // If another helper is still running, the jobs can wait for it instead of failing.
      if (this.#slots.size > 0) return;
      this.#failWaiting(
        error instanceof HelperError
          ? error
          : new HelperError(`the helper process for schemas cannot start: ${messageOf(error)}`),
      );
    } finally {
      this.#isStarting = false;
      this.#starting = null;
    }
    this.#assignHelpers();
  }

  async #newHelper(): Promise<Helper> {
    const { platform, limits } = this.#parts;
    if (platform.startHelper === undefined) return await this.#inThisProcess();
    const child = platform.startHelper([
      "schema-helper",
      String(limits.maxMs),
      String(limits.maxMemoryBytes),
    ]);
    const helper = this.#starting = new HelperProcess(child, limits);
    if (await within(platform.timers, START_TIMEOUT_MS, helper.ready.then(() => true)) === null) {
      throw new HelperError(`the helper process for schemas did not start within ${START_TIMEOUT_MS} ms`);
    }
    return helper;
  }

  async #inThisProcess(): Promise<Helper> {
    const { platform, onUnsandboxed, ...parts } = this.#parts;
    onUnsandboxed?.();
    const { JobRunner } = await import("./job_runner.ts");
    const nowMs = () => platform.clock.monotonicMs();
    const runner = new JobRunner({ parserOf: parts.parserOf ?? parserOf, nowMs, place: new Int32Array(1) });
    const run: Helper["run"] = async (job, parts) => {
      const { head, body } = await runner.run({ head: job, body: concatenate(parts) });
      return { head, body: body.slice() };
    };
    return { run, heartbeats: 0, stop: () => {} };
  }

  #remove(slot: HelperSlot): void {
    this.#slots.delete(slot);
    slot.idle?.cancel();
    slot.helper.stop();
  }

  #failWaiting(error: HelperError): void {
    for (const { reject } of this.#waiting) reject(error);
    this.#waiting.clear();
  }
}
