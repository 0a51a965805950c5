/**
 * The list of admin operations for the REST API and `sluice/client`: every export of the modules below that has `input`
 * and `run`. The operations on records and schemas are not among them.
 */

import * as acls from "./access/acls.ts";
import * as connections from "./access/connections.ts";
import * as explanations from "./access/explain.ts";
import * as quotas from "./access/quotas.ts";
import * as tokens from "./access/tokens.ts";
import * as users from "./access/users.ts";
import * as disks from "./cluster/disks.ts";
import * as drain from "./cluster/drain.ts";
import * as elect from "./cluster/elect.ts";
import * as features from "./cluster/features.ts";
import * as logLevels from "./cluster/log_levels.ts";
import * as quorum from "./cluster/quorum.ts";
import * as reassign from "./cluster/reassign.ts";
import * as rebalance from "./cluster/rebalance.ts";
import * as remove from "./cluster/remove.ts";
import * as status from "./cluster/status.ts";
import * as telemetry from "./cluster/telemetry.ts";
import * as throttles from "./cluster/throttles.ts";
import * as configs from "./configs/operations.ts";
import * as groupChanges from "./groups/change.ts";
import * as groups from "./groups/describe.ts";
import * as jobs from "./groups/jobs.ts";
import * as redrive from "./groups/redrive.ts";
import * as groupMembers from "./groups/remove_members.ts";
import * as groupTransfers from "./groups/transfer.ts";
import * as health from "./health/operations.ts";
import * as mirrorChanges from "./mirrors/change.ts";
import * as mirrorPromotions from "./mirrors/promote.ts";
import * as mirrors from "./mirrors/status.ts";
import * as mirrorVerification from "./mirrors/verify.ts";
import * as programs from "./applications.ts";
import * as cleaning from "./test_controls/clean_topic.ts";
import * as faults from "./test_controls/faults.ts";
import * as resets from "./test_controls/reset_cluster.ts";
import * as groupWaits from "./test_controls/wait_for_group.ts";
import * as topicChanges from "./topics/change.ts";
import * as topicDeletions from "./topics/delete.ts";
import * as deletedTopics from "./topics/deleted.ts";
import * as topics from "./topics/describe.ts";
import * as undeletes from "./topics/undelete.ts";
import * as transactions from "./transactions.ts";
import type { AnyOperation } from "./operation.ts";

const files: readonly object[] = [
  topics,
  topicChanges,
  topicDeletions,
  deletedTopics,
  undeletes,
  groups,
  groupChanges,
  groupMembers,
  groupTransfers,
  redrive,
  jobs,
  status,
  health,
  rebalance,
  reassign,
  throttles,
  disks,
  elect,
  drain,
  remove,
  quorum,
  features,
  logLevels,
  telemetry,
  configs,
  users,
  tokens,
  acls,
  explanations,
  quotas,
  connections,
  transactions,
  programs,
  mirrors,
  mirrorChanges,
  mirrorPromotions,
  mirrorVerification,
  faults,
  groupWaits,
  cleaning,
  resets,
];

export const operations: readonly AnyOperation[] = files.flatMap((file) => Object.values(file))
  .filter((value) => typeof value === "object" && "input" in value && "run" in value);
