/**
 * Builds warnings for a command that waits for reassignments: a partition has no leader, or no reassignment has made
 * progress for a while. The command keeps waiting.
 */

import type { Reassignment } from "../../../tools/admin/cluster/status.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";

/** How long all moves may stand still without a warning, in milliseconds. */
const STALL_MS = 15_000;
const ADVICE = 'run "sluice doctor"';

export class Stalls {
  readonly #cluster: Pick<Cluster, "refresh" | "known">;
  /** The partitions that have had a warning. */
  readonly #warned = new Set<string>();
  #progress = "";
  #sinceMs = 0;

  constructor(cluster: Pick<Cluster, "refresh" | "known">) {
    this.#cluster = cluster;
  }

  /** Called after each poll with the unfinished reassignments. Returns new warnings, at most one for each partition. */
  async warningsOf(open: readonly Reassignment[], nowMs: number): Promise<string[]> {
    const unwarned = open.filter((one) => !this.#warned.has(keyOf(one)));
    const unsized = unwarned.filter(({ leaderBytes }) => leaderBytes === null);
    if (unsized.length > 0) await this.#cluster.refresh([...new Set(unsized.map(({ topic }) => topic))]);
    const leaderless = unsized.filter(({ topic, partition }) =>
      (this.#cluster.known(topic)?.partitions[partition]?.leaderId ?? 0) < 0
    );
    const progress = open.map(({ movedBytes }) => movedBytes).join();
    if (progress !== this.#progress) {
      this.#progress = progress;
      this.#sinceMs = nowMs;
    }
    const stalled = nowMs - this.#sinceMs < STALL_MS
      ? []
      : unwarned.filter(({ leaderBytes }) => leaderBytes !== null);
    for (const one of [...leaderless, ...stalled]) this.#warned.add(keyOf(one));
    const others = stalled.length > 1 ? ` and ${stalled.length - 1} more` : "";
    return [
      ...leaderless.map((one) => `${keyOf(one)} cannot move while it has no leader; ${ADVICE}`),
      ...stalled.slice(0, 1).map((one) =>
        `no records have been copied for ${STALL_MS / 1000} s of ${
          keyOf(one)
        }${others}; unless a throttle explains that, ${ADVICE}`
      ),
    ];
  }
}
