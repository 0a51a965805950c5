/**
 * Validates the acknowledgements of a request for one partition (KIP-932, KIP-1222). The errors have Kafka's messages.
 *
 * Nothing is changed here; `SharePartition` applies valid acknowledgements. A `Window` holds the partition's unfinished
 * records as runs, which are offset ranges in one state.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type Refusal, refuse } from "../refusal.ts";
import { RecordState } from "./types.ts";
import { NO_CHANGE, type Window } from "./window.ts";

/**
 * The acknowledgement types, with Kafka's numbers. A gap is an acquired offset without a record, such as a transaction
 * marker.
 */
export const AcknowledgeType = { GAP: 0, ACCEPT: 1, RELEASE: 2, REJECT: 3, RENEW: 4 } as const;

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Either one type for all offsets, or one type per offset. */
  readonly acknowledgeTypes: readonly number[];
  /** The worker's reason for a release or a rejection; only Sluice's clients send it. */
  readonly reason?: string | null;
  /** For a release, the pause that the worker has chosen instead of the group's back-off; -1 for none. */
  readonly retryAfterMs?: number;
  /** For a release, true if the worker has not processed the records, so that the delivery does not count. */
  readonly isUnused?: boolean;
}

/**
 * Returns whether the batches are in ascending order and use only known acknowledge types, either one per batch or one
 * per offset. RENEW is allowed only with `isRenewAck`. A batch may begin at the last offset of the previous one.
 */
export function isWellFormed(batches: readonly AcknowledgementBatch[], isRenewAck: boolean): boolean {
  const maxType = isRenewAck ? AcknowledgeType.RENEW : AcknowledgeType.REJECT;
  return batches.every(({ firstOffset, lastOffset, acknowledgeTypes: types }, index) =>
    firstOffset <= lastOffset && firstOffset >= (batches[index - 1]?.lastOffset ?? -1) &&
    (types.length === 1 || types.length === lastOffset - firstOffset + 1) &&
    types.every((type) => type >= 0 && type <= maxType)
  );
}

export interface Acknowledged {
  readonly first: number;
  readonly last: number;
  readonly type: number;
  readonly batch: AcknowledgementBatch;
}

/** Splits a batch into ranges with a single acknowledge type, starting at `startOffset`. */
export function* rangesOf(batch: AcknowledgementBatch, startOffset: number): Generator<Acknowledged> {
  const { firstOffset, lastOffset, acknowledgeTypes: types } = batch;
  for (let from = 0, to = 1; from < types.length; from = to++) {
    while (types[to] === types[from]) to++;
    const last = to === types.length ? lastOffset : firstOffset + to - 1;
    const first = Math.max(startOffset, firstOffset + from);
    if (first <= last) yield { first, last, type: types[from]!, batch };
  }
}

/** Returns an error if the batch has offsets that were never acquired, otherwise null. */
export function checkKnown({ startOffset, endOffset }: Window, batch: AcknowledgementBatch): Refusal | null {
  if (batch.lastOffset < endOffset) return null;
  if (startOffset === endOffset) {
    return invalidState("Batch record not found. The request batch offsets are not found in the cache.");
  }
  const end = batch.firstOffset >= endOffset ? "first" : "last";
  return refuse(
    ErrorCode.INVALID_REQUEST,
    `Batch record not found. The ${end} offset in request is past acquired records.`,
  );
}

export const CHANGE_IN_FLIGHT: Refusal = invalidState(
  "The record state is invalid. The acknowledgement of delivery could not be completed.",
);

/**
 * Checks that `member` holds the lock of every record in the range, and that no record has a pending change. Returns an
 * error if the check fails.
 */
export function checkHeld(window: Window, member: string, { first, last }: Acknowledged): Refusal | null {
  for (let index = window.indexAt(first), offset = first; offset <= last; index++) {
    const run = window.runs[index];
    if (run === undefined || run.first > offset || run.state !== RecordState.ACQUIRED) {
      return invalidState("The batch cannot be acknowledged. The batch is not in the acquired state.");
    }
    if (run.member !== member) return invalidState("Member is not the owner of batch record");
    if (run.next !== NO_CHANGE) return CHANGE_IN_FLIGHT;
    offset = run.last + 1;
  }
  return null;
}

export function invalidState(message: string): Refusal {
  return refuse(ErrorCode.INVALID_RECORD_STATE, message);
}
