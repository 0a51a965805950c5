/** Resolves a position that a user has typed, and refuses a number that plainly means another time than it says. */

import type { Cluster } from "../client/cluster.ts";
import { type Position, startingPoints } from "../client/consumer/positions.ts";
import type { TopicPartition } from "../client/leaders.ts";
import type { Isolation } from "../client/offsets.ts";
import { OperationError } from "./errors.ts";
import { compactDate, FIRST_MS, LAST_MS } from "./positions.ts";

/** An offset that is at most this far beyond the end may be meant as one. */
const NEAR_OFFSETS = 1_000_000;

/** The recent time that a number is in seconds, microseconds or nanoseconds, or as a date such as 20260131. */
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

/** Throws {@link OperationError} if a mistaken time would select all records or none. Other positions cost no request. */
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
