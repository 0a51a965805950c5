/** What Kafka's catalogue of segments is told. That Kafka understands it is tested in tests/interop/tiered. */

import assert from "node:assert/strict";
import { SegmentCatalogue } from "../../../../../../src/features/tier_recovery/handover/hand_over.ts";
import type { TieredSegment } from "../../../../../../src/engine/tier/catalogue/segment_manifest.ts";
import type { StoredPartition } from "../../../../../../src/engine/tier/stored_partition.ts";
import { ByteReader } from "../../../../../../src/common/core/bytes/bytes.ts";
import { codecOf } from "../../../../../../src/common/protocol/codec.ts";
import {
  remoteLogSegmentMetadataRecord,
  remoteLogSegmentMetadataUpdateRecord,
} from "../../../../../../src/common/protocol/records/storage.ts";

/** A partition with a segment for each letter, which its id begins with. */
function storedWith(letters: string, index = 0): StoredPartition {
  const segments = [...letters].map((letter, at) =>
    ({
      id: letter.padEnd(22, "A"),
      baseOffset: at * 10,
      endOffset: at * 10 + 10,
      sizeBytes: 100,
      maxTimestampMs: 1,
      copiedMs: 2,
      brokerId: 1,
      epochs: [],
      indexes: { transaction: null },
    }) as unknown as TieredSegment
  );
  return {
    topic: "orders",
    topicId: "T".padEnd(22, "A"),
    index,
    segments: new Map(segments.map((segment) => [segment.id, segment])),
    inForce: segments.map((segment) => ({ segment, from: segment.baseOffset, to: segment.endOffset })),
  } as unknown as StoredPartition;
}

/** The letter of the segment and its state: 0 and 1 begin and end a copy, 2 and 3 a deletion. */
function eventOf(value: Uint8Array): string {
  const message = value[1] === 0 ? remoteLogSegmentMetadataRecord : remoteLogSegmentMetadataUpdateRecord;
  const { remoteLogSegmentId, remoteLogSegmentState } = codecOf(message, 0).decode(new ByteReader(value, 3));
  return `${remoteLogSegmentId.id[0]}${remoteLogSegmentState}`;
}

/** Brings the catalogue up to date; the events that it took. */
function update(catalogue: SegmentCatalogue, stored: StoredPartition): string[] {
  const values = catalogue.changesFor(stored);
  for (const value of values) catalogue.replay(value);
  return values.map(eventOf);
}

Deno.test("the remote log metadata exported for Kafka has one started and one finished event per added or deleted segment", () => {
  const catalogue = new SegmentCatalogue();
  assert.deepEqual(update(catalogue, storedWith("ab")), ["a0", "a1", "b0", "b1"]);
  assert.deepEqual(update(catalogue, storedWith("bc")), ["a2", "a3", "c0", "c1"]);
  assert.deepEqual(update(catalogue, storedWith("bc")), []);
});

Deno.test("a remote segment that Kafka left in the copy-started state is marked finished if complete, and deleted otherwise", () => {
  const catalogue = new SegmentCatalogue();
  const begun = catalogue.changesFor(storedWith("ab")).filter((value) => eventOf(value).endsWith("0"));
  for (const value of begun) catalogue.replay(value);
  assert.deepEqual(update(catalogue, storedWith("a")), ["b2", "b3", "a1"]);
});

Deno.test("updating one partition's remote segment metadata deletes no segments of other partitions", () => {
  const catalogue = new SegmentCatalogue();
  update(catalogue, storedWith("a", 1));
  assert.deepEqual(update(catalogue, storedWith("b", 2)), ["b0", "b1"]);
});
