/** Looks up the originals of copies in the topic that they name, to tell what was edited. */

import type { Cluster } from "../../client/cluster.ts";
import { fetchOnce } from "../../client/consumer/fetch_once.ts";
import { BrokerError, UnreachableError } from "../../client/errors.ts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { DecodeError } from "../../core/errors.ts";

const FETCH_BYTES = 262_144;

/** The place and time of the original of a record that was read or exported. */
export interface Origin {
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly offset: number;
  readonly timestamp: ProducerRecord["timestamp"];
}

export type Copy = ProducerRecord & {
  readonly origin?: Origin;
  /** Further partitions in which a tombstone is stored, because they have its key. */
  readonly alsoIn?: readonly number[];
};

/**
 * Tells for each copy whose original is in `topic` whether it still has that key. A record with another timestamp is not
 * the original: the copy then comes from another cluster. Originals that cannot be read are left out.
 */
export async function keptKeys(
  cluster: Cluster,
  topic: string,
  copies: readonly Copy[],
): Promise<Map<Origin, boolean>> {
  const kept = new Map<Origin, boolean>();
  const count = cluster.known(topic)?.partitions.length ?? 0;
  for (const [partition, all] of Map.groupBy(copies, ({ origin }) => origin?.partition)) {
    if (partition === undefined || partition >= count) continue;
    const byOffset = Map.groupBy(all, ({ origin }) => origin!.offset);
    let readTo = -1;
    try {
      for (const offset of [...byOffset.keys()].sort((a, b) => a - b)) {
        if (offset <= readTo) continue;
        const options = { offset, maxBytes: FETCH_BYTES, isolation: "read_uncommitted" } as const;
        for (const stored of (await fetchOnce(cluster, { topic, partition }, options)).records()) {
          readTo = stored.offset;
          for (const { key, origin } of byOffset.get(stored.offset) ?? []) {
            if ((origin!.timestamp ?? stored.timestamp) !== stored.timestamp) continue;
            kept.set(origin!, key?.join() === stored.key?.join());
          }
        }
      }
    } catch (error) {
      if (![BrokerError, UnreachableError, DecodeError].some((kind) => error instanceof kind)) throw error;
    }
  }
  return kept;
}
