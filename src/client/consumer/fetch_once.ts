/** Reads once from a partition, for callers that need no consumer. */

import { ZERO_UUID } from "../../core/bytes/uuid.ts";
import { fetch } from "../../protocol/messages/01_fetch.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { mustSucceed } from "../errors.ts";
import { askLeaders, type LeaderResponse, type TopicPartition } from "../leaders.ts";
import type { Isolation } from "../offsets.ts";
import { type FetchPlace, fetchRequestOf, responseFor } from "./fetch_request.ts";
import { FetchedRecords } from "./fetched.ts";
import { defaultFetcherOptions } from "./options.ts";

export interface FetchOnceOptions {
  readonly offset: number;
  /** The maximum size of the response, unless a single batch is larger. */
  readonly maxBytes: number;
  /** How long the broker may wait for a first record, in milliseconds. By default it does not wait. */
  readonly maxWaitMs?: number;
  readonly isolation: Isolation;
  /** With `read_committed`, whether the records of aborted transactions are visited too. */
  readonly keepsAborted?: boolean;
}

/**
 * Fetches records starting at an offset, as many as fit into one response. Throws `BrokerError` with
 * OFFSET_OUT_OF_RANGE for an invalid offset, and `DecodeError` for a corrupt batch. Also throws the errors of
 * `askLeaders`.
 */
export async function fetchOnce(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
  options: FetchOnceOptions,
): Promise<FetchedRecords> {
  const [fetched] = await askLeaders<TopicPartition, FetchedRecords>(cluster, [{ topic, partition }], {
    action: "fetch the records",
    ask: async (brokerId) => {
      const { topicId = ZERO_UUID, partitions = [] } = cluster.known(topic) ?? {};
      // Sends the leader epoch, so that a broker that is no longer the leader rejects the request. Otherwise that
      // broker would serve the fetch as a follower (KIP-392), and might lack the newest records.
      const leaderEpoch = partitions[partition]?.leaderEpoch ?? -1;
      const place = { topic, topicId, partition, offset: options.offset, leaderEpoch };
      return [await askLeader(cluster, brokerId, place, options)];
    },
  });
  return fetched!;
}

async function askLeader(
  cluster: Cluster,
  brokerId: number,
  place: FetchPlace,
  options: FetchOnceOptions,
): Promise<LeaderResponse<FetchedRecords> | undefined> {
  const { maxBytes, maxWaitMs = 0, isolation, keepsAborted = false } = options;
  const { request, maxVersion } = fetchRequestOf([place], {
    ...defaultFetcherOptions,
    isolation,
    maxWaitMs,
    maxBytes,
    partitionMaxBytes: maxBytes,
  });
  const response = await cluster.send(brokerId, fetch, request, {
    version: maxVersion,
    timeoutMs: maxWaitMs + cluster.options.requestTimeoutMs,
  });
  mustSucceed("cannot fetch", response);
  const data = responseFor(place, response);
  if (data === undefined) return undefined;
  const result = new FetchedRecords(place, {
    records: data.errorCode === ErrorCode.NONE ? data.records ?? new Uint8Array(0) : new Uint8Array(0),
    fromOffset: place.offset,
    highWatermark: data.highWatermark,
    ...isolation === "read_committed" && { endOffset: data.lastStableOffset },
    keepsAborted,
    abortedTransactions: isolation === "read_committed" ? data.abortedTransactions ?? [] : null,
  });
  return { errorCode: data.errorCode, result };
}
