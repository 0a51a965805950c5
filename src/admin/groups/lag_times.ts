/** Measures a group's lag as a time: the age of the oldest record that it has not read. */

import type { Cluster } from "../../client/cluster.ts";
import { fetchOnce } from "../../client/consumer/fetch_once.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { BrokerError, UnreachableError } from "../../client/errors.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import type { Long } from "../../core/bytes/long.ts";
import { DecodeError } from "../../core/errors.ts";

/** Each partition costs a fetch, so only those with the largest lags are measured. */
const MAX_MEASURED = 200;
const FETCH_BYTES = 4_096;
/** How many fetches may find nothing but transaction markers. */
const MAX_FETCHES = 5;

interface Lagging extends TopicPartition {
  readonly committedOffset: Long | null;
  readonly lag: number | null;
}

/** Returns the lag of each partition in milliseconds; null where it is unknown or `mayRead` forbids the topic. */
export async function lagTimes(
  cluster: Cluster,
  partitions: readonly Lagging[],
  mayRead: (topic: string) => boolean,
): Promise<(number | null)[]> {
  const measured = partitions.filter((one) => one.committedOffset !== null && one.lag && mayRead(one.topic))
    .sort((a, b) => b.lag! - a.lag!).slice(0, MAX_MEASURED);
  const times = new Map<Lagging, number | null>();
  for (const one of measured) {
    const lagMs = await ageOfNext(cluster, one).catch((error) => {
      if (error instanceof BrokerError || error instanceof UnreachableError || error instanceof DecodeError) {
        return null;
      }
      throw error;
    });
    times.set(one, lagMs);
  }
  return partitions.map((one) => one.lag === 0 ? 0 : times.get(one) ?? null);
}

async function ageOfNext(cluster: Cluster, place: Lagging): Promise<number | null> {
  const [bounds] = await startingPoints(cluster, [place], { at: "start" });
  let offset = Math.max(bounds!.startOffset, Number(place.committedOffset));
  for (let fetches = 0; offset < bounds!.endOffset; fetches++) {
    if (fetches === MAX_FETCHES) return null;
    const fetched = await fetchOnce(cluster, place, {
      offset,
      maxBytes: FETCH_BYTES,
      isolation: "read_uncommitted",
    });
    for (const { timestamp } of fetched.records()) {
      return timestamp < 0
        ? null
        : Math.max(0, Math.round(cluster.options.clock.wallMs() - Number(timestamp)));
    }
    offset = fetched.nextOffset;
  }
  return 0;
}
