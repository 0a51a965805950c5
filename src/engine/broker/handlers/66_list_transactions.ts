/**
 * ListTransactions (66): lists the transactional ids that this broker coordinates (KIP-664). v1+: can filter by how
 * long a transaction has been open (KIP-994). v2+: can filter ids by a regular expression (KIP-1152). The expression
 * runs on RE2, so matching takes linear time.
 */

import type { TransactionSummary } from "../../coordinator/transaction/transaction_shard.ts";
import { matcherOf } from "../../../common/core/text/patterns.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  listTransactions,
  type ListTransactionsRequest,
} from "../../../common/protocol/messages/66_list_transactions.ts";
import { transactionStateNames } from "../../../common/protocol/records/transaction_states.ts";
import { TransactionPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { transactionalId: TransactionPermission.DESCRIBE };

export const listTransactionsApi = brokerApi(listTransactions, {
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const nothing = { unknownStateFilters: [], transactionStates: [] };
    const pattern = request.transactionalIdPattern ?? "";
    const matches = pattern === "" ? () => true : await matcherOf(pattern);
    if (typeof matches !== "function") return { ...nothing, errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION };
    const shards = [...broker.transactions.shards];
    if (broker.transactions.shards.isIncomplete || shards.some((shard) => !shard.isLoaded)) {
      return { ...nothing, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS };
    }
    const isWanted = filterOf(request, broker.platform.clock.wallMs());
    const transactionStates = shards
      .flatMap((runner) => runner.summaries())
      .filter((one) => isWanted(one) && matches(one.transactionalId))
      .filter((one) => broker.access.has(context, PERMISSIONS.transactionalId, one.transactionalId))
      .map(({ transactionalId, state }) => ({
        transactionalId,
        producerId: state.producerId,
        transactionState: state.status,
      }));
    const unknownStateFilters = request.stateFilters.filter((name) => !transactionStateNames.includes(name));
    return { errorCode: ErrorCode.NONE, unknownStateFilters, transactionStates };
  },
});

function filterOf(
  { stateFilters, producerIdFilters, durationFilter }: ListTransactionsRequest,
  nowMs: number,
): (transaction: TransactionSummary) => boolean {
  const wantedStates = new Set(stateFilters);
  const wantedIds = new Set(producerIdFilters);
  return ({ state }) =>
    (wantedStates.size === 0 || wantedStates.has(state.status)) &&
    (wantedIds.size === 0 || wantedIds.has(state.producerId)) &&
    (durationFilter < 0 || nowMs - state.startMs > durationFilter);
}
