/** Derives the start position, the stop condition and the isolation level from the options of `sluice consume`. */

import { absolutePosition, type Position } from "../../client/consumer/positions.ts";
import type { Isolation } from "../../client/offsets.ts";
import type { Long } from "../../common/core/bytes/long.ts";
import type { ConsumeOptions } from "./command.ts";
import type { Caller } from "../../tools/access/caller.ts";
import { withClientConfig } from "../../tools/access/connect.ts";
import { UsageError } from "../../common/core/errors.ts";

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
