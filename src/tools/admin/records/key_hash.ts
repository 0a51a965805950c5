/**
 * Computes the field `keyHash` of an exported record. It is not a hash value: it names the partitioner that maps the
 * key to the record's partition, so that an import can partition the record by key again.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { prevailingPartitioningOf } from "../../../client/key_placement.ts";
import { type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { outlast } from "../../../client/outlast.ts";

/** How long a consumer retries the lookup of a partitioner while brokers are down, in milliseconds. */
const LOOKUP_TIMEOUT_MS = 120_000;

export interface KeyHash {
  readonly name: PartitionerName;
  /** The partition at the time of the export. It shows whether the field `partition` was edited. */
  readonly partition: number;
}

/**
 * Returns the field for a record of one topic; undefined if the topic's partitioner maps the key elsewhere. The key may be
 * a range of its array.
 */
export type KeyHasher = (
  key: Uint8Array,
  partition: number,
  from?: number,
  to?: number,
) => KeyHash | undefined;

/** The hasher follows the metadata of `cluster` if the topic gets more partitions. `client` sends the requests. */
export async function keyHasherOf(cluster: Cluster, topic: string, client = cluster): Promise<KeyHasher> {
  await client.refresh([topic]);
  const { hashes } = await prevailingPartitioningOf(client, topic);
  return (key, partition, from = 0, to = key.length) => {
    const count = (cluster.known(topic) ?? client.known(topic))?.partitions.length ?? 0;
    for (let at = 0; at < hashes.length; at++) {
      const name = hashes[at]!;
      if (PARTITIONERS[name](key, count, from, to) === partition) return { name, partition };
    }
    return undefined;
  };
}

/**
 * Like {@link keyHasherOf}, for a consumer. Uses separate connections, because the consumer's are busy with fetches,
 * and retries during an outage while `isWanted` returns true.
 */
export function consumerKeyHasherOf(
  cluster: Cluster,
  topic: string,
  isWanted: () => boolean,
): Promise<KeyHasher> {
  return outlast(cluster.options, () => keyHasherOf(cluster, topic, cluster.forSlowRequests), {
    what: `find the partitioner of "${topic}"`,
    timeoutMs: LOOKUP_TIMEOUT_MS,
    isWanted,
  });
}
