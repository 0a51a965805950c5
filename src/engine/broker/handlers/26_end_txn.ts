/**
 * EndTxn (26): commits or aborts a transaction (KIP-98). The response is sent when the decision is final. The markers
 * are written to the partitions afterwards.
 *
 * From v5, the response contains a new producer epoch for the next transaction (KIP-890).
 */

import { EPOCH_PER_TRANSACTION } from "../../coordinator/transaction/transitions.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { endTxn } from "../../../common/protocol/messages/26_end_txn.ts";
import { TransactionPermission } from "../../../common/security/acl/permissions.ts";
import { fencedErrorCode } from "../transactions/errors.ts";
import { brokerApi } from "./declaration.ts";

/** The first version whose clients know PRODUCER_FENCED (KIP-588). */
const FIRST_FENCED_VERSION = 2;
const FIRST_EPOCH_VERSION = 5;

const PERMISSIONS = { transactionalId: TransactionPermission.WRITE };

export const endTxnApi = brokerApi(endTxn, {
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const { apiVersion } = context;
    const { transactionalId, producerId, producerEpoch, committed } = request;
    if (!broker.access.allows(context, PERMISSIONS.transactionalId, transactionalId)) {
      return { errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED };
    }
    const response = await broker.transactions.ask({
      type: "endTransaction",
      transactionalId,
      producerId: Number(producerId),
      producerEpoch,
      isCommit: committed,
      transactionVersion: apiVersion >= FIRST_EPOCH_VERSION ? EPOCH_PER_TRANSACTION : 0,
    });
    return {
      ...response,
      errorCode: fencedErrorCode(response.errorCode, apiVersion >= FIRST_FENCED_VERSION),
    };
  },
});
