/** DescribeTransactions (65): returns the state of transactional ids that this broker coordinates (KIP-664). */

import { eachOnce } from "../../../common/core/collections/lists.ts";
import { mapSteps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  describeTransactions,
  type DescribeTransactionsResponse,
} from "../../../common/protocol/messages/65_describe_transactions.ts";
import { TopicPermission, TransactionPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

type TransactionResponse = DescribeTransactionsResponse["transactionStates"][number];

const PERMISSIONS = { transactionalId: TransactionPermission.DESCRIBE, topic: TopicPermission.DESCRIBE };

export const describeTransactionsApi = brokerApi(describeTransactions, {
  refusal: ({ transactionalIds }, error) => ({
    transactionStates: transactionalIds.map((transactionalId) => ({ transactionalId, ...error })),
  }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* ({ transactionalIds }, context) {
      return {
        transactionStates: yield* mapSteps(eachOnce(transactionalIds), (id) => describe(broker, id, context)),
      };
    },
});

function describe(
  broker: BrokerContext,
  transactionalId: string,
  context: RequestContext,
): TransactionResponse {
  const { access, transactions } = broker;
  const found = access.allows(context, PERMISSIONS.transactionalId, transactionalId)
    ? transactions.find(transactionalId)
    : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  if (typeof found === "number") {
    return {
      errorCode: found,
      transactionalId,
      transactionState: "",
      transactionTimeoutMs: 0,
      transactionStartTimeMs: 0,
      producerId: 0,
      producerEpoch: 0,
      topics: [],
    };
  }
  const { state, partitions } = found;
  return {
    errorCode: ErrorCode.NONE,
    transactionalId,
    transactionState: state.status,
    transactionTimeoutMs: state.timeoutMs,
    transactionStartTimeMs: state.startMs,
    producerId: state.producerId,
    producerEpoch: state.producerEpoch,
    topics: [...partitions].filter(({ topic }) => access.has(context, PERMISSIONS.topic, topic)),
  };
}
