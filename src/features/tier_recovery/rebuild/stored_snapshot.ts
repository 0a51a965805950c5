/**
 * Reads a cluster's backups in tiered storage as a snapshot, for a node that replaces the lost cluster or for a
 * read-only node. Each partition's local log begins where its records in tiered storage end.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import type { LeaderEpoch } from "../../../common/core/ids.ts";
import { withRecovery } from "../../../common/core/store_terms.ts";
import { OFFSETS_TOPIC, SCHEMAS_TOPIC, SHARE_STATE_TOPIC } from "../../../common/core/topic_names.ts";
import { storeUseRecords } from "../../../common/metadata/store_use.ts";
import { batches, verifyBatch } from "../../../common/records/batch.ts";
import { type ClusterSnapshot, type SnapshotPartition, withRecords } from "../../restore/snapshot.ts";
import { partitionKey, type StoredCluster } from "./stored_cluster.ts";

/** With `isAlone`, no other node will join, so the partitions lose their other replicas. Throws {@link DecodeError}. */
export function storedSnapshot(cluster: StoredCluster, { isAlone = false } = {}): ClusterSnapshot {
  const { image, history, leaderEpochs, positions, shares, schemas } = cluster;
  const ends = new Map(
    cluster.partitions.map((one) => [partitionKey(one.topicId, one.index), one.endOffset]),
  );
  const wholeLogs = new Map([
    [OFFSETS_TOPIC, positions],
    [SHARE_STATE_TOPIC, shares],
    [SCHEMAS_TOPIC, new Map(schemas === null ? [] : [[0, schemas]])],
  ]);
  const topics = Array.from(image.topics.byId.values(), ({ name, id, partitions }) => ({
    name,
    id,
    partitions: partitions.map(
      ({ replicas, addingReplicas, leaderEpoch, partitionEpoch }, index): SnapshotPartition => {
        const key = partitionKey(id, index);
        const bytes = wholeLogs.get(name)?.get(index);
        const endOffset = ends.get(key) ?? 0;
        return {
          ...bytes?.length
            ? wholeLog(`${name}-${index}`, bytes)
            : { startOffset: endOffset, endOffset, log: () => [] },
          leaderEpoch: Math.max(leaderEpoch, leaderEpochs.get(key) ?? -1) + 1 as LeaderEpoch,
          partitionEpoch: partitionEpoch + 1,
          replicas: isAlone ? [] : replicas.filter((one) => !addingReplicas.includes(one)),
        };
      },
    ),
  }));
  return { metadata: withRecords(image, storeUseRecords({ terms: withRecovery(history.terms) })), topics };
}

function wholeLog(
  partition: string,
  bytes: Uint8Array,
): Pick<SnapshotPartition, "startOffset" | "endOffset" | "log"> {
  let endOffset = 0;
  for (const batch of batches(bytes)) {
    const fault = verifyBatch(batch.bytes, batch.at);
    if (fault !== null) {
      throw new DecodeError(`cannot read the backup of ${partition}: ${fault} at ${batch.at}`);
    }
    endOffset = batch.nextOffset;
  }
  return { startOffset: 0, endOffset, log: () => [bytes] };
}
