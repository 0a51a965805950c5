/** Whether a partition lacks in-sync replicas, for the commands and the dashboard alike. */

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
