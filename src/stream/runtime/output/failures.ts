/** Builds the errors and dead-letter records for records whose processing fails, or whose output a broker rejects. */

import { BrokerError } from "../../../client/errors.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { SinkRecord } from "../../records.ts";
import type { Header } from "../../../common/serdes/serde.ts";
import type { Failure } from "../../task/attempts.ts";

/** The error that ends the application when a record fails and no dead-letter topic is configured. */
export class RecordFailure extends Error {
  override readonly name = "RecordFailure";

  constructor({ topic, record, error }: Failure, partition: number) {
    const what = (record.key ?? record.value) === null ? "a timer" : "a delayed result or a joined row";
    const place = topic === ""
      ? `${what} of partition ${partition}`
      : `${topic}-${partition} at offset ${record.offset}`;
    super(`${place}: ${messageOf(error)}`, { cause: error });
  }
}

/** The instance is stuck on some records: they take too long to process, or a broker rejects their results. */
export class StuckError extends Error {
  override readonly name = "StuckError";
}

/** The error codes with which a broker rejects the content of a batch. */
const rejectionCodes: readonly number[] = [
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
];

/**
 * Converts a broker's rejection of a batch into a `StuckError` whose message lists `records`. These are the input
 * records that are not committed yet. Returns other errors unchanged.
 */
export function withRecords(error: unknown, records: readonly string[]): unknown {
  if (!(error instanceof BrokerError && rejectionCodes.includes(error.code)) || records.length === 0) {
    return error;
  }
  return new StuckError(
    `the broker rejected an output record (its input was ${records.join(" or ")}): ${error.message}`,
  );
}

/** The maximum length of a message or a stack in a header, in characters. */
const MAX_TEXT_LENGTH = 8_192;

/**
 * Builds a dead-letter record: the original record plus the error headers that Kafka Streams uses (KIP-1034).
 *
 * While the record is too large (`fits` returns false), parts are dropped in this order:
 * - The stack trace.
 * - The value.
 * - The key and the original headers.
 *
 * The header `omitted` says which parts of the original record were dropped.
 */
export function deadLetter(
  { topic, record, error, isPartial }: Failure,
  partition: number,
  fits: (record: SinkRecord) => boolean,
): SinkRecord {
  const about = {
    exception: error instanceof Error ? error.name : typeof error,
    message: messageOf(error),
    stacktrace: error instanceof Error ? error.stack ?? "" : "",
    topic,
    partition: String(partition),
    offset: String(record.offset),
    ...isPartial && { partial: "steps before the asynchronous one may already have applied this record" },
  };
  const letter = (texts: Record<string, string>, { key, value, headers }: Omit<SinkRecord, "timestamp">) => ({
    key,
    value,
    timestamp: Math.max(0, Number(record.timestamp)),
    headers: [
      ...headers,
      ...Object.entries(texts).map(([name, text]): Header => ({
        key: `__streams.errors.${name}`,
        value: encodeUtf8(text.slice(0, MAX_TEXT_LENGTH)),
      })),
    ],
  });
  const whole = letter(about, record);
  if (fits(whole)) return whole;
  const short = { ...about, stacktrace: "", message: about.message.slice(0, 200) };
  const { key, headers } = record;
  return [letter(short, record), letter({ ...short, omitted: "value" }, { key, value: null, headers })].find(
    fits,
  ) ??
    letter({ ...short, omitted: "key, value, headers" }, { key: null, value: null, headers: [] });
}
