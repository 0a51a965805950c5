/**
 * The periodic work of the transaction coordinator: aborts transactions that exceed their timeout, and removes unused
 * and stale transactional ids. An id is stale if an unclean election of its `__transaction_state` partition may have
 * lost its latest records. Each function is called at every tick, and checks its own interval.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { abort } from "./end_transaction.ts";
import { settledState, type TransactionShardState } from "./shard_state.ts";

/** The maximum number of expired transactional ids removed in one step. The rest are removed after a short pause. */
const MAX_REMOVED = 1_000;
const PAUSE_MS = 50;
const FORGET_INTERVAL_MS = 200;

/** Aborts the transactions that have exceeded the timeout requested by their clients. */
export function abortOverdue(state: TransactionShardState): void {
  const { monotonicMs, wallMs } = state.now;
  if (monotonicMs < state.nextAbortMs) return;
  state.nextAbortMs = monotonicMs + state.config.abortIntervalMs;
  for (const transaction of state.ongoing) {
    const current = settledState(transaction);
    if (current === null || current.startMs + current.timeoutMs >= wallMs) continue;
    const report = state.reporting(transaction, {
      kind: "aborted",
      reason: `it timed out after ${
        Math.round(wallMs - current.startMs)
      } ms, with transaction.timeout.ms=${current.timeoutMs}`,
    });
    // The abort can fail if it needs a new producer id and none is available. The next periodic check then tries again.
    if (abort(state, transaction, current, report) !== ErrorCode.NONE) return;
  }
}

/** Aborts an open transaction before its timeout. The caller repeats this until the transaction has ended. */
export function abortNow(
  state: TransactionShardState,
  { transactionalId, reason }: { readonly transactionalId: string; readonly reason: string },
): void {
  const transaction = state.transactions.get(transactionalId);
  const current = transaction && settledState(transaction);
  if (current?.status !== "Ongoing") return;
  abort(state, transaction!, current, state.reporting(transaction!, { kind: "aborted", reason }));
}

/**
 * Aborts the transactions of stale ids, and then removes the ids. Their producers may have used later epochs and added
 * more partitions, so only a new producer id is safe.
 */
export function forgetStale(state: TransactionShardState): void {
  const { monotonicMs } = state.now;
  if (monotonicMs < state.nextForgetMs) return;
  state.nextForgetMs = monotonicMs + FORGET_INTERVAL_MS;
  let left = MAX_REMOVED;
  for (const transaction of state.stale) {
    const current = settledState(transaction);
    if (current === null) continue;
    if (left-- === 0) return;
    // The next sweep repeats a change that fails.
    if (current.status === "Ongoing") abort(state, transaction, current);
    else state.change(transaction, null, () => {});
  }
}

/** Removes an id, unless it is in use. */
export function expireNow(
  state: TransactionShardState,
  { transactionalId, reason }: { readonly transactionalId: string; readonly reason: string },
): void {
  const transaction = state.transactions.get(transactionalId);
  const current = transaction && settledState(transaction);
  if (!current || current.status === "Ongoing") return;
  state.change(transaction, null, state.reporting(transaction, { kind: "expired", reason }));
}

/** Removes ids that have been idle for `transactional.id.expiration.ms`. */
export function removeExpired(state: TransactionShardState): void {
  const { monotonicMs, wallMs } = state.now;
  if (monotonicMs < state.nextRemovalMs) return;
  const expiredMs = wallMs - state.config.idExpirationMs;
  let left = MAX_REMOVED;
  for (const transaction of state.transactions.values()) {
    const current = settledState(transaction);
    if (current === null || current.status === "Ongoing" || current.updatedMs > expiredMs) continue;
    if (left-- === 0) break;
    const reason = `it was unused for transactional.id.expiration.ms=${state.config.idExpirationMs}`;
    expireNow(state, { transactionalId: transaction.id, reason });
  }
  state.nextRemovalMs = monotonicMs + (left < 0 ? PAUSE_MS : state.config.removeIntervalMs);
}
