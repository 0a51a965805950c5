/** Decodes the records of the topic `__transaction_state` (KIP-98). */

import { transactionLogKey, transactionLogValue } from "../../../common/protocol/records/transaction.ts";
import { transactionStateNames } from "../../../common/protocol/records/transaction_states.ts";
import { decodeCoordinatorRecord, type Decoded } from "./coordinator_record.ts";

/** Reads a record of `__transaction_state`. Throws DecodeError. */
export function decodeTransactionRecord(key: Uint8Array | null, value: Uint8Array | null): Decoded {
  const decoded = decodeCoordinatorRecord({ 0: [transactionLogKey, transactionLogValue] }, key, value);
  if (decoded.value === null) return decoded;
  const fields = decoded.value as { readonly transactionStatus: number };
  const transactionStatus = transactionStateNames[fields.transactionStatus] ?? fields.transactionStatus;
  return { ...decoded, value: { ...fields, transactionStatus } };
}
