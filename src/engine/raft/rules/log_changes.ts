/** Changes to the log: raft requests them from its driver, and the driver reports the result. */

import { assert } from "../../../common/core/assert.ts";
import { offset } from "../../../common/core/ids.ts";
import { NOT_LEADER_OR_FOLLOWER } from "../error_codes.ts";
import type { EventOf } from "../events.ts";
import { followHighWatermark } from "./follower.ts";
import { reindexProgress } from "../state/progress.ts";
import type { Replica } from "../state/replica.ts";
import { becomeResigned } from "./transitions.ts";

/**
 * Asks the log to append the proposed records. Rejects them unless this replica is the leader in the epoch that the
 * proposal names.
 */
export function propose(replica: Replica, event: EventOf<"propose">): void {
  assert(event.recordCount > 0, "a proposal has records");
  if (replica.state.role !== "leader" || event.leaderEpoch !== replica.epoch) {
    return replica.refuseProposal(event.token, NOT_LEADER_OR_FOLLOWER);
  }
  const baseOffset = replica.log.logEndOffset;
  replica.pending = {
    kind: "append",
    source: "proposal",
    endOffset: offset(baseOffset + event.recordCount),
    epochStarts: [{ epoch: replica.epoch, startOffset: baseOffset }],
    voterSets: [],
    kraftVersions: [],
    highWatermark: offset(-1),
  };
  replica.emit({ type: "appendProposal", token: event.token, baseOffset, leaderEpoch: replica.epoch });
}

/**
 * Handles the result of the last append or snapshot installation. The driver, which does the disk I/O, reports that
 * result.
 */
export function handleLogReport(
  replica: Replica,
  event: EventOf<"appended" | "appendFailed" | "snapshotInstalled" | "snapshotRefused">,
): void {
  const pending = replica.pending;
  replica.pending = null;
  if (event.type === "appended") {
    assert(
      pending?.kind === "append" && event.endOffset === pending.endOffset,
      "the append is the one asked for",
    );
    replica.log.appended(pending.epochStarts, pending.endOffset);
    replica.voters.append(pending.voterSets, pending.kraftVersions);
    if (pending.voterSets.length > 0) {
      if (replica.state.role === "leader") reindexProgress(replica, replica.state);
      replica.emit({ type: "votersChanged", voters: replica.voters.voters });
    }
    if (pending.highWatermark >= 0) followHighWatermark(replica, pending.highWatermark);
  } else if (event.type === "appendFailed") {
    assert(pending?.kind === "append", "no append was asked for");
    // A leader resigns if its control records cannot be appended, because it cannot commit without them. A follower
    // just fetches again.
    if (pending.source === "control" && replica.state.role === "leader") becomeResigned(replica);
    if (pending.source === "fetched") replica.peers.backOff(replica.leaderId, replica.nowMs);
  } else {
    assert(pending?.kind === "install", "no snapshot was to be installed");
    if (event.type === "snapshotRefused") return replica.peers.backOff(replica.leaderId, replica.nowMs);
    const { snapshotId } = pending;
    replica.log.installSnapshot(snapshotId);
    replica.voters.installSnapshot(event.voters, event.kraftVersion);
    replica.emit({ type: "votersChanged", voters: replica.voters.voters });
    replica.advanceHighWatermark(snapshotId.offset);
  }
}
