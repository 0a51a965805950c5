/**
 * The two kinds of Fetch senders: consumers and followers. Each class has the rules for one kind: permissions, readable
 * offsets, size limits, throttling and redirects. The Fetch handler creates one reader per request.
 */

import { NO_NODE, type NodeId, nodeId } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Access } from "../../server/access/access.ts";
import type { ClientQuotas } from "../../server/limits/client_quotas.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import { hasUnprovenStart } from "../replica/unproven_start.ts";
import type { Partition } from "../replica/partition.ts";
import { countSent } from "../replication/replication_quota.ts";
import { isFarFrom, preferredReadReplica, readsNearby } from "./read_replicas.ts";
import type { FetchedPartition } from "./session.ts";
import type { FetchPlace } from "./watch.ts";

export interface ReaderParts {
  readonly config: BrokerConfig;
  readonly access: Access;
  readonly quotas: ClientQuotas;
  readonly metadata: MetadataCache;
  readonly replicas: ReplicaManager;
}

/**
 * The value of the isolation level `read_committed`, which hides the records at and after the last stable offset
 * (KIP-98).
 */
const READ_COMMITTED = 1;
/** The first version with the consumer's rack (KIP-392). */
const FIRST_RACK_VERSION = 11;

/**
 * The maximum size of a fetch response to a consumer, even if the client allows more (Kafka's default is 50 MB). A
 * larger response would delay other requests, because they must wait while the broker writes it to the socket.
 */
const RESPONSE_BYTES = 16 * 1024 * 1024;
/**
 * The maximum number of bytes per response to copy in memory, rather than send from a file. A response up to this size
 * reuses the buffer of the previous response.
 */
export const COPIED_BYTES = 3.5 * 1024 * 1024;

/**
 * The reason why a fetch returns no records for a partition: the follower is throttled, or the consumer should read
 * from another replica.
 */
export interface Detour {
  /** The broker that the consumer should read from (KIP-392); -1 for a throttled follower (KIP-73). */
  readonly preferredReadReplica: NodeId;
}

/** The sender of a Fetch. */
export interface FetchReader {
  /** Whether the reader is a follower, which copies the log unchanged. */
  readonly isReplica: boolean;
  readonly connectionId: number;
  readonly user: string;
  /** Whether followers may serve this reader (KIP-392). */
  readonly mayReadFollowers: boolean;
  /** Whether the reader needs to know at once that a high watermark has moved. */
  readonly wantsHighWatermark: boolean;
  /** Whether it reads only committed transactions. */
  readonly readCommitted: boolean;
  /** The maximum size of a response, whatever the request allows. */
  readonly maxBytes: number;
  /** The current maximum number of bytes per response to copy in memory, rather than send from a file. */
  readonly copiedBytes: number;
  /** Called for every request. */
  onRequest(): void;
  mayRead(topic: string): boolean;
  /** Returns the offset up to which this reader may read the partition. */
  endOf(partition: Partition): number;
  /** Returns the wait list for a fetch at `fetchOffset`. The fetch joins this list while it waits for new records. */
  placeAt(partition: Partition, fetchOffset: number): FetchPlace;
  /**
   * Validates the fetch of one partition, and records the progress that a follower reports in it. Returns an error
   * code, or NONE.
   */
  onFetch(partition: Partition, wanted: FetchedPartition): number;
  /**
   * Called when the sender of the Fetch has records that this broker's log lacks. Returns true if the sender must keep
   * its records and retry the fetch, rather than truncate its log.
   */
  onAhead(partition: Partition): boolean;
  /** Whether the sender is a follower whose log has matched this leader's, and that has not restarted since. */
  hasMatched?(partition: Partition): boolean;
  /** Whether the sender is a follower that has missed a tombstone or marker, and must copy the log from its start. */
  mustCopyAgain(partition: Partition, wanted: FetchedPartition): boolean;
  /**
   * Returns the reason why the fetch gets no records of this partition now, or null if it may read them. `isFirst` is
   * true for the first read of a request, and false when the fetch has waited and reads again.
   */
  detour(partition: Partition, wanted: FetchedPartition, isFirst: boolean): Detour | null;
  /** Returns whether the broker might later redirect this consumer to a follower in the consumer's rack (KIP-392). */
  mayComeToPrefer(partition: Partition): boolean;
  /** Called with the number of record bytes that the reader receives. */
  onGiven(partition: Partition, bytes: number): void;
}

export function readerOf(broker: ReaderParts, request: FetchRequest, context: RequestContext): FetchReader {
  return isFollower(request)
    ? new FollowerReader(broker, request, context)
    : new ConsumerReader(broker, request, context);
}

/** Returns whether a Fetch request comes from a follower rather than a consumer. */
export function isFollower({ replicaId, replicaState }: FetchRequest): boolean {
  return replicaId >= 0 || replicaState.replicaId >= 0;
}

/**
 * The fetch rules for a consumer. It needs READ on the topic, and reads up to the high watermark, or up to the last
 * stable offset with read_committed.
 */
class ConsumerReader implements FetchReader {
  readonly isReplica = false;
  readonly wantsHighWatermark = false;
  readonly mayReadFollowers: boolean;
  readonly readCommitted: boolean;
  readonly #broker: ReaderParts;
  readonly #context: RequestContext;
  /** The consumer's rack, or "" if it is unknown. */
  readonly #rackId: string;

  constructor(broker: ReaderParts, request: FetchRequest, context: RequestContext) {
    this.#broker = broker;
    this.#context = context;
    this.#rackId = request.rackId;
    this.readCommitted = request.isolationLevel === READ_COMMITTED;
    // From v11 on, consumers support a redirect to a follower.
    this.mayReadFollowers = context.apiVersion >= FIRST_RACK_VERSION && readsNearby(broker.config);
  }

  get connectionId(): number {
    return this.#context.connection.id;
  }

  get user(): string {
    return this.#context.connection.principal.name;
  }

  /** Limits the response size by the consumer's quota, so that the consumer is not throttled for long. */
  get maxBytes(): number {
    const { config, quotas } = this.#broker;
    return Math.min(RESPONSE_BYTES, config.get("fetch.max.bytes"), quotas.maxFetchBytes(this.#context));
  }

  /**
   * The maximum number of bytes per response to copy in memory. The limit shrinks when unsent responses use much
   * memory, which happens when clients read slowly.
   */
  get copiedBytes(): number {
    return Math.min(COPIED_BYTES, this.#context.connection.unsent?.responseBytes ?? COPIED_BYTES);
  }

  onRequest(): void {}

  mayRead(topic: string): boolean {
    return this.#broker.access.allows(this.#context, TopicPermission.READ, topic);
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

  mustCopyAgain(): boolean {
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

/**
 * The fetch rules for a follower. It needs CLUSTER_ACTION on the cluster, reads up to the leader's log end offset, and
 * reports its replication progress.
 */
class FollowerReader implements FetchReader {
  readonly isReplica = true;
  readonly mayReadFollowers = false;
  readonly wantsHighWatermark: boolean;
  readonly readCommitted: boolean;
  readonly maxBytes = Infinity;
  readonly copiedBytes = Infinity;
  readonly #broker: ReaderParts;
  readonly #context: RequestContext;
  readonly #id: NodeId;
  /** The broker epoch of the follower; -1 if it is unknown (KIP-903). */
  readonly #brokerEpoch: number;

  constructor(broker: ReaderParts, request: FetchRequest, context: RequestContext) {
    const { replicaId, replicaState, isolationLevel } = request;
    this.#broker = broker;
    this.#context = context;
    this.#id = nodeId(replicaState.replicaId >= 0 ? replicaState.replicaId : replicaId);
    this.#brokerEpoch = replicaState.replicaEpoch;
    this.readCommitted = isolationLevel === READ_COMMITTED;
    // With rack-aware reads, followers serve consumers too, so they need each new high watermark at once.
    this.wantsHighWatermark = readsNearby(broker.config);
  }

  get connectionId(): number {
    return this.#context.connection.id;
  }

  get user(): string {
    return this.#context.connection.principal.name;
  }

  onRequest(): void {
    this.#broker.replicas.onHeard(this.#id);
  }

  mayRead(): boolean {
    return this.#broker.access.allows(this.#context, ClusterPermission.CLUSTER_ACTION);
  }

  endOf({ log }: Partition): number {
    return log.logEndOffset;
  }

  placeAt({ fetches }: Partition): FetchPlace {
    return fetches.replicas;
  }

  onFetch(partition: Partition, wanted: FetchedPartition): number {
    const { log } = partition;
    if (wanted.fetchOffset > log.logEndOffset) return ErrorCode.NONE;
    const { logStartOffset, isDiskBehind } = wanted;
    const isStale = wanted.isStale && !partition.state.isr.includes(this.#id);
    const fetchOffset = isStale || hasUnprovenStart(wanted, log) ? log.logStartOffset : wanted.fetchOffset;
    const replicaId = this.#id;
    const brokerEpoch = this.#brokerEpoch;
    return partition.onFollowerFetch({ replicaId, brokerEpoch, fetchOffset, logStartOffset, isDiskBehind });
  }

  onAhead(partition: Partition): boolean {
    return partition.role.onFollowerAhead(this.#id);
  }

  hasMatched({ leading }: Partition): boolean {
    const follower = leading?.follower(this.#id);
    return follower !== undefined && follower.endOffset >= 0 && follower.brokerEpoch === this.#brokerEpoch;
  }

  mustCopyAgain({ log, leading }: Partition, wanted: FetchedPartition): boolean {
    return log.mayBeCompacted && !wanted.isStale && leading?.mustCopyAgain(this.#id, wanted, log) === true;
  }

  /**
   * Throttles only a follower that is outside the ISR and not about to join it. Producers do not wait for such a
   * follower, so throttling never delays their acknowledgements.
   */
  detour(partition: Partition): Detour | null {
    const { leader } = this.#broker.replicas.quotas;
    if (!partition.settings.throttled.leader || partition.isWaitedFor(this.#id) || !leader.isExceeded) {
      return null;
    }
    leader.heldBack++;
    return { preferredReadReplica: NO_NODE };
  }

  mayComeToPrefer(): boolean {
    return false;
  }

  onGiven(partition: Partition, bytes: number): void {
    countSent(this.#broker.replicas.quotas, partition.settings.throttled, bytes);
  }
}
