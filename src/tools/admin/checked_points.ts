/**
 * Resolves a log position that a user has typed to offsets. Rejects a number that is evidently a time in the wrong
 * unit, such as Unix seconds, because it would silently select all records or none.
 */

import type { Cluster } from "../../client/cluster.ts";
import { type Position, startingPoints } from "../../client/consumer/positions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import type { Isolation } from "../../client/offsets.ts";
import { OperationError } from "./errors.ts";
import { compactDate, FIRST_MS, LAST_MS } from "./positions.ts";

/** A number at most this far beyond the end of some partition is accepted as an offset. */
const NEAR_OFFSETS = 1_000_000;

/**
 * Tries `number` as Unix seconds, microseconds, nanoseconds and a date such as 20260131. Returns the first result
 * between 2008 and tomorrow, in Unix milliseconds; undefined if there is none.
 */
function mistakenTime(number: number, nowMs: number): number | undefined {
  const date = compactDate(String(number)) ?? 0;
  return [number * 1e3, number / 1e3, number / 1e6, date].map(Math.floor)
    .find((ms) => ms >= FIRST_MS && ms <= nowMs + 86_400_000);
}

/** Like `startingPoints`, after {@link refuseMistakenTime}. */
export const checkedPoints: typeof startingPoints = async (cluster, places, position, isolation) => {
  await refuseMistakenTime(cluster, places, position, isolation);
  return await startingPoints(cluster, places, position, isolation);
};

/**
 * Throws {@link OperationError} if the position looks like a time in the wrong unit, and is either
 * - an offset far beyond the end of every partition, or
 * - a timestamp that selects other offsets than the corrected time would, unless the records use that unit too.
 *
 * A position that does not look like such a time costs no request.
 */
export async function refuseMistakenTime(
  cluster: Cluster,
  places: readonly TopicPartition[],
  position: Position,
  isolation?: Isolation,
): Promise<void> {
  if (places.length === 0 || (position.at !== "offset" && position.at !== "time")) return;
  const number = position.at === "offset" ? position.offset : Number(position.timestampMs);
  const ms = mistakenTime(number, cluster.options.clock.wallMs());
  if (ms === undefined) return;
  const points = await startingPoints(cluster, places, position, isolation);
  const advice = `for that time write ${new Date(ms).toISOString()} or ${ms}; otherwise write start or end`;
  if (position.at === "offset") {
    if (points.some(({ endOffset }) => number <= endOffset + NEAR_OFFSETS)) return;
    throw new OperationError(
      "invalid",
      `offset ${number} is beyond the end, and looks like a time; ${advice}`,
    );
  }
  const selectsTheSame = async (timestampMs: number) =>
    (await startingPoints(cluster, places, { at: "time", timestampMs }, isolation))
      .every(({ offset }, index) => offset === points[index]!.offset);
  // Records between the number and the nearest plausible time have their timestamps in the number's unit.
  const isUnitOfRecords = !await selectsTheSame(number < FIRST_MS ? FIRST_MS : LAST_MS);
  if (isUnitOfRecords || await selectsTheSame(ms)) return;
  throw new OperationError(
    "invalid",
    `@${position.timestampMs} looks like a time that is not in milliseconds; ${advice}`,
  );
}
