/**
 * Checks with a transaction's coordinator whether a partition may be written to. The check is synchronized with the
 * appends to that partition.
 */

import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";

/** The maximum number of coordinator requests for one batch. */
const MAX_ATTEMPTS = 5;

/**
 * Asks the transaction coordinator, through `ask`, to verify a write. Resolves with the verification guard for the
 * append, or with the coordinator's error code.
 *
 * If a transaction marker is written while the request is in flight, the response may refer to the previous
 * transaction, so the request is repeated. `start` detects this case: it returns the partition's current guard, which
 * changes after each marker. `start` returns null once the transaction is open in the partition.
 */
export async function admission(
  first: VerificationGuard,
  start: () => VerificationGuard | null,
  ask: () => Promise<number>,
): Promise<VerificationGuard | number> {
  let guard = first;
  for (let attempt = 1;; attempt++) {
    const errorCode = await ask();
    if (errorCode !== ErrorCode.NONE) return errorCode;
    const now = start();
    if (now === null || now === guard || attempt === MAX_ATTEMPTS) return guard;
    guard = now;
  }
}
