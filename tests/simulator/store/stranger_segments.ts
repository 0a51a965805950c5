/** Valid segments with records that no client of the simulation has written. */

import { concatenate, encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import type { NodeId } from "../../../src/common/core/ids.ts";
import type { Prng } from "../prng.ts";
import { BatchView } from "../../../src/common/records/batch.ts";
import { BatchBuilder } from "../../../src/common/records/batch_builder.ts";
import { newObjectId } from "../../../src/engine/tier/history/history.ts";
import {
  INDEXES,
  LOG,
  MANIFEST,
  segmentKey,
  type TieredPartition,
} from "../../../src/engine/tier/catalogue/object_keys.ts";
import { encodeManifest } from "../../../src/engine/tier/catalogue/segment_manifest.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { Bucket } from "./bucket.ts";

/** A partition with remote storage, as its running replicas have it. */
export interface RunningPartition {
  readonly partition: TieredPartition;
  /** The largest values of all replicas. */
  readonly endOffset: number;
  readonly leaderEpoch: number;
  /** Whether all its replicas run, and have committed records. */
  readonly isEverywhere: boolean;
}

export function tieredPartitions({ nodes }: SimCluster): RunningPartition[] {
  const replicas = nodes.flatMap(({ partitions }) => partitions).filter(({ log }) =>
    log.config.tier !== null
  );
  return [...Map.groupBy(replicas, ({ topicId, index }) => `${topicId} ${index}`).values()].map((all) => ({
    partition: all[0]!,
    endOffset: Math.max(...all.map(({ log }) => log.logEndOffset)),
    leaderEpoch: Math.max(...all.map(({ leaderEpoch }) => leaderEpoch)),
    isEverywhere: all.every(({ log, state }) =>
      log.logStartOffset > 0 && state.replicas.length === all.length
    ),
  }));
}

export interface Stranger {
  readonly term: string;
  readonly baseOffset: number;
  readonly epoch: number;
  readonly prng: Prng;
}

export function putStranger(bucket: Bucket, partition: TieredPartition, stranger: Stranger): void {
  const { term, baseOffset, epoch, prng } = stranger;
  const batches = Array.from({ length: prng.pick([3, 40]) }, (_, index) => {
    const builder = new BatchBuilder({ baseOffset: baseOffset + index, partitionLeaderEpoch: epoch });
    builder.append({ timestamp: 1, key: null, value: encodeUtf8("of a discarded time") });
    return builder.build();
  });
  const bytes = concatenate(batches);
  const id = newObjectId({ term, lastCrc: new BatchView(batches.at(-1)!).crc }, prng);
  const key = segmentKey(partition, baseOffset, id);
  const empty = { position: 0, byteLength: 0 };
  const manifest = encodeManifest(partition, {
    id,
    baseOffset,
    endOffset: baseOffset + batches.length,
    sizeBytes: bytes.length,
    maxTimestampMs: 1,
    copiedMs: 1,
    brokerId: 1 as NodeId,
    hasAborted: false,
    isEncoded: false,
    epochs: [{ epoch, startOffset: baseOffset }],
    indexes: {
      offset: empty,
      timestamp: empty,
      producerSnapshot: empty,
      leaderEpoch: empty,
      transaction: null,
    },
  });
  bucket.putStranger(key + LOG, bytes);
  bucket.putStranger(key + INDEXES, new Uint8Array(1));
  bucket.putStranger(key + MANIFEST, manifest);
}
