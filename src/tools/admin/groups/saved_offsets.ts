/** Gives a group back the offsets, or the state of the jobs, that a backup or the note of a deleted topic has saved. */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { CONSUMER_PROTOCOL } from "../../../client/group/consumer_protocol.ts";
import type { OffsetToCommit } from "../../../client/group/group_offsets.ts";
import type { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { OperationError } from "../errors.ts";
import { carryOut } from "../plan.ts";
import { offsetSteps, readGroup } from "./offset_step.ts";

export interface SavedGroup {
  readonly group: string;
  readonly type: typeof CONSUMER_PROTOCOL | typeof SHARE_PROTOCOL;
  /** The start offset of a share group is -1 if no member has fetched from the partition. */
  readonly offsets: readonly OffsetToCommit[];
}

/** Sets the offsets of a group. Returns null, or why the group has not got all of them. */
export async function restoreGroup(cluster: Cluster, saved: SavedGroup): Promise<string | null> {
  const { group, type, offsets } = saved;
  try {
    const state = await readGroup(cluster, group);
    const committed = new Map(state.committed.map((one) => [keyOf(one), one.offset]));
    if (offsets.some((one) => (committed.get(keyOf(one)) ?? one.offset) !== one.offset)) {
      return unmovedText(saved, "it has read the topic meanwhile");
    }
    const steps = await offsetSteps(cluster, state, { action: "commit", type, offsets, isRestore: true });
    for (const { error } of await carryOut(cluster, { steps })) if (error !== null) throw error;
    return null;
  } catch (error) {
    if (!(error instanceof BrokerError || error instanceof OperationError)) throw error;
    return unmovedText(saved, `the cluster refuses it (${error.message})`);
  }
}

export function unmovedText({ group, offsets }: SavedGroup, reason: string): string {
  const saved = offsets.map(({ partition, offset }) => `${offset} in partition ${partition}`).join(", ");
  return `group "${group}" is not moved, because ${reason}; its offsets were ${saved}, which "sluice group reset" can set`;
}
