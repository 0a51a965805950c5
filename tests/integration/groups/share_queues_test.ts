/** What Sluice adds to share groups: back-off, due times, order by key and whole dead letters. */

import assert from "node:assert/strict";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { initializeShareGroupState } from "../../../src/common/protocol/messages/83_initialize_share_group_state.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { createTopic, freshTopic, readAll, setConfigs } from "../../harness/requests.ts";
import {
  ACCEPT,
  newQueue,
  progressOf,
  REJECT,
  RELEASE,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import { wireTests } from "../../harness/wire_test_case.ts";

const shared = sharedBroker({ configs: SHARE_CONFIGS });
const test = wireTests(shared);
const text = (bytes: Uint8Array | null) => bytes && new TextDecoder().decode(bytes);
const dueAt = (time: number | string) => ({
  value: "job",
  headers: [["sluice-deliver-at", String(time)]] as const,
});
const HOUR_MS = 3_600_000;

test("repeatedly released records are still redelivered in one fetch when each share session is closed in between", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await send(client, queue, 6);
  await member.take();
  await member.close([[0, 5, RELEASE, ACCEPT, RELEASE, ACCEPT, RELEASE, ACCEPT]]);
  for (const count of [2, 3, 4]) {
    assert.deepEqual(await member.take(), [`0-0#${count}`, `2-2#${count}`, `4-4#${count}`]);
    await member.close();
  }
});

test("share.key.order.enable applies to already released records if it is set while the group has no share session", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  await send(client, queue, ["a", "a", "b"].map((key) => ({ key, value: "job" })));
  assert.deepEqual(await member.take(), ["0-2#1"]);
  await member.close([[0, 2, RELEASE]]);
  assert.equal(await setConfigs(client, { group: queue.groupId }, { "share.key.order.enable": true }), null);
  assert.deepEqual(await member.take(), ["0-0#2", "2-2#2"]);
});

test("per-key ordering also applies to records that were fetched before share.key.order.enable was set", async (client) => {
  const queue = await newQueue(client);
  const member = new ShareMember(client, queue);
  const set = async (isOn: boolean) =>
    assert.equal(
      await setConfigs(client, { group: queue.groupId }, { "share.key.order.enable": isOn }),
      null,
    );
  await send(client, queue, ["a", "a", "a", "b"].map((key) => ({ key })));
  assert.deepEqual(await member.take(), ["0-3#1"]);
  await member.acknowledge([[1, 3, RELEASE]]);
  await set(true);
  assert.deepEqual(await member.poll(), [], "the first job of the key still runs");
  assert.deepEqual(await member.take({ acknowledge: [[0, 0, ACCEPT]] }), ["1-1#2", "3-3#2"]);
  await member.acknowledge([[3, 3, ACCEPT]]);
  await set(false);
  await member.acknowledge([[1, 1, RELEASE]]);
  assert.deepEqual(await member.take(), ["1-1#3", "2-2#2"]);
});

test("a share group whose persisted partition state is lost, as in a power failure, resumes delivering records", async (client) => {
  const queue = await newQueue(client);
  const { groupId, topicId } = queue;
  await send(client, queue, 4);
  await client.send(findCoordinator, 6, { keyType: 2, coordinatorKeys: [`${groupId}:${topicId}:0`] });
  const topics = [{ topicId, partitions: [{ partition: 0, stateEpoch: 100, startOffset: 2 }] }];
  await until(async () => {
    const { results } = await client.send(initializeShareGroupState, 0, { groupId, topics });
    return results[0]!.partitions[0]!.errorCode === 0;
  }, "the state");
  const member = new ShareMember(client, queue);
  await member.join();
  assert.deepEqual(await member.take(), ["2-3#1"]);
});

test(
  "a waiting ShareFetch returns records as soon as they are produced or released, and honors minBytes",
  async (client, connect) => {
    const queue = await newQueue(client);
    const [one, two] = [
      new ShareMember(await connect(), queue),
      new ShareMember(await connect(), queue, "two"),
    ];
    const first = one.poll({ maxWaitMs: 60_000 });
    await send(client, queue, 1);
    assert.deepEqual(await first, ["0-0#1"]);
    const second = two.poll({ maxWaitMs: 60_000 });
    assert.equal(await one.acknowledge([[0, 0, RELEASE]]), "NONE");
    assert.deepEqual(await second, ["0-0#2"]);
    await send(client, queue, 1);
    const startMs = performance.now();
    assert.deepEqual(await one.poll({ minBytes: 10_000, maxWaitMs: 300 }), ["1-1#1"]);
    assert.ok(performance.now() - startMs >= 290, "it waited for more bytes");
  },
);

test("a released record is redelivered with growing backoff, and does not block the others", async (client) => {
  const queue = await newQueue(client, {
    "share.retry.backoff.ms": 150,
    "share.retry.backoff.max.ms": 10_000,
  });
  const member = new ShareMember(client, queue);
  await send(client, queue, 1);
  assert.deepEqual(await member.take(), ["0-0#1"]);
  for (const [pauseMs, expected] of [[150, "0-0#2"], [300, "0-0#3"]] as const) {
    const startMs = performance.now();
    await member.acknowledge([[0, 0, RELEASE]]);
    assert.deepEqual(await member.poll({ maxWaitMs: 20_000 }), [expected]);
    assert.ok(performance.now() - startMs >= pauseMs - 1);
  }
  const slow = await newQueue(client, {
    "share.retry.backoff.ms": HOUR_MS,
    "share.partition.max.record.locks": 100,
  });
  const worker = new ShareMember(client, slow);
  for (const first of [0, 100, 200]) {
    await send(client, slow, 100);
    assert.deepEqual(await worker.take(), [`${first}-${first + 99}#1`]);
    await worker.acknowledge([[first, first + 49, RELEASE], [first + 50, first + 99, ACCEPT]]);
  }
  await worker.close();
  assert.deepEqual(await worker.poll({ maxWaitMs: 100 }), [], "a new session does not end the pause");
  assert.deepEqual(await progressOf(client, slow), [0, 150]);
});

test("with share.delayed.delivery.enable, a record is not delivered before the time in its sluice-deliver-at header", async (client) => {
  const queue = await newQueue(client, {
    "share.delayed.delivery.enable": true,
    "share.partition.max.record.locks": 100,
  });
  const member = new ShareMember(client, queue);
  await send(client, queue, Array(300).fill(dueAt(Date.now() + HOUR_MS)));
  await send(client, queue, ["now", dueAt(1), dueAt("soon")]);
  assert.deepEqual(await member.take(), ["300-302#1"]);
  const dueMs = Date.now() + 300;
  await send(client, queue, [dueAt(dueMs)]);
  assert.deepEqual(await member.poll({ maxWaitMs: 20_000 }), ["303-303#1"]);
  assert.ok(Date.now() >= dueMs);
  await member.acknowledge([[300, 303, ACCEPT]]);
  assert.deepEqual(await progressOf(client, queue), [0, 300]);
  const plain = await newQueue(client);
  await send(client, plain, [dueAt(Date.now() + HOUR_MS)]);
  assert.deepEqual(await new ShareMember(client, plain).take(), ["0-0#1"]);
});

test("with share.key.order.enable, only one record per key is in flight, and other keys are not blocked", async (client) => {
  const queue = await newQueue(client, {
    "share.key.order.enable": true,
    "share.partition.max.record.locks": 100,
  });
  const member = new ShareMember(client, queue);
  await send(client, queue, Array(300).fill({ key: "hot" }));
  await send(client, queue, [{ key: "other" }, { key: "other" }, "without a key", "without a key"]);
  assert.deepEqual(await member.take(), ["0-0#1", "300-300#1", "302-303#1"]);
  assert.deepEqual(await member.take({ acknowledge: [[0, 0, RELEASE]] }), ["0-0#2"]);
  await member.acknowledge([[0, 0, ACCEPT], [300, 300, REJECT]]);
  assert.deepEqual(await member.take(), ["1-1#1", "301-301#1"]);
  assert.deepEqual(await member.poll(), []);
});

test("a rejected record is archived only after its full copy and the reject reason are written to the dead-letter topic", async (client) => {
  const letters = `dlq.${freshTopic()}`;
  const queue = await newQueue(client, {
    "errors.deadletterqueue.topic.name": letters,
    "errors.deadletterqueue.whole.record.enable": true,
  });
  const member = new ShareMember(client, queue);
  await send(client, queue, [{ key: "k", value: "v", headers: [["own", "x"]] }]);
  await member.take();
  assert.equal(await member.acknowledge([[0, 0, REJECT]], { reason: "no such user" }), "NONE");
  await until(() => shared.broker.stderr.includes(`${letters}\\" does not exist`), "the warning");
  assert.deepEqual(await progressOf(client, queue), [0, 1]);
  // The state is built again, and keeps the reason.
  assert.equal(await setConfigs(client, { group: queue.groupId }, { "share.key.order.enable": true }), null);
  assert.deepEqual(await member.poll(), []);
  await createTopic(client, letters, { configs: { "errors.deadletterqueue.group.enable": "true" } });
  await becomes(async () => (await progressOf(client, queue))[1], 0);
  const [letter, ...more] = await readAll(client, { topic: letters });
  const headers = letter!.headers.map(({ key, value }) => `${key}=${text(value)}`);
  assert.deepEqual(
    [text(letter!.key), text(letter!.value), headers[0], headers.at(-1), more],
    ["k", "v", "own=x", "__dlq.errors.reason=no such user", []],
  );
});
