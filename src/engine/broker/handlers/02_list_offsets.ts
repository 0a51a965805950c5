/**
 * ListOffsets (2): looks up offsets by timestamp. Negative timestamps have special meanings:
 * - -1: the latest offset; with read_committed (v2+), the last stable offset
 * - -2: the earliest offset
 * - -3: the record with the largest timestamp, in tiered storage too (KIP-734, v7+)
 * - -4: the earliest offset on the local disk (KIP-405, v8+)
 * - -5: the latest offset in tiered storage (KIP-1005, v9+)
 * - -6: the earliest offset that is not in tiered storage yet (KIP-1023, v11+)
 *
 * For a follower, the earliest offset is the local start offset, because followers copy only the local log.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { mapInGroups, waitFor } from "../../../common/core/work/steps.ts";
import {
  offsetForTimestamp,
  offsetOfMaxTimestamp,
  type TimestampSearch,
} from "../../log/read/list_offsets.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  listOffsets,
  type ListOffsetsRequest,
  type ListOffsetsResponse,
} from "../../../common/protocol/messages/02_list_offsets.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { isSluiceClient } from "../../server/connection/connection_activity.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { eachPartition } from "../../server/refusals.ts";
import type { Searcher } from "../../tier/read/stored_search.ts";
import { StoreError } from "../../tier/store/object_store.ts";
import type { BrokerContext } from "../context.ts";
import type { Partition } from "../replica/partition.ts";
import { brokerApi } from "./declaration.ts";

type Requested = ListOffsetsRequest["topics"][number]["partitions"][number];
type PartitionResponse = ListOffsetsResponse["topics"][number]["partitions"][number];

/** The special timestamps, by Kafka's names. */
const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
const EARLIEST_LOCAL = -4;
const LATEST_TIERED = -5;
const EARLIEST_PENDING_UPLOAD = -6;
/** The lowest request version for each special timestamp. */
const specialSince: ReadonlyMap<Long, number> = new Map([
  [LATEST, 1],
  [EARLIEST, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL, 8],
  [LATEST_TIERED, 9],
  [EARLIEST_PENDING_UPLOAD, 11],
]);
/** The special timestamps that need only the local log. */
const onlyLocal: ReadonlySet<Long> = new Set([LATEST, EARLIEST_LOCAL]);

type Position = Required<Pick<PartitionResponse, "timestamp" | "offset" | "leaderEpoch">>;
/**
 * A search that waits for its turn in tiered storage. It is wrapped, so that the next partitions do not wait for it.
 */
type Scheduled = { readonly scheduled: Promise<PartitionResponse> };
const NOT_FOUND: Position = { timestamp: -1, offset: -1, leaderEpoch: -1 };

const PERMISSIONS = { topic: TopicPermission.DESCRIBE };

export const listOffsetsApi = brokerApi(listOffsets, {
  refusal: ({ topics }, error) => ({ topics: eachPartition(topics, error) }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const duplicates = partitionsAskedTwice(request);
      const places = request.topics.flatMap((topic) =>
        [...new Map(topic.partitions.map((one) => [one.partitionIndex, one])).values()]
          .map((requested) => ({ topic, requested }))
      );
      const flushes = places.flatMap(({ topic, requested }) =>
        broker.replicas.find(topic.name, requested.partitionIndex)?.untilAcknowledgedIsFlushed() ?? []
      );
      if (flushes.length > 0) yield* waitFor(Promise.all(flushes));
      const begun = yield* mapInGroups<(typeof places)[number], PartitionResponse | Scheduled>(
        places,
        ({ topic, requested }) =>
          handlePartition(broker, { topic: topic.name, request, context, duplicates }, requested),
      );
      const responses = begun.some((one) => "scheduled" in one)
        ? yield* waitFor(Promise.all(begun.map((one) => "scheduled" in one ? one.scheduled : one)))
        : begun as PartitionResponse[];
      const byTopic = Map.groupBy(responses, (_, index) => places[index]!.topic);
      return {
        topics: request.topics.map((topic) => ({ name: topic.name, partitions: byTopic.get(topic) ?? [] })),
      };
    },
});

/**
 * Finds the partitions that a request lists more than once. They are rejected, as in Kafka. This also stops a request
 * from causing many disk reads for one partition.
 */
function partitionsAskedTwice(request: ListOffsetsRequest): ReadonlySet<string> {
  const seenByTopic = new Map<string, Set<number>>();
  const duplicates = new Set<string>();
  for (const { name, partitions } of request.topics) {
    const seen = seenByTopic.get(name) ?? new Set();
    seenByTopic.set(name, seen);
    for (const { partitionIndex } of partitions) {
      if (seen.has(partitionIndex)) duplicates.add(`${name}-${partitionIndex}`);
      else seen.add(partitionIndex);
    }
  }
  return duplicates;
}

interface Asked {
  readonly topic: string;
  readonly request: ListOffsetsRequest;
  readonly context: RequestContext;
  readonly duplicates: ReadonlySet<string>;
}

function handlePartition(
  broker: BrokerContext,
  asked: Asked,
  requested: Requested,
): PartitionResponse | Promise<PartitionResponse> | Scheduled {
  const { partitionIndex, timestamp } = requested;
  const refuse = (errorCode: number): PartitionResponse => ({ partitionIndex, errorCode });
  if (!broker.access.allows(asked.context, PERMISSIONS.topic, asked.topic)) {
    return refuse(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
  if (asked.duplicates.size > 0 && asked.duplicates.has(`${asked.topic}-${partitionIndex}`)) {
    return refuse(ErrorCode.INVALID_REQUEST);
  }
  const partition = broker.replicas.leaderOf(asked.topic, partitionIndex);
  if (typeof partition === "number") return refuse(partition);
  const epochError = partition.checkLeaderEpoch(requested.currentLeaderEpoch);
  if (epochError !== ErrorCode.NONE) return refuse(epochError);
  if (timestamp < 0 && asked.context.apiVersion < (specialSince.get(timestamp) ?? Infinity)) {
    return refuse(ErrorCode.UNSUPPORTED_VERSION);
  }
  const isBehind = asked.request.replicaId < 0 && partition.highWatermark < partition.epochStartOffset;
  const wanted = timestamp === EARLIEST && asked.request.replicaId >= 0 ? EARLIEST_LOCAL : timestamp;
  let isWaiting = true;
  const { id: connectionId, principal: { name: user } } = asked.context.connection;
  const searcher = { connectionId, user, isWaiting: () => isWaiting };
  const look = () => lookUp(partition, wanted, { end: readableEnd(partition, asked.request), searcher });
  const isLocal = partition.tier === null || onlyLocal.has(wanted) && !partition.tier.isEndUnknown;
  const respond = (position: Position | number | "remote-failure"): PartitionResponse => {
    isWaiting = false;
    if (position === "remote-failure") {
      return {
        ...refuse(ErrorCode.KAFKA_STORAGE_ERROR),
        isRemoteFailure: isSluiceClient(asked.context.connection),
      };
    }
    // A new leader's high watermark may at first be lower than offsets that clients have already seen. Until it has
    // caught up, the client gets a retriable error (KIP-207).
    if (isBehind && (timestamp === LATEST || position === NOT_FOUND)) return refuse(notYet(asked.context));
    return typeof position === "number"
      ? refuse(position)
      : { partitionIndex, errorCode: ErrorCode.NONE, ...position };
  };
  const found = isLocal ? look() : lookUpInStore(broker, partition, look);
  if (!(found instanceof Promise)) return respond(found);
  if (!mayNeedStoredRecords(partition, wanted)) return found.then(respond);
  const scheduled = found.then(respond);
  // Prevents an unhandled rejection. The handler awaits the promise later, and still gets the error.
  scheduled.catch(() => {});
  return { scheduled };
}

function mayNeedStoredRecords({ tier }: Partition, timestamp: Long): boolean {
  return tier !== null && (timestamp >= 0 || timestamp === MAX_TIMESTAMP) && tier.search.reaches(timestamp);
}

/**
 * Returns the error code for an offset that is not available yet. Clients before v5 do not know OFFSET_NOT_AVAILABLE.
 */
function notYet({ apiVersion }: RequestContext): number {
  return apiVersion >= 5 ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.LEADER_NOT_AVAILABLE;
}

/**
 * The end offset depends on the reader: followers see the whole log, consumers the high watermark or the last stable
 * offset.
 */
function readableEnd(partition: Partition, { replicaId, isolationLevel }: ListOffsetsRequest): number {
  if (replicaId >= 0) return partition.log.logEndOffset;
  return isolationLevel === 1 ? partition.lastStableOffset : partition.highWatermark;
}

/**
 * Finds the offset for a timestamp or a special timestamp value. Returns a promise only if the log must be searched.
 */
function lookUp(
  partition: Partition,
  timestamp: Long,
  { end, searcher }: { readonly end: number; readonly searcher: Searcher },
): Position | Promise<Position | number> {
  const { log } = partition;
  switch (timestamp) {
    case LATEST:
      return { timestamp: -1, offset: end, leaderEpoch: partition.leaderEpoch };
    case EARLIEST:
      return startOf(partition, partition.startOffset);
    case EARLIEST_LOCAL:
      return startOf(partition, log.logStartOffset);
    case LATEST_TIERED:
      return (partition.tier?.endOffset ?? -1) < 0
        ? NOT_FOUND
        : startOf(partition, partition.tier!.endOffset - 1);
    case EARLIEST_PENDING_UPLOAD: {
      if (partition.tier === null) return NOT_FOUND;
      const offset = Math.max(partition.tier.endOffset, partition.startOffset);
      return offset < end ? startOf(partition, offset) : NOT_FOUND;
    }
    case MAX_TIMESTAMP:
      return searchLatest(partition, searcher).then((found) => below(end, found));
    default:
      return search(partition, timestamp, searcher).then((found) => below(end, found));
  }
}

async function search(partition: Partition, timestamp: Long, searcher: Searcher): Promise<TimestampSearch> {
  const { tier, log, log: { logStartOffset } } = partition;
  const stored = await tier?.search.first(timestamp, searcher) ?? null;
  if (stored !== null) return stored;
  const local = await offsetForTimestamp(log, timestamp);
  // If the local log start offset has moved, a local segment was deleted during the search. Both the remote search and
  // the local search may have missed that segment, so the search is repeated.
  return tier !== null && log.logStartOffset !== logStartOffset
    ? await search(partition, timestamp, searcher)
    : local;
}

/** Searches the local log first, so that a segment that leaves the disk meanwhile is found in tiered storage. */
async function searchLatest({ log, tier }: Partition, searcher: Searcher): Promise<TimestampSearch> {
  const local = await offsetOfMaxTimestamp(log);
  return tier === null || typeof local === "string" ? local : await tier.search.latest(local, searcher);
}

/** Builds the result for a known offset, with the leader epoch at that offset and no timestamp. */
function startOf({ log, tier }: Partition, offset: number): Position {
  const isStored = tier !== null && offset < log.logStartOffset;
  return { timestamp: -1, offset, leaderEpoch: isStored ? tier.epochAt(offset) : log.epochs.epochAt(offset) };
}

/**
 * Runs the lookup `look` once the partition's tiered storage state is loaded. Returns an error code if tiered storage
 * times out.
 */
async function lookUpInStore(
  { platform, config }: BrokerContext,
  partition: Partition,
  look: () => Position | Promise<Position | number>,
): Promise<Position | number | "remote-failure"> {
  const found = partition.tier!.whenLoaded().then(look).catch((error) => {
    if (!(error instanceof StoreError)) throw error;
    return "remote-failure" as const;
  });
  const timeoutMs = config.get("remote.list.offsets.request.timeout.ms");
  return await within(platform.timers, timeoutMs, found) ?? ErrorCode.REQUEST_TIMED_OUT;
}

/**
 * Converts the result of a timestamp search. A match at or after `end` counts as not found, because the client may not
 * read it yet. A read failure becomes an error code.
 */
function below(end: number, found: TimestampSearch): Position | number {
  if (found === "storage-error") return ErrorCode.KAFKA_STORAGE_ERROR;
  if (found === "corrupt-message") return ErrorCode.CORRUPT_MESSAGE;
  if (found === null || found.offset >= end) return NOT_FOUND;
  return { timestamp: found.timestampMs, offset: found.offset, leaderEpoch: found.leaderEpoch };
}
