/** Builds Fetch requests, and finds the results for each partition in the response. */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { fetch } from "../../common/protocol/messages/01_fetch.ts";
import type { Decoded, Encodable } from "../../common/protocol/schema.ts";
import type { TopicPartition } from "../leaders.ts";
import { isolationLevel } from "../offsets.ts";
import type { FetcherOptions } from "./options.ts";

/** The last Fetch version that identifies topics by name. Later versions use topic ids (KIP-516). */
const LAST_VERSION_WITH_NAMES = 12;

/** A partition and its next offset. */
export interface FetchPlace extends TopicPartition {
  /**
   * The topic id, or {@link ZERO_UUID} if it is unknown. In that case the request identifies the topic by name only.
   */
  readonly topicId: string;
  readonly offset: number;
  /** The partition's current leader epoch; -1 if unknown. */
  readonly leaderEpoch: number;
  /**
   * The epoch of the last record before the offset, so that a new leader can check whether it has that record
   * (KIP-595). Omitted when no check is needed.
   */
  readonly lastFetchedEpoch?: number;
}

/** A request, and the highest API version that may be used to send it. */
export interface BuiltFetch {
  readonly request: Encodable<typeof fetch.request>;
  readonly maxVersion: number;
}

/**
 * Builds a request without a session (KIP-227). The broker fills the response in the order of the request. Partitions
 * keep the order of `places`, and each topic stands where its last partition does: an idle partition at the front must
 * not let the backlog of its topic starve the other topics.
 */
export function fetchRequestOf(
  places: readonly FetchPlace[],
  options: FetcherOptions,
): BuiltFetch {
  const hasIds = places.every(({ topicId }) => topicId !== ZERO_UUID);
  const lastFirst = Map.groupBy(places.toReversed(), (place) => hasIds ? place.topicId : place.topic);
  const topics = [...lastFirst.values()].reverse().map(
    (group) => {
      const { topic, topicId } = group[0]!;
      return {
        topic,
        topicId,
        partitions: group.reverse().map(({ partition, offset, leaderEpoch, lastFetchedEpoch = -1 }) => ({
          partition,
          fetchOffset: offset,
          currentLeaderEpoch: leaderEpoch,
          lastFetchedEpoch,
          partitionMaxBytes: options.partitionMaxBytes,
        })),
      };
    },
  );
  const request = {
    maxWaitMs: options.maxWaitMs,
    minBytes: 1,
    maxBytes: options.maxBytes,
    isolationLevel: isolationLevel(options.isolation),
    rackId: options.rackId ?? "",
    topics,
    forgottenTopicsData: [],
  };
  return { request, maxVersion: hasIds ? fetch.request.versions.max : LAST_VERSION_WITH_NAMES };
}

export type PartitionResponse = Decoded<typeof fetch.response>["responses"][number]["partitions"][number];

/** The result for a partition in a response; undefined when there is none. */
export function responseFor(
  place: FetchPlace,
  response: Decoded<typeof fetch.response>,
): PartitionResponse | undefined {
  const topic = response.responses.find((one) =>
    one.topicId === ZERO_UUID ? one.topic === place.topic : one.topicId === place.topicId
  );
  return topic?.partitions.find((one) => one.partitionIndex === place.partition);
}
