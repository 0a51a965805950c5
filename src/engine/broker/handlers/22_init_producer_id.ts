/**
 * InitProducerId (22): returns a producer id and epoch (KIP-98).
 * - An idempotent producer gets a new producer id.
 * - A transactional producer gets the producer id and epoch of its transactional id. This fences the previous producer.
 * - Since v3, a client that recovers from an error sends its previous id and epoch (KIP-360).
 *
 * Version 6 (two-phase commit, KIP-939) is not supported; Kafka itself marks it as unstable.
 */

import { truncated } from "../../../common/core/event_log.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { initProducerId } from "../../../common/protocol/messages/22_init_producer_id.ts";
import {
  ClusterPermission,
  REST_TRANSACTION_PREFIX,
  TopicPermission,
  TransactionPermission,
} from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { fencedErrorCode } from "../transactions/errors.ts";
import { brokerApi } from "./declaration.ts";

/** The first version whose clients know PRODUCER_FENCED (KIP-588). */
const FIRST_FENCED_VERSION = 4;

const PERMISSIONS = { transactionalId: TransactionPermission.WRITE };

export const initProducerIdApi = brokerApi(initProducerId, {
  versions: { min: 0, max: 5 },
  audit: {
    // A new producer aborts the open transaction of its transactional id, and fences the previous producer.
    isChange: ({ transactionalId, producerId = -1 }) =>
      !!transactionalId && producerId === -1 && !transactionalId.startsWith(REST_TRANSACTION_PREFIX),
    resources: ({ transactionalId }, response) => succeeded([response], () => transactionalId),
  },
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const refuse = (errorCode: number) => ({ errorCode, producerId: -1, producerEpoch: -1 });
    const { transactionalId, transactionTimeoutMs: timeoutMs, producerId, producerEpoch } = request;
    const problem = authorizationError(broker, transactionalId, context);
    if (problem !== null) return refuse(problem);
    if ((producerId === -1) !== (producerEpoch === -1)) return refuse(ErrorCode.INVALID_REQUEST);
    if (transactionalId === null) {
      const given = await broker.producerIds.next();
      if ("errorCode" in given) return refuse(given.errorCode);
      return { errorCode: ErrorCode.NONE, producerId: given.producerId, producerEpoch: 0 };
    }
    const expected = producerId === -1 ? null : { producerId: Number(producerId), producerEpoch };
    const response = await broker.transactions.ask({
      type: "initProducerId",
      transactionalId,
      timeoutMs,
      expected,
      client: `${truncated(context.clientId || "a client")} (${formatAddress(context.connection.remote)})`,
    });
    return {
      ...response,
      errorCode: fencedErrorCode(response.errorCode, context.apiVersion >= FIRST_FENCED_VERSION),
    };
  },
});

/**
 * Returns an authorization error code, or null if the client may get a producer id. For an idempotent producer, WRITE
 * on any topic is enough (KIP-679).
 */
function authorizationError(
  { access }: BrokerContext,
  transactionalId: string | null,
  context: RequestContext,
): number | null {
  if (transactionalId !== null) {
    const mayTransact = access.allows(context, PERMISSIONS.transactionalId, transactionalId);
    return mayTransact ? null : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  }
  const mayWrite = access.has(context, ClusterPermission.IDEMPOTENT_WRITE) ||
    access.hasAny(context, TopicPermission.WRITE);
  return mayWrite ? null : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
}
