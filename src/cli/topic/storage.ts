/** The output of `sluice topic describe --storage`: each replica on the disk of its broker. */

import type { LogDir, StoredReplica } from "../../tools/admin/cluster/disks.ts";
import type { CliContext } from "../context.ts";
import { printTable, sizeCell, tableOf } from "../shared/terminal/output.ts";

/** Returns the replicas of a topic, sorted by partition and broker. */
function replicasOf(dirs: readonly LogDir[], topic: string): StoredReplica[] {
  return dirs.flatMap((one) => one.replicas).filter((one) => one.topic === topic)
    .sort((a, b) => a.partition - b.partition || a.brokerId - b.brokerId);
}

/**
 * Returns the fraction of a replica's bytes that is not compacted yet; null if the topic is not compacted or the broker
 * does not report it.
 */
function dirtyRatio({ storage }: StoredReplica): number | null {
  if (storage === null || storage.dirtyBytes === null) return null;
  const total = storage.dirtyBytes + (storage.cleanBytes ?? 0);
  return total === 0 ? 0 : storage.dirtyBytes / total;
}

/** Returns the storage details of a topic's replicas for JSON output. */
export function storageJson(dirs: readonly LogDir[], topic: string) {
  return replicasOf(dirs, topic).map((one) => ({
    partition: one.partition,
    broker: one.brokerId,
    logDir: one.logDir,
    sizeBytes: one.sizeBytes,
    segments: one.storage?.segments ?? null,
    startOffset: one.storage?.startOffset ?? null,
    endOffset: one.storage?.endOffset ?? null,
    offsetLag: one.offsetLag,
    cleanBytes: one.storage?.cleanBytes ?? null,
    dirtyBytes: one.storage?.dirtyBytes ?? null,
    dirtyRatio: dirtyRatio(one),
  }));
}

/** Prints a line for each replica. Values that Apache Kafka brokers do not report are shown as "?" or "-". */
export async function printStorage(
  dirs: readonly LogDir[],
  topic: string,
  context: CliContext,
): Promise<void> {
  const { isTerminal } = context.process.stdout;
  const table = tableOf(replicasOf(dirs, topic), {
    TOPIC: !isTerminal && (() => topic),
    PARTITION: (one) => one.partition,
    BROKER: (one) => one.brokerId,
    SIZE: (one) => sizeCell(one.sizeBytes, context),
    SEGMENTS: (one) => one.storage?.segments ?? "?",
    START: (one) => one.storage?.startOffset ?? "?",
    END: (one) => one.storage?.endOffset ?? "?",
    LAG: (one) => one.offsetLag,
    DIRTY: (one) => dirtyRatio(one)?.toFixed(2) ?? "-",
    "LOG DIR": (one) => one.logDir,
  });
  await printTable(context, table);
}
