/** Converts old-format messages (magic 0 and 1) to a batch of magic 2, the format that all readers use. */

import { DecodeError } from "../core/errors.ts";
import { BatchCursor, BatchView } from "./batch.ts";
import { BatchBuilder } from "./batch_builder.ts";
import { keyAndValue } from "./message.ts";

/** The largest offset delta within a batch. */
const MAX_OFFSET_DELTA = 0x7ffffffe;

/**
 * Converts the records of `message` to an uncompressed batch. `payload` is the message's decompressed payload. Throws
 * {@link DecodeError} if the records are malformed.
 */
export function batchOfMessage(message: BatchView, payload: Uint8Array): BatchView {
  const cursor = new BatchCursor(payload);
  let lastOffset = -1;
  while (cursor.next()) lastOffset = cursor.baseOffset;
  const isWhole = cursor.fault === null || cursor.fault === "truncated";
  if (!isWhole || lastOffset < 0) throw malformed(message, cursor.fault ?? "the wrapper is empty");
  // Inside a wrapper of magic 1, offsets are relative to the first message. The wrapper has the absolute offset of the
  // last message.
  const shift = message.isWrapper && message.magic === 1 ? message.baseOffset - lastOffset : 0;
  if (shift < 0 || lastOffset + shift > message.baseOffset || !Number.isSafeInteger(message.baseOffset)) {
    throw malformed(message, `the last message has the unexpected offset ${lastOffset}`);
  }
  cursor.restart();
  cursor.next();
  const baseOffset = cursor.baseOffset + shift;
  const { timestampType, maxTimestamp: logAppendTimestamp } = message;
  const builder = new BatchBuilder({ baseOffset, timestampType, logAppendTimestamp });
  let nextOffset = Math.max(0, baseOffset);
  do {
    const offset = cursor.baseOffset + shift;
    if (!cursor.isMessage || cursor.isWrapper) {
      throw malformed(message, "an inner message is invalid or compressed");
    }
    if (offset < nextOffset || offset - baseOffset > MAX_OFFSET_DELTA) {
      throw malformed(message, `unexpected offset ${offset}; expected ${nextOffset} or higher`);
    }
    builder.appendAt(offset, { timestamp: cursor.maxTimestamp, ...keyAndValue(cursor.view) });
    nextOffset = offset + 1;
  } while (cursor.next());
  return new BatchView(builder.build());
}

function malformed({ baseOffset }: BatchView, what: string): DecodeError {
  return new DecodeError(`cannot read messages up to offset ${baseOffset}: ${what}`);
}
