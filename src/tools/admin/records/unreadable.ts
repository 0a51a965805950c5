/** Records that a search could not test, because their key, their value or a time in them could not be read. */

import type { ReadableRecord } from "../../registry/reading/readable_records.ts";
import { counted } from "../../../common/core/text/amounts.ts";

/** A number of such records, with the place and the problem of the first. */
export interface UnreadableRecords {
  readonly count: number;
  readonly partition: number;
  readonly offset: number;
  readonly problem: string;
}

export function unreadableOf(record: ReadableRecord, partition: number): UnreadableRecords {
  const decoded = [record.decodedValue, record.decodedKey].find((one) => one?.json === null);
  return {
    count: 1,
    partition,
    offset: record.offset,
    problem: decoded === undefined
      ? "Date.parse cannot read its text as a time"
      : decoded.problem ?? "it could not be decoded",
  };
}

/** Adds up two counts, and keeps the example of the first. */
export function addUnreadable(
  first: UnreadableRecords | undefined,
  more: UnreadableRecords | undefined,
): UnreadableRecords | undefined {
  return first && more ? { ...first, count: first.count + more.count } : first ?? more;
}

export function unreadableText({ count, partition, offset, problem }: UnreadableRecords): string {
  return `${counted(count, "record")} could not be read, and may match too; ` +
    `the first is at offset ${offset} of partition ${partition}: ${problem}`;
}
