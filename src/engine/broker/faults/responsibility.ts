/**
 * Decides whether a broker would work on a request at all. A request that is denied, or sent to the wrong broker, gets
 * its real error. A rule must not replace that error, or count a hit for a fault that has not happened.
 */

import type { Subject } from "../../../common/protocol/message_subjects.ts";
import { produce } from "../../../common/protocol/messages/00_produce.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { offsetFetch } from "../../../common/protocol/messages/09_offset_fetch.ts";
import { findCoordinator } from "../../../common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import { addOffsetsToTxn } from "../../../common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../common/protocol/messages/26_end_txn.ts";
import { shareFetch } from "../../../common/protocol/messages/78_share_fetch.ts";
import { shareAcknowledge } from "../../../common/protocol/messages/79_share_acknowledge.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import {
  GroupPermission,
  type Permission,
  TopicPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import type { Access } from "../../server/access/access.ts";
import type { GroupCoordinator } from "../groups/group_coordinator.ts";
import type { TransactionCoordinator } from "../transactions/transaction_coordinator.ts";
import type { FaultedRequest, MatchingParts } from "./matching.ts";

export interface ResponsibilityParts extends MatchingParts {
  readonly access: Access;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
}

/** The APIs that need only DESCRIBE on their resources, and those that need WRITE instead of READ on their topics. */
const LOOKUPS: ReadonlySet<Api> = new Set<Api>([listOffsets, metadata, offsetFetch, findCoordinator]);
const WRITES: ReadonlySet<Api> = new Set<Api>([produce, addPartitionsToTxn]);

const FOR_PARTITION: ReadonlySet<Api> = new Set<Api>([
  produce,
  fetch,
  listOffsets,
  shareFetch,
  shareAcknowledge,
]);
const FOR_TRANSACTION: ReadonlySet<Api> = new Set<Api>([
  initProducerId,
  addPartitionsToTxn,
  addOffsetsToTxn,
  endTxn,
]);

export function isResponsible(
  broker: ResponsibilityParts,
  faulted: FaultedRequest,
  subject: Subject,
): boolean {
  return isAuthorized(broker, faulted, subject) && !isForOtherBroker(broker, faulted.api, subject);
}

function isAuthorized(
  { access }: ResponsibilityParts,
  { api, context }: FaultedRequest,
  { topic, group, transactionalId }: Subject,
): boolean {
  const may = (name: string | undefined, usual: Permission, describe: Permission) =>
    name === undefined || access.has(context, LOOKUPS.has(api) ? describe : usual, name);
  return may(
    topic,
    WRITES.has(api) ? TopicPermission.WRITE : TopicPermission.READ,
    TopicPermission.DESCRIBE,
  ) &&
    may(group, GroupPermission.READ, GroupPermission.DESCRIBE) &&
    may(transactionalId, TransactionPermission.WRITE, TransactionPermission.DESCRIBE);
}

function isForOtherBroker(broker: ResponsibilityParts, api: Api, subject: Subject): boolean {
  const { topic = "", partition = -1, group, transactionalId } = subject;
  const isOther = (leader: number | null) => leader !== null && leader !== broker.nodeId;
  if (FOR_PARTITION.has(api)) {
    const state = broker.metadata.topic(topic)?.partitions[partition];
    // Consumers may also fetch from a follower (KIP-392).
    if (api === fetch) return state?.replicas.includes(broker.nodeId) === false;
    return isOther(state?.leader ?? null);
  }
  if (FOR_TRANSACTION.has(api)) {
    return transactionalId !== undefined && isOther(broker.transactions.shards.leaderFor(transactionalId));
  }
  return api !== findCoordinator && group !== undefined && isOther(broker.groups.shards.leaderFor(group));
}
