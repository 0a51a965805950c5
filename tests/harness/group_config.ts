/** A configuration of the group coordinator for tests. */

import type { GroupConfig } from "../../src/engine/coordinator/group/types.ts";

/** Kafka's defaults, except that a single node has no reason to delay a first rebalance. */
export const defaultGroupConfig: GroupConfig = {
  minSessionTimeoutMs: 6_000,
  maxSessionTimeoutMs: 1_800_000,
  initialRebalanceDelayMs: 0,
  maxSize: 2_147_483_647,
  maxRecordBytes: 1_048_588,
  newMemberJoinTimeoutMs: 300_000,
  offsetMetadataMaxBytes: 4_096,
  offsetsCommitTimeoutMs: 5_000,
  offsetsRetentionMs: 7 * 24 * 60 * 60_000,
  offsetsRetentionCheckIntervalMs: 600_000,
  offsetsHeldUntilMs: () => -1,
  isProtected: () => false,
  commitOriginOf: () => null,
  consumer: {
    assignors: ["uniform", "range"],
    maxSize: 2_147_483_647,
    migrates: { up: true, down: true },
    patternRefreshMs: 600_000,
    sessionTimeoutMs: () => 45_000,
    heartbeatIntervalMs: () => 5_000,
    assignmentIntervalMs: () => 1_000,
  },
  streams: {
    maxSize: 2_147_483_647,
    settingsOf: () => ({
      initialRebalanceDelayMs: 3_000,
      numStandbyReplicas: 0,
      rackAwareAssignmentTags: [],
      taskOffsetIntervalMs: 60_000,
      acceptableRecoveryLag: 10_000,
    }),
    sessionTimeoutMs: () => 45_000,
    heartbeatIntervalMs: () => 5_000,
    assignmentIntervalMs: () => 1_000,
  },
  share: {
    maxSize: 200,
    stateTimeoutMs: 30_000,
    sessionTimeoutMs: () => 45_000,
    heartbeatIntervalMs: () => 5_000,
    assignmentIntervalMs: () => 1_000,
  },
};
