/**
 * Decides when a mirror commits a group's unchanged offsets again. Otherwise the copy of a quiet group would expire
 * while its consumers still run at the source, and be missing in a failover.
 */

import type { GroupListing } from "../../client/group/group_admin.ts";
import { SHARE_PROTOCOL } from "../../client/group/start_offsets.ts";
import type { MirrorContext } from "../context.ts";

/** When the source fails, at least nine tenths of the retention period are left for a promotion. */
const RENEWALS_PER_RETENTION = 10;

export class OffsetRenewals {
  readonly #mirror: MirrorContext;
  /** By group id. Retention follows the wall clock, so these times do too. */
  readonly #renewedMs = new Map<string, number>();

  constructor(mirror: MirrorContext) {
    this.#mirror = mirror;
  }

  /** Returns the ids of the groups that need a renewal, and forgets those that the source no longer lists. */
  dueAmong(groups: readonly GroupListing[]): Set<string> {
    const { config, platform } = this.#mirror.broker;
    const intervalMs = config.get("offsets.retention.minutes") * 60_000 / RENEWALS_PER_RETENTION;
    const nowMs = platform.clock.wallMs();
    // Share groups never expire.
    const due = new Set(
      groups.filter((one) => one.protocolType !== SHARE_PROTOCOL).map((one) => one.groupId),
    );
    for (const [groupId, renewedMs] of this.#renewedMs) {
      if (!due.has(groupId)) this.#renewedMs.delete(groupId);
      else if (Math.abs(nowMs - renewedMs) < intervalMs) due.delete(groupId);
    }
    return due;
  }

  onRenewed(groupId: string): void {
    this.#renewedMs.set(groupId, this.#mirror.broker.platform.clock.wallMs());
  }
}
