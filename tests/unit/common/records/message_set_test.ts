import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../src/common/core/errors.ts";
import { toLong } from "../../../../src/common/core/bytes/long.ts";
import { BatchCursor, batches, type BatchView, verifyBatch } from "../../../../src/common/records/batch.ts";
import { BatchBuilder } from "../../../../src/common/records/batch_builder.ts";
import { compressionName } from "../../../../src/common/records/compression/codec.ts";
import { recordsOf } from "../../../../src/common/records/record.ts";
import { oldFormats, oldRecords, oldRecordsOf } from "./old_records.ts";

const text = (bytes: Uint8Array | null) => bytes === null ? null : new TextDecoder().decode(bytes);

function recordsIn(bytes: Uint8Array) {
  return [...batches(bytes)].flatMap((batch: BatchView) =>
    [...recordsOf(batch)].map(({ offset, timestamp, key, value, headers }) => {
      assert.deepEqual(headers, []);
      return { offset, timestamp: BigInt(timestamp), key: text(key), value: text(value) };
    })
  );
}

for (const { name, bytes, records } of oldRecords) {
  Deno.test(`${name}: records and their timestamps match what Kafka reads`, () => {
    assert.deepEqual(recordsIn(bytes), records);
    const times = records.map(({ timestamp }) => timestamp);
    const largest = [...batches(bytes)].map(({ maxTimestamp }) => BigInt(maxTimestamp))
      .reduce((a, b) => a > b ? a : b);
    assert.equal(largest, times.reduce((a, b) => a > b ? a : b));
  });
}

for (const { name, bytes, records } of oldFormats) {
  Deno.test(`${name}: records decode as in Kafka, and each legacy message verifies and has no producer id or leader epoch`, () => {
    assert.deepEqual(recordsIn(bytes), records);
    const cursor = new BatchCursor(bytes);
    let nextOffset = 100;
    while (cursor.next()) {
      assert.equal(verifyBatch(bytes, cursor.at), null);
      assert.equal(verifyBatch(bytes, cursor.at, { fromProducer: true }), "old magic");
      assert.ok(cursor.lastOffset >= nextOffset);
      assert.equal(cursor.timestampType, name.includes("append time") ? "LogAppendTime" : "CreateTime");
      const { partitionLeaderEpoch, producerId, producerEpoch, baseSequence } = cursor;
      assert.deepEqual([partitionLeaderEpoch, producerId, producerEpoch, baseSequence], [-1, -1, -1, -1]);
      assert.ok(!cursor.isControl && !cursor.isTransactional && !cursor.hasDeleteHorizon);
      nextOffset = cursor.nextOffset;
    }
    assert.equal(cursor.fault, null);
    assert.equal(nextOffset, 105);
  });

  Deno.test(`${name}: every bit flip after the offset field and every truncation is detected`, () => {
    for (let at = 8; at < bytes.length; at++) {
      const corrupt = bytes.slice();
      corrupt[at]! ^= 1 << at % 8;
      const cursor = new BatchCursor(corrupt);
      let isSound = true;
      while (cursor.next()) isSound &&= verifyBatch(corrupt, cursor.at) === null;
      const isOffset = offsetsAt(bytes).some((offsetAt) => at >= offsetAt && at < offsetAt + 8);
      if (!isOffset) assert.ok(!isSound || cursor.fault !== null, `a changed bit at ${at}`);
      const cut = new BatchCursor(bytes, 0, at);
      while (cut.next());
      assert.ok(cut.fault === "truncated" || offsetsAt(bytes).includes(at), `a cut at ${at}`);
    }
  });
}

function offsetsAt(bytes: Uint8Array): number[] {
  return [...batches(bytes)].map(({ at }) => at);
}

for (const { name, bytes, records } of oldRecords.filter(({ name }) => !name.startsWith("magic"))) {
  Deno.test(`${name}: rebuilding the records gives the same records, and the same bytes if uncompressed`, () => {
    const [batch] = batches(bytes);
    const compression = compressionName(batch!.compressionId)!;
    const builder = new BatchBuilder({ baseOffset: 100, compression });
    for (const { timestamp, key, value } of records) {
      const bytesOf = (field: string | null) => field === null ? null : encodeUtf8(field);
      builder.append({ timestamp: toLong(timestamp), key: bytesOf(key), value: bytesOf(value) });
    }
    const built = builder.build();
    if (compression === "none") assert.deepEqual(built, bytes);
    assert.deepEqual(recordsIn(built), records);
  });
}

Deno.test("a compressed legacy message whose offset conflicts with its inner messages, or whose codec is unknown, fails to decode", () => {
  const { bytes } = oldRecordsOf("magic 1 gzip");
  // The last of its messages would be behind it.
  new DataView(bytes.buffer).setBigInt64(0, 2n);
  assert.throws(() => recordsIn(bytes), DecodeError);
  const empty = oldRecordsOf("magic 0 lz4").bytes;
  empty[17] = 0x05;
  assert.throws(() => recordsIn(empty), /unknown compression type 5/);
});
