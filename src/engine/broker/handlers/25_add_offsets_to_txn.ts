/**
 * AddOffsetsToTxn (25): announces that a transaction will commit offsets of a group. When the transaction ends, the
 * group's partition of `__consumer_offsets` must then get a marker too (KIP-98).
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { addOffsetsToTxn } from "../../../common/protocol/messages/25_add_offsets_to_txn.ts";
import { GroupPermission, TransactionPermission } from "../../../common/security/acl/permissions.ts";
import { fencedErrorCode } from "../transactions/errors.ts";
import { brokerApi } from "./declaration.ts";

/** The first version whose clients know PRODUCER_FENCED (KIP-588). */
const FIRST_FENCED_VERSION = 2;
/** How long a request waits for `__consumer_offsets`. It waits longer than others, because kafkajs does not retry it. */
const CREATION_TIMEOUT_MS = 10_000;

const PERMISSIONS = { transactionalId: TransactionPermission.WRITE, group: GroupPermission.READ };

export const addOffsetsToTxnApi = brokerApi(addOffsetsToTxn, {
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const { transactionalId, producerId, producerEpoch, groupId } = request;
    if (!broker.access.allows(context, PERMISSIONS.transactionalId, transactionalId)) {
      return { errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED };
    }
    if (!broker.access.allows(context, PERMISSIONS.group, groupId)) {
      return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
    }
    const { shards } = broker.groups;
    // Locates the group's coordinator, which creates `__consumer_offsets` if needed. A transaction may commit offsets
    // before any consumer has used the group.
    await shards.locate(groupId);
    await broker.metadata.waitFor(({ topics }) => topics.byName.has(shards.topic), CREATION_TIMEOUT_MS);
    const partition = shards.partitionFor(groupId);
    if (partition === undefined) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE };
    const { errorCode } = await broker.transactions.ask({
      type: "addPartitions",
      transactionalId,
      producerId: Number(producerId),
      producerEpoch,
      partitions: [{ topic: shards.topic, partitions: [partition] }],
      transactionVersion: 0,
    });
    return { errorCode: fencedErrorCode(errorCode, context.apiVersion >= FIRST_FENCED_VERSION) };
  },
});
