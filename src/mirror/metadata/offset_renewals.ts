/**
 * Keeps the copied offsets of a mirror from expiring, because they would be missing in a failover. While the source
 * responds, the mirror commits again the unchanged offsets that the source still has. Offsets that it cannot compare
 * with the source are committed again as they are.
 */

import type { Cluster } from "../../client/cluster.ts";
import { GroupAdmin, type GroupListing, listGroups } from "../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { matchesWildcard } from "../../core/text/wildcards.ts";
import type { MirrorContext } from "../context.ts";

/** A renewal may therefore fail for nine tenths of the retention period. */
const RENEWALS_PER_RETENTION = 10;

/** Whether a pass has failed to learn if the source has an offset of a group in a partition. */
export type IsUncompared = (groupId: string, place: TopicPartition) => boolean;

export class OffsetRenewals {
  readonly #mirror: MirrorContext;
  readonly #local: Cluster;
  /** By group id. Retention follows the wall clock, so these times do too. */
  readonly #renewedMs = new Map<string, number>();
  /** The last time at which all offsets were compared, or the uncompared ones were renewed. */
  #coveredMs = -Infinity;

  constructor(mirror: MirrorContext, local: Cluster) {
    this.#mirror = mirror;
    this.#local = local;
  }

  /** Returns the ids of the groups that need a renewal, and forgets those that the source no longer lists. */
  dueAmong(groups: readonly GroupListing[]): Set<string> {
    const due = new Set(groups.filter(mayExpire).map((one) => one.groupId));
    for (const [groupId, renewedMs] of this.#renewedMs) {
      if (!due.has(groupId)) this.#renewedMs.delete(groupId);
      else if (!this.#isDue(renewedMs)) due.delete(groupId);
    }
    return due;
  }

  onRenewed(groupId: string): void {
    this.#renewedMs.set(groupId, this.#nowMs);
  }

  onAllCompared(): void {
    this.#coveredMs = this.#nowMs;
  }

  /** Does nothing in a short outage, so that the offsets of abandoned groups still expire. */
  async renewUncompared(isUncompared: IsUncompared): Promise<void> {
    if (!this.#isDue(this.#coveredMs)) return;
    const patterns = this.#mirror.settings.groups;
    for (const { groupId } of (await listGroups(this.#local)).filter(mayExpire)) {
      if (!patterns.some((pattern) => matchesWildcard(pattern, groupId))) continue;
      const admin = new GroupAdmin(this.#local, groupId);
      const offsets = (await admin.committed())
        .filter((one) => this.#mirror.isMirroring(one.topic) && isUncompared(groupId, one))
        .map(({ topic, partition, offset, metadata }) => ({ topic, partition, offset, metadata }));
      // The commit is refused if the group has members here, or if the topic's promotion has begun.
      if (offsets.length > 0 && this.#mirror.isRunning) await admin.commit(offsets);
    }
    this.#coveredMs = this.#nowMs;
  }

  #isDue(renewedMs: number): boolean {
    const retentionMs = this.#mirror.broker.config.get("offsets.retention.minutes") * 60_000;
    return Math.abs(this.#nowMs - renewedMs) >= retentionMs / RENEWALS_PER_RETENTION;
  }

  get #nowMs(): number {
    return this.#mirror.broker.platform.clock.wallMs();
  }
}

function mayExpire({ protocolType }: GroupListing): boolean {
  return protocolType !== SHARE_PROTOCOL;
}
