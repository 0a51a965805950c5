/** What a leader thinks of the records in a batch whose checksum is right, as Kafka's LogValidator does. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import {
  BASE_OFFSET_AT,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_AT,
  BatchView,
  LAST_OFFSET_DELTA_AT,
  LOG_OVERHEAD_BYTES,
  MAX_TIMESTAMP_AT,
  RECORDS_COUNT_AT,
  setMaxTimestamp,
  writeCrc,
} from "../../../src/common/records/batch.ts";
import {
  compress,
  type CompressionName,
  compressionNames,
} from "../../../src/common/records/compression/codec.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { batch, recordsIn, valuesIn } from "../../harness/batches.ts";
import { offsetOf, produceTo, topicWith, tryFetch, tryProduce } from "../../harness/requests.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());

/** A sound batch whose header is changed, and its checksum with it. */
function changed(records: Uint8Array, change: (header: DataView) => void): Uint8Array {
  const bytes = records.slice();
  change(new DataView(bytes.buffer));
  writeCrc(bytes, 0);
  return bytes;
}

/** A batch with the header of `records` and any payload. */
function withPayload(records: Uint8Array, payload: Uint8Array, codec: CompressionName): Uint8Array {
  const packed = compress(codec, payload);
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + packed.length);
  bytes.set(records.subarray(0, BATCH_HEADER_BYTES));
  bytes.set(packed, BATCH_HEADER_BYTES);
  return changed(bytes, (header) => {
    header.setInt32(BATCH_LENGTH_AT, bytes.length - LOG_OVERHEAD_BYTES);
    header.setInt8(22, compressionNames.indexOf(codec));
  });
}

/** Apache Kafka answers some of what is below with UNKNOWN_SERVER_ERROR, and takes some of it as it is. */
const isKafka = Deno.env.get("SLUICE_TEST_BROKER") !== undefined;

const payloadOf = (records: Uint8Array) => records.subarray(BATCH_HEADER_BYTES);

for (const compression of ["none", "lz4", "zstd"] as const) {
  test(`records (${compression}): a missing or wrong maxTimestamp in the batch header is recomputed from the records`, async (client) => {
    const topic = await topicWith(client);
    const now = Date.now();
    const sent = batch([{ value: "a", timestamp: now }, { value: "b", timestamp: now - 5 }], { compression });
    for (const said of [-1n, BigInt(now - 1000), BigInt(now + 1000)]) {
      await produceTo(
        client,
        { topic },
        changed(sent, (header) => header.setBigInt64(MAX_TIMESTAMP_AT, said)),
      );
    }
    assert.equal(await offsetOf(client, { topic }, now), 0);
    assert.equal(await offsetOf(client, { topic }, now + 1), -1);
    const { records } = await tryFetch(client, { topic }, 4);
    assert.equal(new BatchView(records!).maxTimestamp, now);
    assert.deepEqual(recordsIn(records).map(({ timestamp }) => timestamp), [now, now - 5]);
  });

  test(`records (${compression}): records that are too old or too new are listed in the error (KIP-467, KIP-937)`, async (client) => {
    const topic = await topicWith(client, {
      "message.timestamp.before.max.ms": "60000",
      "message.timestamp.after.max.ms": "60000",
    });
    const now = Date.now();
    const times = [now, now - 120_000, now, now + 120_000, -1];
    const sent = batch(times.map((timestamp) => ({ value: "a", timestamp })), { compression });
    const { errorCode, recordErrors } = await tryProduce(client, { topic }, sent);
    assert.equal(errorCode, ErrorCode.INVALID_TIMESTAMP);
    assert.deepEqual(recordErrors.map(({ batchIndex }) => batchIndex), [1, 3]);
    assert.equal(await offsetOf(client, { topic }, -1), 0);
  });

  test(`records (${compression}): keyless records for a compacted topic are listed in the error (KIP-467)`, async (client) => {
    const topic = await topicWith(client, { "cleanup.policy": "compact" });
    const sent = batch([{ key: "k" }, { value: "v" }, { key: "k" }, { value: "w" }], { compression });
    const { errorCode, recordErrors } = await tryProduce(client, { topic }, sent);
    assert.equal(errorCode, ErrorCode.INVALID_RECORD);
    assert.deepEqual(recordErrors.map(({ batchIndex }) => batchIndex), [1, 3]);
  });

  test(`records (${compression}): malformed records with a valid checksum get a non-retriable error`, async (client) => {
    if (isKafka) return;
    const topic = await topicWith(client);
    const plain = batch([{ key: "k", value: "v", headers: [["h", "1"]] }, "b", "c"]);
    const payload = payloadOf(plain);
    const wrong: Record<string, Uint8Array> = {
      "no records": new Uint8Array(0),
      "zeros": new Uint8Array(payload.length),
      "ones": new Uint8Array(payload.length).fill(255),
      "text": new TextEncoder().encode("these are no records at all, but they are long enough"),
      "one byte less": payload.subarray(0, payload.length - 1),
      "one byte more": new Uint8Array([...payload, 0]),
      "one record more": new Uint8Array([...payload, ...payloadOf(batch(["d"]))]),
      "a record's length": payload.with(0, payload[0]! + 2),
    };
    for (const [what, bytes] of Object.entries(wrong)) {
      const { errorCode } = await tryProduce(client, { topic }, withPayload(plain, bytes, compression));
      assert.equal(errorCode, ErrorCode.INVALID_RECORD, what);
    }
    assert.equal(await produceTo(client, { topic }, withPayload(plain, payload, compression)), 0);
  });
}

test("records: a batch header with a wrong record count or a preassigned offset gets INVALID_RECORD", async (client) => {
  const topic = await topicWith(client);
  const sent = batch(["a", "b"]);
  const wrong: Record<string, (header: DataView) => void> = {
    "too many": (header) => header.setInt32(RECORDS_COUNT_AT, 3),
    "too few": (header) => header.setInt32(RECORDS_COUNT_AT, 1),
    "none": (header) => header.setInt32(RECORDS_COUNT_AT, 0),
    "less than none": (header) => header.setInt32(RECORDS_COUNT_AT, -1),
    "more offsets": (header) => header.setInt32(LAST_OFFSET_DELTA_AT, 5),
    "offsets below 0": (header) => header.setInt32(LAST_OFFSET_DELTA_AT, -1),
    "an offset": (header) => header.setBigInt64(BASE_OFFSET_AT, 7n),
    "an old format": (header) => header.setInt8(16, 1),
  };
  for (const [what, change] of Object.entries(wrong)) {
    const { errorCode } = await tryProduce(client, { topic }, changed(sent, change));
    assert.equal(errorCode, ErrorCode.INVALID_RECORD, what);
  }
  assert.equal(await offsetOf(client, { topic }, -1), 0);
});

test("records: a compressed batch with non-consecutive offset deltas is stored with consecutive offsets", async (client) => {
  if (isKafka) return;
  const topic = await topicWith(client);
  // Each of these says that it is the first of its batch.
  const payload = new Uint8Array(["a", "b", "c"].flatMap((value) => [...payloadOf(batch([value]))]));
  const sent = withPayload(batch(["1", "2", "3"]), payload, "gzip");
  await produceTo(client, { topic }, sent);
  const { records } = await tryFetch(client, { topic }, 0);
  assert.deepEqual(recordsIn(records).map(({ offset }) => offset), [0, 1, 2]);
  assert.deepEqual(valuesIn(records), ["a", "b", "c"]);
});

test("records: a client's batch flagged LogAppendTime is refused by a LogAppendTime topic, and otherwise stored as CreateTime", async (client) => {
  const sent = batch(["a", "b"]);
  setMaxTimestamp(sent, 0, { type: "LogAppendTime", maxTimestampMs: Date.now() });
  const byBroker = await topicWith(client, { "message.timestamp.type": "LogAppendTime" });
  const { errorCode, recordErrors } = await tryProduce(client, { topic: byBroker }, sent);
  assert.equal(errorCode, ErrorCode.INVALID_TIMESTAMP);
  assert.deepEqual(recordErrors.map(({ batchIndex }) => batchIndex), [0, 1]);
  const topic = await topicWith(client);
  await produceTo(client, { topic }, sent);
  assert.equal(new BatchView((await tryFetch(client, { topic }, 0)).records!).timestampType, "CreateTime");
});
