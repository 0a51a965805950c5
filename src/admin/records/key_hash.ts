/** The field `keyHash` of an exported record, which states that its key has selected its partition. */

import type { Cluster } from "../../client/cluster.ts";
import { partitioningOf } from "../../client/key_placement.ts";
import { type PartitionerName, PARTITIONERS } from "../../client/partitioner.ts";

export interface KeyHash {
  readonly name: PartitionerName;
  /** The partition at the time of the export. It shows whether the field `partition` was edited. */
  readonly partition: number;
}

/** Returns the field for a record of one topic; undefined if the topic's partitioner maps the key elsewhere. */
export type KeyHasher = (key: Uint8Array, partition: number) => KeyHash | undefined;

export function keyHasher(names: readonly PartitionerName[], count: number): KeyHasher {
  return (key, partition) => {
    for (const name of names) if (PARTITIONERS[name](key, count) === partition) return { name, partition };
    return undefined;
  };
}

/** The hasher follows the cluster's metadata if the topic gets more partitions. */
export async function keyHasherOf(cluster: Cluster, topic: string): Promise<KeyHasher> {
  await cluster.refresh([topic]);
  const { hashes } = await partitioningOf(cluster, topic);
  return (key, partition) => keyHasher(hashes, cluster.known(topic)?.partitions.length ?? 0)(key, partition);
}
