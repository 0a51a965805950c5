/** Brokers run what is in the topic of deployed applications, so each record there names who has really sent it. */

import assert from "node:assert/strict";
import { signedBatch } from "../../../../src/features/stream_applications/application_records.ts";
import { encodeUtf8, textOf } from "../../../../src/common/core/bytes/bytes.ts";
import { SENT_BY } from "../../../../src/common/protocol/records/stream_applications.ts";
import { BatchCursor } from "../../../../src/common/records/batch.ts";
import { BatchBuilder, type BatchOptions } from "../../../../src/common/records/batch_builder.ts";
import { recordsOf } from "../../../../src/common/records/record.ts";

const alice = { type: "User", name: "alice" };

function batchOf(options: BatchOptions): Uint8Array {
  const builder = new BatchBuilder(options);
  const headers = [
    { key: SENT_BY, value: encodeUtf8("User:admin") },
    { key: "flags", value: encodeUtf8("{}") },
  ];
  builder.append({ timestamp: 5, key: encodeUtf8("program/a"), value: encodeUtf8("text"), headers });
  builder.append({ timestamp: 6, key: encodeUtf8("pause/a"), value: null });
  return builder.build();
}

Deno.test("the broker replaces a client-supplied user in a stream application record with the authenticated principal", () => {
  const batch = new BatchCursor(
    signedBatch(batchOf({ producerId: 9, producerEpoch: 1, baseSequence: 3 }), alice)!,
  );
  assert.ok(batch.next());
  assert.deepEqual([batch.producerId, batch.producerEpoch, batch.baseSequence], [9, 1, 3]);
  const records = [...recordsOf(batch)].map(({ key, value, timestamp, headers }) => ({
    key: textOf(key!),
    value: value === null ? null : textOf(value),
    timestamp,
    headers: headers.map((one) => [one.key, textOf(one.value!)]),
  }));
  const sentBy = [SENT_BY, "User:alice"];
  assert.deepEqual(records, [
    { key: "program/a", value: "text", timestamp: 5, headers: [["flags", "{}"], sentBy] },
    { key: "pause/a", value: null, timestamp: 6, headers: [sentBy] },
  ]);
});

Deno.test("the broker refuses to stamp the sender on a null, corrupt, transactional or compressed batch, or on two batches at once", () => {
  const plain = batchOf({});
  const corrupt = plain.slice();
  corrupt[corrupt.length - 1]! ^= 1;
  const two = new Uint8Array([...plain, ...plain]);
  const transactional = batchOf({ producerId: 9, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  for (const batch of [null, corrupt, two, transactional, batchOf({ compression: "gzip" })]) {
    assert.equal(signedBatch(batch, alice), null);
  }
});
