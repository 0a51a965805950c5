/** The list of all admin operations, collected from the exports of the modules below. */

import * as acls from "./access/acls.ts";
import * as connections from "./access/connections.ts";
import * as explanations from "./access/explain.ts";
import * as quotas from "./access/quotas.ts";
import * as users from "./access/users.ts";
import * as drain from "./cluster/drain.ts";
import * as rebalance from "./cluster/rebalance.ts";
import * as status from "./cluster/status.ts";
import * as configs from "./configs.ts";
import * as programs from "./programs.ts";
import * as transactions from "./transactions.ts";
import * as groupChanges from "./groups/change.ts";
import * as groups from "./groups/describe.ts";
import * as redrive from "./groups/redrive.ts";
import type { AnyOperation } from "./operation.ts";
import * as topicChanges from "./topics/change.ts";
import * as topics from "./topics/describe.ts";

const files: readonly object[] = [
  topics,
  topicChanges,
  groups,
  groupChanges,
  redrive,
  status,
  rebalance,
  drain,
  configs,
  users,
  acls,
  explanations,
  quotas,
  connections,
  transactions,
  programs,
];

export const operations: readonly AnyOperation[] = files.flatMap((file) => Object.values(file))
  .filter((value) => typeof value === "object" && "route" in value && "run" in value);
