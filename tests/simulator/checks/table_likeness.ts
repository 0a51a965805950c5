/** Compares what a reader of committed records would make of each replica of a compacted log. */

import type { Long } from "../../../src/common/core/bytes/long.ts";
import { LOG_SUFFIX, SWAP_SUFFIX } from "../../../src/engine/log/files/file_names.ts";
import { BatchCursor } from "../../../src/common/records/batch.ts";
import { readControlKey } from "../../../src/common/records/control_record.ts";
import { RecordCursor } from "../../../src/common/records/record.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { Directory } from "../disk/directory.ts";
import { type SegmentFile, segmentFiles } from "../disk/segment_files.ts";
import { type Replica, replicasByName } from "./replica_likeness.ts";

interface Change {
  readonly key: string;
  readonly offset: number;
  readonly isDeletion: boolean;
}

/** The keys for which two replicas differ. Call it when the replicas are level. */
export function unlikeTables(cluster: SimCluster): string[] {
  const found: string[] = [];
  for (const [name, all] of replicasByName(cluster)) {
    // A flipped bit in an active segment may still be there.
    const replicas = all.filter(({ node, partition }) =>
      partition.log.config.cleanupCompact && !cluster.damage.has(node, partition)
    );
    const from = Math.max(...replicas.map(({ partition }) => partition.log.logStartOffset));
    const [first, ...others] = replicas.map((replica) => ({ ...replica, table: tableOf(replica, from) }));
    for (const { host, table } of others) {
      const key = [...first!.table.keys(), ...table.keys()].find((key) =>
        table.get(key) !== first!.table.get(key)
      );
      if (key === undefined) continue;
      found.push(
        `${name}: ${key} is at ${first!.table.get(key)} on ${first!.host}, at ${table.get(key)} on ${host}`,
      );
    }
  }
  return found;
}

/** A replica's segment files, ascending. A `.swap` file of compaction counts once its original is gone. */
function filesOf({ node, partition: { log } }: Replica): SegmentFile[] {
  const directory = node.machine.medium.entryAt(log.directory);
  if (!(directory instanceof Directory)) return [];
  const swapped = segmentFiles(directory, LOG_SUFFIX + SWAP_SUFFIX)
    .filter(({ name }) => directory.get(name.slice(0, -SWAP_SUFFIX.length)) === undefined);
  return [...segmentFiles(directory), ...swapped].sort((a, b) => a.name < b.name ? -1 : 1);
}

/** The offset of the last committed value of each key. A transaction without its marker counts as a key. */
export function tableOf(replica: Replica, from: number): Map<string, number> {
  const committed: Change[] = [];
  const open = new Map<Long, Change[]>();
  for (const { content, batches } of filesOf(replica)) {
    const batch = new BatchCursor(content.view().subarray(0, batches.at(-1)?.endPosition ?? 0));
    while (batch.next()) {
      for (const record = new RecordCursor(batch); record.next();) {
        const { producerId } = batch;
        const { offset, key, value } = record;
        if (offset < from) continue;
        const change = {
          key: JSON.stringify(String.fromCharCode(...key ?? [])),
          offset,
          isDeletion: value === null,
        };
        if (batch.isControl) {
          if (readControlKey(key).type === "Commit") committed.push(...open.get(producerId) ?? []);
          open.delete(producerId);
        } else if (batch.isTransactional) open.set(producerId, [...open.get(producerId) ?? [], change]);
        else committed.push(change);
      }
    }
  }
  const table = new Map([...open.keys()].map((producerId) => [`the transaction of ${producerId}`, 0]));
  for (const { key, offset, isDeletion } of committed.sort((a, b) => a.offset - b.offset)) {
    if (isDeletion) table.delete(key);
    else table.set(key, offset);
  }
  return table;
}
