/** The two kinds of reader, consumers and followers. All that differs between them in a Fetch is here. */

import { NO_NODE, type NodeId, nodeId } from "../../core/ids.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { FetchRequest } from "../../protocol/messages/01_fetch.ts";
import { ClusterRight, TopicRight } from "../../security/acl/rights.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import type { Partition } from "../replica/partition.ts";
import { isFarFrom, preferredReadReplica, readsNearby } from "./read_replicas.ts";
import type { FetchedPartition } from "./session.ts";
import type { FetchPlace } from "./watch.ts";

/** The isolation level that hides what undecided transactions hold back (KIP-98). */
const READ_COMMITTED = 1;
/** The first version with the consumer's rack (KIP-392). */
const FIRST_RACK_VERSION = 11;

/**
 * The most bytes in a consumer's response, whatever the client allows (Kafka's default: 50 MB), because other
 * requests wait while it is passed to the system.
 */
const RESPONSE_BYTES = 16 * 1024 * 1024;
/**
 * The most of it that comes through memory: it is put together there, and a response of this size finds its buffer
 * from the one before.
 */
export const COPIED_BYTES = 3.5 * 1024 * 1024;

/** The answer when a reader gets no records of a partition. */
export interface Detour {
  /** The follower has to wait, because of the quota (KIP-73). */
  readonly isThrottled?: true;
  /** The consumer should read from this broker (KIP-392). */
  readonly preferredReadReplica?: NodeId;
}

/** The sender of a Fetch. */
export interface FetchReader {
  /** Whether this is replication: a follower copies the log as it is. */
  readonly isReplica: boolean;
  /** Whether replicas serve it that do not lead (KIP-392). */
  readonly mayReadFollowers: boolean;
  /** Whether it needs to know at once that a high watermark has moved. */
  readonly wantsHighWatermark: boolean;
  /** Whether it reads only committed transactions. */
  readonly readCommitted: boolean;
  /** The maximum size of a response, whatever the request allows. */
  readonly maxBytes: number;
  /** The most of it that may come through memory now. */
  readonly copiedBytes: number;
  /** Called for every request. */
  onRequest(): void;
  mayRead(topic: string): boolean;
  /** Where reading ends. */
  endOf(partition: Partition): number;
  /** Where it waits for records at `fetchOffset`. */
  placeAt(partition: Partition, fetchOffset: number): FetchPlace;
  /** Checks a new request and stores its information about the reader; returns an error code, or NONE. */
  onFetch(partition: Partition, wanted: FetchedPartition): number;
  /** It has records that the partition lacks. Returns whether it must ask again instead of truncating its log. */
  onAhead(partition: Partition): boolean;
  /** The answer when it may not read; null when it may. `isFirst` is false after a wait. */
  detour(partition: Partition, wanted: FetchedPartition, isFirst: boolean): Detour | null;
  /** Whether a follower may become the better one to read from. */
  mayComeToPrefer(partition: Partition): boolean;
  /** Called with the bytes of records that it receives. */
  onGiven(partition: Partition, bytes: number): void;
}

export function readerOf(broker: BrokerContext, request: FetchRequest, context: RequestContext): FetchReader {
  return isFollower(request)
    ? new FollowerReader(broker, request, context)
    : new ConsumerReader(broker, request, context);
}

/** Whether the reader is a replica. */
export function isFollower({ replicaId, replicaState }: FetchRequest): boolean {
  return replicaId >= 0 || replicaState.replicaId >= 0;
}

/** Reads replicated records, or only committed ones, with the permission to read the topic. */
class ConsumerReader implements FetchReader {
  readonly isReplica = false;
  readonly wantsHighWatermark = false;
  readonly mayReadFollowers: boolean;
  readonly readCommitted: boolean;
  readonly #broker: BrokerContext;
  readonly #context: RequestContext;
  /** Empty when unknown. */
  readonly #rackId: string;

  constructor(broker: BrokerContext, request: FetchRequest, context: RequestContext) {
    this.#broker = broker;
    this.#context = context;
    this.#rackId = request.rackId;
    this.readCommitted = request.isolationLevel === READ_COMMITTED;
    // From v11 on consumers know what to do when they are sent to a follower.
    this.mayReadFollowers = context.apiVersion >= FIRST_RACK_VERSION && readsNearby(broker.config);
  }

  /** A consumer's quota must not make it wait for long. */
  get maxBytes(): number {
    const { config, quotas } = this.#broker;
    return Math.min(RESPONSE_BYTES, config.get("fetch.max.bytes"), quotas.maxFetchBytes(this.#context));
  }

  /** Smaller while other clients do not read their answers. */
  get copiedBytes(): number {
    return Math.min(COPIED_BYTES, this.#context.connection.answerBytes ?? COPIED_BYTES);
  }

  onRequest(): void {}

  mayRead(topic: string): boolean {
    return this.#broker.access.allows(this.#context, TopicRight.READ, topic);
  }

  endOf(partition: Partition): number {
    return this.readCommitted ? partition.lastStableOffset : partition.highWatermark;
  }

  placeAt({ fetches, tier }: Partition, fetchOffset: number): FetchPlace {
    if (tier?.mayHold(fetchOffset) === true) return fetches.storedReaders;
    return this.readCommitted ? fetches.committedReaders : fetches.readers;
  }

  onFetch(): number {
    return ErrorCode.NONE;
  }

  onAhead(): boolean {
    return false;
  }

  detour(partition: Partition, { fetchOffset }: FetchedPartition, isFirst: boolean): Detour | null {
    const rackId = this.#rackId;
    if (!this.mayReadFollowers || rackId === "" || !isFirst) return null;
    const preferred = preferredReadReplica(this.#broker.metadata, partition, { rackId, fetchOffset });
    return preferred === NO_NODE ? null : { preferredReadReplica: preferred };
  }

  mayComeToPrefer(partition: Partition): boolean {
    return this.mayReadFollowers && isFarFrom(this.#broker.metadata, partition, this.#rackId);
  }

  onGiven(): void {}
}

/** Reads a leader's log to its end, with a permission on the cluster, and reports its own progress. */
class FollowerReader implements FetchReader {
  readonly isReplica = true;
  readonly mayReadFollowers = false;
  readonly wantsHighWatermark: boolean;
  readonly readCommitted: boolean;
  readonly maxBytes = Infinity;
  readonly copiedBytes = Infinity;
  readonly #broker: BrokerContext;
  readonly #context: RequestContext;
  readonly #id: NodeId;
  /** The epoch of its broker; -1 when unknown (KIP-903). */
  readonly #brokerEpoch: number;

  constructor(broker: BrokerContext, request: FetchRequest, context: RequestContext) {
    const { replicaId, replicaState, isolationLevel } = request;
    this.#broker = broker;
    this.#context = context;
    this.#id = nodeId(replicaState.replicaId >= 0 ? replicaState.replicaId : replicaId);
    this.#brokerEpoch = replicaState.replicaEpoch;
    this.readCommitted = isolationLevel === READ_COMMITTED;
    // It serves consumers itself, and has to know how far.
    this.wantsHighWatermark = readsNearby(broker.config);
  }

  onRequest(): void {
    this.#broker.replicas.onHeard(this.#id);
  }

  mayRead(): boolean {
    return this.#broker.access.allows(this.#context, ClusterRight.CLUSTER_ACTION);
  }

  endOf({ log }: Partition): number {
    return log.logEndOffset;
  }

  placeAt({ fetches }: Partition): FetchPlace {
    return fetches.replicas;
  }

  onFetch(partition: Partition, { isNamed, fetchOffset, logStartOffset }: FetchedPartition): number {
    if (!isNamed || fetchOffset > partition.log.logEndOffset) return ErrorCode.NONE;
    const [replicaId, brokerEpoch] = [this.#id, this.#brokerEpoch];
    return partition.onFollowerFetch({ replicaId, brokerEpoch, fetchOffset, logStartOffset });
  }

  onAhead(partition: Partition): boolean {
    return partition.onFollowerAhead(this.#id);
  }

  /** A follower is throttled only while no acknowledgement waits for it: it is not in sync, nor about to be. */
  detour(partition: Partition): Detour | null {
    const { leader } = this.#broker.replicas.quotas;
    if (!this.#isLimitedAt(partition) || !leader.isExceeded) return null;
    leader.heldBack++;
    return { isThrottled: true };
  }

  mayComeToPrefer(): boolean {
    return false;
  }

  /** Records for throttled followers that are not in sync count against the leader's quota (KIP-73). */
  onGiven(partition: Partition, bytes: number): void {
    if (this.#isLimitedAt(partition)) this.#broker.replicas.quotas.leader.record(bytes);
  }

  #isLimitedAt(partition: Partition): boolean {
    return partition.settings.throttled.leader && !partition.isWaitedFor(this.#id);
  }
}
