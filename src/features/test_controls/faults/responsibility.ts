/**
 * Decides whether a broker would work on a request at all. A request that is denied, or sent to the wrong broker, gets
 * its real error. A rule must not replace that error, or count a hit for a fault that has not happened.
 */

import { present } from "../../../common/core/assert.ts";
import type { Subject } from "../../../common/protocol/message_subjects.ts";
import type { Access } from "../../../engine/server/access/access.ts";
import type { ApiCatalog } from "../../../engine/server/declaration.ts";
import type { GroupCoordinator } from "../../../engine/broker/groups/group_coordinator.ts";
import type { TransactionCoordinator } from "../../../engine/broker/transactions/transaction_coordinator.ts";
import type { FaultedRequest, MatchingParts } from "./matching.ts";

export interface ResponsibilityParts extends MatchingParts {
  readonly access: Access;
  readonly apis: ApiCatalog;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
}

export function isResponsible(
  broker: ResponsibilityParts,
  faulted: FaultedRequest,
  subject: Subject,
): boolean {
  return isAuthorized(broker, faulted, subject) && !isForOtherBroker(broker, faulted.faults, subject);
}

function isAuthorized(
  { access, apis }: ResponsibilityParts,
  { api, context }: FaultedRequest,
  subject: Subject,
): boolean {
  const permissions = present(apis.get(api).permissions, "the permissions of an API with fault rules");
  return (["topic", "group", "transactionalId"] as const).every((type) =>
    subject[type] === undefined || permissions[type] === undefined ||
    access.has(context, permissions[type], subject[type])
  );
}

function isForOtherBroker(
  broker: ResponsibilityParts,
  { servedBy }: FaultedRequest["faults"],
  subject: Subject,
): boolean {
  const { topic = "", partition = -1, group, transactionalId } = subject;
  const isOther = (leader: number | null) => leader !== null && leader !== broker.nodeId;
  const state = broker.metadata.topic(topic)?.partitions[partition];
  switch (servedBy) {
    case "leader":
      return isOther(state?.leader ?? null);
    case "replica":
      return state?.replicas.includes(broker.nodeId) === false;
    case "transaction coordinator":
      return transactionalId !== undefined && isOther(broker.transactions.shards.leaderFor(transactionalId));
    case "group coordinator":
      return group !== undefined && isOther(broker.groups.shards.leaderFor(group));
    case "any broker":
      return false;
  }
}
