/** Fetches once from a partition's leader. Only the range reader and the mirror's copier interpret the result. */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { fetch } from "../../common/protocol/messages/01_fetch.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, mustSucceed } from "../errors.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { askLeaders, type LeaderResponse, type TopicPartition } from "../leaders.ts";
import type { Isolation } from "../offsets.ts";
import { type FetchPlace, fetchRequestOf } from "./fetch_request.ts";
import { outcomeFor, recordsIn } from "./fetch_response.ts";
import type { FetchedRecords } from "./fetched.ts";
import { defaultFetcherOptions } from "./options.ts";

const MAX_THROTTLED_ATTEMPTS = 20;

export interface FetchOnceOptions {
  readonly offset: number;
  /** The maximum size of the response, unless a single batch is larger. */
  readonly maxBytes: number;
  /** How long the broker may wait for a first record, in milliseconds. By default it does not wait. */
  readonly maxWaitMs?: number;
  readonly isolation: Isolation;
  /** With `read_committed`, whether the records of aborted transactions are visited too. */
  readonly keepsAborted?: boolean;
  /** How long an empty response before the end of the log is retried, in milliseconds. Default: the request timeout. */
  readonly emptyRetryMs?: number;
  /** How long an error is retried, in milliseconds. Default: the request timeout. */
  readonly errorRetryMs?: number | undefined;
  /** Provides the buffer into which the batches point. By default each response has a new one. */
  readonly allocate?: (length: number) => Uint8Array<ArrayBuffer>;
}

/**
 * Fetches records starting at an offset, as many as fit into one response. Throws `BrokerError` with
 * OFFSET_OUT_OF_RANGE for an invalid offset, and `DecodeError` for a corrupt batch. Also throws the errors of
 * `askLeaders`.
 *
 * Throttled and empty responses are retried. If they stay empty, the result has `isWithheld` set.
 */
export async function fetchOnce(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
  options: FetchOnceOptions,
): Promise<FetchedRecords> {
  const [fetched] = await askLeaders<TopicPartition, FetchedRecords | null>(cluster, [{ topic, partition }], {
    action: "fetch the records",
    timeoutMs: options.errorRetryMs ?? cluster.options.requestTimeoutMs,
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
): Promise<LeaderResponse<FetchedRecords | null>> {
  const retries = new Retries(cluster.options, {
    timeoutMs: options.emptyRetryMs ?? cluster.options.requestTimeoutMs,
  });
  let { maxWaitMs = 0 } = options;
  let throttledAttempts = 0;
  while (throttledAttempts < MAX_THROTTLED_ATTEMPTS) {
    const response = await sendFetch(cluster, brokerId, place, { ...options, maxWaitMs });
    mustSucceed("cannot fetch", response);
    const outcome = outcomeFor(place, response);
    if (outcome.kind === "error") return { ...outcome, result: null };
    const result = outcome.kind === "data" ? recordsIn(place, outcome.data, options) : null;
    if (result?.isWithheld === false) return { errorCode: ErrorCode.NONE, result };
    if (response.throttleTimeMs > 0) {
      throttledAttempts++;
      await cluster.options.timers.sleep(response.throttleTimeMs);
    } else if (!await retries.next()) return { errorCode: ErrorCode.NONE, result };
    // A read from tiered storage needs time.
    maxWaitMs = Math.max(maxWaitMs, defaultFetcherOptions.maxWaitMs);
  }
  throw new BrokerError(
    `cannot fetch ${keyOf(place)}`,
    ErrorCode.THROTTLING_QUOTA_EXCEEDED,
    `the broker has throttled ${MAX_THROTTLED_ATTEMPTS} attempts`,
  );
}

function sendFetch(
  cluster: Cluster,
  brokerId: number,
  place: FetchPlace,
  { maxBytes, maxWaitMs = 0, isolation, allocate }: FetchOnceOptions,
) {
  const { request, maxVersion } = fetchRequestOf([place], {
    ...defaultFetcherOptions,
    isolation,
    maxWaitMs,
    maxBytes,
    partitionMaxBytes: maxBytes,
  });
  return cluster.send(brokerId, fetch, request, {
    version: maxVersion,
    timeoutMs: maxWaitMs + cluster.options.requestTimeoutMs,
    ...allocate && { allocate },
  });
}
