/**
 * Asks a transaction's coordinator whether the producer may write to a partition. Asks again if a transaction marker is
 * appended to the partition in the meantime.
 */

import type { VerificationGuard } from "../../log/producers/producer_state.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";

/** The maximum number of coordinator requests for one batch. */
const MAX_ATTEMPTS = 5;

/**
 * Verifies a write with the transaction coordinator, by calling `ask`. Resolves with the coordinator's error code, or
 * on success with the verification guard. The guard is a token that the log requires for the append.
 *
 * The partition gets a new guard with each transaction marker. If that happens while `ask` runs, the response may refer
 * to the previous transaction, so `ask` is called again.
 *
 * `start` returns the partition's current guard, or null if the transaction is already open in the partition.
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
