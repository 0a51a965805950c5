/** The health of partitions, for the commands and the dashboard alike. */

import { getOrCreate } from "./collections/maps.ts";

export interface ReplicaSets {
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** The replicas that a reassignment is adding. They are not expected to be in sync yet. */
  readonly adding?: readonly number[] | undefined;
}

/** Whether fewer than `minimum` replicas are in sync. Without `minimum`, whether any expected replica is missing. */
export function lacksReplicas({ replicas, isr, adding = [] }: ReplicaSets, minimum = Infinity): boolean {
  return isr.length < Math.min(minimum, replicas.length - adding.length);
}

export interface CountedPartition extends ReplicaSets {
  /** The broker id of the leader; -1 if there is none. */
  readonly leader: number;
  readonly minInsyncReplicas: number;
}

/** The numbers of leaders and replicas on one broker. */
export interface Hosted {
  leaders: number;
  replicas: number;
}

/** Counts partitions, in total and for each broker that has replicas. Yields after each partition. */
export function* countPartitions(partitions: Iterable<CountedPartition>) {
  const byBroker = new Map<number, Hosted>();
  const totals = { partitions: 0, replicas: 0, underReplicated: 0, underMinIsr: 0, offline: 0 };
  const of = (id: number) => getOrCreate(byBroker, id, () => ({ leaders: 0, replicas: 0 }));
  for (const partition of partitions) {
    totals.partitions++;
    totals.replicas += partition.replicas.length;
    if (lacksReplicas(partition)) totals.underReplicated++;
    if (lacksReplicas(partition, partition.minInsyncReplicas)) totals.underMinIsr++;
    if (partition.leader < 0) totals.offline++;
    else of(partition.leader).leaders++;
    for (const id of partition.replicas) of(id).replicas++;
    yield;
  }
  return { totals, byBroker };
}
