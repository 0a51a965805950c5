/** Batches that take long to decompress are judged, kept and answered like any other. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { ATTRIBUTES_AT, RECORDS_COUNT_AT, writeCrc } from "../../../src/common/records/batch.ts";
import { compressionNames } from "../../../src/common/records/compression/codec.ts";
import { batch, recordsIn, type TestRecord } from "../../harness/batches.ts";
import { sharedBroker } from "../../harness/broker.ts";
import {
  createTopic,
  freshTopic,
  offsetOf,
  produceTo,
  tryFetch,
  tryProduce,
} from "../../harness/requests.ts";
import type { WireClient } from "../../harness/wire.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker());

const MIB = 1024 * 1024;
const value = new Uint8Array(MIB / 2);
/** 20 MiB that compress well. */
const records = (change: (index: number) => TestRecord = () => ({})): TestRecord[] =>
  Array.from({ length: 40 }, (_, index) => ({ key: `${index}`, value, ...change(index) }));

async function topicWith(client: WireClient, configs: Record<string, string> = {}): Promise<string> {
  const topic = freshTopic("long");
  await createTopic(client, topic, { configs: { "max.message.bytes": `${8 * MIB}`, ...configs } });
  return topic;
}

for (const compression of compressionNames.filter((name) => name !== "none")) {
  test(`long batches (${compression}): a large batch is stored intact, and a batch sent right after it gets the next offset`, async (client) => {
    const topic = await topicWith(client);
    const answers = await Promise.all([
      produceTo(client, { topic }, batch(records(), { compression })),
      produceTo(client, { topic }, batch(["next"])),
    ]);
    assert.deepEqual(answers, [0, 40]);
    const kept = recordsIn((await tryFetch(client, { topic }, 0)).records);
    assert.deepEqual(kept.slice(0, 40).map(({ key }) => new TextDecoder().decode(key!)), [
      ...Array.from({ length: 40 }, (_, index) => `${index}`),
    ]);
    assert.ok(kept.slice(0, 40).every((record) => record.value!.length === value.length));
  });

  test(`long batches (${compression}): a large batch is recompressed with the topic's compression.type`, async (client) => {
    for (const wanted of ["gzip", "snappy", "lz4", "zstd"]) {
      const topic = await topicWith(client, { "compression.type": wanted });
      assert.equal(await produceTo(client, { topic }, batch(records(), { compression })), 0);
      const { records: kept } = await tryFetch(client, { topic }, 0);
      assert.equal(compressionNames[kept![ATTRIBUTES_AT + 1]! & 7], wanted);
      assert.equal(recordsIn(kept).length, 40);
    }
  });
}

test("long batches: a large batch with one bad timestamp or missing key is refused, and recordErrors gives that record's index", async (client) => {
  const old = await topicWith(client, { "message.timestamp.before.max.ms": "60000" });
  const sent = batch(records((index) => index === 7 ? { timestamp: Date.now() - 120_000 } : {}), {
    compression: "gzip",
  });
  const refused = await tryProduce(client, { topic: old }, sent);
  assert.equal(refused.errorCode, ErrorCode.INVALID_TIMESTAMP);
  assert.deepEqual(refused.recordErrors?.map(({ batchIndex }) => batchIndex), [7]);
  const compacted = await topicWith(client, { "cleanup.policy": "compact" });
  const keyless = batch(records((index) => index === 9 ? { key: null } : {}), { compression: "zstd" });
  const answer = await tryProduce(client, { topic: compacted }, keyless);
  assert.equal(answer.errorCode, ErrorCode.INVALID_RECORD);
  assert.deepEqual(answer.recordErrors?.map(({ batchIndex }) => batchIndex), [9]);
});

test("long batches: a batch above max.decompressed.batch.bytes gets MESSAGE_TOO_LARGE with a message naming that config", async (client) => {
  for (const type of ["producer", "gzip"]) {
    const topic = await topicWith(client, {
      "max.decompressed.batch.bytes": `${8 * MIB}`,
      "compression.type": type,
    });
    const { errorCode, errorMessage } = await tryProduce(
      client,
      { topic },
      batch(records(), { compression: "zstd" }),
    );
    assert.equal(errorCode, ErrorCode.MESSAGE_TOO_LARGE, type);
    assert.match(errorMessage ?? "", /max\.decompressed\.batch\.bytes/);
    assert.equal(await produceTo(client, { topic }, batch(["fits"])), 0);
  }
});

test("long batches: ListOffsets by timestamp finds the first matching record inside a large compressed batch", async (client) => {
  const topic = await topicWith(client);
  const startMs = Date.now() - 1000;
  const sent = batch(records((index) => ({ timestamp: startMs + index })), { compression: "gzip" });
  assert.equal(await produceTo(client, { topic }, sent), 0);
  assert.equal(await offsetOf(client, { topic }, startMs + 31), 31);
  assert.equal(await offsetOf(client, { topic }, startMs + 40), -1);
});

test("long batches: a header record count that is too low gets INVALID_RECORD, with and without recompression", async (client) => {
  const sent = batch(records(), { compression: "gzip" });
  new DataView(sent.buffer).setInt32(RECORDS_COUNT_AT, 39);
  writeCrc(sent, 0);
  for (const type of ["producer", "lz4"]) {
    const topic = await topicWith(client, { "compression.type": type });
    assert.equal((await tryProduce(client, { topic }, sent)).errorCode, ErrorCode.INVALID_RECORD, type);
    assert.equal(await produceTo(client, { topic }, batch(["sound"])), 0);
  }
});
