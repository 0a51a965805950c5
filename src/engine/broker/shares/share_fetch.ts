/**
 * Executes the fetch part of a ShareFetch request: acquires records from the session's partitions, and waits if there
 * are none. It tries not to read more records than it may acquire. It returns only the batches that contain acquired
 * records, and leaves the other records out of a large batch if it can.
 */

import type { AcquiredRange, Acquisition, Demand } from "../../coordinator/share/acquisition.ts";
import type { BytesSource } from "../../../common/core/bytes/byte_writer.ts";
import { Deadline } from "../../../common/core/collections/deadlines.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { Later } from "../../../common/core/work/later.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import type { Timeouts, Waiting } from "../../../common/core/work/timeouts.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import { type LedShare, NO_ERROR, type ShareWaiter } from "./led_share.ts";
import type { SessionPartition } from "./sessions.ts";
import type { ShareBatch } from "./share_batch.ts";
import type { Shares } from "./shares.ts";

interface ShareFetchParts {
  readonly platform: Platform;
  readonly replicas: ReplicaManager;
  readonly shares: Shares;
  readonly timeouts: Timeouts;
}

export interface FetchLimits extends Demand {
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
}

/** The request that a fetch serves. */
export interface FetchingRequest {
  /** The partitions of its session that this broker leads. */
  readonly sources: readonly Source[];
  /** Whether its client may still read the topic as a member of the group. */
  mayRead(topic: string): boolean;
}

/** The result for one partition. */
export class Fetched implements BytesSource {
  error: RequestError;
  acquired: readonly AcquiredRange[] = [];
  byteLength = 0;
  readonly #batches: Uint8Array[] = [];

  constructor(error = NO_ERROR) {
    this.error = error;
  }

  add(batch: Uint8Array): void {
    this.#batches.push(batch);
    this.byteLength += batch.length;
  }

  writeTo(target: Uint8Array): void {
    let at = 0;
    for (const batch of this.#batches) {
      target.set(batch, at);
      at += batch.length;
    }
  }
}

/** The result for a partition that has no records to acquire. It is never changed. */
export const NOTHING_FETCHED = new Fetched();

/** A partition of the session that this broker leads. */
export interface Source {
  readonly partition: SessionPartition;
  readonly share: LedShare;
  /**
   * Stays null if nothing can be acquired from the partition now, for example because it is still loading or has reached
   * its limit of record locks.
   */
  fetched: Fetched | null;
}

/**
 * `FIRST_READ_BYTES` is the size of a read while the record size is still unknown. `MAX_READ_BYTES` is the maximum size
 * of any read.
 */
const FIRST_READ_BYTES = 64 * 1024;
const MAX_READ_BYTES = 1024 * 1024;

/** Completes when each source has its result. */
export class ShareFetch extends Later<void> implements ShareWaiter, Waiting {
  readonly #broker: ShareFetchParts;
  readonly #request: FetchingRequest;
  readonly #sources: readonly Source[];
  readonly #limits: FetchLimits;
  readonly #deadline = new Deadline<Waiting>(this);
  #records = 0;
  #bytes = 0;
  /** The attempt that takes several iterations of the event loop; null if none is running. */
  #running: Promise<void> | null = null;
  #needsAnotherAttempt = false;
  #isOverdue: boolean;
  #isDone = false;

  constructor(broker: ShareFetchParts, request: FetchingRequest, limits: FetchLimits) {
    super();
    this.#broker = broker;
    this.#request = request;
    this.#sources = request.sources;
    this.#limits = limits;
    this.#isOverdue = limits.maxWaitMs <= 0;
    void this.attempt();
    if (this.#isDone) return;
    for (const { share } of this.#sources) share.addWaiter(this);
    if (!this.#isOverdue) broker.timeouts.start(this.#deadline, limits.maxWaitMs);
  }

  attempt(): Promise<void> | null {
    this.#needsAnotherAttempt = this.#running !== null;
    if (this.#running !== null || this.#isDone) return this.#running;
    const isLast = this.#isOverdue;
    try {
      const round = runSteps(this.#round(), { loop: this.#broker.platform, what: "ShareFetch" });
      if (round instanceof Promise) this.#running = this.#awaitRound(round, isLast);
      else this.#onRound(isLast);
    } catch (error) {
      if (this.#leave()) this.fail(error);
    }
    return this.#running;
  }

  onTimeout(): void {
    this.#isOverdue = true;
    void this.attempt();
  }

  onClientEnded(): void {
    this.finish();
  }

  /** Ends the fetch with the records acquired so far. */
  finish(): void {
    if (this.#leave()) this.complete();
  }

  /** Stops waiting. Returns false if the fetch has ended before. */
  #leave(): boolean {
    if (this.#isDone) return false;
    this.#isDone = true;
    this.#broker.timeouts.cancel(this.#deadline);
    for (const { share } of this.#sources) share.removeWaiter(this);
    return true;
  }

  async #awaitRound(round: Promise<void>, isLast: boolean): Promise<void> {
    try {
      await round;
      this.#onRound(isLast);
    } catch (error) {
      if (this.#leave()) this.fail(error);
    }
    this.#running = null;
    if (this.#needsAnotherAttempt) void this.attempt();
  }

  #onRound(isLast: boolean): void {
    if (isLast || this.#records > 0 || this.#sources.some(hasFailed)) this.finish();
  }

  *#round(): Steps<void> {
    const { member, batchSize, isStrict, minBytes, maxBytes } = this.#limits;
    const isEnough = this.#isOverdue || minBytes <= 1 || (yield* this.#hasMinBytes());
    for (const source of this.#sources) {
      if (this.#isDone) return;
      const { share } = source;
      const state = share.refreshForFetch();
      const error = share.closeIfDeposed();
      if (error !== null) source.fetched = new Fetched(error);
      if (!isEnough || state === null || !share.mayAcquire) continue;
      const { nextOffset } = state;
      if (nextOffset === null) continue;
      source.fetched = NOTHING_FETCHED;
      const maxRecords = this.#limits.maxRecords - this.#records;
      if (nextOffset >= share.readableEnd || maxRecords <= 0 || this.#bytes >= maxBytes) continue;
      // A permission can be revoked during the wait. The client's next request then gets the refusal.
      if (!this.#request.mayRead(share.partition.topic)) return this.finish();
      const acquisition = state.acquire({ member, maxRecords, batchSize, isStrict });
      const fetched = source.fetched = new Fetched();
      fetched.acquired = acquisition.ranges;
      while (yield* this.#readMore(share, acquisition, fetched)) yield;
      yield;
    }
  }

  /** Returns whether at least `minBytes` can be read, counting from the next offset of each partition. */
  *#hasMinBytes(): Steps<boolean> {
    let missing = this.#limits.minBytes;
    for (const { share } of this.#sources) {
      const offset = share.refreshForFetch()?.nextOffset ?? Infinity;
      const end = share.readableEnd;
      if (offset >= end) continue;
      const { batches } = yield* share.reader.read({ offset, maxBytes: missing });
      for (const { view } of batches) missing -= view.sizeBytes;
      // A read can stop before the end of the available data: at its size limit, at the end of a segment, or at an
      // error. More data is then available, so the result is true and the fetch does not wait.
      if (missing <= 0 || (batches.at(-1)?.lastOffset ?? offset - 1) + 1 < end) return true;
    }
    return false;
  }

  /** Reads once, and acquires records from the result. Returns whether another read may find more. */
  *#readMore(share: LedShare, acquisition: Acquisition, fetched: Fetched): Steps<boolean> {
    const { partition, bytesPerRecord } = share;
    const state = share.refresh();
    const offset = this.#isDone ? null : acquisition.nextOffset();
    if (offset === null || offset >= share.readableEnd) return false;
    const wantedBytes = bytesPerRecord === 0
      ? FIRST_READ_BYTES
      : Math.ceil(acquisition.wanted * bytesPerRecord);
    const maxBytes = Math.min(wantedBytes, MAX_READ_BYTES, this.#limits.maxBytes - this.#bytes);
    const kept = this.#broker.shares.openBatches.find(share, offset);
    const { errorCode, batches } = kept === undefined
      ? yield* share.reader.read({ offset, maxBytes })
      : { errorCode: ErrorCode.NONE, batches: [kept] };
    const isCurrent = () => !this.#isDone && !share.isDraining && share.refreshForFetch() === state;
    if (state === null || !isCurrent()) return false;
    if (batches.length === 0) {
      // OFFSET_OUT_OF_RANGE is not reported to the client. The log start offset has advanced, and the next read starts
      // from the new log start offset.
      const isError = errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE;
      if (isError && fetched.byteLength === 0) fetched.error = { errorCode, errorMessage: null };
      return false;
    }
    const first = batches[0]!;
    const last = batches.at(-1)!;
    const readBytes = sum(batches.map(({ view }) => view.sizeBytes));
    share.bytesPerRecord = readBytes / Math.max(1, last.lastOffset - first.firstOffset + 1);
    const before = { records: acquisition.count, bytes: fetched.byteLength, missing: acquisition.missing };
    const hasSpace = yield* this.#offer(share, batches, { acquisition, fetched, isCurrent });
    const records = acquisition.count - before.records;
    const bytes = fetched.byteLength - before.bytes;
    this.#records += records;
    this.#broker.shares.counters.acquired += records;
    this.#broker.replicas.counters.onRead(partition.traffic, {
      bytes,
      records,
      isFailure: false,
      isReplica: false,
    });
    share.onDeleted(acquisition.missing - before.missing, "compaction or a repair of the log");
    state.onAcquired(acquisition, share.now());
    share.flush();
    return hasSpace;
  }

  /**
   * Acquires records from `batches` and adds those batches to the response. Returns whether the response has room for
   * more. As in a Fetch, the first batch may exceed the size limit.
   */
  *#offer(
    share: LedShare,
    batches: readonly ShareBatch[],
    { acquisition, fetched, isCurrent }: Offer,
  ): Steps<boolean> {
    const { maxBytes, isStrict } = this.#limits;
    let now = share.now();
    acquisition.checkRoom();
    for (const [index, batch] of batches.entries()) {
      if (index > 0 && !acquisition.wants(batch.firstOffset)) break;
      if (this.#bytes > 0 && this.#bytes + batch.view.sizeBytes > maxBytes) return false;
      const isPartlyWanted = isStrict && batch.lastOffset - batch.firstOffset >= this.#limits.maxRecords;
      const needsRecords = acquisition.needsRecords || isPartlyWanted || batch.mayHaveGaps;
      if (!batch.isAborted && needsRecords && (yield* batch.open())) {
        if (!isCurrent()) return false;
        acquisition.checkRoom();
        now = share.now();
      }
      if (!acquisition.offer(batch, now)) continue;
      const bytes = batch.bytesFor(acquisition.ranges);
      if (bytes.length < batch.view.sizeBytes) this.#broker.shares.openBatches.keep(share, batch);
      fetched.add(bytes);
      this.#bytes += bytes.length;
    }
    return this.#bytes < maxBytes;
  }
}

function hasFailed({ fetched }: Source): boolean {
  return fetched !== null && fetched.error !== NO_ERROR;
}

interface Offer {
  readonly acquisition: Acquisition;
  readonly fetched: Fetched;
  /** Whether the fetch may still acquire records from the state that it began with. */
  isCurrent(): boolean;
}
