/** @jsxImportSource preact */
/**
 * The icon of a replica: filled for a leader, outlined for a follower, and dashed for a replica that is out of sync.
 */

import type { ComponentChildren } from "preact";
import type { PartitionView } from "../state/view.ts";

/** The label that the screens show for each replica role. */
export const roles = { "leader": "leads", "in-sync": "in sync", "behind": "not in sync" } as const;
type Role = keyof typeof roles;

/** The role of a broker that has a replica of the partition. */
export function roleOf({ leader, isr }: PartitionView, broker: number): Role {
  if (leader === broker) return "leader";
  return isr.includes(broker) ? "in-sync" : "behind";
}

export function Gate(
  { partition, broker, children }: {
    partition: PartitionView;
    broker: number;
    children: ComponentChildren;
  },
) {
  const role = roleOf(partition, broker);
  const title = `${partition.topic}-${partition.index}: broker ${broker} ${roles[role]}`;
  return <span class={`gate ${role}`} title={title}>{children}</span>;
}
