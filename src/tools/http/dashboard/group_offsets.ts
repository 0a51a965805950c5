/** Converts a group's partitions, as the operations return them, to the compact form of the dashboard. */

import type { GroupSnapshot } from "./snapshot.ts";

interface GroupPartition {
  readonly topic: string;
  readonly partition: number;
  readonly committedOffset: number | bigint | string | null;
  readonly endOffset: number | null;
  readonly lag: number | null;
}

export type GroupOffsets = Pick<
  GroupSnapshot,
  "groupId" | "committed" | "ends" | "lags" | "lacksOffsets" | "hasUnknownOffsets"
>;

/** `partitions` is null if the coordinator has not returned the offsets. */
export function groupOffsetsOf(
  group: {
    readonly groupId: string;
    readonly partitions: readonly GroupPartition[] | null;
    readonly lacksOffsets: boolean;
  },
): GroupOffsets {
  const partitions = group.partitions ?? [];
  return {
    groupId: group.groupId,
    committed: partitions.map(({ topic, partition, committedOffset }) => ({
      topic,
      partition,
      offset: Number(committedOffset ?? -1),
    })),
    ends: partitions.map(({ endOffset }) => endOffset),
    lags: partitions.map(({ lag }) => lag),
    ...group.lacksOffsets && { lacksOffsets: true },
    ...group.partitions === null && { hasUnknownOffsets: true },
  };
}
