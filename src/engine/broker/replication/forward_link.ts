/**
 * The follower's side of forwarding (see forwarder.ts), on a dedicated connection to one leader. With forwarding, the
 * leader pushes new batches to an in-sync follower without waiting for a Fetch. This class appends and acknowledges
 * them. A "flow" is the forwarding of one partition in one leader epoch.
 *
 * A partition is either fetched or forwarded, never both. It goes back to its fetcher when the leader ends its flow,
 * when the log cannot append the records at once, and when the connection is lost or silent.
 */

import { ClientConnection, type ClientConnectionOptions } from "../../../client/connection/connection.ts";
import { assert, InvariantError } from "../../../common/core/assert.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { soon, type SoonTask } from "../../../common/core/work/later.ts";
import { type Address, isTimeout } from "../../../common/platform/network/network.ts";
import { Repeater } from "../../../common/platform/time/repeater.ts";
import { forward } from "../../../common/protocol/own/forward.ts";
import type { Decoded, Encodable } from "../../../common/protocol/schema.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import { joinBatches } from "../../../common/records/join_batches.ts";
import type { Partition } from "../replica/partition.ts";
import type { FollowedPartition } from "./followed_partition.ts";
import type { LeaderContact } from "./leader_contact.ts";
import { waitAfter, type WaitSettings } from "./idle_wait.ts";

export interface ForwardLinkParts {
  readonly leaderId: NodeId;
  readonly connection: ClientConnectionOptions;
  readonly contact: LeaderContact;
  readonly logger: Logger;
  readonly self: () => { readonly id: NodeId; readonly epoch: number };
  readonly settings: WaitSettings & { readonly maxBytes: number };
  readonly hasRoom: (partition: Partition) => boolean;
  /** Makes the fetcher fetch a partition again. */
  readonly giveBack: (followed: FollowedPartition) => void;
  /** Called when the link was given up because nothing has arrived since `sinceMs`. */
  readonly onSilent: (error: unknown, sinceMs: number) => void;
}

interface Flow {
  readonly id: number;
  readonly followed: FollowedPartition;
  /** The log end offset after the last forwarded records. */
  endOffset: number;
  isFlushing: boolean;
  /** Whether the next request reports the bounds of the flow's log. */
  isChanged: boolean;
}

/** After a flow or the link has ended, this many fetches with records come before the next attempt. */
const FETCHES_BETWEEN = 10;
const MIN_PING_MS = 50;

export class ForwardLink implements SoonTask {
  readonly #parts: ForwardLinkParts;
  readonly #flows = new Map<number, Flow>();
  readonly #byPartition = new Map<FollowedPartition, Flow>();
  #connection: ClientConnection | null = null;
  #isConnecting = false;
  #fetchesToWait = 0;
  #lastId = 0;
  /** The epoch that this broker had when it connected. */
  #brokerEpoch = -1;
  /** The flows that the next request reports as begun, changed and ended. */
  readonly #begun: Encodable<typeof forward.request>["begun"][number][] = [];
  readonly #changed = new Deque<Flow>();
  readonly #ended: number[] = [];
  #isSendScheduled = false;
  readonly #pings: Repeater;
  /** The current pause between two pings. */
  #pingMs = 0;
  /** For how long no flow has changed, counted in pings. */
  #quietMs = 0;
  #isFailing = false;
  #closed = false;

  constructor(parts: ForwardLinkParts) {
    this.#parts = parts;
    this.#pings = new Repeater(parts.connection.timers, () => this.#ping());
  }

  /**
   * Offers a partition that has just appended the records of a Fetch from `address`. Returns whether it is forwarded
   * from now on; the fetcher must then leave it alone.
   */
  take(followed: FollowedPartition, address: Address): boolean {
    const { partition, leaderEpoch } = followed;
    const isInSync = partition.state.isr.includes(partition.localId);
    if (!isInSync || !this.#canAppendNow(partition) || followed.fetchesToWait-- > 0) return false;
    if (this.#connection === null) {
      if (!this.#isConnecting && this.#fetchesToWait-- <= 0) void this.#connect(address);
      return false;
    }
    assert(!this.#byPartition.has(followed), "a partition is fetched or forwarded, never both");
    const { topicId, index, log: { logEndOffset: offset } } = partition;
    const flow = { id: ++this.#lastId, followed, endOffset: offset, isFlushing: false, isChanged: false };
    this.#flows.set(flow.id, flow);
    this.#byPartition.set(followed, flow);
    this.#begun.push({
      id: flow.id,
      topicId,
      partition: index,
      leaderEpoch,
      offset,
      maxBytes: this.#parts.settings.maxBytes,
    });
    this.tell(followed);
    if (partition.needsFlush) void this.#flush(flow);
    return true;
  }

  /** Reports the bounds of a partition's log to the leader, if the partition is forwarded. */
  tell(followed: FollowedPartition): void {
    const flow = this.#byPartition.get(followed);
    if (flow !== undefined) this.#report(flow);
  }

  #report(flow: Flow): void {
    if (!flow.isChanged) this.#changed.pushLast(flow);
    flow.isChanged = true;
    this.#sendSoon();
  }

  /** Ends the flow of a partition, if it has one, without giving it back. */
  drop(followed: FollowedPartition): void {
    const flow = this.#byPartition.get(followed);
    if (flow === undefined) return;
    this.#flows.delete(flow.id);
    this.#byPartition.delete(followed);
    flow.isChanged = false;
    followed.fetchesToWait = FETCHES_BETWEEN;
    this.#ended.push(flow.id);
    this.#sendSoon();
  }

  /** Closes the connection, and gives all partitions back. */
  disconnect(): void {
    const connection = this.#connection;
    this.#connection = null;
    this.#pings.runAfter(null);
    connection?.close();
    for (const flow of [...this.#flows.values()]) this.#giveBack(flow);
    this.#begun.length = this.#ended.length = 0;
    this.#lastId = 0;
  }

  close(): void {
    this.#closed = true;
    this.disconnect();
  }

  /** Whether the log can append now: it is not being truncated, and its disk is neither full nor lagging. */
  #canAppendNow(partition: Partition): boolean {
    return !partition.role.isCutting && this.#parts.hasRoom(partition) &&
      partition.log.active.diskDelayMs("follower") === 0;
  }

  async #connect(address: Address): Promise<void> {
    this.#isConnecting = true;
    const connection = await ClientConnection.open(address, this.#parts.connection).catch((error) =>
      this.#onLost(error)
    );
    this.#isConnecting = false;
    if (connection === undefined) return;
    if (this.#closed || connection.versionsOf(forward) === undefined) return connection.close();
    this.#connection = connection;
    this.#brokerEpoch = this.#parts.self().epoch;
    connection.listen(forward, (responses) => this.#onResponses(responses), (reason) => {
      if (this.#connection !== connection) return;
      const { contact, connection: { clock }, onSilent } = this.#parts;
      this.#onLost(reason);
      if (isTimeout(reason)) onSilent(reason, clock.monotonicMs() - contact.responseWaitMs);
    });
    this.#restartPings();
  }

  /**
   * Disconnects, and logs repeated failures only at debug level. The fetcher warns if the leader is really out of
   * reach.
   */
  #onLost(reason: unknown): void {
    const { logger, leaderId: leader } = this.#parts;
    const level = reason instanceof InvariantError ? "error" : this.#isFailing ? "debug" : "info";
    logger[level]("forwarding from a leader has ended; fetching instead", {
      leader,
      reason: messageOf(reason),
    });
    this.#isFailing = true;
    this.#fetchesToWait = FETCHES_BETWEEN;
    this.disconnect();
  }

  #onResponses(responses: readonly ForwardResponse[]): void {
    this.#isFailing = false;
    const runs = forwardedRuns(responses, this.#freeBytes);
    for (let index = 0; index < runs.length; index++) this.#append(runs[index]!);
    for (let index = 0; index < responses.length; index++) {
      const { ended } = responses[index]!;
      if (ended.length > 0) { for (const id of ended) this.#giveBack(this.#find(id)); }
    }
  }

  readonly #freeBytes = (id: number): number => {
    const log = this.#flows.get(id)?.followed.partition.log;
    if (log === undefined || log.isBusy) return 0;
    return Math.min(log.config.segmentBytes, log.earlyRollBytes) - log.active.sizeBytes;
  };

  #append({ id, parts, highWatermark, logStartOffset, isUndelayed }: ForwardedRun): void {
    const flow = this.#find(id);
    if (flow === undefined) return;
    this.#quietMs = 0;
    if (this.#pingMs > this.#pingPauseMs()) this.#restartPings();
    const { followed, followed: { partition, partition: { log } } } = flow;
    const startBefore = log.logStartOffset;
    const records = parts.length === 0 ? null : joinBatches(parts);
    const isAppendable = log.logEndOffset === flow.endOffset && this.#canAppendNow(partition) &&
      this.#leavesNoGap(flow, records);
    const taken = isAppendable
      ? followed.take({ records, highWatermark, logStartOffset, isUndelayed })
      : "retry";
    if (taken === "retry" || taken === "failed") this.#giveBack(flow);
    else if (log.logEndOffset > flow.endOffset || log.logStartOffset > startBefore) {
      flow.endOffset = log.logEndOffset;
      if (partition.needsFlush) void this.#flush(flow);
      else if (this.#flows.has(id)) this.#report(flow);
    }
  }

  /** Returns undefined for a flow that this side has ended meanwhile. */
  #find(id: number): Flow | undefined {
    const flow = this.#flows.get(id);
    if (flow === undefined) return undefined;
    assert(flow.followed.isActive, "a flow ends with its leader epoch");
    assert(!flow.followed.isReady, "a forwarded partition is not fetched");
    return flow;
  }

  /** The log itself accepts a gap, because a fetch from a compacted log may have one. */
  #leavesNoGap({ followed, endOffset }: Flow, records: Uint8Array | null): boolean {
    if (records === null) return true;
    const batch = new BatchCursor(records);
    if (batch.next() && batch.baseOffset === endOffset) return true;
    const fields = { partition: followed.name, leader: this.#parts.leaderId, endOffset };
    this.#parts.logger.warn("forwarded records do not begin at the log end offset; fetching instead", fields);
    return false;
  }

  /**
   * For a replica that must flush, acknowledges after each flush. Records keep coming meanwhile, and share the next flush.
   */
  async #flush(flow: Flow): Promise<void> {
    if (flow.isFlushing) return;
    flow.isFlushing = true;
    const { followed, followed: { partition } } = flow;
    do {
      const isDurable = await partition.flushed(partition.log.logEndOffset);
      if (this.#byPartition.get(followed) !== flow) return;
      if (!isDurable) return this.#giveBack(flow);
      this.tell(followed);
    } while (partition.needsFlush);
    flow.isFlushing = false;
  }

  #giveBack(flow: Flow | undefined): void {
    if (flow === undefined) return;
    this.drop(flow.followed);
    this.#parts.giveBack(flow.followed);
  }

  /** The responses that arrive together get one request. */
  #sendSoon(): void {
    if (this.#isSendScheduled) return;
    this.#isSendScheduled = true;
    soon(this);
  }

  runSoon(): void {
    this.#post(false);
    this.#isSendScheduled = false;
  }

  #post(isPing: boolean): void {
    const { id: replicaId, epoch: brokerEpoch } = this.#parts.self();
    // The leader must learn a new broker epoch for every partition, also for an idle one (KIP-903).
    if (brokerEpoch !== this.#brokerEpoch) return this.disconnect();
    const progress = [];
    while (this.#changed.size > 0) {
      const flow = this.#changed.takeFirst()!;
      if (!flow.isChanged) continue;
      flow.isChanged = false;
      const { localEndOffset: logEndOffset, log } = flow.followed.partition;
      if (log.logEndOffset !== flow.endOffset) this.#giveBack(flow);
      else progress.push({ id: flow.id, logEndOffset, logStartOffset: log.logStartOffset });
    }
    const begun = takeAll(this.#begun);
    this.#connection?.post(forward, {
      replicaId,
      brokerEpoch,
      begun,
      progress,
      ended: takeAll(this.#ended),
      isPing,
    });
  }

  /**
   * A ping tells the leader that this follower is alive, as a waiting Fetch would, and proves the same of the leader.
   */
  #ping(): number | null {
    this.#quietMs += this.#pingMs;
    this.#post(true);
    this.#connection?.expectBytes(this.#parts.contact.responseWaitMs);
    return this.#connection === null ? null : this.#pingMs = this.#pingPauseMs();
  }

  #restartPings(): void {
    this.#quietMs = 0;
    this.#pings.runAfter(this.#pingMs = this.#pingPauseMs());
  }

  #pingPauseMs(): number {
    return Math.max(MIN_PING_MS, waitAfter(this.#quietMs, this.#parts.settings));
  }
}

const NOTHING: readonly never[] = [];

function takeAll<T>(list: T[]): readonly T[] {
  return list.length === 0 ? NOTHING : list.splice(0);
}

// Merges the responses that a leader has pushed to a follower and that arrive together, so that a partition usually
// needs only one write. A "flow" is the stream of one partition's batches, and a "run" is the data for one append.

type ForwardResponse = Decoded<typeof forward.response>;

/** Consecutive batches of one flow, with the latest offsets that the leader has sent. */
interface ForwardedRun {
  readonly id: number;
  readonly parts: Uint8Array[];
  sizeBytes: number;
  highWatermark: number;
  logStartOffset: number;
  /** Whether the leader has stated for each part that it has no delayed job. */
  isUndelayed: boolean;
}

/** Bounds the buffer in which the parts of a run are joined. */
const MAX_RUN_BYTES = 1024 * 1024;

/**
 * Returns the runs of `responses`; those of one flow are in order. `freeBytes` tells how much the active segment of a
 * flow can still take. Parts beyond that are not merged, so that the follower rolls a full segment where the leader
 * did.
 */
function forwardedRuns(
  responses: readonly ForwardResponse[],
  freeBytes: (id: number) => number,
): ForwardedRun[] {
  const runs: ForwardedRun[] = [];
  /** The first run of each flow; null once a second one has begun. */
  const open = responses.length > 1 ? new Map<number, ForwardedRun | null>() : undefined;
  for (let responseAt = 0; responseAt < responses.length; responseAt++) {
    const { flows } = responses[responseAt]!;
    for (let at = 0; at < flows.length; at++) {
      const { id, records, highWatermark, logStartOffset, isUndelayed } = flows[at]!;
      let run = open?.get(id);
      if (run === undefined || run === null || !canExtend(run, records, freeBytes(id))) {
        const isFirst = run === undefined;
        run = { id, parts: [], sizeBytes: 0, highWatermark, logStartOffset, isUndelayed: true };
        runs.push(run);
        open?.set(id, isFirst ? run : null);
      }
      run.highWatermark = highWatermark;
      run.logStartOffset = logStartOffset;
      if (records === null) continue;
      run.parts.push(records);
      run.isUndelayed &&= isUndelayed;
      run.sizeBytes += records.length;
    }
  }
  return runs;
}

function canExtend(
  { parts, sizeBytes }: ForwardedRun,
  records: Uint8Array | null,
  freeBytes: number,
): boolean {
  if (records === null || parts.length === 0) return true;
  if (sizeBytes + records.length > Math.min(freeBytes, MAX_RUN_BYTES)) return false;
  let endOffset = -1;
  const earlier = new BatchCursor(parts.at(-1)!);
  while (earlier.next()) endOffset = earlier.nextOffset;
  const next = new BatchCursor(records);
  return next.next() && next.baseOffset === endOffset;
}
