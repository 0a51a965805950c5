/** The batch that ends a transaction in a partition (KIP-98). */

import type { Long } from "../core/bytes/long.ts";
import { BatchBuilder } from "./batch_builder.ts";
import { controlKey, endTxnMarkerValue } from "./control_record.ts";

/** The content of a transaction marker. */
export interface TxnMarker {
  readonly producerId: Long;
  readonly producerEpoch: number;
  /** The epoch of the coordinator that decided the outcome. A coordinator with an older epoch is fenced. */
  readonly coordinatorEpoch: number;
  readonly committed: boolean;
  /** Unix milliseconds. */
  readonly timestamp: number;
}

/** A control batch with one marker. */
export function txnMarkerBatch(marker: TxnMarker): Uint8Array<ArrayBuffer> {
  const { producerId, producerEpoch, coordinatorEpoch, committed, timestamp } = marker;
  const builder = new BatchBuilder({ producerId, producerEpoch, isTransactional: true, isControl: true });
  builder.append({
    timestamp,
    key: controlKey(committed ? "Commit" : "Abort"),
    value: endTxnMarkerValue(coordinatorEpoch),
  });
  return builder.build();
}
