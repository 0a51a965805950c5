/**
 * Runs one coordinator shard whose partition this broker leads. The runner loads the shard from the log, and passes
 * requests and the current time to the shard. It also appends the shard's records and delivers the shard's replies. See
 * coordinator/group/group_shard.ts for the contract.
 */

import { assert } from "../../../common/core/assert.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { Later } from "../../../common/core/work/later.ts";
import { inOneTurn, runSteps } from "../../../common/core/work/runner.ts";
import type { Moment, ShardAppend, ShardEffects, ShardNotice } from "../../coordinator/shard.ts";
import { Alarm } from "../../../common/platform/time/alarm.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { BatchCursor } from "../../../common/records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import { replayLog } from "./log_replay.ts";
import { type KeyValue, type RunnerParts, ShardWriter } from "./shard_writer.ts";

/**
 * A request to the shard, without the `token` field. The runner adds the token, and uses it to match the reply to the
 * request.
 */
export type WithoutToken<Request> = Request extends unknown ? Omit<Request, "token"> : never;

/** The delay before the log is read again after a failure. */
const LOAD_RETRY_MS = 5_000;
/** After the shard throws an error, it gets a timer event after this delay, so that it continues its pending work. */
const AFTER_ERROR_MS = 100;

/** Runs one coordinator shard. The type parameter `Event` covers all inputs of the shard, including requests. */
export abstract class ShardRunner<Event, Request extends { readonly token: number }, Record, Response> {
  readonly #parts: RunnerParts;
  readonly #replies = new Map<number, Later<Response>>();
  readonly #events: (Event | ShardNotice | Request)[] = [];
  readonly #writer: ShardWriter<Record>;
  readonly #alarm: Alarm;
  #stepping = false;
  #nextToken = 1;
  #unloaded = false;
  /** The log end offset when the log was replayed; null until then. */
  #loadedOffset: number | null = null;

  constructor(parts: RunnerParts) {
    this.#parts = parts;
    this.#alarm = new Alarm(parts, () => this.notice({ type: "tick" }));
    this.#writer = new ShardWriter<Record>(parts, {
      isUnloaded: () => this.#unloaded,
      encode: (record) => this.encode(record),
      ownerOf: (record) => this.ownerOf(record),
      onWritten: (appends) => this.onWritten(appends),
      notice: (event) => this.notice(event),
    });
  }

  /** Applies an event to the shard. */
  protected abstract stepShard(
    event: Event | ShardNotice | Request,
    now: Moment,
  ): ShardEffects<Record, Response>;

  /** Replays one batch of the log, before the "loaded" event. Returns the number of records in the batch. */
  protected abstract replay(batch: BatchCursor): number;

  protected abstract encode(record: Record): KeyValue;

  /**
   * Returns the group id or transactional id of a record or event, for logging. Returns undefined if there are several
   * ids.
   */
  protected abstract ownerOf(what: Record | Event): string | undefined;

  /** Builds the error response for a request that fails as a whole. */
  protected abstract refuse(request: Request, errorCode: number): Response;

  /** Returns the counts of loaded items for a log message, such as `{ groups: 3 }`. */
  protected abstract describe(): { readonly [what: string]: number };

  /** Called when these appends are in the log; they are not replicated yet. */
  protected onWritten(_appends: readonly ShardAppend<Record>[]): void {}

  get partition(): Partition {
    return this.#parts.partition;
  }

  get isLoaded(): boolean {
    return this.#loadedOffset !== null && !this.#unloaded;
  }

  /** The shard's committed state includes the records below this offset, and no others. */
  get appliedOffset(): number {
    return Math.max(this.#loadedOffset ?? 0, this.#writer.committedOffset);
  }

  /** Replays the partition's log; requests get COORDINATOR_LOAD_IN_PROGRESS until the replay is done. */
  async load(): Promise<void> {
    const { partition, clock, logger } = this.#parts;
    const startMs = clock.monotonicMs();
    const { topic, index } = partition;
    try {
      const endOffset = partition.log.logEndOffset;
      let records = 0;
      await runSteps(replayLog(partition.log, (batch) => records += this.replay(batch)), {
        loop: this.#parts,
        what: `${topic}: load`,
        isStopped: () => this.#unloaded,
      });
      const replayMs = Math.round(clock.monotonicMs() - startMs);
      // Waits until the log is committed. Uncommitted changes may be lost if this leader fails, so no client may see
      // them.
      const isCommitted = this.#unloaded || await partition.replicated(endOffset);
      if (this.#unloaded) return;
      // Retries loading later if the loaded records could not be committed. Either the disk has failed, or this broker
      // has lost the leadership and does not know it yet.
      if (!isCommitted) return await this.#loadLater();
      this.#loadedOffset = endOffset;
      this.notice({ type: "loaded" });
      if (records > 0) {
        const ms = Math.round(clock.monotonicMs() - startMs);
        logger.info("loaded a coordinator's log", {
          topic,
          partition: index,
          ...this.describe(),
          records,
          ms,
          replayMs,
        });
      }
    } catch (error) {
      // The log may have been closed because the partition has moved to another broker.
      if (this.#unloaded) return;
      logger.error("could not load a coordinator's log", {
        topic,
        partition: index,
        reason: messageOf(error),
      });
      await this.#loadLater();
    }
  }

  /** Retries loading after a delay. Replaying the same records again is harmless. */
  async #loadLater(): Promise<void> {
    await this.#parts.timers.sleep(LOAD_RETRY_MS);
    if (!this.#unloaded) void this.load();
  }

  /** Sends a request to the shard, and returns its reply. */
  request(request: WithoutToken<Request>): Later<Response> {
    const token = this.#nextToken++;
    const reply = new Later<Response>();
    this.#replies.set(token, reply);
    this.notice({ ...request, token } as unknown as Request);
    return reply;
  }

  /** Unloads the shard when this broker no longer leads its partition. All requests then get an error response. */
  unload(): void {
    if (this.#unloaded) return;
    this.notice({ type: "unload" });
    this.#unloaded = true;
    this.#alarm.cancel();
  }

  /**
   * Delivers an event to the shard. If the shard is still processing another event, the new event is queued, so that
   * appends keep their order.
   *
   * If the shard is unloaded, a request gets an error that makes the client look for the new coordinator.
   */
  protected notice(event: Event | ShardNotice | Request): void {
    this.#events.push(event);
    if (this.#stepping) return;
    this.#stepping = true;
    try {
      for (let next = this.#events.shift(); next !== undefined; next = this.#events.shift()) {
        this.#step(next);
      }
    } finally {
      this.#stepping = false;
    }
  }

  /** Applies one event to the shard. An exception is logged and affects only this event. */
  #step(event: Event | ShardNotice | Request): void {
    const { type } = event as { readonly type: string };
    try {
      const what = `${this.partition.topic}: ${type}`;
      this.#perform(inOneTurn(this.#parts, what, () => this.stepShard(event, this.#now())));
    } catch (error) {
      this.#parts.logger.error("a coordinator failed to handle an event", {
        topic: this.partition.topic,
        partition: this.partition.index,
        event: type,
        of: this.ownerOf(event as Event),
        reason: messageOf(error),
        stack: error instanceof Error ? error.stack : undefined,
      });
      if ("token" in (event as object)) this.#respondWithFailure(event as Request);
      // Schedules a timer event, so that the shard continues after the error. The shard may still have records to
      // append, replies to send, or expired deadlines.
      this.#arm(this.#parts.clock.monotonicMs() + AFTER_ERROR_MS);
    }
  }

  #respondWithFailure(request: Request): void {
    const { token } = request;
    this.#replies.get(token)?.complete(this.refuse(request, ErrorCode.UNKNOWN_SERVER_ERROR));
    // The shard may still reply to this request later. Nobody receives that reply.
    this.#replies.set(token, new Later());
  }

  #now(): Moment {
    const { clock } = this.#parts;
    return { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() };
  }

  #perform(effects: ShardEffects<Record, Response>): void {
    if (effects.appends.length > 0) this.#writer.write(effects.appends);
    for (const { token, response } of effects.replies) {
      const reply = this.#replies.get(token);
      assert(reply !== undefined, "a request of a shard is answered once");
      this.#replies.delete(token);
      reply.complete(response);
    }
    this.#arm(effects.nextDeadlineMs);
  }

  #arm(deadlineMs: number): void {
    if (!this.#unloaded) this.#alarm.set(deadlineMs);
  }
}
