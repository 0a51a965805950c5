/**
 * Reads a local segment for its upload, and verifies the very bytes that are uploaded.
 *
 * A scan checks the headers of the batches, and derives the CRC-32C of the whole file from their CRC fields. The bytes
 * that the store reads must then have that checksum. So the serving thread hashes no records, and a bit that flips
 * after the scan is noticed too.
 */

import { assert } from "../../common/core/assert.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { checkSegment, firstCorruption, type SegmentCheckOptions } from "../log/corruption/segment_check.ts";
import { LOG_SUFFIX } from "../log/files/file_names.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import type { Segment } from "../log/segments/segment.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { ATTRIBUTES_AT } from "../../common/records/batch.ts";
import { combineCrc32c, extendCrc32c } from "../../common/records/checksums/crc32c.ts";
import { type ObjectContent, StoreError } from "./store/object_store.ts";
import { hexChecksum } from "./store/transfers.ts";

export interface LocalSegment {
  readonly log: PartitionLog;
  readonly segment: Segment;
  readonly platform: Pick<Platform, "applyInThread">;
}

export interface SegmentContent extends ObjectContent {
  /** The CRC of the last batch. */
  readonly lastCrc: number;
  /** Whether `read` verifies the bytes. It cannot for old-format messages, or for batches that repeat offsets. */
  readonly isVerified: boolean;
}

/**
 * Returns the content of a closed segment, which must be read in order. The last read throws StoreError if the bytes are
 * corrupt. Returns null if the scan already finds corruption. Both report the corruption to the log. Throws DiskError.
 */
export async function contentOfSegment(local: LocalSegment): Promise<SegmentContent | null> {
  const { log, segment, platform, log: { truncations }, segment: { sizeBytes } } = local;
  const expected = { crc: 0, bytes: 0 };
  let found = await scan(local, {
    checkCrc: false,
    onBatch({ bytes, at, crc, isMessage, sizeBytes }, position) {
      if (isMessage || position !== expected.bytes) return;
      const head = extendCrc32c(expected.crc, bytes, at, at + ATTRIBUTES_AT);
      expected.crc = combineCrc32c(head, crc, sizeBytes - ATTRIBUTES_AT);
      expected.bytes += sizeBytes;
    },
  });
  const isVerified = expected.bytes === sizeBytes && firstCorruption(found) === null;
  if (!isVerified) {
    found = await scan(local);
    if (reportCorruption(local, firstCorruption(found))) return null;
  }
  let actual = { crc: 0, bytes: 0 };
  const isCut = () => log.truncations !== truncations || segment.deleted;
  const failure = (reason: string, isLocal: boolean) =>
    new StoreError(`cannot upload ${segment.path(LOG_SUFFIX)}: ${reason}`, { isLocal });
  async function read(target: Uint8Array, position: number): Promise<string | void> {
    if (await segment.read(target, position) < target.length) {
      throw failure("the segment was truncated during the upload", isCut());
    }
    if (!isVerified) return;
    assert(position === 0 || position === actual.bytes, "an upload reads its segment in order");
    const hex = await hexChecksum("crc32c", target, platform);
    actual = {
      crc: combineCrc32c(position === 0 ? 0 : actual.crc, parseInt(hex, 16), target.length),
      bytes: position + target.length,
    };
    if (actual.bytes < sizeBytes || actual.crc === expected.crc) return hex;
    if (!isCut()) {
      const corruption = firstCorruption(await scan(local));
      if (!isCut()) reportCorruption(local, corruption);
    }
    throw failure("the bytes that were read do not match the checksums of the batches", isCut());
  }
  return { byteLength: sizeBytes, lastCrc: found.lastCrc, isVerified, read };
}

function scan({ log, segment }: LocalSegment, options: SegmentCheckOptions = {}) {
  const work = { loop: log.context, what: "log: copy to a store", hasShortTurns: true };
  return runSteps(checkSegment(log, segment, options), work);
}

function reportCorruption({ log, segment }: LocalSegment, corruption: string | null): boolean {
  if (corruption === null) return false;
  log.repair.noteCorruption(`${segment.path(LOG_SUFFIX)} has ${corruption}`, segment.baseOffset);
  return true;
}
