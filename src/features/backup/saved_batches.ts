/** Reads the batches of a restore point, and turns them into the log that a restore writes. */

import { ResponseBuffer } from "../../client/connection/response_buffer.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { type Abort, gapBatch, markerBatches } from "../importing/local_batches.ts";
import { appendableRanges } from "../importing/source_batches.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { batches, type BatchView, verifyBatch, writeCrc } from "../../common/records/batch.ts";
import { controlKey, readControlKey } from "../../common/records/control_record.ts";
import { RecordCursor } from "../../common/records/record.ts";
import { CorruptObjectError } from "../../engine/tier/store/object_store.ts";
import type { Chains, Piece } from "./chains.ts";
import { type SavedLog, savedLog, type SavedPartition, type SavedTopic } from "./point.ts";
import type { Repository } from "./repository.ts";

/** What a restore reads from. */
export interface Source {
  readonly repository: Repository;
  readonly chains: Chains;
  readonly platform: Platform;
  /** Called with the size of each object that has been read. */
  readonly onRead: (bytes: number) => void;
}

/** Returns the key of a marker; null if compaction has emptied its batch. */
function markerKeyOf(batch: BatchView): Uint8Array | null {
  const cursor = new RecordCursor(batch);
  return cursor.next() ? cursor.key : null;
}

export function isCommitMarker(batch: BatchView): boolean {
  const key = batch.isControl ? markerKeyOf(batch) : null;
  return key !== null && readControlKey(key).type === "Commit";
}

/** Reads an object, and checks each of its batches. Throws `StoreError`. */
export async function verifyPiece(repository: Repository, piece: Piece): Promise<void> {
  let nextOffset = piece.from;
  // Pruning shortens an object only by what no remaining point needs.
  for (const batch of batches(await repository.readPiece(piece, { startOffset: piece.to }))) {
    const fault = batch.isMessage ? null : verifyBatch(batch.bytes, batch.at);
    const isInOrder = batch.nextOffset > nextOffset && (batch.isMessage || batch.baseOffset < piece.to);
    if (fault !== null || !isInOrder) {
      throw new CorruptObjectError(piece.key, `${fault ?? "unexpected offset"} at byte ${batch.at}`);
    }
    nextOffset = batch.nextOffset;
  }
}

/** Yields the log of a point's partition, as {@link logOf} does. */
export function restoredLog(source: Source, topic: SavedTopic, index: number): AsyncGenerator<Uint8Array> {
  return logOf(readAhead(source, savedLog(topic, index)), topic.partitions[index]!, source.platform);
}

/**
 * Turns consecutive chunks of whole batches into the ranges to append to a log, in the current format, from the start
 * offset to the end offset. Abort markers follow for the transactions that are open there.
 */
async function* logOf(
  chunks: AsyncIterable<Uint8Array>,
  { startOffset, endOffset, undone }: Pick<SavedPartition, "startOffset" | "endOffset" | "undone">,
  platform: Pick<Platform, "clock" | "timers">,
): AsyncGenerator<Uint8Array> {
  const undoneOffsets = new Set(undone.map(({ offset }) => offset));
  const work = { loop: platform, what: "restore" };
  const open = new Map<string, Abort>();
  let nextOffset = startOffset;
  for await (const bytes of chunks) {
    const stored = [...batches(bytes)].filter((batch) => batch.nextOffset > nextOffset);
    for (const batch of stored.filter(({ isTransactional }) => isTransactional)) {
      const { producerId, producerEpoch } = batch;
      if (batch.isControl) open.delete(String(producerId));
      else if (batch.recordsCount > 0) {
        open.set(String(producerId), { producerId, producerEpoch, coordinatorEpoch: 0 });
      }
      if (!undoneOffsets.has(batch.baseOffset)) continue;
      markerKeyOf(batch)?.set(controlKey("Abort"));
      writeCrc(bytes, batch.at);
    }
    yield* await runSteps(appendableRanges(stored, nextOffset, work), work);
    nextOffset = stored.at(-1)?.nextOffset ?? nextOffset;
  }
  const nowMs = platform.clock.wallMs();
  if (nextOffset < endOffset) yield gapBatch({ from: nextOffset, to: endOffset }, nowMs);
  if (open.size > 0) yield markerBatches([...open.values()], Math.max(nextOffset, endOffset), nowMs);
}

/** Yields the contents of a log's objects, and reads the next one meanwhile. Each is valid until the next one is asked for. */
async function* readAhead({ repository, chains, onRead }: Source, log: SavedLog): AsyncGenerator<Uint8Array> {
  let pending: Promise<Uint8Array> | null = null;
  const buffers = [new ResponseBuffer(), new ResponseBuffer()];
  for (const [index, piece] of chains.chainOf(log).entries()) {
    const into = buffers[index % 2]!.allocate(piece.sizeBytes);
    const next = repository.readPiece(piece, { startOffset: log.startOffset, into })
      .finally(() => onRead(piece.sizeBytes));
    // The error is thrown when the promise is awaited.
    next.catch(() => {});
    if (pending !== null) yield await pending;
    pending = next;
  }
  if (pending !== null) yield await pending;
}

/** The size of the objects that hold the topics. Throws `StoreError` if one is missing. */
export function sizeOf(chains: Chains, topics: readonly SavedTopic[]): number {
  return sum(
    topics.flatMap((topic) => topic.partitions.map((_, index) => chains.sizeOf(savedLog(topic, index)))),
  );
}
