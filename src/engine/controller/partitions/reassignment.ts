/**
 * Reassigns the replicas of a partition (KIP-455). The partition first has both the old and the new replicas, and then
 * only the new ones. The code has no side effects.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import type { PartitionTarget } from "./partition_change.ts";

export function isReassigning(partition: PartitionImage): boolean {
  return partition.addingReplicas.length > 0 || partition.removingReplicas.length > 0;
}

/**
 * Builds the change that starts a reassignment to `replicas`, and cancels any running reassignment.
 *
 * Cancelling drops the replicas that the old reassignment added, except those in the ISR, the ELR or the last known
 * ELR. Such a replica may be the only one with all records, so it stays until the new replicas are in sync.
 */
export function startReassignment(partition: PartitionImage, replicas: readonly NodeId[]): PartitionTarget {
  const { addingReplicas, isr, elr, lastKnownElr } = partition;
  const holders = [...isr, ...elr, ...lastKnownElr];
  const original = partition.replicas.filter((id) => !addingReplicas.includes(id) || holders.includes(id));
  const removing = original.filter((id) => !replicas.includes(id));
  const adding = replicas.filter((id) => !original.includes(id));
  const merged = [...replicas, ...removing];
  return { replicas: merged, adding, removing, isr: isr.filter((id) => merged.includes(id)) };
}

/** The change that cancels a reassignment: the added replicas are removed. */
export function cancelReassignment(partition: PartitionImage): PartitionTarget {
  const replicas = partition.replicas.filter((id) => !partition.addingReplicas.includes(id));
  return { replicas, adding: [], removing: [], isr: partition.isr.filter((id) => replicas.includes(id)) };
}
