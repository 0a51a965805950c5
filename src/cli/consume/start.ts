/**
 * Where `sluice consume` starts and when it stops, with or without a group: the start position, the stop offsets, the
 * isolation level, --idle-timeout, and the check for new topics and partitions.
 */

import type { Caller } from "../../tools/access/caller.ts";
import { withClientConfig } from "../../tools/access/connect.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecords } from "../../client/consumer/fetched.ts";
import { absolutePosition, type Position } from "../../client/consumer/positions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { findOffsets, type Isolation, LATEST } from "../../client/offsets.ts";
import type { Long } from "../../common/core/bytes/long.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { every } from "../../common/platform/time/repeater.ts";
import { within } from "../../common/platform/time/within.ts";
import type { ConsumeOptions } from "./command.ts";

/** Whether reading stops at an end offset in every partition, because of --exit or --until. */
export function hasStopOffsets({ exit, until }: ConsumeOptions): boolean {
  return exit || until !== undefined;
}

/**
 * Returns the time given with --until, if that time is in the future and --exit is not set. The command then waits for
 * records until that time. Otherwise returns Infinity.
 */
export function futureUntilMs({ exit, until, startMs }: ConsumeOptions): Long {
  return !exit && until?.at === "time" && until.timestampMs > startMs ? until.timestampMs : Infinity;
}

/**
 * Returns the default start position. A command that stops by itself starts at the oldest record. Otherwise it reads
 * only new records.
 */
export function defaultPosition(options: ConsumeOptions): Position {
  return {
    at: hasStopOffsets(options) || (options.count ?? options.idleTimeoutMs) !== undefined ? "start" : "end",
  };
}

/**
 * Returns where a group continues when its offset is out of range: at --from, or else at the oldest record, so that
 * nothing is skipped unasked. An offset given with --from does not count, because it may be out of range too.
 */
export function resetPosition({ from }: ConsumeOptions, nowMs: number): Position {
  const position = from && absolutePosition(from, nowMs);
  return position === undefined || position.at === "offset" ? { at: "start" } : position;
}

export function isolationOf({ uncommitted }: ConsumeOptions): Isolation {
  return uncommitted ? "read_uncommitted" : "read_committed";
}

const ISOLATION_CONFIG = "isolation.level";
const RESET_CONFIG = "auto.offset.reset";

/** Applies the client configs for the isolation level and the start of a new group. Flags take precedence. */
export async function withConsumerConfigs(given: ConsumeOptions, context: Caller): Promise<ConsumeOptions> {
  const { options } = await withClientConfig(given, context, { isQuiet: true });
  if (options.clientConfig === undefined && options.set.length === 0) return given;
  const settings = (await import("../../tools/access/settings.ts")).clientSettings(options, context);
  const [level = "read_committed", reset] = [ISOLATION_CONFIG, RESET_CONFIG]
    .map((name) => settings.get(name)?.trim().toLowerCase());
  if (level !== "read_committed" && level !== "read_uncommitted") {
    throw new UsageError(
      `invalid ${ISOLATION_CONFIG} "${level}"; expected read_committed or read_uncommitted`,
    );
  }
  const startsAtOldest = given.group !== undefined && reset === "earliest";
  const isOwnConfig = (name: string) =>
    name === ISOLATION_CONFIG || (name === RESET_CONFIG && startsAtOldest);
  return {
    ...given,
    ...{ isOwnConfig },
    uncommitted: given.uncommitted || (!given.committed && level === "read_uncommitted"),
    from: given.from ?? (startsAtOldest ? { at: "start" } : undefined),
  };
}

/** A partition and the offset that is read next in it; undefined while that is unknown. */
export type ReadPosition = readonly [place: TopicPartition, offset: number | undefined];

interface Reading {
  readonly cluster: Cluster;
  readonly options: ConsumeOptions;
  /** Returns null while it is unknown which partitions are read. */
  positions(): readonly ReadPosition[] | null;
}

/**
 * Resolves like `next`, or with null after --idle-timeout. A slow or unreachable broker is silent too, so the timeout
 * counts only when the brokers confirm that nothing is left to read.
 */
export async function unlessIdle(
  next: Promise<FetchedRecords | null>,
  reading: Reading,
): Promise<FetchedRecords | null> {
  const { cluster, options: { idleTimeoutMs } } = reading;
  if (idleTimeoutMs === undefined) return await next;
  const arrival = next.then((fetched) => ({ fetched }));
  for (;;) {
    const arrived = await within(cluster.options.timers, idleTimeoutMs, arrival);
    if (arrived !== null) return arrived.fetched;
    if (await isAtEnd(reading)) return null;
  }
}

async function isAtEnd(reading: Reading): Promise<boolean> {
  const positions = reading.positions();
  if (positions === null) return false;
  // The connections of the first client wait in fetches.
  const ends = await findOffsets(reading.cluster.forSlowRequests, positions.map(([place]) => place), {
    timestamp: LATEST,
    isolation: isolationOf(reading.options),
  });
  return positions.every(([, offset = -1], index) => offset >= ends[index]!);
}

/** How often metadata is refreshed, in milliseconds. */
const REFRESH_INTERVAL_MS = 3_000;

/**
 * Calls `look` periodically, and returns a function that stops these calls. The calls continue after a failure, because
 * the next one may succeed.
 */
export function pollPeriodically(cluster: Cluster, look: () => Promise<void>): () => void {
  const { logger } = cluster.options;
  const report = (error: unknown) =>
    logger.debug("failed to check for new topics", { reason: messageOf(error) });
  const timer = every(cluster.options, REFRESH_INTERVAL_MS, () => look().catch(report));
  return () => timer.cancel();
}
