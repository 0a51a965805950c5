/** The operation that empties a test cluster between two tests. */

import type { Cluster } from "../../../client/cluster.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import {
  resetBroker,
  type ResetContents,
  type ResetScope,
} from "../../../common/protocol/own/test_controls.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { changeOperation } from "../operation.ts";
import { planOf } from "../plan.ts";
import { boolean, optional } from "../schema.ts";
import { askEachBroker, TEST_CONTROLS } from "./each_broker.ts";

const KINDS: Readonly<Record<Exclude<keyof ResetContents, "partitions">, Pick<Change, "kind" | "risk">>> = {
  faults: { kind: "fault" },
  topics: { kind: "topic", risk: "data" },
  groups: { kind: "group", risk: "data" },
  subjects: { kind: "subject", risk: "data" },
  transactions: { kind: "transaction" },
};

/** A partition is missed if its leadership moves to a broker that has had its turn. */
const MAX_ROUNDS = 5;

export const resetCluster = changeOperation({
  name: "resetCluster",
  route: "POST /cluster/reset",
  tag: TEST_CONTROLS,
  summary: "Deletes all topics, groups, schemas, transactions and fault rules of a test cluster",
  description:
    "Members are removed from their groups, and open transactions are aborted. Users, ACLs, quotas and the configs of brokers and groups stay.",
  needs: [ClusterPermission.ALTER],
  input: {
    keepTopics: optional(boolean({
      description:
        "Remove only the records, open transactions and fault rules, so that running clients can continue.",
    })),
  },
  async plan(cluster, { keepTopics = false }) {
    // No broker is reset unless all would accept it.
    const contents = await ask(cluster, keepTopics ? "records" : "all", { validateOnly: true });
    const changes = Object.entries(KINDS).flatMap(([field, kind]) =>
      [...new Set(contents.flatMap((one) => one[field as keyof ResetContents]))].sort()
        .map((name): Change => ({
          action: "delete",
          name,
          details: [],
          ...kind,
          ...keepTopics && field === "topics" && { kind: "records" },
        }))
    );
    // The step runs without changes too, because the settings of the schema registry are not listed.
    const run = async () => {
      await ask(cluster, keepTopics ? "transactions" : "all");
      await emptyPartitions(cluster, new Set(contents.flatMap(({ partitions }) => partitions)));
      if (keepTopics) await ask(cluster, "faults");
      return changes.map((change) => ({ change, error: null }));
    };
    return planOf({ changes, run });
  },
});

async function ask(
  cluster: Cluster,
  scope: ResetScope,
  { validateOnly = false } = {},
): Promise<ResetContents[]> {
  const action = "reset the cluster";
  return await askEachBroker(cluster, resetBroker, { request: { scope, validateOnly }, action });
}

async function emptyPartitions(cluster: Cluster, remaining: Set<string>): Promise<void> {
  for (let round = 0; remaining.size > 0; round++) {
    if (round === MAX_ROUNDS) {
      throw new OperationError(
        "conflict",
        `the reset is incomplete: no running broker leads ${firstOf([...remaining], 5)}`,
      );
    }
    for (const { partitions } of await ask(cluster, "records")) {
      for (const name of partitions) remaining.delete(name);
    }
  }
}
