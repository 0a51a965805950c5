/** Fault rules for Produce leave the log as the same fault of a real broker would. */

import assert from "node:assert/strict";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { batch } from "../../harness/batches.ts";
import { createTopic, freshTopic, offsetOf, topicWith, tryProduce } from "../../harness/requests.ts";
import type { WireClient } from "../../harness/wire.ts";
import { errorName, testBroker } from "./test_broker.ts";

const { test, fault, hits, logged, lines, run, sluice } = testBroker();

const endOf = (client: WireClient, topic: string, partition = 0) =>
  offsetOf(client, { topic, partition }, -1);
const sendOne = async (client: WireClient, topic: string, acks = -1) =>
  errorName(await tryProduce(client, { topic }, batch(["a"]), { acks }));
const sequenced = (baseSequence: number) => batch(["a"], { producerId: 7, producerEpoch: 0, baseSequence });

test("a produce fault rule with --count 2 fails two requests without storing their records, and stays listed with 2 hits", async (client) => {
  const topic = await topicWith(client);
  const rule = await fault(`produce --topic ${topic} --error not_enough_replicas --count 2`);
  const errors = [await sendOne(client, topic), await sendOne(client, topic), await sendOne(client, topic)];
  assert.deepEqual(errors, ["NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS", "NONE"]);
  assert.equal(await endOf(client, topic), 1);
  assert.deepEqual(await hits(), [2]);
  await logged({
    message: "injected a fault",
    rule,
    topic,
    error: "NOT_ENOUGH_REPLICAS",
    clientId: "wire-test",
  });
  assert.deepEqual(lines({ message: "refused a request", topic }), []);
});

test("in one produce request, only the partitions selected by fault rules fail, each with its own rule's error", async (client) => {
  const [first, second] = [freshTopic(), freshTopic()];
  const ids = [await createTopic(client, first, { partitions: 2 }), await createTopic(client, second)];
  await fault(`produce --topic ${first} --partition 1 --error MESSAGE_TOO_LARGE`);
  await fault(`produce --topic ${second} --error NOT_ENOUGH_REPLICAS_AFTER_APPEND`);
  const data = (...indexes: number[]) => indexes.map((index) => ({ index, records: batch(["a"]) }));
  const { responses } = await client.send(produce, 13, {
    acks: -1,
    timeoutMs: 10_000,
    topicData: [
      { topicId: ids[0]!, partitionData: data(0, 1) },
      { topicId: ids[1]!, partitionData: data(0) },
    ],
  });
  assert.deepEqual(responses.map(({ partitionResponses }) => partitionResponses.map(errorName)), [
    ["NONE", "MESSAGE_TOO_LARGE"],
    ["NOT_ENOUGH_REPLICAS_AFTER_APPEND"],
  ]);
  assert.deepEqual(
    [await endOf(client, first), await endOf(client, first, 1), await endOf(client, second)],
    [1, 0, 1],
  );
  assert.deepEqual(await hits(), [1, 1]);
});

test("an injected REQUEST_TIMED_OUT stores the batch only with --after-append, and fault rules apply oldest first", async (client) => {
  const topic = await topicWith(client);
  await fault("produce --error REQUEST_TIMED_OUT --count 1");
  await fault("produce --error REQUEST_TIMED_OUT --after-append --count 1");
  for (const stored of [0, 1]) {
    assert.equal(await sendOne(client, topic), "REQUEST_TIMED_OUT");
    assert.equal(await endOf(client, topic), stored);
  }
});

test("when a fault rule refuses an idempotent batch, the next pipelined batch is refused too, so that order is kept", async (client) => {
  const topic = await topicWith(client);
  await fault("produce --error NOT_ENOUGH_REPLICAS --count 1");
  const sendBoth = async () =>
    (await Promise.all([0, 1].map((sequence) => tryProduce(client, { topic }, sequenced(sequence))))).map(
      errorName,
    );
  assert.deepEqual(await sendBoth(), ["NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS"]);
  assert.deepEqual(await sendBoth(), ["NONE", "NONE"]);
  assert.equal(await endOf(client, topic), 2);
});

test(
  "a --lose-response fault rule stores the batch and closes the connection, and later pipelined requests are dropped",
  async (client, connect) => {
    const [other, topic] = [await topicWith(client), await topicWith(client)];
    await fault(`produce --topic ${other} --delay 100ms`);
    await fault(`produce --topic ${topic} --lose-response --count 1`);
    const results = await Promise.allSettled([other, topic, topic].map((one) => sendOne(client, one)));
    assert.deepEqual(results.map(({ status }) => status), ["fulfilled", "rejected", "rejected"]);
    assert.equal(await endOf(await connect(), topic), 1);
  },
);

test(
  "the retry of an idempotent batch after a lost response is not stored again",
  async (client, connect) => {
    const topic = await topicWith(client);
    await fault("produce --lose-response --count 1");
    await assert.rejects(tryProduce(client, { topic }, sequenced(0)), /closed the connection/);
    const again = await connect();
    assert.equal((await tryProduce(again, { topic }, sequenced(0))).baseOffset, 0);
    assert.equal(await endOf(again, topic), 1);
  },
);

test(
  "with a --delay fault rule, the batch is stored at once, and removing the rule sends the delayed response",
  async (client, connect) => {
    const topic = await topicWith(client);
    const rule = await fault("produce --delay 1h");
    let response: string | undefined;
    const sent = sendOne(client, topic).then((error) => response = error);
    await logged({ message: "injected a fault", rule });
    assert.equal(await endOf(await connect(), topic), 1);
    assert.equal(response, undefined);
    await sluice(`fault remove ${rule}`);
    assert.equal(await sent, "NONE");
  },
);

test("a fault rule whose error cannot occur for a request, as NOT_ENOUGH_REPLICAS with acks=1, is skipped and logged", async (client) => {
  const topic = await topicWith(client);
  const rules = [
    await fault("produce --error NOT_ENOUGH_REPLICAS"),
    await fault("produce --error UNKNOWN_PRODUCER_ID"),
  ];
  assert.equal(await sendOne(client, topic, 1), "NONE");
  assert.deepEqual(await hits(), [0, 0]);
  await logged({ rule: rules[0], reason: "NOT_ENOUGH_REPLICAS needs acks=all" });
  await logged({ rule: rules[1], reason: /needs an idempotent/ });
});

test(
  "with acks=0, an injected error closes the connection, and a --lose-response rule does not apply",
  async (client, connect) => {
    const topic = await topicWith(client);
    const request = {
      acks: 0,
      timeoutMs: 0,
      topicData: [{ name: topic, partitionData: [{ index: 0, records: batch(["a"]) }] }],
    };
    await fault("produce --lose-response");
    await client.sendOnly(produce, 12, request);
    assert.equal(await endOf(client, topic), 1);
    await fault("produce --error INVALID_RECORD");
    await client.sendOnly(produce, 12, request);
    assert.ok(await client.isClosedByBroker());
    assert.equal(await endOf(await connect(), topic), 1);
    assert.deepEqual(await hits(), [0, 1]);
  },
);

test("a fault rule applies only to its --client-id, and a rule for a broker that is not running is refused", async (client) => {
  const topic = await topicWith(client);
  await fault("produce --client-id billing --error INVALID_RECORD");
  assert.equal(await sendOne(client, topic), "NONE");
  await fault("produce --client-id wire-test --broker 1 --error INVALID_RECORD");
  assert.equal(await sendOne(client, topic), "INVALID_RECORD");
  assert.match((await run("fault add produce --broker 2 --lose-response")).stderr, /broker 2 is not running/);
});

const INVALID_RULES = [
  [
    "produce --error PRODUCER_FENCED",
    /produce cannot return PRODUCER_FENCED; it can return .*INVALID_PRODUCER_EPOCH/,
  ],
  ["produce --error NO_SUCH_ERROR", /cannot return NO_SUCH_ERROR/],
  ["produce", /the rule has no effect/],
  [
    "produce --error INVALID_RECORD --after-append",
    /only produce can fail after the append, with .*REQUEST_TIMED_OUT/,
  ],
  ["produce --error INVALID_RECORD --lose-response", /cannot both/],
  [
    "fetch --group billing --delay 1s",
    /cannot select by group; it can select by topic, partition, client id/,
  ],
  ["fetch --delay 2h", /invalid delay/],
  ["create-topics --delay 1s", /create-topics/],
] as const;

for (const [words, message] of INVALID_RULES) {
  test(`"fault add ${words}" is refused with the reason, and adds no rule`, async () => {
    const { code, stderr } = await run(`fault add ${words}`);
    assert.notEqual(code, 0);
    assert.match(stderr, message);
    assert.deepEqual(await hits(), []);
  });
}
