/**
 * The summary of a partition's manifests in one object, so that a new leader need not read each of them. The summary
 * may be stale or absent: the manifests are authoritative.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { fieldsOfId, type History } from "../history/history.ts";
import { ManifestFields, wholeNumber } from "./manifest_fields.ts";
import { getIfPresent, type ObjectStore } from "../store/object_store.ts";
import type { SegmentEntry } from "./segment_manifest.ts";

export interface Summary {
  /** The controller term in which the summary was stored. It identifies the cluster that wrote the summary. */
  readonly term: string;
  /**
   * The lowest offset that tiered storage has ever held for this partition, as far as is known. A later record is
   * reported as missing if it disappears and no deletion was recorded.
   */
  readonly firstOffset: number;
  /** The names of the start markers, which are empty objects that record the partition's start offset. */
  readonly starts: readonly string[];
  readonly segments: readonly SegmentEntry[];
}

const HAS_ABORTED = 1;
const IS_ENCODED = 2;

/**
 * Encodes a summary as JSON. Each segment becomes an array: id, base offset, end offset, size, largest timestamp,
 * flags, then pairs of epoch and start offset.
 */
export function encodeSummary(summary: Summary): Uint8Array {
  const segments = summary.segments.map((one) => [
    one.id,
    one.baseOffset,
    one.endOffset,
    one.sizeBytes,
    one.maxTimestampMs,
    (one.hasAborted ? HAS_ABORTED : 0) | (one.isEncoded ? IS_ENCODED : 0),
    ...one.epochs.flatMap(({ epoch, startOffset }) => [epoch, startOffset]),
  ]);
  return encodeUtf8(JSON.stringify({ version: 1, ...summary, segments }));
}

/**
 * Reads a partition's summary. Throws StoreError. Returns one of these results:
 * - The summary.
 * - Null if the summary is missing, or if another cluster wrote it (its controller term is not in `history`).
 * - An error message if the summary is corrupt.
 */
export async function readSummary(
  store: ObjectStore,
  key: string,
  history: History,
): Promise<Summary | string | null> {
  const bytes = await getIfPresent(store, key);
  try {
    const summary = bytes && decodeSummary(bytes);
    return summary !== null && history.has(summary.term) ? summary : null;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return error.message;
  }
}

/**
 * Whether Apache Kafka has led the partition since the summary was written. `newer` holds the segments that the summary
 * does not list yet. The result is true if Kafka uploaded any of them.
 *
 * Kafka's retention deletes segments without recording the deletion in tiered storage. So if the result is true, a
 * missing segment must not be reported as lost.
 */
export function isLedByKafka(newer: readonly SegmentEntry[]): boolean {
  return newer.some(({ id }) => fieldsOfId(id) === null);
}

function decodeSummary(bytes: Uint8Array): Summary {
  const fields = ManifestFields.parse(bytes);
  const starts = fields.value("starts");
  const segments = fields.value("segments");
  if (fields.value("version") !== 1 || !Array.isArray(starts) || !Array.isArray(segments)) {
    throw new DecodeError(
      'cannot read the segment summary: expected version 1 with the arrays "starts" and "segments"',
    );
  }
  return {
    term: String(fields.value("term")),
    firstOffset: fields.number("firstOffset"),
    starts: starts.map(String),
    segments: segments.map(entryOf),
  };
}

function entryOf(row: unknown): SegmentEntry {
  const isValid = Array.isArray(row) && row.length >= 8 && /^[\w-]{22}$/.test(row[0]) &&
    Number.isInteger(row[4]);
  if (!isValid) {
    throw new DecodeError(`cannot read the segment summary: invalid entry ${String(row).slice(0, 80)}`);
  }
  const epochs = [];
  for (let at = 6; at < row.length; at += 2) {
    epochs.push({ epoch: wholeNumber(row[at]), startOffset: wholeNumber(row[at + 1]) });
  }
  const flags = wholeNumber(row[5]);
  return {
    id: row[0] as Uuid,
    baseOffset: wholeNumber(row[1]),
    endOffset: wholeNumber(row[2]),
    sizeBytes: wholeNumber(row[3]),
    maxTimestampMs: row[4],
    epochs,
    hasAborted: (flags & HAS_ABORTED) !== 0,
    isEncoded: (flags & IS_ENCODED) !== 0,
  };
}
