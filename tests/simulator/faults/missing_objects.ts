/** Objects disappear from the store. One good copy of each batch is left, in the store or on the disks. */

import type { Prng } from "../prng.ts";
import { claimKey } from "../../../src/engine/tier/history/claim.ts";
import { fieldsOfId, newObjectId } from "../../../src/engine/tier/history/history.ts";
import {
  baseOffsetOf,
  idOfKey,
  INDEXES,
  LOG,
  MANIFEST,
  partitionPrefix,
  SUMMARY,
} from "../../../src/engine/tier/catalogue/object_keys.ts";
import { SEGMENT_PARTS } from "../../../src/engine/tier/catalogue/partition_objects.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { Bucket } from "../store/bucket.ts";
import { tieredPartitions } from "../store/stranger_segments.ts";
import type { FaultInjector } from "./fault_injector.ts";

/** The objects that can be built again. */
const LOSSES = [[INDEXES], [MANIFEST], [INDEXES, MANIFEST]] as const;

/** Shorter than a new leader waits for a listing, in microseconds. */
const UNLISTED_US = 5_000_000;

export function loseObjects(cluster: SimCluster, injector: FaultInjector, prng: Prng): void {
  const { bucket, newestImage: image } = cluster;
  const partitions = tieredPartitions(cluster);
  if (bucket === null || image === null || partitions.length === 0) return;
  const { partition } = prng.pick(partitions);
  const prefix = partitionPrefix(partition);
  if (prng.chance(0.3)) bucket.remove(prefix + SUMMARY);
  if (prng.chance(0.1)) bucket.remove(claimKey(image.clusterId));
  const segments = [...bucket.objects.keys()]
    .filter((key) => key.startsWith(prefix) && key.endsWith(LOG) && !bucket.strangers.has(key))
    .map((key) => key.slice(0, -LOG.length))
    .filter((key) => SEGMENT_PARTS.every((part) => bucket.objects.has(key + part)))
    .sort();
  if (segments.length === 0) return;
  const leader = cluster.node(cluster.partition(partition.topicId, partition.index)?.leader ?? -1);
  const isLoaded = leader?.partitions.some((one) =>
    partitionPrefix(one) === prefix && one.tier?.isLoaded === true
  );
  if (isLoaded === true && cluster.mayEnd(leader!, "process") && prng.chance(0.15)) {
    // The next leader finds no summary, and at first no trace of the oldest segment.
    injector.crash(leader!, "process", prng);
    bucket.remove(prefix + SUMMARY);
    for (const part of SEGMENT_PARTS) bucket.unlist(segments[0]! + part, UNLISTED_US);
    return;
  }
  // A node deletes a local segment only after it has requested that segment from the store.
  const onDisks = segments.filter((key) =>
    !bucket.asked.has(key + LOG) &&
    !cluster.mayBeStored(partition.topicId, partition.index, baseOffsetOf(key))
  );
  if (onDisks.length > 0 && cluster.mayLack && prng.chance(0.5)) {
    return bucket.remove(prng.pick(onDisks) + LOG);
  }
  const key = prng.chance(0.3) ? segments[0]! : prng.pick(segments);
  if (prng.chance(0.2)) return replaceByTwin(bucket, key, prng);
  for (const part of prng.pick(LOSSES)) bucket.remove(key + part);
}

/** The segment exists under another id, and the batches under its own id are gone. */
function replaceByTwin(bucket: Bucket, key: string, prng: Prng): void {
  const twin = key.slice(0, -22) + newObjectId(fieldsOfId(idOfKey(key)!)!, prng);
  for (const part of SEGMENT_PARTS) bucket.objects.set(twin + part, bucket.objects.get(key + part)!);
  bucket.remove(key + LOG);
}
