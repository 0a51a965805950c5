/** What a batch may take once it is decompressed: a small one must not cost a node all of its memory. */

import assert from "node:assert/strict";
import { defaultLogConfig, type LogConfig } from "../../../../../src/engine/log/log_config.ts";
import { SentRecords } from "../../../../../src/engine/log/append/sent_records.ts";
import { BatchCursor } from "../../../../../src/common/records/batch.ts";
import type { CompressionName } from "../../../../../src/common/records/compression/codec.ts";
import { batchOf } from "../../../../harness/log_world.ts";

const KIB = 1024;

function check(compression: CompressionName, config: Partial<LogConfig>) {
  const values = ["small", "x".repeat(40 * KIB), "y".repeat(30 * KIB)];
  const batch = new BatchCursor(batchOf(values, { compression, timestamp: 1000 }));
  assert.ok(batch.next());
  return new SentRecords().check(batch, { ...defaultLogConfig, ...config }, 2000);
}

Deno.test("a batch that decompresses beyond max.decompressed.batch.bytes is rejected with MESSAGE_TOO_LARGE", () => {
  for (const compression of ["gzip", "snappy", "lz4", "zstd"] as const) {
    assert.equal(check(compression, { maxDecompressedBatchBytes: 71 * KIB }), null);
    const refusal = check(compression, { maxDecompressedBatchBytes: 70 * KIB });
    assert.equal(refusal?.error, "message-too-large", compression);
    assert.match(refusal.message, /71680 bytes.*max\.decompressed\.batch\.bytes/);
  }
});

Deno.test("a compressed batch with a record over max.decompressed.message.bytes gets INVALID_RECORD, as in Kafka 4.4", () => {
  const refusal = check("zstd", { maxDecompressedMessageBytes: 32 * KIB });
  assert.equal(refusal?.error, "invalid-record");
  assert.deepEqual(refusal.records?.map(({ index }) => index), [1]);
  assert.match(refusal.message, /max\.decompressed\.message\.bytes/);
  assert.equal(check("none", { maxDecompressedMessageBytes: 32 * KIB }), null);
  assert.equal(check("zstd", { maxDecompressedMessageBytes: 41 * KIB }), null);
});
