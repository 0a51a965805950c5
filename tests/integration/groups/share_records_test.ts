/**
 * Acquiring and acknowledging records in share groups (KIP-932, KIP-1191, KIP-1206, KIP-1222, KIP-1226). Apache Kafka 4.4
 * passes these tests too, with `SLUICE_TEST_BROKER` and the configs of `SHARE_CONFIGS`.
 */

import assert from "node:assert/strict";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { offsetsIn, valuesIn } from "../../harness/batches.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes, eventually } from "../../harness/eventually.ts";
import { openTransaction } from "../../harness/open_transaction.ts";
import { createTopic, freshTopic, readAll, setConfigs } from "../../harness/requests.ts";
import {
  ACCEPT,
  type Acknowledgement,
  GAP,
  nameOf,
  newQueue,
  progressOf,
  REJECT,
  RELEASE,
  RENEW,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const test = wireTests(sharedBroker({ configs: SHARE_CONFIGS }));
const STRICT = { shareAcquireMode: 1 };
const text = (bytes: Uint8Array | null) => bytes && new TextDecoder().decode(bytes);

test(
  "each record is delivered to one share group member, and only released records are redelivered",
  async (client, connect) => {
    const queue = await newQueue(client);
    const [one, two] = [new ShareMember(client, queue), new ShareMember(await connect(), queue, "two")];
    await send(client, queue, 4);
    assert.deepEqual(await one.take(), ["0-3#1"]);
    await send(client, queue, ["a", "b"]);
    const { responses, acquisitionLockTimeoutMs } = await two.fetchOnce({ maxWaitMs: 10_000 });
    assert.deepEqual(valuesIn(responses[0]!.partitions[0]!.records), ["a", "b"]);
    assert.equal(acquisitionLockTimeoutMs, 30_000);
    assert.equal(await one.acknowledge([[0, 3, ACCEPT, RELEASE, REJECT, GAP]]), "NONE");
    assert.deepEqual(await two.take(), ["1-1#2"]);
    assert.deepEqual(await two.poll({ acknowledge: [[1, 1, ACCEPT], [4, 5, ACCEPT]] }), []);
    assert.equal((await progressOf(client, queue))[1], 0);
    await send(client, queue, 3);
    assert.equal((await progressOf(client, queue))[1], 3);
  },
);

test("ShareFetch rounds maxRecords up to a batch boundary, except in the record_limit acquire mode", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  for (let batch = 0; batch < 8; batch++) await send(client, queue, 5);
  assert.deepEqual(await member.take({ maxRecords: 7 }), ["0-9#1"]);
  assert.deepEqual(await member.take({ maxRecords: 15, batchSize: 6 }), ["10-19#1", "20-24#1"]);
  const { records, acquiredRecords } = (await member.fetchOnce({ ...STRICT, maxRecords: 7 })).responses[0]!
    .partitions[0]!;
  assert.deepEqual(acquiredRecords, [{ firstOffset: 25, lastOffset: 31, deliveryCount: 1 }]);
  assert.deepEqual(offsetsIn(records), [[25, 29], [30, 34]]);
  assert.deepEqual(await member.take({ ...STRICT, maxRecords: 4 }), ["32-34#1", "35-35#1"]);
  assert.equal(await member.acknowledge([[0, 9, RELEASE]]), "NONE");
  assert.deepEqual(await member.take({ maxRecords: 1 }), ["0-9#2"]);
  assert.deepEqual(await member.take({ maxBytes: 1 }), ["36-39#1"]);
});

test("repeatedly released records are redelivered in shrinking ranges, and archived at the delivery limit", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await send(client, queue, 8);
  const deliveries = [];
  for (let round = 0; round < 7; round++) {
    const ranges = await member.take();
    deliveries.push(...ranges);
    const [first, last] = ranges[0]!.split(/[-#]/).map(Number);
    assert.equal(await member.acknowledge([[first!, last!, RELEASE]]), "NONE");
  }
  assert.deepEqual(deliveries, ["0-7#1", "0-7#2", "0-7#3", "0-3#4", "0-0#5", "1-1#5", "2-2#5"]);
  assert.equal((await progressOf(client, queue))[1], 5);
});

test("share.partition.max.record.locks limits the offset range from the first unfinished record, including accepted records", async (client) => {
  const queue = await newQueue(client, { "share.partition.max.record.locks": 100 });
  const member = new ShareMember(client, queue);
  for (let batch = 0; batch < 3; batch++) await send(client, queue, 50);
  assert.deepEqual(await member.take(), ["0-99#1"]);
  assert.equal(await member.acknowledge([[0, 0, RELEASE], [1, 99, ACCEPT]]), "NONE");
  assert.deepEqual(await member.take(), ["0-0#2"]);
  assert.deepEqual(await member.poll(), []);
  assert.deepEqual(await member.poll({ acknowledge: [[0, 0, ACCEPT]], maxWaitMs: 10_000 }), ["100-149#1"]);
});

test(
  "records whose acquisition lock expires are redelivered to another member, and a renewed lock is kept",
  async (client, connect) => {
    const queue = await newQueue(client, {
      "share.record.lock.duration.ms": 1000,
      "share.delivery.count.limit": 2,
    });
    const [one, two] = [new ShareMember(client, queue), new ShareMember(await connect(), queue, "two")];
    await send(client, queue, 2);
    // The renewal uses the new duration, so this test does not depend on speed.
    await setConfigs(client, { group: queue.groupId }, { "share.record.lock.duration.ms": 60_000 });
    await becomes(async () => (await two.fetchOnce({ maxRecords: 0 })).acquisitionLockTimeoutMs, 60_000);
    assert.deepEqual(await one.take(), ["0-1#1"]);
    await setConfigs(client, { group: queue.groupId }, { "share.record.lock.duration.ms": 1000 });
    await becomes(async () => (await two.fetchOnce({ maxRecords: 0 })).acquisitionLockTimeoutMs, 1000);
    assert.equal(await one.acknowledge([[1, 1, RENEW]]), "NONE");
    assert.deepEqual(await two.take(), ["1-1#2"]);
    assert.equal(await one.acknowledge([[1, 1, ACCEPT]]), "INVALID_RECORD_STATE");
    await becomes(async () => (await progressOf(client, queue))[1], 1);
    await setConfigs(client, { group: queue.groupId }, { "share.renew.acknowledge.enable": false });
    await becomes(() => one.acknowledge([[0, 0, RENEW]]), "INVALID_RECORD_STATE");
  },
);

test(
  "acquired records are released when the share session is closed or its connection drops, but not when it is replaced",
  async (client, connect) => {
    const queue = await newQueue(client);
    const [one, two] = [
      new ShareMember(await connect(), queue),
      new ShareMember(await connect(), queue, "two"),
    ];
    const other = new ShareMember(client, queue, "other");
    await send(client, queue, 3);
    assert.deepEqual(await one.take(), ["0-2#1"]);
    one.sessionEpoch = 0;
    assert.deepEqual([await one.poll(), await other.poll()], [[], []]);
    await one.close([[0, 0, ACCEPT]]);
    assert.deepEqual(await two.take(), ["1-2#2"]);
    two.client.close();
    assert.deepEqual(await other.take(), ["1-2#3"]);
  },
);

test(
  "one invalid acknowledgement makes the broker refuse all acknowledgements for that partition in the request",
  async (client, connect) => {
    const queue = await newQueue(client);
    const [one, two] = [new ShareMember(client, queue), new ShareMember(await connect(), queue, "two")];
    await send(client, queue, 4);
    assert.deepEqual(await one.take(), ["0-3#1"]);
    await send(client, queue, 2);
    assert.deepEqual(await two.take(), ["4-5#1"]);
    const refusals: [string, ...Acknowledgement[]][] = [
      ["INVALID_REQUEST", [2, 1, ACCEPT]],
      ["INVALID_REQUEST", [0, 2, ACCEPT], [1, 3, ACCEPT]],
      ["INVALID_REQUEST", [0, 2, ACCEPT, ACCEPT]],
      ["INVALID_REQUEST", [0, 2]],
      ["INVALID_REQUEST", [0, 2, 5]],
      ["INVALID_REQUEST", [0, 0, ACCEPT], [6, 7, ACCEPT]],
      ["INVALID_REQUEST", [0, Number.MAX_SAFE_INTEGER, ACCEPT]],
      ["INVALID_RECORD_STATE", [0, 4, ACCEPT]],
      ["INVALID_RECORD_STATE", [0, 1, ACCEPT], [1, 2, ACCEPT]],
    ];
    for (const [error, ...batches] of refusals) {
      assert.equal(
        await one.acknowledge(batches),
        error,
        String(batches),
      );
    }
    assert.equal(await one.acknowledge([[0, 0, RENEW]], { isRenewAck: false }), "INVALID_REQUEST");
    assert.equal(await one.acknowledge([[0, 0, ACCEPT], [2, 3, ACCEPT]]), "NONE");
    assert.equal(await one.acknowledge([[0, 0, REJECT]]), "NONE", "it is below the start offset");
    assert.equal(await one.acknowledge([[2, 2, ACCEPT]]), "INVALID_RECORD_STATE");
  },
);

test("ShareFetch with an unknown session, a wrong session epoch or an invalid member id fails with Kafka's error code", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  const errorOf = async (fields: Parameters<ShareMember["fetchOnce"]>[0]) =>
    nameOf((await member.fetchOnce({ shareSessionEpoch: 0, ...fields })).errorCode);
  assert.equal(await errorOf({ shareSessionEpoch: 1 }), "SHARE_SESSION_NOT_FOUND");
  assert.equal(await errorOf({ shareSessionEpoch: -1 }), "SHARE_SESSION_NOT_FOUND");
  assert.equal(await errorOf({ acknowledge: [[0, 0, ACCEPT]] }), "INVALID_REQUEST");
  assert.equal(await errorOf({ isRenewAck: true }), "INVALID_REQUEST");
  for (const memberId of ["", null, "x".repeat(37)]) {
    assert.equal(await errorOf({ memberId }), "INVALID_REQUEST");
  }
  assert.equal(await errorOf({ groupId: null }), "INVALID_REQUEST");
  assert.equal(await member.acknowledge([], { shareSessionEpoch: 0 }), "INVALID_SHARE_SESSION_EPOCH");
  const named = (topicId: string, partitionIndex: number) => ({
    topicId,
    partitions: [{ partitionIndex, acknowledgementBatches: [] }],
  });
  const { responses } = await member.fetchOnce({
    topics: [named(queue.topicId, 7), named("A".repeat(20) + "xA", 0)],
  });
  assert.deepEqual(
    responses.map(({ partitions }) => nameOf(partitions[0]!.errorCode)).sort(),
    ["UNKNOWN_TOPIC_ID", "UNKNOWN_TOPIC_OR_PARTITION"],
  );
  assert.equal(await errorOf({ shareSessionEpoch: 5 }), "INVALID_SHARE_SESSION_EPOCH");
  assert.equal(
    await member.acknowledge([[0, 0, ACCEPT]]),
    "UNKNOWN_TOPIC_OR_PARTITION",
    "it was never fetched",
  );

  member.sessionEpoch = 0;
  await send(client, queue, 1);
  assert.deepEqual(await member.take(), ["0-0#1"]);
  assert.deepEqual((await member.fetchOnce({ topics: [] })).responses, []);
  await send(client, queue, 1);
  assert.deepEqual(await member.poll({ topics: [] }), ["1-1#1"]);
  await send(client, queue, 1);
  assert.deepEqual(
    await member.poll({ topics: [], forgottenTopicsData: [{ ...queue, partitions: [0] }] }),
    [],
  );
});

test("a new share group starts at the log end with share.auto.offset.reset=latest, and at a timestamp with by_duration", async (client) => {
  const records = [{ value: "old", timestamp: Date.now() - 7_200_000 }, { value: "new" }];
  const recent = await newQueue(client, { "share.auto.offset.reset": "by_duration:PT1H" });
  await send(client, recent, records);
  assert.deepEqual(await progressOf(client, recent), [-1, -1]);
  assert.deepEqual(await new ShareMember(client, recent).take(), ["1-1#1"]);
  const latest = await newQueue(client, { "share.auto.offset.reset": "latest" });
  await send(client, latest, records);
  const member = new ShareMember(client, latest);
  await becomes(async () => (await member.fetchOnce({ maxWaitMs: 100 })).responses.length, 1);
  await send(client, latest, 1);
  assert.deepEqual(await member.take(), ["2-2#1"]);
});

test("with share.isolation.level=read_committed, an open transaction blocks delivery and aborted records are skipped", async (client) => {
  const queue = await newQueue(client, { "share.isolation.level": "read_committed" });
  const member = new ShareMember(client, queue);
  const transactionalId = freshTopic("txn");
  await send(client, queue, 1);
  const open = await openTransaction(client, queue.topic, { transactionalId });
  await send(client, queue, 1);
  assert.deepEqual([await member.take(), await member.poll()], [["0-0#1"], []]);
  await client.send(endTxn, 4, { transactionalId, ...open, committed: false });
  assert.deepEqual(await member.take(), ["2-3#1"]);
  assert.equal(await member.acknowledge([[0, 0, ACCEPT], [2, 3, ACCEPT, GAP]]), "NONE");
  assert.equal((await progressOf(client, queue))[1], 0);
});

test("a share group continues at the log start offset after DeleteRecords removes its unfinished records", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await send(client, queue, 3);
  assert.deepEqual(await member.take(), ["0-2#1"]);
  assert.equal(await member.acknowledge([[0, 1, RELEASE]]), "NONE");
  await send(client, queue, 2);
  await send(client, queue, 2);
  const topics = [{ name: queue.topic, partitions: [{ partitionIndex: 0, offset: 5 }] }];
  await client.send(deleteRecords, 2, { topics, timeoutMs: 10_000 });
  assert.deepEqual(await member.take(), ["5-6#1"]);
  assert.equal(await member.acknowledge([[2, 2, ACCEPT], [5, 6, ACCEPT]]), "NONE");
});

test("rejected records and those over the delivery limit go to the dead-letter topic", async (client) => {
  const letters = `dlq.${freshTopic()}`;
  await createTopic(client, letters, { configs: { "errors.deadletterqueue.group.enable": "true" } });
  const queue = await newQueue(client, {
    "errors.deadletterqueue.topic.name": letters,
    "share.delivery.count.limit": 2,
  });
  const member = new ShareMember(client, queue);
  const lettersAre = (expected: unknown[]) =>
    eventually(async () => {
      const found = await readAll(client, { topic: letters });
      assert.deepEqual(
        found.map(({ key, value, headers }) => [
          text(key),
          text(value),
          ...headers.map((h) => `${h.key}=${text(h.value)}`),
        ]),
        expected,
      );
    });
  const headers = (offset: number, count: number, message: string) =>
    [`topic=${queue.topic}`, "partition=0", `offset=${offset}`, `group=${queue.groupId}`]
      .concat(`delivery.count=${count}`, `message=${message}`).map((header) => `__dlq.errors.${header}`);
  await send(client, queue, [
    { key: "k0", value: "v0" },
    { key: "k1", value: "v1", headers: [["own", "x"]] },
  ]);
  assert.deepEqual(await member.take(), ["0-1#1"]);
  assert.equal(await member.acknowledge([[0, 1, REJECT, RELEASE]]), "NONE");
  const rejected = [null, null, ...headers(0, 1, "Offset rejected by client.")];
  await lettersAre([rejected]);
  const copying = {
    "errors.deadletterqueue.copy.record.enable": true,
    "share.record.lock.duration.ms": 50_000,
  };
  await setConfigs(client, { group: queue.groupId }, copying);
  await becomes(async () => (await member.fetchOnce({ maxRecords: 0 })).acquisitionLockTimeoutMs, 50_000);
  assert.deepEqual(await member.take(), ["1-1#2"]);
  assert.equal(await member.acknowledge([[1, 1, RELEASE]]), "NONE");
  await lettersAre([rejected, [
    "k1",
    "v1",
    ...headers(1, 2, "Offset delivery count exceeded the threshold."),
  ]]);
  await becomes(async () => (await progressOf(client, queue))[1], 0);
  assert.match(
    await setConfigs(client, { group: "any" }, { "errors.deadletterqueue.topic.name": "__x" }) ?? "",
    /__/,
  );
});

test("a record is archived even if its dead-letter record cannot be written", async (client) => {
  const queue = await newQueue(client, { "errors.deadletterqueue.topic.name": "dlq.missing" });
  const member = new ShareMember(client, queue);
  await send(client, queue, 1);
  assert.deepEqual(await member.take(), ["0-0#1"]);
  assert.equal(await member.acknowledge([[0, 0, REJECT]]), "NONE");
  await becomes(async () => (await progressOf(client, queue))[1], 0);
});
