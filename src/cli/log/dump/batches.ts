/** Dumps the batches and records of a segment or metadata snapshot in bounded memory. */

import { isSensitiveBrokerConfig } from "../../../common/config/changes/describe.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import { type Corruption, reportingReader } from "../../../engine/log/inspect/corrupt_batches.ts";
import type { SegmentReader } from "../../../engine/log/segments/segment_reader.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
} from "../../../common/metadata/record_codec.ts";
import type { ConfigRecord } from "../../../common/metadata/records.ts";
import type { Disk, DiskFile } from "../../../common/platform/disk.ts";
import { BatchView } from "../../../common/records/batch.ts";
import { readControlKey } from "../../../common/records/control_record.ts";
import { type KafkaRecord, recordsOf } from "../../../common/records/record.ts";
import { decodeControl } from "../decode/control.ts";
import type { Decoded } from "../decode/coordinator_record.ts";
import type { Decoder } from "../decode/decoder.ts";
import type { TextOutput } from "../text_output.ts";
import type { DumpPrinter, Extent } from "./printers.ts";

export interface BatchDumpOptions {
  readonly decoder: Decoder | null;
  /** Whether to print only the batch headers, without the records. */
  readonly batchesOnly: boolean;
  readonly showSecrets: boolean;
  /** Whether to print the records of aborted and open transactions. Otherwise `onLeftOut` gets their number. */
  readonly uncommitted: boolean;
  readonly stateOf: (batch: BatchView) => Promise<"aborted" | "pending" | undefined>;
  readonly onLeftOut: (count: number) => void;
  /** The first offset to dump. */
  readonly from: number;
  /** Called for each problem. All output that precedes the problem is printed before the call. */
  readonly onProblem: (position: number, what: string) => Promise<void>;
}

/** Dumps a file of batches. Throws DiskError. */
export async function dumpBatches(
  file: DiskFile,
  output: TextOutput,
  printer: DumpPrinter,
  options: BatchDumpOptions,
): Promise<void> {
  const corruptions: Corruption[] = [];
  const reportProblem = async (position: number, what: string) => {
    await output.flush();
    await options.onProblem(position, what);
  };
  const reader = reportingReader(file, { onCorruption: (corruption) => corruptions.push(corruption) });
  do {
    let hasBatch = true;
    while (hasBatch) {
      hasBatch = reader.next();
      for (const { position, what } of corruptions.splice(0)) await reportProblem(position, what);
      if (!hasBatch || reader.batch.lastOffset < options.from) continue;
      const problem = await dumpBatch(reader, output, printer, options);
      if (problem !== null) await reportProblem(reader.position, problem);
      if (output.isFull) await output.flush();
    }
  } while (await reader.fill());
  for (const { position, what } of corruptions) await reportProblem(position, what);
}

/** Dumps the current batch. Returns the problem found in its records, if any. */
async function dumpBatch(
  reader: SegmentReader,
  output: TextOutput,
  printer: DumpPrinter,
  { batchesOnly, decoder, from, showSecrets, uncommitted, stateOf, onLeftOut }: BatchDumpOptions,
): Promise<string | null> {
  const { batch, position, isWhole } = reader;
  output.add(printer.batch(batch, position, isWhole ? extentOf(batch) : batch));
  if (batchesOnly) return null;
  if (!isWhole) return `a batch of ${batch.sizeBytes} bytes is too large to show its records`;
  const transaction = batch.isTransactional ? await stateOf(batch) : undefined;
  if (transaction !== undefined && !uncommitted) {
    onLeftOut(batch.recordsCount);
    return null;
  }
  const decode = batch.isControl ? decodeControl : decoder;
  try {
    for (const stored of recordsOf(batch)) {
      if (stored.offset < from) continue;
      const record = showSecrets ? stored : withoutSecrets(stored);
      output.add(printer.record(record, decode === null ? null : meaningOf(record, decode), transaction));
      if (output.isFull) await output.flush();
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return messageOf(error);
  }
  return null;
}

/**
 * Returns the offset range of a batch. For a wrapper message of magic 0 or 1, the records must be read, because the
 * wrapper stores only its last offset.
 */
function extentOf(batch: BatchView): Extent {
  if (!batch.isWrapper) return batch;
  try {
    const offsets = [...recordsOf(batch)].map(({ offset }) => offset);
    return { baseOffset: offsets[0]!, recordsCount: offsets.length };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return batch;
  }
}

/**
 * Decodes a record of an internal topic, or returns the reason why that failed. A failure is not reported as
 * corruption, because another program may have written the record in its own format.
 */
function meaningOf({ key, value }: KafkaRecord, decode: Decoder): Decoded | string {
  try {
    return decode(key, value);
  } catch (error) {
    if (error instanceof DecodeError) return messageOf(error);
    throw error;
  }
}

// Finds out how the transactions in a partition's segments have ended, from their markers. No broker is needed.

interface Marker {
  readonly offset: number;
  readonly isCommit: boolean;
}

export class Outcomes {
  readonly #disk: Disk;
  readonly #given: readonly string[];
  /** By directory and producer id, in the order of their offsets. */
  readonly #markers = new Map<string, Map<Long, Marker[]>>();

  /** `given` are the paths of the dumped segments. A marker may also be in any other segment of their directories. */
  constructor(disk: Disk, given: readonly string[]) {
    this.#disk = disk;
    this.#given = given;
  }

  /** Returns the state of a batch of the segment at `path`; undefined if readers of committed records get it. */
  async stateOf(path: string, batch: BatchView): Promise<"aborted" | "pending" | undefined> {
    if (!batch.isTransactional || batch.isControl) return undefined;
    const directory = directoryOf(path);
    if (!this.#markers.has(directory)) this.#markers.set(directory, await this.#markersIn(directory));
    const markers = this.#markers.get(directory)!.get(batch.producerId) ?? [];
    const marker =
      markers[partitionPoint(markers.length, (index) => markers[index]!.offset < batch.lastOffset)];
    return marker === undefined ? "pending" : marker.isCommit ? undefined : "aborted";
  }

  async #markersIn(directory: string): Promise<Map<Long, Marker[]>> {
    const markers = new Map<Long, Marker[]>();
    const names = this.#disk.list(directory || ".").map(({ name }) => name).filter((name) =>
      /^\d{20}\.log$/.test(name)
    );
    const given = this.#given.filter((path) => directoryOf(path) === directory);
    for (const path of [...new Set([...names.map((name) => directory + name), ...given])].sort()) {
      const file = this.#disk.open(path, { readOnly: true });
      try {
        // The dump reports the corruption of the segments that it prints.
        const reader = reportingReader(file, { onCorruption: () => {} });
        do {
          while (reader.next()) {
            if (reader.isWhole && reader.batch.isControl) addMarkers(markers, reader.batch);
          }
        } while (await reader.fill());
      } finally {
        file.close();
      }
    }
    return markers;
  }
}

/** Includes the last slash. */
const directoryOf = (path: string) => path.slice(0, path.lastIndexOf("/") + 1);

function addMarkers(markers: Map<Long, Marker[]>, batch: BatchView): void {
  if (!markers.has(batch.producerId)) markers.set(batch.producerId, []);
  try {
    for (const { key, offset } of recordsOf(batch)) {
      markers.get(batch.producerId)!.push({ offset, isCommit: readControlKey(key).type === "Commit" });
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
}

// Hides the secrets in metadata records, so that a dump can be attached to a bug report. Records are recognized by
// their
// content, because a segment may have been copied out of its directory, or be dumped without decoding.

const HIDDEN = "[hidden]";
/** The first byte of every metadata record. */
const FRAME_VERSION = 1;
/** The state without secrets that Sluice stores as configs of brokers -1 (tiered storage), -2 (mirrors) and -3. */
const PUBLIC_STATE = /^(-1 remote\.storage\.|-2 (mirror|topic|partition|reserved)\/|-3\S* replication\.)/;

/** Returns a record whose secrets are replaced with a placeholder, or else the record itself. */
function withoutSecrets(record: KafkaRecord): KafkaRecord {
  const { key, value } = record;
  if (key !== null || value?.[0] !== FRAME_VERSION) return record;
  try {
    const hidden = redacted(decodeMetadataRecord(value));
    if (hidden === null) return record;
    // Records with secrets have only one version, so the metadata version makes no difference.
    return { ...record, value: encodeMetadataRecord(hidden, MetadataVersion.V4_3_IV0) };
  } catch (error) {
    if (error instanceof DecodeError) return record;
    throw error;
  }
}

function redacted({ type, data }: MetadataRecord): MetadataRecord | null {
  if (type === "ConfigRecord" && isSecret(data)) return { type, data: { ...data, value: HIDDEN } };
  if (type !== "UserScramCredentialRecord") return null;
  const hidden = encodeUtf8(HIDDEN);
  return { type, data: { ...data, salt: hidden, storedKey: hidden, serverKey: hidden } };
}

function isSecret({ resourceType, resourceName, name, value }: ConfigRecord): boolean {
  return value !== null && resourceType === ConfigResourceType.BROKER && isSensitiveBrokerConfig(name) &&
    !PUBLIC_STATE.test(`${resourceName} ${name}`);
}
