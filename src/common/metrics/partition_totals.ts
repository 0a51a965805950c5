/**
 * Metric totals over all partitions of a node. They are summed in the same pass that reads each partition's metrics,
 * because a second pass over thousands of partitions would block the event loop.
 */

import type { PartitionSample } from "./samples.ts";

export class PartitionTotals {
  partitions = 0;
  leaders = 0;
  underReplicated = 0;
  underMinIsr = 0;
  atMinIsr = 0;
  /** Replicas whose log directory failed. */
  offlineReplicas = 0;
  /** Partitions with missing records. */
  readonly corrupt: PartitionSample[] = [];
  reassigning = 0;
  /** The largest lag of any replica behind its leader, in records. */
  maxLag = 0;
  waitingFetches = 0;
  /** Partitions with a transaction that has been open for longer than the allowed maximum. */
  withLateTransaction = 0;
  /** The size of the logs, by log directory. */
  readonly logBytes = new Map<string, number>();

  add(one: PartitionSample): void {
    this.partitions++;
    if (one.isLeader) this.leaders++;
    if (one.isUnderReplicated) this.underReplicated++;
    if (one.isUnderMinIsr) this.underMinIsr++;
    if (one.isAtMinIsr) this.atMinIsr++;
    if (one.isOffline) this.offlineReplicas++;
    if (one.damage.length > 0) this.corrupt.push(one);
    if (one.isReassigning) this.reassigning++;
    for (const { lag } of one.followerLags) if (lag > this.maxLag) this.maxLag = lag;
    this.waitingFetches += one.waitingFetches;
    if (one.hasLateTransaction) this.withLateTransaction++;
    this.logBytes.set(one.directory, (this.logBytes.get(one.directory) ?? 0) + one.sizeBytes);
  }
}
