/**
 * The schema registry of a node. It serves requests from the latest state of the topic that all nodes share.
 *
 * There is no leader. Each node writes to `_schemas` in a transaction with the same transactional id, so a new writer
 * fences the previous one. A fenced node reads the topic again, and retries its change.
 */

import { LimitedRuns } from "../../common/core/work/limited_runs.ts";
import type { SchemaAuthor } from "../../common/schemas/registered.ts";
import type { Logger } from "../../common/core/logger.ts";
import { type Loop, runSteps } from "../../common/core/work/runner.ts";
import { backoffMs } from "../../common/platform/time/backoff.ts";
import { BrokerError, isRetriable } from "../../client/errors.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import type { Random, Timers } from "../../common/platform/platform.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { refusals, RegistryError } from "./errors.ts";
import type { Sandbox } from "./sandbox/sandbox.ts";
import { ParsedSchemas } from "./parsed.ts";
import type { RegistryRecord } from "./records.ts";
import type { RegistryState } from "./state.ts";
import type { SchemasTopic } from "./topic.ts";

/**
 * The result of a change: the records to write and the response for the client. If there are no records, nothing
 * changes.
 */
export interface Decision<T> {
  readonly records: readonly RegistryRecord[];
  readonly result: T;
}

/** The registry's current state and settings. A change, such as a new schema, is computed from them. */
export interface Basis {
  readonly state: RegistryState;
  readonly schemas: ParsedSchemas;
  readonly logger: Pick<Logger, "warn">;
  /** The compatibility level that applies if none is configured. */
  readonly defaultLevel: string;
  /** Whether to reject new schemas that have flaws, such as invalid default values. */
  readonly isStrict: boolean;
  /** `schema.registry.max.bytes`: above this size, no new version is added. */
  readonly maxBytes: number;
  /** The mirror whose source assigns the schema ids; null or absent if this registry does. */
  readonly mirror?: string | null;
  readonly author?: SchemaAuthor | undefined;
}

/**
 * Computes the records and the result of a change from the current state. Throws {@link RegistryError} to reject the
 * change. It must have no side effects: it is called at least twice for a change that writes, and again for each retry.
 */
export type Decide<T> = (basis: Basis) => Decision<T> | Promise<Decision<T>>;

export interface ChangeOptions {
  /** Absent for a change that the node makes by itself. */
  readonly author?: SchemaAuthor;
  /** Called after the change, unless its first evaluation finds nothing to write. */
  readonly onChanged?: (() => void) | undefined;
  /**
   * Rejects if the writer has lost its right to make the change. It runs after this node has fenced the others. So the
   * change either precedes every write that began after the check, or is fenced by that write and checked again.
   */
  readonly precondition?: (() => Promise<void>) | undefined;
}

export interface RegistryParts {
  readonly topic: Pick<SchemasTopic, "state" | "read" | "take" | "hasWritten">;
  readonly loop: Loop & { readonly timers: Pick<Timers, "sleep"> };
  readonly random: Random;
  readonly sandbox: Sandbox;
  readonly logger: Pick<Logger, "warn">;
  readonly defaultLevel: string;
  readonly isStrict: boolean;
  readonly maxBytes: number;
  readonly mirror?: (() => string | null) | undefined;
}

/** The time limit for a change, including all retries, in milliseconds. */
const CHANGE_TIMEOUT_MS = 30_000;
/**
 * The back-off between write attempts. An attempt fails if another node writes at the same time and fences this node.
 */
const BACKOFF = { firstMs: 10, maxMs: 1_000 };
/**
 * When another node fences this node's write, this node waits for an extra random time, so that the other node can
 * finish. The maximum wait is this factor times the duration of the failed write.
 */
const FENCED_WAIT_FACTOR = 4;

export class Registry {
  readonly #parts: RegistryParts;
  readonly #schemas: ParsedSchemas;
  /** Changes run one at a time, and their authors take turns. */
  readonly #changes = new LimitedRuns(1);

  constructor(parts: RegistryParts) {
    this.#parts = parts;
    this.#schemas = new ParsedSchemas(parts.sandbox, parts.loop.clock);
  }

  /** The metrics of the helper processes that parse schemas. */
  get helpers(): Sandbox["sample"] {
    return this.#parts.sandbox.sample;
  }

  /**
   * Returns the state in memory, without a request to a broker. This is enough for facts that never change, such as
   * which schema an id refers to.
   */
  get known(): Basis {
    const { topic, logger, defaultLevel, isStrict, maxBytes } = this.#parts;
    const mirror = this.#parts.mirror?.() ?? null;
    return { state: topic.state, schemas: this.#schemas, logger, defaultLevel, isStrict, maxBytes, mirror };
  }

  /**
   * Reads the schemas topic to its end, so that {@link known} is up to date. Throws {@link RegistryError} if the read
   * fails.
   */
  async refresh(): Promise<void> {
    try {
      await this.#parts.topic.read();
    } catch (error) {
      throw storeFailure(error);
    }
  }

  /** Builds the index for `byGuid` in steps, so that it does not block the event loop. */
  async indexGuids(): Promise<void> {
    const { state } = this.known;
    if (!state.hasGuids) {
      await runSteps(state.indexGuids(), { loop: this.#parts.loop, what: "indexing schemas" });
    }
  }

  close(): void {
    this.#parts.sandbox.close();
  }

  /**
   * Returns the newest state. If no broker responds, returns the state that was last read, or throws if that state is
   * empty.
   */
  async newest(): Promise<Basis> {
    try {
      await this.#parts.topic.read();
    } catch (error) {
      if (!isOutage(error) || this.known.state.isEmpty) throw storeFailure(error);
    }
    return this.known;
  }

  /** Applies a change exactly once, after all earlier changes by other nodes. Throws {@link RegistryError}. */
  async change<T>(given: Decide<T>, { author, onChanged, precondition }: ChangeOptions = {}): Promise<T> {
    const decide: Decide<T> = (basis) => given({ ...basis, author });
    // A write fences the other nodes, so the change is first evaluated without writing. Usually a client registers a
    // schema that already exists, and no write is needed.
    const { records, result } = await decide(await this.newest());
    if (records.length === 0) return result;
    const changed = await this.#changes.run(() => this.#change(decide, precondition), author?.user);
    onChanged?.();
    return changed;
  }

  async #change<T>(decide: Decide<T>, precondition: ChangeOptions["precondition"]): Promise<T> {
    const { topic, loop: { clock, timers }, random } = this.#parts;
    const deadlineMs = clock.monotonicMs() + CHANGE_TIMEOUT_MS;
    let attempted: { readonly result: T } | null = null;
    for (let attempt = 1;; attempt++) {
      const startMs = clock.monotonicMs();
      try {
        const writer = await topic.take();
        // The previous attempt may have been committed although it reported an error.
        if (attempted !== null && topic.hasWritten) return attempted.result;
        attempted = null;
        const { records, result } = await decide(this.known);
        if (records.length === 0) return result;
        await precondition?.();
        attempted = { result };
        await writer.write(records);
        return result;
      } catch (error) {
        const nowMs = clock.monotonicMs();
        const fencedAttemptMs = isFenced(error) ? nowMs - startMs : 0;
        const waitMs = backoffMs(attempt, BACKOFF, random) +
          random.next() * FENCED_WAIT_FACTOR * fencedAttemptMs;
        if (!isTransient(error) || nowMs >= deadlineMs) throw storeFailure(error);
        await timers.sleep(Math.min(waitMs, deadlineMs - nowMs));
      }
    }
  }
}

/** The error codes which mean that another node has fenced this node or aborted its transaction. */
const FENCING_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.TRANSACTION_ABORTABLE,
]);

function isOutage(error: unknown): boolean {
  return error instanceof NetworkError || isRetriable(error);
}

function isFenced(error: unknown): boolean {
  return error instanceof BrokerError && FENCING_ERRORS.has(error.code);
}

function isTransient(error: unknown): boolean {
  return isOutage(error) || isFenced(error);
}

/** Converts a failure to read or write `_schemas` into a `RegistryError`. Returns other errors unchanged. */
function storeFailure(error: unknown): unknown {
  if (error instanceof BrokerError && error.code === ErrorCode.MESSAGE_TOO_LARGE) return refusals.tooLarge();
  if (isOutage(error)) {
    return new RegistryError(50002, `The topic _schemas is unavailable: ${(error as Error).message}`);
  }
  if (error instanceof BrokerError) {
    return new RegistryError(50001, `A request for the topic _schemas failed: ${error.message}`);
  }
  return error;
}
