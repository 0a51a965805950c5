/**
 * Keeps the copied offsets of a mirror from expiring, because they would be missing in a failover. While the source
 * responds, the mirror commits again the unchanged offsets that the source still has. Offsets that it cannot compare
 * with the source are committed again as they are.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { mustSucceed } from "../../../client/errors.ts";
import { GroupAdmin, type GroupListing, listGroups } from "../../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { matchesWildcard } from "../../../common/core/text/wildcards.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type MirrorNotice, withCause } from "../../../common/protocol/own/mirrors.ts";
import type { MirrorContext } from "../context.ts";
import { noticeOf } from "./notices.ts";

/** The errors with which a group that has members refuses the commit of a mirror. */
export const HAS_MEMBERS: readonly number[] = [ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.NON_EMPTY_GROUP];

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

  /**
   * Does nothing in a short outage, so that the offsets of abandoned groups still expire. Returns a notice for each
   * failure, after which the next call repeats the renewal.
   */
  async renewUncompared(isUncompared: IsUncompared): Promise<MirrorNotice[]> {
    if (!this.#isDue(this.#coveredMs)) return [];
    const patterns = this.#mirror.settings.groups;
    const failures: MirrorNotice[] = [];
    const onFailure = (name: string, error: unknown) => {
      const reason = withCause("the copied offsets may expire, because they cannot be renewed", error);
      failures.push(noticeOf("pending", { kind: "group", name, topic: null, reason }));
    };
    try {
      for (const { groupId } of (await listGroups(this.#local)).filter(mayExpire)) {
        if (!patterns.some((pattern) => matchesWildcard(pattern, groupId))) continue;
        await this.#renew(groupId, isUncompared).catch((error) => onFailure(groupId, error));
      }
    } catch (error) {
      onFailure("", error);
    }
    if (failures.length === 0) this.#coveredMs = this.#nowMs;
    return failures;
  }

  async #renew(groupId: string, isUncompared: IsUncompared): Promise<void> {
    const admin = new GroupAdmin(this.#local, groupId);
    const offsets = (await admin.committed())
      .filter((one) => this.#mirror.isMirroring(one.topic) && isUncompared(groupId, one))
      .map(({ topic, partition, offset, metadata }) => ({ topic, partition, offset, metadata }));
    if (offsets.length === 0 || !this.#mirror.isRunning) return;
    for (const result of await admin.commit(offsets)) {
      // The group is in use here, or the topic's promotion has begun.
      if (HAS_MEMBERS.includes(result.errorCode) || result.errorCode === ErrorCode.POLICY_VIOLATION) continue;
      // A client of this cluster has just committed a later offset.
      if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) continue;
      mustSucceed("cannot commit them in this cluster", result);
    }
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
