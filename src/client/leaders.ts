/**
 * Sends requests to the leaders of partitions, and repeats them when the leaders have changed.
 *
 * Only partitions without a result are retried. A "place" is a topic partition, with any data that the request needs.
 * The file also has helpers that group partitions for a request and find them in a response.
 */

import { addTo, compareTexts } from "../common/core/collections/lists.ts";
import { messageOf } from "../common/core/errors.ts";
import { ErrorCode } from "../common/protocol/error_codes.ts";
import { Retries } from "../common/platform/time/retries.ts";
import type { Cluster } from "./cluster.ts";
import {
  BrokerError,
  isConnectionError,
  type PartitionError,
  partitionRefusal,
  UnreachableError,
} from "./errors.ts";
import { mapConcurrently } from "../common/core/work/concurrently.ts";

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Compares partitions for sorting: by topic, then by number. */
export function comparePlaces(a: TopicPartition, b: TopicPartition): number {
  return compareTexts(a.topic, b.topic) || a.partition - b.partition;
}

/** The part of a leader's response that concerns one partition. */
export interface LeaderResponse<Result> extends PartitionError {
  readonly result: Result;
}

export interface LeaderCall<Place extends TopicPartition, Result> {
  /** The name of the action, for errors: "list offsets". */
  readonly action: string;
  /** Sends a request to one broker for the partitions that it leads. The results are in the order of `places`. */
  ask(brokerId: number, places: readonly Place[]): Promise<readonly (LeaderResponse<Result> | undefined)[]>;
  /** How long to keep retrying, in milliseconds. */
  readonly timeoutMs?: number;
}

/**
 * The maximum back-off between attempts, in milliseconds. A long back-off would leave the last part of
 * `connectTimeoutMs` without any attempt.
 */
const MAX_BACKOFF_MS = 500;
/** An ordinary change of leader takes less than this many milliseconds. */
export const LONG_WAIT_MS = 1_500;

/**
 * Sends a request to the leaders of the partitions in `places`, and returns the results in the same order. Throws
 * `BrokerError` for a permanent error, or for errors that last until the timeout. Throws `UnreachableError` if a leader
 * is still unreachable after `connectTimeoutMs`, or after the timeout if that is shorter.
 */
export async function askLeaders<Place extends TopicPartition, Result>(
  cluster: Cluster,
  places: readonly Place[],
  call: LeaderCall<Place, Result>,
): Promise<Result[]> {
  const { requestTimeoutMs, connectTimeoutMs, leaderWait } = cluster.options;
  const timeoutMs = call.timeoutMs ?? requestTimeoutMs;
  const retries = new Retries(cluster.options, { timeoutMs, maxBackoffMs: MAX_BACKOFF_MS });
  const results = new Map<Place, Result>();
  let hasReportedWait = false;
  while (true) {
    const open = places.filter((place) => !results.has(place));
    const problem = await askOnce(cluster, open, call, results);
    if (problem === null) return places.map((place) => results.get(place) as Result);
    const isOutage = problem instanceof UnreachableError;
    const hasNoLeader = problem instanceof BrokerError && problem.code === ErrorCode.LEADER_NOT_AVAILABLE;
    const ownLimitMs = isOutage ? connectTimeoutMs : hasNoLeader ? leaderWait?.timeoutMs : undefined;
    const limitMs = Math.min(ownLimitMs ?? timeoutMs, timeoutMs);
    const isOver = !await retries.next(limitMs);
    if (!isOver && !isOutage && !hasReportedWait && !retries.isWithin(LONG_WAIT_MS)) {
      hasReportedWait = true;
      leaderWait?.onLong(problem, limitMs);
    }
    cluster.askAnother();
    // The cached metadata may name a leader that is gone. It expires even if no retry follows, so that the next call
    // starts with fresh metadata.
    for (const { topic } of open) cluster.expire(topic);
    if (isOver) throw problem;
    // The old leader may have made a change before it failed or resigned.
    cluster.lostResponses++;
  }
}

/**
 * Sends one request to each leader, and adds the results to `results`. Returns null if every partition now has a
 * result. Otherwise returns a retriable error.
 */
async function askOnce<Place extends TopicPartition, Result>(
  cluster: Cluster,
  places: readonly Place[],
  call: LeaderCall<Place, Result>,
  results: Map<Place, Result>,
): Promise<Error | null> {
  const byLeader = new Map<number, Place[]>();
  const unknown = new Set(
    places.map(({ topic }) => topic).filter((topic) => cluster.current(topic) === undefined),
  );
  if (unknown.size > 1) await mapConcurrently(unknown, (topic) => cluster.topic(topic));
  for (const place of places) {
    const { partitions } = await cluster.topic(place.topic);
    const found = partitions[place.partition];
    if (found === undefined) {
      const count = partitions.length;
      throw new BrokerError(
        `cannot ${call.action} of ${place.topic}-${place.partition}`,
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        `there is no such partition; the topic has ${count}`,
      );
    }
    addTo(byLeader, found.leaderId, place);
  }
  const problems = await Promise.all(
    [...byLeader].map(([leaderId, led]) => askLeader(leaderId, led, call, results)),
  );
  return problems.find((one) => one !== null) ?? null;
}

async function askLeader<Place extends TopicPartition, Result>(
  leaderId: number,
  places: readonly Place[],
  call: LeaderCall<Place, Result>,
  results: Map<Place, Result>,
): Promise<Error | null> {
  const nameOf = ({ topic, partition }: TopicPartition) => `cannot ${call.action} of ${topic}-${partition}`;
  if (leaderId < 0) return new BrokerError(nameOf(places[0]!), ErrorCode.LEADER_NOT_AVAILABLE);
  let responses;
  try {
    responses = await call.ask(leaderId, places);
  } catch (error) {
    if (!isConnectionError(error)) throw error;
    return new UnreachableError(messageOf(error), leaderId);
  }
  let problem: Error | null = null;
  for (const [index, place] of places.entries()) {
    const response = responses[index];
    if (response?.errorCode === ErrorCode.NONE) {
      results.set(place, response.result);
      continue;
    }
    const refusal = partitionRefusal(nameOf(place), response);
    if (!refusal.retriable) throw refusal;
    problem = refusal;
  }
  return problem;
}

/** Groups partitions by topic, in the format of requests. `partitionOf` builds the entry of each partition. */
export function requestTopics<Place extends TopicPartition, Partition>(
  places: readonly Place[],
  partitionOf: (place: Place) => Partition,
): { readonly name: string; readonly partitions: Partition[] }[] {
  return [...Map.groupBy(places, ({ topic }) => topic)]
    .map(([name, group]) => ({ name, partitions: group.map(partitionOf) }));
}

/** Groups partition numbers by topic, for requests in which the topic field is called `topic` instead of `name`. */
export function partitionsByTopic(places: readonly TopicPartition[]) {
  return requestTopics(places, ({ partition }) => partition)
    .map(({ name: topic, partitions }) => ({ topic, partitions }));
}

/** Returns a function that finds a partition's result in a response, efficiently even for many partitions. */
export function partitionFinder<PartitionResponse extends { readonly partitionIndex: number }>(
  topics: readonly { readonly name: string; readonly partitions: readonly PartitionResponse[] }[],
): (place: TopicPartition) => PartitionResponse | undefined {
  const byName = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const indexed = new Map<string, Map<number, PartitionResponse>>();
  return ({ topic, partition }) => {
    const partitions = byName.get(topic) ?? [];
    // A response usually has all partitions of a topic, in order.
    if (partitions[partition]?.partitionIndex === partition) return partitions[partition];
    if (!indexed.has(topic)) indexed.set(topic, new Map(partitions.map((one) => [one.partitionIndex, one])));
    return indexed.get(topic)!.get(partition);
  };
}
