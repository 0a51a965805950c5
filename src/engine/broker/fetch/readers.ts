/**
 * The two kinds of Fetch senders: consumers and followers. Each class has the rules for one kind: permissions, readable
 * offsets, size limits, throttling and redirects. A fetch session keeps its reader while nothing changes that these
 * rules depend on.
 */

import { isSameList } from "../../../common/core/collections/lists.ts";
import { NO_NODE, type NodeId, nodeId, type Uuid } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Access } from "../../server/access/access.ts";
import type { ClientQuotas } from "../../server/limits/client_quotas.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import { hasUnprovenStart } from "../repair/log_comparison.ts";
import type { Partition } from "../replica/partition.ts";
import { countSent } from "../replication/replication_quota.ts";
import type { FetchPlace } from "./waiting_fetches.ts";

/** What a consumer needs. A follower needs CLUSTER_ACTION instead. */
export const CONSUMER_PERMISSIONS = { topic: TopicPermission.READ };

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

/** What a fetch asks of one partition. */
export interface WantedPartition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
  readonly currentLeaderEpoch: number;
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
  readonly logStartOffset: number;
  /** How far a follower's log is compacted, if that is beyond its end; otherwise 0. */
  readonly compactedTo: number;
  /** Whether a follower is replacing its old segments, and must not join the ISR yet. */
  readonly isStale: boolean;
  /** Whether a follower has waited for its disk before this fetch. */
  readonly isDiskBehind: boolean;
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
  /** Whether a new reader for this request would be the same as this one. */
  isSenderOf(request: FetchRequest, context: RequestContext): boolean;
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
  onFetch(partition: Partition, wanted: WantedPartition): number;
  /**
   * Called when the sender of the Fetch has records that this broker's log lacks. Returns true if the sender must keep
   * its records and retry the fetch, rather than truncate its log.
   */
  onAhead(partition: Partition): boolean;
  /** Whether the sender is a follower whose log has matched this leader's, and that has not restarted since. */
  hasMatched?(partition: Partition): boolean;
  /** Whether the sender is a follower that has missed a tombstone or marker, and must copy the log from its start. */
  mustCopyAgain(partition: Partition, wanted: WantedPartition): boolean;
  /**
   * Returns the reason why the fetch gets no records of this partition now, or null if it may read them. `isFirst` is
   * true for the first read of a request, and false when the fetch has waited and reads again.
   */
  detour(partition: Partition, wanted: WantedPartition, isFirst: boolean): Detour | null;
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
export function isFollower(request: FetchRequest): boolean {
  return replicaIdOf(request) >= 0;
}

function replicaIdOf({ replicaId, replicaState }: FetchRequest): NodeId {
  return nodeId(replicaState.replicaId >= 0 ? replicaState.replicaId : Math.max(replicaId, NO_NODE));
}

/** The values from which a reader was made. */
abstract class Sender {
  protected readonly broker: ReaderParts;
  /** The reader's first request. */
  protected readonly context: RequestContext;
  readonly connectionId: number;
  readonly readCommitted: boolean;
  /** The consumer's rack, or "" if it is unknown. */
  protected readonly rackId: string;
  /** The id and the broker epoch (KIP-903) of a follower; -1 if they are unknown. */
  protected readonly replicaId: NodeId;
  protected readonly brokerEpoch: number;
  readonly #configVersion: number;
  readonly #accessBasis: readonly unknown[];

  constructor(broker: ReaderParts, request: FetchRequest, context: RequestContext) {
    this.broker = broker;
    this.context = context;
    this.connectionId = context.connection.id;
    this.readCommitted = request.isolationLevel === READ_COMMITTED;
    this.rackId = request.rackId;
    this.replicaId = replicaIdOf(request);
    this.brokerEpoch = request.replicaState.replicaEpoch;
    this.#configVersion = broker.config.version;
    this.#accessBasis = broker.access.basisOf(context);
  }

  get user(): string {
    return this.context.connection.principal.name;
  }

  isSenderOf(request: FetchRequest, context: RequestContext): boolean {
    const first = this.context;
    return context.connection === first.connection && context.apiVersion === first.apiVersion &&
      context.clientId === first.clientId && request.rackId === this.rackId &&
      (request.isolationLevel === READ_COMMITTED) === this.readCommitted &&
      replicaIdOf(request) === this.replicaId && request.replicaState.replicaEpoch === this.brokerEpoch &&
      this.broker.config.version === this.#configVersion &&
      isSameList(this.broker.access.basisOf(context), this.#accessBasis);
  }
}

/**
 * The fetch rules for a consumer. It needs READ on the topic, and reads up to the high watermark, or up to the last
 * stable offset with read_committed.
 */
class ConsumerReader extends Sender implements FetchReader {
  readonly isReplica = false;
  readonly wantsHighWatermark = false;
  /** From v11 on, consumers support a redirect to a follower. */
  readonly mayReadFollowers = this.context.apiVersion >= FIRST_RACK_VERSION &&
    readsNearby(this.broker.config);
  readonly #configuredBytes = Math.min(RESPONSE_BYTES, this.broker.config.get("fetch.max.bytes"));

  /** Limits the response size by the consumer's quota, so that the consumer is not throttled for long. */
  get maxBytes(): number {
    return Math.min(this.#configuredBytes, this.broker.quotas.maxFetchBytes(this.context));
  }

  /**
   * The maximum number of bytes per response to copy in memory. The limit shrinks when unsent responses use much
   * memory, which happens when clients read slowly.
   */
  get copiedBytes(): number {
    return Math.min(COPIED_BYTES, this.context.connection.unsent?.responseBytes ?? COPIED_BYTES);
  }

  onRequest(): void {}

  mayRead(topic: string): boolean {
    return this.broker.access.allows(this.context, CONSUMER_PERMISSIONS.topic, topic);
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

  detour(partition: Partition, { fetchOffset }: WantedPartition, isFirst: boolean): Detour | null {
    const { rackId } = this;
    if (!this.mayReadFollowers || rackId === "" || !isFirst) return null;
    const preferred = preferredReadReplica(this.broker.metadata, partition, { rackId, fetchOffset });
    return preferred === NO_NODE ? null : { preferredReadReplica: preferred };
  }

  mayComeToPrefer(partition: Partition): boolean {
    return this.mayReadFollowers && isFarFrom(this.broker.metadata, partition, this.rackId);
  }

  onGiven(): void {}
}

/**
 * The fetch rules for a follower. It needs CLUSTER_ACTION on the cluster, reads up to the leader's log end offset, and
 * reports its replication progress.
 */
class FollowerReader extends Sender implements FetchReader {
  readonly isReplica = true;
  readonly mayReadFollowers = false;
  /** With rack-aware reads, followers serve consumers too, so they need each new high watermark at once. */
  readonly wantsHighWatermark = readsNearby(this.broker.config);
  readonly maxBytes = Infinity;
  readonly copiedBytes = Infinity;

  onRequest(): void {
    this.broker.replicas.onHeard(this.replicaId);
  }

  mayRead(): boolean {
    return this.broker.access.allows(this.context, ClusterPermission.CLUSTER_ACTION);
  }

  endOf({ log }: Partition): number {
    return log.logEndOffset;
  }

  placeAt({ fetches }: Partition): FetchPlace {
    return fetches.replicas;
  }

  onFetch(partition: Partition, wanted: WantedPartition): number {
    const { log } = partition;
    if (wanted.fetchOffset > log.logEndOffset) return ErrorCode.NONE;
    const { logStartOffset, isDiskBehind } = wanted;
    const isStale = wanted.isStale && !partition.state.isr.includes(this.replicaId);
    const fetchOffset = isStale || hasUnprovenStart(wanted, log) ? log.logStartOffset : wanted.fetchOffset;
    const { replicaId, brokerEpoch } = this;
    return partition.onFollowerFetch({ replicaId, brokerEpoch, fetchOffset, logStartOffset, isDiskBehind });
  }

  onAhead(partition: Partition): boolean {
    return partition.role.onFollowerAhead(this.replicaId);
  }

  hasMatched({ leading }: Partition): boolean {
    const follower = leading?.follower(this.replicaId);
    return follower !== undefined && follower.endOffset >= 0 && follower.brokerEpoch === this.brokerEpoch;
  }

  mustCopyAgain({ log, leading }: Partition, wanted: WantedPartition): boolean {
    return log.mayBeCompacted && !wanted.isStale &&
      leading?.mustCopyAgain(this.replicaId, wanted, log) === true;
  }

  /**
   * Throttles only a follower that is outside the ISR and not about to join it. Producers do not wait for such a
   * follower, so throttling never delays their acknowledgements.
   */
  detour(partition: Partition): Detour | null {
    const { leader } = this.broker.replicas.quotas;
    if (!partition.settings.throttled.leader || partition.isWaitedFor(this.replicaId) || !leader.isExceeded) {
      return null;
    }
    leader.heldBack++;
    return { preferredReadReplica: NO_NODE };
  }

  mayComeToPrefer(): boolean {
    return false;
  }

  onGiven(partition: Partition, bytes: number): void {
    countSent(this.broker.replicas.quotas, partition.settings.throttled, bytes);
  }
}

const RACK_AWARE = "RackAwareReplicaSelector";

/**
 * Whether `replica.selector.class` names Kafka's rack-aware selector, with or without its package. It prefers a replica in
 * the consumer's rack, to save traffic between racks (KIP-392). Without a selector, only leaders serve consumers, and a
 * follower rejects a fetch immediately (KAFKA-14255).
 */
export function readsNearby(config: BrokerConfig): boolean {
  return config.get("replica.selector.class")?.endsWith(RACK_AWARE) === true;
}

/** Returns whether this broker leads the partition and is in a different rack than the consumer (`rackId`). */
function isFarFrom(metadata: MetadataCache, { leading, state }: Partition, rackId: string): boolean {
  return leading !== null && rackId !== "" && metadata.image.brokers.get(state.leader)?.rack !== rackId;
}

/**
 * If the leader is in another rack than the consumer, returns a follower in the consumer's rack that has the requested
 * offset. Otherwise returns -1.
 */
function preferredReadReplica(
  metadata: MetadataCache,
  partition: Partition,
  consumer: { readonly rackId: string; readonly fetchOffset: number },
): NodeId {
  const { leading, state } = partition;
  const { rackId, fetchOffset } = consumer;
  const { brokers } = metadata.image;
  if (leading === null || !isFarFrom(metadata, partition, rackId)) return NO_NODE;
  let best: (typeof leading.followers)[number] | undefined;
  for (const follower of leading.followers) {
    const broker = brokers.get(follower.id);
    const isNear = broker?.rack === rackId && !broker.fenced && state.isr.includes(follower.id);
    const hasIt = follower.logStartOffset <= fetchOffset && follower.endOffset >= fetchOffset;
    if (isNear && hasIt && (best === undefined || follower.endOffset > best.endOffset)) best = follower;
  }
  return best?.id ?? NO_NODE;
}
